//! Reads the description of an ArcGIS layer: its order, paging, formats, times and time zone.

use std::collections::BTreeSet;

use url::Url;

use super::Failure;
use super::api::{parameter, with_parameters, with_path_end};
use super::fields::{self, Fields};
use super::labels::Labels;
use super::page::{members, number};
use crate::read::json::esri::{self, Zone};
use crate::read::json::raw::Members;

pub(super) struct Layer {
    /// The query for its rows.
    pub(super) query: Url,
    /// The column that identifies a row.
    pub(super) id: String,
    pub(super) fields: Fields,
    pub(super) labels: Labels,
    pub(super) dates: BTreeSet<String>,
    pub(super) zone: Option<Zone>,
    pub(super) page_rows: u64,
    pub(super) is_paged: bool,
}

pub(super) fn description_url(query: &Url) -> Url {
    let mut url = with_path_end(query, &["/query"], "");
    url.set_query(None);
    with_parameters(
        &url,
        &[("token", &parameter(query, "token").unwrap_or_default()), ("f", "json")],
    )
}

/// Returns the request for only a count or only ids, which `flag` selects.
pub(super) fn summary_url(query: &Url, flag: &str) -> Url {
    with_parameters(
        query,
        &[(flag, "true"), ("f", "json"), ("resultRecordCount", ""), ("orderByFields", "")],
    )
}

impl Layer {
    pub(super) fn parse(description: &str, query: &Url, rows_max: u64) -> Result<Self, Failure> {
        let layer = members(description);
        let fields: Vec<_> = layer.items("fields").into_iter().filter_map(Members::of).collect();
        if fields.is_empty() {
            return Err(Failure::new("the server does not describe the layer's fields"));
        }

        let id_field = fields.iter().find(|field| field.text("type") == "esriFieldTypeOID");
        let id =
            id_field.map_or(layer.text("objectIdField"), |field| field.text("name")).into_owned();
        let dates = esri::date_fields(&layer);
        let zone =
            if dates.is_empty() { None } else { Zone::of_layer(&layer).map_err(Failure::new)? };

        let supports = |name| layer.object("advancedQueryCapabilities").text(name) != "false";
        let is_paged = supports("supportsPagination");
        let page_rows = number(&layer, &["maxRecordCount"]).unwrap_or(rows_max).clamp(1, rows_max);
        let formats = layer.text("supportedQueryFormats").to_lowercase();
        let format =
            if formats.is_empty() || formats.contains("geojson") { "geojson" } else { "json" };
        let order = parameter(query, "orderByFields").filter(|order| !order.is_empty());
        let order = order.or_else(|| supports("supportsOrderBy").then(|| id.clone()));
        let limit = if is_paged { page_rows.to_string() } else { String::new() };

        let query = with_parameters(
            query,
            &[
                ("orderByFields", &order.unwrap_or_default()),
                ("resultRecordCount", &limit),
                ("f", format),
            ],
        );

        let labels = Labels::of_layer(&layer, &fields);
        Ok(Self {
            query,
            id,
            labels,
            fields: fields::of_arcgis(&fields),
            dates,
            zone,
            page_rows,
            is_paged,
        })
    }
}
