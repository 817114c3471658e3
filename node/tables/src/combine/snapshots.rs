//! The column with each part's period, in a multi-file table whose parts are snapshots.

use super::headings::heading;
use super::part_list::ListedPart;
use crate::model::column::Column;
use crate::model::reserved_columns::PERIOD;
use crate::model::table::unique_key;
use crate::schema::ColumnRole;
use crate::store::TableFile;
use crate::text::date;
use crate::text::days::DayRange;
use crate::text::kind::Kind;

/// Returns the label of a part's period, or an empty text if that is unknown.
pub(super) fn label(part: &ListedPart) -> &str {
    part.snapshot.as_ref().map_or("", |(label, _)| label)
}

/// Returns whether a column of the files has the part's period in every row.
pub(super) fn has_periods(key: &str, parts: &[&ListedPart], tables: &[TableFile]) -> bool {
    parts.iter().zip(tables).all(|(part, table)| {
        let Some((_, period)) = part.snapshot else { return false };
        let is_period = |text: &String| DayRange::parse_day_first(text) == Some(period);
        // A part that cannot be read fails the merge later.
        table.field(key).is_some_and(|field| field.distinct() == 1)
            && table.values(key, 1).is_ok_and(|values| values.iter().all(is_period))
    })
}

/// Marks a column as periods whose rows are never added together.
pub(super) const fn keep_apart(column: &mut Column) {
    column.heading.meaning.role = Some(ColumnRole::Time);
    column.heading.meaning.never_added = true;
}

/// Returns a column for the parts' labels, without cells. Its name differs from those of `others`.
pub(super) fn added_column(others: &[Column], parts: &[&ListedPart]) -> Column {
    let labels = || parts.iter().map(|part| label(part)).filter(|label| !label.is_empty());
    let is_year = |label: &str| label.len() == 4;
    let is_date = |label: &str| !label.contains('/') && date::span(label, false).is_some();
    let kind = if labels().all(is_year) {
        Kind::Number
    } else if labels().all(is_date) {
        Kind::Date
    } else {
        Kind::Text
    };

    let mut taken = others.iter().map(|column| column.key.clone()).collect();
    let name = unique_key(PERIOD, 1, &mut taken);
    let mut column = heading(&name, "The period of the file.", kind, ColumnRole::Time);
    column.title = Some("Period".to_owned());
    keep_apart(&mut column);
    column
}
