//! The trash: uploaded files that no signed record names any more.

use serde::{Deserialize, Serialize};

use crate::id::{EntityId, FileId};
use crate::time::Timestamp;

/// `GET /api/v1/trash`: the files in the trash, newest first.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TrashList {
    /// The files.
    pub files: Vec<TrashedFile>,
}

impl From<Vec<TrashedFile>> for TrashList {
    fn from(files: Vec<TrashedFile>) -> Self {
        Self { files }
    }
}

/// A file in the trash, with all its editions.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
#[non_exhaustive]
pub struct TrashedFile {
    /// Its id in the trash.
    pub id: String,
    /// The name that it was shared under, if known.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub name: Option<String>,
    /// The dataset that it belonged to, if known.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub dataset: Option<EntityId>,
    /// The title of that dataset.
    #[serde(skip_serializing_if = "Option::is_none", default)]
    pub title: Option<String>,
    /// The BLAKE3 hashes of its editions, newest first.
    pub editions: Vec<FileId>,
    /// The size of all editions together.
    pub bytes: u64,
    /// The first columns of its first table, to help identify the file.
    pub columns: Vec<String>,
    /// Why it is in the trash: `withdrawn` (its dataset), `restricted` (its dataset is not
    /// public), `removed` (it was removed or replaced after a backup that has been restored) or
    /// `unlisted` (the catalogue has no record of it). Later versions may add reasons.
    pub reason: String,
    /// When it was moved to the trash.
    pub trashed_at: Timestamp,
}
