//! Problems with the agency's membership of its federation.

use std::path::Path;
use std::time::Duration;

use dela_protocol::federation::Standing;

use super::{Problem, Survey};
use crate::membership::moving::INCOMPLETE;
use crate::ops::health::Localiser;
use crate::query::Index;

pub(crate) const KIND: &str = "membership";

/// How long a member may be without peers. Maintenance of a hub or a firewall takes less.
const ISOLATED_MAX: Duration = Duration::from_secs(60 * 60);

/// Returns a problem if the council has suspended or expelled the agency.
pub(crate) fn find(index: &Index, say: Localiser) -> Option<Problem> {
    let federation = index.live_federation();
    let (subject, cause) = match federation.member(&index.own())?.standing {
        Standing::Member | Standing::Resigned => return None,
        Standing::Suspended => (
            "suspended",
            say.of(
                "Nätverkets råd har stängt av organisationen, så nya och ändrade datamängder \
                 når inte de andra medlemmarna.",
                "The federation's council has suspended the agency, so new and changed datasets do \
                 not reach the other members.",
            ),
        ),
        Standing::Revoked { .. } => (
            "expelled",
            say.of(
                "Nätverkets råd har uteslutit organisationen.",
                "The federation's council has expelled the agency.",
            ),
        ),
    };
    let remedy = say.of(
        "Läs rådets skäl på sidan Nätverket, och be rådet att anta er igen. Se även `dela \
         federation motions`.",
        "Read the council's reason on the Federation page, and ask the council to readmit you. See \
         also `dela federation motions`.",
    );
    Some(Problem::new(KIND, subject, cause, remedy).urgent())
}

/// Adds a problem if the node has long been without peers.
pub(crate) fn survey_isolation(index: &Index, survey: &mut Survey, say: Localiser) {
    const SUBJECT: &str = "isolated";
    let Some(isolated_for) = index.isolated_for() else { return };
    if isolated_for < ISOLATED_MAX {
        survey.unchecked.push(format!("{KIND}-{SUBJECT}"));
        return;
    }
    let cause = say.of(
        "Webbplatsen har inte nått någon annan medlem på över en timme, så ändringar och \
         borttagningar kommer varken ut eller in.",
        "The node has reached no other member for over an hour, so changes and removals are \
         neither sent nor received.",
    );
    let remedy = say.of(
        "Be IT att kontrollera brandvägg och proxy, eller be en medlem om en ny inbjudan. Se \
         `dela peers`.",
        "Ask the operator to check the firewall and the proxy, or ask a member for a new \
         invitation. See `dela peers`.",
    );
    survey.found.push(Problem::new(KIND, SUBJECT, cause, remedy));
}

/// Returns a problem if a move has left some of the agency's records behind.
pub(crate) fn incomplete_move(data: &Path, say: Localiser) -> Option<Problem> {
    let cause = say.of(
        "Webbplatsen hade inte hela organisationens katalog när den bytte nätverk, så \
         datamängder kan saknas.",
        "The node did not have the agency's whole catalogue when it moved to another federation, \
         so datasets may be missing.",
    );
    let remedy = say.of(
        format!("Publicera dem igen. Filerna ligger i papperskorgen. Ta sedan bort `{INCOMPLETE}` ur datamappen."),
        format!("Publish them again. Their files are in the trash. Then delete `{INCOMPLETE}` in the data folder."),
    );
    data.join(INCOMPLETE)
        .exists()
        .then(|| Problem::new(KIND, "incomplete-move", cause, remedy).urgent())
}
