//! Finds the rows that a column which is not imported keeps from being published.
//!
//! People name such columns freely, so a column is judged by its values as well as its header.
//!
//! Invariant: in a column of statuses, a value that is not understood never publishes its row.

use super::cells::{is_empty_cell, yes_or_no};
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

/// What a column's header says about its values.
struct HeaderMeaning {
    is_status: bool,
    is_secrecy: bool,
    holding_answer: Option<bool>,
}

impl HeaderMeaning {
    fn of(header: &str) -> Self {
        let name = words(header.split(['(', '[', '\n']).next().unwrap_or_default());
        let contains_any = |parts: &[&str]| parts.iter().any(|part| name.concat().contains(part));
        let is_negated = has_negation(&name);
        let is_status = names_status(&name);
        let is_secrecy = contains_any(&SECRECY_PARTS);

        // These Swedish stems mean "assessed" or "reviewed", which reverses the answer that holds a
        // row back.
        let is_reviewed = contains_any(&["provad", "granskad", "bedomd"]);
        let holding_answer = if is_secrecy || contains_any(&WARNING_PARTS) {
            Some(is_negated == is_reviewed)
        } else {
            is_status.then_some(is_negated)
        };
        Self { is_status, is_secrecy, holding_answer }
    }
}

fn names_status(words: &[String]) -> bool {
    let last_word = words.iter().rfind(|word| !has_negation(core::slice::from_ref(*word)));
    last_word.is_some_and(|word| STATUS_ENDS.iter().any(|end| word.ends_with(end)))
        || words.first().is_some_and(|word| word == "status")
}

/// What a column's cells say if they are read as statuses.
#[derive(Default)]
struct CellCounts {
    rows: usize,
    filled: usize,
    open: usize,
    closed: usize,
    suspect: usize,
    published: usize,
    /// The cells that are too long to be a status.
    comments: usize,
}

impl CellCounts {
    fn of<'a>(column: &MarkColumn, cells: impl Iterator<Item = &'a str>) -> Self {
        let mut counts = Self::default();
        for cell in cells {
            counts.rows += 1;
            if is_empty_cell(cell) {
                continue;
            }
            let mark = column.mark(cell);
            counts.filled += 1;
            counts.open += usize::from(mark == Mark::Open);
            counts.closed += usize::from(mark == Mark::Closed);
            counts.suspect += usize::from(mark == Mark::Suspect);
            counts.published += usize::from(means_published(cell));
            counts.comments += usize::from(cell.split_whitespace().count() > STATUS_WORDS_MAX);
        }
        counts
    }

    const fn look_like_statuses(&self) -> bool {
        let is_brief = self.comments == 0;
        let has_held_rows = self.closed > 0 || (self.suspect > 0 && is_brief);
        let is_mixed = self.open > 0 && has_held_rows;
        let is_mostly_closed = self.closed * 2 > self.filled;
        (self.published > 0 && is_brief) || is_mixed || is_mostly_closed
    }
}

impl MarkColumn {
    /// Judges a column. Returns `None` if the steward has dismissed it with `#`.
    pub(super) fn new<'a>(header: &str, cells: impl Iterator<Item = &'a str>) -> Option<Self> {
        if header.starts_with('#') {
            return None;
        }

        let HeaderMeaning { is_status, is_secrecy, holding_answer } = HeaderMeaning::of(header);
        let as_statuses = Self { holding_answer, has_statuses: true, needs_value: false };
        let counts = CellCounts::of(&as_statuses, cells);
        let has_statuses = is_status || is_secrecy || counts.look_like_statuses();

        let marks_open_rows = counts.open > 0 && holding_answer != Some(true);
        let is_mostly_filled = counts.filled * 2 > counts.rows;
        let needs_value = marks_open_rows && (is_status || (has_statuses && is_mostly_filled));
        Some(Self { holding_answer, has_statuses, needs_value })
    }

    pub(super) fn mark(&self, cell: &str) -> Mark {
        if is_empty_cell(cell) {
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
            text => yes_or_no(text).or_else(|| is_yes_with_comment(text).then_some(true)),
        };

        let mark = match answer.zip(self.holding_answer) {
            Some((answer, holding_answer)) if answer == holding_answer => Mark::Closed,
            // The greater of two marks is the stricter.
            Some(_) => Mark::Open.max(Mark::of_prose(cell)),
            None if self.has_statuses => Mark::of_status(cell),
            None => Mark::of_prose(cell),
        };
        if has_reservation(cell) { mark.max(Mark::Suspect) } else { mark }
    }
}

fn is_yes_with_comment(text: &str) -> bool {
    text.split_once(',').is_some_and(|(answer, _)| yes_or_no(answer) == Some(true))
}
