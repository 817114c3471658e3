//! The form for a new specification, or for a new version of one.

use dela_catalogue::language::Words;
use dela_core::query::{Index, IndexError, SearchRequest};
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::Sort;
use dela_search::{Filters, Term};
use maud::{Html, html};

use super::draft::{PATH, StagedSpecification, TECHNICAL};
use super::{find_own, population};
use crate::admin::auth::SignedIn;
use crate::admin::findings::technical;
use crate::admin::{AdminUi, Workspaces as _};
use crate::i18n::admin::form;
use crate::i18n::language::Localised as _;
use crate::i18n::{general, own_specifications as msg};
use crate::page::PageResult;
use crate::public::table::truncate;

/// How many of the agency's datasets with a table are offered, the latest changed first.
const DATASETS_OFFERED: usize = 100;

/// How many files of one dataset are offered. Further ones mostly have the same columns.
const FILES_OFFERED: usize = 5;

/// Shows the form: empty, for a new version (`of`), or as it was left (`again`).
pub(super) async fn show(app: App, signed: SignedIn) -> PageResult {
    let revised_id = signed.param("of");
    let is_again = !signed.param("again").is_empty();
    let staged = app.with_workspace(&signed.key, |workspace| workspace.specification.clone());
    let staged = match staged.flatten() {
        Some(staged) if is_again => staged,
        _ if revised_id.is_empty() => StagedSpecification::default(),
        _ => StagedSpecification::revising(find_own(&app, &revised_id).await?),
    };
    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let chosen = staged
            .definition
            .as_ref()
            .map(|definition| population::value_of(&definition.population));
        let form = Form { ui, staged: &staged };
        let population = form.population(index, &chosen.unwrap_or_default())?;
        Ok(form.page(&own_tables(index, ui)?, &population))
    };
    Ok(signed.show(app, render).await)
}

/// Returns the value and the label of each table that can give the columns. Reads the disk.
fn own_tables(index: &Index, ui: &AdminUi<'_>) -> Result<Vec<(String, String)>, ApiError> {
    let own = index.own();
    let filters = Filters::default().with(Term::Agency, [own.to_string()]);
    let request = SearchRequest {
        filters: filters.with_table(true),
        sort: Sort::Modified,
        limit: DATASETS_OFFERED,
        ..SearchRequest::default()
    };
    let found = match index.search(&request) {
        // The agency has never published.
        Err(IndexError::NoAgency(_)) => return Ok(Vec::new()),
        found => found?.datasets,
    };

    let mut tables = Vec::new();
    for dataset in found {
        let title = ui.language().choose_text(&dataset.title).map_or("", |(title, _)| title);
        let files = index.public_files(&own, &dataset.id)?;
        for file in files.iter().filter(|file| file.has_table()).take(FILES_OFFERED) {
            let label = format!("{} ({})", truncate(title), truncate(&file.name));
            tables.push((format!("{}:{}", dataset.id, file.name), label));
        }
    }

    tables.sort_by(|(_, label), (_, other_label)| label.cmp(other_label));
    Ok(tables)
}

struct Form<'a> {
    ui: &'a AdminUi<'a>,
    staged: &'a StagedSpecification,
}

impl Form<'_> {
    fn page(&self, tables: &[(String, String)], population: &Html) -> Html {
        let Self { ui, staged } = *self;
        let heading = ui.text(if staged.revised.is_some() { msg::NEW_VERSION } else { msg::NEW });

        let main = html! {
            h1 { (heading) }
            p { (ui.text(if staged.revised.is_some() { msg::VERSION_LEAD } else { msg::NEW_LEAD })) }
            @if !staged.faults.is_empty() {
                div.errors #errors tabindex="-1" role="alert" {
                    h2 { (ui.text(form::FAULTS)) }
                    ul { @for (field, message) in staged.faults.iter().filter(|(field, _)| *field != TECHNICAL) {
                        li { a href={ "#" (field) } { (message) } }
                    } }
                    @if let Some(message) = self.fault(TECHNICAL) { (technical::english(ui.language(), [message])) }
                }
            }
            form method="post" enctype="multipart/form-data" action=(ui.path(PATH)) {
                (ui.csrf_field())
                input type="hidden" name="shown" value=(staged.fingerprint());
                @if let Some(revised) = &staged.revised { input type="hidden" name="of" value=(revised.id); }
                (self.text("title", (msg::TITLE, msg::TITLE_HINT), &staged.title, None))
                (self.text("description", (general::DESCRIPTION, msg::DESCRIPTION_HINT), &staged.description, Some(4)))
                (self.text("version", (general::VERSION, msg::VERSION_HINT), &staged.version, None))
                (self.text("iris", (msg::ADDRESSES, msg::ADDRESSES_HINT), &staged.iris, Some(2)))
                (self.columns(tables))
                (population)
                (ui.submit_or_cancel(form::PREVIEW, super::PATH))
            }
        };
        ui.in_layout(heading, super::PATH, &main)
    }

    fn columns(&self, tables: &[(String, String)]) -> Html {
        let Self { ui, staged } = *self;
        html! {
            h2 { (ui.text(general::COLUMNS)) }
            @if let Some(definition) = &staged.definition {
                p { (ui.text(msg::HAS_COLUMNS)) " " strong { (definition.columns.len()) } ". " (ui.text(msg::KEEPS_COLUMNS)) }
            }
            @if !tables.is_empty() {
                div.field {
                    (self.label("table", (msg::FROM_TABLE, msg::FROM_TABLE_HINT)))
                    select #table name="table" aria-describedby="table-hint" {
                        option value="" { (ui.text(msg::NO_TABLE)) }
                        @for (value, label) in tables { option value=(value) { (label) } }
                    }
                }
            }
            div.field {
                (self.label("schema", (msg::FROM_SCHEMA, msg::FROM_SCHEMA_HINT)))
                input #schema type="file" name="schema" aria-describedby=(self.described_by("schema"))
                    aria-invalid=[self.fault("schema").map(|_| "true")];
            }
            div.field {
                (self.label("aliases", (msg::ALIASES, msg::ALIASES_HINT)))
                input #aliases type="file" name="aliases" multiple aria-describedby="aliases-hint";
            }
        }
    }

    fn population(&self, index: &Index, chosen: &str) -> Result<Html, ApiError> {
        let name = population::FIELD;
        Ok(html! {
            div.field {
                (self.label(name, (population::LABEL, population::HINT)))
                select id=(name) name=(name) aria-describedby=(self.described_by(name)) {
                    @for (value, label) in population::options(index, self.ui, chosen)? {
                        option value=(value) selected[value == chosen] { (label) }
                    }
                }
            }
        })
    }

    fn fault(&self, name: &str) -> Option<&str> {
        let found = self.staged.faults.iter().find(|(field, _)| *field == name);
        found.map(|(_, message)| message.as_str())
    }

    fn described_by(&self, name: &str) -> String {
        let error = self.fault(name).map_or_default(|_| format!(" {name}-error"));
        format!("{name}-hint{error}")
    }

    fn label(&self, name: &str, (label, hint): (Words, Words)) -> Html {
        html! {
            label for=(name) { (self.ui.text(label)) }
            p.hint id={ (name) "-hint" } { (self.ui.text(hint)) }
            @if let Some(fault) = self.fault(name) {
                p.error id={ (name) "-error" } { span aria-hidden="true" { "⚠ " } (fault) }
            }
        }
    }

    /// A field for one line of text, or for several `rows`.
    fn text(&self, name: &str, texts: (Words, Words), value: &str, rows: Option<u8>) -> Html {
        let invalid = self.fault(name).map(|_| "true");
        let described = self.described_by(name);
        html! {
            div.field {
                (self.label(name, texts))
                @if let Some(rows) = rows {
                    textarea id=(name) name=(name) rows=(rows) aria-invalid=[invalid] aria-describedby=(described) { (value) }
                } @else {
                    input id=(name) name=(name) type="text" value=(value) autocomplete="off"
                        aria-invalid=[invalid] aria-describedby=(described);
                }
            }
        }
    }
}
