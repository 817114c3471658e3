//! The text of a cell: its normal form, its escaping, and the several values that it may hold.
//!
//! Invariant: `unescape(escape(text))` is `text`, also if a CSV writer has put an apostrophe before
//! a formula in between.

use dela_tables::spreadsheet_field;
use unicode_normalization::UnicodeNormalization as _;

/// The placeholder for a distribution without a value, in a cell that has one line for each.
pub(super) const NONE: &str = "–";

/// The maximum length of a cell, in UTF-16 code units. Excel allows 32,767.
pub(super) const CELL_CHARS_MAX: usize = 32_700;

/// The maximum number of values or lines in a cell. Each is compared with the published ones.
pub(super) const VALUES_MAX: usize = 500;

/// The maximum number of comma-separated parts in a concept's label.
const LABEL_PARTS_MAX: usize = 4;

/// Returns the letters and digits of a text, in lower case and without accents.
pub(super) fn fold(text: &str) -> String {
    text.nfd().filter(|c| c.is_alphanumeric()).flat_map(char::to_lowercase).collect()
}

/// Removes the differences that saving a spreadsheet can cause.
pub(super) fn tidy(text: &str) -> String {
    let unix = text.replace("\r\n", "\n").replace('\r', "\n");
    let is_kept = |c: &char| match c {
        '\n' | '\t' => true,
        '\u{feff}' | '\u{fffe}' | '\u{ffff}' => false,
        _ => !c.is_control(),
    };
    unix.chars().filter(is_kept).nfc().collect::<String>().trim().to_owned()
}

/// Returns whether a text is one or more apostrophes before a formula.
fn is_escaped(text: &str) -> bool {
    let rest = text.trim_start_matches('\'');
    let is_formula = || {
        let field = spreadsheet_field(rest, ',');
        field.starts_with('\'') || field.starts_with("\"'")
    };
    rest.len() < text.len() && is_formula()
}

/// Protects an apostrophe that [`unescape`] would remove.
pub(super) fn escape(text: String) -> String {
    if is_escaped(&text) { format!("'{text}") } else { text }
}

/// Removes the apostrophe that keeps a text from running as a formula.
pub(super) fn unescape(text: &str) -> &str {
    if is_escaped(text) { text.strip_prefix('\'').unwrap_or(text) } else { text }
}

/// Returns whether a cell is empty or has a common placeholder for no value.
pub(super) fn is_empty_cell(text: &str) -> bool {
    ["", "-", NONE, "—", "n/a"].iter().any(|none| text.eq_ignore_ascii_case(none))
}

/// Reads yes or no.
pub(crate) fn yes_or_no(text: &str) -> Option<bool> {
    match fold(text).as_str() {
        "ja" | "j" | "yes" | "y" | "x" | "1" | "true" | "sant" => Some(true),
        "nej" | "n" | "no" | "0" | "false" | "falskt" => Some(false),
        _ => None,
    }
}

const SEPARATORS: [char; 4] = ['\n', ';', ',', '|'];

fn begins_url(text: &str) -> bool {
    let has = |start: &str| {
        text.get(..start.len()).is_some_and(|prefix| prefix.eq_ignore_ascii_case(start))
    };
    ["http://", "https://", "ftp://", "www."].into_iter().any(has)
}

/// Returns the offsets at which the first value of a text may end.
fn possible_value_ends(text: &str) -> impl Iterator<Item = usize> {
    let is_url = begins_url(text);
    let ends_value = move |(offset, separator): &(usize, &str)| {
        let following = text.get(offset + 1..).unwrap_or_default();
        let is_followed_by_space =
            following.is_empty() || following.starts_with(char::is_whitespace);
        match *separator {
            "\n" => true,
            " " => is_url && begins_url(following),
            // The other separators are also parts of URLs.
            _ => !is_url || is_followed_by_space || begins_url(following),
        }
    };
    let separators = text.match_indices(|c| c == ' ' || SEPARATORS.contains(&c));
    separators.filter(ends_value).map(|(offset, _)| offset).chain([text.len()])
}

/// Returns the length of the longest value at the start of a text: up to a separator, or further if
/// that completes a label or one of the `published` values.
fn first_value_length(text: &str, published: &[&str], is_label: impl Fn(&str) -> bool) -> usize {
    let mut ends = possible_value_ends(text).take(LABEL_PARTS_MAX);
    let plain_length = ends.next().unwrap_or(text.len());
    let label_length = ends.filter(|end| text.get(..*end).is_some_and(&is_label)).last();

    let is_first_value = |value: &str| {
        let after = text.strip_prefix(value);
        after.is_some_and(|after| after.is_empty() || after.starts_with(['\n', ';']))
    };
    let matching = published.iter().filter(|value| is_first_value(value));
    let published_length = matching.map(|value| value.len()).max();

    plain_length.max(label_length.unwrap_or(0)).max(published_length.unwrap_or(0))
}

/// Splits a cell into values. A separator does not split one of the `published` values, nor a text
/// for which `is_label` holds. Returns `None` if there are more than [`VALUES_MAX`].
pub(super) fn split<'a>(
    cell: &'a str,
    published: &[&str],
    is_label: impl Fn(&str) -> bool,
) -> Option<Vec<&'a str>> {
    let is_gap = |c: char| c.is_whitespace() || SEPARATORS.contains(&c);
    let mut values = Vec::new();
    let mut rest = cell.trim_start_matches(is_gap);
    while !rest.is_empty() {
        let length = first_value_length(rest, published, &is_label);
        let (value, after) = rest.split_at_checked(length)?;
        values.push(value.trim());
        if values.len() > VALUES_MAX {
            return None;
        }
        rest = after.trim_start_matches(is_gap);
    }
    Some(values)
}
