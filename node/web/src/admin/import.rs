//! Catalogue import in the web UI: preview the changes, then apply them.
//!
//! The node keeps the parsed catalogue between the two steps, so that it applies exactly the
//! changes it showed. If the published catalogue changes in between, the differences are shown
//! again.

use core::time::Duration;
use std::sync::Arc;

use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::Response;
use dela_catalogue::access::RULE_UNCLEAR;
use dela_catalogue::cause::from_message;
use dela_catalogue::check::CheckOptions;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::Words;
use dela_catalogue::rdf::Format;
use dela_catalogue::reading::{Account, Place, Reading};
use dela_core::publish::{ImportOutcome, ImportRequest, PublishError, UploadPolicy};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::inventory::{Download, download};
use dela_http::request::run_to_completion;
use dela_os::clock::now;
use dela_protocol::api::{ChangeKind, Finding, ImportReport, Problem};
use dela_protocol::time::Timestamp;
use maud::{Html, html};

use super::auth::{SignedIn, Submitted, begin_upload, csrf_failure};
use super::dataset_page::by_dataset;
use super::findings::technical;
use super::layout::{redirect, redirect_to_fragment, reject_with};
use super::{AdminUi, RejectedInput, TYPED_CHARS_MAX, Workspace, findings, links};
use crate::admin::Workspaces as _;
use crate::i18n::admin::{self as msg, failures};
use crate::i18n::files::{FILES_WILL_BE_TRASHED, KEPT_FOR_FILES};
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{general, inventory};
use crate::page::{PageResult, Rejection};

/// How long a staged import is kept: long enough to review the changes and consult a colleague.
const STAGED_LIFETIME: Duration = Duration::from_secs(15 * 60);

/// How many catalogues are staged at once, across all sessions. In memory, each may take several
/// times the 64 MiB of its file.
const STAGED_MAX: usize = 2;

/// How many changes of each kind are listed. The counts cover all of them.
const CHANGES_SHOWN: usize = 100;

/// How many warnings about an inventory stand out. The list of findings has them all.
const INVENTORY_WARNINGS_SHOWN: usize = 20;

/// Where the template and the export are downloaded.
pub(super) const INVENTORY_PATH: &str = "/share/import/inventory";

/// A parsed catalogue with the changes that it would make, or the reason why it could not be read.
#[derive(Debug, Clone)]
pub(super) struct StagedImport {
    name: String,
    at: Timestamp,
    reading: Option<Arc<Reading>>,
    report: ImportOutcome,
    findings: ImportFindings,
    fault: Option<Box<Problem>>,
}

/// The validation findings of a staged import.
#[derive(Debug, Clone, Default)]
struct ImportFindings {
    /// How many findings there are.
    total: u64,
    /// The first of them.
    first: Vec<Finding>,
}

impl ImportFindings {
    fn of(account: &Account) -> Self {
        let Some(report) = &account.check else { return Self::default() };
        let first = report.findings.iter().take(FINDINGS_KEPT).cloned().collect();
        Self { total: report.errors.saturating_add(report.warnings), first }
    }
}

/// How many findings are kept. Nobody fixes more than that at once.
const FINDINGS_KEPT: usize = 100;

/// A summary of an import's changes, to detect that they differ from the preview.
type Fingerprint = (u64, u64, u64, Vec<(dela_protocol::id::EntityId, ChangeKind)>);

fn fingerprint(report: &ImportReport) -> Fingerprint {
    let changes = report.changes.iter().map(|change| (change.id, change.change));
    (report.created, report.changed, report.withdrawn, changes.collect())
}

/// Shows the forms for importing from a file or a URL.
pub(super) async fn form(app: App, signed: SignedIn) -> Response {
    let fault = signed.param("fault");
    let last_failure = app.with_workspace(&signed.key, |workspace| {
        let staged = workspace.import.as_ref()?;
        Some((staged.name.clone(), staged.fault.clone()?))
    });
    let failed = if fault == "unreadable" { last_failure.flatten() } else { None };

    let last_address = app.with_workspace(&signed.key, |workspace| workspace.typed.address.clone());
    let typed = if fault == "address" { last_address.unwrap_or_default() } else { String::new() };
    signed.show(app, move |_, ui| Ok(form_page(ui, &fault, &typed, failed))).await
}

fn form_page(
    ui: &AdminUi<'_>,
    fault: &str,
    typed: &str,
    failed: Option<(String, Box<Problem>)>,
) -> Html {
    let aria_invalid = |name: &str| (fault == name).then_some("true");
    let text = |words| ui.text(words);

    let main = html! {
        h1 { (text(msg::IMPORT)) }
        p { (text(msg::IMPORT_LEAD)) }
        @if let Some((name, problem)) = failed {
            div.errors role="alert" {
                h2 { (text(msg::UNREADABLE)) ": " (name) }
                (failure_explanation(ui.language(), &problem))
            }
        }
        section {
            h2 { (text(msg::FROM_FILE)) }
            form method="post" enctype="multipart/form-data" action=(ui.path("/share/import/file")) {
                (ui.csrf_field())
                (ui.field("file", general::FILE, Some(msg::FILE_HINT), &html! {
                    @if fault == "file" { p.error #file-error { "⚠ " (text(msg::NO_FILE)) } }
                    input #file type="file" name="file" aria-invalid=[aria_invalid("file")]
                        aria-describedby=(if fault == "file" { "file-hint file-error" } else { "file-hint" });
                }))
                p { button.button type="submit" { (text(msg::COMPARE)) } }
            }
        }
        section {
            h2 { (text(msg::FROM_ADDRESS)) }
            (ui.form("/share/import/address", &[], &html! {
                (ui.field("address", msg::ADDRESS, Some(msg::ADDRESS_HINT), &html! {
                    @if fault == "address" { p.error #address-error { "⚠ " (text(msg::NO_ADDRESS)) } }
                    input #address inputmode="url" name="address" value=(typed) autocomplete="off"
                        aria-invalid=[aria_invalid("address")]
                        aria-describedby=(if fault == "address" { "address-hint address-error" } else { "address-hint" });
                }))
                p { button.button type="submit" { (text(msg::COMPARE)) } }
            }))
        }
        (inventory_links(ui))
    };
    ui.in_layout(text(msg::IMPORT), "/share/import", &main)
}

/// Explains why a catalogue could not be read, and folds the parser's own message.
fn failure_explanation(language: Language, problem: &Problem) -> Html {
    let message = problem.detail.as_str();
    // The message about a spreadsheet has one line for each cell, after a heading.
    let cell_errors: Vec<_> =
        message.lines().skip(1).filter_map(from_message::cell_error).collect();
    let message_with_line = match problem.line {
        Some(line) => format!("line {line}: {message}"),
        None => message.to_owned(),
    };

    html! {
        @if cell_errors.is_empty() {
            p {
                (technical::explanation(message).unwrap_or(failures::NOT_A_CATALOGUE).text(language))
                @if let Some(line) = problem.line { " " (general::ON_LINE.text(language)) " " (line) "." }
            }
        } @else {
            p { (failures::CORRECT_CELLS.text(language)) }
            ul { @for cell in &cell_errors { li { (technical::cell_error(language, cell)) } } }
            @if cell_errors.len() + 1 < message.lines().count() { p { (failures::MORE_CELLS.text(language)) } }
        }
        (technical::english(language, [message_with_line.as_str()].into_iter().chain(problem.hint.as_deref())))
    }
}

fn inventory_links(ui: &AdminUi<'_>) -> Html {
    let files =
        [("template", general::TEMPLATE), ("xlsx", inventory::WORKBOOK), ("csv", inventory::CSV)];
    html! {
        section {
            h2 { (ui.text(inventory::HEADING)) }
            p { (ui.text(inventory::LEAD)) }
            ul {
                @for (file, name) in files {
                    @let path = ui.path_with(INVENTORY_PATH, [("file", file)]);
                    li { p { a href=(path) download { (ui.text(name)) } } }
                }
            }
        }
    }
}

/// Downloads the template, or the agency's datasets as a spreadsheet.
pub(super) async fn download_inventory(app: App, signed: SignedIn) -> PageResult {
    let file = signed.param("file");
    let language = signed.language();
    let wanted = Download { is_csv: file == "csv", is_template: file == "template", language };
    Ok(download(&app, wanted).await?)
}

/// Parses an uploaded catalogue, and stages it.
pub(super) async fn read_file(app: App, request: Request) -> PageResult {
    let (signed, mut form) = begin_upload(&app, request).await?;
    let language = signed.language();
    let (name, bytes) = match form.next_field().await {
        Ok(Some(field)) if field.name() == Some("file") => {
            let name = field.file_name().unwrap_or_default().chars().take(100).collect::<String>();
            match field.bytes().await {
                Ok(bytes) => (name, bytes),
                Err(error) if error.status() == StatusCode::PAYLOAD_TOO_LARGE => {
                    let status = error.status();
                    return Err(reject_with(
                        language,
                        status,
                        general::TOO_LARGE,
                        msg::TOO_LARGE_TEXT,
                    ));
                }
                Err(_) => return Err(csrf_failure(language)),
            }
        }
        _ => return Err(csrf_failure(language)),
    };

    if bytes.is_empty() {
        return redirect_to_fragment(language, "/share/import", [("fault", "file")], "file");
    }

    // The extension is only a hint, because it may not match the content.
    let form = Format::from_file_name(&name).map(Into::into);
    let place = Place::File { form, base: None, is_whole: false };
    let task = app.publisher.task(place, language, Some(CheckOptions::default().profile));
    let read = app.publisher.readers().file(task, bytes).await;
    match read {
        Err(error) => redirect_unreadable(&app, &signed, name, &PublishError::from(error).into()),
        Ok(reading) => stage(&app, &signed, name, reading.into()).await,
    }
}

/// Fetches a catalogue from a URL, and stages it.
pub(super) async fn read_address(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let address = address_meant(fields.value("address"));
    if dela_core::fetch::check_address(&address).is_err() {
        let typed = RejectedInput {
            address: address.chars().take(TYPED_CHARS_MAX).collect(),
            ..RejectedInput::default()
        };
        app.with_workspace(&signed.key, |workspace| workspace.typed = typed);
        return redirect_to_fragment(language, "/share/import", [("fault", "address")], "address");
    }
    let scheduler = app.scheduler()?.clone();
    match scheduler.read_once(&address, Some(findings::options(language))).await? {
        Err(error) => redirect_unreadable(&app, &signed, address, &error.into()),
        Ok(reading) => stage(&app, &signed, address, reading.into()).await,
    }
}

/// Stores the parse error in the session, and redirects to the form that shows it.
fn redirect_unreadable(app: &App, signed: &SignedIn, name: String, error: &ApiError) -> PageResult {
    let staged = StagedImport {
        name,
        at: now(),
        reading: None,
        report: ImportOutcome::default(),
        findings: ImportFindings::default(),
        fault: Some(error.problem.clone()),
    };
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(staged));
    redirect(signed.language(), "/share/import", [("fault", "unreadable")])
}

/// Computes the changes in a dry run, and stores them in the session with the catalogue.
async fn stage(app: &App, signed: &SignedIn, name: String, reading: Arc<Reading>) -> PageResult {
    let language = signed.language();
    // The rows of an inventory are kept, and are merged again when they are published.
    let merged = app.publisher.merge_inventory(Arc::clone(&reading), findings::options(language));
    let findings = match merged.await {
        Ok(merged) => ImportFindings::of(&merged.account),
        Err(error) => return redirect_unreadable(app, signed, name, &error.into()),
    };
    let report = dry_run(app, &reading, language).await?;
    let staged =
        StagedImport { name, at: now(), reading: Some(reading), report, findings, fault: None };
    app.with_workspace(&signed.key, |workspace| workspace.import = None);
    evict_imports(app, now());
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(staged));
    redirect(language, "/share/import/difference", [])
}

async fn dry_run(
    app: &App,
    reading: &Arc<Reading>,
    language: Language,
) -> PageResult<ImportOutcome> {
    let check = findings::options(language);
    let request = ImportRequest { dry_run: true, check, ..ImportRequest::default() };
    Ok(app.publisher.import_read_with(Arc::clone(reading), &request, UploadPolicy::Keep).await?)
}

/// Evicts expired imports from all sessions, and then the oldest until there is room for one more.
fn evict_imports(app: &App, now: Timestamp) {
    let mut staged_at = Vec::new();
    app.for_each_workspace(|workspace| {
        if is_expired(workspace, now) {
            workspace.import = None;
        }
        if let Some(staged) = &workspace.import
            && staged.reading.is_some()
        {
            staged_at.push(staged.at);
        }
    });

    staged_at.sort_unstable();
    while staged_at.len() >= STAGED_MAX {
        let oldest = staged_at.remove(0);
        app.for_each_workspace(|workspace| {
            if workspace.import.as_ref().is_some_and(|staged| staged.at == oldest) {
                workspace.import = None;
            }
        });
    }
}

fn is_expired(workspace: &Workspace, now: Timestamp) -> bool {
    workspace.import.as_ref().is_some_and(|staged| now.since(staged.at) >= STAGED_LIFETIME)
}

/// Returns the session's staged import, unless it has expired or failed.
fn find_staged(app: &App, signed: &SignedIn) -> Option<StagedImport> {
    let found = app.with_workspace(&signed.key, |workspace| {
        if is_expired(workspace, now()) {
            workspace.import = None;
        }
        workspace.import.clone().filter(|staged| staged.fault.is_none())
    });
    found.flatten()
}

fn gone(language: Language) -> Rejection {
    reject_with(language, StatusCode::NOT_FOUND, msg::IMPORT_GONE, msg::IMPORT_GONE_TEXT)
}

/// Shows the changes that the staged import would make.
pub(super) async fn difference(app: App, signed: SignedIn) -> PageResult {
    let fault = signed.param("fault");
    let staged = find_staged(&app, &signed).filter(|staged| staged.reading.is_some());
    let staged = staged.ok_or_else(|| gone(signed.language()))?;
    Ok(signed.show(app, move |_, ui| Ok(difference_page(ui, &staged, &fault))).await)
}

fn shrinks(report: &ImportReport) -> bool {
    report.warnings.iter().any(|found| found.rule == "shrink")
}

fn difference_page(ui: &AdminUi<'_>, staged: &StagedImport, fault: &str) -> Html {
    let report = &staged.report;
    let text = |words| ui.text(words);
    let is_unchanged = report.created + report.changed + report.withdrawn == 0;
    let shrinks = shrinks(report);

    let main = html! {
        h1 { (text(msg::DIFFERENCE)) }
        p { (text(msg::READ_FROM)) " " code { (staged.name) } }
        @if fault == "moved" { div.errors role="alert" { p { (text(msg::IMPORT_MOVED)) } } }
        @if fault == "shrink" {
            div.errors role="alert" { p { a href="#allow_shrink" { (text(msg::SHRINK_NEEDED)) } } }
        }
        (change_counts(ui, report))
        (affected_files(ui, report))
        @if is_unchanged {
            p.done { "✓ " (text(msg::NOTHING_DIFFERS)) }
            p { a.button href=(ui.path("/share/import")) { (text(msg::BACK)) } }
        } @else {
            (change_lists(ui, report))
            (ui.form("/share/import/do", &[], &html! {
                @if shrinks {
                    div.errors {
                        h2 { (text(msg::SHRINKS)) }
                        p { (text(msg::SHRINKS_TEXT)) }
                        div.choice {
                            input #allow_shrink type="checkbox" name="allow_shrink" value="yes"
                                aria-invalid=[(fault == "shrink").then_some("true")];
                            label for="allow_shrink" { (text(msg::SHRINK_MEANT)) }
                        }
                    }
                }
                p.buttons {
                    button.button type="submit" { (text(msg::DO_IT)) }
                    @if report.withdrawn > 0 && report.created + report.changed > 0 {
                        " " button.button.second type="submit" name="keep" value="yes" {
                            (text(msg::ADD_ONLY))
                        }
                    }
                    " " a href=(ui.path("/share/import")) { (text(msg::CANCEL)) }
                }
                p.quiet { (text(msg::IMPORT_KEPT)) }
            }))
        }
        (warnings_and_findings(ui, staged))
    };
    ui.in_layout(text(msg::DIFFERENCE), "/share/import", &main)
}

/// Lists the files that move to the trash, and the datasets that are kept for their files.
fn affected_files(ui: &AdminUi<'_>, report: &ImportOutcome) -> Html {
    html! {
        (by_dataset(ui, FILES_WILL_BE_TRASHED, &report.more.trashed_files))
        (by_dataset(ui, KEPT_FOR_FILES, &report.more.kept_for_files))
    }
}

fn change_counts(ui: &AdminUi<'_>, report: &ImportReport) -> Html {
    let rows = [
        (msg::CREATED, report.created),
        (msg::CHANGED, report.changed),
        (msg::WITHDRAWN, report.withdrawn),
        (msg::SAME, report.unchanged),
    ];
    html! {
        dl.counts {
            @for (name, count) in rows {
                div { dt { (ui.text(name)) } dd { (ui.language().number(count)) } }
            }
        }
    }
}

/// Lists the changes by kind, withdrawals first.
fn change_lists(ui: &AdminUi<'_>, report: &ImportReport) -> Html {
    let kinds: [(ChangeKind, Words, u64); 3] = [
        (ChangeKind::Withdrawn, msg::WITHDRAWN, report.withdrawn),
        (ChangeKind::Created, msg::CREATED, report.created),
        (ChangeKind::Changed, msg::CHANGED, report.changed),
    ];
    html! {
        @for (kind, name, count) in kinds.into_iter().filter(|(.., count)| *count > 0) {
            @let of_kind = report.changes.iter().filter(|change| change.change == kind);
            @let shown: Vec<_> = of_kind.take(CHANGES_SHOWN).collect();
            details open {
                summary { (ui.text(name)) " (" (ui.language().number(count)) ")" }
                ul {
                    @for change in &shown {
                        li {
                            (if change.title.is_empty() { &change.iri } else { &change.title })
                            " " span.quiet { (ui.language().kind(change.kind)) }
                        }
                    }
                    @if u64::try_from(shown.len()).unwrap_or(u64::MAX) < count {
                        li.quiet { (ui.text(msg::MORE_CHANGES)) }
                    }
                }
            }
        }
    }
}

/// Shows the warnings, the statements that are not imported, and the validation findings.
fn warnings_and_findings(ui: &AdminUi<'_>, staged: &StagedImport) -> Html {
    let StagedImport { report, findings, .. } = staged;
    let warnings_of_rule =
        |rule: &'static str| report.warnings.iter().filter(move |warning| warning.rule == rule);
    let identity_number_warning = ui.text(crate::i18n::admin::IDENTITY_NUMBER);
    let mut inventory_warnings: Vec<_> =
        report.warnings.iter().filter(|finding| finding.rule.starts_with("inventory-")).collect();
    // Rows that are held matter more than columns that are not imported.
    inventory_warnings.sort_by_key(|finding| finding.rule == "inventory-unknown-column");

    html! {
        @for finding in warnings_of_rule(RULE_UNCLEAR) { p.warning { (finding.subject) ": " (finding.message) ". " (finding.remedy) } }
        @for finding in inventory_warnings.into_iter().take(INVENTORY_WARNINGS_SHOWN) {
            p.warning {
                (finding.message)
                @if let Some(row) = finding.line { " (" (ui.text(general::ROW)) " " (row) ")" }
                ". " (finding.remedy)
            }
        }
        @for finding in warnings_of_rule(dela_core::publish::descriptions::identity_numbers::RULE) {
            @let change = report.changes.iter().find(|change| change.iri == finding.subject && !change.title.is_empty());
            p.warning { (change.map_or(&finding.subject, |change| &change.title)) ": " (identity_number_warning) }
        }
        @for finding in warnings_of_rule("ckan-not-public") { p.warning { (finding.message) } }
        @for finding in warnings_of_rule("kept-by-source") { div.warning { (findings::remark(ui.language(), finding, None)) } }
        @if report.not_carried.triples > 0 {
            details {
                summary {
                    (ui.text(msg::NOT_CARRIED)) " ("
                    (ui.language().number(report.not_carried.triples)) ")"
                }
                p { (ui.text(msg::NOT_CARRIED_TEXT)) }
                (technical::english(ui.language(), report.not_carried.subjects.iter().map(String::as_str)))
            }
        }
        @if findings.total > 0 {
            details {
                summary {
                    (ui.text(msg::CHECKED)) " (" (ui.language().number(findings.total)) ")"
                }
                (findings::findings(ui.language(), &findings.first))
            }
        }
    }
}

/// Applies the staged import, if its changes are still those that were shown.
pub(super) async fn execute(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let allow_shrink = fields.value("allow_shrink") == "yes";
    let adds_only = fields.value("keep") == "yes";

    let Some(previewed) = find_staged(&app, &signed) else { return Err(gone(language)) };
    let Some(reading) = previewed.reading.clone() else { return Err(gone(language)) };
    if shrinks(&previewed.report) && !allow_shrink && !adds_only {
        return redirect(language, "/share/import/difference", [("fault", "shrink")]);
    }

    let rerun = dry_run(&app, &reading, language).await?;
    if fingerprint(&rerun) != fingerprint(&previewed.report) {
        let moved = StagedImport { at: now(), report: rerun, ..previewed };
        app.with_workspace(&signed.key, |workspace| workspace.import = Some(moved));
        return redirect(language, "/share/import/difference", [("fault", "moved")]);
    }

    // The import continues even if the client disconnects.
    let publisher = app.publisher.clone();
    let check = findings::options(language);
    let request = ImportRequest { allow_shrink, adds_only, check, ..ImportRequest::default() };
    let import =
        async move { publisher.import_read_with(reading, &request, UploadPolicy::Keep).await };
    let report = app.clear_unread_links(run_to_completion(import).await?);

    let finished = StagedImport { at: now(), reading: None, report, ..previewed };
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(finished));
    redirect(language, "/share/import/report", [])
}

/// Shows the report of a completed import.
pub(super) async fn report(app: App, signed: SignedIn) -> PageResult {
    let staged = find_staged(&app, &signed).filter(|staged| staged.reading.is_none());
    let staged = staged.ok_or_else(|| gone(signed.language()))?;
    let render = move |_: &_, ui: &AdminUi<'_>| {
        let main = html! {
            h1 { (ui.text(msg::IMPORT)) }
            (ui.success(msg::IMPORT_DONE))
            p { (ui.text(msg::READ_FROM)) " " code { (staged.name) } }
            (change_counts(ui, &staged.report))
            (affected_files(ui, &staged.report))
            (change_lists(ui, &staged.report))
            (warnings_and_findings(ui, &staged))
            (links::suggestion(ui, &staged.report))
            p { a.button href=(ui.path("/share/datasets")) { (ui.text(msg::OWN)) } }
        };
        Ok(ui.in_layout(ui.text(msg::IMPORT), "/share/import", &main))
    };
    Ok(signed.show(app, render).await)
}
