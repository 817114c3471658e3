//! Adds the labels of an ArcGIS layer's coded values and subtypes, in a column after each code.

use std::borrow::Cow;
use std::collections::HashMap;

use serde_json::value::RawValue;

use crate::read::json::raw::{self, Members};

/// Labels as JSON strings, by their codes.
type Domain = HashMap<String, Box<RawValue>>;

/// The coded columns of a layer.
#[derive(Default)]
pub(super) struct Labels {
    /// The column with a row's subtype.
    subtype_column: String,
    columns: HashMap<String, CodedColumn>,
}

struct CodedColumn {
    label_column: String,
    domain: Domain,
    /// The domains that subtypes have in its place.
    of_subtypes: HashMap<String, Domain>,
}

fn code_of(value: &Members<'_>) -> String {
    value.first_text(&["code", "id"]).unwrap_or_default().into_owned()
}

fn domain(values: &[&RawValue]) -> Domain {
    let values = values.iter().filter_map(|value| Members::of(value));
    values.filter_map(|value| Some((code_of(&value), value.find("name")?.to_owned()))).collect()
}

/// Returns the domain that each subtype has for a column, if it has one, by the subtype's code.
fn domains_of_subtypes(subtypes: &[Members<'_>], column: &str) -> HashMap<String, Domain> {
    let domain_of = |subtype: &Members<'_>| {
        domain(&subtype.object("domains").object(column).items("codedValues"))
    };
    subtypes
        .iter()
        .map(|subtype| (code_of(subtype), domain_of(subtype)))
        .filter(|(_, domain)| !domain.is_empty())
        .collect()
}

impl Labels {
    pub(super) fn of_layer(layer: &Members<'_>, fields: &[Members<'_>]) -> Self {
        let (subtype_field, subtypes) = match layer.items("subtypes") {
            subtypes if subtypes.is_empty() => (layer.text("typeIdField"), layer.items("types")),
            subtypes => (layer.text("subtypeField"), subtypes),
        };
        let described: Vec<_> =
            subtypes.iter().filter_map(|subtype| Members::of(subtype)).collect();

        let mut labels = Self::default();
        for field in fields {
            let name = field.text("name").into_owned();
            let mut own_domain = domain(&field.object("domain").items("codedValues"));
            if name.eq_ignore_ascii_case(&subtype_field) {
                // The subtypes themselves label the codes of this column.
                own_domain = domain(&subtypes).into_iter().chain(own_domain).collect();
                labels.subtype_column.clone_from(&name);
            }
            let of_subtypes = domains_of_subtypes(&described, &name);

            // Many domains only list the allowed words.
            let mut coded_values = own_domain.iter().chain(of_subtypes.values().flatten());
            if coded_values.all(|(code, label)| raw::text(label) == *code) {
                continue;
            }

            let mut label_column = format!("{name}_label");
            while fields.iter().any(|other| other.text("name") == label_column) {
                label_column.push('_');
            }
            labels
                .columns
                .insert(name, CodedColumn { label_column, domain: own_domain, of_subtypes });
        }
        labels
    }

    /// Returns a row with its labels. A code that the layer does not describe gets none.
    pub(super) fn add_to<'a>(&'a self, row: Members<'a>) -> Members<'a> {
        if self.columns.is_empty() {
            return row;
        }

        let subtype = row.find(&self.subtype_column).map(raw::text);
        let mut labelled = Vec::new();
        for (name, code) in row.entries {
            let column = self.columns.get(&*name);
            labelled.push((name, code));
            let Some(column) = column else { continue };
            let domain = match &subtype {
                Some(subtype) => column.of_subtypes.get(&**subtype).or(Some(&column.domain)),
                // The query has left out the subtype, on which the code's meaning may depend.
                None => column.of_subtypes.is_empty().then_some(&column.domain),
            };
            let label = domain.and_then(|domain| domain.get(&*raw::text(code)));
            labelled.push((
                Cow::Borrowed(&*column.label_column),
                label.map_or(RawValue::NULL, Box::as_ref),
            ));
        }
        Members { entries: labelled }
    }
}
