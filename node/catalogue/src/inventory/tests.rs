//! Tests of importing and exporting inventories.

use std::collections::BTreeSet;

use dela_protocol::dcat::Text;

use super::*;
use crate::fetch::NoWeb;
use crate::import::{self, ImportOptions};
use crate::reading::{self, Place, Task};

const NOTHING_PUBLISHED: &[Entry] = &[];
const AGENCY: AgencyId = AgencyId::from_bytes([1; 32]);

/// Two datasets, `:bad` and `:skolor`, which share a contact, and a service.
const CATALOGUE: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dct: <http://purl.org/dc/terms/> .
@prefix vcard: <http://www.w3.org/2006/vcard/ns#> .
@prefix : <https://aby.example/> .
:catalogue a dcat:Catalog ; dcat:dataset :bad, :skolor .
:api a dcat:DataService ; dct:title "API"@sv .
:desk a vcard:Organization ; vcard:fn "Kundtjänst" ; vcard:hasEmail <mailto:info@aby.example> .
:bad a dcat:Dataset ; dct:title "Bad"@sv, "Baths"@en, "Bäder"@de ;
  dct:description "=1+1; \"så\"\r\nrad två "@sv, "'=quoted"@en ;
  dcat:keyword "sjö, hav"@sv, "bad"@sv ; dct:issued "i fjol" ; dcat:contactPoint :desk ;
  dcat:theme <http://publications.europa.eu/resource/authority/data-theme/EDUC>, :theme ;
  dct:spatial [ dcat:bbox "POLYGON((1 1,2 2,1 2,1 1))" ] ; dcat:distribution :a, :b .
:a a dcat:Distribution ; dcat:accessURL :a.csv ; dct:format "text/csv" ; dcat:byteSize 12 ;
  dct:license <https://creativecommons.org/licenses/by/4.0/deed.sv> .
:b a dcat:Distribution ; dcat:accessURL :b.json ; dct:title "Som JSON"@sv ;
  dct:format <http://publications.europa.eu/resource/authority/file-type/JSON> .
:skolor a dcat:Dataset ; dct:title "Skolor" ; dcat:contactPoint :desk .
"#;

fn published(entries: Vec<Entry>) -> Published {
    let name = vec![Text { text: "Åby kommun".to_owned(), language: None }];
    let publisher = Publisher { iri: "https://aby.example/".to_owned(), name, kind: None };
    Published::new(AGENCY, Some(publisher), entries)
}

fn published_catalogue() -> Vec<Entry> {
    import::read(CATALOGUE.as_bytes(), &ImportOptions::default(), &AGENCY).unwrap().entries
}

/// Reads an inventory and merges it with the published `entries`.
fn import(file: impl AsRef<[u8]>, entries: &[Entry]) -> Result<Reading, Unreadable> {
    let place = Place::File { form: None, base: None, is_whole: false };
    let language = Language::English;
    let task = Task { agency: AGENCY, place, language, check: None, is_wanted: true };
    let rows = reading::read(&task, file.as_ref(), &NoWeb)?.unwrap();
    merge(&rows, &published(entries.to_vec()), CheckOptions { language, ..CheckOptions::default() })
}

fn entries(reading: &Reading) -> Vec<Entry> {
    let entry = |it: &Statement| Entry {
        kind: it.kind,
        description: Description::decode(&it.body).unwrap(),
    };
    reading.statements.iter().map(entry).collect()
}

/// Imports a file, and asserts that importing it again changes nothing.
fn import_twice(file: impl AsRef<[u8]>, before: &[Entry]) -> Vec<Entry> {
    let after = entries(&import(&file, before).unwrap());
    assert_eq!(entries(&import(&file, &after).unwrap()), after, "a second import differs");
    after
}

/// Returns the local name of each predicate, with its value.
fn facts(entries: &[Entry], iri: &str) -> BTreeSet<String> {
    let entries = entries.iter().filter(|entry| entry.description.iri().ends_with(iri));
    let fact = |(_, predicate, object): (_, &str, &dela_protocol::description::Object)| {
        format!("{} {}", predicate.rsplit(['/', '#']).next().unwrap(), object.text().unwrap_or("_"))
    };
    entries.flat_map(|entry| entry.description.triples().map(fact)).collect()
}

fn exported_rows(language: Language) -> Vec<Vec<String>> {
    let all = published_catalogue().into_iter().filter(|entry| entry.kind == RecordKind::Dataset);
    all.map(|entry| export(&entry.description, language)).collect()
}

/// Edits cells in the exported row of `:bad`, and returns the removed and the added facts.
fn changes_after_editing(cells: &[(&str, &str)]) -> String {
    let mut rows = exported_rows(Language::English);
    for (name, text) in cells {
        let at = template(Language::English).iter().position(|it| it.name == *name).unwrap();
        rows[0][at] = (*text).to_owned();
    }
    let before = published_catalogue();
    let file = to_csv(&rows, Language::English);
    let after = import_twice(file, &before);
    assert_eq!(facts(&after, "skolor"), facts(&before, "skolor"));
    let before = facts(&before, "bad");
    let after = facts(&after, "bad");
    let removed = before.difference(&after).map(|fact| format!("-{fact}"));
    let added = after.difference(&before).map(|fact| format!("+{fact}"));
    removed.chain(added).collect::<Vec<_>>().join(" | ").replace("https://aby.example/", "")
}

fn warning_rules(reading: &Reading) -> Vec<&str> {
    reading.account.report.warnings.iter().map(|finding| finding.rule.as_str()).collect()
}

fn all_facts(entries: &[Entry]) -> BTreeSet<String> {
    facts(entries, "")
}

fn error_message(file: &str) -> String {
    import(file, NOTHING_PUBLISHED).unwrap_err().message
}

/// Returns the IRI that the only row of a file gets.
fn iri_of_row(file: &str, published: &[Entry]) -> String {
    import_twice(file, published)[0].description.iri().to_owned()
}

fn distribution_count(file: &str) -> u64 {
    import_twice(file, NOTHING_PUBLISHED);
    import(file, NOTHING_PUBLISHED).unwrap().account.report.distributions
}

/// Returns an inventory with a caption above its header, and one row.
fn inventory_of_one_row(headers_and_cells: &[(&str, &str)]) -> String {
    let (headers, cells): (Vec<_>, Vec<_>) = headers_and_cells.iter().copied().unzip();
    format!("Förteckning 2025\n\n{}\n{}\n", headers.join(";"), cells.join(";"))
}

#[test]
fn rows_become_datasets_with_values_in_words() {
    let file = inventory_of_one_row(&[
        ("TITEL *", "Bad"),
        ("Beskrivning (kort)", "Prover."),
        ("Licens", "CC BY 4.0"),
        ("Länk", "www.aby.example/a.csv, https://aby.example/b?x=1,2"),
        ("Format", "csv, JSON"),
        ("Tema", "Miljö, Utbildning, kultur och sport"),
        ("Uppdateringsfrekvens", "Varje år"),
        ("Senast ändrad", "14 mars 2025"),
        ("Kontakt", "a@aby.example"),
        ("Sökord", "sjö, hav"),
        ("Omrade", "Åby"),
    ]);

    let facts = all_facts(&import_twice(file, NOTHING_PUBLISHED));

    for expected in [
        "title Bad",
        "license http://creativecommons.org/licenses/by/4.0/",
        "accessURL https://www.aby.example/a.csv",
        "accessURL https://aby.example/b?x=1,2",
        "format text/csv",
        "format application/json",
        "theme http://publications.europa.eu/resource/authority/data-theme/EDUC",
        "theme http://publications.europa.eu/resource/authority/data-theme/ENVI",
        "accrualPeriodicity http://publications.europa.eu/resource/authority/frequency/ANNUAL",
        "modified 2025-03-14",
        "hasEmail mailto:a@aby.example",
        "keyword hav",
        "prefLabel Åby",
        "name Åby kommun",
    ] {
        assert!(facts.contains(expected), "{expected} in {facts:#?}");
    }
}

#[test]
fn only_an_unknown_column_gives_a_warning() {
    let file = "TITEL *;Beskrivning (kort);Licens;Länk;Format;Tema;\
        Uppdateringsfrekvens;Senast ändrad;Kontakt;Sökord;Omrade;Handläggare\n\
        Bad;Prover.;CC BY 4.0;www.aby.example/a.csv, https://aby.example/b?x=1,2;csv, JSON;\
        Miljö, Utbildning, kultur och sport;Varje år;14 mars 2025;a@aby.example;sjö, hav;Åby;Bo\n";

    let warnings = import(file, NOTHING_PUBLISHED).unwrap().account.report.warnings;

    assert_eq!(warnings.len(), 1);
    assert_eq!(warnings[0].message, "The column is not imported: L (Handläggare)");
}

#[test]
fn encodings_and_delimiters_give_the_same_datasets() {
    let utf_8 = "Titel;Beskrivning;Licens\nÅar och sjöar;Prover från sjöar.;CC0\n";
    let latin_1: Vec<u8> = utf_8.chars().map(|c| u8::try_from(c).unwrap()).collect();
    let with_tabs = format!("\u{feff}{}", utf_8.replace(';', "\t"));
    let utf_16_with_tabs: Vec<u8> = with_tabs.encode_utf16().flat_map(u16::to_le_bytes).collect();
    let with_commas_and_crlf = utf_8.replace(';', ",").replace('\n', "\r\n").into_bytes();

    let expected = import_twice(utf_8, NOTHING_PUBLISHED);

    for file in [latin_1, utf_16_with_tabs, with_commas_and_crlf] {
        assert_eq!(import_twice(file, NOTHING_PUBLISHED), expected);
    }
}

#[test]
fn headers_are_recognised_as_people_write_them() {
    use columns::Field::{AccessUrl, Description, Title, TitleEn};
    for (header, field) in [
        ("Titel (engelska)", Some(TitleEn)),
        ("title_sv", Some(Title)),
        ("Titel på engelska*", Some(TitleEn)),
        ("Beskrivning\nmax 500 tecken", Some(Description)),
        ("dcat:accessURL", Some(AccessUrl)),
        ("Title (de)", None),
        ("Titel (finska)", None),
    ] {
        assert_eq!(columns::recognise_header(header).map(|column| column.field), field, "{header}");
    }
}

#[test]
fn everything_that_the_template_offers_is_recognised() {
    let untagged = dela_protocol::description::LiteralKind::Plain;
    for language in edit::LANGUAGES {
        for (column, field) in template(language).iter().zip(columns::exported()) {
            assert_eq!(
                columns::recognise_header(column.name).unwrap().field,
                field,
                "{}",
                column.name
            );
            for choice in &column.choices {
                assert!(values::parse(field, choice, &untagged).is_ok(), "{choice}");
            }
        }
    }
}

fn parsed_date(text: &str) -> Option<String> {
    dates::parse(text).ok().map(|date| date.text().unwrap().to_owned())
}

#[test]
fn dates_are_read_in_their_usual_forms() {
    let spreadsheet_serial_number = "45730";
    for text in [
        spreadsheet_serial_number,
        "20250314",
        "2025/3/14",
        "14.3.2025",
        "3/14/2025",
        "March 14, 2025",
    ] {
        assert_eq!(parsed_date(text).unwrap(), "2025-03-14", "{text}");
    }
}

#[test]
fn a_time_is_kept_unless_it_is_midnight() {
    assert_eq!(parsed_date("2025-03-14 00:00:00").unwrap(), "2025-03-14");
    assert_eq!(parsed_date("2025-03-14 8:30").unwrap(), "2025-03-14T08:30:00");
}

#[test]
fn ambiguous_and_invalid_dates_are_refused() {
    for text in ["3/4/2025", "2025-02-30", "2011/12", "2019-2024", "14/3/25", "i fjol"] {
        assert_eq!(parsed_date(text), None, "{text}");
    }
}

#[test]
fn all_errors_are_listed_with_row_and_column() {
    let file = concat!(
        "Lista\n",
        "Titel;Beskrivning;;Licens;Utgiven\n",
        "Bad;Prover.;;Fri;3/4/2025\n", // Row 3 has an unknown licence and an ambiguous date.
        "\n",
        ";Utan titel.;;;\n", // Row 5 has no title.
        "bad;Igen.;;;\n",    // Row 6 repeats a title.
        "Summa;;;;\n",       // Row 7 has no description.
    );

    let message = error_message(file);

    let places: Vec<_> = message.lines().map(|line| line.split(':').next().unwrap()).collect();
    let expected = [
        "the inventory has 5 errors",
        "row 3, column E (Utgiven)",
        "row 3, column D (Licens)",
        "row 5, column A (Titel)",
        "row 6, column A (Titel)",
        "row 7, column B (Beskrivning)",
    ];
    assert_eq!(places, expected, "{message}");
}

#[test]
fn only_the_first_50_errors_are_listed() {
    // Each row has an unknown licence and is followed by a blank one, so the 50th is row 100.
    let rows: Vec<_> = (0..200).map(|number| format!("D{number};Text;Fri\n\n")).collect();

    let message = error_message(&format!("Titel;Beskrivning;Licens\n{}", rows.concat()));

    assert!(message.contains("\nrow 100, column C"), "{message}");
    assert!(message.ends_with("and 150 more"), "{message}");
}

#[test]
fn a_table_of_data_is_not_an_inventory() {
    for file in ["Namn;Beskrivning;Adress\nÅviken;Strand;Åvägen 1\n", "År,Antal\n2024,5\n"] {
        assert!(!is_inventory(file.as_bytes()));
        assert!(import(file, NOTHING_PUBLISHED).unwrap_err().hint.contains("dela put"));
    }
}

#[test]
fn a_doubtful_inventory_is_refused_with_the_cause() {
    for (file, cause) in [
        ("Titel;Beskrivning\nBad;\"Prover\nSkolor;Alla\n", "never closed"),
        ("Lista\nTitel,Beskrivning\nA,Text\nB,Text\nBad,Sjö, hav\n", "row 5, column C"),
        ("Titel;Beskrivning;Licens;License\nBad;Prover;CC0;CC0\n", "means the same as column C"),
        ("Titel;Beskrivning;Licens\n", "no rows"),
        ("Titel;Beskrivning;Telefon\nBad;Prover;846500400\n", "begins with 0 or +"),
    ] {
        let message = error_message(file);
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn a_new_title_without_an_identifier_is_a_new_dataset() {
    let published = import_twice("Titel;Beskrivning\nBad;Prover.\n", NOTHING_PUBLISHED);

    let iri = iri_of_row("Titel;Beskrivning\nBadplatser;Prover.\n", &published);

    assert_ne!(iri, published[0].description.iri());
}

#[test]
fn a_no_break_space_in_a_title_does_not_change_the_iri() {
    let with_no_break_space = "Titel;Beskrivning\nVåra\u{a0}bad;Prover.\n";
    let with_space = "Titel;Beskrivning\nVåra bad;Prover.\n";

    let iri = iri_of_row(with_no_break_space, NOTHING_PUBLISHED);

    assert_eq!(iri, iri_of_row(with_space, NOTHING_PUBLISHED));
}

#[test]
fn once_a_row_has_an_identifier_its_title_can_change() {
    let original = import_twice("Titel;Beskrivning\nBad;Prover.\n", NOTHING_PUBLISHED);
    let numbered = import_twice("ID;Titel;Beskrivning\n7;Bad;Prover.\n", &original);

    let iri = iri_of_row("ID;Titel;Beskrivning\n7;Badplatser;Prover.\n", &numbered);

    assert_eq!(iri, original[0].description.iri());
}

#[test]
fn a_title_matches_a_dataset_that_was_imported_as_rdf() {
    let iri = iri_of_row("Titel;Beskrivning\nbad;Prover.\n", &published_catalogue());

    assert_eq!(iri, "https://aby.example/bad");
}

#[test]
fn a_row_cannot_have_the_iri_of_a_service() {
    let file = "IRI;Titel;Beskrivning\nhttps://aby.example/api;A;B\n";

    let error = import(file, &published_catalogue()).unwrap_err();

    assert!(error.message.contains("not a dataset"), "{error}");
}

#[test]
fn rows_that_are_not_public_are_restricted_or_left_out() {
    let file = concat!(
        "Titel;Beskrivning;Öppna data;Sekretess;Publicera\n",
        "A;Text;Nej;;ja\n",    // Restricted: not open data.
        "B;Text;;Ja;x\n",      // Restricted: confidential.
        "Hemlig;Text;;;nej\n", // Left out: not to be published.
        "D;Text;Ja;Nej;Ja\n",  // Public.
    );

    let reading = import(file, NOTHING_PUBLISHED).unwrap();

    let datasets = entries(&reading);
    let is_restricted = |entry: &&Entry| crate::vocabulary::is_restricted(&entry.description);
    assert_eq!(datasets.len(), 3);
    assert_eq!(datasets.iter().filter(is_restricted).count(), 2);
    assert!(!all_facts(&datasets).contains("title Hemlig"));
    assert!(!format!("{reading:?}").contains("Hemlig"));
    assert_eq!(
        warning_rules(&reading),
        ["inventory-left-out", "inventory-not-public", "inventory-not-public"]
    );
}

#[test]
fn an_unclear_access_level_is_an_error() {
    assert!(import("Titel;Beskrivning;Åtkomst\nA;Text;Delvis\n", NOTHING_PUBLISHED).is_err());
}

fn exported_csv(language: Language) -> String {
    to_csv(&exported_rows(language), language)
}

#[test]
fn importing_an_unedited_export_changes_nothing() {
    let published = published_catalogue();
    let mut datasets = published.clone();
    datasets.retain(|entry| entry.kind == RecordKind::Dataset);

    for language in edit::LANGUAGES {
        assert_eq!(import_twice(exported_csv(language), &published), datasets);
    }
}

#[test]
fn an_export_escapes_formulas_with_an_apostrophe() {
    for language in edit::LANGUAGES {
        let file = exported_csv(language);

        // The published descriptions begin with `=1+1` and `'=quoted`.
        assert!(file.contains("\"'=1+1"), "{file}");
        assert!(file.contains("''=quoted"), "{file}");
    }
}

#[test]
fn an_export_is_checked_as_an_inventory() {
    for language in edit::LANGUAGES {
        let file = exported_csv(language);

        let report = reading::check(file.as_bytes(), None, None, CheckOptions::default()).unwrap();

        assert_eq!(report.format, FORMAT);
        assert_eq!(report.datasets, 2);
    }
}

#[test]
fn an_edited_cell_changes_only_its_property() {
    for (column, new_text, removed_and_added) in [
        ("Title (Swedish)", "=Badplatser", "-title Bad | +title =Badplatser"),
        ("Title (English)", "", "-title Baths"),
        ("Keywords (Swedish)", "sjö, hav; å", "-keyword bad | +keyword å"),
        ("Theme", "utbildning, kultur och sport", "-theme theme"),
        ("Issued", "2024", "-issued i fjol | +issued 2024"),
        ("Format", "XML\nJSON", "-format text/csv | +format application/xml"),
    ] {
        assert_eq!(changes_after_editing(&[(column, new_text)]), removed_and_added);
    }
}

#[test]
fn another_spelling_of_the_same_formats_changes_nothing() {
    assert_eq!(changes_after_editing(&[("Format", "csv; json")]), "");
}

#[test]
fn a_licence_is_added_only_to_the_distribution_that_lacks_it() {
    let changes = changes_after_editing(&[("Licence", "CC BY 4.0")]);

    assert_eq!(changes, "+license http://creativecommons.org/licenses/by/4.0/");
}

#[test]
fn editing_a_shared_contact_gives_the_dataset_its_own() {
    let changes = changes_after_editing(&[("Contact name", "Bo")]);

    assert_eq!(changes, "-contactPoint desk | -fn Kundtjänst | +contactPoint bad#contact | +fn Bo");
}

#[test]
fn a_distribution_with_a_new_url_keeps_its_other_properties() {
    let urls = "https://aby.example/new.csv\nhttps://aby.example/b.json";

    let changes = changes_after_editing(&[("Access URL", urls)]);

    assert_eq!(changes, "-accessURL a.csv | +accessURL new.csv");
}

#[test]
fn the_same_distributions_in_another_order_are_no_change() {
    let changes = changes_after_editing(&[
        ("Access URL", "https://aby.example/b.json\nhttps://aby.example/a.csv"),
        ("Format", "JSON\nCSV"),
        ("Licence", "-\nCC BY 4.0"),
    ]);

    assert_eq!(changes, "");
}

#[test]
fn a_removed_distribution_takes_its_properties_with_it() {
    let without_the_csv_file =
        [("Access URL", "https://aby.example/b.json"), ("Format", "JSON"), ("Licence", "")];

    let changes = changes_after_editing(&without_the_csv_file);

    assert_eq!(
        changes,
        "-accessURL a.csv | -byteSize 12 | -distribution a | -format text/csv | \
         -license https://creativecommons.org/licenses/by/4.0/deed.sv"
    );
}

#[test]
fn two_formats_or_downloads_in_one_row_are_two_distributions() {
    for file in [
        "Titel;Beskrivning;URL;Format\nA;B;https://aby.example/api;CSV, JSON\n",
        "Titel;Beskrivning;URL;Download\nA;B;;https://aby.example/a https://aby.example/b\n",
        "Titel;Beskrivning;URL;Download\nA;B;aby.example;https://aby.example/a, aby.example/b\n",
    ] {
        assert_eq!(distribution_count(file), 2, "{file}");
    }
}

#[test]
fn absent_columns_leave_their_properties_alone() {
    let published = published_catalogue();
    let only_empty_keywords = "IRI;Nyckelord\nhttps://aby.example/bad;\n";

    let imported = import_twice(only_empty_keywords, &published);

    let before = facts(&published, "bad");
    let after = facts(&imported, "bad");
    let removed: Vec<_> = before.difference(&after).collect();
    assert_eq!(removed, ["keyword bad", "keyword sjö, hav"]);
    assert!(after.is_subset(&before));
}

#[test]
fn rdf_cannot_pose_as_rows() {
    let file = "<urn:dela:inventory:row:2> a <http://www.w3.org/ns/dcat#Dataset> ; \
                <urn:dela:inventory:cell:title:41> \"Bad\" .";
    assert!(import(file, &published_catalogue()).unwrap_err().message.contains("is reserved"));
}

#[test]
fn a_new_row_with_the_old_title_does_not_overwrite_a_renamed_dataset() {
    let original = import_twice("Titel;Beskrivning\nBad;Prover.\n", NOTHING_PUBLISHED);
    let original_iri = original[0].description.iri();
    let renaming = format!("IRI;Titel;Beskrivning\n{original_iri};Vattenprover;Prover.\n");
    let renamed = import_twice(renaming, &original);

    let both = import_twice("Titel;Beskrivning\nBad;Simhallar.\nVattenprover;Prover.\n", &renamed);
    assert_eq!(both.len(), 2);
    assert!(both.contains(&renamed[0]));

    let iri_of_new_row_alone = iri_of_row("Titel;Beskrivning\nBad;Simhallar.\n", &renamed);
    assert_ne!(iri_of_new_row_alone, original_iri);
}

const TWO_DATASETS_TITLED_BAD: &str = "IRI;Titel;Beskrivning\nurn:x:a;Bad;A\nurn:x:b;Bad;B\n";

#[test]
fn a_title_that_matches_two_datasets_is_an_error() {
    let published = import_twice(TWO_DATASETS_TITLED_BAD, NOTHING_PUBLISHED);

    let error = import("ID;Titel;Beskrivning\n1;Bad;B\n", &published).unwrap_err();

    assert!(error.message.contains("matches 2 published datasets"), "{error}");
}

#[test]
fn a_title_matches_the_dataset_that_no_other_row_claims() {
    let published = import_twice(TWO_DATASETS_TITLED_BAD, NOTHING_PUBLISHED);
    let file = "IRI;ID;Titel;Beskrivning\n\
                ;1;Bad;B\n\
                urn:x:a;;Bad;A\n";

    let imported = import_twice(file, &published);

    assert!(facts(&imported, "urn:x:b").contains("identifier 1"));
}

fn inventory_with_url(url: &str) -> String {
    format!("Titel;Beskrivning;URL;Licens\nA;B;{url};\n")
}

#[test]
fn file_names_and_remarks_are_not_taken_for_urls() {
    for text in ["skolor.csv", "Rapport.PDF", "lista.xlsx", "brev.docx", "1.5", "Ladda ner"] {
        assert!(error_message(&inventory_with_url(text)).contains("not a URL"), "{text}");
    }
}

#[test]
fn a_host_name_is_taken_for_a_url() {
    for ending in ["se", "com", "org", "net", "nu", "eu", "info", "io", "gov", "example/a.csv"] {
        let file = inventory_with_url(&format!("aby.{ending}"));

        let facts = all_facts(&import_twice(file, NOTHING_PUBLISHED));

        assert!(facts.contains(&format!("accessURL https://aby.{ending}")), "{ending}");
    }
}

#[test]
fn an_unclear_licence_is_an_error() {
    for (licence, cause) in [("Licens:CC0", "not a known licence"), ("CC BY", "has no version")] {
        let file = format!("Titel;Beskrivning;URL;Licens\nA;B;aby.example;{licence}\n");

        let message = error_message(&file);

        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn formats_may_be_joined_by_a_word_or_a_slash() {
    for (formats, distributions) in [
        ("XML, CSV och JSON", 3),
        ("CSV/JSON", 2),
        ("text/csv", 1),
        ("Excel/XLSX", 1),
        ("RDF/XML", 1),
        ("Karta och tabell", 1),
    ] {
        let file = format!("Titel;Beskrivning;URL;Format\nA;B;https://aby.example/;{formats}\n");
        assert_eq!(distribution_count(&file), distributions, "{formats}");
    }
}

#[test]
fn longer_names_of_the_publish_column_keep_rows_out() {
    for name in ["Publicera som öppna data?", "Godkänd för publicering", "Can be published"] {
        let file = format!("Titel;Beskrivning;{name}\nA;Text;Ja\nB;Text;Nej\n");
        assert_eq!(import_twice(file, NOTHING_PUBLISHED).len(), 1, "{name}");
    }
}

/// Returns a row that becomes nine distributions, each with a URL of about 1,000 bytes.
fn large_row(number: usize) -> Row {
    let long_url = format!("a.example/{}", "a".repeat(999));
    let mut row = Row::new(number);
    row.insert(columns::Field::Title, "A".to_owned(), format!("Bad {number}"));
    row.insert(columns::Field::AccessUrl, "B".to_owned(), long_url);
    row.insert(columns::Field::Format, "C".to_owned(), "csv,".repeat(9));
    row
}

fn merge_error(rows: &[Row], budget: Budget) -> Option<String> {
    let merged = apply_within(rows, &published(Vec::new()), Problems::default(), budget);
    merged.err().map(|error| error.to_string())
}

#[test]
fn a_merge_stops_at_the_row_that_exceeds_its_budget() {
    // Each row costs nine values and about 9,100 bytes.
    let five_rows: Vec<Row> = (1..=5).map(large_row).collect();
    let enough_values = 50;
    let enough_bytes = 100_000;

    assert_eq!(merge_error(&five_rows, Budget::new(enough_values, enough_bytes)), None);

    let out_of_values = merge_error(&five_rows, Budget::new(25, enough_bytes)).unwrap();
    assert!(out_of_values.contains("at row 3, the inventory exceeds the limit of 25 values"));

    let out_of_bytes = merge_error(&five_rows, Budget::new(enough_values, 18_000)).unwrap();
    assert!(out_of_bytes.contains("at row 2"));
}

/// Returns the titles that are published from rows A, B, C… with these cells in one more column.
fn titles_published_with_column(header: &str, cells: &[&str]) -> String {
    let rows = ('A'..).zip(cells).map(|(title, cell)| format!("{title};Text;CC0;{cell}\n"));
    let file = format!("Titel;Beskrivning;Licens;{header}\n{}", rows.collect::<Vec<_>>().concat());
    let facts = facts(&entries(&import(file, NOTHING_PUBLISHED).unwrap()), "");
    facts.iter().filter_map(|fact| fact.strip_prefix("title ")).collect()
}

#[test]
fn a_status_column_holds_the_rows_that_are_not_ready() {
    // The cells belong to rows titled A, B, C and so on.
    for (header, cells, published_rows) in [
        ("Status", &["Publicerad", "Utkast", "Sekretess", "Vilande", ""][..], "A"),
        ("Läge", &["Publicerad", "Hos jurist", "Publicerad"], "AC"),
        ("Fas", &["Klar", "Utkast", "Pausad"], "A"),
        ("Steg", &["Klar", "Under granskning", "Hos Bo"], "A"),
        ("Anm", &["", "Utkast - ej klar", "Publicera inte än!", "Inga känsliga uppgifter"], "AD"),
        ("Godkänd", &["Ja", "Nej", ""], "A"),
    ] {
        assert_eq!(titles_published_with_column(header, cells), published_rows, "{header}");
    }
}

#[test]
fn a_column_about_secrecy_holds_the_rows_that_may_be_secret() {
    // The cells belong to rows titled A, B, C and so on.
    for (header, cells, published_rows) in [
        ("Märkning", &["", "Intern", ""][..], "AC"),
        ("Kommentar", &["Ring Bo om ny fil", "Omfattas av sekretess", "Ingen sekretess"], "AC"),
        ("Innehåller personuppgifter", &["Nej", "Ja", "", "Ja, namn"], "AC"),
        ("Informationsklass", &["Öppen", "K3", "0"], "AC"),
        ("Sekretessprövad", &["Ja", "Nej"], "A"),
    ] {
        assert_eq!(titles_published_with_column(header, cells), published_rows, "{header}");
    }
}

#[test]
fn a_column_that_only_resembles_a_status_holds_no_row() {
    // The cells belong to rows titled A, B and C.
    for (header, cells, published_rows) in [
        ("Enhet", &["Intern service", "Miljö", "Öppen förskola"][..], "ABC"),
        ("Senast publicerad", &["2025-03-14", ""], "AB"),
        ("Har API", &["Ja", "Nej"], "AB"),
        ("Personuppgiftsansvarig", &["Miljönämnden", "Bo"], "AB"),
        ("# Huvudman", &["Privat", "Kommunal"], "AB"),
    ] {
        assert_eq!(titles_published_with_column(header, cells), published_rows, "{header}");
    }
}

#[test]
fn a_publish_column_overrules_an_unclear_status_but_not_a_draft() {
    let row_a_is_dormant = "Vilande;ja";
    let row_b_is_a_draft = "Utkast;ja";

    let published_rows =
        titles_published_with_column("Status;Publicera", &[row_a_is_dormant, row_b_is_a_draft]);

    assert_eq!(published_rows, "A");
}

#[test]
fn an_inventory_whose_rows_are_all_held_is_refused() {
    for status in ["Utkast", "Vilande"] {
        let file = format!("Titel;Beskrivning;Licens;Status\nA;B;CC0;{status}\n");

        let error = import(file, NOTHING_PUBLISHED).unwrap_err();

        assert!(error.message.contains(status), "{error}");
        assert!(error.hint.contains('#'), "the hint must show how to have the column ignored");
    }
}

/// Returns an inventory with a row for each word. The identifier is the row's number, so it shifts
/// when a row is inserted, removed or moved.
fn rows_numbered_in_order(titles: &str) -> String {
    let rows = (1..).zip(titles.split(' ')).map(|(id, title)| format!("{id};{title};Text\n"));
    format!("ID;Titel;Beskrivning\n{}", rows.collect::<Vec<_>>().concat())
}

#[test]
fn shifted_identifiers_are_refused() {
    let published = import_twice(rows_numbered_in_order("Bad Skolor Utegym"), NOTHING_PUBLISHED);

    for titles in ["Avfall Bad Skolor Utegym", "Bad Skolor Ny Utegym", "Bad Utegym", "Skolor Bad"] {
        let error = import(rows_numbered_in_order(titles), &published).unwrap_err();
        assert!(error.message.contains("seem to have shifted"), "{titles}: {error}");
    }
}

#[test]
fn renamed_and_appended_rows_are_not_taken_for_a_shift() {
    let published = import_twice(rows_numbered_in_order("Bad Skolor Utegym"), NOTHING_PUBLISHED);

    for titles in ["Badplatser Skolor Utegym Avfall", "Bad Skolor Utegym Bad", "Bad Bad Utegym"] {
        import_twice(rows_numbered_in_order(titles), &published);
    }
}

#[test]
fn rows_with_iris_can_swap_titles() {
    let published = import_twice(rows_numbered_in_order("Bad Skolor Utegym"), NOTHING_PUBLISHED);
    let rows: Vec<_> =
        published.iter().map(|entry| export(&entry.description, Language::Swedish)).collect();
    let swapped = to_csv(&rows, Language::Swedish)
        .replace("\nBad;", "\nPLACEHOLDER;")
        .replace("\nSkolor;", "\nBad;")
        .replace("\nPLACEHOLDER;", "\nSkolor;");

    let imported = import_twice(swapped, &published);

    assert_ne!(imported, published);
}
