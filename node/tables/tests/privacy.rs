//! The privacy check: spellings, places, other numbers, and files that cannot be fully checked.
//!
//! 121212-1212 is the usual Swedish test identity. All other numbers are generated.

use std::io::Write as _;

use dela_tables::{Hint, PrivacyReport, check_privacy, has_identity_number, read, read_with};
use oorandom::Rand64;

use crate::archives::{packed_vectors, parquet, shapefile};
use crate::workbooks::writer::{text, workbooks};
use crate::workbooks::{packed, workbook};
use crate::{shown, tables};

const NUMBER: &str = "19121212-1212";

pub(crate) fn report(file: &[u8], name: &str) -> PrivacyReport {
    let report =
        check_privacy(file, name, &read(file, Hint { name: Some(name), media_type: None }));
    assert!(!format!("{report:?}").contains("1212"), "the number is repeated: {report:?}");
    report
}

pub(crate) fn messages(file: &[u8], name: &str) -> Vec<String> {
    report(file, name).findings.into_iter().map(|finding| finding.message.english).collect()
}

#[track_caller]
fn assert_finding(file: impl AsRef<[u8]>, name: &str, expected: &str) {
    let found = messages(file.as_ref(), name);
    assert!(
        matches!(&found[..], [only] if only.contains(expected)),
        "{name}, {expected}: {found:?}"
    );
}

/// Appends the check digit to nine digits.
fn luhn(nine: &str) -> String {
    let products = nine.bytes().zip([2, 1].repeat(5)).map(|(digit, by)| (digit - b'0') * by);
    let sum: u8 = products.map(|product| product / 10 + product % 10).sum();
    format!("{nine}{}", (10 - sum % 10) % 10)
}

/// Returns distinct, valid identity numbers of ten digits, for people born from 1950 to 1999.
fn persons(count: u64) -> Vec<String> {
    (0..count).map(|n| luhn(&format!("{}0{}11238", 50 + n % 50, 1 + n / 50))).collect()
}

/// Returns reproducible random numbers with so many digits.
fn random(seed: u64, digits: u32, count: usize) -> Vec<String> {
    let mut rng = Rand64::new(seed.into());
    let least = 10_u64.pow(digits - 1);
    let next = || rng.rand_range(least..10 * least).to_string();
    core::iter::repeat_with(next).take(count).collect()
}

fn map(values: &[String], change: impl Fn(&str) -> String) -> Vec<String> {
    values.iter().map(|value| change(value)).collect()
}

fn column(name: &str, values: &[String]) -> String {
    format!("Ort;{name};Belopp\n{}", map(values, |value| format!("Provby;{value};5\n")).concat())
}

pub(crate) fn gzip(bytes: &[u8]) -> Vec<u8> {
    let mut encoder = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::default());
    encoder.write_all(bytes).unwrap();
    encoder.finish().unwrap()
}

fn tar(name: &str, content: &[u8]) -> Vec<u8> {
    let mut file = vec![0; 512];
    file[..name.len()].copy_from_slice(name.as_bytes());
    file[124..135].copy_from_slice(format!("{:011o}", content.len()).as_bytes());
    // The header has the size in octal at offset 124, and the format's signature at 257.
    file[257..265].copy_from_slice(b"ustar\x0000");
    file.extend(content);
    file.resize(file.len().next_multiple_of(512) + 1024, 0);
    file
}

fn office(part: &str, content: &str) -> Vec<u8> {
    packed(&[("[Content_Types].xml", b"<Types/>"), (part, content.as_bytes())])
}

#[test]
fn ordinary_spellings_are_found_in_prose_and_in_cells() {
    let spellings = "121212-1212|19121212-1212|191212121212|1212121212|121212+1212|121212 1212|\
        121212–1212|121212—1212|121212‑1212|121212−1212|121212 - 1212|121212\u{a0}1212|\
        19121212\u{202f}1212|19 121212-1212|1912-12-12-1212|1912-12-12 1212|1912.12.12-1212|\
        12 12 12-1212|pnr.121212-1212|pnr.1212121212|pnr1212121212|Tolvan/121212-1212|\
        Tolvan-191212121212|Tolvan121212-1212|beslut_121212-1212.pdf|beslut_191212121212.pdf|\
        19121212_1212.pdf|beslut%20121212-1212.pdf|SE121212121201|SE 1212121212 01|161212121212|\
        121272-1219|(19121212-1212)|121212-1212.|Sökande: 121212-1212, Provby|1212121212.0|\
        1.91212121212E+11|2024-01-01_121212-1212|personnr 101011237|pnr 1 212 121 212";
    for spelling in spellings.split('|') {
        assert!(has_identity_number(&format!("Se {spelling} här")), "{spelling}");
        let found = messages(column("Text", &[spelling.to_owned()]).as_bytes(), "a.csv");
        assert!(matches!(&found[..], [only] if only.contains("“Text”")), "{spelling}: {found:?}");
    }
    assert!(has_identity_number("121212-1212 121212-1213"));
}

#[test]
fn other_numbers_are_not_identity_numbers() {
    let others = "121212-1213|556036-0793|165560360793|SE556036079301|17.1212121212|\
        17,1212121212|1212121212.5|121312-1212|2024-01-01|12121212121212|DNR-121212-1212|\
        3fa1212121212bc4|a1212121212f|19121212-1212-4abc-8def-0123456789ab|\
        0a1b2c3d-1111-4abc-8def-191212121212|Faktura 1212121212|Tel: 0701011231|101011237|\
        SE121212-121201|";
    for other in others.split('|') {
        assert!(!has_identity_number(other), "{other}");
    }
    let timestamp = format!("export_20{}.csv", luhn("240101123"));
    assert!(!has_identity_number(&timestamp), "{timestamp}");
}

#[test]
fn other_numbers_in_a_column_do_not_hide_identity_numbers() {
    let invoices = random(1, 10, 2_000);
    let organisations = map(&random(2, 6, 2_000), |digits| luhn(&format!("556{digits}")));
    let references = map(&random(3, 9, 200), luhn);
    let worded = map(&invoices, |number| format!("Faktura {number}"));
    let series = (100..900).map(|n| format!("20250314-0{n}")).collect::<Vec<_>>();
    let one = &persons(1)[0];
    for (others, added) in [
        (&invoices, format!("{}-{}", &one[..6], &one[6..])),
        (&invoices, format!("19{one}")),
        (&invoices, format!("pnr {one}")),
        (&worded, format!("Bistånd {one}")),
        (&organisations, one.clone()),
        (&series, NUMBER.to_owned()),
    ] {
        let file = column("Text", &[&others[..], &[added]].concat());
        assert_finding(file, "a.csv", &format!("in 1 row, starting at row {}", others.len() + 1));
    }

    // Ten bare digits among similar numbers are found when there are too many for chance.
    for others in [&invoices, &references] {
        let file = column("Text", &[others.clone(), persons(50)].concat());
        assert_finding(file, "a.csv", "column “Text”");
    }
    let many = [random(4, 10, 100_000), persons(20)].concat();
    assert_finding(column("Text", &many), "a.csv", "column “Text”");
}

#[test]
fn numbers_that_lost_their_leading_zeros_are_found() {
    // The number of a child born from 2000 to 2009 begins with a zero, which a spreadsheet drops.
    let born = |year: u64| luhn(&format!("0{year}0{}11238", year.max(1))).parse::<u64>().unwrap();
    let children: Vec<String> = (1..10).map(|year| born(year).to_string()).collect();
    assert_finding(column("Elev", &children), "a.csv", "in 9 rows");
    // A single short number needs a heading that says what it is.
    assert_finding(column("Personnummer", &children[..1]), "a.csv", "in 1 row,");
    assert_finding(column("Pers.nr", &[born(0).to_string()]), "a.csv", "in 1 row,");
    assert_eq!(messages(column("Löpnr", &children[..1]).as_bytes(), "a.csv"), [""; 0]);
}

#[test]
fn ledgers_and_measurements_pass() {
    for rows in [20, 300, 20_000] {
        let seed = u64::try_from(rows).unwrap();
        let minutes =
            (0..rows).map(|n| format!("{:02}{:02}{:02}", 1 + n / 1440, n / 60 % 24, n % 60));
        let minutes: Vec<String> = minutes.collect();
        let organisations = map(&random(seed, 6, rows), |digits| luhn(&format!("556{digits}")));

        for (name, values) in [
            ("Leverantör", organisations.clone()),
            ("Referens", [organisations.clone(), random(seed, 10, rows / 10)].concat()),
            ("Nummer", random(seed, 10, rows)),
            ("Id", random(seed, 12, rows)),
            ("Kod", random(seed, 9, rows)),
            ("OCR", map(&random(seed, 9, rows), luhn)),
            ("Bankgiro", map(&random(seed, 7, rows), |n| luhn(&format!("00{n}"))[2..].to_owned())),
            ("Kontakt", map(&random(seed, 7, rows), |digits| format!("070{digits}"))),
            ("Tid", map(&minutes, |time| format!("202401{time}"))),
            ("Dag", map(&minutes, |time| format!("198401{time}"))),
            ("Ärende", (0..rows.min(9_000)).map(|n| format!("20250314-{:04}", n + 10)).collect()),
            ("Latitud", map(&random(seed, 10, rows), |digits| format!("59,{digits}"))),
        ] {
            let csv = column(name, &values);
            let xml =
                format!("<a>{}</a>", map(&values, |value| format!("<b>{value}</b>")).concat());
            let nested = packed(&[("a.zip", &packed(&[("a.csv", csv.as_bytes())]))]);
            for file in [csv.as_bytes(), xml.as_bytes(), &nested] {
                assert_eq!(report(file, "a"), PrivacyReport::default(), "{name}, {rows} rows");
            }
        }
    }
}

#[test]
fn text_outside_tables_is_searched() {
    let rows = "Ort;Antal\nProvby;1\nExempelby;2\n";
    let wide = format!("\u{feff}Beslut för {NUMBER}.")
        .encode_utf16()
        .flat_map(u16::to_be_bytes)
        .collect::<Vec<_>>();
    assert_finding(format!("Lista för {NUMBER}\n\n{rows}"), "title.csv", "at line 1.");
    assert_finding(format!("{rows}\nKälla: 1212121212\n"), "footnote.csv", "at line 5.");
    assert_finding(rows.replace("Antal", &format!("Lön {NUMBER}")), "heading.csv", "at line 1.");
    assert_finding(rows, "beslut_121212-1212.csv", "The name of the file");
    assert_finding(wide, "utf16.txt", "personal identity number");
    assert_finding(b"F\xf6r 121212\x961212", "windows.txt", "personal identity number");
    assert_finding("Beslutet gäller 121212-\r\n1212 i Provby.", "wrapped.txt", "at line 1.");
}

#[test]
fn identity_numbers_are_found_anywhere_in_json() {
    for json in [
        r#"{"a":[{"x":1},{"x":2}],"b":{"y":"121212\u20131212"}}"#,
        r#"{"a":[{"x":1},{"x":2}],"b":[7,191212121212]}"#,
        r#"{"a":[{"x":1},{"x":2}],"b":{"121212-1212":1}}"#,
        r#"{"broken":"rad\n1212121212""#,
    ] {
        assert_finding(json, "a.json", "1 personal identity number");
    }
}

#[test]
fn identity_numbers_are_found_anywhere_in_markup() {
    for markup in [
        "<a><b>7</b><c>1212121212</c></a>",
        "<a id='191212121212'/>",
        "<a>121212&#x2013;1212</a>",
        "<a><!-- 121212-1212 --></a>",
        "<a><![CDATA[121212-1212]]></a>",
        "<a>121212&amp;nbsp;1212</a>",
        "<html><script>if (a < b) {}</script><P><b>121212</b>&ndash;1212",
    ] {
        assert_finding(markup, "a.xml", "1 personal identity number");
    }
}

#[test]
fn all_parts_of_office_documents_are_searched() {
    let runs = "<w:p><w:r><w:t>1212</w:t></w:r><w:proofErr/><w:r><w:rPr><w:b/></w:rPr>\
        <w:t>12</w:t><w:noBreakHyphen/><w:t>1212</w:t></w:r></w:p>";
    for (part, content, expected) in [
        ("word/document.xml", runs, "word/document.xml"),
        ("word/header1.xml", runs, "a page header"),
        (
            "ppt/slides/slide1.xml",
            "<a:p><a:r><a:t>121212-</a:t></a:r><a:r><a:t>1212</a:t></a:r></a:p>",
            "slide1",
        ),
        ("xl/drawings/drawing1.xml", "<a:p><a:r><a:t>1212121212</a:t></a:r></a:p>", "a text box"),
        ("xl/comments1.xml", "<text><r><t>121212-1212</t></r></text>", "comments"),
        ("xl/worksheets/sheet1.xml", "<oddFooter>&amp;C1212121212</oddFooter>", "sheet1"),
        ("xl/pivotCache/pivotCacheRecords1.xml", r#"<r><n v="191212121212"/></r>"#, "pivot"),
        (
            "xl/externalLinks/externalLink1.xml",
            r#"<cell r="A1"><v>1212121212</v></cell>"#,
            "linked",
        ),
        ("docProps/core.xml", "<dc:title>121212-1212</dc:title>", "document properties"),
    ] {
        assert_finding(office(part, content), "a.docx", expected);
    }

    let text = b"<text:p>121212<text:s/><text:span>1212</text:span></text:p>";
    assert_finding(packed(&[("mimetype", b"x"), ("content.xml", text)]), "a.odt", "content.xml");
    let chart = office("xl/charts/chart1.xml", r#"<c:axId val="1212121212"/>"#);
    assert_eq!(report(&chart, "a.xlsx"), PrivacyReport::default());
}

#[test]
fn hidden_sheets_their_names_and_sheet_401_are_searched() {
    let sheet = |name: &str, value: &str| {
        let row = |text| format!("<table-row><table-cell><p>{text}</p></table-cell></table-row>");
        format!("<table {name}>{}{}</table>", row("Namn"), row(value))
    };
    let book = |sheets: String| packed(&[("mimetype", b"x"), ("content.xml", sheets.as_bytes())]);
    let plain = sheet("name='Blad'", "x");
    assert_finding(book(plain.repeat(400) + &sheet("name='Sist'", NUMBER)), "a.ods", "1 personal");
    let style = "<style name='h'><table-properties display='false'/></style>";
    let hidden = style.to_owned() + &sheet(&format!("name='{NUMBER}' style-name='h'"), "x");
    let found = messages(&book(plain + &hidden), "a.ods");
    assert_eq!(found[0], "The workbook has a hidden sheet, “********-****”.");
    assert!(found[1].contains("1 personal identity number"), "{found:?}");
    assert!(messages(&book(hidden), "a.ods")[1].contains("are hidden"));
    let named = column(&format!("Lön {NUMBER}"), &[NUMBER.to_owned()]);
    assert_finding(named, "a.csv", "column “Lön ********-****”");
}

#[test]
fn archives_are_searched_at_every_level() {
    let xml = format!("<a>{NUMBER}</a>");
    let inner = packed(&[("a.csv", b"a;b\n1;2\n"), ("case.xml", xml.as_bytes())]);
    assert_finding(&inner, "a.zip", "“case.xml”");
    assert_finding(gzip(xml.as_bytes()), "a.xml.gz", "at line 1");
    assert_finding(gzip(&tar("inner.zip", &inner)), "a.tgz", "“inner.zip/case.xml”");
    assert_finding(packed(&[("121212-1212/a.csv", b"a;b\n1;2\n")]), "a.zip", "file names");
    assert_finding(packed(&[("a.xml", xml.as_bytes()), ("a.xml", b"<a/>")]), "a.zip", "“a.xml”");
    let sheet = workbook(br#"<row><c r="A1"><v>191212121212</v></c></row>"#);
    assert_finding(packed(&[("b.zip", &packed(&[("c.xlsx", &sheet)]))]), "a.zip", "b.zip/c.xlsx");
    let dbase = format!("\x03\x01\0\0 Tolvan   {NUMBER}  ");
    assert_finding(packed(&[("map.dbf", dbase.as_bytes())]), "a.zip", "“map.dbf”");
}

#[test]
fn members_with_names_in_a_dos_code_page_stay_apart() {
    let private = column("Nr", &[NUMBER.to_owned()]);
    let mut file = packed(&[("L#n.csv", private.as_bytes()), ("L%n.csv", b"a;b\n1;2\n")]);
    // The placeholders become "ä" and "ö" in code page 437, and neither byte is valid UTF-8.
    for at in 0..file.len() - 6 {
        match &file[at..at + 6] {
            b"#n.csv" => file[at] = 0x84,
            b"%n.csv" => file[at] = 0x94,
            _ => {}
        }
    }
    let titles: Vec<String> = tables(&file).iter().map(|table| shown(table).remove(0)).collect();
    assert_eq!(titles, ["Län.csv", "Lön.csv"]);
    assert_finding(file, "a.zip", "column “Nr”");
}

#[test]
fn a_partly_checked_file_is_a_finding() {
    let whole = packed(&[("a.csv", b"a;b\n1;2\n")]);
    assert_finding(&whole[..40], "cut.zip", "damaged");
    assert_finding(&gzip(b"a;b\n1;2\n")[..22], "cut.csv.gz", "damaged");
    assert_finding(&tar("a.csv", &[b'a'; 900])[..700], "cut.tar", "damaged");
    assert_finding(b"\0\x01\x02\x03", "garbled.xlsx", "damaged");
    let mut encrypted = whole.clone();
    let directory = whole.windows(4).position(|four| four == b"PK\x01\x02").unwrap();
    // The lowest bit of the flags marks a member as encrypted.
    encrypted[directory + 8] = 1;
    assert_finding(encrypted, "a.zip", "encrypted");
}

#[test]
fn too_deep_or_too_large_archives_are_a_finding() {
    let nested = |levels| (0..levels).fold(b"a;b\n".to_vec(), |inner, _| gzip(&inner));
    // The check opens at most 8 levels.
    assert_eq!(report(&nested(8), "a.gz"), PrivacyReport::default());
    assert_finding(nested(9), "a.gz", "too many archives");

    let names: Vec<String> = (0..4_097).map(|n| format!("{n}.md")).collect();
    let many: Vec<(&str, &[u8])> = names.iter().map(|name| (&**name, &b""[..])).collect();
    assert_finding(packed(&many), "a.zip", "too many files");

    let bomb = gzip(format!("{NUMBER}\n{}", " ".repeat(20_000_000)).as_bytes());
    let found = messages(&bomb, "a.csv.gz");
    assert!(found[0].contains("too large") && found[1].contains("1 personal"), "{found:?}");
}

#[test]
fn a_format_that_cannot_be_checked_is_a_warning() {
    let image = b"\x89PNG\r\n\x1a\n";
    for (file, expected) in [
        (image.to_vec(), "The file has a format"),
        (b"%PDF-1.7\n".to_vec(), "The file has a format"),
        (b"7z\xbc\xaf\x27\x1c\0\x04".to_vec(), "The file has a format"),
        (packed(&[("a.csv", b"a;b\n1;2\n"), ("map.png", image)]), ": map.png."),
        (office("word/media/image1.pdf", "%PDF-1.7"), ": word/media/image1.pdf."),
    ] {
        let PrivacyReport { findings, warnings, .. } = report(&file, "a.bin");
        assert!(findings.is_empty(), "{findings:?}");
        assert!(matches!(&warnings[..], [only] if only.english.contains(expected)), "{warnings:?}");
    }
}

#[test]
fn parquet_json_stat_and_shapefiles_are_fully_checked() {
    let json_stat = |label: &str| {
        format!(
            r#"{{"version":"2.0","class":"dataset","id":["a"],"size":[2],"value":[1,2],
            "dimension":{{"a":{{"category":{{"index":["x","y"],"label":{{"x":"{label}"}}}}}}}}}}"#
        )
    };

    let files = |value: &str| {
        let table = parquet(&["Provby", value]);
        let shapes = packed_vectors(&shapefile(value));
        [
            ("a.parquet.gz", gzip(&table)),
            ("a.zip", packed(&[("a.parquet", &table)])),
            ("a.tar", tar("a.parquet", &table)),
            ("a.parquet", table),
            ("a.json", json_stat(value).into_bytes()),
            ("a.dbf", shapefile(value)[2].1.clone()),
            ("b.tar", tar("a.zip", &shapes)),
            ("b.zip", shapes),
        ]
    };

    for (name, file) in files("Exempelby") {
        assert_eq!(report(&file, name), PrivacyReport::default(), "{name}");
    }

    for (name, file) in files(NUMBER) {
        assert_finding(&file, name, "personal identity number");
        assert_eq!(report(&file, name).warnings, [], "{name}");
    }
}

#[test]
fn a_truncated_parquet_file_gives_a_privacy_warning() {
    let cut = report(&parquet(&["Provby"])[..40], "a.parquet");
    assert_eq!(cut.warnings.len(), 1, "{cut:?}");
}

#[test]
fn deleted_records_of_a_shapefile_are_searched() {
    let mut members = shapefile(NUMBER);
    let dbase = &mut members[2].1;
    let value = dbase.windows(4).position(|four| four == b"1912").unwrap();
    // A record that begins with `*` is deleted.
    dbase[value - 1] = b'*';
    assert_finding(packed_vectors(&members), "a.zip", "“k/BAD.DBF”");
}

#[test]
fn cells_outside_a_range_are_still_checked() {
    let file = format!("Ort;Antal;;Personnummer\nProvby;3;;{NUMBER}\nÅby;5;;101011237\n");
    let mut schema = dela_tables::schema::TableSchema::default();
    schema.dialect.range = Some("A:B".to_owned());
    let tables = read_with(file.as_bytes(), Hint::default(), &[schema]);
    assert_eq!(tables.as_ref().unwrap()[0].columns().len(), 2);
    let found = check_privacy(file.as_bytes(), "a.csv", &tables).findings;
    assert!(
        found.iter().any(|finding| finding.message.english.contains("2 personal")),
        "{found:?}"
    );
}

#[test]
fn rows_that_a_schema_skips_are_still_checked() {
    // Only the heading shows that nine digits are an identity number.
    for value in [NUMBER, "101011237"] {
        let lines = [["Personnummer", "Ort"], [value, "Provby"], ["-", "Ängsby"], [value, "Åby"]];
        let rows = lines.iter().map(|cells| cells.map(text).to_vec()).collect();
        let csv = lines.map(|cells| cells.join(";")).join("\n").into_bytes();
        for (name, file) in workbooks(&[("Blad1", rows)]).into_iter().chain([("csv", csv)]) {
            let mut schema = tables(&file)[0].schema();
            schema.columns.clear();
            schema.dialect.header_rows = Some(vec![1]);
            schema.dialect.first_row = Some(3);
            schema.dialect.footer_rows = Some(1);
            let tables = read_with(&file, Hint::default(), &[schema]);
            assert_eq!(shown(&tables.as_ref().unwrap()[0])[2..], ["-|Ängsby"], "{name}");
            let found = check_privacy(&file, name, &tables).findings;
            assert!(
                matches!(&found[..], [only] if only.message.english.contains("1 personal")),
                "{name}, {value}: {found:?}"
            );
        }
    }
}

#[test]
fn digits_in_a_url_only_get_a_warning() {
    for digits in [NUMBER, "1212121212"] {
        let url = format!("https://example.org/bilder/{digits}.jpg");
        for (file, name) in [
            (format!("namn;bild\nParken;{url}\n"), "a.csv"),
            (format!(r#"[{{"bild":"{}"}}]"#, url.replace('/', "\\/")), "a.json"),
            (format!(r#"<plats><bild src="{url}"/></plats>"#), "a.xml"),
        ] {
            let found = report(file.as_bytes(), name);
            assert_eq!(found.findings, [], "{file}");
            assert!(
                matches!(&found.warnings[..], [only] if only.english.contains("URL")),
                "{file}"
            );
        }
        assert_finding(format!("namn;bild\n{digits};{url}\n"), "a.csv", "“namn”");
        assert_finding(format!("namn;bild\nParken;{url} {digits}\n"), "a.csv", "“bild”");
    }

    let labelled = format!("namn;länk\nParken;https://example.org/?pnr={NUMBER}\n");
    assert_finding(labelled, "a.csv", "“länk”");
    assert_finding(format!("https://example.org/a,{NUMBER}"), "a.bin", "identity number");
    let plain = report(b"namn;bild\nParken;https://example.org/1234567890.jpg\n", "a.csv");
    assert_eq!(plain, PrivacyReport::default());
}
