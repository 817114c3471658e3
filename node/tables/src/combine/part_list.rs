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

    /// Returns its rows, the text of its largest column, and the length of its longest cell. Unless
    /// that is `measured`, it is an upper bound that needs no reading.
    fn size(&self, measured: bool) -> [u64; 3] {
        let text = self.extents.iter().map(|extent| extent.text_bytes).max().unwrap_or(0);
        let mut longest = text;
        // No value is read, and a part that cannot be read fails the merge later.
        if measured && let Ok(table) = self.open() {
            longest = 0;
            for cells in table.scan().columns() {
                if cells.text_bytes() > longest as usize {
                    longest = longest.max(cells.longest());
                }
            }
        }
        [self.rows as u64, text.into(), longest.into()]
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
        let parts = &self.0;
        let width = (definition.columns.len() + columns::ALL.len()) as u64;
        let limits = [
            COMBINED_ROWS_MAX.min(COMBINED_CELLS_MAX / width),
            u32::MAX.into(),
            COMBINED_LONGEST_BYTES_MAX,
        ];
        let mut sizes: Vec<[u64; 3]> = parts.iter().map(|part| part.size(false)).collect();
        if sizes.iter().map(|[.., longest]| longest).sum::<u64>() > COMBINED_LONGEST_BYTES_MAX {
            sizes = parts.iter().map(|part| part.size(true)).collect();
        }

        // A part's share is the largest fraction that it takes of any limit, in fixed point.
        let share = |size: &[u64; 3]| {
            size.iter()
                .zip(limits)
                .map(|(size, limit)| (u128::from(*size) << 32) / u128::from(limit.max(1)))
                .max()
        };
        let mut fits = vec![false; parts.len()];
        let mut order: Vec<_> = sizes.iter().zip(fits.iter_mut().zip(parts)).collect();
        order.sort_by_key(|(size, _)| share(size));

        // The smallest parts are admitted first, so that one large part cannot displace many.
        let mut room = limits;
        let mut count = 0;
        let mut publishers = BTreeMap::<_, u64>::new();
        for (size @ [rows, ..], (fits, ListedPart { source, .. })) in order {
            let publisher_rows =
                publishers.entry((&source.agency_id, &source.publisher)).or_default();
            *fits = count < COMBINED_PARTS_MAX
                && *publisher_rows + rows <= COMBINED_PUBLISHER_ROWS_MAX
                && size.iter().zip(room).all(|(size, room)| *size <= room);
            if *fits {
                for (left, used) in room.iter_mut().zip(size) {
                    *left -= used;
                }
                count += 1;
                *publisher_rows += rows;
            }
        }
        fits
    }

    /// Returns the parts that have rows.
    pub(super) fn filled(&self) -> Vec<&ListedPart> {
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
