//! The flag that the data folder has gone back in time, by a restore or to a snapshot.
//!
//! Staff may since have paused a job or revoked a token. So everything that acts on its own waits
//! until a person releases it or clears the flag, and each named token stays disabled until it is
//! enabled by name. They may also have taken files down, so those can be withheld.
//!
//! Invariant: if the flag cannot be read, everything waits.

use std::collections::BTreeSet;
use std::path::Path;
use std::sync::{Mutex, PoisonError};
use std::{fs, io};

use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use super::damage::DAMAGED;
use super::{Backup, REGISTRY, TOKENS};
use crate::atomic_file::unless_missing;
use crate::clock::now;
use crate::disk;
use crate::state_file::{self, StateFile};

const NAME: &str = "went-back";
const FILE: StateFile<WentBack> = StateFile::declared(NAME);

/// The suffix of the empty file that release 0.4.0 put beside each name that waits.
pub const OLD_MARKER: &str = ".waiting";

/// Held while the file is read, changed and written.
static CHANGING: Mutex<()> = Mutex::new(());

/// The state of the flag.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct WentBack {
    /// When the flag was set, unless it has been cleared.
    pub since: Option<Timestamp>,
    /// The time of the backup that was restored, if that is how it went back.
    pub restored_to: Option<Timestamp>,
    /// The names in the data folder that wait, such as `jobs/7c1e40b2`.
    pub waiting: BTreeSet<String>,
    /// The names of the tokens that are disabled.
    pub disabled_tokens: BTreeSet<String>,
    /// Whether peers have returned records that a thief of a retired key could have signed.
    #[serde(default)]
    pub is_signed_by_retired_key: bool,
    /// Whether the agency's files are not served, because the node may lack some of their removals.
    #[serde(default)]
    pub withholds_files: bool,
}

impl WentBack {
    /// Reads the flag of a data folder.
    pub fn read(data: &Path) -> io::Result<Self> {
        Ok(FILE.read(&data.join(NAME))?.present().unwrap_or_default())
    }

    /// Returns how many names wait in a folder, such as `jobs`, or whether that name itself does.
    pub fn count(&self, top: &str) -> usize {
        self.waiting.iter().filter(|name| Path::new(name).starts_with(top)).count()
    }
}

/// Changes the flag, and returns whether it now holds back more.
fn change(data: &Path, change: impl FnOnce(&mut WentBack)) -> io::Result<bool> {
    let _changing = CHANGING.lock().unwrap_or_else(PoisonError::into_inner);
    let path = data.join(NAME);
    let before = WentBack::read(data)?;
    let mut after = before.clone();
    change(&mut after);

    let has_changed = after != before;
    if has_changed && after == WentBack::default() {
        state_file::remove(&path)?;
    } else if has_changed {
        disk::with_reserve(data, || FILE.write(&path, &after))?;
    }

    let has_more_waiting = !after.waiting.is_subset(&before.waiting);
    let has_more_disabled = !after.disabled_tokens.is_subset(&before.disabled_tokens);
    Ok(has_more_waiting || has_more_disabled)
}

/// Returns the names that act on their own, and the old markers beside them.
fn unattended_work_and_markers(data: &Path) -> io::Result<(Vec<String>, Vec<String>)> {
    let mut names = Vec::new();
    for entry in REGISTRY.iter().filter(|entry| entry.backup == Backup::Waits) {
        names.extend(entry.paths(data)?.iter().map(|path| path.to_string_lossy().into_owned()));
    }
    names.retain(|name| !name.ends_with(DAMAGED));
    Ok(names.into_iter().partition(|name| !name.ends_with(OLD_MARKER)))
}

/// Returns the names of the named tokens.
pub fn token_names(data: &Path) -> io::Result<Vec<String>> {
    #[derive(Deserialize)]
    struct Token {
        name: String,
    }
    let Some(bytes) = unless_missing(fs::read(data.join(TOKENS)))? else { return Ok(Vec::new()) };
    Ok(serde_json::from_slice::<Vec<Token>>(&bytes)?.into_iter().map(|token| token.name).collect())
}

/// Sets the flag. Returns whether anything waits or is disabled that was not before.
pub fn set(data: &Path, restored_to: Option<Timestamp>) -> io::Result<bool> {
    let (unattended_work, _) = unattended_work_and_markers(data)?;
    let tokens = token_names(data)?;
    if WentBack::read(data)?.since.is_none() {
        // A one-time link that was used or revoked since would work again.
        unless_missing(fs::remove_dir_all(data.join("sign-in-links")))?;
    }
    change(data, |flag| {
        flag.since = flag.since.or_else(|| Some(now()));
        flag.restored_to = restored_to.or(flag.restored_to);
        flag.waiting.extend(unattended_work);
        flag.disabled_tokens.extend(tokens);
    })
}

/// Stops or resumes the serving of the agency's files.
pub fn withhold_files(data: &Path, withholds: bool) -> io::Result<()> {
    change(data, |flag| flag.withholds_files = withholds).map(drop)
}

/// Records that a retired key signed what peers have returned. This holds nothing more back.
pub fn note_retired_key(data: &Path) -> io::Result<()> {
    let noted = change(data, |flag| {
        flag.since = flag.since.or_else(|| Some(now()));
        flag.is_signed_by_retired_key = true;
    });
    noted.map(drop)
}

/// Replaces the markers of release 0.4.0 with the flag.
pub fn migrate(data: &Path) -> io::Result<()> {
    let (unattended_work, markers) = unattended_work_and_markers(data)?;
    let is_marked = |name: &String| markers.contains(&format!("{name}{OLD_MARKER}"));
    let marked: Vec<String> =
        unattended_work.iter().filter(|name| is_marked(name)).cloned().collect();
    if !marked.is_empty() {
        change(data, |flag| {
            flag.since = flag.since.or_else(|| Some(now()));
            flag.waiting.extend(marked);
        })?;
    }
    markers.iter().try_for_each(|marker| state_file::remove(&data.join(marker)))
}

/// Returns whether a name in the data folder waits for a person.
pub fn waits(data: &Path, name: &str) -> bool {
    WentBack::read(data).map_or(true, |flag| flag.waiting.contains(name))
}

/// Records that a person has resumed or removed one name.
pub fn release(data: &Path, name: &str) -> io::Result<()> {
    change(data, |flag| flag.waiting.retain(|waiting| waiting != name)).map(drop)
}

/// Records that a person has enabled or revoked a token.
pub fn release_token(data: &Path, name: &str) -> io::Result<()> {
    change(data, |flag| flag.disabled_tokens.retain(|disabled| disabled != name)).map(drop)
}

/// Clears the flag. The tokens stay disabled.
pub fn clear(data: &Path) -> io::Result<()> {
    let cleared = change(data, |flag| {
        flag.since = None;
        flag.restored_to = None;
        flag.waiting.clear();
        flag.is_signed_by_retired_key = false;
        flag.withholds_files = false;
    });
    cleared.map(drop)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Creates these files. Each has a content that makes [`TOKENS`] list the token "script".
    fn folder_with(names: &[&str]) -> tempfile::TempDir {
        let data = tempfile::tempdir().unwrap();
        fs::create_dir(data.path().join("jobs")).unwrap();
        for name in names {
            fs::write(data.path().join(name), r#"[{"name": "script"}]"#).unwrap();
        }
        data
    }

    fn set_flag(data: &Path) -> bool {
        set(data, None).unwrap()
    }

    #[test]
    fn setting_the_flag_again_stops_nothing_more() {
        let folder = folder_with(&["jobs/a", "jobs/b", TOKENS]);

        let first_stops_something = set_flag(folder.path());
        let second_stops_something = set_flag(folder.path());

        assert!(first_stops_something);
        assert!(!second_stops_something);
    }

    #[test]
    fn only_jobs_that_existed_and_are_not_released_wait() {
        let folder = folder_with(&["jobs/a", "jobs/b", TOKENS]);
        set_flag(folder.path());

        release(folder.path(), "jobs/a").unwrap();

        assert!(!waits(folder.path(), "jobs/a"));
        assert!(waits(folder.path(), "jobs/b"));
        assert!(!waits(folder.path(), "jobs/new"));
    }

    #[test]
    fn clearing_the_flag_releases_everything_but_the_tokens() {
        let folder = folder_with(&["jobs/b", TOKENS]);
        let data = folder.path();
        set_flag(data);

        clear(data).unwrap();
        assert!(!waits(data, "jobs/b"));
        assert!(WentBack::read(data).unwrap().disabled_tokens.contains("script"));

        release_token(data, "script").unwrap();
        assert!(!data.join(NAME).exists(), "the flag's file goes with the last token");
    }

    #[test]
    fn old_markers_become_the_flag_without_disabling_tokens() {
        let old_marker = "jobs/b.waiting";
        let folder = folder_with(&["jobs/a", "jobs/b", old_marker, TOKENS]);

        migrate(folder.path()).unwrap();

        let flag = WentBack::read(folder.path()).unwrap();
        assert!(flag.since.is_some());
        assert!(flag.disabled_tokens.is_empty());
        assert_eq!(Vec::from_iter(flag.waiting), ["jobs/b"]);
        assert!(!folder.path().join(old_marker).exists());
    }

    #[test]
    fn a_retired_key_sets_the_flag_but_stops_no_job() {
        let folder = folder_with(&["jobs/a"]);

        note_retired_key(folder.path()).unwrap();

        let flag = WentBack::read(folder.path()).unwrap();
        assert!(flag.since.is_some());
        assert!(flag.is_signed_by_retired_key);
        assert!(!waits(folder.path(), "jobs/a"));
    }

    #[test]
    fn clearing_the_flag_ends_the_warning_about_a_retired_key() {
        let folder = folder_with(&["jobs/a"]);
        note_retired_key(folder.path()).unwrap();

        clear(folder.path()).unwrap();

        assert!(!folder.path().join(NAME).exists());
    }

    #[test]
    fn everything_waits_if_the_flag_is_damaged() {
        assert!(waits(folder_with(&[NAME]).path(), "jobs/a"));
    }
}
