//! Strict mode: rejects an import that has validation errors.
//!
//! Invariant: only [`check`](dela_catalogue::check) decides what is an error, so `dela check`
//! predicts exactly which imports are rejected. Validation runs before planning, so an import is
//! never partly applied.

use dela_catalogue::export::Profile;
use dela_protocol::api::{Finding, Severity};

use crate::publish::PublishError;

/// How many errors a rejection lists: enough to show the pattern on one screen. Its count includes
/// all of them.
const LISTED_MAX: usize = 10;

/// Fails with [`PublishError::Faulty`] if any finding is an error.
pub fn refuse_errors(findings: &[Finding], profile: Profile) -> Result<(), PublishError> {
    let errors = findings.iter().filter(|finding| finding.severity == Severity::Error);
    let listed: Vec<Finding> = errors.clone().take(LISTED_MAX).cloned().collect();
    if listed.is_empty() {
        return Ok(());
    }
    let errors = errors.count() as u64;
    Err(PublishError::Faulty { errors, profile, findings: listed })
}
