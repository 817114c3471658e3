//! `dela sql`: runs an SQL query on tables of any publishers.

use std::path::PathBuf;

use clap::Args;
use dela_protocol::api::{PublisherBasis, SqlQuery, SqlSource};

use super::rows::{Format, is_specification, print_basis, print_table, shown};
use crate::args::Global;
use crate::client::{Client, in_short_form};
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
        let flagged = self.csv.then_some(Format::Csv).or(self.jsonl.then_some(Format::Jsonl));
        let format = Format::choose(self.format.or(flagged), self.output.as_deref(), output)?;
        let client = global.client();
        let mut query = self.query(&client)?;

        let options = [
            (self.complete, ("_complete", "true")),
            (self.strict, ("_strict", "true")),
            (format.is_some(), ("_limit", "0")),
        ];
        let options: Vec<_> =
            options.into_iter().filter_map(|(is_set, option)| is_set.then_some(option)).collect();

        // A program that reads the JSON gets the whole lists of sources.
        let is_whole = output.is_json() && format.is_none();
        let request = |options: &[(&str, &str)]| client.sql(&query, options);
        let answer = output.with_spinner("waiting for the node", || {
            if is_whole { request(&options) } else { in_short_form(&options, request) }
        });
        let answer = answer.map_err(|error| {
            let may_lack_table = self.tables.is_empty() && error.status() == Some(400);
            let hint = "name each table of the query, as in `--table t=DATASET` for `FROM t`";
            Error::from(error).hints(may_lack_table.then(|| hint.to_owned()))
        })?;

        let result = &answer.value;
        if let Some(format) = format {
            // A download has no place for the warnings, so it is a second query on the same editions.
            for source in &result.sources {
                pin(&mut query, source);
            }
            format.write(
                client.sql_download(&query, &[("_format", format.name())])?,
                self.output.as_deref(),
                output,
            )?;
        } else if output.is_json() {
            return Ok(output.json(&answer.json)?);
        } else {
            let rows =
                result.rows.iter().map(|row| row.iter().map(|cell| shown(cell.get())).collect());
            print_table(&result.columns, rows.collect(), output)?;
        }

        output.say(&count(result.total, "row", "rows"));
        for warning in &result.warnings {
            output.warning(&localised(&warning.message, output.language()));
        }
        let ResultBasis { basis, notes } = answer.extension();
        print_basis(&basis, &notes, output);
        for source in &result.sources {
            output.say(&clean(&describe(source)));
        }
        Ok(())
    }

    fn query(&self, client: &Client) -> Result<SqlQuery, Error> {
        let mut query = SqlQuery::default();
        query.sql = if self.query == "-" {
            std::io::read_to_string(std::io::stdin())?.replace('\u{feff}', "")
        } else {
            self.query.clone()
        };

        for table in &self.tables {
            let is_set = match table.split_once('=') {
                Some((name, value)) if name.contains('.') => query.set(name, value),
                Some((name, value)) => {
                    let id =
                        match value.parse::<DatasetName>().map_err(Error::usage)?.id_or_iri(client)
                        {
                            // The node also knows the names that its CKAN API gives datasets.
                            Err(error) if error.is_not_found && client.dataset(value).is_ok() => {
                                value.to_owned()
                            }
                            id => id?,
                        };
                    let field =
                        if is_specification(client, &id) { "specification" } else { "dataset" };
                    query.set(&format!("{name}.{field}"), &id)
                }
                None => false,
            };
            if !is_set {
                return Err(Error::usage(format!("`{table}` does not name a table"))
                    .hint("use NAME=ID, and NAME.file=FILE to choose a file"));
            }
        }
        Ok(query)
    }
}

/// Makes a query read the same rows of a table as an earlier result did.
fn pin(query: &mut SqlQuery, source: &SqlSource) {
    let Some(table) = query.tables.get_mut(&source.name) else { return };
    let version = Some(source.rows.version.clone());
    if source.specification.is_some() {
        table.version = version;
    } else if let Some(edition) = source.edition {
        table.file.clone_from(&source.file);
        table.edition = Some(edition.to_string());
    } else {
        table.edition = version;
    }
}

/// Names the publishers, the licences and the files of a table in one line.
fn describe(SqlSource { name, title, rows, .. }: &SqlSource) -> String {
    let counts = rows.full_counts();
    let from = match rows.editions.first() {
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
    format!("{name}: {title}, from {from} ({licences}); {files}")
}
