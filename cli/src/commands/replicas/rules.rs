//! `dela replicas pin` and `dela replicas exclude`.

use clap::Args;
use dela_protocol::api::ReplicaRuleReport;
use dela_protocol::id::AgencyId;

use super::explain_if_too_old;
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client, RuleSubject};
use crate::commands::federation::confirm::ConfirmArgs;
use crate::error::Error;
use crate::lookup::{self, DatasetName};
use crate::output::{Output, bytes, clean, count};

#[derive(Debug, Args)]
#[group(required = true, multiple = false)]
struct SubjectArgs {
    /// The agency: its name, id or id prefix
    #[arg(long, value_name = "AGENCY")]
    agency: Option<String>,
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(long, value_name = "DATASET")]
    dataset: Option<DatasetName>,
}

impl SubjectArgs {
    /// Returns the subject for the API.
    fn resolve(&self, client: &Client, is_undo: bool) -> Result<RuleSubject, Error> {
        // The node resolves datasets, because they may be hidden or withdrawn.
        if let Some(dataset) = &self.dataset {
            return Ok(RuleSubject::Dataset(dataset.id_or_iri(client)?));
        }
        let name = self.agency.as_deref().unwrap_or_default();
        let id = match lookup::resolve_agency_to_change(client, name) {
            // An agency that has left the federation is known only from its rule.
            Err(error) if is_undo => find_agency_among_rules(client, name)?.ok_or(error)?,
            result => result?,
        };
        Ok(RuleSubject::Agency(id.to_string()))
    }
}

/// Always hold the files of an agency or a dataset on this node
///
/// The node fetches every edition in the background. Pinned files count against the space in
/// `replicas.room_bytes`, but not against the agency's share of it. Pins are published to the other
/// nodes. A dataset's rule takes precedence over its agency's. Requires a token with the govern
/// role.
#[derive(Debug, Args)]
pub(super) struct PinArgs {
    #[command(flatten)]
    subject: SubjectArgs,
    /// Remove the pin
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl PinArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let subject = self.subject.resolve(&client, self.undo)?;
        if self.undo {
            let answer = client.remove_replica_rule(&subject, "pin").map_err(explain_if_too_old)?;
            return print_rule_change("Unpinned", &answer, output);
        }
        print_rule_change(
            "Pinned",
            &client.set_replica_rule(&subject, "pin").map_err(explain_if_too_old)?,
            output,
        )?;
        output.suggest("files are fetched in the background; `dela replicas` shows the progress");
        Ok(())
    }
}

/// Delete this node's copies of an agency's or a dataset's files, and hold none in future
///
/// The copies are deleted immediately, even if they are the last ones. The datasets are still
/// shown, and their files are cached when a visitor requests them; `dela hide` stops that too. A
/// dataset's rule takes precedence over its agency's. Requires a token with the govern role.
#[derive(Debug, Args)]
pub(super) struct ExcludeArgs {
    #[command(flatten)]
    subject: SubjectArgs,
    /// Remove the exclusion
    #[arg(long)]
    undo: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl ExcludeArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let subject = self.subject.resolve(&client, self.undo)?;
        if self.undo {
            let answer =
                client.remove_replica_rule(&subject, "exclude").map_err(explain_if_too_old)?;
            return print_rule_change("No longer excluding", &answer, output);
        }
        let name = match &subject {
            RuleSubject::Agency(id) => {
                client.agency(id).map_or_else(|_| id.clone(), |answer| answer.value.name)
            }
            RuleSubject::Dataset(name) => format!("dataset {name}"),
        };
        let consequence = format!(
            "delete this node's copies of the files of {} now, even if they are the last ones",
            clean(&name)
        );
        self.confirm.ask(&[&consequence], output)?;
        let answer = client.set_replica_rule(&subject, "exclude").map_err(explain_if_too_old)?;
        print_rule_change("Excluded", &answer, output)?;
        output.suggest(
            "this node still shows the data, and caches files that visitors request; `dela hide \
             DATASET --reason TEXT` stops that too",
        );
        Ok(())
    }
}

fn find_agency_among_rules(client: &Client, name: &str) -> Result<Option<AgencyId>, Error> {
    let overview = client.replicas().map_err(explain_if_too_old)?.value;
    let mut agencies = Vec::new();
    for rule in overview.pins.into_iter().chain(overview.exclusions) {
        if let Ok(id) = rule.id.parse() {
            agencies.push((id, rule.name));
        }
    }
    match lookup::agencies_named(name, agencies).as_slice() {
        [(id, _)] => Ok(Some(*id)),
        _ => Ok(None),
    }
}

fn print_rule_change(
    verb: &str,
    answer: &Answer<ReplicaRuleReport>,
    output: &mut Output,
) -> Result<(), Error> {
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    let report = &answer.value;
    let subject = &report.subject;
    let name = if subject.name.is_empty() { &subject.id } else { &subject.name };
    let deletions = match report.deleted_files {
        0 if report.rule.as_deref() == Some("exclude") => {
            "; there were no copies to delete".to_owned()
        }
        0 => String::new(),
        files => {
            format!(
                "; deleted {} ({})",
                count(files, "copy", "copies"),
                bytes(report.deleted_bytes)
            )
        }
    };
    output.done(&clean(&format!("{verb} the {} \"{name}\"{deletions}", subject.scope)))?;

    if let (Some(rule), Some(previous)) = (&report.rule, &report.previous)
        && rule != previous
    {
        output.say(&clean(&format!("this replaces the rule `{previous}`")));
    }
    for warning in &report.warnings {
        output.warning(warning);
    }
    Ok(())
}
