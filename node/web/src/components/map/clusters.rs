//! Finds the area where most places lie, and joins the places that are too close to be tapped apart.
//!
//! Invariant: every place in view is in exactly one cluster, and no two clusters' targets overlap.

use std::collections::BTreeMap;

use super::view::{Area, Point, View, round_to_i32};

/// The least distance between markers on one axis, in pixels. Their targets are 26 wide.
pub(super) const SPACING_MIN: f64 = 27.0;

/// The side of the squares in which places are first counted, in pixels.
const CELL: f64 = 6.0;

/// The most places of a cluster that are remembered. A filter can name that many.
const MEMBERS_MAX: usize = 6;

/// The most places whose spread decides the bulk.
const BULK_SAMPLE: usize = 10_000;

/// The least gap between the bulk and a stray, as a part of the world's width: 30 km in Sweden.
const BULK_MARGIN: f64 = 0.001_5;

/// How often the bulk is widened. Each time it can double, so this reaches across the world.
const BULK_STEPS: usize = 10;

/// A position, and the rows that are there.
#[derive(Debug, Clone, Copy, PartialEq)]
pub(super) struct Spot {
    pub(super) at: Point,
    /// The first row and the last.
    pub(super) ends: [u32; 2],
    pub(super) rows: usize,
}

/// Returns the distinct positions of rows. It sorts them.
pub(super) fn distinct_spots(points: &mut [(u32, Point)]) -> impl Iterator<Item = Spot> {
    points.sort_unstable_by(|(row, a), (other, b)| {
        a.0.total_cmp(&b.0).then(a.1.total_cmp(&b.1)).then(row.cmp(other))
    });
    points.chunk_by(|(_, at), (_, next)| at == next).filter_map(|rows_at_spot| {
        let &(first_row, at) = rows_at_spot.first()?;
        let &(last_row, _) = rows_at_spot.last()?;
        Some(Spot { at, ends: [first_row, last_row], rows: rows_at_spot.len() })
    })
}

/// Returns the area outside which places are strays. Returns `None` unless they are a small
/// minority, far from all the others.
pub(super) fn bulk_area(points: &[Point]) -> Option<Area> {
    if points.len() < 4 {
        return None;
    }

    let sample = points.iter().step_by(points.len().div_ceil(BULK_SAMPLE)).copied();
    let (mut xs, mut ys): (Vec<f64>, Vec<f64>) = sample.unzip();
    let without_outer_tenths = |values: &mut [f64]| {
        values.sort_unstable_by(f64::total_cmp);
        let tenth = (values.len() / 10).max(1);
        Some((*values.get(tenth)?, *values.iter().nth_back(tenth)?))
    };
    let (left, right) = without_outer_tenths(&mut xs)?;
    let (top, bottom) = without_outer_tenths(&mut ys)?;

    // The bulk grows until it meets a gap of half its size, so Sweden's sparse north is part of it.
    let with_gap = |area: Area| area.widened(area.longer_side() / 2.0 + BULK_MARGIN);
    let mut bulk = with_gap(Area { least: (left, top), greatest: (right, bottom) });
    for _ in 0..BULK_STEPS {
        let inside = points.iter().copied().filter(|point| bulk.contains(*point));
        let grown = with_gap(Area::around(inside)?);
        if grown == bulk {
            break;
        }
        bulk = grown;
    }

    let strays = points.iter().filter(|point| !bulk.contains(**point)).count();
    let strays_max = (points.len() / 10).max(1);
    (1..=strays_max).contains(&strays).then_some(bulk)
}

/// Places that share a marker.
#[derive(Debug, Clone)]
pub(super) struct Cluster {
    /// The pixel of the marker, which is that of one of the places.
    pub(super) pixel: Point,
    pub(super) area: Area,
    pub(super) places: usize,
    /// The first few places.
    pub(super) members: Vec<Spot>,
}

impl Cluster {
    fn absorb(&mut self, area: Area, places: usize, members: &[Spot]) {
        self.area = self.area.union(area);
        self.places += places;
        self.members.extend(members.iter().take(MEMBERS_MAX - self.members.len()));
    }
}

/// Counts the places in view by small squares, the fullest first.
pub(super) fn grid_cells(view: &View, spots: impl Iterator<Item = Spot>) -> Vec<Cluster> {
    let mut cells = BTreeMap::new();
    let area = view.area();
    for spot in spots.filter(|spot| area.contains(spot.at)) {
        let pixel = view.pixel(spot.at);
        let area = Area::at(spot.at);
        let cell = cells.entry((round_to_i32(pixel.1 / CELL), round_to_i32(pixel.0 / CELL)));
        let empty = || Cluster { pixel, area, places: 0, members: Vec::new() };
        cell.or_insert_with(empty).absorb(area, 1, &[spot]);
    }

    let mut cells: Vec<Cluster> = cells.into_values().collect();
    cells.sort_by_key(|cell| core::cmp::Reverse(cell.places));
    cells
}

/// Joins cells into at most `count_max` clusters, in reading order.
pub(super) fn merge_cells(cells: &[Cluster], count_max: usize) -> Vec<Cluster> {
    let mut spacing = SPACING_MIN;
    loop {
        let mut clusters: Vec<Cluster> = Vec::new();
        for cell in cells {
            let distance = |other: &Cluster| {
                (other.pixel.0 - cell.pixel.0).abs().max((other.pixel.1 - cell.pixel.1).abs())
            };
            let near = clusters.iter_mut().filter(|other| distance(other) < spacing);
            match near.min_by(|one, other| distance(one).total_cmp(&distance(other))) {
                Some(nearest) => nearest.absorb(cell.area, cell.places, &cell.members),
                None => clusters.push(cell.clone()),
            }
        }

        if clusters.len() <= count_max.max(1) {
            clusters.sort_by_key(|cluster| {
                (round_to_i32(cluster.pixel.1 / SPACING_MIN), round_to_i32(cluster.pixel.0))
            });
            return clusters;
        }
        spacing *= 1.15;
    }
}
