//! Converts a WFS response in GML 2 or 3 to GeoJSON, with the easting first.
//!
//! Invariant: no value is dropped. Nested and repeated elements get columns of their own, and a
//! geometry that GeoJSON cannot express fails the page.

use std::collections::BTreeMap;

use quick_xml::events::Event;
use roxmltree::{Document, Node};
use serde_json::json;

use super::Failure;
use super::page::{no_rows, server_error};
use crate::limits::NESTING_MAX;
use crate::model::crs::Crs;
use crate::read::geometry::{list, object, position};

const SHAPES: [&str; 15] = [
    "Point",
    "LineString",
    "Curve",
    "Polygon",
    "Surface",
    "MultiPoint",
    "MultiCurve",
    "MultiLineString",
    "CompositeCurve",
    "MultiSurface",
    "MultiPolygon",
    "CompositeSurface",
    "MultiGeometry",
    "Solid",
    "OrientableCurve",
];

fn name<'a>(node: Node<'a, '_>) -> &'a str {
    node.tag_name().name()
}

fn elements<'a, 'i>(node: Node<'a, 'i>) -> impl Iterator<Item = Node<'a, 'i>> {
    node.children().filter(Node::is_element)
}

fn text(node: Node<'_, '_>) -> String {
    node.descendants().filter(Node::is_text).filter_map(|child| child.text()).collect()
}

fn attribute<'a>(node: Node<'a, '_>, name: &str) -> Option<&'a str> {
    node.attributes().find(|attribute| attribute.name() == name).map(|attribute| attribute.value())
}

/// Returns whether a document can be parsed without deep recursion.
pub(super) fn is_shallow(xml: &str) -> bool {
    let mut reader = quick_xml::Reader::from_str(xml);
    let mut depth = 0_usize;
    while depth <= NESTING_MAX {
        match reader.read_event() {
            Ok(Event::Start(_)) => depth += 1,
            Ok(Event::End(_)) => depth = depth.saturating_sub(1),
            Ok(Event::Eof) => return true,
            Ok(_) => {}
            Err(_) => break,
        }
    }
    false
}

pub(super) fn to_geojson(xml: &str) -> Result<String, Failure> {
    let document =
        is_shallow(xml).then(|| Document::parse(xml).ok()).flatten().ok_or_else(no_rows)?;
    let root = document.root_element();
    if let Some(report) = root.descendants().find(|node| name(*node).ends_with("ExceptionReport")) {
        return Err(server_error(&text(report)));
    }
    if name(root) != "FeatureCollection" {
        return Err(no_rows());
    }

    let system = root.descendants().find_map(|node| node.attribute("srsName"));
    let crs = system.and_then(Crs::parse);
    // Only these forms of a name mean EPSG's order of the axes.
    let is_official = system.is_some_and(|system| {
        (system.starts_with("urn:") || system.contains("/def/crs/")) && !system.contains("CRS84")
    });
    let reader =
        Reader { crs, is_north_first: is_official && crs.is_some_and(Crs::is_north_first) };

    let members = elements(root)
        .filter(|node| ["member", "featureMember", "featureMembers"].contains(&name(*node)));
    let features =
        list(members.flat_map(elements).map(|node| reader.feature(node))).ok_or_else(|| {
            Failure::new(
                "the GML has arcs, solids, several layers or several coordinate systems; name one \
                      layer, and add outputFormat=application/json to the URL",
            )
        })?;

    let total = json!(root.attribute("numberMatched").or(root.attribute("numberOfFeatures")));
    let next = json!(root.attribute("next"));
    Ok(format!(
        r#"{{"numberMatched":{total},"next":{next},"crs":{},"features":{features}}}"#,
        json!(system)
    ))
}

struct Reader {
    crs: Option<Crs>,
    is_north_first: bool,
}

#[derive(Default)]
struct Feature {
    members: Vec<String>,
    counts: BTreeMap<String, usize>,
    geometry: Option<String>,
}

impl Reader {
    fn feature(&self, node: Node<'_, '_>) -> Option<String> {
        let mut feature = (name(node) != "FeatureCollection").then(Feature::default)?;
        self.properties(node, "", &mut feature)?;
        let id = attribute(node, "id").map_or_default(|id| format!(r#""id":{},"#, json!(id)));
        let geometry = feature.geometry.as_deref().unwrap_or("null");
        Some(format!(
            r#"{{{id}"properties":{{{}}},"geometry":{geometry}}}"#,
            feature.members.join(",")
        ))
    }

    fn properties(&self, node: Node<'_, '_>, prefix: &str, feature: &mut Feature) -> Option<()> {
        // `boundedBy` is only the feature's bounding box.
        for property in elements(node).filter(|it| name(*it) != "boundedBy") {
            let key = format!("{prefix:.200}{}", name(property));
            let value = match elements(property).next() {
                Some(shape) if SHAPES.contains(&name(shape)) && feature.geometry.is_none() => {
                    feature.geometry = Some(self.geometry(shape)?);
                    continue;
                }
                Some(shape) if SHAPES.contains(&name(shape)) => self.geometry(shape)?,
                Some(_) => {
                    self.properties(property, &format!("{key}."), feature)?;
                    continue;
                }
                None if property.has_children() => json!(text(property)).to_string(),
                // An empty element may refer to its value by `xlink:href`.
                None => json!(attribute(property, "href")).to_string(),
            };

            let count = feature.counts.entry(key.clone()).or_default();
            *count += 1;
            let key = if *count > 1 { format!("{key} ({count})") } else { key };
            feature.members.push(format!("{}:{value}", json!(key)));
        }
        Some(())
    }

    fn geometry(&self, node: Node<'_, '_>) -> Option<String> {
        let is_unsupported = |element: Node<'_, '_>| {
            ["Arc", "Circle", "Spline", "Bezier", "Solid"]
                .iter()
                .any(|word| name(element).contains(word))
                || element.attribute("srsName").is_some_and(|name| Crs::parse(name) != self.crs)
        };
        if node.descendants().any(is_unsupported) {
            return None;
        }

        let descendants_named = |names: [&'static str; 2]| {
            node.descendants().filter(move |element| names.contains(&name(*element)))
        };
        let line = |node| list(self.positions(node)?.into_iter().map(Some));
        let (kind, parts): (_, Vec<Option<String>>) = match name(node) {
            "MultiGeometry" => {
                let parts =
                    list(elements(node).flat_map(elements).map(|element| self.geometry(element)))?;
                return Some(format!(r#"{{"type":"GeometryCollection","geometries":{parts}}}"#));
            }
            "Point" | "MultiPoint" => {
                ("Point", self.positions(node)?.into_iter().map(Some).collect())
            }
            name if name.ends_with("Surface") || name.ends_with("Polygon") => (
                "Polygon",
                descendants_named(["Polygon", "PolygonPatch"])
                    .map(|element| list(elements(element).map(line)))
                    .collect(),
            ),
            _ => ("LineString", descendants_named(["LineString", "Curve"]).map(line).collect()),
        };

        Some(match parts.as_slice() {
            [only] if !name(node).starts_with("Multi") => object(kind, only.as_ref()?),
            _ => object(&format!("Multi{kind}"), &list(parts.into_iter())?),
        })
    }

    fn positions(&self, node: Node<'_, '_>) -> Option<Vec<String>> {
        let mut positions = Vec::new();
        for list in node
            .descendants()
            .filter(|child| ["pos", "posList", "coordinates"].contains(&name(*child)))
        {
            let text = text(list);
            let numbers = text.split_whitespace().flat_map(|tuple| tuple.split(','));
            let numbers: Vec<f64> =
                numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?;

            let stated = list
                .ancestors()
                .find_map(|ancestor| ancestor.attribute("srsDimension")?.parse().ok());
            let dimension = match name(list) {
                "pos" => numbers.len(),
                "coordinates" => {
                    text.split_whitespace().next().map_or(2, |tuple| tuple.split(',').count())
                }
                _ => stated.unwrap_or(2),
            };

            for tuple in numbers.chunks(dimension.max(2)) {
                let first = *tuple.first()?;
                let second = *tuple.get(1)?;
                let (x, y) = if self.is_north_first { (second, first) } else { (first, second) };
                positions.push(position(x, y, tuple.get(2).copied())?);
            }
        }
        Some(positions)
    }
}
