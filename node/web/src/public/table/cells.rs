//! The rows or groups of a table page, below headings that sort them.
//!
//! Invariant: counts, sums, minimums and maximums have all their digits. Only averages, ratios
//! and the quotients of SQL are rounded, and the page states that.

use dela_catalogue::language::Words;
use dela_tables::{Field, Function, Role, ValueType, export_type};
use maud::{Html, html};

use super::listing::{self, Listing};
use super::sheet::{THEN_ORDER, THEN_SORT, TableView, is_sort};
use super::{column_chooser, combined, fit, grouping, kind_name, opened, truncate};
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
    let group_links: Vec<_> =
        listing.rows.iter().map(|row| grouping::link_to_rows(frame, sheet, listing, row)).collect();
    // Each column gets the smallest screen that shows it, or `None` if it is left out.
    let fitted = fit::screens(sheet, listing);
    let screens = fitted.clone().unwrap_or_else(|| vec![Some(Screen::Phone); listing.fields.len()]);

    let mut columns = Vec::new();
    for (field, screen) in listing.fields.iter().zip(&screens) {
        if let Some(screen) = screen {
            columns.push(sorting_heading(frame, sheet, listing, field).shown_from(*screen));
        }
    }
    let mut rows = Vec::new();
    for (number, link) in group_links.iter().enumerate() {
        let all_cells =
            row_cells(frame, sheet, listing, number, link.as_deref()).into_iter().zip(&screens);
        let mut cells: Vec<_> =
            all_cells.filter(|(_, screen)| screen.is_some()).map(|(cell, _)| cell).collect();
        if !is_grouped {
            cells.push(Cell::new(opened::button(frame, sheet, listing.after + number)));
        }
        rows.push(cells);
    }
    if !is_grouped {
        columns.push(Column::new(html! { span.hidden { (frame.text(words::OPEN)) } }, Flow::Text));
    }

    let open = if is_grouped { None } else { opened_row(frame, sheet, listing) };
    let mut data_table = DataTable::new(sheet.name(), columns, rows).with_opened(open).show();
    if !is_grouped {
        data_table = opened::form(frame, sheet, listing, &data_table);
    }

    let mut aggregates = listing.fields.iter().filter_map(Field::aggregate);
    let has_average =
        aggregates.any(|aggregate| matches!(aggregate.function, Function::Avg | Function::Per));
    let is_combined = !listing.origins.is_empty();
    let needs_odd_legend = !is_combined && listing.rows.iter().flatten().any(|cell| cell.is_odd);
    let has_quotient = listing.fields.iter().any(|field| is_quotient(sheet, field));
    html! {
        @if group_links.iter().any(Option::is_some) { p.quiet.rests { (frame.text(groups::CHOOSE_GROUP)) } }
        div.row-options {
            (options)
            @if let Some(screens) = &fitted { (column_chooser::fitted_count_notes(frame, sheet, screens)) }
        }
        div.groups[is_grouped].openable[!is_grouped].fitted[fitted.is_some()].combined[is_combined] #rows {
            (data_table)
        }
        (combined::legend(frame, sheet, &listing.origins))
        @if needs_odd_legend { (reading::odd_legend(frame)) }
        @if has_average { p.quiet.rests { (frame.text(groups::ROUNDED)) } }
        @if has_quotient { p.quiet.rests { (frame.text(sql::ROUNDED)) } }
    }
}

/// Returns the position on the page and the values of the row that is opened, if it is on this
/// page.
fn opened_row(frame: &Frame, sheet: &TableView, listing: &Listing) -> Option<(usize, Html)> {
    let number = sheet.open_row?.checked_sub(listing.after)?;
    Some((number, opened::values(frame, sheet, listing, listing.rows.get(number)?)))
}

/// Returns the cells of a row on the page. `link` leads to the rows of a group.
fn row_cells(
    frame: &Frame,
    sheet: &TableView,
    listing: &Listing,
    number: usize,
    link: Option<&str>,
) -> Vec<Cell> {
    let linked_column = listing.fields.iter().position(|field| field.aggregate().is_none());
    let to_cell = |(index, (field, cell)): (usize, (&Field, &listing::Cell))| {
        let text = cell_text(frame, sheet, listing, field, cell);
        let value = reading::cell(frame, &text, cell.is_odd);
        if linked_column == Some(index)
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
    listing.fields.iter().zip(cells).enumerate().map(to_cell).collect()
}

fn cell_text(
    frame: &Frame,
    sheet: &TableView,
    listing: &Listing,
    field: &Field,
    cell: &listing::Cell,
) -> String {
    if let Some(text) = aggregate_text(sheet, field, &cell.text) {
        return text;
    }
    if listing.request.is_grouped() && cell.text.trim().is_empty() {
        let placeholder = if field.aggregate().is_some() { "–" } else { frame.text(EMPTY) };
        return placeholder.to_owned();
    }
    truncate(&sheet.decimals.show(field.key(), sheet.wording(field, &cell.text), cell.is_odd))
}

/// Shows the form that adds a second column to sort by, if the result is sorted by one.
pub(super) fn second_sort(frame: &Frame, sheet: &TableView, listing: &Listing) -> Html {
    let Some((first_key, _)) = &listing.request.query.sort else { return Html::default() };
    let option = |value: &str, text: Words| (value.to_owned(), frame.text(text).to_owned());
    let other_columns = listing.fields.iter().filter(|field| field.key() != first_key);
    let other_columns =
        other_columns.map(|field| (field.key().to_owned(), column_name(sheet, field)));
    let key_options: Vec<_> =
        [option("", groups::NOTHING_MORE)].into_iter().chain(other_columns).collect();

    let second_sort = listing.request.then_sort.first();
    let chosen_key =
        second_sort.and_then(|(key, _)| key_options.iter().find(|(offered, _)| offered == key));
    let order_options = [option("", words::ASCENDING), option("desc", words::DESCENDING)];
    let [ascending, descending] = &order_options;
    let descends = second_sort.is_some_and(|(_, descends)| *descends);
    let chosen_order = Some(if descends { descending } else { ascending });
    let kept = sheet.non_empty_pairs().chain(sheet.chart.pairs());

    html! {
        details.change open[second_sort.is_some()] {
            summary { (frame.text(groups::THEN_SORT)) }
            form method="get" action=(format!("{}#rows", sheet.path())) {
                (sheet.hidden_fields(frame, kept.filter(|(name, _)| !name.starts_with(THEN_SORT))))
                (grouping::select(frame, (THEN_SORT, groups::THEN_SORT), &key_options, chosen_key))
                (grouping::select(frame, (THEN_ORDER, words::ORDER), &order_options, chosen_order))
                button.button type="submit" { (frame.text(words::SORT)) }
            }
        }
    }
}

fn column_name(sheet: &TableView, field: &Field) -> String {
    match field.aggregate() {
        Some(computed) => aggregate::name(sheet.language, &sheet.table, computed),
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
    let is_measure = || {
        sheet.table.field(&aggregate.column).is_some_and(|source| source.role() == Role::Measure)
    };
    // The first and the last year are not amounts, so they get no separators.
    let groups_thousands =
        !matches!(aggregate.function, Function::Min | Function::Max) || is_measure();
    Some(match aggregate.function {
        Function::Avg | Function::Per => rounded(language, &number),
        Function::Sum => sheet.decimals.show_sum(&aggregate.column, &number),
        _ => localised(language, &number, groups_thousands),
    })
}

/// Rounds an average to two decimals, or to three significant digits if it is below one.
pub(crate) fn rounded(language: Language, number: &str) -> String {
    let Ok(value) = number.parse::<f64>() else { return number.to_owned() };
    // Decimals are added until the value has three significant digits.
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
fn sorting_heading(frame: &Frame, sheet: &TableView, listing: &Listing, field: &Field) -> Column {
    let descends = listing.descends(field);
    let will_descend = match descends {
        Some(descends) => !descends,
        // Aggregates begin with the largest.
        None => field.aggregate().is_some(),
    };
    let sort = (if will_descend { "_sort_desc" } else { "_sort" }, field.key());

    // A chart that the reader has picked follows the sorted column too.
    let chart_follows = field.role() == Role::Measure
        && !listing.request.is_grouped()
        && sheet.chart.wish().measure.is_some();
    let added = [sort].into_iter().chain(chart_follows.then_some(("_measure", field.key())));
    let is_replaced = |name: &str| is_sort(name) || (chart_follows && name == "_measure");
    let url = sheet.link(frame, |name, _| !is_replaced(name), added);

    let period =
        aggregate::group_of(&sheet.table, &listing.request, field).and_then(|group| group.period);
    let name = column_name(sheet, field);
    let note =
        period.map(|length| frame.text(aggregate::period_name(length))).or(field.column().unit());

    let link = html! {
        // The browser scrolls a wide table sideways to the heading with this id.
        a id=[descends.map(|_| "sorted")] href={ (url) "#sorted" } {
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
