//! The page about a specification itself: its columns, how to join it, and its API.
//!
//! It needs no combined table, so the template is there while files are still being fetched.

use dela_core::query::specifications::Specification;
use dela_http::tables::urls::{Extent, download};
use dela_tables::specification::{Term, columns};
use maud::{Html, html};

use super::{Layout, Tab, and_more, listed};
use crate::components::layout::Frame;
use crate::i18n::{general, specification as msg};
use crate::public::dataset::code_samples::{is_text, row_examples};
use crate::public::dataset::files::kind;
use crate::public::dataset::prose;
use crate::public::table::{kind_name, truncate};

/// The most columns that are described. The schema has all of them.
const COLUMNS_MAX: usize = 200;

/// The most allowed values, and the most aliases, that are named for one column.
const VALUES_MAX: usize = 20;
const ALIASES_MAX: usize = 6;

/// Returns the page of a specification's columns.
pub(crate) fn page(frame: &Frame, specification: &Specification) -> Html {
    let definition = &specification.definition;
    let api = format!("/api/v1/specifications/{}", specification.id);
    let lead = html! {
        @if let Some(text) = &specification.description { div.measure { (prose(text)) } }
    };
    let content = html! {
        div.aside {
            section {
                h2 { (frame.text(general::COLUMNS)) }
                dl.terms {
                    @for term in definition.columns.iter().take(COLUMNS_MAX) {
                        (column_entry(frame, term, definition.key.contains(&term.name)))
                    }
                }
                @if definition.columns.len() > COLUMNS_MAX {
                    p { "…" (and_more(frame, definition.columns.len() - COLUMNS_MAX)) }
                }
            }
            div { (how_to_join(frame, specification, &api)) (api_section(frame, specification, &api)) }
        }
    };
    Layout { specification, tab: Tab::Columns, lead, sheet: None }.in_layout(frame, &content)
}

fn column_entry(frame: &Frame, term: &Term, is_key: bool) -> Html {
    let labelled_list = |label, texts: &[String], max| {
        html! {
            @if !texts.is_empty() {
                p.quiet.rests { (frame.text(label)) " " (listed(frame, texts.iter().map(String::as_str), max)) }
            }
        }
    };
    html! {
        dt {
            strong { (truncate(term.title.as_deref().unwrap_or(&term.name))) } " "
            @if term.title.is_some() { code { (term.name) } " " }
            span.tag {
                (frame.text(kind(kind_name(term.kind))))
                @if let Some(unit) = &term.unit { ", " (truncate(unit)) }
            }
            @if term.is_required { " " span.tag { (frame.text(general::REQUIRED)) } }
            @if is_key { " " span.tag { (frame.text(msg::KEY)) } }
        }
        dd {
            @if let Some(text) = &term.description { p { (text) } }
            (labelled_list(general::ALLOWED_VALUES, &term.allowed, VALUES_MAX))
            (labelled_list(general::ALIASES, &term.aliases, ALIASES_MAX))
        }
    }
}

fn how_to_join(frame: &Frame, specification: &Specification, api: &str) -> Html {
    html! {
        section #join {
            h2 { (frame.text(msg::JOIN)) }
            ol.findings {
                @for step in [msg::JOIN_FILE, msg::JOIN_SHARE, msg::JOIN_RESULT] { li { (frame.text(step)) } }
            }
            p.buttons {
                a.button href=(format!("{api}/template.xlsx?language={}", frame.language.tag())) { (frame.text(general::TEMPLATE)) }
                a.button.second href=(format!("{api}/schema.json")) download { (frame.text(msg::SCHEMA)) }
            }
            details {
                summary { (frame.text(msg::OWN_CATALOGUE)) }
                p { (frame.text(msg::JOIN_CATALOGUE)) }
                p { code { (specification.iri()) } }
                @if specification.iris.len() > 1 {
                    p { (frame.text(msg::OTHER_ADDRESSES)) }
                    ul { @for iri in specification.iris.iter().skip(1) { li { code { (iri) } } } }
                }
            }
        }
    }
}

fn api_section(frame: &Frame, specification: &Specification, api: &str) -> Html {
    let api = frame.absolute(api).unwrap_or_else(|| api.to_owned());
    let download_url =
        |format, options| download(&format!("{api}/rows"), format, options, Extent::Whole);
    // The IRI is untrusted, and must be quoted for the shell.
    let iri = specification.iri().replace('\'', "'\\''");

    let commands = [
        (msg::API_ROWS, format!("curl '{api}/rows?_typed=true&_limit=10'")),
        (
            msg::API_COUNT,
            format!("curl '{api}/rows?_typed=true&{}__groupby&__count'", columns::PUBLISHER),
        ),
        (msg::API_PARQUET, format!("curl -f -o rows.parquet '{}'", download_url("parquet", &[]))),
        (msg::API_COVERAGE, format!("curl '{api}/coverage'")),
        (msg::API_JOIN, format!("dela put data.csv --dataset ID --conforms-to '{iri}'")),
    ];

    let text_columns =
        specification.definition.columns.iter().filter(|term| is_text(term.kind, None));
    let text_columns: Vec<&str> = text_columns.map(|term| term.name.as_str()).collect();
    html! {
        section #api {
            h2 { (frame.text(msg::FOR_PROGRAMS)) }
            p { (frame.text(msg::API_TEXT)) }
            details.code {
                summary { (frame.text(msg::API_EXAMPLES)) }
                @for (name, command) in &commands {
                    h3 { (frame.text(*name)) }
                    pre.line { code { (command) } }
                }
            }
            (row_examples(frame, &download_url("csv", &[("_typed", "true")]), &text_columns))
        }
    }
}
