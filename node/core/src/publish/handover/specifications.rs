//! The two steps of a specification's handover.
//!
//! The copy has the original's key and claims all its IRIs, so no dataset needs to change. The former
//! author's running campaign for it is copied too.

use dela_catalogue::calendar::Day;
use dela_os::clock::now;
use dela_protocol::api::{CampaignSummary, HandoverEntry};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, Digest, EntityId};
use dela_protocol::limits::SPECIFICATIONS_PER_AGENCY_MAX;
use dela_protocol::record::Statement;
use dela_protocol::specification::SpecificationBody;

use crate::publish::{PublishError, Publisher, refused};
use crate::query::{Index, IndexError};

/// A specification on its way from one agency to another.
pub(super) struct Transfer<'a> {
    index: &'a Index,
    former: AgencyId,
    successor: AgencyId,
    /// The original's entity IRI.
    iri: String,
    /// The original, with a digest that changes each time it is signed.
    original: Option<(SpecificationBody, Digest)>,
    /// The successor's specification with the same key.
    copy: Option<SpecificationBody>,
    copy_id: EntityId,
    /// The digests in the successor's statement: of what it read, and of what it published.
    stated_digests: Option<(Digest, Digest)>,
}

impl<'a> Transfer<'a> {
    /// Reads both agencies' records, and completes the report's heading. Returns `None` unless the
    /// report's IRI is that of one of the former author's specifications.
    pub(super) fn read(
        index: &'a Index,
        former: AgencyId,
        successor: AgencyId,
        report: &mut HandoverEntry,
    ) -> Result<Option<Self>, IndexError> {
        let iri = report.iri.clone();
        let Some(key) = SpecificationBody::key_in(&iri, &former) else { return Ok(None) };
        let copy_id = EntityId::of(&successor, &SpecificationBody::iri_with(&successor, &key));

        let reader = index.reader();
        let original = reader
            .newest_of(&former, &EntityId::of(&former, &iri))?
            .and_then(|record| Some((record.specification()?, digest(&[record.id().as_bytes()]))));
        let copy =
            reader.newest_of(&successor, &copy_id)?.and_then(|record| record.specification());
        let copy_statement = index.copy_statement(&successor, &EntityId::of(&successor, &iri))?;

        report.id = copy_id.to_string();
        report.is_specification = true;
        if let Some(body) = original.as_ref().map(|(body, _)| body).or(copy.as_ref()) {
            report.title.clone_from(&body.title);
        }
        let stated_digests = copy_statement.and_then(|statement| statement.copy);
        Ok(Some(Self { index, former, successor, iri, original, copy, copy_id, stated_digests }))
    }

    fn original_id(&self) -> EntityId {
        EntityId::of(&self.former, &self.iri)
    }

    /// Returns whether the successor's copy has taken the original's place.
    fn is_done(&self) -> Result<bool, IndexError> {
        let successions = self.index.specification_successors()?;
        Ok(successions
            .get(&self.original_id())
            .is_some_and(|succession| succession.successor.id == self.copy_id))
    }

    /// Returns the original, if this node shows it as the former author's.
    fn require_original(&self) -> Result<&(SpecificationBody, Digest), PublishError> {
        let is_shown =
            self.index.specifications()?.iter().any(|shown| shown.id == self.original_id());
        if is_shown && let Some(original) = &self.original {
            return Ok(original);
        }
        Err(refused("that agency does not publish the specification", "check `dela spec list`"))
    }

    /// Returns the statements with which the successor copies it. There are none if the copy is current.
    pub(super) fn copy_statements(&self, anyway: bool) -> Result<Vec<Statement>, PublishError> {
        if self.is_done()? {
            return Ok(Vec::new());
        }
        let (original, version) = self.require_original()?;

        let mut statements = Vec::new();
        if self.needs_copy(*version, anyway)? {
            let copy = self.copy_of(original)?;
            let copy_digest = digest(&[version.as_bytes(), &copy.encode()]);
            // Other nodes must know that it is a copy before they would show it.
            let statement = Handover::copied(&self.iri, self.former, *version, copy_digest);
            statements.push(statement.statement(&self.successor));
            statements.push(copy.statement(&self.successor));
        }

        if let Some(campaign) = self.campaign_of(&self.former)?
            && !self.has_successor_a_campaign()?
        {
            let mut body = CampaignBody::new(self.copy_id, campaign.title, campaign.deadline);
            body.description = campaign.description;
            body.is_municipal = campaign.municipalities;
            statements.push(body.statement());
        }
        Ok(statements)
    }

    /// Returns whether the successor lacks a copy of this version of the specification.
    fn needs_copy(&self, version: Digest, anyway: bool) -> Result<bool, PublishError> {
        let Some(copy) = &self.copy else {
            let own_records =
                self.index.reader().records_of_kind(&self.successor, SpecificationBody::KIND);
            if own_records.count() >= SPECIFICATIONS_PER_AGENCY_MAX {
                return Err(refused(
                    format!(
                        "an agency can have at most {SPECIFICATIONS_PER_AGENCY_MAX} specifications"
                    ),
                    "withdraw one that is no longer used",
                ));
            }
            return Ok(true);
        };

        // A copy that is unchanged since it was made may be replaced. Any other needs `anyway`.
        match self.stated_digests {
            Some((copied_version, copy_digest))
                if copy_digest == digest(&[copied_version.as_bytes(), &copy.encode()]) =>
            {
                Ok(copied_version != version)
            }
            _ if anyway => Ok(true),
            _ => Err(refused(
                "your agency has another version of this specification",
                "--force replaces it with a copy",
            )),
        }
    }

    fn copy_of(&self, original: &SpecificationBody) -> Result<SpecificationBody, PublishError> {
        let mut copy = original.clone();
        // It may be returning to its first author.
        let own_iri = copy.iri(&self.successor);
        copy.iris.retain(|iri| *iri != own_iri);
        copy.iris.push(self.iri.clone());

        if copy.invalid_field().is_some() {
            return Err(refused(
                "it has too many IRIs to add that of its record",
                "ask its author to remove one",
            ));
        }
        Ok(copy)
    }

    /// Returns the statements with which the former author consents. There are none if it already has.
    pub(super) fn consent_statements(
        &self,
        anyway: bool,
        report: &mut HandoverEntry,
    ) -> Result<Vec<Statement>, PublishError> {
        if self.is_done()? {
            return Ok(Vec::new());
        }
        let (original, version) = self.require_original()?;
        let claims_original = self.copy.as_ref().is_some_and(|copy| copy.iris.contains(&self.iri));
        let (copied_version, copy_digest) = match self.stated_digests {
            Some(digests) if claims_original => digests,
            _ => {
                return Err(refused(
                    "the successor has no copy of it",
                    "run `dela handover take` at the successor's node first",
                ));
            }
        };

        let campaign = self.campaign_of(&self.former)?;
        let lacks_campaign = campaign.is_some() && !self.has_successor_a_campaign()?;
        if copied_version != *version || lacks_campaign {
            let fault = "the successor's copy is outdated or incomplete";
            if !anyway {
                return Err(refused(fault, "run `dela handover take` there again, or use --force"));
            }
            report.warnings.push(fault.to_owned());
        }

        let successor_name = self.index.profile(&self.successor)?.name;
        let reason =
            format!("Överlämnad till / Handed over to {successor_name}, id {}", self.copy_id);
        let mut statements = vec![
            Handover::consent(&self.iri, self.successor, copy_digest).statement(&self.former),
            Statement::withdraw(&self.iri, &reason),
        ];
        for inherited in &original.iris {
            let entry = EntityId::of(&self.former, inherited);
            if SpecificationBody::is_iri(inherited)
                && self.index.copy_statement(&self.former, &entry)?.is_some()
            {
                statements.push(Statement::withdraw(&Handover::copy_iri(&entry), ""));
            }
        }
        if let Some(campaign) = campaign
            && !lacks_campaign
            && let Some(body) = self.index.campaign_body(&campaign)?
        {
            statements.push(Statement::withdraw(&body.iri(), &reason));
        }
        Ok(statements)
    }

    /// Returns an agency's running campaign for the original.
    fn campaign_of(&self, agency: &AgencyId) -> Result<Option<CampaignSummary>, IndexError> {
        let agency = agency.to_string();
        let specification = self.original_id().to_string();
        let today = Day::of(now()).to_string();
        Ok(self.index.campaigns()?.into_iter().find(|campaign| {
            campaign.agency == agency
                && campaign.specification == specification
                && campaign.deadline >= today
        }))
    }

    fn has_successor_a_campaign(&self) -> Result<bool, IndexError> {
        let copied = EntityId::of(&self.successor, &CampaignBody::iri_for(&self.copy_id));
        let record = self.index.reader().newest_of(&self.successor, &copied)?;
        let has_copied = record.as_ref().and_then(CampaignBody::of).is_some();
        Ok(has_copied || self.campaign_of(&self.successor)?.is_some())
    }
}

fn digest(parts: &[&[u8]]) -> Digest {
    let mut hasher = blake3::Hasher::new_derive_key("dela 1 handover of a specification");
    for part in parts {
        hasher.update(part);
    }
    Digest::from_bytes(hasher.finalize().into())
}

impl Publisher {
    /// Copies one of another agency's specifications, and returns whether that changed anything.
    pub(super) async fn take_specification(
        &self,
        former: AgencyId,
        anyway: bool,
        dry_run: bool,
        report: &mut HandoverEntry,
    ) -> Result<bool, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let mut filled_report = report.clone();
        let planned = self.blocking(move |Self { index, .. }| {
            let transfer = Transfer::read(index, former, index.own(), &mut filled_report)?;
            let statements = match transfer {
                Some(transfer) => transfer.copy_statements(anyway),
                None => Ok(Vec::new()),
            };
            Ok((filled_report, statements))
        });

        let (filled_report, statements) = planned.await?;
        *report = filled_report;
        let statements = statements?;
        let is_changed = !statements.is_empty();
        if is_changed && !dry_run {
            locked.send(statements).await?;
        }
        Ok(is_changed)
    }
}
