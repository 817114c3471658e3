//! The day on which each token with an expiry date was last presented, also after it has expired.
//!
//! Invariant: a token causes at most one successful write a day.

use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};

use dela_os::state_file::StateFile;
use dela_protocol::time::Timestamp;
use parking_lot::Mutex;

const FILE_NAME: &str = "token-use";
const LAST_USES: StateFile<BTreeMap<String, Timestamp>> = StateFile::declared(FILE_NAME);

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// The first use of each token on the last day, in UTC, on which it was used.
#[derive(Debug, Default)]
pub(super) struct TokenUse {
    /// The file, or `None` if nothing is stored, as in tests.
    file: Option<PathBuf>,
    state: Mutex<State>,
}

#[derive(Debug, Default)]
struct State {
    by_name: BTreeMap<String, Timestamp>,
    is_unsaved: bool,
}

impl TokenUse {
    /// Reads the uses. A damaged file is ignored, because the next use replaces it.
    pub(super) fn open(data: &Path) -> Self {
        let file = data.join(FILE_NAME);
        let by_name = LAST_USES.load(&file).unwrap_or_default();
        Self { file: Some(file), state: Mutex::new(State { by_name, is_unsaved: false }) }
    }

    pub(super) fn last(&self, name: &str) -> Option<Timestamp> {
        self.state.lock().by_name.get(name).copied()
    }

    /// Records a use. It is kept in memory even if the write fails, and the next use tries again.
    pub(super) fn record(&self, name: &str, now: Timestamp) -> io::Result<()> {
        let mut state = self.state.lock();
        let day = |at: &Timestamp| at.as_millis() / DAY_MILLIS;
        if state.by_name.get(name).map(day) != Some(day(&now)) {
            state.by_name.insert(name.to_owned(), now);
            state.is_unsaved = true;
        }
        self.save(&mut state)
    }

    /// Forgets the tokens that no longer exist, whose names may be given to new ones.
    pub(super) fn retain(&self, exists: impl Fn(&str) -> bool) -> io::Result<()> {
        let mut state = self.state.lock();
        let before = state.by_name.len();
        state.by_name.retain(|name, _| exists(name));
        state.is_unsaved |= state.by_name.len() < before;
        self.save(&mut state)
    }

    fn save(&self, state: &mut State) -> io::Result<()> {
        if state.is_unsaved
            && let Some(file) = &self.file
        {
            LAST_USES.write(file, &state.by_name)?;
            state.is_unsaved = false;
        }
        Ok(())
    }
}
