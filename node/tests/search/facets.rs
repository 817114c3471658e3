//! Facet counts of search results.

use dela_node::search::{Document, Filters, Query, Term};
use dela_protocol::api::Facet;
use dela_protocol::dcat::{Agent, Distribution};
use dela_protocol::id::EntityId;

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
fn facets_count_the_hits_that_another_value_would_give() {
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
    // `document` gives even and odd numbers to two agencies.
    assert_eq!(counts(&hits.facets, "agency").len(), 2);
    let theme = hits.facets.iter().find(|facet| facet.name == "theme").unwrap();
    assert_eq!(theme.values[0].label, "Environment");

    // A filter narrows the counts of the other facets, but not those of its own.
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

/// Hits are counted by their combination of facet values, up to a limit on combinations. A filter
/// finds its hits by another code path, so it serves as the oracle.
#[test]
fn counts_hold_where_no_two_datasets_have_the_same_formats() {
    let codes = "http://publications.europa.eu/resource/authority/file-type";
    let formats: Vec<String> = (0..40).map(|number| format!("{codes}/QQ{number}")).collect();

    // Each bit is a format. The sets include none, all forty, a duplicate, and more combinations
    // than can be numbered.
    let sets = [0, u64::MAX, 1].into_iter().chain(1..2_200);
    let documents = (0_u128..).zip(sets).map(|(number, set)| {
        let its = formats.iter().enumerate().filter(|(bit, _)| set >> bit & 1 == 1);
        let its: Vec<&str> = its.map(|(_, format)| format.as_str()).collect();
        let theme = if number % 3 == 0 { "ENVI" } else { "TRAN" };
        let id = EntityId::from_bytes(number.to_be_bytes());
        Document { id, ..with_facets(0, theme, "cc0", &its) }
    });
    let library = Library::of(&documents.collect::<Vec<_>>());

    let facets =
        |filters| library.hits(&Query { facets: true, filters, ..words_query("mätdata") }).facets;
    let all = facets(Filters::default());
    assert_eq!(counts(&all, "format").len(), formats.len());
    for (format, count) in counts(&all, "format") {
        let of_it = Filters::default().with(Term::Format, [format]);
        assert_eq!(count, library.search.count(&of_it).unwrap(), "{format}");
        let narrowed = facets(of_it.clone());
        assert_eq!(counts(&narrowed, "format"), counts(&all, "format"), "{format}");
        assert_eq!(counts(&narrowed, "kind"), [("dataset", count)], "{format}");
        for (theme, count) in counts(&narrowed, "theme") {
            let of_both = of_it.clone().with(Term::Theme, [theme]);
            assert_eq!(count, library.search.count(&of_both).unwrap(), "{format} {theme}");
        }
    }
}

/// Counts for the empty query are cached, and a writer deletes only documents that it knows may
/// exist.
#[test]
fn counts_follow_the_replacements_and_removals_of_a_later_writer() {
    let of = |number, theme| with_facets(number, theme, "cc0", &["csv"]);
    let library = Library::of(&[of(0, "ENVI"), of(1, "ENVI"), of(2, "ENVI")]);
    let expect = |filters: Filters, themes: &[(&str, u64)]| {
        let hits = library.hits(&Query { facets: true, filters, ..words_query("") });
        assert_eq!(counts(&hits.facets, "theme"), themes);
    };
    // This agency has the documents with odd numbers.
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
fn eu_vocabulary_codes_are_counted_in_any_spelling() {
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
    // A WMS distribution counts as an API.
    assert_eq!(counts(&hits.facets, "api"), [("true", 1)]);
    assert_eq!(counts(&hits.facets, "quality"), [("bad", 2)]);
    let by_api = Query { filters: Filters::default().with(Term::Api, ["true"]), ..all };
    assert_eq!(library.titles(&by_api), ["Luft"]);
}
