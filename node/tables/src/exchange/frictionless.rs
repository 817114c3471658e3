//! Reads a Table Schema, a data resource or a data package, in version 1 or 2.

use serde_json::Value;

use super::field::{Field, Type};
use super::object::{Object, column_key, one_or_many};
use super::report::Report;
use super::{Described, check_names, dates, dialect, extension};
use crate::schema::{ColumnSchema, TableSchema};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, say};

const TYPES: &[(&str, Type)] = &[
    ("string", Type::String),
    ("number", Type::Supported(Kind::Number)),
    ("integer", Type::Supported(Kind::Number)),
    ("boolean", Type::Supported(Kind::Boolean)),
    ("date", Type::Supported(Kind::Date)),
    ("datetime", Type::Supported(Kind::Date)),
    ("yearmonth", Type::Supported(Kind::Date)),
    ("year", Type::Year),
    ("geojson", Type::Supported(Kind::Geometry)),
    ("any", Type::Any),
    ("time", Type::Unsupported),
    ("duration", Type::Unsupported),
    ("geopoint", Type::Unsupported),
    ("object", Type::Unsupported),
    ("array", Type::Unsupported),
    ("list", Type::Unsupported),
];

/// Properties that describe a schema or a field, and do not affect how the data is read.
const DESCRIPTIVE: &[&str] = &[
    "name",
    "title",
    "description",
    "example",
    "examples",
    "rdfType",
    "version",
    "created",
    "lastModified",
    "homepage",
    "path",
    "keywords",
    "licenses",
    "contributors",
    "sources",
    "countryCode",
    "profile",
];

/// Reads the resources of a package that describe a table.
pub(super) fn package(root: &Object<'_>, report: &mut Report) -> Result<Vec<Described>, Refusal> {
    // A published Table Schema may list example files as `resources`.
    if root.has("fields") {
        return Ok(vec![table(root, report)?]);
    }
    extension::refuse_unknown(root, "dela:", &[])?;
    let mut tables = Vec::new();
    for resource in super::tables(root.list("resources")?)? {
        if resource.has("schema") || resource.has("dialect") {
            tables.push(table(&resource, report)?);
        } else {
            let note = say(
                "resursen saknar schema och hoppas över",
                "the resource has no schema, and is skipped",
            );
            report.note(&resource.place, &note);
        }
    }
    Ok(tables)
}

/// Reads a resource, or a Table Schema, which may then have `dialect` and `encoding` itself.
pub(super) fn table(object: &Object<'_>, report: &mut Report) -> Result<Described, Refusal> {
    let is_resource = !object.has("fields");
    let dialect = object.child("dialect")?;
    let csv_dialect = match &dialect {
        Some(dialect) => dialect.child("csv")?,
        None => None,
    };
    let null_owner = dialect.iter().chain(&csv_dialect).find(|dialect| dialect.has("nullSequence"));

    let schema = if is_resource {
        extension::refuse_unknown(object, "dela:", &[])?;
        match object.child("schema")? {
            Some(mut schema) => {
                schema.place.clone_from(&object.place);
                read_schema(&schema, null_owner, report)?
            }
            None if dialect.is_some() => TableSchema::default(),
            None => return Err(object.expected("fields", "en lista med fält", "a list of fields")),
        }
    } else {
        read_schema(object, null_owner, report)?
    };

    let mut table = Described::new(object, schema);
    if is_resource {
        let paths = object.texts("path")?.unwrap_or_default();
        paths.first().copied().unwrap_or_default().clone_into(&mut table.path);
        table.part = object.string("innerpath")?.unwrap_or_default();
    }

    dialect::apply_encoding(object, &mut table.schema.dialect, report)?;
    if let Some(dialect) = &dialect {
        read_dialect(dialect, &mut table, report)?;
    }
    check_names(&table.schema, object)?;
    Ok(table)
}

fn read_dialect(
    object: &Object<'_>,
    table: &mut Described,
    report: &mut Report,
) -> Result<(), Refusal> {
    // The Python library nests the properties of each format.
    const FORMATS: &[&str] = &["csv", "excel", "ods", "json"];
    const OWN: &[&str] = &[
        "encoding",
        "headerRows",
        "commentRows",
        "nullSequence",
        "sheetName",
        "sheet",
        "sheetNumber",
        "property",
        "csvddfVersion",
        "caseSensitiveHeader",
    ];

    let mut objects = vec![object.clone()];
    for format in FORMATS {
        objects.extend(object.child(format)?);
    }

    for object in &objects {
        extension::refuse_unknown(object, "dela:", &[])?;
        report.note_unknown(object, &[dialect::SHARED, OWN, FORMATS]);
        dialect::apply_encoding(object, &mut table.schema.dialect, report)?;
        dialect::apply(object, &mut table.schema.dialect, report)?;
        dialect::apply_header_rows(object, &mut table.schema.dialect, report)?;

        read_part_name(object, &mut table.part)?;
    }
    Ok(())
}

/// Appends the sheet or JSON list that a dialect names to the name of a table's part.
fn read_part_name(dialect: &Object<'_>, part: &mut String) -> Result<(), Refusal> {
    for key in ["sheetName", "sheet", "sheetNumber", "property"] {
        match dialect.get(key) {
            Some(Value::String(name)) if part.is_empty() => part.clone_from(name),
            Some(Value::String(name)) => *part = format!("{part}/{name}"),
            // Sheets are known by their names, so only the first can be given by its number.
            Some(number) if number != 1 => {
                let swedish = "bladets namn i ”sheetName”";
                return Err(dialect.expected(key, swedish, "the name of the sheet in “sheetName”"));
            }
            _ => {}
        }
    }
    Ok(())
}

/// Reads a Table Schema. `null_owner` is its dialect, if that has a `nullSequence`.
fn read_schema(
    object: &Object<'_>,
    null_owner: Option<&Object<'_>>,
    report: &mut Report,
) -> Result<TableSchema, Refusal> {
    let own = [
        "fields",
        "fieldsMatch",
        "primaryKey",
        "missingValues",
        "dialect",
        "encoding",
        "resources",
    ];
    report.note_unknown(object, &[DESCRIPTIVE, &own]);

    let mut schema = extension::read_table(object)?;
    let key = object.texts("primaryKey")?.unwrap_or_default();
    schema.primary_key = key.into_iter().map(column_key).collect();

    // A field's own list replaces the table's, which may lose an unusual marker by mistake.
    let table_markers = missing_values(object)?;
    let unusual_marker = table_markers.iter().find(|value| !crate::text::kind::is_missing(value));
    for field in object.columns("fields")? {
        let owner = report.find_owner(&[&field, object], "missingValues")?;
        let mut missing = owner.map(missing_values).transpose()?.unwrap_or_default();
        if unusual_marker.is_some_and(|value| !missing.contains(value)) {
            let note = say(
                "fältets egna ”missingValues” gäller i stället för tabellens",
                "its own “missingValues” replace those of the table",
            );
            report.note(&field.place, &note);
        }

        if let Some(dialect) = null_owner {
            report.find_owner(&[&field, dialect], "nullSequence")?;
            missing.extend(dialect.text("nullSequence")?);
        }
        schema.columns.push(read_field(&field, &missing, report)?);
    }
    Ok(schema)
}

/// Reads `missingValues`, whose items are texts or, since version 2, objects with a `value`.
fn missing_values<'a>(object: &Object<'a>) -> Result<Vec<&'a str>, Refusal> {
    let valid = ("en lista med texter inom citattecken", "a list of texts in quotation marks");
    let text = |item: &'a Value| item.get("value").unwrap_or(item).as_str();
    let values =
        object.convert("missingValues", valid, |list| one_or_many(list).iter().map(text).collect());
    Ok(values?.unwrap_or_default())
}

fn read_field(
    object: &Object<'_>,
    missing: &[&str],
    report: &mut Report,
) -> Result<ColumnSchema, Refusal> {
    const OWN: &[&str] = &[
        "type",
        "format",
        "decimalChar",
        "groupChar",
        "bareNumber",
        "floatNumber",
        "trueValues",
        "falseValues",
        "missingValues",
    ];
    report.note_unknown(object, &[DESCRIPTIVE, OWN]);

    let mut field = Field { column: extension::read_column(object)?, report };
    let is_exported = field.column.header.is_some();
    field.set_name(object, object.text("name")?)?;
    field.column.title = object.string("title")?;
    field.column.description = object.string("description")?;
    field.set_type(object, "type", object.word("type", TYPES)?.unwrap_or(Type::Any));
    field.set_marks(object)?;

    // An integer has no decimals, and the default decimal mark is a point. A comma in another
    // number remains ambiguous, because the standard has no default for it.
    let by_type = match (object.text("type")?, extension::read_ambiguous_mark(object)?) {
        (Some("integer"), Some(is_comma)) => Some(!is_comma),
        (Some("number"), Some(false)) => Some(false),
        _ => None,
    };
    field.column.decimal_comma = field.column.decimal_comma.or(by_type);

    apply_format(object, &mut field)?;

    for (key, value) in [("trueValues", true), ("falseValues", false)] {
        if let Some(words) = object.texts(key)? {
            field.settle_as(Kind::Boolean);
            field.check_booleans(object, key, &words, value);
        }
    }

    // An export states this for percentages, which are read anyway.
    if object.flag("bareNumber")? == Some(false) && !is_exported {
        let instead =
            ("av text vid talen läses bara %", "of the text around a number, only % is read");
        field.report.note_unsupported(object, "bareNumber", instead);
    }
    field.set_missing(missing);
    Ok(field.column)
}

/// Applies the property `format`. Only patterns of dates are supported.
fn apply_format(object: &Object<'_>, field: &mut Field<'_>) -> Result<(), Refusal> {
    match object.text("format")?.map(|format| format.trim_start_matches("fmt:")) {
        None | Some("default" | "any") => {}
        Some(pattern) if pattern.contains('%') && field.settle_as(Kind::Date) => {
            field.set_date_pattern(object, pattern);
        }
        // Many schemas have a pattern such as `DD/MM/YYYY`, although the standard does not allow
        // it.
        Some(pattern) if is_spelt_out(pattern) && field.settle_as(Kind::Date) => {
            let pattern = pattern.replace('Y', "y").replace('D', "d");
            field.set_date_pattern(object, &dates::from_unicode(&pattern));
        }
        Some(_) => field.report.note_ignored(object, "format"),
    }
    Ok(())
}

fn is_spelt_out(pattern: &str) -> bool {
    pattern.contains("YY") || pattern.contains("yy")
}
