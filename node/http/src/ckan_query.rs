//! CKAN's query language and its errors, for the CKAN API and for the feeds at CKAN's URLs.

pub(crate) mod date_math;
pub(crate) mod failure;
pub(crate) mod fields;
pub(crate) mod lucene;
