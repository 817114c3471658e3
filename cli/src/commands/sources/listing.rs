//! The options, the question and the output about whose catalogue a source is.

use std::io;

use clap::Args;
use dela_protocol::api::{Extended, ListingSettings, PublisherCount, SourcePublishers};

use crate::args::setting_from_flags;
use crate::client::Client;
use crate::error::Error;
use crate::output::{Output, Terminal, clean, count, number};

/// A source's settings and the publishers in its last harvest.
pub(super) type Listing = Extended<ListingSettings, SourcePublishers>;

/// How many publishers a question or a warning names.
const NAMED_MAX: usize = 3;

#[expect(clippy::struct_excessive_bools, reason = "each is a command-line flag")]
#[derive(Debug, Args)]
pub(super) struct ListingArgs {
    /// List its datasets under their own publishers: it is another organisation's catalogue, or a
    /// portal
    #[arg(long, conflicts_with = "own")]
    listed: bool,

    /// Publish its datasets as your agency's own
    #[arg(long)]
    own: bool,

    /// Take only this publisher: its name, organisation number or IRI (can be repeated)
    #[arg(long, value_name = "NAME")]
    publisher: Vec<String>,

    /// Leave out this publisher, or the dataset with this IRI (can be repeated)
    #[arg(long, value_name = "NAME")]
    exclude: Vec<String>,

    /// Do not copy the files of listed datasets
    #[arg(long, conflicts_with = "copy_files")]
    no_files: bool,

    /// Copy the files of listed datasets, so that they can be searched and summed (the default)
    #[arg(long)]
    copy_files: bool,
}

impl ListingArgs {
    /// Returns the settings that the options give. Publishers are added to those in `old`.
    pub(super) fn settings(&self, old: &ListingSettings) -> ListingSettings {
        let mut change = ListingSettings::default();
        change.listed = setting_from_flags(self.listed, self.own);
        change.copy_files = setting_from_flags(self.copy_files, self.no_files);
        if !self.publisher.is_empty() {
            let old_names = old.publishers.as_deref().unwrap_or_default();
            change.publishers = Some([old_names, &self.publisher].concat());
        }
        if !self.exclude.is_empty() {
            let old_names = old.excluded_publishers.as_deref().unwrap_or_default();
            change.excluded_publishers = Some([old_names, &self.exclude].concat());
        }
        change
    }
}

/// Changes the settings so that these publishers are listed again.
pub(super) fn include(
    names: &[String],
    old: &ListingSettings,
    change: &mut ListingSettings,
) -> Result<(), Error> {
    for name in names {
        let excluded = change
            .excluded_publishers
            .get_or_insert_with(|| old.excluded_publishers.clone().unwrap_or_default());
        let lower_case_name = name.trim().to_lowercase();
        let has_name = |publisher: &String| publisher.to_lowercase() == lower_case_name;
        if !excluded.iter().any(has_name) {
            return Err(Error::refused(format!("\"{}\" is not excluded", clean(name)))
                .hint("`dela sources show SOURCE` names the excluded publishers"));
        }
        excluded.retain(|publisher| !has_name(publisher));
    }
    Ok(())
}

fn describe_publishers(publishers: &[PublisherCount]) -> String {
    let first = publishers.iter().take(NAMED_MAX);
    let names: Vec<_> = first
        .map(|publisher| format!("{} ({})", publisher.name, number(publisher.datasets)))
        .collect();
    let more = if publishers.len() > NAMED_MAX { " and others" } else { "" };
    clean(&format!("{}{more}", names.join(", "))).into_owned()
}

/// Asks at a terminal whether a catalogue that has other publishers is to be listed. Returns `None`
/// if there is no terminal or nothing to ask.
pub(super) fn ask_whether_listed(
    client: &Client,
    address: &str,
    output: &mut Output,
) -> Result<Option<bool>, Error> {
    // A script that runs from a terminal must not wait for an answer.
    if output.is_json() || !output.is_terminal() || Terminal::open().is_none() {
        return Ok(None);
    }
    // The first harvest reports why a catalogue cannot be read, and an older node has no preview.
    let preview = output.with_spinner("Reading the catalogue", || client.preview_source(address));
    let others = preview.map_or_default(|answer| answer.value.other_publishers);
    if others.is_empty() {
        return Ok(None);
    }
    let Some(terminal) = Terminal::open() else { return Ok(None) };

    output.finish()?;
    let details = [
        format!("This catalogue has datasets from {}.", describe_publishers(&others)),
        "l  list them under their own publishers: it is another organisation's catalogue"
            .to_owned(),
        "o  publish them as your agency's own, for example for a department".to_owned(),
    ];
    match terminal.ask(&details, "list or own? [l/o]")?.trim().to_lowercase().as_str() {
        "l" | "list" | "listed" => Ok(Some(true)),
        "o" | "own" => Ok(Some(false)),
        _ => Err(Error::refused("cancelled; nothing was added").hint("pass --listed or --own")),
    }
}

/// Prints whose catalogue a source is, and what became of its datasets.
pub(super) fn show(id: &str, listing: &Listing, output: &mut Output) -> io::Result<()> {
    let Extended { base: settings, more: last_harvest } = listing;
    let is_listed = settings.listed == Some(true);

    if is_listed && let Some(counts) = &last_harvest.listing {
        let organisations = count(counts.organisations, "organisation", "organisations");
        let datasets = count(counts.datasets, "dataset", "datasets");
        output.field("lists", &format!("{datasets} of {organisations}"))?;
        show_dataset_count(
            "left out",
            counts.of_members,
            "that members publish themselves",
            output,
        )?;
        show_dataset_count("left out", counts.excluded, "that are not wanted", output)?;
        show_dataset_count("left out", counts.repeated, "listed under another IRI", output)?;
        let unnamed = "whose publisher has no name; `dela organisations merge` gives it one";
        show_dataset_count("unnamed", counts.unnamed, unnamed, output)?;
    } else if is_listed {
        output.field("lists", "other organisations' datasets")?;
    }
    let undescribed = "that the source did not describe whole, kept as before";
    show_dataset_count("unread", last_harvest.undescribed, undescribed, output)?;

    let join_names = |names: &Option<Vec<String>>| names.as_deref().unwrap_or_default().join("; ");
    output.field("only", &join_names(&settings.publishers))?;
    output.field("excluded", &join_names(&settings.excluded_publishers))?;
    if is_listed {
        let files = match settings.copy_files {
            Some(false) => "not copied",
            Some(true) | None => "copied in the background; `dela links` shows the progress",
        };
        output.field("files", files)?;
    }
    warn(id, listing, output);
    Ok(())
}

/// Prints a number of datasets with their description, unless it is zero.
fn show_dataset_count(
    label: &str,
    datasets: u64,
    description: &str,
    output: &mut Output,
) -> io::Result<()> {
    if datasets == 0 {
        return Ok(());
    }
    output.field(label, &format!("{} {description}", count(datasets, "dataset", "datasets")))
}

/// Warns of others' datasets that count as the agency's own, and of names that match no publisher.
pub(super) fn warn(id: &str, listing: &Listing, output: &mut Output) {
    let last_harvest = &listing.more;
    for name in last_harvest.listing.iter().flat_map(|counts| &counts.unmatched) {
        output.warning(&format!("{id} has no publisher \"{}\"", clean(name)));
    }
    if !last_harvest.other_publishers.is_empty() {
        let others = describe_publishers(&last_harvest.other_publishers);
        output
            .warning(&format!("{id} has datasets from {others}, which count as your agency's own"));
        output.suggest(&format!(
            "`dela sources set {id} --listed` lists them under their publishers; --own keeps them"
        ));
    }
}
