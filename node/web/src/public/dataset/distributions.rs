//! The list of distributions (files and services) on a dataset page.

use core::cmp::Reverse;

use dela_catalogue::vocabulary::{self, Format, Service};
use dela_protocol::api::{DatasetKind, DatasetView};
use dela_protocol::dcat::{Distribution, Text};
use maud::{Html, html};

use super::code_samples::{ends_in_file, examples, examples_of, leads_to_page};
use super::origin::{Origins, read_here};
use super::{licence_tag, msg, prose, resolve_licence, url};
use crate::components::external_link;
use crate::components::html_source::HtmlSource as _;
use crate::components::layout::Frame;
use crate::i18n::general;
use crate::i18n::language::{Language, Localised as _};

/// How many are shown before the rest are folded.
const SHOWN: usize = 12;

/// How many are listed at all, so that the page stays below 100 kB.
const LISTED_MAX: usize = 60;

/// Returns whether the page needs a section for distributions, even if only to state that there are
/// none.
pub(super) fn has_data(view: &DatasetView) -> bool {
    let resource = &view.resource;
    let has_forms = !resource.distribution.is_empty();
    match view.summary.kind {
        DatasetKind::Dataset | DatasetKind::DataService => {
            // Shared files are shown above, and then nothing is missing.
            let has_places = !resource.endpoint_url.is_empty() || !resource.landing_page.is_empty();
            view.files.is_empty() || has_forms || has_places
        }
        DatasetKind::DatasetSeries | DatasetKind::Catalogue | DatasetKind::Note => has_forms,
    }
}

pub(super) fn distributions(frame: &Frame, view: &DatasetView) -> Html {
    let resource = &view.resource;
    let all = in_order(frame, view);
    let landing_page = landing_page(frame, view);
    let (listed, unlisted) = split_after(&all, LISTED_MAX);
    let (shown, more) = split_after(listed, SHOWN);
    let origins = Origins::of(view);

    let item = |entry: &Distribution| {
        html! {
            (distribution(frame, entry))
            @if let Some(file) = origins.of_distribution(entry) { (read_here(frame, view, file)) }
        }
    };

    html! {
        section aria-labelledby="data" {
            h2 #data { (frame.text(general::DISTRIBUTIONS)) }
            @if let Some(button) = &landing_page { p { (button) } }
            (endpoints(frame, view))
            @if all.is_empty() && resource.endpoint_url.is_empty() && landing_page.is_none() {
                p { (frame.text(general::NO_DISTRIBUTIONS)) }
            }
            ul.distributions { @for entry in shown { li { (item(entry)) } } }
            @if !more.is_empty() {
                details {
                    summary { "+ " (more.len()) }
                    ul.distributions { @for entry in more { li { (item(entry)) } } }
                }
            }
            @if !unlisted.is_empty() {
                p.quiet {
                    (frame.language.number(u64::try_from(unlisted.len()).unwrap_or(u64::MAX))) " "
                    a href=(format!("/dataset/{}.ttl", view.summary.id)) { (frame.text(general::UNLISTED)) }
                }
            }
        }
    }
}

/// Returns the distributions, those with data and with a title in the page's language first.
fn in_order<'v>(frame: &Frame, view: &'v DatasetView) -> Vec<&'v Distribution> {
    let mut all: Vec<&Distribution> = view.resource.distribution.iter().collect();
    all.sort_by_key(|one| (is_metadata(one), Reverse(has_title_in(one, frame.language))));
    all
}

/// Shows code that reads the data of the endpoints and of the first distributions.
pub(super) fn code(frame: &Frame, view: &DatasetView) -> Html {
    let resource = &view.resource;
    let origins = Origins::of(view);
    let mut standards =
        resource.conforms_to.iter().map(|standard| vocabulary::format(standard).key);
    let format = standards.find(|key| !key.is_empty() && key != vocabulary::OTHER);
    let endpoint_samples =
        |url: &String| (url.clone(), examples(frame, url, format.as_deref().unwrap_or("API")));

    let distribution_samples = |entry: &Distribution| {
        let formats = formats(entry);
        let format = formats.first().map_or("", |format| &format.key);
        let address = first_url(entry)?;
        if entry.download_url.is_empty() && leads_to_page(address, format) {
            return None;
        }
        Some((
            display_name(frame, entry),
            examples_of(frame, address, format, origins.of_distribution(entry)),
        ))
    };

    let distributions =
        in_order(frame, view).into_iter().take(SHOWN).filter_map(distribution_samples);
    let all = resource.endpoint_url.iter().map(endpoint_samples).chain(distributions);
    html! {
        @for (name, samples) in all {
            @if !samples.is_empty() { h3 { (name) } (samples) }
        }
    }
}

/// Splits a slice after at most `first` items.
fn split_after<T>(all: &[T], first: usize) -> (&[T], &[T]) {
    all.split_at(all.len().min(first))
}

/// Returns whether a distribution is only metadata, judging by its title.
fn is_metadata(one: &Distribution) -> bool {
    let first = |text: &Text| -> Option<bool> {
        let mut words = text.text.split(|c: char| !c.is_alphanumeric());
        Some(words.find(|word| !word.is_empty())?.eq_ignore_ascii_case("metadata"))
    };
    one.title.iter().filter_map(first).any(|is_metadata| is_metadata)
}

/// Returns whether a title is in the language of the page.
fn has_title_in(one: &Distribution, language: Language) -> bool {
    one.title.iter().any(|text| text.language.as_deref() == Some(language.tag()))
}

/// Shows a data service's endpoints and its documentation.
fn endpoints(frame: &Frame, view: &DatasetView) -> Html {
    let resource = &view.resource;
    let documentation_urls: Vec<_> =
        resource.endpoint_description.iter().filter_map(|url| url::followable(url)).collect();
    html! {
        @if !documentation_urls.is_empty() {
            p {
                @for address in &documentation_urls {
                    a.button href=(address) rel="external noopener" { (frame.text(msg::DOCUMENTATION)) } " "
                }
            }
        }
        @if !resource.endpoint_url.is_empty() {
            p { (frame.text(general::SERVICE_ADDRESS)) }
            ul.plain {
                @for url in &resource.endpoint_url {
                    li { (external_link::address(url)) }
                }
            }
        }
    }
}

/// Returns a button for the dataset's landing page, if no distribution or endpoint offers the data.
fn landing_page(frame: &Frame, view: &DatasetView) -> Option<Html> {
    let resource = &view.resource;
    let offers_data = |entry: &Distribution| {
        let mut addresses = entry.download_url.iter().chain(&entry.access_url);
        !is_metadata(entry) && addresses.any(|link| url::followable(link).is_some())
    };
    if resource.distribution.iter().any(offers_data) || !resource.endpoint_url.is_empty() {
        return None;
    }

    // Some publishers list a page for each language.
    let language_segment = format!("/{}/", frame.language.tag());
    let pages = resource.landing_page.iter().filter_map(|page| url::followable(page));
    let address = pages.min_by_key(|page| !page.contains(&language_segment))?;

    let mut access_urls = resource.distribution.iter().flat_map(|entry| &entry.access_url);
    let is_table = access_urls.any(|link| vocabulary::service(link) == Some(Service::PxWeb));
    let label = if is_table { msg::OPEN_TABLE } else { msg::OPEN_PAGE };
    Some(html! {
        a.button href=(address) rel="external noopener" {
            (frame.text(label)) " " (site_name(frame.language, view, &address))
        }
    })
}

/// Returns a name for the site at a URL: the publisher's name if its homepage or contact has the
/// same domain, and otherwise the host.
fn site_name(language: Language, view: &DatasetView, address: &str) -> String {
    let resource = &view.resource;
    let host = host(address);
    let has_same_domain =
        |other_host: &str| registrable_domain(other_host) == registrable_domain(host);
    let publisher = resource.publisher.iter().find(|publisher| !publisher.name.is_empty());
    let homepages = publisher.iter().flat_map(|agent| &agent.homepage);

    // The contact belongs to the describing agency, which may not be the publisher.
    let is_passed_on = !view.summary.publisher.is_empty();
    let contacts = resource.contact_point.iter();
    let emails =
        contacts.flat_map(|contact| &contact.email).filter_map(|email| email.split_once('@'));
    let is_publishers_site = homepages.map(|page| self::host(page)).any(has_same_domain)
        || (!is_passed_on && emails.map(|(_, host)| host).any(has_same_domain));

    if !is_publishers_site {
        return host.to_owned();
    }
    let name = publisher.and_then(|publisher| language.choose_text(&publisher.name));
    name.map_or(view.summary.agency_name.as_str(), |(name, _)| name).to_owned()
}

/// Approximates the registrable domain of a host, as labels in reverse order.
fn registrable_domain(host: &str) -> Vec<String> {
    const SHARED: [&str; 8] = ["co", "com", "gov", "org", "ac", "net", "edu", "kommune"];
    let labels: Vec<String> = host.to_lowercase().rsplit('.').map(str::to_owned).collect();
    let is_shared = labels.get(1).is_some_and(|label| SHARED.contains(&label.as_str()));
    labels.into_iter().take(if is_shared { 3 } else { 2 }).collect()
}

/// Returns the host of a URL, without user, port or `www.`.
fn host(address: &str) -> &str {
    let place = address.split_once("://").map_or(address, |(_, place)| place);
    let host = place.split(['/', '?', '#']).next().unwrap_or_default();
    let host = host.rsplit('@').next().unwrap_or_default();
    let host = host.split(':').next().unwrap_or_default();
    host.strip_prefix("www.").unwrap_or(host)
}

fn first_url(one: &Distribution) -> Option<&str> {
    one.download_url.iter().chain(&one.access_url).next().map(String::as_str)
}

/// In `PxWeb` catalogues, the distribution titled "metadata" is the table's API.
fn is_table_api(one: &Distribution) -> bool {
    is_metadata(one) && first_url(one).and_then(vocabulary::service) == Some(Service::PxWeb)
}

fn display_name(frame: &Frame, entry: &Distribution) -> String {
    if is_table_api(entry) {
        return frame.text(msg::TABLE_API).to_owned();
    }
    if let Some(title) = Text::in_languages(&entry.title, &frame.language.preferred()) {
        return title.to_owned();
    }
    if let Some(format) = formats(entry).first() {
        return format.label.clone();
    }
    first_url(entry).map_or(frame.text(general::UNTITLED), last_segment).to_owned()
}

fn distribution(frame: &Frame, entry: &Distribution) -> Html {
    let preferred = frame.language.preferred();
    let name = display_name(frame, entry);
    let formats = formats(entry);
    let title = Text::in_languages(&entry.title, &preferred);
    html! {
            div.distribution {
            div {
                    h3 { (name) }
                @if let Some(title) = title && is_table_api(entry) { p { (title) } }
                @if let Some(text) = Text::in_languages(&entry.description, &preferred) { (prose(text)) }
                p.tags {
                    @for format in &formats { span.tag { (format.label) } }
                    @for licence in entry.license.iter().filter_map(|raw| resolve_licence(frame.language, raw)) {
                        (licence_tag(frame, &licence))
                    }
                    @if let Some(size) = entry.byte_size.as_deref().and_then(|raw| size(frame.language, raw)) {
                            span.quiet { (size) }
                    }
                    @for page in entry.page.iter().filter_map(|page| url::followable(page)).take(1) {
                            a href=(page) rel="external noopener" { (frame.text(msg::DOCUMENTATION)) }
                    }
                }
            }
                div.actions { (actions(frame, entry, &name)) }
        }
    }
}

fn actions(frame: &Frame, entry: &Distribution, name: &str) -> Html {
    let downloads: Vec<_> =
        entry.download_url.iter().filter_map(|url| url::followable(url)).collect();
    let access_urls = entry.access_url.iter().filter(|url| !entry.download_url.contains(url));
    let urls = entry.download_url.iter().chain(&entry.access_url);
    let unfollowable =
        urls.filter(|url| url::followable(url).is_none()).map(|url| vocabulary::written(url));
    html! {
        @for url in &downloads {
            a.button.second[is_metadata(entry)] href=(url) rel="external noopener" {
                (frame.text(general::DOWNLOAD))
                @if downloads.len() > 1 { " " (last_segment(url)) }
                span.hidden { ": " (name) }
            }
        }
        @for url in access_urls.filter_map(|url| url::followable(url)) {
            @let (text, is_secondary) = access_button_label(frame, entry, &url);
            a.button.second[is_secondary || !downloads.is_empty()] href=(url) rel="external noopener" {
                (text) span.hidden { ": " (name) }
            }
        }
        // A value that is not a web URL is shown as text.
        @for text in unfollowable.filter(|text| !text.is_empty()) { code { (text) } }
    }
}

/// Returns the label of the button for an access URL, and whether the button is secondary.
fn access_button_label(frame: &Frame, entry: &Distribution, url: &str) -> (String, bool) {
    if is_metadata(entry) {
        (frame.text(msg::OPEN_METADATA).to_owned(), true)
    } else if vocabulary::service(url).is_some() {
        (frame.text(msg::OPEN_API).to_owned(), true)
    } else if ends_in_file(url) {
        (frame.text(general::DOWNLOAD).to_owned(), false)
    } else {
        (format!("{} {}", frame.text(msg::OPEN_PAGE), host(url)), false)
    }
}

/// Returns the formats of a distribution, each name once.
fn formats(entry: &Distribution) -> Vec<Format> {
    let mut distinct: Vec<Format> = Vec::new();
    for format in entry.format.iter().chain(&entry.media_type).map(|raw| vocabulary::format(raw)) {
        if !format.key.is_empty() && !distinct.contains(&format) {
            distinct.push(format);
        }
    }
    distinct
}

fn last_segment(address: &str) -> &str {
    address.trim_end_matches('/').rsplit('/').next().unwrap_or(address)
}

/// Formats a byte count in decimal units. Returns `None` unless the text is a number of at least 1.
pub(crate) fn size(language: Language, bytes: &str) -> Option<String> {
    let bytes: f64 = bytes.trim().parse().ok().filter(|bytes| *bytes >= 1.0)?;
    let units = ["B", "kB", "MB", "GB", "TB"];
    let mut value = bytes;
    let mut unit = 0;
    while value >= 1000.0 && unit + 1 < units.len() {
        value /= 1000.0;
        unit += 1;
    }
    let unit = units.get(unit)?;
    let needs_decimal = value < 10.0 && *unit != "B";
    let decimals = usize::from(needs_decimal);
    Some(format!("{} {unit}", language.decimal(value, decimals)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sizes_are_written_for_people() {
        assert_eq!(size(Language::English, "1234567").as_deref(), Some("1.2 MB"));
        assert_eq!(size(Language::Swedish, "1234567").as_deref(), Some("1,2 MB"));
        assert_eq!(size(Language::Swedish, "12").as_deref(), Some("12 B"));
        assert_eq!(size(Language::Swedish, "stor"), None);
    }

    #[test]
    fn metadata_are_known_by_their_title() {
        let titled = |title: &str| Distribution {
            title: vec![Text { text: title.to_owned(), language: None }],
            ..Distribution::default()
        };
        assert!(is_metadata(&titled("Metadata (sv)")));
        assert!(!is_metadata(&titled("Data och metadata")));
    }

    #[test]
    fn an_organisation_is_known_by_its_domain() {
        assert_eq!(
            registrable_domain("statistik.norrvik.example"),
            registrable_domain("Norrvik.example")
        );
        assert_ne!(
            registrable_domain("sjovik.kommune.no"),
            registrable_domain("norrvik.kommune.no")
        );
    }

    #[test]
    fn hosts_lose_their_user_port_and_www() {
        assert_eq!(host("https://www.norrvik.example:8443/a?b"), "norrvik.example");
        assert_eq!(host("https://user@norrvik.example"), "norrvik.example");
    }
}
