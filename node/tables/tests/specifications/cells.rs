//! Conforming cells: canonical forms, deviations, units, totals and positions.

use dela_tables::specification::{Conformed, Definition};
use dela_tables::{Hint, TableFile, read_with};
use serde_json::{Value, json};

use super::{cells, conform, definition, file};

fn ledger() -> Definition {
    definition(&json!([
        {"name": "datum", "type": "date"},
        {"name": "leverantor", "constraints": {"required": true}},
        {"name": "konto", "type": "integer"},
        {"name": "belopp", "type": "number", "dela:unit": "kr", "dela:summing": "always"},
    ]))
}

/// Returns the sum that the query engine computes of the amounts.
fn sum(conformed: &Conformed) -> String {
    let table = TableFile::of(&conformed.part);
    let mut cursor = table.run(&table.request([("belopp__sum", "")]).unwrap()).unwrap();
    cursor.next_batch().unwrap().unwrap().table().row(0).collect()
}

/// Conforms some cells of one field, and returns each as `text` or `text!code`.
fn checked(mut field: Value, written: &[&str]) -> Vec<String> {
    field["name"] = json!("v");
    let quoted = written.iter().map(|cell| format!("x\t\"{}\"\n", cell.replace('"', "\"\"")));
    let csv: String = ["namn\tv\n".to_owned()].into_iter().chain(quoted).collect();
    let conformed = conform(&definition(&json!([field])), &csv);
    let column = conformed.part.column("v").unwrap();
    let pairs = cells(&conformed, "v").into_iter().zip(cells(&conformed, "deviations"));
    let shown = pairs.map(|(text, deviation)| {
        let is_ranked = ["number", "integer", "date"].contains(&field["type"].as_str().unwrap());
        assert!(!is_ranked || column.is_odd(text) != deviation.is_empty(), "{text}: {deviation}");
        format!("{text}{}", deviation.replace("v: ", "!"))
    });
    shown.collect()
}

#[test]
fn numbers_have_one_form_and_the_rest_is_marked() {
    let number = || json!({"type": "number", "constraints": {"maximum": 5000}});
    assert_eq!(
        checked(number(), &["1 234,50", " −0,0", "1,5e3", "'2,25'", "-", "1,234", "9000", "<5"]),
        ["1234.5", "0", "1500", "2.25", "", "1.234", "9000 (?)!out-of-range", "<5!not-a-number"]
    );
    // Most cells are words, so the reader takes the column for text.
    assert_eq!(
        checked(number(), &["ca 5", "okänt", "sju", "2,5", "1,250"])[2..],
        ["sju!not-a-number", "2.5", "1.25"]
    );
    assert_eq!(checked(number(), &["1,234", "17"]), ["1,234 (?)!ambiguous-number", "17"]);
    assert_eq!(checked(json!({"type": "number", "decimalChar": ","}), &["1,234"]), ["1.234"]);
    assert_eq!(
        checked(json!({"type": "integer"}), &["5.0", "2.5", "0163"]),
        ["5", "2.5 (?)!not-an-integer", "0163 (?)!leading-zero"]
    );
}

#[test]
fn dates_are_iso_and_their_order_is_never_guessed() {
    let day = || json!({"type": "date"});
    assert_eq!(
        checked(day(), &["\"03/04/2024\"", "\"13/04/2024\"", "2017/08/24 00:00:00+00", "snart"]),
        ["2024-04-03", "2024-04-13", "2017-08-24", "snart!not-a-date"]
    );
    assert_eq!(
        checked(day(), &["03/04/2024", "05/05/2024", "2024-03", "maj 2024"]),
        [
            "03/04/2024 (?)!ambiguous-date",
            "2024-05-05",
            "2024-03 (?)!not-a-date",
            "maj 2024 (?)!not-a-date"
        ]
    );
}

#[test]
fn times_are_converted_to_iso() {
    assert_eq!(
        checked(json!({"type": "datetime"}), &["2024-03-31 9:05", "2024-03-31T11:22:33.50+0200"]),
        ["2024-03-31T09:05:00", "2024-03-31T11:22:33.5+02:00"]
    );
}

#[test]
fn date_columns_share_their_order_and_leave_out_times() {
    let two =
        definition(&json!([{"name": "from", "type": "date"}, {"name": "to", "type": "date"}]));
    let conformed = conform(&two, "from,to\n'03/04/2024','03/25/2024 10:00'\n'05/06/2024',\n");
    assert_eq!(cells(&conformed, "from"), ["2024-03-04", "2024-05-06"]);
    assert_eq!(conformed.report.warnings.last().unwrap().code, "times-left-out");
}

#[test]
fn texts_are_cleaned_and_checked() {
    let text = json!({"type": "string", "constraints": {"required": true, "maxLength": 9}});
    assert_eq!(
        checked(text, &["\"Åviken\" ", "''Åviken''", "\"a\" \"b\"", " ", "Långa viken"]),
        ["Åviken", "Åviken", "\"a\" \"b\"", "!required", "Långa viken!wrong-length"]
    );
    assert_eq!(
        checked(json!({"type": "string", "format": "email"}), &["a@b.example", "ring"]),
        ["a@b.example", "ring!wrong-format"]
    );
    assert_eq!(
        checked(json!({"type": "boolean"}), &["Ja", "0", "ibland"]),
        ["true", "false", "ibland!not-a-boolean"]
    );
}

#[test]
fn the_signed_schema_settles_what_the_file_leaves_open() {
    let csv = "datum\tleverantor\tbelopp\n03/04/2024\tProv AB\t1,234\n05/06/2024\tTest AB\t-999\n";
    let mut schema = file(csv).schema().clone();
    schema.columns[0].month_first = Some(true);
    schema.columns[2].decimal_comma = Some(false);
    schema.columns[2].missing_values = vec!["-999".to_owned()];
    let table = &read_with(csv.as_bytes(), Hint::default(), &[schema]).unwrap()[0];
    let conformed = ledger().conform(&TableFile::of(table)).unwrap();
    assert_eq!(cells(&conformed, "belopp"), ["1234", ""]);
    assert_eq!(conformed.report.period, Some(("2024-03-04".to_owned(), "2024-05-06".to_owned())));
}

#[test]
fn amounts_in_another_unit_are_not_summed() {
    for header in
        ["leverantor;Belopp (tkr)", "leverantor;belopp_tkr", "Belopp i tkr\n\nleverantor;belopp"]
    {
        let conformed = conform(&ledger(), &format!("{header}\nProv AB;12\nTest AB;3,5\n"));
        assert_eq!(cells(&conformed, "belopp"), ["12 tkr", "3,5 tkr"], "{header}");
        assert_eq!(cells(&conformed, "deviations"), ["belopp: other-unit"; 2]);
        assert_eq!(sum(&conformed), "");
    }
    let mixed = conform(&ledger(), "leverantor;Belopp, SEK\nA;1 200 kr\nB;5 tkr\nC;30:-\nD;€7\n");
    assert_eq!(cells(&mixed, "belopp"), ["1200", "5 tkr", "30", "€7"]);
    assert_eq!(sum(&mixed), "1230");
    let unstated = definition(&json!([{"name": "belopp", "type": "number"}]));
    assert_eq!(sum(&conform(&unstated, "Namn;Belopp (tkr)\nA;12\n")), "");
}

#[test]
fn total_rows_are_kept_and_not_summed() {
    let rows = "datum;leverantor;konto;belopp\n2024-01-02;Bygg Total;4010;100\n\
                2024-01-03;Prov AB;4010;250\n2024-01-31;Test AB;6110;50\n2024-01-09;Summa AB;6110;7\n";
    // The four rows sum to 407.
    for total in ["Summa;;;407", ";Totalt;;407", ";;;407", ";Summa januari;;407\n;Totalt:;;407"] {
        let conformed = conform(&ledger(), &format!("{rows}{total}\n"));
        assert_eq!(conformed.part.rows(), 4 + total.lines().count(), "{total}");
        assert_eq!(sum(&conformed), "407", "{total}");
        assert_eq!(cells(&conformed, "deviations")[3..5], ["", "belopp: total-row"], "{total}");
    }
    let by_chance = conform(&ledger(), &format!("{rows}2024-01-10;Ek AB;6110;407\n"));
    assert_eq!(sum(&by_chance), "814");
    // No row is left out for its label alone.
    assert_eq!(sum(&conform(&ledger(), &format!("{rows};Summa;;400\n"))), "807");
    let named = conform(&ledger(), &format!("{rows}2024-01-10;Total Måleri;;3\n"));
    assert_eq!(sum(&named), "410");
}

#[test]
fn the_report_counts_cells_and_rows() {
    let keyed = definition(&json!([
        {"name": "id", "unique": true}, {"name": "n", "type": "integer"},
        {"name": "ort", "constraints": {"required": true}},
    ]));
    let report = conform(&keyed, "id;n\nA;x\nA;x\n;y\n;1\nB;2\nC;3\nD;4\n").report;
    // The required column `ort` is missing in all seven rows.
    let counts: Vec<_> = report.deviations.iter().map(|it| (it.code.as_str(), it.cells)).collect();
    assert_eq!(counts, [("not-a-number", 3), ("missing-column", 7)]);
    let examples = report.deviations[0].examples.iter().map(|it| (it.row, it.text.as_str()));
    assert_eq!(examples.collect::<Vec<_>>(), [(1, "x"), (3, "y")]);
    assert_eq!((report.rows, report.deviating_rows), (7, 7));
    assert_eq!(report.missing_required, ["ort"]);
    // One row repeats the key "A".
    assert!(report.warnings[0].message.english.contains("in 1 of the rows"));
}

#[test]
fn positions_are_added_and_the_own_columns_stay_as_written() {
    let places = definition(&json!([{"name": "latitude"}, {"name": "longitude"}]));
    // The second row has its coordinates swapped, and the third is in metres.
    let conformed =
        conform(&places, "latitude;longitude\n63.830;20,26\n20.310;63,79\n7087000;1719000\n");
    assert_eq!(cells(&conformed, "latitude"), ["63.83", "20.31", "7087000"]);
    assert_eq!(cells(&conformed, "map_latitude"), ["63.83", "63.79", ""]);
    let expected = ["", "latitude: swapped-coordinates", "latitude: unsupported-grid"];
    assert_eq!(cells(&conformed, "deviations"), expected);

    let csv = "namn;geometry\nA;POINT Z (20.26 63.83 4)\nB;LINESTRING (20.2 63.8, 20.4 63.9)\n";
    for definition in [places, definition(&json!([{"name": "geometry", "type": "geojson"}]))] {
        // A line is placed at its centre.
        assert_eq!(cells(&conform(&definition, csv), "map_longitude"), ["20.26", "20.3"]);
    }
}
