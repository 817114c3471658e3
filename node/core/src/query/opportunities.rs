//! What other members share or ask for, and this agency does not yet offer.
//!
//! Invariant: members are counted by their signatures, so no member can count as several.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::language::Language;
use dela_catalogue::vocabulary;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{NoteSummary, SubjectKind};
use dela_protocol::id::AgencyId;
use dela_protocol::note::NoteKind;
use dela_search::Term;

use super::specifications::Specification;
use super::{Index, IndexError, NotesRequest, get_or_try_insert};

/// The requests that one search returns, and the most searches. Each search leaves out the members
/// that the earlier ones found, so that many requests from one member do not hide the others.
const REQUESTS_PER_SEARCH: usize = 20;
const SEARCHES_MAX: usize = 3;

/// The agencies that are comparable with each other.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum PeerGroup {
    Municipalities,
    /// The others that state this type of organisation.
    OfType(String),
}

/// A specification that this agency does not follow.
#[derive(Debug)]
pub(crate) struct Unfollowed {
    pub(crate) specification: Arc<Specification>,
    /// The number of members that follow it.
    pub(crate) members: usize,
    /// The number of them in this agency's group.
    pub(crate) peers: usize,
}

#[derive(Debug)]
pub(crate) struct Opportunities {
    pub(crate) group: Option<PeerGroup>,
    pub(crate) has_datasets: bool,
    pub(crate) specifications: Vec<Unfollowed>,
    /// The unanswered requests to this agency.
    pub(crate) addressed: Vec<NoteSummary>,
    /// The unanswered requests to nobody in particular, in the themes of its datasets.
    pub(crate) in_themes: Vec<NoteSummary>,
}

impl Index {
    pub(crate) fn opportunities(&self) -> Result<Arc<Opportunities>, IndexError> {
        self.demand_ready()?;
        self.ensure_recovered()?;
        // Hiding a specification need not change the state.
        let version = (self.now()?, self.specifications()?.len());
        self.caches.opportunities.get(version, (), || self.find_opportunities().map(Arc::new))
    }

    fn find_opportunities(&self) -> Result<Opportunities, IndexError> {
        let own = self.own();
        let insight = match self.shown_catalogue(&own) {
            Some(_) => Some(self.insight(Some(&own), Language::English)?),
            None => None,
        };

        let own_themes = insight.iter().flat_map(|insight| &insight.themes.values);
        let themes: Vec<_> =
            own_themes.filter_map(|theme| vocabulary::theme_iri(&theme.value)).collect();
        let mut in_themes =
            if themes.is_empty() { Vec::new() } else { self.open_requests(themes)? };
        in_themes.retain(|note| {
            let is_unaddressed =
                note.subjects.iter().all(|subject| subject.kind == SubjectKind::Theme);
            is_unaddressed && note.agency != own
        });

        let group = self.peer_group(&own)?;
        Ok(Opportunities {
            has_datasets: insight.is_some_and(|insight| insight.datasets > 0),
            specifications: self.unfollowed(group.as_ref())?,
            addressed: self.open_requests(vec![profile_iri(&own)])?,
            in_themes,
            group,
        })
    }

    fn peer_group(&self, agency: &AgencyId) -> Result<Option<PeerGroup>, IndexError> {
        let profile = self.profile(agency)?;
        Ok(if self.organisation(agency)?.is_municipality() {
            Some(PeerGroup::Municipalities)
        } else {
            profile.agent_type.map(PeerGroup::OfType)
        })
    }

    fn unfollowed(&self, group: Option<&PeerGroup>) -> Result<Vec<Unfollowed>, IndexError> {
        let mut groups = BTreeMap::new();
        let mut unfollowed = Vec::new();
        for specification in self.specifications()? {
            let mut members: BTreeSet<_> =
                self.sharing_rows(&specification)?.into_iter().map(|(agency, ..)| agency).collect();
            // Rows that it shares for others are not its own.
            let shares_rows = members.remove(&self.own());
            let is_followed = shares_rows
                && self.has_own_rows(&specification)?
                && self.own_without_rows(&specification)?.is_none();
            if is_followed {
                continue;
            }
            members.retain(|member| self.shown_catalogue(member).is_some());
            let mut peers = 0;
            for member in &members {
                let their_group =
                    get_or_try_insert(&mut groups, *member, || self.peer_group(member))?;
                peers += usize::from(group.is_some() && their_group.as_ref() == group);
            }
            unfollowed.push(Unfollowed { specification, members: members.len(), peers });
        }
        Ok(unfollowed)
    }

    /// Returns unanswered requests about these IRIs. Each further search covers only the members
    /// that have no request among the results yet, so that one member cannot crowd out the rest.
    fn open_requests(&self, about: Vec<String>) -> Result<Vec<NoteSummary>, IndexError> {
        let unfiltered = NotesRequest::newest(&[NoteKind::Request], REQUESTS_PER_SEARCH)
            .about(about)
            .unanswered();
        let mut request = unfiltered.clone();
        let mut requests = Vec::<NoteSummary>::new();
        for _ in 0..SEARCHES_MAX {
            let page = self.notes(&request)?;
            let is_last = page.next.is_none() || page.notes.is_empty();
            requests.extend(page.notes);
            let members = self.catalogues().into_iter().map(|catalogue| catalogue.agency.id());
            let unseen_members: Vec<_> =
                members.filter(|id| requests.iter().all(|note| note.agency != *id)).collect();
            if is_last || unseen_members.is_empty() {
                break;
            }
            request.search.filters = unfiltered
                .search
                .filters
                .clone()
                .with(Term::Agency, unseen_members.iter().map(AgencyId::to_string));
        }
        Ok(requests)
    }
}
