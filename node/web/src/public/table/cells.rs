//! The rows or groups of a table page, below headings that sort them.
//!
//! Invariant: counts, sums, minimums and maximums have all their digits. Only averages, ratios
//! and the quotients of SQL are rounded, and the page states that.

use dela_catalogue::language::Words;
use dela_tables::{Field, Function, Role, ValueType, export_type};
use maud::{Html, html};

use super::listing::{self, Listing};
use super::sheet::{THEN_ORDER, THEN_SORT, TableView, is_sort};
use super::{column_chooser, combined, cut, fit, grouping, kind_name, opened};
use crate::components::aggregate::{self, plain_number};
use crate::components::chart::amount;
use crate::components::data_table::{Cell, Column, DataTable, Flow, Screen};
use crate::components::layout::Frame;
use crate::i18n::language::Language;
use crate::i18n::reading::EMPTY;
use crate::i18n::{general, groups, sql, table as words};
use crate::public::dataset::decimals::localised;
use crate::public::dataset::reading;

/// The most decimals of an average. Smaller ones are shown in full.
const DECIMALS_MAX: usize = 12;

/// Shows a page of rows or groups, with odd cells marked. `options` are links above them.
pub(super) fn table(frame: &Frame, sheet: &TableView, listing: &Listing, options: &Html) -> Html {
    let is_grouped = listing.request.is_grouped();
    let links: Vec<_> =
        listing.rows.iter().map(|row| grouping::link_to_rows(frame, sheet, listing, row)).collect();
    // Each column gets the smallest screen that shows it, or `None` if it is left out.
    let fitted = fit::screens(sheet, listing);
    let screens = fitted.clone().unwrap_or_else(|| vec![Some(Screen::Phone); listing.fields.len()]);

    let headings = listing.fields.iter().zip(&screens).filter_map(|(field, screen)| {
        Some(heading(frame, sheet, listing, field).shown_from((*screen)?))
    });
    let mut columns: Vec<_> = headings.collect();
    let mut rows = Vec::new();
    for (number, link) in links.iter().enumerate() {
        let all = row(frame, sheet, listing, number, link.as_deref()).into_iter().zip(&screens);
        let mut cells: Vec<_> = all.filter_map(|(cell, screen)| screen.and(Some(cell))).collect();
        if !is_grouped {
            cells.push(Cell::new(opened::button(frame, sheet, listing.after + number)));
        }
        rows.push(cells);
    }
    if !is_grouped {
        columns.push(Column::new(html! { span.hidden { (frame.text(words::OPEN)) } }, Flow::Text));
    }

    let open_row = if is_grouped { None } else { sheet.open_row };
    let open = open_row.and_then(|open| {
        let number = open.checked_sub(listing.after)?;
        Some((number, opened::values(frame, sheet, listing, listing.rows.get(number)?)))
    });
    let mut shown = DataTable::new(sheet.name(), columns, rows).with_opened(open).show();
    if !is_grouped {
        shown = opened::form(frame, sheet, listing, &shown);
    }

    let mut aggregates = listing.fields.iter().filter_map(Field::aggregate);
    let has_average =
        aggregates.any(|aggregate| matches!(aggregate.function, Function::Avg | Function::Per));
    html! {
        @if links.iter().any(Option::is_some) { p.quiet.rests { (frame.text(groups::CHOOSE_GROUP)) } }
        div.row-options {
            (options)
            @if let Some(screens) = &fitted { (column_chooser::fitted(frame, sheet, screens)) }
        }
        div.groups[is_grouped].openable[!is_grouped].fitted[fitted.is_some()].combined[!listing.origins.is_empty()] #rows { (shown) }
        (combined::legend(frame, sheet, &listing.origins))
        @if listing.origins.is_empty() && listing.rows.iter().flatten().any(|cell| cell.is_odd) {
            (reading::odd_legend(frame))
        }
        @if has_average { p.quiet.rests { (frame.text(groups::ROUNDED)) } }
        @if listing.fields.iter().any(|field| is_quotient(sheet, field)) { p.quiet.rests { (frame.text(sql::ROUNDED)) } }
    }
}

/// Returns the cells of a row on the page. `link` leads to the rows of a group.
fn row(
    frame: &Frame,
    sheet: &TableView,
    listing: &Listing,
    number: usize,
    link: Option<&str>,
) -> Vec<Cell> {
    let linked = listing.fields.iter().position(|field| field.aggregate().is_none());
    let show = |(index, (field, cell)): (usize, (&Field, &listing::Cell))| {
        let text = match aggregate_text(sheet, field, &cell.text) {
            Some(text) => text,
            None if listing.request.is_grouped() && cell.text.trim().is_empty() => {
                if field.aggregate().is_some() { "–" } else { frame.text(EMPTY) }.to_owned()
            }
            None => cut(&sheet.decimals.show(
                field.key(),
                sheet.wording(field, &cell.text),
                cell.is_odd,
            )),
        };

        let value = reading::cell(frame, &text, cell.is_odd);
        if linked == Some(index)
            && let Some(link) = link
        {
            let content = html! {
                a href=(link) rel="nofollow" { span.hidden { (frame.text(groups::SHOW_ROWS)) " " } (value) }
            };
            Cell::new(content).heading()
        } else if let Some(origin) = listing.origins.get(number) {
            let content = html! {
                (origin.cell(frame, field, &text, cell.is_odd))
                @if index == 0 { (origin.source(frame, &listing.fields)) }
            };
            Cell::new(content)
        } else {
            Cell::new(value)
        }
    };

    let cells = listing.rows.get(number).into_iter().flatten();
    listing.fields.iter().zip(cells).enumerate().map(show).collect()
}

/// Shows the form that adds a second column to sort by, if the result is sorted by one.
pub(super) fn second_sort(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    let Some((first, _)) = &listing.request.query.sort else { return Html::default() };
    let option = |value: &str, text: Words| (value.to_owned(), frame.text(text).to_owned());
    let others = listing.fields.iter().filter(|field| field.key() != first);
    let others = others.map(|field| (field.key().to_owned(), column_name(sheet, field)));
    let keys: Vec<_> = [option("", groups::NOTHING_MORE)].into_iter().chain(others).collect();

    let second = listing.request.then_sort.first();
    let chosen = second.and_then(|(key, _)| keys.iter().find(|(offered, _)| offered == key));
    let orders = [option("", words::ASCENDING), option("desc", words::DESCENDING)];
    let order = orders.get(usize::from(second.is_some_and(|(_, descends)| *descends)));
    let kept = sheet.non_empty_pairs().chain(sheet.chart.pairs());

    html! {
        details.change open[second.is_some()] {
            summary { (frame.text(groups::THEN_SORT)) }
            form method="get" action=(format!("{}#rows", sheet.path())) {
                (sheet.hidden_fields(frame, kept.filter(|(name, _)| !name.starts_with(THEN_SORT))))
                (grouping::select(frame, (THEN_SORT, groups::THEN_SORT), &keys, chosen))
                (grouping::select(frame, (THEN_ORDER, words::ORDER), &orders, order))
                button.button type="submit" { (frame.text(words::SORT)) }
            }
        }
    }
}

fn column_name(sheet: &TableView, field: &Field) -> String {
    match field.aggregate() {
        Some(one) => aggregate::name(sheet.language, &sheet.table, one),
        None => sheet.title(field),
    }
}

fn is_quotient(sheet: &TableView, field: &Field) -> bool {
    sheet.table.sql().is_some() && export_type(field) == ValueType::Float
}

/// Formats the number in an aggregate's cell. Returns `None` for any other cell.
pub(crate) fn aggregate_text(sheet: &TableView, field: &Field, cell: &str) -> Option<String> {
    let language = sheet.language;
    if is_quotient(sheet, field) {
        return Some(rounded(language, &plain_number(field, cell)?));
    }
    let aggregate = field.aggregate()?;
    let number = plain_number(field, cell)?;
    let is_measure =
        || sheet.table.field(&aggregate.column).is_some_and(|it| it.role() == Role::Measure);
    Some(match aggregate.function {
        Function::Avg | Function::Per => rounded(language, &number),
        // The first and the last year are not amounts.
        Function::Min | Function::Max if !is_measure() => localised(language, &number, false),
        Function::Sum => sheet.decimals.show_sum(&aggregate.column, &number),
        _ => localised(language, &number, true),
    })
}

/// Rounds an average to two decimals, or to three significant digits if it is below one.
pub(crate) fn rounded(language: Language, number: &str) -> String {
    let Ok(value) = number.parse::<f64>() else { return number.to_owned() };
    let mut scaled = value.abs() * 100.0;
    for decimals in 2..=DECIMALS_MAX {
        if scaled >= 100.0 || scaled <= 0.0 {
            return amount(language, value, decimals);
        }
        scaled *= 10.0;
    }
    localised(language, number, true)
}

/// Returns the heading of a column. It sorts by the column, and in reverse the second time.
/// Aggregates begin with the largest.
fn heading(frame: &Frame, sheet: &TableView, listing: &Listing, field: &Field) -> Column {
    let descends = listing.descends(field);
    let will_descend = descends.map_or(field.aggregate().is_some(), |descends| !descends);
    let sort = (if will_descend { "_sort_desc" } else { "_sort" }, field.key());

    // A chart that the reader has picked follows the sorted column too.
    let is_drawn = field.role() == Role::Measure
        && !listing.request.is_grouped()
        && sheet.chart.wish().measure.is_some();
    let added = [sort].into_iter().chain(is_drawn.then_some(("_measure", field.key())));
    let link =
        sheet.link(frame, |name, _| !(is_sort(name) || is_drawn && name == "_measure"), added);

    let period =
        aggregate::group_of(&sheet.table, &listing.request, field).and_then(|group| group.period);
    let name = column_name(sheet, field);
    let note =
        period.map(|length| frame.text(aggregate::period_name(length))).or(field.column().unit());

    let link = html! {
        // The browser scrolls a wide table sideways to the heading with this id.
        a id=[descends.map(|_| "sorted")] href={ (link) "#sorted" } {
            span.hidden { (frame.text(general::SORT_LABEL)) " " } (name)
            @if let Some(descends) = descends {
                span aria-hidden="true" { (if descends { " ▼" } else { " ▲" }) }
            }
        }
    };

    let flow = Flow::of_kind(kind_name(field.column().kind()));
    Column::new(link, flow).with_note(note).sorted(descends)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_small_average_is_not_rounded_to_zero() {
        for (average, shown) in [
            ("1234.5678", "1,234.57"),
            ("0", "0.00"),
            ("0.5", "0.500"),
            ("-0.00012345", "−0.000123"),
            ("0.000000000000001", "0.000000000000001"),
        ] {
            assert_eq!(rounded(Language::English, average), shown);
        }
    }
}
