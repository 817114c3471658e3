//! Recognises and compares units. No number is ever converted from one unit to another.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::LazyLock;

use super::Term;
use crate::model::column::Column;
use crate::model::table::{Table, fold_name};

/// The spellings of each unit, the usual one first.
const UNITS: [&str; 25] = [
    "kr|kr.|sek|kronor|:-",
    "tkr|tkr.|ksek|tsek|kkr|tusental kronor|tusentals kronor|tusen kronor|1000 kr|1 000 kr|tusental kr|tusentals kr",
    "mkr|mnkr|msek|miljoner kronor|milj kr", // typos: svenska
    "mdkr|mdr|miljarder kronor",             // typos: svenska
    "tusental|tusentals|thousands|1000-tal",
    "öre|ören",
    "eur|euro|€",
    "usd|$",
    "gbp|£",
    "nok",
    "dkk",
    "%|procent|percent", // typos: svenska
    "st|st.|styck|antal",
    "mm|millimeter|millimetres",
    "cm|centimeter|centimetres",
    "m|meter|meters|metres",
    "km|kilometer|kilometers|kilometres",
    "m2|m²|kvm|kvadratmeter|sqm|square metres",
    "km2|km²|kvadratkilometer",
    "ha|hektar|hectare|hectares",
    "acres|acre",
    "kg|kilogram",
    "ton|tonnes",
    "kwh",
    "mwh",
];

static SPELLINGS: LazyLock<BTreeMap<&str, &str>> = LazyLock::new(|| {
    let pairs = |all: &'static str| all.split('|').zip(all.split('|').take(1).cycle());
    UNITS.into_iter().flat_map(pairs).collect()
});

/// The units that multiply a number, so that they differ from a term without a unit too.
const SCALED: [&str; 4] = ["tkr", "mkr", "mdkr", "tusental"];

/// Returns the usual spelling of a known unit.
fn known_unit(unit: &str) -> Option<&'static str> {
    let unit = fold_name(unit);
    let unit = unit.strip_prefix("i ").or_else(|| unit.strip_prefix("in ")).unwrap_or(&unit);
    SPELLINGS.get(unit).copied()
}

/// Splits a name such as `Belopp (tkr)` or `belopp_tkr` into the name and a known unit.
pub(super) fn split_name(name: &str) -> Option<(&str, &'static str)> {
    let name = name.trim().trim_end_matches([')', ']']);
    // The longest unit is last: `tusental kronor` comes after `kronor`.
    let marks = name.rmatch_indices(['(', '[', ',', '_', ' ']).take(5);
    let (at, unit) =
        marks.filter_map(|(at, _)| Some((at, known_unit(name.get(at + 1..)?)?))).last()?;
    Some((name.get(..at)?, unit))
}

/// Returns the unit that a text states as in `Belopp i tkr`, if it states just one.
fn stated_in(text: &str) -> Option<&'static str> {
    const WORDS_MAX: usize = 200;
    let words = text.split([' ', ',', '.', ';', '\n']).filter(|word| !word.is_empty());
    let words: Vec<&str> = words.take(WORDS_MAX).collect();

    let mut units = (0..words.len()).filter_map(|start| leading_unit(words.get(start..)?));
    let unit = units.next()?;
    units.all(|other| other == unit).then_some(unit)
}

/// Returns the unit that some words begin with, as `(tkr)` or `i tusental kronor`.
fn leading_unit(words: &[&str]) -> Option<&'static str> {
    let (first, following) = words.split_first()?;
    if let Some(inner) = first.strip_prefix('(').and_then(|word| word.strip_suffix(')')) {
        return known_unit(inner);
    }
    if !["i", "in", "(i", "(in"].contains(first) {
        return None;
    }

    let unit_of_next =
        |count: usize| known_unit(following.get(..count)?.join(" ").trim_end_matches(')'));
    unit_of_next(2).or_else(|| unit_of_next(1))
}

/// Returns the usual spelling of a currency, or of a multiple of one.
pub(super) fn money(unit: &str) -> Option<&'static str> {
    known_unit(unit).filter(|unit| {
        unit.ends_with("kr") || ["eur", "usd", "gbp", "nok", "dkk", "öre"].contains(unit)
    })
}

/// Returns the units of money that a text or a file name mentions, apart from those in an amount such
/// as `over 5 tkr`.
#[doc(hidden)]
pub fn mentioned_units(text: &str) -> BTreeSet<&'static str> {
    const WORDS_MAX: usize = 2_000;
    let words =
        text.split(|character: char| !character.is_alphanumeric()).filter(|word| !word.is_empty());
    let words: Vec<String> = words.take(WORDS_MAX).map(str::to_lowercase).collect();

    let mut units = BTreeSet::new();
    let mut previous_word = "";
    let mut remaining = words.as_slice();
    while let [word, ..] = remaining {
        let follows_preposition = ["i", "in"].contains(&previous_word);
        let mut words_used = 1;
        let mut unit = None;
        if let Some((length, currency)) = leading_currency(remaining) {
            (words_used, unit) = (length, Some(currency));
        } else if follows_preposition && known_unit(word) == Some("tusental") {
            unit = Some("tkr");
        }

        // `5 tkr` and `1000 kr` are amounts, but `i 1000 kr` states a unit.
        let is_in_amount = is_amount(previous_word) || (is_amount(word) && !follows_preposition);
        if !is_in_amount {
            units.extend(unit);
        }
        previous_word = word;
        remaining = remaining.get(words_used..).unwrap_or_default();
    }
    units
}

/// Returns the longest unit of money that some words begin with, after its number of words.
fn leading_currency(words: &[String]) -> Option<(usize, &'static str)> {
    const UNIT_WORDS_MAX: usize = 3;
    (1..=UNIT_WORDS_MAX)
        .rev()
        .find_map(|count| Some((count, money(&words.get(..count)?.join(" "))?)))
}

/// A number from 1990 to 2099 is taken for a year.
fn is_amount(word: &str) -> bool {
    word.parse::<u64>().is_ok_and(|number| !(1990..2100).contains(&number))
}

/// The unit that a term's numbers must have.
pub(super) struct Expected(Option<String>);

impl Expected {
    /// Takes the term's unit, or else the one that its name, title or description states.
    pub(super) fn of(term: &Term) -> Self {
        if let Some(unit) = &term.unit {
            return Self(Some(usual_spelling(unit)));
        }

        let names = || [&term.name].into_iter().chain(&term.title);
        let in_name = names().find_map(|name| split_name(name)).map(|(_, unit)| unit);
        let in_description = || term.description.as_deref().and_then(stated_in);
        // A short name, such as `m` or `ha`, is too often something else.
        let as_whole_name =
            || names().filter(|name| name.len() > 3).find_map(|name| known_unit(name));
        Self(in_name.or_else(in_description).or_else(as_whole_name).map(str::to_owned))
    }

    pub(super) fn unit(&self) -> Option<&str> {
        self.0.as_deref()
    }

    /// Returns whether numbers in a unit may stand among the term's.
    pub(super) fn accepts(&self, unit: &str) -> bool {
        let unit = usual_spelling(unit);
        match &self.0 {
            Some(expected) => *expected == unit,
            None => !SCALED.contains(&unit.as_str()),
        }
    }

    /// Returns whether a unit is accepted only because the term states none.
    pub(super) fn is_unchecked(&self, unit: &str) -> bool {
        self.0.is_none() && self.accepts(unit) && !matches!(known_unit(unit), Some("kr" | "st"))
    }
}

/// Returns whether numbers in two units may share a column. Numbers without a unit may stand beside
/// any unit that does not multiply them.
pub(super) fn may_be_mixed(one: Option<&str>, other: Option<&str>) -> bool {
    match (one.map(usual_spelling), other.map(usual_spelling)) {
        (Some(one), Some(other)) => one == other,
        (Some(unit), None) | (None, Some(unit)) => !is_scaled(&unit),
        (None, None) => true,
    }
}

fn is_scaled(unit: &str) -> bool {
    SCALED.contains(&unit) || ["%", "öre"].contains(&unit)
}

/// Returns the multiple of a currency that a table's title or notes mention, such as `tkr`.
pub(super) fn scale_in_notes(table: &Table) -> Option<&'static str> {
    let notes = table.remarks().map(|note| note.english.as_str());
    notes.chain(table.title()).flat_map(mentioned_units).find(|unit| is_scaled(unit))
}

fn usual_spelling(unit: &str) -> String {
    known_unit(unit).map_or_else(|| fold_name(unit), str::to_owned)
}

/// Returns the unit of a file's column: from its schema or row of units, its name, or for amounts
/// the title of its table.
pub(super) fn of_column(column: &Column, table: &Table, is_money: bool) -> Option<String> {
    if let Some(unit) = column.unit() {
        return Some(unit.to_owned());
    }
    let mut names = [column.name()].into_iter().chain(column.header.as_deref());
    if let Some((_, unit)) = names.find_map(split_name) {
        return Some(unit.to_owned());
    }
    if !is_money {
        return None;
    }

    let title = table.title()?;
    let unit = split_name(title).map(|(_, unit)| unit).or_else(|| stated_in(title))?;
    unit.ends_with("kr").then(|| unit.to_owned())
}

/// Splits a cell such as `1 200 kr` or `$5` into its number and a known unit, or the term's own.
pub(super) fn split_cell<'t>(
    text: &'t str,
    column_unit: Option<&str>,
) -> (&'t str, Option<&'t str>) {
    // Most cells are bare numbers. Only units such as `m2` end with a digit.
    let is_digit = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_digit);
    let unsigned = text.strip_prefix('-').unwrap_or(text).as_bytes();
    if is_digit(unsigned.first()) && is_digit(unsigned.last()) && !text.contains('m') {
        return (text, None);
    }

    let is_numeric = |character: char| {
        character.is_ascii_digit() || character.is_whitespace() || ".,+-−–'’".contains(character)
    };
    let is_quantity = |number: &str, unit: &str| {
        !number.is_empty() && (column_unit == Some(unit) || known_unit(unit).is_some())
    };

    if let Some(unit_start) = text.find(|character| !is_numeric(character))
        && let (number, unit) = text.split_at(unit_start)
        && is_quantity(number, unit)
    {
        return (number.trim(), Some(unit));
    }
    if let Some(number_start) = text.find(is_numeric)
        && let (unit, number) = text.split_at(number_start)
        && is_quantity(number, unit)
    {
        return (number.trim(), Some(unit));
    }
    (text, None)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_unit_is_found_in_prose_and_names_but_not_in_an_amount() {
        for (text, expected) in [
            ("Alla belopp anges i tusental kronor (tkr).", "tkr"),
            ("Belopp i 1 000 kr, före moms", "tkr"),
            ("Amounts in thousands", "tkr"),
            ("reskontra_2025_KSEK.csv", "tkr"),
            ("Belopp i öre", "öre"),
            ("Fakturor över 5 tkr eller 1 000 kr", ""),
            ("Tusentals fakturor från Örebro", ""),
        ] {
            assert_eq!(mentioned_units(text).into_iter().collect::<String>(), expected, "{text}");
        }
    }
}
