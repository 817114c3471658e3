//! Listed publishers in the form of agencies, for interfaces in which every entry has one owner, such
//! as CKAN's organisations and Atom's authors.
//!
//! Invariant: the id of a listed publisher depends only on its name, so it is the same at every node.

use std::sync::Arc;

use dela_protocol::id::AgencyId;
use dela_protocol::time::Timestamp;
use dela_search::{Condition, LISTED_BY, Term};

use crate::query::{Agency, Entry, Index, IndexError, Profile};

fn listed_id(name: &str) -> AgencyId {
    AgencyId::from_bytes(blake3::derive_key("dela listed publisher", name.as_bytes()))
}

impl Agency {
    /// Describes the listed publisher with this name.
    #[doc(hidden)]
    pub fn listed(name: &str) -> Self {
        let profile =
            Profile { name: name.to_owned(), names: Vec::new(), agent_type: None, homepage: None };
        Self { id: listed_id(name), profile, signed_at: Timestamp::default() }
    }

    /// Returns whether it stands for a listed publisher, and not for a member.
    #[doc(hidden)]
    pub fn is_listed(&self) -> bool {
        self.id == listed_id(&self.profile.name)
    }

    /// Returns the condition for the entries that belong to it.
    #[doc(hidden)]
    pub fn condition(&self) -> Condition {
        if !self.is_listed() {
            return Condition::Is(Term::Agency, self.id.to_string());
        }
        Index::listed_among(Condition::Is(Term::Publisher, self.profile.name.clone()))
    }
}

impl Index {
    /// Narrows a condition to the listed entries.
    #[doc(hidden)]
    pub fn listed_among(condition: Condition) -> Condition {
        Condition::All(vec![condition, Condition::Is(Term::Refers, LISTED_BY.to_owned())])
    }

    /// Returns the organisation that an entry belongs to: its agency, unless that only lists it.
    #[doc(hidden)]
    pub fn owner_of(&self, entry: &Entry) -> Result<Arc<Agency>, IndexError> {
        let marks = self.marks(&entry.agency.id)?;
        let Some(publisher) = marks.publisher(&entry.id) else {
            return Ok(Arc::clone(&entry.agency));
        };
        let mut owner = Agency::listed(&publisher.name);
        owner.profile.homepage.clone_from(&publisher.origin.homepage);
        Ok(Arc::new(owner))
    }

    /// Returns the publishers of the listed entries that satisfy a condition, each with its number of
    /// entries.
    #[doc(hidden)]
    pub fn listed_owners(&self, condition: Condition) -> Result<Vec<(Agency, u64)>, IndexError> {
        let counts = self.values(Self::listed_among(condition), Term::Publisher)?;
        Ok(counts.into_iter().map(|(name, count)| (Agency::listed(&name), count)).collect())
    }
}
