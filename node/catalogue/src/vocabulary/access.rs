//! Decides whether a description states that its data are not open to everybody.
//!
//! Catalogues state this with terms of the EU, INSPIRE, COAR or Eprints, or in plain words.
//! A value that is not recognised does not count as a restriction, and neither does a missing
//! one: most open datasets state nothing. Links are held on weaker grounds, by [`crate::access`].

use dela_protocol::dcat::term;
use dela_protocol::description::{Description, Object};

use super::dcat_us::POD;

/// Values that restrict access, or the first words of such values: in lower case, with a space
/// between words.
const RESTRICTING: [&str; 26] = [
    "non public",
    "nonpublic",
    "not public",
    "restricted",
    "restrictedaccess",
    "confidential",
    "sensitive",
    "private",
    "internal",
    "closed",
    "closedaccess",
    "embargoed",
    "embargoedaccess",
    "icke offentlig",
    "ej offentlig",
    "inte offentlig",
    "icke publik",
    "ej publik",
    "begränsad",
    "konfidentiell",
    "känslig",
    "sekretess",
    "sekretessbelagd",
    // COAR: restricted, embargoed and metadata only.
    "c 16ec",
    "c f1cf",
    "c 14cb",
];

/// The start of INSPIRE's grounds for limiting public access, in the form of [`RESTRICTING`].
const INSPIRE_LIMITATION: &str = "inspire directive article13";

/// Returns whether the access rights of an entry are restricted or non-public. Where it states
/// several, one restriction is enough.
pub fn is_restricted(description: &Description) -> bool {
    let rights = description.entity_objects(term::DCTERMS_ACCESS_RIGHTS);
    let levels = description.entity_objects(&format!("{POD}accessLevel"));
    let mut values = rights.iter().chain(levels);
    values.any(|value| has_restricting_label(description, value) || restricts(value))
}

fn has_restricting_label(description: &Description, value: &Object) -> bool {
    let Some(statement) = value.as_node() else { return false };
    [term::RDFS_LABEL, term::SKOS_PREF_LABEL, term::DCTERMS_TITLE]
        .into_iter()
        .any(|label| description.objects(&statement, label).iter().any(restricts))
}

/// Returns whether an entry states that it is public, instead of omitting its access rights.
#[doc(hidden)]
pub fn is_stated_public(description: &Description) -> bool {
    let has_rights = !description.entity_objects(term::DCTERMS_ACCESS_RIGHTS).is_empty()
        || !description.entity_objects(&format!("{POD}accessLevel")).is_empty();
    has_rights && !is_restricted(description)
}

fn restricts(value: &Object) -> bool {
    value.text().is_some_and(restricts_text)
}

/// Returns the last segment of an IRI or a prefixed name, and any other text whole.
pub(super) fn last_segment(text: &str) -> &str {
    let text = text.trim().trim_end_matches('/');
    let is_address = !text.contains(' ');
    if is_address { text.rsplit(['/', '#', ':']).next().unwrap_or(text) } else { text }
}

pub(super) fn restricts_text(text: &str) -> bool {
    let name = last_segment(text).to_lowercase();
    let words: Vec<&str> =
        name.split(|c: char| !c.is_alphanumeric()).filter(|word| !word.is_empty()).collect();
    let words = words.join(" ");
    let begins_with = |start: &&str| {
        words.strip_prefix(start).is_some_and(|rest| rest.is_empty() || rest.starts_with(' '))
    };
    RESTRICTING.iter().chain([&INSPIRE_LIMITATION]).any(begins_with)
}

#[cfg(test)]
mod tests {
    use crate::import::{self, ImportOptions};
    use dela_protocol::id::AgencyId;

    fn is_restricted(properties: &str) -> bool {
        let turtle = format!(
            "@prefix dct: <http://purl.org/dc/terms/> .
             @prefix eu: <http://publications.europa.eu/resource/authority/access-right/> .
             @prefix inspire: <http://inspire.ec.europa.eu/metadata-codelist/LimitationsOnPublicAccess/> .
             <https://aby.example/d> a <http://www.w3.org/ns/dcat#Dataset> ; {properties} ."
        );
        let agency = AgencyId::from_bytes([1; 32]);
        let read = import::read(turtle.as_bytes(), &ImportOptions::default(), &agency).unwrap();
        super::is_restricted(&read.entries[0].description)
    }

    #[test]
    fn restrictions_are_recognised_in_every_usual_spelling() {
        for value in [
            "eu:NON_PUBLIC",
            "eu:RESTRICTED",
            "eu:SENSITIVE",
            "eu:CONFIDENTIAL",
            "eu:PUBLIC, eu:RESTRICTED",
            "<https://publications.europa.eu/resource/authority/access-right/non_public/>",
            "\"http://publications.europa.eu/resource/authority/access-right/RESTRICTED\"",
            "\"Non-Public\"",
            "\"restricted public\"",
            "\"Begränsad tillgång\"@sv",
            "inspire:INSPIRE_Directive_Article13_1b",
            "<http://purl.org/coar/access_right/c_16ec>",
            "<info:eu-repo/semantics/closedAccess>",
            "[ <http://www.w3.org/2000/01/rdf-schema#label> \"Icke-offentlig\" ]",
        ] {
            assert!(is_restricted(&format!("dct:accessRights {value}")), "{value}");
        }
        let level = "<https://project-open-data.cio.gov/v1.1/schema#accessLevel> \"Non-Public\"";
        assert!(is_restricted(level));
    }

    #[test]
    fn open_data_are_not_restricted() {
        for value in [
            "eu:PUBLIC",
            "\"public\"",
            "\"Unrestricted\"",
            "\"Not restricted\"",
            "\"Inga begränsningar\"@sv",
            "inspire:noLimitations",
            "<http://purl.org/coar/access_right/c_abf2>",
        ] {
            assert!(!is_restricted(&format!("dct:accessRights {value}")), "{value}");
        }
        assert!(!is_restricted("dct:title \"Restricted areas\""));
    }
}
