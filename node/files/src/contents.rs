//! The summary of a parsed data file, which is stored as a header before its encoded tables.

use std::io::{self, Read, Write};
use std::time::Duration;

use dela_protocol::edition::TableOutline;
use dela_tables::{About, Finding, Refusal, Sentence};
use serde::{Deserialize, Serialize};

use crate::{ChecksumWriter, EditionSchema};

/// The size limit of the header, enough for the metadata of 400 tables.
const HEAD_BYTES_MAX: u32 = 16 * 1024 * 1024;

/// The result of parsing a data file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct Contents {
    /// The outlines of its tables.
    pub tables: Vec<TableOutline>,
    /// The reasons to hold the file until a person confirms that it may be shared.
    pub findings: Vec<Finding>,
    /// Warnings about the parts of the file that the privacy check cannot read. They do not cause
    /// the file to be held.
    #[serde(default)]
    pub warnings: Vec<Sentence>,
    /// The file's embedded metadata, which helps in describing its dataset.
    #[serde(default)]
    pub about: About,
    /// The reason why it has no tables, if it has none.
    pub refusal: Option<Refusal>,
    /// Whether the refusal is due to the state of the machine rather than the file. The file is
    /// then read again after [`Self::RETRY_AFTER`].
    #[serde(default)]
    pub is_interrupted: bool,
    /// How its tables were read. `None` for an edition that was signed without a schema.
    #[serde(default)]
    pub schema: Option<EditionSchema>,
    /// The [key](crate::Instructions::key) of the instructions that produced these tables.
    #[serde(default)]
    pub key: String,
    /// The encoded size of each table that follows the header.
    pub lengths: Vec<u64>,
}

impl Contents {
    /// How long an interrupted result is used, so that visitors cannot keep the memory full.
    pub const RETRY_AFTER: Duration = Duration::from_secs(10 * 60);

    /// Reads the header that precedes the tables.
    pub fn read(from: &mut impl Read) -> io::Result<Self> {
        let mut length = [0; 4];
        from.read_exact(&mut length)?;
        let length = u32::from_be_bytes(length);
        if length > HEAD_BYTES_MAX {
            return Err(io::Error::new(
                io::ErrorKind::InvalidData,
                "the header of the tables is too long",
            ));
        }
        let mut head = vec![0; usize::try_from(length).unwrap_or(usize::MAX)];
        from.read_exact(&mut head)?;
        Ok(serde_json::from_slice(&head)?)
    }

    /// Writes this header, the tables, and the checksums of both.
    pub fn write(&self, tables: &[Vec<u8>], to: &mut impl Write) -> io::Result<()> {
        self.write_with(to, |to| tables.iter().try_for_each(|table| to.write_all(table)))
    }

    /// Like [`Self::write`], with a function that writes the tables.
    #[doc(hidden)]
    pub fn write_with(
        &self,
        to: &mut impl Write,
        tables: impl FnOnce(&mut dyn Write) -> io::Result<()>,
    ) -> io::Result<()> {
        let head = serde_json::to_vec(self)?;
        let length = u32::try_from(head.len()).map_err(io::Error::other)?;
        let mut to = ChecksumWriter::new(to);
        to.write_all(&length.to_be_bytes())?;
        to.write_all(&head)?;
        tables(&mut to)?;
        to.finish()
    }
}
