//! The flags of `dela rows` that group rows and compute aggregates.

use clap::Args;
use clap::builder::NonEmptyStringValueParser;
use dela_tables::Period;

/// The value of a grouping parameter. An older node would ignore an empty one and return the rows
/// ungrouped, but it rejects this as a filter on an unknown column.
pub(super) const SET: &str = "true";

// Each value is already a parameter of the API.
#[derive(Debug, Args)]
pub(super) struct Grouping {
    /// Group the rows by this column (can be repeated); add :year, :quarter, :month or :day to
    /// group dates by period
    #[arg(long, short, value_name = "COLUMN[:PERIOD]", value_parser = group_by)]
    group_by: Vec<Parameter>,
    /// Add the sum of this column, as `COLUMN__sum` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "sum"))]
    sum: Vec<Parameter>,
    /// Divide each --sum by the sum of this column, as `COLUMN__per`
    #[arg(long, value_name = "COLUMN", requires = "sum", value_parser = NonEmptyStringValueParser::new())]
    per: Option<String>,
    /// Add the average of this column, as `COLUMN__avg` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "avg"))]
    avg: Vec<Parameter>,
    /// Add the lowest value of this column, as `COLUMN__min` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "min"))]
    min: Vec<Parameter>,
    /// Add the highest value of this column, as `COLUMN__max` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "max"))]
    max: Vec<Parameter>,
    /// Add the median of this column, as `COLUMN__median` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "median"))]
    median: Vec<Parameter>,
    /// Add the number of distinct values in this column, as `COLUMN__distinct` (can be repeated)
    #[arg(long, value_name = "COLUMN", value_parser = |name: &str| aggregate(name, "distinct"))]
    distinct: Vec<Parameter>,
    /// Add the number of rows, as `__count`, or the number of values in a column (can be repeated)
    #[arg(long, value_name = "COLUMN", num_args = 0..=1, default_missing_value = "")]
    #[arg(value_parser = |name: &str| Ok::<_, String>(Parameter::new(name, "count", SET)))]
    count: Vec<Parameter>,
}

impl Grouping {
    /// Returns the parameters of the API.
    pub(super) fn parameters(&self) -> impl Iterator<Item = (&str, String)> {
        let flags = [
            &self.group_by,
            &self.sum,
            &self.avg,
            &self.min,
            &self.max,
            &self.median,
            &self.distinct,
            &self.count,
        ];
        let groups_and_aggregates = flags
            .into_iter()
            .flatten()
            .map(|parameter| (parameter.name.as_str(), parameter.value.to_owned()));

        // `--per` divides each sum by the same column.
        let ratios = self
            .per
            .iter()
            .flat_map(|divisor| self.sum.iter().map(|sum| (sum.ratio.as_str(), divisor.clone())));
        groups_and_aggregates.chain(ratios)
    }
}

#[derive(Debug, Clone, PartialEq, Eq)]
struct Parameter {
    name: String,
    /// The name of the parameter that divides the column's sum by another.
    ratio: String,
    value: &'static str,
}

impl Parameter {
    fn new(column: &str, function: &str, value: &'static str) -> Self {
        Self { name: format!("{column}__{function}"), ratio: format!("{column}__per"), value }
    }
}

fn aggregate(column: &str, function: &str) -> Result<Parameter, String> {
    if column.is_empty() {
        return Err("expected the name of a column".to_owned());
    }
    Ok(Parameter::new(column, function, SET))
}

/// Parses `COLUMN[:PERIOD]`. A colon before anything but a period is part of the name.
fn group_by(text: &str) -> Result<Parameter, String> {
    let with_period = text.rsplit_once(':').and_then(|(column, word)| {
        let mut words = Period::ALL.iter().map(|period| period.word());
        Some(Parameter::new(column, "groupby", words.find(|known| *known == word)?))
    });
    with_period.map_or_else(|| aggregate(text, "groupby"), Ok)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_period_is_split_from_the_column() {
        assert_eq!(group_by("datum:month"), Ok(Parameter::new("datum", "groupby", "month")));
        assert_eq!(group_by("kl. 08:00"), Ok(Parameter::new("kl. 08:00", "groupby", SET)));
        assert!(group_by("").is_err());
    }
}
