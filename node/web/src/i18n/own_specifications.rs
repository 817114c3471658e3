//! Texts for publishing, revising and withdrawing the agency's specifications.

use dela_catalogue::language::{Words, words};

// The list

pub(crate) const NAME: Words = words("Specifikationer", "Specifications");
pub(crate) const LEAD: Words = words(
    "En specifikation beskriver kolumnerna i en tabell som många publicerar. Alla filer som \
     följer den visas i en gemensam tabell.",
    "A specification describes the columns of a table that many publish. All files that follow it \
     appear in one combined table.",
);
pub(crate) const SEE_ALL: Words = words("Se alla specifikationer", "See all specifications");
pub(crate) const FOLLOWED: Words =
    words("Specifikationer som ni följer", "Specifications that you follow");
pub(crate) const NONE_FOLLOWED: Words = words(
    "Ni följer ingen ännu. När ni publicerar en fil som liknar en specifikation får ni den som \
     förslag. För en publicerad datamängd väljer ni på sidan med dess filer.",
    "You follow none yet. When you share a file that resembles a specification, it is suggested \
     to you. For a published dataset, choose one on the page with its files.",
);
pub(crate) const FURTHER: Words = words("Fler datamängder:", "Further datasets:");
pub(crate) const AUTHORED: Words = words("Era egna specifikationer", "Your own specifications");
pub(crate) const NONE_AUTHORED: Words =
    words("Ni har inte gett ut någon.", "You have not published any.");
pub(crate) const NEW: Words = words("Ny specifikation", "New specification");
pub(crate) const NEW_VERSION: Words = words("Ny version", "New version");
pub(crate) const IS_PUBLISHED: Words =
    words("Specifikationen är publicerad.", "The specification has been published.");
pub(crate) const IS_UNCHANGED: Words =
    words("Specifikationen är oförändrad.", "The specification is unchanged.");
pub(crate) const IS_WITHDRAWN: Words =
    words("Specifikationen är avpublicerad.", "The specification has been withdrawn.");

// The form

pub(crate) const NEW_LEAD: Words = words(
    "Se först om någon annan redan har gett ut en specifikation för samma slags data. Du får \
     granska innan något publiceras.",
    "First check whether someone else has published a specification for the same kind of data. \
     You can review yours before anything is published.",
);
pub(crate) const VERSION_LEAD: Words = words(
    "Den nya versionen ersätter den nuvarande för alla som följer den. Du får granska \
     skillnaderna först.",
    "The new version replaces the current one for everyone who follows it. You can review the \
     differences first.",
);
pub(crate) const TITLE: Words = words("Titel (obligatorisk)", "Title (required)");
pub(crate) const TITLE_HINT: Words = words(
    "Vad tabellen innehåller, till exempel Badplatser.",
    "What the table contains, such as Bathing places.",
);
pub(crate) const DESCRIPTION_HINT: Words =
    words("Berätta vad en rad står för.", "Explain what one row stands for.");
pub(crate) const VERSION_HINT: Words = words("Till exempel 1.0.", "For example 1.0.");
pub(crate) const ADDRESSES: Words = words("Webbadresser", "Web addresses");
pub(crate) const ADDRESSES_HINT: Words = words(
    "Om specifikationen redan finns på webben: en adress per rad. Datamängder som anger någon av \
     adresserna följer den automatiskt.",
    "If the specification is already on the web: one address on each line. Datasets that name one \
     of the addresses follow it automatically.",
);
pub(crate) const HAS_COLUMNS: Words = words("Kolumner just nu:", "Columns at present:");
pub(crate) const KEEPS_COLUMNS: Words = words(
    "De behålls om du inte väljer en tabell eller en schemafil.",
    "They are kept unless you choose a table or a schema file.",
);
pub(crate) const FROM_TABLE: Words =
    words("Ta kolumnerna från en av era tabeller", "Take the columns from one of your tables");
pub(crate) const FROM_TABLE_HINT: Words = words(
    "Kolumnernas namn, typer och enheter används.",
    "The names, types and units of its columns are used.",
);
pub(crate) const NO_TABLE: Words = words("Ingen tabell", "No table");
pub(crate) const FROM_SCHEMA: Words =
    words("Ta kolumnerna från en schemafil", "Take the columns from a schema file");
pub(crate) const FROM_SCHEMA_HINT: Words = words(
    "En JSON-fil i formatet Table Schema eller CSVW.",
    "A JSON file in the Table Schema or CSVW format.",
);
pub(crate) const ALIASES: Words =
    words("Filer med andra namn (valfritt)", "Files with other names (optional)");
pub(crate) const ALIASES_HINT: Words = words(
    "CSV-filer med andra namn på kolumner (rubrikerna column och alias) eller på värden (column, \
     value och alias).",
    "CSV files with other names for columns (the headers column and alias) or for values (column, \
     value and alias).",
);
pub(crate) const TITLE_MISSING: Words = words("Skriv en titel.", "Enter a title.");
pub(crate) const CANNOT_PUBLISH: Words = words(
    "Specifikationen går inte att publicera. Kontrollera webbadresserna och kolumnerna.",
    "The specification cannot be published. Check its web addresses and columns.",
);
pub(crate) const NOT_AN_ADDRESS: Words = words(
    "Skriv en hel webbadress per rad, utan mellanslag.",
    "Enter one complete web address on each line, without spaces.",
);
pub(crate) const NO_SOURCE: Words = words(
    "Välj en tabell eller en schemafil att ta kolumnerna från.",
    "Choose a table or a schema file to take the columns from.",
);
pub(crate) const TWO_SOURCES: Words = words(
    "Välj antingen en tabell eller en schemafil, inte båda.",
    "Choose either a table or a schema file, not both.",
);
pub(crate) const TABLE_UNREADABLE: Words = words(
    "Tabellen gick inte att läsa. Välj en annan, eller försök igen om en stund.",
    "The table could not be read. Choose another, or try again in a moment.",
);
pub(crate) const TOO_LARGE: Words = words(
    "Filerna är för stora eller för många. Valde du en datafil? En schemafil får vara högst",
    "The files are too large or too many. Did you choose a data file? A schema file can be at \
     most",
);

// The preview

pub(crate) const PREVIEW_TITLE: Words =
    words("Granska specifikationen", "Review the specification");
pub(crate) const PREVIEW_LEAD: Words = words(
    "Inget är publicerat ännu. När du publicerar kan alla i nätverket följa specifikationen.",
    "Nothing is published yet. Once you publish, everyone in the federation can follow the \
     specification.",
);
pub(crate) const LOOK_AGAIN: Words = words(
    "Utkastet har ändrats i ett annat fönster. Granska det igen.",
    "The draft was changed in another window. Review it again.",
);
pub(crate) const KEY: Words = words("En rad identifieras av:", "A row is identified by:");
pub(crate) const POSITION: Words =
    words("Läget på kartan tas från:", "The position on the map comes from:");
pub(crate) const ALIAS_COUNT: Words =
    words("Andra namn på kolumner och värden:", "Other names for columns and values:");
pub(crate) const REPLACES: Words = words("Ersätter", "Replaces");
pub(crate) const REPLACES_TEXT: Words = words(
    "Allas filer jämförs med den nya versionen, och den gemensamma tabellen får dess kolumner.",
    "Everyone’s files are checked against the new version, and the combined table gets its \
     columns.",
);
pub(crate) const SAME_COLUMNS: Words = words("Kolumnerna är desamma.", "The columns are the same.");
pub(crate) const REMOVED_COLUMNS: Words =
    words("Kolumner som försvinner:", "Columns that are removed:");
pub(crate) const CHANGED_COLUMNS: Words = words("Ändrade kolumner:", "Changed columns:");
pub(crate) const LOST_ADDRESSES: Words = words(
    "Datamängder som anger de här adresserna slutar följa specifikationen:",
    "Datasets that name these addresses stop following the specification:",
);
pub(crate) const LOST_ALIASES: Words =
    words("Andra namn som försvinner:", "Other names that are removed:");
pub(crate) const LOST_ALIASES_TEXT: Words = words(
    "Filer som använder dem passar sämre. Gå tillbaka och bifoga filerna med andra namn igen för \
     att behålla dem.",
    "Files that use them will fit less well. To keep them, go back and attach the files with \
     other names again.",
);

// Withdrawal

pub(crate) const WITHDRAW_TITLE: Words =
    words("Avpublicera specifikationen?", "Withdraw the specification?");
pub(crate) const WITHDRAW_TEXT: Words = words(
    "Den gemensamma tabellen, kartan och mallen försvinner direkt för alla, och länkar till dem \
     slutar fungera. Ingen datamängd eller fil påverkas. Om någon senare ger ut en specifikation \
     med samma webbadress följer datamängderna den.",
    "The combined table, its map and the template disappear for everyone at once, and links to \
     them stop working. No dataset or file is affected. If someone later publishes a \
     specification with the same web address, the datasets follow that one.",
);
pub(crate) const NOBODY_FOLLOWS: Words =
    words("Ingen datamängd följer den.", "No dataset follows it.");
pub(crate) const THEIR_PUBLISHERS: Words = words("De kommer från:", "They come from:");
pub(crate) const REASON_HINT: Words =
    words("Visas för den som följer en gammal länk.", "Shown to anyone who follows an old link.");
