//! Tests of the difference between two editions of a table.

use core::fmt::Write as _;

use dela_tables::diff::{Counts, Difference, compare};
use dela_tables::limits::{COLUMNS_MAX, DIFFERENCE_BYTES_MAX, DIFFERENCE_ROWS_MAX, EXCERPT_CHARS};
use dela_tables::{Hint, Table, read_with};

use crate::first_table;

fn keyed(text: &str, key: &str) -> Table {
    let mut schema = first_table(text).schema();
    schema.primary_key = vec![key.to_owned()];
    read_with(text.as_bytes(), Hint::default(), &[schema]).unwrap().remove(0)
}

fn difference(old: &str, new: &str) -> Difference {
    compare(&first_table(old), &first_table(new))
}

/// Returns the numbers of added, removed, changed and unchanged rows.
fn counts(difference: &Difference) -> [usize; 4] {
    let counts = difference.counts;
    [counts.added, counts.removed, counts.changed, counts.unchanged]
}

/// Returns each listed row as its old number and cells, then `>`, and its new number and cells.
fn listed(difference: &Difference) -> Vec<String> {
    let rows = difference.rows.iter();
    rows.map(|row| {
        format!("{:?} {} > {:?} {}", row.old_row, row.old.join("|"), row.new_row, row.new.join("|"))
    })
    .collect()
}

/// Writes a file with one row for each number.
fn file(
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
    let found = difference(
        "Ort;År;Antal\nAlby;2023;10\nAlby;2024;12\nBo;2023;7\nBo;2024;8\n",
        "Ort;År;Antal\nCe;2024;3\nBo;2024;9\nAlby;2024;12\nAlby;2023;10\n",
    );
    assert_eq!(found.key, ["Ort", "År"]);
    assert_eq!(counts(&found), [1, 1, 1, 2]);
    assert_eq!(
        listed(&found),
        [
            "Some(4) Bo|2024|8 > Some(2) Bo|2024|9",
            "None  > Some(1) Ce|2024|3",
            "Some(3) Bo|2023|7 > None ",
        ]
    );
    assert!(!found.is_partial);
}

#[test]
fn a_corrected_text_is_a_changed_row() {
    let found = difference(
        "Kod;Badplats;Vatten\n01;Åviken;Bra\n02;Alsjön;Bra\n",
        "Kod;Badplats;Vatten\n01;Åviken;Bra\n02;Alsjön;Otjänligt\n",
    );
    assert_eq!((counts(&found), found.key), ([0, 0, 1, 1], vec!["Kod".to_owned()]));
}

#[test]
fn a_new_period_is_not_a_correction_of_the_last() {
    let found = difference(
        "Plats;Datum;Vatten;Halt\nÅviken;2024-06-01;Bra;1,5\nAlsjön;2024-06-01;Bra;2,5\n",
        "Plats;Datum;Vatten;Halt\nÅviken;2024-07-01;Bra;1,5\nAlsjön;2024-07-01;Bra;3,5\n",
    );
    assert_eq!(counts(&found), [2, 2, 0, 0]);
}

#[test]
fn the_primary_key_of_either_edition_is_used_if_it_is_unique() {
    let old = "Ort;Namn;Antal\nAlby;Ek;1\nBo;Al;2\n";
    let new = "Ort;Namn;Antal\nAlby;Al;2\nBo;Ek;1\n";
    for found in [
        compare(&keyed(old, "Namn"), &first_table(new)),
        compare(&first_table(old), &keyed(new, "Namn")),
    ] {
        assert_eq!(found.key, ["Namn"]);
        assert_eq!(listed(&found)[0], "Some(2) Bo|Al|2 > Some(1) Alby|Al|2");
    }

    // "Ek" now occurs twice, so the stated key is not used.
    let repeated = compare(&keyed(old, "Namn"), &first_table(&format!("{old}Ce;Ek;5\n")));
    assert_eq!(counts(&repeated), [1, 0, 0, 2]);
    assert_eq!(repeated.key, ["Ort", "Namn"]);
}

#[test]
fn without_a_unique_key_rows_are_a_multiset() {
    let found = difference(
        "Vara;Belopp\nPenna;5\nPenna;5\nPenna;5\nBok;90\n",
        "Vara;Belopp\nBok;95\nPenna;5\nPenna;5\n",
    );
    assert!(found.key.is_empty());
    assert_eq!(
        listed(&found),
        ["None  > Some(1) Bok|95", "Some(3) Penna|5 > None ", "Some(4) Bok|90 > None "]
    );
    assert_eq!(counts(&found), [1, 2, 0, 2]);
}

#[test]
fn numbers_are_compared_by_value_and_to_the_last_digit() {
    let found = difference(
        "Ort;Halt\nA;18,50\nB;1 200\nC;-0,0\nD;0,0015\nE;0,10000000000000000001\nF;120\n",
        "Halt,Ort\n18.5,A\n1200.0,B\n0,C\n1.5e-3,D\n0.10000000000000000002,E\n12,F\n",
    );
    assert_eq!(counts(&found), [0, 0, 2, 4]);
    assert_eq!(found.columns, ["Halt", "Ort"]);
    assert_eq!(listed(&found)[1], "Some(6) 120|F > Some(6) 12|F");
}

#[test]
fn a_column_that_becomes_text_keeps_its_equal_cells() {
    let found = difference(
        "Ort;Halt\nA;18,50\nB;2,5\nC;3,5\nD;4,5\n",
        "Ort;Halt\nA;18,5\nB;okänd\nC;mäts snart\nD;inget prov\n",
    );
    assert_eq!(counts(&found), [0, 0, 3, 1]);
}

#[test]
fn a_lost_leading_zero_is_a_change() {
    let found = difference("Ort;Län\nA;01\nB;12\n", "Ort;Län\nA;1\nB;12\n");
    assert_eq!(counts(&found), [0, 0, 1, 1]);
}

#[test]
fn added_and_removed_columns_are_named_and_change_no_row() {
    let found = difference("Ort;Antal;Yta\nA;1;5\nB;2;6\n", "Chef;Ort;Antal\nEk;A;1\nAl;B;2\n");
    assert_eq!(found.columns_added, ["Chef"]);
    assert_eq!(found.columns_removed, ["Yta"]);
    assert_eq!(counts(&found), [0, 0, 0, 2]);

    let unrelated = difference("Ort;Antal\nA;1\nB;2\n", "Vara;Belopp\nBok;90\n");
    assert_eq!(counts(&unrelated), [1, 2, 0, 0]);
}

#[test]
fn all_rows_are_counted_and_the_first_changed_ones_are_listed() {
    let old = file("Namn;Belopp", 0..50_000, |row| format!("n{row};{row},5"));
    // The new edition drops 1,000 rows, adds 2,000, and changes every thousandth of the rest.
    let new = file("Namn;Belopp", (1_000..52_000).rev(), |row| {
        format!("n{row};{row},{}", if row % 1_000 == 0 { 75 } else { 50 })
    });
    let found = difference(&old, &new);
    assert_eq!(counts(&found), [2_000, 1_000, 49, 48_951]);
    assert_eq!(found.rows.len(), DIFFERENCE_ROWS_MAX);
    let changed = found.rows.iter().take_while(|row| row.old_row.and(row.new_row).is_some());
    assert_eq!(changed.count(), 49);
}

#[test]
fn long_cells_and_wide_rows_are_listed_within_the_limits() {
    let wide = |letter: &str| {
        let cells = vec![letter.repeat(400); 8].join(";");
        file("Nr;A;B;C;D;E;F;G;H", 1..151, |row| format!("{row};{cells}"))
    };
    let found = difference(&wide("x"), &wide("y"));
    assert_eq!(counts(&found), [0, 0, 150, 0]);
    // The extra character is the ellipsis.
    assert_eq!(found.rows[0].new[1].chars().count(), EXCERPT_CHARS + 1);
    let cells = found.rows.iter().flat_map(|row| row.old.iter().chain(&row.new));
    assert!(cells.map(String::len).sum::<usize>() <= DIFFERENCE_BYTES_MAX);
    assert!(found.rows.len() < 150);
}

#[test]
fn a_table_that_is_not_whole_gives_a_partial_difference() {
    let wide = vec!["x"; COLUMNS_MAX].join(";");
    let uneven =
        file(
            "Ort;Antal",
            0..400,
            |row| {
                if row % 100 == 99 { wide.clone() } else { format!("a{row};1") }
            },
        );
    let cut = first_table(&uneven);
    let whole = first_table("Ort;Antal\na0;1\n");
    assert!(!cut.is_whole());
    assert!(compare(&cut, &whole).is_partial && compare(&whole, &cut).is_partial);
}

#[test]
fn counts_from_another_version_are_decoded() {
    let counts: Counts = serde_json::from_str(r#"{"added": 2, "moved": 7}"#).unwrap();
    assert_eq!((counts.added, counts.removed), (2, 0));
}

#[test]
fn columns_are_matched_ignoring_case_and_spacing() {
    let found = difference("Plats;Antal\nA;1\nB;2\nC;4\n", "PLATS;antal\nA;1\nB;99\nC;4\n");
    assert_eq!(counts(&found), [0, 0, 1, 2]);
    assert!(found.columns_added.is_empty() && found.columns_removed.is_empty());
}
