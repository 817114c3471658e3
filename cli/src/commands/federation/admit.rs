//! `dela federation admit`: proposes or votes for one agency, or for many applicants at once.

use std::path::PathBuf;

use clap::Args;
use dela_protocol::api::{Admissions, MotionProgress, NewAdmissions, NewMotion};

use super::{MotionOptions, known_agencies, read_card, resolve_agency, resolve_among, show};
use crate::args::Global;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table};

/// Propose or vote for admitting agencies as members
///
/// If another seat has already proposed an agency, this votes for that motion. Verify each identity
/// first. A former member, or an agency whose card you pass with --card, is admitted on its own.
/// A card with a new name or key only replaces the old one: it ends no suspension or revocation.
#[derive(Debug, Args)]
pub(super) struct AdmitArgs {
    /// The agencies: their names, ids or id prefixes
    #[arg(value_name = "AGENCY", required_unless_present_any = ["card", "all"])]
    agency: Vec<String>,
    /// Admit every applicant that has not been refused, that you have not voted against, and
    /// that has no other agency's name or organisation number
    #[arg(long, conflicts_with_all = ["agency", "card"])]
    all: bool,
    /// Read the agency's card from this file (see `dela federation card`)
    #[arg(long, value_name = "FILE", conflicts_with = "agency")]
    card: Option<PathBuf>,
    #[command(flatten)]
    why: MotionOptions,
}

impl AdmitArgs {
    pub(super) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let admits_several = self.all || self.agency.len() > 1;
        if admits_several {
            self.admit_several(global, output)
        } else {
            self.admit_one(global, output)
        }
    }

    fn admit_one(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let card = self.card.as_deref().map(read_card).transpose()?;
        let agency = match self.agency.first() {
            Some(name) => Some(resolve_agency(&global.client(), name)?),
            None => None,
        };
        let motion = NewMotion::Admit { agency, card, reason: self.why.reason.clone() };
        self.why.propose(&motion, global, output)
    }

    fn admit_several(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.why.token, output);
        let known = known_agencies(&client)?;
        let mut request = NewAdmissions::default();
        for name in &self.agency {
            request.agencies.push(resolve_among(known.clone(), name)?);
        }
        request.all = self.all;
        request.reason.clone_from(&self.why.reason);

        if self.why.confirm.can_ask() {
            let dry_run = true;
            let preview = client.admit(&request, dry_run)?;
            let motions = &preview.value.motions;
            if motions.is_empty() {
                return output.json_or(&preview, show_admissions);
            }
            self.confirm_admissions(&preview.value, output)?;

            // Only the confirmed agencies are admitted, and not one that applies during the prompt.
            let confirmed = motions.iter().filter_map(|motion| motion.agency);
            request.agencies = confirmed.map(|agency| agency.to_string()).collect();
            request.all = false;
        }

        let dry_run = false;
        output.json_or(&client.admit(&request, dry_run)?, show_admissions)
    }

    fn confirm_admissions(&self, preview: &Admissions, output: &mut Output) -> Result<(), Error> {
        let proposals: Vec<String> =
            preview.motions.iter().map(|motion| show::describe_proposal(motion, output)).collect();
        for warning in &preview.warnings {
            output.warning(warning);
        }
        self.why.confirm.ask(&proposals, output)
    }
}

fn show_admissions(result: &Admissions, output: &mut Output) -> Result<(), Error> {
    for warning in &result.warnings {
        output.warning(warning);
    }
    if result.motions.is_empty() {
        output.say(if result.held_back.is_empty() {
            "no applicant is waiting"
        } else {
            "nobody was admitted"
        });
        return Ok(());
    }

    let mut table = Table::new([Left("MOTION"), Cut("NAME"), Cut("WAITING FOR")]);
    for motion in &result.motions {
        table.row([motion.id.short(), motion.name.clone(), show::awaited_seats(motion)]);
    }
    output.table(&table)?;

    let count =
        |progress| result.motions.iter().filter(|motion| motion.progress == progress).count();
    let passed = count(MotionProgress::Passed);
    let open = count(MotionProgress::Open);
    output.say(&format!("admitted: {passed}; waiting for other seats: {open}"));
    Ok(())
}
