//! Following a specification: suggests one for the file under review, and shows how the file
//! conforms to those that its dataset follows.
//!
//! Invariants:
//! - A dataset joins a specification only when the publisher chooses it.
//! - Deviations never prevent publishing, and neither does a check that fails.

use core::cmp::Reverse;
use std::sync::Arc;

use dela_catalogue::language::Words;
use dela_core::query::specifications::Specification;
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_tables::schema::TableSchema;
use maud::{Html, html};

use super::auth::{SignedIn, run_blocking};
use super::files::UploadTarget;
use super::waiting::{Placement, WaitingFile};
use super::{AdminUi, review};
use crate::admin::draft::find_draft;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, joining as msg};
use crate::page::PageResult;
use crate::public::table::truncate;

pub(super) mod check;
pub(super) mod mapping;
pub(super) mod membership;
pub(super) mod page;
mod report;

use check::Check;

/// How many followed specifications a file is checked against on one page. Each check reads it.
const CHECKED_MAX: usize = 3;

/// How many specifications are suggested for one file.
const SUGGESTED_MAX: usize = 3;

/// How many specifications a list offers, the closest matches first. The dataset form takes the
/// address of any other.
const OFFERED_MAX: usize = 300;

/// A specification whose columns resemble those of a table.
struct Suggestion {
    specification: Arc<Specification>,
    matched: usize,
    /// The number of datasets that follow it, if that is known.
    datasets: Option<u64>,
}

/// The specifications that a dataset could follow.
#[derive(Default)]
struct Candidates {
    /// Empty if the dataset already follows one.
    suggested: Vec<Suggestion>,
    offered: Vec<Arc<Specification>>,
}

impl Candidates {
    /// Ranks the specifications that are not followed by their likeness to a table. Reads the disk.
    fn find(
        index: &Index,
        table: &TableSchema,
        followed: &[Arc<Specification>],
    ) -> Result<Self, ApiError> {
        let mut ranked: Vec<(bool, usize, Arc<Specification>)> = Vec::new();
        for candidate in index.specifications()? {
            if followed.iter().any(|specification| specification.id == candidate.id) {
                continue;
            }
            let mapping = candidate.definition.mapping(table);
            let is_likely = mapping.is_likely(&candidate.definition);
            ranked.push((is_likely, mapping.matched.len(), candidate));
        }
        ranked.sort_by_key(|(is_likely, matched, _)| Reverse((*is_likely, *matched)));
        ranked.truncate(OFFERED_MAX);

        // Nothing is suggested for a dataset that already follows a specification.
        let likely = ranked.iter().filter(|(is_likely, ..)| *is_likely && followed.is_empty());
        let mut suggested = Vec::new();
        for (_, matched, candidate) in likely.take(SUGGESTED_MAX) {
            let datasets = index.specification_summary(candidate)?.datasets;
            suggested.push(Suggestion {
                specification: candidate.clone(),
                matched: *matched,
                datasets,
            });
        }

        let offered = ranked.into_iter().map(|(.., candidate)| candidate).collect();
        Ok(Self { suggested, offered })
    }

    /// Shows each suggestion with the control that `action` returns for it.
    fn suggestions(&self, ui: &AdminUi<'_>, action: impl Fn(&Specification) -> Html) -> Html {
        html! {
            @for Suggestion { specification, matched, datasets } in &self.suggested {
                div.suggestion {
                    h3 { (ui.text(msg::RESEMBLES)) " " (specification.title) }
                    p.quiet {
                        (ui.text(msg::BY)) " " (specification.agency_name) ". "
                        (matched_columns(ui, *matched, specification))
                        @if let Some(count) = datasets.filter(|count| *count > 0) {
                            " " (ui.text(msg::FOLLOWED_BY)) " " (ui.language().number(count)) "."
                        }
                    }
                    p { (ui.text(msg::BENEFIT)) }
                    (action(specification))
                }
            }
        }
    }

    /// The list from which a specification is chosen by hand.
    fn list(&self, ui: &AdminUi<'_>, id: &str) -> Html {
        let content = html! {
            select id=(id) name="specification" {
                @for specification in &self.offered { option value=(specification.id) { (label(specification)) } }
            }
        };
        ui.field(id, msg::SPECIFICATION, None, &content)
    }
}

/// The specifications that concern a file under review.
#[derive(Default)]
pub(super) struct Following {
    followed: Vec<(Arc<Specification>, Check)>,
    candidates: Candidates,
}

impl Following {
    /// Checks a file against the specifications that it will follow, and finds others for it.
    pub(super) async fn load(
        app: &App,
        signed: &SignedIn,
        target: UploadTarget<'_>,
        file: &WaitingFile,
    ) -> PageResult<Self> {
        let is_settled = file.placement != Placement::Undecided && !file.is_misfit();
        if !is_settled {
            return Ok(Self::default());
        }
        let Some(table) = file.schemas.first().cloned() else {
            return Ok(Self::default());
        };

        let mut specifications = stated_specifications(app, signed, target).await?;
        let index = app.index.clone();
        let joins = Vec::from_iter(file.joins.clone());
        let find = move || {
            for specification in index.specifications_claiming(&joins)? {
                if specifications.iter().all(|known| known.id != specification.id) {
                    specifications.insert(0, specification);
                }
            }
            Ok((Candidates::find(&index, &table, &specifications)?, specifications))
        };
        let (candidates, specifications) = run_blocking(find).await?;

        let mut followed = Vec::new();
        for specification in specifications.into_iter().take(CHECKED_MAX) {
            let check = check::run(app, file, &specification).await;
            followed.push((specification, check));
        }
        Ok(Self { followed, candidates })
    }

    /// Links to the specifications from above the table and its chart, which can fill several screens.
    pub(super) fn notice(&self, ui: &AdminUi<'_>) -> Html {
        html! {
            @for (specification, _) in &self.followed {
                p.suggestion { a href="#following" { (ui.text(msg::FOLLOWS)) " " (specification.title) } }
            }
            @if let Some(first) = self.candidates.suggested.first() {
                p.suggestion { a href="#following" { (ui.text(msg::RESEMBLES)) " " (first.specification.title) } }
            }
        }
    }

    /// Shows the checks and the suggestions, within the form of the review.
    pub(super) fn panel(&self, ui: &AdminUi<'_>) -> Html {
        let Self { followed, candidates } = self;
        let mapping_button = |specification: &Specification, text: Words| {
            let text = html! { (ui.text(text)) span.hidden { " " (specification.title) } };
            html! { p { (review::button(ui, "button second", &format!("specification:{}", specification.id), &text)) } }
        };
        html! {
            @if !followed.is_empty() || !candidates.offered.is_empty() {
                div.following #following tabindex="-1" {
                    @for (specification, check) in followed {
                        h3 { (ui.text(msg::FOLLOWS)) " " (specification.title) }
                        (report::show(ui, specification, check))
                        (mapping_button(specification, msg::MAP_COLUMNS))
                    }
                    (candidates.suggestions(ui, |specification| mapping_button(specification, msg::SEE_FIT)))
                    @if !candidates.offered.is_empty() {
                        details {
                            summary { (ui.text(msg::CHOOSE)) }
                            (candidates.list(ui, "specification"))
                            p { (review::button(ui, "button second", "specification", &ui.text(msg::SEE_FIT))) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the specifications that a published dataset, or the form of a draft, already names.
async fn stated_specifications(
    app: &App,
    signed: &SignedIn,
    target: UploadTarget<'_>,
) -> Result<Vec<Arc<Specification>>, ApiError> {
    let index = app.index.clone();
    match target {
        UploadTarget::Dataset(dataset) => {
            let dataset = dataset.to_owned();
            run_blocking(move || {
                let id = index.record(&dataset.parse::<DatasetName>()?)?.entity();
                Ok(index.specifications_of(&index.own(), &id)?)
            })
            .await
        }
        UploadTarget::Draft(id) => {
            let saved = find_draft(app, signed, id);
            let typed = Vec::from_iter(saved.map(|saved| saved.draft.conforms_to));
            run_blocking(move || Ok(index.specifications_claiming(&typed)?)).await
        }
    }
}

/// Returns a specification's label in a list. The author distinguishes those with the same title.
fn label(specification: &Specification) -> String {
    let version = specification.version.as_ref().map_or_default(|version| format!(" {version}"));
    format!(
        "{}{version} ({})",
        truncate(&specification.title),
        truncate(&specification.agency_name)
    )
}

/// States how many of a specification's columns a file has.
fn matched_columns(ui: &AdminUi<'_>, matched: usize, specification: &Specification) -> String {
    let all = specification.definition.columns.len();
    let text = |words| ui.text(words);
    format!("{} {matched} {} {all}.", text(msg::MATCHED_COLUMNS), text(general::OF))
}

/// Links to the combined table of a specification.
pub(super) fn combined_link(ui: &AdminUi<'_>, specification: &Specification) -> Html {
    html! {
        a href=(ui.path(&format!("/specification/{}", specification.id))) {
            (ui.text(msg::SEE_COMBINED)) " " (specification.title)
        }
    }
}

/// Links to the empty workbook of a specification.
pub(super) fn template_link(ui: &AdminUi<'_>, specification: &Specification) -> Html {
    let path = format!("/api/v1/specifications/{}/template.xlsx", specification.id);
    let path = format!("{path}?language={}", ui.language().tag());
    html! {
        a href=(path) download { (ui.text(msg::TEMPLATE)) span.hidden { " " (specification.title) } }
    }
}
