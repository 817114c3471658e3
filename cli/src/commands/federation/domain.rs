//! `dela federation domain`: verifies that an agency controls the domain it claims.

use clap::Args;
use dela_protocol::api::{DomainAnswer, DomainOutcome, DomainProof};

use super::resolve_agency;
use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::Output;

/// Verify that an agency controls the domain it claims
///
/// The node fetches `/.well-known/dela.json` from the domain over HTTPS and looks up the DNS TXT
/// record `_dela.DOMAIN`; either proof is enough. The result is shown with its date, and has no
/// automatic effect on membership. Without AGENCY, prints the proof to publish on your own agency's
/// domain.
#[derive(Debug, Args)]
pub(super) struct DomainArgs {
    /// The agency to verify: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl DomainArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let Some(agency) = self.agency else {
            return output.json_or(&global.client().domain_proof()?, show_proof);
        };
        let agency = resolve_agency(&global.client(), &agency)?;
        let answer = global.writing_client(&self.token, output).check_domain(&agency)?;
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        let check = answer.value;

        // An outcome that this version does not know may be a confirmation, so it rules out a denial.
        let unknown_web = output.unknown_variant(&check.web, "outcome");
        let unknown_dns = output.unknown_variant(&check.dns, "outcome");
        if check.holds() {
            output.done(&format!("{} confirms that it belongs to the agency", check.domain))?;
        } else if unknown_web.is_none() && unknown_dns.is_none() {
            output.line(&format!(
                "{} does not confirm that it belongs to the agency",
                check.domain
            ))?;
        }
        output.field("web", unknown_web.as_deref().unwrap_or(outcome_text(&check.web)))?;
        output.field("dns", unknown_dns.as_deref().unwrap_or(outcome_text(&check.dns)))?;
        Ok(output.field("checked", &check.at.to_string())?)
    }
}

fn outcome_text(answer: &DomainAnswer) -> &str {
    match answer.outcome {
        DomainOutcome::Confirmed => "confirmed",
        _ => &answer.detail,
    }
}

/// Prints the proof that this node's agency must publish on its domain.
fn show_proof(proof: &DomainProof, output: &mut Output) -> Result<(), Error> {
    let agency = proof.agencies.first().cloned().unwrap_or_default();
    output.line("publish either of these on your agency's domain:")?;
    output.field("web", "https://DOMAIN/.well-known/dela.json")?;
    output.line(&format!("{{\"agencies\": [\"{agency}\"]}}"))?;
    output.field("dns", "_dela.DOMAIN, TXT")?;
    output.line(&proof.text)?;
    output.suggest("seats that vote automatically for expected members accept only the web proof");
    Ok(())
}
