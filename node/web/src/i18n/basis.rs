//! The texts about the basis of a result.

use dela_catalogue::language::{Words, words};

pub(crate) const BASIS: Words = words("Underlag", "Basis");
pub(crate) const PUBLISHERS: Words = words("utgivare", "publishers");
pub(crate) const IN_DOUBT: Words = words("osäkert:", "in doubt:");
pub(crate) const SOURCE: Words = words("Källa", "Source");
pub(crate) const THIS_TABLE: Words = words("Tabellen", "This table");
pub(crate) const USED: Words = words("Använda", "Used");
pub(crate) const UNREAD: Words = words("Utan tal", "Without a number");
pub(crate) const UNJUDGED: Words = words("Kan höra hit", "May belong here");
pub(crate) const REPEATED: Words = words("Upprepade", "Repeated");
pub(crate) const PERIOD: Words = words("Period", "Period");
pub(crate) const EXPLANATION: Words = words(
    "Rader utan tal är inte medräknade. Rader som kan höra hit saknar det värde som ett filter eller en \
     grupp behöver, eller har det maskerat. Upprepade rader är likadana som en annan rad, och är medräknade.",
    "Rows without a number are not counted. Rows that may belong here lack the value that a filter or a \
     group needs, or have it masked. Repeated rows are the same as another row, and are included.",
);
pub(crate) const NOT_ALL: Words = words(
    "Utgivarna med flest osäkra rader visas. Nedladdningen för Excel har alla.",
    "The publishers with the most rows in doubt are shown. The Excel download lists all.",
);
pub(crate) const NOT_CHECKED: Words = words("ej kontrollerat", "not checked");
