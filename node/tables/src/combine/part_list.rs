//! The parts of a merge, without their heads.
//!
//! The head of a stored ledger takes 30 kB of memory, which is too much for thousands of parts. A
//! merge needs only the place of each column. The few steps that need more read the head again.

use core::ops::Range;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;

use super::{Part, Source};
use crate::limits::{
    COMBINED_CELLS_MAX, COMBINED_LONGEST_BYTES_MAX, COMBINED_PARTS_MAX,
    COMBINED_PUBLISHER_ROWS_MAX, COMBINED_ROWS_MAX,
};
use crate::specification::{Definition, columns};
use crate::store::format::Extent;
use crate::store::scan::Scan;
use crate::store::{Storage, TableFile};
use crate::text::days::DayRange;

/// The parts of a combined table, in the order of its rows.
#[derive(Debug, Default)]
pub struct PartList(pub(super) Vec<ListedPart>);

/// What a merge keeps of a [`Part`].
#[derive(Debug)]
pub(super) struct ListedPart {
    pub(super) source: Source,
    /// The label and the days of its period, if it is a snapshot.
    pub(super) snapshot: Option<(String, DayRange)>,
    pub(super) rows: usize,
    pub(super) is_whole: bool,
    pub(super) extents: Vec<Extent>,
    /// For each column, the row whose number is the sum of the others.
    pub(super) sum_rows: Vec<Option<u32>>,
    storage: Arc<dyn Storage>,
    range: Range<u64>,
}

impl ListedPart {
    pub(super) fn scan(&self) -> Scan<'_> {
        Scan::without_head(self.rows, &*self.storage)
    }

    /// Reads the head again.
    pub(super) fn open(&self) -> io::Result<TableFile> {
        TableFile::open(Arc::clone(&self.storage), self.range.clone())
    }

    /// Returns its size without reading anything. No cell is longer than the text of its column.
    fn size_bound(&self) -> Size {
        let column_text = self.extents.iter().map(|extent| extent.text_bytes).max().unwrap_or(0);
        Size {
            rows: self.rows as u64,
            column_text_bytes: column_text.into(),
            longest_cell_bytes: column_text.into(),
        }
    }

    /// Returns its size with the true length of its longest cell. No value is read.
    fn measured_size(&self) -> Size {
        // A part that cannot be read fails the merge later.
        let Ok(table) = self.open() else { return self.size_bound() };

        let mut longest = 0;
        for cells in table.scan().columns() {
            if cells.text_bytes() > longest as usize {
                longest = longest.max(cells.longest());
            }
        }
        Size { longest_cell_bytes: longest.into(), ..self.size_bound() }
    }
}

/// The amounts that are limited in a combined table.
#[derive(Clone, Copy)]
struct Size {
    rows: u64,
    /// The text of the largest column.
    column_text_bytes: u64,
    longest_cell_bytes: u64,
}

impl Size {
    /// Returns the largest fraction that it takes of any limit, in fixed point.
    fn share_of(self, limits: Self) -> u128 {
        let fraction = |used: u64, limit: u64| (u128::from(used) << 32) / u128::from(limit.max(1));
        fraction(self.rows, limits.rows)
            .max(fraction(self.column_text_bytes, limits.column_text_bytes))
            .max(fraction(self.longest_cell_bytes, limits.longest_cell_bytes))
    }

    fn checked_sub(self, used: Self) -> Option<Self> {
        Some(Self {
            rows: self.rows.checked_sub(used.rows)?,
            column_text_bytes: self.column_text_bytes.checked_sub(used.column_text_bytes)?,
            longest_cell_bytes: self.longest_cell_bytes.checked_sub(used.longest_cell_bytes)?,
        })
    }
}

impl PartList {
    pub(super) fn of(parts: &[Part]) -> Self {
        parts.iter().cloned().collect()
    }

    /// Makes the parts snapshots. `period_of` returns the label and the days of a file's period.
    pub fn date_snapshots(&mut self, period_of: impl Fn(&str) -> Option<(String, DayRange)>) {
        for part in &mut self.0 {
            part.snapshot = period_of(&part.source.file);
        }
    }

    /// Removes the parts that are not [`fitting`](super::fitting). Returns for each whether it stays.
    pub fn retain_fitting(&mut self, definition: &Definition) -> Vec<bool> {
        let fits = self.fitting(definition);
        let mut verdicts = fits.iter();
        self.0.retain(|_| verdicts.next() == Some(&true));
        fits
    }

    pub(super) fn fitting(&self, definition: &Definition) -> Vec<bool> {
        let column_count = (definition.columns.len() + columns::ALL.len()) as u64;
        let limits = Size {
            rows: COMBINED_ROWS_MAX.min(COMBINED_CELLS_MAX / column_count),
            column_text_bytes: u32::MAX.into(),
            longest_cell_bytes: COMBINED_LONGEST_BYTES_MAX,
        };

        // The smallest parts are admitted first, so that one large part cannot displace many.
        let mut fits = vec![false; self.0.len()];
        let mut candidates: Vec<_> = self.0.iter().zip(self.sizes()).zip(&mut fits).collect();
        candidates.sort_by_key(|((_, size), _)| size.share_of(limits));

        let mut room = limits;
        let mut admitted = 0;
        let mut rows_by_publisher = BTreeMap::<_, u64>::new();
        for ((part, size), part_fits) in candidates {
            let publisher = (&part.source.agency_id, &part.source.publisher);
            let publisher_rows = rows_by_publisher.entry(publisher).or_default();
            if admitted < COMBINED_PARTS_MAX
                && *publisher_rows + size.rows <= COMBINED_PUBLISHER_ROWS_MAX
                && let Some(remaining_room) = room.checked_sub(size)
            {
                *part_fits = true;
                room = remaining_room;
                admitted += 1;
                *publisher_rows += size.rows;
            }
        }
        fits
    }

    /// Returns the size of each part. Cells are measured only if their upper bounds do not fit.
    fn sizes(&self) -> Vec<Size> {
        let bounds: Vec<Size> = self.0.iter().map(ListedPart::size_bound).collect();
        let longest_cells: u64 = bounds.iter().map(|size| size.longest_cell_bytes).sum();
        if longest_cells > COMBINED_LONGEST_BYTES_MAX {
            self.0.iter().map(ListedPart::measured_size).collect()
        } else {
            bounds
        }
    }

    /// Returns the parts that have rows.
    pub(super) fn with_rows(&self) -> Vec<&ListedPart> {
        self.0.iter().filter(|part| part.rows > 0).collect()
    }

    pub(super) fn is_cut(&self) -> bool {
        self.0.iter().any(|part| !part.is_whole)
    }
}

impl FromIterator<Part> for PartList {
    fn from_iter<I: IntoIterator<Item = Part>>(parts: I) -> Self {
        let listed = parts.into_iter().map(|Part { table, source }| {
            let (storage, range, extents) = table.without_head();
            ListedPart {
                source,
                snapshot: None,
                rows: table.rows(),
                is_whole: table.outline().is_whole(),
                extents,
                sum_rows: table.fields().iter().map(|field| field.facts.sum_row).collect(),
                storage,
                range,
            }
        });
        Self(listed.collect())
    }
}
