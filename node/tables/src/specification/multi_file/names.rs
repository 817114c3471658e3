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
const RENAMINGS_MAX: usize = 4;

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
    for _ in 0..RENAMINGS_MAX {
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
struct MergedColumn<'a> {
    name: String,
    /// The name that its first file asked for, which may have been taken.
    wanted: &'a str,
    unit: Option<&'a str>,
    crs: Option<&'a str>,
    occurrences: Vec<Occurrence<'a>>,
}

impl MergedColumn<'_> {
    fn accepts(&self, column: &ColumnSchema) -> bool {
        let systems = self.crs.zip(column.meaning.crs.as_deref());
        // A column without a type is mostly empty, and so shows no unit.
        let has_values = column.kind.is_some()
            && self.occurrences.iter().any(|occurrence| occurrence.column.kind.is_some());
        systems.is_none_or(|(own, other)| own == other)
            && (!has_values || units::may_be_mixed(self.unit, stated_unit(column)))
    }
}

fn stated_unit(column: &ColumnSchema) -> Option<&str> {
    column.unit.as_deref().filter(|unit| !unit.is_empty())
}

/// Collects the columns of tables, one table at a time.
pub(super) struct Matcher<'a> {
    /// The new names of columns, by the keys of their old ones.
    renamed: BTreeMap<String, &'a str>,
    merged: Vec<MergedColumn<'a>>,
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
        let mut renamed = BTreeMap::new();
        for column in tables.flat_map(|table| &table.schema.columns) {
            if let Some(header) = &column.header {
                renamed.insert(column_key(header), column.name.as_str());
            }
        }
        for (old_name, new_name) in stated {
            renamed.insert(column_key(old_name), new_name.as_str());
        }

        let reserved = [columns::FILE, columns::ROW, columns::EDITION, columns::PUBLISHER];
        let taken = reserved.map(str::to_owned).into();
        Self { renamed, merged: Vec::new(), by_key: BTreeMap::new(), taken }
    }

    /// Returns the names of a table's columns after renaming. A file that has both the old and the
    /// new name keeps both columns.
    pub(super) fn wanted_names(&self, table: &'a TableSchema) -> Vec<&'a str> {
        let columns = table.columns.iter().take(MULTI_FILE_COLUMNS_MAX);
        let mut names: Vec<&str> = columns.map(|column| column.name.as_str()).collect();
        let mut keys_in_use: BTreeSet<String> = names.iter().copied().map(column_key).collect();

        for name in &mut names {
            for _ in 0..RENAMINGS_MAX {
                let old_key = column_key(name);
                let Some(new_name) = self.renamed.get(&old_key) else { break };
                let new_key = column_key(new_name);
                // A file that has both the old and the new name keeps both columns.
                let is_free = new_key == old_key || keys_in_use.insert(new_key);
                if !is_free {
                    break;
                }
                *name = new_name;
            }
        }
        names
    }

    /// Adds a table. Returns its columns by their indices among all columns.
    pub(super) fn add(&mut self, table: &'a SignedTable) -> BTreeMap<usize, &'a ColumnSchema> {
        let mut columns_by_index = BTreeMap::new();
        let mut unmatched: Vec<_> =
            self.wanted_names(&table.schema).into_iter().zip(&table.schema.columns).collect();

        // Exact names come first, because a file may have both `År` and `ar`.
        for must_be_exact in [true, false] {
            unmatched.retain(|&(name, column)| {
                let free_match = self
                    .matching_columns(name, column, must_be_exact)
                    .find(|index| !columns_by_index.contains_key(index));
                if let Some(index) = free_match {
                    columns_by_index.insert(index, column);
                }
                free_match.is_none()
            });
        }

        let room = MULTI_FILE_COLUMNS_MAX - self.merged.len();
        for (name, column) in unmatched.into_iter().take(room) {
            columns_by_index.insert(self.add_column(name, column), column);
        }

        for (&index, &column) in &columns_by_index {
            let Some(merged) = self.merged.get_mut(index) else { continue };
            merged.unit = merged.unit.or(stated_unit(column));
            merged.crs = merged.crs.or(column.meaning.crs.as_deref());
            merged.occurrences.push(Occurrence { table, column });
        }
        columns_by_index
    }

    /// Returns the indices of the table's columns that a file's column may join.
    fn matching_columns(
        &self,
        name: &str,
        column: &ColumnSchema,
        must_be_exact: bool,
    ) -> impl Iterator<Item = usize> {
        let namesakes = self.by_key.get(&column_key(name)).into_iter().flatten().copied();
        namesakes.filter(move |index| {
            let Some(merged) = self.merged.get(*index) else { return false };
            let has_name = !must_be_exact || merged.wanted == name;
            has_name && merged.accepts(column)
        })
    }

    fn add_column(&mut self, wanted: &'a str, column: &ColumnSchema) -> usize {
        let index = self.merged.len();
        let namesakes = self.by_key.entry(column_key(wanted)).or_default();
        let name = match stated_unit(column).or(column.meaning.crs.as_deref()) {
            Some(unit) if !namesakes.is_empty() => format!("{wanted} ({unit})"),
            _ => wanted.to_owned(),
        };
        namesakes.push(index);

        let name = unique_key(&name, index, &mut self.taken);
        self.merged.push(MergedColumn {
            name,
            wanted,
            unit: None,
            crs: None,
            occurrences: Vec::new(),
        });
        index
    }

    /// Returns each column's name and its occurrences.
    pub(super) fn columns(&self) -> impl Iterator<Item = (&str, &[Occurrence<'a>])> {
        self.merged.iter().map(|merged| (merged.name.as_str(), merged.occurrences.as_slice()))
    }

    /// Returns a table's status and chart, with the names that its columns have among all columns.
    pub(super) fn with_table_names(&self, table: &SignedTable) -> TableSchema {
        let renamed = |name: &str| self.merged_name(table, name).unwrap_or(name).to_owned();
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

    /// Returns the name that a column of one table has among all columns.
    fn merged_name(&self, table: &SignedTable, name: &str) -> Option<&str> {
        let is_this_column = |occurrence: &Occurrence<'_>| {
            core::ptr::eq(occurrence.table, table) && occurrence.column.name == name
        };
        let merged =
            self.merged.iter().find(|merged| merged.occurrences.iter().any(is_this_column))?;
        Some(&merged.name)
    }
}
