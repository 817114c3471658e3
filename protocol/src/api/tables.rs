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
    /// Its periods, if its publisher has stated them. The description of a dataset leaves them out.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub calendar: Option<TableCalendar>,
    /// The periods that its publisher is asked to confirm. Only the publisher's own node has them.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub proposed_calendar: Option<TableCalendar>,
    /// Its URLs.
    #[serde(flatten)]
    pub urls: DataUrls,
}

/// The periods of a multi-file table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[doc(hidden)]
pub struct TableCalendar {
    /// The length of a period: `day`, `week`, `month`, `quarter` or `year`.
    pub length: String,
    /// Whether each file is a snapshot, which must not be added to the others.
    pub snapshots: bool,
    /// Every period from the first file's to the last one's.
    pub periods: Vec<TablePeriod>,
    /// The files whose period is unknown.
    pub undated: Vec<String>,
}

/// One period of a multi-file table.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
#[doc(hidden)]
pub struct TablePeriod {
    /// Its name, such as `2025-03`, `2025-Q1`, `2025` or `2024-07/2025-06`.
    pub period: String,
    /// `whole`, `partial`, `missing` or `doubled`.
    pub state: String,
    /// The files that have any of its days.
    pub files: Vec<String>,
    /// The days that a partial period has, such as `2025-03-01/2025-03-12`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub days: Vec<String>,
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
    /// The lasting address of the table that it is, or is a part of. A query takes it as `_file`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub address: Option<String>,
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
    /// The length of the table's periods: `day`, `week`, `month`, `quarter` or `year`. Each file then
    /// gets the period that its dates or its name show. `none` states that the files are not periods.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub periods: Option<String>,
    /// Whether each file is a snapshot, such as one year's pupils, which must not be added to the others.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub snapshots: Option<bool>,
    /// Other periods than the proposed ones, by the names of their files.
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    #[doc(hidden)]
    pub period_of: BTreeMap<String, String>,
    /// The files that have all rows of their period although days are empty, or that add to another
    /// file of their period.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub whole: Vec<String>,
    /// Whether to undo the table. Its files stay shared.
    pub dissolve: bool,
}
