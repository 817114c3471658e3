//! Redaction: which cells a new file has, and when none is written.

use std::io::Cursor;

use calamine::{Data, Reader as _, Xlsx};
use dela_tables::redaction::{Action, Report, Rule, Task, redact, suggested_mask};
use dela_tables::schema::{Status, TableSchema};
use dela_tables::{Hint, Table, findings, read_with};
use serde_json::json;

use crate::workbooks::zip_archive;
use crate::{
    assert_contains, column_values, confirmed_schema, data_rows, read_table, read_tables,
    title_header_and_rows,
};

const LEDGER: &str = "leverantör;orgnr;nämnd;belopp;notering
Provby Bygg AB;556036-0793;Skola;1 200,50;
Berit Zyx;121212-1212;Skola;300,00;ring Zyx
Vårdbolaget AB;556000-0001;Social;50,25;
";

const NO_DOUBTS: &str = "";

fn split_names(list: &str) -> Vec<String> {
    list.split_whitespace().map(str::to_owned).collect()
}

fn mask(columns: &str) -> Rule {
    Rule::new(Action::Mask, split_names(columns))
}

fn drop_columns(columns: &str) -> Rule {
    Rule::new(Action::DropColumns, split_names(columns))
}

fn drop_rows(parameter: &str, value: &str) -> Rule {
    Rule::new(Action::DropRows, Vec::new()).with_condition(parameter, value)
}

fn task_with_rules(name: &str, rules: &[Rule]) -> Task {
    let mut task = Task::default();
    name.clone_into(&mut task.name);
    task.redaction.add(rules).unwrap();
    task
}

fn mask_people_and_drop_notes() -> Task {
    task_with_rules("f.csv", &[mask("leverantör orgnr"), drop_columns("notering")])
}

struct Outcome {
    bytes: Vec<u8>,
    report: Report,
}

/// Redacts a file, and checks that the report does not quote "Zyx", which marks private text.
fn redact_file(task: &Task, file: impl AsRef<[u8]>) -> Outcome {
    let mut bytes = Vec::new();
    let report = redact(&file.as_ref().into(), task, &mut bytes).unwrap();
    assert!(!serde_json::to_string(&report).unwrap().contains("Zyx"), "{report:?}");
    Outcome { bytes, report }
}

/// Returns the task for the edition after this one.
fn task_after_redacting(mut task: Task, file: &str) -> Task {
    task.redaction = redact_file(&task, file).report.next;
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

    fn schema_warning_codes(&self) -> Vec<&str> {
        self.report.schemas[0].warnings.iter().map(|warning| &*warning.code).collect()
    }
}

/// Returns the three rows of `LEDGER` twenty times.
fn ledger_of_sixty_rows() -> String {
    let (header, rows) = LEDGER.split_once('\n').unwrap();
    format!("{header}\n{}", rows.repeat(20))
}

#[test]
fn the_three_rules_change_only_their_own_cells() {
    let ledger = "leverantör;orgnr;nämnd;belopp;notering\n\
        Provby Bygg AB;556036-0793;Skola;1 200,50;\n\
        Berit Zyx;121212-1212;Skola;300,00;ring Zyx\n\
        Vårdbolaget AB;556000-0001;Social;50,25;\n";
    let rules =
        [mask("leverantör ORGNR"), drop_columns("notering nämnd"), drop_rows("nämnd", "social")];

    let outcome = redact_file(&task_with_rules("f.csv", &rules), ledger);

    let expected = "leverantör;orgnr;belopp\nProvby Bygg AB;556036-0793;1 200,50\n***;***;300,00\n";
    assert_eq!(outcome.text(), expected);
    // There is one count for each rule and dropped column: one row is masked, and one is dropped.
    assert_eq!(outcome.report.rows, [Some(1), None, None, Some(1)]);
    assert_eq!(outcome.schema_warning_codes(), ["redacted", "rows-redacted"]);
    assert_eq!(outcome.table().warnings(), []);
    assert_eq!(outcome.doubts(), NO_DOUBTS);
}

#[test]
fn a_file_gives_the_same_result_however_it_was_saved() {
    let task = mask_people_and_drop_notes();
    let expected = redact_file(&task, LEDGER).bytes;
    let utf16: Vec<u8> =
        format!("\u{feff}{LEDGER}").encode_utf16().flat_map(u16::to_le_bytes).collect();

    for file in [
        encoding_rs::WINDOWS_1252.encode(LEDGER).0.into_owned(),
        utf16,
        LEDGER.replace('\n', "\r\n").into_bytes(),
        LEDGER.replace("121212-1212", "191212121212").into_bytes(),
        LEDGER.replace("121212-1212", "SE121212121201").into_bytes(),
        LEDGER.replace("Berit Zyx", "\"Zyx; Berit\"").into_bytes(),
        zip_archive(&[("f.csv", LEDGER.as_bytes())]),
    ] {
        let redacted = redact_file(&task, &file).bytes;
        assert_eq!(redacted, expected, "{}", String::from_utf8_lossy(&file));
    }
}

#[test]
fn a_person_is_masked_where_the_number_is_mistyped_or_missing_or_the_name_repeated() {
    let wrong_check_digit = "Carl Zyx;101010-1011;Skola;1,00;\n";
    let half_a_number = "Erik Zyx;850312-XXXX;Skola;2,00;\n";
    let foreign_company = "Acme Ltd;;Skola;3,00;\n";
    let name_in_other_column = "Dora Zyx;101010-1010;Arvode Dora Zyx;4,00;\n";
    let file = [LEDGER, wrong_check_digit, half_a_number, foreign_company, name_in_other_column];

    let outcome = redact_file(&mask_people_and_drop_notes(), file.concat());

    let end = "***;***;Skola;1,00\n***;***;Skola;2,00\nAcme Ltd;;Skola;3,00\n***;***;***;4,00\n";
    assert!(outcome.text().ends_with(end), "{}", outcome.text());
}

#[test]
fn nothing_is_written_if_a_column_of_a_rule_is_renamed() {
    let task = task_after_redacting(mask_people_and_drop_notes(), LEDGER);

    for column in ["leverantör", "orgnr", "notering"] {
        assert_contains(&redact_file(&task, LEDGER.replace(column, "annat")).misfit(), column);
    }
}

#[test]
fn nothing_is_written_if_the_header_is_lost() {
    let task = task_after_redacting(mask_people_and_drop_notes(), LEDGER);
    let last_two_rows = &LEDGER[LEDGER.find("Berit").unwrap()..];

    assert_contains(&redact_file(&task, last_two_rows).misfit(), "lacks");
}

#[test]
fn nothing_is_written_if_the_file_has_no_table() {
    let task = task_after_redacting(mask_people_and_drop_notes(), LEDGER);

    assert_contains(&redact_file(&task, "%PDF-1.7 Zyx").misfit(), "no readable table");
}

#[test]
fn nothing_is_written_in_a_format_that_is_not_supported() {
    let task = task_with_rules("f.ods", &[mask("orgnr")]);

    assert_contains(&redact_file(&task, LEDGER).misfit(), ".xlsx");
}

#[test]
fn nothing_is_written_if_a_rule_misspells_its_column() {
    let task = task_with_rules("f.csv", &[drop_columns("noterin")]);

    assert_contains(&redact_file(&task, LEDGER).misfit(), "noterin");
}

#[test]
fn nothing_is_written_if_a_condition_cannot_be_tested_on_every_row() {
    let task = task_with_rules("f.csv", &[drop_rows("belopp__greater", "100")]);
    let with_odd_amount = ledger_of_sixty_rows().replacen("300,00", "ca 300", 1);

    assert_contains(&redact_file(&task, with_odd_amount).misfit(), "every row");
}

#[test]
fn a_corrected_copy_of_the_redacted_file_passes() {
    let mut task = mask_people_and_drop_notes();
    task.redaction.add(&[drop_rows("nämnd", "Social")]).unwrap();
    let published = redact_file(&task, ledger_of_sixty_rows());
    let next_task = task_after_redacting(task, &ledger_of_sixty_rows());
    let corrected = published.text().replace("300,00", "310,00");

    let outcome = redact_file(&next_task, &corrected);

    assert_eq!(outcome.text(), corrected);
    assert_eq!(outcome.doubts(), NO_DOUBTS);
}

/// Redacts the long ledger, and returns the doubts about the edition after it. The rules mask its
/// twenty people, and drop its twenty rows of the committee "Social".
fn doubts_about_next_edition(next_edition: &str) -> String {
    let rules = [mask("leverantör orgnr"), drop_rows("nämnd", "Social")];
    let task = task_after_redacting(task_with_rules("f.csv", &rules), &ledger_of_sixty_rows());
    redact_file(&task, next_edition).doubts()
}

#[test]
fn an_unchanged_edition_or_a_short_new_year_raises_no_doubt() {
    let only_first_row = &LEDGER[..LEDGER.find("Berit").unwrap()];

    assert_eq!(doubts_about_next_edition(&ledger_of_sixty_rows()), NO_DOUBTS);
    assert_eq!(doubts_about_next_edition(only_first_row), NO_DOUBTS);
}

#[test]
fn a_rule_that_stops_finding_its_rows_is_in_doubt() {
    // One rule has dropped the twenty rows with "Social", and another has masked identity numbers.
    let ledger = ledger_of_sixty_rows();
    let all_renamed = ledger.replace("Social", "Omsorg");
    let one_renamed = ledger.replacen("Social", "Omsorg", 1);
    let numbers_as_floats = ledger.replace("121212-1212", "1,21E+09").replace("556", "5,56E");

    assert_contains(
        &doubts_about_next_edition(&all_renamed),
        "matches 0 rows, where 20 were expected",
    );
    assert_contains(&doubts_about_next_edition(&one_renamed), "has not had before");
    assert_contains(&doubts_about_next_edition(&numbers_as_floats), "matches 0 rows");
}

#[test]
fn a_new_note_below_the_table_is_in_doubt() {
    let with_note = ledger_of_sixty_rows() + "\nBelopp i tkr enligt Zyx\n";

    assert_contains(&doubts_about_next_edition(&with_note), "new text outside the table");
}

#[test]
fn a_new_rule_that_matches_no_row_is_in_doubt() {
    let misspelt = task_with_rules("f.csv", &[drop_rows("nämnd", "Sosial")]);

    assert_contains(&redact_file(&misspelt, LEDGER).doubts(), "no row");
}

#[test]
fn a_missing_final_line_break_outlasts_the_rewriting() {
    let outcome = redact_file(&mask_people_and_drop_notes(), LEDGER.trim_end());

    assert!(!outcome.text().ends_with('\n'));
}

#[test]
fn a_warning_of_uneven_rows_outlasts_the_rewriting() {
    let uneven = ledger_of_sixty_rows().replacen("Berit Zyx", "Zyx;Berit", 1);

    let outcome = redact_file(&mask_people_and_drop_notes(), uneven);

    assert!(outcome.schema_warning_codes().contains(&"rows-uneven"));
}

#[test]
fn the_title_is_kept_and_a_confirmed_schema_serves_both_files() {
    let original = format!("Fakturor, belopp i tkr\n\n{LEDGER}\nKontakt: Zyx\n");
    let mut task = mask_people_and_drop_notes();
    task.schemas = vec![confirmed_schema(&read_table(&original))];
    task.schemas[0].columns[3].unit = Some("tkr".to_owned());

    let first = redact_file(&task, &original);
    assert!(!first.text().contains("Zyx"), "the note below the table is left out");

    // The next edition is read by the schema of the redacted file, even if its header has moved.
    task.schemas = vec![first.table().schema()];
    task.redaction = first.report.next.clone();
    let with_more_blank_lines = original.replacen("\n\n", "\n\n\n\n", 1);
    for next_edition in [original, with_more_blank_lines] {
        let outcome = redact_file(&task, next_edition);
        assert_eq!(outcome.text(), first.text());

        let table = outcome.table();
        assert_eq!(table.title(), Some("Fakturor, belopp i tkr"));
        assert_eq!(table.columns()[3].unit(), Some("tkr"));
        assert_eq!(table.status(), Status::Confirmed);
        assert_eq!(table.warnings(), []);
    }
}

const WORKBOOK_WITH_HIDDEN_CONTENT: &[u8] = include_bytes!("fixtures/badplatser.xlsx");

fn workbook_with_exempelby_masked() -> Outcome {
    let task = task_with_rules("f.xlsx", &[mask("Kommun").with_condition("Kod", "0020")]);
    redact_file(&task, WORKBOOK_WITH_HIDDEN_CONTENT)
}

/// Reads the only sheet of a workbook with calamine, which checks that there is no other.
fn only_sheet(xlsx: Vec<u8>) -> calamine::Range<Data> {
    let mut sheets = Xlsx::new(Cursor::new(xlsx)).unwrap().worksheets();
    assert_eq!(sheets.len(), 1, "{sheets:?}");
    sheets.remove(0).1
}

#[test]
fn a_workbook_is_redacted_to_the_same_bytes_each_time() {
    let first = workbook_with_exempelby_masked();
    let second = workbook_with_exempelby_masked();

    assert_eq!(first.bytes, second.bytes);
}

#[test]
fn a_redacted_workbook_differs_only_in_its_masked_cell() {
    let original = title_header_and_rows(&read_table(WORKBOOK_WITH_HIDDEN_CONTENT)).join("\n");

    let redacted = title_header_and_rows(&workbook_with_exempelby_masked().table()).join("\n");

    assert_eq!(redacted, original.replace("Exempelby", "***"));
}

#[test]
fn a_redacted_workbook_hides_nothing_and_its_revealed_rows_are_in_doubt() {
    let outcome = workbook_with_exempelby_masked();

    assert_eq!(findings(&[outcome.table()]), []);
    assert_contains(&outcome.doubts(), "hidden rows or columns");
}

#[test]
fn a_redacted_workbook_has_codes_as_text_and_numbers_as_numbers() {
    let sheet = only_sheet(workbook_with_exempelby_masked().bytes);

    let row = sheet.rows().find(|row| row[0] == "Provby").unwrap();
    assert_eq!(row[1], Data::String("0164".to_owned()));
    assert_eq!(row[3], Data::Float(1234.5));
}

#[test]
fn a_sheet_with_only_some_of_a_rules_columns_must_be_left_out() {
    // The task masks the columns "leverantör" and "orgnr" together.
    let file = zip_archive(&[
        ("a.csv", LEDGER.as_bytes()),
        ("b.csv", "leverantör;summa\nBerit Zyx;300\n".as_bytes()),
    ]);
    let mut task = mask_people_and_drop_notes();
    let only_the_ledger = redact_file(&task, LEDGER);

    assert_contains(&redact_file(&task, &file).misfit(), "“orgnr”, which “b.csv” lacks");

    task.redaction.add(&[Rule::drop_sheet("b.csv")]).unwrap();
    assert_eq!(redact_file(&task, &file).text(), only_the_ledger.text());
}

#[test]
fn geojson_keeps_its_system_and_a_masked_position_is_null() {
    let feature = |name, number| {
        json!({
            "type": "Feature",
            "properties": {"namn": name, "orgnr": number, "yta": 1.5},
            "geometry": {"type": "Point", "coordinates": [674_000, 6_580_000]},
        })
    };
    let file = json!({
        "type": "FeatureCollection",
        "crs": {"properties": {"name": "EPSG:3006"}},
        "features": [feature("Provby Bygg AB", "556036-0793"), feature("Berit Zyx", "121212-1212")],
    });
    let task = task_with_rules("f.geojson", &[mask("namn orgnr geometry")]);

    let outcome = redact_file(&task, file.to_string());

    let redacted: serde_json::Value = serde_json::from_str(outcome.text()).unwrap();
    assert_eq!(redacted["crs"]["properties"]["name"], "EPSG:3006");
    assert_eq!(redacted["features"][0]["geometry"]["coordinates"][0], 674_000);
    let masked = json!({"namn": "***", "orgnr": "***", "yta": 1.5});
    let masked_person = json!({"type": "Feature", "properties": masked, "geometry": null});
    assert_eq!(redacted["features"][1], masked_person);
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
    let read = read_tables(LEDGER.replace("nämnd", "namnd").as_bytes());
    assert_eq!(suggested_mask(&[read[0].schema()], &findings(&read)), ["leverantör", "orgnr"]);
}

#[test]
fn a_name_is_masked_unless_something_shows_that_it_is_an_organisations() {
    let file = "kopare_orgnr;leverantör;orgnr\n\
        556000-0001;Verket;556036-0793\n\
        556000-0001;Verket;\n\
        556000-0001;Müller;DE811569869\n\
        556000-0001;Berit Zyx;\n\
        556000-0001;Zyx;1,21E+09\n\
        556000-0001;Carl Zyx;124212-1212\n\
        556000-0001;Dora Zyx;999999-9999\n";
    let task = task_with_rules("f.csv", &[mask("leverantör orgnr")]);

    let table = redact_file(&task, file).table();

    // "Verket" has an organisation number in one row, and "Müller" has a VAT number.
    let names = column_values(&table, "leverantör");
    assert_eq!(names, ["Verket", "Verket", "Müller", "***", "***", "***", "***"]);
}

#[test]
fn each_newly_damaged_row_is_in_doubt() {
    // Rows 3, 6, 9 and so on have the private note "ring Zyx". A delimiter damages the first.
    let reviewed = ledger_of_sixty_rows().replacen("ring Zyx", "ring;betald", 1);
    let task = task_after_redacting(mask_people_and_drop_notes(), &reviewed);
    assert_eq!(redact_file(&task, &reviewed).doubts(), NO_DOUBTS);

    for (damaged_note, row_in_doubt) in [("ring;Zyx", 6), ("ring\nZyx", 7)] {
        let next_edition = reviewed.replacen("ring Zyx", damaged_note, 1);

        let doubts = redact_file(&task, next_edition).doubts();

        assert_contains(&doubts, &format!("cells: {row_in_doubt}."));
    }
}

#[test]
fn a_swap_of_headings_with_a_dropped_column_is_in_doubt() {
    let task = task_after_redacting(mask_people_and_drop_notes(), &ledger_of_sixty_rows());
    let swapped = ledger_of_sixty_rows().replace("nämnd;belopp;notering", "notering;belopp;nämnd");

    assert_contains(&redact_file(&task, swapped).doubts(), "got values from “notering”");
}

#[test]
fn a_new_format_of_a_code_is_in_doubt_but_a_new_code_is_not() {
    let coded = ledger_of_sixty_rows().replace("Skola", "6010").replace("Social", "4510");
    let next =
        task_after_redacting(task_with_rules("f.csv", &[drop_rows("nämnd", "4510")]), &coded);
    let with_new_code = coded.replacen("6010", "6020", 1);
    let with_new_format = coded.replacen("4510", "4510 Vård", 1);

    assert_eq!(redact_file(&next, with_new_code).doubts(), NO_DOUBTS);
    assert_contains(&redact_file(&next, with_new_format).doubts(), "format");
}

/// The texts of a row in the columns `leverantör`, `adress` and `notering`.
struct Supplier {
    name: String,
    address: String,
    note: String,
}

/// Returns a ledger in which every fourth supplier is a person.
fn ledger_with_addresses(rows: usize, change: fn(&mut Supplier)) -> String {
    let lines = (0..rows).map(|row| {
        let (suffix, number) =
            if row % 4 == 0 { ("Zyx", "121212-1212") } else { ("AB", "556036-0793") };
        let mut supplier = Supplier {
            name: format!("Firma {row} {suffix}"),
            address: format!("Storgatan {row}"),
            note: format!("ring Zyx {row}"),
        };
        change(&mut supplier);
        let Supplier { name, address, note } = supplier;
        format!("{name};{number};{address};{note};100\n")
    });
    format!("leverantör;orgnr;adress;notering;belopp\n{}", lines.collect::<String>())
}

#[test]
fn more_rows_or_emptied_notes_raise_no_doubt() {
    let task =
        task_after_redacting(mask_people_and_drop_notes(), &ledger_with_addresses(60, |_| {}));
    let longer = ledger_with_addresses(200, |_| {});
    let without_notes = ledger_with_addresses(66, |row| row.note.clear());

    assert_eq!(redact_file(&task, longer).doubts(), NO_DOUBTS);
    assert_eq!(redact_file(&task, without_notes).doubts(), NO_DOUBTS);
}

#[test]
fn private_values_that_reach_a_public_column_are_in_doubt() {
    let healthy = ledger_with_addresses(60, |_| {});
    let task = task_after_redacting(mask_people_and_drop_notes(), &healthy);
    let name_swapped =
        ledger_with_addresses(66, |row| std::mem::swap(&mut row.name, &mut row.address));
    let note_moved = ledger_with_addresses(66, |row| row.address = std::mem::take(&mut row.note));
    let note_appended =
        ledger_with_addresses(66, |row| row.address = format!("{} {}", row.address, row.note));

    for (faulty, source) in
        [(name_swapped, "leverantör"), (note_moved, "notering"), (note_appended, "notering")]
    {
        let doubts = redact_file(&task, faulty).doubts();

        assert_contains(&doubts, &format!("“adress” seems to have got values from “{source}”"));
    }
}

#[test]
fn a_table_below_a_range_stays_out_of_later_editions() {
    let public_table = "Skola;Elever;Not\nNorr;320;a\nSöder;410;b\nÖst;95;c\nVäst;70;d\nNy;8;e\n";
    let file = format!("{public_table}\nIntern;Lön\nZyx;41000\n");
    let mut task = task_with_rules("f.csv", &[drop_columns("Not")]);
    task.schemas = vec![TableSchema::default()];
    task.schemas[0].dialect.range = Some("A1:C6".to_owned());
    let next_task = task_after_redacting(task, &file);

    // With three rows fewer, the private table moves up into the range.
    let shorter = file.replace("Öst;95;c\nVäst;70;d\nNy;8;e\n", "");
    let table = redact_file(&next_task, &shorter).table();
    assert_eq!(data_rows(&table), ["Norr|320", "Söder|410"]);

    let with_unknown_heading_below = shorter.replace("Intern", "Namn");
    assert_contains(&redact_file(&next_task, with_unknown_heading_below).misfit(), "chosen cells");
}

#[test]
fn a_new_mask_that_hides_nobody_says_whether_it_could_have() {
    let task = task_with_rules("f.csv", &[mask("leverantör orgnr")]);
    let only_companies =
        LEDGER.replace("Berit Zyx;121212-1212", "Städ AB;556000-0001").replace("ring Zyx", "");
    // These numbers do not show whether a supplier is a person.
    let internal_numbers = "leverantör;orgnr;belopp\nBygg AB;10004001;5\nBerit Prov;10004002;6\n";

    for (file, has_nothing_to_hide) in [(&*only_companies, true), (internal_numbers, false)] {
        let idle_mask = &redact_file(&task, file).report.idle[0];
        assert_eq!(idle_mask.has_nothing_to_hide, has_nothing_to_hide, "{file}");

        let next_task = task_after_redacting(task.clone(), file);
        assert_eq!(
            redact_file(&next_task, file).doubts(),
            NO_DOUBTS,
            "the doubt is raised only once"
        );
    }
}

/// Applies another rule to the redacted ledger, in which one supplier is already masked.
fn add_rule_to_masked_ledger(rule: Rule) -> Outcome {
    let public = redact_file(&mask_people_and_drop_notes(), LEDGER).text().to_owned();
    let mut task = task_after_redacting(mask_people_and_drop_notes(), LEDGER);
    task.applied = task.redaction.rules.clone();
    task.redaction.add(&[rule]).unwrap();
    redact_file(&task, &public)
}

#[test]
fn a_new_mask_on_a_masked_file_counts_only_its_own_rows() {
    let rule = mask("leverantör").with_condition("firma|leverantör", "provby bygg ab");

    let outcome = add_rule_to_masked_ledger(rule);

    assert_eq!(outcome.report.rows.last(), Some(&Some(1)));
    assert!(!outcome.text().contains("Provby"));
    assert_eq!(outcome.report.details, []);
}

#[test]
fn a_new_mask_that_matches_no_row_of_a_masked_file_is_in_doubt() {
    let outcome = add_rule_to_masked_ledger(mask("leverantör").with_condition("nämnd", "Sosial"));

    assert_contains(&outcome.doubts(), "no row");
}

#[test]
fn a_new_filter_on_a_masked_column_reports_the_row_that_it_could_not_test() {
    let outcome = add_rule_to_masked_ledger(drop_rows("leverantör", "Provby Bygg AB"));

    assert_contains(&outcome.report.details[0].english, "could not be tested on 1 of the rows");
}

#[test]
fn an_unquoted_list_with_commas_drops_the_rows_of_both_readings() {
    let file = "ort;antal\nEkby, torget;1\nEkby;2\nAlvik;3\nBjörkö;4\n";

    for (parameter, list, kept_places) in [
        ("ort__in", "\"ekby, torget\",Alvik", &["Ekby", "Björkö"][..]),
        ("ort__in", "Ekby, torget,Alvik", &["Björkö"]),
        ("ort__notin", "\"Ekby, torget\",Alvik", &["Ekby, torget", "Alvik"]),
        ("ort__notin", "Ekby, torget,Alvik", &["Ekby", "Alvik"]),
    ] {
        let task = task_with_rules("f.csv", &[drop_rows(parameter, list)]);

        let table = redact_file(&task, file).table();

        assert_eq!(column_values(&table, "ort"), kept_places, "{parameter}={list}");
    }
}
