//! Describes a table as a schema, and applies a schema to a table.

use super::{ColumnSchema, TableSchema};
use crate::column::Column;
use crate::table::Table;

impl Table {
    /// Returns how the table was read. Reading the file by this schema gives the same table.
    pub fn schema(&self) -> TableSchema {
        TableSchema {
            source: self.source.clone(),
            status: self.status,
            dialect: self.dialect.clone(),
            columns: self.columns.iter().map(Column::schema).collect(),
            primary_key: self.primary_key.clone(),
            chart: self.chart.clone(),
            warnings: self.warnings.clone(),
        }
    }
}

impl Column {
    fn schema(&self) -> ColumnSchema {
        ColumnSchema {
            name: self.key.clone(),
            kind: Some(self.kind),
            unit: self.heading.unit.clone(),
            description: self.heading.description.clone(),
            meaning: self.heading.meaning.clone(),
            ..ColumnSchema::default()
        }
    }
}

/// Applies schemas to the tables of a file, and puts the tables in their order.
pub(crate) fn all(mut tables: Vec<Table>, schemas: &[TableSchema]) -> Vec<Table> {
    let place = |table: &Table| schemas.iter().position(|one| one.source == table.source);
    tables.sort_by_key(|table| place(table).unwrap_or(usize::MAX));
    for table in &mut tables {
        let Some(schema) = schemas.iter().find(|one| one.source == table.source) else { continue };
        (table.status, table.chart) = (schema.status, schema.chart.clone());
        table.primary_key.clone_from(&schema.primary_key);
        for column in &mut table.columns {
            if let Some(found) = schema.columns.iter().find(|one| one.name == column.key) {
                column.heading.meaning = found.meaning.clone();
            }
        }
    }
    tables
}
