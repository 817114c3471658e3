//! The preview of a description that is published without a new file.

use dela_catalogue::language::Words;
use dela_catalogue::vocabulary;
use dela_protocol::api::DatasetFiles;
use dela_protocol::dcat::{Distribution, Period, Resource, Text};
use dela_protocol::description::Description;
use dela_protocol::edition::DataFile;
use maud::{Html, html};

use super::dataset::{self, Caution};
use super::dataset_page::by_dataset;
use super::draft::ReadOnlyFields;
use super::findings::{Form, technical};
use super::{AdminUi, findings};
use crate::components::external_link;
use crate::i18n::admin::form as msg;
use crate::i18n::language::Language;
use crate::i18n::{files, general};

/// Returns the page. `trashed` has the files that publishing moves to the trash.
pub(super) fn page(
    ui: &AdminUi<'_>,
    draft: &str,
    description: &Description,
    read_only: ReadOnlyFields,
    files: &[DataFile],
    trashed: &[DatasetFiles],
) -> Html {
    let address = ui.path_with("/share/dataset", [("draft", draft)]);
    let mut cautions = Caution::all(description);
    cautions.retain(|caution| *caution != Caution::Restricted);
    let main = html! {
        h1 { (ui.text(msg::PREVIEW_TITLE)) }
        p { (ui.text(msg::PREVIEW_LEAD)) }
        (by_dataset(ui, files::FILES_WILL_BE_TRASHED, trashed))
        (ui.form(dataset::PUBLISH_PATH, &[("draft", &draft)], &html! {
            (dataset::cautions(ui, &cautions, &address))
            p.buttons {
                button.button #publish type="submit" { (ui.text(msg::PUBLISH)) }
                " " a.button.second href=(address) { (ui.text(msg::CHANGE)) }
            }
        }))
        div.preview { (public_view(ui.language(), &Resource::of(description), !files.is_empty())) }
        (findings::dataset(ui.language(), description, &Form { address: &address, read_only, files }))
    };
    ui.in_layout(ui.text(msg::PREVIEW_TITLE), "/share/datasets", &main)
}

/// Shows the description as the public will see it.
fn public_view(language: Language, resource: &Resource, has_file: bool) -> Html {
    let is_foreign = |text: &&Text| text.language.as_deref() != Some(language.tag());
    let in_order = |texts: &[Text]| {
        // Texts in the language of the page come first.
        let mut texts = texts.to_vec();
        texts.sort_by_key(|text| is_foreign(&text));
        texts
    };

    html! {
        @for text in in_order(&resource.title) { h2 lang=[text.language.as_deref()] { (text.text) } }
        @for text in in_order(&resource.description).iter().filter(|text| !resource.title.contains(text)) {
            div.description lang=[text.language.as_deref()] { (text.text) }
        }
        @if resource.distribution.is_empty() && !has_file {
            p.quiet { (msg::NO_DISTRIBUTIONS.text(language)) }
        }
        ul.distributions {
            @for entry in &resource.distribution { li { (distribution(language, entry)) } }
        }
        dl {
            @for (name, values) in facts(language, resource) {
                @if !values.is_empty() {
                    dt { (name.text(language)) }
                    dd { @for value in values { div { (value) } } }
                }
            }
        }
        (technical::folded(language, &html! { p { (general::IDENTIFIER.text(language)) ": " code.id { (resource.iri) } } }))
    }
}

fn distribution(language: Language, entry: &Distribution) -> Html {
    let preferred = language.preferred();
    let title = Text::in_languages(&entry.title, &preferred);
    let addresses = entry.download_url.iter().chain(&entry.access_url);
    let mut addresses: Vec<&String> = addresses.collect();
    addresses.dedup();
    html! {
        div.distribution {
            div {
                h3 { (title.unwrap_or(msg::DISTRIBUTION.text(language))) }
                @if let Some(text) = Text::in_languages(&entry.description, &preferred) { p { (text) } }
                p.tags {
                    @for format in &entry.format { span.tag { (vocabulary::format(format).label) } }
                    @for raw in &entry.license {
                        span.tag.licence { (vocabulary::licence(raw).label) }
                    }
                }
                @for address in addresses { p { (external_link::address(address)) } }
            }
        }
    }
}

fn facts(language: Language, resource: &Resource) -> Vec<(Words, Vec<String>)> {
    let tag = language.tag();
    let label = |found: Option<&vocabulary::Concept>, raw: &str| {
        found.map_or_else(|| raw.to_owned(), |concept| concept.label(tag).to_owned())
    };
    let labels = |values: &[String], find: fn(&str) -> Option<&'static vocabulary::Concept>| {
        values.iter().map(|raw| label(find(raw), raw)).collect::<Vec<_>>()
    };

    let preferred = language.preferred();
    let publishers = resource
        .publisher
        .iter()
        .filter_map(|agent| Text::in_languages(&agent.name, &preferred).map(str::to_owned));
    let contacts = resource.contact_point.iter().map(|contact| {
        // A name that only repeats the email address is left out.
        let names = contact.name.iter().filter(|name| !contact.email.contains(name));
        let details = names.chain(&contact.email).chain(&contact.telephone);
        details.map(String::as_str).collect::<Vec<_>>().join(", ")
    });

    let optional_day = |text: &Option<String>| text.clone().into_iter().collect::<Vec<_>>();
    let period = |range: &Period| {
        let day_or_ellipsis =
            |text: &Option<String>| text.clone().unwrap_or_else(|| "…".to_owned());
        format!("{} – {}", day_or_ellipsis(&range.start), day_or_ellipsis(&range.end))
    };

    vec![
        (
            general::LICENCE,
            resource.license.iter().map(|raw| vocabulary::licence(raw).label).collect(),
        ),
        (general::PUBLISHER, publishers.collect()),
        (general::CONTACT, contacts.collect()),
        (general::THEMES, labels(&resource.theme, vocabulary::theme)),
        (general::KEYWORDS, resource.keyword.iter().map(|word| word.text.clone()).collect()),
        (msg::ACCESS_SHORT, labels(&resource.access_rights, vocabulary::access_right)),
        (msg::FREQUENCY_SHORT, labels(&resource.accrual_periodicity, vocabulary::frequency)),
        (msg::ISSUED, optional_day(&resource.issued)),
        (msg::MODIFIED, optional_day(&resource.modified)),
        (general::PERIOD, resource.temporal.iter().map(period).collect()),
        (general::PLACE, labels(&resource.spatial, vocabulary::place)),
        (
            general::HIGH_VALUE_DATASETS,
            labels(&resource.hvd_category, vocabulary::high_value_category),
        ),
        (
            msg::LANGUAGES_SHORT,
            resource.language.iter().map(|raw| language_name(language, raw)).collect(),
        ),
        (msg::LANDING_PAGE, resource.landing_page.clone()),
        (msg::CONFORMS_TO, resource.conforms_to.clone()),
    ]
}

fn language_name(language: Language, raw: &str) -> String {
    match raw.rsplit('/').next() {
        Some("SWE") => msg::SWE.text(language).to_owned(),
        Some("ENG") => msg::ENG.text(language).to_owned(),
        _ => raw.to_owned(),
    }
}
