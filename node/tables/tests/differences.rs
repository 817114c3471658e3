//! Tests of the difference between two editions of a table.

use core::fmt::Write as _;

use dela_tables::Table;
use dela_tables::diff::{Counts, Difference, compare};
use dela_tables::limits::{COLUMNS_MAX, DIFFERENCE_BYTES_MAX, DIFFERENCE_ROWS_MAX, EXCERPT_CHARS};

use crate::{read_table, read_with_schema};

fn read_with_key(text: &str, key: &str) -> Table {
    let mut schema = read_table(text).schema();
    schema.primary_key = vec![key.to_owned()];
    read_with_schema(text, schema)
}

fn compare_csv(old: &str, new: &str) -> Difference {
    compare(&read_table(old), &read_table(new))
}

/// Describes the numbers of added, removed, changed and unchanged rows, except those that are zero.
fn counts(difference: &Difference) -> String {
    let Counts { added, removed, changed, unchanged, .. } = difference.counts;
    let all =
        [(added, "added"), (removed, "removed"), (changed, "changed"), (unchanged, "unchanged")];
    let nonzero = all.iter().filter(|(count, _)| *count > 0);
    nonzero.map(|(count, word)| format!("{count} {word}")).collect::<Vec<_>>().join(", ")
}

/// Describes each listed row by its numbers and cells.
fn listed_rows(difference: &Difference) -> Vec<String> {
    let mut descriptions = Vec::new();
    for row in &difference.rows {
        let old = row.old.join("|");
        let new = row.new.join("|");
        descriptions.push(match (row.old_row, row.new_row) {
            (Some(from), Some(to)) => format!("changed row {from} {old} to row {to} {new}"),
            (None, Some(to)) if row.old.is_empty() => format!("added row {to} {new}"),
            (Some(from), None) if row.new.is_empty() => format!("removed row {from} {old}"),
            _ => panic!("{row:?} has cells without a number"),
        });
    }
    descriptions
}

/// Writes a file with one row for each number.
fn csv_of_numbers(
    header: &str,
    numbers: impl Iterator<Item = usize>,
    row: impl Fn(usize) -> String,
) -> String {
    numbers.fold(format!("{header}\n"), |mut file, number| {
        writeln!(file, "{}", row(number)).unwrap();
        file
    })
}

#[test]
fn rows_are_matched_by_the_columns_that_are_not_measures() {
    let old = "Ort;År;Antal\nAlby;2023;10\nAlby;2024;12\nBo;2023;7\nBo;2024;8\n";
    let new = "Ort;År;Antal\nCe;2024;3\nBo;2024;9\nAlby;2024;12\nAlby;2023;10\n";

    let difference = compare_csv(old, new);

    assert_eq!(difference.key, ["Ort", "År"]);
    assert_eq!(counts(&difference), "1 added, 1 removed, 1 changed, 2 unchanged");
    let expected = [
        "changed row 4 Bo|2024|8 to row 2 Bo|2024|9",
        "added row 1 Ce|2024|3",
        "removed row 3 Bo|2023|7",
    ];
    assert_eq!(listed_rows(&difference), expected);
    assert!(!difference.is_partial);
}

#[test]
fn a_corrected_text_is_a_changed_row() {
    let difference = compare_csv(
        "Kod;Badplats;Vatten\n01;Åviken;Bra\n02;Alsjön;Bra\n",
        "Kod;Badplats;Vatten\n01;Åviken;Bra\n02;Alsjön;Otjänligt\n",
    );

    assert_eq!(difference.key, ["Kod"]);
    assert_eq!(counts(&difference), "1 changed, 1 unchanged");
}

#[test]
fn a_new_period_is_not_a_correction_of_the_last() {
    let difference = compare_csv(
        "Plats;Datum;Vatten;Halt\nÅviken;2024-06-01;Bra;1,5\nAlsjön;2024-06-01;Bra;2,5\n",
        "Plats;Datum;Vatten;Halt\nÅviken;2024-07-01;Bra;1,5\nAlsjön;2024-07-01;Bra;3,5\n",
    );

    assert_eq!(counts(&difference), "2 added, 2 removed");
}

#[test]
fn the_primary_key_of_either_edition_is_used() {
    let old = "Ort;Namn;Antal\nAlby;Ek;1\nBo;Al;2\n";
    let new = "Ort;Namn;Antal\nAlby;Al;2\nBo;Ek;1\n";

    let with_old_key = compare(&read_with_key(old, "Namn"), &read_table(new));
    let with_new_key = compare(&read_table(old), &read_with_key(new, "Namn"));

    for difference in [with_old_key, with_new_key] {
        assert_eq!(difference.key, ["Namn"]);
        assert_eq!(listed_rows(&difference)[0], "changed row 2 Bo|Al|2 to row 1 Alby|Al|2");
    }
}

#[test]
fn a_primary_key_that_is_no_longer_unique_is_not_used() {
    let old = "Ort;Namn;Antal\nAlby;Ek;1\nBo;Al;2\n";
    let with_second_ek = format!("{old}Ce;Ek;5\n");

    let difference = compare(&read_with_key(old, "Namn"), &read_table(&with_second_ek));

    assert_eq!(difference.key, ["Ort", "Namn"]);
    assert_eq!(counts(&difference), "1 added, 2 unchanged");
}

#[test]
fn without_a_unique_key_rows_are_a_multiset() {
    let old = "Vara;Belopp\nPenna;5\nPenna;5\nPenna;5\nBok;90\n";
    let new = "Vara;Belopp\nBok;95\nPenna;5\nPenna;5\n";

    let difference = compare_csv(old, new);

    assert!(difference.key.is_empty());
    let expected = ["added row 1 Bok|95", "removed row 3 Penna|5", "removed row 4 Bok|90"];
    assert_eq!(listed_rows(&difference), expected);
    assert_eq!(counts(&difference), "1 added, 2 removed, 2 unchanged");
}

#[test]
fn numbers_are_compared_by_value_and_to_the_last_digit() {
    // Rows A to D have the same values in another notation. E and F really change.
    let old = "Ort;Halt\nA;18,50\nB;1 200\nC;-0,0\nD;0,0015\nE;0,10000000000000000001\nF;120\n";
    let new = "Halt,Ort\n18.5,A\n1200.0,B\n0,C\n1.5e-3,D\n0.10000000000000000002,E\n12,F\n";

    let difference = compare_csv(old, new);

    assert_eq!(counts(&difference), "2 changed, 4 unchanged");
    assert_eq!(difference.columns, ["Halt", "Ort"]);
    assert_eq!(listed_rows(&difference)[1], "changed row 6 120|F to row 6 12|F");
}

#[test]
fn a_column_that_becomes_text_keeps_its_equal_cells() {
    let difference = compare_csv(
        "Ort;Halt\nA;18,50\nB;2,5\nC;3,5\nD;4,5\n",
        "Ort;Halt\nA;18,5\nB;okänd\nC;mäts snart\nD;inget prov\n",
    );

    assert_eq!(counts(&difference), "3 changed, 1 unchanged");
}

#[test]
fn a_lost_leading_zero_is_a_change() {
    let difference = compare_csv("Ort;Län\nA;01\nB;12\n", "Ort;Län\nA;1\nB;12\n");
    assert_eq!(counts(&difference), "1 changed, 1 unchanged");
}

#[test]
fn added_and_removed_columns_are_named_and_change_no_row() {
    let difference =
        compare_csv("Ort;Antal;Yta\nA;1;5\nB;2;6\n", "Chef;Ort;Antal\nEk;A;1\nAl;B;2\n");

    assert_eq!(difference.columns_added, ["Chef"]);
    assert_eq!(difference.columns_removed, ["Yta"]);
    assert_eq!(counts(&difference), "2 unchanged");
}

#[test]
fn tables_without_a_common_column_have_no_common_row() {
    let difference = compare_csv("Ort;Antal\nA;1\nB;2\n", "Vara;Belopp\nBok;90\n");

    assert_eq!(counts(&difference), "1 added, 2 removed");
}

#[test]
fn all_rows_are_counted_and_the_first_changed_ones_are_listed() {
    let old = csv_of_numbers("Namn;Belopp", 0..50_000, |row| format!("n{row};{row},5"));
    // The new edition drops 1,000 rows, adds 2,000, and changes every thousandth of the rest.
    let new = csv_of_numbers("Namn;Belopp", (1_000..52_000).rev(), |row| {
        format!("n{row};{row},{}", if row % 1_000 == 0 { 75 } else { 50 })
    });

    let difference = compare_csv(&old, &new);

    assert_eq!(counts(&difference), "2000 added, 1000 removed, 49 changed, 48951 unchanged");
    let listed = listed_rows(&difference);
    assert_eq!(listed.len(), DIFFERENCE_ROWS_MAX);
    let leading_changes = listed.iter().take_while(|row| row.starts_with("changed"));
    assert_eq!(leading_changes.count(), 49);
}

#[test]
fn long_cells_and_wide_rows_are_listed_within_the_limits() {
    let csv_filled_with = |letter: &str| {
        let long_cells = vec![letter.repeat(400); 8].join(";");
        csv_of_numbers("Nr;A;B;C;D;E;F;G;H", 1..=150, |row| format!("{row};{long_cells}"))
    };

    let difference = compare_csv(&csv_filled_with("x"), &csv_filled_with("y"));

    assert_eq!(counts(&difference), "150 changed");
    assert!(difference.rows.len() < 150);

    let excerpt = &difference.rows[0].new[1];
    assert_eq!(excerpt.chars().count(), EXCERPT_CHARS + 1, "the excerpt ends with an ellipsis");

    let cells = difference.rows.iter().flat_map(|row| row.old.iter().chain(&row.new));
    let listed_bytes: usize = cells.map(String::len).sum();
    assert!(listed_bytes <= DIFFERENCE_BYTES_MAX);
}

#[test]
fn a_table_that_is_not_whole_gives_a_partial_difference() {
    // Rows of this width make the reader cut the table off.
    let widest_row = vec!["x"; COLUMNS_MAX].join(";");
    let row_at = |row| if row % 100 == 99 { widest_row.clone() } else { format!("a{row};1") };
    let cut_off = read_table(&csv_of_numbers("Ort;Antal", 0..400, row_at));
    assert!(!cut_off.is_whole());
    let whole = read_table("Ort;Antal\na0;1\n");

    assert!(compare(&cut_off, &whole).is_partial);
    assert!(compare(&whole, &cut_off).is_partial);
}

#[test]
fn counts_from_another_version_are_decoded() {
    let counts: Counts = serde_json::from_str(r#"{"added": 2, "moved": 7}"#).unwrap();

    assert_eq!(counts.added, 2);
    assert_eq!(counts.removed, 0);
}

#[test]
fn columns_are_matched_ignoring_case_and_spacing() {
    let difference = compare_csv("Plats;Antal\nA;1\nB;2\nC;4\n", "PLATS;antal\nA;1\nB;99\nC;4\n");

    assert_eq!(counts(&difference), "1 changed, 2 unchanged");
    assert!(difference.columns_added.is_empty());
    assert!(difference.columns_removed.is_empty());
}
