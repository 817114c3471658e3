//! The health check `links`, which reports PxWeb version 1 links that have stopped working.

use super::{Localiser, Observation};
use crate::links::Links;
use crate::ops::problems::Survey;

/// Adds a problem if there are such links. A recent failure without a successor is not reported,
/// because it may be an ordinary outage.
pub(crate) fn observe(survey: &mut Survey, links: &Links, say: Localiser) {
    let mut closed = links.closed();
    closed.retain(|link| link.is_gone || link.successor.is_some());
    let broken = closed.len();
    let replaceable = closed.iter().filter(|link| link.successor.is_some()).count();

    let text = say.of(
        format!(
            "Länkar till PxWeb version 1 som inte fungerar: {broken}. Det finns förslag på en länk i \
             version 2 för {replaceable} av dem."
        ),
        format!(
            "PxWeb version 1 links that do not work: {broken}. A version 2 URL is suggested for {replaceable} \
             of them."
        ),
    );
    let hint = say.of(
        "Se förslagen med `dela links` eller på sidan Länkar, och byt adresserna i katalogen.",
        "See the suggestions with `dela links` or on the Links page, and replace the URLs in your \
         catalogue.",
    );
    if broken > 0 {
        survey.observe("links", Observation::Warning(text, hint));
    }
}
