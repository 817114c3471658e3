//! Limits the time and the memory of a merge, which runs in the node's own process.
//!
//! A short row can generate hundreds of distributions, and each repeats the row's URL. The limits
//! of the file therefore do not bound the result.

use core::cell::Cell;

use dela_protocol::description::{Description, Object};

use crate::cause::phrase::EXCEEDS_LIMIT;
use crate::rdf::{FILE_TEXT_BYTES_MAX, ParseError};

/// The maximum number of values in edited lists and distributions: ten per row at the row limit.
const VALUES_MAX: usize = 10 * super::ROWS_MAX;

/// The amount that a merge has used, and its limits.
#[derive(Debug)]
pub(super) struct Budget {
    values: Cell<usize>,
    bytes: Cell<usize>,
    values_max: usize,
    bytes_max: usize,
}

impl Default for Budget {
    /// The catalogue may grow by as much text as an RDF file may have.
    fn default() -> Self {
        Self::new(VALUES_MAX, FILE_TEXT_BYTES_MAX)
    }
}

fn text_bytes(description: &Description) -> usize {
    let bytes = |(_, predicate, object): (_, &str, &Object)| {
        predicate.len() + object.text().map_or(0, str::len)
    };
    description.triples().map(bytes).sum()
}

impl Budget {
    pub(super) const fn new(values_max: usize, bytes_max: usize) -> Self {
        Self { values: Cell::new(0), bytes: Cell::new(0), values_max, bytes_max }
    }

    pub(super) fn spend_values(&self, count: usize) {
        self.values.set(self.values.get().saturating_add(count));
    }

    pub(super) fn spend_growth(&self, before: Option<&Description>, after: &Description) {
        let growth = text_bytes(after).saturating_sub(before.map_or(0, text_bytes));
        self.bytes.set(self.bytes.get().saturating_add(growth));
    }

    /// Fails if the rows up to this one exceed a limit.
    pub(super) fn refuse(&self, row: usize) -> Result<(), ParseError> {
        let exceeded_limit = if self.values.get() > self.values_max {
            format!("{} values in new and edited lists", self.values_max)
        } else if self.bytes.get() > self.bytes_max {
            format!("{} MiB of new text", self.bytes_max >> 20)
        } else {
            return Ok(());
        };
        let message = format!("at row {row}, the inventory {EXCEEDS_LIMIT} of {exceeded_limit}");
        Err(ParseError::new(None, message, "split the file, and import each part with --add-only"))
    }
}
