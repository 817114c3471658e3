//! `dela trash`: lists, restores, saves and deletes uploaded files that are no longer published.

use std::io::Read;
use std::path::{Path, PathBuf};

use clap::{Args, Subcommand};
use dela_protocol::api::{TrashList, TrashedFile, UploadNotices};

use super::federation::confirm::ConfirmArgs;
use crate::args::{Global, TokenArgs};
use crate::client::{Client, ClientError, RestoreOptions};
use crate::error::Error;
use crate::lookup::DatasetName;
use crate::output::{
    Cut, Left, Output, Right, Table, bytes, clean, count, moment, pages, write_file,
};

/// List, restore or delete uploaded files that are no longer published
///
/// An uploaded file moves to the trash when its dataset is withdrawn or made non-public, or when
/// the catalogue loses its record. Files in the trash are not served, and stay until you delete
/// them. Without a subcommand, lists the trash.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct TrashArgs {
    #[command(subcommand)]
    subcommand: Option<TrashSubcommand>,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum TrashSubcommand {
    /// List the files in the trash
    List {
        #[command(flatten)]
        token: TokenArgs,
    },
    #[command(alias = "recover")]
    Restore(RestoreArgs),
    Save(SaveArgs),
    Empty(EmptyArgs),
}

/// Share a file again, with all its editions
///
/// If its dataset is no longer published, the dataset is published again too, with the description
/// that the trash has. After `delad restore`, check that it was not restricted later.
#[derive(Debug, Args)]
struct RestoreArgs {
    /// The file: its id in the trash, its name, or the hash of an edition. The id of a dataset
    /// restores all the files that left with it
    #[arg(value_name = "FILE", required_unless_present = "all")]
    file: Option<String>,
    /// Restore every file in the trash, except removed ones. Withdrawn datasets are published again
    /// only after a confirmation at a terminal, or with --yes
    #[arg(long, conflicts_with_all = ["file", "dataset", "name", "force"])]
    all: bool,
    /// Restore the file to this dataset instead of its original one
    #[arg(long, value_name = "DATASET")]
    dataset: Option<DatasetName>,
    /// Share the file under this name instead of its original one
    #[arg(long, value_name = "NAME")]
    name: Option<String>,
    /// Share the file even if the privacy check finds personal identity numbers or hidden content,
    /// or can check only part of it
    #[arg(long, alias = "anyway")]
    force: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

/// Save the newest edition of a file on this machine, without sharing it
#[derive(Debug, Args)]
struct SaveArgs {
    /// The file: its id in the trash, its name, or the hash of an edition
    #[arg(value_name = "FILE")]
    file: String,
    /// The path to save the file to; it must not exist yet
    #[arg(value_name = "PATH")]
    path: PathBuf,
    #[command(flatten)]
    token: TokenArgs,
}

/// Permanently delete one file in the trash, or all of them
///
/// Without FILE, deletes the files that are in the trash when the command starts. At a terminal,
/// lists them and asks for confirmation first.
#[derive(Debug, Args)]
struct EmptyArgs {
    /// Delete only this file: its id in the trash, its name, or the hash of an edition
    #[arg(value_name = "FILE")]
    file: Option<String>,
    /// Also erase the same bytes in your datasets and at every node, and refuse a later upload of them
    #[arg(long, requires = "file")]
    personal_data: bool,
    #[command(flatten)]
    confirm: ConfirmArgs,
    #[command(flatten)]
    token: TokenArgs,
}

impl TrashArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let token = match &self.subcommand {
            None => &self.token,
            Some(
                TrashSubcommand::List { token }
                | TrashSubcommand::Restore(RestoreArgs { token, .. })
                | TrashSubcommand::Save(SaveArgs { token, .. })
                | TrashSubcommand::Empty(EmptyArgs { token, .. }),
            ) => token,
        };
        let client = global.writing_client(token, output);
        match &self.subcommand {
            None | Some(TrashSubcommand::List { .. }) => output.json_or(&client.trash()?, list),
            Some(TrashSubcommand::Restore(args)) => args.run(&client, output),
            Some(TrashSubcommand::Save(args)) => {
                save_new(&args.path, || client.trashed_file(&args.file), output)
            }
            Some(TrashSubcommand::Empty(args)) => args.run(&client, output),
        }
    }
}

fn list(trash: &TrashList, output: &mut Output) -> Result<(), Error> {
    if trash.files.is_empty() {
        output.say("the trash is empty");
        return Ok(());
    }

    let mut table = Table::new([
        Left("ID"),
        Left("FILE"),
        Right("SIZE"),
        Left("SINCE"),
        Left("REASON"),
        Cut("DATASET"),
    ]);
    for file in &trash.files {
        let dataset = match (file.dataset, &file.title) {
            (Some(id), title) => format!("{} {}", id.short(), title.as_deref().unwrap_or_default()),
            (None, _) if file.columns.is_empty() => "unknown".to_owned(),
            (None, _) => format!("unknown; columns: {}", file.columns.join(", ")),
        };
        let name = file.name.as_deref().unwrap_or("unknown");
        let since = moment(file.trashed_at);
        let cells = [&file.id, name, &bytes(file.bytes), &since, &file.reason, &dataset];
        table.row(cells.map(str::to_owned));
    }

    output.table(&table)?;
    output.suggest(
        "`dela trash restore ID` shares a file again; `dela trash empty` deletes all files",
    );
    Ok(())
}

fn name_of(file: &TrashedFile) -> String {
    clean(file.name.as_ref().unwrap_or(&file.id)).into_owned()
}

impl RestoreArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        if let Some(file) = &self.file {
            return self.restore(client, file, output);
        }

        let trashed_files = client.trash()?.value.files;
        if trashed_files.is_empty() {
            output.say("the trash is empty");
        }
        let mut to_restore = Vec::new();
        for file in trashed_files {
            match self.reason_to_skip(&file) {
                Some(reason) => output.warning(&format!(
                    "{} ({}) stays in the trash: {reason}",
                    name_of(&file),
                    file.id
                )),
                None => to_restore.push(file),
            }
        }
        self.confirm_republishing(&to_restore, output)?;

        let mut failure_count = 0;
        for file in &to_restore {
            if let Err(error) = self.restore(client, &file.id, output) {
                output.warning(&format!("{} ({}) stays in the trash", name_of(file), file.id));
                error.report(output);
                failure_count += 1;
            }
        }
        if failure_count > 0 {
            let files = count(failure_count, "file was", "files were");
            return Err(Error::refused(format!("{files} not restored")));
        }
        Ok(())
    }

    /// Returns why `--all` leaves a file in the trash, if it does.
    fn reason_to_skip(&self, file: &TrashedFile) -> Option<&'static str> {
        match file.reason.as_str() {
            "removed" => Some("it was removed or replaced; name it to restore it"),
            "superseded" => Some("it shows more than the newest edition; name it to restore it"),
            "withdrawn" if !self.confirm.can_confirm() => {
                Some("its dataset was withdrawn; name it, or pass --yes, to publish that again")
            }
            _ => None,
        }
    }

    /// Lists the files whose datasets were withdrawn, since restoring them undoes the withdrawal.
    fn confirm_republishing(
        &self,
        files: &[TrashedFile],
        output: &mut Output,
    ) -> Result<(), Error> {
        let describe = |file: &TrashedFile| {
            let title = file.title.as_ref().map_or_default(|title| format!(" \"{title}\""));
            format!("restoring {} publishes the withdrawn dataset{title} again", name_of(file))
        };
        let withdrawn = files.iter().filter(|file| file.reason == "withdrawn");
        let lines: Vec<String> = withdrawn.map(describe).collect();
        if lines.is_empty() {
            return Ok(());
        }
        self.confirm.ask_or_warn(&lines, output)
    }

    fn restore(&self, client: &Client, file: &str, output: &mut Output) -> Result<(), Error> {
        let options = RestoreOptions {
            dataset: self.dataset.as_ref().map(|name| name.resolve_own(client)).transpose()?,
            name: self.name.clone(),
            anyway: self.force,
            language: output.request_language(),
        };
        let answer = client.restore_trashed(file, &options)?;
        if output.is_json() {
            return Ok(output.json_line(&answer.json)?);
        }
        let report = &answer.value;
        let UploadNotices { mut restored_files, warnings, .. } = answer.extension();
        // Earlier releases restore only one file, and do not list it.
        if restored_files.is_empty() {
            restored_files.push(report.name.clone());
        }
        for name in restored_files {
            output.done(&format!("Restored {} to {}", clean(&name), report.dataset.short()))?;
        }
        for warning in warnings {
            output.warning(&clean(&warning.message));
        }
        Ok(())
    }
}

/// Saves a download as a new file. The download starts only if `path` does not exist.
pub(super) fn save_new(
    path: &Path,
    download: impl FnOnce() -> Result<Box<dyn Read>, ClientError>,
    output: &mut Output,
) -> Result<(), Error> {
    let display_path = path.display();
    if path.exists() {
        return Err(
            Error::refused(format!("{display_path} already exists")).hint("give a new file name")
        );
    }
    let written = write_file(path, download()?)?;
    output.say(&format!("saved {} as {display_path}", bytes(written)));
    Ok(())
}

impl EmptyArgs {
    fn run(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        super::removal::confirm_if_second_node_exists(client, &self.confirm, output)?;
        let (deleted_count, json) = if let Some(file) = &self.file {
            self.confirm_deletion(&clean(file), output)?;
            let answer = if self.personal_data {
                client.erase_trashed_personal_data(file)?
            } else {
                client.delete_trashed(file)?
            };
            (answer.value.files.len(), answer.json)
        } else {
            self.delete_listed(client, output)?
        };
        let message = format!("Deleted {}", count(deleted_count as u64, "file", "files"));
        Ok(output.json_or_done(&json, &message)?)
    }

    fn confirm_deletion(&self, names: &str, output: &mut Output) -> Result<(), Error> {
        self.confirm.ask(&[format!("permanently delete, with all editions: {names}")], output)
    }

    /// Deletes the files that are in the trash now, by id, so that a file that arrives during the
    /// prompt is kept. Returns how many were deleted, and a `TrashList` of them as JSON.
    fn delete_listed(
        &self,
        client: &Client,
        output: &mut Output,
    ) -> Result<(usize, String), Error> {
        let files = client.trash()?.value.files;
        if !files.is_empty() {
            let names: Vec<_> = files.iter().map(name_of).collect();
            self.confirm_deletion(&names.join(", "), output)?;
        }
        let mut responses = Vec::new();
        for file in &files {
            match client.delete_trashed(&file.id) {
                Ok(answer) => responses.push(answer.json),
                // It was restored or deleted since it was listed.
                Err(error) if error.status() == Some(404) => {
                    output.warning(&format!("{} is no longer in the trash", name_of(file)));
                }
                Err(error) => {
                    let progress = format!("deleted {} of {} files", responses.len(), files.len());
                    let hint = format!("{progress}; `dela trash` lists the rest");
                    return Err(Error::from(error).hint(hint));
                }
            }
        }
        let json = pages::join(&responses, "files", None).map_err(std::io::Error::from)?;
        Ok((responses.len(), json))
    }
}
