//! One file of a dataset, with its editions and its hold.

use core::fmt;
use std::collections::BTreeSet;

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::{Digest, FileId};
use dela_protocol::time::Timestamp;
use serde::{Deserialize, Serialize};

use crate::{JobFeed, LinkFeed};

/// The local id of a file within its dataset. It is never signed.
///
/// It is derived from the file's first name, so a state that is rebuilt from the signed records finds
/// most contracts again.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileKey(Digest);

impl FileKey {
    /// Returns the key of the first file that has the name with this hash.
    pub const fn first(name: Digest) -> Self {
        Self(name)
    }

    /// Returns the name that [`Self::first`] was given.
    pub const fn first_name(self) -> Digest {
        self.0
    }

    /// Returns the key to try if this one is taken.
    pub(crate) fn next(self) -> Self {
        Self(Digest::from_bytes(blake3::derive_key("dela 1 file key", self.0.as_bytes())))
    }
}

impl fmt::Display for FileKey {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(formatter)
    }
}

/// A file. One without editions is removed, in the trash, or yet to be published.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct File {
    /// Its identity.
    pub key: FileKey,
    /// Its name. That of an erased file is empty, because a name may be sensitive.
    pub name: String,
    /// The hash of its name, by which it is found and removals name it.
    pub name_hash: Digest,
    /// Whether another file has taken its name, so that it exists only for its entries in the trash.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub is_displaced: bool,
    /// Its earlier names, the latest first.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub former_names: Vec<String>,
    /// Its public editions, newest first.
    pub editions: Vec<OwnEdition>,
    /// The editions that a person keeps from expiring.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub kept: BTreeSet<FileId>,
    /// The editions that are known to close a period, or not to.
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub examined: BTreeSet<FileId>,
    /// The edition that waits for a person.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub hold: Option<Hold>,
    /// Present if its newest edition was published despite a concern.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub doubtful: Option<DoubtfulFile>,
    /// The last job that has had it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub job: Option<JobFeed>,
    /// The files of jobs that another has replaced as its source, the latest first. They stay known, so
    /// that they are not published again.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub replaced_jobs: Vec<JobFeed>,
    /// The link that delivers it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub link: Option<LinkFeed>,
    /// The time of the last removal whose consequences it has had.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub known_removal: Option<Timestamp>,
}

/// An edition that is public or in the trash.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct OwnEdition {
    /// The hash of its bytes.
    pub hash: FileId,
    /// Its size.
    pub bytes: u64,
    /// Its media type.
    pub media_type: String,
    /// When it was published.
    pub issued_at: Timestamp,
    /// Where it came from.
    pub supplier: Supplier,
    /// The name that it had until a person replaced it with a file of another name.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub former_name: Option<String>,
}

/// The supplier of an edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Supplier {
    /// A person or a script.
    Upload,
    /// A job.
    Job,
    /// A link. Only such an edition may be deleted with its dataset, because it can be fetched again.
    Link,
    /// It is known only from a signed record, or from a release that did not say.
    Unknown,
}

/// An edition that waits for a person's decision. It is private and unsigned.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Hold {
    /// The name that its file has once it is accepted.
    pub name: String,
    /// The hash of the bytes as they were submitted.
    pub hash: FileId,
    /// Their size.
    pub bytes: u64,
    /// Where it came from.
    pub supplier: Supplier,
    /// Since when the file has had a held edition, this one or an earlier one.
    pub since: Timestamp,
    /// Whether there was room for its bytes.
    pub is_stored: bool,
    /// Whether it was read under redaction rules.
    pub is_original: bool,
    /// Present if it was public, as the last edition of a period in another file.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub closed_from: Option<ClosedFrom>,
    /// Its findings and the options that it came with. Only the review reads them. They may quote cells.
    pub review: serde_json::Value,
}

/// The origin of a closed period.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClosedFrom {
    /// The file that has started again.
    pub file: FileKey,
    /// When the edition was published there.
    pub issued_at: Timestamp,
}

/// A file whose newest edition was published despite a concern.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DoubtfulFile {
    /// The last edition without a concern. The limit on editions does not delete it.
    pub last_good: FileId,
    /// `None` once a person has accepted the change.
    pub baseline: Option<Baseline>,
    /// Whether those editions have moved to the trash, because the file is redacted.
    #[serde(default)]
    pub is_private: bool,
}

/// An edition that later ones are compared with, until a person has seen their sharp change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Baseline {
    /// The hash of the edition.
    pub edition: FileId,
    /// When the first edition with a sharp change was published.
    pub since: Timestamp,
}

impl File {
    pub(crate) const fn new(key: FileKey, name: Digest, known_removal: Option<Timestamp>) -> Self {
        Self {
            key,
            name: String::new(),
            name_hash: name,
            is_displaced: false,
            former_names: Vec::new(),
            editions: Vec::new(),
            kept: BTreeSet::new(),
            examined: BTreeSet::new(),
            hold: None,
            doubtful: None,
            job: None,
            replaced_jobs: Vec::new(),
            link: None,
            known_removal,
        }
    }

    /// Returns whether it has a public edition.
    pub const fn is_public(&self) -> bool {
        !self.editions.is_empty()
    }

    /// Returns the hash of its newest edition.
    pub fn newest(&self) -> Option<FileId> {
        self.editions.first().map(|edition| edition.hash)
    }

    /// Returns its latest public edition with these bytes.
    pub fn edition(&self, hash: FileId) -> Option<&OwnEdition> {
        self.editions.iter().find(|edition| edition.hash == hash)
    }

    /// Returns whether it has a public edition with these bytes.
    pub(crate) fn has_edition(&self, hash: FileId) -> bool {
        self.edition(hash).is_some()
    }

    /// Returns whether it has a public edition with the bytes and the time of this one.
    pub(crate) fn lists(&self, edition: &OwnEdition) -> bool {
        self.editions.iter().any(|listed| listed.identity() == edition.identity())
    }

    /// Returns whether it has a public edition that no link could deliver again.
    pub fn has_upload(&self) -> bool {
        self.editions.iter().any(|edition| edition.supplier != Supplier::Link)
    }

    /// Returns its state of doubt, unless the last good edition was removed.
    pub fn last_good(&self) -> Option<&DoubtfulFile> {
        let doubtful = self.doubtful.as_ref()?;
        (doubtful.is_private || self.edition(doubtful.last_good).is_some()).then_some(doubtful)
    }

    /// Returns its baseline, unless that edition was removed.
    pub fn baseline(&self) -> Option<&Baseline> {
        let doubtful = self.doubtful.as_ref()?;
        let baseline = doubtful.baseline.as_ref()?;
        (doubtful.is_private || self.edition(baseline.edition).is_some()).then_some(baseline)
    }

    /// Returns whether it has the name and the editions of a signed file.
    pub fn agrees_with(&self, signed: &DataFile) -> bool {
        let own = self.editions.iter().map(|edition| (edition.hash, edition.issued_at));
        self.name == signed.name
            && own.eq(signed.editions.iter().map(|edition| (edition.file, edition.issued_at)))
    }
}

impl OwnEdition {
    /// Describes a signed edition.
    pub fn new(signed: &Edition, supplier: Supplier) -> Self {
        Self {
            hash: signed.file,
            bytes: signed.bytes,
            media_type: signed.media_type.clone(),
            issued_at: signed.issued_at,
            supplier,
            former_name: None,
        }
    }

    /// Returns its bytes and its time. Two editions of a file may have the same bytes, but not both.
    pub(crate) const fn identity(&self) -> (FileId, Timestamp) {
        (self.hash, self.issued_at)
    }
}
