//! Atom feeds of the latest changes: for a search, an agency, a tag or the whole index.
//!
//! The feeds are served at CKAN's URLs (`/feeds/dataset.atom`, `/feeds/tag/luft.atom`).
//! `/feeds/search.atom` accepts the search page's parameters, so any search can be subscribed to.
//!
//! Invariants:
//! - A feed's id depends only on its topic and this node's agency, and an entry's id only on its
//!   dataset. Neither depends on the request URL.
//! - A feed that the client already has is not sent again.

use core::time::Duration;
use dela_core::query::Agency;
use std::borrow::Cow;
use std::sync::Arc;

use axum::Router;
use axum::response::Response;
use axum::routing::get;
use dela_catalogue::calendar::Day;
use dela_catalogue::language::{Language, Words, words};
use dela_catalogue::prose::plain;
use dela_catalogue::shared_files::{FileChange, last_change};
use dela_catalogue::vocabulary::{self, ckan};
use dela_core::ops::webhook::Notice;
use dela_core::query::{Entry, Index, SearchRequest};
use dela_os::clock::now;
use dela_protocol::dcat::Text;
use dela_protocol::time::Timestamp;
use dela_search::{Condition, Filter, Key, Order, Term};

use crate::app::App;
use crate::ckan_query::failure::Failure;
use crate::ckan_query::fields::{Fields, packages, select};
use crate::error::{ApiError, ApiResult, Kind};
use crate::public_url::PublicAddress;
use crate::request::lists::search_request;
use crate::request::{Parameters, Segment, blocking, shown};
use crate::response::conditional::{ConditionalRequest, Version};
use crate::url::{entry_page, followable, with_query};

mod document;
mod editions;

use document::{ATOM, Feed, Item, Link};

/// The number of entries on a page: a day's changes of most agencies.
const ENTRIES: usize = 50;

/// An edition that is this much older than the description still belongs to the same change,
/// because a file is parsed before it is signed together with the description.
const SAME_CHANGE_WITHIN: Duration = Duration::from_secs(5 * 60);

const NEW_EDITION: Words = words("Ny utgåva av", "New edition of");
const NEW_FILE: Words = words("Ny fil:", "New file:");

/// Returns the routes.
pub(crate) fn routes() -> Router<App> {
    Router::new()
        .route("/feeds/dataset.atom", get(everything))
        .route("/feeds/custom.atom", get(custom))
        .route("/feeds/search.atom", get(search))
        .route("/feeds/council.atom", get(council))
        .route("/feeds/editions/{name}", get(editions::feed))
        .route("/feeds/tag/{name}", get(tag))
        .route("/feeds/organization/{name}", get(organization))
        .route("/feeds/group/{name}", get(group))
}

/// The subject of a feed.
struct Topic {
    title: String,
    condition: Condition,
    /// A key that is unique among this node's feeds.
    key: String,
    /// The path and query of the corresponding web page.
    page: String,
}

async fn everything(request: FeedRequest) -> FeedResponse {
    serve_feed(request, |_, _| {
        let page = with_query("/search", [("sort", "modified")]);
        Ok(Topic { title: String::new(), condition: packages(), key: "dataset".to_owned(), page })
    })
    .await
}

async fn custom(request: FeedRequest) -> FeedResponse {
    serve_feed(request, |index, query| {
        let mut q = String::new();
        let mut filters = Vec::new();
        for (name, value) in form_urlencoded::parse(query.as_bytes()) {
            match &*name {
                // The sort order of a feed is fixed, and the other two are read elsewhere.
                "page" | "sort" | "lang" => {}
                "q" => q = value.into_owned(),
                "fq" => filters.push(value.into_owned()),
                _ if name.starts_with('_') || value.is_empty() => {}
                // Any other parameter is a filter on the field of its name.
                _ => {
                    let value = value.replace('\\', "\\\\").replace('"', "\\\"");
                    filters.push(format!("{name}:\"{value}\""));
                }
            }
        }

        let condition = Fields::new(index, now()).condition(&q, &filters)?;
        let key = serde_json::json!(["custom", q, filters]).to_string();
        let title = if q.is_empty() { filters.join(" ") } else { q.clone() };
        Ok(Topic { title, condition, key, page: with_query("/search", [("q", q.as_str())]) })
    })
    .await
}

async fn search(request: FeedRequest) -> FeedResponse {
    serve_feed(request, |index, query| {
        let mut parameters = Parameters::read(query)?;
        let request = search_request(&mut parameters)?;
        // These two are read elsewhere.
        drop((parameters.many("page"), parameters.many("lang")));
        parameters.finish()?;

        let pairs = search_parameters(&request);
        let key = serde_json::json!(["search", pairs]).to_string();
        let page = with_query("/search", pairs);
        let condition = index.condition(&request)?;
        Ok(Topic { title: search_title(index, &request)?, condition, key, page })
    })
    .await
}

async fn tag(Segment(name): Segment, request: FeedRequest) -> FeedResponse {
    let name = without_extension(&name)?.to_owned();
    serve_feed(request, move |_, _| {
        let tag = ckan::tag(&name).unwrap_or_default();
        let condition = Condition::All(vec![packages(), Condition::Is(Term::Tag, tag)]);
        let page = with_query("/search", [("q", name.as_str())]);
        Ok(Topic { key: format!("tag {name}"), title: name, condition, page })
    })
    .await
}

async fn organization(Segment(name): Segment, request: FeedRequest) -> FeedResponse {
    let name = without_extension(&name)?.to_owned();
    serve_feed(request, move |index, _| {
        let agency = index.agency_entry(&name)?;
        let id = agency.id;
        let page = if agency.is_listed() {
            with_query("/search", [("publisher", agency.profile.name.as_str())])
        } else {
            format!("/agency/{id}")
        };

        Ok(Topic {
            condition: Condition::All(vec![packages(), agency.condition()]),
            title: agency.profile.name,
            key: format!("organization {id}"),
            page,
        })
    })
    .await
}

async fn group(Segment(name): Segment, request: FeedRequest) -> FeedResponse {
    let name = without_extension(&name)?.to_owned();
    serve_feed(request, move |_, _| {
        let theme = vocabulary::theme(&name).ok_or_else(|| no_such_feed(&name))?;
        let topic_condition = Condition::Is(Term::Theme, theme.code.to_owned());
        Ok(Topic {
            title: theme.swedish.to_owned(),
            condition: Condition::All(vec![packages(), topic_condition]),
            key: format!("group {}", theme.code),
            page: with_query("/search", [("theme", theme.code)]),
        })
    })
    .await
}

/// Serves the feed of the votes and applications that await the council.
async fn council(app: App, address: PublicAddress, request: ConditionalRequest) -> FeedResponse {
    blocking(move || {
        let language = requested_language(&request.query);
        let notices = app.reporter().waiting_for_council(language);
        let own_name = app.index.profile(&app.index.own())?.name;

        // Decided matters disappear from the feed, so there is no time for `Last-Modified`.
        let mut version = Version::of("council").with(address.of(&request.path)).with(&own_name);
        for notice in &notices {
            version = version.with(&notice.id).with(&notice.title).with(&notice.text);
        }

        version.answer(&request, ATOM, || {
            let page_url =
                address.of(&with_query("/federation/council", [("lang", language.tag())]));
            let self_url = address.of(&with_query(&request.path, [("lang", language.tag())]));
            let entries =
                notices.iter().map(|notice| notice_entry(notice, &own_name, &page_url, language));
            let feed = Feed {
                id: feed_id(&app, "council"),
                title: format!("{} – Dela", COUNCIL.text(language)),
                author: own_name.clone(),
                updated: notices.iter().map(|notice| notice.since).max().unwrap_or_default(),
                links: vec![
                    Link::new("self", "application/atom+xml", self_url),
                    Link::new("alternate", "text/html", page_url.clone()),
                ],
                entries: entries.collect(),
            };
            feed.write().map_err(|error| ApiError::internal(&error))
        })
    })
    .await
}

fn notice_entry(notice: &Notice, author: &str, page_url: &str, language: Language) -> Item {
    let uuid = ckan::uuid(blake3::hash(notice.id.as_bytes()).as_bytes());
    Item {
        id: format!("urn:uuid:{uuid}"),
        title: notice.title.clone(),
        language: Some(language.tag().to_owned()),
        author: author.to_owned(),
        author_uri: None,
        published: None,
        updated: notice.since,
        summary: notice.text.clone(),
        categories: vec![notice.kind.to_owned()],
        links: vec![Link::new("alternate", "text/html", page_url.to_owned())],
    }
}

const COUNCIL: Words = words("Väntar på nätverkets råd", "Waiting for the federation's council");

/// The extractors that every feed needs.
type FeedRequest = (App, PublicAddress, ConditionalRequest);

type FeedResponse = ApiResult<Response>;

/// Returns the language of the `lang` parameter, which is Swedish by default.
fn requested_language(query: &str) -> Language {
    let is_english =
        form_urlencoded::parse(query.as_bytes()).any(|(name, to)| name == "lang" && to == "en");
    if is_english { Language::English } else { Language::Swedish }
}

/// The latest change to a dataset.
struct Update {
    entry: Entry,
    /// The organisation that the entry belongs to.
    owner: Arc<Agency>,
    /// The file that was added or replaced, unless only the description changed.
    file: Option<FileChange>,
}

impl Update {
    fn new(index: &Index, entry: Entry) -> ApiResult<Self> {
        let files = index.public_files(&entry.agency.id, &entry.id)?;
        let file = last_change(&entry.resource, &files).filter(|change| {
            let margin = if change.is_new_edition { SAME_CHANGE_WITHIN } else { Duration::ZERO };
            change.at.after(margin) > entry.signed_at
        });
        Ok(Self { owner: index.owner_of(&entry)?, entry, file })
    }

    fn changed_at(&self) -> Timestamp {
        let signed_at = self.entry.signed_at;
        self.file.as_ref().map_or(signed_at, |change| change.at.max(signed_at))
    }

    /// Adds everything that the feed's entry depends on.
    fn add_to_version(&self, version: Version) -> Version {
        let version =
            version.with(self.entry.record.as_bytes()).with(&self.entry.agency.profile.name);
        let Some(FileChange { name, at, is_new_edition, .. }) = &self.file else { return version };
        version.with(name).with(at.as_millis().to_be_bytes()).with([u8::from(*is_new_edition)])
    }

    /// Returns the dataset's description, after a sentence that names the changed file.
    fn summary(&self, language: Language) -> String {
        let notice = self.file.as_ref().map(|change| {
            let lead = if change.is_new_edition { NEW_EDITION } else { NEW_FILE };
            format!("{} {} ({}).", lead.text(language), change.name, Day::of(change.at))
        });
        let description = Text::in_languages(&self.entry.resource.description, ckan::LANGUAGES);
        notice.into_iter().chain(description.map(plain)).collect::<Vec<_>>().join(" ")
    }
}

/// Responds with a page of a feed. `topic` derives the feed's subject from the query string.
async fn serve_feed(
    (app, address, request): FeedRequest,
    topic: impl FnOnce(&Index, &str) -> ApiResult<Topic> + Send + 'static,
) -> FeedResponse {
    blocking(move || {
        let page = page_number(&request.query)?;
        let topic = topic(&app.index, &request.query)?;
        let offset = (page - 1).saturating_mul(ENTRIES);
        let mut selection = select(topic.condition.clone(), offset, ENTRIES);
        selection.order = vec![Order { key: Key::Signed, descending: true }];

        // The time of the newest entry would stay the same, or go back, when one is withdrawn.
        let state = app.index.now()?;
        let found = app.index.entries(&selection)?;
        let updates = found.entries.into_iter().map(|entry| Update::new(&app.index, entry));
        let updates = updates.collect::<Result<Vec<_>, _>>()?;

        let mut version = Version::of("atom")
            .with(address.of(&request.path))
            .with(&request.query)
            .with(found.total.to_be_bytes())
            .modified_at(state.searchable_since());
        for update in &updates {
            version = update.add_to_version(version);
        }
        let own_name = app.index.profile(&app.index.own())?.name;
        version = version.with(&own_name);

        let feed_page = FeedPage { app: &app, address: &address, request: &request, page };
        version
            .answer(&request, ATOM, || feed_page.to_xml(&topic, &own_name, found.total, &updates))
    })
    .await
}

/// The request for one page of a feed.
struct FeedPage<'a> {
    app: &'a App,
    address: &'a PublicAddress,
    request: &'a ConditionalRequest,
    page: usize,
}

impl FeedPage<'_> {
    fn to_xml(
        &self,
        topic: &Topic,
        own_name: &str,
        total: u64,
        updates: &[Update],
    ) -> ApiResult<Vec<u8>> {
        let mut links = vec![
            Link::new("self", "application/atom+xml", self.page_url(self.page)),
            Link::new("alternate", "text/html", self.address.of(&topic.page)),
        ];
        links.extend(self.paging_links(total));
        let title = if topic.title.is_empty() {
            format!("Dela – {own_name}")
        } else {
            format!("{} – Dela", topic.title)
        };
        let feed = Feed {
            id: feed_id(self.app, &topic.key),
            title,
            author: own_name.to_owned(),
            // An empty feed has never changed.
            updated: updates.iter().map(Update::changed_at).max().unwrap_or_default(),
            links,
            entries: updates.iter().map(|update| self.feed_entry(update)).collect(),
        };
        feed.write().map_err(|error| ApiError::internal(&error))
    }

    /// Returns the URL of another page of the same feed.
    fn page_url(&self, page: usize) -> String {
        let other_parameters = form_urlencoded::parse(self.request.query.as_bytes());
        let other_parameters: Vec<_> =
            other_parameters.filter(|(name, _)| name != "page").collect();
        let number = page.to_string();
        let pairs = other_parameters.iter().map(|(name, value)| (&**name, &**value));
        let pairs = pairs.chain((page > 1).then_some(("page", number.as_str())));
        self.address.of(&with_query(&self.request.path, pairs))
    }

    fn paging_links(&self, total: u64) -> Vec<Link> {
        let last = usize::try_from(total).unwrap_or(usize::MAX).div_ceil(ENTRIES).max(1);
        let mut pages = vec![("first", 1), ("last", last)];
        if self.page > 1 {
            pages.push(("previous", (self.page - 1).min(last)));
        }
        if self.page < last {
            pages.push(("next", self.page + 1));
        }
        let link = |(rel, page)| Link::new(rel, "application/atom+xml", self.page_url(page));
        pages.into_iter().map(link).collect()
    }

    fn feed_entry(&self, update: &Update) -> Item {
        let entry = &update.entry;
        let resource = &entry.resource;
        let title = resource.title_in(ckan::LANGUAGES).unwrap_or(&resource.iri);
        let title_text = resource.title.iter().find(|text| text.text == title);

        let page = self.address.of(&entry_page(entry.kind, &entry.id));
        let turtle = self.address.of(&format!("/dataset/{}.ttl", entry.id));
        let json = self.address.of(&format!("/api/v1/datasets/{}", entry.id));
        let landing_page = resource.landing_page.iter().find_map(|page| followable(page));
        let mut links = vec![
            Link::new("alternate", "text/html", page),
            Link::new("alternate", "text/turtle", turtle),
            Link::new("alternate", "application/json", json),
        ];
        if let Some(url) = landing_page {
            links.push(Link::new("related", "text/html", url.into_owned()));
        }

        let issued = resource.issued.as_deref().and_then(vocabulary::moment);
        let owner = &update.owner.profile;
        let homepage = owner.homepage.as_deref();
        Item {
            id: format!("urn:uuid:{}", ckan::uuid(entry.id.as_bytes())),
            title: title.to_owned(),
            language: title_text.and_then(|text| text.language.clone()),
            author: owner.name.clone(),
            author_uri: homepage.and_then(followable).map(Cow::into_owned),
            published: issued.filter(|issued| *issued <= entry.signed_at),
            updated: update.changed_at(),
            summary: update.summary(requested_language(&self.request.query)),
            categories: ckan::tags_of(resource).into_iter().collect(),
            links,
        }
    }
}

/// Returns the permanent id of one of this agency's feeds.
fn feed_id(app: &App, key: &str) -> String {
    let mut hasher = blake3::Hasher::new();
    hasher.update(app.index.own().as_bytes());
    hasher.update(key.as_bytes());
    format!("urn:uuid:{}", ckan::uuid(hasher.finalize().as_bytes()))
}

/// Returns the parameters that identify a search, without its sort order and page.
fn search_parameters(request: &SearchRequest) -> Vec<(&'static str, &str)> {
    let words = Some(("q", request.words.as_str())).filter(|(_, words)| !words.is_empty());
    let filters = request.filters.selected().map(|(filter, value)| (filter.name(), value));
    words.into_iter().chain(filters).collect()
}

/// Returns the title of a search: its words, then the agencies, then the other filters.
fn search_title(index: &Index, request: &SearchRequest) -> ApiResult<String> {
    let agency_name =
        |id: &str| -> ApiResult<String> { Ok(index.profile(&index.agency_named(id)?)?.name) };

    let mut parts = Vec::new();
    if !request.words.is_empty() {
        parts.push(request.words.clone());
    }
    for (filter, value) in request.filters.selected() {
        let label = match filter {
            Filter::Term(Term::Agency) => match value.strip_prefix(dela_search::LISTED_BY) {
                Some(lister) => format!("listade av {}", agency_name(lister)?),
                None => agency_name(value)?,
            },
            other => other.label(value, Language::Swedish),
        };
        parts.push(label);
    }
    Ok(parts.join(", "))
}

/// Returns the requested page number, starting at 1.
fn page_number(query: &str) -> ApiResult<usize> {
    let page = form_urlencoded::parse(query.as_bytes()).find(|(name, _)| name == "page");
    let Some((_, page)) = page.filter(|(_, value)| !value.is_empty()) else { return Ok(1) };
    page.parse().ok().filter(|page| *page > 0).ok_or_else(|| {
        let detail = format!("invalid value in page={}", shown(&page));
        ApiError::bad_request(detail, "expected a page number, starting at 1")
    })
}

fn without_extension(name: &str) -> ApiResult<&str> {
    name.strip_suffix(".atom").filter(|name| !name.is_empty()).ok_or_else(|| no_such_feed(name))
}

fn no_such_feed(name: &str) -> ApiError {
    ApiError::new(
        Kind::NotFound,
        format!("there is no feed {}", shown(name)),
        "feeds are at /feeds/dataset.atom, /feeds/search.atom?q=, /feeds/tag/TAG.atom, \
         /feeds/editions/ID.atom, /feeds/organization/NAME.atom and /feeds/group/THEME.atom",
    )
}

impl From<Failure> for ApiError {
    fn from(failure: Failure) -> Self {
        let hint = "docs/reference/ckan.md describes the query language; /feeds/search.atom \
            accepts plain search terms";
        match failure {
            Failure::Server(status, detail) => {
                let kind = if status == 503 { Kind::Unavailable } else { Kind::Internal };
                Self::new(kind, detail, "retry in a few seconds")
            }
            Failure::BadRequest(detail)
            | Failure::Denied(detail)
            | Failure::Query(detail)
            | Failure::Validation(_, detail) => Self::new(Kind::BadRequest, detail, hint),
            Failure::NotFound(detail) => Self::new(Kind::NotFound, detail, hint),
        }
    }
}
