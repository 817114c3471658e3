//! Texts for shared files and their tables.

use dela_catalogue::language::{Words, words};

pub(crate) const IN_SHORT: Words = words("Data i korthet", "The data at a glance");
pub(crate) const FIRST_ROWS: Words = words("De första raderna i", "The first rows of");
pub(crate) const SHOW_ALL: Words =
    words("Visa och filtrera alla rader", "Show and filter all rows");
pub(crate) const SHARED: Words = words("Delad", "Shared");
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

// The admin pages

pub(crate) const NO_FILES: Words = words(
    "Datamängden delar inga filer än. Beskrivningen säger var data finns.",
    "This dataset has no shared files yet. Its description says where to find the data.",
);
pub(crate) const I_HAVE_A_FILE: Words =
    words("Publicera eller uppdatera en fil", "Publish or update a file");
pub(crate) const SHARE_FILE: Words = words("Dela en fil", "Share a file");
pub(crate) const CHOOSE_OR_DROP: Words =
    words("Välj en fil, eller släpp den här", "Choose a file, or drop it here");
pub(crate) const FILE_HINT: Words = words(
    "Du får förhandsgranska filen. Ingen annan ser den förrän du delar den. CSV, Excel, \
     OpenDocument, JSON, Parquet, PC-Axis, GeoJSON, GeoPackage och zippade shapefiler visas som \
     tabell; andra filer går att ladda ner. En fil får vara högst 1 GB.",
    "You will see a preview of the file. Nobody else can see it until you share it. CSV, Excel, \
     OpenDocument, JSON, Parquet, PC-Axis, GeoJSON and GeoPackage files and zipped shapefiles are \
     shown as tables. Other files are offered as downloads. A file can be up to 1 GiB.",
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
pub(crate) const NOT_YET: Words =
    words("Filen är inte delad än.", "The file has not been shared yet.");
pub(crate) const WILL_BE_SEEN: Words =
    words("Det här är vad alla får se:", "This is what everyone will see:");
pub(crate) const READ_AS: Words = words("Kolumnerna läses som", "The columns are read as");
pub(crate) const CAN_BE_DOWNLOADED: Words =
    words("Den går att ladda ner som den är.", "People will be able to download it as it is.");
pub(crate) const SHARE_IT: Words = words("Dela filen", "Share the file");
pub(crate) const GIVE_UP: Words = words("Dela inte filen", "Discard the file");
pub(crate) const IS_GIVEN_UP: Words = words(
    "Filen är borttagen. Ingen annan har sett den.",
    "The file has been discarded. Nobody else has seen it.",
);
pub(crate) const FILE_GONE: Words =
    words("Den uppladdade filen finns inte kvar", "The uploaded file has expired");
pub(crate) const FILE_GONE_TEXT: Words = words(
    "En fil som inte delas ligger kvar i högst ett dygn. Välj den igen.",
    "Files that have not been shared are kept for up to 24 hours. Upload the file again.",
);
pub(crate) const YES_NEEDED: Words = words(
    "Kryssa i att det ska delas, eller välj en annan fil.",
    "Tick the box to confirm that you want to share this, or choose another file.",
);
pub(crate) const CHOOSE: Words = words("Välj en fil.", "Choose a file.");
pub(crate) const IS_SHARED: Words = words("Filen är delad.", "The file has been shared.");
pub(crate) const IS_SAME: Words = words(
    "Filen är redan delad och har inte ändrats.",
    "This file is already shared and has not changed.",
);
pub(crate) const IS_TAKEN_BACK: Words = words("Filen är borttagen.", "The file has been removed.");
pub(crate) const TAKE_BACK: Words = words("Ta bort", "Remove");
pub(crate) const LOOK_FIRST: Words =
    words("Titta på det här innan filen delas", "Check this before you share the file");
pub(crate) const SHARE_ANYWAY: Words = words("Ja, det ska delas", "Yes, I want to share this");
pub(crate) const TAKE_BACK_TEXT: Words = words(
    "Filen och alla dess utgåvor raderas direkt här. Ladda ner den först om ni saknar en egen \
     kopia. Andra organisationer raderar sina kopior när de får veta det, och under Kopior av \
     filer ser du vilka som har bekräftat. Webbplatser med version 0.1.0 kan inte bekräfta, och \
     det som någon redan har laddat ner går inte att ta tillbaka.",
    "The file and all its editions will be deleted from this node immediately. Download it first if \
     you do not have another copy. Other agencies delete their copies when they learn of the \
     removal, and Copies of files shows who has confirmed. Nodes of version 0.1.0 cannot confirm, \
     and copies that people have already downloaded cannot be recalled.",
);
pub(crate) const TAKE_BACK_FOR_GOOD: Words =
    words("Ja, ta bort och radera", "Yes, remove and delete");
pub(crate) const EARLIER_HAS_FINDINGS: Words = words(
    "En tidigare utgåva innehöll personnummer eller dolt innehåll, och går fortfarande att ladda ner.",
    "An earlier edition contains personal identity numbers or hidden content, and can still be \
     downloaded.",
);
pub(crate) const DELETE_EDITION: Words = words("Radera den utgåvan", "Delete that edition");
pub(crate) const EDITION_DELETED: Words =
    words("Utgåvan är raderad.", "The edition has been deleted.");
pub(crate) const NOT_PUBLIC: Words = words("Filen kan inte delas", "The file cannot be shared");
pub(crate) const NOT_PUBLIC_TEXT: Words = words(
    "En delad fil är öppen för alla, men den här datamängden är bara för behöriga. Ändra åtkomsten \
     om uppgifterna är öppna.",
    "Anyone can download a shared file, but access to this dataset is restricted. If the data is \
     open, change who can access it.",
);
pub(crate) const PUBLISH_WITHOUT_FILE: Words =
    words("Publicera beskrivningen utan filen", "Publish the description without the file");
pub(crate) const FILES_WILL_BE_TRASHED: Words = words(
    "De här filerna slutar delas och flyttas till papperskorgen:",
    "These files will no longer be shared and will move to the trash:",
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
