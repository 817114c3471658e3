//! Turns lines of the world into short SVG paths: clipped to the view, and without the vertices that
//! cannot be seen.

use core::fmt::Write as _;

use super::view::{Area, Point, View, round_to_i32};

/// The units of a path in a pixel. A wide screen enlarges the map.
pub(super) const UNITS: f64 = 2.0;

/// How far outside the view lines are cut, in pixels. A blurred edge must not show the cut.
const MARGIN: f64 = 60.0;

/// A line or a ring of the world.
#[derive(Debug, Clone)]
pub(super) struct Line {
    pub(super) points: Vec<Point>,
    pub(super) area: Area,
}

impl Line {
    pub(super) fn new(points: Vec<Point>) -> Option<Self> {
        Some(Self { area: Area::around(points.iter().copied())?, points })
    }

    pub(super) fn is_ring(&self) -> bool {
        self.points.first() == self.points.last()
    }
}

/// The `d` attribute of a path.
#[derive(Debug, Clone, Default)]
pub(super) struct Path {
    pub(super) data: String,
    /// Whether whole lines were left out to keep it short.
    pub(super) is_thinned: bool,
}

impl Path {
    /// Draws lines with at most `vertices_max` vertices, of about five bytes each.
    pub(super) fn new<'a>(
        view: &View,
        lines: impl IntoIterator<Item = &'a Line>,
        vertices_max: usize,
    ) -> Self {
        let view_area = view.area();
        let bounds = view.area().widened(MARGIN / view.scale);
        let visible = lines.into_iter().filter(|line| line.area.intersects(view_area));
        let in_pixels = |line: &Line| -> (Vec<Point>, bool) {
            (
                clip(line, bounds).into_iter().map(|point| view.pixel(point)).collect(),
                line.is_ring(),
            )
        };
        let mut lines: Vec<_> = visible.map(in_pixels).collect();

        // The tolerance starts at one pixel, and grows until the lines fit the limit.
        let mut tolerance = 1.0;
        thin(&mut lines, tolerance);
        let lines_before = lines.len();
        while lines.iter().map(|(line, _)| line.len()).sum::<usize>() > vertices_max {
            tolerance *= 1.3;
            thin(&mut lines, tolerance);
        }

        let mut data = String::new();
        for (line, is_ring) in &lines {
            write_line(&mut data, line, *is_ring);
        }
        Self { data, is_thinned: lines.len() < lines_before }
    }

    /// Returns the data of an area, or of a small square if the area is too small to have a shape.
    pub(super) fn at_least_a_dot(view: &View, rings: &[Line], vertices_max: usize) -> String {
        let mut data = Self::new(view, rings, vertices_max).data;
        if data.is_empty()
            && let Some(ring) = rings.first()
        {
            let (x, y) = view.pixel(ring.area.centre());
            write_line(&mut data, &[(x - 1.0, y), (x, y - 1.0), (x + 1.0, y), (x, y + 1.0)], true);
        }
        data
    }
}

/// Removes the vertices that are near the previous one, and the lines that this leaves no shape.
fn thin(lines: &mut Vec<(Vec<Point>, bool)>, tolerance: f64) {
    lines.retain_mut(|(line, is_ring)| {
        let original_end = line.last().copied();
        line.dedup_by(|next, last| (next.0 - last.0).hypot(next.1 - last.1) < tolerance);
        // Borders must still meet.
        if let ([_, .., last], Some(original_end)) = (line.as_mut_slice(), original_end) {
            *last = original_end;
        }
        let vertices_min = if *is_ring { 3 } else { 2 };
        line.len() >= vertices_min
    });
}

/// Appends a line to SVG path data, with each vertex relative to the previous one.
fn write_line(data: &mut String, line: &[Point], is_ring: bool) {
    let mut previous = (0, 0);
    for (index, (x, y)) in line.iter().enumerate() {
        let vertex = (round_to_i32(x * UNITS), round_to_i32(y * UNITS));
        // The first vertex moves the pen, and one line command serves all the others.
        match index {
            0 => data.push('M'),
            1 => data.push('l'),
            _ => {}
        }
        for step in [vertex.0 - previous.0, vertex.1 - previous.1] {
            let needs_space =
                step >= 0 && data.ends_with(|previous: char| previous.is_ascii_digit());
            write!(data, "{}{step}", if needs_space { " " } else { "" }).ok();
        }
        previous = vertex;
    }
    if is_ring {
        data.push('z');
    }
}

/// Clips a line by Sutherland and Hodgman's method. The parts outside follow the edge of `bounds`.
fn clip(line: &Line, bounds: Area) -> Vec<Point> {
    let mut points = line.points.clone();
    if bounds.contains(line.area.least) && bounds.contains(line.area.greatest) {
        return points;
    }

    // This is Sutherland and Hodgman's method. Each edge gives the distance of a point inside it.
    let edges: [&dyn Fn(Point) -> f64; 4] = [
        &|(x, _)| x - bounds.least.0,
        &|(x, _)| bounds.greatest.0 - x,
        &|(_, y)| y - bounds.least.1,
        &|(_, y)| bounds.greatest.1 - y,
    ];
    for depth_inside in edges {
        let mut previous = if line.is_ring() { points.last().copied() } else { None };
        for to in core::mem::take(&mut points) {
            if let Some(from) = previous.replace(to)
                && (depth_inside(from) >= 0.0) != (depth_inside(to) >= 0.0)
            {
                let crossing = depth_inside(from) / (depth_inside(from) - depth_inside(to));
                points.push((
                    from.0 + crossing * (to.0 - from.0),
                    from.1 + crossing * (to.1 - from.1),
                ));
            }
            if depth_inside(to) >= 0.0 {
                points.push(to);
            }
        }
    }
    points
}
