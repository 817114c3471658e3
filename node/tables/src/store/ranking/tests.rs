//! Compares a table whose texts are unsorted with the same table after sorting.

use super::FEW_ROWS_MAX;
use crate::store::TableFile;
use crate::text::bytes::random_texts;
use crate::{Column, Hint, Query, Table, Wish, read, read_input};

const ROWS: usize = 400;

/// Returns a file whose `text` and `kod` are nearly unique. Some texts differ only in case, accents
/// or spaces, and some cells are blank.
fn ledger() -> String {
    let parts = ["a", "A", "å", "á", "Ö", "z", " ", "1", "9", "10", "Skola ", "Summa "];
    let texts = random_texts(&parts, 5, ROWS);
    let line = |(row, text): (usize, &String)| {
        format!("{text};0{};grupp {};{}\n", row * 37 % 389, row % 3, row % 7)
    };
    format!("text;kod;grupp;belopp\n{}", texts.iter().enumerate().map(line).collect::<String>())
}

fn unsorted_table(file: &str) -> Table {
    let table = read_input(&file.as_bytes().into(), Hint::default(), &[]).unwrap().remove(0);
    assert!(table.columns[0].is_unsorted, "the first column must be unsorted");
    table
}

fn sorted_table(file: &str) -> Table {
    read(file.as_bytes(), Hint::default()).unwrap().remove(0)
}

/// Returns the rows and the warnings of a request such as `_sort=text&_limit=5`.
fn answer(table: &TableFile, query: &str) -> (Vec<String>, Vec<String>) {
    let parameters = query.split('&').map(|pair| pair.split_once('=').unwrap_or((pair, "")));
    let mut cursor = table.run(&table.request(parameters).unwrap()).unwrap();
    let warnings =
        cursor.warnings().iter().map(|warning| warning.message.english.clone()).collect();

    let mut rows = Vec::new();
    while let Some(batch) = cursor.next_batch().unwrap() {
        rows.extend(batch.page().rows().map(|row| row.collect::<Vec<_>>().join(";")));
    }
    (rows, warnings)
}

#[track_caller]
fn assert_same_answers(queries: &[&str]) {
    let unsorted = TableFile::of(&unsorted_table(&ledger()));
    let sorted = TableFile::of(&sorted_table(&ledger()));

    for query in queries {
        let query = format!("{query}&_limit={ROWS}");
        let (rows, warnings) = answer(&sorted, &query);
        assert!(!rows.is_empty(), "{query} must select rows");
        assert_eq!(answer(&unsorted, &query), (rows, warnings), "{query}");
    }
}

#[test]
fn only_nearly_unique_texts_and_codes_stay_unsorted() {
    let table = unsorted_table(&ledger());

    let unsorted = table.columns.iter().filter(|column| column.is_unsorted);
    let names: Vec<&str> = unsorted.map(Column::name).collect();

    assert_eq!(names, ["text", "kod"]);
}

#[test]
fn a_column_of_periods_is_sorted_however_many_it_has() {
    let terms: Vec<String> = (0..100).rev().map(|number| format!("T{number};1\n")).collect();
    let file = format!("termin;antal\n{}", terms.concat());

    let tables = read_input(&file.as_bytes().into(), Hint::default(), &[]).unwrap();

    assert!(!tables[0].columns[0].is_unsorted);
}

#[test]
fn all_rows_come_in_the_order_of_a_sorted_column() {
    assert_same_answers(&[
        "_sort=text",
        "_sort_desc=text",
        "_sort=kod&_after=350",
        "grupp__sort=asc&text__sort=desc",
    ]);
}

#[test]
fn a_few_rows_are_sorted_without_ranking_all_values() {
    let table = TableFile::of(&unsorted_table(&ledger()));
    let idle_bytes = table.handle_bytes();

    let (rows, _) = answer(&table, "kod__lt=012&_sort_desc=text");

    assert!((2..=FEW_ROWS_MAX).contains(&rows.len()), "{rows:?}");
    assert_eq!(table.handle_bytes(), idle_bytes);
    assert_same_answers(&["kod__lt=012&_sort_desc=text", "kod__lt=012&text__min&text__max"]);
}

#[test]
fn a_handle_counts_the_ranking_that_it_keeps() {
    let table = TableFile::of(&unsorted_table(&ledger()));
    let idle_bytes = table.handle_bytes();
    let texts = table.fields()[0].column().ranked as usize;

    answer(&table, "_sort=text");

    assert_eq!(table.handle_bytes(), idle_bytes + 4 * texts);
}

#[test]
fn filters_select_the_same_rows() {
    assert_same_answers(&[
        "text=a",
        "text__differs=A",
        "text__in=a,z,saknas",
        "text__gt=a",
        "text__gte=a",
        "text__lt=Skola 9",
        "text__lte=z",
        "text__isnull=true",
        "kod=037",
    ]);
}

#[test]
fn groups_and_their_extremes_are_the_same() {
    assert_same_answers(&[
        "text__groupby&belopp__sum",
        "text__groupby=ignore-case&belopp__sum&_sort_desc=text",
        "text__groupby&belopp__sum&_sort_desc=belopp__sum",
        "grupp__groupby&text__min&text__max&kod__max",
        "belopp__groupby&kod__min&_sort=kod__min",
    ]);
}

#[test]
fn the_first_values_are_listed_in_order() {
    let unsorted = TableFile::of(&unsorted_table(&ledger()));
    let sorted = TableFile::of(&sorted_table(&ledger()));

    for count in [0, 1, 10, ROWS] {
        assert_eq!(unsorted.values("text", count).unwrap(), sorted.values("text", count).unwrap());
    }
}

#[test]
fn bars_of_equal_length_are_in_the_order_of_their_labels() {
    let wish = Wish { along: Some("kod"), measure: Some("belopp"), ..Wish::default() };
    let all_rows: Vec<u32> = (0..).take(ROWS).collect();

    let of_unsorted = unsorted_table(&ledger()).chart(&all_rows, &wish).unwrap();
    let of_sorted = sorted_table(&ledger()).chart(&all_rows, &wish).unwrap();

    assert_eq!(of_unsorted.labels, of_sorted.labels);
}

#[test]
fn a_loaded_table_sorts_its_rows_too() {
    let loaded = TableFile::of(&unsorted_table(&ledger())).load().unwrap();
    let query = Query::parse([("_sort_desc", "text")]).unwrap();

    let sorted = sorted_table(&ledger());

    assert_eq!(loaded.query(&query).unwrap().places(), sorted.query(&query).unwrap().places());
}

#[test]
fn a_total_is_found_among_more_texts_than_are_searched_singly() {
    let count = crate::limits::TOTALS_SEARCHED_MAX + 1;
    let purchases: Vec<String> = (0..count).map(|number| format!("Köp {number};1\n")).collect();
    let file = format!("text;belopp\n{}Totalt;2\nKöp;1\n", purchases.concat());

    let table = TableFile::of(&unsorted_table(&file));

    assert_eq!(table.possible_totals("text").unwrap(), ["Totalt"]);
}

#[test]
fn earlier_releases_do_not_take_an_unsorted_table_for_their_own_format() {
    assert!(unsorted_table(&ledger()).encode().starts_with(b"dela table 4\n"));
    assert!(sorted_table(&ledger()).encode().starts_with(b"dela table 3\n"));
}
