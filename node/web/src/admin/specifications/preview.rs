//! Shows a specification before it is signed, with its differences from the version it replaces.
//!
//! Invariant: only the draft that the preview showed is signed.

use dela_catalogue::compose::address_meant;
use dela_catalogue::language::Words;
use dela_core::query::Index;
use dela_core::query::specifications::Specification;
use dela_http::App;
use dela_http::request::{blocking, run_to_completion};
use dela_protocol::api::ChangeKind;
use dela_tables::specification::{Definition, Term, iri_key};
use maud::{Html, html};

use super::draft::{self, StagedSpecification};
use super::{affected_publishers, population};
use crate::admin::auth::{SignedIn, Submitted};
use crate::admin::joining::mapping::describe;
use crate::admin::layout::{redirect, redirect_to_fragment};
use crate::admin::{AdminUi, Workspaces as _, findings};
use crate::i18n::admin::form;
use crate::i18n::{general, own_specifications as msg};
use crate::page::PageResult;
use crate::public::dataset::reading;

pub(super) const PATH: &str = "/share/specifications/preview";

pub(super) const PUBLISH_PATH: &str = "/share/specifications/publish";

/// How many aliases of a column are named.
const ALIASES_SHOWN: usize = 6;

fn find_staged(app: &App, signed: &SignedIn) -> Option<StagedSpecification> {
    app.with_workspace(&signed.key, |workspace| workspace.specification.clone()).flatten()
}

pub(super) async fn show(app: App, signed: SignedIn) -> PageResult {
    let language = signed.language();
    let is_changed = signed.param("done") == "look-again";
    let back_to_form = || redirect_to_fragment(language, draft::PATH, [("again", "1")], "errors");
    let Some(mut staged) = find_staged(&app, &signed) else { return back_to_form() };
    let Some(draft) = staged.draft() else { return back_to_form() };

    let publisher = app.publisher.clone();
    let planned = match blocking(move || publisher.plan_specification(&draft, language)).await {
        Ok(planned) => planned,
        Err(error) if error.status().is_client_error() => {
            let hint = error.problem.hint.as_deref().unwrap_or_default();
            staged.faults.push(("", msg::CANNOT_PUBLISH.text(language).to_owned()));
            staged.faults.push((draft::TECHNICAL, format!("{}: {hint}", error.problem.detail)));
            app.with_workspace(&signed.key, |workspace| workspace.specification = Some(staged));
            return back_to_form();
        }
        Err(error) => return Err(error.into()),
    };

    let render = move |index: &Index, ui: &AdminUi<'_>| {
        let replaced =
            index.specifications()?.into_iter().find(|published| published.id == planned.id);
        let main = html! {
            h1 { (ui.text(msg::PREVIEW_TITLE)) }
            p { (ui.text(msg::PREVIEW_LEAD)) }
            @if is_changed { p.errors role="alert" { (ui.text(msg::LOOK_AGAIN)) } }
            @for finding in &planned.warnings {
                div.warning role="note" { (findings::remark(language, finding, None)) }
            }
            (reading::warnings(ui.frame, &staged.warnings))
            @if let Some(old) = &replaced {
                section.difference {
                    h2 { (ui.text(msg::REPLACES)) " " (old.title) " " (old.version.as_deref().unwrap_or_default()) }
                    @if planned.change == Some(ChangeKind::Changed) {
                        (differences(ui, old, &staged))
                        (affected_publishers(ui, &index.participants(old)?))
                    } @else {
                        p { (ui.text(msg::IS_UNCHANGED)) }
                    }
                }
            }
            (specification_preview(ui, &staged))
            @if let Some(definition) = &staged.definition { (population::summary(index, ui, &definition.population)?) }
            (ui.form(PUBLISH_PATH, &[("shown", &staged.fingerprint())], &html! {
                p.buttons {
                    button.button type="submit" { (ui.text(form::PUBLISH)) }
                    a.button.second href=(ui.path_with(draft::PATH, [("again", "1")])) { (ui.text(form::CHANGE)) }
                }
            }))
        };
        Ok(ui.in_layout(ui.text(msg::PREVIEW_TITLE), super::PATH, &main))
    };
    Ok(Box::pin(signed.show(app, render)).await)
}

fn specification_preview(ui: &AdminUi<'_>, staged: &StagedSpecification) -> Html {
    html! {
        div.preview {
            h2 { (staged.title) @if !staged.version.is_empty() { " " span.tag { (staged.version) } } }
            @if !staged.description.is_empty() { div.description { (staged.description) } }
            @for iri in staged.typed_iris() { p.quiet { (address_meant(iri)) } }
            @if let Some(definition) = &staged.definition {
                h3 { (ui.text(general::COLUMNS)) " (" (definition.columns.len()) ")" }
                @if !definition.key.is_empty() { p { (ui.text(msg::KEY)) " " (definition.key.join(", ")) "." } }
                @if let Some((north, east)) = definition.coordinates() {
                    p { (ui.text(msg::POSITION)) " " (north) @if east != north { ", " (east) } "." }
                }
                p { (ui.text(msg::ALIAS_COUNT)) " " (alias_count(definition)) "." }
                ul.own { @for term in &definition.columns { li { (column_summary(ui, term)) } } }
            }
        }
    }
}

fn column_summary(ui: &AdminUi<'_>, term: &Term) -> Html {
    let aliases: Vec<&str> = term.aliases.iter().take(ALIASES_SHOWN).map(String::as_str).collect();
    html! {
        div {
            strong { (term.name) }
            @if let Some(title) = term.title.as_ref().filter(|title| **title != term.name) { " – " (title) }
            @if term.is_required { " " span.tag { (ui.text(general::REQUIRED)) } }
            div { (describe(ui, term)) }
            @if !aliases.is_empty() {
                div.quiet {
                    (ui.text(general::ALIASES)) " " (aliases.join(", "))
                    @if term.aliases.len() > ALIASES_SHOWN { " …" }
                }
            }
        }
    }
}

/// Counts the aliases of columns and of values.
fn alias_count(definition: &Definition) -> usize {
    let of_term = |term: &Term| term.aliases.len() + term.value_aliases.count();
    definition.columns.iter().map(of_term).sum::<usize>() + definition.value_aliases.count()
}

/// Lists the changes that affect the datasets which follow a specification.
fn differences(ui: &AdminUi<'_>, old: &Specification, staged: &StagedSpecification) -> Html {
    let Some(new) = staged.definition.as_deref() else { return html! {} };
    let column_names = |definition: &Definition, is_listed: &dyn Fn(&Term) -> bool| {
        let terms = definition.columns.iter().filter(|term| is_listed(term));
        terms.map(|term| term.name.clone()).collect::<Vec<_>>()
    };

    let old_term_of = |term: &Term| old.definition.term(&term.name);
    let kept_iris: Vec<String> =
        staged.typed_iris().map(|iri| iri_key(&address_meant(iri))).collect();
    let old_iris = old.iris.iter().filter(|iri| *iri != old.entity_iri());
    let lists: [(Words, Vec<String>); 4] = [
        (general::NEW_COLUMNS, column_names(new, &|term| old_term_of(term).is_none())),
        (
            msg::REMOVED_COLUMNS,
            column_names(&old.definition, &|term| new.term(&term.name).is_none()),
        ),
        (
            msg::CHANGED_COLUMNS,
            column_names(new, &|term| old_term_of(term).is_some_and(|old_term| old_term != term)),
        ),
        (
            msg::LOST_ADDRESSES,
            old_iris.filter(|iri| !kept_iris.contains(&iri_key(iri))).cloned().collect(),
        ),
    ];
    let lost_aliases = alias_count(&old.definition).saturating_sub(alias_count(new));

    html! {
        p { (ui.text(msg::REPLACES_TEXT)) }
        @if *new == *old.definition { p { (ui.text(msg::SAME_COLUMNS)) } }
        @for (text, column_names) in lists.iter().filter(|(_, column_names)| !column_names.is_empty()) {
            p { strong { (ui.text(*text)) } " " (column_names.join(", ")) }
        }
        @if lost_aliases > 0 {
            p.warning role="note" { (ui.text(msg::LOST_ALIASES)) " " (lost_aliases) ". " (ui.text(msg::LOST_ALIASES_TEXT)) }
        }
    }
}

/// Signs the draft that was previewed.
pub(super) async fn publish(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let language = signed.language();
    let Some(staged) = find_staged(&app, &signed) else {
        return redirect(language, super::PATH, []);
    };
    let draft = match staged.draft() {
        Some(draft) if staged.fingerprint() == fields.value("shown") => draft,
        _ => return redirect(language, PATH, [("done", "look-again")]),
    };

    let publisher = app.publisher.clone();
    let added =
        run_to_completion(async move { publisher.add_specification(draft, language).await })
            .await?;
    app.with_workspace(&signed.key, |workspace| workspace.specification = None);

    let id = added.id.to_string();
    signed.about.set_target(&id);
    let done = if added.change.is_some() { "published" } else { "unchanged" };
    redirect(language, super::PATH, [("done", done), ("id", id.as_str())])
}
