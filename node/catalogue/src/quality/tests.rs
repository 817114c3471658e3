//! Tests of the quality score, against the method's own totals and descriptions with known points.

use dela_protocol::id::AgencyId;

use super::*;
use crate::import::{ImportOptions, read};
use crate::rdf::Format;

fn marks_of(turtle: &str) -> Marks {
    let text = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         @prefix dcatap: <http://data.europa.eu/r5r/> . <urn:d> a dcat:Dataset . {turtle}"
    );
    let options = ImportOptions { format: Some(Format::Turtle.into()), ..ImportOptions::default() };
    let agency = AgencyId::of_inception(b"a fictional agency");
    let imported = read(text.as_bytes(), &options, &agency).unwrap();
    let description = &imported.entries.first().unwrap().description;
    Marks::of(description, &Resource::of(description))
}

fn sum_of_points(includes: impl Fn(&Indicator) -> bool) -> u32 {
    INDICATORS
        .iter()
        .filter(|indicator| includes(indicator))
        .map(|indicator| indicator.points)
        .sum()
}

#[test]
fn dimensions_have_the_points_of_the_method() {
    let points_of = |dimension| sum_of_points(|indicator| indicator.dimension == dimension);

    assert_eq!(Dimension::ALL.map(points_of), [100, 100, 110, 75, 20]);
    assert_eq!(sum_of_points(|_| true), POINTS_MAX);
}

#[test]
fn unchecked_indicators_are_worth_80_points() {
    assert_eq!(sum_of_points(|indicator| !indicator.checked), 80);
}

#[test]
fn ratings_change_at_the_boundaries_of_the_method() {
    for (points, rating) in [
        (120, "bad"),
        (121, "sufficient"),
        (220, "sufficient"),
        (221, "good"),
        (350, "good"),
        (351, "excellent"),
        (405, "excellent"),
    ] {
        assert_eq!(Rating::of(points).name(), rating, "{points}");
    }
}

#[test]
fn a_bare_description_scores_only_the_indicators_it_meets() {
    let keyword_points = 30;
    let theme_points = 30;

    let score = marks_of("<urn:d> dcat:keyword \"luft\" ; dcat:theme <urn:t> .").score();

    assert_eq!(score.points, keyword_points + theme_points);
    assert_eq!(score.unchecked, 0);
    assert_eq!(score.rating(), Rating::Bad);
}

#[test]
fn a_compliant_description_with_an_open_csv_file_scores_for_each_indicator() {
    let marks = marks_of(
        "<urn:d> dct:title \"A\"@sv ; dct:description \"B\"@sv ; dct:issued \"2026\" ;
           dct:publisher <urn:p> ; dcat:distribution <urn:x> .
         <urn:x> a dcat:Distribution ; dcat:accessURL <https://data.example/> ;
           dct:format <http://publications.europa.eu/resource/authority/file-type/CSV> ;
           dcat:mediaType <https://www.iana.org/assignments/media-types/text/csv> ;
           dct:license <http://creativecommons.org/publicdomain/zero/1.0/> .",
    );

    let compliance = 30;
    let publisher = 10;
    let issued = 5;
    let format = 20 + 10 + 10 + 20 + 20;
    let licence = 20 + 10;
    assert_eq!(marks.score().points, compliance + publisher + issued + format + licence);
    assert_eq!(marks.score().unchecked, 50, "the access URL is not requested");
    assert!(marks.has(Marks::OPEN_LICENCE));
    assert!(!marks.has(Marks::HIGH_VALUE));
}

/// An indicator whose name is misspelt where it is evaluated would never be met.
#[test]
fn a_description_can_meet_every_indicator() {
    let complete = "<urn:d> dct:title \"A\"@sv ; dct:description \"B\"@sv ; dct:issued \"2026\" ;
           dct:modified \"2026\" ; dcat:keyword \"luft\"@sv ; dcat:theme <urn:t> ;
           dct:spatial <urn:s> ; dct:temporal <urn:e> ; dct:publisher <urn:p> ;
           dcat:contactPoint <urn:c> ; dcat:distribution <urn:x> ;
           dct:accessRights <http://publications.europa.eu/resource/authority/access-right/PUBLIC> .
         <urn:x> dcat:accessURL <https://data.example/> ; dcat:byteSize 5 ;
           dcat:downloadURL <https://data.example/a.csv> ; dct:rights <urn:r> ;
           dct:format <http://publications.europa.eu/resource/authority/file-type/CSV> ;
           dcat:mediaType <https://www.iana.org/assignments/media-types/text/csv> ;
           dct:license <http://creativecommons.org/publicdomain/zero/1.0/> .";

    let score = marks_of(complete).score();

    for (indicator, outcome) in score.outcomes() {
        assert_ne!(outcome, Outcome::Missed, "{}", indicator.name);
    }
    assert_eq!(score.points, 325);
    assert_eq!(score.unchecked, 80);
}

fn is_machine_readable(indicator_bits: u64) -> bool {
    indicator_bits >> Indicator::bit("machine_readable").unwrap() & 1 == 1
}

#[test]
fn a_dataset_meets_an_indicator_if_one_of_its_distributions_does() {
    let marks = marks_of(
        "<urn:d> dcat:distribution <urn:x>, <urn:y> .
         <urn:x> dct:format \"PDF\" .
         <urn:y> dct:format \"text/csv\" ; dcat:downloadURL <https://data.example/a.csv> .",
    );

    let readable = marks.distributions.iter().filter(|bits| is_machine_readable(**bits));
    assert_eq!(readable.count(), 1);
    assert_eq!(marks.distributions.len(), 2);
    assert!(is_machine_readable(marks.dataset));
}

#[test]
fn high_value_datasets_get_their_own_marks() {
    let law = "dcatap:applicableLegislation <http://data.europa.eu/eli/reg_impl/2023/138/oj>";
    let without_download = format!(
        "<urn:d> {law} ; dcatap:hvdCategory <http://data.europa.eu/bna/c_e1da4e07> ;
           dcat:distribution <urn:x> .
         <urn:x> {law} ; dct:license <https://creativecommons.org/licenses/by/4.0/deed.sv> ."
    );

    let marks = marks_of(&without_download);

    assert!(marks.has(Marks::HIGH_VALUE));
    assert!(marks.has(Marks::HIGH_VALUE_CATEGORY));
    assert!(marks.has(Marks::HIGH_VALUE_DISTRIBUTION));
    assert!(marks.has(Marks::HIGH_VALUE_LICENCE));
    assert!(!marks.has(Marks::HIGH_VALUE_DOWNLOAD));
}
