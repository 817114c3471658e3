//! The tool that filters, sorts, groups and aggregates the rows of a table.
//!
//! Invariant: the arguments are translated to the API's parameters, and those are run. The URLs in
//! a result therefore give the same rows.

use dela_core::tables::{Answer, Conditions, OpenTable};
use dela_core::usage::UsageKind;
use dela_protocol::api::PublisherBasis;
use dela_tables::limits::FILTERS_MAX;
use dela_tables::{BETWEEN, Function, Period, Request, WarningCode};
use rmcp::model::Tool;
use serde::Deserialize;
use serde_json::{Value, json};

use super::arguments::{index_schema, object_schema, string_schema};
use super::reply::{LIST_BYTES_MAX, Reply, ToolError, excerpt, take_within_bytes};
use super::server::{Server, read_only_tool};
use super::source::{self, merge_objects};
use super::table::{self, COLUMNS_MAX, Location};
use crate::error::{ApiError, ApiResult};
use crate::middleware::usage::Use;
use crate::request::blocking_query;
use crate::request::table::{COMPLETE, STRICT, TableRequest, VERSION};
use crate::tables::urls::{Extent, download};
use crate::url;

pub(super) const NAME: &str = "query_rows";

/// The note for a result that has warnings.
pub(super) const NOTE_WARNINGS: &str =
    "Read the warnings, and pass on those that affect the answer.";

/// The default number of rows.
const LIMIT: usize = 50;

/// The maximum number of rows. About this many short rows fit in a result.
const LIMIT_MAX: usize = 1_000;

/// The maximum number of groupings, and of aggregates. It is more than a question needs, and keeps
/// a grouped result within the limit for columns.
const TERMS_MAX: usize = 16;

/// The filter operators, and their names in the API. The API's `greater` and `less` include the
/// limit, which a model would not expect.
const OPERATORS: [(&str, &str); 15] = [
    ("eq", "exact"),
    ("ne", "differs"),
    ("gt", "gt"),
    ("gte", "gte"),
    ("lt", "lt"),
    ("lte", "lte"),
    ("in", "in"),
    ("not_in", "notin"),
    ("contains", "contains"),
    ("not_contains", "notcontains"),
    ("starts_with", "startswith"),
    ("ends_with", "endswith"),
    ("matches", "matches"),
    ("is_null", "isnull"),
    ("is_not_null", "isnotnull"),
];

const DESCRIPTION: &str = "Filters, sorts, groups and aggregates the rows of a dataset's table. \
    Get the column names from get_dataset first. total is the number of matching rows, or of \
    groups. Aggregates cover all matching rows and sums are exact, so never add up rows yourself. \
    Each row is a list of strings in the order of columns; numbers have a decimal point, and null \
    is an empty cell. An aggregate's column is named COLUMN__FUNCTION, and the row count is \
    __count. Example, the five largest suppliers in 2025: {\"dataset\": \"…\", \
    \"filters\": [{\"column\": \"Datum\", \"op\": \"eq\", \"value\": \"2025\"}], \
    \"group_by\": [{\"column\": \"Leverantör\"}], \
    \"aggregates\": [{\"function\": \"sum\", \"column\": \"Belopp\"}], \
    \"sort\": {\"column\": \"Belopp__sum\", \"direction\": \"desc\"}, \"limit\": 5}";

fn enum_schema(words: &[&str], description: &str) -> Value {
    json!({ "type": "string", "enum": words, "description": description })
}

fn list_schema(items: &Value, max: usize, description: &str) -> Value {
    json!({ "type": "array", "items": items, "maxItems": max, "description": description })
}

fn filter_schema() -> Value {
    let properties = json!({
        "column": string_schema(
            "A column, or an aggregate such as Belopp__sum to filter the groups.",
        ),
        "op": enum_schema(
            &OPERATORS.map(|(name, _)| name),
            "The default is eq. eq, ne, in and not_in compare whole values and are case-sensitive. \
             contains, not_contains, starts_with and ends_with ignore case. matches takes a \
             regular expression. is_null and is_not_null take no value.",
        ),
        "value": string_schema(
            "One value; for in and not_in, use values instead. Write numbers as 1234.5 and dates \
             as 2025-03-31. In a date column, 2025 or 2025-03 means that whole period.",
        ),
        "values": {
            "type": "array", "items": { "type": "string" },
            "description": "The values for in and not_in.",
        },
    });
    object_schema(&["column"], properties)
}

pub(super) fn tool() -> Tool {
    let version = json!({ "version": string_schema("Only for a next page: copy it from next.") });
    let table = merge_objects(Location::properties(), version);
    let schema = object_schema(&["dataset"], merge_objects(table, query_properties()));
    read_only_tool(NAME, "Query a table", DESCRIPTION, schema)
}

/// Returns the JSON Schemas of the arguments in [`TableQuery`].
pub(super) fn query_properties() -> Value {
    let group = json!({
        "column": string_schema("The column to group by."),
        "period": enum_schema(&Period::ALL.map(Period::word), "For dates: the period to group by."),
    });
    let aggregate = json!({
        "function": enum_schema(&Function::words(), "The function to compute. distinct counts distinct values."),
        "column": string_schema(
            "The column. Omit it with count to count rows instead of non-empty cells.",
        ),
    });
    let order = json!({
        "column": string_schema("A column of the result, such as Belopp, Belopp__sum or __count."),
        "direction": enum_schema(&["asc", "desc"], "The default is asc."),
    });

    json!({
        "filters": list_schema(&filter_schema(), FILTERS_MAX, "Conditions that must all hold."),
        "search": string_schema("Words that a row must contain, in any column and any case."),
        "group_by": list_schema(
            &object_schema(&["column"], group),
            TERMS_MAX,
            "Returns one row for each distinct value or combination. Use it also to list the \
             values of a column.",
        ),
        "aggregates": list_schema(
            &object_schema(&["function"], aggregate),
            TERMS_MAX,
            "Computed for each group, or without group_by for all matching rows.",
        ),
        "sort": merge_objects(
            object_schema(&["column"], order),
            json!({ "description": "The one column to sort the result by." }),
        ),
        "columns": list_schema(
            &json!({ "type": "string" }),
            COLUMNS_MAX,
            "The columns of the result to return. The default is all.",
        ),
        "limit": {
            "type": "integer", "minimum": 1, "maximum": LIMIT_MAX, "default": LIMIT,
            "description": "The maximum number of rows. Fewer are returned if they are long.",
        },
        "offset": index_schema("The number of rows to skip."),
        "complete": {
            "type": "boolean",
            "description": "Fail if the table lacks rows of its sources.",
        },
        "strict": {
            "type": "boolean",
            "description": "Also fail instead of returning a result that has a warning.",
        },
    })
}

/// A parameter of the API.
pub(super) type Parameter = (String, String);

#[derive(Debug, Deserialize)]
pub(super) struct Arguments {
    #[serde(flatten)]
    location: Location,
    #[serde(flatten)]
    query: TableQuery,
    version: Option<String>,
}

/// The arguments that query a table.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
pub(super) struct TableQuery {
    filters: Vec<Condition>,
    search: String,
    group_by: Vec<Grouping>,
    aggregates: Vec<Aggregation>,
    sort: Option<Order>,
    columns: Vec<String>,
    limit: Option<usize>,
    pub(super) offset: usize,
    complete: bool,
    strict: bool,
}

#[derive(Debug, Deserialize)]
struct Condition {
    column: String,
    op: Option<String>,
    #[serde(default)]
    value: String,
    #[serde(default)]
    values: Vec<String>,
}

#[derive(Debug, Deserialize)]
struct Grouping {
    column: String,
    #[serde(default)]
    period: String,
}

#[derive(Debug, Deserialize)]
struct Aggregation {
    function: String,
    #[serde(default)]
    column: String,
}

#[derive(Debug, Deserialize)]
struct Order {
    column: String,
    direction: Option<String>,
}

impl Condition {
    /// Translates the filter at `index`. The API ignores a filter with an empty value, so none may
    /// be passed on.
    fn parameter(&self, index: usize) -> Result<Parameter, ToolError> {
        let op = self.op.as_deref().unwrap_or(if self.values.is_empty() { "eq" } else { "in" });
        let invalid = |needs: &str, hint: &str| {
            Err(ToolError::invalid(format!("filters[{index}]: {op} takes {needs}"), hint))
        };
        let (op, value) = match (op, self.value.as_str(), self.values.as_slice()) {
            ("is_null" | "is_not_null", "", []) => (op, String::new()),
            ("is_null" | "is_not_null", ..) => return invalid("no value", "omit value and values"),
            // A single value that contains a comma would be read as a list.
            ("in", "", [only]) if !only.is_empty() => ("eq", only.clone()),
            ("not_in", "", [only]) if !only.is_empty() => ("ne", only.clone()),
            ("in" | "not_in", "", values @ [_, _, ..]) => (op, join_list(values)),
            ("in" | "not_in", ..) => {
                return invalid(
                    "a list in values, and no value",
                    "write \"values\": [\"a\", \"b\"]",
                );
            }
            (_, value, []) if !value.is_empty() => (op, value.to_owned()),
            _ => {
                let hint = "use in for several values, and is_null for empty cells";
                return invalid("one non-empty value", hint);
            }
        };
        let api_operator = OPERATORS
            .iter()
            .find(|(name, _)| *name == op)
            .map_or(op, |(_, api_operator)| *api_operator);
        Ok((format!("{}__{api_operator}", self.column), value))
    }
}

/// Joins values or column names with commas, or with the unit separator if one has a comma.
fn join_list(items: &[String]) -> String {
    let has_comma = items.iter().any(|item| item.contains(','));
    items.join(String::from(if has_comma { BETWEEN } else { ',' }).as_str())
}

impl TableQuery {
    /// Returns the API's parameters for everything but paging.
    pub(super) fn parameters(&self) -> Result<Vec<Parameter>, ToolError> {
        let filters =
            self.filters.iter().enumerate().map(|(index, filter)| filter.parameter(index));
        let mut parameters = filters.collect::<Result<Vec<_>, _>>()?;
        if !self.search.is_empty() {
            parameters.push(("_search".to_owned(), self.search.clone()));
        }

        for Grouping { column, period } in &self.group_by {
            parameters.push((format!("{column}__groupby"), period.clone()));
        }
        for Aggregation { function, column } in &self.aggregates {
            // Models know `COUNT(*)` from SQL.
            let column = if column == "*" { "" } else { column.as_str() };
            if column.is_empty() && function != "count" {
                let hint = "add the column; only count can be used without one";
                return Err(ToolError::invalid(format!("{function} has no column"), hint));
            }
            parameters.push((format!("{column}__{function}"), String::new()));
        }

        if let Some(Order { column, direction }) = &self.sort {
            parameters.push((
                format!("{column}__sort"),
                direction.as_deref().unwrap_or("asc").to_owned(),
            ));
        }
        if !self.columns.is_empty() {
            parameters.push(("_columns".to_owned(), join_list(&self.columns)));
        }
        for (name, is_set) in [(COMPLETE, self.complete), (STRICT, self.strict)] {
            if is_set {
                parameters.push((name.to_owned(), "true".to_owned()));
            }
        }
        Ok(parameters)
    }

    pub(super) const fn needs_all_rows(&self) -> bool {
        self.complete || self.strict
    }

    /// Returns the API's parameters for paging.
    fn paging(&self) -> Vec<Parameter> {
        let mut paging = vec![("_limit".to_owned(), self.limit.unwrap_or(LIMIT).to_string())];
        paging.extend((self.offset > 0).then(|| ("_after".to_owned(), self.offset.to_string())));
        paging
    }

    /// Returns the URLs of the query's web page, of its JSON, and of all its rows as CSV. `page`
    /// and `api` are the paths, and `parameters` select the rows.
    pub(super) fn urls(
        &self,
        server: &Server,
        table: &OpenTable,
        page: &str,
        api: &str,
        parameters: &[Parameter],
    ) -> Value {
        let link = |path: &str, more: &[Parameter]| {
            let pairs = parameters.iter().chain(more).map(|(name, value)| (&**name, &**value));
            server.base_url.of(&url::with_query(path, pairs))
        };
        let urls = json!({ "page_url": link(page, &[]), "api_url": link(api, &self.paging()) });
        merge_objects(urls, csv_urls(server, table, api, parameters))
    }

    /// Returns the request for one page, with its conditions. `parameters` are those of
    /// [`Self::parameters`].
    pub(super) fn request(
        &self,
        table: &OpenTable,
        parameters: Vec<Parameter>,
        version: Option<String>,
    ) -> Result<(Request, Conditions), ToolError> {
        self.check_names(table)?;
        let rest = parameters.into_iter().chain(self.paging()).collect();
        let mut table_request = TableRequest { rest, ..TableRequest::default() };
        let mut conditions = table_request.take_conditions(Some(table))?;
        conditions.version = version.filter(|version| !version.is_empty());
        table_request.refuse_unusable()?;
        table.require(&conditions).map_err(ApiError::from)?;
        Ok((table_request.request(table)?, conditions))
    }

    /// Rejects a group or aggregate that the API would read as a filter on a column of its name.
    fn check_names(&self, table: &OpenTable) -> Result<(), ToolError> {
        let groups = self.group_by.iter().map(|group| format!("{}__groupby", group.column));
        let aggregates = self
            .aggregates
            .iter()
            .map(|aggregate| format!("{}__{}", aggregate.column, aggregate.function));
        if groups.chain(aggregates).any(|name| table.field(&name).is_some()) {
            let message = "the table already has a column with the name of this group or aggregate";
            return Err(ToolError::invalid(message, "query that column, or download the file"));
        }
        Ok(())
    }
}

/// Returns the URL of all rows as CSV, and for a partial table also that of the rows which it has.
pub(super) fn csv_urls(
    server: &Server,
    table: &OpenTable,
    api: &str,
    parameters: &[Parameter],
) -> Value {
    let pairs: Vec<_> = parameters.iter().map(|(name, value)| (&**name, &**value)).collect();
    let link = |extent| server.base_url.of(&download(api, "csv", &pairs, extent));
    json!({
        "csv_url": link(Extent::Whole),
        "partial_csv_url": table.is_partial().then(|| link(Extent::Available)),
    })
}

pub(super) async fn run(server: &Server, arguments: Arguments) -> Result<Reply, ToolError> {
    let Arguments { mut location, query, version } = arguments;
    let mut parameters = location.follow_link()?;
    parameters.extend(query.parameters()?);
    let view = location.view(&server.app).await?;
    let selection = location.find(&server.app, &view).await?;
    let target = selection.target.clone();
    let address = source::of_address(&server.base_url, &selection);
    let is_part = selection.notices.part_of.is_some();
    let table = server.app.open(selection).await?;

    // These keep a new upload or schema from changing the table between two pages.
    let (name, edition) = table.pinned_edition().unzip();
    let pins = json!({ "file": name, "edition": edition, "version": table.version() });
    let id = view.summary.id;

    // The URLs select the table by its citation if it has one, and otherwise by its edition.
    let citation =
        table.citation_parameters(parameters.iter().map(|(name, value)| (&**name, &**value)));
    let has_citation = citation.is_some();
    let mut url_parameters = location.with_index(citation.unwrap_or_else(|| table.pins()));
    url_parameters.retain(|(name, _)| name != VERSION);
    url_parameters.extend_from_slice(&parameters);

    let cited_parameters = has_citation.then_some(url_parameters.as_slice());
    let source = source::of_table(&server.base_url, &view, &target, cited_parameters);
    let page_path = format!("/dataset/{id}/table");
    let api_path = format!("/api/v1/datasets/{id}/rows");
    let urls = query.urls(server, &table, &page_path, &api_path, &url_parameters);

    let (request, conditions) = query.request(&table, parameters, version)?;
    let page = blocking_query(move || read_page(&table, &request, &conditions)).await?;
    server.usage.put(Use::Of(id, UsageKind::Table));
    let source = merge_objects(merge_objects(source, address), urls);
    Ok(page
        .into_reply(&query, &source, pins)
        .note_if(is_part, source::NOTE_PART)
        .note_if(view.summary.licences.is_empty(), source::NOTE_NO_LICENCE)
        .note_if(view.summary.licences.len() > 1, source::NOTE_LICENCES))
}

/// The rows that fit in a result, with the counts that its notes depend on.
#[derive(Debug)]
pub(super) struct ResultPage {
    data: Value,
    total: usize,
    rows: usize,
    columns: usize,
    matching_rows: usize,
    left_out: usize,
    has_warnings: bool,
    is_partial: bool,
}

impl ResultPage {
    /// Converts it to a result. `pin` has the arguments that keep the next page on the same rows.
    pub(super) fn into_reply(self, query: &TableQuery, source: &Value, pin: Value) -> Reply {
        let end = query.offset.saturating_add(self.rows);
        Reply::new(self.total, merge_objects(self.data, json!({ "source": source })))
            .note_if(self.has_warnings, NOTE_WARNINGS)
            .note_if(
                self.is_partial,
                "The table is partial: its file has only some of the source's rows, so counts and \
                 sums are not those of the whole. Say so.",
            )
            .note_if(
                self.matching_rows == 0,
                "No row matches. Check how the values are written, with group_by or contains.",
            )
            .note_if(self.total > 0 && self.rows == 0, "offset is past the last row.")
            .note_if(
                self.left_out > 0,
                "A comparison skipped rows whose cell is not of the column's type; rows_left_out \
                 counts them.",
            )
            .note_if(
                self.columns > COLUMNS_MAX,
                "Not all columns are shown. Choose some with columns.",
            )
            .with_next((end < self.total).then(|| merge_objects(json!({ "offset": end }), pin)))
    }
}

/// Lists the basis of a result. The list may be shortened, so the doubtful publishers come first.
pub(super) fn basis_of(mut publishers: Vec<PublisherBasis>) -> Value {
    const BYTES_MAX: usize = 4 * 1024;
    publishers.sort_by_key(|publisher| core::cmp::Reverse(publisher.doubtful()));
    json!(
        (!publishers.is_empty())
            .then(|| excerpt(publishers.iter().map(|publisher| json!(publisher)), BYTES_MAX))
    )
}

/// Runs a request.
pub(super) fn read_page(
    file: &OpenTable,
    request: &Request,
    conditions: &Conditions,
) -> ApiResult<ResultPage> {
    let answer = file.answer(request, conditions)?;
    let notes = answer.notes();
    let Answer { mut cursor, basis, .. } = answer;

    // One batch holds far more than a result. If it ends early, the result has a next page.
    let batch = cursor.next_batch()?;
    let fields = cursor.fields();
    let rows = batch
        .map_or_default(|batch| take_within_bytes(table::cells(&batch, fields), LIST_BYTES_MAX));

    let matching_rows = cursor.matching_rows();
    let left_out = cursor.left_out();
    // Warnings about the aggregates come first, because the list may be shortened.
    let warnings = [cursor.result_warnings(), &basis.warnings, cursor.table_warnings()].concat();
    let totals: serde_json::Map<_, _> = cursor
        .totals()
        .iter()
        .map(|(field, cell)| (field.key().to_owned(), json!(cell.replace(',', "."))))
        .collect();

    let data = json!({
        "columns": fields.iter().take(COLUMNS_MAX).map(table::heading).collect::<Vec<_>>(),
        "rows": rows,
        "matching_rows": request.is_grouped().then_some(matching_rows),
        "rows_left_out": (left_out > 0).then_some(left_out),
        "schema_status": file.outline().status(),
        "warnings": table::warnings(&warnings),
        "basis": basis_of(basis.publishers),
        "basis_notes": (!notes.is_empty()).then(|| table::warnings(&notes)),
        "totals": (!totals.is_empty()).then_some(totals),
    });
    Ok(ResultPage {
        data,
        total: cursor.total(),
        rows: rows.len(),
        columns: fields.len(),
        matching_rows,
        left_out,
        has_warnings: !warnings.is_empty(),
        is_partial: warnings.iter().any(|warning| warning.is(WarningCode::PartialTable)),
    })
}
