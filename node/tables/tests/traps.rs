//! Tests with small files that each have one quirk found in real files.

use std::fmt::Write as _;

use dela_tables::{Hint, Kind, check_privacy, findings, read};

use crate::privacy::gzip;
use crate::{
    NO_WARNINGS, assert_contains, assert_has_note, assert_single_message, column_kinds, read_error,
    read_table, read_tables, title_header_and_rows,
};

/// A quirk, the file, the expected title, columns and rows (one per line), and a word from the
/// expected note, if any.
type Trap = (&'static str, &'static [u8], &'static [&'static str], &'static str);

const TRAPS: [Trap; 58] = [
    ("plain", b"a,b\n1,2\n", &["-", "a|b", "1|2"], ""),
    ("semicolons and decimal commas", b"a;b\n1,5;2,5\n3,5;4\n", &["-", "a|b", "1,5|2,5", "3,5|4"], ""),
    ("tabs with commas in names", b"a, x\tb, y\n1\t2\n", &["-", "a, x|b, y", "1|2"], ""),
    ("lines that end with CR only", b"a;b\r1;2\r3;4", &["-", "a|b", "1|2", "3|4"], ""),
    ("a line that says the delimiter", b"sep=|\na|b\n1|2\n", &["-", "a|b", "1|2"], ""),
    ("marks inside quotes", b"a,b\n\"1,\n2\",\"say \"\"x\"\"\"\n", &["-", "a|b", "1,\n2|say \"x\""], ""),
    ("a quote that is never closed", b"a;b\n1;\"x\n2;y\n", &["-", "a|b", "1|\"x", "2|y"], "quotation"),
    ("inches", b"a;b\n5\";x\n\"6\" pipe\";y\n", &["-", "a|b", "5\"|x", "6\" pipe|y"], ""),
    (
        "a mark of byte order in the middle",
        b"\xef\xbb\xbfa;b\n1;2\n\xef\xbb\xbfa;b\n3;4\n",
        &["-", "a|b", "1|2", "3|4"],
        "repeated 1",
    ),
    (
        "a space after each comma",
        b"a, b, c\n1, \"x, y\", 2\n",
        &["-", "a|b|c", "1|x, y|2"],
        "",
    ),
    (
        "names in two rows",
        b"Kommun;2023;;2024;\n;W;M;W;M\nX;1;2;3;4\nY;5;6;7;8\n",
        &["-", "Kommun|2023 W|2023 M|2024 W|2024 M", "X|1|2|3|4", "Y|5|6|7|8"],
        "",
    ),
    (
        "one value in one column",
        b"X\nX\nX\n",
        &["-", "column_1", "X", "X", "X"],
        "only one column",
    ),
    (
        "a title, a unit and an empty row above",
        b"Baths 2024;;\nin metres;;\n;;\nName;Length;Depth\nX;5;1\nY;6;2\n",
        &["Baths 2024", "Name|Length|Depth", "X|5|1", "Y|6|2"],
        "in metres",
    ),
    (
        "notes below",
        b"a;b;c\n1;2;3\n4;5;6\n;;\nSource: Provby;;\n* estimated;;\n",
        &["-", "a|b|c", "1|2|3", "4|5|6"],
        "Source: Provby",
    ),
    ("a row of totals", b"a;b\nx;2\ny;3\nSumma;5\n", &["-", "a|b", "x|2", "y|3", "Summa|5"], "looks like a total"),
    ("columns of one name", b"a;a;a_2\n1;2;3\n", &["-", "a|a_2|a_2_3", "1|2|3"], "given a number"),
    ("a column without a name", b"a;;c\n1;2;3\n", &["-", "a|column_2|c", "1|2|3"], "no name"),
    ("a delimiter too many", b"a;b;\n1;2;\n3;4;\n", &["-", "a|b", "1|2", "3|4"], ""),
    ("rows of uneven length", b"a;b;c\n1\n1;2;3;4\n1;2;3\n", &["-", "a|b|c|column_4", "1|||", "1|2|3|4", "1|2|3|"], "no name"),
    ("no names", b"0164;x;2,5\n0165;y;3,5\n", &["-", "column_1|column_2|column_3", "0164|x|2,5", "0165|y|3,5"], "No header row"),
    ("years as names", b"Kommun;2022;2023\nX;5;6\nY;7;8\n", &["-", "Kommun|2022|2023", "X|5|6", "Y|7|8"], ""),
    ("one column", b"Namn\nX\nY\n", &["-", "Namn", "X", "Y"], "only one column"),
    ("one row", b"a;b\n", &["-", "a|b"], ""),
    ("comments above", b"# from Provby\n# 2024\na;b\n1;2\n", &["-", "a|b", "1|2"], "2024"),
    ("a name that begins like a comment", b"#id;b\n1;2\n", &["-", "#id|b", "1|2"], ""),
    ("spaces around values", b"a ;b\n 1;2 \n", &["-", "a|b", " 1|2 "], ""),
    ("empty rows inside", b"a;b\n1;2\n;\n\n3;4\n", &["-", "a|b", "1|2", "3|4"], ""),
    ("letters of an old Mac", b"a;b\nMalm\x9a;\x8ckarp\n", &["-", "a|b", "Malmö|åkarp"], "Mac"),
    ("spaces of all widths between thousands", "a;b\n1\u{2009}234,5;1 234\n2\u{202f}345,5;2\u{a0}345\n".as_bytes(), &["-", "a|b", "1\u{2009}234,5|1 234", "2\u{202f}345,5|2\u{a0}345"], ""),
    ("commas for decimals and points too", b"a;b\nx;1,5\ny;2.5\n", &["-", "a|b", "x|1,5", "y|2.5"], "different ways"),
    ("UTF-16 with its mark", b"\xff\xfea\0;\0b\0\n\0\xe5\0;\x002\0\n\0", &["-", "a|b", "å|2"], ""),
    ("UTF-16 of other machines", b"\xfe\xff\0a\0;\0b\0\n\0\xe5\0;\x002\0\n", &["-", "a|b", "å|2"], ""),
    ("letters of DOS", b"a;b\nMalm\x94;\x8fkarp\n", &["-", "a|b", "Malmö|Åkarp"], "DOS"),
    ("two encodings", b"a;b\nMalm\xc3\xb6;1\nMalm\xf6;2\nMalm\xf6;3\n", &["-", "a|b", "Malmö|1", "Malmö|2", "Malmö|3"], "mixes"),
    ("codes written as formulas", b"kod;n\n=\"0164\";1\n=\"0165\";2\n", &["-", "kod|n", "0164|1", "0165|2"], ""),
    ("whole lines in quotation marks", b"\"a,b,c\"\n\"1,\"\"x, y\"\",3\"\n", &["-", "a|b|c", "1|x, y|3"], ""),
    ("quotation marks in quotation marks", b"a;b\n\"he said \"\"no; \"\"\"\"never\"\"\"\"\"\"\";2\n", &["-", "a|b", "he said \"no; \"\"never\"\"\"|2"], ""),
    ("a decimal comma in quotation marks", b"a,b\n\"1,5\",x\n\"2,5\",y\n", &["-", "a|b", "1,5|x", "2,5|y"], ""),
    ("one column of sentences", b"Text\nJa, det gick\nNej\nKanske\nJo, ja, nej\nAldrig\n", &["-", "Text", "Ja, det gick", "Nej", "Kanske", "Jo, ja, nej", "Aldrig"], "only one column"),
    ("columns without anything", b"a;;b;;\n1;;2;;\n3;;4;;\n", &["-", "a|b", "1|2", "3|4"], ""),
    ("errors of a workbook", b"a;b\nx;1\ny;#DIVISION/0!\nz;#SAKNAS!\n", &["-", "a|b", "x|1", "y|#DIVISION/0!", "z|#SAKNAS!"], ""),
    ("cells filled with zeros", b"a;b\nx\0\0;1\ny\0\0;2\n", &["-", "a|b", "x|1", "y|2"], ""),
    ("a mark of the end of DOS", b"a;b\n1;2\n\x1a", &["-", "a|b", "1|2"], ""),
    ("features before what they are", b"{\"features\":[{\"geometry\":{\"coordinates\":[18.1,59.3],\"type\":\"Point\"},\"properties\":{\"a\":\"01\"},\"type\":\"Feature\"}],\"type\":\"FeatureCollection\"}", &["-", "a|geometry", "01|{\"coordinates\":[18.1,59.3],\"type\":\"Point\"}"], ""),
    ("north before east", b"{\"type\":\"FeatureCollection\",\"features\":[{\"type\":\"Feature\",\"properties\":{\"a\":1},\"geometry\":{\"type\":\"Point\",\"coordinates\":[59.3,18.1]}}]}", &["-", "a|geometry", "1|{\"type\":\"Point\",\"coordinates\":[59.3,18.1]}"], "wrong order"),
    ("metres that are said to be degrees", b"{\"type\":\"FeatureCollection\",\"features\":[{\"type\":\"Feature\",\"properties\":{\"a\":1},\"geometry\":{\"type\":\"Point\",\"coordinates\":[674032,6580822]}}]}", &["-", "a|geometry", "1|{\"type\":\"Point\",\"coordinates\":[674032,6580822]}"], "not in degrees"),
    ("a page called a workbook", "<html><body><table border=1><tr><td rowspan=2>Kommun</td><td colspan='2'>2023</td><td colspan=2>2024</tr><tr><td>Kvinnor<td>M&auml;n<td>Kvinnor<td>M&#228;n</tr><tr><td>Provby</td><td>1&nbsp;234,5</td><td>7</td><td>8<td>9</tr></table></body></html>".as_bytes(), &["-", "Kommun|2023 Kvinnor|2023 Män|2024 Kvinnor|2024 Män", "Provby|1\u{a0}234,5|7|8|9"], ""),
    ("names of two rows of which one has a cell through both", "<table><tr><td rowspan=2>Kommun<td colspan=2>2024</tr><tr><td>Kvinnor<td>Män</tr><tr><td>Provby<td>1<td>2</tr></table>".as_bytes(), &["-", "Kommun|2024 Kvinnor|2024 Män", "Provby|1|2"], ""),
    ("a page that was cut off", b"<table><tr><td>a</td><td>b</td></tr><tr><td>1</td><td>2</td></tr><tr><td>3</td><td>4", &["-", "a|b", "1|2", "3|4"], "cut off"),
    ("a workbook of XML", b"<?xml version=\"1.0\"?><Workbook xmlns=\"urn:schemas-microsoft-com:office:spreadsheet\" xmlns:ss=\"urn:schemas-microsoft-com:office:spreadsheet\"><Styles><Style ss:ID=\"k\"><NumberFormat ss:Format=\"0000\"/></Style></Styles><Worksheet ss:Name=\"Blad\"><Table><Row><Cell><Data ss:Type=\"String\">Kod</Data></Cell><Cell ss:Index=\"3\"><Data ss:Type=\"String\">Dag</Data></Cell></Row><Row><Cell ss:StyleID=\"k\"><Data ss:Type=\"Number\">164</Data></Cell><Cell ss:Index=\"3\"><Data ss:Type=\"DateTime\">2024-01-31T00:00:00.000</Data></Cell></Row></Table></Worksheet></Workbook>", &["Blad", "Kod|Dag", "0164|2024-01-31"], ""),
    ("statistics without a title", b"STUB=\"a\";VALUES(\"a\")=\"1\",\"2\";DATA=3 4;", &["-", "a|column_2", "1|3", "2|4"], "no name"),
    ("statistics with fewer numbers than places", b"TITLE=\"t\";STUB=\"a\";VALUES(\"a\")=\"1\",\"2\";CONTENTS=\"n\";DATA=3;", &["t", "a|n", "1|3"], "cut off"),
    ("a first cell that begins like JSON", b"[a];b\n1;2\n", &["-", "[a]|b", "1|2"], ""),
    ("a row that is longer than the names", b"a,b\n1,5,x\n2,5,y\n", &["-", "a|b|column_3", "1|5|x", "2|5|y"], "no name"),
    ("decimal commas between commas", b"namn,lat,lon\nA,59,3,18,1\nB,58,9,17,9\n", &["-", "namn|lat|lon|column_4|column_5", "A|59|3|18|1", "B|58|9|17|9"], "probably split"),
    ("a table below another", b"a;n\nx;1\ny;2\n\nb;m\nz;3\n", &["-", "a|n", "x|1", "y|2", "b|m", "z|3"], "another table"),
    ("units below the names", "Dag;Temp;Vind\n;°C;m/s\n2024-01-01;1,5;3\n2024-01-02;2,5;4\n".as_bytes(), &["-", "Dag|Temp|Vind", "2024-01-01|1,5|3", "2024-01-02|2,5|4"], "units"),
    ("lines of objects", b"{\"a\":\"01\"}\n{\"a\":\"02\"}\n", &["-", "a", "01", "02"], ""),
];

fn read_as_named_csv(file: &[u8], quirk: &str) -> dela_tables::Table {
    let hint = Hint { name: Some("tabell.csv"), media_type: None };
    read(file, hint).unwrap_or_else(|error| panic!("{quirk}: {error}")).remove(0)
}

#[test]
fn each_quirky_file_gives_its_expected_table_and_note() {
    for (quirk, file, expected_lines, words_in_note) in TRAPS {
        let table = read_as_named_csv(file, quirk);

        assert_eq!(title_header_and_rows(&table), expected_lines, "{quirk}");
        if words_in_note.is_empty() {
            assert_eq!(table.notes(), [], "{quirk}");
        } else {
            assert_has_note(&table, words_in_note);
        }
    }
}

#[test]
fn one_word_among_numbers_is_quoted_in_a_note() {
    let numbers: Vec<String> = (1..20).map(|number| format!("{number};1\n")).collect();
    let csv = format!("a;b\n{}unclear;1\n", numbers.concat());

    let table = read_as_named_csv(csv.as_bytes(), "one word among numbers");

    assert_eq!(title_header_and_rows(&table)[..3], ["-", "a|b", "1|1"]);
    assert_has_note(&table, "unclear");
}

#[test]
fn an_empty_file_is_refused() {
    for file in [&b""[..], b" \r\n\r\n"] {
        assert_contains(&read_error(file), "empty");
    }
}

#[test]
fn a_file_without_a_table_is_refused_with_a_hint() {
    for (file, word_in_message) in [
        (&b"%PDF-1.7 ..."[..], "PDF"),
        (b"<!DOCTYPE html><html><body>Logga in</body></html>", "web page"),
        (b"<?xml version=\"1.0\"?><a xmlns=\"x\"/>", "XML"),
        (b"\x89PNG\r\n\x1a\n\0\0\0\rIHDR", "image"),
        (b"PK\x03\x04 and then it was cut off", "damaged"),
        (b"\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1 cut", "damaged"),
        (b"\0\x01\x02\x03\0\xffMZ\0\0\0", "neither"),
        (b"{\"a\": [1, 2", "invalid JSON"),
        (b"STUB=\"a\";HEADING=\"b\";VALUES(\"a\")=\"1\";DATA=3 4;", "which variables"),
        (b"CHARSET=\"ANSI\";STUB=\"a\";VALUES(\"a\")=\"1\";", "no data"),
        (b"{\\rtf1\\ansi hej}", "document"),
        (b"@prefix dcat: <http://www.w3.org/ns/dcat#> .\n", "linked data"),
        (
            b"<html><body><form><input name=user></form><table><tr><td>a</td></tr></table>",
            "web page",
        ),
        (b"\x1f\x8b\x08\0\0\0\0\0\0\x03 cut", "damaged"),
    ] {
        let refusal = read(file, Hint::default()).unwrap_err().0;

        assert_contains(&refusal.message.english, word_in_message);
        assert!(refusal.hint.is_some(), "{refusal:?}");
    }
}

#[test]
fn one_long_line_of_prose_is_refused() {
    let prose = "Det här är en text som bara fortsätter ".repeat(50);

    assert!(read(prose.as_bytes(), Hint::default()).is_err());
}

/// Returns files that are crafted to exhaust the stack, time or memory.
fn deeply_nested_and_repetitive_files() -> [String; 13] {
    let deep = |open: &str, close: &str| open.repeat(100_000) + &close.repeat(100_000);
    let wide = "x;".repeat(20_000) + "\n";
    [
        deep("[", "]"),
        deep("{\"a\":", "}"),
        format!("[{{\"a\":{}}}]", deep("[", "]")),
        deep("<table><tr><td>", "</td></tr></table>"),
        "\"".repeat(1_000_000),
        "\"a\" ".repeat(200_000),
        "\"\n".repeat(500_000),
        wide.clone() + &"\n".repeat(2_000_000),
        wide + &" \n".repeat(1_000_000),
        format!(
            "{{{}\"z\":1}}",
            (0..50_000).map(|n| format!("\"{n}\":[{{}}],")).collect::<Vec<_>>().concat()
        ),
        (0..50_000).map(|n| format!("{{\"{n}\":1}}\n")).collect::<Vec<_>>().concat(),
        format!(
            "STUB=\"a\";VALUES(\"a\")={};DATA={};",
            "\"1\",".repeat(100_000),
            "1 ".repeat(100_000)
        ),
        "A(\"".repeat(200_000) + "=DATA",
    ]
}

#[test]
fn a_hostile_file_is_refused_or_gives_a_table_in_proportion_to_its_size() {
    // Quadratic work would make this test time out.
    for file in deeply_nested_and_repetitive_files() {
        let Ok(tables) = read(file.as_bytes(), Hint::default()) else { continue };

        let cells: usize = tables.iter().map(|table| table.rows() * table.columns().len()).sum();
        let cells_max = 10 * (file.len() + (1 << 20));
        assert!(cells < cells_max, "{:?}", file.get(..20));
    }
}

#[test]
fn a_table_with_too_many_columns_shows_the_first_and_says_so() {
    let row = |text: &str| (0..16_390).map(|n| format!("{text}{n}")).collect::<Vec<_>>().join(";");
    let file = format!("{}\n{}\n", row("kolumn "), row("värde "));

    let table = read_table(&file);

    assert_eq!(table.rows(), 1);
    assert_eq!(table.columns().len(), 16_384);
    assert_contains(&table.notes()[0].english, "columns are shown");
}

#[test]
fn a_gzip_file_is_read() {
    assert_eq!(title_header_and_rows(&read_table(&gzip(b"a;b\n0164;2\n"))), ["-", "a|b", "0164|2"]);
}

#[test]
fn a_truncated_or_nested_gzip_file_is_refused() {
    let file = gzip(b"a;b\n0164;2\n");

    assert!(read(&file[..file.len() - 9], Hint::default()).is_err());
    assert!(read(&gzip(&file), Hint::default()).is_err());
}

#[test]
fn a_gzip_file_that_expands_too_much_is_refused() {
    let bomb = gzip(&b"1;2\n".repeat(5_000_000));

    assert_contains(&read_error(&bomb), "too large");
}

#[test]
fn the_last_of_many_rows_can_change_the_kind_of_a_column() {
    let mut file = String::from("Kod;Antal;Dag;Klar\n");
    for row in 0..5_000 {
        writeln!(file, "{};{row};2024-01-{:02};ja", 1000 + row, row % 28 + 1).unwrap();
    }
    let kinds_before = column_kinds(&read_table(&file));

    file.push_str("1;0114;i går;kanske\n");
    let kinds_after = column_kinds(&read_table(&file));

    // A leading zero makes a code, and an unknown word ends a boolean. A date tolerates an odd cell.
    assert_eq!(kinds_before, [Kind::Code, Kind::Number, Kind::Date, Kind::Boolean]);
    assert_eq!(kinds_after, [Kind::Code, Kind::Code, Kind::Date, Kind::Text]);
}

#[test]
fn numbers_of_persons_are_found_and_those_of_companies_pass() {
    // The first number is a company's, and the second is the usual fictional person's.
    let file =
        "Leverantör;Orgnr;Belopp\nProvby Bygg AB;556036-0793;100\nTolvans Taxi;121212-1212;50\n";

    let found = findings(&read_tables(file));

    assert_eq!(found.len(), 1, "{found:?}");
    assert_eq!(found[0].column.as_deref(), Some("Orgnr"));
    assert_contains(&found[0].message.english, "in 1 row, starting at row 2");
    assert!(!format!("{found:?}").contains("1212"), "a finding does not repeat the number");
}

#[test]
fn phone_numbers_that_have_a_valid_check_digit_by_chance_are_no_finding() {
    let mut phones = String::from("Namn;Telefon\n");
    for number in 0..2_000 {
        writeln!(phones, "X;070{:07}", number * 617).unwrap();
    }

    assert_eq!(findings(&read_tables(&phones)), []);
}

#[test]
fn a_truncated_or_corrupted_file_never_causes_a_panic() {
    let files: [&[u8]; 4] = [
        include_bytes!("fixtures/badplatser.xlsx"),
        include_bytes!("fixtures/badplatser.xls"),
        b"CHARSET=\"ANSI\";STUB=\"a\";VALUES(\"a\")=\"1\",\"2\";KEYS(\"a\")=VALUES;DATA=\"1\" 2 \"2\" 3;",
        "\"a\";b\n\"å\"\"ä\n1;2,5\n".as_bytes(),
    ];

    for file in files {
        let positions_to_try = 300;
        for at in (0..file.len()).step_by((file.len() / positions_to_try).max(1)) {
            let (start, end) = file.split_at(at);
            let mut corrupted = file.to_vec();
            corrupted[at] ^= 0xff;

            for damaged in [start, end, &corrupted] {
                let tables = read(damaged, Hint::default());
                check_privacy(damaged, "", &tables);
            }
        }
    }
}

#[test]
fn named_entities_are_decoded_in_cells() {
    let page =
        "<table><tr><td>Namn<td>Antal</tr><tr><td>R&D &rdquo;Provby&rdquo;<td>1</tr></table>";
    assert_eq!(
        title_header_and_rows(&read_tables(page.as_bytes())[0]),
        ["-", "Namn|Antal", "R&D ”Provby”|1"]
    );
}

#[test]
fn a_gzip_file_of_several_members_is_read_whole() {
    // The file ends with the length of its last member only.
    let members = ["a;b\n".to_owned() + &"1;2\n".repeat(20_000), "3;4\n".to_owned()];
    let file = members.map(|member| gzip(member.as_bytes())).concat();
    assert_eq!(read_tables(&file)[0].rows(), 20_001);
}

#[test]
fn a_cell_that_no_query_can_return_has_a_warning() {
    let cell = "x".repeat(dela_tables::limits::CELL_BYTES_MAX + 1);
    let table = read_table(&format!(r#"[{{"Ort":"Provby","Text":"{cell}"}}]"#));

    let warning = table.warnings().iter().find(|warning| warning.code == "cell-too-large");
    assert_eq!(warning.unwrap().column.as_deref(), Some("Text"));
}

/// Returns the warnings about unclosed quotes in a file that has `rows` from its row 3 on.
fn unclosed_quote_warnings(rows: &str) -> Vec<String> {
    let text = format!("nr;namn;antal\n1;Alm;5\n{rows}9;Ek;8\n");
    let table = read_tables(text.as_bytes()).remove(0);
    let unclosed = table.warnings().iter().filter(|warning| warning.code == "quote-unclosed");
    unclosed.map(|warning| warning.message.english.clone()).collect::<Vec<_>>()
}

#[test]
fn a_quotation_mark_that_merges_rows_has_a_warning_that_names_both() {
    let closed_in_row_4 = "2;\"Berg;6\n3;\"Dal\";7\n";
    let closed_in_row_5 = "2;\"Berg;6\n3;Dal;7\n\"4\";Al;2\n";

    assert_single_message(&unclosed_quote_warnings(closed_in_row_4), "from row 3 to row 4");
    assert_single_message(&unclosed_quote_warnings(closed_in_row_5), "from row 3 to row 5");
}

#[test]
fn a_quoted_cell_of_two_lines_with_inner_quotation_marks_has_no_warning() {
    for rows in ["2;\"Berg\n\"\"Dal\"\" AB\";6\n", "2;\"Berg\n\"Dal\" AB\";6\n"] {
        assert_eq!(unclosed_quote_warnings(rows), NO_WARNINGS, "{rows}");
    }
}
