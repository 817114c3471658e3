//! `dela federation block`, `unblock`, `allow` and `policy`: this node's blocklist and allowlist of
//! agencies.

use clap::Args;
use dela_protocol::api::NodePolicy;
use dela_protocol::id::AgencyId;

use super::matching_agencies;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::lookup;
use crate::output::Output;

/// Show this node's blocklist and allowlist of agencies
#[derive(Debug, Args)]
pub(super) struct PolicyArgs {}

/// Block an agency on this node and delete its records here
///
/// This needs no vote, takes effect immediately and does not affect other nodes. If you unblock the
/// agency, the node fetches its records from peers again.
#[derive(Debug, Args)]
pub(super) struct BlockArgs {
    /// The agency: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Unblock an agency, so that this node accepts its records again
#[derive(Debug, Args)]
pub(super) struct UnblockArgs {
    /// The agency: its id or id prefix, or its name if it is a member
    #[arg(value_name = "AGENCY")]
    agency: String,
    #[command(flatten)]
    token: TokenArgs,
}

/// Accept records only from the given agencies (open federations only)
///
/// Replaces the previous allowlist. In a federation with a charter, the council decides on
/// membership instead.
#[derive(Debug, Args)]
pub(super) struct AllowArgs {
    /// The agencies to allow: ids, or names of agencies that this node knows
    #[arg(value_name = "AGENCY", required_unless_present = "all", conflicts_with = "all")]
    agencies: Vec<String>,
    /// Remove the allowlist and accept all agencies again
    #[arg(long)]
    all: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl BlockArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let agency = named(&client, &self.agency)?;
        let mut policy = client.policy()?.value;
        if !policy.blocked.contains(&agency) {
            policy.blocked.push(agency);
        }
        output.json_or(&client.set_policy(&policy)?, show)
    }
}

impl UnblockArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let mut policy = client.policy()?.value;
        let wanted = self.agency.trim().to_lowercase();
        let is_id = wanted.bytes().all(|byte| byte.is_ascii_hexdigit());
        let members = if is_id { Vec::new() } else { matching_agencies(&client, &self.agency)? };
        let is_meant = |id: &AgencyId| {
            (!wanted.is_empty() && id.to_string().starts_with(&wanted))
                || members.iter().any(|(member, _)| member == id)
        };
        match policy.blocked.iter().filter(|id| is_meant(id)).count() {
            1 => policy.blocked.retain(|id| !is_meant(id)),
            count => {
                let message = format!("{count} blocked agencies match {}", self.agency);
                return Err(
                    Error::refused(message).hint("`dela federation policy` lists their ids")
                );
            }
        }
        output.json_or(&client.set_policy(&policy)?, show)
    }
}

impl AllowArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let ids = self.agencies.iter().map(|name| named(&client, name));
        let ids = ids.collect::<Result<Vec<_>, _>>()?;
        let allowed = (!self.all).then_some(ids);
        let policy = NodePolicy { allowed, ..client.policy()?.value };
        output.json_or(&client.set_policy(&policy)?, show)
    }
}

/// Resolves a full agency id, or the name or id prefix of an agency that the council or this node
/// knows.
fn named(client: &Client, name: &str) -> Result<AgencyId, Error> {
    if let Ok(id) = name.trim().parse() {
        return Ok(id);
    }
    // The council's list comes first: two agencies may share a name, and the name must be reported
    // as ambiguous even if only one of them has records on this node.
    match matching_agencies(client, name)?.as_slice() {
        [] => lookup::agency_to_change(client, name),
        [(id, _)] => Ok(*id),
        several => Err(lookup::ambiguous_agency(name, several)),
    }
}

pub(super) fn show(policy: &NodePolicy, output: &mut Output) -> Result<(), Error> {
    let NodePolicy { blocked, allowed } = policy;
    if blocked.is_empty() && allowed.is_none() {
        return Ok(output.line("this node accepts every agency in its federation")?);
    }
    if let Some(allowed) = allowed {
        output.line("this node accepts only its own agency and these:")?;
        for agency in allowed {
            output.line(&agency.to_string())?;
        }
    }
    if !blocked.is_empty() {
        output.line("this node blocks:")?;
        for agency in blocked {
            output.line(&agency.to_string())?;
        }
    }
    Ok(())
}
