//! The stored list of the rows of a combined table that are equal to each other.
//!
//! It has the row numbers of one set of equal rows after another, each as four bytes in
//! little-endian order. The highest bit marks the first row of a set.

use std::io::{self, Write};

use super::TableFile;
use super::bits::Bits;

const FIRST: u32 = 1 << 31;

/// The size of a read.
const READ_BYTES: usize = 64 * 1024;

/// Writes a set of equal rows, and returns the number of bytes.
pub(crate) fn write(rows: impl Iterator<Item = u32>, out: &mut dyn Write) -> io::Result<u64> {
    let mut bytes = 0;
    for row in rows {
        out.write_all(&if bytes == 0 { row | FIRST } else { row }.to_le_bytes())?;
        bytes += 4;
    }
    Ok(bytes)
}

impl TableFile {
    /// Calls `visit` with an earlier row and its copy, for each copy among `rows`.
    pub(crate) fn each_copy(&self, rows: &Bits, mut visit: impl FnMut(u32, u32)) -> io::Result<()> {
        let mut buffer = Vec::new();
        let mut earlier = None;
        for start in self.copies.clone().step_by(READ_BYTES) {
            let left = usize::try_from(self.copies.end - start).unwrap_or(usize::MAX);
            buffer.resize(left.min(READ_BYTES), 0);
            self.storage.read_at(start, &mut buffer)?;
            for entry in buffer.as_chunks().0.iter().copied().map(u32::from_le_bytes) {
                let row = entry & !FIRST;
                if entry != row {
                    earlier = None;
                }
                if rows.contains(row)
                    && let Some(original) = earlier.replace(row)
                {
                    visit(original, row);
                }
            }
        }
        Ok(())
    }
}
