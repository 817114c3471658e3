//! `dela redact`, and the flags for redaction rules that other commands share with it.

use std::collections::BTreeSet;

use clap::Args;
use dela_protocol::api::NewJob;
use dela_protocol::id::FileId;
use dela_tables::redaction::{Action, Rule};
use serde_json::{Value, json};

use super::federation::confirm::ConfirmArgs;
use super::tables;
use crate::args::{Global, TokenArgs};
use crate::client::{Client, FileRedaction, RedactedFile, build_query};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Left, Output, Right, Table, clean, count, number};

const HEADING: &str = "Redaction (the rules also apply to every later edition)";

/// How many of the values in a masked column are printed. `--json` has all.
const VALUES_SHOWN: usize = 30;

/// Mask or leave out parts of a file or of all files in a series, now and in every later edition
///
/// The node publishes new files that it writes itself, and never the originals. Without rules, this
/// shows those that exist. New rules are added to them, and are applied to the public editions.
/// To redact a file from its first edition, give the same flags to `dela put` or `dela job add`.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct RedactArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// A file or a multi-file table [default: the dataset's only series]
    #[arg(value_name = "FILE")]
    file: Option<String>,
    /// Remove all rules, so that later editions are published as they are
    #[arg(long, conflicts_with = "RuleArgs")]
    end: bool,
    /// Allow the name of a file that is not shared yet
    #[arg(long, requires = "file")]
    future: bool,
    /// Apply the rules that exist to any public file or edition that does not follow them
    #[arg(long, conflicts_with = "end")]
    apply: bool,
    /// Permanently delete the earlier editions that show more, instead of keeping them in the trash
    #[arg(long, conflicts_with_all = ["dry_run", "end"])]
    remove_earlier: bool,
    /// Show the result without changing anything
    #[arg(long)]
    dry_run: bool,
    /// Add a rule although it matches no row or fits only some files, or end one that has a filter
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
    #[command(flatten)]
    rules: RuleArgs,
}

#[derive(Debug, Args)]
pub(super) struct RuleArgs {
    /// Mask these columns in the rows that have a personal identity number
    #[arg(long, value_name = "COLUMNS", value_delimiter = ',', help_heading = HEADING)]
    mask: Vec<String>,
    /// Mask columns in the rows that match a filter, such as `konto__startswith=45`; can be repeated
    #[arg(long, num_args = 2, value_names = ["FILTER", "COLUMNS"], help_heading = HEADING)]
    mask_rows: Vec<String>,
    /// Leave out the rows that match a filter, such as `nämnd=Socialnämnden`; can be repeated
    #[arg(long, value_name = "FILTER", help_heading = HEADING)]
    drop_rows: Vec<String>,
    /// Leave out these columns
    #[arg(long, alias = "drop-columns", value_name = "COLUMNS", value_delimiter = ',', help_heading = HEADING)]
    drop_column: Vec<String>,
    /// Leave out this sheet; can be repeated
    #[arg(long, value_name = "SHEET", help_heading = HEADING)]
    drop_sheet: Vec<String>,
    /// Leave out everything outside the tables, such as the lines above them
    #[arg(long, help_heading = HEADING)]
    drop_outside: bool,
    /// Read rules from a JSON file, as `dela redact --json` prints them
    #[arg(long, value_name = "FILE", help_heading = HEADING)]
    rules: Option<String>,
    /// A column has a new heading: the rules accept both, and a held edition joins the two; can be repeated
    #[arg(long, value_name = "OLD=NEW", conflicts_with = "replace_rules", help_heading = HEADING)]
    rename_column: Vec<String>,
    /// Replace all the file's rules with these, instead of adding to them
    #[arg(long, help_heading = HEADING)]
    replace_rules: bool,
}

impl RuleArgs {
    /// Returns the change as the API takes it, or `None` if no flag is set.
    pub(super) fn change(&self) -> Result<Option<Value>, Error> {
        let mut rules: Vec<Value> =
            self.rules_from_flags()?.iter().map(|rule| json!(rule)).collect();
        if let Some(path) = self.rules.as_deref() {
            rules.extend(read_rules(path)?);
        }
        let changes_nothing =
            rules.is_empty() && self.rename_column.is_empty() && !self.replace_rules;
        if changes_nothing {
            return Ok(None);
        }

        let mut change = json!({"rules": rules, "replace": self.replace_rules});
        for renaming in &self.rename_column {
            let Some((old_name, new_name)) = renaming.split_once('=') else {
                return Err(Error::usage(format!("`{}` has no new name", clean(renaming)))
                    .hint("write OLD=NEW"));
            };
            change["renamed_columns"][old_name] = json!(new_name);
        }
        Ok(Some(change))
    }

    fn rules_from_flags(&self) -> Result<Vec<Rule>, Error> {
        let mut rules = Vec::new();
        if !self.mask.is_empty() {
            rules.push(Rule::new(Action::Mask, self.mask.clone()));
        }
        if !self.drop_column.is_empty() {
            rules.push(Rule::new(Action::DropColumns, self.drop_column.clone()));
        }
        // Each `--mask-rows` takes two values, which clap collects in one flat list.
        let (mask_row_pairs, _) = self.mask_rows.as_chunks();
        for [filter, columns] in mask_row_pairs {
            let columns = columns.split(',').map(str::to_owned).collect();
            rules.push(with_filter(Rule::new(Action::Mask, columns), filter)?);
        }
        for filter in &self.drop_rows {
            rules.push(with_filter(Rule::new(Action::DropRows, Vec::new()), filter)?);
        }
        rules.extend(self.drop_sheet.iter().map(|name| Rule::drop_sheet(name)));
        if self.drop_outside {
            rules.push(Rule::new(Action::DropOutside, Vec::new()));
        }
        Ok(rules)
    }

    /// Gives a job's file its rules. This comes before the job, which runs as soon as it is added.
    pub(super) fn set_for_job(
        &self,
        client: &Client,
        job: &NewJob,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(change) = self.change()? else { return Ok(()) };
        let query = [("name", job.file.as_str()), ("future", "true")];
        let redaction = client.redaction(&job.dataset, &query, Some(&change))?.value;
        if output.is_json() { Ok(()) } else { show_rules(&redaction, output) }
    }

    /// Returns the change as the value of the parameter `redact`.
    pub(super) fn parameter(&self) -> Result<Option<String>, Error> {
        Ok(self.change()?.as_ref().map(Value::to_string))
    }
}

fn with_filter(rule: Rule, filter: &str) -> Result<Rule, Error> {
    let (parameter, value) = filter.split_once('=').ok_or_else(|| {
        Error::usage(format!("`{}` is not a filter", clean(filter)))
            .hint("write COLUMN=VALUE, or for example COLUMN__contains=TEXT")
    })?;
    Ok(rule.with_condition(parameter, value))
}

fn read_rules(path: &str) -> Result<Vec<Value>, Error> {
    let bytes = std::fs::read(path).map_err(|error| Error::cannot_read(path, &error))?;
    let hint =
        r#"expected JSON such as {"rules": [{"action": "mask", "columns": ["namn", "orgnr"]}]}"#;
    let json: Value = serde_json::from_str(&dela_tables::read_text(&bytes).unwrap_or_default())
        .map_err(|error| Error::refused(format!("{path} is not JSON: {error}")).hint(hint))?;
    let rules = json.get("rules").unwrap_or(&json).as_array().filter(|rules| !rules.is_empty());
    rules.cloned().ok_or_else(|| Error::refused(format!("{path} has no rules")).hint(hint))
}

impl RedactArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let change = self.requested_change()?;
        let client = global.writing_client(&self.token, output);
        let dataset = self.dataset.resolve_own(&client)?;

        let mut query =
            build_query(&[("language", Some(output.language())), ("name", self.file.as_deref())]);
        if change.is_some() {
            query.extend(build_query(&[
                ("dry_run", self.dry_run.then_some("true")),
                ("anyway", self.force.then_some("true")),
                ("future", self.future.then_some("true")),
            ]));
        }
        let answer = client.redaction(&dataset, &query, change.as_ref())?;
        let redaction = &answer.value;

        let has_rules = !redaction.rules.is_empty();
        if self.remove_earlier && !has_rules {
            return Err(Error::refused(
                "the file has no redaction rules, so no edition was deleted",
            )
            .hint("add a rule, such as --mask COLUMNS"));
        }

        if output.is_json() {
            output.json(&answer.json)?;
        } else {
            if change.is_some() {
                self.show_headline(redaction, output)?;
            }
            show_result(redaction, output)?;
        }
        if has_rules && !self.dry_run {
            self.remove_earlier(&client, &dataset, redaction, output)?;
        }
        Ok(())
    }

    /// Returns the change that the flags request, or `None` if they only show the rules.
    fn requested_change(&self) -> Result<Option<Value>, Error> {
        if !self.rules.rename_column.is_empty() {
            return Err(Error::usage("--rename-column needs a file that has the new name")
                .hint("give it to `dela held accept` or `dela put`"));
        }
        if let Some(change) = self.rules.change()? {
            if change["rules"] == json!([]) {
                return Err(Error::usage("--replace-rules needs the new rules")
                    .hint("state them all, or remove all rules with --end"));
            }
            return Ok(Some(change));
        }

        // A change without rules removes all rules with `--end`, and otherwise keeps them.
        let needs_empty_change = self.end || self.apply || self.remove_earlier;
        Ok(needs_empty_change.then(|| json!({"rules": [], "replace": self.end})))
    }

    fn show_headline(&self, redaction: &FileRedaction, output: &mut Output) -> std::io::Result<()> {
        if self.dry_run {
            return output.line("Nothing was changed. The result would be:");
        }
        match &redaction.file {
            Some(file) if file.is_new => {
                output.done(&format!("Shared a redacted edition of {}", clean(&file.name)))
            }
            None if !redaction.files.is_empty() => {
                let files = count(redaction.files.len() as u64, "file", "files");
                output.done(&format!("Checked {files}"))
            }
            _ => output.done("Saved the rules, which apply from the next edition"),
        }
    }

    /// Deletes the earlier editions that have moved to the trash, or that are public with findings.
    fn remove_earlier(
        &self,
        client: &Client,
        dataset: &str,
        redaction: &FileRedaction,
        output: &mut Output,
    ) -> Result<(), Error> {
        let trashed = trashed_editions(redaction);
        let mut still_public = editions_with_findings(redaction);
        still_public.retain(|edition| !trashed.contains(edition));

        if self.remove_earlier {
            let all_earlier = still_public.union(&trashed).copied().collect();
            return delete_editions(client, dataset, &all_earlier, output);
        }
        if !still_public.is_empty() {
            let fact = format!(
                "earlier editions without these rules are still public: {}",
                still_public.len()
            );
            if self.confirm.offer(&[&fact], "permanently delete them?", output)? {
                return delete_editions(client, dataset, &still_public, output);
            }
            output.warning(&format!("{fact}; --remove-earlier deletes them"));
        } else if !trashed.is_empty() {
            output.suggest(&format!(
                "earlier editions that are no longer public are in the trash: {}; --remove-earlier deletes them",
                trashed.len()
            ));
        }
        Ok(())
    }
}

/// Editions, each with the name of its file.
type Editions<'a> = BTreeSet<(&'a str, FileId)>;

fn trashed_editions(redaction: &FileRedaction) -> Editions<'_> {
    let mut editions = Editions::new();
    for file in &redaction.files {
        editions.extend(file.private_editions.iter().map(|hash| (file.name.as_str(), *hash)));
    }
    editions
}

fn editions_with_findings(redaction: &FileRedaction) -> Editions<'_> {
    let Some(file) = &redaction.file else { return Editions::new() };
    file.more.editions_with_findings.iter().map(|hash| (file.name.as_str(), *hash)).collect()
}

fn delete_editions(
    client: &Client,
    dataset: &str,
    editions: &Editions<'_>,
    output: &mut Output,
) -> Result<(), Error> {
    if editions.is_empty() {
        return Ok(());
    }
    for (name, edition) in editions {
        client.take_back_edition(dataset, name, edition)?;
    }
    output.say(&format!("earlier editions removed: {}", editions.len()));
    Ok(())
}

/// Prints the rules, and their effect on one file or on a series.
fn show_result(redaction: &FileRedaction, output: &mut Output) -> Result<(), Error> {
    // `remove_earlier` reports on these.
    const ABOUT_EARLIER_EDITIONS: [&str; 2] =
        ["earlier-edition-has-findings", "editions-superseded"];

    let has_rules = !redaction.rules.is_empty();
    if !has_rules && !redaction.is_lost {
        output.say("the file has no redaction rules");
    }
    show_rules(redaction, output)?;

    match &redaction.file {
        Some(file) if file.is_new => {
            tables::print_outlines(&file.edition, output)?;
            let warnings = file
                .more
                .warnings
                .iter()
                .filter(|warning| !ABOUT_EARLIER_EDITIONS.contains(&warning.rule.as_str()));
            tables::print_warnings(warnings, output);
        }
        None if !redaction.files.is_empty() => show_files(&redaction.files, output)?,
        _ => {}
    }

    if has_rules && !redaction.other_files.is_empty() {
        warn_of_other_files(redaction, output);
    }
    Ok(())
}

fn warn_of_other_files(redaction: &FileRedaction, output: &mut Output) {
    let is_about_one_file = redaction.file.is_some();
    if is_about_one_file {
        let others = count(redaction.other_files.len() as u64, "other file", "other files");
        output.warning(&format!("the series has {others}, which did not change"));
        output.suggest("leave out the file's name, or name its table, to change them all");
    } else {
        let others = redaction.other_files.join(", ");
        output.warning(&clean(&format!("these files of the dataset were not checked: {others}")));
    }
}

/// Prints the effect of changed rules on each file of a series.
fn show_files(files: &[RedactedFile], output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([Left("FILE"), Right("ROWS HIDDEN"), Left("RESULT")]);
    for file in files {
        table.row([file.name.clone(), file.rows.map_or_default(number), file.outcome.clone()]);
    }
    output.line("")?;
    output.table(&table)?;

    for file in files {
        for message in &file.messages {
            output.warning(&clean(&format!("{}: {message}", file.name)));
        }
    }
    if files.iter().any(|file| file.outcome == "awaits-original") {
        output.warning(
            "some files are still public as they were, because a rule needs a column that only \
             their originals have; run their job, or upload them again",
        );
    }
    Ok(())
}

/// Prints a file's rules, with the number of rows that each has selected.
pub(super) fn show_rules(redaction: &FileRedaction, output: &mut Output) -> Result<(), Error> {
    output.field("rules from", &clean(redaction.inherited_from.as_deref().unwrap_or_default()))?;
    for (index, rule) in redaction.rules.iter().enumerate() {
        let rows = rule.rows.map_or_default(|rows| format!(" (rows: {})", number(rows)));
        output.field("redaction", &format!("{}{rows}", clean(&rule.text)))?;
        if let Some(partial) = redaction.partial_rules.iter().find(|partial| partial.index == index)
        {
            output.field("not in", &clean(&partial.not_in.join(", ")))?;
        }
    }
    for visible in &redaction.visible_values {
        let first_values = &visible.values[..visible.values.len().min(VALUES_SHOWN)];
        let has_more_values = visible.has_more || first_values.len() < visible.values.len();
        let ellipsis = if has_more_values { "; … (--json lists more)" } else { "" };
        let values = format!("{}: {}{ellipsis}", visible.column, first_values.join("; "));
        output.field("still shown", &clean(&values))?;
    }
    output.field("original has", &clean(&redaction.original_columns.join(", ")))?;
    if redaction.is_lost {
        output.warning(
            "the file's rules are lost or outdated; state them all again with --replace-rules",
        );
    }
    Ok(())
}
