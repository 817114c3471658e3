//! The council service: reports the council's decisions, and creates motions and votes.
//!
//! Invariant: only acts that would count are signed. A motion or vote is built from this node's
//! current state, signed with the council key and passed to the driver, which validates it like any
//! other.

use std::path::PathBuf;
use std::sync::Arc;

use data_encoding::HEXLOWER_PERMISSIVE;
use dela_protocol::agency::{Agency, RecoveryKeys};
use dela_protocol::api::{
    DomainCheck, KeyChange, NewFederation, NewKey, NewMotion, NodePolicy, Voted,
};
use dela_protocol::federation::card::{Card, CardError, CardStatement};
use dela_protocol::federation::charter::{
    Charter, CharterError, CharterStatement, Guests, LASTING_RULES_MARK, Seat, Thresholds,
};
use dela_protocol::federation::decision::{Decision, DecisionError, Disposition};
use dela_protocol::federation::{Federation, Member, Standing};
use dela_protocol::head::Head;
use dela_protocol::id::{AgencyId, FederationId, MotionId};
use dela_protocol::key::{PublicKey, SecretKey};
use dela_protocol::limits::{HIDDEN_MAX, REASON_BYTES_MAX};
use dela_protocol::time::Timestamp;
use parking_lot::{Mutex, MutexGuard};
use tokio::sync::{mpsc, oneshot};
use tokio::task::JoinError;

use super::domain::{DomainError, Domains};
use crate::control::command::{Command, CommandRefused, request};
use crate::erased::Erased;
use crate::identity::key_file::Passphrase;
use crate::identity::{IdentityError, Rotation};
pub use crate::membership::CardTexts;
use crate::membership::{CurrentFederation, Founding, Membership, MembershipError, moving};
use crate::policy::PolicyFileError;
use crate::query::{Index, IndexError};
use crate::tasks::{spawn_blocking, spawn_state_change};
use crate::{membership, policy};

mod admissions;
mod consequences;
mod expected;
mod hiding;
mod impact;
mod own_card;
mod report;
mod resigning;
mod switch;
mod upkeep;
mod voting;

pub use switch::SwitchSettings;

/// Why a council operation failed.
#[derive(Debug, thiserror::Error)]
pub enum CouncilError {
    /// The federation is open, and has no council.
    #[error("this federation is open: it has no council, and every agency belongs to it")]
    Open,
    /// The first charter is not in force yet.
    #[error("the federation is not founded yet: {missing} of its founders have not signed")]
    NotFounded {
        /// The number of founders that have not signed.
        missing: usize,
    },
    /// Only the federation's id is known; its charter has not arrived.
    #[error("the federation's charter has not arrived yet: no node that has it could be reached")]
    Unknown,
    /// The agency has no seat.
    #[error("this node's agency has no seat on the council")]
    NoSeat,
    /// An id prefix matches nothing, or more than one id.
    #[error(
        "{} {what} has an id that begins with \"{found}\"{}",
        if *matches == 0 { "no".to_owned() } else { format!("more than one ({matches})") },
        if *matches == 0 { "" } else { ": give a longer prefix" }
    )]
    Ambiguous {
        /// The kind of item that was searched for.
        what: &'static str,
        /// The prefix.
        found: String,
        /// The number of matches.
        matches: usize,
    },
    /// An amendment omits decisions that are in force.
    #[error(
        "the amendment would undo decisions that it omits or that were made after it was written: \
         {0}; propose it again to keep them"
    )]
    Ends(String),
    /// The seat has already voted for a competing amendment of the same charter.
    #[error(
        "this seat has already voted for the amendment {0}, which can still pass: if both pass, \
         nodes could follow different charters, which must be resolved manually"
    )]
    VotedOther(String),
    /// The seat has already voted for the motion, so it cannot vote against it.
    #[error("this seat has already voted for the motion, and that vote cannot be retracted")]
    VotedFor,
    /// The first charter cannot be voted against.
    #[error("the first charter cannot be voted against: a founder either signs it or does not")]
    OnlySigned,
    /// The motion would change nothing.
    #[error("{0} is already {1}")]
    SoAlready(String, &'static str),
    /// An agency is named as its own successor.
    #[error("{0} cannot be its own successor")]
    OwnSuccessor(AgencyId),
    /// The agency was never admitted.
    #[error("{0} is not a member")]
    NotMember(String),
    /// The motion would keep an agency's records, but this node has none of them.
    #[error("this node holds no records from {0}, so there is nothing to keep")]
    NothingToKeep(AgencyId),
    /// A founder or a resigned member cannot be readmitted with its old card.
    #[error(
        "{0} was a founder or has resigned, and needs a new agency card to be admitted: run `dela \
         federation card` on its node, and pass the result to `admit --card FILE`"
    )]
    NewCardNeeded(String),
    /// The agency cannot resign: it is not a member, or is the only one.
    #[error("cannot resign: {0}")]
    NothingToLeave(&'static str),
    /// The agency holds the council's only seat.
    #[error(
        "this agency has the only council seat, and without it no agency could be admitted or \
         expelled: first amend the charter to give another agency a seat"
    )]
    LastSeat,
    /// The council key differs from the one on the agency's admitted card.
    #[error(
        "this node's council key does not match the card with which its agency was admitted: ask \
         a council member to revoke the membership"
    )]
    OtherKey,
    /// A card is invalid.
    #[error(transparent)]
    Card(#[from] CardError),
    /// A domain cannot be checked.
    #[error(transparent)]
    Domain(#[from] DomainError),
    /// A card or an invitation is invalid, or the node cannot change federation.
    #[error(transparent)]
    Belonging(#[from] MembershipError),
    /// The charter is invalid.
    #[error(transparent)]
    Charter(#[from] CharterError),
    /// A text is not a public key.
    #[error(
        "\"{0}\" is not a public key: expected 64 hexadecimal digits from `delad recovery key`"
    )]
    NotAKey(String),
    /// A recovery threshold was given without recovery keys.
    #[error("a recovery threshold needs recovery keys: give all the keys again with it")]
    ThresholdAlone,
    /// The motion is invalid, and other nodes would reject it.
    #[error(transparent)]
    Decision(#[from] DecisionError),
    /// The key files cannot be read or written.
    #[error(transparent)]
    Identity(#[from] IdentityError),
    /// The policy or the list of hidden entries cannot be saved.
    #[error("the change applies until the node stops, but could not be saved: {0}")]
    Policy(#[from] PolicyFileError),
    /// The reason for hiding an entry is missing, too long or unreadable.
    #[error("give a reason of at most {REASON_BYTES_MAX} bytes: it is shown in place of the entry")]
    NoReason,
    /// The limit on hidden entries is reached.
    #[error("{HIDDEN_MAX} entries are already hidden: unhide some, or block their agency")]
    HidesTooMany,
    /// The entry to hide or unhide cannot be found or read.
    #[error(transparent)]
    Index(#[from] IndexError),
    /// The agency's own catalogue is incomplete on this node.
    #[error("the node cannot leave: {0}")]
    NotWhole(String),
    /// The driver refused the command.
    #[error(transparent)]
    Refused(#[from] CommandRefused),
    /// The node is stopping.
    #[error("the node is stopping")]
    Stopped,
}

impl From<JoinError> for CouncilError {
    fn from(_: JoinError) -> Self {
        Self::Stopped
    }
}

/// The service for a node's council operations. Clones share their state.
#[derive(Debug, Clone)]
pub struct Council {
    index: Index,
    commands: Erased<mpsc::Sender<Command>>,
    keys: Arc<Mutex<Keys>>,
    /// Serialises changes to the agency's key, the node's policy and the hidden entries.
    changing: Arc<tokio::sync::Mutex<()>>,
    /// Held from signing acts until the driver has them, so that each signature knows the last.
    acting: Arc<tokio::sync::Mutex<()>>,
    /// Signals a new list of expected members.
    expecting: Arc<tokio::sync::Notify>,
    place: SwitchSettings,
    domains: Domains,
}

/// The agency's signing keys, and the details for its card.
#[derive(Debug)]
pub struct Keys {
    /// The data folder, where new keys are stored.
    pub folder: PathBuf,
    /// The agency.
    pub agency: Agency,
    /// Its current publishing key.
    pub publishing: SecretKey,
    /// The key that signs its motions and votes.
    pub council: SecretKey,
    /// The passphrase for encrypting new keys, if any.
    pub passphrase: Option<Passphrase>,
    /// The details on its card.
    pub card: CardTexts,
}

impl Keys {
    /// Signs the card of the agency for a federation, or for founding one
    /// ([`FederationId::ANY`]).
    pub fn card(&self, federation: FederationId, now: Timestamp) -> Result<Card, CardError> {
        let statement = CardStatement {
            federation,
            name: self.name(),
            organisation_number: self.card.organisation_number.clone().unwrap_or_default(),
            domain: self.card.domain.clone().unwrap_or_default(),
            council_key: self.council.public(),
            issued_at: now,
        };
        Card::sign(&self.agency, &self.publishing, statement)
    }

    /// Founds a federation by signing its first charter, and stores the charter. The caller decides
    /// whether the node moves to the returned federation.
    pub fn found(
        &self,
        new: &NewFederation,
        now: Timestamp,
    ) -> Result<CurrentFederation, MembershipError> {
        let mut cards = vec![self.card(FederationId::ANY, now)?];
        for text in &new.cards {
            let card = membership::card_from_text(text)?;
            if card.id() != self.agency.id() {
                cards.push(card);
            }
        }

        let usual = Thresholds::usual(cards.len());
        let founding = Founding {
            name: new.name.clone(),
            purpose: new.purpose.clone(),
            thresholds: Thresholds {
                admit: new.admit.unwrap_or(usual.admit),
                revoke: new.revoke.unwrap_or(usual.revoke),
                amend: new.amend.unwrap_or(usual.amend),
            },
            guests: if new.members_only { Guests::Apply } else { Guests::Read },
            cards,
        };

        let (federation, acts) = founding.acts(&self.council, now)?;
        // Store the charter first: a node that belongs to a federation with no stored charter would
        // be stuck.
        moving::prepare(&self.folder, Membership::Chartered(federation), &acts)
    }

    /// Founds a federation of the agency alone, under its own name.
    pub fn found_alone(&self, now: Timestamp) -> Result<CurrentFederation, MembershipError> {
        self.found(&NewFederation::named(&self.name()), now)
    }

    /// Returns the agency's name, or a placeholder if it has none.
    fn name(&self) -> String {
        let unnamed = || crate::site::profile::placeholder_name(&self.agency.id());
        self.card.name.clone().unwrap_or_else(unnamed)
    }
}

impl Council {
    /// Creates the service, which sends its signed acts to the driver through `commands`.
    pub fn new(
        index: Index,
        commands: mpsc::Sender<Command>,
        keys: Keys,
        place: SwitchSettings,
        domains: Domains,
    ) -> Self {
        let keys = Arc::new(Mutex::new(keys));
        let commands = Erased::new(commands);
        Self {
            index,
            commands,
            keys,
            changing: Arc::default(),
            acting: Arc::default(),
            expecting: Arc::default(),
            place,
            domains,
        }
    }

    /// Returns the agency's card as text: for applying to this federation, or with `to_found` for
    /// founding a new one with others.
    pub fn card(&self, to_found: bool, now: Timestamp) -> Result<String, CouncilError> {
        let here = self.index.live_federation().id();
        let federation = if to_found { FederationId::ANY } else { here };
        Ok(membership::card_to_text(&self.keys().card(federation, now)?))
    }

    /// Returns the number of the agency's recovery keys.
    pub fn recovery_key_count(&self) -> usize {
        self.keys().agency.current().recovery_keys.len()
    }

    /// Rotates the agency's key to the one that it committed to, and commits to a new one. Recovery
    /// keys in `new` replace the current ones.
    pub async fn rotate(&self, new: NewKey, now: Timestamp) -> Result<KeyChange, CouncilError> {
        let recovery = recovery_keys(new)?;
        let council = self.clone();
        spawn_state_change(async move { council.rotate_now(recovery, now).await }).await?
    }

    /// Replaces the publishing key. The change is undone on the disk if the driver refuses it.
    async fn rotate_now(
        &self,
        recovery: Option<RecoveryKeys>,
        now: Timestamp,
    ) -> Result<KeyChange, CouncilError> {
        let _turn = self.changing.lock().await;
        let (folder, passphrase) = {
            let keys = self.keys();
            (keys.folder.clone(), keys.passphrase.clone())
        };
        let rotation =
            spawn_blocking(move || Rotation::state(&folder, passphrase.as_ref(), recovery, now))
                .await??;

        let statement = rotation.statement.clone();
        let key = rotation.key.clone();
        let accepted = self.request(|reply| Command::ChangeKey { statement, key, reply }).await?;
        if let Err(refused) = accepted {
            spawn_blocking(move || rotation.undo()).await??;
            return Err(refused.into());
        }

        let (agency, publishing) = spawn_blocking(move || rotation.complete()).await??;
        let change = KeyChange {
            agency: agency.id(),
            key_index: agency.key_index(),
            key: publishing.public().to_string(),
            recovery_threshold: agency.current().recovery_threshold,
            recovery_keys: agency.current().recovery_keys.iter().map(ToString::to_string).collect(),
        };

        let mut keys = self.keys();
        keys.agency = agency;
        keys.publishing = publishing;
        Ok(change)
    }

    fn keys(&self) -> MutexGuard<'_, Keys> {
        self.keys.lock()
    }

    fn council_key(&self) -> SecretKey {
        self.keys().council.clone()
    }

    fn voted(&self, motion: Option<MotionId>) -> Voted {
        self.with_refused_name(report::voted(&self.index.live_federation(), motion))
    }

    /// Checks whether the domain on a member's or applicant's card confirms the agency. Blocks for
    /// up to half a minute.
    pub fn check_domain(&self, whose: &str, now: Timestamp) -> Result<DomainCheck, CouncilError> {
        let federation = self.index.live_federation();
        let card = self.find_card(&federation, whose, |_| true)?;
        let statement = card.statement();
        if statement.domain.is_empty() {
            return Err(DomainError::None(statement.name.clone()).into());
        }
        Ok(self.domains.check(card.id(), &statement.domain, now)?)
    }

    /// Returns this node's own policy on which agencies it replicates.
    pub fn policy(&self) -> NodePolicy {
        policy::of_node(&self.index.policy())
    }

    /// Applies and saves a policy, and drops the catalogues that it excludes.
    ///
    /// # Errors
    ///
    /// Fails if the driver refuses it, which leaves the previous policy in force, or if it cannot
    /// be saved.
    pub async fn set_policy(&self, new: NodePolicy) -> Result<NodePolicy, CouncilError> {
        let council = self.clone();
        spawn_state_change(async move {
            let policy = policy::of_replica(&new);
            let _turn = council.changing.lock().await;
            council.request(|reply| Command::Policy { policy, reply }).await??;
            let folder = council.keys().folder.clone();
            spawn_blocking(move || policy::write(&folder, &new)).await??;
            Ok(council.policy())
        })
        .await?
    }

    /// Sends a command to the driver, and returns its reply.
    async fn request<T>(
        &self,
        command: impl FnOnce(oneshot::Sender<T>) -> Command,
    ) -> Result<T, CouncilError> {
        request(&self.commands, command).await.ok_or(CouncilError::Stopped)
    }

    /// Returns the decision that a request asks for. [`Federation::ranked`] then numbers it.
    fn decision(
        &self,
        federation: &Federation,
        charter: &Charter,
        new: NewMotion,
        now: Timestamp,
    ) -> Result<(Decision, String), CouncilError> {
        Ok(match new {
            NewMotion::Admit { agency, card, reason } => {
                (self.admission(federation, agency, card)?, reason)
            }
            NewMotion::Refuse { agency, reason } => (self.refusal(federation, &agency)?, reason),
            NewMotion::Suspend { agency, reason } => {
                let (agency, member) = member(federation, &agency)?;
                if member.standing == Standing::Suspended {
                    let name = member.card.statement().name.clone();
                    return Err(CouncilError::SoAlready(name, "suspended"));
                }
                (Decision::Suspend { agency, generation: 0 }, reason)
            }
            NewMotion::Revoke { agency, disposition, successor, reason } => {
                (self.revocation(federation, &agency, disposition, successor)?, reason)
            }
            NewMotion::Quota { agency, records_max, reason } => {
                let (agency, _) = member(federation, &agency)?;
                (Decision::Quota { agency, generation: 0, serial: 0, records_max }, reason)
            }
            amendment @ NewMotion::Amend { .. } => amend(federation, charter, amendment, now)?,
        })
    }

    /// Returns the decision that admits the agency of a card, or else an applicant with this id prefix.
    fn admission(
        &self,
        federation: &Federation,
        agency: Option<String>,
        card: Option<String>,
    ) -> Result<Decision, CouncilError> {
        let card = match (card, agency) {
            (Some(text), _) => unused_card(federation, &text)?,
            (None, Some(agency)) => self.applicant(federation, &agency)?,
            (None, None) => return Err(CouncilError::NotMember("nobody".to_owned())),
        };

        let member = federation.member(&card.id());
        let is_admitted =
            member.is_some_and(|member| member.standing == Standing::Member && member.card == card);
        if is_admitted {
            return Err(CouncilError::SoAlready(card.statement().name.clone(), "a member"));
        }
        Ok(Decision::Admit { card, generation: 0 })
    }

    fn revocation(
        &self,
        federation: &Federation,
        agency: &str,
        disposition: Disposition,
        successor: Option<String>,
    ) -> Result<Decision, CouncilError> {
        let (agency, listed) = member(federation, agency)?;
        if let Standing::Revoked { disposition: decided, .. } = listed.standing
            && decided != Disposition::Keep
            && disposition == Disposition::Keep
        {
            return Err(voting::refused(
                "only a readmission makes a decision milder; admit the agency again, and then \
                 revoke it with `--records keep`",
            ));
        }

        let successor = successor.map(|prefix| member(federation, &prefix)).transpose()?;
        let successor = successor.map(|(id, _)| id);
        if successor == Some(agency) {
            return Err(CouncilError::OwnSuccessor(agency));
        }
        let last_head = self.last_head(agency, disposition)?;
        Ok(Decision::Revoke { agency, generation: 0, disposition, last_head, successor })
    }

    /// Returns the decision that refuses an applicant. It is a revocation of generation 0, so that
    /// earlier releases can decode it.
    fn refusal(&self, federation: &Federation, text: &str) -> Result<Decision, CouncilError> {
        let card = self.find_card(federation, text, |_| true)?;
        let agency = card.id();
        let name = card.statement().name.clone();
        if federation.member(&agency).is_some() {
            return Err(CouncilError::SoAlready(name, "a current or former member"));
        }
        if federation.refusal(&agency).is_some() {
            return Err(CouncilError::SoAlready(name, "refused"));
        }
        // A refusal is a revocation of generation 0, so that earlier releases can decode it.
        let disposition = Disposition::Purge;
        Ok(Decision::Revoke {
            agency,
            generation: 0,
            disposition,
            last_head: None,
            successor: None,
        })
    }

    /// Returns the head at which a revoked member's kept records are frozen: the one that this node
    /// has. If the member publishes more before the motion passes, the seats renew it.
    fn last_head(
        &self,
        agency: AgencyId,
        disposition: Disposition,
    ) -> Result<Option<Head>, CouncilError> {
        if disposition != Disposition::Keep {
            return Ok(None);
        }
        self.index.head_of(&agency).map(Some).ok_or(CouncilError::NothingToKeep(agency))
    }

    /// Finds the card of an applicant or a former member that can be admitted. A founder's card
    /// cannot, and neither can one with which an agency resigned.
    fn applicant(&self, federation: &Federation, text: &str) -> Result<Card, CouncilError> {
        let has_resigned = |card: &Card| {
            let member = federation.member(&card.id()).filter(|member| member.card == *card);
            member.is_some_and(|member| member.standing == Standing::Resigned)
        };
        let is_admissible =
            |card: &Card| card.statement().federation == federation.id() && !has_resigned(card);
        self.find_card(federation, text, is_admissible).map_err(|not_found| {
            match self.find_card(federation, text, |_| true) {
                Ok(inadmissible) => {
                    CouncilError::NewCardNeeded(inadmissible.statement().name.clone())
                }
                Err(_) => not_found,
            }
        })
    }

    /// Finds the card of an applicant, member or former member by an id prefix.
    fn find_card(
        &self,
        federation: &Federation,
        text: &str,
        is_eligible: impl Fn(&Card) -> bool,
    ) -> Result<Card, CouncilError> {
        let applications = self.index.applications();
        let mut cards: Vec<&Card> = applications.iter().map(|(card, _)| card).collect();
        cards.extend(federation.members().map(|(_, member)| &member.card));
        cards.retain(|card| is_eligible(card));

        let id = find_by_prefix(
            "applicant or member",
            text,
            cards.iter().map(|card| card.id()).collect(),
        )?;
        let card = cards.into_iter().find(|card| card.id() == id).cloned();
        card.ok_or_else(|| CouncilError::NotMember(text.to_owned()))
    }
}

/// Reads a card. Fails if it is outdated, or if repeating a change of details would readmit the agency.
fn unused_card(federation: &Federation, text: &str) -> Result<Card, CouncilError> {
    let card = membership::card_from_text(text)?;
    let Some(member) = federation.member(&card.id()) else { return Ok(card) };
    // Other keys may mean a recovery from a thief, whose card can have any date.
    let has_same_keys = card.agency() == member.card.agency();
    let is_older = card.statement().issued_at < member.card.statement().issued_at;
    if has_same_keys && is_older && !card.has_same_entry(&member.card) {
        return Err(voting::refused(
            "the council has admitted a newer card of this agency; to go back to these details, \
             run `dela federation card` at its node again",
        ));
    }

    // Repeating a change of details must not readmit an excluded agency by accident.
    let is_excluded = matches!(member.standing, Standing::Suspended | Standing::Revoked { .. });
    let has_changed_details =
        federation.admitted_cards(card.id()).any(|admitted| !admitted.has_same_entry(&card));
    if is_excluded && card == member.card && has_changed_details {
        return Err(voting::refused(
            "these details are already in force; to readmit the agency, admit it by its name",
        ));
    }
    Ok(card)
}

/// Parses the new recovery keys. Returns `None` if they are to stay unchanged.
fn recovery_keys(new: NewKey) -> Result<Option<RecoveryKeys>, CouncilError> {
    let Some(keys) = new.recovery_keys else {
        return match new.recovery_threshold {
            None => Ok(None),
            Some(_) => Err(CouncilError::ThresholdAlone),
        };
    };
    if keys.is_empty() && new.recovery_threshold.unwrap_or(0) == 0 {
        return Ok(Some(RecoveryKeys::none()));
    }

    let keys: Vec<PublicKey> =
        keys.iter().map(|text| parse_public_key(text)).collect::<Result<_, _>>()?;

    let more_than_half = u8::try_from(keys.len() / 2 + 1).unwrap_or(u8::MAX);
    let threshold = new.recovery_threshold.unwrap_or(more_than_half);
    let recovery = RecoveryKeys::new(threshold, keys).map_err(IdentityError::from)?;
    Ok(Some(recovery))
}

fn parse_public_key(text: &str) -> Result<PublicKey, CouncilError> {
    let decoded = HEXLOWER_PERMISSIVE.decode(text.trim().as_bytes()).ok();
    let bytes = decoded.and_then(|bytes| <[u8; PublicKey::BYTES]>::try_from(bytes).ok());
    let key = bytes.and_then(|bytes| PublicKey::from_bytes(&bytes).ok());
    key.ok_or_else(|| CouncilError::NotAKey(text.chars().take(80).collect()))
}

/// Returns the charter in force, if it gives `key` a seat.
fn charter_with_seat<'a>(
    federation: &'a Federation,
    key: &SecretKey,
) -> Result<&'a Charter, CouncilError> {
    if federation.is_open() {
        return Err(CouncilError::Open);
    }
    let Some(charter) = federation.charter() else {
        let first = federation.first_charter().ok_or(CouncilError::Unknown)?;
        let signed = federation.founding_votes().iter().filter(|(_, vote)| vote.is_for()).count();
        let missing = first.statement().seats.len().saturating_sub(signed);
        return Err(CouncilError::NotFounded { missing });
    };
    federation.seat_of(charter, &key.public()).ok_or(CouncilError::NoSeat)?;
    Ok(charter)
}

/// Returns the one id that begins with `text`.
fn find_by_prefix<I: core::fmt::Display + Ord>(
    what: &'static str,
    text: &str,
    mut ids: Vec<I>,
) -> Result<I, CouncilError> {
    let wanted = text.to_lowercase();
    ids.sort();
    ids.dedup();
    ids.retain(|id| !wanted.is_empty() && id.to_string().starts_with(&wanted));
    let matches = ids.len();
    let found = text.to_owned();
    match ids.pop() {
        Some(id) if matches == 1 => Ok(id),
        _ => Err(CouncilError::Ambiguous { what, found, matches }),
    }
}

fn member<'a>(
    federation: &'a Federation,
    text: &str,
) -> Result<(AgencyId, &'a Member), CouncilError> {
    let ids = federation.members().map(|(id, _)| *id).collect();
    let id = find_by_prefix("member", text, ids)?;
    let member = federation.member(&id).ok_or_else(|| CouncilError::NotMember(text.to_owned()))?;
    Ok((id, member))
}

/// Adapts thresholds to another number of seats. A custom threshold stays if it is still possible, and
/// a default one becomes the new default.
fn adapt_thresholds(current: Thresholds, old_seats: usize, new_seats: usize) -> Thresholds {
    let old_default = Thresholds::usual(old_seats);
    let new_default = Thresholds::usual(new_seats);
    let adapt = |threshold_of: fn(&Thresholds) -> u16, minimum: usize| {
        let threshold = threshold_of(&current);
        let is_custom = threshold != threshold_of(&old_default);
        let is_possible = (minimum..=new_seats).contains(&usize::from(threshold));
        if is_custom && is_possible { threshold } else { threshold_of(&new_default) }
    };

    // A majority ensures that only one of two competing amendments can pass.
    let majority = new_seats / 2 + 1;
    Thresholds {
        admit: adapt(|thresholds| thresholds.admit, 1),
        revoke: adapt(|thresholds| thresholds.revoke, 1),
        amend: adapt(|thresholds| thresholds.amend, majority),
    }
}

/// Returns the seats of an amended charter: those of the named `members`, or else the current ones.
fn amended_seats(
    federation: &Federation,
    current: &[Seat],
    members: Option<&[String]>,
) -> Result<Vec<Seat>, CouncilError> {
    let mut seats = Vec::new();
    match members {
        None => seats.extend_from_slice(current),
        Some(prefixes) => {
            for prefix in prefixes {
                // Use the newest card: an agency that lost its council key is readmitted with a new one.
                let (_, member) = member(federation, prefix)?;
                seats.push(Seat::of(&member.card));
            }
        }
    }

    for seat in &mut seats {
        // The charter and the card may both have a key that a recovery has replaced.
        seat.key = federation.keys_of(seat).last().copied().unwrap_or(seat.key);
    }
    Ok(seats)
}

/// Builds an amendment. Omitted fields keep their values, and all decisions in force are carried
/// over.
fn amend(
    federation: &Federation,
    now_in_force: &Charter,
    new: NewMotion,
    now: Timestamp,
) -> Result<(Decision, String), CouncilError> {
    let NewMotion::Amend {
        seats, name, purpose, admit, revoke, amend, guests_read, reason, ..
    } = new
    else {
        return Err(CouncilError::NoSeat);
    };

    let before = now_in_force.statement();
    let seats_after = amended_seats(federation, &before.seats, seats.as_deref())?;
    let usual = adapt_thresholds(before.thresholds, before.seats.len(), seats_after.len());
    let guests = match guests_read {
        None => before.guests,
        Some(true) => Guests::Read,
        Some(false) => Guests::Apply,
    };

    let charter = Charter::write(&CharterStatement {
        name: name.unwrap_or_else(|| before.name.clone()),
        purpose: purpose.unwrap_or_else(|| before.purpose.clone()),
        number: before.number.saturating_add(1),
        previous: Some(now_in_force.id()),
        seats: seats_after,
        thresholds: Thresholds {
            admit: admit.unwrap_or(usual.admit),
            revoke: revoke.unwrap_or(usual.revoke),
            amend: amend.unwrap_or(usual.amend),
        },
        records_max: before.records_max,
        guests,
        founders: Vec::new(),
        carried: federation.to_carry(),
        review_by: now.after(membership::REVIEWED_AFTER + LASTING_RULES_MARK),
        issued_at: now,
    })?;
    Ok((Decision::Amend(charter), reason))
}
