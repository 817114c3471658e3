//! The pages for staff. Agency staff sign in with a token to add, edit, import and
//! withdraw datasets, manage sources and govern the federation.
//!
//! Invariants:
//! - CSRF protection: a request changes nothing if it comes from another site or if its body lacks
//!   the session's CSRF token ([`auth::Submitted`]).
//! - A session gives access to the web UI but not to the API. The token never appears in a URL, and
//!   no response may be cached.
//! - Every change is followed by a redirect, so that reloading a page does not repeat it.

pub(super) use auth::csrf_token_of;
use axum::Router;
use axum::extract::DefaultBodyLimit;
use axum::response::Response;
use axum::routing::{get, post};
pub(super) use dataset_page::offer;
use dela_http::app::App;
use dela_http::middleware::security_headers::PrivatePage;
use dela_http::session::SessionKey;
use dela_protocol::api::{ListingSettings, PublisherCount};
use dela_protocol::id::EntityId;
use dela_protocol::limits::FILE_BYTES_MAX;

use super::i18n::language::Language;

mod ask;
mod auth;
mod calendar;
mod campaigns;
mod confirm;
mod contract;
mod dataset;
mod dataset_form;
mod dataset_page;
mod datasets;
mod draft;
mod editions;
mod entrance;
mod field;
mod files;
mod findings;
mod govern;
mod guide;
mod health;
mod held;
mod import;
mod jobs;
mod joining;
mod layout;
mod links;
mod multi_file;
mod notes;
mod notices;
mod organisations;
mod overview;
mod placement;
mod places;
mod preview;
mod recovery_key;
mod removal;
mod replicas;
mod review;
mod series_rules;
mod setup;
mod sign_in;
mod sources;
mod specifications;
mod suggestions;
mod tokens;
mod trash;
mod twin;
mod unpublished;
mod updating;
mod waiting;
mod went_back;

use files::UploadTarget;
use layout::AdminUi;
use waiting::WaitingFile;

/// The allowance for the rest of an upload form: the CSRF token and the multipart boundaries.
const UPLOAD_FRAME_BYTES: usize = 64 * 1024;

/// The most characters of rejected input that are shown again, which is enough for any valid URL.
const TYPED_CHARS_MAX: usize = 2_000;

/// The unfinished work of one session.
#[derive(Debug, Default)]
struct Workspace {
    drafts: draft::SavedDrafts,
    /// The id of the draft that was published last, and its dataset.
    published: Option<(String, EntityId)>,
    import: Option<import::StagedImport>,
    /// The files under review for published datasets, the latest first, each after its dataset's
    /// name in URLs.
    files: Vec<(String, WaitingFile)>,
    typed: RejectedInput,
    /// The first run of a new job, until its file is under review.
    first_run: Option<jobs::connect::FirstRun>,
    /// The specification that is being added or revised.
    specification: Option<specifications::draft::StagedSpecification>,
    /// A newly created token, kept until it has been shown once.
    made: Option<tokens::NewTokenView>,
    /// The result of changing a pin or an exclusion, kept until it has been shown once.
    replica_rule: replicas::rules::Outcome,
}

impl Workspace {
    /// Ends the review of a dataset's file, and returns the file.
    fn end_review(&mut self, dataset: &str) -> Option<WaitingFile> {
        let position = self.files.iter().position(|(reviewed, _)| reviewed == dataset)?;
        Some(self.files.remove(position).1)
    }

    /// Returns the file that is under review for a dataset or a draft.
    fn waiting(&mut self, target: UploadTarget<'_>) -> Option<&mut WaitingFile> {
        match target {
            UploadTarget::Dataset(id) => {
                self.files.iter_mut().find(|(reviewed, _)| reviewed == id).map(|(_, file)| file)
            }
            UploadTarget::Draft(id) => self.drafts.file_mut(id),
        }
    }
}

/// Access to the unfinished work of each session.
trait Workspaces {
    /// Calls `action` with the workspace of a session. Returns `None` if the session has ended.
    fn with_workspace<T>(
        &self,
        key: &SessionKey,
        action: impl FnOnce(&mut Workspace) -> T,
    ) -> Option<T>;

    /// Calls `action` with every workspace, to enforce the limits that apply to all together.
    fn for_each_workspace(&self, action: impl FnMut(&mut Workspace));
}

impl Workspaces for App {
    fn with_workspace<T>(
        &self,
        key: &SessionKey,
        action: impl FnOnce(&mut Workspace) -> T,
    ) -> Option<T> {
        self.sessions.with_workspace(key, |workspace| workspace.contents().map(action)).flatten()
    }

    fn for_each_workspace(&self, mut action: impl FnMut(&mut Workspace)) {
        self.sessions.for_each_workspace(|workspace| {
            if let Some(workspace) = workspace.contents() {
                action(workspace);
            }
        });
    }
}

/// Rejected input from the forms for sources and imports, kept to fill the form in again. It is not
/// passed in the page's URL, because the typed URL may be internal or contain a key.
#[derive(Debug, Clone, Default)]
struct RejectedInput {
    address: String,
    owner: String,
    every: String,
    grace: String,
    /// Whose catalogue it is, and which of its publishers are wanted.
    listing: ListingSettings,
    /// The catalogue's publishers other than the agency, if it has been read.
    others: Vec<PublisherCount>,
}

/// Marks a response as private, so that it is not cached and its forms submit their origin.
pub(super) fn mark_private(mut response: Response) -> Response {
    response.extensions_mut().insert(PrivatePage);
    response
}

/// Returns the routes that respond quickly.
pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/share", get(overview::page))
        .route(unpublished::DISCARD_PATH, post(unpublished::discard))
        .merge(sign_in::routes())
        .route(setup::DISMISS_PATH, post(setup::dismiss))
        .route(entrance::PATH, get(entrance::page))
        .route("/share/dataset/check", post(dataset::check))
        .route("/share/datasets", get(datasets::list))
        .route("/share/withdraw", get(datasets::confirm).post(datasets::withdraw))
        .route("/share/undo", post(datasets::undo))
        .route("/share/resume", post(datasets::resume))
        .route(files::PATH, get(dataset_page::page))
        .route(removal::PATH, get(removal::next_steps).post(removal::remove))
        .route(removal::RESUME_PATH, post(removal::resume))
        .route(joining::membership::JOIN_PATH, post(joining::membership::join))
        .route(joining::membership::LEAVE_PATH, post(joining::membership::leave))
        .merge(specifications::routes())
        .merge(suggestions::routes())
        .merge(campaigns::routes())
        .merge(notices::routes())
        .route(trash::PATH, get(trash::list))
        .route("/share/trash/file", get(trash::download))
        .route(trash::DELETE_PATH, post(trash::delete))
        .route("/share/import", get(import::form))
        .route("/share/import/difference", get(import::difference))
        .route(import::INVENTORY_PATH, get(import::download_inventory))
        .route("/share/import/report", get(import::report))
        .route("/share/sources/run", post(sources::run))
        .route("/share/sources/accept", post(sources::accept))
        .route("/share/sources/change", post(sources::change))
        .route(replicas::PATH, get(replicas::page))
        .route(replicas::COPIES_PATH, get(replicas::copies))
        .route(replicas::rules::RULE_PATH, post(replicas::rules::change))
        .route("/share/health", get(health::page))
        .route(tokens::PATH, get(tokens::page).post(tokens::add))
        .route("/share/access/revoke", post(tokens::revoke))
        .route("/share/access/enable", post(tokens::enable))
        .route(went_back::PATH, get(went_back::page).post(went_back::resume))
        .route(twin::CONFIRM_PATH, post(twin::confirm))
        .route(notes::PATH, get(notes::inbox::list).post(notes::inbox::settle))
        .route(notes::edit::PATH, get(notes::edit::form).post(notes::edit::save))
        .route(notes::edit::WITHDRAW_PATH, post(notes::edit::withdraw))
        .route("/share/note", get(notes::form).post(notes::submit))
        .merge(ask::routes())
        .route(guide::PATH, get(guide::page))
        .merge(jobs::routes())
        .route(links::FETCH_PATH, post(links::fetch))
        .route(links::PATH, get(links::list).post(links::set_link_checking))
        .route("/share/federation", get(govern::page))
        .route(govern::invite::PATH, get(govern::invite::page))
        .route(govern::join::PATH, get(govern::join::page).post(govern::join::check))
        .route("/share/federation/show", post(govern::unhide))
        .route("/share/federation/withdraw", post(govern::withdraw))
        .route("/share/federation/admit-review", post(govern::applicants::review))
        .route("/share/federation/admit-selected", post(govern::applicants::admit))
        .route("/share/federation/domain", post(govern::domain))
        .route("/share/federation/{deed}", get(confirm::ask).post(confirm::execute))
}

/// Returns the routes that read whole catalogues or files.
pub(crate) fn slow_routes() -> Router<App> {
    Router::new()
        .route("/share/import/file", post(import::read_file))
        .route("/share/import/address", post(import::read_address))
        .route(recovery_key::PATH, get(recovery_key::page).post(recovery_key::register))
        .route(recovery_key::DOWNLOAD_PATH, get(recovery_key::download))
        .route(health::ACCEPT_PATH, post(health::accept_single_copy))
        .route(setup::PATH, get(setup::page).post(setup::save))
        .route("/share/trash/restore", post(trash::restore))
        .route(editions::CURRENT_PATH, post(editions::make_current))
        .route(editions::KEPT_PATH, get(editions::kept_page).post(editions::keep))
        .route(updating::PATH, get(updating::page).post(updating::choose))
        .route(jobs::address::PATH, post(jobs::address::identify))
        .merge(held::routes())
        .merge(organisations::routes())
        .route("/share/sources", get(sources::list).post(sources::add))
        .route("/share/sources/remove", post(sources::remove))
        .merge(contract::routes())
        .merge(series_rules::routes())
        .merge(multi_file::routes())
        .route(health::MAIL_PATH, post(health::test_mail))
        .route("/share/dataset", get(dataset::form).post(dataset::submit))
        .route("/share/dataset/preview", get(dataset::preview))
        .route(dataset::PUBLISH_PATH, post(dataset::publish))
        .route(review::PATH, get(review::show).post(review::change))
        .route(joining::page::PATH, get(joining::page::show).post(joining::page::change))
        .route(joining::page::SAVE_PATH, post(joining::page::save))
        .merge(specifications::slow_routes())
        .route("/share/import/do", post(import::execute))
        .layer(DefaultBodyLimit::max(FILE_BYTES_MAX + UPLOAD_FRAME_BYTES))
        .merge(
            // No body limit is needed here, because uploads are streamed to disk and limited there.
            Router::new()
                .route("/share/files/send", post(files::send))
                .route(files::PUBLISH_PATH, post(files::share))
                .layer(DefaultBodyLimit::disable()),
        )
}
