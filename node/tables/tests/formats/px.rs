//! PC-Axis: its syntax, and what its keywords say about the numbers.

use std::fmt::Write as _;

use dela_tables::Table;
use dela_tables::limits::{MANDATORY_NOTE_BYTES_MAX, NOTES_MAX};
use dela_tables::schema::{ColumnRole, Status, Summing};

use super::{count_refusals, lines, remarks, table, warnings};
use crate::warning_codes;

const ROWS: [&str; 5] =
    ["region|år|Antal", "Länet|2023|1", "Länet|2024|2", "Provby|2023|3", "Provby|2024|4"];

/// Returns a file of two regions in two years, with extra `keywords` and the `data` section.
fn file(keywords: &str, data: &str) -> String {
    format!(
        "CHARSET=\"ANSI\";\nCONTENTS=\"Antal\";\nUNITS=\"personer\";\n{keywords}\nSTUB=\"region\";\n\
         HEADING=\"år\";\nVALUES(\"region\")=\"Länet\",\"Provby\";\nCODES(\"region\")=\"99\",\"01\";\n\
         VALUES(\"år\")=\"2023\",\"2024\";\nDATA=\n{data}\n"
    )
}

/// Reads the file with extra `keywords` and the numbers 1 to 4.
fn with(keywords: &str) -> Table {
    table(file(keywords, "1 2\n3 4;"))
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
        let table = with(keywords);
        assert_eq!(
            (lines(&table), warning_codes(&table)),
            (ROWS.map(String::from).into(), vec![]),
            "{keywords}"
        );
    }

    assert_eq!(remarks(&with("NOTE=\"Första\";\n\"Andra\";")), ["Note: Första Andra"]);
    let named = table(file("", "1 2 3 4;").replace("region", "index (2020=100)"));
    assert_eq!((named.columns()[0].name(), named.rows()), ("index (2020=100)", 4));
}

#[test]
fn numbers_may_be_separated_in_several_ways() {
    for data in ["1;2;\n3;4;", "1,2,3,4", "1\t2\r\n3\t4 ;\nSlut"] {
        let table = table(file("", data));
        assert_eq!(
            (lines(&table), warning_codes(&table)),
            (ROWS.map(String::from).into(), vec![]),
            "{data}"
        );
    }

    // The file has four cells, so these are too few and too many.
    for data in ["1 2 3;", "1;2;3;4;5;"] {
        assert_eq!(warning_codes(&table(file("", data))), ["cell-count"], "{data}");
    }
}

#[test]
fn numbers_after_an_unknown_key_are_not_given_to_another_value() {
    let table = table(file("KEYS(\"region\")=CODES;", "\"77\",1 2\n\"01\",3 4;"));
    assert_eq!(
        (&lines(&table)[1..], warning_codes(&table)),
        (&ROWS.map(String::from)[3..], vec!["cell-count"])
    );
}

#[test]
fn values_with_the_same_name_are_told_apart_by_their_codes() {
    let table = table(file("", "1 2 3 4;").replace("Länet", "Provby"));
    assert_eq!([0, 2].map(|row| table.columns()[0].value(row)), ["Provby (99)", "Provby (01)"]);
}

#[test]
fn an_open_ended_class_is_a_label_like_the_others() {
    let ages: Vec<String> = (0..100).map(|age| format!("\"{age}\"")).collect();
    let ages = ages.join(",");
    let data = "1 ".repeat(101);
    let table = table(format!(
        "CONTENTS=\"Antal\";STUB=\"ålder\";VALUES(\"ålder\")={ages},\"100+\";DATA={data};"
    ));
    assert_eq!(
        (table.columns()[0].kind(), warning_codes(&table)),
        (dela_tables::Kind::Text, vec![])
    );
}

#[test]
fn the_stated_code_page_is_used() {
    let text = file("CODEPAGE=\"windows-1257\";", "1 2 3 4;").replace("Provby", "Rīga");
    let table = table(encoding_rs::WINDOWS_1257.encode(&text).0);
    assert_eq!((table.columns()[0].value(2), warning_codes(&table)), ("Rīga", vec![]));
}

#[test]
fn roles_and_sums_follow_the_keywords() {
    let plain = with("");
    let roles: Vec<_> = plain.columns().iter().filter_map(|column| column.meaning().role).collect();
    assert_eq!(roles, [ColumnRole::Category, ColumnRole::Time, ColumnRole::Measure]);
    assert_eq!(plain.status(), Status::Declared);
    assert_eq!(plain.columns()[2].meaning().summing, Summing::WithinPeriods);
    assert_eq!(with("AGGREGALLOWED=NO;").columns()[2].meaning().summing, Summing::Never);
}

#[test]
fn totals_follow_the_elimination_keyword() {
    for (keywords, never_added, totals) in [
        ("", true, &[][..]),
        ("ELIMINATION(\"region\")=NO;", true, &[]),
        ("ELIMINATION(\"region\")=YES;", false, &[]),
        ("ELIMINATION(\"region\")=YES;HIERARCHIES(\"region\")=\"99\",\"99\":\"01\";", true, &[]),
        ("ELIMINATION(\"region\")=YES;CONTVARIABLE=\"region\";", true, &[]),
        ("ELIMINATION(\"region\")=\"Länet\";", true, &["Länet"]),
        ("ELIMINATION(\"region\")=\"99\";", true, &["Länet"]),
    ] {
        let table = with(keywords);
        let meaning = table.columns()[0].meaning();
        assert_eq!(meaning.never_added, never_added, "{keywords}");
        assert_eq!(meaning.totals, totals, "{keywords}");
    }
}

#[test]
fn years_are_time_only_by_their_name_or_by_timeval() {
    let role = |keywords: &str| {
        table(file(keywords, "1 2 3 4;").replace("år", "födelseår")).columns()[1].meaning().role
    };
    assert_eq!(role(""), Some(ColumnRole::Category));
    assert_eq!(role("TIMEVAL(\"år\")=TLIST(A1),\"2023\",\"2024\";"), Some(ColumnRole::Time));
}

#[test]
fn the_numbers_have_a_unit_only_if_all_contents_agree() {
    let contents = "CONTVARIABLE=\"region\";UNITS(\"Länet\")=\"ton\";";
    for (second, unit) in [("ton", Some("ton")), ("procent", None)] {
        let table = with(&format!("{contents}UNITS(\"Provby\")=\"{second}\";"));
        assert_eq!(table.columns()[2].unit(), unit);
        assert_eq!(table.columns()[0].meaning().units["Provby"], second);
    }
    assert_eq!(with(contents).columns()[2].unit(), None);
}

#[test]
fn mandatory_notes_are_whole_warnings_that_name_their_subject() {
    let long = "Lång text. ".repeat(40);
    let table = with(&format!(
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
    assert_eq!(
        (warnings(&table), warning_codes(&table)),
        (expected.into(), vec!["mandatory-note"; 4])
    );
    assert_eq!(
        remarks(&table),
        ["Note: Frivillig.", "Note on region = Provby, år = 2023: Rättat."]
    );
}

#[test]
fn many_mandatory_notes_are_merged_and_too_many_are_counted() {
    let notes = |count: usize, text: &str| {
        let mut keywords = String::new();
        for number in 0..count {
            writeln!(keywords, "NOTEX=\"<{number}>{text}\";").unwrap();
        }
        warnings(&with(&keywords)).join("\n")
    };
    let shown = notes(3 * NOTES_MAX, "");
    assert!((0..3 * NOTES_MAX).all(|number| shown.contains(&format!("<{number}>"))), "{shown}");

    let shown = notes(5, &"a".repeat(MANDATORY_NOTE_BYTES_MAX / 2));
    assert!(shown.ends_with("…\nThe file has 3 more notes; download it to read them."));
}

#[test]
fn the_selection_from_a_pxweb_table_is_not_a_warning() {
    assert_eq!(warning_codes(&with("NOTEX(\"region\")=\"Region: alla 2\";")), [""; 0]);
    let table = with("NOTEX(\"region\")=\"Region: alla 2#Ny indelning.\";");
    assert_eq!(warnings(&table), ["Note on region: Ny indelning."]);
}

#[test]
fn damage_never_causes_a_panic() {
    let file = file("KEYS(\"region\")=CODES;CELLNOTEX(\"*\",\"2024\")=\"x\";", "\"01\",3 4;");
    assert!(count_refusals(file.as_bytes(), <[u8]>::to_vec) > 0);
}
