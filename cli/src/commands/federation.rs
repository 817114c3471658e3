//! `dela federation`: membership, council motions and votes, and key rotation.

mod admit;
pub(super) mod confirm;
mod domain;
mod expect;
mod membership;
mod policy;
pub(super) mod show;

use std::fs;
use std::path::Path;

use clap::{Args, Subcommand, ValueEnum};
use confirm::ConfirmArgs;
use dela_catalogue::vocabulary::names;
use dela_protocol::api::{
    CouncilReport, MotionKind, MotionOutcomes, NewKey, NewMotion, NewResignation, NewVote, Voted,
};
use dela_protocol::federation::decision::Disposition;
use dela_protocol::id::AgencyId;

use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client};
use crate::error::Error;
use crate::lookup;
use crate::output::{Output, clean};

/// Show and manage the federation's membership
///
/// A federation has a charter, which names a council. Agencies with a seat on the council propose
/// motions and vote on them, and every node counts the votes independently. Without a subcommand,
/// shows the charter and the members.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct FederationArgs {
    #[command(subcommand)]
    subcommand: Option<FederationSubcommand>,
}

#[derive(Debug, Subcommand)]
enum FederationSubcommand {
    Show(ShowArgs),
    Motions(MotionsArgs),
    Audit(AuditArgs),
    Invite(membership::InviteArgs),
    Join(membership::JoinArgs),
    Found(membership::FoundArgs),
    Card(CardArgs),
    Domain(domain::DomainArgs),
    Policy(policy::PolicyArgs),
    Block(policy::BlockArgs),
    Unblock(policy::UnblockArgs),
    Allow(policy::AllowArgs),
    Vote(VoteArgs),
    Withdraw(WithdrawArgs),
    Admit(admit::AdmitArgs),
    Expect(expect::ExpectArgs),
    Refuse(RefuseArgs),
    Suspend(SuspendArgs),
    Revoke(RevokeArgs),
    Resign(ResignArgs),
    Quota(QuotaArgs),
    Amend(AmendArgs),
    Rotate(RotateArgs),
}

/// Show the charter, the members and the applicants
#[derive(Debug, Args)]
struct ShowArgs {}

/// List the open motions, or show one motion
#[derive(Debug, Args)]
struct MotionsArgs {
    /// Show this motion in detail: its id or an id prefix
    #[arg(value_name = "MOTION", conflicts_with = "all")]
    motion: Option<String>,
    /// Also list motions that have closed
    #[arg(long)]
    all: bool,
}

/// Show every charter and motion, and who signed each
///
/// The node has verified each vote against the key of the seat that cast it.
#[derive(Debug, Args)]
struct AuditArgs {
    /// Print the signed bytes as JSON, for independent verification
    #[arg(long)]
    signed: bool,
}

/// Print your agency's card, which it uses to apply for membership
///
/// The node applies automatically to every node it connects to. If it has not reached any, send the
/// card to a council member, who can pass it to `dela federation admit --card`.
#[derive(Debug, Args)]
struct CardArgs {
    /// Print a founder's card instead, to send to the agency that runs `dela federation found`
    #[arg(long, alias = "to-found")]
    founder: bool,
}

/// Vote on a motion, or sign the first charter
#[derive(Debug, Args)]
struct VoteArgs {
    /// The motion's id or an id prefix, or `charter` to sign the first charter as a founder
    #[arg(value_name = "MOTION")]
    motion: String,
    /// Vote against the motion instead of for it
    #[arg(long)]
    against: bool,
    /// Vote for a change to the charter (the federation's rules) even if it would undo earlier
    /// council decisions, such as admitting a member, or you have already voted for a competing
    /// change that can still pass; vote for any motion without having reached another member
    #[arg(long, alias = "anyway", conflicts_with = "against")]
    force: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

/// Withdraw an open motion that your agency proposed
#[derive(Debug, Args)]
struct WithdrawArgs {
    /// The motion's id or an id prefix
    #[arg(value_name = "MOTION")]
    motion: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Propose refusing an agency's application
///
/// Anyone can read the reason. It can still be admitted later.
#[derive(Debug, Args)]
struct RefuseArgs {
    /// The agency: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: String,
    #[command(flatten)]
    why: MotionOptions,
}

/// Propose suspending a member, so that nodes accept no new records from it
#[derive(Debug, Args)]
struct SuspendArgs {
    /// The member: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: String,
    #[command(flatten)]
    why: MotionOptions,
}

/// Propose revoking an agency's membership
///
/// Its shared files are no longer served, and other nodes delete their copies, also with `--records
/// keep`. To preserve them, hand its datasets over first: see `dela help handover`.
#[derive(Debug, Args)]
struct RevokeArgs {
    /// The member: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: String,
    /// Choose what happens to the member's records
    #[arg(long, value_name = "ACTION")]
    records: RecordDisposition,
    /// Name the member to show as its successor
    #[arg(long, value_name = "AGENCY")]
    successor: Option<String>,
    #[command(flatten)]
    why: MotionOptions,
}

/// Resign your agency's membership of the federation
///
/// This needs no vote and takes effect immediately: all other nodes delete your agency's records.
/// This node keeps them, and can take them to another federation with `dela federation join`. The
/// council can readmit the agency with a new card. To withdraw all records as well, run `dela
/// leave`.
#[derive(Debug, Args)]
struct ResignArgs {
    /// Resign even if the council could no longer make decisions, or your agency has voted for
    /// a charter amendment that can still pass
    #[arg(long, alias = "anyway")]
    force: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

/// The values of `dela federation revoke --records`.
#[derive(Debug, Clone, Copy, ValueEnum)]
enum RecordDisposition {
    /// Keep the descriptions, but not the files
    Keep,
    /// Hide the records; nodes still store them
    Hide,
    /// Delete the records from all nodes
    Purge,
}

/// Propose a limit on the number of records that a member may publish
#[derive(Debug, Args)]
struct QuotaArgs {
    /// The member: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: String,
    /// The maximum number of records
    #[arg(value_name = "RECORDS")]
    records_max: u64,
    #[command(flatten)]
    why: MotionOptions,
}

/// Propose an amendment to the charter
///
/// Terms that you do not specify stay unchanged. An amendment needs the votes of both the current
/// council and the proposed one.
#[derive(Debug, Args)]
struct AmendArgs {
    /// Replace the council with these agencies (repeat for each seat)
    #[arg(long = "seat", value_name = "AGENCY")]
    seats: Vec<String>,
    /// Rename the federation
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Set the federation's statement of purpose
    #[arg(long, value_name = "TEXT")]
    purpose: Option<String>,
    /// Set the number of votes needed to admit a member
    #[arg(long, value_name = "N")]
    admit: Option<u16>,
    /// Set the number of votes needed to suspend or revoke a member
    #[arg(long, value_name = "N")]
    revoke: Option<u16>,
    /// Set the number of votes needed to amend the charter
    #[arg(long, value_name = "N")]
    amend: Option<u16>,
    /// Set whether non-members' nodes may fetch records and files; either way, each member's web
    /// UI and HTTP API serve them to anyone who can connect
    #[arg(long, value_name = "BOOL")]
    guests_read: Option<bool>,
    /// Propose the amendment even if your agency has voted for another one that can still pass
    #[arg(long, alias = "anyway")]
    force: bool,
    #[command(flatten)]
    why: MotionOptions,
}

/// Replace your agency's signing key, and optionally set its recovery keys
///
/// Use this if the signing key may have leaked. The node switches to the spare key in its data
/// folder (`agency-next.key`) and creates a new spare. Other nodes then reject new signatures by
/// the old key. The agency keeps its id, its published records stay valid, and no vote is needed.
/// Back up the data folder afterwards.
///
/// This does not help against a copy of the data folder or a backup, which also has the spare key
/// and the council key. See `delad recovery` for that.
///
/// Recovery keys are held by people you trust, who can together give the agency new keys if its own
/// are lost or stolen. They stay the same unless you pass --recovery-key or --no-recovery-keys.
#[derive(Debug, Args)]
struct RotateArgs {
    /// Set a public recovery key, as printed by `delad recovery key` (repeat for each key; replaces
    /// the previous set)
    #[arg(long = "recovery-key", value_name = "PUBLIC", conflicts_with = "no_recovery_keys")]
    recovery_keys: Vec<String>,
    /// Require this many recovery keys for a recovery [default: more than half]
    #[arg(long, value_name = "K", requires = "recovery_keys")]
    recovery_threshold: Option<u8>,
    /// Remove all recovery keys, so that the agency cannot be recovered
    #[arg(long)]
    no_recovery_keys: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Args)]
struct MotionOptions {
    /// Add a public statement, which anyone can read at every node, and which cannot be taken back
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    reason: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl FederationArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let council = || global.client().council();
        match self.subcommand.unwrap_or(FederationSubcommand::Show(ShowArgs {})) {
            FederationSubcommand::Show(_) => output.json_or(&council()?, show::print_overview),
            FederationSubcommand::Motions(args) => motions(&args, &council()?, output),
            FederationSubcommand::Audit(args) => audit(&args, global, output),
            FederationSubcommand::Invite(args) => args.run(global, output),
            FederationSubcommand::Join(args) => args.run(global, output),
            FederationSubcommand::Found(args) => args.run(global, output),
            FederationSubcommand::Domain(args) => args.run(global, output),
            FederationSubcommand::Policy(_) => {
                output.json_or(&global.client().policy()?, policy::show)
            }
            FederationSubcommand::Block(args) => args.run(global, output),
            FederationSubcommand::Unblock(args) => args.run(global, output),
            FederationSubcommand::Allow(args) => args.run(global, output),
            FederationSubcommand::Card(args) => card(&args, global, output),
            FederationSubcommand::Rotate(args) => rotate(&args, global, output),
            FederationSubcommand::Resign(args) => resign(&args, global, output),
            FederationSubcommand::Vote(args) => vote(args, global, output),
            FederationSubcommand::Withdraw(WithdrawArgs { motion, token }) => {
                let answer = global.writing_client(&token, output).withdraw_motion(&motion)?;
                show_voted(&answer, output)
            }
            FederationSubcommand::Admit(args) => args.run(global, output),
            FederationSubcommand::Expect(args) => args.run(global, output),
            FederationSubcommand::Refuse(RefuseArgs { agency, why: options }) => {
                let agency = resolve_agency(&global.client(), &agency)?;
                let motion = NewMotion::Refuse { agency, reason: options.reason.clone() };
                options.propose(&motion, global, output)
            }
            FederationSubcommand::Suspend(SuspendArgs { agency, why: options }) => {
                let agency = resolve_agency(&global.client(), &agency)?;
                let motion = NewMotion::Suspend { agency, reason: options.reason.clone() };
                options.propose(&motion, global, output)
            }
            FederationSubcommand::Revoke(args) => revoke(args, global, output),
            FederationSubcommand::Quota(QuotaArgs { agency, records_max, why: options }) => {
                let agency = resolve_agency(&global.client(), &agency)?;
                let motion =
                    NewMotion::Quota { agency, records_max, reason: options.reason.clone() };
                options.propose(&motion, global, output)
            }
            FederationSubcommand::Amend(args) => args.run(global, output),
        }
    }
}

impl MotionOptions {
    fn propose(
        &self,
        motion: &NewMotion,
        global: &Global,
        output: &mut Output,
    ) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        self.confirm.before_motion(&client, motion, output)?;
        show_voted(&client.move_motion(motion)?, output)
    }
}

impl AmendArgs {
    fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let Self { seats, name, purpose, admit, revoke, amend, guests_read, force, why: options } =
            self;
        let client = global.client();
        let seats: Vec<String> =
            seats.iter().map(|agency| resolve_agency(&client, agency)).collect::<Result<_, _>>()?;
        let motion = NewMotion::Amend {
            seats: if seats.is_empty() { None } else { Some(seats) },
            name,
            purpose,
            admit,
            revoke,
            amend,
            guests_read,
            anyway: force,
            reason: options.reason.clone(),
        };
        options.propose(&motion, global, output)
    }
}

fn audit(args: &AuditArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    if args.signed {
        return Ok(output.json(&global.client().acts()?.json)?);
    }
    let answer = global.client().council()?;
    output.json_or(&answer, |report, output| show::print_audit(report, &answer.extension(), output))
}

fn revoke(args: RevokeArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    let RevokeArgs { agency, records, successor, why: options } = args;
    let client = global.client();
    let motion = NewMotion::Revoke {
        agency: resolve_agency(&client, &agency)?,
        disposition: match records {
            RecordDisposition::Keep => Disposition::Keep,
            RecordDisposition::Hide => Disposition::Hide,
            RecordDisposition::Purge => Disposition::Purge,
        },
        successor: successor.map(|name| resolve_agency(&client, &name)).transpose()?,
        reason: options.reason.clone(),
    };
    options.propose(&motion, global, output)
}

fn card(args: &CardArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    let answer = global.client().card(args.founder)?;
    Ok(output.json_or(&answer, |text, output| output.line(&text.card))?)
}

fn rotate(args: &RotateArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    // An empty list removes the recovery keys, so a list is sent only if a flag asks for it.
    let sets_recovery_keys = args.no_recovery_keys || !args.recovery_keys.is_empty();
    let new_key = NewKey {
        recovery_keys: sets_recovery_keys.then(|| args.recovery_keys.clone()),
        recovery_threshold: args.recovery_threshold,
    };
    let client = global.writing_client(&args.token, output);
    let agency_name = client.status()?.value.agency_name;
    let consequence =
        "replace your agency's signing key; new signatures by the old key will be rejected";
    args.confirm.ask_to_type_name(&[consequence], &agency_name, output)?;
    let answer = client.change_key(&new_key)?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }

    let change = &answer.value;
    output.done(&format!("the agency now signs with key number {}", change.key_index))?;
    match (change.recovery_threshold, change.recovery_keys.len()) {
        (0, _) => output
            .say("no recovery keys are set: if the agency's keys are lost, it cannot be recovered"),
        (needed, keys) => output
            .say(&format!("{needed} of {keys} recovery keys are needed to recover the agency")),
    }
    output.say("whoever has an earlier backup may still sign and vote as the agency");
    output.suggest(
        "make a new backup; if somebody else may have an earlier one, use `delad recovery`",
    );
    Ok(())
}

/// Previews the agency's resignation, and prints the node's warnings.
pub(super) fn foresee_resignation(
    client: &Client,
    new: NewResignation,
    output: &mut Output,
) -> Result<dela_protocol::api::Resignation, Error> {
    let answer = client.foresee_resignation(new)?;
    for warning in answer.extension::<MotionOutcomes>().warnings {
        output.warning(&warning);
    }
    Ok(answer.value)
}

fn resign(args: &ResignArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    let client = global.writing_client(&args.token, output);
    let request = NewResignation { anyway: args.force };
    let preview = foresee_resignation(&client, request, output)?;
    args.confirm.ask_to_type_name(
        &show::resignation_consequences(&preview),
        &preview.name,
        output,
    )?;
    let answer = client.resign(request)?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    output.done(&format!("{} is no longer a member", clean(&answer.value.name)))?;
    show::hint_seat_release(&answer.value, output);
    Ok(())
}

fn vote(args: VoteArgs, global: &Global, output: &mut Output) -> Result<(), Error> {
    let vote = NewVote { motion: args.motion, is_for: !args.against, anyway: args.force };
    let client = global.writing_client(&args.token, output);
    args.confirm.before_vote(&client, &vote, output)?;
    let voted = client.vote(&vote)?;
    // A vote without a motion is a founder's signature of the first charter.
    if voted.value.motion.is_none() && !output.is_json() {
        let founded = "signed: all founders have now signed, and the federation is founded";
        let waiting = "signed: the federation will be founded once all founders have signed";
        return Ok(output.done(if voted.value.is_founded { founded } else { waiting })?);
    }
    show_voted(&voted, output)
}

/// Returns the node's warnings about a motion.
fn motion_warnings(answer: &Answer<Voted>) -> Vec<String> {
    let warnings = answer.extension::<MotionOutcomes>().warnings;
    let revokes =
        answer.value.motion.as_ref().is_some_and(|motion| motion.kind == MotionKind::Revoke);
    let help = if revokes { " See `dela help handover`." } else { "" };
    warnings.iter().map(|warning| format!("{}{help}", clean(warning))).collect()
}

fn show_voted(answer: &Answer<Voted>, output: &mut Output) -> Result<(), Error> {
    for warning in motion_warnings(answer) {
        output.warning(&warning);
    }
    output.json_or(answer, |voted, output| {
        voted
            .motion
            .iter()
            .try_for_each(|motion| show::print_motion(motion, &answer.extension(), output))
    })
}

fn motions(
    args: &MotionsArgs,
    answer: &Answer<CouncilReport>,
    output: &mut Output,
) -> Result<(), Error> {
    output.json_or(answer, |report, output| match &args.motion {
        Some(text) => show::print_motion_by_prefix(report, text, &answer.extension(), output),
        None => show::print_motions(report, args.all, &answer.extension(), output),
    })
}

fn read_card(path: &Path) -> Result<String, Error> {
    fs::read_to_string(path).map_err(|error| Error::usage(format!("{}: {error}", path.display())))
}

/// Resolves an id, an id prefix, a name or whole words of one to the id of one member or applicant.
fn resolve_agency(client: &Client, text: &str) -> Result<String, Error> {
    resolve_among(known_agencies(client)?, text)
}

fn resolve_among(known: Vec<(AgencyId, String)>, text: &str) -> Result<String, Error> {
    let similar = names::similar(text, known.iter().map(|(_, name)| (name.clone(), name.clone())));
    match lookup::agencies_named(text, known).as_slice() {
        [(id, _)] => Ok(id.to_string()),
        [] => Err(Error::refused(format!("no member or applicant matches \"{text}\""))
            .hints(similar.iter().map(|name| format!("did you mean \"{}\"?", clean(name))))
            .hint("`dela federation` lists them with their ids")),
        several => Err(lookup::ambiguous_agency_error(text, several)),
    }
}

/// Returns the members and applicants that match an id, an id prefix, a name or whole words of one.
fn matching_agencies(client: &Client, text: &str) -> Result<Vec<(AgencyId, String)>, Error> {
    Ok(lookup::agencies_named(text, known_agencies(client)?))
}

fn known_agencies(client: &Client) -> Result<Vec<(AgencyId, String)>, Error> {
    let report = client.council()?.value;
    let members = report.members.into_iter().map(|member| (member.agency, member.name));
    let applying =
        report.applications.into_iter().map(|applicant| (applicant.agency, applicant.name));
    let mut all: Vec<(AgencyId, String)> = members.chain(applying).collect();
    all.sort();
    all.dedup_by_key(|(agency, _)| *agency);
    Ok(all)
}
