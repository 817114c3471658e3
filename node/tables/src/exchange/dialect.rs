//! Applies a standard dialect, of Table Dialect or CSVW, over the one in `dela:dialect`.
//!
//! A property that a file leaves out is inferred, although the standards have defaults.

use super::extension::DIALECT;
use super::object::Object;
use super::report::Report;
use crate::limits::HEAD_ROWS;
use crate::read::text::is_encoding;
use crate::schema::Dialect;
use crate::text::sentence::Refusal;

const INFERRED: (&str, &str) = ("det avgörs av filen", "it is inferred from the file");
const KEPT: (&str, &str) = ("filen läses utan det", "the file is read without it");

/// The properties that [`apply`] handles in both standards, or that need no handling.
pub(super) const SHARED: &[&str] = &[
    "delimiter",
    "doubleQuote",
    "escapeChar",
    "quoteChar",
    "header",
    "skipInitialSpace",
    "skipBlankRows",
    "lineTerminator",
    "lineTerminators",
];

/// Returns the name of an encoding, if the reader supports it.
pub(super) fn encoding(name: &str) -> Option<String> {
    let name = name.trim().to_ascii_lowercase().replace("utf-16-", "utf-16");
    is_encoding(&name).then_some(name)
}

pub(super) fn delimiter(text: &str) -> Option<char> {
    match text.as_bytes() {
        b"\\t" => Some('\t'),
        [b'"' | b'\r' | b'\n'] => None,
        [byte] => Some(char::from(*byte)),
        _ => None,
    }
}

/// Sets one property, and reports if `dela:dialect` had another value.
fn set_property<T: PartialEq>(
    slot: &mut Option<T>,
    value: T,
    object: &Object<'_>,
    key: &str,
    report: &mut Report,
) {
    if slot.as_ref().is_some_and(|before| *before != value) {
        report.note_overridden(&object.place, DIALECT, key);
    }
    *slot = Some(value);
}

/// Applies the property `encoding`.
pub(super) fn apply_encoding(
    object: &Object<'_>,
    dialect: &mut Dialect,
    report: &mut Report,
) -> Result<(), Refusal> {
    match object.text("encoding")?.map(encoding) {
        Some(Some(name)) => set_property(&mut dialect.encoding, name, object, "encoding", report),
        Some(None) => report.note_unsupported(object, "encoding", INFERRED),
        None => {}
    }
    Ok(())
}

/// Applies the delimiter and the quoting.
pub(super) fn apply(
    object: &Object<'_>,
    dialect: &mut Dialect,
    report: &mut Report,
) -> Result<(), Refusal> {
    match object.text("delimiter")?.map(delimiter) {
        Some(Some(mark)) => set_property(&mut dialect.delimiter, mark, object, "delimiter", report),
        Some(None) => report.note_unsupported(object, "delimiter", INFERRED),
        None => {}
    }

    if object.text("quoteChar")?.is_some_and(|mark| mark != "\"") {
        report.note_unsupported(object, "quoteChar", KEPT);
    }

    let escapes = &mut dialect.backslash_escapes;
    match (object.text("escapeChar")?, object.flag("doubleQuote")?) {
        (Some("\\"), _) => set_property(escapes, true, object, "escapeChar", report),
        (Some(_), _) => report.note_unsupported(object, "escapeChar", KEPT),
        (None, Some(doubles)) => set_property(escapes, !doubles, object, "doubleQuote", report),
        (None, None) => {}
    }

    if object.flag("skipInitialSpace")? == Some(true) {
        report.note_unsupported(object, "skipInitialSpace", INFERRED);
    }
    for key in ["lineTerminator", "lineTerminators"] {
        if object.texts(key)?.iter().flatten().any(|end| !["\n", "\r\n", "\r"].contains(end)) {
            report.note_unsupported(object, key, KEPT);
        }
    }
    Ok(())
}

/// Applies the header rows of a Table Dialect, and the comment rows around them.
pub(super) fn apply_header_rows(
    object: &Object<'_>,
    dialect: &mut Dialect,
    report: &mut Report,
) -> Result<(), Refusal> {
    let comments = object.rows("commentRows")?.unwrap_or_default();
    // The comment rows are sorted, so one pass skips a whole run of them.
    let next_non_comment = |row: usize| {
        comments.iter().fold(row + 1, |next, comment| next + usize::from(*comment == next))
    };

    let header = match (object.flag("header")?, object.rows("headerRows")?) {
        (Some(false), _) => Vec::new(),
        (_, Some(rows)) => rows,
        // The header follows the comments, whose number is not known here.
        _ if comments.is_empty() && object.has("commentChar") => return Ok(()),
        (None, None) if comments.is_empty() => return Ok(()),
        (_, None) => vec![next_non_comment(0)],
    };

    let last_header_row = header.last().copied().unwrap_or(0);
    let first_row = next_non_comment(last_header_row);
    if comments.iter().any(|row| *row > first_row) {
        let instead = (
            "bara rader ovanför tabellens data hoppas över",
            "only rows above the data are skipped",
        );
        report.note_unsupported(object, "commentRows", instead);
    }

    let follows_comments = first_row > last_header_row + 1;
    set_rows(object, dialect, header, follows_comments.then_some(first_row), report);
    Ok(())
}

/// Applies `skipRows`, `header` and `headerRowCount` of CSVW.
pub(super) fn apply_row_counts(
    object: &Object<'_>,
    dialect: &mut Dialect,
    report: &mut Report,
) -> Result<(), Refusal> {
    let header_rows = object.count("headerRowCount")?.or(object.flag("header")?.map(usize::from));
    let skipped = object.count("skipRows")?;
    if header_rows.is_none() && skipped.is_none() {
        return Ok(());
    }
    let header_rows = header_rows.unwrap_or(1);
    let skipped = skipped.unwrap_or(0);
    if header_rows > HEAD_ROWS {
        let swedish = format!("högst {HEAD_ROWS} rader");
        let english = format!("at most {HEAD_ROWS} rows");
        return Err(object.expected("headerRowCount", &swedish, &english));
    }
    let header = (skipped + 1..=skipped + header_rows).collect();
    let first_row = (header_rows == 0 && skipped > 0).then_some(skipped + 1);
    set_rows(object, dialect, header, first_row, report);
    Ok(())
}

/// Sets the header. The rows that `dela:dialect` places below another header no longer apply.
fn set_rows(
    object: &Object<'_>,
    dialect: &mut Dialect,
    header: Vec<usize>,
    first_row: Option<usize>,
    report: &mut Report,
) {
    if dialect.header_rows.as_ref().is_some_and(|before| *before != header) {
        dialect.unit_row = None;
        dialect.first_row = None;
    }
    set_property(&mut dialect.header_rows, header, object, "header", report);
    if let Some(row) = first_row {
        set_property(&mut dialect.first_row, row, object, "commentRows", report);
    }
}
