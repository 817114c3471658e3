//! Texts for the layout, the search page and the dataset page, many of which other pages share.

use dela_catalogue::language::{Words, words};

pub(crate) const TAGLINE: Words = words(
    "Öppna data, direkt från dem som publicerar dem",
    "Open data, straight from the agencies that publish it",
);
pub(crate) const REHEARSAL: Words = words(
    "Övning: det här är en återställd säkerhetskopia. Inget som görs här når den riktiga webbplatsen.",
    "Rehearsal: this is a restored backup. Nothing that is done here reaches the real site.",
);
pub(crate) const SKIP: Words = words("Hoppa till innehållet", "Skip to main content");
pub(crate) const DATASETS: Words = words("Datamängder", "Datasets");
pub(crate) const DATASETS_SHORT: Words = words("Data", "Data");
pub(crate) const NOTES_SHORT: Words = words("Frågor", "Questions");
pub(crate) const AGENCIES: Words = words("Organisationer", "Agencies");
pub(crate) const MAIN_NAVIGATION: Words = words("Huvudmeny", "Main menu");
pub(crate) const OTHER_LANGUAGE: Words = words("In English", "På svenska");
pub(crate) const SEARCH_LABEL: Words = words("Sök öppna data", "Search open data");
pub(crate) const SEARCH_BUTTON: Words = words("Sök", "Search");
pub(crate) const SORT_LABEL: Words = words("Sortera efter", "Sort by");
pub(crate) const FILTERS: Words = words("Filtrera", "Filter");
pub(crate) const REMOVE_FILTER: Words = words("Ta bort filtret", "Remove filter");
pub(crate) const REMOVE_ALL: Words = words("Rensa alla filter", "Clear all filters");
pub(crate) const HIT: Words = words("träff", "result");
pub(crate) const HITS: Words = words("träffar", "results");
pub(crate) const HITS_FOR: Words = words("för", "for");
pub(crate) const NO_HITS: Words = words("Inga träffar", "No results");
pub(crate) const NO_HITS_HINT: Words = words(
    "Pröva färre eller andra ord, eller ta bort ett filter.",
    "Try fewer or different words, or remove a filter.",
);
pub(crate) const PASSED_ON_BY: Words = words("genom", "via");
pub(crate) const NONE_HAS_ALL: Words = words(
    "Ingen träff innehåller alla dina sökord. Här är de som passar bäst.",
    "No results match all your words. These are the closest.",
);
pub(crate) const BEST_FIRST: Words =
    words("Bästa träffarna visas först.", "The best matches come first.");
pub(crate) const BY_THEME: Words = words("Eller bläddra efter ämne:", "Or browse by theme:");
pub(crate) const WITHOUT_FILTERS: Words = words("Sök utan filter", "Search without filters");
pub(crate) const SHOW_ALL: Words = words("Visa allt", "Show everything");
pub(crate) const DID_YOU_MEAN: Words = words("Menade du", "Did you mean");
pub(crate) const NOTHING_FOR: Words = words("Inga träffar för", "No results for");
pub(crate) const SHOWN_INSTEAD: Words = words("Du ser träffar för", "Showing results for");
pub(crate) const HAS_TABLE: Words = words("Tabell", "Table");
pub(crate) const MORE_FILTERS: Words = words("Fler filter", "More filters");
pub(crate) const EMPTY: Words =
    words("Här finns inga datamängder än", "There are no datasets here yet");
pub(crate) const NEXT_PAGE: Words = words("Nästa sida", "Next page");
pub(crate) const FIRST_PAGE: Words = words("Till första sidan", "Back to the first page");
pub(crate) const PAGING: Words = words("Sidor", "Pages");
pub(crate) const UPDATED: Words = words("Ändrad", "Updated");
pub(crate) const STALE: Words = words("Inte bekräftad i tid", "Confirmation overdue");
pub(crate) const STALE_LONG: Words = words(
    "Organisationen har inte bekräftat sin katalog i tid, så uppgifterna kan vara inaktuella. \
     Kontakta organisationen om du är osäker.",
    "The agency did not confirm its catalogue on time, so this information may be out of date. \
     If you are not sure, contact the agency.",
);
pub(crate) const DISTRIBUTIONS: Words = words("Hämta data", "Get the data");
pub(crate) const NO_DISTRIBUTIONS: Words = words(
    "Inga filer eller tjänster är angivna. Fråga organisationen hur du får tag på uppgifterna.",
    "No files or services are listed. Ask the agency how to get the data.",
);
pub(crate) const DOWNLOAD: Words = words("Ladda ner", "Download");
pub(crate) const SERVICE_ADDRESS: Words = words("Tjänstens adress", "Service address");
pub(crate) const ABOUT: Words = words("Om", "About");
pub(crate) const AGENCY: Words = words("Organisation", "Agency");
pub(crate) const LICENCE: Words = words("Licens", "Licence");
pub(crate) const NO_LICENCE: Words = words("Inte angiven", "Not stated");
pub(crate) const THEME: Words = words("Ämne", "Theme");
pub(crate) const KEYWORDS: Words = words("Nyckelord", "Keywords");
pub(crate) const CONTACT: Words = words("Kontakt", "Contact");
pub(crate) const NO_CONTACT: Words =
    words("Inte angiven. Se organisationens webbplats.", "Not stated. See the agency's website.");
pub(crate) const MORE: Words = words("Mer information", "More information");
pub(crate) const PERIOD: Words = words("Tidsperiod", "Time period");
pub(crate) const PLACE: Words = words("Område", "Area");
pub(crate) const IDENTIFIER: Words = words("Identifierare", "Identifier");
pub(crate) const TRUST: Words = words("Vem står bakom?", "Who is behind this?");
pub(crate) const SIGNATURE_MEANS: Words = words(
    "Den här webbplatsen har kontrollerat att texten är signerad med organisationens nyckel och \
     är oförändrad. Namnet har organisationen själv angett.",
    "This site has checked that the text was signed with the agency's key and has not been altered. \
     The agency has stated its own name.",
);
pub(crate) const SIGNED_BY: Words = words("Signerad av", "Signed by");
pub(crate) const SIGNED_AT: Words = words("Signerad", "Signed on");
pub(crate) const TECHNICAL: Words = words("Tekniska uppgifter", "Technical details");
pub(crate) const KEY: Words = words("Nyckel", "Key");
pub(crate) const RECORD: Words = words("Postens id", "Record ID");
pub(crate) const UNLISTED: Words = words(
    "till finns i den fullständiga, maskinläsbara beskrivningen",
    "more in the full, machine-readable description",
);
pub(crate) const POSITION: Words = words("Löpnummer", "Sequence number");
pub(crate) const EPOCH: Words = words("epok", "epoch");
pub(crate) const COPY_RECORD: Words = words("Kopiera postens id", "Copy record ID");
pub(crate) const COPIED: Words = words("Kopierat", "Copied");
pub(crate) const CONFIRMED: Words = words("Senast bekräftad", "Last confirmed");
pub(crate) const PROOF: Words = words("Bevis (JSON)", "Proof (JSON)");
pub(crate) const SIGNED_BYTES: Words =
    words("Signerad beskrivning (COSE)", "Signed description (COSE)");
pub(crate) const AS_DATA: Words =
    words("Beskrivningen i andra format", "This description in other formats");
pub(crate) const UNTITLED: Words = words("Utan titel", "Untitled");
pub(crate) const NO_DESCRIPTION: Words = words("Beskrivning saknas.", "No description.");
pub(crate) const FOLLOW_AGENCY: Words =
    words("Följ organisationen som flöde (Atom)", "Follow this agency as a feed (Atom)");
pub(crate) const FOLLOW_SEARCH: Words =
    words("Följ sökningen som flöde (Atom)", "Follow this search as a feed (Atom)");
pub(crate) const OWN: Words = words("den här webbplatsen", "this site");
pub(crate) const RECORDS: Words = words("Poster", "Records");
pub(crate) const AGENCY_ID: Words = words("Id", "ID");
pub(crate) const DIGEST: Words = words("Kontrollsumma", "Digest");
pub(crate) const RECOVERING: Words =
    words("Webbplatsen återställer sin egen katalog", "This site is restoring its own catalogue");

pub(crate) const COPIES_OF_FILES: Words = words("Kopior av filer", "Copies of files");
pub(crate) const OVERVIEW: Words = words("Översikt", "Overview");
pub(crate) const NEW_DATASET: Words = words("Ny datamängd", "New dataset");
pub(crate) const TOO_LARGE: Words = words("Filen är för stor", "The file is too large");
pub(crate) const FILE: Words = words("Fil", "File");
pub(crate) const SAVE: Words = words("Spara", "Save");
pub(crate) const OUT_OF: Words = words("av", "out of");
pub(crate) const POINTS: Words = words("poäng", "points");
pub(crate) const ON_LINE: Words = words("Felet finns på rad", "The error is on line");
pub(crate) const ROW_HEADING: Words = words("Rad", "Row");
pub(crate) const COLUMN: Words = words("kolumn", "column");
pub(crate) const MORE_DETAILS: Words = words("Fler uppgifter", "More details");
pub(crate) const DESCRIPTION: Words = words("Beskrivning", "Description");
pub(crate) const THEMES: Words = words("Ämnen", "Themes");
pub(crate) const ORGANISATION_NUMBER: Words = words("Organisationsnummer", "Organisation number");
pub(crate) const FORMAT: Words = words("Format", "Format");
pub(crate) const PUBLISHER: Words = words("Utgivare", "Publisher");
pub(crate) const SIZE_IN_BYTES: Words = words("Storlek i byte", "Size in bytes");
pub(crate) const HIGH_VALUE_DATASETS: Words =
    words("Värdefulla datamängder", "High-value datasets");
pub(crate) const VERSION: Words = words("Version", "Version");
pub(crate) const FROM: Words = words("från", "from");
pub(crate) const OF: Words = words("av", "of");
pub(crate) const DOMAIN: Words = words("Domän", "Domain");
pub(crate) const SINCE: Words = words("sedan", "since");
pub(crate) const FEDERATION: Words = words("Nätverket", "The federation");
pub(crate) const FEDERATION_NAME: Words = words("Nätverkets namn", "Name of the federation");
pub(crate) const CONTINUE: Words = words("Fortsätt", "Continue");
pub(crate) const SHOW: Words = words("Visa", "Show");
pub(crate) const CHANGED: Words = words("Ändrad", "Changed");
pub(crate) const TODAY: Words = words("i dag", "today");
pub(crate) const YESTERDAY: Words = words("i går", "yesterday");
pub(crate) const ROW: Words = words("rad", "row");
pub(crate) const ROWS: Words = words("rader", "rows");
pub(crate) const SHEETS: Words = words("Tabeller i filen", "Tables in the file");
pub(crate) const CONTAINS: Words = words("innehåller", "contains");
pub(crate) const FILES: Words = words("Filer", "Files");
pub(crate) const NUMBER_OF_ROWS: Words = words("Antal rader", "Number of rows");
pub(crate) const SUM: Words = words("Summa", "Sum");
pub(crate) const LICENCES: Words = words("Licenser", "Licences");
pub(crate) const TEMPLATE: Words = words("Tom mall (Excel)", "Empty template (Excel)");
pub(crate) const COLUMNS: Words = words("Kolumner", "Columns");
pub(crate) const REQUIRED: Words = words("obligatorisk", "required");
pub(crate) const ALLOWED_VALUES: Words = words("Tillåtna värden:", "Allowed values:");
pub(crate) const DATASET: Words = words("Datamängd", "Dataset");
pub(crate) const ALIASES: Words = words("Kan också heta:", "May also be called:");
pub(crate) const NEW_COLUMNS: Words = words("Nya kolumner:", "New columns:");
pub(crate) const CHART: Words = words("Diagram", "Chart");
pub(crate) const AND: Words = words("och", "and");
pub(crate) const LINES: Words = words("En linje för varje", "One line for each");
pub(crate) const NO_BREAKDOWN: Words = words("Ingen uppdelning", "No breakdown");
pub(crate) const AT_LEAST: Words = words("minst", "at least");
pub(crate) const OTHER_AGENCIES: Words = words("andra organisationer", "other agencies");
pub(crate) const OPEN_DATA: Words = words("Öppna data", "Open data");
pub(crate) const NETWORK: Words = words("Nätverket", "Network");
pub(crate) const PUBLIC_SITE: Words = words("Startsidan", "Home page");
