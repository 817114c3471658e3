//! Redaction: which cells a new file has, and when none is written.

use std::io::Cursor;

use calamine::{Data, Reader as _, Xlsx};
use dela_tables::redaction::{Action, Report, Rule, Task, redact, suggested_mask};
use dela_tables::schema::Status;
use dela_tables::{Hint, Table, findings, read_with};

use crate::workbooks::packed;
use crate::{shown, tables};

const LEDGER: &str = "leverantör;orgnr;nämnd;belopp;notering
Provby Bygg AB;556036-0793;Skola;1 200,50;
Berit Zyx;121212-1212;Skola;300,00;ring Zyx
Vårdbolaget AB;556000-0001;Social;50,25;
";

fn names(list: &str) -> Vec<String> {
    list.split_whitespace().map(str::to_owned).collect()
}

fn mask(columns: &str) -> Rule {
    Rule::new(Action::Mask, names(columns))
}

fn drop_columns(columns: &str) -> Rule {
    Rule::new(Action::DropColumns, names(columns))
}

fn drop_rows(parameter: &str, value: &str) -> Rule {
    Rule::new(Action::DropRows, Vec::new()).with_condition(parameter, value)
}

fn task(name: &str, rules: &[Rule]) -> Task {
    let mut task = Task::default();
    name.clone_into(&mut task.name);
    task.redaction.add(rules).unwrap();
    task
}

fn usual() -> Task {
    task("f.csv", &[mask("leverantör orgnr"), drop_columns("notering")])
}

struct Outcome {
    bytes: Vec<u8>,
    report: Report,
}

/// Redacts a file, and checks that the report does not quote "Zyx", which marks private text.
fn run(task: &Task, file: impl AsRef<[u8]>) -> Outcome {
    let mut bytes = Vec::new();
    let report = redact(&file.as_ref().into(), task, &mut bytes).unwrap();
    assert!(!serde_json::to_string(&report).unwrap().contains("Zyx"), "{report:?}");
    Outcome { bytes, report }
}

/// Returns the task for the edition after this one.
fn after(mut task: Task, file: &str) -> Task {
    task.redaction = run(&task, file).report.next;
    task
}

impl Outcome {
    fn text(&self) -> &str {
        assert_eq!(self.report.misfit, None);
        str::from_utf8(&self.bytes).unwrap().trim_start_matches('\u{feff}')
    }

    fn table(&self) -> Table {
        assert_eq!(self.report.misfit, None);
        read_with(&self.bytes, Hint::default(), &self.report.schemas).unwrap().remove(0)
    }

    fn misfit(self) -> String {
        assert!(self.bytes.is_empty());
        self.report.misfit.unwrap().english
    }

    fn doubts(&self) -> String {
        assert_eq!(self.report.misfit, None);
        let idle = self.report.idle.iter().map(|idle| &idle.message);
        self.report.doubts.iter().chain(idle).map(ToString::to_string).collect()
    }

    fn codes(&self) -> Vec<&str> {
        self.report.schemas[0].warnings.iter().map(|warning| &*warning.code).collect()
    }
}

/// A ledger of sixty rows.
fn long_ledger() -> String {
    let (header, rows) = LEDGER.split_once('\n').unwrap();
    format!("{header}\n{}", rows.repeat(20))
}

#[test]
fn the_three_rules_change_only_their_own_cells() {
    let rules =
        [mask("leverantör ORGNR"), drop_columns("notering nämnd"), drop_rows("nämnd", "social")];
    let outcome = run(&task("f.csv", &rules), LEDGER);
    assert_eq!(
        outcome.text(),
        "leverantör;orgnr;belopp\nProvby Bygg AB;556036-0793;1 200,50\n***;***;300,00\n"
    );
    // There is one count for each rule and dropped column: one row is masked, and one is dropped.
    assert_eq!(outcome.report.rows, [Some(1), None, None, Some(1)]);
    assert_eq!(outcome.codes(), ["redacted", "rows-redacted"]);
    assert!(outcome.table().warnings().is_empty() && outcome.doubts().is_empty());
}

#[test]
fn a_file_gives_the_same_result_however_it_was_saved() {
    let expected = run(&usual(), LEDGER).bytes;
    let utf16: Vec<u8> =
        format!("\u{feff}{LEDGER}").encode_utf16().flat_map(u16::to_le_bytes).collect();
    for file in [
        encoding_rs::WINDOWS_1252.encode(LEDGER).0.into_owned(),
        utf16,
        LEDGER.replace('\n', "\r\n").into_bytes(),
        LEDGER.replace("121212-1212", "191212121212").into_bytes(),
        LEDGER.replace("121212-1212", "SE121212121201").into_bytes(),
        LEDGER.replace("Berit Zyx", "\"Zyx; Berit\"").into_bytes(),
        packed(&[("f.csv", LEDGER.as_bytes())]),
    ] {
        assert_eq!(run(&usual(), &file).bytes, expected, "{}", String::from_utf8_lossy(&file));
    }
}

#[test]
fn a_person_is_masked_where_the_number_is_mistyped_or_missing_or_the_name_repeated() {
    let more = "Carl Zyx;101010-1011;Skola;1,00;\nErik Zyx;850312-XXXX;Skola;2,00;\nAcme Ltd;;Skola;3,00;\n\
                Dora Zyx;101010-1010;Arvode Dora Zyx;4,00;\n";
    let outcome = run(&usual(), [LEDGER, more].concat());
    let end = "***;***;Skola;1,00\n***;***;Skola;2,00\nAcme Ltd;;Skola;3,00\n***;***;***;4,00\n";
    assert!(outcome.text().ends_with(end), "{}", outcome.text());
}

#[test]
fn nothing_is_written_if_a_rule_does_not_fit() {
    let next = after(usual(), LEDGER);
    for name in ["leverantör", "orgnr", "notering"] {
        assert!(run(&next, LEDGER.replace(name, "annat")).misfit().contains(name));
    }
    assert!(run(&next, &LEDGER[LEDGER.find("Berit").unwrap()..]).misfit().contains("lacks"));
    assert!(run(&next, "%PDF-1.7 Zyx").misfit().contains("no readable table"));
    assert!(run(&task("f.ods", &[mask("orgnr")]), LEDGER).misfit().contains(".xlsx"));
    assert!(run(&task("f.csv", &[drop_columns("noterin")]), LEDGER).misfit().contains("noterin"));
    let odd = long_ledger().replacen("300,00", "ca 300", 1);
    assert!(
        run(&task("f.csv", &[drop_rows("belopp__greater", "100")]), odd)
            .misfit()
            .contains("every row")
    );
}

#[test]
fn a_corrected_copy_of_the_redacted_file_passes() {
    let mut task = usual();
    task.redaction.add(&[drop_rows("nämnd", "Social")]).unwrap();
    let published = run(&task, long_ledger());
    let corrected = published.text().replace("300,00", "310,00");
    let outcome = run(&after(task, &long_ledger()), &corrected);
    assert_eq!((outcome.text(), &*outcome.doubts()), (&*corrected, ""));
}

#[test]
fn a_rule_that_stops_finding_its_rows_is_in_doubt() {
    let ledger = long_ledger();
    let rules = [mask("leverantör orgnr"), drop_rows("nämnd", "Social")];
    let next = after(task("f.csv", &rules), &ledger);
    assert_eq!(run(&next, &ledger).doubts(), "");
    assert_eq!(run(&next, &LEDGER[..LEDGER.find("Berit").unwrap()]).doubts(), "", "a new year");
    for (changed, doubt) in [
        (ledger.replace("Social", "Omsorg"), "matches 0 rows, where 20 were expected"),
        (ledger.replacen("Social", "Omsorg", 1), "has not had before"),
        (ledger.replace("121212-1212", "1,21E+09").replace("556", "5,56E"), "matches 0 rows"),
        (format!("{ledger}\nBelopp i tkr enligt Zyx\n"), "new text outside the table"),
    ] {
        assert!(run(&next, changed).doubts().contains(doubt), "{doubt}");
    }
    assert!(
        run(&task("f.csv", &[drop_rows("nämnd", "Sosial")]), LEDGER).doubts().contains("no row")
    );
}

#[test]
fn signs_of_damage_outlast_the_rewriting() {
    assert!(!run(&usual(), LEDGER.trim_end()).text().ends_with('\n'));
    let uneven = long_ledger().replacen("Berit Zyx", "Zyx;Berit", 1);
    assert!(run(&usual(), uneven).codes().contains(&"rows-uneven"));
}

#[test]
fn the_title_is_kept_and_a_confirmed_schema_serves_both_files() {
    let file = format!("Fakturor, belopp i tkr\n\n{LEDGER}\nKontakt: Zyx\n");
    let mut schema = tables(file.as_bytes())[0].schema();
    schema.status = Status::Confirmed;
    schema.columns[3].unit = Some("tkr".to_owned());
    let mut task = usual();
    task.schemas = vec![schema];
    let first = run(&task, &file);
    task.schemas = vec![first.table().schema()];
    task.redaction = first.report.next.clone();
    for next in [file.clone(), file.replacen("\n\n", "\n\n\n\n", 1)] {
        let outcome = run(&task, next);
        let table = outcome.table();
        assert_eq!(outcome.text(), first.text());
        assert_eq!(
            (table.title(), table.columns()[3].unit()),
            (Some("Fakturor, belopp i tkr"), Some("tkr"))
        );
        assert_eq!((table.status(), table.warnings()), (Status::Confirmed, &[][..]));
    }
    assert!(!first.text().contains("Zyx"));
}

#[test]
fn a_workbook_loses_its_hidden_sheets_and_comments_and_keeps_its_numbers() {
    let task = task("f.xlsx", &[mask("Kommun").with_condition("Kod", "0020")]);
    let original = include_bytes!("fixtures/badplatser.xlsx");
    let outcome = run(&task, original);
    assert_eq!(outcome.bytes, run(&task, original).bytes);
    assert!(outcome.doubts().contains("hidden rows or columns"));
    let expected = shown(&tables(original)[0]).join("\n").replace("Exempelby", "***");
    assert_eq!(shown(&outcome.table()).join("\n"), expected);
    assert!(findings(&[outcome.table()]).is_empty());
    let sheets = Xlsx::new(Cursor::new(outcome.bytes)).unwrap().worksheets();
    let [(_, sheet)] = &*sheets else { panic!("{sheets:?}") };
    let row = sheet.rows().find(|row| row[0] == "Provby").unwrap();
    assert_eq!([&row[1], &row[3]], [&Data::String("0164".to_owned()), &Data::Float(1234.5)]);
}

#[test]
fn a_sheet_with_only_some_of_a_rules_columns_must_be_left_out() {
    let file = packed(&[
        ("a.csv", LEDGER.as_bytes()),
        ("b.csv", "leverantör;summa\nBerit Zyx;300\n".as_bytes()),
    ]);
    let mut task = usual();
    assert!(run(&task, &file).misfit().contains("“orgnr”, which “b.csv” lacks"));
    task.redaction.add(&[Rule::drop_sheet("b.csv")]).unwrap();
    assert_eq!(run(&task, &file).text(), run(&usual(), LEDGER).text());
}

#[test]
fn geojson_keeps_its_system_and_a_masked_position_is_null() {
    let feature = |name, number| {
        format!(
            r#"{{"type":"Feature","properties":{{"namn":"{name}","orgnr":"{number}","yta":1.5}},"geometry":{{"type":"Point","coordinates":[674000,6580000]}}}}"#
        )
    };
    let features =
        [feature("Provby Bygg AB", "556036-0793"), feature("Berit Zyx", "121212-1212")].join(",");
    let file = format!(
        r#"{{"type":"FeatureCollection","crs":{{"properties":{{"name":"EPSG:3006"}}}},"features":[{features}]}}"#
    );
    let outcome = run(&task("f.geojson", &[mask("namn orgnr geometry")]), file);
    let json: serde_json::Value = serde_json::from_str(outcome.text()).unwrap();
    assert_eq!(json["crs"]["properties"]["name"], "EPSG:3006");
    assert_eq!(json["features"][0]["geometry"]["coordinates"][0], 674_000);
    let masked = serde_json::json!({"type": "Feature", "properties": {"namn": "***", "orgnr": "***", "yta": 1.5}, "geometry": null});
    assert_eq!(json["features"][1], masked);
}

#[test]
fn incomplete_and_oversized_rules_and_those_with_an_identity_number_are_refused() {
    let many =
        Rule::new(Action::DropColumns, (0..201).map(|number| format!("k{number}")).collect());
    for rule in [mask(""), drop_rows("nämnd", " "), drop_rows("orgnr", "121212-1212"), many] {
        assert!(Task::default().redaction.add(&[rule]).is_err());
    }
}

#[test]
fn the_suggested_mask_has_the_number_and_the_name() {
    let read = tables(LEDGER.replace("nämnd", "namnd").as_bytes());
    assert_eq!(suggested_mask(&[read[0].schema()], &findings(&read)), ["leverantör", "orgnr"]);
}

#[test]
fn a_name_is_masked_unless_something_shows_that_it_is_an_organisations() {
    let file = "kopare_orgnr;leverantör;orgnr\n".to_owned()
        + &[
            "Verket;556036-0793",
            "Verket;",
            "Müller;DE811569869",
            "Berit Zyx;",
            "Zyx;1,21E+09",
            "Carl Zyx;124212-1212",
            "Dora Zyx;999999-9999",
        ]
        .map(|row| format!("556000-0001;{row}\n"))
        .concat();
    let table = run(&task("f.csv", &[mask("leverantör orgnr")]), file).table();
    let names: Vec<_> = (0..7).map(|row| table.columns()[1].value(row)).collect();
    assert_eq!(names, ["Verket", "Verket", "Müller", "***", "***", "***", "***"]);
}

#[test]
fn each_newly_damaged_row_is_in_doubt() {
    let reviewed = long_ledger().replacen("ring Zyx", "ring;betald", 1);
    let next = after(usual(), &reviewed);
    assert_eq!(run(&next, &reviewed).doubts(), "");
    for (note, row) in [("ring;Zyx", "cells: 6."), ("ring\nZyx", "cells: 7.")] {
        // The next private note gets a stray delimiter or line break, and the doubt names its row.
        let doubts = run(&next, reviewed.replacen("ring Zyx", note, 1)).doubts();
        assert!(doubts.contains(row), "{doubts}");
    }
}

#[test]
fn a_swap_with_a_left_out_column_and_a_new_format_of_a_code_are_in_doubt() {
    let swapped = long_ledger().replace("nämnd;belopp;notering", "notering;belopp;nämnd");
    assert!(
        run(&after(usual(), &long_ledger()), swapped)
            .doubts()
            .contains("got values from “notering”")
    );
    let coded = long_ledger().replace("Skola", "6010").replace("Social", "4510");
    let next = after(task("f.csv", &[drop_rows("nämnd", "4510")]), &coded);
    assert_eq!(run(&next, coded.replacen("6010", "6020", 1)).doubts(), "");
    assert!(run(&next, coded.replacen("4510", "4510 Vård", 1)).doubts().contains("format"));
}

#[test]
fn private_values_that_reach_a_public_column_are_in_doubt() {
    fn ledger(rows: usize, change: fn(&mut [String; 4])) -> String {
        let lines = (0..rows).map(|row| {
            let (name, number) =
                if row % 4 == 0 { ("Zyx", "121212-1212") } else { ("AB", "556036-0793") };
            let mut cells = [
                format!("Firma {row} {name}"),
                number.to_owned(),
                format!("Storgatan {row}"),
                format!("ring Zyx {row}"),
            ];
            change(&mut cells);
            cells.join(";") + ";100\n"
        });
        format!("leverantör;orgnr;adress;notering;belopp\n{}", lines.collect::<String>())
    }

    let next = after(usual(), &ledger(60, |_| {}));
    for healthy in [ledger(200, |_| {}), ledger(66, |cells| cells[3].clear())] {
        assert_eq!(run(&next, healthy).doubts(), "");
    }

    for (faulty, source) in [
        (ledger(66, |cells| cells.swap(0, 2)), "leverantör"),
        (ledger(66, |cells| cells[2] = std::mem::take(&mut cells[3])), "notering"),
        (ledger(66, |cells| cells[2] = cells[2..].join(" ")), "notering"),
    ] {
        let doubts = run(&next, faulty).doubts();
        assert!(
            doubts.contains(&format!("“adress” seems to have got values from “{source}”")),
            "{doubts}"
        );
    }
}

#[test]
fn a_table_below_a_range_stays_out_of_later_editions() {
    let file = "Skola;Elever;Not\nNorr;320;a\nSöder;410;b\nÖst;95;c\nVäst;70;d\nNy;8;e\n\n\
        Intern;Lön\nZyx;41000\n";
    let mut first = task("f.csv", &[drop_columns("Not")]);
    first.schemas = vec![dela_tables::schema::TableSchema::default()];
    first.schemas[0].dialect.range = Some("A1:C6".to_owned());
    let next = after(first, file);
    let shorter = file.replace("Öst;95;c\nVäst;70;d\nNy;8;e\n", "");
    assert_eq!(shown(&run(&next, &shorter).table())[2..], ["Norr|320", "Söder|410"]);
    assert!(run(&next, shorter.replace("Intern", "Namn")).misfit().contains("chosen cells"));
}

#[test]
fn a_new_mask_that_hides_nobody_says_whether_it_could_have() {
    let masks = task("f.csv", &[mask("leverantör orgnr")]);
    let companies =
        LEDGER.replace("Berit Zyx;121212-1212", "Städ AB;556000-0001").replace("ring Zyx", "");
    let internal = "leverantör;orgnr;belopp\nBygg AB;10004001;5\nBerit Prov;10004002;6\n";
    for (file, has_nothing_to_hide) in [(&*companies, true), (internal, false)] {
        let report = run(&masks, file).report;
        assert_eq!(report.idle[0].has_nothing_to_hide, has_nothing_to_hide, "{file}");
        assert_eq!(run(&after(masks.clone(), file), file).doubts(), "", "it is asked once");
    }
}

#[test]
fn a_new_filter_on_a_masked_file_counts_only_its_own_rows() {
    let public = run(&usual(), LEDGER).text().to_owned();
    let outcome = |rule: Rule| {
        let mut task = after(usual(), LEDGER);
        task.applied = task.redaction.rules.clone();
        task.redaction.add(&[rule]).unwrap();
        run(&task, &public)
    };

    let supplier = outcome(mask("leverantör").with_condition("firma|leverantör", "provby bygg ab"));
    assert_eq!(supplier.report.rows.last(), Some(&Some(1)));
    assert!(!supplier.text().contains("Provby") && supplier.report.details.is_empty());
    assert!(
        outcome(mask("leverantör").with_condition("nämnd", "Sosial")).doubts().contains("no row")
    );

    let dropped = outcome(drop_rows("leverantör", "Provby Bygg AB"));
    assert!(dropped.report.details[0].english.contains("could not be tested on 1 of the rows"));
}

#[test]
fn a_list_with_commas_never_spares_a_row_unless_it_is_quoted() {
    let file = "ort;antal\nEkby, torget;1\nEkby;2\nAlvik;3\nBjörkö;4\n";
    let kept = |parameter, list| {
        let table = run(&task("f.csv", &[drop_rows(parameter, list)]), file).table();
        (0..table.rows()).map(|row| table.columns()[1].value(row)).collect::<String>()
    };
    // Each digit is the number of a row that is kept.
    assert_eq!(kept("ort__in", "\"ekby, torget\",Alvik"), "24");
    assert_eq!(kept("ort__in", "Ekby, torget,Alvik"), "4");
    assert_eq!(kept("ort__notin", "\"Ekby, torget\",Alvik"), "13");
    assert_eq!(kept("ort__notin", "Ekby, torget,Alvik"), "23");
}
