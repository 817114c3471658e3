//! The privacy check: spellings, places, other numbers, and files that cannot be fully checked.
//!
//! 121212-1212 is the usual Swedish test identity. All other numbers are generated.

use std::io::Write as _;

use dela_tables::schema::TableSchema;
use dela_tables::{Hint, PrivacyReport, check_privacy, has_identity_number, read, read_with};
use oorandom::Rand64;

use crate::archives::{
    mark_as_encrypted, parquet_file, replace_bytes, shapefile_members, zip_of_members,
};
use crate::workbooks::writer::{text_cell, workbook_in_each_format};
use crate::workbooks::{xlsx_with_sheet, zip_archive};
use crate::{
    assert_contains, assert_single_message, column_keys, data_rows, read_table, read_tables,
};

pub(crate) const NO_FINDINGS: [&str; 0] = [];

const IDENTITY_NUMBER: &str = "19121212-1212";

pub(crate) fn privacy_report(file: &[u8], name: &str) -> PrivacyReport {
    let report =
        check_privacy(file, name, &read(file, Hint { name: Some(name), media_type: None }));
    assert!(!format!("{report:?}").contains("1212"), "the number is repeated: {report:?}");
    report
}

pub(crate) fn privacy_findings(file: &[u8], name: &str) -> Vec<String> {
    privacy_report(file, name).findings.into_iter().map(|finding| finding.message.english).collect()
}

/// Checks that a file has exactly one finding, and that it contains `expected`.
#[track_caller]
fn assert_finding(file: impl AsRef<[u8]>, name: &str, expected: &str) {
    let found = privacy_findings(file.as_ref(), name);
    assert_eq!(found.len(), 1, "{name}, {expected}: {found:?}");
    assert_contains(&found[0], expected);
}

#[track_caller]
pub(crate) fn assert_clean(file: &[u8], name: &str) {
    assert_eq!(privacy_report(file, name), PrivacyReport::default(), "{name}");
}

/// Checks that a file has no finding, and exactly one warning, which contains `expected`.
#[track_caller]
fn assert_only_warning(file: &[u8], name: &str, expected: &str) {
    let report = privacy_report(file, name);
    let warnings: Vec<&str> = report.warnings.iter().map(|warning| &*warning.english).collect();
    assert_eq!(report.findings, [], "{name}");
    assert_single_message(&warnings, expected);
}

/// Returns the table that a schema gives, and the findings in the file when it is read that way.
fn table_and_findings(
    file: &[u8],
    name: &str,
    schema: TableSchema,
) -> (dela_tables::Table, Vec<String>) {
    let tables = read_with(file, Hint::default(), &[schema]);
    let findings = check_privacy(file, name, &tables).findings;
    let messages = findings.into_iter().map(|finding| finding.message.english).collect();
    (tables.unwrap().remove(0), messages)
}

/// Returns valid numbers of limited companies.
fn organisation_numbers(seed: u64, count: usize) -> Vec<String> {
    map_each(&random_numbers(seed, 6, count), |digits| with_check_digit(&format!("556{digits}")))
}

fn ten_digit_invoice_numbers() -> Vec<String> {
    random_numbers(1, 10, 2_000)
}

/// Appends the check digit to nine digits.
fn with_check_digit(nine: &str) -> String {
    let products = nine.bytes().zip([2, 1].repeat(5)).map(|(digit, by)| (digit - b'0') * by);
    let sum: u8 = products.map(|product| product / 10 + product % 10).sum();
    format!("{nine}{}", (10 - sum % 10) % 10)
}

/// Returns distinct, valid identity numbers of ten digits, for people born from 1950 to 1999.
fn identity_numbers(count: u64) -> Vec<String> {
    (0..count).map(|n| with_check_digit(&format!("{}0{}11238", 50 + n % 50, 1 + n / 50))).collect()
}

/// Returns reproducible random numbers with so many digits.
fn random_numbers(seed: u64, digits: u32, count: usize) -> Vec<String> {
    let mut rng = Rand64::new(seed.into());
    let least = 10_u64.pow(digits - 1);
    let next = || rng.rand_range(least..10 * least).to_string();
    core::iter::repeat_with(next).take(count).collect()
}

fn map_each(values: &[String], change: impl Fn(&str) -> String) -> Vec<String> {
    values.iter().map(|value| change(value)).collect()
}

fn csv_with_column(name: &str, values: &[String]) -> String {
    format!(
        "Ort;{name};Belopp\n{}",
        map_each(values, |value| format!("Provby;{value};5\n")).concat()
    )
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

fn office_document(part: &str, content: &str) -> Vec<u8> {
    zip_archive(&[("[Content_Types].xml", b"<Types/>"), (part, content.as_bytes())])
}

/// Ways to write an identity number, separated by `|`.
const ORDINARY_SPELLINGS: &str = "121212-1212|19121212-1212|191212121212|1212121212|121212+1212|121212 1212|\
        121212–1212|121212—1212|121212‑1212|121212−1212|121212 - 1212|121212\u{a0}1212|\
        19121212\u{202f}1212|19 121212-1212|1912-12-12-1212|1912-12-12 1212|1912.12.12-1212|\
        12 12 12-1212|pnr.121212-1212|pnr.1212121212|pnr1212121212|Tolvan/121212-1212|\
        Tolvan-191212121212|Tolvan121212-1212|beslut_121212-1212.pdf|beslut_191212121212.pdf|\
        19121212_1212.pdf|beslut%20121212-1212.pdf|SE121212121201|SE 1212121212 01|161212121212|\
        121272-1219|(19121212-1212)|121212-1212.|Sökande: 121212-1212, Provby|1212121212.0|\
        1.91212121212E+11|2024-01-01_121212-1212|personnr 101011237|pnr 1 212 121 212";

#[test]
fn ordinary_spellings_are_found_in_prose() {
    for spelling in ORDINARY_SPELLINGS.split('|') {
        assert!(has_identity_number(&format!("Se {spelling} här")), "{spelling}");
    }
}

#[test]
fn ordinary_spellings_are_found_in_cells() {
    for spelling in ORDINARY_SPELLINGS.split('|') {
        println!("{spelling}");
        assert_finding(csv_with_column("Text", &[spelling.to_owned()]), "a.csv", "“Text”");
    }
}

#[test]
fn a_valid_number_is_found_beside_an_invalid_one() {
    assert!(has_identity_number("121212-1212 121212-1213"));
}

#[test]
fn other_numbers_are_not_identity_numbers() {
    let invalid = ["121212-1213", "121312-1212", "101011237", "12121212121212", ""];
    let of_companies = ["556036-0793", "165560360793", "SE556036079301"];
    let decimals_and_dates = ["17.1212121212", "17,1212121212", "1212121212.5", "2024-01-01"];
    let references =
        ["DNR-121212-1212", "SE121212-121201", "Faktura 1212121212", "Tel: 0701011231"];
    let hexadecimal = ["3fa1212121212bc4", "a1212121212f"];
    let uuids = ["19121212-1212-4abc-8def-0123456789ab", "0a1b2c3d-1111-4abc-8def-191212121212"];

    let others =
        [&invalid[..], &of_companies, &decimals_and_dates, &references, &hexadecimal, &uuids];
    for other in others.concat() {
        assert!(!has_identity_number(other), "{other}");
    }
}

#[test]
fn a_timestamp_with_a_valid_check_digit_is_not_an_identity_number() {
    let timestamp = format!("export_20{}.csv", with_check_digit("240101123"));
    assert!(!has_identity_number(&timestamp), "{timestamp}");
}

#[test]
fn one_identity_number_is_found_below_many_numbers_of_another_form() {
    let invoices = ten_digit_invoice_numbers();
    let labelled_invoices = map_each(&invoices, |number| format!("Faktura {number}"));
    let companies = organisation_numbers(2, 2_000);
    let case_numbers: Vec<String> =
        (100..900).map(|serial| format!("20250314-0{serial}")).collect();
    let ten_digits = identity_numbers(1).remove(0);
    let (birthday, suffix) = ten_digits.split_at(6);

    for (others, identity_number) in [
        (&invoices, format!("{birthday}-{suffix}")),
        (&invoices, format!("19{ten_digits}")),
        (&invoices, format!("pnr {ten_digits}")),
        (&labelled_invoices, format!("Bistånd {ten_digits}")),
        (&companies, ten_digits.clone()),
        (&case_numbers, IDENTITY_NUMBER.to_owned()),
    ] {
        let cells = [others.clone(), vec![identity_number]].concat();

        let expected = format!("in 1 row, starting at row {}", cells.len());
        assert_finding(csv_with_column("Text", &cells), "a.csv", &expected);
    }
}

#[test]
fn bare_identity_numbers_among_similar_numbers_are_found_if_they_are_too_many_for_chance() {
    let references_with_check_digit = map_each(&random_numbers(3, 9, 200), with_check_digit);
    let very_many_invoices = random_numbers(4, 10, 100_000);

    for (others, people) in [
        (ten_digit_invoice_numbers(), 50),
        (references_with_check_digit, 50),
        (very_many_invoices, 20),
    ] {
        let cells = [others, identity_numbers(people)].concat();

        assert_finding(csv_with_column("Text", &cells), "a.csv", "column “Text”");
    }
}

/// Returns the number of a child born in 200x, without the leading zeros that a spreadsheet drops.
fn shortened_number_of_child_born_in(year: u64) -> String {
    let number = with_check_digit(&format!("0{}0{}11238", year - 2000, (year - 2000).max(1)));
    number.trim_start_matches('0').to_owned()
}

#[test]
fn numbers_that_lost_their_leading_zeros_are_found() {
    let children: Vec<String> = (2001..=2009).map(shortened_number_of_child_born_in).collect();

    assert_finding(csv_with_column("Elev", &children), "a.csv", "in 9 rows");
}

#[test]
fn a_single_shortened_number_is_found_only_under_a_heading_that_says_what_it_is() {
    let born_2001 = [shortened_number_of_child_born_in(2001)];
    let born_2000 = [shortened_number_of_child_born_in(2000)];

    assert_finding(csv_with_column("Personnummer", &born_2001), "a.csv", "in 1 row,");
    assert_finding(csv_with_column("Pers.nr", &born_2000), "a.csv", "in 1 row,");
    let as_serial_number = csv_with_column("Löpnr", &born_2001);
    assert_eq!(privacy_findings(as_serial_number.as_bytes(), "a.csv"), NO_FINDINGS);
}

/// Returns the names and cells of columns whose numbers resemble identity numbers.
fn columns_of_harmless_numbers(rows: usize) -> [(&'static str, Vec<String>); 12] {
    let seed = u64::try_from(rows).unwrap();
    let minutes = (0..rows).map(|n| format!("{:02}{:02}{:02}", 1 + n / 1440, n / 60 % 24, n % 60));
    let minutes: Vec<String> = minutes.collect();
    let organisations = organisation_numbers(seed, rows);
    [
        ("Leverantör", organisations.clone()),
        ("Referens", [organisations.clone(), random_numbers(seed, 10, rows / 10)].concat()),
        ("Nummer", random_numbers(seed, 10, rows)),
        ("Id", random_numbers(seed, 12, rows)),
        ("Kod", random_numbers(seed, 9, rows)),
        ("OCR", map_each(&random_numbers(seed, 9, rows), with_check_digit)),
        (
            "Bankgiro",
            map_each(&random_numbers(seed, 7, rows), |n| {
                with_check_digit(&format!("00{n}"))[2..].to_owned()
            }),
        ),
        ("Kontakt", map_each(&random_numbers(seed, 7, rows), |digits| format!("070{digits}"))),
        ("Tid", map_each(&minutes, |time| format!("202401{time}"))),
        ("Dag", map_each(&minutes, |time| format!("198401{time}"))),
        ("Ärende", (0..rows.min(9_000)).map(|n| format!("20250314-{:04}", n + 10)).collect()),
        ("Latitud", map_each(&random_numbers(seed, 10, rows), |digits| format!("59,{digits}"))),
    ]
}

#[test]
fn columns_of_other_long_numbers_give_no_finding_or_warning() {
    for rows in [20, 300, 20_000] {
        for (name, values) in columns_of_harmless_numbers(rows) {
            let csv = csv_with_column(name, &values);
            let xml = format!("<a><b>{}</b></a>", values.join("</b><b>"));
            let nested = zip_archive(&[("a.zip", &zip_archive(&[("a.csv", csv.as_bytes())]))]);

            for file in [csv.as_bytes(), xml.as_bytes(), &nested] {
                assert_eq!(
                    privacy_report(file, "a"),
                    PrivacyReport::default(),
                    "{name}, {rows} rows"
                );
            }
        }
    }
}

#[test]
fn text_around_a_table_is_searched() {
    let rows = "Ort;Antal\nProvby;1\nExempelby;2\n";

    assert_finding(format!("Lista för {IDENTITY_NUMBER}\n\n{rows}"), "title.csv", "at line 1.");
    assert_finding(format!("{rows}\nKälla: 1212121212\n"), "footnote.csv", "at line 5.");
    assert_finding(
        rows.replace("Antal", &format!("Lön {IDENTITY_NUMBER}")),
        "heading.csv",
        "at line 1.",
    );
    assert_finding(rows, "beslut_121212-1212.csv", "The name of the file");
}

#[test]
fn prose_is_searched_in_other_encodings() {
    let text = format!("\u{feff}Beslut för {IDENTITY_NUMBER}.");
    let utf16: Vec<u8> = text.encode_utf16().flat_map(u16::to_be_bytes).collect();

    assert_finding(utf16, "utf16.txt", "personal identity number");
    assert_finding(b"F\xf6r 121212\x961212", "windows.txt", "personal identity number");
}

#[test]
fn a_number_that_is_wrapped_over_two_lines_is_found() {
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
fn a_number_that_is_split_into_runs_of_text_is_found() {
    let word_runs = "<w:p><w:r><w:t>1212</w:t></w:r><w:proofErr/><w:r><w:rPr><w:b/></w:rPr>\
        <w:t>12</w:t><w:noBreakHyphen/><w:t>1212</w:t></w:r></w:p>";
    let slide_runs = "<a:p><a:r><a:t>121212-</a:t></a:r><a:r><a:t>1212</a:t></a:r></a:p>";
    let open_document = b"<text:p>121212<text:s/><text:span>1212</text:span></text:p>";

    assert_finding(office_document("word/document.xml", word_runs), "a.docx", "word/document.xml");
    assert_finding(office_document("word/header1.xml", word_runs), "a.docx", "a page header");
    assert_finding(office_document("ppt/slides/slide1.xml", slide_runs), "a.docx", "slide1");
    let odt = zip_archive(&[("mimetype", b"x"), ("content.xml", open_document)]);
    assert_finding(odt, "a.odt", "content.xml");
}

#[test]
fn all_parts_of_office_documents_are_searched() {
    for (part, content, place_in_message) in [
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
        assert_finding(office_document(part, content), "a.docx", place_in_message);
    }
}

#[test]
fn the_id_of_a_charts_axis_is_no_identity_number() {
    let chart = office_document("xl/charts/chart1.xml", r#"<c:axId val="1212121212"/>"#);

    assert_clean(&chart, "a.xlsx");
}

/// Returns the XML of an ods sheet with one cell below a heading.
fn ods_sheet(attributes: &str, cell: &str) -> String {
    let row = |text| format!("<table-row><table-cell><p>{text}</p></table-cell></table-row>");
    format!("<table {attributes}>{}{}</table>", row("Namn"), row(cell))
}

fn hidden_ods_sheet_named(name: &str) -> String {
    let style = "<style name='h'><table-properties display='false'/></style>";
    style.to_owned() + &ods_sheet(&format!("name='{name}' style-name='h'"), "x")
}

fn ods_file(sheets: &[String]) -> Vec<u8> {
    zip_archive(&[("mimetype", b"x"), ("content.xml", sheets.concat().as_bytes())])
}

#[test]
fn a_sheet_beyond_the_limit_of_400_tables_is_searched() {
    let first_400 = ods_sheet("name='Blad'", "x").repeat(400);
    let last = ods_sheet("name='Sist'", IDENTITY_NUMBER);

    assert_finding(ods_file(&[first_400, last]), "a.ods", "1 personal");
}

#[test]
fn a_number_in_the_name_of_a_hidden_sheet_is_found_and_masked() {
    let file = ods_file(&[ods_sheet("name='Blad'", "x"), hidden_ods_sheet_named(IDENTITY_NUMBER)]);

    let found = privacy_findings(&file, "a.ods");

    assert_eq!(found[0], "The workbook has a hidden sheet, “********-****”.");
    assert_contains(&found[1], "1 personal identity number");
}

#[test]
fn a_workbook_with_only_hidden_sheets_is_a_finding() {
    let file = ods_file(&[hidden_ods_sheet_named(IDENTITY_NUMBER)]);

    assert_contains(&privacy_findings(&file, "a.ods")[1], "are hidden");
}

#[test]
fn a_number_in_the_name_of_a_column_is_masked() {
    let named = csv_with_column(&format!("Lön {IDENTITY_NUMBER}"), &[IDENTITY_NUMBER.to_owned()]);
    assert_finding(named, "a.csv", "column “Lön ********-****”");
}

#[test]
fn archives_are_searched_at_every_level() {
    let xml = format!("<a>{IDENTITY_NUMBER}</a>");
    let inner = zip_archive(&[("a.csv", b"a;b\n1;2\n"), ("case.xml", xml.as_bytes())]);

    assert_finding(&inner, "a.zip", "“case.xml”");
    assert_finding(gzip(xml.as_bytes()), "a.xml.gz", "at line 1");
    assert_finding(gzip(&tar("inner.zip", &inner)), "a.tgz", "“inner.zip/case.xml”");
}

#[test]
fn the_names_of_members_are_searched() {
    assert_finding(zip_archive(&[("121212-1212/a.csv", b"a;b\n1;2\n")]), "a.zip", "file names");
}

#[test]
fn a_member_is_searched_although_a_later_one_has_the_same_name() {
    let xml = format!("<a>{IDENTITY_NUMBER}</a>");

    assert_finding(
        zip_archive(&[("a.xml", xml.as_bytes()), ("a.xml", b"<a/>")]),
        "a.zip",
        "“a.xml”",
    );
}

#[test]
fn a_workbook_in_nested_archives_is_searched() {
    let sheet = xlsx_with_sheet(br#"<row><c r="A1"><v>191212121212</v></c></row>"#);
    assert_finding(
        zip_archive(&[("b.zip", &zip_archive(&[("c.xlsx", &sheet)]))]),
        "a.zip",
        "b.zip/c.xlsx",
    );
}

#[test]
fn a_damaged_dbase_file_in_an_archive_is_searched() {
    let dbase = format!("\x03\x01\0\0 Tolvan   {IDENTITY_NUMBER}  ");
    assert_finding(zip_archive(&[("map.dbf", dbase.as_bytes())]), "a.zip", "“map.dbf”");
}

#[test]
fn members_with_names_in_a_dos_code_page_stay_apart() {
    let private = csv_with_column("Nr", &[IDENTITY_NUMBER.to_owned()]);
    let mut file = zip_archive(&[("L#n.csv", private.as_bytes()), ("L%n.csv", b"a;b\n1;2\n")]);
    // The placeholders become "ä" and "ö" in code page 437, and neither byte is valid UTF-8.
    file = replace_bytes(file, b"#n.csv", b"\x84n.csv");
    file = replace_bytes(file, b"%n.csv", b"\x94n.csv");

    let tables = read_tables(&file);

    let titles: Vec<_> = tables.iter().map(dela_tables::Table::title).collect();
    assert_eq!(titles, [Some("Län.csv"), Some("Lön.csv")]);
    assert_finding(file, "a.zip", "column “Nr”");
}

#[test]
fn a_damaged_file_is_a_finding() {
    let whole = zip_archive(&[("a.csv", b"a;b\n1;2\n")]);

    assert_finding(&whole[..40], "cut.zip", "damaged");
    assert_finding(&gzip(b"a;b\n1;2\n")[..22], "cut.csv.gz", "damaged");
    assert_finding(&tar("a.csv", &[b'a'; 900])[..700], "cut.tar", "damaged");
    assert_finding(b"\0\x01\x02\x03", "garbled.xlsx", "damaged");
}

#[test]
fn an_encrypted_member_is_a_finding() {
    let mut archive = zip_archive(&[("a.csv", b"a;b\n1;2\n")]);
    mark_as_encrypted(&mut archive, "a.csv");

    assert_finding(archive, "a.zip", "encrypted");
}

#[test]
fn more_than_eight_levels_of_archives_are_a_finding() {
    let nested = |levels| (0..levels).fold(b"a;b\n".to_vec(), |inner, _| gzip(&inner));

    assert_clean(&nested(8), "a.gz");
    assert_finding(nested(9), "a.gz", "too many archives");
}

#[test]
fn an_archive_of_more_than_4096_files_is_a_finding() {
    let names: Vec<String> = (0..4_097).map(|n| format!("{n}.md")).collect();
    let many: Vec<(&str, &[u8])> = names.iter().map(|name| (&**name, &b""[..])).collect();

    assert_finding(zip_archive(&many), "a.zip", "too many files");
}

#[test]
fn a_file_that_expands_too_much_is_a_finding_and_its_start_is_searched() {
    let bomb = gzip(format!("{IDENTITY_NUMBER}\n{}", " ".repeat(20_000_000)).as_bytes());

    let found = privacy_findings(&bomb, "a.csv.gz");

    assert_contains(&found[0], "too large");
    assert_contains(&found[1], "1 personal");
}

#[test]
fn a_format_that_cannot_be_checked_is_a_warning() {
    let image = b"\x89PNG\r\n\x1a\n";
    for (file, expected) in [
        (image.to_vec(), "The file has a format"),
        (b"%PDF-1.7\n".to_vec(), "The file has a format"),
        (b"7z\xbc\xaf\x27\x1c\0\x04".to_vec(), "The file has a format"),
        (zip_archive(&[("a.csv", b"a;b\n1;2\n"), ("map.png", image)]), ": map.png."),
        (office_document("word/media/image1.pdf", "%PDF-1.7"), ": word/media/image1.pdf."),
    ] {
        assert_only_warning(&file, "a.bin", expected);
    }
}

/// Returns the names and bytes of files that have `value` in one cell, alone and in archives.
fn parquet_json_stat_and_shapefiles_with(value: &str) -> [(&'static str, Vec<u8>); 8] {
    let json_stat = |label: &str| {
        format!(
            r#"{{"version":"2.0","class":"dataset","id":["a"],"size":[2],"value":[1,2],
            "dimension":{{"a":{{"category":{{"index":["x","y"],"label":{{"x":"{label}"}}}}}}}}}}"#
        )
    };

    let table = parquet_file(&["Provby", value]);
    let shapes = zip_of_members(&shapefile_members(value));
    [
        ("a.parquet.gz", gzip(&table)),
        ("a.zip", zip_archive(&[("a.parquet", &table)])),
        ("a.tar", tar("a.parquet", &table)),
        ("a.parquet", table),
        ("a.json", json_stat(value).into_bytes()),
        ("a.dbf", shapefile_members(value)[2].1.clone()),
        ("b.tar", tar("a.zip", &shapes)),
        ("b.zip", shapes),
    ]
}

#[test]
fn harmless_parquet_json_stat_and_shapefiles_give_no_warning() {
    for (name, file) in parquet_json_stat_and_shapefiles_with("Exempelby") {
        assert_clean(&file, name);
    }
}

#[test]
fn parquet_json_stat_and_shapefiles_are_fully_checked() {
    for (name, file) in parquet_json_stat_and_shapefiles_with(IDENTITY_NUMBER) {
        assert_finding(&file, name, "personal identity number");
        assert_eq!(privacy_report(&file, name).warnings, [], "{name}");
    }
}

#[test]
fn a_truncated_parquet_file_gives_a_privacy_warning() {
    let cut = privacy_report(&parquet_file(&["Provby"])[..40], "a.parquet");
    assert_eq!(cut.warnings.len(), 1, "{cut:?}");
}

#[test]
fn deleted_records_of_a_shapefile_are_searched() {
    let mut members = shapefile_members(IDENTITY_NUMBER);
    let dbase = &mut members[2].1;
    let value = dbase.windows(4).position(|four| four == b"1912").unwrap();
    // A record that begins with `*` is deleted.
    dbase[value - 1] = b'*';
    assert_finding(zip_of_members(&members), "a.zip", "“k/BAD.DBF”");
}

#[test]
fn cells_outside_a_range_are_still_checked() {
    let file = format!("Ort;Antal;;Personnummer\nProvby;3;;{IDENTITY_NUMBER}\nÅby;5;;101011237\n");
    let mut schema = TableSchema::default();
    schema.dialect.range = Some("A:B".to_owned());

    let (table, findings) = table_and_findings(file.as_bytes(), "a.csv", schema);

    assert_eq!(column_keys(&table), ["Ort", "Antal"]);
    assert!(findings.iter().any(|finding| finding.contains("2 personal")), "{findings:?}");
}

/// Returns the same lines as xlsx, xls, ods and CSV, each with the name of its format.
fn in_every_table_format(lines: [[&str; 2]; 4]) -> Vec<(&'static str, Vec<u8>)> {
    let rows = lines.iter().map(|cells| cells.map(text_cell).to_vec()).collect();
    let csv = lines.map(|cells| cells.join(";")).join("\n").into_bytes();
    workbook_in_each_format(&[("Blad1", rows)]).into_iter().chain([("csv", csv)]).collect()
}

#[test]
fn rows_that_a_schema_skips_are_still_checked() {
    // Only the heading shows that nine digits are an identity number.
    for value in [IDENTITY_NUMBER, "101011237"] {
        let lines = [["Personnummer", "Ort"], [value, "Provby"], ["-", "Ängsby"], [value, "Åby"]];
        for (format, file) in in_every_table_format(lines) {
            let mut only_row_3 = read_table(&file).schema();
            only_row_3.columns.clear();
            only_row_3.dialect.header_rows = Some(vec![1]);
            only_row_3.dialect.first_row = Some(3);
            only_row_3.dialect.footer_rows = Some(1);

            let (table, findings) = table_and_findings(&file, format, only_row_3);

            assert_eq!(data_rows(&table), ["-|Ängsby"], "{format}");
            assert_single_message(&findings, "1 personal");
        }
    }
}

#[test]
fn bare_digits_in_a_url_only_get_a_warning() {
    for digits in ["191212121212", "1212121212"] {
        let url = format!("https://example.org/bilder/{digits}.jpg");
        for (file, name) in [
            (format!("namn;bild\nParken;{url}\n"), "a.csv"),
            (format!(r#"[{{"bild":"{}"}}]"#, url.replace('/', "\\/")), "a.json"),
            (format!(r#"<plats><bild src="{url}"/></plats>"#), "a.xml"),
        ] {
            assert_only_warning(file.as_bytes(), name, "URL");
        }
    }
}

#[test]
fn digits_that_also_stand_outside_their_url_are_a_finding() {
    for digits in ["191212121212", "1212121212"] {
        let url = format!("https://example.org/bilder/{digits}.jpg");

        assert_finding(format!("namn;bild\n{digits};{url}\n"), "a.csv", "“namn”");
        assert_finding(format!("namn;bild\nParken;{url} {digits}\n"), "a.csv", "“bild”");
    }
}

#[test]
fn a_number_with_a_dash_is_a_finding_in_a_url_too() {
    let file = format!("namn;bild\nA;https://provby.example/{IDENTITY_NUMBER}.jpg\n");
    let tables = dela_tables::read(file.as_bytes(), dela_tables::Hint::default());

    assert_eq!(dela_tables::check_privacy(file.as_bytes(), "a.csv", &tables).findings.len(), 1);
}

#[test]
fn a_number_that_a_url_labels_as_an_identity_number_is_a_finding() {
    let labelled = format!("namn;länk\nParken;https://example.org/?pnr={IDENTITY_NUMBER}\n");
    assert_finding(labelled, "a.csv", "“länk”");
}

#[test]
fn a_number_in_the_cell_after_a_url_is_a_finding() {
    assert_finding(format!("https://example.org/a,{IDENTITY_NUMBER}"), "a.bin", "identity number");
}

#[test]
fn other_digits_in_a_url_get_no_warning() {
    assert_clean(b"namn;bild\nParken;https://example.org/1234567890.jpg\n", "a.csv");
}
