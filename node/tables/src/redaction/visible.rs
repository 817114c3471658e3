//! Lists the values that masked columns still show, so that a person can look for names among them.

use serde::{Deserialize, Serialize};

use super::rule::is_named;
use super::{Action, MASK, Rule};
use crate::store::{QueryError, TableFile};
use crate::text::sentence::excerpt;

/// The most values that are listed for a column. A municipality has a few thousand suppliers a year.
const VALUES_MAX: u32 = 5_000;

/// The distinct values of one column.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct VisibleValues {
    /// The name of the column.
    pub column: String,
    /// The values, in the column's order. Long ones are shortened.
    pub values: Vec<String>,
    /// Whether the column has more than these.
    pub has_more: bool,
}

/// Returns the values of each column that one of the rules masks.
pub fn visible_values(table: &TableFile, rules: &[Rule]) -> Result<Vec<VisibleValues>, QueryError> {
    let masks = rules.iter().filter(|rule| rule.action == Action::Mask);
    let masked: Vec<&String> = masks.flat_map(|rule| &rule.columns).collect();

    let scan = table.scan();
    let mut visible = Vec::new();
    for cells in scan.columns() {
        let column = cells.column;
        if !masked.iter().any(|name| is_named(column, name)) {
            continue;
        }
        let filled_values = column.odd_codes().end;
        let mut values = Vec::new();
        cells.each(0..filled_values.min(VALUES_MAX), |_, text| {
            if text != MASK {
                values.push(excerpt(text));
            }
        });
        let column = column.key().to_owned();
        visible.push(VisibleValues { column, values, has_more: filled_values > VALUES_MAX });
    }
    scan.finish(Ok(visible))
}
