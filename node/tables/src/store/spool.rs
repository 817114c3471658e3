//! Lists of numbers that wait in a temporary file, so that a merge needs no memory for each row.

use core::cell::{Cell, RefCell};
use std::io::{self, Read, Seek, SeekFrom, Write};

/// The most bytes of a list that stay in memory.
const PAGE_BYTES_MAX: usize = if cfg!(test) { 16 } else { 16 * 1024 };

/// The same for all lists together. A merge has a list for each of its files.
const MEMORY_BYTES_MAX: usize = 32 * 1024 * 1024;

trait Pages: Read + Write + Seek {}

impl<T: Read + Write + Seek> Pages for T {}

/// Temporary storage, whose pages are used again once they have been read.
pub(crate) struct Scratch {
    file: RefCell<Box<dyn Pages>>,
    page_bytes: usize,
    end: Cell<u64>,
    free: RefCell<Vec<u64>>,
}

impl Scratch {
    /// Creates the storage for this many lists at a time.
    pub(crate) fn new(file: impl Read + Write + Seek + 'static, lists: usize) -> Self {
        // A vector that grows to a power of two wastes no capacity.
        let share = MEMORY_BYTES_MAX / lists.next_power_of_two();
        Self {
            file: RefCell::new(Box::new(file)),
            page_bytes: share.clamp(size_of::<u32>(), PAGE_BYTES_MAX),
            end: Cell::new(0),
            free: RefCell::default(),
        }
    }

    /// Stores a whole page, and returns its offset. A freed page is reused before the file grows.
    fn write_page(&self, page: &[u8]) -> io::Result<u64> {
        let freed = self.free.borrow_mut().pop();
        let offset =
            freed.unwrap_or_else(|| self.end.replace(self.end.get() + self.page_bytes as u64));

        let mut file = self.file.borrow_mut();
        file.seek(SeekFrom::Start(offset))?;
        file.write_all(page)?;
        Ok(offset)
    }
}

/// A list that is appended to, and then read once.
pub(crate) struct Spool<'s> {
    scratch: &'s Scratch,
    pages: Vec<u64>,
    last: Vec<[u8; 4]>,
}

impl<'s> Spool<'s> {
    pub(crate) const fn new(scratch: &'s Scratch) -> Self {
        Self { scratch, pages: Vec::new(), last: Vec::new() }
    }

    pub(crate) fn extend(&mut self, numbers: impl IntoIterator<Item = u32>) -> io::Result<()> {
        let page_bytes = self.scratch.page_bytes;
        for number in numbers {
            self.last.push(number.to_le_bytes());
            if size_of::<u32>() * self.last.len() == page_bytes {
                self.pages.push(self.scratch.write_page(self.last.as_flattened())?);
                self.last.clear();
            }
        }
        Ok(())
    }

    /// Empties the list, and passes its little-endian bytes to `visit`.
    pub(crate) fn drain(
        &mut self,
        mut visit: impl FnMut(&[u8]) -> io::Result<()>,
    ) -> io::Result<()> {
        let Scratch { file, page_bytes, free, .. } = self.scratch;
        let mut page = Vec::new();
        for offset in core::mem::take(&mut self.pages) {
            page.resize(*page_bytes, 0);
            file.borrow_mut().seek(SeekFrom::Start(offset))?;
            file.borrow_mut().read_exact(&mut page)?;
            free.borrow_mut().push(offset);
            visit(&page)?;
        }
        visit(core::mem::take(&mut self.last).as_flattened())
    }

    pub(crate) fn into_vec(mut self) -> io::Result<Vec<u32>> {
        let count = self.pages.len() * self.scratch.page_bytes / 4 + self.last.len();
        let mut numbers = Vec::with_capacity(count);
        self.drain(|bytes| {
            numbers.extend(bytes.as_chunks().0.iter().copied().map(u32::from_le_bytes));
            Ok(())
        })?;
        Ok(numbers)
    }
}
