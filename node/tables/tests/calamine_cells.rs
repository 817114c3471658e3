//! Compares our workbook readers with calamine, cell by cell.

use std::io::Cursor;

use calamine::{Data, Reader as _, SheetVisible};
use dela_tables::schema::TableSchema;
use dela_tables::{Hint, Table, read_with};
use oorandom::Rand32;

use crate::workbooks::writer::{Cell, Sheet, Style, text_cell, workbook_in_each_format};

/// Returns the cells of each visible sheet with content, without blank rows and columns.
fn calamine_sheets(bytes: &[u8]) -> Vec<(String, Vec<Vec<Data>>)> {
    let is_blank = |cell: &Data| cell.to_string().trim().is_empty();
    let mut book = calamine::open_workbook_auto_from_rs(Cursor::new(bytes)).unwrap();
    let mut sheets = Vec::new();
    for sheet in book.sheets_metadata().to_vec() {
        let range = book.worksheet_range(&sheet.name).unwrap();
        let rows: Vec<&[Data]> = range.rows().filter(|row| !row.iter().all(is_blank)).collect();
        let is_used = |column: &usize| rows.iter().any(|row| !is_blank(&row[*column]));
        let columns: Vec<usize> = (0..range.width()).filter(is_used).collect();
        let cells = |row: &&[Data]| columns.iter().map(|column| row[*column].clone()).collect();
        if sheet.visible == SheetVisible::Visible && !rows.is_empty() {
            sheets.push((sheet.name, rows.iter().map(cells).collect()));
        }
    }
    sheets
}

/// Reads sheets with every row as data.
fn our_sheets<'a>(bytes: &[u8], names: impl Iterator<Item = &'a String>) -> Vec<Table> {
    let schema = |name: &String| {
        let mut schema = TableSchema::default();
        schema.source.clone_from(name);
        schema.dialect.header_rows = Some(Vec::new());
        schema.dialect.footer_rows = Some(0);
        schema
    };
    read_with(bytes, Hint::default(), &names.map(schema).collect::<Vec<_>>()).unwrap()
}

fn is_same_number(ours: &str, theirs: f64) -> bool {
    let (digits, factor) = ours.strip_suffix('%').map_or((ours, 1.0), |digits| (digits, 100.0));
    let is_near = |ours: f64| (ours / factor - theirs).abs() <= theirs.abs() * 1e-14;
    digits.replace(' ', "").parse().is_ok_and(is_near)
}

fn is_same(ours: &str, theirs: &Data) -> bool {
    match theirs {
        Data::Int(_) | Data::Float(_) => is_same_number(ours, theirs.to_string().parse().unwrap()),
        Data::Bool(value) => ours == if *value { "TRUE" } else { "FALSE" },
        Data::DateTime(moment) => {
            let (year, month, day, hour, minute, second, _) = moment.to_ymd_hms_milli();
            let whole = format!("{year}-{month:02}-{day:02} {hour:02}:{minute:02}:{second:02}");
            // Our reader leaves out zero seconds, and the time of midnight.
            whole.strip_prefix(ours).is_some_and(|rest| ["", ":00", " 00:00:00"].contains(&rest))
        }
        Data::DateTimeIso(moment) => ours == moment.replace('T', " "),
        other => other.to_string().as_str() == ours,
    }
}

/// Returns the number of cells that were compared.
fn assert_same_cells_as_calamine(bytes: &[u8], case: &str) -> usize {
    let theirs = calamine_sheets(bytes);
    let ours = our_sheets(bytes, theirs.iter().map(|(name, _)| name));
    assert_eq!(ours.len(), theirs.len(), "{case}: sheets");
    let mut count = 0;
    for (table, (name, rows)) in ours.iter().zip(&theirs) {
        let size = (table.rows(), table.columns().len());
        assert_eq!(size, (rows.len(), rows[0].len()), "{case}, {name}: rows and columns");
        for (row, cells) in rows.iter().enumerate() {
            for (ours, theirs) in table.row(row).zip(cells) {
                assert!(is_same(ours, theirs), "{case}, {name}, row {row}: {ours:?}, {theirs:?}");
                count += 1;
            }
        }
    }
    count
}

#[test]
fn fixtures_have_the_cells_that_calamine_reads() {
    for (name, bytes) in [
        ("xlsx", &include_bytes!("fixtures/badplatser.xlsx")[..]),
        ("xls", include_bytes!("fixtures/badplatser.xls")),
        ("ods", include_bytes!("fixtures/badplatser.ods")),
    ] {
        let compared_cells = assert_same_cells_as_calamine(bytes, name);
        assert!(compared_cells >= 24, "{name}: only {compared_cells} cells were compared");
    }
}

fn random_cell(random: &mut Rand32) -> Cell {
    const TEXTS: [&str; 8] =
        ["Provby", "Åviken & <Ön>", "0164", "1,250", "\"citat\"", "Rīga – 𝄞", "=1+1", "87,5 %"];
    let mut below = |end: u32| f64::from(random.rand_range(0..end));
    let large = below(2_000_000_000) - 1e9;
    let digits = below(100_000);
    match random.rand_range(0..10) {
        0 => Cell::Empty,
        1 => Cell::Boolean(large > 0.0),
        2 => Cell::Number(large, Style::General),
        3 => Cell::Number(large / (digits + 1.0), Style::General),
        4 => Cell::Number(digits / 30_000.0, Style::Percent),
        // Serial numbers below 61 are affected by Excel's false leap day in 1900.
        5 => Cell::Number(digits + 61.0, Style::Date),
        6 => Cell::Number(digits, Style::PostalCode),
        7 => Cell::Number(digits / 1_000.0, Style::Industry),
        _ => text_cell(TEXTS[random.rand_range(0..8) as usize]),
    }
}

fn random_sheet<'a>(name: &'a str, random: &mut Rand32) -> Sheet<'a> {
    let rows = random.rand_range(2..60);
    let columns = random.rand_range(2..9);
    let row = |_| (0..columns).map(|_| random_cell(random)).collect();
    (name, (0..rows).map(row).collect())
}

#[test]
fn generated_workbooks_have_the_cells_that_calamine_reads() {
    let mut compared_cells = 0;
    for seed in 0..25 {
        let mut random = Rand32::new(seed);
        let sheets = ["Första", "Andra"].map(|name| random_sheet(name, &mut random));

        for (format, bytes) in workbook_in_each_format(&sheets) {
            let case = format!("seed {seed}, {format}");
            compared_cells += assert_same_cells_as_calamine(&bytes, &case);
        }
    }

    assert!(compared_cells > 10_000, "only {compared_cells} cells were compared");
}
