//! API types for the data files that agencies share with their datasets.

use serde::{Deserialize, Serialize};

use super::check::Finding;
use crate::edition::Edition;
use crate::id::{EntityId, FileId};

/// `POST /api/v1/datasets/{id}/files`: the result of uploading a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct EditionReport {
    /// The dataset that the file belongs to.
    pub dataset: EntityId,
    /// The file name.
    pub name: String,
    /// Whether the content differs from the previous edition. If it does not, nothing was signed.
    pub is_new: bool,
    /// The published edition.
    pub edition: Edition,
    /// The reason that the file cannot be shown as a table, if it cannot.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub no_table: Option<String>,
}

/// Further fields of an [`EditionReport`].
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct UploadNotices {
    /// The multi-file table that the file is a part of.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub part_of: Option<String>,
    /// The file's period in that table, if the table has stated periods.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[doc(hidden)]
    pub period: Option<String>,
    /// Whether the node had lost or damaged these bytes, and has stored them again.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub repaired: bool,
    /// Earlier editions of the file that had privacy findings and are still public.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub editions_with_findings: Vec<FileId>,
    /// Warnings that did not stop the file, such as a format that cannot be checked.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub warnings: Vec<Finding>,
    /// The names of all files that have returned from the trash.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[doc(hidden)]
    pub restored_files: Vec<String>,
}

/// Further fields of the report of an import or of a source's run: its effects on uploaded files.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct ImportFiles {
    /// Datasets that the input lacks and that stay published because they have uploaded files.
    /// `withdraw_files` withdraws them too.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub kept_for_files: Vec<DatasetFiles>,
    /// Uploaded files that move to the trash, because their dataset is withdrawn or no longer
    /// public.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub trashed_files: Vec<DatasetFiles>,
    /// The changed entries that lose values, at most 1,000, and all that lose a restriction.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub reduced: Vec<super::ReducedEntry>,
}

/// Further fields of a [`Source`](super::Source).
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct SourceFiles {
    /// Whether a dataset that vanished from the source is withdrawn even if it has uploaded files.
    #[serde(skip_serializing_if = "core::ops::Not::not", default)]
    pub withdraw_files: bool,
    /// Datasets that vanished from the source and stay published because they have uploaded files.
    #[serde(skip_serializing_if = "Vec::is_empty", default)]
    pub kept_for_files: Vec<DatasetFiles>,
}

/// A dataset and the names of its uploaded files.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct DatasetFiles {
    /// The id of the dataset.
    pub id: EntityId,
    /// Its title.
    pub title: String,
    /// The names of the files.
    pub files: Vec<String>,
}

impl DatasetFiles {
    /// Names the uploaded files of a dataset.
    pub const fn new(id: EntityId, title: String, files: Vec<String>) -> Self {
        Self { id, title, files }
    }
}
