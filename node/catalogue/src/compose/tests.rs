//! Tests of building a description from form fields.

use dela_protocol::api::Severity;
use dela_protocol::dcat::Resource;
use dela_protocol::record::RecordKind;

use super::*;
use crate::check;

fn agency() -> AgencyId {
    AgencyId::of_inception(b"a fictional agency")
}

fn swedish(text: &str) -> Vec<Text> {
    vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }]
}

fn cycles() -> NewDataset {
    NewDataset {
        title: swedish("Räknade cyklar"),
        description: swedish("Antal cyklar per dygn"),
        keyword: swedish("cykel"),
        theme: vec!["tran".to_owned()],
        licence: Some("cc0-1.0".to_owned()),
        contact_name: Some("Gatukontoret".to_owned()),
        contact_email: Some("gata@example.org".to_owned()),
        landing_page: Some(String::new()),
        distribution: vec![NewDistribution {
            access_url: "https://example.org/cyklar.csv".to_owned(),
            format: Some("CSV".to_owned()),
            ..NewDistribution::default()
        }],
        ..NewDataset::default()
    }
}

fn publisher() -> Publisher {
    Publisher {
        iri: "http://dataportal.se/organisation/SE2120000000".to_owned(),
        name: swedish("Exempelstad"),
        kind: Some("http://purl.org/adms/publishertype/LocalAuthority".to_owned()),
    }
}

#[test]
fn a_form_becomes_a_dataset_without_errors() {
    let composed = description(&cycles(), &agency(), Some(&publisher())).unwrap();
    let dataset = Resource::of(&composed);
    assert!(dataset.iri.starts_with(&format!("urn:dela:{}:", agency())));
    assert_eq!(dataset.title, swedish("Räknade cyklar"));
    assert_eq!(dataset.theme, ["http://publications.europa.eu/resource/authority/data-theme/TRAN"]);
    assert_eq!(dataset.distribution[0].format, ["text/csv"]);
    assert_eq!(
        dataset.distribution[0].license,
        ["http://creativecommons.org/publicdomain/zero/1.0/"]
    );
    assert_eq!(dataset.contact_point[0].email, ["gata@example.org"]);

    let findings =
        check::description(RecordKind::Dataset, &composed, check::CheckOptions::default());
    assert!(findings.iter().all(|finding| finding.severity == Severity::Warning), "{findings:#?}");
}

#[test]
fn the_same_title_is_the_same_dataset() {
    let iri = |new: &NewDataset| description(new, &agency(), None).unwrap().iri().to_owned();
    let later = NewDataset { description: swedish("Nu per timme"), ..cycles() };
    assert_eq!(iri(&cycles()), iri(&later));
    let other = NewDataset { title: swedish("Räknade bilar"), ..cycles() };
    assert_ne!(iri(&cycles()), iri(&other));
    let named = NewDataset { iri: Some("https://example.org/d".to_owned()), ..cycles() };
    assert_eq!(iri(&named), "https://example.org/d");
}

#[test]
fn errors_name_the_invalid_field() {
    let some = |text: &str| Some(text.to_owned());
    let cases = [
        ("title", NewDataset { title: swedish(" "), ..cycles() }),
        ("description", NewDataset { description: Vec::new(), ..cycles() }),
        ("iri", NewDataset { iri: some("cyklar"), ..cycles() }),
        ("theme", NewDataset { theme: vec!["cyklar".to_owned()], ..cycles() }),
        ("licence", NewDataset { licence: some("fri"), ..cycles() }),
        ("contact_email", NewDataset { contact_email: some("gata@example"), ..cycles() }),
        ("contact_email", NewDataset { contact_email: some("g a@example.org"), ..cycles() }),
        ("landing_page", NewDataset { landing_page: some("javascript:alert(1)"), ..cycles() }),
        ("landing_page", NewDataset { landing_page: some("www.example.org"), ..cycles() }),
        (
            "distribution.access_url",
            NewDataset { distribution: vec![NewDistribution::default()], ..cycles() },
        ),
    ];
    for (field, new) in cases {
        let error = description(&new, &agency(), None).unwrap_err();
        assert_eq!(error.field(), Some(field), "{error}");
    }
}

#[test]
fn a_url_without_a_scheme_gets_https() {
    for (typed, meant) in [
        (" sjovik.example/cykel.csv ", "https://sjovik.example/cykel.csv"),
        ("sjovik.example:8080?a=b", "https://sjovik.example:8080?a=b"),
        ("http://sjovik.example/", "http://sjovik.example/"),
        ("javascript:alert(1.0)", "javascript:alert(1.0)"),
        ("mailto:data@sjovik.example", "mailto:data@sjovik.example"),
        ("data@sjovik.example", "data@sjovik.example"),
        ("i fjol.", "i fjol."),
        ("cykel", "cykel"),
    ] {
        assert_eq!(address_meant(typed), meant);
    }
}

#[test]
fn other_spellings_give_the_same_description() {
    let with = |licence: &str, theme: &str, url: &str| {
        let distribution = NewDistribution {
            access_url: url.to_owned(),
            download_url: Some(url.to_owned()),
            ..NewDistribution::default()
        };
        let new = NewDataset {
            licence: Some(licence.to_owned()),
            theme: vec![theme.to_owned()],
            distribution: vec![distribution],
            ..cycles()
        };
        description(&new, &agency(), None).unwrap()
    };
    let clean = with("CC-BY-4.0", "ENVI", "https://aby.example/bad%20å.csv?a=1,2");
    for (licence, theme) in
        [("CC BY 4.0", "Miljö"), ("creativecommons.org/licenses/by/4.0", "envi")]
    {
        assert_eq!(with(licence, theme, "https://aby.example/bad å.csv?a=1,2"), clean, "{licence}");
    }
}

#[test]
fn a_licence_keeps_its_iri_and_needs_its_version() {
    let deed = "https://creativecommons.org/licenses/by/4.0/deed.sv";
    assert_eq!(licence_iri(deed).unwrap(), deed);
    assert!(licence_iri("CC BY").unwrap_err().to_string().contains("add its version"));
    assert!(licence_iri("GPL-3.0").is_err());
}

#[test]
fn text_that_is_not_one_url_is_not_repaired() {
    for text in [
        "https://aby example/a",
        "https://aby.example/a https://aby.example/b",
        "https://aby.example/a\nb",
        "se aby.example",
    ] {
        assert_eq!(web_url(text), None, "{text}");
    }
}
