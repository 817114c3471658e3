//! `dela sources`: manages harvest sources, the remote catalogues that the node polls.

mod listing;
mod show;

use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::{Args, Subcommand};
use dela_catalogue::import::{is_unfiltered_geodata, with_owner};
use dela_protocol::api::ListingSettings;
use dela_protocol::api::{
    Extended, ImportFiles, NewSource, Outcome, Source, SourceChange, SourceFiles, SourceKind,
    SourceReport,
};

use self::listing::{Listing, ListingArgs};
use crate::args::{Global, TokenArgs, setting_from_flags};
use crate::client::{Answer, Client};
use crate::error::Error;
use crate::output::Output;

/// Harvest your own catalogues, or list those of other organisations
///
/// A source is a URL that the node harvests on a schedule. New and changed entries are published
/// immediately. Entries that vanish from the source are withdrawn after a grace period. If so many
/// vanish that the response may be incomplete, the node waits longer, or until you run `dela
/// sources accept`. Without a subcommand, lists the sources.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct SourcesArgs {
    #[command(subcommand)]
    subcommand: Option<SourcesSubcommand>,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum SourcesSubcommand {
    List(ListArgs),
    Add(AddArgs),
    Show(ShowArgs),
    Run(RunArgs),
    Accept(AcceptArgs),
    Set(SetArgs),
    Cancel(CancelArgs),
    Remove(RemoveArgs),
}

/// List the sources and their status
#[derive(Debug, Args)]
struct ListArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Add a source and harvest it immediately
///
/// If the catalogue has other publishers than your agency, the command asks at a terminal whose it
/// is. In a script, pass --listed or --own; without either, its datasets count as your own.
#[derive(Debug, Args)]
struct AddArgs {
    /// The URL of a catalogue in any format that `dela import` accepts
    #[arg(value_name = "URL")]
    address: String,
    /// Harvest only the records with this owner from a geodata catalogue (can be repeated)
    #[arg(long, value_name = "NAME", value_parser = parse_owner)]
    owner: Vec<String>,
    /// Set the type of source, if it cannot be detected from the response
    #[arg(long, value_parser = kinds())]
    kind: Option<SourceKind>,
    /// Harvest at this interval, such as 30m, 6h or 7d [default: 6h]
    #[arg(long, value_name = "TIME", value_parser = parse_minutes)]
    every: Option<u32>,
    /// Keep vanished entries published for this long, such as 0h, 72h or 14d [default: 72h]
    #[arg(long, value_name = "TIME", value_parser = parse_hours)]
    grace: Option<u32>,
    /// Reject a harvest if `dela check` reports errors in it
    #[arg(long)]
    strict: bool,
    /// Also withdraw vanished datasets that have uploaded files; the files move to the trash
    #[arg(long)]
    withdraw_files: bool,
    #[command(flatten)]
    listing: ListingArgs,

    #[command(flatten)]
    token: TokenArgs,
}

/// Show a source, its pending withdrawals and its recent harvests
#[derive(Debug, Args)]
struct ShowArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Harvest a source now and show the changes
#[derive(Debug, Args)]
struct RunArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    /// Show the changes without applying them
    #[arg(long)]
    dry_run: bool,
    /// Also withdraw vanished datasets that have uploaded files; the files move to the trash
    #[arg(long)]
    withdraw_files: bool,
    #[command(flatten)]
    token: TokenArgs,
}

/// Confirm that the entries missing from a source were removed on purpose, and withdraw them
#[derive(Debug, Args)]
struct AcceptArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    /// Also withdraw vanished datasets that have uploaded files; the files move to the trash
    #[arg(long)]
    withdraw_files: bool,
    #[command(flatten)]
    token: TokenArgs,
}

/// Change the settings of a source
#[expect(clippy::struct_excessive_bools, reason = "each is a command-line flag")]
#[derive(Debug, Args)]
struct SetArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    /// Set the type of source
    #[arg(long, value_parser = kinds())]
    kind: Option<SourceKind>,
    /// Harvest at this interval, such as 30m, 6h or 7d
    #[arg(long, value_name = "TIME", value_parser = parse_minutes)]
    every: Option<u32>,
    /// Keep vanished entries published for this long, such as 0h, 72h or 14d
    #[arg(long, value_name = "TIME", value_parser = parse_hours)]
    grace: Option<u32>,
    /// Reject a harvest if `dela check` reports errors in it
    #[arg(long, conflicts_with = "lenient")]
    strict: bool,
    /// Accept a harvest even if it has errors (undoes --strict)
    #[arg(long)]
    lenient: bool,
    /// Pause scheduled harvests; `dela sources run` still works
    #[arg(long, conflicts_with = "resume")]
    pause: bool,
    /// Resume scheduled harvests
    #[arg(long)]
    resume: bool,
    /// Also withdraw vanished datasets that have uploaded files; the files move to the trash
    #[arg(long)]
    withdraw_files: bool,
    /// Keep vanished datasets that have uploaded files (the default; undoes --withdraw-files)
    #[arg(long, conflicts_with = "withdraw_files")]
    keep_files: bool,
    #[command(flatten)]
    listing: ListingArgs,

    /// List an excluded publisher or dataset again (can be repeated)
    #[arg(long, value_name = "NAME")]
    include: Vec<String>,

    /// Take all publishers that are not excluded (undoes --publisher)
    #[arg(long, conflicts_with = "publisher")]
    all_publishers: bool,

    #[command(flatten)]
    token: TokenArgs,
}

/// Cancel a harvest that is in progress
#[derive(Debug, Args)]
struct CancelArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Remove a source; your own entries stay published, and listed ones are withdrawn
#[derive(Debug, Args)]
struct RemoveArgs {
    /// The source: its id or URL
    #[arg(value_name = "SOURCE")]
    source: String,
    /// Also withdraw your agency's own entries; their files move to the trash
    #[arg(long)]
    withdraw: bool,

    #[command(flatten)]
    token: TokenArgs,
}

/// The kinds of source, with their names in the API.
const KINDS: [(&str, SourceKind); 5] = [
    ("auto", SourceKind::Auto),
    ("rdf", SourceKind::Rdf),
    ("dcat-us", SourceKind::DcatUs),
    ("ckan", SourceKind::Ckan),
    ("dcat-ap-feed", SourceKind::DcatApFeed),
];

/// Returns the parser for `--kind`.
fn kinds() -> impl TypedValueParser<Value = SourceKind> {
    PossibleValuesParser::new(KINDS.map(|(name, _)| name)).map(|given| {
        let kind = KINDS.iter().find(|(name, _)| *name == given);
        kind.map_or(SourceKind::Auto, |(_, kind)| *kind)
    })
}

/// Rejects an empty name, which would otherwise select every record.
fn parse_owner(text: &str) -> Result<String, String> {
    if text.trim().is_empty() {
        return Err("expected the name of an organisation".to_owned());
    }
    Ok(text.to_owned())
}

/// Parses a duration such as `6h` into minutes.
pub(super) fn parse_minutes(text: &str) -> Result<u32, String> {
    let invalid = || "expected a duration such as 30m, 6h or 7d".to_owned();
    let mut characters = text.chars();
    let minutes_per_unit = match characters.next_back() {
        Some('m') => 1,
        Some('h') => 60,
        Some('d') => 24 * 60,
        _ => return Err(invalid()),
    };
    let amount: u32 = characters.as_str().parse().map_err(|_| invalid())?;
    amount.checked_mul(minutes_per_unit).ok_or_else(invalid)
}

/// Parses a duration such as `14d` into whole hours.
fn parse_hours(text: &str) -> Result<u32, String> {
    match parse_minutes(text) {
        Ok(minutes) if minutes % 60 == 0 => Ok(minutes / 60),
        _ => Err("expected a duration such as 0h, 72h or 14d".to_owned()),
    }
}

impl SourcesArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(self.token_args(), output);
        match &self.subcommand {
            None | Some(SourcesSubcommand::List(_)) => list(&client, output),
            Some(SourcesSubcommand::Add(args)) => args.run(&client, output),
            Some(SourcesSubcommand::Show(args)) => args.run(&client, output),
            Some(SourcesSubcommand::Run(args)) => args.run(&client, output),
            Some(SourcesSubcommand::Accept(args)) => args.run(&client, output),
            Some(SourcesSubcommand::Set(args)) => args.run(&client, output),
            Some(SourcesSubcommand::Cancel(args)) => {
                let answer = client.cancel_source(&args.source)?;
                let message = format!("No harvest of {} is running now", answer.value.id);
                Ok(output.json_or_done(&answer.json, &message)?)
            }
            Some(SourcesSubcommand::Remove(args)) => args.run(&client, output),
        }
    }

    const fn token_args(&self) -> &TokenArgs {
        match &self.subcommand {
            None => &self.token,
            Some(SourcesSubcommand::List(args)) => &args.token,
            Some(SourcesSubcommand::Add(args)) => &args.token,
            Some(SourcesSubcommand::Show(args)) => &args.token,
            Some(SourcesSubcommand::Run(args)) => &args.token,
            Some(SourcesSubcommand::Accept(args)) => &args.token,
            Some(SourcesSubcommand::Set(args)) => &args.token,
            Some(SourcesSubcommand::Cancel(args)) => &args.token,
            Some(SourcesSubcommand::Remove(args)) => &args.token,
        }
    }
}

impl ShowArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = client.source(&self.source)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let source = &answer.value;
        show::source(source, output)?;
        listing::show(&source.id, &answer.extension(), output)?;
        answer.extension::<Completeness>().warn(&source.id, output);
        Ok(show::files(&source.id, &answer.extension(), output)?)
    }
}

impl RunArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = output.with_spinner("Harvesting the source", || {
            if self.withdraw_files {
                client.run_source_withdrawing_files(&self.source, self.dry_run)
            } else {
                client.run_source(&self.source, self.dry_run)
            }
        })?;
        print_harvest_report(&answer, self.dry_run, output)
    }
}

impl AcceptArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = output.with_spinner("Harvesting the source", || {
            if self.withdraw_files {
                client.accept_source_withdrawing_files(&self.source)
            } else {
                client.accept_source(&self.source)
            }
        })?;
        let dry_run = false;
        print_harvest_report(&answer, dry_run, output)
    }
}

impl RemoveArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = client.remove_source_with(&self.source, self.withdraw)?;
        let removed = format!("Removed {}", answer.value.address);
        // The entries of a listed source are withdrawn even without `--withdraw`.
        if self.withdraw || answer.extension::<ListingSettings>().listed == Some(true) {
            return Ok(output
                .json_or_done(&answer.json, &format!("{removed}, and withdrew its entries"))?);
        }
        output.json_or_done(&answer.json, &removed)?;
        output.suggest(
            "its entries stay published; change them with `dela withdraw` or `dela import`",
        );
        Ok(())
    }
}

fn list(client: &Client, output: &mut Output) -> Result<(), Error> {
    let answer = client.sources()?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    if answer.value.sources.is_empty() {
        output.say("there are no sources");
        output.suggest("`dela sources add URL` adds one");
        return Ok(());
    }
    show::list(&answer.value.sources, output)?;

    let added_fields = answer.extension::<Listed>().sources;
    for (source, fields) in answer.value.sources.iter().zip(added_fields) {
        let Extended { base: files, more: Extended { base: completeness, more: listing } } = fields;
        show::kept_datasets(&source.id, &files.kept_for_files, output)?;
        completeness.warn(&source.id, output);
        listing::warn(&source.id, &listing, output);
    }
    Ok(())
}

/// The fields that were added to a list of sources after its release.
#[derive(Debug, Default, serde::Deserialize)]
struct Listed {
    sources: Vec<Extended<SourceFiles, Extended<Completeness, Listing>>>,
}

/// Whether a source's last harvest lacked some records.
#[derive(Debug, Default, serde::Deserialize)]
struct Completeness {
    #[serde(default)]
    incomplete: bool,
}

impl Completeness {
    fn warn(&self, id: &str, output: &mut Output) {
        if self.incomplete {
            output.warning(&format!("{id} did not deliver all its records, so none is withdrawn"));
            output.suggest(&format!("`dela sources run {id} --dry-run` shows which are missing"));
        }
    }
}

impl AddArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let mut address = self.address.clone();
        for owner in &self.owner {
            address = with_owner(&address, owner);
        }
        let new = NewSource {
            address,
            kind: self.kind,
            every_minutes: self.every,
            grace_hours: self.grace,
            strict: self.strict.then_some(true),
        };
        let mut settings = self.listing.settings(&ListingSettings::default());
        if settings.listed.is_none() {
            settings.listed = listing::ask_whether_listed(client, &new.address, output)?;
        }

        let mut answer = client.add_source_with(&new, &settings)?;
        if self.withdraw_files {
            answer = client.set_source_withdraws_files(&answer.value.id, true)?;
        }
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        let source = answer.value;
        output.done(&format!("Added {} as {}", source.address, source.id))?;
        output.field(
            "harvested",
            &format!("now, then every {}", show::format_minutes(source.every_minutes)),
        )?;
        output.field("grace period", &show::format_grace_period(source.grace_hours))?;

        if is_unfiltered_geodata(&source.address) && settings.listed != Some(true) {
            output
                .warning("all records of this geodata catalogue are published, whoever owns them");
            output.suggest(&format!(
                "`dela sources run {} --dry-run` lists the owners if there are several; `dela \
                 sources add URL --owner NAME` selects one",
                source.id
            ));
        }

        if let Some(harvested) = await_first_harvest(client, &source.id)? {
            show::first_harvest(&harvested.value, output)?;
            return Ok(listing::show(&source.id, &harvested.extension(), output)?);
        }
        output.suggest(&format!("`dela sources show {}` shows the result", source.id));
        Ok(())
    }
}

/// How long `dela sources add` waits for the first harvest. Most finish within seconds, so a
/// mistyped URL is reported immediately.
const FIRST_HARVEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The polling interval during that wait.
const FIRST_HARVEST_POLL_INTERVAL: Duration = Duration::from_millis(200);

/// Waits for a source's first harvest and returns the source, or `None` on timeout.
fn await_first_harvest(client: &Client, id: &str) -> Result<Option<Answer<Source>>, Error> {
    let begun = Instant::now();
    loop {
        let answer = client.source(id)?;
        if answer.value.attempted_at.is_some() && answer.value.running_since.is_none() {
            return Ok(Some(answer));
        }
        if begun.elapsed() > FIRST_HARVEST_TIMEOUT {
            return Ok(None);
        }
        sleep(FIRST_HARVEST_POLL_INTERVAL);
    }
}

impl SetArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let change = SourceChange {
            kind: self.kind,
            every_minutes: self.every,
            grace_hours: self.grace,
            strict: setting_from_flags(self.strict, self.lenient),
            paused: setting_from_flags(self.pause, self.resume),
        };
        let withdraws_files = setting_from_flags(self.withdraw_files, self.keep_files);
        let listing_change = self.listing_change(client)?;
        let is_listing_changed = listing_change != ListingSettings::default();

        if change == SourceChange::default() && withdraws_files.is_none() && !is_listing_changed {
            return Err(Error::usage("no setting to change was given").hint(
                "pass at least one of --kind, --every, --grace, --strict, --lenient, --pause, \
                 --resume, --withdraw-files, --keep-files, --listed or --own",
            ));
        }

        let mut answer = client.change_source_with(&self.source, &change, &listing_change)?;
        if let Some(is_set) = withdraws_files {
            answer = client.set_source_withdraws_files(&self.source, is_set)?;
        }
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        show::source(&answer.value, output)?;
        let mut listing: Listing = answer.extension();
        if is_listing_changed {
            // The counts are those of the last harvest, so they are outdated and not shown.
            listing.more.listing = None;
            output.suggest(&format!(
                "the change applies with the next harvest, which is due now; `dela sources show {}` shows its result",
                answer.value.id
            ));
        }
        listing::show(&answer.value.id, &listing, output)?;
        Ok(show::files(&answer.value.id, &answer.extension(), output)?)
    }

    /// Returns the change to the settings about publishers, which may build on the present ones.
    fn listing_change(&self, client: &Client) -> Result<ListingSettings, Error> {
        let mut change = self.listing.settings(&ListingSettings::default());
        let edits_publisher_lists = change.publishers.is_some()
            || change.excluded_publishers.is_some()
            || !self.include.is_empty();
        if edits_publisher_lists {
            // The node replaces a list as a whole, so the change is built again on the current lists.
            let current: ListingSettings = client.source(&self.source)?.extension();
            change = self.listing.settings(&current);
            listing::include(&self.include, &current, &mut change)?;
        }
        if self.all_publishers {
            change.publishers = Some(Vec::new());
        }
        Ok(change)
    }
}

/// Prints the report of a harvest, and returns an error if the harvest failed.
fn print_harvest_report(
    answer: &Answer<SourceReport>,
    dry_run: bool,
    output: &mut Output,
) -> Result<(), Error> {
    let report = &answer.value;
    if output.is_json() {
        output.json(&answer.json)?;
    } else if let Some(outcome) = output.unknown_variant(&report.run, "outcome") {
        output.line(&format!(
            "the harvest of {} ended with the outcome {outcome}",
            report.source.id
        ))?;
    } else if report.run.outcome != Outcome::Failed {
        show::run(report, dry_run, output)?;
        let files: ImportFiles = answer.extension();
        super::import::show_trashed(&files, dry_run, output)?;
        show::kept_datasets(&report.source.id, &files.kept_for_files, output)?;
    }
    let Some(failure) = &report.run.error else { return Ok(()) };
    let error = Error::refused(failure.reason.clone()).with_findings(failure.findings.clone());
    let line_hint = failure.line.map(|line_hint| format!("the error is on line {line_hint}"));
    Err(error.in_file(&report.source.address).hints(line_hint).hints(failure.hint.clone()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_read_in_minutes_hours_and_days() {
        assert_eq!(parse_minutes("30m"), Ok(30));
        assert_eq!(parse_minutes("6h"), Ok(360));
        assert_eq!(parse_hours("14d"), Ok(336));
        assert_eq!(parse_hours("0h"), Ok(0));
    }

    #[test]
    fn invalid_or_too_precise_times_are_refused() {
        for bad in ["", "6", "h", "-1h", "6 h", "6w", "9999999999h", "6å"] {
            assert!(parse_minutes(bad).is_err(), "{bad}");
        }
        assert!(parse_hours("30m").is_err());
    }
}
