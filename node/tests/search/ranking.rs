//! Tests of how a question is ranked, where its hits end, and which of its words are corrected.

use dela_protocol::api::Sort;
use dela_search::{Document, Findings, Query};

use super::questions::question;
use super::{Library, all_pages, document, document_id, ids_of_pages};

/// Several datasets with the same title and description.
struct Copies<'a> {
    count: usize,
    title: &'a str,
    description: &'a str,
}

fn copies<'a>(count: usize, title: &'a str, description: &'a str) -> Copies<'a> {
    Copies { count, title, description }
}

/// Returns a library whose datasets are numbered in this order.
fn library_with(kinds: &[Copies<'_>]) -> Library {
    let each = kinds.iter().flat_map(|kind| std::iter::repeat_n(kind, kind.count));
    let documents =
        (0..).zip(each).map(|(number, kind)| document(number, kind.title, kind.description));
    Library::with_documents(&documents.collect::<Vec<_>>())
}

fn filler_words(count: usize) -> String {
    "ord ".repeat(count)
}

fn ask(library: &Library, words: &str) -> Findings {
    library.search.find(&question(words)).unwrap()
}

#[test]
fn a_rare_word_outranks_two_common_ones() {
    let library = library_with(&[
        copies(1, "Radon", "Halter i bostäder"),
        copies(60, "Prover", "Resultat av mätningar"),
        copies(20, "Annat", ""),
    ]);

    let titles = library.titles(&question("resultat av mätningar av radon"));

    assert_eq!(titles[0], "Radon");
}

#[test]
fn a_hit_with_all_words_comes_first_however_weak_it_is() {
    let long_with_both_words = format!("{} radon i skolor", filler_words(200));
    let library = library_with(&[
        copies(1, "Radon", "Radon"),
        copies(1, "Rapport", &long_with_both_words),
        copies(30, "Skolor", ""),
    ]);

    let query = question("radon skolor");

    assert_eq!(library.titles(&query)[..2], ["Rapport", "Radon"]);
    assert_eq!(library.hits(&query).with_all_words, 1);
}

#[test]
fn the_rarest_word_is_not_cut_off_by_hits_with_the_common_ones() {
    let weak_match_of_radon = format!("{} radon", filler_words(400));
    let library = library_with(&[
        copies(1, "Rapport", &weak_match_of_radon),
        copies(15, "Resultat av mätningar", "x"),
        copies(150, "Annat", "x"),
    ]);

    let titles = library.titles(&question("resultat mätningar radon"));

    assert_eq!(titles.last(), Some(&"Rapport"));
}

#[test]
fn hits_with_less_than_half_of_the_best_score_are_not_counted() {
    let library = library_with(&[
        copies(12, "Radon", "Halter"),
        copies(150, "Budget", "Statistik för kommunen"),
    ]);

    assert_eq!(library.hits(&question("statistik om radon")).total, 12);
    assert_eq!(library.hits(&question("statistik")).total, 150);
}

#[test]
fn the_ten_best_entries_are_hits_however_weak_they_are() {
    let ever_weaker: Vec<String> =
        (0..150).map(|length| format!("statistik {}", filler_words(length))).collect();
    let mut datasets: Vec<_> = ever_weaker.iter().map(|text| copies(1, "Budget", text)).collect();
    datasets.push(copies(3, "Radon", "Halter"));
    let library = library_with(&datasets);

    let titles = library.titles(&question("statistik om radon"));

    assert_eq!(titles, [vec!["Radon"; 3], vec!["Budget"; 7]].concat());
}

#[test]
fn a_strong_match_of_a_common_word_is_a_hit_beside_weak_ones_of_a_rare_word() {
    let weak_match_of_radon = format!("{} radon", filler_words(400));
    let library = library_with(&[
        copies(12, "Rapport", &weak_match_of_radon),
        copies(60, "Skolor", "x"),
        copies(150, "Annat", "x"),
    ]);

    for sort in [Sort::Relevance, Sort::Modified] {
        let hits = library.hits(&Query { sort, ..question("skolor radon") });
        assert_eq!(hits.total, 12 + 60, "{sort:?}");
    }
}

#[test]
fn common_words_that_are_too_weak_alone_are_a_hit_together() {
    let filler = filler_words(20);
    let library = library_with(&[
        copies(12, "Radon ord ord", &"radon ".repeat(20)),
        copies(5, "Resultat mätningar skolor", &filler),
        copies(60, "Resultat ord ord", &filler),
        copies(60, "Mätningar ord ord", &filler),
        copies(60, "Skolor ord ord", &filler),
    ]);

    let titles = library.titles(&question("resultat mätningar skolor radon"));

    assert_eq!(titles, [vec!["Radon ord ord"; 12], vec!["Resultat mätningar skolor"; 5]].concat());
}

#[test]
fn removed_entries_do_not_make_a_word_common_or_known() {
    let library = library_with(&[
        copies(40, "Radon", "Halter"),
        copies(3, "Buller", "x"),
        copies(20, "Annat", "x"),
    ]);
    let query = question("radon buller");
    assert_eq!(library.titles(&query)[0], "Buller", "the rarer word");

    // The datasets about radon have the numbers 0 to 39.
    let mut writer = library.search.writer().unwrap();
    for number in 1..40 {
        writer.remove(&document_id(number));
    }
    writer.commit(2).unwrap();
    assert_eq!(library.titles(&query), ["Radon", "Buller", "Buller", "Buller"]);

    writer.remove(&document_id(0));
    writer.commit(3).unwrap();
    assert_eq!(ask(&library, "radon buller").words.unmatched, ["radon"]);
    assert_eq!(ask(&library, "halter buller").words.unmatched, ["halter"]);
}

#[test]
fn the_pages_of_a_question_have_each_hit_once() {
    let library = library_with(&[
        copies(9, "Radon i skolor", ""),
        copies(25, "Radon", "Halter"),
        copies(25, "Skolor", "Adresser"),
        copies(40, "Annat", ""),
    ]);

    let whole = library.hits(&Query { limit: 1_000, ..question("radon skolor") });
    let pages = all_pages(&library.search, Query { limit: 4, ..question("radon skolor") });

    assert_eq!(whole.total, 9 + 25 + 25);
    assert_eq!(whole.with_all_words, 9);
    assert_eq!(ids_of_pages(&pages), whole.ids);
}

#[test]
fn a_distant_word_is_suggested_but_not_searched_for() {
    let library =
        library_with(&[copies(1, "Flyktingar", "Behörig personal"), copies(1, "Radon", "")]);

    for (typed, suggestion) in [("släktingar", "flyktingar"), ("obehörig", "behörig")] {
        let found = ask(&library, typed);

        assert_eq!(found.hits.total, 0, "{typed}");
        assert_eq!(found.hits.corrected, None, "{typed}");
        assert_eq!(found.words.suggested.as_deref(), Some(suggestion));
        assert_eq!(found.words.unmatched, [typed]);
    }
}

#[test]
fn an_unknown_word_is_reported_beside_the_hits_of_the_others() {
    let library =
        library_with(&[copies(1, "Flyktingar", "Behörig personal"), copies(1, "Radon", "")]);

    let found = ask(&library, "hur många zebror har radon");

    assert_eq!(found.hits.total, 1);
    assert_eq!(found.words.unmatched, ["zebror"]);
}

/// Returns a long word of a title with one slip: a swap, an extra, a wrong or a missing letter.
/// `seed` decides which.
fn long_word_with_one_slip(title: &str, seed: usize) -> Option<String> {
    let words = title.split(|letter: char| !letter.is_alphabetic());
    let long: Vec<&str> = words.filter(|word| word.chars().count() >= 6).collect();
    let mut letters: Vec<char> =
        long.get(seed % long.len().max(1))?.to_lowercase().chars().collect();

    let at = seed * 7 % (letters.len() - 1);
    let other = b"aeinrstk".map(char::from)[seed / 4 % 8];
    match seed % 4 {
        0 => letters.swap(at, at + 1),
        1 => letters.insert(at, other),
        2 => letters[at] = other,
        _ => letters = [&letters[..at], &letters[at + 1..]].concat(),
    }
    Some(String::from_iter(letters))
}

fn titles_of_the_relevance_test(count: usize) -> Vec<&'static str> {
    let lines = include_str!("../../../testnet/questions/datasets.tsv").lines().skip(1);
    lines.filter_map(|line| line.split('\t').nth(1)).take(count).collect()
}

#[test]
fn nine_in_ten_single_slips_find_their_dataset() {
    let titles = titles_of_the_relevance_test(250);
    let datasets: Vec<Document> =
        (0..=u8::MAX).zip(&titles).map(|(number, title)| document(number, title, "")).collect();
    let library = Library::with_documents(&datasets);
    let slips: Vec<_> = (0..titles.len())
        .filter_map(|index| {
            Some((long_word_with_one_slip(titles[index], index)?, datasets[index].id))
        })
        .take(200)
        .collect();
    assert_eq!(slips.len(), 200);

    let mut lost = Vec::new();
    for (misspelt, dataset) in slips {
        let hits = library.hits(&Query { limit: 1_000, ..question(&misspelt) });
        if !hits.ids.contains(&dataset) {
            lost.push(misspelt);
        }
    }

    assert!(lost.len() <= 20, "{lost:?}");
}

#[test]
fn a_question_of_more_than_32_words_is_searched_by_its_rarest_ones() {
    let common_words: Vec<String> = (0..50).map(|number| format!("vanlig{number}x")).collect();
    let common_text = common_words.join(" ");
    let library = library_with(&[copies(1, "Radon", ""), copies(100, "Annat", &common_text)]);

    let titles = library.titles(&question(&format!("{common_text} och radon")));

    assert_eq!(titles[0], "Radon");
}

#[test]
fn the_base_form_of_a_word_outranks_its_synonyms() {
    let library = library_with(&[
        copies(1, "Badplatser för sjöar", ""),
        copies(1, "Badvattenprover för sjöar", ""),
        copies(9, "Annat", ""),
    ]);

    // "Badvattnet" is the definite form of "badvatten", and "badplatser" is a synonym.
    let titles = library.titles(&question("hur är badvattnet"));

    assert_eq!(titles[0], "Badvattenprover för sjöar");
}
