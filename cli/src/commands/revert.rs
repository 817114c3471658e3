//! `dela revert` and `dela put --revert`: make an earlier edition of a file current again.

use clap::Args;
use dela_protocol::edition::DataFile;
use dela_protocol::id::FileId;

use super::tables;
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::lookup::{DatasetName, EditionName};
use crate::output::{Output, clean};

/// Make an earlier edition of a file current again
///
/// The edition that was current stays public as an earlier one, so a second revert undoes the first. To
/// take an edition down, use `dela remove`. A job that publishes the file holds its next edition for review.
#[derive(Debug, Args)]
pub(crate) struct RevertArgs {
    /// The dataset: its id, id prefix, IRI, exact title or page URL
    #[arg(value_name = "DATASET")]
    dataset: DatasetName,
    /// The name of the file, if the dataset has several
    #[arg(value_name = "FILE")]
    name: Option<String>,
    /// Go back to the edition with this hash or prefix; `dela files` lists them [default: the previous one]
    #[arg(long, alias = "to", value_name = "HASH")]
    edition: Option<EditionName>,
    /// Revert even if the privacy check has findings in that edition
    #[arg(long)]
    force: bool,
    #[command(flatten)]
    token: TokenArgs,
}

impl RevertArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        let dataset = self.dataset.resolve_own(&client)?;
        let files = client.dataset(&dataset)?.value.files;
        let file = self.choose_file(&files)?;

        // Editions are listed newest first, so the one at index 1 is the previous one.
        let edition = match (&self.edition, file.editions.get(1)) {
            (Some(named), _) => named.resolve_among(core::slice::from_ref(file), None)?,
            (None, Some(previous)) => previous.file,
            (None, None) => {
                let error = Error::not_found(format!("{} has no earlier edition", file.name));
                return Err(error.hint("`dela trash` lists the editions that are no longer public"));
            }
        };
        revert(&client, &dataset, &file.name, &edition, self.force, output)
    }

    fn choose_file<'a>(&self, files: &'a [DataFile]) -> Result<&'a DataFile, Error> {
        let names: Vec<&str> = files.iter().map(|file| file.name.as_str()).collect();
        let hint = format!("its files are: {}", names.join(", "));
        match (&self.name, files) {
            (_, []) => Err(Error::not_found("the dataset has no shared files")),
            (None, [only]) => Ok(only),
            (None, _) => {
                Err(Error::usage("the dataset has several files, so give the name of one")
                    .hint(hint))
            }
            (Some(name), _) => {
                let named = files.iter().find(|file| file.name == *name);
                named.ok_or_else(|| {
                    Error::not_found(format!("the dataset has no file {name}")).hint(hint)
                })
            }
        }
    }
}

pub(super) fn revert(
    client: &Client,
    dataset: &str,
    name: &str,
    edition: &FileId,
    force: bool,
    output: &mut Output,
) -> Result<(), Error> {
    let answer = client.make_current(dataset, name, edition, force)?;
    if output.is_json() {
        return Ok(output.json(&answer.json)?);
    }
    output.done(&format!("The earlier edition of {} is current again", clean(name)))?;
    Ok(tables::print_outlines(&answer.value.edition, output)?)
}
