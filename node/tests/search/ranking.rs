//! Tests of how a question is ranked, where its hits end, and which of its words are corrected.

use dela_protocol::api::Sort;
use dela_search::{Document, Findings, Query};

use super::questions::question;
use super::{Library, document};

/// Returns a library with this many datasets of each title and description.
fn library(kinds: &[(usize, &str, &str)]) -> Library {
    let texts = kinds.iter().flat_map(|(count, title, text)| vec![(*title, *text); *count]);
    let all: Vec<Document> =
        (0..).zip(texts).map(|(number, (title, text))| document(number, title, text)).collect();
    Library::of(&all)
}

fn ask(library: &Library, words: &str) -> Findings {
    library.search.find(&question(words)).unwrap()
}

#[test]
fn a_rare_word_outranks_two_common_ones() {
    let library = library(&[
        (1, "Radon", "Halter i bostäder"),
        (60, "Prover", "Resultat av mätningar"),
        (20, "Annat", ""),
    ]);
    assert_eq!(library.titles(&question("resultat av mätningar av radon"))[0], "Radon");
}

#[test]
fn a_hit_with_all_words_comes_first_however_weak_it_is() {
    let long = format!("{} radon i skolor", "ord ".repeat(200));
    let library = library(&[(1, "Radon", "Radon"), (1, "Rapport", &long), (30, "Skolor", "")]);
    let query = question("radon skolor");
    assert_eq!(library.titles(&query)[..2], ["Rapport", "Radon"]);
    assert_eq!(library.hits(&query).with_all_words, 1);
}

#[test]
fn the_rarest_word_is_not_cut_off_by_hits_with_the_common_ones() {
    let long = format!("{} radon", "ord ".repeat(400));
    let library =
        library(&[(1, "Rapport", &long), (15, "Resultat av mätningar", "x"), (150, "Annat", "x")]);
    assert_eq!(library.titles(&question("resultat mätningar radon")).last(), Some(&"Rapport"));
}

#[test]
fn the_weak_tail_is_not_counted() {
    let library = library(&[(12, "Radon", "Halter"), (150, "Budget", "Statistik för kommunen")]);
    // A hit with less than half of the best score is in the weak tail.
    assert_eq!(library.hits(&question("statistik om radon")).total, 12);
    assert_eq!(library.hits(&question("statistik")).total, 150);
}

#[test]
fn entries_with_only_a_common_word_fill_the_first_page() {
    let texts: Vec<String> =
        (0..150).map(|words| format!("statistik {}", "ord ".repeat(words))).collect();
    let mut kinds: Vec<_> = texts.iter().map(|text| (1, "Budget", text.as_str())).collect();
    kinds.push((3, "Radon", "Halter"));
    // The ten best entries are hits however weak they are.
    let titles = [vec!["Radon"; 3], vec!["Budget"; 7]].concat();
    assert_eq!(library(&kinds).titles(&question("statistik om radon")), titles);
}

#[test]
fn a_strong_match_of_a_common_word_is_a_hit_beside_weak_ones_of_a_rare_word() {
    let long = format!("{} radon", "ord ".repeat(400));
    let library = library(&[(12, "Rapport", &long), (60, "Skolor", "x"), (150, "Annat", "x")]);
    for sort in [Sort::Relevance, Sort::Modified] {
        // Both the 12 reports and the 60 schools are hits.
        assert_eq!(library.hits(&Query { sort, ..question("skolor radon") }).total, 72, "{sort:?}");
    }
}

#[test]
fn common_words_that_are_too_weak_alone_are_a_hit_together() {
    let radon = "radon ".repeat(20);
    let other = "ord ".repeat(20);
    let library = library(&[
        (12, "Radon ord ord", &radon),
        (5, "Resultat mätningar skolor", &other),
        (60, "Resultat ord ord", &other),
        (60, "Mätningar ord ord", &other),
        (60, "Skolor ord ord", &other),
    ]);
    let titles = [vec!["Radon ord ord"; 12], vec!["Resultat mätningar skolor"; 5]].concat();
    assert_eq!(library.titles(&question("resultat mätningar skolor radon")), titles);
}

#[test]
fn removed_entries_do_not_make_a_word_common_or_known() {
    let library = library(&[(40, "Radon", "Halter"), (3, "Buller", "x"), (20, "Annat", "x")]);
    let query = question("radon buller");
    assert_eq!(library.titles(&query)[0], "Buller");

    // The datasets about radon have the numbers 0 to 39. All but the first are removed.
    let mut writer = library.search.writer().unwrap();
    for number in 1..40 {
        writer.remove(&document(number, "", "").id);
    }
    writer.commit(2).unwrap();
    assert_eq!(library.titles(&query), ["Radon", "Buller", "Buller", "Buller"]);

    writer.remove(&document(0, "", "").id);
    writer.commit(3).unwrap();
    assert_eq!(ask(&library, "radon buller").words.unmatched, ["radon"]);
    assert_eq!(ask(&library, "halter buller").words.unmatched, ["halter"]);
}

#[test]
fn the_pages_of_a_question_have_each_hit_once() {
    let library = library(&[
        (9, "Radon i skolor", ""),
        (25, "Radon", "Halter"),
        (25, "Skolor", "Adresser"),
        (40, "Annat", ""),
    ]);
    let whole = library.hits(&Query { limit: 1_000, ..question("radon skolor") });
    assert_eq!((whole.total, whole.with_all_words), (59, 9));

    let mut query = Query { limit: 4, ..question("radon skolor") };
    let mut paged = Vec::new();
    loop {
        let hits = library.hits(&query);
        paged.extend(hits.ids);
        query.after = hits.next;
        if query.after.is_none() {
            break;
        }
    }
    assert_eq!(paged, whole.ids);
}

#[test]
fn a_distant_word_is_suggested_but_not_searched_for() {
    let library = library(&[(1, "Flyktingar", "Behörig personal"), (1, "Radon", "")]);
    for (typed, near) in [("släktingar", "flyktingar"), ("obehörig", "behörig")] {
        let found = ask(&library, typed);
        assert_eq!((found.hits.total, found.hits.corrected), (0, None), "{typed}");
        assert_eq!(found.words.suggested.as_deref(), Some(near));
        assert_eq!(found.words.unmatched, [typed]);
    }
    let found = ask(&library, "hur många zebror har radon");
    assert_eq!((found.hits.total, found.words.unmatched), (1, vec!["zebror".to_owned()]));
}

#[test]
fn nine_in_ten_single_slips_find_their_dataset() {
    let lines = include_str!("../../../testnet/questions/datasets.tsv").lines().skip(1);
    let titles: Vec<&str> = lines.filter_map(|line| line.split('\t').nth(1)).take(250).collect();
    let all: Vec<Document> =
        (0..=u8::MAX).zip(&titles).map(|(number, title)| document(number, title, "")).collect();
    let library = Library::of(&all);

    // Each title gives one word with one slip: a swap, an extra, a wrong or a missing letter.
    let slips = all.iter().zip(&titles).enumerate().filter_map(|(number, (dataset, title))| {
        let words = title.split(|letter: char| !letter.is_alphabetic());
        let long: Vec<&str> = words.filter(|word| word.chars().count() >= 6).collect();
        let mut letters: Vec<char> =
            long.get(number % long.len().max(1))?.to_lowercase().chars().collect();
        let at = number * 7 % (letters.len() - 1);
        let other = b"aeinrstk".map(char::from)[number / 4 % 8];
        match number % 4 {
            0 => letters.swap(at, at + 1),
            1 => letters.insert(at, other),
            2 => letters[at] = other,
            _ => letters = [&letters[..at], &letters[at + 1..]].concat(),
        }
        Some((String::from_iter(letters), dataset.id))
    });
    let slips: Vec<_> = slips.take(200).collect();
    let lost = slips.iter().filter(|(slip, id)| {
        !library.hits(&Query { limit: 1_000, ..question(slip) }).ids.contains(id)
    });
    let lost: Vec<&String> = lost.map(|(slip, _)| slip).collect();
    assert!(slips.len() == 200 && lost.len() <= 20, "{} of {}: {lost:?}", lost.len(), slips.len());
}

#[test]
fn a_long_question_is_searched_by_its_rarest_words() {
    // The question has more than the 32 words that a query may have.
    let common: Vec<String> = (0..50).map(|number| format!("vanlig{number}x")).collect();
    let common = common.join(" ");
    let library = library(&[(1, "Radon", ""), (100, "Annat", &common)]);
    assert_eq!(library.titles(&question(&format!("{common} och radon")))[0], "Radon");
}

#[test]
fn the_base_form_of_a_word_outranks_its_synonyms() {
    let library = library(&[
        (1, "Badplatser för sjöar", ""),
        (1, "Badvattenprover för sjöar", ""),
        (9, "Annat", ""),
    ]);
    assert_eq!(library.titles(&question("hur är badvattnet"))[0], "Badvattenprover för sjöar");
}
