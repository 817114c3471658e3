//! The parts of a table page that only a combined table has: sources, deviations and duplicates.
//!
//! Invariant: every row links to its source, and every deviation is named in words, also if its
//! column is not shown.

use std::collections::BTreeSet;

use dela_catalogue::language::Words;

use dela_core::combined::{CombinedTable, IncludedFile};
use dela_core::tables::OpenTable;
use dela_http::url;
use dela_tables::specification::{Deviation, columns};
use dela_tables::{Batch, Comparison, Field, Filter, QueryError, Warning, WarningCode};
use maud::{Html, html};

use super::sheet::TableView;
use super::{COLUMNS_SHOWN, truncate};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, specification as msg};
use crate::public::dataset::reading;

/// The most kinds of deviation that are explained below a page of rows.
const LEGEND_MAX: usize = 40;

/// Returns the columns that a page leaves out: the technical ones, which become a link and marks,
/// and those in which no row has a value.
pub(super) fn hidden_columns(table: &OpenTable) -> Result<BTreeSet<String>, QueryError> {
    let mut hidden = BTreeSet::new();
    for field in table.fields().iter().filter(|field| field.key() != columns::PUBLISHER) {
        let is_blank = |values: Vec<String>| {
            values.len() == field.distinct() && values.iter().all(|value| value.trim().is_empty())
        };
        let is_technical = columns::ALL.contains(&field.key());
        if is_technical || (field.distinct() <= 1 && is_blank(table.values(field.key(), 1)?)) {
            hidden.insert(field.key().to_owned());
        }
    }
    Ok(hidden)
}

/// Returns whether all publishers in a table are municipalities.
pub(crate) fn is_municipal(source: &CombinedTable) -> bool {
    !source.sources.is_empty()
        && source.sources.iter().all(|file| file.participant.organisation.is_municipality())
}

/// Returns the title of a column that the combined table adds.
pub(super) fn column_title(source: &CombinedTable, key: &str) -> Option<Words> {
    Some(match key {
        columns::PUBLISHER if is_municipal(source) => msg::MUNICIPALITY,
        columns::PUBLISHER => general::PUBLISHER,
        columns::AGENCY => general::AGENCY,
        columns::DATASET => general::DATASET,
        columns::FILE => general::FILE,
        columns::ROW => msg::ROW_IN_FILE,
        columns::LATITUDE => msg::LATITUDE,
        columns::LONGITUDE => msg::LONGITUDE,
        columns::DEVIATIONS => msg::DEVIATIONS,
        columns::DUPLICATE => msg::DUPLICATE,
        _ => return None,
    })
}

/// Describes the filters on technical columns that the pages link to.
pub(super) fn condition(frame: &Frame, source: &CombinedTable, filter: &Filter) -> Option<String> {
    match (filter.column.as_str(), filter.comparison) {
        (columns::DEVIATIONS, Comparison::IsNotNull) => {
            Some(frame.text(msg::DEVIATING_ROWS).to_owned())
        }
        (columns::DUPLICATE, Comparison::Exact) if filter.value == "true" => {
            Some(frame.text(msg::DUPLICATES).to_owned())
        }
        (columns::DUPLICATE, Comparison::Exact) if filter.value == "false" => {
            Some(frame.text(msg::WITHOUT_DUPLICATES).to_owned())
        }
        (columns::DATASET, Comparison::Exact) => {
            let mut participants = source.sources.iter().map(|file| &file.participant);
            let participant = participants
                .find(|candidate| candidate.named.dataset.to_string() == filter.value)?;
            let (title, _) = frame.language.choose_text(&participant.title)?;
            Some(format!("{} = {}", frame.text(general::DATASET), truncate(title)))
        }
        _ => None,
    }
}

/// Adapts a table's warnings to its pages, which show missing rows and licences in places of their
/// own.
pub(crate) fn page_warnings(mut warnings: Vec<Warning>, is_figure: bool) -> Vec<Warning> {
    const SHOWN_ELSEWHERE: [WarningCode; 5] = [
        WarningCode::Partial,
        WarningCode::NotShared,
        WarningCode::LinkedOnly,
        WarningCode::SeveralLicences,
        WarningCode::NoLicence,
    ];
    warnings.retain(|warning| {
        // A list of rows marks its duplicates, but a figure does not.
        let is_marked_in_rows = !is_figure && warning.is(WarningCode::Duplicates);
        !warning.is_any_of(&SHOWN_ELSEWHERE) && !is_marked_in_rows
    });
    warnings
}

/// Adds the columns that [`Origin::read`] needs to those of a query, and returns their number.
pub(super) fn add_origin(table: &OpenTable, selected: &mut Vec<String>) -> usize {
    let before = selected.len();
    for name in [columns::ROW, columns::DEVIATIONS, columns::DUPLICATE] {
        if table.field(name).is_some() && selected.iter().all(|column| column != name) {
            selected.push(name.to_owned());
        }
    }
    selected.len() - before
}

/// Returns the URL of an included table on its dataset's page, from a row that is counted from 1.
pub(crate) fn source_link(frame: &Frame, file: &IncludedFile, row: u64) -> String {
    let table = file.table.to_string();
    let edition = file.edition.to_string();
    let after = row.saturating_sub(1).to_string();
    let mut pairs = vec![("lang", frame.language.tag()), ("_file", file.file.as_str())];
    if file.table > 0 {
        pairs.push(("_table", &table));
    }
    pairs.push(("_edition", &edition));
    if row > 1 {
        pairs.push(("_after", &after));
    }
    let path = format!("/dataset/{}/table", file.participant.named.dataset);
    format!("{}#rows", url::with_query(&path, pairs))
}

/// The source of a row, and its marks.
pub(super) struct Origin {
    file: Option<IncludedFile>,
    /// The row's position in that file's table, from 1.
    row: u64,
    deviations: Vec<Deviation>,
    is_duplicate: bool,
}

impl Origin {
    /// Reads the origin of a row in a batch.
    pub(super) fn read(source: &CombinedTable, batch: &Batch, row: usize) -> Self {
        let cell = |name: &str| batch.table().column(name).map_or("", |column| column.value(row));
        // A file may have several tables, so its name does not identify the one that a row is from.
        let place = batch.places().get(row).map_or(u64::MAX, |place| u64::from(*place));
        let mut rows_so_far = 0;
        let file = source.sources.iter().find(|file| {
            rows_so_far += file.report.rows;
            place < rows_so_far
        });

        // The cell is a list of `column: code`, so each item is searched for with its separators.
        let deviation_list = format!("; {};", cell(columns::DEVIATIONS));
        let is_marked = |deviation: &&Deviation| {
            deviation_list.contains(&format!("; {}: {};", deviation.column, deviation.code))
        };
        let reported = file.into_iter().flat_map(|file| &file.report.deviations);
        Self {
            file: file.cloned(),
            row: cell(columns::ROW).parse().unwrap_or(1),
            deviations: reported.filter(is_marked).cloned().collect(),
            is_duplicate: cell(columns::DUPLICATE) == "true",
        }
    }

    /// Shows a cell of the row, with the reasons why it deviates from the specification. If it
    /// has none, it is shown like a cell of any table, and only then does `is_odd` mark it.
    pub(super) fn cell(&self, frame: &Frame, field: &Field, text: &str, is_odd: bool) -> Html {
        let about_field = self.deviations.iter().filter(|deviation| is_about(deviation, field));
        let reasons: Vec<&str> =
            about_field.map(|deviation| frame.text(msg::deviation(&deviation.code))).collect();
        html! {
            @if reasons.is_empty() {
                (reading::cell(frame, text, is_odd))
            } @else {
                @if !text.trim().is_empty() { mark.odd { (text) } " " }
                small.reason { span aria-hidden="true" { "†\u{a0}" } (reasons.join(", ")) }
            }
        }
    }

    /// Links to the row in its file, and shows the marks that no cell among `shown_fields` has.
    pub(super) fn source(&self, frame: &Frame, shown_fields: &[Field]) -> Html {
        let in_hidden_columns = self
            .deviations
            .iter()
            .filter(|deviation| !shown_fields.iter().any(|field| is_about(deviation, field)));
        html! {
            @if let Some(file) = &self.file {
                " "
                a.origin href=(source_link(frame, file, self.row)) rel="nofollow" {
                    (frame.text(msg::SOURCE))
                    span.hidden { ": " (truncate(&file.file)) ", " (frame.text(general::ROW)) " " (self.row) }
                }
            }
            @if self.is_duplicate {
                " " small.reason { span aria-hidden="true" { "‡\u{a0}" } (frame.text(msg::DUPLICATE)) }
            }
            @for deviation in in_hidden_columns {
                " "
                small.reason {
                    span aria-hidden="true" { "†\u{a0}" }
                    (truncate(&deviation.column)) ": " (frame.text(msg::deviation(&deviation.code)))
                }
            }
        }
    }
}

fn is_about(deviation: &Deviation, field: &Field) -> bool {
    deviation.column == field.column().name()
}

/// Explains the marks on a page of rows, and names the columns that are left out.
pub(super) fn legend(frame: &Frame, sheet: &TableView, origins: &[Origin]) -> Html {
    let explain = |deviation: &Deviation| {
        (sheet.label(&deviation.column), reading::message(frame, &deviation.message))
    };
    let explanations: BTreeSet<(String, String)> =
        origins.iter().flat_map(|origin| &origin.deviations).map(explain).collect();
    let empty_columns = sheet.empty_fields().take(COLUMNS_SHOWN).map(|field| sheet.title(field));
    let empty_columns: Vec<String> = empty_columns.collect();
    html! {
        @if !explanations.is_empty() {
            details.remarks.rests {
                summary { "† " (frame.text(msg::MARKS)) }
                ul { @for (column, message) in explanations.iter().take(LEGEND_MAX) {
                    li { strong { (column) } ": " (message) }
                } }
            }
        }
        @if origins.iter().any(|origin| origin.is_duplicate) {
            p.quiet.rests { "‡ " (frame.text(msg::DUPLICATE_TEXT)) }
        }
        @if !origins.is_empty() && !empty_columns.is_empty() {
            p.quiet.rests { (frame.text(msg::EMPTY_COLUMNS)) " " (empty_columns.join(", ")) "." }
        }
    }
}
