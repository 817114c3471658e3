//! Names the rows on a map, and finds the filters that lead back to them.

use std::collections::BTreeSet;

use super::Locator;
use super::columns::{Columns, index_of, is_combined};
use crate::model::column::Column;
use crate::model::coordinate_names::is_coordinate;
use crate::model::reserved_columns::{DEVIATIONS, EDITION, ROW};
use crate::query::BETWEEN;
use crate::store::QueryError;
use crate::store::scan::Cells;
use crate::text::kind::Kind;
use crate::text::sentence::{beginning, is_blank, trim};

/// The longest name of a row. A map shows less.
const NAME_BYTES_MAX: usize = 200;

/// The longest value in a filter. A map has a hundred links.
const VALUE_BYTES_MAX: usize = 200;

/// The name of a row, and the way to select it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct RowLabel {
    /// Its name, which may be empty.
    pub name: String,
    /// The URL parameters of exact filters: on its source, on a key, or else on its name and
    /// position. There are none if the table has nothing short to filter on.
    pub filters: Vec<(String, String)>,
}

impl Locator<'_> {
    /// Finds the column that names rows: one that is called so, else the first whose texts are
    /// mostly different.
    pub(super) fn title_column(&self) -> Option<usize> {
        const NAMES: [&str; 8] =
            ["namn", "name", "titel", "title", "benämning", "plats", "station_name", "navn"];
        let scan = self.scan();
        let lowercase_name = |cells: &Cells<'_>| cells.column.name().trim().to_lowercase();
        let is_varied = |cells: &Cells<'_>| {
            let key = cells.column.key();
            cells.column.kind == Kind::Text
                && cells.column.ranked as usize * 2 > scan.rows
                && !(key.starts_with("source_") || key == DEVIATIONS)
        };
        let mentions_name = |cells: &Cells<'_>| {
            ["namn", "name"].iter().any(|word| lowercase_name(cells).contains(word))
        };

        let first_where =
            |test: &dyn Fn(&Cells<'_>) -> bool| scan.columns().position(|cells| test(&cells));
        first_where(&|cells| NAMES.contains(&&*lowercase_name(cells)))
            .or_else(|| first_where(&|cells| is_varied(cells) && mentions_name(cells)))
            .or_else(|| first_where(&is_varied))
    }

    /// Returns the columns whose values best distinguish a row from the others.
    fn key_columns(&self, title: Option<usize>) -> Vec<usize> {
        let scan = self.scan();
        let table = scan.table;
        if is_combined(table) {
            return [EDITION, ROW].iter().filter_map(|key| index_of(table, key)).collect();
        }

        let primary_key: Option<Vec<usize>> =
            table.primary_key().iter().map(|name| table.column_index(name)).collect();
        if let Some(key) = primary_key.filter(|key| !key.is_empty()) {
            return key;
        }

        let identifies_rows = |index: &usize| {
            scan.column(*index).is_some_and(|cells| is_short_identifier(cells, scan.rows))
        };
        match title.into_iter().chain(0..table.columns.len()).find(identifies_rows) {
            Some(identifier) => vec![identifier],
            None => title.into_iter().chain(self.position_columns()).collect(),
        }
    }

    fn position_columns(&self) -> Vec<usize> {
        match self.columns {
            Columns::Trusted { north, east, .. } | Columns::Pair { north, east, .. } => {
                vec![north, east]
            }
            Columns::Geometry(index) => vec![index],
        }
    }

    /// Returns the label of each of these rows.
    pub fn labels(&self, rows: &[u32]) -> Result<Vec<RowLabel>, QueryError> {
        let title = self.title_column();
        let keys = self.key_columns(title);
        let columns: Vec<usize> = keys.iter().copied().chain(title).collect();
        let mut labels = Vec::new();
        while let Some(unlabelled_rows @ [_, ..]) = rows.get(labels.len()..) {
            let batch = self.read(&columns, unlabelled_rows)?;
            let cells = batch.table();
            let (key_cells, title_cells) =
                cells.columns().split_at_checked(keys.len()).unwrap_or_default();
            labels.extend(
                (0..cells.rows()).map(|row| row_label(key_cells, title_cells.first(), row)),
            );
        }
        Ok(labels)
    }

    /// Returns the URL parameters that select all rows at the positions of these few rows. There
    /// are none if their geometries are too long for a URL.
    pub fn spot_filters(&self, rows: &[u32]) -> Result<Vec<(String, String)>, QueryError> {
        let batch = self.read(&self.position_columns(), rows)?;
        let filters = batch.table().columns().iter().map(|column| {
            let values: BTreeSet<&str> = column.different().collect();
            filter(column.key(), &Vec::from_iter(values))
        });
        Ok(filters.collect::<Option<_>>().unwrap_or_default())
    }
}

/// Returns whether a column has a different short text in every row.
fn is_short_identifier(cells: Cells<'_>, rows: usize) -> bool {
    matches!(cells.column.kind, Kind::Text | Kind::Code)
        && cells.column.ranked as usize == rows
        && cells.text_bytes() <= rows * VALUE_BYTES_MAX / 4
        && !is_coordinate(cells.column)
}

fn row_label(keys: &[Column], title: Option<&Column>, row: usize) -> RowLabel {
    let name = title.map_or("", |column| trim(column.value(row)));
    let filled_keys = keys.iter().filter(|column| !is_blank(column.value(row)));
    let filters: Option<_> =
        filled_keys.map(|column| filter(column.key(), &[column.value(row)])).collect();
    RowLabel {
        name: beginning(name, NAME_BYTES_MAX).to_owned(),
        filters: filters.unwrap_or_default(),
    }
}

/// Returns the URL parameter that selects these values of a column, unless one is too long.
fn filter(key: &str, values: &[&str]) -> Option<(String, String)> {
    if values.iter().any(|value| value.len() > VALUE_BYTES_MAX) {
        return None;
    }
    // A bare name could be mistaken for a parameter of the page, or for a comparison.
    let is_plain = !(key.starts_with('_') || key.contains("__") || key == "lang");
    let name = match values {
        [_] if is_plain => key.to_owned(),
        [_] => format!("{key}__exact"),
        _ => format!("{key}__in"),
    };
    let values: Vec<&str> = values.iter().map(|value| value.trim()).collect();
    Some((name, values.join(&BETWEEN.to_string())))
}
