//! The signed schema of an edition's tables, and the instructions for reading a file.

use dela_protocol::edition::TableOutline;
use dela_protocol::id::FileId;
use dela_tables::diff::Counts;
use dela_tables::limits::{NOTES_MAX, TABLES_MAX};
use dela_tables::schema::{Status, TableSchema};
use dela_tables::{Chart, Refusal};
use serde::{Deserialize, Serialize};

/// The version of the table reader. Stored tables of another version are read again, so raise it
/// whenever the reader gives another result for the same file and instructions.
const READER_VERSION: u32 = 6;

/// The description of one edition's tables that its publisher signs.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct EditionSchema {
    /// The schemas of its tables, with their warnings. The first is the main table.
    pub tables: Vec<TableSchema>,
    /// Why it has no table, if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub no_table: Option<Refusal>,
    /// The default chart of the main table, so that a node can show it without the file.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub chart: Option<Chart>,
    /// How the main table differs from that of the previous edition.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub changes: Option<Changes>,
}

/// How a table differs from that of an earlier edition.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Changes {
    /// The earlier edition.
    pub since: FileId,
    /// The numbers of rows.
    pub counts: Counts,
}

impl Changes {
    /// Describes the changes since an edition.
    pub const fn new(since: FileId, counts: Counts) -> Self {
        Self { since, counts }
    }
}

impl EditionSchema {
    /// Returns the JSON that is signed.
    pub fn encode(&self) -> String {
        serde_json::to_string(self).expect("a schema has only texts, numbers and lists")
    }

    /// Parses a signed schema from any agency, and truncates it to the limits of the reader's own
    /// output.
    pub fn decode(json: &str) -> Option<Self> {
        let mut schema: Self = serde_json::from_str(json).ok()?;
        schema.tables.truncate(TABLES_MAX);
        schema.tables.iter_mut().for_each(|table| table.warnings.truncate(NOTES_MAX));
        schema.chart = schema.chart.filter(Chart::is_sound);
        Some(schema)
    }

    /// Returns the schemas that the publisher has confirmed, which carry over to a new edition.
    pub fn confirmed(self) -> Vec<TableSchema> {
        self.tables.into_iter().filter(|table| table.status == Status::Confirmed).collect()
    }
}

/// How a file is to be read.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub enum Instructions {
    /// By the publisher's schemas, and by inference where there is none.
    Supplied(Vec<TableSchema>),
    /// By the confirmed schemas of an earlier edition, as far as they fit.
    Carried(Vec<TableSchema>),
    /// By signed schemas, and with their warnings.
    Signed(Vec<TableSchema>),
    /// With the column names and table order of these outlines, for an edition that was signed
    /// without a schema.
    Outlined(Vec<TableOutline>),
}

impl Instructions {
    /// Everything is left to inference.
    pub const INFER: Self = Self::Supplied(Vec::new());

    /// Returns the cache key for tables that are read with these instructions.
    pub fn key(&self) -> String {
        let json = serde_json::to_vec(&(READER_VERSION, self));
        blake3::hash(&json.expect("instructions have only texts, numbers and lists")).to_string()
    }
}
