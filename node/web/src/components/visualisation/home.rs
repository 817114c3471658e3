//! Keeps the site's own municipality in a chart that has room for only some.

use dela_catalogue::municipalities::{self, Municipality};
use dela_tables::schema::Operation;
use dela_tables::{Chart, How, Table, Wish};

use crate::components::layout::Frame;
use crate::components::map::are_municipalities;

/// The municipality whose site this is.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Home(&'static Municipality);

impl Home {
    pub(crate) fn of(frame: &Frame) -> Option<Self> {
        frame.agency().and_then(municipalities::of_publisher).map(Self)
    }

    pub(crate) fn has_code(self, code: &str) -> bool {
        self.0.code == code
    }

    /// Finds it among the values of a column, if they are municipalities.
    pub(crate) fn among<'a>(self, heading: &str, values: &[&'a str]) -> Option<&'a str> {
        if !are_municipalities(heading, values.iter().copied()) {
            return None;
        }
        let is_home = |value: &&str| {
            let mentions_home = value.contains(self.0.name) || value.contains(self.0.code);
            mentions_home
                && municipalities::of_label(value)
                    .is_some_and(|municipality| self.has_code(municipality.code))
        };
        values.iter().copied().find(is_home)
    }

    /// Returns the chart with its line in place of the last one, if the chart lacks it. `values` are
    /// those of the column that the lines are drawn by, and `draw` draws the lines with some names.
    pub(crate) fn with_line<E>(
        self,
        chart: &Chart,
        values: &[&str],
        draw: impl FnOnce(&[&str], &Wish<'_>) -> Result<Option<Chart>, E>,
    ) -> Result<Option<Chart>, E> {
        let home = chart.by.as_deref().and_then(|by| self.among(by, values));
        let line_names: Option<Vec<&str>> =
            chart.series.iter().map(|line| line.name.as_deref()).collect();
        let (Some(home), Some(mut line_names)) = (home, line_names) else { return Ok(None) };
        let has_all_lines = chart.found <= line_names.len();
        if has_all_lines || line_names.contains(&home.trim()) {
            return Ok(None);
        }
        line_names.pop();
        line_names.push(home);

        // The chart is drawn again with the same settings. "-" stands for no measure.
        let how = match chart.operation {
            Operation::Sum => How::Sum,
            Operation::Mean => How::Mean,
            Operation::Median => How::Median,
            Operation::Count => How::Count,
            _ => How::Each,
        };
        let wish = Wish {
            along: Some(&chart.along),
            measure: chart.measure.as_deref().or(Some("-")),
            how: Some(how),
            by: chart.by.as_deref(),
        };
        let has_same_settings = |redrawn: &Chart| {
            (&redrawn.along, &redrawn.measure, &redrawn.by)
                == (&chart.along, &chart.measure, &chart.by)
                && redrawn.series.len() == line_names.len()
        };
        let Some(mut redrawn) = draw(&line_names, &wish)?.filter(has_same_settings) else {
            return Ok(None);
        };
        redrawn.found = chart.found;
        redrawn.is_automatic = chart.is_automatic;
        redrawn.title.clone_from(&chart.title);
        redrawn.only.clone_from(&chart.only);
        redrawn.constants.clone_from(&chart.constants);
        Ok(Some(redrawn))
    }

    /// Like [`Self::with_line`], for a table in memory.
    pub(crate) fn with_line_of(self, chart: &Chart, table: &Table) -> Option<Chart> {
        let line_column = table.column(chart.by.as_deref()?)?;
        let values: Vec<&str> = line_column.different().collect();
        let draw = |line_names: &[&str], wish: &Wish<'_>| {
            let is_drawn = |row: &usize| {
                let has_fixed_value = |(key, value): &(String, String)| {
                    table.column(key).is_none_or(|column| column.value(*row).trim() == value)
                };
                line_names.iter().any(|name| name.trim() == line_column.value(*row).trim())
                    && chart.only.iter().all(has_fixed_value)
            };
            let rows = (0..table.rows()).filter(is_drawn).filter_map(|row| row.try_into().ok());
            Ok::<_, core::convert::Infallible>(table.chart(&rows.collect::<Vec<u32>>(), wish))
        };
        let Ok(chart) = self.with_line(chart, &values, draw);
        chart
    }
}
