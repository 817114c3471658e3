//! Table schemas: how a table is read from its file, and what its columns mean.
//!
//! The reader proposes a schema ([`Table::schema`](crate::Table::schema)), the publisher confirms
//! or corrects it, and every node reads the file by it ([`read_with`](crate::read_with)).
//!
//! Invariant: the JSON form of these types is signed and exchanged between versions. Fields are
//! only added, unknown fields are ignored, and an unknown word is read as the cautious choice.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::text::kind::Kind;
use crate::text::warning::Warning;

/// Who answers for a schema.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Status {
    /// The file states it, as PC-Axis, JSON-stat and Parquet files do.
    Declared,
    /// The publisher has confirmed or supplied it.
    Confirmed,
    /// The reader proposed it, and nobody has confirmed it.
    #[default]
    #[serde(other)]
    Inferred,
}

/// How one table is read from a file, and what its columns mean.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct TableSchema {
    /// Which table of the file this is: the name of its zip member, sheet or JSON list, with `/`
    /// between nested names. Empty for a file that is a single table.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub source: String,
    /// Who answers for the schema.
    pub status: Status,
    /// Where the table is in its file or sheet, and how it is written.
    pub dialect: Dialect,
    /// The columns. A column of the file that is not listed keeps its inferred type.
    pub columns: Vec<ColumnSchema>,
    /// The names of the columns that together identify a row.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub primary_key: Vec<String>,
    /// The default chart.
    pub chart: ChartChoice,
    /// The title that the publisher has written for the default chart.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart_title: Option<String>,
    /// The reader's warnings about the table, when it is read by this schema.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

impl TableSchema {
    /// Returns whether its chart's title names a year or a month, and so may describe only one file.
    #[doc(hidden)]
    pub fn has_dated_title(&self) -> bool {
        let title = self.chart_title.as_deref().unwrap_or_default();
        let mut numbers = title.split(|letter: char| !letter.is_ascii_digit());
        let mut words = title.split(|letter: char| !letter.is_alphabetic());
        numbers.any(|digits| digits.len() == 4)
            || words.any(|word| crate::text::date::month(word).is_some())
    }
}

/// Where a table is in its file or sheet, and how it is written. `None` leaves it to inference.
///
/// Rows are numbered as a spreadsheet program shows them: from 1, counting blank rows and comments.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Dialect {
    /// The character encoding of a text file, such as `windows-1252`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub encoding: Option<String>,
    /// The character between cells. `'\0'` means that each line is one cell.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub delimiter: Option<char>,
    /// Whether a quotation mark inside a cell is written `\"` instead of `""`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub backslash_escapes: Option<bool>,
    /// The rows that name the columns. Empty if there is no header.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header_rows: Option<Vec<usize>>,
    /// The row that has the units of the columns. If `header_rows` is set, `None` means no units.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit_row: Option<usize>,
    /// The first row of data. If `header_rows` is set, `None` means the row after header and units.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub first_row: Option<usize>,
    /// How many non-blank rows at the end are notes, not data.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub footer_rows: Option<usize>,
    /// The label of the first of those rows, if it looks like data, as a total does. A later file
    /// ends at the row with this label, wherever it is.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub footer_label: Option<String>,
    /// The cells of the table with its header, such as `A4:F34`, or `A4:F` for all rows from row 4.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub range: Option<String>,
    /// The label of the next row below the range. In a later file, the range ends above that row.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub label_below_range: Option<String>,
    /// Whether the table keeps its empty columns and its row numbers. No schema can ask for that.
    #[serde(skip)]
    pub(crate) keeps_places: bool,
}

/// One column of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ColumnSchema {
    /// The name in queries and downloads.
    pub name: String,
    /// The name that the reader finds in the file, if that is not `name`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub header: Option<String>,
    /// A name for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub title: Option<String>,
    /// What the column contains. `None` keeps the file's description; an empty text removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub description: Option<String>,
    /// The type of its values. `None` leaves it to inference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub kind: Option<Kind>,
    /// The unit of its numbers. `None` keeps the unit in the file; an empty text removes it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unit: Option<String>,
    /// Whether the decimal mark is a comma. The other mark, or a space, may separate thousands.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub decimal_comma: Option<bool>,
    /// Whether `3/4/2024` is a day in March.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub month_first: Option<bool>,
    /// Texts that stand for a missing value, such as `-999`, beside the usual ones.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub missing_values: Vec<String>,
    /// The unit in the file that this schema was made from: empty if it had none, and `None` if
    /// unknown. A file with another unit does not fit the schema.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_unit: Option<String>,
    /// The comma or point, if the numbers of that file had only one of them. A file whose numbers
    /// have only the other one does not fit, because its decimals could be read as thousands.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub file_mark: Option<char>,
    /// The column of a specification that the publisher has chosen for it. `None` leaves that to
    /// the names, and an empty text means that it serves no column.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub maps_to: Option<String>,
    /// What the column means, which decides how it may be drawn and summed.
    #[serde(flatten)]
    pub meaning: Meaning,
}

/// What a column means. The default claims nothing, and so allows no arithmetic.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Meaning {
    /// Its role. `None` leaves it to inference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub role: Option<ColumnRole>,
    /// For a measure: over which rows it may be summed.
    #[serde(skip_serializing_if = "Summing::is_never")]
    pub summing: Summing,
    /// With [`Summing::Never`]: whether a person has forbidden sums, or nobody has said anything.
    /// Schemas up to release 0.4.0 cannot tell, and count as forbidding them.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub forbids_sums: Option<bool>,
    /// For a category: the values that are totals of other values.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub totals: Vec<String>,
    /// For a category: whether rows with different values must never be added, because they
    /// overlap or measure different things.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub never_added: bool,
    /// For a category that says what is measured: the unit that goes with each value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub units: BTreeMap<String, String>,
    /// For coordinates and geometries: their system, such as `EPSG:3011`, if the file states none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub crs: Option<String>,
    /// For a category: the values that seem to be totals, but are not.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_totals: Vec<String>,
    /// How its cells differ from what they stand for.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub convention: Option<Convention>,
    /// Its part in the time axis of a chart. `None` leaves it to inference.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub period: Option<PeriodPart>,
}

impl Meaning {
    /// Returns over which rows a column may be summed, if its file or a person has stated that.
    /// `status` is that of its schema.
    pub const fn stated_summing(&self, status: Status) -> Option<Summing> {
        match (status, self.summing) {
            (Status::Inferred, _) => None,
            (_, Summing::Never) if matches!(self.forbids_sums, Some(false)) => None,
            // A database or an API declares only the types of its columns.
            (Status::Declared, Summing::Never) if self.role.is_none() => None,
            (_, summing) => Some(summing),
        }
    }
}

/// A way of writing cells that people understand, and that a program must be told of.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Convention {
    /// A label is written once, and holds for the empty cells below it.
    FillDown,
    /// A workbook's days 0 and 1 are the times 00:00 and 24:00.
    TimeOfDay,
    /// A number may be followed by a footnote mark, as in `500*`.
    FootnoteMarks,
    /// A convention of a later version. The cells are left as they are.
    #[serde(other)]
    Unknown,
}

/// How a column contributes to a period. It affects charts only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum PeriodPart {
    /// Its cells are years.
    Year,
    /// Its cells are quarters of the year in another column.
    Quarter,
    /// Its cells are months of the year in another column.
    Month,
    /// Its cells are weeks of the year in another column.
    Week,
    /// Its cells are days of the month in another column.
    Day,
    /// Its cells are times of the day in another column.
    Time,
    /// Its name has the period of its numbers.
    Heading,
    /// It has no such part, although it may seem to.
    #[serde(other)]
    None,
}

/// The role of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum ColumnRole {
    /// Names one row.
    Identifier,
    /// Names something by a number or an abbreviation.
    Code,
    /// Groups rows.
    Category,
    /// Days, periods or years.
    Time,
    /// Quantities.
    Measure,
    /// A position on a map.
    Coordinate,
    /// Anything else, such as prose.
    #[serde(other)]
    Other,
}

/// Over which rows a measure may be summed.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[non_exhaustive]
pub enum Summing {
    /// Over the rows of one period, as with inhabitants.
    WithinPeriods,
    /// Over any rows, as with payments.
    Always,
    /// Over none, as with shares and temperatures.
    #[default]
    #[serde(other)]
    Never,
}

impl Summing {
    #[expect(clippy::trivially_copy_pass_by_ref, reason = "serde passes a reference")]
    fn is_never(&self) -> bool {
        *self == Self::Never
    }
}

/// The default chart of a table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "show", rename_all = "lowercase")]
#[non_exhaustive]
pub enum ChartChoice {
    /// Whatever the schema allows.
    #[default]
    Automatic,
    /// This chart.
    Chosen(ChartSpec),
    /// No chart.
    #[serde(other)]
    None,
}

/// A chart, by the names of its columns.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct ChartSpec {
    /// The column along the axis.
    pub along: String,
    /// The measure. `None` counts rows.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub measure: Option<String>,
    /// How the rows of one mark become its value.
    pub operation: Operation,
    /// The column that has one line for each value.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// Columns that are fixed at one value.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub only: BTreeMap<String, String>,
    /// Makes nodes of releases 0.3.0 and 0.4.0 draw a run of zeros at the end. Later ones always do.
    #[serde(skip_serializing_if = "core::ops::Not::not")]
    pub keeps_zeros: bool,
}

/// How the rows of one mark in a chart become its value.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum Operation {
    /// The number of rows.
    Count,
    /// The sum.
    Sum,
    /// The mean.
    Mean,
    /// The median.
    Median,
    /// No arithmetic: each mark is one cell.
    #[default]
    #[serde(other)]
    Each,
}

/// The dialects of the tables in a file, or in one member of an archive, by source.
#[derive(Debug, Clone, Default)]
pub(crate) struct Dialects {
    by_source: BTreeMap<String, Dialect>,
    /// The dialect of every other table.
    fallback: Dialect,
}

impl Dialects {
    pub(crate) fn new(schemas: &[TableSchema]) -> Self {
        let by_source =
            schemas.iter().map(|schema| (schema.source.clone(), schema.dialect.clone()));
        Self { by_source: by_source.collect(), ..Self::default() }
    }

    /// Returns dialects by which every row of every sheet is data, and keeps its number.
    pub(crate) fn without_layout() -> Self {
        let fallback = Dialect {
            backslash_escapes: Some(false),
            header_rows: Some(Vec::new()),
            footer_rows: Some(0),
            keeps_places: true,
            ..Dialect::default()
        };
        Self { fallback, ..Self::default() }
    }

    /// Returns the dialect of a sheet or list, or with `""` that of a file that is one table.
    pub(crate) fn of(&self, source: &str) -> Dialect {
        self.by_source.get(source).unwrap_or(&self.fallback).clone()
    }

    /// Returns the dialects of the tables in one member of an archive.
    pub(crate) fn within(&self, member: &str) -> Self {
        let inner = self.by_source.iter().filter_map(|(source, dialect)| {
            let rest = source.strip_prefix(member)?;
            let rest = if rest.is_empty() { rest } else { rest.strip_prefix('/')? };
            Some((rest.to_owned(), dialect.clone()))
        });
        Self { by_source: inner.collect(), fallback: self.fallback.clone() }
    }
}
