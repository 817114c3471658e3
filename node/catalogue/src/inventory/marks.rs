//! Finds the rows that a column which is not imported keeps from being published.
//!
//! People name such columns freely, so a column is judged by its values as well as its header.
//!
//! Invariant: in a column of statuses, a value that is not understood never publishes its row.

use super::cells::{is_none, yes_or_no};
use crate::vocabulary::marks::{Mark, has_negation, has_reservation, means_published, words};

/// The maximum number of words in a status. Longer values are comments.
const STATUS_WORDS_MAX: usize = 3;

/// Endings of a header's last word that mark a column of publication statuses.
const STATUS_ENDS: [&str; 18] = [
    "status",
    "publicering",
    "publiceringsbeslut",
    "publicerad",
    "publicerat",
    "publiceras",
    "publicera",
    "published",
    "publish",
    "synlig",
    "synlighet",
    "visible",
    "visibility",
    "offentlig",
    "publik",
    "public",
    "godkand",
    "approved",
];

/// Parts of headers whose columns grade secrecy. Yes, and any unknown value, holds a row.
const SECRECY_PARTS: [&str; 9] = [
    "sekretess",
    "hemlig",
    "konfiden",
    "confiden",
    "skyddsklass",
    "sakerhetsklass",
    "informationsklass",
    "infoklass",
    "securityclass",
];

/// Parts of headers under which yes holds a row. Other values may be the names of people.
const WARNING_PARTS: [&str; 9] = [
    "kanslig",
    "sensitiv",
    "personuppgift",
    "personaldata",
    "gdpr",
    "restricted",
    "skyddsvard",
    "utkast",
    "draft",
];

/// How the cells of one column are read.
pub(super) struct MarkColumn {
    /// The answer that holds a row, if the header asks such a question.
    holding_answer: Option<bool>,
    /// Whether every value must be understood.
    has_statuses: bool,
    /// Whether an empty cell lacks the mark that the other rows have.
    needs_value: bool,
}

impl MarkColumn {
    /// Judges a column. Returns `None` if the steward has dismissed it with `#`.
    pub(super) fn new<'a>(header: &str, cells: impl Iterator<Item = &'a str>) -> Option<Self> {
        if header.starts_with('#') {
            return None;
        }

        let name = words(header.split(['(', '[', '\n']).next().unwrap_or_default());
        let has = |parts: &[&str]| parts.iter().any(|part| name.concat().contains(part));
        let has_status_ending = |word: &String| STATUS_ENDS.iter().any(|end| word.ends_with(end));
        let is_negated = has_negation(&name);
        let is_status = name
            .iter()
            .rfind(|word| !has_negation(&[(*word).clone()]))
            .is_some_and(has_status_ending)
            || name.first().is_some_and(|word| word == "status");

        let is_secrecy = has(&SECRECY_PARTS);
        // These Swedish stems mean "assessed" or "reviewed", which reverses the answer that holds a
        // row back.
        let is_reviewed = has(&["provad", "granskad", "bedomd"]);
        let holding_answer = if is_secrecy || has(&WARNING_PARTS) {
            Some(is_negated == is_reviewed)
        } else {
            is_status.then_some(is_negated)
        };

        let mut column = Self { holding_answer, has_statuses: true, needs_value: false };
        let mut rows = 0_usize;
        let mut filled = 0_usize;
        let mut closed = 0_usize;
        let mut has_open = false;
        let mut has_published = false;
        let mut is_brief = true;
        let mut has_doubt = false;

        for cell in cells {
            rows += 1;
            if !is_none(cell) {
                let mark = column.mark(cell);
                filled += 1;
                closed += usize::from(mark == Mark::Closed);
                has_doubt |= mark == Mark::Suspect;
                has_open |= mark == Mark::Open;
                has_published |= means_published(cell);
                is_brief &= cell.split_whitespace().count() <= STATUS_WORDS_MAX;
            }
        }

        column.has_statuses = is_status
            || is_secrecy
            || (has_published && is_brief)
            || (has_open && (closed > 0 || (has_doubt && is_brief)))
            || closed * 2 > filled;
        column.needs_value = has_open
            && holding_answer != Some(true)
            && (is_status || (column.has_statuses && filled * 2 > rows));
        Some(column)
    }

    pub(super) fn mark(&self, cell: &str) -> Mark {
        if is_none(cell) {
            return if self.needs_value { Mark::Unknown } else { Mark::Silent };
        }
        // A column such as "Last published" has dates, or links to where that was.
        if cell.contains("://") || (cell.len() > 3 && super::dates::parse(cell).is_ok()) {
            return Mark::Silent;
        }

        let answer = match &*cell.to_lowercase() {
            "ingen" | "inga" | "none" => Some(false),
            // A digit may be a grade, where 1 is not yes.
            "1" if self.holding_answer == Some(true) => return Mark::Unknown,
            text => yes_or_no(text)
                .or_else(|| yes_or_no(text.split_once(',')?.0).filter(|is_yes| *is_yes)),
        };

        let mark = match answer.zip(self.holding_answer) {
            Some((answer, holding)) if answer == holding => Mark::Closed,
            Some(_) => Mark::Open.max(Mark::of_prose(cell)),
            None if self.has_statuses => Mark::of_status(cell),
            None => Mark::of_prose(cell),
        };
        if has_reservation(cell) { mark.max(Mark::Suspect) } else { mark }
    }
}
