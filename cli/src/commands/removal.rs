//! `dela remove` and `dela put --remove`, and the subcommands of `dela links` for the links that a removal pauses.

use std::collections::BTreeSet;

use clap::Args;
use dela_catalogue::calendar::Day;
use dela_protocol::api::{
    FormerFederation, JobState, KeptBackup, PausedLinkList, RemovalReport, TroubleKind,
};
use dela_protocol::id::FederationId;

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Cut, Left, Output, Table, clean};

const FOLLOW_REMOVAL: &str = "other nodes delete their copies when they learn of this; `dela \
                              replicas removals` shows which have confirmed";

/// What becomes of a removed file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum RemovalMode {
    ToTrash,
    Permanent,
}

/// The options of `dela put --remove`.
#[derive(Debug, Args)]
pub(super) struct RemovalArgs {
    /// With --remove, delete only the edition with this hash or prefix
    #[arg(long, hide = true, value_name = "HASH", requires = "shared")]
    pub(super) edition: Option<EditionName>,
    /// With --remove, also delete the same bytes from your other datasets and the trash, and refuse
    /// a later upload of them
    #[arg(long, hide = true, requires = "remove", conflicts_with = "file")]
    personal_data: bool,
}

/// Stop publishing a file, and move it to the trash
///
/// Other nodes delete their copies, and `dela trash restore` publishes it again. With
/// --personal-data, the file is erased instead, also from the trash.
#[derive(Debug, Args)]
pub(crate) struct RemoveArgs {
    /// The dataset: its id, id prefix, IRI or page URL; or its title, except with --personal-data
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file
    #[arg(value_name = "FILE")]
    name: String,
    /// Remove only the edition with this hash or prefix
    #[arg(long, value_name = "HASH")]
    edition: Option<EditionName>,
    /// Erase it for good, with the same bytes in your other datasets and the trash, and refuse a later
    /// upload of them
    #[arg(long)]
    personal_data: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl RemoveArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let (dataset, mode) = if self.personal_data {
            (self.dataset.resolve_for_deletion(&client)?, RemovalMode::Permanent)
        } else {
            (self.dataset.resolve_own(&client)?, RemovalMode::ToTrash)
        };
        let removal =
            RemovalArgs { edition: self.edition.clone(), personal_data: self.personal_data };
        removal.run(&client, &dataset, &self.name, mode, &self.confirm, output)
    }
}

impl RemovalArgs {
    pub(super) fn run(
        &self,
        client: &Client,
        dataset: &str,
        name: &str,
        mode: RemovalMode,
        confirm: &ConfirmArgs,
        output: &mut Output,
    ) -> Result<(), Error> {
        let edition = match &self.edition {
            Some(edition) => Some(edition.resolve(client, dataset, Some(name))?),
            None => None,
        };
        let subject = match edition {
            Some(_) => format!("one edition of {}", clean(name)),
            None => clean(name).into_owned(),
        };

        confirm_if_second_node_exists(client, confirm, output)?;
        confirm.ask(&self.consequences(&subject, mode), output)?;

        let to_trash = mode == RemovalMode::ToTrash;
        let report = client.remove_file(dataset, name, edition, self.personal_data, to_trash)?;
        if report.is_in_trash {
            output.done(&format!("Moved {subject} to the trash"))?;
            output.suggest(&format!("to undo this, run `dela trash restore '{}'`", clean(name)));
        } else {
            output.done(&format!("Removed {subject}"))?;
        }

        show_side_effects(&report, dataset, output);
        warn_of_stopped_jobs(client, &report, output);
        output.suggest(FOLLOW_REMOVAL);
        if self.personal_data {
            warn_of_backups(&report.backups, output);
        }
        Ok(())
    }

    fn consequences(&self, subject: &str, mode: RemovalMode) -> Vec<String> {
        let extent = if self.edition.is_some() { "" } else { " and all its editions" };
        let mut consequences = vec![match mode {
            RemovalMode::ToTrash => format!("move {subject}{extent} to the trash"),
            RemovalMode::Permanent => format!("permanently delete {subject}{extent}"),
        }];
        if self.personal_data {
            consequences.push(
                "also delete the same bytes from your other datasets and the trash".to_owned(),
            );
        }
        consequences
    }
}

/// Asks before a removal, or warns of it, if a peer reports a second node with the agency's keys.
pub(super) fn confirm_if_second_node_exists(
    client: &Client,
    confirm: &ConfirmArgs,
    output: &mut Output,
) -> Result<(), Error> {
    // A node that cannot report its status may still be able to erase personal data.
    let troubles = client.status().map_or_default(|answer| answer.value.troubles);
    if !troubles.iter().any(|trouble| trouble.kind == TroubleKind::Identity) {
        return Ok(());
    }
    let consequence = "a peer has seen a second node with this node's identity, and a removal \
                       deletes the file there too; make sure that this is the original";
    confirm.ask_or_warn(&[consequence], output)
}

fn show_side_effects(report: &RemovalReport, dataset: &str, output: &mut Output) {
    let affected_files: BTreeSet<_> =
        report.editions.iter().map(|edition| (edition.dataset, &edition.name)).collect();
    if affected_files.len() > 1 {
        for (dataset, name) in affected_files {
            output.say(&format!("deleted from {} in dataset {}", clean(name), dataset.short()));
        }
    }

    if report.is_pending {
        output.warning(
            "this node no longer serves the file, but cannot publish now; it updates the \
             catalogue as soon as it can, and `dela status` shows why it waits",
        );
    }
    for former in &report.former_federations {
        output.warning(&describe_former_federation(former));
    }
    if report.is_link_paused {
        output.warning(&format!(
            "the link that delivered the file is paused; correct the file there, then run \
             `dela links resume {dataset}`"
        ));
    }
}

fn warn_of_stopped_jobs(client: &Client, report: &RemovalReport, output: &mut Output) {
    // Nodes before 0.3.0 have no jobs. `dela doctor` lists a stopped job too.
    let Ok(list) = client.jobs() else { return };
    for job in list.value.jobs {
        let delivers_removed_file = report.editions.iter().any(|removed| {
            job.definition.dataset == removed.dataset.to_string() && job.label() == removed.name
        });
        if delivers_removed_file && job.is(JobState::Removed) {
            output.warning(&format!(
                "the job that delivers {} has stopped; correct its source, then run `dela job \
                 set {} --resume`",
                clean(job.label()),
                clean(&job.id)
            ));
        }
    }
}

fn warn_of_backups(backups: &[KeptBackup], output: &mut Output) {
    for KeptBackup { path, until, .. } in backups {
        let until = match until {
            Some(time) => format!("about {}", Day::of(*time)),
            None => "you delete it".to_owned(),
        };
        output.warning(&format!("the backup {} may have the data until {until}", clean(path)));
    }
    output.suggest("earlier backups contain the file: make a new one, and delete them");
}

/// Describes whether a removal has reached a federation that the agency has left.
pub(super) fn describe_former_federation(former: &FormerFederation) -> String {
    let state = if former.is_delivered {
        "has received the removal, but its nodes do not confirm it"
    } else {
        "has not received the removal yet, and may still serve the file; this node keeps trying"
    };
    let id = former.name.parse::<FederationId>();
    let name = id.map_or_else(|_| clean(&former.name).into_owned(), |id| id.short());
    format!("the former federation {name} {state}")
}

/// List the links that are paused because their file was removed
#[derive(Debug, Args)]
pub(super) struct PausedArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Resume a dataset's links that are paused because their file was removed
#[derive(Debug, Args)]
pub(super) struct ResumeArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Resume only the link that delivers the file with this name
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl PausedArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.writing_client(&self.token, output).paused_links()?;
        output.json_or(&answer, show)
    }
}

fn show(list: &PausedLinkList, output: &mut Output) -> Result<(), Error> {
    if list.links.is_empty() {
        output.say("no link is paused");
        return Ok(());
    }
    let mut table = Table::new([Left("DATASET"), Left("FILE"), Cut("URL")]);
    for link in &list.links {
        table.row([link.dataset.short(), link.name.clone(), link.address.clone()]);
    }
    output.table(&table)?;
    output.suggest("correct the file at its source, then run `dela links resume DATASET`");
    Ok(())
}

impl ResumeArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let answer =
            client.resume_links(&self.dataset.resolve_own(&client)?, self.name.as_deref())?;
        if answer.value.links.is_empty() {
            let error = Error::not_found("the dataset has no such paused link");
            return Err(error.hint("`dela links paused` lists the paused links"));
        }
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        for link in &answer.value.links {
            output.done(&format!("Resumed {}", clean(&link.address)))?;
        }
        Ok(())
    }
}
