//! The `dela:` properties of a Table Schema, written and read.
//!
//! Invariant: an unknown name or value is refused, because it is most likely a typing mistake.

use serde_json::{Map, Value, json};

use super::object::{Object, column_key};
use crate::model::crs::Crs;
use crate::schema::{
    ChartChoice, ChartSpec, ColumnRole, ColumnSchema, Convention, Dialect, Meaning, Operation,
    PeriodPart, Status, Summing, TableSchema,
};
use crate::text::cell_range::CellRange;
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, excerpt, say, sentence};

pub(super) const SOURCE: &str = "dela:source";
const STATUS: &str = "dela:status";
pub(super) const DIALECT: &str = "dela:dialect";
pub(super) const CHART: &str = "dela:chart";
const CHART_TITLE: &str = "dela:chartTitle";
const WARNINGS: &str = "dela:warnings";

const HEADER: &str = "dela:header";
pub(super) const KIND: &str = "dela:kind";
pub(super) const DECIMAL_CHAR: &str = "dela:decimalChar";
pub(super) const DATE_ORDER: &str = "dela:dateOrder";
const AMBIGUOUS_CHAR: &str = "dela:ambiguousChar";
const UNIT: &str = "dela:unit";
const ROLE: &str = "dela:role";
const SUMMING: &str = "dela:summing";
const TOTALS: &str = "dela:totals";
const NOT_TOTALS: &str = "dela:notTotals";
const CONVENTION: &str = "dela:convention";
const PERIOD: &str = "dela:period";
const NEVER_ADDED: &str = "dela:neverAdded";
const UNITS: &str = "dela:units";
const CRS: &str = "dela:crs";
const MAPS_TO: &str = "dela:mapsTo";

// Only a specification applies these. They do not affect how a file is read.
pub(crate) const ALIASES: &str = "dela:aliases";
pub(crate) const VALUE_ALIASES: &str = "dela:valueAliases";
pub(crate) const COORDINATES: &str = "dela:coordinates";

const STATUSES: &[(&str, Status)] = &[
    ("inferred", Status::Inferred),
    ("declared", Status::Declared),
    ("confirmed", Status::Confirmed),
];
const KINDS: &[(&str, Kind)] = &[
    ("text", Kind::Text),
    ("number", Kind::Number),
    ("date", Kind::Date),
    ("boolean", Kind::Boolean),
    ("code", Kind::Code),
    ("geometry", Kind::Geometry),
];
const DECIMAL_COMMAS: &[(&str, bool)] = &[(",", true), (".", false)];
const MONTHS_FIRST: &[(&str, bool)] = &[("day-first", false), ("month-first", true)];
const ROLES: &[(&str, ColumnRole)] = &[
    ("identifier", ColumnRole::Identifier),
    ("code", ColumnRole::Code),
    ("category", ColumnRole::Category),
    ("time", ColumnRole::Time),
    ("measure", ColumnRole::Measure),
    ("coordinate", ColumnRole::Coordinate),
    ("other", ColumnRole::Other),
];
const SUMMINGS: &[(&str, Summing)] = &[
    ("never", Summing::Never),
    ("within_periods", Summing::WithinPeriods),
    ("always", Summing::Always),
];
const CONVENTIONS: &[(&str, Convention)] = &[
    ("fill-down", Convention::FillDown),
    ("time-of-day", Convention::TimeOfDay),
    ("footnote-marks", Convention::FootnoteMarks),
];
const PERIODS: &[(&str, PeriodPart)] = &[
    ("year", PeriodPart::Year),
    ("quarter", PeriodPart::Quarter),
    ("month", PeriodPart::Month),
    ("week", PeriodPart::Week),
    ("day", PeriodPart::Day),
    ("time", PeriodPart::Time),
    ("heading", PeriodPart::Heading),
    ("none", PeriodPart::None),
];
const OPERATIONS: &[(&str, Operation)] = &[
    ("each", Operation::Each),
    ("count", Operation::Count),
    ("sum", Operation::Sum),
    ("mean", Operation::Mean),
    ("median", Operation::Median),
];

/// The delimiter of a file in which each line is one cell.
const NO_DELIMITER: &str = "none";

/// Builds an object of the properties that are not `null` or an empty list or object.
pub(crate) fn properties<const N: usize>(all: [(&str, Value); N]) -> Map<String, Value> {
    let is_stated = |(_, value): &(&str, Value)| match value {
        Value::Null => false,
        Value::Array(list) => !list.is_empty(),
        Value::Object(map) => !map.is_empty(),
        _ => true,
    };
    all.into_iter().filter(is_stated).map(|(key, value)| (key.to_owned(), value)).collect()
}

fn word<T: Copy + PartialEq>(words: &[(&str, T)], meaning: Option<T>) -> Value {
    words.iter().find(|(_, one)| Some(*one) == meaning).map(|(word, _)| *word).into()
}

pub(super) fn write_table(schema: &TableSchema) -> Map<String, Value> {
    let warnings = schema.warnings.iter().map(|warning| {
        properties([
            ("code", json!(warning.code)),
            ("column", json!(warning.column)),
            ("message", json!(warning.message.english)),
        ])
    });
    properties([
        (SOURCE, json!(Some(&schema.source).filter(|source| !source.is_empty()))),
        (STATUS, word(STATUSES, Some(schema.status))),
        (DIALECT, write_dialect(&schema.dialect).into()),
        (CHART, write_chart(&schema.chart)),
        (CHART_TITLE, json!(schema.chart_title)),
        (WARNINGS, warnings.collect()),
    ])
}

/// Reads the properties of a table. Its status and warnings are results, and are only validated.
pub(super) fn read_table(object: &Object<'_>) -> Result<TableSchema, Refusal> {
    let known = [SOURCE, STATUS, DIALECT, CHART, CHART_TITLE, WARNINGS, VALUE_ALIASES, COORDINATES];
    refuse_unknown(object, "dela:", &known)?;
    object.word(STATUS, STATUSES)?;
    Ok(TableSchema {
        source: object.string(SOURCE)?.unwrap_or_default(),
        dialect: object.child(DIALECT)?.as_ref().map(read_dialect).transpose()?.unwrap_or_default(),
        chart: read_chart(object)?,
        chart_title: object.string(CHART_TITLE)?,
        ..TableSchema::default()
    })
}

/// Writes the properties of a column. The header is always written, so that editing `name`
/// renames the column.
pub(crate) fn write_column(column: &ColumnSchema) -> Map<String, Value> {
    let meaning = &column.meaning;
    let is_forbidden = meaning.forbids_sums.unwrap_or(meaning.role == Some(ColumnRole::Measure));
    let shows_summing = meaning.summing != Summing::Never || is_forbidden;
    properties([
        (HEADER, json!(column.header.as_ref().unwrap_or(&column.name))),
        (KIND, word(KINDS, column.kind)),
        (DECIMAL_CHAR, word(DECIMAL_COMMAS, column.decimal_comma)),
        (DATE_ORDER, word(MONTHS_FIRST, column.month_first)),
        (UNIT, json!(column.unit)),
        (ROLE, word(ROLES, meaning.role)),
        (SUMMING, word(SUMMINGS, shows_summing.then_some(meaning.summing))),
        (TOTALS, json!(meaning.totals)),
        (NOT_TOTALS, json!(meaning.not_totals)),
        (CONVENTION, word(CONVENTIONS, meaning.convention)),
        (PERIOD, word(PERIODS, meaning.period)),
        (NEVER_ADDED, json!(meaning.never_added.then_some(true))),
        (UNITS, json!(meaning.units)),
        (CRS, json!(meaning.crs)),
        (MAPS_TO, json!(column.maps_to)),
    ])
}

pub(super) fn read_column(object: &Object<'_>) -> Result<ColumnSchema, Refusal> {
    let known = [
        HEADER,
        KIND,
        DECIMAL_CHAR,
        DATE_ORDER,
        AMBIGUOUS_CHAR,
        UNIT,
        ROLE,
        SUMMING,
        TOTALS,
        NEVER_ADDED,
        UNITS,
        MAPS_TO,
        ALIASES,
        VALUE_ALIASES,
        CRS,
        NOT_TOTALS,
        CONVENTION,
        PERIOD,
    ];
    refuse_unknown(object, "dela:", &known)?;

    let summing = object.word(SUMMING, SUMMINGS)?;
    let totals = object.texts(TOTALS)?.unwrap_or_default();
    let crs = |name: &str| {
        Crs::parse(name).map(|crs| crs.to_string()).ok_or_else(|| {
            object.expected(
                CRS,
                "ett koordinatsystem, som EPSG:3011",
                "a coordinate system, such as EPSG:3011",
            )
        })
    };

    Ok(ColumnSchema {
        header: object.text(HEADER)?.map(column_key),
        kind: object.word(KIND, KINDS)?,
        decimal_comma: object.word(DECIMAL_CHAR, DECIMAL_COMMAS)?,
        month_first: object.word(DATE_ORDER, MONTHS_FIRST)?,
        unit: object.string(UNIT)?,
        maps_to: object.text(MAPS_TO)?.map(column_key),
        meaning: Meaning {
            role: object.word(ROLE, ROLES)?,
            summing: summing.unwrap_or_default(),
            forbids_sums: match summing {
                None => Some(false),
                Some(Summing::Never) => Some(true),
                Some(_) => None,
            },
            totals: totals.into_iter().map(str::to_owned).collect(),
            never_added: object.flag(NEVER_ADDED)?.unwrap_or_default(),
            units: object.text_map(UNITS)?,
            not_totals: object
                .texts(NOT_TOTALS)?
                .into_iter()
                .flatten()
                .map(str::to_owned)
                .collect(),
            convention: object.word(CONVENTION, CONVENTIONS)?,
            period: object.word(PERIOD, PERIODS)?,
            crs: object.text(CRS)?.map(crs).transpose()?,
        },
        ..ColumnSchema::default()
    })
}

/// Names the mark that may be a decimal mark or separate thousands, so that a type can settle it.
pub(super) fn write_ambiguous_mark(is_comma: Option<bool>) -> Map<String, Value> {
    properties([(AMBIGUOUS_CHAR, word(DECIMAL_COMMAS, is_comma))])
}

/// Returns whether the ambiguous mark of a column is a comma.
pub(super) fn read_ambiguous_mark(object: &Object<'_>) -> Result<Option<bool>, Refusal> {
    object.word(AMBIGUOUS_CHAR, DECIMAL_COMMAS)
}

fn write_dialect(dialect: &Dialect) -> Map<String, Value> {
    let delimiter = dialect.delimiter.map(|delimiter| match delimiter {
        '\0' => NO_DELIMITER.to_owned(),
        delimiter => delimiter.to_string(),
    });
    // A first row that follows from the header is left out, so that editing the header moves it.
    let implied = dialect.header_rows.as_ref().map(|_| last_row_above(dialect) + 1);
    let mut written = properties([
        ("encoding", json!(dialect.encoding)),
        ("delimiter", json!(delimiter)),
        ("backslashEscapes", json!(dialect.backslash_escapes)),
        ("unitRow", json!(dialect.unit_row)),
        ("firstRow", json!(dialect.first_row.filter(|row| Some(*row) != implied))),
        ("footerRows", json!(dialect.footer_rows)),
        ("range", json!(dialect.range)),
    ]);
    // An empty list means that there is no header.
    written.extend(dialect.header_rows.iter().map(|rows| ("headerRows".to_owned(), json!(rows))));
    written
}

fn read_dialect(object: &Object<'_>) -> Result<Dialect, Refusal> {
    let known = [
        "encoding",
        "delimiter",
        "backslashEscapes",
        "headerRows",
        "unitRow",
        "firstRow",
        "footerRows",
        "range",
    ];
    refuse_unknown(object, "", &known)?;

    let encodings = (
        "en teckenkodning som utf-8 eller windows-1252",
        "an encoding such as utf-8 or windows-1252",
    );
    let delimiters = (
        "ett ASCII-tecken som \";\" eller \"\\t\", eller \"none\"",
        "one ASCII character such as \";\" or \"\\t\", or \"none\"",
    );
    let ranges = ("celler som A4:F34 eller A4:F", "cells such as A4:F34 or A4:F");

    let dialect = Dialect {
        encoding: object
            .convert("encoding", encodings, |name| super::dialect::encoding(name.as_str()?))?,
        delimiter: object.convert("delimiter", delimiters, |text| match text.as_str()? {
            NO_DELIMITER => Some('\0'),
            text => super::dialect::delimiter(text),
        })?,
        backslash_escapes: object.flag("backslashEscapes")?,
        header_rows: object.rows("headerRows")?,
        unit_row: object.row("unitRow")?,
        first_row: object.row("firstRow")?,
        footer_rows: object.count("footerRows")?,
        range: object
            .convert("range", ranges, |text| Some(CellRange::parse(text.as_str()?)?.to_string()))?,
        ..Dialect::default()
    };

    if dialect.first_row.is_some_and(|first| first <= last_row_above(&dialect)) {
        return Err(object.expected(
            "firstRow",
            "en rad efter rubriker och enheter, eller ta bort ”firstRow”",
            "a row below the header and the units, or remove “firstRow”",
        ));
    }
    Ok(dialect)
}

/// Returns the last row of the header and the units, or 0 if there are none.
fn last_row_above(dialect: &Dialect) -> usize {
    dialect.header_rows.iter().flatten().chain(&dialect.unit_row).max().copied().unwrap_or(0)
}

fn write_chart(chart: &ChartChoice) -> Value {
    match chart {
        ChartChoice::Automatic => json!("automatic"),
        ChartChoice::None => json!("none"),
        ChartChoice::Chosen(chart) => Value::Object(properties([
            ("along", json!(chart.along)),
            ("measure", json!(chart.measure)),
            ("operation", word(OPERATIONS, Some(chart.operation))),
            ("by", json!(chart.by)),
            ("only", json!(chart.only)),
            ("keepZeros", json!(chart.keeps_zeros.then_some(true))),
        ])),
    }
}

fn read_chart(table: &Object<'_>) -> Result<ChartChoice, Refusal> {
    if table.get(CHART).is_some_and(|chart| !chart.is_object()) {
        let valid = (
            "\"automatic\", \"none\" eller ”along” och ”measure” inom { och }",
            "\"automatic\", \"none\", or an object with “along” and “measure”",
        );
        let choice = table.convert(CHART, valid, |word| match word.as_str()? {
            "automatic" => Some(ChartChoice::Automatic),
            "none" => Some(ChartChoice::None),
            _ => None,
        });
        return Ok(choice?.unwrap_or_default());
    }

    let Some(chart) = table.child(CHART)? else { return Ok(ChartChoice::Automatic) };
    refuse_unknown(&chart, "", &["along", "measure", "operation", "by", "only", "keepZeros"])?;
    let column = |key: &str| chart.text(key).map(|name| name.map(column_key));
    let missing = |key: &str| chart.expected(key, "namnet på en kolumn", "the name of a column");
    let only = chart.text_map("only")?.into_iter().map(|(name, value)| (column_key(&name), value));

    let spec = ChartSpec {
        along: column("along")?.ok_or_else(|| missing("along"))?,
        measure: column("measure")?,
        operation: chart.word("operation", OPERATIONS)?.unwrap_or_default(),
        by: column("by")?,
        only: only.collect(),
        keeps_zeros: chart.flag("keepZeros")?.unwrap_or_default(),
    };

    if spec.measure.is_none() && !matches!(spec.operation, Operation::Each | Operation::Count) {
        return Err(missing("measure"));
    }
    Ok(ChartChoice::Chosen(spec))
}

/// Refuses a property that has a prefix and is not among the known ones.
pub(super) fn refuse_unknown(
    object: &Object<'_>,
    prefix: &str,
    known: &[&str],
) -> Result<(), Refusal> {
    let Some(key) = object.keys().find(|key| key.starts_with(prefix) && !known.contains(key))
    else {
        return Ok(());
    };
    let key = excerpt(key);
    let known = known.join(", ");
    let hint = if known.is_empty() {
        say("Flytta den till tabellens schema.", "move it into the schema of the table")
    } else {
        sentence!("Här kan dessa anges: {known}.", "the valid properties here are {known}")
    };
    let fault =
        sentence!("egenskapen ”{key}” är okänd här", "the property “{key}” is unknown here");
    Err(object.refuse(&fault, hint))
}
