//! The second step of a handover: the former publisher withdraws its entries, and names the successor.
//!
//! Invariant: an entry is withdrawn only if the successor publishes a copy of it. Its uploaded files
//! move to the trash, as at any withdrawal.

use dela_protocol::api::{HandoverEntry, HandoverReport, NewHandover};
use dela_protocol::federation::Admittance;
use dela_protocol::handover::Handover;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::Statement;

use super::specifications::Transfer;
use super::{Entry, failure_text, new_report};
use crate::publish::{PublishError, Publisher, refused};

impl Publisher {
    /// Withdraws the entries that a successor has copied, and signs the consent for each.
    #[doc(hidden)]
    pub async fn hand_over(
        &self,
        request: NewHandover,
        dry_run: bool,
    ) -> Result<HandoverReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let (report, statements) = self.blocking(move |this| this.plan_consents(&request)).await?;
        if !dry_run && !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(report)
    }

    fn plan_consents(
        &self,
        request: &NewHandover,
    ) -> Result<(HandoverReport, Vec<Statement>), PublishError> {
        let own = self.index.own();
        let successor = self.other_party(request)?;
        let federation = self.index.live_federation();
        if [own, successor].iter().any(|agency| federation.admittance(agency) != Admittance::Full) {
            return Err(refused(
                "both agencies must be members, or other nodes would not learn of the handover",
                "ask the council to readmit the agency first",
            ));
        }

        let mut report = HandoverReport::default();
        let mut statements = Vec::new();
        for iri in self.selected_iris(request, &own)? {
            let mut entry = new_report(&iri, &own, &successor);
            match self.plan_consent(successor, request.anyway, &mut entry) {
                Ok(planned) => {
                    entry.is_changed = !planned.is_empty();
                    statements.extend(planned);
                }
                Err(error) => entry.error = Some(failure_text(&error)),
            }
            report.datasets.push(entry);
        }
        Ok((report, statements))
    }

    /// Returns the statements that hand one entry over. There are none if that is already done.
    fn plan_consent(
        &self,
        successor: AgencyId,
        anyway: bool,
        report: &mut HandoverEntry,
    ) -> Result<Vec<Statement>, PublishError> {
        let own = self.index.own();
        if let Some(transfer) = Transfer::read(&self.index, own, successor, report)? {
            return transfer.consent_statements(anyway, report);
        }

        let iri = report.iri.clone();
        let id = EntityId::of(&own, &iri);
        let original = Entry::read(&self.index, own, &iri)?;
        let copy = Entry::read(&self.index, successor, &iri)?;
        if let Some(entry) = original.as_ref().or(copy.as_ref()) {
            entry.describe_in(report);
        }

        let is_done = original.is_none() && self.index.successor(&own, &id)? == Some(successor);
        if is_done {
            return Ok(Vec::new());
        }

        let is_copy = self.index.copy_statement(&own, &id)?.is_some();
        let belongs_to_other = self.index.is_secondary(&own, &iri)?
            && (is_copy || self.index.successor(&own, &id)? != Some(successor));
        if belongs_to_other {
            return Err(refused("it belongs to another agency", "ask that agency to hand it over"));
        }

        // The successor has stated two digests: of the original as it read it, and of its own copy.
        let copy_statement =
            self.index.copy_statement(&successor, &EntityId::of(&successor, &iri))?;
        let digests = copy_statement
            .filter(|statement| statement.other == own)
            .and_then(|statement| statement.copy);
        let (Some(copy), Some((original_digest, copy_digest))) = (copy, digests) else {
            return Err(refused(
                "the successor has no copy of it",
                "run `dela handover take` at the successor's node first",
            ));
        };
        let lacks_file = |entry: &Entry| !entry.hashes().is_subset(&copy.hashes());
        if original
            .is_some_and(|original| original.digest() != original_digest || lacks_file(&original))
        {
            let fault = "the successor's copy is outdated or incomplete";
            if !anyway {
                return Err(refused(fault, "run `dela handover take` there again, or use --force"));
            }
            report.warnings.push(fault.to_owned());
        }

        if self.shares.keeper(&id).is_some() {
            return Err(refused(
                "a harvested source would publish it again",
                "remove the source first, and keep its entries: see `dela help sources remove`",
            ));
        }

        let successor_name = self.index.profile(&successor)?.name;
        let reason = format!("Överlämnad till / Handed over to {successor_name}, id {}", report.id);
        let mut statements = vec![
            Handover::consent(&iri, successor, copy_digest).statement(&own),
            Statement::withdraw(&iri, &reason),
        ];
        if is_copy {
            statements.push(Statement::withdraw(&Handover::copy_iri(&id), ""));
        }
        Ok(statements)
    }
}
