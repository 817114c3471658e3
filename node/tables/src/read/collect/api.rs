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

/// Like [`parameter`], but an empty value counts as absent.
pub(super) fn filled_parameter(url: &Url, name: &str) -> Option<String> {
    parameter(url, name).filter(|value| !value.is_empty())
}

/// Replaces parameters. An empty value removes one.
pub(super) fn with_parameters(url: &Url, pairs: &[(&str, &str)]) -> Url {
    // The other parameters keep their own encoding, which a server may depend on.
    let is_kept = |pair: &&str| {
        let (key, _) = url::form_urlencoded::parse(pair.as_bytes()).next().unwrap_or_default();
        !key.is_empty() && pairs.iter().all(|(name, _)| !key.eq_ignore_ascii_case(name))
    };
    let kept = url.query().unwrap_or_default().split('&').filter(is_kept).map(str::to_owned);

    let encode =
        |value: &str| url::form_urlencoded::byte_serialize(value.as_bytes()).collect::<String>();
    let with_values = pairs.iter().filter(|(_, value)| !value.is_empty());
    let added = with_values.map(|(name, value)| format!("{name}={}", encode(value)));

    let query = kept.chain(added).collect::<Vec<_>>().join("&");
    let mut url = url.clone();
    url.set_query(Some(&*query).filter(|query| !query.is_empty()));
    url
}

/// Replaces the end of a path, if it is one of `ends`, or else extends the path.
pub(super) fn with_path_end(url: &Url, ends: &[&str], end: &str) -> Url {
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
    (used == Some(DEFAULT_ROWS)).then(|| with_parameters(url, &[("_limit", &lower.to_string())]))
}

fn datastore_start(url: &Url, page_rows: &str) -> Url {
    // Rows that are equal in the requested order could otherwise move between pages.
    let mut sort_keys = Vec::from_iter(filled_parameter(url, "sort"));
    if filled_parameter(url, "distinct").is_none() {
        sort_keys.push("_id".to_owned());
    }

    let sort = sort_keys.join(",");
    with_parameters(
        url,
        &[("limit", page_rows), ("sort", &sort), ("records_format", ""), ("include_total", "")],
    )
}

fn features_start(url: &Url, page_rows: &str) -> Url {
    let last_segment = url.path().rsplit('/').next().unwrap_or_default();
    let has_extension = last_segment.starts_with("items.");
    let items = if has_extension { url.clone() } else { with_path_end(url, &["/items"], "/items") };

    let format = match filled_parameter(url, "f") {
        Some(format) if format.contains("geo") => format,
        Some(_) => "json".to_owned(),
        None => String::new(),
    };
    with_parameters(
        &items,
        &[("f", &format), ("limit", page_rows), ("offset", ""), ("startindex", ""), ("crs", "")],
    )
}

fn arcgis_start(url: &Url, page_rows: &str) -> Url {
    with_parameters(
        &with_path_end(url, &["/query"], "/query"),
        &[
            ("where", filled_parameter(url, "where").as_deref().unwrap_or("1=1")),
            ("outFields", filled_parameter(url, "outFields").as_deref().unwrap_or("*")),
            ("outSR", "4326"),
            ("f", "geojson"),
            ("resultRecordCount", page_rows),
            ("resultOffset", ""),
            ("returnCountOnly", ""),
            ("returnIdsOnly", ""),
        ],
    )
}

fn odata_start(url: &Url) -> Url {
    // With an order, `$top` selects the first rows of the table. Otherwise it is a page size.
    if filled_parameter(url, "$orderby").is_some() && filled_parameter(url, "$top").is_some() {
        with_parameters(url, &[("$count", ""), ("$skiptoken", "")])
    } else {
        with_parameters(url, &[("$count", "true"), ("$top", ""), ("$skip", ""), ("$skiptoken", "")])
    }
}

impl Api {
    /// Returns the protocol, if a URL names one table of a paged API.
    pub fn of_url(url: &str) -> Option<Self> {
        let url = Url::parse(url).ok()?;
        let path = url.path().to_lowercase();
        let path: Vec<&str> = path.trim_end_matches('/').split('/').collect();
        let has = |name| parameter(&url, name).is_some();
        let has_value = |name, value| {
            parameter(&url, name).is_some_and(|given| given.eq_ignore_ascii_case(value))
        };

        let asks_for_features =
            has_value("request", "GetFeature") || (has_value("service", "WFS") && !has("request"));
        let is_wfs_layer = (has("typeNames") || has("typeName")) && asks_for_features;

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
            _ if is_wfs_layer => Self::Wfs,
            _ => return None,
        })
    }

    /// Returns the protocol that the two ends of a JSON response reveal. Nothing is parsed.
    pub fn of_response(url: &str, ends: &str) -> Option<Self> {
        let has = |name: &str| ends.contains(&format!("\"{name}\""));
        let is_object = ends.trim_start_matches(['\u{feff}', ' ', '\r', '\n']).starts_with('{');
        let has_odata_member =
            || ["@odata.context", "@odata.nextLink", "@nextLink"].into_iter().any(has);

        if !is_object {
            None
        } else if has("value") && has_odata_member() {
            Some(Self::OData)
        } else if url.contains("/dataset/")
            && ["results", "resultCount", "offset"].into_iter().all(has)
        {
            Some(Self::RowStore)
        } else if url.contains("/collections/") && ["items", "rel", "extent"].into_iter().all(has) {
            Some(Self::Features)
        } else {
            None
        }
    }

    /// Returns the URL of the first page, without its offset.
    pub(super) fn start(self, url: &Url, page_rows: u64) -> Url {
        let page_rows = &*page_rows.to_string();
        match self {
            Self::RowStore => {
                let rows_url = with_path_end(url, &["/html", "/info"], "");
                with_parameters(&rows_url, &[("_limit", page_rows)])
            }
            Self::DataStore => datastore_start(url, page_rows),
            Self::Features => features_start(url, page_rows),
            Self::ArcGis => arcgis_start(url, page_rows),
            Self::OData => odata_start(url),
            // The parameters of a WFS depend on its version, which is negotiated.
            Self::Wfs | Self::Linked => url.clone(),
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
