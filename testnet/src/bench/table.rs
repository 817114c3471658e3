//! The benchmark's result table: one row per figure, with its target.
//!
//! Invariant: a target is compared with the median, and each row names the measured quantity and
//! its baseline. A figure that was measured once is marked as a single run and has no minimum or
//! maximum in the text table.

use std::fmt::Write as _;

use serde::Serialize;

/// Arguments of [`quantile`], in thousandths.
pub(super) const MEDIAN: usize = 500;
pub(super) const P95: usize = 950;
pub(super) const P99: usize = 990;
pub(super) const MAXIMUM: usize = 1_000;

/// The unit of a figure.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Unit {
    /// The ratio of two rates, times or sizes from the same run.
    Ratio,
    /// A number of events.
    Count,
    /// Bytes.
    Bytes,
    /// Microseconds.
    Microseconds,
    /// Milliseconds.
    Milliseconds,
    /// Seconds.
    Seconds,
    /// Megabytes, of a million bytes.
    Megabytes,
    /// A percentage of one core.
    Percent,
}

/// The target for a figure.
#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "snake_case")]
pub(super) enum Target {
    /// An inclusive upper bound.
    AtMost(f64),
}

/// One figure, measured several times.
#[derive(Debug, Clone, PartialEq, Serialize)]
pub(super) struct Row {
    measurement: &'static str,
    what: String,
    unit: Unit,
    samples: usize,
    min: f64,
    median: f64,
    max: f64,
    target: Option<Target>,
    met: Option<bool>,
    #[serde(skip_serializing_if = "String::is_empty")]
    note: String,
}

impl Row {
    /// Creates a row from the measured values, one for each repeat.
    pub(super) fn new(
        measurement: &'static str,
        what: impl Into<String>,
        unit: Unit,
        mut values: Vec<f64>,
    ) -> Self {
        values.sort_by(f64::total_cmp);
        let value_at = |index: usize| values.get(index).copied().unwrap_or(f64::NAN);
        Self {
            measurement,
            what: what.into(),
            unit,
            samples: values.len(),
            min: value_at(0),
            median: value_at(values.len() / 2),
            max: value_at(values.len().saturating_sub(1)),
            target: None,
            met: None,
            note: String::new(),
        }
    }

    /// Sets an upper bound for the median as the target.
    pub(super) fn at_most(mut self, bound: f64) -> Self {
        self.target = Some(Target::AtMost(bound));
        self.met = Some(self.median <= bound);
        self
    }

    /// Adds a footnote that explains the figure.
    pub(super) fn note(mut self, note: impl Into<String>) -> Self {
        self.note = note.into();
        self
    }

    /// Formats the minimum, median and maximum. A single run has no spread to show.
    fn figures(&self) -> [String; 3] {
        if self.samples == 1 {
            let value = format!("{} (single run)", formatted(self.median, self.unit));
            return [String::new(), value, String::new()];
        }
        [self.min, self.median, self.max].map(|value| formatted(value, self.unit))
    }
}

/// The results of a run.
#[derive(Debug, Serialize)]
pub(super) struct Table {
    /// The version that was measured.
    pub(super) version: &'static str,
    /// The number of available cores.
    pub(super) cores: usize,
    /// Whether the program was built with optimisation.
    pub(super) optimised: bool,
    /// The figures.
    pub(super) rows: Vec<Row>,
}

impl Table {
    /// Formats the table as aligned Markdown, followed by its notes.
    pub(super) fn text(&self) -> String {
        let mut cells = vec![
            ["measurement", "figure", "min", "median", "max", "target", ""].map(str::to_owned),
            ["---", "---", "---:", "---:", "---:", "---", "---"].map(str::to_owned),
        ];
        cells.extend(self.rows.iter().map(|row| {
            let met = match row.met {
                Some(true) => "met",
                Some(false) => "missed",
                None => "",
            };
            let [min, median, max] = row.figures();
            [
                row.measurement.to_owned(),
                row.what.clone(),
                min,
                median,
                max,
                row.target.map_or(String::new(), |target| target.formatted(row.unit)),
                met.to_owned(),
            ]
        }));

        let mut text = aligned(&cells);
        let noted = self.rows.iter().filter(|row| !row.note.is_empty());
        for (index, row) in noted.enumerate() {
            let gap = if index == 0 { "\n" } else { "" };
            writeln!(text, "{gap}- {}, {}: {}", row.measurement, row.what, row.note)
                .expect("writing to a string works");
        }
        text
    }
}

fn aligned(cells: &[[String; 7]]) -> String {
    let mut widths = [0; 7];
    for row in cells {
        for (width, cell) in widths.iter_mut().zip(row) {
            *width = cell.chars().count().max(*width);
        }
    }
    let mut text = String::new();
    for row in cells {
        for (width, cell) in widths.iter().zip(row) {
            write!(text, "| {cell:<width$} ").expect("writing to a string works");
        }
        text.push_str("|\n");
    }
    text
}

impl Target {
    fn formatted(self, unit: Unit) -> String {
        match self {
            Self::AtMost(bound) => format!("≤ {}", formatted(bound, unit)),
        }
    }
}

/// Formats a value with the precision and suffix of its unit.
fn formatted(value: f64, unit: Unit) -> String {
    let digits = match unit {
        Unit::Ratio => 2,
        Unit::Seconds | Unit::Milliseconds | Unit::Percent | Unit::Megabytes => 1,
        Unit::Count | Unit::Bytes | Unit::Microseconds => 0,
    };
    let suffix = match unit {
        Unit::Ratio | Unit::Count => "",
        Unit::Bytes => " B",
        Unit::Seconds => " s",
        Unit::Milliseconds => " ms",
        Unit::Microseconds => " µs",
        Unit::Megabytes => " MB",
        Unit::Percent => " %",
    };
    format!("{value:.digits$}{suffix}")
}

/// Converts a count to a floating-point figure.
#[expect(clippy::cast_precision_loss, reason = "figures need only three significant digits")]
pub(super) fn figure(count: impl TryInto<u64>) -> f64 {
    count.try_into().map_or(f64::NAN, |count| count as f64)
}

/// Sorts `values` and returns their quantile at `per_mille` thousandths, by the nearest rank.
pub(super) fn quantile(values: &mut [f64], per_mille: usize) -> f64 {
    values.sort_by(f64::total_cmp);
    let index = (values.len() * per_mille).div_ceil(1_000).saturating_sub(1);
    values.get(index).copied().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_sorts_its_values_and_compares_the_median_with_the_target() {
        let row = Row::new("a", "b", Unit::Ratio, vec![3.0, 1.0, 2.0]);
        assert_eq!((row.min, row.median, row.max), (1.0, 2.0, 3.0));
        assert_eq!(row.clone().at_most(2.0).met, Some(true));
        assert_eq!(row.at_most(1.9).met, Some(false));
    }

    #[test]
    fn a_single_run_is_printed_without_a_spread() {
        let figures = |values| Row::new("a", "b", Unit::Ratio, values).figures();
        assert_eq!(figures(vec![1.5]), ["", "1.50 (single run)", ""]);
        assert_eq!(figures(vec![3.0, 1.0, 2.0]), ["1.00", "2.00", "3.00"]);
    }

    #[test]
    fn a_quantile_is_one_of_the_values() {
        let mut values: Vec<f64> = (1..=200).rev().map(f64::from).collect();
        let text = |value: f64| format!("{value:.1}");
        assert_eq!(text(quantile(&mut values, 990)), "198.0");
        assert_eq!(text(quantile(&mut values, 500)), "100.0");
        assert!(quantile(&mut [], 990).is_nan());
    }
}
