//! Finds the tables in a JSON file: lists of objects or of rows, GeoJSON, JSON Lines and JSON-stat.
//!
//! Invariant: numbers, nested values and coordinates are kept as their original text and are never
//! converted. Columns keep the order of the file.

pub(super) mod esri;
pub(crate) mod nested;
pub(super) mod paging;
pub(super) mod raw;
mod stat;
mod syntax;

use std::borrow::Cow;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;

use self::raw::Members;
pub(crate) use self::syntax::is_json;
use super::cube;
use super::geometry::{self, System};
use super::layout::{self, SheetContext};
use crate::limits::{JSON_DEPTH_MAX, TABLES_MAX};
use crate::model::column::Heading;
use crate::model::grid::{DataRows, Grid, GridBudget, Marks};
use crate::model::table::Table;
use crate::schema::Dialects;
use crate::text::sentence::{Refusal, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The names of lists that describe the columns or the response. They come after other tables.
const ABOUT: [&str; 6] = ["fields", "columns", "cols", "links", "facets", "metadata"];

/// Reads all tables, the longest first.
pub(crate) fn read(file: &str, dialects: &Dialects) -> Result<Vec<Table>, Refusal> {
    let error = match syntax::values(file) {
        Ok(values) => return tables(values, file.len(), dialects),
        Err(error) => error,
    };
    let repaired = syntax::repaired(file);
    let values = syntax::values(&repaired).map_err(|error| syntax::refusal(&repaired, &error))?;
    let mut tables = tables(values, file.len(), dialects)?;
    for table in &mut tables {
        table.note(syntax::remark(&error));
    }
    Ok(tables)
}

fn tables(
    values: Vec<&RawValue>,
    bytes: usize,
    dialects: &Dialects,
) -> Result<Vec<Table>, Refusal> {
    let only_value = if values.len() == 1 { values.first().copied() } else { None };
    let root = only_value.and_then(Members::of).unwrap_or_default();
    if let Some(geojson) = esri::to_geojson(&root, None) {
        return read(&geojson, dialects);
    }

    let datasets = stat::datasets(&root);
    let mut tables = Vec::new();
    if datasets.is_empty() {
        tables = tables_of_lists(values, &root, GridBudget::of(bytes), dialects);
    } else {
        let mut budget = cube::allowance(bytes, usize::MAX);
        for (source, dataset) in datasets {
            tables.push(Table { source, ..stat::read(&dataset, &mut budget)? });
        }
    }

    let is_cut = tables.len() > TABLES_MAX;
    tables.truncate(TABLES_MAX);
    let first = tables.first_mut().ok_or_else(no_table)?;
    if is_cut {
        let message = sentence!(
            "Filen har fler tabeller än de {TABLES_MAX} som visas.",
            "The file has more tables than the {TABLES_MAX} that are shown."
        );
        first.warn(Warning::from_code(WarningCode::TablesLeftOut, message));
    }
    Ok(tables)
}

/// Makes a table of each list in a file.
fn tables_of_lists<'a>(
    values: Vec<&'a RawValue>,
    root: &Members<'a>,
    mut budget: GridBudget,
    dialects: &Dialects,
) -> Vec<Table> {
    let lists = lists(values, root);
    let mut partial = paging::partial_list(root, &lists);
    let mut tables = Vec::new();
    for (index, list) in lists.into_iter().enumerate() {
        let Some(mut table) = list.into_table(&mut budget, dialects) else { continue };
        if let Some((_, warning)) = partial.take_if(|(partial_index, _)| *partial_index == index) {
            // First, because lists of warnings are shortened.
            table.set_warnings([&[warning], table.warnings()].concat());
        }
        tables.push(table);
    }

    // The title of a document belongs to its table only if it has just one.
    if let [table] = tables.as_mut_slice()
        && let Some(title) = root.first_text(&["title", "name"])
        && root.text("type") != "Feature"
    {
        table.title = Some(excerpt(&title));
    }
    tables
}

/// An array that is a table.
#[derive(Default)]
struct List<'a> {
    items: Vec<&'a RawValue>,
    /// The keys that lead to it.
    path: Vec<String>,
    title: Option<String>,
    /// The names of its columns, if its items are arrays and the names are given beside it.
    names: Vec<String>,
    /// The `crs` member of a GeoJSON object.
    system: Option<System>,
}

/// Returns the lists in a file in the order of their tables, and one more if there are too many.
fn lists<'a>(values: Vec<&'a RawValue>, root: &Members<'a>) -> Vec<List<'a>> {
    if root.entries.is_empty() || root.text("type") == "Feature" {
        let items = match values.as_slice() {
            [only] => raw::items(only),
            _ => None,
        };
        return vec![List {
            items: items.unwrap_or(values),
            system: system(root),
            ..List::default()
        }];
    }

    let mut lists = Vec::new();
    find_lists(root, &[], &mut lists);
    keep_longest(&mut lists);

    // Keys can be repeated, or contain the slash that joins them.
    let mut taken = BTreeSet::new();
    for (index, list) in lists.iter_mut().enumerate() {
        while !taken.insert(list.path.join("/")) {
            list.path.push(index.to_string());
        }
    }
    lists
}

fn keep_longest(lists: &mut Vec<List<'_>>) {
    lists.sort_by_key(|list| {
        let is_about = list.path.last().is_some_and(|key| ABOUT.contains(&key.as_str()));
        (is_about, Reverse(list.items.len()))
    });
    lists.truncate(TABLES_MAX + 1);
}

/// Finds the lists in an object and in the objects within it.
fn find_lists<'a>(object: &Members<'a>, path: &[String], lists: &mut Vec<List<'a>>) {
    let mut headers = headers(object);
    let title = object.first_text(&["title", "name"]).map(|title| excerpt(&title));
    let system = system(object);
    let mut used_headers = Vec::new();

    for (key, value) in &object.entries {
        let path = || [path, &[excerpt(key)]].concat();
        if let Some(items) = raw::items(value).filter(|items| is_table(key, items)) {
            // Rows that are arrays take their names from a list beside them that is as long.
            let width = items.first().and_then(|first| cells(first)).map(|cells| cells.len());
            let mut names = Vec::new();
            if let Some(index) = headers.iter().position(|(_, names)| Some(names.len()) == width) {
                let header_key;
                (header_key, names) = headers.remove(index);
                used_headers.push(header_key);
            }

            let title = if key == "features" { title.clone() } else { Some(excerpt(key)) };
            let system = system.clone();
            lists.push(List { items, path: path(), title, names, system });
            if lists.len() > 2 * TABLES_MAX {
                keep_longest(lists);
            }
        } else if let Some(inner) = Members::of(value)
            && path().len() < JSON_DEPTH_MAX
        {
            find_lists(&inner, &path(), lists);
        }
    }

    // A list that names the columns of another is not a table of its own.
    for header in used_headers {
        let header = [path, &[header.to_owned()]].concat();
        lists.retain(|list| list.path != header);
    }
}

/// Returns whether an array has objects, or rows that are not the coordinates of a geometry.
fn is_table(key: &str, items: &[&RawValue]) -> bool {
    let inside = items.first().and_then(|first| first.get().strip_prefix('['));
    let is_row = inside.is_some_and(|inside| !inside.trim_start().starts_with(['[', ']']));
    (is_row && key != "coordinates") || items.iter().any(|item| item.get().starts_with('{'))
}

/// Returns the lists in an object that may name columns, with their keys.
fn headers(object: &Members<'_>) -> Vec<(&'static str, Vec<String>)> {
    let name = |item: &RawValue| match Members::of(item) {
        Some(column) => {
            let name = column.first_text(&["text", "title", "label", "name", "id"]);
            name.unwrap_or_default().into_owned()
        }
        None => raw::text(item).into_owned(),
    };
    let lists = ABOUT.map(|key| (key, object.items(key).into_iter().map(name).collect::<Vec<_>>()));
    lists.into_iter().filter(|(_, names)| !names.is_empty()).collect()
}

pub(super) fn system(object: &Members<'_>) -> Option<System> {
    let crs = object.find("crs")?;
    let name = match Members::of(crs) {
        Some(crs) => crs.object("properties").first_text(&["name", "code", "href"])?,
        None => raw::text(crs),
    };
    (!name.is_empty()).then(|| System::from_name(&name))
}

/// Returns the cells of a row that is an array, or an object with `key` and `values` as in PxWeb.
fn cells(row: &RawValue) -> Option<Vec<&RawValue>> {
    let Some(members) = Members::of(row) else { return raw::items(row) };
    let [key, values] = ["key", "values"].map(|name| members.find(name).and_then(raw::items));
    Some([key?, values?].concat())
}

/// Returns a GeoJSON feature as a row: its id, its properties and its geometry.
pub(super) fn feature<'a>(feature: &Members<'a>) -> Members<'a> {
    let mut row = feature.object("properties");
    if let Some(id) = feature.find("id")
        && row.find("id").is_none()
    {
        row.entries.insert(0, (Cow::Borrowed("id"), id));
    }
    if let Some(shape) = feature.find(geometry::COLUMN) {
        let is_taken = row.find(geometry::COLUMN).is_some();
        let name = if is_taken { geometry::OTHER_COLUMN } else { geometry::COLUMN };
        row.entries.push((Cow::Borrowed(name), shape));
    }
    row
}

/// Adds a row of values, each with its column. Returns whether there is room for more.
fn add_row<'a>(grid: &mut Grid, row: impl Iterator<Item = (usize, &'a RawValue)>) -> bool {
    let mut cells = Vec::new();
    for (column, value) in row {
        let text = raw::text(value);
        if raw::is_string(value) {
            grid.mark_text(column, &text);
        }
        cells.push((column, text));
    }
    grid.add(cells.iter().map(|(column, text)| (*column, &**text)))
}

impl List<'_> {
    /// Builds the table, and subtracts its cells from the file's budget.
    fn into_table(mut self, budget: &mut GridBudget, dialects: &Dialects) -> Option<Table> {
        let source = self.path.join("/");
        let mut grid = Grid::new(*budget);
        let has_arrays = !self.names.is_empty()
            || self.items.first().is_some_and(|first| first.get().starts_with('['));
        let (other_items, has_features) = if has_arrays {
            (self.add_arrays(&mut grid), false)
        } else {
            self.add_objects(&mut grid)
        };
        *budget = grid.left;

        let mut table = if has_arrays && self.names.is_empty() {
            let dialect = dialects.of(&source);
            let context = SheetContext { marks: Marks::Typed, dialect, ..SheetContext::default() };
            let table = layout::table(grid, context)?;
            if self.has_lists_for_names(&table) {
                return None;
            }
            table
        } else if grid.rows == 0 && !grid.is_cut {
            return None;
        } else {
            let rows = DataRows::from(0..grid.rows);
            let headings =
                self.names.into_iter().map(|name| Heading { name, ..Heading::default() });
            Table::new(grid, headings.collect(), &rows, Marks::Typed)
        };

        table.source = source;
        table.title = table.title.take().or(self.title);
        if other_items > 0 {
            let message = sentence!(
                "{other_items} av listans poster är inte rader som de andra, och visas inte.",
                "{other_items} of the items are not rows like the others, and are not shown."
            );
            table.warn(Warning::from_code(WarningCode::ItemsLeftOut, message));
        }
        if has_features {
            self.system.unwrap_or(System::Degrees).record_in(&mut table);
        }
        Some(table)
    }

    /// Returns whether its first item is a list of rows instead of a row, as in `[[[1, 2], [3, 4]]]`.
    /// The data would then become the names of the table's columns.
    fn has_lists_for_names(&self, table: &Table) -> bool {
        let first = self.items.first().and_then(|first| cells(first)).unwrap_or_default();
        let nested = first.iter().filter(|cell| cell.get().starts_with(['[', '{'])).count();
        let values = first.iter().filter(|cell| cell.get() != "null").count();
        nested > 0 && (nested == values || table.rows() == 0)
    }

    /// Adds the items that are arrays, and returns the number of others.
    fn add_arrays(&self, grid: &mut Grid) -> usize {
        let mut others = 0;
        for item in &self.items {
            match cells(item) {
                Some(cells) if !add_row(grid, cells.iter().copied().enumerate()) => break,
                Some(_) => {}
                None => others += usize::from(item.get() != "null"),
            }
        }
        others
    }

    /// Adds the items that are objects, and names the columns after their keys. Returns the number
    /// of other items, and whether there were GeoJSON features.
    fn add_objects(&mut self, grid: &mut Grid) -> (usize, bool) {
        let mut columns: BTreeMap<String, usize> = BTreeMap::new();
        let mut others = 0;
        let mut has_features = false;
        for item in &self.items {
            let Some(mut row) = Members::of(item) else {
                others += usize::from(item.get() != "null");
                continue;
            };

            let has_parts = row.find("properties").or(row.find(geometry::COLUMN)).is_some();
            if has_parts && row.text("type") == "Feature" {
                row = feature(&row);
                has_features = true;
            }

            let cells = row.entries.iter().map(|(name, value)| {
                let column = columns.get(&**name).copied().unwrap_or_else(|| {
                    columns.insert(name.to_string(), self.names.len());
                    self.names.push(name.to_string());
                    self.names.len() - 1
                });
                (column, *value)
            });
            if !add_row(grid, cells) {
                break;
            }
        }
        (others, has_features)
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

    fn read(file: &str) -> Result<Table, Refusal> {
        super::read(file, &Dialects::default()).map(|mut tables| tables.remove(0))
    }

    fn header_and_rows(file: &str) -> Vec<String> {
        let table = read(file).unwrap();
        let names = table.columns().iter().map(crate::Column::name).collect::<Vec<_>>().join("|");
        let rows = (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|"));
        core::iter::once(names).chain(rows).collect()
    }

    #[test]
    fn objects_become_rows_verbatim() {
        let list = r#"[{"å":"a\nb","b":1.50},{"b":null,"c":{"d":[1]}},7]"#;
        assert_eq!(header_and_rows(list), ["å|b|c", "a\nb|1.50|", "||{\"d\":[1]}"]);
    }

    #[test]
    fn arrays_json_lines_and_a_nested_list_become_rows() {
        let nested = r#"{"antal":2,"results":[{"a":1},{"a":true}]}"#;

        assert_eq!(header_and_rows(r#"[["a","b"],[1,"x"],[2,"y"]]"#), ["a|b", "1|x", "2|y"]);
        assert_eq!(header_and_rows("{\"a\":1}\n{\"a\":2}\n"), ["a", "1", "2"]);
        assert_eq!(header_and_rows(nested), ["a", "1", "true"]);
    }

    #[test]
    fn api_responses_use_their_lists_of_column_names() {
        for file in [
            r#"{"fields":[{"id":"a"},{"id":"b"},{"id":"c"}],"records":[[1,"x",null]]}"#,
            r#"{"help":"x","result":{"fields":[{"id":"a"},{"id":"b"}],"records":[{"a":1,"b":"x","c":""}]}}"#,
            r#"{"columns":["a","b","c"],"rows":[[1,"x",""]]}"#,
            r#"{"columns":[{"code":"A","text":"a"},{"code":"B","text":"b"},{"code":"C","text":"c"}],
                "comments":[],"data":[{"key":["1","x"],"values":[""]}]}"#,
        ] {
            assert_eq!(header_and_rows(file), ["a|b|c", "1|x|"], "{file}");
        }
    }

    #[test]
    fn a_feature_collection_has_its_geometries_in_a_column() {
        let file = r#"{
            "type": "FeatureCollection", "name": "Badplatser",
            "crs": {"type": "name", "properties": {"name": "urn:ogc:def:crs:EPSG::3006"}},
            "features": [{"type": "Feature", "id": "x", "properties": {"kod": "03"},
                "geometry": {"type":"Point","coordinates":[674032.10,6580822]}}]
        }"#;

        let table = read(file).unwrap();

        let point = r#"{"type":"Point","coordinates":[674032.10,6580822]}"#;
        assert_eq!(header_and_rows(file), ["id|kod|geometry".to_owned(), format!("x|03|{point}")]);
        assert_eq!(table.title(), Some("Badplatser"));
        assert_eq!(table.column("geometry").unwrap().kind(), crate::Kind::Geometry);
        assert!(table.notes()[0].english.contains("3006"), "{:?}", table.notes());
    }

    #[test]
    fn json_without_a_table_is_refused() {
        for file in [
            r#"{"type":"LineString","coordinates":[[1,2],[3,4]]}"#,
            "{}",
            "7",
            "[1,2]",
            r#"[[["a",1],["b",2],["c",3]]]"#,
            r#"[[["a",1],["b",2]],[["c",3],["d",4]]]"#,
            r#"[[{"a":1},{"a":2},null]]"#,
            r#"{"data":[[{"a":1},{"a":2}]]}"#,
            "{\"a\":[1,2]}",
            "{\"a\":",
            "[]",
        ] {
            assert!(read(file).is_err(), "{file}");
        }
    }
}
