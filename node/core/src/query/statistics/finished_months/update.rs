//! Adds what the store has now to a finished month.
//!
//! Invariant: nothing is dropped merely because its record is missing. Only its signer's withdrawal
//! ends a summary.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::calendar::Day;
use dela_catalogue::organisation::Organisation;
use dela_os::clock::now;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;
use dela_protocol::summary::MonthlySummary;
use dela_protocol::time::Timestamp;

use super::{
    FinishedMonth, KeptCampaign, KeptMember, KeptSpecification, KeptSummary, KeptUses, Revision,
};
use crate::query::statistics::figures::Totals;
use crate::query::statistics::members::Member;
use crate::query::statistics::months::Month;
use crate::query::statistics::reuses::Reuse;
use crate::query::{Index, IndexError};

/// The most revisions of a month that are kept. A member can sign its summary again and again.
const REVISIONS_MAX: usize = 1_000;

/// What the store has now, read once for all months.
pub(super) struct Update<'a> {
    index: &'a Index,
    members: &'a [Member],
    /// The summaries of the members whose records are shown.
    summaries: BTreeMap<AgencyId, BTreeMap<Month, Arc<Totals>>>,
    reuses: Vec<Reuse>,
    /// Each with the time of its signing.
    specifications: Vec<(KeptSpecification, Timestamp)>,
    campaigns: Vec<RunningCampaign>,
    has_all_catalogues: bool,
}

struct RunningCampaign {
    campaign: KeptCampaign,
    signed_at: Timestamp,
    deadline: String,
}

impl<'a> Update<'a> {
    pub(super) fn read(index: &'a Index, members: &'a [Member]) -> Result<Self, IndexError> {
        let mut summaries = BTreeMap::new();
        for member in members.iter().filter(|member| index.shown_catalogue(&member.id).is_some()) {
            summaries.insert(member.id, index.signed_totals(&member.id)?);
        }

        let mut campaigns = Vec::new();
        for summary in index.campaigns()? {
            let Some(campaign) = KeptCampaign::of(&summary) else { continue };
            let Some(record) = index.reader().newest(&campaign.id)? else { continue };
            let signed_at = record.issued_at();
            campaigns.push(RunningCampaign { campaign, signed_at, deadline: summary.deadline });
        }

        Ok(Self {
            index,
            members,
            summaries,
            reuses: index.reported_reuses()?,
            specifications: index.specifications_to_report()?,
            campaigns,
            has_all_catalogues: index.gaps().is_empty(),
        })
    }

    /// Returns a month with the store's records added. `previous` is the month before it.
    pub(super) fn apply(
        &self,
        month: Month,
        kept: &FinishedMonth,
        previous: &FinishedMonth,
    ) -> Result<FinishedMonth, IndexError> {
        let mut next = kept.clone();
        let today = Day::of(now()).to_string();
        for member in self.members {
            let id = &member.id;
            if member.belonged_in(month) {
                let entry = self.member_in(month, member, kept, previous)?;
                next.members.insert(*id, entry);
            } else {
                next.members.remove(id);
            }
            if let Some(uses) = self.new_uses(month, id, kept.uses.get(id))? {
                next.uses.insert(*id, uses);
            }

            let revision = Revision { day: today.clone(), member: member.name.clone() };
            if is_revised(month, id, kept, &next) && !next.revisions.contains(&revision) {
                next.revisions.push(revision);
            }
        }
        let surplus = next.revisions.len().saturating_sub(REVISIONS_MAX);
        next.revisions.drain(..surplus);

        self.add_specifications(month, &mut next, previous);
        if !next.is_reported {
            self.add_campaigns(month, &mut next);
            self.count_reuses(month, &mut next);
        }
        Ok(next)
    }

    fn member_in(
        &self,
        month: Month,
        member: &Member,
        kept: &FinishedMonth,
        previous: &FinishedMonth,
    ) -> Result<KeptMember, IndexError> {
        // A member's details are frozen once the month is reported, or its records are gone.
        let known = kept.members.get(&member.id);
        let is_frozen = kept.is_reported || !self.summaries.contains_key(&member.id);
        let mut entry = if is_frozen && let Some(known) = known {
            known.clone()
        } else {
            let organisation = self.organisation(member)?;
            KeptMember {
                name: member.name.clone(),
                is_municipality: organisation.is_municipality(),
                key: organisation.key,
                summary: known.and_then(|known| known.summary.clone()),
            }
        };

        // A leaver's last summary may be known only from the month before.
        let carried = previous.members.get(&member.id).and_then(|earlier| earlier.summary.as_ref());
        let carried_month = carried.map(|summary| summary.month);
        if carried_month > entry.summary.as_ref().map(|summary| summary.month) {
            entry.summary = carried.cloned();
        }
        if let Some(signed) = self.summaries.get(&member.id) {
            entry.summary = self.newest_summary(month, &member.id, signed, entry.summary)?;
        }
        Ok(entry)
    }

    fn organisation(&self, member: &Member) -> Result<Organisation, IndexError> {
        if self.summaries.contains_key(&member.id) {
            self.index.organisation(&member.id)
        } else {
            Ok(Organisation::identify(&member.name, None, None))
        }
    }

    /// Returns an agency's last summary until a month, among the signed ones and the kept one.
    fn newest_summary(
        &self,
        month: Month,
        agency: &AgencyId,
        signed: &BTreeMap<Month, Arc<Totals>>,
        kept: Option<KeptSummary>,
    ) -> Result<Option<KeptSummary>, IndexError> {
        let newest = signed.range(..=month).next_back();
        if let Some(kept) = kept {
            // The kept summary stays unless a signed one replaces it, or its signer withdraws it.
            let is_still_valid = match newest {
                Some((month, totals)) if *month >= kept.month => {
                    *month == kept.month && **totals == kept.totals()
                }
                _ => !self.is_withdrawn(agency, kept.month)?,
            };
            if is_still_valid {
                return Ok(Some(kept));
            }
        }

        let Some((month, totals)) = newest else { return Ok(None) };
        Ok(Some(KeptSummary {
            month: *month,
            figures: totals.figures.into_iter().flatten().collect(),
            specifications: totals.specifications.clone().unwrap_or_default(),
            organisations: self.index.signed_organisations(agency, *month)?,
        }))
    }

    fn is_withdrawn(&self, agency: &AgencyId, month: Month) -> Result<bool, IndexError> {
        let entity = EntityId::of(agency, &MonthlySummary::iri(&month.to_string()));
        let record = self.index.reader().newest_of(agency, &entity)?;
        Ok(record.is_some_and(|record| record.kind() == RecordKind::Withdrawal))
    }

    /// Returns the uses that an agency's node counted, unless the kept ones are current.
    fn new_uses(
        &self,
        month: Month,
        agency: &AgencyId,
        kept: Option<&KeptUses>,
    ) -> Result<Option<KeptUses>, IndexError> {
        if !self.summaries.contains_key(agency) {
            return Ok(None);
        }
        let Some(signed_at) = self.index.uses_signed_at(agency, month)? else { return Ok(None) };
        let kept = kept.filter(|kept| kept.signed_at == signed_at);
        if kept.is_some_and(|kept| kept.is_settled) {
            return Ok(None);
        }

        let Some((all, mut by_publisher)) = self.index.uses_by_publisher(agency, month)? else {
            return Ok(None);
        };
        // A publisher that has left since then can no longer be looked up.
        for (publisher, uses) in kept.iter().flat_map(|kept| &kept.by_publisher) {
            by_publisher.entry(*publisher).or_insert(*uses);
        }
        Ok(Some(KeptUses { signed_at, all, by_publisher, is_settled: self.has_all_catalogues }))
    }

    /// Adds the specifications that existed in a month. After its report, only a revised summary can
    /// bring in another.
    fn add_specifications(&self, month: Month, next: &mut FinishedMonth, previous: &FinishedMonth) {
        let followed = followed_specifications(next);

        // One whose author has left may be known only from the month before.
        let earlier = previous.specifications.iter().map(|specification| (specification, false));
        let current = self
            .specifications
            .iter()
            .map(|(specification, signed_at)| (specification, *signed_at < month.end()));
        for (specification, existed) in current.chain(earlier) {
            let is_known = |id: &&EntityId| {
                followed.contains(*id)
                    || previous.specifications.iter().any(|known| known.has_id(id))
            };
            let known_ids: Vec<EntityId> = specification.ids().filter(is_known).copied().collect();
            let is_followed = specification.ids().any(|id| followed.contains(id));

            let mut kept_specifications = next.specifications.iter_mut();
            if let Some(kept) =
                kept_specifications.find(|kept| specification.ids().any(|id| kept.has_id(id)))
            {
                for id in known_ids {
                    if !kept.has_id(&id) {
                        kept.other_ids.push(id);
                    }
                }
            } else if is_followed || (existed && !next.is_reported) {
                let other_ids =
                    known_ids.into_iter().filter(|id| *id != specification.id).collect();
                next.specifications.push(KeptSpecification { other_ids, ..specification.clone() });
            }
        }
    }

    fn add_campaigns(&self, month: Month, next: &mut FinishedMonth) {
        let first_day = Day::of(month.before(1).end()).to_string();
        for RunningCampaign { campaign, signed_at, deadline } in &self.campaigns {
            let was_running = *signed_at < month.end() && *deadline >= first_day;
            if was_running && next.campaigns.iter().all(|kept| kept.id != campaign.id) {
                next.campaigns.push(campaign.clone());
            }
        }
    }

    fn count_reuses(&self, month: Month, next: &mut FinishedMonth) {
        let mut counts = BTreeMap::new();
        for reuse in self.reuses.iter().filter(|reuse| reuse.signed_at < month.end()) {
            for publisher in &reuse.publishers {
                *counts.entry(*publisher).or_insert(0) += 1;
            }
        }
        for member in self.members {
            if let Some(count) = counts.get(&member.id) {
                // An edit dates a note anew, and a leaver's notes are deleted.
                let kept = next.reuses.entry(member.id).or_default();
                *kept = u64::max(*kept, *count);
            }
        }
    }
}

/// Returns the specifications that any summary of a month names.
fn followed_specifications(month: &FinishedMonth) -> BTreeSet<EntityId> {
    let mut followed = BTreeSet::new();
    for summary in month.members.values().filter_map(|member| member.summary.as_ref()) {
        followed.extend(summary.specifications.keys());
        for organisation in &summary.organisations {
            followed.extend(&organisation.specifications);
        }
    }
    followed
}

/// Returns whether a member's part of a month has changed after a report, or has been replaced.
fn is_revised(month: Month, id: &AgencyId, kept: &FinishedMonth, next: &FinishedMonth) -> bool {
    let summary =
        |figures: &FinishedMonth| figures.members.get(id).map(|member| member.summary.clone());
    let uses = |figures: &FinishedMonth| {
        figures.uses.get(id).map(|uses| (uses.all, uses.by_publisher.clone()))
    };
    let summary_before = summary(kept);
    let has_other_summary = summary_before != summary(next);
    if kept.is_reported {
        return has_other_summary || uses(kept) != uses(next);
    }

    // Before a report, the arrival of the month's own summary is no revision.
    let had_own_summary = summary_before.flatten().is_some_and(|summary| summary.month == month);
    has_other_summary && had_own_summary
}
