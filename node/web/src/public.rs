//! The pages that anyone can see without signing in.

pub(crate) mod about;
pub(crate) mod agency;
pub(crate) mod annual_report;
pub(crate) mod api_reference;
pub(crate) mod campaigns;
pub(crate) mod council;
pub(crate) mod dataset;
pub(crate) mod federation;
pub(crate) mod handlers;
pub(crate) mod members;
pub(crate) mod network_report;
pub(crate) mod notes;
pub(crate) mod organisations;
pub(crate) mod quality;
pub(crate) mod schema_org;
pub(crate) mod search;
pub(crate) mod sources;
pub(crate) mod specification;
pub(crate) mod sql;
pub(crate) mod start;
pub(crate) mod statistics;
pub(crate) mod table;
