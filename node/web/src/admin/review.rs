//! The review of a file: its table, warnings and chart as the public will see them, and the
//! requests that change how it is read.
//!
//! Invariant: nothing here signs anything. Corrections stay in the session until the file is
//! accepted.

use dela_catalogue::shared_files;
use dela_core::publish::grouping::Membership;
use dela_core::publish::in_language;
use dela_http::App;
use dela_tables::TableFile;
use maud::{Markup, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::files::{Chosen, begin_review, gone, own_dataset, review_failed};
use super::layout::redirect;
use super::waiting::{Placement, WaitingFile, is_misfit};
use crate::admin::Workspaces as _;
use crate::components::layout::Frame;
use crate::i18n::{files as words, reading as changed, review as msg};
use crate::page::PageResult;
use crate::public::dataset::files::{Glance, kind, rows};
use crate::public::dataset::{changes, reading, size};

mod chart;
mod columns;
mod coordinates;
mod corrections;
mod layout;
mod range;
pub(super) mod redaction;
mod row_pages;
mod sums;
mod values;

pub(super) use chart::{candidates, offered};

/// The page with the corrections, and the target of their forms.
pub(super) const PATH: &str = "/share/files/review";

/// How many columns are named with their types.
const COLUMNS_SHOWN: usize = 12;

/// How many privacy findings, and how many other tables, are listed.
const LISTED: usize = 20;

/// How many of the rows that differ from the previous edition are listed.
const CHANGES_SHOWN: usize = 12;

/// Shows a file as the public will see it, followed by its privacy findings. `table` is its main
/// table. Reads the disk.
pub(super) fn result(
    ui: &AdminUi<'_>,
    target: Chosen<'_>,
    file: &WaitingFile,
    table: Option<&TableFile>,
) -> Markup {
    html! { (contents(ui.frame, file, table)) (privacy_findings(ui, target, file)) }
}

/// Shows a file as the public will see it. Reads the disk.
pub(super) fn contents(frame: &Frame, file: &WaitingFile, table: Option<&TableFile>) -> Markup {
    if file.is_unredactable() {
        return html! { h2 { (file.name()) } (redaction::summary(frame, file)) };
    }
    // Only the map needs the rows. A table that is too large to load is shown without one.
    let loaded = table.and_then(|table| table.load().ok());
    let about_sums = table.map(|table| sums::doubts(frame, table)).unwrap_or_default();
    let table = loaded.as_ref().or(table.map(TableFile::outline));
    let (edition, contents) = (&file.read.edition, &file.read.contents);
    let glance = Glance {
        name: file.name(),
        outline: edition.tables.first(),
        schema: file.schemas.first(),
        chart: file.chart.as_ref(),
        table,
    };
    html! {
        h2 { (file.name()) }
        @if let Some(job) = file.job() { (super::jobs::notice(frame, job)) }
        p.tags {
            span.tag { (shared_files::format(file.name(), &edition.media_type).label) }
            @if let Some(outline) = glance.outline { span.tag { (rows(frame, outline.rows)) } }
            @if let Some(size) = size(frame.language, &edition.bytes.to_string()) { span.quiet { (size) } }
        }
        @if let Some(refusal) = &contents.refusal {
            (reading::no_table(frame, refusal))
            p { (frame.text(words::CAN_BE_DOWNLOADED)) }
        }
        (redaction::summary(frame, file))
        (difference(frame, file))
        @if let Some(outline) = glance.outline {
            (glance.show(frame))
            p.tags {
                span.quiet { (frame.text(words::READ_AS)) }
                @for column in outline.columns.iter().take(COLUMNS_SHOWN) {
                    span.tag { (column.name) ": " (frame.text(kind(&column.kind))) }
                }
            }
            @if file.chart.is_none() { p.quiet { (frame.text(msg::NO_CHART)) } }
            (about_sums)
        }
        (other_tables(frame, file))
        (values::list(frame, file))
        @for warning in contents.warnings.iter().take(LISTED) {
            p.warning { (in_language(warning, frame.language)) }
        }
    }
}

/// Lists the findings of an upload, and offers to mask its identity numbers.
pub(super) fn privacy_findings(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    html! { (findings_list(ui.frame, file)) (redaction::offer(ui, target, file)) }
}

/// Lists the personal identity numbers, the hidden content and the sharp changes of an upload.
fn findings_list(frame: &Frame, file: &WaitingFile) -> Markup {
    html! {
        @if file.has_findings() && !file.is_unredactable() {
            div.errors role="alert" {
                h2 { (frame.text(words::LOOK_FIRST)) }
                ul { @for found in file.read.contents.findings.iter().take(LISTED) { li {
                    (in_language(&found.message, frame.language)) " "
                    (in_language(&found.remedy, frame.language))
                } } @for concern in &file.concerns {
                    li { (in_language(&concern.message, frame.language)) }
                } }
            }
        }
    }
}

fn difference(frame: &Frame, file: &WaitingFile) -> Markup {
    html! {
        @if file.read.is_too_large_to_compare { p.quiet { (frame.text(msg::NOT_COMPARED)) } }
        @if let Some(difference) = &file.read.difference {
            div.difference {
                p {
                    (frame.text(changed::SINCE_PREVIOUS)) " "
                    strong { (changes::counts(frame, difference.counts)) } "."
                }
                (changes::caveats(frame, difference))
                @if !difference.rows.is_empty() {
                    details open {
                        summary { (frame.text(changed::SHOW_EXAMPLES)) }
                        (changes::rows(frame, difference, CHANGES_SHOWN))
                    }
                }
            }
        }
    }
}

/// Names the file's other tables, and shows the warnings of those that do not fit their schemas.
fn other_tables(frame: &Frame, file: &WaitingFile) -> Markup {
    let others = || file.schemas.iter().enumerate().skip(1);
    html! {
        @if file.schemas.len() > 1 {
            p.tags {
                span.quiet { (frame.text(msg::OTHER_TABLES)) }
                @for (index, _) in others().take(LISTED) {
                    span.tag { (layout::table_name(frame, file, index)) }
                }
                @if file.schemas.len() > LISTED + 1 { span.quiet { "…" } }
            }
        }
        @for (index, schema) in others().filter(|(_, schema)| is_misfit(schema)).take(LISTED) {
            h3 { (layout::table_name(frame, file, index)) }
            (reading::warnings(frame, &schema.warnings))
        }
    }
}

/// Returns the hidden fields that identify the file under review and how it is read.
pub(super) fn hidden_fields(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    let (field, id) = target.pair();
    html! {
        (ui.csrf_field())
        input type="hidden" name=(field) value=(id);
        input type="hidden" name="shown" value=(file.fingerprint());
    }
}

/// Returns whether a form was made for the way that the file is read now.
pub(super) fn is_current(file: &WaitingFile, shown: &str) -> bool {
    shown.is_empty() || shown == file.fingerprint()
}

/// Links to all rows and to the corrections, if the file has a table.
pub(super) fn correct_link(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    html! {
        @if !file.schemas.is_empty() {
            a.button.second href=(row_pages::path(ui, target, row_pages::RowPage::default())) {
                (ui.text(msg::READ_ALL))
            }
            " "
            a.button.second href=(ui.path_with(PATH, [target.pair()])) { (ui.text(msg::CORRECT)) }
            " " (redaction::link(ui, target))
        }
    }
}

/// Explains why a file that does not fit its schema cannot be accepted, and offers the new reading.
pub(super) fn misfit(ui: &AdminUi<'_>, target: Chosen<'_>, file: &WaitingFile) -> Markup {
    html! {
        @if file.is_unredactable() { (redaction::misfit(ui, target, file)) }
        @else if file.is_misfit() {
            form.errors #misfit tabindex="-1" method="post" action=(ui.path(PATH)) {
                (hidden_fields(ui, target, file))
                h3 { (ui.text(msg::MISFIT)) }
                p { (ui.text(msg::MISFIT_TEXT)) }
                p { button.button type="submit" name="do" value="reread" { (ui.text(msg::USE_NEW_READING)) } }
            }
        }
    }
}

/// Asks the publisher to confirm the privacy findings, and explains the effect of accepting.
pub(super) fn consent(ui: &AdminUi<'_>, file: &WaitingFile, is_unsaid: bool) -> Markup {
    html! {
        @if file.has_findings() {
            @if is_unsaid { p.error #anyway-error { "⚠ " (ui.text(words::YES_NEEDED)) } }
            div.choice {
                input #anyway type="checkbox" name="anyway" value="yes"
                    aria-invalid=[is_unsaid.then_some("true")]
                    aria-describedby=[is_unsaid.then_some("anyway-error")];
                label for="anyway" { (ui.text(words::SHARE_ANYWAY)) }
            }
        }
        @if !file.schemas.is_empty() { p.hint { (ui.text(msg::CONFIRMS)) } }
    }
}

/// Returns the page on which the file is accepted, or its draft is edited.
pub(super) fn back(ui: &AdminUi<'_>, target: Chosen<'_>) -> String {
    match target {
        Chosen::Dataset(_) => {
            format!("{}#waiting", ui.path_with(super::files::PATH, [target.pair()]))
        }
        Chosen::Draft(_) => ui.path_with("/share/dataset", [target.pair()]),
    }
}

/// Finds the file that is under review for a dataset or a draft.
pub(super) fn find(app: &App, signed: &SignedIn, target: Chosen<'_>) -> Option<WaitingFile> {
    app.with_workspace(&signed.key, |workspace| workspace.waiting(target).cloned()).flatten()
}

/// Stores a new reading of the file under review, unless another file has taken its place.
pub(super) fn store(app: &App, signed: &SignedIn, target: Chosen<'_>, file: WaitingFile) {
    app.with_workspace(&signed.key, |workspace| {
        let is_same = |old: &&mut WaitingFile| {
            old.upload() == file.upload() && (file.upload().is_some() || old.name() == file.name())
        };
        if let Some(old) = workspace.waiting(target).filter(is_same) {
            *old = file;
        }
    });
}

/// The page with the corrections, or with the rows.
pub(super) async fn page(app: App, signed: SignedIn) -> PageResult {
    let (dataset, draft) = (signed.param("dataset"), signed.param("draft"));
    let file = find(&app, &signed, Chosen::from_fields(&dataset, &draft));
    let file = file.ok_or_else(|| gone(signed.language()))?;
    let (done, from) = (signed.param("done"), signed.param("from").parse().unwrap_or_default());
    let is_redacting = signed.param(redaction::VIEW.0) == redaction::VIEW.1;
    let place = row_pages::RowPage::from_query(&signed);
    let make = move |_: &_, ui: &AdminUi<'_>| {
        let target = Chosen::from_fields(&dataset, &draft);
        if let Some(place) = place {
            return Ok(row_pages::page(ui, target, &file, place));
        }
        let table = file.table();
        let forms = corrections::Forms { ui, target, file: &file, table: table.as_ref() };
        Ok(if is_redacting {
            redaction::page(&forms, &done)
        } else {
            corrections::page(&forms, &done, from)
        })
    };
    Ok(signed.show(app, make).await)
}

/// Starts the review of a shared file, or reads the file under review in another way.
pub(super) async fn change(app: App, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = &submitted;
    let target = Chosen::from_fields(fields.one("dataset"), fields.one("draft"));
    match (fields.one("do"), find(&app, signed, target)) {
        ("begin", _) => Box::pin(begin(&app, &submitted)).await,
        (_, None) => Err(gone(signed.language())),
        ("place" | "ask-again", Some(file)) => Box::pin(place(&app, &submitted, file)).await,
        (action, Some(file)) if action.starts_with(redaction::ACTIONS) => {
            Box::pin(redaction::submit(&app, &submitted, target, file)).await
        }
        (_, Some(file)) => Box::pin(corrections::submit(&app, &submitted, target, file)).await,
    }
}

async fn begin(app: &App, submitted: &Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let (language, dataset) = (signed.language(), fields.one("dataset"));
    let id = own_dataset(app, dataset, language).await?;
    let file = WaitingFile::from_shared(&app.publisher, id, fields.one("name")).await;
    let file = file.map_err(|error| review_failed(error, language))?;
    begin_review(app, signed, dataset, &file);
    redirect(language, super::files::PATH, [("dataset", dataset)], "waiting")
}

/// Records whether an upload replaces one of its dataset's files.
async fn place(app: &App, submitted: &Submitted, file: WaitingFile) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let dataset = fields.one("dataset");
    let back = |done| {
        redirect(
            signed.language(),
            super::files::PATH,
            [("dataset", dataset), ("done", done)],
            "waiting",
        )
    };
    let answer = fields.one("placement");
    let placement = match answer.strip_prefix("replaces:") {
        _ if fields.one("do") == "ask-again" => Placement::Undecided,
        Some(name) => Placement::Replaces(name.to_owned()),
        None if answer == "adds" => Placement::Adds(None),
        None if answer == "separate" => Placement::Adds(Some(Membership::Separate)),
        None => match answer.strip_prefix("joins:") {
            Some(name) => Placement::Adds(Some(Membership::PartOf(name.to_owned()))),
            None => return back("unanswered"),
        },
    };
    let id = own_dataset(app, dataset, signed.language()).await?;
    let placed = file.placed(app, id, placement).await;
    let placed = placed.map_err(|error| review_failed(error, signed.language()))?;
    store(app, signed, Chosen::Dataset(dataset), placed);
    back("placed")
}
