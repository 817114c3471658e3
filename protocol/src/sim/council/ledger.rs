//! The ledger: a test oracle that records every signature and computes the expected result
//! independently of the code under test.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;
use crate::federation::act::kind;
use crate::federation::card::Card;
use crate::federation::charter::Charter;
use crate::federation::decision::{Decision, Motion, Vote};
use crate::federation::succession::Closing;
use crate::federation::{Act, Federation, Member, Standing};
use crate::id::{AgencyId, CharterId, MotionId};
use crate::time::Timestamp;

/// A violated invariant, with a description.
#[derive(Debug)]
pub(super) struct Broken(pub(super) Violation, pub(super) String);

type Checked<T = ()> = Result<T, Broken>;

/// The keys in favour of each motion.
pub(super) type Supporters = BTreeMap<MotionId, BTreeSet<[u8; 32]>>;

/// Everything that anyone has signed in this federation.
#[derive(Debug, Default)]
pub(super) struct Ledger {
    motions: BTreeMap<MotionId, Motion>,
    supporters: Supporters,
    /// The founders, in a run under the lasting rules.
    pub(super) lasting: Option<Vec<AgencyId>>,
    /// The key that each recovered key replaces.
    pub(super) replaced: BTreeMap<[u8; 32], [u8; 32]>,
    /// The agency and the time of the recovery behind each such key.
    pub(super) recoveries: BTreeMap<[u8; 32], (AgencyId, Timestamp)>,
}

impl Ledger {
    pub(super) fn seat_key(&self, key: &[u8; 32]) -> [u8; 32] {
        *self.replaced.get(key).unwrap_or(key)
    }

    /// Returns the seats' keys that a key votes for. A recovery also replaces a key in a charter that
    /// was written before it and passed after it.
    fn seat_keys(&self, key: &[u8; 32], chain: &[&Charter]) -> Vec<[u8; 32]> {
        let mut keys = vec![self.seat_key(key)];
        if let Some((agency, recovered_at)) = self.recoveries.get(key) {
            let statements = chain.iter().map(|charter| charter.statement());
            let earlier = statements.filter(|terms| terms.issued_at < *recovered_at);
            let seats =
                earlier.flat_map(|terms| &terms.seats).filter(|seat| seat.agency == *agency);
            keys.extend(seats.map(|seat| *seat.key.as_bytes()));
        }
        keys
    }

    pub(super) fn supports(&self, motion: &Motion, key: &crate::key::PublicKey) -> bool {
        self.supporters.get(&motion.id()).is_some_and(|keys| keys.contains(key.as_bytes()))
    }

    /// Returns the number of votes that a decision needs. Under the lasting rules, the lower
    /// threshold applies only to a newcomer's first admission and to a first quota that is not
    /// below the default.
    pub(super) fn needed(&self, decision: &Decision, council: &Charter) -> usize {
        let terms = council.statement();
        let is_mild = self.lasting.as_ref().is_none_or(|founders| match decision {
            Decision::Admit { card, generation } => {
                *generation <= 1 && !founders.contains(&card.id())
            }
            Decision::Quota { serial, records_max, .. } => {
                *serial <= 1 && *records_max >= terms.records_max
            }
            Decision::Suspend { .. } | Decision::Revoke { .. } | Decision::Amend(_) => false,
        });
        usize::from(match decision {
            Decision::Amend(_) => terms.thresholds.amend,
            Decision::Admit { .. } | Decision::Quota { .. } if is_mild => terms.thresholds.admit,
            Decision::Admit { .. }
            | Decision::Quota { .. }
            | Decision::Suspend { .. }
            | Decision::Revoke { .. } => terms.thresholds.revoke,
        })
    }

    pub(super) fn moved(&mut self, motion: &Motion) {
        let by = self.seat_key(motion.mover().as_bytes());
        self.supporters.entry(motion.id()).or_default().insert(by);
        self.motions.insert(motion.id(), motion.clone());
    }

    pub(super) fn voted(&mut self, vote: &Vote) {
        if vote.is_for() {
            let by = self.seat_key(vote.voter().as_bytes());
            self.supporters.entry(vote.motion()).or_default().insert(by);
        }
    }

    pub(super) fn motions(&self) -> &BTreeMap<MotionId, Motion> {
        &self.motions
    }

    /// Returns the number of a council's motions that lapsed with it.
    pub(super) fn ended(&self, charter: CharterId, carried: &[MotionId]) -> usize {
        let ends = |motion: &&Motion| {
            motion.statement().charter == charter
                && !carried.contains(&motion.id())
                && !matches!(motion.statement().decision, Decision::Amend(_))
        };
        self.motions.values().filter(ends).count()
    }

    /// Checks that enough seats signed everything that is in force at a node.
    pub(super) fn check(&self, node: &Federation) -> Checked {
        let chain: Vec<(&Charter, Option<MotionId>)> = node.charters().collect();
        let Some((first, _)) = chain.first() else {
            return Ok(());
        };

        let founding = MotionId::founding(&first.id());
        let founders = supporting_seats(&self.supporters, founding, first);
        require_votes(founders, first.statement().seats.len(), "the founding")?;
        for ((old, _), (new, amendment)) in chain.iter().zip(chain.iter().skip(1)) {
            self.check_amendment(old, new, *amendment)?;
        }

        let charters: Vec<&Charter> = chain.iter().map(|(charter, _)| *charter).collect();
        for (agency, member) in node.members() {
            let has_left = member.standing == Standing::Resigned;
            if has_left && !has_resigned(&self.supporters, &member.card) {
                return Err(Broken(Violation::Forged, format!("{agency} has not resigned")));
            }
            if let Some(by) = member.by {
                let motion = self.check_decision(by, &charters)?;
                if motion.statement().decision.agency() != Some(*agency) {
                    return Err(Broken(Violation::Forged, format!("{by} is about somebody else")));
                }
            }
        }
        Ok(())
    }

    fn known(&self, id: MotionId) -> Checked<&Motion> {
        let unknown = || Broken(Violation::Forged, format!("nobody moved {id}"));
        self.motions.get(&id).ok_or_else(unknown)
    }

    fn check_amendment(
        &self,
        old: &Charter,
        new: &Charter,
        amendment: Option<MotionId>,
    ) -> Checked {
        let unfounded = || Broken(Violation::Forged, "a later charter without a motion".to_owned());
        let motion = self.known(amendment.ok_or_else(unfounded)?)?;
        let proposes_new = matches!(&motion.statement().decision, Decision::Amend(proposed) if proposed.id() == new.id());
        if !proposes_new || motion.statement().charter != old.id() {
            return Err(Broken(Violation::Forged, format!("{} is no such motion", motion.id())));
        }
        for council in [old, new] {
            let needed = usize::from(council.statement().thresholds.amend);
            let votes = supporting_seats(&self.supporters, motion.id(), council);
            require_votes(votes, needed, &format!("charter {}", new.statement().number))?;
        }
        Ok(())
    }

    fn check_decision(&self, id: MotionId, chain: &[&Charter]) -> Checked<&Motion> {
        let motion = self.known(id)?;
        let council_index =
            chain.iter().position(|charter| charter.id() == motion.statement().charter);
        let no_council =
            || Broken(Violation::Forged, format!("{id} was put to no council in force"));
        let council_index = council_index.ok_or_else(no_council)?;
        let council = chain.get(council_index).ok_or_else(no_council)?;
        let needed = self.needed(&motion.statement().decision, council);
        require_votes(
            supporting_seats(&self.supporters, id, council),
            needed,
            &format!("decision {id}"),
        )?;
        match chain.get(council_index + 1) {
            Some(next) if self.lasting.is_none() && !next.statement().carried.contains(&id) => {
                Err(Broken(Violation::NotCarried, format!("{id} ended with its council")))
            }
            _ => Ok(motion),
        }
    }
}

/// A node's acts, as the ledger counts them.
pub(super) struct NodeActs<'a> {
    ledger: &'a Ledger,
    closings: Vec<Closing>,
    chain: Vec<&'a Charter>,
    motions: Vec<Motion>,
    supporters: Supporters,
}

/// Recounts the acts that a node holds, and compares the result with the node's.
pub(super) fn recount(node: &Federation, ledger: &Ledger) -> Checked {
    let acts = NodeActs::of(node, ledger);
    let (Some(first), Some(last)) = (acts.chain.first(), acts.chain.last()) else { return Ok(()) };
    let miscounted = |what: String| Err(Broken(Violation::Miscounted, what));
    if let Some(next) = acts.motions.iter().find_map(|motion| acts.approved_successor(motion, last))
    {
        return miscounted(format!("charter {} is not in force", next.id()));
    }

    let in_force: Vec<&Motion> =
        acts.motions.iter().filter(|motion| acts.is_in_force(motion)).collect();
    let founders = &first.statement().founders;
    let mut agencies: BTreeSet<AgencyId> = founders.iter().map(Card::id).collect();
    agencies.extend(in_force.iter().filter_map(|motion| motion.admitted()).map(Card::id));
    if !agencies.iter().eq(node.members().map(|(agency, _)| agency)) {
        return miscounted("other members".to_owned());
    }

    for (agency, member) in node.members() {
        let is_about = |motion: &&&Motion| motion.statement().decision.agency() == Some(*agency);
        let about: Vec<&Motion> = in_force.iter().filter(is_about).copied().collect();
        let founder = founders.iter().find(|card| card.id() == *agency);
        let expected = expected(founder, &about, last.statement().records_max, &acts.supporters);
        if expected != actual_state(member) {
            return miscounted(format!("{agency} is {:?}, not {expected:?}", actual_state(member)));
        }
    }
    Ok(())
}

impl<'a> NodeActs<'a> {
    pub(super) fn of(node: &'a Federation, ledger: &'a Ledger) -> Self {
        let chain: Vec<&Charter> = node.charters().map(|(charter, _)| charter).collect();
        let mut motions = Vec::new();
        let mut supporters = Supporters::new();
        for act in node.acts() {
            let (motion, signer) = match &act {
                Act::Motion(motion) => (motion.id(), *motion.mover().as_bytes()),
                Act::Vote(vote) if vote.is_for() => (vote.motion(), *vote.voter().as_bytes()),
                Act::Vote(_) | Act::Charter(_) => continue,
            };
            supporters.entry(motion).or_default().extend(ledger.seat_keys(&signer, &chain));
            if let Act::Motion(motion) = act {
                motions.push(motion);
            }
        }

        let acts = node.encoded_acts(|_| true);
        let encoded = acts.iter().filter_map(|act| act.strip_prefix(&[kind::CLOSING]));
        let closings =
            encoded.filter_map(|bytes| Closing::decode(bytes, &node.id()).ok()).collect();
        Self { ledger, closings, chain, motions, supporters }
    }

    /// Returns the charter that a motion proposes, if it has the votes to succeed `last`.
    fn approved_successor<'b>(&self, motion: &'b Motion, last: &Charter) -> Option<&'b Charter> {
        let Decision::Amend(next) = &motion.statement().decision else { return None };
        let agreed = |council: &Charter| {
            let needed = usize::from(council.statement().thresholds.amend);
            supporting_seats(&self.supporters, motion.id(), council) >= needed
        };
        let follows = motion.statement().charter == last.id();
        (follows && agreed(last) && agreed(next)).then_some(next)
    }

    pub(super) fn is_in_force(&self, motion: &Motion) -> bool {
        let mut charters = self.chain.iter().enumerate();
        let Some((council_index, council)) =
            charters.find(|(_, charter)| charter.id() == motion.statement().charter)
        else {
            return false;
        };
        if !self.passes_in(motion, council) {
            return false;
        }

        let carries_motion =
            |charter: &&Charter| charter.statement().carried.contains(&motion.id());
        if self.ledger.lasting.is_none() {
            return self.chain.get(council_index + 1).is_none_or(carries_motion);
        }
        let mut successions = self.chain.iter().zip(self.chain.iter().skip(1)).skip(council_index);
        self.chain.iter().any(carries_motion)
            || !successions.any(|(old, new)| self.succession_ends(motion, old, new))
    }

    fn passes_in(&self, motion: &Motion, council: &Charter) -> bool {
        let needed = self.ledger.needed(&motion.statement().decision, council);
        supporting_seats(&self.supporters, motion.id(), council) >= needed
    }

    /// A succession ends a decision only if the new council has not passed it, and both councils have
    /// enough closings that omit it.
    fn succession_ends(&self, motion: &Motion, old: &Charter, new: &Charter) -> bool {
        let id = motion.id();
        let omitting = self
            .closings
            .iter()
            .filter(|closing| closing.charter == new.id() && !closing.kept.contains(&id));
        let signers = omitting
            .flat_map(|closing| self.ledger.seat_keys(closing.signer.as_bytes(), &self.chain));

        // The signers are counted by seat, as if they supported the motion.
        let closers = Supporters::from([(id, signers.collect())]);
        let has_closed = |charter: &Charter| {
            supporting_seats(&closers, id, charter)
                >= usize::from(charter.statement().thresholds.amend)
        };
        !self.passes_in(motion, new) && has_closed(old) && has_closed(new)
    }
}

/// Returns whether a card's own agency has signed its retraction.
fn has_resigned(supporters: &Supporters, card: &Card) -> bool {
    let by = supporters.get(&card.resignation());
    by.is_some_and(|by| by.contains(card.statement().council_key.as_bytes()))
}

/// How far a member has lost its standing, in ascending order.
pub(super) mod severity {
    use crate::federation::decision::Disposition;

    pub(in crate::sim::council) const NONE: u8 = 0;
    pub(super) const SUSPENDED: u8 = 1;
    pub(super) const RESIGNED: u8 = 2;

    pub(super) const fn of_revocation(disposition: Disposition) -> u8 {
        match disposition {
            Disposition::Keep => 3,
            Disposition::Hide => 4,
            Disposition::Purge => 5,
        }
    }
}

/// A member's generation, the severity of its suspension or revocation, and its quota.
pub(super) type MemberState = (u32, u8, u64);

fn actual_state(member: &Member) -> MemberState {
    let severity = match &member.standing {
        Standing::Member => severity::NONE,
        Standing::Suspended => severity::SUSPENDED,
        Standing::Resigned => severity::RESIGNED,
        Standing::Revoked { disposition, .. } => severity::of_revocation(*disposition),
    };
    (member.generation, severity, member.records_max)
}

/// Computes an agency's expected state from the council's decisions and its own resignation.
pub(super) fn expected(
    founder: Option<&Card>,
    decisions: &[&Motion],
    default_quota: u64,
    supporters: &Supporters,
) -> MemberState {
    let admission = last_admission(founder, decisions);
    let generation = admission.map_or(0, |(generation, _)| generation);

    let mut severity = decided_severity(decisions, generation);
    if admission.is_some_and(|(_, card)| has_resigned(supporters, card)) {
        severity = severity.max(severity::RESIGNED);
    }
    (generation, severity, decided_quota(decisions, generation).unwrap_or(default_quota))
}

/// Returns the generation and the card of the prevailing admission. A founder's generation is 0.
fn last_admission<'a>(
    founder: Option<&'a Card>,
    decisions: &[&'a Motion],
) -> Option<(u32, &'a Card)> {
    let founding = founder.map(|card| (0, None, card));
    let admissions = decisions.iter().filter_map(|motion| {
        let Decision::Admit { card, generation } = &motion.statement().decision else {
            return None;
        };
        Some((*generation, Some(motion.id()), card))
    });
    let candidates = founding.into_iter().chain(admissions);
    let (generation, _, card) = candidates.max_by_key(|(generation, id, _)| (*generation, *id))?;
    Some((generation, card))
}

/// Returns the severity of the harshest expulsion in the highest generation from `admitted_in` on,
/// even if that generation has no admission.
fn decided_severity(decisions: &[&Motion], admitted_in: u32) -> u8 {
    let expulsions = decisions.iter().filter_map(|motion| match motion.statement().decision {
        Decision::Suspend { generation, .. } => Some((generation, severity::SUSPENDED)),
        Decision::Revoke { generation, disposition, .. } => {
            Some((generation, severity::of_revocation(disposition)))
        }
        Decision::Admit { .. } | Decision::Quota { .. } | Decision::Amend(_) => None,
    });
    let prevailing = expulsions.filter(|(generation, _)| *generation >= admitted_in).max();
    prevailing.map_or(severity::NONE, |(_, severity)| severity)
}

/// Returns the quota with the highest serial number in a generation.
fn decided_quota(decisions: &[&Motion], admitted_in: u32) -> Option<u64> {
    let quotas = decisions.iter().filter_map(|motion| {
        let Decision::Quota { generation, serial, records_max, .. } = motion.statement().decision
        else {
            return None;
        };
        (generation == admitted_in).then_some((serial, records_max))
    });
    quotas.max().map(|(_, records_max)| records_max)
}

/// Returns the number of agencies with a seat that are in favour of a motion.
fn supporting_seats(supporters: &Supporters, motion: MotionId, council: &Charter) -> usize {
    let Some(by) = supporters.get(&motion) else { return 0 };
    let seats = council.statement().seats.iter().filter(|seat| by.contains(seat.key.as_bytes()));
    seats.map(|seat| seat.agency).collect::<BTreeSet<_>>().len()
}

fn require_votes(by: usize, needed: usize, what: &str) -> Checked {
    let short = || Broken(Violation::TooFewVotes, format!("{what}: {by} seats of {needed}"));
    if by >= needed { Ok(()) } else { Err(short()) }
}
