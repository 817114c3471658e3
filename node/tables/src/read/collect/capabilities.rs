//! Reads the capabilities of a Web Feature Service, for the facts that its pages leave out.
//!
//! The document lists every layer and can be slow to produce, so it is fetched only when needed.

use roxmltree::Node;
use url::Url;

use super::api::with_parameters;
use super::document::{ACCEPT_XML, ServerDocument, find_all, local_name};
use super::{Failure, Server, optional, wfs};

#[derive(Default)]
pub(super) struct Capabilities {
    /// The most rows in one response.
    pub(super) rows_max: Option<u64>,
    /// The name of the layer's default coordinate system.
    pub(super) system: Option<String>,
    /// Whether the server offers `DescribeFeatureType`.
    pub(super) describes_layers: bool,
}

impl Capabilities {
    /// Returns the capabilities for the layer of a query. They are empty if the server has none.
    pub(super) fn fetch(server: Server<'_>, query: &Url) -> Result<Self, Failure> {
        let url = with_parameters(
            &wfs::operation(query, "GetCapabilities"),
            &[("typeName", ""), ("typeNames", "")],
        );
        let Some(response) = optional(ServerDocument::fetch(server, url, ACCEPT_XML))? else {
            return Ok(Self::default());
        };
        let Some(document) = response.xml("WFS_Capabilities", "the server's capabilities")? else {
            return Ok(Self::default());
        };

        let root = document.root();
        let layer = find_layer(root, &wfs::layer(query));
        let system = layer.and_then(|layer| text_of(layer, &["DefaultCRS", "DefaultSRS", "SRS"]));
        Ok(Self {
            rows_max: rows_max(root),
            system: system.map(str::to_owned),
            describes_layers: offers_operation(root, "DescribeFeatureType"),
        })
    }
}

fn rows_max(root: Node<'_, '_>) -> Option<u64> {
    find_all(root, "Constraint")
        .filter(|constraint| {
            matches!(constraint.attribute("name"), Some("CountDefault" | "DefaultMaxFeatures"))
        })
        .filter_map(|limit| text_of(limit, &["DefaultValue", "Value"])?.parse().ok())
        .min()
}

fn offers_operation(root: Node<'_, '_>, operation: &str) -> bool {
    // Version 1.0 has an element for each operation.
    root.descendants()
        .any(|element| element.attribute("name").unwrap_or(element.tag_name().name()) == operation)
}

/// Finds a layer by its full name, or else by a name that is unique without its prefix.
fn find_layer<'a, 'i>(root: Node<'a, 'i>, wanted: &str) -> Option<Node<'a, 'i>> {
    let similar: Vec<_> = find_all(root, "FeatureType")
        .filter(|layer| text_of(*layer, &["Name"]).map(local_name) == Some(local_name(wanted)))
        .collect();
    similar
        .iter()
        .copied()
        .find(|layer| similar.len() == 1 || text_of(*layer, &["Name"]) == Some(wanted))
}

fn text_of<'a>(node: Node<'a, '_>, names: &[&'static str]) -> Option<&'a str> {
    names.iter().find_map(|name| find_all(node, name).next()?.text()).map(str::trim)
}
