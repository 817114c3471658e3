//! The spreadsheet of the review: its sheets, the controls above each column, and its rows.
//!
//! Invariant: its buttons lead to every cell of every sheet, and only geometries are shortened.

use dela_tables::{
    Comparison, Filter, Kind, Query, QueryError, Request, Table, TableFile, mask_identity_numbers,
};
use maud::{Html, html};

use super::form::Form;
use super::sheets::{self, COLUMNS_PER_PAGE, Sheet, SheetColumn};
use super::view::View;
use super::{columns, outside, values};
use crate::admin::waiting::WaitingFile;
use crate::components::html_source::HtmlSource as _;
use crate::i18n::admin::form::PUBLISH;
use crate::i18n::files::{NEXT, PREVIOUS};
use crate::i18n::{general, review as msg};
use crate::public::dataset::{files, reading};
use crate::public::table::{number, truncate};

/// The most cells on a page, which keeps it below 100 kB, and the least and the most rows. The
/// controls of a column take as much room as thirty cells.
const CELLS_MAX: usize = 1_700;
const CONTROLS_AS_CELLS: usize = 30;
const ROWS_MIN: usize = 12;
const ROWS_MAX: usize = 200;

/// How many distinct values of a column are searched for its first identity number.
const VALUES_SEARCHED: usize = 200_000;

/// The id of the first marked cell on a page.
pub(super) const FIRST_MARK: &str = "first-mark";

fn may_be_identity_number(value: &str) -> bool {
    mask_identity_numbers(value) != value
}

/// Returns the view that begins with the first row of a privacy finding. Reads the disk.
pub(super) fn locate(file: &WaitingFile, finding: usize) -> Option<View> {
    let finding = file.read.contents.findings.get(finding)?;
    let key = finding.column.as_ref()?;
    let sheets = sheets::all(file);
    let sheet_position = sheets.iter().position(|sheet| sheet.table == Some(finding.table))?;
    let table = file.read.table_file(finding.table).ok()??;
    let table_column = table.fields().iter().position(|field| field.key() == key);
    let from = sheets
        .get(sheet_position)?
        .columns
        .iter()
        .position(|column| column.place == table_column)?;

    let after = first_row_with_identity_number(&table, key).unwrap_or_default() as usize;
    Some(View { after, from, ..View::of_sheet(sheet_position) })
}

fn first_row_with_identity_number(table: &TableFile, column: &str) -> Option<u32> {
    let values = table.values(column, VALUES_SEARCHED).ok()?;
    let value = values.into_iter().find(|value| may_be_identity_number(value))?;
    let filters = vec![Filter { column: column.to_owned(), comparison: Comparison::Exact, value }];
    let request = Request::from(Query { filters, limit: 1, ..Query::default() });
    let batch = table.run(&request).ok()?.next_batch().ok().flatten()?;
    batch.places().first().copied()
}

/// Shows the sheets, and the one in view. Reads the disk.
pub(super) fn show(form: &Form<'_>) -> Html {
    let Some(sheet) = form.sheet() else { return html! {} };
    html! {
        div #sheet tabindex="-1" {
            @if form.is_editable() { input type="hidden" name=(sheets::HAS_TICKS) value="yes"; }
            @if form.file.has_lost_authors() { p.quiet.rests { (form.text(msg::AUTHORS_REMOVED)) } }
            (tabs(form))
            @if !sheet.is_ticked {
                p { (form.text(msg::SHEET_LEFT_OUT)) }
            } @else {
                (outside::show(form))
                (column_pages(form, sheet))
                @match page_of_rows(form, sheet) {
                    Ok(grid) => (grid),
                    Err(_) => {
                        p.errors role="alert" { (form.text(msg::ROWS_UNREADABLE)) }
                        (grid_table(form, sheet, &html! {}))
                    },
                }
            }
        }
    }
}

/// Lists the sheets of a file that has several, each with its tick and the columns that it makes public.
fn tabs(form: &Form<'_>) -> Html {
    html! {
        @if form.sheets.len() > 1 {
            fieldset.sheets {
                legend { (form.text(msg::SHEETS)) }
                @for (position, sheet) in form.sheets.iter().enumerate() {
                    @let name = sheet.label(position);
                    @let is_current = position == form.view.sheet;
                    div.current[is_current] {
                        @if form.is_editable() {
                            input type="checkbox" name=(sheets::sheet_tick(position)) value="yes"
                                aria-label={ (form.text(PUBLISH)) " " (name) } checked[sheet.is_ticked];
                        }
                        @if is_current { strong aria-current="true" { (name) } }
                        @else { (form.link(View::of_sheet(position), &name)) }
                        @if sheet.is_ticked && !is_current { small.quiet { (public_columns(form, position, sheet)) } }
                    }
                }
            }
        }
    }
}

/// Names the columns of a sheet that will be public, or an earlier sheet that has the same.
fn public_columns(form: &Form<'_>, position: usize, sheet: &Sheet) -> String {
    fn headers(sheet: &Sheet) -> Vec<&str> {
        sheet
            .columns
            .iter()
            .filter(|column| column.is_ticked)
            .map(|column| column.header.as_str())
            .collect()
    }
    let public_headers = headers(sheet);
    let mut earlier = form.sheets.iter().enumerate().take(position);
    if let Some((earlier_position, same)) =
        earlier.find(|(_, other)| other.is_ticked && headers(other) == public_headers)
    {
        return format!("{} {}", form.text(msg::SAME_COLUMNS_AS), same.label(earlier_position));
    }
    let mut names: Vec<String> =
        public_headers.iter().take(COLUMNS_PER_PAGE).map(|name| truncate(name)).collect();
    if public_headers.len() > COLUMNS_PER_PAGE {
        names.push(format!("+{}", public_headers.len() - COLUMNS_PER_PAGE));
    }
    names.join(", ")
}

/// Leads to the other columns of a sheet that is too wide for one page.
fn column_pages(form: &Form<'_>, sheet: &Sheet) -> Html {
    let count = sheet.columns.len();
    let shown = sheet.shown(form.view);
    html! {
        @if count > COLUMNS_PER_PAGE {
            p.warning.tags {
                (form.text(msg::MORE_COLUMNS))
                @for from in (0..count).step_by(COLUMNS_PER_PAGE) {
                    @let label = format!("{}–{}", from + 1, count.min(from + COLUMNS_PER_PAGE));
                    @if from == shown.start { strong aria-current="true" { (label) } }
                    @else { (form.link(View { from, ..form.view }, &label)) }
                }
            }
        }
    }
}

fn shown_columns<'s>(
    form: &Form<'_>,
    sheet: &'s Sheet,
) -> impl Iterator<Item = (usize, &'s SheetColumn)> + use<'s> {
    sheet.shown(form.view).filter_map(|position| Some((position, sheet.columns.get(position)?)))
}

/// Returns whether the privacy check has found identity numbers in a column.
fn has_finding(form: &Form<'_>, sheet: &Sheet, column: &SheetColumn) -> bool {
    let stated = column.place.and_then(|place| form.schema()?.columns.get(place));
    let mut findings = form.file.read.contents.findings.iter();
    stated.is_some_and(|stated| {
        findings.any(|finding| {
            Some(finding.table) == sheet.table && finding.column.as_ref() == Some(&stated.name)
        })
    })
}

fn page_of_rows(form: &Form<'_>, sheet: &Sheet) -> Result<Html, QueryError> {
    let Some(stored) = form.table else { return Ok(grid_table(form, sheet, &html! {})) };
    // A page has a budget of cells, so a wide sheet shows fewer rows.
    let rows_in_budget = CELLS_MAX / sheet.shown(form.view).len().max(1);
    let limit = rows_in_budget.saturating_sub(CONTROLS_AS_CELLS).clamp(ROWS_MIN, ROWS_MAX);
    let filled_field = form.view.filled.and_then(|place| stored.fields().get(place));
    let query = filled_field.map_or_default(values::rows_with_value);
    let after = form.view.after.min(stored.rows());

    let mut cursor = stored.run(&Request::from(Query { after, limit, ..query }))?;
    let batch = cursor.next_batch()?;
    let end = after + batch.as_ref().map_or(0, |batch| batch.places().len());
    let total = cursor.total();

    let body =
        batch.map_or_default(|batch| body_rows(form, sheet, stored, batch.table(), batch.places()));
    let frame = form.ui.frame;
    let page_link = |after, label| form.link(View { after, ..form.view }, &form.text(label));

    Ok(html! {
        (grid_table(form, sheet, &body))
        p.pages {
            @if after > limit { (page_link(0, msg::FIRST_PAGE)) }
            @if after > 0 { (page_link(after.saturating_sub(limit), PREVIOUS)) }
            span {
                @if end > after { (number(frame, after + 1)) "–" (number(frame, end)) " " (form.text(general::OF)) " " }
                (files::rows(frame, total as u64))
                @if let Some(field) = filled_field { " " (form.text(msg::WITH_VALUE_IN)) " " (truncate(field.key())) }
            }
            @if end < total { (page_link(end, NEXT)) }
            @if end + limit < total { (page_link(total - limit, msg::LAST_PAGE)) }
            @if filled_field.is_some() { (form.link(View { filled: None, after: 0, ..form.view }, &form.text(msg::ALL_ROWS))) }
        }
        @if body.source().contains("class=\"odd\"") { (reading::odd_legend(frame)) }
    })
}

fn grid_table(form: &Form<'_>, sheet: &Sheet, body: &Html) -> Html {
    let controls = |column: &SheetColumn| {
        let place = column.place?;
        if form.is_editable() { columns::controls(form, place) } else { None }
    };
    let shown: Vec<_> = shown_columns(form, sheet)
        .map(|(position, column)| (position, column, controls(column)))
        .collect();

    html! {
        a.skip-part href="#after-sheet" { (form.text(msg::SKIP)) }
        div.rows.grid role="region" tabindex="0" aria-label=(form.file.name()) {
            table {
                thead {
                    tr {
                        th scope="col" { (form.text(msg::ROW_NUMBER)) }
                        @for (position, column, controls) in &shown {
                            (column_heading(form, sheet, *position, column, controls.as_ref()))
                        }
                    }
                    @if form.is_editable() { tr.kinds {
                        td {}
                        @for (_, column, controls) in &shown { td {
                            @if let Some(controls) = controls { (controls.reading) }
                            @else if !column.is_ticked { (form.text(msg::LEFT_OUT)) }
                        } }
                    } }
                }
                tbody { (body) }
            }
        }
        span #after-sheet tabindex="-1" {}
    }
}

fn column_heading(
    form: &Form<'_>,
    sheet: &Sheet,
    position: usize,
    column: &SheetColumn,
    controls: Option<&columns::Controls>,
) -> Html {
    let name = truncate(&column.header);
    html! {
        th class=[has_finding(form, sheet, column).then_some("finding")] scope="col" {
            @if form.is_editable() { label {
                input type="checkbox" name=(sheets::column_tick(position)) value=(name)
                    checked[column.is_ticked];
                (form.text(PUBLISH)) span.hidden { " " (name) }
            } }
            @match controls {
                Some(controls) => (controls.name),
                None => strong { (name) },
            }
        }
    }
}

/// Shows rows as the file has them, each with its number in the table.
fn body_rows(
    form: &Form<'_>,
    sheet: &Sheet,
    stored: &TableFile,
    batch: &Table,
    places: &[u32],
) -> Html {
    let frame = form.ui.frame;
    let columns: Vec<_> = shown_columns(form, sheet)
        .map(|(_, column)| {
            let cells = batch.columns().get(column.place?)?;
            let typed_column = stored.fields().get(column.place?)?.column();
            Some((cells, typed_column, has_finding(form, sheet, column)))
        })
        .collect();

    // Only the first marked cell gets the anchor, because an id must be unique.
    let mut first_mark = Some(FIRST_MARK);
    html! {
        @for (row, place) in places.iter().enumerate() { tr {
            th scope="row" { (number(frame, *place as usize + 1)) }
            @for column in &columns {
                @if let Some((cells, typed_column, has_finding)) = column {
                    @let value = cells.value(row);
                    td class=[(typed_column.kind() == Kind::Number).then_some("amount")] {
                        @if *has_finding && may_be_identity_number(value) {
                            mark.finding id=[first_mark.take()] {
                                (value) span.hidden { " (" (form.text(msg::IDENTITY_NUMBER)) ")" }
                            }
                        } @else if typed_column.kind() == Kind::Geometry {
                            (truncate(value))
                        } @else {
                            (reading::cell(frame, value, typed_column.is_odd(value)))
                        }
                    }
                } @else {
                    td.left-out {}
                }
            }
        } }
    }
}
