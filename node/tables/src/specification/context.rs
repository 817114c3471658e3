//! Finds statements about a file's amounts in the parts that a combined table leaves out: its title,
//! its notes and its other columns.

use super::units::{mentioned_units, money};
use crate::model::table::Table;
use crate::store::scan::Cells;
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

/// A column with more distinct values does not list units.
const UNITS_MAX: u32 = 12;

/// Returns the warnings. `assumed` is the unit that the amounts are taken to have.
pub(super) fn doubts<'s>(
    table: &Table,
    left_out: impl Iterator<Item = Cells<'s>>,
    assumed: Option<&str>,
) -> Vec<Warning> {
    let notes = table.remarks().map(|note| note.english.as_str());
    let texts = notes.chain(table.title()).chain([table.source.as_str()]);
    let mut mentioned = texts.flat_map(mentioned_units).collect::<Vec<_>>();

    let mut warnings = Vec::new();
    for cells in left_out {
        if cells.len() <= UNITS_MAX {
            cells.each(0..cells.len(), |_, text| mentioned.extend(money(text)));
        }
        if cells.len() > 1 && cells.column.may_overlap(table.status) {
            let name = excerpt(cells.column.key());
            warnings.push(Warning::from_code(WarningCode::MixedCategories, sentence!(
"Rader med olika värden i ”{name}” ska inte läggas ihop, men kolumnen är inte med.",
"Rows with different values in “{name}” must not be added, but that column is left out."
)));
        }
    }

    if let Some(assumed) = assumed
        && let Some(other) = mentioned.into_iter().find(|unit| *unit != assumed)
    {
        warnings.push(Warning::from_code(WarningCode::UnitDoubtful, sentence!(
"Beloppen räknas som {assumed}, men filen nämner {other}. Ange kolumnens enhet.",
"The amounts count as {assumed}, but the file mentions {other}. State the column's unit."
)));
    }
    warnings
}
