//! The page of the review: the findings, the spreadsheet, the description and chart, and the button
//! that publishes.

use dela_catalogue::language::Words;
use dela_catalogue::shared_files;
use dela_core::query::{DatasetName, Index};
use dela_http::App;
use dela_http::error::ApiError;
use maud::{Html, html};

use super::form::Form;
use super::saving::VIEW_FIELD;
use super::view::{Panel, View};
use super::{PATH, chart, columns, find, grid, hidden_fields, layout, notices, redirect_after_end};
use super::{redaction, sheets, sums, values};
use crate::admin::auth::SignedIn;
use crate::admin::dataset::{self, Caution};
use crate::admin::dataset_form::{self, FormView};
use crate::admin::draft::{Outcome, SavedDraft, find_draft};
use crate::admin::files::{self, UploadTarget};
use crate::admin::joining::Following;
use crate::admin::waiting::WaitingFile;
use crate::admin::{AdminUi, jobs, placement, unpublished, updating};
use crate::i18n::admin::form as describing;
use crate::i18n::{admin, files as words, redaction as rules, review as msg};
use crate::page::PageResult;
use crate::public::dataset::{files::rows, reading, size};

/// The parameters of a request for the page.
struct ReviewRequest {
    view: View,
    /// The result of the last button.
    done: String,
    /// Whether the faults of the description are shown.
    is_checked: bool,
    /// The field of the description whose section is unfolded.
    linked: String,
}

/// The parts of the page that differ between a new dataset and a published one.
#[derive(Default)]
struct Parts {
    /// The messages and questions above the spreadsheet.
    above: Html,
    /// The fields beside the chart.
    texts: Html,
    /// The folded fields, and the cautions about the description.
    below: Html,
    has_faults: bool,
    /// Whether the description restricts access, so that the file cannot be published.
    is_restricted: bool,
}

/// Shows the review of the file that waits for a dataset or a draft.
pub(in crate::admin) async fn show(app: App, signed: SignedIn) -> PageResult {
    let dataset = signed.param("dataset");
    let draft = signed.param("draft");
    let target = UploadTarget::from_fields(&dataset, &draft);
    let file =
        find(&app, &signed, target).ok_or_else(|| redirect_after_end(&app, &signed, target))?;
    let following = Following::load(&app, &signed, target, &file).await?;
    let saved = find_draft(&app, &signed, &draft);

    let request = ReviewRequest {
        view: View::parse(&signed.request.query),
        done: signed.param("done"),
        is_checked: !signed.param("check").is_empty(),
        linked: signed.param("open"),
    };

    let node = app.clone();
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let parts = match &saved {
            Some(saved) => new_dataset_parts(&node, index, ui, saved, &request)?,
            None => update_parts(&node, index, ui, &dataset, &file, &request)?,
        };

        let sheets = sheets::all(&file);
        let view = if request.view.sheet < sheets.len() { request.view } else { View::default() };
        let open_table = |table| file.read.table_file(table).ok().flatten();
        let table = sheets.get(view.sheet).and_then(|sheet| open_table(sheet.table?));
        let main = open_table(0);
        let form = Form {
            ui,
            file: &file,
            view,
            sheets: &sheets,
            table: table.as_ref(),
            main: main.as_ref(),
        };
        Ok(page(
            &form,
            UploadTarget::from_fields(&dataset, &draft),
            &parts,
            &following,
            &request.done,
        ))
    };
    Ok(Box::pin(signed.show(app, render)).await)
}

/// Returns the parts that describe a new dataset. Reads the disk.
fn new_dataset_parts(
    app: &App,
    index: &Index,
    ui: &AdminUi<'_>,
    saved: &SavedDraft,
    request: &ReviewRequest,
) -> Result<Parts, ApiError> {
    let (faults, cautions) = match saved.outcome(index, ui.language())? {
        Outcome::Valid(description, _) => (Vec::new(), Caution::all(&description)),
        Outcome::Faults(faults) if request.is_checked => (faults, Vec::new()),
        Outcome::Faults(_) | Outcome::Stale => (Vec::new(), Vec::new()),
    };

    let files = saved.files(index)?;
    let view = FormView::new(saved, &faults, &request.linked, &files);
    let upload = saved.file.as_ref().and_then(WaitingFile::upload);
    let is_expired = upload.is_some_and(|upload| app.publisher.uploads().arrived(upload).is_err());

    Ok(Parts {
        above: html! {
            (dataset_form::summary(ui, &view))
            @if is_expired {
                p.errors role="alert" {
                    (ui.text(words::FILE_GONE)) ". " (ui.text(words::FILE_GONE_TEXT)) " "
                    (super::button(ui, "plain", "other-file", &ui.text(words::CHOOSE_OTHER)))
                }
            }
        },
        texts: html! {
            h2 { (ui.text(msg::DESCRIBE)) }
            (dataset_form::essentials(ui, &view))
        },
        below: html! {
            section { (dataset_form::more(ui, &view)) }
            (dataset::cautions(ui, &cautions, ""))
        },
        has_faults: !faults.is_empty(),
        is_restricted: cautions.contains(&Caution::Restricted),
    })
}

/// Returns the parts that place a file in a published dataset. Reads the disk.
fn update_parts(
    app: &App,
    index: &Index,
    ui: &AdminUi<'_>,
    dataset: &str,
    file: &WaitingFile,
    request: &ReviewRequest,
) -> Result<Parts, ApiError> {
    let view = index.dataset(&dataset.parse::<DatasetName>()?)?;
    let (title, lang) = ui.frame.title(&view.summary.title);
    let replaced = if file.upload().is_some() { file.placement.replaced() } else { None };
    let job_notice = replaced.and_then(|name| {
        updating::job_notice(app.jobs().ok().as_ref(), file, view.summary.id, &name)
    });
    let others = index.comparable_files(view.summary.id, &file.listed())?;
    let groups = index.file_groups(&view)?;

    let above = html! {
        div.placement {
            p { strong lang=[lang] { (title) } }
            (placement::question(ui, &others, file, request.done == "unanswered"))
            (super::scope::question(ui, &groups, file))
            @if let Some(notice) = job_notice { p { strong { (ui.text(notice)) } } }
        }
        @for (column, files) in notices::still_public(file, &view.files, |name| super::scope::covers(&groups, file, name)) {
            p.warning { (ui.text(msg::STILL_PUBLIC).replace("{}", &column)) " " (files) }
        }
    };
    Ok(Parts { above, ..Parts::default() })
}

fn page(
    form: &Form<'_>,
    target: UploadTarget<'_>,
    parts: &Parts,
    following: &Following,
    done: &str,
) -> Html {
    let Form { ui, file, .. } = *form;
    let title = format!("{} {}", ui.text(msg::REVIEW_OF), file.name());
    let action = match target {
        UploadTarget::Draft(_) => dataset::PUBLISH_PATH,
        UploadTarget::Dataset(_) => files::PUBLISH_PATH,
    };

    let main = html! {
        form.review.dataset-form #review method="post" action=(ui.path(action)) autocomplete="off" {
            (hidden_fields(ui, target, file))
            input type="hidden" name=(VIEW_FIELD) value=(form.view.query());
            // Enter activates the form's first button, which must not publish.
            button.hidden formaction=(ui.path(PATH)) tabindex="-1" aria-hidden="true" {
                (ui.text(msg::SHOW_RESULT))
            }
            header { h1 { (title) } (facts(form)) }
            p.lead { (ui.text(lead(form))) }
            (notices::outcome(form, done))
            (parts.above)
            (notices::findings(form))
            (notices::misfit(form))
            (notices::warnings(form))
            (notices::difference(form))
            (following.notice(ui))
            (grid::show(form))
            @if form.is_editable() {
                (tools(form))
                (redaction::rules(form))
                (values::list(form))
                (notices::changed_rows(form))
                div.describe { div { (parts.texts) } (chart::section(form)) }
                (parts.below)
                (following.panel(ui))
            }
            (last_step(form, target, parts, done))
        }
    };

    let prefix = if parts.has_faults { ui.text(describing::FAULTS_TITLE) } else { "" };
    ui.in_layout(&format!("{prefix}{title}"), "/share/datasets", &main)
}

fn lead(form: &Form<'_>) -> Words {
    match form.sheets {
        _ if form.file.upload().is_none() => msg::IS_PUBLISHED,
        _ if !form.is_editable() => describing::PREVIEW_LEAD,
        [] => describing::PREVIEW_LEAD,
        [_] => msg::LEAD,
        _ => msg::LEAD_SHEETS,
    }
}

fn facts(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    let edition = &form.file.read.edition;
    html! {
        @if !form.file.is_unredactable() { p.tags {
            span.tag { (shared_files::format(form.file.name(), &edition.media_type).label) }
            @if let Some(sheet) = form.sheet() && let Some(table) = form.table {
                span.tag {
                    @if form.sheets.len() > 1 { (sheet.label(form.view.sheet)) ": " }
                    (rows(frame, table.rows() as u64)) ", "
                    (frame.counted(table.fields().len() as u64, msg::COLUMN_COUNT))
                }
            }
            @if let Some(size) = size(frame.language, &edition.bytes.to_string()) { span.quiet { (size) } }
        } }
    }
}

/// Shows the buttons below the spreadsheet, and the panel that one of them has opened.
fn tools(form: &Form<'_>) -> Html {
    let frame = form.ui.frame;
    html! {
        @if !form.sheets.is_empty() {
            p.buttons {
                (form.button("show", msg::SHOW_RESULT))
                (form.opener(Panel::Rows, rules::FILTER))
                @if form.schema().is_some() { (form.opener(Panel::Layout, msg::CORRECT)) }
            }
            @match form.view.panel {
                Some(Panel::Layout) => (layout::panel(form)),
                Some(Panel::Rows) => (redaction::panel(form)),
                Some(Panel::Column(place)) => (columns::panel(form, place)),
                Some(Panel::Chart) | None => {},
            }
        }
        @if let Some(table) = form.table {
            (sums::doubts(form, table))
            (reading::remarks(frame, table.outline()))
        }
    }
}

/// Shows the buttons that publish the file or cancel.
fn last_step(form: &Form<'_>, target: UploadTarget<'_>, parts: &Parts, done: &str) -> Html {
    let Form { ui, file, .. } = *form;
    let can_publish = form.is_editable() && !file.is_misfit() && !parts.is_restricted;
    html! {
        div.last-step {
            @if let Some(job) = file.job() { (jobs::notice(ui.frame, job)) }
            @if can_publish { (notices::consent(form, done == "unsaid")) }
            p.buttons {
                @if can_publish {
                    button.button #publish name="do" value="publish" { (ui.text(describing::PUBLISH)) }
                } @else if parts.is_restricted {
                    button.button name="without_file" value="yes" { (ui.text(words::PUBLISH_WITHOUT_FILE)) }
                    (form.button("show", msg::SHOW_RESULT))
                }
                @if let (UploadTarget::Draft(_), Some(upload)) = (target, file.upload()) {
                    (super::button(ui, "plain", "other-file", &ui.text(words::CHOOSE_OTHER)))
                    button.plain #cancel formaction=(ui.path(unpublished::DISCARD_PATH)) name="upload" value=(upload) {
                        (ui.text(admin::CANCEL))
                    }
                } @else {
                    button.plain #cancel name="do" value="give-up" { (ui.text(admin::CANCEL)) }
                }
            }
        }
    }
}
