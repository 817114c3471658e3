//! The things that can happen to a dataset's files.

use std::collections::BTreeSet;

use dela_protocol::id::{EntityId, FileId};
use dela_protocol::limits::DATASET_FILES_MAX;
use dela_protocol::time::Timestamp;
use dela_tables::redaction::{Redaction, Rule};

use crate::{
    ClosedPeriods, DoubtfulFile, Hold, Interruption, KEPT_EDITIONS_MAX, OwnEdition, Removals,
    Target, TrashReason,
};

/// An input to [`apply`](crate::apply).
#[derive(Debug, Clone)]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum Event {
    /// New bytes are published.
    Submit { submission: Submission, origin: Origin },
    /// New bytes for the file `name` wait for a person, in place of any earlier hold.
    Hold { name: String, hold: Box<Hold>, origin: Origin },
    /// A person publishes a file's held edition.
    Accept(Submission),
    /// The held edition of `from`, which is not public, is meant for the public file `to`. That gets
    /// its rules and its job too, and is called `name` once the edition is accepted.
    MoveHold { from: String, to: String, name: String },
    /// The public edition `hash` of the file `name` has been examined. If it is the last of a period that
    /// must be kept, `hold` makes it the held edition of a new file.
    ClosePeriod { name: String, hash: FileId, hold: Option<Box<Hold>> },
    /// The held edition with these bytes is deleted, if the file `name` still has it.
    Discard { name: String, hash: FileId },
    /// A file gets another name. If a person chose it, going back to an edition `is_undone` with it.
    Rename { from: String, to: String, is_undone: bool },
    /// An earlier public edition becomes the newest again.
    Revert(Submission),
    /// The newest edition, `source`, is redacted or gets another schema.
    Rewrite { submission: Submission, source: FileId },
    /// A person keeps the sharp change in a file's newest edition.
    Approve { name: String },
    /// A person keeps a public edition from expiring, or stops keeping it.
    Keep { name: String, hash: FileId, is_kept: bool },
    /// The redaction of a file, which need not be public, changes. New rules apply `since` then.
    ChangeRules {
        name: String,
        redaction: Box<Redaction>,
        changed_at: Option<Timestamp>,
        settled_at: Option<Timestamp>,
        since: Timestamp,
    },
    /// A person has stated the rules of all tables again, after the list was lost.
    RulesRestated,
    /// Editions are removed from every node. If they are all of a file, `whole_file` is its name.
    Remove { targets: Vec<Target>, whole_file: Option<String>, disposal: Disposal },
    /// A file returns from the trash.
    Restore(Return),
    /// Entries of the trash are deleted for good.
    EmptyTrash { entries: BTreeSet<String> },
    /// An entry of the trash is not needed, if its file is public again with all its editions, which are intact.
    Recovered { entry: String },
    /// An entry of the trash lacks an edition: its bytes were missing, or another dataset has them now.
    DropFromTrash { entry: String, hash: FileId },
    /// The dataset has just been withdrawn or restricted. The copies of another organisation's files are
    /// not kept.
    Withdraw { reason: TrashReason, is_listed: bool },
    /// The dataset gets exactly the files of another agency's, which it takes over.
    HandOver(Vec<SignedFile>),
    /// The links with these names are gone. The copies of another organisation's files are not kept.
    Unlink { names: Vec<String>, is_listed: bool },
    /// A person has added or changed the job with this id.
    Job { job: String, event: JobEvent },
    /// A person changes the given settings of the guard.
    SetGuard { holds_uploads: Option<bool>, may_shrink: Option<bool> },
    /// A person answers for the dataset's future closed periods.
    AnswerClosedPeriods(ClosedPeriods),
    /// The description has got values from the files, or fields together with a file.
    NoteFields { last_fields: Option<String>, filled_in: BTreeSet<String> },
    /// These are the agency's signed records now. They may have returned from peers.
    Records(Box<Records>),
}

/// An edition to publish.
#[derive(Debug, Clone)]
pub struct Submission {
    /// The name of its file.
    pub name: String,
    /// The edition. Its supplier follows from the event.
    pub edition: OwnEdition,
    /// The hash of the bytes as they came, which is another if they were redacted.
    pub submitted: FileId,
    /// The rules that it was redacted by.
    pub rules: Vec<Rule>,
    /// The file's state of doubt once it is published.
    pub doubtful: Option<DoubtfulFile>,
    /// The earlier editions that show something that this one hides.
    pub superseded: BTreeSet<FileId>,
    /// The most editions that the file keeps.
    pub editions_max: usize,
}

/// The sender of new bytes.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum Origin {
    /// A person or a script.
    Upload,
    /// A job, with its name for the file, and any reason for a review that all its files share.
    Job { job: String, name: String, interruption: Option<Interruption> },
    /// The link with this name for the file.
    Link { name: String },
}

/// A person's change to a job. The names are the job's own.
#[derive(Debug, Clone)]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum JobEvent {
    /// It is new. It has one file, or else a folder. A person may have published its first file.
    Add { name: Option<String>, is_published: bool },
    /// It may fetch these files again after their removal.
    Resume { names: Vec<String> },
    /// Its file comes from another source.
    ChangeSource { name: String },
    /// The source of a file is as it was before the file that was held.
    Unchanged { name: String },
}

/// The effect of a removal on the publisher's own copy.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Disposal {
    /// It moves to the trash.
    Trash,
    /// It is deleted.
    Erase,
    /// It is deleted with all that was learnt from it, and the same bytes need a review from now on.
    PersonalData,
}

/// A file that returns from the trash.
#[derive(Debug, Clone)]
pub struct Return {
    /// Its entry, unless that belongs to another dataset or to none.
    pub entry: Option<String>,
    /// The name that a person has chosen. It is needed if there is no entry.
    pub name: Option<String>,
    /// Its editions, newest first.
    pub editions: Vec<OwnEdition>,
    /// The rules that the newest was redacted by.
    pub rules: Vec<Rule>,
}

/// The agency's signed records about a dataset.
#[derive(Debug, Clone)]
pub struct Records {
    /// The state of its description.
    pub standing: Standing,
    /// That description, encoded and in Base64, unless it is another organisation's.
    pub description: Option<String>,
    /// Its files, or `None` if the state is known to agree with them.
    pub files: Option<Vec<SignedFile>>,
    /// Whether it belongs to another organisation, so that all its files come from links.
    pub is_listed: bool,
}

/// The state of a dataset's description.
#[derive(Debug, Clone, PartialEq, Eq)]
#[expect(missing_docs, reason = "each variant explains its fields")]
pub enum Standing {
    /// It may have files. `is_stated` is whether its access rights say so.
    Public { is_stated: bool },
    /// It is published with these access rights, which allow no files.
    Restricted { rights: Option<String> },
    /// It was withdrawn.
    Withdrawn,
    /// The catalogue has no record of it.
    Unknown,
}

/// A file in a signed list.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SignedFile {
    /// Its name.
    pub name: String,
    /// Its earlier names, the latest first.
    pub former_names: Vec<String>,
    /// Its editions, newest first.
    pub editions: Vec<OwnEdition>,
}

/// The circumstances of an event.
#[derive(Debug, Clone)]
pub struct Context {
    /// The dataset.
    pub dataset: EntityId,
    /// The time of the system clock.
    pub now: Timestamp,
    /// The time up to which the removal of a whole file retracts it.
    pub present: Timestamp,
    /// A later time than this was read from a wrong clock.
    pub horizon: Timestamp,
    /// Whether the node has all its agency's records.
    pub is_complete: bool,
    /// The agency's signed removals.
    pub removals: Removals,
}

/// Why an event cannot happen.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum Refusal {
    /// The state is damaged, so the dataset takes no files.
    #[error("the node's record of this dataset's files is damaged, so the dataset takes no files")]
    Damaged,
    /// There is no public file with this name.
    #[error("the dataset has no file \"{0}\"")]
    NoFile(String),
    /// Another file has this name.
    #[error("the dataset already has another file named \"{0}\"")]
    NameTaken(String),
    /// The dataset is full.
    #[error("a dataset can have at most {DATASET_FILES_MAX} files")]
    TooManyFiles,
    /// The file has no public edition with this hash.
    #[error("\"{0}\" has no public edition {1}")]
    NoEdition(String, FileId),
    /// The file has no room for another kept edition.
    #[error("\"{0}\" already has {KEPT_EDITIONS_MAX} kept editions, which is the limit")]
    TooManyKept(String),
    /// The file has changed since the event was planned.
    #[error("\"{0}\" was replaced, renamed or removed meanwhile")]
    Outdated(String),
    /// The edition lacks some of its file's redaction rules.
    #[error("\"{0}\" has redaction rules that this edition does not follow")]
    NotRedacted(String),
}
