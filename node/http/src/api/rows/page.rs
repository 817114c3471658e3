//! A page of rows as JSON.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::io::Write as _;

use dela_core::combined::MergedFiles;
use dela_core::tables::{Answer, OpenTable, Origin};
use dela_protocol::api::{CombinedSources, PublisherBasis, SqlSource};
use dela_protocol::id::FileId;
use dela_tables::schema::Status;
use dela_tables::{
    Batch, Field, Kind, Request, Sentence, Value, Warning, write_json, write_json_value,
    write_typed_json,
};
use serde::Serialize;
use serde_json::value::RawValue;
use utoipa::ToSchema;

use super::RowOptions;
use crate::error::{ApiError, ApiResult};
use crate::tables::response::{ANSWER_BYTES_MAX, ResponseBuffer, too_long};

/// The fields that every result of a table query has.
#[derive(Debug, Serialize, ToSchema)]
struct ResultHead<'a> {
    /// The number of matching rows, or of groups, on all pages.
    total: usize,
    /// The URL of the next page, which may be relative. It stays on the same rows, or gives 410.
    #[schema(required)]
    next: Option<&'a str>,
    /// The URL that gives this result again after the table has changed, which may be relative. A
    /// removal, a new mask, a corrected schema or an expired edition ends it with status 410. It is
    /// absent for a combined table, and while the node lacks files of the table.
    #[serde(skip_serializing_if = "Option::is_none")]
    citation_url: Option<&'a str>,
    /// The columns, in order.
    columns: Vec<ResultColumn<'a>>,
    /// Whether the schema is `inferred`, `declared` by the file or `confirmed` by its publisher.
    #[schema(value_type = String)]
    schema_status: Status,
    /// The warnings about the table, the query and the aggregates.
    warnings: Vec<ResultWarning>,
    /// The doubts that seldom make a figure wrong, such as a sum that nobody has allowed or forbidden.
    /// They belong to the basis, and are absent if there are none.
    #[serde(skip_serializing_if = "Option::is_none")]
    notes: Option<Vec<ResultWarning>>,
    /// For groups: the sums, ratios and counts of all matching rows, by the names of their columns. A
    /// sum is absent if its groups must not be added.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<Row>)]
    totals: Option<Box<RawValue>>,
    /// The rows that a comparison skipped, because their cell is not of the column's type.
    left_out: usize,
    /// The number of rows in all groups, if the result is grouped.
    #[serde(skip_serializing_if = "Option::is_none")]
    matching_rows: Option<usize>,
    /// The rows and days that the result rests on, for each publisher. It is absent if no row was
    /// met, and in a plain list of one file's rows.
    #[serde(skip_serializing_if = "Option::is_none")]
    basis: Option<Vec<PublisherBasis>>,
}

/// A column of a result.
#[derive(Debug, Serialize, ToSchema)]
struct ResultColumn<'a> {
    /// Its name.
    name: &'a str,
    /// The type of its values, such as `text`, `number` or `date`.
    #[schema(value_type = String)]
    kind: Kind,
    /// The unit of its numbers.
    #[serde(skip_serializing_if = "Option::is_none")]
    unit: Option<&'a str>,
    /// What it contains, as its publisher has described it.
    #[serde(skip_serializing_if = "Option::is_none")]
    description: Option<&'a str>,
    /// The number of cells that are not of its type. They are returned as text, or with `_typed` as
    /// `NAME__text`.
    #[serde(skip_serializing_if = "Option::is_none")]
    odd_cells: Option<usize>,
}

impl<'a> ResultColumn<'a> {
    fn of(field: &'a Field) -> Self {
        let odd_cells = field.odd_cells();
        Self {
            name: field.key(),
            kind: field.column().kind(),
            unit: field.column().unit(),
            description: field.column().description(),
            odd_cells: (odd_cells > 0).then_some(odd_cells),
        }
    }
}

/// A warning about a result.
#[derive(Debug, Serialize, ToSchema)]
pub(in crate::api) struct ResultWarning {
    /// Its kind, such as `includes-totals`.
    code: String,
    /// The column that it concerns.
    column: Option<String>,
    /// Its text, by language.
    #[schema(value_type = BTreeMap<String, String>)]
    message: Sentence,
    /// Filters that each lead to a result without this doubt. One that selects a value replaces any other
    /// on its column.
    #[serde(skip_serializing_if = "Option::is_none")]
    remedies: Option<Vec<Remedy>>,
}

/// A filter that a warning advises.
#[derive(Debug, Serialize, ToSchema)]
struct Remedy {
    /// The query parameter, such as `region__exact`.
    parameter: String,
    /// Its value.
    value: String,
}

impl From<Warning> for ResultWarning {
    fn from(warning: Warning) -> Self {
        let Warning { code, column, message, remedies, .. } = warning;
        let remedies: Vec<_> = remedies
            .into_iter()
            .map(|remedy| Remedy { parameter: remedy.parameter, value: remedy.value })
            .collect();
        Self { code, column, message, remedies: (!remedies.is_empty()).then_some(remedies) }
    }
}

/// The origin of the rows of a dataset's table.
#[derive(Debug, Serialize, ToSchema)]
struct FileOrigin<'a> {
    /// The name of the file or of the multi-file table.
    file: &'a str,
    /// The hash of its edition.
    edition: FileId,
    /// The index of the table in the file.
    table: usize,
    /// The version of the rows, which changes with the edition and with its schema.
    version: String,
    /// For a multi-file table: whether it lacks rows of its files.
    #[serde(skip_serializing_if = "Option::is_none")]
    partial: Option<bool>,
    /// For a multi-file table: the files and sheets whose rows it has, in order.
    #[serde(skip_serializing_if = "Option::is_none")]
    parts: Option<Vec<IncludedPart<'a>>>,
    /// For a multi-file table: the files whose rows it lacks.
    #[serde(skip_serializing_if = "Option::is_none")]
    missing: Option<Vec<MissingPart<'a>>>,
    /// For one file of a multi-file table: that table.
    #[serde(skip_serializing_if = "Option::is_none")]
    part_of: Option<ContainingTable<'a>>,
}

/// The multi-file table that a file is a part of.
#[derive(Debug, Serialize, ToSchema)]
struct ContainingTable<'a> {
    /// Its name.
    name: &'a str,
    /// Its lasting address. As `_file`, it selects all its rows.
    address: &'a str,
    /// The number of its files.
    files: usize,
}

/// A file or sheet whose rows are in a multi-file table.
#[derive(Debug, Serialize, ToSchema)]
struct IncludedPart<'a> {
    /// The name of the file.
    file: &'a str,
    /// The hash of its edition.
    edition: FileId,
    /// The index of the table in the file.
    table: usize,
    /// Its number of rows.
    rows: u64,
}

/// A file whose rows a multi-file table lacks.
#[derive(Debug, Serialize, ToSchema)]
struct MissingPart<'a> {
    /// The name of the file.
    file: &'a str,
    /// The reason, such as `unreachable` or `unreadable`.
    reason: &'static str,
}

impl<'a> FileOrigin<'a> {
    const fn new(file: &'a str, edition: FileId, table: usize, version: String) -> Self {
        Self {
            file,
            edition,
            table,
            version,
            partial: None,
            parts: None,
            missing: None,
            part_of: None,
        }
    }

    fn of_files(merged: &'a MergedFiles) -> Self {
        let parts = merged.sources.iter().map(|source| IncludedPart {
            file: &source.file,
            edition: source.edition,
            table: source.table,
            rows: source.report.rows,
        });
        let missing = merged.missing.iter().filter_map(|missing| {
            Some(MissingPart { file: missing.file.as_deref()?, reason: missing.reason.code() })
        });
        let table = merged.description();
        Self {
            partial: Some(merged.is_partial()),
            parts: Some(parts.collect()),
            missing: Some(missing.collect()),
            ..Self::new(&table.name, table.edition, 0, merged.version.clone())
        }
    }
}

/// The origin of the result of an SQL query.
#[derive(Debug, Serialize, ToSchema)]
struct QueryOrigin<'a> {
    /// Whether a table is known to lack rows.
    partial: bool,
    /// The editions and the licences of each table.
    sources: &'a [SqlSource],
}

// The rows are written straight from the table, so these types only describe the bodies.

/// The value of a cell. A number keeps all its digits.
#[derive(Debug, Serialize, ToSchema)]
#[serde(untagged)]
#[expect(dead_code, reason = "it exists only for the OpenAPI document")]
enum Cell {
    Text(String),
    Number(f64),
    Boolean(bool),
    Empty,
}

/// A row, as its cells by the names of their columns. An empty cell is null.
#[derive(Debug, Serialize, ToSchema)]
struct Row(BTreeMap<String, Cell>);

/// A page of a dataset's table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct RowPage<'a> {
    #[serde(flatten)]
    head: ResultHead<'a>,
    #[serde(flatten)]
    origin: FileOrigin<'a>,
    /// The rows.
    rows: Vec<Row>,
}

/// A page of a combined table.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct CombinedRowPage<'a> {
    #[serde(flatten)]
    head: ResultHead<'a>,
    #[serde(flatten)]
    origin: CombinedSources,
    /// The rows.
    rows: Vec<Row>,
}

/// The result of an SQL query.
#[derive(Debug, Serialize, ToSchema)]
pub(crate) struct SqlResult<'a> {
    #[serde(flatten)]
    head: ResultHead<'a>,
    #[serde(flatten)]
    origin: QueryOrigin<'a>,
    /// The rows, each with its cells in the order of the columns.
    rows: Vec<Vec<Cell>>,
}

fn to_json(value: &impl Serialize) -> ApiResult<String> {
    serde_json::to_string(value).map_err(|error| ApiError::internal(&error))
}

/// Returns the JSON object that describes where a table's rows come from.
fn origin_json(table: &OpenTable, is_short: bool) -> ApiResult<Cow<'_, str>> {
    Ok(match table.origin() {
        Origin::Combined(combined) if is_short => combined.short_sources_json().into(),
        Origin::Combined(combined) => combined.sources_json().into(),
        Origin::Sql(sql) => {
            let mut sources = Cow::from(&sql.sources);
            if is_short {
                for source in sources.to_mut() {
                    source.rows = core::mem::take(&mut source.rows).shortened();
                }
            }
            to_json(&QueryOrigin { partial: table.is_partial(), sources: &sources })?.into()
        }
        Origin::Edition(shared, index) => {
            let mut origin =
                FileOrigin::new(&shared.name, shared.edition.file, *index, table.version());
            origin.part_of = table.notices().part_of.as_ref().map(|containing| ContainingTable {
                name: &containing.name,
                address: &containing.address,
                files: containing.files,
            });
            to_json(&origin)?.into()
        }
        Origin::MultiFile(merged) => to_json(&FileOrigin::of_files(merged))?.into(),
    })
}

/// Returns the fields of a JSON object without its braces.
fn without_braces(object: &str) -> &str {
    object.strip_prefix('{').and_then(|fields| fields.strip_suffix('}')).unwrap_or(object)
}

/// The URLs in a page.
#[derive(Debug, Clone, Copy)]
pub(super) struct Links<'a> {
    pub(super) next: Option<&'a str>,
    pub(super) citation: Option<&'a str>,
}

/// Returns the body for the result of `request`. It reads the disk.
pub(super) fn body(
    table: &OpenTable,
    request: &Request,
    answer: Answer,
    links: Links<'_>,
    RowOptions { is_typed, is_short, .. }: RowOptions,
) -> ApiResult<Vec<u8>> {
    let warnings = answer.warnings().into_iter().map(ResultWarning::from);
    let notes: Vec<_> = answer.notes().into_iter().map(ResultWarning::from).collect();
    let cursor = answer.cursor;
    let basis = answer.basis.publishers;
    let head = to_json(&ResultHead {
        total: cursor.total(),
        next: links.next,
        citation_url: links.citation,
        columns: cursor.fields().iter().map(ResultColumn::of).collect(),
        schema_status: table.outline().status(),
        warnings: warnings.collect(),
        notes: (!notes.is_empty()).then_some(notes),
        totals: totals_json(cursor.totals()).map_err(|error| ApiError::internal(&error))?,
        left_out: cursor.left_out(),
        matching_rows: request.is_grouped().then(|| cursor.matching_rows()),
        basis: (!basis.is_empty()).then_some(basis),
    })?;

    let fields = cursor.fields().to_vec();
    let batch = cursor.into_batch(ANSWER_BYTES_MAX)?.ok_or_else(|| too_long("_limit"))?;
    let origin = origin_json(table, is_short)?;

    // The response is one object, with the fields of the head and of the origin before the rows.
    let write_object = |out: &mut ResponseBuffer| {
        write!(out, "{{{},{},\"rows\":", without_braces(&head), without_braces(&origin))?;
        match table.sql() {
            Some(_) => write_rows_as_lists(&batch, &fields, out)?,
            None if is_typed => write_typed_json(&batch, &fields, out)?,
            None => write_json(&batch.page(), out)?,
        }
        out.write_all(b"}")
    };
    let mut body = ResponseBuffer::default();
    write_object(&mut body).map_err(|_| too_long("_limit"))?;
    Ok(body.0)
}

/// Writes totals as a row, with all their digits.
fn totals_json(totals: &[(Field, String)]) -> std::io::Result<Option<Box<RawValue>>> {
    let mut row = BTreeMap::new();
    for (field, cell) in totals {
        // Raw JSON keeps all the digits, which a float would round.
        let mut number = Vec::new();
        write_json_value(field.column(), cell, &mut number)?;
        row.insert(field.key(), serde_json::from_slice::<Box<RawValue>>(&number)?);
    }

    if row.is_empty() {
        return Ok(None);
    }
    Ok(Some(serde_json::value::to_raw_value(&row)?))
}

/// Writes rows as a JSON list of lists.
fn write_rows_as_lists(
    batch: &Batch,
    fields: &[Field],
    out: &mut ResponseBuffer,
) -> std::io::Result<()> {
    out.write_all(b"[")?;
    for row in 0..batch.table().rows() {
        out.write_all(if row > 0 { b",\n[" } else { b"[" })?;
        for (index, (field, cell)) in fields.iter().zip(batch.table().row(row)).enumerate() {
            out.write_all(if index > 0 { b"," } else { b"" })?;
            match field.value(cell) {
                Value::Boolean(value) => write!(out, "{value}")?,
                _ => write_json_value(field.column(), cell, out)?,
            }
        }
        out.write_all(b"]")?;
    }
    out.write_all(b"]")
}
