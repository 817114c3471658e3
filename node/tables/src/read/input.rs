//! A file that is read in pieces if it is large, and whole if its format needs that.
//!
//! Invariant: reading in pieces gives the same result as reading the whole file. A reader that cannot
//! be sure of that gives up, and the file is then read whole.

use core::cell::{Cell, OnceCell};
use core::ops::Range;
use std::io;

use super::text::{self, Text};
use crate::limits::SAMPLE_BYTES;
use crate::store::Storage;

/// The length of a piece. The first one holds all that a file's syntax is detected from.
const PIECE_BYTES: usize = 2 * SAMPLE_BYTES;

/// A file of up to this many pieces is read whole.
const SMALL_PIECES_MAX: usize = 8;

/// The bytes of a file.
#[derive(Debug)]
pub struct Input<'a> {
    storage: Option<&'a dyn Storage>,
    pub(crate) length: usize,
    piece_bytes: usize,
    /// The bytes, if there is no storage.
    given: &'a [u8],
    loaded: OnceCell<Vec<u8>>,
    fault: Cell<Option<io::ErrorKind>>,
}

impl<'a> From<&'a [u8]> for Input<'a> {
    fn from(bytes: &'a [u8]) -> Self {
        Self {
            storage: None,
            length: bytes.len(),
            piece_bytes: PIECE_BYTES,
            given: bytes,
            loaded: OnceCell::new(),
            fault: Cell::new(None),
        }
    }
}

impl<'a> Input<'a> {
    /// Reads a file of this length on demand.
    pub fn new(storage: &'a dyn Storage, length: usize) -> Self {
        Self { storage: Some(storage), length, ..Self::from(&[][..]) }
    }

    /// Uses smaller pieces, so that a short file is streamed.
    #[cfg(feature = "fuzz")]
    pub(crate) fn with_piece_bytes(self, piece_bytes: usize) -> Self {
        Self { piece_bytes, ..self }
    }

    /// Fails if a read has failed, which makes every result from this input invalid.
    pub fn finish(self) -> io::Result<()> {
        self.fault.get().map_or(Ok(()), |kind| Err(kind.into()))
    }

    /// Returns whether the file is large, and not in memory.
    pub(crate) fn is_streamed(&self) -> bool {
        self.in_memory().is_none() && self.length > SMALL_PIECES_MAX * self.piece_bytes
    }

    fn in_memory(&self) -> Option<&[u8]> {
        if self.storage.is_none() { Some(self.given) } else { self.loaded.get().map(Vec::as_slice) }
    }

    pub(crate) fn whole(&self) -> &[u8] {
        self.in_memory().unwrap_or_else(|| {
            self.loaded.get_or_init(|| self.part(0..self.length).unwrap_or_default())
        })
    }

    /// Returns the first and the last bytes, which identify a binary format.
    pub(crate) fn ends(&self) -> Vec<u8> {
        let ends = [0..self.length.min(8), self.length.saturating_sub(8)..self.length];
        ends.map(|range| self.part(range).unwrap_or_default()).concat()
    }

    pub(crate) fn part(&self, range: Range<usize>) -> Option<Vec<u8>> {
        if let Some(whole) = self.in_memory() {
            return whole.get(range).map(<[u8]>::to_vec);
        }
        if range.end > self.length {
            return None;
        }

        let mut bytes = vec![0; range.len()];
        if let Err(error) = self.storage?.read_at(range.start as u64, &mut bytes) {
            self.fault.set(Some(error.kind()));
            return None;
        }
        Some(bytes)
    }

    /// Returns the text in pieces, if the file is large and begins as delimited text.
    pub(crate) fn pieces<'i>(&'i self, label: Option<&'i str>) -> Option<Pieces<'i>> {
        if !self.is_streamed() {
            return None;
        }

        let first_bytes = self.part(0..self.piece_bytes)?;
        let mut pieces = Pieces {
            input: self,
            label,
            at: 0,
            text: String::new(),
            decoded: None,
            is_ascii: true,
        };
        pieces.advance(0)?;
        super::is_delimited(&first_bytes, &pieces.text).then_some(pieces)
    }
}

/// A window that moves over the text of a file. It ends with a whole line.
pub(crate) struct Pieces<'i> {
    input: &'i Input<'i>,
    /// The encoding that a schema names.
    label: Option<&'i str>,
    at: usize,
    pub(crate) text: String,
    /// The encoding so far, without any text.
    pub(super) decoded: Option<Text<'static>>,
    is_ascii: bool,
}

impl Pieces<'_> {
    pub(crate) const fn is_last(&self) -> bool {
        self.at == self.input.length
    }

    /// Returns the line of an offset from the start of the window, counted from 1.
    pub(crate) fn line_at(mut self, mut offset: usize) -> Option<usize> {
        let mut line = 1;
        loop {
            line += memchr::memchr_iter(b'\n', self.text.as_bytes())
                .take_while(|newline| *newline < offset)
                .count();
            if offset < self.text.len() || self.is_last() {
                return Some(line);
            }
            offset -= self.text.len();
            self.advance(self.text.len())?;
        }
    }

    /// Drops the first `consumed_bytes` bytes of the window, and appends the next piece. Gives up
    /// if a line is very long, or unless all pieces clearly have one encoding in which ASCII is
    /// itself.
    pub(crate) fn advance(&mut self, consumed_bytes: usize) -> Option<()> {
        self.text.drain(..consumed_bytes);
        let end = self.input.length.min(self.at + self.input.piece_bytes.max(self.text.len()));
        let mut bytes = self.input.part(self.at..end)?;
        if end < self.input.length {
            bytes.truncate(memchr::memrchr(b'\n', &bytes)? + 1);
        }
        self.at += bytes.len();
        self.input.storage?.release_before(self.at as u64);

        let has_nul = memchr::memchr(0, &bytes).is_some();
        if has_nul {
            return None;
        }
        let decoded = text::decode_as(&bytes, self.label)?;
        self.text.push_str(&decoded.text);
        let is_ascii = bytes.is_ascii();
        let decoded = Some(decoded.into_certain()?);
        if self.is_ascii {
            self.is_ascii = is_ascii;
            self.decoded = decoded;
            return Some(());
        }
        (is_ascii || self.decoded == decoded).then_some(())
    }
}

#[cfg(test)]
mod tests {
    use core::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    use crate::{Hint, PrivacyCheck, check_privacy, read, read_input};

    /// The outcome of reading a file in pieces.
    #[derive(Debug, PartialEq, Eq)]
    struct Outcome {
        /// Whether the whole file was never in memory.
        is_streamed: bool,
        findings: usize,
    }

    const STREAMED_WITHOUT_FINDINGS: Outcome = Outcome { is_streamed: true, findings: 0 };

    /// Reads and checks a file in small pieces, and compares that with doing so in one piece.
    fn read_in_pieces_and_whole(file: &[u8]) -> Outcome {
        let input = Input { piece_bytes: 3_001, ..Input::new(&file, file.len()) };
        let tables = read_input(&input, Hint::default(), &[]);
        assert!(tables.is_ok());
        assert_eq!(tables, read_input(&file.into(), Hint::default(), &[]));

        let report = PrivacyCheck::start(&input, "a", Some(&[])).finish(&tables);
        assert_eq!(report, check_privacy(file, "a", &read(file, Hint::default())));
        Outcome { is_streamed: input.is_streamed(), findings: report.findings.len() }
    }

    fn ledger_with_late_swedish_letters() -> String {
        ledger(|row| if row > 4_000 { "Färg på skåp" } else { "Penna" })
    }

    /// Returns 5,000 rows, in which `text` gives the last cell.
    fn ledger(text: impl Fn(u32) -> &'static str) -> String {
        let line = |row: u32| format!("{row};{},50;{}\r\n", row * 37 % 1_000, text(row));
        format!("Fakturor\r\n\r\nnr;belopp;text\r\n{}", (0..5_000).map(line).collect::<String>())
    }

    #[test]
    fn quoted_cells_are_read_the_same_in_pieces() {
        let with_line_breaks = ledger(|_| "\"Två\r\nrader; \"\"citat\"\"\"");
        let with_unclosed_quotes = ledger(|row| if row % 2_400 == 99 { "\"öppen" } else { "Köp" });

        for file in [with_line_breaks, with_unclosed_quotes] {
            assert_eq!(
                read_in_pieces_and_whole(file.as_bytes()),
                STREAMED_WITHOUT_FINDINGS,
                "{file:.80}"
            );
        }
    }

    #[test]
    fn the_start_end_and_encoding_of_a_file_are_read_the_same_in_pieces() {
        let text = ledger_with_late_swedish_letters();
        let with_marks_and_comment = format!("\u{feff}# En kommentar\n{text}\u{1a}");
        let without_final_line_break = text.trim_end();
        let in_windows_1252 = encoding_rs::WINDOWS_1252.encode(&text).0;

        for file in [
            with_marks_and_comment.as_bytes(),
            without_final_line_break.as_bytes(),
            &in_windows_1252,
        ] {
            assert_eq!(read_in_pieces_and_whole(file), STREAMED_WITHOUT_FINDINGS);
        }
    }

    #[test]
    fn an_identity_number_below_the_table_is_found_in_pieces() {
        let file = ledger_with_late_swedish_letters() + "\r\nAttest: pnr 121212-\r\n1212\r\n";

        assert_eq!(
            read_in_pieces_and_whole(file.as_bytes()),
            Outcome { is_streamed: true, findings: 1 }
        );
    }

    fn export_parquet(csv: &str, metadata: &[(&str, String)]) -> Vec<u8> {
        let table = crate::TableFile::of(&read(csv.as_bytes(), Hint::default()).unwrap()[0]);
        let rows = table.run(&table.request([("_limit", "5000")]).unwrap()).unwrap();
        crate::Export::at_once(rows, crate::ExportFormat::Parquet, metadata, 1 << 20)
            .unwrap()
            .unwrap()
    }

    #[test]
    fn an_identity_number_in_parquet_metadata_is_found_in_pieces() {
        let metadata = [("note", format!("{} pnr 19121212-1212", "x".repeat(30_000)))];
        let file = export_parquet(&ledger_with_late_swedish_letters(), &metadata);

        assert_eq!(read_in_pieces_and_whole(&file), Outcome { is_streamed: true, findings: 1 });
    }

    #[test]
    fn a_file_whose_pieces_disagree_is_read_whole() {
        let utf8 = ledger(|_| "Färg på skåp");
        let mixed = [utf8.as_bytes(), &encoding_rs::WINDOWS_1252.encode(&utf8).0].concat();
        let escaped = ledger(|row| if row == 4_000 { r#""a \"b\"; c""# } else { "Köp" });

        let read_whole = Outcome { is_streamed: false, findings: 0 };
        assert_eq!(read_in_pieces_and_whole(&mixed), read_whole);
        assert_eq!(read_in_pieces_and_whole(escaped.as_bytes()), read_whole);
    }

    /// A file that records how much of it was released.
    #[derive(Debug)]
    struct Releasing {
        bytes: Vec<u8>,
        released: AtomicU64,
    }

    impl Storage for Releasing {
        fn read_at(&self, offset: u64, buffer: &mut [u8]) -> io::Result<()> {
            assert!(offset >= self.released.load(Ordering::Relaxed), "{offset} is read again");
            self.bytes.as_slice().read_at(offset, buffer)
        }

        fn release_before(&self, end: u64) {
            self.released.store(end, Ordering::Relaxed);
        }
    }

    #[test]
    fn each_piece_is_released_after_its_last_read() {
        let file =
            Releasing { bytes: ledger(|_| "Köp").into_bytes(), released: AtomicU64::new(0) };
        let input = Input { piece_bytes: 3_001, ..Input::new(&file, file.bytes.len()) };

        read_input(&input, Hint::default(), &[]).unwrap();

        assert_eq!(file.released.load(Ordering::Relaxed), file.bytes.len() as u64);
    }

    #[test]
    fn a_failed_read_is_reported() {
        let file = ledger(|_| "Köp").into_bytes();
        let input = Input::new(&file, file.len() + 1);

        assert!(read_input(&input, Hint::default(), &[]).is_err());
        assert!(input.finish().is_err());
    }
}
