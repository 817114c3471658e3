//! Publishes the agency's offer whenever the signed one differs from the node's rules.
//!
//! Invariant: an offer that is replaced from elsewhere, as by a second node with the same keys, is
//! signed again only with exponential backoff.

use std::sync::Arc;
use std::time::Duration;

use dela_catalogue::language::words;
use dela_protocol::federation::Admittance;
use dela_protocol::file_replicas::{Offer, Scope};
use dela_protocol::id::AgencyId;
use tokio::time::Instant;

use super::{Shared, listings};
use crate::control::command::{Command, PublishRefused, request};
use crate::tasks::{Backoff, Work};

/// The wait before the same offer is sent to the driver again. It grows fourfold each time.
const RETRY_MIN: Duration = Duration::from_secs(60);

/// The longest such wait.
const RETRY_MAX: Duration = Duration::from_secs(24 * 60 * 60);

/// The wait after a refusal that ends by itself, such as a full disk or a wrong clock.
const REFUSED_RETRY: Duration = Duration::from_secs(10);

static OFFER: Work = Work {
    id: "replica-offer",
    what: words(
        "publicera erbjudandet om att förvara kopior",
        "publish the offer to hold replicas",
    ),
    backoff: Backoff::new(RETRY_MIN, Duration::from_secs(60 * 60)),
};

/// The offer that was last signed by this node.
#[derive(Debug)]
struct Signed {
    offer: Offer,
    backoff: Duration,
    retry_at: Instant,
}

impl Signed {
    /// Returns the state after signing `offer` at `now`.
    fn after(before: Option<Self>, offer: Offer, now: Instant) -> Self {
        let repeated = before.filter(|before| before.offer == offer);
        let backoff = repeated.map_or(RETRY_MIN, |before| (before.backoff * 4).min(RETRY_MAX));
        Self { offer, backoff, retry_at: now + backoff }
    }
}

/// Keeps the signed offer current until the driver stops.
pub(super) async fn keep_published(shared: Arc<Shared>) {
    let mut inputs = shared.inputs.subscribe();
    let mut live = shared.index.live();
    let mut last_signed: Option<Signed> = None;
    let reporter = OFFER.reporter();
    loop {
        inputs.mark_unchanged();
        let Some(offer) = shared.blocking(offer_to_sign).await.flatten() else {
            reporter.succeeded();
            inputs.changed().await.ok();
            continue;
        };

        // A second node with the same keys may keep replacing the offer, so a repeat backs off.
        if let Some(last) = &last_signed
            && last.offer == offer
            && last.retry_at > Instant::now()
        {
            tokio::time::timeout_at(last.retry_at, inputs.changed()).await.ok();
            continue;
        }

        let has_twin = live.borrow().has_twin();
        if has_twin {
            if live.changed().await.is_err() {
                return;
            }
            continue;
        }

        let command = |reply| Command::Publish { statements: vec![offer.statement()], reply };
        match request(&shared.commands, command).await {
            Some(Ok(_)) => tracing::info!(offer.room_bytes, "published the offer to hold replicas"),
            Some(Err(
                PublishRefused::Recovering { .. }
                | PublishRefused::Clock(_)
                | PublishRefused::NoRoom,
            )) => {
                tokio::time::sleep(REFUSED_RETRY).await;
                continue;
            }
            Some(Err(error)) => {
                tokio::time::sleep(reporter.failed(&error)).await;
                continue;
            }
            None => return,
        }
        last_signed = Some(Signed::after(last_signed, offer, Instant::now()));
    }
}

/// Returns the offer that the node should sign now, unless it is signed already.
fn offer_to_sign(shared: &Shared) -> Option<Offer> {
    let live = shared.index.driver_status().clone();
    let is_admitted =
        |agency: &AgencyId| matches!(live.council.admittance(agency), Admittance::Full);
    if !live.is_whole() || !is_admitted(&shared.own) {
        return None;
    }

    let offer = shared.state().planner.rules().offer(live.node);
    let needs_signing = match listings::signed_offer(&shared.index, &shared.own).ok()? {
        Some(signed) => signed != offer,
        // The first offer waits until another agency has a use for it.
        None if live.council.is_open() => {
            is_useful_to_others(shared, &offer) || has_willing_holder(shared)
        }
        None => {
            live.council.members().any(|(agency, _)| *agency != shared.own && is_admitted(agency))
        }
    };
    needs_signing.then_some(offer)
}

/// Returns whether an offer has room for somebody, and another agency is known.
fn is_useful_to_others(shared: &Shared, offer: &Offer) -> bool {
    let has_room = offer.room_bytes > 0 && (offer.is_for_everyone || !offer.pins.is_empty());
    let catalogues = shared.index.reader().catalogues();
    has_room && catalogues.iter().any(|catalogue| catalogue.id() != shared.own)
}

/// Returns whether another agency offers to hold some of this agency's files. Holders obey only
/// the node that the publisher's own offer names.
fn has_willing_holder(shared: &Shared) -> bool {
    let offers = Arc::clone(&shared.state().offers);
    let ledger = shared.ledger();
    let pins_own_dataset =
        |pin: &Scope| matches!(pin, Scope::Dataset(dataset) if ledger.has_files(dataset));
    let accepts = |offer: &Offer| {
        offer.accepts(&shared.own)
            || (offer.room_bytes > 0 && offer.pins.iter().any(pins_own_dataset))
    };
    ledger.datasets().next().is_some() && offers.iter().any(|(_, offer)| accepts(offer))
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::NodeId;

    use super::*;

    #[test]
    fn an_offer_that_keeps_being_replaced_is_signed_about_once_a_day_until_it_changes() {
        let node = NodeId::from_bytes([1; 32]);
        let (room_bytes, is_for_everyone) = (1, true);
        let offer = Offer::new(node, room_bytes, is_for_everyone);
        let start = Instant::now();
        let thirty_days_later = start + Duration::from_hours(30 * 24);

        let mut signed = Signed::after(None, offer.clone(), start);
        let mut signatures = 1;
        while signed.retry_at < thirty_days_later {
            let retry_at = signed.retry_at;
            signed = Signed::after(Some(signed), offer.clone(), retry_at);
            signatures += 1;
        }
        assert_eq!(signatures, 30 + 6, "six more come on the first day, while the backoff grows");

        let larger_offer = Offer::new(node, room_bytes + 1, is_for_everyone);
        assert_eq!(Signed::after(Some(signed), larger_offer, start).backoff, RETRY_MIN);
    }
}
