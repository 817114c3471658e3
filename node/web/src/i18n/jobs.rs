//! Texts about jobs and e-mail.

use dela_catalogue::language::{Words, words};
use dela_protocol::api::{JobOutcome, JobState};

pub(crate) const NAME: Words = words("Schemalagda hämtningar", "Jobs");
pub(crate) const TEXT: Words = words(
    "En schemalagd hämtning håller en fil aktuell. Om något ser fel ut ligger den förra utgåvan \
     kvar.",
    "A job fetches a file on a schedule. If something looks wrong, the previous edition stays \
     public.",
);
pub(crate) const CONNECT: Words =
    words("Hämta från en adress, databas eller mapp", "Fetch from a URL, database or folder");
pub(crate) const LEAD: Words = words(
    "Du får granska resultatet innan något publiceras. Sedan håller webbplatsen filen aktuell.",
    "You review the result before anything is published. The node then keeps the file up to \
     date.",
);
pub(crate) const NONE: Words =
    words("Det finns inga schemalagda hämtningar.", "There are no jobs.");
pub(crate) const NO_SOURCES: Words = words(
    "Be IT att ställa in de databaser och mappar som ni vill hämta från.",
    "Ask IT to set up the databases and folders that you want to fetch from.",
);
pub(crate) const URL: Words = words("Webbadress", "URL");
pub(crate) const URL_HINT: Words = words(
    "En fil, eller en tabell i RowStore, CKAN, PxWeb, OData, WFS, ArcGIS eller OGC API.",
    "A file, or a table in RowStore, CKAN, PxWeb, OData, WFS, ArcGIS or OGC API.",
);
pub(crate) const DATABASE: Words = words("Databas", "Database");
pub(crate) const FOLDER: Words = words("Mapp", "Folder");
pub(crate) const COMMAND: Words = words("Export", "Export");
pub(crate) const SOURCE: Words = words("Källa", "Source");
pub(crate) const QUERY: Words = words("SQL-fråga", "SQL query");
pub(crate) const QUERY_HINT: Words = words(
    "Välj bara kolumner som får vara offentliga, till exempel: SELECT namn, adress FROM skolor",
    "Select only columns that may be public, for example: SELECT name, address FROM schools",
);
pub(crate) const PATTERN: Words = words("Fil i mappen", "File in the folder");
pub(crate) const PATTERN_HINT: Words =
    words("Till exempel fakturor-*.csv.", "For example, invoices-*.csv.");
pub(crate) const FILE: Words = words("Filnamn (valfritt)", "File name (optional)");
pub(crate) const WHICH_FILES: Words = words("Om flera filer passar", "If several files match");
pub(crate) const NEWEST_FILE: Words = words("Publicera den senaste", "Publish the newest");
pub(crate) const NEWEST_FILE_HINT: Words = words(
    "Varje export innehåller alla rader och ersätter den förra.",
    "Each export has all rows, and replaces the previous one.",
);
pub(crate) const ONE_TABLE: Words =
    words("Publicera alla som en tabell", "Publish all of them as one table");
pub(crate) const ONE_TABLE_HINT: Words = words(
    "Varje fil har bara nya rader, till exempel en månad. Du granskar den senaste.",
    "Each file has only new rows, such as those of one month. You review the newest.",
);
pub(crate) const EVERY_FILE: Words =
    words("Publicera alla var för sig", "Publish each of them separately");
pub(crate) const EVERY_FILE_HINT: Words = words(
    "Till exempel kopior av ett register. Filerna behåller sina namn, och du granskar den senaste.",
    "For example, snapshots of a register. The files keep their names, and you review the newest.",
);
pub(crate) const FILES: Words = words("Filer i mappen", "Files in the folder");
pub(crate) const SCHEDULED_EVERY_FILE: Words = words(
    "När du publicerar startar en schemalagd hämtning som också publicerar alla andra filer som passar, först direkt och därefter:",
    "When you publish, a job starts that also publishes all other matching files, at once and after that:",
);
pub(crate) const EVERY: Words = words("Hur ofta", "How often");
pub(crate) const MINUTES: Words = words("minuter mellan körningarna", "minutes between runs");
pub(crate) const AT: Words = words("Klockslag i UTC (valfritt)", "Time of day in UTC (optional)");
pub(crate) const AT_HINT: Words = words(
    "UTC är en timme efter svensk tid, och två på sommaren. Skriv till exempel 05:30. Annars \
     körs dagliga hämtningar mellan 03:00 och 04:00 UTC.",
    "For example, 05:30. Otherwise daily jobs run between 03:00 and 04:00 UTC.",
);
pub(crate) const FETCH: Words = words("Hämta och granska", "Fetch and review");
pub(crate) const FETCHING: Words = words("Hämtar", "Fetching");
pub(crate) const UPDATE: Words = words("Visa hur det går", "Show the progress");
pub(crate) const FAILED: Words = words("Det gick inte.", "That did not work.");
pub(crate) const SCHEDULED: Words = words(
    "När du publicerar startar en schemalagd hämtning som håller filen aktuell:",
    "When you publish, a job starts to keep this file up to date:",
);
pub(crate) const NEW_DATA: Words = words("Nya data senast", "New data last arrived");
pub(crate) const NEXT: Words = words("Nästa körning", "Next run");
pub(crate) const RUN: Words = words("Hämta nu", "Fetch now");
pub(crate) const PAUSE: Words = words("Pausa", "Pause");
pub(crate) const RESUME: Words = words("Återuppta", "Resume");
pub(crate) const OPEN: Words = words("Logg och inställningar", "Log and settings");
pub(crate) const LOG: Words = words("Senaste körningar", "Latest runs");
pub(crate) const SETTINGS: Words = words("Inställningar", "Settings");
pub(crate) const REMOVE: Words = words("Ta bort hämtningen", "Remove the job");
pub(crate) const REMOVE_TEXT: Words = words(
    "Filen ligger kvar, men uppdateras inte längre.",
    "The file stays published, but is no longer updated.",
);
pub(crate) const MORE: Words = words("Fler hämtningar", "More jobs");
pub(crate) const MAIL: Words = words("E-post om problem", "E-mail about problems");
pub(crate) const MAIL_TO: Words = words("Skickas till", "Sent to");
pub(crate) const NO_MAIL: Words = words(
    "Webbplatsen skickar ingen e-post. Be IT att ställa in en e-postserver och mottagare.",
    "The node sends no e-mail. Ask IT to set a mail server and recipients.",
);
pub(crate) const TEST_MAIL: Words = words("Skicka ett testmeddelande", "Send a test message");
pub(crate) const MAIL_SENT: Words =
    words("E-postservern har tagit emot meddelandet.", "The mail server has accepted the message.");

pub(crate) const INTERVALS: [(&str, Words); 4] = [
    ("1440", words("Varje morgon", "Every morning")),
    ("10080", words("Varje vecka", "Every week")),
    ("60", words("Varje timme", "Every hour")),
    ("15", words("Varje kvart", "Every 15 minutes")),
];

/// Names the state of a job or the outcome of a run.
pub(crate) fn state(state: Option<JobState>) -> Words {
    match state.unwrap_or(JobState::New) {
        JobState::Running => FETCHING,
        JobState::Idle(JobOutcome::Published) => words("Publicerad", "Published"),
        JobState::Idle(JobOutcome::Unchanged) => words("Oförändrad", "Unchanged"),
        JobState::Idle(JobOutcome::Held) => words("Stoppad för granskning", "Held for review"),
        JobState::Idle(JobOutcome::Failed) => words("Misslyckades", "Failed"),
        JobState::Paused | JobState::Removed => words("Pausat", "Paused"),
        JobState::New => words("Schemalagt", "Scheduled"),
    }
}
