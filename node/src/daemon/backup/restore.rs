//! `delad restore`: unpacks a backup into a data folder.
//!
//! Invariant: an existing agency is never overwritten, and a truncated backup restores nothing.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use clap::Args;
use dela_catalogue::language::Language;
use dela_core::carry_over::carry_over;
use dela_core::config::Config;
use dela_core::identity;
use dela_core::identity::Identity;
use dela_core::identity::tokens::Tokens;
use dela_core::ops::problems::went_back::describe;
use dela_core::publish::own_records::BackupRecords;
use dela_os::atomic_file;
use dela_os::clock::now;
use dela_os::data_folder::restore_point::RestorePoint;
use dela_os::data_folder::went_back::WentBack;
use dela_os::data_folder::{self, went_back};
use dela_store::StoreError;

use super::archive::END;
use super::draft::Draft;
use super::inspection::{Findings, Inspection, count_entries};
use super::reader::{Entry, ReadError, Sink, Source};
use super::unpack::Unpacker;
use super::{
    BackupError, BackupMetadata, CATALOGUE, LABEL, Outcome, SAVED_TOKENS, file_error, legacy,
};
use crate::node::rehearsal;

/// Restore a backup into a data folder
///
/// Start the node afterwards. A node that had no peers is restored from the backup alone. Any other
/// node first fetches its catalogue from its peers, and their newer records take precedence.
///
/// Jobs, sources, link checks and automatic votes wait until you run `dela resume`, and named tokens are
/// disabled, because staff may have changed them since the backup.
///
/// The agency's files are served again when all other members have answered, or after `dela resume`.
/// With --replace they are served at once, because the node keeps its removals, rules and hidden entries.
///
/// If a part of the backup is damaged, the rest is restored, and the exit code is 1.
#[derive(Debug, Default, Args)]
pub(crate) struct RestoreArgs {
    /// The archive written by `delad backup`, a folder with its files, or `-` for stdin
    #[arg(value_name = "FILE")]
    pub(super) file: PathBuf,
    /// Let jobs, sources, link checks and automatic votes continue at once, and keep the named tokens
    /// valid; use this only if nothing has changed since the backup, as in a planned move to another machine
    #[arg(long)]
    pub(super) resume: bool,
    /// Set the present contents of the data folder aside, in a folder within it; the node must be
    /// stopped
    #[arg(long)]
    pub(super) replace: bool,
    /// Restore a copy to practise on, which never has peers, mail, webhooks or jobs
    #[arg(long, conflicts_with_all = ["resume", "replace"])]
    pub(super) rehearsal: bool,
}

/// Restores a backup.
pub(crate) fn restore(config: &Config, args: &RestoreArgs) -> Result<Outcome, BackupError> {
    let data = &config.data;
    if Identity::exists(data) && !args.replace {
        return Err(BackupError::Occupied(data.clone()));
    }
    let source = Source::open(&args.file)?;
    let _lock = if args.replace { Some(lock_stopped_node(data)?) } else { None };

    let draft = Draft::create(data).map_err(file_error(data))?;
    let (findings, next_steps) = match prepare_draft(source, &draft, args, data) {
        Ok(prepared) => prepared,
        Err(error) => {
            draft.delete().map_err(file_error(&draft.path))?;
            return Err(match error {
                ReadError::Invalid(why) => BackupError::Unreadable { path: args.file.clone(), why },
                ReadError::Sink(error) => error,
            });
        }
    };

    let aside_folders =
        if args.replace { draft.set_old_contents_aside(now()) } else { Ok(Vec::new()) };
    let aside_folders = aside_folders.map_err(file_error(data))?;
    let renamed = draft.place().map_err(file_error(data))?;

    let text = summary(data, &findings, &aside_folders, &renamed) + &next_steps;
    let mut outcome = Outcome { text: text + "the operator gets a new token\n", failure: None };
    if !findings.damage.is_empty() {
        outcome.failure =
            Some("the backup is damaged, and only its intact parts were restored".into());
    }
    Ok(outcome)
}

fn lock_stopped_node(data: &Path) -> Result<dela_store::Hold, BackupError> {
    dela_store::hold(&data.join(data_folder::STORE)).map_err(|error| match error {
        StoreError::InUse { .. } => BackupError::Running(data.to_owned()),
        other => file_error(data)(io::Error::other(other)),
    })
}

/// Unpacks and inspects a backup, and readies it for the node's next start. Returns the findings, and
/// what the operator must do next.
fn prepare_draft(
    source: Source,
    draft: &Draft,
    args: &RestoreArgs,
    data: &Path,
) -> Result<(Findings, String), ReadError> {
    let archive = args.file.metadata().ok().filter(fs::Metadata::is_file);
    let archive_bytes = archive.map(|metadata| metadata.len());
    let mut sink = DraftSink { draft, archive_bytes, inspection: Inspection::default() };
    let integrity = source.read(&mut sink)?;
    let findings = sink.inspection.finish(integrity)?;

    let ready_for_start = || {
        let knows_takedowns = args.replace && carry_over(data, &draft.path)?;
        // Nothing has changed before a move, and nobody else can reach a rehearsal.
        if !knows_takedowns && !args.resume && !args.rehearsal {
            went_back::withhold_files(&draft.path, true)?;
        }
        let gone_back_notice = mark_gone_back(&draft.path, &findings.label, args.resume)?;
        let mut text = record_restore(&draft.path, &findings)?;
        if args.rehearsal {
            atomic_file::replace(&draft.path.join(data_folder::REHEARSAL), &[])?;
            text += &rehearsal_steps(data);
        } else {
            text += first_start_advice(findings.records.as_ref());
            text += &gone_back_notice;
        }
        draft.sync().map(|()| text)
    };
    let next_steps = ready_for_start().map_err(file_error(data))?;
    Ok((findings, next_steps))
}

/// Writes a backup to the draft, and inspects what was written.
struct DraftSink<'a> {
    draft: &'a Draft,
    /// The size of the archive, if it is a file.
    archive_bytes: Option<u64>,
    inspection: Inspection,
}

impl Sink for DraftSink<'_> {
    fn begin(&mut self, label: &BackupMetadata) -> Result<(), BackupError> {
        self.draft.require_room(&label.bytes)?;
        // The labels of releases up to 0.5.0 have no sizes.
        if let Some(bytes) = self.archive_bytes
            && label.bytes.is_empty()
            && self.draft.is_on_one_volume()
        {
            self.draft.require_room(&BTreeMap::from([(String::new(), bytes)]))?;
        }
        self.inspection.begin(label)
    }

    fn folder(&mut self, entry: &Entry) -> Result<(), BackupError> {
        Unpacker(&self.draft.path).folder(entry)
    }

    fn file(&mut self, entry: &Entry, content: &mut dyn Read) -> Result<(), BackupError> {
        if entry.name == Path::new(LABEL) || entry.name == Path::new(END) {
            return Ok(());
        }
        Unpacker(&self.draft.path).file(entry, content)?;

        let path = self.draft.path.join(&entry.name);
        self.inspection.file(entry, &mut File::open(&path).map_err(file_error(&path))?)
    }
}

fn summary(data: &Path, findings: &Findings, aside: &[PathBuf], renamed: &[String]) -> String {
    let Findings { label, damage, .. } = findings;
    let data = data.display();
    let mut text = format!("{data} now contains agency {} as of {}\n", label.agency, label.made_at);

    for folder in aside {
        let folder = folder.display();
        let _ =
            writeln!(text, "its old contents are in {folder}; delete that when nothing is missing");
    }
    for name in renamed {
        let _ =
            writeln!(text, "{name} was saved under this name because the original name was taken");
    }
    for file in label.outside.iter().filter(|file| !Path::new(file).exists()) {
        let _ = writeln!(
            text,
            "warning: the node needs {file}, which is not in the backup; copy it here"
        );
    }
    for sentence in damage {
        let _ = writeln!(text, "warning: {sentence}");
    }
    text
}

/// Puts the named tokens in place, and sets the flag that the node has gone back in time, unless it
/// only moves. Returns what the operator must know about that.
fn mark_gone_back(draft: &Path, label: &BackupMetadata, is_move: bool) -> io::Result<String> {
    let tokens = draft.join(data_folder::TOKENS);
    atomic_file::unless_missing(fs::rename(draft.join(SAVED_TOKENS), &tokens))?;
    let mut text = String::new();
    // The tokens are opened only to find out whether their file is damaged.
    if Tokens::open(draft).is_err() {
        fs::remove_file(tokens)?;
        text.push_str("warning: the named tokens are damaged; create them again\n");
    }

    went_back::migrate(draft)?;
    if !is_move {
        went_back::set(draft, Some(label.made_at))?;
    }

    let flag = WentBack::read(draft)?;
    let mut valid_tokens = went_back::token_names(draft)?;
    valid_tokens.retain(|name| !flag.disabled_tokens.contains(name));
    if !valid_tokens.is_empty() {
        let _ = writeln!(text, "these named tokens are valid: {}", valid_tokens.join(", "));
    }
    if flag.since.is_some() {
        let _ = writeln!(text, "{}", describe(&flag, Language::English).join("\n"));
    }
    Ok(text)
}

/// Records the time to which the folder returns, and converts a backup without records. Returns a
/// description of the catalogue.
fn record_restore(draft: &Path, findings: &Findings) -> io::Result<String> {
    let label = &findings.label;
    let made_at = format!("{}\n", label.made_at);
    atomic_file::replace(&draft.join(data_folder::BACKED_UP), made_at.as_bytes())?;
    RestorePoint::record(draft, label.made_at)?;
    if let Some(records) = &findings.records {
        return Ok(count_entries(records));
    }

    // A backup of release 0.1.0 has the catalogue only as Turtle.
    let text = "this backup contains no signed records. Files for which no peer has a record move \
                to the trash and lose their names; share them again with `dela trash restore`\n";
    let path = draft.join(data_folder::RESTORED_RECORDS);
    if let Err(error) = legacy::convert(&draft.join(CATALOGUE), label.agency, &path) {
        return Ok(format!("{text}the backup has no usable catalogue either ({error})\n"));
    }
    let agency = identity::stated(draft).map_err(io::Error::other)?;
    Ok(text.to_owned() + &count_entries(&BackupRecords::read(&File::open(path)?, &agency)?))
}

/// Returns what the first start will do.
fn first_start_advice(records: Option<&BackupRecords>) -> &'static str {
    if records.is_some_and(BackupRecords::had_peers) {
        "to finish, start delad. It fetches the catalogue from its peers, whose newer records \
         replace the backup's. If no peer is left, start it once with --reset-catalogue\n"
    } else {
        "to finish, start delad. If it knows other nodes, it waits for them before it publishes. \
         If they are gone, start it once with --reset-catalogue\n"
    }
}

fn rehearsal_steps(data: &Path) -> String {
    let data = data.display();
    let address = rehearsal::HTTP;
    format!(
        "this is a rehearsal: it never has peers, mail, webhooks or jobs\n\
         start it with `delad --data {data}`, and open http://{address}\n\
         give `dela` the options `--node http://{address} --data {data}`, or it uses the real node\n"
    )
}
