//! The text of a delimited file that the cells of its table do not show exactly.
//!
//! The privacy check needs no second pass over a file if it has seen the cells and these leftovers.
//!
//! Invariant: while they are complete, each line of the file is either in `lines`, or consists of
//! plain cells that are in the table or in `cells`.

use crate::limits::SAMPLE_BYTES;
use crate::model::column::Values;
use crate::text::sentence::beginning;

/// Leftovers may take one part in this many of a file. Beyond that, a second pass costs less memory.
const FILE_PARTS: usize = 8;

/// The room for the leftovers of a small file.
const ROOM_BYTES_MIN: usize = 64 * 1024;

/// They describe the file and not the table, so they are neither stored nor compared.
#[derive(Debug, Clone, Default)]
pub(crate) struct Leftovers {
    /// Whether nothing is missing. If not, the other fields are empty.
    pub(crate) is_complete: bool,
    /// Whether reading the file without a schema finds the same cells, header and rows.
    pub(crate) is_layout_inferred: bool,
    /// The text that the file's syntax was detected from.
    pub(crate) beginning: String,
    pub(crate) delimiter: Option<char>,
    /// The comments, and the rows with line breaks, escapes or stray quotation marks, as written.
    pub(crate) lines: String,
    /// The cells of titles, headers and notes.
    pub(crate) cells: Values,
    room_bytes: usize,
}

impl PartialEq for Leftovers {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl Leftovers {
    /// Starts to collect the leftovers of a file that has `file_bytes` bytes and begins with `text`.
    pub(crate) fn new(text: &str, file_bytes: usize, delimiter: Option<char>) -> Self {
        Self {
            is_complete: true,
            beginning: beginning(text, SAMPLE_BYTES).to_owned(),
            delimiter,
            room_bytes: (file_bytes / FILE_PARTS).max(ROOM_BYTES_MIN),
            ..Self::default()
        }
    }

    /// Adds whole lines.
    pub(crate) fn add_lines(&mut self, lines: &str) {
        if self.take_room(lines.len()) {
            self.lines.push_str(lines);
        }
    }

    pub(crate) fn add_cell(&mut self, cell: &str) {
        if self.take_room(cell.len() + size_of::<u32>()) {
            self.cells.add(cell);
        }
    }

    /// Records that some text of the file is neither here nor in the table.
    pub(crate) fn give_up(&mut self) {
        *self = Self::default();
    }

    fn take_room(&mut self, bytes: usize) -> bool {
        match self.room_bytes.checked_sub(bytes) {
            Some(left) => self.room_bytes = left,
            None => self.give_up(),
        }
        self.is_complete
    }
}
