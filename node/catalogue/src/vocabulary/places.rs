//! The places that the dataset form offers: Sweden and its counties.
//!
//! The country comes from the EU's country vocabulary, and the counties are the NUTS level 3
//! regions of Regulation (EC) No 1059/2003. The codes were checked against copies of that list, not
//! against the original. The user enters a smaller place by its name or IRI.

use std::sync::LazyLock;

use super::concepts::{Concept, Concepts, read};

const COUNTRY: &str = "http://publications.europa.eu/resource/authority/country/";
const REGION: &str = "http://data.europa.eu/nuts/code/";

/// The country and its counties, the country first and the counties by name.
pub static PLACES: Concepts = LazyLock::new(|| read("nuts"));

/// Returns the IRI of the place with this code.
pub fn place_iri(code: &str) -> Option<String> {
    let place = PLACES.iter().find(|place| place.code == code)?;
    let vocabulary = if place.code == "SWE" { COUNTRY } else { REGION };
    Some(format!("{vocabulary}{}", place.code))
}

/// Returns the place with this IRI.
pub fn place(iri: &str) -> Option<&'static Concept> {
    let code = iri.strip_prefix(COUNTRY).or_else(|| iri.strip_prefix(REGION))?;
    PLACES.iter().find(|place| place.code == code && place_iri(code).as_deref() == Some(iri))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn places_are_found_by_the_iri_they_are_given() {
        for one in PLACES.iter() {
            assert_eq!(place(&place_iri(one.code).unwrap()), Some(one));
        }
        assert_eq!(place_iri("SE999"), None);
        assert_eq!(place("http://data.europa.eu/nuts/code/SWE"), None);
        assert_eq!(PLACES.len(), 22);
    }
}
