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

/// Asserts the verdict, and that the import warns exactly when it is "review". The `case` labels a
/// failure.
#[track_caller]
fn assert_verdict(file: &str, expected: &str, case: &str) {
    assert_eq!(verdict(file), (expected, expected == "review"), "{case}");
}

#[test]
fn the_strictest_mark_at_any_level_holds_a_link() {
    let closed = "dct:accessRights eu:NON_PUBLIC";
    let service = format!(":api a dcat:DataService ; {closed}");
    // Each case adds statements to a public dataset `:d` with the distribution `:csv`.
    for (more, expected) in [
        (":csv dct:accessRights eu:PUBLIC ; adms:status \"UnderDevelopment\"".to_owned(), "open"),
        (format!(":csv {closed}"), "closed"),
        (format!(":all a dcat:Catalog ; dcat:dataset :d ; {closed}"), "closed"),
        (format!(":all a dcat:Catalog ; dcat:dataset :other ; {closed}"), "open"),
        // The two catalogues contain each other.
        (
            format!(
                ":top a dcat:Catalog ; dcat:catalog :all ; {closed} . :all a dcat:Catalog ; \
                 dcat:catalog :top ; dcat:dataset :d ; dct:accessRights eu:PUBLIC"
            ),
            "closed",
        ),
        (format!(":d dcat:inSeries :s . :s a dcat:DatasetSeries ; {closed}"), "closed"),
        (format!("{service} . :csv dcat:accessService :api"), "closed"),
        // In this case the file's URL is under the closed service's endpoint, and in the next it is
        // not.
        (format!("{service} ; dcat:servesDataset :d ; dcat:endpointURL :files"), "closed"),
        (format!("{service} ; dcat:servesDataset :d ; dcat:endpointURL :api"), "open"),
        (":d dct:accessRights \"Efter prövning\"".to_owned(), "review"),
        (":csv dct:accessRights [ dct:title \"Bara personal\" ]".to_owned(), "review"),
        (":csv dct:rights \"Omfattas av sekretess.\"".to_owned(), "review"),
        (":csv adms:status \"Spärrad\"".to_owned(), "review"),
    ] {
        let file = format!(
            "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
             @prefix eu: <http://publications.europa.eu/resource/authority/access-right/> .
             @prefix adms: <http://www.w3.org/ns/adms#> . @prefix : <https://aby.example/> .
             :d a dcat:Dataset ; dct:accessRights eu:PUBLIC ; dcat:distribution :csv .
             :csv dcat:downloadURL <https://aby.example/files/d.csv> . {more} ."
        );
        assert_verdict(&file, expected, &more);
    }
}

#[test]
fn marks_in_ckan_and_data_json_count_on_datasets_and_resources() {
    let url = "https://aby.example/d.csv";
    for (name, value, expected) in [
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
        for file in [
            json!([{ "id": "1", "name": "d", "resources": [{ "url": url, name: value }] }]),
            json!([{ "id": "1", "name": "d", "resources": [{ "url": url }],
                     "extras": [{ "key": name, "value": value }] }]),
            json!({ "dataset": [{ "identifier": "1", "accessLevel": "public",
                    "distribution": [{ "downloadURL": url, name: value }] }] }),
        ] {
            assert_verdict(&file.to_string(), expected, &file.to_string());
        }
    }
}

#[test]
fn no_constraint_of_an_iso_record_is_overruled_by_an_open_one() {
    let code = |name: &str, code: &str| format!("<{name}><C codeListValue='{code}'/></{name}>");
    let other = |kind: &str, text: &str| {
        code(kind, "otherRestrictions") + &format!("<otherConstraints>{text}</otherConstraints>")
    };
    let access = |text: &str| other("accessConstraints", text);
    let copyright = "<Anchor href='https://a.example/atkomstrestriktioner.xml\
                     #ImmateriellaRattigheterUpphovsratt'>Upphovsrätt</Anchor>";
    let licence = "<useLimitation><S>CC BY 4.0</S></useLimitation>";
    for (constraint, expected) in [
        (code("classification", "unclassified"), "open"),
        (code("accessConstraints", "copyright"), "open"),
        (code("classification", "confidential"), "closed"),
        (code("accessConstraints", "restricted"), "closed"),
        (code("classification", "forOfficialUseOnly"), "review"),
        (access("<S>Inga begränsningar</S>"), "open"),
        (access("<S>Sekretess enligt 18 kap. 8 § OSL</S>"), "closed"),
        (access("<S>Lämnas ut efter ansökan</S>"), "review"),
        (access(copyright), "review"),
        (access(copyright) + licence, "open"),
        (other("useConstraints", "<S>Ange källan.</S>"), "open"),
        (other("useConstraints", "<S>Endast för internt bruk.</S>"), "review"),
    ] {
        // The record already has INSPIRE's `noLimitations`.
        let end = "</gmd:resourceConstraints>";
        let file = ISO
            .replace(end, &format!("<MD_LegalConstraints>{constraint}</MD_LegalConstraints>{end}"));
        assert_verdict(&file, expected, &constraint);
    }
}
