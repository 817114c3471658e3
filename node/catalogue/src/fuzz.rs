//! Fuzz targets, one for each input format.
//!
//! They are defined here instead of in `testnet/fuzz/` so that the ordinary tests can run them too.
//!
//! Invariant: a target panics only if a parser violates one of its invariants.

use std::collections::BTreeSet;

use dela_protocol::api::DatasetPatch;
use dela_protocol::dcat::Resource;
use dela_protocol::description::{Description, LiteralKind, Node, Object, Triple};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use oxiri::Iri;

use crate::check::CheckOptions;
use crate::compose::patch::Editor;
use crate::export::{Document, Profile, portal};
use crate::import::{self, Form, ImportOptions, Imported};
use crate::rdf::{self, FINDINGS_MAX, Format};
use crate::triples::DescriptionExt as _;
use crate::{check, compose, export, prose, vocabulary};

/// The targets by name, which is also the name of the fuzzer and of its corpus. [`export()`] is not
/// listed, because the node's fuzzer of that name calls it.
pub const TARGETS: &[Target] = &[
    ("ckan", ckan),
    ("csw", csw),
    ("data_json", data_json),
    ("dataset", dataset),
    ("feed", feed),
    ("inventory", inventory),
    ("iso", iso),
    ("json_ld", json_ld),
    ("n_quads", n_quads),
    ("n_triples", n_triples),
    ("patch", patch),
    ("rdf_xml", rdf_xml),
    ("robots", robots),
    ("trig", trig),
    ("turtle", turtle),
];

/// A name and its function.
pub type Target = (&'static str, fn(&[u8]));

/// A spreadsheet. If it is an inventory, exporting its datasets and importing them changes nothing.
pub fn inventory(data: &[u8]) {
    use crate::inventory::{Published, export, has_rows, is_inventory, merge, to_csv};
    use crate::reading::{self, Place, Task};

    let agency = AgencyId::from_bytes([1; 32]);
    let Ok(imported) = import::read(data, &ImportOptions::default(), &agency) else { return };
    if !is_inventory(data) {
        return;
    }
    let CheckOptions { language, .. } = CheckOptions::default();
    let rows = imported.entries.iter().map(|entry| export(&entry.description, language));
    let csv = to_csv(&rows.collect::<Vec<_>>(), language);
    let place = Place::File { form: None, base: None, is_whole: true };
    let task = Task { agency, place, language, check: None, is_wanted: true };
    let result = reading::read(&task, csv.as_bytes(), &crate::fetch::NoWeb);
    let rows = result.ok().flatten().filter(has_rows).expect("an export is an inventory");
    let published = Published::new(agency, None, imported.entries);
    let merged = merge(&rows, &published, CheckOptions::default()).expect("an export is valid");
    let bodies = published.entries.iter().map(|entry| entry.description.encode());
    assert!(bodies.eq(merged.statements.into_iter().map(|statement| statement.body)));
}

/// A catalogue in Turtle.
pub fn turtle(data: &[u8]) {
    rdf(data, Format::Turtle);
}

/// A catalogue in RDF/XML.
pub fn rdf_xml(data: &[u8]) {
    rdf(data, Format::RdfXml);
}

/// A catalogue in JSON-LD.
pub fn json_ld(data: &[u8]) {
    rdf(data, Format::JsonLd);
}

/// A catalogue in N-Triples.
pub fn n_triples(data: &[u8]) {
    rdf(data, Format::NTriples);
}

/// A path on the first line, and a `robots.txt` file. An empty rule at the end changes nothing.
pub fn robots(data: &[u8]) {
    let mut parts = data.splitn(2, |byte| *byte == b'\n');
    let path = String::from_utf8_lossy(parts.next().unwrap_or_default());
    let file = parts.next().unwrap_or_default();
    let is_allowed = crate::robots::allows(file, &path);
    let extended = [file, b"\nUser-agent: other\nAllow:"].concat();
    if extended.len() <= crate::robots::EVALUATED_BYTES_MAX {
        assert_eq!(crate::robots::allows(&extended, &path), is_allowed);
    }
}

/// A catalogue in N-Quads.
pub fn n_quads(data: &[u8]) {
    rdf(data, Format::NQuads);
}

/// A catalogue in `TriG`.
pub fn trig(data: &[u8]) {
    rdf(data, Format::TriG);
}

/// Checks that an RDF file parses to a valid graph, which round-trips through every format and
/// gives the same records after conversion to N-Triples.
fn rdf(data: &[u8], format: Format) {
    Format::sniff(data);
    let Ok(graph) = rdf::parse(data, format, None) else { return };
    let triples: Vec<Triple> = graph.triples().collect();
    assert_eq!(triples.len(), graph.len());
    assert_eq!(triples.iter().collect::<BTreeSet<_>>().len(), triples.len(), "a triple twice");
    assert!(graph.warnings().len() <= FINDINGS_MAX);

    for triple in &triples {
        assert_valid(triple);
    }
    for other_format in Format::ALL {
        if let Some(parsed) = round_trip(&triples, other_format) {
            assert_same(&triples, &parsed, other_format);
        }
    }

    let Some(imported) = import_as(data, format.into()) else { return };
    check_entries(&imported, data);
    // A feed depends on named graphs, which N-Triples cannot express.
    if imported.format == Form::Feed {
        return;
    }

    let lines = serialise(&triples, Format::NTriples);
    let other = import_as(&lines, Format::NTriples.into()).map(|other| other.entries);
    assert!(other.as_ref() == Some(&imported.entries), "other records from another format");
}

/// A `data.json` of DCAT-US.
pub fn data_json(data: &[u8]) {
    check_mapped_format(data, Form::DcatUs);
}

/// A response of CKAN's API.
pub fn ckan(data: &[u8]) {
    check_mapped_format(data, Form::Ckan);
}

/// A record in ISO 19139 or ISO 19115-3.
pub fn iso(data: &[u8]) {
    check_mapped_format(data, Format::RdfXml.into());
}

/// A CSW response: read as a file, and harvested from a server that gives it for every request.
pub fn csw(data: &[u8]) {
    use crate::fetch::{self, Answer, Fetch, FetchError, Request};

    struct Server<'a>(&'a [u8]);
    impl Fetch for Server<'_> {
        fn get(&self, request: &Request<'_>) -> Result<Answer, FetchError> {
            Ok(Answer::Found(fetch::Document {
                address: request.address.to_owned(),
                media_type: None,
                validators: fetch::Validators::default(),
                body: self.0.to_vec(),
            }))
        }
    }
    iso(data);
    let options = import::HarvestOptions::default();
    let agency = AgencyId::from_bytes([1; 32]);
    let read = import::harvest(&Server(data), "https://geo.example/csw", &options, None, &agency);
    if let Ok(import::Harvested::Read(harvest)) = read {
        check_entries(&harvest.imported, data);
    }
}

/// A DCAT-AP Feed.
pub fn feed(data: &[u8]) {
    check_mapped_format(data, Form::Feed);
}

/// Checks that a format that is mapped to DCAT gives valid triples, deterministically.
fn check_mapped_format(data: &[u8], form: Form) {
    let Some(imported) = import_as(data, form) else { return };
    check_entries(&imported, data);
    for entry in &imported.entries {
        entry.description.owned_triples().for_each(|triple| assert_valid(&triple));
    }
    let second = import_as(data, form).map(|import| import.entries);
    assert!(second.as_ref() == Some(&imported.entries), "other records the second time");
}

/// Checks the invariants of imported entries, in any format.
fn check_entries(imported: &Imported, data: &[u8]) {
    for entry in &imported.entries {
        let bytes = entry.description.encode();
        assert_eq!(Description::decode(&bytes).as_ref(), Ok(&entry.description));
    }
    let names: BTreeSet<&str> =
        imported.entries.iter().map(|entry| entry.description.iri()).collect();
    assert_eq!(names.len(), imported.entries.len(), "two entries of one name");
    assert!(imported.warnings.len() <= FINDINGS_MAX);
    assert!(check::check(imported, data, CheckOptions::default()).len() <= FINDINGS_MAX);
}

fn import_as(data: &[u8], form: Form) -> Option<Imported> {
    let options = ImportOptions { format: Some(form), ..ImportOptions::default() };
    import::read(data, &options, &AgencyId::from_bytes([1; 32])).ok()
}

/// Asserts that IRIs are absolute and language tags normalised, as the rest of the node assumes.
fn assert_valid((subject, predicate, object): &Triple) {
    let absolute = |iri: &str| assert!(Iri::parse(iri).is_ok(), "<{iri}> is no absolute IRI");
    subject.iri().into_iter().for_each(absolute);
    absolute(predicate);
    match object {
        Object::Iri(iri) => absolute(iri),
        Object::Blank(_) => {}
        Object::Literal(literal) => match &literal.kind {
            LiteralKind::Plain => {}
            LiteralKind::Language(tag) => {
                assert_eq!(rdf::language_tag(tag).as_ref(), Some(tag), "no form of a language tag");
            }
            LiteralKind::Typed(datatype) => absolute(datatype),
        },
    }
}

fn serialise(triples: &[Triple], format: Format) -> Vec<u8> {
    rdf::write(triples.iter().map(|(s, p, o)| (s, p.as_str(), o)), format)
}

/// Serialises a graph and parses it again. Returns `None` if the graph is empty and the format
/// cannot express that.
fn round_trip(triples: &[Triple], format: Format) -> Option<Vec<Triple>> {
    let bytes = serialise(triples, format);
    match rdf::parse(&bytes, format, None) {
        Ok(graph) => Some(graph.triples().collect()),
        Err(error) => {
            assert!(triples.is_empty(), "{format}: {error}\n{}", String::from_utf8_lossy(&bytes));
            None
        }
    }
}

/// Asserts that a graph survived a round trip. RDF/XML may lose triples, and blank nodes may be
/// renumbered.
fn assert_same(before: &[Triple], after: &[Triple], format: Format) {
    if format == Format::RdfXml {
        assert!(after.len() <= before.len(), "{format}: more than was written");
        return;
    }
    assert_eq!(after.len(), before.len(), "{format}: triples were lost");
    let named = |triples: &[Triple]| -> BTreeSet<Triple> {
        let named = triples.iter().filter(|(subject, _, object)| {
            !matches!(subject, Node::Blank(_)) && !matches!(object, Object::Blank(_))
        });
        named.cloned().collect()
    };
    assert_eq!(named(after), named(before), "{format}: read otherwise than written");
}

/// A description from another node. Only its encoding is validated, so any content must be safe to
/// show, index and export.
pub fn export(data: &[u8]) {
    let Ok(description) = Description::decode(data) else { return };
    for format in Format::ALL {
        for bytes in [
            export::description(&description, format),
            export::catalogue([&description, &description], format),
        ] {
            if let Err(error) = rdf::parse(&bytes, format, None) {
                panic!("{format}: {error}\n{}", String::from_utf8_lossy(&bytes));
            }
        }
    }
    check_translations(&description);
    for kind in [RecordKind::Dataset, RecordKind::DataService, RecordKind::Catalogue] {
        drop(check::description(kind, &description, CheckOptions::default()));
    }
    let resource = Resource::of(&description);
    drop(vocabulary::licences_of(&resource));
    drop(vocabulary::formats_of(&resource));
    drop(vocabulary::themes_of(&resource));
    resource.description.iter().for_each(|text| drop(prose::plain(&text.text)));
}

/// Checks that the export for portals and each profile's translation are still valid RDF.
fn check_translations(description: &Description) {
    let id = AgencyId::from_bytes([1; 32]);
    let address = "https://data.example/datasets/dcat".to_owned();
    let agency =
        portal::Agency { id, iri: "urn:a".to_owned(), name: Vec::new(), kind: None, address };
    let alone = core::slice::from_ref(description);
    for document in [Document::of(alone), portal::catalogue(alone, &agency)] {
        for (_, profile) in Profile::NAMES {
            let bytes = document.clone().in_profile(profile).write(Format::NTriples);
            if let Err(error) = rdf::parse(&bytes, Format::NTriples, None) {
                panic!("{}: {error}\n{}", profile.name(), String::from_utf8_lossy(&bytes));
            }
        }
    }
}

/// A change as JSON on the first line, and a catalogue in Turtle. The change gives valid
/// descriptions, and repeating it changes nothing.
pub fn patch(data: &[u8]) {
    let mut parts = data.splitn(2, |byte| *byte == b'\n');
    let json = parts.next().unwrap_or_default();
    let file = parts.next().unwrap_or_default();
    let Ok(patch) = serde_json::from_slice::<DatasetPatch>(json) else { return };
    let Some(imported) = import_as(file, Format::Turtle.into()) else { return };

    let apply = |before: &Description| {
        let mut editor = Editor::new(before);
        editor.apply(&patch).ok()?;
        editor.finish().ok()
    };
    for before in imported.entries.iter().map(|entry| &entry.description) {
        let Some(after) = apply(before) else { continue };
        assert_eq!(after.iri(), before.iri());
        assert_eq!(Description::decode(&after.encode()).as_ref(), Ok(&after));
        after.owned_triples().for_each(|triple| assert_valid(&triple));
        let Some(again) = apply(&after) else { continue };
        let changes = compose::changes::between(&after, &again);
        assert!(again == after, "repeating the change has an effect: {changes:?}");
    }
}

/// A dataset from a form, as JSON.
pub fn dataset(data: &[u8]) {
    let Ok(new) = serde_json::from_slice(data) else { return };
    let agency = AgencyId::from_bytes([1; 32]);
    let Ok(composed) = compose::description(&new, &agency, None) else { return };
    assert_eq!(Description::decode(&composed.encode()).as_ref(), Ok(&composed));
    assert_eq!(compose::description(&new, &agency, None).as_ref(), Ok(&composed));
    composed.owned_triples().for_each(|triple| assert_valid(&triple));
}
