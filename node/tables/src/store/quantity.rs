//! Finds the columns whose numbers are quantities, and can be shown with thousands separators.
//!
//! Invariant: a column that may hold years, postcodes or other codes is not a quantity, unless its
//! schema, name or unit shows that it is.

use super::{QueryError, TableFile};
use crate::model::column::Column;
use crate::model::role::Role;
use crate::model::table::Table;
use crate::text::kind::Kind;

/// The number of digits in a year. Postcodes and most other codes have more.
const CODE_DIGITS_MIN: usize = 4;

impl Column {
    /// Returns whether a measure with this least value is a quantity.
    fn is_quantity(&self, least: &str) -> bool {
        let least = least.trim();
        let may_be_code =
            least.len() >= CODE_DIGITS_MIN && least.bytes().all(|byte| byte.is_ascii_digit());
        self.meaning().role.is_some() || self.is_named_quantity() || !may_be_code
    }
}

impl Table {
    /// Returns the keys of the columns whose numbers are quantities rather than years or codes.
    pub fn quantities(&self) -> Vec<&str> {
        let is_quantity = |column: &&Column| {
            column.kind() == Kind::Number
                && column.role() == Role::Measure
                && column.different().next().is_some_and(|least| column.is_quantity(least))
        };
        self.columns().iter().filter(is_quantity).map(Column::key).collect()
    }
}

impl TableFile {
    /// Returns the same keys as [`Table::quantities`].
    pub fn quantities(&self) -> Result<Vec<&str>, QueryError> {
        let scan = self.scan();
        let mut keys = Vec::new();
        for (field, cells) in self.fields().iter().zip(scan.columns()) {
            if field.role() == Role::Measure && field.column().is_quantity(&cells.text(0)) {
                keys.push(field.key());
            }
        }
        scan.finish(Ok(keys))
    }
}
