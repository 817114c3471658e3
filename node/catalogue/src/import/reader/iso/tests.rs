//! Tests of reading geodata files.

use dela_protocol::dcat::Resource;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;

use crate::import::{Entry, ImportError, ImportOptions, read_keeping};
use crate::vocabulary;

const DATASET: &str = include_str!("../../../../../../testnet/fuzz/corpus/iso/dataset.xml");
const SERVICE: &str = include_str!("../../../../../../testnet/fuzz/corpus/iso/service.xml");
const DCAT: &str = include_str!("../../../../../../testnet/fuzz/corpus/csw/dcat.xml");
const IRI: &str = "urn:uuid:0a0a0a0a-0000-4000-8000-000000000001";

/// Returns a record with its own identifier.
pub(in crate::import) fn record(number: u64, owner: &str) -> String {
    let (_, root) = DATASET.split_once("?>").unwrap();
    root.replace("000000000001", &format!("{number:012}")).replace("Åby kommun", owner)
}

/// Wraps records in a CSW response that reports `matched` records in all.
pub(in crate::import) fn response(matched: u64, records: &str) -> String {
    format!(
        "<csw:GetRecordsResponse xmlns:csw='http://www.opengis.net/cat/csw/2.0.2'>\
         <csw:SearchResults numberOfRecordsMatched='{matched}' numberOfRecordsReturned='10' \
         nextRecord='1'>{records}</csw:SearchResults></csw:GetRecordsResponse>"
    )
}

/// Returns the entries and the rules of the notices.
fn read(text: &str) -> Result<(Vec<Entry>, Vec<&'static str>), ImportError> {
    let agency = AgencyId::of_inception(b"a fictional agency");
    let (imported, annotations) =
        read_keeping(text.as_bytes(), &ImportOptions::default(), &agency, |entry| entry)?;
    Ok((imported.entries, annotations.notices().iter().map(|it| it.kind.rule).collect()))
}

fn resource(text: &str) -> Resource {
    Resource::of(&read(text).unwrap().0[0].description)
}

/// Returns the sample dataset with these terms of use, each of which is a link and its text.
fn with_terms(terms: &[(&str, &str)]) -> Resource {
    let statements = terms.iter().map(|(link, text)| {
        ["<otherConstraints><Anchor href='", link, "'>", text, "</Anchor></otherConstraints>"]
            .concat()
    });
    resource(&DATASET.replace("<!--terms-->", &statements.collect::<String>()))
}

#[test]
fn a_dataset_is_mapped() {
    // The expected values are those in `testnet/fuzz/corpus/iso/dataset.xml`.
    let dataset = resource(DATASET);
    assert_eq!(dataset.iri, IRI);
    let mut titles: Vec<_> =
        dataset.title.iter().map(|it| (it.language.as_deref(), &*it.text)).collect();
    titles.sort_unstable();
    assert_eq!(titles, [(Some("de"), "Seen"), (Some("sv"), "Sjöar & hav")]);
    assert_eq!(dataset.description[0].text, "Prover.\n\nFler prover."); // typos: svenska
    assert_eq!(dataset.publisher[0].name[0].text, "Åby kommun");
    assert!(dataset.contact_point[0].email[0].ends_with("gis@aby.example"));
    assert_eq!(dataset.issued.as_deref(), Some("2020-03-04"));
    assert_eq!(dataset.geometry, ["POLYGON((11.5 58,12 58,12 57,11.5 57,11.5 58))"]);
    assert_eq!(
        (dataset.temporal[0].start.as_deref(), &dataset.temporal[0].end),
        (Some("1950"), &None)
    );
    assert_eq!(dataset.conforms_to, ["http://www.opengis.net/def/crs/EPSG/0/3006"]);
    assert_eq!(vocabulary::themes_of(&dataset), ["ENVI"].into());
    assert_eq!(vocabulary::access_rights_of(&dataset), ["PUBLIC"].into());
    let formats: Vec<_> = vocabulary::formats_of(&dataset).into_iter().map(|it| it.key).collect();
    assert_eq!(formats, ["CSV", "WFS"]);
    let files: Vec<_> = dataset.distribution.iter().flat_map(|it| &it.download_url).collect();
    assert_eq!(files, ["https://www.aby.example/alla%20prover.csv"]); // typos: svenska
    assert_eq!(read(DATASET).unwrap().1, ["geodata-not-imported"]);
}

#[test]
fn profiles_and_envelopes_give_the_same_entry() {
    let expected = read(DATASET).unwrap().0;
    for text in [
        DATASET.replace("gmd:MD_Metadata", "gmi:MI_Metadata"),
        DATASET.replace("gmd:MD_Metadata", "che:CHE_MD_Metadata"),
        format!("\u{feff}{}", DATASET.replace('\n', "\r\n")),
        response(1, &record(1, "Åby kommun")),
    ] {
        assert_eq!(read(&text).unwrap().0, expected);
    }
}

#[test]
fn a_service_in_iso_19115_3_refers_to_its_dataset() {
    let (entries, rules) = read(SERVICE).unwrap();
    assert_eq!((entries[0].kind, &*rules), (RecordKind::DataService, &["geodata-no-owner"][..]));
    let service = resource(SERVICE);
    assert!(service.iri.starts_with("urn:dela:"));
    assert_eq!(service.publisher[0].name[0].text, "Lowland");
    assert_eq!(service.endpoint_url, ["https://lowland.example/wms"]);
    assert_eq!(service.serves_dataset, [IRI]);
}

#[test]
fn the_scope_decides_the_kind() {
    let scoped =
        |scope: &str| record(2, "Åby kommun").replace("\"dataset\"", &format!("'{scope}'"));
    assert_eq!(read(&scoped("series")).unwrap().0[0].kind, RecordKind::DatasetSeries);
    let (entries, rules) =
        read(&response(2, &(scoped("software") + &record(1, "Åby kommun")))).unwrap();
    assert_eq!(entries.len(), 1);
    assert!(rules.contains(&"geodata-record-skipped"));
}

#[test]
fn a_licence_is_stated_and_never_inferred() {
    let list = "https://resources.geodata.se/codelist/metadata/anvandningsrestriktioner.xml";
    let inspire = "http://inspire.ec.europa.eu/metadata-codelist/ConditionsApplyingToAccessAndUse";
    let cases = [
        (format!("{list}#CC01.0"), "", Some("CC0-1.0")),
        (format!("{list}#CCby-sa4.0"), "", Some("CC-BY-SA-4.0")),
        (String::new(), "CC BY 4.0", Some("CC-BY-4.0")),
        (String::new(), "Öppen data (CC0)", Some("CC0-1.0")),
        (String::new(), "See https://creativecommons.org/licenses/by/3.0/.", Some("CC-BY-3.0")),
        (format!("{list}#licensBehovs"), "A licence is required", None),
        (format!("{inspire}/noConditionsApply"), "No conditions apply", None),
        (String::new(), "Öppen data (CC-BY)", None),
        (String::new(), "Not available under CC0", None),
        (String::new(), "Not under https://creativecommons.org/licenses/by/4.0/", None),
    ];
    for (link, text, expected) in cases {
        let dataset = with_terms(&[(&link, text)]);
        let found = vocabulary::licences_of(&dataset).pop_first().map(|it| it.key);
        assert_eq!(found.as_deref(), expected, "{link} {text}");
        assert!(dataset.distribution.iter().all(|it| it.license.is_empty() == expected.is_none()));
    }

    // Two different licences give none.
    assert!(vocabulary::licences_of(&with_terms(&[("", "CC0"), ("", "CC BY 4.0")])).is_empty());
}

#[test]
fn swapped_sides_are_told_apart_from_the_antimeridian() {
    // The sample's west side is at 11.5° and its east side at 12°.
    let swapped = DATASET.replace(">11.5<", ">13<");
    assert_eq!(resource(&swapped).geometry, ["POLYGON((12 58,13 58,13 57,12 57,12 58))"]);
    assert!(read(&swapped).unwrap().1.contains(&"geodata-swapped-sides"));

    let pacific = DATASET.replace(">11.5<", ">170<").replace(">12<", ">-170<");
    assert!(resource(&pacific).geometry[0].starts_with("MULTIPOLYGON(((170 58,180 58,"));
}

#[test]
fn invalid_values_are_reported_and_left_out() {
    for (valid, invalid) in [
        // The south latitude becomes a projected coordinate.
        (">57<", ">6400000<"),
        ("2020-03-04", "2020-13-04"),
        ("https://aby.example/ows?", "G:\\gis"),
    ] {
        let (entries, rules) = read(&DATASET.replace(valid, invalid)).unwrap();
        assert!(rules.contains(&"geodata-invalid-value"), "{invalid}");
        assert!(
            entries[0].description.triples().count()
                < read(DATASET).unwrap().0[0].description.triples().count()
        );
    }
}

#[test]
fn a_response_has_dcat_or_several_owners_or_is_a_part() {
    assert_eq!(read(DCAT).unwrap().0.len(), 2);

    let two = record(1, "Åby kommun") + &record(2, "Lowland");
    assert!(read(&response(2, &two)).unwrap().1.contains(&"geodata-several-owners"));
    let error = read(&response(3, &two)).unwrap_err().to_string();
    assert!(error.contains("2 of the catalogue's 3"), "{error}");

    let repeated = record(1, "Åby kommun") + &record(1, "Lowland");
    assert!(read(&repeated).unwrap().1.contains(&"geodata-repeated-identifier"));
}

#[test]
fn unreadable_documents_are_explained() {
    let nested = |inner: String| format!("<MD_Metadata>{inner}</MD_Metadata>");
    let cases = [
        (DATASET.replace("</gmd:MD_Metadata>", ""), "ends before"),
        (DATASET.replace("&amp;", "&"), "not well-formed"),
        (DATASET.replace("?>\n", "?><!DOCTYPE a [<!ENTITY b 'c'>]>"), "entity declarations"),
        (nested("<a>".repeat(128)), "128 levels"),
        (nested(format!("<a{}/>", " b=''".repeat(257))), "256 attributes"),
        (response(5, ""), "has no records"),
        (response(1, "<csw:Record/>"), "Dublin Core"),
    ];
    for (text, cause) in cases {
        let error = read(&text).unwrap_err().to_string();
        assert!(error.contains(cause), "{error}");
    }
}

#[test]
fn a_licence_keeps_its_version_and_its_conditions() {
    let licence = |link, text| with_terms(&[(link, text)]).distribution[0].license.clone();
    for (link, text) in [
        ("", "CC BY 4.0 NC"),
        ("", "CC BY 3.0 IGO"),
        ("", "See https://opendefinition.org/licenses/cc-by"),
        ("https://aby.example/2024/cc-by", "Terms"),
        ("https://aby.example/2024/codelist.xml#CCby", "Terms"),
    ] {
        assert!(licence(link, text).is_empty(), "{link} {text}");
    }
    for (link, path) in [
        ("https://aby.example/codelist.xml#CC01.0", "/zero/1.0"),
        ("https://aby.example/codelist.xml#CCby4.0", "/by/4.0"),
        ("https://creativecommons.org/licenses/by-nc/4.0/deed.sv", "/by-nc/4.0"),
    ] {
        assert!(format!("{:?}", licence(link, "Terms")).contains(path), "{link}");
    }
}

#[test]
fn a_wfs_request_for_a_file_stays_a_download() {
    let url =
        "https://www.aby.example/ows?service=WFS&request=GetFeature&typeName=a&outputFormat=csv";
    let listed = DATASET.replace("www.aby.example/alla prover.csv", &url.replace('&', "&amp;")); // typos: svenska
    let dataset = resource(&listed);
    let files: Vec<_> = dataset.distribution.iter().flat_map(|one| &one.download_url).collect();
    assert_eq!(files, [url]);
}
