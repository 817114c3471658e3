//! Resolves typed names: filter values in any spelling, and agencies by name or organisation
//! number.
//!
//! Invariant: agencies choose their own names, so a name or number that matches several is an
//! error.

use dela_catalogue::vocabulary::names;
use dela_protocol::id::AgencyId;
use dela_search::{Condition, Filters, LISTED_BY, Term, Unmatched};

use super::datasets::search_error;
use super::{Index, IndexError, printable};

/// How much of a name an error message repeats.
const SHOWN_CHARS_MAX: usize = 80;

impl Index {
    /// Returns filters with the values that the search index has: full ids for agencies, and keys
    /// and codes for other spellings.
    pub fn resolve_filters(&self, filters: &Filters) -> Result<Filters, IndexError> {
        let resolve = |name: &String| match name.strip_prefix(LISTED_BY) {
            Some(lister) => self.agency_named(lister).map(|id| format!("{LISTED_BY}{id}")),
            None => self.agency_named(name).map(|id| id.to_string()),
        };
        let agencies: Vec<String> =
            filters.of(Term::Agency).iter().map(resolve).collect::<Result<_, _>>()?;
        let filters = self.parts.search.resolve(filters).map_err(search_error)?;
        Ok(filters.with(Term::Agency, agencies))
    }

    /// Returns the filter values that no entry has, with similar values that entries do have.
    /// `total` is the number of results that the filters gave.
    pub fn unmatched_filters(
        &self,
        filters: &Filters,
        total: u64,
    ) -> Result<Vec<Unmatched>, IndexError> {
        // If there are results, a filter's only value has matched.
        let matched = filters.terms().filter(|(_, values)| total > 0 && values.len() == 1);
        let in_doubt = matched.map(|(term, _)| term).fold(filters.clone(), Filters::without);
        let resolved = self.parts.search.resolve(&in_doubt).map_err(search_error)?;
        self.parts.search.unmatched(&resolved).map_err(search_error)
    }

    /// Finds the one agency with this name or organisation number.
    pub(super) fn agency_by_name(&self, typed: &str) -> Result<AgencyId, IndexError> {
        let mut names_and_ids = Vec::new();
        for catalogue in self.catalogues() {
            let profile = self.profile_of(&catalogue)?;
            names_and_ids.extend(profile.names.into_iter().map(|name| (name.text, catalogue.id())));
        }
        let folded = names::fold(typed);
        let mut matching: Vec<AgencyId> = if let Some(number) = names::organisation_number(typed) {
            self.agencies_with_number(&number)?
        } else if folded.is_empty() {
            Vec::new()
        } else {
            let same = names_and_ids.iter().filter(|(name, _)| names::fold(name) == folded);
            same.map(|(_, id)| *id).collect()
        };
        matching.dedup();
        let remark = match matching.as_slice() {
            [only] => return Ok(*only),
            [] => {
                let closest = names::similar(
                    typed,
                    names_and_ids.iter().map(|(name, _)| (name.clone(), name)),
                );
                closest.first().map_or_default(|name| {
                    format!("; did you mean {}?", printable(name, SHOWN_CHARS_MAX))
                })
            }
            several => format!(" that is unique: {} agencies match, so use an id", several.len()),
        };
        Err(IndexError::NoAgency(format!("{}{remark}", printable(typed, SHOWN_CHARS_MAX))))
    }

    /// Returns the agencies whose own catalogue is published under an organisation number.
    fn agencies_with_number(&self, number: &str) -> Result<Vec<AgencyId>, IndexError> {
        let publishes = Condition::Is(Term::Publisher, number.to_owned());
        let mut agencies = Vec::new();
        for (id, _) in self.values(publishes, Term::Agency)? {
            let Ok(id) = id.parse::<AgencyId>() else { continue };
            let own_number =
                self.agency(&id)?.profile.and_then(|profile| profile.organisation_number);
            if own_number.as_deref() == Some(number) {
                agencies.push(id);
            }
        }
        Ok(agencies)
    }
}
