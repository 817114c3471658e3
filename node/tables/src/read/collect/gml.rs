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

fn tag_name<'a>(node: Node<'a, '_>) -> &'a str {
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
    if !is_shallow(xml) {
        return Err(no_rows());
    }
    let document = Document::parse(xml).map_err(|_| no_rows())?;
    let root = document.root_element();
    if let Some(report) =
        root.descendants().find(|node| tag_name(*node).ends_with("ExceptionReport"))
    {
        return Err(server_error(&text(report)));
    }
    if tag_name(root) != "FeatureCollection" {
        return Err(no_rows());
    }

    let system = root.descendants().find_map(|node| node.attribute("srsName"));
    let crs = system.and_then(Crs::parse);
    // Only these forms of a name mean EPSG's order of the axes.
    let has_epsg_axis_order = system.is_some_and(|system| {
        (system.starts_with("urn:") || system.contains("/def/crs/")) && !system.contains("CRS84")
    });
    let reader =
        Reader { crs, is_north_first: has_epsg_axis_order && crs.is_some_and(Crs::is_north_first) };

    let members = elements(root)
        .filter(|node| ["member", "featureMember", "featureMembers"].contains(&tag_name(*node)));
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

/// Returns how many numbers each position has in an element with this text and count of numbers.
fn dimension(list: Node<'_, '_>, text: &str, numbers: usize) -> usize {
    match tag_name(list) {
        "pos" => numbers,
        // In GML 2, commas join the numbers of a position.
        "coordinates" => text.split_whitespace().next().map_or(2, |tuple| tuple.split(',').count()),
        _ => list
            .ancestors()
            .find_map(|ancestor| ancestor.attribute("srsDimension")?.parse().ok())
            .unwrap_or(2),
    }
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
        let mut feature = (tag_name(node) != "FeatureCollection").then(Feature::default)?;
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
        for property in elements(node).filter(|child| tag_name(*child) != "boundedBy") {
            let key = format!("{prefix:.200}{}", tag_name(property));
            let value = match elements(property).next() {
                Some(shape) if SHAPES.contains(&tag_name(shape)) && feature.geometry.is_none() => {
                    feature.geometry = Some(self.geometry(shape)?);
                    continue;
                }
                Some(shape) if SHAPES.contains(&tag_name(shape)) => self.geometry(shape)?,
                Some(_) => {
                    self.properties(property, &format!("{key}."), feature)?;
                    continue;
                }
                None if property.has_children() => json!(text(property)).to_string(),
                // An empty element may refer to its value by `xlink:href`.
                None => json!(attribute(property, "href")).to_string(),
            };

            // A repeated element gets a column of its own, with a number.
            let count = feature.counts.entry(key.clone()).or_default();
            *count += 1;
            let key = if *count > 1 { format!("{key} ({count})") } else { key };
            feature.members.push(format!("{}:{value}", json!(key)));
        }
        Some(())
    }

    fn geometry(&self, node: Node<'_, '_>) -> Option<String> {
        if node.descendants().any(|element| self.is_unsupported(element)) {
            return None;
        }

        let descendants_named = |names: [&'static str; 2]| {
            node.descendants().filter(move |element| names.contains(&tag_name(*element)))
        };
        let line_of = |node| list(self.positions(node)?.into_iter().map(Some));
        let (kind, parts): (_, Vec<Option<String>>) = match tag_name(node) {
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
                    .map(|element| list(elements(element).map(line_of)))
                    .collect(),
            ),
            _ => ("LineString", descendants_named(["LineString", "Curve"]).map(line_of).collect()),
        };

        Some(match parts.as_slice() {
            [only] if !tag_name(node).starts_with("Multi") => object(kind, only.as_ref()?),
            _ => object(&format!("Multi{kind}"), &list(parts.into_iter())?),
        })
    }

    /// Returns whether an element is curved or solid, or in another system than the page.
    fn is_unsupported(&self, element: Node<'_, '_>) -> bool {
        let unsupported = ["Arc", "Circle", "Spline", "Bezier", "Solid"];
        unsupported.iter().any(|word| tag_name(element).contains(word))
            || element.attribute("srsName").is_some_and(|name| Crs::parse(name) != self.crs)
    }

    fn positions(&self, node: Node<'_, '_>) -> Option<Vec<String>> {
        let mut positions = Vec::new();
        let has_numbers = |element: &Node<'_, '_>| {
            ["pos", "posList", "coordinates"].contains(&tag_name(*element))
        };
        for list in node.descendants().filter(has_numbers) {
            let text = text(list);
            let numbers = text.split_whitespace().flat_map(|tuple| tuple.split(','));
            let numbers: Vec<f64> =
                numbers.map(|number| number.parse().ok()).collect::<Option<_>>()?;

            for tuple in numbers.chunks(dimension(list, &text, numbers.len()).max(2)) {
                let first = *tuple.first()?;
                let second = *tuple.get(1)?;
                let (x, y) = if self.is_north_first { (second, first) } else { (first, second) };
                positions.push(position(x, y, tuple.get(2).copied())?);
            }
        }
        Some(positions)
    }
}
