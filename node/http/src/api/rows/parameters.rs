//! Describes the query parameters of tables for the API document. The handlers parse the query
//! string themselves, because every other parameter is a filter.

/// The parameters that select a table of a dataset.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
pub(crate) struct TableParameters {
    /// A table's address, or the name of a file or of a multi-file table; `*` reads the first file and all like it together
    #[param(rename = "_file", required = false)]
    file: String,
    /// The index of the table in the file (the sheet of a workbook), starting at 0
    #[param(rename = "_table", required = false)]
    table: u64,
    /// The BLAKE3 hash of an older edition to query, or the time and hash from a `citation_url`
    #[param(rename = "_edition", required = false)]
    edition: String,
}

/// The parameters that filter, sort and page the rows of any table.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(
    dead_code,
    clippy::struct_excessive_bools,
    reason = "the fields exist only for the OpenAPI document"
)]
pub(crate) struct RowParameters {
    /// Words that a row must contain, in any column
    #[param(rename = "_search", required = false)]
    search: String,
    /// The column to sort by, in ascending order
    #[param(rename = "_sort", required = false)]
    sort: String,
    /// The column to sort by, in descending order
    #[param(rename = "_sort_desc", required = false)]
    sort_desc: String,
    /// A column that orders the rows which are tied so far, in ascending order; can be repeated
    #[param(rename = "_then_sort", required = false)]
    then_sort: String,
    /// The same in descending order
    #[param(rename = "_then_sort_desc", required = false)]
    then_sort_desc: String,
    /// A comma-separated list of the columns to return
    #[param(rename = "_columns", required = false)]
    columns: String,
    /// The number of rows to return: in JSON 100 by default and at most 1,000, in other formats all
    /// by default
    #[param(rename = "_limit", required = false)]
    limit: u64,
    /// The number of rows to skip
    #[param(rename = "_after", required = false)]
    after: u64,
    /// Return each value in the type of its column: booleans, plain numbers, ISO 8601 dates, and null
    /// for a missing value. A cell of another type is null in JSON, with its text in `NAME__text`
    #[param(rename = "_typed", required = false)]
    typed: bool,
    /// With csv, put an apostrophe before text that a spreadsheet would run as a formula;
    /// csv-semicolon always does
    #[param(rename = "_escape_formulas", required = false)]
    escape_formulas: bool,
    /// Return an error if the table lacks rows of its sources
    #[param(rename = "_complete", required = false)]
    complete: bool,
    /// Also return an error instead of a result that has a warning or a note, other than about licences
    #[param(rename = "_strict", required = false)]
    strict: bool,
    /// Return an error unless the table has this version
    #[param(rename = "_version", required = false)]
    version: String,
    /// Filters, groups and aggregates, each as a parameter of its own: `Plats=Åviken`,
    /// `Halt__gte=5`, `Plats__groupby=true` or `Halt__sum=true`
    #[param(style = Form, explode, required = false)]
    filters: std::collections::BTreeMap<String, String>,
}

/// The parameter that chooses the format, at a URL without an extension.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
pub(crate) struct FormatParameters {
    /// The output format: json, jsonl, csv, csv-semicolon (with decimal commas), parquet, xlsx or
    /// geojson (if the table has coordinates)
    #[param(rename = "_format", required = false)]
    format: String,
}

/// The parameter that shortens the sources of a combined table.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
#[expect(dead_code, reason = "the fields exist only for the OpenAPI document")]
pub(crate) struct SourceParameters {
    /// In JSON, list at most 100 `editions` and 100 `missing`, and give their full numbers in `counts`
    #[param(rename = "_short", required = false)]
    short: bool,
}
