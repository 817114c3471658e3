//! Looks up the values in signed descriptions, by code or IRI only.
//!
//! The functions of the same names in [`vocabulary`](super) also accept labels, for typed input.
//! A published text such as "Sport" is the agency's own term, so it is not exported, validated or
//! counted as an EU concept.

pub use super::concepts::{
    access_right, access_right_iri, availability, frequency, frequency_iri, high_value_category,
    language, theme,
};
