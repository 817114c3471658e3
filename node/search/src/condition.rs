//! Search conditions as a tree, which query languages are translated into.
//!
//! Invariant: a condition is evaluated exactly or rejected, never approximated. Each query
//! language's parser must limit the depth and width of the tree, since no other code builds
//! conditions from untrusted input.

use core::ops::Bound;

use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;
use tantivy::Term as IndexTerm;
use tantivy::query::{
    AllQuery, BooleanQuery, ConstScoreQuery, EmptyQuery, ExistsQuery, Occur, Query, RangeQuery,
    TermQuery,
};
use tantivy::schema::IndexRecordOption;

use crate::schema::Fields;
use crate::{SearchError, Term, query_parser};

/// A condition that hits must satisfy.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Condition {
    /// Matches every entry.
    Everything,
    /// These words occur, matched as in a normal search.
    Words(String),
    /// These words occur in the title.
    Title(String),
    /// These words occur as an unstemmed phrase.
    Phrase {
        /// The words.
        text: String,
        /// Whether only the title counts.
        in_title: bool,
    },
    /// A word begins with this prefix.
    Beginning {
        /// The prefix.
        text: String,
        /// Whether only the title counts.
        in_title: bool,
    },
    /// The entry has this id.
    Id(EntityId),
    /// It has this value.
    Is(Term, String),
    /// It has a value with this prefix.
    Begins(Term, String),
    /// It has any value.
    Has(Term),
    /// Its record was signed within this time range.
    Signed(Bound<Timestamp>, Bound<Timestamp>),
    /// All of these hold.
    All(Vec<Self>),
    /// At least one of these holds.
    Any(Vec<Self>),
    /// This does not hold.
    Not(Box<Self>),
}

impl Condition {
    /// Converts the condition to a tantivy query.
    pub(crate) fn query(&self, fields: &Fields) -> Result<Box<dyn Query>, SearchError> {
        Ok(match self {
            // Tantivy panics on a range without bounds.
            Self::Everything | Self::Signed(Bound::Unbounded, Bound::Unbounded) => {
                Box::new(AllQuery)
            }
            // Text with only punctuation matches nothing.
            Self::Words(text) => {
                query_parser::query(text, fields)?.unwrap_or_else(|| Box::new(EmptyQuery))
            }
            Self::Title(text) => query_parser::title(text, fields)?,
            Self::Phrase { text, in_title } => query_parser::phrase(text, *in_title, fields)?,
            Self::Beginning { text, in_title } => query_parser::beginning(text, *in_title, fields)?,
            Self::Id(id) => filter_by_term(IndexTerm::from_field_bytes(fields.id, id.as_bytes())),
            Self::Is(term, value) => query_parser::filter_by_values(
                fields.filtered_by(*term),
                core::slice::from_ref(value),
            ),
            Self::Begins(term, value) => {
                let per_field = fields
                    .filtered_by(*term)
                    .map(|field| query_parser::filter_by_prefix(field, value));
                Box::new(BooleanQuery::union(per_field.collect()))
            }
            Self::Has(term) => Box::new(ExistsQuery::new(term.name().to_owned(), false)),
            Self::Signed(from, to) => {
                let bound = |bound: &Bound<Timestamp>| {
                    bound.map(|at| IndexTerm::from_field_u64(fields.signed, at.as_millis()))
                };
                let range = RangeQuery::new(bound(from), bound(to));
                Box::new(ConstScoreQuery::new(Box::new(range), 0.0))
            }
            Self::All(all) => all_of(all, fields)?,
            Self::Any(any) => {
                let any = any.iter().map(|condition| condition.query(fields));
                Box::new(BooleanQuery::union(any.collect::<Result<_, _>>()?))
            }
            Self::Not(negated) => all_of(&[Self::Not(negated.clone())], fields)?,
        })
    }
}

/// Returns the conjunction of conditions. Tantivy can only subtract from positive matches, so if
/// all conditions are negated, it starts from all entries.
fn all_of(conditions: &[Condition], fields: &Fields) -> Result<Box<dyn Query>, SearchError> {
    let mut clauses = Vec::with_capacity(conditions.len() + 1);
    for condition in conditions {
        clauses.push(match condition {
            Condition::Not(negated) => (Occur::MustNot, negated.query(fields)?),
            other => (Occur::Must, other.query(fields)?),
        });
    }
    // Tantivy can only subtract from positive matches.
    if clauses.iter().all(|(occur, _)| *occur == Occur::MustNot) {
        clauses.push((Occur::Must, Box::new(AllQuery)));
    }
    Ok(Box::new(BooleanQuery::new(clauses)))
}

/// Returns a filter query for one term. Its score is 0, so it does not affect the ranking.
fn filter_by_term(term: IndexTerm) -> Box<dyn Query> {
    let one = TermQuery::new(term, IndexRecordOption::Basic);
    Box::new(ConstScoreQuery::new(Box::new(one), 0.0))
}
