//! Composes a dataset for the agency itself, or for an organisation that it publishes for.
//!
//! Invariant: datasets with the same title and different publishers get different IRIs, so one
//! never replaces the other.

use dela_catalogue::compose::{self, Publisher};
use dela_catalogue::organisation::Organisation;
use dela_catalogue::vocabulary::{PUBLISHER_TYPES, publisher_type_iri};
use dela_protocol::api::{NewDataset, NewDatasetDetails};
use dela_protocol::dcat::Text;
use dela_protocol::description::Description;

use crate::publish::{PublishError, default_publisher, refused, refused_form};
use crate::query::Index;

/// The longest name of a publisher. It is repeated in every row of a combined table.
const NAME_CHARS_MAX: usize = 200;

/// Makes the description of a dataset, with the publisher in `details` or else the agency.
pub(crate) fn compose(
    mut dataset: NewDataset,
    details: &NewDatasetDetails,
    index: &Index,
) -> Result<Description, PublishError> {
    let own = index.own();
    let agency = default_publisher(index)?;
    let describe = |dataset: &NewDataset, publisher: Option<&Publisher>| {
        compose::description(dataset, &own, publisher).map_err(|error| refused_form(&error))
    };

    let with_agency_as_publisher = describe(&dataset, agency.as_ref())?;
    let Some(name) = publisher_name(details)? else { return Ok(with_agency_as_publisher) };

    let lowercase_name = name.to_lowercase();
    let mut agency_names = agency.iter().flat_map(|agency| &agency.name);
    let is_agency =
        agency_names.any(|agency_name| agency_name.text.to_lowercase() == lowercase_name);
    if is_agency && details.publisher_iri.is_none() && details.publisher_type.is_none() {
        return Ok(with_agency_as_publisher);
    }

    // These IRIs depend on the publisher's name, so that the same name gives the same IRI again.
    let derive_iri = |seed: &str| {
        let hash =
            blake3::hash(format!("dela:publisher\0{lowercase_name}\0{seed}").as_bytes()).to_hex();
        format!("urn:dela:{own}:{}", hash.get(..32).unwrap_or_default())
    };
    let lacks_iri = dataset.iri.as_deref().is_none_or(|iri| iri.trim().is_empty());
    if !is_agency && lacks_iri {
        dataset.iri = Some(derive_iri(with_agency_as_publisher.iri()));
    }

    let iri = match &details.publisher_iri {
        Some(typed_iri) => compose::address_meant(typed_iri),
        None => derive_iri(""),
    };
    let kind = publisher_type(details.publisher_type.as_deref(), &name)?;
    let name = vec![Text { text: name, language: None }];
    describe(&dataset, Some(&Publisher { iri, name, kind }))
}

/// Returns the IRI of the publisher's type: the given one, or that of a known municipality.
fn publisher_type(code: Option<&str>, name: &str) -> Result<Option<String>, PublishError> {
    let Some(code) = code else {
        let is_municipality = Organisation::identify(name, None, None).municipal_code().is_some();
        return Ok(if is_municipality { publisher_type_iri("LocalAuthority") } else { None });
    };
    let codes: Vec<&str> = PUBLISHER_TYPES.iter().map(|kind| kind.code).collect();
    match codes.iter().find(|known| known.eq_ignore_ascii_case(code.trim())) {
        Some(known) => Ok(publisher_type_iri(known)),
        None => Err(refused(
            "the publisher's type is unknown",
            format!("use one of {}", codes.join(", ")),
        )),
    }
}

/// Returns the publisher's name with its white space normalised, if one is given.
fn publisher_name(details: &NewDatasetDetails) -> Result<Option<String>, PublishError> {
    if details.publisher.is_none()
        && details.publisher_iri.is_none()
        && details.publisher_type.is_none()
    {
        return Ok(None);
    }

    let words: Vec<&str> =
        details.publisher.iter().flat_map(|name| name.split_whitespace()).collect();
    let name = words.join(" ");
    if name.is_empty() || name.chars().count() > NAME_CHARS_MAX || name.contains(char::is_control) {
        return Err(refused(
            "the publisher's name is missing or invalid",
            format!("set `publisher` to a name of at most {NAME_CHARS_MAX} characters"),
        ));
    }
    Ok(Some(name))
}
