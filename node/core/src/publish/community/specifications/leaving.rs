//! Removes a dataset from a specification, by deleting its `dcterms:conformsTo`.
//!
//! Invariant: links to other specifications and standards stay.

use std::collections::BTreeSet;
use std::sync::Arc;

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, DescriptionError, Node, Object};
use dela_protocol::id::EntityId;
use dela_protocol::record::Statement;

use crate::publish::{PublishError, Publisher, refused_form};
use crate::query::DatasetName;
use crate::query::specifications::Specification;

impl Publisher {
    /// Makes one of the agency's datasets, and its distributions, stop following a specification.
    pub async fn leave(
        &self,
        dataset: EntityId,
        specification: Arc<Specification>,
    ) -> Result<(), PublishError> {
        if self.blocking(move |this| this.needs_attachment(&dataset)).await? {
            return self.detach(dataset.to_string(), specification).await.map(drop);
        }
        let locked = self.lock_for_publishing().await?;
        self.own_dataset(DatasetName::Id(dataset)).await?;
        let unlinking =
            self.blocking(move |this| this.without_specification(dataset, &specification));
        if let Some(statement) = unlinking.await? {
            locked.send(vec![statement]).await?;
        }
        drop(locked);
        self.wait_for_participants().await
    }

    /// Returns the statement that removes a dataset's links to a specification, if it has any. Reads the disk.
    pub(in crate::publish) fn without_specification(
        &self,
        dataset: EntityId,
        specification: &Specification,
    ) -> Result<Option<Statement>, PublishError> {
        let Some((kind, published)) = self.published_entry(&dataset)? else { return Ok(None) };
        let unlinked = without_links(&published, |iri| specification.claims(iri))
            .map_err(|error| refused_form(&error.into()))?;
        Ok((unlinked != published).then(|| Statement::describe(kind, &unlinked)))
    }
}

/// Returns a description without its links to a specification, and without the statements that
/// only those links led to.
fn without_links(
    description: &Description,
    is_claimed: impl Fn(&str) -> bool,
) -> Result<Description, DescriptionError> {
    let is_link = |property: &str, object: &Object| {
        property == term::DCTERMS_CONFORMS_TO && object.text().is_some_and(&is_claimed)
    };

    // Walking the graph from the dataset also drops the triples that only those links led to.
    let mut visited = BTreeSet::new();
    let mut kept_triples = Vec::new();
    let mut to_visit = vec![Node::Iri(description.iri().to_owned())];
    while let Some(node) = to_visit.pop() {
        let Some(subject) = description.subject(&node) else { continue };
        if !visited.insert(node.clone()) {
            continue;
        }
        for property in &subject.properties {
            let predicate = property.predicate.as_ref();
            for object in property.objects.iter().filter(|object| !is_link(predicate, object)) {
                to_visit.extend(object.as_node());
                kept_triples.push((node.clone(), predicate.to_owned(), object.clone()));
            }
        }
    }
    Description::new(description.iri(), kept_triples)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn description_of(triples: &[(&str, &str, &str)]) -> Description {
        let triples = triples.iter().map(|(subject, property, object)| {
            let object = Object::Iri((*object).to_owned());
            (Node::Iri((*subject).to_owned()), (*property).to_owned(), object)
        });
        Description::new("urn:d", triples).unwrap()
    }

    #[test]
    fn only_the_links_to_the_specification_are_removed() {
        let unrelated = [
            ("urn:d", term::DCAT_DISTRIBUTION, "urn:file"),
            ("urn:file", term::DCTERMS_CONFORMS_TO, "urn:grid"),
        ];
        let about_the_specification = [
            ("urn:d", term::DCTERMS_CONFORMS_TO, "urn:spec"),
            ("urn:file", term::DCTERMS_CONFORMS_TO, "urn:spec"),
            ("urn:spec", term::FOAF_PAGE, "urn:page"),
        ];
        let whole = description_of(&[&unrelated[..], &about_the_specification[..]].concat());

        let remaining = without_links(&whole, |iri| iri == "urn:spec").unwrap();

        assert_eq!(remaining, description_of(&unrelated));
    }
}
