//! Turns the schema of a file into columns: their names, types and nesting.

use parquet::basic::{ConvertedType, Repetition, Type as Physical};
use parquet::schema::types::{ColumnDescPtr, SchemaDescriptor, Type};
use serde_json::Value;

use super::encoding::Width;
use super::value::Format;
use crate::model::column::Heading;
use crate::model::grid::Draft;
use crate::read::scalar::has_long_integers;
use crate::text::kind::Kind;

/// A field with a primitive type.
pub(super) struct Leaf {
    /// The names of its groups and of itself, such as `address.street`.
    pub(super) name: String,
    pub(super) descriptor: ColumnDescPtr,
    pub(super) format: Format,
    pub(super) width: Width,
    /// For each list or map around it, the definition level at which that has items.
    pub(super) lists: Vec<u32>,
    /// The definition level of a value that is present.
    pub(super) defined: u32,
}

/// The position of a field in the schema.
#[derive(Clone, Default)]
struct Path<'a> {
    names: Vec<&'a str>,
    lists: Vec<u32>,
    defined: u32,
}

/// Returns all leaves in the order of the column chunks. `geo` describes the geometry columns.
pub(super) fn all(schema: &SchemaDescriptor, geo: &Value) -> Vec<Leaf> {
    let mut paths = Vec::new();
    for field in schema.root_schema().get_fields() {
        collect_leaf_paths(field, Path::default(), Wrapping::None, &mut paths);
    }

    let leaf = |(path, descriptor): (Path<'_>, &ColumnDescPtr)| {
        let name = path.names.join(".");
        let encoding = geo.get(&name).and_then(|column| column.get("encoding")?.as_str());
        let width = plain_width(descriptor);
        let format = Format::of(descriptor, encoding == Some("WKB"));
        let Path { lists, defined, .. } = path;
        Leaf { name, descriptor: descriptor.clone(), format, width, lists, defined }
    };
    paths.into_iter().zip(schema.columns()).map(leaf).collect()
}

fn plain_width(descriptor: &ColumnDescPtr) -> Width {
    match descriptor.physical_type() {
        Physical::BOOLEAN => Width::Bit,
        Physical::INT32 | Physical::FLOAT => Width::Bytes(4),
        Physical::INT64 | Physical::DOUBLE => Width::Bytes(8),
        Physical::INT96 => Width::Bytes(12),
        Physical::BYTE_ARRAY => Width::Variable,
        Physical::FIXED_LEN_BYTE_ARRAY => {
            Width::Bytes(usize::try_from(descriptor.type_length()).unwrap_or(usize::MAX))
        }
    }
}

/// Whether a field only serves to represent a list or a map, so that its name means nothing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Wrapping {
    None,
    Repeated,
    Element,
}

fn collect_leaf_paths<'a>(
    field: &'a Type,
    mut path: Path<'a>,
    wrapping: Wrapping,
    paths: &mut Vec<Path<'a>>,
) {
    let info = field.get_basic_info();
    if wrapping == Wrapping::None {
        path.names.push(field.name());
    }

    let repetition = if info.has_repetition() { info.repetition() } else { Repetition::REQUIRED };
    // Each field on the path that may be absent adds a definition level.
    path.defined += u32::from(repetition != Repetition::REQUIRED);
    if repetition == Repetition::REPEATED {
        path.lists.push(path.defined);
    }
    if field.is_primitive() {
        return paths.push(path);
    }

    // A list or map wraps its items in extra groups, whose names are left out of the column's name.
    let children = field.get_fields();
    let children_wrapping = match info.converted_type() {
        _ if children.len() > 1 => Wrapping::None,
        ConvertedType::LIST | ConvertedType::MAP => Wrapping::Repeated,
        _ if wrapping == Wrapping::Repeated && field.name() != "array" => Wrapping::Element,
        _ => Wrapping::None,
    };
    for child in children {
        collect_leaf_paths(child, path.clone(), children_wrapping, paths);
    }
}

impl Leaf {
    /// Returns the heading of the column, whose values are in `draft`.
    pub(super) fn heading(&self, draft: &Draft) -> Heading {
        let declared = match self.format {
            _ if !self.lists.is_empty() => Some(Kind::Text),
            // Inference takes them for identifiers.
            Format::Integer { .. } if has_long_integers(draft) => None,
            format => Some(format.kind()),
        };
        Heading { name: self.name.clone(), declared, ..Heading::default() }
    }
}
