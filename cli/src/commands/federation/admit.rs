//! `dela federation admit`: proposes or votes for one agency, or for many applicants at once.

use std::path::PathBuf;

use clap::Args;
use dela_protocol::api::{Admissions, MotionProgress, NewAdmissions, NewMotion};

use super::{MotionOptions, known_agencies, read, resolve_agency, resolve_among, show};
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
        let reason = self.why.reason.clone();
        if !self.all && self.agency.len() < 2 {
            let card = self.card.as_deref().map(read).transpose()?;
            let agency = self.agency.first().map(|text| resolve_agency(&global.client(), text));
            let motion = NewMotion::Admit { agency: agency.transpose()?, card, reason };
            return self.why.propose(&motion, global, output);
        }

        let client = global.writing_client(&self.why.token, output);
        let known = known_agencies(&client)?;
        let mut new = NewAdmissions::default();
        let named = self.agency.iter().map(|text| resolve_among(known.clone(), text));
        new.agencies = named.collect::<Result<_, _>>()?;
        new.all = self.all;
        new.reason = reason;

        if self.why.confirm.can_ask() {
            let preview = client.admit(&new, true)?;
            let motions = &preview.value.motions;
            if motions.is_empty() {
                return output.json_or(&preview, show_admissions);
            }
            let lines: Vec<String> =
                motions.iter().map(|motion| show::proposal(motion, output)).collect();
            for warning in &preview.value.warnings {
                output.warning(warning);
            }
            self.why.confirm.ask(&lines, None, output)?;
            // An agency that applies during the prompt was not confirmed.
            new.agencies =
                motions.iter().filter_map(|motion| Some(motion.agency?.to_string())).collect();
            new.all = false;
        }

        output.json_or(&client.admit(&new, false)?, show_admissions)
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
        table.row([motion.id.short(), motion.name.clone(), show::awaited(motion)]);
    }
    output.table(&table)?;

    let count =
        |progress| result.motions.iter().filter(|motion| motion.progress == progress).count();
    let passed = count(MotionProgress::Passed);
    let open = count(MotionProgress::Open);
    output.say(&format!("admitted: {passed}; waiting for other seats: {open}"));
    Ok(())
}
