//! The pages on which a publisher reads every row of a file under review.
//!
//! Invariant: following "Next" shows every cell of a table in full, without JavaScript.

use dela_tables::{Cursor, Kind, Query, QueryError, Request, Table, TableFile};
use maud::{Markup, html};

use super::layout::table_name;
use super::{PATH, back, values};
use crate::admin::FormPage;
use crate::admin::auth::SignedIn;
use crate::admin::files::Chosen;
use crate::admin::waiting::WaitingFile;
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::i18n::files::{NEXT, OF, PREVIOUS};
use crate::i18n::review as say;
use crate::public::dataset::reading;
use crate::public::table::{cut, kind_name, number};

/// The most rows on a page. Very wide or long rows make it fewer.
const ROWS_PER_PAGE: usize = 100;

/// Which rows a page shows.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Place {
    table: usize,
    /// The column in which the rows must have a value.
    filled: Option<usize>,
    /// How many rows are skipped.
    after: usize,
}

impl Place {
    /// Reads the parameters of a request, if it asks for rows.
    pub(super) fn asked(signed: &SignedIn) -> Option<Self> {
        let number = |name| signed.asked(name).parse::<usize>().ok();
        let after = number("after").unwrap_or_default();
        Some(Self { table: number("rows")?, filled: number("filled"), after })
    }
}

/// Returns the URL of a page.
pub(super) fn path(sheet: &FormPage<'_>, target: Chosen<'_>, place: Place) -> String {
    let after = Some(place.after).filter(|after| *after > 0);
    let numbers = [("rows", Some(place.table)), ("filled", place.filled), ("after", after)];
    let numbers: Vec<_> =
        numbers.into_iter().filter_map(|(name, it)| Some((name, it?.to_string()))).collect();
    let numbers = numbers.iter().map(|(name, number)| (*name, number.as_str()));
    sheet.path_with(PATH, [target.pair()].into_iter().chain(numbers))
}

/// Returns the page. Reads the disk.
pub(super) fn page(
    sheet: &FormPage<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
    place: Place,
) -> Markup {
    let table = file.read.table_file(place.table).ok().flatten();
    let shown = table.and_then(|table| listing(sheet, target, file, &table, place).ok());
    let main = html! {
        h1 { (sheet.text(say::READ_ALL)) }
        p { (file.name()) }
        @if file.schemas.len() > 1 {
            nav aria-label=(sheet.text(say::TABLES)) { p.tags { @for table in 0..file.schemas.len() {
                @let first = Place { table, ..Place::default() };
                (choice(&table_name(sheet.frame, file, table), &path(sheet, target, first), table == place.table))
            } } }
        }
        @if let Some(shown) = shown { (shown) }
        @else { p.errors role="alert" { (sheet.text(say::ROWS_UNREADABLE)) } }
        p.buttons { a.button href=(back(sheet, target)) { (sheet.text(say::BACK_TO_REVIEW)) } }
    };
    sheet.around(sheet.text(say::READ_ALL), "/share/datasets", &main)
}

fn choice(name: &str, path: &str, is_current: bool) -> Markup {
    html! {
        @if is_current { strong aria-current="true" { (name) } } @else { a href=(path) { (name) } }
        " "
    }
}

fn listing(
    sheet: &FormPage<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
    table: &TableFile,
    place: Place,
) -> Result<Markup, QueryError> {
    let field = place.filled.and_then(|index| table.fields().get(index));
    let query = field.map(values::filled).unwrap_or_default();
    let after = place.after.min(table.rows());
    let mut cursor = table.run(&Request::from(Query { after, limit: ROWS_PER_PAGE, ..query }))?;
    let batch = cursor.next_batch()?;
    let (end, total) = (after + batch.as_ref().map_or(0, |it| it.places().len()), cursor.total());
    let notable = values::notable(file, place.table, table)?;
    let filtered = |filled| path(sheet, target, Place { filled, after: 0, ..place });
    let from = |after| path(sheet, target, Place { after, ..place });
    let frame = sheet.frame;
    Ok(html! {
        @if !notable.is_empty() {
            p.tags {
                (choice(sheet.text(say::ALL_ROWS), &filtered(None), field.is_none()))
                span.quiet { (sheet.text(say::ONLY_FILLED)) } " "
                @for column in &notable {
                    (choice(&cut(column.field.key()), &filtered(Some(column.index)), place.filled == Some(column.index)))
                }
            }
        }
        @if let Some(batch) = &batch { (rows(sheet, &cursor, batch.table(), batch.places())) }
        nav.pages aria-label=(sheet.text(say::ALL_ROWS)) {
            @if after > 0 {
                a.button.second rel="prev" href=(from(after.saturating_sub(ROWS_PER_PAGE))) { (sheet.text(PREVIOUS)) }
            }
            @if end > after {
                span { (number(frame, after + 1)) "–" (number(frame, end)) " " (sheet.text(OF)) " " (number(frame, total)) }
            }
            @if end < total { a.button.second rel="next" href=(from(end)) { (sheet.text(NEXT)) } }
        }
        (reading::remarks(frame, table.outline()))
    })
}

/// Shows rows as the file has them, each with its number in the table.
fn rows(sheet: &FormPage<'_>, cursor: &Cursor, batch: &Table, places: &[u32]) -> Markup {
    let flow = |kind: Kind| Flow::of_kind(kind_name(kind));
    let fields = cursor.fields().iter();
    let columns = fields.map(|it| Column::new(it.key().to_owned(), flow(it.column().kind())));
    let numbers = Column::new(sheet.text(say::ROW_NUMBER).to_owned(), Flow::Amount);
    let row = |(at, place): (usize, &u32)| -> Vec<Cell> {
        let number = Cell::plain(number(sheet.frame, *place as usize + 1)).heading();
        [number].into_iter().chain(batch.row(at).map(|it| Cell::plain(it.to_owned()))).collect()
    };
    let (columns, rows) =
        ([numbers].into_iter().chain(columns), places.iter().enumerate().map(row));
    DataTable::new(sheet.text(say::ALL_ROWS), columns.collect(), rows.collect()).show()
}
