//! Joins the agency's datasets to specifications, by adding `dcterms:conformsTo`.
//!
//! Invariant: joining only adds triples, and never changes a description that a source manages.

use core::time::Duration;
use std::collections::BTreeSet;
use std::sync::Arc;

use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Language, words};
use dela_protocol::api::Finding;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Node, Object};
use dela_protocol::id::EntityId;
use dela_protocol::record::{RecordKind, Statement};
use dela_tables::specification::iri_key;

use super::{absolute_iri, refused};
use crate::publish::descriptions::messages::{finding, localised};
use crate::publish::listing::attachments::attachment_statement;
use crate::publish::{PublishError, PublishGuard, Publisher, refused_form};
use crate::query::specifications::{Specification, SpecificationError};
use crate::query::{DatasetName, Index};

/// The most specifications that one request joins. A dataset has one or two.
const JOINED_MAX: usize = 10;

/// The longest wait for the search index, which normally follows within milliseconds.
const INDEXING_WAIT: Duration = Duration::from_secs(2);

/// The effects of joining a dataset to specifications.
#[derive(Debug, Clone, Default)]
#[non_exhaustive]
pub struct Joining {
    /// The IRIs that its description lacks.
    pub iris: Vec<String>,
    /// The specifications that it follows afterwards, the requested ones first.
    pub specifications: Vec<Arc<Specification>>,
    /// The problems to review.
    pub warnings: Vec<Finding>,
}

impl Publisher {
    /// Resolves the IRIs and ids of the specifications that a dataset is to join, and changes
    /// nothing. `dataset` is one of the agency's own, or `None` for a new one.
    pub async fn plan_joining(
        &self,
        dataset: Option<EntityId>,
        names: Vec<String>,
        language: Language,
    ) -> Result<Joining, PublishError> {
        if names.len() > JOINED_MAX {
            let message = format!("a dataset can join at most {JOINED_MAX} specifications at once");
            return Err(refused(message, "name only those that the file follows"));
        }

        self.blocking(move |this| this.resolve_joining(dataset, &names, language)).await
    }

    /// Does the work of [`Self::plan_joining`]. Reads the disk.
    fn resolve_joining(
        &self,
        dataset: Option<EntityId>,
        names: &[String],
        language: Language,
    ) -> Result<Joining, PublishError> {
        let index = &self.index;
        let description = match dataset {
            Some(id) => Some(index.described(&DatasetName::Id(id))?.description),
            None => None,
        };
        let followed_iris = match &description {
            Some(description) => index.followed_iris(&index.own(), description)?,
            None => Vec::new(),
        };

        let mut seen: BTreeSet<String> = followed_iris.iter().map(|iri| iri_key(iri)).collect();
        let mut joining = Joining::default();
        for name in names {
            let iri = specification_iri(name, index)?;
            let claimants = index.specifications_claiming(core::slice::from_ref(&iri))?;
            if claimants.is_empty() {
                joining.warnings.push(unclaimed_warning(&iri, language));
            }
            joining.add_specifications(claimants);
            if seen.insert(iri_key(&iri)) {
                joining.iris.push(iri);
            }
        }
        joining.add_specifications(index.specifications_claiming(&followed_iris)?);

        if joining.iris.is_empty() {
            return Ok(joining);
        }
        let (Some(id), Some(description)) = (dataset, description) else { return Ok(joining) };

        // Dela makes IRIs that begin with `urn:dela:`. A dataset with another IRI may have been
        // imported, and the next import would then undo the change.
        let is_composed_here = description.iri().starts_with("urn:dela:");
        if !self.needs_attachment(&id)? && !is_composed_here {
            joining.warnings.push(reimport_warning(description.iri(), language));
        }
        Ok(joining)
    }

    /// Adds `dcterms:conformsTo` with these IRIs to one of the agency's datasets.
    pub async fn join(&self, dataset: EntityId, iris: Vec<String>) -> Result<(), PublishError> {
        if iris.is_empty() {
            return Ok(());
        }
        let locked = self.lock_for_publishing().await?;
        // A description that a source manages cannot change, so its links go in an attachment.
        let attached_iris = iris.clone();
        let plan_attachment = move |this: &Self| {
            if !this.needs_attachment(&dataset)? {
                return Ok(None);
            }
            attachment_statement(&this.attached_to(dataset, &attached_iris)?).map(Some)
        };
        let attachment = self.blocking(plan_attachment).await?;
        let new_description = locked.joining_statement(dataset, iris).await?;

        locked.send(attachment.into_iter().chain(new_description).collect()).await?;
        drop(locked);
        self.wait_for_participants().await
    }

    /// Waits briefly until the search index lists the datasets that have just joined.
    pub async fn wait_for_participants(&self) -> Result<(), PublishError> {
        self.blocking(move |this| Ok(this.index.wait_for_search(INDEXING_WAIT).map(drop)?)).await
    }
}

impl PublishGuard {
    /// Returns the statement that adds `dcterms:conformsTo` with these IRIs to a dataset, if there
    /// are any. Fails unless the dataset is the agency's own and is published.
    pub(in crate::publish) async fn joining_statement(
        &self,
        dataset: EntityId,
        iris: Vec<String>,
    ) -> Result<Option<Statement>, PublishError> {
        let name = DatasetName::Id(self.publisher.own_dataset(DatasetName::Id(dataset)).await?);
        // A listed dataset gets an attachment instead.
        if iris.is_empty() || self.blocking(move |this| this.is_listed(&dataset)).await? {
            return Ok(None);
        }
        let description = self.blocking(move |this| {
            with_conforms_to(this.index.described(&name)?.description, &iris)
        });
        Ok(Some(Statement::describe(RecordKind::Dataset, &description.await?)))
    }
}

impl Joining {
    /// Adds the specifications that are not listed yet.
    fn add_specifications(&mut self, specifications: Vec<Arc<Specification>>) {
        for specification in specifications {
            if self.specifications.iter().all(|listed| listed.id != specification.id) {
                self.specifications.push(specification);
            }
        }
    }
}

/// Returns the IRI that a name stands for: itself, or the main IRI of the specification with that
/// id.
fn specification_iri(name: &str, index: &Index) -> Result<String, PublishError> {
    let is_iri = address_meant(name).contains(':');
    if is_iri {
        return absolute_iri(name);
    }
    match index.specification(name) {
        Ok(specification) => Ok(specification.iri().to_owned()),
        Err(SpecificationError::Index(error)) => Err(error.into()),
        Err(error) => Err(refused(
            error.to_string(),
            "give an IRI, or an id from `dela spec list` (GET /api/v1/specifications)",
        )),
    }
}

/// Returns a description with `dcterms:conformsTo` for each IRI.
pub fn with_conforms_to(
    description: Description,
    iris: &[String],
) -> Result<Description, PublishError> {
    if iris.is_empty() {
        return Ok(description);
    }

    let existing = description
        .triples()
        .map(|(subject, property, object)| (subject.clone(), property.to_owned(), object.clone()));
    let dataset = Node::Iri(description.iri().to_owned());
    let added = iris.iter().map(|iri| {
        (dataset.clone(), term::DCTERMS_CONFORMS_TO.to_owned(), Object::Iri(iri.clone()))
    });
    let joined = Description::new(description.iri(), existing.chain(added));
    joined.map_err(|error| refused_form(&error.into()))
}

fn unclaimed_warning(iri: &str, language: Language) -> Finding {
    let message = localised(
        language,
        format!("ingen specifikation använder {iri} ännu"),
        format!("no specification claims {iri} yet"),
    );
    let why = words(
        "datamängden kommer med i en gemensam tabell först när någon publicerar specifikationen",
        "the dataset is in no combined table until someone publishes the specification",
    );
    let remedy = words(
        "kontrollera stavningen med `dela spec list`, eller publicera den med `dela spec add`",
        "check the spelling against `dela spec list`, or publish it with `dela spec add`",
    );
    finding("unknown-specification", iri, message, why, remedy, language)
}

fn reimport_warning(iri: &str, language: Language) -> Finding {
    let message = words(
        "om datamängden importeras från en fil igen måste filen också ha dcterms:conformsTo",
        "if you import this dataset from a file again, that file must have dcterms:conformsTo too",
    );
    let why = words("en import ersätter beskrivningen", "an import replaces the description");
    let remedy = words("lägg till det i filen", "add it to the file");
    finding("import-may-undo", iri, message.text(language).to_owned(), why, remedy, language)
}
