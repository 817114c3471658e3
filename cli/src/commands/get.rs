//! `dela get`: downloads a shared file.
//!
//! Invariant: the command succeeds only if the bytes match the hash of the edition, and a file on
//! the disk is complete or absent.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use dela_protocol::edition::{DataFile, Edition, is_file_name};
use indicatif::ProgressBar;
use serde_json::json;

use crate::args::Global;
use crate::client::{Client, ClientError};
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Output, bytes, clean, write_file};

/// Download a file that a dataset shares
///
/// Saves the file exactly as it was shared, and verifies it against the hash of its edition. If the
/// node has to fetch the file from another node first, the command waits. A download that is
/// interrupted resumes automatically. To download filtered rows, use `dela rows`.
#[derive(Debug, Args)]
pub(crate) struct GetArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file, if the dataset has several
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Download the edition with this hash or prefix instead of the newest
    #[arg(long, value_name = "HASH")]
    edition: Option<EditionName>,
    /// Write to this file, replacing it, or to stdout with - [default: a new file with the shared
    /// name]
    #[arg(long, short, value_name = "FILE")]
    output: Option<PathBuf>,
}

impl GetArgs {
    pub(crate) fn run(mut self, global: &Global, output: &mut Output) -> Result<(), Error> {
        // The dataset may be given as the URL of a table's page, which also names the file.
        self.name = self.name.or(self.dataset.take_file_from_url());
        let is_stdout = self.output.as_deref() == Some(Path::new("-"));
        if is_stdout && output.is_json() {
            return Err(Error::usage("--json does not apply to a file that is written to stdout"));
        }

        let client = global.client();
        let dataset = client.dataset(&self.dataset.resolve(&client)?)?;
        // The file may be given by its address instead of its name.
        self.name =
            self.name.map(|name| crate::lookup::file_name_for_address(&dataset.json, &name));
        let (name, edition) = self.choose_edition(&dataset.value.files)?;
        let path = match &self.output {
            Some(path) => path.clone(),
            None => unused_path(name)?,
        };

        let dataset_id = dataset.value.summary.id.to_string();
        let download = output.with_spinner(&format!("Waiting for {}", clean(name)), || {
            Download::start(&client, &dataset_id, name, edition)
        })?;
        if is_stdout {
            return download.print(output);
        }
        download.save_to(&path, output)?;

        let path = path.to_string_lossy();
        if output.is_json() {
            let report = json!({ "path": path, "bytes": edition.bytes, "file": edition.file });
            output.json(&report.to_string())?;
        } else {
            output.say(&format!("{} written to {}", bytes(edition.bytes), clean(&path)));
        }
        Ok(())
    }

    /// Returns the name and the edition that the arguments select.
    fn choose_edition<'a>(&self, files: &'a [DataFile]) -> Result<(&'a str, &'a Edition), Error> {
        let wanted_hash = match &self.edition {
            Some(edition) => Some(edition.resolve_among(files, self.name.as_deref())?),
            None => None,
        };
        if files.is_empty() {
            return Err(Error::refused("the dataset has no shared files")
                .hint("`dela show DATASET` lists its download links"));
        }

        // Editions are listed newest first, so without a hash the newest one is chosen.
        let is_wanted = |edition: &&Edition| wanted_hash.is_none_or(|hash| edition.file == hash);
        let mut candidates = Vec::new();
        for file in files {
            let has_wanted_name = self.name.as_ref().is_none_or(|name| file.name == *name);
            if has_wanted_name && let Some(edition) = file.editions.iter().find(is_wanted) {
                candidates.push((file.name.as_str(), edition));
            }
        }

        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let hint = format!("its files are: {}", names.join(", "));
        match candidates.as_slice() {
            [only] => Ok(*only),
            [] if wanted_hash.is_some() => Err(Error::refused("the dataset has no such edition")
                .hint("older editions are kept for a limited time; omit --edition for the newest")),
            [] => Err(Error::refused("the dataset has no such file").hint(hint)),
            _ => {
                Err(Error::usage("the dataset has several files, so give the name of one")
                    .hint(hint))
            }
        }
    }
}

/// Returns the path for a shared name, which must be a new file in the current folder.
fn unused_path(name: &str) -> Result<PathBuf, Error> {
    if !is_file_name(name) {
        return Err(Error::refused(format!("\"{name}\" cannot be used as a file name"))
            .hint("choose a name with `-o FILE`"));
    }
    if Path::new(name).symlink_metadata().is_ok() {
        return Err(Error::refused(format!("{name} already exists"))
            .hint("use `-o FILE` to replace it or to choose another name"));
    }
    Ok(PathBuf::from(name))
}

fn download_error(error: io::Error, path: Option<&Path>) -> Error {
    if error.kind() == io::ErrorKind::InvalidData {
        return Error::refused(error.to_string())
            .hint("try again, or use another node with --node");
    }
    let Some(path) = path else { return error.into() };
    let hint = "choose a path in an existing folder that you can write to, with enough space";
    Error::cannot_save(path, error, hint)
}

/// The bytes of an edition. Reading fails at the end unless they match its hash.
struct Download<'a> {
    client: &'a Client,
    dataset: &'a str,
    name: &'a str,
    edition: &'a Edition,
    body: Box<dyn Read>,
    hasher: blake3::Hasher,
    /// The offset at which the current response began. A response that fails before its first byte
    /// is not retried.
    resumed_at: u64,
}

impl<'a> Download<'a> {
    fn start(
        client: &'a Client,
        dataset: &'a str,
        name: &'a str,
        edition: &'a Edition,
    ) -> Result<Self, ClientError> {
        let offset = 0;
        let body = client.edition_from(dataset, name, &edition.file, offset)?;
        let hasher = blake3::Hasher::new();
        Ok(Self { client, dataset, name, edition, body, hasher, resumed_at: offset })
    }

    fn print(self, output: &mut Output) -> Result<(), Error> {
        // A bar would be drawn between the lines of the file.
        if output.is_terminal() {
            return output.stream(self).map_err(|error| download_error(error, None));
        }
        let bar = self.progress_bar(output);
        let result = output.stream(bar.wrap_read(self));
        bar.finish_and_clear();
        result.map_err(|error| download_error(error, None))
    }

    fn save_to(self, path: &Path, output: &Output) -> Result<(), Error> {
        let bar = self.progress_bar(output);
        let result = write_file(path, bar.wrap_read(self));
        bar.finish_and_clear();
        result.map(drop).map_err(|error| download_error(error, Some(path)))
    }

    fn progress_bar(&self, output: &Output) -> ProgressBar {
        output.byte_progress(self.edition.bytes, &format!("Downloading {}", clean(self.name)))
    }

    fn read_or_resume(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let offset = self.hasher.count();
        loop {
            // A broken download is resumed only if it has made progress since the last attempt.
            let has_progressed = offset > self.resumed_at;
            let is_incomplete = offset < self.edition.bytes;
            match self.body.read(buffer) {
                Err(_) if has_progressed && is_incomplete => {
                    self.body = self
                        .client
                        .edition_from(self.dataset, self.name, &self.edition.file, offset)
                        .map_err(io::Error::other)?;
                    self.resumed_at = offset;
                }
                result => return result,
            }
        }
    }
}

impl Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let bytes_read = self.read_or_resume(buffer)?;
        self.hasher.update(buffer.get(..bytes_read).unwrap_or_default());

        let is_too_long = self.hasher.count() > self.edition.bytes;
        let is_end = bytes_read == 0 && !buffer.is_empty();
        let has_wrong_hash =
            is_end && self.hasher.finalize().as_bytes() != self.edition.file.as_bytes();
        if is_too_long || has_wrong_hash {
            let message = "the downloaded bytes do not match the hash of the edition";
            return Err(io::Error::new(io::ErrorKind::InvalidData, message));
        }
        Ok(bytes_read)
    }
}
