//! The passphrase for key files, read from a file or from a terminal prompt.
//!
//! Invariant: it is never taken from an argument or an environment variable, which other users of
//! the machine could see.

use core::fmt;
use std::fs;
use std::io::{self, IsTerminal as _};
use std::os::unix::fs::{MetadataExt as _, PermissionsExt as _};
use std::path::Path;

use zeroize::Zeroizing;

use super::{COMING, KeyFileError, file_error, is_encrypted, names, read_text};

/// The passphrase for encrypted keys. It is zeroed on drop and never printed.
#[derive(Clone, PartialEq, Eq)]
pub struct Passphrase(Zeroizing<String>);

impl Passphrase {
    /// Returns this text as a passphrase, unless it is empty.
    pub fn new(text: &str) -> Option<Self> {
        (!text.is_empty()).then(|| Self(Zeroizing::new(text.to_owned())))
    }

    /// Reads a passphrase from a file: all of its content except a final line break.
    pub fn read(path: &Path) -> Result<Self, KeyFileError> {
        let text = read_text(path, is_exposed).map_err(|error| match error {
            KeyFileError::File { path, source } => KeyFileError::PassphraseFile { path, source },
            error => error,
        })?;
        let line = text.strip_suffix('\n').unwrap_or(&text);
        let line = line.strip_suffix('\r').unwrap_or(line);
        Self::new(line).ok_or_else(|| KeyFileError::NoPassphrase { path: path.to_owned() })
    }

    /// Returns the passphrase for a data folder's keys: from `file` if it is given, and otherwise
    /// from a prompt if any key is encrypted.
    pub fn of_folder(folder: &Path, file: Option<&Path>) -> Result<Option<Self>, KeyFileError> {
        if let Some(file) = file {
            return Self::read(file).map(Some);
        }
        for folder in [folder, &folder.join(COMING)] {
            for name in names(folder)? {
                let path = folder.join(name);
                if is_encrypted(&path)? {
                    let asked = format!("Passphrase for the keys in {}: ", folder.display());
                    return Self::ask_for(&path, &asked).map(Some);
                }
            }
        }
        Ok(None)
    }

    /// Prompts for the passphrase of an encrypted key.
    pub fn ask_for(path: &Path, question: &str) -> Result<Self, KeyFileError> {
        let locked = || KeyFileError::Locked { path: path.to_owned() };
        if !is_at_a_terminal() {
            return Err(locked());
        }
        Self::ask(question)?.ok_or(KeyFileError::Empty)
    }

    /// Prompts twice for a new passphrase. Returns `None` if nothing was typed.
    pub fn ask_for_new(question: &str) -> Result<Option<Self>, KeyFileError> {
        if !is_at_a_terminal() {
            return Err(KeyFileError::NoTerminal);
        }
        let Some(first) = Self::ask(question)? else { return Ok(None) };
        let second = Self::ask("Repeat the passphrase: ")?;
        if second.as_ref() == Some(&first) { Ok(second) } else { Err(KeyFileError::Different) }
    }

    fn ask(question: &str) -> Result<Option<Self>, KeyFileError> {
        let typed = rpassword::prompt_password(question).map(Zeroizing::new);
        Ok(Self::new(&typed.map_err(file_error(Path::new("the terminal")))?))
    }

    pub(super) fn as_bytes(&self) -> &[u8] {
        self.0.as_bytes()
    }
}

impl fmt::Debug for Passphrase {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("Passphrase(…)")
    }
}

/// Returns whether stdin is a terminal, so that a prompt is possible.
pub fn is_at_a_terminal() -> bool {
    io::stdin().is_terminal()
}

/// Returns whether other users can access a passphrase file. A file owned by root may be
/// group-readable: service managers share secrets through a group or an ACL, which shows as group
/// permissions, and root can read everything anyway.
fn is_exposed(metadata: &fs::Metadata) -> bool {
    let allowed = if metadata.uid() == 0 { 0o740 } else { 0o700 };
    metadata.permissions().mode() & 0o777 & !allowed != 0
}
