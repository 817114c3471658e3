//! The health check `records`, which names the records that the node knows it lacks.

use dela_protocol::api::{HealthCheck, HealthState};

use super::Localiser;
use crate::query::Index;

/// Returns a warning if there are any. It is no problem by itself, because the causes that a person
/// at this node can remedy have their own.
pub(crate) fn check(index: &Index, say: Localiser) -> Option<HealthCheck> {
    let message = match index.gap_message(&index.gaps()).transpose()? {
        Ok(sentence) => say.of(sentence.swedish, sentence.english),
        Err(error) => error.to_string(),
    };
    let hint = say.of(
        "Listor och summor märks som ofullständiga tills uppgifterna har kommit. Se `dela agencies`.",
        "Lists and sums are marked as incomplete until the records arrive. See `dela agencies`.",
    );
    Some(HealthCheck::new("records", HealthState::Warning, message, Some(hint)))
}
