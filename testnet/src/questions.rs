//! `dela-testnet questions`: measures search relevance with questions as people type them.
//!
//! Without `--node` it starts its own node, with fictional datasets that resemble real ones.
//! Compare the two scores before and after a change to the ranking: they reveal a change that helps
//! one question and harms ten.

use core::fmt::Write as _;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use dela_cli::{Client, SearchQuery, Upload};
use dela_protocol::api::DatasetSummary;
use regex::Regex;
use serde_json::Value;

use crate::cluster::Cluster;
use crate::sample::Sample;
use crate::up;

mod collection;
mod trec;

const DATASETS: &str = include_str!("../questions/datasets.tsv");
const QUESTIONS: &str = include_str!("../questions/questions.tsv");
const TABLES: &str = include_str!("../questions/tables.tsv");

/// The line that separates the natural-language questions from the keyword queries, whose words
/// occur literally in titles.
const KEYWORDS_MARKER: &str = "# --- plain words";

/// The number of hits that are examined. A correct hit with a lower rank does not count.
const HITS_EXAMINED: usize = 10;

/// Arguments of `dela-testnet questions`.
#[derive(Debug, clap::Args)]
pub struct Arguments {
    /// Read the questions from this file instead of using the built-in set. Each line has a
    /// question, a tab, and a regular expression that matches the title of a correct hit. The
    /// lowest rank that counts, and a cell value that the hit must have, may follow after tabs
    #[arg(value_name = "FILE")]
    file: Option<PathBuf>,
    /// Query this node instead of starting one with fictional datasets
    #[arg(long, value_name = "URL")]
    node: Option<String>,
    /// Show the top three hits for each unanswered question
    #[arg(long)]
    missed: bool,
    #[command(flatten)]
    collection: collection::Collection,
}

/// The score of a set of queries.
#[derive(Debug, Default, Clone, Copy, PartialEq, Eq)]
pub struct Score {
    /// The number of queries that had a correct hit.
    pub answered: usize,
    /// The total number of queries.
    pub asked: usize,
}

/// The results of a relevance test.
#[derive(Debug, Default)]
pub struct Scores {
    /// The score of the natural-language questions.
    pub questions: Score,
    /// The score of the keyword queries, whose words occur in titles.
    pub plain: Score,
    /// Each query without a correct hit, with the titles that it returned instead.
    pub missed: Vec<(String, Vec<String>)>,
}

/// Runs the questions and prints the scores.
pub fn run(arguments: &Arguments) -> anyhow::Result<()> {
    if let Some(result) = arguments.collection.measure()? {
        crate::print(&result);
        return Ok(());
    }

    let questions = arguments.file.as_ref().map(|file| {
        std::fs::read_to_string(file).with_context(|| format!("could not read {}", file.display()))
    });
    let questions = questions.transpose()?;
    let scores = match &arguments.node {
        Some(node) => {
            score_questions(&Client::new(node.parse()?), questions.as_deref().unwrap_or(QUESTIONS))?
        }
        None => ask_made_up(&std::env::current_exe()?, questions.as_deref())?,
    };

    for (question, titles) in &scores.missed {
        crate::print(question);
        if arguments.missed {
            for title in titles.iter().take(3) {
                crate::print(&format!("    {title}"));
            }
        }
    }

    let Scores { questions, plain, .. } = scores;
    crate::print(&format!(
        "answered within their ranks: {} of {} questions, {} of {} keyword queries",
        questions.answered, questions.asked, plain.answered, plain.asked
    ));
    Ok(())
}

/// Starts a node with the fictional datasets, using `program`, and scores `questions` on it. By
/// default, these are the built-in questions.
pub fn ask_made_up(program: &Path, questions: Option<&str>) -> anyhow::Result<Scores> {
    let agency = Sample {
        name: "Norrviks öppna data".to_owned(),
        folder: "norrvik".to_owned(),
        catalogue: None,
        files: &[],
    };
    let mut cluster = Cluster::prepare_alone(program, vec![agency])?;
    cluster.start_all()?;
    cluster.wait_for(0, "the node to respond", |_| true)?;
    let client = cluster.members.first().context("the cluster has too few nodes")?.client.clone();
    let datasets = up::import(&client, &fictional_catalogue()?)?.datasets;
    cluster.wait_for_agreement(datasets)?;
    for line in TABLES.lines().filter(|line| !line.starts_with('#')) {
        let value = share_table(&client, line)?;
        let query = SearchQuery { words: value.to_owned(), ..SearchQuery::default() };
        let has_value =
            |json: &str| matching_cell_values(json).iter().any(|cell| cell["value"] == value);
        let condition = format!("the value {value} to be searchable");
        cluster.wait_for(0, &condition, |_| {
            client.search(&query).is_ok_and(|page| has_value(&page.json))
        })?;
    }
    score_questions(&client, questions.unwrap_or(QUESTIONS))
}

/// Shares one line of `tables.tsv` as a file of its dataset, and returns the table's first value.
fn share_table<'a>(client: &Client, line: &'a str) -> anyhow::Result<&'a str> {
    let (title, rows) = line.split_once('\t').context("a table has no rows")?;
    let number = DATASETS.lines().position(|line| line.split('\t').nth(1) == Some(title));
    let number = number.with_context(|| format!("no dataset has the title {title}"))?;
    let csv = rows.replace('\t', "\n") + "\n";
    let mut body = csv.as_bytes();
    let bytes = u64::try_from(body.len())?;
    let upload =
        Upload { bytes, body: &mut body, media_type: "text/csv", format: None, base: None };
    client.put(
        &format!("https://data.norrvik.example/{number}"),
        "data.csv",
        false,
        None,
        upload,
    )?;
    let first_row = rows.split('\t').nth(1);
    let first_value = first_row.and_then(|row| row.split(';').next());
    first_value.context("a table has no rows")
}

/// Returns the matching cell values in a page of results.
fn matching_cell_values(json: &str) -> Vec<Value> {
    let page: Value = serde_json::from_str(json).unwrap_or_default();
    page["values"].as_array().cloned().unwrap_or_default()
}

/// Searches for each question, and checks whether a hit has the expected title and cell value.
fn score_questions(client: &Client, questions: &str) -> anyhow::Result<Scores> {
    let mut scores = Scores::default();
    let mut is_in_keyword_section = false;
    for (number, line) in (1..).zip(questions.lines()) {
        is_in_keyword_section |= line.starts_with(KEYWORDS_MARKER);
        if line.starts_with('#') || line.trim().is_empty() {
            continue;
        }

        let cells: Vec<&str> = line.split('\t').map(str::trim).collect();
        let [question, expected_title, ref optional_cells @ ..] = cells[..] else {
            anyhow::bail!("line {number} has no tab before the expected title");
        };
        let rank = optional_cells
            .first()
            .filter(|rank| !rank.is_empty())
            .map(|rank| rank.parse::<usize>());
        let rank = rank.transpose().with_context(|| format!("invalid rank on line {number}"))?;
        let expected_title = Regex::new(expected_title)
            .with_context(|| format!("invalid pattern on line {number}"))?;

        let query = SearchQuery {
            words: question.to_owned(),
            limit: Some(HITS_EXAMINED),
            ..SearchQuery::default()
        };
        let page = client.search(&query)?;
        let hits = page.value.datasets;
        let values = matching_cell_values(&page.json);

        let has_value = |hit: &DatasetSummary, value: &str| {
            let id = hit.id.to_string();
            values.iter().any(|cell| cell["dataset"] == id && cell["value"] == value)
        };
        let expected_value = optional_cells.get(1);
        let is_correct = |hit: &DatasetSummary| {
            let has_title = hit.title.iter().any(|title| expected_title.is_match(&title.text));
            has_title && expected_value.is_none_or(|value| has_value(hit, value))
        };
        let is_answered = hits.iter().take(rank.unwrap_or(HITS_EXAMINED)).any(is_correct);

        let score = if is_in_keyword_section { &mut scores.plain } else { &mut scores.questions };
        score.asked += 1;
        if is_answered {
            score.answered += 1;
        } else {
            let titles = hits.iter().filter_map(|hit| Some(hit.title.first()?.text.clone()));
            scores.missed.push((question.to_owned(), titles.collect()));
        }
    }
    Ok(scores)
}

/// Returns the fictional datasets as a Turtle catalogue.
fn fictional_catalogue() -> anyhow::Result<String> {
    let mut turtle = String::from(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         @prefix dcterms: <http://purl.org/dc/terms/> .\n\
         @prefix foaf: <http://xmlns.com/foaf/0.1/> .\n",
    );
    for (number, line) in (1..).zip(DATASETS.lines().skip(1)) {
        let cells: Vec<&str> = line.split('\t').collect();
        ensure!(cells.len() == 6, "dataset {number} has {} columns instead of 6", cells.len());
        let [agency, swedish, english, description, keywords, theme] = cells[..] else { continue };

        writeln!(turtle, "<https://data.norrvik.example/{number}> a dcat:Dataset ;")?;
        let texts = [
            ("dcterms:title", swedish, "sv"),
            ("dcterms:title", english, "en"),
            ("dcterms:description", description, "sv"),
        ];
        let keywords = keywords.split(',').map(|word| ("dcat:keyword", word.trim(), "sv"));
        for (property, text, language) in texts.into_iter().chain(keywords) {
            if !text.is_empty() {
                let text = serde_json::to_string(text)?; // A JSON string is valid Turtle.
                writeln!(turtle, "    {property} {text}@{language} ;")?;
            }
        }

        let agency = serde_json::to_string(agency)?;
        writeln!(turtle, "    dcterms:publisher [ a foaf:Agent ; foaf:name {agency} ] ;")?;
        let theme = format!("http://publications.europa.eu/resource/authority/data-theme/{theme}");
        writeln!(turtle, "    dcat:theme <{theme}> .")?;
    }
    Ok(turtle)
}
