//! `dela files`: lists a dataset's files with their editions.

use clap::Args;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use serde::Serialize;
use serde_json::json;

use crate::args::Global;
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{Left, Output, Right, Table, bytes, moment};

/// List a dataset's files and their editions
///
/// Each file's newest edition comes first. To read an earlier one, pass the first digits of its hash
/// as --edition to `dela get` or `dela rows`. `dela revert` makes it current again.
#[derive(Debug, Args)]
pub(crate) struct FilesArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// List only the editions of this file
    #[arg(value_name = "NAME")]
    name: Option<String>,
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
        self.name = self.name.or(self.dataset.take_file());
        let client = global.client();
        let mut files = client.dataset(&self.dataset.resolve(&client)?)?.value.files;
        if let Some(name) = &self.name {
            files.retain(|file| file.name == *name);
            if files.is_empty() {
                let error = Error::not_found(format!("the dataset has no file {name}"));
                return Err(error.hint("omit the name to list all its files"));
            }
        }
        let editions = files.iter().flat_map(|file| {
            file.editions.iter().enumerate().map(|(index, edition)| FileEdition {
                name: &file.name,
                edition: edition.file,
                is_newest: index == 0,
                issued_at: edition.issued_at,
                bytes: edition.bytes,
            })
        });
        if output.is_json() {
            return Ok(output.json(&json!({ "files": editions.collect::<Vec<_>>() }).to_string())?);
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
            table.row([
                listed.name.to_owned(),
                if listed.is_newest { "newest" } else { "earlier" }.to_owned(),
                moment(listed.issued_at),
                bytes(listed.bytes),
                listed.edition.to_string(),
            ]);
        }
        Ok(output.table(&table)?)
    }
}
