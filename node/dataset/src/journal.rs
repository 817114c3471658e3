//! A dataset's state together with its unfinished effects. This is the value that is stored.
//!
//! ```text
//! propose ─► (store the journal) ─► decisive effects ─► commit ─► cleanup ─► (store the journal)
//!                                          └─ failure ─► abandon
//! ```
//!
//! Invariant: until a proposal is committed, the state is the one from before it.

use std::collections::BTreeSet;

use dela_protocol::id::FileId;
use serde::{Deserialize, Serialize};

use crate::{Context, Effect, Event, Place, Refusal, State, apply};

/// The stored form of a dataset's state. `P` is the node's description of a publication.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct Journal<P> {
    state: State,
    /// The cleanup that earlier events have left undone.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    cleanup: Vec<Effect>,
    #[serde(default = "Option::default", skip_serializing_if = "Option::is_none")]
    proposal: Option<Proposal<P>>,
}

/// Events that have not happened until their decisive effects are done.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Proposal<P> {
    /// The state after them.
    pub state: State,
    /// Their effects, in order.
    pub effects: Vec<Effect>,
    /// The records to sign for [`Effect::SignList`].
    pub publication: P,
}

impl<P: Default> Proposal<P> {
    /// Applies events to a copy of a state.
    pub fn new(
        state: &State,
        events: impl IntoIterator<Item = Event>,
        context: &Context,
    ) -> Result<Self, Refusal> {
        let mut proposal =
            Self { state: state.clone(), effects: Vec::new(), publication: P::default() };
        for event in events {
            let effects = apply(&mut proposal.state, event, context)?;
            add_new(&mut proposal.effects, effects);
        }
        Ok(proposal)
    }
}

impl<P> Journal<P> {
    /// Returns the journal of a state that has nothing unfinished.
    pub const fn new(state: State) -> Self {
        Self { state, cleanup: Vec::new(), proposal: None }
    }

    /// Returns the state.
    pub const fn state(&self) -> &State {
        &self.state
    }

    /// Returns the proposal that is neither committed nor abandoned.
    pub const fn proposal(&self) -> Option<&Proposal<P>> {
        self.proposal.as_ref()
    }

    /// Returns whether any effect is still to be performed.
    pub const fn is_unfinished(&self) -> bool {
        self.proposal.is_some() || !self.cleanup.is_empty()
    }

    /// Records whether a damaged version of the journal waits for a person.
    pub const fn set_damaged(&mut self, is_damaged: bool) {
        self.state.is_damaged = is_damaged;
    }

    /// Adds the stores of an earlier release, or of a replaced data folder, to the state. This is the only change besides [`apply`].
    pub fn import<E>(&mut self, add: impl FnOnce(&mut State) -> Result<(), E>) -> Result<(), E> {
        let before = self.state.clone();
        add(&mut self.state)?;
        // A proposal was made without them.
        if self.state != before {
            self.abandon();
        }
        Ok(())
    }

    /// Applies an event that has no decisive effect. It also holds if a proposal is committed.
    pub fn note(&mut self, event: Event, context: &Context) -> Result<(), Refusal> {
        let event_for_proposal = self.proposal.is_some().then(|| event.clone());
        let effects = apply(&mut self.state, event, context)?;
        assert!(!effects.iter().any(Effect::is_decisive), "such an event must be proposed");
        add_new(&mut self.cleanup, effects);

        if let Some(proposal) = &mut self.proposal
            && let Some(event) = event_for_proposal
        {
            add_new(&mut proposal.effects, apply(&mut proposal.state, event, context)?);
        }
        Ok(())
    }

    /// Begins a proposal that was made from the present state.
    pub fn propose(&mut self, proposal: Proposal<P>) {
        self.proposal = Some(proposal);
    }

    /// Makes the proposal's state the state, once its decisive effects are done.
    pub fn commit(&mut self) {
        let Some(Proposal { mut state, effects, .. }) = self.proposal.take() else { return };
        state.is_damaged = self.state.is_damaged;
        self.state = state;
        add_new(&mut self.cleanup, effects.into_iter().filter(|effect| !effect.is_decisive()));
    }

    /// Forgets a proposal that was refused, and deletes the bytes that it has stored. Its sender still
    /// has them.
    pub fn refuse(&mut self) {
        self.end_proposal(|_, _| true);
    }

    /// Forgets a proposal whose outcome is unknown, as after a restore. Its sender may have been told
    /// that it was published, so new editions stay on the disk, from where they move to the trash.
    pub fn abandon(&mut self) {
        let kept = self.state.kept_hashes();
        self.end_proposal(|hash, place| *place == Place::Held || kept.contains(&hash));
    }

    fn end_proposal(&mut self, should_delete: impl Fn(FileId, &Place) -> bool) {
        let effects = self.proposal.take().into_iter().flat_map(|proposal| proposal.effects);
        let deletions = effects.filter_map(|effect| match effect {
            Effect::Store { hash, place } if should_delete(hash, &place) => {
                Some(Effect::Delete { hash, place })
            }
            _ => None,
        });
        add_new(&mut self.cleanup, deletions);
    }

    /// Returns the cleanup that is still wanted, with the copies before the deletions.
    pub fn cleanup(&mut self) -> Vec<Effect> {
        self.cleanup.retain(|effect| effect.is_wanted(&self.state));
        self.cleanup.sort_by_key(|effect| !matches!(effect, Effect::CopyToTrash { .. }));
        self.cleanup.clone()
    }

    /// Returns the editions that have yet to reach the trash. They must not be deleted anywhere.
    pub fn awaiting_trash(&self) -> BTreeSet<FileId> {
        let wanted = self.cleanup.iter().filter(|effect| effect.is_wanted(&self.state));
        let copied = wanted.filter_map(|effect| match effect {
            Effect::CopyToTrash { hash, .. } => Some(*hash),
            _ => None,
        });
        copied.collect()
    }

    /// Records that some cleanup is done.
    pub fn finish(&mut self, done: &[Effect]) {
        self.cleanup.retain(|effect| !done.contains(effect));
    }
}

fn add_new(effects: &mut Vec<Effect>, more: impl IntoIterator<Item = Effect>) {
    for effect in more {
        if !effects.contains(&effect) {
            effects.push(effect);
        }
    }
}
