//! The About page with contact details, the accessibility statement required by Swedish law
//! (2018:1937), and the privacy notice.
//!
//! Invariant: these pages only make claims that are true of this node with its settings. Update
//! their text whenever you change logging, cookies or how the web UI is tested.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Words;
use dela_core::site::OwnPage;
use dela_http::paths::MCP;
use dela_http::url;
use dela_os::clock::now;
use dela_protocol::api::AgencySummary;
use maud::{Html, html};

use super::dataset::contact;
use crate::components::external_link;
use crate::components::layout::Frame;
use crate::i18n::map::{TILES_FROM, TILES_PRIVACY, TILES_PRIVACY_LEDE};
use crate::i18n::{about as msg, general, specification};

/// The date on which the built-in statement was last compared with the software and the results
/// of its automated accessibility tests. Change it whenever that is done again.
const ASSESSED_ON: &str = "2026-12-27";

/// How many contacts from the agency's catalogue are shown.
const CONTACTS_SHOWN: usize = 3;

/// The optional features that the privacy notice depends on.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Features {
    pub(crate) counts_usage: bool,
    pub(crate) has_sso: bool,
}

/// Returns a page about the site. `agency` is the site's agency, if the index has it.
pub(crate) fn page(
    frame: &Frame,
    page: OwnPage,
    agency: Option<&AgencySummary>,
    features: Features,
) -> Html {
    let (title, lede, content) = match page {
        OwnPage::About => (msg::TITLE, msg::WHAT, about(frame, agency)),
        OwnPage::Accessibility => {
            (msg::STATEMENT, msg::STATEMENT_WHO, accessibility(frame, agency))
        }
        OwnPage::Privacy if frame.site().tiles().is_some() => {
            (msg::PRIVACY, TILES_PRIVACY_LEDE, privacy(frame, agency, features))
        }
        OwnPage::Privacy => (msg::PRIVACY, msg::PRIVACY_LEDE, privacy(frame, agency, features)),
    };

    let main = html! {
        div.wide.narrow.prose {
            h1 { (frame.text(title)) }
            p.lede {
                @if page == OwnPage::Accessibility { (agency_name(frame)) " " }
                (frame.text(lede))
            }
            (custom_text(frame, page))
            (content)
        }
    };

    let path = format!("/{}", page.name());
    frame.with_preview(frame.text(lede), &path).in_layout(frame.text(title), &html! {}, &main)
}

fn agency_name(frame: &Frame) -> &str {
    frame.agency().unwrap_or(frame.text(msg::AGENCY_UNNAMED))
}

/// Shows a heading with a paragraph below it.
fn titled_paragraph(frame: &Frame, heading: Words, text: Words) -> Html {
    html! { h2 { (frame.text(heading)) } p { (frame.text(text)) } }
}

/// Shows the agency's custom text: paragraphs, headings after `#`, and URLs as links.
fn custom_text(frame: &Frame, page: OwnPage) -> Html {
    let Some((text, language)) = frame.site().text(page, frame.language) else {
        return html! {};
    };
    let text = text.replace("\r\n", "\n");
    let lang = (language != frame.language).then(|| language.tag());
    html! {
        div lang=[lang] {
            @for paragraph in text.split("\n\n").map(str::trim).filter(|part| !part.is_empty()) {
                @match paragraph.strip_prefix('#') {
                    Some(heading) => h2 { (heading.trim_start_matches('#').trim()) },
                    None => p { @for word in paragraph.split_whitespace() { (word_or_link(word)) " " } },
                }
            }
        }
    }
}

/// Shows a word, as a link if it is a URL. Trailing punctuation stays outside the link.
fn word_or_link(word: &str) -> Html {
    let bare = word.trim_end_matches(['.', ',', ';', ':', ')']);
    html! {
        @match url::followable(bare) {
            Some(_) => { (external_link::address(bare)) (word.get(bare.len()..).unwrap_or_default()) },
            None => (word),
        }
    }
}

fn about(frame: &Frame, agency: Option<&AgencySummary>) -> Html {
    let interfaces = [
        ("/api", msg::API_REFERENCE),
        ("/api/v1/datasets?q=vatten", msg::API_SEARCH),
        ("/api/v1/datasets?has_table=true", msg::API_TABLES),
        ("/api/v1/specifications", msg::API_COMBINED),
        ("/api/v1/openapi.json", msg::API_OPENAPI),
        ("/catalog.ttl", msg::API_DCAT),
        ("/api/3/action/package_search?q=vatten", msg::API_CKAN),
        ("/feeds/dataset.atom", msg::API_ATOM),
        ("/feed", msg::API_LDES),
    ];

    html! {
        h2 { (frame.text(msg::WHO)) }
        p { (agency_name(frame)) " " (frame.text(msg::WHO_SITE)) }
        h2 #contact { (frame.text(general::CONTACT)) }
        (contacts(frame, agency))
        (titled_paragraph(frame, msg::HOW, msg::HOW_LONG))
        p { a href=(frame.path("/federation")) { (frame.text(msg::STATE)) } }
        (titled_paragraph(frame, general::COPIES_OF_FILES, msg::COPIES_LONG))
        (titled_paragraph(frame, specification::TITLE, msg::COMBINED_LONG))
        p { a href=(frame.path("/specifications")) { (frame.text(specification::SHOW_ALL)) } }
        h2 #api { (frame.text(msg::API)) }
        p { (frame.text(msg::API_LONG)) }
        dl.interfaces {
            @for (path, name) in interfaces {
                dt { (frame.text(name)) }
                dd { a href=(path) { code { (path) } } }
            }
            dt { (frame.text(msg::API_ROWS)) }
            dd { code { "/api/v1/datasets/{id}/rows?_typed=true" } }
            dt { (frame.text(msg::API_MCP)) }
            dd { code { (MCP) } }
        }
        h2 { (frame.text(msg::SOFTWARE)) }
        p { (frame.text(msg::SOFTWARE_LONG)) " " (dela_os::VERSION) "." }
    }
}

/// Shows the contact details from the settings, or else those in the agency's catalogue.
fn contacts(frame: &Frame, agency: Option<&AgencySummary>) -> Html {
    let site = frame.site();
    if site.email.is_some() || site.contact.is_some() {
        return html! {
            @if let Some(email) = &site.email { p { a href=(format!("mailto:{email}")) { (email) } } }
            @if let Some(page) = &site.contact { p { (external_link::address(page)) } }
        };
    }
    let profile = agency.and_then(|agency| agency.profile.as_ref());
    let contact_points = profile.map_or_default(|profile| &*profile.contact_point);
    let homepage = agency.and_then(|agency| agency.homepage.as_deref());
    html! {
        @for entry in contact_points.iter().take(CONTACTS_SHOWN) { div.contact { (contact(entry)) } }
        @if let Some(homepage) = homepage { p { (external_link::address(homepage)) } }
        @if contact_points.is_empty() && homepage.is_none() { p { (frame.text(msg::NO_CONTACT)) } }
    }
}

/// Returns the statement, with the sections of Digg's template in its order.
fn accessibility(frame: &Frame, agency: Option<&AgencySummary>) -> Html {
    let authority = frame.site().authority();
    let shortcomings = [msg::SHORTCOMING_LANGUAGE, msg::SHORTCOMING_FILES, msg::SHORTCOMING_ERRORS];
    html! {
        (titled_paragraph(frame, msg::COMPLIANCE, msg::COMPLIANCE_SHORT))
        (titled_paragraph(frame, msg::ALTERNATIVE, msg::ALTERNATIVE_LONG))
        (contacts(frame, agency))
        (titled_paragraph(frame, msg::REPORT, msg::REPORT_LONG))
        p { a href=(url::in_language("/ask?kind=question", frame.language.tag())) { (frame.text(msg::REPORT_FORM)) } }
        h2 { (frame.text(msg::SUPERVISION)) }
        p { (authority.name(frame.language)) " " (frame.text(msg::SUPERVISION_LONG)) }
        p { (external_link::address(authority.complaints())) }
        h2 { (frame.text(msg::TECHNICAL)) }
        p {
            (frame.text(msg::THE_SITE)) " " strong { (frame.site_name()) } " "
            (frame.text(msg::COMPLIANCE_LONG))
        }
        h2 { (frame.text(msg::SHORTCOMINGS)) }
        h3 { (frame.text(msg::NON_COMPLIANCE)) }
        ul { @for text in shortcomings { li { (frame.text(text)) } } }
        h3 { (frame.text(msg::EXEMPT)) }
        ul { @for text in [msg::EXEMPT_LINKED, msg::EXEMPT_MAPS] { li { (frame.text(text)) } } }
        (assessment(frame, Day::of(now())))
    }
}

/// States how and when the site was assessed, and when the statement last changed. A date in the
/// settings counts only once it has come.
fn assessment(frame: &Frame, today: Day) -> Html {
    let review = frame.site().review.as_ref().filter(|review| review.day <= today);
    let built_in = Day::parse(ASSESSED_ON);
    let edited = frame.site().authority().updated().filter(|day| *day <= today);
    let updated = built_in.max(edited).max(review.map(|review| review.day));
    html! {
        (titled_paragraph(frame, msg::TESTED, msg::TESTED_SOFTWARE))
        @if let Some(review) = review {
            p {
                (frame.text(msg::REVIEWED)) " " (long_date(frame, review.day)) " "
                (frame.text(msg::REVIEWED_BY)) " "
                (review.by.as_deref().unwrap_or_else(|| agency_name(frame))) "."
            }
        } @else {
            p { (frame.text(msg::NOT_REVIEWED)) }
            @if let Some(day) = built_in { p { (frame.text(msg::ESTIMATED)) " " (long_date(frame, day)) "." } }
        }
        @if let Some(day) = updated { p { (frame.text(msg::UPDATED)) " " (long_date(frame, day)) "." } }
    }
}

fn long_date(frame: &Frame, day: Day) -> Html {
    html! { time datetime=(day) { (day.long(frame.language)) } }
}

fn privacy(frame: &Frame, agency: Option<&AgencySummary>, features: Features) -> Html {
    let counting_text = if features.counts_usage { msg::COUNTED_LONG } else { msg::NOT_COUNTED };
    html! {
        (titled_paragraph(frame, msg::COOKIES, msg::COOKIES_LONG))
        @if features.has_sso { p { (frame.text(msg::COOKIES_SSO)) } }
        p { (frame.text(msg::TABLE_CHOICE)) }
        (titled_paragraph(frame, msg::LETTERS, msg::LETTERS_LONG))
        @if let Some(tiles) = frame.site().tiles() {
            h2 { (frame.text(msg::OTHERS)) }
            p { (frame.text(TILES_FROM)) " " (tiles.origin()) ". " (frame.text(TILES_PRIVACY)) }
        } @else {
            (titled_paragraph(frame, msg::OTHERS, msg::OTHERS_LONG))
        }
        (titled_paragraph(frame, msg::COUNTED, counting_text))
        (titled_paragraph(frame, msg::LOGS, msg::LOGS_LONG))
        p { (frame.text(msg::LOGS_OTHER)) }
        (titled_paragraph(frame, msg::STAFF, msg::STAFF_LONG))
        @if features.has_sso { p { (frame.text(msg::STAFF_SSO)) } }
        (titled_paragraph(frame, msg::NAMES, msg::NAMES_LONG))
        h2 { (frame.text(general::CONTACT)) }
        (contacts(frame, agency))
    }
}
