//! Finds the request with which a Web Feature Service returns a layer in pages.
//!
//! Capabilities describe the server, but paging also depends on the layer, so each form is tried.

use roxmltree::Document;
use url::Url;

use super::api::{filled_parameter, parameter, with_parameters};
use super::page::{Page, decode};
use super::{Api, Failure, gml, optional};

/// The parameters whose meaning depends on the version, as the order of a box's axes does.
const VERSIONED: [&str; 4] = ["bbox", "filter", "cql_filter", "featureId"];

/// The most columns to sort by, which keeps the URL short.
const SORTED_COLUMNS_MAX: usize = 40;

/// The request for a layer.
pub(super) struct Query {
    pub(super) url: Url,
    /// Whether the server takes `startIndex` for it. Otherwise the URL asks for all rows.
    pub(super) is_paged: bool,
}

pub(super) fn negotiate(
    url: &Url,
    page_rows: u64,
    mut get: impl FnMut(&Url) -> Result<Vec<u8>, Failure>,
) -> Result<Query, Failure> {
    let stated_version = filled_parameter(url, "version");
    let old_version = stated_version.as_deref().filter(|version| version.starts_with('1'));
    let depends_on_version = VERSIONED.iter().any(|name| parameter(url, name).is_some());
    let versions = match old_version {
        Some(old_version) if depends_on_version => vec![old_version],
        Some(old_version) => vec!["2.0.0", old_version],
        None if stated_version.is_some() => vec!["2.0.0"],
        None => vec!["2.0.0", "1.1.0"],
    };

    for version in versions {
        let mut query = all_rows_url(url, version);
        let mut is_paged = can_page(&query, &mut get)?;
        // GeoServer pages a layer without a primary key only if it is sorted.
        if !is_paged
            && parameter(url, "sortBy").is_none()
            && let Some(columns) = sortable_columns(&query, &mut get)?
        {
            query = with_parameters(&query, &[("sortBy", &columns)]);
            is_paged = can_page(&query, &mut get)?;
        }
        if is_paged {
            return Ok(Query { url: with_row_limit(&query, page_rows), is_paged });
        }
    }

    Ok(Query { url: all_rows_url(url, old_version.unwrap_or("2.0.0")), is_paged: false })
}

/// Returns the request for the number of rows, which version 1.0 lacks.
pub(super) fn hits(url: &Url) -> Option<Url> {
    let removed = ["count", "maxFeatures", "outputFormat", "sortBy"].map(|name| (name, ""));
    let has_hits = !parameter(url, "version")?.starts_with("1.0");
    has_hits.then(|| with_parameters(&with_parameters(url, &removed), &[("resultType", "hits")]))
}

/// Returns the request for another operation on the layer of a query.
pub(super) fn operation(query: &Url, name: &str) -> Url {
    let removed = ["count", "maxFeatures", "outputFormat", "sortBy"].map(|name| (name, ""));
    with_parameters(&with_parameters(query, &removed), &[("request", name)])
}

pub(super) fn layer(url: &Url) -> String {
    filled_parameter(url, "typeNames").or(filled_parameter(url, "typeName")).unwrap_or_default()
}

/// Returns the request for all rows, in a version of the protocol.
fn all_rows_url(url: &Url, version: &str) -> Url {
    let json_format = filled_parameter(url, "outputFormat")
        .filter(|format| format.to_lowercase().contains("json"));
    let removed = ["typeName", "typeNames", "count", "maxFeatures", "startIndex", "resultType"];
    with_parameters(
        &with_parameters(url, &removed.map(|name| (name, ""))),
        &[
            ("service", "WFS"),
            ("version", version),
            ("request", "GetFeature"),
            (if version.starts_with('1') { "typeName" } else { "typeNames" }, &layer(url)),
            ("outputFormat", &json_format.unwrap_or_default()),
        ],
    )
}

fn with_row_limit(url: &Url, rows: u64) -> Url {
    let name = if parameter(url, "typeName").is_some() { "maxFeatures" } else { "count" };
    with_parameters(url, &[(name, &rows.to_string())])
}

/// Asks for the second row alone.
fn can_page(
    url: &Url,
    get: &mut impl FnMut(&Url) -> Result<Vec<u8>, Failure>,
) -> Result<bool, Failure> {
    let body = optional(get(&with_parameters(&with_row_limit(url, 1), &[("startIndex", "1")])))?;
    let json = body.and_then(|body| decode(body, None).ok());
    Ok(json.is_some_and(|json| Page::parse(Api::Wfs, &json).is_ok_and(|page| page.rows.len() <= 1)))
}

/// Returns the layer's columns of simple types, with commas between them.
fn sortable_columns(
    url: &Url,
    get: &mut impl FnMut(&Url) -> Result<Vec<u8>, Failure>,
) -> Result<Option<String>, Failure> {
    let url = operation(url, "DescribeFeatureType");
    let body = optional(get(&url))?.unwrap_or_default();
    let xml = String::from_utf8_lossy(&body);
    let schema = if gml::is_shallow(&xml) { Document::parse(&xml).ok() } else { None };

    let is_simple = |kind: &str| !kind.ends_with("Type") && !kind.ends_with("Binary");
    let elements = schema.iter().flat_map(Document::descendants).filter(|node| {
        node.parent().is_some_and(|parent| parent.tag_name().name() == "sequence")
            && node.attribute("type").is_none_or(is_simple)
    });
    let names: Vec<_> =
        elements.filter_map(|node| node.attribute("name")).take(SORTED_COLUMNS_MAX).collect();
    Ok((!names.is_empty()).then(|| names.join(",")))
}
