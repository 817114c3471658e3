//! Request handlers for filling in, validating and publishing a dataset.

use core::time::Duration;

use axum::extract::State;
use axum::http::StatusCode;
use axum::response::Response;
use dela_catalogue::compose::draft::{
    DISTRIBUTIONS_MAX, Draft, DraftDistribution, PublisherFields,
};
use dela_catalogue::vocabulary::is_restricted;
use dela_core::files::uploads::UploadError;
use dela_core::publish::{EditionPlan, PublishError, title_of};
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::DatasetFiles;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use maud::{Markup, html};

use super::auth::{Fields, SignedIn, Submitted, apart, refused};
use super::dataset_form::FormView;
use super::draft::{BaseRevision, Outcome, SavedDraft, own_dataset};
use super::field::Fields as FormFields;
use super::files::Chosen;
use super::findings::Form;
use super::joining::{self, Following};
use super::layout::{fragment, go, refuse};
use super::waiting::{Acceptance, WaitingFile};
use super::{FormPage, dataset_form, findings, preview as shown_before, review};
use crate::admin::Workspaces as _;
use crate::i18n::admin::form as say;

impl SavedDraft {
    /// Parses a draft from the fields of its form.
    fn from_fields(fields: &Fields) -> Self {
        let of = fields.one("of").parse().ok().zip(fields.one("record").parse().ok());
        Self {
            id: fields.one("draft").to_owned(),
            draft: Draft::from_fields(fields.pairs()),
            of: of.map(|(id, record)| BaseRevision { id, record }),
            file: None,
        }
    }
}

/// Shows the form: empty, of a published dataset (`of`), or as it was left (`draft`). `check` shows
/// its faults, and `open` unfolds the section that has a field.
pub(super) async fn form(State(app): State<App>, signed: SignedIn) -> Response {
    let (draft, of) = (signed.asked("draft"), signed.asked("of"));
    let is_checked = !signed.asked("check").is_empty();
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.find(&draft)).flatten();
    if kept.is_none() && !draft.is_empty() {
        return refuse(signed.language(), StatusCode::NOT_FOUND, say::GONE, say::GONE_TEXT);
    }
    let file = kept.as_ref().and_then(|kept| kept.file.as_ref());
    let following = match Following::load(&app, &signed, Chosen::Draft(&draft), file).await {
        Ok(following) => following,
        Err(response) => return response,
    };
    let shares = app.publisher.shares().clone();
    let uploads = app.publisher.uploads().clone();
    let linked = signed.asked("open");
    signed
        .show(app, move |index, sheet| {
            let (sketch, existing) = match (kept, of.parse().ok()) {
                (Some(sketch), _) => {
                    let existing = sketch.of.map(|of| own_dataset(index, of.id)).transpose()?;
                    (sketch, existing)
                }
                (None, Some(id)) => {
                    let (described, existing) = own_dataset(index, id)?;
                    let of = Some(BaseRevision { id, record: described.record.id() });
                    let mut draft = existing.draft().clone();
                    PublisherFields::of(&described.description)
                        .unwrap_or_default()
                        .fill(&mut draft);
                    (SavedDraft { draft, of, ..SavedDraft::default() }, Some((described, existing)))
                }
                (None, None) => (SavedDraft::blank(index, sheet.frame.site())?, None),
            };
            let outcome =
                is_checked.then(|| sketch.outcome(index, sheet.language())).transpose()?;
            let faults = match outcome {
                Some(Outcome::Faults(faults)) => faults,
                _ => Vec::new(),
            };
            let existing = existing.as_ref();
            let kept = existing.map(|(_, one)| one.kept(&sketch.draft)).unwrap_or_default();
            let upload = sketch.file.as_ref().and_then(WaitingFile::upload);
            Ok(dataset_form::page(
                sheet,
                &FormView {
                    sketch: &sketch,
                    faults: &faults,
                    linked: &linked,
                    files: &sketch.files(index)?,
                    has_fixed_publisher: existing
                        .is_some_and(|(one, _)| PublisherFields::of(&one.description).is_none()),
                    kept: &kept,
                    following: &following,
                    is_kept: sketch.of.is_some_and(|of| shares.keeper(&of.id).is_some()),
                    lacks_file: upload.is_some_and(|upload| uploads.arrived(upload).is_err()),
                },
            ))
        })
        .await
}

/// Saves the form as a draft, and redirects according to the button that was pressed.
pub(super) async fn submit(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let mut sketch = SavedDraft::from_fields(&fields);
    let wanted = fields.one("do");
    let parts = &mut sketch.draft.distributions;
    let mut place = None;
    if wanted == "add" && parts.len() < DISTRIBUTIONS_MAX {
        place = Some(format!("d{}", parts.len()));
        parts.push(DraftDistribution::default());
    } else if let Some(number) = wanted.strip_prefix("remove-").and_then(|n| n.parse().ok())
        && parts.len() > number
    {
        parts.remove(number);
        let previous = format!("d{}", usize::saturating_sub(number, 1));
        place = Some(if parts.is_empty() { "where".to_owned() } else { previous });
    }
    let kept = sketch.clone();
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.keep(kept));
    let id = match kept {
        Some(Ok(id)) => id,
        Some(Err(error)) => {
            return refused(
                ApiError::internal(&std::io::Error::other(error.to_string())),
                language,
            );
        }
        None => return refuse(language, StatusCode::NOT_FOUND, say::GONE, say::GONE_TEXT),
    };
    if wanted == "correct" {
        return go(language, review::PATH, [("draft", id.as_str())], "");
    }
    let chosen = (wanted == "specification").then(|| fields.one("specification"));
    if let Some(chosen) = chosen.or(wanted.strip_prefix("specification:")) {
        let pairs = [("draft", id.as_str()), ("specification", chosen)];
        return go(language, joining::page::PATH, pairs, "");
    }
    if let Some(place) = place {
        return go(language, "/share/dataset", [("draft", id.as_str()), ("open", &place)], &place);
    }
    let outcome = apart(language, move || sketch.outcome(&app.index, language)).await;
    match outcome {
        Err(response) => response,
        Ok(Outcome::Made(..)) => {
            go(language, "/share/dataset/preview", [("draft", id.as_str())], "")
        }
        Ok(Outcome::Faults(_)) => {
            go(language, "/share/dataset", [("draft", id.as_str()), ("check", "1")], "errors")
        }
        Ok(Outcome::Moved) => moved(language),
    }
}

fn moved(language: dela_catalogue::language::Language) -> Response {
    refuse(language, StatusCode::CONFLICT, say::MOVED, say::MOVED_TEXT)
}

/// Validates the form while the user types, and responds with an HTML fragment.
pub(super) async fn check(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let mut sketch = SavedDraft::from_fields(&fields);
    let kept =
        app.with_workspace(&signed.key, |workspace| workspace.drafts.find(&sketch.id)).flatten();
    sketch.file = kept.and_then(|kept| kept.file);
    let draft = sketch.draft.clone();
    let judge = move || Ok((sketch.outcome(&app.index, language)?, sketch.files(&app.index)?));
    match apart(language, judge).await {
        Err(response) => response,
        Ok((Outcome::Made(description, closed), files)) => {
            let form = Form { address: "", closed, files: &files };
            fragment(findings::dataset(language, &description, &form))
        }
        Ok((Outcome::Faults(faults), _)) => {
            let fields = FormFields { language, faults: &faults, kept: &[] };
            fragment(html! {
                h2 { (say::FAULTS.text(language)) }
                (dataset_form::faults(&fields, &draft))
            })
        }
        Ok((Outcome::Moved, _)) => fragment(html! {
            p.warning { (say::MOVED.text(language)) ". " (say::MOVED_TEXT.text(language)) }
        }),
    }
}

/// Shows a draft as the public will see it.
pub(super) async fn preview(State(app): State<App>, signed: SignedIn) -> Response {
    let language = signed.language();
    let (draft, fault) = (signed.asked("draft"), signed.asked("fault"));
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.find(&draft)).flatten();
    let Some(sketch) = kept else {
        return refuse(language, StatusCode::NOT_FOUND, say::GONE, say::GONE_TEXT);
    };
    let (index, file) = (app.index.clone(), sketch.file.clone());
    let listed = sketch.clone();
    let outcome = apart(language, move || sketch.outcome(&index, language)).await;
    match outcome {
        Err(response) => response,
        Ok(Outcome::Made(description, closed)) => {
            let following = Following::load(&app, &signed, Chosen::Draft(&draft), file.as_ref());
            let following = match following.await {
                Ok(following) => following,
                Err(response) => return response,
            };
            let own_files = app.publisher.own_files().clone();
            let make = move |index: &Index, sheet: &FormPage<'_>| -> Result<Markup, ApiError> {
                let id = EntityId::of(&index.own(), description.iri());
                let named = DatasetFiles::new(id, title_of(&description), own_files.uploaded(&id)?);
                let trashed =
                    Some(named).filter(|it| !it.files.is_empty() && is_restricted(&description));
                let file = file.as_ref().map(|file| (file, fault.as_str(), &following));
                // A restricted dataset is shown and scored without files.
                let files =
                    if is_restricted(&description) { Vec::new() } else { listed.files(index)? };
                Ok(shown_before::page(
                    sheet,
                    &draft,
                    &description,
                    closed,
                    file,
                    &files,
                    trashed.as_slice(),
                ))
            };
            Box::pin(signed.show(app, make)).await
        }
        Ok(Outcome::Faults(_)) => {
            go(language, "/share/dataset", [("draft", draft.as_str()), ("check", "1")], "errors")
        }
        Ok(Outcome::Moved) => moved(language),
    }
}

/// Publishes the previewed draft.
pub(super) async fn publish(State(app): State<App>, submitted: Submitted) -> Response {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let draft = fields.one("draft").to_owned();
    let kept = app.with_workspace(&signed.key, |workspace| workspace.drafts.find(&draft)).flatten();
    let Some(sketch) = kept else {
        return refuse(language, StatusCode::NOT_FOUND, say::GONE, say::GONE_TEXT);
    };
    let (index, file) = (app.index.clone(), sketch.file.clone());
    let description = match apart(language, move || sketch.outcome(&index, language)).await {
        Err(response) => return response,
        Ok(Outcome::Made(description, _)) => *description,
        Ok(Outcome::Faults(_)) => {
            let pairs = [("draft", draft.as_str()), ("check", "1")];
            return go(language, "/share/dataset", pairs, "errors");
        }
        Ok(Outcome::Moved) => return moved(language),
    };
    let file = file.filter(|_| fields.one("without_file") != "yes");
    if file.is_some() && is_restricted(&description) {
        return super::files::not_public(language);
    }
    let file = match file {
        Some(file) => match Box::pin(accept(&app, &signed, &fields, file)).await {
            Ok(read) => Some(read),
            Err(response) => return response,
        },
        None => None,
    };
    // Publishing continues even if the client disconnects.
    let (publisher, options) = (app.publisher.clone(), findings::options(language));
    let done = tokio::spawn(async move {
        publisher.publish_entry(RecordKind::Dataset, description, options, file).await
    });
    let report = match done.await {
        Ok(Ok(report)) => report,
        Ok(Err(error)) => return refused(error, language),
        Err(error) => return refused(ApiError::internal(&error), language),
    };
    app.with_workspace(&signed.key, |workspace| workspace.drafts.forget(&draft));
    wait_until_searchable(&app).await;
    let done = if report.change.is_some() { "published" } else { "unchanged" };
    let id = report.id.to_string();
    signed.about.is(&id);
    go(language, "/share/datasets", [("done", done), ("id", id.as_str())], "")
}

/// Reads a draft's file by its confirmed schema, or returns the response that explains why not.
async fn accept(
    app: &App,
    signed: &SignedIn,
    fields: &Fields,
    file: WaitingFile,
) -> Result<EditionPlan, Response> {
    let (language, draft) = (signed.language(), fields.one("draft"));
    let back = |fault, place| {
        go(language, "/share/dataset/preview", [("draft", draft), ("fault", fault)], place)
    };
    if file.is_misfit() {
        return Err(back("misfit", "misfit"));
    }
    if !review::is_current(&file, fields.one("shown")) {
        return Err(back("look-again", ""));
    }
    match file.accept(&app.publisher, fields.one("anyway") == "yes", language).await {
        Ok(Acceptance::Ready(plan)) if plan.verdict().is_ok() => Ok(*plan),
        Ok(Acceptance::Ready(_)) => Err(back("unsaid", "anyway")),
        Ok(Acceptance::Changed(file)) => {
            review::store(app, signed, Chosen::Draft(draft), *file);
            Err(back("look-again", ""))
        }
        // The form reports that the upload has expired, and offers to choose the file again.
        Err(PublishError::Upload(UploadError::NotFound)) => {
            Err(go(language, "/share/dataset", [("draft", draft)], "file"))
        }
        Err(error) => Err(refused(error, language)),
    }
}

/// Waits briefly for the search index, so that the next page lists the newly published entry. A
/// timeout is harmless, because that page confirms the publication regardless.
pub(super) async fn wait_until_searchable(app: &App) {
    /// The index normally applies a change within a few tens of milliseconds.
    const LIST_WITHIN: Duration = Duration::from_secs(2);
    let index = app.index.clone();
    let waited = tokio::task::spawn_blocking(move || index.wait_for_search(LIST_WITHIN));
    if let Ok(Err(error)) = waited.await {
        tracing::debug!(%error, "could not read the progress of the search index");
    }
}
