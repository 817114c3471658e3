//! Texts for reviewing and correcting how a file is read.

use dela_catalogue::language::{Words, words};

// The review

pub(crate) const REVIEW_OF: Words = words("Granska", "Review");
pub(crate) const LEAD: Words = words(
    "Inget är publicerat än. Kryssa ur de kolumner som inte ska bli offentliga.",
    "Nothing has been published yet. Untick the columns that must not be public.",
);
pub(crate) const LEAD_SHEETS: Words = words(
    "Inget är publicerat än. Titta på varje blad, och kryssa ur det som inte ska bli \
     offentligt. En urkryssad kolumn utelämnas i alla blad.",
    "Nothing has been published yet. Look at each sheet, and untick what must not be public. An \
     unticked column is left out of all sheets.",
);
pub(crate) const REVIEW: Words =
    words("Granska och rätta tabellen", "Review and correct the table");
pub(crate) const IS_PUBLISHED: Words = words(
    "Filen är redan publicerad. Inget ändras förrän du publicerar igen.",
    "The file is already published. Nothing changes until you publish again.",
);
pub(crate) const CONFIRMS: Words = words(
    "När du publicerar bekräftar du att tabellen och diagrammet stämmer.",
    "By publishing, you confirm that the table and the chart are right.",
);
pub(crate) const IS_ACCEPTED: Words =
    words("Ändringarna är publicerade.", "The changes have been published.");
pub(crate) const CORRECT: Words =
    words("Rätta rubriker, rader eller tecken", "Correct headers, rows or characters");
pub(crate) const NO_CHART: Words = words("Inget diagram visas.", "No chart is shown.");
pub(crate) const NOT_COMPARED: Words = words(
    "Tabellen är för stor för att jämföras med förra utgåvan, så ändrade rader visas inte.",
    "The table is too large to compare with the previous edition, so changed rows are not shown.",
);
pub(crate) const SEE_RESULT: Words = words(
    "Inget är publicerat än. Dina ändringar är sparade, så kontrollera resultatet och publicera \
     igen.",
    "Nothing has been published yet. Your changes are saved, so check the result and publish \
     again.",
);
pub(crate) const DESCRIBE: Words = words("Beskriv datamängden", "Describe the dataset");
pub(crate) const SHOW_IN_TABLE: Words = words("Visa i tabellen", "Show in the table");
pub(crate) const READ_FINDINGS: Words = words("Läs varningen igen", "Read the warning again");
pub(crate) const MISFIT: Words =
    words("Filen passar inte inställningarna", "The file does not fit the settings");
pub(crate) const MISFIT_TEXT: Words = words(
    "Filen kan inte läsas så som ni har angett tidigare. Tabellen visar hur den läses i \
     stället. Rätta den, eller välj att läsa filen så. Sedan kan du publicera.",
    "The file cannot be read in the way that you specified earlier. The table shows how it is \
     read instead. Correct it, or choose to read the file that way. You can then publish.",
);
pub(crate) const USE_NEW_READING: Words =
    words("Läs filen så som den visas", "Read the file as it is shown");
pub(crate) const LOOK_AGAIN: Words = words(
    "Tabellen eller diagrammet har ändrats sedan du såg dem. Titta igen innan du fortsätter.",
    "The table or the chart has changed since you saw it. Check it again before you continue.",
);

// The spreadsheet

pub(crate) const SHEETS: Words = words("Blad att publicera", "Sheets to publish");
pub(crate) const SHEET_LEFT_OUT: Words =
    words("Det här bladet utelämnas.", "This sheet is left out.");
pub(crate) const LEFT_OUT: Words = words("Utelämnas", "Left out");
pub(crate) const OUTSIDE: Words = words("Utanför tabellen", "Outside the table");
pub(crate) const MORE_OUTSIDE: Words = words(
    "Filen har mer sådan text än som visas här. Läs den i själva filen, eller kryssa ur rutan.",
    "The file has more such text than is shown here. Read it in the file itself, or untick the box.",
);
pub(crate) const PROPERTIES: Words = words(
    "Sådant som inte visas här, som dokumentegenskaper, sidhuvuden, formler och formatering",
    "Parts that are not shown here, such as document properties, page headers, formulas and formatting",
);
pub(crate) const STILL_PUBLIC: Words = words(
    "Kolumnen {} är fortfarande offentlig i andra filer. När du har publicerat kan du utelämna den \
     även där:",
    "The column {} is still public in other files. After publishing, you can leave it out of them too:",
);
pub(crate) const BESIDE_RANGE: Words = words(
    "Alla celler utanför {} följer med i filen som går att ladda ner, om du inte kryssar ur rutan.",
    "All cells outside {} are in the file that can be downloaded, unless you untick the box.",
);
pub(crate) const LEAVE_OUT_TOTAL: Words =
    words("Räkna inte summaraden som data", "Do not count the total row as data");
pub(crate) const FIRST_PAGE: Words = words("Första", "First");
pub(crate) const LAST_PAGE: Words = words("Sista", "Last");
pub(crate) const SKIP: Words = words("Hoppa över tabellen", "Skip the table");
pub(crate) const IDENTITY_NUMBER: Words = words("personnummer", "identity number");
pub(crate) const WITH_VALUE_IN: Words = words("med värde i", "with a value in");
pub(crate) const SHOW_ROWS: Words = words("Visa raderna", "Show the rows");
pub(crate) const ALL_ROWS: Words = words("Visa alla rader", "Show all rows");
pub(crate) const ROW_NUMBER: Words = words("Nr", "No.");
pub(crate) const ROWS_UNREADABLE: Words = words(
    "Raderna gick inte att visa. Läs igenom själva filen innan du publicerar den.",
    "The rows could not be shown. Read the file itself before you publish it.",
);
pub(crate) const NOTABLE: Words =
    words("Text i nya och glest ifyllda kolumner", "Text in new and mostly empty columns");
pub(crate) const NOTABLE_LEAD: Words = words(
    "Sådan text är lätt att missa. Kontrollera att alla får läsa den.",
    "Such text is easy to miss. Check that everybody may read it.",
);
pub(crate) const NEW_COLUMN: Words = words("Ny kolumn", "New column");
pub(crate) const ROWS_WITH_VALUE: Words = words("Rader med värde:", "Rows with a value:");
pub(crate) const MORE_VALUES: Words = words("… och fler", "… and more");
pub(crate) const MORE_SUCH_COLUMNS: Words = words(
    "Fler sådana kolumner, som du ser i tabellen:",
    "Further such columns, which you can see in the table:",
);

// Replacing a file

pub(crate) const REPLACES_OR_ADDS: Words =
    words("Ersätter den här filen en annan?", "Does this file replace another?");
pub(crate) const REPLACES_HINT: Words = words(
    "En ersatt fil finns kvar som tidigare utgåva.",
    "A replaced file remains available as an earlier edition.",
);
pub(crate) const YES_REPLACES: Words = words("Ja, den ersätter", "Yes, it replaces");
pub(crate) const NO_ADDS: Words =
    words("Nej, lägg till den som en fil till", "No, add it as another file");
pub(crate) const NO_JOINS: Words =
    words("Nej, lägg till den i samma tabell som", "No, add it to the same table as");
pub(crate) const NO_SEPARATE: Words = words(
    "Nej, den är en egen tabell och ska inte räknas ihop med andra",
    "No, it is a separate table, and should not be added up with others",
);
pub(crate) const COVERS: Words = words(
    "Filen gäller {}. Om det är fel kan du rätta perioden på datamängdens sida.",
    "The file covers {}. If that is wrong, you can correct the period on the dataset's page.",
);
pub(crate) const JOINS: Words = words(
    "Den blir en tabell med {} och filerna som liknar den, så att deras rader räknas ihop.",
    "It becomes one table with {} and the files like it, so that their rows are added up.",
);
pub(crate) const STAYS_APART: Words =
    words("Den räknas inte ihop med de andra filerna.", "It is not added up with the other files.");
pub(crate) const ANSWER_NEEDED: Words = words("Välj ett av svaren.", "Choose one of the answers.");
pub(crate) const REPLACES: Words = words("Filen ersätter", "The file replaces");
pub(crate) const ADDS: Words = words(
    "Filen läggs till. Datamängdens andra filer finns kvar.",
    "The file will be added. The dataset's other files remain.",
);
pub(crate) const CHANGE_ANSWER: Words = words("Ändra svaret", "Change the answer");

// Corrections

pub(crate) const DONE: Words = words("Klar", "Done");
pub(crate) const IS_SAVED: Words = words("Ändringarna är sparade.", "Your changes are saved.");
pub(crate) const SHOW_RESULT: Words = words("Visa resultatet", "Show the result");
pub(crate) const NO_TABLE_LEFT: Words = words(
    "Med de valen går det inte att läsa någon tabell, så de används inte.",
    "No table can be read with those choices, so they were not applied.",
);
pub(crate) const NAME_TAKEN: Words = words(
    "Två kolumner kan inte heta samma sak, så det namnet ändrades inte.",
    "Two columns cannot have the same name, so that name was not changed.",
);
pub(crate) const START_OVER: Words =
    words("Börja om från den automatiska läsningen", "Start again from the automatic reading");

pub(crate) const MAIN_TABLE: Words =
    words("Vilken tabell ska visas först?", "Which table is shown first?");

pub(crate) const ENCODING: Words = words("Hur är texten sparad?", "How is the text saved?");
pub(crate) const ENCODING_HINT: Words = words(
    "Prova ett annat val om å, ä och ö ser fel ut.",
    "Try another choice if letters such as å, ä and ö look wrong.",
);
pub(crate) const UTF_8: Words = words("Alla språk (UTF-8)", "All languages (UTF-8)");
pub(crate) const UTF_16: Words = words("Unicode-text från Excel", "Unicode text from Excel");
pub(crate) const WESTERN: Words = words("Windows, Västeuropa", "Windows, Western Europe");
pub(crate) const CENTRAL: Words = words("Windows, Centraleuropa", "Windows, Central Europe");
pub(crate) const BALTIC: Words = words("Windows, Baltikum", "Windows, Baltic");
pub(crate) const CYRILLIC: Words = words("Windows, kyrilliska", "Windows, Cyrillic");
pub(crate) const MAC: Words = words("Äldre Mac", "Older Mac");
pub(crate) const DOS: Words = words("MS-DOS", "MS-DOS");
pub(crate) const DELIMITER: Words =
    words("Vad skiljer kolumnerna åt?", "What separates the columns?");
pub(crate) const SEMICOLON: Words = words("Semikolon ( ; )", "Semicolon ( ; )");
pub(crate) const COMMA: Words = words("Komma ( , )", "Comma ( , )");
pub(crate) const TAB: Words = words("Tabb", "Tab");
pub(crate) const BAR: Words = words("Lodstreck ( | )", "Vertical bar ( | )");
pub(crate) const SPACE: Words = words("Mellanslag", "Space");
pub(crate) const ONE_COLUMN: Words =
    words("Inget: filen har en kolumn", "Nothing: there is one column");
pub(crate) const AS_NOW: Words = words("Som nu", "As now");

pub(crate) const LAYOUT_HINT: Words = words(
    "Rätta det här först: en ändring här återställer kolumnerna och diagrammet.",
    "Correct this first: a change here resets the columns and the chart.",
);
pub(crate) const FILE_BEGINS: Words = words("Så här börjar filen", "The beginning of the file");
pub(crate) const RANGE: Words = words(
    "Vilka celler är tabellen, med rubrikerna?",
    "Which cells are the table, with its header?",
);
pub(crate) const RANGE_HINT: Words = words(
    "Till exempel A4:F34, eller A4:F för alla rader från rad 4. Lämna tomt för hela bladet. Övriga \
     celler finns kvar i filen, som alla kan ladda ned.",
    "For example A4:F34, or A4:F for all rows from row 4. Leave it empty for the whole sheet. The \
     other cells stay in the file, which anyone can download.",
);
pub(crate) const PICK_CORNERS: Words = words(
    "Klicka på tabellens första cell och sedan på den sista.",
    "Click the first cell of the table, and then the last.",
);
pub(crate) const BAD_RANGE: Words = words(
    "Skriv cellerna som A4:F34 eller A4:F. Inget ändrades.",
    "Write the cells as A4:F34 or A4:F. Nothing was changed.",
);
pub(crate) const CHART_TITLE: Words = words("Diagrammets rubrik", "Title of the chart");
pub(crate) const CHART_TITLE_HINT: Words = words(
    "Till exempel Arbetslöshet i procent. En rubrik med årtal eller månad gäller bara den här utgåvan.",
    "For example, Unemployment in per cent. A title with a year or a month applies only to this edition.",
);
pub(crate) const HEADER_ROW: Words =
    words("På vilken rad står kolumnernas namn?", "Which row has the column names?");
pub(crate) const NO_HEADER: Words = words("Kolumnerna har inga namn", "The columns have no names");
pub(crate) const HEADER_END: Words =
    words("Fortsätter namnen på fler rader?", "Do the names continue on more rows?");
pub(crate) const NO: Words = words("Nej", "No");
pub(crate) const UP_TO_ROW: Words = words("Ja, till och med rad", "Yes, up to row");
pub(crate) const UNIT_ROW: Words =
    words("På vilken rad står enheterna?", "Which row has the units?");
pub(crate) const NO_UNIT_ROW: Words = words("Ingen rad har enheter", "No row has units");
pub(crate) const FIRST_ROW: Words =
    words("På vilken rad börjar uppgifterna?", "On which row does the data begin?");
pub(crate) const NEXT_ROW: Words =
    words("Direkt efter namn och enheter", "Directly after the names and units");
pub(crate) const FOOTER_ROWS: Words =
    words("Hur många rader i slutet är fotnoter?", "How many rows at the end are notes?");
pub(crate) const FOOTER_HINT: Words = words(
    "Räkna inte tomma rader. Lämna fältet tomt för att få ett förslag.",
    "Do not count blank rows. Leave the field empty to get a suggestion.",
);
pub(crate) const LAST_ROW: Words =
    words("Tabellens sista rad är nu:", "The table's last row is now:");

pub(crate) const MORE_COLUMNS: Words = words(
    "Tabellen har fler kolumner än en sida rymmer. Titta på alla:",
    "The table has more columns than one page holds. Look at all of them:",
);
pub(crate) const COLUMN_COUNT: [Words; 2] =
    [words("kolumn", "column"), words("kolumner", "columns")];
pub(crate) const MORE: Words = words("Mer", "More");
pub(crate) const MORE_ABOUT: Words = words("Mer om kolumnen", "More about the column");
pub(crate) const COLUMN_DESCRIPTION: Words =
    words("Vad innehåller kolumnen?", "What does the column contain?");
pub(crate) const COLUMN_DESCRIPTION_HINT: Words = words(
    "Förklaringen visas vid tabellen. Högst 500 tecken.",
    "The description is shown with the table. At most 500 characters.",
);
pub(crate) const NAME: Words = words("Namn", "Name");
pub(crate) const KIND: Words = words("Typ", "Type");
pub(crate) const TEXT: Words = words("Text", "Text");
pub(crate) const NUMBER: Words = words("Tal", "Number");
pub(crate) const DECIMAL_COMMA: Words = words("Tal (1,5)", "Number (1,5)");
pub(crate) const DECIMAL_POINT: Words = words("Tal (1.5)", "Number (1.5)");
pub(crate) const DATE: Words = words("Datum", "Date");
pub(crate) const DAY_FIRST: Words = words("Datum (31/12)", "Date (31/12)");
pub(crate) const MONTH_FIRST: Words = words("Datum (12/31)", "Date (12/31)");
pub(crate) const CODE: Words = words("Kod", "Code");
pub(crate) const BOOLEAN: Words = words("Ja eller nej", "Yes or no");
pub(crate) const GEOMETRY: Words = words("Plats", "Location");
pub(crate) const UNIT: Words = words("Enhet", "Unit");
pub(crate) const SUMMING: Words = words("Får talen läggas ihop?", "May the numbers be added up?");
pub(crate) const UNSTATED: Words = words("Inte angivet", "Not stated");
pub(crate) const UNSTATED_HINT: Words = words(
    "Läsare kan summera, och ser att ingen har tagit ställning.",
    "Readers can add them up, and see that nobody has decided.",
);
pub(crate) const NOT_TOTALS: Words = words(
    "Vilka värden ser ut som summor, men är det inte?",
    "Which values look like totals, but are not?",
);
pub(crate) const ABOUT_SUMS: Words =
    words("Den som summerar tabellen får se detta:", "Readers who add up the table will see this:");
pub(crate) const SETTLE_SUMS: Words = words("Ange hur det ligger till", "State what applies");
pub(crate) const NEVER: Words = words("Nej, aldrig", "No, never");
pub(crate) const NEVER_HINT: Words = words(
    "Som andelar, medelvärden och temperaturer.",
    "As with shares, averages and temperatures.",
);
pub(crate) const WITHIN_PERIODS: Words =
    words("Ja, men bara inom samma period", "Yes, but only within one period");
pub(crate) const WITHIN_PERIODS_HINT: Words = words(
    "Som invånare: områden kan läggas ihop, men inte år.",
    "As with inhabitants: areas can be added up, but years cannot.",
);
pub(crate) const ALWAYS: Words = words("Ja, alltid", "Yes, always");
pub(crate) const ALWAYS_HINT: Words =
    words("Som utbetalningar och besök.", "As with payments and visits.");
pub(crate) const TOTALS: Words =
    words("Vilka värden är summor av de andra?", "Which values are totals of the others?");
pub(crate) const TOTALS_HINT: Words = words(
    "Till exempel ”Hela kommunen”. En summa läggs aldrig ihop med sina delar.",
    "For example “Whole municipality”. A total is never added to its parts.",
);
pub(crate) const LIKELY_TOTAL: Words = words("ser ut som en summa", "looks like a total");
pub(crate) const OTHER_TOTAL: Words =
    words("Är något värde en summa av de andra?", "Is any value a total of the others?");
pub(crate) const OTHER_TOTAL_HINT: Words = words(
    "Skriv det i så fall som det står i filen, till exempel ”Riket”.",
    "If so, type it as it is written in the file, for example “All regions”.",
);
pub(crate) const UNKNOWN_TOTAL: Words = words(
    "Värdet som du skrev finns inte i kolumnen, så det markerades inte som summa.",
    "The value that you typed is not in the column, so it was not marked as a total.",
);

pub(crate) const SHOW_CHART: Words = words("Visa diagrammet", "Show the chart");
pub(crate) const OWN_CHART: Words = words("Gör ett eget diagram", "Make your own chart");
pub(crate) const KEEP_CHART: Words = words("Det som visas ovan", "The one shown above");
pub(crate) const NOTHING_TO_DRAW: Words =
    words("Tabellen har ingen kolumn att jämföra efter.", "The table has no column to compare by.");
pub(crate) const ALONG: Words = words("Vad ska jämföras?", "What is compared?");
pub(crate) const ALONG_HINT: Words = words(
    "Tid ger en linje, annat ger staplar.",
    "Time gives a line, and anything else gives bars.",
);
pub(crate) const MEASURE: Words = words("Vilka tal ska visas?", "Which numbers are shown?");
pub(crate) const COUNT: Words = words("Antal rader", "The number of rows");
pub(crate) const OPERATION: Words =
    words("Hur ska talen räknas?", "How are the numbers calculated?");
pub(crate) const EACH: Words =
    words("Inte alls: visa dem som de står", "Not at all: show them as written");
pub(crate) const MEAN: Words = words("Medelvärde", "Mean");
pub(crate) const MEDIAN: Words = words("Median", "Median");
pub(crate) const ONLY: Words = words("Visa bara ett värde av", "Show only one value of");
pub(crate) const ONLY_IF_NEEDED: Words = words("Bara om det behövs", "Only if necessary");
pub(crate) const SUGGEST: Words =
    words("Återgå till det automatiska diagrammet", "Go back to the automatic chart");
pub(crate) const HIDE_CHART: Words = words("Inget diagram", "No chart");
pub(crate) const NOT_DRAWN: Words = words(
    "Det valda diagrammet går inte att rita. Det behövs minst två tal att jämföra. Om flera rader \
     hör till samma stapel eller tidpunkt måste du välja hur talen ska räknas.",
    "The chosen chart cannot be drawn. It needs at least two numbers to compare. If several rows \
     belong to the same bar or point in time, you must choose how the numbers are calculated.",
);
pub(crate) const CRS: Words = words("Koordinatsystem", "Coordinate system");
pub(crate) const CRS_HINT: Words = words(
    "Ange systemet om platserna saknas eller hamnar fel på kartan.",
    "Name the system if places are missing from the map or misplaced.",
);
pub(crate) const CRS_AUTOMATIC: Words =
    words("Automatiskt: WGS 84 eller SWEREF 99 TM", "Automatic: WGS 84 or SWEREF 99 TM");
pub(crate) const LATEST: Words = words("Den senaste perioden", "The latest period");
pub(crate) const CANDIDATES: Words = words("Välj ett diagram", "Choose a chart");
pub(crate) const CONVENTION: Words =
    words("Hur ska cellerna läsas?", "How should the cells be read?");
pub(crate) const AS_WRITTEN: Words = words("Som de står", "As they are written");
pub(crate) const FILL_DOWN: Words =
    words("En tom cell har värdet ovanför", "An empty cell has the value above it");
pub(crate) const TIMES: Words = words("Klockslag", "Times of day");
pub(crate) const FOOTNOTES: Words =
    words("Tal kan ha en fotnot, som 500*", "Numbers may have a footnote, as in 500*");
pub(crate) const PERIOD: Words =
    words("Del av tidsaxeln i diagram", "Part of the time axis in charts");
pub(crate) const AUTOMATIC: Words = words("Automatiskt", "Automatic");
pub(crate) const YEARS: Words = words("År", "Years");
pub(crate) const QUARTERS: Words = words("Kvartal", "Quarters");
pub(crate) const MONTHS: Words = words("Månader", "Months");
pub(crate) const WEEKS: Words = words("Veckor", "Weeks");
pub(crate) const DAYS: Words = words("Dagar i månaden", "Days of the month");
pub(crate) const PERIOD_IN_NAME: Words =
    words("Perioden står i kolumnens namn", "The period is in the column's name");
pub(crate) const NOTHING_LIKE_IT: Words = words(
    "Den liknar ingen av dem, så siffrorna har inte jämförts med något.",
    "It resembles none of them, so its figures have not been compared with anything.",
);
pub(crate) const AUTHORS_REMOVED: Words = words(
    "Författarens namn är borttaget ur filens dokumentegenskaper.",
    "The author's name has been removed from the file's document properties.",
);
pub(crate) const SAME_COLUMNS_AS: Words = words("Samma kolumner som", "The same columns as");
pub(crate) const MAY_NAME_AUTHOR: Words =
    words("Där kan författarens namn stå.", "They may include the author's name.");
