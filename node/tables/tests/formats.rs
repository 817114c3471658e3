//! Tests of the formats that name their columns: JSON, JSON-stat, PC-Axis, Parquet, GeoPackage and
//! shapefiles.

mod geopackage;
mod json;
mod json_stat;
mod parquet;
mod px;
mod shapefile;

use dela_tables::{Hint, Refusal, Table, read, read_with};

use crate::{assert_contains, header_and_rows, read_tables, warning_codes};

/// Reads a file with one table.
fn read_single_table(bytes: impl AsRef<[u8]>) -> Table {
    let mut all = read_all_tables(bytes);
    assert_eq!(all.len(), 1);
    all.remove(0)
}

/// Reads a file, and checks that reading it by its schemas gives the same cells.
fn read_all_tables(bytes: impl AsRef<[u8]>) -> Vec<Table> {
    let all = read_tables(bytes.as_ref());
    let schemas: Vec<_> = all.iter().map(Table::schema).collect();
    let again = read_with(bytes.as_ref(), Hint::default(), &schemas).unwrap();
    assert_eq!(
        again.iter().map(header_and_rows).collect::<Vec<_>>(),
        all.iter().map(header_and_rows).collect::<Vec<_>>()
    );
    assert!(again.iter().all(|table| !warning_codes(table).contains(&"schema-misfit")));
    all
}

fn remarks(table: &Table) -> Vec<&str> {
    table.remarks().map(|remark| remark.english.as_str()).collect()
}

/// Checks that a file is refused with a hint and a message that contains `words`.
#[track_caller]
fn assert_refused(bytes: impl AsRef<[u8]>, words: &str) -> Refusal {
    let refusal = read(bytes.as_ref(), Hint::default()).unwrap_err().0;
    assert_contains(&refusal.message.english, words);
    assert!(refusal.hint.is_some(), "{refusal:?}");
    refusal
}

/// Reads every version of a file with one corrupted byte. Returns how many were refused.
fn count_refused_corruptions(file: &[u8]) -> usize {
    count_refused_corruptions_with(file, <[u8]>::to_vec)
}

/// Changes each byte of a file in several ways. Returns how many versions were refused.
/// `pack` turns each changed version into the file that is read.
fn count_refused_corruptions_with(file: &[u8], pack: impl Fn(&[u8]) -> Vec<u8>) -> usize {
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
