//! The rules about structure: tables, columns, types, units and the text around a table.

use std::collections::{BTreeMap, BTreeSet};

use super::history::{ColumnHistory, TableHistory};
use super::profile::{ColumnProfile, Profile, TableProfile};
use super::sketch::hash;
use super::{Deviation, Rule, cells, list};
use crate::model::table::fold_name;
use crate::privacy::mask_identity_numbers;
use crate::schema::Status;
use crate::text::kind::Kind;
use crate::text::period::Dated;
use crate::text::sentence::{say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// Returns the index of each table's history. Sheets are often renamed, so the tables whose names are
/// unknown are matched by their columns, or else in order.
pub(super) fn pair_tables(known: &[TableHistory], tables: &[TableProfile]) -> Vec<Option<usize>> {
    let mut unpaired: Vec<_> = known.iter().enumerate().collect();
    let mut take_first = |is_match: &dyn Fn(&TableHistory) -> bool| {
        let position = unpaired.iter().position(|(_, old)| is_match(old))?;
        let (index, _) = unpaired.remove(position);
        Some(index)
    };

    // Tables are matched by name, then by their columns, and last in order.
    let mut pairs = Vec::new();
    for table in tables {
        pairs.push(take_first(&|old| old.source == table.source));
    }
    for (history_index, table) in pairs.iter_mut().zip(tables) {
        if history_index.is_none() {
            *history_index = take_first(&|old| has_same_columns(old, table));
        }
    }
    for history_index in pairs.iter_mut().filter(|history_index| history_index.is_none()) {
        *history_index = take_first(&|_| true);
    }
    pairs
}

fn has_same_columns(known: &TableHistory, table: &TableProfile) -> bool {
    known.columns.iter().map(|old| &old.name).eq(table.columns.iter().map(|new| &new.name))
}

/// Returns whether a new table continues a series with one sheet for each period.
fn is_next_period(known: &[TableHistory], table: &TableProfile) -> bool {
    let series_of = |name| Dated::parse(name).map(|dated| (dated.subject, dated.form));
    let Some(series) = series_of(&table.source) else { return false };
    let mut earlier = known.iter().filter(|old| {
        series_of(&old.source) == Some(series)
            && has_same_columns(old, table)
            && check(old, table).is_empty()
            && cells::check(old, table).is_empty()
    });

    // It takes two earlier sheets to show a series.
    earlier.nth(1).is_some()
}

/// Finds the tables that are missing or new.
pub(super) fn check_tables(
    known: &[TableHistory],
    edition: &Profile,
    pairs: &[Option<usize>],
) -> Vec<Deviation> {
    let mut deviations = Vec::new();
    let tables = edition.tables.iter().zip(pairs);
    let new: Vec<_> = tables
        .filter(|(table, history_index)| history_index.is_none() && !is_next_period(known, table))
        .collect();
    if !new.is_empty() {
        let names = list(new.iter().map(|(table, _)| &*table.source));
        deviations.push(Rule::NewColumns.broken(sentence!(
            "Filen har tabeller som ingen har granskat: {names}.",
            "The file has tables that nobody has reviewed: {names}."
        )));
    } else if (1..known.len()).contains(&edition.tables.len()) {
        let missing = known.iter().enumerate().filter(|(index, _)| !pairs.contains(&Some(*index)));
        let names = list(missing.map(|(_, table)| &*table.source));
        let message = sentence!("Tabeller saknas: {names}.", "Tables are missing: {names}.");
        deviations.push(Rule::Columns.broken(message));
    }
    deviations
}

pub(super) fn check(known: &TableHistory, table: &TableProfile) -> Vec<Deviation> {
    let mut deviations = check_columns(known, table);
    let mut sound_columns = BTreeSet::new();
    for (old, new) in known.pair_columns(table) {
        if let Some(deviation) = check_type(old, new).or_else(|| check_unit(old, new)) {
            deviations.push(deviation);
        } else {
            sound_columns.insert(&new.name);
        }
    }

    // The reader also reports the differences above as misfits.
    let has_differences = !deviations.is_empty() || absent_columns(known, table).next().is_some();
    let is_explained = |warning: &Warning| {
        has_differences && warning.column.as_ref().is_none_or(|name| !sound_columns.contains(name))
    };
    deviations.extend(check_misfit(known, table, is_explained));

    deviations.extend(check_nested(known, table));
    if known.wording != table.wording {
        deviations.push(Rule::Wording.broken(say(
            "Texten ovanför eller under tabellen har ändrats. Kontrollera enheten och de sista raderna.",
            "The text above or below the table has changed. Check the unit and the last rows.",
        )));
    }
    deviations
}

/// Finds a new way in which a table does not fit its schema.
fn check_misfit(
    known: &TableHistory,
    table: &TableProfile,
    is_explained: impl Fn(&Warning) -> bool,
) -> Option<Deviation> {
    if table.rows == 0 {
        return None;
    }

    let last_with_rows = known.editions.iter().find(|edition| edition.rows > 0);
    let is_accepted = |warning: &Warning| {
        last_with_rows.is_some_and(|last| last.warnings.contains(&warning_hash(warning)))
    };
    let Warning { message, .. } = table.warnings.iter().rfind(|warning| {
        warning.is(WarningCode::SchemaMisfit) && !is_explained(warning) && !is_accepted(warning)
    })?;

    // The reader's message may quote a cell.
    let masked =
        say(mask_identity_numbers(&message.swedish), mask_identity_numbers(&message.english));
    Some(Rule::Types.broken(masked))
}

/// Finds the new fields inside the cells of known columns.
fn check_nested(known: &TableHistory, table: &TableProfile) -> Option<Deviation> {
    let mut paths = Vec::new();
    for (old, new) in known.pair_columns(table) {
        paths.extend(old.new_nested(new).into_iter().map(|path| format!("{}.{path}", new.name)));
    }
    if paths.is_empty() {
        return None;
    }
    let names = list(paths.iter().map(String::as_str));
    Some(Rule::NewColumns.broken(sentence!(
        "Filen har nästlade fält som ingen har granskat: {names}.",
        "The file has nested fields that nobody has reviewed: {names}."
    )))
}

/// Identifies a warning across editions. Only a misfit's message is free of counts and examples.
pub(super) fn warning_hash(warning: &Warning) -> u64 {
    if warning.is(WarningCode::SchemaMisfit) {
        return hash(0, &warning.message.english);
    }
    hash(0, &warning.code)
}

/// Returns the known columns that a table lacks.
pub(super) fn absent_columns<'a>(
    known: &'a TableHistory,
    table: &TableProfile,
) -> impl Iterator<Item = &'a ColumnHistory> {
    let present: BTreeSet<_> = table.columns.iter().map(|new| fold_name(&new.name)).collect();
    known.columns.iter().filter(move |old| !present.contains(&fold_name(&old.name)))
}

/// The names of the columns that a table has lost and gained.
struct ColumnChanges<'a> {
    missing: Vec<&'a str>,
    new: Vec<&'a str>,
}

impl<'a> ColumnChanges<'a> {
    /// In a table with a column for each period, the next period's numbers are expected, and may
    /// take the place of an old period.
    fn between(known: &'a TableHistory, table: &'a TableProfile) -> Self {
        let series_of = |name| Dated::parse(name).map(|dated| (dated.subject, dated.form));
        let mut series_lengths = BTreeMap::<_, usize>::new();
        for series in known.columns.iter().filter_map(|old| series_of(&old.name)) {
            *series_lengths.entry(series).or_default() += 1;
        }

        // It takes two dated columns to show a series, or one if the schema is confirmed.
        let length_min = if table.status == Status::Confirmed { 1 } else { 2 };
        let known_names: BTreeSet<_> =
            known.columns.iter().map(|old| fold_name(&old.name)).collect();
        let mut added_periods = BTreeMap::<_, usize>::new();
        let mut new = Vec::new();
        for column in
            table.columns.iter().filter(|column| !known_names.contains(&fold_name(&column.name)))
        {
            if let Some(series) = series_of(&column.name)
                && series_lengths.get(&series) >= Some(&length_min)
                && column.kind != Some(Kind::Text)
            {
                *added_periods.entry(series).or_default() += 1;
            } else {
                new.push(column.name.as_str());
            }
        }

        // Each added period may take the place of an old one in its series.
        let mut missing = Vec::new();
        for old in absent_columns(known, table).filter(|old| !old.is_optional_in(table)) {
            match series_of(&old.name).and_then(|series| added_periods.get_mut(&series)) {
                Some(added) if *added > 0 => *added -= 1,
                _ => missing.push(old.name.as_str()),
            }
        }
        Self { missing, new }
    }
}

/// Finds missing and new columns.
pub(super) fn check_columns(known: &TableHistory, table: &TableProfile) -> Vec<Deviation> {
    let ColumnChanges { missing, new } = ColumnChanges::between(known, table);
    let mut deviations = Vec::new();
    if !missing.is_empty() {
        let names = list(missing.iter().copied());
        let message = sentence!("Kolumner saknas: {names}.", "Columns are missing: {names}.");
        let columns = missing.into_iter().map(str::to_owned).collect();
        deviations.push(Deviation { columns, ..Rule::Columns.broken(message) });
    }
    if !new.is_empty() {
        let names = list(new.iter().copied());
        let message = sentence!(
            "Filen har kolumner som ingen har granskat: {names}.",
            "The file has columns that nobody has reviewed: {names}."
        );
        let columns = new.into_iter().map(str::to_owned).collect();
        deviations.push(Deviation { columns, ..Rule::NewColumns.broken(message) });
    }
    deviations
}

fn check_type(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    let (before, after) = old.kind.zip(new.kind)?;
    // Text and codes can look like anything, and a few cells say little about a type.
    let may_be_same_type =
        matches!((before, after), (Kind::Text | Kind::Code, _) | (Kind::Number, Kind::Code));
    if before == after || may_be_same_type || !old.is_well_filled() {
        return None;
    }
    let name = &new.name;
    let (swedish_before, before) = kind_words(before);
    let (swedish_after, after) = kind_words(after);
    Some(Rule::Types.broken(sentence!(
        "Kolumnen ”{name}” har {swedish_after} i stället för {swedish_before}.",
        "The column “{name}” has {after} instead of {before}."
    )))
}

fn check_unit(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    if old.unit == new.unit || old.kind.is_none() || new.kind.is_none() {
        return None;
    }
    let name = &new.name;
    let [before, after] =
        [&old.unit, &new.unit].map(|unit| if unit.is_empty() { "–" } else { unit });
    Some(Rule::Types.broken(sentence!(
        "Kolumnen ”{name}” har enheten ”{after}” i stället för ”{before}”.",
        "The column “{name}” has the unit “{after}” instead of “{before}”."
    )))
}

/// Returns the Swedish and English words for the values of a type.
const fn kind_words(kind: Kind) -> (&'static str, &'static str) {
    match kind {
        Kind::Number => ("tal", "numbers"),
        Kind::Date => ("datum", "dates"),
        Kind::Boolean => ("ja eller nej", "yes or no"),
        Kind::Geometry => ("geometrier", "geometries"),
        Kind::Code => ("koder", "codes"),
        Kind::Text => ("text", "text"),
    }
}
