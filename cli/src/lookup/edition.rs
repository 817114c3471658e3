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
pub(crate) fn file_name_for_address(dataset_json: &str, name_or_address: &str) -> String {
    let dataset: serde_json::Value = serde_json::from_str(dataset_json).unwrap_or_default();
    let files = dataset["files"].as_array().map_or_default(Vec::as_slice);

    let is_name = files.iter().any(|file| file["name"] == name_or_address);
    let with_address: Vec<_> =
        files.iter().filter(|file| file["address"] == name_or_address).collect();
    match with_address.as_slice() {
        [file] if !is_name => file["name"].as_str().unwrap_or(name_or_address).to_owned(),
        _ => name_or_address.to_owned(),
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
        let file = file.map(|name| file_name_for_address(&answer.json, name));
        self.resolve_among(&answer.value.files, file.as_deref())
    }

    /// Like [`Self::resolve`], among files that have been fetched.
    pub(crate) fn resolve_among(
        &self,
        files: &[DataFile],
        file_name: Option<&str>,
    ) -> Result<FileId, Error> {
        let Self(prefix) = self;
        if let Ok(whole_hash) = prefix.parse() {
            return Ok(whole_hash);
        }

        let mut matching_hashes: BTreeSet<FileId> = files
            .iter()
            .filter(|file| file_name.is_none_or(|name| file.name == name))
            .flat_map(|file| &file.editions)
            .map(|edition| edition.file)
            .filter(|hash| hash.to_string().starts_with(prefix))
            .collect();
        if matching_hashes.len() > 1 {
            let error = Error::refused(format!("several editions begin with {prefix}"));
            return Err(error.hint("give more digits"));
        }
        matching_hashes.pop_first().ok_or_else(|| {
            let file = file_name.unwrap_or("a file");
            Error::not_found(format!("no edition of {file} begins with {prefix}")).hint(
                "`dela files DATASET` lists the editions; a multi-file table needs its whole hash",
            )
        })
    }
}
