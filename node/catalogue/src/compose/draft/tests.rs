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
fn valid_form() -> Draft {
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

fn preserved_properties(existing: &Existing) -> Vec<String> {
    existing.kept(existing.draft()).into_iter().map(|kept| kept.property).collect()
}

fn validation_errors(description: &Description) -> Vec<String> {
    let findings = check::description(RecordKind::Dataset, description, CheckOptions::default());
    let errors = findings.into_iter().filter(|found| found.severity == Severity::Error);
    errors.map(|found| format!("{}: {}", found.rule, found.message)).collect()
}

fn submit(form: &Draft) -> Result<Description, EditError> {
    composed(form, &form_issuer(), iri_for(form, &agency()))
}

#[test]
fn a_valid_form_becomes_a_dataset_without_errors() {
    let description = submit(&valid_form()).unwrap();

    assert_eq!(validation_errors(&description), [""; 0]);
}

#[test]
fn typed_values_become_properties_of_the_dataset() {
    let form = Draft {
        title_en: owned("Counted bicycles"),
        place_other: owned("Sjövik"),
        contact_telephone: owned("08-465 004 00"),
        publisher_number: owned("999999-9999"),
        ..valid_form()
    };

    let dataset = Resource::of(&submit(&form).unwrap());

    assert_eq!(dataset.title_in(&["en"]), Some("Counted bicycles"));
    assert!(dataset.spatial.contains(&owned("Sjövik")), "{:?}", dataset.spatial);
    assert_eq!(dataset.contact_point[0].telephone, ["+46846500400"]);
    let publisher_iri = dataset.publisher[0].iri.as_deref();
    assert_eq!(publisher_iri, Some("http://dataportal.se/organisation/SE9999999999"));
}

#[test]
fn a_blank_distribution_is_left_out() {
    let form = valid_form();
    assert!(form.distributions[2].is_blank());

    let dataset = Resource::of(&submit(&form).unwrap());

    assert_eq!(dataset.distribution.len(), 2);
}

#[test]
fn a_reopened_form_lists_only_the_publisher_as_preserved() {
    let reopened = Existing::read(submit(&valid_form()).unwrap());

    assert_eq!(preserved_properties(&reopened), [term::DCTERMS_PUBLISHER]);
}

#[test]
fn saving_an_unedited_form_changes_nothing() {
    let published = submit(&valid_form()).unwrap();
    let reopened = Existing::read(published.clone());

    let saved = save(&reopened, reopened.draft()).unwrap();

    assert_eq!(saved, published);
}

#[test]
fn a_known_publisher_need_not_be_typed_again() {
    let published = submit(&valid_form()).unwrap();
    let issuer = Issuer::of(&published).unwrap();
    let Issuer::Known { name, .. } = &issuer else { panic!("{issuer:?}") };
    assert_eq!(name, "Sjöviks kommun");
    let without_publisher =
        Draft { publisher_name: String::new(), publisher_type: String::new(), ..valid_form() };

    let description =
        composed(&without_publisher, &issuer, iri_for(&without_publisher, &agency())).unwrap();

    assert_eq!(description, published);
}

#[test]
fn every_fault_is_reported_with_its_field() {
    let invalid_form = Draft {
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
        ..valid_form()
    };

    let error = submit(&invalid_form).unwrap_err();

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
    assert_eq!(faulty_fields(error), expected);
}

/// Returns the fields that an error names, sorted and without duplicates.
fn faulty_fields(error: EditError) -> Vec<String> {
    let EditError::Fields(faults) = error else { panic!("{error}") };
    let mut fields: Vec<String> = faults.into_iter().map(|fault| fault.field).collect();
    fields.sort_unstable();
    fields.dedup();
    fields
}

/// A dataset with many properties that the form has no field for.
const AIR_QUALITY: &str = r#"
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

fn import_turtle(turtle: &str) -> Description {
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let mut read = import::read(turtle.as_bytes(), &options, &agency()).unwrap();
    assert_eq!(read.entries.len(), 1);
    read.entries.remove(0).description
}

/// Returns a description as N-Triples.
fn ntriples(description: &Description) -> String {
    String::from_utf8(rdf::write(description.triples(), Format::NTriples)).unwrap()
}

/// Returns the triples of `description` that `other` does not have.
fn triples_only_in(description: &Description, other: &Description) -> Vec<String> {
    let (own, other) = (ntriples(description), ntriples(other));
    let is_shared = |line: &str| other.lines().any(|other_line| other_line == line);
    own.lines().filter(|line| !is_shared(line)).map(str::to_owned).collect()
}

/// Saves the form of a dataset that already has a publisher.
fn save(existing: &Existing, draft: &Draft) -> Result<Description, EditError> {
    existing.edited(draft, None)
}

#[test]
fn the_form_shows_the_values_of_an_imported_dataset() {
    let existing = Existing::read(import_turtle(AIR_QUALITY));

    assert_eq!(existing.draft().title_sv, "Luft");
    assert_eq!(existing.draft().contact_name, "Ulla");
    assert_eq!(existing.draft().distributions[1].licence, "CC-BY-4.0");
}

#[test]
fn hidden_properties_survive_an_edit() {
    let before = import_turtle(AIR_QUALITY);
    let existing = Existing::read(before.clone());
    let with_english_title = Draft { title_en: owned("Air"), ..existing.draft().clone() };

    let after = save(&existing, &with_english_title).unwrap();

    let removed = triples_only_in(&before, &after);
    let added = triples_only_in(&after, &before);
    assert!(removed.is_empty(), "{removed:#?}");
    assert_eq!(added.len(), 1, "{added:#?}");
}

#[test]
fn an_edit_drops_only_the_properties_of_files_that_are_gone() {
    // The dataset has two distributions: `luft.csv` and `luft.json`.
    let existing = Existing::read(import_turtle(AIR_QUALITY));
    let mut draft = existing.draft().clone();
    draft.distributions.truncate(1);
    draft.distributions[0].access_url = owned("https://sjovik.example/ny.csv");

    let saved = ntriples(&save(&existing, &draft).unwrap());

    let of_the_removed_json = ["luft.json", "nyckel"];
    let of_the_replaced_csv = ["luft.csv", "byteSize", "checksumValue"];
    for stale in of_the_removed_json.into_iter().chain(of_the_replaced_csv) {
        assert!(!saved.contains(stale), "{stale}: {saved}");
    }
    for still_true in ["kolumner", "mediaType", "ny.csv", "eget", "rum", "ProvenanceStatement"] {
        assert!(saved.contains(still_true), "{still_true}: {saved}");
    }
}

#[test]
fn a_new_format_drops_the_stale_media_type() {
    let existing = Existing::read(import_turtle(AIR_QUALITY));
    let mut draft = existing.draft().clone();
    draft.distributions[0].access_url = owned("https://sjovik.example/ny.csv");
    draft.distributions[0].format = owned("XLSX");

    let saved = ntriples(&save(&existing, &draft).unwrap());

    assert!(!saved.contains("mediaType"), "{saved}");
}

/// Returns a dataset with more values than the form has room for.
fn dataset_with_two_titles_and_two_contacts() -> Description {
    let turtle = AIR_QUALITY
        .replace("\"Luft\",", "\"Luft\"@sv, \"Luften\"@sv,")
        .replace("dcat:contactPoint [", "dcat:contactPoint [ vcard:fn \"Bo\" ], [");
    import_turtle(&turtle)
}

fn preserved_values(existing: &Existing, field: &str) -> Vec<String> {
    let mut preserved = existing.kept(existing.draft()).into_iter();
    let in_field = preserved.find(|kept| kept.field.as_deref() == Some(field)).unwrap();
    in_field.values.into_iter().map(|value| value.text).collect()
}

#[test]
fn values_that_overflow_a_field_are_listed_as_preserved() {
    let existing = Existing::read(dataset_with_two_titles_and_two_contacts());

    let titles = preserved_values(&existing, "title_sv");
    let mut contacts = preserved_values(&existing, "contact_name");
    contacts.sort_unstable();

    assert_eq!(titles, ["Luft", "Luften"]);
    assert_eq!(contacts, ["Bo", "Ulla, ulla@sjovik.example, 4"]);
}

#[test]
fn text_typed_in_an_overflowing_field_is_ignored() {
    let before = dataset_with_two_titles_and_two_contacts();
    let existing = Existing::read(before.clone());
    let typed = Draft {
        title_sv: owned("Luft"),
        contact_name: owned("Eva"),
        contact_email: owned("eva@sjovik.example"),
        description_sv: owned("Nya ord"),
        ..existing.draft().clone()
    };

    let after = save(&existing, &typed).unwrap();

    let replaced = triples_only_in(&before, &after);
    assert_eq!(replaced.len(), 1, "only the description changes: {replaced:#?}");
    assert_eq!(after.triples().count(), before.triples().count());
}

fn dataset_with_invalid_values() -> Existing {
    Existing::read(import_turtle(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: <http://purl.org/dc/terms/> .
         <urn:x> a dcat:Dataset ; dcterms:issued \"i fjol\" ;
           dcterms:accrualPeriodicity <https://word.example/ofta> ;
           dcat:distribution [ dcterms:format \"\" ] .",
    ))
}

#[test]
fn a_published_fault_does_not_block_an_edit_of_another_field() {
    let existing = dataset_with_invalid_values();
    assert_eq!(existing.draft().issued, "i fjol");
    assert_eq!(existing.draft().title_sv, "");
    let with_keyword = Draft { keywords_sv: owned("luft"), ..existing.draft().clone() };

    let saved = save(&existing, &with_keyword);

    assert!(saved.is_ok(), "{saved:?}");
}

#[test]
fn a_published_fault_is_reported_if_its_field_is_edited() {
    let existing = dataset_with_invalid_values();
    let another_invalid_date = Draft { issued: owned("i år"), ..existing.draft().clone() };

    let saved = save(&existing, &another_invalid_date);

    assert_eq!(saved, Err(EditError::Fields(vec![FieldFault::new("issued", Fault::Date)])));
}

#[test]
fn valid_values_replace_published_faults() {
    let existing = dataset_with_invalid_values();
    let mut draft = existing.draft().clone();
    draft.issued = owned("2024");
    draft.frequency = owned("DAILY");
    draft.distributions[0].format = owned("CSV");

    let saved = ntriples(&save(&existing, &draft).unwrap());

    assert!(!saved.contains("i fjol"), "the invalid date remains: {saved}");
    assert!(!saved.contains("ofta"), "the invalid frequency remains: {saved}");
    assert!(!saved.contains("\"\""), "the empty format remains: {saved}");
}

#[test]
fn a_draft_drops_control_characters() {
    let draft = Draft::from_fields([("title_sv", "Luft\r\n\u{0}")]);

    assert_eq!(draft.title_sv, "Luft\n");
}

#[test]
fn a_draft_drops_a_repeated_choice() {
    let draft = Draft::from_fields([("themes", "ENVI"), ("themes", "ENVI")]);

    assert_eq!(draft.themes, ["ENVI"]);
}

#[test]
fn a_draft_ignores_unknown_fields() {
    let draft = Draft::from_fields([
        ("d1.access_url", "https://sjovik.example/"),
        ("csrf", "x"),
        ("d4000000000.title", "x"),
        ("d1.unknown", "x"),
    ]);

    // `d1` creates distributions 0 and 1, and the huge index is ignored.
    assert_eq!(draft.distributions.len(), 2);
    assert!(draft.distributions[0].is_blank());
}

proptest! {
    #[test]
    fn any_typed_text_is_stored_as_a_literal(
        title in "\\PC{1,80}",
        text in any::<String>(),
        keywords in any::<String>(),
        place in any::<String>(),
    ) {
        let draft = Draft::from_fields([
            ("title_sv", title.as_str()),
            ("description_sv", text.as_str()),
            ("description_en", "A text"),
            ("keywords_sv", keywords.as_str()),
            ("place_other", place.as_str()),
            ("publisher_name", "</script>"),
            ("publisher_type", "LocalAuthority"),
        ]);
        let typed_title = draft.title_sv.trim();
        prop_assume!(!typed_title.is_empty());

        match submit(&draft) {
            Ok(description) => {
                let dataset = Node::Iri(description.iri().to_owned());
                let titles = description.objects(&dataset, term::DCTERMS_TITLE);
                prop_assert_eq!(titles, &[Object::in_language(typed_title, "sv")]);
                prop_assert_eq!(validation_errors(&description), Vec::<String>::new());
                prop_assert_eq!(Description::decode(&description.encode()).unwrap(), description);
            }
            // Only these two fields may reject a text.
            Err(error) => {
                for field in faulty_fields(error) {
                    prop_assert!(field == "place_other" || field == "keywords_sv", "{}", field);
                }
            }
        }
    }

    #[test]
    fn only_web_urls_are_accepted(landing_page in any::<String>()) {
        let form = Draft { landing_page, ..valid_form() };

        match submit(&form) {
            Ok(description) => {
                for url in Resource::of(&description).landing_page {
                    prop_assert!(url.starts_with("http"), "{}", url);
                }
            }
            Err(error) => {
                let not_a_web_url = FieldFault::new("landing_page", Fault::WebAddress);
                prop_assert_eq!(error, EditError::Fields(vec![not_a_web_url]));
            }
        }
    }
}
