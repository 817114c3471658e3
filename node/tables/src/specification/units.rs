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
fn known(unit: &str) -> Option<&'static str> {
    let unit = fold_name(unit);
    let unit = unit.strip_prefix("i ").or_else(|| unit.strip_prefix("in ")).unwrap_or(&unit);
    SPELLINGS.get(unit).copied()
}

/// Splits a name such as `Belopp (tkr)` or `belopp_tkr` into the name and a known unit.
pub(super) fn split_name(name: &str) -> Option<(&str, &'static str)> {
    let name = name.trim().trim_end_matches([')', ']']);
    // The longest unit is last: `tusental kronor` comes after `kronor`.
    let marks = name.rmatch_indices(['(', '[', ',', '_', ' ']).take(5);
    let (at, unit) = marks.filter_map(|(at, _)| Some((at, known(name.get(at + 1..)?)?))).last()?;
    Some((name.get(..at)?, unit))
}

/// Returns the unit that a text states as in `Belopp i tkr`, if it states just one.
fn stated_in(text: &str) -> Option<&'static str> {
    const WORDS_MAX: usize = 200;
    let words = text.split([' ', ',', '.', ';', '\n']).filter(|word| !word.is_empty());
    let words: Vec<&str> = words.take(WORDS_MAX).collect();
    let mut units = (0..words.len()).filter_map(|at| {
        let word = *words.get(at)?;
        if let Some(inner) = word.strip_prefix('(').and_then(|word| word.strip_suffix(')')) {
            return known(inner);
        }
        let phrase =
            |count: usize| known(words.get(at + 1..=at + count)?.join(" ").trim_end_matches(')'));
        let precedes_unit = ["i", "in", "(i", "(in"].contains(&word);
        if precedes_unit { phrase(2).or_else(|| phrase(1)) } else { None }
    });
    let unit = units.next()?;
    units.all(|other| other == unit).then_some(unit)
}

/// Returns the usual spelling of a currency, or of a multiple of one.
pub(super) fn money(unit: &str) -> Option<&'static str> {
    known(unit).filter(|unit| {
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

    let mut found = BTreeSet::new();
    let mut before = "";
    let mut rest = words.as_slice();
    while let [word, ..] = rest {
        let is_stated = ["i", "in"].contains(&before);
        let phrase = |count: usize| Some((count, money(&rest.get(..count)?.join(" "))?));
        // A unit may have up to three words, and the longest match wins.
        let unit = (1..=3).rev().find_map(phrase);
        let unit =
            unit.or_else(|| (is_stated && known(word) == Some("tusental")).then_some((1, "tkr")));

        // A number from 1990 to 2099 is taken for a year.
        let is_amount =
            |word: &str| word.parse::<u64>().is_ok_and(|number| !(1990..2100).contains(&number));
        if !is_amount(before) && (is_stated || !is_amount(word)) {
            found.extend(unit.map(|(_, unit)| unit));
        }
        before = word;
        rest = rest.get(unit.map_or(1, |(count, _)| count)..).unwrap_or_default();
    }
    found
}

/// The unit that a term's numbers must have.
pub(super) struct Expected(Option<String>);

impl Expected {
    /// Takes the term's unit, or else the one that its name, title or description states.
    pub(super) fn of(term: &Term) -> Self {
        let names = || [&term.name].into_iter().chain(&term.title);
        let named = || {
            names()
                .find_map(|name| split_name(name).map(|(_, unit)| unit))
                .or_else(|| term.description.as_deref().and_then(stated_in))
                .or_else(|| names().filter(|name| name.len() > 3).find_map(|name| known(name)))
                .map(str::to_owned)
        };
        Self(term.unit.as_deref().map(usual).or_else(named))
    }

    pub(super) fn unit(&self) -> Option<&str> {
        self.0.as_deref()
    }

    /// Returns whether numbers in a unit may stand among the term's.
    pub(super) fn accepts(&self, unit: &str) -> bool {
        let unit = usual(unit);
        match &self.0 {
            Some(expected) => *expected == unit,
            None => !SCALED.contains(&unit.as_str()),
        }
    }

    /// Returns whether a unit is accepted only because the term states none.
    pub(super) fn is_unchecked(&self, unit: &str) -> bool {
        self.0.is_none() && self.accepts(unit) && !matches!(known(unit), Some("kr" | "st"))
    }
}

/// Returns whether numbers in two units may share a column. Numbers without a unit may stand beside
/// any unit that does not multiply them.
pub(super) fn may_be_mixed(one: Option<&str>, other: Option<&str>) -> bool {
    match (one.map(usual), other.map(usual)) {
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

fn usual(unit: &str) -> String {
    known(unit).map_or_else(|| fold_name(unit), str::to_owned)
}

/// Returns the unit of a file's column: from its schema or row of units, its name, or for amounts
/// the title of its table.
pub(super) fn of_column(column: &Column, table: &Table, is_money: bool) -> Option<String> {
    if let Some(unit) = column.unit() {
        return Some(unit.to_owned());
    }
    let mut names = [column.name()].into_iter().chain(column.header.as_deref());
    let in_title = || {
        if !is_money {
            return None;
        }
        let title = table.title()?;
        let unit = split_name(title).map(|(_, unit)| unit).or_else(|| stated_in(title));
        unit.filter(|unit| unit.ends_with("kr"))
    };
    names.find_map(split_name).map(|(_, unit)| unit).or_else(in_title).map(str::to_owned)
}

/// Splits a cell such as `1 200 kr` or `$5` into its number and a known unit, or the term's own.
pub(super) fn split_cell<'t>(text: &'t str, own: Option<&str>) -> (&'t str, Option<&'t str>) {
    let is_digit = |byte: Option<&u8>| byte.is_some_and(u8::is_ascii_digit);
    let bytes = text.strip_prefix('-').unwrap_or(text).as_bytes();
    if is_digit(bytes.first()) && is_digit(bytes.last()) && !text.contains('m') {
        return (text, None);
    }
    let is_number = |character: char| {
        character.is_ascii_digit() || character.is_whitespace() || ".,+-−–'’".contains(character)
    };
    let suffix = text.find(|character| !is_number(character)).map(|at| text.split_at(at));
    let prefix = text.find(is_number).map(|at| text.split_at(at)).map(|(unit, rest)| (rest, unit));
    let is_unit = |(number, unit): &(&str, &str)| {
        !number.is_empty() && (own == Some(*unit) || known(unit).is_some())
    };
    let found = suffix.filter(is_unit).or_else(|| prefix.filter(is_unit));
    found.map_or((text, None), |(number, unit)| (number.trim(), Some(unit)))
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
