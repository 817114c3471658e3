//! Problems with damaged files in the data folder.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

use dela_catalogue::language::words;
use dela_os::data_folder::OnDamage;
use dela_os::data_folder::damage::{self, DAMAGED, Damage};
use parking_lot::Mutex;
use tokio_util::sync::CancellationToken;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::storage::own_files::Depth;
use crate::tasks::{Backoff, Work};

pub(crate) const KIND: &str = "state";

/// How often metrics and notifications read all state files again. There may be thousands.
pub(super) const SCAN_EVERY: Duration = Duration::from_secs(5 * 60);

/// How often the editions in the trash and those that are held are hashed, as shared files are.
const HASH_EVERY: Duration = Duration::from_secs(24 * 60 * 60);

static VERIFICATION: Work = Work {
    id: "verification",
    what: words("kontrollera filerna i papperskorgen", "verify the files in the trash"),
    backoff: Backoff::new(Duration::from_secs(60), Duration::from_secs(60 * 60)),
};

/// The latest findings of damage. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct DamageCheck {
    state: Arc<Mutex<Option<Scan>>>,
    editions: Arc<Mutex<Vec<Damage>>>,
}

#[derive(Debug)]
struct Scan {
    at: Instant,
    found: Vec<Damage>,
}

impl DamageCheck {
    /// Hashes the editions that no other service verifies, daily until `stop` is cancelled.
    pub async fn follow(self, data: PathBuf, stop: CancellationToken) {
        let token = stop.clone();
        let step = move || -> std::io::Result<Duration> {
            let editions =
                damage::editions(&data)?.into_iter().take_while(|_| !token.is_cancelled());
            let found = editions.filter_map(|(path, entry)| damage::examine(&data, path, entry));
            let found = found.collect();
            *self.editions.lock() = found;
            Ok(HASH_EVERY)
        };
        VERIFICATION.repeat(&stop, step).await;
    }

    /// Returns the damage. Between scans only the known findings are checked, so that a repair
    /// ends its problem at once.
    fn current(&self, data: &Path, depth: Depth) -> Vec<Damage> {
        let still_damaged = |known: Vec<Damage>| -> Vec<Damage> {
            known
                .into_iter()
                .filter_map(|known| damage::examine(data, known.path, known.declaration))
                .collect()
        };

        // Between scans only the known findings are checked, so that a repair ends its problem at once.
        let mut last_scan = self.state.lock();
        let scan = match last_scan.take() {
            Some(scan) if depth == Depth::Quick && scan.at.elapsed() < SCAN_EVERY => {
                Scan { at: scan.at, found: still_damaged(scan.found) }
            }
            _ => Scan { at: Instant::now(), found: damage::find(data) },
        };
        let scan = last_scan.insert(scan);

        let mut editions = self.editions.lock();
        editions.retain(|known| data.join(&known.path).exists());
        if depth == Depth::Thorough {
            *editions = still_damaged(std::mem::take(&mut *editions));
        }
        [scan.found.as_slice(), &editions].concat()
    }

    /// Returns a problem for each damaged file and each unwritable folder.
    pub(crate) fn find(&self, data: &Path, depth: Depth, say: Localiser) -> Vec<Problem> {
        let damaged = self.current(data, depth).into_iter().map(|damage| problem(damage, say));
        let folders = damage::unwritable_folders(data).into_iter();
        damaged.chain(folders.map(|(folder, error)| unwritable(&folder, &error, say))).collect()
    }
}

fn unwritable(folder: &Path, error: &std::io::Error, say: Localiser) -> Problem {
    let name = quoted(&folder.file_name().unwrap_or(folder.as_os_str()).to_string_lossy());
    let cause = say.of(
        format!("Webbplatsen kan inte spara eller ta bort filer i mappen {name}."),
        format!("The node cannot save or delete files in its folder {name}."),
    );
    let remedy = say.of(
        "Be IT att kontrollera mappens ägare och rättigheter, och att disken är monterad och skrivbar.",
        "Ask the operator to check the folder's owner and permissions, and that its disk is \
         mounted and writable.",
    );
    let problem = Problem::new(KIND, &format!("unwritable-{name}"), cause, remedy);
    problem.urgent().with_detail(format!("{}: {error}", folder.display()))
}

fn problem(damage: Damage, say: Localiser) -> Problem {
    let name = quoted(&damage.path.to_string_lossy());
    let (is_urgent, effect) = match damage.declaration.on_damage {
        OnDamage::Report { is_urgent, swedish_loss } => {
            (is_urgent, say.of(swedish_loss, damage.declaration.loss))
        }
        OnDamage::Refuse | OnDamage::Rebuild => {
            (true, say.of("Webbplatsen kan inte starta om.", "The node cannot start again."))
        }
    };
    let cause = say.of(
        format!("Filen {name} i webbplatsens datamapp är skadad eller går inte att läsa."),
        format!("The file {name} in the node's data folder is damaged or unreadable."),
    );
    let repair = if damage.error.is_some() {
        say.of(
            format!("IT kan rätta rättigheterna för `{name}`, hämta filen ur en säkerhetskopia eller ta bort den."),
            format!("The operator can correct the permissions of `{name}`, copy it from a backup, or delete it."),
        )
    } else {
        say.of(
            format!("IT kan hämta filen ur en säkerhetskopia och starta om webbplatsen. Ta till sist bort `{name}{DAMAGED}`."),
            format!("The operator can copy the file from a backup and restart the node. Finally, delete `{name}{DAMAGED}`."),
        )
    };
    let problem = Problem::new(KIND, &name, cause, format!("{effect} {repair}"));
    problem.urgent_if(is_urgent).with_detail(damage.error)
}
