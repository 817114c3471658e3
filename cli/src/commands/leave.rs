//! `dela leave`: withdraws all of the agency's entries and resigns from the federation.

use std::path::Path;

use clap::Args;
use dela_protocol::api::{CouncilReport, NewResignation, Resignation, Source, StandingView};

use super::federation::confirm::ConfirmArgs;
use super::federation::show;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::output::{Output, clean, count};

/// Withdraw everything your agency has published, and leave the federation
///
/// Removes all sources, withdraws all entries in one publication, resigns, and reports which data
/// remains where. Uploaded files move to the node's trash. At a terminal, asks for confirmation
/// before changing anything; a script without a terminal is not asked. If the command is
/// interrupted, run it again to resume.
///
/// To take your published records to another federation, run `dela federation resign` and `dela
/// federation join` instead.
#[derive(Debug, Args)]
pub(crate) struct LeaveArgs {
    /// Leave even if the council could no longer make decisions, or your agency has voted for
    /// a charter amendment that can still pass
    #[arg(long, alias = "anyway")]
    force: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

/// The steps that remain. Steps that an interrupted run completed are absent.
struct LeavePlan {
    agency: String,
    sources: Vec<Source>,
    entries: u64,
    /// One sentence for each specification that is withdrawn.
    specifications: Vec<String>,
    resignation: Option<Resignation>,
}

impl LeavePlan {
    /// Builds the plan from dry runs, without changing anything.
    fn fetch(
        client: &Client,
        council: &CouncilReport,
        request: NewResignation,
        output: &mut Output,
    ) -> Result<Self, Error> {
        // Preview the resignation first, so that a refusal comes before anything is withdrawn.
        let resignation = if has_membership(council) {
            Some(super::federation::foresee_resignation(client, request, output)?)
        } else {
            None
        };

        let sources = client.sources()?.value.sources;
        let dry_run = true;
        let preview = client.withdraw_all(dry_run)?.value;
        // The preview leaves out the entries that a source manages.
        let harvested_entries = sources.iter().map(|source| source.records).sum();
        let specifications = preview
            .warnings
            .iter()
            .filter(|warning| warning.rule == "specification-withdrawn")
            .map(|warning| clean(&warning.message).into_owned())
            .collect();

        Ok(Self {
            agency: client.status()?.value.agency_name,
            entries: preview.withdrawn.saturating_add(harvested_entries),
            specifications,
            sources,
            resignation,
        })
    }

    fn consequences(&self, federation: &str) -> Vec<String> {
        let entries = count(self.entries, "entry", "entries");
        let sources = self.sources.len() as u64;
        let mut lines =
            vec![format!("{entries} of {} will be withdrawn from all nodes", clean(&self.agency))];
        if self.entries > 0 {
            lines.push(
                "their uploaded files are no longer served, and move to the trash".to_owned(),
            );
        }
        lines.extend(self.specifications.iter().cloned());
        if sources > 0 {
            lines.push(format!("{} removed", count(sources, "source is", "sources are")));
        }
        match &self.resignation {
            Some(resignation) => lines.extend(show::resignation_consequences(resignation)),
            None => lines.push(format!("there is no membership of {federation} to resign")),
        }
        lines
    }
}

/// Returns whether there is a membership to resign: the agency and at least one other are members,
/// active or suspended.
fn has_membership(council: &CouncilReport) -> bool {
    let is_in = |standing| matches!(standing, StandingView::Member | StandingView::Suspended);
    let (own, others): (Vec<_>, Vec<_>) = council
        .members
        .iter()
        .filter(|member| is_in(member.standing))
        .partition(|member| member.agency == council.own.agency);
    !own.is_empty() && !others.is_empty()
}

impl LeaveArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let request = NewResignation { anyway: self.force };
        let council = client.council()?.value;
        let plan = LeavePlan::fetch(&client, &council, request, output)?;
        let consequences = plan.consequences(&clean(&council.federation.name));
        self.confirm.ask_to_type_name(&consequences, &plan.agency, output)?;

        // Remove the sources first, or they would republish the withdrawn entries.
        for source in &plan.sources {
            client.remove_source(&source.id)?;
        }
        let dry_run = false;
        let withdrawal = client.withdraw_all(dry_run)?;
        let resignation =
            if plan.resignation.is_some() { Some(client.resign(request)?) } else { None };

        if output.is_json() {
            output.json_line(&withdrawal.json)?;
            if let Some(resignation) = &resignation {
                output.json_line(&resignation.json)?;
            }
            return Ok(());
        }
        let entries = count(withdrawal.value.withdrawn, "entry", "entries");
        output.done(&format!("{entries} withdrawn"))?;
        if !plan.specifications.is_empty() {
            let specifications =
                count(plan.specifications.len() as u64, "specification", "specifications");
            output.done(&format!("{specifications} withdrawn"))?;
        }
        if let Some(resignation) = &resignation {
            output.done(&format!("{} is no longer a member", clean(&resignation.value.name)))?;
            show::hint_seat_release(&resignation.value, output);
        }
        show_remaining_data(&client, &council, output)
    }
}

/// Prints which data remains where, and how to dispose of the data folder.
fn show_remaining_data(
    client: &Client,
    council: &CouncilReport,
    output: &mut Output,
) -> Result<(), Error> {
    let at_other_nodes = if council.is_open {
        "the fact that the entries existed, when and why they were withdrawn, and daily entry \
         counts"
    } else {
        "daily entry counts, but none of the published records"
    };
    // The node's token file lies in its data folder.
    let token_file = client.token_file().ok().map(|answer| answer.value.path);
    let folder = token_file.as_deref().and_then(|token_file| Path::new(token_file).parent());
    let folder = folder.map_or_else(
        || "its data folder".to_owned(),
        |folder| clean(&folder.display().to_string()).into_owned(),
    );

    output.heading("Remaining data")?;
    output.field("other nodes", at_other_nodes)?;
    output.field(
        "elsewhere",
        "copies fetched by portals, harvesters and people; notify those you know of",
    )?;
    let at_this_node = format!("keys, and uploaded files in the trash (`dela trash`), in {folder}");
    output.field("this node", &at_this_node)?;

    if client.peers()?.value.peers.is_empty() {
        output.warning("no other node is connected, so none has received the change yet");
    }
    output.suggest(
        "keep the node running for a day so that all nodes receive the change, then stop it and \
         delete the data folder; if the agency may return, store its keys safely, since anyone who \
         has them can act as the agency",
    );
    Ok(())
}
