//! The search field and the filters of a table page.
//!
//! Invariant: a form passes on every parameter that it has no field for, and every filter is listed
//! above the result.

use dela_catalogue::language::Words;
use dela_tables::{Field, Kind, Query, QueryError, Remedy, Warning};
use maud::{Html, html};

use super::sheet::{TableView, is_sort};
use super::{CELL_CHARS_MAX, amounts, combined, cut};
use crate::components::drill;
use crate::components::layout::Frame;
use crate::components::visualisation::caption::condition;
use crate::i18n::{files as msg, general, groups, picture};

/// The most columns that the form can filter. The URL can filter all of them.
const FILTERED_MAX: usize = 24;

/// The most values that a filter offers in a list.
const CHOICES_MAX: usize = 40;

fn is_range(field: &Field) -> bool {
    matches!(field.column().kind(), Kind::Number | Kind::Date)
}

/// Reads the values of each column in the form, if they are few and short.
pub(crate) fn choices(sheet: &TableView) -> Result<Vec<Option<Vec<String>>>, QueryError> {
    let read = |field: &Field| -> Result<Option<Vec<String>>, QueryError> {
        let is_shape = field.column().kind() == Kind::Geometry;
        if is_range(field) || is_shape || field.distinct() > CHOICES_MAX {
            return Ok(None);
        }
        let mut values = sheet.table.values(field.key(), CHOICES_MAX)?;
        values.retain(|value| !value.trim().is_empty());
        Ok(values.iter().all(|value| value.len() <= CELL_CHARS_MAX).then_some(values))
    };
    sheet.fields().take(FILTERED_MAX).map(read).collect()
}

/// Shows the field that searches all columns. A search keeps the rest of the query, and opens at
/// the rows unless the result has a total or a map before them.
pub(crate) fn search(frame: &Frame, sheet: &TableView, has_map: bool) -> Html {
    let kept = sheet.non_empty_pairs().filter(|(name, _)| *name != "_search");
    let is_grouped = sheet.non_empty_pairs().any(|(name, _)| sheet.is_grouping(name));
    let has_total = !amounts::summed(sheet, sheet.table.fields()).is_empty();
    let shows_rows = !is_grouped && !has_total && !has_map && sheet.combined().is_none();
    let action = format!("{}#{}", sheet.path(), if shows_rows { "rows" } else { "result" });
    html! {
        form.search role="search" method="get" action=(action) {
            (sheet.hidden_fields(frame, kept.chain(sheet.chart.pairs())))
            label.hidden for="row-search" { (frame.text(msg::SEARCH_ROWS)) }
            input #row-search type="search" name="_search" value=(sheet.given("_search"))
                placeholder=(frame.text(msg::SEARCH_ROWS)) autocomplete="off";
            button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
        }
    }
}

/// Lists the filters and the search, each with a link that removes it.
pub(crate) fn active(frame: &Frame, sheet: &TableView) -> Html {
    let request = sheet.request().unwrap_or_default();
    let conditions = sheet.non_empty_pairs().filter_map(|(name, value)| {
        if name == "_search" {
            let text = format!("{}: {}", frame.text(general::SEARCH_BUTTON), cut(value));
            return Some((name, value, text));
        }
        if name == "_edition" || is_sort(name) || sheet.is_grouping(name) {
            return None;
        }

        let filter = Query::parse([(name, value)]).ok()?.filters.pop()?;
        let text = sheet.combined().and_then(|source| combined::condition(frame, source, &filter));
        let text =
            text.unwrap_or_else(|| condition(frame.language, &sheet.labelled(&request, &filter)));
        Some((name, value, text))
    });

    let conditions: Vec<(&str, &str, String)> = conditions.collect();
    let is_no_condition =
        |name: &str, _: &str| conditions.iter().all(|(other_name, ..)| *other_name != name);
    html! {
        @if !conditions.is_empty() {
            ul.chosen {
                @for (name, value, text) in &conditions {
                    @let link = sheet.link(frame, |other_name, other_value| (other_name, other_value) != (*name, *value), None);
                    li { a href=(format!("{link}#result")) {
                        span.hidden { (frame.text(general::REMOVE_FILTER)) " " } (text) span aria-hidden="true" { "\u{a0}×" }
                    } }
                }
                @if conditions.len() > 1 {
                    li { a.plain href=(sheet.link(frame, is_no_condition, None)) { (frame.text(msg::CLEAR)) } }
                }
            }
        }
    }
}

/// Links to the results that the warnings advise.
pub(crate) fn remedies(frame: &Frame, sheet: &TableView, warnings: &[Warning]) -> Html {
    let mut links = Vec::new();
    for Remedy { parameter: name, value, .. } in
        warnings.iter().flat_map(|warning| &warning.remedies)
    {
        let Some((column, operator)) = name.rsplit_once("__") else { continue };
        let selects = operator == "exact";
        // Another filter on the column may rule out the value that is selected.
        let is_kept = |given: &str, _: &str| {
            let filter =
                Query::parse([(given, "1")]).ok().and_then(|mut query| query.filters.pop());
            !selects || filter.is_none_or(|filter| filter.column != column)
        };
        let text = if selects {
            format!("{} {}", frame.text(groups::SHOW_ONLY), cut(value))
        } else {
            format!("{} {}", frame.text(groups::EXCLUDE_TOTALS), cut(&sheet.label(column)))
        };
        links.push((sheet.link(frame, is_kept, [(name.as_str(), value.as_str())]), text));
    }
    html! {
        @if !links.is_empty() { p.buttons.remedies { @for (link, text) in links {
            a.button.second href=(format!("{link}#result")) rel="nofollow" { (text) }
        } } }
    }
}

/// Shows the form that filters the columns. `choices` has the values that each one offers.
pub(crate) fn form(frame: &Frame, sheet: &TableView, choices: &[Option<Vec<String>>]) -> Html {
    // The parameters whose values the form's own fields show.
    let mut shown = Vec::new();
    let mut fieldsets = Vec::new();
    for (number, (field, choices)) in sheet.fields().zip(choices).enumerate() {
        fieldsets.push(fieldset(frame, sheet, (number, field), choices.as_deref(), &mut shown));
    }
    let kept = sheet.non_empty_pairs().filter(|(name, value)| {
        !(shown.iter().any(|shown_name| shown_name == name) && sheet.given(name) == *value)
    });
    html! {
        details.filters name="actions" {
            summary { (frame.text(general::FILTERS)) }
            form method="get" action=(format!("{}#result", sheet.path())) {
                (sheet.hidden_fields(frame, kept.chain(sheet.chart.pairs())))
                div.columns { @for fieldset in &fieldsets { (fieldset) } }
                p.buttons { button.button type="submit" { (frame.text(general::SHOW)) } }
            }
        }
    }
}

/// Returns the fields that filter a column: a list if it has few values, a range if they can be
/// compared, and else a word. It adds the names of the parameters that they show to `shown`.
fn fieldset(
    frame: &Frame,
    sheet: &TableView,
    (number, field): (usize, &Field),
    choices: Option<&[String]>,
    shown: &mut Vec<String>,
) -> Html {
    let mut input = |comparison: &str, label: Words| {
        let name = format!("{}__{comparison}", field.key());
        let id = format!("f{number}-{comparison}");
        let markup = html! {
            label for=(id) { (frame.text(label)) }
            input id=(id) type="text" name=(name) value=(sheet.given(&name)) autocomplete="off";
        };
        shown.push(name);
        markup
    };

    let controls = if is_range(field) {
        html! { (input("greater", general::FROM)) (input("less", msg::TO)) }
    } else if let Some(choices) = choices {
        let name = equal_to(field);
        let chosen = choices.iter().find(|choice| *choice == sheet.given(&name));
        // A value that is not in the list does not count as shown, so the form passes it on.
        shown.extend(chosen.map(|_| name.clone()));
        html! {
            label.hidden for=(format!("f{number}")) { (sheet.title(field)) }
            select id=(format!("f{number}")) name=(name) {
                option value="" { (frame.text(msg::ANY)) }
                @for choice in choices {
                    option value=(choice) selected[Some(choice) == chosen] { (sheet.wording(field, choice)) }
                }
            }
        }
    } else {
        html! { (input("contains", general::CONTAINS)) (input("notcontains", picture::LACKS)) }
    };

    html! {
        fieldset.range[choices.is_none()] {
            legend { (sheet.title(field)) }
            (controls)
        }
    }
}

/// Returns the parameter that selects one value of a column.
pub(crate) fn equal_to(field: &Field) -> String {
    drill::equal_to(field.key())
}
