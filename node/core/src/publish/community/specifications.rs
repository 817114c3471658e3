//! Publishes and withdraws the agency's specifications.
//!
//! Invariants: a specification with the same main IRI replaces the agency's earlier one and keeps
//! its id. One without an IRI is identified by its title. Nothing is signed that a node would
//! refuse to read.

use std::collections::BTreeSet;

use dela_catalogue::compose::address_meant;
use dela_catalogue::language::{Language, words};
use dela_protocol::api::{ChangeKind, Finding, ImportReport, PublishReport};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::limits::{
    SPECIFICATION_DEFINITION_BYTES_MAX, SPECIFICATION_DESCRIPTION_CHARS_MAX,
    SPECIFICATION_IRI_BYTES_MAX, SPECIFICATION_IRIS_MAX, SPECIFICATION_TITLE_CHARS_MAX,
    SPECIFICATION_VERSION_CHARS_MAX, SPECIFICATIONS_PER_AGENCY_MAX,
};
use dela_protocol::record::Statement;
use dela_protocol::specification::{Field, SpecificationBody};
use dela_tables::specification::{Definition, iri_key};
use oxiri::Iri;

use crate::publish::descriptions::messages::finding;
use crate::publish::descriptions::plan;
use crate::publish::{PublishError, Publisher, refused};
use crate::query::specifications::succession::key_of_main_iri;
use crate::query::specifications::{Specification, SpecificationError};
use crate::query::{Index, IndexError, printable};

mod joining;
mod leaving;

pub use joining::{Joining, with_conforms_to};

/// How many other specifications with the same IRI or title get a warning.
const RIVALS_SHOWN_MAX: usize = 5;

/// A specification to publish.
#[derive(Debug, Clone, Default)]
pub struct SpecificationDraft {
    /// Its title.
    pub title: String,
    /// Its description.
    pub description: Option<String>,
    /// A label for this version.
    pub version: Option<String>,
    /// The IRIs by which it is known, the main one first.
    pub iris: Vec<String>,
    /// Its columns.
    pub definition: Definition,
}

/// The result of publishing a specification.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct AddedSpecification {
    /// Its id.
    pub id: EntityId,
    /// The change, or `None` if this version was already published.
    pub change: Option<ChangeKind>,
    /// The problems to review.
    pub warnings: Vec<Finding>,
}

impl Publisher {
    /// Publishes a specification, or a new version of one.
    pub async fn add_specification(
        &self,
        draft: SpecificationDraft,
        language: Language,
    ) -> Result<AddedSpecification, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let (statement, added) =
            self.blocking(move |this| prepare_specification(&draft, &this.index, language)).await?;
        if added.change.is_some() {
            locked.send(vec![statement]).await?;
        }
        Ok(added)
    }

    /// Returns the result of [`Self::add_specification`] without signing. Reads the disk.
    pub fn plan_specification(
        &self,
        draft: &SpecificationDraft,
        language: Language,
    ) -> Result<AddedSpecification, PublishError> {
        Ok(prepare_specification(draft, &self.index, language)?.1)
    }

    /// Returns the specification that `name` identifies. Of several that claim an IRI, it is the
    /// agency's own.
    pub fn own_specification(&self, name: &str) -> Result<EntityId, SpecificationError> {
        // A copy that waits for its author's consent is in no list, but can be withdrawn by its id.
        let agency = self.index.own();
        for body in own_specification_bodies(&self.index)? {
            let id = EntityId::of(&agency, &body.iri(&agency));
            if name == id.short() || name == id.to_string() {
                return Ok(id);
            }
        }

        let mut own_claimants = self.index.specifications_claiming(&[name.to_owned()])?;
        own_claimants.retain(|claimant| claimant.agency == agency);
        match own_claimants.as_slice() {
            [only] => Ok(only.id),
            _ => Ok(self.index.specification(name)?.id),
        }
    }

    /// Withdraws one of the agency's specifications. Datasets keep their `dcterms:conformsTo`.
    pub async fn withdraw_specification(
        &self,
        id: EntityId,
        reason: &str,
    ) -> Result<PublishReport, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let agency = self.index.own();
        let record = self.blocking(move |this| Ok(this.index.reader().newest_of(&agency, &id)?));
        let body = record.await?.and_then(|record| record.specification());
        let body = body.ok_or(PublishError::NotOwn(id))?;

        let iri = body.iri(&agency);
        let published = locked.send(vec![Statement::withdraw(&iri, reason)]).await?;
        Ok(PublishReport {
            id,
            iri: body.iris.into_iter().next().unwrap_or(iri),
            title: body.title,
            change: Some(ChangeKind::Withdrawn),
            warnings: Vec::new(),
            position: published.position,
        })
    }

    /// Withdraws all of the agency's specifications, unless `report` is of a dry run, and adds a
    /// warning about each to it.
    pub(crate) async fn withdraw_specifications(
        &self,
        report: &mut ImportReport,
    ) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let agency = self.index.own();
        let bodies = self.blocking(move |this| Ok(own_specification_bodies(&this.index)?)).await?;
        if !report.dry_run && !bodies.is_empty() {
            let reason = "the agency has withdrawn everything that it published";
            let withdrawals =
                bodies.iter().map(|body| Statement::withdraw(&body.iri(&agency), reason));
            report.position = Some(locked.send(withdrawals.collect()).await?.position);
        }
        report.warnings.extend(bodies.iter().map(|body| withdrawal_warning(body, &agency)));
        Ok(())
    }
}

fn own_specification_bodies(index: &Index) -> Result<Vec<SpecificationBody>, IndexError> {
    let own = index.own();
    let mut bodies = Vec::new();
    for record in index.reader().records_of_kind(&own, SpecificationBody::KIND) {
        bodies.extend(record?.specification());
    }
    Ok(bodies)
}

/// Validates a draft, and returns its statement with the effects of signing it.
fn prepare_specification(
    draft: &SpecificationDraft,
    index: &Index,
    language: Language,
) -> Result<(Statement, AddedSpecification), PublishError> {
    let agency = index.own();
    let body = body_from_draft(draft, index)?;
    let statement = body.statement(&agency);
    let id = statement.entity(&agency);

    if let Some(hidden) = index.hidden().of(&id) {
        let iri = hidden.iri;
        let at = hidden.at;
        let reason = hidden.reason;
        return Err(IndexError::Hidden { iri, at, reason }.into());
    }

    let change = plan::change(&statement, index)?;
    if change == Some(ChangeKind::Created)
        && own_specification_bodies(index)?.len() >= SPECIFICATIONS_PER_AGENCY_MAX
    {
        return Err(refused(
            format!("an agency can have at most {SPECIFICATIONS_PER_AGENCY_MAX} specifications"),
            "withdraw one that is no longer used",
        ));
    }

    let mut warnings = Vec::new();

    let specifications = index.specifications()?;
    let others = specifications.iter().filter(|other| other.id != id);
    let rival_warnings = others.filter_map(|other| rival_warning(&body, other, &agency, language));
    warnings.extend(rival_warnings.take(RIVALS_SHOWN_MAX));
    Ok((statement, AddedSpecification { id, change, warnings }))
}

fn body_from_draft(
    draft: &SpecificationDraft,
    index: &Index,
) -> Result<SpecificationBody, PublishError> {
    let agency = &index.own();
    let one_line = |text: &str| text.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut body = SpecificationBody::default();
    body.title = one_line(&draft.title);
    body.version = one_line(draft.version.as_deref().unwrap_or_default());
    let description = draft.description.as_deref().unwrap_or_default();
    body.description = description.trim().replace("\r\n", "\n");

    // One more than the limit is enough to refuse it.
    let typed_iris = draft.iris.iter().filter(|iri| !iri.trim().is_empty());
    for iri in typed_iris.take(SPECIFICATION_IRIS_MAX + 1) {
        body.iris.push(absolute_iri(iri)?);
    }

    // The key decides which of the agency's published specifications this one replaces.
    let published = own_specification_bodies(index)?;
    body.key = match body.iris.first() {
        Some(main_iri) => key_for_main_iri(main_iri, agency, &published),
        None => SpecificationBody::key_of(&format!("title {}", body.title.to_lowercase())),
    };

    // Datasets and links may know it only by the IRI that it had before a handover.
    if let Some(earlier) = published.iter().find(|earlier| earlier.key == body.key) {
        for iri in inherited_iris(earlier) {
            if !body.iris.contains(iri) {
                body.iris.push(iri.clone());
            }
        }
    }

    body.definition = draft.definition.encode();
    if let Some(field) = body.invalid_field() {
        return Err(invalid_field_error(field));
    }

    let mut seen = BTreeSet::from([iri_key(&body.iri(agency))]);
    body.iris.retain(|iri| seen.insert(iri_key(iri)));

    // Nothing is signed that a node would refuse to read.
    Definition::decode(&body.definition).map_err(|refusal| {
        let hint =
            refusal.hint.map_or_else(|| "simplify the schema".to_owned(), |hint| hint.english);
        refused(refusal.message.english, hint)
    })?;
    Ok(body)
}

/// Returns the key that is in an IRI, that of the published specification that has inherited the
/// IRI, or else a new one.
fn key_for_main_iri(iri: &str, agency: &AgencyId, published: &[SpecificationBody]) -> [u8; 16] {
    if let Some(key) = SpecificationBody::key_in(iri, agency) {
        return key;
    }
    match published.iter().find(|body| inherited_iris(body).any(|inherited| inherited == iri)) {
        Some(inheritor) => inheritor.key,
        None => key_of_main_iri(iri),
    }
}

/// Returns the entity IRIs of other specifications that a body claims.
fn inherited_iris(body: &SpecificationBody) -> impl Iterator<Item = &String> {
    body.iris.iter().filter(|iri| SpecificationBody::is_iri(iri))
}

/// Parses a typed IRI as an absolute one, adding `https://` if the user left it out.
fn absolute_iri(typed: &str) -> Result<String, PublishError> {
    Iri::parse(address_meant(typed)).map(Iri::into_inner).map_err(|_| {
        let shown = printable(typed, 200);
        refused(
            format!("`{shown}` is not an absolute IRI"),
            "give one IRI without spaces, such as https://example.org/specifications/beaches/1.0",
        )
    })
}

fn invalid_field_error(field: Field) -> PublishError {
    let length_hint =
        |max: usize| format!("use at most {max} characters, and no control characters");
    match field {
        Field::Title => {
            refused("the title is missing or invalid", length_hint(SPECIFICATION_TITLE_CHARS_MAX))
        }
        Field::Description => {
            refused("the description is invalid", length_hint(SPECIFICATION_DESCRIPTION_CHARS_MAX))
        }
        Field::Version => {
            refused("the version is invalid", length_hint(SPECIFICATION_VERSION_CHARS_MAX))
        }
        Field::Iris => refused(
            "there are too many IRIs, or one is too long",
            format!(
                "give at most {SPECIFICATION_IRIS_MAX}, of up to {SPECIFICATION_IRI_BYTES_MAX} \
                 bytes each"
            ),
        ),
        Field::Definition => refused(
            format!("the definition exceeds {} KiB", SPECIFICATION_DEFINITION_BYTES_MAX >> 10),
            "shorten the descriptions of the columns, or use fewer aliases",
        ),
    }
}

/// Returns a warning if `other` claims one of the IRIs, or is the agency's own with the same title.
fn rival_warning(
    body: &SpecificationBody,
    other: &Specification,
    own: &AgencyId,
    language: Language,
) -> Option<Finding> {
    let title = &other.title;
    let author = &other.agency_name;
    let id = other.id.short();

    let shared_iri = body.iris.iter().find(|iri| other.claims(iri));
    let is_own_with_same_title = other.agency == *own && *title == body.title;
    if shared_iri.is_none() && !is_own_with_same_title {
        return None;
    }

    let (rule, message) = match (shared_iri, language) {
        (Some(iri), Language::Swedish) => {
            ("iri-claimed-twice", format!("även ”{title}” ({id}, {author}) använder {iri}"))
        }
        (Some(iri), Language::English) => {
            ("iri-claimed-twice", format!("\"{title}\" ({id}, {author}) also claims {iri}"))
        }
        (None, Language::Swedish) => {
            ("same-title", format!("ni har en annan specifikation med samma titel ({id})"))
        }
        (None, Language::English) => {
            ("same-title", format!("your agency has another specification with this title ({id})"))
        }
    };

    let why = words(
        "båda visas, var och en med sin egen gemensamma tabell",
        "both are shown, each with its own combined table",
    );
    let remedy = words(
        "avpublicera den ena om en räcker",
        "withdraw one of them if a single specification is enough",
    );
    Some(finding(rule, &body.title, message, why, remedy, language))
}

fn withdrawal_warning(body: &SpecificationBody, own: &AgencyId) -> Finding {
    let message = format!("the specification \"{}\" is withdrawn too", body.title);
    let why = words("", "its combined table ends, also for the other agencies that have joined it");
    let remedy = words("", "hand it over to another member first, with `dela handover`");
    finding("specification-withdrawn", &body.iri(own), message, why, remedy, Language::English)
}
