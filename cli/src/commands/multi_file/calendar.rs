//! Prints the calendar of a table as a strip of periods.

use std::io;

use dela_protocol::api::{TableCalendar, TablePeriod};

use crate::output::{Output, clean};

/// The most periods with a fault that are explained, the latest first.
const EXPLAINED_MAX: usize = 12;

/// Prints one line for each year, or each month of a daily table, and then the periods with a fault.
pub(super) fn show(label: &str, calendar: &TableCalendar, output: &mut Output) -> io::Result<()> {
    let kind = if calendar.snapshots { "snapshots, not added up" } else { "added up" };
    output.field(label, &clean(&format!("one file for each {}, {kind}", calendar.length)))?;

    // The periods on one line share this prefix of their labels.
    let line_of = |period: &TablePeriod| {
        let length = match calendar.length.as_str() {
            "day" => "2025-03".len(),
            "year" => 0,
            _ => "2025".len(),
        };
        period.period.chars().take(length).collect::<String>()
    };
    for line in calendar.periods.chunk_by(|one, next| line_of(one) == line_of(next)) {
        let start = line_of(&line[0]);
        let marked = line.iter().map(|period| mark(period, &start));
        let label = if start.is_empty() { "years" } else { &start };
        output.field(&clean(label), &clean(&marked.collect::<Vec<_>>().join(" ")))?;
    }

    let faulty = calendar.periods.iter().rev().filter(|period| period.state != "whole");
    for period in faulty.take(EXPLAINED_MAX) {
        let mut text = period.period.clone();
        if !period.days.is_empty() {
            text = format!("{text}, only {}", period.days.join(" and "));
        }
        if !period.files.is_empty() {
            text = format!("{text}, in {}", period.files.join(" and "));
        }
        output.field(&clean(&period.state), &clean(&text))?;
    }
    output.field("no period", &clean(&calendar.undated.join(", ")))
}

/// Writes a period without the start of its line: `03` if it is whole, and otherwise `[03 partial]`.
fn mark(period: &TablePeriod, start: &str) -> String {
    let first = if start.is_empty() { None } else { period.period.split('/').next() };
    let short = first.and_then(|first| first.strip_prefix(start)?.strip_prefix('-'));
    let short = short.unwrap_or(&period.period);
    if period.state == "whole" { short.to_owned() } else { format!("[{short} {}]", period.state) }
}
