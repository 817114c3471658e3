//! `dela federation invite`, `join` and `found`: invitations, and switching the node to another
//! federation.

use std::io;
use std::path::PathBuf;
use std::thread::sleep;
use std::time::{Duration, Instant};

use clap::Args;
use dela_protocol::api::{CouncilReport, Moving, NewFederation};
use dela_protocol::time::Timestamp;
use qrcode::QrCode;
use qrcode::render::unicode::Dense1x2;

use super::confirm::ConfirmArgs;
use super::read_card;
use crate::args::{Global, TokenArgs};
use crate::client::{Answer, Client};
use crate::error::Error;
use crate::output::Output;

/// Print an invitation to this node's federation
///
/// The invitation is one line of text that identifies the federation and lists nodes to connect to
/// first. It is not secret and does not grant membership.
#[derive(Debug, Args)]
pub(super) struct InviteArgs {
    /// Also print the invitation as a QR code
    #[arg(long)]
    qr: bool,
}

/// Switch this node to another federation, using an invitation
///
/// The node restarts immediately and applies for membership there. It takes your agency's published
/// records with it. Other agencies' records from the old federation stay in the data folder, in
/// case the node returns.
#[derive(Debug, Args)]
pub(super) struct JoinArgs {
    /// The invitation, or any text that contains it, such as an email; `-` reads it from stdin
    #[arg(value_name = "INVITATION")]
    invitation: String,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

/// Create a federation and switch this node to it
///
/// Pass the cards of the other founders, who form the first council with your agency, or pass none
/// and invite others later. The federation is founded once all founders have signed the charter.
#[derive(Debug, Args)]
pub(super) struct FoundArgs {
    /// Set the name of the federation
    #[arg(long, value_name = "NAME")]
    name: String,
    /// Describe the federation's purpose, or give the URL of a page that does
    #[arg(long, value_name = "TEXT", default_value = "", hide_default_value = true)]
    purpose: String,
    /// Files that contain the other founders' cards (from `dela federation card --founder`)
    #[arg(value_name = "FILE")]
    cards: Vec<PathBuf>,
    /// Let only members' nodes fetch records and files; each node's web UI and HTTP API still serve
    /// anyone
    #[arg(long)]
    members_only: bool,
    /// Set the number of votes needed to admit a member [default: more than half of the seats]
    #[arg(long, value_name = "N")]
    admit: Option<u16>,
    /// Set the number of votes needed to suspend or revoke a member [default: two thirds of the
    /// seats]
    #[arg(long, value_name = "N")]
    revoke: Option<u16>,
    /// Set the number of votes needed to amend the charter [default: two thirds of the seats]
    #[arg(long, value_name = "N")]
    amend: Option<u16>,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl InviteArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = global.client().invitation()?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let invitation = &answer.value;
        output.line(&invitation.invitation)?;
        if self.qr {
            output.line(&qr_code(&invitation.invitation)?)?;
        }
        if invitation.peers.is_empty() {
            output.suggest(
                "the invitation lists no node: give this node an address with `listen` or \
                 `external_addresses` in delad.toml",
            );
        } else if invitation.peers.iter().all(|peer| is_loopback(peer)) {
            output.suggest(
                "the invitation has only loopback addresses: set `external_addresses` in \
                 delad.toml so that other machines can reach the node",
            );
        }
        output.suggest(
            "to accept it, the recipient pastes it at /share/federation, or runs `delad join '…'` or \
             `dela federation join '…'`",
        );
        Ok(())
    }
}

/// Returns whether a multiaddress is a loopback address. A textual match is enough, since there are
/// few forms.
fn is_loopback(peer: &str) -> bool {
    peer.starts_with("/ip4/127.") || peer.starts_with("/ip6/::1/") || peer.contains("/localhost/")
}

fn qr_code(text: &str) -> Result<String, Error> {
    let code = QrCode::new(text)
        .map_err(|error| Error::refused(format!("cannot generate a QR code: {error}")))?;
    // Most terminals are light on dark, so the colours are inverted. The default margin is kept,
    // because scanners need it.
    let dark = Dense1x2::Light;
    Ok(code.render::<Dense1x2>().dark_color(dark).light_color(Dense1x2::Dark).build())
}

impl JoinArgs {
    pub(super) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let invitation = match self.invitation.as_str() {
            "-" => io::read_to_string(io::stdin())
                .map_err(|error| Error::usage(format!("cannot read stdin: {error}")))?,
            text => text.to_owned(),
        };
        if global.client().council().is_ok_and(|report| report.value.needs_own_seat()) {
            output.warning(
                "the present council cannot amend its charter without your seat: hand it over with \
                 `dela federation resign` before you move",
            );
        }
        self.confirm.ask(&[MOVE_CONSEQUENCE], output)?;
        // The move restarts the node, which is detected by a new start time.
        let previous_start = started_at(&global.client());
        let moving = global.writing_client(&self.token, output).join(&invitation)?;
        await_restart(&moving, previous_start, global, output)?;

        // An invitation from an e-mail may have line breaks and quotation markers.
        let unwrapped = invitation.replace(|c: char| c.is_whitespace() || c == '>', "");
        let lists_node = unwrapped.contains("peer");
        if !lists_node {
            output.suggest(
                "the invitation lists no node: unless this node already knows one in that \
                 federation, it needs a complete invitation to find peers",
            );
        }
        Ok(())
    }
}

impl FoundArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let Self { name, purpose, cards, members_only, admit, revoke, amend, confirm, token } =
            self;
        let cards = cards.iter().map(|path| read_card(path)).collect::<Result<Vec<_>, _>>()?;
        let new = NewFederation { name, purpose, cards, admit, revoke, amend, members_only };
        confirm.ask(&[MOVE_CONSEQUENCE], output)?;
        // The move restarts the node, which is detected by a new start time.
        let previous_start = started_at(&global.client());
        let moving = global.writing_client(&token, output).found(&new)?;
        await_restart(&moving, previous_start, global, output)?;
        if !new.cards.is_empty() {
            output.suggest(
                "the other founders join with the invitation from `dela federation invite`, and \
                 sign with `dela federation vote charter`",
            );
        }
        Ok(())
    }
}

/// The consequence of both `join` and `found`, for the confirmation prompt.
const MOVE_CONSEQUENCE: &str = "the node leaves its current federation, restarts in the new one, \
    and takes your agency's published records with it";

/// The timeout for the node's restart, in which it flushes its store, disconnects from its peers
/// and starts again.
const RESTART_TIMEOUT: Duration = Duration::from_secs(90);

/// The polling interval while the node restarts.
const POLL_INTERVAL: Duration = Duration::from_millis(100);

/// Returns the node's start time, or `None` if it does not respond.
fn started_at(client: &Client) -> Option<Timestamp> {
    client.status().ok().map(|status| status.value.started_at)
}

/// Waits until the node has restarted in the new federation, and prints its membership status
/// there.
fn await_restart(
    moving: &Answer<Moving>,
    previous_start: Option<Timestamp>,
    global: &Global,
    output: &mut Output,
) -> Result<(), Error> {
    let waiting_since = Instant::now();
    let client = global.client();
    let has_restarted = || started_at(&client).is_some_and(|start| Some(start) != previous_start);
    let is_in_new_federation =
        || client.invitation().is_ok_and(|answer| answer.value.federation == moving.value.to);
    while !(has_restarted() && is_in_new_federation()) {
        if waiting_since.elapsed() > RESTART_TIMEOUT {
            let message =
                format!("the node did not restart within {} s", RESTART_TIMEOUT.as_secs());
            return Err(Error::refused(message).hint("check the node's log for the cause"));
        }
        sleep(POLL_INTERVAL);
    }

    if output.is_json() {
        return Ok(output.json(&moving.json)?);
    }
    show_membership(&client.council()?.value, output)
}

fn show_membership(report: &CouncilReport, output: &mut Output) -> Result<(), Error> {
    output.done(&format!("the node now belongs to {}", report.federation.name))?;
    let has_council = !report.is_open;
    if has_council && report.charter.is_none() {
        output.suggest(
            "the node applies automatically, and `dela federation` shows its status; if you are a \
             founder, sign with `dela federation vote charter`",
        );
    } else if report.own.is_member {
        output.suggest("`dela federation invite` invites others");
    } else if has_council && !report.own.has_seat {
        output.suggest(
            "the node applies automatically; `dela federation` shows whether it has been admitted",
        );
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invitation_fits_a_qr_code() {
        let peer = "&peer=/ip4/192.0.2.7/tcp/4801/p2p/12D3KooWQYhTNQdmr3ArTeUHRYzFg94BKyTkoWBD";
        let text = format!("dela:{}?name=Öppna+data{}", "7".repeat(64), peer.repeat(4));
        let drawn = qr_code(&text).unwrap();
        assert!(drawn.lines().count() > 20, "{drawn}");
    }
}
