//! The doubts about the outline of a table, and their warnings.

use crate::model::grid::Grid;
use crate::text::cell_range::column_letters;
use crate::text::sentence::{Sentence, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// A doubt about the outline of a table.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Shape {
    /// The first column of another table.
    TableBeside(usize),
    OddRow(usize),
    Section(usize),
    /// A row above the header that tells its equal names apart.
    Groups(usize),
    /// A row that is included in another.
    Part(usize),
    /// The number in the file of a row below the range.
    RowOutside(usize),
    ColumnOutside(usize),
    RangeMisfit,
}

impl Shape {
    pub(super) fn warning(self, grid: &Grid) -> Warning {
        let (code, place) = match self {
            Self::TableBeside(column) => (WarningCode::NotOneTable, column_letters(column)),
            Self::OddRow(row) | Self::Section(row) | Self::Groups(row) | Self::Part(row) => {
                (WarningCode::NotOneTable, grid.row_number(row).to_string())
            }
            Self::RowOutside(number) => (WarningCode::RowsSkipped, number.to_string()),
            Self::ColumnOutside(column) => (WarningCode::RowsSkipped, column_letters(column)),
            Self::RangeMisfit => (WarningCode::SchemaMisfit, String::new()),
        };

        let message = match self {
            Self::TableBeside(_) => sentence!(
                "I kolumn {place} verkar en annan tabell börja. Värdena på en rad hör då inte ihop.",
                "In column {place}, another table seems to begin. The values in one row then do not \
                 belong together."
            ),
            Self::OddRow(_) => sentence!(
                "Rad {place} lästes som data, men liknar inte de andra raderna. Den kan höra till \
                 rubrikerna.",
                "Row {place} was read as data, but it is unlike the other rows. It may be part of the \
                 header."
            ),
            Self::Section(_) => sentence!(
                "Rad {place} ser ut som rubriken till ett avsnitt. Ingen kolumn anger vilket avsnitt en \
                 rad hör till, så sortering, filter och summor blandar avsnitten.",
                "Row {place} looks like the heading of a section. No column names the section of a row, \
                 so sorting, filters and sums mix the sections."
            ),
            Self::Groups(_) => sentence!(
                "Rad {place} verkar ge namn åt grupper av kolumner, men ingår inte i rubrikerna.",
                "Row {place} seems to name groups of columns, but it is not part of the header."
            ),
            Self::Part(_) => sentence!(
                "Rad {place} verkar ingå i en annan rad, så en summa räknar den två gånger.",
                "Row {place} seems to be included in another row, so a sum counts it twice."
            ),
            Self::RowOutside(_) => sentence!(
                "Rad {place} ser ut att fortsätta tabellen, men ligger utanför de valda cellerna.",
                "Row {place} seems to continue the table, but it is outside the chosen cells."
            ),
            Self::ColumnOutside(_) => sentence!(
                "Kolumn {place} ser ut att fortsätta tabellen, men ligger utanför de valda cellerna.",
                "Column {place} seems to continue the table, but it is outside the chosen cells."
            ),
            Self::RangeMisfit => range_misfit(),
        };
        Warning::from_code(code, message)
    }
}

pub(crate) fn range_misfit() -> Sentence {
    say(
        "De valda cellerna är tomma, eller slutar inte längre där tabellen slutar. Välj dem igen.",
        "The chosen cells are empty, or no longer end where the table ends. Choose them again.",
    )
}
