//! Month names such as `2026-12`, by which usage counts are grouped.

use dela_catalogue::calendar::Day;

/// Returns the months before that of `day`, newest first.
pub(crate) fn months_before(day: Day) -> impl Iterator<Item = String> {
    let mut begin = day.month_begin();
    core::iter::from_fn(move || {
        begin = begin.before(1).month_begin();
        Some(month_of(begin))
    })
}

/// Returns the month of a day, as in `2026-12`.
pub(crate) fn month_of(day: Day) -> String {
    let mut month = day.to_string();
    month.truncate("2026-12".len());
    month
}
