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

/// Returns whether no answer can settle a concern without a look at the edition's rows.
fn needs_look_at_rows(concern: &Concern) -> bool {
    // New tables and nested fields have no columns of their own.
    let has_unknown_content = concern.rule == Some(Rule::NewColumns) && concern.columns.is_empty();
    concern.kind != ConcernKind::SharpChange
        || concern.rule == Some(Rule::Contacts)
        || has_unknown_content
}

impl HeldEdition {
    /// Returns the questions that it raises. There are none if it has a concern that needs a look at its
    /// rows, such as a privacy finding.
    pub fn questions(&self) -> Vec<Question> {
        if !self.is_stored || self.concerns.iter().any(needs_look_at_rows) {
            return Vec::new();
        }

        let missing_columns = self.columns_breaking(Rule::Columns);
        let new_columns = self.columns_breaking(Rule::NewColumns);
        // A column that replaces none is unknown, and so may be private.
        if new_columns.len() > missing_columns.len().min(COLUMNS_MAX) {
            return Vec::new();
        }

        let mut questions = Vec::new();
        if self.closed_file.is_some() {
            questions.push(Question::ClosedPeriod);
        }
        questions.extend(self.concerns.iter().filter_map(|concern| self.question_about(concern)));

        for (position, heading) in new_columns.into_iter().enumerate() {
            // The missing column in the same order is the likeliest, so it comes first.
            let mut known = missing_columns.clone();
            known[..=position].rotate_right(1);
            questions.push(Question::SameColumn { heading, known });
        }
        questions
    }

    /// Returns the question that settles a concern about a period or a row of totals.
    fn question_about(&self, concern: &Concern) -> Option<Question> {
        if let Some(other_part) = &concern.other_part {
            // A closed period replaces no file.
            return self.closed_file.is_none().then(|| Question::Replaces(other_part.clone()));
        }

        if concern.rule == Some(Rule::Rows)
            && let Some(period) = &concern.period
        {
            Some(Question::IsWhole(period.clone()))
        } else if concern.is_unknown_period() {
            Some(Question::Period)
        } else if concern.is_total_row() {
            Some(Question::Total)
        } else {
            None
        }
    }

    /// Returns the columns that its concerns about one rule name.
    fn columns_breaking(&self, rule: Rule) -> Vec<String> {
        let concerns = self.concerns.iter().filter(|concern| concern.rule == Some(rule));
        concerns.flat_map(|concern| concern.columns.clone()).collect()
    }
}
