//! The first publication after startup: the agency's profile, its records from a restored backup,
//! and its records from a federation that it has left.
//!
//! Invariant: these are published once, in a single publication, as soon as the agency may publish
//! in its current federation.

use dela_protocol::agency::profile_iri;
use dela_protocol::edition::Editions;
use dela_protocol::id::{AgencyId, Digest, EntityId};
use dela_protocol::record::{Position, RecordKind, Statement};
use dela_protocol::replica::{Output, PublishError, Replica};
use dela_protocol::time::Timestamp;
use dela_store::{Reader, SledStore, StoreError};

use crate::control::status::Arrival;
use crate::membership::moving::Carry;
use crate::publish::own_records::Restored;

/// The records to publish at startup.
#[derive(Debug)]
pub struct StartupPublication {
    agency: AgencyId,
    profile: Option<Statement>,
    /// Whether the profile's name was chosen, rather than a placeholder.
    is_named: bool,
    carry: Option<Carry>,
    restored: Option<Restored>,
    refused: Option<Refusal>,
}

/// The last refusal to publish the pending records.
#[derive(Debug)]
struct Refusal {
    reason: String,
    /// The council's digest and the agency's position at that time.
    circumstances: (Digest, Position),
}

impl StartupPublication {
    /// Creates the publication. `profile` is set if it differs from the published one, `is_named`
    /// if its name is not a placeholder, and `carry` after a move from another federation.
    pub fn new(
        agency: AgencyId,
        profile: Option<Statement>,
        is_named: bool,
        carry: Option<Carry>,
    ) -> Self {
        Self { agency, profile, is_named, carry, restored: None, refused: None }
    }

    /// Also publishes the records of a restored backup that the store lacks.
    #[must_use]
    pub fn restoring(self, restored: Option<Restored>) -> Self {
        Self { restored, ..self }
    }

    /// Queues a profile with a chosen name, in place of any that is still waiting.
    pub(super) fn replace_profile(&mut self, profile: Statement) {
        self.profile = Some(profile);
        self.is_named = true;
    }

    /// Returns whether nothing is left to publish.
    pub fn is_said(&self) -> bool {
        self.profile.is_none() && self.carry.is_none() && self.restored.is_none()
    }

    /// Returns whether the records of a restored backup are still to be published.
    #[doc(hidden)]
    pub fn has_backup(&self) -> bool {
        self.restored.is_some()
    }

    /// Returns whether records from a former federation are still to be published.
    pub fn has_moved(&self) -> bool {
        self.carry.is_some()
    }

    /// Returns the reason why the pending records were refused, if they were.
    pub(super) fn refusal(&self) -> Option<&str> {
        self.refused.as_ref().map(|refusal| refusal.reason.as_str())
    }

    /// Returns the state of the records from a former federation.
    pub fn arrival(&self) -> Arrival {
        match (&self.carry, &self.refused) {
            (None, _) => Arrival::Complete,
            (Some(_), None) => Arrival::Waiting,
            (Some(carry), Some(Refusal { reason, .. })) => Arrival::Refused(format!(
                "the agency's catalogue from {} cannot be published in this federation: {reason}. \
                 The council can raise the agency's quota, or the node can move back",
                carry.from()
            )),
        }
    }

    /// Publishes the pending records, and returns the replica's outputs. Does nothing while the
    /// agency may not publish, or after a refusal until the council or the catalogue changes.
    pub fn publish(
        &mut self,
        replica: &mut Replica<SledStore>,
        reader: &Reader,
        now: Timestamp,
    ) -> Result<Vec<Output>, StoreError> {
        if self.is_said() || replica.recovery().is_some() {
            return Ok(Vec::new());
        }

        // A refusal would only be repeated, unless the council or the catalogue has changed.
        let position = reader.position_of(&self.agency).unwrap_or(Position::START);
        let circumstances = (replica.federation().digest(), position);
        if self.refused.as_ref().is_some_and(|refusal| refusal.circumstances == circumstances) {
            return Ok(Vec::new());
        }

        self.drop_placeholder_if_recovered(reader)?;
        let mut statements = self.backup_and_profile_statements(reader, now)?;
        let mut outputs = Vec::new();
        if let Some(carry) = &self.carry {
            let carried = carry.statements(self.agency, reader)?;
            outputs = self.withdraw_retracted(&carried, replica, reader, now)?;
            statements.extend(carried);
        }

        match replica.publish(statements, now) {
            Ok((published, publish_outputs)) => {
                outputs.extend(publish_outputs);
                self.finish(published.signed);
                Ok(outputs)
            }
            Err(PublishError::Store(error)) => Err(error),
            Err(error) => {
                tracing::error!(%error, "cannot publish the agency's pending records");
                self.refused = Some(Refusal { reason: error.to_string(), circumstances });
                Ok(outputs)
            }
        }
    }

    /// Drops a profile with a placeholder name if the store has got the agency's profile back.
    fn drop_placeholder_if_recovered(&mut self, reader: &Reader) -> Result<(), StoreError> {
        let profile = EntityId::of(&self.agency, &profile_iri(&self.agency));
        if !self.is_named && reader.newest(&profile)?.is_some() {
            self.profile = None;
        }
        Ok(())
    }

    fn backup_and_profile_statements(
        &self,
        reader: &Reader,
        now: Timestamp,
    ) -> Result<Vec<Statement>, StoreError> {
        let mut statements = match &self.restored {
            Some(restored) => restored.statements(reader, now)?,
            None => Vec::new(),
        };
        // A name from the settings takes precedence over the backup's, and that over a placeholder.
        let backup_has_profile =
            statements.iter().any(|statement| statement.kind == RecordKind::Profile);
        if self.is_named || !backup_has_profile {
            statements.extend(self.profile.clone());
        }
        Ok(statements)
    }

    /// Marks everything as published. `signed` is the number of records that were signed.
    fn finish(&mut self, signed: usize) {
        self.refused = None;
        self.profile = None;
        if let Some(restored) = self.restored.take() {
            tracing::info!(signed_again = signed, "restored the backup");
            restored.done();
        }
        if let Some(carry) = self.carry.take() {
            let from = carry.from().to_string();
            tracing::info!(from, signed, "republished the catalogue after the move");
            carry.done();
        }
    }

    /// Withdraws the lists of files that were retracted while the agency was away, and that it has
    /// shared again. An unchanged list would not be signed again, and so would stay retracted.
    fn withdraw_retracted(
        &self,
        carried: &[Statement],
        replica: &mut Replica<SledStore>,
        reader: &Reader,
        now: Timestamp,
    ) -> Result<Vec<Output>, StoreError> {
        let Some(removal_set) = reader.removals().of(&self.agency) else { return Ok(Vec::new()) };
        let mut withdrawals = Vec::new();
        for statement in carried {
            let Some(dataset) = Editions::dataset_of(&statement.iri) else { continue };
            let entity = statement.entity(&self.agency);
            let Some(record) = reader.newest_of(&self.agency, &entity)? else { continue };

            // An unchanged list would not be signed again, and so would stay retracted.
            let is_unchanged = record.body() == statement.body;
            if is_unchanged && removal_set.retracts_list(dataset, record.issued_at()) {
                withdrawals.push(Statement::withdraw(&statement.iri, ""));
            }
        }

        if withdrawals.is_empty() {
            return Ok(Vec::new());
        }
        match replica.publish(withdrawals, now) {
            Ok((_, outputs)) => Ok(outputs),
            Err(PublishError::Store(error)) => Err(error),
            // The publication that follows is refused for the same reason, and reports it.
            Err(_) => Ok(Vec::new()),
        }
    }
}
