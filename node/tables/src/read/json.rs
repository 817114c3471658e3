//! Parses GeoJSON, JSON arrays of objects and JSON Lines.
//!
//! Invariant: numbers, nested values and coordinates are kept as their original text and are never
//! converted. Columns keep the order of the file.

use std::borrow::Cow;
use std::collections::BTreeMap;
use std::fmt;

use serde::de::{Deserialize, Deserializer, MapAccess, Visitor};
use serde_json::value::RawValue;

use crate::column::{Column, Heading};
use crate::grid::{Grid, Left, Marks};
use crate::kind::Kind;
use crate::read::layout::{self, Surroundings};
use crate::sentence::{Refusal, excerpt, is_blank, say};
use crate::table::Table;

/// The members of an object, in order.
struct Members<'a>(Vec<(Cow<'a, str>, &'a RawValue)>);

impl<'de: 'a, 'a> Deserialize<'de> for Members<'a> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        struct Object;
        impl<'de> Visitor<'de> for Object {
            type Value = Members<'de>;

            fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.write_str("an object")
            }

            fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
                let mut members = Vec::new();
                while let Some((Name(name), value)) = map.next_entry()? {
                    members.push((name, value));
                }
                Ok(Members(members))
            }
        }
        deserializer.deserialize_map(Object)
    }
}

impl<'a> Members<'a> {
    fn find(&self, name: &str) -> Option<&'a RawValue> {
        self.0.iter().find(|(found, _)| found == name).map(|(_, value)| *value)
    }

    fn text(&self, name: &str) -> Cow<'a, str> {
        self.find(name).map_or(Cow::Borrowed(""), text)
    }
}

/// A name, borrowed where it has no escapes.
#[derive(serde::Deserialize)]
struct Name<'a>(#[serde(borrow)] Cow<'a, str>);

/// Returns a value as the text of a cell: strings without their quotation marks, nothing
/// for null, all else as written.
fn text(value: &RawValue) -> Cow<'_, str> {
    match value.get() {
        "null" => Cow::Borrowed(""),
        text if text.starts_with('"') => {
            serde_json::from_str(text).map_or(Cow::Borrowed(text), |Name(text)| text)
        }
        text => Cow::Borrowed(text),
    }
}

/// The name of the column with places.
const GEOMETRY: &str = "geometry";

/// Reads a table.
pub(crate) fn read(file: &str) -> Result<Table, Refusal> {
    let (found, members) = find(file)?;
    let is_list = |item: &&&RawValue| item.get().starts_with('[');
    if !found.names.is_empty() || found.list.first().is_some_and(|first| is_list(&first)) {
        return lists(&found, file.len());
    }
    let mut names: BTreeMap<String, usize> = BTreeMap::new();
    let mut order: Vec<String> = Vec::new();
    let mut grid = Grid::new(Left::of(file.len()));
    let (mut has_geometry, mut others) = (false, 0);
    for object in found.list {
        let Ok(mut row) = serde_json::from_str::<Members<'_>>(object.get()) else {
            others += 1;
            continue;
        };
        if row.text("type") == "Feature" {
            row = row.feature();
            has_geometry = true;
        }
        let cells: Vec<(usize, Cow<'_, str>)> = row
            .0
            .iter()
            .map(|(name, value)| {
                let column = names.get(&**name).copied().unwrap_or_else(|| {
                    order.push(name.clone().into_owned());
                    names.insert(name.clone().into_owned(), order.len() - 1);
                    order.len() - 1
                });
                (column, text(value))
            })
            .collect();
        if !grid.add(cells.iter().map(|(column, text)| (*column, &**text))) {
            break;
        }
    }
    if grid.rows == 0 {
        return Err(no_table());
    }
    let mut table = named(grid, order);
    if others > 0 {
        table.note(say(
            format!("{others} av posterna är inte objekt och visas inte."),
            format!("{others} of the items are not objects and are not shown."),
        ));
    }
    if let Some(members) = members {
        let title = ["title", "name"].map(|name| members.text(name));
        table.title =
            title.into_iter().find(|title| !title.is_empty()).map(|title| excerpt(&title));
        if has_geometry {
            note_system(&mut table, &members);
        }
    }
    Ok(table)
}

/// Makes a table whose columns have these names.
fn named(grid: Grid, names: Vec<String>) -> Table {
    let rows: Vec<usize> = (0..grid.rows).collect();
    let headings = names.into_iter().map(|name| Heading { name, ..Heading::default() }).collect();
    Table::new(grid, headings, &rows, Marks::Typed)
}

/// Reads a list of lists. Where nothing beside it names its columns, the first may do.
fn lists(found: &Found<'_>, bytes: usize) -> Result<Table, Refusal> {
    let mut grid = Grid::new(Left::of(bytes));
    for row in &found.list {
        let Some(cells) = cells(row) else { continue };
        if !grid.add(cells.iter().map(|cell| &**cell).enumerate()) {
            break;
        }
    }
    if found.names.is_empty() {
        return layout::table(grid, Surroundings::default()).ok_or_else(no_table);
    }
    if grid.rows == 0 { Err(no_table()) } else { Ok(named(grid, found.names.clone())) }
}

/// Returns the cells of a row that is a list or, as PxWeb has it, two: what a value is about,
/// and the value.
fn cells(row: &RawValue) -> Option<Vec<Cow<'_, str>>> {
    fn list(row: &RawValue) -> Option<Vec<&RawValue>> {
        serde_json::from_str(row.get()).ok()
    }
    let cells = if row.get().starts_with('{') {
        let members: Members<'_> = serde_json::from_str(row.get()).ok()?;
        let parts = ["key", "values"].map(|name| members.find(name).and_then(list));
        let [Some(key), Some(values)] = parts else { return None };
        [key, values].concat()
    } else {
        list(row)?
    };
    Some(cells.into_iter().map(text).collect())
}

/// Says in which system coordinates are, where it is not the one that GeoJSON has.
fn note_system(table: &mut Table, members: &Members<'_>) {
    let system = members.find("crs").map_or("null", RawValue::get);
    let usual = ["CRS84", "4326", "null"];
    if usual.iter().any(|name| system.contains(name)) {
        note_order(table);
    } else {
        let digits: String = system.chars().filter(char::is_ascii_digit).collect();
        let digits = excerpt(&digits);
        table.note(say(
            format!("Koordinaterna är i ett annat system än WGS 84: EPSG {digits}."),
            format!("The coordinates use EPSG {digits}, not WGS 84."),
        ));
    }
}

/// Says where coordinates cannot be what GeoJSON has: degrees, east before north.
fn note_order(table: &mut Table) {
    /// Where in the north of Europe one is, north before east.
    const SWAPPED: [core::ops::Range<f64>; 2] = [54.0..72.0, 4.0..35.0];
    let is_geometry = |column: &&Column| column.kind() == Kind::Geometry;
    let Some(column) = table.columns().iter().find(is_geometry) else { return };
    let (mut places, mut swapped, mut others) = (0, 0, 0);
    for (east, north) in column.different().filter_map(position) {
        places += 1;
        let [norths, easts] = &SWAPPED;
        swapped += usize::from(norths.contains(&east) && easts.contains(&north));
        others += usize::from(east.abs() > 180.0 || north.abs() > 90.0);
    }
    if others > 0 {
        table.note(say(
            "Koordinaterna är inte i grader, och filen säger inte i vilket system de är.",
            "The coordinates are not in degrees, and the file does not specify their coordinate \
             system.",
        ));
    } else if places > 0 && swapped == places {
        table.note(say(
            "Koordinaterna verkar stå i fel ordning: GeoJSON har longitud före latitud.",
            "The coordinates seem to be in the wrong order: GeoJSON has longitude before latitude.",
        ));
    }
}

/// Returns the first position of a place.
fn position(place: &str) -> Option<(f64, f64)> {
    let (_, numbers) = place.split_once("\"coordinates\"")?;
    let numbers = numbers.trim_start_matches(|mark: char| !(mark.is_ascii_digit() || mark == '-'));
    let mut numbers = numbers.split([',', ']']).map(|number| number.trim().parse().ok());
    Some((numbers.next()??, numbers.next()??))
}

/// A list that is a table, and the names of its columns where they stand beside it.
#[derive(Default)]
struct Found<'a> {
    list: Vec<&'a RawValue>,
    names: Vec<String>,
}

/// What tells of columns or of the answer, and is the table only where nothing else is.
const ABOUT: [&str; 6] = ["fields", "columns", "cols", "links", "facets", "metadata"];

impl<'a> Members<'a> {
    /// Finds the longest list that may be a table, in this object or in those within it.
    fn longest(&self, depth: usize) -> Option<(bool, Found<'a>)> {
        let lists = self.0.iter().filter_map(|(name, value)| {
            let list: Vec<&'a RawValue> = serde_json::from_str(value.get()).ok()?;
            let first: &str = list.first()?.get();
            let inside = first.strip_prefix('[').map(str::trim_start);
            let is_row =
                inside.is_some_and(|inside| !inside.starts_with('[')) && name != "coordinates";
            let is_table = first.starts_with('{') || is_row;
            is_table.then_some((!ABOUT.contains(&&**name), list))
        });
        let own = lists.max_by_key(|(is_data, list)| (*is_data, list.len()));
        let own = own.map(|(is_data, list)| {
            let names = list.first().map(|first| self.names(first.get())).unwrap_or_default();
            (is_data, Found { list, names })
        });
        let objects = self.0.iter().filter(|(_, value)| depth > 0 && value.get().starts_with('{'));
        let inner = objects.filter_map(|(_, value)| {
            let value: &'a RawValue = value;
            serde_json::from_str::<Members<'a>>(value.get()).ok()?.longest(depth - 1)
        });
        own.into_iter().chain(inner).max_by_key(|(is_data, found)| (*is_data, found.list.len()))
    }

    /// Returns the names of the columns of rows that are lists, if they stand in this object.
    fn names(&self, row: &str) -> Vec<String> {
        let width = serde_json::from_str::<&RawValue>(row).ok().and_then(cells);
        let Some(width) = width.map(|cells| cells.len()) else { return Vec::new() };
        let lists = ABOUT.iter().filter_map(|name| self.find(name));
        let lists =
            lists.filter_map(|list| serde_json::from_str::<Vec<&RawValue>>(list.get()).ok());
        let name = |item: &&RawValue| match serde_json::from_str::<Members<'_>>(item.get()) {
            Ok(column) => {
                let names = ["text", "title", "label", "name", "id"].map(|name| column.text(name));
                names.into_iter().find(|name| !name.is_empty()).unwrap_or_default().into_owned()
            }
            Err(_) => text(item).into_owned(),
        };
        let mut names = lists.map(|list| list.iter().map(name).collect::<Vec<String>>());
        names.find(|names| names.len() == width).unwrap_or_default()
    }

    /// Returns a feature as a row: its properties, and where it is.
    fn feature(self) -> Self {
        let properties = self.find("properties").map(|raw| serde_json::from_str(raw.get()));
        let mut row = properties.and_then(Result::ok).unwrap_or(Members(Vec::new()));
        if let Some(id) = self.find("id").filter(|_| row.find("id").is_none()) {
            row.0.insert(0, (Cow::Borrowed("id"), id));
        }
        if let Some(geometry) = self.find(GEOMETRY) {
            // A property may have that name.
            let name = if row.find(GEOMETRY).is_some() { "geometry_2" } else { GEOMETRY };
            row.0.push((Cow::Borrowed(name), geometry));
        }
        row
    }
}

/// How deep in objects a table is looked for: answers of services have it in `result.records`.
const DEPTH: usize = 2;

/// Finds the table in a file, and what stands around it.
fn find(file: &str) -> Result<(Found<'_>, Option<Members<'_>>), Refusal> {
    let alone = |list| Found { list, names: Vec::new() };
    let error = match serde_json::from_str::<&RawValue>(file) {
        Ok(root) if root.get().starts_with('[') => {
            let list = serde_json::from_str(root.get());
            return list.map(|list| (alone(list), None)).map_err(|_| no_table());
        }
        Ok(root) if root.get().starts_with('{') => {
            let members: Members<'_> = serde_json::from_str(root.get()).map_err(|_| no_table())?;
            if members.text("type") == "Feature" {
                return Ok((alone(vec![root]), None));
            }
            let (_, longest) = members.longest(DEPTH).ok_or_else(no_table)?;
            return Ok((longest, Some(members)));
        }
        Ok(_) => return Err(no_table()),
        Err(error) => error,
    };
    // One object a line.
    let lines = file.lines().filter(|line| !is_blank(line));
    let lines: Result<Vec<&RawValue>, _> = lines.map(serde_json::from_str).collect();
    match lines {
        Ok(lines) if lines.len() > 1 => Ok((alone(lines), None)),
        _ => Err(Refusal::with_hint(
            say(
                format!(
                    "Filen är skadad JSON: fel på rad {}, tecken {}.",
                    error.line(),
                    error.column()
                ),
                format!(
                    "the file has invalid JSON at line {}, column {}",
                    error.line(),
                    error.column()
                ),
            ),
            say(
                "Skapa filen på nytt; kanske blev den avkortad.",
                "export the file again; it may have been cut off",
            ),
        )),
    }
}

fn no_table() -> Refusal {
    Refusal::with_hint(
        say(
            "Filen är JSON, men ingen lista av objekt: den kan inte visas som tabell.",
            "the file is JSON but not a list of objects, so it cannot be shown as a table",
        ),
        say("Filen kan hämtas som den är.", "the file can still be downloaded"),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows(file: &str) -> Vec<String> {
        let table = read(file).unwrap();
        let names = table.columns().iter().map(crate::Column::name).collect::<Vec<_>>().join("|");
        let rows = (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|"));
        core::iter::once(names).chain(rows).collect()
    }

    #[test]
    fn objects_become_rows_to_the_letter() {
        let list = r#"[{"å":"a\nb","b":1.50},{"b":null,"c":{"d":[1]}},7]"#;
        assert_eq!(rows(list), ["å|b|c", "a\nb|1.50|", "||{\"d\":[1]}"]);
        assert_eq!(rows(r#"[["a","b"],[1,"x"],[2,"y"]]"#), ["a|b", "1|x", "2|y"]);
        assert_eq!(rows("{\"a\":1}\n{\"a\":2}\n"), ["a", "1", "2"]);
        assert_eq!(rows(r#"{"antal":2,"results":[{"a":1},{"a":true}]}"#), ["a", "1", "true"]);
    }

    #[test]
    fn answers_of_services_are_found_with_the_names_beside_them() {
        for file in [
            r#"{"fields":[{"id":"a"},{"id":"b"},{"id":"c"}],"records":[[1,"x",null]]}"#,
            r#"{"help":"x","result":{"fields":[{"id":"a"},{"id":"b"}],"records":[{"a":1,"b":"x","c":""}]}}"#,
            r#"{"columns":["a","b","c"],"rows":[[1,"x",""]]}"#,
            r#"{"columns":[{"code":"A","text":"a"},{"code":"B","text":"b"},{"code":"C","text":"c"}],
                "comments":[],"data":[{"key":["1","x"],"values":[""]}]}"#,
        ] {
            assert_eq!(rows(file), ["a|b|c", "1|x|"], "{file}");
        }
    }

    #[test]
    fn places_are_a_column() {
        let file = r#"{"type":"FeatureCollection","name":"Badplatser","crs":{"type":"name",
            "properties":{"name":"urn:ogc:def:crs:EPSG::3006"}},"features":[{"type":"Feature","id":"x",
            "properties":{"kod":"03"},"geometry":{"type":"Point","coordinates":[674032.10,6580822]}}]}"#;
        let point = r#"{"type":"Point","coordinates":[674032.10,6580822]}"#;
        assert_eq!(rows(file), ["id|kod|geometry".to_owned(), format!("x|03|{point}")]);
        let table = read(file).unwrap();
        assert_eq!(table.title(), Some("Badplatser"));
        assert_eq!(table.column("geometry").unwrap().kind(), crate::Kind::Geometry);
        assert!(table.notes()[0].english.contains("3006"), "{:?}", table.notes());
    }

    #[test]
    fn what_is_no_table_is_said() {
        for file in [
            r#"{"type":"LineString","coordinates":[[1,2],[3,4]]}"#,
            "{}",
            "7",
            "[1,2]",
            "{\"a\":[1,2]}",
            "{\"a\":",
            "[]",
        ] {
            assert!(read(file).is_err(), "{file}");
        }
    }
}
