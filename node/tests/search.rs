//! Tests of the search index: matching, ranking, and staying up to date with the store.

use core::ops::Bound;
use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::time::{Duration, Instant};

use dela_catalogue::quality::Marks;
use dela_node::search::{
    Condition, Document, Filters, Hits, Key, Order, Query, Search, SearchError, Selection, Term,
};
use dela_protocol::api::{DatasetKind, Sort};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::time::Timestamp;
use tempfile::TempDir;

use crate::sample;

mod facets;
mod indexer;
mod questions;
mod ranking;

fn text(text: &str, language: Option<&str>) -> Text {
    Text { text: text.to_owned(), language: language.map(str::to_owned) }
}

/// Returns a dataset with a Swedish title and description.
fn document(number: u8, title: &str, description: &str) -> Document {
    // Even and odd numbers belong to two agencies, and a higher number is modified later.
    let agency = AgencyId::from_bytes([number % 2; 32]);
    let iri = format!("https://data.norrvik.example/d/{number}");
    Document {
        id: EntityId::of(&agency, &iri),
        agency,
        kind: DatasetKind::Dataset,
        resource: Resource {
            title: vec![text(title, Some("sv"))],
            description: vec![text(description, Some("sv"))],
            iri,
            ..Resource::default()
        },
        agency_name: "Norrviks kommun".to_owned(),
        modified: format!("2024-01-{:02}", u16::from(number) + 1),
        marks: Marks::default(),
        signed_at: Timestamp::from_millis(0),
        tables: Vec::new(),
        note: None,
    }
}

struct Library {
    _dir: TempDir,
    search: Search,
    titles: BTreeMap<EntityId, String>,
}

impl Library {
    fn with_documents(documents: &[Document]) -> Self {
        let dir = tempfile::tempdir().unwrap();
        let search = Search::open(dir.path()).unwrap();
        let mut writer = search.writer().unwrap();
        for document in documents {
            writer.put(document).unwrap();
        }
        // The argument is the position in the change log that the index has reached.
        writer.commit(1).unwrap();
        let titles = documents
            .iter()
            .map(|document| (document.id, document.resource.title_in(&["sv"]).unwrap().to_owned()));
        Self { _dir: dir, search, titles: titles.collect() }
    }

    /// Returns a library with a dataset for each title, the oldest first.
    fn with_titles(titles: &[&str]) -> Self {
        let documents = (0..).zip(titles).map(|(number, title)| titled(number, title));
        Self::with_documents(&documents.collect::<Vec<_>>())
    }

    fn correction_of(&self, typed: &str) -> Option<String> {
        self.hits(&words_query(typed)).corrected
    }

    fn hits(&self, query: &Query) -> Hits {
        self.search.query(query).unwrap()
    }

    fn titles(&self, query: &Query) -> Vec<&str> {
        self.hits(query).ids.iter().map(|id| self.titles[id].as_str()).collect()
    }

    fn find_titles(&self, words: &str) -> Vec<&str> {
        self.titles(&words_query(words))
    }
}

fn words_query(words: &str) -> Query {
    Query { words: words.to_owned(), limit: 20, ..Query::default() }
}

/// Returns a dataset whose description does not matter.
fn titled(number: u8, title: &str) -> Document {
    document(number, title, "x")
}

fn document_id(number: u8) -> EntityId {
    document(number, "", "").id
}

fn empty_index() -> (TempDir, Search) {
    let dir = tempfile::tempdir().unwrap();
    let search = Search::open(dir.path()).unwrap();
    (dir, search)
}

fn count_matches(search: &Search, condition: Condition) -> u64 {
    let selection =
        Selection { condition, order: Vec::new(), offset: 0, limit: 1, counted: Vec::new() };
    search.select(&selection).unwrap().total
}

/// Follows a query's cursor to the end, and returns every page.
fn all_pages(search: &Search, mut query: Query) -> Vec<Hits> {
    let mut pages = Vec::new();
    loop {
        let page = search.query(&query).unwrap();
        query.after.clone_from(&page.next);
        pages.push(page);
        if query.after.is_none() {
            return pages;
        }
    }
}

fn ids_of_pages(pages: &[Hits]) -> Vec<EntityId> {
    pages.iter().flat_map(|page| page.ids.clone()).collect()
}

#[test]
fn swedish_is_found_as_swedes_write_it() {
    let library = Library::with_documents(&[
        document(0, "Vägnät", "Alla vägar i kommunen"),
        document(1, "Förskolor", "Barnomsorg"),
        document(2, "Badplatser", "Vattenprover från sjöar och hav"),
        document(3, "Vagnar", "Spårvagnar i trafik"),
    ]);

    assert_eq!(library.find_titles("väg"), ["Vägnät"], "the beginning of a compound");
    assert_eq!(library.find_titles("vägar"), ["Vägnät"]);
    assert_eq!(library.find_titles("VÄGARNA"), ["Vägnät"], "capitals and the definite form");
    assert_eq!(library.find_titles("va\u{308}g"), ["Vägnät"], "a combining diaeresis");

    assert_eq!(library.find_titles("förskola"), ["Förskolor"], "the singular");
    assert_eq!(library.find_titles("forskola"), ["Förskolor"], "without dots");
    assert_eq!(library.find_titles("försk"), ["Förskolor"], "a prefix");

    assert_eq!(library.find_titles("vattenprov"), ["Badplatser"]);
    assert_eq!(library.find_titles("sjöar badplatser"), ["Badplatser"], "in any order");
    assert_eq!(library.find_titles("vatten och hav"), ["Badplatser"]);
    assert_eq!(library.find_titles("och"), ["Badplatser"], "nothing but a stop word");

    assert!(library.find_titles("badplatser vagnar").is_empty(), "all words must match");
    assert_eq!(library.find_titles("norrvik").len(), 4, "the name of every document's agency");
}

#[test]
fn a_phrase_does_not_reach_from_one_text_into_the_next() {
    let mut with_two_descriptions = document(0, "Bad", "rent vatten");
    with_two_descriptions.resource.description.push(text("varm luft", Some("sv")));
    let library = Library::with_documents(&[with_two_descriptions]);
    let phrase = |words: &str| Condition::Phrase { text: words.to_owned(), in_title: false };

    assert_eq!(count_matches(&library.search, phrase("rent vatten")), 1);
    assert_eq!(count_matches(&library.search, phrase("varm luft")), 1);
    assert_eq!(count_matches(&library.search, phrase("vatten varm")), 0);
}

#[test]
fn an_exact_match_ranks_above_a_similar_word() {
    // The similar word is in the newest dataset, so that recency cannot explain the order.
    let newest = Document { modified: "2026-01-01".to_owned(), ..document(0, "Mal", "Fjärilar") };
    let library = Library::with_documents(&[
        newest,
        document(1, "Mål", "Budgetmål"),
        document(2, "Annat", "Här nämns ett mål"),
        document(3, "Målning", "Färg"),
    ]);

    assert_eq!(library.find_titles("mål").first(), Some(&"Mål"));
    assert_eq!(library.find_titles("mål").last(), Some(&"Mal"));
    assert_eq!(library.find_titles("mal").first(), Some(&"Mal"));
}

#[test]
fn english_and_untagged_titles_are_stemmed_as_english() {
    let mut also_in_english = document(0, "Cykelvägar", "Karta");
    also_in_english.resource.title.push(text("Cities and bicycle paths", Some("en")));
    let mut without_language = document(1, "Städer", "Karta");
    without_language.resource.title = vec![text("Cities", None)];

    let library = Library::with_documents(&[also_in_english, without_language]);

    assert_eq!(library.find_titles("city").len(), 2);
    assert_eq!(library.find_titles("path"), ["Cykelvägar"]);
}

#[test]
fn an_exact_identifier_finds_its_dataset() {
    let air = document(0, "Luft", "a");
    let mut water = document(1, "Vatten", "b");
    water.resource.identifier = vec!["DNR 2024/17-B".to_owned(), "Lv-77".to_owned()];

    let library = Library::with_documents(&[air.clone(), water.clone()]);

    assert_eq!(library.find_titles(&water.resource.iri), ["Vatten"]);
    assert_eq!(library.find_titles(&air.id.to_string()), ["Luft"]);
    assert_eq!(library.find_titles("lv-77"), ["Vatten"]);
}

#[test]
fn query_syntax_of_other_search_engines_causes_no_error() {
    let library = Library::with_documents(&[document(0, "Luft: halter (2024)", "NO2 + PM10")]);
    let texts = [
        "\"",
        "luft AND",
        "title:luft",
        "(((",
        "luft~2",
        "*",
        "luft^",
        "[a TO b]",
        "-luft",
        "/a/",
        "\u{0}",
        "🦀",
        "''",
        "luft\\",
        "NOT",
        "ﬁ",
        "\u{10ffff}",
    ];

    for text in texts {
        library.search.query(&words_query(text)).unwrap();
    }

    assert_eq!(library.find_titles("luft: (halter)").len(), 1);
    assert_eq!(library.find_titles("").len(), 1, "no words: everything");
    assert_eq!(library.find_titles(" ?! ").len(), 1);
}

#[test]
fn a_query_beyond_its_limits_is_refused() {
    let (_dir, search) = empty_index();
    let error_of = |words: String| search.query(&words_query(&words)).unwrap_err();

    // A query has at most 8 KiB and 32 words.
    assert!(matches!(error_of("a".repeat(9_000)), SearchError::TooLong { .. }));
    assert!(matches!(error_of("ord ".repeat(40)), SearchError::TooManyWords));
    assert!(matches!(error_of("a-b-".repeat(40)), SearchError::TooManyWords));
}

#[test]
fn a_filter_with_more_than_200_values_is_refused() {
    let (_dir, search) = empty_index();
    let filters = Filters::default().with(Term::Theme, vec![String::new(); 500]);

    let error = search.query(&Query { filters, ..words_query("luft") }).unwrap_err();

    assert!(error.to_string().starts_with("a filter on theme"), "{error}");
}

#[test]
fn titles_sort_by_the_swedish_alphabet_and_dates_newest_first() {
    let oldest_first = ["Ölandsalvar", "Ängar", "Zoner", "Åar", "adresser", "Cyklar"];
    let newest_first = ["Cyklar", "adresser", "Åar", "Zoner", "Ängar", "Ölandsalvar"];
    let library = Library::with_titles(&oldest_first);
    let sorted_by = |sort| library.titles(&Query { sort, ..words_query("") });

    assert_eq!(
        sorted_by(Sort::Title),
        ["adresser", "Cyklar", "Zoner", "Åar", "Ängar", "Ölandsalvar"]
    );
    assert_eq!(sorted_by(Sort::Modified), newest_first);
    assert_eq!(sorted_by(Sort::Relevance), newest_first, "without words");
}

/// Returns an index of five segments, whose datasets have many equal titles and dates.
fn index_of_100_datasets_described_as(description: &str) -> (TempDir, Search) {
    let (dir, search) = empty_index();
    let mut writer = search.writer().unwrap();
    for batch in 0..5 {
        for number in 0..20 {
            let title = ["Luft", "Vatten", "Å"][usize::from(number % 3)];
            let mut dataset = document(number, title, description);
            dataset.id = EntityId::from_bytes([batch * 20 + number; 16]);
            dataset.modified = format!("20{:02}", number % 4);
            writer.put(&dataset).unwrap();
        }
        writer.commit(u64::from(batch)).unwrap();
    }
    (dir, search)
}

#[test]
fn pages_join_without_gap_or_repetition() {
    let (_dir, search) = index_of_100_datasets_described_as("prov");

    for (sort, words) in [
        (Sort::Relevance, "prov"),
        (Sort::Relevance, ""),
        (Sort::Modified, "prov"),
        (Sort::Title, ""),
    ] {
        let whole = search.query(&Query { sort, limit: 1_000, ..words_query(words) }).unwrap();
        let pages = all_pages(&search, Query { sort, limit: 7, ..words_query(words) });

        assert_eq!(whole.ids.len(), 100);
        assert_eq!(whole.total, 100);
        assert_eq!(whole.next, None);
        assert!(pages.iter().all(|page| page.total == 100), "the total is that of all pages");
        assert_eq!(ids_of_pages(&pages), whole.ids, "{sort:?} {words:?}");
    }
}

#[test]
fn a_cursor_is_valid_only_for_the_query_that_returned_it() {
    let library = Library::with_titles(&["Vatten prov"; 8]);
    let first_page = library.hits(&Query { limit: 7, ..words_query("prov") });
    let other_query = Query { after: first_page.next, ..words_query("vatten") };
    let garbage = Query { after: Some("../../etc".to_owned()), ..words_query("") };

    let error = library.search.query(&other_query).unwrap_err();

    assert!(error.to_string().contains("request the first page"), "{error}");
    assert!(matches!(library.search.query(&garbage), Err(SearchError::BadCursor)));
}

#[test]
fn a_limit_of_zero_returns_no_hits() {
    let library = Library::with_titles(&["Luft"]);

    assert_eq!(library.hits(&Query { limit: 0, ..words_query("") }).ids, []);
}

#[test]
fn a_word_is_found_at_the_end_of_a_compound_in_a_title_but_not_in_a_description() {
    let library = Library::with_documents(&[
        titled(0, "Luftkvaliteten i Norrvik"),
        titled(1, "Kvalitet på luft"),
        document(2, "Ståltråd", "tråkvalitet"),
    ]);

    let expected = ["Kvalitet på luft", "Luftkvaliteten i Norrvik"];
    assert_eq!(library.find_titles("kvalitet"), expected);
    assert_eq!(library.find_titles("luft kvaliteter"), expected);
}

#[test]
fn a_misspelt_word_is_corrected_to_the_nearest_indexed_one() {
    let library = library_of_luftkvalitet_and_vattenkvalitet();

    for typed in ["luftkvaltiet", "luftkvlitet", "Lufftkvalitet", "luftkvaltiet partiklar"] {
        let hits = library.hits(&words_query(typed));

        assert_eq!(hits.total, 1, "{typed}");
        let meant = hits.corrected.unwrap();
        assert!(meant.starts_with("luftkvalitet"), "{typed}: {meant}");
    }
}

fn library_of_luftkvalitet_and_vattenkvalitet() -> Library {
    Library::with_documents(&[
        document(0, "Luftkvalitet", "Halter av partiklar"),
        document(1, "Vattenkvalitet", "Halter av kväve"),
    ])
}

#[test]
fn only_a_single_slip_in_an_indexed_word_is_corrected() {
    let library = library_of_luftkvalitet_and_vattenkvalitet();

    assert_eq!(library.correction_of("luftkvalitet"), None, "correct");
    assert_eq!(library.correction_of("luftkvalitet kväve"), None, "both words are indexed");
    assert_eq!(library.correction_of("lufftkvalitett"), None, "two slips");
    for near_no_indexed_word in ["", "xyz", "2031", "qqqqqqqqqqqqqqq"] {
        assert_eq!(library.correction_of(near_no_indexed_word), None, "{near_no_indexed_word}");
    }
}

#[test]
fn too_many_or_too_long_words_are_not_corrected() {
    let library = library_of_luftkvalitet_and_vattenkvalitet();
    let too_many = "qqqqqq wwwwww zzzzzz xxxxxx luftkvaltiet";
    let too_long = format!("{}luftkvaltiet", "q".repeat(60));

    assert_eq!(library.correction_of(too_many), None);
    assert_eq!(library.correction_of(&too_long), None);
}

#[test]
fn later_pages_keep_the_correction_of_the_first() {
    // Both datasets have "Halter" in their descriptions.
    let library = library_of_luftkvalitet_and_vattenkvalitet();
    let misspelt = Query { limit: 1, ..words_query("hatler") };

    let first = library.hits(&misspelt);
    let second = library.hits(&Query { after: first.next, ..misspelt });

    assert_eq!(first.total, 2);
    assert_eq!(first.corrected.as_deref(), Some("halter"));
    assert_eq!(second.ids.len(), 1);
    assert_ne!(second.ids, first.ids);
}

#[test]
fn a_misspelt_prefix_of_a_compound_is_corrected() {
    let library = Library::with_titles(&[
        "Arbetslöshetsstatistik",
        "Arbetslöshetsersättning",
        "Arbetsmarknad",
    ]);

    for typed in ["arbetslshet", "arbetlöshet", "arbetslöhset", "arbetslshets"] {
        let hits = library.hits(&words_query(typed));

        let meant = hits.corrected.unwrap();
        assert!(meant.starts_with("arbetslöshet"), "{typed}: {meant}");
        assert_eq!(hits.total, 2, "{typed}: {meant}");
    }
}

#[test]
fn a_short_word_is_corrected_to_a_whole_word_but_not_to_a_prefix() {
    let library = Library::with_titles(&["Luftkvalitet", "Lufta"]);

    assert_eq!(library.correction_of("lutfa").as_deref(), Some("lufta"));
    assert_eq!(library.correction_of("lfutk"), None);
}

#[test]
fn a_dataset_is_replaced_and_removed() {
    let (_dir, search) = empty_index();
    let mut writer = search.writer().unwrap();
    let log_position = 5;

    writer.put(&titled(0, "Luft")).unwrap();
    writer.put(&titled(0, "Luftkvalitet")).unwrap();
    assert!(search.is_empty(), "nothing is found before it is committed");

    writer.commit(log_position).unwrap();
    assert_eq!(search.len(), 1);
    assert_eq!(writer.cursor(), log_position);

    writer.remove(&document_id(0));
    writer.commit(log_position + 1).unwrap();
    assert!(search.is_empty());
}

#[test]
fn an_index_has_one_writer_at_a_time() {
    let (_dir, search) = empty_index();
    let _first = search.writer().unwrap();

    assert!(matches!(search.writer(), Err(SearchError::InUse { .. })));
}

/// The state of an index on disk.
#[derive(Debug, PartialEq)]
struct StoredIndex {
    datasets: u64,
    log_position: u64,
}

fn write_index_with_one_dataset(path: &Path, log_position: u64) {
    let search = Search::open(path).unwrap();
    let mut writer = search.writer().unwrap();
    writer.put(&titled(0, "Luft")).unwrap();
    writer.commit(log_position).unwrap();
}

fn reopen_index(path: &Path) -> StoredIndex {
    let search = Search::open(path).unwrap();
    let writer = search.writer().unwrap();
    StoredIndex { datasets: search.len(), log_position: writer.cursor() }
}

fn damage_files_ending_in(folder: &Path, ending: &str) {
    let files = fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().path());
    let files: Vec<_> = files.filter(|file| file.to_string_lossy().ends_with(ending)).collect();
    assert!(!files.is_empty(), "no file {ending} any more");

    for file in files {
        let mut bytes = fs::read(&file).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 0x55;
        // JSON is still valid without its final newline, so cut one more byte.
        bytes.truncate(bytes.len() - 2);
        fs::write(&file, bytes).unwrap();
    }
}

#[test]
fn an_index_is_kept_until_its_version_differs() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("search");

    write_index_with_one_dataset(&path, 9);
    assert_eq!(reopen_index(&path), StoredIndex { datasets: 1, log_position: 9 });

    fs::write(path.join("version"), "0\n").unwrap();
    assert_eq!(reopen_index(&path), StoredIndex { datasets: 0, log_position: 0 });
}

#[test]
fn a_damaged_index_starts_again_from_empty() {
    let dir = tempfile::tempdir().unwrap();
    let path = dir.path().join("search");

    for ending in ["meta.json", ".idx", ".term", ".fast"] {
        write_index_with_one_dataset(&path, 9);
        damage_files_ending_in(&path, ending);

        assert_eq!(reopen_index(&path), StoredIndex { datasets: 0, log_position: 0 }, "{ending}");
    }
}

#[test]
fn a_folder_that_is_not_an_index_is_moved_aside() {
    let dir = tempfile::tempdir().unwrap();
    let pictures = dir.path().join("bilder");
    fs::create_dir(&pictures).unwrap();
    fs::write(pictures.join("sommar.jpg"), "x").unwrap();

    Search::open(&pictures).unwrap();

    assert!(dir.path().join("bilder.aside-1").join("sommar.jpg").exists());
}

/// Indexes fictional datasets and searches them. With `DELA_MEASURE=n`, it uses `n` datasets and
/// prints the times.
#[test]
fn thousands_of_datasets_are_searched_in_milliseconds() {
    let measured_count = std::env::var("DELA_MEASURE").ok().and_then(|count| count.parse().ok());
    let count = measured_count.unwrap_or(500);
    let documents: Vec<Document> = (0..count).map(fictional_document).collect();
    let (dir, search) = empty_index();

    let time_for_all = index_and_time(&search, &documents, count);
    assert_eq!(search.len(), count);
    let time_for_one = index_and_time(&search, &documents[..1], count + 1);
    if measured_count.is_some() {
        let bytes = folder_bytes(dir.path());
        println!("{count} in {time_for_all:?}, {bytes} bytes; one more in {time_for_one:?}");
    }

    for words in ["", "väg", "luftkvalitet norrvik", "statistik kommun energi", "sk"] {
        for facets in [false, true] {
            let query = Query { facets, ..words_query(words) };
            assert!(search.query(&query).unwrap().total > 0, "{words}");
            if measured_count.is_some() {
                print_query_times(&search, &query);
            }
        }
    }
}

fn fictional_document(number: u64) -> Document {
    let agency = AgencyId::from_bytes([9; 32]);
    let resource = Resource::of(&sample::dataset(number));
    Document {
        id: EntityId::of(&agency, &resource.iri),
        agency,
        modified: resource.modified.clone().unwrap_or_default(),
        resource,
        ..titled(0, "")
    }
}

fn index_and_time(search: &Search, documents: &[Document], log_position: u64) -> Duration {
    let mut writer = search.writer().unwrap();
    let begin = Instant::now();
    for document in documents {
        writer.put(document).unwrap();
    }
    writer.commit(log_position).unwrap();
    begin.elapsed()
}

fn folder_bytes(folder: &Path) -> u64 {
    fs::read_dir(folder).unwrap().map(|entry| entry.unwrap().metadata().unwrap().len()).sum()
}

fn print_query_times(search: &Search, query: &Query) {
    let mut times = [(); 50].map(|()| {
        let begin = Instant::now();
        search.query(query).unwrap();
        begin.elapsed()
    });
    times.sort();

    let Query { words, facets, .. } = query;
    let total = search.query(query).unwrap().total;
    let median = times[times.len() / 2];
    let worst = times[times.len() - 1];
    println!("{words:?} facets {facets}: {total} hits, {median:?}, worst {worst:?}");
}

#[test]
fn a_selection_has_any_order_and_any_offset_across_commits() {
    let signed_at_second = |second: u64, document| Document {
        signed_at: Timestamp::from_millis(second * 1_000),
        ..document
    };
    let documents = [
        signed_at_second(0, document(0, "Örter", "Natur")),
        signed_at_second(1, document(1, "alger", "Natur")),
        signed_at_second(2, document(2, "Tall", "Natur")),
        signed_at_second(0, document(3, "Ålar", "Natur")),
        signed_at_second(1, document(4, "Bin", "Natur")),
        signed_at_second(2, document(5, "ekar", "Natur")),
    ];

    let (_dir, search) = index_with_one_commit_each(&documents);

    assert_orders_by_id_and_signing_time(&search, documents.to_vec());
    assert_orders_by_title(&search, &documents, ["alger", "Bin", "ekar", "Tall", "Ålar", "Örter"]);
    assert_combines_conditions_on_six_titles(&search);
    assert_selects_by_signing_time(&search);
}

fn index_with_one_commit_each(documents: &[Document]) -> (TempDir, Search) {
    let (dir, search) = empty_index();
    let mut writer = search.writer().unwrap();
    for (log_position, document) in (1..).zip(documents) {
        writer.put(document).unwrap();
        writer.commit(log_position).unwrap();
    }
    (dir, search)
}

/// Returns every match, read in pages of four.
fn select_all(search: &Search, condition: &Condition, order: &[Order]) -> Vec<EntityId> {
    let mut all = Vec::new();
    loop {
        let selection = Selection {
            condition: condition.clone(),
            order: order.to_vec(),
            offset: all.len(),
            limit: 4,
            counted: Vec::new(),
        };
        let page = search.select(&selection).unwrap().ids;
        if page.is_empty() {
            return all;
        }
        all.extend(page);
    }
}

fn ascending_by(search: &Search, key: Key) -> Vec<EntityId> {
    select_all(search, &Condition::Everything, &[Order { key, descending: false }])
}

fn descending_by(search: &Search, key: Key) -> Vec<EntityId> {
    select_all(search, &Condition::Everything, &[Order { key, descending: true }])
}

fn selected_count(search: &Search, condition: &Condition) -> usize {
    select_all(search, condition, &[Order { key: Key::Id, descending: false }]).len()
}

fn assert_orders_by_id_and_signing_time(search: &Search, mut documents: Vec<Document>) {
    let ids = |documents: &[Document]| Vec::from_iter(documents.iter().map(|document| document.id));

    documents.sort_by_key(|document| document.id);
    assert_eq!(ascending_by(search, Key::Id), ids(&documents));

    documents.reverse();
    assert_eq!(descending_by(search, Key::Id), ids(&documents));

    documents.sort_by_key(|document| (core::cmp::Reverse(document.signed_at), document.id));
    assert_eq!(descending_by(search, Key::Signed), ids(&documents));
}

fn assert_orders_by_title(search: &Search, documents: &[Document], ascending: [&str; 6]) {
    let mut ids = ascending.map(|title| {
        documents
            .iter()
            .find(|document| document.resource.title_in(&["sv"]) == Some(title))
            .unwrap()
            .id
    });
    assert_eq!(ascending_by(search, Key::Title), ids);

    ids.reverse();
    assert_eq!(descending_by(search, Key::Title), ids);
}

fn assert_combines_conditions_on_six_titles(search: &Search) {
    let not = |condition| Condition::Not(Box::new(condition));
    let title = |word: &str| Condition::Title(word.to_owned());
    let count = |condition| selected_count(search, &condition);

    assert_eq!(count(not(Condition::Everything)), 0);
    assert_eq!(count(not(title("tall"))), 5);
    assert_eq!(count(Condition::All(vec![not(title("tall")), not(title("bin"))])), 4);
    assert_eq!(count(Condition::Any(vec![title("tall"), not(title("bin"))])), 5);
    assert_eq!(count(Condition::Any(Vec::new())), 0);
    assert_eq!(count(Condition::All(Vec::new())), 6);
}

/// Two documents each were signed at 0, 1 and 2 seconds.
fn assert_selects_by_signing_time(search: &Search) {
    let one_second = Timestamp::from_millis(1_000);
    let signed_between = |from, to| selected_count(search, &Condition::Signed(from, to));

    assert_eq!(signed_between(Bound::Included(one_second), Bound::Unbounded), 4);
    assert_eq!(signed_between(Bound::Excluded(one_second), Bound::Unbounded), 2);
    assert_eq!(signed_between(Bound::Unbounded, Bound::Excluded(one_second)), 2);
}
