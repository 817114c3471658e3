//! Tables in memory: their columns, the inference of types and roles, and the applying of a schema.
//!
//! Start with [`Table`](table::Table) and [`Column`](column::Column).

pub(crate) mod aggregate;
pub(crate) mod apply_schema;
pub(crate) mod codes;
pub(crate) mod column;
mod conventions;
pub(crate) mod coordinate_names;
pub(crate) mod crs;
pub(crate) mod decimal;
mod drift;
pub(crate) mod exact;
pub(crate) mod grid;
pub(crate) mod infer;
pub(crate) mod leftovers;
pub(crate) mod number_kind;
pub mod reserved_columns;
pub(crate) mod role;
pub(crate) mod subtotals;
pub(crate) mod table;
pub(crate) mod value;
