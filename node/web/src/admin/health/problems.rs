//! The list of problems, on the overview and on the node health page.

use dela_catalogue::language::{Words, words};
use dela_core::ops::problems::{remedy_page, single_copy};
use dela_protocol::api::{HealthState, NodeProblem};
use maud::{Html, html};

use super::{ACCEPT_PATH, PATH, page_for};
use crate::admin::findings::technical;
use crate::admin::{AdminUi, files, govern, held, jobs, links, setup};
use crate::admin::{recovery_key, tokens, went_back};
use crate::components::time;
use crate::i18n;
use crate::i18n::admin::failures;

/// The most problems on the overview, which must leave room for the tasks.
pub(in crate::admin) const ON_OVERVIEW_MAX: usize = 3;

const TITLE: Words = words("Problem att åtgärda", "Problems to resolve");
const URGENT: Words = words("Brådskande", "Urgent");
const PROBLEM: Words = words("Problem", "Problem");
const REVIEW: Words = words("Granska", "Review");
const SINCE: Words = words("Sedan", "Since");
pub(in crate::admin) const DATASET: Words = words("Öppna datamängden", "Open the dataset");
const SHOW_ALL: Words = words("Visa alla problem", "Show all problems");
const ACCEPT_TEXT: Words = words(
    "Om servern kopieras på något annat sätt, eller om ni tar risken, kan ni godta det som bara \
     finns på den här maskinen. Frågan kommer inte tillbaka.",
    "If the server is copied in some other way, or if you take the risk, you can accept what exists \
     only on this machine. You will not be asked again.",
);
const ACCEPT: Words = words("Godta en enda kopia", "Accept a single copy");
const UNKNOWN: Words = words(
    "Det går inte att kontrollera om något behöver åtgärdas.",
    "It is not possible to check whether anything needs attention.",
);

/// The names of the pages with remedies.
const PAGES: [(&str, Words); 10] = [
    ("/share/datasets", i18n::admin::OWN),
    (held::PATH, held::NAME),
    (jobs::PATH, i18n::jobs::NAME),
    (links::PATH, i18n::links::LINKS),
    ("/share/sources", i18n::admin::SOURCES),
    (govern::PATH, i18n::general::FEDERATION),
    (setup::PATH, i18n::setup::TITLE),
    (recovery_key::PATH, recovery_key::TITLE),
    (went_back::PATH, went_back::TITLE),
    (tokens::PATH, tokens::NAME),
];

/// Shows the first problems, with a link to the rest. `None` means that the check failed.
pub(in crate::admin) fn first(ui: &AdminUi<'_>, problems: Option<&[NodeProblem]>) -> Html {
    let Some(problems) = problems else {
        return html! { p.warning { a href=(ui.path(PATH)) { (ui.text(UNKNOWN)) } } };
    };
    html! {
        @if !problems.is_empty() {
            ul.own.problems #problems {
                @for problem in problems.iter().take(ON_OVERVIEW_MAX) { (problem_item(ui, problem)) }
            }
        }
        @if problems.len() > ON_OVERVIEW_MAX {
            p { a href=(ui.path(PATH)) { (ui.text(SHOW_ALL)) " (" (problems.len()) ")" } }
        }
    }
}

/// Shows all problems, or nothing if there are none.
pub(super) fn all(ui: &AdminUi<'_>, problems: &[NodeProblem]) -> Html {
    html! {
        @if !problems.is_empty() {
            section #problems {
                h2 { (ui.text(TITLE)) }
                ul.own.problems { @for problem in problems { (problem_item(ui, problem)) } }
                @if problems.iter().any(single_copy::is_acceptable) && ui.may_open(ACCEPT_PATH) {
                    (ui.form(ACCEPT_PATH, &[], &html! {
                        p { (ui.text(ACCEPT_TEXT)) }
                        p { button.button.second #accept-single-copy { (ui.text(ACCEPT)) } }
                    }))
                }
            }
        }
    }
}

/// Returns the URL and the label of the control that resolves a problem, if the user may use it.
fn remedy_link(ui: &AdminUi<'_>, problem: &NodeProblem) -> Option<(String, Words)> {
    let remedy = PAGES.into_iter().find(|(path, _)| Some(*path) == remedy_page(problem));
    let page = remedy.or_else(|| page_for(problem.id.strip_prefix("health-")?));
    let dataset = if ui.may_open(files::PATH) { problem.dataset } else { None };
    let dataset_url = dataset.map(|id| ui.path_with(files::PATH, [("dataset", &*id.to_string())]));

    match (page, dataset_url) {
        (Some((held::PATH, _)), Some(href)) => Some((href, REVIEW)),
        (Some((jobs::PATH, _)), Some(_)) => {
            // The id of a job's problem has the job's id after its first hyphen.
            let job_id = problem.id.split('-').nth(1)?;
            Some((ui.path_with(jobs::PATH, [("id", job_id)]), i18n::jobs::OPEN))
        }
        (None, Some(href)) => Some((href, DATASET)),
        _ => page.filter(|(path, _)| ui.may_open(path)).map(|(path, name)| (ui.path(path), name)),
    }
}

fn problem_item(ui: &AdminUi<'_>, problem: &NodeProblem) -> Html {
    let is_urgent = problem.state == HealthState::Bad;
    // The hints of health checks are written for `dela doctor`, and some are in English only.
    let health_check = problem.id.strip_prefix("health-");
    let cause = plain(&problem.cause);
    let remedy = if health_check.is_some() { String::new() } else { plain(&problem.remedy) };
    let control = remedy_link(ui, problem);
    let shortened_texts = [(&cause, &problem.cause), (&remedy, &problem.remedy)];
    let shortened_texts: Vec<_> =
        shortened_texts.into_iter().filter(|(shown, full_text)| shown != full_text).collect();

    html! {
        li.urgent[is_urgent] {
            div {
                p { span.tag.stale { (ui.text(if is_urgent { URGENT } else { PROBLEM })) } " " (cause) }
                p.quiet {
                    (ui.text(SINCE)) " " (time::day(problem.since)) ". " (remedy)
                    @if control.is_none() && !shortened_texts.is_empty() { " " (ui.text(failures::ASK_IT)) }
                }
                @if !shortened_texts.is_empty() || problem.detail.is_some() {
                    (technical::folded(ui.language(), &html! {
                        @for (_, full_text) in &shortened_texts { (technical::with_code(full_text)) }
                        @if let Some(detail) = &problem.detail { div lang="en" { (technical::with_code(detail)) } }
                    }))
                }
            }
            @if let Some((href, label)) = &control { a.button.second href=(href) { (ui.text(*label)) } }
        }
    }
}

/// Returns the sentences of a text that come before its first command.
pub(in crate::admin) fn plain(text: &str) -> String {
    let Some((start, _)) = text.split_once('`') else { return text.to_owned() };
    start.rsplit_once(". ").map_or_default(|(sentences, _)| format!("{sentences}."))
}
