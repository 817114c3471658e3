//! The one reader of state files, which applies the registry's rule for damage.

use std::io;
use std::marker::PhantomData;
use std::path::Path;

use serde::Serialize;
use serde::de::DeserializeOwned;

use super::{BYTES_MAX, Encoding, StateFileError, read_bytes, seal, unseal};
use crate::atomic_file::{self, list_folder};
use crate::data_folder::{Declaration, OnDamage, damage, declared};

/// A kind of state file, whose content is a `T`. Its encoding is sealed or plain JSON.
#[derive(Debug)]
pub struct StateFile<T> {
    declaration: &'static Declaration,
    bytes_max: u64,
    content: PhantomData<fn() -> T>,
}

/// The result of reading a state file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Stored<T> {
    /// It is intact.
    Present(T),
    /// It does not exist, or it is damaged and can be rebuilt.
    Missing,
    /// It was damaged, has been set aside, and has not been written since.
    Lost,
}

impl<T> Stored<T> {
    /// Returns the content, if there is any.
    pub fn present(self) -> Option<T> {
        match self {
            Self::Present(content) => Some(content),
            Self::Missing | Self::Lost => None,
        }
    }
}

impl<T> StateFile<T> {
    /// Returns the kind with this pattern in the registry, such as `jobs/*`.
    pub const fn declared(pattern: &str) -> Self {
        Self { declaration: declared(pattern), bytes_max: BYTES_MAX, content: PhantomData }
    }

    /// Sets a lower size limit. A larger file counts as damaged.
    #[must_use]
    pub const fn limited_to(self, bytes_max: u64) -> Self {
        Self { bytes_max, ..self }
    }
}

impl<T: Serialize> StateFile<T> {
    /// Returns the bytes of a file with this content.
    pub fn encode(&self, content: &T) -> io::Result<Vec<u8>> {
        match self.declaration.encoding {
            Encoding::Sealed(format) => seal(format, content),
            _ => Ok(serde_json::to_vec(content)?),
        }
    }

    /// Writes a file atomically and durably. Only its owner can read it.
    pub fn write(&self, path: &Path, content: &T) -> io::Result<()> {
        atomic_file::replace_private(path, &self.encode(content)?)
    }
}

impl<T: DeserializeOwned> StateFile<T> {
    /// Reads a file without acting on damage, as a process other than the node must.
    pub fn peek(&self, path: &Path) -> Result<T, StateFileError> {
        let bytes = read_bytes(path, self.bytes_max)?;
        let json = match self.declaration.encoding {
            Encoding::Sealed(format) => unseal(&bytes, format)?,
            _ => &bytes,
        };
        Ok(serde_json::from_slice(json)?)
    }

    /// Reads a file.
    ///
    /// # Errors
    ///
    /// Fails if the operating system does, or if the file is damaged and the node must not start
    /// without it. The error names the file.
    pub fn read(&self, path: &Path) -> io::Result<Stored<T>> {
        let name = path.display();
        let is_reported = matches!(self.declaration.on_damage, OnDamage::Report { .. });
        match self.peek(path) {
            Ok(content) => Ok(Stored::Present(content)),
            Err(StateFileError::System(error)) if error.kind() == io::ErrorKind::NotFound => {
                // A file that was set aside earlier still counts as lost.
                let is_lost = is_reported && damage::is_set_aside(path);
                Ok(if is_lost { Stored::Lost } else { Stored::Missing })
            }
            Err(StateFileError::System(error)) => {
                Err(io::Error::new(error.kind(), format!("{name}: {error}")))
            }
            Err(error) => match self.declaration.on_damage {
                OnDamage::Rebuild => {
                    tracing::info!(path = %name, %error, "ignoring a file that will be rebuilt");
                    Ok(Stored::Missing)
                }
                OnDamage::Report { .. } => {
                    damage::set_aside(path, &error);
                    Ok(Stored::Lost)
                }
                OnDamage::Refuse => Err(io::Error::new(
                    io::ErrorKind::InvalidData,
                    self.declaration.refusal(path, &error),
                )),
            },
        }
    }

    /// Like [`Self::read`], for a service that goes on without the file. One that cannot be read
    /// stays in place, where [`damage::find`] reports it.
    pub fn load(&self, path: &Path) -> Option<T> {
        let log = |error: &io::Error| tracing::error!(%error, "cannot read a file");
        self.read(path).inspect_err(log).ok()?.present()
    }

    /// Loads the files in a folder whose names have no extension. A missing folder is empty.
    pub fn load_all(&self, folder: &Path) -> io::Result<Vec<T>> {
        let paths = list_folder(folder)?.into_iter().filter(|path| path.extension().is_none());
        Ok(paths.filter_map(|path| self.load(&path)).collect())
    }
}

impl Declaration {
    /// Returns the message with which the node refuses to start on a damaged file.
    pub fn refusal(&self, path: &Path, error: &StateFileError) -> String {
        format!(
            "cannot read {}: {error}; restore it from a backup, or remove it. Without it: {}",
            path.display(),
            self.loss.trim_end_matches('.').to_lowercase()
        )
    }
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    const REBUILT_IF_DAMAGED: StateFile<u32> = StateFile::declared("told");
    const REPORTED_IF_DAMAGED: StateFile<u32> = StateFile::declared("counts");
    const REFUSED_IF_DAMAGED: StateFile<u32> = StateFile::declared("replica-rules");

    /// Returns contents that are empty, not text, of another type, and changed after sealing.
    fn damaged_contents() -> [Vec<u8>; 4] {
        let other_type = seal("dela counts 1", &"seven").unwrap();
        let mut flipped = REPORTED_IF_DAMAGED.encode(&7).unwrap();
        *flipped.last_mut().unwrap() = b'8';
        [b"".to_vec(), b"\xff\xfe\n".to_vec(), other_type, flipped]
    }

    fn file_with(content: &[u8]) -> (tempfile::TempDir, std::path::PathBuf) {
        let data = tempfile::tempdir().unwrap();
        let path = data.path().join("state");
        fs::write(&path, content).unwrap();
        (data, path)
    }

    #[test]
    fn a_file_that_never_existed_is_missing() {
        let data = tempfile::tempdir().unwrap();

        assert_eq!(REPORTED_IF_DAMAGED.read(&data.path().join("state")).unwrap(), Stored::Missing);
    }

    #[test]
    fn a_damaged_file_that_can_be_rebuilt_counts_as_missing() {
        for content in damaged_contents() {
            let (_data, path) = file_with(&content);

            assert_eq!(REBUILT_IF_DAMAGED.read(&path).unwrap(), Stored::Missing);
            assert!(path.exists());
        }
    }

    #[test]
    fn a_damaged_file_that_is_essential_is_an_error() {
        for content in damaged_contents() {
            let (_data, path) = file_with(&content);

            let error = REFUSED_IF_DAMAGED.read(&path).unwrap_err().to_string();

            assert!(error.contains("restore it from a backup"), "{error}");
            assert!(path.exists());
        }
    }

    #[test]
    fn a_damaged_file_that_is_reported_is_set_aside_and_lost_until_rewritten() {
        for content in damaged_contents() {
            let (_data, path) = file_with(&content);

            let first_read = REPORTED_IF_DAMAGED.read(&path).unwrap();
            let second_read = REPORTED_IF_DAMAGED.read(&path).unwrap();
            assert_eq!(first_read, Stored::Lost);
            assert_eq!(second_read, Stored::Lost);

            REPORTED_IF_DAMAGED.write(&path, &9).unwrap();
            assert_eq!(REPORTED_IF_DAMAGED.read(&path).unwrap(), Stored::Present(9));
            assert_eq!(fs::read(path.with_extension("damaged")).unwrap(), content);
        }
    }
}
