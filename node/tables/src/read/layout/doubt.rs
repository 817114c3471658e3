//! The doubts about a layout, and their warnings.
//!
//! Invariant: a warning names rows by the numbers that a spreadsheet shows, and quotes no cell.

use crate::limits::HEADER_ROWS_MAX;
use crate::model::grid::Grid;
use crate::text::sentence::say;
use crate::text::warning::{Warning, WarningCode};

/// A doubt. Misfits hold the number that the dialect states, and the others hold rows of the grid.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Doubt {
    NoHeader(usize),
    HeaderMayBeData(usize),
    OtherHeader { chosen: usize, rival: usize },
    Units(usize),
    NotesMayBeData(usize),
    DataMayBeNotes(usize),
    Skipped(usize),
    OtherTable(usize),
    Total(usize),
    SplitNumbers(usize),
    Long(usize),
    Short(usize),
    HeaderMisfit(usize),
    HeaderTooTall,
    UnitsMisfit(usize),
    FirstRowMisfit(usize),
    FooterMisfit(usize),
    FooterGone,
}

impl Doubt {
    /// Returns the row that was guessed to be the header or the units.
    pub(super) fn row(self) -> Option<usize> {
        match self {
            Self::HeaderMayBeData(row)
            | Self::OtherHeader { chosen: row, .. }
            | Self::Units(row) => Some(row),
            _ => None,
        }
    }

    pub(super) fn warning(self, grid: &Grid) -> Warning {
        let (code, number) = match self {
            Self::NoHeader(row) => (WarningCode::HeaderMissing, grid.row_number(row)),
            Self::HeaderMayBeData(row) | Self::OtherHeader { chosen: row, .. } => {
                (WarningCode::HeaderGuessed, grid.row_number(row))
            }
            Self::Units(row) => (WarningCode::UnitsGuessed, grid.row_number(row)),
            Self::NotesMayBeData(row) | Self::DataMayBeNotes(row) => {
                (WarningCode::FooterGuessed, grid.row_number(row))
            }
            Self::Skipped(row) => (WarningCode::RowsSkipped, grid.row_number(row)),
            Self::OtherTable(row) => (WarningCode::AnotherTable, grid.row_number(row)),
            Self::Total(row) => (WarningCode::TotalRow, grid.row_number(row)),
            Self::SplitNumbers(row) => (WarningCode::NumbersSplit, grid.row_number(row)),
            Self::Long(row) | Self::Short(row) => (WarningCode::RowsUneven, grid.row_number(row)),
            Self::FooterGone => (WarningCode::SchemaMisfit, 0),
            Self::HeaderTooTall => (WarningCode::SchemaMisfit, HEADER_ROWS_MAX),
            Self::HeaderMisfit(number)
            | Self::UnitsMisfit(number)
            | Self::FirstRowMisfit(number)
            | Self::FooterMisfit(number) => (WarningCode::SchemaMisfit, number),
        };

        let rival = match self {
            Self::OtherHeader { rival, .. } => grid.row_number(rival),
            _ => 0,
        };
        Warning::from_code(code, say(self.swedish(number, rival), self.english(number, rival)))
    }

    fn swedish(self, n: usize, rival: usize) -> String {
        match self {
            Self::FooterGone => "Raden som tidigare avslutade tabellen saknas.".to_owned(),
            Self::NoHeader(_) => format!(
                "Ingen rad med kolumnernas namn hittades. Rad {n} lästes som den första raden med data."
            ),
            Self::HeaderMayBeData(_) => {
                format!("Rad {n} lästes som kolumnernas namn, men kan vara data.")
            }
            Self::OtherHeader { .. } => format!(
                "Rad {n} lästes som kolumnernas namn, men namnen kan också stå på rad {rival}."
            ),
            Self::Units(_) => format!("Rad {n} lästes som kolumnernas enheter, inte som data."),
            Self::NotesMayBeData(_) => {
                format!("Raderna från och med rad {n} lästes som anmärkningar, men kan vara data.")
            }
            Self::DataMayBeNotes(_) => {
                format!("Rad {n} lästes som data, men kan vara en anmärkning under tabellen.")
            }
            Self::Skipped(_) => {
                format!("Rad {n} ser ut som data, men ligger utanför tabellen och visas inte.")
            }
            Self::OtherTable(_) => format!(
                "På rad {n} verkar en annan tabell börja. Dess värden visas under den första \
                 tabellens kolumnnamn."
            ),
            Self::Total(_) => format!(
                "Den sista raden (rad {n}) ser ut som en summa. Den som summerar en kolumn räknar \
                 då dubbelt."
            ),
            Self::SplitNumbers(_) => format!(
                "Rad {n} har fler värden än det finns kolumnnamn: tal med decimalkomma har nog \
                 delats. Sätt semikolon mellan kolumnerna, eller citattecken runt talen."
            ),
            Self::Long(_) => format!(
                "Rad {n} har fler värden än tabellens första rad, så värden kan ha hamnat i fel \
                 kolumn."
            ),
            Self::Short(_) => format!(
                "Rad {n} har färre värden än tabellens första rad. Filen kan vara avkortad eller \
                 ha en annan avgränsare."
            ),
            Self::HeaderMisfit(_) => format!(
                "Kolumnernas namn ska stå på rad {n}, men den är tom eller saknas. Tabellens \
                 rader fick avgöras av innehållet."
            ),
            Self::HeaderTooTall => format!(
                "Kolumnernas namn kan stå på högst {n} rader. Tabellens rader fick avgöras av \
                 innehållet."
            ),
            Self::UnitsMisfit(_) => format!(
                "Enheterna ska stå på rad {n}, men den är tom, saknas eller står inte under \
                 kolumnernas namn."
            ),
            Self::FirstRowMisfit(_) => format!(
                "Data ska börja på rad {n}, men den saknas eller står inte under kolumnernas namn \
                 och enheter."
            ),
            Self::FooterMisfit(_) => format!(
                "De sista {n} raderna ska vara anmärkningar, men då blir inga data kvar. \
                 Tabellens slut fick avgöras av innehållet."
            ),
        }
    }

    fn english(self, n: usize, rival: usize) -> String {
        match self {
            Self::NoHeader(_) => {
                format!("No header row was found. Row {n} was read as the first row of data.")
            }
            Self::HeaderMayBeData(_) => {
                format!("Row {n} was read as column names, but it may be data.")
            }
            Self::OtherHeader { .. } => {
                format!("Row {n} was read as column names, but row {rival} may have them.")
            }
            Self::Units(_) => format!("Row {n} was read as the units of the columns, not as data."),
            Self::NotesMayBeData(_) => {
                format!("The rows from row {n} on were read as notes, but they may be data.")
            }
            Self::DataMayBeNotes(_) => {
                format!("Row {n} was read as data, but it may be a note below the table.")
            }
            Self::Skipped(_) => {
                format!("Row {n} looks like data, but it is outside the table and is not shown.")
            }
            Self::OtherTable(_) => format!(
                "In row {n}, another table seems to begin. Its values are shown under the first \
                 table's column names."
            ),
            Self::Total(_) => format!(
                "The last row (row {n}) looks like a total, so summing a column would count the \
                 values twice."
            ),
            Self::SplitNumbers(_) => format!(
                "Row {n} has more values than there are column names: numbers with a decimal \
                 comma were probably split. Separate the columns with semicolons, or put the \
                 numbers in quotation marks."
            ),
            Self::Long(_) => format!(
                "Row {n} has more values than the table's first row, so values may be in the \
                 wrong column."
            ),
            Self::Short(_) => format!(
                "Row {n} has fewer values than the table's first row. The file may be cut off, or \
                 have another delimiter."
            ),
            Self::HeaderMisfit(_) => format!(
                "The column names should be in row {n}, but that row is blank or missing. The \
                 layout was inferred."
            ),
            Self::HeaderTooTall => {
                format!("A header can have at most {n} rows. The layout was inferred.")
            }
            Self::UnitsMisfit(_) => format!(
                "The units should be in row {n}, but that row is blank, missing or not below the \
                 header."
            ),
            Self::FirstRowMisfit(_) => format!(
                "The data should begin in row {n}, but that row is missing or not below the \
                 header and units."
            ),
            Self::FooterGone => "The row that used to end the table is missing.".to_owned(),
            Self::FooterMisfit(_) => format!(
                "The last {n} rows should be notes, but that would leave no data. The end of the \
                 table was inferred."
            ),
        }
    }
}
