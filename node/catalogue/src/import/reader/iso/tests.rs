//! Tests of reading geodata files.

use dela_protocol::dcat::Resource;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

use crate::import::{Entry, ImportError, ImportOptions, read_keeping};
use crate::vocabulary;

const DATASET: &str = include_str!("../../../../../../testnet/fuzz/corpus/iso/dataset.xml");
const SERVICE: &str = include_str!("../../../../../../testnet/fuzz/corpus/iso/service.xml");
const CSW_WITH_DCAT: &str = include_str!("../../../../../../testnet/fuzz/corpus/csw/dcat.xml");
const DATASET_IRI: &str = "urn:uuid:0a0a0a0a-0000-4000-8000-000000000001";

/// Returns a record with its own identifier.
pub(in crate::import) fn record(number: u64, owner: &str) -> String {
    let (_, root) = DATASET.split_once("?>").unwrap();
    root.replace("000000000001", &format!("{number:012}")).replace("Åby kommun", owner)
}

/// Wraps records in a CSW response that reports `matched` records in all.
pub(in crate::import) fn csw_response(matched: u64, records: &str) -> String {
    format!(
        "<csw:GetRecordsResponse xmlns:csw='http://www.opengis.net/cat/csw/2.0.2'>\
         <csw:SearchResults numberOfRecordsMatched='{matched}' numberOfRecordsReturned='10' \
         nextRecord='1'>{records}</csw:SearchResults></csw:GetRecordsResponse>"
    )
}

/// Returns the entries and the rules of the notices.
fn import(text: &str) -> Result<(Vec<Entry>, Vec<&'static str>), ImportError> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    let (imported, annotations) =
        read_keeping(text.as_bytes(), &ImportOptions::default(), &agency, |entry| entry)?;
    Ok((imported.entries, annotations.notices().iter().map(|it| it.kind.rule).collect()))
}

fn entries(text: &str) -> Vec<Entry> {
    import(text).unwrap().0
}

/// Returns the rule of each notice.
fn notices(text: &str) -> Vec<&'static str> {
    import(text).unwrap().1
}

fn error_message(text: &str) -> String {
    import(text).unwrap_err().to_string()
}

fn resource(text: &str) -> Resource {
    Resource::of(&entries(text)[0].description)
}

fn triple_count(text: &str) -> usize {
    entries(text)[0].description.triples().count()
}

fn download_urls(dataset: &Resource) -> Vec<&String> {
    dataset.distribution.iter().flat_map(|distribution| &distribution.download_url).collect()
}

fn record_with_scope(scope: &str) -> String {
    record(2, "Åby kommun").replace("\"dataset\"", &format!("'{scope}'"))
}

fn dataset_between_longitudes(west: &str, east: &str) -> String {
    DATASET.replace(">11.5<", &format!(">{west}<")).replace(">12<", &format!(">{east}<"))
}

/// Returns the sample dataset with these terms of use, each of which is a link and its text.
fn dataset_with_terms(terms: &[(&str, &str)]) -> Resource {
    let statements = terms.iter().map(|(link, text)| {
        ["<otherConstraints><Anchor href='", link, "'>", text, "</Anchor></otherConstraints>"]
            .concat()
    });
    resource(&DATASET.replace("<!--terms-->", &statements.collect::<String>()))
}

#[test]
fn the_sample_dataset_is_named_by_its_file_identifier() {
    assert_eq!(resource(DATASET).iri, DATASET_IRI);
}

#[test]
fn a_title_is_read_in_every_language() {
    let dataset = resource(DATASET);

    let mut titles: Vec<_> =
        dataset.title.iter().map(|title| (title.language.as_deref(), &*title.text)).collect();
    titles.sort_unstable();
    assert_eq!(titles, [(Some("de"), "Seen"), (Some("sv"), "Sjöar & hav")]);
}

#[test]
fn a_row_of_hashes_in_an_abstract_is_a_paragraph_break() {
    assert_eq!(resource(DATASET).description[0].text, "Prover.\n\nFler prover."); // typos: svenska
}

#[test]
fn the_owner_becomes_publisher_and_contact() {
    let dataset = resource(DATASET);

    assert_eq!(dataset.publisher[0].name[0].text, "Åby kommun");
    assert!(dataset.contact_point[0].email[0].ends_with("gis@aby.example"));
}

#[test]
fn the_dates_of_the_sample_dataset_are_mapped() {
    let dataset = resource(DATASET);

    assert_eq!(dataset.issued.as_deref(), Some("2020-03-04"));
    assert_eq!(dataset.temporal[0].start.as_deref(), Some("1950"));
    assert_eq!(dataset.temporal[0].end, None);
}

#[test]
fn the_geography_of_the_sample_dataset_is_mapped() {
    let dataset = resource(DATASET);

    assert_eq!(dataset.geometry, ["POLYGON((11.5 58,12 58,12 57,11.5 57,11.5 58))"]);
    assert_eq!(dataset.conforms_to, ["http://www.opengis.net/def/crs/EPSG/0/3006"]);
}

#[test]
fn inspire_codes_become_terms_of_the_eu_vocabularies() {
    let dataset = resource(DATASET);

    assert_eq!(vocabulary::themes_of(&dataset), ["ENVI"].into());
    assert_eq!(vocabulary::access_rights_of(&dataset), ["PUBLIC"].into());
}

#[test]
fn online_resources_become_distributions() {
    let dataset = resource(DATASET);

    let formats: Vec<_> = vocabulary::formats_of(&dataset).into_iter().map(|it| it.key).collect();
    assert_eq!(formats, ["CSV", "WFS"]);
    assert_eq!(download_urls(&dataset), ["https://www.aby.example/alla%20prover.csv"]); // typos: svenska
}

#[test]
fn elements_that_are_not_imported_are_reported() {
    assert_eq!(notices(DATASET), ["geodata-not-imported"]);
}

#[test]
fn profiles_and_envelopes_give_the_same_entry() {
    let imagery_profile = DATASET.replace("gmd:MD_Metadata", "gmi:MI_Metadata");
    let swiss_profile = DATASET.replace("gmd:MD_Metadata", "che:CHE_MD_Metadata");
    let saved_on_windows = format!("\u{feff}{}", DATASET.replace('\n', "\r\n"));
    let in_csw_response = csw_response(1, &record(1, "Åby kommun"));

    for variant in [imagery_profile, swiss_profile, saved_on_windows, in_csw_response] {
        assert_eq!(entries(&variant), entries(DATASET));
    }
}

#[test]
fn a_service_in_iso_19115_3_refers_to_its_dataset() {
    let service = resource(SERVICE);

    assert_eq!(entries(SERVICE)[0].kind, RecordKind::DataService);
    assert!(service.iri.starts_with("urn:dela:"));
    assert_eq!(service.endpoint_url, ["https://lowland.example/wms"]);
    assert_eq!(service.serves_dataset, [DATASET_IRI]);
}

#[test]
fn a_record_without_an_owner_takes_its_publisher_from_another_role() {
    assert_eq!(notices(SERVICE), ["geodata-no-owner"]);
    assert_eq!(resource(SERVICE).publisher[0].name[0].text, "Lowland");
}

#[test]
fn the_scope_decides_the_kind() {
    assert_eq!(entries(&record_with_scope("series"))[0].kind, RecordKind::DatasetSeries);
}

#[test]
fn a_record_about_software_is_skipped() {
    let records = [record_with_scope("software"), record(1, "Åby kommun")];
    let response = csw_response(2, &records.concat());

    assert_eq!(entries(&response).len(), 1);
    assert!(notices(&response).contains(&"geodata-record-skipped"));
}

const SWEDISH_CODE_LIST: &str =
    "https://resources.geodata.se/codelist/metadata/anvandningsrestriktioner.xml";
const NO_LINK: &str = "";

#[test]
fn a_stated_licence_is_given_to_every_distribution() {
    for (link, text, expected) in [
        (&*format!("{SWEDISH_CODE_LIST}#CC01.0"), "", "CC0-1.0"),
        (&format!("{SWEDISH_CODE_LIST}#CCby-sa4.0"), "", "CC-BY-SA-4.0"),
        (NO_LINK, "CC BY 4.0", "CC-BY-4.0"),
        (NO_LINK, "Öppen data (CC0)", "CC0-1.0"),
        (NO_LINK, "See https://creativecommons.org/licenses/by/3.0/.", "CC-BY-3.0"),
    ] {
        let dataset = dataset_with_terms(&[(link, text)]);

        let licences = vocabulary::licences_of(&dataset);
        assert_eq!(licences.first().unwrap().key, expected, "{link} {text}");
        for distribution in &dataset.distribution {
            assert!(!distribution.license.is_empty(), "{link} {text}");
        }
    }
}

#[test]
fn a_licence_is_never_inferred() {
    let inspire = "http://inspire.ec.europa.eu/metadata-codelist/ConditionsApplyingToAccessAndUse";
    for (link, text) in [
        (&*format!("{SWEDISH_CODE_LIST}#licensBehovs"), "A licence is required"),
        (&format!("{inspire}/noConditionsApply"), "No conditions apply"),
        (NO_LINK, "Öppen data (CC-BY)"),
        (NO_LINK, "Not available under CC0"),
        (NO_LINK, "Not under https://creativecommons.org/licenses/by/4.0/"),
    ] {
        let dataset = dataset_with_terms(&[(link, text)]);

        assert!(vocabulary::licences_of(&dataset).is_empty(), "{link} {text}");
        for distribution in &dataset.distribution {
            assert!(distribution.license.is_empty(), "{link} {text}");
        }
    }
}

#[test]
fn two_different_licences_give_none() {
    let dataset = dataset_with_terms(&[(NO_LINK, "CC0"), (NO_LINK, "CC BY 4.0")]);

    assert!(vocabulary::licences_of(&dataset).is_empty());
}

#[test]
fn swapped_sides_of_a_box_are_corrected() {
    let swapped = dataset_between_longitudes("13", "12");

    assert_eq!(resource(&swapped).geometry, ["POLYGON((12 58,13 58,13 57,12 57,12 58))"]);
    assert!(notices(&swapped).contains(&"geodata-swapped-sides"));
}

#[test]
fn a_box_across_the_antimeridian_is_split() {
    let pacific = dataset_between_longitudes("170", "-170");

    assert!(resource(&pacific).geometry[0].starts_with("MULTIPOLYGON(((170 58,180 58,"));
}

#[test]
fn an_invalid_value_is_left_out_with_a_notice() {
    let latitude_in_metres = DATASET.replace(">57<", ">6400000<");
    let thirteenth_month = DATASET.replace("2020-03-04", "2020-13-04");
    let local_path_as_url = DATASET.replace("https://aby.example/ows?", "G:\\gis");

    for invalid in [latitude_in_metres, thirteenth_month, local_path_as_url] {
        assert!(notices(&invalid).contains(&"geodata-invalid-value"), "{invalid}");
        assert!(triple_count(&invalid) < triple_count(DATASET), "{invalid}");
    }
}

#[test]
fn a_csw_response_can_contain_dcat() {
    assert_eq!(entries(CSW_WITH_DCAT).len(), 2);
}

#[test]
fn records_of_several_owners_are_reported() {
    let records = record(1, "Åby kommun") + &record(2, "Lowland");

    assert!(notices(&csw_response(2, &records)).contains(&"geodata-several-owners"));
}

#[test]
fn a_csw_response_with_fewer_records_than_it_matched_is_refused() {
    let matched = 3;
    let records = record(1, "Åby kommun") + &record(2, "Lowland");

    let error = error_message(&csw_response(matched, &records));

    assert!(error.contains("2 of the catalogue's 3"), "{error}");
}

#[test]
fn a_repeated_identifier_is_reported() {
    let records = record(1, "Åby kommun") + &record(1, "Lowland");

    assert!(notices(&records).contains(&"geodata-repeated-identifier"));
}

#[test]
fn unreadable_documents_are_explained() {
    let metadata = |content: String| format!("<MD_Metadata>{content}</MD_Metadata>");
    for (document, explanation) in [
        (DATASET.replace("</gmd:MD_Metadata>", ""), "ends before"),
        (DATASET.replace("&amp;", "&"), "not well-formed"),
        (DATASET.replace("?>\n", "?><!DOCTYPE a [<!ENTITY b 'c'>]>"), "entity declarations"),
        (metadata("<a>".repeat(128)), "128 levels"),
        (metadata(format!("<a{}/>", " b=''".repeat(257))), "256 attributes"),
        (csw_response(5, ""), "has no records"),
        (csw_response(1, "<csw:Record/>"), "Dublin Core"),
    ] {
        let error = error_message(&document);
        assert!(error.contains(explanation), "{error}");
    }
}

#[test]
fn a_licence_with_an_unclear_version_or_condition_is_not_recognised() {
    for (link, text) in [
        (NO_LINK, "CC BY 4.0 NC"),
        (NO_LINK, "CC BY 3.0 IGO"),
        (NO_LINK, "See https://opendefinition.org/licenses/cc-by"),
        ("https://aby.example/2024/cc-by", "Terms"),
        ("https://aby.example/2024/codelist.xml#CCby", "Terms"),
    ] {
        let dataset = dataset_with_terms(&[(link, text)]);

        assert!(dataset.distribution[0].license.is_empty(), "{link} {text}");
    }
}

#[test]
fn a_linked_licence_keeps_its_version_and_conditions() {
    for (link, expected_path) in [
        ("https://aby.example/codelist.xml#CC01.0", "/zero/1.0"),
        ("https://aby.example/codelist.xml#CCby4.0", "/by/4.0"),
        ("https://creativecommons.org/licenses/by-nc/4.0/deed.sv", "/by-nc/4.0"),
    ] {
        let dataset = dataset_with_terms(&[(link, "Terms")]);

        let licence = &dataset.distribution[0].license[0];
        assert!(licence.contains(expected_path), "{link}: {licence}");
    }
}

#[test]
fn a_wfs_request_for_a_file_stays_a_download() {
    let sample_download = "www.aby.example/alla prover.csv"; // typos: svenska
    let wfs_request =
        "https://www.aby.example/ows?service=WFS&request=GetFeature&typeName=a&outputFormat=csv";
    let record = DATASET.replace(sample_download, &wfs_request.replace('&', "&amp;"));

    assert_eq!(download_urls(&resource(&record)), [wfs_request]);
}
