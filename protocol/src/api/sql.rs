//! The bodies of `/api/v1/sql`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::CombinedSources;
use crate::id::{EntityId, FileId};

/// An SQL query with its tables.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct SqlQuery {
    /// One `SELECT` statement.
    pub sql: String,
    /// The tables, by their names in the statement.
    #[serde(default)]
    pub tables: BTreeMap<String, SqlTable>,
}

/// A table of an SQL query: a dataset's file, or the combined table of a specification.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct SqlTable {
    /// The id or IRI of a dataset.
    pub dataset: Option<String>,
    /// The name of its file. The default is the first that has a table.
    pub file: Option<String>,
    /// The index of the table in that file. The default is 0.
    pub table: Option<u16>,
    /// The hash of an edition of that file. The default is the newest.
    pub edition: Option<String>,
    /// The id or IRI of a specification.
    pub specification: Option<String>,
    /// The version that its combined table must have.
    pub version: Option<String>,
}

/// The origin of one table of an SQL query.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SqlSource {
    /// Its name in the query.
    pub name: String,
    /// The title of the dataset or specification.
    pub title: String,
    /// The id of the specification, if it is a combined table.
    pub specification: Option<EntityId>,
    /// For a multi-file table: its name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub file: Option<String>,
    /// For a multi-file table: the hash that selects the same editions of all its files again.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub edition: Option<FileId>,
    /// Its editions and licences. The version of a single file is the hash of its edition.
    #[serde(flatten)]
    pub rows: CombinedSources,
}

impl SqlQuery {
    /// Sets `sql` or `NAME.FIELD`, as a URL has them. Returns whether it is such a parameter.
    pub fn set(&mut self, parameter: &str, value: &str) -> bool {
        if parameter == "sql" {
            value.clone_into(&mut self.sql);
            return true;
        }

        let Some((name, field)) = parameter.split_once('.') else { return false };
        let mut table = self.tables.get(name).cloned().unwrap_or_default();
        let text = Some(value.to_owned());
        match (field, value.parse()) {
            ("dataset", _) => table.dataset = text,
            ("file", _) => table.file = text,
            ("table", Ok(index)) => table.table = Some(index),
            ("edition", _) => table.edition = text,
            ("specification", _) => table.specification = text,
            ("version", _) => table.version = text,
            _ => return false,
        }

        self.tables.insert(name.to_owned(), table);
        true
    }

    /// Returns the parameters that [`Self::set`] takes.
    pub fn parameters(&self) -> Vec<(String, String)> {
        let mut parameters = vec![("sql".to_owned(), self.sql.clone())];
        for (name, source) in self.tables.clone() {
            let SqlTable { dataset, file, table, edition, specification, version } = source;
            let table = table.map(|index| index.to_string());
            let fields = [
                ("dataset", dataset),
                ("file", file),
                ("table", table),
                ("edition", edition),
                ("specification", specification),
                ("version", version),
            ];
            for (field, value) in fields {
                if let Some(value) = value {
                    parameters.push((format!("{name}.{field}"), value));
                }
            }
        }
        parameters
    }
}
