//! Lists the values that differ between two descriptions of an entry.
//!
//! A value is identified by its path from the entry, so a part that only gets another IRI is no
//! difference.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use dela_protocol::api::{DescriptionChanges, PropertyValue};
use dela_protocol::dcat::term;
use dela_protocol::description::Description;

use super::patch::urls_of;
use crate::text::truncated;
use crate::triples::{DescriptionExt as _, tag_of};

/// The maximum length of a path, and of a distribution's URL. Both are repeated for many values.
const LABEL_CHARS_MAX: usize = 300;

/// Returns the values that only one of the descriptions has.
pub fn between(before: &Description, after: &Description) -> DescriptionChanges {
    let old = values(before);
    let new = values(after);
    let mut changes = DescriptionChanges::default();
    changes.removed = old.difference(&new).cloned().collect();
    changes.added = new.difference(&old).cloned().collect();
    changes
}

/// Returns the properties that have fewer values than before. A replaced value is no loss.
pub fn lost_properties(changes: &DescriptionChanges) -> Vec<String> {
    let mut losses: BTreeMap<&str, i64> = BTreeMap::new();
    for (values, step) in [(&changes.removed, 1), (&changes.added, -1)] {
        for value in values {
            // The licence moves between a dataset and its distributions.
            let is_licence = value.property == "distribution.licence";
            *losses.entry(if is_licence { "licence" } else { &value.property }).or_default() +=
                step;
        }
    }
    losses.into_iter().filter(|(_, lost)| *lost > 0).map(|(name, _)| name.to_owned()).collect()
}

fn values(description: &Description) -> BTreeSet<PropertyValue> {
    let mut found = BTreeSet::new();
    let mut visited = BTreeSet::from([description.entity()]);
    let mut queue = VecDeque::from([(description.entity(), PropertyValue::default())]);
    while let Some((node, parent)) = queue.pop_front() {
        let properties = description.subject(&node).into_iter().flat_map(|part| &part.properties);
        for property in properties.filter(|property| property.predicate != term::RDF_TYPE) {
            let path = format!("{}.{}", parent.property, field_name(&property.predicate));
            for object in &property.objects {
                let mut value = parent.clone();
                value.property = truncated(path.trim_start_matches('.'), LABEL_CHARS_MAX);
                let is_distribution = property.predicate == term::DCAT_DISTRIBUTION;
                let part = object.as_node().filter(|part| description.subject(part).is_some());
                // The IRI of such a part only names it. Other IRIs, such as a theme's, are values.
                let is_own_part = part.is_some()
                    && (is_distribution
                        || object.text().is_some_and(|iri| iri.starts_with(description.iri())));
                if let Some(part) = part.filter(|part| visited.insert(part.clone())) {
                    if is_distribution {
                        let url = urls_of(description, &part).first().copied();
                        value.distribution = url.map(|url| truncated(url, LABEL_CHARS_MAX));
                    }
                    queue.push_back((part, value.clone()));
                }
                if let Some(text) = object.text().filter(|_| !is_own_part) {
                    text.clone_into(&mut value.value);
                    value.language = tag_of(object).map(str::to_owned);
                    found.insert(value);
                }
            }
        }
    }
    found
}

/// Returns the API's name for a property, or else its local name.
fn field_name(property: &str) -> &str {
    match property {
        term::DCTERMS_LICENSE => "licence",
        term::DCTERMS_ACCESS_RIGHTS => "access_rights",
        term::DCTERMS_ACCRUAL_PERIODICITY => "frequency",
        term::DCTERMS_CONFORMS_TO => "conforms_to",
        term::DCAT_LANDING_PAGE => "landing_page",
        term::DCAT_ACCESS_URL => "access_url",
        term::DCAT_DOWNLOAD_URL => "download_url",
        term::DCAT_CONTACT_POINT => "contact",
        term::VCARD_FN => "name",
        term::VCARD_HAS_EMAIL => "email",
        term::VCARD_HAS_TELEPHONE => "telephone",
        other => other.rsplit(['/', '#', ':']).next().unwrap_or(other),
    }
}
