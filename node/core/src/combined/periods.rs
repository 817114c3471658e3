//! The months that each publisher's files cover, so that a comparison can state when they differ.
//!
//! Periods are whole months, because the first and the last day with a row differ by chance.

use std::collections::BTreeMap;

use dela_tables::{Comparison, Field, Filter, Request};

use super::table::{CombinedTable, IncludedFile};

/// A month, counted from January of year 0.
type Month = u32;

/// The first and the last month of an unbroken period.
pub type Span = (Month, Month);

/// The most unbroken periods of one publisher that are written out.
const SPANS_SHOWN: usize = 3;

/// The periods of each publisher that has any, in order and apart from each other.
#[derive(Debug, Default)]
pub struct Periods(BTreeMap<String, Vec<Span>>);

/// Returns the months of a text that begins with an ISO month, or that is a year.
fn months(text: &str) -> Option<Span> {
    let text = text.trim();
    let january = text.get(..4)?.parse::<Month>().ok()? * 12;
    if text.len() == 4 {
        return Some((january, january + 11));
    }
    let month = text.get(4..7)?.strip_prefix('-')?.parse::<Month>().ok()?;
    (1..=12).contains(&month).then(|| (january + month - 1, january + month - 1))
}

/// Writes a month as `2025-01`.
pub fn month_text(month: Month) -> String {
    format!("{:04}-{:02}", month / 12, month % 12 + 1)
}

/// Writes a period as `2025-01 – 2025-06`.
pub fn span_text((first, last): Span) -> String {
    if first == last {
        month_text(first)
    } else {
        format!("{} – {}", month_text(first), month_text(last))
    }
}

/// Returns the months that pass the filters on the column that dates the rows.
fn selected<'a>(filters: impl Iterator<Item = &'a Filter>) -> Span {
    filters.fold((0, Month::MAX), |(from, to), filter| {
        let Some((first, last)) = months(&filter.value) else { return (from, to) };
        match filter.comparison {
            Comparison::Greater | Comparison::StrictlyGreater => (from.max(first), to),
            Comparison::StrictlyLess if filter.value.trim().get(7..) == Some("-01") => {
                (from, to.min(last.saturating_sub(1)))
            }
            Comparison::Less | Comparison::StrictlyLess => (from, to.min(last)),
            Comparison::Exact => (from.max(first), to.min(last)),
            _ => (from, to),
        }
    })
}

/// Returns the months that have rows. In a sparse file, a month may be empty by chance.
fn spans_of(file: &IncludedFile) -> Vec<Span> {
    const ROWS_A_MONTH_MIN: u64 = 8;
    let with_rows = file.profile.months.range(1..Month::MAX).map(|(month, _)| (*month, *month));
    let with_rows: Vec<Span> = with_rows.collect();
    if !with_rows.is_empty() && file.report.rows >= ROWS_A_MONTH_MIN * with_rows.len() as u64 {
        return with_rows;
    }
    Vec::from_iter(
        file.report
            .period
            .as_ref()
            .and_then(|(first, last)| Some((months(first)?.0, months(last)?.1))),
    )
}

impl Periods {
    /// Returns the periods within a request's filters on dates.
    pub fn of(combined: &CombinedTable, request: &Request) -> Self {
        let time = combined.specification.definition.event_columns().map(|(date, _)| date);
        let on_time = request
            .query
            .filters
            .iter()
            .filter(|it| combined.table.field(&it.column).map(Field::key) == time);
        let files = combined
            .sources
            .iter()
            .flat_map(|file| spans_of(file).into_iter().map(|span| (file.publisher(), span)));
        Self::new(files, selected(on_time))
    }

    fn new<'a>(files: impl Iterator<Item = (&'a str, Span)>, selected: Span) -> Self {
        let mut all: BTreeMap<String, Vec<Span>> = BTreeMap::new();
        for (publisher, (first, last)) in files {
            let (first, last) = (first.max(selected.0), last.min(selected.1));
            if first <= last {
                all.entry(publisher.to_owned()).or_default().push((first, last));
            }
        }
        for spans in all.values_mut() {
            spans.sort_unstable();
            spans.dedup_by(|later, earlier| {
                let is_adjacent = later.0 <= earlier.1 + 1;
                if is_adjacent {
                    earlier.1 = earlier.1.max(later.1);
                }
                is_adjacent
            });
        }
        Self(all)
    }

    pub(super) fn retain(&mut self, test: impl Fn(&str) -> bool) {
        self.0.retain(|publisher, _| test(publisher));
    }

    fn labelled(&self, publisher: &str) -> Option<String> {
        Some(format!("{publisher:.40} ({})", self.text(publisher)?))
    }

    /// Describes one publisher for each distinct period.
    pub(super) fn examples(&self) -> impl Iterator<Item = String> {
        let distinct: BTreeMap<_, _> = self.0.iter().map(|(name, spans)| (spans, name)).collect();
        distinct.into_values().filter_map(|name| self.labelled(name))
    }

    /// Describes the publishers that lack months. Quarterly and yearly rows lack none.
    pub(super) fn with_gaps(&self) -> impl Iterator<Item = String> {
        let has_gap = |spans: &[Span]| {
            spans.len() > 1
                && spans.iter().any(|it| it.0 < it.1 || !(it.0 - spans[0].0).is_multiple_of(3))
        };
        self.0
            .iter()
            .filter(move |(_, spans)| has_gap(spans))
            .filter_map(|(name, _)| self.labelled(name))
    }

    /// Returns the first and the last month of all publishers.
    pub fn extent(&self) -> Option<Span> {
        self.0.values().flatten().copied().reduce(|all, one| (all.0.min(one.0), all.1.max(one.1)))
    }

    /// Returns whether a publisher has the same months in `earlier`, this many months before.
    pub(crate) fn repeats(&self, earlier: &Self, months: Month, publisher: &str) -> bool {
        let both = self.0.get(publisher).zip(earlier.0.get(publisher));
        both.is_some_and(|(now, then)| {
            then.iter().map(|it| (it.0 + months, it.1 + months)).eq(now.iter().copied())
        })
    }

    /// Returns whether two publishers cover different months.
    pub fn differ(&self) -> bool {
        let first = self.0.values().next();
        self.0.values().any(|spans| Some(spans) != first)
    }

    /// Writes a publisher's periods.
    pub fn text(&self, publisher: &str) -> Option<String> {
        let spans = self.0.get(publisher)?;
        let mut parts: Vec<String> = spans.iter().copied().map(span_text).collect();
        if parts.len() > SPANS_SHOWN {
            parts.splice(1..parts.len() - 1, ["…".to_owned()]);
        }
        Some(parts.join(", "))
    }

    /// Writes the periods that all publishers have, if they are the same.
    pub fn shared_text(&self) -> Option<String> {
        self.text(self.0.keys().next()?).filter(|_| !self.differ())
    }

    /// Returns the longest unbroken period that every publisher covers.
    pub fn common(&self) -> Option<Span> {
        let overlaps = |common: Vec<Span>, own: Vec<Span>| -> Vec<Span> {
            let pairs =
                common.iter().flat_map(|a| own.iter().map(|b| (a.0.max(b.0), a.1.min(b.1))));
            pairs.filter(|(first, last)| first <= last).collect()
        };
        self.0
            .values()
            .cloned()
            .reduce(overlaps)?
            .into_iter()
            .max_by_key(|(first, last)| last - first)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const FILES: [(&str, &str, &str); 4] = [
        ("Aby", "2025-01-03", "2025-01-30"),
        ("Aby", "2025-02-01", "2025-06-27"),
        ("Aby", "2025-08-01", "2025-12-30"),
        ("Beby", "2025-01-07", "2025-12-19"),
    ];

    fn files() -> impl Iterator<Item = (&'static str, Span)> {
        FILES
            .into_iter()
            .map(|(name, first, last)| (name, (months(first).unwrap().0, months(last).unwrap().1)))
    }

    #[test]
    fn a_missing_month_is_a_difference_and_other_days_are_not() {
        let year = Periods::new(files(), (0, Month::MAX));
        assert!(year.differ());
        assert_eq!(year.text("Aby").unwrap(), "2025-01 – 2025-06, 2025-08 – 2025-12");
        assert_eq!(year.common().map(span_text).unwrap(), "2025-01 – 2025-06");
        assert_eq!(year.shared_text(), None);
    }

    #[test]
    fn filters_on_dates_shorten_the_periods() {
        let filter = |comparison, value: &str| Filter {
            column: String::new(),
            comparison,
            value: value.to_owned(),
        };
        let filters = [filter(Comparison::Greater, "2025"), filter(Comparison::Less, "2025-06-30")];
        let spring = Periods::new(files(), selected(filters.iter()));
        assert_eq!(spring.shared_text().unwrap(), "2025-01 – 2025-06");
        for other in ["", "25", "2025-13", "2025/01", "ååå"] {
            assert_eq!(months(other), None, "{other}");
        }
    }
}
