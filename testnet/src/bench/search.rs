//! Benchmark of search latency: the p99 of queries of one to three words and of questions of ten,
//! with facets, relative to plain tantivy on the same index.
//!
//! The baseline uses tantivy's query parser over Dela's fields, its top hits, its count and its
//! terms aggregation. Dela also matches prefixes, pages by cursor and labels the facets.

use std::time::Instant;

use dela_catalogue::quality::Marks;
use dela_node::search::bare::Bare;
use dela_node::search::{Document, Matching, Query, Search, SearchError};
use dela_protocol::api::{DatasetKind, Sort};
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::time::Timestamp;

use super::table::{P99, Row, Unit, quantile};
use super::written::{self, Dice};
use super::{Settings, progress};

/// The name of this benchmark.
pub(super) const NAME: &str = "search";

/// The number of hits on a page.
const LIMIT: usize = 20;

/// The number of queries in one repeat.
const QUERIES: usize = 300;

/// How many times each query runs in one repeat. Every run counts towards the p99.
const TRIES: usize = 3;

/// Runs the benchmark.
pub(super) fn measure(settings: &Settings) -> anyhow::Result<Vec<Row>> {
    let mut rows = measure_index(settings, settings.records)?;
    if settings.large {
        rows.extend(measure_index(settings, settings.records * 10)?);
    }
    Ok(rows)
}

fn measure_index(settings: &Settings, records: usize) -> anyhow::Result<Vec<Row>> {
    progress(&format!("{NAME}: indexing {records} datasets ..."));
    let folder = tempfile::tempdir()?;
    let search = Search::open(folder.path())?;
    let mut writer = search.writer()?;
    let records_end = u64::try_from(records)?;
    for number in 0..records_end {
        writer.put(&document(number))?;
    }
    writer.commit(records_end)?;
    drop(writer);

    let bare = Bare::of(&search)?;
    let mut rows = Vec::new();
    for (matching, mode) in [(Matching::All, "all"), (Matching::Most, "most")] {
        let mut queries = queries(settings, records_end);
        for query in &mut queries {
            query.matching = matching;
        }
        let scenario = format!("match={mode}, {records} records");
        rows.extend(compare(settings, (&search, &bare), &queries, " ", &scenario)?);
    }

    let scenario = format!("questions of ten words, {records} records");
    rows.extend(compare(
        settings,
        (&search, &bare),
        &questions(settings, records_end),
        " OR ",
        &scenario,
    )?);
    Ok(rows)
}

/// Runs the same queries on Dela's search and on plain tantivy, alternately. `operator` joins the words
/// for tantivy.
fn compare(
    settings: &Settings,
    (search, tantivy): (&Search, &Bare),
    queries: &[Query],
    operator: &str,
    scenario: &str,
) -> anyhow::Result<Vec<Row>> {
    let mut ratios = Vec::new();
    let mut dela_p99s = Vec::new();
    let mut tantivy_p99s = Vec::new();

    // The first pass only warms the caches.
    for repeat in 0..=settings.repeats {
        let mut dela_times = Vec::new();
        let mut tantivy_times = Vec::new();
        for query in queries {
            let joined = query.words.replace(' ', operator);
            for _ in 0..TRIES {
                dela_times.push(timed(|| search.query(query).map(drop))?);
                tantivy_times.push(timed(|| tantivy.query(&joined, LIMIT).map(drop))?);
            }
        }
        if repeat > 0 {
            let dela_p99 = quantile(&mut dela_times, P99);
            let tantivy_p99 = quantile(&mut tantivy_times, P99);
            ratios.push(dela_p99 / tantivy_p99);
            dela_p99s.push(dela_p99);
            tantivy_p99s.push(tantivy_p99);
        }
    }

    let row =
        |what: &str, unit, values| Row::new(NAME, format!("{what}, {scenario}"), unit, values);
    Ok(vec![
        row("p99 / tantivy's p99", Unit::Ratio, ratios).at_most(1.5),
        row("p99", Unit::Milliseconds, dela_p99s),
        row("tantivy's p99", Unit::Milliseconds, tantivy_p99s),
    ])
}

/// Returns the duration of a query in milliseconds.
fn timed(run_query: impl FnOnce() -> Result<(), SearchError>) -> Result<f64, SearchError> {
    let begun = Instant::now();
    run_query()?;
    Ok(begun.elapsed().as_secs_f64() * 1_000.0)
}

fn document(number: u64) -> Document {
    let resource = Resource::of(&written::dataset(number));
    let byte = u8::try_from(number % 200).unwrap_or_default();
    let agency = AgencyId::from_bytes([byte; 32]);
    Document {
        id: EntityId::of(&agency, &resource.iri),
        agency,
        kind: DatasetKind::Dataset,
        agency_name: format!("Myndighet {byte}"),
        modified: resource.modified.clone().unwrap_or_else(|| "2024-05-06".to_owned()),
        marks: Marks::default(),
        signed_at: Timestamp::from_millis(0),
        tables: Vec::new(),
        note: None,
        resource,
    }
}

/// Returns queries of one to three words, taken from the titles of indexed datasets.
pub(super) fn queries(settings: &Settings, records: u64) -> Vec<Query> {
    let mut dice = Dice::numbered(7);
    let count = if settings.quick { 6 } else { QUERIES };
    (0..count)
        .map(|index| {
            let resource = Resource::of(&written::dataset(dice.below(records)));
            let title = resource.title.first().map_or("", |title| title.text.as_str()).to_owned();
            // Drop punctuation, which tantivy's query parser would read as syntax or as a phrase. A
            // phrase would need positions in the index.
            let words = title.split(|c: char| !c.is_alphanumeric());
            let words = words.filter(|word| word.chars().count() > 2);
            let words: Vec<&str> = words.take(1 + index % 3).collect();
            Query {
                words: words.join(" "),
                sort: Sort::Relevance,
                limit: LIMIT,
                facets: true,
                ..Query::default()
            }
        })
        .filter(|query| !query.words.is_empty())
        .collect()
}

/// Returns questions of ten words: two question words, and eight from the titles of several datasets.
fn questions(settings: &Settings, records: u64) -> Vec<Query> {
    let short = queries(settings, records);
    let question = |(index, first): (usize, &Query)| {
        let words = short.iter().cycle().skip(index).flat_map(|query| query.words.split(' '));
        let words: Vec<&str> = ["hur", "många"].into_iter().chain(words).take(10).collect();
        Query { words: words.join(" "), matching: Matching::Most, ..first.clone() }
    };
    short.iter().enumerate().map(question).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_documents_are_all_different() {
        let ids: std::collections::BTreeSet<_> =
            (0..500).map(|number| document(number).id).collect();
        assert_eq!(ids.len(), 500);
    }
}
