//! The words for the files that an agency shares, and the tables in them.

use dela_catalogue::language::{Words, words};

pub(crate) const IN_SHORT: Words = words("Data i korthet", "The data at a glance");
pub(crate) const ROW: Words = words("rad", "row");
pub(crate) const ROWS: Words = words("rader", "rows");
pub(crate) const FIRST_ROWS: Words = words("De första raderna i", "The first rows of");
pub(crate) const SHOW_ALL: Words =
    words("Visa och filtrera alla rader", "Show and filter all rows");
pub(crate) const DOWNLOAD: Words = words("Ladda ner", "Download");
pub(crate) const SHARED: Words = words("Delad", "Shared");
pub(crate) const EARLIER: Words = words("Tidigare utgåvor", "Earlier editions");
pub(crate) const CITE: Words = words("Hänvisa till utgåvan", "Cite this edition");
pub(crate) const CHECKSUMS: Words = words("Kontrollsummor", "Checksums");
pub(crate) const SHEETS: Words = words("Tabeller i filen", "Tables in the file");
pub(crate) const COLUMN: Words = words("kolumn", "column");
pub(crate) const COLUMNS: Words = words("Vad kolumnerna betyder", "What the columns mean");

// The page of a table

pub(crate) const FILTER: Words = words("Filtrera", "Filter");
pub(crate) const CONTAINS: Words = words("innehåller", "contains");
pub(crate) const FROM: Words = words("från", "from");
pub(crate) const TO: Words = words("till", "to");
pub(crate) const ANY: Words = words("Alla", "All");
pub(crate) const SHOW: Words = words("Visa", "Show");
pub(crate) const CLEAR: Words = words("Ta bort filtren", "Remove the filters");
pub(crate) const NO_ROWS: Words =
    words("Inga rader passar. Ta bort ett filter.", "No rows fit. Remove a filter.");
pub(crate) const OF: Words = words("av", "of");
pub(crate) const NEXT: Words = words("Nästa", "Next");
pub(crate) const PREVIOUS: Words = words("Föregående", "Previous");
pub(crate) const TAKE: Words = words("Ta med raderna", "Take these rows along");
pub(crate) const CSV: Words = words("CSV", "CSV");
pub(crate) const FOR_EXCEL: Words = words("CSV för Excel", "CSV for Excel");
pub(crate) const SORT_BY: Words = words("Sortera efter", "Sort by");
pub(crate) const NUMBER: Words = words("tal", "number");
pub(crate) const DATE: Words = words("datum", "date");
pub(crate) const TEXT: Words = words("text", "text");
pub(crate) const CODE: Words = words("kod", "code");
pub(crate) const BOOLEAN: Words = words("ja eller nej", "yes or no");
pub(crate) const GEOMETRY: Words = words("plats", "place");

// Behind the sign-in

pub(crate) const FILES: Words = words("Filer", "Files");
pub(crate) const NO_FILES: Words = words(
    "Datamängden delar inga filer än. Beskrivningen säger var data finns.",
    "The dataset shares no files yet. Its description says where the data are.",
);
pub(crate) const I_HAVE_A_FILE: Words = words("Jag har en fil", "I have a file");
pub(crate) const I_HAVE_A_FILE_TEXT: Words = words(
    "Börja med filen. Noden läser den och föreslår en titel och annat som den säger om sig själv.",
    "Begin with the file. The node reads it and suggests a title and whatever else it says of \
     itself.",
);
pub(crate) const SHARE_FILE: Words = words("Dela en fil", "Share a file");
pub(crate) const CHOOSE_OR_DROP: Words =
    words("Välj en fil, eller släpp den här", "Choose a file, or drop it here");
pub(crate) const FILE_HINT: Words = words(
    "Filen läses, och du får se vad som finns i den. Ingen annan ser den förrän du säger till. \
     CSV, Excel, OpenDocument, PC-Axis och GeoJSON visas som tabell; andra filer går att ladda ner.",
    "The file is read, and you see what is in it. Nobody else sees it until you say so. CSV, \
     Excel, OpenDocument, PC-Axis and GeoJSON are shown as tables; other files can be downloaded.",
);
pub(crate) const GO_ON: Words = words("Fortsätt", "Go on");
pub(crate) const IS_SENT: Words =
    words("Filen skickas och läses", "The file is being sent and read");
pub(crate) const CHOOSE_OTHER: Words = words("Välj en annan fil", "Choose another file");
pub(crate) const COMES_ALONG: Words =
    words("Den här filen delas med datamängden:", "This file is shared with the dataset:");
pub(crate) const NOT_YET: Words = words("Filen är inte delad än.", "The file is not shared yet.");
pub(crate) const WILL_BE_SEEN: Words =
    words("Det här är vad alla får se:", "This is what everybody will see:");
pub(crate) const READ_AS: Words = words("Kolumnerna läses som", "The columns are read as");
pub(crate) const CAN_BE_HAD: Words =
    words("Den går att ladda ner som den är.", "It can be downloaded as it is.");
pub(crate) const SHARE_IT: Words = words("Dela filen", "Share the file");
pub(crate) const GIVE_UP: Words = words("Släng den", "Discard it");
pub(crate) const IS_GIVEN_UP: Words = words(
    "Filen är slängd. Ingen annan har sett den.",
    "The file is discarded. Nobody else has seen it.",
);
pub(crate) const FILE_GONE: Words =
    words("Filen finns inte kvar hos noden", "The file is no longer with the node");
pub(crate) const FILE_GONE_TEXT: Words = words(
    "En fil som inte delas ligger kvar i högst ett dygn. Välj den igen.",
    "A file that is not shared is kept for a day at most. Choose it again.",
);
pub(crate) const YES_NEEDED: Words = words(
    "Kryssa i att det ska delas, eller välj en annan fil.",
    "Tick that it is meant to be shared, or choose another file.",
);
pub(crate) const CHOOSE: Words = words("Välj en fil.", "Choose a file.");
pub(crate) const IS_SHARED: Words = words("Filen är delad.", "The file is shared.");
pub(crate) const IS_SAME: Words = words(
    "Filen är redan delad och har inte ändrats.",
    "The file is shared already, and has not changed.",
);
pub(crate) const IS_TAKEN_BACK: Words = words("Filen är tillbakatagen.", "The file is taken back.");
pub(crate) const TAKE_BACK: Words = words("Ta tillbaka", "Take back");
pub(crate) const LOOK_FIRST: Words =
    words("Titta på det här innan filen delas", "Look at this before the file is shared");
pub(crate) const SHARE_ANYWAY: Words =
    words("Ja, det ska delas", "Yes, this is meant to be shared");
pub(crate) const TAKE_BACK_TEXT: Words = words(
    "Filen och alla dess utgåvor raderas direkt. Ladda ner den först om ni saknar en egen kopia.",
    "The file and all its editions are deleted at once. Download it first if you have no other copy.",
);
pub(crate) const TAKE_BACK_FOR_GOOD: Words =
    words("Ja, ta tillbaka och radera", "Yes, take back and delete");
pub(crate) const EARLIER_HAS_FINDINGS: Words = words(
    "En tidigare utgåva innehöll personnummer eller dolt innehåll, och går fortfarande att ladda ner.",
    "An earlier edition had personal identity numbers or hidden content, and can still be downloaded.",
);
pub(crate) const DELETE_EDITION: Words = words("Radera den utgåvan", "Delete that edition");
pub(crate) const EDITION_DELETED: Words = words("Utgåvan är raderad.", "The edition is deleted.");
pub(crate) const NOT_PUBLIC: Words = words("Filen kan inte delas", "The file cannot be shared");
pub(crate) const NOT_PUBLIC_TEXT: Words = words(
    "En delad fil är öppen för alla, men den här datamängden är bara för behöriga. Ändra åtkomsten \
     om datan är öppen.",
    "A shared file is open to everybody, but access to this dataset is restricted. If the data are \
     open, change its access.",
);
pub(crate) const PUBLISH_WITHOUT_FILE: Words =
    words("Publicera beskrivningen utan filen", "Publish the description without the file");
pub(crate) const FILES_WILL_BE_TRASHED: Words = words(
    "De här filerna slutar delas och flyttas till papperskorgen:",
    "These files stop being shared and move to the trash:",
);
pub(crate) const KEPT_FOR_FILES: Words = words(
    "De här datamängderna saknas i katalogen men behålls, eftersom de har uppladdade filer:",
    "These datasets are not in the catalogue but are kept, because they have uploaded files:",
);
