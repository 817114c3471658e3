//! Reads the types of a WFS layer from the XML Schema that `DescribeFeatureType` returns.

use roxmltree::Node;
use url::Url;

use super::{FieldType, Fields, unless_untyped};
use crate::read::collect::capabilities::Capabilities;
use crate::read::collect::document::{ACCEPT_XML, ServerDocument, find_all, local_name};
use crate::read::collect::{Failure, Server, optional, wfs};

pub(super) fn fetch(server: Server<'_>, query: &Url) -> Result<Fields, Failure> {
    let url = wfs::operation(query, "DescribeFeatureType");
    let response = match ServerDocument::fetch(server, url, ACCEPT_XML) {
        // This status is used both for a missing operation and for one that fails.
        Err(failure @ Failure::Request(Some(400)))
            if Capabilities::fetch(server, query)?.describes_layers =>
        {
            return Err(failure);
        }
        response => optional(response)?,
    };
    let Some(response) = response else { return Ok(Fields::new()) };
    let document = response.xml("schema", "the layer's description")?;
    Ok(document.map_or_default(|schema| parse(schema.root_element(), &wfs::layer(query))))
}

fn parse(schema: Node<'_, '_>, layer: &str) -> Fields {
    let content =
        find_type(schema, local_name(layer)).and_then(|kind| find_all(kind, "sequence").next());
    let mut fields: Fields = content.iter().flat_map(Node::children).filter_map(field).collect();
    if !is_from_mapserver(schema) {
        return fields;
    }
    // MapServer calls every column a string unless `gml_types` is set, and adds `Z` to local times.
    fields = unless_untyped(fields);
    fields.retain(|_, kind| *kind != FieldType::Instant);
    fields
}

/// Recognises MapServer by the fixed parts of its schemas, since its namespace can be configured.
fn is_from_mapserver(schema: Node<'_, '_>) -> bool {
    schema.attribute("version") == Some("0.1")
        && schema.default_namespace() == schema.tag_name().namespace()
}

/// Finds the definition of a layer's type. Some servers describe all their layers at once.
fn find_type<'a, 'i>(schema: Node<'a, 'i>, layer: &str) -> Option<Node<'a, 'i>> {
    let find = |tag: &str, name: &str| {
        schema
            .children()
            .find(|child| child.tag_name().name() == tag && child.attribute("name") == Some(name))
    };
    let Some(element) = find("element", layer) else {
        return find("complexType", &format!("{layer}Type"));
    };
    element.attribute("type").map_or(Some(element), |name| find("complexType", local_name(name)))
}

fn field(element: Node<'_, '_>) -> Option<(String, FieldType)> {
    let restricted = || {
        let simple = element.children().find(|child| child.tag_name().name() == "simpleType")?;
        find_all(simple, "restriction").next()?.attribute("base")
    };
    let kind = match local_name(element.attribute("type").or_else(restricted)?) {
        "string" | "normalizedString" | "token" => FieldType::Text,
        "decimal" | "double" | "float" | "integer" | "long" | "int" | "short" => FieldType::Number,
        "dateTime" => FieldType::Instant,
        // GML's geometry types have such names, as in `PointPropertyType`.
        geometry if geometry.ends_with("PropertyType") => return None,
        _ => FieldType::Other,
    };
    Some((element.attribute("name")?.to_owned(), kind))
}
