//! Tests of headers, units, notes and encodings, as inferred and as stated by a dialect.

use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{Column, Table};
use encoding_rs::{Encoding, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1257};

use crate::workbooks::xlsx_with_sheet;
use crate::{
    assert_contains, column_values, header_and_rows, read_table, read_with_schema,
    title_header_and_rows, warning_messages,
};

/// The codes of the warnings about layout, syntax and encoding.
const LAYOUT_WARNING_CODES: &str = "header-missing header-guessed units-guessed footer-guessed rows-skipped \
    another-table total-row numbers-split rows-uneven quote-unclosed quotes-irregular \
    delimiter-guessed encoding-guessed encoding-mixed schema-misfit";

pub(crate) fn layout_warnings(table: &Table) -> String {
    let codes = table.warnings().iter().map(|warning| warning.code.as_str());
    codes
        .filter(|code| LAYOUT_WARNING_CODES.split(' ').any(|known| known == *code))
        .collect::<Vec<_>>()
        .join(" ")
}

/// Returns the column names and rows on one line.
fn header_and_rows_on_one_line(table: &Table) -> String {
    header_and_rows(table).join(" / ")
}

fn all_warning_text(table: &Table) -> String {
    warning_messages(table).concat()
}

fn read_with_dialect(file: impl AsRef<[u8]>, dialect: &str) -> Table {
    let mut schema = TableSchema::default();
    schema.dialect = serde_json::from_str(dialect).unwrap();
    read_with_schema(file.as_ref(), schema)
}

/// Checks the cells and layout warnings of a file, and that its own schema gives the same table.
#[track_caller]
fn assert_read_with_warning(file: &str, cells: &str, warning: &str) {
    let table = read_table(file);
    assert_eq!(header_and_rows_on_one_line(&table), cells, "{file:?}");
    assert_eq!(layout_warnings(&table), warning, "{file:?}");

    let again = read_with_schema(file, table.schema());
    assert_eq!(title_header_and_rows(&again), title_header_and_rows(&table), "{file:?}");
    assert_eq!(again.schema().dialect, table.schema().dialect, "{file:?}");
    assert!(!layout_warnings(&again).contains("guessed"), "{file:?}");
    assert!(!layout_warnings(&again).contains("misfit"), "{file:?}");
}

/// Checks the cells of a file, and that it has no warning about its layout.
#[track_caller]
fn assert_read_as(file: &str, cells: &str) {
    assert_read_with_warning(file, cells, "");
}

/// Checks the cells and layout warnings of `REPORT`, as it is read by a dialect in JSON.
#[track_caller]
fn assert_report_read_as(dialect: &str, cells: &str, warnings: &str) {
    let table = read_with_dialect(REPORT, dialect);
    assert_eq!(header_and_rows_on_one_line(&table), cells, "{dialect}");
    assert_eq!(layout_warnings(&table), warnings, "{dialect}");
}

const NO_LAYOUT_WARNING: &str = "";

#[test]
fn periods_and_ages_can_name_columns() {
    for (file, cells) in [
        ("Folkmängd\n\nregion;2024\nA;470\nB;350\n", "region|2024 / A|470 / B|350"),
        ("Skola;2024M01\nA;4\nB;3\n", "Skola|2024M01 / A|4 / B|3"),
        ("Skola;2024K1;2024K2\nA;4;5\n", "Skola|2024K1|2024K2 / A|4|5"),
        ("Skola;202401;202402\nA;4;5\n", "Skola|202401|202402 / A|4|5"),
        ("Bad;2024-06-01;2024-06-08\nA;ja;nej\n", "Bad|2024-06-01|2024-06-08 / A|ja|nej"),
        ("Skola;2024;2020;2010\nA;4;5;6\n", "Skola|2024|2020|2010 / A|4|5|6"),
        ("Kommun;0;1;2\nA;40;57;61\n", "Kommun|0|1|2 / A|40|57|61"),
    ] {
        assert_read_as(file, cells);
    }
}

#[test]
fn a_single_year_or_a_row_of_codes_is_only_guessed_to_be_a_header() {
    for (file, cells) in [
        ("Skola;2024\nA;470\nB;350\n", "Skola|2024 / A|470 / B|350"),
        ("330;8002;88002\n1;5.5;1\n2;5.6;1\n", "330|8002|88002 / 1|5.5|1 / 2|5.6|1"),
    ] {
        assert_read_with_warning(file, cells, "header-guessed");
    }
}

#[test]
fn a_first_row_of_data_is_no_header() {
    for (file, rows) in [
        ("A;2023\nB;2024\n", "A|2023 / B|2024"),
        ("1;2\n3;4\n", "1|2 / 3|4"),
        ("1780;A\n0114;B\n", "1780|A / 0114|B"),
        ("A;..\nB;5\n", "A|.. / B|5"),
        ("A;X101\nB;X102\nC;Y300\n", "A|X101 / B|X102 / C|Y300"),
    ] {
        assert_read_with_warning(file, &format!("column_1|column_2 / {rows}"), "header-missing");
    }
}

#[test]
fn a_hash_can_begin_a_header_or_a_row() {
    assert_read_as("#;Namn;Kr\n1;Ek;12,5\n2;Al;7\n", "#|Namn|Kr / 1|Ek|12,5 / 2|Al|7");
    assert_read_as("# Uttag\n\n#,Namn\n1,\"Ek, A\"\n", "#|Namn / 1|Ek, A");
    assert_read_as("#;Namn\n#1;Ek\n#2;Al\n", "#|Namn / #1|Ek / #2|Al");
    assert_read_as("# x,y\n1,5\n2,7\n", "# x|y / 1|5 / 2|7");
}

#[test]
fn a_hash_can_begin_a_comment_above_the_header() {
    assert_read_as("# Uttag, maj\nx,y\n1,5\n", "x|y / 1|5");
    assert_read_as("# Uttag;;\nx;y;z\n1;5;6\n", "x|y|z / 1|5|6");
    assert_read_with_warning("# a,b\nEk,Norr\nAl,Syd\n", "Ek|Norr / Al|Syd", "header-guessed");
}

#[test]
fn facts_with_colons_above_the_table_are_no_header() {
    assert_read_as(
        "Rapport:;Vatten\nAntal:;2\nBad;Djup;Temp\nA;2;18\nB;3;19\n",
        "Bad|Djup|Temp / A|2|18 / B|3|19",
    );
}

#[test]
fn other_facts_above_the_table_are_skipped_with_a_warning() {
    for (facts, table, cells) in [
        (
            "Rapport;Bad\nUttag;2024-09-01\n\n",
            "Bad;Djup;Temp\nA;2;18\nB;3;19\n",
            "Bad|Djup|Temp / A|2|18 / B|3|19",
        ),
        (
            "Rapport;Vatten;\nUttag;maj;\n",
            "Bad;Djup;Temp\nA;2;18\nB;3;19\n",
            "Bad|Djup|Temp / A|2|18 / B|3|19",
        ),
        ("Rapport;Vatten\nAv;Provby\n\n", "Bad;Temp\nA;18\n", "Bad|Temp / A|18"),
    ] {
        assert_read_with_warning(&format!("{facts}{table}"), cells, "header-guessed");
    }
}

#[test]
fn one_fact_directly_above_a_table_of_its_width_is_guessed_to_be_the_header() {
    let file = "Rapport;Vatten\nBad;Temp\nA;18\nB;19\n";

    assert_read_with_warning(file, "Rapport|Vatten / Bad|Temp / A|18 / B|19", "header-guessed");
}

#[test]
fn a_guessed_header_has_a_warning_that_names_the_other_candidate() {
    let table = read_table("Rapport;Bad\nUttag;maj\n\nBad;Djup;Temp\nA;2;18\n");

    assert_contains(&all_warning_text(&table), "Row 4 was read as column names, but row 2");
}

#[test]
fn group_names_cover_only_their_columns() {
    assert_read_as(
        ";K;;M;;\nOrt;Antal;Andel;Antal;Andel;Totalt\nA;1;50;1;50;2\n",
        "Ort|K Antal|K Andel|M Antal|M Andel|Totalt / A|1|50|1|50|2",
    );
}

#[test]
fn group_names_are_joined_with_the_years_below_them() {
    assert_read_as(
        "Ort;K;;M;\n;2023;2024;2023;2024\nA;1;2;3;4\n",
        "Ort|K 2023|K 2024|M 2023|M 2024 / A|1|2|3|4",
    );
}

#[test]
fn three_levels_of_headings_are_joined() {
    assert_read_as(
        ";2023;;;;2024;;;\n;K;;M;;K;;M;\nOrt;a;b;a;b;a;b;a;b\nA;1;2;3;4;5;6;7;9\n",
        "Ort|2023 K a|2023 K b|2023 M a|2023 M b|2024 K a|2024 K b|2024 M a|2024 M b / \
             A|1|2|3|4|5|6|7|9",
    );
}

#[test]
fn only_the_lowest_names_are_kept_from_a_header_of_four_rows() {
    assert_read_with_warning(
        ";;län;län;län\n;;A;B;C\n;;Norr;Syd;Väst\nNr;Post;;;\n1;Skatt;5;6;9\n2;Avgift;7;8;3\n",
        "Nr|Post|Norr|Syd|Väst / 1|Skatt|5|6|9 / 2|Avgift|7|8|3",
        "header-guessed",
    );
}

#[test]
fn a_section_title_below_the_header_stays_a_row() {
    assert_read_as(
        ";2023;2024\nSkolor;;\nA;1;2\nB;3;4\n",
        "column_1|2023|2024 / Skolor|| / A|1|2 / B|3|4",
    );
}

#[test]
fn text_or_a_dash_in_the_first_row_of_data_is_no_unit() {
    assert_read_as(
        "Åk;Elever\nF;färre än 4\n1;25\n2;26\n",
        "Åk|Elever / F|färre än 4 / 1|25 / 2|26",
    );
    assert_read_with_warning(
        "Åk;Elever\nF;få\n1;25\n2;26\n",
        "Åk|Elever / F|få / 1|25 / 2|26",
        "header-guessed",
    );
    assert_read_as("Bad;Temp\nA;-\nB;18\n", "Bad|Temp / A|- / B|18");
}

#[test]
fn a_row_of_units_below_the_header_is_no_data() {
    assert_read_with_warning("Bad;Temp\n-;-\nA;18\n", "Bad|Temp / A|18", "units-guessed");
    assert_read_with_warning("Bad;Temp\n;°C\nA;18\n", "Bad|Temp / A|18", "units-guessed");
    assert_read_with_warning("Bad;Last\nEnhet;famnar\nA;18\n", "Bad|Last / A|18", "units-guessed");
}

#[test]
fn a_row_of_units_gives_the_columns_their_units() {
    let table = read_table("Bad;pH;Halt\n-;-;mg/l\nA;7;2\n");

    let units: Vec<_> = table.columns().iter().map(Column::unit).collect();
    assert_eq!(units, [None, None, Some("mg/l")]);
    assert_eq!(table.schema().dialect.unit_row, Some(2));
}

#[test]
fn notes_below_the_table_are_no_rows() {
    let table = "Ort;K;M\nA;1;2\nB;3;4\n";
    let cells = "Ort|K|M / A|1|2 / B|3|4";
    let many_notes =
        "\nUppgifterna avser hela året.\n\nSenaste uppdatering:\n20250221 08:00\nKälla:\nX\n";

    for notes in [
        many_notes,
        "\n*****\nFotnoter\n1.;Bara vuxna.\n\nUrval:;Alla\n",
        "Källa:;Provby\n",
        "1) Preliminärt\n",
    ] {
        assert_read_as(&format!("{table}{notes}"), cells);
    }
    assert_read_as(&format!("{table}{many_notes}").replace(';', ","), cells);
    assert_read_with_warning(&format!("{table}\nProvby\n"), cells, "footer-guessed");
}

#[test]
fn last_lines_that_may_be_data_are_kept_as_rows() {
    for (last_lines, extra_rows, warning) in [
        ("C;;\n", "C||", NO_LAYOUT_WARNING),
        ("\nC;5;6\n", "C|5|6", NO_LAYOUT_WARNING),
        ("Uttag ur registret;;\n", "Uttag ur registret||", "footer-guessed"),
        ("Summa;4;6\n", "Summa|4|6", "total-row"),
        ("\nSkolor\nNamn;X;Y\nC;5;6\n", "Skolor|| / Namn|X|Y / C|5|6", "another-table"),
        ("C;5", "C|5|", "rows-uneven"),
    ] {
        let file = format!("Ort;K;M\nA;1;2\nB;3;4\n{last_lines}");

        assert_read_with_warning(
            &file,
            &format!("Ort|K|M / A|1|2 / B|3|4 / {extra_rows}"),
            warning,
        );
    }
}

#[test]
fn backslashes_escape_quotation_marks_unless_they_end_a_path() {
    assert_read_as("\"a\";\"b\"\n\"5\\\";x\";\"1\"\n\"y\";\"2\"\n", "a|b / 5\";x|1 / y|2");
    assert_read_as("a,b\n\"x \\\"y\\\" \\\\\",1\n", "a|b / x \"y\" \\|1");
    assert_read_as("a,b\n\"C:\\x\\\",1\n\"y\",2\n", "a|b / C:\\x\\|1 / y|2");
}

#[test]
fn null_padding_is_not_part_of_values() {
    assert_read_as("a\0;b\n\"x\"\0\0;1\0\ny\0 ;2\n\0\0\0\0", "a|b / x|1 / y|2");
    assert_read_as("a\nx\0\0\ny\0\0\n", "a / x / y");
}

#[test]
fn decomposed_letters_are_composed() {
    assert_read_as("A\u{30a}r;Ort\n1;O\u{308}n\n", "År|Ort / 1|Ön");

    let json = read_table("[{\"a\":\"A\u{30a}sa\"}]");
    assert_eq!(header_and_rows_on_one_line(&json), "a / Åsa");
}

#[test]
fn a_space_after_every_comma_is_not_part_of_values() {
    assert_read_as("a, b, c\nx, , 1\ny, z, 2\n", "a|b|c / x||1 / y|z|2");
    assert_read_as(
        "a, b, c\nx, 980.25,\"Alger, lite\"\ny, 2, z\n",
        "a|b|c / x|980.25|Alger, lite / y|2|z",
    );
}

#[test]
fn a_space_after_only_one_comma_is_kept() {
    assert_read_as("a,\"b\"\nx, y\nz,\"w\"\n", "a|b / x| y / z|w");
    assert_read_as("a,b\nx, y\nz,w\n", "a|b / x| y / z|w");
}

#[test]
fn a_row_that_is_longer_than_the_header_gets_a_warning() {
    assert_read_with_warning(
        "a,b\nÅ,18,5\nÖ,19\n",
        "a|b|column_3 / Å|18|5 / Ö|19|",
        "numbers-split",
    );
    assert_read_with_warning("a,b\nx,y,1\nz,2\n", "a|b|column_3 / x|y|1 / z|2|", "rows-uneven");
}

#[test]
fn a_doubtful_delimiter_gets_a_warning() {
    assert_read_with_warning("a,b,c;d\nx,y,z;1\n", "a,b,c|d / x,y,z|1", "delimiter-guessed");
    assert_read_with_warning("a^b\nx^1\ny^2\n", "a^b / x^1 / y^2", "delimiter-guessed");
}

/// Checks that a cell survives an encoding, and that the file's schema settles any doubt about it.
#[track_caller]
fn assert_encoding_is_found(encoding: &'static Encoding, text: &str, warning: &str) {
    let csv = format!("Text;Antal\n{text};1\n");
    let file = encoding.encode(&csv).0;

    let table = read_table(&file);
    assert_eq!(column_values(&table, "Text"), [text]);
    assert_eq!(layout_warnings(&table), warning, "{text}");
    assert_eq!(table.schema().dialect.encoding, Some(encoding.name().to_lowercase()));

    let again = read_with_schema(&file, table.schema());
    assert_eq!(header_and_rows(&again), header_and_rows(&table));
    assert_eq!(layout_warnings(&again), NO_LAYOUT_WARNING);
}

#[test]
fn western_european_text_is_read_without_a_warning() {
    for text in [
        "Växjö, Åmål",
        "”Provby” – 5 m³ à 3 €, Åmål, Tjörn",
        "”Provby” och ”Exempelby”",
        "Muñoz från Växjö, Søren",
        "José i Malmö, São Paulo och Gävle",
        "Põhja Pärnu",
    ] {
        assert_encoding_is_found(WINDOWS_1252, text, NO_LAYOUT_WARNING);
    }
}

#[test]
fn other_legacy_encodings_are_guessed_with_a_warning() {
    for (encoding, text) in [
        (WINDOWS_1257, "Põhja Pärnu, Jõgeva, Võru, Puškini"),
        (WINDOWS_1257, "Rīga, Šķēde"),
        (WINDOWS_1250, "Łódź, Wrocław, Gdańsk"),
        (WINDOWS_1251, "Население города по районам"),
        (SHIFT_JIS, "これは日本語のテキストです"),
    ] {
        assert_encoding_is_found(encoding, text, "encoding-guessed");
    }
}

#[test]
fn a_doubtful_encoding_has_a_warning_that_shows_both_readings() {
    // The byte 0xEE is "î" in Windows-1252 and "ī" in Windows-1257.
    let warning = all_warning_text(&read_table(b"Ort;Antal\nR\xeega;1\n"));

    assert_contains(&warning, "Rîga");
    assert_contains(&warning, "Rīga");
}

#[test]
fn swedish_capitals_in_a_dos_code_page_are_read_without_a_warning() {
    let table = read_table(b"Ort;Antal\nV\x8eXJ\x99;1\nLULE\x8f;2\n");

    assert_eq!(header_and_rows_on_one_line(&table), "Ort|Antal / VÄXJÖ|1 / LULEÅ|2");
    assert_eq!(layout_warnings(&table), NO_LAYOUT_WARNING);
}

#[test]
fn a_stated_encoding_is_used_unless_the_file_has_another() {
    for (file, stated_encoding, used_encoding, value) in [
        (&b"a\nR\xeega\n"[..], "windows-1257", "windows-1257", "Rīga"),
        (b"a\nMalm\x94\n", "cp850", "ibm850", "Malmö"),
        (b"a\nx\n", "latin1", "windows-1252", "x"),
        (b"a\nMalm\xc3\xb6\n", "windows-1252", "utf-8", "Malmö"),
        (b"\xff\xfea\0\n\0\xf6\0", "windows-1252", "utf-16le", "ö"),
        (b"a\nMalm\xf6\n", "utf-8", "windows-1252", "Malmö"),
    ] {
        let table = read_with_dialect(file, &format!(r#"{{"encoding":"{stated_encoding}"}}"#));

        assert_eq!(table.schema().dialect.encoding.as_deref(), Some(used_encoding));
        assert_eq!(table.columns()[0].value(0), value);
        assert_eq!(layout_warnings(&table), NO_LAYOUT_WARNING, "{stated_encoding}");
    }
}

#[test]
fn an_unknown_stated_encoding_is_a_misfit() {
    let table = read_with_dialect("a\nx\n", r#"{"encoding":"runic"}"#);

    assert_eq!(table.schema().dialect.encoding.as_deref(), Some("utf-8"));
    assert_eq!(table.columns()[0].value(0), "x");
    assert_eq!(layout_warnings(&table), "schema-misfit");
}

/// Row 1 is `sep=`, 2 a comment, 4 a title of two lines, 5 the header, 6 the units, 8 and 9 the data,
/// and 11 the source. The others are empty.
const REPORT: &str = "sep=;\r\n# a;b\r\n\r\n\"Bad\r\n2024\"\r\nOrt;Temp\r\n;°C\r\n\r\nA;18\r\nB;19\r\n\r\nKälla: X\r\n";

#[test]
fn the_dialect_and_the_head_number_rows_as_a_spreadsheet_does() {
    // The rows of `REPORT` are: 1 `sep=`, 2 a comment, 4 a title of two lines, 5 the header, 6 the
    // units, 8 and 9 the data, and 11 the source. The others are empty.
    let table = read_table(REPORT);

    let expected = r#"{"encoding":"utf-8","delimiter":";","backslash_escapes":false,
        "header_rows":[5],"unit_row":6,"first_row":8,"footer_rows":1}"#;
    assert_eq!(table.schema().dialect, serde_json::from_str::<Dialect>(expected).unwrap());

    let numbers: Vec<usize> = table.head().iter().map(|row| row.number).collect();
    assert_eq!(numbers, [1, 2, 4, 5, 6, 8, 9, 11]);
    assert_eq!(table.head()[1].cells, ["# a", "b"]);
}

#[test]
fn the_head_has_at_most_70_rows_26_columns_and_60_characters_a_cell() {
    let wide_row = vec!["å".repeat(100); 30].join(";") + "\n";
    let table = read_table(&wide_row.repeat(100));

    assert_eq!(table.head().len(), 70);
    assert_eq!(table.head()[0].cells.len(), 26);
    assert_eq!(table.head()[0].cells[0], "å".repeat(60));
}

#[test]
fn stated_rows_are_used() {
    // In the report, row 2 is "# a;b", 5 is "Ort;Temp", 6 is ";°C", and 8 and 9 are the data.
    for (dialect, cells) in [
        (r#"{"header_rows":[5],"unit_row":6}"#, "Ort|Temp / A|18 / B|19"),
        (r#"{"unit_row":6}"#, "Ort|Temp / A|18 / B|19"),
        (r#"{"header_rows":[5],"first_row":7}"#, "Ort|Temp / A|18 / B|19"),
        (r#"{"header_rows":[5]}"#, "Ort|Temp / |°C / A|18 / B|19"),
        (r#"{"first_row":6}"#, "Ort|Temp / |°C / A|18 / B|19"),
        (r#"{"header_rows":[6,5]}"#, "Ort|Temp °C / A|18 / B|19"),
        (r#"{"header_rows":[2],"first_row":8}"#, "# a|b / A|18 / B|19"),
        (r#"{"header_rows":[],"first_row":8}"#, "column_1|column_2 / A|18 / B|19"),
    ] {
        assert_report_read_as(dialect, cells, NO_LAYOUT_WARNING);
    }
}

#[test]
fn a_note_is_read_as_a_row_if_the_dialect_states_that_there_is_no_footer() {
    let dialect = r#"{"unit_row":6,"footer_rows":0}"#;
    let cells = "Ort|Temp / A|18 / B|19 / Källa: X|";

    assert_report_read_as(dialect, cells, "rows-uneven footer-guessed");
}

#[test]
fn a_dialect_that_skips_a_row_of_data_gets_a_warning() {
    // In the report, row 8 is "A;18" and row 9 is "B;19". One note follows them.
    for (dialect, cells) in [
        (r#"{"unit_row":6,"footer_rows":2}"#, "Ort|Temp / A|18"),
        (r#"{"header_rows":[5],"first_row":9}"#, "Ort|Temp / B|19"),
        (r#"{"header_rows":[5],"unit_row":8}"#, "Ort|Temp / B|19"),
    ] {
        assert_report_read_as(dialect, cells, "rows-skipped");
    }
}

#[test]
fn a_stated_header_row_that_is_empty_or_absent_is_a_misfit() {
    for dialect in [r#"{"header_rows":[99]}"#, r#"{"header_rows":[3]}"#, r#"{"header_rows":[0]}"#] {
        assert_report_read_as(dialect, "Ort|Temp / A|18 / B|19", "schema-misfit units-guessed");
    }
}

#[test]
fn an_impossible_part_of_a_dialect_is_ignored_as_a_misfit() {
    // The report has semicolons and 11 rows, with the header in row 5 and the units in row 6.
    for dialect in [
        r#"{"header_rows":[5],"unit_row":6,"first_row":2}"#,
        r#"{"unit_row":6,"first_row":18446744073709551615}"#,
        r#"{"unit_row":6,"footer_rows":50}"#,
        r#"{"unit_row":6,"delimiter":"|"}"#,
        r#"{"unit_row":6,"delimiter":"\""}"#,
    ] {
        assert_report_read_as(dialect, "Ort|Temp / A|18 / B|19", "schema-misfit");
    }
}

#[test]
fn a_stated_first_row_may_look_like_a_comment() {
    let table = read_with_dialect("//a;1\nb;2\n", r#"{"header_rows":[],"first_row":1}"#);
    assert_eq!(header_and_rows_on_one_line(&table), "column_1|column_2 / //a|1 / b|2");
}

#[test]
fn a_stated_footer_row_is_left_out_without_a_warning() {
    let table = read_with_dialect("a;b\nx;1\ny;2\nSumma;3\n", r#"{"footer_rows":1}"#);

    assert_eq!(header_and_rows_on_one_line(&table), "a|b / x|1 / y|2");
    assert_eq!(layout_warnings(&table), NO_LAYOUT_WARNING);
}

#[test]
fn a_stated_syntax_is_used() {
    for (file, dialect, expected) in [
        ("a¦b\nx°¦1\n", r#"{"delimiter":"¦"}"#, "a|b / x°|1"),
        ("a b\n\"x y\" 1\n", r#"{"delimiter":" "}"#, "a|b / x y|1"),
        ("a;b\nx;1\n", r#"{"delimiter":"\u0000"}"#, "a;b / x;1"),
        ("a;b,c\nx;y,1\n", r#"{"delimiter":","}"#, "a;b|c / x;y|1"),
        ("a;b\nx\\;\\\\;1\n", r#"{"backslash_escapes":true}"#, "a|b / x;\\|1"),
        ("a;b\n\"x\\\\\";1\n", r#"{"backslash_escapes":false}"#, "a|b / x\\\\|1"),
    ] {
        let table = read_with_dialect(file, dialect);

        assert_eq!(header_and_rows_on_one_line(&table), expected, "{dialect}");
        assert_eq!(layout_warnings(&table), NO_LAYOUT_WARNING, "{dialect}");
    }
}

/// Returns a workbook with the pairs `10 20`, `11 25` and `12 27`.
fn sheet_with_numbers_in_rows_3_4_and_9() -> Vec<u8> {
    let row = |(number, first, second): (usize, u32, u32)| {
        format!(r#"<row r="{number}"><c><v>{first}</v></c><c><v>{second}</v></c></row>"#)
    };
    let rows = [(3, 10, 20), (4, 11, 25), (9, 12, 27)].map(row).concat();
    xlsx_with_sheet(format!("<worksheet><sheetData>{rows}</sheetData></worksheet>").as_bytes())
}

#[test]
fn the_rows_of_a_sheet_keep_their_numbers() {
    let table = read_table(&sheet_with_numbers_in_rows_3_4_and_9());

    let row_numbers: Vec<usize> = table.head().iter().map(|row| row.number).collect();
    assert_eq!(row_numbers, [3, 4, 9]);
    assert_contains(&all_warning_text(&table), "Row 3 was read as the first row of data");
}

#[test]
fn a_stated_header_row_applies_to_a_sheet() {
    let file = sheet_with_numbers_in_rows_3_4_and_9();
    let mut schema = read_table(&file).schema();
    schema.columns.clear();
    schema.dialect.header_rows = Some(vec![3]);
    schema.dialect.first_row = None;

    let table = read_with_schema(&file, schema);

    assert_eq!(header_and_rows_on_one_line(&table), "10|20 / 11|25 / 12|27");
    assert_eq!(layout_warnings(&table), NO_LAYOUT_WARNING);
}

#[test]
fn a_row_of_only_dashes_below_the_header_is_read_as_units() {
    for dashes in [",,-,-", "-,-,-,-"] {
        let file = format!("Bad,Län,Prov,Djup\n{dashes}\nA,X,1,2\nB,Y,3,4\n");

        assert_read_with_warning(&file, "Bad|Län|Prov|Djup / A|X|1|2 / B|Y|3|4", "units-guessed");
    }
}

#[test]
fn a_code_fence_around_pasted_text_is_no_part_of_the_table() {
    assert_read_as("```csv\nBad,Prov\nA,1\nB,3\n```\n", "Bad|Prov / A|1 / B|3");
    assert_read_as("```\r\nBad;Prov\r\nA;1\r\nB;3\r\n```", "Bad|Prov / A|1 / B|3");
    assert_read_as("```json\n[{\"Bad\":\"A\",\"Prov\":1}]\n```\n", "Bad|Prov / A|1");
}

#[test]
fn a_stated_footer_does_not_silently_take_a_row_with_an_empty_cell() {
    let file = b"Namn;Adress;Typ;Not\nA;Gata 1;Hav;Kiosk\nB;Gata 2;Hav;Torn\nC;Gata 3;Hav;\n";

    let table = read_with_dialect(file, r#"{"header_rows":[1],"footer_rows":1}"#);

    assert_eq!(table.warnings()[0].code, "rows-skipped");
}
