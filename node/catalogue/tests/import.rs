//! Tests of importing the test corpus and malformed or malicious files.

#![expect(clippy::format_collect, reason = "speed does not matter for generated test input")]

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::time::{Duration, Instant};

use dela_catalogue::check::{self, CheckOptions};
use dela_catalogue::export;
use dela_catalogue::import::{Entry, Form, ImportError, ImportOptions, Imported, read};
use dela_catalogue::rdf::{self, Format, Remark};
use dela_protocol::api::Severity;
use dela_protocol::description::{Node, Object, Triple};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

use super::corpus;

fn import(bytes: &[u8], format: Option<Format>) -> Result<Imported, ImportError> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    read(
        bytes,
        &ImportOptions { format: format.map(Form::Rdf), ..ImportOptions::default() },
        &agency,
    )
}

fn number(imported: &Imported, kind: RecordKind) -> usize {
    imported.entries.iter().filter(|entry| entry.kind == kind).count()
}

// Catalogues: the committed corpus, and the real ones if they are available.

/// One row of a corpus's manifest: the counts that other parsers give for a file.
#[derive(Debug)]
struct Row {
    file: String,
    bytes: Vec<u8>,
    datasets: Option<usize>,
    distributions: Option<u64>,
    triples: Option<u64>,
}

/// Returns the catalogues whose paths begin with `start`, the committed ones first.
fn catalogues(start: &str) -> Vec<Row> {
    let found = optional_catalogues(start);
    assert!(!found.is_empty(), "no catalogue in the corpus has a path that begins with `{start}`");
    found
}

/// Like [`catalogues`], for paths that only the folder named by `DELA_CORPUS` may have.
fn optional_catalogues(start: &str) -> Vec<Row> {
    corpus::folders().iter().flat_map(|folder| rows(folder, start)).collect()
}

fn rows(folder: &Path, start: &str) -> Vec<Row> {
    let manifest = folder.join("MANIFEST.tsv");
    let manifest = std::fs::read_to_string(&manifest)
        .unwrap_or_else(|error| panic!("{}: {error}", manifest.display()));
    let mut lines = manifest.lines();
    let names: Vec<&str> = lines.next().unwrap_or_default().split('\t').collect();
    let row = |line: &str| {
        let cells: BTreeMap<&str, &str> = names.iter().copied().zip(line.split('\t')).collect();
        let file = cells["file"].to_owned();
        Row {
            bytes: std::fs::read(folder.join(&file)).expect("what the manifest names is there"),
            file,
            datasets: cells["datasets"].parse().ok(),
            distributions: cells["distributions"].parse().ok(),
            triples: cells["triples"].parse().ok(),
        }
    };
    lines.filter(|line| line.starts_with(start)).map(row).collect()
}

impl Row {
    fn import(&self) -> Result<Imported, ImportError> {
        import(&self.bytes, Format::from_file_name(&self.file))
    }

    /// Imports a file that must be valid, and compares the counts with the manifest.
    fn import_whole(&self) -> Imported {
        let imported = self.import().unwrap_or_else(|error| panic!("{}: {error}", self.file));
        let datasets = number(&imported, RecordKind::Dataset);
        if !matches!(imported.format, Form::Rdf(_)) {
            // The manifest also counts the objects that are skipped for not being datasets.
            let nothing = imported.warnings.iter().filter(|one| one.rule() == "json-dataset");
            let all = datasets + nothing.count();
            assert_eq!(
                (Some(all), self.distributions),
                (self.datasets, Some(imported.distributions)),
                "{}",
                self.file
            );
            assert_eq!(imported.not_carried.triples, 0, "{}", self.file);
            return imported;
        }

        assert_eq!(Some(datasets), self.datasets, "{}", self.file);
        // Some refer to distributions with `rdf:Resource`, which means something else.
        let left = imported.not_carried.subjects.iter();
        let left =
            left.filter(|subject| subject.ends_with("refers to this Distribution")).count() as u64;
        assert_eq!(Some(imported.distributions + left), self.distributions, "{}", self.file);
        // Relative IRIs change the count: the manifest's parser merges two pairs, and ours merges
        // two URLs of which one lacks https://.
        let triples = u64::from(self.file.ends_with("datanorge_2018_05_31.jsonld"));
        assert_eq!(Some(imported.triples), self.triples.map(|n| n + triples), "{}", self.file);
        assert_eq!(Form::Rdf(Format::sniff(&self.bytes)), imported.format, "{}", self.file);
        self.assert_nothing_missing(&imported);
        imported
    }

    /// Every triple of the file that has no blank node in it is in an entry or
    /// counted as not carried.
    fn assert_nothing_missing(&self, imported: &Imported) {
        let ground = |(subject, _, object): &Triple| {
            matches!(subject, Node::Iri(_)) && !matches!(object, Object::Blank(_))
        };
        let graph = rdf::parse(&self.bytes, Format::sniff(&self.bytes), None).unwrap();
        let mut source: BTreeSet<Triple> = graph.triples().filter(ground).collect();
        for entry in &imported.entries {
            for (subject, predicate, object) in entry.description.triples() {
                source.remove(&(subject.clone(), predicate.to_owned(), object.clone()));
            }
        }
        let missing = source.len() as u64;
        assert!(missing <= imported.not_carried.triples, "{}: {missing} missing", self.file);
    }
}

/// The malformed files in the folders of valid catalogues, each with its error.
const MALFORMED_AMONG_THE_GOOD: [(&str, &str); 1] =
    [("MareGraph-v02-2026-01-20-catalog.ttl", "line 24: ; is not a valid RDF object")];

fn import_folder(folder: &str) -> Vec<(Row, Imported)> {
    let mut all = Vec::new();
    for row in catalogues(folder) {
        let known = MALFORMED_AMONG_THE_GOOD.iter().find(|(name, _)| row.file.ends_with(name));
        let Some((_, message)) = known else {
            let imported = row.import_whole();
            all.push((row, imported));
            continue;
        };
        let error = row.import().unwrap_err();
        assert_eq!(error.to_string(), *message, "{}", row.file);
        assert!(error.line().is_some() && !error.hint().is_empty());
    }
    assert!(!all.is_empty(), "{folder}: there is nothing in it");
    all
}

/// The expected counts for a committed catalogue: datasets, series, services and catalogues;
/// omitted triples; and validation errors and warnings.
type Figures = ([usize; 4], u64, [u64; 2]);

const SMALL: [(&str, Figures); 18] = [
    ("ckan/molnsta-package-search.json", ([6, 0, 1, 0], 0, [12, 105])),
    // An office that no dataset refers to.
    ("european/koruna.trig", ([5, 0, 0, 1], 2, [12, 57])),
    ("european/lowland-survey.ttl", ([7, 1, 2, 2], 0, [16, 108])),
    ("malformed/lone-surrogate.data.json", ([1, 0, 0, 1], 0, [5, 20])),
    ("malformed/text-beside-resource.rdf", ([1, 0, 0, 0], 0, [2, 8])),
    ("norwegian/felles-dugnad.jsonld", ([6, 0, 0, 1], 0, [11, 84])),
    ("swedish/forebild.rdf", ([1, 0, 1, 1], 0, [0, 14])),
    ("swedish/forebild.ttl", ([1, 0, 1, 1], 0, [0, 14])),
    // Pagination metadata.
    ("swedish/oppna-nordkusten.rdf", ([10, 0, 0, 1], 5, [13, 132])),
    // Two contacts and an organisation that no table refers to.
    ("swedish/raknebyran.rdf", ([8, 0, 0, 1], 14, [2, 80])),
    ("us/saltmarsh-county.data.json", ([6, 0, 0, 1], 0, [16, 132])),
    ("us/tidewater-bureau.data.json", ([4, 1, 1, 2], 0, [15, 78])),
    ("versions/foremalsbanken-v01.rdf", ([11, 0, 0, 1], 0, [23, 160])),
    ("versions/foremalsbanken-v02.rdf", ([11, 0, 0, 1], 0, [23, 160])),
    ("versions/foremalsbanken-v03.rdf", ([11, 0, 0, 1], 0, [23, 160])),
    ("versions/raknebyran-v01.rdf", ([1, 0, 0, 1], 0, [1, 14])),
    ("versions/raknebyran-v02.rdf", ([10, 0, 0, 1], 0, [1, 77])),
    ("versions/raknebyran-v03.rdf", ([3, 0, 0, 1], 0, [1, 28])),
];

#[test]
fn the_small_catalogues_give_the_expected_counts() {
    let mut noticed = BTreeSet::new();
    let found = SMALL.map(|(file, _)| {
        let [row]: [Row; 1] = catalogues(file).try_into().unwrap();
        let imported = row.import_whole();
        noticed.extend(imported.warnings.iter().map(Remark::rule));
        let report = check::report(&imported, &row.bytes, CheckOptions::default());
        let kinds = [
            RecordKind::Dataset,
            RecordKind::DatasetSeries,
            RecordKind::DataService,
            RecordKind::Catalogue,
        ];
        let entities = kinds.map(|kind| number(&imported, kind));
        (file, (entities, imported.not_carried.triples, [report.errors, report.warnings]))
    });
    assert_eq!(found, SMALL);

    // Together, the small catalogues cause each of these warnings.
    let all_there_is = BTreeSet::from([
        "entity-iri",
        "iri-characters",
        "iri-relative",
        "iri-scheme",
        "json-dataset",
        "json-escape",
        "json-identifier",
        "json-null",
        "json-part-of",
        "json-same-iri",
        "json-temporal",
        "json-value",
        "language-tag",
        "named-graphs",
        "xml-text",
    ]);
    assert_eq!(noticed, all_there_is);
}

#[test]
fn swedish_catalogues_are_imported_whole() {
    for (row, imported) in import_folder("swedish/") {
        if row.file.ends_with("SCB-dcat-ap-2.xml") {
            assert_eq!(number(&imported, RecordKind::Dataset), 1159);
            assert_eq!(number(&imported, RecordKind::Catalogue), 1);
            // Contacts and organisations that no dataset refers to.
            assert_eq!(imported.not_carried.triples, 1100);
        }
    }
}

#[test]
fn norwegian_catalogues_are_imported_whole() {
    import_folder("norwegian/");
}

#[test]
fn other_european_catalogues_are_imported_whole() {
    import_folder("european/");
}

#[test]
fn malformed_catalogues_are_explained() {
    let expected: BTreeMap<&str, &str> = BTreeMap::from([
        ("answer.csw.xml", "no datasets found"),
        ("next-page.ttl", "this is one page of several: the next is https://oppna.nordkusten"),
        ("template.json", "line 1: this is a template with front matter, not RDF"),
        ("unfinished.ttl", "line 8: "),
        ("all_datasets.ttl", "line 62: "),
        ("datosgobes-Conventions_dataservice-ogc-services.ttl", "line 9: "),
        ("datosgobes-Conventions_general-themes.ttl", "line 10: "),
        ("datosgobes-faq.json", "line 2: the JSON-LD context https://schema.org is not in"),
        ("okestonia-data.json", "line 1: this is a template with front matter, not RDF"),
        ("piveau-data-example_index_dataset.ttl", "line 17: "),
        ("harvest_response_error.ttl", "line 4: The prefix dcat: has not been declared"),
    ]);
    for row in catalogues("malformed/") {
        let name = row.file.rsplit('/').next().unwrap();
        match row.import() {
            // The manifest has the number of datasets that can be read from it.
            Ok(_) => drop(row.import_whole()),
            Err(error) => {
                let start = expected.get(name).copied().unwrap_or("nothing");
                assert!(error.to_string().starts_with(start), "{name}: {error}");
                assert!(!error.hint().is_empty(), "{name}");
            }
        }
    }
}

/// Returns how many entries of `before` are in `after` with the same name, and
/// how many of those with the same bytes.
fn kept(before: &[Entry], after: &[Entry]) -> (usize, usize) {
    let entries: BTreeMap<&str, &Entry> =
        after.iter().map(|entry| (entry.description.iri(), entry)).collect();
    let same_name: Vec<(&Entry, &Entry)> = before
        .iter()
        .filter_map(|entry| Some((entry, *entries.get(entry.description.iri())?)))
        .collect();
    let same_bytes = same_name
        .iter()
        .filter(|(one, other)| one.description.encode() == other.description.encode());
    (same_name.len(), same_bytes.count())
}

#[test]
fn catalogues_of_the_united_states_are_read() {
    assert!(import_folder("us/").iter().all(|(_, imported)| imported.format == Form::DcatUs));
}

#[test]
fn ckan_responses_are_read() {
    assert!(import_folder("ckan/").iter().all(|(_, imported)| imported.format == Form::Ckan));
}

#[test]
fn unchanged_entries_have_the_same_bytes_across_versions() {
    let versions = import_folder("versions/");
    let mut found = Vec::new();
    for pair in versions.windows(2) {
        let [(before, one), (after, other)] = pair else { continue };
        let prefix = |file: &str| file.split("-v0").next().unwrap_or_default().to_owned();
        if prefix(&before.file) == prefix(&after.file) {
            let (named, equal) = kept(&one.entries, &other.entries);
            found.push((one.entries.len(), other.entries.len(), named, equal));
        }
    }

    // The counts are entries before, after, with the same IRI, and with the same bytes. The first
    // committed catalogue has no dataset IRIs. One dataset was removed, one added and one changed.
    // Then all changed, and three that have no other key got new IRIs.
    let small = [(12, 12, 11, 10), (12, 12, 9, 1), (2, 11, 2, 2), (11, 4, 4, 3)];
    // The Swedish heritage board has no dataset IRIs either, and rewrote the URLs in all datasets
    // between its third and fourth versions. The expected changes were found independently, by
    // comparing the XML of datasets with the same title: 3 withdrawn and none changed; no change;
    // all 154 changed (two of them identical); 2 withdrawn and 2 changed. The catalogue has the
    // same bytes throughout.
    let real = [
        (2, 1101, 1, 0),
        (1101, 19, 1, 1),
        (19, 33, 2, 2),
        (33, 3, 3, 3),
        (3, 2, 2, 1),
        (158, 155, 155, 155),
        (155, 155, 155, 155),
        (155, 155, 155, 1),
        (155, 153, 153, 151),
        (5, 13, 4, 0),
    ];

    let (made_up, others) = found.split_at(small.len());
    assert_eq!(made_up, small);
    assert!(others.is_empty() || others == real, "{others:?}");
}

#[test]
fn an_export_is_imported_as_the_same_entries() {
    let small_only = ["ckan/", "us/saltmarsh", "versions/foremalsbanken"];
    for start in ["swedish/", "norwegian/", "european/"].into_iter().chain(small_only) {
        for row in catalogues(start) {
            let Ok(imported) = row.import() else { continue };
            let small = row.bytes.len() < 100_000;
            let formats: &[Format] =
                if small { &Format::ALL } else { &[Format::RdfXml, Format::Turtle] };
            for format in formats {
                let descriptions = imported.entries.iter().map(|entry| &entry.description);
                let bytes = export::catalogue(descriptions, *format);
                let again = import(&bytes, Some(*format)).unwrap();
                for (one, other) in imported.entries.iter().zip(&again.entries) {
                    assert_eq!(one, other, "{} as {format}", row.file);
                }
                assert_eq!(imported.entries.len(), again.entries.len());
                assert_eq!(imported.distributions, again.distributions, "{} {format}", row.file);
            }
        }
    }
}

#[test]
fn turtle_and_rdf_xml_of_the_same_dataset_are_the_same_bytes() {
    let mut rows = catalogues("swedish/forebild");
    assert_eq!(rows.len(), 2);
    rows.extend(optional_catalogues("swedish/digg-rekommenderat"));
    for [one, other] in rows.as_chunks::<2>().0 {
        assert_eq!(one.import().unwrap().entries, other.import().unwrap().entries, "{}", one.file);
    }
}

#[test]
fn model_examples_pass_the_check() {
    let mut rows = catalogues("swedish/forebild");
    assert_eq!(rows.len(), 2);
    rows.extend(optional_catalogues("swedish/digg-"));
    for row in rows {
        let imported = row.import().unwrap();
        let findings = check::check(&imported, &row.bytes, CheckOptions::default());
        let errors: Vec<&str> = findings
            .iter()
            .filter(|finding| finding.severity == Severity::Error)
            .map(|finding| finding.rule.as_str())
            .collect();
        // The example of the mandatory properties is older than version 3.0.1,
        // which made the type of a publisher mandatory.
        let expected: &[&str] =
            if row.file.contains("obligatoriskt") { &["publisher-type"] } else { &[] };
        assert_eq!(errors, expected, "{}", row.file);
        assert!(findings.iter().all(|finding| finding.line.is_some()), "{findings:#?}");
    }
}

// Files that are broken or hostile.

fn fixture(name: &str) -> Vec<u8> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/fixtures");
    std::fs::read(folder.join(name)).unwrap()
}

#[test]
fn broken_and_hostile_files_are_explained() {
    let expected = [
        ("billion-laughs.rdf", "line 2: XML entity declarations are not allowed"),
        ("external-entity.rdf", "line 2: XML entity declarations are not allowed"),
        ("hidden-entity.rdf", "line 2: XML entity declarations are not allowed"),
        ("error-page.ttl", "line 1: this is an HTML page, not RDF"),
        ("error-page.rdf", "line 3: this is an HTML page, not RDF"),
        ("empty.ttl", "the file is empty"),
        ("truncated.rdf", "line 7: the file ends before its elements are closed"),
        ("truncated.ttl", "line 3: "),
        ("cut.jsonld", "line "),
        ("unescaped.rdf", "line 4: "),
        ("nul-byte.ttl", "line 2: "),
        ("unknown-prefix.ttl", "line 1: The prefix dcat: has not been declared"),
        ("remote-context.jsonld", "line 2: the JSON-LD context https://example.org/dcat.jsonld"),
        ("plain.json", "this is plain JSON, not JSON-LD"),
        ("no-datasets.ttl", "no datasets found: the file has 1 of type"),
    ];
    for (name, start) in expected {
        let error = import(&fixture(name), Format::from_file_name(name)).unwrap_err();
        assert!(error.to_string().starts_with(start), "{name}: {error}");
        assert!(!error.hint().is_empty(), "{name}");
    }
}

#[test]
fn files_in_other_encodings_are_read() {
    for name in ["utf-16.rdf", "utf-16-without-mark.rdf", "latin-1.rdf"] {
        let imported = import(&fixture(name), Format::from_file_name(name)).unwrap();
        assert_eq!(imported.entries.len(), 1, "{name}");
    }
}

#[test]
fn the_content_overrides_a_wrong_format() {
    for (name, format) in [("xml.ttl", Format::RdfXml), ("turtle.rdf", Format::Turtle)] {
        let imported = import(&fixture(name), Format::from_file_name(name)).unwrap();
        assert_eq!((imported.format, imported.entries.len()), (format.into(), 1), "{name}");
    }
}

#[test]
fn awkward_values_are_carried_and_reported() {
    let imported = import(&fixture("awkward.ttl"), None).unwrap();
    let [entry] = imported.entries.as_slice() else { panic!() };
    assert_eq!(entry.description.iri(), "https://example.org/%7Bid%7D");
    let values: BTreeSet<&str> =
        entry.description.triples().filter_map(|(.., object)| object.text()).collect();
    for value in [
        "https://www.example.org/sida",
        "javascript:alert(1)",
        "https://example.org/a%20b%5B1%5D.csv",
    ] {
        assert!(values.contains(value), "{value} in {values:?}");
    }

    let found: BTreeSet<(&str, Option<u64>)> =
        imported.warnings.iter().map(|finding| (finding.rule(), finding.line)).collect();
    for warning in
        [("iri-characters", 3), ("iri-relative", 5), ("iri-scheme", 5), ("iri-characters", 6)]
    {
        assert!(found.contains(&(warning.0, Some(warning.1))), "{warning:?} in {found:?}");
    }
}

#[test]
fn language_tags_are_written_in_one_way() {
    let imported = import(&fixture("language-tags.rdf"), None).unwrap();
    let [entry] = imported.entries.as_slice() else { panic!() };
    let mut languages: Vec<String> = dela_protocol::dcat::Resource::of(&entry.description)
        .title
        .into_iter()
        .map(|title| format!("{}@{}", title.text, title.language.unwrap_or_default()))
        .collect();
    languages.sort_unstable();
    assert_eq!(languages, ["Norsk@nb-no", "Okänd@", "Svensk@sv-se"]);
    let [finding] = imported.warnings.as_slice() else { panic!() };
    assert_eq!((finding.rule(), finding.subject.as_str()), ("language-tag", "Okänd"));
}

#[test]
fn named_graphs_are_merged_and_a_byte_order_mark_is_ignored() {
    for name in ["graphs.trig", "graphs.nq"] {
        let imported = import(&fixture(name), None).unwrap();
        assert_eq!(Some(imported.format), Format::from_file_name(name).map(Form::Rdf));
        assert_eq!(imported.triples, 2);
        assert_eq!(imported.warnings[0].rule(), "named-graphs", "{name}");
    }
    assert_eq!(import(&fixture("byte-order-mark.rdf"), None).unwrap().entries.len(), 1);
}

/// Imports text that is too large for a fixture. Asserts that it fails quickly with a short error,
/// and returns the error.
fn refused(text: &str, format: Format) -> String {
    let start = Instant::now();
    let error = import(text.as_bytes(), Some(format)).unwrap_err().to_string();
    assert!(start.elapsed() < Duration::from_secs(50), "{:?}", start.elapsed());
    assert!(error.len() < 500, "{error}");
    error
}

#[test]
fn endlessly_nested_lists_are_too_much_for_one_dataset() {
    let nested = 200_000;
    let text = "<urn:d> a <http://www.w3.org/ns/dcat#Dataset> ; <urn:p> ".to_owned()
        + &"(".repeat(nested)
        + &")".repeat(nested)
        + " .";
    assert!(refused(&text, Format::Turtle).starts_with("urn:d: "));
}

#[test]
fn a_string_that_never_ends_is_not_quoted_in_full() {
    let text = "<urn:d> <urn:p> \"".to_owned() + &"x".repeat(1024 * 1024);
    assert!(refused(&text, Format::Turtle).starts_with("line 1: "));
}

#[test]
fn deep_json_is_refused_before_it_is_parsed() {
    let text = "{\"@id\":".to_owned() + &"[".repeat(100_000);
    assert!(refused(&text, Format::JsonLd).contains("nested more than"));
}

#[test]
fn deep_and_wide_xml_is_refused_before_it_is_parsed() {
    let start = "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\">";
    let wide: String = (0..40_000).map(|n| format!(" a{n}='>'")).collect();
    let wide = format!("{start}<rdf:Description{wide}/></rdf:RDF>");
    assert!(refused(&wide, Format::RdfXml).contains("more than 256 attributes"));
    let deep = start.to_owned() + &"<rdf:Description>".repeat(100_000);
    assert!(refused(&deep, Format::RdfXml).contains("nested more than"));
}

#[test]
fn short_names_for_long_iris_do_not_fill_the_memory() {
    let long = "x".repeat(8_000);
    let names: String = (0..20_000).map(|n| format!("a:{n} a:p a:{n} .\n")).collect();
    let text = format!("@prefix a: <https://example.org/{long}> .\n{names}");
    assert!(refused(&text, Format::Turtle).contains("IRIs and literals expand to"));
}

#[test]
fn a_file_that_is_too_large_is_not_parsed() {
    let text = " ".repeat(rdf::DOCUMENT_BYTES_MAX + 1);
    assert!(refused(&text, Format::Turtle).contains("bytes, more than the limit"));
}
