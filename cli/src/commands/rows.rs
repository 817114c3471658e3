//! `dela rows`: queries a table in a dataset's file, or a specification's combined table.

mod download;
mod grouping;
mod sources;

use core::str::FromStr;
use std::collections::BTreeMap;
use std::path::PathBuf;

use clap::Args;
use dela_protocol::api::{CombinedSources, PublisherBasis};
use dela_protocol::id::FileId;
use dela_tables::{Remedy, Warning, WarningCode, is_grouping_parameter};
use serde_json::value::RawValue;

pub(super) use self::download::Format;
use self::grouping::Grouping;
use crate::args::Global;
use crate::client::{Answer, Client, ClientError, RowColumn, RowPage, TableName, in_short_form};
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Cut, Output, Right, Table, clean, count, localised, number, shorten, width};

/// The default number of rows, which fits on one screen.
const DEFAULT_ROWS: u64 = 20;

/// The maximum width of a cell. CSV and JSON output is never truncated.
const CELL_COLUMNS_MAX: usize = 60;

/// The maximum width of a heading whose cells are narrower than this.
const HEADING_COLUMNS_MAX: usize = 16;

/// Query a dataset's table: filter, sort and sum its rows, or download them
///
/// Any node can query the files of any agency. Values are compared by the column's type: numbers by
/// value, dates by date, and text exactly, except that `~` ignores case. Exits with 1 if no row
/// matches.
///
/// With a specification in place of a dataset, it queries the rows of all datasets that follow it,
/// and prints their sources, their licences and any missing files on stderr.
#[derive(Debug, Args)]
pub(crate) struct RowsArgs {
    /// The dataset or specification: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// Show only rows that contain these words, in any column
    words: Vec<String>,
    /// Filter by a condition such as 'kommun=Umeå' (can be repeated). The operators are = != > < >=
    /// <=, ~ (contains), !~ (does not contain), and `in` or `not in` with a list, as in
    /// 'kommun in Umeå,Luleå'; 'kommun=' matches empty cells. A condition on an
    /// aggregate, such as `belopp__sum>1000`, filters the groups
    #[arg(long = "where", alias = "filter", short = 'w', value_name = "CONDITION")]
    conditions: Vec<Condition>,
    /// Sort by this column; prefix it with - for descending order
    #[arg(long, short, value_name = "COLUMN", allow_hyphen_values = true)]
    sort: Option<String>,
    /// Sort the rows that are tied by this column, with - for descending order (can be repeated)
    #[arg(long, value_name = "COLUMN", allow_hyphen_values = true, requires = "sort")]
    then_sort: Vec<String>,
    /// Show only these columns (comma-separated; put a name that has a comma in double quotes)
    #[arg(long, short, value_name = "COLUMNS")]
    columns: Option<String>,
    /// Show at most this many rows [default: 20, or all in a download]
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u64).range(1..))]
    limit: Option<u64>,
    /// Skip this many rows
    #[arg(long, alias = "after", value_name = "N")]
    offset: Option<u64>,
    /// Query this file, multi-file table or address; '*' reads the first file and all like it together
    #[arg(long, value_name = "NAME")]
    file: Option<String>,
    /// Query the edition with this hash or prefix instead of the newest; `dela files` lists them
    #[arg(long, value_name = "HASH")]
    edition: Option<EditionName>,
    /// The whole hash of `edition`.
    #[arg(skip)]
    edition_hash: Option<FileId>,
    /// Query this table of the file, such as a sheet of a workbook, counting from 0
    #[arg(long, value_name = "N")]
    table: Option<u64>,
    /// Print the rows as CSV
    #[arg(long, conflicts_with_all = ["json", "jsonl"])]
    csv: bool,
    /// Print the rows as JSON Lines, one object per line
    #[arg(long, conflicts_with = "json")]
    jsonl: bool,
    /// Give each value the type of its column: true and false, plain numbers and ISO dates
    #[arg(long)]
    typed: bool,
    /// Download the rows in this format [default: by the extension of --output]
    #[arg(long, value_name = "FORMAT", conflicts_with_all = ["csv", "jsonl", "json"])]
    format: Option<Format>,
    /// Download the rows to this file, which appears only if the download is complete
    #[arg(long, short, value_name = "FILE", conflicts_with = "json")]
    output: Option<PathBuf>,
    #[command(flatten)]
    grouping: Grouping,
    #[command(flatten)]
    combined: CombinedArgs,
}

/// The choice of a combined table, and the conditions for any table.
#[derive(Debug, Args)]
struct CombinedArgs {
    /// Take DATASET as a specification, and query its combined table
    #[arg(long, conflicts_with_all = ["file", "table"])]
    spec: bool,
    /// Wait for all files of the table, and fail if it is still partial
    #[arg(long)]
    complete: bool,
    /// Fail if the result has a warning or a note, other than about licences; implies --complete
    #[arg(long)]
    strict: bool,
    /// Fail unless a combined table, or the table of --edition, has this version
    #[arg(long, value_name = "HASH")]
    table_version: Option<String>,
}

/// The warnings and other caveats that accompany a page of rows.
#[derive(Debug, Default, serde::Deserialize)]
#[serde(default)]
struct Caveats {
    warnings: Vec<Warning>,
    notes: Vec<Warning>,
    /// The sums, ratios and counts of all groups together.
    totals: BTreeMap<String, Box<RawValue>>,
    basis: Vec<PublisherBasis>,
    /// The rows that a comparison skipped.
    left_out: u64,
    /// The rows that were grouped.
    matching_rows: Option<u64>,
    /// The file and the edition of a dataset's table. Nodes up to 0.3.0 do not name them.
    file: Option<String>,
    edition: Option<FileId>,
    version: Option<String>,
    /// The files and sheets of a multi-file table.
    parts: Vec<serde::de::IgnoredAny>,
    /// The multi-file table that the file is a part of.
    part_of: Option<serde_json::Value>,
    partial: bool,
    /// The sources of a combined table.
    #[serde(skip)]
    sources: Option<CombinedSources>,
}

/// Returns a remedy as an argument of `--where`, in the quotes of a shell.
fn as_condition(remedy: &Remedy) -> Option<String> {
    let (column, word, value) = match remedy.parameter.rsplit_once("__")? {
        (column, "isnotnull") => (column, "differs", ""),
        (column, word) => (column, word, &*remedy.value),
    };
    let signs = OPERATORS.iter().rev().chain(&LIST_OPERATORS);
    let (sign, _) = signs.into_iter().find(|(_, known)| *known == word)?;
    let condition = format!("\"{column}\"{sign}{value}");
    // A control character can be neither shown nor pasted.
    (!condition.contains(char::is_control))
        .then(|| format!("'{}'", condition.replace('\'', r"'\''")))
}

impl Caveats {
    fn of(answer: &Answer<RowPage>, table: TableName<'_>) -> Self {
        let sources = matches!(table, TableName::Combined(_)).then(|| answer.extension());
        Self { sources, ..answer.extension() }
    }

    /// Returns whether no row was grouped. Aggregates without groups then still give one row.
    fn has_no_rows(&self) -> bool {
        self.matching_rows == Some(0)
    }

    fn print(&self, table: TableName<'_>, output: &mut Output) {
        for warning in &self.warnings {
            output.warning(&localised(&warning.message, output.language()));
            for remedy in &warning.remedies {
                let Some(condition) = as_condition(remedy) else { continue };
                let selects = remedy.parameter.ends_with("__exact");
                let others = if selects { " as the only filter on that column" } else { "" };
                output.suggest(&format!("use --where {condition}{others}"));
            }
        }
        if self.warnings.iter().any(|warning| warning.is(WarningCode::OneOfSeveral)) {
            output.suggest(
                "choose one with `--file` or `--table`, or read them together with `--file '*'`",
            );
        }
        if self.left_out > 0 {
            let rows = count(self.left_out, "row is", "rows are");
            output.warning(&format!("{rows} left out, because the value cannot be compared"));
        }
        if self.matching_rows.is_some() {
            print_basis(&self.basis, &self.notes, output);
        }
        if let (Some(sources), TableName::Combined(name)) = (&self.sources, table) {
            sources::print(sources, name, output);
        }
    }
}

/// A parsed `--where` condition.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Condition {
    /// The API's query parameter, which combines the column and the operator.
    parameter: String,
    value: String,
}

/// The operators and their names in the API. Two-character operators come first, so that they match
/// before their prefixes.
const OPERATORS: [(&str, &str); 10] = [
    ("==", "exact"),
    ("<>", "differs"),
    ("!=", "differs"),
    (">=", "greater"),
    ("<=", "less"),
    ("!~", "notcontains"),
    ("=", "exact"),
    (">", "strictly_greater"),
    ("<", "strictly_less"),
    ("~", "contains"),
];

/// The operators that take a list. They count only if there is no other, since names contain them.
const LIST_OPERATORS: [(&str, &str); 2] = [(" not in ", "notin"), (" in ", "in")];

impl FromStr for Condition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        // A column name that contains an operator must be quoted.
        let quoted = text.strip_prefix('"').and_then(|rest| rest.split_once('"'));
        let (begins, rest) = quoted.unwrap_or(("", text));

        let mut places = rest.char_indices().map(|(place, _)| rest.split_at(place));
        let found = places.find_map(|(name, rest)| {
            let (sign, word) = OPERATORS.iter().find(|(sign, _)| rest.starts_with(sign))?;
            Some((name.trim(), *word, rest.get(sign.len()..)?.trim()))
        });
        let found = found.or_else(|| {
            LIST_OPERATORS.iter().find_map(|(sign, word)| {
                let (name, rest) = rest.split_at(rest.to_ascii_lowercase().find(sign)?);
                Some((name.trim(), *word, rest.get(sign.len()..)?.trim()))
            })
        });

        let name = |name: &str| if quoted.is_some() { begins.to_owned() } else { name.to_owned() };
        match found.map(|(column, word, value)| (name(column), word, value)) {
            // The API's grouping parameters: `datum__groupby=month`, `belopp__sum`.
            Some((column, "exact", period))
                if column.ends_with("__groupby") && !period.is_empty() =>
            {
                Ok(Self { parameter: column, value: period.to_owned() })
            }
            None if is_grouping_parameter(text) => {
                Ok(Self { parameter: text.to_owned(), value: grouping::SET.to_owned() })
            }
            Some((column, word, value)) if !column.is_empty() => {
                let word = match (word, value) {
                    ("exact", "") => "isnull",
                    ("differs", "") => "isnotnull",
                    _ => word,
                };
                Ok(Self { parameter: format!("{column}__{word}"), value: value.to_owned() })
            }
            _ => Err(
                "expected a column, an operator and a value, such as 'kommun=Umeå' or 'antal>=5'"
                    .into(),
            ),
        }
    }
}

impl RowsArgs {
    pub(crate) fn run(mut self, global: &Global, output: &mut Output) -> Result<(), Error> {
        self.file = self.file.or(self.dataset.take_file());
        let format = self.download_format(output)?;
        let client = global.client();
        let name = &self.dataset.table_name(&client, self.combined.spec)?;
        if let Some(edition) = &self.edition {
            self.edition_hash = Some(edition.resolve(&client, name, self.file.as_deref())?);
        }

        let CombinedArgs { spec, complete, table_version, .. } = &self.combined;
        // If the name fits both, `--complete` has always meant the specification.
        let names_file = self.file.is_some() || self.table.is_some();
        let is_combined = *spec
            || (table_version.is_some() && self.edition.is_none())
            || (*complete && !names_file && is_specification(&client, name));
        if !is_combined {
            let id = match &self.dataset {
                DatasetName::Title(_) => Ok(name.clone()),
                other => other.resolve(&client),
            };
            match id.and_then(|id| self.query(&client, TableName::Dataset(&id), format, output)) {
                Err(error) if error.is_not_found && is_specification(&client, name) => {}
                result => return result,
            }
        }
        self.query(&client, TableName::Combined(name), format, output)
    }

    fn query(
        &self,
        client: &Client,
        table: TableName<'_>,
        format: Option<Format>,
        output: &mut Output,
    ) -> Result<(), Error> {
        if let Some(format) = format {
            return self.download(client, table, format, output);
        }

        let default_limit = if output.is_json() { None } else { Some(DEFAULT_ROWS) };
        let limit = self.limit.or(default_limit);
        // A program that reads the JSON gets the whole lists of sources.
        let is_whole = output.is_json();
        let request = || fetch_page(client, table, &self.parameters(limit, self.offset), is_whole);
        let answer = match table {
            TableName::Dataset(_) => request()?,
            TableName::Combined(_) => output.with_spinner("waiting for the node", request)?,
        };
        let caveats = Caveats::of(&answer, table);

        if output.is_json() {
            output.json(&answer.json)?;
            let printed = answer.value.rows.len() as u64;
            let available = answer.value.total.saturating_sub(self.offset.unwrap_or_default());
            if printed < available.min(limit.unwrap_or(u64::MAX)) {
                output.warning(&format!(
                    "this page has {} of {} rows; --jsonl prints all of them",
                    number(printed),
                    number(answer.value.total)
                ));
            }
        } else if !answer.value.rows.is_empty() {
            print_page(&answer.value, output)?;
            self.print_summary(&answer.value, &caveats, output);
        }

        if !output.is_json() || caveats.partial {
            caveats.print(table, output);
        }
        self.require_rows(table, if caveats.has_no_rows() { 0 } else { answer.value.total })
    }

    /// Returns the query parameters for the node.
    fn parameters(&self, limit: Option<u64>, after: Option<u64>) -> Vec<(&str, String)> {
        let mut parameters: Vec<(&str, String)> = Vec::new();
        if !self.words.is_empty() {
            parameters.push(("_search", self.words.join(" ")));
        }
        let conditions = self.conditions.iter();
        parameters.extend(
            conditions.map(|condition| (condition.parameter.as_str(), condition.value.clone())),
        );
        parameters.extend(self.grouping.parameters());

        parameters.extend(self.sort.as_deref().map(|column| match column.strip_prefix('-') {
            Some(column) => ("_sort_desc", column.to_owned()),
            None => ("_sort", column.to_owned()),
        }));
        parameters.extend(self.then_sort.iter().map(|column| match column.strip_prefix('-') {
            Some(column) => ("_then_sort_desc", column.to_owned()),
            None => ("_then_sort", column.clone()),
        }));

        let numbers = [("_limit", limit), ("_after", after), ("_table", self.table)];
        let numbers = numbers.into_iter().filter_map(|(name, n)| Some((name, n?.to_string())));
        let texts = [
            ("_columns", &self.columns),
            ("_file", &self.file),
            ("_version", &self.combined.table_version),
        ];
        let texts = texts.into_iter().filter_map(|(name, text)| Some((name, text.clone()?)));
        parameters.extend(numbers.chain(texts));

        if let Some(hash) = self.edition_hash {
            parameters.push(("_edition", hash.to_string()));
        }
        let flags = [
            ("_typed", self.typed),
            ("_complete", self.combined.complete),
            ("_strict", self.combined.strict),
        ];
        for (name, is_set) in flags {
            if is_set {
                parameters.push((name, "true".to_owned()));
            }
        }
        parameters
    }

    /// Fetches the caveats of a download. Its format cannot carry them, so this requests one row as
    /// JSON.
    fn caveats(&self, client: &Client, table: TableName<'_>) -> Result<Caveats, Error> {
        let row = fetch_page(client, table, &self.parameters(Some(1), None), false)?;
        Ok(Caveats::of(&row, table))
    }

    fn require_rows(&self, table: TableName<'_>, total: u64) -> Result<(), Error> {
        if total > 0 {
            return Ok(());
        }
        let error = Error::refused("no rows found");
        Err(error.hint(match table {
            _ if self.conditions.iter().any(|condition| condition.value.contains(',')) => {
                "to match one of several values, write a condition such as 'kommun in Umeå,Luleå'"
            }
            _ if self.words.iter().any(|word| word.contains(['=', '<', '>'])) => {
                "words are searched for as text; put --where before a condition"
            }
            _ if !self.words.is_empty() || !self.conditions.is_empty() => {
                "remove a condition or a word; without any, all rows match"
            }
            TableName::Dataset(_) => {
                "the table is empty; select another with `--file` or `--table`"
            }
            TableName::Combined(_) => "share a file that follows it with `dela put --conforms-to`",
        }))
    }

    fn print_summary(&self, page: &RowPage, caveats: &Caveats, output: &mut Output) {
        let before = self.offset.unwrap_or_default();
        let last = before + u64::try_from(page.rows.len()).unwrap_or_default();
        let rows = if before == 0 && last == page.total {
            count(page.total, "row", "rows")
        } else {
            format!("rows {} to {} of {}", number(before + 1), number(last), number(page.total))
        };
        output.say(&rows);

        let totals = page.columns.iter().filter_map(|column| {
            let total = caveats.totals.get(&column.name)?;
            Some(format!("{} {}", clean(&column.name), shown(total.get())))
        });
        let totals: Vec<String> = totals.collect();
        if !totals.is_empty() {
            output.say(&format!("total of all matching rows: {}", totals.join(", ")));
        }

        if let Some(file) = &caveats.file
            && let Some(edition) = caveats.edition
        {
            let parts = match caveats.parts.len() as u64 {
                0 => String::new(),
                parts => format!(" ({})", count(parts, "part", "parts")),
            };
            output.say(&format!("source: {}{parts}, edition {edition}", clean(file)));
        }
        if let Some(table) = caveats.part_of.as_ref().and_then(|table| table["name"].as_str()) {
            output.say(&format!("the file is one part of the table {}", clean(table)));
        }

        if last < page.total {
            let edition = caveats.edition.map(|hash| format!(" --edition {hash}"));
            let version = caveats.version.as_ref().map(|hash| format!(" --table-version {hash}"));
            let pin: String = edition.into_iter().chain(version).collect();
            output.suggest(&format!(
                "`--offset {last}{pin}` shows the next rows, and `--csv` prints all of them"
            ));
        }
    }
}

/// Prints the basis of a result: one line for all rows, and one for each publisher with doubts.
pub(super) fn print_basis(basis: &[PublisherBasis], notes: &[Warning], output: &mut Output) {
    let Some(first) = basis.first() else { return };
    let counts = |publisher: &PublisherBasis| {
        let counts = publisher.counts().filter(|(name, rows)| *rows > 0 || *name == "used");
        counts
            .map(|(name, rows)| format!("{} {name}", count(rows, "row", "rows")))
            .collect::<Vec<_>>()
    };

    let mut parts = counts(&PublisherBasis::total(basis));
    if basis.iter().all(|publisher| publisher.days == first.days) {
        parts.extend(first.days.iter().map(|days| days.replace('/', " to ")));
    }
    output.say(&clean(&format!("basis: {}", parts.join(", "))));
    for note in notes {
        output.say(&clean(&format!("basis: {}", localised(&note.message, output.language()))));
    }

    for doubted in basis.iter().filter(|publisher| publisher.doubtful() > 0) {
        if let Some(name) = doubted.publisher.as_ref().or(doubted.table.as_ref()) {
            output.say(&clean(&format!("{name}: {}", counts(doubted).join(", "))));
        }
    }
}

fn print_page(page: &RowPage, output: &mut Output) -> Result<(), Error> {
    let rows = page.rows.iter().map(|row| {
        let values = page.columns.iter().map(|column| row.get(&column.name));
        values.map(|value| shown(value.map_or("null", |value| value.get()))).collect()
    });
    print_table(&page.columns, rows.collect(), output)
}

/// Prints rows in as many columns as fit, and names the others.
pub(super) fn print_table(
    all: &[RowColumn],
    rows: Vec<Vec<String>>,
    output: &mut Output,
) -> Result<(), Error> {
    let headings: Vec<String> = all
        .iter()
        .enumerate()
        .map(|(index, column)| {
            let cells = rows.iter().filter_map(|row| row.get(index));
            let widest = cells.map(|cell| width(cell)).max().unwrap_or_default();
            shorten(&clean(&column.name), widest.max(HEADING_COLUMNS_MAX)).into_owned()
        })
        .collect();

    let columns = headings.iter().zip(all).map(|(heading, column)| {
        if column.kind == "number" { Right(heading) } else { Cut(heading) }
    });
    let mut table = Table::new(columns.collect::<Vec<_>>());
    for row in rows {
        table.row(row);
    }

    let left_out = output.wide_table(table)?;
    if left_out > 0 {
        let more = count(left_out as u64, "column", "columns");
        let names = all.iter().rev().take(left_out).rev();
        let names: Vec<_> = names.map(|column| clean(&column.name)).collect();
        output.say(&format!(
            "{more} not shown: {}",
            shorten(&names.join(", "), 2 * CELL_COLUMNS_MAX)
        ));
    }
    Ok(())
}

/// Returns whether a name refers to a specification, even a withdrawn or ambiguous one.
pub(super) fn is_specification(client: &Client, name: &str) -> bool {
    client.specification(name).err().is_none_or(|error| matches!(error.status(), Some(409 | 410)))
}

/// Calls `request` with the parameters as the string slices that [`Client`] takes.
fn with_query<T>(
    parameters: &[(&str, String)],
    request: impl FnOnce(&[(&str, &str)]) -> Result<T, ClientError>,
) -> Result<T, ClientError> {
    let query: Vec<_> = parameters.iter().map(|(name, value)| (*name, value.as_str())).collect();
    request(&query)
}

/// Requests a page. Unless it must be whole, a combined table's lists of sources may be cut.
fn fetch_page(
    client: &Client,
    table: TableName<'_>,
    parameters: &[(&str, String)],
    is_whole: bool,
) -> Result<Answer<RowPage>, ClientError> {
    with_query(parameters, |query| match table {
        TableName::Combined(_) if !is_whole => {
            in_short_form(query, |query| client.row_page(table, query))
        }
        _ => client.row_page(table, query),
    })
}

/// Formats a JSON value as a table cell. Numbers keep their digits exactly.
pub(super) fn shown(json: &str) -> String {
    let text = match json {
        "null" => String::new(),
        _ => serde_json::from_str(json).unwrap_or_else(|_| json.to_owned()),
    };
    shorten(&clean(&text), CELL_COLUMNS_MAX).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn conditions_are_parsed_into_query_parameters() {
        for (text, parameter, value) in [
            ("kommun=Umeå", "kommun__exact", "Umeå"),
            (" antal >= 5 ", "antal__greater", "5"),
            ("antal>5", "antal__strictly_greater", "5"),
            ("dag!=2026-01-01", "dag__differs", "2026-01-01"),
            ("namn~vik=a", "namn__contains", "vik=a"),
            ("namn!~vik", "namn__notcontains", "vik"),
            ("belopp__sum", "belopp__sum", "true"),
            ("belopp__sum>5", "belopp__sum__strictly_greater", "5"),
            ("dag__groupby=month", "dag__groupby", "month"),
            ("namn=", "namn__isnull", ""),
            ("namn!=", "namn__isnotnull", ""),
            ("\"Andel <18 år\" < 5", "Andel <18 år__strictly_less", "5"),
        ] {
            let condition = text.parse::<Condition>().unwrap();

            assert_eq!(condition.parameter, parameter);
            assert_eq!(condition.value, value, "{text}");
        }
    }

    #[test]
    fn an_incomplete_condition_is_refused() {
        for text in ["", "kommun", "=Umeå", "\"kommun\"", "\"kommun"] {
            assert!(text.parse::<Condition>().is_err(), "{text}");
        }
    }

    #[test]
    fn values_keep_their_digits() {
        for (json, text) in [("0.80", "0.80"), ("null", ""), ("\"a\\nb\"", "a b")] {
            assert_eq!(shown(json), text);
        }
    }
}
