//! The dataset page, including the provenance of the description.

use dela_catalogue::language::Words;
use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary::{self, OTHER, Permission};
use dela_core::ops::freshness::Freshness;
use dela_core::query::UsageTotals;
use dela_http::url;
use dela_protocol::api::{DatasetKind, DatasetView};
use dela_protocol::dcat::{Contact, Period, Resource, Text};
use dela_protocol::time::Timestamp;
use dela_search::Term;
use maud::{Html, html};

use super::schema_org;
use super::statistics::usage_link;
use crate::components::html_source::HtmlSource as _;
use crate::components::layout::Frame;
use crate::components::time;
use crate::components::{external_link, map};
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{dataset as msg, general, listings, uses};

pub(crate) mod changes;
pub(crate) mod code_samples;
pub(crate) mod decimals;
mod distributions;
pub(crate) mod files;
pub(crate) mod holders;
pub(crate) mod multi_file;
mod origin;
pub(crate) mod reading;
mod relations;
pub(crate) mod succession;
mod text;

pub(crate) use distributions::size;
pub(crate) use origin::{above_table, extract};
pub(crate) use text::{beginning, prose};

/// How many values of each property are shown. The RDF has all of them.
const EACH_MAX: usize = 10;

/// A longer description would push the links to the data off a phone's first screen.
const SHORT_DESCRIPTION_CHARS_MAX: usize = 240;
const SHORT_DESCRIPTION_LINES_MAX: usize = 3;

/// Returns the page of an entry. `staff_tools` is shown only to its agency's staff, `same_data`
/// links to other publishers' data, and `notes` has the notes about it.
pub(crate) fn page(
    frame: &Frame,
    view: &DatasetView,
    tables: &files::Tables,
    (staff_tools, same_data, notes): (Option<&Html>, &Html, &Html),
    used: UsageTotals,
    freshness: Option<Freshness>,
) -> Html {
    let summary = &view.summary;
    let (title, lang) = frame.title(&summary.title);
    let description = frame.language.choose_text(&view.resource.description);
    let files = files::files(frame, view, tables);

    let has_long_description = description.is_some_and(|(text, _)| {
        text.chars().count() > SHORT_DESCRIPTION_CHARS_MAX
            || text.lines().count() > SHORT_DESCRIPTION_LINES_MAX
    });

    let has_links = distributions::has_data(view);
    let offers_data = has_links || !view.files.is_empty();
    let needs_jump_link = files.actions.is_empty() && has_long_description && offers_data;
    let actions = html! {
        (files.actions)
        @if needs_jump_link {
            div.toolbar {
                a.main href=(if view.files.is_empty() { "#data" } else { "#files" }) { (frame.text(general::DISTRIBUTIONS)) }
            }
        }
    };

    let main = html! {
        div.wide.dataset {
            article {
                p.by {
                    (frame.language.kind(summary.kind)) " · "
                    (publisher_and_signer(frame, view))
                }
                h1 lang=[lang] { (title) }
                p.tags {
                    @for licence in licences(frame.language, &view.resource) { (licence_tag(frame, &licence)) }
                    span.quiet { (last_change_date(frame, &with_files(&view.resource, &view.files))) }
                    (freshness_tag(frame, freshness))
                }
                @if summary.provenance.stale {
                    p.warning role="note" { strong { "⚠ " (frame.text(general::STALE)) } ". " (frame.text(general::STALE_LONG)) }
                }
                @if has_long_description { (actions) }
                @match description {
                    // The form fills in the title if the publisher writes no description.
                    Some((text, _)) if text == title => {},
                    Some((text, lang)) => div.description lang=[lang] { (prose(text)) },
                    None => div.description { p.quiet { (frame.text(general::NO_DESCRIPTION)) } },
                }
                @if !has_long_description { (actions) }
                (files.lead)
                (same_data)
                (files.list)
                @if let Some(staff_tools) = staff_tools { (staff_tools) }
                // A catalogue or a series has its data in its datasets.
                @if has_links { (distributions::distributions(frame, view)) }
                (relations::related(frame, view))
                (notes)
                details.technical #technical {
                    summary { (frame.text(general::TECHNICAL)) }
                    (files.technical)
                    (distributions::code(frame, view))
                    (rdf_links(frame, view))
                    (signature(frame, view))
                }
            }
            aside aria-label=(frame.text(general::ABOUT)) {
                (facts(frame, view, used))
            }
        }
    };

    frame.with_image(files.image).in_layout(title, &machine_readable_head(frame, view), &main)
}

fn machine_readable_head(frame: &Frame, view: &DatasetView) -> Html {
    let id = view.summary.id.to_string();
    html! {
        link rel="alternate" type="text/turtle" href=(format!("/dataset/{id}.ttl"));
        link rel="alternate" type="application/rdf+xml" href=(format!("/dataset/{id}.rdf"));
        link rel="alternate" type="application/ld+json" href=(format!("/dataset/{id}.jsonld"));
        // Structured data for search engines. Browsers do not execute it.
        script type="application/ld+json" { (Html::from_already_escaped(schema_org::dataset(view, frame.language))) }
    }
}

/// Returns the publisher's name and its language, unless the publisher is the agency that signed the
/// entry.
pub(crate) fn other_publisher(
    language: Language,
    view: &DatasetView,
) -> Option<(&str, Option<&str>)> {
    let name = view.summary.publisher.first()?;
    let mut agents = view.resource.publisher.iter();
    let agent =
        agents.find(|agent| agent.name.iter().any(|translation| translation.text.trim() == name));
    agent.and_then(|agent| language.choose_text(&agent.name)).or(Some((name, None)))
}

/// Names the publisher, and the agency that signed the record if they differ.
fn publisher_and_signer(frame: &Frame, view: &DatasetView) -> Html {
    let summary = &view.summary;
    html! {
        @if let Some((name, lang)) = other_publisher(frame.language, view) {
            @if frame.is_listed(&summary.agency, &summary.id) {
                @let listed_name = summary.publisher.first().map_or(name, String::as_str);
                a href=(super::organisations::link(frame, listed_name)) lang=[lang] { (name) }
            } @else {
                span lang=[lang] { (name) }
            }
            ", " (frame.via(&summary.agency, &summary.id)) " "
        }
        a href=(frame.path(&format!("/agency/{}", summary.agency))) { (summary.agency_name) }
    }
}

/// Shows the date on which the data was modified, or else issued, according to its description.
fn last_change_date(frame: &Frame, resource: &Resource) -> Html {
    let issued = vocabulary::issued(resource);
    match (vocabulary::changed(resource), issued) {
        (None, Some(issued)) => html! { (frame.text(msg::ISSUED)) " " (date(issued)) },
        (changed, _) => updated(frame, changed.unwrap_or_default()),
    }
}

/// Marks a dataset that has not been updated as often as its description states.
fn freshness_tag(frame: &Frame, freshness: Option<Freshness>) -> Html {
    let text = |words: Words, at: Timestamp| html! { (frame.text(words)) " " (time::day(at)) };
    match freshness {
        Some(Freshness::Overdue(at)) => {
            html! { span.tag.stale #overdue { (text(msg::OVERDUE, at)) } }
        }
        Some(Freshness::Confirmed(at)) => html! { span.tag { (text(msg::SOURCE_UNCHANGED, at)) } },
        Some(Freshness::Unconfirmed(at)) => html! { span.tag { (text(msg::NO_NEW_EDITION, at)) } },
        _ => html! {},
    }
}

/// Shows a modification date, or that it is unknown if `changed` is not a date.
pub(crate) fn updated(frame: &Frame, changed: &str) -> Html {
    html! {
        @if vocabulary::moment(changed).is_some() {
            (frame.text(general::UPDATED)) " " (date(changed))
        } @else {
            (frame.text(msg::NO_DATE))
        }
    }
}

/// A licence as an agency states it.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct StatedLicence {
    pub(crate) label: String,
    /// The URL of its text.
    pub(crate) address: Option<String>,
    permission: Option<Permission>,
}

/// Returns the licences of a resource and its distributions, each once.
pub(crate) fn licences(language: Language, resource: &Resource) -> Vec<StatedLicence> {
    let declared = resource.distribution.iter().flat_map(|distribution| &distribution.license);
    let mut distinct: Vec<StatedLicence> = Vec::new();
    for raw in resource.license.iter().chain(declared) {
        if let Some(licence) = resolve_licence(language, raw)
            && !distinct.contains(&licence)
        {
            distinct.push(licence);
        }
    }
    distinct
}

/// Resolves a licence's label, URL and permissions. Returns `None` if no licence is stated.
fn resolve_licence(language: Language, raw: &str) -> Option<StatedLicence> {
    let licence = vocabulary::licence(raw);
    let is_custom = licence.key == OTHER;
    let standard_iri = if is_custom { None } else { vocabulary::licence_iri(raw) };
    let address = standard_iri.or_else(|| Some(url::followable(raw)?.into_owned()));
    let label = if is_custom && address.is_none() {
        licence.label
    } else {
        vocabulary::licence_label(&licence.key, language)
    };
    let permission = Permission::of(&licence.key);
    let is_unstated = licence.key.is_empty() || licence.key == "none";
    (!is_unstated).then_some(StatedLicence { label, address, permission })
}

fn licence_tag(frame: &Frame, licence: &StatedLicence) -> Html {
    let text = html! {
        (licence.label)
        @if let Some(permission) = licence.permission { " – " (frame.text(permission.short())) }
    };
    html! {
        @match &licence.address {
            Some(address) => a.tag.licence href=(address) rel="external noopener license" { (text) },
            None => span.tag.licence { (text) },
        }
    }
}

/// Lists the licences, each with its permissions and a link to its text.
fn licence_terms(frame: &Frame, licences: &[StatedLicence]) -> Html {
    html! {
        @if licences.is_empty() { (frame.text(general::NO_LICENCE)) }
        @for licence in licences.iter().take(EACH_MAX) {
            div {
                @match &licence.address {
                    Some(address) => a href=(address) rel="external noopener license" { (licence.label) },
                    None => (licence.label),
                }
                @if let Some(permission) = licence.permission {
                    div.quiet { (frame.text(permission.words())) }
                }
            }
        }
    }
}

fn facts(frame: &Frame, view: &DatasetView, used: UsageTotals) -> Html {
    let resource = &view.resource;
    let licences = licences(frame.language, resource);
    let preferred = frame.language.preferred();
    let keywords = keywords(resource, preferred);

    html! {
        section {
            h2 { (frame.text(general::ABOUT)) }
            dl {
                (frame.fact(general::AGENCY, publisher_and_signer(frame, view)))
                (frame.fact(general::LICENCE, licence_terms(frame, &licences)))
                dt { (frame.text(general::CONTACT)) }
                dd {
                    @if resource.contact_point.is_empty() { (frame.text(general::NO_CONTACT)) }
                    @for contact_point in resource.contact_point.iter().take(EACH_MAX) { (contact(contact_point)) }
                }
                @if !resource.landing_page.is_empty() {
                    dt { (frame.text(general::MORE)) }
                    dd { @for page in resource.landing_page.iter().take(EACH_MAX) { div { (external_link::address(page)) } } }
                }
                (theme_fact(frame, &view.summary.themes))
                @if !keywords.is_empty() {
                    dt { (frame.text(general::KEYWORDS)) }
                    dd.tags {
                        @for word in keywords {
                            a.tag href=(frame.url("/search", [("q", word)])) { (word) }
                        }
                    }
                }
                @if !resource.temporal.is_empty() {
                    dt { (frame.text(general::PERIOD)) }
                    dd { @for range in resource.temporal.iter().take(EACH_MAX) { div { (period(range)) } } }
                }
                (place_fact(frame, resource))
                (vocabulary_facts(frame, resource))
                (link_list_fact(frame, msg::CONFORMS_TO, &resource.conforms_to))
                (link_list_fact(frame, msg::DOCUMENTATION, &resource.page))
                @if used.uses.total() > 0 {
                    (frame.fact(uses::TITLE, usage_link(frame, used, ("dataset", &view.summary.id.to_string()))))
                }
            }
        }
    }
}

fn theme_fact(frame: &Frame, themes: &[String]) -> Html {
    html! {
        @if !themes.is_empty() {
            dt { (frame.text(general::THEME)) }
            dd {
                @for theme in themes.iter().take(EACH_MAX) {
                    div {
                        a href=(frame.url("/search", [("theme", theme.as_str())])) {
                            (theme_label(frame.language, theme))
                        }
                    }
                }
            }
        }
    }
}

fn place_fact(frame: &Frame, resource: &Resource) -> Html {
    let map = map::dataset_area(frame, &resource.geometry);
    html! {
        @if !resource.spatial.is_empty() || map.is_some() {
            dt { (frame.text(general::PLACE)) }
            dd {
                @for place in resource.spatial.iter().take(EACH_MAX) {
                    div { (external_link::address(place)) }
                }
                @if let Some(map) = map { (map) }
            }
        }
    }
}

/// Shows the followable URLs under a label, as an item of a description list.
fn link_list_fact(frame: &Frame, label: Words, urls: &[String]) -> Html {
    let followable: Vec<_> = urls.iter().filter_map(|link| url::followable(link)).collect();
    html! {
        @if !followable.is_empty() {
            dt { (frame.text(label)) }
            dd { @for link in followable.iter().take(EACH_MAX) { div { (external_link::address(link)) } } }
        }
    }
}

/// Shows the properties whose values come from the EU's controlled vocabularies.
fn vocabulary_facts(frame: &Frame, resource: &Resource) -> Html {
    let all = [
        (Term::Frequency, vocabulary::frequencies_of(resource)),
        (Term::AccessRights, vocabulary::access_rights_of(resource)),
        (Term::HighValue, vocabulary::high_value_categories_of(resource)),
        (Term::Language, vocabulary::languages_of(resource)),
    ];
    html! {
        @for (term, codes) in &all {
            @if !codes.is_empty() {
                dt { (frame.language.facet(*term)) }
                dd {
                    @for code in codes.iter().take(EACH_MAX) { div { (term.label(code, frame.language)) } }
                }
            }
        }
    }
}

/// Returns the keywords in the preferred language, or all of them if there are none in it.
fn keywords<'a>(resource: &'a Resource, preferred: [&str; 2]) -> Vec<&'a str> {
    let is_preferred = |text: &&Text| {
        text.language.as_deref().is_none_or(|tag| tag.split('-').next() == Some(preferred[0]))
    };
    let mut words: Vec<&str> =
        resource.keyword.iter().filter(is_preferred).map(|word| word.text.as_str()).collect();
    if words.is_empty() {
        words = resource.keyword.iter().map(|word| word.text.as_str()).collect();
    }
    words.truncate(24);
    words
}

pub(crate) fn contact(contact: &Contact) -> Html {
    html! {
        div {
            // The form names a contact by its email address if it has no other name.
            @for name in contact.name.iter().filter(|name| !contact.email.contains(name)) { div { (name) } }
            @for email in &contact.email {
                @if is_email(email) {
                    div { a href=(format!("mailto:{email}")) { (email) } }
                } @else {
                    div { (email) }
                }
            }
            @for number in &contact.telephone { div { (number) } }
            @for url in &contact.url { div { (external_link::address(url)) } }
        }
    }
}

/// Returns whether a text is exactly one plain email address, and so is safe in a `mailto:` link.
fn is_email(text: &str) -> bool {
    let is_plain = |c: char| c.is_alphanumeric() || ".-_+".contains(c);
    text.split_once('@').is_some_and(|(user, host)| {
        !user.is_empty()
            && host.contains('.')
            && user.chars().all(is_plain)
            && host.chars().all(is_plain)
    })
}

fn period(one: &Period) -> Html {
    let part = |text: &Option<String>| text.as_deref().map_or_else(|| html! { "…" }, date);
    html! { (part(&one.start)) " – " (part(&one.end)) }
}

/// Shows the signature, its key and its hashes.
fn signature(frame: &Frame, view: &DatasetView) -> Html {
    let provenance = &view.summary.provenance;
    let id = view.summary.id;
    let (label, meaning) = if frame.is_listed(&view.summary.agency, &id) {
        (listings::LISTER, listings::LISTED_LONG)
    } else {
        (general::SIGNED_BY, general::SIGNATURE_MEANS)
    };

    html! {
        section.signature {
            h3 { (frame.text(label)) ": " (view.summary.agency_name) }
            p { (frame.text(meaning)) }
            dl {
                (frame.fact(general::SIGNED_AT, time::day(provenance.issued_at)))
                @if let Some(at) = provenance.confirmed_at {
                    (frame.fact(general::CONFIRMED, time::day(at)))
                }
                (frame.fact(general::IDENTIFIER, external_link::address(&view.resource.iri)))
                dt { (frame.text(general::KEY)) }
                dd { code.id { (provenance.key) } }
                dt { (frame.text(general::POSITION)) }
                dd { (provenance.position.seq) " (" (frame.text(general::EPOCH)) " " (provenance.position.epoch) ")" }
                dt { (frame.text(general::RECORD)) }
                dd { code.id { (provenance.record) } }
                (relations::earlier(frame, view))
            }
            p {
                button.small type="button" hidden data-copy=(provenance.record) data-copied=(frame.text(general::COPIED)) {
                    (frame.text(general::COPY_RECORD))
                }
            }
            p {
                a href=(format!("/api/v1/datasets/{id}/proof")) { (frame.text(general::PROOF)) } " · "
                a href=(format!("/api/v1/datasets/{id}/record")) download=(format!("{id}.cose")) {
                    (frame.text(general::SIGNED_BYTES))
                }
            }
        }
    }
}

fn rdf_links(frame: &Frame, view: &DatasetView) -> Html {
    let id = view.summary.id;
    html! {
        section {
            h3 { (frame.text(general::AS_DATA)) }
            p {
                @for (label, extension) in
                    [("Turtle", "ttl"), ("RDF/XML", "rdf"), ("JSON-LD", "jsonld"), ("N-Triples", "nt")]
                {
                    a href=(format!("/dataset/{id}.{extension}")) { (label) } " · "
                }
                a href=(format!("/api/v1/datasets/{id}")) { "JSON" }
            }
        }
    }
}

/// Shows the date part of a timestamp in a `time` element. Any other text is shown as it is.
pub(crate) fn date(text: &str) -> Html {
    // A day has the form YYYY-MM-DD.
    let day = text.get(..10).filter(|day| {
        day.bytes().enumerate().all(|(index, byte)| match index {
            4 | 7 => byte == b'-',
            _ => byte.is_ascii_digit(),
        })
    });
    html! {
        @match day {
            Some(day) => time datetime=(text) { (day) },
            None => (text),
        }
    }
}

/// Returns a theme's label, or its code if it is unknown.
pub(crate) fn theme_label(language: Language, code: &str) -> String {
    let known = vocabulary::theme(code).map(|theme| theme.label(language.tag()));
    known.unwrap_or(code).to_owned()
}

/// Returns the schema.org type for a kind of entry.
pub(crate) const fn schema_type(kind: DatasetKind) -> &'static str {
    match kind {
        DatasetKind::Dataset | DatasetKind::DatasetSeries => "Dataset",
        DatasetKind::DataService => "WebAPI",
        DatasetKind::Catalogue => "DataCatalog",
        DatasetKind::Note => "CreativeWork",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn days_are_written_for_people() {
        assert_eq!(
            date("2024-05-01T10:00:00Z").into_string(),
            "<time datetime=\"2024-05-01T10:00:00Z\">2024-05-01</time>"
        );
        assert_eq!(date("våren 2024").into_string(), "våren 2024");
    }

    #[test]
    fn licences_have_names_and_lead_to_their_text() {
        let own_terms = "https://norrvik.example/villkor";
        // "cc-zero" repeats "CC0", and neither "" nor "notspecified" is a licence.
        let stated = ["CC0", "", own_terms, "cc-zero", "Fråga först", "notspecified"];
        let resource =
            Resource { license: stated.map(str::to_owned).into(), ..Resource::default() };

        let found = licences(Language::English, &resource);

        let labels: Vec<_> = found.iter().map(|licence| licence.label.as_str()).collect();
        let urls: Vec<_> = found.iter().map(|licence| licence.address.as_deref()).collect();
        assert_eq!(labels, ["CC0 1.0", "Own terms", "Fråga först"]);
        assert_eq!(
            urls,
            [Some("http://creativecommons.org/publicdomain/zero/1.0/"), Some(own_terms), None]
        );
    }

    #[test]
    fn an_address_with_parameters_is_no_email() {
        assert!(is_email("oppna.data@kommun.example"));
        assert!(!is_email("a@b.example?bcc=all@b.example"));
    }
}
