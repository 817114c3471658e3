//! Recognises columns of coordinates by their names.

use super::column::Column;

/// Words for coordinates in the names of columns. Sweden's `x` is often the northing.
pub(crate) const NORTH: [&str; 11] =
    ["lat", "latitud", "latitude", "northing", "geoy", "north", "nord", "norr", "n", "y", "x"];
pub(crate) const EAST: [&str; 13] = [
    "lon",
    "lng",
    "long",
    "longitud",
    "longitude",
    "easting",
    "geox",
    "east",
    "ost",
    "öst",
    "e",
    "x",
    "y",
];

/// Returns whether a column's name has one of the words. A single letter counts only alone, or
/// beside a word such as `koordinat`.
pub(crate) fn is_named(column: &Column, known: &[&str]) -> bool {
    let name = column.name().trim().to_lowercase();
    let takes_letter =
        name.len() == 1 || ["koord", "coord", "sweref"].iter().any(|word| name.contains(word));
    let mut words = name.split(|character: char| !character.is_alphanumeric());
    words.any(|word| known.contains(&word) && (word.len() > 1 || takes_letter))
}

/// Returns whether a column is named like one of two coordinates.
pub(crate) fn is_coordinate(column: &Column) -> bool {
    is_named(column, &NORTH) || is_named(column, &EAST)
}
