//! The public texts about multi-file tables.

use dela_catalogue::language::{Words, words};

pub(crate) const FILES: [Words; 2] = [words("fil", "file"), words("filer", "files")];
pub(crate) const LIKE_FILES: Words = words("Liknande filer tillsammans", "Similar files together");
pub(crate) const ONE_TABLE: Words =
    words("En tabell med raderna från", "One table with the rows of");
pub(crate) const CHOOSE_FILE: Words = words("Visa bara en fil", "Show only one file");
pub(crate) const EARLIER_FILES: Words = words("Tidigare filer", "Earlier files");
pub(crate) const ONLY: Words = words("Här visas bara", "This shows only");
pub(crate) const WHOLE_TABLE: Words = words("Visa hela tabellen", "Show the whole table");
pub(crate) const LEFT_OUT: Words =
    words("Liknande filer som inte är med:", "Similar files that are not included:");
pub(crate) const TOGETHER: Words = words("Visa filerna tillsammans", "Show the files together");
pub(crate) const FIRST_ROWS_OF: Words = words("De första raderna i", "The first rows of");
pub(crate) const SHOW_FILE: Words = words("Visa filens rader", "Show the file's rows");
pub(crate) const DOWNLOAD_ALL: Words = words("Ladda ner alla rader", "Download all rows");
pub(crate) const EACH_FILE: Words = words("Tabellens filer", "The files of the table");
pub(crate) const PERIOD: Words = words("Period", "Period");
pub(crate) const PERIODS: Words = words("Perioder som ingår:", "Periods included:");
pub(crate) const SNAPSHOTS: Words = words(
    "Varje fil visar läget för en period, så perioderna ska inte läggas ihop.",
    "Each file is a snapshot of one period, so the periods must not be added up.",
);
pub(crate) const LATEST_SHOWN: Words =
    words("Raderna är från den senaste perioden,", "The rows are from the latest period,");
pub(crate) const LATEST_MAPPED: Words =
    words("Kartan visar den senaste perioden,", "The map shows the latest period,");
pub(crate) const ALL_SHOWN: Words =
    words("Raderna är från alla perioder.", "The rows are from all periods.");
pub(crate) const ALL_PERIODS: Words = words("Alla perioder", "All periods");
pub(crate) const AT_LEAST: Words = words("minst", "at least");
pub(crate) const PART_OF: Words =
    words("Filen är en del av en tabell med", "The file is a part of a table of");
