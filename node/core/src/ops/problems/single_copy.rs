//! The problems of keys and files that a dead disk would destroy. Staff may accept them, because the
//! node cannot see every copy, such as a snapshot of its machine.

use std::io;
use std::path::Path;

use dela_os::state_file::StateFile;
use dela_protocol::api::NodeProblem;
use dela_protocol::time::Timestamp;

use super::Problem;
use super::backup::KIND;
use crate::ops::backup::Destination;
use crate::ops::health::Localiser;

pub(super) const KEYS: &str = "single-copy-keys";
const FILES: &str = "single-copy-files";

const FILE_NAME: &str = "single-copy";

/// The subjects of the problems that staff have accepted.
const ACCEPTED: StateFile<Vec<String>> = StateFile::declared(FILE_NAME);

/// What the agency has that neither recovery keys nor replicas would bring back.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Exposed {
    pub(crate) keys: bool,
    pub(crate) editions: u64,
}

pub(crate) fn find(data: &Path, exposed: Exposed, now: Timestamp, say: Localiser) -> Vec<Problem> {
    if Destination::all(data, now).iter().any(Destination::survives_the_disk) {
        return Vec::new();
    }
    let accepted = ACCEPTED.load(&data.join(FILE_NAME)).unwrap_or_default();
    let is_open = |subject: &str| !accepted.iter().any(|known| known == subject);
    let commands = say.of(
        "Kör `delad backup MAPP` till en annan disk, eller `dela doctor --accept-single-copy`.",
        "Run `delad backup FOLDER` to another disk, or `dela doctor --accept-single-copy`.",
    );

    let mut found = Vec::new();
    if exposed.keys && is_open(KEYS) {
        let cause = say.of(
            "Organisationens nycklar finns bara på den här maskinen. Om disken går sönder kan ni \
             aldrig mer ändra eller dra tillbaka det ni har publicerat.",
            "The agency's keys exist only on this machine. If its disk fails, you can never again \
             change or withdraw what you have published.",
        );
        let remedy = say.of(
            format!("Hämta en återställningsnyckel, eller be IT om säkerhetskopior. {commands}"),
            format!("Get a recovery key, or ask the operator for backups. {commands}"),
        );
        found.push(Problem::new(KIND, KEYS, cause, remedy));
    }
    if exposed.editions > 0 && is_open(FILES) {
        let cause = say.of(
            "Några av organisationens filer finns bara på den här maskinen. Om disken går sönder \
             är de borta.",
            "Some of the agency's files exist only on this machine. If its disk fails, they are \
             lost.",
        );
        let remedy = say.of(
            format!("Be IT om säkerhetskopior, eller gå med i ett nätverk. {commands}"),
            format!("Ask the operator for backups, or join a federation. {commands}"),
        );
        found.push(Problem::new(KIND, FILES, cause, remedy));
    }
    found
}

/// Returns whether staff can end a problem by accepting it.
pub fn is_acceptable(problem: &NodeProblem) -> bool {
    subject_of(problem).is_some()
}

fn subject_of(problem: &NodeProblem) -> Option<&'static str> {
    [KEYS, FILES].into_iter().find(|subject| problem.id == super::id_of(KIND, subject))
}

/// Records that staff accept these problems for good.
pub(crate) fn accept(data: &Path, problems: &[NodeProblem]) -> io::Result<()> {
    let path = data.join(FILE_NAME);
    let mut accepted = ACCEPTED.load(&path).unwrap_or_default();
    accepted.extend(problems.iter().filter_map(subject_of).map(str::to_owned));
    ACCEPTED.write(&path, &accepted)
}
