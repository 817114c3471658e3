//! Holds a planned edition for a person's decision.

use std::io;

use dela_dataset::{Event, Hold, State, Supplier};
use dela_protocol::id::EntityId;
use dela_protocol::limits::SHARED_FILE_BYTES_MAX;

use crate::publish::redaction::rules::rule_events;
use crate::publish::review::held::HoldDetails;
use crate::publish::state::Change;
use crate::publish::storage::own_files::OwnFiles;
use crate::publish::{EditionPlan, HeldEdition, PublishError, PublishGuard, refused};

/// The maximum number of held editions. Each needs a person's attention, and the list is read for
/// every metrics request.
const HELD_MAX: usize = 1_000;

/// The most bytes of held editions. Beyond it, an edition is listed but its bytes are not kept.
const HELD_BYTES_MAX: u64 = 4 * SHARED_FILE_BYTES_MAX;

impl PublishGuard {
    pub(super) async fn hold(
        &self,
        dataset: EntityId,
        plan: EditionPlan,
    ) -> Result<HeldEdition, PublishError> {
        let name = plan.file.name.clone();
        let (events, plan) = self
            .blocking(move |this| {
                let state = this.own_files.follow(dataset)?;
                let is_stored = this.own_files.has_room_to_hold(&state, &plan)?;
                Ok((hold_events(&plan, is_stored)?, plan))
            })
            .await?;

        let upload = plan.file.into_submitted().draft;
        let change =
            Change { held: Some(upload.path().to_owned()), ..Change::new(dataset, events) };
        self.transact(vec![change]).await?;
        // The hold has its own copy of the bytes, so the upload is deleted.
        upload.forget();

        self.blocking(move |this| {
            let state = this.own_files.states.read(dataset);
            let (file, hold) = state.hold_named(&name).ok_or(PublishError::NoFile(name.clone()))?;
            Ok(HeldEdition::new(dataset, &state, file, hold)?)
        })
        .await
    }
}

impl OwnFiles {
    /// Returns the number of held editions, and the size of those that are stored.
    fn held_totals(&self) -> io::Result<(usize, u64)> {
        let per_dataset = self.states.collect(|_, summary| [summary.held])?;
        let count = per_dataset.iter().map(|(count, _)| count).sum();
        let bytes = per_dataset.iter().map(|(_, bytes)| bytes).sum();
        Ok((count, bytes))
    }

    /// Fails unless a closed period of this size can be held. Its successor must wait until it can.
    pub(super) fn require_room_for_closed(&self, size: u64) -> Result<(), PublishError> {
        let (count, bytes) = self.held_totals()?;
        if count < HELD_MAX && bytes + size <= HELD_BYTES_MAX {
            return Ok(());
        }
        Err(refused(
            "the file starts a new period, and there is no room to keep the last one",
            "nothing was changed; accept or discard some editions with `dela held`",
        ))
    }

    /// Returns whether there is room for a plan's bytes. Fails if too many editions are held.
    fn has_room_to_hold(&self, state: &State, plan: &EditionPlan) -> io::Result<bool> {
        let (mut count, mut bytes) = self.held_totals()?;

        // A file has one hold, so the new one frees the room of the one that it replaces.
        let replaced = state.file(plan.present_name()).and_then(|file| file.hold.as_ref());
        if let Some(replaced) = replaced {
            count = count.saturating_sub(1);
            bytes = bytes.saturating_sub(if replaced.is_stored { replaced.bytes } else { 0 });
        }

        if count >= HELD_MAX {
            return Err(io::Error::other(format!(
                "{HELD_MAX} editions are already held; accept or discard some with `dela held`"
            )));
        }
        Ok(bytes + plan.file.submitted().bytes <= HELD_BYTES_MAX)
    }
}

fn hold_events(plan: &EditionPlan, is_stored: bool) -> io::Result<Vec<Event>> {
    let EditionPlan { file, options, .. } = plan;
    let details = HoldDetails {
        media_type: file.edition.media_type.clone(),
        concerns: plan.all_concerns(),
        review: plan.interruption.clone(),
        series: options.series.clone(),
        membership: options.membership.clone(),
        period: options.period.period,
        same_columns: options.same_columns.clone(),
        is_paged: options.is_paged,
        schemas: options.file.schemas.clone(),
        declared: options.declared.clone(),
        conforms_to: plan.joining.iris.clone(),
    };
    let hold = Box::new(Hold {
        name: file.name.clone(),
        hash: file.submitted().file,
        bytes: file.submitted().bytes,
        supplier: Supplier::Unknown,
        since: file.edition.issued_at,
        is_stored,
        is_original: file.redacted.is_some(),
        closed_from: None,
        review: serde_json::to_value(details)?,
    });

    let name = plan.present_name();
    let mut events = Vec::new();
    if file.rules.is_changed {
        events = rule_events(&[(name, &file.rules.after)]);
    }
    events.push(Event::Hold { name: name.to_owned(), hold, origin: plan.origin() });
    Ok(events)
}
