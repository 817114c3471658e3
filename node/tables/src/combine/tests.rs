//! Tests of merging, chiefly against a table that is built in memory from the same cells.

use std::collections::BTreeSet;
use std::sync::Arc;

use oorandom::Rand32;
use serde_json::{Value, json};

use super::dictionary::Collector;
use super::*;
use crate::limits::{COMBINED_PARTS_MAX, PARSED_NUMBERS_MAX, TOTALS_SEARCHED_MAX};
use crate::model::column::Column;
use crate::model::table::Table;
use crate::specification::columns;
use crate::{Hint, read};

fn definition(value: &Value) -> Definition {
    serde_json::from_value(value.clone()).unwrap()
}

fn ledger() -> Definition {
    definition(&json!({"key": ["id"], "columns": [
        {"name": "id", "kind": "code"},
        {"name": "supplier", "kind": "text"},
        {"name": "amount", "kind": "number", "meaning": {"role": "measure", "summing": "always"}},
        {"name": "currency", "kind": "text"},
    ]}))
}

fn source(publisher: &str, file: usize) -> Source {
    Source {
        publisher: publisher.to_owned(),
        agency: "Region Provland".to_owned(),
        agency_id: "a1".to_owned(),
        dataset: format!("dataset of {publisher}"),
        file: format!("totalt {file}.csv"),
        edition: format!("{file:04}"),
    }
}

/// Conforms a CSV file of each publisher.
fn conformed(definition: &Definition, files: &[(&str, &str)]) -> Vec<Part> {
    let part = |(index, (publisher, csv)): (usize, &(&str, &str))| {
        let file = TableFile::of(&read(csv.as_bytes(), Hint::default()).unwrap()[0]);
        let table = TableFile::of(&definition.conform(&file).unwrap().part);
        Part { table, source: source(publisher, index) }
    };
    files.iter().enumerate().map(part).collect()
}

fn open(bytes: Vec<u8>) -> std::io::Result<TableFile> {
    let range = 0..bytes.len() as u64;
    TableFile::open(Arc::new(bytes), range)
}

fn combined(definition: &Definition, parts: &[Part]) -> (TableFile, Combined) {
    let mut bytes = Vec::new();
    let counts = combine(definition, "Ledgers", parts, &mut bytes).unwrap();
    (open(bytes).unwrap(), counts)
}

/// Returns the rows of a result, and the codes of its warnings.
fn query(table: &TableFile, parameters: &str) -> (Vec<String>, Vec<String>) {
    let pairs = parameters.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut cursor = table.run(&table.request(pairs).unwrap()).unwrap();
    let warnings = cursor.result_warnings().iter().map(|warning| warning.code.clone()).collect();
    let mut rows = Vec::new();
    while let Some(batch) = cursor.next_batch().unwrap() {
        let table = batch.table();
        rows.extend((0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")));
    }
    (rows, warnings)
}

fn column_of(blank: &Column, cells: impl Iterator<Item = impl AsRef<str>>) -> Column {
    let mut collector = Collector::default();
    for cell in cells {
        collector.add(cell.as_ref()).unwrap();
    }
    collector.take(blank)
}

/// A specification with every kind of column, for [`random_cell`].
fn varied() -> Definition {
    definition(&json!({"key": ["code", "flag"], "columns": [
        {"name": "text", "kind": "text", "meaning": {"totals": ["Åby", "riket"]}},
        {"name": "code", "kind": "code"},
        {"name": "amount", "kind": "number"},
        {"name": "year", "kind": "number"},
        {"name": "day", "kind": "date"},
        {"name": "flag", "kind": "boolean"},
        {"name": "shape", "kind": "geometry"},
        {"name": "period", "kind": "text"},
    ]}))
}

/// Returns a cell of a column. `style` selects the rarer forms that a whole run has, and `spread`
/// is roughly the number of distinct values.
fn random_cell(chance: &mut Rand32, name: &str, style: u32, spread: u32) -> String {
    let number = chance.rand_range(0..spread);
    let rare = chance.rand_range(0..40);
    let pick = |texts: &[&str]| texts[number as usize % texts.len()].to_owned();
    match (name, rare) {
        (_, 0) if !style.is_multiple_of(3) => pick(&["", " ", "..", "N/A", "-"]),
        (_, 1) if style % 3 == 2 => pick(&["<0,5", "Summa", "okänd", "Totalt 2", "totalt 10"]),
        ("text", 2..10) => pick(&["Åby", "åby", " Åby", "Aby", "Äng", "riket", "Sverige", "Ω"]),
        ("text", 10..13) => format!("{} {number}", pick(&["Summa", "sum", "Total", "Delsumma"])),
        ("text", _) => format!("{} {number}", pick(&["Skola", "skola", "Väg", "Ö"])),
        ("code", 2) => format!("0{number}"),
        ("amount", 2) if style % 5 == 1 => format!("{number}.0001"),
        ("amount", 2) if style % 5 == 2 => format!("9007199254740992000{}", number % 7),
        ("amount", 2) if style % 5 == 3 => pick(&["1e+40", "1e-20"]),
        ("amount", 3..9) if !style.is_multiple_of(5) => format!("-{number}.50"),
        ("amount", 9..12) if !style.is_multiple_of(5) => format!("-{number}.5"),
        ("code" | "amount", _) => number.to_string(),
        ("year", _) => (number % 300 + [1900, 10_000][style as usize % 2]).to_string(),
        ("day", 2) if style % 4 == 1 => format!("{}-01-01T10:00:00", 1900 + number % 200),
        ("day", 2) if style % 4 == 2 => format!("{}-01-01T00:00:00Z", 1900 + number % 200),
        ("day", 2) if style % 4 == 3 => format!("{}-03", 1900 + number % 200),
        ("day", _) => format!("{}-01-{:02}", 1900 + number % 200, 1 + number % 27),
        ("flag", _) => pick(&["true", "false", "ja"]),
        ("shape", _) => format!("POINT({} 59)", number % 500),
        ("period", 2) if style % 4 == 1 => "the whole of last summer".to_owned(),
        ("period", _) if style % 4 == 1 => format!("KS-2023-{number}"),
        ("period", _) => format!("{}/{:02}", 1990 + number % 30, (91 + number % 30) % 100),
        _ => (number % 50).to_string(),
    }
}

/// Returns `parts` random tables, each with fewer than `rows` rows.
fn random_tables(definition: &Definition, seed: u32, parts: u32, rows: u32) -> Vec<Table> {
    let blank = headings::blank_part(definition).unwrap();
    let mut chance = Rand32::new(seed.into());
    let spread = if rows > 1_000 { 1_000_000 } else { [3, 40, 5_000][seed as usize / 3 % 3] };
    let table = |_| {
        let rows = chance.rand_range(rows * (seed % 2) / 2..rows);
        let columns = blank.columns.iter().map(|blank| {
            column_of(blank, (0..rows).map(|_| random_cell(&mut chance, blank.key(), seed, spread)))
        });
        blank.with_columns(columns.collect(), rows as usize)
    };
    (0..parts).map(table).collect()
}

fn part_source(index: usize) -> Source {
    source(["Provby", "Åvik", "Ekby"][index % 3], index)
}

fn stored(tables: &[Table]) -> Vec<Part> {
    let part = |(index, table)| Part { table: TableFile::of(table), source: part_source(index) };
    tables.iter().enumerate().map(part).collect()
}

/// Builds the combined table in memory, from the text of every cell.
fn reference(definition: &Definition, tables: &[Table]) -> Table {
    let blank = headings::blank_part(definition).unwrap();
    let sources: Vec<Source> = (0..tables.len()).map(part_source).collect();
    let parts = || tables.iter().zip(&sources);
    let rows = || parts().flat_map(|(table, it)| (0..table.rows).map(move |row| (table, it, row)));
    let mut seen = BTreeSet::new();
    let columns = headings::plan(definition, &blank).into_iter().map(|(blank, origin)| {
        let cells = rows().map(|(table, source, row)| match origin {
            Origin::Term(index) | Origin::Added(index) => table.columns[index].value(row),
            Origin::Source(text) => text(source),
            Origin::Duplicate => {
                // The key is the columns `code` and `flag`.
                let key = [1, 5].map(|index| table.columns[index].value(row));
                let is_key =
                    key.iter().all(|it| !["", " ", "..", "N/A", "-", "okänd"].contains(it));
                if is_key && !seen.insert((&source.publisher, key)) { "true" } else { "false" }
            }
        });
        column_of(&blank, cells)
    });
    outline("Ledgers", &blank).with_columns(columns.collect(), rows().count())
}

/// Merges `parts` random tables of fewer than `rows` rows, and compares the result with
/// `reference`.
fn assert_equals_reference(seed: u32, parts: u32, rows: u32) -> TableFile {
    let definition = varied();
    let tables = random_tables(&definition, seed, parts, rows);
    let (merged, counts) = combined(&definition, &stored(&tables));
    let expected = TableFile::of(&reference(&definition, &tables));
    assert!(merged.load().unwrap() == expected.load().unwrap(), "seed {seed}");
    for (ours, theirs) in merged.fields().iter().zip(expected.fields()) {
        let mut ours = ours.clone();
        let mut theirs = theirs.clone();
        // Sums are found within each file, and added columns have no totals.
        ours.facts.part_sum_rows = Vec::new();
        theirs.facts.sum_row = None;
        if columns::ALL.contains(&theirs.key()) {
            theirs.facts.likely_totals.clear();
        }
        assert_eq!(format!("{ours:?}"), format!("{theirs:?}"), "seed {seed}");
    }

    for parameters in [
        "source_publisher__groupby&amount__sum&amount__avg&day__max",
        "amount__greater=2&_sort_desc=amount&_limit=20",
        "duplicate=true&_sort=text&_limit=20",
    ] {
        assert_eq!(query(&merged, parameters).0, query(&expected, parameters).0, "seed {seed}");
    }

    let marked = expected.run(&expected.request([("duplicate", "true")]).unwrap()).unwrap().total();
    assert_eq!(counts.duplicates.iter().sum::<u64>(), marked as u64, "seed {seed}");
    assert_eq!(counts.rows, expected.rows() as u64);
    merged
}

#[test]
fn small_parts_merge_into_the_table_of_their_cells() {
    for seed in 0..60 {
        assert_equals_reference(seed, 1 + seed * 7 % 13, [3, 60, 400, 20][seed as usize % 7 % 4]);
    }
    assert_equals_reference(61, 2_000, 6);
}

#[test]
fn large_parts_merge_into_the_table_of_their_cells() {
    // The amounts take 4, 8 and 16 bytes, and are floats.
    for (seed, parts, rows) in [(5, 7, 4_000), (1, 30, 1_001), (7, 1, 40_000), (3, 7, 4_000)] {
        let merged = assert_equals_reference(seed, parts, rows);
        assert!(merged.field("amount").unwrap().column.ranked > PARSED_NUMBERS_MAX, "seed {seed}");
        assert!(merged.field("text").unwrap().facts.distinct > TOTALS_SEARCHED_MAX, "seed {seed}");
    }
}

#[test]
fn no_parts_give_an_empty_table_with_all_columns() {
    let (table, counts) = combined(&ledger(), &[]);
    assert_eq!((table.rows(), counts), (0, Combined::default()));
    let names = table.fields().iter().map(crate::Field::key).collect::<Vec<_>>().join(" ");
    let expected = "source_publisher id supplier amount currency source_agency source_agency_id \
        source_dataset source_file source_edition source_row deviations duplicate";
    assert_eq!(names, expected);
    assert!(query(&table, "_sort=amount").0.is_empty());
}

#[test]
fn only_repeated_keys_of_one_publisher_are_duplicates() {
    // A missing marker, a blank and a zero are not keys, so only A1 repeats within this file.
    let file = "id;supplier;amount\nA1;Prov;1\nA2;Prov;2\nA1;Test;3\nN/A;Test;4\nN/A;Test;5\n\
        ;Test;6\n;Test;7\n0;Test;8\n0;Test;9\n";
    let later = "id;supplier;amount\nA2;Prov;10\nA3;Prov;11\n";
    let parts = conformed(&ledger(), &[("Provby", file), ("Åvik", later), ("Provby", later)]);
    let (table, counts) = combined(&ledger(), &parts);
    assert_eq!((counts.rows, counts.duplicates), (13, vec![1, 0, 1]));
    let (rows, _) = query(&table, "duplicate=true&_columns=source_edition,source_row,id");
    assert_eq!(rows, ["0000|3|A1", "0002|1|A2"]);
}

/// Returns the warnings about sums by publisher, with one more small file beside a large one.
fn warnings_with(rows: &str) -> Vec<String> {
    let header = "id;supplier;amount;currency\n";
    let large = format!("{header}A1;Prov AB;90000;SEK\nA2;Bygg Total;70;SEK\n");
    let small = format!("{header}B1;Prov AB;10;SEK\nB2;Test AB;20;SEK\nB3;Test AB;35;SEK\n{rows}");
    let parts = conformed(&ledger(), &[("Provby", &large), ("Åvik", &small)]);
    query(&combined(&ledger(), &parts).0, "source_publisher__groupby&amount__sum").1
}

#[test]
fn sums_by_publisher_warn_only_of_totals_and_mixed_currencies() {
    assert_eq!(warnings_with(""), [""; 0]);
    // The small file's first three amounts add up to 65, so a row of 65 looks like their total.
    assert_eq!(warnings_with("B4;Delsumma;65;SEK\nB5;Prov AB;7;SEK\n"), ["includes-totals"]);
    assert_eq!(warnings_with("B4;Prov AB;65;SEK\n"), ["includes-totals"]);
    assert_eq!(warnings_with("B4;Prov AB;7;EUR\n"), ["mixed-categories"]);
}

#[test]
fn a_stock_is_summed_over_publishers_but_not_over_years() {
    let definition = definition(&json!({"columns": [
        {"name": "year", "kind": "number"},
        {"name": "pupils", "kind": "number", "meaning": {"summing": "within_periods"}},
    ]}));
    let file = "year;pupils\n2023;110\n2024;120\n";
    let table =
        combined(&definition, &conformed(&definition, &[("Provby", file), ("Åvik", file)])).0;
    let by_year = query(&table, "year__groupby&pupils__sum");
    assert_eq!(by_year, (vec!["2023|220".to_owned(), "2024|240".to_owned()], Vec::new()));
    assert_eq!(query(&table, "source_publisher__groupby&pupils__sum").1, ["sum-over-periods"]);
}

#[test]
fn a_damaged_part_gives_an_error_or_a_sound_table() {
    let definition = varied();
    let tables = random_tables(&definition, 17, 2, 900);
    let mut parts = stored(&tables);
    let sound = tables[1].encode();
    let mut chance = Rand32::new(1);
    let mut failures = 0;
    for _ in 0..150 {
        let mut bytes = sound.clone();
        let at = chance.rand_range(0..u32::try_from(bytes.len()).unwrap());
        bytes[at as usize] ^= 1 << chance.rand_range(0..8);
        let Ok(table) = open(bytes) else { continue };
        drop(rows_digest(&table));
        parts[1].table = table;
        let mut out = Vec::new();
        if combine(&definition, "", &parts, &mut out).is_err() {
            failures += 1;
            continue;
        }
        for column in &open(out).unwrap().load().unwrap().columns {
            let is_sorted = |one: &&str, next: &&str| column.compare_cells(one, next).is_lt();
            assert!(column.different().is_sorted_by(is_sorted), "byte {at}");
        }
    }
    assert!(failures > 20, "{failures} failures");
    // The parts do not match another specification either.
    assert!(matches!(combine(&ledger(), "", &parts, &mut Vec::new()), Err(QueryError::Storage(_))));
}

#[test]
fn the_largest_parts_are_left_out_first() {
    let definition = ledger();
    let blank = headings::blank_part(&definition).unwrap();
    let with_rows = |rows: usize| {
        let empty =
            |blank| Column { codes: Vec::new().into(), rest: 0, ..column_of(blank, [""].iter()) };
        blank.with_columns(blank.columns.iter().map(empty).collect(), rows)
    };

    // The limit is 200 million rows. The last 20 parts have 192 million, so the two largest must
    // go.
    let sizes = [10_000_000, 5, 11_000_000].into_iter().chain([9_600_000; 20]);
    let mut parts = stored(&sizes.map(with_rows).collect::<Vec<_>>());
    for (index, part) in parts.iter_mut().enumerate() {
        part.source = source(&format!("Kommun {index}"), index);
    }
    assert_eq!(fitting(&definition, &parts), [&[false, true, false][..], &[true; 20]].concat());
    let refused = combine(&definition, "", &parts, &mut Vec::new());
    assert!(matches!(refused, Err(QueryError::Refused(_))));

    // Much text is accepted, but not a long cell in every file.
    // The longest cells of all files may add up to 48 MiB.
    for (cells, length, fit) in [(1_000, 1_000, 60), (1, 1024 * 1024, 48)] {
        let mut table = with_rows(cells);
        let texts = (0..cells).map(|cell| format!("{cell:04}{}", "a".repeat(length - 4)));
        table.columns[1] = column_of(&blank.columns[1], texts);
        let parts = vec![stored(&[table]).remove(0); 60];
        assert_eq!(fitting(&definition, &parts).iter().filter(|it| **it).count(), fit);
    }
}

#[test]
fn the_digest_ignores_order_and_notation_but_no_cell() {
    let digest = |csv| rows_digest(&conformed(&ledger(), &[("Provby", csv)])[0].table).unwrap();
    let original = digest("id;supplier;amount\nA1;Prov;1 200,50\nA2;Test;3,00\n");
    assert_eq!(digest("Amount,ID,Supplier\n3,A2,Test\n1200.5,A1,Prov\n"), original);
    for other in [
        "id;supplier;amount\nA1;Test;1200,50\nA2;Prov;3\n",
        "id;supplier;amount\nA1;Prov;1200,51\nA2;Test;3\n",
        "id;supplier;amount\nProv;A1;1200,50\nA2;Test;3\n",
        "id;supplier;amount\nA1;Prov;1200,50\nA2;Test;3\nA2;Test;3\nA2;Test;3\n",
    ] {
        assert_ne!(digest(other), original, "{other}");
    }
}

#[test]
fn a_table_has_as_many_files_as_the_limit_allows() {
    let definition = ledger();
    let first = conformed(&definition, &[("Provby", "id;amount\nA1;1,25\n")]).remove(0);
    let parts = (0..=COMBINED_PARTS_MAX).map(|file| Part {
        table: first.table.clone(),
        source: source(&format!("Kommun {}", file % 2), file),
    });
    let mut parts: PartList = parts.collect();
    let fits = parts.retain_fitting(&definition);
    assert_eq!(fits.iter().position(|it| !it), Some(16_000));

    let mut bytes = Vec::new();
    let counts = parts.combine(&definition, "", Cursor::new(Vec::new()), &mut bytes).unwrap();
    bytes.truncate(bytes.len() - usize::try_from(counts.copies_bytes).unwrap());
    let (sums, _) = query(&open(bytes).unwrap(), "source_publisher__groupby&amount__sum");
    // Each publisher has 8,000 files with an amount of 1.25.
    assert_eq!(sums, ["Kommun 0|10000.00", "Kommun 1|10000.00"]);
}

#[test]
fn the_totals_of_different_files_are_not_parts_of_each_other() {
    let file = |label: &str, last: u32| {
        let total = 1_051 + last;
        format!(
            "supplier;amount\nProv AB;1000\nTotal Tvätt AB;51\nTest AB;{last}\n{label};{total}\n"
        )
    };
    let tables = [file("Grand Total", 370), file("Grand Total", 940), file("Alltihop", 85)];
    let definition = ledger();
    let blank = headings::blank_part(&definition).unwrap();
    // A specification would leave the totals uncounted, so the cells are copied as they are.
    let as_part = |text: &String| {
        let table = read(text.as_bytes(), Hint::default()).unwrap().remove(0);
        let columns = blank.columns.iter().map(|term| {
            let source = table.column(term.key());
            column_of(term, (0..table.rows).map(|row| source.map_or("", |it| it.value(row))))
        });
        blank.with_columns(columns.collect(), table.rows)
    };
    let merged = combined(&definition, &stored(&tables.each_ref().map(as_part))).0;

    let sum = merged.run(&merged.request([("amount__sum", "")]).unwrap()).unwrap();
    let remedies = sum.result_warnings().iter().flat_map(|warning| &warning.remedies);
    let remedies: Vec<_> = remedies.map(|it| (&*it.parameter, &*it.value)).collect();
    assert_eq!(remedies, [("supplier__differs", "Grand Total")]);
    for filter in ["supplier__in=Grand Total,Alltihop", "supplier__notin=Grand Total,Alltihop"] {
        assert_eq!(query(&merged, &format!("amount__sum&{filter}")).1, [""; 0], "{filter}");
    }

    let has_last_row = |filter| {
        let (_, tally) = merged.tally(&merged.request([filter]).unwrap()).unwrap();
        tally.files.iter().map(|file| file.has_last_row_and_more).collect::<Vec<_>>()
    };
    assert_eq!(has_last_row(("supplier__differs", "Grand Total")), [false, false, true]);
    assert_eq!(has_last_row(("supplier", "Grand Total")), [false; 3]);
}

#[test]
fn a_residue_in_one_file_leaves_the_sums_exact() {
    // The long fractions are the rounding residues of floating-point arithmetic.
    let first = "id,supplier,amount\nA1,Prov,168102467.73\nA2,Test,0.30000000000000004\n";
    let second = "id,supplier,amount\nB1,Prov,-3.46945E-18\n";
    let parts = conformed(&ledger(), &[("Provby", first), ("Åvik", second)]);
    let (sums, warnings) = query(&combined(&ledger(), &parts).0, "amount__sum");
    assert_eq!(sums, ["168102468.03"]);
    assert_eq!(warnings, [""; 0]);
}
