//! Opens an untrusted SQLite database in memory, and scans its stored tables.
//!
//! Invariants:
//! - No SQL from the file is run. Views, triggers, virtual tables and virtual generated columns are
//!   left out, because they could take any time and give other values each time.
//! - All scans of a file share a budget that is proportional to its length.
//! - SQLite needs no files, so it works under the seccomp filter of the reader's process. It tries
//!   to open `/dev/urandom` once, and uses the time and process ID as its seed if that is refused.

use core::cell::Cell;
use std::collections::BTreeMap;
use std::io::Read as _;

use rusqlite::config::DbConfig;
use rusqlite::limits::Limit;
use rusqlite::types::ValueRef;
use rusqlite::{Connection, ErrorCode, MAIN_DB};

use crate::limits::{
    SQLITE_OBJECTS_MAX, SQLITE_STATEMENT_BYTES_MAX, SQLITE_WORK_PER_BYTE_MAX, VALUE_BYTES_MAX,
};

/// The first bytes of a database.
pub(crate) const SIGNATURE: &[u8] = b"SQLite format 3\0";

/// The length of the header at the start of the first page.
pub(crate) const HEADER_BYTES: usize = 100;

/// The offset of the two header bytes that are 2 in write-ahead log (WAL) mode, and otherwise 1.
const JOURNAL_MODE: usize = 18;

/// How many instructions SQLite runs between calls of the progress handler.
const PROGRESS_STEPS: u16 = 1_000;

/// Why a database or one of its tables is not read.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Failure {
    Damaged,
    TooLarge,
}

impl From<rusqlite::Error> for Failure {
    fn from(error: rusqlite::Error) -> Self {
        match error.sqlite_error_code() {
            Some(ErrorCode::OperationInterrupted | ErrorCode::OutOfMemory | ErrorCode::TooBig) => {
                Self::TooLarge
            }
            _ => Self::Damaged,
        }
    }
}

/// A column as its table declares it.
pub(crate) struct Declaration {
    pub(crate) name: String,
    /// The type in upper case, without a length: `TEXT` for `text(20)`.
    pub(crate) type_name: String,
    /// False for a virtual generated column.
    pub(crate) is_stored: bool,
}

/// A read-only copy of a database.
pub(crate) struct Database {
    connection: Connection,
    /// The name of each table and view and whether its rows are stored, by its name in lower case.
    objects: BTreeMap<String, (String, bool)>,
    /// How many more cells and bytes may be scanned.
    work_left: Cell<usize>,
}

impl Database {
    pub(crate) fn open(bytes: &[u8]) -> Result<Self, Failure> {
        let (header, rest) = bytes.split_first_chunk::<HEADER_BYTES>().ok_or(Failure::Damaged)?;
        // SQLite would fill the rest of a partial page with zeros.
        if !bytes.len().is_multiple_of(page_bytes(bytes).ok_or(Failure::Damaged)?) {
            return Err(Failure::Damaged);
        }
        let mut header = *header;
        if uses_wal(bytes) {
            // SQLite cannot open a database in memory in this mode. The pages are the same.
            header[JOURNAL_MODE..JOURNAL_MODE + 2].fill(1);
        }
        let work = bytes.len().saturating_mul(SQLITE_WORK_PER_BYTE_MAX);
        let work = work.min(VALUE_BYTES_MAX);
        let mut connection = Connection::open_in_memory()?;
        connection.deserialize_read_exact(MAIN_DB, header.chain(rest), bytes.len(), true)?;
        restrict(&mut connection, bytes.len(), work)?;
        let objects = list_objects(&connection)?;
        Ok(Self { connection, objects, work_left: Cell::new(work) })
    }

    /// Returns the names of the tables whose rows are stored in the file.
    pub(crate) fn stored_tables(&self) -> impl Iterator<Item = &str> {
        self.objects.values().filter(|(_, is_stored)| *is_stored).map(|(name, _)| name.as_str())
    }

    /// Returns whether the rows of a table or view are stored, or `None` if it does not exist.
    pub(crate) fn is_stored(&self, table: &str) -> Option<bool> {
        self.objects.get(&table.to_ascii_lowercase()).map(|(_, is_stored)| *is_stored)
    }

    /// Returns the columns of a stored table.
    pub(crate) fn columns(&self, table: &str) -> Result<Vec<Declaration>, Failure> {
        if self.is_stored(table) != Some(true) {
            return Err(Failure::Damaged);
        }
        let pragma = format!("PRAGMA table_xinfo({})", quote(table));
        let mut statement = self.connection.prepare(&pragma)?;
        let columns = statement.query_map([], |row| {
            let declared = lossy(row.get_ref("type")?).to_ascii_uppercase();
            let type_name = declared.split('(').next().unwrap_or_default().trim().to_owned();
            // An ordinary column has 0, and a stored generated column has 3.
            let is_stored = matches!(row.get("hidden")?, 0_i64 | 3);
            Ok(Declaration { name: lossy(row.get_ref("name")?), type_name, is_stored })
        })?;
        Ok(columns.collect::<Result<_, _>>()?)
    }

    /// Passes each row of a table to `visit`, in stored order, until it returns false. `columns`
    /// come from [`Database::columns`]; those that are not stored are null.
    pub(crate) fn scan(
        &self,
        table: &str,
        columns: &[Declaration],
        mut visit: impl FnMut(&[ValueRef<'_>]) -> bool,
    ) -> Result<(), Failure> {
        let select_term = |column: &Declaration| {
            if column.is_stored { quote(&column.name) } else { "NULL".to_owned() }
        };
        let select_list = columns.iter().map(select_term).collect::<Vec<_>>().join(",");
        let query = format!("SELECT {select_list} FROM {} NOT INDEXED", quote(table));
        self.spend(query.len())?;

        let mut statement = self.connection.prepare(&query)?;
        let mut rows = statement.query([])?;
        while let Some(row) = rows.next()? {
            let values = (0..columns.len()).map(|index| row.get_ref(index));
            let values = values.collect::<Result<Vec<_>, _>>()?;
            self.spend(
                values.iter().map(|value| 1 + value.as_bytes().map_or(0, <[u8]>::len)).sum(),
            )?;
            if !visit(&values) {
                break;
            }
        }
        Ok(())
    }

    /// Returns some columns of a small table as text. A missing table has no rows, and a missing
    /// column is empty.
    pub(crate) fn texts<const N: usize>(
        &self,
        table: &str,
        names: [&str; N],
    ) -> Result<Vec<[String; N]>, Failure> {
        let mut rows = Vec::new();
        if self.is_stored(table) == Some(true) {
            let columns = self.columns(table)?;
            let indexes = names.map(|name| {
                columns.iter().position(|column| column.name.eq_ignore_ascii_case(name))
            });
            self.scan(table, &columns, |values| {
                let text = |index: Option<usize>| Some(lossy(*values.get(index?)?));
                rows.push(indexes.map(|index| text(index).unwrap_or_default()));
                rows.len() <= SQLITE_OBJECTS_MAX
            })?;
        }
        if rows.len() > SQLITE_OBJECTS_MAX { Err(Failure::TooLarge) } else { Ok(rows) }
    }

    fn spend(&self, work: usize) -> Result<(), Failure> {
        let left = self.work_left.get().checked_sub(work);
        self.work_left.set(left.unwrap_or(0));
        left.map(drop).ok_or(Failure::TooLarge)
    }
}

/// Returns whether recent changes may be in a separate `-wal` file.
pub(super) fn uses_wal(bytes: &[u8]) -> bool {
    bytes.get(JOURNAL_MODE..JOURNAL_MODE + 2).is_some_and(|mode| mode.contains(&2))
}

/// Returns the page size in the header, if it is valid.
pub(crate) fn page_bytes(bytes: &[u8]) -> Option<usize> {
    match u16::from_be_bytes(*bytes.get(16..)?.first_chunk()?) {
        1 => Some(1 << 16),
        size => (size >= 512 && size.is_power_of_two()).then_some(size.into()),
    }
}

/// Applies the settings for untrusted databases. This must precede the first statement, which
/// parses the file's schema.
fn restrict(connection: &mut Connection, file_bytes: usize, work: usize) -> rusqlite::Result<()> {
    for (setting, is_on) in [
        (DbConfig::SQLITE_DBCONFIG_DEFENSIVE, true),
        (DbConfig::SQLITE_DBCONFIG_TRUSTED_SCHEMA, false),
        (DbConfig::SQLITE_DBCONFIG_ENABLE_TRIGGER, false),
        (DbConfig::SQLITE_DBCONFIG_ENABLE_VIEW, false),
        // Otherwise the name of a column that is not found would be taken for its value.
        (DbConfig::SQLITE_DBCONFIG_DQS_DML, false),
    ] {
        connection.set_db_config(setting, is_on)?;
    }

    for (limit, maximum) in [
        // Text in UTF-16 can grow by half.
        (Limit::SQLITE_LIMIT_LENGTH, file_bytes.saturating_mul(2)),
        (Limit::SQLITE_LIMIT_SQL_LENGTH, SQLITE_STATEMENT_BYTES_MAX),
        (Limit::SQLITE_LIMIT_SCHEMA, SQLITE_OBJECTS_MAX),
        (Limit::SQLITE_LIMIT_ATTACHED, 0),
        (Limit::SQLITE_LIMIT_WORKER_THREADS, 0),
    ] {
        connection.set_limit(limit, i32::try_from(maximum).unwrap_or(i32::MAX))?;
    }

    // A cell takes up to four instructions, so a scan uses up its own budget first.
    let mut calls_left = work.saturating_mul(4) / usize::from(PROGRESS_STEPS);
    let is_used_up = move || {
        calls_left = calls_left.saturating_sub(1);
        calls_left == 0
    };
    connection.progress_handler(PROGRESS_STEPS.into(), Some(is_used_up))?;
    connection.execute_batch("PRAGMA cell_size_check = ON; PRAGMA temp_store = MEMORY")
}

fn list_objects(connection: &Connection) -> Result<BTreeMap<String, (String, bool)>, Failure> {
    // SQLite has checked each name against its statement, and stores these first words as here.
    let mut statement = connection.prepare(
        "SELECT name, substr(sql, 1, 13) LIKE 'CREATE TABLE ' FROM sqlite_schema \
         WHERE type LIKE 'table' OR type LIKE 'view'",
    )?;
    let mut rows = statement.query([])?;
    let mut objects = BTreeMap::new();
    while let Some(row) = rows.next()? {
        let name = lossy(row.get_ref(0)?);
        let object = (name.clone(), row.get_ref(1)? == ValueRef::Integer(1));
        if name.contains('\0') || objects.insert(name.to_ascii_lowercase(), object).is_some() {
            return Err(Failure::Damaged);
        }
    }
    Ok(objects)
}

fn quote(name: &str) -> String {
    format!("\"{}\"", name.replace('"', "\"\""))
}

fn lossy(value: ValueRef<'_>) -> String {
    match value {
        ValueRef::Null => String::new(),
        ValueRef::Integer(number) => number.to_string(),
        ValueRef::Real(number) => number.to_string(),
        ValueRef::Text(bytes) | ValueRef::Blob(bytes) => String::from_utf8_lossy(bytes).into(),
    }
}
