//! Problems with the agency's membership of its federation.

use dela_protocol::federation::Standing;

use super::Problem;
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "membership";

/// Returns a problem if the council has suspended or expelled the agency.
pub(crate) fn find(index: &Index, say: Localiser) -> Option<Problem> {
    let federation = index.live_federation();
    let (subject, cause) = match federation.member(&index.own())?.standing {
        Standing::Member | Standing::Resigned => return None,
        Standing::Suspended => (
            "suspended",
            say.of(
                "Federationens råd har stängt av organisationen, så nya och ändrade datamängder \
                 når inte de andra medlemmarna.",
                "The federation's council has suspended the agency, so new and changed datasets do \
                 not reach the other members.",
            ),
        ),
        Standing::Revoked { .. } => (
            "expelled",
            say.of(
                "Federationens råd har uteslutit organisationen.",
                "The federation's council has expelled the agency.",
            ),
        ),
    };
    let remedy = say.of(
        "Läs rådets skäl på sidan Federationen, och be rådet att anta er igen. Se även `dela \
         federation motions`.",
        "Read the council's reason on the Federation page, and ask the council to readmit you. See \
         also `dela federation motions`.",
    );
    Some(Problem::new(KIND, subject, cause, remedy).urgent())
}
