//! A held edition, as staff see it.

use std::io;
use std::path::Path;

use dela_dataset::{File, Hold, State, Supplier};
use dela_os::atomic_file::folder_of;
use dela_protocol::id::{EntityId, FileId};
use dela_protocol::time::Timestamp;
use dela_tables::schema::TableSchema;
use serde::{Deserialize, Serialize};

use crate::publish::grouping::Membership;
use crate::publish::state::{self, import};
use crate::publish::{Concern, ConcernKind};

/// The length of an id, in hexadecimal digits.
const ID_DIGITS: usize = 12;

/// An edition that waits for a person's decision.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct HeldEdition {
    /// The dataset.
    pub dataset: EntityId,
    /// The name of the file.
    pub name: String,
    /// The hash of its bytes.
    pub edition: FileId,
    /// Its size.
    pub bytes: u64,
    /// Its media type.
    pub media_type: String,
    /// The name of the file that it replaces, if that is another name.
    pub replaces: Option<String>,
    /// If it is the last edition of a closed period, the name of the file that it was in.
    pub closed_file: Option<String>,
    /// Whether it was fetched from a link. Otherwise a program uploaded it.
    pub is_linked: bool,
    /// Whether its bytes are kept.
    pub is_stored: bool,
    /// The reasons that it is held.
    pub concerns: Vec<Concern>,
    /// Since when the file has had a held edition, this one or an earlier one.
    pub since: Timestamp,
    /// Whether its bytes are an original that must be redacted.
    pub(crate) is_original: bool,
    pub(crate) details: HoldDetails,
}

/// The findings of a held edition, and the options that it came with.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub(crate) struct HoldDetails {
    pub(crate) media_type: String,
    pub(crate) concerns: Vec<Concern>,
    /// The concern that reading the file again would not find.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) review: Option<Concern>,
    /// The file whose schema, contract and redaction rules it starts from.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) series: Option<String>,
    /// The multi-file table that it joins if it is accepted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) membership: Option<Membership>,
    /// The period that its submitter has stated.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) period: Option<dela_tables::basis::DayRange>,
    /// The new headings that a reviewer has stated, before it was held again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub(crate) same_columns: Vec<(String, String)>,
    /// Whether its URL is that of a paged API.
    pub(crate) is_paged: bool,
    /// The schemas that were supplied with it.
    pub(crate) schemas: Option<Vec<TableSchema>>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub(crate) declared: Option<TableSchema>,
    /// The IRIs of the specifications that its dataset was to join.
    pub(crate) conforms_to: Vec<String>,
}

impl HoldDetails {
    pub(crate) fn of(hold: &Hold) -> io::Result<Self> {
        Ok(Self::deserialize(&hold.review)?)
    }

    pub(crate) fn has_privacy_finding(&self) -> bool {
        self.concerns.iter().any(|concern| concern.kind == ConcernKind::Privacy)
    }
}

impl HeldEdition {
    pub(crate) fn new(
        dataset: EntityId,
        state: &State,
        file: &File,
        hold: &Hold,
    ) -> io::Result<Self> {
        let details = HoldDetails::of(hold)?;
        let closed_file_name = || state.closed_file(hold).map_or_default(|file| file.name.clone());
        Ok(Self {
            dataset,
            name: hold.name.clone(),
            edition: hold.hash,
            bytes: hold.bytes,
            media_type: details.media_type.clone(),
            replaces: (file.name != hold.name).then(|| file.name.clone()),
            closed_file: hold.closed_from.is_some().then(closed_file_name),
            is_linked: hold.supplier == Supplier::Link,
            is_stored: hold.is_stored,
            concerns: details.concerns.clone(),
            since: hold.since,
            is_original: state.is_original(file, hold),
            details,
        })
    }

    /// Returns its id, which depends on its bytes.
    pub fn id(&self) -> String {
        id_of(&self.dataset, &self.name, &self.edition)
    }

    /// Returns whether a file in the folder of held editions may leave this machine in a backup:
    /// only if its dataset's state shows that the privacy check has passed exactly these bytes.
    pub fn may_back_up(bytes: &Path) -> bool {
        let folder = folder_of(bytes);
        let dataset = folder.file_name().unwrap_or_default().to_string_lossy();
        // The path is DATA/held/DATASET/HASH.
        let data_folder = folder_of(folder_of(folder));
        let Ok(state) = state::peek(data_folder, &dataset) else {
            return import::may_back_up(bytes);
        };

        let is_harmless = |(file, hold): (&File, &Hold)| {
            // A closed period was public, like the editions that a new mask moves to the trash.
            let is_unredacted = hold.closed_from.is_none() && state.is_original(file, hold);
            !is_unredacted
                && HoldDetails::of(hold).is_ok_and(|details| !details.has_privacy_finding())
        };
        let mut holds =
            state.holds().filter(|(_, hold)| bytes.ends_with(hold.hash.to_string())).peekable();
        holds.peek().is_some() && holds.all(is_harmless)
    }
}

pub(crate) fn id_of(dataset: &EntityId, name: &str, edition: &FileId) -> String {
    let hash = blake3::hash(format!("{dataset}/{name}/{edition}").as_bytes()).to_hex();
    hash.chars().take(ID_DIGITS).collect()
}
