//! Places the rows of a table on a map, as points and outlines in WGS 84.
//!
//! [`columns`] finds the coordinates, [`coordinates`] checks and converts them, [`locator`] reads
//! them for each row, and [`identity`] names the rows.
//!
//! Invariants: a row is placed only if [`locate`](crate::locate::locate) trusts its coordinates.
//! Every matching row is counted, as placed or under the reason why it is not.

mod columns;
pub mod coordinates;
mod identity;
mod locator;
mod shape;
#[cfg(test)]
mod tests;

pub use identity::RowLabel;
pub(crate) use locator::Location;
pub use locator::Locator;
pub(crate) use shape::Shape;

use crate::limits::{MAP_GEOMETRY_BYTES_MAX, MAP_VERTICES_MAX};
use crate::map::coordinates::Flag;
use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::model::table::Table;
use crate::query::Query;
use crate::store::QueryError;

/// A longitude and a latitude, in degrees.
pub type Position = (f64, f64);

/// The places of some rows of a table in memory.
#[derive(Debug, Clone, PartialEq)]
pub struct Places<'t> {
    /// The column that names them.
    pub title: Option<&'t Column>,
    /// The rows that are at a point.
    pub points: Vec<(u32, Position)>,
    /// Lines and borders, and the rows that have them.
    pub outlines: Vec<(u32, Vec<Position>)>,
    /// The south-west corner of the box around all of them.
    pub least: Position,
    /// The north-east corner.
    pub greatest: Position,
    /// How many rows have a place.
    pub rows: usize,
}

/// The places of the rows that match a query, in the order of the table.
#[derive(Debug, Clone, Default, PartialEq)]
#[non_exhaustive]
pub struct Plot {
    /// The points, each with its row. A row can have several.
    pub points: Vec<(u32, Position)>,
    /// The lines and the rings of polygons, each with its row.
    pub outlines: Vec<(u32, Vec<Position>)>,
    /// How many rows are placed, and why the others are not.
    pub counts: PlotCounts,
}

/// Counts of the rows of a [`Plot`]. Apart from `turned`, they add up to the matching rows.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct PlotCounts {
    /// Rows with a place.
    pub placed: usize,
    /// Placed rows whose coordinates were in the wrong order.
    pub turned: usize,
    /// Rows that lack one coordinate or both.
    pub missing: usize,
    /// Rows in an unsupported coordinate system.
    pub unsupported: usize,
    /// Rows with impossible or doubtful coordinates.
    pub implausible: usize,
    /// The last rows, which are beyond [`MAP_VERTICES_MAX`] or [`MAP_GEOMETRY_BYTES_MAX`].
    pub unread: usize,
}

impl Locator<'_> {
    /// Places the rows that match the filters and the search words of a query.
    pub fn plot(&self, query: &Query) -> Result<Plot, QueryError> {
        self.plot_within(query, MAP_VERTICES_MAX)
    }

    fn plot_within(&self, query: &Query, vertices_max: usize) -> Result<Plot, QueryError> {
        let scan = self.scan();
        let matching = scan.matching(query);
        let matching = scan.finish(matching)?;
        self.plot_rows(matching.iter_from(0), matching.count(), vertices_max)
    }

    fn plot_rows(
        &self,
        mut rows: impl Iterator<Item = u32>,
        count: usize,
        vertices_max: usize,
    ) -> Result<Plot, QueryError> {
        let mut plot = Plot::default();
        plot.counts.unread = count;
        let mut pending_rows = Vec::new();
        let mut vertices = 0;
        let mut bytes_read = 0;

        loop {
            pending_rows.extend(rows.by_ref().take(self.chunk_rows() - pending_rows.len()));
            if pending_rows.is_empty() || bytes_read > MAP_GEOMETRY_BYTES_MAX {
                return Ok(plot);
            }

            // Fewer rows than requested may be located. The others stay pending.
            let (locations, geometry_bytes) = self.locate(&pending_rows)?;
            bytes_read += geometry_bytes;
            for (row, location) in pending_rows.drain(..locations.len()).zip(locations) {
                vertices += location.vertices().max(1);
                if vertices > vertices_max {
                    return Ok(plot);
                }
                plot.add(row, location);
            }
        }
    }
}

impl Plot {
    fn add(&mut self, row: u32, location: Location) {
        let counts = &mut self.counts;
        counts.unread -= 1;
        match location {
            Location::Point { position, is_turned } => {
                counts.placed += 1;
                counts.turned += usize::from(is_turned);
                self.points.push((row, position));
            }
            Location::Shape { shape, is_turned } => {
                counts.placed += 1;
                counts.turned += usize::from(is_turned);
                shape.each_part(&mut |part| match part {
                    [vertex] => self.points.push((row, vertex.position)),
                    _ => self
                        .outlines
                        .push((row, part.iter().map(|vertex| vertex.position).collect())),
                });
            }
            Location::Unplaced(Some(Flag::UnsupportedGrid)) => counts.unsupported += 1,
            Location::Unplaced(Some(Flag::Implausible)) => counts.implausible += 1,
            Location::Unplaced(_) => counts.missing += 1,
        }
    }

    /// Returns all points and all vertices of the outlines.
    pub fn positions(&self) -> impl Iterator<Item = Position> {
        let vertices = self.outlines.iter().flat_map(|(_, line)| line);
        self.points.iter().map(|(_, position)| position).chain(vertices).copied()
    }
}

impl Table {
    /// Returns whether the names and types of its columns allow a [`Locator`] to find places. It
    /// looks at no cells.
    pub fn may_have_places(&self) -> bool {
        !columns::candidates(self).is_empty()
    }

    /// Returns the keys of the columns that may locate its rows, unless the file states their system.
    #[doc(hidden)]
    pub fn columns_without_crs(&self) -> Vec<&str> {
        let indices =
            columns::candidates(self).into_iter().take(1).flat_map(columns::Columns::indices);
        let located = indices.filter_map(|index| self.columns.get(index));
        located
            .filter(|column| column.heading.crs.is_none_or(|crs| crs == Crs::UNKNOWN))
            .map(Column::key)
            .collect()
    }

    /// Places some rows. Returns `None` if none has a place, or if several all have the same.
    pub fn places(&self, rows: &[u32]) -> Option<Places<'_>> {
        let locator = Locator::of_table(self)?;
        let plot = locator.plot_rows(rows.iter().copied(), rows.len(), MAP_VERTICES_MAX).ok()?;
        let least = plot.positions().reduce(|a, b| (a.0.min(b.0), a.1.min(b.1)))?;
        let greatest = plot.positions().reduce(|a, b| (a.0.max(b.0), a.1.max(b.1)))?;
        let title = locator.title_column().and_then(|index| self.columns.get(index));
        let Plot { points, outlines, counts } = plot;
        let places = Places { title, points, outlines, least, greatest, rows: counts.placed };
        (places.rows == 1 || least != greatest).then_some(places)
    }
}

impl Places<'_> {
    /// Returns how many different places there are.
    pub fn different(&self) -> usize {
        if !self.outlines.is_empty() {
            return self.rows;
        }
        let order = |(a, b): &Position, (c, d): &Position| a.total_cmp(c).then(b.total_cmp(d));
        let mut points: Vec<Position> = self.points.iter().map(|(_, position)| *position).collect();
        points.sort_unstable_by(order);
        points.dedup();
        points.len()
    }
}
