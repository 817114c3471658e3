//! The bodies about multi-file tables, whose rows are in several files of one dataset.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

/// `GET /api/v1/datasets/{id}/tables`: how a dataset's files belong together.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DatasetTables {
    /// The multi-file tables. The first that has a file answers a query that names none.
    pub tables: Vec<MultiFileTableView>,
    /// The files that the publisher has called separate tables.
    pub separate: Vec<String>,
    /// The files that resemble another, and that the publisher has not decided on.
    pub undecided: Vec<String>,
}

/// One table whose rows are in several files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct MultiFileTableView {
    /// Its name, which a query takes as `_file`.
    pub name: String,
    /// The names of its files.
    pub files: Vec<String>,
    /// A new file joins the table if its name matches one of these.
    pub patterns: Vec<String>,
    /// The names of columns in the table, by the names that they have in some files.
    pub renamed: BTreeMap<String, String>,
    /// Its URLs.
    #[serde(flatten)]
    pub urls: DataUrls,
}

/// Where a dataset, a file or a multi-file table is shown, downloaded and queried.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DataUrls {
    /// The URL of its web page.
    pub page_url: String,
    /// The URL of the file, or of all rows of a multi-file table as CSV. A dataset has one only if
    /// no choice among its tables is needed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub download_url: Option<String>,
    /// The URL for queries, if it has a table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub rows_url: Option<String>,
}

/// `PATCH /api/v1/datasets/{id}/tables`: a change. Whatever it does not name stays as it is.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[serde(default, deny_unknown_fields)]
pub struct TableChange {
    /// The name of the table to create or change. The default is the dataset's only table, or else a
    /// new one that is named after the dataset.
    pub table: Option<String>,
    /// The files to add to it. A pattern such as `2025-*.csv` also adds later files.
    pub add: Vec<String>,
    /// The files that are tables of their own. A pattern means the files that match it now.
    pub separate: Vec<String>,
    /// The patterns that no longer add files. Those that they have added stay.
    pub drop_patterns: Vec<String>,
    /// New names for columns, by their names in the files. An empty name undoes a renaming.
    pub rename: BTreeMap<String, String>,
    /// Whether to undo the table. Its files stay shared.
    pub dissolve: bool,
}
