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

fn count_entries(imported: &Imported, kind: RecordKind) -> usize {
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
        let datasets = count_entries(&imported, RecordKind::Dataset);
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

fn import_folder_whole(folder: &str) -> Vec<(Row, Imported)> {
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

const EXPECTED_FIGURES: [(&str, Figures); 18] = [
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

fn only_catalogue(path: &str) -> Row {
    let [row] = catalogues(path).try_into().unwrap();
    row
}

fn figures_of(row: &Row) -> Figures {
    let imported = row.import_whole();
    let report = check::report(&imported, &row.bytes, CheckOptions::default());
    let kinds = [
        RecordKind::Dataset,
        RecordKind::DatasetSeries,
        RecordKind::DataService,
        RecordKind::Catalogue,
    ];
    let entities = kinds.map(|kind| count_entries(&imported, kind));
    (entities, imported.not_carried.triples, [report.errors, report.warnings])
}

#[test]
fn the_committed_catalogues_give_the_expected_counts() {
    for (path, expected) in EXPECTED_FIGURES {
        assert_eq!(figures_of(&only_catalogue(path)), expected, "{path}");
    }
}

#[test]
fn the_committed_catalogues_together_cause_each_of_these_warnings() {
    let mut rules = BTreeSet::new();
    for (path, _) in EXPECTED_FIGURES {
        let imported = only_catalogue(path).import().unwrap();
        rules.extend(imported.warnings.iter().map(Remark::rule));
    }

    let expected = BTreeSet::from([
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
    assert_eq!(rules, expected);
}

#[test]
fn swedish_catalogues_are_imported_whole() {
    for (row, imported) in import_folder_whole("swedish/") {
        if row.file.ends_with("SCB-dcat-ap-2.xml") {
            assert_eq!(count_entries(&imported, RecordKind::Dataset), 1159);
            assert_eq!(count_entries(&imported, RecordKind::Catalogue), 1);
            // Contacts and organisations that no dataset refers to.
            assert_eq!(imported.not_carried.triples, 1100);
        }
    }
}

#[test]
fn norwegian_catalogues_are_imported_whole() {
    import_folder_whole("norwegian/");
}

#[test]
fn other_european_catalogues_are_imported_whole() {
    import_folder_whole("european/");
}

#[test]
fn a_malformed_catalogue_is_imported_whole_or_refused_with_its_known_error() {
    let error_by_file = BTreeMap::from([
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

    for catalogue in catalogues("malformed/") {
        let name = catalogue.file.rsplit('/').next().unwrap();
        if let Err(error) = catalogue.import() {
            let expected = error_by_file.get(name).unwrap_or_else(|| panic!("{name}: {error}"));
            assert!(error.to_string().starts_with(expected), "{name}: {error}");
            assert!(!error.hint().is_empty(), "{name}");
        } else {
            catalogue.import_whole();
        }
    }
}

/// Returns how many entries of `before` are in `after` with the same name, and
/// how many of those with the same bytes.
fn count_kept_entries(before: &[Entry], after: &[Entry]) -> (usize, usize) {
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
    assert!(import_folder_whole("us/").iter().all(|(_, imported)| imported.format == Form::DcatUs));
}

#[test]
fn ckan_responses_are_read() {
    assert!(import_folder_whole("ckan/").iter().all(|(_, imported)| imported.format == Form::Ckan));
}

/// The number of entries before and after a new version, with the same IRI, and with the same
/// bytes.
type VersionCounts = (usize, usize, usize, usize);

/// The first catalogue has no dataset IRIs. One dataset was removed, one added and one changed.
/// Then all changed, and three that have no other key got new IRIs.
const COUNTS_OF_COMMITTED_VERSIONS: [VersionCounts; 4] =
    [(12, 12, 11, 10), (12, 12, 9, 1), (2, 11, 2, 2), (11, 4, 4, 3)];

/// The Swedish heritage board has no dataset IRIs either, and rewrote the URLs in all datasets
/// between its third and fourth versions. The expected changes were found independently, by
/// comparing the XML of datasets with the same title: 3 withdrawn and none changed; no change;
/// all 154 changed (two of them identical); 2 withdrawn and 2 changed. The catalogue has the
/// same bytes throughout.
const COUNTS_OF_REAL_VERSIONS: [VersionCounts; 10] = [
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

fn compare_consecutive_versions(versions: &[(Row, Imported)]) -> Vec<VersionCounts> {
    let catalogue_name = |row: &Row| row.file.split("-v0").next().unwrap_or_default().to_owned();
    let mut counts = Vec::new();
    for [(old_row, old), (new_row, new)] in versions.array_windows() {
        if catalogue_name(old_row) == catalogue_name(new_row) {
            let (same_iri, same_bytes) = count_kept_entries(&old.entries, &new.entries);
            counts.push((old.entries.len(), new.entries.len(), same_iri, same_bytes));
        }
    }
    counts
}

#[test]
fn unchanged_entries_have_the_same_bytes_across_versions() {
    let counts = compare_consecutive_versions(&import_folder_whole("versions/"));

    let (committed, from_optional_corpus) = counts.split_at(COUNTS_OF_COMMITTED_VERSIONS.len());
    assert_eq!(committed, COUNTS_OF_COMMITTED_VERSIONS);
    if !from_optional_corpus.is_empty() {
        assert_eq!(from_optional_corpus, COUNTS_OF_REAL_VERSIONS);
    }
}

fn assert_round_trips(original: &Imported, format: Format, file: &str) {
    let descriptions = original.entries.iter().map(|entry| &entry.description);
    let exported = export::catalogue(descriptions, format);
    let read_back = import(&exported, Some(format)).unwrap();

    for (before, after) in original.entries.iter().zip(&read_back.entries) {
        assert_eq!(before, after, "{file} as {format}");
    }
    assert_eq!(original.entries.len(), read_back.entries.len());
    assert_eq!(original.distributions, read_back.distributions, "{file} as {format}");
}

#[test]
fn an_export_is_imported_as_the_same_entries() {
    let paths =
        ["swedish/", "norwegian/", "european/", "ckan/", "us/saltmarsh", "versions/foremalsbanken"];

    for catalogue in paths.into_iter().flat_map(catalogues) {
        let Ok(imported) = catalogue.import() else { continue };
        // Large catalogues take too long in every format.
        let is_large = catalogue.bytes.len() >= 100_000;
        let formats: &[Format] =
            if is_large { &[Format::RdfXml, Format::Turtle] } else { &Format::ALL };

        for format in formats {
            assert_round_trips(&imported, *format, &catalogue.file);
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
    let mut examples = catalogues("swedish/forebild");
    assert_eq!(examples.len(), 2);
    examples.extend(optional_catalogues("swedish/digg-"));

    for example in examples {
        let imported = example.import().unwrap();
        let findings = check::check(&imported, &example.bytes, CheckOptions::default());

        let errors = findings.iter().filter(|finding| finding.severity == Severity::Error);
        let broken_rules: Vec<&str> = errors.map(|finding| finding.rule.as_str()).collect();
        if example.file.contains("obligatoriskt") {
            // This example is older than version 3.0.1, which made the publisher's type mandatory.
            assert_eq!(broken_rules, ["publisher-type"]);
        } else {
            assert!(broken_rules.is_empty(), "{}: {broken_rules:?}", example.file);
        }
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
    for (name, real_format) in [("xml.ttl", Format::RdfXml), ("turtle.rdf", Format::Turtle)] {
        let imported = import(&fixture(name), Format::from_file_name(name)).unwrap();

        assert_eq!(imported.format, real_format.into(), "{name}");
        assert_eq!(imported.entries.len(), 1, "{name}");
    }
}

fn import_fixture(name: &str) -> Imported {
    import(&fixture(name), None).unwrap()
}

fn only_entry(imported: &Imported) -> &Entry {
    assert_eq!(imported.entries.len(), 1);
    &imported.entries[0]
}

#[test]
fn awkward_iris_are_repaired_or_kept() {
    let imported = import_fixture("awkward.ttl");

    let description = &only_entry(&imported).description;
    let values: BTreeSet<_> =
        description.triples().filter_map(|(.., object)| object.text()).collect();
    assert_eq!(description.iri(), "https://example.org/%7Bid%7D");
    assert!(values.contains("https://www.example.org/sida"), "{values:?}");
    assert!(values.contains("javascript:alert(1)"), "{values:?}");
    assert!(values.contains("https://example.org/a%20b%5B1%5D.csv"), "{values:?}");
}

#[test]
fn awkward_iris_are_reported_with_their_lines() {
    let warnings = import_fixture("awkward.ttl").warnings;

    let reported: Vec<_> = warnings.iter().map(|warning| (warning.rule(), warning.line)).collect();
    for (rule, line) in
        [("iri-characters", 3), ("iri-relative", 5), ("iri-scheme", 5), ("iri-characters", 6)]
    {
        assert!(reported.contains(&(rule, Some(line))), "{rule} on line {line} in {reported:?}");
    }
}

#[test]
fn language_tags_are_written_in_one_way() {
    let imported = import_fixture("language-tags.rdf");

    let dataset = dela_protocol::dcat::Resource::of(&only_entry(&imported).description);
    let mut titles: Vec<_> = dataset
        .title
        .iter()
        .map(|title| (title.text.as_str(), title.language.as_deref()))
        .collect();
    titles.sort_unstable();
    assert_eq!(titles, [("Norsk", Some("nb-no")), ("Okänd", None), ("Svensk", Some("sv-se"))]);
}

#[test]
fn an_invalid_language_tag_is_reported() {
    let warnings = import_fixture("language-tags.rdf").warnings;

    assert_eq!(warnings.len(), 1);
    assert_eq!(warnings[0].rule(), "language-tag");
    assert_eq!(warnings[0].subject, "Okänd");
}

#[test]
fn named_graphs_are_merged_with_a_warning() {
    for (name, format) in [("graphs.trig", Format::TriG), ("graphs.nq", Format::NQuads)] {
        let imported = import_fixture(name);

        assert_eq!(imported.format, Form::Rdf(format));
        assert_eq!(imported.triples, 2);
        assert_eq!(imported.warnings[0].rule(), "named-graphs", "{name}");
    }
}

#[test]
fn a_byte_order_mark_is_ignored() {
    assert_eq!(import_fixture("byte-order-mark.rdf").entries.len(), 1);
}

/// Imports text that is too large for a fixture. Asserts that it fails quickly with a short error,
/// and returns the error.
fn quick_error(text: &str, format: Format) -> String {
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
    assert!(quick_error(&text, Format::Turtle).starts_with("urn:d: "));
}

#[test]
fn a_string_that_never_ends_is_not_quoted_in_full() {
    let text = "<urn:d> <urn:p> \"".to_owned() + &"x".repeat(1024 * 1024);
    assert!(quick_error(&text, Format::Turtle).starts_with("line 1: "));
}

#[test]
fn deep_json_is_refused_before_it_is_parsed() {
    let text = "{\"@id\":".to_owned() + &"[".repeat(100_000);
    assert!(quick_error(&text, Format::JsonLd).contains("nested more than"));
}

#[test]
fn deep_and_wide_xml_is_refused_before_it_is_parsed() {
    let start = "<rdf:RDF xmlns:rdf=\"http://www.w3.org/1999/02/22-rdf-syntax-ns#\">";
    let wide: String = (0..40_000).map(|n| format!(" a{n}='>'")).collect();
    let wide = format!("{start}<rdf:Description{wide}/></rdf:RDF>");
    assert!(quick_error(&wide, Format::RdfXml).contains("more than 256 attributes"));
    let deep = start.to_owned() + &"<rdf:Description>".repeat(100_000);
    assert!(quick_error(&deep, Format::RdfXml).contains("nested more than"));
}

#[test]
fn short_names_for_long_iris_do_not_fill_the_memory() {
    let long = "x".repeat(8_000);
    let names: String = (0..20_000).map(|n| format!("a:{n} a:p a:{n} .\n")).collect();
    let text = format!("@prefix a: <https://example.org/{long}> .\n{names}");
    assert!(quick_error(&text, Format::Turtle).contains("IRIs and literals expand to"));
}

#[test]
fn a_file_that_is_too_large_is_not_parsed() {
    let text = " ".repeat(rdf::DOCUMENT_BYTES_MAX + 1);
    assert!(quick_error(&text, Format::Turtle).contains("bytes, more than the limit"));
}
