//! Recognises the columns that locate a row, and finds the centre of a geometry.

use super::{Format, Term};
use crate::text::kind::Kind;
use crate::text::sentence::is_listed;

/// The reason to take a column for a coordinate, from the strongest to the weakest.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Evidence {
    LatitudeOrLongitude,
    CompassPoint,
    XOrY,
    /// Only the column's description mentions latitude or longitude.
    Description,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Axis {
    North,
    East,
}

/// The words for each axis.
const AXIS_WORDS: [(Evidence, Axis, &str); 6] = [
    (Evidence::LatitudeOrLongitude, Axis::North, "lat latitud latitude breddgrad"), // typos: svenska
    (Evidence::LatitudeOrLongitude, Axis::East, "lon lng long longitud longitude längdgrad"), // typos: svenska
    (Evidence::CompassPoint, Axis::North, "north northing nord norr nordlig n"), // typos: svenska
    (Evidence::CompassPoint, Axis::East, "east easting ost öst ostlig östlig e"), // typos: svenska
    (Evidence::XOrY, Axis::North, "y"),
    (Evidence::XOrY, Axis::East, "x"),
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

/// Returns the axis that a word names.
fn axis_of(word: &str) -> Option<(Evidence, Axis)> {
    let word = word.strip_prefix("geo").unwrap_or(word);
    let suffixes = ["koordinat", "koord", "coord"];
    let word = suffixes.iter().find_map(|suffix| word.strip_suffix(suffix)).unwrap_or(word);

    let (evidence, axis, _) = AXIS_WORDS.into_iter().find(|(.., words)| is_listed(word, words))?;
    Some((evidence, axis))
}

/// Returns the axis that a name or title consists of.
fn named_axis(name: &str) -> Option<(Evidence, Axis)> {
    let words = words(name);
    let rest: Vec<&String> = words.iter().filter(|word| !is_listed(word, FILLERS)).collect();
    match rest.as_slice() {
        [word] => axis_of(word),
        _ => rest.iter().filter(|word| word.len() > 6).find_map(|word| axis_of(word)),
    }
}

/// Returns the axis that a description mentions, if it mentions only one.
fn described_axis(term: &Term) -> Option<(Evidence, Axis)> {
    let words = words(term.description.as_deref()?);
    let candidates = words.iter().filter(|word| word.len() > 3 && *word != "long");
    let mut axes = candidates.filter_map(|word| axis_of(word));
    let (evidence, axis) = axes.next()?;
    axes.all(|(_, other)| other == axis).then_some((evidence, axis))
}

fn guess_axis(term: &Term) -> Option<(Evidence, Axis)> {
    if !matches!(term.kind, Kind::Number | Kind::Text) || !term.allowed.is_empty() {
        return None;
    }

    let names = [&term.name].into_iter().chain(&term.title);
    match names.filter_map(|name| named_axis(name)).min() {
        // In Swedish surveying x is the northing, so a description overrules x and y.
        Some((Evidence::XOrY, named)) => {
            let axis = described_axis(term).map_or(named, |(_, described)| described);
            Some((Evidence::XOrY, axis))
        }
        // Without a telling name, only a description of latitude or longitude counts.
        None if term.kind == Kind::Number => {
            let (evidence, axis) = described_axis(term)?;
            (evidence == Evidence::LatitudeOrLongitude).then_some((Evidence::Description, axis))
        }
        named => named,
    }
}

/// Returns the names of the northing and the easting, or twice that of a column of geometries.
pub(super) fn recognise(terms: &[Term]) -> Option<(String, String)> {
    let guesses: Vec<_> = terms.iter().filter_map(|term| Some((guess_axis(term)?, term))).collect();
    let best_for = |wanted: Axis| {
        let candidates = guesses.iter().filter(|((_, axis), _)| *axis == wanted);
        let (_, term) = candidates.min_by_key(|((evidence, _), _)| *evidence)?;
        Some(term.name.clone())
    };
    if let (Some(north), Some(east)) = (best_for(Axis::North), best_for(Axis::East)) {
        return Some((north, east));
    }

    let geometry = terms.iter().find(|term| holds_geometries(term))?;
    Some((geometry.name.clone(), geometry.name.clone()))
}

fn holds_geometries(term: &Term) -> bool {
    term.kind == Kind::Geometry
        || term.format == Format::Point
        || (term.kind == Kind::Text && GEOMETRIES.contains(&&*term.name.to_lowercase()))
}

/// Returns the northing and the easting of the middle of a geometry's bounding box. It reads
/// GeoJSON, well-known text and `longitude, latitude`.
pub(super) fn centre(text: &str) -> Option<(f64, f64)> {
    let is_geojson = text.starts_with('{');
    let is_wkt = !is_geojson && text.contains('(');
    let point_list = if is_geojson {
        let (_, after_key) = text.split_once("\"coordinates\"")?;
        after_key.split(['"', '}']).next()?
    } else if is_wkt {
        let (_, after_type) = text.split_once('(')?;
        after_type
    } else {
        text
    };

    let between_points: &[char] = if is_wkt { &['(', ')', ','] } else { &['[', ']'] };
    let mut points =
        point_list.split(between_points).filter_map(|point| parse_point(point, is_wkt));
    let (mut west, mut south) = points.next()?;
    let (mut east, mut north) = (west, south);
    for (x, y) in points {
        (west, east) = (west.min(x), east.max(x));
        (south, north) = (south.min(y), north.max(y));
    }
    Some((south.midpoint(north), west.midpoint(east)))
}

/// Reads `x y` in well-known text, and otherwise `x, y`.
fn parse_point(text: &str, is_wkt: bool) -> Option<(f64, f64)> {
    let separators: &[char] = if is_wkt { &[' ', '\t', '\n'] } else { &[','] };
    let mut parts = text.split(separators).map(str::trim).filter(|part| !part.is_empty());
    let finite = |part: &str| part.parse::<f64>().ok().filter(|number| number.is_finite());
    let x = finite(parts.next()?)?;
    let y = finite(parts.next()?)?;

    // `18,07, 59,33` has decimal commas, and is not four numbers.
    (is_wkt || parts.count() < 2).then_some((x, y))
}
