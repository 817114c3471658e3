//! Records a request in the audit log, with its target's title and its result, and reads the log
//! back.
//!
//! Invariant: an entry is written when its request ends, even if the client disconnects first.

use core::fmt::Display;
use std::sync::Arc;

use axum::http::StatusCode;
use axum::http::header::LOCATION;
use axum::response::Response;
use dela_core::identity::audit_log::{ABOUT_CHARS_MAX, AuditDetails, AuditEntry, AuditLog};
use dela_core::tasks::spawn_blocking;
use dela_os::clock::now;
use dela_protocol::api::{Deed, Extended};
use dela_protocol::dcat::Resource;
use parking_lot::Mutex;

use crate::access::audit_sentence::{TargetKind, target};
use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::paths::is_admin_path;

/// The values of `done` with which a form redirects without having changed anything.
const UNCHANGED_OUTCOMES: [&str; 10] = [
    "findings",
    "look-again",
    "misfit",
    "restricted",
    "same",
    "taken",
    "too-late",
    "unanswered",
    "unchanged",
    "unsaid",
];

/// The forms that have changed nothing unless they redirect with `done`.
const FORMS_REPORTING_SUCCESS: [&str; 3] =
    ["/share/files/mapping", "/share/sources/remove", "/share/specifications/publish"];

/// The routes whose field `name` is the name of a file.
const ROUTES_WITH_FILE_NAME: [&str; 7] = [
    "/share/files/take-back",
    "/share/files/current",
    "/share/files/kept",
    "/api/v1/datasets/{id}/files",
    "/api/v1/datasets/{id}/files/current",
    "/api/v1/datasets/{id}/files/kept",
    "/api/v1/previews",
];

/// The audit entry of the current request. A handler adds the details that the route does not show.
#[derive(Debug, Clone, Default)]
pub struct About(Arc<Mutex<Draft>>);

#[derive(Debug, Default)]
struct Draft {
    /// `None` for a request that is not recorded.
    deed: Option<Deed>,
    name: Option<String>,
    details: AuditDetails,
}

impl About {
    /// Sets the target. Only the first call has an effect.
    pub fn set_target(&self, name: impl Display) {
        self.0.lock().name.get_or_insert_with(|| name.to_string());
    }

    /// Names the file that the request concerns.
    pub fn file(&self, name: &str) {
        self.0.lock().details.file = Some(shortened(name)).filter(|name| !name.is_empty());
    }

    /// Names the tokens that were revoked along with a user's sessions.
    pub(crate) fn revoked(&self, tokens: &[String]) {
        self.0.lock().details.revoked = tokens.to_vec();
    }

    /// Records that a form was rejected without taking effect.
    pub fn changed_nothing(&self) {
        self.0.lock().details.changed = Some(false);
    }

    /// Takes the details from a query string.
    pub(super) fn read_parameters(&self, query: &str) {
        let path = self.path();
        if !is_admin_path(&path) {
            let pairs: Vec<_> = form_urlencoded::parse(query.as_bytes()).collect();
            self.read_fields(|name| {
                pairs.iter().find(|(key, _)| key == name).map_or("", |(_, value)| value.as_ref())
            });
        }
    }

    /// Takes the file's name and the chosen option from a request's fields.
    pub fn read_fields<'a>(&self, field: impl Fn(&str) -> &'a str) {
        let path = self.path();
        if ROUTES_WITH_FILE_NAME.contains(&path.as_str()) {
            self.file(field("name"));
        }
        let choice = chosen_option(&path, field);
        self.0.lock().details.choice = choice.map(str::to_owned);
    }

    /// Looks up the target's title, unless it is known. This must precede an action that removes
    /// the target.
    pub async fn find_title(&self, app: &App) {
        let is_wanted = |entry: &AuditEntry| entry.more.title.is_none() && target(entry).is_some();
        let Some(entry) = self.entry().filter(is_wanted) else { return };
        let app = app.clone();
        let title = spawn_blocking(move || target_title(&app, &entry)).await;
        self.0.lock().details.title = title.ok().flatten();
    }

    fn path(&self) -> String {
        self.0.lock().deed.as_ref().map_or_default(|deed| deed.path.clone())
    }

    /// Returns the entry as it would be written now.
    fn entry(&self) -> Option<AuditEntry> {
        let draft = self.0.lock();
        let deed = draft.deed.clone()?;
        let names = [deed.about.as_deref(), draft.name.as_deref()].into_iter().flatten();
        let names: Vec<&str> = names.filter(|name| !name.is_empty()).collect();
        let about = Some(without_secrets(&names.join(" "))).filter(|about| !about.is_empty());
        Some(Extended { base: Deed { at: now(), about, ..deed }, more: draft.details.clone() })
    }
}

/// Returns which use of its route a request is, if the route has several.
fn chosen_option<'a>(route: &str, field: impl Fn(&str) -> &'a str) -> Option<&'static str> {
    let yes_or_no = |name: &str| if field(name) == "yes" { "yes" } else { "no" };
    let is_set = |name: &str| matches!(field(name), "yes" | "true");

    let option = match route {
        "/share/files/take-back" | "/api/v1/datasets/{id}/files" | "/api/v1/previews" => {
            if is_set("personal_data") {
                "personal"
            } else if field("edition").is_empty() {
                return None;
            } else {
                "edition"
            }
        }
        "/share/files/kept" => yes_or_no("is_kept"),
        "/share/files/share" if field("do") == "give-up" => "give-up",
        "/share/federation/{deed}" if !field("motion").is_empty() => yes_or_no("for"),
        "/share/links" => yes_or_no("is_on"),
        "/share/went-back" | "/api/v1/resume" if is_set("accept_loss") => "accept-loss",
        // In entries of releases up to 0.4.0, these forms only requested a withdrawal.
        "/share/withdraw" | "/share/resume" => "done",
        "/share/notes" => match field("deed") {
            "delete" => "delete",
            "pass" => "pass",
            "own" => "own",
            "open" => "publish",
            "review" => return None,
            _ => "answer",
        },
        _ => return None,
    };
    Some(option)
}

/// Writes a request's entry when it is dropped.
pub(super) struct PendingAuditEntry {
    log: AuditLog,
    about: About,
}

impl PendingAuditEntry {
    pub(super) fn new(app: &App, about: &About, deed: Deed) -> Self {
        about.0.lock().deed = Some(deed);
        Self { log: app.access.audit_log().clone(), about: about.clone() }
    }

    /// Records the response's status, and for a form whether it took effect.
    pub(super) fn set_result(&self, response: &Response) {
        let path = self.about.path();
        let location = response.headers().get(LOCATION).and_then(|value| value.to_str().ok());
        if location.is_some_and(|location| redirects_without_change(&path, location)) {
            self.about.changed_nothing();
        }
        let mut draft = self.about.0.lock();
        if is_admin_path(&path) && response.status().as_u16() < 400 {
            draft.details.changed.get_or_insert(true);
        }
        if let Some(deed) = &mut draft.deed {
            deed.status = Some(response.status().as_u16());
        }
    }
}

impl Drop for PendingAuditEntry {
    fn drop(&mut self) {
        if let Some(Extended { mut base, more }) = self.about.entry() {
            // An entry without a status means that the client disconnected.
            if std::thread::panicking() {
                base.status = Some(StatusCode::INTERNAL_SERVER_ERROR.as_u16());
            }
            self.log.note_with(base, more);
        }
    }
}

/// Returns whether the form at `path` redirects to `location` because it changed nothing.
fn redirects_without_change(path: &str, location: &str) -> bool {
    let (url, fragment) = location.split_once('#').unwrap_or((location, ""));
    let query = url.split_once('?').map_or("", |(_, query)| query);
    let parameter = |name: &str| {
        let mut pairs = form_urlencoded::parse(query.as_bytes());
        pairs.find(|(key, _)| key == name).map(|(_, value)| value.into_owned())
    };
    let is_unchanged = match parameter("done") {
        Some(outcome) => UNCHANGED_OUTCOMES.contains(&outcome.as_str()),
        None => FORMS_REPORTING_SUCCESS.contains(&path),
    };
    let is_rejected_rule = path == "/share/replicas/rule" && fragment == "subject";
    is_unchanged || is_rejected_rule || parameter("fault").is_some()
}

/// Returns a page of the log, newest first, and the next page's cursor. Entries without a title get
/// their target's present one. This reads the disk.
pub fn read_log(
    app: &App,
    before: Option<u64>,
    limit: usize,
) -> ApiResult<(Vec<AuditEntry>, Option<u64>)> {
    let page = app.access.audit_log().read_entries(before, limit);
    let (mut entries, next) = page.map_err(|error| ApiError::internal(&error))?;
    for entry in entries.iter_mut().filter(|entry| entry.more.title.is_none()) {
        entry.more.title = target_title(app, entry);
    }
    Ok((entries, next))
}

/// Returns the present title of an entry's target. This reads the disk.
fn target_title(app: &App, entry: &AuditEntry) -> Option<String> {
    let (kind, id) = target(entry)?;
    let index = &app.index;
    let title = match kind {
        TargetKind::Entry => {
            let name = index.own_first(id.parse().ok()?).ok()?;
            let described = index.described(&name).ok()?;
            Resource::of(&described.description).title_in(&["sv", "en"])?.to_owned()
        }
        TargetKind::TrashedFile => {
            let mut files = app.publisher.trash().ok()?.files;
            files.retain(|file| file.id.starts_with(id));
            if files.len() > 1 {
                return None;
            }
            files.pop()?.name?
        }
        TargetKind::Source => {
            without_secrets(&app.scheduler.as_ref()?.sources().source(id).ok()?.address)
        }
        TargetKind::Specification => index.specification(id).ok()?.title.clone(),
        TargetKind::Agency => agency_name(app, id)?,
        TargetKind::Motion => {
            let motions = app.council.as_ref()?.report().motions;
            motions.into_iter().find(|motion| motion.id.to_string().starts_with(id))?.name
        }
        TargetKind::Token | TargetKind::User => return None,
    };
    Some(shortened(&title)).filter(|title| !title.is_empty())
}

fn agency_name(app: &App, id: &str) -> Option<String> {
    let agency = app.index.agency_named(id).ok()?;
    // An applicant's profile is not replicated yet.
    let applications = app.council.as_ref().map_or_default(|council| council.report().applications);
    match applications.into_iter().find(|application| application.agency == agency) {
        Some(application) => Some(application.name),
        None => Some(app.index.profile(&agency).ok()?.name),
    }
}

fn shortened(name: &str) -> String {
    name.chars().filter(|c| !c.is_control()).take(ABOUT_CHARS_MAX).collect()
}

/// Shortens a name for the log, and removes the parts of a URL that may be secret: its query and
/// its credentials.
fn without_secrets(name: &str) -> String {
    let without_query = name.split('?').next().unwrap_or_default();
    let Some((scheme, after_scheme)) = without_query.split_once("://") else {
        return shortened(without_query);
    };

    let authority_end = after_scheme.find('/').unwrap_or(after_scheme.len());
    let (authority, path) = after_scheme.split_at(authority_end);
    let host_without_credentials = authority.rsplit('@').next().unwrap_or_default();
    shortened(&format!("{scheme}://{host_without_credentials}{path}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn secrets_in_a_url_are_not_logged() {
        for (name, logged) in [
            ("3fa4b21c", "3fa4b21c"),
            ("https://data.example.org/d/1", "https://data.example.org/d/1"),
            ("https://anna:hemlig@data.example.org/a@b?key=7", "https://data.example.org/a@b"),
            ("https://hemlig@data.example.org", "https://data.example.org"),
            ("ett\nnamn", "ettnamn"),
        ] {
            assert_eq!(without_secrets(name), logged);
        }
    }

    #[test]
    fn a_long_name_is_cut() {
        assert_eq!(without_secrets(&"ö".repeat(1_000)).chars().count(), ABOUT_CHARS_MAX);
    }
}
