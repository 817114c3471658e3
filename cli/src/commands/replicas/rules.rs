//! `dela replicas pin` and `dela replicas exclude`.

use clap::Args;
use dela_protocol::api::ReplicaRuleReport;

use super::explain;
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
    /// Returns the subject for the API. The node resolves datasets, because they may be hidden or
    /// withdrawn. To undo a rule, an unknown agency is also looked up among the rules, because it
    /// may have left the federation.
    fn resolve(&self, client: &Client, is_undo: bool) -> Result<RuleSubject, Error> {
        if let Some(dataset) = &self.dataset {
            return Ok(RuleSubject::Dataset(dataset.id_or_iri(client)?));
        }
        let name = self.agency.as_deref().unwrap_or_default();
        let found = lookup::agency_to_change(client, name);
        if found.is_err() && is_undo {
            let overview = client.replicas().map_err(explain)?.value;
            let rules = overview.pins.into_iter().chain(overview.exclusions);
            let agencies = rules.filter_map(|rule| Some((rule.id.parse().ok()?, rule.name)));
            if let [(id, _)] = lookup::named(name, agencies).as_slice() {
                return Ok(RuleSubject::Agency(id.to_string()));
            }
        }
        Ok(RuleSubject::Agency(found?.to_string()))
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
            let answer = client.remove_replica_rule(&subject, "pin").map_err(explain)?;
            return report("Unpinned", &answer, output);
        }
        report("Pinned", &client.set_replica_rule(&subject, "pin").map_err(explain)?, output)?;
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
            let answer = client.remove_replica_rule(&subject, "exclude").map_err(explain)?;
            return report("No longer excluding", &answer, output);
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
        self.confirm.ask(&[&consequence], None, output)?;
        let answer = client.set_replica_rule(&subject, "exclude").map_err(explain)?;
        report("Excluded", &answer, output)?;
        output.suggest(
            "this node still shows the data, and caches files that visitors request; `dela hide \
             DATASET --reason TEXT` stops that too",
        );
        Ok(())
    }
}

fn report(
    verb: &str,
    answer: &Answer<ReplicaRuleReport>,
    output: &mut Output,
) -> Result<(), Error> {
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    let ReplicaRuleReport {
        subject, rule, previous, deleted_files, deleted_bytes, warnings, ..
    } = &answer.value;
    let name = if subject.name.is_empty() { &subject.id } else { &subject.name };
    let deleted = match deleted_files {
        0 if rule.as_deref() == Some("exclude") => "; there were no copies to delete".to_owned(),
        0 => String::new(),
        files => {
            format!("; deleted {} ({})", count(*files, "copy", "copies"), bytes(*deleted_bytes))
        }
    };
    output.done(&clean(&format!("{verb} the {} \"{name}\"{deleted}", subject.scope)))?;
    let has_another_rule = rule.is_some() && rule != previous;
    if has_another_rule && let Some(previous) = previous {
        output.say(&clean(&format!("this replaces the rule `{previous}`")));
    }
    for warning in warnings {
        output.warning(warning);
    }
    Ok(())
}
