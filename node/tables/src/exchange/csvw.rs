//! Reads CSVW metadata: a table or a group of tables.

use serde_json::Value;

use super::field::{Field, Type};
use super::object::{Object, column_key, one_or_many};
use super::report::Report;
use super::{Described, check_names, dates, dialect, extension};
use crate::schema::{ColumnSchema, Dialect};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, say};

/// The properties that a column inherits, without `default` and `separator`, which are reported.
const INHERITED: &[&str] = &["datatype", "null", "lang", "textDirection", "ordered"];

/// The properties of a table and of a group.
const TABLE: &[&str] = &["url", "tables", "tableSchema", "dialect", "notes", "tableDirection"];

/// Reads a table, or the tables of a group.
pub(super) fn tables(root: &Object<'_>, report: &mut Report) -> Result<Vec<Described>, Refusal> {
    if !root.has("tables") {
        return Ok(vec![table(&[root], report)?]);
    }
    extension::refuse_unknown(root, "dela:", &[])?;
    report.note_unknown(root, &[TABLE, INHERITED]);
    let tables = super::tables(root.list("tables")?)?;
    tables.iter().map(|one| table(&[one, root], report)).collect()
}

/// Reads the table that is first in `scopes`. Its group, if any, follows.
fn table(scopes: &[&Object<'_>], report: &mut Report) -> Result<Described, Refusal> {
    let object = scopes.first().expect("the table is its own first scope");
    extension::refuse_unknown(object, "dela:", &[])?;
    report.note_unknown(object, &[TABLE, INHERITED]);

    let owner = report.find_owner(scopes, "tableSchema")?.unwrap_or(object);
    let no_schema = || {
        object.expected(
            "tableSchema",
            "en beskrivning där ”columns” ingår",
            "an object with “columns”",
        )
    };
    let mut table_schema = owner.child("tableSchema")?.ok_or_else(no_schema)?;
    table_schema.place.clone_from(&object.place);
    report.note_unknown(&table_schema, &[&["columns", "primaryKey"], INHERITED]);

    let mut schema = extension::read_table(&table_schema)?;
    let key = table_schema.texts("primaryKey")?.unwrap_or_default();
    schema.primary_key = key.into_iter().map(decode_name).collect();
    for column in table_schema.columns("columns")? {
        if column.flag("virtual")? == Some(true) {
            report.note_ignored(&column, "virtual");
        } else {
            let scopes = [&[&column, &table_schema], scopes].concat();
            schema.columns.push(read_column(&column, &scopes, report)?);
        }
    }

    if let Some(owner) = report.find_owner(scopes, "dialect")?
        && let Some(dialect) = owner.child("dialect")?
    {
        read_dialect(&dialect, &mut schema.dialect, report)?;
    }

    check_names(&schema, object)?;
    let path = object.text("url")?.map_or_default(percent_decode);
    Ok(Described { path, ..Described::new(object, schema) })
}

fn read_dialect(
    object: &Object<'_>,
    dialect: &mut Dialect,
    report: &mut Report,
) -> Result<(), Refusal> {
    const OWN: &[&str] = &["encoding", "headerRowCount", "skipRows", "skipColumns", "trim"];
    extension::refuse_unknown(object, "dela:", &[])?;
    report.note_unknown(object, &[dialect::SHARED, OWN]);
    if object.count("skipColumns")?.is_some_and(|count| count > 0) {
        report.note_ignored(object, "skipColumns");
    }
    if object.get("trim").is_some_and(|trim| trim != false && trim != "false") {
        report.note_ignored(object, "trim");
    }
    dialect::apply_encoding(object, dialect, report)?;
    dialect::apply(object, dialect, report)?;
    dialect::apply_row_counts(object, dialect, report)
}

fn read_column(
    object: &Object<'_>,
    scopes: &[&Object<'_>],
    report: &mut Report,
) -> Result<ColumnSchema, Refusal> {
    report.note_unknown(object, &[&["name", "titles", "virtual"], INHERITED]);
    let mut field = Field { column: extension::read_column(object)?, report };

    read_header(object, &mut field);

    let name = object.text("name")?.map(decode_name).or_else(|| field.column.header.clone());
    field.set_name(object, name.as_deref())?;

    let first_text_of = |keys: [&str; 3]| {
        keys.iter()
            .find_map(|key| natural_texts(object.get(key)).first().map(|text| (*text).to_owned()))
    };
    field.column.title = first_text_of(["dc:title", "dcterms:title", "rdfs:label"])
        .or_else(|| field.column.header.clone());
    field.column.description =
        first_text_of(["dc:description", "dcterms:description", "rdfs:comment"]);

    if let Some(owner) = field.report.find_owner(scopes, "datatype")? {
        read_datatype(owner, &mut field)?;
    }
    if let Some(owner) = field.report.find_owner(scopes, "null")? {
        field.set_missing(&owner.texts("null")?.unwrap_or_default());
    }
    Ok(field.column)
}

/// Takes the first of `titles` as the column's header in the file.
fn read_header(object: &Object<'_>, field: &mut Field<'_>) {
    let titles = natural_texts(object.get("titles"));
    let Some(title) = titles.first().map(|title| column_key(title)) else { return };

    let stated_header = field.column.header.replace(title.clone());
    if stated_header.is_some_and(|header| header != title) {
        field.report.note_overridden(&object.place, "dela:header", "titles");
    }
    if titles.iter().any(|other| column_key(other) != title) {
        let note = say(
            "bara den första av ”titles” jämförs med filens rubrik",
            "only the first of “titles” is compared with the header of the file",
        );
        field.report.note(&object.place, &note);
    }
}

fn read_datatype(owner: &Object<'_>, field: &mut Field<'_>) -> Result<(), Refusal> {
    let valid = (
        "en datatyp i CSVW, som string, decimal, integer, date eller boolean",
        "a CSVW datatype such as string, decimal, integer, date or boolean",
    );
    let type_in =
        |object: &Object<'_>, key| object.convert(key, valid, |name| datatype(name.as_str()?));

    // A datatype is either a name, or an object with a base and a format.
    let Ok(Some(object)) = owner.child("datatype") else {
        field.set_type(owner, "datatype", type_in(owner, "datatype")?.unwrap_or(Type::Any));
        return Ok(());
    };

    field.report.note_unknown(&object, &[&["base", "format"]]);
    field.set_type(&object, "base", type_in(&object, "base")?.unwrap_or(Type::String));
    match (field.column.kind, object.get("format")) {
        (_, None) => {}
        (Some(Kind::Number), Some(Value::Object(_))) => {
            if let Some(format) = object.child("format")? {
                field.report.note_unknown(&format, &[&["decimalChar", "groupChar"]]);
                field.set_marks(&format)?;
            }
        }
        // In a number pattern without `decimalChar`, the point is the decimal mark.
        (Some(Kind::Number), Some(Value::String(pattern))) if pattern.contains([',', '.']) => {
            field.column.decimal_comma = Some(false);
        }
        (Some(Kind::Date), Some(Value::String(pattern))) => {
            field.set_date_pattern(&object, &dates::from_unicode(pattern));
        }
        (Some(Kind::Boolean), Some(Value::String(words))) if words.contains('|') => {
            for (word, value) in words.split('|').zip([true, false]) {
                field.check_booleans(&object, "format", &[word], value);
            }
        }
        _ => field.report.note_ignored(&object, "format"),
    }
    Ok(())
}

fn datatype(name: &str) -> Option<Type> {
    Some(match name.trim_start_matches("xsd:") {
        "any" | "anyAtomicType" => Type::Any,
        "string" | "normalizedString" | "token" | "language" | "Name" | "NMTOKEN" | "QName"
        | "anyURI" | "xml" | "html" | "json" => Type::String,
        "number" | "decimal" | "double" | "float" | "integer" | "long" | "int" | "short"
        | "byte" | "nonNegativeInteger" | "positiveInteger" | "nonPositiveInteger"
        | "negativeInteger" | "unsignedLong" | "unsignedInt" | "unsignedShort" | "unsignedByte" => {
            Type::Supported(Kind::Number)
        }
        "date" | "dateTime" | "datetime" | "dateTimeStamp" | "gYearMonth" => {
            Type::Supported(Kind::Date)
        }
        "gYear" => Type::Year,
        "boolean" => Type::Supported(Kind::Boolean),
        "time" | "duration" | "dayTimeDuration" | "yearMonthDuration" | "gDay" | "gMonth"
        | "gMonthDay" | "binary" | "base64Binary" | "hexBinary" => Type::Unsupported,
        _ => return None,
    })
}

/// Returns the texts of a text, a list, a JSON-LD value or a map by language, Swedish first.
pub(crate) fn natural_texts(value: Option<&Value>) -> Vec<&str> {
    let mut texts = Vec::new();
    for item in value.map_or_default(one_or_many) {
        match item.get("@value").unwrap_or(item) {
            Value::Object(languages) => {
                let all = languages.get("sv").into_iter().chain(languages.values());
                texts.extend(all.flat_map(one_or_many).filter_map(Value::as_str));
            }
            other => texts.extend(other.as_str()),
        }
    }
    texts
}

/// Decodes a column name, which CSVW restricts to the characters of a URI template variable.
fn decode_name(name: &str) -> String {
    column_key(&percent_decode(name))
}

/// Decodes `%C3%85` to `Å`. A text that does not decode to UTF-8 is kept.
fn percent_decode(text: &str) -> String {
    let mut parts = text.split('%');
    let mut bytes = parts.next().unwrap_or_default().as_bytes().to_vec();
    for part in parts {
        // A percent sign without two hexadecimal digits stands for itself.
        let (byte, rest) = split_hex_byte(part).unwrap_or((b'%', part));
        bytes.push(byte);
        bytes.extend(rest.bytes());
    }
    String::from_utf8(bytes).unwrap_or_else(|_| text.to_owned())
}

fn split_hex_byte(text: &str) -> Option<(u8, &str)> {
    let (hex, rest) = text.split_at_checked(2)?;
    // `from_str_radix` would accept a sign.
    if hex.starts_with('+') {
        return None;
    }
    Some((u8::from_str_radix(hex, 16).ok()?, rest))
}
