//! Tests of catalogues as editors, scripts and servers really write them.

use std::cell::Cell;

use dela_catalogue::export::{self, Profile};
use dela_catalogue::fetch::{Answer, Document, Fetch, FetchError, NoWeb, Request, Validators};
use dela_catalogue::import::{self, Entry, ImportOptions};
use dela_catalogue::language::Language;
use dela_catalogue::rdf::Format;
use dela_catalogue::reading::{self, Place, Reading, Task, Unreadable};
use dela_protocol::api::SourceKind;
use dela_protocol::description::{LiteralKind, Object};
use dela_protocol::id::AgencyId;

const PREFIXES: &str = "@prefix dcat: <http://www.w3.org/ns/dcat#> . \
    @prefix dct: <http://purl.org/dc/terms/> . @prefix h: <http://www.w3.org/ns/hydra/core#> .\n";

fn read(place: Place, file: &[u8], fetch: &dyn Fetch) -> Result<Reading, Unreadable> {
    let agency = AgencyId::from_bytes([1; 32]);
    let check = Some(Profile::DcatApSe);
    let task = Task { agency, place, language: Language::English, check, is_wanted: true };
    reading::read(&task, file, fetch).map(Option::unwrap)
}

fn read_file(file: impl AsRef<[u8]>) -> Result<Reading, Unreadable> {
    read(Place::File { form: None, base: None, is_whole: false }, file.as_ref(), &NoWeb)
}

fn refusal(file: &str) -> String {
    read_file(file).expect_err(file).message
}

fn entries(file: &str) -> Vec<Entry> {
    let agency = AgencyId::from_bytes([1; 32]);
    import::read(file.as_bytes(), &ImportOptions::default(), &agency).expect(file).entries
}

/// Returns the sorted values of the properties whose IRI ends in `name`, with their languages.
fn values(file: &str, name: &str) -> Vec<String> {
    let entries = entries(file);
    let triples = entries.iter().flat_map(|entry| entry.description.triples());
    let objects = triples.filter(|(_, predicate, _)| predicate.ends_with(name));
    let mut values: Vec<String> = objects
        .map(|(.., object)| match object {
            Object::Literal(literal) => match &literal.kind {
                LiteralKind::Language(tag) => format!("{}@{tag}", literal.text),
                _ => literal.text.clone(),
            },
            other => format!("<{}>", other.text().unwrap_or_default()),
        })
        .collect();
    values.sort();
    values
}

/// Returns the import's warnings as `line rule subject: detail`. The check must have them too.
fn warnings(file: impl AsRef<[u8]>) -> Vec<String> {
    let account = read_file(file).unwrap().account;
    let warnings = account.report.warnings.iter().filter(|warning| warning.rule != "entity-iri");
    warnings
        .map(|warning| {
            assert!(account.findings().iter().any(|found| found.message == warning.message));
            let (_, detail) = warning.message.split_once(": ").unwrap_or_default();
            format!("{} {} {}: {detail}", warning.line.unwrap_or(0), warning.rule, warning.subject)
        })
        .collect()
}

/// Returns RDF/XML with one dataset, whose properties begin on line 3.
fn xml(properties: &str) -> String {
    format!(
        "<rdf:RDF xmlns:rdf='http://www.w3.org/1999/02/22-rdf-syntax-ns#' \
         xmlns:dcat='http://www.w3.org/ns/dcat#' xmlns:dct='http://purl.org/dc/terms/'>\n\
         <dcat:Dataset rdf:about=\"urn:d\">\n{properties}</dcat:Dataset></rdf:RDF>"
    )
}

/// Returns a `data.json` with one dataset, whose `fields` begin on line 2.
fn data_json(fields: &str) -> String {
    format!("{{\"dataset\": [{{\"identifier\": \"urn:d\",\n{fields}}}]}}")
}

/// A server that computes the `Content-Type` and the body from the URL.
struct Server<F>(F, Cell<usize>);

impl<F: Fn(&str) -> (&'static str, Vec<u8>)> Fetch for Server<F> {
    fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
        self.1.set(self.1.get() + 1);
        let (media_type, body) = self.0(request.address);
        let address = request.address.to_owned();
        let media_type = Some(media_type.to_owned());
        Ok(Answer::Found(Document { address, media_type, validators: Validators::default(), body }))
    }
}

/// Harvests a path, and counts the requests.
fn harvest(
    path: &str,
    respond: impl Fn(&str) -> (&'static str, Vec<u8>),
) -> (Result<Reading, Unreadable>, usize) {
    let address = format!("https://aby.example{path}");
    let server = Server(respond, Cell::new(0));
    let place = Place::Address { address, kind: SourceKind::Auto, known: None };
    (read(place, b"", &server), server.1.get())
}

fn latin_1(text: &str) -> Vec<u8> {
    text.chars().map(|character| u8::try_from(character).unwrap()).collect()
}

#[test]
fn every_encoding_gives_the_same_records_and_lines() {
    let body = xml("<dct:title>Sjöar i Åby</dct:title>\r\n<dct:license rdf:about='urn:l'/>");
    let declared = |label: &str| format!("<?xml version='1.0' encoding='{label}'?>{body}");
    let clean = read_file(&body).unwrap();
    assert!(clean.account.findings().iter().any(|finding| finding.line == Some(2)));
    // Some of these declare an encoding that they do not have.
    for bytes in [
        latin_1(&declared("ISO-8859-1")),
        declared("ISO-8859-1").into_bytes(),
        declared("utf-16").into_bytes(),
        declared("UTF-8").encode_utf16().flat_map(u16::to_le_bytes).collect(),
        format!("\u{FEFF}{body}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
    ] {
        assert_eq!(read_file(bytes).unwrap(), clean);
    }

    // Latin-1 without a declaration is guessed, with a warning.
    assert_eq!(read_file(latin_1(&body)).unwrap().statements, clean.statements);
    assert_eq!(warnings(latin_1(&body))[1], "3 encoding-guessed the whole file: Sjöar");
}

#[test]
fn the_charset_of_a_response_applies_to_pages_and_to_ckan() {
    let respond = |address: &str| match address.rsplit('/').next().unwrap() {
        "k.ttl" => format!(
            "{PREFIXES}<urn:a> a dcat:Dataset; dct:title 'Ån'. \
             <k.ttl> a h:PagedCollection; h:nextPage <2.ttl>."
        ),
        "2.ttl" => format!("{PREFIXES}<urn:b> a dcat:Dataset; dct:title 'Sjön'."),
        "status_show" => r#"{"success": true, "result": {"site_title": "Åby"}}"#.to_owned(),
        _ => {
            r#"{"success": true, "result": {"count": 1, "results": [{"id": "a", "title": "Ån"}]}}"#
                .to_owned()
        }
    };

    for path in ["/k.ttl", "/api/3/action/package_search"] {
        let clean = harvest(path, |url| ("text/plain", respond(url).into_bytes())).0.unwrap();
        let labelled = harvest(path, |url| ("text/plain; charset=latin1", latin_1(&respond(url))));
        assert_eq!((clean.statements.len(), &labelled.0.unwrap()), (2, &clean));
        let guessed = harvest(path, |url| ("text/plain", latin_1(&respond(url)))).0.unwrap();
        assert_eq!(guessed.statements, clean.statements);
        assert_eq!(guessed.account.report.warnings[0].rule, "encoding-guessed");
    }
}

#[test]
fn a_text_in_several_pieces_is_joined() {
    for (content, expected) in [
        ("a <![CDATA[b & <c>]]>", "a b & <c>"),
        ("<![CDATA[a]]]]><![CDATA[>]]> <![CDATA[b]]>", "a]]> b"),
        ("a &amp;<!-- one\ntwo --> b<?editor mark?>c", "a & bc"),
        ("\n  <![CDATA[a]]>\n", "a"),
    ] {
        let file = xml(&format!("<dct:description>{content}</dct:description>"));
        assert_eq!(values(&file, "description"), [expected]);
        assert!(warnings(&file).is_empty(), "{content}");
    }

    // Joining the pieces does not shift the line numbers of later errors.
    let broken = xml("<dct:title>a<!--\n\n-->b</dct:title>\n<dct:rights>&</dct:rights>");
    assert_eq!(read_file(broken).unwrap_err().line, Some(6));
}

#[test]
fn html_in_a_text_is_read_as_text() {
    for content in [
        "a<br/>b",
        "a &amp; b<BR>c&nbsp;d",
        "<p>a <a href=\"https://aby.example/?a&amp;b\">b</a></p>\n<p>c<o:p></o:p>",
    ] {
        let file = xml(&format!("<dct:description>{content}</dct:description>"));
        assert_eq!(values(&file, "description"), [content]);
        assert_eq!(warnings(&file), ["3 xml-markup dct:description: "]);
    }

    let open = xml("<dct:description>a<br/>\n<dct:title>b</dct:title></dct:description>");
    assert!(refusal(&open).starts_with("line 4: dct:description has HTML markup"));
    assert!(read_file(xml("<dct:title>a</dct:rights>")).is_err());
}

#[test]
fn misplaced_rdf_attributes_are_corrected_or_reported() {
    for (property, warning) in [
        ("<dct:license rdf:about='urn:l'/>", "dct:license: about → resource"),
        ("<dct:license><dct:L rdf:resource='urn:l'/></dct:license>", "dct:L: resource → about"),
    ] {
        assert_eq!(values(&xml(property), "license"), ["<urn:l>"]);
        assert_eq!(warnings(xml(property)), [format!("3 xml-attribute {warning}")]);
    }

    let lower = "<dct:temporal rdf:parseType='resource'><dct:title>a</dct:title></dct:temporal>";
    assert_eq!(values(&xml(lower), "title"), ["a"]);
}

#[test]
fn rdf_attributes_that_cannot_be_corrected_are_ignored_with_a_warning() {
    for (property, name) in [
        ("<dct:license rdf:about='urn:l'><dct:L/></dct:license>", "about"),
        ("<dct:license rdf:resource='urn:l' rdf:parseType='Resource'/>", "resource"),
        ("<dct:license rdf:Resource='urn:l'/>", "Resource"),
    ] {
        assert_eq!(
            warnings(xml(property)),
            [format!("3 xml-attribute-ignored dct:license: {name}")]
        );
    }
}

#[test]
fn a_listed_entry_that_is_not_imported_is_named() {
    let file = format!(
        "{PREFIXES}<urn:k> a dcat:Catalog; dcat:dataset <urn:a>, <urn:b>, <urn:c>.\n\
         <urn:a> a dcat:Dataset.\n<urn:b> dct:title 'B'."
    );
    assert_eq!(warnings(file), ["4 listed-untyped urn:b: ", "2 listed-undescribed urn:c: "]);

    // Only the first 20 warnings of one kind are listed.
    let many: Vec<String> = (0..25).map(|number| format!("<urn:{number}>")).collect();
    let many =
        warnings(format!("{PREFIXES}<urn:k> a dcat:Catalog; dcat:dataset {}.", many.join(",")));
    assert_eq!(many[20..], ["0 more-warnings the whole file: listed-undescribed (5)"]);
}

#[test]
fn two_datasets_with_one_iri_are_reported() {
    let file = |second: &str| {
        format!(
            "{PREFIXES}<urn:d> a dcat:Dataset; dct:title 'A'@sv.\n\
             <urn:d> a dcat:Dataset; dct:title {second}."
        )
    };
    assert_eq!(warnings(file("'B'@sv")), ["2 shared-iri urn:d: A; B"]);
    // A title in another language, or the same title again, does not suggest two datasets.
    assert!(warnings(file("'B'@en")).is_empty());
    assert!(warnings(file("'A'@sv")).is_empty());
}

#[test]
fn damaged_text_is_reported_and_sound_text_is_not() {
    let titled = |title: &str| warnings(data_json(&format!("\"title\": \"{title}\"")));
    for (word, rule) in [
        ("Ã…by", "text-encoded-twice"),
        ("UMEÃ…", "text-encoded-twice"),
        ("2020â€“2024", "text-encoded-twice"),
        ("fr├Ñn", "text-encoded-twice"),
        ("fr\u{FFFD}n", "text-lost-characters"),
        ("fr?n", "text-lost-characters"),
        ("{{name}}", "text-placeholder"),
        ("@{name=a}", "text-placeholder"),
    ] {
        assert_eq!(titled(word), [format!("2 {rule} urn:d: {word}")]);
    }
    for sound in ["”UMEÅ” på ön", "SÃO JOÃO, “IRMÃ”", "Âge, √2", "Why? See a.example/b?c", "{a}"]
    {
        assert!(titled(sound).is_empty(), "{sound}");
    }
}

#[test]
fn a_property_that_rdf_xml_cannot_express_is_reported_at_import_and_in_the_export() {
    let file = data_json("\"2024\": \"a\", \"b--/1\": \"c\"");
    let property = "https://project-open-data.cio.gov/v1.1/schema#2024";
    assert_eq!(warnings(&file)[0], format!("1 property-not-in-xml urn:d: {property}"));
    let entries = entries(&file);
    let written = export::catalogue(entries.iter().map(|entry| &entry.description), Format::RdfXml);
    let written = String::from_utf8(written).unwrap();
    let (_, comment) = written.split_once("<!-- RDF/XML cannot express").unwrap();
    let (comment, _) = comment.split_once("-->").unwrap();
    assert!(comment.contains(property) && !comment.contains("--"), "{written}");
    assert_eq!(values(&written, "identifier"), ["urn:d"]);
}

#[test]
fn the_columns_of_an_inventory_are_not_taken_for_properties() {
    let file = "IRI;Titel;Beskrivning;Licens;Format\nhttps://aby.example/d;Ã…by;Om sjöar;;\n";
    let report = read_file(file).unwrap().account.report;
    assert!(report.warnings.iter().all(|warning| warning.rule != "property-not-in-xml"));
    let garbled = report.warnings.iter().find(|warning| warning.rule == "text-encoded-twice");
    assert_eq!(garbled.map(|warning| &*warning.subject), Some("row:2"));
}

#[test]
fn errors_of_servers_are_named_and_quoted() {
    let html = "this is an HTML page, not RDF";
    let xml = "this is an XML exception, not a catalogue";
    let json = "this is an error in JSON, not a catalogue";
    for (body, line, kind, quote) in [
        ("<!-- a -->\n<!DOCTYPE html><title>Down</title>", 2, html, "Down"),
        ("<?xml version='1.0'?>\n<html xmlns='urn:x'><h1>Down</h1></html>", 2, html, "Down"),
        ("<h1>Server Error (500)</h1>", 1, html, "Server Error (500)"),
        ("<Error><Code>AccessDenied</Code></Error>", 1, xml, "AccessDenied"),
        ("<o:ApiError xmlns:o='urn:o'><o:T>No</o:T></o:ApiError>", 1, xml, "No"),
        ("<s:Envelope xmlns:s='urn:s'><s:Fault>No</s:Fault></s:Envelope>", 1, xml, "No"),
        (r#"{"error": {"code": 499, "message": "Token Required"}}"#, 1, json, "Token Required"),
        (r#"{"title": "Not Found", "status": 404}"#, 1, json, "Not Found"),
        (r#"{"Message": "An error has occurred."}"#, 1, json, "An error has occurred."),
        (
            "\nno healthy upstream",
            2,
            "this is an error message, not a catalogue",
            "no healthy upstream",
        ),
    ] {
        assert_eq!(refusal(body), format!("line {line}: {kind}: {quote}"));
    }
    assert!(refusal("<?xml version='1.0'?><metadata><a>b</a></metadata>").contains("<metadata>"));
    // This Turtle begins with what looks like an HTML tag.
    assert_eq!(entries(&format!("<p> a <r> .\n{PREFIXES}<urn:d> a dcat:Dataset.")).len(), 1);
}

#[test]
fn a_catalogue_that_a_program_has_wrapped_is_named() {
    let twice = serde_json::to_string(&data_json("\"title\": \"a\"")).unwrap();
    assert_eq!(refusal(&twice), "line 1: this is a JSON string that contains JSON");
    assert!(refusal("{\\rtf1\\ansi a}").contains("RTF"));
    assert!(refusal(&xml("").replace('<', "&lt;")).contains("escaped tags"));
}

#[test]
fn broken_json_is_named_with_its_line() {
    let cut = read_file("{\"dataset\": [{\"title\": \"a\",\n\"descr").unwrap_err();
    assert!(cut.hint.contains("truncated") && cut.line == Some(2), "{cut:?}");
    for (file, line) in [
        (data_json("\"title\": \"a\",\n"), 3),
        (data_json("\"title\": \"a\"\n\"b\": 1"), 3),
        ("[{\"title\": \"a\"},\n{\"title\": ".to_owned(), 2),
        ("{\"name\": \"a\", \"resources\": []}\n{\"name\": \"b\"}\n{\"name\": c}".to_owned(), 3),
    ] {
        assert!(
            refusal(&file).starts_with(&format!("line {line}: invalid JSON")),
            "{}",
            refusal(&file)
        );
    }
}

#[test]
fn empty_pages_without_end_are_not_followed() {
    // Every page links to a next one. Only the pages whose numbers are in `full` have a dataset.
    let pages = |total: &'static str, full: [u32; 2]| {
        harvest("/k?page=1", move |address| {
            let number: u32 = address.rsplit('=').next().unwrap().parse().unwrap();
            let class = if full.contains(&number) { "a dcat:Dataset" } else { "" };
            let dataset =
                if class.is_empty() { String::new() } else { format!("<urn:{number}> {class}.") };
            let body = format!(
                "{PREFIXES}<urn:k> a dcat:Catalog. {dataset} \
                 <{address}> a h:PagedCollection; {total} h:nextPage <k?page={}>.",
                number + 1
            );
            ("text/turtle", body.into_bytes())
        })
    };

    // Once the stated total has arrived, the first empty page is the end.
    let (counted, requests) = pages("h:totalItems 2;", [1, 2]);
    assert_eq!((counted.unwrap().account.report.datasets, requests), (2, 3));

    // Otherwise the harvest stops after ten empty pages in a row.
    let (uncounted, requests) = pages("", [1, 5]);
    let report = uncounted.unwrap().account.report;
    assert_eq!((report.datasets, &*report.warnings[0].rule, requests), (2, "empty-pages", 15));

    let (short, requests) = pages("h:totalItems 3;", [1, 2]);
    assert!(short.unwrap_err().message.ends_with("reports 3 entries but returned 2"));
    assert_eq!(requests, 12);
}

#[test]
fn a_data_json_may_be_a_bare_list_or_have_one_dataset_without_brackets() {
    let dataset = r#"{"identifier": "urn:d", "title": "A"}"#;
    let clean = entries(&format!(r#"{{"dataset": [{dataset}]}}"#));
    assert_eq!(entries(&format!("[{dataset}]")), clean);
    assert_eq!(entries(&format!(r#"{{"dataset": {dataset}}}"#)), clean);
}

#[test]
fn a_distribution_gets_its_access_url() {
    let access = |fields: &str| {
        values(&data_json(&format!("\"distribution\": [{{{fields}}}]")), "accessURL")
    };
    assert_eq!(access(r#""downloadURL": "urn:a""#), ["<urn:a>"]);
    assert_eq!(access(r#""downloadURL": "urn:a", "accessUrl": "urn:b""#), ["<urn:b>"]);
    let file = xml("<dcat:accessUrl rdf:resource='urn:a'/>");
    assert_eq!(values(&file, "accessURL"), ["<urn:a>"]);
    assert_eq!(warnings(file), ["0 property-spelling dcat:accessUrl: dcat:accessURL"]);
}

#[test]
fn access_levels_are_read_in_any_spelling() {
    let file = |level: &str| data_json(&format!("\"accessLevel\": \"{level}\""));
    for (level, code) in [
        ("Non-Public", "/NON_PUBLIC>"),
        ("non public", "/NON_PUBLIC>"),
        ("Restricted", "/RESTRICTED>"),
        ("PUBLIC", "/PUBLIC>"),
    ] {
        assert!(values(&file(level), "accessRights")[0].ends_with(code), "{level}");
    }
    assert_eq!(warnings(file("secret")), ["2 json-access-level $.dataset[0].accessLevel: secret"]);
}

#[test]
fn the_check_finds_impossible_dates() {
    let typed = "<dct:issued rdf:datatype='http://www.w3.org/2001/XMLSchema#date'>DAY</dct:issued>";
    for file in [data_json("\"issued\": \"DAY\""), xml(typed)] {
        for (day, is_found) in [("2026-02-30", true), ("2026-02-28", false)] {
            let account = read_file(file.replace("DAY", day)).unwrap().account;
            assert_eq!(account.findings().iter().any(|one| one.message.contains(day)), is_found);
        }
    }
}

#[test]
fn ckan_packages_are_found_in_dumps_and_groups() {
    let a = r#"{"id": "a", "title": "A", "resources": []}"#;
    let b = r#"{"id": "b", "title": "B", "resources": []}"#;
    let group = |name: &str, packages: &str| {
        format!(r#"{{"name": "{name}", "title": "G", "type": "group", "packages": [{packages}]}}"#)
    };
    let both = group("g", &format!("{a}, {b}"));
    let clean = entries(&format!("[{a}, {b}]"));
    assert_eq!(clean.len(), 2);
    for file in [format!("{a}\r\n{b}\r\n"), format!("{both}\n{}", group("h", a)), both] {
        assert_eq!(entries(&file), clean, "{file}");
    }

    for result in [r#"["a", "b"]"#, r#"[{"name": "g", "type": "organization"}]"#] {
        let file = format!(r#"{{"success": true, "result": {result}}}"#);
        assert!(refusal(&file).contains("without their packages"), "{file}");
    }

    let summary = group("g", r#"{"id": "a", "name": "a", "num_resources": 2}"#);
    assert_eq!(warnings(summary), ["0 ckan-resources-missing a: "]);
}

#[test]
fn ckan_translations_and_extras_are_kept() {
    let package = |fields: &str| format!(r#"{{"id": "1", "name": "slug", "notes": "", {fields}}}"#);
    for fields in [
        r#""title": "", "title_translated": {"sv": "Bad", "en": "Baths", "fi": ""}"#,
        r#""title": "Bad", "title_translated": {"sv": "Bad", "en": "Baths"}"#,
        r#""title": {"sv": "Bad", "en": "Baths"}"#,
        r#""title": "{\"sv\": \"Bad\", \"en\": \"Baths\"}""#,
    ] {
        assert_eq!(values(&package(fields), "title"), ["Bad@sv", "Baths@en"], "{fields}");
    }
    let list = package(r#""extras": [{"key": "owner", "value": "Parks"}]"#);
    assert_eq!(entries(&package(r#""extras": {"owner": "Parks"}"#)), entries(&list));
}
