//! Federation membership: the federation that a data folder belongs to, and the cards, charters and
//! invitations with which agencies found a federation, invite others and apply.
//!
//! Invariant: an agency's signatures are valid in one federation only, so a data folder belongs to
//! exactly one. Changing a setting never moves the folder to another federation; that takes an
//! explicit command ([`moving`]).

use std::path::{Path, PathBuf};
use std::{fs, io};

use dela_os::atomic_file::unless_missing;
use dela_os::state_file::Encoding;
use dela_p2p::NetworkError;
use dela_protocol::federation::Federation;
use dela_protocol::federation::card::CardError;
use dela_protocol::federation::charter::CharterError;
use dela_protocol::id::FederationId;
use dela_store::StoreError;

mod card;
mod founding;
mod invitation;
pub mod moving;
mod pasted;

pub use card::{CardTexts, card_from_text, card_to_text};
pub use founding::{Founding, REVIEWED_AFTER};
pub use invitation::{Invitation, InvitationError, PEERS_MAX as INVITED_TO_MAX, Reach};

/// The file that names a data folder's federation on its first line, and bootstrap peers on the
/// others.
const FILE_NAME: &str = "federation";

/// Why a data folder cannot join, found or start in a federation.
#[derive(Debug, thiserror::Error)]
pub enum MembershipError {
    /// The `federation` setting differs from the data folder's federation.
    #[error(
        "the data folder {folder} belongs to the federation {begun}, but `federation` is set to \
         {asked}: remove the setting, or use another folder"
    )]
    Elsewhere {
        /// The folder.
        folder: PathBuf,
        /// Its federation.
        begun: String,
        /// The federation in the setting.
        asked: String,
    },
    /// A file cannot be read or written.
    #[error("{path}: {source}")]
    File {
        /// The file.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// Peers are configured, but no federation is.
    #[error(
        "peers are configured, but their federation is not: run `delad join INVITATION` with an \
         invitation from `dela federation invite` on one of them, or pass --federation"
    )]
    PeersOfWhat,
    /// A text is not an agency card.
    #[error(
        "{found} is not an agency card: a card begins with dela-card:, and `delad card` prints one"
    )]
    NoCard {
        /// The beginning of the text.
        found: String,
    },
    /// A card is invalid.
    #[error("{0}")]
    Card(#[from] CardError),
    /// A text is not an invitation.
    #[error(
        "{found} is not an invitation: an invitation begins with dela:, and `dela federation \
         invite` prints one"
    )]
    NoInvitation {
        /// The beginning of the text.
        found: String,
    },
    /// An address in an invitation cannot be dialled.
    #[error("invalid invitation: {0}")]
    Address(#[from] NetworkError),
    /// The first charter is invalid.
    #[error(transparent)]
    Charter(#[from] CharterError),
    /// The store failed.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The invitation is truncated.
    #[error(
        "the federation id in this invitation has {digits} digits instead of 64: the invitation \
         was truncated, so ask the sender for the whole line"
    )]
    CutInvitation {
        /// The number of digits that remain of the id.
        digits: usize,
    },
    /// The data folder already belongs to that federation.
    #[error("this node already belongs to {0}")]
    There(Membership),
    /// The agency's records from this earlier federation have not been republished yet.
    #[error(
        "the agency's records from {0} have not been republished here yet and would be left \
         behind: run `dela status` to see why, or return to {0}"
    )]
    Carrying(Membership),
    /// The `federation` setting prevents the move.
    #[error(
        "the setting `federation` is {0}, which would prevent the node from starting in another \
         federation: remove it from delad.toml, the environment and the delad command line"
    )]
    Set(String),
}

/// Which federation a node takes part in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Membership {
    /// An open one, by its name.
    Open(String),
    /// One with a charter.
    Chartered(FederationId),
}

impl Membership {
    /// Reads a setting: 64 hexadecimal digits are the id of a federation with a
    /// charter, anything else the name of an open one.
    pub fn parse(setting: &str) -> Self {
        setting.parse().map_or_else(|_| Self::Open(setting.to_owned()), Self::Chartered)
    }

    /// Returns its id.
    pub fn id(&self) -> FederationId {
        match self {
            Self::Open(name) => FederationId::open(name),
            Self::Chartered(id) => *id,
        }
    }

    /// Returns the federation's initial state, before any acts are known.
    pub fn federation(&self) -> Federation {
        match self {
            Self::Open(_) => Federation::open(self.id()),
            Self::Chartered(id) => Federation::chartered(*id),
        }
    }
}

impl core::fmt::Display for Membership {
    fn fmt(&self, f: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        match self {
            Self::Open(name) => f.write_str(name),
            Self::Chartered(id) => write!(f, "{id}"),
        }
    }
}

/// The federation that a data folder belongs to.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CurrentFederation {
    /// The federation.
    pub federation: Membership,
    /// The multiaddresses from invitations, which are dialled in addition to the configured peers.
    pub peers: Vec<String>,
}

impl CurrentFederation {
    /// Returns a federation without bootstrap peers.
    pub fn new(federation: Membership) -> Self {
        Self { federation, peers: Vec::new() }
    }

    /// Returns a data folder's federation, and records the one in `setting` at the first start.
    /// Returns `None` if there is neither, so that the node founds its own.
    pub fn settled(
        folder: &Path,
        setting: Option<&str>,
        has_peers: bool,
    ) -> Result<Option<Self>, MembershipError> {
        let recorded = Self::of(folder)?;
        let is_first_start = recorded.is_none();
        let home = Self::choose(folder, recorded, setting, has_peers)?;
        if is_first_start && let Some(begun) = &home {
            begun.note(folder)?;
        }
        Ok(home)
    }

    /// Fails as [`Self::settled`] would at the next start, after any scheduled move. It writes
    /// nothing.
    #[doc(hidden)]
    pub fn check(
        folder: &Path,
        setting: Option<&str>,
        has_peers: bool,
    ) -> Result<(), MembershipError> {
        if setting.is_none() && !has_peers {
            return Ok(());
        }
        let next = match moving::destination(folder)? {
            Some(destination) => Some(destination),
            None => Self::of(folder)?,
        };
        Self::choose(folder, next, setting, has_peers).map(drop)
    }

    /// Returns the recorded federation, or else the one in the setting. Fails if the two differ, or
    /// if there are peers but no federation.
    fn choose(
        folder: &Path,
        recorded: Option<Self>,
        setting: Option<&str>,
        has_peers: bool,
    ) -> Result<Option<Self>, MembershipError> {
        let asked = setting.map(Membership::parse);
        let Some(home) = recorded else {
            if asked.is_none() && has_peers {
                return Err(MembershipError::PeersOfWhat);
            }
            return Ok(asked.map(Self::new));
        };
        match asked {
            Some(asked) if asked != home.federation => Err(MembershipError::Elsewhere {
                folder: folder.to_owned(),
                begun: home.federation.to_string(),
                asked: asked.to_string(),
            }),
            Some(_) | None => Ok(Some(home)),
        }
    }

    /// Reads a data folder's federation, if it has one.
    pub fn of(folder: &Path) -> Result<Option<Self>, MembershipError> {
        Self::read(&folder.join(FILE_NAME))
    }

    /// Records this as a data folder's federation.
    pub fn note(&self, folder: &Path) -> Result<(), MembershipError> {
        self.write(&folder.join(FILE_NAME))
    }

    fn read(path: &Path) -> Result<Option<Self>, MembershipError> {
        let Some(bytes) = unless_missing(fs::read(path)).map_err(file_error(path))? else {
            return Ok(None);
        };
        // A truncated id would pass for the name of an open federation.
        if let Err(error) = Encoding::Lines.verify(&bytes) {
            let remedy = "restore it from a backup, or remove it and join the federation again";
            return Err(file_error(path)(io::Error::new(
                io::ErrorKind::InvalidData,
                format!("{error}; {remedy}"),
            )));
        }
        let text = String::from_utf8_lossy(&bytes);
        let mut lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
        let federation = Membership::parse(lines.next().unwrap_or_default());
        Ok(Some(Self { federation, peers: lines.map(str::to_owned).collect() }))
    }

    fn write(&self, path: &Path) -> Result<(), MembershipError> {
        let lines = core::iter::once(self.federation.to_string()).chain(self.peers.clone());
        let text: String = lines.map(|line| line + "\n").collect();
        dela_os::atomic_file::replace(path, text.as_bytes()).map_err(file_error(path))
    }
}

fn file_error(path: &Path) -> impl FnOnce(io::Error) -> MembershipError {
    move |source| MembershipError::File { path: path.to_owned(), source }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn open_federation(name: &str) -> CurrentFederation {
        CurrentFederation::new(Membership::Open(name.to_owned()))
    }

    const WITH_PEERS: bool = true;
    const WITHOUT_PEERS: bool = false;

    /// Returns whether a node with this `federation` setting would start in the folder.
    fn would_start(folder: &tempfile::TempDir, setting: Option<&str>, has_peers: bool) -> bool {
        CurrentFederation::check(folder.path(), setting, has_peers).is_ok()
    }

    #[test]
    fn a_folder_stays_in_its_first_federation() {
        let folder = tempfile::tempdir().unwrap();
        let start_with_setting =
            |setting| CurrentFederation::settled(folder.path(), setting, WITHOUT_PEERS);

        let unconfigured = start_with_setting(None).unwrap();
        assert_eq!(unconfigured, None, "it founds a federation of its own");

        let configured = start_with_setting(Some("prov")).unwrap();
        assert_eq!(configured, Some(open_federation("prov")));

        let remembered = start_with_setting(None).unwrap();
        assert_eq!(remembered, Some(open_federation("prov")));

        let error = start_with_setting(Some("annan")).unwrap_err().to_string();
        assert!(error.contains("prov"), "{error}");
        assert!(error.contains("annan"), "{error}");
    }

    #[test]
    fn checking_a_new_folder_records_no_federation() {
        let folder = tempfile::tempdir().unwrap();

        assert!(would_start(&folder, Some("annan"), WITH_PEERS));
        assert!(!would_start(&folder, None, WITH_PEERS));
        assert_eq!(CurrentFederation::of(folder.path()).unwrap(), None);
    }

    #[test]
    fn a_check_compares_the_setting_with_the_recorded_federation() {
        let folder = tempfile::tempdir().unwrap();
        open_federation("prov").note(folder.path()).unwrap();

        assert!(would_start(&folder, Some("prov"), WITHOUT_PEERS));
        assert!(would_start(&folder, None, WITH_PEERS));
        assert!(!would_start(&folder, Some("annan"), WITHOUT_PEERS));
    }

    #[test]
    fn a_check_foresees_a_scheduled_move() {
        let folder = tempfile::tempdir().unwrap();
        open_federation("prov").note(folder.path()).unwrap();

        moving::ask(folder.path(), None, &open_federation("annan")).unwrap();

        assert!(would_start(&folder, Some("annan"), WITHOUT_PEERS));
        assert!(!would_start(&folder, Some("prov"), WITHOUT_PEERS));
    }

    #[test]
    fn peers_without_a_federation_are_an_error() {
        let folder = tempfile::tempdir().unwrap();
        let error =
            CurrentFederation::settled(folder.path(), None, WITH_PEERS).unwrap_err().to_string();
        assert!(error.contains("delad join"), "{error}");
        assert!(CurrentFederation::settled(folder.path(), Some("prov"), WITH_PEERS).is_ok());
    }

    #[test]
    fn bootstrap_peers_are_stored_with_the_federation() {
        let folder = tempfile::tempdir().unwrap();
        let peers = vec!["/ip4/192.0.2.7/tcp/4801".to_owned()];
        let home = CurrentFederation { federation: Membership::parse("prov två"), peers };
        home.note(folder.path()).unwrap();
        assert_eq!(CurrentFederation::of(folder.path()).unwrap(), Some(home));
    }

    #[test]
    fn an_id_is_a_federation_with_a_charter_and_a_name_an_open_one() {
        let id = FederationId::from_bytes([7; 32]);
        assert_eq!(Membership::parse(&id.to_string()), Membership::Chartered(id));
        assert!(Membership::parse(&id.to_string()).federation().charter().is_none());
        assert!(!Membership::parse(&id.to_string()).federation().is_open());
        assert!(Membership::parse("prov").federation().is_open());
    }
}
