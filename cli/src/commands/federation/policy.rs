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
        let agency = resolve_known_agency(&client, &self.agency)?;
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

        // The argument is the id prefix of any agency, or the name of a member.
        let id_prefix = self.agency.trim().to_lowercase();
        let is_hexadecimal = id_prefix.bytes().all(|byte| byte.is_ascii_hexdigit());
        let named_members =
            if is_hexadecimal { Vec::new() } else { matching_agencies(&client, &self.agency)? };
        let matches_argument = |id: &AgencyId| {
            let has_prefix = !id_prefix.is_empty() && id.to_string().starts_with(&id_prefix);
            has_prefix || named_members.iter().any(|(member, _)| member == id)
        };

        let match_count = policy.blocked.iter().filter(|id| matches_argument(id)).count();
        if match_count != 1 {
            let message = format!("{match_count} blocked agencies match {}", self.agency);
            return Err(Error::refused(message).hint("`dela federation policy` lists their ids"));
        }
        policy.blocked.retain(|id| !matches_argument(id));
        output.json_or(&client.set_policy(&policy)?, show)
    }
}

impl AllowArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let ids = self.agencies.iter().map(|name| resolve_known_agency(&client, name));
        let ids = ids.collect::<Result<Vec<_>, _>>()?;
        let allowed = (!self.all).then_some(ids);
        let policy = NodePolicy { allowed, ..client.policy()?.value };
        output.json_or(&client.set_policy(&policy)?, show)
    }
}

/// Resolves a full agency id, or the name or id prefix of an agency that the council or this node
/// knows.
fn resolve_known_agency(client: &Client, name: &str) -> Result<AgencyId, Error> {
    if let Ok(id) = name.trim().parse() {
        return Ok(id);
    }
    // The council's list comes first: two agencies may share a name, and the name must be reported
    // as ambiguous even if only one of them has records on this node.
    match matching_agencies(client, name)?.as_slice() {
        [] => lookup::resolve_agency_to_change(client, name),
        [(id, _)] => Ok(*id),
        several => Err(lookup::ambiguous_agency_error(name, several)),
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
