//! The links from search results to rows: matching cell values, and specifications.

use std::sync::Arc;

use dela_core::query::specifications::Specification;
use dela_core::query::{Index, IndexError, SearchRequest};
use dela_core::values::ValueHit;
use dela_http::search::values::{combined_query, rows_query};
use dela_protocol::api::{DatasetSummary, SearchPage};
use maud::{Html, html};

use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, multi_file, search as msg};
use crate::public::specification;

/// How many of the best hits contribute the specifications that they follow.
const HITS_CONSULTED: usize = 3;

/// The values and specifications that belong to a page of results.
#[derive(Debug)]
pub(crate) struct Leads {
    values: Vec<ValueHit>,
    specifications: Vec<Arc<Specification>>,
}

impl Leads {
    /// Finds the specifications that the best hits follow, and then those that match the words.
    pub(crate) fn find(
        index: &Index,
        query: &SearchRequest,
        found: &SearchPage,
        values: Vec<ValueHit>,
    ) -> Result<Self, IndexError> {
        let mut specifications: Vec<Arc<Specification>> = Vec::new();
        let words = found.corrected.as_deref().unwrap_or(&query.words).trim();
        if !words.is_empty() && query.after.is_none() {
            let mut candidates = Vec::new();
            for hit in found.datasets.iter().take(HITS_CONSULTED) {
                candidates.extend(index.specifications_of(&hit.agency, &hit.id)?);
            }
            candidates.extend(index.find_specifications(words)?);
            for candidate in candidates {
                if specifications.iter().all(|listed| listed.id != candidate.id) {
                    specifications.push(candidate);
                }
            }
        }
        Ok(Self { values, specifications })
    }

    /// Returns how many hits precede the specifications: the first few that lead to a value.
    pub(super) fn hits_before_specifications(&self, hits: &[DatasetSummary]) -> usize {
        let has_value = |hit: &&DatasetSummary| self.values_in(hit).next().is_some();
        let leading = hits.iter().take(HITS_CONSULTED).take_while(has_value).count();
        if self.specifications.is_empty() { 0 } else { leading }
    }

    pub(super) fn has_specifications(&self) -> bool {
        !self.specifications.is_empty()
    }

    pub(super) fn specifications(&self, frame: &Frame) -> Html {
        specification::hits(frame, &self.specifications)
    }

    fn values_in(&self, hit: &DatasetSummary) -> impl Iterator<Item = &ValueHit> {
        self.values.iter().filter(move |value| value.found.dataset == hit.id)
    }

    /// Shows the matching values of a hit, each as a link to its rows.
    pub(super) fn values(&self, frame: &Frame, hit: &DatasetSummary) -> Html {
        let values = self.values_in(hit).collect::<Vec<_>>();
        let lang = frame.language.tag();
        let first_file = values.first().map(|value| &value.found.file);
        let has_many_files = values.iter().any(|value| Some(&value.found.file) != first_file);

        html! {
        @if !values.is_empty() {
            ul.cells {
                @for value in values {
                    @let ValueHit { found, combined, .. } = value;
                    li {
                        a.value href={ "/dataset/" (hit.id) "/table?" (rows_query(value)) "&lang=" (lang) "#result" } rel="nofollow" {
                            mark { (found.value) } " " (frame.text(msg::IN_COLUMN)) " "
                            (found.column) ": "
                            @if value.may_have_more_rows { (frame.text(multi_file::AT_LEAST)) " " }
                            (frame.language.number(found.rows.into())) " "
                            (frame.text(if found.rows == 1 { general::ROW } else { general::ROWS }))
                            @if has_many_files { " (" (found.file) ")" }
                        }
                        @for filter in combined {
                            a href={ "/specification/" (filter.specification.id) "?" (combined_query(filter)) "&lang=" (lang) } rel="nofollow" {
                                span.hidden { (filter.value) ": " }
                                (frame.text(msg::FROM_ALL)) " " q { (filter.specification.title) }
                        }
                        }
                        }
                        }
                        }
                        }
                        }
    }
}
