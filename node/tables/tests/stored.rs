//! A stored table returns the same rows as one in memory, in bounded batches, or fails.

use std::fmt::Write as _;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use dela_tables::limits::BATCH_BYTES;
use dela_tables::{
    Cursor, Page, QueryError, Request, Storage, TableFile, Value, ValueType, Warning, exchange,
};
use oorandom::Rand32;

use crate::{column_values, read_table};

pub(crate) fn stored_table(text: &str) -> TableFile {
    TableFile::of(&read_table(text))
}

pub(crate) fn parse_request(file: &TableFile, parameters: &str) -> Request {
    let pairs = parameters.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    file.request(pairs).unwrap_or_else(|error| panic!("{parameters}: {error}"))
}

/// Returns the number and the cells of each row of a result.
pub(crate) fn numbered_rows(
    file: &TableFile,
    request: &Request,
) -> Result<Vec<(u32, String)>, QueryError> {
    let mut cursor = file.run(request)?;
    let mut rows = Vec::new();
    let expected = cursor.remaining();
    while let Some(batch) = cursor.next_batch()? {
        let cells = |row| batch.table().row(row).collect::<Vec<_>>().join("|");
        rows.extend(batch.places().iter().copied().zip((0..).map(cells)));
    }
    assert_eq!(rows.len(), expected);
    Ok(rows)
}

#[track_caller]
pub(crate) fn run_query(file: &TableFile, parameters: &str) -> Cursor {
    file.run(&parse_request(file, parameters)).unwrap()
}

/// Returns each row of a result as its cells, separated by `|`.
#[track_caller]
pub(crate) fn query_rows(file: &TableFile, parameters: &str) -> Vec<String> {
    let rows = numbered_rows(file, &parse_request(file, parameters)).unwrap();
    rows.into_iter().map(|(_, cells)| cells).collect()
}

#[track_caller]
pub(crate) fn query_warnings(file: &TableFile, parameters: &str) -> Vec<Warning> {
    run_query(file, parameters).warnings().to_vec()
}

#[track_caller]
pub(crate) fn query_warning_codes(file: &TableFile, parameters: &str) -> Vec<String> {
    query_warnings(file, parameters).into_iter().map(|warning| warning.code).collect()
}

/// Returns a ledger with odd and missing cells, and a last column that ends early.
fn random_ledger(rows: u32) -> String {
    let mut file = String::from("Ort;Dag;Belopp;Text;Sist\n");
    let mut rng = Rand32::new(7);
    for row in 0..rows {
        let any = rng.rand_range(0..1 << 31);
        let amount = match any % 97 {
            0 => "<5".to_owned(),
            1 => String::new(),
            _ => format!("{},{:02}", any % 9_973, any % 89),
        };
        let town = any % 300;
        let day = any % 28 + 1;
        let last = if row < rows / 2 { "ja" } else { "" };
        writeln!(file, "Ö {town};2024-02-{day:02};{amount};F{any};{last}").unwrap();
    }
    file
}

fn numbered_rows_of_page(page: &Page<'_>) -> Vec<(u32, String)> {
    let cells = page.rows().map(|row| row.collect::<Vec<_>>().join("|"));
    page.places().iter().copied().zip(cells).collect()
}

#[test]
fn a_stored_table_returns_the_rows_of_the_table_in_memory() {
    let table = read_table(&random_ledger(70_000));
    let file = TableFile::of(&table);

    for parameters in [
        "_limit=70000",
        "_after=69990&_columns=Sist,Ort,Sist",
        "_sort=Belopp&_limit=70000",
        "_sort_desc=Belopp&_after=68000&_limit=5000",
        "_sort_desc=Text&Ort=Ö 17",
        "Belopp__greater=9000&Dag__less=2024-02-03&_sort=Ort",
        "Text__contains=f77&Sist__isnull&_after=3",
        "_search=ö 12 F19&_sort=Sist",
        "Text__matches=7$&Ort__notin=Ö 1,Ö 2&_limit=3",
    ] {
        let request = parse_request(&file, parameters);
        let in_memory = table.query(&request.query).unwrap();
        let stored = file.run(&request).unwrap();

        let expected_rows = numbered_rows_of_page(&in_memory);
        assert!(!expected_rows.is_empty(), "{parameters}");
        assert!(numbered_rows(&file, &request).unwrap() == expected_rows, "{parameters}");
        assert_eq!(stored.total(), in_memory.total, "{parameters}");
        assert_eq!(stored.next_after(), in_memory.next, "{parameters}");
        assert_eq!(stored.left_out(), in_memory.left_out(), "{parameters}");
    }

    assert_eq!(exchange::export_stored(&file).unwrap(), exchange::export(&table));
    assert_eq!(file.schema(), &table.schema());
}

#[test]
fn a_sorted_result_continues_across_windows_and_from_any_offset() {
    // Rows are sorted in windows of 262,144, so this table has two.
    let row_count = 300_000;
    let scattered_value = |row: u32| row.wrapping_mul(2_654_435_761) % 1_000;
    let cells: Vec<String> = (0..row_count).map(|row| scattered_value(row).to_string()).collect();
    let file = stored_table(&format!("Antal\n{}\n", cells.join("\n")));
    let mut sorted_rows: Vec<u32> = (0..row_count).collect();
    sorted_rows.sort_by_key(|row| core::cmp::Reverse(scattered_value(*row)));

    for (after, limit) in [(0, 300_000), (10, 299_000), (270_001, 7), (299_999, 5), (300_000, 5)] {
        let request =
            parse_request(&file, &format!("_sort_desc=Antal&_after={after}&_limit={limit}"));
        let result = numbered_rows(&file, &request).unwrap();

        let row_numbers = result.iter().map(|(number, _)| number);
        let expected = sorted_rows.iter().skip(after).take(limit);
        assert!(row_numbers.eq(expected), "from {after}");
    }
}

#[test]
fn a_batch_is_bounded_also_if_a_long_value_repeats() {
    let long = "x".repeat(100_000);
    let file = stored_table(&format!("Nr;Text\n{}", format!("1;{long}\n").repeat(200)));
    let bytes_per_row = "1".len() + long.len();
    let all_rows = "_limit=200";

    let first_batch = run_query(&file, all_rows).next_batch().unwrap().unwrap();
    assert_eq!(first_batch.table().rows(), BATCH_BYTES / bytes_per_row);
    assert_eq!(query_rows(&file, all_rows).len(), 200);

    let as_one_batch = run_query(&file, all_rows).into_batch(BATCH_BYTES).unwrap();
    assert!(as_one_batch.is_none());
}

/// Storage that fails after a number of reads.
#[derive(Debug)]
struct FailingStorage {
    bytes: Vec<u8>,
    reads_left: AtomicU64,
}

impl FailingStorage {
    fn fail_after(&self, reads: u64) {
        self.reads_left.store(reads, Ordering::Relaxed);
    }

    fn count_reads(&self, work: impl FnOnce()) -> u64 {
        self.fail_after(u64::MAX);
        work();
        u64::MAX - self.reads_left.load(Ordering::Relaxed)
    }
}

impl Storage for FailingStorage {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let left =
            self.reads_left.try_update(Ordering::Relaxed, Ordering::Relaxed, |n| n.checked_sub(1));
        left.map_err(|_| io::Error::other("the disk has failed"))?;
        self.bytes.read_at(offset, buffer)
    }
}

#[test]
fn a_read_that_fails_never_gives_a_part_of_the_result() {
    let bytes = read_table(&random_ledger(300)).encode();
    let range = 0..bytes.len() as u64;
    let storage = Arc::new(FailingStorage { bytes, reads_left: u64::MAX.into() });
    let file = TableFile::open(storage.clone(), range).unwrap();

    for parameters in ["Belopp__greater=50&_sort=Text", "Dag__groupby=day&Belopp__sum&Text__max"] {
        let request = parse_request(&file, parameters);
        let needed_reads = storage.count_reads(|| drop(numbered_rows(&file, &request).unwrap()));
        assert!(needed_reads > 5);

        for allowed_reads in 0..needed_reads {
            storage.fail_after(allowed_reads);
            let result = numbered_rows(&file, &request);
            assert!(matches!(result, Err(QueryError::Storage(_))), "{parameters}: {allowed_reads}");
        }
    }
}

/// Stores a table with these columns, each given by its name and its three cells.
fn stored_columns(columns: &[(&str, [&str; 3])]) -> TableFile {
    let header: Vec<&str> = columns.iter().map(|(name, _)| *name).collect();
    let row = |index: usize| columns.iter().map(|(_, cells)| cells[index]).collect::<Vec<_>>();
    let lines = [header, row(0), row(1), row(2)].map(|cells| cells.join(";") + "\n");
    stored_table(&lines.concat())
}

/// Checks the type of a column, and the typed value of one of its cells.
#[track_caller]
fn assert_typed(file: &TableFile, key: &str, row: usize, value_type: ValueType, value: Value<'_>) {
    let table = file.load().unwrap();
    let field = file.field(key).unwrap();
    assert_eq!(field.value_type(), value_type);
    assert_eq!(field.value(column_values(&table, key)[row]), value);
}

#[test]
fn a_column_of_numbers_has_the_type_that_holds_all_its_values() {
    let file = stored_columns(&[
        ("Kod", ["0164", "0020", "0021"]),
        ("Antal", ["-7", "<5", "3"]),
        ("Belopp", ["1 200,5", "0,125", ""]),
        ("Stor", ["1,5e+40", "2", "3"]),
        ("Öppen", ["ja", "nej", ""]),
    ]);
    let three_decimals = ValueType::Decimal { precision: 7, scale: 3 };
    let [first_row, second_row] = [0, 1];

    assert_typed(&file, "Kod", first_row, ValueType::Text, Value::Text("0164"));
    assert_typed(&file, "Antal", first_row, ValueType::Integer, Value::Integer(-7));
    assert_typed(&file, "Antal", second_row, ValueType::Integer, Value::Odd("<5"));
    assert_typed(&file, "Belopp", first_row, three_decimals, Value::Decimal(1_200_500));
    assert_typed(&file, "Stor", first_row, ValueType::Float, Value::Float(1.5e40));
    assert_typed(&file, "Öppen", first_row, ValueType::Boolean, Value::Boolean(true));
}

#[test]
fn a_column_of_dates_has_the_type_that_holds_all_its_values() {
    let file = stored_columns(&[
        ("Dag", ["2024-02-29", "..", "1970-01-02"]),
        ("Tid", ["2024-01-01 10:00:00.25", "2024-01-02", ""]),
        ("Zon", ["2024-01-01T01:00+01:00", "2024-01-01T01:00Z", ""]),
        ("Blandad", ["2024-01-01T01:00Z", "2024-01-01 01:00", ""]),
        ("Månad", ["2024-01", "2024-02", ""]),
    ]);
    // Days and microseconds are counted from 1970.
    let leap_day = 19_782;
    let new_year = 1_704_067_200_000_000;
    let just_after_ten = new_year + 36_000_250_000;
    let [local, utc] = [false, true].map(|is_utc| ValueType::Moment { is_utc });
    let [first_row, second_row] = [0, 1];

    assert_typed(&file, "Dag", first_row, ValueType::Day, Value::Day(leap_day));
    assert_typed(&file, "Dag", second_row, ValueType::Day, Value::Missing);
    assert_typed(&file, "Tid", first_row, local, Value::Moment(just_after_ten));
    assert_typed(&file, "Zon", first_row, utc, Value::Moment(new_year));
    assert_typed(&file, "Blandad", first_row, ValueType::Text, Value::Text("2024-01-01T01:00Z"));
    assert_typed(&file, "Månad", first_row, ValueType::Text, Value::Text("2024-01"));
}
