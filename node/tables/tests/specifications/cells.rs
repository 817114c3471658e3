//! Conforming cells: canonical forms, deviations, units, totals and positions.

use dela_tables::TableFile;
use dela_tables::specification::{Conformed, Definition};
use serde_json::{Value, json};

use super::{conform, conformed_cells, definition_of};
use crate::stored::{query_rows, stored_table};
use crate::{assert_contains, read_with_schema};

fn ledger_in_kronor() -> Definition {
    definition_of(&json!([
        {"name": "datum", "type": "date"},
        {"name": "leverantor", "constraints": {"required": true}},
        {"name": "konto", "type": "integer"},
        {"name": "belopp", "type": "number", "dela:unit": "kr", "dela:summing": "always"},
    ]))
}

/// Returns the sum that the query engine computes of the amounts.
fn sum_of_amounts(conformed: &Conformed) -> String {
    query_rows(&TableFile::of(&conformed.part), "belopp__sum").remove(0)
}

/// Conforms a column to one field. Each pair is a cell and its result, in which a deviation
/// follows the text after `!`.
#[track_caller]
fn assert_conforms(field: Value, cells: &[(&str, &str)]) {
    let (written, expected): (Vec<&str>, Vec<&str>) = cells.iter().copied().unzip();
    assert_eq!(conform_cells(field, &written), expected);
}

/// Conforms some cells of one field, and returns each as `text` or `text!code`.
fn conform_cells(mut field: Value, written: &[&str]) -> Vec<String> {
    field["name"] = json!("v");
    let quoted = written.iter().map(|cell| format!("x\t\"{}\"\n", cell.replace('"', "\"\"")));
    let csv: String = ["namn\tv\n".to_owned()].into_iter().chain(quoted).collect();
    let conformed = conform(&definition_of(&json!([field])), &csv);
    let column = conformed.part.column("v").unwrap();
    let pairs =
        conformed_cells(&conformed, "v").into_iter().zip(conformed_cells(&conformed, "deviations"));
    let shown = pairs.map(|(text, deviation)| {
        let is_ranked = ["number", "integer", "date"].contains(&field["type"].as_str().unwrap());
        assert!(!is_ranked || column.is_odd(text) != deviation.is_empty(), "{text}: {deviation}");
        format!("{text}{}", deviation.replace("v: ", "!"))
    });
    shown.collect()
}

#[test]
fn numbers_have_one_form_and_the_rest_is_marked() {
    let field = json!({"type": "number", "constraints": {"maximum": 5000}});
    // A result has its text, and then `!` and the code of any deviation.
    let cells_and_results = [
        ("1 234,50", "1234.5"),
        (" −0,0", "0"),
        ("1,5e3", "1500"),
        ("'2,25'", "2.25"),
        ("-", ""),
        ("1,234", "1.234"),
        ("9000", "9000 (?)!out-of-range"),
        ("<5", "<5!not-a-number"),
    ];

    assert_conforms(field, &cells_and_results);
}

#[test]
fn numbers_are_conformed_in_a_column_that_is_mostly_words() {
    let field = json!({"type": "number", "constraints": {"maximum": 5000}});

    let results = conform_cells(field, &["ca 5", "okänt", "sju", "2,5", "1,250"]);

    assert_eq!(results[2..], ["sju!not-a-number", "2.5", "1.25"]);
}

#[test]
fn an_ambiguous_comma_is_marked_unless_the_field_states_the_decimal_mark() {
    let unstated = json!({"type": "number", "constraints": {"maximum": 5000}});
    let stated = json!({"type": "number", "decimalChar": ","});

    assert_conforms(unstated, &[("1,234", "1,234 (?)!ambiguous-number"), ("17", "17")]);
    assert_conforms(stated, &[("1,234", "1.234")]);
}

#[test]
fn a_fraction_or_a_leading_zero_is_marked_in_an_integer_field() {
    let cells_and_results =
        [("5.0", "5"), ("2.5", "2.5 (?)!not-an-integer"), ("0163", "0163 (?)!leading-zero")];

    assert_conforms(json!({"type": "integer"}), &cells_and_results);
}

#[test]
fn dates_are_converted_to_iso_in_the_order_that_another_cell_shows() {
    let cells_and_results = [
        ("\"03/04/2024\"", "2024-04-03"),
        ("\"13/04/2024\"", "2024-04-13"),
        ("2017/08/24 00:00:00+00", "2017-08-24"),
        ("snart", "snart!not-a-date"),
    ];

    assert_conforms(json!({"type": "date"}), &cells_and_results);
}

#[test]
fn a_date_is_marked_if_its_order_or_its_day_is_unknown() {
    let cells_and_results = [
        ("03/04/2024", "03/04/2024 (?)!ambiguous-date"),
        ("05/05/2024", "2024-05-05"),
        ("2024-03", "2024-03 (?)!not-a-date"),
        ("maj 2024", "maj 2024 (?)!not-a-date"),
    ];

    assert_conforms(json!({"type": "date"}), &cells_and_results);
}

#[test]
fn times_are_converted_to_iso() {
    assert_eq!(
        conform_cells(
            json!({"type": "datetime"}),
            &["2024-03-31 9:05", "2024-03-31T11:22:33.50+0200"]
        ),
        ["2024-03-31T09:05:00", "2024-03-31T11:22:33.5+02:00"]
    );
}

#[test]
fn date_columns_share_their_order_and_leave_out_times() {
    let two =
        definition_of(&json!([{"name": "from", "type": "date"}, {"name": "to", "type": "date"}]));
    let conformed = conform(&two, "from,to\n'03/04/2024','03/25/2024 10:00'\n'05/06/2024',\n");
    assert_eq!(conformed_cells(&conformed, "from"), ["2024-03-04", "2024-05-06"]);
    assert_eq!(conformed.report.warnings.last().unwrap().code, "times-left-out");
}

#[test]
fn texts_are_cleaned_and_checked() {
    let field = json!({"type": "string", "constraints": {"required": true, "maxLength": 9}});
    let cells_and_results = [
        ("\"Åviken\" ", "Åviken"),
        ("''Åviken''", "Åviken"),
        ("\"a\" \"b\"", "\"a\" \"b\""),
        (" ", "!required"),
        ("Långa viken", "Långa viken!wrong-length"),
    ];

    assert_conforms(field, &cells_and_results);
}

#[test]
fn the_format_of_an_email_address_is_checked() {
    let field = json!({"type": "string", "format": "email"});

    assert_conforms(field, &[("a@b.example", "a@b.example"), ("ring", "ring!wrong-format")]);
}

#[test]
fn booleans_become_true_or_false() {
    let cells_and_results = [("Ja", "true"), ("0", "false"), ("ibland", "ibland!not-a-boolean")];

    assert_conforms(json!({"type": "boolean"}), &cells_and_results);
}

#[test]
fn the_signed_schema_settles_what_the_file_leaves_open() {
    let csv = "datum\tleverantor\tbelopp\n03/04/2024\tProv AB\t1,234\n05/06/2024\tTest AB\t-999\n";
    let mut schema = stored_table(csv).schema().clone();
    schema.columns[0].month_first = Some(true);
    schema.columns[2].decimal_comma = Some(false);
    schema.columns[2].missing_values = vec!["-999".to_owned()];
    let file = TableFile::of(&read_with_schema(csv, schema));

    let conformed = ledger_in_kronor().conform(&file).unwrap();

    assert_eq!(conformed_cells(&conformed, "belopp"), ["1234", ""]);
    assert_eq!(conformed.report.period, Some(("2024-03-04".to_owned(), "2024-05-06".to_owned())));
}

#[test]
fn amounts_in_another_unit_are_not_summed() {
    // The unit "tkr" is thousands of kronor.
    for header in
        ["leverantor;Belopp (tkr)", "leverantor;belopp_tkr", "Belopp i tkr\n\nleverantor;belopp"]
    {
        let conformed =
            conform(&ledger_in_kronor(), &format!("{header}\nProv AB;12\nTest AB;3,5\n"));

        assert_eq!(conformed_cells(&conformed, "belopp"), ["12 tkr", "3,5 tkr"], "{header}");
        assert_eq!(conformed_cells(&conformed, "deviations"), ["belopp: other-unit"; 2]);
        assert_eq!(sum_of_amounts(&conformed), "");
    }
}

#[test]
fn only_the_cells_in_kronor_are_summed_in_a_column_of_mixed_units() {
    let mixed =
        conform(&ledger_in_kronor(), "leverantor;Belopp, SEK\nA;1 200 kr\nB;5 tkr\nC;30:-\nD;€7\n");

    assert_eq!(conformed_cells(&mixed, "belopp"), ["1200", "5 tkr", "30", "€7"]);
    assert_eq!(sum_of_amounts(&mixed), "1230");
}

#[test]
fn amounts_in_thousands_are_not_summed_for_a_term_without_a_unit() {
    let unstated = definition_of(&json!([{"name": "belopp", "type": "number"}]));

    assert_eq!(sum_of_amounts(&conform(&unstated, "Namn;Belopp (tkr)\nA;12\n")), "");
}

const FOUR_INVOICES_THAT_SUM_TO_407: &str = "datum;leverantor;konto;belopp\n2024-01-02;Bygg Total;4010;100\n\
                2024-01-03;Prov AB;4010;250\n2024-01-31;Test AB;6110;50\n2024-01-09;Summa AB;6110;7\n";

fn invoices_followed_by(last_rows: &str) -> Conformed {
    conform(&ledger_in_kronor(), &format!("{FOUR_INVOICES_THAT_SUM_TO_407}{last_rows}\n"))
}

#[test]
fn total_rows_are_kept_and_not_summed() {
    // The four invoices sum to 407.
    for total in ["Summa;;;407", ";Totalt;;407", ";;;407", ";Summa januari;;407\n;Totalt:;;407"] {
        let conformed = invoices_followed_by(total);

        assert_eq!(conformed.part.rows(), 4 + total.lines().count(), "{total}");
        assert_eq!(sum_of_amounts(&conformed), "407", "{total}");
        assert_eq!(
            conformed_cells(&conformed, "deviations")[3..5],
            ["", "belopp: total-row"],
            "{total}"
        );
    }
}

#[test]
fn an_ordinary_invoice_that_equals_the_sum_of_the_others_is_summed() {
    assert_eq!(sum_of_amounts(&invoices_followed_by("2024-01-10;Ek AB;6110;407")), "814");
}

#[test]
fn no_row_is_left_out_of_the_sum_for_its_label_alone() {
    assert_eq!(sum_of_amounts(&invoices_followed_by(";Summa;;400")), "807");
    assert_eq!(sum_of_amounts(&invoices_followed_by("2024-01-10;Total Måleri;;3")), "410");
}

#[test]
fn the_report_counts_cells_and_rows() {
    let keyed = definition_of(&json!([
        {"name": "id", "unique": true}, {"name": "n", "type": "integer"},
        {"name": "ort", "constraints": {"required": true}},
    ]));
    let csv = "id;n\nA;x\nA;x\n;y\n;1\nB;2\nC;3\nD;4\n";

    let report = conform(&keyed, csv).report;

    let [not_numbers, missing] = report.deviations.try_into().unwrap();
    assert_eq!(not_numbers.code, "not-a-number");
    assert_eq!(not_numbers.cells, 3);
    let examples: Vec<_> =
        not_numbers.examples.iter().map(|cell| (cell.row, &*cell.text)).collect();
    assert_eq!(examples, [(1, "x"), (3, "y")]);

    assert_eq!(missing.code, "missing-column");
    assert_eq!(missing.cells, 7);
    assert_eq!(report.missing_required, ["ort"]);

    assert_eq!(report.rows, 7);
    assert_eq!(report.deviating_rows, 7);
    // One row repeats the key "A".
    assert_contains(&report.warnings[0].message.english, "in 1 of the rows");
}

#[test]
fn positions_are_added_and_the_own_columns_stay_as_written() {
    let places = definition_of(&json!([{"name": "latitude"}, {"name": "longitude"}]));
    // The second row has its coordinates swapped, and the third is in metres.
    let conformed =
        conform(&places, "latitude;longitude\n63.830;20,26\n20.310;63,79\n7087000;1719000\n");

    assert_eq!(conformed_cells(&conformed, "latitude"), ["63.83", "20.31", "7087000"]);
    assert_eq!(conformed_cells(&conformed, "map_latitude"), ["63.83", "63.79", ""]);
    let expected = ["", "latitude: swapped-coordinates", "latitude: unsupported-grid"];
    assert_eq!(conformed_cells(&conformed, "deviations"), expected);
}

#[test]
fn a_geometry_is_placed_at_its_centre() {
    let csv = "namn;geometry\nA;POINT Z (20.26 63.83 4)\nB;LINESTRING (20.2 63.8, 20.4 63.9)\n";
    let with_coordinates = definition_of(&json!([{"name": "latitude"}, {"name": "longitude"}]));
    let with_geometry = definition_of(&json!([{"name": "geometry", "type": "geojson"}]));

    for definition in [with_coordinates, with_geometry] {
        assert_eq!(conformed_cells(&conform(&definition, csv), "map_longitude"), ["20.26", "20.3"]);
    }
}
