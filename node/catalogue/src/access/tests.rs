//! Tests of which links are held, for marks at each level and in each format.

use dela_protocol::dcat::Resource;
use dela_protocol::id::AgencyId;
use dela_protocol::record::RecordKind;
use serde_json::json;

use super::*;
use crate::import::{ImportOptions, read_keeping};
use crate::links::links;

const ISO: &str = include_str!("../../../../testnet/fuzz/corpus/iso/dataset.xml");

/// Returns the strictest verdict on the links of a file, and whether its import warns of a mark.
fn verdict(file: &str) -> (&'static str, bool) {
    let agency = AgencyId::from_bytes([1; 32]);
    let (read, annotations) =
        read_keeping(file.as_bytes(), &ImportOptions::default(), &agency, |it| it).unwrap();
    let (datasets, others): (Vec<_>, Vec<_>) =
        read.entries.into_iter().partition(|it| it.kind == RecordKind::Dataset);
    let marks = Marks::new(others.into_iter().map(|it| it.description));
    let held = marks.held_links(&datasets[0].description);
    let resource = Resource::of(&datasets[0].description);
    let links = links(&resource);
    assert!(!links.is_empty());
    let verdict = match strictest(links.iter().map(|link| held.get(&link.address).cloned())) {
        None => "open",
        Some(hold) if hold.is_explicit() => "closed",
        Some(_) => "review",
    };
    (verdict, annotations.notices().iter().any(|it| it.kind.rule == RULE_UNCLEAR))
}

/// Asserts the verdict, and that the import warns exactly when it is "review".
#[track_caller]
fn assert_verdict(file: &str, expected: &str) {
    let (found, has_warning) = verdict(file);
    assert_eq!(found, expected, "{file}");
    assert_eq!(has_warning, expected == "review", "{file}");
}

/// Returns the public dataset `:d`, with more statements. Its distribution `:csv` is a file under
/// the URL `:files`.
fn public_dataset_with(statements: &str) -> String {
    format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         @prefix eu: <http://publications.europa.eu/resource/authority/access-right/> .
         @prefix adms: <http://www.w3.org/ns/adms#> . @prefix : <https://aby.example/> .
         :d a dcat:Dataset ; dct:accessRights eu:PUBLIC ; dcat:distribution :csv .
         :csv dcat:downloadURL <https://aby.example/files/d.csv> . {statements} ."
    )
}

#[test]
fn the_mark_of_a_distribution_decides_whether_its_link_is_open() {
    let public = ":csv dct:accessRights eu:PUBLIC ; adms:status \"UnderDevelopment\"";
    let non_public = ":csv dct:accessRights eu:NON_PUBLIC";

    assert_verdict(&public_dataset_with(public), "open");
    assert_verdict(&public_dataset_with(non_public), "closed");
}

#[test]
fn a_non_public_catalogue_closes_only_its_own_datasets() {
    let catalogue = ":all a dcat:Catalog ; dct:accessRights eu:NON_PUBLIC";
    let with_this_dataset = format!("{catalogue} ; dcat:dataset :d");
    let with_another_dataset = format!("{catalogue} ; dcat:dataset :other");

    assert_verdict(&public_dataset_with(&with_this_dataset), "closed");
    assert_verdict(&public_dataset_with(&with_another_dataset), "open");
}

#[test]
fn a_non_public_parent_catalogue_closes_a_dataset_even_in_a_cycle() {
    let catalogues_that_contain_each_other = "
        :top a dcat:Catalog ; dcat:catalog :all ; dct:accessRights eu:NON_PUBLIC .
        :all a dcat:Catalog ; dcat:catalog :top ; dcat:dataset :d ; dct:accessRights eu:PUBLIC";

    assert_verdict(&public_dataset_with(catalogues_that_contain_each_other), "closed");
}

#[test]
fn a_non_public_series_closes_its_datasets() {
    let series = ":d dcat:inSeries :s . :s a dcat:DatasetSeries ; dct:accessRights eu:NON_PUBLIC";

    assert_verdict(&public_dataset_with(series), "closed");
}

#[test]
fn a_non_public_service_closes_only_the_links_that_go_through_it() {
    let service = ":api a dcat:DataService ; dct:accessRights eu:NON_PUBLIC";
    let gives_access = format!("{service} . :csv dcat:accessService :api");
    let hosts_the_file = format!("{service} ; dcat:servesDataset :d ; dcat:endpointURL :files");
    let is_elsewhere = format!("{service} ; dcat:servesDataset :d ; dcat:endpointURL :api");

    assert_verdict(&public_dataset_with(&gives_access), "closed");
    assert_verdict(&public_dataset_with(&hosts_the_file), "closed");
    assert_verdict(&public_dataset_with(&is_elsewhere), "open");
}

#[test]
fn a_restriction_in_free_text_needs_review() {
    for restriction in [
        ":d dct:accessRights \"Efter prövning\"",
        ":csv dct:accessRights [ dct:title \"Bara personal\" ]",
        ":csv dct:rights \"Omfattas av sekretess.\"",
        ":csv adms:status \"Spärrad\"",
    ] {
        assert_verdict(&public_dataset_with(restriction), "review");
    }
}

#[test]
fn a_mark_in_json_has_the_same_verdict_wherever_it_is() {
    let url = "https://aby.example/d.csv";
    for (field, value, expected) in [
        ("access_rights", json!("public"), "open"),
        ("access_rights", json!("Non-public"), "closed"),
        ("accessLevel", json!("restricted public"), "closed"),
        ("access_level", json!("Level 3"), "review"),
        ("confidential", json!(true), "closed"),
        ("confidential", json!(false), "open"),
        ("restricted", json!("{\"level\": \"public\"}"), "open"),
        ("restricted", json!({ "level": "same_organization" }), "review"),
        ("rights", json!("For internal use by the agency."), "review"),
    ] {
        let on_ckan_resource =
            json!([{ "id": "1", "name": "d", "resources": [{ "url": url, field: value }] }]);
        let on_ckan_dataset = json!([{
            "id": "1", "name": "d", "resources": [{ "url": url }],
            "extras": [{ "key": field, "value": value }],
        }]);
        let on_data_json_distribution = json!({ "dataset": [{
            "identifier": "1", "accessLevel": "public",
            "distribution": [{ "downloadURL": url, field: value }],
        }] });

        assert_verdict(&on_ckan_resource.to_string(), expected);
        assert_verdict(&on_ckan_dataset.to_string(), expected);
        assert_verdict(&on_data_json_distribution.to_string(), expected);
    }
}

/// Returns an ISO record that has INSPIRE's `noLimitations`, with one more constraint.
fn open_iso_record_with(constraint: &str) -> String {
    let end = "</gmd:resourceConstraints>";
    ISO.replace(end, &format!("<MD_LegalConstraints>{constraint}</MD_LegalConstraints>{end}"))
}

fn coded_constraint(element: &str, code: &str) -> String {
    format!("<{element}><C codeListValue='{code}'/></{element}>")
}

fn free_text_constraint(element: &str, content: &str) -> String {
    let code = coded_constraint(element, "otherRestrictions");
    format!("{code}<otherConstraints>{content}</otherConstraints>")
}

#[test]
fn a_coded_iso_constraint_is_not_overruled_by_an_open_one() {
    for (element, code, expected) in [
        ("classification", "unclassified", "open"),
        ("accessConstraints", "copyright", "open"),
        ("classification", "confidential", "closed"),
        ("accessConstraints", "restricted", "closed"),
        ("classification", "forOfficialUseOnly", "review"),
    ] {
        let record = open_iso_record_with(&coded_constraint(element, code));

        assert_verdict(&record, expected);
    }
}

#[test]
fn an_iso_constraint_in_free_text_is_not_overruled_by_an_open_one() {
    for (element, text, expected) in [
        ("accessConstraints", "<S>Inga begränsningar</S>", "open"),
        ("accessConstraints", "<S>Sekretess enligt 18 kap. 8 § OSL</S>", "closed"),
        ("accessConstraints", "<S>Lämnas ut efter ansökan</S>", "review"),
        ("useConstraints", "<S>Ange källan.</S>", "open"),
        ("useConstraints", "<S>Endast för internt bruk.</S>", "review"),
    ] {
        let record = open_iso_record_with(&free_text_constraint(element, text));

        assert_verdict(&record, expected);
    }
}

#[test]
fn an_iso_copyright_constraint_needs_review_unless_there_is_a_licence() {
    let copyright_link = "<Anchor href='https://a.example/atkomstrestriktioner.xml\
                          #ImmateriellaRattigheterUpphovsratt'>Upphovsrätt</Anchor>";
    let copyright = free_text_constraint("accessConstraints", copyright_link);
    let licence = "<useLimitation><S>CC BY 4.0</S></useLimitation>";

    assert_verdict(&open_iso_record_with(&copyright), "review");
    assert_verdict(&open_iso_record_with(&format!("{copyright}{licence}")), "open");
}
