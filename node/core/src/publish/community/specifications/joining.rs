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
use crate::publish::listing::attachments::checked;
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

        self.blocking(move |this| {
            let index = &this.index;
            let description = match dataset {
                Some(id) => Some(index.described(&DatasetName::Id(id))?.description),
                None => None,
            };
            let stated = match &description {
                Some(description) => index.followed_iris(&index.own(), description)?,
                None => Vec::new(),
            };

            let mut seen: BTreeSet<String> = stated.iter().map(|iri| iri_key(iri)).collect();
            let mut joining = Joining::default();
            for name in &names {
                let iri = iri_of(name, index)?;
                let claimants = index.specifications_claiming(core::slice::from_ref(&iri))?;
                if joining.follow(claimants) == 0 {
                    joining.warnings.push(unclaimed(&iri, language));
                }
                if seen.insert(iri_key(&iri)) {
                    joining.iris.push(iri);
                }
            }
            joining.follow(index.specifications_claiming(&stated)?);

            // Dela makes IRIs that begin with `urn:dela:`. A dataset with another IRI may have been
            // imported, and the next import would then undo the change.
            if !joining.iris.is_empty()
                && let Some(id) = dataset
                && let Some(description) = description
                && !this.needs_attachment(&id)?
                && !description.iri().starts_with("urn:dela:")
            {
                joining.warnings.push(may_be_imported(description.iri(), language));
            }
            Ok(joining)
        })
        .await
    }

    /// Adds `dcterms:conformsTo` with these IRIs to one of the agency's datasets.
    pub async fn join(&self, dataset: EntityId, iris: Vec<String>) -> Result<(), PublishError> {
        if iris.is_empty() {
            return Ok(());
        }
        let locked = self.lock_for_publishing().await?;
        let attached = iris.clone();
        let attachment = self.blocking(move |this| {
            if !this.needs_attachment(&dataset)? {
                return Ok(None);
            }
            checked(&this.attached_to(dataset, &attached)?).map(Some)
        });

        let statements = attachment.await?.into_iter().chain(locked.joined(dataset, iris).await?);
        locked.send(statements.collect()).await?;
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
    pub(in crate::publish) async fn joined(
        &self,
        dataset: EntityId,
        iris: Vec<String>,
    ) -> Result<Option<Statement>, PublishError> {
        let name = DatasetName::Id(self.publisher.own_dataset(DatasetName::Id(dataset)).await?);
        // A listed dataset gets an attachment instead.
        if iris.is_empty() || self.blocking(move |this| this.is_listed(&dataset)).await? {
            return Ok(None);
        }
        let joined = self.blocking(move |this| {
            with_conforms_to(this.index.described(&name)?.description, &iris)
        });
        Ok(Some(Statement::describe(RecordKind::Dataset, &joined.await?)))
    }
}

impl Joining {
    /// Adds the specifications that are not listed yet, and returns how many were given.
    fn follow(&mut self, specifications: Vec<Arc<Specification>>) -> usize {
        let count = specifications.len();
        for one in specifications {
            if self.specifications.iter().all(|listed| listed.id != one.id) {
                self.specifications.push(one);
            }
        }
        count
    }
}

/// Returns the IRI that a name stands for: itself, or the main IRI of the specification with that
/// id.
fn iri_of(name: &str, index: &Index) -> Result<String, PublishError> {
    if address_meant(name).contains(':') {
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
        .map(|(subject, key, object)| (subject.clone(), key.to_owned(), object.clone()));
    let dataset = Node::Iri(description.iri().to_owned());
    let added = iris.iter().map(|iri| {
        (dataset.clone(), term::DCTERMS_CONFORMS_TO.to_owned(), Object::Iri(iri.clone()))
    });
    let joined = Description::new(description.iri(), existing.chain(added));
    joined.map_err(|error| refused_form(&error.into()))
}

fn unclaimed(iri: &str, language: Language) -> Finding {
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

fn may_be_imported(iri: &str, language: Language) -> Finding {
    let message = words(
        "om datamängden importeras från en fil igen måste filen också ha dcterms:conformsTo",
        "if you import this dataset from a file again, that file must have dcterms:conformsTo too",
    );
    let why = words("en import ersätter beskrivningen", "an import replaces the description");
    let remedy = words("lägg till det i filen", "add it to the file");
    finding("import-may-undo", iri, message.text(language).to_owned(), why, remedy, language)
}
