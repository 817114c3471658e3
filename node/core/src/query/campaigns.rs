//! Lists campaigns, and finds who has joined one.
//!
//! Invariants:
//! - A campaign is shown only while its author and its specification are. It follows the
//!   specification to a successor.
//! - An organisation takes part in a specification only if it shares a table that follows it. One
//!   whose table is only listed is shown apart.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_catalogue::municipalities;
use dela_catalogue::organisation::Organisation;
use dela_os::clock::now;
use dela_protocol::api::{CampaignParty, CampaignProgress, CampaignSummary};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::CAMPAIGNS_PER_AGENCY_MAX;
use dela_protocol::record::{Position, Record, RecordKind};
use parking_lot::Mutex;

use super::agencies::{CatalogueVersion, version_of};
use super::dataset_cache::DatasetCache;
use super::datasets::public_editions;
use super::listings::ListedPublisher;
use super::record_cache::{Extract, RecordCache};
use super::specifications::{DatasetKey, Participant, Specification, SpecificationError};
use super::statistics::members::Member;
use super::statistics::months::Month;
use super::{Index, IndexError, State, VersionedCache, printable};

/// The fewest digits of an id that name a campaign.
const PREFIX_MIN: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Cache {
    labels: Mutex<RecordCache<Label>>,
    progress: VersionedCache<State, String, Arc<CampaignProgress>>,

    /// For each pair of a dataset and a specification. Valid for a version of the agency's catalogue,
    /// a revision of its removals and a definition.
    has_rows: DatasetCache<(CatalogueVersion, u64, [u8; 32]), bool>,
}

/// The organisations with datasets that name a specification, once for each dataset.
#[derive(Debug, Default)]
struct Parties {
    joined: Vec<(CampaignParty, Organisation)>,
    /// Those whose dataset shares no rows.
    describing: Vec<(CampaignParty, Organisation)>,
    /// Those whose rows a member only lists.
    listed: Vec<(CampaignParty, Organisation)>,
}

#[derive(Debug)]
struct Label {
    position: Position,
    specification: EntityId,
}

impl Extract for Label {
    const KIND: RecordKind = CampaignBody::KIND;

    fn of(record: &Record) -> Option<Self> {
        Some(Self {
            position: record.position(),
            specification: CampaignBody::of(record)?.specification,
        })
    }
}

impl Index {
    /// Returns the running campaigns by deadline, and then those that have ended.
    pub fn campaigns(&self) -> Result<Vec<CampaignSummary>, IndexError> {
        // This maps a campaign's specification to the one that is shown now, which may be a
        // successor.
        let mut shown_specifications: BTreeMap<EntityId, EntityId> =
            self.specifications()?.iter().map(|shown| (shown.id, shown.id)).collect();
        let mut labels = self.caches.campaigns.labels.lock();
        labels.update(self.reader())?;
        let mut all_labels = labels.records.values().flat_map(BTreeMap::values);
        if all_labels.any(|label| !shown_specifications.contains_key(&label.specification)) {
            let successions = self.specification_successors()?;
            for (former, succession) in &successions {
                shown_specifications.insert(*former, succession.successor.id);
            }
        }

        let mut summaries = Vec::new();
        for (agency, agency_labels) in &labels.records {
            if self.shown_catalogue(agency).is_none() {
                continue;
            }
            for (id, specification) in newest_campaigns(agency_labels, &shown_specifications) {
                let record = self.reader().newest_of(agency, id)?;
                if let Some(body) = record.as_ref().and_then(CampaignBody::of)
                    && !self.hidden().hides(id)
                {
                    let mut summary = self.campaign_summary(agency, body)?;
                    summary.specification = specification.to_string();
                    summaries.push(summary);
                }
            }
        }

        let today = Day::of(now()).to_string();
        summaries.sort_by_cached_key(|campaign| {
            let has_ended = campaign.deadline < today;
            (has_ended, campaign.deadline.clone(), campaign.id.clone())
        });
        Ok(summaries)
    }

    pub(crate) fn campaign_summary(
        &self,
        agency: &AgencyId,
        body: CampaignBody,
    ) -> Result<CampaignSummary, IndexError> {
        let mut summary = CampaignSummary::default();
        summary.id = EntityId::of(agency, &body.iri()).to_string();
        summary.agency = agency.to_string();
        summary.agency_name = self.profile(agency)?.name;
        summary.specification = body.specification.to_string();
        summary.title = body.title;
        summary.description = body.description;
        summary.deadline = body.deadline;
        summary.municipalities = body.is_municipal;
        Ok(summary)
    }

    /// Returns the running campaigns that concern this node's agency.
    pub fn campaigns_for_own(&self) -> Result<Vec<CampaignSummary>, IndexError> {
        let own = self.organisation(&self.own())?;
        let today = Day::of(now()).to_string();
        Ok(self
            .campaigns()?
            .into_iter()
            .filter(|campaign| campaign.deadline >= today && is_addressed_to(campaign, &own))
            .collect())
    }

    /// Returns the campaign with this id, or the only one with this prefix. That may be the successor's
    /// after a handover, or a stranded one of this agency's.
    pub fn campaign(&self, name: &str) -> Result<Option<CampaignSummary>, IndexError> {
        if name.len() < PREFIX_MIN {
            return Ok(None);
        }
        let mut campaigns = self.campaigns()?;
        campaigns.extend(self.stranded_campaigns()?);
        let mut named = campaigns.iter().filter(|campaign| campaign.id.starts_with(name));
        if let Some(first) = named.next() {
            let is_unique = named.next().is_none();
            return Ok(is_unique.then(|| first.clone()));
        }

        // The name may be that of a campaign from before a handover, which leads to its successor.
        for (former, succession) in self.specification_successors()? {
            let id = EntityId::of(&succession.former_author, &CampaignBody::iri_for(&former));
            if id.to_string().starts_with(name) && !self.hidden().hides(&id) {
                let agency = succession.successor.agency.to_string();
                let specification = succession.successor.id.to_string();
                return Ok(campaigns.into_iter().find(|campaign| {
                    campaign.agency == agency && campaign.specification == specification
                }));
            }
        }
        Ok(None)
    }

    /// Returns the signed body of a campaign, which names the specification as it was then.
    pub(crate) fn campaign_body(
        &self,
        campaign: &CampaignSummary,
    ) -> Result<Option<CampaignBody>, IndexError> {
        let Ok(id) = campaign.id.parse() else { return Ok(None) };
        Ok(self.reader().newest(&id)?.as_ref().and_then(CampaignBody::of))
    }

    /// Returns this agency's running campaigns that are not shown, because another member's
    /// specification is gone.
    #[doc(hidden)]
    pub fn stranded_campaigns(&self) -> Result<Vec<CampaignSummary>, IndexError> {
        let own = self.own();
        let ids: Vec<EntityId> = {
            let mut labels = self.caches.campaigns.labels.lock();
            labels.update(self.reader())?;
            labels.records.get(&own).into_iter().flat_map(BTreeMap::keys).copied().collect()
        };
        // The specification may still be on its way.
        if ids.is_empty() || !self.gaps().is_empty() || self.ensure_recovered().is_err() {
            return Ok(Vec::new());
        }

        let shown = self.campaigns()?;
        let today = Day::of(now()).to_string();
        let mut stranded = Vec::new();
        let is_shown = |id: &EntityId| shown.iter().any(|campaign| campaign.id == id.to_string());
        for id in ids.iter().filter(|id| !is_shown(id)) {
            let record = self.reader().newest_of(&own, id)?;
            let Some(body) = record.as_ref().and_then(CampaignBody::of) else { continue };
            let is_own_choice = self.reader().newest_of(&own, &body.specification)?.is_some()
                || self.hidden().hides(&body.specification)
                || self.hidden().hides(id);
            if body.deadline >= today && !is_own_choice {
                stranded.push(self.campaign_summary(&own, body)?);
            }
        }
        Ok(stranded)
    }

    /// Returns who has joined a campaign, and who is missing.
    pub fn campaign_progress(
        &self,
        campaign: CampaignSummary,
    ) -> Result<Arc<CampaignProgress>, SpecificationError> {
        let specification = self.specification(&campaign.specification)?;
        let key = campaign.id.clone();
        let find = || self.find_progress(campaign, &specification).map(Arc::new);
        Ok(self.caches.campaigns.progress.get(self.now()?, key, find)?)
    }

    /// Returns whether a dataset has rows for a specification's combined table.
    fn shares_rows(
        &self,
        specification: &Specification,
        DatasetKey { agency, dataset }: DatasetKey,
    ) -> Result<bool, IndexError> {
        if self.has_left(&agency) || self.hidden().hides(&dataset) {
            return Ok(false);
        }
        let reader = self.reader();
        let has_fitting_table = || {
            let files = public_editions(reader, &agency, &dataset)?.map(|editions| editions.files);
            for file in files.iter().flatten().filter(|file| file.has_table()) {
                if !self.has_other_columns((&agency, &dataset), file, &specification.definition)? {
                    return Ok(true);
                }
            }
            Ok(false)
        };

        let file_list = EntityId::of(&agency, &Editions::iri(&dataset));
        match reader.catalogue(&agency) {
            Some(catalogue) if reader.agency_of(&file_list).is_some() => {
                let removals = reader.removals().revision_of(&agency);
                let version = (version_of(&catalogue), removals, specification.digest);
                let cache_key = EntityId::of(&agency, &format!("{dataset} {}", specification.id));
                self.caches.campaigns.has_rows.get(version, cache_key, has_fitting_table)
            }
            // The remainder of an erased list can change while the catalogue stays the same.
            _ => has_fitting_table(),
        }
    }

    /// Returns the datasets with which members take part in a specification.
    pub(super) fn sharing_rows(
        &self,
        specification: &Specification,
    ) -> Result<Vec<(AgencyId, EntityId)>, IndexError> {
        let mut datasets = Vec::new();
        for (agency, dataset) in self.conforming(&specification.keys)? {
            if !self.marks(&agency)?.is_listed(&dataset)
                && self.shares_rows(specification, DatasetKey { agency, dataset })?
            {
                datasets.push((agency, dataset));
            }
        }
        Ok(datasets)
    }

    /// Returns a dataset of this agency's own that names a specification, but shares no rows.
    #[doc(hidden)]
    pub fn own_without_rows(
        &self,
        specification: &Specification,
    ) -> Result<Option<EntityId>, IndexError> {
        for named in self.own_participants(specification)? {
            if !self.shares_rows(specification, named)? {
                return Ok(Some(named.dataset));
            }
        }
        Ok(None)
    }

    /// Returns whether this agency shares rows of its own that follow a specification.
    pub(super) fn has_own_rows(&self, specification: &Specification) -> Result<bool, IndexError> {
        for named in self.own_participants(specification)? {
            if self.shares_rows(specification, named)? {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Returns this agency's datasets for a specification, without those of other organisations.
    fn own_participants(
        &self,
        specification: &Specification,
    ) -> Result<Vec<DatasetKey>, IndexError> {
        let own_organisation = self.organisation(&self.own())?;
        let members = self.current_members(now())?;
        let participants = self.participants(specification)?.into_iter();
        let own_datasets = participants.filter(|participant| {
            participant.named.agency == self.own()
                && !participant.is_listed
                && !is_hosted(participant, &own_organisation, &members)
        });
        Ok(own_datasets.map(|participant| participant.named).collect())
    }

    /// Returns the organisations that have rows for a specification in an agency's datasets, each with
    /// its name and whether it is only listed.
    pub(super) fn organisations_with_rows(
        &self,
        specification: &Specification,
    ) -> Result<Vec<(AgencyId, String, Organisation, bool)>, IndexError> {
        let Parties { joined, listed, .. } = self.parties(specification)?;

        let mut organisations = Vec::new();
        for (parties, is_listed) in [(joined, false), (listed, true)] {
            for (party, organisation) in parties {
                if let Some(dataset) = party.dataset
                    && let Ok(id) = dataset.parse()
                    && let Some(agency) = self.reader().agency_of(&id)
                {
                    organisations.push((agency, party.name, organisation, is_listed));
                }
            }
        }
        Ok(organisations)
    }

    fn parties(&self, specification: &Specification) -> Result<Parties, IndexError> {
        let members = self.current_members(now())?;
        let mut parties = Parties::default();
        for participant in self.participants(specification)? {
            let named = participant.named;
            let party = self.joined_party(&participant, specification.id, &members)?;
            if self.shares_rows(specification, named)? {
                let group =
                    if participant.is_listed { &mut parties.listed } else { &mut parties.joined };
                group.extend(party);
            } else if !participant.is_listed && !self.has_left(&named.agency) {
                parties.describing.extend(party);
            }
        }
        Ok(parties)
    }

    fn find_progress(
        &self,
        campaign: CampaignSummary,
        specification: &Specification,
    ) -> Result<CampaignProgress, IndexError> {
        let Parties { mut joined, mut describing, listed: only_listed } =
            self.parties(specification)?;

        // An organisation that only describes datasets is named once, and not if it has joined.
        describing.retain(|(_, organisation)| is_addressed_to(&campaign, organisation));
        let mut seen: BTreeSet<_> =
            joined.iter().map(|(_, organisation)| organisation.key.clone()).collect();
        describing.retain(|(_, organisation)| seen.insert(organisation.key.clone()));
        // An organisation's own dataset comes before another's claim to publish for it.
        joined.sort_by_key(|(party, _)| (party.via.is_some(), party.since.clone()));

        // Each organisation is listed once: as joined, else as missing, else as listed or outside.
        let mut placed_keys = BTreeSet::new();
        let mut list_once = |(party, organisation): (CampaignParty, Organisation)| {
            let is_new =
                is_addressed_to(&campaign, &organisation) && placed_keys.insert(organisation.key);
            is_new.then_some(party)
        };
        let mut joined: Vec<_> = joined.into_iter().filter_map(&mut list_once).collect();
        joined.sort_by_cached_key(|party| (Reverse(party.since.clone()), party.name.clone()));

        let mut progress = CampaignProgress::default();
        progress.joined = joined;
        for (mut party, _) in describing {
            party.since = None;
            progress.describing.push(party);
        }
        for member in self.current_members(now())? {
            let organisation = self.organisation(&member.id)?;
            let mut missing = new_party(&member.name, organisation.municipal_code());
            missing.agency = Some(member.id.to_string());
            missing.email = self.contact_of(&member.id)?;
            progress.missing.extend(list_once((missing, organisation)));
        }
        progress.listed = only_listed.into_iter().filter_map(&mut list_once).collect();
        if campaign.municipalities {
            progress.outside = municipalities::all()
                .iter()
                .filter(|municipality| !placed_keys.contains(municipality.code))
                .map(|municipality| new_party(municipality.name, Some(municipality.code)))
                .collect();
        }
        progress.campaign = campaign;
        Ok(progress)
    }

    /// Returns the organisation that joined with a dataset, or `None` if its record is gone.
    fn joined_party(
        &self,
        participant: &Participant,
        specification: EntityId,
        members: &[Member],
    ) -> Result<Option<(CampaignParty, Organisation)>, IndexError> {
        let Some(candidate) = self.candidate(participant.named)? else {
            return Ok(None);
        };
        if let Some(listed) = &candidate.listed {
            return self.listed_party(participant, listed).map(Some);
        }

        let agency = participant.named.agency;
        let signer = self.organisation(&agency)?;
        let is_hosted = is_hosted(participant, &signer, members);

        let mut since = Month::of(candidate.signed_at.min(now()));
        // An edit replaces the record, so the signed summaries may show an earlier month.
        if !is_hosted && let Some(month) = self.first_month_following(&agency, specification)? {
            since = since.min(month);
        }

        let name = if is_hosted { &participant.publisher } else { &participant.agency_name };
        let organisation = if !is_hosted {
            signer
        } else if let Some(member) = members.iter().find(|member| member.name == *name) {
            self.organisation(&member.id)?
        } else {
            participant.organisation.clone()
        };

        let mut joined = new_party(name, organisation.municipal_code());
        joined.since = Some(since.to_string());
        joined.dataset = Some(participant.named.dataset.to_string());
        joined.via = is_hosted.then(|| participant.agency_name.clone());
        Ok(Some((joined, organisation)))
    }

    /// Returns the organisation whose dataset a member only lists.
    fn listed_party(
        &self,
        participant: &Participant,
        publisher: &ListedPublisher,
    ) -> Result<(CampaignParty, Organisation), IndexError> {
        let (name, organisation) = publisher.top();
        let organisation = match self.member_behind(publisher, &self.member_identities()?) {
            Some(member) => self.organisation(&member)?,
            None => organisation.clone(),
        };

        let mut party = new_party(name, organisation.municipal_code());
        party.dataset = Some(participant.named.dataset.to_string());
        party.via = Some(participant.agency_name.clone());
        Ok((party, organisation))
    }

    /// Returns the first month for which an agency's signed summary has a specification.
    fn first_month_following(
        &self,
        agency: &AgencyId,
        specification: EntityId,
    ) -> Result<Option<Month>, IndexError> {
        let mut summaries = self.signed_totals(agency)?.into_iter();
        let first = summaries.find(|(_, totals)| totals.follows(&specification) == Some(true));
        Ok(first.map(|(month, _)| month))
    }
}

/// Returns an agency's latest campaigns whose specifications are shown, each with the id that its
/// specification has now.
fn newest_campaigns<'a>(
    labels: &'a BTreeMap<EntityId, Label>,
    shown_specifications: &BTreeMap<EntityId, EntityId>,
) -> impl Iterator<Item = (&'a EntityId, EntityId)> + use<'a> {
    let mut campaigns = Vec::new();
    for (id, label) in labels {
        if let Some(specification) = shown_specifications.get(&label.specification) {
            campaigns.push((id, label.position, *specification));
        }
    }
    campaigns.sort_by_key(|(_, position, _)| Reverse(*position));
    campaigns.truncate(CAMPAIGNS_PER_AGENCY_MAX);
    campaigns.into_iter().map(|(id, _, specification)| (id, specification))
}

/// Returns whether a member publishes this dataset for another organisation. A publisher about which
/// nothing is known is taken to be a part of the member.
fn is_hosted(participant: &Participant, signer: &Organisation, members: &[Member]) -> bool {
    let Participant { publisher, organisation, .. } = participant;
    let is_known = organisation.area.is_some()
        || organisation.is_other_body && signer.area.is_some()
        || members.iter().any(|member| member.name == *publisher);
    is_known && !organisation.is(signer)
}

fn is_addressed_to(campaign: &CampaignSummary, organisation: &Organisation) -> bool {
    !campaign.municipalities || organisation.is_municipality()
}

fn new_party(name: &str, municipal_code: Option<&str>) -> CampaignParty {
    let mut party = CampaignParty::default();
    party.name = printable(name, 200);
    party.municipality = municipal_code.map(str::to_owned);
    party
}
