//! `/robots.txt` and the sitemap, for search engines.
//!
//! Invariant: every dataset page is in exactly one part of the sitemap, with the time at which its
//! description or files last changed. Each part stays within the sitemap protocol's limits (50,000
//! URLs, 50 MB).

use core::fmt::Write as _;

use axum::response::Response;
use dela_protocol::time::Timestamp;

use crate::app::App;
use crate::error::{ApiError, ApiResult, HINT_PATHS, Kind};
use crate::public_url::PublicAddress;
use crate::request::{NoParameters, Segment, blocking};
use crate::response::conditional::{ConditionalRequest, Version};
use crate::url::entry_page;

/// The number of URLs in a part: a fifth of the protocol's limit. Each takes a read from the store,
/// and 10,000 take a fraction of a second.
const PART_PAGES: usize = 10_000;

const XML: &str = "application/xml; charset=utf-8";
const NAMESPACE: &str = "http://www.sitemaps.org/schemas/sitemap/0.9";

/// Serves `robots.txt`, which excludes the API and the endless number of search pages.
pub(crate) async fn robots(
    base_url: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    let sitemap = base_url.of("/sitemap.xml");
    // Searches used to be served at `/?…`. The start page is still allowed with a language
    // parameter.
    let text = format!(
        "User-agent: *\nDisallow: /search\nDisallow: /?\nAllow: /?lang=sv$\nAllow: /?lang=en$\n\
         Disallow: /sql\nDisallow: /api/\n\nSitemap: {sitemap}\n"
    );
    let version = Version::of("robots").with(&text);
    version.answer(&request, "text/plain; charset=utf-8", || Ok(text.into_bytes()))
}

/// Serves the sitemap index.
pub(crate) async fn index(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    blocking(move || {
        let version = version_of(&app, &base_url, &request)?;
        version.answer(&request, XML, || {
            let total = page_count(&app)?;
            let parts = usize::try_from(total).unwrap_or(usize::MAX).div_ceil(PART_PAGES).max(1);
            let mut text = opening_xml("sitemapindex");
            for part in 0..parts {
                push_entry(
                    &mut text,
                    "sitemap",
                    &base_url.of(&format!("/sitemap/{part}.xml")),
                    None,
                );
            }
            text.push_str("</sitemapindex>\n");
            Ok(text.into_bytes())
        })
    })
    .await
}

/// Serves one part of the sitemap.
pub(crate) async fn part(
    app: App,
    Segment(name): Segment,
    base_url: PublicAddress,
    request: ConditionalRequest,
    _: NoParameters,
) -> ApiResult<Response> {
    let number = name.strip_suffix(".xml").and_then(|number| number.parse::<usize>().ok());
    let not_found = || ApiError::new(Kind::NotFound, "the sitemap has no such part", HINT_PATHS);
    let number = number.ok_or_else(not_found)?;

    blocking(move || {
        let version = version_of(&app, &base_url, &request)?;
        let skip = number.saturating_mul(PART_PAGES);
        let is_past_end = usize::try_from(page_count(&app)?).is_ok_and(|total| total <= skip);
        // The first part always exists, because it also has the site's own pages.
        if number > 0 && is_past_end {
            return Err(not_found());
        }

        version.answer(&request, XML, || {
            let (_, pages) = app.index.changed_at(skip, PART_PAGES)?;
            let mut text = opening_xml("urlset");
            if number == 0 {
                for path in ["/", "/agencies", "/notes", "/about", "/specifications"] {
                    push_entry(&mut text, "url", &base_url.of(path), None);
                }
                for specification in app.index.specifications()?.iter().take(PART_PAGES) {
                    let url = base_url.of(&format!("/specification/{}", specification.id));
                    push_entry(&mut text, "url", &url, None);
                }
            }
            for (id, kind, changed_at) in pages {
                push_entry(
                    &mut text,
                    "url",
                    &base_url.of(&entry_page(kind, &id)),
                    Some(changed_at),
                );
            }
            text.push_str("</urlset>\n");
            Ok(text.into_bytes())
        })
    })
    .await
}

/// Returns the number of entries that have a page.
fn page_count(app: &App) -> ApiResult<u64> {
    // An empty range fetches only the total.
    let (total, _) = app.index.signed_at(0, 0)?;
    Ok(total)
}

fn version_of(
    app: &App,
    base_url: &PublicAddress,
    request: &ConditionalRequest,
) -> ApiResult<Version> {
    app.index.demand_ready()?;
    Version::of("sitemap").with(base_url.of(&request.path)).with_index_state(&app.index)
}

fn opening_xml(element: &str) -> String {
    format!("<?xml version=\"1.0\" encoding=\"UTF-8\"?>\n<{element} xmlns=\"{NAMESPACE}\">\n")
}

fn push_entry(text: &mut String, element: &str, address: &str, at: Option<Timestamp>) {
    let address = address.replace('&', "&amp;").replace('<', "&lt;");
    let at = at.map_or_default(|at| format!("<lastmod>{at}</lastmod>"));
    writeln!(text, "<{element}><loc>{address}</loc>{at}</{element}>")
        .expect("writing to a string cannot fail");
}
