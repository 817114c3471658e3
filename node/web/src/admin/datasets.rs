//! The admin pages for searching, editing and withdrawing this agency's datasets.

use std::sync::Arc;

use axum::response::Response;
use dela_catalogue::language::{Language, Words};
use dela_core::publish::descriptions::postponed::{Postponed, PostponedState};
use dela_core::publish::{PublishError, Withdrawals};
use dela_core::query::specifications::Specification;
use dela_core::query::{DatasetName, IndexError, SearchRequest};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::{DatasetKind, DatasetSummary, SearchPage, Sort};
use dela_protocol::id::EntityId;
use dela_search::{Filters, Matching, Term};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted, run_blocking};
use super::findings::{field_for, technical};
use super::joining::combined_link;
use super::layout::redirect;
use crate::i18n::language::Localised as _;
use crate::i18n::network;
use crate::i18n::{admin as msg, files, general};
use crate::page::PageResult;
use crate::public::campaigns;
use crate::public::dataset::updated;

/// How many datasets one page lists.
const LISTED_MAX: usize = 50;

/// The longest reason for a withdrawal: a few sentences, kept by every node.
pub(super) const REASON_CHARS_MAX: usize = 1_000;

/// Lists the agency's datasets, and the withdrawals that an earlier release left unsigned.
pub(super) async fn list(app: App, signed: SignedIn) -> Response {
    if let Some((field, label)) = field_for(signed.language(), &signed.param("lacks")) {
        return datasets_lacking(app, signed, field, label).await;
    }

    let words = signed.param("q");
    let after = signed.param("after");
    let done = signed.param("done");
    let id = signed.param("id");
    let waiting = app.withdrawals.as_ref().map_or_default(Withdrawals::list);

    signed
        .show(app, move |index, ui| {
            let request = SearchRequest {
                words: words.clone(),
                matching: Matching::Most,
                filters: Filters::default().with(Term::Agency, [index.own().to_string()]),
                sort: if words.trim().is_empty() { Sort::Title } else { Sort::Relevance },
                limit: LISTED_MAX,
                after: Some(after).filter(|after| !after.is_empty()),
            };
            let found = match index.search(&request) {
                // The agency has never published.
                Err(IndexError::NoAgency(_)) => None,
                found => Some(found?),
            };

            let id: Option<EntityId> = id.parse().ok();
            let followed = match id {
                Some(id) => index.specifications_of(&index.own(), &id)?,
                None => Vec::new(),
            };
            let mut campaigns = index.campaigns_for_own()?;
            campaigns.retain(|campaign| {
                followed
                    .iter()
                    .any(|specification| specification.id.to_string() == campaign.specification)
            });
            Ok(page(ui, &DatasetsView { words, done, id, followed, campaigns, waiting, found }))
        })
        .await
}

/// Lists the datasets in which a field is empty, each with a link to that field.
async fn datasets_lacking(app: App, signed: SignedIn, field: String, label: Words) -> Response {
    let indicator = signed.param("lacks");
    let rendering = signed.show(app.clone(), move |index, ui| {
        let datasets = app.reporter().lacking(&indicator)?;
        let title = format!("{}: {}", ui.text(msg::TO_FILL_IN), ui.text(label));
        let main = html! {
            h1 { (title) }
            p.count { (ui.text(msg::FOUND)) " " (datasets.len()) }
            ul.own { @for id in datasets.iter().take(LISTED_MAX).map(EntityId::to_string) { li {
                @let (_, name) = own_entry(index, &id)?;
                @let form = ui.path_with("/share/dataset", [("of", &*id), ("open", &field)]);
                div { (name) }
                (ui.link_button(&format!("{form}#{field}"), msg::CHANGE, &name))
            } } }
            @if datasets.len() > LISTED_MAX { p { (ui.text(super::held::MORE)) } }
        };
        Ok(ui.in_layout(&title, "/share/datasets", &main))
    });
    rendering.await
}

struct DatasetsView {
    words: String,
    done: String,
    id: Option<EntityId>,
    /// The specifications of the dataset that was just published.
    followed: Vec<Arc<Specification>>,
    campaigns: Vec<dela_protocol::api::CampaignSummary>,
    waiting: Vec<Postponed>,
    found: Option<SearchPage>,
}

fn page(ui: &AdminUi<'_>, view: &DatasetsView) -> Html {
    let hits = view.found.as_ref().map_or(&[][..], |found| &found.datasets);
    let total = view.found.as_ref().map_or(0, |found| found.total);
    let main = html! {
        h1 { (ui.text(msg::OWN)) }
        (action_result(ui, view))
        (unsigned_withdrawals(ui, &view.waiting))
        form.search role="search" action="/share/datasets" {
            input type="hidden" name="lang" value=(ui.language().tag());
            input type="search" name="q" value=(view.words) aria-label=(ui.text(msg::SEARCH_OWN))
                placeholder=(ui.text(msg::SEARCH_OWN));
            button type="submit" { (ui.text(general::SEARCH_BUTTON)) }
        }
        @if hits.is_empty() {
            p { (ui.text(if view.words.is_empty() { msg::NONE_OWN } else { msg::NOTHING_OWN })) }
        } @else {
            p.count { (ui.text(msg::FOUND)) " " (ui.language().number(total)) }
            ul.own { @for hit in hits { li { (dataset_row(ui, hit, &view.waiting)) } } }
        }
        @if let Some(next) = view.found.as_ref().and_then(|found| found.next.as_deref()) {
            p {
                a href=(ui.path_with("/share/datasets", [("q", view.words.as_str()), ("after", next)])) {
                    (ui.text(general::NEXT_PAGE))
                }
            }
        }
    };
    ui.in_layout(ui.text(msg::OWN), "/share/datasets", &main)
}

/// Reports the result of the last action.
fn action_result(ui: &AdminUi<'_>, view: &DatasetsView) -> Html {
    let notice = match view.done.as_str() {
        "published" => msg::PUBLISHED,
        "unchanged" => msg::UNCHANGED,
        "undone" => msg::UNDONE,
        "withdrawn" => msg::IS_WITHDRAWN,
        "too-late" => msg::TOO_LATE,
        _ => return html! {},
    };
    html! {
        p.done role="status" {
            "✓ " (ui.text(notice))
            @if let Some(id) = view.id {
                " " a href=(ui.path(&format!("/dataset/{id}"))) { (ui.text(msg::VIEW)) }
            }
        }
        @for specification in &view.followed { p { (combined_link(ui, specification)) } }
        @for campaign in &view.campaigns {
            p { (ui.text(network::CAMPAIGN)) ": " (campaigns::link(ui.frame, campaign)) }
        }
    }
}

fn dataset_row(ui: &AdminUi<'_>, hit: &DatasetSummary, waiting: &[Postponed]) -> Html {
    let language = ui.language();
    let (title, lang) = ui.frame.title(&hit.title);
    let id = hit.id.to_string();
    let is_postponed = waiting.iter().any(|postponed| postponed.id == hit.id);
    let action_link =
        |path, key, label| ui.link_button(&ui.path_with(path, [(key, id.as_str())]), label, &title);
    let has_staff_page = hit.kind == DatasetKind::Dataset && ui.may_open(super::files::PATH);
    let href = if has_staff_page {
        ui.path_with(super::files::PATH, [("dataset", &*id)])
    } else {
        ui.path(&format!("/dataset/{id}"))
    };

    html! {
        div {
            a href=(href) lang=[lang] { (title) }
            div.quiet {
                (language.kind(hit.kind)) " · " (updated(ui.frame, &hit.modified))
            }
        }
        div.actions {
            @if has_staff_page {
                (action_link("/share/files", "dataset", files::UPDATE_DATA))
                (action_link("/share/dataset", "of", msg::CHANGE))
            } @else if !is_postponed && ui.may_open("/share/withdraw") {
                (action_link("/share/withdraw", "id", msg::WITHDRAW))
            }
        }
    }
}

/// Lists the unsigned withdrawals, with buttons to confirm or cancel them.
fn unsigned_withdrawals(ui: &AdminUi<'_>, waiting: &[Postponed]) -> Html {
    html! {
        @if !waiting.is_empty() {
            section.pending aria-labelledby="pending" {
                h2 #pending { (ui.text(msg::PENDING)) }
                ul.own { @for withdrawal in waiting { li { (unsigned_withdrawal(ui, withdrawal)) } } }
            }
        }
    }
}

/// Shows a withdrawal that failed or was interrupted, with buttons to cancel or resume it.
fn unsigned_withdrawal(ui: &AdminUi<'_>, withdrawal: &Postponed) -> Html {
    let button = |path: &str, name: Words, class: &str| {
        ui.form(path, &[("id", &withdrawal.id)], &html! {
            button class=(class) type="submit" { (ui.text(name)) span.hidden { " " (withdrawal.title) } }
        })
    };
    html! {
        div {
            strong { (withdrawal.title) }
            div {
                @if let PostponedState::Failed(why) = &withdrawal.state {
                    (ui.text(msg::FAILED)) (technical::english(ui.language(), [why.as_str()]))
                } @else {
                    (ui.text(msg::INTERRUPTED))
                }
            }
        }
        div.actions {
            (button("/share/undo", msg::KEEP, "button"))
            (button("/share/resume", msg::WITHDRAW, "button second"))
        }
    }
}

/// Asks for confirmation of a withdrawal.
pub(super) async fn confirm(app: App, signed: SignedIn) -> Response {
    let name = signed.param("id");
    let shares = app.publisher.shares().clone();
    let own_files = app.publisher.own_files().clone();

    signed
        .show(app, move |index, ui| {
            let (id, title) = own_entry(index, &name)?;
            let is_kept_by_source = shares.keeper(&id).is_some();
            let uploaded = own_files.uploaded(&id)?;
            let file_count =
                index.editions(&index.own(), &id)?.map_or(0, |editions| editions.files.len());

            let main = html! {
                h1 { (ui.text(msg::WITHDRAW_TITLE)) }
                p { strong { (title) } }
                p { (ui.text(msg::WITHDRAW_TEXT)) }
                @if uploaded.is_empty() { p.warning { (ui.text(msg::WITHDRAW_FINAL)) } } @else {
                    p { (ui.text(files::FILES_WILL_BE_TRASHED)) }
                    ul { @for name in &uploaded { li { (name) } } }
                    p { (ui.text(msg::WITHDRAW_RESTORE)) }
                }
                @if file_count > uploaded.len() { p.warning { (ui.text(msg::WITHDRAW_LINKED)) } }
                @if file_count > 0 { p { (ui.text(msg::WITHDRAW_COPIES)) } }
                @if is_kept_by_source { p.warning { (ui.text(msg::KEPT_BY_SOURCE)) } }
                (ui.form("/share/withdraw", &[("id", &id)], &html! {
                    (ui.field("reason", msg::REASON, Some(msg::REASON_HINT), &html! {
                        input #reason name="reason" autocomplete="off" maxlength=(REASON_CHARS_MAX)
                            aria-describedby="reason-hint";
                    }))
                    (ui.submit_or_cancel(msg::WITHDRAW, "/share/datasets"))
                }))
            };
            Ok(ui.in_layout(ui.text(msg::WITHDRAW_TITLE), "/share/datasets", &main))
        })
        .await
}

/// Returns the id and the title of one of the agency's own entries.
fn own_entry(index: &dela_core::query::Index, name: &str) -> Result<(EntityId, String), ApiError> {
    let id = id_of(name)?;
    let described = index.described(&DatasetName::Id(id))?;
    if described.record.agency() != index.own() {
        return Err(IndexError::NotFound(id.to_string()).into());
    }
    let resource = dela_protocol::dcat::Resource::of(&described.description);
    let title = resource.title_in(&["sv", "en"]).unwrap_or(&resource.iri).to_owned();
    Ok((id, title))
}

/// Withdraws a dataset.
pub(super) async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let index = app.index.clone();
    let name = fields.value("id").to_owned();
    let (id, _) = run_blocking(move || own_entry(&index, &name)).await?;
    withdraw_now(app, id, fields.trimmed("reason", REASON_CHARS_MAX), signed.language()).await
}

/// Confirms an unsigned withdrawal.
pub(super) async fn resume(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let id = id_of(fields.value("id"))?;
    let mut waiting = app.withdrawals.iter().flat_map(Withdrawals::list);
    let Some(pending) = waiting.find(|withdrawal| withdrawal.id == id) else {
        return redirect(signed.language(), "/share/datasets", [("done", "unchanged")]);
    };
    withdraw_now(app, id, pending.reason, signed.language()).await
}

async fn withdraw_now(app: App, id: EntityId, reason: String, language: Language) -> PageResult {
    let node = app.clone();
    // The withdrawal continues even if the client disconnects.
    let withdraw = async move {
        match node.publisher.withdraw(DatasetName::Id(id), reason, language).await {
            Ok(_)
            | Err(PublishError::Index(IndexError::Withdrawn { .. } | IndexError::NotFound(_))) => {}
            Err(error) => return Err(ApiError::from(error)),
        }
        forget_pending(node, id).await
    };
    run_to_completion(withdraw).await?;
    redirect(language, "/share/datasets", [("done", "withdrawn")])
}

/// Cancels an unsigned withdrawal.
pub(super) async fn undo(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let is_undone = forget_pending(app, id_of(fields.value("id"))?).await?;
    let done = if is_undone { "undone" } else { "too-late" };
    redirect(signed.language(), "/share/datasets", [("done", done)])
}

/// Takes a dataset off the list of unsigned withdrawals, and returns whether it was there.
async fn forget_pending(app: App, id: EntityId) -> Result<bool, ApiError> {
    let has_it = |all: &Withdrawals| all.list().iter().any(|one| one.id == id);
    let Some(withdrawals) = app.withdrawals.clone().filter(has_it) else { return Ok(false) };
    run_blocking(move || Ok(withdrawals.undo(&id)?)).await
}

fn id_of(text: &str) -> Result<EntityId, ApiError> {
    text.parse().map_err(|_| IndexError::BadName(String::new()).into())
}
