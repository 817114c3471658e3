//! Reads one response of a paged API.

use serde_json::value::RawValue;

use super::{Api, Failure, gml};
use crate::model::crs::Crs;
use crate::read::geometry::System;
use crate::read::json::raw::{self, Members};
use crate::read::json::{self, esri};
use crate::text::sentence::beginning;

/// The rows of a response, and its statements about the others.
pub(super) struct Page<'a> {
    pub(super) rows: Vec<&'a RawValue>,
    pub(super) has_features: bool,
    pub(super) total: Option<u64>,
    pub(super) next: Option<String>,
    /// OData's context URL, against which a relative link is resolved.
    pub(super) context: Option<String>,
    /// Whether ArcGIS has left rows out.
    pub(super) is_cut: bool,
    /// The offset that the server has used, if it reports that.
    pub(super) offset: Option<u64>,
    /// The page size that the server has used, if it reports that.
    pub(super) limit: Option<u64>,
    pub(super) columns: Vec<String>,
    /// The system of its geometries, unless that is WGS 84.
    pub(super) crs: Option<Crs>,
}

pub(super) fn server_error(message: &str) -> Failure {
    let words: Vec<&str> = beginning(message.trim(), 400).split_whitespace().collect();
    Failure::new(format!("the server returned an error: {}", words.join(" ")))
}

pub(super) fn no_rows() -> Failure {
    Failure::new("the response is not a page of rows; it may be a login page, or be cut off")
}

pub(super) fn to_text(body: Vec<u8>) -> String {
    String::from_utf8(body)
        .unwrap_or_else(|error| encoding_rs::WINDOWS_1252.decode(error.as_bytes()).0.into_owned())
}

/// Returns a response as JSON. GML and Esri JSON become GeoJSON, the latter with times in `zone`.
pub(super) fn decode(body: Vec<u8>, zone: Option<esri::Zone>) -> Result<String, Failure> {
    let text = to_text(body);
    let text = text.trim_start_matches('\u{feff}').trim_start();
    if text.starts_with('<') {
        return gml::to_geojson(text);
    }
    let root = members(text);
    if let Some(error) = root.find("error")
        && !["null", "false"].contains(&error.get())
    {
        let message = root.object("error").first_text(&["message"]).unwrap_or(raw::text(error));
        return Err(server_error(&message));
    }
    Ok(esri::to_geojson(&root, zone).unwrap_or_else(|| text.to_owned()))
}

/// Returns the members of a document, which are none if it is not an object.
pub(super) fn members(json: &str) -> Members<'_> {
    serde_json::from_str(json).unwrap_or_default()
}

pub(super) fn number(object: &Members<'_>, names: &[&str]) -> Option<u64> {
    names.iter().find_map(|name| object.text(name).parse().ok())
}

impl<'a> Page<'a> {
    /// Returns the cells of each row. Those of a feature are its properties.
    pub(super) fn cells(&self) -> impl Iterator<Item = Members<'a>> {
        let rows = self.rows.iter().filter_map(|row| Members::of(row));
        rows.map(|row| if self.has_features { row.object("properties") } else { row })
    }

    /// Returns whether a geometry begins with a position that cannot be in degrees.
    pub(super) fn has_projected_positions(&self) -> bool {
        self.rows.iter().filter_map(|row| Members::of(row)?.find("geometry")).any(|shape| {
            let parts = shape.get().split(['[', ',', ']']);
            let numbers = parts.filter_map(|part| part.trim().parse::<f64>().ok());
            numbers.take(2).any(|number| number.abs() > 360.0)
        })
    }

    pub(super) fn parse(api: Api, json: &'a str) -> Result<Self, Failure> {
        let root = members(json);
        let (rows_member, total_members, root): (_, &[&str], _) = match api {
            Api::RowStore => ("results", &["resultCount"], root),
            Api::DataStore => ("records", &["total"], root.object("result")),
            Api::OData => ("value", &["@odata.count", "@count"], root),
            Api::Linked if root.find("value").is_some() => ("value", &[], root),
            Api::Features | Api::Wfs | Api::ArcGis | Api::Linked => {
                ("features", &["numberMatched", "totalFeatures"], root)
            }
        };

        let rows = root.find(rows_member).and_then(raw::items).ok_or_else(no_rows)?;
        let objects = |name| root.items(name).into_iter().filter_map(Members::of);

        // Among several links to the next page, one to JSON is preferred.
        let next_links = objects("links").filter(|link| link.text("rel") == "next");
        let next_link = next_links.min_by_key(|link| !link.text("type").contains("json"));
        let next_member = root.first_text(&["@odata.nextLink", "@nextLink", "next"]);
        let is_cut = |object: &Members<'_>| object.text("exceededTransferLimit") == "true";

        Ok(Self {
            // Several servers state a total of zero after the last row.
            total: number(&root, total_members)
                .filter(|total| *total > 0 && root.text("total_was_estimated") != "true"),
            next: next_link.map(|link| link.text("href")).or(next_member).map(String::from),
            context: root.first_text(&["@odata.context", "@context"]).map(String::from),
            is_cut: is_cut(&root) || is_cut(&root.object("properties")),
            offset: number(&root, &["offset"]),
            limit: number(&root, &["limit"]),
            columns: objects("fields")
                .filter_map(|field| Some(field.first_text(&["id"])?.into()))
                .collect(),
            crs: match json::system(&root) {
                Some(System::Other(crs, _)) => Some(crs),
                Some(System::Degrees) | None => None,
            },
            rows,
            has_features: rows_member == "features",
        })
    }
}
