//! The operator's decisions about organisations: which names are one, which member a listed
//! organisation is, and which one to stop listing.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use dela_catalogue::vocabulary::names::{fold, similar};
use dela_protocol::api::{MemberConfirmation, OrganisationAlias, OrganisationReport};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::{
    LISTING_BYTES_MAX, LISTING_TEXT_BYTES_MAX, ORGANISATION_DECISIONS_MAX,
};
use dela_protocol::listing::{
    ListingBody as _, Mark, MemberDecision, NO_LONGER_LISTED, OrganisationDecisions,
};
use dela_protocol::record::{RecordKind, Statement};
use dela_search::{Condition, LISTED_BY, Term};

use super::MarkChanges;
use crate::publish::{PublishError, PublishGuard, Publisher, refused};
use crate::query::listings::ListedPublisher;
use crate::query::printable;

/// How many organisations an error names.
const NAMED_MAX: usize = 5;

const HINT_LIST: &str = "`dela organisations` shows the listed organisations";

/// Returns the error for a name that matches nothing, with the closest of the `known` names.
fn unknown(what: &str, typed: &str, known: impl Iterator<Item = String>) -> PublishError {
    let closest = similar(typed, known.map(|name| (name.clone(), name)));
    let hint =
        closest.first().map_or(HINT_LIST.to_owned(), |name| format!("did you mean \"{name}\"?"));
    refused(format!("{what} \"{}\"", printable(typed, 100)), hint)
}

/// Returns the one organisation among these publishers, or an error that names them.
fn only_one<'a>(
    found: impl Iterator<Item = (&'a str, &'a Arc<ListedPublisher>)>,
) -> Result<Option<(String, Arc<ListedPublisher>)>, PublishError> {
    let mut by_key = BTreeMap::new();
    for (name, publisher) in found {
        by_key.entry(&publisher.top().1.key).or_insert((name, publisher));
    }

    if by_key.len() > 1 {
        let names: Vec<&str> = by_key.values().take(NAMED_MAX).map(|(name, _)| *name).collect();
        return Err(refused(
            format!("{} listed organisations fit, such as {}", by_key.len(), names.join(", ")),
            "name one of them in full",
        ));
    }
    Ok(by_key
        .into_values()
        .next()
        .map(|(name, publisher)| (name.to_owned(), Arc::clone(publisher))))
}

impl Publisher {
    /// Finds the listed organisation or department that a name, a number or an IRI means.
    pub(crate) fn listed_publisher(
        &self,
        typed: &str,
    ) -> Result<(String, Arc<ListedPublisher>), PublishError> {
        let marks = self.index.own_marks()?;
        let mut matching = Vec::new();
        for publisher in marks.publishers.iter().filter(|publisher| publisher.is_named(typed)) {
            let (top, identity) = publisher.top();
            let means_top = identity.is_named(typed) && !identity.is_department;
            let name = if means_top { top } else { &publisher.name };
            matching.push((name, publisher));
        }
        matching.sort_by_key(|(_, publisher)| publisher.organisation.is_department);

        let known = marks.publishers.iter().map(|publisher| publisher.name.clone());
        only_one(matching.into_iter())?
            .ok_or_else(|| unknown("your agency lists no organisation called", typed, known))
    }

    /// States that two names are one organisation in the agency's entries, or takes that back.
    #[doc(hidden)]
    pub async fn set_alias(&self, alias: OrganisationAlias) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let decisions = self.blocking(move |this| this.with_alias(&alias)).await?;
        locked.sign_decisions(&decisions).await
    }

    fn with_alias(&self, alias: &OrganisationAlias) -> Result<OrganisationDecisions, PublishError> {
        let mut decisions = self.index.own_marks()?.decisions.clone();
        let name = alias.name.trim();
        let earlier: Vec<_> =
            decisions.aliases.extract_if(.., |(known, _)| fold(known) == fold(name)).collect();
        let Some(main) = alias.same_as.as_deref().map(str::trim) else {
            let known = decisions.aliases.iter().map(|(name, _)| name.clone());
            return if earlier.is_empty() {
                Err(unknown("there is no alias", name, known))
            } else {
                Ok(decisions)
            };
        };

        let is_name = |text: &str| {
            !fold(text).is_empty()
                && text.len() <= LISTING_TEXT_BYTES_MAX
                && !text.contains(char::is_control)
        };
        if !is_name(name) || !is_name(main) {
            let hint = format!("give two names of at most {LISTING_TEXT_BYTES_MAX} bytes");
            return Err(refused("a name is empty or too long", hint));
        }
        if earlier.is_empty() {
            self.require_publisher(name)?;
        }

        // Readers follow one step, so every alias leads straight to its main name.
        let chained = decisions.aliases.iter().find(|(known, _)| fold(known) == fold(main));
        let main = chained.map_or(main, |(_, last)| last).to_owned();
        if main == name {
            return Err(refused(
                "the two names are already one",
                "`dela organisations split NAME` separates them",
            ));
        }

        for (_, target) in &mut decisions.aliases {
            if fold(target) == fold(name) {
                target.clone_from(&main);
            }
        }
        decisions.aliases.push((name.to_owned(), main));
        decisions.aliases.sort();
        Ok(decisions)
    }

    /// Fails unless one of the agency's entries has a publisher with this name.
    fn require_publisher(&self, name: &str) -> Result<(), PublishError> {
        let own = self.index.own();
        self.index.await_search()?;
        let signers = [own.to_string(), format!("{LISTED_BY}{own}")]
            .map(|id| Condition::Is(Term::Agency, id));
        let mut known: BTreeSet<String> = self
            .index
            .values(Condition::Any(signers.into()), Term::Publisher)?
            .into_iter()
            .map(|(name, _)| name)
            .collect();
        for listed in &self.index.own_marks()?.publishers {
            known.extend([listed.name.clone(), listed.origin.publisher.name.clone()]);
        }

        if known.iter().any(|other| fold(other) == fold(name)) {
            return Ok(());
        }
        Err(unknown("none of your agency's entries has the publisher", name, known.into_iter()))
    }

    /// Answers whether a member is a listed organisation. If it is, the listings of the datasets that it
    /// publishes give way to its own.
    #[doc(hidden)]
    pub async fn confirm_member(
        &self,
        request: MemberConfirmation,
    ) -> Result<OrganisationReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let decide = move |this: &Self| {
            let member = this.index.agency_named(&request.member)?;
            let publisher = this.claimed_publisher(&member, request.organisation.as_deref())?;

            let mut decisions = this.index.own_marks()?.decisions.clone();
            let origin = publisher.top_origin();
            let (_, organisation) = publisher.top();
            // The answer replaces any earlier one about this member and this organisation.
            decisions.members.retain(|known| {
                let decided = ListedPublisher::resolve(
                    vec![known.origin.clone()],
                    &OrganisationDecisions::default(),
                );
                known.member != member
                    || decided.iter().all(|listed| {
                        known.origin != origin && !listed.organisation.is(organisation)
                    })
            });
            decisions.members.push(MemberDecision::new(origin, member, !request.deny));
            Ok((member, publisher, decisions))
        };
        let (member, publisher, decisions) = self.blocking(decide).await?;
        locked.sign_decisions(&decisions).await?;

        let mut report = locked.give_way().await?;
        let (name, _) = publisher.top();
        name.clone_into(&mut report.organisation);
        self.blocking(move |this| this.count_remaining(&member, &mut report).map(|()| report)).await
    }

    /// Returns the organisation that a confirmation is about.
    fn claimed_publisher(
        &self,
        member: &AgencyId,
        typed: Option<&str>,
    ) -> Result<Arc<ListedPublisher>, PublishError> {
        let own = self.index.own();
        if *member == own || !self.index.is_present(member) {
            return Err(refused("that is not another member", "`dela agencies` lists the members"));
        }
        if let Some(typed) = typed {
            let (_, publisher) = self.listed_publisher(typed)?;
            return Ok(publisher);
        }

        let marks = self.index.own_marks()?;
        let claims = self.index.open_claims((&own, &marks), member)?;
        let mut candidates: Vec<_> = claims.iter().map(|(publisher, _)| publisher).collect();
        if candidates.is_empty() {
            candidates.extend(
                marks.publishers.iter().filter(|publisher| publisher.decision(member).is_some()),
            );
        }

        let named = candidates.into_iter().map(|publisher| {
            let (name, _) = publisher.top();
            (name, publisher)
        });
        let only = only_one(named)?;
        only.map(|(_, publisher)| publisher).ok_or_else(|| {
            refused(
                "that member publishes none of the datasets that your agency lists",
                "to confirm it in advance, name the organisation too",
            )
        })
    }

    /// Withdraws the listings that confirmed members now publish themselves.
    pub(crate) async fn give_way(&self) -> Result<(), PublishError> {
        if self.blocking(Self::due_to_yield).await?.yielded.is_empty() {
            return Ok(());
        }
        self.lock_for_publishing().await?.give_way().await.map(drop)
    }

    /// Returns the listings that can give way to the datasets of confirmed members.
    fn due_to_yield(&self) -> Result<MarkChanges, PublishError> {
        let marks = self.index.own_marks()?;
        let mut changes = MarkChanges::default();
        let confirmed = marks.decisions.members.iter().filter(|decision| decision.is_same);
        for MemberDecision { member, .. } in confirmed {
            for claim in self.index.claims((&self.index.own(), &marks), member)?.iter() {
                if claim.publisher.decision(member) == Some(true)
                    && !self.guards_links(&claim.listing)?
                    && !self
                        .index
                        .keeps_rows((&self.index.own(), &claim.listing), (member, &claim.entry))?
                {
                    changes
                        .yielded
                        .insert(claim.listing, (Arc::clone(&claim.publisher), claim.entry));
                }
            }
        }
        Ok(changes)
    }

    /// Returns whether an entry is a catalogue, series or service whose access mark holds back the links
    /// of other listed datasets.
    fn guards_links(&self, entry: &EntityId) -> Result<bool, PublishError> {
        let published = self.published_entry(entry)?;
        Ok(published.is_some_and(|(kind, it)| {
            kind != RecordKind::Dataset && dela_catalogue::access::is_marked(&it)
        }))
    }

    /// Returns the withdrawals of listed entries, and counts the datasets among them in `report`.
    fn withdrawals<'a>(
        &self,
        entries: impl Iterator<Item = &'a EntityId>,
        report: &mut OrganisationReport,
    ) -> Result<Vec<Statement>, PublishError> {
        let mut statements = Vec::new();
        for entry in entries {
            if let Some((kind, description)) = self.published_entry(entry)? {
                report.withdrawn += u64::from(kind == RecordKind::Dataset);
                statements.push(Statement::withdraw(description.iri(), NO_LONGER_LISTED));
            }
        }
        Ok(statements)
    }

    /// Returns whether a member's published entry lacks the files of its listing.
    fn loses_rows(&self, listing: &EntityId, entry: &EntityId) -> Result<bool, PublishError> {
        let index = &self.index;
        let Some(member) = index.reader().agency_of(entry) else { return Ok(false) };
        Ok(!index.public_files(&index.own(), listing)?.is_empty()
            && index.visible_dataset(&member, entry)?.is_some()
            && index.public_files(&member, entry)?.is_empty())
    }

    /// Counts the listings of an organisation that stay after a member has been confirmed.
    fn count_remaining(
        &self,
        member: &AgencyId,
        report: &mut OrganisationReport,
    ) -> Result<(), PublishError> {
        let marks = self.index.own_marks()?;
        let is_its = |(mark, publisher): &(Mark, &Arc<ListedPublisher>)| {
            mark.is_dataset && publisher.decision(member) == Some(true)
        };
        let remaining = marks.entries().filter(is_its).count() as u64;
        report.waiting = self.index.waiting_claims((&self.index.own(), &marks), member)?;
        report.unmatched = remaining.saturating_sub(report.waiting);
        Ok(())
    }

    /// Withdraws the listed entries of the organisation with this name, and returns its report.
    pub(crate) async fn withdraw_organisation(
        &self,
        name: String,
    ) -> Result<OrganisationReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let find = move |this: &Self| {
            let mut entries = Vec::new();
            for entry in this.entries_named(&name)? {
                if !this.guards_links(&entry)? {
                    entries.push(entry);
                }
            }

            let mut report = OrganisationReport::default();
            let statements = this.withdrawals(entries.iter(), &mut report)?;
            for (lister, marks) in this.index.listers()? {
                let is_other = lister != this.index.own() && !this.index.has_left(&lister);
                if is_other && marks.entries().any(|(_, publisher)| publisher.top().0 == name) {
                    report.also_listed_by.push(this.index.profile(&lister)?.name);
                }
            }
            report.organisation = name;
            Ok((statements, report))
        };

        let (statements, report) = self.blocking(find).await?;
        locked.send_if_any(statements, MarkChanges::default()).await?;
        Ok(report)
    }

    /// Returns the listed entries of the organisation with this name.
    fn entries_named(&self, name: &str) -> Result<BTreeSet<EntityId>, PublishError> {
        let marks = self.index.own_marks()?;
        let named = marks.publishers.iter().filter(|one| one.is_named(name));
        let named: BTreeSet<_> = named.map(|one| &one.origin).collect();
        let entries = marks.entries().filter(|(_, publisher)| named.contains(&publisher.origin));
        Ok(entries.map(|(mark, _)| mark.entry).collect())
    }
}

impl PublishGuard {
    async fn sign_decisions(&self, decisions: &OrganisationDecisions) -> Result<(), PublishError> {
        let statement = decisions.statement();
        if !decisions.is_valid() || statement.body.len() > LISTING_BYTES_MAX {
            return Err(refused(
                format!(
                    "an agency can state at most {ORGANISATION_DECISIONS_MAX} aliases, and as many answers about members"
                ),
                "`dela organisations split NAME` takes an alias back",
            ));
        }
        self.send(vec![statement]).await.map(drop)
    }

    /// Withdraws the listings that are due to give way to members' own datasets.
    async fn give_way(&self) -> Result<OrganisationReport, PublishError> {
        let find = |this: &Publisher| {
            let changes = this.due_to_yield()?;
            let mut report = OrganisationReport::default();
            for (listing, (_, entry)) in &changes.yielded {
                report.without_rows += u64::from(this.loses_rows(listing, entry)?);
            }

            Ok((this.withdrawals(changes.yielded.keys(), &mut report)?, changes, report))
        };
        let (statements, changes, report) = self.blocking(find).await?;
        self.send_if_any(statements, changes).await?;
        Ok(report)
    }
}
