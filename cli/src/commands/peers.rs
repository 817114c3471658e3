//! `dela peers`: lists connected, banned and known nodes.

use std::io;

use clap::Args;
use dela_protocol::api::{CutOff, NetworkRoles, NodeList, PeerList, Strike};

use crate::args::Global;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Right, Table, bytes, clean, moment, number};

const CONNECT_HINT: &str =
    "start `delad` with `--peer ADDRESS`; `dela status` on the other node shows its address";

/// List the connected peers, and the peers banned for protocol violations
#[derive(Debug, Args)]
pub(crate) struct PeersArgs {
    /// List all known nodes, whether connected or not
    #[arg(long)]
    all: bool,
}

impl PeersArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        if self.all {
            return output.json_or(&global.client().nodes()?, show_known);
        }
        let answer = global.client().peers()?;
        output.json_or(&answer, |list, output| show_connected(list, &answer.extension(), output))
    }
}

fn show_roles(roles: &NetworkRoles, output: &mut Output) {
    if let Some(role) = &roles.role {
        output.say(&format!("this node is a {}", clean(role)));
    }
    if roles.leaves > 0 {
        let hubs = roles
            .hubs
            .iter()
            .map(|hub| format!("{}{}", clean(&hub.name), if hub.is_down { " (down)" } else { "" }));
        output.say(&format!(
            "leaves: {}; hubs: {}",
            roles.leaves,
            hubs.collect::<Vec<_>>().join(", ")
        ));
    }
    if roles.lacks_hubs() {
        let has = roles.hub_hosts;
        let wanted = roles.hub_hosts_wanted;
        output.warning(&format!(
            "the federation has too few hubs: {has} of the {wanted} hosts needed"
        ));
    }
}

fn show_connected(list: &PeerList, roles: &NetworkRoles, output: &mut Output) -> Result<(), Error> {
    let PeerList { peers, cut_off } = list;
    if peers.is_empty() {
        output.say("no peer is connected");
        output.suggest(CONNECT_HINT);
        return Ok(list_banned(cut_off, output)?);
    }

    let mut table = Table::new([
        Left("NODE"),
        Cut("ADDRESS"),
        Left("DIALLED BY"),
        Left("IN SYNC"),
        Left("COMPARED"),
        Right("RECEIVED"),
        Right("SENT"),
        Right("ANNOUNCED"),
        Right("REQUESTS"),
        Right("THROTTLED"),
        Right("STRIKES"),
        Cut("SOFTWARE"),
        Left("ROLE"),
    ]);
    for peer in peers {
        let in_sync = match peer.same_root {
            Some(true) => "yes",
            Some(false) => "no",
            None => "unknown",
        };
        table.row([
            peer.node.short(),
            peer.address.clone(),
            if peer.outbound { "us" } else { "them" }.to_owned(),
            in_sync.to_owned(),
            peer.reconciled_at.map_or_else(|| "not yet".to_owned(), moment),
            format!("{} ({})", number(peer.records_received), bytes(peer.bytes_received)),
            format!("{} ({})", number(peer.records_sent), bytes(peer.bytes_sent)),
            number(peer.announcements),
            number(peer.requests),
            number(peer.throttled.map_or(0, |throttled| throttled.count)),
            number(u64::from(peer.strikes)),
            peer.software.clone().unwrap_or_default(),
            roles.peer_roles.get(&peer.node.to_string()).cloned().unwrap_or_default(),
        ]);
    }

    output.table(&table)?;
    show_roles(roles, output);

    for peer in peers {
        let node = peer.node.short();
        if let Some(since) = peer.throttled.and_then(|throttled| throttled.since) {
            let since = moment(since);
            output.warning(&format!("{node} has been over its rate limit since {since}"));
        }
        if let Some(Strike { at, reason }) = peer.last_strikes.last() {
            let at = moment(*at);
            output.warning(&format!("{node} violated the protocol at {at}: {reason}"));
        }
    }
    Ok(list_banned(cut_off, output)?)
}

/// Lists the banned nodes, if there are any.
fn list_banned(cut_off: &[CutOff], output: &mut Output) -> io::Result<()> {
    if cut_off.is_empty() {
        return Ok(());
    }
    output.heading("Banned")?;
    let mut table = Table::new([Left("NODE"), Left("BANNED AT"), Cut("LAST STRIKE")]);
    for banned in cut_off {
        let reason = banned.strikes.last().map(|strike| strike.reason.clone());
        table.row([banned.node.short(), moment(banned.at), reason.unwrap_or_default()]);
    }
    output.table(&table)
}

/// Lists the address book.
fn show_known(list: &NodeList, output: &mut Output) -> Result<(), Error> {
    let nodes = &list.nodes;
    if nodes.is_empty() {
        output.say("no other node is known");
        output.suggest(CONNECT_HINT);
        return Ok(());
    }

    let mut table = Table::new([
        Left("NODE"),
        Cut("ADDRESSES"),
        Left("AGENCY"),
        Left("CONNECTED"),
        Left("LAST REACHED"),
        Left("NEXT RETRY"),
        Right("FAILURES"),
    ]);
    for node in nodes {
        let none = || "-".to_owned();
        table.row([
            node.node.short(),
            if node.addresses.is_empty() { none() } else { node.addresses.join(" ") },
            node.agency.map_or_else(none, |agency| agency.short()),
            if node.connected { "yes" } else { "no" }.to_owned(),
            node.reached_at.map_or_else(|| "never".to_owned(), moment),
            node.next_try_at.map_or_else(none, moment),
            number(u64::from(node.failures)),
        ]);
    }
    Ok(output.table(&table)?)
}
