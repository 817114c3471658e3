//! One-time sign-in links, which `delad` creates and the web UI redeems.
//!
//! Each link is a file that is named after the hash of its code and holds its expiry time. The two
//! processes thus need no lock, and a link can be created while the node is stopped.
//!
//! Invariants:
//! - The code is never stored. It has 256 bits, so the hash needs no salt.
//! - A link is redeemed by deleting its file, which succeeds for only one caller.

use core::time::Duration;
use std::path::{Path, PathBuf};
use std::{fs, io};

use data_encoding::HEXLOWER;
use dela_os::atomic_file;
use dela_os::atomic_file::{list_folder, unless_missing};
use dela_protocol::time::Timestamp;

use super::random_bytes;

/// The name of the links' folder in the data folder.
pub const FOLDER: &str = "sign-in-links";

/// How long a link is valid: one that is mailed on a Friday still works on Monday.
pub const LIFETIME: Duration = Duration::from_secs(72 * 60 * 60);

/// The most unused links. An agency needs one or two; another replaces the oldest.
const LINKS_MAX: usize = 16;

/// How many digits of its hash name a link in the audit log.
const ID_DIGITS: usize = 8;

/// The unused sign-in links of a node.
#[derive(Debug, Clone)]
pub struct SignInLinks {
    folder: PathBuf,
}

impl SignInLinks {
    /// Returns the links in a data folder.
    pub fn new(data: &Path) -> Self {
        Self { folder: data.join(FOLDER) }
    }

    /// Creates a link and returns its code. It also deletes expired and surplus links.
    pub fn create(&self, now: Timestamp) -> io::Result<String> {
        let files = self.files()?;
        let surplus = (files.len() + 1).saturating_sub(LINKS_MAX);
        for (index, (expires_at, file)) in files.iter().enumerate() {
            if index < surplus || *expires_at <= now {
                remove(file)?;
            }
        }
        let code = HEXLOWER.encode(&random_bytes::<32>()?);
        let expires_at = now.after(LIFETIME).to_string();
        atomic_file::replace_private(&self.folder.join(hash(&code)), expires_at.as_bytes())?;
        Ok(code)
    }

    /// Returns whether a code can be redeemed, without using it up.
    pub fn is_valid(&self, code: &str, now: Timestamp) -> io::Result<bool> {
        Ok(expiry(&self.folder.join(hash(code)))? > now)
    }

    /// Uses up a link, and returns its id for the audit log. Returns `None` if the code is unknown,
    /// used or expired.
    pub fn redeem(&self, code: &str, now: Timestamp) -> io::Result<Option<String>> {
        let hash = hash(code);
        if !self.is_valid(code, now)? || !remove(&self.folder.join(&hash))? {
            return Ok(None);
        }
        // Otherwise a power cut could bring the link back.
        atomic_file::sync_folder(&self.folder)?;
        Ok(Some(hash.chars().take(ID_DIGITS).collect()))
    }

    /// Returns the number of links that can still be redeemed.
    pub fn count(&self, now: Timestamp) -> io::Result<usize> {
        Ok(self.files()?.iter().filter(|(expires_at, _)| *expires_at > now).count())
    }

    /// Deletes all links.
    pub fn revoke_all(&self) -> io::Result<()> {
        let files = self.files()?;
        for (_, file) in &files {
            remove(file)?;
        }
        if files.is_empty() { Ok(()) } else { atomic_file::sync_folder(&self.folder) }
    }

    /// Returns each link's expiry time and file, the oldest first.
    fn files(&self) -> io::Result<Vec<(Timestamp, PathBuf)>> {
        let mut files = Vec::new();
        for file in list_folder(&self.folder)? {
            // A file with an extension is still being written.
            if file.extension().is_none() {
                files.push((expiry(&file)?, file));
            }
        }
        files.sort();
        Ok(files)
    }
}

fn hash(code: &str) -> String {
    blake3::hash(code.as_bytes()).to_hex().to_string()
}

/// Returns a link's expiry time, which is in the past if its file is missing or damaged.
fn expiry(file: &Path) -> io::Result<Timestamp> {
    let bytes = unless_missing(fs::read(file))?.unwrap_or_default();
    Ok(Timestamp::parse_rfc3339(&String::from_utf8_lossy(&bytes)).unwrap_or_default())
}

/// Deletes a file, and returns whether it existed.
fn remove(file: &Path) -> io::Result<bool> {
    Ok(unless_missing(fs::remove_file(file))?.is_some())
}

#[cfg(test)]
mod tests {
    use std::sync::Barrier;
    use std::thread;

    use super::*;

    const NOW: Timestamp = Timestamp::from_millis(1_800_000_000_000);

    #[test]
    fn the_code_of_a_link_is_not_stored() {
        let data = tempfile::tempdir().unwrap();
        let links = SignInLinks::new(data.path());
        let code = links.create(NOW).unwrap();
        assert!(!format!("{:?}", links.files().unwrap()).contains(&code));
    }

    #[test]
    fn a_link_is_redeemed_once_even_in_a_race() {
        const THREADS: usize = 8;
        let data = tempfile::tempdir().unwrap();
        let links = SignInLinks::new(data.path());
        let code = links.create(NOW).unwrap();

        let start = Barrier::new(THREADS);
        let redeem = || {
            start.wait();
            links.redeem(&code, NOW).unwrap()
        };
        let results = thread::scope(|scope| {
            let threads = [(); THREADS].map(|()| scope.spawn(redeem));
            threads.map(|thread| thread.join().unwrap())
        });

        let successes = results.iter().flatten().count();
        assert_eq!(successes, 1);
        assert!(!links.is_valid(&code, NOW).unwrap());
    }

    #[test]
    fn a_path_is_not_a_code() {
        let data = tempfile::tempdir().unwrap();
        let redeemed = SignInLinks::new(data.path()).redeem("../token", NOW).unwrap();
        assert_eq!(redeemed, None);
    }

    #[test]
    fn links_expire_and_their_number_is_limited() {
        let data = tempfile::tempdir().unwrap();
        let links = SignInLinks::new(data.path());
        let oldest = links.create(NOW).unwrap();
        let a_second_later = NOW.after(Duration::from_secs(1));
        assert!(links.is_valid(&oldest, a_second_later).unwrap());

        let redeemed_too_late = links.redeem(&oldest, NOW.after(LIFETIME)).unwrap();
        assert_eq!(redeemed_too_late, None);

        for _ in 0..LINKS_MAX {
            links.create(a_second_later).unwrap();
        }
        assert_eq!(links.count(a_second_later).unwrap(), LINKS_MAX);
        assert!(!links.is_valid(&oldest, a_second_later).unwrap(), "newer links displace it");

        links.revoke_all().unwrap();
        assert_eq!(links.count(a_second_later).unwrap(), 0);
    }
}
