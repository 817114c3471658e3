//! Texts for specifications and their combined tables.

use dela_catalogue::language::{Words, words};

// The list, and links from other pages

pub(crate) const TITLE: Words = words("Jämför kommuner", "Compare municipalities");
pub(crate) const INTRODUCTION: Words = words(
    "När flera organisationer publicerar data enligt samma specifikation blir deras filer en enda \
     tabell. Du kan söka i den, jämföra utgivarna och ladda ner allt på en gång.",
    "When several agencies publish data by the same specification, their files become one table. \
     You can search it, compare the publishers and download everything at once.",
);
pub(crate) const NONE_YET: Words = words(
    "Ingen har publicerat någon specifikation än.",
    "Nobody has published a specification yet.",
);
pub(crate) const SHOW_ALL: Words =
    words("Visa alla gemensamma tabeller", "Show all combined tables");
pub(crate) const COMBINED_TABLE: Words = words("Gemensam tabell", "Combined table");
pub(crate) const SPECIFIED_BY: Words = words("Specifikation från", "Specification by");
pub(crate) const VERSION: Words = words("version", "version");
pub(crate) const ONE_TAKES_PART: Words = words("datamängd", "dataset");
pub(crate) const TAKE_PART: Words = words("datamängder", "datasets");
pub(crate) const SAME_ADDRESS: Words = words(
    "En annan specifikation använder samma adress, så samma datamängder kan finnas i båda.",
    "Another specification uses the same address, so the same datasets may be in both.",
);
pub(crate) const SAME_DATA_FROM: Words = words("Samma data från", "The same data from");
pub(crate) const ONE_OTHER: Words = words("annan utgivare", "other publisher");
pub(crate) const OTHERS: Words = words("andra utgivare", "other publishers");
pub(crate) const PART_OF: Words =
    words("Ingår i den gemensamma tabellen", "Part of the combined table");
pub(crate) const SIMILAR: Words = words("Liknande tabeller:", "Similar tables:");
pub(crate) const NOT_JOINED: Words =
    words("Den här datamängden ingår inte där.", "This dataset is not included there.");

// The head of each page

pub(crate) const PAGES: Words =
    words("Delar av den gemensamma tabellen", "Parts of the combined table");
pub(crate) const ROWS: Words = words("Rader", "Rows");
pub(crate) const COMPARE: Words = words("Jämför", "Compare");
pub(crate) const COVERAGE: Words = words("Deltagare", "Coverage");
pub(crate) const MORE: Words = words("till", "more");
pub(crate) const MUNICIPALITY: Words = words("Kommun", "Municipality");
pub(crate) const PUBLISHERS: Words = words("utgivare", "publishers");
pub(crate) const MUNICIPALITIES: Words = words("kommuner", "municipalities");
pub(crate) const NO_ROWS: Words =
    words("Tabellen har inga rader än.", "The table has no rows yet.");
pub(crate) const PARTIAL: Words = words("Tabellen är ofullständig.", "This table is incomplete.");
pub(crate) const PARTIAL_FROM: Words = words("Det saknas rader från", "Rows are missing from");
pub(crate) const PARTIAL_EFFECT: Words = words(
    "De saknas också i summor, kartor och nedladdningar.",
    "They are also missing from sums, maps and downloads.",
);
pub(crate) const RELOAD: Words = words(
    "Filer hämtas fortfarande, så ladda om sidan om en stund.",
    "Files are still being fetched, so reload the page in a moment.",
);
pub(crate) const SEE_WHY: Words = words("Se varför", "See why");
pub(crate) const NO_ROWS_FROM: Words = words("Inga rader från", "No rows from");

// Rows

pub(crate) const SOURCE: Words = words("Källa", "Source");
pub(crate) const YES: Words = words("ja", "yes");
pub(crate) const NO: Words = words("nej", "no");
pub(crate) const ROW_IN_FILE: Words = words("Rad i filen", "Row in the file");
pub(crate) const LATITUDE: Words = words("Latitud på kartan", "Latitude on the map");
pub(crate) const LONGITUDE: Words = words("Longitud på kartan", "Longitude on the map");
pub(crate) const WITHOUT_DUPLICATES: Words = words("Utan dubbletter", "Without duplicates");
pub(crate) const EXCLUDE_DUPLICATES: Words =
    words("Räkna utan dubbletter", "Leave out the duplicates");
pub(crate) const DUPLICATE: Words = words("Dubblett", "Duplicate");
pub(crate) const DUPLICATES: Words = words("Dubbletter", "Duplicates");
pub(crate) const DUPLICATE_TEXT: Words = words(
    "En tidigare rad från samma utgivare har samma nyckel. Båda finns kvar och räknas med.",
    "An earlier row from the same publisher has the same key. Both are kept and counted.",
);
pub(crate) const DEVIATIONS: Words = words("Avvikelser", "Deviations");
pub(crate) const DEVIATING_ROWS: Words = words("Rader med avvikelser", "Rows with deviations");
pub(crate) const MARKS: Words = words(
    "Markerade värden följer inte specifikationen. De visas som de står i utgivarens fil.",
    "Marked values do not follow the specification. They are shown as the publisher wrote them.",
);
pub(crate) const EMPTY_COLUMNS: Words = words(
    "Kolumner som är tomma hos alla visas inte:",
    "Columns that nobody has filled in are not shown:",
);

/// Returns a short label for a kind of deviation, to show in its cell.
pub(crate) fn deviation(code: &str) -> Words {
    match code {
        "missing-column" => words("kolumnen saknas", "column missing"),
        "required" => words("värde saknas", "value missing"),
        "not-a-number" => words("inte ett tal", "not a number"),
        "not-an-integer" => words("inte ett heltal", "not a whole number"),
        "leading-zero" => words("inledande nolla", "leading zero"),
        "ambiguous-number" => words("tvetydigt tal", "ambiguous number"),
        "other-unit" => words("annan enhet", "other unit"),
        "not-a-date" => words("inte ett datum", "not a date"),
        "ambiguous-date" => words("tvetydigt datum", "ambiguous date"),
        "not-a-boolean" => words("varken ja eller nej", "neither yes nor no"),
        "not-a-geometry" => words("inte ett läge", "not a location"),
        "not-allowed" => words("inte ett tillåtet värde", "not an allowed value"),
        "out-of-range" => words("utanför gränserna", "out of range"),
        "wrong-length" => words("fel längd", "wrong length"),
        "wrong-format" => words("fel format", "wrong format"),
        "total-row" => words("summarad", "row of totals"),
        "swapped-coordinates" => words("omkastade koordinater", "swapped coordinates"),
        "unsupported-grid" => words("annat koordinatsystem", "other coordinate system"),
        "implausible-coordinates" => words("orimligt läge", "implausible position"),
        "incomplete-coordinates" => words("en koordinat saknas", "one coordinate missing"),
        _ => words("avviker", "deviates"),
    }
}

// The comparison

pub(crate) const PER: Words = words("per", "by");
pub(crate) const MEASURE: Words = words("Jämför efter", "Compare by");
pub(crate) const CHOOSE_BAR: Words =
    words("Välj ett namn för att se raderna.", "Select a name to see its rows.");
pub(crate) const BY_NAME: Words = words("Sortera efter namn", "Sort by name");
pub(crate) const BY_SIZE: Words = words("Visa de största först", "Show the largest first");
pub(crate) const PERIOD: Words = words("Period:", "Period:");
pub(crate) const NO_PERIOD: Words = words("okänd period", "period unknown");
pub(crate) const NOT_ALL_SHARED: Words = words(
    "Data som bara är länkade eller inte offentliga är inte med, så rader kan saknas från",
    "Data that is only linked or not public is not included, so rows may be missing from",
);
pub(crate) const PERIODS_DIFFER: Words = words(
    "Utgivarnas filer gäller olika perioder, så talen går inte att jämföra rakt av. Perioden står \
     vid varje namn.",
    "The publishers' files cover different periods, so the figures are not directly comparable. \
     The period is shown with each name.",
);
pub(crate) const COMMON_PERIOD: Words =
    words("Jämför bara den gemensamma perioden", "Compare only the common period");
pub(crate) const NO_MATCHES_FROM: Words =
    words("Utan rader i urvalet", "Without rows in this selection");
pub(crate) const SEVERAL_AGENCIES: Words = words("rader genom", "rows via");
pub(crate) const NOT_ADJUSTED: Words = words(
    "Talen tar inte hänsyn till folkmängd eller storlek.",
    "The figures are not adjusted for population or size.",
);
pub(crate) const UNKNOWN_MEASURE: Words = words(
    "Det går inte att jämföra efter det som adressen anger. Välj något i listan.",
    "The measure in the web address cannot be compared. Choose one from the list.",
);

// Coverage

pub(crate) const INCLUDED: Words = words("De här är med", "Included");
pub(crate) const PUBLISHERS_INCLUDED: Words = words("Utgivare med rader", "Publishers with rows");
pub(crate) const FILES: Words = words("filer", "files");
pub(crate) const EDITION_OF: Words = words("utgåva från", "edition of");
pub(crate) const NEWEST_OF: Words = words("senaste utgåva från", "newest edition of");
pub(crate) const FOLLOWS: Words = words("Inga avvikelser", "No deviations");
pub(crate) const ONE_DEVIATES: Words = words("rad avviker", "row deviates");
pub(crate) const DEVIATE: Words = words("rader avviker", "rows deviate");
pub(crate) const ONE_DUPLICATE: Words = words("dubblett", "duplicate");
pub(crate) const SOME_DUPLICATES: Words = words("dubbletter", "duplicates");
pub(crate) const ONE_REQUIRED_ABSENT: Words =
    words("obligatorisk kolumn saknas", "required column missing");
pub(crate) const REQUIRED_ABSENT: Words =
    words("obligatoriska kolumner saknas", "required columns missing");
pub(crate) const ONE_TURNED: Words =
    words("rad har omkastade koordinater", "row has swapped coordinates");
pub(crate) const TURNED: Words =
    words("rader har omkastade koordinater", "rows have swapped coordinates");
pub(crate) const ONE_UNPLACED: Words = words("rad saknas på kartan", "row is not on the map");
pub(crate) const UNPLACED: Words = words("rader saknas på kartan", "rows are not on the map");
pub(crate) const ONE_WARNING: Words = words("varning", "warning");
pub(crate) const WARNINGS: Words = words("varningar", "warnings");
pub(crate) const MISSING: Words = words("De här saknas", "Missing");
pub(crate) const SKIPPED: Words = words("Filer som inte behövs", "Files that are not needed");
pub(crate) const SAME_ROWS_AS: Words = words("har samma rader som", "has the same rows as");
pub(crate) const OTHER_KIND: Words =
    words("innehåller något annat än den här tabellen", "contains something other than this table");
pub(crate) const TABLE: Words = words("tabell", "table");
pub(crate) const ABSENT_MUNICIPALITIES: Words =
    words("Kommuner som inte är med", "Municipalities that are not included");
pub(crate) const ALL_MUNICIPALITIES: Words =
    words("Alla Sveriges kommuner är med.", "All Swedish municipalities are included.");
pub(crate) const LICENCES_TEXT: Words = words(
    "Varje rad har samma licens som sin datamängd.",
    "Each row has the licence of its dataset.",
);
pub(crate) const CITE: Words = words("Hänvisa till tabellen", "Cite this table");
pub(crate) const CITE_TEXT: Words = words(
    "Tabellen ändras när någon publicerar en ny utgåva. Spara därför din nedladdning tillsammans \
     med listan över utgåvor.",
    "The table changes whenever somebody publishes a new edition, so keep your download together \
     with the list of editions.",
);
pub(crate) const EDITION_LIST: Words =
    words("Listan över utgåvor (JSON)", "The list of editions (JSON)");
pub(crate) const RETRIEVED: Words = words("Hämtad", "Retrieved");
pub(crate) const INCOMPLETE: Words = words("ofullständig", "incomplete");
pub(crate) const CITATION: Words = words("Hänvisning med version", "Citation with version");
pub(crate) const COPY: Words = words("Kopiera", "Copy");

// One participant

pub(crate) const ALL_PARTICIPANTS: Words = words("Alla deltagare", "All participants");
pub(crate) const SHOW_ROWS: Words = words("Visa raderna", "Show the rows");
pub(crate) const SHOW_DEVIATING: Words =
    words("Visa raderna som avviker", "Show the rows that deviate");
pub(crate) const EXAMPLES: Words = words("Till exempel:", "For example:");
pub(crate) const REQUIRED_MISSING: Words =
    words("Obligatoriska kolumner som saknas", "Missing required columns");
pub(crate) const OPTIONAL_MISSING: Words =
    words("Frivilliga kolumner som saknas", "Missing optional columns");
pub(crate) const UNMATCHED: Words = words(
    "Kolumner som bara finns i utgivarens fil",
    "Columns that are only in the publisher's file",
);
pub(crate) const RENAMED: Words =
    words("Kolumner med andra namn i filen", "Columns with other names in the file");
pub(crate) const MAP: Words = words("På kartan", "On the map");
pub(crate) const PLACED: Words = words("visas", "shown");
pub(crate) const WERE_TURNED: Words = words(
    "av dem hade latitud och longitud omkastade",
    "of them had latitude and longitude swapped",
);
pub(crate) const OTHER_GRID: Words =
    words("i ett koordinatsystem som inte stöds", "in an unsupported coordinate system");
pub(crate) const IMPLAUSIBLE: Words = words("med orimligt läge", "with an implausible position");
pub(crate) const WITHOUT_POSITION: Words = words("utan läge", "without a position");

// Columns, and how to join

pub(crate) const KEY: Words = words("nyckel", "key");
pub(crate) const JOIN: Words = words("Så går ni med", "How to join");
pub(crate) const JOIN_FILE: Words = words(
    "Fyll i mallen, eller använd en fil som ni redan har. Kolumnerna får stå i valfri ordning.",
    "Fill in the template, or use a file that you already have. The columns may be in any order.",
);
pub(crate) const JOIN_SHARE: Words = words(
    "Publicera filen på er egen webbplats, och välj den här specifikationen när den \
     föreslås. Ni får se vad som avviker innan ni publicerar.",
    "Publish the file on your own site, and choose this specification when it is \
     suggested. You will see any deviations before you publish.",
);
pub(crate) const JOIN_RESULT: Words = words(
    "Raderna kommer med här, och följer med när ni publicerar en ny utgåva.",
    "Your rows appear here, and are updated whenever you share a new edition.",
);
pub(crate) const OWN_CATALOGUE: Words =
    words("Om ni har en egen katalog", "If you have your own catalogue");
pub(crate) const JOIN_CATALOGUE: Words = words(
    "Ange i katalogen att datamängden följer specifikationen med den här adressen:",
    "State in the catalogue that the dataset conforms to the specification at this address:",
);
pub(crate) const OTHER_ADDRESSES: Words =
    words("De här adresserna fungerar också:", "These addresses also work:");
pub(crate) const SCHEMA: Words = words("Kolumnerna som JSON", "The columns as JSON");
pub(crate) const FOR_PROGRAMS: Words = words("För program", "For programs");
pub(crate) const API_TEXT: Words = words(
    "Tabellen har samma filter, summor och format som en datamängds tabell. Ingen nyckel behövs.",
    "The table has the same filters, sums and formats as a dataset's table. No key is needed.",
);
pub(crate) const API_EXAMPLES: Words = words("Exempel på anrop", "Example requests");
pub(crate) const API_ROWS: Words =
    words("De första raderna, med källor", "The first rows, with their sources");
pub(crate) const API_COUNT: Words =
    words("Antal rader per utgivare", "The number of rows by publisher");
pub(crate) const API_PARQUET: Words =
    words("Hela tabellen som Parquet", "The whole table as Parquet");
pub(crate) const API_COVERAGE: Words =
    words("Deltagare och avvikelser", "Participants and deviations");
pub(crate) const API_JOIN: Words = words("Gå med från kommandoraden", "Join from the command line");

// Related figures

pub(crate) const BASIS: Words = words("Visa som", "Show as");
pub(crate) const TOTAL: Words = words("Totalt", "Total");
pub(crate) const PER_INHABITANT: Words = words("Per invånare", "Per inhabitant");
pub(crate) const SHARE: Words = words("Andel av alla", "Share of all");
pub(crate) const CHANGE: Words = words("Förändring från året före", "Change from the year before");
pub(crate) const SIMILAR_SIZE: Words = words("Ungefär lika stora som", "Similar in size to");
pub(crate) const ANY_SIZE: Words = words("Alla storlekar", "Any size");
pub(crate) const SIMILAR_RULE: Words = words(
    "de tio närmaste, med hälften till dubbelt så många invånare.",
    "the ten closest, with half to twice as many inhabitants.",
);
pub(crate) const POPULATION: Words = words("Folkmängd:", "Population:");
pub(crate) const NO_YEAR: Words = words("år ej angivet", "year not stated");
pub(crate) const INHABITANTS: Words = words("invånare", "inhabitants");
pub(crate) const NO_INHABITANTS: Words = words("folkmängd saknas", "no population figure");
pub(crate) const NO_EARLIER: Words =
    words("jämförbart tal för året före saknas", "no comparable figure for the year before");
pub(crate) const COMPARED_WITH: Words = words("jämfört med", "compared with");

pub(crate) const DOWNLOADS_TOTALS: Words = words(
    "Talen är avrundade. ”Citera” har dem som CSV, och ”Ladda ner” har totalerna.",
    "The figures are rounded. “Quote” has them as CSV, and “Download” has the totals.",
);
pub(crate) const MEASURES: Words = words("Mått", "Measure");
