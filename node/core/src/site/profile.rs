//! The agency's profile record, which gives other nodes its name, organisation number, type
//! and contact, and the catalogue licence with which they export it for the national portal.
//!
//! Invariant: the record depends only on those details, so it is signed again only when one
//! of them changes.

use dela_catalogue::export::files::segment;
use dela_catalogue::vocabulary::{self, names};
use dela_protocol::agency::profile_iri;
use dela_protocol::dcat::{Agent, Text, term};
use dela_protocol::description::{Description, DescriptionError, Node, Object};
use dela_protocol::federation::card;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{RecordKind, Statement};
use dela_store::{Reader, StoreError};

use super::details::{Details, Field};
use super::national;
use crate::query::{Index, IndexError};

const FOAF_MADE: &str = "http://xmlns.com/foaf/0.1/made";
const CC0: &str = "http://creativecommons.org/publicdomain/zero/1.0/";

/// Returns the name of an agency that has not chosen one.
pub fn placeholder_name(agency: &AgencyId) -> String {
    format!("Unnamed agency {}", agency.short())
}

/// Returns the profile of an agency with these details.
pub fn statement(agency: &AgencyId, details: &Details) -> Result<Statement, DescriptionError> {
    let name = details.get(Field::Name).map_or_else(|| placeholder_name(agency), str::to_owned);
    // A setting may hold anything, and only a real organisation number is published.
    let number = details.get(Field::OrganisationNumber).and_then(names::organisation_number);
    let number = number.and_then(|digits| card::organisation_number(&digits));
    let kind = details.get(Field::Kind).and_then(vocabulary::publisher_type_iri);
    let iri = profile_iri(agency);
    let mailto = details.get(Field::Email).map(mailto_iri);
    // The profile names the agency's catalogue only to give it a licence.
    let is_cc0 = details.get(Field::Licence) == Some(national::CC0);
    let catalogue = is_cc0.then(|| catalogue_iri(agency));

    let properties = [
        (term::FOAF_MBOX, mailto.map(Object::Iri)),
        (FOAF_MADE, catalogue.clone().map(Object::Iri)),
        (term::RDF_TYPE, Some(Object::Iri(term::FOAF_AGENT.to_owned()))),
        (term::FOAF_NAME, Some(Object::plain(name))),
        (term::DCTERMS_IDENTIFIER, number.map(Object::plain)),
        (term::DCTERMS_TYPE, kind.map(Object::Iri)),
    ];

    let triples = properties.into_iter().filter_map(|(predicate, object)| {
        Some((Node::Iri(iri.clone()), predicate.to_owned(), object?))
    });
    let licence = catalogue.map(|catalogue| {
        (Node::Iri(catalogue), term::DCTERMS_LICENSE.to_owned(), Object::Iri(CC0.to_owned()))
    });
    Ok(Statement::describe(RecordKind::Profile, &Description::new(&iri, triples.chain(licence))?))
}

fn mailto_iri(email: &str) -> String {
    format!("mailto:{}", segment(email).replace("%40", "@"))
}

fn catalogue_iri(agency: &AgencyId) -> String {
    format!("urn:dela:{agency}:catalogue")
}

/// Returns the details that an agency has signed for its export to the national portal.
pub fn signed_details(index: &Index, agency: &AgencyId) -> Result<Details, IndexError> {
    let mut details = Details::default();
    let Some(profile) = published(index.reader(), agency)? else { return Ok(details) };
    let licences = profile.objects(&Node::Iri(catalogue_iri(agency)), term::DCTERMS_LICENSE);
    let is_cc0 = licences.iter().any(|licence| licence.text() == Some(CC0));

    details.set(Field::Name, chosen_name(index.reader(), agency)?);
    details.set(Field::OrganisationNumber, index.profile_number(agency)?);
    details.set(Field::Email, index.profile_email(agency)?);
    details.set(Field::Licence, is_cc0.then(|| national::CC0.to_owned()));
    Ok(details)
}

/// Returns an agency's published profile.
fn published(reader: &Reader, agency: &AgencyId) -> Result<Option<Description>, StoreError> {
    let record = reader.newest(&EntityId::of(agency, &profile_iri(agency)))?;
    let record = record.filter(|record| record.kind() == RecordKind::Profile);
    Ok(record.and_then(|record| record.description().ok().flatten()))
}

/// Returns the name that an agency has published, unless it is the placeholder.
pub fn chosen_name(reader: &Reader, agency: &AgencyId) -> Result<Option<String>, StoreError> {
    let names = published(reader, agency)?.map_or_default(|profile| Agent::of(&profile).name);
    let name = Text::in_languages(&names, &["sv", "en"]).map(str::to_owned);
    Ok(name.filter(|name| *name != placeholder_name(agency)))
}

/// Returns the ten digits of the organisation number in the profile of this node's agency.
pub fn organisation_number(index: &Index) -> Result<Option<String>, IndexError> {
    index.profile_number(&index.own())
}
