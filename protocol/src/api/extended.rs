//! Adds fields to a released JSON body without changing its Rust struct.
//!
//! Programs build the released structs with struct literals, so a new field in one of them would
//! stop those programs from compiling. New fields go into a struct of their own, and both are
//! sent as one JSON object.

use core::ops::Deref;

use serde::{Deserialize, Serialize};

/// A released body and the fields added to it since, as one JSON object.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Extended<Base, More> {
    /// The released fields.
    #[serde(flatten)]
    pub base: Base,
    /// The added fields.
    #[serde(flatten)]
    pub more: More,
}

impl<Base, More> Deref for Extended<Base, More> {
    type Target = Base;

    fn deref(&self) -> &Base {
        &self.base
    }
}
