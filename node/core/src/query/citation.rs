//! A citation: a time and a hash, which together name one state of a table.
//!
//! The time lets any node propose the editions that were current then. The hash decides whether those
//! are the cited ones, and whether they are still read in the same way.
//!
//! Invariants:
//! - The hash depends only on signed records, so a node checks it before it fetches or builds anything.
//! - It leaves out whatever changes no figure: titles, descriptions, the default chart, the publisher's
//!   name and the release of Dela. File names count only for a query that uses them.
//! - Citations are printed, so neither their text nor the inputs of the hash may ever change.

use core::fmt;
use core::str::FromStr;

use dela_files::Instructions;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::basis::DayRange;
use dela_tables::schema::{ColumnSchema, TableSchema};
use dela_tables::specification::Term;
use dela_tables::specification::multi_file::{Alignment, Sheet};
use serde::Serialize;

/// The last millisecond of the year 9999. RFC 3339 has no later times, but a stranger may sign one.
const TIME_MAX: Timestamp = Timestamp::from_millis(253_402_300_799_999);

/// The end of a citation whose query uses the names of files.
const NAMES_SUFFIX: &str = "-f";

/// One state of a table. Its text takes the place of an edition's hash in a request.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Citation {
    /// When the last edition of the state was published.
    pub at: Timestamp,
    pub(crate) editions: EditionSum,
    contents: u128,
    pub(crate) uses_file_names: bool,
}

/// The error for a text that is not a citation.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("this is not a citation")]
pub struct InvalidCitation;

/// A checksum of some editions. It is a sum, so a proposal that differs in one file is checked in one
/// step. It only finds a state, which the rest of the hash then confirms.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct EditionSum(u64);

impl EditionSum {
    /// Returns the sum of a file that is read on its own.
    pub(crate) fn of_file(edition: FileId) -> Self {
        Self::derive("dela 1 cited file", edition)
    }

    /// Returns the sum of the parts of a multi-file table.
    pub(crate) fn of_parts(editions: impl IntoIterator<Item = FileId>) -> Self {
        editions.into_iter().fold(Self::default(), Self::with)
    }

    pub(crate) fn with(self, part: FileId) -> Self {
        Self(self.0.wrapping_add(Self::derive("dela 1 cited part", part).0))
    }

    pub(crate) fn without(self, part: FileId) -> Self {
        Self(self.0.wrapping_sub(Self::default().with(part).0))
    }

    fn derive(context: &str, edition: FileId) -> Self {
        Self(u64::from_be_bytes(first_bytes(&blake3::derive_key(context, edition.as_bytes()))))
    }
}

/// One file of a multi-file table, with everything that decides its cells there.
#[derive(Debug)]
pub(crate) struct CitedPart<'a> {
    pub(crate) name: &'a str,
    pub(crate) edition: FileId,
    pub(crate) instructions: &'a Instructions,
    pub(crate) sheets: &'a [Sheet<Alignment>],
    /// Its period, if it is a snapshot.
    pub(crate) period: Option<DayRange>,
}

/// The hashes of a table's state, from which its citations are made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct StateHash {
    editions: EditionSum,
    contents: u128,
    contents_and_names: u128,
}

impl StateHash {
    /// Hashes a file that is read on its own.
    pub(crate) fn of_file(edition: FileId, instructions: &Instructions) -> Self {
        let contents = short_hash(&(edition, schema_hashes(instructions)));
        Self { editions: EditionSum::of_file(edition), contents, contents_and_names: contents }
    }

    /// Hashes the parts of a multi-file table. Their order does not count.
    pub(crate) fn of_parts(parts: &[CitedPart<'_>]) -> Self {
        let hash_of_part = |part: &CitedPart<'_>| {
            let sheets: Vec<_> =
                part.sheets.iter().map(|sheet| sheet.part().map(column_hashes)).collect();
            let period = part.period.map(|days| (days.first, days.last));
            short_hash(&(part.edition, schema_hashes(part.instructions), sheets, period))
        };
        let mut hashes_and_names: Vec<_> =
            parts.iter().map(|part| (hash_of_part(part), part.name)).collect();
        hashes_and_names.sort_unstable();
        let hashes: Vec<_> =
            hashes_and_names.iter().map(|(hash_of_part, _)| hash_of_part).collect();

        Self {
            editions: EditionSum::of_parts(parts.iter().map(|part| part.edition)),
            contents: short_hash(&hashes),
            contents_and_names: short_hash(&hashes_and_names),
        }
    }

    /// Returns the citation of the state, whose last edition was published `at` that time.
    pub(crate) fn cite(self, at: Timestamp, uses_file_names: bool) -> Citation {
        let contents = if uses_file_names { self.contents_and_names } else { self.contents };
        Citation { at: at.min(TIME_MAX), editions: self.editions, contents, uses_file_names }
    }

    /// Returns whether a citation names this state.
    pub(crate) fn matches(self, citation: &Citation) -> bool {
        self.cite(citation.at, citation.uses_file_names) == *citation
    }
}

/// Returns the parts of a file's signed schemas that decide the names and values of its cells.
fn schema_hashes(instructions: &Instructions) -> Vec<u128> {
    let hash_column = |column: &ColumnSchema| {
        let ColumnSchema { name, header, kind, unit, missing_values, meaning, .. } = column;
        let notation = (column.decimal_comma, column.month_first, missing_values);
        let units = (unit, &meaning.units, &meaning.crs, &meaning.convention);
        short_hash(&(name, header, kind, notation, units))
    };
    let hash_table = |table: &TableSchema| {
        let columns: Vec<_> = table.columns.iter().map(hash_column).collect();
        short_hash(&(&table.source, &table.dialect, columns))
    };
    match instructions {
        Instructions::Signed(tables) => tables.iter().map(hash_table).collect(),
        _ => Vec::new(),
    }
}

/// Returns the names and types that a part's columns have in the table.
fn column_hashes(alignment: &Alignment) -> Vec<u128> {
    let column = |term: &Term| {
        short_hash(&(&term.name, term.kind, &term.unit, term.decimal_comma, term.month_first))
    };
    let mut columns: Vec<_> = alignment.definition().columns.iter().map(column).collect();
    columns.sort_unstable();
    columns
}

fn short_hash(value: &impl Serialize) -> u128 {
    let json = serde_json::to_vec(value).expect("it has only texts, numbers and lists");
    u128::from_be_bytes(first_bytes(&blake3::derive_key("dela 1 cited contents", &json)))
}

fn first_bytes<const COUNT: usize>(hash: &[u8; 32]) -> [u8; COUNT] {
    core::array::from_fn(|index| hash[index])
}

/// Writes the time in the basic format of ISO 8601, so that a URL needs no escapes.
impl fmt::Display for Citation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let time = self.at.to_string().replace(['-', ':'], "");
        let suffix = if self.uses_file_names { NAMES_SUFFIX } else { "" };
        write!(f, "{time}-{:016x}{:032x}{suffix}", self.editions.0, self.contents)
    }
}

impl FromStr for Citation {
    type Err = InvalidCitation;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        Self::parse(text).ok_or(InvalidCitation)
    }
}

impl Citation {
    fn parse(text: &str) -> Option<Self> {
        // A citation is a time without separators, a hyphen and 48 hexadecimal digits. The first 16
        // digits identify the editions, and the rest the contents.
        let without_suffix = text.strip_suffix(NAMES_SUFFIX);
        let (time, hash) = without_suffix.unwrap_or(text).split_once('-')?;
        if hash.len() != 48 || !hash.bytes().all(|byte| byte.is_ascii_hexdigit()) {
            return None;
        }

        // The time is written as 20250314T093000Z, and gets its separators back.
        let date = format!("{}-{}-{}", time.get(..4)?, time.get(4..6)?, time.get(6..8)?);
        let clock = format!("{}:{}:{}", time.get(8..11)?, time.get(11..13)?, time.get(13..)?);
        Some(Self {
            at: Timestamp::parse_rfc3339(&(date + &clock))?.min(TIME_MAX),
            editions: EditionSum(u64::from_str_radix(&hash[..16], 16).ok()?),
            contents: u128::from_str_radix(&hash[16..], 16).ok()?,
            uses_file_names: without_suffix.is_some(),
        })
    }
}

#[cfg(test)]
mod tests {
    use dela_tables::specification::multi_file::{Layout, SignedTable};

    use super::*;

    const SCHEMA: &str = r#"{"dialect": {"delimiter": ";"},
        "columns": [{"name": "belopp", "kind": "number", "unit": "kr", "decimal_comma": true}]}"#;

    /// Cites a file on its own, and as the only part of a table.
    fn cite_as_file_and_as_part(schema: &str) -> [String; 2] {
        let schema: TableSchema = serde_json::from_str(schema).unwrap();
        let layout = Layout::of(&[vec![SignedTable::new(schema.clone(), 1)]], &[]);
        let instructions = &Instructions::Signed(vec![schema]);
        let edition = FileId::from_bytes([7; 32]);
        let part = CitedPart {
            name: "a.csv",
            edition,
            instructions,
            sheets: &layout.files[0],
            period: None,
        };

        let at = Timestamp::from_millis(1_714_557_600_250);
        [StateHash::of_file(edition, instructions), StateHash::of_parts(&[part])]
            .map(|hash| hash.cite(at, false).to_string())
    }

    #[test]
    fn the_text_and_the_hash_are_fixed() {
        assert_eq!(
            cite_as_file_and_as_part(SCHEMA),
            [
                "20240501T100000.25Z-5ed16b621f8900717a36682a19f609e97fc33f0345549945",
                "20240501T100000.25Z-0c1873d140fb007581c864ae874ae30a1393623f0f8bc7e4"
            ]
        );
    }

    #[test]
    fn a_description_of_a_column_does_not_change_the_hash() {
        let described = SCHEMA.replace(r#""unit""#, r#""description": "Utan moms", "unit""#);
        assert_eq!(cite_as_file_and_as_part(&described), cite_as_file_and_as_part(SCHEMA));
    }

    #[test]
    fn a_schema_that_reads_cells_differently_changes_the_hash() {
        let [as_file, as_part] = cite_as_file_and_as_part(SCHEMA);

        for (field, old, new) in [
            ("kind", "number", "code"),
            ("unit", "kr", "tkr"),
            ("decimal_comma", "true", "false"),
            ("delimiter", ";", ","),
        ] {
            let [new_as_file, new_as_part] = cite_as_file_and_as_part(&SCHEMA.replace(old, new));
            assert_ne!(new_as_file, as_file, "{field}");
            assert_ne!(new_as_part, as_part, "{field}");
        }
    }

    #[test]
    fn a_citation_is_read_as_it_was_written() {
        let hash = StateHash::of_file(FileId::from_bytes([7; 32]), &Instructions::INFER);
        for (millis, uses_file_names) in [(0, false), (1_714_557_600_001, true), (u64::MAX, false)]
        {
            let citation = hash.cite(Timestamp::from_millis(millis), uses_file_names);
            assert_eq!(citation.to_string().parse(), Ok(citation));
        }
    }

    #[test]
    fn a_damaged_citation_is_rejected() {
        let [valid, _] = cite_as_file_and_as_part(SCHEMA);
        for invalid in ["", "-", &valid[1..], &valid[..valid.len() - 1], &valid.replace('T', "å")]
        {
            assert_eq!(invalid.parse::<Citation>(), Err(InvalidCitation), "{invalid}");
        }
    }
}
