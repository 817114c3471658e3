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

fn error_message(file: &str) -> String {
    read_file(file).expect_err(file).message
}

fn entries(file: &str) -> Vec<Entry> {
    let agency = AgencyId::from_bytes([1; 32]);
    import::read(file.as_bytes(), &ImportOptions::default(), &agency).expect(file).entries
}

/// Returns the sorted values of the properties whose IRI ends in `name`, with their languages.
fn property_values(file: &str, name: &str) -> Vec<String> {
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
fn xml_dataset(properties: &str) -> String {
    format!(
        "<rdf:RDF xmlns:rdf='http://www.w3.org/1999/02/22-rdf-syntax-ns#' \
         xmlns:dcat='http://www.w3.org/ns/dcat#' xmlns:dct='http://purl.org/dc/terms/'>\n\
         <dcat:Dataset rdf:about=\"urn:d\">\n{properties}</dcat:Dataset></rdf:RDF>"
    )
}

/// Returns a `data.json` with one dataset, whose `fields` begin on line 2.
fn data_json_with(fields: &str) -> String {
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

fn utf_8(text: &str) -> Vec<u8> {
    text.as_bytes().to_vec()
}

fn latin_1(text: &str) -> Vec<u8> {
    text.chars().map(|character| u8::try_from(character).unwrap()).collect()
}

fn swedish_xml() -> String {
    xml_dataset("<dct:title>Sjöar i Åby</dct:title>\r\n<dct:license rdf:about='urn:l'/>")
}

#[test]
fn every_encoding_gives_the_same_records_and_lines() {
    let xml = swedish_xml();
    let declaring = |label: &str| format!("<?xml version='1.0' encoding='{label}'?>{xml}");
    let expected = read_file(&xml).unwrap();
    assert!(expected.account.findings().iter().any(|finding| finding.line == Some(2)));

    for bytes in [
        latin_1(&declaring("ISO-8859-1")),
        format!("\u{FEFF}{xml}").encode_utf16().flat_map(u16::to_be_bytes).collect(),
        // These declare an encoding that they do not have.
        utf_8(&declaring("ISO-8859-1")),
        utf_8(&declaring("utf-16")),
        declaring("UTF-8").encode_utf16().flat_map(u16::to_le_bytes).collect(),
    ] {
        assert_eq!(read_file(bytes).unwrap(), expected);
    }
}

#[test]
fn latin_1_without_a_declaration_is_guessed_with_a_warning() {
    let xml = swedish_xml();

    let guessed = read_file(latin_1(&xml)).unwrap();

    assert_eq!(guessed.statements, read_file(&xml).unwrap().statements);
    assert_eq!(warnings(latin_1(&xml))[1], "3 encoding-guessed the whole file: Sjöar");
}

const PAGED_TURTLE: &str = "/k.ttl";
const CKAN_SEARCH: &str = "/api/3/action/package_search";

/// Harvests a site with Swedish letters in every response. Each catalogue has two entries.
fn harvest_swedish_site(
    path: &str,
    media_type: &'static str,
    encode: fn(&str) -> Vec<u8>,
) -> Reading {
    let body = |address: &str| match address.rsplit('/').next().unwrap() {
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
    harvest(path, |address| (media_type, encode(&body(address)))).0.unwrap()
}

#[test]
fn the_charset_of_a_response_applies_to_pages_and_to_ckan() {
    for path in [PAGED_TURTLE, CKAN_SEARCH] {
        let in_utf_8 = harvest_swedish_site(path, "text/plain", utf_8);
        let in_latin_1 = harvest_swedish_site(path, "text/plain; charset=latin1", latin_1);

        assert_eq!(in_utf_8.statements.len(), 2);
        assert_eq!(in_latin_1, in_utf_8);
    }
}

#[test]
fn a_missing_charset_of_a_response_is_guessed_with_a_warning() {
    for path in [PAGED_TURTLE, CKAN_SEARCH] {
        let in_utf_8 = harvest_swedish_site(path, "text/plain", utf_8);
        let in_latin_1 = harvest_swedish_site(path, "text/plain", latin_1);

        assert_eq!(in_latin_1.statements, in_utf_8.statements);
        assert_eq!(in_latin_1.account.report.warnings[0].rule, "encoding-guessed");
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
        let file = xml_dataset(&format!("<dct:description>{content}</dct:description>"));

        assert_eq!(property_values(&file, "description"), [expected]);
        assert!(warnings(&file).is_empty(), "{content}");
    }
}

#[test]
fn joining_a_text_does_not_shift_the_lines_of_later_errors() {
    let title_on_lines_3_to_5 = "<dct:title>a<!--\n\n-->b</dct:title>";
    let file = xml_dataset(&format!("{title_on_lines_3_to_5}\n<dct:rights>&</dct:rights>"));

    assert_eq!(read_file(file).unwrap_err().line, Some(6));
}

#[test]
fn html_in_a_text_is_read_as_text_with_a_warning() {
    for html in [
        "a<br/>b",
        "a &amp; b<BR>c&nbsp;d",
        "<p>a <a href=\"https://aby.example/?a&amp;b\">b</a></p>\n<p>c<o:p></o:p>",
    ] {
        let file = xml_dataset(&format!("<dct:description>{html}</dct:description>"));

        assert_eq!(property_values(&file, "description"), [html]);
        assert_eq!(warnings(&file), ["3 xml-markup dct:description: "]);
    }
}

#[test]
fn html_mixed_with_rdf_properties_is_refused() {
    let file = xml_dataset("<dct:description>a<br/>\n<dct:title>b</dct:title></dct:description>");

    assert!(error_message(&file).starts_with("line 4: dct:description has HTML markup"));
}

#[test]
fn a_mismatched_end_tag_is_refused() {
    assert!(read_file(xml_dataset("<dct:title>a</dct:rights>")).is_err());
}

#[test]
fn misplaced_rdf_attributes_are_corrected_with_a_warning() {
    for (property, correction) in [
        ("<dct:license rdf:about='urn:l'/>", "dct:license: about → resource"),
        ("<dct:license><dct:L rdf:resource='urn:l'/></dct:license>", "dct:L: resource → about"),
    ] {
        let file = xml_dataset(property);

        assert_eq!(property_values(&file, "license"), ["<urn:l>"]);
        assert_eq!(warnings(&file), [format!("3 xml-attribute {correction}")]);
    }
}

#[test]
fn a_parse_type_in_lower_case_is_understood() {
    let period = "<dct:temporal rdf:parseType='resource'><dct:title>a</dct:title></dct:temporal>";

    assert_eq!(property_values(&xml_dataset(period), "title"), ["a"]);
}

#[test]
fn rdf_attributes_that_cannot_be_corrected_are_ignored_with_a_warning() {
    for (property, name) in [
        ("<dct:license rdf:about='urn:l'><dct:L/></dct:license>", "about"),
        ("<dct:license rdf:resource='urn:l' rdf:parseType='Resource'/>", "resource"),
        ("<dct:license rdf:Resource='urn:l'/>", "Resource"),
    ] {
        assert_eq!(
            warnings(xml_dataset(property)),
            [format!("3 xml-attribute-ignored dct:license: {name}")]
        );
    }
}

#[test]
fn a_listed_entry_that_is_not_imported_is_named() {
    let file = format!(
        "{PREFIXES}<urn:k> a dcat:Catalog; dcat:dataset <urn:a>, <urn:b>, <urn:c>.
         <urn:a> a dcat:Dataset.
         <urn:b> dct:title 'B'."
    );

    assert_eq!(warnings(file), ["4 listed-untyped urn:b: ", "2 listed-undescribed urn:c: "]);
}

#[test]
fn only_the_first_20_warnings_of_one_kind_are_listed() {
    let undescribed: Vec<String> = (0..25).map(|number| format!("<urn:{number}>")).collect();
    let file = format!("{PREFIXES}<urn:k> a dcat:Catalog; dcat:dataset {}.", undescribed.join(","));

    let warnings = warnings(file);

    assert_eq!(warnings[20..], ["0 more-warnings the whole file: listed-undescribed (5)"]);
}

#[test]
fn one_iri_with_two_titles_in_one_language_is_reported() {
    let with_titles = |first: &str, second: &str| {
        format!(
            "{PREFIXES}<urn:d> a dcat:Dataset; dct:title {first}.
             <urn:d> a dcat:Dataset; dct:title {second}."
        )
    };

    assert_eq!(warnings(with_titles("'A'@sv", "'B'@sv")), ["2 shared-iri urn:d: A; B"]);
    assert!(warnings(with_titles("'A'@sv", "'B'@en")).is_empty());
    assert!(warnings(with_titles("'A'@sv", "'A'@sv")).is_empty());
}

fn warnings_for_title(title: &str) -> Vec<String> {
    warnings(data_json_with(&format!("\"title\": \"{title}\"")))
}

#[test]
fn damaged_text_is_reported() {
    for (title, rule) in [
        ("Ã…by", "text-encoded-twice"),
        ("UMEÃ…", "text-encoded-twice"),
        ("2020â€“2024", "text-encoded-twice"),
        ("fr├Ñn", "text-encoded-twice"),
        ("fr\u{FFFD}n", "text-lost-characters"),
        ("fr?n", "text-lost-characters"),
        ("{{name}}", "text-placeholder"),
        ("@{name=a}", "text-placeholder"),
    ] {
        assert_eq!(warnings_for_title(title), [format!("2 {rule} urn:d: {title}")]);
    }
}

#[test]
fn unusual_but_sound_text_is_not_reported() {
    for title in ["”UMEÅ” på ön", "SÃO JOÃO, “IRMÃ”", "Âge, √2", "Why? See a.example/b?c", "{a}"]
    {
        assert!(warnings_for_title(title).is_empty(), "{title}");
    }
}

const FIELDS_WITHOUT_XML_NAMES: &str = r#""2024": "a", "b--/1": "c""#;
const PROPERTY_2024: &str = "https://project-open-data.cio.gov/v1.1/schema#2024";

#[test]
fn a_property_that_rdf_xml_cannot_express_is_reported_at_import() {
    let file = data_json_with(FIELDS_WITHOUT_XML_NAMES);

    assert_eq!(warnings(&file)[0], format!("1 property-not-in-xml urn:d: {PROPERTY_2024}"));
}

#[test]
fn a_property_that_rdf_xml_cannot_express_is_named_in_a_comment_of_the_export() {
    let entries = entries(&data_json_with(FIELDS_WITHOUT_XML_NAMES));
    let descriptions = entries.iter().map(|entry| &entry.description);

    let exported = String::from_utf8(export::catalogue(descriptions, Format::RdfXml)).unwrap();

    let (_, from_comment) = exported.split_once("<!-- RDF/XML cannot express").unwrap();
    let (comment, _) = from_comment.split_once("-->").unwrap();
    assert!(comment.contains(PROPERTY_2024), "{comment}");
    assert!(!comment.contains("--"), "XML forbids two hyphens in a comment: {comment}");
    assert_eq!(property_values(&exported, "identifier"), ["urn:d"]);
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
fn an_html_error_page_is_quoted() {
    for (body, line, quote) in [
        ("<!-- a -->\n<!DOCTYPE html><title>Down</title>", 2, "Down"),
        ("<?xml version='1.0'?>\n<html xmlns='urn:x'><h1>Down</h1></html>", 2, "Down"),
        ("<h1>Server Error (500)</h1>", 1, "Server Error (500)"),
    ] {
        let expected = format!("line {line}: this is an HTML page, not RDF: {quote}");
        assert_eq!(error_message(body), expected);
    }
}

#[test]
fn an_xml_exception_is_quoted() {
    for (body, quote) in [
        ("<Error><Code>AccessDenied</Code></Error>", "AccessDenied"),
        ("<o:ApiError xmlns:o='urn:o'><o:T>No</o:T></o:ApiError>", "No"),
        ("<s:Envelope xmlns:s='urn:s'><s:Fault>No</s:Fault></s:Envelope>", "No"),
    ] {
        let expected = format!("line 1: this is an XML exception, not a catalogue: {quote}");
        assert_eq!(error_message(body), expected);
    }
}

#[test]
fn an_error_in_json_is_quoted() {
    for (body, quote) in [
        (r#"{"error": {"code": 499, "message": "Token Required"}}"#, "Token Required"),
        (r#"{"title": "Not Found", "status": 404}"#, "Not Found"),
        (r#"{"Message": "An error has occurred."}"#, "An error has occurred."),
    ] {
        let expected = format!("line 1: this is an error in JSON, not a catalogue: {quote}");
        assert_eq!(error_message(body), expected);
    }
}

#[test]
fn an_error_in_plain_text_is_quoted() {
    let expected = "line 2: this is an error message, not a catalogue: no healthy upstream";

    assert_eq!(error_message("\nno healthy upstream"), expected);
}

#[test]
fn unknown_xml_is_named_by_its_root_element() {
    let xml = "<?xml version='1.0'?><metadata><a>b</a></metadata>";

    assert!(error_message(xml).contains("<metadata>"));
}

#[test]
fn turtle_that_begins_like_an_html_tag_is_read() {
    assert_eq!(entries(&format!("<p> a <r> .\n{PREFIXES}<urn:d> a dcat:Dataset.")).len(), 1);
}

#[test]
fn a_catalogue_that_a_program_has_wrapped_is_named() {
    let twice = serde_json::to_string(&data_json_with("\"title\": \"a\"")).unwrap();
    assert_eq!(error_message(&twice), "line 1: this is a JSON string that contains JSON");
    assert!(error_message("{\\rtf1\\ansi a}").contains("RTF"));
    assert!(error_message(&xml_dataset("").replace('<', "&lt;")).contains("escaped tags"));
}

#[test]
fn truncated_json_is_named_as_such() {
    let error = read_file("{\"dataset\": [{\"title\": \"a\",\n\"descr").unwrap_err();

    assert!(error.hint.contains("truncated"), "{error:?}");
    assert_eq!(error.line, Some(2));
}

#[test]
fn broken_json_is_reported_with_its_line() {
    // The fields of a `data.json` begin on line 2.
    let trailing_comma = data_json_with("\"title\": \"a\",\n");
    let missing_comma = data_json_with("\"title\": \"a\"\n\"b\": 1");
    let missing_value = "[{\"title\": \"a\"},\n{\"title\": ";
    let unquoted_text = "{\"name\": \"a\", \"resources\": []}\n{\"name\": \"b\"}\n{\"name\": c}";

    for (file, line) in
        [(&*trailing_comma, 3), (&missing_comma, 3), (missing_value, 2), (unquoted_text, 3)]
    {
        let message = error_message(file);
        assert!(message.starts_with(&format!("line {line}: invalid JSON")), "{message}");
    }
}

/// A catalogue in which every page links to a next one.
struct EndlessPages {
    stated_total: Option<u32>,
    pages_with_a_dataset: [u32; 2],
}

impl EndlessPages {
    /// Returns the result of a harvest, and the number of requests.
    fn harvest(&self) -> (Result<Reading, Unreadable>, usize) {
        let total = self.stated_total.map_or_default(|total| format!("h:totalItems {total};"));
        harvest("/k?page=1", |address| {
            let number: u32 = address.rsplit('=').next().unwrap().parse().unwrap();
            let dataset = if self.pages_with_a_dataset.contains(&number) {
                format!("<urn:{number}> a dcat:Dataset.")
            } else {
                String::new()
            };
            let body = format!(
                "{PREFIXES}<urn:k> a dcat:Catalog. {dataset} \
                 <{address}> a h:PagedCollection; {total} h:nextPage <k?page={}>.",
                number + 1
            );
            ("text/turtle", body.into_bytes())
        })
    }
}

#[test]
fn the_first_empty_page_after_the_stated_total_is_the_end() {
    let site = EndlessPages { stated_total: Some(2), pages_with_a_dataset: [1, 2] };

    let (reading, requests) = site.harvest();

    assert_eq!(reading.unwrap().account.report.datasets, 2);
    assert_eq!(requests, 3);
}

#[test]
fn ten_empty_pages_in_a_row_end_a_harvest_with_a_warning() {
    let site = EndlessPages { stated_total: None, pages_with_a_dataset: [1, 5] };

    let (reading, requests) = site.harvest();

    let report = reading.unwrap().account.report;
    assert_eq!(report.datasets, 2);
    assert_eq!(report.warnings[0].rule, "empty-pages");
    assert_eq!(requests, 5 + 10);
}

#[test]
fn ten_empty_pages_before_the_stated_total_fail_a_harvest() {
    let site = EndlessPages { stated_total: Some(3), pages_with_a_dataset: [1, 2] };

    let (reading, requests) = site.harvest();

    assert!(reading.unwrap_err().message.ends_with("reports 3 entries but returned 2"));
    assert_eq!(requests, 2 + 10);
}

#[test]
fn a_data_json_may_be_a_bare_list_or_have_one_dataset_without_brackets() {
    let dataset = r#"{"identifier": "urn:d", "title": "A"}"#;
    let clean = entries(&format!(r#"{{"dataset": [{dataset}]}}"#));
    assert_eq!(entries(&format!("[{dataset}]")), clean);
    assert_eq!(entries(&format!(r#"{{"dataset": {dataset}}}"#)), clean);
}

#[test]
fn a_download_url_stands_in_only_for_a_missing_access_url() {
    let download_only = data_json_with(r#""distribution": [{"downloadURL": "urn:a"}]"#);
    let both =
        data_json_with(r#""distribution": [{"downloadURL": "urn:a", "accessUrl": "urn:b"}]"#);

    assert_eq!(property_values(&download_only, "accessURL"), ["<urn:a>"]);
    assert_eq!(property_values(&both, "accessURL"), ["<urn:b>"]);
}

#[test]
fn a_misspelt_property_is_corrected_with_a_warning() {
    let file = xml_dataset("<dcat:accessUrl rdf:resource='urn:a'/>");

    assert_eq!(property_values(&file, "accessURL"), ["<urn:a>"]);
    assert_eq!(warnings(file), ["0 property-spelling dcat:accessUrl: dcat:accessURL"]);
}

#[test]
fn access_levels_are_read_in_any_spelling() {
    for (level, end_of_iri) in [
        ("Non-Public", "/NON_PUBLIC>"),
        ("non public", "/NON_PUBLIC>"),
        ("Restricted", "/RESTRICTED>"),
        ("PUBLIC", "/PUBLIC>"),
    ] {
        let file = data_json_with(&format!("\"accessLevel\": \"{level}\""));

        assert!(property_values(&file, "accessRights")[0].ends_with(end_of_iri), "{level}");
    }
}

#[test]
fn an_unknown_access_level_is_reported() {
    let file = data_json_with(r#""accessLevel": "secret""#);

    assert_eq!(warnings(file), ["2 json-access-level $.dataset[0].accessLevel: secret"]);
}

fn has_finding_about(file: &str, value: &str) -> bool {
    let account = read_file(file).unwrap().account;
    account.findings().iter().any(|finding| finding.message.contains(value))
}

#[test]
fn the_check_finds_impossible_dates() {
    let xsd_date = "http://www.w3.org/2001/XMLSchema#date";
    for (day, is_impossible) in [("2026-02-30", true), ("2026-02-28", false)] {
        let json = data_json_with(&format!("\"issued\": \"{day}\""));
        let xml = xml_dataset(&format!("<dct:issued rdf:datatype='{xsd_date}'>{day}</dct:issued>"));

        assert_eq!(has_finding_about(&json, day), is_impossible);
        assert_eq!(has_finding_about(&xml, day), is_impossible);
    }
}

fn ckan_group(name: &str, packages: &str) -> String {
    format!(r#"{{"name": "{name}", "title": "G", "type": "group", "packages": [{packages}]}}"#)
}

#[test]
fn ckan_packages_are_found_in_dumps_and_groups() {
    let a = r#"{"id": "a", "title": "A", "resources": []}"#;
    let b = r#"{"id": "b", "title": "B", "resources": []}"#;
    let dump = format!("{a}\r\n{b}\r\n");
    let one_group = ckan_group("g", &format!("{a}, {b}"));
    let overlapping_groups = format!("{one_group}\n{}", ckan_group("h", a));

    let from_plain_list = entries(&format!("[{a}, {b}]"));

    assert_eq!(from_plain_list.len(), 2);
    for file in [dump, one_group, overlapping_groups] {
        assert_eq!(entries(&file), from_plain_list, "{file}");
    }
}

#[test]
fn a_ckan_list_of_names_only_is_refused() {
    for result in [r#"["a", "b"]"#, r#"[{"name": "g", "type": "organization"}]"#] {
        let file = format!(r#"{{"success": true, "result": {result}}}"#);

        assert!(error_message(&file).contains("without their packages"), "{file}");
    }
}

#[test]
fn a_ckan_package_without_the_resources_that_it_counts_is_reported() {
    let file = ckan_group("g", r#"{"id": "a", "name": "a", "num_resources": 2}"#);

    assert_eq!(warnings(file), ["0 ckan-resources-missing a: "]);
}

fn ckan_package_with(fields: &str) -> String {
    format!(r#"{{"id": "1", "name": "slug", "notes": "", {fields}}}"#)
}

#[test]
fn ckan_translations_are_read_in_every_form() {
    for fields in [
        r#""title": "", "title_translated": {"sv": "Bad", "en": "Baths", "fi": ""}"#,
        r#""title": "Bad", "title_translated": {"sv": "Bad", "en": "Baths"}"#,
        r#""title": {"sv": "Bad", "en": "Baths"}"#,
        r#""title": "{\"sv\": \"Bad\", \"en\": \"Baths\"}""#,
    ] {
        let titles = property_values(&ckan_package_with(fields), "title");
        assert_eq!(titles, ["Bad@sv", "Baths@en"], "{fields}");
    }
}

#[test]
fn ckan_extras_may_be_a_list_or_an_object() {
    let as_list = ckan_package_with(r#""extras": [{"key": "owner", "value": "Parks"}]"#);
    let as_object = ckan_package_with(r#""extras": {"owner": "Parks"}"#);

    assert_eq!(entries(&as_object), entries(&as_list));
}
