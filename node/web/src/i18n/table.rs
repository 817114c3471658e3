//! Texts for data tables and the table page.

use dela_catalogue::language::{Words, words};

pub(crate) const SORT: Words = words("Sortera", "Sort");
pub(crate) const ORDER: Words = words("Ordning", "Order");
pub(crate) const ASCENDING: Words = words("Stigande", "Ascending");
pub(crate) const DESCENDING: Words = words("Fallande", "Descending");
pub(crate) const CHOOSE_COLUMNS: Words = words("Välj kolumner", "Choose columns");
pub(crate) const CHOOSE_COLUMNS_HINT: Words =
    words("Visa och ladda ner bara de här kolumnerna:", "Show and download only these columns:");
pub(crate) const ALL_COLUMNS: Words = words("Visa alla kolumner", "Show all columns");
pub(crate) const COLUMNS_SHOWN: Words = words("Kolumner som visas:", "Columns shown:");
pub(crate) const COPY_CITATION: Words = words("Kopiera hänvisningen", "Copy the citation");
pub(crate) const OPEN: Words = words("Öppna", "Open");
pub(crate) const CLOSE: Words = words("Stäng", "Close");
pub(crate) const ARE_SHOWN: Words = words("visas", "shown");
