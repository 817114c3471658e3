//! A stored table returns the same rows as one in memory, in bounded batches, or fails.

use std::fmt::Write as _;
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use dela_tables::limits::BATCH_BYTES;
use dela_tables::{QueryError, Request, Storage, TableFile, Value, ValueType, exchange};
use oorandom::Rand32;

use crate::tables;

pub(crate) fn stored(text: &str) -> TableFile {
    TableFile::of(&tables(text.as_bytes())[0])
}

pub(crate) fn request(file: &TableFile, parameters: &str) -> Request {
    let pairs = parameters.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    file.request(pairs).unwrap_or_else(|error| panic!("{parameters}: {error}"))
}

/// Returns the number and the cells of each row of a result.
pub(crate) fn run(file: &TableFile, request: &Request) -> Result<Vec<(u32, String)>, QueryError> {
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

/// Returns a ledger with odd and missing cells, and a last column that ends early.
fn ledger(rows: u32) -> String {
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

#[test]
fn a_stored_table_returns_the_rows_of_the_table_in_memory() {
    let table = &tables(ledger(70_000).as_bytes())[0];
    let file = TableFile::of(table);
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
        let request = request(&file, parameters);
        let page = table.query(&request.query).unwrap();
        let cells = page.rows().map(|row| row.collect::<Vec<_>>().join("|"));
        let expected: Vec<_> = page.places().iter().copied().zip(cells).collect();
        assert!(!expected.is_empty(), "{parameters}");
        assert!(run(&file, &request).unwrap() == expected, "{parameters}");
        let cursor = file.run(&request).unwrap();
        let counts = (cursor.total(), cursor.next_after(), cursor.left_out());
        assert_eq!(counts, (page.total, page.next, page.left_out()), "{parameters}");
    }
    assert_eq!(exchange::export_stored(&file).unwrap(), exchange::export(table));
    assert_eq!(file.schema(), &table.schema());
}

/// A window of sorted rows has 262,144.
#[test]
fn a_sorted_result_continues_across_windows_and_from_any_offset() {
    // The multiplication scatters the values, and each of them occurs in many rows.
    let value = |row: u32| row.wrapping_mul(2_654_435_761) % 1_000;
    let rows = (0..300_000).fold(String::new(), |all, row| all + &format!("{}\n", value(row)));
    let file = stored(&format!("Antal\n{rows}"));
    let mut expected: Vec<u32> = (0..300_000).collect();
    expected.sort_by_key(|row| core::cmp::Reverse(value(*row)));
    for (after, limit) in [(0, 300_000), (10, 299_000), (270_001, 7), (299_999, 5), (300_000, 5)] {
        let request = request(&file, &format!("_sort_desc=Antal&_after={after}&_limit={limit}"));
        let places = run(&file, &request).unwrap().into_iter().map(|(place, _)| place);
        assert!(places.eq(expected.iter().copied().skip(after).take(limit)), "from {after}");
    }
}

#[test]
fn a_batch_is_bounded_also_if_a_long_value_repeats() {
    let long = "x".repeat(100_000);
    let file = stored(&format!("Nr;Text\n{}", format!("1;{long}\n").repeat(200)));
    let request = request(&file, "_limit=200");
    let first = file.run(&request).unwrap().next_batch().unwrap().unwrap();
    assert_eq!(first.table().rows(), BATCH_BYTES / 100_001);
    assert_eq!(run(&file, &request).unwrap().len(), 200);
    assert!(file.run(&request).unwrap().into_batch(BATCH_BYTES).unwrap().is_none());
}

/// Storage that fails after a number of reads.
#[derive(Debug)]
struct Failing(Vec<u8>, AtomicU64);

impl Storage for Failing {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let left = self.1.try_update(Ordering::Relaxed, Ordering::Relaxed, |n| n.checked_sub(1));
        left.map_err(|_| io::Error::other("the disk has failed"))?;
        self.0.read_at(offset, buffer)
    }
}

#[test]
fn a_read_that_fails_never_gives_a_part_of_the_result() {
    let bytes = tables(ledger(300).as_bytes())[0].encode();
    let range = 0..bytes.len() as u64;
    let storage = Arc::new(Failing(bytes, u64::MAX.into()));
    let file = TableFile::open(storage.clone(), range).unwrap();
    for parameters in ["Belopp__greater=50&_sort=Text", "Dag__groupby=day&Belopp__sum&Text__max"] {
        let request = request(&file, parameters);
        // One run counts the reads, and then each of them is made to fail in turn.
        storage.1.store(u64::MAX, Ordering::Relaxed);
        run(&file, &request).unwrap();
        let reads = u64::MAX - storage.1.load(Ordering::Relaxed);
        assert!(reads > 5);
        for allowed in 0..reads {
            storage.1.store(allowed, Ordering::Relaxed);
            let result = run(&file, &request);
            assert!(matches!(result, Err(QueryError::Storage(_))), "{parameters}: {allowed}");
        }
    }
}

#[test]
fn a_column_has_the_type_that_holds_all_its_values() {
    let file = stored(
        "Kod;Antal;Belopp;Stor;Dag;Tid;Zon;Blandad;Månad;Öppen\n\
         0164;-7;1 200,5;1,5e+40;2024-02-29;2024-01-01 10:00:00.25;2024-01-01T01:00+01:00;\
         2024-01-01T01:00Z;2024-01;ja\n\
         0020;<5;0,125;2;..;2024-01-02;2024-01-01T01:00Z;2024-01-01 01:00;2024-02;nej\n\
         0021;3;;3;1970-01-02;;;;;\n",
    );
    let table = file.load().unwrap();
    let typed = |row| {
        let values = file.fields().iter().zip(table.row(row));
        values.map(|(field, cell)| (field.value_type(), field.value(cell))).collect::<Vec<_>>()
    };
    // This is the start of 2024 in microseconds. Days are counted from 1970.
    let new_year = 1_704_067_200_000_000;
    let expected = [
        (ValueType::Text, Value::Text("0164")),
        (ValueType::Integer, Value::Integer(-7)),
        (ValueType::Decimal { precision: 7, scale: 3 }, Value::Decimal(1_200_500)),
        (ValueType::Float, Value::Float(1.5e40)),
        (ValueType::Day, Value::Day(19_782)),
        (ValueType::Moment { is_utc: false }, Value::Moment(new_year + 36_000_250_000)),
        (ValueType::Moment { is_utc: true }, Value::Moment(new_year)),
        (ValueType::Text, Value::Text("2024-01-01T01:00Z")),
        (ValueType::Text, Value::Text("2024-01")),
        (ValueType::Boolean, Value::Boolean(true)),
    ];
    assert_eq!(typed(0), expected);
    assert_eq!((typed(1)[1].1, typed(1)[4].1), (Value::Odd("<5"), Value::Missing));
}
