//! The whole index as paged DCAT (Hydra), for harvesters.
//!
//! ckanext-dcat, udata and piveau must all be able to find the next page. Each page therefore
//! describes its position in both Hydra vocabularies, in one node whose IRI is the page's own URL,
//! and no request is redirected.
//!
//! Invariants:
//! - A harvester that follows `next` sees each entry that exists throughout the harvest exactly
//!   once, because a page starts after an id rather than at an offset.
//! - A page has all that the node holds or is an error, because harvesters delete the entries they
//!   do not see. A new or restored node therefore refuses until it has caught up. Records that may
//!   stay missing for long are named in a comment on the catalogue.

use axum::response::Response;
use dela_catalogue::export::{Document, Profile};
use dela_catalogue::rdf::Format;
use dela_catalogue::rdf::namespace::HYDRA;
use dela_core::query::{ListRequest, Listing, SearchRequest};
use dela_protocol::agency::profile_iri;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::term;
use dela_protocol::description::Object;
use dela_protocol::id::EntityId;
use dela_search::Term;

use crate::app::App;
use crate::error::ApiResult;
use crate::middleware::gaps;
use crate::public_url::PublicAddress;
use crate::rdf;
use crate::rdf::distributions::add_files;
use crate::request::lists::{FilterParameters, filters};
use crate::request::openapi::ProfileParameter;
use crate::request::{Parameters, blocking_large, moment};
use crate::response::conditional::{ConditionalRequest, Version};
use crate::response::openapi::{NotModified, RdfCatalogue};
use crate::url::page_query;

/// The default number of entries on a page, as in CKAN.
const LIMIT: usize = 100;

/// The maximum number of entries on a page: half a megabyte of typical descriptions.
const LIMIT_MAX: usize = 500;

const RDFS_COMMENT: &str = "http://www.w3.org/2000/01/rdf-schema#comment";

/// The file extensions that select a format in the path.
pub(crate) const EXTENSIONS: [&str; 9] =
    ["rdf", "xml", "ttl", "n3", "jsonld", "json", "nt", "nq", "trig"];

/// The predicates of the paging links, in the current Hydra vocabulary and in the older one.
const PAGING_PREDICATES: [[&str; 2]; 4] = [
    ["http://www.w3.org/ns/hydra/core#first", "http://www.w3.org/ns/hydra/core#firstPage"],
    ["http://www.w3.org/ns/hydra/core#previous", "http://www.w3.org/ns/hydra/core#previousPage"],
    ["http://www.w3.org/ns/hydra/core#next", "http://www.w3.org/ns/hydra/core#nextPage"],
    ["http://www.w3.org/ns/hydra/core#last", "http://www.w3.org/ns/hydra/core#lastPage"],
];

/// Export the whole index as paged DCAT
///
/// This endpoint is for harvesters. Each page links to the next with `hydra:next` and
/// `hydra:nextPage`. A client that follows the links sees each entry that exists throughout the
/// harvest exactly once. The default format is RDF/XML. Select another with `Accept` or an
/// extension: `/catalog.rdf`, `.xml`, `.ttl`, `.jsonld`, `.nt`, `.nq` or `.trig`.
#[utoipa::path(
    get,
    path = "/catalog",
    operation_id = "pages",
    tag = "rdf",
    params(
        FilterParameters,
        ("modified_since" = Option<String>, Query,
            description = "Only entries that changed on this node at or after this date or time \
            (UTC unless it has an offset)"),
        ProfileParameter,
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 500,
            description = "The number of entries per page (default: 100)"),
        ("page" = Option<u64>, Query, minimum = 1, description = "The page number"),
        ("after" = Option<String>, Query,
            description = "The cursor from the link to this page. If it is set, `page` is only a \
            label"),
    ),
    responses(RdfCatalogue, NotModified)
)]
pub(crate) async fn pages(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let format = match request.path.rsplit_once('.') {
        Some((_, extension)) => rdf::format_named(extension)?,
        None => rdf::negotiate(&request.headers, Some(Format::RdfXml))?.unwrap_or(Format::RdfXml),
    };
    let page = Page::read(&mut parameters)?;
    parameters.finish()?;

    blocking_large(move || {
        app.index.demand_ready()?;
        let selected_agencies =
            gaps::parse_agency_ids(page.request.search.filters.of(Term::Agency));
        let gaps = app.index.gaps_among(&selected_agencies);
        // A harvester would take the datasets of catalogues that have not arrived for deleted.
        app.index.demand_first_sync(&gaps)?;
        let warning = app.index.gap_message(&gaps)?.map(|message| message.english);

        let mut version = Version::of("harvest")
            .with(base_url.of(&request.path))
            .with(&request.query)
            .with(format.name())
            .with_index_state(&app.index)?;
        if let Some(warning) = &warning {
            // The warning can change without a change to the index, so only the entity tag is sent.
            version = version.with(warning).modified_at(None);
        }

        version.answer(&request, rdf::media_type(format), || {
            let mut listing = app.index.list(&page.request)?;
            for entry in &mut listing.entries {
                add_files(&app.index, &base_url, &entry.agency, &mut entry.description)?;
            }
            let mut document = page.document(&app, &base_url, &request, &listing)?;
            if let Some(warning) = warning {
                let comment = Object::in_language(warning, "en");
                document.say(&base_url.of("/catalog"), RDFS_COMMENT, comment);
            }
            // Some clients merge pages, so each page needs its own labels for blank nodes.
            Ok(document.with_blanks_of(&request.query).write(format))
        })
    })
    .await
}

/// The requested page.
#[derive(Debug)]
struct Page {
    request: ListRequest,
    number: u64,
    profile: Profile,
}

impl Page {
    fn read(parameters: &mut Parameters) -> ApiResult<Self> {
        let filters = filters(parameters)?;
        let search = SearchRequest { limit: parameters.limit(LIMIT, LIMIT_MAX)?, ..filters };
        let since = parameters.one("modified_since")?;
        let since = since.map(|text| moment("modified_since", &text)).transpose()?;
        let number: Option<core::num::NonZeroU64> =
            parameters.parsed("page", "a page number, starting at 1")?;
        let number = number.map_or(1, core::num::NonZeroU64::get);
        let after: Option<EntityId> =
            parameters.parsed("after", "the cursor from the link to this page")?;
        let profile = rdf::profile(parameters)?;

        let pages_before = usize::try_from(number - 1).unwrap_or(usize::MAX);
        // A cursor takes precedence over the page number.
        let skip = if after.is_some() { 0 } else { pages_before.saturating_mul(search.limit) };
        Ok(Self { request: ListRequest { search, since, after, skip }, number, profile })
    }

    /// Builds the page's RDF document.
    fn document<'a>(
        &self,
        app: &App,
        base_url: &PublicAddress,
        request: &ConditionalRequest,
        listing: &'a Listing,
    ) -> ApiResult<Document<'a>> {
        let entries = &listing.entries;
        let all = Document::of(entries.iter().map(|entry| &entry.description));
        let mut document = all.in_profile(self.profile);
        if self.profile == Profile::DcatAp {
            let entries = entries.iter().map(|entry| entry.description.iri());
            document = document.identified_by_iri(entries);
        }

        let catalogue_iri = base_url.of("/catalog");
        describe_catalogue(&mut document, app, base_url, &catalogue_iri)?;
        for entry in entries {
            let predicate = match entry.kind {
                DatasetKind::Dataset | DatasetKind::DatasetSeries => term::DCAT_DATASET,
                DatasetKind::DataService => term::DCAT_SERVICE,
                DatasetKind::Catalogue => term::DCAT_CATALOG,
                // Notes are listed only if the filters select them.
                DatasetKind::Note => term::DCTERMS_HAS_PART,
            };
            let iri = entry.description.iri().to_owned();
            document.say(&catalogue_iri, predicate, Object::Iri(iri));
        }

        self.add_paging(&mut document, base_url, request, listing);
        Ok(document)
    }

    /// Adds the page's size and its links to the other pages.
    fn add_paging(
        &self,
        document: &mut Document<'_>,
        base_url: &PublicAddress,
        request: &ConditionalRequest,
        listing: &Listing,
    ) {
        let separator = if request.query.is_empty() { "" } else { "?" };
        let page_iri = base_url.of(&format!("{}{separator}{}", request.path, request.query));
        for class in ["PagedCollection", "PartialCollectionView"] {
            document.say(&page_iri, term::RDF_TYPE, Object::Iri(format!("{HYDRA}{class}")));
        }

        let limit = u64::try_from(self.request.search.limit).unwrap_or(u64::MAX);
        let integer =
            |number: u64| Object::typed(number.to_string(), format!("{}integer", term::XSD));
        document.say(
            &page_iri,
            "http://www.w3.org/ns/hydra/core#totalItems",
            integer(listing.total),
        );
        document.say(&page_iri, "http://www.w3.org/ns/hydra/core#itemsPerPage", integer(limit));

        let page_url = |number: u64, after: Option<EntityId>| {
            base_url.of(&format!("{}{}", request.path, page_query(&request.query, number, after)))
        };
        let first = Some(page_url(1, None));
        let previous = (self.number > 1).then(|| page_url(self.number - 1, None));
        let next = listing.next.map(|cursor| page_url(self.number.saturating_add(1), Some(cursor)));
        let last = Some(page_url(listing.total.div_ceil(limit).max(1), None));

        for (predicates, url) in PAGING_PREDICATES.iter().zip([first, previous, next, last]) {
            let Some(url) = url else { continue };
            for predicate in predicates {
                document.say(&page_iri, predicate, Object::Iri(url.clone()));
            }
        }
    }
}

/// Describes the catalogue that contains the whole index. It has no licence, because each agency
/// states its own.
fn describe_catalogue(
    document: &mut Document<'_>,
    app: &App,
    base_url: &PublicAddress,
    catalogue_iri: &str,
) -> ApiResult<()> {
    let own = app.index.own();
    let profile = app.index.profile(&own)?;
    let publisher = profile_iri(&own);
    let iri = |iri: &str| Object::Iri(iri.to_owned());

    document.say(catalogue_iri, term::RDF_TYPE, iri(term::DCAT_CLASS_CATALOG));
    document.say(catalogue_iri, term::DCTERMS_PUBLISHER, iri(&publisher));
    document.say(catalogue_iri, term::FOAF_HOMEPAGE, Object::Iri(base_url.of("/")));
    for (language, title, text) in [
        ("sv", "Alla kataloger i Dela", "Det som alla myndigheter i nätverket erbjuder."),
        ("en", "All catalogues in Dela", "The data published by all agencies in the federation."),
    ] {
        document.say(catalogue_iri, term::DCTERMS_TITLE, Object::in_language(title, language));
        document.say(catalogue_iri, term::DCTERMS_DESCRIPTION, Object::in_language(text, language));
    }

    document.say(&publisher, term::RDF_TYPE, iri(term::FOAF_AGENT));
    document.say(&publisher, term::FOAF_NAME, Object::plain(profile.name));
    Ok(())
}

/// Parses an arbitrary query, and checks that its link to another page is valid. See the `fuzz`
/// module.
#[cfg(feature = "fuzz")]
pub(crate) fn fuzz(query: &str) {
    let Ok(mut parameters) = Parameters::read(query) else { return };
    if Page::read(&mut parameters).is_ok() {
        let other = page_query(query, 2, Some(EntityId::from_bytes([1; 16])));
        let other = other.trim_start_matches('?');
        // The link adds two parameters, which may exceed the limit.
        let Ok(mut parameters) = Parameters::read(other) else { return };
        let page = Page::read(&mut parameters).expect("the link to another page is valid");
        assert_eq!((page.number, page.request.skip), (2, 0));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_link_to_another_page_keeps_the_other_parameters() {
        let after = EntityId::from_bytes([0xab; 16]);
        let id = after.to_string();
        assert_eq!(page_query("", 1, None), "");
        assert_eq!(
            page_query("page=2&q=luft+%26+vatten&after=00", 3, Some(after)),
            format!("?q=luft+%26+vatten&page=3&after={id}")
        );
    }
}
