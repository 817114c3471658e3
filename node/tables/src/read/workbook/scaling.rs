//! Reports cells whose number format shows another magnitude than the workbook stores.

use std::collections::BTreeMap;

use super::format::{Format, Scale};
use crate::model::table::Table;
use crate::text::cell_range::column_letters;
use crate::text::sentence::sentence;
use crate::text::warning::{Warning, WarningCode};

/// How a format changes the magnitude of a number.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Scaling {
    /// It divides by a power of 1,000.
    Divided,
    /// It divides, and names the resulting unit, which the table does not show.
    DividedWithUnit,
    /// The factor depends on the number.
    Varying,
}

/// The number of scaled cells in a sheet, and the row and column of the first, by kind.
#[derive(Debug, Default)]
pub(super) struct ScaledCells(BTreeMap<Scaling, Tally>);

#[derive(Debug)]
struct Tally {
    count: usize,
    first_row: usize,
    first_column: usize,
}

impl ScaledCells {
    /// Counts a numeric cell if its format scales it. Percentages carry their sign, and need no
    /// report.
    pub(super) fn count(&mut self, format: &Format, row: usize, column: usize) {
        let scaling = match format {
            Format::Scaled(Scale { is_percent: true, .. }) => return,
            Format::Scaled(Scale { has_unit: true, .. }) => Scaling::DividedWithUnit,
            Format::Scaled(_) => Scaling::Divided,
            Format::VaryingScale => Scaling::Varying,
            _ => return,
        };
        let first = Tally { count: 0, first_row: row, first_column: column };
        self.0.entry(scaling).or_insert(first).count += 1;
    }

    /// Adds a remark or a warning for each kind of scaling.
    pub(super) fn report(&self, table: &mut Table) {
        for (scaling, Tally { count, first_row, first_column }) in &self.0 {
            let first = cell_name(*first_row, *first_column);
            let celler = format!("antal celler: {count}, den första är {first}");
            let cells = format!("cells: {count}, starting at {first}");
            let message = match scaling {
                Scaling::Divided => sentence!(
                    "Bladet visar tal i tusental eller miljoner, och de återges så ({celler}).",
                    "The sheet shows numbers in thousands or millions, and so does this table \
                     ({cells})."
                ),
                Scaling::DividedWithUnit => sentence!(
                    "Bladet visar tal i tusental eller miljoner, och de återges så, men utan \
                     enheten i cellernas format ({celler}).",
                    "The sheet shows numbers in thousands or millions, and so does this table, but \
                     without the unit in the cells' format ({cells})."
                ),
                Scaling::Varying => sentence!(
                    "Bladet visar tal i olika skalor beroende på deras värde. Här återges de \
                     oskalade, som de är lagrade ({celler}).",
                    "The sheet scales numbers differently depending on their value. This table has \
                     them unscaled, as they are stored ({cells})."
                ),
            };

            if *scaling == Scaling::Divided {
                table.note(message);
            } else {
                table.warn(Warning::from_code(WarningCode::ScaledNumbers, message));
            }
        }
    }
}

/// Returns a name such as `AB12` for a row and a column that are counted from zero.
fn cell_name(row: usize, column: usize) -> String {
    format!("{}{}", column_letters(column), row.saturating_add(1))
}

#[cfg(test)]
mod tests {
    #[test]
    fn cells_are_named_as_in_a_spreadsheet() {
        let names = [0, 25, 26, 16_383].map(|column| super::cell_name(11, column));
        assert_eq!(names, ["A12", "Z12", "AA12", "XFD12"]);
    }
}
