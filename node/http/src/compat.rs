//! Read-only compatibility APIs for clients of other software: CKAN, `RowStore` and `data.json`.

pub(crate) mod ckan;
pub(crate) mod data_json;
mod delimited;
mod export;
pub(crate) mod rowstore;
