//! Translation of CKAN's search fields and queries into search conditions.
//!
//! Invariant: an unknown field is an error, as in Solr. A value that no entry can have matches
//! nothing.

use core::cell::{Cell, OnceCell};
use core::ops::Bound;

use dela_catalogue::vocabulary::{self, ckan};
use dela_core::query::{Agency, Index};
use dela_protocol::time::Timestamp;
use dela_search::{Condition, Key, Order, Refinement, Selection, SortKey, Term};

use super::failure::Failure;
use super::lucene::{Expression, RangeBound, Value};
use super::{date_math, lucene};
use crate::request::shown;

/// CKAN's default sort order.
pub(crate) const SORT_DEFAULT: &str = "score desc, metadata_modified desc";

/// The kinds of entries that are CKAN packages. Data services and catalogues are not.
const PACKAGE_KINDS: [&str; 2] = ["dataset", "dataset_series"];

/// A field of CKAN's index.
#[derive(Debug, Clone, Copy)]
enum Field {
    Id,
    Name,
    Title,
    Text,
    Organization,
    Group,
    Tag,
    Format,
    Licence,
    Modified,
    /// A field that has the same value in all packages.
    Constant(&'static str),
}

const FIELDS: &[(&str, Field)] = &[
    ("id", Field::Id),
    ("name", Field::Name),
    ("title", Field::Title),
    ("text", Field::Text),
    ("organization", Field::Organization),
    ("owner_org", Field::Organization),
    ("groups", Field::Group),
    ("tags", Field::Tag),
    ("res_format", Field::Format),
    ("license_id", Field::Licence),
    ("metadata_modified", Field::Modified),
    ("type", Field::Constant("dataset")),
    ("dataset_type", Field::Constant("dataset")),
    ("entity_type", Field::Constant("package")),
    ("state", Field::Constant("active")),
    ("capacity", Field::Constant("public")),
    ("private", Field::Constant("false")),
];

/// The field that a [`Refinement`] filters by, because no [`Condition`] can.
const CREATED: &str = "metadata_created";

/// Where words are searched for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum TextScope {
    Title,
    Anywhere,
}

/// A range of time.
type Period = (Bound<Timestamp>, Bound<Timestamp>);

/// The condition that matches nothing.
const NOTHING: Condition = Condition::Any(Vec::new());

/// The maximum number of terms in `q` and all filters together: enough for one long filter.
const TERMS_MAX: usize = 1_024;

/// The maximum number of those terms that are words or prefixes. Each scans the term dictionary a
/// dozen times, and holds its matches in memory until the search ends.
const SEARCHED_MAX: usize = 64;

/// Translates the queries of one search.
pub(crate) struct Fields<'a> {
    index: &'a Index,
    now: Timestamp,
    terms: Cell<usize>,
    searched: Cell<usize>,
    /// All agencies and listed publishers by id, loaded on first use.
    owners: OnceCell<Vec<Agency>>,
}

impl<'a> Fields<'a> {
    /// Creates a translator that looks names up in `index`, and evaluates `NOW` as `now`.
    pub(crate) const fn new(index: &'a Index, now: Timestamp) -> Self {
        Self { index, now, terms: Cell::new(0), searched: Cell::new(0), owners: OnceCell::new() }
    }

    /// Adds to a count of terms, and fails if it exceeds its limit.
    fn count_terms(counter: &Cell<usize>, added: usize, limit: usize) -> Result<(), Failure> {
        counter.set(counter.get().saturating_add(added));
        if counter.get() > limit {
            return Err(Failure::Query(format!(
                "the query has more than {limit} terms of one kind"
            )));
        }
        Ok(())
    }

    /// Returns all agencies and listed publishers.
    fn owners(&self) -> Result<&[Agency], Failure> {
        if let Some(all) = self.owners.get() {
            return Ok(all);
        }
        let mut all = self.index.agency_entries()?;
        all.extend(self.index.listed_owners(packages())?.into_iter().map(|(agency, _)| agency));
        all.sort_by_key(|agency| agency.id);
        Ok(self.owners.get_or_init(|| all))
    }

    /// Returns the condition for the one organisation that a CKAN name or id means.
    fn owner_condition(&self, name: &str) -> Result<Condition, Failure> {
        let Some(digits) = ckan::digits_of(name) else { return Ok(NOTHING) };

        // The owners are sorted by id, so those with this prefix are adjacent.
        let owners = self.owners()?;
        let first_match = owners.partition_point(|agency| agency.id.to_string() < digits);
        let mut matching = owners
            .iter()
            .skip(first_match)
            .take_while(|agency| agency.id.to_string().starts_with(&digits));

        // A prefix that several owners share means none of them.
        match (matching.next(), matching.next()) {
            (Some(only), None) => Ok(Agency::condition(only)),
            _ => Ok(NOTHING),
        }
    }

    /// Returns the condition for the agencies whose CKAN name has this prefix.
    fn owner_prefix_condition(&self, prefix: &str) -> Result<Condition, Failure> {
        let fitting =
            self.owners()?.iter().filter(|agency| agency.package_name().starts_with(prefix));
        Ok(Condition::Any(fitting.map(Agency::condition).collect()))
    }

    /// Returns the condition for the packages that match `q` and all of `fq`.
    pub(crate) fn condition(&self, q: &str, fq: &[String]) -> Result<Condition, Failure> {
        self.translate(q, fq, Ok)
    }

    /// Does the same as [`Self::condition`], and adds ranges of `metadata_created` to a refinement.
    pub(crate) fn refined(
        &self,
        q: &str,
        fq: &[String],
        refinement: &mut Refinement,
    ) -> Result<Condition, Failure> {
        self.translate(q, fq, |expression| self.take_created(expression, &mut refinement.created))
    }

    /// Moves the ranges of `metadata_created` that every hit must satisfy out of an expression.
    fn take_created(
        &self,
        expression: Expression,
        created_ranges: &mut Vec<Period>,
    ) -> Result<Expression, Failure> {
        match expression {
            Expression::Term(Some(name), value) if name == CREATED => {
                Self::count_terms(&self.terms, 1, TERMS_MAX)?;
                created_ranges.push(self.parse_period(&value)?);
                Ok(Expression::Everything)
            }
            Expression::All(clauses) => {
                let remaining =
                    clauses.into_iter().map(|clause| self.take_created(clause, created_ranges));
                Ok(Expression::All(remaining.collect::<Result<_, _>>()?))
            }
            other => Ok(other),
        }
    }

    fn translate(
        &self,
        q: &str,
        fq: &[String],
        mut prepare: impl FnMut(Expression) -> Result<Expression, Failure>,
    ) -> Result<Condition, Failure> {
        let mut conditions = vec![packages()];
        match lucene::parse(q) {
            Ok(None) => {}
            Ok(Some(expression)) => {
                conditions.push(self.translate_expression(&prepare(expression)?)?);
            }
            // A query without a field was probably typed by a person, so invalid syntax is searched
            // for as plain words. CKAN is also lenient here.
            Err(_) if !q.contains(':') && q.len() <= lucene::QUERY_BYTES_MAX => {
                conditions.push(self.words_condition(q.to_owned())?);
            }
            Err(error) => return Err(error.into()),
        }
        for filter in fq {
            if let Some(expression) = lucene::parse(filter)? {
                conditions.push(self.translate_expression(&prepare(expression)?)?);
            }
        }
        Ok(Condition::All(conditions))
    }

    fn translate_expression(&self, expression: &Expression) -> Result<Condition, Failure> {
        Ok(match expression {
            Expression::Everything => Condition::Everything,
            Expression::Term(None, value) => self.text_condition(value, TextScope::Anywhere)?,
            Expression::Term(Some(name), value) => self.translate_term(name, value)?,
            Expression::Not(not) => Condition::Not(Box::new(self.translate_expression(not)?)),
            Expression::Any(any) => Condition::Any(
                any.iter()
                    .map(|clause| self.translate_expression(clause))
                    .collect::<Result<_, _>>()?,
            ),
            Expression::All(all) => self.translate_conjunction(all)?,
        })
    }

    /// Translates a conjunction. Its plain words are searched for together, because stop words such
    /// as `och` and `the` can only be dropped from the whole.
    fn translate_conjunction(&self, clauses: &[Expression]) -> Result<Condition, Failure> {
        let mut words: Vec<&str> = Vec::new();
        let mut conditions = Vec::with_capacity(clauses.len());
        for expression in clauses {
            match expression {
                Expression::Term(None, Value::Word(word)) => words.push(word),
                other => conditions.push(self.translate_expression(other)?),
            }
        }
        if !words.is_empty() {
            conditions.push(self.words_condition(words.join(" "))?);
        }
        Ok(Condition::All(conditions))
    }

    fn translate_term(&self, name: &str, value: &Value) -> Result<Condition, Failure> {
        Self::count_terms(&self.terms, 1, TERMS_MAX)?;
        if name == CREATED {
            return Err(Failure::Query(format!(
                "{CREATED} is supported only in package_search, and not within OR or NOT"
            )));
        }

        let field = find_field(name)?;

        if let Field::Modified = field {
            let (from, to) = self.parse_period(value)?;
            return Ok(Condition::Signed(from, to));
        }
        // `field:*` matches the entries that have any value in the field.
        if matches_any_value(value) {
            return Ok(match field {
                Field::Group => Condition::Has(Term::Theme),
                Field::Tag => Condition::Has(Term::Tag),
                Field::Format => Condition::Has(Term::Format),
                _ => Condition::Everything,
            });
        }

        match field {
            Field::Title => self.text_condition(value, TextScope::Title),
            Field::Text => self.text_condition(value, TextScope::Anywhere),
            _ => match value {
                Value::Word(text) | Value::Phrase(text) => self.exact_condition(field, text.trim()),
                Value::Beginning(text) => self.prefix_condition(field, text),
                Value::Range(..) | Value::Anything => Err(Failure::Query(format!(
                    "{name} does not support ranges; only metadata_modified and {CREATED} do"
                ))),
            },
        }
    }

    fn exact_condition(&self, field: Field, text: &str) -> Result<Condition, Failure> {
        Ok(match field {
            Field::Id => match ckan::digits_of(text).and_then(|digits| digits.parse().ok()) {
                Some(id) => Condition::Id(id),
                None => NOTHING,
            },
            Field::Name => Condition::Is(Term::Package, text.to_owned()),
            Field::Organization => self.owner_condition(text)?,
            Field::Group => vocabulary::theme(text)
                .map_or(NOTHING, |theme| Condition::Is(Term::Theme, theme.code.to_owned())),
            Field::Tag => ckan::tag(text).map_or(NOTHING, |tag| Condition::Is(Term::Tag, tag)),
            Field::Format => {
                let unknown = vocabulary::unknown_format(text);
                Condition::Is(Term::Format, unknown.unwrap_or_else(|| vocabulary::format(text).key))
            }
            Field::Licence => {
                let unknown = vocabulary::unknown_licence(text);
                Condition::Is(Term::LicenceId, unknown.unwrap_or_else(|| ckan::licence_id_of(text)))
            }
            Field::Constant(constant) if constant == text => Condition::Everything,
            Field::Constant(_) | Field::Title | Field::Text | Field::Modified => NOTHING,
        })
    }

    fn prefix_condition(&self, field: Field, text: &str) -> Result<Condition, Failure> {
        Self::count_terms(&self.searched, 1, SEARCHED_MAX)?;
        let begins = |term| Condition::Begins(term, text.to_owned());
        Ok(match field {
            Field::Name => begins(Term::Package),
            Field::Tag => begins(Term::Tag),
            Field::Format => begins(Term::Format),
            Field::Licence => begins(Term::LicenceId),
            Field::Group => theme_prefix_condition(text),
            Field::Organization => self.owner_prefix_condition(text)?,
            Field::Constant(constant) if constant.starts_with(text) => Condition::Everything,
            Field::Constant(_) => NOTHING,
            Field::Id | Field::Title | Field::Text | Field::Modified => {
                return Err(Failure::Query(
                    "id does not support wildcards; give the full id".to_owned(),
                ));
            }
        })
    }

    /// Returns the condition for free text.
    fn words_condition(&self, text: String) -> Result<Condition, Failure> {
        Self::count_terms(&self.searched, text.split_whitespace().count(), SEARCHED_MAX)?;
        Ok(Condition::Words(text))
    }

    /// Returns the condition for a value that is searched for as words.
    fn text_condition(&self, value: &Value, scope: TextScope) -> Result<Condition, Failure> {
        if let Value::Word(text) | Value::Phrase(text) | Value::Beginning(text) = value {
            Self::count_terms(
                &self.searched,
                text.split_whitespace().count().max(1),
                SEARCHED_MAX,
            )?;
        }

        let in_title = scope == TextScope::Title;
        Ok(match value {
            Value::Word(text) if in_title => Condition::Title(text.clone()),
            Value::Word(text) => Condition::Words(text.clone()),
            Value::Phrase(text) => Condition::Phrase { text: text.clone(), in_title },
            Value::Beginning(text) => Condition::Beginning { text: text.clone(), in_title },
            Value::Anything => Condition::Everything,
            Value::Range(..) => {
                return Err(Failure::Query("a range needs a field: metadata_modified".to_owned()));
            }
        })
    }

    fn parse_period(&self, value: &Value) -> Result<Period, Failure> {
        let bound = |end: &RangeBound| -> Result<Bound<Timestamp>, Failure> {
            let Some(text) = &end.value else { return Ok(Bound::Unbounded) };
            let time = date_math::moment(text, self.now)?;
            Ok(if end.inclusive { Bound::Included(time) } else { Bound::Excluded(time) })
        };
        match value {
            Value::Anything => Ok((Bound::Unbounded, Bound::Unbounded)),
            Value::Range(from, to) => Ok((bound(from)?, bound(to)?)),
            Value::Word(text) | Value::Phrase(text) => {
                let time = date_math::moment(text, self.now)?;
                Ok((Bound::Included(time), Bound::Included(time)))
            }
            Value::Beginning(text) => Err(date_math::invalid(text)),
        }
    }
}

/// Returns the condition that matches exactly the packages.
pub(crate) fn packages() -> Condition {
    Condition::Any(
        PACKAGE_KINDS.iter().map(|kind| Condition::Is(Term::Kind, (*kind).to_owned())).collect(),
    )
}

/// Selects a page of the entries that match a condition, without a sort order or facet counts.
pub(crate) const fn select(condition: Condition, offset: usize, limit: usize) -> Selection {
    Selection { condition, order: Vec::new(), offset, limit, counted: Vec::new() }
}

fn find_field(name: &str) -> Result<Field, Failure> {
    if let Some((_, field)) = FIELDS.iter().find(|(known, _)| *known == name) {
        return Ok(*field);
    }
    let supported: Vec<&str> = FIELDS.iter().map(|(known, _)| *known).collect();
    Err(Failure::Query(format!(
        "undefined field {}; the supported fields are {}, {CREATED}",
        shown(name),
        supported.join(", ")
    )))
}

fn matches_any_value(value: &Value) -> bool {
    match value {
        Value::Anything => true,
        Value::Range(from, to) => from.value.is_none() && to.value.is_none(),
        _ => false,
    }
}

fn theme_prefix_condition(prefix: &str) -> Condition {
    let themes = vocabulary::THEMES.iter();
    let matching = themes.filter(|theme| theme.code.to_lowercase().starts_with(prefix));
    Condition::Any(
        matching.map(|theme| Condition::Is(Term::Theme, theme.code.to_owned())).collect(),
    )
}

/// Parses `sort` into keys, each with whether it descends.
pub(crate) fn parse_sort(text: &str) -> Result<Vec<(SortKey, bool)>, Failure> {
    let invalid = |why: String| Failure::Query(format!("Invalid \"sort\" parameter: {why}"));
    let mut order = Vec::new();
    for clause in text.split(',').map(str::trim).filter(|clause| !clause.is_empty()) {
        let mut words = clause.split_whitespace();
        let name = words.next().unwrap_or_default();
        let direction = words.next();
        let key = match name {
            "score" => SortKey::Basic(Key::Score),
            "metadata_modified" => SortKey::Basic(Key::Signed),
            CREATED => SortKey::Created,
            "name" => SortKey::Basic(Key::Package),
            "title_string" | "title" => SortKey::Basic(Key::Title),
            "id" | "index_id" => SortKey::Basic(Key::Id),
            other => {
                return Err(invalid(format!(
                    "cannot sort by {}; use score, metadata_modified, {CREATED}, name, \
                     title_string or id",
                    shown(other)
                )));
            }
        };

        let descending = match direction {
            Some(word) if word.eq_ignore_ascii_case("asc") => false,
            Some(word) if word.eq_ignore_ascii_case("desc") => true,
            _ => return Err(invalid(format!("{} must be followed by asc or desc", shown(name)))),
        };
        if words.next().is_some() {
            return Err(invalid(shown(clause)));
        }
        order.push((key, descending));
    }

    if order.len() > Order::KEYS_MAX {
        return Err(invalid(format!("more than {} fields", Order::KEYS_MAX)));
    }
    Ok(order)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sort_order_is_a_list_of_fields_with_directions() {
        let descends = false;
        assert_eq!(parse_sort("id asc").unwrap(), [(SortKey::Basic(Key::Id), descends)]);
        assert_eq!(parse_sort("score desc, metadata_modified desc").unwrap().len(), 2);
        assert_eq!(parse_sort(" ").unwrap(), []);
    }

    #[test]
    fn an_invalid_sort_order_is_rejected() {
        for bad in ["name", "name up", "views_recent desc", "name asc asc"] {
            assert!(parse_sort(bad).is_err(), "{bad}");
        }
    }
}
