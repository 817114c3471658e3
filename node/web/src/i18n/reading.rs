//! Texts about how a table was read, and about the changes between two editions.

use dela_catalogue::language::{Words, words};

pub(crate) const WARNINGS: Words = words("Tänk på det här", "Please note");
pub(crate) const REMARKS: Words = words("Anmärkningar i filen", "Remarks in the file");
pub(crate) const NO_TABLE: Words =
    words("Filen kan inte visas som tabell.", "The file cannot be shown as a table.");
pub(crate) const CONFIRMED: Words = words(
    "Utgivaren har bekräftat att tabellen är rätt läst.",
    "The publisher has confirmed that the table is read correctly.",
);
pub(crate) const DECLARED: Words = words(
    "Källan anger själv hur tabellen ska läsas.",
    "The source itself states how the table is to be read.",
);
pub(crate) const INFERRED: Words = words(
    "Tabellen är läst automatiskt. Utgivaren har inte bekräftat resultatet.",
    "The table was read automatically. The publisher has not confirmed the result.",
);
pub(crate) const ODD: Words = words("avvikande värde", "irregular value");
pub(crate) const ODD_TEXT: Words = words(
    "Värdet är av ett annat slag än resten av kolumnen. Det visas som det står i filen, men ingår \
     inte i jämförelser och summor.",
    "This value is of a different type from the rest of its column. It is shown as written, but \
     left out of comparisons and sums.",
);
pub(crate) const ONE_LEFT_OUT: Words = words(
    "rad har ett avvikande värde som inte går att jämföra, och visas därför inte.",
    "row has an irregular value that cannot be compared, so it is not shown.",
);
pub(crate) const LEFT_OUT: Words = words(
    "rader har avvikande värden som inte går att jämföra, och visas därför inte.",
    "rows have irregular values that cannot be compared, so they are not shown.",
);

// Changes between editions

pub(crate) const CHANGES: Words = words("Ändringar i", "Changes in");
pub(crate) const SINCE_PREVIOUS: Words =
    words("Jämfört med föregående utgåva:", "Compared with the previous edition:");
pub(crate) const SHOW_CHANGES: Words = words("Visa ändringarna", "Show the changes");
pub(crate) const NEW_EDITION: Words = words("Utgåvan från", "The edition of");
pub(crate) const OLD_EDITION: Words = words("jämförd med den från", "compared with that of");
pub(crate) const ONE_CHANGED: Words = words("rad ändrad", "row changed");
pub(crate) const CHANGED: Words = words("rader ändrade", "rows changed");
pub(crate) const ONE_ADDED: Words = words("rad tillagd", "row added");
pub(crate) const ADDED: Words = words("rader tillagda", "rows added");
pub(crate) const ONE_REMOVED: Words = words("rad borttagen", "row removed");
pub(crate) const REMOVED: Words = words("rader borttagna", "rows removed");
pub(crate) const NO_CHANGES: Words = words(
    "inga ändrade rader i de kolumner som båda utgåvorna har",
    "no rows changed in the columns that both editions have",
);
pub(crate) const COLUMNS_REMOVED: Words = words("Borttagna kolumner:", "Removed columns:");
pub(crate) const MATCHED_BY: Words = words("Raderna känns igen på:", "Rows are matched by:");
pub(crate) const MATCHED_WHOLE: Words = words(
    "Ingen kolumn skiljer raderna åt. En rättad rad räknas därför som en borttagen och en tillagd.",
    "No column identifies the rows, so a corrected row counts as one removed and one added.",
);
pub(crate) const PARTIAL: Words = words(
    "En av filerna är för stor för att jämföras i sin helhet, så antalen kan vara fel.",
    "One of the files is too large to compare in full, so the numbers may be wrong.",
);
pub(crate) const CHANGED_ROWS: Words = words("Rader som skiljer sig", "Rows that differ");
pub(crate) const CHANGE: Words = words("Ändring", "Change");
pub(crate) const IS_ADDED: Words = words("Tillagd", "Added");
pub(crate) const IS_REMOVED: Words = words("Borttagen", "Removed");
pub(crate) const BEFORE: Words = words("förut", "before");
pub(crate) const NOW: Words = words("nu", "now");
pub(crate) const EMPTY: Words = words("(tomt)", "(empty)");
pub(crate) const ROWS_LISTED: Words = words("Rader som visas här:", "Rows shown here:");
pub(crate) const COLUMNS_LISTED: Words = words("Kolumner som visas här:", "Columns shown here:");
pub(crate) const DOWNLOAD_NEW: Words =
    words("Ladda ner den nya utgåvan", "Download the new edition");
pub(crate) const DOWNLOAD_OLD: Words =
    words("Ladda ner den gamla utgåvan", "Download the old edition");
pub(crate) const MASKED: Words =
    words("Vissa uppgifter är maskerade eller utelämnade.", "Some details are masked or left out.");
