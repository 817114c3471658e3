//! Generates a fictional supplier ledger with the 15 columns of the Swedish specification.
//!
//! Invariant: the same seed gives the same file. It has 6,000 suppliers, of which a few have most
//! invoices; 300 accounts; 800 contracts; 336 days in order; and nearly unique amounts, voucher
//! numbers and invoice numbers.

use std::fs::File;
use std::io::{self, BufWriter, Write as _};
use std::path::Path;

use crate::chance::Chance;

/// The number of departments, which have equally many rows.
pub(super) const DEPARTMENTS: u64 = 12;

pub(super) const SUPPLIERS: u64 = 6_000;

/// The first line of a ledger.
pub(super) const HEADER: &str = "kopare_id;kopare;verifikationsnummer;leverantor;leverantor_id;konto_nr;\
    konto_text;belopp;datum;forvaltning;fakturanummer;grund;avtal;kommun_id;s_kod_nr";

/// Writes a ledger as CSV, with about 180 bytes a row.
pub(super) fn write(path: &Path, rows: u64, seed: u64) -> io::Result<()> {
    let mut chance = Chance::new(seed);
    let mut file = BufWriter::with_capacity(1 << 20, File::create(path)?);
    let buyer = organisation_number(299_999_999);

    writeln!(file, "{HEADER}")?;
    for row in 0..rows {
        // Squaring a uniform number favours the first suppliers.
        let supplier = (chance.below(1 << 24).pow(2) * SUPPLIERS) >> 48;
        let supplier_id = supplier_id(supplier);
        let account = chance.below(300);
        let hundredths = chance.below(5_000_000);
        let day = row * 336 / rows;
        writeln!(
            file,
            "{buyer};Provby kommun;{};Leverantör {supplier} i Provby AB;{supplier_id};{};\
             Inköp av varor och tjänster {account};{}.{:02};2025-{:02}-{:02};Förvaltning {};F{};R;\
             KS-2023-{};9999;{}",
            25_000_000 + row,
            4_000 + account * 7,
            hundredths / 100,
            hundredths % 100,
            day / 28 + 1,
            day % 28 + 1,
            row % DEPARTMENTS,
            chance.below(100_000_000),
            chance.below(800),
            400 + row % 90,
        )?;
    }
    file.flush()
}

/// Returns the organisation number of a supplier.
pub(super) fn supplier_id(supplier: u64) -> u64 {
    organisation_number(599_900_000 + supplier * 7)
}

/// The buyers of a varied ledger. Their municipal codes count down from 9999.
pub(super) const BUYERS: [&str; 3] = ["Provby kommun", "Testby kommun", "Skenby kommun"];

/// Writes a ledger of three buyers and two years in no order, with about 200 bytes a row. Its voucher
/// numbers, invoice numbers and free texts are nearly unique.
pub(super) fn write_varied(path: &Path, rows: u64, seed: u64) -> io::Result<()> {
    const WORDS: &str = "hyra städning livsmedel konsultarvode reparation skolskjuts licens utbildning \
    snöröjning möbler el värme telefoni frakt läromedel tolk drivmedel larm tvätt kopiering för till \
    avser enligt order förskolan biblioteket äldreboendet idrottshallen stadshuset hemtjänsten parken";
    let words = WORDS.split(' ').collect::<Vec<_>>();

    let mut chance = Chance::new(seed);
    let mut file = BufWriter::with_capacity(1 << 20, File::create(path)?);
    writeln!(file, "{HEADER}")?;
    for _ in 0..rows {
        let supplier = (chance.below(1 << 24).pow(2) * SUPPLIERS) >> 48;
        let [buyer, hundredths, day, contract] =
            [3, 5_000_000, 672, 1_000].map(|bound| chance.below(bound));
        let to_index = |number: u64| usize::try_from(number).unwrap_or_default();
        let text = [(); 5].map(|()| words[to_index(chance.below(words.len() as u64))]).join(" ");
        writeln!(
            file,
            "{};{};V{};Leverantör {supplier} i Provby AB;{};{};{text} {};{}.{:02};{}-{:02}-{:02};\
             Förvaltning {};F-{:X};R;{};{};{}",
            organisation_number(299_999_999 - buyer),
            BUYERS[to_index(buyer)],
            chance.below(100_000_000),
            supplier_id(supplier),
            4_000 + chance.below(300) * 7,
            chance.below(100_000),
            hundredths / 100,
            hundredths % 100,
            2024 + day / 336,
            day / 28 % 12 + 1,
            day % 28 + 1,
            chance.below(DEPARTMENTS),
            chance.below(1 << 32),
            if contract < 800 { format!("KS-2023-{contract}") } else { String::new() },
            9_999 - buyer,
            400 + chance.below(90)
        )?;
    }
    file.flush()
}

/// Appends the Luhn check digit to nine digits, so that the privacy check has real work to do.
fn organisation_number(digits: u64) -> u64 {
    let weighted = (0..9).map(|place| digits / 10_u64.pow(place) % 10 * u64::from(2 - place % 2));
    let sum: u64 = weighted.map(|product| product / 10 + product % 10).sum();
    digits * 10 + (10 - sum % 10) % 10
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    fn count_distinct(ledger: &str, column: &str) -> usize {
        let index = HEADER.split(';').position(|name| name == column).unwrap();
        let cells = ledger.lines().skip(1).map(|row| row.split(';').nth(index));
        cells.collect::<BTreeSet<_>>().len()
    }

    #[test]
    fn a_ledger_has_the_stated_columns_and_cardinalities() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let (rows, seed) = (20_000, 1);

        write(file.path(), rows, seed).unwrap();

        let ledger = std::fs::read_to_string(file.path()).unwrap();
        assert!(ledger.lines().all(|row| row.split(';').count() == 15));
        assert_eq!(count_distinct(&ledger, "verifikationsnummer"), 20_000);
        assert_eq!(count_distinct(&ledger, "konto_nr"), 300);
        assert_eq!(count_distinct(&ledger, "datum"), 336);
        assert_eq!(count_distinct(&ledger, "forvaltning"), 12);
        assert_eq!(count_distinct(&ledger, "avtal"), 800);
        assert!((5_000..=6_000).contains(&count_distinct(&ledger, "leverantor")));
    }

    #[test]
    fn an_organisation_number_ends_with_its_check_digit() {
        assert_eq!(organisation_number(123_456_789), 1_234_567_897);
    }
}
