//! The `ext_bbox` parameter of ckanext-spatial: west, south, east and north in degrees.
//!
//! Invariant: the resulting boxes lie between the longitudes -180 and 180. Web maps send others
//! when they are panned around the globe.

use dela_catalogue::geometry::Bounds;
use serde_json::Value;

use super::arguments::{Arguments, as_text};
use crate::ckan_query::failure::Failure;
use crate::request::shown;

const EXT_BBOX: &str = "ext_bbox";

/// Returns the requested area: no box, one, or two if it crosses the antimeridian.
pub(super) fn read(arguments: &Arguments) -> Result<Vec<Bounds>, Failure> {
    let extras = arguments.object("extras");
    if extras.is_none() && arguments.value("extras").is_some() {
        return Err(Failure::Query("extras must be a JSON object".to_owned()));
    }

    // The box is an argument of its own, or a key in `extras`.
    let mut bbox = arguments.value(EXT_BBOX);
    for (name, value) in extras.iter().flatten() {
        let is_unset = value.is_null() || value.as_str() == Some("");
        // These only restore the map in ckanext-spatial's search form.
        let has_no_effect = matches!(name.as_str(), "ext_location" | "ext_prev_extent");
        if is_unset || has_no_effect {
            continue;
        }
        if name != EXT_BBOX {
            let why =
                format!("unknown key {} in extras; only {EXT_BBOX} is supported", shown(name));
            return Err(Failure::Query(why));
        }
        if bbox.is_some_and(|earlier| earlier != value) {
            return Err(Failure::Query(format!("{EXT_BBOX} has two different values")));
        }
        bbox = Some(value);
    }

    let Some(bbox) = bbox else { return Ok(Vec::new()) };
    parse_bbox(bbox).ok_or_else(|| {
        Failure::Query(format!(
            "Wrong bounding box provided: {}; write west,south,east,north in degrees, such as \
             17.8,59.2,18.3,59.5",
            shown(&as_text(bbox))
        ))
    })
}

fn parse_bbox(value: &Value) -> Option<Vec<Bounds>> {
    let number = |text: &str| text.trim().parse::<f64>().ok().filter(|parsed| parsed.is_finite());
    let numbers: Vec<f64> = match value {
        Value::Array(parts) => {
            parts.iter().map(|part| number(&as_text(part))).collect::<Option<_>>()?
        }
        other => other.as_str()?.split(',').map(number).collect::<Option<_>>()?,
    };
    let [west, south, east, north] = <[f64; 4]>::try_from(numbers).ok()?;
    if south > north || south < -90.0 || north > 90.0 {
        return None;
    }

    let between = |west, east| Bounds { west, south, east, north };
    if east - west >= 360.0 {
        return Some(vec![between(-180.0, 180.0)]);
    }
    let west = wrap_longitude(west);
    let east = wrap_longitude(east);
    // If west is greater than east, the box crosses the antimeridian.
    Some(if west <= east {
        vec![between(west, east)]
    } else {
        vec![between(west, 180.0), between(-180.0, east)]
    })
}

fn wrap_longitude(longitude: f64) -> f64 {
    if longitude.abs() <= 180.0 { longitude } else { (longitude + 180.0).rem_euclid(360.0) - 180.0 }
}
