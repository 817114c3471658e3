//! The page layout (head, header, menu and footer).
//!
//! Invariant: every public page, including error pages, names the site, has one search field and links to
//! the accessibility statement.

use std::sync::Arc;

use dela_catalogue::language::Words;
use dela_core::query::listings::Listers;
use dela_core::query::{Index, IndexError, Overview};
use dela_core::site::Site;
use dela_core::site::profile::placeholder_name;
use dela_core::tables::sql::SqlSettings;
use dela_http::public_url::PublicAddress;
use dela_http::url;
use dela_protocol::api::SourcesStatus;
use dela_protocol::dcat::Text;
use dela_protocol::id::{AgencyId, EntityId};
use dela_tables::Sentence;
use maud::{DOCTYPE, Html, ToHtml, html};

use crate::assets;
use crate::components::html_source::HtmlSource as _;
use crate::components::text::{capitalised, shorten_trimmed};
use crate::i18n::language::{Language, Localised as _};
use crate::i18n::{about, admin, general, specification, start};
use crate::page::PageRequest;
use crate::public::dataset::reading;
use crate::public::sources;

/// The path of the combined tables, which the menu lacks until there are some.
const COMPARISONS: &str = "/specifications";

/// The places for the public: the path, the name, and the first segments of its pages' paths.
const MENU: [(&str, Words, &[&str]); 3] = [
    ("/search", general::DATASETS_SHORT, &["search", "dataset", "sql"]),
    (COMPARISONS, specification::TITLE, &["specifications", "specification", "campaign"]),
    ("/notes", general::NOTES_SHORT, &["notes", "note", "ask"]),
];

/// The id of the search results. A page that contains it gets a second skip link.
const RESULTS: &str = "id=\"results\"";

/// The attribute of a search form. The header has none if the page has its own.
const SEARCH_FORM: &str = "role=\"search\"";

/// The beginning of a page with the menu for staff, which replaces that of the public.
const STAFF_MENU: &str = "<div class=\"wide share\"><div class=\"tools\">";

/// The longest description in a link preview, which is about as much as search engines show.
const PREVIEW_CHARS_MAX: usize = 200;

/// The site's identity and the page's language: enough to render a page without the index.
#[derive(Debug, Clone)]
pub(crate) struct Masthead {
    pub(crate) language: Language,
    site: Arc<Site>,
    /// The page's path and query, or `None` if a link cannot repeat the request.
    here: Option<String>,
    address: Option<PublicAddress>,
}

impl From<Language> for Masthead {
    fn from(language: Language) -> Self {
        Self { language, site: Arc::default(), here: None, address: None }
    }
}

impl From<&PageRequest> for Masthead {
    fn from(request: &PageRequest) -> Self {
        Self {
            language: request.language,
            site: Arc::clone(&request.site),
            here: Some(request.here.clone()),
            address: Some(request.address.clone()),
        }
    }
}

/// The metadata for link previews and search engines.
#[derive(Debug, Clone, Default)]
struct LinkPreview {
    description: Option<String>,
    /// The canonical path of the page, without a language.
    path: Option<String>,
    /// The path and query of a picture of the page's chart or map.
    image: Option<String>,
}

/// The parts of the site that a lone node has nothing to show in.
#[derive(Debug, Clone, Copy, Default)]
struct Sections {
    has_comparisons: bool,
    has_network: bool,
}

/// The context for rendering a page: its language, and the data for the header and the footer.
#[derive(Debug, Clone)]
pub(crate) struct Frame {
    pub(crate) language: Language,
    masthead: Masthead,
    overview: Overview,
    /// A sentence about the records that the node lacks.
    gap_message: Option<Sentence>,
    sources: SourcesStatus,
    preview: LinkPreview,
    listers: Listers,
    sections: Sections,
    /// The settings of SQL, on the pages that can link to it.
    pub(crate) sql: Option<SqlSettings>,
}

impl Frame {
    /// Reads the agency's name and the node's status from the index.
    pub(crate) fn new(index: &Index, masthead: Masthead) -> Result<Self, IndexError> {
        let language = masthead.language;
        let mut overview = index.overview()?;
        // The placeholder is for other nodes. This site is "Open data" until its agency has a name.
        let placeholder = placeholder_name(&index.own());
        overview.agency.retain(|name| name.text != placeholder);
        Ok(Self {
            language,
            masthead,
            overview,
            gap_message: index.gap_message(&index.gaps())?,
            sources: SourcesStatus::default(),
            preview: LinkPreview::default(),
            listers: index.listers()?,
            sections: Sections {
                // Their own page explains why they cannot be listed.
                has_comparisons: !index.specifications().is_ok_and(|all| all.is_empty()),
                has_network: !index.is_alone(),
            },
            sql: None,
        })
    }

    /// Returns whether an agency only lists an entry that it has signed.
    pub(crate) fn is_listed(&self, agency: &AgencyId, entry: &EntityId) -> bool {
        self.listers.iter().any(|(lister, marks)| lister == agency && marks.is_listed(entry))
    }

    /// Returns whether any member lists other organisations' entries.
    pub(crate) fn has_listings(&self) -> bool {
        self.listers.iter().any(|(_, marks)| marks.has_entries())
    }

    /// Returns the words between the publisher of an entry and another agency that has signed it.
    pub(crate) fn via(&self, agency: &AgencyId, entry: &EntityId) -> &'static str {
        let is_listed = self.is_listed(agency, entry);
        self.text(if is_listed { crate::i18n::listings::LISTED_BY } else { general::PASSED_ON_BY })
    }

    /// Adds the status of the sources, for the warnings in the footer.
    pub(crate) fn with_sources(self, sources: SourcesStatus) -> Self {
        Self { sources, ..self }
    }

    /// Returns a copy with a description for link previews, and the page's canonical path.
    pub(crate) fn with_preview(&self, description: &str, path: &str) -> Self {
        let description =
            shorten_trimmed(&dela_catalogue::prose::plain(description), PREVIEW_CHARS_MAX);
        let description = Some(description).filter(|text| !text.is_empty());
        let preview =
            LinkPreview { description, path: Some(path.to_owned()), ..self.preview.clone() };
        Self { preview, ..self.clone() }
    }

    /// Returns a copy with a picture for link previews.
    pub(crate) fn with_image(&self, image: Option<String>) -> Self {
        Self { preview: LinkPreview { image, ..self.preview.clone() }, ..self.clone() }
    }

    /// Returns a path of this site in the language of the page. The language is passed in the URL,
    /// because visitors have no cookies or sessions.
    pub(crate) fn path(&self, path: &str) -> String {
        self.masthead.path(path)
    }

    /// Like [`Self::path`], with query parameters after the language.
    pub(crate) fn url<'a>(
        &self,
        path: &str,
        pairs: impl IntoIterator<Item = (&'a str, &'a str)>,
    ) -> String {
        url::with_query(path, [("lang", self.language.tag())].into_iter().chain(pairs))
    }

    /// Returns a term and its value, for a description list.
    pub(crate) fn fact(&self, term: Words, value: impl ToHtml) -> Html {
        html! { dt { (self.text(term)) } dd { (value) } }
    }

    /// Returns the best translation of a title or else "Untitled", and its `lang` attribute.
    pub(crate) fn title<'a>(&self, titles: &'a [Text]) -> (&'a str, Option<&'a str>) {
        self.language.choose_text(titles).unwrap_or((self.text(general::UNTITLED), None))
    }

    /// Links to a dataset by its title.
    pub(crate) fn dataset_link(&self, id: EntityId, titles: &[Text]) -> Html {
        let (title, lang) = self.title(titles);
        html! { a href=(self.path(&format!("/dataset/{id}"))) { span lang=[lang] { (title) } } }
    }

    /// Formats a count with its noun, which is given in the singular and the plural.
    pub(crate) fn counted(&self, count: u64, [one, many]: [Words; 2]) -> String {
        let noun = self.text(if count == 1 { one } else { many });
        format!("{} {noun}", self.language.number(count))
    }

    /// Returns the absolute URL of a path, if the site's public URL is known.
    pub(crate) fn absolute(&self, path: &str) -> Option<String> {
        self.masthead.address.as_ref().map(|address| address.of(path))
    }

    /// Returns a text in the language of the page.
    pub(crate) const fn text(&self, words: Words) -> &'static str {
        words.text(self.language)
    }

    /// Returns the site's branding and settings.
    pub(crate) fn site(&self) -> &Site {
        &self.masthead.site
    }

    /// Returns the name of the site's agency, if it has set one.
    pub(crate) fn agency(&self) -> Option<&str> {
        let stated = self.language.choose_text(&self.overview.agency).map(|(name, _)| name.trim());
        stated.filter(|name| !name.is_empty()).or(self.site().agency.as_deref())
    }

    pub(crate) fn site_name(&self) -> String {
        self.site().name(self.language, self.agency())
    }

    /// Wraps content in the site layout, and returns the whole HTML document.
    pub(crate) fn in_layout(&self, title: &str, head: &Html, main: &Html) -> Html {
        let language = self.language;
        let footer_warnings = html! {
            @if self.overview.recovering { p.warning { (general::RECOVERING.text(language)) } }
            @if let Some(message) = &self.gap_message { p.warning { (reading::message(self, message)) } }
            (sources::footer(self, self.sources))
        };
        self.masthead.document(&PageParts {
            name: &self.site_name(),
            title,
            head,
            main,
            state: &footer_warnings,
            preview: &self.preview,
            sections: self.sections,
        })
    }
}

/// The parts of a page.
struct PageParts<'a> {
    /// The site's name.
    name: &'a str,
    title: &'a str,
    head: &'a Html,
    main: &'a Html,
    /// The warnings about the node's state, for the footer.
    state: &'a Html,
    preview: &'a LinkPreview,
    sections: Sections,
}

impl Masthead {
    /// Leaves out the link to the other language, for the response to a submitted form.
    pub(crate) fn without_language_link(self) -> Self {
        Self { here: None, ..self }
    }

    fn path(&self, path: &str) -> String {
        let (path, part) = path.split_at(path.find('#').unwrap_or(path.len()));
        format!("{}{part}", url::with_query(path, [("lang", self.language.tag())]))
    }

    fn document(&self, page: &PageParts<'_>) -> Html {
        html! {
            (DOCTYPE)
            html lang=(self.language.tag()) {
                (self.head(page))
                body {
                    a.skip href="#main" { (general::SKIP.text(self.language)) }
                    @if page.main.source().contains(RESULTS) {
                        a.skip href="#results" { (start::SKIP_TO_RESULTS.text(self.language)) }
                    }
                    (self.header(page))
                    main #main tabindex="-1" { (page.main) }
                    (self.footer(page))
                }
            }
        }
    }

    fn head(&self, page: &PageParts<'_>) -> Html {
        let title = if page.title == page.name {
            page.title.to_owned()
        } else {
            format!("{} – {}", page.title, page.name)
        };
        let tagline = general::TAGLINE.text(self.language);
        let description = page.preview.description.as_deref().unwrap_or(tagline);
        let absolute = |path: &str| self.address.as_ref().map(|address| address.of(path));

        // Link previews do not support SVG images.
        let has_raster_logo =
            self.site.logo.as_ref().is_some_and(|logo| logo.media_type != "image/svg+xml");

        html! {
            head {
                meta charset="utf-8";
                meta name="viewport" content="width=device-width, initial-scale=1";
                meta name="color-scheme" content="light dark";
                title { (title) }
                meta name="description" content=(description);
                meta property="og:type" content="website";
                meta property="og:site_name" content=(page.name);
                meta property="og:title" content=(page.title);
                meta property="og:description" content=(description);
                @if let Some(image) = page.preview.image.as_deref().and_then(absolute) {
                    meta property="og:image" content=(image);
                    meta name="twitter:card" content="summary_large_image";
                } @else if has_raster_logo && let Some(image) = absolute(&self.site.logo_path()) {
                    meta property="og:image" content=(image);
                }
                @if let Some(path) = &page.preview.path {
                    @if let Some(address) = absolute(&self.path(path)) {
                        link rel="canonical" href=(address);
                        meta property="og:url" content=(address);
                    }
                    @for tag in [self.language, self.language.other()].map(Language::tag) {
                        @if let Some(address) = absolute(&url::in_language(path, tag)) {
                            link rel="alternate" hreflang=(tag) href=(address);
                        }
                    }
                }
                link rel="stylesheet" href=(assets::style_path(&self.site));
                script src=(crate::assets::script_path()) defer {}
                link rel="icon" href=(assets::icon_path(&self.site)) type="image/svg+xml";
                link rel="alternate" type="application/trig" href="/feed";
                (page.head)
            }
        }
    }

    fn header(&self, page: &PageParts<'_>) -> Html {
        let PageParts { name, main, sections, .. } = *page;
        // The header adapts to the page's markup, so that no page gets a second search field.
        let main = main.source();
        let has_search = !main.contains(SEARCH_FORM);
        let is_for_staff = main.starts_with(STAFF_MENU);
        let language = self.language;

        let (switch_path, switch_label) =
            if is_for_staff { ("/", general::PUBLIC_SITE) } else { ("/share", admin::NAME) };
        html! {
            header.site {
                (rehearsal_notice(&self.site, language))
                div.wide {
                    a.brand href=(self.path("/")) {
                        @match self.site.logo {
                            Some(_) => img.logo src=(self.site.logo_path()) alt="";,
                            None => span.mark aria-hidden="true" {},
                        }
                        span { (name) }
                    }
                    a.staff href=(self.path(switch_path)) { (switch_label.text(language)) }
                    @if let Some(here) = &self.here {
                        @let other = language.other().tag();
                        a.language href=(url::in_language(here, other)) lang=(other) hreflang=(other) {
                            (general::OTHER_LANGUAGE.text(language))
                        }
                    }
                    @if !is_for_staff { div.menu {
                        (self.main_navigation(sections))
                        @if has_search { (search_form(language, "")) }
                    } }
                }
            }
        }
    }

    fn main_navigation(&self, sections: Sections) -> Html {
        let here = self.here.as_deref().unwrap_or_default();
        let first_segment = here.split(['/', '?']).nth(1).unwrap_or_default();
        let menu =
            MENU.iter().filter(|(path, ..)| *path != COMPARISONS || sections.has_comparisons);
        html! {
            nav aria-label=(general::MAIN_NAVIGATION.text(self.language)) {
                @for (path, name, segments) in menu {
                    @let is_current = segments.contains(&first_segment);
                    a href=(self.path(path)) aria-current=[is_current.then_some("true")] {
                        (name.text(self.language))
                    }
                }
            }
        }
    }

    fn footer(&self, page: &PageParts<'_>) -> Html {
        let links = [
            ("/about", about::TITLE),
            ("/accessibility", about::ACCESSIBILITY),
            ("/privacy", about::PRIVACY),
            ("/about#contact", general::CONTACT),
            ("/about#api", about::API),
        ];
        html! {
            footer.site {
                div.wide {
                    (page.state)
                    strong { (page.name) }
                    nav aria-label=(about::TITLE.text(self.language)) {
                        @if page.sections.has_network {
                            a href=(self.path("/report")) { (general::NETWORK.text(self.language)) }
                        }
                        @for (path, name) in links {
                            a href=(self.path(path)) { (name.text(self.language)) }
                        }
                    }
                }
            }
        }
    }
}

/// Returns the notice on every page of a rehearsal.
pub(crate) fn rehearsal_notice(site: &Site, language: Language) -> Html {
    html! { @if site.is_rehearsal() { p.warning.rehearsal { (general::REHEARSAL.text(language)) } } }
}

/// Returns a compact form that searches all datasets, with `query` filled in.
pub(crate) fn search_form(language: Language, query: &str) -> Html {
    html! {
        form.site-search role="search" action="/search" method="get" {
            input type="hidden" name="lang" value=(language.tag());
            input type="search" name="q" value=[Some(query).filter(|query| !query.is_empty())]
                aria-label=(general::SEARCH_LABEL.text(language)) placeholder=(general::SEARCH_LABEL.text(language)) autocomplete="off";
            button { (general::SEARCH_BUTTON.text(language)) }
        }
    }
}

/// Wraps content in the site layout without reading the index.
pub(crate) fn bare(masthead: impl Into<Masthead>, title: &str, main: &Html) -> Html {
    let masthead = masthead.into();
    let empty = html! {};
    masthead.document(&PageParts {
        name: &masthead.site.name(masthead.language, None),
        title,
        head: &empty,
        main,
        state: &empty,
        preview: &LinkPreview::default(),
        sections: Sections::default(),
    })
}

/// Turns an API message into a sentence, with a capital letter and a full stop.
pub(crate) fn sentence(text: &str) -> String {
    let stop = if text.is_empty() || text.ends_with(['.', '?', '!']) { "" } else { "." };
    capitalised(text) + stop
}
