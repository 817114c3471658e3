//! `dela diff`: compares two editions of a dataset's table.

use clap::Args;
use dela_tables::diff::Difference;

use super::tables;
use crate::args::Global;
use crate::client::{TableChanges, build_query};
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Cut, Left, Output, Right, Table, clean, count, localised};

/// Show the rows that differ between two editions of a file
///
/// By default, compares the newest edition with the previous one. `dela files` lists their hashes.
#[derive(Debug, Args)]
pub(crate) struct DiffArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file, if the dataset has several
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// The same as NAME
    #[arg(long, value_name = "NAME", conflicts_with = "name")]
    file: Option<String>,
    /// Compare this table of the file, counting from 0
    #[arg(long, value_name = "N")]
    table: Option<u64>,
    /// The earlier edition [default: the one before --edition]
    #[arg(long, alias = "from", value_name = "HASH")]
    since: Option<EditionName>,
    /// The later edition [default: the newest]
    #[arg(long, alias = "to", value_name = "HASH")]
    edition: Option<EditionName>,
}

impl DiffArgs {
    pub(crate) fn run(mut self, global: &Global, output: &mut Output) -> Result<(), Error> {
        // The dataset may be given as the URL of a table's page, which also names the file.
        self.file = self.file.or(self.dataset.take_file_from_url());
        let client = global.client();
        let dataset = self.dataset.resolve(&client)?;
        let file = self.name.as_deref().or(self.file.as_deref());
        let table = self.table.map(|index| index.to_string());

        let whole_hash = |edition: &EditionName| {
            edition.resolve(&client, &dataset, file).map(|hash| hash.to_string())
        };
        let earlier_hash = self.since.as_ref().map(whole_hash).transpose()?;
        let later_hash = self.edition.as_ref().map(whole_hash).transpose()?;

        let query = build_query(&[
            ("_file", file),
            ("_table", table.as_deref()),
            ("_since", earlier_hash.as_deref()),
            ("_edition", later_hash.as_deref()),
        ]);
        output.json_or(&client.table_changes(&dataset, &query)?, show)
    }
}

fn show(changes: &TableChanges, output: &mut Output) -> Result<(), Error> {
    for warning in &changes.warnings {
        output.warning(&localised(&warning.message, output.language()));
    }

    let difference = &changes.difference;
    output.heading(&clean(&changes.name))?;
    output.field("from", &changes.since)?;
    output.field("to", &changes.edition)?;
    tables::print_difference_summary(difference, output)?;
    if difference.rows.is_empty() {
        return Ok(());
    }

    show_changed_rows(difference, output)?;
    let counts = difference.counts;
    let change_count = counts.added + counts.removed + counts.changed;
    if change_count > difference.rows.len() {
        output.say(&format!("only the first {} differences are listed", difference.rows.len()));
    }
    Ok(())
}

fn show_changed_rows(difference: &Difference, output: &mut Output) -> Result<(), Error> {
    let headings: Vec<_> = difference.columns.iter().map(|name| clean(name)).collect();
    let mut columns = vec![Left(""), Right("ROW")];
    columns.extend(headings.iter().map(|name| Cut(name)));
    let mut table = Table::new(columns);

    let mut add_line = |sign: &str, row_number: String, cells: &[String]| {
        table.row([sign.to_owned(), row_number].into_iter().chain(cells.iter().cloned()));
    };
    for row in &difference.rows {
        if let Some(row_number) = row.old_row {
            add_line("-", row_number.to_string(), &row.old);
        }
        if let Some(row_number) = row.new_row {
            add_line("+", row_number.to_string(), &row.new);
        }
    }

    output.line("")?;
    let hidden_columns = output.wide_table(table)? as u64;
    if hidden_columns > 0 {
        output.say(&format!(
            "{} not shown; --json has them",
            count(hidden_columns, "column", "columns")
        ));
    }
    Ok(())
}
