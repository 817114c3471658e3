//! Texts for following a specification: suggestions, mapping and deviations.

use dela_catalogue::language::{Words, words};

// Suggestions

pub(crate) const SPECIFICATION: Words = words("Specifikation", "Specification");
pub(crate) const SPECIFICATIONS: Words = words("Samma data som andra", "The same data as others");
pub(crate) const RESEMBLES: Words =
    words("Filen liknar specifikationen", "The file resembles the specification");
pub(crate) const BY: Words = words("Utgiven av", "Published by");
pub(crate) const FOLLOWED_BY: Words =
    words("Datamängder som följer den:", "Datasets that follow it:");
pub(crate) const BENEFIT: Words = words(
    "Om ni följer en specifikation visas era rader i en gemensam tabell med andras, med er som \
     källa. Er fil ändras inte.",
    "If you follow a specification, your rows appear in a combined table with those of others, \
     with you as their source. Your file is not changed.",
);
pub(crate) const SEE_FIT: Words = words("Se hur filen passar", "See how the file fits");
pub(crate) const CHOOSE: Words =
    words("Välj en specifikation själv", "Choose a specification yourself");
pub(crate) const FOLLOWS: Words = words("Följer specifikationen", "Follows the specification");
pub(crate) const SEE_COMBINED: Words =
    words("Se den gemensamma tabellen:", "See the combined table:");
pub(crate) const TEMPLATE: Words = words("Tom mall för Excel", "Empty template for Excel");

// The mapping

pub(crate) const MAP_COLUMNS: Words = words("Koppla kolumner", "Map columns");
pub(crate) const MAP_AND_CHECK: Words =
    words("Koppla kolumner och se avvikelser", "Map columns and see deviations");
pub(crate) const MAP_TO: Words = words("Koppla kolumner till", "Map columns to");
pub(crate) const MAPPING_LEAD: Words = words(
    "Kopplingen gäller också för nästa utgåva av filen.",
    "The mapping also applies to the next edition of the file.",
);
pub(crate) const MAIN_TABLE_ONLY: Words = words(
    "Filen har flera tabeller. Här kopplas huvudtabellen.",
    "The file has several tables. This page maps the main one.",
);
pub(crate) const ALL_MATCHED: Words = words(
    "Filen har specifikationens alla kolumner.",
    "The file has all the columns of the specification.",
);
pub(crate) const ABSENT_LEAD: Words = words(
    "De här kolumnerna hittades inte. Välj vad de heter i er fil, om de finns där.",
    "These columns were not found. Choose their names in your file, if it has them.",
);
pub(crate) const ALREADY_MATCHED: Words =
    words("Kolumner som är kopplade", "Columns that are mapped");
pub(crate) const NOT_ALL_OFFERED: Words = words(
    "Filen har fler kolumner än listorna rymmer. Ge en kolumn som saknas i listan samma namn som \
     i specifikationen.",
    "The file has more columns than the lists can hold. If a column is not listed, give it the \
     name that it has in the specification.",
);
pub(crate) const NO_COLUMN: Words = words("Finns inte i filen", "Not in the file");
pub(crate) const FREE_COLUMNS: Words = words("Lediga kolumner", "Unused columns");
pub(crate) const TAKEN_COLUMNS: Words =
    words("Redan kopplade (flyttas hit)", "Already mapped (moves here)");
pub(crate) const KIND: Words = words("Typ:", "Type:");
pub(crate) const CHOSEN_TWICE: Words = words(
    "Samma kolumn valdes i två listor, så inget ändrades. Välj varje kolumn bara en gång.",
    "The same column was chosen in two lists, so nothing was changed. Choose each column only \
     once.",
);
pub(crate) const ALSO_SIMILAR: Words = words(
    "Koppla likadant i datamängdens andra filer med samma kolumner",
    "Use the same mapping for the dataset’s other files with the same columns",
);
pub(crate) const SAVED_AT_ONCE: Words =
    words("Ändringen publiceras direkt.", "The change is published at once.");
pub(crate) const SAVED_LATER: Words = words(
    "Inget publiceras förrän du godkänner filen.",
    "Nothing is published until you accept the file.",
);
pub(crate) const FOLLOW: Words = words("Följ specifikationen", "Follow the specification");
pub(crate) const DO_NOT_FOLLOW: Words = words("Följ den inte", "Do not follow it");
pub(crate) const SAVE_MAPPING: Words = words("Spara kopplingen", "Save the mapping");
pub(crate) const USE_MAPPING: Words = words("Använd kopplingen", "Use the mapping");

// The report

pub(crate) const RESULT: Words = words("Så passar filen", "How the file fits");
pub(crate) const CHECK_RUNNING: Words = words(
    "Filen kontrolleras fortfarande. Ladda om sidan om en stund, eller publicera utan att vänta.",
    "The file is still being checked. Reload the page in a moment, or publish without waiting.",
);
pub(crate) const CHECK_FAILED: Words = words(
    "Filen kunde inte kontrolleras mot specifikationen. Den går att publicera ändå.",
    "The file could not be checked against the specification. You can still publish it.",
);
pub(crate) const MATCHED_COLUMNS: Words = words("Kopplade kolumner:", "Mapped columns:");
pub(crate) const NOT_USABLE: Words = words(
    "För få kolumner är kopplade, så filen kommer inte med i den gemensamma tabellen.",
    "Too few columns are mapped, so the file is left out of the combined table.",
);
pub(crate) const MISSING_REQUIRED: Words =
    words("Obligatoriska kolumner som saknas:", "Required columns that are missing:");
pub(crate) const UNMATCHED: Words = words(
    "Kolumner som inte kommer med i den gemensamma tabellen:",
    "Columns that the combined table leaves out:",
);
pub(crate) const NO_DEVIATIONS: Words = words("Inga celler avviker.", "No cells deviate.");
pub(crate) const DEVIATING_ROWS: Words = words("Rader med avvikelser:", "Rows with deviations:");
pub(crate) const DEVIATIONS_ARE_KEPT: Words = words(
    "Ni kan publicera ändå. Alla rader kommer med, och cellerna märks.",
    "You can still publish. All rows are included, and the cells are marked.",
);
pub(crate) const MORE_DEVIATIONS: Words = words("Fler avvikelser", "More deviations");
pub(crate) const ROW_NUMBERS: Words = words(
    "Listan visar exempel. Rad 1 är den första raden under rubrikerna, och tomma rader räknas \
     inte.",
    "The list shows examples. Row 1 is the first row below the header, and blank rows are not \
     counted.",
);
pub(crate) const CELL: Words = words("cell", "cell");
pub(crate) const CELLS: Words = words("celler", "cells");
pub(crate) const EMPTY_CELL: Words = words("tom", "empty");
pub(crate) const PLACED: Words = words("Rader som visas på kartan:", "Rows shown on the map:");
pub(crate) const CONVERTED: Words = words(
    "Lägen i andra system än WGS 84 räknas om för kartan.",
    "Positions in other systems than WGS 84 are converted for the map.",
);
pub(crate) const SWAPPED: Words = words(
    "Rader där koordinaterna har bytt plats, och vänds rätt på kartan:",
    "Rows with swapped coordinates, which are corrected on the map:",
);
pub(crate) const UNSUPPORTED: Words = words(
    "Rader i ett koordinatsystem som inte är angivet eller inte stöds:",
    "Rows in a coordinate system that is not stated or not supported:",
);
pub(crate) const IMPLAUSIBLE: Words =
    words("Rader med orimligt läge:", "Rows with an implausible position:");
pub(crate) const NO_POSITION: Words = words("Rader utan läge:", "Rows without a position:");

// Published datasets

pub(crate) const FOLLOWS_NONE: Words = words(
    "Datamängden följer ingen specifikation, och är därför inte med i någon gemensam tabell.",
    "The dataset follows no specification, so it is not part of any combined table.",
);
pub(crate) const NO_TABLE_YET: Words = words(
    "Datamängden har ingen tabell ännu. Tills ni publicerar en fil står den som saknad i den gemensamma \
     tabellen.",
    "The dataset has no table yet. Until you share a file, the combined table lists it as \
     missing.",
);
pub(crate) const LEFT_OUT: Words = words(
    "Filen kommer inte med i den gemensamma tabellen.",
    "The file is left out of the combined table.",
);
pub(crate) const LEAVE: Words = words("Sluta följa", "Stop following");
pub(crate) const LEAVE_TEXT: Words = words(
    "Era rader försvinner ur den gemensamma tabellen. Datamängden och filerna är kvar, och ni kan \
     börja följa specifikationen igen.",
    "Your rows disappear from the combined table. The dataset and its files remain, and you can \
     follow the specification again.",
);
pub(crate) const IMPORT_MAY_UNDO: Words = words(
    "Om ni läser in datamängden från en katalogfil igen gäller det som står i den filen.",
    "If you import the dataset from a catalogue file again, that file decides what it follows.",
);
pub(crate) const IS_JOINED: Words = words(
    "Sparat. Datamängden följer specifikationen.",
    "Saved. The dataset follows the specification.",
);
pub(crate) const HAS_LEFT: Words = words(
    "Datamängden följer inte längre specifikationen.",
    "The dataset no longer follows the specification.",
);
