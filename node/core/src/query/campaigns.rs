//! Lists campaigns, and finds who has joined one.
//!
//! Invariant: a campaign is shown only while its author and its specification are.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_catalogue::municipalities;
use dela_os::clock::now;
use dela_protocol::api::{CampaignParty, CampaignProgress, CampaignSummary};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::federation::Standing;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::CAMPAIGNS_PER_AGENCY_MAX;
use dela_protocol::record::{Position, Record, RecordKind};
use parking_lot::Mutex;

use super::record_cache::{Extract, RecordCache};
use super::specifications::{Participant, SpecificationError};
use super::statistics::months::Month;
use super::{Index, IndexError, State, VersionedCache, printable};

/// The fewest digits of an id that name a campaign.
const PREFIX_MIN: usize = 8;

#[derive(Debug, Default)]
pub(super) struct Cache {
    labels: Mutex<RecordCache<Label>>,
    progress: VersionedCache<State, String, Arc<CampaignProgress>>,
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
        let shown: BTreeSet<_> = self.specifications()?.iter().map(|it| it.id).collect();
        let (mut labels, mut found) = (self.caches.campaigns.labels.lock(), Vec::new());
        labels.update(self.reader())?;
        for (agency, own) in labels.records.iter().filter(|it| self.shown_catalogue(it.0).is_some())
        {
            let mut own: Vec<_> =
                own.iter().filter(|it| shown.contains(&it.1.specification)).collect();
            own.sort_by_key(|it| Reverse(it.1.position));
            own.truncate(CAMPAIGNS_PER_AGENCY_MAX);
            for (id, _) in own.into_iter().filter(|it| !self.hidden().hides(it.0)) {
                if let Some(body) =
                    self.reader().newest_of(agency, id)?.as_ref().and_then(CampaignBody::of)
                {
                    found.push(self.campaign_summary(agency, body)?);
                }
            }
        }
        let today = Day::of(now()).to_string();
        found.sort_by_cached_key(|it| (it.deadline < today, it.deadline.clone(), it.id.clone()));
        Ok(found)
    }

    pub(crate) fn campaign_summary(
        &self,
        agency: &AgencyId,
        body: CampaignBody,
    ) -> Result<CampaignSummary, IndexError> {
        let mut summary = CampaignSummary::default();
        summary.id = EntityId::of(agency, &body.iri()).to_string();
        (summary.agency, summary.agency_name) = (agency.to_string(), self.profile(agency)?.name);
        summary.specification = body.specification.to_string();
        (summary.title, summary.description) = (body.title, body.description);
        (summary.deadline, summary.municipalities) = (body.deadline, body.is_municipal);
        Ok(summary)
    }

    /// Returns the running campaigns that concern this node's agency.
    pub fn campaigns_for_own(&self) -> Result<Vec<CampaignSummary>, IndexError> {
        let (name, today) = (self.profile(&self.own())?.name, Day::of(now()).to_string());
        Ok(self
            .campaigns()?
            .into_iter()
            .filter(|it| it.deadline >= today && concerns(it, &name))
            .collect())
    }

    /// Returns the campaign with this id, or the only one with this prefix.
    pub fn campaign(&self, name: &str) -> Result<Option<CampaignSummary>, IndexError> {
        let mut found = self.campaigns()?;
        found.retain(|it| name.len() >= PREFIX_MIN && it.id.starts_with(name));
        Ok(found.pop().filter(|_| found.is_empty()))
    }

    /// Returns who has joined a campaign, and who is missing.
    pub fn campaign_progress(
        &self,
        campaign: CampaignSummary,
    ) -> Result<Arc<CampaignProgress>, SpecificationError> {
        let specification = self.specification(&campaign.specification)?;
        let key = campaign.id.clone();
        let find = || {
            self.find_progress(campaign, specification.id, &self.participants(&specification)?)
                .map(Arc::new)
        };
        Ok(self.caches.campaigns.progress.get(self.now()?, key, find)?)
    }

    fn find_progress(
        &self,
        campaign: CampaignSummary,
        specification: EntityId,
        participants: &[Participant],
    ) -> Result<CampaignProgress, IndexError> {
        let (council, mut members) = (self.live_federation(), self.members(now())?);
        members.retain(|it| {
            !council
                .member(&it.id)
                .is_some_and(|it| matches!(it.standing, Standing::Revoked { .. }))
        });
        let mut joined = Vec::new();
        for one in participants {
            // A member may publish for a municipality, or for another member.
            let is_hosted = one.publisher != one.agency_name
                && (municipalities::is_named_as_one(&one.publisher)
                    || members.iter().any(|it| it.name == one.publisher))
                && key(&party(&one.publisher)) != key(&party(&one.agency_name));
            let mut found = party(if is_hosted { &one.publisher } else { &one.agency_name });
            let Some(record) = self.parts.reader.newest(&one.named.dataset)? else { continue };
            let mut since = Month::of(record.issued_at().min(now()));
            if !is_hosted {
                // An edit replaces the record, but the summaries remember.
                let mut months = self.signed_totals(&one.named.agency)?.into_iter();
                since = months
                    .find(|it| it.1.follows(&specification) == Some(true))
                    .map_or(since, |it| since.min(it.0));
            }
            (found.since, found.dataset) =
                (Some(since.to_string()), Some(record.entity().to_string()));
            found.via = is_hosted.then(|| one.agency_name.clone());
            joined.push(found);
        }
        // An organisation's own dataset comes before another's claim to publish for it.
        joined.sort_by_key(|it| (it.via.is_some(), it.since.clone()));
        let mut seen = BTreeSet::new();
        let mut is_next =
            |it: &CampaignParty| concerns(&campaign, &it.name) && seen.insert(key(it).to_owned());
        joined.retain(&mut is_next);
        joined.sort_by_cached_key(|it| (Reverse(it.since.clone()), it.name.clone()));
        let mut progress = CampaignProgress::default();
        progress.missing = members.iter().map(|it| party(&it.name)).filter(is_next).collect();
        let outside = municipalities::all()
            .iter()
            .filter(|it| campaign.municipalities && !seen.contains(it.code));
        progress.outside = outside.map(|it| party(it.name)).collect();
        (progress.campaign, progress.joined) = (campaign, joined);
        Ok(progress)
    }
}

fn concerns(campaign: &CampaignSummary, name: &str) -> bool {
    !campaign.municipalities || municipalities::is_named_as_one(name)
}

fn party(name: &str) -> CampaignParty {
    let mut party = CampaignParty::default();
    party.name = printable(name, 200);
    party.municipality = municipalities::of_publisher(name).map(|it| it.code.to_owned());
    party
}

/// Identifies an organisation, so that a municipality and its departments count once.
fn key(party: &CampaignParty) -> &str {
    party.municipality.as_ref().unwrap_or(&party.name)
}
