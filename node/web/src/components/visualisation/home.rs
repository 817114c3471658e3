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
            let may_be = value.contains(self.0.name) || value.contains(self.0.code);
            may_be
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
        let names: Option<Vec<&str>> =
            chart.series.iter().map(|line| line.name.as_deref()).collect();
        let (Some(home), Some(mut names)) = (home, names) else { return Ok(None) };
        if chart.found <= names.len() || names.contains(&home.trim()) {
            return Ok(None);
        }
        names.pop();
        names.push(home);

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
        let is_alike = |new: &Chart| {
            (&new.along, &new.measure, &new.by) == (&chart.along, &chart.measure, &chart.by)
                && new.series.len() == names.len()
        };
        let Some(mut new) = draw(&names, &wish)?.filter(is_alike) else { return Ok(None) };
        new.found = chart.found;
        new.is_automatic = chart.is_automatic;
        new.title.clone_from(&chart.title);
        new.only.clone_from(&chart.only);
        new.constants.clone_from(&chart.constants);
        Ok(Some(new))
    }

    /// Like [`Self::with_line`], for a table in memory.
    pub(crate) fn with_line_of(self, chart: &Chart, table: &Table) -> Option<Chart> {
        let by = table.column(chart.by.as_deref()?)?;
        let values: Vec<&str> = by.different().collect();
        let draw = |names: &[&str], wish: &Wish<'_>| {
            let is_drawn = |row: &usize| {
                let has = |(key, value): &(String, String)| {
                    table.column(key).is_none_or(|column| column.value(*row).trim() == value)
                };
                names.iter().any(|name| name.trim() == by.value(*row).trim())
                    && chart.only.iter().all(has)
            };
            let rows = (0..table.rows()).filter(is_drawn).filter_map(|row| row.try_into().ok());
            Ok::<_, core::convert::Infallible>(table.chart(&rows.collect::<Vec<u32>>(), wish))
        };
        let Ok(chart) = self.with_line(chart, &values, draw);
        chart
    }
}
