//! Alerts: conditions that impair the node, such as clock skew, low disk space, a duplicate node
//! identity or a flood of agencies. The status, the log and the metrics all use this one list.
//!
//! Invariant: an alert is logged only when it starts and when it ends.

use core::time::Duration;

use dela_os::disk::DiskSpace;
use dela_p2p::Reflection;
use dela_protocol::api::{Trouble, TroubleKind};
use dela_protocol::limits::{CLOCK_SET_BACK, CLOCK_SKEW_MAX};
use dela_protocol::presence::Clock;
use dela_protocol::replica::TurnedAway;
use dela_protocol::time::Timestamp;

use crate::control::status::HELD_FOR_TWIN;
use crate::publish::{HINT_CLOCK, HINT_DISK};

/// How long the alert about the agency limit lasts after the last rejected agency.
const TURNED_AWAY_FOR: Duration = Duration::from_secs(60 * 60);

/// The clock skew at which the node stops signing. It is an hour below the skew that peers accept,
/// because a publication takes time to reach them all.
const SIGNED_AHEAD_MAX: Duration = Duration::from_secs(CLOCK_SKEW_MAX.as_secs() - 60 * 60);

/// The observations from which alerts are derived.
#[derive(Debug, Clone, Copy)]
pub struct Findings {
    /// The node's clock and identity as its peers see them.
    pub reflection: Reflection,
    /// The free disk space.
    pub room: DiskSpace,
    /// The agencies that were rejected because of the agency limit.
    pub turned_away: TurnedAway,
}

/// The active alerts.
#[derive(Debug, Default)]
pub struct Alerts {
    active: Vec<Trouble>,
    is_held_for_twin: bool,
}

impl Alerts {
    /// Recomputes the alerts, and logs those that start or end.
    pub fn update(&mut self, found: &Findings, now: Timestamp) {
        let twin = if self.is_held_for_twin { Some(held_for_twin()) } else { twin_alert(found) };
        let alerts = [clock_alert(found), disk_alert(found), twin, agency_limit_alert(found, now)];

        let mut current = Vec::new();
        for (kind, message, hint) in alerts.into_iter().flatten() {
            let previous = self.active.iter().find(|trouble| trouble.kind == kind);
            let since = previous.map_or(now, |trouble| trouble.since);
            if previous.is_none() {
                tracing::error!(trouble = kind.name(), "{message}: {hint}");
            }
            current.push(Trouble { kind, message, hint, since });
        }

        for ended in &self.active {
            if !current.iter().any(|trouble| trouble.kind == ended.kind) {
                tracing::info!(trouble = ended.kind.name(), "alert resolved: {}", ended.message);
            }
        }
        self.active = current;
    }

    /// States whether the node waits for a person because of a twin. The next update shows that.
    pub(crate) const fn set_held_for_twin(&mut self, is_held: bool) {
        self.is_held_for_twin = is_held;
    }

    /// Returns the active alerts.
    pub fn list(&self) -> &[Trouble] {
        &self.active
    }
}

type DetectedAlert = (TroubleKind, String, String);

fn clock_alert(found: &Findings) -> Option<DetectedAlert> {
    let clock = found.reflection.clock.filter(|clock| clock.off() >= CLOCK_SET_BACK)?;
    let consequence = match clock {
        _ if !is_cut_off(clock) => "new records get the wrong date",
        Clock::Ahead(_) => "the node has stopped publishing because they would reject its records",
        Clock::Behind(_) => "the node rejects the records that they publish",
    };
    let message = format!("the clock is {clock} those of most peers, and {consequence}");
    Some((TroubleKind::Clock, message, HINT_CLOCK.to_owned()))
}

/// Returns whether the clock skew is so large that the node and its peers cannot exchange signed
/// records in both directions.
fn is_cut_off(clock: Clock) -> bool {
    clock.off() >= SIGNED_AHEAD_MAX
}

/// Returns whether clock skew prevents the exchange of signed records with peers.
pub fn is_out_of_step(reflection: &Reflection) -> bool {
    reflection.clock.is_some_and(is_cut_off)
}

/// Returns the reason to refuse publications, if the clock is so far ahead that peers would reject
/// them.
pub fn refusal(reflection: &Reflection) -> Option<String> {
    let clock = reflection.clock.filter(|clock| is_cut_off(*clock))?;
    matches!(clock, Clock::Ahead(_)).then(|| {
        format!("the node's clock is {clock} those of most peers, so they would reject its records")
    })
}

fn disk_alert(found: &Findings) -> Option<DetectedAlert> {
    let DiskSpace::Short { free, wanted } = found.room else { return None };
    let megabytes = |bytes: u64| bytes / (1024 * 1024);
    let message = format!(
        "the disk has {} MB free, and the node does not replicate other agencies' records below \
         {} MB",
        megabytes(free),
        megabytes(wanted)
    );
    Some((TroubleKind::Disk, message, HINT_DISK.to_owned()))
}

fn twin_alert(found: &Findings) -> Option<DetectedAlert> {
    let message = "a second node is running with this node's identity, so records published on \
                   either may reach no other node";
    let hint = "stop the copy, but keep its data folder: records published there may exist \
                nowhere else, and must be published again on the original";
    found.reflection.is_double.then(|| (TroubleKind::Identity, message.to_owned(), hint.to_owned()))
}

fn held_for_twin() -> DetectedAlert {
    let hint = "stop the other node for good and confirm that, or stop this one; to try a backup \
                beside the original, use `delad restore --rehearsal`";
    (TroubleKind::Identity, HELD_FOR_TWIN.to_owned(), hint.to_owned())
}

fn agency_limit_alert(found: &Findings, now: Timestamp) -> Option<DetectedAlert> {
    let TurnedAway { times, last_at } = found.turned_away;
    if now.since(last_at?) >= TURNED_AWAY_FOR {
        return None;
    }

    let message = format!(
        "the agency limit is reached and new agencies were rejected ({times} times): somebody is \
         probably generating fake agencies"
    );
    let hint = "accept only the agencies you list (`dela federation allow`), or found a \
                federation with a council (`delad found`)";
    Some((TroubleKind::Agencies, message, hint.to_owned()))
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_790_000_000_000);

    #[test]
    fn an_alert_keeps_its_start_time_and_clears_when_it_ends() {
        let hours = Duration::from_hours;
        let healthy = Findings {
            reflection: Reflection { clock: Some(Clock::Ahead(Duration::ZERO)), is_double: false },
            room: DiskSpace::Ample,
            turned_away: TurnedAway::default(),
        };
        let troubled = Findings {
            reflection: Reflection { clock: Some(Clock::Ahead(hours(26))), is_double: true },
            room: DiskSpace::Short { free: 1, wanted: 2 },
            // This alert ends by itself within two hours.
            turned_away: TurnedAway { times: 3, last_at: Some(NOW) },
        };
        let mut alerts = Alerts::default();

        alerts.update(&healthy, NOW);
        assert_eq!(alerts.list(), []);

        alerts.update(&troubled, NOW);
        alerts.update(&troubled, NOW.after(hours(2)));
        let started: Vec<_> = alerts.list().iter().map(|alert| (alert.kind, alert.since)).collect();
        assert_eq!(
            started,
            [(TroubleKind::Clock, NOW), (TroubleKind::Disk, NOW), (TroubleKind::Identity, NOW)]
        );

        alerts.update(&healthy, NOW.after(hours(3)));
        assert_eq!(alerts.list(), []);
    }

    #[test]
    fn only_a_clock_that_is_a_day_ahead_stops_publishing() {
        let refusal_with = |clock| refusal(&Reflection { clock: Some(clock), is_double: false });

        let reason = refusal_with(Clock::Ahead(Duration::from_hours(26))).unwrap();
        assert!(reason.contains("26 hours ahead of those"), "{reason}");

        assert_eq!(refusal_with(Clock::Ahead(Duration::from_hours(20))), None);
        assert_eq!(refusal_with(Clock::Behind(Duration::from_hours(26))), None);
    }
}
