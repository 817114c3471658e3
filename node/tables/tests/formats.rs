//! Tests of the formats that name their columns: JSON, JSON-stat, PC-Axis, Parquet, GeoPackage and
//! shapefiles.

mod geopackage;
mod json;
mod json_stat;
mod parquet;
mod px;
mod shapefile;

use dela_tables::{Hint, Refusal, Table, read, read_with};

use crate::warning_codes;

/// Reads a file with one table.
fn table(bytes: impl AsRef<[u8]>) -> Table {
    let mut all = tables(bytes);
    assert_eq!(all.len(), 1);
    all.remove(0)
}

/// Reads a file, and checks that reading it by its schemas gives the same cells.
fn tables(bytes: impl AsRef<[u8]>) -> Vec<Table> {
    let all = crate::tables(bytes.as_ref());
    let schemas: Vec<_> = all.iter().map(Table::schema).collect();
    let again = read_with(bytes.as_ref(), Hint::default(), &schemas).unwrap();
    assert_eq!(
        again.iter().map(lines).collect::<Vec<_>>(),
        all.iter().map(lines).collect::<Vec<_>>()
    );
    assert!(again.iter().all(|table| !warning_codes(table).contains(&"schema-misfit")));
    all
}

/// Returns the names of the columns and then the rows.
fn lines(table: &Table) -> Vec<String> {
    crate::shown(table).split_off(1)
}

fn warnings(table: &Table) -> Vec<&str> {
    table.warnings().iter().map(|warning| warning.message.english.as_str()).collect()
}

fn remarks(table: &Table) -> Vec<&str> {
    table.remarks().map(|remark| remark.english.as_str()).collect()
}

/// Checks that a file is refused with a hint and a message that contains `words`.
#[track_caller]
fn assert_refused(bytes: impl AsRef<[u8]>, words: &str) -> Refusal {
    let refusal = read(bytes.as_ref(), Hint::default()).unwrap_err().0;
    assert!(refusal.message.english.contains(words) && refusal.hint.is_some(), "{refusal:?}");
    refusal
}

/// Changes each byte of a file in several ways. Returns how many versions were refused.
/// `pack` turns each changed version into the file that is read.
fn count_refusals(file: &[u8], pack: impl Fn(&[u8]) -> Vec<u8>) -> usize {
    let mut refused = 0;
    for at in 0..file.len() {
        for byte in [!file[at], file[at] ^ 1, 0] {
            let mut changed = file.to_vec();
            changed[at] = byte;
            refused += usize::from(read(&pack(&changed), Hint::default()).is_err());
        }
    }
    refused
}
