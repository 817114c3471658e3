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
fn unknown_name_error(
    what: &str,
    typed: &str,
    known: impl Iterator<Item = String>,
) -> PublishError {
    let closest = similar(typed, known.map(|name| (name.clone(), name)));
    let hint =
        closest.first().map_or(HINT_LIST.to_owned(), |name| format!("did you mean \"{name}\"?"));
    refused(format!("{what} \"{}\"", printable(typed, 100)), hint)
}

/// Returns the one organisation among these publishers, or an error that names them.
fn single_organisation<'a>(
    publishers: impl Iterator<Item = (&'a str, &'a Arc<ListedPublisher>)>,
) -> Result<Option<(String, Arc<ListedPublisher>)>, PublishError> {
    let mut by_organisation = BTreeMap::new();
    for (name, publisher) in publishers {
        let (_, organisation) = publisher.top();
        by_organisation.entry(&organisation.key).or_insert((name, publisher));
    }

    if by_organisation.len() > 1 {
        let names: Vec<&str> =
            by_organisation.values().take(NAMED_MAX).map(|(name, _)| *name).collect();
        return Err(refused(
            format!(
                "{} listed organisations fit, such as {}",
                by_organisation.len(),
                names.join(", ")
            ),
            "name one of them in full",
        ));
    }
    let Some((name, publisher)) = by_organisation.into_values().next() else { return Ok(None) };
    Ok(Some((name.to_owned(), Arc::clone(publisher))))
}

fn is_valid_name(text: &str) -> bool {
    !fold(text).is_empty()
        && text.len() <= LISTING_TEXT_BYTES_MAX
        && !text.contains(char::is_control)
}

/// Returns whether a decision is about an organisation, under any of its names.
fn is_about_organisation(decision: &MemberDecision, publisher: &ListedPublisher) -> bool {
    let origin = publisher.top_origin();
    let (_, organisation) = publisher.top();
    let decided =
        ListedPublisher::resolve(vec![decision.origin.clone()], &OrganisationDecisions::default());
    decided.iter().any(|listed| decision.origin == origin || listed.organisation.is(organisation))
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
            let (parent_name, parent) = publisher.top();
            let means_parent = parent.is_named(typed) && !parent.is_department;
            let name = if means_parent { parent_name } else { &publisher.name };
            matching.push((name, publisher));
        }
        matching.sort_by_key(|(_, publisher)| publisher.organisation.is_department);

        let known = marks.publishers.iter().map(|publisher| publisher.name.clone());
        single_organisation(matching.into_iter())?.ok_or_else(|| {
            unknown_name_error("your agency lists no organisation called", typed, known)
        })
    }

    /// States that two names are one organisation in the agency's entries, or takes that back.
    #[doc(hidden)]
    pub async fn set_alias(&self, alias: OrganisationAlias) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let decisions = self.blocking(move |this| this.decisions_with_alias(&alias)).await?;
        locked.sign_decisions(&decisions).await
    }

    fn decisions_with_alias(
        &self,
        alias: &OrganisationAlias,
    ) -> Result<OrganisationDecisions, PublishError> {
        let mut decisions = self.index.own_marks()?.decisions.clone();
        let name = alias.name.trim();
        let was_alias =
            decisions.aliases.extract_if(.., |(known, _)| fold(known) == fold(name)).count() > 0;

        // Without a main name, the request takes the alias back.
        let Some(main_name) = alias.same_as.as_deref().map(str::trim) else {
            if !was_alias {
                let known = decisions.aliases.iter().map(|(name, _)| name.clone());
                return Err(unknown_name_error("there is no alias", name, known));
            }
            return Ok(decisions);
        };

        if !is_valid_name(name) || !is_valid_name(main_name) {
            let hint = format!("give two names of at most {LISTING_TEXT_BYTES_MAX} bytes");
            return Err(refused("a name is empty or too long", hint));
        }
        if !was_alias {
            self.require_publisher(name)?;
        }

        // Readers follow one step, so every alias leads straight to its main name.
        let chained = decisions.aliases.iter().find(|(known, _)| fold(known) == fold(main_name));
        let main_name = chained.map_or(main_name, |(_, target)| target).to_owned();
        if main_name == name {
            return Err(refused(
                "the two names are already one",
                "`dela organisations split NAME` separates them",
            ));
        }

        for (_, target) in &mut decisions.aliases {
            if fold(target) == fold(name) {
                target.clone_from(&main_name);
            }
        }
        decisions.aliases.push((name.to_owned(), main_name));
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
        Err(unknown_name_error(
            "none of your agency's entries has the publisher",
            name,
            known.into_iter(),
        ))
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
            // The answer replaces any earlier one about this member and this organisation.
            decisions.members.retain(|earlier| {
                earlier.member != member || !is_about_organisation(earlier, &publisher)
            });
            let is_same = !request.deny;
            decisions.members.push(MemberDecision::new(publisher.top_origin(), member, is_same));
            Ok((member, publisher, decisions))
        };
        let (member, publisher, decisions) = self.blocking(decide).await?;
        locked.sign_decisions(&decisions).await?;

        let mut report = locked.give_way().await?;
        let (name, _) = publisher.top();
        name.clone_into(&mut report.organisation);
        self.blocking(move |this| {
            this.count_remaining(&member, &mut report)?;
            Ok(report)
        })
        .await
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

        let named_candidates = candidates.into_iter().map(|publisher| {
            let (name, _) = publisher.top();
            (name, publisher)
        });
        let Some((_, publisher)) = single_organisation(named_candidates)? else {
            return Err(refused(
                "that member publishes none of the datasets that your agency lists",
                "to confirm it in advance, name the organisation too",
            ));
        };
        Ok(publisher)
    }

    /// Withdraws the listings that confirmed members now publish themselves.
    pub(crate) async fn give_way(&self) -> Result<(), PublishError> {
        if self.blocking(Self::listings_to_yield).await?.yielded.is_empty() {
            return Ok(());
        }
        self.lock_for_publishing().await?.give_way().await.map(drop)
    }

    /// Returns the listings that can give way to the datasets of confirmed members.
    fn listings_to_yield(&self) -> Result<MarkChanges, PublishError> {
        let agency = self.index.own();
        let marks = self.index.own_marks()?;
        let mut changes = MarkChanges::default();

        let confirmed = marks.decisions.members.iter().filter(|decision| decision.is_same);
        for MemberDecision { member, .. } in confirmed {
            for claim in self.index.claims((&agency, &marks), member)?.iter() {
                let is_confirmed = claim.publisher.decision(member) == Some(true);
                if !is_confirmed {
                    continue;
                }

                let is_still_needed = self.guards_links(&claim.listing)?
                    || self.index.keeps_rows((&agency, &claim.listing), (member, &claim.entry))?;
                if !is_still_needed {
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
        Ok(published.is_some_and(|(kind, description)| {
            kind != RecordKind::Dataset && dela_catalogue::access::is_marked(&description)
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
        let is_members_dataset = |(mark, publisher): &(Mark, &Arc<ListedPublisher>)| {
            mark.is_dataset && publisher.decision(member) == Some(true)
        };
        let remaining = marks.entries().filter(is_members_dataset).count() as u64;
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
        let plan_withdrawals = move |this: &Self| {
            let mut entries = Vec::new();
            for entry in this.entries_named(&name)? {
                if !this.guards_links(&entry)? {
                    entries.push(entry);
                }
            }

            let mut report = OrganisationReport::default();
            let statements = this.withdrawals(entries.iter(), &mut report)?;
            report.also_listed_by = this.other_listers_of(&name)?;
            report.organisation = name;
            Ok((statements, report))
        };

        let (statements, report) = self.blocking(plan_withdrawals).await?;
        locked.send_if_any(statements, MarkChanges::default()).await?;
        Ok(report)
    }

    /// Returns the names of the other members that list the organisation with this name.
    fn other_listers_of(&self, organisation: &str) -> Result<Vec<String>, PublishError> {
        let is_organisation = |publisher: &ListedPublisher| {
            let (name, _) = publisher.top();
            name == organisation
        };

        let mut names = Vec::new();
        for (lister, marks) in self.index.listers()? {
            let is_other_member = lister != self.index.own() && !self.index.has_left(&lister);
            if is_other_member && marks.entries().any(|(_, publisher)| is_organisation(publisher)) {
                names.push(self.index.profile(&lister)?.name);
            }
        }
        Ok(names)
    }

    /// Returns the listed entries of the organisation with this name.
    fn entries_named(&self, name: &str) -> Result<BTreeSet<EntityId>, PublishError> {
        let marks = self.index.own_marks()?;
        let named = marks.publishers.iter().filter(|publisher| publisher.is_named(name));
        let named: BTreeSet<_> = named.map(|publisher| &publisher.origin).collect();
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
        let plan_withdrawals = |this: &Publisher| {
            let changes = this.listings_to_yield()?;
            let mut report = OrganisationReport::default();
            for (listing, (_, entry)) in &changes.yielded {
                report.without_rows += u64::from(this.loses_rows(listing, entry)?);
            }

            Ok((this.withdrawals(changes.yielded.keys(), &mut report)?, changes, report))
        };
        let (statements, changes, report) = self.blocking(plan_withdrawals).await?;
        self.send_if_any(statements, changes).await?;
        Ok(report)
    }
}
