//! The search field and the filters of a table page.
//!
//! Invariant: a form passes on every parameter that it has no field for, and every filter is listed
//! above the result.

use dela_catalogue::language::Words;
use dela_tables::{Field, Kind, Query, QueryError, Remedy, Request, Warning};
use maud::{Html, html};

use super::sheet::{TableView, is_sort};
use super::{CELL_CHARS_MAX, amounts, combined, truncate};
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
    let values_of = |field: &Field| -> Result<Option<Vec<String>>, QueryError> {
        let is_shape = field.column().kind() == Kind::Geometry;
        if is_range(field) || is_shape || field.distinct() > CHOICES_MAX {
            return Ok(None);
        }
        let mut values = sheet.table.values(field.key(), CHOICES_MAX)?;
        values.retain(|value| !value.trim().is_empty());
        Ok(values.iter().all(|value| value.len() <= CELL_CHARS_MAX).then_some(values))
    };
    sheet.fields().take(FILTERED_MAX).map(values_of).collect()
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
            input #row-search type="search" name="_search" value=(sheet.parameter("_search"))
                placeholder=(frame.text(msg::SEARCH_ROWS)) autocomplete="off";
            button type="submit" { (frame.text(general::SEARCH_BUTTON)) }
        }
    }
}

/// Lists the filters and the search, each with a link that removes it.
pub(crate) fn active(frame: &Frame, sheet: &TableView) -> Html {
    let request = sheet.request().unwrap_or_default();
    let mut conditions = Vec::new();
    for (name, value) in sheet.non_empty_pairs() {
        if let Some(text) = describe_condition(frame, sheet, &request, (name, value)) {
            conditions.push((name, value, text));
        }
    }

    let is_no_condition =
        |name: &str, _: &str| conditions.iter().all(|(other_name, ..)| *other_name != name);
    html! {
        @if !conditions.is_empty() {
            ul.chosen {
                @for (name, value, text) in &conditions {
                    @let is_other = |other_name: &str, other_value: &str| other_name != *name || other_value != *value;
                    @let link = sheet.link(frame, is_other, None);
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

/// Describes a parameter, if it is the search or a filter.
fn describe_condition(
    frame: &Frame,
    sheet: &TableView,
    request: &Request,
    (name, value): (&str, &str),
) -> Option<String> {
    if name == "_search" {
        return Some(format!("{}: {}", frame.text(general::SEARCH_BUTTON), truncate(value)));
    }
    if name == "_edition" || is_sort(name) || sheet.is_grouping(name) {
        return None;
    }

    let filter = Query::parse([(name, value)]).ok()?.filters.pop()?;
    if let Some(source) = sheet.combined()
        && let Some(text) = combined::condition(frame, source, &filter)
    {
        return Some(text);
    }
    Some(condition(frame.language, &sheet.labelled(request, &filter)))
}

/// Links to the results that the warnings advise.
pub(crate) fn remedies(frame: &Frame, sheet: &TableView, warnings: &[Warning]) -> Html {
    let mut links = Vec::new();
    for Remedy { parameter: name, value, .. } in
        warnings.iter().flat_map(|warning| &warning.remedies)
    {
        let Some((column, operator)) = name.rsplit_once("__") else { continue };
        let selects_value = operator == "exact";
        // Another filter on the column may rule out the value that is selected.
        let is_kept =
            |parameter: &str, _: &str| !(selects_value && filters_column(parameter, column));
        let text = if selects_value {
            format!("{} {}", frame.text(groups::SHOW_ONLY), truncate(value))
        } else {
            format!("{} {}", frame.text(groups::EXCLUDE_TOTALS), truncate(&sheet.label(column)))
        };
        links.push((sheet.link(frame, is_kept, [(name.as_str(), value.as_str())]), text));
    }
    html! {
        @if !links.is_empty() { p.buttons.remedies { @for (link, text) in links {
            a.button.second href=(format!("{link}#result")) rel="nofollow" { (text) }
        } } }
    }
}

fn filters_column(parameter: &str, column: &str) -> bool {
    // Only the name decides which column is filtered, so any value will do.
    let query = Query::parse([(parameter, "1")]);
    query.is_ok_and(|query| query.filters.last().is_some_and(|filter| filter.column == column))
}

/// Shows the form that filters the columns. `choices` has the values that each one offers.
pub(crate) fn form(frame: &Frame, sheet: &TableView, choices: &[Option<Vec<String>>]) -> Html {
    // The parameters whose values the form's own fields show.
    let mut shown_parameters = Vec::new();
    let mut fieldsets = Vec::new();
    for (number, (field, choices)) in sheet.fields().zip(choices).enumerate() {
        fieldsets.push(fieldset(
            frame,
            sheet,
            (number, field),
            choices.as_deref(),
            &mut shown_parameters,
        ));
    }
    let is_in_field = |name: &str, value: &str| {
        shown_parameters.iter().any(|shown_name| shown_name == name)
            && sheet.parameter(name) == value
    };
    let kept = sheet.non_empty_pairs().filter(|(name, value)| !is_in_field(name, value));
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
/// compared, and else a word. It adds the names of the parameters that they show to
/// `shown_parameters`.
fn fieldset(
    frame: &Frame,
    sheet: &TableView,
    (number, field): (usize, &Field),
    choices: Option<&[String]>,
    shown_parameters: &mut Vec<String>,
) -> Html {
    let mut text_input = |comparison: &str, label: Words| {
        let name = format!("{}__{comparison}", field.key());
        let id = format!("f{number}-{comparison}");
        let markup = html! {
            label for=(id) { (frame.text(label)) }
            input id=(id) type="text" name=(name) value=(sheet.parameter(&name)) autocomplete="off";
        };
        shown_parameters.push(name);
        markup
    };

    let controls = if is_range(field) {
        html! { (text_input("greater", general::FROM)) (text_input("less", msg::TO)) }
    } else if let Some(choices) = choices {
        let name = equal_to(field);
        let chosen = choices.iter().find(|choice| *choice == sheet.parameter(&name));
        // A value that is not in the list does not count as shown, so the form passes it on.
        if chosen.is_some() {
            shown_parameters.push(name.clone());
        }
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
        html! { (text_input("contains", general::CONTAINS)) (text_input("notcontains", picture::LACKS)) }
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
