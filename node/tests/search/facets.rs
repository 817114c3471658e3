//! Facet counts of search results.

use dela_node::search::{Document, Filters, Hits, Query, Term};
use dela_protocol::api::Facet;
use dela_protocol::dcat::{Agent, Distribution};
use dela_protocol::id::EntityId;

use super::{Library, document, document_id, text, titled, words_query};

fn dataset_with_facets(number: u8, theme: &str, licence: &str, formats: &[&str]) -> Document {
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

fn facet_counts<'a>(facets: &'a [Facet], name: &str) -> Vec<(&'a str, u64)> {
    let facet = facets.iter().find(|facet| facet.name == name).unwrap();
    facet.values.iter().map(|value| (value.value.as_str(), value.count)).collect()
}

/// Searches for the title that `dataset_with_facets` gives every dataset.
fn search_with_facets(library: &Library, filters: Filters) -> Hits {
    library.hits(&Query { facets: true, filters, ..words_query("mätdata") })
}

#[test]
fn facets_count_the_hits_that_another_value_would_give() {
    let cc0 = "https://creativecommons.org/publicdomain/zero/1.0/deed.sv";
    let cc_by = "http://creativecommons.org/licenses/by/4.0/";
    let library = Library::with_documents(&[
        dataset_with_facets(0, "ENVI", cc0, &["text/csv", "application/json"]),
        dataset_with_facets(1, "ENVI", cc_by, &["CSV"]),
        dataset_with_facets(2, "TRAN", cc0, &["text/csv"]),
        dataset_with_facets(3, "TRAN", cc_by, &["WMS"]),
    ]);
    let csv = Filters::default().with(Term::Format, ["CSV"]);

    let unfiltered = search_with_facets(&library, Filters::default());
    assert_eq!(facet_counts(&unfiltered.facets, "theme"), [("ENVI", 2), ("TRAN", 2)]);
    assert_eq!(facet_counts(&unfiltered.facets, "format"), [("CSV", 3), ("JSON", 1), ("WMS", 1)]);
    assert_eq!(facet_counts(&unfiltered.facets, "kind"), [("dataset", 4)]);
    assert_eq!(facet_counts(&unfiltered.facets, "agency").len(), 2, "even and odd numbers");

    // A filter narrows the counts of the other facets, but not those of its own.
    let in_csv = search_with_facets(&library, csv.clone());
    assert_eq!(in_csv.total, 3);
    assert_eq!(facet_counts(&in_csv.facets, "format"), [("CSV", 3), ("JSON", 1), ("WMS", 1)]);
    assert_eq!(facet_counts(&in_csv.facets, "theme"), [("ENVI", 2), ("TRAN", 1)]);

    let transport_in_csv = search_with_facets(&library, csv.with(Term::Theme, ["TRAN"]));
    assert_eq!(transport_in_csv.total, 1);
    assert_eq!(facet_counts(&transport_in_csv.facets, "theme"), [("ENVI", 2), ("TRAN", 1)]);
    assert_eq!(facet_counts(&transport_in_csv.facets, "format"), [("CSV", 1), ("WMS", 1)]);
    assert_eq!(facet_counts(&transport_in_csv.facets, "licence"), [("CC0-1.0", 1)]);
}

#[test]
fn a_facet_value_has_a_label() {
    let library = Library::with_documents(&[dataset_with_facets(0, "ENVI", "cc0", &["CSV"])]);

    let hits = search_with_facets(&library, Filters::default());

    let theme = hits.facets.iter().find(|facet| facet.name == "theme").unwrap();
    assert_eq!(theme.values[0].label, "Environment");
}

#[test]
fn a_hit_matches_any_value_of_each_filter() {
    let cc0 = "https://creativecommons.org/publicdomain/zero/1.0/deed.sv";
    let cc_by = "http://creativecommons.org/licenses/by/4.0/";
    let library = Library::with_documents(&[
        dataset_with_facets(0, "ENVI", cc0, &["CSV"]),
        dataset_with_facets(1, "ENVI", cc_by, &["CSV"]),
    ]);
    let either_licence = Filters::default().with(Term::Licence, ["CC0-1.0", "CC-BY-4.0"]);
    let csv_of_other_theme =
        Filters::default().with(Term::Format, ["CSV"]).with(Term::Theme, ["X"]);

    assert_eq!(search_with_facets(&library, either_licence).total, 2);
    assert_eq!(search_with_facets(&library, csv_of_other_theme).total, 0);
}

/// Returns a library with more combinations of formats than can be numbered. They include none,
/// all forty and a duplicate.
fn library_with_thousands_of_combinations_of_40_formats() -> Library {
    let codes = "http://publications.europa.eu/resource/authority/file-type";
    let formats: Vec<String> = (0..40).map(|number| format!("{codes}/QQ{number}")).collect();

    // Each bit is a format.
    let sets = [0, u64::MAX, 1].into_iter().chain(1..2_200);
    let documents = (0_u128..).zip(sets).map(|(number, set)| {
        let chosen = formats.iter().enumerate().filter(|(bit, _)| set >> bit & 1 == 1);
        let chosen: Vec<&str> = chosen.map(|(_, format)| format.as_str()).collect();
        let theme = if number % 3 == 0 { "ENVI" } else { "TRAN" };
        let id = EntityId::from_bytes(number.to_be_bytes());
        Document { id, ..dataset_with_facets(0, theme, "cc0", &chosen) }
    });
    Library::with_documents(&documents.collect::<Vec<_>>())
}

/// Hits are counted by their combination of facet values, up to a limit on combinations. A filter
/// finds its hits by another code path, so it serves as the oracle.
#[test]
fn facet_counts_equal_filter_counts_among_thousands_of_combinations() {
    let library = library_with_thousands_of_combinations_of_40_formats();

    let unfiltered = search_with_facets(&library, Filters::default());

    let format_counts = facet_counts(&unfiltered.facets, "format");
    assert_eq!(format_counts.len(), 40);
    for &(format, format_count) in &format_counts {
        let by_format = Filters::default().with(Term::Format, [format]);
        assert_eq!(format_count, library.search.count(&by_format).unwrap(), "{format}");

        let narrowed = search_with_facets(&library, by_format.clone());
        assert_eq!(facet_counts(&narrowed.facets, "format"), format_counts, "{format}");
        assert_eq!(facet_counts(&narrowed.facets, "kind"), [("dataset", format_count)], "{format}");

        for (theme, theme_count) in facet_counts(&narrowed.facets, "theme") {
            let by_both = by_format.clone().with(Term::Theme, [theme]);
            assert_eq!(theme_count, library.search.count(&by_both).unwrap(), "{format} {theme}");
        }
    }
}

#[track_caller]
fn assert_theme_counts(library: &Library, filters: &Filters, expected: &[(&str, u64)]) {
    let hits = library.hits(&Query { facets: true, filters: filters.clone(), ..words_query("") });
    assert_eq!(facet_counts(&hits.facets, "theme"), expected);
}

/// Counts for the empty query are cached, and a writer deletes only documents that it knows may
/// exist.
#[test]
fn counts_follow_the_replacements_and_removals_of_a_later_writer() {
    let themed = |number, theme| dataset_with_facets(number, theme, "cc0", &["csv"]);
    let library =
        Library::with_documents(&[themed(0, "ENVI"), themed(1, "ENVI"), themed(2, "ENVI")]);
    let all = Filters::default();
    let agency_of_odd_numbers = themed(1, "ENVI").agency.to_string();
    let odd_numbers = Filters::default().with(Term::Agency, [agency_of_odd_numbers]);
    assert_theme_counts(&library, &all, &[("ENVI", 3)]);
    assert_theme_counts(&library, &odd_numbers, &[("ENVI", 1)]);

    let mut writer = library.search.writer().unwrap();
    writer.put(&themed(3, "AGRI")).unwrap();
    writer.commit(2).unwrap();
    assert_theme_counts(&library, &all, &[("ENVI", 3), ("AGRI", 1)]);

    writer.put(&themed(1, "TRAN")).unwrap();
    writer.put(&themed(1, "AGRI")).unwrap();
    writer.remove(&document_id(0));
    writer.commit(3).unwrap();
    assert_theme_counts(&library, &all, &[("AGRI", 2), ("ENVI", 1)]);
    assert_theme_counts(&library, &odd_numbers, &[("AGRI", 2)]);
}

#[test]
fn eu_vocabulary_codes_are_counted_in_any_spelling() {
    let authority = "http://publications.europa.eu/resource/authority";
    let mut air = titled(0, "Luft");
    air.resource.access_rights = vec![format!("{authority}/access-right/PUBLIC")];
    air.resource.accrual_periodicity = vec![format!("{authority}/frequency/MONTHLY")];
    air.resource.language = vec![format!("{authority}/language/SWE"), "en".to_owned()];
    let mut water = titled(1, "Vatten");
    water.resource.language = vec!["sv-SE".to_owned()];
    let library = Library::with_documents(&[air, water]);

    let hits = library.hits(&Query { facets: true, ..words_query("") });

    assert_eq!(facet_counts(&hits.facets, "access_rights"), [("PUBLIC", 1)]);
    assert_eq!(facet_counts(&hits.facets, "frequency"), [("MONTHLY", 1)]);
    assert_eq!(facet_counts(&hits.facets, "language"), [("SWE", 2), ("ENG", 1)]);
    assert_eq!(facet_counts(&hits.facets, "quality"), [("bad", 2)], "neither has quality marks");
}

#[test]
fn a_wms_distribution_counts_as_an_api() {
    let mut with_wms = titled(0, "Luft");
    with_wms.resource.distribution =
        vec![Distribution { format: vec!["WMS".to_owned()], ..Distribution::default() }];
    let library = Library::with_documents(&[with_wms, titled(1, "Vatten")]);
    let all = Query { facets: true, ..words_query("") };
    let only_apis = Query { filters: Filters::default().with(Term::Api, ["true"]), ..all.clone() };

    assert_eq!(facet_counts(&library.hits(&all).facets, "api"), [("true", 1)]);
    assert_eq!(library.titles(&only_apis), ["Luft"]);
}
