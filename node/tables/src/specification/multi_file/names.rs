//! Matches the columns of several files by their names.
//!
//! Invariant: two columns of one file never become one, and neither do columns with different units.

use std::collections::{BTreeMap, BTreeSet};

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use super::{Occurrence, SignedTable};
use crate::limits::MULTI_FILE_COLUMNS_MAX;
use crate::model::table::unique_key;
use crate::schema::{ChartChoice, ColumnSchema, TableSchema};
use crate::specification::{columns, units};

/// A column may be renamed again, but renamings may also form a circle.
const STEPS_MAX: usize = 4;

/// Returns the form in which names are compared: without case, accents and separators. Other signs
/// stay, because `<5` and `>5` are different columns.
pub fn column_key(name: &str) -> String {
    let is_kept = |letter: &char| {
        !(letter.is_whitespace() || is_combining_mark(*letter) || "_-./:()[],".contains(*letter))
    };
    without_garbled_mark(name).nfkd().flat_map(char::to_lowercase).filter(is_kept).collect()
}

/// Removes a byte order mark that a program has decoded as text, once or twice, and saved again.
fn without_garbled_mark(name: &str) -> &str {
    let mut marks = ["ï»¿", "Ã¯Â»Â¿", "Ã¯»¿"].into_iter();
    marks.find_map(|mark| name.strip_prefix(mark)).unwrap_or(name)
}

/// Returns the name that a heading has in a table. `renamed` has each alternative heading with the
/// name that it stands for.
pub fn name_in_table<'a>(heading: &'a str, renamed: &'a [(String, String)]) -> &'a str {
    let mut name = heading;
    for _ in 0..STEPS_MAX {
        let key = column_key(name);
        let Some((_, next)) = renamed.iter().rfind(|(from, _)| column_key(from) == key) else {
            break;
        };
        name = next;
    }
    name
}

/// Returns whether two headings stand for the same column of a table.
pub fn is_same_column(one: &str, other: &str, renamed: &[(String, String)]) -> bool {
    column_key(name_in_table(one, renamed)) == column_key(name_in_table(other, renamed))
}

/// The names of a table's columns, for comparison with another table's.
#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct ColumnNames(BTreeSet<String>);

impl ColumnNames {
    /// Collects the names.
    pub fn new<'a>(names: impl IntoIterator<Item = &'a str>) -> Self {
        Self(names.into_iter().take(MULTI_FILE_COLUMNS_MAX).map(column_key).collect())
    }

    /// Returns their number.
    pub fn count(&self) -> usize {
        self.0.len()
    }

    /// Returns how many of these columns another table has, in per cent.
    pub fn percent_in(&self, other: &Self) -> usize {
        100 * self.0.intersection(&other.0).count() / self.0.len().max(1)
    }

    /// Returns how many of the wider table's columns both have, in per cent.
    pub fn percent_shared(&self, other: &Self) -> usize {
        100 * self.0.intersection(&other.0).count() / self.0.len().max(other.0.len()).max(1)
    }
}

/// A column of the table.
struct Found<'a> {
    name: String,
    /// The name that its first file asked for, which may have been taken.
    wanted: &'a str,
    unit: Option<&'a str>,
    crs: Option<&'a str>,
    occurrences: Vec<Occurrence<'a>>,
}

impl Found<'_> {
    fn accepts(&self, column: &ColumnSchema) -> bool {
        let systems = self.crs.zip(column.meaning.crs.as_deref());
        // A column without a type is mostly empty, and so shows no unit.
        let has_values = column.kind.is_some()
            && self.occurrences.iter().any(|occurrence| occurrence.column.kind.is_some());
        systems.is_none_or(|(own, other)| own == other)
            && (!has_values || units::may_be_mixed(self.unit, unit(column)))
    }
}

fn unit(column: &ColumnSchema) -> Option<&str> {
    column.unit.as_deref().filter(|unit| !unit.is_empty())
}

/// Collects the columns of tables, one table at a time.
pub(super) struct Matcher<'a> {
    /// The new names of columns, by the keys of their old ones.
    renamed: BTreeMap<String, &'a str>,
    found: Vec<Found<'a>>,
    /// The indices in `found`, by the key of the wanted name.
    by_key: BTreeMap<String, Vec<usize>>,
    taken: BTreeSet<String>,
}

impl<'a> Matcher<'a> {
    /// A column that one file's schema renames is renamed in the other files too.
    pub(super) fn new(
        tables: impl Iterator<Item = &'a SignedTable>,
        stated: &'a [(String, String)],
    ) -> Self {
        let all = tables.flat_map(|table| &table.schema.columns);
        let in_schemas = all.filter_map(|column| Some((column.header.as_ref()?, &column.name)));
        let renamed = in_schemas.chain(stated.iter().map(|(old, new)| (old, new)));
        let reserved = [columns::FILE, columns::ROW, columns::EDITION, columns::PUBLISHER];
        Self {
            renamed: renamed.map(|(old, new)| (column_key(old), new.as_str())).collect(),
            found: Vec::new(),
            by_key: BTreeMap::new(),
            taken: reserved.map(str::to_owned).into(),
        }
    }

    /// Returns the names of a table's columns after renaming. A file that has both the old and the
    /// new name keeps both columns.
    pub(super) fn wanted_names(&self, table: &'a TableSchema) -> Vec<&'a str> {
        let own = table.columns.iter().take(MULTI_FILE_COLUMNS_MAX);
        let mut names: Vec<&str> = own.map(|column| column.name.as_str()).collect();
        let mut keys: BTreeSet<String> = names.iter().copied().map(column_key).collect();
        for name in &mut names {
            for _ in 0..STEPS_MAX {
                let old = column_key(name);
                match self.renamed.get(&old) {
                    Some(new) if column_key(new) == old || keys.insert(column_key(new)) => {
                        *name = new;
                    }
                    _ => break,
                }
            }
        }
        names
    }

    /// Adds a table. Returns its columns by their indices among all columns.
    pub(super) fn add(&mut self, table: &'a SignedTable) -> BTreeMap<usize, &'a ColumnSchema> {
        let mut places = BTreeMap::new();
        let mut open: Vec<_> =
            self.wanted_names(&table.schema).into_iter().zip(&table.schema.columns).collect();

        // Exact names come first, because a file may have both `År` and `ar`.
        for is_exact in [true, false] {
            open.retain(|&(name, column)| {
                let candidates = self.by_key.get(&column_key(name)).into_iter().flatten();
                let place = candidates.filter(|place| !places.contains_key(*place)).find(|place| {
                    self.found.get(**place).is_some_and(|found| {
                        (!is_exact || found.wanted == name) && found.accepts(column)
                    })
                });
                places.extend(place.map(|place| (*place, column)));
                place.is_none()
            });
        }
        for (name, column) in open.into_iter().take(MULTI_FILE_COLUMNS_MAX - self.found.len()) {
            places.insert(self.add_column(name, column), column);
        }

        for (&place, &column) in &places {
            let Some(found) = self.found.get_mut(place) else { continue };
            found.unit = found.unit.or(unit(column));
            found.crs = found.crs.or(column.meaning.crs.as_deref());
            found.occurrences.push(Occurrence { table, column });
        }
        places
    }

    fn add_column(&mut self, wanted: &'a str, column: &ColumnSchema) -> usize {
        let place = self.found.len();
        let namesakes = self.by_key.entry(column_key(wanted)).or_default();
        let name = match unit(column).or(column.meaning.crs.as_deref()) {
            Some(unit) if !namesakes.is_empty() => format!("{wanted} ({unit})"),
            _ => wanted.to_owned(),
        };
        namesakes.push(place);

        let name = unique_key(&name, place, &mut self.taken);
        self.found.push(Found { name, wanted, unit: None, crs: None, occurrences: Vec::new() });
        place
    }

    /// Returns each column's name and its occurrences.
    pub(super) fn columns(&self) -> impl Iterator<Item = (&str, &[Occurrence<'a>])> {
        self.found.iter().map(|found| (found.name.as_str(), found.occurrences.as_slice()))
    }

    /// Returns a table's status and chart, with the names that its columns have among all columns.
    pub(super) fn with_table_names(&self, table: &SignedTable) -> TableSchema {
        let renamed = |name: &str| {
            let is_this_column = |occurrence: &Occurrence<'_>| {
                core::ptr::eq(occurrence.table, table) && occurrence.column.name == name
            };
            let column =
                self.columns().find(|(_, occurrences)| occurrences.iter().any(is_this_column));
            column.map_or(name, |(name, _)| name).to_owned()
        };
        let mut chart = table.schema.chart.clone();
        if let ChartChoice::Chosen(chosen) = &mut chart {
            for name in chosen.measure.iter_mut().chain(&mut chosen.by).chain([&mut chosen.along]) {
                *name = renamed(name);
            }
            chosen.only =
                chosen.only.iter().map(|(name, value)| (renamed(name), value.clone())).collect();
        }
        TableSchema { status: table.schema.status, chart, ..TableSchema::default() }
    }
}
