//! Tests of reading RDF: formats, broken input and hostile input.

#![expect(clippy::format_collect, reason = "speed does not matter for generated test input")]

use dela_protocol::description::Triple;
use proptest::prelude::*;

use super::*;

#[test]
fn a_line_of_xml_ends_the_same_on_every_system() {
    let xml = |end: &str| {
        format!(
            "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\" \
             xmlns:e=\"urn:e:\">{end}<rdf:Description rdf:about=\"urn:a\">\
             <e:p>one{end}two&#13;</e:p></rdf:Description></rdf:RDF>"
        )
    };
    for end in ["\n", "\r\n", "\r"] {
        let graph = parse(xml(end).as_bytes(), Format::RdfXml, None).unwrap();
        let texts: Vec<_> = graph.triples().map(|(.., object)| object).collect();
        assert_eq!(texts[0].text(), Some("one\ntwo\r"), "{end:?}");
        let triples: Vec<Triple> = graph.triples().collect();
        let written = write(triples.iter().map(|(s, p, o)| (s, p.as_str(), o)), Format::RdfXml);
        let again = parse(&written, Format::RdfXml, None).unwrap();
        assert!(again.triples().eq(triples), "{end:?}");
    }
}

#[test]
fn formats_are_found_by_name_media_type_and_file_name() {
    for format in Format::ALL {
        assert_eq!(Format::from_name(format.name()), Some(format));
        assert_eq!(Format::from_media_type(format.media_type()), Some(format));
        assert_eq!(Format::from_file_name(&format!("a.{}", format.extension())), Some(format));
    }
    assert_eq!(Format::from_media_type("Text/Turtle; charset=utf-8"), Some(Format::Turtle));
    assert_eq!(Format::from_media_type("text/plain"), None);
    assert_eq!(Format::from_file_name("https://a.example/dcat.XML?x=1.ttl"), Some(Format::RdfXml));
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

#[test]
fn relative_iris_are_resolved_against_the_base() {
    let turtle = b"<d> <#p> <http://a.example/> .";
    let iri = |base| {
        let graph = parse(turtle, Format::Turtle, base).unwrap();
        let (subject, predicate, _) = graph.triples().next().unwrap();
        (subject.iri().unwrap().to_owned(), predicate, graph.warnings().len())
    };
    let (subject, predicate, warnings) = iri(Some("https://example.org/x/dcat.ttl"));
    assert_eq!(subject, "https://example.org/x/d");
    assert_eq!((predicate.as_str(), warnings), ("https://example.org/x/dcat.ttl#p", 0));
    assert_eq!(iri(None).0, format!("{FALLBACK_BASE}d"));
    assert_eq!(iri(None).2, 2);
    assert!(parse(turtle, Format::Turtle, Some("dcat.ttl")).is_err());
}

#[test]
fn turtle_is_written_with_prefixes() {
    let turtle = b"<https://example.org/d> a <http://www.w3.org/ns/dcat#Dataset> .";
    let graph = parse(turtle, Format::Turtle, None).unwrap();
    let triples: Vec<Triple> = graph.triples().collect();
    let written = write(triples.iter().map(|(s, p, o)| (s, p.as_str(), o)), Format::Turtle);
    let text = String::from_utf8(written).unwrap();
    assert!(text.contains("@prefix dcat: <http://www.w3.org/ns/dcat#> ."), "{text}");
    assert!(text.ends_with("<https://example.org/d> a dcat:Dataset .\n"), "{text}");
}

/// Parses one JSON-LD node whose context, on line 2, has these terms. `rest` is its further
/// members, each after a comma.
fn json_ld(context: &str, rest: &str) -> Result<Graph, ParseError> {
    let text = format!("{{\n\"@context\":{{{context}}},\n\"@id\":\"urn:a\"{rest}}}");
    parse(text.as_bytes(), Format::JsonLd, None)
}

fn refused(read: Result<Graph, ParseError>) -> String {
    let error = read.unwrap_err();
    assert_ne!(error.hint, "");
    error.to_string()
}

#[test]
fn chains_of_term_definitions_are_limited() {
    let chain = |length: usize| -> String {
        let terms = (0..length).map(|n| format!("\"t{n}\":\"t{}:x\",", n + 1));
        terms.chain([format!("\"t{length}\":\"urn:x/\"")]).collect()
    };
    let found = ",\"t0\":\"x\"";
    assert_eq!(json_ld(&chain(20), found).unwrap().len(), 1);
    for length in [40, 1_500] {
        let error = refused(json_ld(&chain(length), found));
        assert!(error.contains("chained more than 32 levels deep"), "{error}");
    }

    // Chains through scoped contexts and cycles are rejected too.
    let within = (0..40).fold("\"a\":\"urn:a\"".to_owned(), |inner, n| {
        format!("\"n{n}\":{{\"@id\":\"urn:n\",\"@context\":{{{inner}}}}}")
    });
    refused(json_ld(&within, ""));
    refused(json_ld("\"a\":\"b:x\",\"b\":\"a:x\"", ""));

    // A term that is defined by its own name is not a cycle.
    let own = "\"e\":\"urn:e:\",\"e:p\":{\"@id\":\"e:p\",\"@type\":\"@id\"}";
    assert_eq!(json_ld(own, ",\"e:p\":\"urn:b\"").unwrap().len(), 1);
}

#[test]
fn contexts_that_are_added_to_others_are_counted() {
    let inner: Vec<String> = (0..2_000).map(|n| format!("\"k{n}\":\"urn:{n}\"")).collect();
    let context = format!("\"a\":{{\"@id\":\"urn:a\",\"@context\":{{{}}}}}", inner.join(","));
    let uses = |number: usize| format!(",\"a\":[{}]", vec!["{\"k1\":1}"; number].join(","));
    assert_eq!(json_ld(&context, &uses(10)).unwrap().len(), 20);
    let error = refused(json_ld(&context, &uses(2_000)));
    assert!(error.contains("are extended more than"), "{error}");

    let many: Vec<String> = (0..5_000).map(|n| format!("\"k{n}\":\"urn:{n}\"")).collect();
    let error = refused(json_ld(&many.join(","), ""));
    assert!(error.starts_with("line 2: more than 4096 JSON-LD terms"), "{error}");
    refused(json_ld(&format!("\"a\":\"urn:{}\"", "x".repeat(3_000)), ""));
}

/// Parses RDF/XML with these extra namespace declarations and one resource, whose properties
/// `inside` begin on line 2.
fn rdf_xml(namespaces: &str, inside: &str) -> Result<Graph, ParseError> {
    let text = format!(
        "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\" xmlns:e=\"urn:e:\" \
         {namespaces}>\n<rdf:Description rdf:about=\"urn:a\">{inside}</rdf:Description></rdf:RDF>"
    );
    parse(text.as_bytes(), Format::RdfXml, None)
}

#[test]
fn namespaces_cannot_be_made_to_fill_the_memory() {
    let declared = |number: usize, length: usize| -> String {
        let long = "x".repeat(length);
        (0..number).map(|n| format!("xmlns:n{n}=\"urn:{long}\" ")).collect()
    };
    let literal = |number: usize| {
        // The value is "Literal", with its first letter written as a character reference.
        format!("<e:p rdf:parseType=\"&#76;iteral\">{}</e:p>", "<e:b/>".repeat(number))
    };
    assert_eq!(rdf_xml(&declared(30, 40), &literal(100)).unwrap().len(), 1);
    // 200 KB that the parser would write out as 4 GB.
    let error = refused(rdf_xml(&declared(200, 1_000), &literal(20_000)));
    assert!(error.contains("and their namespaces"), "{error}");

    // Each level declares 200 namespaces, so two levels exceed the limit.
    let nested = |depth: usize| {
        let open = format!("<e:p><e:q {}>", declared(200, 1));
        format!("{}{}", open.repeat(depth), "</e:q></e:p>".repeat(depth))
    };
    assert!(rdf_xml("", &nested(1)).is_ok());
    let error = refused(rdf_xml("", &nested(2)));
    assert!(error.starts_with("line 2: more than 256 namespaces"), "{error}");
}

#[test]
fn the_guard_and_the_parser_agree_on_comments() {
    let attributes: String = (0..300).map(|n| format!(" e:a{n}=\"x\"")).collect();
    let element = format!("<e:p{attributes}/>");
    let error = refused(rdf_xml("", &element));
    assert!(error.contains("more than 256 attributes"), "{error}");
    // A reader that takes `<!-->` as a whole comment would see the element inside CDATA.
    assert_eq!(error, refused(rdf_xml("", &format!("<!--> <![CDATA[ -->{element}<!-- ]]> -->"))));
    // A real comment may contain anything.
    assert_eq!(rdf_xml("", "<!-- <!ENTITY a \"b\"> --><e:p>c</e:p>").unwrap().len(), 1);

    let declared = "<!DOCTYPE rdf:RDF PUBLIC \"-//A//B\" \"http://a.example/c.dtd\">";
    let text =
        format!("{declared}<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\"/>");
    assert!(parse(text.as_bytes(), Format::RdfXml, None).unwrap().is_empty());
}

#[test]
fn stray_text_is_left_out_and_reported() {
    let cases = [
        ("<e:p rdf:resource=\"urn:b\">B &amp; C</e:p>", 1, "B &amp; C"),
        ("<e:p>\nabout <e:B rdf:about=\"urn:b\"/></e:p>", 2, "about"),
        ("<e:p><e:B rdf:about=\"urn:b\"/><![CDATA[x]]></e:p>", 2, "<![CDATA[x]]>"),
        ("stray\n text<e:p>b</e:p>", 1, "stray text"),
    ];
    for (inside, triples, text) in cases {
        let graph = rdf_xml("", inside).unwrap();
        let [remark] = graph.warnings() else { panic!("{inside}: {:?}", graph.warnings()) };
        let line = if inside.contains("about <") { 3 } else { 2 };
        assert_eq!((remark.rule(), remark.subject.as_str()), ("xml-text", text));
        assert_eq!((graph.len(), remark.line), (triples, Some(line)), "{inside}");
    }

    assert_eq!(rdf_xml("", "<e:p e:q=\"\">\n</e:p><e:r>b</e:r>").unwrap().warnings(), []);
}

#[test]
fn unambiguous_relative_iris_are_completed() {
    let turtle = b"<urn:d> <http://purl.org/dc/terms/format> <text/csv> .
        <text/csv> a <urn:Format> .
        <urn:d> <urn:p> <www.a.example/b>, <text/plain> .";
    let csv = "https://www.iana.org/assignments/media-types/text/csv";
    for (base, plain) in
        [(None, FALLBACK_BASE), (Some("https://a.example/x"), "https://a.example/")]
    {
        let graph = parse(turtle, Format::Turtle, base).unwrap();
        let found: Vec<Triple> = graph.triples().collect();
        let objects: Vec<_> = found.iter().filter_map(|(.., object)| object.text()).collect();
        let plain = format!("{plain}text/plain");
        for object in [csv, "https://www.a.example/b", &plain] {
            assert!(objects.contains(&object), "{object} in {objects:?}");
        }
        assert!(found.iter().any(|(subject, ..)| subject.iri() == Some(csv)));
        let rules: Vec<_> = graph.warnings().iter().map(|one| (one.rule(), one.line)).collect();
        let relative = base.is_none().then_some(("iri-relative", Some(3)));
        let certain = [("iri-relative", Some(3)), ("iri-relative", Some(2))];
        assert_eq!(rules, certain.into_iter().chain(relative).collect::<Vec<_>>());
    }
}

proptest! {
    #[test]
    fn any_graph_round_trips_in_every_format(
        triples in proptest::collection::vec(("[a-c]", "[a-c]", "\\PC{0,12}", 0..4), 1..12)
    ) {
        let text: String = triples
            .iter()
            .map(|(subject, predicate, text, kind)| {
                let text = text.replace(['\\', '"'], "");
                let object = match kind {
                    0 => format!("\"{text}\""),
                    1 => format!("\"{text}\"@sv-SE"),
                    2 => format!("\"{text}\"^^<urn:{predicate}>"),
                    _ => format!("<urn:{subject}>"),
                };
                format!("<http://e/{subject}> <http://e/#{predicate}> {object} .\n")
            })
            .collect();
        let graph = parse(text.as_bytes(), Format::NTriples, None).unwrap();
        let mut expected: Vec<Triple> = graph.triples().collect();
        expected.sort_unstable();
        for format in Format::ALL {
            let bytes = write(expected.iter().map(|(s, p, o)| (s, p.as_str(), o)), format);
            let mut read: Vec<Triple> = parse(&bytes, format, None).unwrap().triples().collect();
            read.sort_unstable();
            prop_assert_eq!(&read, &expected, "{}", format);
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
