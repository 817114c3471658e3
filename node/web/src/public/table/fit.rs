//! Chooses the columns that a table page shows on each width of screen. A row opens to show the rest.
//!
//! Invariant: the columns keep the order of the file, and the one that the rows are sorted by is shown.

use dela_tables::{Comparison, Field, Kind, Role};

use super::amounts::{PAYEES, is_tax, summed};
use super::column_chooser::has_choice;
use super::listing::Listing;
use super::sheet::TableView;
use crate::components::data_table::Screen;

/// The number of columns that fit each width.
const FITTING: [(usize, Screen); 3] =
    [(3, Screen::Phone), (5, Screen::Tablet), (8, Screen::Laptop)];

/// Returns whether a heading has one of some words in lower case, which spaces separate.
pub(super) fn has_word(heading: &str, words: &str) -> bool {
    let heading = heading.to_lowercase();
    let mut heading_words = heading.split(|character: char| !character.is_alphanumeric());
    heading_words.any(|word| words.split(' ').any(|wanted| wanted == word))
}

/// Returns whether a heading is that of identifiers, coordinates or dates of editing.
pub(crate) fn is_technical(heading: &str) -> bool {
    let words = "id fid objectid uuid source x y lat lon latitud longitud latitude longitude uppdaterad updated";
    has_word(heading, words)
}

/// Returns whether a heading is that of the rows' names.
pub(crate) fn is_name(heading: &str) -> bool {
    heading.to_lowercase().ends_with("namn")
        || has_word(heading, "name titel title")
        || has_word(heading, PAYEES)
}

/// Returns the narrowest screen that shows each column of a listing, or `None` if only an opened row has
/// it. Returns nothing if all columns are to be shown.
pub(super) fn screens(sheet: &TableView, listing: &Listing) -> Option<Vec<Option<Screen>>> {
    let is_chosen = has_choice(sheet) || sheet.table.sql().is_some();
    if sheet.chart.is_wide() || is_chosen || listing.request.is_grouped() {
        return None;
    }
    let mut screens = vec![None; listing.fields.len()];
    for (rank, column) in columns_by_importance(sheet, listing).into_iter().enumerate() {
        let fitting = FITTING.iter().find(|(count, _)| rank < *count);
        if let Some(screen) = screens.get_mut(column) {
            *screen = fitting.map(|(_, screen)| *screen);
        }
    }
    Some(screens)
}

/// Returns the positions of the columns, the most telling first.
fn columns_by_importance(sheet: &TableView, listing: &Listing) -> Vec<usize> {
    let fields = &listing.fields;
    let is_dull = |index, field: &Field| is_uninformative(sheet, listing, index, field);
    let is_code = |index, field: &Field| has_codes(listing, index, field);

    let first_informative = |is_wanted: &dyn Fn(&Field) -> bool| {
        fields.iter().enumerate().position(|(index, field)| {
            is_wanted(field) && !is_dull(index, field) && !is_code(index, field)
        })
    };
    let is_text = |field: &Field| field.column().kind() == Kind::Text;
    let is_measure = |field: &Field| field.role() == Role::Measure && !is_tax(field.key());
    let amount = summed(sheet, fields).first().map(|field| field.key());

    let sorted_column = fields.iter().position(|field| listing.descends(field).is_some());
    // The first column of a combined table has the publisher, and the link to the row's source.
    let publisher_column = (!listing.origins.is_empty()).then_some(0);
    let amount_column = fields
        .iter()
        .position(|field| Some(field.key()) == amount)
        .or_else(|| first_informative(&is_measure));
    let name_column = first_informative(&|field| is_text(field) && is_name(&sheet.title(field)))
        .or_else(|| first_informative(&is_text));
    let time_column = first_informative(&Field::is_time);
    let leading = [sorted_column, publisher_column, amount_column, name_column, time_column];

    // The leading columns come first, and codes and uninformative columns last.
    let rank = |(index, field): (usize, &Field)| {
        let place = leading.iter().position(|leader| *leader == Some(index));
        (place.unwrap_or(leading.len()), is_dull(index, field), is_code(index, field), index)
    };
    let mut ranks: Vec<_> = fields.iter().enumerate().map(rank).collect();
    ranks.sort_unstable();
    ranks.into_iter().map(|(.., index)| index).collect()
}

fn listed_texts(listing: &Listing, column: usize) -> impl Iterator<Item = &str> {
    listing.rows.iter().filter_map(move |row| Some(row.get(column)?.text.trim()))
}

fn has_codes(listing: &Listing, index: usize, field: &Field) -> bool {
    match field.column().kind() {
        // Invoice numbers such as `D1201` are read as text.
        Kind::Text => listed_texts(listing, index)
            .all(|text| !text.contains(' ') && text.contains(char::is_numeric)),
        kind => kind == Kind::Code,
    }
}

/// Returns whether a column does little to tell the listed rows apart.
fn is_uninformative(sheet: &TableView, listing: &Listing, index: usize, field: &Field) -> bool {
    let kind = field.column().kind();
    let has_exact_filter = listing
        .request
        .query
        .filters
        .iter()
        .any(|filter| filter.comparison == Comparison::Exact && filter.column == field.key());
    let is_fixed_by_filter = has_exact_filter && listing.total > 1 && kind != Kind::Date;
    let is_constant = field.distinct() == 1 && sheet.table.rows() > 1;

    listed_texts(listing, index).all(str::is_empty)
        || is_fixed_by_filter
        || is_constant
        || kind == Kind::Geometry
        || is_technical(field.key())
}
