//! Texts for the catalogue as a spreadsheet.

use dela_catalogue::language::{Words, words};

pub(crate) const HEADING: Words =
    words("Katalogen som kalkylblad", "The catalogue as a spreadsheet");
pub(crate) const LEAD: Words = words(
    "Fyll i mallen med en datamängd per rad, eller redigera era publicerade datamängder. Importera \
     sedan filen här. Uppgifter som saknar kolumn ligger kvar.",
    "Fill in the template with one dataset per row, or edit your published datasets. Then import \
     the file here. Details that have no column are kept.",
);
pub(crate) const WORKBOOK: Words = words("Era datamängder (Excel)", "Your datasets (Excel)");
pub(crate) const CSV: Words = words("Era datamängder (CSV)", "Your datasets (CSV)");
