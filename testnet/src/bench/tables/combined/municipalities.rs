//! Generates the ledgers of fictional municipalities, which follow one specification unevenly.
//!
//! Invariant: the files differ in their delimiters, decimal marks, date formats, column names and
//! column order, but their values are exactly those of the single table.

use std::fs;
use std::io::{self, Write};
use std::path::Path;

use serde_json::{Value, json};

use crate::bench::tables::ledger;

/// Other names of the columns, which a fifth of the files use.
pub(super) const ALIASES: &str = "alias,column\nSumma,belopp\nMottagare,leverantor\n";

/// Returns the specification as a Table Schema.
pub(super) fn schema() -> Value {
    let field = |name: &str| match name {
        "belopp" => json!({
            "name": name, "type": "number", "dela:role": "measure", "dela:summing": "always"
        }),
        "datum" => json!({"name": name, "type": "date"}),
        _ => json!({"name": name, "type": "string"}),
    };
    let fields: Vec<Value> = ledger::HEADER.split(';').map(field).collect();
    json!({"fields": fields, "primaryKey": ["verifikationsnummer"]})
}

/// Returns a municipality's name. Names are in the order of their numbers.
pub(in crate::bench::tables) fn name(municipality: u64) -> String {
    format!("Provby {municipality:04} kommun")
}

/// Writes a municipality's own file, and appends the same rows to the single table.
pub(super) fn write(
    path: &Path,
    municipality: u64,
    rows: u64,
    single_table: &mut impl Write,
) -> io::Result<()> {
    ledger::write(path, rows, municipality)?;
    restyle(path, municipality, |_, cells| writeln!(single_table, "{}", cells.join(";")))
}

/// Writes a municipality's file for one month, counted from January 2023. Appends the municipality
/// and the amount of each row to the single table, and returns their sum in hundredths.
pub(in crate::bench::tables) fn write_month(
    path: &Path,
    municipality: u64,
    month: u64,
    rows: u64,
    single_table: &mut impl Write,
) -> io::Result<u64> {
    ledger::write(path, rows, municipality * 1_000 + month)?;
    let mut sum = 0;
    restyle(path, municipality, |row, cells| {
        let [_, buyer, voucher, _, _, _, _, amount, day, ..] = cells else { return Ok(()) };
        *voucher = format!("{voucher}M{month}");
        *day = format!("{}-{:02}-{:02}", 2023 + month / 12, month % 12 + 1, row * 28 / rows + 1);
        sum += amount.replace('.', "").parse::<u64>().map_err(io::Error::other)?;
        writeln!(single_table, "{buyer};{amount}")
    })?;
    Ok(sum)
}

/// Rewrites a plain ledger as a municipality's own. `visit` gets each row's number and plain cells.
fn restyle(
    path: &Path,
    municipality: u64,
    mut visit: impl FnMut(u64, &mut [String]) -> io::Result<()>,
) -> io::Result<()> {
    let plain = fs::read_to_string(path)?;
    // Style 0 is plain, 1 has upper-case names, 2 has aliases, 3 has commas and other dates, and 4
    // has its columns reversed. Styles 1 and 2 also have decimal commas.
    let style = municipality % 5;

    let mut header: Vec<String> = ledger::HEADER.split(';').map(str::to_owned).collect();
    for column in &mut header {
        *column = match (style, column.as_str()) {
            (1, _) => column.to_uppercase().replace('_', " "),
            (2, "belopp") => "Summa".to_owned(),
            (2, "leverantor") => "Mottagare".to_owned(),
            _ => continue,
        };
    }

    let mut text = format_line(header, style, "Attest");
    for (row, plain) in (0_u64..).zip(plain.lines().skip(1)) {
        let mut cells: Vec<String> = plain.split(';').map(str::to_owned).collect();
        if let [_, buyer, voucher, ..] = &mut cells[..] {
            // The vouchers of all municipalities interleave, as their amounts and invoices do.
            *buyer = name(municipality);
            *voucher = format!("V{}", 10_000_000 + row * 1_000 + municipality);
        }

        visit(row, &mut cells)?;
        if let [_, _, _, _, _, _, _, amount, day, ..] = &mut cells[..] {
            match style {
                1 | 2 => *amount = amount.replace('.', ","),
                3 => *day = day.rsplit('-').collect::<Vec<_>>().join("/"),
                _ => {}
            }
        }
        text.push_str(&format_line(cells, style, "ja"));
    }

    fs::write(path, text)
}

/// Joins cells in the manner of one style of file. The last style has a column of its own.
fn format_line(mut cells: Vec<String>, style: u64, extra: &str) -> String {
    if style == 4 {
        cells.reverse();
        cells.push(extra.to_owned());
    }
    cells.join(if style == 3 { "," } else { ";" }) + "\n"
}
