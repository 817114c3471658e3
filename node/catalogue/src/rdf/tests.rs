//! Tests of reading RDF: formats, broken input and hostile input.

#![expect(clippy::format_collect, reason = "speed does not matter for generated test input")]

use dela_protocol::description::Triple;
use proptest::prelude::*;

use super::*;

fn write_graph(graph: &Graph, format: Format) -> Vec<u8> {
    let triples: Vec<Triple> = graph.triples().collect();
    write(triples.iter().map(|(s, p, o)| (s, p.as_str(), o)), format)
}

fn sorted_triples(graph: &Graph) -> Vec<Triple> {
    let mut triples: Vec<Triple> = graph.triples().collect();
    triples.sort_unstable();
    triples
}

/// Returns the IRI or the text of every object.
fn objects(graph: &Graph) -> Vec<String> {
    graph.triples().filter_map(|(.., object)| object.text().map(str::to_owned)).collect()
}

#[test]
fn a_line_of_xml_ends_the_same_on_every_system() {
    for line_end in ["\n", "\r\n", "\r"] {
        let graph = parse_xml(&format!("{line_end}<e:p>one{line_end}two&#13;</e:p>")).unwrap();

        assert_eq!(objects(&graph), ["one\ntwo\r"], "{line_end:?}");
    }
}

#[test]
fn line_ends_in_a_text_survive_a_round_trip_through_xml() {
    let graph = parse_xml("<e:p>one\ntwo&#13;</e:p>").unwrap();

    let written = write_graph(&graph, Format::RdfXml);

    let read_back = parse(&written, Format::RdfXml, None).unwrap();
    assert_eq!(sorted_triples(&read_back), sorted_triples(&graph));
}

#[test]
fn every_format_is_found_by_each_of_its_names() {
    for format in Format::ALL {
        assert_eq!(Format::from_name(format.name()), Some(format));
        assert_eq!(Format::from_media_type(format.media_type()), Some(format));
        assert_eq!(Format::from_file_name(&format!("a.{}", format.extension())), Some(format));
    }
}

#[test]
fn case_and_parameters_do_not_hide_a_format() {
    assert_eq!(Format::from_media_type("Text/Turtle; charset=utf-8"), Some(Format::Turtle));
    assert_eq!(Format::from_file_name("https://a.example/dcat.XML?x=1.ttl"), Some(Format::RdfXml));
}

#[test]
fn a_generic_name_gives_no_format() {
    assert_eq!(Format::from_media_type("text/plain"), None);
    assert_eq!(Format::from_file_name("dcat"), None);
}

#[test]
fn formats_are_found_by_how_a_file_begins() {
    let cases = [
        ("\u{FEFF}<?xml version='1.0'?><rdf:RDF/>", Format::RdfXml),
        ("<!-- a --><rdf:RDF/>", Format::RdfXml),
        ("<rdf:RDF xmlns:rdf='x'/>", Format::RdfXml),
        (" {\"@id\": 1}", Format::JsonLd),
        ("[ {} ]", Format::JsonLd),
        ("[] a <urn:x> .", Format::Turtle),
        ("@prefix a: <http://a/> .", Format::Turtle),
        ("PREFIX a: <http://a/>", Format::Turtle),
        ("<http://a/> a <urn:x> ; <urn:y> 1 .", Format::Turtle),
        ("# c\n<http://a/> <urn:p> \"x\"@sv .", Format::NTriples),
        ("<urn:a> <urn:p> \"1\"^^<urn:t> .", Format::NTriples),
        ("_:a <urn:p> <urn:o> .", Format::NTriples),
        ("<urn:a> <urn:p> <urn:o> <urn:g> .", Format::NQuads),
        ("<urn:a> <urn:p> \"x\" <urn:g> .", Format::NQuads),
        ("<urn:g> {\n<urn:a> a <urn:b> .\n}", Format::TriG),
        ("<urn:a> <urn:p> <http://xmlns.com/foaf/0.1/Agent> .", Format::NTriples),
        ("<urn:RDF> a <http://xmlns.com/foaf/0.1/Agent> .", Format::Turtle),
        ("@prefix a: <http://a/> .\nGRAPH a:g {\n}", Format::TriG),
    ];
    for (text, format) in cases {
        assert_eq!(Format::sniff(text.as_bytes()), format, "{text}");
    }
}

const TWO_RELATIVE_IRIS: &[u8] = b"<d> <#p> <http://a.example/> .";

#[test]
fn relative_iris_are_resolved_against_the_base() {
    let base = "https://example.org/x/dcat.ttl";

    let graph = parse(TWO_RELATIVE_IRIS, Format::Turtle, Some(base)).unwrap();

    let (subject, predicate, _) = graph.triples().next().unwrap();
    assert_eq!(subject.iri(), Some("https://example.org/x/d"));
    assert_eq!(predicate, "https://example.org/x/dcat.ttl#p");
    assert_eq!(graph.warnings(), []);
}

#[test]
fn relative_iris_without_a_base_get_the_fallback_with_a_warning() {
    let graph = parse(TWO_RELATIVE_IRIS, Format::Turtle, None).unwrap();

    let (subject, ..) = graph.triples().next().unwrap();
    assert_eq!(subject.iri().unwrap(), format!("{FALLBACK_BASE}d"));
    assert_eq!(graph.warnings().len(), 2);
}

#[test]
fn a_relative_base_is_an_error() {
    assert!(parse(TWO_RELATIVE_IRIS, Format::Turtle, Some("dcat.ttl")).is_err());
}

#[test]
fn turtle_is_written_with_prefixes() {
    let turtle = b"<https://example.org/d> a <http://www.w3.org/ns/dcat#Dataset> .";
    let graph = parse(turtle, Format::Turtle, None).unwrap();

    let text = String::from_utf8(write_graph(&graph, Format::Turtle)).unwrap();

    assert!(text.contains("@prefix dcat: <http://www.w3.org/ns/dcat#> ."), "{text}");
    assert!(text.ends_with("<https://example.org/d> a dcat:Dataset .\n"), "{text}");
}

/// Parses one JSON-LD node whose context, on line 2, has these terms. `rest` is its further
/// members, each after a comma.
fn parse_json_ld(context: &str, rest: &str) -> Result<Graph, ParseError> {
    let text = format!("{{\n\"@context\":{{{context}}},\n\"@id\":\"urn:a\"{rest}}}");
    parse(text.as_bytes(), Format::JsonLd, None)
}

/// Returns the message of an error, which must have a hint.
fn error_message(read: Result<Graph, ParseError>) -> String {
    let error = read.unwrap_err();
    assert_ne!(error.hint, "");
    error.to_string()
}

fn parse_context(terms: &str) -> Result<Graph, ParseError> {
    parse_json_ld(terms, "")
}

/// Parses a node with one property, whose term is defined through a chain of other terms.
fn parse_chain_of_terms(length: usize) -> Result<Graph, ParseError> {
    let chain: String = (0..length).map(|n| format!("\"t{n}\":\"t{}:x\",", n + 1)).collect();
    parse_json_ld(&format!("{chain}\"t{length}\":\"urn:x/\""), ",\"t0\":\"x\"")
}

fn term_definitions(count: usize) -> String {
    (0..count).map(|n| format!("\"k{n}\":\"urn:{n}\"")).collect::<Vec<_>>().join(",")
}

#[test]
fn chains_of_term_definitions_are_limited() {
    assert_eq!(parse_chain_of_terms(20).unwrap().len(), 1);

    for length in [40, 1_500] {
        let error = error_message(parse_chain_of_terms(length));
        assert!(error.contains("chained more than 32 levels deep"), "{error}");
    }
}

#[test]
fn deeply_nested_scoped_contexts_are_refused() {
    let mut terms = r#""a":"urn:a""#.to_owned();
    for level in 0..40 {
        terms = format!(r#""n{level}":{{"@id":"urn:n","@context":{{{terms}}}}}"#);
    }

    error_message(parse_context(&terms));
}

#[test]
fn terms_that_define_each_other_are_refused() {
    error_message(parse_context(r#""a":"b:x","b":"a:x""#));
}

#[test]
fn a_term_that_is_defined_by_its_own_name_is_not_a_cycle() {
    let terms = r#""e":"urn:e:","e:p":{"@id":"e:p","@type":"@id"}"#;

    let graph = parse_json_ld(terms, r#","e:p":"urn:b""#).unwrap();

    assert_eq!(graph.len(), 1);
}

/// Parses a property whose scoped context has 2,000 terms. Each use gives two triples.
fn parse_uses_of_large_scoped_context(uses: usize) -> Result<Graph, ParseError> {
    let terms = format!(r#""a":{{"@id":"urn:a","@context":{{{}}}}}"#, term_definitions(2_000));
    parse_json_ld(&terms, &format!(r#","a":[{}]"#, vec![r#"{"k1":1}"#; uses].join(",")))
}

#[test]
fn contexts_that_are_added_to_others_are_counted() {
    let few_uses = parse_uses_of_large_scoped_context(10);
    let many_uses = parse_uses_of_large_scoped_context(2_000);

    assert_eq!(few_uses.unwrap().len(), 20);
    let error = error_message(many_uses);
    assert!(error.contains("are extended more than"), "{error}");
}

#[test]
fn a_context_with_too_many_terms_is_refused() {
    let error = error_message(parse_context(&term_definitions(5_000)));

    assert!(error.starts_with("line 2: more than 4096 JSON-LD terms"), "{error}");
}

#[test]
fn a_term_with_a_very_long_iri_is_refused() {
    error_message(parse_context(&format!("\"a\":\"urn:{}\"", "x".repeat(3_000))));
}

/// Parses RDF/XML with these extra namespace declarations and one resource, whose properties
/// `inside` begin on line 2.
fn parse_xml_with_namespaces(namespaces: &str, inside: &str) -> Result<Graph, ParseError> {
    let text = format!(
        "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\" xmlns:e=\"urn:e:\" \
         {namespaces}>\n<rdf:Description rdf:about=\"urn:a\">{inside}</rdf:Description></rdf:RDF>"
    );
    parse(text.as_bytes(), Format::RdfXml, None)
}

fn parse_xml(properties: &str) -> Result<Graph, ParseError> {
    parse_xml_with_namespaces("", properties)
}

fn namespace_declarations(count: usize, iri_length: usize) -> String {
    let name = "x".repeat(iri_length);
    (0..count).map(|n| format!("xmlns:n{n}=\"urn:{name}\" ")).collect()
}

fn xml_literal_with_elements(count: usize) -> String {
    // The value is "Literal", with its first letter written as a character reference.
    format!("<e:p rdf:parseType=\"&#76;iteral\">{}</e:p>", "<e:b/>".repeat(count))
}

#[test]
fn an_xml_literal_with_some_namespaces_is_read() {
    let namespaces = namespace_declarations(30, 40);

    let graph = parse_xml_with_namespaces(&namespaces, &xml_literal_with_elements(100)).unwrap();

    assert_eq!(graph.len(), 1);
}

#[test]
fn namespaces_in_an_xml_literal_cannot_fill_the_memory() {
    // The parser would copy these 200 KB into each element, and write 4 GB.
    let namespaces = namespace_declarations(200, 1_000);
    let literal = xml_literal_with_elements(20_000);

    let error = error_message(parse_xml_with_namespaces(&namespaces, &literal));

    assert!(error.contains("and their namespaces"), "{error}");
}

#[test]
fn the_namespaces_of_nested_elements_are_counted_together() {
    let with_200_namespaces = |content: &str| {
        format!("<e:p><e:q {}>{content}</e:q></e:p>", namespace_declarations(200, 1))
    };
    let one_level = with_200_namespaces("");
    let two_levels = with_200_namespaces(&one_level);

    assert!(parse_xml(&one_level).is_ok());
    let error = error_message(parse_xml(&two_levels));
    assert!(error.starts_with("line 2: more than 256 namespaces"), "{error}");
}

#[test]
fn a_comment_cannot_hide_an_element_from_the_guard() {
    let attributes: String = (0..300).map(|n| format!(" e:a{n}=\"x\"")).collect();
    let element = format!("<e:p{attributes}/>");
    // A reader that takes `<!-->` as a whole comment would see the element inside CDATA.
    let disguised = format!("<!--> <![CDATA[ -->{element}<!-- ]]> -->");

    let plain_error = error_message(parse_xml(&element));
    let disguised_error = error_message(parse_xml(&disguised));

    assert!(plain_error.contains("more than 256 attributes"), "{plain_error}");
    assert_eq!(disguised_error, plain_error);
}

#[test]
fn a_comment_may_contain_anything() {
    assert_eq!(parse_xml("<!-- <!ENTITY a \"b\"> --><e:p>c</e:p>").unwrap().len(), 1);
}

#[test]
fn a_document_type_without_entities_is_accepted() {
    let xml = "<!DOCTYPE rdf:RDF PUBLIC \"-//A//B\" \"http://a.example/c.dtd\">\
               <rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\"/>";

    assert!(parse(xml.as_bytes(), Format::RdfXml, None).unwrap().is_empty());
}

#[test]
fn stray_text_is_left_out_with_a_warning() {
    // The properties begin on line 2 of the document.
    for (properties, stray_text, line, triples) in [
        ("<e:p rdf:resource=\"urn:b\">B &amp; C</e:p>", "B &amp; C", 2, 1),
        ("<e:p>\nabout <e:B rdf:about=\"urn:b\"/></e:p>", "about", 3, 2),
        ("<e:p><e:B rdf:about=\"urn:b\"/><![CDATA[x]]></e:p>", "<![CDATA[x]]>", 2, 2),
        ("stray\n text<e:p>b</e:p>", "stray text", 2, 1),
    ] {
        let graph = parse_xml(properties).unwrap();

        let [warning] = graph.warnings() else { panic!("{properties}: {:?}", graph.warnings()) };
        assert_eq!(warning.rule(), "xml-text");
        assert_eq!(warning.subject, stray_text);
        assert_eq!(warning.line, Some(line), "{properties}");
        assert_eq!(graph.len(), triples, "{properties}");
    }
}

#[test]
fn white_space_is_not_stray_text() {
    assert_eq!(parse_xml("<e:p e:q=\"\">\n</e:p><e:r>b</e:r>").unwrap().warnings(), []);
}

const MEDIA_TYPES_AND_A_HOST_AS_RELATIVE_IRIS: &[u8] =
    b"<urn:d> <http://purl.org/dc/terms/format> <text/csv> .
      <text/csv> a <urn:Format> .
      <urn:d> <urn:p> <www.a.example/b>, <text/plain> .";

fn parse_relative_iris(base: Option<&str>) -> Graph {
    parse(MEDIA_TYPES_AND_A_HOST_AS_RELATIVE_IRIS, Format::Turtle, base).unwrap()
}

fn rules_and_lines(graph: &Graph) -> Vec<(&str, u64)> {
    graph.warnings().iter().map(|warning| (warning.rule(), warning.line.unwrap())).collect()
}

#[test]
fn a_relative_iri_that_is_a_format_or_a_host_is_completed_whatever_the_base() {
    let csv = "https://www.iana.org/assignments/media-types/text/csv";
    for base in [None, Some("https://a.example/x")] {
        let graph = parse_relative_iris(base);

        assert!(objects(&graph).contains(&csv.to_owned()));
        assert!(graph.triples().any(|(subject, ..)| subject.iri() == Some(csv)));
        assert!(objects(&graph).contains(&"https://www.a.example/b".to_owned()));
    }
}

#[test]
fn a_media_type_that_is_not_a_format_is_resolved_like_any_relative_iri() {
    let without_base = parse_relative_iris(None);
    let with_base = parse_relative_iris(Some("https://a.example/x"));

    assert!(objects(&without_base).contains(&format!("{FALLBACK_BASE}text/plain")));
    assert!(objects(&with_base).contains(&"https://a.example/text/plain".to_owned()));
}

#[test]
fn a_completed_iri_gives_a_warning_even_with_a_base() {
    let host = ("iri-relative", 3);
    let format = ("iri-relative", 2);
    let ordinary = ("iri-relative", 3);

    let with_base = parse_relative_iris(Some("https://a.example/x"));
    let without_base = parse_relative_iris(None);

    assert_eq!(rules_and_lines(&with_base), [host, format]);
    assert_eq!(rules_and_lines(&without_base), [host, format, ordinary]);
}

/// Returns small graphs in N-Triples, with every kind of object except blank nodes.
fn any_ntriples() -> impl Strategy<Value = String> {
    let line = |(subject, predicate, text, kind): (String, String, String, i32)| {
        let text = text.replace(['\\', '"'], "");
        let object = match kind {
            0 => format!("\"{text}\""),
            1 => format!("\"{text}\"@sv-SE"),
            2 => format!("\"{text}\"^^<urn:{predicate}>"),
            _ => format!("<urn:{subject}>"),
        };
        format!("<http://e/{subject}> <http://e/#{predicate}> {object} .\n")
    };
    proptest::collection::vec(("[a-c]", "[a-c]", "\\PC{0,12}", 0..4), 1..12)
        .prop_map(move |triples| triples.into_iter().map(line).collect())
}

proptest! {
    #[test]
    fn any_graph_round_trips_in_every_format(ntriples in any_ntriples()) {
        let graph = parse(ntriples.as_bytes(), Format::NTriples, None).unwrap();

        for format in Format::ALL {
            let read_back = parse(&write_graph(&graph, format), format, None).unwrap();
            prop_assert_eq!(sorted_triples(&read_back), sorted_triples(&graph), "{}", format);
        }
    }

    #[test]
    fn no_bytes_make_the_reader_panic(bytes in proptest::collection::vec(any::<u8>(), 0..200)) {
        for format in Format::ALL {
            drop(parse(&bytes, format, None));
        }
        Format::sniff(&bytes);
    }
}
