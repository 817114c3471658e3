//! Tests of headers, units, notes and encodings, as inferred and as stated by a dialect.

use dela_tables::schema::{Dialect, TableSchema};
use dela_tables::{Column, Hint, Table, read_with};
use encoding_rs::{Encoding, SHIFT_JIS, WINDOWS_1250, WINDOWS_1251, WINDOWS_1252, WINDOWS_1257};

use crate::workbooks::workbook;
use crate::{shown, tables};

/// The codes of the warnings about layout, syntax and encoding.
const CODES: &str = "header-missing header-guessed units-guessed footer-guessed rows-skipped \
    another-table total-row numbers-split rows-uneven quote-unclosed quotes-irregular \
    delimiter-guessed encoding-guessed encoding-mixed schema-misfit";

pub(crate) fn codes(table: &Table) -> String {
    let codes = table.warnings().iter().map(|warning| warning.code.as_str());
    codes.filter(|code| CODES.split(' ').any(|known| known == *code)).collect::<Vec<_>>().join(" ")
}

/// Returns the column names and rows on one line.
fn cells(table: &Table) -> String {
    shown(table)[1..].join(" / ")
}

fn messages(table: &Table) -> String {
    table.warnings().iter().map(|warning| &*warning.message.english).collect()
}

fn read_by(file: impl AsRef<[u8]>, dialect: &str) -> Table {
    let mut schema = TableSchema::default();
    schema.dialect = serde_json::from_str(dialect).unwrap();
    read_with(file.as_ref(), Hint::default(), &[schema]).unwrap().remove(0)
}

/// Checks the cells and warnings of each file, and that its own schema gives the same table.
#[track_caller]
fn check(cases: &[(&str, &str, &str)]) {
    let mut wrong = Vec::new();
    for (file, expected, warnings) in cases {
        let table = &tables(file.as_bytes())[0];
        if (&*cells(table), &*codes(table)) != (*expected, *warnings) {
            wrong.push(format!("{file:?}: {} [{}]", cells(table), codes(table)));
        }
        let again = &read_with(file.as_bytes(), Hint::default(), &[table.schema()]).unwrap()[0];
        assert_eq!(shown(again), shown(table), "{file:?}");
        assert_eq!(again.schema().dialect, table.schema().dialect, "{file:?}");
        assert!(!codes(again).contains("guessed") && !codes(again).contains("misfit"), "{file:?}");
    }
    assert!(wrong.is_empty(), "\n{}", wrong.join("\n"));
}

#[test]
fn periods_and_codes_can_name_columns() {
    check(&[
        ("Folkmängd\n\nregion;2024\nA;470\nB;350\n", "region|2024 / A|470 / B|350", ""),
        ("Skola;2024\nA;470\nB;350\n", "Skola|2024 / A|470 / B|350", "header-guessed"),
        ("Skola;2024M01\nA;4\nB;3\n", "Skola|2024M01 / A|4 / B|3", ""),
        ("Skola;2024K1;2024K2\nA;4;5\n", "Skola|2024K1|2024K2 / A|4|5", ""),
        ("Skola;202401;202402\nA;4;5\n", "Skola|202401|202402 / A|4|5", ""),
        ("Bad;2024-06-01;2024-06-08\nA;ja;nej\n", "Bad|2024-06-01|2024-06-08 / A|ja|nej", ""),
        ("Skola;2024;2020;2010\nA;4;5;6\n", "Skola|2024|2020|2010 / A|4|5|6", ""),
        ("Kommun;0;1;2\nA;40;57;61\n", "Kommun|0|1|2 / A|40|57|61", ""),
        (
            "330;8002;88002\n1;5.5;1\n2;5.6;1\n",
            "330|8002|88002 / 1|5.5|1 / 2|5.6|1",
            "header-guessed",
        ),
    ]);
}

#[test]
fn a_first_row_of_data_is_no_header() {
    let missing = "header-missing";
    check(&[
        ("A;2023\nB;2024\n", "column_1|column_2 / A|2023 / B|2024", missing),
        ("1;2\n3;4\n", "column_1|column_2 / 1|2 / 3|4", missing),
        ("1780;A\n0114;B\n", "column_1|column_2 / 1780|A / 0114|B", missing),
        ("A;..\nB;5\n", "column_1|column_2 / A|.. / B|5", missing),
        ("A;X101\nB;X102\nC;Y300\n", "column_1|column_2 / A|X101 / B|X102 / C|Y300", missing),
    ]);
}

#[test]
fn a_hash_can_begin_a_header_or_a_row() {
    check(&[
        ("#;Namn;Kr\n1;Ek;12,5\n2;Al;7\n", "#|Namn|Kr / 1|Ek|12,5 / 2|Al|7", ""),
        ("# Uttag\n\n#,Namn\n1,\"Ek, A\"\n", "#|Namn / 1|Ek, A", ""),
        ("#;Namn\n#1;Ek\n#2;Al\n", "#|Namn / #1|Ek / #2|Al", ""),
        ("# x,y\n1,5\n2,7\n", "# x|y / 1|5 / 2|7", ""),
        ("# Uttag, maj\nx,y\n1,5\n", "x|y / 1|5", ""),
        ("# Uttag;;\nx;y;z\n1;5;6\n", "x|y|z / 1|5|6", ""),
        ("# a,b\nEk,Norr\nAl,Syd\n", "Ek|Norr / Al|Syd", "header-guessed"),
    ]);
}

#[test]
fn facts_above_the_table_are_no_header() {
    let wide = "Bad|Djup|Temp / A|2|18 / B|3|19";
    let guessed = "header-guessed";
    check(&[
        ("Rapport;Bad\nUttag;2024-09-01\n\nBad;Djup;Temp\nA;2;18\nB;3;19\n", wide, guessed),
        ("Rapport;Vatten;\nUttag;maj;\nBad;Djup;Temp\nA;2;18\nB;3;19\n", wide, guessed),
        ("Rapport:;Vatten\nAntal:;2\nBad;Djup;Temp\nA;2;18\nB;3;19\n", wide, ""),
        ("Rapport;Vatten\nAv;Provby\n\nBad;Temp\nA;18\n", "Bad|Temp / A|18", guessed),
        (
            "Rapport;Vatten\nBad;Temp\nA;18\nB;19\n",
            "Rapport|Vatten / Bad|Temp / A|18 / B|19",
            guessed,
        ),
    ]);
    let table = &tables(b"Rapport;Bad\nUttag;maj\n\nBad;Djup;Temp\nA;2;18\n")[0];
    assert!(messages(table).contains("Row 4 was read as column names, but row 2"));
}

#[test]
fn group_names_cover_only_their_columns() {
    check(&[
        (
            ";K;;M;;\nOrt;Antal;Andel;Antal;Andel;Totalt\nA;1;50;1;50;2\n",
            "Ort|K Antal|K Andel|M Antal|M Andel|Totalt / A|1|50|1|50|2",
            "",
        ),
        (
            "Ort;K;;M;\n;2023;2024;2023;2024\nA;1;2;3;4\n",
            "Ort|K 2023|K 2024|M 2023|M 2024 / A|1|2|3|4",
            "",
        ),
        (
            ";2023;;;;2024;;;\n;K;;M;;K;;M;\nOrt;a;b;a;b;a;b;a;b\nA;1;2;3;4;5;6;7;9\n",
            "Ort|2023 K a|2023 K b|2023 M a|2023 M b|2024 K a|2024 K b|2024 M a|2024 M b / \
             A|1|2|3|4|5|6|7|9",
            "",
        ),
        (
            ";;län;län;län\n;;A;B;C\n;;Norr;Syd;Väst\nNr;Post;;;\n1;Skatt;5;6;9\n2;Avgift;7;8;3\n",
            "Nr|Post|Norr|Syd|Väst / 1|Skatt|5|6|9 / 2|Avgift|7|8|3",
            "header-guessed",
        ),
        (
            ";2023;2024\nSkolor;;\nA;1;2\nB;3;4\n",
            "column_1|2023|2024 / Skolor|| / A|1|2 / B|3|4",
            "",
        ),
    ]);
}

#[test]
fn only_units_are_taken_for_units() {
    let guessed = "units-guessed";
    check(&[
        ("Åk;Elever\nF;färre än 4\n1;25\n2;26\n", "Åk|Elever / F|färre än 4 / 1|25 / 2|26", ""),
        ("Åk;Elever\nF;få\n1;25\n2;26\n", "Åk|Elever / F|få / 1|25 / 2|26", "header-guessed"),
        ("Bad;Temp\n-;-\nA;18\n", "Bad|Temp / A|18", guessed),
        ("Bad;Temp\nA;-\nB;18\n", "Bad|Temp / A|- / B|18", ""),
        ("Bad;Temp\n;°C\nA;18\n", "Bad|Temp / A|18", guessed),
        ("Bad;Last\nEnhet;famnar\nA;18\n", "Bad|Last / A|18", guessed),
    ]);
    let table = &tables(b"Bad;pH;Halt\n-;-;mg/l\nA;7;2\n")[0];
    let units: Vec<_> = table.columns().iter().map(Column::unit).collect();
    assert_eq!(units, [None, None, Some("mg/l")]);
    assert_eq!(table.schema().dialect.unit_row, Some(2));
}

#[test]
fn notes_below_the_table_are_no_rows() {
    let head = "Ort;K;M\nA;1;2\nB;3;4\n";
    let rows = "Ort|K|M / A|1|2 / B|3|4";
    let many =
        "\nUppgifterna avser hela året.\n\nSenaste uppdatering:\n20250221 08:00\nKälla:\nX\n";
    for (notes, more, warning) in [
        (many, "", ""),
        ("\n*****\nFotnoter\n1.;Bara vuxna.\n\nUrval:;Alla\n", "", ""),
        ("Källa:;Provby\n", "", ""),
        ("1) Preliminärt\n", "", ""),
        ("\nProvby\n", "", "footer-guessed"),
        ("C;;\n", " / C||", ""),
        ("\nC;5;6\n", " / C|5|6", ""),
        ("Uttag ur registret;;\n", " / Uttag ur registret||", "footer-guessed"),
        ("Summa;4;6\n", " / Summa|4|6", "total-row"),
        ("\nSkolor\nNamn;X;Y\nC;5;6\n", " / Skolor|| / Namn|X|Y / C|5|6", "another-table"),
        ("C;5", " / C|5|", "rows-uneven"),
    ] {
        check(&[(&format!("{head}{notes}"), &format!("{rows}{more}"), warning)]);
    }
    check(&[(&format!("{head}{many}").replace(';', ","), rows, "")]);
}

#[test]
fn escapes_padding_and_spaces_are_not_part_of_values() {
    check(&[
        ("\"a\";\"b\"\n\"5\\\";x\";\"1\"\n\"y\";\"2\"\n", "a|b / 5\";x|1 / y|2", ""),
        ("a,b\n\"x \\\"y\\\" \\\\\",1\n", "a|b / x \"y\" \\|1", ""),
        ("a,b\n\"C:\\x\\\",1\n\"y\",2\n", "a|b / C:\\x\\|1 / y|2", ""),
        ("a\0;b\n\"x\"\0\0;1\0\ny\0 ;2\n\0\0\0\0", "a|b / x|1 / y|2", ""),
        ("a\nx\0\0\ny\0\0\n", "a / x / y", ""),
        ("A\u{30a}r;Ort\n1;O\u{308}n\n", "År|Ort / 1|Ön", ""),
        ("a, b, c\nx, , 1\ny, z, 2\n", "a|b|c / x||1 / y|z|2", ""),
        (
            "a, b, c\nx, 980.25,\"Alger, lite\"\ny, 2, z\n",
            "a|b|c / x|980.25|Alger, lite / y|2|z",
            "",
        ),
        ("a,\"b\"\nx, y\nz,\"w\"\n", "a|b / x| y / z|w", ""),
        ("a,b\nx, y\nz,w\n", "a|b / x| y / z|w", ""),
        ("a,b\nÅ,18,5\nÖ,19\n", "a|b|column_3 / Å|18|5 / Ö|19|", "numbers-split"),
        ("a,b\nx,y,1\nz,2\n", "a|b|column_3 / x|y|1 / z|2|", "rows-uneven"),
        ("a,b,c;d\nx,y,z;1\n", "a,b,c|d / x,y,z|1", "delimiter-guessed"),
        ("a^b\nx^1\ny^2\n", "a^b / x^1 / y^2", "delimiter-guessed"),
    ]);
    let json = &tables("[{\"a\":\"A\u{30a}sa\"}]".as_bytes())[0];
    assert_eq!(cells(json), "a / Åsa");
}

#[test]
fn encodings_are_guessed_and_doubts_reported() {
    let guessed = "encoding-guessed";
    let cases: [(&Encoding, &str, &str); 11] = [
        (WINDOWS_1252, "Växjö, Åmål", ""),
        (WINDOWS_1252, "”Provby” – 5 m³ à 3 €, Åmål, Tjörn", ""),
        (WINDOWS_1252, "”Provby” och ”Exempelby”", ""),
        (WINDOWS_1252, "Muñoz från Växjö, Søren", ""),
        (WINDOWS_1252, "José i Malmö, São Paulo och Gävle", ""),
        (WINDOWS_1252, "Põhja Pärnu", ""),
        (WINDOWS_1257, "Põhja Pärnu, Jõgeva, Võru, Puškini", guessed),
        (WINDOWS_1257, "Rīga, Šķēde", guessed),
        (WINDOWS_1250, "Łódź, Wrocław, Gdańsk", guessed),
        (WINDOWS_1251, "Население города по районам", guessed),
        (SHIFT_JIS, "これは日本語のテキストです", guessed),
    ];
    for (encoding, text, warning) in cases {
        let file = format!("Text;Antal\n{text};1\n");
        let file = encoding.encode(&file).0;
        let table = &tables(&file)[0];
        assert_eq!((table.columns()[0].value(0), &*codes(table)), (text, warning));
        assert_eq!(table.schema().dialect.encoding, Some(encoding.name().to_lowercase()));
        let again = &read_with(&file, Hint::default(), &[table.schema()]).unwrap()[0];
        assert_eq!((cells(again), codes(again)), (cells(table), String::new()));
    }

    // The byte 0xEE is "î" in Windows-1252 and "ī" in Windows-1257, so the warning shows both.
    let message = messages(&tables(b"Ort;Antal\nR\xeega;1\n")[0]);
    assert!(message.contains("Rîga") && message.contains("Rīga"), "{message}");

    let dos = &tables(b"Ort;Antal\nV\x8eXJ\x99;1\nLULE\x8f;2\n")[0];
    assert_eq!((&*cells(dos), &*codes(dos)), ("Ort|Antal / VÄXJÖ|1 / LULEÅ|2", ""));
}

#[test]
fn a_stated_encoding_is_used_unless_the_file_has_another() {
    // Each case has a file, the stated encoding, the value, the encoding used, and the warning.
    let cases: [(&[u8], &str, &str, &str, &str); 7] = [
        (b"a\nR\xeega\n", "windows-1257", "Rīga", "windows-1257", ""),
        (b"a\nMalm\x94\n", "cp850", "Malmö", "ibm850", ""),
        (b"a\nx\n", "latin1", "x", "windows-1252", ""),
        (b"a\nMalm\xc3\xb6\n", "windows-1252", "Malmö", "utf-8", ""),
        (b"\xff\xfea\0\n\0\xf6\0", "windows-1252", "ö", "utf-16le", ""),
        (b"a\nMalm\xf6\n", "utf-8", "Malmö", "windows-1252", ""),
        (b"a\nx\n", "runic", "x", "utf-8", "schema-misfit"),
    ];
    for (file, stated, value, used, warning) in cases {
        let table = read_by(file, &format!(r#"{{"encoding":"{stated}"}}"#));
        assert_eq!((table.columns()[0].value(0), &*codes(&table)), (value, warning), "{stated}");
        assert_eq!(table.schema().dialect.encoding.as_deref(), Some(used));
    }
}

const REPORT: &str = "sep=;\r\n# a;b\r\n\r\n\"Bad\r\n2024\"\r\nOrt;Temp\r\n;°C\r\n\r\nA;18\r\nB;19\r\n\r\nKälla: X\r\n";

#[test]
fn the_dialect_and_the_head_number_rows_as_a_spreadsheet_does() {
    // The rows of `REPORT` are: 1 `sep=`, 2 a comment, 4 a title of two lines, 5 the header, 6 the
    // units, 8 and 9 the data, and 11 the source. The others are empty.
    let table = &tables(REPORT.as_bytes())[0];
    let expected = r#"{"encoding":"utf-8","delimiter":";","backslash_escapes":false,
        "header_rows":[5],"unit_row":6,"first_row":8,"footer_rows":1}"#;
    assert_eq!(table.schema().dialect, serde_json::from_str::<Dialect>(expected).unwrap());
    let numbers: Vec<usize> = table.head().iter().map(|row| row.number).collect();
    assert_eq!(numbers, [1, 2, 4, 5, 6, 8, 9, 11]);
    assert_eq!(table.head()[1].cells, ["# a", "b"]);

    // The head has at most 70 rows, 26 columns, and 60 characters of each cell.
    let long = format!("{}\n", vec!["å".repeat(100); 30].join(";")).repeat(100);
    let head = tables(long.as_bytes())[0].head().to_vec();
    assert_eq!((head.len(), head[0].cells.len()), (70, 26));
    assert_eq!(head[0].cells[0], "å".repeat(60));
}

#[test]
fn stated_rows_are_used_and_misfits_reported() {
    let usual = "Ort|Temp / A|18 / B|19";
    let misfit = "schema-misfit";

    // In `REPORT`, row 5 is the header, 6 has the units, 8 and 9 the data, and 11 the source.
    for (dialect, expected, warning) in [
        (r#"{"header_rows":[5],"unit_row":6}"#, usual, ""),
        (r#"{"unit_row":6}"#, usual, ""),
        (r#"{"header_rows":[5],"first_row":7}"#, usual, ""),
        (r#"{"header_rows":[5]}"#, "Ort|Temp / |°C / A|18 / B|19", ""),
        (r#"{"first_row":6}"#, "Ort|Temp / |°C / A|18 / B|19", ""),
        (r#"{"header_rows":[6,5]}"#, "Ort|Temp °C / A|18 / B|19", ""),
        (r#"{"header_rows":[2],"first_row":8}"#, "# a|b / A|18 / B|19", ""),
        (r#"{"header_rows":[],"first_row":8}"#, "column_1|column_2 / A|18 / B|19", ""),
        (
            r#"{"unit_row":6,"footer_rows":0}"#,
            "Ort|Temp / A|18 / B|19 / Källa: X|",
            "rows-uneven footer-guessed",
        ),
        (r#"{"unit_row":6,"footer_rows":2}"#, "Ort|Temp / A|18", "rows-skipped"),
        (r#"{"header_rows":[5],"first_row":9}"#, "Ort|Temp / B|19", "rows-skipped"),
        (r#"{"header_rows":[5],"unit_row":8}"#, "Ort|Temp / B|19", "rows-skipped"),
        (r#"{"header_rows":[99]}"#, usual, "schema-misfit units-guessed"),
        (r#"{"header_rows":[3]}"#, usual, "schema-misfit units-guessed"),
        (r#"{"header_rows":[0]}"#, usual, "schema-misfit units-guessed"),
        (r#"{"header_rows":[5],"unit_row":6,"first_row":2}"#, usual, misfit),
        (r#"{"unit_row":6,"first_row":18446744073709551615}"#, usual, misfit),
        (r#"{"unit_row":6,"footer_rows":50}"#, usual, misfit),
        (r#"{"unit_row":6,"delimiter":"|"}"#, usual, misfit),
        (r#"{"unit_row":6,"delimiter":"\""}"#, usual, misfit),
    ] {
        let table = read_by(REPORT, dialect);
        assert_eq!((&*cells(&table), &*codes(&table)), (expected, warning), "{dialect}");
    }
}

#[test]
fn a_stated_first_row_may_look_like_a_comment() {
    let table = read_by("//a;1\nb;2\n", r#"{"header_rows":[],"first_row":1}"#);
    assert_eq!(cells(&table), "column_1|column_2 / //a|1 / b|2");
}

#[test]
fn a_stated_footer_row_is_left_out_without_a_warning() {
    let table = read_by("a;b\nx;1\ny;2\nSumma;3\n", r#"{"footer_rows":1}"#);
    assert_eq!((&*cells(&table), &*codes(&table)), ("a|b / x|1 / y|2", ""));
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
        let table = read_by(file, dialect);
        assert_eq!((&*cells(&table), &*codes(&table)), (expected, ""), "{dialect}");
    }
}

#[test]
fn a_sheet_is_read_by_its_dialect() {
    let row = |(number, first, second): (usize, u32, u32)| {
        format!(r#"<row r="{number}"><c><v>{first}</v></c><c><v>{second}</v></c></row>"#)
    };
    let rows = [(3, 10, 20), (4, 11, 25), (9, 12, 27)].map(row).concat();
    let file = workbook(format!("<worksheet><sheetData>{rows}</sheetData></worksheet>").as_bytes());
    let table = &tables(&file)[0];
    assert_eq!(table.head().iter().map(|row| row.number).collect::<Vec<_>>(), [3, 4, 9]);
    assert!(messages(table).contains("Row 3 was read as the first row of data"));

    let mut schema = table.schema();
    schema.columns.clear();
    schema.dialect.header_rows = Some(vec![3]);
    schema.dialect.first_row = None;
    let table = &read_with(&file, Hint::default(), &[schema]).unwrap()[0];
    assert_eq!((&*cells(table), &*codes(table)), ("10|20 / 11|25 / 12|27", ""));
}

#[test]
fn a_row_of_only_dashes_below_the_header_is_read_as_units() {
    let cells = "Bad|Län|Prov|Djup / A|X|1|2 / B|Y|3|4";
    let guessed = "units-guessed";
    check(&[
        ("Bad,Län,Prov,Djup\n,,-,-\nA,X,1,2\nB,Y,3,4\n", cells, guessed),
        ("Bad,Län,Prov,Djup\n-,-,-,-\nA,X,1,2\nB,Y,3,4\n", cells, guessed),
    ]);
}

#[test]
fn a_code_fence_around_pasted_text_is_no_part_of_the_table() {
    check(&[
        ("```csv\nBad,Prov\nA,1\nB,3\n```\n", "Bad|Prov / A|1 / B|3", ""),
        ("```\r\nBad;Prov\r\nA;1\r\nB;3\r\n```", "Bad|Prov / A|1 / B|3", ""),
        ("```json\n[{\"Bad\":\"A\",\"Prov\":1}]\n```\n", "Bad|Prov / A|1", ""),
    ]);
}

#[test]
fn a_stated_footer_does_not_silently_take_a_row_with_an_empty_cell() {
    let file = b"Namn;Adress;Typ;Not\nA;Gata 1;Hav;Kiosk\nB;Gata 2;Hav;Torn\nC;Gata 3;Hav;\n";
    let schema =
        serde_json::from_str(r#"{"dialect":{"header_rows":[1],"footer_rows":1}}"#).unwrap();
    let tables = dela_tables::read_with(file, dela_tables::Hint::default(), &[schema]).unwrap();
    assert_eq!(tables[0].warnings()[0].code, "rows-skipped");
}
