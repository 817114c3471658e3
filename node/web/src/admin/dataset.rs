//! Request handlers for filling in, validating and publishing a dataset.

use core::time::Duration;

use axum::http::StatusCode;
use dela_catalogue::compose::draft::{
    DISTRIBUTIONS_MAX, Draft, DraftDistribution, PublisherFields,
};
use dela_catalogue::language::Language;
use dela_catalogue::vocabulary::is_restricted;
use dela_core::files::uploads::UploadError;
use dela_core::publish::{
    EditionPlan, EntryChange, Precondition, PublishError, WriteOptions, title_of,
};
use dela_core::query::Index;
use dela_core::tasks::spawn_blocking;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetFiles;
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use maud::{Markup, html};

use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::dataset_form::FormView;
use super::draft::{BaseRevision, Outcome, ReadOnlyFields, SavedDraft, own_dataset};
use super::field::Fields as FormFields;
use super::files::Chosen;
use super::findings::Form;
use super::joining::{self, Following};
use super::layout::{fragment, redirect, reject_with};
use super::waiting::{Acceptance, WaitingFile};
use super::{AdminUi, dataset_form, findings, preview, review};
use crate::admin::Workspaces as _;
use crate::admin::draft::{find_draft, save_draft};
use crate::i18n::admin::form as msg;
use crate::page::{PageResult, Rejection};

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
pub(super) async fn form(app: App, signed: SignedIn) -> PageResult {
    let (draft, of) = (signed.param("draft"), signed.param("of"));
    let is_checked = !signed.param("check").is_empty();
    let kept = find_draft(&app, &signed, &draft);
    if kept.is_none() && !draft.is_empty() {
        return Err(gone(signed.language()));
    }
    let file = kept.as_ref().and_then(|kept| kept.file.as_ref());
    let following = Following::load(&app, &signed, Chosen::Draft(&draft), file).await?;
    let shares = app.publisher.shares().clone();
    let uploads = app.publisher.uploads().clone();
    let linked = signed.param("open");
    let make = move |index: &Index, ui: &AdminUi<'_>| {
        let (saved, existing) = match (kept, of.parse().ok()) {
            (Some(saved), _) => {
                let existing = saved.of.map(|of| own_dataset(index, of.id)).transpose()?;
                (saved, existing)
            }
            (None, Some(id)) => {
                let (described, existing) = own_dataset(index, id)?;
                let of = Some(BaseRevision { id, record: described.record.id() });
                let mut draft = existing.draft().clone();
                PublisherFields::of(&described.description).unwrap_or_default().fill(&mut draft);
                (SavedDraft { draft, of, ..SavedDraft::default() }, Some((described, existing)))
            }
            (None, None) => (SavedDraft::blank(index, ui.frame.site())?, None),
        };
        let outcome = is_checked.then(|| saved.outcome(index, ui.language())).transpose()?;
        let faults = match outcome {
            Some(Outcome::Faults(faults)) => faults,
            _ => Vec::new(),
        };
        let existing = existing.as_ref();
        let kept = existing.map(|(_, one)| one.kept(&saved.draft)).unwrap_or_default();
        let upload = saved.file.as_ref().and_then(WaitingFile::upload);
        Ok(dataset_form::page(
            ui,
            &FormView {
                saved: &saved,
                faults: &faults,
                linked: &linked,
                files: &saved.files(index)?,
                has_fixed_publisher: existing
                    .is_some_and(|(one, _)| PublisherFields::of(&one.description).is_none()),
                kept: &kept,
                following: &following,
                is_from_source: saved.of.is_some_and(|of| shares.keeper(&of.id).is_some()),
                lacks_file: upload.is_some_and(|upload| uploads.arrived(upload).is_err()),
            },
        ))
    };
    Ok(signed.show(app, make).await)
}

/// Saves the form as a draft, and redirects according to the button that was pressed.
pub(super) async fn submit(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let mut saved = SavedDraft::from_fields(&fields);
    let wanted = fields.one("do");
    let parts = &mut saved.draft.distributions;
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
    let id = save_draft(&app, &signed, saved.clone())?.ok_or_else(|| gone(language))?;
    if wanted == "correct" {
        return redirect(language, review::PATH, [("draft", id.as_str())], "");
    }
    let chosen = (wanted == "specification").then(|| fields.one("specification"));
    if let Some(chosen) = chosen.or(wanted.strip_prefix("specification:")) {
        let pairs = [("draft", id.as_str()), ("specification", chosen)];
        return redirect(language, joining::page::PATH, pairs, "");
    }
    if let Some(place) = place {
        return redirect(
            language,
            "/share/dataset",
            [("draft", id.as_str()), ("open", &place)],
            &place,
        );
    }
    validate(&app, saved, &id, language).await?;
    redirect(language, "/share/dataset/preview", [("draft", id.as_str())], "")
}

/// Returns a draft's description. An invalid draft redirects to the form with its errors.
async fn validate(
    app: &App,
    saved: SavedDraft,
    id: &str,
    language: Language,
) -> PageResult<(Box<Description>, ReadOnlyFields)> {
    let index = app.index.clone();
    match run_blocking(move || saved.outcome(&index, language)).await? {
        Outcome::Made(description, read_only) => Ok((description, read_only)),
        Outcome::Faults(_) => {
            let pairs = [("draft", id), ("check", "1")];
            Err(Rejection::with(redirect(language, "/share/dataset", pairs, "errors")))
        }
        Outcome::Moved => {
            Err(reject_with(language, StatusCode::CONFLICT, msg::MOVED, msg::MOVED_TEXT))
        }
    }
}

fn gone(language: Language) -> Rejection {
    reject_with(language, StatusCode::NOT_FOUND, msg::GONE, msg::GONE_TEXT)
}

/// Validates the form while the user types, and responds with an HTML fragment.
pub(super) async fn check(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let mut saved = SavedDraft::from_fields(&fields);
    saved.file = find_draft(&app, &signed, &saved.id).and_then(|kept| kept.file);
    let draft = saved.draft.clone();
    let validation = move || Ok((saved.outcome(&app.index, language)?, saved.files(&app.index)?));
    let (outcome, files) = run_blocking(validation).await?;
    Ok(fragment(match outcome {
        Outcome::Made(description, read_only) => findings::dataset(
            language,
            &description,
            &Form { address: "", read_only, files: &files },
        ),
        Outcome::Faults(faults) => html! {
            h2 { (msg::FAULTS.text(language)) }
            (dataset_form::faults(&FormFields { language, faults: &faults, kept: &[] }, &draft))
        },
        Outcome::Moved => html! {
            p.warning { (msg::MOVED.text(language)) ". " (msg::MOVED_TEXT.text(language)) }
        },
    }))
}

/// Shows a draft as the public will see it.
pub(super) async fn preview(app: App, signed: SignedIn) -> PageResult {
    let language = signed.language();
    let (draft, fault) = (signed.param("draft"), signed.param("fault"));
    let saved = find_draft(&app, &signed, &draft).ok_or_else(|| gone(language))?;
    let (description, read_only) = validate(&app, saved.clone(), &draft, language).await?;
    let following =
        Following::load(&app, &signed, Chosen::Draft(&draft), saved.file.as_ref()).await?;
    let own_files = app.publisher.own_files().clone();
    let make = move |index: &Index, ui: &AdminUi<'_>| -> Result<Markup, ApiError> {
        let id = EntityId::of(&index.own(), description.iri());
        let named = DatasetFiles::new(id, title_of(&description), own_files.uploaded(&id)?);
        let trashed = Some(named).filter(|it| !it.files.is_empty() && is_restricted(&description));
        let file = saved.file.as_ref().map(|file| (file, fault.as_str(), &following));
        // A restricted dataset is shown and scored without files.
        let files = if is_restricted(&description) { Vec::new() } else { saved.files(index)? };
        let trashed = trashed.as_slice();
        Ok(preview::page(ui, &draft, &description, read_only, file, &files, trashed))
    };
    Ok(Box::pin(signed.show(app, make)).await)
}

/// Publishes the previewed draft.
pub(super) async fn publish(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let draft = fields.one("draft").to_owned();
    let saved = find_draft(&app, &signed, &draft).ok_or_else(|| gone(language))?;
    let upload = saved.file.as_ref().and_then(WaitingFile::upload).cloned();
    let file = saved.file.clone().filter(|_| fields.one("without_file") != "yes");
    let precondition = Precondition::unchanged(saved.of.map(|edited| edited.record));
    let (description, _) = validate(&app, saved, &draft, language).await?;
    if file.is_some() && is_restricted(&description) {
        return Err(super::files::not_public(language));
    }
    let job = file.as_ref().and_then(WaitingFile::planned_job);
    let file = match file {
        Some(file) => Some(Box::pin(accept(&app, &signed, &fields, file)).await?),
        None => None,
    };
    // Publishing continues even if the client disconnects.
    let node = app.clone();
    let options = WriteOptions {
        check: findings::options(language),
        precondition,
        follows_files: file.is_some(),
        ..WriteOptions::default()
    };
    let report = run_to_completion(async move {
        let change = EntryChange::Replace(RecordKind::Dataset, *description);
        let report = Box::pin(node.publisher.write_entry(change, options, file)).await?.report;
        super::jobs::connect::schedule(&node, job, report.id, None).await?;
        super::unpublished::finish(&node, upload.as_ref()).await.map(|()| report)
    })
    .await?;
    app.with_workspace(&signed.key, |workspace| workspace.drafts.forget(&draft));
    wait_until_searchable(&app).await;
    let done = if report.change.is_some() { "published" } else { "unchanged" };
    let id = report.id.to_string();
    signed.about.set_target(&id);
    redirect(language, "/share/datasets", [("done", done), ("id", id.as_str())], "")
}

/// Reads a draft's file by its confirmed schema, or returns the response that explains why not.
async fn accept(
    app: &App,
    signed: &SignedIn,
    fields: &Fields,
    file: WaitingFile,
) -> PageResult<EditionPlan> {
    let (language, draft) = (signed.language(), fields.one("draft"));
    let back = |fault, place| {
        let pairs = [("draft", draft), ("fault", fault)];
        Rejection::with(redirect(language, "/share/dataset/preview", pairs, place))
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
            Err(Rejection::with(redirect(language, "/share/dataset", [("draft", draft)], "file")))
        }
        Err(error) => Err(error.into()),
    }
}

/// Waits briefly for the search index, so that the next page lists the newly published entry. A
/// timeout is harmless, because that page confirms the publication regardless.
pub(super) async fn wait_until_searchable(app: &App) {
    /// The index normally applies a change within a few tens of milliseconds.
    const LIST_WITHIN: Duration = Duration::from_secs(2);
    let index = app.index.clone();
    let waited = spawn_blocking(move || index.wait_for_search(LIST_WITHIN));
    if let Ok(Err(error)) = waited.await {
        tracing::debug!(%error, "could not read the progress of the search index");
    }
}
