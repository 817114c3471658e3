//! The questions whose answers settle a held edition's concerns.

use dela_tables::contract::Rule;

use super::HeldEdition;
use crate::publish::{Concern, ConcernKind};

/// The most new columns that are asked about. A file with more is another table.
const COLUMNS_MAX: usize = 12;

/// A question that one of the [`Answers`](super::Answers) settles.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Question {
    /// Does it replace this part, which has the same period?
    Replaces(String),
    /// Is it the whole of this period?
    IsWhole(String),
    /// Which period does it cover?
    Period,
    /// Is the column with this heading one of those that are missing?
    SameColumn {
        /// The new heading.
        heading: String,
        /// The names of the missing columns, the likeliest first.
        known: Vec<String>,
    },
    /// Is its last row a total?
    Total,
    /// Is this closed period to be a part of its file's table?
    ClosedPeriod,
}

impl HeldEdition {
    /// Returns the questions that it raises. There are none if it has a concern that needs a look at its
    /// rows, such as a privacy finding.
    pub fn questions(&self) -> Vec<Question> {
        let needs_look = |concern: &Concern| {
            // New tables and nested fields have no columns of their own.
            let is_unknown = concern.rule == Some(Rule::NewColumns) && concern.columns.is_empty();
            concern.kind != ConcernKind::SharpChange
                || concern.rule == Some(Rule::Contacts)
                || is_unknown
        };
        if !self.is_stored || self.concerns.iter().any(needs_look) {
            return Vec::new();
        }

        let mut questions = Vec::new();
        if self.closed_file.is_some() {
            questions.push(Question::ClosedPeriod);
        }
        for concern in &self.concerns {
            match (concern.rule, &concern.other_part, &concern.period) {
                (_, Some(_), _) if self.closed_file.is_some() => {}
                (_, Some(other), _) => questions.push(Question::Replaces(other.clone())),
                (Some(Rule::Rows), _, Some(period)) => {
                    questions.push(Question::IsWhole(period.clone()));
                }
                _ if concern.is_unknown_period() => questions.push(Question::Period),
                _ if concern.is_total_row() => questions.push(Question::Total),
                _ => {}
            }
        }

        let columns_of = |rule| {
            let own = self.concerns.iter().filter(move |concern| concern.rule == Some(rule));
            own.flat_map(|concern| concern.columns.clone()).collect::<Vec<_>>()
        };
        let known = columns_of(Rule::Columns);
        let new = columns_of(Rule::NewColumns);
        // A column that replaces none is unknown, and so may be private.
        if new.len() > known.len().min(COLUMNS_MAX) {
            return Vec::new();
        }
        for (place, heading) in new.into_iter().enumerate() {
            // The missing column in the same order is the likeliest.
            let mut known = known.clone();
            known[..=place].rotate_right(1);
            questions.push(Question::SameColumn { heading, known });
        }
        questions
    }
}
