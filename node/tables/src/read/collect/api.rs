//! Recognises paged APIs, and builds the URLs of their pages.
//!
//! Invariant: a URL keeps its filters, and loses the parameters that select a page.

use serde::{Deserialize, Serialize};
use url::Url;

/// The rows that are requested at a time. Servers with a lower limit return fewer.
pub(super) const PAGE_ROWS: u64 = 1_000;

/// A protocol that returns a table in pages.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Api {
    /// EntryScape RowStore.
    RowStore,
    /// CKAN's `datastore_search`.
    DataStore,
    /// OGC API Features.
    Features,
    /// A layer of a Web Feature Service.
    Wfs,
    /// A layer of ArcGIS.
    ArcGis,
    /// OData 4.
    OData,
    /// JSON or CSV whose headers or body lead to the next page.
    Linked,
}

pub(super) fn parameter(url: &Url, name: &str) -> Option<String> {
    url.query_pairs().find(|(key, _)| key.eq_ignore_ascii_case(name)).map(|(_, it)| it.into_owned())
}

/// Replaces parameters. An empty value removes one.
pub(super) fn with(url: &Url, pairs: &[(&str, &str)]) -> Url {
    let is_kept = |pair: &&str| {
        let (key, _) = url::form_urlencoded::parse(pair.as_bytes()).next().unwrap_or_default();
        !key.is_empty() && pairs.iter().all(|(name, _)| !key.eq_ignore_ascii_case(name))
    };
    let kept = url.query().unwrap_or_default().split('&').filter(is_kept).map(str::to_owned);
    let added = pairs.iter().filter(|(_, value)| !value.is_empty()).map(|(name, value)| {
        format!(
            "{name}={}",
            url::form_urlencoded::byte_serialize(value.as_bytes()).collect::<String>()
        )
    });
    let query = kept.chain(added).collect::<Vec<_>>().join("&");
    let mut url = url.clone();
    url.set_query(Some(&*query).filter(|query| !query.is_empty()));
    url
}

/// Replaces the end of a path, if it is one of `ends`, or else extends the path.
pub(super) fn with_end(url: &Url, ends: &[&str], end: &str) -> Url {
    let path = url.path().trim_end_matches('/');
    let mut changed = url.clone();
    changed.set_path(
        &[ends.iter().find_map(|suffix| path.strip_suffix(suffix)).unwrap_or(path), end].concat(),
    );
    changed
}

/// Lowers `_limit` if RowStore has ignored it. The server does not state its maximum, and returns
/// its default number of rows for any limit above that.
pub(super) fn lower_ignored_limit(url: &Url, used: Option<u64>) -> Option<Url> {
    const DEFAULT_ROWS: u64 = 100;
    let requested: u64 = parameter(url, "_limit")?.parse().ok()?;
    let lower = [500, 250, 200].into_iter().find(|rows| *rows < requested)?;
    (used == Some(DEFAULT_ROWS)).then(|| with(url, &[("_limit", &lower.to_string())]))
}

impl Api {
    /// Returns the protocol, if a URL names one table of a paged API.
    pub fn of_url(url: &str) -> Option<Self> {
        let url = Url::parse(url).ok()?;
        let path = url.path().to_lowercase();
        let path: Vec<&str> = path.trim_end_matches('/').split('/').collect();
        let has = |name| parameter(&url, name).is_some();
        let is = |name, value| {
            parameter(&url, name).is_some_and(|given| given.eq_ignore_ascii_case(value))
        };

        Some(match path.as_slice() {
            [.., "rowstore", "dataset", _]
            | [.., "rowstore", "dataset", _, "json" | "html" | "info"] => Self::RowStore,
            [.., "datastore_search"] => Self::DataStore,
            [.., "collections", _, "items" | "items.json" | "items.geojson"] => Self::Features,
            [.., "featureserver" | "mapserver", layer]
            | [.., "featureserver" | "mapserver", layer, "query"]
                if layer.parse::<u32>().is_ok() && !has("outStatistics") =>
            {
                Self::ArcGis
            }
            _ if (has("typeNames") || has("typeName"))
                && (is("request", "GetFeature") || is("service", "WFS") && !has("request")) =>
            {
                Self::Wfs
            }
            _ => return None,
        })
    }

    /// Returns the protocol that the two ends of a JSON response reveal. Nothing is parsed.
    pub fn of_response(url: &str, ends: &str) -> Option<Self> {
        let has = |name: &str| ends.contains(&format!("\"{name}\""));
        if !ends.trim_start_matches(['\u{feff}', ' ', '\r', '\n']).starts_with('{') {
            None
        } else if has("value")
            && ["@odata.context", "@odata.nextLink", "@nextLink"].into_iter().any(has)
        {
            Some(Self::OData)
        } else if ["results", "resultCount", "offset"].into_iter().all(has)
            && url.contains("/dataset/")
        {
            Some(Self::RowStore)
        } else {
            (url.contains("/collections/") && has("items") && has("rel") && has("extent"))
                .then_some(Self::Features)
        }
    }

    /// Returns the URL of the first page, without its offset.
    pub(super) fn start(self, url: &Url, page_rows: u64) -> Url {
        let rows = &*page_rows.to_string();
        let given = |name| parameter(url, name).filter(|value| !value.is_empty());
        match self {
            Self::RowStore => with(&with_end(url, &["/html", "/info"], ""), &[("_limit", rows)]),
            Self::DataStore => {
                // Rows that are equal in the requested order could otherwise move between pages.
                let id = given("distinct").is_none().then(|| "_id".to_owned());
                let sort = given("sort").into_iter().chain(id).collect::<Vec<_>>().join(",");
                with(
                    url,
                    &[
                        ("limit", rows),
                        ("sort", &sort),
                        ("records_format", ""),
                        ("include_total", ""),
                    ],
                )
            }
            Self::Features => {
                let is_items = url
                    .path()
                    .rsplit('/')
                    .next()
                    .is_some_and(|segment| segment.starts_with("items."));
                let items =
                    if is_items { url.clone() } else { with_end(url, &["/items"], "/items") };
                let format = given("f")
                    .map(|format| if format.contains("geo") { format } else { "json".to_owned() });
                with(
                    &items,
                    &[
                        ("f", &format.unwrap_or_default()),
                        ("limit", rows),
                        ("offset", ""),
                        ("startindex", ""),
                        ("crs", ""),
                    ],
                )
            }
            // The parameters of a WFS depend on its version, which is negotiated.
            Self::Wfs | Self::Linked => url.clone(),
            Self::ArcGis => with(
                &with_end(url, &["/query"], "/query"),
                &[
                    ("where", given("where").as_deref().unwrap_or("1=1")),
                    ("outFields", given("outFields").as_deref().unwrap_or("*")),
                    ("outSR", "4326"),
                    ("f", "geojson"),
                    ("resultRecordCount", rows),
                    ("resultOffset", ""),
                    ("returnCountOnly", ""),
                    ("returnIdsOnly", ""),
                ],
            ),
            // With an order, `$top` selects the first rows of the table. Otherwise it is a page size.
            Self::OData if given("$orderby").is_some() && given("$top").is_some() => {
                with(url, &[("$count", ""), ("$skiptoken", "")])
            }
            Self::OData => {
                with(url, &[("$count", "true"), ("$top", ""), ("$skip", ""), ("$skiptoken", "")])
            }
        }
    }

    /// Returns the parameter with a page's first row, or `None` if pages link to each other.
    pub(super) const fn offset_parameter(self) -> Option<&'static str> {
        match self {
            Self::RowStore => Some("_offset"),
            Self::DataStore => Some("offset"),
            Self::Wfs => Some("startIndex"),
            Self::ArcGis => Some("resultOffset"),
            Self::Features | Self::OData | Self::Linked => None,
        }
    }

    pub(super) const fn accept(self) -> &'static str {
        match self {
            Self::Features | Self::ArcGis => "application/geo+json, application/json",
            Self::Wfs | Self::Linked => "*/*",
            Self::RowStore | Self::DataStore | Self::OData => "application/json",
        }
    }
}
