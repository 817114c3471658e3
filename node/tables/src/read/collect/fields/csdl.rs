//! Reads the types of an OData collection from the service's `$metadata`, which is CSDL in XML.
//!
//! Invariant: only the server of the first page is contacted.

use std::collections::HashMap;

use roxmltree::Node;
use url::Url;

use super::{FieldType, Fields};
use crate::read::collect::document::{ACCEPT_XML, ServerDocument, find_all};
use crate::read::collect::{Failure, Server, optional};
use crate::read::json::raw::Members;

/// The longest chain of base types, or of steps to a collection. Real models have a few, and a
/// faulty one may have a loop.
const CHAIN_MAX: usize = 32;

pub(super) fn fetch(
    server: Server<'_>,
    page_url: &str,
    page: &Members<'_>,
) -> Result<Fields, Failure> {
    let context = page.first_text(&["@odata.context", "@context"]).unwrap_or_default();
    let Some((link, path)) = context.split_once('#').filter(|(link, _)| link.contains("metadata"))
    else {
        return Ok(Fields::new());
    };
    let url = metadata_url(page_url, link)
        .map_err(|error| Failure::new(format!("the link to $metadata is not a URL: {error}")))?;
    let Some(response) = optional(ServerDocument::fetch(server, url, ACCEPT_XML))? else {
        return Ok(Fields::new());
    };
    let document = response.xml("Edmx", "the service's $metadata")?;
    Ok(document.map_or_default(|document| Model::new(document.root()).fields(path)))
}

fn metadata_url(page_url: &str, link: &str) -> Result<Url, url::ParseError> {
    let page = Url::parse(page_url)?;
    let mut url = page.join(link)?;
    // A server behind a proxy may not know its public address.
    if url.origin() != page.origin() {
        url = page.join("$metadata")?;
    }
    // Parameters that are not OData's own may be a key or the version of the API.
    let is_custom =
        |pair: &&str| !["$", "%24", "@", "%40"].iter().any(|mark| pair.starts_with(mark));
    let custom_parameters: Vec<_> =
        page.query().into_iter().flat_map(|query| query.split('&')).filter(is_custom).collect();
    if url.query().is_none() && !custom_parameters.is_empty() {
        url.set_query(Some(&custom_parameters.join("&")));
    }
    Ok(url)
}

struct Model<'a, 'i> {
    root: Node<'a, 'i>,
    /// The definitions of types, by namespace or alias, and name.
    types: HashMap<(&'a str, &'a str), Node<'a, 'i>>,
}

impl<'a, 'i> Model<'a, 'i> {
    fn new(root: Node<'a, 'i>) -> Self {
        let mut types = HashMap::new();
        for schema in find_all(root, "Schema") {
            let prefixes =
                ["Namespace", "Alias"].into_iter().filter_map(|name| schema.attribute(name));
            for prefix in prefixes {
                for definition in
                    schema.children().filter(|child| child.tag_name().name().contains("Type"))
                {
                    if let Some(name) = definition.attribute("Name") {
                        types.insert((prefix, name), definition);
                    }
                }
            }
        }
        Self { root, types }
    }

    /// Returns the fields of the collection in a context URL. It has none if another document
    /// defines its type.
    fn fields(&self, path: &str) -> Fields {
        let members = self.row_type(path).into_iter().flat_map(|kind| self.members(kind));
        members.filter_map(|member| self.field(member)).collect()
    }

    fn find_type(&self, name: &str) -> Option<Node<'a, 'i>> {
        let name = name.trim_start_matches("Collection(").split(')').next()?;
        self.types.get(&name.rsplit_once('.')?).copied()
    }

    /// Resolves a path such as `Bad(namn,djup)`, `Bad(7)/Prover` or `Collection(Provby.Bad)`.
    fn row_type(&self, path: &str) -> Option<Node<'a, 'i>> {
        // The path is decoded as a query, so it must not have that syntax's own marks.
        let without_marks = path.replace(['=', '&'], "");
        let path: String =
            url::form_urlencoded::parse(without_marks.as_bytes()).map(|(text, _)| text).collect();
        if path.starts_with("Collection(") {
            return self.find_type(&path);
        }

        let mut current = find_all(self.root, "EntityContainer").next()?;
        for step in without_parentheses(&path).splitn(CHAIN_MAX, '/') {
            // A step is a cast to a type, or else a member of the current one.
            current = self.find_type(step).or_else(|| self.type_of_member(current, step))?;
        }
        Some(current)
    }

    fn type_of_member(&self, owner: Node<'a, 'i>, name: &str) -> Option<Node<'a, 'i>> {
        let member = self.members(owner).find(|member| member.attribute("Name") == Some(name))?;
        self.find_type(member.attribute("EntityType").or(member.attribute("Type"))?)
    }

    /// Returns the members of a type and of its base types.
    fn members(&self, kind: Node<'a, 'i>) -> impl Iterator<Item = Node<'a, 'i>> {
        let chain =
            core::iter::successors(Some(kind), |kind| self.find_type(kind.attribute("BaseType")?));
        chain.take(CHAIN_MAX).flat_map(|kind| kind.children())
    }

    fn field(&self, property: Node<'a, 'i>) -> Option<(String, FieldType)> {
        let stated = property.attribute("Type")?;
        let underlying = self.find_type(stated).and_then(|kind| kind.attribute("UnderlyingType"));
        let kind = match underlying.unwrap_or(stated).strip_prefix("Edm.")? {
            "String" => FieldType::Text,
            "Decimal" | "Double" | "Single" | "Int64" | "Int32" | "Int16" | "Byte" | "SByte" => {
                FieldType::Number
            }
            "DateTimeOffset" => FieldType::Instant,
            _ => FieldType::Other,
        };
        Some((property.attribute("Name")?.to_owned(), kind))
    }
}

/// Removes the keys and the lists of selected properties from a path.
fn without_parentheses(path: &str) -> String {
    let mut depth = 0_usize;
    let mut outside = String::new();
    for letter in path.chars() {
        match letter {
            '(' => depth += 1,
            ')' => depth = depth.saturating_sub(1),
            _ if depth == 0 => outside.push(letter),
            _ => {}
        }
    }
    outside
}
