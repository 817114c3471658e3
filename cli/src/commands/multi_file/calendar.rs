//! Prints the calendar of a table as a strip of periods.

use std::io;

use dela_protocol::api::{TableCalendar, TablePeriod};

use crate::output::{Output, clean};

/// The most periods with a fault that are explained, the latest first.
const EXPLAINED_MAX: usize = 12;

/// Prints one line for each year, or each month of a daily table, and then the periods with a fault.
pub(super) fn show(label: &str, calendar: &TableCalendar, output: &mut Output) -> io::Result<()> {
    let summing = if calendar.snapshots { "snapshots, not added up" } else { "added up" };
    output.field(label, &clean(&format!("one file for each {}, {summing}", calendar.length)))?;
    show_periods(calendar, output)?;
    explain_faulty_periods(calendar, output)?;
    output.field("no period", &clean(&calendar.undated.join(", ")))
}

fn show_periods(calendar: &TableCalendar, output: &mut Output) -> io::Result<()> {
    // Periods with the same prefix share a line: days by month, all years together, and others by year.
    let prefix_length = match calendar.length.as_str() {
        "day" => "2025-03".len(),
        "year" => 0,
        _ => "2025".len(),
    };
    let prefix_of =
        |period: &TablePeriod| period.period.chars().take(prefix_length).collect::<String>();

    for periods in calendar.periods.chunk_by(|period, next| prefix_of(period) == prefix_of(next)) {
        let prefix = prefix_of(&periods[0]);
        let marks: Vec<String> = periods.iter().map(|period| mark(period, &prefix)).collect();
        let label = if prefix.is_empty() { "years" } else { &prefix };
        output.field(&clean(label), &clean(&marks.join(" ")))?;
    }
    Ok(())
}

fn explain_faulty_periods(calendar: &TableCalendar, output: &mut Output) -> io::Result<()> {
    let latest_first = calendar.periods.iter().rev();
    for period in latest_first.filter(|period| period.state != "whole").take(EXPLAINED_MAX) {
        let mut text = period.period.clone();
        if !period.days.is_empty() {
            text = format!("{text}, only {}", period.days.join(" and "));
        }
        if !period.files.is_empty() {
            text = format!("{text}, in {}", period.files.join(" and "));
        }
        output.field(&clean(&period.state), &clean(&text))?;
    }
    Ok(())
}

/// Writes a period without the start of its line: `03` if it is whole, and otherwise `[03 partial]`.
fn mark(period: &TablePeriod, start: &str) -> String {
    let first = if start.is_empty() { None } else { period.period.split('/').next() };
    let short = first.and_then(|first| first.strip_prefix(start)?.strip_prefix('-'));
    let short = short.unwrap_or(&period.period);
    if period.state == "whole" { short.to_owned() } else { format!("[{short} {}]", period.state) }
}
