//! `dela get`: downloads a shared file.
//!
//! Invariant: the command succeeds only if the bytes match the hash of the edition, and a file on
//! the disk is complete or absent.

use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use dela_protocol::edition::{DataFile, Edition, is_file_name};
use dela_protocol::id::FileId;
use serde_json::json;

use crate::args::Global;
use crate::client::Client;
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
        self.name = self.name.or(self.dataset.take_file());
        let is_stdout = self.output.as_deref() == Some(Path::new("-"));
        if is_stdout && output.is_json() {
            return Err(Error::usage("--json does not apply to a file that is written to stdout"));
        }

        let client = global.client();
        let answer = client.dataset(&self.dataset.resolve(&client)?)?;
        // The file may be given by its address instead of its name.
        self.name = self.name.map(|name| crate::lookup::file_behind(&answer.json, &name));
        let view = answer.value;
        let wanted =
            self.edition.as_ref().map(|named| named.among(&view.files, self.name.as_deref()));
        let (name, edition) = self.choose(&view.files, wanted.transpose()?)?;
        let path = match &self.output {
            Some(path) => path.clone(),
            None => new_path(name)?,
        };
        let dataset = view.summary.id.to_string();
        let shown = clean(name);

        let body = output.with_spinner(&format!("Waiting for {shown}"), || {
            client.edition_from(&dataset, name, &edition.file, 0)
        });
        let download = Download {
            client: &client,
            dataset: &dataset,
            name,
            edition,
            body: body?,
            hasher: blake3::Hasher::new(),
            resumed_at: 0,
        };
        if is_stdout && output.is_terminal() {
            return output.stream(download).map_err(|error| failure(error, None));
        }
        let bar = output.progress(edition.bytes, &format!("Downloading {shown}"), true);
        let written = if is_stdout {
            output.stream(bar.wrap_read(download)).map_err(|error| failure(error, None))
        } else {
            let written = write_file(&path, bar.wrap_read(download));
            written.map(drop).map_err(|error| failure(error, Some(&path)))
        };
        bar.finish_and_clear();
        written?;

        let path = path.to_string_lossy();
        if output.is_json() {
            let report = json!({ "path": path, "bytes": edition.bytes, "file": edition.file });
            output.json(&report.to_string())?;
        } else if !is_stdout {
            output.say(&format!("{} written to {}", bytes(edition.bytes), clean(&path)));
        }
        Ok(())
    }

    /// Returns the name and the edition that the arguments select.
    fn choose<'a>(
        &self,
        files: &'a [DataFile],
        wanted: Option<FileId>,
    ) -> Result<(&'a str, &'a Edition), Error> {
        if files.is_empty() {
            return Err(Error::refused("the dataset has no shared files")
                .hint("`dela show DATASET` lists its download links"));
        }

        let named =
            files.iter().filter(|file| self.name.as_ref().is_none_or(|name| file.name == *name));
        let mut found = named.filter_map(|file| {
            let is_wanted = |edition: &&Edition| wanted.is_none_or(|hash| edition.file == hash);
            Some((file.name.as_str(), file.editions.iter().find(is_wanted)?))
        });

        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let hint = format!("its files are: {}", names.join(", "));
        match (found.next(), found.next()) {
            (Some(only), None) => Ok(only),
            (Some(_), Some(_)) => {
                Err(Error::usage("the dataset has several files, so give the name of one")
                    .hint(hint))
            }
            (None, _) if self.edition.is_some() => Err(Error::refused(
                "the dataset has no such edition",
            )
            .hint("older editions are kept for a limited time; omit --edition for the newest")),
            (None, _) => Err(Error::refused("the dataset has no such file").hint(hint)),
        }
    }
}

/// Returns the path for a shared name, which must be a new file in the current folder.
fn new_path(name: &str) -> Result<PathBuf, Error> {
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

fn failure(error: io::Error, path: Option<&Path>) -> Error {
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

impl Read for Download<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        let offset = self.hasher.count();
        let hash = &self.edition.file;
        let count = loop {
            match self.body.read(buffer) {
                // A broken download is resumed only if it has made progress since the last attempt.
                Err(_) if self.resumed_at < offset && offset < self.edition.bytes => {
                    let rest = self.client.edition_from(self.dataset, self.name, hash, offset);
                    self.body = rest.map_err(io::Error::other)?;
                    self.resumed_at = offset;
                }
                result => break result?,
            }
        };

        self.hasher.update(buffer.get(..count).unwrap_or_default());
        let is_end = count == 0 && !buffer.is_empty();
        if self.hasher.count() > self.edition.bytes
            || (is_end && self.hasher.finalize().as_bytes() != hash.as_bytes())
        {
            let message = "the downloaded bytes do not match the hash of the edition";
            return Err(io::Error::new(io::ErrorKind::InvalidData, message));
        }
        Ok(count)
    }
}
