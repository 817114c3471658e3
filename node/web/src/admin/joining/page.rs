//! The page on which a publisher maps a file's columns to a specification, and decides to follow it.
//!
//! Invariant: a mapping is signed from this page only if nothing else about the file has changed,
//! and its schema then keeps its status. Otherwise it waits until the file is accepted.

use std::sync::Arc;

use dela_core::publish::PublishError;
use dela_core::query::DatasetName;
use dela_core::query::specifications::Specification;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::id::EntityId;
use maud::{Html, html};

use super::check::{self, Check};
use super::mapping::{self, Choices};
use super::{membership, report, stated_specifications, template_link};
use crate::admin::auth::{SignedIn, Submitted, run_blocking};
use crate::admin::files::{self, UploadTarget, begin_review, gone, own_dataset, review_failed};
use crate::admin::layout::{redirect, redirect_to_fragment};
use crate::admin::waiting::{Placement, WaitingFile};
use crate::admin::{AdminUi, Workspaces as _, review};
use crate::i18n::language::Language;
use crate::i18n::{admin, general, joining as msg, review as correct};
use crate::page::{PageResult, Rejection};

/// The page, and the target of the forms that change only the session.
pub(in crate::admin) const PATH: &str = "/share/files/specification";

/// The target of the form that signs the mapping of a shared file.
pub(in crate::admin) const SAVE_PATH: &str = "/share/files/mapping";

/// The content of the page.
struct MappingView {
    file: WaitingFile,
    specification: Arc<Specification>,
    check: Check,
    /// Whether the dataset names the specification, whatever is chosen here.
    is_stated: bool,
    /// How many other shared files have the same columns.
    similar: usize,
}

/// Shows the mapping of the file under review.
pub(in crate::admin) async fn show(app: App, signed: SignedIn) -> PageResult {
    let dataset = signed.param("dataset");
    let draft = signed.param("draft");
    let language = signed.language();
    let target = UploadTarget::from_fields(&dataset, &draft);

    let file = review::find(&app, &signed, target).ok_or_else(|| gone(language))?;
    if !is_mappable(&file) {
        return redirect_to_review(language, target);
    }

    let specification = app.specification(&signed.param("specification")).await?;
    let stated = stated_specifications(&app, &signed, target).await?;
    let view = MappingView {
        check: check::run(&app, &file, &specification).await,
        is_stated: stated.iter().any(|known| known.id == specification.id),
        similar: similar_files(&app, &dataset, &file).await?.len(),
        file,
        specification,
    };

    let done = signed.param("done");
    let render = move |_: &_, ui: &AdminUi<'_>| {
        Ok(page(ui, UploadTarget::from_fields(&dataset, &draft), &view, &done))
    };
    Ok(Box::pin(signed.show(app, render)).await)
}

/// Returns whether it is settled how a file is read, and whether it has a table.
fn is_mappable(file: &WaitingFile) -> bool {
    !file.schemas.is_empty() && !file.is_misfit() && file.placement != Placement::Undecided
}

fn page(ui: &AdminUi<'_>, target: UploadTarget<'_>, view: &MappingView, done: &str) -> Html {
    let MappingView { file, specification, .. } = view;
    let fault = match done {
        "look-again" => Some(correct::LOOK_AGAIN),
        "twice" => Some(msg::CHOSEN_TWICE),
        _ => None,
    };

    let title = format!("{} {}", ui.text(msg::MAP_TO), specification.title);
    let main = html! {
        p.by { (file.name()) }
        h1 { (title) }
        p { (ui.text(msg::BENEFIT)) " " (ui.text(msg::MAPPING_LEAD)) }
        p.quiet {
            (ui.text(msg::BY)) " " (specification.agency_name) " · " (template_link(ui, specification))
        }
        @if let Some(fault) = fault { p.errors role="alert" { (ui.text(fault)) } }
        @if file.schemas.len() > 1 { p.quiet { (ui.text(msg::MAIN_TABLE_ONLY)) } }
        form method="post" action=(ui.path(PATH)) {
            (review::hidden_fields(ui, target, file))
            input type="hidden" name="specification" value=(specification.id);
            input type="hidden" name="definition" value=(blake3::Hash::from(specification.digest).to_string());
            section #columns {
                h2 { (ui.text(general::COLUMNS)) }
                @if let Some(table) = file.schemas.first() { (mapping::lists(ui, &specification.definition, table)) }
                p { button.button.second type="submit" name="do" value="map" { (ui.text(correct::SHOW_RESULT)) } }
            }
            section.following #result tabindex="-1" {
                h2 { (ui.text(msg::RESULT)) }
                (report::show(ui, specification, &view.check))
            }
            (buttons(ui, view))
        }
    };
    ui.in_layout(&title, "/share/datasets", &main)
}

fn buttons(ui: &AdminUi<'_>, view: &MappingView) -> Html {
    let is_saved_at_once = view.file.is_shared_as_shown();
    let (hint, accept, decline) = match (is_saved_at_once, view.is_stated) {
        (true, true) => (msg::SAVED_AT_ONCE, msg::SAVE_MAPPING, Some(admin::CANCEL)),
        (true, false) => (msg::SAVED_AT_ONCE, msg::FOLLOW, Some(admin::CANCEL)),
        (false, true) => (msg::SAVED_LATER, msg::USE_MAPPING, None),
        (false, false) => (msg::SAVED_LATER, msg::FOLLOW, Some(msg::DO_NOT_FOLLOW)),
    };
    html! {
        @if view.similar > 0 {
            div.choice {
                input #similar type="checkbox" name="similar" value="yes" checked;
                label for="similar" { (ui.text(msg::ALSO_SIMILAR)) " (" (view.similar) ")" }
            }
        }
        p.hint { (ui.text(hint)) }
        p.buttons {
            button.button type="submit" name="do" value="follow"
                formaction=[is_saved_at_once.then(|| ui.path(SAVE_PATH))] { (ui.text(accept)) }
            @if let Some(decline) = decline {
                button.button.second type="submit" name="do" value="decline" { (ui.text(decline)) }
            }
        }
    }
}

/// Redirects to the page on which the file is reviewed.
fn redirect_to_review(language: Language, target: UploadTarget<'_>) -> PageResult {
    redirect_to_fragment(language, review::PATH, [target.pair()], "following")
}

/// Returns the names of the dataset's other files with the same columns, if saving may change them.
async fn similar_files(
    app: &App,
    dataset: &str,
    file: &WaitingFile,
) -> Result<Vec<String>, ApiError> {
    if !file.is_shared_as_shown() {
        return Ok(Vec::new());
    }
    let index = app.index.clone();
    let dataset = dataset.to_owned();
    let listed = file.listed();
    run_blocking(move || {
        let columns = membership::column_names(&listed);
        let files = index.dataset(&dataset.parse::<DatasetName>()?)?.files.into_iter();
        let others = files.filter(|other| other.name != listed.name);
        let similar = others.filter(|other| membership::column_names(other) == columns);
        Ok(similar.map(|other| other.name).collect())
    })
    .await
}

/// A submitted mapping.
struct Mapped {
    /// The file, read with the mapping.
    file: WaitingFile,
    specification: Arc<Specification>,
    choices: Choices,
}

impl Mapped {
    /// Applies the form to the file under review, or returns the response that explains why not.
    async fn read(app: &App, submitted: &Submitted, target: UploadTarget<'_>) -> PageResult<Self> {
        let Submitted { signed, fields } = submitted;
        let language = signed.language();
        let name = fields.value("specification");
        let file = review::find(app, signed, target).ok_or_else(|| gone(language))?;
        let specification = app.specification(name).await?;
        let back_to_form = |done| {
            let pairs = [target.pair(), ("specification", name), ("done", done)];
            Rejection::with(redirect(language, PATH, pairs))
        };

        // Neither the file nor the specification may have changed since the form was shown.
        let digest = blake3::Hash::from(specification.digest).to_string();
        let is_current = is_mappable(&file)
            && review::is_current(&file, fields.value("shown"))
            && fields.sent("definition").is_none_or(|shown| shown == digest);
        if !is_current {
            return Err(back_to_form("look-again"));
        }

        let table = file.schemas.first().ok_or_else(|| back_to_form("look-again"))?;
        let definition = &specification.definition;
        let choices =
            Choices::read(fields, definition, table).ok_or_else(|| back_to_form("twice"))?;
        let mapped = file.mapped(&app.publisher, |table| choices.apply(definition, table));
        let file = Box::pin(mapped).await.map_err(|error| review_failed(error, language))?;
        Ok(Self { file, specification, choices })
    }
}

/// Opens a shared file for mapping, applies a mapping, or records the decision to follow.
pub(in crate::admin) async fn change(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    let language = signed.language();
    let dataset = fields.value("dataset");
    let target = UploadTarget::from_fields(dataset, fields.value("draft"));
    let pairs = [target.pair(), ("specification", fields.value("specification"))];

    match fields.value("do") {
        "begin" => {
            let id = own_dataset(&app, dataset, language).await?;
            let file = WaitingFile::from_shared(&app.publisher, id, fields.value("name"));
            let file = Box::pin(file).await.map_err(|error| review_failed(error, language))?;
            begin_review(&app, signed, dataset, &file);
            redirect(language, PATH, pairs)
        }
        "decline" => Box::pin(decline(&app, signed, target)).await,
        action => {
            let Mapped { mut file, specification, .. } =
                Box::pin(Mapped::read(&app, &submitted, target)).await?;
            if action != "follow" {
                review::store(&app, signed, target, file);
                return redirect_to_fragment(language, PATH, pairs, "result");
            }
            file.joins =
                iri_unless_followed(&app, signed, target, &specification).await?.or(file.joins);
            review::store(&app, signed, target, file);
            redirect_to_review(language, target)
        }
    }
}

/// Returns the IRI of a specification, unless the dataset already follows it.
async fn iri_unless_followed(
    app: &App,
    signed: &SignedIn,
    target: UploadTarget<'_>,
    specification: &Specification,
) -> PageResult<Option<String>> {
    let is_stated = stated_specifications(app, signed, target)
        .await?
        .iter()
        .any(|followed| followed.id == specification.id);
    Ok((!is_stated).then(|| specification.iri().to_owned()))
}

/// Takes back the decision to follow, and the mapping that was made for it.
async fn decline(app: &App, signed: &SignedIn, target: UploadTarget<'_>) -> PageResult {
    let language = signed.language();
    let mut file = review::find(app, signed, target).ok_or_else(|| gone(language))?;
    if file.is_shared_as_shown() {
        let (_, id) = target.pair();
        app.with_workspace(&signed.key, |workspace| workspace.end_review(id));
        return redirect_to_fragment(language, files::PATH, [target.pair()], "specifications");
    }

    file.joins = None;
    if is_mappable(&file) && stated_specifications(app, signed, target).await?.is_empty() {
        let cleared = Box::pin(file.mapped(&app.publisher, mapping::clear)).await;
        file = cleared.map_err(|error| review_failed(error, language))?;
    }
    review::store(app, signed, target, file);
    redirect_to_review(language, target)
}

/// Signs the mapping of a shared file, and makes its dataset follow the specification.
pub(in crate::admin) async fn save(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    let language = signed.language();
    let dataset = fields.value("dataset");
    let target = UploadTarget::Dataset(dataset);

    let id = own_dataset(&app, dataset, language).await?;
    let mapped = Box::pin(Mapped::read(&app, &submitted, target)).await?;
    if !mapped.file.is_shared_as_shown() {
        return redirect_to_review(language, target);
    }

    let mut similar_names = similar_files(&app, dataset, &mapped.file).await?;
    if fields.value("similar") != "yes" {
        similar_names.clear();
    }
    let iris =
        Vec::from_iter(iri_unless_followed(&app, signed, target, &mapped.specification).await?);
    let publishing = app.clone();
    // The mapping comes first, so that the combined table never has the file without it.
    let work = async move {
        Box::pin(sign_mappings(&publishing, id, mapped, similar_names, language)).await?;
        publishing.publisher.join(id, iris).await
    };
    run_to_completion(work).await?;

    app.with_workspace(&signed.key, |workspace| workspace.end_review(dataset));
    redirect(language, files::PATH, [target.pair(), ("done", "joined")])
}

/// Signs the mapping of a file, and the same mapping of the files named in `others`.
async fn sign_mappings(
    app: &App,
    dataset: EntityId,
    Mapped { file, specification, choices }: Mapped,
    others: Vec<String>,
    language: Language,
) -> Result<(), PublishError> {
    let publisher = &app.publisher;
    let definition = &specification.definition;
    Box::pin(file.sign_mapping(publisher, language)).await?;
    for name in others {
        let other = Box::pin(WaitingFile::from_shared(publisher, dataset, &name)).await?;
        // Signing would hide the warning that such a file does not fit its schema.
        if is_mappable(&other) {
            let other = other.mapped(publisher, |table| choices.apply(definition, table));
            Box::pin(Box::pin(other).await?.sign_mapping(publisher, language)).await?;
        }
    }
    Ok(())
}
