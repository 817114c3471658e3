//! Request handlers for filling in, validating and publishing a dataset.

use axum::http::StatusCode;
use dela_catalogue::compose::draft::{
    DISTRIBUTIONS_MAX, Draft, DraftDistribution, Existing, PublisherFields,
};
use dela_catalogue::language::Language;
use dela_catalogue::vocabulary::is_restricted;
use dela_core::publish::{EntryChange, Precondition, WriteOptions, title_of};
use dela_core::query::{Described, Index};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetFiles;
use dela_protocol::dcat::Resource;
use dela_protocol::description::Description;
use dela_protocol::id::EntityId;
use dela_protocol::record::RecordKind;
use maud::{Html, html};

use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::dataset_form::FormView;
use super::draft::{BaseRevision, Outcome, ReadOnlyFields, SavedDraft, own_dataset};
use super::field::Fields as FormFields;
use super::files::UploadTarget;
use super::findings::Form;
use super::layout::{fragment, redirect, redirect_to_fragment, reject_with};
use super::waiting::WaitingFile;
use super::{AdminUi, dataset_form, findings, preview, review};
use crate::admin::Workspaces as _;
use crate::admin::draft::{find_draft, save_draft};
use crate::i18n::admin::form as msg;
use crate::i18n::files;
use crate::page::{PageResult, Rejection};

pub(super) const PUBLISH_PATH: &str = "/share/dataset/publish";

/// The field that names a caution which the page has shown.
const CAUTIONED: &str = "cautioned";

/// A fact about a valid description that the publisher must see before it is published.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Caution {
    NoLicence,
    /// Access is restricted, so the dataset can have no file.
    Restricted,
}

impl Caution {
    pub(super) fn all(description: &Description) -> Vec<Self> {
        let resource = Resource::of(description);
        let has_no_licence = resource.license.is_empty()
            && resource.distribution.iter().all(|distribution| distribution.license.is_empty());

        let cautions = [
            (Self::NoLicence, has_no_licence && !is_restricted(description)),
            (Self::Restricted, is_restricted(description)),
        ];
        cautions.into_iter().filter_map(|(caution, applies)| applies.then_some(caution)).collect()
    }

    const fn name(self) -> &'static str {
        match self {
            Self::NoLicence => "no-licence",
            Self::Restricted => "restricted",
        }
    }
}

/// Shows cautions within a form. `form` is the URL of the description's fields, if they are on
/// another page.
pub(super) fn cautions(ui: &AdminUi<'_>, cautions: &[Caution], form: &str) -> Html {
    html! {
        div #cautions tabindex="-1" { @for caution in cautions {
            input type="hidden" name=(CAUTIONED) value=(caution.name());
            @match caution {
                Caution::NoLicence => p.warning #no-licence {
                    (ui.text(msg::LICENCE_MISSING)) " "
                    a href={ (form) "#licence" } { (ui.text(msg::CHOOSE_LICENCE)) }
                },
                Caution::Restricted => div.errors role="alert" {
                    h2 { (ui.text(files::NOT_PUBLIC)) }
                    p { a href="#access_rights" { (ui.text(files::NOT_PUBLIC_TEXT)) } }
                },
            }
        } }
    }
}

impl SavedDraft {
    /// Parses a draft from the fields of its form.
    fn from_fields(fields: &Fields) -> Self {
        let base = match (fields.value("of").parse(), fields.value("record").parse()) {
            (Ok(id), Ok(record)) => Some(BaseRevision { id, record }),
            _ => None,
        };
        Self {
            id: fields.value("draft").to_owned(),
            draft: Draft::from_fields(fields.pairs()),
            base,
            file: None,
        }
    }
}

/// Shows the form: empty, of a published dataset (`of`), or as it was left (`draft`). `check` shows
/// its faults, and `open` unfolds the section that has a field.
pub(super) async fn form(app: App, signed: SignedIn) -> PageResult {
    let draft = signed.param("draft");
    let dataset = signed.param("of");
    let shows_faults = !signed.param("check").is_empty();

    let saved_draft = find_draft(&app, &signed, &draft);
    match &saved_draft {
        None if !draft.is_empty() => return Err(gone(&app, &signed, &draft)),
        Some(saved) if saved.file.is_some() => return Box::pin(review::show(app, signed)).await,
        _ => {}
    }

    let shares = app.publisher.shares().clone();
    let open_field = signed.param("open");
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        // The form starts from a saved draft, from the published description, or empty.
        let (saved, existing) = match (saved_draft, dataset.parse().ok()) {
            (Some(saved), _) => {
                let existing = saved.base.map(|base| own_dataset(index, base.id)).transpose()?;
                (saved, existing)
            }
            (None, Some(id)) => {
                let (described, existing) = own_dataset(index, id)?;
                let saved = draft_of_published(index, id, &described, &existing)?;
                (saved, Some((described, existing)))
            }
            (None, None) => (SavedDraft::blank(index, ui.frame.site())?, None),
        };

        let faults =
            if shows_faults && let Outcome::Faults(faults) = saved.outcome(index, ui.language())? {
                faults
            } else {
                Vec::new()
            };

        let existing = existing.as_ref();
        let kept = existing.map_or_default(|(_, editable)| editable.kept(&saved.draft));
        Ok(dataset_form::page(
            ui,
            &FormView {
                saved: &saved,
                faults: &faults,
                linked: &open_field,
                files: &saved.files(index)?,
                has_fixed_publisher: existing.is_some_and(|(described, _)| {
                    PublisherFields::of(&described.description).is_none()
                }),
                kept: &kept,
                is_from_source: saved.base.is_some_and(|base| shares.keeper(&base.id).is_some()),
            },
        ))
    };
    Ok(signed.show(app, render).await)
}

/// Returns a draft with the values of a published dataset. Reads the disk.
fn draft_of_published(
    index: &Index,
    id: EntityId,
    described: &Described,
    existing: &Existing,
) -> Result<SavedDraft, ApiError> {
    let base = Some(BaseRevision { id, record: described.record.id() });
    let mut draft = existing.draft().clone();
    PublisherFields::of(&described.description).unwrap_or_default().fill(&mut draft);

    let mut saved = SavedDraft { draft, base, ..SavedDraft::default() };
    if !saved.files(index)?.is_empty() {
        saved.clear_repeated_titles();
    }
    Ok(saved)
}

/// Returns whether a form has the fields of a description.
pub(super) fn has_description(fields: &Fields) -> bool {
    fields.sent("title_sv").or(fields.sent("title_en")).is_some()
}

/// Saves a form's description as a draft. Returns the draft's id, and the id of the part of the form
/// in which the button has added or removed a distribution.
pub(super) fn save_fields(
    app: &App,
    signed: &SignedIn,
    fields: &Fields,
) -> PageResult<(String, Option<String>)> {
    let mut saved = SavedDraft::from_fields(fields);
    let anchor = add_or_remove_distribution(&mut saved.draft.distributions, fields.value("do"));
    let id = save_draft(app, signed, saved)?;
    Ok((id.ok_or_else(|| gone(app, signed, ""))?, anchor))
}

/// Applies the button that adds or removes a distribution, if `action` is one. Returns the id of
/// the part of the form to return to.
fn add_or_remove_distribution(
    distributions: &mut Vec<DraftDistribution>,
    action: &str,
) -> Option<String> {
    if action == "add" && distributions.len() < DISTRIBUTIONS_MAX {
        let anchor = format!("d{}", distributions.len());
        distributions.push(DraftDistribution::default());
        return Some(anchor);
    }

    let index: usize = action.strip_prefix("remove-")?.parse().ok()?;
    if index >= distributions.len() {
        return None;
    }
    distributions.remove(index);
    if distributions.is_empty() {
        Some("where".to_owned())
    } else {
        Some(format!("d{}", index.saturating_sub(1)))
    }
}

/// Saves the form as a draft, and redirects according to the button that was pressed.
pub(super) async fn submit(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    if review::find(&app, signed, UploadTarget::Draft(fields.value("draft"))).is_some() {
        return Box::pin(review::change(app, submitted)).await;
    }
    let language = signed.language();
    let (id, anchor) = save_fields(&app, signed, fields)?;
    if let Some(anchor) = anchor {
        return redirect_to_fragment(
            language,
            "/share/dataset",
            [("draft", id.as_str()), ("open", &anchor)],
            &anchor,
        );
    }
    let saved = find_draft(&app, signed, &id).ok_or_else(|| gone(&app, signed, &id))?;
    validate(&app, saved, &id, language).await?;
    redirect(language, "/share/dataset/preview", [("draft", id.as_str())])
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
        Outcome::Valid(description, read_only) => Ok((description, read_only)),
        Outcome::Faults(_) => {
            let pairs = [("draft", id), ("check", "1")];
            Err(Rejection::with(redirect_to_fragment(language, "/share/dataset", pairs, "errors")))
        }
        Outcome::Stale => {
            Err(reject_with(language, StatusCode::CONFLICT, msg::MOVED, msg::MOVED_TEXT))
        }
    }
}

/// Returns the page for a draft that the session no longer has. If it was published, that is the
/// confirmation.
pub(super) fn gone(app: &App, signed: &SignedIn, draft: &str) -> Rejection {
    let language = signed.language();
    let published = app.with_workspace(&signed.key, |workspace| workspace.published.clone());
    match published.flatten().filter(|(id, _)| id == draft) {
        Some((_, dataset)) => Rejection::with(confirmation(language, "published", dataset)),
        None => reject_with(language, StatusCode::NOT_FOUND, msg::GONE, msg::GONE_TEXT),
    }
}

fn confirmation(language: Language, done: &str, dataset: EntityId) -> PageResult {
    redirect(language, "/share/datasets", [("done", done), ("id", &dataset.to_string())])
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
        Outcome::Valid(description, read_only) => findings::dataset(
            language,
            &description,
            &Form { address: "", read_only, files: &files },
        ),
        Outcome::Faults(faults) => html! {
            h2 { (msg::FAULTS.text(language)) }
            (dataset_form::faults(&FormFields { language, faults: &faults, kept: &[] }, &draft))
        },
        Outcome::Stale => html! {
            p.warning { (msg::MOVED.text(language)) ". " (msg::MOVED_TEXT.text(language)) }
        },
    }))
}

/// Shows a draft as the public will see it.
pub(super) async fn preview(app: App, signed: SignedIn) -> PageResult {
    let language = signed.language();
    let draft = signed.param("draft");
    let saved = find_draft(&app, &signed, &draft).ok_or_else(|| gone(&app, &signed, &draft))?;
    if saved.file.is_some() {
        return Box::pin(review::show(app, signed)).await;
    }

    let (description, read_only) = validate(&app, saved.clone(), &draft, language).await?;
    let own_files = app.publisher.own_files().clone();
    let render = move |index: &Index, ui: &AdminUi<'_>| -> Result<Html, ApiError> {
        let id = EntityId::of(&index.own(), description.iri());
        let uploaded = DatasetFiles::new(id, title_of(&description), own_files.uploaded(&id)?);
        let loses_files = !uploaded.files.is_empty() && is_restricted(&description);
        let trashed = loses_files.then_some(uploaded);

        // A restricted dataset is shown and scored without files.
        let files = if is_restricted(&description) { Vec::new() } else { saved.files(index)? };
        let trashed = trashed.as_slice();
        Ok(preview::page(ui, &draft, &description, read_only, &files, trashed))
    };
    Ok(Box::pin(signed.show(app, render)).await)
}

/// Publishes a draft, with the file under review if it has one.
pub(super) async fn publish(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    let language = signed.language();
    let draft = fields.value("draft").to_owned();
    let target = UploadTarget::Draft(&draft);

    let wants_file = fields.value("without_file") != "yes";
    let mut file = None;
    if wants_file && review::find(&app, signed, target).is_some() {
        file = Some(Box::pin(review::save_to_publish(&app, &submitted, target)).await?);
    } else if has_description(fields) && find_draft(&app, signed, &draft).is_some() {
        save_fields(&app, signed, fields)?;
    }

    let audit_no_change = |rejection| {
        signed.about.changed_nothing();
        rejection
    };
    let saved = find_draft(&app, signed, &draft);
    let saved = saved.ok_or_else(|| audit_no_change(gone(&app, signed, &draft)))?;
    let upload = saved.file.as_ref().and_then(WaitingFile::upload).cloned();
    let precondition = Precondition::unchanged(saved.base.map(|edited| edited.record));
    let (description, _) =
        validate(&app, saved, &draft, language).await.map_err(audit_no_change)?;

    let cautions_shown = fields.all(CAUTIONED);
    let is_unseen = |caution: &Caution| !cautions_shown.iter().any(|name| name == caution.name());
    if has_description(fields) && Caution::all(&description).iter().any(is_unseen) {
        return Err(audit_no_change(review::send_back(language, target, "", "cautions")));
    }
    if file.is_some() && is_restricted(&description) {
        return Err(super::files::not_public(language));
    }

    let job = file.as_ref().and_then(WaitingFile::planned_job);
    let file = match file {
        Some(file) => Some(Box::pin(review::accept(&app, &submitted, target, &file)).await?),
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

    app.with_workspace(&signed.key, |workspace| {
        workspace.drafts.forget(&draft);
        workspace.published = Some((draft.clone(), report.id));
    });
    signed.about.set_target(report.id);
    let outcome = if report.change.is_some() { "published" } else { "unchanged" };
    confirmation(language, outcome, report.id)
}
