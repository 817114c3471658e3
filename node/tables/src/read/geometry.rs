//! Writes geometries as GeoJSON, and reports the coordinate system of a table.
//!
//! Invariant: coordinates are never converted to another system.

pub(super) mod wkb;

use core::fmt::Write as _;
use core::ops::Range;

use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::model::table::Table;
use crate::text::kind::Kind;
use crate::text::sentence::{excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The name of the column with geometries.
pub(super) const COLUMN: &str = "geometry";

/// The name of that column if an attribute is called [`COLUMN`].
pub(super) const OTHER_COLUMN: &str = "geometry_2";

/// How many bytes of GeoJSON one byte of a shape can become.
pub(super) const GEOJSON_GROWTH: usize = 4;

/// Formats a geometry whose coordinates are already JSON.
pub(super) fn object(kind: &str, coordinates: &str) -> String {
    format!(r#"{{"type":"{kind}","coordinates":{coordinates}}}"#)
}

/// Formats a position. Returns `None` if a coordinate is not a finite number.
pub(super) fn position(x: f64, y: f64, z: Option<f64>) -> Option<String> {
    let mut text = String::from("[");
    for number in [x, y].into_iter().chain(z.filter(|z| z.is_finite())) {
        let comma = if text.len() > 1 { "," } else { "" };
        // Plain notation can take 300 digits.
        if number == 0.0 || (1e-7..1e15).contains(&number.abs()) {
            write!(text, "{comma}{number}").ok()?;
        } else {
            write!(text, "{comma}{number:e}").ok()?;
        }
    }
    (x.is_finite() && y.is_finite()).then(|| text + "]")
}

/// Formats a JSON array. Returns `None` if an item is missing.
pub(super) fn list(items: impl Iterator<Item = Option<String>>) -> Option<String> {
    let mut text = String::from("[");
    for item in items {
        if text.len() > 1 {
            text.push(',');
        }
        text.push_str(&item?);
    }
    Some(text + "]")
}

/// The coordinate system that a file states.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum System {
    /// Degrees in WGS 84 or a system within a metre of it. This is also the default.
    Degrees,
    /// Another system, with its name in the file.
    Other(Crs, String),
}

impl System {
    /// Parses a name such as `EPSG:3006`, `urn:ogc:def:crs:EPSG:6.9:3006` or its OGC URL.
    pub(super) fn from_name(name: &str) -> Self {
        match Crs::parse(name) {
            Some(Crs::WGS84) => Self::Degrees,
            Some(crs) => Self::Other(crs, format!("EPSG {}", crs.0)),
            None => Self::Other(Crs::UNKNOWN, excerpt(name)),
        }
    }

    /// Parses well-known text, as in the `.prj` file of a shapefile.
    pub(super) fn from_wkt(wkt: &str) -> Self {
        const DATUMS: [&str; 8] = [
            "WGS84",
            "WGS1984",
            "SWEREF99",
            "ETRS89",
            "ETRS1989",
            "EUREF",
            "NAD83",
            "AMERICAN1983",
        ];
        let name = wkt.split('"').nth(1).unwrap_or(wkt);
        let key = name.replace(|mark: char| !mark.is_alphanumeric(), "").to_uppercase();
        if wkt.trim_start().starts_with("GEOG") && DATUMS.iter().any(|datum| key.contains(datum)) {
            return Self::Degrees;
        }
        // Only the system's own code is followed by exactly two brackets.
        let last_authority =
            wkt.trim_end().strip_suffix("]]").and_then(|rest| rest.rsplit_once("[\"EPSG\","));
        let code = last_authority.map(|(_, code)| code.trim().trim_matches('"'));
        let crs = Crs::parse(name).or_else(|| Crs::parse(code?));
        Self::Other(crs.unwrap_or(Crs::UNKNOWN), excerpt(&name.replace('_', " ")))
    }

    /// Records the system in a table's geometries, with a remark or a warning.
    pub(super) fn record_in(&self, table: &mut Table) {
        self.record_for(table, |_| true);
    }

    /// Like [`Self::record_in`], for the geometries that `is_meant` selects.
    pub(super) fn record_for(&self, table: &mut Table, is_meant: impl Fn(&Column) -> bool) {
        let Self::Other(crs, name) = self else { return check_degrees(table) };
        for column in table
            .columns
            .iter_mut()
            .filter(|column| column.kind == Kind::Geometry && is_meant(column))
        {
            column.heading.crs = Some(*crs);
        }
        if crs.name().is_some() {
            table.note(sentence!(
                "Koordinaterna är i ett annat system än WGS 84: {name}.",
                "The coordinates use {name}, not WGS 84."
            ));
        } else {
            let message = sentence!(
                "Koordinaterna är i systemet {name}, som kartan inte kan visa.",
                "The coordinates use {name}, which the map does not support."
            );
            table.warn(Warning::from_code(WarningCode::CoordinateSystem, message));
        }
    }
}

/// Warns if coordinates are not degrees with the longitude first.
fn check_degrees(table: &mut Table) {
    /// The latitudes and longitudes of northern Europe.
    const NORTH: [Range<f64>; 2] = [54.0..72.0, 4.0..35.0];
    let is_geometry = |column: &&Column| column.kind() == Kind::Geometry;
    let Some(column) = table.columns().iter().find(is_geometry) else { return };

    let mut places = 0;
    let mut swapped = 0;
    let mut not_degrees = 0;
    let without_own_system = column.different().filter(|text| Crs::of_geometry(text).is_none());
    for (x, y) in without_own_system.filter_map(first_position) {
        places += 1;
        let [latitudes, longitudes] = &NORTH;
        swapped += usize::from(latitudes.contains(&x) && longitudes.contains(&y));
        not_degrees += usize::from(x.abs() > 180.0 || y.abs() > 90.0);
    }

    if not_degrees > 0 {
        let message = say(
            "Koordinaterna är inte i grader, och filen säger inte i vilket system de är.",
            "The coordinates are not in degrees, and the file does not specify their coordinate \
             system.",
        );
        table.warn(Warning::from_code(WarningCode::CoordinateSystem, message));
    } else if places > 0 && swapped == places {
        let message = say(
            "Koordinaterna verkar stå i fel ordning: longitud ska stå före latitud.",
            "The coordinates seem to be in the wrong order: longitude must come before latitude.",
        );
        table.warn(Warning::from_code(WarningCode::CoordinateOrder, message));
    }
}

fn first_position(geometry: &str) -> Option<(f64, f64)> {
    let (_, numbers) = geometry.split_once("\"coordinates\"")?;
    let numbers = numbers.trim_start_matches(|mark: char| !(mark.is_ascii_digit() || mark == '-'));
    let mut numbers = numbers.split([',', ']']).map(|number| number.trim().parse().ok());
    Some((numbers.next()??, numbers.next()??))
}
