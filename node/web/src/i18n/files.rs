//! Texts for shared files and their tables.

use dela_catalogue::language::{Words, words};

pub(crate) const FIRST_ROWS: Words = words("De första raderna i", "The first rows of");
pub(crate) const SHOW_ALL: Words =
    words("Visa och filtrera alla rader", "Show and filter all rows");
pub(crate) const EDITIONS: Words = words("Utgåvor och hänvisningar", "Editions and citations");
pub(crate) const NEWEST: Words = words("Senaste utgåvan", "Newest edition");
pub(crate) const EARLIER: Words = words("Tidigare utgåva", "Earlier edition");
pub(crate) const CITE: Words = words("Hänvisa till utgåvan", "Cite this edition");
pub(crate) const CHECKSUMS: Words = words("Kontrollsummor", "Checksums");
pub(crate) const COLUMNS: Words = words("Vad kolumnerna betyder", "What the columns mean");

// The page of a table

pub(crate) const ABOUT_DATASET: Words = words("Om datamängden", "About the dataset");
pub(crate) const SEARCH_ROWS: Words = words("Sök i tabellen", "Search the table");
pub(crate) const NO_ROWS_FOUND: Words = words(
    "Inga rader passar. Sök på färre eller kortare ord.",
    "No rows match. Try fewer or shorter words.",
);
pub(crate) const NEWEST_FIRST: Words =
    words("Visa de senaste raderna först", "Show the latest rows first");
pub(crate) const TO: Words = words("till", "to");
pub(crate) const ANY: Words = words("Alla", "All");
pub(crate) const CLEAR: Words = words("Ta bort filtren", "Clear filters");
pub(crate) const NO_ROWS: Words =
    words("Inga rader passar. Ta bort ett filter.", "No rows match. Try removing a filter.");
pub(crate) const NEXT: Words = words("Nästa", "Next");
pub(crate) const PREVIOUS: Words = words("Föregående", "Previous");
pub(crate) const TAKE: Words = words("Ta med raderna", "Download these rows");
pub(crate) const PARTIAL_DOWNLOAD: Words =
    words("(tabellen är ofullständig)", "(the table is partial)");
pub(crate) const ONLY_WHOLE: Words = words(
    "Adresserna nedan ger ett fel så länge tabellen saknar rader. Utan `_complete=true` ger de de \
     rader som finns.",
    "The URLs below give an error while the table lacks rows. Without `_complete=true`, they give \
     the rows that it has.",
);
pub(crate) const CSV: Words = words("CSV", "CSV");
pub(crate) const FOR_EXCEL: Words = words("CSV för Excel", "CSV for Excel");
pub(crate) const JSON_PAGES: Words = words("JSON (sidvis)", "JSON (paged)");
pub(crate) const TOO_LONG_FOR_EXCEL: Words = words(
    "Ett blad i Excel rymmer högst 1\u{a0}048\u{a0}575 rader, också när det öppnar en CSV-fil. \
     Filtrera eller gruppera raderna så får du en Excelfil.",
    "An Excel sheet holds at most 1,048,575 rows, even when it opens a CSV file. Filter or group \
     the rows to get an Excel file.",
);
pub(crate) const NUMBER: Words = words("tal", "number");
pub(crate) const DATE: Words = words("datum", "date");
pub(crate) const TEXT: Words = words("text", "text");
pub(crate) const CODE: Words = words("kod", "code");
pub(crate) const BOOLEAN: Words = words("ja eller nej", "yes or no");
pub(crate) const GEOMETRY: Words = words("plats", "location");

// The pages for staff

pub(crate) const NO_FILES: Words = words(
    "Datamängden har inga filer här. Beskrivningen säger var data finns.",
    "This dataset has no files here. Its description says where to find the data.",
);
pub(crate) const I_HAVE_A_FILE: Words =
    words("Publicera eller uppdatera data", "Publish or update data");
pub(crate) const PUBLISH_FILE: Words = words("Publicera en fil", "Publish a file");
pub(crate) const CHOOSE_OR_DROP: Words =
    words("Välj en fil, eller släpp den här", "Choose a file, or drop it here");
pub(crate) const FILE_HINT: Words = words(
    "Till exempel Excel, CSV eller en kartfil, på högst 1 GB. Du granskar filen innan någon \
     annan ser den.",
    "For example Excel, CSV or a map file, of up to 1 GiB. You review the file before anybody \
     else sees it.",
);
pub(crate) const OR_ADDRESS: Words = words("Eller ange en webbadress", "Or enter a web address");
pub(crate) const ADDRESS_HINT: Words = words(
    "En fil, ett API eller en hel katalog. Webbplatsen håller sedan uppgifterna aktuella.",
    "A file, an API or a whole catalogue. The site then keeps the data up to date.",
);
pub(crate) const FETCH: Words = words("Hämta", "Fetch");
pub(crate) const OTHER_SOURCES: Words = words(
    "Databas, mapp eller eget schema", // typos: svenska
    "Database, folder or your own schedule",
);
pub(crate) const DESCRIBE_ONLY: Words =
    words("Beskriv data som finns någon annanstans", "Describe data that is kept elsewhere");
pub(crate) const WAITS: Words = words(
    "väntar på granskning, och är inte publicerad.",
    "is waiting for review, and has not been published.",
);
pub(crate) const NO_REVIEW: Words = words(
    "Granskningen är avslutad. Här ser du vad som är publicerat.",
    "The review has ended. This page shows what is published.",
);
pub(crate) const TOO_LARGE_TEXT: Words = words(
    "Filen är större än 1 GB, som är gränsen. Dela upp den i flera filer, till exempel en per \
     år. Du kan också lägga den på en webbserver och ange adressen i datamängden.",
    "The file is larger than the limit of 1 GiB. Split it into several files, for example one for \
     each year. You can also put it on a web server and add its URL to the dataset.",
);
pub(crate) const IS_SENT: Words =
    words("Filen skickas och läses", "Uploading and reading the file");
pub(crate) const CHOOSE_OTHER: Words = words("Välj en annan fil", "Choose another file");
pub(crate) const CAN_BE_DOWNLOADED: Words =
    words("Den går att ladda ner som den är.", "People will be able to download it as it is.");
pub(crate) const IS_GIVEN_UP: Words = words(
    "Filen publicerades inte. Ingen annan har sett den.",
    "The file has been discarded. Nobody else has seen it.",
);
pub(crate) const FILE_GONE: Words =
    words("Den uppladdade filen finns inte kvar", "The uploaded file has expired");
pub(crate) const FILE_GONE_TEXT: Words = words(
    "En fil som inte publiceras ligger kvar i högst ett dygn. Välj den igen.",
    "Files that have not been published are kept for up to 24 hours. Upload the file again.",
);
pub(crate) const YES_NEEDED: Words = words(
    "Inget är publicerat. Åtgärda det som varningen gäller, eller kryssa i rutan.",
    "Nothing has been published. Deal with the warning, or tick the box.",
);
pub(crate) const CHOOSE: Words = words("Välj en fil.", "Choose a file.");
pub(crate) const IS_PUBLISHED: Words =
    words("Filen är publicerad.", "The file has been published.");
pub(crate) const IS_SAME: Words = words(
    "Filen är redan publicerad och har inte ändrats.",
    "This file is already published and has not changed.",
);
pub(crate) const IS_DELETED: Words = words("Filen är raderad.", "The file has been deleted.");
pub(crate) const LOOK_FIRST: Words =
    words("Titta på det här innan du publicerar", "Check this before you publish");
pub(crate) const PUBLISH_ANYWAY: Words =
    words("Ja, publicera filen trots varningen", "Yes, publish the file despite the warning");
pub(crate) const DELETE_TEXT: Words = words(
    "Det går inte att ångra, så ladda ner filen först om ni saknar en egen kopia. Andra \
     organisationer raderar sina kopior när de får veta det, och under Kopior av filer ser du \
     vilka som har bekräftat. Det som någon redan har laddat ner går inte att ta tillbaka.",
    "This cannot be undone, so download the file first if you do not have another copy. Other \
     agencies delete their copies when they learn of it, and Copies of files shows who has \
     confirmed. Copies that people have already downloaded cannot be recalled.",
);
pub(crate) const EARLIER_HAS_FINDINGS: Words = words(
    "En tidigare utgåva innehöll personnummer eller dolt innehåll, och går fortfarande att ladda ner.",
    "An earlier edition contains personal identity numbers or hidden content, and can still be \
     downloaded.",
);
pub(crate) const DELETE_EDITION: Words = words("Radera den utgåvan", "Delete that edition");
pub(crate) const EDITION_DELETED: Words =
    words("Utgåvan är raderad.", "The edition has been deleted.");
pub(crate) const NOT_PUBLIC: Words =
    words("Filen kan inte publiceras", "The file cannot be published");
pub(crate) const NOT_PUBLIC_TEXT: Words = words(
    "En publicerad fil är öppen för alla, men den här datamängden är bara för behöriga. Ändra åtkomsten \
     om uppgifterna är öppna.",
    "Anyone can download a published file, but access to this dataset is restricted. If the data is \
     open, change who can access it.",
);
pub(crate) const PUBLISH_WITHOUT_FILE: Words =
    words("Publicera beskrivningen utan filen", "Publish the description without the file");
pub(crate) const FILES_WILL_BE_TRASHED: Words = words(
    "De här filerna avpubliceras och flyttas till papperskorgen:",
    "These files will no longer be published and will move to the trash:",
);
pub(crate) const KEPT_FOR_FILES: Words = words(
    "De här datamängderna saknas i katalogen men behålls, eftersom de har uppladdade filer:",
    "These datasets are not in the catalogue but are kept, because they have uploaded files:",
);

pub(crate) const LIVE: Words =
    words("Anslut från Excel, Power BI eller QGIS", "Connect from Excel, Power BI or QGIS");
pub(crate) const LIVE_CURRENT: Words = words(
    "Adressen ger alltid de senaste raderna, med ditt urval.",
    "The URL always returns the newest rows, with your filters.",
);
pub(crate) const LIVE_FIXED: Words = words(
    "Adressen ger den utgåva som du tittar på, och följer inte nya utgåvor.",
    "The URL returns the edition that you are viewing, and does not follow new ones.",
);
pub(crate) const LIVE_EXCEL: Words = words(
    "I Excel och Power BI: välj Hämta data, Från webben. Talen har decimalpunkt, så läs in dem \
     med engelska språkinställningar.",
    "In Excel and Power BI, choose Get Data, From Web. Numbers have a decimal point, so import \
     them with an English locale.",
);
pub(crate) const LIVE_QGIS: Words = words(
    "I QGIS: välj Lägg till vektorlager, och källtypen Protokoll.",
    "In QGIS, choose Add Vector Layer, and the source type Protocol.",
);
pub(crate) const UPDATE_DATA: Words = words("Uppdatera data", "Update the data");
pub(crate) const EDIT_DESCRIPTION: Words = words("Ändra beskrivningen", "Edit the description");
pub(crate) const AS_VISITOR: Words = words("Visa som besökare", "View as a visitor");
pub(crate) const NOT_USED: Words =
    words("Ingen användning är räknad än.", "No use has been counted yet.");
pub(crate) const USED_THIS_MONTH: Words =
    words("Användningar här hittills den här månaden:", "Uses at this site so far this month:");
