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

fn valid_form() -> NewDataset {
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

fn compose_without_publisher(form: &NewDataset) -> Description {
    description(form, &agency(), None).unwrap()
}

#[test]
fn typed_values_become_properties_of_the_dataset() {
    let form = NewDataset {
        title: swedish("Räknade cyklar"),
        theme: vec!["tran".to_owned()],
        licence: Some("cc0-1.0".to_owned()),
        contact_email: Some("gata@example.org".to_owned()),
        ..valid_form()
    };

    let dataset = Resource::of(&description(&form, &agency(), Some(&publisher())).unwrap());

    assert!(dataset.iri.starts_with(&format!("urn:dela:{}:", agency())));
    assert_eq!(dataset.title, swedish("Räknade cyklar"));
    assert_eq!(dataset.theme, ["http://publications.europa.eu/resource/authority/data-theme/TRAN"]);
    assert_eq!(dataset.contact_point[0].email, ["gata@example.org"]);
    let csv_file = &dataset.distribution[0];
    assert_eq!(csv_file.format, ["text/csv"]);
    assert_eq!(csv_file.license, ["http://creativecommons.org/publicdomain/zero/1.0/"]);
}

#[test]
fn a_valid_form_becomes_a_dataset_without_errors() {
    let dataset = description(&valid_form(), &agency(), Some(&publisher())).unwrap();

    let findings =
        check::description(RecordKind::Dataset, &dataset, check::CheckOptions::default());

    assert!(findings.iter().all(|finding| finding.severity == Severity::Warning), "{findings:#?}");
}

#[test]
fn the_title_decides_the_iri() {
    let new_description = NewDataset { description: swedish("Nu per timme"), ..valid_form() };
    let new_title = NewDataset { title: swedish("Räknade bilar"), ..valid_form() };

    let original = compose_without_publisher(&valid_form());

    assert_eq!(compose_without_publisher(&new_description).iri(), original.iri());
    assert_ne!(compose_without_publisher(&new_title).iri(), original.iri());
}

#[test]
fn a_typed_iri_is_used() {
    let form = NewDataset { iri: Some("https://example.org/d".to_owned()), ..valid_form() };

    assert_eq!(compose_without_publisher(&form).iri(), "https://example.org/d");
}

#[test]
fn errors_name_the_invalid_field() {
    let some = |text: &str| Some(text.to_owned());
    let cases = [
        ("title", NewDataset { title: swedish(" "), ..valid_form() }),
        ("description", NewDataset { description: Vec::new(), ..valid_form() }),
        ("iri", NewDataset { iri: some("cyklar"), ..valid_form() }),
        ("theme", NewDataset { theme: vec!["cyklar".to_owned()], ..valid_form() }),
        ("licence", NewDataset { licence: some("fri"), ..valid_form() }),
        ("contact_email", NewDataset { contact_email: some("gata@example"), ..valid_form() }),
        ("contact_email", NewDataset { contact_email: some("g a@example.org"), ..valid_form() }),
        ("landing_page", NewDataset { landing_page: some("javascript:alert(1)"), ..valid_form() }),
        ("landing_page", NewDataset { landing_page: some("www.example.org"), ..valid_form() }),
        (
            "distribution.access_url",
            NewDataset { distribution: vec![NewDistribution::default()], ..valid_form() },
        ),
    ];
    for (field, new) in cases {
        let error = description(&new, &agency(), None).unwrap_err();
        assert_eq!(error.field(), Some(field), "{error}");
    }
}

#[test]
fn a_url_without_a_scheme_gets_https() {
    for (typed, expected) in [
        (" sjovik.example/cykel.csv ", "https://sjovik.example/cykel.csv"),
        ("sjovik.example:8080?a=b", "https://sjovik.example:8080?a=b"),
        ("http://sjovik.example/", "http://sjovik.example/"),
        ("javascript:alert(1.0)", "javascript:alert(1.0)"),
        ("mailto:data@sjovik.example", "mailto:data@sjovik.example"),
        ("data@sjovik.example", "data@sjovik.example"),
        ("i fjol.", "i fjol."),
        ("cykel", "cykel"),
    ] {
        assert_eq!(address_meant(typed), expected);
    }
}

fn form_with(licence: &str, theme: &str, url: &str) -> NewDataset {
    let distribution = NewDistribution {
        access_url: url.to_owned(),
        download_url: Some(url.to_owned()),
        ..NewDistribution::default()
    };
    NewDataset {
        licence: Some(licence.to_owned()),
        theme: vec![theme.to_owned()],
        distribution: vec![distribution],
        ..valid_form()
    }
}

#[test]
fn other_spellings_give_the_same_description() {
    let canonical = form_with("CC-BY-4.0", "ENVI", "https://aby.example/bad%20å.csv?a=1,2");
    let url_with_space = "https://aby.example/bad å.csv?a=1,2";
    let with_labels = form_with("CC BY 4.0", "Miljö", url_with_space);
    let with_link = form_with("creativecommons.org/licenses/by/4.0", "envi", url_with_space);

    let expected = compose_without_publisher(&canonical);

    assert_eq!(compose_without_publisher(&with_labels), expected);
    assert_eq!(compose_without_publisher(&with_link), expected);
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
