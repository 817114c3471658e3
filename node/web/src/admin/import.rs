//! Catalogue import in the web UI: preview the changes, then apply them.
//!
//! The node keeps the parsed catalogue between the two steps, so that it applies exactly the
//! changes it showed. If the published catalogue changes in between, the differences are shown
//! again.

use core::time::Duration;
use std::sync::Arc;

use axum::extract::{Request, State};
use axum::http::StatusCode;
use axum::response::Response;
use dela_catalogue::access::RULE_UNCLEAR;
use dela_catalogue::check::CheckOptions;
use dela_catalogue::compose::address_meant;
use dela_catalogue::language::Words;
use dela_catalogue::rdf::Format;
use dela_catalogue::reading::{Account, Place, Reading};
use dela_core::publish::{ImportOutcome, ImportRequest, PublishError, UploadPolicy};
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::inventory::{Download, download};
use dela_http::request::to_the_end;
use dela_os::clock::now;
use dela_protocol::api::{ChangeKind, Finding, ImportReport};
use dela_protocol::time::Timestamp;
use maud::{Markup, html};

use super::auth::{SignedIn, Submitted, begin_upload, foreign};
use super::dataset::wait_until_searchable;
use super::files::by_dataset;
use super::findings::technical;
use super::layout::{go, refuse};
use super::{FormPage, TYPED_CHARS_MAX, Typed, Workspace, findings, links};
use crate::admin::Workspaces as _;
use crate::i18n::admin::{self as say, failures};
use crate::i18n::files::{FILES_WILL_BE_TRASHED, KEPT_FOR_FILES, ROW};
use crate::i18n::inventory;
use crate::i18n::language::{Language, Localised as _};
use crate::page::{PageResult, Rejection};

/// How long a staged import is kept: long enough to review the changes and consult a colleague.
const REMEMBERED_FOR: Duration = Duration::from_secs(15 * 60);

/// How many catalogues are staged at once, across all sessions. In memory, each may take several
/// times the 64 MiB of its file.
const REMEMBERED_MAX: usize = 2;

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
    findings: Found,
    fault: Option<(String, Option<String>)>,
}

/// The validation findings of a staged import.
#[derive(Debug, Clone, Default)]
struct Found {
    /// How many findings there are.
    total: u64,
    /// The first of them.
    first: Vec<Finding>,
}

impl Found {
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
pub(super) async fn form(State(app): State<App>, signed: SignedIn) -> Response {
    let fault = signed.asked("fault");
    let told = app.with_workspace(&signed.key, |workspace| {
        workspace
            .import
            .as_ref()
            .and_then(|laid| laid.fault.clone().map(|fault| (laid.name.clone(), fault)))
    });
    let told = told.flatten().filter(|_| fault == "unreadable");
    let typed = app.with_workspace(&signed.key, |workspace| workspace.typed.address.clone());
    let typed = typed.filter(|_| fault == "address").unwrap_or_default();
    signed.show(app, move |_, sheet| Ok(form_page(sheet, &fault, &typed, told))).await
}

fn form_page(
    sheet: &FormPage<'_>,
    fault: &str,
    typed: &str,
    told: Option<(String, (String, Option<String>))>,
) -> Markup {
    let wrong = |name: &str| (fault == name).then_some("true");
    let text = |words| sheet.text(words);
    let main = html! {
        h1 { (text(say::IMPORT)) }
        p { (text(say::IMPORT_LEAD)) }
        @if let Some((name, (message, hint))) = told {
            div.errors role="alert" {
                h2 { (text(say::UNREADABLE)) ": " (name) }
                (failure(sheet.language(), &message, hint.as_deref()))
            }
        }
        section {
            h2 { (text(say::FROM_FILE)) }
            form method="post" enctype="multipart/form-data" action=(sheet.path("/share/import/file")) {
                (sheet.csrf_field())
                (sheet.field("file", say::FILE, Some(say::FILE_HINT), &html! {
                    @if fault == "file" { p.error #file-error { "⚠ " (text(say::NO_FILE)) } }
                    input #file type="file" name="file" aria-invalid=[wrong("file")]
                        aria-describedby=(if fault == "file" { "file-hint file-error" } else { "file-hint" });
                }))
                p { button.button type="submit" { (text(say::COMPARE)) } }
            }
        }
        section {
            h2 { (text(say::FROM_ADDRESS)) }
            (sheet.form("/share/import/address", &[], &html! {
                (sheet.field("address", say::ADDRESS, Some(say::ADDRESS_HINT), &html! {
                    @if fault == "address" { p.error #address-error { "⚠ " (text(say::NO_ADDRESS)) } }
                    input #address inputmode="url" name="address" value=(typed) autocomplete="off"
                        aria-invalid=[wrong("address")]
                        aria-describedby=(if fault == "address" { "address-hint address-error" } else { "address-hint" });
                }))
                p { button.button type="submit" { (text(say::COMPARE)) } }
            }))
        }
        (inventory_links(sheet))
    };
    sheet.around(text(say::IMPORT), "/share/import", &main)
}

/// Explains why a catalogue could not be read, and folds the parser's own message.
fn failure(language: Language, message: &str, hint: Option<&str>) -> Markup {
    let cells: Vec<Markup> =
        message.lines().skip(1).filter_map(|line| technical::cell_error(language, line)).collect();
    let line = message.strip_prefix("line ").and_then(|rest| rest.split_once(':'));
    html! {
        @if cells.is_empty() {
            p {
                (technical::explanation(message).unwrap_or(failures::NOT_A_CATALOGUE).text(language))
                @if let Some((line, _)) = line { " " (failures::AT_LINE.text(language)) " " (line) "." }
            }
        } @else {
            p { (failures::CORRECT_CELLS.text(language)) }
            ul { @for cell in &cells { li { (cell) } } }
            @if cells.len() + 1 < message.lines().count() { p { (failures::MORE_CELLS.text(language)) } }
        }
        (technical::english(language, [message].into_iter().chain(hint)))
    }
}

fn inventory_links(sheet: &FormPage<'_>) -> Markup {
    let files =
        [("template", inventory::TEMPLATE), ("xlsx", inventory::WORKBOOK), ("csv", inventory::CSV)];
    html! {
        section {
            h2 { (sheet.text(inventory::HEADING)) }
            p { (sheet.text(inventory::LEAD)) }
            ul {
                @for (file, name) in files {
                    @let path = sheet.path_with(INVENTORY_PATH, [("file", file)]);
                    li { p { a href=(path) download { (sheet.text(name)) } } }
                }
            }
        }
    }
}

/// Downloads the template, or the agency's datasets as a spreadsheet.
pub(super) async fn download_inventory(State(app): State<App>, signed: SignedIn) -> PageResult {
    let (file, language) = (signed.asked("file"), signed.language());
    let wanted = Download { is_csv: file == "csv", is_template: file == "template", language };
    Ok(download(&app, wanted).await?)
}

/// Parses an uploaded catalogue, and stages it.
pub(super) async fn read_file(State(app): State<App>, request: Request) -> PageResult {
    let (signed, mut form) = begin_upload(&app, request).await?;
    let language = signed.language();
    let (name, bytes) = match form.next_field().await {
        Ok(Some(field)) if field.name() == Some("file") => {
            let name = field.file_name().unwrap_or_default().chars().take(100).collect::<String>();
            match field.bytes().await {
                Ok(bytes) => (name, bytes),
                Err(error) if error.status() == StatusCode::PAYLOAD_TOO_LARGE => {
                    let status = error.status();
                    return Err(refuse(language, status, say::TOO_LARGE, say::TOO_LARGE_TEXT));
                }
                Err(_) => return Err(foreign(language)),
            }
        }
        _ => return Err(foreign(language)),
    };
    if bytes.is_empty() {
        return go(language, "/share/import", [("fault", "file")], "file");
    }
    // The extension is only a hint, because it may not match the content.
    let form = Format::from_file_name(&name).map(Into::into);
    let place = Place::File { form, base: None, is_whole: false };
    let task = app.publisher.task(place, language, Some(CheckOptions::default().profile));
    let read = app.publisher.readers().file(task, bytes).await;
    match read {
        Err(error) => unreadable(&app, &signed, name, &PublishError::from(error).into()),
        Ok(reading) => lay(&app, &signed, name, reading.into()).await,
    }
}

/// Fetches a catalogue from a URL, and stages it.
pub(super) async fn read_address(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let address = address_meant(fields.one("address"));
    if dela_core::fetch::check_address(&address).is_err() {
        let typed =
            Typed { address: address.chars().take(TYPED_CHARS_MAX).collect(), ..Typed::default() };
        app.with_workspace(&signed.key, |workspace| workspace.typed = typed);
        return go(language, "/share/import", [("fault", "address")], "address");
    }
    let keeper = app.scheduler()?.clone();
    match keeper.read_once(&address, Some(findings::options(language))).await? {
        Err(error) => unreadable(&app, &signed, address, &error.into()),
        Ok(reading) => lay(&app, &signed, address, reading.into()).await,
    }
}

/// Stores the parse error in the session, and redirects to the form that shows it.
fn unreadable(app: &App, signed: &SignedIn, name: String, refusal: &ApiError) -> PageResult {
    let problem = &refusal.problem;
    let line = problem.line.map(|line| format!("line {line}: ")).unwrap_or_default();
    let message = format!("{line}{}", problem.detail);
    let laid = StagedImport {
        name,
        at: now(),
        reading: None,
        report: ImportOutcome::default(),
        findings: Found::default(),
        fault: Some((message, problem.hint.clone())),
    };
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(laid));
    go(signed.language(), "/share/import", [("fault", "unreadable")], "")
}

/// Computes the changes in a dry run, and stores them in the session with the catalogue.
async fn lay(app: &App, signed: &SignedIn, name: String, reading: Arc<Reading>) -> PageResult {
    let language = signed.language();
    // The rows of an inventory are kept, and are merged again when they are published.
    let merged = app.publisher.merge_inventory(Arc::clone(&reading), findings::options(language));
    let findings = match merged.await {
        Ok(merged) => Found::of(&merged.account),
        Err(error) => return unreadable(app, signed, name, &error.into()),
    };
    let report = dry_run(app, &reading, language).await?;
    let laid =
        StagedImport { name, at: now(), reading: Some(reading), report, findings, fault: None };
    app.with_workspace(&signed.key, |workspace| workspace.import = None);
    make_room(app, now());
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(laid));
    go(language, "/share/import/difference", [], "")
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
fn make_room(app: &App, now: Timestamp) {
    let mut times = Vec::new();
    app.for_each_workspace(|workspace| {
        if is_old(workspace, now) {
            workspace.import = None;
        }
        times.extend(
            workspace.import.as_ref().filter(|laid| laid.reading.is_some()).map(|laid| laid.at),
        );
    });
    times.sort_unstable();
    while times.len() >= REMEMBERED_MAX {
        let oldest = times.remove(0);
        app.for_each_workspace(|workspace| {
            if workspace.import.as_ref().is_some_and(|laid| laid.at == oldest) {
                workspace.import = None;
            }
        });
    }
}

fn is_old(workspace: &Workspace, now: Timestamp) -> bool {
    workspace.import.as_ref().is_some_and(|laid| now.since(laid.at) >= REMEMBERED_FOR)
}

/// Returns the session's staged import, unless it has expired or failed.
fn laid(app: &App, signed: &SignedIn) -> Option<StagedImport> {
    let found = app.with_workspace(&signed.key, |workspace| {
        if is_old(workspace, now()) {
            workspace.import = None;
        }
        workspace.import.clone().filter(|laid| laid.fault.is_none())
    });
    found.flatten()
}

fn gone(language: Language) -> Rejection {
    refuse(language, StatusCode::NOT_FOUND, say::IMPORT_GONE, say::IMPORT_GONE_TEXT)
}

/// Shows the changes that the staged import would make.
pub(super) async fn difference(State(app): State<App>, signed: SignedIn) -> PageResult {
    let fault = signed.asked("fault");
    let laid = laid(&app, &signed).filter(|laid| laid.reading.is_some());
    let laid = laid.ok_or_else(|| gone(signed.language()))?;
    Ok(signed.show(app, move |_, sheet| Ok(difference_page(sheet, &laid, &fault))).await)
}

fn shrinks(report: &ImportReport) -> bool {
    report.warnings.iter().any(|found| found.rule == "shrink")
}

fn difference_page(sheet: &FormPage<'_>, laid: &StagedImport, fault: &str) -> Markup {
    let report = &laid.report;
    let text = |words| sheet.text(words);
    let nothing = report.created + report.changed + report.withdrawn == 0;
    let shrinks = shrinks(report);
    let main = html! {
        h1 { (text(say::DIFFERENCE)) }
        p { (text(say::READ_FROM)) " " code { (laid.name) } }
        @if fault == "moved" { div.errors role="alert" { p { (text(say::IMPORT_MOVED)) } } }
        @if fault == "shrink" {
            div.errors role="alert" { p { a href="#allow_shrink" { (text(say::SHRINK_NEEDED)) } } }
        }
        (counts(sheet, report))
        (files(sheet, report))
        @if nothing {
            p.done { "✓ " (text(say::NOTHING_DIFFERS)) }
            p { a.button href=(sheet.path("/share/import")) { (text(say::BACK)) } }
        } @else {
            (changes(sheet, report))
            (sheet.form("/share/import/do", &[], &html! {
                @if shrinks {
                    div.errors {
                        h2 { (text(say::SHRINKS)) }
                        p { (text(say::SHRINKS_TEXT)) }
                        div.choice {
                            input #allow_shrink type="checkbox" name="allow_shrink" value="yes"
                                aria-invalid=[(fault == "shrink").then_some("true")];
                            label for="allow_shrink" { (text(say::SHRINK_MEANT)) }
                        }
                    }
                }
                p.buttons {
                    button.button type="submit" { (text(say::DO_IT)) }
                    @if report.withdrawn > 0 && report.created + report.changed > 0 {
                        " " button.button.second type="submit" name="keep" value="yes" {
                            (text(say::ADD_ONLY))
                        }
                    }
                    " " a href=(sheet.path("/share/import")) { (text(say::CANCEL)) }
                }
                p.quiet { (text(say::IMPORT_KEPT)) }
            }))
        }
        (more(sheet, laid))
    };
    sheet.around(text(say::DIFFERENCE), "/share/import", &main)
}

/// Lists the files that move to the trash, and the datasets that are kept for their files.
fn files(sheet: &FormPage<'_>, report: &ImportOutcome) -> Markup {
    html! {
        (by_dataset(sheet, FILES_WILL_BE_TRASHED, &report.more.trashed_files))
        (by_dataset(sheet, KEPT_FOR_FILES, &report.more.kept_for_files))
    }
}

fn counts(sheet: &FormPage<'_>, report: &ImportReport) -> Markup {
    let rows = [
        (say::CREATED, report.created),
        (say::CHANGED, report.changed),
        (say::WITHDRAWN, report.withdrawn),
        (say::SAME, report.unchanged),
    ];
    html! {
        dl.counts {
            @for (name, count) in rows {
                div { dt { (sheet.text(name)) } dd { (sheet.language().number(count)) } }
            }
        }
    }
}

/// Lists the changes by kind, withdrawals first.
fn changes(sheet: &FormPage<'_>, report: &ImportReport) -> Markup {
    let kinds: [(ChangeKind, Words, u64); 3] = [
        (ChangeKind::Withdrawn, say::WITHDRAWN, report.withdrawn),
        (ChangeKind::Created, say::CREATED, report.created),
        (ChangeKind::Changed, say::CHANGED, report.changed),
    ];
    html! {
        @for (kind, name, count) in kinds.into_iter().filter(|(.., count)| *count > 0) {
            @let of_kind = report.changes.iter().filter(|change| change.change == kind);
            @let shown: Vec<_> = of_kind.take(CHANGES_SHOWN).collect();
            details open {
                summary { (sheet.text(name)) " (" (sheet.language().number(count)) ")" }
                ul {
                    @for change in &shown {
                        li {
                            (if change.title.is_empty() { &change.iri } else { &change.title })
                            " " span.quiet { (sheet.language().kind(change.kind)) }
                        }
                    }
                    @if u64::try_from(shown.len()).unwrap_or(u64::MAX) < count {
                        li.quiet { (sheet.text(say::MORE_CHANGES)) }
                    }
                }
            }
        }
    }
}

/// Shows the warnings, the statements that are not imported, and the validation findings.
fn more(sheet: &FormPage<'_>, laid: &StagedImport) -> Markup {
    let StagedImport { report, findings, .. } = laid;
    let kept = report.warnings.iter().filter(|found| found.rule == "kept-by-source");
    let private = report
        .warnings
        .iter()
        .filter(|found| found.rule == dela_core::publish::identity_numbers::RULE);
    let warning = sheet.text(crate::i18n::admin::IDENTITY_NUMBER);
    let left_out = report.warnings.iter().filter(|found| found.rule == "ckan-not-public");
    let unclear = report.warnings.iter().filter(|found| found.rule == RULE_UNCLEAR);
    let mut of_inventory: Vec<_> =
        report.warnings.iter().filter(|found| found.rule.starts_with("inventory-")).collect();
    // Rows that are held matter more than columns that are not imported.
    of_inventory.sort_by_key(|found| found.rule == "inventory-unknown-column");
    html! {
        @for found in unclear { p.warning { (found.subject) ": " (found.message) ". " (found.remedy) } }
        @for found in of_inventory.into_iter().take(INVENTORY_WARNINGS_SHOWN) {
            p.warning {
                (found.message)
                @if let Some(row) = found.line { " (" (sheet.text(ROW)) " " (row) ")" }
                ". " (found.remedy)
            }
        }
        @for found in private {
            @let change = report.changes.iter().find(|it| it.iri == found.subject && !it.title.is_empty());
            p.warning { (change.map_or(&found.subject, |change| &change.title)) ": " (warning) }
        }
        @for found in left_out { p.warning { (found.message) } }
        @for found in kept { div.warning { (findings::remark(sheet.language(), found, None)) } }
        @if report.not_carried.triples > 0 {
            details {
                summary {
                    (sheet.text(say::NOT_CARRIED)) " ("
                    (sheet.language().number(report.not_carried.triples)) ")"
                }
                p { (sheet.text(say::NOT_CARRIED_TEXT)) }
                (technical::english(sheet.language(), report.not_carried.subjects.iter().map(String::as_str)))
            }
        }
        @if findings.total > 0 {
            details {
                summary {
                    (sheet.text(say::CHECKED)) " (" (sheet.language().number(findings.total)) ")"
                }
                (findings::findings(sheet.language(), &findings.first))
            }
        }
    }
}

/// Applies the staged import, if its changes are still those that were shown.
pub(super) async fn execute(State(app): State<App>, submitted: Submitted) -> PageResult {
    let Submitted { signed, fields } = submitted;
    let language = signed.language();
    let allow_shrink = fields.one("allow_shrink") == "yes";
    let adds_only = fields.one("keep") == "yes";
    let Some(shown) = laid(&app, &signed) else { return Err(gone(language)) };
    let Some(reading) = shown.reading.clone() else { return Err(gone(language)) };
    if shrinks(&shown.report) && !allow_shrink && !adds_only {
        return go(language, "/share/import/difference", [("fault", "shrink")], "");
    }
    let again = dry_run(&app, &reading, language).await?;
    if fingerprint(&again) != fingerprint(&shown.report) {
        let moved = StagedImport { at: now(), report: again, ..shown };
        app.with_workspace(&signed.key, |workspace| workspace.import = Some(moved));
        return go(language, "/share/import/difference", [("fault", "moved")], "");
    }
    // The import continues even if the client disconnects.
    let publisher = app.publisher.clone();
    let check = findings::options(language);
    let request = ImportRequest { allow_shrink, adds_only, check, ..ImportRequest::default() };
    let import =
        async move { publisher.import_read_with(reading, &request, UploadPolicy::Keep).await };
    let report = app.without_read_links(to_the_end(import).await?);
    let over = StagedImport { at: now(), reading: None, report, ..shown };
    wait_until_searchable(&app).await;
    app.with_workspace(&signed.key, |workspace| workspace.import = Some(over));
    go(language, "/share/import/report", [], "")
}

/// Shows the report of a completed import.
pub(super) async fn report(State(app): State<App>, signed: SignedIn) -> PageResult {
    let laid = laid(&app, &signed).filter(|laid| laid.reading.is_none());
    let laid = laid.ok_or_else(|| gone(signed.language()))?;
    let make = move |_: &_, sheet: &FormPage<'_>| {
        let main = html! {
            h1 { (sheet.text(say::IMPORT)) }
            (sheet.success(say::IMPORT_DONE))
            p { (sheet.text(say::READ_FROM)) " " code { (laid.name) } }
            (counts(sheet, &laid.report))
            (files(sheet, &laid.report))
            (changes(sheet, &laid.report))
            (more(sheet, &laid))
            (links::suggestion(sheet, &laid.report))
            p { a.button href=(sheet.path("/share/datasets")) { (sheet.text(say::OWN)) } }
        };
        Ok(sheet.around(sheet.text(say::IMPORT), "/share/import", &main))
    };
    Ok(signed.show(app, make).await)
}
