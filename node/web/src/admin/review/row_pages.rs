//! The pages on which a publisher reads every row of a file under review.
//!
//! Invariant: following "Next" shows every cell of a table in full, without JavaScript.

use dela_tables::{Cursor, Kind, Query, QueryError, Request, Table, TableFile};
use maud::{Markup, html};

use super::layout::table_name;
use super::{PATH, back, values};
use crate::admin::AdminUi;
use crate::admin::auth::SignedIn;
use crate::admin::files::Chosen;
use crate::admin::waiting::WaitingFile;
use crate::components::data_table::{Cell, Column, DataTable, Flow};
use crate::i18n::files::{NEXT, PREVIOUS};
use crate::i18n::{general, review as msg};
use crate::public::dataset::reading;
use crate::public::table::{cut, kind_name, number};

/// The most rows on a page. Very wide or long rows make it fewer.
const ROWS_PER_PAGE: usize = 100;

/// Which rows a page shows.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct RowPage {
    table: usize,
    /// The column in which the rows must have a value.
    filled: Option<usize>,
    /// How many rows are skipped.
    after: usize,
}

impl RowPage {
    /// Reads the parameters of a request, if it asks for rows.
    pub(super) fn from_query(signed: &SignedIn) -> Option<Self> {
        let number = |name| signed.param(name).parse::<usize>().ok();
        let after = number("after").unwrap_or_default();
        Some(Self { table: number("rows")?, filled: number("filled"), after })
    }
}

/// Returns the URL of a page.
pub(super) fn path(ui: &AdminUi<'_>, target: Chosen<'_>, place: RowPage) -> String {
    let after = Some(place.after).filter(|after| *after > 0);
    let numbers = [("rows", Some(place.table)), ("filled", place.filled), ("after", after)];
    let numbers: Vec<_> =
        numbers.into_iter().filter_map(|(name, it)| Some((name, it?.to_string()))).collect();
    let numbers = numbers.iter().map(|(name, number)| (*name, number.as_str()));
    ui.path_with(PATH, [target.pair()].into_iter().chain(numbers))
}

/// Returns the page. Reads the disk.
pub(super) fn page(
    ui: &AdminUi<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
    place: RowPage,
) -> Markup {
    let table = file.read.table_file(place.table).ok().flatten();
    let shown = table.and_then(|table| listing(ui, target, file, &table, place).ok());
    let main = html! {
        h1 { (ui.text(msg::READ_ALL)) }
        p { (file.name()) }
        @if file.schemas.len() > 1 {
            nav aria-label=(ui.text(general::SHEETS)) { p.tags { @for table in 0..file.schemas.len() {
                @let first = RowPage { table, ..RowPage::default() };
                (choice(&table_name(ui.frame, file, table), &path(ui, target, first), table == place.table))
            } } }
        }
        @if let Some(shown) = shown { (shown) }
        @else { p.errors role="alert" { (ui.text(msg::ROWS_UNREADABLE)) } }
        p.buttons { a.button href=(back(ui, target)) { (ui.text(msg::BACK_TO_REVIEW)) } }
    };
    ui.around(ui.text(msg::READ_ALL), "/share/datasets", &main)
}

fn choice(name: &str, path: &str, is_current: bool) -> Markup {
    html! {
        @if is_current { strong aria-current="true" { (name) } } @else { a href=(path) { (name) } }
        " "
    }
}

fn listing(
    ui: &AdminUi<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
    table: &TableFile,
    place: RowPage,
) -> Result<Markup, QueryError> {
    let field = place.filled.and_then(|index| table.fields().get(index));
    let query = field.map(values::filled).unwrap_or_default();
    let after = place.after.min(table.rows());
    let mut cursor = table.run(&Request::from(Query { after, limit: ROWS_PER_PAGE, ..query }))?;
    let batch = cursor.next_batch()?;
    let (end, total) = (after + batch.as_ref().map_or(0, |it| it.places().len()), cursor.total());
    let notable = values::notable(file, place.table, table)?;
    let filtered = |filled| path(ui, target, RowPage { filled, after: 0, ..place });
    let from = |after| path(ui, target, RowPage { after, ..place });
    let frame = ui.frame;
    Ok(html! {
        @if !notable.is_empty() {
            p.tags {
                (choice(ui.text(msg::ALL_ROWS), &filtered(None), field.is_none()))
                span.quiet { (ui.text(msg::ONLY_FILLED)) } " "
                @for column in &notable {
                    (choice(&cut(column.field.key()), &filtered(Some(column.index)), place.filled == Some(column.index)))
                }
            }
        }
        @if let Some(batch) = &batch { (rows(ui, &cursor, batch.table(), batch.places())) }
        nav.pages aria-label=(ui.text(msg::ALL_ROWS)) {
            @if after > 0 {
                a.button.second rel="prev" href=(from(after.saturating_sub(ROWS_PER_PAGE))) { (ui.text(PREVIOUS)) }
            }
            @if end > after {
                span { (number(frame, after + 1)) "–" (number(frame, end)) " " (ui.text(general::OF)) " " (number(frame, total)) }
            }
            @if end < total { a.button.second rel="next" href=(from(end)) { (ui.text(NEXT)) } }
        }
        (reading::remarks(frame, table.outline()))
    })
}

/// Shows rows as the file has them, each with its number in the table.
fn rows(ui: &AdminUi<'_>, cursor: &Cursor, batch: &Table, places: &[u32]) -> Markup {
    let flow = |kind: Kind| Flow::of_kind(kind_name(kind));
    let fields = cursor.fields().iter();
    let columns = fields.map(|it| Column::new(it.key().to_owned(), flow(it.column().kind())));
    let numbers = Column::new(ui.text(msg::ROW_NUMBER).to_owned(), Flow::Amount);
    let row = |(at, place): (usize, &u32)| -> Vec<Cell> {
        let number = Cell::plain(number(ui.frame, *place as usize + 1)).heading();
        [number].into_iter().chain(batch.row(at).map(|it| Cell::plain(it.to_owned()))).collect()
    };
    let (columns, rows) =
        ([numbers].into_iter().chain(columns), places.iter().enumerate().map(row));
    DataTable::new(ui.text(msg::ALL_ROWS), columns.collect(), rows.collect()).show()
}
