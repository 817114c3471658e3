//! A dataset's page for staff: its files, jobs, contracts, copies and use.

use core::cmp::Reverse;
use core::time::Duration;

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::publish::{Publisher, earlier_with_findings};
use dela_core::query::{DatasetName, Index, UsageTotals};
use dela_core::reports::replicas::Coverage;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::session::Secret;
use dela_os::clock::now;
use dela_protocol::api::{DatasetFiles, DatasetView, FileReplicas};
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::auth::SignedIn;
use super::draft::{ReadOnlyFields, own_dataset};
use super::files::{PATH, UploadTarget};
use super::findings;
use super::joining::combined_link;
use super::joining::membership::Membership;
use super::{AdminUi, entrance, held, jobs, removal, review, series_rules};
use crate::components::file_pages::{self, FilePage};
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::{admin, files as msg, general, joining, listings, replicas, review as correct};
use crate::page::PageResult;
use crate::public::dataset::files::{self, rows};
use crate::public::dataset::holders;
use crate::public::statistics::usage_link;

/// How long the page waits for the first check of the files' holders. Connected holders respond
/// within this.
const HOLDERS_WAIT: Duration = Duration::from_millis(250);

/// Lets a signed-in publisher update or edit a dataset from its public page.
pub(crate) fn offer(frame: &Frame, secret: &Secret, view: &DatasetView) -> Html {
    let dataset = view.summary.id.to_string();
    if frame.is_listed(&view.summary.agency, &view.summary.id) {
        let href = frame.url(PATH, [("dataset", &*dataset)]);
        return html! { p.actions { a.button.second href=(href) { (frame.text(listings::ATTACH_OR_MAP)) } } };
    }
    html! {
        p.actions {
            a.button.second href=(frame.url(PATH, [("dataset", &*dataset)])) { (frame.text(msg::UPDATE_DATA)) }
            a.button.second href=(frame.url("/share/dataset", [("of", &*dataset)])) { (frame.text(msg::EDIT_DESCRIPTION)) }
        }
        details.offer {
            summary { (frame.text(msg::PUBLISH_FILE)) }
            (entrance::form(frame, secret, UploadTarget::Dataset(&dataset), false))
        }
    }
}

pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let dataset = signed.param("dataset");
    let done = signed.param("done");
    let name = dataset.parse::<DatasetName>()?;
    let files_from = signed.param(file_pages::FROM);
    let waiting = review::find(&app, &signed, UploadTarget::Dataset(&dataset));

    // Rendering the page reports an unknown dataset, and copies that have not been checked.
    app.check_holders(name.clone(), Coverage::Newest, HOLDERS_WAIT).await.ok();
    let node = app.clone();
    let all_jobs = app.jobs().map_or_default(|jobs| jobs.list().jobs);
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let view = index.dataset(&name)?;
        let id = view.summary.id;
        let publisher = &node.publisher;
        if ui.frame.is_listed(&view.summary.agency, &id) {
            return super::organisations::dataset_page(index, ui, &view, &done);
        }

        let membership = Membership::load(index, &view, publisher.shares().keeper(&id).is_some())?;
        let (page, listed_view) = page_of_files(&view, &files_from);
        let page_url =
            |from: &str| ui.path_with(PATH, [("dataset", &*dataset), (file_pages::FROM, from)]);
        let editions = held::of_dataset(ui, publisher, &listed_view)?;
        let (rule_alerts, rule_links) = series_rules::of_dataset(&node, ui, &view)?;
        let used = index.used(&view.summary.agency, Some(&id), Day::of(now()))?;
        let uses_this_month =
            node.usage_counter.as_ref().map_or(0, |counter| counter.uses_this_month(&id, now()));

        let main = html! {
            (heading(ui, &view))
            (notices(ui, publisher, (&view, &membership), &done))
            @if let Some(file) = &waiting {
                p.warning #waiting {
                    strong { (file.name()) } " " (ui.text(msg::WAITS)) " "
                    a href=(ui.path_with(review::PATH, [("dataset", &*dataset)])) { (ui.text(general::CONTINUE)) }
                }
            }
            (super::multi_file::summary(&node, ui, &view)?)
            (rule_alerts)
            (editions.pending)
            section {
                h2 { (ui.text(msg::UPDATE_DATA)) }
                (entrance::form(ui.frame, ui.csrf_token, UploadTarget::Dataset(&id.to_string()), done == "none"))
            }
            (list(ui, &listed_view, &file_holders(&node, ui, &listed_view)?))
            (page.links(ui.frame, page_url))
            (jobs::of_dataset(ui, &all_jobs, id))
            (editions.guard)
            (rule_links)
            (membership.section(ui))
            (suggested_improvements(index, ui, &view))
            (usage_section(ui, id, used, uses_this_month))
        };
        let (title, _) = ui.frame.title(&view.summary.title);
        Ok(ui.in_layout(title, "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

fn usage_section(
    ui: &AdminUi<'_>,
    dataset: EntityId,
    used: UsageTotals,
    uses_this_month: u64,
) -> Html {
    html! {
        h2 { (ui.text(crate::i18n::uses::TITLE)) }
        @if uses_this_month > 0 {
            p { (ui.text(msg::USED_THIS_MONTH)) " " (ui.language().number(uses_this_month)) }
        }
        @if used.uses.total() > 0 {
            p { (usage_link(ui.frame, used, ("dataset", &dataset.to_string()))) }
        } @else if uses_this_month == 0 {
            p { (ui.text(msg::NOT_USED)) }
        }
    }
}

/// Returns the dataset with only the files on one page. A long list begins with the latest edition.
fn page_of_files(view: &DatasetView, from: &str) -> (FilePage, DatasetView) {
    let page = FilePage::new(view.files.len(), from);
    let mut listed = view.clone();
    if page.is_one_of_several() {
        listed.files.sort_by_key(|file| Reverse(file.newest().map(|newest| newest.issued_at)));
        listed.files = page.of(&listed.files).to_vec();
    }
    (page, listed)
}

/// Returns the holders of each file's newest edition, if the node has a replica service.
fn file_holders(
    app: &App,
    ui: &AdminUi<'_>,
    view: &DatasetView,
) -> Result<Vec<FileReplicas>, ApiError> {
    match app.replica_reporter(ui.language()) {
        Ok(mut reporter) => Ok(reporter.dataset(view, Coverage::Newest)?.files),
        Err(_) => Ok(Vec::new()),
    }
}

/// Lists what DCAT-AP-SE asks of the description, with links to the fields. Reads the disk.
fn suggested_improvements(index: &Index, ui: &AdminUi<'_>, view: &DatasetView) -> Html {
    // Only the agency's own datasets have a form.
    let Ok((described, existing)) = own_dataset(index, view.summary.id) else { return html! {} };
    let address = ui.path_with("/share/dataset", [("of", &*view.summary.id.to_string())]);
    let read_only = ReadOnlyFields::new(&described.description, existing.kept(existing.draft()));
    let form = findings::Form { address: &address, read_only, files: &view.files };
    findings::published(ui.language(), &described.description, &form)
}

fn heading(ui: &AdminUi<'_>, view: &DatasetView) -> Html {
    let (title, lang) = ui.frame.title(&view.summary.title);
    let id = view.summary.id.to_string();
    html! {
        h1 lang=[lang] { (title) }
        p.actions {
            a.button.second href=(ui.path_with("/share/dataset", [("of", &*id)])) { (ui.text(msg::EDIT_DESCRIPTION)) }
            a.button.second href=(ui.path(&format!("/dataset/{id}"))) { (ui.text(msg::AS_VISITOR)) }
            a.button.second href=(ui.path_with("/share/withdraw", [("id", &*id)])) { (ui.text(admin::WITHDRAW)) }
        }
    }
}

/// Shows the result of the last action, and the earlier editions that should be deleted.
fn notices(
    ui: &AdminUi<'_>,
    publisher: &Publisher,
    (view, membership): (&DatasetView, &Membership),
    done: &str,
) -> Html {
    let address = ui.path(&format!("/dataset/{}", view.summary.id));
    let notice = match done {
        "shared" | "corrected" => Some(msg::IS_PUBLISHED),
        "same" => Some(msg::IS_SAME),
        "accepted" => Some(correct::IS_ACCEPTED),
        "taken-back" => Some(msg::IS_DELETED),
        "edition-deleted" => Some(msg::EDITION_DELETED),
        "given-up" => Some(msg::IS_GIVEN_UP),
        "current" => Some(held::IS_CURRENT),
        "tables" => Some(super::multi_file::SAVED),
        "guard" => Some(held::GUARD_SAVED),
        "joined" => Some(joining::IS_JOINED),
        "left" => Some(joining::HAS_LEFT),
        _ => None,
    };

    html! {
        @if let Some(notice) = notice {
            p.done role="status" { "✓ " (ui.text(notice)) " " a href=(address) { (ui.text(admin::VIEW)) } }
        }
        @if done == "no-review" { p.notice role="status" { (ui.text(msg::NO_REVIEW)) } }
        @if matches!(done, "shared" | "corrected" | "accepted" | "joined") {
            @for specification in &membership.followed { p { (combined_link(ui, specification)) } }
        }
        @if matches!(done, "taken-back" | "edition-deleted") {
            p { a href={ (ui.path(super::replicas::PATH)) "#removals" } { (ui.text(replicas::FOLLOW_REMOVAL)) } }
        }
        (removal::notices(ui, publisher, view, done))
        @if done == "corrected" { (removal::offer_after_correction(ui, view)) }
        @for file in &view.files {
            @for edition in earlier_with_findings(publisher.files(), file) {
                div.errors role="alert" {
                    p { strong { (file.name) } ": " (ui.text(msg::EARLIER_HAS_FINDINGS)) }
                    (removal::of_edition(ui, view, file, edition))
                }
            }
        }
    }
}

/// Lists a dataset's files, with their copies and the buttons that review and delete them.
pub(super) fn list(ui: &AdminUi<'_>, view: &DatasetView, copies: &[FileReplicas]) -> Html {
    html! {
        h2 #files { (ui.text(general::FILES)) }
        @if view.files.is_empty() { p { (ui.text(msg::NO_FILES)) } } @else {
            ul.own.own-files { @for file in &view.files { li {
                @let newest = file.newest();
                @let replicas = newest.and_then(|edition| copies.iter().find(|replicas| edition.file == replicas.edition));
                div {
                    a href=(files::address(view, file)) { (file.name) }
                    @if let Some(table) = newest.and_then(|edition| edition.tables.first()) {
                        div.quiet { (rows(ui.frame, table.rows)) }
                    }
                    @if let Some(replicas) = replicas {
                        p.quiet.holders { (holders::summary(ui.language(), replicas)) }
                        (holders::names(ui.language(), replicas))
                    }
                }
                (review_form(ui, view, file))
                (super::editions::earlier(ui, view, file))
                (removal::of_file(ui, view, file))
            } } }
        }
    }
}

/// The button that starts the review of a published file, if it has a table.
fn review_form(ui: &AdminUi<'_>, view: &DatasetView, file: &DataFile) -> Html {
    html! {
        @if file.has_table() {
            (ui.form(review::PATH, &[("dataset", &view.summary.id), ("name", &file.name)], &html! {
                button.button.second type="submit" name="do" value="begin" {
                    (ui.text(correct::REVIEW)) span.hidden { " " (file.name) }
                }
            }))
        }
    }
}

/// Lists datasets with their uploaded files under a lead sentence; nothing if there are none.
pub(super) fn by_dataset(ui: &AdminUi<'_>, lead: Words, datasets: &[DatasetFiles]) -> Html {
    html! {
        @if !datasets.is_empty() {
            p.warning { (ui.text(lead)) }
            ul { @for dataset in datasets { li {
                a href=(ui.path(&format!("/dataset/{}", dataset.id))) { (dataset.title) }
                ": " (dataset.files.join(", "))
            } } }
        }
    }
}
