//! Reads how many rows a file has for each day.

use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use dela_files::StoredTable;
use dela_protocol::edition::{Edition, TableOutline};
use dela_protocol::id::{EntityId, FileId};
use dela_tables::TableFile;
use dela_tables::basis::DayRange;
use parking_lot::Mutex;

use crate::publish::review::Review;
use crate::publish::{PublishError, ReadFile};
use crate::query::similar_files::like_sheets;

/// The most columns of dates that are read from a table. Ledgers have up to three.
const COLUMNS_MAX: usize = 6;

/// The most days that are cached, which take 24 bytes each. It is enough for 10,000 monthly files.
const CACHED_DAYS_MAX: usize = 400_000;

/// The days or longer periods in one column, in order, each with its number of rows.
pub(crate) type DatedRows = Vec<(DayRange, u64)>;

/// The dates of a file's main table, and of the sheets that are like it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct RowDates {
    pub(crate) rows: u64,
    /// The columns in which most rows have a date.
    pub(crate) columns: Vec<DatedRows>,
}

impl RowDates {
    /// Returns `None` if a table cannot be opened.
    fn read(
        outlines: &[TableOutline],
        open: impl Fn(usize) -> io::Result<Option<TableFile>>,
    ) -> io::Result<Option<Self>> {
        let mut rows = 0;
        let mut columns = BTreeMap::<String, BTreeMap<DayRange, u64>>::new();
        for index in core::iter::once(0).chain(like_sheets(outlines)) {
            let Some(table) = open(index)? else { return Ok(None) };
            rows += table.rows() as u64;
            for field in table.fields().iter().filter(|field| field.is_time()).take(COLUMNS_MAX) {
                let column = columns.entry(field.key().to_owned()).or_default();
                for (days, count) in table.dated_rows(field.key()).map_err(io::Error::other)? {
                    *column.entry(days).or_default() += count;
                }
            }
        }

        // A column counts only if most rows have a date in it.
        let date_columns =
            columns.into_values().filter(|days| days.values().sum::<u64>() * 2 > rows);
        Ok(Some(Self { rows, columns: date_columns.map(Vec::from_iter).collect() }))
    }

    fn days(&self) -> usize {
        self.columns.iter().map(Vec::len).sum::<usize>() + 1
    }
}

/// The dates of the editions that were read last, and the number of their days.
#[derive(Debug, Clone, Default)]
pub(crate) struct DatesCache(Arc<Mutex<(CachedDates, usize)>>);

type CachedDates = BTreeMap<FileId, Arc<RowDates>>;

impl DatesCache {
    fn get(&self, edition: &FileId) -> Option<Arc<RowDates>> {
        self.0.lock().0.get(edition).cloned()
    }

    fn insert(&self, edition: FileId, dates: Arc<RowDates>) {
        let (cached, days) = &mut *self.0.lock();
        *days += dates.days();
        if *days > CACHED_DAYS_MAX {
            *cached = BTreeMap::new();
            *days = dates.days();
        }
        cached.insert(edition, dates);
    }

    /// Forgets an edition, because another schema may read its dates differently.
    pub(crate) fn forget(&self, edition: &FileId) {
        self.0.lock().0.remove(edition);
    }
}

impl ReadFile {
    /// Reads the dates of its rows.
    pub(crate) fn row_dates(&self) -> io::Result<Arc<RowDates>> {
        let dates = RowDates::read(&self.edition.tables, |index| self.table_file(index))?;
        Ok(Arc::new(dates.unwrap_or_default()))
    }
}

impl Review {
    /// Reads the dates of a stored edition. It has none while its tables are missing or damaged. The
    /// check of the agency's files reports and repairs those.
    pub(super) fn row_dates(
        &self,
        dataset: EntityId,
        name: &str,
        edition: &Edition,
    ) -> Result<Arc<RowDates>, PublishError> {
        if let Some(known) = self.dates.get(&edition.file) {
            return Ok(known);
        }
        self.restore_tables(dataset, name, edition)?;

        let Ok(contents) = self.files.contents(&edition.file) else { return Ok(Arc::default()) };
        let open = |index| match self.files.peek_table(&edition.file, &contents.key, index)? {
            StoredTable::Found(table) => Ok(Some(table)),
            StoredTable::Absent(_) | StoredTable::Outdated => Ok(None),
        };
        let Ok(Some(dates)) = RowDates::read(&contents.tables, open) else {
            return Ok(Arc::default());
        };

        let dates = Arc::new(dates);
        self.dates.insert(edition.file, Arc::clone(&dates));
        Ok(dates)
    }
}
