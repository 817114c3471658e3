//! Tests of creating and editing a description through the dataset form.

use dela_protocol::api::Severity;
use dela_protocol::dcat::{Resource, term};
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use proptest::prelude::*;

use super::*;
use crate::check::{self, CheckOptions};
use crate::import::{self, ImportOptions};
use crate::rdf::{self, Format};

fn agency() -> AgencyId {
    AgencyId::of_inception(b"a fictional agency")
}

fn form_issuer() -> Issuer {
    Issuer::Asked { name: "Sjövik".to_owned(), iri: "urn:dela:sjovik".to_owned() }
}

fn owned(text: &str) -> String {
    text.to_owned()
}

/// Returns a valid form about bicycle counts, with two distributions and a blank third one.
fn cycles() -> Draft {
    Draft {
        title_sv: owned("Räknade cyklar"),
        title_en: owned("Counted bicycles"),
        description_sv: owned("Antal cyklar per dygn.\n\nMäts på tre platser."),
        keywords_sv: owned("cykel, trafik\nräkning"),
        themes: vec![owned("TRAN"), owned("ENVI")],
        licence: owned("CC0-1.0"),
        access_rights: owned("PUBLIC"),
        frequency: owned("DAILY"),
        issued: owned("2024"),
        modified: owned("2025-03-01"),
        period_start: owned("2024-01"),
        places: vec![owned("SE110")],
        place_other: owned("Sjövik"),
        languages: vec![owned("SWE")],
        high_value: owned("c_b79e35eb"),
        contact_name: owned("Gatukontoret"),
        contact_email: owned("gata@sjovik.example"),
        contact_telephone: owned("08-465 004 00"),
        landing_page: owned("https://sjovik.example/cyklar"),
        conforms_to: owned("https://standard.example/cykel"),
        publisher_name: owned("Sjöviks kommun"),
        publisher_number: owned("999999-9999"),
        publisher_type: owned("LocalAuthority"),
        distributions: vec![
            DraftDistribution {
                title_sv: owned("Alla dygn"),
                access_url: owned("https://sjovik.example/cyklar.csv"),
                download_url: owned("https://sjovik.example/cyklar.csv"),
                format: owned("CSV"),
                availability: owned("STABLE"),
                ..DraftDistribution::default()
            },
            DraftDistribution {
                access_url: owned("https://sjovik.example/api"),
                format: owned("JSON"),
                licence: owned(OTHER_LICENCE),
                licence_other: owned("https://licens.example/egen"),
                ..DraftDistribution::default()
            },
            DraftDistribution::default(),
        ],
        ..Draft::default()
    }
}

/// Returns the properties that the form lists as preserved.
fn properties(existing: &Existing) -> Vec<String> {
    existing.kept(existing.draft()).into_iter().map(|kept| kept.property).collect()
}

fn errors(description: &Description) -> Vec<String> {
    let findings = check::description(RecordKind::Dataset, description, CheckOptions::default());
    let errors = findings.into_iter().filter(|found| found.severity == Severity::Error);
    errors.map(|found| format!("{}: {}", found.rule, found.message)).collect()
}

#[test]
fn a_whole_form_becomes_a_dataset_without_errors_and_is_read_back() {
    let made = composed(&cycles(), &form_issuer(), &agency()).unwrap();
    assert_eq!(errors(&made), [""; 0]);
    let dataset = Resource::of(&made);
    assert_eq!(dataset.title_in(&["en"]), Some("Counted bicycles"));
    // The form's blank third distribution is left out.
    assert_eq!(dataset.distribution.len(), 2);
    assert!(dataset.spatial.contains(&owned("Sjövik")), "{:?}", dataset.spatial);
    assert_eq!(dataset.contact_point[0].telephone, ["+46846500400"]);
    assert_eq!(
        dataset.publisher[0].iri.as_deref(),
        Some("http://dataportal.se/organisation/SE9999999999")
    );

    let again = Existing::read(made.clone());
    assert_eq!(properties(&again), [term::DCTERMS_PUBLISHER]);
    let edited = again.edited(again.draft(), None).unwrap();
    assert_eq!(edited, made, "changing nothing changes nothing");

    // With a known publisher, the form does not need the publisher's name and type.
    let known = Issuer::of(&made).unwrap();
    let Issuer::Known { name, .. } = &known else { panic!("{known:?}") };
    assert_eq!(name, "Sjöviks kommun");
    let titled = Draft { publisher_name: String::new(), publisher_type: String::new(), ..cycles() };
    assert_eq!(composed(&titled, &known, &agency()).unwrap(), made);
}

#[test]
fn every_fault_is_reported_with_its_field() {
    let bad = Draft {
        title_sv: owned(" "),
        title_en: String::new(),
        description_sv: "å".repeat(TEXT_CHARS_MAX + 1),
        themes: vec![owned("CYKL")],
        licence: owned("fri"),
        access_rights: owned("kanske"),
        frequency: owned("ofta"),
        issued: owned("i fjol"),
        period_start: owned("2024-02"),
        period_end: owned("2024-01"),
        high_value: owned("c_0"),
        contact_name: String::new(),
        contact_email: owned("gata@sjovik"),
        contact_telephone: owned("ring"),
        landing_page: owned("javascript:alert(1)"),
        publisher_number: owned("123"),
        publisher_type: String::new(),
        distributions: vec![DraftDistribution {
            title_sv: owned("Utan adress"), // typos: svenska
            licence: owned(OTHER_LICENCE),
            availability: owned("snart"),
            ..DraftDistribution::default()
        }],
        ..cycles()
    };
    let Err(EditError::Fields(faults)) = composed(&bad, &form_issuer(), &agency()) else {
        panic!("it is not refused")
    };
    let fields: std::collections::BTreeSet<&str> =
        faults.iter().map(|fault| fault.field.as_str()).collect();
    let expected = [
        "access_rights",
        "contact_email",
        "contact_telephone",
        "d0.access_url",
        "d0.availability",
        "d0.licence_other",
        "description_sv",
        "frequency",
        "high_value",
        "issued",
        "landing_page",
        "licence",
        "period_end",
        "publisher_number",
        "publisher_type",
        "themes",
        "title",
    ];
    assert_eq!(fields.into_iter().collect::<Vec<_>>(), expected);
}

const IMPORTED: &str = r#"
@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dcterms: <http://purl.org/dc/terms/> .
@prefix foaf: <http://xmlns.com/foaf/0.1/> .
@prefix vcard: <http://www.w3.org/2006/vcard/ns#> .
@prefix spdx: <http://spdx.org/rdf/terms#> .
@prefix x: <https://word.example/> .
<https://sjovik.example/luft> a dcat:Dataset ;
  dcterms:title "Luft", "Luft på finska"@fi ; dcterms:description "Halter"@sv ;
  dcat:theme <https://word.example/luft> ; x:own "eget" ;
  dcterms:publisher <https://sjovik.example/> ;
  dcat:contactPoint [ a vcard:Individual ; vcard:fn "Ulla" ; vcard:hasEmail <mailto:ulla@sjovik.example> ; x:rum "4" ] ;
  dcterms:provenance [ a dcterms:ProvenanceStatement ; dcterms:description "Mätt"@sv ] ;
  dcat:distribution <https://sjovik.example/luft/csv>, <https://sjovik.example/luft/json> .
<https://sjovik.example/luft/csv> dcat:accessURL <https://sjovik.example/luft.csv> ;
  dcat:byteSize "7" ; dcterms:format "text/csv" ;
  dcat:mediaType <https://www.iana.org/assignments/media-types/text/csv> ; x:kolumner 4 ;
  spdx:checksum [ spdx:checksumValue "00" ] .
<https://sjovik.example/luft/json> dcat:accessURL <https://sjovik.example/luft.json> ;
  dcterms:license <https://creativecommons.org/licenses/by/4.0/deed.sv> ; x:nyckel "ja" .
<https://sjovik.example/> a foaf:Agent ; foaf:name "Sjövik" .
"#;

fn imported(turtle: &str) -> Description {
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let mut read = import::read(turtle.as_bytes(), &options, &agency()).unwrap();
    assert_eq!(read.entries.len(), 1);
    read.entries.remove(0).description
}

/// Returns a description as lines, without the labels of blank nodes.
fn lines(description: &Description) -> Vec<String> {
    let text = rdf::write(description.triples(), Format::NTriples);
    String::from_utf8(text).unwrap().lines().map(str::to_owned).collect()
}

#[test]
fn hidden_properties_survive_an_edit() {
    let before = imported(IMPORTED);
    let existing = Existing::read(before.clone());
    assert_eq!(existing.draft().title_sv, "Luft");
    assert_eq!(existing.draft().contact_name, "Ulla");
    let mut draft = existing.draft().clone();
    draft.title_en = owned("Air");
    let after = existing.edited(&draft, None).unwrap();

    // The English title is the only difference.
    let old = lines(&before);
    let new = lines(&after);
    let removed: Vec<_> = old.iter().filter(|line| !new.contains(line)).collect();
    let added: Vec<_> = new.iter().filter(|line| !old.contains(line)).collect();
    assert_eq!((removed.len(), added.len()), (0, 1), "{removed:#?} {added:#?}");
}

#[test]
fn an_edit_drops_removed_distributions_and_stale_properties() {
    let existing = Existing::read(imported(IMPORTED));
    let mut draft = existing.draft().clone();
    assert_eq!(draft.distributions[1].licence, "CC-BY-4.0");
    draft.distributions.truncate(1);
    draft.distributions[0].access_url = owned("https://sjovik.example/ny.csv");
    let after = existing.edited(&draft, None).unwrap();

    // The JSON distribution is gone, and so are the size and checksum of the old CSV file.
    let text = lines(&after).join("\n");
    for removed in ["nyckel", "luft.json", "byteSize", "checksumValue", "luft.csv"] {
        assert!(!text.contains(removed), "{removed}: {text}");
    }
    for kept in ["kolumner", "mediaType", "ny.csv", "eget", "rum", "ProvenanceStatement"] {
        assert!(text.contains(kept), "{kept}: {text}");
    }

    // A new format makes the media type stale too.
    draft.distributions[0].format = owned("XLSX");
    let after = existing.edited(&draft, None).unwrap();
    assert!(!lines(&after).join("\n").contains("mediaType"));
}

#[test]
fn overflowing_values_are_listed_and_survive_an_edit() {
    // The form has room for one Swedish title and one contact, and this dataset has two of each.
    let overflow = IMPORTED
        .replace("\"Luft\",", "\"Luft\"@sv, \"Luften\"@sv,")
        .replace("dcat:contactPoint [", "dcat:contactPoint [ vcard:fn \"Bo\" ], [");
    let before = imported(&overflow);
    let existing = Existing::read(before.clone());
    let kept = existing.kept(existing.draft());
    let in_field = |name: &str| {
        let found = kept.iter().find(|kept| kept.field.as_deref() == Some(name));
        found.unwrap().values.iter().map(|text| text.text.as_str()).collect::<Vec<_>>()
    };
    assert_eq!(in_field("title_sv"), ["Luft", "Luften"]);
    let mut contacts = in_field("contact_name");
    contacts.sort_unstable();
    assert_eq!(contacts, ["Bo", "Ulla, ulla@sjovik.example, 4"]);

    // Text in the overflowing fields is ignored, so only the description changes.
    let typed = Draft {
        title_sv: owned("Luft"),
        contact_name: owned("Eva"),
        contact_email: owned("eva@sjovik.example"),
        description_sv: owned("Nya ord"),
        ..existing.draft().clone()
    };
    let after = existing.edited(&typed, None).unwrap();
    let old = lines(&before);
    let new = lines(&after);
    let differ = old.iter().filter(|line| !new.contains(line));
    assert_eq!(differ.count(), 1, "{new:#?}");
    assert_eq!(old.len(), new.len());
}

#[test]
fn a_published_fault_is_reported_only_if_its_field_is_edited() {
    let existing = Existing::read(imported(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: <http://purl.org/dc/terms/> .
         <urn:x> a dcat:Dataset ; dcterms:issued \"i fjol\" ;
           dcterms:accrualPeriodicity <https://word.example/ofta> ;
           dcat:distribution [ dcterms:format \"\" ] .",
    ));
    let mut draft = existing.draft().clone();
    assert_eq!((draft.issued.as_str(), draft.title_sv.as_str()), ("i fjol", ""));
    draft.keywords_sv = owned("luft");
    existing.edited(&draft, None).unwrap();

    draft.issued = owned("i år");
    let faults = vec![FieldFault::new("issued", Fault::Date)];
    assert_eq!(existing.edited(&draft, None), Err(EditError::Fields(faults)));

    // Valid values replace the published faults.
    draft.issued = owned("2024");
    draft.frequency = owned("DAILY");
    draft.distributions[0].format = owned("CSV");
    let after = lines(&existing.edited(&draft, None).unwrap()).join("\n");
    for removed in ["i fjol", "ofta", "\"\""] {
        assert!(!after.contains(removed), "{removed}: {after}");
    }
}

#[test]
fn a_draft_ignores_unknown_fields() {
    let draft = Draft::from_fields([
        ("title_sv", "Luft\r\n\u{0}"),
        ("themes", "ENVI"),
        ("themes", "ENVI"),
        ("csrf", "x"),
        ("d1.access_url", "https://sjovik.example/"),
        ("d4000000000.title", "x"),
        ("d1.unknown", "x"),
    ]);
    assert_eq!(draft.title_sv, "Luft\n");
    assert_eq!(draft.themes, ["ENVI"]);
    // `d1` creates distributions 0 and 1, and the huge index is ignored.
    assert_eq!(draft.distributions.len(), 2);
    assert!(draft.distributions[0].is_blank());
}

proptest! {
    /// Any typed text is stored as a literal and passes validation.
    #[test]
    fn hostile_texts_stay_literals(title in "\\PC{1,80}", text in any::<String>(), words in any::<String>(), place in any::<String>()) {
        let draft = Draft::from_fields([
            ("title_sv", title.as_str()),
            ("description_sv", text.as_str()),
            ("description_en", "A text"),
            ("keywords_sv", words.as_str()),
            ("place_other", place.as_str()),
            ("publisher_name", "</script>"),
            ("publisher_type", "LocalAuthority"),
        ]);
        prop_assume!(!draft.title_sv.trim().is_empty());
        match composed(&draft, &form_issuer(), &agency()) {
            Ok(made) => {
                prop_assert_eq!(errors(&made), Vec::<String>::new());
                let entity = Node::Iri(made.iri().to_owned());
                let title = Object::in_language(draft.title_sv.trim(), "sv");
                prop_assert_eq!(made.objects(&entity, term::DCTERMS_TITLE), &[title]);
                let back = Description::decode(&made.encode()).unwrap();
                prop_assert_eq!(&back, &made);
            }
            Err(EditError::Fields(faults)) => {
                prop_assert!(faults.iter().all(|fault| fault.field == "place_other" || fault.field == "keywords_sv"), "{:?}", faults);
            }
            Err(other) => prop_assert!(false, "{}", other),
        }
    }

    /// Only HTTP and HTTPS URLs reach the graph.
    #[test]
    fn only_web_urls_are_accepted(address in any::<String>()) {
        let draft = Draft { landing_page: address.clone(), ..cycles() };
        match composed(&draft, &form_issuer(), &agency()) {
            Ok(made) => {
                let pages = Resource::of(&made).landing_page;
                prop_assert!(pages.iter().all(|page| page.starts_with("http")), "{:?}", pages);
            }
            Err(error) => prop_assert_eq!(
                error,
                EditError::Fields(vec![FieldFault::new("landing_page", Fault::WebAddress)])
            ),
        }
    }
}
