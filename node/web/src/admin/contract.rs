//! The page of a file's contract, where staff read its rules and turn them off and on.

use axum::Router;
use axum::routing::get;
use dela_catalogue::language::{Words, words};
use dela_core::publish::{ContractTerm, in_language};
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::id::EntityId;
use dela_tables::contract::Rule;
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::files::{self, own_dataset};
use super::layout::redirect;
use crate::page::PageResult;

const PATH: &str = "/share/files/contract";

const NAME: Words = words("Kontroller av", "Contract of");
const ABOUT: Words = words(
    "En schemalagd hämtning eller en länk publicerar en ny utgåva bara om den följer reglerna. \
     Annars väntar den på granskning. Reglerna anpassas efter de utgåvor som godkänns.",
    "A job or a link publishes a new edition only if it follows these rules. Otherwise the edition \
     waits for review. The rules adapt to the editions that are accepted.",
);
const RULES: Words = words("Regler som kontrolleras", "Rules that are checked");
const NO_TABLE: Words = words(
    "Filen har ingen tabell, och därför inga regler.",
    "The file has no table, and so no rules.",
);
const BY_GUARD: Words = words(
    "Kontrolleras inte, eftersom antalet rader får minska i hela datamängden.",
    "Not checked, because the number of rows may drop in the whole dataset.",
);
const SAVE: Words = words("Spara", "Save");
const SAVED: Words = words(
    "Kontrollerna är sparade och gäller från nästa utgåva.",
    "The contract is saved, and applies from the next edition.",
);

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(show).post(save))
}

/// Returns a link to the contract of a file.
pub(super) fn link(ui: &AdminUi<'_>, dataset: EntityId, name: &str) -> Html {
    let address = ui.path_with(PATH, [("dataset", dataset.to_string().as_str()), ("name", name)]);
    html! { a href=(address) { (ui.text(NAME)) " " (name) } }
}

async fn show(app: App, signed: SignedIn) -> PageResult {
    let language = signed.language();
    let dataset = own_dataset(&app, &signed.param("dataset"), language).await?;
    let name = signed.param("name");
    let is_saved = signed.param("done") == "saved";
    let publisher = app.publisher.clone();

    let render = move |_: &Index, ui: &AdminUi<'_>| -> Result<Html, ApiError> {
        let terms = publisher.review().contract_terms(dataset, &name)?;
        let title = format!("{} {name}", ui.text(NAME));
        let back = ui.path_with(files::PATH, [("dataset", dataset.to_string().as_str())]);

        let main = html! {
            p.by { a href=(back) { (publisher.dataset_title(dataset)) } }
            h1 { (title) }
            @if is_saved { p.done role="status" { "✓ " (ui.text(SAVED)) } }
            @if terms.is_empty() { p { (ui.text(NO_TABLE)) } } @else {
                p { (ui.text(ABOUT)) }
                (ui.form(PATH, &[("dataset", &dataset), ("name", &name)], &html! {
                    fieldset { legend { (ui.text(RULES)) } @for term in &terms { (rule_checkbox(ui, term)) } }
                    p { button.button type="submit" { (ui.text(SAVE)) } }
                }))
            }
        };
        Ok(ui.in_layout(&title, "/share/datasets", &main))
    };
    Ok(signed.show(app, render).await)
}

fn rule_checkbox(ui: &AdminUi<'_>, term: &ContractTerm) -> Html {
    let rule = term.rule.name();
    html! {
        div.choice {
            input id={ "rule-" (rule) } type="checkbox" name=(rule) value="yes" checked[!term.is_relaxed];
            label for={ "rule-" (rule) } {
                (in_language(&term.text, ui.language()))
                @if term.is_relaxed_by_guard { " " strong { (ui.text(BY_GUARD)) } }
            }
        }
    }
}

async fn save(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let dataset = fields.value("dataset");
    let name = fields.value("name");
    let id = own_dataset(&app, dataset, language).await?;

    let rules = Rule::ALL.iter().map(|rule| rule.name().to_owned());
    let (enforce, relax): (Vec<_>, Vec<_>) = rules.partition(|rule| fields.value(rule) == "yes");
    app.publisher.change_contract(id, vec![name.to_owned()], &relax, &enforce).await?;
    redirect(language, PATH, [("dataset", dataset), ("name", name), ("done", "saved")])
}
