//! Texts for masking and leaving out parts of a file.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Maskera eller utelämna uppgifter", "Mask or leave out data");
pub(crate) const LEAD: Words = words(
    "Webbplatsen skriver en ny fil och publicerar bara den. Reglerna gäller också alla senare \
     utgåvor. Spara originalet själv, för webbplatsen behåller det inte.",
    "The node writes a new file and publishes only that. The rules also apply to all later editions. \
     Keep the original yourself, because the node does not.",
);
pub(crate) const RULES: Words =
    words("Regler för den här och senare utgåvor", "Rules for this and later editions");
pub(crate) const INHERITED: Words = words("Reglerna är hämtade från", "The rules come from");
pub(crate) const REMOVE: Words = words("Ta bort regeln", "Remove the rule");
pub(crate) const MISFIT: Words = words(
    "Filen kan inte publiceras med de här reglerna",
    "The file cannot be published with these rules",
);
pub(crate) const ORIGINAL_HAS: Words = words("Originalets kolumner:", "Columns of the original:");
pub(crate) const CHANGE: Words = words("Ändra reglerna", "Change the rules");
pub(crate) const IDENTITIES: Words =
    words("Maskera rader med personnummer", "Mask rows with identity numbers");
pub(crate) const IDENTITIES_HINT: Words = words(
    "Raderna och beloppen finns kvar, men de valda kolumnerna visar ***. Välj alla kolumner som kan \
     avslöja vem personen är.",
    "The rows and their amounts stay, but the chosen columns show ***. Choose every column that can \
     reveal who the person is.",
);
pub(crate) const MASKED_COLUMNS: Words = words("Kolumner att maskera", "Columns to mask");
pub(crate) const MASK_ROWS: Words = words("Maskera raderna", "Mask these rows");
pub(crate) const DROP: Words = words("Utelämna kolumner eller blad", "Leave out columns or sheets");
pub(crate) const DROPPED_COLUMNS: Words = words("Kolumner att utelämna", "Columns to leave out");
pub(crate) const DROPPED_SHEETS: Words = words("Blad att utelämna", "Sheets to leave out");
pub(crate) const FILTER: Words =
    words("Maskera eller utelämna vissa rader", "Mask or leave out certain rows");
pub(crate) const COLUMN: Words = words("Rader där kolumnen", "Rows where the column");
pub(crate) const COMPARISON: Words = words("Villkor", "Condition");
pub(crate) const VALUE: Words = words("Värde", "Value");
pub(crate) const DROP_ROWS: Words = words("Utelämna raderna helt", "Leave out these rows entirely");
pub(crate) const INVALID: Words = words(
    "Ingenting ändrades. Välj minst en kolumn att maskera, och ange ett värde som inte är ett personnummer.",
    "Nothing was changed. Choose at least one column to mask, and give a value that is not an identity number.",
);
pub(crate) const LAYOUT_FIXED: Words = words(
    "Tabellens plats och tecken kan bara rättas när filen saknar regler för maskering.",
    "The table's position and letters can be corrected only while the file has no redaction rules.",
);
pub(crate) const STILL_SHOWN: Words =
    words("Värden som fortfarande syns i", "Values that are still shown in");
