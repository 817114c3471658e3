//! Resolves an edition that is given as its hash, or as a prefix of that.

use core::str::FromStr;
use std::collections::BTreeSet;

use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;

use super::{ID_DIGITS_MIN, is_id};
use crate::client::Client;
use crate::error::Error;

/// An edition argument on the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct EditionName(String);

impl FromStr for EditionName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if !is_id(text.trim(), FileId::BYTES) {
            return Err(format!(
                "expected the hash of an edition, or at least its first {ID_DIGITS_MIN} digits; `dela files` lists them"
            ));
        }
        Ok(Self(text.trim().to_ascii_lowercase()))
    }
}

/// Returns the name of the only file with this address in a dataset's JSON, or else the name as it is.
pub(crate) fn file_behind(dataset: &str, name: &str) -> String {
    let dataset: serde_json::Value = serde_json::from_str(dataset).unwrap_or_default();
    let files = dataset["files"].as_array().map_or(&[][..], Vec::as_slice);
    let addressed: Vec<_> = files.iter().filter(|file| file["address"] == name).collect();
    match addressed.as_slice() {
        [only] if files.iter().all(|file| file["name"] != name) => {
            only["name"].as_str().unwrap_or(name).to_owned()
        }
        _ => name.to_owned(),
    }
}

impl EditionName {
    /// Returns the whole hash. A prefix is looked up among the editions of one file, or of all.
    pub(crate) fn resolve(
        &self,
        client: &Client,
        dataset: &str,
        file: Option<&str>,
    ) -> Result<FileId, Error> {
        if let Ok(hash) = self.0.parse() {
            return Ok(hash);
        }
        let answer = client.dataset(dataset)?;
        let file = file.map(|name| file_behind(&answer.json, name));
        self.among(&answer.value.files, file.as_deref())
    }

    /// Like [`Self::resolve`], among files that have been fetched.
    pub(crate) fn among(&self, files: &[DataFile], name: Option<&str>) -> Result<FileId, Error> {
        if let Ok(hash) = self.0.parse() {
            return Ok(hash);
        }

        let named = files.iter().filter(|file| name.is_none_or(|name| file.name == name));
        let hashes = named.flat_map(|file| &file.editions).map(|edition| edition.file);
        let mut matching: BTreeSet<_> =
            hashes.filter(|hash| hash.to_string().starts_with(&self.0)).collect();
        let hint =
            "`dela files DATASET` lists the editions; a multi-file table needs its whole hash";
        match matching.pop_first() {
            Some(only) if matching.is_empty() => Ok(only),
            Some(_) => Err(Error::refused(format!("several editions begin with {}", self.0))
                .hint("give more digits")),
            None => Err(Error::not_found(format!(
                "no edition of {} begins with {}",
                name.unwrap_or("a file"),
                self.0
            ))
            .hint(hint)),
        }
    }
}
