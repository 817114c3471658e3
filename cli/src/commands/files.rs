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
        self.name = self.name.or(self.dataset.take_file_from_url());
        let is_about_keeping = self.kept || self.keep.is_some() || self.stop_keeping.is_some();
        if is_about_keeping {
            self.list_kept(global, output)
        } else {
            self.list_all(global, output)
        }
    }

    fn list_all(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        let files = self.fetch_files(&client, &self.dataset.resolve(&client)?)?;
        let editions = editions_of(&files);

        if output.is_json() {
            return print_json(&editions, output);
        }
        if files.is_empty() {
            output.say("the dataset has no shared files; `dela show` lists its links");
            return Ok(());
        }
        print_table(
            &editions,
            |edition| if edition.is_newest { "newest" } else { "earlier" },
            output,
        )
    }

    /// Lists the editions that are kept from expiring, after any change to them.
    fn list_kept(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let dataset = self.dataset.resolve_own(&client)?;
        let files = self.fetch_files(&client, &dataset)?;
        let kept = self.change_kept(&client, &dataset, &files)?;
        let mut editions = editions_of(&files);
        editions.retain(|listed| kept.contains(&(listed.name.to_owned(), listed.edition)));

        if output.is_json() {
            return print_json(&editions, output);
        }
        if editions.is_empty() {
            output.say("no edition is kept from expiring");
            return Ok(());
        }
        print_table(&editions, |_| "kept", output)
    }

    /// Returns the named file, or all files of the dataset.
    fn fetch_files(&self, client: &Client, dataset: &str) -> Result<Vec<DataFile>, Error> {
        let mut files = client.dataset(dataset)?.value.files;
        if let Some(name) = &self.name {
            files.retain(|file| file.name == *name);
            if files.is_empty() {
                let error = Error::not_found(format!("the dataset has no file {name}"));
                return Err(error.hint("omit the name to list all its files"));
            }
        }
        Ok(files)
    }

    /// Keeps an edition or stops keeping it, if that was requested. Returns the kept editions.
    fn change_kept(
        &self,
        client: &Client,
        dataset: &str,
        files: &[DataFile],
    ) -> Result<Vec<(String, FileId)>, Error> {
        let edition_to_change = self.keep.as_ref().or(self.stop_keeping.as_ref());
        let answer = match edition_to_change {
            Some(edition) => {
                let hash = edition.resolve_among(files, self.name.as_deref())?;
                let file = only_file_with_edition(files, hash)?;
                let is_kept = self.keep.is_some();
                client.keep_edition(dataset, &file.name, &hash, is_kept)?
            }
            None => client.kept_editions(dataset)?,
        };
        Ok(answer.value.editions.into_iter().map(|kept| (kept.name, kept.edition)).collect())
    }
}

fn only_file_with_edition(files: &[DataFile], hash: FileId) -> Result<&DataFile, Error> {
    let has_edition = |file: &&DataFile| file.editions.iter().any(|edition| edition.file == hash);
    let matching: Vec<&DataFile> = files.iter().filter(has_edition).collect();
    match matching.as_slice() {
        [file] => Ok(file),
        [] => Err(Error::not_found(format!("there is no public edition {hash}"))
            .hint("`dela files DATASET` lists the editions")),
        _ => Err(Error::usage("several files have this edition")
            .hint("give the name of one after the dataset")),
    }
}

fn editions_of(files: &[DataFile]) -> Vec<FileEdition<'_>> {
    let mut editions = Vec::new();
    for file in files {
        for (index, edition) in file.editions.iter().enumerate() {
            editions.push(FileEdition {
                name: &file.name,
                edition: edition.file,
                is_newest: index == 0,
                issued_at: edition.issued_at,
                bytes: edition.bytes,
            });
        }
    }
    editions
}

fn print_json(editions: &[FileEdition<'_>], output: &mut Output) -> Result<(), Error> {
    Ok(output.json(&json!({ "files": editions }).to_string())?)
}

fn print_table(
    editions: &[FileEdition<'_>],
    state_of: impl Fn(&FileEdition<'_>) -> &'static str,
    output: &mut Output,
) -> Result<(), Error> {
    let mut table =
        Table::new([Left("FILE"), Left("STATE"), Left("SHARED"), Right("SIZE"), Left("EDITION")]);
    for listed in editions {
        table.row([
            listed.name.to_owned(),
            state_of(listed).to_owned(),
            moment(listed.issued_at),
            bytes(listed.bytes),
            listed.edition.to_string(),
        ]);
    }
    Ok(output.table(&table)?)
}
