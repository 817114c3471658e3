//! The drop-down lists that map a file's columns to a specification, and their effect on a schema.
//!
//! Invariant: only `maps_to` changes, and only where the automatic matching gives another result.

use std::collections::{BTreeMap, BTreeSet};

use dela_tables::schema::TableSchema;
use dela_tables::specification::{Definition, Mapping, Term};
use maud::{Html, html};

use crate::admin::AdminUi;
use crate::admin::auth::Fields;
use crate::i18n::{general, joining as msg};
use crate::public::dataset::files;
use crate::public::table::{kind_name, truncate};

/// How many choices the lists of one page have together, beside those that are selected. Real
/// specifications and files have under 50 columns each.
const OPTIONS_MAX: usize = 20_000;

/// How many allowed values a hint names.
const ALLOWED_SHOWN: usize = 8;

/// For each column of a specification that the file has, the name of the file's column.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) struct Choices(BTreeMap<String, String>);

impl Choices {
    /// Reads the form. A list that was not sent keeps its column. Returns `None` if one column is
    /// chosen twice.
    pub(super) fn read(
        fields: &Fields,
        definition: &Definition,
        table: &TableSchema,
    ) -> Option<Self> {
        let current = definition.mapping(table);
        let mut chosen = BTreeMap::new();
        let mut newly_chosen = BTreeSet::new();
        let mut unchanged = Vec::new();

        for (place, term) in definition.columns.iter().enumerate() {
            let current_column = current.column(&term.name);
            let column = match fields.sent(&field_name(place)) {
                Some(index) => column_at(table, index),
                None => current_column,
            };
            match column {
                Some(column) if Some(column) == current_column => unchanged.push((term, column)),
                Some(column) => {
                    let is_chosen_twice = !newly_chosen.insert(column);
                    if is_chosen_twice {
                        return None;
                    }
                    chosen.insert(term.name.clone(), column.to_owned());
                }
                None => {}
            }
        }

        // A new choice takes its column from the list that had it before.
        let unchanged = unchanged.into_iter().filter(|(_, column)| !newly_chosen.contains(column));
        chosen.extend(unchanged.map(|(term, column)| (term.name.clone(), column.to_owned())));
        Some(Self(chosen))
    }

    /// Sets `maps_to`, so that a table's mapping to the definition is this one.
    pub(super) fn apply(&self, definition: &Definition, table: &mut TableSchema) {
        let term_by_column: BTreeMap<&str, &str> =
            self.0.iter().map(|(term, column)| (column.as_str(), term.as_str())).collect();
        for column in &mut table.columns {
            let term = term_by_column.get(column.name.as_str()).copied();
            let is_outdated = |old: &mut String| match term {
                Some(term) => old != term,
                None => definition.term(old).is_some(),
            };
            column.maps_to.take_if(is_outdated);
        }

        // Excluding one column may let another match by its alias, so this repeats. Each round
        // settles at least one column.
        for _ in 0..=table.columns.len() {
            let mapping = definition.mapping(table);
            let mut is_settled = true;
            for column in &mut table.columns {
                let term = term_by_column.get(column.name.as_str()).copied();
                let matched = mapping.matched.iter().find(|pair| pair.column == column.name);
                let matches_as_wanted = matched.map(|pair| pair.term.as_str()) == term;
                // An empty name excludes the column.
                let choice = term.unwrap_or_default();
                if !matches_as_wanted && column.maps_to.as_deref() != Some(choice) {
                    column.maps_to = Some(choice.to_owned());
                    is_settled = false;
                }
            }
            if is_settled {
                break;
            }
        }
    }
}

/// Removes the publisher's choices from a table.
pub(super) fn clear(table: &mut TableSchema) {
    for column in &mut table.columns {
        column.maps_to = None;
    }
}

/// Returns the name of the column at the index that a list has sent.
fn column_at<'a>(table: &'a TableSchema, index: &str) -> Option<&'a str> {
    let index: usize = index.parse().ok()?;
    Some(&table.columns.get(index)?.name)
}

fn field_name(place: usize) -> String {
    format!("t{place}")
}

/// The lists: first those of the columns that the file lacks, then the others.
pub(super) fn lists(ui: &AdminUi<'_>, definition: &Definition, table: &TableSchema) -> Html {
    let mapping = definition.mapping(table);
    let terms = definition.columns.iter().enumerate();
    let (matched, mut absent): (Vec<_>, Vec<_>) =
        terms.partition(|(_, term)| mapping.column(&term.name).is_some());
    absent.sort_by_key(|(_, term)| !term.is_required);

    let options_per_list = OPTIONS_MAX / definition.columns.len().max(1);
    let lists = |terms: &[(usize, &Term)]| {
        html! { @for (place, term) in terms { (column_select(ui, (*place, *term), table, &mapping, options_per_list)) } }
    };

    html! {
        @if table.columns.len() > options_per_list { p.warning role="note" { (ui.text(msg::NOT_ALL_OFFERED)) } }
        @if absent.is_empty() { p.good { "✓ " (ui.text(msg::ALL_MATCHED)) } }
        @else { p { (ui.text(msg::ABSENT_LEAD)) } (lists(&absent)) }
        @if !matched.is_empty() {
            details.matched {
                summary { (ui.text(msg::ALREADY_MATCHED)) " (" (matched.len()) ")" }
                (lists(&matched))
            }
        }
    }
}

/// Shows the list that chooses the column for a term, with the unmatched columns first.
fn column_select(
    ui: &AdminUi<'_>,
    (place, term): (usize, &Term),
    table: &TableSchema,
    mapping: &Mapping,
    options_max: usize,
) -> Html {
    let name = field_name(place);
    let chosen = mapping.column(&term.name);
    let unmatched: BTreeSet<&str> = mapping.unmatched.iter().map(String::as_str).collect();
    let columns = table.columns.iter().map(|column| column.name.as_str()).enumerate();
    let (free, taken): (Vec<_>, Vec<_>) = columns
        .filter(|(_, column)| Some(*column) != chosen)
        .partition(|(_, column)| unmatched.contains(column));

    let room_for_taken = options_max.saturating_sub(free.len());
    let groups =
        [(msg::FREE_COLUMNS, free, options_max), (msg::TAKEN_COLUMNS, taken, room_for_taken)];
    let selected = table.columns.iter().position(|column| Some(column.name.as_str()) == chosen);

    let distinct_title =
        term.title.as_ref().filter(|title| title.to_lowercase() != term.name.to_lowercase());

    html! {
        div.field {
            label for=(name) {
                // The report and the template use the name.
                (term.name)
                @if let Some(title) = distinct_title { " – " (title) }
                @if term.is_required { " " span.quiet { "(" (ui.text(general::REQUIRED)) ")" } }
            }
            p.hint id={ (name) "-hint" } { (describe(ui, term)) }
            select id=(name) name=(name) aria-describedby={ (name) "-hint" } {
                option value="" { (ui.text(msg::NO_COLUMN)) }
                @if let (Some(index), Some(column)) = (selected, chosen) {
                    option value=(index) selected { (truncate(column)) }
                }
                @for (text, columns, limit) in groups {
                    @if !columns.is_empty() && limit > 0 {
                        optgroup label=(ui.text(text)) {
                            @for (index, column) in columns.into_iter().take(limit) {
                                option value=(index) { (truncate(column)) }
                            }
                        }
                    }
                }
            }
        }
    }
}

/// Describes the content of a specification's column.
pub(in crate::admin) fn describe(ui: &AdminUi<'_>, term: &Term) -> Html {
    let allowed: Vec<String> =
        term.allowed.iter().take(ALLOWED_SHOWN).map(|value| truncate(value)).collect();
    html! {
        @if let Some(description) = &term.description { (description) br; }
        (ui.text(msg::KIND)) " " (ui.text(files::kind(kind_name(term.kind))))
        @if let Some(unit) = &term.unit { ", " (unit) }
        "."
        @if !allowed.is_empty() {
            " " (ui.text(general::ALLOWED_VALUES)) " " (allowed.join(", "))
            @if term.allowed.len() > ALLOWED_SHOWN { " …" } @else { "." }
        }
    }
}

#[cfg(test)]
mod tests {
    use dela_tables::schema::ColumnSchema;

    use super::*;

    const SCHEMA: &str = r#"{"fields": [{"name": "id"}, {"name": "name", "title": "Beach"},
        {"name": "depth"}]}"#;

    /// Submits a form for a table with these columns, and returns their `maps_to`.
    fn choose(columns: &[&str], forms: &[&str]) -> Option<Vec<Option<String>>> {
        let (definition, _) = Definition::import(SCHEMA.as_bytes(), &[]).unwrap();
        let mut table = TableSchema::default();
        for name in columns {
            let mut column = ColumnSchema::default();
            (*name).clone_into(&mut column.name);
            table.columns.push(column);
        }
        for form in forms {
            let choices = Choices::read(&Fields::from_query(form), &definition, &table)?;
            choices.apply(&definition, &mut table);
            let matched = definition.mapping(&table).matched.into_iter();
            assert_eq!(Choices(matched.map(|one| (one.term, one.column)).collect()), choices);
        }
        Some(table.columns.into_iter().map(|column| column.maps_to).collect())
    }

    #[track_caller]
    fn assert_stored(columns: &[&str], forms: &[&str], expected: &[Option<&str>]) {
        let stored = choose(columns, forms).unwrap();
        assert_eq!(stored.iter().map(Option::as_deref).collect::<Vec<_>>(), expected);
    }

    const AUTOMATIC: Option<&str> = None;
    const REJECTED: Option<&str> = Some("");

    #[test]
    fn only_choices_that_differ_from_the_automatic_matching_are_stored() {
        // The form field `t0=1` chooses column 1 for term 0. The terms are id, name and depth.
        let columns = ["ID", "Beach", "Metres"];
        let (as_matched, with_depth, swapped) = ("t0=0&t1=1&t2=", "t0=0&t1=1&t2=2", "t0=1&t1=0");
        let (choose_depth, clear_depth) = ("t2=2", "t2=");

        assert_stored(&columns, &[as_matched], &[AUTOMATIC; 3]);
        assert_stored(&columns, &[with_depth], &[AUTOMATIC, AUTOMATIC, Some("depth")]);
        assert_stored(&columns, &[choose_depth, clear_depth], &[AUTOMATIC; 3]);
        assert_stored(&columns, &[swapped], &[Some("name"), Some("id"), AUTOMATIC]);
    }

    #[test]
    fn a_rejected_match_is_not_replaced_by_an_alias() {
        let name_and_its_alias = ["name", "Beach"];
        let (clear_name, choose_alias) = ("t1=", "t1=1");

        assert_stored(&name_and_its_alias, &[clear_name], &[REJECTED, REJECTED]);
        assert_stored(&name_and_its_alias, &[clear_name, choose_alias], &[REJECTED, AUTOMATIC]);
    }

    #[test]
    fn a_matched_column_moves_to_the_term_that_newly_chooses_it() {
        let first_column_for_id_and_depth = "t0=0&t2=0";
        assert_stored(&["id", "x"], &[first_column_for_id_and_depth], &[Some("depth"), AUTOMATIC]);
    }

    #[test]
    fn a_column_cannot_be_newly_chosen_for_two_terms() {
        let second_column_for_name_and_depth = "t1=1&t2=1";
        assert_eq!(choose(&["id", "x"], &[second_column_for_name_and_depth]), None);
    }

    #[test]
    fn a_choice_of_no_existing_column_is_ignored() {
        assert_stored(&["id", "x"], &["t1=99&t2=y"], &[AUTOMATIC; 2]);
    }
}
