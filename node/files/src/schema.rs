//! The signed schema of an edition's tables, and the instructions for reading a file.

use dela_protocol::edition::TableOutline;
use dela_protocol::id::FileId;
use dela_protocol::time::Timestamp;
use dela_tables::diff::Counts;
use dela_tables::limits::{NOTES_MAX, TABLES_MAX};
use dela_tables::schema::{Convention, Status, TableSchema};
use dela_tables::{Chart, Refusal, Sentence, Warning, WarningCode};
use serde::{Deserialize, Serialize};

/// The version of the table reader. Stored tables of another version are read again, so raise it
/// whenever the reader gives another result for the same file and instructions.
const READER_VERSION: u32 = 10;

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
    /// For a redacted file: when its rules were last changed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub rules_changed_at: Option<Timestamp>,
    /// In the signed form only: the tables that are confirmed, but not as release 0.2.0 reads them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    confirmed_with_conventions: Vec<usize>,
    /// In the signed form only: the confirmed tables with a range, which release 0.3.0 ignores.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    confirmed_with_range: Vec<usize>,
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
    /// Returns the JSON that is signed. Release 0.2.0 ignores conventions, and 0.3.0 ignores ranges,
    /// so they get other cells. For such a table they are told that nothing is confirmed, and why.
    pub fn encode(&self) -> String {
        let mut signed = self.clone();
        // Older releases ignore ranges and conventions, and would get other cells. They see such a
        // table as unconfirmed, with a warning, and `decode` restores it.
        for (index, table) in signed.tables.iter_mut().enumerate() {
            if table.dialect.range.is_some() {
                table.warnings.insert(0, range_ignored());
                if table.status == Status::Confirmed {
                    table.status = Status::Inferred;
                    signed.confirmed_with_range.push(index);
                }
            }
            if table.columns.iter().any(|column| column.meaning.convention.is_some()) {
                table.warnings.insert(0, outdated_reader());
                if table.status == Status::Confirmed {
                    table.status = Status::Inferred;
                    signed.confirmed_with_conventions.push(index);
                }
            }
        }
        serde_json::to_string(&signed).expect("a schema has only texts, numbers and lists")
    }

    /// Parses a signed schema from any agency, and truncates it to the limits of the reader's own
    /// output.
    pub fn decode(json: &str) -> Option<Self> {
        let mut schema: Self = serde_json::from_str(json).ok()?;
        schema.tables.truncate(TABLES_MAX);

        let mut confirmed_indexes = core::mem::take(&mut schema.confirmed_with_conventions);
        confirmed_indexes.append(&mut schema.confirmed_with_range);
        for (index, table) in schema.tables.iter_mut().enumerate() {
            undo_changes_for_older_releases(table, confirmed_indexes.contains(&index));
            table.warnings.truncate(NOTES_MAX);
        }

        schema.chart = schema.chart.filter(Chart::is_sound);
        Some(schema)
    }

    /// Returns the schemas that the publisher has confirmed, which carry over to a new edition.
    pub fn confirmed(self) -> Vec<TableSchema> {
        self.tables.into_iter().filter(|table| table.status == Status::Confirmed).collect()
    }
}

/// Undoes the status and the warnings that [`EditionSchema::encode`] sets for older releases.
fn undo_changes_for_older_releases(table: &mut TableSchema, was_confirmed: bool) {
    // With a convention from a newer release, this reader is itself outdated.
    let has_unknown_convention =
        table.columns.iter().any(|column| column.meaning.convention == Some(Convention::Unknown));
    if !has_unknown_convention {
        table.warnings.retain(|warning| !warning.is(WarningCode::OutdatedReader));
        if was_confirmed {
            table.status = Status::Confirmed;
        }
    }

    let is_range_warning = |warning: &Warning| warning.is(WarningCode::AnotherTable);
    if table.dialect.range.is_some()
        && let Some(index) = table.warnings.iter().position(is_range_warning)
    {
        table.warnings.remove(index);
    }
}

/// Release 0.3.0 removes `outdated-reader`. With this code it also draws no chart unasked, and
/// passes the warning on to combined tables.
fn range_ignored() -> Warning {
    Warning::from_code(WarningCode::AnotherTable, outdated_reader().message)
}

fn outdated_reader() -> Warning {
    let message = Sentence {
        swedish: "Den här webbplatsen är för gammal för att läsa alla celler som utgivaren. Se \
                  tabellen hos utgivaren."
            .to_owned(),
        english: "This node is too old to read all cells as the publisher does. See the table on \
                  the publisher's site."
            .to_owned(),
    };
    Warning::from_code(WarningCode::OutdatedReader, message)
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

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns a schema as it is signed, and asserts that this release reads it back unchanged.
    fn signed_form(json: &str) -> String {
        let schema = EditionSchema::decode(json).unwrap();
        let signed = schema.encode();
        assert_eq!(EditionSchema::decode(&signed), Some(schema));
        signed
    }

    #[test]
    fn a_reader_that_ignores_a_range_sees_no_confirmation() {
        let signed =
            signed_form(r#"{"tables": [{"status": "confirmed", "dialect": {"range": "A1:B4"}}]}"#);

        // Release 0.3.0 decodes in the same way, without the fields about ranges.
        let read_by_old_release =
            EditionSchema::decode(&signed.replace("range", "unknown")).unwrap();

        assert_eq!(read_by_old_release.tables[0].status, Status::Inferred);
        assert_eq!(read_by_old_release.tables[0].warnings, [range_ignored()]);
    }

    #[test]
    fn a_reader_that_ignores_a_convention_sees_no_confirmation() {
        let signed = signed_form(
            r#"{"tables": [
                {"status": "confirmed", "columns": [{"convention": "fill-down"}]},
                {"status": "confirmed"}
            ]}"#,
        );

        // Release 0.2.0 only parses the JSON.
        let read_by_old_release: EditionSchema = serde_json::from_str(&signed).unwrap();
        let with_future_convention =
            EditionSchema::decode(&signed.replace("fill-down", "later")).unwrap();

        for schema in [read_by_old_release, with_future_convention] {
            let with_convention = &schema.tables[0];
            assert_eq!(with_convention.status, Status::Inferred);
            assert_eq!(with_convention.warnings[0].code, "outdated-reader");

            let without_convention = &schema.tables[1];
            assert_eq!(without_convention.status, Status::Confirmed);
            assert!(without_convention.warnings.is_empty());
        }
    }
}
