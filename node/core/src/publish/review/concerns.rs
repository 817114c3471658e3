//! Compares a new edition with an earlier one, and lists the reasons to doubt it.
//!
//! Invariant: a concern names columns and counts rows, but never repeats a cell.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::language::{Language, words};
use dela_protocol::api::Finding;
use dela_protocol::edition::TableOutline;
use dela_tables::schema::{Status, TableSchema};
use dela_tables::{PARTIAL_TABLE, Sentence, WarningCode};
use serde::{Deserialize, Serialize};

use super::content_kind::ContentKind;
use crate::publish::descriptions::messages::finding;
use crate::publish::in_language;
use crate::query::specifications::Specification;

/// How many missing columns a message names.
const COLUMNS_NAMED: usize = 8;

/// How many privacy findings are kept with a held edition.
const PRIVACY_FINDINGS_MAX: usize = 20;

/// The kinds of concern. They differ in who may override them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum ConcernKind {
    /// The file has personal identity numbers or hidden content.
    Privacy,
    /// The file is empty, a web page or an error, or has nothing of the previous table.
    FailedExport,
    /// The file is one page of an API.
    PartialTable,
    /// Columns or most rows are gone, or the file no longer fits its specification.
    SharpChange,
}

/// A reason to review an edition before it is published.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Concern {
    /// Its kind.
    pub kind: ConcernKind,
    /// Its description.
    pub message: Sentence,
}

impl Concern {
    fn new(kind: ConcernKind, swedish: impl Into<String>, english: impl Into<String>) -> Self {
        Self { kind, message: Sentence { swedish: swedish.into(), english: english.into() } }
    }

    /// Returns it as a warning about the file `name`.
    pub fn finding(&self, name: &str, language: Language) -> Finding {
        let (rule, remedy) = match self.kind {
            ConcernKind::Privacy => (
                "file-content",
                words("ta bort det som inte ska delas", "remove anything that must not be public"),
            ),
            ConcernKind::FailedExport => (
                "failed-export",
                words("rätta exporten och kör den igen", "fix the export and run it again"),
            ),
            ConcernKind::PartialTable => (
                PARTIAL_TABLE,
                words("dela en export med alla rader", "share an export that has all rows"),
            ),
            ConcernKind::SharpChange => (
                "sharp-change",
                words(
                    "kontrollera att ändringen är avsiktlig",
                    "check that the change is intended",
                ),
            ),
        };
        finding(rule, name, in_language(&self.message, language), words("", ""), remedy, language)
    }
}

/// The tables of an edition, without their cells. The first is the main table.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Shape<'a> {
    pub(crate) outlines: &'a [TableOutline],
    /// Empty for an edition of release 0.1.0.
    pub(crate) schemas: &'a [TableSchema],
}

impl Shape<'_> {
    /// Returns the column names of a table, in lower case.
    fn columns(&self, table: usize) -> BTreeSet<String> {
        let outlined = self.outlines.get(table).into_iter().flat_map(|outline| &outline.columns);
        let described = self.schemas.get(table).into_iter().flat_map(|schema| &schema.columns);
        let described = described.flat_map(|column| column.header.iter().chain([&column.name]));
        outlined.map(|column| &column.name).chain(described).map(|name| folded(name)).collect()
    }

    fn rows(&self, table: usize) -> Option<u64> {
        self.outlines.get(table).map(|outline| outline.rows)
    }

    /// Returns the index of the table that succeeds a table of `old`.
    fn successor(&self, old: &Shape<'_>, table: usize) -> Option<usize> {
        let source = old.schemas.get(table).map(|schema| &schema.source);
        let same = self.schemas.iter().position(|schema| Some(&schema.source) == source);
        // Sheets are often renamed each month.
        same.or(Some(table).filter(|_| table < self.schemas.len().max(self.outlines.len())))
    }

    /// Returns the warning that one of the tables is only a page of an API.
    pub(crate) fn partial(&self) -> Option<&Sentence> {
        let mut warnings = self.schemas.iter().flat_map(|table| &table.warnings);
        warnings
            .find(|warning| warning.is(WarningCode::PartialTable))
            .map(|warning| &warning.message)
    }

    fn follows(&self, specification: &Specification) -> bool {
        let definition = &specification.definition;
        self.schemas.iter().any(|table| definition.mapping(table).is_usable(definition))
    }
}

fn folded(name: &str) -> String {
    name.trim().to_lowercase()
}

/// Returns the privacy findings of a file as concerns.
pub(crate) fn privacy(findings: &[dela_tables::Finding]) -> Vec<Concern> {
    let concern = |found: &dela_tables::Finding| Concern {
        kind: ConcernKind::Privacy,
        message: found.message.clone(),
    };
    findings.iter().take(PRIVACY_FINDINGS_MAX).map(concern).collect()
}

/// Returns the privacy finding for bytes that the agency has removed as personal data.
pub(crate) fn removed_before() -> dela_tables::Finding {
    let say = |swedish: &str, english: &str| Sentence {
        swedish: swedish.to_owned(),
        english: english.to_owned(),
    };
    dela_tables::Finding {
        table: 0,
        column: None,
        message: say(
            "Samma fil har tidigare tagits bort eftersom den innehöll personuppgifter.",
            "The same file was removed earlier because it contained personal data.",
        ),
        remedy: say("Dela en rättad fil i stället.", "Share a corrected file instead."),
    }
}

/// Returns the concern about a file that is empty, a web page or an error.
pub(crate) fn failure(content: ContentKind) -> Option<Concern> {
    let (swedish, english) = match content {
        ContentKind::Empty => ("Filen är tom.", "The file is empty."),
        ContentKind::WebPage => (
            "Filen är en webbsida, till exempel en inloggningssida.",
            "The file is a web page, such as a login page.",
        ),
        ContentKind::ErrorDocument => {
            ("Filen är ett felmeddelande.", "The file is an error message.")
        }
        ContentKind::EmptyList
        | ContentKind::Structured
        | ContentKind::BrokenOff
        | ContentKind::Other => return None,
    };
    Some(Concern::new(ConcernKind::FailedExport, swedish, english))
}

/// Returns a concern if a file is a web page without a table, although its name promises data.
pub(crate) fn misnamed_page(name: &str, new: &Shape<'_>, content: ContentKind) -> Option<Concern> {
    const DATA_EXTENSIONS: [&str; 12] = [
        "csv", "tsv", "json", "jsonl", "geojson", "px", "xls", "xlsx", "ods", "parquet", "gpkg",
        "zip",
    ];
    let (_, extension) = name.rsplit_once('.')?;
    let promises_data = DATA_EXTENSIONS.contains(&extension.to_lowercase().as_str());
    let is_page = content == ContentKind::WebPage && new.outlines.is_empty();
    failure(content).filter(|_| promises_data && is_page)
}

/// Returns a concern if a file that succeeds a table looks like the result of a failed export.
/// `is_replacement` is true if the publisher stated that it replaces a file with another name.
pub(crate) fn failed_export(
    old: &Shape<'_>,
    new: &Shape<'_>,
    content: ContentKind,
    is_replacement: bool,
) -> Option<Concern> {
    let before = old.columns(0);
    let mut tables = 0..new.schemas.len().max(new.outlines.len());
    // Some systems export their tables as HTML.
    if before.is_empty() || tables.any(|table| !new.columns(table).is_disjoint(&before)) {
        return None;
    }
    let has_rows = new.outlines.iter().any(|table| table.rows > 0);
    let is_intended = has_rows || is_replacement || content == ContentKind::EmptyList;
    failure(content).or_else(|| {
        (!is_intended).then(|| {
            Concern::new(
                ConcernKind::FailedExport,
                "Filen har inga rader och ingen av den förra utgåvans kolumner.",
                "The file has no rows, and none of the previous edition's columns.",
            )
        })
    })
}

/// Returns a concern if a table ends with an error message.
pub(crate) fn broken_off(new: &Shape<'_>, content: ContentKind) -> Option<Concern> {
    (content == ContentKind::BrokenOff && !new.outlines.is_empty()).then(|| {
        Concern::new(
            ConcernKind::SharpChange,
            "Filen slutar med ett felmeddelande, så rader kan saknas.",
            "The file ends with an error message, so rows may be missing.",
        )
    })
}

/// Returns a concern if a file is a page of an API, unless the previous edition was one too.
pub(crate) fn partial(old: Option<&Shape<'_>>, new: &Shape<'_>) -> Option<Concern> {
    let message = new.partial().filter(|_| old.and_then(Shape::partial).is_none())?;
    Some(Concern { kind: ConcernKind::PartialTable, message: message.clone() })
}

/// The changes that the publisher is known to intend.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Intended {
    /// The dataset's tables may lose most of their rows.
    pub(crate) fewer_rows: bool,
    /// A person has stated a new schema in place of the confirmed one.
    pub(crate) other_columns: bool,
}

/// Returns the sharp changes from `old` to `new` that are not intended.
pub(crate) fn sharp_changes(
    old: &Shape<'_>,
    new: &Shape<'_>,
    specifications: &[Arc<Specification>],
    intended: Intended,
) -> Vec<Concern> {
    let mut found = Vec::new();
    for table in 0..old.outlines.len() {
        let next = new.successor(old, table);
        let rows = next.map_or(Some(0), |next| new.rows(next));
        let counts = old.rows(table).zip(rows).filter(|_| !intended.fewer_rows);
        if let Some((before, after)) = counts.filter(|(old, new)| *old > 0 && *new <= old / 2) {
            found.push(Concern::new(
                ConcernKind::SharpChange,
                format!("Antalet rader har minskat från {before} till {after}."),
                format!("The number of rows has dropped from {before} to {after}."),
            ));
        }
        let is_confirmed =
            old.schemas.get(table).is_some_and(|schema| schema.status == Status::Confirmed);
        let next = next.filter(|_| !(is_confirmed && intended.other_columns));
        found.extend(next.and_then(|next| missing_columns(old, table, &new.columns(next))));
    }
    let left = specifications.iter().filter(|one| old.follows(one) && !new.follows(one));
    found.extend(left.filter(|_| !new.schemas.is_empty()).map(|left| {
        Concern::new(
            ConcernKind::SharpChange,
            format!("Filen följer inte längre specifikationen ”{}”.", left.title),
            format!("The file no longer fits the specification \"{}\".", left.title),
        )
    }));
    found
}

/// Returns a concern if a table has lost a confirmed column, or all its columns.
fn missing_columns(old: &Shape<'_>, table: usize, now: &BTreeSet<String>) -> Option<Concern> {
    let schema = old.schemas.get(table).filter(|_| !now.is_empty())?;
    let missing = schema.columns.iter().filter(|column| {
        !column.header.iter().chain([&column.name]).any(|name| now.contains(&folded(name)))
    });
    let missing: Vec<&str> = missing.map(|column| column.name.as_str()).collect();
    let is_sharp = schema.status == Status::Confirmed || missing.len() == schema.columns.len();
    if missing.is_empty() || !is_sharp {
        return None;
    }
    let more = if missing.len() > COLUMNS_NAMED { ", …" } else { "" };
    let names = missing.into_iter().take(COLUMNS_NAMED).collect::<Vec<_>>().join(", ");
    Some(Concern::new(
        ConcernKind::SharpChange,
        format!("Kolumner saknas: {names}{more}."),
        format!("Columns are missing: {names}{more}."),
    ))
}
