//! A table in its stored form, which is queried without being loaded.
//!
//! [`format`](mod@format) defines the bytes, and [`scan`] reads the cells of a column in blocks.
//!
//! Invariants:
//! - The memory of a query is a few bits for each row, and otherwise independent of the table's
//!   size. Only the [`ranking`] of an unsorted column takes more.
//! - If the storage fails, the query fails; it never returns a part as the whole.
//! - Checksums are left to the [`Storage`]. The node's verifies every block as it is read.

pub(crate) mod bits;
mod contents;
pub(crate) mod copies;
pub(crate) mod day_index;
mod error;
pub(crate) mod field;
pub(crate) mod format;
mod quantity;
pub(crate) mod ranking;
pub(crate) mod scan;
pub(crate) mod spool;

use core::fmt::Debug;
use core::ops::Range;
use std::io;
use std::sync::Arc;

pub use error::{QueryError, Unanswerable};
use scan::Scan;

use crate::limits::LOADED_BYTES_MAX;
use crate::model::column::{Column, Values};
use crate::model::table::Table;
use crate::schema::TableSchema;
use crate::store::field::Field;
use crate::store::format::Layout;
use crate::text::sentence::{Refusal, say};

/// Bytes that can be read at any position, such as a file.
pub trait Storage: Debug + Send + Sync {
    /// Fills `buffer` with the bytes from `offset` on. It is an error if there are too few.
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()>;

    /// Tells that a reader has passed the bytes before `end`, so that they need not stay cached.
    #[doc(hidden)]
    fn release_before(&self, _end: u64) {}

    /// Returns the storage itself, if its owner needs to recognise it.
    #[doc(hidden)]
    fn as_any(&self) -> Option<&dyn core::any::Any> {
        None
    }
}

impl Storage for &[u8] {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        let rest = usize::try_from(offset).ok().and_then(|offset| self.get(offset..));
        io::Read::read_exact(&mut rest.unwrap_or_default(), buffer)
    }
}

impl Storage for Vec<u8> {
    fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
        self.as_slice().read_at(offset, buffer)
    }
}

/// A handle on a table that [`Table::encode`] wrote. Cloning shares it.
///
/// ```
/// use dela_tables::{Hint, TableFile, read};
///
/// let tables = read(b"Supplier;Amount\nAB Prov;0,10\nAB Test;5\nAB Prov;0,20\n", Hint::default())?;
/// let file = TableFile::of(&tables[0]);
/// let mut sums = file.run(&file.request([("Supplier__groupby", ""), ("Amount__sum", "")])?)?;
/// assert_eq!((sums.total(), sums.matching_rows()), (2, 3));
/// let batch = sums.next_batch()?.unwrap();
/// assert_eq!(batch.table().row(0).collect::<Vec<_>>(), ["AB Prov", "0,30"]);
/// # Ok::<(), Box<dyn std::error::Error>>(())
/// ```
#[derive(Debug, Clone)]
pub struct TableFile {
    layout: Arc<Layout>,
    storage: Arc<dyn Storage>,
    range: Range<u64>,
    /// Where the storage lists the equal rows, or `0..0` if they are not known.
    copies: Range<u64>,
}

impl TableFile {
    /// Opens the table that takes this range of the storage. Only its head is read.
    pub fn open(storage: Arc<dyn Storage>, range: Range<u64>) -> io::Result<Self> {
        let layout = Arc::new(Layout::read(&*storage, range.clone())?);
        Ok(Self { copies: layout.copies.clone(), layout, storage, range })
    }

    /// Returns the arguments that it was opened with.
    #[doc(hidden)]
    pub fn place(&self) -> (&dyn Storage, Range<u64>) {
        (&*self.storage, self.range.clone())
    }

    /// Sets the place of the list of equal rows, which follows a combined table in its storage.
    #[doc(hidden)]
    #[must_use]
    pub fn with_copies(self, copies: Range<u64>) -> Self {
        Self { copies, ..self }
    }

    /// Returns the argument of [`Self::with_copies`].
    #[doc(hidden)]
    pub fn copies_place(&self) -> Range<u64> {
        self.copies.clone()
    }

    /// Stores a table in memory.
    ///
    /// # Panics
    ///
    /// If the descriptions of its columns exceed [`STORED_HEAD_BYTES_MAX`].
    ///
    /// [`STORED_HEAD_BYTES_MAX`]: crate::limits::STORED_HEAD_BYTES_MAX
    pub fn of(table: &Table) -> Self {
        let bytes = table.encode();
        let range = 0..bytes.len() as u64;
        Self::open(Arc::new(bytes), range).expect("the head of the table is within the limit")
    }

    /// Returns the table without its rows: its title, status, warnings and column headings.
    pub fn outline(&self) -> &Table {
        &self.layout.outline
    }

    /// Returns how the table was read, as [`Table::schema`] does.
    pub fn schema(&self) -> &TableSchema {
        &self.layout.schema
    }

    /// Returns its number of rows.
    pub fn rows(&self) -> usize {
        self.layout.rows
    }

    /// Returns its columns, in the order of the file.
    pub fn fields(&self) -> &[Field] {
        &self.layout.fields
    }

    /// Finds a column as [`Table::column`] does.
    pub fn field(&self, name: &str) -> Option<&Field> {
        self.fields().get(self.outline().column_index(name)?)
    }

    /// Returns roughly how much memory the handle takes.
    pub fn handle_bytes(&self) -> usize {
        3 * self.layout.head_bytes + self.layout.ranking_cache.bytes()
    }

    /// Returns roughly how much memory [`TableFile::load`] takes.
    pub fn loaded_bytes(&self) -> u64 {
        let columns = self.layout.extents.iter().map(|extent| {
            u64::from(extent.text_bytes)
                + 4 * (u64::from(extent.values) + u64::from(extent.coded_rows))
        });
        columns.sum()
    }

    /// Returns whether the table can be [loaded](TableFile::load).
    pub fn fits_in_memory(&self) -> bool {
        // A difference takes memory for each row, however few its cells are.
        self.loaded_bytes() + 16 * self.rows() as u64 <= LOADED_BYTES_MAX
    }

    /// Reads the whole table, as a difference needs it.
    pub fn load(&self) -> Result<Table, QueryError> {
        if !self.fits_in_memory() {
            return Err(QueryError::Refused(Refusal::with_hint(
                say(
                    "Tabellen är för stor för att jämföras i sin helhet.",
                    "the table is too large to be compared as a whole",
                ),
                say(
                    "Gruppera raderna, eller hämta tabellen som Parquet.",
                    "group the rows, or download the table as Parquet",
                ),
            )));
        }
        Ok(self.layout.load(&*self.storage)?)
    }

    /// Returns the first distinct cells of a column, in its order. Fewer than `max` are returned
    /// if they take more than a megabyte.
    pub fn values(&self, name: &str, max: usize) -> Result<Vec<String>, QueryError> {
        let scan = self.scan();
        let cells = scan.named(name)?;

        let mut values = Vec::new();
        let mut bytes = 0;
        cells.each_first(max, |text| {
            bytes += text.len();
            if bytes <= 1 << 20 {
                values.push(text.to_owned());
            }
        });
        scan.finish(Ok(values))
    }

    /// In a combined table, returns the row after the last of each file.
    pub(crate) fn part_ends(&self) -> &[u32] {
        &self.layout.part_ends
    }

    /// Returns the rows of each file that has any. A table that is not combined has one file.
    #[doc(hidden)]
    pub fn part_ranges(&self) -> Vec<Range<u32>> {
        let whole = [u32::try_from(self.rows()).unwrap_or(u32::MAX)];
        let ends = if self.part_ends().is_empty() { &whole } else { self.part_ends() };
        [&0].into_iter().chain(ends).zip(ends).map(|(start, end)| *start..*end).collect()
    }

    /// Returns what it was opened with, and the place of each column's arrays.
    pub(crate) fn without_head(&self) -> (Arc<dyn Storage>, Range<u64>, Vec<format::Extent>) {
        (Arc::clone(&self.storage), self.range.clone(), self.layout.extents.clone())
    }

    pub(crate) fn scan(&self) -> Scan<'_> {
        Scan::stored(&self.layout, &*self.storage)
    }
}

impl Layout {
    pub(crate) fn load(&self, storage: &dyn Storage) -> io::Result<Table> {
        let scan = Scan::stored(self, storage);
        let columns = scan.columns().zip(&self.extents).map(|(cells, extent)| {
            let mut values = Values::default();
            let mut codes = Vec::new();
            values.text.reserve_exact(extent.text_bytes as usize);
            values.ends.reserve_exact(extent.values as usize);
            cells.each(0..cells.len(), |_, text| {
                values.add(text);
            });
            cells.codes(0..extent.coded_rows as usize, &mut codes);
            let counts = (cells.column.ranked, cells.column.odd);
            Column { rest: extent.rest, ..cells.column.with_cells(values, codes, counts) }
        });
        let table = self.outline.with_columns(columns.collect(), self.rows);
        scan.into_fault().map_or(Ok(table), Err)
    }
}

impl Table {
    /// Returns a table with the same title, status and warnings, and other columns.
    pub(crate) fn with_columns(&self, columns: Vec<Column>, rows: usize) -> Self {
        Self {
            title: self.title.clone(),
            source: self.source.clone(),
            status: self.status,
            dialect: self.dialect.clone(),
            columns,
            rows,
            is_cut: self.is_cut,
            primary_key: self.primary_key.clone(),
            chart: self.chart.clone(),
            chart_title: self.chart_title.clone(),
            notes: self.notes.clone(),
            warnings: self.warnings.clone(),
            hidden: self.hidden.clone(),
            head: self.head.clone(),
            ..Self::empty()
        }
    }
}
