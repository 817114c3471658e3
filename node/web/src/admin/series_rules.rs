//! The redaction rules of a series, and the form that adds one to all its files at once.

use axum::Router;
use axum::routing::get;
use dela_catalogue::language::{Words, words};
use dela_core::publish::series::{Series, SeriesFinder};
use dela_core::publish::{
    ChangedFile, CommitError, EditionOptions, FileOutcome, RedactionChange, Submitter, in_language,
};
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_http::request::run_to_completion;
use dela_protocol::api::DatasetView;
use dela_protocol::edition::DataFile;
use dela_protocol::id::EntityId;
use dela_tables::redaction::{Action, Redaction, Rule};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{Fields, SignedIn, Submitted, run_blocking};
use super::field::{self, Input};
use super::files::{self, own_dataset};
use super::review::redaction::{COLUMNS_LISTED, COMPARISONS};
use crate::i18n::{general, redaction as msg};
use crate::page::PageResult;

const PATH: &str = "/share/files/rules";

const LINK: Words = words("Dölj uppgifter i", "Hide data in");
const AND_OTHERS: Words = words("och liknande filer", "and the files like it");
const LEAD: Words = words(
    "En regel gäller genast alla de här filerna, och alla senare. Tidigare utgåvor som visar mer flyttas \
     till papperskorgen.",
    "A rule applies at once to all these files, and to all later ones. Earlier editions that show more \
     move to the trash.",
);
const NOT_IN: Words = words("Gäller inte i:", "Does not apply to:");
const EXTEND: Words = words("Tillämpa på alla filer", "Apply to all files");
const SOME_LACK: Words = words(
    "En regel för maskering gäller bara vissa av filerna.",
    "A redaction rule applies to only some of the files.",
);
const EXPOSED: Words = words(
    "Filer eller tidigare utgåvor visar sådant som reglerna döljer:",
    "Files or earlier editions show data that the rules hide:",
);
const APPLY: Words = words("Tillämpa reglerna", "Apply the rules");
const DONE: Words = words("Reglerna är tillämpade.", "The rules have been applied.");
const NOT_DONE: Words = words("Ingenting ändrades", "Nothing was changed");
const ANYWAY: Words = words("Lägg till regeln ändå", "Add the rule anyway");
const HIDDEN_ROWS: Words = words("dolda rader:", "rows hidden:");
const UNCHANGED: Words = words("oförändrad", "unchanged");
const REDACTED: Words = words("ny utgåva", "new edition");
const AWAITS_ORIGINAL: Words = words(
    "Regeln behöver originalet. Kör hämtningen, eller ladda upp filen igen.",
    "The rule needs the original. Run the job, or upload the file again.",
);

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(show).post(change))
}

/// Returns the alerts for a dataset's page, and its links to the rules. Reads the disk.
pub(super) fn of_dataset(
    app: &App,
    ui: &AdminUi<'_>,
    view: &DatasetView,
) -> Result<(Html, Html), ApiError> {
    let dataset = view.summary.id;
    let id = dataset.to_string();
    let redactor = app.publisher.redactor();
    let exposure = redactor.exposure(dataset)?;
    let earlier = exposure.earlier.iter().map(|(name, _)| name);
    let exposed: Vec<&String> = exposure.unredacted.iter().chain(earlier).collect();

    let mut alerts = Vec::new();
    let mut links = Vec::new();
    let folder_files = app.folder_files(dataset);
    for series in SeriesFinder::new(&app.index, dataset, &view.files, &folder_files)?.all() {
        let Some(name) = series.files.last() else { continue };
        let address = ui.path_with(PATH, [("dataset", id.as_str()), ("name", name)]);
        let exposed_here: Vec<&str> =
            series.files.iter().filter(|file| exposed.contains(file)).map(String::as_str).collect();
        let rules = redactor.series_rules(dataset, &series)?.rules;

        alerts.push(html! {
            @if !exposed_here.is_empty() {
                div.errors role="alert" {
                    p { (ui.text(EXPOSED)) " " (exposed_here.join(", ")) }
                    (ui.form(PATH, &[("dataset", &id), ("name", name), ("do", &"apply")], &ui.button(APPLY, name)))
                }
            }
            @for (rule, lacking) in &rules {
                @let files = unredacted_files(view, rule, lacking);
                @if !files.is_empty() { p.warning {
                    (ui.text(SOME_LACK)) " " (in_language(&rule.describe(), ui.language())) ": "
                    (files.join(", ")) ". " a href=(address) { (ui.text(msg::CHANGE)) }
                } }
            }
        });
        links.push(html! { li { a href=(address) {
            (ui.text(LINK)) " " (name) @if series.files.len() > 1 { " " (ui.text(AND_OTHERS)) }
        } } });
    }

    let links = html! {
        @if !links.is_empty() {
            h2 { (ui.text(msg::TITLE)) }
            ul { @for link in links { (link) } }
        }
    };
    Ok((html! { @for alert in alerts { (alert) } }, links))
}

/// Returns the files among `lacking` in which a rule might hide something.
fn unredacted_files<'v>(view: &'v DatasetView, rule: &Rule, lacking: &[String]) -> Vec<&'v str> {
    let mut files = files_that_show(&view.files, rule);
    files.retain(|file| lacking.iter().any(|name| name == file));
    files
}

/// The result of a form.
enum Outcome {
    None,
    Done(Vec<ChangedFile>),
    Invalid,
    /// The reasons, and the form if it can be repeated with `anyway`.
    Refused(Vec<String>, Option<Fields>),
}

async fn show(app: App, signed: SignedIn) -> PageResult {
    let dataset = own_dataset(&app, &signed.param("dataset"), signed.language()).await?;
    let name = signed.param("name");
    respond(app, signed, dataset, name, Outcome::None).await
}

async fn change(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = own_dataset(&app, fields.value("dataset"), language).await?;
    let name = fields.value("name").to_owned();
    signed.about.file(&name);

    let Some(rules) = stated_rules(&fields) else {
        return respond(app, signed, dataset, name, Outcome::Invalid).await;
    };
    let mut options = EditionOptions::new(Some(dataset), &name, Submitter::Reviewer, language);
    options.redaction = Some(RedactionChange::Add(rules));
    options.anyway = fields.value("anyway") == "yes";

    let node = app.clone();
    let file_name = name.clone();
    let series = run_blocking(move || Ok(node.series_with(dataset, &file_name)?)).await?;
    let publisher = app.publisher.clone();
    let work =
        async move { Ok::<_, ApiError>(publisher.redact_series(dataset, &series, options).await) };
    let reasons = |findings: Vec<dela_protocol::api::Finding>| {
        findings.iter().map(|finding| format!("{}: {}", finding.subject, finding.message)).collect()
    };
    // Only a refusal that the user may override keeps the form, which can then be sent again.
    let outcome = match run_to_completion(Box::pin(work)).await? {
        Ok(files) => Outcome::Done(files),
        Err(CommitError::Refused { findings, .. }) => {
            Outcome::Refused(reasons(findings), Some(fields))
        }
        Err(CommitError::NotRedacted { findings, .. }) => Outcome::Refused(reasons(findings), None),
        Err(other) => return Err(other.into()),
    };
    respond(app, signed, dataset, name, outcome).await
}

/// Returns the rules that a form adds, or `None` if they are invalid.
fn stated_rules(fields: &Fields) -> Option<Vec<Rule>> {
    let masked = fields.all("masked");
    let parameter = [fields.value("column"), fields.value("comparison")].concat();
    let rule = match fields.value("do") {
        "apply" => return Some(Vec::new()),
        "extend" => serde_json::from_str(fields.value("rule")).ok()?,
        "drop" => Rule::new(Action::DropRows, Vec::new())
            .with_condition(&parameter, fields.value("value")),
        _ => Rule::new(Action::Mask, masked).with_condition(&parameter, fields.value("value")),
    };
    let rules = vec![rule];
    Redaction::default().add(&rules).is_ok().then_some(rules)
}

/// Shows the rules of the series that contains the file `name`, with the outcome of a change.
async fn respond(
    app: App,
    signed: SignedIn,
    dataset: EntityId,
    name: String,
    outcome: Outcome,
) -> PageResult {
    let node = app.clone();
    let render = move |index: &Index, ui: &AdminUi<'_>| -> Result<Html, ApiError> {
        let series = node.series_with(dataset, &name)?;
        let rules = node.publisher.redactor().series_rules(dataset, &series)?.rules;
        let hidden_fields: [(&str, &dyn std::fmt::Display); 2] =
            [("dataset", &dataset), ("name", &name)];
        let back = ui.path_with(files::PATH, [("dataset", dataset.to_string().as_str())]);

        let main = html! {
            p.by { a href=(back) { (node.publisher.dataset_title(dataset)) } }
            h1 { (ui.text(msg::TITLE)) }
            (outcome_notice(ui, &outcome))
            p { (ui.text(LEAD)) }
            p.quiet { (ui.text(general::FILES)) ": " (series.files.join(", ")) }
            @if !rules.is_empty() { h2 { (ui.text(msg::RULES)) } }
            ul.own { @for (rule, lacking) in &rules { li {
                @let text = in_language(&rule.describe(), ui.language());
                div { (text) @if !lacking.is_empty() { div.quiet { (ui.text(NOT_IN)) " " (lacking.join(", ")) } } }
                @if !lacking.is_empty() {
                    (ui.form(PATH, &hidden_fields, &html! {
                        input type="hidden" name="do" value="extend";
                        input type="hidden" name="rule" value=(serde_json::json!(rule).to_string());
                        (ui.button(EXTEND, &text))
                    }))
                }
            } } }
            h2 { (ui.text(msg::FILTER)) }
            (ui.form(PATH, &hidden_fields, &rule_fields(ui, &column_names(index, dataset, &series)?)))
        };
        Ok(ui.in_layout(ui.text(msg::TITLE), "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

/// Returns the names of the columns in the last file of a series.
fn column_names(
    index: &Index,
    dataset: EntityId,
    series: &Series,
) -> Result<Vec<String>, ApiError> {
    let files = index.public_files(&index.own(), &dataset)?;
    let last = files.iter().find(|file| Some(&file.name) == series.files.last());
    let table = last.and_then(|file| file.newest()?.tables.first());
    let columns = table.into_iter().flat_map(|table| &table.columns).take(COLUMNS_LISTED);
    Ok(columns.map(|column| column.name.clone()).collect())
}

fn rule_fields(ui: &AdminUi<'_>, names: &[String]) -> Html {
    let fields = field::Fields { language: ui.language(), faults: &[], kept: &[] };
    let columns: Vec<_> = names.iter().map(|name| (name.as_str(), name.as_str())).collect();
    let texts = COMPARISONS.map(|(suffix, comparison)| {
        (suffix, in_language(&Rule::comparison_words(comparison), ui.language()))
    });
    let comparisons: Vec<_> = texts.iter().map(|(suffix, text)| (*suffix, text.as_str())).collect();
    html! {
        (fields.select(Input::new("column", msg::COLUMN, names.first().map_or("", String::as_str)), &columns))
        (fields.select(Input::new("comparison", msg::COMPARISON, ""), &comparisons))
        (fields.input(Input::new("value", msg::VALUE, "")))
        fieldset {
            legend { (ui.text(msg::MASKED_COLUMNS)) }
            div.choices { @for (number, name) in names.iter().enumerate() {
                div.choice {
                    input id={ "masked-" (number) } type="checkbox" name="masked" value=(name);
                    label for={ "masked-" (number) } { (name) }
                }
            } }
        }
        p.buttons {
            button.button type="submit" name="do" value="mask" { (ui.text(msg::MASK_ROWS)) }
            button.button.second type="submit" name="do" value="drop" { (ui.text(msg::DROP_ROWS)) }
        }
    }
}

fn outcome_notice(ui: &AdminUi<'_>, outcome: &Outcome) -> Html {
    html! { @match outcome {
        Outcome::None => {},
        Outcome::Invalid => p.errors role="alert" { (ui.text(msg::INVALID)) },
        Outcome::Done(files) => {
            (ui.success(DONE))
            ul { @for file in files { li { strong { (file.name) } ": " (file_effect(ui, file)) } } }
        },
        Outcome::Refused(reasons, form) => div.errors role="alert" {
            h2 { (ui.text(NOT_DONE)) }
            ul { @for reason in reasons { li { (reason) } } }
            @if let Some(form) = form {
                (ui.form(PATH, &[("anyway", &"yes")], &html! {
                    @for (name, value) in form.pairs().filter(|(name, _)| *name != "secret") {
                        input type="hidden" name=(name) value=(value);
                    }
                    button.button.second type="submit" { (ui.text(ANYWAY)) }
                }))
            }
        },
    } }
}

fn file_effect(ui: &AdminUi<'_>, file: &ChangedFile) -> Html {
    html! { @match &file.outcome {
        FileOutcome::Redacted(report) => {
            @match file.hidden_rows() {
                Some(rows) => { (ui.text(HIDDEN_ROWS)) " " (rows) },
                None => (ui.text(if report.is_new { REDACTED } else { UNCHANGED })),
            }
            @for warning in report.more.warnings.iter().filter(|warning| warning.rule == "redaction") {
                div.quiet { (warning.message) }
            }
        },
        FileOutcome::AwaitsOriginal => (ui.text(AWAITS_ORIGINAL)),
        FileOutcome::Skipped(reason) => (in_language(reason, ui.language())),
    } }
}

/// Returns the files in which a rule might hide something. One that leaves out columns has nothing to
/// hide in a file without them.
pub(super) fn files_that_show<'f>(files: &'f [DataFile], rule: &Rule) -> Vec<&'f str> {
    let has_column = |file: &&DataFile| {
        let tables = file.newest().into_iter().flat_map(|edition| &edition.tables);
        let mut columns = tables.flat_map(|table| &table.columns);
        rule.action != Action::DropColumns || columns.any(|column| rule.names_column(&column.name))
    };
    files.iter().filter(has_column).map(|file| file.name.as_str()).collect()
}
