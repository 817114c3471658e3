//! Reads the locations of any rows of a table, in bounded memory.
//!
//! [`locate_stated`] judges a row by the rest of its file. A table of up to [`MAP_SAMPLE_ROWS`] rows is
//! judged as a whole. In a larger one, each chunk of rows is judged together with an even sample
//! that is at least twice its size, so a filter cannot take the evidence away.

use std::io;

use super::columns::{self, Columns, Naming};
use super::{Position, Shape};
use crate::limits::{BATCH_BYTES, CELL_BYTES_MAX, MAP_SAMPLE_ROWS};
use crate::map::coordinates::{Flag, Located, Written, convert, is_swedish_grid, locate_stated};
use crate::model::column::Column;
use crate::model::crs::Crs;
use crate::model::table::Table;
use crate::query::Batch;
use crate::store::scan::Scan;
use crate::store::{QueryError, TableFile};

/// The coordinates of a table, ready to be read.
#[derive(Debug)]
pub struct Locator<'t> {
    source: Source<'t>,
    pub(super) columns: Columns,
    sample: Vec<Written>,
    located: Located,
    /// Whether the sample has every row.
    is_whole: bool,
}

#[derive(Debug, Clone)]
enum Source<'t> {
    Stored(TableFile),
    Loaded(&'t Table),
}

/// The place of one row, in WGS 84.
#[derive(Debug, Clone, PartialEq)]
pub(crate) enum Location {
    Point {
        position: Position,
        is_turned: bool,
    },
    Shape {
        shape: Shape,
        is_turned: bool,
    },
    /// It has no trusted position. A row without coordinates has no flag.
    Unplaced(Option<Flag>),
}

impl Location {
    fn of(position: Option<Position>, flag: Option<Flag>) -> Self {
        let is_turned = flag == Some(Flag::Swapped);
        position.map_or(Self::Unplaced(flag), |position| Self::Point { position, is_turned })
    }

    pub(crate) fn into_shape(self) -> Option<Shape> {
        match self {
            Self::Point { position, .. } => Some(Shape::point(position)),
            Self::Shape { shape, .. } => Some(shape),
            Self::Unplaced(_) => None,
        }
    }

    pub(super) fn vertices(&self) -> usize {
        let mut count = 0;
        if let Self::Shape { shape, .. } = self {
            shape.each_part(&mut |part| count += part.len());
        }
        count
    }
}

impl Source<'_> {
    fn scan(&self) -> Scan<'_> {
        match self {
            Self::Stored(file) => file.scan(),
            Self::Loaded(table) => Scan::in_memory(table),
        }
    }

    /// Reads some columns of the first of these rows: at least one, and as many as fit a batch.
    fn read(&self, columns: &[usize], mut rows: &[u32]) -> Result<Batch, QueryError> {
        let scan = self.scan();
        loop {
            let bytes_max = if rows.len() > 1 { BATCH_BYTES } else { CELL_BYTES_MAX };
            match Batch::read(&scan, columns, rows, bytes_max) {
                Ok(batch) => return scan.finish(Ok(batch)),
                Err(fitting) if rows.len() > 1 => {
                    rows = rows.get(..fitting.max(1)).unwrap_or_default();
                }
                Err(_) => return Err(io::Error::from(io::ErrorKind::FileTooLarge).into()),
            }
        }
    }
}

impl Columns {
    pub(super) fn indices(self) -> Vec<usize> {
        match self {
            Self::Trusted { north, east, deviations } => vec![north, east, deviations],
            Self::Pair { north, east, .. } => vec![north, east],
            Self::Geometry(index) => vec![index],
        }
    }
}

/// Returns the coordinates in a batch of [`Columns::indices`]. A geometry's are its first vertex.
fn written_coordinates(batch: &Table) -> Vec<Written> {
    let numbers = |column: &Column| {
        let numbers = column.numbers();
        let number = |row| numbers.get(column.code(row) as usize).copied();
        (0..batch.rows()).map(number).collect::<Vec<_>>()
    };
    match batch.columns() {
        [north, east, ..] => {
            let crs = north.crs().or(east.crs());
            numbers(north).into_iter().zip(numbers(east)).map(|(y, x)| (y, x, crs)).collect()
        }
        [geometry] => {
            let crs = geometry.crs();
            let first_vertex = |text| {
                let (x, y) = Shape::first_position(text).unzip();
                (y, x, Crs::of_geometry(text).or(crs))
            };
            (0..batch.rows()).map(|row| first_vertex(geometry.value(row))).collect()
        }
        [] => Vec::new(),
    }
}

impl Locator<'static> {
    /// Finds the coordinates of a stored table. Returns `None` if it has none.
    pub fn of_file(file: &TableFile) -> Result<Option<Self>, QueryError> {
        Self::find(&Source::Stored(file.clone()))
    }
}

impl<'t> Locator<'t> {
    /// Finds the coordinates of a table in memory. Returns `None` if it has none.
    pub fn of_table(table: &'t Table) -> Option<Self> {
        Self::find(&Source::Loaded(table)).ok().flatten()
    }

    /// Returns the keys of the columns that it reads.
    #[doc(hidden)]
    pub fn column_keys(&self) -> Vec<String> {
        let scan = self.source.scan();
        let columns =
            self.columns.indices().into_iter().filter_map(|index| scan.table.columns().get(index));
        columns.map(|column| column.key().to_owned()).collect()
    }

    fn find(source: &Source<'t>) -> Result<Option<Self>, QueryError> {
        let candidates = columns::candidates(source.scan().table);
        let mut best_doubtful: Option<Self> = None;
        for columns in candidates {
            let locator = Self::new(source, columns)?;
            let Columns::Pair { north, east, naming } = columns else { return Ok(Some(locator)) };

            let summary = &locator.located.summary;
            if locator.is_convincing(naming) {
                // Either of `x` and `y` can be the northing, so neither order is a mistake.
                let is_reversed = naming == Naming::Letters && 2 * summary.swapped > summary.placed;
                let reversed = Columns::Pair { north: east, east: north, naming };
                return Ok(Some(if is_reversed { Self::new(source, reversed)? } else { locator }));
            }

            // A pair that places few rows is still used if its names or its numbers mean
            // coordinates.
            let means_coordinates = naming == Naming::Certain || locator.is_grid();
            let places_more = |other: &Self| summary.placed > other.located.summary.placed;
            if means_coordinates && best_doubtful.as_ref().is_none_or(places_more) {
                best_doubtful = Some(locator);
            }
        }
        Ok(best_doubtful)
    }

    fn new(source: &Source<'t>, columns: Columns) -> Result<Self, QueryError> {
        let rows = source.scan().rows;
        let mut sample = Vec::new();
        if !matches!(columns, Columns::Trusted { .. }) {
            let step = rows.div_ceil(MAP_SAMPLE_ROWS).max(1);
            let sampled: Vec<u32> = (0..).take(rows).step_by(step).collect();
            sample = written_coordinates(source.read(&columns.indices(), &sampled)?.table());
        }
        let located = locate_stated(&sample);
        let is_whole = sample.len() == rows;
        Ok(Self { source: source.clone(), columns, sample, located, is_whole })
    }

    /// Returns whether most pairs are positions, and in the Nordic countries if the names are vague.
    fn is_convincing(&self, naming: Naming) -> bool {
        let is_nordic = |(x, y): &&Position| (54.0..72.0).contains(y) && (4.0..32.0).contains(x);
        let placed = self.located.positions.iter().flatten();
        let placed =
            placed.filter(|position| naming != Naming::Letters || is_nordic(position)).count();
        let complete = self.sample.iter().filter(|(north, east, _)| north.and(*east).is_some());
        placed > 0 && 2 * placed >= complete.count()
    }

    /// Returns whether the pairs have a stated system, or most look like a Swedish grid.
    fn is_grid(&self) -> bool {
        let complete = self.sample.iter().filter_map(|(y, x, crs)| Some(((*y)?, (*x)?, crs)));
        let grid = complete.clone().filter(|(y, x, crs)| crs.is_some() || is_swedish_grid(*y, *x));
        2 * grid.count() > complete.count()
    }

    pub(super) fn scan(&self) -> Scan<'_> {
        self.source.scan()
    }

    pub(super) fn read(&self, columns: &[usize], rows: &[u32]) -> Result<Batch, QueryError> {
        self.source.read(columns, rows)
    }

    /// Returns the key of the geometry column, if the rows are located by one.
    pub(crate) fn geometry_key(&self) -> Option<String> {
        let Columns::Geometry(index) = self.columns else { return None };
        self.scan().table.columns.get(index).map(|column| column.key().to_owned())
    }

    /// Returns the most rows that are located at a time.
    pub(super) fn chunk_rows(&self) -> usize {
        if self.is_whole || self.sample.is_empty() {
            MAP_SAMPLE_ROWS
        } else {
            self.sample.len().div_ceil(2)
        }
    }

    /// Locates the first of these rows, at least one. Also returns the bytes of their geometries.
    pub(crate) fn locate(&self, rows: &[u32]) -> Result<(Vec<Location>, usize), QueryError> {
        let rows = rows.get(..self.chunk_rows()).unwrap_or(rows);
        let batch = self.read(&self.columns.indices(), rows)?;
        let cells = batch.table();
        Ok(match cells.columns() {
            [_, _, deviations] => (trusted_locations(cells, deviations), 0),
            [geometry] => {
                let crs = geometry.crs();
                let summary = &self.located.summary;
                let is_file_ordered = 2 * summary.swapped <= summary.placed;
                let texts = || (0..cells.rows()).map(|row| geometry.value(row));
                let first_vertices = self.locate_batch(&batch).into_iter().zip(texts());
                let shapes = first_vertices
                    .map(|(first, text)| locate_shape(&first, text, crs, is_file_ordered));
                (shapes.collect(), texts().map(str::len).sum())
            }
            _ => (self.locate_batch(&batch), 0),
        })
    }

    /// Returns the position of each row of a batch.
    fn locate_batch(&self, batch: &Batch) -> Vec<Location> {
        let location_at = |located: &Located, index: usize| {
            let position = located.positions.get(index).copied().flatten();
            Location::of(position, located.flags.get(index).copied().flatten())
        };
        if self.is_whole {
            return batch
                .places()
                .iter()
                .map(|row| location_at(&self.located, *row as usize))
                .collect();
        }

        // A row is judged by the rest of its file, for which the sample stands.
        let sample_and_batch =
            [self.sample.as_slice(), &written_coordinates(batch.table())].concat();
        let located = locate_stated(&sample_and_batch);
        (self.sample.len()..sample_and_batch.len())
            .map(|index| location_at(&located, index))
            .collect()
    }
}

/// Reads the positions of a combined table, which were checked file by file.
fn trusted_locations(batch: &Table, deviations: &Column) -> Vec<Location> {
    const FLAGS: [Flag; 4] =
        [Flag::Swapped, Flag::UnsupportedGrid, Flag::Implausible, Flag::Incomplete];
    let flag_in = |text: &str| {
        let is_mentioned =
            |flag_in: &Flag| text.split("; ").any(|deviation| deviation.ends_with(flag_in.code()));
        FLAGS.into_iter().find(is_mentioned)
    };
    let flag_by_code: Vec<Option<Flag>> = deviations.different().map(flag_in).collect();
    let location = |(row, (north, east, _)): (usize, Written)| {
        let position = north.zip(east).and_then(|(north, east)| convert(north, east));
        Location::of(position, flag_by_code.get(deviations.code(row) as usize).copied().flatten())
    };
    written_coordinates(batch).into_iter().enumerate().map(location).collect()
}

/// Reads a geometry, given the location of its first vertex. `is_ordered` is true if the file has
/// its coordinates in the right order.
fn locate_shape(
    first_vertex: &Location,
    text: &str,
    crs: Option<Crs>,
    is_ordered: bool,
) -> Location {
    let (is_turned, is_doubted) = match *first_vertex {
        Location::Point { is_turned, .. } => (is_turned, false),
        Location::Unplaced(Some(Flag::Implausible)) if is_ordered => (false, true),
        _ => return first_vertex.clone(),
    };

    let crs = Crs::of_geometry(text).or(crs);
    let to_degrees = |(x, y): Position| {
        let (north, east) = if is_turned { (x, y) } else { (y, x) };
        match crs {
            Some(Crs::WGS84) if north.abs() > 90.0 => return None,
            Some(Crs::WGS84) | None => {}
            Some(crs) => return crs.to_degrees(north, east),
        }
        // Outlines that are cut at the antimeridian end a rounding error beyond it.
        convert(north, if east.abs() < 180.000_001 { east.clamp(-180.0, 180.0) } else { east })
    };

    // Lines and polygons are not typed by hand, and may well begin at sea or on a zero meridian.
    match Shape::parse(text, &to_degrees) {
        Some(Shape::Point(_)) if is_doubted => Location::Unplaced(Some(Flag::Implausible)),
        Some(shape) => Location::Shape { shape, is_turned },
        None => Location::Unplaced(Some(Flag::Implausible)),
    }
}
