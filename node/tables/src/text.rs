//! Single texts: the parsing and ordering of cell values, and bilingual messages about them.

pub(crate) mod bytes;
pub(crate) mod cell_range;
pub(crate) mod date;
pub(crate) mod days;
pub(crate) mod kind;
pub(crate) mod named_period;
pub(crate) mod number;
pub(crate) mod order;
pub(crate) mod period;
pub(crate) mod sentence;
pub(crate) mod warning;
