//! Feeds for harvesters, feed readers and search engines: Atom, LDES, Hydra pages and sitemaps.

pub(crate) mod atom;
pub(crate) mod hydra;
pub(crate) mod ldes;
pub(crate) mod sitemap;
