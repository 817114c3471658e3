//! Why a job was refused or a run failed, and the remedy.

use std::io;
use std::time::Duration;

use dela_catalogue::fetch::FetchError;
use dela_catalogue::language::{Words, words};
use dela_protocol::api::JobRun;
use serde::{Deserialize, Serialize};

use crate::publish::PublishError;
use crate::sandbox::collect::CollectError;

/// A failure. Its message has no secret.
#[derive(Debug, Clone, thiserror::Error)]
#[error("{message}")]
#[non_exhaustive]
pub struct JobError {
    /// Its kind.
    pub reason: Reason,
    /// The details, in English.
    pub message: String,
    pub(super) retry_after: Option<Duration>,
}

/// The kinds of failure, which [`Self::remedy`] explains.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Reason {
    NotFound,
    Exists,
    Source,
    FileName,
    Schedule,
    Query,
    Forbidden,
    Secret,
    Address,
    Unreachable,
    Incomplete,
    Database,
    Folder,
    Command,
    TooLarge,
    Removed,
    Restored,
    Discarded,
    Dataset,
    Node,
    Full,
    LeftOut,
}

impl Reason {
    pub(super) fn because(self, message: impl AsRef<str>) -> JobError {
        JobError { reason: self, message: format!("{:.600}", message.as_ref()), retry_after: None }
    }

    /// Returns the reason with this name in the API.
    pub fn from_code(code: &str) -> Option<Self> {
        serde_json::from_value(code.into()).ok()
    }

    /// Returns why a run failed, if it did.
    pub fn of_run(run: &JobRun) -> Option<Self> {
        Self::from_code(run.reason.as_ref()?)
    }

    pub(super) fn code(self) -> Option<String> {
        serde_json::to_value(self).and_then(serde_json::from_value).ok()
    }

    /// Returns whether the failure may end without a change to the job.
    pub(super) const fn is_transient(self) -> bool {
        use Reason::{Command, Database, Folder, Incomplete, Node, Secret, Unreachable};
        matches!(self, Unreachable | Incomplete | Database | Folder | Command | Secret | Node)
    }

    /// Returns what to do. Commands come last, between backticks.
    #[expect(clippy::too_many_lines, reason = "it is a table of texts")]
    pub const fn remedy(self) -> Words {
        match self {
            Self::NotFound => words(
                "Öppna listan över hämtningar igen.",
                "Open the list of jobs again. The command is `dela job list`.",
            ),
            Self::Exists => words(
                "Ändra eller ta bort en befintlig hämtning, eller välj ett annat filnamn.",
                "Change or remove an existing job, or choose another file name.",
            ),
            Self::Source => words(
                "Ange en webbadress utan lösenord, eller välj en källa som IT har ställt in.",
                "Give a URL without a password, or choose a source that the operator has \
                 defined.",
            ),
            Self::FileName => words(
                "Ge filen ett namn utan snedstreck. En databas eller ett API kräver ändelsen \
                 .csv, .json eller .geojson.",
                "Give the file a name without slashes. A database or an API needs the extension \
                 .csv, .json or .geojson.",
            ),
            Self::Schedule => words(
                "Välj ett intervall mellan en minut och ett år. Ett klockslag, som 05:30, \
                 kräver hela dygn.",
                "Choose an interval between a minute and a year. A time of day, such as 05:30, \
                 needs whole days.",
            ),
            Self::Query => words(
                "Rätta frågan. Den ska vara en enda SELECT-sats, med tabeller och kolumner som \
                 kontot får läsa.",
                "Correct the query. It must be one SELECT statement, with tables and columns that \
                 the account may read.",
            ),
            Self::Forbidden => words(
                "Webbplatsen får inte läsa källan. Be IT att ge den tillgång.",
                "The node may not read the source. Ask the operator to give it access. See \
                 `how-to/schedule-a-job.md`.",
            ),
            Self::Secret => words(
                "Källans lösenord eller nyckel saknas på servern. Be IT att lägga tillbaka filen.",
                "The source's password or key is missing on the server. Ask the operator to put \
                 its file back.",
            ),
            Self::Address => words(
                "Kontrollera adressen i en webbläsare, och rätta den.",
                "Check the URL in a browser, and correct it.",
            ),
            Self::Unreachable => words(
                "Källan svarar inte som den ska. Kontakta den som sköter den om felet består.",
                "The source is not responding properly. If this lasts, contact whoever runs it.",
            ),
            Self::Incomplete => words(
                "Källan lämnade inte ut hela tabellen. Kontakta den som sköter den om felet \
                 består.",
                "The source did not deliver the whole table. If this lasts, contact whoever \
                 runs it.",
            ),
            Self::Database => words(
                "Be IT att kontrollera databasen och kontot.",
                "Ask the operator to check the database and the account.",
            ),
            Self::Folder => words(
                "Kontrollera att exporten har skrivit färdigt en fil som passar mönstret.",
                "Check that the export has finished writing a file that matches the pattern.",
            ),
            Self::Command => words(
                "Be IT att läsa kommandots felutskrift.",
                "Ask the operator to read the command's error output. It is in the data folder, \
                 under `command-errors`.",
            ),
            Self::TooLarge => words(
                "Hämta färre rader, till exempel ett år per fil.",
                "Fetch fewer rows, such as one year for each file.",
            ),
            Self::Removed => words(
                "Filen har tagits bort. Rätta källan och återuppta hämtningen, eller ta bort den.",
                "The file was removed. Correct the source and resume the job, or remove it. The \
                 command is `dela job set ID --resume`.",
            ),
            Self::Restored => words(
                "Webbplatsen har gått tillbaka i tiden, och hämtningen kan ha ändrats sedan dess. \
                 Kontrollera källan och återuppta hämtningen, eller ta bort den.",
                "The node has gone back in time, and the job may have been changed since. Check its \
                 source and resume it, or remove it. The command is `dela job set ID --resume`.",
            ),
            Self::Discarded => words(
                "Hämtningens senaste fil har kastats. Rätta källan och kör hämtningen igen.",
                "The job's latest file was discarded. Correct the source and run the job again. The \
                 command is `dela job run ID`.",
            ),
            Self::Dataset => words(
                "Kontrollera att datamängden är publicerad och offentlig, eller ta bort hämtningen.",
                "Check that the dataset is published and public, or remove the job.",
            ),
            Self::Full => words(
                "Datamängden har inte plats för fler filer. Ta bort gamla filer ur den och ur \
                 mappen, eller slå ihop dem till färre filer.",
                "The dataset has no room for more files. Remove old files from it and from the \
                 folder, or merge them into fewer files.",
            ),
            Self::LeftOut => words(
                "Filen har tagits bort, men ligger kvar i mappen. Flytta den därifrån, eller \
                 rätta den och återuppta hämtningen.",
                "The file was removed, but is still in the folder. Move it out of the folder, or \
                 correct it and resume the job. The command is `dela job set ID --resume`.",
            ),
            Self::Node => words(
                "Webbplatsen kan inte publicera just nu. Be IT att se över driftstatusen.",
                "The node cannot publish at the moment. Ask the operator to check its health. \
                 The command is `dela doctor`.",
            ),
        }
    }
}

impl JobError {
    /// Adds the server's own explanation.
    pub(super) fn quoting(mut self, explanation: Option<String>) -> Self {
        self.message.extend(explanation.map(|text| format!("; the server says: {text}")));
        self
    }
}

impl From<FetchError> for JobError {
    fn from(error: FetchError) -> Self {
        let reason = match &error {
            _ if error.may_pass() => Reason::Unreachable,
            FetchError::TooLong { .. } => Reason::TooLarge,
            FetchError::Refused { .. } | FetchError::Status { status: 401 | 403 | 407, .. } => {
                Reason::Forbidden
            }
            _ => Reason::Address,
        };
        Self {
            retry_after: error.retry_after().map(Duration::from_secs),
            ..reason.because(error.to_string())
        }
    }
}

impl From<io::Error> for JobError {
    fn from(error: io::Error) -> Self {
        let is_large = error.kind() == io::ErrorKind::FileTooLarge;
        (if is_large { Reason::TooLarge } else { Reason::Node }).because(error.to_string())
    }
}

impl From<tokio::task::JoinError> for JobError {
    fn from(error: tokio::task::JoinError) -> Self {
        io::Error::from(error).into()
    }
}

impl From<CollectError> for JobError {
    fn from(error: CollectError) -> Self {
        match error {
            CollectError::Fetch(error) => error.into(),
            CollectError::Local(error) => error.into(),
            CollectError::Incomplete(reason) => Reason::Incomplete.because(reason),
        }
    }
}

impl From<PublishError> for JobError {
    fn from(error: PublishError) -> Self {
        match error {
            PublishError::Sensitive { .. } => Reason::Removed
                .because("the source still has the file that was removed as personal data"),
            PublishError::TooManyFiles => Reason::Full.because(error.to_string()),
            PublishError::Dataset { .. } => Reason::Dataset.because(error.to_string()),
            _ => Reason::Node.because(error.to_string()),
        }
    }
}
