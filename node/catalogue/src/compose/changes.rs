//! Lists the values that differ between two descriptions of an entry.
//!
//! A value is identified by its path from the entry, so a part that only gets another IRI is no
//! difference.

use std::collections::{BTreeMap, BTreeSet, VecDeque};

use dela_protocol::api::{DescriptionChanges, PropertyValue};
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node};

use super::patch::urls_of;
use crate::text::truncated;
use crate::triples::{DescriptionExt as _, tag_of};

/// The maximum length of a path, and of a distribution's URL. Both are repeated for many values.
const LABEL_CHARS_MAX: usize = 300;

/// The properties whose objects are parts of the entry.
const PARTS: [&str; 4] = [
    term::DCAT_DISTRIBUTION,
    term::DCAT_CONTACT_POINT,
    term::DCTERMS_TEMPORAL,
    term::VCARD_HAS_TELEPHONE,
];

/// Returns the values that only one of the descriptions has.
pub fn between(before: &Description, after: &Description) -> DescriptionChanges {
    let old = count_values(before);
    let new = count_values(after);
    let mut changes = DescriptionChanges::default();
    changes.removed = surplus(&old, &new);
    changes.added = surplus(&new, &old);
    changes
}

/// How often each value occurs. Two contact points can have the same address.
type Counts = BTreeMap<PropertyValue, usize>;

/// Returns each value as many times as `these` has more of it than `those`.
fn surplus(these: &Counts, those: &Counts) -> Vec<PropertyValue> {
    let repeated = these.iter().flat_map(|(value, count)| {
        let other = those.get(value).copied().unwrap_or(0);
        std::iter::repeat_n(value, count.saturating_sub(other))
    });
    repeated.cloned().collect()
}

/// Returns the properties that have fewer values than before. A replaced value is no loss.
pub fn lost_properties(changes: &DescriptionChanges) -> Vec<String> {
    let mut losses: BTreeMap<&str, i64> = BTreeMap::new();
    for (values, step) in [(&changes.removed, 1), (&changes.added, -1)] {
        for value in values {
            // The licence moves between a dataset and its distributions.
            let is_licence = value.property == "distribution.licence";
            let property = if is_licence { "licence" } else { &value.property };
            *losses.entry(property).or_default() += step;
        }
    }
    losses.into_iter().filter(|(_, lost)| *lost > 0).map(|(name, _)| name.to_owned()).collect()
}

/// Counts the values that are reachable from the entity, each with its property path.
fn count_values(description: &Description) -> Counts {
    let mut counts = Counts::new();
    let mut visited = BTreeSet::from([description.entity()]);
    let mut queue = VecDeque::from([(description.entity(), PropertyValue::default())]);

    while let Some((node, parent)) = queue.pop_front() {
        let Some(subject) = description.subject(&node) else { continue };
        for property in
            subject.properties.iter().filter(|property| property.predicate != term::RDF_TYPE)
        {
            let path = format!("{}.{}", parent.property, field_name(&property.predicate));
            for object in &property.objects {
                let mut value = parent.clone();
                value.property = truncated(path.trim_start_matches('.'), LABEL_CHARS_MAX);

                let child = object.as_node().filter(|child| description.subject(child).is_some());
                // The IRI of a part only names it. Other IRIs, such as a theme's, are values.
                let is_part = child.is_some() && PARTS.contains(&&*property.predicate);

                if let Some(child) = child
                    && visited.insert(child.clone())
                {
                    if property.predicate == term::DCAT_DISTRIBUTION {
                        value.distribution = distribution_label(description, &child);
                    }
                    queue.push_back((child, value.clone()));
                }

                if !is_part && let Some(text) = object.text() {
                    text.clone_into(&mut value.value);
                    value.language = tag_of(object).map(str::to_owned);
                    *counts.entry(value).or_default() += 1;
                }
            }
        }
    }
    counts
}

/// Returns the URL by which a change identifies a distribution.
fn distribution_label(description: &Description, distribution: &Node) -> Option<String> {
    urls_of(description, distribution).first().map(|url| truncated(url, LABEL_CHARS_MAX))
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
