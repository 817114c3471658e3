//! Tests of splitting a graph into records.

#![expect(clippy::format_collect, reason = "speed does not matter for generated test input")]

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use dela_protocol::description::{LiteralKind, Node, Object, Triple};
use oxrdf::dataset::{CanonicalizationAlgorithm, CanonicalizationHashAlgorithm};
use oxrdf::{BlankNode, Literal, NamedNode, NamedOrBlankNode, Term};
use proptest::prelude::*;

use super::*;
use crate::rdf::Format;

#[path = "../../tests/corpus.rs"]
mod corpus;

fn agency() -> AgencyId {
    AgencyId::of_inception(b"a fictional agency")
}

fn import(text: &str) -> Result<Imported, ImportError> {
    let text = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         @prefix foaf: <http://xmlns.com/foaf/0.1/> . @prefix : <https://example.org/> .\n{text}"
    );
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    read(text.as_bytes(), &options, &agency())
}

fn iris(imported: &Imported) -> Vec<&str> {
    imported.entries.iter().map(|entry| entry.description.iri()).collect()
}

/// Returns the values of every property whose IRI ends in `predicate`.
fn property_values<'a>(description: &'a Description, predicate: &str) -> Vec<Option<&'a str>> {
    let triples = description.triples().filter(|(_, found, _)| found.ends_with(predicate));
    triples.map(|(.., object)| object.text()).collect()
}

#[test]
fn each_entity_becomes_a_record_of_its_kind() {
    let imported = import(
        ":c a dcat:Catalog ; dcat:dataset :d ; dcat:service :s ; dct:publisher :p .
         :d a dcat:Dataset .
         :r a dcat:DatasetSeries, dcat:Dataset .
         :s a dcat:DataService .
         :p a foaf:Agent .",
    )
    .unwrap();

    let expected_iris = ["c", "d", "r", "s"].map(|name| format!("https://example.org/{name}"));
    assert_eq!(iris(&imported), expected_iris);
    assert_eq!(imported.entries[0].kind, RecordKind::Catalogue);
    assert_eq!(imported.entries[1].kind, RecordKind::Dataset);
    assert_eq!(imported.entries[2].kind, RecordKind::DatasetSeries);
    assert_eq!(imported.entries[3].kind, RecordKind::DataService);
}

#[test]
fn the_link_from_a_catalogue_to_a_member_is_stored_with_the_member() {
    let imported = import(
        ":c a dcat:Catalog ; dcat:dataset :d ; dcat:service :s .
         :d a dcat:Dataset .
         :s a dcat:DataService .",
    )
    .unwrap();

    let [catalogue, dataset, service] = descriptions(&imported);
    assert!(property_values(catalogue, "#dataset").is_empty());
    assert_eq!(property_values(dataset, "#dataset"), [Some("https://example.org/d")]);
    assert_eq!(property_values(service, "#service"), [Some("https://example.org/s")]);
}

#[test]
fn a_record_has_everything_reachable_from_it_except_other_entities() {
    let imported = import(
        r#":c a dcat:Catalog ; dct:title "C" ; dcat:dataset :d ; dct:publisher :p .
           :d a dcat:Dataset ; dct:publisher :p ;
              dcat:distribution [ dcat:accessURL :u ; dcat:accessService :s ] .
           :p a foaf:Agent ; foaf:name "P" .
           :s a dcat:DataService ; dct:title "S" ."#,
    )
    .unwrap();

    let [_catalogue, dataset, _service] = descriptions(&imported);
    assert_eq!(property_values(dataset, "/name"), [Some("P")]);
    assert_eq!(property_values(dataset, "accessURL"), [Some("https://example.org/u")]);
    assert!(property_values(dataset, "/title").is_empty());
}

#[test]
fn a_resource_that_no_entity_refers_to_is_left_out() {
    let imported = import(
        r#":d a dcat:Dataset ; dct:publisher :p .
           :p a foaf:Agent ; foaf:name "P" .
           :x a foaf:Agent ; foaf:name "X" ."#,
    )
    .unwrap();

    let reason = "https://example.org/x: no catalogue entry refers to this Agent";
    assert_eq!(imported.not_carried.subjects, [reason]);
    assert_eq!(imported.not_carried.triples, 2);
}

/// Returns the description of each entry, in the order of their IRIs. There must be `N` of them.
fn descriptions<const N: usize>(imported: &Imported) -> [&Description; N] {
    let all: Vec<_> = imported.entries.iter().map(|entry| &entry.description).collect();
    all.try_into().unwrap()
}

#[test]
fn a_catalogue_stays_the_same_when_members_come_and_go() {
    let with_one_member = r#"
        :c a dcat:Catalog ; dct:title "C" ; dcat:dataset :d .
        :d a dcat:Dataset ."#;
    let with_more_members = r#"
        :c a dcat:Catalog ; dct:title "C" ; dcat:dataset :d, :e ; dcat:record :r .
        :d a dcat:Dataset .
        :e a dcat:Dataset .
        :r a dcat:CatalogRecord ; foaf:primaryTopic :e ; dct:modified "2026" ."#;

    let catalogue_before = &import(with_one_member).unwrap().entries[0];
    let catalogue_after = &import(with_more_members).unwrap().entries[0];

    assert_eq!(catalogue_before, catalogue_after);
}

#[test]
fn a_catalogue_record_is_stored_with_its_topic() {
    let imported = import(
        ":c a dcat:Catalog ; dcat:record :r . :d a dcat:Dataset .
         :r a dcat:CatalogRecord ; foaf:primaryTopic :d ; dct:modified \"2026\" .",
    )
    .unwrap();

    let [catalogue, dataset] = descriptions(&imported);
    assert_eq!(catalogue.triples().count(), 1, "only its type");
    assert_eq!(property_values(dataset, "/modified"), [Some("2026")]);
    assert_eq!(property_values(dataset, "#record"), [Some("https://example.org/r")]);
    assert_eq!(imported.not_carried.triples, 0);
}

const FIVE_DATASETS_WITHOUT_IRIS: &str = r#":c a dcat:Catalog ; dcat:dataset
    [ a dcat:Dataset ; dct:identifier "1" ; dct:title "A" ],
    [ a dcat:Dataset ; dct:identifier "2" ; dct:title "A" ],
    [ a dcat:Dataset ; dct:title "B" ], [ a dcat:Dataset ], [ a dcat:Dataset ] ."#;

#[test]
fn a_dataset_without_an_iri_gets_one_with_a_warning() {
    let imported = import(FIVE_DATASETS_WITHOUT_IRIS).unwrap();

    let iris = iris(&imported);
    let (_catalogue, datasets) = iris.split_first().unwrap();
    assert_eq!(datasets.len(), 5);
    for iri in datasets {
        assert!(iri.starts_with(&format!("urn:dela:{}:", agency())), "{iri}");
    }
    let rules: Vec<_> = imported.warnings.iter().map(Remark::rule).collect();
    assert_eq!(rules, ["entity-iri"; 5]);
}

#[test]
fn a_new_title_changes_the_generated_iri_only_of_a_dataset_without_an_identifier() {
    // The two datasets titled "A" have identifiers, and the one titled "B" has none.
    let retitled = FIVE_DATASETS_WITHOUT_IRIS.replace("\"A\"", "\"Å\"").replace("\"B\"", "\"Ö\"");

    let before = import(FIVE_DATASETS_WITHOUT_IRIS).unwrap();
    let after = import(&retitled).unwrap();

    let mut lost_iris = iris(&before);
    lost_iris.retain(|iri| !iris(&after).contains(iri));
    assert_eq!(lost_iris.len(), 1, "{lost_iris:?}");
}

#[test]
fn two_spellings_of_one_iri_are_one_dataset() {
    let lines_of_prefixes = 2;
    let text = r#"<https://example.org/ä b> a dcat:Dataset ; dct:title "1" .
                  <https://example.org/ä%20b> a dcat:Dataset ; dct:title "2" ."#;

    let imported = import(text).unwrap();

    assert_eq!(iris(&imported), ["https://example.org/ä%20b"]);
    assert_eq!(imported.warnings[0].rule(), "iri-characters");
    assert_eq!(imported.warnings[0].line, Some(lines_of_prefixes + 1));
}

#[test]
fn the_error_for_a_file_without_datasets_lists_its_types() {
    let error = import(":p a foaf:Agent . :q a foaf:Agent .").unwrap_err();

    assert!(error.to_string().contains("2 of type <http://xmlns.com/foaf/0.1/Agent>"), "{error}");
    assert!(error.hint().contains("dcat:Dataset"));
}

#[test]
fn the_error_for_a_file_without_types_says_so() {
    let error = import(":p :q :r .").unwrap_err();

    assert!(error.to_string().contains("no resource in it has a type"), "{error}");
}

#[test]
fn an_entity_that_is_too_large_fails_the_import_by_name() {
    let huge = "x".repeat(600_000);
    let text = format!(":small a dcat:Dataset . :large a dcat:Dataset ; dct:spatial \"{huge}\" .");

    let error = import(&text).unwrap_err().to_string();

    assert!(error.starts_with("https://example.org/large: the description is"), "{error}");
}

#[test]
fn a_concept_is_imported_without_its_vocabulary() {
    let text = r#"
        :d a dcat:Dataset ; dcat:theme :t .
        :t :label "T" ; <http://www.w3.org/2004/02/skos/core#inScheme> :v .
        :v :label "V" ."#;

    let imported = import(text).unwrap();

    assert_eq!(imported.entries[0].description.triples().count(), 4, "those of :d and :t");
    assert_eq!(imported.not_carried.triples, 1);
    assert_eq!(
        imported.not_carried.subjects,
        ["https://example.org/v: this untyped resource is a vocabulary; only its IRI is kept"]
    );
}

#[test]
fn a_thesaurus_without_an_iri_is_stored_with_the_dataset() {
    let text = r#":d a dcat:Dataset ; dcat:theme [
        :label "T" ;
        <http://www.w3.org/2004/02/skos/core#inScheme> [ dct:title "GEMET" ; dct:issued "2008" ]
    ] ."#;

    let imported = import(text).unwrap();

    assert_eq!(property_values(&imported.entries[0].description, "/title"), [Some("GEMET")]);
    assert_eq!(imported.not_carried, NotCarried::default());
}

#[test]
fn messages_show_relative_iris_as_written() {
    let error = import("<x> a <#y> .").unwrap_err().to_string();
    assert_eq!(error, "no datasets found: the file has 1 of type <#y>");
    let rest = import(":d a dcat:Dataset . <x> a <#y> .").unwrap().not_carried.subjects;
    assert_eq!(rest, ["x: no catalogue entry refers to this y"]);
    let large = import(&format!("<d> a dcat:Dataset ; :p \"{}\" .", "x".repeat(600_000)));
    assert!(large.unwrap_err().to_string().starts_with("d: the description is"));
}

/// Returns the dataset `:d` with blank nodes that look alike to canonicalisation.
fn dataset_with_blank_nodes_that_all_link_to_each_other(nodes: u32) -> String {
    let relations: String = (0..nodes).map(|n| format!(":d dct:relation _:b{n} .\n")).collect();
    let pairs = (0..nodes).flat_map(|a| (0..nodes).map(move |b| (a, b))).filter(|(a, b)| a != b);
    let links: String = pairs.map(|(a, b)| format!("_:b{a} :p _:b{b} .\n")).collect();
    format!(":d a dcat:Dataset .\n{relations}{links}")
}

fn dataset_with_cycle_of_blank_nodes(nodes: u32) -> String {
    let link = |n| format!(":d dct:relation _:b{n} . _:b{n} :p _:b{} .\n", (n + 1) % nodes);
    format!(":d a dcat:Dataset .\n{}", (0..nodes).map(link).collect::<String>())
}

fn dataset_with_two_equal_stars_of_blank_nodes(points: u32) -> String {
    let stars: String = (0..points).map(|n| format!("_:a :p _:b{n} . _:c :p _:d{n} .\n")).collect();
    format!(":d a dcat:Dataset .\n{stars}:d dct:relation _:a, _:c .")
}

#[test]
fn blank_nodes_that_cannot_be_told_apart_are_refused_at_once() {
    let text = dataset_with_blank_nodes_that_all_link_to_each_other(40);

    let start = Instant::now();
    let error = import(&text).unwrap_err();

    assert_eq!(error, ImportError::Entangled { iri: "https://example.org/d".to_owned() });
    assert!(start.elapsed() < Duration::from_secs(5));
}

#[test]
fn blank_nodes_just_within_the_limit_take_bounded_time() {
    let cycle = dataset_with_cycle_of_blank_nodes(100);
    let stars = dataset_with_two_equal_stars_of_blank_nodes(6);

    for text in [cycle, stars] {
        let start = Instant::now();
        import(&text).unwrap();
        assert!(start.elapsed() < Duration::from_secs(60), "{:?}", start.elapsed());
    }
}

// Equal graphs give equal bytes, regardless of serialisation.

/// A subject, a predicate and an object, each in the syntax of N-Triples.
type TextTriple = (String, String, String);

/// Writes triples as N-Triples with other labels.
fn relabelled_ntriples(triples: &[TextTriple], salt: u32) -> String {
    let label = |term: &str| match term.strip_prefix("_:b").and_then(|n| n.parse::<u32>().ok()) {
        Some(number) => format!("_:n{}", (number * 7 + salt) % 1009),
        None => term.to_owned(),
    };
    triples.iter().map(|(s, p, o)| format!("{} {p} {} .\n", label(s), label(o))).collect()
}

fn any_graph() -> impl Strategy<Value = Vec<TextTriple>> {
    let node = prop_oneof![
        Just("<urn:d1>".to_owned()),
        Just("<urn:d2>".to_owned()),
        Just("<urn:agent>".to_owned()),
        (0_u32..7).prop_map(|number| format!("_:b{number}")),
    ];
    let predicate = (0_u32..3).prop_map(|number| format!("<urn:p{number}>"));
    let object = prop_oneof![
        3 => node.clone(),
        1 => (0_u32..3).prop_map(|number| format!("\"{number}\"@sv-SE")),
        1 => Just("\"x\"".to_owned()),
    ];
    proptest::collection::vec((node, predicate, object), 1..24).prop_map(|mut triples| {
        let kinds = ["<urn:d1>", "<urn:d2>", "_:b6"];
        triples.extend(kinds.map(|subject| {
            let dataset = "<http://www.w3.org/ns/dcat#Dataset>";
            let rdf_type = "<http://www.w3.org/1999/02/22-rdf-syntax-ns#type>";
            (subject.to_owned(), rdf_type.to_owned(), dataset.to_owned())
        }));
        triples
    })
}

fn any_graph_and_a_shuffled_copy() -> impl Strategy<Value = (Vec<TextTriple>, Vec<TextTriple>)> {
    any_graph().prop_flat_map(|triples| (Just(triples.clone()), Just(triples).prop_shuffle()))
}

fn entries_of_ntriples(text: &str) -> Result<Vec<Entry>, ImportError> {
    let options =
        ImportOptions { format: Some(Format::NTriples.into()), ..ImportOptions::default() };
    Ok(read(text.as_bytes(), &options, &agency())?.entries)
}

proptest! {
    #[test]
    fn triple_order_and_blank_node_labels_do_not_change_the_entries(
        (triples, shuffled) in any_graph_and_a_shuffled_copy(),
        label_salt in 0_u32..1000,
    ) {
        let original = relabelled_ntriples(&triples, 0);
        let rewritten = relabelled_ntriples(&shuffled, label_salt);

        prop_assert_eq!(entries_of_ntriples(&original), entries_of_ntriples(&rewritten));
    }

    #[test]
    fn nothing_is_lost(triples in any_graph()) {
        assert_lossless(relabelled_ntriples(&triples, 0).as_bytes(), Format::NTriples, "generated");
    }
}

// Losslessness, checked by canonicalising the input and the output.

fn canonical_lines(triples: impl IntoIterator<Item = Triple>) -> BTreeSet<String> {
    let blank = |number: u32| BlankNode::new(format!("b{number}")).unwrap();
    let mut graph = oxrdf::Graph::new();
    for (subject, predicate, object) in triples {
        let subject: NamedOrBlankNode = match subject {
            Node::Iri(iri) => NamedNode::new(iri).unwrap().into(),
            Node::Blank(number) => blank(number).into(),
        };
        let object: Term = match object {
            Object::Iri(iri) => NamedNode::new(iri).unwrap().into(),
            Object::Blank(number) => blank(number).into(),
            Object::Literal(literal) => match literal.kind {
                LiteralKind::Plain => Literal::new_simple_literal(literal.text),
                LiteralKind::Language(tag) => {
                    Literal::new_language_tagged_literal(literal.text, tag).unwrap()
                }
                LiteralKind::Typed(datatype) => {
                    Literal::new_typed_literal(literal.text, NamedNode::new(datatype).unwrap())
                }
            }
            .into(),
        };
        let predicate = NamedNode::new(predicate).unwrap();
        graph.insert(&oxrdf::Triple { subject, predicate, object });
    }
    graph.canonicalize(CanonicalizationAlgorithm::Rdfc10 {
        hash_algorithm: CanonicalizationHashAlgorithm::Sha256,
    });
    graph.iter().map(|triple| triple.to_string()).collect()
}

/// Asserts that every triple is in an entry or counted as omitted, and that each description is
/// isomorphic to its part of the file.
fn assert_lossless(bytes: &[u8], format: Format, name: &str) {
    let mut graph = rdf::parse(bytes, format, None).unwrap();
    let triples = graph.len();
    let unnamed = split::Entities::find(&graph);
    if identity::name(&mut graph, &unnamed, &agency(), false).is_err() {
        // A graph whose entities cannot be named is refused as a whole, so there is nothing to
        // compare.
        return;
    }
    assert_eq!(graph.len(), triples, "{name}: naming merged triples");

    let entities = split::Entities::find(&graph);
    let parts = split::split(&graph, &entities).unwrap();
    let rest: BTreeSet<[rdf::TermId; 3]> = parts.rest.iter().copied().collect();
    assert_eq!(rest.len(), parts.rest.len());
    let mut carried = rest.clone();
    for part in &parts.entries {
        assert!(part.triples.iter().all(|triple| !rest.contains(triple)), "{name}");
        carried.extend(&part.triples);
    }
    assert!(carried.iter().eq(graph.ids()), "{name}: not all triples are accounted for");

    for part in &parts.entries {
        let Ok(entry) = build_entry(&graph, part) else { continue };
        let source = part.triples.iter().filter_map(|t| graph.renumbered(*t, |term| term));
        let described = entry.description.triples();
        let described = described.map(|(s, p, o)| (s.clone(), p.to_owned(), o.clone()));
        let iri = entry.description.iri();
        assert_eq!(canonical_lines(source), canonical_lines(described), "{name}: {iri}");
    }
}

/// Returns the paths in a folder.
fn entries(folder: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(folder)
        .unwrap_or_else(|error| panic!("{} cannot be read: {error}", folder.display()));
    entries.map(|entry| entry.expect("a folder can be read to its end").path()).collect()
}

/// Asserts losslessness for every parsable catalogue in the named folder of each corpus.
fn assert_folder_is_lossless(name: &str) {
    for folder in corpus::folders() {
        let mut proven = 0;
        for path in entries(&folder.join(name)) {
            let bytes = std::fs::read(&path).expect("a catalogue can be read");
            let file = path.to_string_lossy();
            let Some(format) = Format::from_file_name(&file) else { continue };
            if rdf::parse(&bytes, format, None).is_ok() {
                assert_lossless(&bytes, format, &file);
                proven += 1;
            }
        }
        assert!(proven > 0, "{}: no catalogue in {name} can be read", folder.display());
    }
}

#[test]
fn swedish_catalogues_are_carried_without_loss() {
    assert_folder_is_lossless("swedish");
}

#[test]
fn norwegian_catalogues_are_carried_without_loss() {
    assert_folder_is_lossless("norwegian");
}

#[test]
fn european_and_malformed_catalogues_are_carried_without_loss() {
    assert_folder_is_lossless("european");
    assert_folder_is_lossless("malformed");
}

#[test]
fn versions_of_catalogues_are_carried_without_loss() {
    assert_folder_is_lossless("versions");
}

const FIRST_PAGE_OF_TWO: &str = "<https://example.org/d> a <http://www.w3.org/ns/dcat#Dataset> .
    <https://example.org/?page=1>
        <http://www.w3.org/ns/hydra/core#nextPage> \"https://example.org/?page=2\" .";

#[test]
fn one_page_of_several_is_refused_as_a_file() {
    let error = import(FIRST_PAGE_OF_TWO).unwrap_err();

    let expected = "this is one page of several: the next is https://example.org/?page=2";
    assert_eq!(error.to_string(), expected);
    assert!(error.hint().contains("--allow-shrink"));
}

#[test]
fn one_page_that_is_declared_whole_is_imported_with_a_warning() {
    let options = ImportOptions { is_whole: true, ..ImportOptions::default() };

    let imported = read(FIRST_PAGE_OF_TWO.as_bytes(), &options, &agency()).unwrap();

    assert_eq!(imported.entries.len(), 1);
    assert_eq!(imported.warnings[0].rule(), "one-page");
}

#[test]
fn feeds_come_out_as_expected() {
    let small = corpus::folders().swap_remove(0).join("feeds");
    assert_eq!(check_feed_cases(&small), 3);
    // The variable names the folder with DIGG's cases (`diggsweden/LDES-DCAT-AP-test-cases`).
    if let Some(folder) = std::env::var_os("DELA_FEED_CASES") {
        assert!(check_feed_cases(Path::new(&folder)) >= 26);
    }
}

/// Tries every case of a folder, and returns how many there are.
fn check_feed_cases(folder: &Path) -> usize {
    let cases = entries(folder);
    for case in &cases {
        check_feed_case(case);
    }
    cases.len()
}

/// Runs one case. It replays `before.ttl` as Create activities, adds the feed, and compares the
/// result with `after.ttl`.
fn check_feed_case(case: &Path) {
    let file = |name: &str| std::fs::read(case.join(name)).expect("a case has three files");
    let graph = |name: &str| {
        rdf::parse(&file(name), Format::Turtle, None).expect("the expected graphs are Turtle")
    };
    let as_activity = |(subject, predicate, object): Triple| {
        let entity = subject.iri().unwrap_or("urn:blank").to_owned();
        let line = rdf::write([(&subject, predicate.as_str(), &object)], Format::NTriples);
        let line = String::from_utf8(line).expect("serialised RDF is UTF-8");
        let stream = "https://www.w3.org/ns/activitystreams#";
        format!(
            "{} <urn:before:{entity}> .\n<urn:before:{entity}> <{}> <{stream}Create> .\n\
             <urn:before:{entity}> <{stream}object> <{entity}> .\n",
            line.trim_end().trim_end_matches('.'),
            term::RDF_TYPE
        )
    };
    let text: String = graph("before.ttl").triples().map(as_activity).collect();
    let base = "https://example.org/feed";
    let mut feed = reader::feed::Feed::default();
    let before = reader::named(text.as_bytes(), Format::NQuads, base).unwrap_or_default();
    feed.add(&before, 0).expect("the initial state is a valid feed");
    let page = reader::named(&file("feed.trig"), Format::TriG, base).expect("a feed can be read");
    feed.add(&page, 1).expect("the feed is valid");
    let result = canonical_lines(feed.finish().expect("a feed is a catalogue").graph.triples());
    assert_eq!(result, canonical_lines(graph("after.ttl").triples()), "{}", case.display());
}
