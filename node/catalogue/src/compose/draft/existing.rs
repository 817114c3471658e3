//! Applies form edits to an existing dataset, of which the form shows only a part.
//!
//! The triples that the form covers are those that its draft produces. An edit is the difference
//! between the triples of the old draft and those of the new one.
//!
//! Invariants:
//! - An unedited field is neither changed nor validated, so a published fault may remain.
//! - Triples that the form does not show are kept while they are reachable from the dataset.
//!   Removing a distribution also removes its properties.
//! - Changing the URL, format or name of a file or place drops the facts that would become untrue:
//!   its size, checksum, media type or outline.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, DescriptionError, Node, Object, Property, Triple};

use super::read::{LoadedForm, read};
use super::values::non_empty;
use super::write::{WriteTarget, form_id_of, write_draft};
use super::{Draft, FieldFault, Issuer};
use crate::import::{self, ImportError};
use crate::text::truncated;
use crate::triples::{DescriptionExt as _, tag_of};

/// The maximum displayed length of a preserved value, enough to recognise it.
const KEPT_CHARS_MAX: usize = 300;

/// A published dataset that is being edited in the form.
#[derive(Debug, Clone)]
pub struct Existing {
    description: Description,
    form: LoadedForm,
    /// The triples that the unedited form would produce.
    written: BTreeSet<Triple>,
    /// The validation errors of the unedited form.
    faults: Vec<FieldFault>,
}

/// Values of a dataset that the form cannot edit, and therefore preserves.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Kept {
    /// The field that cannot hold these values (`contact_name`, `d1.format`), if there is one.
    pub field: Option<String>,
    /// The IRI of the property.
    pub property: String,
    /// The index in the form of the distribution that has the property, if any.
    pub distribution: Option<usize>,
    /// The values as display text.
    pub values: Vec<Text>,
}

/// Why a draft cannot be converted to a description.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum EditError {
    /// Some fields are invalid.
    #[error("{} fields are invalid", .0.len())]
    Fields(Vec<FieldFault>),
    /// The description does not fit in a record.
    #[error(transparent)]
    Description(#[from] DescriptionError),
    /// The blank nodes could not be numbered canonically.
    #[error("could not rebuild the edited dataset: {0}")]
    Unsettled(ImportError),
}

impl Existing {
    /// Loads a dataset into the form. Any description is accepted.
    pub fn read(description: Description) -> Self {
        let form = read(&description);
        let mut existing = Self { description, form, written: BTreeSet::new(), faults: Vec::new() };
        (existing.written, existing.faults) = existing.write(&existing.form.draft, None);
        existing
    }

    /// Returns the initial contents of the form.
    pub fn draft(&self) -> &Draft {
        &self.form.draft
    }

    /// Returns the properties that prevent editing in the form. There are none any more.
    #[doc(hidden)]
    #[deprecated(note = "the form edits every dataset; `kept` lists what it leaves unchanged")]
    pub fn misfits(&self) -> impl Iterator<Item = &'static str> {
        std::iter::empty()
    }

    /// Returns how many triples the form does not show.
    #[doc(hidden)]
    #[deprecated(note = "use `kept`")]
    pub fn hidden(&self) -> usize {
        let triples = self.description.owned_triples();
        triples.filter(|triple| !self.written.contains(self.respelled(triple))).count()
    }

    /// Returns whether the dataset names a publisher.
    pub fn has_publisher(&self) -> bool {
        !self.description.entity_objects(term::DCTERMS_PUBLISHER).is_empty()
    }

    /// Lists the values that the form with this draft does not show and will preserve.
    pub fn kept(&self, draft: &Draft) -> Vec<Kept> {
        let parts = &self.form.parts;
        let mut kept = Vec::new();
        for subject in self.description.subjects() {
            let node = &subject.name;
            let form_id = form_id_of(node);
            let distribution = draft.distributions.iter().position(|edited| edited.node == form_id);
            let is_dataset = node.iri() == Some(self.description.iri());
            let is_part = [&parts.contact, &parts.period, &parts.place]
                .iter()
                .any(|part| part.as_ref() == Some(node));
            if !is_dataset && !is_part && distribution.is_none() {
                continue;
            }

            for property in &subject.properties {
                if property.predicate != term::RDF_TYPE {
                    kept.extend(self.hidden_values(node, property, distribution));
                }
            }
        }
        kept
    }

    /// Returns the values of a property that the form does not show, grouped by the field that has
    /// no room for them. `distribution` is the index of `node` in the form, if it is a
    /// distribution.
    fn hidden_values(
        &self,
        node: &Node,
        property: &Property,
        distribution: Option<usize>,
    ) -> impl Iterator<Item = Kept> {
        let mut by_field: BTreeMap<Option<String>, Vec<Text>> = BTreeMap::new();
        for object in &property.objects {
            let triple = (node.clone(), property.predicate.to_string(), object.clone());
            let is_shown = self.written.contains(self.respelled(&triple));
            if is_shown {
                continue;
            }

            let mut overflows = self.form.overflow.iter();
            let overflow =
                overflows.find(|overflow| overflow.has(node, &property.predicate, object));
            let field = overflow.map(|overflow| match distribution {
                Some(index) => format!("d{index}.{}", overflow.field),
                None => overflow.field.to_owned(),
            });
            by_field.entry(field).or_default().push(self.display_text(object));
        }

        by_field.into_iter().map(move |(field, values)| Kept {
            field,
            property: property.predicate.to_string(),
            distribution,
            values,
        })
    }

    /// Returns a value as shortened display text. A node is shown as a list of its own values.
    fn display_text(&self, object: &Object) -> Text {
        let node_values = object.as_node().into_iter().flat_map(|node| {
            let triples = self.description.triples().filter(move |(subject, ..)| **subject == node);
            triples.filter_map(|(.., value)| match value {
                Object::Literal(literal) => Some(literal.text.as_str()),
                Object::Iri(iri) => iri.strip_prefix("mailto:").or(iri.strip_prefix("tel:")),
                Object::Blank(_) => None,
            })
        });
        let node_texts: Vec<&str> = node_values.collect();

        let text = if node_texts.is_empty() {
            object.text().unwrap_or("…").to_owned()
        } else {
            node_texts.join(", ")
        };
        Text { text: truncated(&text, KEPT_CHARS_MAX), language: tag_of(object).map(str::to_owned) }
    }

    /// Applies an edited draft and returns the new description. `issuer` becomes the publisher if
    /// the dataset has none and the draft names one.
    pub fn edited(&self, draft: &Draft, issuer: Option<&Issuer>) -> Result<Description, EditError> {
        let publisher_fields =
            [&draft.publisher_name, &draft.publisher_number, &draft.publisher_type];
        let adds_publisher =
            !self.has_publisher() && publisher_fields.iter().any(|text| non_empty(text).is_some());
        let (written, mut faults) = self.write(draft, if adds_publisher { issuer } else { None });

        // A fault that the published value already had does not block an edit of other fields.
        faults.retain(|fault| !self.had_fault(draft, fault));
        if !faults.is_empty() {
            return Err(EditError::Fields(faults));
        }

        // Values that a field had no room to show are never changed.
        let is_editable = |(subject, predicate, object): &&Triple| {
            !self.form.overflow.iter().any(|overflow| overflow.has(subject, predicate, object))
        };
        let removed: BTreeSet<&Triple> =
            self.written.difference(&written).filter(is_editable).collect();
        let added: BTreeSet<&Triple> =
            written.difference(&self.written).filter(is_editable).collect();
        if removed.is_empty() && added.is_empty() {
            return Ok(self.description.clone());
        }

        let triples = self.apply_difference(&removed, &added, draft);
        canonical_description(self.description.iri(), prune_unreachable(&self.description, triples))
    }

    /// Returns whether the unedited form had the same fault for the same input.
    fn had_fault(&self, draft: &Draft, fault: &FieldFault) -> bool {
        self.faults.iter().any(|old| {
            old.fault == fault.fault
                && field_input(&self.form.draft, &old.field) == field_input(draft, &fault.field)
        })
    }

    /// Returns the published triples with an edit applied, and without those that it makes stale.
    fn apply_difference(
        &self,
        removed: &BTreeSet<&Triple>,
        added: &BTreeSet<&Triple>,
        draft: &Draft,
    ) -> BTreeSet<Triple> {
        let stale_properties = self.stale_properties(draft);
        let is_kept = |triple: &Triple| {
            let (subject, predicate, object) = triple;
            let is_removed = removed.contains(self.respelled(triple));
            let is_stale = stale_properties.contains(&(subject.clone(), predicate.as_str()));
            // A published empty text gives way to a value that is added for the same property.
            let is_empty = object.text().is_some_and(|text| text.trim().is_empty());
            let is_filled =
                is_empty && added.iter().any(|(s, p, _)| (s, p) == (subject, predicate));
            !is_removed && !is_stale && !is_filled
        };

        let kept = self.description.owned_triples().filter(is_kept);
        kept.chain(added.iter().map(|triple| (*triple).clone())).collect()
    }

    /// Converts a draft of this dataset to triples and validation errors.
    fn write(&self, draft: &Draft, issuer: Option<&Issuer>) -> (BTreeSet<Triple>, Vec<FieldFault>) {
        let target = WriteTarget {
            iri: self.description.iri().to_owned(),
            issuer,
            parts: self.form.parts.clone(),
            fresh_blank: fresh_blank(&self.description),
        };
        write_draft(draft, &target)
    }

    /// Returns a published triple in the spelling that the form would produce.
    fn respelled<'a>(&'a self, published: &'a Triple) -> &'a Triple {
        self.form.respelled.get(published).unwrap_or(published)
    }

    /// Returns the properties of distributions and places that the edit makes stale.
    fn stale_properties(&self, draft: &Draft) -> BTreeSet<(Node, &'static str)> {
        let mut stale_properties = BTreeSet::new();
        let before = &self.form.draft;
        let pairs = self.form.parts.distributions.iter().zip(&before.distributions);
        for (node, before) in pairs {
            let Some(after) = draft.distributions.iter().find(|edited| edited.node == before.node)
            else {
                continue;
            };
            if after.format != before.format {
                stale_properties.insert((node.clone(), term::DCAT_MEDIA_TYPE));
            }
            if (&after.access_url, &after.download_url)
                != (&before.access_url, &before.download_url)
            {
                stale_properties.insert((node.clone(), term::DCAT_BYTE_SIZE));
                stale_properties.insert((node.clone(), term::SPDX_CHECKSUM));
            }
        }

        if let Some(place) = &self.form.parts.place
            && draft.place_other != before.place_other
        {
            let outline = [term::DCAT_BBOX, term::DCAT_CENTROID, term::LOCN_GEOMETRY];
            stale_properties.extend(outline.map(|property| (place.clone(), property)));
        }
        stale_properties
    }
}

/// Removes the triples that the edit made unreachable from the entity. Triples that were
/// already unreachable are kept.
pub(crate) fn prune_unreachable(
    description: &Description,
    triples: BTreeSet<Triple>,
) -> BTreeSet<Triple> {
    let entity = description.entity();
    let reachable_before = reachable(&entity, description.triples().map(|(s, _, o)| (s, o)));
    let reachable_now = reachable(&entity, triples.iter().map(|(s, _, o)| (s, o)));
    let earlier_subjects: BTreeSet<&Node> =
        description.subjects().iter().map(|subject| &subject.name).collect();

    let is_kept = |(subject, ..): &Triple| {
        let was_already_unreachable =
            earlier_subjects.contains(subject) && !reachable_before.contains(subject);
        reachable_now.contains(subject) || was_already_unreachable
    };
    triples.into_iter().filter(is_kept).collect()
}

/// Returns the distribution's node, the field's name and its input. Unlike the index, the node is
/// stable when another distribution is removed.
fn field_input(draft: &Draft, field: &str) -> (String, String, String) {
    if let Some((number, part)) = Draft::in_distribution(field) {
        let mut distribution = draft.distributions.get(number).cloned().unwrap_or_default();
        let typed = distribution.field(part).cloned().unwrap_or_default();
        return (distribution.node, part.to_owned(), typed);
    }
    let typed = draft.clone().field(field).cloned().unwrap_or_default();
    (String::new(), field.to_owned(), typed)
}

/// Composes the description of a new dataset.
pub fn composed(draft: &Draft, issuer: &Issuer, iri: String) -> Result<Description, EditError> {
    let target = WriteTarget { iri, issuer: Some(issuer), ..WriteTarget::default() };
    let (triples, faults) = write_draft(draft, &target);
    if faults.is_empty() {
        canonical_description(&target.iri, triples)
    } else {
        Err(EditError::Fields(faults))
    }
}

/// Builds a description with canonically numbered blank nodes.
pub(crate) fn canonical_description(
    iri: &str,
    triples: BTreeSet<Triple>,
) -> Result<Description, EditError> {
    let description = Description::new(iri, triples)?;
    let is_blank = |(subject, _, object): (&Node, &str, &Object)| {
        matches!(subject, Node::Blank(_)) || matches!(object, Object::Blank(_))
    };
    if !description.triples().any(is_blank) {
        return Ok(description);
    }
    import::renumbered(&description).map_err(EditError::Unsettled)
}

/// Returns all nodes that are reachable from `from`, including itself.
pub(super) fn reachable<'a>(
    from: &Node,
    edges: impl Iterator<Item = (&'a Node, &'a Object)>,
) -> BTreeSet<Node> {
    let mut children: BTreeMap<&Node, Vec<Node>> = BTreeMap::new();
    for (subject, object) in edges {
        children.entry(subject).or_default().extend(object.as_node());
    }

    let mut reachable = BTreeSet::from([from.clone()]);
    let mut stack = vec![from.clone()];
    while let Some(node) = stack.pop() {
        for child in children.get(&node).into_iter().flatten() {
            if reachable.insert(child.clone()) {
                stack.push(child.clone());
            }
        }
    }
    reachable
}

/// Returns an unused blank node number.
fn fresh_blank(description: &Description) -> u32 {
    let nodes = description.triples().flat_map(|(s, _, o)| [Some(s.clone()), o.as_node()]);
    let numbers = nodes.flatten().filter_map(|node| match node {
        Node::Blank(number) => Some(number),
        Node::Iri(_) => None,
    });
    numbers.max().map_or(0, |most| most.saturating_add(1))
}
