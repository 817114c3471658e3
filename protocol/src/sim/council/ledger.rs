//! The ledger: a test oracle that records every signature and computes the expected result
//! independently of the code under test.

use std::collections::{BTreeMap, BTreeSet};

use super::Violation;
use crate::federation::act::kind;
use crate::federation::card::Card;
use crate::federation::charter::Charter;
use crate::federation::decision::{Decision, Disposition, Motion, Vote};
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
        let founders = count(&self.supporters, founding, first);
        enough(founders, first.statement().seats.len(), "the founding")?;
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

    fn check_amendment(&self, old: &Charter, new: &Charter, by: Option<MotionId>) -> Checked {
        let unfounded = || Broken(Violation::Forged, "a later charter without a motion".to_owned());
        let motion = self.known(by.ok_or_else(unfounded)?)?;
        let proposes_new = matches!(&motion.statement().decision, Decision::Amend(proposed) if proposed.id() == new.id());
        if !proposes_new || motion.statement().charter != old.id() {
            return Err(Broken(Violation::Forged, format!("{} is no such motion", motion.id())));
        }
        for council in [old, new] {
            let needed = usize::from(council.statement().thresholds.amend);
            let votes = count(&self.supporters, motion.id(), council);
            enough(votes, needed, &format!("charter {}", new.statement().number))?;
        }
        Ok(())
    }

    fn check_decision(&self, by: MotionId, chain: &[&Charter]) -> Checked<&Motion> {
        let motion = self.known(by)?;
        let at = chain.iter().position(|charter| charter.id() == motion.statement().charter);
        let stray = || Broken(Violation::Forged, format!("{by} was put to no council in force"));
        let at = at.ok_or_else(stray)?;
        let council = chain.get(at).ok_or_else(stray)?;
        let needed = self.needed(&motion.statement().decision, council);
        enough(count(&self.supporters, by, council), needed, &format!("decision {by}"))?;
        match chain.get(at + 1) {
            Some(next) if self.lasting.is_none() && !next.statement().carried.contains(&by) => {
                Err(Broken(Violation::NotCarried, format!("{by} ended with its council")))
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
    let held = NodeActs::of(node, ledger);
    let Some((first, last)) = held.chain.first().zip(held.chain.last()) else { return Ok(()) };
    let wrong = |what: String| Err(Broken(Violation::Miscounted, what));
    if let Some(next) = held.motions.iter().find_map(|motion| held.succeeds(motion, last)) {
        return wrong(format!("charter {} is not in force", next.id()));
    }

    let in_force: Vec<&Motion> =
        held.motions.iter().filter(|motion| held.is_in_force(motion)).collect();
    let founders = &first.statement().founders;
    let mut agencies: BTreeSet<AgencyId> = founders.iter().map(Card::id).collect();
    agencies.extend(in_force.iter().filter_map(|motion| motion.admitted()).map(Card::id));
    if !agencies.iter().eq(node.members().map(|(agency, _)| agency)) {
        return wrong("other members".to_owned());
    }

    for (agency, member) in node.members() {
        let is_about = |motion: &&&Motion| motion.statement().decision.agency() == Some(*agency);
        let about: Vec<&Motion> = in_force.iter().filter(is_about).copied().collect();
        let founder = founders.iter().find(|card| card.id() == *agency);
        let expected = expected(founder, &about, last.statement().records_max, &held.supporters);
        if expected != seen(member) {
            return wrong(format!("{agency} is {:?}, not {expected:?}", seen(member)));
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
            let (motion, by) = match &act {
                Act::Motion(motion) => (motion.id(), *motion.mover().as_bytes()),
                Act::Vote(vote) if vote.is_for() => (vote.motion(), *vote.voter().as_bytes()),
                Act::Vote(_) | Act::Charter(_) => continue,
            };
            supporters.entry(motion).or_default().extend(ledger.seat_keys(&by, &chain));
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
    fn succeeds<'b>(&self, motion: &'b Motion, last: &Charter) -> Option<&'b Charter> {
        let Decision::Amend(next) = &motion.statement().decision else { return None };
        let agreed = |council: &Charter| {
            let needed = usize::from(council.statement().thresholds.amend);
            count(&self.supporters, motion.id(), council) >= needed
        };
        let follows = motion.statement().charter == last.id();
        (follows && agreed(last) && agreed(next)).then_some(next)
    }

    pub(super) fn is_in_force(&self, motion: &Motion) -> bool {
        let mut charters = self.chain.iter().enumerate();
        let Some((at, council)) =
            charters.find(|(_, charter)| charter.id() == motion.statement().charter)
        else {
            return false;
        };

        let id = motion.id();
        let passes = |charter: &Charter| {
            count(&self.supporters, id, charter)
                >= self.ledger.needed(&motion.statement().decision, charter)
        };
        let lists = |charter: &&Charter| charter.statement().carried.contains(&id);
        if self.ledger.lasting.is_none() {
            return passes(council) && self.chain.get(at + 1).is_none_or(lists);
        }

        // A succession ends the decision only if the new council has not passed it, and both
        // councils have enough closings that omit it.
        let ends = |(old, new): (&&Charter, &&Charter)| {
            let omitting = self
                .closings
                .iter()
                .filter(|closing| closing.charter == new.id() && !closing.kept.contains(&id));
            let signers = omitting
                .flat_map(|closing| self.ledger.seat_keys(closing.signer.as_bytes(), &self.chain));
            let closers = Supporters::from([(id, signers.collect())]);
            let has_closed = |charter: &Charter| {
                count(&closers, id, charter) >= usize::from(charter.statement().thresholds.amend)
            };
            !passes(new) && has_closed(old) && has_closed(new)
        };

        let mut successions = self.chain.iter().zip(self.chain.iter().skip(1)).skip(at);
        passes(council) && (self.chain.iter().any(lists) || !successions.any(ends))
    }
}

/// Returns whether a card's own agency has signed its retraction.
fn has_resigned(supporters: &Supporters, card: &Card) -> bool {
    let by = supporters.get(&card.resignation());
    by.is_some_and(|by| by.contains(card.statement().council_key.as_bytes()))
}

/// A member's generation, the severity of its suspension or revocation, and its quota.
pub(super) type MemberState = (u32, u8, u64);

fn seen(member: &Member) -> MemberState {
    let harshness = match &member.standing {
        Standing::Member => 0,
        Standing::Suspended => 1,
        Standing::Resigned => 2,
        Standing::Revoked { disposition: Disposition::Keep, .. } => 3,
        Standing::Revoked { disposition: Disposition::Hide, .. } => 4,
        Standing::Revoked { disposition: Disposition::Purge, .. } => 5,
    };
    (member.generation, harshness, member.records_max)
}

/// Computes an agency's expected state from the council's decisions and its own resignation.
pub(super) fn expected(
    founder: Option<&Card>,
    about: &[&Motion],
    usual: u64,
    supporters: &Supporters,
) -> MemberState {
    // The most severe decision in the highest generation prevails, even if that generation has no
    // admission.
    let mut ending = (0, 0);
    let mut quota = None;
    let admissions = about.iter().filter_map(|motion| {
        let Decision::Admit { card, generation } = &motion.statement().decision else {
            return None;
        };
        Some((*generation, Some(motion.id()), card))
    });
    let admissions = founder.map(|card| (0, None, card)).into_iter().chain(admissions);
    let last = admissions.max_by_key(|(generation, by, _)| (*generation, *by));
    let generation = last.map_or(0, |(generation, ..)| generation);

    for motion in about {
        match &motion.statement().decision {
            Decision::Suspend { generation: decided_in, .. } if *decided_in >= generation => {
                ending = ending.max((*decided_in, 1));
            }
            Decision::Revoke { generation: decided_in, disposition, .. }
                if *decided_in >= generation =>
            {
                let harshness = match disposition {
                    Disposition::Keep => 3,
                    Disposition::Hide => 4,
                    Disposition::Purge => 5,
                };
                ending = ending.max((*decided_in, harshness));
            }
            Decision::Quota { generation: decided_in, serial, records_max, .. }
                if *decided_in == generation =>
            {
                quota = quota.max(Some((*serial, *records_max)));
            }
            Decision::Admit { .. }
            | Decision::Suspend { .. }
            | Decision::Revoke { .. }
            | Decision::Quota { .. }
            | Decision::Amend(_) => {}
        }
    }

    let has_left = last.is_some_and(|(.., card)| has_resigned(supporters, card));
    let (_, decided) = ending;
    let harshness = if has_left { decided.max(2) } else { decided };
    (generation, harshness, quota.map_or(usual, |(_, max)| max))
}

/// Returns the number of agencies with a seat that are in favour of a motion.
fn count(supporters: &Supporters, motion: MotionId, council: &Charter) -> usize {
    let Some(by) = supporters.get(&motion) else { return 0 };
    let seats = council.statement().seats.iter().filter(|seat| by.contains(seat.key.as_bytes()));
    seats.map(|seat| seat.agency).collect::<BTreeSet<_>>().len()
}

fn enough(by: usize, needed: usize, what: &str) -> Checked {
    let short = || Broken(Violation::TooFewVotes, format!("{what}: {by} seats of {needed}"));
    if by >= needed { Ok(()) } else { Err(short()) }
}
