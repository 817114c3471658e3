//! Recognises the columns that locate a row, and finds the centre of a geometry.

use super::{Format, Term};
use crate::text::kind::Kind;
use crate::text::sentence::is_listed;

/// The words for each axis, the north first, in the order in which pairs are preferred.
const AXES: [[&str; 2]; 3] = [
    ["lat latitud latitude breddgrad", "lon lng long longitud longitude längdgrad"], // typos: svenska
    ["north northing nord norr nordlig n", "east easting ost öst ostlig östlig e"], // typos: svenska
    ["y", "x"],
];

/// The other words that the name of a coordinate may have.
const FILLERS: &str = "geo gps wgs sweref tm rt etrs koord koordinat koordinater coord coordinate \
    coordinates position pos point punkt location plats place site centre center centroid dd dec \
    decimal deg degrees grader m"; // typos: svenska

/// The names of a text column of geometries.
const GEOMETRIES: [&str; 6] = ["geometry", "geometri", "geom", "wkt", "geojson", "the_geom"]; // typos: svenska

/// Splits `GeoX` and `n_koordinat` into lower-case words.
pub(super) fn words(text: &str) -> Vec<String> {
    let mut spaced = String::new();
    let mut previous = ' ';
    for letter in text.chars() {
        if letter.is_uppercase() && previous.is_lowercase() {
            spaced.push(' ');
        }
        spaced.extend(if letter.is_alphabetic() { letter } else { ' ' }.to_lowercase());
        previous = letter;
    }
    spaced.split_whitespace().map(str::to_owned).collect()
}

/// Returns the index in [`AXES`] and the axis of a word.
fn axis_of(word: &str) -> Option<(usize, usize)> {
    let word = word.strip_prefix("geo").unwrap_or(word);
    let word =
        ["koordinat", "koord", "coord"].iter().find_map(|it| word.strip_suffix(it)).unwrap_or(word);
    let mut pairs = AXES.iter().enumerate();
    pairs.find_map(|(rank, pair)| Some((rank, pair.iter().position(|it| is_listed(word, it))?)))
}

/// Returns the axis that a name or title consists of.
fn named_axis(name: &str) -> Option<(usize, usize)> {
    let words = words(name);
    let rest: Vec<&String> = words.iter().filter(|word| !is_listed(word, FILLERS)).collect();
    match rest.as_slice() {
        [word] => axis_of(word),
        _ => rest.iter().filter(|word| word.len() > 6).find_map(|word| axis_of(word)),
    }
}

/// Returns the axis that a description mentions, if it mentions only one.
fn described_axis(term: &Term) -> Option<(usize, usize)> {
    let words = words(term.description.as_deref()?);
    let mut axes =
        words.iter().filter(|it| it.len() > 3 && *it != "long").filter_map(|it| axis_of(it));
    let first = axes.next()?;
    axes.all(|other| other.1 == first.1).then_some(first)
}

fn axis(term: &Term) -> Option<(usize, usize)> {
    if !matches!(term.kind, Kind::Number | Kind::Text) || !term.allowed.is_empty() {
        return None;
    }
    let names = [&term.name].into_iter().chain(&term.title);
    match names.filter_map(|name| named_axis(name)).min() {
        // In Swedish surveying x is the northing, so a description overrules x and y.
        Some(named @ (2, _)) => Some(described_axis(term).map_or(named, |(_, axis)| (2, axis))),
        None if term.kind == Kind::Number => {
            described_axis(term).filter(|(rank, _)| *rank == 0).map(|(_, axis)| (3, axis))
        }
        named => named,
    }
}

/// Returns the names of the northing and the easting, or twice that of a column of geometries.
pub(super) fn recognise(terms: &[Term]) -> Option<(String, String)> {
    let axes: Vec<_> = terms.iter().filter_map(|term| Some((axis(term)?, term))).collect();
    let best = |wanted: usize| {
        let candidates = axes.iter().filter(|((_, axis), _)| *axis == wanted);
        candidates.min_by_key(|((rank, _), _)| *rank).map(|(_, term)| term.name.clone())
    };
    best(0).zip(best(1)).or_else(|| {
        let is_geometry = |term: &&Term| {
            term.kind == Kind::Geometry
                || term.format == Format::Point
                || (term.kind == Kind::Text && GEOMETRIES.contains(&&*term.name.to_lowercase()))
        };
        terms.iter().find(is_geometry).map(|term| (term.name.clone(), term.name.clone()))
    })
}

/// Returns the northing and the easting of the middle of a geometry's bounding box. It reads
/// GeoJSON, well-known text and `longitude, latitude`.
pub(super) fn centre(text: &str) -> Option<(f64, f64)> {
    let is_wkt = !text.starts_with('{') && text.contains('(');
    let tuples = if is_wkt {
        text.split_once('(')?.1
    } else if text.starts_with('{') {
        text.split_once("\"coordinates\"")?.1.split(['"', '}']).next()?
    } else {
        text
    };
    let (between, within): (&[char], &[char]) =
        if is_wkt { (&['(', ')', ','], &[' ', '\t', '\n']) } else { (&['[', ']'], &[',']) };
    let pairs = tuples.split(between).filter_map(|tuple| {
        let parts = tuple.split(within).map(str::trim).filter(|part| !part.is_empty());
        let mut numbers = parts.map(|part| part.parse::<f64>().ok().filter(|it| it.is_finite()));
        let pair = (numbers.next()??, numbers.next()??);
        // `18,07, 59,33` has decimal commas, and is not four numbers.
        (is_wkt || numbers.count() < 2).then_some((pair, pair))
    });
    let (least, most) = pairs.reduce(|(least, most), ((east, north), _)| {
        ((least.0.min(east), least.1.min(north)), (most.0.max(east), most.1.max(north)))
    })?;
    Some((least.1.midpoint(most.1), least.0.midpoint(most.0)))
}
