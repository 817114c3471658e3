//! Converts an Esri JSON feature set, as ArcGIS returns it, to GeoJSON in the same system.

mod zone;

use std::collections::BTreeSet;

use serde_json::json;
use serde_json::value::RawValue;

pub(in crate::read) use self::zone::Zone;
use super::raw::Members;
use crate::read::geometry::{System, list, object, position};
use crate::text::date::{DAY, year_month_day};

/// The most vertices that are compared to find the polygons of a shape's holes. After that, a hole
/// goes to the last polygon, where ArcGIS usually has it.
const COMPARISONS_MAX: usize = 10_000_000;

type Ring = Vec<Vec<Option<f64>>>;

/// Returns `None` if the document is no feature set.
pub(in crate::read) fn to_geojson(root: &Members<'_>, zone: Option<Zone>) -> Option<String> {
    if root.find("type").is_some() {
        return None;
    }
    let features = root.items("features");
    let first = Members::of(features.first()?)?;
    // Esri's features have their cells in `attributes`.
    Members::of(first.find("attributes")?)?;

    let dates = date_fields(root);
    let has_z = root.text("hasZ") == "true";
    let features =
        list(features.iter().map(|feature| convert_feature(feature, &dates, zone, has_z)))?;

    let crs = system(root).or_else(|| system(&first.object("geometry")));
    let crs = json!(crs);
    let is_cut = root.text("exceededTransferLimit") == "true";
    Some(format!(
        r#"{{"type":"FeatureCollection","crs":{crs},"exceededTransferLimit":{is_cut},"features":{features}}}"#
    ))
}

/// Converts one feature. `dates` are the names of the fields that hold times.
fn convert_feature(
    feature: &RawValue,
    dates: &BTreeSet<String>,
    zone: Option<Zone>,
    has_z: bool,
) -> Option<String> {
    let feature = Members::of(feature)?;
    let cells = feature.object("attributes").entries.into_iter().map(|(name, value)| {
        let time = if dates.contains(&*name) { moment(value, zone) } else { None };
        format!("{}:{}", json!(name), time.as_deref().unwrap_or(value).get())
    });
    let cells = cells.collect::<Vec<_>>().join(",");

    // Curves keep their text.
    let geometry_member = feature.find("geometry").map_or_default(|shape| {
        format!(r#","geometry":{}"#, geometry(shape, has_z).as_deref().unwrap_or(shape.get()))
    });
    Some(format!(r#"{{"type":"Feature","properties":{{{cells}}}{geometry_member}}}"#))
}

fn system(owner: &Members<'_>) -> Option<String> {
    let reference = owner.object("spatialReference");
    if let Some(code) = reference.first_text(&["latestWkid", "wkid"]) {
        return Some(code.into_owned());
    }
    let System::Other(crs, name) = System::from_wkt(&reference.first_text(&["wkt"])?) else {
        return None;
    };
    Some(crs.name().map_or(name, |_| crs.to_string()))
}

/// Returns the names of the fields that hold times, in a feature set or the description of a layer.
pub(in crate::read) fn date_fields(root: &Members<'_>) -> BTreeSet<String> {
    let fields = root.items("fields").into_iter().filter_map(Members::of);
    fields
        .filter(|field| field.text("type") == "esriFieldTypeDate")
        .map(|field| field.text("name").into())
        .collect()
}

/// Converts milliseconds since 1970 to ISO 8601, in a zone or else in UTC.
pub(in crate::read) fn moment(value: &RawValue, zone: Option<Zone>) -> Option<Box<RawValue>> {
    let millis =
        value.get().parse::<i64>().ok().filter(|millis| millis.unsigned_abs() < 1 << 48)?;
    serde_json::value::to_raw_value(&format_time(millis, zone)).ok()
}

/// Like [`moment`], for a number that is already parsed.
pub(in crate::read) fn format_time(millis: i64, zone: Option<Zone>) -> String {
    let seconds = millis.div_euclid(1_000);
    let fraction_millis = millis.rem_euclid(1_000);
    let minutes_ahead = zone.and_then(|zone| zone.minutes_at(seconds)).unwrap_or(0);
    let seconds = seconds + 60 * minutes_ahead;
    let offset = match minutes_ahead.abs() {
        0 => "Z".to_owned(),
        minutes => {
            format!(
                "{}{:02}:{:02}",
                if minutes_ahead < 0 { '-' } else { '+' },
                minutes / 60,
                minutes % 60
            )
        }
    };
    let (year, month, day) = year_month_day(seconds.div_euclid(DAY));
    let time = seconds.rem_euclid(DAY);
    let time =
        format!("{:02}:{:02}:{:02}.{fraction_millis:03}", time / 3600, time / 60 % 60, time % 60);
    let time = time.trim_end_matches(".000");
    format!("{year:04}-{month:02}-{day:02}T{time}{offset}")
}

fn geometry(shape: &RawValue, has_z: bool) -> Option<String> {
    let shape = Members::of(shape)?;
    let has_z = has_z || shape.text("hasZ") == "true";
    let line_json = |ring: &Ring| {
        list(ring.iter().map(|vertex| {
            let (x, y) = point(vertex)?;
            let z = if has_z { vertex.get(2).copied().flatten() } else { None };
            position(x, y, z)
        }))
    };

    let (kind, parts): (_, Vec<_>) = if shape.find("x").is_some() {
        let [x, y, z] = ["x", "y", "z"].map(|axis| shape.text(axis).parse().ok());
        let point = x.zip(y).and_then(|(x, y)| position(x, y, z));
        ("Point", point.into_iter().map(Some).collect())
    } else if let Some(points) = shape.find("points") {
        ("MultiPoint", vec![line_json(&serde_json::from_str(points.get()).ok()?)])
    } else if let Some(paths) = shape.find("paths") {
        let paths: Vec<Ring> = serde_json::from_str(paths.get()).ok()?;
        ("LineString", paths.iter().map(line_json).collect())
    } else {
        let polygons = polygons(serde_json::from_str(shape.find("rings")?.get()).ok()?);
        ("Polygon", polygons.iter().map(|rings| list(rings.iter().map(line_json))).collect())
    };

    Some(match parts.as_slice() {
        [] => "null".to_owned(),
        [only] => object(kind, only.as_ref()?),
        _ => object(&format!("Multi{kind}"), &list(parts.into_iter())?),
    })
}

fn point(numbers: &[Option<f64>]) -> Option<(f64, f64)> {
    (*numbers.first()?).zip(*numbers.get(1)?)
}

fn edges(ring: &Ring) -> impl Iterator<Item = ((f64, f64), (f64, f64))> {
    let points = ring.iter().filter_map(|vertex| point(vertex));
    points.clone().zip(points.skip(1))
}

/// Groups rings into polygons. An outer ring runs clockwise, and a hole anticlockwise.
fn polygons(rings: Vec<Ring>) -> Vec<Vec<Ring>> {
    let is_outer = |ring: &Ring| {
        edges(ring).map(|((x1, y1), (x2, y2))| (x2 - x1) * (y1 + y2)).sum::<f64>() >= 0.0
    };
    let (outer, holes): (Vec<_>, Vec<_>) = rings.into_iter().partition(is_outer);
    let mut polygons: Vec<Vec<Ring>> = outer.into_iter().map(|ring| vec![ring]).collect();

    let mut vertices_compared = 0;
    for hole in holes {
        let (x, y) = hole.first().and_then(|vertex| point(vertex)).unwrap_or_default();
        let mut contains_hole = |ring: &Ring| {
            vertices_compared += ring.len() + 1;
            // A ray from a point inside a ring crosses an odd number of its edges.
            let crossed = edges(ring).filter(|&((x1, y1), (x2, y2))| {
                (y1 > y) != (y2 > y) && x < x1 + (y - y1) * (x2 - x1) / (y2 - y1)
            });
            vertices_compared > COMPARISONS_MAX || crossed.count() % 2 == 1
        };
        match polygons.iter_mut().rfind(|rings| rings.first().is_some_and(&mut contains_hole)) {
            Some(polygon) => polygon.push(hole),
            None => polygons.push(vec![hole]),
        }
    }
    polygons
}
