//! Keeps personal identity numbers out of signed text.
//!
//! Invariants:
//! - No record gains an identity number, except from a file whose finding a person has accepted.
//! - A number that is already public stops nothing, so that a takedown always works.
//! - No message repeats a number.

use std::collections::BTreeSet;

use dela_catalogue::language::{Language, words};
use dela_protocol::api::Finding;
use dela_protocol::description::{Description, LiteralKind, Object};
use dela_protocol::listing::{ListingBody as _, MarkBatch};
use dela_protocol::record::{RecordKind, Statement, texts_in};
use dela_tables::{identity_numbers, mask_identity_numbers};

use super::messages;
use crate::publish::{PublishError, refused};
use crate::query::Index;

/// The name of the rule in API responses.
pub const RULE: &str = "personal-identity-number";

/// Returns the first property of a description that has an identity number.
pub fn property_with_number(description: &Description) -> Option<&str> {
    let mut triples = description.triples();
    let found =
        triples.find(|(_, property, object)| !numbers_in_value(property, object).is_empty());
    found.map(|(_, property, _)| property)
}

fn numbers_in_value(property: &str, object: &Object) -> Vec<u64> {
    match object.text() {
        Some(text) if !is_measurement(property, object) => identity_numbers(text),
        _ => Vec::new(),
    }
}

/// Returns the identity numbers in a body of any kind.
fn numbers_in(body: &[u8]) -> BTreeSet<u64> {
    let Ok(description) = Description::decode(body) else {
        return texts_in(body).iter().flat_map(|text| identity_numbers(text)).collect();
    };
    let in_values =
        description.triples().flat_map(|(_, property, object)| numbers_in_value(property, object));
    in_values.chain(identity_numbers(description.iri())).collect()
}

/// Returns the identity numbers that a statement has, and its entity's published record does not.
pub(crate) fn new_numbers(
    statement: &Statement,
    index: &Index,
) -> Result<BTreeSet<u64>, PublishError> {
    let numbers = numbers_in(&statement.body);
    if numbers.is_empty() {
        return Ok(numbers);
    }
    let own = index.own();
    let published = index.reader().newest_of(&own, &statement.entity(&own))?;
    Ok(&numbers - &published.map_or_default(|record| numbers_in(record.body())))
}

/// Fails if a publication would make an identity number public.
pub(crate) fn refuse(statements: &[Statement], index: &Index) -> Result<(), PublishError> {
    // Lists of files have passed the privacy check, and marks only repeat the IRIs of entries.
    let (lists, others): (Vec<_>, Vec<_>) =
        statements.iter().partition(|statement| statement.kind == RecordKind::Editions);

    for statement in others.into_iter().filter(|statement| statement.kind != MarkBatch::KIND) {
        let mut numbers = new_numbers(statement, index)?;
        if numbers.is_empty() {
            continue;
        }
        // A file's name and its headings are repeated in its schemas and its table.
        for list in &lists {
            numbers = &numbers - &numbers_in(&list.body);
        }
        if !numbers.is_empty() {
            return Err(refused(
                "the text contains a personal identity number, and nothing was published",
                "remove the number; if it is another kind of number, write it with other punctuation",
            ));
        }
    }
    Ok(())
}

/// Returns the warning about a description that an import leaves out, or that a dry run would refuse.
pub(crate) fn left_out(description: &Description, language: Language) -> Finding {
    let message = words(
        "texten innehåller ett personnummer, och publiceras inte",
        "the text contains a personal identity number, and is not published",
    );
    let why = words(
        "allt som publiceras är offentligt och kopieras till andra",
        "everything that is published is public and is copied to other nodes",
    );
    let remedy = words("ta bort numret i källan", "remove the number at the source");

    let subject = mask_identity_numbers(description.iri());
    let message = message.text(language).to_owned();
    let finding = messages::finding(RULE, &subject, message, why, remedy, language);
    Finding { path: property_with_number(description).map(mask_identity_numbers), ..finding }
}

/// Returns whether a value is a size, a date or a geometry.
fn is_measurement(property: &str, object: &Object) -> bool {
    let is_typed = |kind: &LiteralKind| matches!(kind, LiteralKind::Typed(datatype) if !datatype.ends_with("#anyURI"));
    property.ends_with("#byteSize")
        || matches!(object, Object::Literal(literal) if is_typed(&literal.kind))
}
