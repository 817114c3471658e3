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

fn parse_definition(value: &Value) -> Definition {
    serde_json::from_value(value.clone()).unwrap()
}

fn ledger_keyed_by_id() -> Definition {
    parse_definition(&json!({"key": ["id"], "columns": [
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
fn conformed_parts(definition: &Definition, files: &[(&str, &str)]) -> Vec<Part> {
    let part = |(index, (publisher, csv)): (usize, &(&str, &str))| {
        let file = TableFile::of(&read(csv.as_bytes(), Hint::default()).unwrap()[0]);
        let table = TableFile::of(&definition.conform(&file).unwrap().part);
        Part { table, source: source(publisher, index) }
    };
    files.iter().enumerate().map(part).collect()
}

fn open_table(bytes: Vec<u8>) -> std::io::Result<TableFile> {
    let range = 0..bytes.len() as u64;
    TableFile::open(Arc::new(bytes), range)
}

fn combine_parts(definition: &Definition, parts: &[Part]) -> (TableFile, Combined) {
    let mut bytes = Vec::new();
    let counts = combine(definition, "Ledgers", parts, &mut bytes).unwrap();
    (open_table(bytes).unwrap(), counts)
}

/// Returns the rows of a result, and the codes of its warnings.
fn request(table: &TableFile, parameters: &str) -> crate::Request {
    let pairs = parameters.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    table.request(pairs).unwrap()
}

/// Returns each row of a result as its cells, separated by `|`.
fn query_rows(table: &TableFile, parameters: &str) -> Vec<String> {
    let mut cursor = table.run(&request(table, parameters)).unwrap();
    let mut rows = Vec::new();
    while let Some(batch) = cursor.next_batch().unwrap() {
        let table = batch.table();
        rows.extend((0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")));
    }
    rows
}

fn query_warning_codes(table: &TableFile, parameters: &str) -> Vec<String> {
    let cursor = table.run(&request(table, parameters)).unwrap();
    cursor.result_warnings().iter().map(|warning| warning.code.clone()).collect()
}

const NO_WARNINGS: [&str; 0] = [];

/// Conforms and combines a CSV file of each publisher.
fn combined_table(definition: &Definition, files: &[(&str, &str)]) -> TableFile {
    combine_parts(definition, &conformed_parts(definition, files)).0
}

fn column_of(blank: &Column, cells: impl Iterator<Item = impl AsRef<str>>) -> Column {
    let mut collector = Collector::default();
    for cell in cells {
        collector.add(cell.as_ref()).unwrap();
    }
    collector.take(blank)
}

/// A specification with every kind of column, for [`random_cell`].
fn definition_with_every_kind() -> Definition {
    parse_definition(&json!({"key": ["code", "flag"], "columns": [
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

fn stored_parts(tables: &[Table]) -> Vec<Part> {
    let part = |(index, table)| Part { table: TableFile::of(table), source: part_source(index) };
    tables.iter().enumerate().map(part).collect()
}

/// Builds the combined table in memory, from the text of every cell.
fn combined_in_memory(definition: &Definition, tables: &[Table]) -> Table {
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
/// `combined_in_memory`.
fn assert_merge_equals_reference(seed: u32, parts: u32, rows: u32) -> TableFile {
    let definition = definition_with_every_kind();
    let tables = random_tables(&definition, seed, parts, rows);
    let (merged, counts) = combine_parts(&definition, &stored_parts(&tables));
    let expected = TableFile::of(&combined_in_memory(&definition, &tables));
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
        assert_eq!(
            query_rows(&merged, parameters),
            query_rows(&expected, parameters),
            "seed {seed}"
        );
    }

    let marked = expected.run(&expected.request([("duplicate", "true")]).unwrap()).unwrap().total();
    assert_eq!(counts.duplicates.iter().sum::<u64>(), marked as u64, "seed {seed}");
    assert_eq!(counts.rows, expected.rows() as u64);
    merged
}

#[test]
fn small_parts_merge_into_the_table_of_their_cells() {
    for seed in 0..60 {
        let parts = 1 + seed * 7 % 13;
        let rows_max = [3, 60, 400, 20][seed as usize % 7 % 4];
        assert_merge_equals_reference(seed, parts, rows_max);
    }
}

#[test]
fn thousands_of_tiny_parts_merge_into_the_table_of_their_cells() {
    let [seed, parts, rows_max] = [61, 2_000, 6];

    assert_merge_equals_reference(seed, parts, rows_max);
}

#[test]
fn large_parts_merge_into_the_table_of_their_cells() {
    // The amounts take 4, 8 and 16 bytes, and are floats.
    for (seed, parts, rows) in [(5, 7, 4_000), (1, 30, 1_001), (7, 1, 40_000), (3, 7, 4_000)] {
        let merged = assert_merge_equals_reference(seed, parts, rows);
        assert!(merged.field("amount").unwrap().column.ranked > PARSED_NUMBERS_MAX, "seed {seed}");
        assert!(merged.field("text").unwrap().facts.distinct > TOTALS_SEARCHED_MAX, "seed {seed}");
    }
}

#[test]
fn no_parts_give_an_empty_table_with_all_columns() {
    let (table, counts) = combine_parts(&ledger_keyed_by_id(), &[]);

    assert_eq!(table.rows(), 0);
    assert_eq!(counts, Combined::default());
    let names = table.fields().iter().map(crate::Field::key).collect::<Vec<_>>().join(" ");
    let expected = "source_publisher id supplier amount currency source_agency source_agency_id \
        source_dataset source_file source_edition source_row deviations duplicate";
    assert_eq!(names, expected);
    assert!(query_rows(&table, "_sort=amount").is_empty());
}

#[test]
fn only_repeated_keys_of_one_publisher_are_duplicates() {
    // A missing marker, a blank and a zero are not keys, so only A1 repeats within this file.
    let file = "id;supplier;amount\nA1;Prov;1\nA2;Prov;2\nA1;Test;3\nN/A;Test;4\nN/A;Test;5\n\
        ;Test;6\n;Test;7\n0;Test;8\n0;Test;9\n";
    let later = "id;supplier;amount\nA2;Prov;10\nA3;Prov;11\n";
    // A2 is a duplicate only in the later file of the same publisher.
    let files = [("Provby", file), ("Åvik", later), ("Provby", later)];
    let definition = ledger_keyed_by_id();

    let (table, counts) = combine_parts(&definition, &conformed_parts(&definition, &files));

    assert_eq!(counts.rows, 13);
    assert_eq!(counts.duplicates, [1, 0, 1]);
    let duplicates = query_rows(&table, "duplicate=true&_columns=source_edition,source_row,id");
    assert_eq!(duplicates, ["0000|3|A1", "0002|1|A2"]);
}

/// Returns the warnings about sums by publisher, with one more small file beside a large one.
fn warnings_with_extra_rows(rows: &str) -> Vec<String> {
    let header = "id;supplier;amount;currency\n";
    let large = format!("{header}A1;Prov AB;90000;SEK\nA2;Bygg Total;70;SEK\n");
    let small = format!("{header}B1;Prov AB;10;SEK\nB2;Test AB;20;SEK\nB3;Test AB;35;SEK\n{rows}");
    let table = combined_table(&ledger_keyed_by_id(), &[("Provby", &large), ("Åvik", &small)]);
    query_warning_codes(&table, "source_publisher__groupby&amount__sum")
}

#[test]
fn sums_by_publisher_warn_only_of_totals_and_mixed_currencies() {
    // The rows are added to a file whose amounts, all in SEK, add up to 65.
    let labelled_total = "B4;Delsumma;65;SEK\nB5;Prov AB;7;SEK\n";
    let unlabelled_total = "B4;Prov AB;65;SEK\n";
    let other_currency = "B4;Prov AB;7;EUR\n";

    assert_eq!(warnings_with_extra_rows(""), NO_WARNINGS);
    assert_eq!(warnings_with_extra_rows(labelled_total), ["includes-totals"]);
    assert_eq!(warnings_with_extra_rows(unlabelled_total), ["includes-totals"]);
    assert_eq!(warnings_with_extra_rows(other_currency), ["mixed-categories"]);
}

#[test]
fn a_stock_is_summed_over_publishers_but_not_over_years() {
    let definition = parse_definition(&json!({"columns": [
        {"name": "year", "kind": "number"},
        {"name": "pupils", "kind": "number", "meaning": {"summing": "within_periods"}},
    ]}));
    let file = "year;pupils\n2023;110\n2024;120\n";

    let table = combined_table(&definition, &[("Provby", file), ("Åvik", file)]);

    let by_year = "year__groupby&pupils__sum";
    assert_eq!(query_rows(&table, by_year), ["2023|220", "2024|240"]);
    assert_eq!(query_warning_codes(&table, by_year), NO_WARNINGS);

    let by_publisher = "source_publisher__groupby&pupils__sum";
    assert_eq!(query_warning_codes(&table, by_publisher), ["sum-over-periods"]);
}

fn two_random_tables() -> Vec<Table> {
    random_tables(&definition_with_every_kind(), 17, 2, 900)
}

fn with_one_bit_flipped(mut bytes: Vec<u8>, chance: &mut Rand32) -> Vec<u8> {
    let at = chance.rand_range(0..u32::try_from(bytes.len()).unwrap());
    bytes[at as usize] ^= 1 << chance.rand_range(0..8);
    bytes
}

fn has_sorted_dictionaries(table: &TableFile) -> bool {
    table.load().unwrap().columns.iter().all(|column| {
        column.different().is_sorted_by(|one, next| column.compare_cells(one, next).is_lt())
    })
}

#[test]
fn a_damaged_part_gives_an_error_or_a_sound_table() {
    let definition = definition_with_every_kind();
    let tables = two_random_tables();
    let mut parts = stored_parts(&tables);
    let sound_bytes = tables[1].encode();
    let mut chance = Rand32::new(1);

    let mut failures = 0;
    for attempt in 0..150 {
        let damaged_bytes = with_one_bit_flipped(sound_bytes.clone(), &mut chance);
        let Ok(damaged) = open_table(damaged_bytes) else { continue };
        // The digest may fail, but must not panic.
        drop(rows_digest(&damaged));
        parts[1].table = damaged;

        let mut out = Vec::new();
        match combine(&definition, "", &parts, &mut out) {
            Ok(_) => {
                assert!(has_sorted_dictionaries(&open_table(out).unwrap()), "attempt {attempt}");
            }
            Err(_) => failures += 1,
        }
    }

    assert!(failures > 20, "{failures} failures");
}

#[test]
fn parts_of_another_specification_give_an_error() {
    let parts = stored_parts(&two_random_tables());

    let result = combine(&ledger_keyed_by_id(), "", &parts, &mut Vec::new());

    assert!(matches!(result, Err(QueryError::Storage(_))));
}

/// Returns a part of the ledger whose cells are all empty, so that its rows take no memory.
fn empty_ledger_with_rows(rows: usize) -> Table {
    let blank = headings::blank_part(&ledger_keyed_by_id()).unwrap();
    let empty =
        |blank| Column { codes: Vec::new().into(), rest: 0, ..column_of(blank, [""].iter()) };
    blank.with_columns(blank.columns.iter().map(empty).collect(), rows)
}

fn ledger_with_distinct_texts(count: usize, length: usize) -> Table {
    let blank = headings::blank_part(&ledger_keyed_by_id()).unwrap();
    let mut table = empty_ledger_with_rows(count);
    let texts = (0..count).map(|cell| format!("{cell:04}{}", "a".repeat(length - 4)));
    table.columns[1] = column_of(&blank.columns[1], texts);
    table
}

#[test]
fn the_largest_parts_are_left_out_first() {
    let definition = ledger_keyed_by_id();
    // The limit is 200 million rows. The last 20 parts have 192 million, so the two largest must
    // go.
    let sizes = [10_000_000, 5, 11_000_000].into_iter().chain([9_600_000; 20]);
    let mut parts = stored_parts(&sizes.map(empty_ledger_with_rows).collect::<Vec<_>>());
    for (index, part) in parts.iter_mut().enumerate() {
        part.source = source(&format!("Kommun {index}"), index);
    }

    let fits = fitting(&definition, &parts);
    assert_eq!(fits[..3], [false, true, false]);
    assert_eq!(fits[3..], [true; 20]);

    let with_all_parts = combine(&definition, "", &parts, &mut Vec::new());
    assert!(matches!(with_all_parts, Err(QueryError::Refused(_))));
}

#[test]
fn much_text_fits_but_the_longest_cells_of_all_files_may_only_add_up_to_48_mib() {
    let many_short_texts = ledger_with_distinct_texts(1_000, 1_000);
    let one_text_of_1_mib = ledger_with_distinct_texts(1, 1024 * 1024);

    for (table, fitting_copies) in [(many_short_texts, 60), (one_text_of_1_mib, 48)] {
        let sixty_copies = vec![stored_parts(&[table]).remove(0); 60];

        let fits = fitting(&ledger_keyed_by_id(), &sixty_copies);

        assert_eq!(fits.iter().filter(|fits| **fits).count(), fitting_copies);
    }
}

#[test]
fn the_digest_ignores_order_and_notation_but_no_cell() {
    let digest = |csv| {
        let parts = conformed_parts(&ledger_keyed_by_id(), &[("Provby", csv)]);
        rows_digest(&parts[0].table).unwrap()
    };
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
    let definition = ledger_keyed_by_id();
    let first = conformed_parts(&definition, &[("Provby", "id;amount\nA1;1,25\n")]).remove(0);
    let copy_from_one_of_two_publishers = |file: usize| Part {
        table: first.table.clone(),
        source: source(&format!("Kommun {}", file % 2), file),
    };
    let mut parts: PartList =
        (0..=COMBINED_PARTS_MAX).map(copy_from_one_of_two_publishers).collect();

    let fits = parts.retain_fitting(&definition);
    let first_left_out = fits.iter().position(|fits| !fits);
    assert_eq!(first_left_out, Some(16_000));

    let mut bytes = Vec::new();
    let counts = parts.combine(&definition, "", Cursor::new(Vec::new()), &mut bytes).unwrap();
    let table_bytes = bytes.len() - usize::try_from(counts.copies_bytes).unwrap();
    let table = open_table(bytes[..table_bytes].to_vec()).unwrap();

    // Each publisher has 8,000 files with an amount of 1.25.
    let sums = query_rows(&table, "source_publisher__groupby&amount__sum");
    assert_eq!(sums, ["Kommun 0|10000.00", "Kommun 1|10000.00"]);
}

/// Combines three files that each end with their total. Two label it "Grand Total", and the last
/// "Alltihop".
fn three_files_that_end_with_totals() -> TableFile {
    let file = |label: &str, last: u32| {
        let total = 1_051 + last;
        format!(
            "supplier;amount\nProv AB;1000\nTotal Tvätt AB;51\nTest AB;{last}\n{label};{total}\n"
        )
    };
    let tables = [file("Grand Total", 370), file("Grand Total", 940), file("Alltihop", 85)];
    let definition = ledger_keyed_by_id();
    let blank = headings::blank_part(&definition).unwrap();
    // A specification would leave the totals uncounted, so the cells are copied as they are.
    let as_part = |text: &String| {
        let table = read(text.as_bytes(), Hint::default()).unwrap().remove(0);
        let columns = blank.columns.iter().map(|term| {
            let source = table.column(term.key());
            column_of(
                term,
                (0..table.rows).map(|row| source.map_or("", |column| column.value(row))),
            )
        });
        blank.with_columns(columns.collect(), table.rows)
    };
    combine_parts(&definition, &stored_parts(&tables.each_ref().map(as_part))).0
}

#[test]
fn a_sum_of_files_with_totals_advises_leaving_the_labelled_totals_out() {
    let table = three_files_that_end_with_totals();

    let sum = table.run(&request(&table, "amount__sum")).unwrap();

    let remedies = sum.result_warnings().iter().flat_map(|warning| &warning.remedies);
    let advice: Vec<_> = remedies.map(|remedy| (&*remedy.parameter, &*remedy.value)).collect();
    assert_eq!(advice, [("supplier__differs", "Grand Total")]);
}

#[test]
fn the_totals_of_different_files_are_not_parts_of_each_other() {
    let table = three_files_that_end_with_totals();
    let only_totals = "amount__sum&supplier__in=Grand Total,Alltihop";
    let only_parts = "amount__sum&supplier__notin=Grand Total,Alltihop";

    assert_eq!(query_warning_codes(&table, only_totals), NO_WARNINGS);
    assert_eq!(query_warning_codes(&table, only_parts), NO_WARNINGS);
}

#[test]
fn the_tally_shows_which_files_contribute_both_their_last_row_and_others() {
    // The last row is "Grand Total" in the first two files, and "Alltihop" in the third.
    let table = three_files_that_end_with_totals();
    let has_last_row_and_more = |filter| {
        let (_, tally) = table.tally(&request(&table, filter)).unwrap();
        tally.files.iter().map(|file| file.has_last_row_and_more).collect::<Vec<_>>()
    };

    assert_eq!(has_last_row_and_more("supplier__differs=Grand Total"), [false, false, true]);
    assert_eq!(has_last_row_and_more("supplier=Grand Total"), [false; 3]);
}

#[test]
fn a_residue_in_one_file_leaves_the_sums_exact() {
    // The long fractions are the rounding residues of floating-point arithmetic.
    let first = "id,supplier,amount\nA1,Prov,168102467.73\nA2,Test,0.30000000000000004\n";
    let second = "id,supplier,amount\nB1,Prov,-3.46945E-18\n";

    let table = combined_table(&ledger_keyed_by_id(), &[("Provby", first), ("Åvik", second)]);

    assert_eq!(query_rows(&table, "amount__sum"), ["168102468.03"]);
    assert_eq!(query_warning_codes(&table, "amount__sum"), NO_WARNINGS);
}
