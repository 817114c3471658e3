//! `dela files`: lists a dataset's files with their editions, and keeps editions from expiring.

use clap::Args;
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use serde::Serialize;
use serde_json::json;

use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Left, Output, Right, Table, bytes, moment};

/// List a dataset's files and their editions
///
/// Each file's newest edition comes first. To read an earlier one, pass the first digits of its hash
/// as --edition to `dela get` or `dela rows`. `dela revert` makes it current again.
///
/// A file has its twelve latest editions. Its publisher can keep up to six of them from expiring, so that
/// their citations last.
#[derive(Debug, Args)]
pub(crate) struct FilesArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// List only the editions of this file
    #[arg(value_name = "NAME")]
    name: Option<String>,
    /// Keep the edition with this hash or prefix from expiring, and list the kept ones
    #[arg(long, value_name = "HASH", group = "keeping")]
    keep: Option<EditionName>,
    /// Let the edition with this hash or prefix expire again, and list the kept ones
    #[arg(long, value_name = "HASH", group = "keeping")]
    stop_keeping: Option<EditionName>,
    /// List only the editions that are kept from expiring
    #[arg(long, group = "keeping")]
    kept: bool,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Serialize)]
struct FileEdition<'a> {
    name: &'a str,
    edition: FileId,
    is_newest: bool,
    issued_at: Timestamp,
    bytes: u64,
}

impl FilesArgs {
    pub(crate) fn run(mut self, global: &Global, output: &mut Output) -> Result<(), Error> {
        // The dataset may be given as the URL of a table's page, which also names the file.
        self.name = self.name.or(self.dataset.take_file());
        let lists_kept = self.kept || self.keep.is_some() || self.stop_keeping.is_some();
        let client =
            if lists_kept { global.writing_client(&self.token, output) } else { global.client() };
        let dataset = if lists_kept {
            self.dataset.resolve_own(&client)?
        } else {
            self.dataset.resolve(&client)?
        };

        let mut files = client.dataset(&dataset)?.value.files;
        if let Some(name) = &self.name {
            files.retain(|file| file.name == *name);
            if files.is_empty() {
                let error = Error::not_found(format!("the dataset has no file {name}"));
                return Err(error.hint("omit the name to list all its files"));
            }
        }

        let kept =
            if lists_kept { Some(self.change_kept(&client, &dataset, &files)?) } else { None };
        let editions = files.iter().flat_map(|file| {
            file.editions.iter().enumerate().map(|(index, edition)| FileEdition {
                name: &file.name,
                edition: edition.file,
                is_newest: index == 0,
                issued_at: edition.issued_at,
                bytes: edition.bytes,
            })
        });
        let is_listed = |listed: &FileEdition<'_>| {
            kept.as_ref()
                .is_none_or(|kept| kept.contains(&(listed.name.to_owned(), listed.edition)))
        };
        let editions: Vec<_> = editions.filter(is_listed).collect();

        if output.is_json() {
            return Ok(output.json(&json!({ "files": editions }).to_string())?);
        }
        if lists_kept && editions.is_empty() {
            output.say("no edition is kept from expiring");
            return Ok(());
        }
        if files.is_empty() {
            output.say("the dataset has no shared files; `dela show` lists its links");
            return Ok(());
        }
        let mut table = Table::new([
            Left("FILE"),
            Left("STATE"),
            Left("SHARED"),
            Right("SIZE"),
            Left("EDITION"),
        ]);
        for listed in editions {
            let state = match (lists_kept, listed.is_newest) {
                (true, _) => "kept",
                (false, true) => "newest",
                (false, false) => "earlier",
            };
            table.row([
                listed.name.to_owned(),
                state.to_owned(),
                moment(listed.issued_at),
                bytes(listed.bytes),
                listed.edition.to_string(),
            ]);
        }
        Ok(output.table(&table)?)
    }

    /// Keeps an edition or stops keeping it, if that was requested. Returns the kept editions.
    fn change_kept(
        &self,
        client: &Client,
        dataset: &str,
        files: &[DataFile],
    ) -> Result<Vec<(String, FileId)>, Error> {
        let answer = if let Some(named) = self.keep.as_ref().or(self.stop_keeping.as_ref()) {
            let hash = named.among(files, self.name.as_deref())?;
            let owners = files
                .iter()
                .filter(|file| file.editions.iter().any(|edition| edition.file == hash));
            match owners.collect::<Vec<_>>().as_slice() {
                [file] => client.keep_edition(dataset, &file.name, &hash, self.keep.is_some())?,
                [] => {
                    let error = Error::not_found(format!("there is no public edition {hash}"));
                    return Err(error.hint("`dela files DATASET` lists the editions"));
                }
                _ => {
                    let error = Error::usage("several files have this edition");
                    return Err(error.hint("give the name of one after the dataset"));
                }
            }
        } else {
            client.kept_editions(dataset)?
        };
        Ok(answer.value.editions.into_iter().map(|kept| (kept.name, kept.edition)).collect())
    }
}
