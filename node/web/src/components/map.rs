//! Maps, drawn on the server as SVG: the rows of a table, values by municipality, and the area that a dataset covers.
//!
//! Invariants:
//! - Everything works without JavaScript. Nothing loads from a tile server until the visitor asks.
//! - Every matching row is drawn, or counted in a note that gives the reason.
//! - The size of the markup does not depend on the size of the table.

mod basemap;
mod card;
mod clusters;
mod content;
mod figure;
mod labels;
mod links;
mod notes;
mod path;
mod regions;
mod view;

use dela_catalogue::geometry::Bounds;
use dela_core::tables::OpenTable;
use dela_http::error::{ApiError, Kind};
use dela_http::middleware::security_headers::STREETS;
use dela_http::request::table::TableRequest;
use dela_http::url;
use dela_tables::{Locator, Query, QueryError, Request, Table};
use maud::{Html, html};

pub(crate) use self::content::MapData;
pub(crate) use self::figure::{figure, picture};
use self::labels::Labels;
use self::links::PLACE;
pub(crate) use self::links::{Links, PARAMETER};
pub(crate) use self::regions::are_municipalities;
use self::view::{Area, View, project};
use super::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::i18n::map as msg;

/// The most geometries of a dataset that are read. It has a few, and the map shows one box.
const GEOMETRIES_MAX: usize = 50;

/// The size of the map of a dataset's area, in pixels.
const AREA_MAP_SIZE: (f64, f64) = (280.0, 280.0);

/// The closest zoom level of that map, at which a few municipalities fit.
const AREA_ZOOM_MAX: f64 = 7.0;

/// The part of the world that a visitor has chosen to see.
#[derive(Debug, Clone, Default)]
pub(crate) struct MapState {
    /// `None` fits the view to the rows.
    view: Option<View>,
    /// The length of the other parameters, which every link repeats.
    query_bytes: usize,
    has_streets: bool,
    /// The position in the table of the row whose card is open.
    place: Option<u32>,
}

impl MapState {
    /// Returns the value of its parameter, if the visitor has moved the map.
    pub(crate) fn parameter(&self) -> Option<String> {
        self.view.map(|it| it.parameter())
    }

    pub(crate) const fn has_streets(&self) -> bool {
        self.has_streets
    }

    /// Removes the map's parameters from a query.
    pub(crate) fn take(table_request: &mut TableRequest) -> Result<Self, ApiError> {
        let text = table_request.take(PARAMETER).filter(|text| !text.trim().is_empty());
        let invalid = || {
            let hint = "use a zoom level from 0 to 21, a latitude and a longitude, such as \
                _map=10,63.83,20.26, or omit the parameter";
            ApiError::new(Kind::BadRequest, "_map is not a view of the map", hint)
        };
        let view = text.map(|text| View::parse(&text).ok_or_else(invalid)).transpose()?;

        let (streets, enabled) = STREETS;
        let has_streets = table_request.take(streets).is_some_and(|value| value == enabled);
        let place = table_request.take(PLACE).and_then(|place| place.parse().ok());
        let file = table_request.file.as_deref().map(|file| ("_file", file));
        let query_bytes = url::query(table_request.non_empty_pairs().chain(file)).len();
        Ok(Self { view, query_bytes, has_streets, place })
    }
}

impl MapData {
    /// Reads the places of the rows that match a request. Returns `None` if the table has no
    /// coordinates, or if the result is groups. It reads the disk.
    pub(crate) fn read(
        table: &OpenTable,
        request: &Request,
        state: &MapState,
    ) -> Result<Option<Self>, QueryError> {
        if request.is_grouped() {
            return Ok(None);
        }
        let locator = table.locator()?;
        locator.map(|locator| Self::new(&locator, &request.query, state)).transpose()
    }
}

/// Draws all rows of a table, if it has coordinates. With `page`, the URL of the table's page, the
/// map has links to it.
pub(crate) fn glance(frame: &Frame, table: &Table, page: Option<&str>) -> Option<Html> {
    let state = MapState { query_bytes: page.map_or(0, str::len), ..MapState::default() };
    let data = MapData::new(&Locator::of_table(table)?, &Query::default(), &state).ok()?;
    Some(figure(frame, &data, page.map(Links::to_page).as_ref()))
}

/// Draws the box around a dataset's geometries, as they are written. Returns `None` if none can be
/// read.
pub(crate) fn dataset_area(frame: &Frame, geometries: &[String]) -> Option<Html> {
    let boxes = geometries.iter().take(GEOMETRIES_MAX).filter_map(|text| Bounds::of(text));
    let bounds = boxes.reduce(Bounds::and)?;
    let degree = |value: f64| frame.language.decimal(value, 2);
    let text = format!(
        "{}: {}–{} °N, {}–{} °{}",
        frame.text(msg::AREA),
        degree(bounds.south),
        degree(bounds.north),
        degree(bounds.west),
        degree(bounds.east),
        frame.text(msg::EAST),
    );

    let area =
        Area::around([(bounds.west, bounds.south), (bounds.east, bounds.north)].map(project))?;
    let view = View::fitting(area, AREA_MAP_SIZE, 40.0, AREA_ZOOM_MAX);
    let mut labels = Labels::new(view.size);
    basemap::add_names(&view, &mut labels, 8);

    Some(html! {
        div.map-area {
            svg.map role="img" aria-label=(text) width=(view.size.0) height=(view.size.1) {
                (basemap::background(&view, None))
                (figure::outline_box(&view, area))
                (labels.markup())
            }
            (notes::credit(frame))
        }
    })
}

#[cfg(test)]
mod tests;
