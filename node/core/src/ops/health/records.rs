//! The health check `records`, which names the records that the node knows it lacks.

use super::{Localiser, Observation};
use crate::ops::problems::Survey;
use crate::query::Index;

/// Adds advice if there are any. Nobody is notified, because the causes that a person
/// at this node can remedy have problems of their own.
pub(crate) fn observe(survey: &mut Survey, index: &Index, say: Localiser) {
    let message = match index.gap_message(&index.gaps()) {
        Ok(None) => return,
        Ok(Some(sentence)) => say.of(sentence.swedish, sentence.english),
        Err(error) => error.to_string(),
    };
    let hint = say.of(
        "Listor och summor märks som ofullständiga tills uppgifterna har kommit. Se `dela agencies`.",
        "Lists and sums are marked as incomplete until the records arrive. See `dela agencies`.",
    );
    survey.observe("records", Observation::Advice(message, hint));
}
