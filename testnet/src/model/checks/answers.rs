//! Checks that every node gives the model's titles, rows and sums, or marks its answer as partial.

use std::collections::BTreeSet;

use serde_json::Value;

use super::Check;
use crate::model::edition::{EditionId, markers};
use crate::model::operation::NODES;
use crate::model::state::{Access, Harvested, Standing};
use crate::model::system::{TITLE_WORD, items, text, title};
use crate::model::violation::Invariant;

/// Returns the paths of a table's embed and pictures, whose labels have the markers of its editions.
pub(super) fn figure_paths(table: &str, more: &str) -> [String; 3] {
    ["embed", "chart.svg", "chart.png"]
        .map(|form| format!("{table}/{form}?name__groupby&amount__sum{more}"))
}

impl Check<'_> {
    /// Returns the editions that a response shows. A PNG has no text, and is known by its hash.
    pub(super) fn editions_in(self, body: &[u8]) -> BTreeSet<EditionId> {
        let mut editions = markers(body);
        editions.extend(self.system.pictures.borrow().get(&blake3::hash(body)));
        editions
    }

    /// Checks that no figure shows an earlier edition. This also fills the node's cache, which the
    /// check of private editions reads later.
    pub(super) fn check_figures(self) -> anyhow::Result<()> {
        if !self.model.is_calm() {
            return Ok(());
        }

        let publishers =
            (0..self.model.nodes.len()).filter(|node| self.has_latest_records_of(*node));
        for publisher in publishers {
            for id in self.model.nodes[publisher].catalogue.newest_editions() {
                let edition = &self.model.editions[id];
                let dataset = &self.system.datasets[&(edition.publisher, edition.dataset)];
                let paths = figure_paths(
                    &format!("/dataset/{dataset}"),
                    &format!("&_file={}", edition.name),
                );
                for path in paths {
                    self.system.wait(|| self.check_figure_shows_only(&path, id))?;
                }
            }
        }
        Ok(())
    }

    fn check_figure_shows_only(self, path: &str, id: EditionId) -> anyhow::Result<()> {
        let body = self.system.apis[self.node].get(path)?.body;
        // A PNG has no marker, so its hash stands for the edition that it was first served for.
        if body.starts_with(b"\x89PNG") {
            self.system.pictures.borrow_mut().entry(blake3::hash(&body)).or_insert(id);
        }

        let drawn = self.editions_in(&body);
        Invariant::OneAnswer.require(drawn.iter().all(|edition| *edition == id), || {
            format!("{path} at {} has the editions {drawn:?}, not {id}", NODES[self.node])
        })
    }

    /// Checks that a search finds each agency's datasets, with their latest titles.
    pub(super) fn check_titles(self) -> anyhow::Result<()> {
        if !self.has_space() {
            return Ok(());
        }

        let publishers = (0..self.model.nodes.len()).filter(|node| self.has_records(*node));
        for publisher in publishers {
            let catalogue = &self.model.nodes[publisher].catalogue;

            let listed = catalogue.datasets.iter().filter(|dataset| dataset.is_listed());
            let mut expected: BTreeSet<String> =
                listed.map(|dataset| title(dataset.title)).collect();
            if let Harvested::Listed(serial) = catalogue.harvested {
                expected.insert(title(serial));
            }
            let agency = &self.system.agencies[publisher];
            let path = format!("/api/v1/datasets?q={TITLE_WORD}&agency={agency}");
            self.system.wait(|| {
                let page = self.system.apis[self.node].get(&path)?.json()?;
                let is_harvested = |hit: &Value| text(&hit["iri"]).ends_with("/harvested");
                let hits = items(&page["datasets"]).iter();
                let has_dropped_dataset_returned =
                    catalogue.harvested == Harvested::Dropped && hits.clone().any(is_harvested);
                let found: BTreeSet<String> = hits
                    .filter(|hit| catalogue.harvested != Harvested::Unknown || !is_harvested(hit))
                    .map(|hit| text(&hit["title"][0]["text"]).to_owned())
                    .collect();
                let invariant = if has_dropped_dataset_returned {
                    Invariant::LastWord
                } else {
                    Invariant::OneAnswer
                };
                invariant.require(found == expected, || {
                    let [node, publisher] = [NODES[self.node], NODES[publisher]];
                    format!("a search at {node} finds {found:?} of {publisher}, not {expected:?}")
                })
            })?;
        }
        Ok(())
    }

    /// Checks the combined table's rows, and its sum through the API and through SQL.
    pub(super) fn check_combined_table(self) -> anyhow::Result<()> {
        if !self.model.nodes[self.node].is_in_federation() {
            return Ok(());
        }

        let specification = &self.system.specification;
        let rows = format!("/api/v1/specifications/{specification}/rows");

        self.system.wait(|| {
            let Some(table) = self.fetch_whole_answer(&format!("{rows}?_limit=1000"))? else {
                return Ok(());
            };

            let shown = markers(table["rows"].to_string().as_bytes());
            self.compare_editions(&shown)?;

            if self.model.is_calm() && !shown.is_empty() {
                self.check_combined_embed(&shown)?;
            }
            self.check_combined_sums(&rows, &shown)
        })
    }

    fn check_combined_embed(self, shown: &BTreeSet<EditionId>) -> anyhow::Result<()> {
        let specification = &self.system.specification;
        let [path, ..] = figure_paths(&format!("/specification/{specification}"), "");
        let drawn = markers(&self.system.apis[self.node].get(&path)?.body);

        let draws_shown_editions = !drawn.is_empty() && drawn.is_subset(shown);
        Invariant::OneAnswer.require(draws_shown_editions, || {
            format!("{path} at {} has the editions {drawn:?}, not {shown:?}", NODES[self.node])
        })
    }

    fn check_combined_sums(self, rows: &str, shown: &BTreeSet<EditionId>) -> anyhow::Result<()> {
        let specification = &self.system.specification;
        let sql = "SELECT+sum(amount)+FROM+grants";
        let rows_query = format!("{rows}?amount__sum");
        let sql_query = format!("/api/v1/sql?sql={sql}&grants.specification={specification}");
        let expected: usize = shown.iter().map(|id| self.model.editions[*id].sum()).sum();

        for (path, sum_pointer) in [(rows_query, "/rows/0/amount__sum"), (sql_query, "/rows/0/0")] {
            let Some(answer) = self.fetch_whole_answer(&path)? else { continue };
            let sum = match answer.pointer(sum_pointer) {
                None | Some(Value::Null) => "0".to_owned(),
                Some(sum) => sum.to_string().replace('"', ""),
            };
            Invariant::OneAnswer.require(sum == expected.to_string(), || {
                format!("{path} at {} gives {sum}, not {expected}", NODES[self.node])
            })?;
        }
        Ok(())
    }

    /// Checks that a dataset with several files answers from all of them if they are one table, and
    /// otherwise says that it does not. This also builds the tables that later checks search for leaks.
    pub(super) fn check_multi_file_tables(self) -> anyhow::Result<()> {
        for publisher in
            (0..self.model.nodes.len()).filter(|node| self.has_latest_records_of(*node))
        {
            for (index, dataset) in
                self.model.nodes[publisher].catalogue.datasets.iter().enumerate()
            {
                let newest = dataset.files.iter().filter_map(|file| file.editions.last());
                let newest: BTreeSet<EditionId> = newest.copied().collect();
                if dataset.access == Access::Public && newest.len() > 1 {
                    let rows = format!(
                        "/api/v1/datasets/{}/rows",
                        self.system.datasets[&(publisher, index)]
                    );
                    self.system.wait(|| {
                        self.check_answer_from_files(&rows, &newest, dataset.is_one_table)
                    })?;
                }
            }
        }
        Ok(())
    }

    fn check_answer_from_files(
        self,
        rows_path: &str,
        newest: &BTreeSet<EditionId>,
        is_one_table: bool,
    ) -> anyhow::Result<()> {
        let node = NODES[self.node];
        if !is_one_table
            && let Ok(default_answer) = self.system.apis[self.node].get(rows_path)?.json()
        {
            let warns = items(&default_answer["warnings"])
                .iter()
                .any(|warning| warning["code"] == "one-of-several");
            Invariant::OneAnswer
                .require(warns, || format!("{rows_path} at {node} does not name the other file"))?;
        }

        let path = format!(
            "{rows_path}?name__groupby&amount__sum{}",
            if is_one_table { "" } else { "&_file=*" }
        );
        let Some(table) = self.fetch_whole_answer(&path)? else { return Ok(()) };
        let shown = markers(table["rows"].to_string().as_bytes());
        let sum: u64 =
            items(&table["rows"]).iter().filter_map(|row| row["amount__sum"].as_u64()).sum();
        let expected: usize = newest.iter().map(|id| self.model.editions[*id].sum()).sum();
        Invariant::OneAnswer.require(shown == *newest && sum == expected as u64, || {
        format!("{path} at {node} gives {sum} of the editions {shown:?}, not {expected} of {newest:?}")
    })
    }

    /// Returns an answer that claims to be whole. Any other is a violation unless it has a cause.
    fn fetch_whole_answer(self, path: &str) -> anyhow::Result<Option<Value>> {
        let response = self.system.apis[self.node].get(path)?;
        let answer = response.json().ok();
        let is_whole = |answer: &Value| {
            let is_outdated =
                items(&answer["warnings"]).iter().any(|warning| warning["code"] == "outdated");
            answer["partial"] == false && !is_outdated
        };
        if answer.as_ref().is_some_and(is_whole) {
            return Ok(answer);
        }
        let mut standings = self.model.nodes.iter().map(|node| node.standing);
        let may_lack_rows = standings.any(|standing| standing != Standing::Member);
        let has_cause = !self.model.is_calm() || (may_lack_rows && answer.is_some());
        Invariant::OneAnswer.require(has_cause, || match &answer {
            Some(answer) => {
                format!("{path} at {} stays partial: {}", NODES[self.node], answer["missing"])
            }
            None => response.to_string(),
        })?;
        Ok(None)
    }

    /// Checks the editions in a table that claims to be whole.
    fn compare_editions(self, shown: &BTreeSet<EditionId>) -> anyhow::Result<()> {
        for (publisher, agency) in self.model.nodes.iter().enumerate() {
            // A node without disk space gets no records, but knows from its peer that it lacks them.
            let must_have_newest = self.has_latest_records_of(publisher)
                || (agency.standing == Standing::Member
                    && self.model.is_supplied(self.node, publisher, &agency.current_at));
            let of_publisher =
                shown.iter().filter(|id| self.model.editions[**id].publisher == publisher);
            let of_publisher: BTreeSet<EditionId> = of_publisher.copied().collect();
            let newest = agency.catalogue.newest_editions();
            let (expected, is_right) = match agency.standing {
                _ if must_have_newest => (&newest, of_publisher == newest),
                Standing::Suspended | Standing::Moved => {
                    (&agency.frozen, of_publisher.is_superset(&agency.frozen))
                }
                Standing::Member | Standing::Revoked => continue,
            };
            let is_leak =
                of_publisher.iter().any(|edition| agency.catalogue.secrets.contains_key(edition));
            let invariant = if is_leak { Invariant::NothingPrivate } else { Invariant::OneAnswer };
            invariant.require(is_right, || {
                format!(
                    "the combined table at {} has the editions {of_publisher:?} of {} instead of \
                     {expected:?}, and is not partial",
                    NODES[self.node], NODES[publisher]
                )
            })?;
        }
        Ok(())
    }

    /// Checks that last month's summary is true, if the node has signed one.
    pub(super) fn check_summary(self) -> anyhow::Result<()> {
        let agency = &self.model.nodes[self.node];
        if agency.standing != Standing::Member {
            return Ok(());
        }
        let Some(expected) = agency.catalogue.last_month else { return Ok(()) };

        self.system.wait(|| {
            let month = self.system.finished_month(self.node, self.node)?;
            let is_signed = month["basis"] == "signed";
            let has_right_count = month["datasets"] == expected;
            Invariant::OneAnswer.require(!is_signed || has_right_count, || {
                format!("{} had {expected} datasets, but reports {month}", NODES[self.node])
            })
        })
    }
}
