//! How hits divide.

use dela_node::search::{Document, Filters, Query, Term};
use dela_protocol::api::Facet;
use dela_protocol::dcat::{Agent, Distribution};

use super::{Library, document, text, words_query};

fn with_facets(number: u8, theme: &str, licence: &str, formats: &[&str]) -> Document {
    let mut document = document(number, "Mätdata", "värden");
    document.resource.theme =
        vec![format!("http://publications.europa.eu/resource/authority/data-theme/{theme}")];
    document.resource.distribution = formats
        .iter()
        .map(|format| Distribution {
            license: vec![licence.to_owned()],
            format: vec![(*format).to_owned()],
            ..Distribution::default()
        })
        .collect();
    document.resource.publisher =
        vec![Agent { name: vec![text("Ekeby kommun", None)], ..Agent::default() }];
    document
}

fn counts<'a>(facets: &'a [Facet], name: &str) -> Vec<(&'a str, u64)> {
    let facet = facets.iter().find(|facet| facet.name == name).unwrap();
    facet.values.iter().map(|value| (value.value.as_str(), value.count)).collect()
}

#[test]
fn facets_count_what_choosing_another_value_would_give() {
    let cc0 = "https://creativecommons.org/publicdomain/zero/1.0/deed.sv";
    let by = "http://creativecommons.org/licenses/by/4.0/";
    let library = Library::of(&[
        with_facets(0, "ENVI", cc0, &["text/csv", "application/json"]),
        with_facets(1, "ENVI", by, &["CSV"]),
        with_facets(2, "TRAN", cc0, &["text/csv"]),
        with_facets(3, "TRAN", by, &["WMS"]),
    ]);
    let all = Query { facets: true, ..words_query("mätdata") };
    let hits = library.hits(&all);
    assert_eq!(counts(&hits.facets, "theme"), [("ENVI", 2), ("TRAN", 2)]);
    assert_eq!(counts(&hits.facets, "format"), [("CSV", 3), ("JSON", 1), ("WMS", 1)]);
    assert_eq!(counts(&hits.facets, "kind"), [("dataset", 4)]);
    assert_eq!(counts(&hits.facets, "agency").len(), 2);
    let theme = hits.facets.iter().find(|facet| facet.name == "theme").unwrap();
    assert_eq!(theme.values[0].label, "Environment");

    let csv = Query { filters: Filters::default().with(Term::Format, ["CSV"]), ..all.clone() };
    let hits = library.hits(&csv);
    assert_eq!(hits.total, 3);
    assert_eq!(counts(&hits.facets, "format"), [("CSV", 3), ("JSON", 1), ("WMS", 1)]);
    assert_eq!(counts(&hits.facets, "theme"), [("ENVI", 2), ("TRAN", 1)]);

    let both = Query { filters: csv.filters.clone().with(Term::Theme, ["TRAN"]), ..csv.clone() };
    let hits = library.hits(&both);
    assert_eq!(hits.total, 1);
    assert_eq!(counts(&hits.facets, "theme"), [("ENVI", 2), ("TRAN", 1)]);
    assert_eq!(counts(&hits.facets, "format"), [("CSV", 1), ("WMS", 1)]);
    assert_eq!(counts(&hits.facets, "licence"), [("CC0-1.0", 1)]);

    let licences = Filters::default().with(Term::Licence, ["CC0-1.0", "CC-BY-4.0"]);
    let either = Query { filters: licences, ..all };
    assert_eq!(library.hits(&either).total, 4, "values of one filter are alternatives");
    let none = Query { filters: csv.filters.clone().with(Term::Theme, ["X"]), ..csv };
    assert_eq!(library.hits(&none).total, 0);
}

/// Counts without words are remembered, and a writer looks only for what it knows may be there.
#[test]
fn counts_follow_what_a_later_writer_replaces_and_removes() {
    let of = |number, theme| with_facets(number, theme, "cc0", &["csv"]);
    let library = Library::of(&[of(0, "ENVI"), of(1, "ENVI"), of(2, "ENVI")]);
    let expect = |filters: Filters, themes: &[(&str, u64)]| {
        let hits = library.hits(&Query { facets: true, filters, ..words_query("") });
        assert_eq!(counts(&hits.facets, "theme"), themes);
    };
    let of_one = || Filters::default().with(Term::Agency, [of(1, "ENVI").agency.to_string()]);
    expect(Filters::default(), &[("ENVI", 3)]);
    expect(of_one(), &[("ENVI", 1)]);
    let mut writer = library.search.writer().unwrap();
    writer.put(&of(3, "AGRI")).unwrap();
    writer.commit(2).unwrap();
    expect(Filters::default(), &[("ENVI", 3), ("AGRI", 1)]);
    writer.put(&of(1, "TRAN")).unwrap();
    writer.put(&of(1, "AGRI")).unwrap();
    writer.remove(&of(0, "ENVI").id);
    writer.commit(3).unwrap();
    expect(Filters::default(), &[("AGRI", 2), ("ENVI", 1)]);
    expect(of_one(), &[("AGRI", 2)]);
}

#[test]
fn what_is_said_in_codes_of_the_eu_is_counted_in_any_writing() {
    let authority = "http://publications.europa.eu/resource/authority";
    let mut one = document(0, "Luft", "x");
    one.resource.access_rights = vec![format!("{authority}/access-right/PUBLIC")];
    one.resource.accrual_periodicity = vec![format!("{authority}/frequency/MONTHLY")];
    one.resource.language = vec![format!("{authority}/language/SWE"), "en".to_owned()];
    one.resource.distribution =
        vec![Distribution { format: vec!["WMS".to_owned()], ..Distribution::default() }];
    let mut other = document(1, "Vatten", "x");
    other.resource.language = vec!["sv-SE".to_owned()];
    let library = Library::of(&[one, other]);
    let all = Query { facets: true, ..words_query("") };
    let hits = library.hits(&all);
    assert_eq!(counts(&hits.facets, "access_rights"), [("PUBLIC", 1)]);
    assert_eq!(counts(&hits.facets, "frequency"), [("MONTHLY", 1)]);
    assert_eq!(counts(&hits.facets, "language"), [("SWE", 2), ("ENG", 1)]);
    assert_eq!(counts(&hits.facets, "api"), [("true", 1)]);
    assert_eq!(counts(&hits.facets, "quality"), [("bad", 2)]);
    let by_api = Query { filters: Filters::default().with(Term::Api, ["true"]), ..all };
    assert_eq!(library.titles(&by_api), ["Luft"]);
}
