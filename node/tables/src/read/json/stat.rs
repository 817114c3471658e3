//! Reads JSON-stat 1 and 2: datasets, bundles and collections.
//!
//! Invariant: no sum is allowed, because the format does not say which values may be added.

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use serde_json::value::RawValue;

use super::raw::{self, Members};
use crate::limits::{COLUMNS_MAX, JSON_DEPTH_MAX, SPARSE_CELLS_MIN, SPARSE_FILL_MAX, TABLES_MAX};
use crate::model::column::Heading;
use crate::model::grid::GridBudget;
use crate::model::table::Table;
use crate::read::cube::{self, Cube, Variable};
use crate::read::footnotes::Footnotes;
use crate::schema::{ColumnRole, Meaning};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, excerpt, is_blank, say, sentence};

/// Returns the datasets in a document with their paths. It is JSON-stat if there are any.
pub(super) fn datasets<'a>(root: &Members<'a>) -> Vec<(String, Members<'a>)> {
    if is_dataset(root) {
        return vec![(String::new(), Members { entries: root.entries.clone() })];
    }
    let mut datasets = Vec::new();
    if root.text("class") == "collection" {
        find_embedded_datasets(root, "", JSON_DEPTH_MAX, &mut datasets);
    } else {
        // A bundle has a member for each dataset.
        let bundle = root.entries.iter().filter_map(|(name, value)| {
            Members::of(value).filter(is_dataset).map(|dataset| (name.to_string(), dataset))
        });
        // One more than the limit tells the caller that there were too many.
        datasets.extend(bundle.take(TABLES_MAX + 1));
    }
    datasets
}

fn is_dataset(object: &Members<'_>) -> bool {
    let has_shape =
        |object: &Members<'_>| !object.items("id").is_empty() && !object.items("size").is_empty();
    object.find("dimension").is_some_and(|dimensions| dimensions.get().starts_with('{'))
        && (has_shape(object) || has_shape(&object.object("dimension")))
}

/// Finds the datasets that are embedded in a collection.
fn find_embedded_datasets<'a>(
    collection: &Members<'a>,
    path: &str,
    levels_left: usize,
    datasets: &mut Vec<(String, Members<'a>)>,
) {
    for (index, item) in collection.object("link").items("item").into_iter().enumerate() {
        if datasets.len() > TABLES_MAX {
            break;
        }
        let Some(item) = Members::of(item) else { continue };
        let item_path = format!("{path}link/item/{index}");
        if is_dataset(&item) && item.find("value").is_some() {
            datasets.push((item_path, item));
        } else if levels_left > 0 {
            find_embedded_datasets(&item, &format!("{item_path}/"), levels_left - 1, datasets);
        }
    }
}

/// Reads a dataset, and subtracts its cells from the file's budget.
pub(super) fn read(dataset: &Members<'_>, budget: &mut GridBudget) -> Result<Table, Refusal> {
    let mut footnotes = Footnotes::default();
    let mandatory_flags = dataset.object("extension").object("noteMandatory");
    add_notes(&mut footnotes, "", dataset.find("note"), &mandatory_flags);
    let variables = read_variables(dataset, &mut footnotes).ok_or_else(bad_dimensions)?;
    let size = cube::size(&variables);
    let values = dataset.find("value").and_then(Cells::of).unwrap_or(Cells::Dense(Vec::new()));
    if !values.fit_cube(size) {
        return Err(bad_values(size));
    }
    let statuses = dataset.find("status").and_then(Cells::of).filter(Cells::has_non_blank);
    let mut cell_headings = vec![value_heading(&variables, &values)];
    if statuses.is_some() {
        cell_headings.push(status_heading(dataset));
    }
    let mut cube = Cube::new(&variables, cell_headings, *budget);

    let stated_indices: BTreeSet<usize> =
        values.sparse_indices().chain(statuses.iter().flat_map(Cells::sparse_indices)).collect();
    // Every combination gets a row, unless the cube is both large and mostly empty.
    let has_all_rows = matches!(values, Cells::Dense(_))
        || size <= SPARSE_CELLS_MIN.max(stated_indices.len().saturating_mul(SPARSE_FILL_MAX));
    let (every_index, only_stated) =
        if has_all_rows { (0..size, BTreeSet::new()) } else { (0..0, stated_indices) };
    let mut positions = vec![0; variables.len()];
    for index in every_index.chain(only_stated) {
        let status = statuses.as_ref().map_or_default(|statuses| statuses.text(index));
        if !cube::locate(index, &variables, &mut positions) {
            continue;
        }
        let had_room = cube.add(&positions, &[&values.text(index), &status]);
        if !had_room {
            break;
        }
    }

    *budget = cube.grid.left;
    let mut table = cube.into_table();
    table.title = dataset.first_text(&["label"]).map(|label| excerpt(&label));
    if !has_all_rows {
        table.note(say(
            "Kombinationer som saknar värde i filen har ingen rad.",
            "Combinations that have no value in the file have no row.",
        ));
    }
    footnotes.record_in(&mut table, &dataset.text("source"));
    Ok(table)
}

/// The values or statuses of a dataset.
enum Cells<'a> {
    Dense(Vec<&'a RawValue>),
    Sparse(BTreeMap<usize, &'a RawValue>),
}

impl<'a> Cells<'a> {
    fn of(value: &'a RawValue) -> Option<Self> {
        let Some(members) = Members::of(value) else {
            return Some(Self::Dense(raw::items(value).unwrap_or_else(|| vec![value])));
        };
        let cells = members.entries.iter().map(|(index, cell)| Some((index.parse().ok()?, *cell)));
        cells.collect::<Option<_>>().map(Self::Sparse)
    }

    fn fit_cube(&self, size: usize) -> bool {
        match self {
            Self::Dense(all) => all.len() == size,
            Self::Sparse(some) => some.keys().all(|index| *index < size),
        }
    }

    /// Returns the text of a cell. A single status applies to all cells.
    fn text(&self, index: usize) -> Cow<'a, str> {
        let cell = match self {
            Self::Dense(all) if all.len() == 1 => all.first(),
            Self::Dense(all) => all.get(index),
            Self::Sparse(some) => some.get(&index),
        };
        cell.map_or_default(|cell| raw::text(cell))
    }

    /// Returns the indices of sparse cells.
    fn sparse_indices(&self) -> impl Iterator<Item = usize> {
        let sparse = if let Self::Sparse(some) = self { Some(some) } else { None };
        sparse.into_iter().flat_map(|some| some.keys().copied())
    }

    fn any(&self, holds: impl Fn(&RawValue) -> bool) -> bool {
        match self {
            Self::Dense(all) => all.iter().any(|cell| holds(cell)),
            Self::Sparse(some) => some.values().any(|cell| holds(cell)),
        }
    }

    fn has_non_blank(&self) -> bool {
        self.any(|cell| !is_blank(&raw::text(cell)))
    }
}

fn value_heading(variables: &[Variable], values: &Cells<'_>) -> Heading {
    let mut with_units =
        variables.iter().filter(|variable| !variable.heading.meaning.units.is_empty());
    let unit = match (with_units.next(), with_units.next()) {
        (Some(only), None) => only.common_unit(),
        _ => None,
    };
    Heading {
        name: "value".to_owned(),
        unit,
        declared: if values.any(raw::is_string) { None } else { Some(Kind::Number) },
        meaning: Meaning { role: Some(ColumnRole::Measure), ..Meaning::default() },
        ..Heading::default()
    }
}

fn status_heading(dataset: &Members<'_>) -> Heading {
    let labels = dataset.object("extension").object("status").object("label");
    let labels: Vec<String> = labels
        .entries
        .iter()
        .map(|(code, label)| format!("{code}: {}", raw::text(label)))
        .collect();
    Heading {
        name: "status".to_owned(),
        description: (!labels.is_empty()).then(|| labels.join("\n")),
        declared: Some(Kind::Text),
        meaning: Meaning { role: Some(ColumnRole::Other), ..Meaning::default() },
        ..Heading::default()
    }
}

fn by_name(members: Members<'_>) -> BTreeMap<Cow<'_, str>, &RawValue> {
    members.entries.into_iter().collect()
}

/// Returns `None` if the dimensions contradict their stated names or sizes.
fn read_variables(dataset: &Members<'_>, footnotes: &mut Footnotes) -> Option<Vec<Variable>> {
    let dimensions = dataset.object("dimension");
    // Version 1 has the shape of the cube among the dimensions.
    let shape = if dataset.find("size").is_some() { dataset } else { &dimensions };
    let ids = shape.items("id");
    let sizes = shape.items("size");
    if ids.len() != sizes.len() || !(1..COLUMNS_MAX - 1).contains(&ids.len()) {
        return None;
    }
    let time_ids: BTreeSet<_> =
        shape.object("role").items("time").into_iter().map(raw::text).collect();
    let mut dimensions = by_name(dimensions);
    let mut variables = Vec::new();
    for (id, stated_size) in ids.into_iter().zip(sizes) {
        let id = raw::text(id);
        let dimension = Members::of(dimensions.remove(&id)?)?;
        let mut variable = read_variable(&id, &dimension, footnotes)?;
        variable.heading.meaning.role = time_ids.contains(&id).then_some(ColumnRole::Time);
        if raw::text(stated_size).parse() != Ok(variable.labels.len()) {
            return None;
        }
        variables.push(variable);
    }
    Some(variables)
}

/// Returns the codes of a dimension's categories in their order.
fn ordered_codes<'a>(category: &Members<'a>) -> Option<Vec<Cow<'a, str>>> {
    // The index is absent, or an array of codes, or an object with the position of each code.
    let Some(index) = category.find("index") else {
        return Some(category.object("label").entries.into_iter().map(|(code, _)| code).collect());
    };
    if let Some(codes) = raw::items(index) {
        return Some(codes.into_iter().map(raw::text).collect());
    }

    let mut positioned = Vec::new();
    for (code, position) in Members::of(index)?.entries {
        positioned.push((raw::text(position).parse::<usize>().ok()?, code));
    }
    positioned.sort_unstable();
    let is_consecutive = positioned.iter().map(|(position, _)| *position).eq(0..positioned.len());
    is_consecutive.then(|| positioned.into_iter().map(|(_, code)| code).collect())
}

fn read_variable(id: &str, dimension: &Members<'_>, footnotes: &mut Footnotes) -> Option<Variable> {
    let name = dimension.first_text(&["label"]).map_or_else(|| id.to_owned(), Cow::into_owned);
    let category = dimension.object("category");
    let extension = dimension.object("extension");
    let codes = ordered_codes(&category)?;
    let [mut stated_labels, mut units, children, mut notes] =
        ["label", "unit", "child", "note"].map(|member| by_name(category.object(member)));
    let mut label_or_code = |code: &Cow<'_, str>| {
        let label = stated_labels.remove(&**code).map(raw::text).filter(|label| !is_blank(label));
        label.map_or_else(|| code.to_string(), Cow::into_owned)
    };
    let mut labels: Vec<String> = codes.iter().map(&mut label_or_code).collect();
    cube::distinguish(&mut labels, &codes);

    // PxWeb marks totals and mandatory notes in extensions.
    let total_code = extension.first_text(&["eliminationValueCode"]);
    let mut mandatory_flags = by_name(extension.object("categoryNoteMandatory"));
    let subject = excerpt(&name);
    add_notes(footnotes, &subject, dimension.find("note"), &extension.object("noteMandatory"));
    let mut meaning = Meaning { never_added: true, ..Meaning::default() };
    for (code, label) in codes.iter().zip(&labels) {
        if children.contains_key(code) || total_code.as_ref() == Some(code) {
            meaning.totals.push(label.clone());
        }
        let unit = units.remove(code).and_then(Members::of);
        if let Some(unit) = unit.and_then(|unit| unit.first_text(&["label", "base", "symbol"])) {
            meaning.units.insert(label.clone(), excerpt(&unit));
        }
        if let Some(notes) = notes.remove(code) {
            let mandatory_flags =
                mandatory_flags.remove(code).and_then(Members::of).unwrap_or_default();
            add_notes(
                footnotes,
                &format!("{subject} = {}", excerpt(label)),
                Some(notes),
                &mandatory_flags,
            );
        }
    }
    Some(Variable { heading: Heading { name, meaning, ..Heading::default() }, labels })
}

/// Adds a list of notes. `flags` marks the mandatory ones by index.
fn add_notes(
    footnotes: &mut Footnotes,
    subject: &str,
    notes: Option<&RawValue>,
    flags: &Members<'_>,
) {
    let mandatory = flags.entries.iter().filter(|(_, flag)| flag.get() == "true");
    let mandatory: BTreeSet<usize> =
        mandatory.filter_map(|(index, _)| index.parse().ok()).collect();
    let notes = notes.map(|notes| raw::items(notes).unwrap_or_else(|| vec![notes]));
    for (index, note) in notes.into_iter().flatten().enumerate() {
        footnotes.add(subject.to_owned(), &raw::text(note), mandatory.contains(&index));
    }
}

fn bad_dimensions() -> Refusal {
    Refusal::with_hint(
        say(
            "JSON-stat-filens dimensioner saknas eller stämmer inte med ”id” och ”size”.",
            "the dimensions of the JSON-stat file are missing or do not match “id” and “size”",
        ),
        say("Skapa filen på nytt.", "export the file again"),
    )
}

fn bad_values(size: usize) -> Refusal {
    Refusal::with_hint(
        sentence!(
            "JSON-stat-filens värden saknas eller stämmer inte med dess {size} celler.",
            "the values of the JSON-stat file are missing or do not match its {size} cells"
        ),
        say(
            "Hämta tabellen på nytt, med data och inte bara metadata.",
            "export the table again, with its data and not only its metadata",
        ),
    )
}
