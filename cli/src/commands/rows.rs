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
use crate::output::{
    Cut, Output, Right, Table, clean, count, localised, number, shell_word, shorten, width,
};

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
    // A parameter has the form `COLUMN__OPERATOR`. "Not null" is written as `COLUMN!=`.
    let (column, operator, value) = match remedy.parameter.rsplit_once("__")? {
        (column, "isnotnull") => (column, "differs", ""),
        (column, operator) => (column, operator, &*remedy.value),
    };
    // The usual sign for an operator is the last one listed.
    let mut signs = OPERATORS.iter().rev().chain(&LIST_OPERATORS);
    let (sign, _) = signs.find(|(_, name)| *name == operator)?;

    let condition = format!("\"{column}\"{sign}{value}");
    // A control character can be neither shown nor pasted.
    if condition.contains(char::is_control) { None } else { Some(shell_word(&condition)) }
}

impl Caveats {
    fn from_page(answer: &Answer<RowPage>, table: TableName<'_>) -> Self {
        let sources = matches!(table, TableName::Combined(_)).then(|| answer.extension());
        Self { sources, ..answer.extension() }
    }

    /// Returns whether no row was grouped. Aggregates without groups then still give one row.
    fn has_no_rows(&self) -> bool {
        self.matching_rows == Some(0)
    }

    fn print_totals(&self, columns: &[RowColumn], output: &mut Output) {
        let mut totals = Vec::new();
        for column in columns {
            if let Some(total) = self.totals.get(&column.name) {
                totals.push(format!("{} {}", clean(&column.name), format_cell(total.get())));
            }
        }
        if !totals.is_empty() {
            output.say(&format!("total of all matching rows: {}", totals.join(", ")));
        }
    }

    fn print_source_file(&self, output: &mut Output) {
        if let (Some(file), Some(edition)) = (&self.file, self.edition) {
            let parts = match self.parts.len() as u64 {
                0 => String::new(),
                parts => format!(" ({})", count(parts, "part", "parts")),
            };
            output.say(&format!("source: {}{parts}, edition {edition}", clean(file)));
        }
        if let Some(table_name) = self.part_of.as_ref().and_then(|table| table["name"].as_str()) {
            output.say(&format!("the file is one part of the table {}", clean(table_name)));
        }
    }

    fn print(&self, table: TableName<'_>, output: &mut Output) {
        for warning in &self.warnings {
            output.warning(&localised(&warning.message, output.language()));
            for remedy in &warning.remedies {
                let Some(condition) = as_condition(remedy) else { continue };
                let is_exact_match = remedy.parameter.ends_with("__exact");
                let qualifier =
                    if is_exact_match { " as the only filter on that column" } else { "" };
                output.suggest(&format!("use --where {condition}{qualifier}"));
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

/// The three parts of a condition such as `kommun=Umeå`.
struct Comparison<'t> {
    column: &'t str,
    /// The operator's name in the API.
    operator: &'static str,
    value: &'t str,
}

impl<'t> Comparison<'t> {
    fn parse(text: &'t str) -> Option<Self> {
        // A column name that contains an operator must be quoted.
        if let Some(after_quote) = text.strip_prefix('"')
            && let Some((column, after_column)) = after_quote.split_once('"')
        {
            return Some(Self { column, ..Self::split_at_operator(after_column)? });
        }
        Self::split_at_operator(text)
    }

    fn split_at_operator(text: &'t str) -> Option<Self> {
        for (position, _) in text.char_indices() {
            let (column, after_column) = text.split_at(position);
            for (sign, operator) in OPERATORS {
                if let Some(value) = after_column.strip_prefix(sign) {
                    return Some(Self { column: column.trim(), operator, value: value.trim() });
                }
            }
        }
        Self::split_at_list_operator(text)
    }

    fn split_at_list_operator(text: &'t str) -> Option<Self> {
        let lower_case = text.to_ascii_lowercase();
        LIST_OPERATORS.into_iter().find_map(|(sign, operator)| {
            let (column, after_column) = text.split_at(lower_case.find(sign)?);
            let value = after_column.get(sign.len()..)?;
            Some(Self { column: column.trim(), operator, value: value.trim() })
        })
    }
}

impl FromStr for Condition {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        match Comparison::parse(text) {
            // The API's grouping parameters are passed on: `datum__groupby=month`, `belopp__sum`.
            Some(Comparison { column, operator: "exact", value: period })
                if column.ends_with("__groupby") && !period.is_empty() =>
            {
                Ok(Self { parameter: column.to_owned(), value: period.to_owned() })
            }
            None if is_grouping_parameter(text) => {
                Ok(Self { parameter: text.to_owned(), value: grouping::SET.to_owned() })
            }
            Some(Comparison { column, operator, value }) if !column.is_empty() => {
                let operator = match (operator, value) {
                    ("exact", "") => "isnull",
                    ("differs", "") => "isnotnull",
                    _ => operator,
                };
                Ok(Self { parameter: format!("{column}__{operator}"), value: value.to_owned() })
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
        self.file = self.file.or(self.dataset.take_file_from_url());
        let format = self.download_format(output)?;
        let client = global.client();
        let id_or_iri = self.dataset.table_name(&client, self.combined.spec)?;
        if let Some(edition) = &self.edition {
            self.edition_hash = Some(edition.resolve(&client, &id_or_iri, self.file.as_deref())?);
        }

        if !self.flags_select_combined_table(&client, &id_or_iri) {
            match self.query_dataset(&client, &id_or_iri, format, output) {
                // The name is not a dataset's but a specification's, so its combined table is queried.
                Err(error) if error.is_not_found && is_specification(&client, &id_or_iri) => {}
                result => return result,
            }
        }
        self.query(&client, TableName::Combined(&id_or_iri), format, output)
    }

    fn flags_select_combined_table(&self, client: &Client, id_or_iri: &str) -> bool {
        let pins_combined_version = self.combined.table_version.is_some() && self.edition.is_none();
        if self.combined.spec || pins_combined_version {
            return true;
        }
        // If the name fits both a dataset and a specification, `--complete` means the specification.
        let names_file = self.file.is_some() || self.table.is_some();
        self.combined.complete && !names_file && is_specification(client, id_or_iri)
    }

    fn query_dataset(
        &self,
        client: &Client,
        id_or_iri: &str,
        format: Option<Format>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let id = match &self.dataset {
            // A title has already been resolved to an id.
            DatasetName::Title(_) => id_or_iri.to_owned(),
            other => other.resolve(client)?,
        };
        self.query(client, TableName::Dataset(&id), format, output)
    }

    fn query(
        &self,
        client: &Client,
        table: TableName<'_>,
        download_format: Option<Format>,
        output: &mut Output,
    ) -> Result<(), Error> {
        if let Some(format) = download_format {
            return self.download(client, table, format, output);
        }

        let default_limit = if output.is_json() { None } else { Some(DEFAULT_ROWS) };
        let parameters = self.parameters(self.limit.or(default_limit), self.offset);
        // A program that reads the JSON gets the whole lists of sources.
        let needs_all_sources = output.is_json();
        let request = || fetch_page(client, table, &parameters, needs_all_sources);
        let answer = match table {
            TableName::Dataset(_) => request()?,
            TableName::Combined(_) => output.with_spinner("waiting for the node", request)?,
        };
        let page = &answer.value;
        let caveats = Caveats::from_page(&answer, table);

        if output.is_json() {
            output.json(&answer.json)?;
            self.warn_if_page_is_short(page, output);
        } else if !page.rows.is_empty() {
            print_page(page, output)?;
            self.print_summary(page, &caveats, output);
        }
        if !output.is_json() || caveats.partial {
            caveats.print(table, output);
        }

        if page.total == 0 || caveats.has_no_rows() {
            return Err(self.no_rows_error(table));
        }
        Ok(())
    }

    fn warn_if_page_is_short(&self, page: &RowPage, output: &mut Output) {
        let available = page.total.saturating_sub(self.offset.unwrap_or_default());
        let requested = available.min(self.limit.unwrap_or(u64::MAX));
        let received = page.rows.len() as u64;
        if received < requested {
            output.warning(&format!(
                "this page has {} of {} rows; --jsonl prints all of them",
                number(received),
                number(page.total)
            ));
        }
    }

    /// Returns the query parameters for the node.
    fn parameters(&self, limit: Option<u64>, offset: Option<u64>) -> Vec<(&str, String)> {
        let mut parameters: Vec<(&str, String)> = Vec::new();
        if !self.words.is_empty() {
            parameters.push(("_search", self.words.join(" ")));
        }
        for condition in &self.conditions {
            parameters.push((&condition.parameter, condition.value.clone()));
        }
        parameters.extend(self.grouping.parameters());
        parameters.extend(self.sort_parameters());

        let flag_value = |is_set: bool| is_set.then(|| "true".to_owned());
        let optional_parameters = [
            ("_limit", limit.map(|rows| rows.to_string())),
            ("_after", offset.map(|rows| rows.to_string())),
            ("_table", self.table.map(|index| index.to_string())),
            ("_columns", self.columns.clone()),
            ("_file", self.file.clone()),
            ("_version", self.combined.table_version.clone()),
            ("_edition", self.edition_hash.map(|hash| hash.to_string())),
            ("_typed", flag_value(self.typed)),
            ("_complete", flag_value(self.combined.complete)),
            ("_strict", flag_value(self.combined.strict)),
        ];
        for (name, value) in optional_parameters {
            if let Some(value) = value {
                parameters.push((name, value));
            }
        }
        parameters
    }

    fn sort_parameters(&self) -> impl Iterator<Item = (&str, String)> {
        let primary = self.sort.iter().map(|column| match column.strip_prefix('-') {
            Some(column) => ("_sort_desc", column.to_owned()),
            None => ("_sort", column.clone()),
        });
        let tie_breakers = self.then_sort.iter().map(|column| match column.strip_prefix('-') {
            Some(column) => ("_then_sort_desc", column.to_owned()),
            None => ("_then_sort", column.clone()),
        });
        primary.chain(tie_breakers)
    }

    /// Fetches the caveats of a download. Its format cannot carry them, so this requests one row as
    /// JSON.
    fn fetch_caveats(&self, client: &Client, table: TableName<'_>) -> Result<Caveats, Error> {
        let row = fetch_page(client, table, &self.parameters(Some(1), None), false)?;
        Ok(Caveats::from_page(&row, table))
    }

    fn no_rows_error(&self, table: TableName<'_>) -> Error {
        let has_list_as_value =
            self.conditions.iter().any(|condition| condition.value.contains(','));
        let has_condition_as_word = self.words.iter().any(|word| word.contains(['=', '<', '>']));
        let is_filtered = !self.words.is_empty() || !self.conditions.is_empty();

        let hint = if has_list_as_value {
            "to match one of several values, write a condition such as 'kommun in Umeå,Luleå'"
        } else if has_condition_as_word {
            "words are searched for as text; put --where before a condition"
        } else if is_filtered {
            "remove a condition or a word; without any, all rows match"
        } else if matches!(table, TableName::Combined(_)) {
            "share a file that follows it with `dela put --conforms-to`"
        } else {
            "the table is empty; select another with `--file` or `--table`"
        };
        Error::refused("no rows found").hint(hint)
    }

    fn print_summary(&self, page: &RowPage, caveats: &Caveats, output: &mut Output) {
        let offset = self.offset.unwrap_or_default();
        let last_row = offset + page.rows.len() as u64;
        let has_all_rows = offset == 0 && last_row == page.total;
        let rows = if has_all_rows {
            count(page.total, "row", "rows")
        } else {
            format!("rows {} to {} of {}", number(offset + 1), number(last_row), number(page.total))
        };
        output.say(&rows);
        caveats.print_totals(&page.columns, output);
        caveats.print_source_file(output);

        if last_row < page.total {
            // These flags make the next page come from the same version of the table.
            let edition_flag = caveats.edition.map_or_default(|hash| format!(" --edition {hash}"));
            let version_flag =
                caveats.version.as_ref().map_or_default(|hash| format!(" --table-version {hash}"));
            let pin = edition_flag + &version_flag;
            output.suggest(&format!(
                "`--offset {last_row}{pin}` shows the next rows, and `--csv` prints all of them"
            ));
        }
    }
}

/// Prints the basis of a result: one line for all rows, and one for each publisher with doubts.
pub(super) fn print_basis(publishers: &[PublisherBasis], notes: &[Warning], output: &mut Output) {
    let Some(first) = publishers.first() else { return };

    let mut summary = describe_row_counts(&PublisherBasis::total(publishers));
    let all_cover_same_days = publishers.iter().all(|publisher| publisher.days == first.days);
    if all_cover_same_days {
        // Each range of days is an ISO 8601 interval, `START/END`.
        summary.extend(first.days.iter().map(|range| range.replace('/', " to ")));
    }
    output.say(&clean(&format!("basis: {}", summary.join(", "))));
    for note in notes {
        output.say(&clean(&format!("basis: {}", localised(&note.message, output.language()))));
    }

    for basis in publishers {
        let has_doubtful_rows = basis.doubtful() > 0;
        if has_doubtful_rows && let Some(name) = basis.publisher.as_ref().or(basis.table.as_ref()) {
            output.say(&clean(&format!("{name}: {}", describe_row_counts(basis).join(", "))));
        }
    }
}

/// Returns phrases such as `12 rows used`. Of the counts that are zero, only that one is included.
fn describe_row_counts(basis: &PublisherBasis) -> Vec<String> {
    basis
        .counts()
        .filter(|(label, rows)| *rows > 0 || *label == "used")
        .map(|(label, rows)| format!("{} {label}", count(rows, "row", "rows")))
        .collect()
}

fn print_page(page: &RowPage, output: &mut Output) -> Result<(), Error> {
    let rows = page.rows.iter().map(|row| {
        let values = page.columns.iter().map(|column| row.get(&column.name));
        values.map(|value| format_cell(value.map_or("null", |value| value.get()))).collect()
    });
    print_table(&page.columns, rows.collect(), output)
}

/// Prints rows in as many columns as fit, and names the others.
pub(super) fn print_table(
    columns: &[RowColumn],
    rows: Vec<Vec<String>>,
    output: &mut Output,
) -> Result<(), Error> {
    let headings = shortened_headings(columns, &rows);
    let layout = columns.iter().zip(&headings).map(|(column, heading)| {
        if column.kind == "number" { Right(heading) } else { Cut(heading) }
    });
    let mut table = Table::new(layout.collect::<Vec<_>>());
    for row in rows {
        table.row(row);
    }

    let hidden_count = output.wide_table(table)?;
    if hidden_count > 0 {
        let hidden_columns = columns.iter().skip(columns.len().saturating_sub(hidden_count));
        let hidden_names: Vec<_> = hidden_columns.map(|column| clean(&column.name)).collect();
        output.say(&format!(
            "{} not shown: {}",
            count(hidden_count as u64, "column", "columns"),
            shorten(&hidden_names.join(", "), 2 * CELL_COLUMNS_MAX)
        ));
    }
    Ok(())
}

/// Shortens each heading that is much wider than the cells below it.
fn shortened_headings(columns: &[RowColumn], rows: &[Vec<String>]) -> Vec<String> {
    let mut headings = Vec::new();
    for (index, column) in columns.iter().enumerate() {
        let cells = rows.iter().filter_map(|row| row.get(index));
        let widest_cell = cells.map(|cell| width(cell)).max().unwrap_or_default();
        let width_max = widest_cell.max(HEADING_COLUMNS_MAX);
        headings.push(shorten(&clean(&column.name), width_max).into_owned());
    }
    headings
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
    needs_all_sources: bool,
) -> Result<Answer<RowPage>, ClientError> {
    with_query(parameters, |query| match table {
        TableName::Combined(_) if !needs_all_sources => {
            in_short_form(query, |query| client.row_page(table, query))
        }
        _ => client.row_page(table, query),
    })
}

/// Formats a JSON value as a table cell. Numbers keep their digits exactly.
pub(super) fn format_cell(json: &str) -> String {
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
            assert_eq!(format_cell(json), text);
        }
    }
}
