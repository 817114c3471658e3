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
pub(crate) const CHANGE: Words = words("Ändra reglerna", "Change the rules");
pub(crate) const PERSONAL_COLUMNS: Words = words(
    "Vilka kolumner kan avslöja vem en person är?",
    "Which columns can reveal who a person is?",
);
pub(crate) const LEAVE_OUT: Words = words("Utelämna kolumnerna helt", "Leave out these columns");
pub(crate) const LEAVE_OUT_HINT: Words =
    words("De försvinner från alla rader.", "They disappear from all rows.");
pub(crate) const MASK_PERSONS: Words =
    words("Maskera bara personernas rader", "Mask only the rows of persons");
pub(crate) const MASK_PERSONS_HINT: Words = words(
    "Företagen syns som vanligt. På rader om personer står *** i kolumnerna.",
    "Companies are shown as usual. In rows about persons, the columns show ***.",
);
pub(crate) const PENDING: Words = words(
    "Inget är publicerat än. Du har kryssat i kolumner som kan avslöja en person. Välj vad som \
     ska hända med dem, eller kryssa ur dem.",
    "Nothing has been published yet. You have ticked columns that can reveal a person. Choose \
     what should happen to them, or untick them.",
);
pub(crate) const IDENTITIES: Words = words("Rader med personnummer", "Rows with identity numbers");
pub(crate) const MASKED_COLUMNS: Words = words("Kolumner att maskera", "Columns to mask");
pub(crate) const EFFECT: Words =
    words("Vad ska hända med de raderna?", "What should happen to these rows?");
pub(crate) const MASK_ROWS_HINT: Words = words(
    "Raderna och beloppen finns kvar, men de valda kolumnerna visar ***.",
    "The rows and their amounts stay, but the chosen columns show ***.",
);
pub(crate) const DROP_ROWS_HINT: Words =
    words("Raderna försvinner, också ur summor.", "The rows disappear, also from sums.");
pub(crate) const MASK_ROWS: Words =
    words("Maskera vissa kolumner på raderna", "Mask some columns in these rows");
pub(crate) const FILTER: Words =
    words("Maskera eller utelämna vissa rader", "Mask or leave out certain rows");
pub(crate) const COLUMN: Words = words("Rader där kolumnen", "Rows where the column");
pub(crate) const COMPARISON: Words = words("Villkor", "Condition");
pub(crate) const VALUE: Words = words("Värde", "Value");
pub(crate) const DROP_ROWS: Words = words("Utelämna raderna helt", "Leave out these rows entirely");
pub(crate) const INVALID: Words = words(
    "Regeln är inte färdig. Välj vad som ska hända och vilka kolumner det gäller. Ett villkor \
     behöver ett värde som inte är ett personnummer.",
    "The rule is not complete. Choose what should happen, and to which columns. A condition \
     needs a value that is not an identity number.",
);
pub(crate) const TOO_MANY: Words = words(
    "Inget utelämnades. En fil kan ha högst 200 regler, och de får inte innehålla personnummer. \
     Ta bort kolumnerna i själva filen i stället.",
    "Nothing was left out. A file can have at most 200 rules, and they must not contain an \
     identity number. Remove the columns in the file itself instead.",
);
pub(crate) const LAYOUT_FIXED: Words = words(
    "Rubriker, rader och tecken kan bara rättas när inget är utelämnat eller maskerat. Kryssa i \
     allt igen, rätta, och kryssa sedan ur det på nytt. Inget publiceras under tiden.",
    "Headers, rows and characters can be corrected only while nothing is left out or masked. Tick \
     everything again, correct them, and then untick it again. Nothing is published meanwhile.",
);
pub(crate) const STILL_SHOWN: Words =
    words("Värden som fortfarande syns i", "Values that are still shown in");
