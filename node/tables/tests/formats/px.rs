//! PC-Axis: its syntax, and what its keywords say about the numbers.

use std::fmt::Write as _;

use dela_tables::Table;
use dela_tables::limits::{MANDATORY_NOTE_BYTES_MAX, NOTES_MAX};
use dela_tables::schema::{ColumnRole, Status, Summing};

use super::{count_refused_corruptions, read_single_table, remarks};
use crate::{
    NO_WARNINGS, assert_contains, column_kind, column_values, data_rows, header_and_rows,
    warning_codes, warning_messages,
};

const FOUR_CELLS_AS_ROWS: [&str; 5] =
    ["region|år|Antal", "Länet|2023|1", "Länet|2024|2", "Provby|2023|3", "Provby|2024|4"];

/// Returns a file of two regions in two years, with extra `keywords` and the `data` section.
fn px_file(keywords: &str, data: &str) -> String {
    format!(
        "CHARSET=\"ANSI\";\nCONTENTS=\"Antal\";\nUNITS=\"personer\";\n{keywords}\nSTUB=\"region\";\n\
         HEADING=\"år\";\nVALUES(\"region\")=\"Länet\",\"Provby\";\nCODES(\"region\")=\"99\",\"01\";\n\
         VALUES(\"år\")=\"2023\",\"2024\";\nDATA=\n{data}\n"
    )
}

/// Reads the file with extra `keywords` and the numbers 1 to 4.
fn table_with_keywords(keywords: &str) -> Table {
    read_single_table(px_file(keywords, "1 2\n3 4;"))
}

#[test]
fn irregular_statements_lose_no_keyword() {
    for keywords in [
        "NOTE=\"Första\";\n\"Andra\";",
        "NOTE=\"a=b; (c)\"\n\"DATA=\";",
        "NOTE(\"index (2020=100)\")=\"x\";",
        "NOTE[en]=\"First\";\n\"Second\";\nSTUB[en]=\"area\";",
        "TITLE=\"Semikolon saknas\"",
        "DECIMALS=0",
        "En rad utan nyckelord",
        "TIMEVAL(\"år\")=TLIST(A1, \"2023\"-\"2024\");",
    ] {
        let table = table_with_keywords(keywords);

        assert_eq!(header_and_rows(&table), FOUR_CELLS_AS_ROWS, "{keywords}");
        assert_eq!(table.warnings(), [], "{keywords}");
    }
}

#[test]
fn a_note_continues_after_a_stray_semicolon() {
    assert_eq!(
        remarks(&table_with_keywords("NOTE=\"Första\";\n\"Andra\";")),
        ["Note: Första Andra"]
    );
}

#[test]
fn the_name_of_a_variable_may_have_parentheses_and_an_equals_sign() {
    let named = read_single_table(px_file("", "1 2 3 4;").replace("region", "index (2020=100)"));

    assert_eq!(named.columns()[0].name(), "index (2020=100)");
    assert_eq!(named.rows(), 4);
}

#[test]
fn numbers_may_be_separated_in_several_ways() {
    for data in ["1;2;\n3;4;", "1,2,3,4", "1\t2\r\n3\t4 ;\nSlut"] {
        let table = read_single_table(px_file("", data));

        assert_eq!(header_and_rows(&table), FOUR_CELLS_AS_ROWS, "{data}");
        assert_eq!(table.warnings(), [], "{data}");
    }
}

#[test]
fn too_few_or_too_many_numbers_for_four_cells_get_a_warning() {
    for data in ["1 2 3;", "1;2;3;4;5;"] {
        assert_eq!(warning_codes(&read_single_table(px_file("", data))), ["cell-count"], "{data}");
    }
}

#[test]
fn numbers_after_an_unknown_key_are_not_given_to_another_value() {
    // No region has the code 77, and 01 is Provby.
    let table = read_single_table(px_file("KEYS(\"region\")=CODES;", "\"77\",1 2\n\"01\",3 4;"));

    assert_eq!(data_rows(&table), ["Provby|2023|3", "Provby|2024|4"]);
    assert_eq!(warning_codes(&table), ["cell-count"]);
}

#[test]
fn values_with_the_same_name_are_told_apart_by_their_codes() {
    let table = read_single_table(px_file("", "1 2 3 4;").replace("Länet", "Provby"));
    assert_eq!([0, 2].map(|row| table.columns()[0].value(row)), ["Provby (99)", "Provby (01)"]);
}

#[test]
fn an_open_ended_class_is_a_label_like_the_others() {
    let ages: Vec<String> = (0..100).map(|age| format!("\"{age}\"")).collect();
    let ages = ages.join(",");
    let data = "1 ".repeat(101);

    let table = read_single_table(format!(
        "CONTENTS=\"Antal\";STUB=\"ålder\";VALUES(\"ålder\")={ages},\"100+\";DATA={data};"
    ));

    assert_eq!(column_kind(&table, "ålder"), dela_tables::Kind::Text);
    assert_eq!(table.warnings(), []);
}

#[test]
fn the_stated_code_page_is_used() {
    let text = px_file("CODEPAGE=\"windows-1257\";", "1 2 3 4;").replace("Provby", "Rīga");
    let table = read_single_table(encoding_rs::WINDOWS_1257.encode(&text).0);

    assert_eq!(column_values(&table, "region")[2], "Rīga");
    assert_eq!(table.warnings(), []);
}

#[test]
fn a_file_declares_the_roles_of_its_columns() {
    let plain = table_with_keywords("");
    let roles: Vec<_> = plain.columns().iter().filter_map(|column| column.meaning().role).collect();
    assert_eq!(roles, [ColumnRole::Category, ColumnRole::Time, ColumnRole::Measure]);
    assert_eq!(plain.status(), Status::Declared);
}

#[test]
fn numbers_are_summed_within_periods_unless_the_file_forbids_it() {
    let summing =
        |keywords| table_with_keywords(keywords).column("Antal").unwrap().meaning().summing;

    assert_eq!(summing(""), Summing::WithinPeriods);
    assert_eq!(summing("AGGREGALLOWED=NO;"), Summing::Never);
}

#[test]
fn totals_follow_the_elimination_keyword() {
    // The regions are "Länet", with the code 99, and "Provby", with the code 01.
    for (keywords, never_added, totals) in [
        ("", true, &[][..]),
        (r#"ELIMINATION("region")=NO;"#, true, &[]),
        (r#"ELIMINATION("region")=YES;"#, false, &[]),
        (r#"ELIMINATION("region")=YES;HIERARCHIES("region")="99","99":"01";"#, true, &[]),
        (r#"ELIMINATION("region")=YES;CONTVARIABLE="region";"#, true, &[]),
        (r#"ELIMINATION("region")="Länet";"#, true, &["Länet"]),
        (r#"ELIMINATION("region")="99";"#, true, &["Länet"]),
    ] {
        let table = table_with_keywords(keywords);

        let meaning = table.column("region").unwrap().meaning();
        assert_eq!(meaning.never_added, never_added, "{keywords}");
        assert_eq!(meaning.totals, totals, "{keywords}");
    }
}

#[test]
fn years_are_time_only_by_their_name_or_by_timeval() {
    let role = |keywords: &str| {
        read_single_table(px_file(keywords, "1 2 3 4;").replace("år", "födelseår")).columns()[1]
            .meaning()
            .role
    };
    assert_eq!(role(""), Some(ColumnRole::Category));
    assert_eq!(role("TIMEVAL(\"år\")=TLIST(A1),\"2023\",\"2024\";"), Some(ColumnRole::Time));
}

#[test]
fn the_numbers_have_a_unit_only_if_all_contents_agree() {
    let first_in_tonnes = r#"CONTVARIABLE="region";UNITS("Länet")="ton";"#;
    for (second_unit, common_unit) in [("ton", Some("ton")), ("procent", None)] {
        let table =
            table_with_keywords(&format!(r#"{first_in_tonnes}UNITS("Provby")="{second_unit}";"#));

        assert_eq!(table.column("Antal").unwrap().unit(), common_unit);
        assert_eq!(table.column("region").unwrap().meaning().units["Provby"], second_unit);
    }

    let without_second_unit = table_with_keywords(first_in_tonnes);
    assert_eq!(without_second_unit.column("Antal").unwrap().unit(), None);
}

#[test]
fn mandatory_notes_are_whole_warnings_that_name_their_subject() {
    // A keyword that ends in X is a mandatory note. The others become remarks.
    let long = "Lång text. ".repeat(40);
    let table = table_with_keywords(&format!(
        "NOTEX=\"{long}\";NOTEX(\"år\")=\"Den 31 december.\";NOTE=\"Frivillig.\";\n\
         VALUENOTEX(\"region\",\"Länet\")=\"Summera#inte.\";\n\
         VALUENOTEX(\"region\",\"Provby\")=\"Summera#inte.\";\n\
         CELLNOTEX(\"*\",\"2024\")=\"Preliminärt.\";CELLNOTE(\"Provby\",\"2023\")=\"Rättat.\";"
    ));

    let expected = [
        &format!("Note: {}", long.trim()),
        "Note on år: Den 31 december.",
        "Note on region = Länet; region = Provby: Summera inte.",
        "Note on år = 2024: Preliminärt.",
    ];
    assert_eq!(warning_messages(&table), expected);
    assert_eq!(warning_codes(&table), ["mandatory-note"; 4]);
    assert_eq!(
        remarks(&table),
        ["Note: Frivillig.", "Note on region = Provby, år = 2023: Rättat."]
    );
}

/// Returns the warnings of a file with mandatory notes, each of which has its `<number>` and `text`.
fn warnings_of_numbered_notes(count: usize, text: &str) -> String {
    let mut keywords = String::new();
    for number in 0..count {
        writeln!(keywords, "NOTEX=\"<{number}>{text}\";").unwrap();
    }
    warning_messages(&table_with_keywords(&keywords)).join("\n")
}

#[test]
fn many_mandatory_notes_are_all_shown() {
    let warnings = warnings_of_numbered_notes(3 * NOTES_MAX, "");

    for number in 0..3 * NOTES_MAX {
        assert_contains(&warnings, &format!("<{number}>"));
    }
}

#[test]
fn mandatory_notes_beyond_the_size_limit_are_counted() {
    let warnings = warnings_of_numbered_notes(5, &"a".repeat(MANDATORY_NOTE_BYTES_MAX / 2));

    assert!(warnings.ends_with("…\nThe file has 3 more notes; download it to read them."));
}

#[test]
fn the_selection_from_a_pxweb_table_is_not_a_warning() {
    assert_eq!(
        warning_codes(&table_with_keywords("NOTEX(\"region\")=\"Region: alla 2\";")),
        NO_WARNINGS
    );
    let table = table_with_keywords("NOTEX(\"region\")=\"Region: alla 2#Ny indelning.\";");
    assert_eq!(warning_messages(&table), ["Note on region: Ny indelning."]);
}

#[test]
fn damage_never_causes_a_panic() {
    let file = px_file("KEYS(\"region\")=CODES;CELLNOTEX(\"*\",\"2024\")=\"x\";", "\"01\",3 4;");
    assert!(count_refused_corruptions(file.as_bytes()) > 0);
}
