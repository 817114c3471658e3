//! The part of the dataset form that lists files and services at other addresses.

use dela_catalogue::compose::draft::{DISTRIBUTIONS_MAX, Draft, DraftDistribution};
use dela_catalogue::language::Language;
use dela_http::url;
use dela_protocol::edition::DataFile;
use maud::{Html, html};

use super::distribution_field_label;
use crate::admin::field::{Fields, Input};
use crate::i18n::admin::form as msg;
use crate::i18n::general;
use crate::i18n::language::Localised as _;

/// The keys of the formats on offer, the most common first.
const FORMATS: [&str; 24] = [
    "CSV",
    "XLSX",
    "ODS",
    "JSON",
    "GeoJSON",
    "XML",
    "TXT",
    "PDF",
    "HTML",
    "ZIP",
    "GeoPackage",
    "Shapefile",
    "GML",
    "WMS",
    "WFS",
    "KML",
    "GeoTIFF",
    "GTFS",
    "NetCDF",
    "Parquet",
    "JSON-LD",
    "RDF/XML",
    "Turtle",
    "RSS",
];

/// Shows the distributions, after the names of the `files` that the dataset shares itself.
pub(super) fn show(
    fields: &Fields<'_>,
    draft: &Draft,
    files: &[DataFile],
    open_field: &str,
) -> Html {
    html! {
        @if !files.is_empty() {
            p { (fields.text(msg::SHARED_HERE)) }
            ul { @for file in files { li { (file.name) } } }
            p.hint { (fields.text(msg::SHARED_HERE_HINT)) }
        }
        @for (number, entry) in draft.distributions.iter().enumerate() {
            (distribution_fieldset(fields, number, entry, open_field == "where"))
        }
        @if draft.distributions.len() < DISTRIBUTIONS_MAX {
            p {
                button.button.second formaction=(saving_path(fields)) name="do" value="add" {
                    (fields.text(msg::ADD_DISTRIBUTION))
                }
            }
        }
    }
}

/// Returns the target of the buttons, which save the form and publish nothing.
fn saving_path(fields: &Fields<'_>) -> String {
    url::in_language("/share/dataset", fields.language.tag())
}

/// Returns the title and the description of a distribution in a language.
pub(super) fn distribution_texts(one: &DraftDistribution, language: Language) -> [&str; 2] {
    match language {
        Language::Swedish => [&one.title_sv, &one.description_sv],
        Language::English => [&one.title_en, &one.description_en],
    }
}

fn distribution_fieldset(
    fields: &Fields<'_>,
    number: usize,
    entry: &DraftDistribution,
    is_linked: bool,
) -> Html {
    let field_name = |part: &str| format!("d{number}.{part}");
    let not_stated = [("", fields.text(msg::NOT_STATED))];
    let formats: Vec<_> = not_stated.iter().copied().chain(FORMATS.map(|key| (key, key))).collect();
    let heading = format!("{} {}", fields.text(msg::DISTRIBUTION), number + 1);
    let title_field = format!("title_{}", fields.language.tag());
    let [title, _] = distribution_texts(entry, fields.language);

    html! {
        fieldset.part id=(format!("d{number}")) tabindex="-1" {
            legend { (heading) }
            input type="hidden" name=(field_name("node")) value=(entry.node);
            (fields.input(Input::new(&field_name("access_url"), msg::ACCESS_URL, &entry.access_url)
                    .hint(msg::ACCESS_URL_HINT).kind("url")))
            (fields.input(Input::new(&field_name("download_url"), msg::DOWNLOAD_URL, &entry.download_url)
                    .hint(msg::DOWNLOAD_URL_HINT).kind("url")))
            (fields.select(Input::new(&field_name("format"), general::FORMAT, &entry.format), &formats))
            (fields.input(Input::new(&field_name(&title_field), distribution_field_label(&title_field), title)))
            (optional_distribution_fields(fields, &field_name, entry, is_linked))
            p {
                button.plain formaction=(saving_path(fields)) name="do" value=(format!("remove-{number}")) {
                    (fields.text(msg::REMOVE_DISTRIBUTION)) span.hidden { " " (heading) }
                }
            }
        }
    }
}

/// Shows the fields that few distributions need, folded unless one has a value or a fault.
fn optional_distribution_fields(
    fields: &Fields<'_>,
    name: &impl Fn(&str) -> String,
    distribution: &DraftDistribution,
    is_linked: bool,
) -> Html {
    let licences = [
        ("", fields.text(msg::D_SAME)),
        ("CC0-1.0", "CC0"),
        ("CC-BY-4.0", "CC BY 4.0"),
        ("CC-BY-SA-4.0", "CC BY-SA 4.0"),
        ("other", fields.text(msg::OTHER_LICENCE)),
    ];
    let availabilities = [
        ("", fields.text(msg::NOT_STATED)),
        ("STABLE", fields.text(msg::STABLE)),
        ("AVAILABLE", fields.text(msg::AVAILABLE)),
        ("TEMPORARY", fields.text(msg::TEMPORARY)),
        ("EXPERIMENTAL", fields.text(msg::EXPERIMENTAL)),
    ];

    let own_language = fields.language;
    let other_language = fields.language.other();
    let [_, description] = distribution_texts(distribution, own_language);
    let [other_title, other_description] = distribution_texts(distribution, other_language);
    let optional_fields = [
        (format!("description_{}", own_language.tag()), description),
        (format!("title_{}", other_language.tag()), other_title),
        (format!("description_{}", other_language.tag()), other_description),
        ("licence".to_owned(), &distribution.licence),
        ("licence_other".to_owned(), &distribution.licence_other),
        ("availability".to_owned(), &distribution.availability),
    ];
    let is_open = optional_fields.iter().any(|(part, text)| {
        let name = name(part);
        !text.is_empty() || fields.fault(&name).is_some() || fields.kept(&name).is_some()
    });

    html! {
        details open[is_open || is_linked] {
            summary { (fields.text(msg::D_MORE)) }
            @for (part, text) in &optional_fields {
                @let name = name(part);
                @let line = Input::new(&name, distribution_field_label(part), text);
                @match part.as_str() {
                    "licence" => (fields.select(line, &licences)),
                    "licence_other" => (fields.input(line.kind("url"))),
                    "availability" => (fields.select(line, &availabilities)),
                    title if title.starts_with("title") => (fields.input(line)),
                    _ => (fields.textarea(line, 3)),
                }
            }
        }
    }
}
