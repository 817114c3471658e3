//! Measures relevance on a test collection: NDCG@10 of Dela's search, and of plain BM25.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use dela_catalogue::quality::Marks;
use dela_node::search::bare::PlainBm25;
use dela_node::search::{Document, Matching, Query, Search};
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Resource;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::time::Timestamp;

use super::HITS_EXAMINED;
use super::trec::{self, Grades};

const AGENCY: AgencyId = AgencyId::from_bytes([1; 32]);

/// The files of a test collection.
#[derive(Debug, clap::Args)]
pub(super) struct Collection {
    /// Measure NDCG@10 on this catalogue: TREC <DOC> elements, or any file that `dela import` reads
    #[arg(long, value_name = "FILE", requires_all = ["queries", "judgments"], conflicts_with_all = ["file", "node"])]
    catalogue: Option<PathBuf>,
    /// The queries for --catalogue: TREC topics, or lines with an id, a tab and the text
    #[arg(long, value_name = "FILE", requires = "catalogue")]
    queries: Option<PathBuf>,
    /// The judgments for --catalogue, as TREC qrels. They name a dataset by its identifier or IRI
    #[arg(long, alias = "qrels", value_name = "FILE", requires = "catalogue")]
    judgments: Option<PathBuf>,
    /// Give plain BM25 the Swedish stop words and stemmer, instead of the English ones
    #[arg(long, requires = "catalogue")]
    swedish: bool,
}

impl Collection {
    /// Returns the line with the result, or `None` if no collection is given.
    pub(super) fn measure(&self) -> anyhow::Result<Option<String>> {
        let (Some(catalogue), Some(queries), Some(judgments)) =
            (&self.catalogue, &self.queries, &self.judgments)
        else {
            return Ok(None);
        };
        let unreadable = |path: &Path| format!("could not read {}", path.display());
        let read = |path: &Path| fs::read_to_string(path).with_context(|| unreadable(path));
        let bytes = fs::read(catalogue).with_context(|| unreadable(catalogue))?;
        let datasets = trec::documents(&bytes, &AGENCY).with_context(|| unreadable(catalogue))?;
        let topics = read(queries)?;
        let qrels = read(judgments)?;
        let topics = trec::queries(&topics).with_context(|| unreadable(queries))?;
        let qrels = trec::judgments(&qrels).with_context(|| unreadable(judgments))?;

        // NDCG is undefined for a query without a relevant document.
        let judged = topics.iter().filter_map(|(id, words)| Some((*words, qrels.get(id)?)));
        let judged: Vec<_> =
            judged.filter(|(_, grades)| grades.values().any(|grade| *grade > 0)).collect();
        let has_relevant_dataset =
            |grades: &Grades| datasets.iter().any(|dataset| grade_of(dataset, grades) > 0);
        ensure!(
            judged.iter().any(|(_, grades)| has_relevant_dataset(grades)),
            "no query has a relevant dataset: check that the judgments use the ids in the other two files"
        );

        let [ours, plain] = mean_ndcg(&datasets, &judged, self.swedish)?;
        Ok(Some(format!(
            "NDCG@10 of {} queries in {} datasets: Dela {ours:.3}, plain BM25 {plain:.3}",
            judged.len(),
            datasets.len()
        )))
    }
}

/// Returns the scores of Dela and of plain BM25.
fn mean_ndcg(
    datasets: &[Resource],
    queries: &[(&str, &Grades)],
    is_swedish: bool,
) -> anyhow::Result<[f64; 2]> {
    let folder = tempfile::tempdir()?;
    let search = Search::open(folder.path())?;
    let mut writer = search.writer()?;
    let by_id: BTreeMap<EntityId, &Resource> =
        datasets.iter().map(|dataset| (EntityId::of(&AGENCY, &dataset.iri), dataset)).collect();
    for (id, dataset) in &by_id {
        writer.put(&document(*id, dataset))?;
    }
    writer.commit(1)?;
    let plain_bm25 = PlainBm25::new(datasets.iter().map(all_text), is_swedish)?;

    let mut dela_sum = 0.0;
    let mut bm25_sum = 0.0;
    let mut query_count = 0.0;
    for (words, grades) in queries {
        let query = Query {
            words: (*words).to_owned(),
            matching: Matching::Most,
            limit: HITS_EXAMINED,
            ..Query::default()
        };
        let hits = search.query(&query)?.ids;
        dela_sum += ndcg(hits.iter().filter_map(|id| by_id.get(id).copied()), grades);
        let hits = plain_bm25.best(words, HITS_EXAMINED)?;
        bm25_sum += ndcg(hits.iter().filter_map(|position| datasets.get(*position)), grades);
        query_count += 1.0;
    }
    Ok([dela_sum / query_count, bm25_sum / query_count])
}

fn document(id: EntityId, dataset: &Resource) -> Document {
    Document {
        id,
        agency: AGENCY,
        kind: DatasetKind::Dataset,
        resource: dataset.clone(),
        agency_name: String::new(),
        modified: String::new(),
        marks: Marks::default(),
        signed_at: Timestamp::default(),
        tables: Vec::new(),
        note: None,
    }
}

fn all_text(dataset: &Resource) -> String {
    let names = dataset.publisher.iter().flat_map(|publisher| &publisher.name);
    let texts =
        dataset.title.iter().chain(&dataset.description).chain(&dataset.keyword).chain(names);
    texts.map(|text| text.text.as_str()).collect::<Vec<_>>().join(" ")
}

fn grade_of(dataset: &Resource, grades: &Grades) -> u32 {
    let mut names = dataset.identifier.iter().chain([&dataset.iri]);
    names.find_map(|name| grades.get(name)).copied().unwrap_or_default()
}

/// Returns the normalised discounted cumulative gain, with grades as gains, as `trec_eval` does.
fn ndcg<'a>(hits: impl Iterator<Item = &'a Resource>, grades: &Grades) -> f64 {
    let gain = |grades: Vec<u32>| -> f64 {
        let ranked = (1_u32..).zip(grades).take(HITS_EXAMINED);
        ranked.map(|(rank, grade)| f64::from(grade) / f64::from(rank + 1).log2()).sum()
    };
    let mut ideal: Vec<u32> = grades.values().copied().collect();
    ideal.sort_unstable_by(|one, other| other.cmp(one));
    gain(hits.map(|hit| grade_of(hit, grades)).collect()) / gain(ideal)
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Measures a collection with these files in TREC's formats.
    fn measure_collection(
        documents: &str,
        queries: &str,
        judgments: &str,
    ) -> anyhow::Result<String> {
        let folder = tempfile::tempdir().unwrap();
        let file = |name: &str, text: &str| {
            fs::write(folder.path().join(name), text).unwrap();
            Some(folder.path().join(name))
        };
        let collection = Collection {
            catalogue: file("documents", documents),
            queries: file("queries", queries),
            judgments: file("qrels", judgments),
            swedish: false,
        };
        Ok(collection.measure()?.unwrap())
    }

    #[test]
    fn a_relevant_hit_in_second_place_is_discounted() {
        let documents = "<DOC><DOCNO>a</DOCNO><TITLE>Radon</TITLE></DOC>\n\
        <DOC><DOCNO>b</DOCNO><TITLE>Houses</TITLE><TEXT>Damp, noise and radon</TEXT></DOC>";
        let queries = "1\tradon\n2\tnoise\n3\tunjudged\n";
        let only_b_is_relevant = "1 0 a 0\n1 0 b 2\n2 0 b 1\n";

        let result = measure_collection(documents, queries, only_b_is_relevant).unwrap();

        // Document b comes second for "radon" and first for "noise": the mean of 1 / log2(3) and 1.
        assert_eq!(result, "NDCG@10 of 2 queries in 2 datasets: Dela 0.815, plain BM25 0.815");
    }

    #[test]
    fn judgments_of_only_unknown_documents_are_an_error() {
        let documents = "<DOC><DOCNO>a</DOCNO><TITLE>Radon</TITLE></DOC>";

        let error = measure_collection(documents, "1\tradon\n", "1 0 other 1\n").unwrap_err();

        assert!(error.to_string().contains("check that"), "{error}");
    }
}
