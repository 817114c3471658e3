//! Texts for the dataset page.

use dela_catalogue::language::{Words, words};

pub(crate) const ISSUED: Words = words("Publicerad", "Published");
pub(crate) const OVERDUE: Words = words("Uppdatering försenad sedan", "Update overdue since");
pub(crate) const SOURCE_UNCHANGED: Words =
    words("Oförändrad i källan", "Unchanged at its source on");
pub(crate) const NO_NEW_EDITION: Words =
    words("Oförändrad eller försenad sedan", "Unchanged or late since");
pub(crate) const NO_DATE: Words = words("Datum saknas", "No date given");

pub(crate) const OPEN_TABLE: Words = words("Öppna tabellen hos", "Open the table at");
pub(crate) const OPEN_PAGE: Words = words("Öppna sidan hos", "Open the page at");
pub(crate) const OPEN_API: Words = words("Öppna API:et", "Open the API");
pub(crate) const OPEN_METADATA: Words = words("Visa metadata", "Show the metadata");
pub(crate) const TABLE_API: Words = words("Tabellens API (PxWeb)", "API for this table (PxWeb)");

pub(crate) const DOCUMENTATION: Words = words("Dokumentation", "Documentation");
pub(crate) const CONFORMS_TO: Words = words("Följer", "Conforms to");
pub(crate) const EARLIER_VERSIONS: Words = words(
    "Tidigare versioner av beskrivningen (innehållet sparas inte)",
    "Earlier versions of the description (their content is not kept)",
);

// Successors

pub(crate) const HANDED_OVER: Words = words("Överlämnad av", "Handed over by");
pub(crate) const COPIED: Words = words(
    "Enligt utgivaren är detta en kopia av data från",
    "Its publisher states that this is a copy of data from",
);
pub(crate) const FORMER_MEMBER: Words = words(
    "Utgivaren är inte längre medlem. Beskrivningen uppdateras inte, och nätverket \
     tillhandahåller inte filerna.",
    "The publisher is no longer a member. The description is not updated, and \
     the federation does not serve the files.",
);
pub(crate) const SUCCESSOR: Words = words("Efterträdare:", "Successor:");
