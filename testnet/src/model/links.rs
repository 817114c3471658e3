//! Collects the URLs that the nodes hand out, with the promise that each makes.
//!
//! Invariant: a URL is taken from a response, and never put together here.

use std::collections::{BTreeMap, BTreeSet};

use anyhow::{Context as _, ensure};
use serde_json::{Value, json};

use super::edition::{EditionId, SEARCH_WORD, markers};
use super::state::{Access, Dataset, Job, Model};
use super::system::{Api, Response, System, items, text};

/// The query of every figure. Its filter leaves out a row, so a link that loses it gives another figure.
const QUERY: &str = "name__not=Plats+3&name__groupby&amount__sum";

/// The URLs so far, by their paths.
#[derive(Debug, Default)]
pub struct Links {
    pub all: BTreeMap<String, Link>,
    /// The states of tables whose URLs have been collected, each with the id of its dataset.
    visited: BTreeSet<(String, Table)>,
}

/// A URL of a dataset's table.
#[derive(Debug)]
pub struct Link {
    /// The node that published the dataset when the URL was handed out.
    pub publisher: usize,
    pub dataset: usize,
    pub promise: Promise,
    /// Whether an operation that the manual names has released it from its promise.
    pub has_ended: bool,
}

/// The promise of a URL.
#[derive(Debug)]
pub enum Promise {
    /// It gives the latest whole table that this file is a part of. Without a file, it follows the
    /// dataset's multi-file table.
    Latest(Option<usize>),
    /// It gives the same figure.
    Citation(Cited),
}

/// A cited figure.
#[derive(Debug)]
pub struct Cited {
    /// Its editions, each with whether the later rule had masked it.
    pub editions: BTreeMap<EditionId, bool>,
    pub figure: String,
    /// The nodes that have shown it.
    pub shown_at: BTreeSet<usize>,
}

/// A state of one of the model's tables.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
struct Table {
    /// Its file and that file's name, unless it is a multi-file table.
    file: Option<(usize, String)>,
    editions: BTreeMap<EditionId, bool>,
}

/// Returns the part of a response that must stay the same: its numbers, or else its editions.
pub fn figure_in(path: &str, body: &[u8]) -> String {
    match serde_json::from_slice::<Value>(body) {
        Ok(result) => result["rows"].to_string(),
        Err(_) if path.contains("/chart.csv?") => String::from_utf8_lossy(body).into_owned(),
        Err(_) => format!("{:?}", markers(body)),
    }
}

/// Returns the newest editions of the table that a file is a part of, or of the multi-file table.
pub fn latest_editions(dataset: &Dataset, file: Option<usize>) -> BTreeSet<EditionId> {
    if dataset.access != Access::Public {
        return BTreeSet::new();
    }

    let files = dataset.files.iter().enumerate();
    let parts = files.filter(|(index, _)| dataset.is_one_table || Some(*index) == file);
    parts.filter_map(|(_, file)| file.editions.last().copied()).collect()
}

impl Link {
    /// Returns the nodes that have had its dataset since, of which the last has it now.
    pub fn holders(&self, model: &Model) -> Vec<usize> {
        let next = |node: &usize| {
            let access = model.nodes[*node].catalogue.datasets[self.dataset].access;
            (access == Access::HandedOver).then(|| model.successor(*node))
        };
        std::iter::successors(Some(self.publisher), next).take(model.nodes.len()).collect()
    }

    /// Returns its dataset as it is now.
    pub fn dataset<'a>(&self, model: &'a Model) -> &'a Dataset {
        let holder = self.holders(model).pop().unwrap_or(self.publisher);
        &model.nodes[holder].catalogue.datasets[self.dataset]
    }

    /// Notes whether the last operation has ended its promise.
    fn follow(&mut self, model: &Model) {
        let dataset = self.dataset(model);
        self.has_ended |= match &mut self.promise {
            Promise::Latest(file) => {
                // The address of a removed part leads only to its table.
                file.take_if(|file| dataset.files[*file].editions.is_empty());
                latest_editions(dataset, *file).is_empty()
            }
            Promise::Citation(cited) => {
                let is_listed = |id| dataset.files.iter().any(|file| file.editions.contains(id));
                dataset.access != Access::Public
                    || cited.is_masked_since(model)
                    || !cited.editions.keys().all(is_listed)
            }
        };
    }
}

impl Cited {
    /// Returns whether a later rule hides one of its cells.
    pub fn is_masked_since(&self, model: &Model) -> bool {
        self.editions.iter().any(|(id, was_masked)| model.editions[*id].masks_more != *was_masked)
    }
}

impl Links {
    /// Notes which promises the last operation has ended.
    pub fn follow(&mut self, model: &Model) {
        self.all.values_mut().for_each(|link| link.follow(model));
    }

    /// Collects the URLs of each table that has changed, at its publisher's node.
    pub fn collect(&mut self, system: &System, model: &Model) -> anyhow::Result<()> {
        if !model.is_calm() {
            return Ok(());
        }

        for (&(publisher, index), id) in &system.datasets {
            let agency = &model.nodes[publisher];
            // Such a job may publish at any time.
            if matches!(agency.local.job, Some(Job::Behind { .. })) {
                continue;
            }

            let tables = tables_with_editions(model, &agency.catalogue.datasets[index]);
            for table in &tables {
                if self.visited.insert((id.clone(), table.clone())) {
                    let visit = Visit { api: &system.apis[publisher], id, table };
                    let turn = self.visited.len();
                    let promises =
                        system.wait(|| visit.links(publisher, tables.len() == 1, turn))?;
                    for (path, promise) in promises {
                        let link = Link { publisher, dataset: index, promise, has_ended: false };
                        // A link that still holds keeps the promise that it made first.
                        if self.all.get(&path).is_none_or(|known| known.has_ended) {
                            self.all.insert(path, link);
                        }
                    }
                }
            }
        }
        Ok(())
    }
}

fn tables_with_editions(model: &Model, dataset: &Dataset) -> Vec<Table> {
    let single_files =
        dataset.files.iter().enumerate().map(|(index, file)| Some((index, file.name.clone())));
    let files = if dataset.is_one_table { vec![None] } else { single_files.collect() };
    let tables = files.into_iter().map(|file| {
        let editions = latest_editions(dataset, file.as_ref().map(|(index, _)| *index));
        let editions = editions.into_iter().map(|id| (id, model.editions[id].masks_more)).collect();
        Table { file, editions }
    });
    tables.filter(|table| !table.editions.is_empty()).collect()
}

/// A visitor who looks at one table.
struct Visit<'a> {
    api: &'a Api,
    /// The id of its dataset.
    id: &'a str,
    table: &'a Table,
}

impl Visit<'_> {
    /// Returns the paths that the visitor gets. The citations of the pages and of MCP take turns, because
    /// each is checked after every later operation.
    fn links(
        &self,
        node: usize,
        is_only_table: bool,
        turn: usize,
    ) -> anyhow::Result<Vec<(String, Promise)>> {
        let id = self.id;
        let file_name = match &self.table.file {
            Some((_, file_name)) if !is_only_table => Some(file_name.as_str()),
            _ => None,
        };
        let query = file_name
            .map_or_else(|| QUERY.to_owned(), |file_name| format!("_file={file_name}&{QUERY}"));
        let rows_answer =
            self.fetch_with_editions(&format!("/api/v1/datasets/{id}/rows?{query}"))?.json()?;
        let quote_page = String::from_utf8(
            self.fetch_with_editions(&format!("/dataset/{id}/quote?{query}"))?.body,
        )?;
        let tool_result = self.api.call_tool("query_rows", &tool_query(id, file_name))?;

        let citations = [
            link_after(&quote_page, "id=\"citation\"")?,
            link_after(&quote_page, "id=\"fixed\"")?,
            link_after(&quote_page, "chart.svg")?,
            link_after(text(&tool_result["source"]["citation"]), "[Data set]")?,
            self.api.path_of(text(&tool_result["source"]["api_url"])).to_owned(),
        ];
        let mut links = Vec::new();
        for path in [
            self.api.path_of(text(&rows_answer["citation_url"])),
            &citations[turn % citations.len()],
        ] {
            let cited = self.cite(path, node)?;
            links.push((path.to_owned(), Promise::Citation(cited)));
        }

        let mut latest_paths = self.search_hit_paths()?;
        if is_only_table {
            let dataset = self.api.get(&format!("/api/v1/datasets/{id}"))?.json()?;
            let urls = [
                &dataset["rows_url"],
                &dataset["download_url"],
                &tool_result["source"]["latest_page_url"],
            ];
            latest_paths.extend(urls.map(|url| self.api.path_of(text(url)).to_owned()));
            latest_paths.push(link_after(&quote_page, "id=\"latest\"")?);
        }
        let file = self.table.file.as_ref().map(|(index, _)| *index);
        for path in latest_paths {
            self.fetch_with_editions(&path)?;
            links.push((path, Promise::Latest(file)));
        }
        Ok(links)
    }

    /// Returns the figure that a citation gives at a node. Fails if it has lost the query's filter.
    fn cite(&self, path: &str, node: usize) -> anyhow::Result<Cited> {
        let figure = figure_in(path, &self.fetch_with_editions(path)?.body);
        let has_filter = !figure.contains("Plats 3") && path.contains("=Plats+3");
        ensure!(has_filter, "{path} has lost its filter");

        Ok(Cited {
            editions: self.table.editions.clone(),
            figure,
            shown_at: BTreeSet::from([node]),
        })
    }

    /// Returns a response, if it has exactly the table's editions.
    fn fetch_with_editions(&self, path: &str) -> anyhow::Result<Response> {
        let response = self.api.get(path)?;
        let has_editions = markers(&response.body).iter().eq(self.table.editions.keys());
        ensure!(response.is_success() && has_editions, "{:?} is due, but {response}", self.table);
        Ok(response)
    }

    /// Returns the links of the search hits that the node has by now. Their filter is cut off, because no
    /// request may have a marker.
    fn search_hit_paths(&self) -> anyhow::Result<Vec<String>> {
        let page = self.api.get(&format!("/api/v1/datasets?q={SEARCH_WORD}"))?.json()?;
        let is_in_table = |hit: &&Value| {
            let found = markers(text(&hit["value"]).as_bytes());
            hit["dataset"] == self.id && found.iter().any(|id| self.table.editions.contains_key(id))
        };
        let urls =
            items(&page["values"]).iter().filter(is_in_table).map(|hit| text(&hit["rows_url"]));
        Ok(urls
            .filter_map(|url| Some(self.api.path_of(url).split_once("&name=")?.0.to_owned()))
            .collect())
    }
}

/// Returns [`QUERY`] as the arguments of a tool.
fn tool_query(dataset: &str, file: Option<&str>) -> Value {
    json!({
        "dataset": dataset,
        "file": file.unwrap_or_default(),
        "filters": [{"column": "name", "op": "ne", "value": "Plats 3"}],
        "group_by": [{"column": "name"}],
        "aggregates": [{"function": "sum", "column": "amount"}],
    })
}

/// Returns the path of the first URL of a dataset after `start`. An embed code is escaped twice.
fn link_after(markup: &str, start: &str) -> anyhow::Result<String> {
    let (_, rest) = markup.rsplit_once(start).with_context(|| format!("the page lacks {start}"))?;
    let rest =
        &rest[rest.find("/dataset/").with_context(|| format!("no URL follows {start}"))?..];
    let url = rest.split(['<', '"']).next().and_then(|url| url.split("&quot;").next());
    Ok(url.unwrap_or_default().replace("&amp;", "&").replace("&amp;", "&"))
}
