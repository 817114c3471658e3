//! Tests of importing and exporting inventories.

use std::collections::BTreeSet;

use dela_protocol::dcat::Text;

use super::*;
use crate::fetch::NoWeb;
use crate::import::{self, ImportOptions};
use crate::reading::{self, Place, Task};

const AGENCY: AgencyId = AgencyId::from_bytes([1; 32]);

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

fn catalogue() -> Vec<Entry> {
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
fn datasets(file: impl AsRef<[u8]>, before: &[Entry]) -> Vec<Entry> {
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

fn exported(language: Language) -> Vec<Vec<String>> {
    let all = catalogue().into_iter().filter(|entry| entry.kind == RecordKind::Dataset);
    all.map(|entry| export(&entry.description, language)).collect()
}

/// Edits cells of the first exported row, and returns the removed and the added facts.
fn edit(cells: &[(&str, &str)]) -> String {
    let mut rows = exported(Language::English);
    for (name, text) in cells {
        let at = template(Language::English).iter().position(|it| it.name == *name).unwrap();
        rows[0][at] = (*text).to_owned();
    }
    let before = catalogue();
    let file = to_csv(&rows, Language::English);
    let after = datasets(file, &before);
    assert_eq!(facts(&after, "skolor"), facts(&before, "skolor"));
    let before = facts(&before, "bad");
    let after = facts(&after, "bad");
    let removed = before.difference(&after).map(|fact| format!("-{fact}"));
    let added = after.difference(&before).map(|fact| format!("+{fact}"));
    removed.chain(added).collect::<Vec<_>>().join(" | ").replace("https://aby.example/", "")
}

fn rules(reading: &Reading) -> Vec<&str> {
    reading.account.report.warnings.iter().map(|finding| finding.rule.as_str()).collect()
}

#[test]
fn rows_become_datasets_with_values_in_words() {
    // The file has a caption above its header, and its last column is not a known one.
    let file = "Förteckning 2025\n\nTITEL *;Beskrivning (kort);Licens;Länk;Format;Tema;\
        Uppdateringsfrekvens;Senast ändrad;Kontakt;Sökord;Omrade;Handläggare\n\
        Bad;Prover.;CC BY 4.0;www.aby.example/a.csv, https://aby.example/b?x=1,2;csv, JSON;\
        Miljö, Utbildning, kultur och sport;Varje år;14 mars 2025;a@aby.example;sjö, hav;Åby;Bo\n";
    let found = facts(&datasets(file, &[]), "");
    for fact in [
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
        assert!(found.contains(fact), "{fact} in {found:#?}");
    }

    let warnings = import(file, &[]).unwrap().account.report.warnings;
    assert_eq!(warnings.len(), 1);
    assert_eq!(warnings[0].message, "The column is not imported: L (Handläggare)");
}

#[test]
fn encodings_and_delimiters_give_the_same_datasets() {
    let file = "Titel;Beskrivning;Licens\nÅar och sjöar;Prover från sjöar.;CC0\n";
    let latin: Vec<u8> = file.chars().map(|c| u8::try_from(c).unwrap()).collect();
    let wide = format!("\u{feff}{}", file.replace(';', "\t"));
    let wide: Vec<u8> = wide.encode_utf16().flat_map(u16::to_le_bytes).collect();
    for other in [latin, wide, file.replace(';', ",").replace('\n', "\r\n").into_bytes()] {
        assert_eq!(datasets(other, &[]), datasets(file, &[]));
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
        assert_eq!(columns::recognise(header).map(|it| it.field), field, "{header}");
    }

    // Every column and every choice of the template is recognised too.
    for language in edit::LANGUAGES {
        for (column, field) in template(language).iter().zip(columns::exported()) {
            assert_eq!(columns::recognise(column.name).unwrap().field, field, "{}", column.name);
            assert!(column.choices.iter().all(|choice| {
                values::parse(field, choice, &dela_protocol::description::LiteralKind::Plain)
                    .is_ok()
            }));
        }
    }
}

#[test]
fn dates_are_read_unless_they_are_ambiguous() {
    let day = |text| dates::parse(text).ok().map(|date| date.text().unwrap().to_owned());
    // 45730 is the day's serial number in a spreadsheet.
    for text in ["45730", "20250314", "2025/3/14", "14.3.2025", "3/14/2025", "March 14, 2025"] {
        assert_eq!(day(text).as_deref(), Some("2025-03-14"), "{text}");
    }
    assert_eq!(day("2025-03-14 00:00:00").as_deref(), Some("2025-03-14"));
    assert_eq!(day("2025-03-14 8:30").as_deref(), Some("2025-03-14T08:30:00"));
    for text in ["3/4/2025", "2025-02-30", "2011/12", "2019-2024", "14/3/25", "i fjol"] {
        assert_eq!(day(text), None, "{text}");
    }
}

#[test]
fn all_errors_are_listed_with_row_and_column() {
    // Row 3 has a bad licence and an ambiguous date, row 5 has no title, row 6 repeats a title, and
    // row 7 has no description.
    let file = "Lista\nTitel;Beskrivning;;Licens;Utgiven\nBad;Prover.;;Fri;3/4/2025\n\n\
                ;Utan titel.;;;\nbad;Igen.;;;\nSumma;;;;\n";
    let message = import(file, &[]).unwrap_err().message;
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

    // Only the first 50 errors are listed. With the blank lines, the 50th is in row 100.
    let rows: Vec<_> = (0..200).map(|number| format!("D{number};Text;Fri\n\n")).collect();
    let message = import(format!("Titel;Beskrivning;Licens\n{}", rows.concat()), &[]);
    let message = message.unwrap_err().message;
    assert!(message.contains("\nrow 100, column C") && message.ends_with("and 150 more"));
}

#[test]
fn other_tables_and_doubtful_files_are_refused() {
    for file in ["Namn;Beskrivning;Adress\nÅviken;Strand;Åvägen 1\n", "År,Antal\n2024,5\n"] {
        assert!(!is_inventory(file.as_bytes()));
        assert!(import(file, &[]).unwrap_err().hint.contains("dela put"));
    }
    for (file, cause) in [
        ("Titel;Beskrivning\nBad;\"Prover\nSkolor;Alla\n", "never closed"),
        ("Lista\nTitel,Beskrivning\nA,Text\nB,Text\nBad,Sjö, hav\n", "row 5, column C"),
        ("Titel;Beskrivning;Licens;License\nBad;Prover;CC0;CC0\n", "means the same as column C"),
        ("Titel;Beskrivning;Licens\n", "no rows"),
        ("Titel;Beskrivning;Telefon\nBad;Prover;846500400\n", "begins with 0 or +"),
    ] {
        let message = import(file, &[]).unwrap_err().message;
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn identity_follows_the_identifier_or_else_the_title() {
    let iri = |file: &str, before: &[Entry]| datasets(file, before)[0].description.iri().to_owned();
    let first = datasets("Titel;Beskrivning\nBad;Prover.\n", &[]);
    let original = first[0].description.iri();
    assert_ne!(iri("Titel;Beskrivning\nBadplatser;Prover.\n", &first), original);

    let spaced = |space| iri(&format!("Titel;Beskrivning\nVåra{space}bad;Prover.\n"), &[]);
    assert_eq!(spaced('\u{a0}'), spaced(' '));

    // Once a row has an identifier, its title can change.
    let numbered = datasets("ID;Titel;Beskrivning\n7;Bad;Prover.\n", &first);
    assert_eq!(iri("ID;Titel;Beskrivning\n7;Badplatser;Prover.\n", &numbered), original);

    // A title also matches a dataset that was imported as RDF.
    assert_eq!(iri("Titel;Beskrivning\nbad;Prover.\n", &catalogue()), "https://aby.example/bad");
    let service = import("IRI;Titel;Beskrivning\nhttps://aby.example/api;A;B\n", &catalogue());
    assert!(service.unwrap_err().message.contains("not a dataset"));
}

#[test]
fn rows_that_are_not_public_are_restricted_or_left_out() {
    // A is not open data, B is confidential, "Hemlig" is not to be published, and D is public.
    let file = "Titel;Beskrivning;Öppna data;Sekretess;Publicera\n\
                A;Text;Nej;;ja\nB;Text;;Ja;x\nHemlig;Text;;;nej\nD;Text;Ja;Nej;Ja\n";
    let reading = import(file, &[]).unwrap();
    let all = entries(&reading);
    let restricted = all.iter().filter(|it| crate::vocabulary::is_restricted(&it.description));
    assert_eq!((all.len(), restricted.count()), (3, 2));
    assert!(
        !format!("{reading:?}").contains("Hemlig") && !facts(&all, "").contains("title Hemlig")
    );
    assert_eq!(
        rules(&reading),
        ["inventory-left-out", "inventory-not-public", "inventory-not-public"]
    );

    assert!(import("Titel;Beskrivning;Åtkomst\nA;Text;Delvis\n", &[]).is_err());
}

#[test]
fn an_unedited_export_changes_nothing_and_has_no_formulas() {
    let before = catalogue();
    let expected: Vec<_> = before.iter().filter(|it| it.kind == RecordKind::Dataset).collect();
    for language in edit::LANGUAGES {
        let file = to_csv(&exported(language), language);
        // An apostrophe keeps a spreadsheet from reading the fixture's descriptions as formulas.
        assert!(file.contains("\"'=1+1") && file.contains("''=quoted"), "{file}");
        assert_eq!(datasets(&file, &before).iter().collect::<Vec<_>>(), expected);
        let report = reading::check(file.as_bytes(), None, None, CheckOptions::default()).unwrap();
        assert_eq!((report.format.as_str(), report.datasets), (FORMAT, 2));
    }
}

#[test]
fn an_edited_cell_changes_only_its_property() {
    // The edited row is the dataset `:bad` in `CATALOGUE`.
    assert_eq!(edit(&[("Title (Swedish)", "=Badplatser")]), "-title Bad | +title =Badplatser");
    assert_eq!(edit(&[("Title (English)", "")]), "-title Baths");
    assert_eq!(edit(&[("Keywords (Swedish)", "sjö, hav; å")]), "-keyword bad | +keyword å");
    assert_eq!(edit(&[("Theme", "utbildning, kultur och sport")]), "-theme theme");
    assert_eq!(edit(&[("Issued", "2024")]), "-issued i fjol | +issued 2024");
    assert_eq!(edit(&[("Format", "csv; json")]), "");
    assert_eq!(edit(&[("Format", "XML\nJSON")]), "-format text/csv | +format application/xml");
    assert_eq!(
        // The first distribution already has this licence, so only the second changes.
        edit(&[("Licence", "CC BY 4.0")]),
        "+license http://creativecommons.org/licenses/by/4.0/"
    );
    // The contact is shared with `:skolor`, so the edited dataset gets one of its own.
    assert_eq!(
        edit(&[("Contact name", "Bo")]),
        "-contactPoint desk | -fn Kundtjänst | +contactPoint bad#contact | +fn Bo"
    );
}

#[test]
fn distributions_keep_their_other_properties() {
    let urls = "https://aby.example/new.csv\nhttps://aby.example/b.json";
    assert_eq!(edit(&[("Access URL", urls)]), "-accessURL a.csv | +accessURL new.csv");

    // The same distributions in another order are no change.
    let urls = "https://aby.example/b.json\nhttps://aby.example/a.csv";
    assert_eq!(
        edit(&[("Access URL", urls), ("Format", "JSON\nCSV"), ("Licence", "-\nCC BY 4.0")]),
        ""
    );

    let one = [("Access URL", "https://aby.example/b.json"), ("Format", "JSON"), ("Licence", "")];
    assert_eq!(
        edit(&one),
        "-accessURL a.csv | -byteSize 12 | -distribution a | -format text/csv | \
         -license https://creativecommons.org/licenses/by/4.0/deed.sv"
    );

    for file in [
        "Titel;Beskrivning;URL;Format\nA;B;https://aby.example/api;CSV, JSON\n",
        "Titel;Beskrivning;URL;Download\nA;B;;https://aby.example/a https://aby.example/b\n",
        "Titel;Beskrivning;URL;Download\nA;B;aby.example;https://aby.example/a, aby.example/b\n",
    ] {
        assert_eq!(import(file, &[]).unwrap().account.report.distributions, 2, "{file}");
        datasets(file, &[]);
    }
}

#[test]
fn absent_columns_leave_their_properties_alone() {
    let before = catalogue();
    let after = datasets("IRI;Nyckelord\nhttps://aby.example/bad;\n", &before);
    let before = facts(&before, "bad");
    let after = facts(&after, "bad");
    assert!(after.is_subset(&before));
    assert_eq!(before.difference(&after).collect::<Vec<_>>(), ["keyword bad", "keyword sjö, hav"]);
}

#[test]
fn rdf_cannot_pose_as_rows() {
    let file = "<urn:dela:inventory:row:2> a <http://www.w3.org/ns/dcat#Dataset> ; \
                <urn:dela:inventory:cell:title:41> \"Bad\" .";
    assert!(import(file, &catalogue()).unwrap_err().message.contains("is reserved"));
}

#[test]
fn a_new_row_does_not_overwrite_a_renamed_dataset() {
    let first = datasets("Titel;Beskrivning\nBad;Prover.\n", &[]);
    let iri = first[0].description.iri();
    let renamed = datasets(format!("IRI;Titel;Beskrivning\n{iri};Vattenprover;Prover.\n"), &first);
    let both = datasets("Titel;Beskrivning\nBad;Simhallar.\nVattenprover;Prover.\n", &renamed);
    assert!(both.len() == 2 && both.contains(&renamed[0]));
    assert_ne!(datasets("Titel;Beskrivning\nBad;Simhallar.\n", &renamed)[0].description.iri(), iri);
}

#[test]
fn datasets_with_one_title_are_claimed_one_by_one() {
    let file = "IRI;Titel;Beskrivning\nurn:x:a;Bad;A\nurn:x:b;Bad;B\n";
    let before = datasets(file, &[]);
    let error = import("ID;Titel;Beskrivning\n1;Bad;B\n", &before).unwrap_err();
    assert!(error.message.contains("matches 2 published datasets"));

    // The second row claims `urn:x:a` by its IRI, which leaves one match for the first.
    let after = datasets("IRI;ID;Titel;Beskrivning\n;1;Bad;B\nurn:x:a;;Bad;A\n", &before);
    assert!(facts(&after, "urn:x:b").contains("identifier 1"));
}

#[test]
fn file_names_and_remarks_are_not_taken_for_urls() {
    let file =
        |url: &str, licence: &str| format!("Titel;Beskrivning;URL;Licens\nA;B;{url};{licence}\n");
    for url in ["skolor.csv", "Rapport.PDF", "lista.xlsx", "brev.docx", "1.5", "Ladda ner"] {
        assert!(import(file(url, ""), &[]).unwrap_err().message.contains("not a URL"), "{url}");
    }
    for end in ["se", "com", "org", "net", "nu", "eu", "info", "io", "gov", "example/a.csv"] {
        let found = facts(&datasets(file(&format!("aby.{end}"), ""), &[]), "");
        assert!(found.contains(&format!("accessURL https://aby.{end}")), "{end}");
    }
    for (licence, cause) in [("Licens:CC0", "not a known licence"), ("CC BY", "has no version")] {
        let message = import(file("aby.example", licence), &[]).unwrap_err().message;
        assert!(message.contains(cause), "{message}");
    }
}

#[test]
fn formats_may_be_joined_by_a_word_or_a_slash() {
    for (formats, count) in [
        ("XML, CSV och JSON", 3),
        ("CSV/JSON", 2),
        ("text/csv", 1),
        ("Excel/XLSX", 1),
        ("RDF/XML", 1),
        ("Karta och tabell", 1),
    ] {
        let file = format!("Titel;Beskrivning;URL;Format\nA;B;https://aby.example/;{formats}\n");
        assert_eq!(import(&file, &[]).unwrap().account.report.distributions, count, "{formats}");
        datasets(file, &[]);
    }
}

#[test]
fn longer_names_of_the_publish_column_keep_rows_out() {
    for name in ["Publicera som öppna data?", "Godkänd för publicering", "Can be published"] {
        let file = format!("Titel;Beskrivning;{name}\nA;Text;Ja\nB;Text;Nej\n");
        assert_eq!(datasets(file, &[]).len(), 1, "{name}");
    }
}

#[test]
fn a_merge_stops_at_the_row_that_exceeds_its_budget() {
    let row = |number: usize| {
        let mut row = Row::new(number);
        row.insert(columns::Field::Title, "A".to_owned(), format!("Bad {number}"));
        row.insert(
            columns::Field::AccessUrl,
            "B".to_owned(),
            format!("a.example/{}", "a".repeat(999)),
        );
        row.insert(columns::Field::Format, "C".to_owned(), "csv,".repeat(9));
        row
    };
    let rows: Vec<Row> = (1..=5).map(row).collect();
    let merge = |values, bytes| {
        let published = published(Vec::new());
        let budget = Budget::new(values, bytes);
        let merged = apply_within(&rows, &published, Problems::default(), budget);
        merged.err().map_or_default(|error| error.to_string())
    };

    // Each row becomes nine distributions, each with a URL of about 1,000 bytes.
    assert_eq!(merge(50, 100_000), "");
    assert!(merge(25, 100_000).contains("at row 3, the inventory exceeds the limit of 25 values"));
    assert!(merge(50, 18_000).contains("at row 2"));
}

/// Returns the titles that are published from rows A, B, C… with these cells in one more column.
fn published_with(header: &str, cells: &[&str]) -> String {
    let rows = ('A'..).zip(cells).map(|(title, cell)| format!("{title};Text;CC0;{cell}\n"));
    let file = format!("Titel;Beskrivning;Licens;{header}\n{}", rows.collect::<Vec<_>>().concat());
    let facts = facts(&entries(&import(file, &[]).unwrap()), "");
    facts.iter().filter_map(|fact| fact.strip_prefix("title ")).collect()
}

#[test]
fn a_column_that_is_not_imported_holds_rows_by_its_values() {
    for (header, cells, expected) in [
        ("Status", &["Publicerad", "Utkast", "Sekretess", "Vilande", ""][..], "A"),
        ("Läge", &["Publicerad", "Hos jurist", "Publicerad"], "AC"),
        ("Fas", &["Klar", "Utkast", "Pausad"], "A"),
        ("Steg", &["Klar", "Under granskning", "Hos Bo"], "A"),
        ("Anm", &["", "Utkast - ej klar", "Publicera inte än!", "Inga känsliga uppgifter"], "AD"),
        ("Märkning", &["", "Intern", ""], "AC"),
        ("Kommentar", &["Ring Bo om ny fil", "Omfattas av sekretess", "Ingen sekretess"], "AC"),
        ("Innehåller personuppgifter", &["Nej", "Ja", "", "Ja, namn"], "AC"),
        ("Godkänd", &["Ja", "Nej", ""], "A"),
        ("Informationsklass", &["Öppen", "K3", "0"], "AC"),
        ("Sekretessprövad", &["Ja", "Nej"], "A"),
        ("Enhet", &["Intern service", "Miljö", "Öppen förskola"], "ABC"),
        ("Senast publicerad", &["2025-03-14", ""], "AB"),
        ("Har API", &["Ja", "Nej"], "AB"),
        ("Personuppgiftsansvarig", &["Miljönämnden", "Bo"], "AB"),
        ("# Huvudman", &["Privat", "Kommunal"], "AB"),
    ] {
        assert_eq!(published_with(header, cells), expected, "{header}");
    }

    // A column that says to publish overrules an unclear status, but not a draft.
    assert_eq!(published_with("Status;Publicera", &["Vilande;ja", "Utkast;ja"]), "A");

    // If every row is held, the import fails, and the hint shows how to have the column ignored.
    for status in ["Utkast", "Vilande"] {
        let error = import(format!("Titel;Beskrivning;Licens;Status\nA;B;CC0;{status}\n"), &[]);
        let Unreadable { message, hint, .. } = error.unwrap_err();
        assert!(message.contains(status) && hint.contains('#'), "{message}");
    }
}

#[test]
fn shifted_identifiers_are_refused_and_real_renames_are_not() {
    let file = |titles: &str| {
        // The identifier is the row's number, so it shifts when a row is inserted, removed or
        // moved.
        let rows = (1..).zip(titles.split(' ')).map(|(id, title)| format!("{id};{title};Text\n"));
        format!("ID;Titel;Beskrivning\n{}", rows.collect::<Vec<_>>().concat())
    };
    let before = datasets(file("Bad Skolor Utegym"), &[]);
    for titles in ["Avfall Bad Skolor Utegym", "Bad Skolor Ny Utegym", "Bad Utegym", "Skolor Bad"] {
        let message = import(file(titles), &before).unwrap_err().message;
        assert!(message.contains("seem to have shifted"), "{titles}: {message}");
    }
    for titles in ["Badplatser Skolor Utegym Avfall", "Bad Skolor Utegym Bad", "Bad Bad Utegym"] {
        datasets(file(titles), &before);
    }

    // Exported rows have IRIs, so two of them can swap titles.
    let rows: Vec<_> = before.iter().map(|it| export(&it.description, Language::Swedish)).collect();
    let export = to_csv(&rows, Language::Swedish);
    let swapped = export.replace("\nBad;", "\n*;").replace("\nSkolor;", "\nBad;");
    assert_ne!(datasets(swapped.replace("\n*;", "\nSkolor;"), &before), before);
}
