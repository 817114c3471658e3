//! Recognises a row of units below the header.
//!
//! Invariant: words in a column of numbers are not enough, because `fewer than 4` is a value.

use super::sample::{Look, Profile, Row};

const UNITS: &str = "kr|tkr|mkr|mnkr|mdkr|kronor|sek|ksek|msek|eur|euro|usd|st|styck|antal|andel|\
    procent|promille|personer|år|dagar|dygn|timmar|tim|h|min|minuter|s|sek.|mm|cm|dm|m|km|meter|m2|\
    m3|km2|kvm|ha|hektar|l|ml|liter|mg|g|kg|t|ton|w|kw|mw|kwh|mwh|gwh|twh|v|hpa|pa|kpa|bar|mbar|\
    dbar|db|dba|c|k|degc|deg|grader|ppm|ppb|psu|ntu|fnu|index|count|number|percent|persons|years|\
    days|hours|tonnes|degrees|utc|text|åååå-mm-dd|yyyy-mm-dd";

/// Labels that mark a row of units.
const CAPTIONS: [&str; 4] = ["enhet", "enheter", "unit", "units"];

const UNIT_CHARS_MAX: usize = 20;

/// Returns whether a text is a placeholder for "no unit".
pub(super) fn is_placeholder(text: &str) -> bool {
    text.chars().all(|mark| ['-', '–', '—'].contains(&mark))
        || CAPTIONS.contains(&text.trim_end_matches(':').to_lowercase().as_str())
}

fn is_unit(text: &str) -> bool {
    let lower = text.to_lowercase();
    let is_known = |word: &str| UNITS.split('|').any(|unit| unit == word);
    // A list of examples, such as `(A, B etc)`, is an instruction.
    let has_examples = [" etc", "e.g.", "t.ex.", " osv"].iter().any(|word| lower.contains(word));
    let is_bracketed = text.starts_with(['(', '[']) && text.ends_with([')', ']']) && !has_examples;
    let is_value = text.starts_with(|first: char| first.is_ascii_digit() || "<>".contains(first));
    let has_symbol = text.contains(['%', '‰', '°', '²', '³', 'µ', '€', '$']);
    let begins_with_unit = lower.split_once(['/', ' ']).is_some_and(|(first, _)| is_known(first));
    !is_value && (is_bracketed || has_symbol || is_known(&lower) || begins_with_unit)
}

/// Returns whether a label states a unit of its own, as `Investeringar, mnkr` does.
pub(super) fn ends_with_unit(label: &str) -> bool {
    let unit = label.rsplit_once([',', '(']).map(|(_, end)| end.trim_matches([' ', ')']));
    unit.is_some_and(|unit| unit.len() > 1 && is_unit(unit))
}

/// Returns whether the first of some rows has the units of the others.
pub(super) fn is_unit_row(rows: &[Row<'_>]) -> bool {
    let Some((row, below)) = rows.split_first().filter(|(_, below)| !below.is_empty()) else {
        return false;
    };
    let is_far_too_long = |text: &str| text.len() > UNIT_CHARS_MAX * char::MAX_LEN_UTF8;
    if row.filled().any(|(_, cell)| cell.look.is_amount() || is_far_too_long(cell.text)) {
        return false;
    }

    let profile = Profile::new(below);
    let words: Vec<_> = row.filled().filter(|(_, cell)| !is_placeholder(cell.text)).collect();
    if words.is_empty() {
        // A name with dashes for its values is data, but such a row has a word.
        return row.count > 1;
    }

    let is_captioned = row.label().contains(char::is_alphabetic) && is_placeholder(row.label());
    let unit_count = words.iter().filter(|(_, cell)| is_unit(cell.text)).count();
    let all_fit = words.iter().all(|(column, cell)| {
        cell.text.chars().count() <= UNIT_CHARS_MAX
            && (profile.look(*column) != Look::Words || is_unit(cell.text))
    });
    let has_unit_above_amounts = words.iter().any(|(column, cell)| {
        profile.look(*column).is_amount() && (is_captioned || is_unit(cell.text))
    });
    all_fit && has_unit_above_amounts && (is_captioned || unit_count * 2 >= words.len())
}
