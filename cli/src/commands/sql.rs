//! `dela sql`: runs an SQL query on tables of any publishers.

use std::path::PathBuf;

use clap::Args;
use dela_protocol::api::{PublisherBasis, SqlQuery, SqlSource};

use super::rows::{Format, format_cell, is_specification, print_basis, print_table};
use crate::args::Global;
use crate::client::{Answer, Client, SqlRows, build_query, in_short_form};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Output, clean, count, localised};

/// Run an SQL query on tables of any publishers
///
/// Name each table with `--table`, as in `dela sql 'SELECT count(*) FROM ledger' -t ledger=3f2a9c1e`.
/// The warnings, sources and licences are printed on stderr.
#[derive(Debug, Args)]
#[expect(clippy::struct_excessive_bools, reason = "each is a flag")]
pub(crate) struct SqlArgs {
    /// One SELECT statement, or - to read it from stdin
    query: String,
    /// Name a dataset or a specification as in `dela rows` (can be repeated). NAME.file=FILE,
    /// NAME.table=N, NAME.edition=HASH and NAME.version=HASH choose more exactly
    #[arg(long = "table", short, value_name = "NAME=ID")]
    tables: Vec<String>,
    /// Print the result as CSV
    #[arg(long, conflicts_with_all = ["json", "jsonl", "format"])]
    csv: bool,
    /// Print the result as JSON Lines, one object per line
    #[arg(long, conflicts_with_all = ["json", "format"])]
    jsonl: bool,
    /// Download the result in this format [default: by the extension of --output]
    #[arg(long, value_name = "FORMAT", conflicts_with = "json")]
    format: Option<Format>,
    /// Download the result to this file
    #[arg(long, short, value_name = "FILE", conflicts_with = "json")]
    output: Option<PathBuf>,
    /// Fail if a combined table is partial
    #[arg(long)]
    complete: bool,
    /// Fail if the result has a warning, other than about licences
    #[arg(long)]
    strict: bool,
}

/// The basis in a result. Nodes up to 0.3.0 do not send it.
#[derive(Debug, Default, serde::Deserialize)]
struct ResultBasis {
    basis: Vec<PublisherBasis>,
    #[serde(default)]
    notes: Vec<dela_tables::Warning>,
}

impl SqlArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let download_format = self.download_format(output)?;
        let client = global.client();
        let mut query = self.query(&client)?;
        let answer = self.send(&client, &query, download_format.is_some(), output)?;
        let result = &answer.value;

        if let Some(format) = download_format {
            // A download has no place for the warnings, so it is a second query on the same editions.
            for source in &result.sources {
                pin_to_same_rows(&mut query, source);
            }
            let body = client.sql_download(&query, &[("_format", format.name())])?;
            format.write(body, self.output.as_deref(), output)?;
        } else if output.is_json() {
            return Ok(output.json(&answer.json)?);
        } else {
            let rows = result
                .rows
                .iter()
                .map(|row| row.iter().map(|cell| format_cell(cell.get())).collect());
            print_table(&result.columns, rows.collect(), output)?;
        }

        output.say(&count(result.total, "row", "rows"));
        for warning in &result.warnings {
            output.warning(&localised(&warning.message, output.language()));
        }
        let ResultBasis { basis, notes } = answer.extension();
        print_basis(&basis, &notes, output);
        for source in &result.sources {
            output.say(&clean(&describe_source(source)));
        }
        Ok(())
    }

    /// Returns the download format that the flags select, or `None` to show a table.
    fn download_format(&self, output: &Output) -> Result<Option<Format>, Error> {
        let from_flag = self.csv.then_some(Format::Csv).or(self.jsonl.then_some(Format::Jsonl));
        Format::choose(self.format.or(from_flag), self.output.as_deref(), output)
    }

    fn send(
        &self,
        client: &Client,
        query: &SqlQuery,
        is_download: bool,
        output: &Output,
    ) -> Result<Answer<SqlRows>, Error> {
        let options = build_query(&[
            ("_complete", self.complete.then_some("true")),
            ("_strict", self.strict.then_some("true")),
            // A download fetches its rows in a second request.
            ("_limit", is_download.then_some("0")),
        ]);
        // A program that reads the JSON gets the whole lists of sources.
        let needs_all_sources = output.is_json() && !is_download;
        let request = |options: &[(&str, &str)]| client.sql(query, options);
        let result = output.with_spinner("waiting for the node", || {
            if needs_all_sources { request(&options) } else { in_short_form(&options, request) }
        });

        match result {
            Err(error) if self.tables.is_empty() && error.status() == Some(400) => {
                Err(Error::from(error)
                    .hint("name each table of the query, as in `--table t=DATASET` for `FROM t`"))
            }
            result => Ok(result?),
        }
    }

    fn query(&self, client: &Client) -> Result<SqlQuery, Error> {
        const BYTE_ORDER_MARK: char = '\u{feff}';

        let mut query = SqlQuery::default();
        query.sql = if self.query == "-" {
            std::io::read_to_string(std::io::stdin())?.replace(BYTE_ORDER_MARK, "")
        } else {
            self.query.clone()
        };

        for argument in &self.tables {
            let is_valid = match argument.split_once('=') {
                // `NAME.file=FILE` and the like are parameters of the API already.
                Some((parameter, value)) if parameter.contains('.') => query.set(parameter, value),
                Some((table_name, dataset)) => {
                    let id = resolve_table(client, dataset)?;
                    let kind =
                        if is_specification(client, &id) { "specification" } else { "dataset" };
                    query.set(&format!("{table_name}.{kind}"), &id)
                }
                None => false,
            };
            if !is_valid {
                return Err(Error::usage(format!("`{argument}` does not name a table"))
                    .hint("use NAME=ID, and NAME.file=FILE to choose a file"));
            }
        }
        Ok(query)
    }
}

/// Returns a name for a dataset or a specification that the node resolves itself.
fn resolve_table(client: &Client, name: &str) -> Result<String, Error> {
    let dataset: DatasetName = name.parse().map_err(Error::usage)?;
    match dataset.id_or_iri(client) {
        // The node also knows the names that its CKAN API gives datasets.
        Err(error) if error.is_not_found && client.dataset(name).is_ok() => Ok(name.to_owned()),
        result => result,
    }
}

/// Makes a query read the same rows of a table as an earlier result did.
fn pin_to_same_rows(query: &mut SqlQuery, source: &SqlSource) {
    let Some(table) = query.tables.get_mut(&source.name) else { return };
    if source.specification.is_some() {
        table.version = Some(source.rows.version.clone());
    } else if let Some(edition) = source.edition {
        table.file.clone_from(&source.file);
        table.edition = Some(edition.to_string());
    } else {
        // A table of several files has no single edition, so its version serves as one.
        table.edition = Some(source.rows.version.clone());
    }
}

/// Names the publishers, the licences and the files of a table in one line.
fn describe_source(SqlSource { name, title, rows, .. }: &SqlSource) -> String {
    let counts = rows.full_counts();
    let publishers = match rows.editions.first() {
        Some(first) if counts.publishers == 1 => first.origin.publisher.clone(),
        _ => format!("{} publishers", counts.publishers),
    };
    let licences = if rows.licences.is_empty() {
        "no licence stated".to_owned()
    } else {
        rows.licences.join(", ")
    };
    let files = match rows.editions.as_slice() {
        [only] => format!("{}, edition {}", only.file, only.edition.short()),
        _ => format!("{} files", counts.editions),
    };
    format!("{name}: {title}, from {publishers} ({licences}); {files}")
}
