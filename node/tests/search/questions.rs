//! Tests of natural-language searches: cell values, places, compounds, and the count of full matches.

use dela_protocol::api::Sort;
use dela_protocol::dcat::Agent;
use dela_protocol::id::FileId;
use dela_search::{Condition, Document, FileValues, Matching, Query};

use super::{Library, count_matches, document, document_id, text, words_query};

/// Returns a query that also matches datasets with only some of its words.
pub(super) fn question(words: &str) -> Query {
    Query { matching: Matching::Most, ..words_query(words) }
}

fn published(number: u8, title: &str, publisher: &str) -> Document {
    let mut one = document(number, title, "Uppgifter");
    one.resource.publisher = vec![Agent { name: vec![text(publisher, None)], ..Agent::default() }];
    "Provmyndigheten".clone_into(&mut one.agency_name);
    one
}

/// Returns a library with a dataset for each title and publisher.
fn library_with_publishers(datasets: &[(&str, &str)]) -> Library {
    let documents = (0..).zip(datasets).map(|(number, (title, by))| published(number, title, by));
    Library::with_documents(&documents.collect::<Vec<_>>())
}

/// Returns a library in which the first dataset has a file `a.csv` with these values in its column
/// `Namn`, each with its number of rows.
fn library_with_values_in_first(titles: &[&str], values: &[(&str, u32)]) -> Library {
    let library =
        library_with_publishers(&Vec::from_iter(titles.iter().map(|title| (*title, "Provverket"))));
    let values = Vec::from_iter(values.iter().map(|(value, rows)| ((*value).to_owned(), *rows)));
    let file = FileValues::new("a.csv", FileId::from_bytes([1; 32]), [(0, "Namn", &*values)]);
    library.search.values().insert(document_id(0), file);
    library
}

const PAYMENTS_AND_THREE_OTHERS: &[&str] =
    &["Utbetalningar", "Biblioteken", "Nordiska invandrare", "Skolmatsedel"];

#[test]
fn a_value_is_found_alone_in_a_question_and_in_other_forms() {
    let values_with_row_counts = [
        ("Skolmat Nord AB", 1),
        ("Nord Bygg AB", 2),
        ("Gråskär", 3),
        ("Sandudden", 4),
        ("Lillåns utlopp", 5),
        ("2584 Kiruna", 6),
    ];
    let library = library_with_values_in_first(PAYMENTS_AND_THREE_OTHERS, &values_with_row_counts);

    for (words, value, rows) in [
        ("Skolmat Nord AB", "Skolmat Nord AB", 1),
        ("vad betalar vi till skolmat nord?", "Skolmat Nord AB", 1),
        ("kan man bada i Gråskär", "Gråskär", 3),
        ("graskar", "Gråskär", 3),
        ("Sanduddens", "Sandudden", 4),
        ("sandu", "Sandudden", 4),
        ("Lillån", "Lillåns utlopp", 5),
        ("utbetalningar i Kiruna", "2584 Kiruna", 6),
    ] {
        let (hits, matches) = library.search.query_with_values(&question(words)).unwrap();

        assert_eq!(library.titles[&hits.ids[0]], "Utbetalningar");
        assert_eq!(hits.corrected, None);
        let [found] = &matches[..] else { panic!("{words}: {matches:?}") };
        assert_eq!(found.column, "Namn");
        assert_eq!(found.value, value);
        assert_eq!(found.rows, rows);
    }
}

#[test]
fn a_value_counts_as_a_word_of_its_own_dataset_when_all_words_must_match() {
    let library =
        library_with_values_in_first(&["Utbetalningar", "Biblioteken"], &[("Sandudden", 4)]);

    assert_eq!(library.find_titles("Sandudden utbetalningar"), ["Utbetalningar"]);
    assert!(library.find_titles("Sandudden biblioteken").is_empty());
}

#[test]
fn a_value_is_found_among_thousands_that_share_its_words() {
    let names: Vec<String> = (0..3_000).map(|n| format!("Firma {n} i Provby AB")).collect();
    let with_row_counts: Vec<(&str, u32)> = names.iter().map(String::as_str).zip(1..).collect();
    let library = library_with_values_in_first(PAYMENTS_AND_THREE_OTHERS, &with_row_counts);

    let (_, matches) = library.search.query_with_values(&question("firma 2718 i provby")).unwrap();

    assert_eq!(matches.len(), 1);
    assert_eq!(matches[0].value, "Firma 2718 i Provby AB");
}

#[test]
fn a_title_outranks_a_value_with_the_same_words() {
    let library = library_with_values_in_first(
        &["Utbetalningar", "Biblioteken", "Nordiska invandrare", "Skolmatsedel"],
        &[("Bibliotek", 1), ("Ekebybadet", 2), ("Invandrare och skolor AB", 3)],
    );

    assert_eq!(library.titles(&question("bibliotek")), ["Biblioteken", "Utbetalningar"]);
    assert_eq!(library.titles(&question("nordiska invandrare")), ["Nordiska invandrare"]);
}

#[test]
fn a_value_serves_neither_spelling_corrections_nor_ckan_selections() {
    let library = library_with_values_in_first(PAYMENTS_AND_THREE_OTHERS, &[("Ekebybadet", 2)]);

    let misspelt = library.hits(&question("ekbybadet"));
    let selected = count_matches(&library.search, Condition::Words("Ekebybadet".to_owned()));

    assert_eq!(misspelt.total, 0);
    assert_eq!(misspelt.corrected, None);
    assert_eq!(selected, 0);
}

#[test]
fn the_values_of_a_removed_file_are_not_found() {
    let library = library_with_values_in_first(PAYMENTS_AND_THREE_OTHERS, &[("Ekebybadet", 2)]);
    assert_eq!(library.hits(&question("Ekebybadet")).total, 1);

    library.search.values().remove(document_id(0), "a.csv");

    assert_eq!(library.hits(&question("Ekebybadet")).total, 0);
}

#[test]
fn a_place_ranks_the_hits_on_the_topic() {
    let library = library_with_publishers(&[
        ("Badplatser i Havsviks kommun", "Havsviks kommun"),
        ("Badplatser och bryggor vid älven", "Umeå kommun"),
        ("Budget", "Umeå kommun"),
        ("Badplatser", "Strandby kommun"),
        ("Lekplatser inomhus", "Strandby kommun"),
    ]);

    for beaches_in_umea in [
        "badplatser i Umeå",
        "Umeås badplatser",
        "badplatser umea kommun",
        // Umeå is in the county of Västerbotten.
        "var kan man bada i Västerbotten",
        "beaches in Umeå",
    ] {
        let found = library.titles(&question(beaches_in_umea));
        assert_eq!(found.len(), 4, "{beaches_in_umea}: {found:?}");
        assert_eq!(found[0], "Badplatser och bryggor vid älven", "{beaches_in_umea}");
        // The dataset with only the place comes after the three on the topic.
        assert_eq!(found[3], "Budget", "{beaches_in_umea}");
    }

    assert_eq!(library.titles(&question("bada i Havsvik"))[0], "Badplatser i Havsviks kommun");
    assert_eq!(library.titles(&question("Strandbys bad"))[0], "Badplatser");
}

#[test]
fn only_hits_with_the_words_themselves_count_as_having_all_words() {
    let library = library_with_publishers(&[
        ("Badplatser i Havsviks kommun", "Havsviks kommun"),
        ("Badplatser efter kommun", "Provverket"),
        ("Badvatten", "Umeå kommun"),
        ("Gamla bryggor, hopptorn, omklädningsrum och badplatser", "Umeå kommun"),
        ("Borttagna bänkar", "Umeå kommun"),
    ]);
    let asked = question("badplatser i Umeå");
    assert!(library.titles(&asked)[0].starts_with("Gamla bryggor"));

    for sort in [Sort::Relevance, Sort::Title] {
        let first_page = library.hits(&Query { sort, limit: 1, ..asked.clone() });
        let second_page = library.hits(&Query { sort, after: first_page.next, ..asked.clone() });
        assert!(first_page.total > 1);
        assert_eq!(second_page.total, first_page.total);
        assert_eq!(first_page.with_all_words, 1);
        assert_eq!(second_page.with_all_words, 1);
    }

    // These match only by a part of the question, a translation or a place.
    for words in ["badplatser i Luleå", "beaches", "hur många bor i Umeå"] {
        let hits = library.hits(&question(words));
        assert!(hits.total > 0, "{words}");
        assert_eq!(hits.with_all_words, 0, "{words}");
    }
}

#[test]
fn compounds_and_english_words_find_swedish_titles() {
    let titles = ["Leverantörsreskontra", "Dagvattenbrunnar", "Odlingslotter", "Lekplatser"];
    let library = library_with_publishers(&titles.map(|title| (title, "Provverket")));
    let titles_for = |words| library.titles(&question(words));

    assert_eq!(titles_for("leverantörsfakturor"), ["Leverantörsreskontra"]);
    assert_eq!(titles_for("supplier invoices"), ["Leverantörsreskontra"]);
    assert_eq!(titles_for("gatubrunnar"), ["Dagvattenbrunnar"]);
    assert_eq!(titles_for("odlingskö"), ["Odlingslotter"]);
    assert_eq!(titles_for("where are the playgrounds"), ["Lekplatser"]);
}
