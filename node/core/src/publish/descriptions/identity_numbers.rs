//! Warns about personal identity numbers in descriptions and notes.
//!
//! Invariant: the result is a warning that never stops a publication and never repeats the number.

use dela_catalogue::language::{Language, words};
use dela_protocol::api::Finding;
use dela_protocol::description::{Description, LiteralKind, Object};
use dela_protocol::record::Statement;
use dela_tables::{has_identity_number, mask_identity_numbers};

use super::messages;

/// The name of the rule in API responses.
pub const RULE: &str = "personal-identity-number";

/// The most entries of one import that get this warning: enough to show the pattern.
const WARNINGS_MAX: usize = 100;

/// Returns a warning if a text or a URL in the description has an identity number.
pub fn warning(description: &Description, language: Language) -> Option<Finding> {
    let (_, property, _) = description.triples().find(|(_, property, object)| {
        !is_measurement(property, object) && object.text().is_some_and(has_identity_number)
    })?;
    Some(finding(description.iri(), property, language))
}

/// Returns the warning about an identity number in one property of an entry.
pub(crate) fn finding(subject: &str, property: &str, language: Language) -> Finding {
    let message =
        words("texten innehåller ett personnummer", "the text contains a personal identity number");
    let why = words(
        "allt som publiceras är offentligt och kopieras till andra",
        "everything that is published is public and is copied to other nodes",
    );
    let remedy = words(
        "ta bort numret om det inte ska vara offentligt",
        "remove the number unless it is meant to be public",
    );
    let subject = mask_identity_numbers(subject);
    let message = message.text(language).to_owned();
    let finding = messages::finding(RULE, &subject, message, why, remedy, language);
    Finding { path: Some(mask_identity_numbers(property)), ..finding }
}

/// Returns the warnings for the entries of an import.
pub(crate) fn warnings(statements: &[Statement], language: Language) -> Vec<Finding> {
    statements
        .iter()
        .filter_map(|statement| Description::decode(&statement.body).ok())
        .filter_map(|description| warning(&description, language))
        .take(WARNINGS_MAX)
        .collect()
}

/// Returns whether a value is a size, a date or a geometry.
fn is_measurement(property: &str, object: &Object) -> bool {
    let is_typed = |kind: &LiteralKind| matches!(kind, LiteralKind::Typed(datatype) if !datatype.ends_with("#anyURI"));
    property.ends_with("#byteSize")
        || matches!(object, Object::Literal(literal) if is_typed(&literal.kind))
}
