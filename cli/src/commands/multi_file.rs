//! `dela table`: shows and changes which of a dataset's files are parts of one table.

mod calendar;

use clap::Args;
use dela_protocol::api::{DatasetTables, TableChange};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, count};

/// Show or change which of a dataset's files are one table
///
/// A multi-file table has its rows in several files, such as one for each month. Every node queries,
/// charts and downloads it as a whole. Call files separate if they must not be added up, as with
/// snapshots of one register. No file is changed, so every change can be undone.
///
/// With `--periods`, the table has a calendar, which shows each period as whole, partial, missing or
/// doubled. Readers are then told which periods a figure lacks.
///
/// Put a pattern in quotes, so that the shell does not expand it.
#[derive(Debug, Args)]
pub(crate) struct TableArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The table to create or change [default: the only one, or one named after the dataset]
    #[arg(value_name = "TABLE")]
    table: Option<String>,
    /// Add these files to the table; a pattern such as '2025-*.csv' also adds later files
    #[arg(long, value_name = "FILE", num_args = 1..)]
    add: Vec<String>,
    /// Call these files, or those that match a pattern, separate tables
    #[arg(long, value_name = "FILE", num_args = 1..)]
    separate: Vec<String>,
    /// Stop adding the new files that match this pattern
    #[arg(long, value_name = "PATTERN")]
    drop_pattern: Vec<String>,
    /// Read the column OLD of some files as the column NEW; 'OLD=' undoes that (can be repeated)
    #[arg(long, value_name = "OLD=NEW", value_parser = parse_renaming)]
    rename: Vec<(String, String)>,
    /// State that each file is a period of this length, which its dates or its name show
    #[arg(long, value_name = "LENGTH", value_parser = ["day", "week", "month", "quarter", "year", "none"])]
    periods: Option<String>,
    /// Each file is a snapshot, such as one year's pupils, which must not be added to the others
    #[arg(long, requires = "periods")]
    snapshots: bool,
    /// Give a file another period, such as 'sept.csv=2025-09' (can be repeated)
    #[arg(long, value_name = "FILE=PERIOD", value_parser = parse_period)]
    period: Vec<(String, String)>,
    /// These files have all rows of their period, or add to the file that has the others
    #[arg(long, value_name = "FILE", num_args = 1..)]
    whole: Vec<String>,
    /// Undo the table; its files stay shared
    #[arg(long, conflicts_with_all = ["add", "rename", "drop_pattern", "periods", "period", "whole"])]
    dissolve: bool,
    #[command(flatten)]
    token: TokenArgs,
}

fn parse_renaming(text: &str) -> Result<(String, String), &'static str> {
    let (old, new) = text.split_once('=').ok_or("expected two names, such as 'Summa=Belopp'")?;
    Ok((old.to_owned(), new.to_owned()))
}

fn parse_period(text: &str) -> Result<(String, String), &'static str> {
    let (file, period) =
        text.rsplit_once('=').ok_or("expected a file and a period, such as 'sept.csv=2025-09'")?;
    Ok((file.to_owned(), period.to_owned()))
}

impl TableArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let mut change = TableChange::default();
        change.add = self.add;
        change.separate = self.separate;
        change.drop_patterns = self.drop_pattern;
        change.rename = self.rename.into_iter().collect();
        change.snapshots = self.periods.is_some().then_some(self.snapshots);
        change.periods = self.periods;
        change.period_of = self.period.into_iter().collect();
        change.whole = self.whole;
        change.dissolve = self.dissolve;

        // Without a flag that changes something, the command only reads and needs no token.
        let answer = if change == TableChange::default() {
            let client = global.client();
            client.dataset_tables(&self.dataset.resolve(&client)?)
        } else {
            change.table = self.table;
            let client = global.writing_client(&self.token, output);
            client.change_tables(&self.dataset.resolve_own(&client)?, &change)
        };
        let answer = answer.map_err(|error| Error::or_too_old(error, "have multi-file tables"))?;
        output.json_or(&answer, show)
    }
}

/// Lists names, without the middle of a long list. `--json` has all.
fn first_and_last(names: &[String]) -> String {
    const LISTED_MAX: usize = 24;

    if names.len() <= LISTED_MAX {
        return names.join(", ");
    }
    format!("{}, …, {}", names[..3].join(", "), names[names.len() - 3..].join(", "))
}

fn show(listing: &DatasetTables, output: &mut Output) -> Result<(), Error> {
    for table in &listing.tables {
        let files = count(table.files.len() as u64, "file", "files");
        output.heading(&clean(&format!("Table {}, of {files}", table.name)))?;
        output.field("files", &clean(&first_and_last(&table.files)))?;
        output.field("also adds", &clean(&table.patterns.join(", ")))?;
        for (old, new) in &table.renamed {
            output.field("renamed", &clean(&format!("{old} → {new}")))?;
        }
        if let Some(calendar) = &table.calendar {
            calendar::show("periods", calendar, output)?;
        } else if let Some(proposed) = &table.proposed_calendar {
            calendar::show("proposed", proposed, output)?;
            output.suggest(&clean(&format!(
                "confirm the periods with `--periods {}`, adding `--snapshots` if the files must not \
                 be added up; or use `--periods none`",
                proposed.length
            )));
        }
    }
    for (heading, files) in
        [("Separate tables", &listing.separate), ("Not decided", &listing.undecided)]
    {
        if !files.is_empty() {
            output.heading(heading)?;
            output.field("files", &clean(&files.join(", ")))?;
        }
    }

    if !listing.undecided.is_empty() {
        output.suggest(
            "use `--add FILE...` for parts of one table, or `--separate FILE...`; '*' means all files",
        );
    } else if listing.tables.is_empty() {
        output.say("the dataset has no multi-file table");
    }
    Ok(())
}
