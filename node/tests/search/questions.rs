//! Tests of natural-language searches: cell values, places, compounds, and the count of full matches.

use dela_protocol::api::Sort;
use dela_protocol::dcat::Agent;
use dela_protocol::id::FileId;
use dela_search::{Condition, Document, FileValues, Matching, Query, Selection};

use super::{Library, document, text, words_query};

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

/// Returns a library with a dataset for each title and publisher, and its documents.
fn library(datasets: &[(&str, &str)]) -> (Library, Vec<Document>) {
    let all = (0..).zip(datasets).map(|(number, (title, by))| published(number, title, by));
    let all: Vec<Document> = all.collect();
    (Library::of(&all), all)
}

/// Returns a library in which the first dataset has a column with these values.
fn with_values(values: &[&str]) -> (Library, Vec<Document>) {
    let titles = ["Utbetalningar", "Biblioteken", "Nordiska invandrare", "Skolmatsedel"];
    let (library, all) = library(&titles.map(|title| (title, "Provverket")));
    // The first value is in one row, the second in two, and so on.
    let values: Vec<(String, u32)> = values.iter().map(|it| (*it).to_owned()).zip(1..).collect();
    let file = FileValues::new("a.csv", FileId::from_bytes([1; 32]), [(0, "Namn", &*values)]);
    library.search.values().insert(all[0].id, file);
    (library, all)
}

#[test]
fn a_value_is_found_alone_in_a_question_and_in_other_forms() {
    let (library, _) = with_values(&[
        "Skolmat Nord AB",
        "Nord Bygg AB",
        "Gråskär",
        "Sandudden",
        "Lillåns utlopp",
        "2584 Kiruna",
    ]);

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
        let (hits, values) = library.search.query_with_values(&question(words)).unwrap();
        assert_eq!(
            (library.titles[&hits.ids[0]].as_str(), hits.corrected),
            ("Utbetalningar", None)
        );
        let found: Vec<_> = values.iter().map(|it| (&*it.column, &*it.value, it.rows)).collect();
        assert_eq!(found, [("Namn", value, rows)], "{words}");
    }

    assert_eq!(library.find("Sandudden utbetalningar"), ["Utbetalningar"], "with match=all");
    assert!(library.find("Sandudden biblioteken").is_empty());
}

#[test]
fn a_value_is_found_among_thousands_that_share_its_words() {
    let names: Vec<String> = (0..3_000).map(|n| format!("Firma {n} i Provby AB")).collect();
    let (library, _) = with_values(&names.iter().map(String::as_str).collect::<Vec<_>>());
    let (_, values) = library.search.query_with_values(&question("firma 2718 i provby")).unwrap();
    assert_eq!(values.iter().map(|it| &*it.value).collect::<Vec<_>>(), ["Firma 2718 i Provby AB"]);
}

#[test]
fn values_leave_ordinary_words_spelling_and_programs_alone() {
    let (library, all) = with_values(&["Bibliotek", "Ekebybadet", "Invandrare och skolor AB"]);
    assert_eq!(library.titles(&question("bibliotek")), ["Biblioteken", "Utbetalningar"]);
    assert_eq!(library.titles(&question("nordiska invandrare")), ["Nordiska invandrare"]);

    // A cell value is not used to correct a spelling.
    let misspelt = library.hits(&question("ekbybadet"));
    assert_eq!((misspelt.total, misspelt.corrected), (0, None));

    // The selections that serve CKAN clients do not search cell values.
    let condition = Condition::Words("Ekebybadet".to_owned());
    let ckan = Selection { condition, order: Vec::new(), offset: 0, limit: 1, counted: Vec::new() };
    assert_eq!(library.search.select(&ckan).unwrap().total, 0);

    assert_eq!(library.hits(&question("Ekebybadet")).total, 1);
    library.search.values().remove(all[0].id, "a.csv");
    assert_eq!(library.hits(&question("Ekebybadet")).total, 0);
}

#[test]
fn a_place_ranks_the_hits_on_the_topic() {
    let (library, _) = library(&[
        ("Badplatser i Havsviks kommun", "Havsviks kommun"),
        ("Badplatser och bryggor vid älven", "Umeå kommun"),
        ("Budget", "Umeå kommun"),
        ("Badplatser", "Strandby kommun"),
        ("Lekplatser inomhus", "Strandby kommun"),
    ]);
    for words in [
        "badplatser i Umeå",
        "Umeås badplatser",
        "badplatser umea kommun",
        // Umeå is in the county of Västerbotten.
        "var kan man bada i Västerbotten",
        "beaches in Umeå",
    ] {
        let found = library.titles(&question(words));
        assert_eq!(found.len(), 4, "{words}: {found:?}");
        // The three datasets on the topic come first, and the one with only the place comes last.
        assert_eq!([found[0], found[3]], ["Badplatser och bryggor vid älven", "Budget"], "{words}");
    }
    assert_eq!(library.titles(&question("bada i Havsvik"))[0], "Badplatser i Havsviks kommun");
    assert_eq!(library.titles(&question("Strandbys bad"))[0], "Badplatser");
}

#[test]
fn only_hits_with_the_words_themselves_count_as_having_all_words() {
    let (library, _) = library(&[
        ("Badplatser i Havsviks kommun", "Havsviks kommun"),
        ("Badplatser efter kommun", "Provverket"),
        ("Badvatten", "Umeå kommun"),
        ("Gamla bryggor, hopptorn, omklädningsrum och badplatser", "Umeå kommun"),
        ("Borttagna bänkar", "Umeå kommun"),
    ]);
    let asked = question("badplatser i Umeå");
    assert!(library.titles(&asked)[0].starts_with("Gamla bryggor"));
    for sort in [Sort::Relevance, Sort::Title] {
        let first = library.hits(&Query { sort, limit: 1, ..asked.clone() });
        let second = library.hits(&Query { sort, after: first.next.clone(), ..asked.clone() });
        assert!(first.total > 1 && second.total == first.total);
        assert_eq!([first.with_all_words, second.with_all_words], [1, 1]);
    }

    // These match only by a part of the question, a translation or a place.
    for words in ["badplatser i Luleå", "beaches", "hur många bor i Umeå"] {
        let hits = library.hits(&question(words));
        assert!(hits.total > 0 && hits.with_all_words == 0, "{words}: {hits:?}");
    }
}

#[test]
fn compounds_and_english_words_find_swedish_titles() {
    let titles = ["Leverantörsreskontra", "Dagvattenbrunnar", "Odlingslotter", "Lekplatser"];
    let (library, _) = library(&titles.map(|title| (title, "Provverket")));
    for (words, title) in [
        ("leverantörsfakturor", titles[0]),
        ("supplier invoices", titles[0]),
        ("gatubrunnar", titles[1]),
        ("odlingskö", titles[2]),
        ("where are the playgrounds", titles[3]),
    ] {
        assert_eq!(library.titles(&question(words)), [title], "{words}");
    }
}
