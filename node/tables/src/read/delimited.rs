//! Parses delimited text such as CSV, and detects its delimiter and quoting.
//!
//! Invariants: a field is returned exactly as written, without its enclosing quotation marks. An
//! unclosed quotation mark affects one cell, not the rest of the file. This recovery is the reason
//! for having our own short parser: it must find the closing quotation mark before it treats a
//! field as quoted.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::limits::{CELL_LINES_MAX, COLUMNS_MAX, SAMPLE_BYTES};
use crate::text::bytes::Finder;
use crate::text::sentence::{beginning, is_blank};

/// The delimiters that are tried, the most trustworthy first.
const DELIMITERS: [u8; 4] = *b"\t;|,";

/// How the cells of a file are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Syntax {
    /// The character between cells, or `None` if each line is one cell.
    pub(crate) delimiter: Option<char>,
    /// Whether `\"` is a quotation mark and `\\` a backslash.
    pub(crate) backslash_escapes: bool,
    /// Whether the spaces after a delimiter belong to the delimiter.
    pub(crate) skips_spaces: bool,
}

impl Syntax {
    pub(crate) fn new(delimiter: Option<char>) -> Self {
        Self { delimiter, ..Self::default() }
    }
}

/// Finds the delimiter that occurs equally often in most rows. `None` means one column.
pub(crate) fn delimiter(text: &str) -> Option<u8> {
    let sample = &without_srids(beginning(text, SAMPLE_BYTES));
    let escape_choices: &[bool] = if has_escaped_quote(sample) { &[false, true] } else { &[false] };

    let mut best_percent = 0;
    let mut best: Option<u8> = None;
    for delimiter in DELIMITERS.into_iter().filter(|mark| sample.as_bytes().contains(mark)) {
        let percents = escape_choices.iter().map(|&backslash_escapes| {
            let syntax = Syntax { backslash_escapes, ..Syntax::new(Some(delimiter.into())) };
            even_rows_percent(sample, syntax, best.map(char::from))
        });
        let percent = percents.max().unwrap_or(0);
        // A later one must be clearly better, unless it alone splits the header as it does every row.
        let header = sample.lines().next().unwrap_or_default();
        let alone_splits_header = percent == 100
            && best.is_some_and(|rival| !header.as_bytes().contains(&rival))
            && look_like_column_names(
                &header.split(char::from(delimiter)).map(Cow::from).collect::<Vec<_>>(),
            );
        let is_clearly_better = percent > best_percent + 10 || (best_percent == 0 && percent > 0);
        if is_clearly_better || alone_splits_header {
            best_percent = percent;
            best = Some(delimiter);
        }
    }
    best
}

/// Removes the prefix of geometries such as `SRID=3011;POINT(1 2)`, whose semicolon is no delimiter.
fn without_srids(sample: &str) -> String {
    let mut parts = sample.split("SRID=");
    let first = parts.next();
    let rest = parts
        .map(|part| part.trim_start_matches(char::is_numeric).strip_prefix(';').unwrap_or(part));
    first.into_iter().chain(rest).collect()
}

/// Returns whether a text has a backslash before a quotation mark.
pub(crate) fn has_escaped_quote(text: &str) -> bool {
    memchr::memmem::find(text.as_bytes(), b"\\\"").is_some()
}

/// Returns the percentage of rows that have the most common number of cells, if that is above one.
/// `rival` is the best delimiter so far. A row counts half if it has a stray quotation mark or could
/// be a sentence.
fn even_rows_percent(sample: &str, syntax: Syntax, rival: Option<char>) -> usize {
    let is_comma = syntax.delimiter == Some(',');
    let mut rows = 0_usize;
    let mut split_rows = 0_usize;
    let mut weight_by_length: BTreeMap<usize, usize> = BTreeMap::new();
    let mut reader = Rows::new(sample, syntax);
    let mut cells = Vec::new();
    let mut header_length = None;

    while reader.read(&mut cells) {
        if cells.iter().all(|cell| is_blank(cell)) {
            continue;
        }
        rows += 1;

        // In a row that has another delimiter too, commas between digits are decimal commas.
        let has_rival = || rival.is_some_and(|mark| cells.iter().any(|cell| cell.contains(mark)));
        // That does not hold below a header that has only commas, and as many of them.
        let is_mixed = is_comma && header_length != Some(cells.len()) && has_rival();
        let decimal_commas = if is_mixed { count_decimal_commas(&cells) } else { 0 };
        if header_length.is_none() && is_comma && !is_mixed && look_like_column_names(&cells) {
            header_length = Some(cells.len());
        }

        let is_sentence =
            is_comma && rival.is_some() && cells.iter().skip(1).all(|cell| cell.starts_with(' '));
        let weight =
            if core::mem::take(&mut reader.has_stray_quote) || is_sentence { 1 } else { 2 };
        *weight_by_length.entry(cells.len() - decimal_commas).or_default() += weight;
        split_rows += usize::from(cells.len() - decimal_commas > 1);
    }

    let split_lengths = weight_by_length.iter().filter(|(cells, _)| **cells > 1);
    let commonest = split_lengths.max_by_key(|(_, weight)| **weight);
    // Commas in the sentences of a few rows are no delimiters.
    let is_prose = is_comma
        && commonest.is_none_or(|(cells, _)| *cells < 4)
        && split_rows * 2 < rows
        && !has_even_block(sample, syntax);
    if is_prose {
        return 0;
    }
    commonest.map_or(0, |(_, commonest_weight)| (commonest_weight * 50).div_ceil(rows.max(1)))
}

/// Returns whether the cells of a row are several names, and not the parts of a sentence.
fn look_like_column_names(cells: &[Cow<'_, str>]) -> bool {
    let names = cells.iter().filter(|cell| cell.starts_with(char::is_alphabetic)).count();
    names > 3 && 2 * names > cells.len()
}

/// Returns whether three adjacent rows have equally many cells and no space after a delimiter, as
/// a short table among many lines of notes has.
fn has_even_block(sample: &str, syntax: Syntax) -> bool {
    let mut reader = Rows::new(sample, syntax);
    let mut cells = Vec::new();
    let mut previous_length = 0;
    let mut even_rows = 0;
    while even_rows < 3 && reader.read(&mut cells) {
        let is_row = cells.len() > 1 && !cells.iter().any(|cell| cell.starts_with(' '));
        // The header has no decimal commas, so they cannot begin a block.
        let new_run = usize::from(is_row && count_decimal_commas(&cells) == 0);
        even_rows = if is_row && even_rows > 0 && cells.len() == previous_length {
            even_rows + 1
        } else {
            new_run
        };
        previous_length = cells.len();
    }
    even_rows == 3
}

/// Counts the delimiters between two digits.
fn count_decimal_commas(cells: &[Cow<'_, str>]) -> usize {
    let pairs = cells.windows(2).filter(|pair| {
        let [before, after] = pair else { return false };
        before.ends_with(|last: char| last.is_ascii_digit())
            && after.starts_with(|first: char| first.is_ascii_digit())
    });
    pairs.count()
}

/// Finds another delimiter that splits as many adjacent rows evenly, and into more cells.
pub(crate) fn rival(text: &str, chosen: Syntax) -> Option<char> {
    // A doubt of this kind shows in the first rows.
    let sample = &without_srids(beginning(text, SAMPLE_BYTES / 16));
    // Commas in one column of sentences are no reason for doubt.
    if chosen.delimiter.is_none() && count_faults(sample, chosen).0 == 0 {
        return None;
    }
    let (rows, cells) = longest_block(sample, chosen);
    let others = DELIMITERS.into_iter().map(char::from);
    others.filter(|mark| Some(*mark) != chosen.delimiter && sample.contains(*mark)).find(|mark| {
        let (rival_rows, rival_cells) =
            longest_block(sample, Syntax { delimiter: Some(*mark), ..chosen });
        rival_rows >= rows.max(2) && (rival_cells > cells || rows < 2)
    })
}

/// Returns the rows and cells of the longest run of well-formed rows that have the same number of
/// cells, more than one. A row with decimal commas cannot begin a run, because a header has none.
fn longest_block(sample: &str, syntax: Syntax) -> (usize, usize) {
    let mut reader = Rows::new(sample, syntax);
    let mut cells = Vec::new();
    let mut longest = (0, 0);
    let mut even_rows = 0;
    let mut previous_length = 0;
    while reader.read(&mut cells) {
        let is_row = !core::mem::take(&mut reader.has_stray_quote) && cells.len() > 1;
        let begins_block =
            is_row && (syntax.delimiter != Some(',') || count_decimal_commas(&cells) == 0);
        even_rows = if is_row && even_rows > 0 && cells.len() == previous_length {
            even_rows + 1
        } else {
            begins_block.into()
        };
        previous_length = cells.len();
        longest = longest.max((even_rows, previous_length));
    }
    longest
}

/// Returns whether a delimiter splits any row at the beginning of a text.
pub(crate) fn splits(text: &str, delimiter: char) -> bool {
    let mut rows = Rows::new(beginning(text, SAMPLE_BYTES), Syntax::new(Some(delimiter)));
    let mut cells = Vec::new();
    while rows.read(&mut cells) {
        if cells.len() > 1 {
            return true;
        }
    }
    false
}

/// Returns whether a space follows every delimiter at the beginning of a text. A minority of
/// quoted cells may lack it, because many programs only read a quote directly after a delimiter.
pub(crate) fn is_spaced(text: &str, syntax: Syntax) -> bool {
    let mut rows = Rows::new(beginning(text, SAMPLE_BYTES), syntax);
    let mut cells = Vec::new();
    while !rows.has_unspaced_cell && rows.read(&mut cells) {}
    !rows.has_unspaced_cell && rows.unspaced_quotes < rows.spaced_cells.max(1)
}

/// Counts the stray quotation marks and the changes of row length when a text has this syntax.
pub(crate) fn count_faults(text: &str, syntax: Syntax) -> (usize, usize) {
    let mut rows = Rows::new(text, syntax);
    let mut cells = Vec::new();
    let mut rows_with_stray_quote = 0;
    let mut length_changes = 0;
    let mut previous_length = None;
    while rows.read(&mut cells) {
        rows_with_stray_quote += usize::from(core::mem::take(&mut rows.has_stray_quote));
        if cells.len() > 1 {
            length_changes += usize::from(
                previous_length
                    .replace(cells.len())
                    .is_some_and(|previous| previous != cells.len()),
            );
        }
    }
    (rows_with_stray_quote, length_changes)
}

/// Returns the text of a cell that is written as a formula, `="0164"`, to protect it from
/// spreadsheets.
fn without_formula(cell: Cow<'_, str>) -> Cow<'_, str> {
    let literal = cell.strip_prefix("=\"").and_then(|cell| cell.strip_suffix('"'));
    match literal.filter(|literal| !literal.contains('"')).map(str::len) {
        None => cell,
        Some(length) => match cell {
            Cow::Borrowed(text) => Cow::Borrowed(text.get(2..2 + length).unwrap_or_default()),
            Cow::Owned(text) => text.get(2..2 + length).unwrap_or_default().to_owned().into(),
        },
    }
}

/// Resolves `\"`, `\\` and an escaped delimiter. Also returns whether a quotation mark was not
/// escaped.
fn unescape(cell: &str, delimiter: Option<char>) -> (String, bool) {
    let mut text = String::with_capacity(cell.len());
    let mut has_stray = false;
    let mut characters = cell.chars().peekable();
    while let Some(character) = characters.next() {
        has_stray |= character == '"';
        let is_escaped = |next: &char| {
            character == '\\' && (matches!(next, '"' | '\\') || Some(*next) == delimiter)
        };
        text.push(characters.next_if(is_escaped).unwrap_or(character));
    }
    (text, has_stray)
}

/// Resolves `""`. Returns `None` if a quotation mark stands alone.
fn undoubled(mut cell: &str) -> Option<String> {
    let mut text = String::with_capacity(cell.len());
    while let Some(quote) = memchr::memchr(b'"', cell.as_bytes()) {
        let (before, after) = cell.split_at(quote + 1);
        text.push_str(before);
        cell = after.strip_prefix('"')?;
    }
    text.push_str(cell);
    Some(text)
}

/// Removes the quotation marks around whole lines, which CSV has after it was opened as one column
/// and saved. Returns `None` unless all lines then have the same number of cells, at least three.
pub(crate) fn unwrapped(text: &str) -> Option<String> {
    let mut lines = String::new();
    for line in text.lines() {
        let inside = line.strip_prefix('"').and_then(|line| line.strip_suffix('"'));
        lines.push_str(&inside.unwrap_or(line).replace("\"\"", "\""));
        lines.push('\n');
    }
    let mut rows = Rows::new(&lines, Syntax::new(Some(delimiter(&lines)?.into())));
    let mut cells = Vec::new();
    let mut first_row_length = None;
    while rows.read(&mut cells) {
        let is_empty = cells.iter().all(|cell| is_blank(cell));
        if !is_empty
            && (cells.len() < 3 || *first_row_length.get_or_insert(cells.len()) != cells.len())
        {
            return None;
        }
    }
    Some(lines)
}

/// A reader of rows.
#[derive(Debug)]
pub(crate) struct Rows<'a> {
    text: &'a str,
    at: usize,
    syntax: Syntax,
    /// The first byte of the delimiter.
    lead: u8,
    /// Finds the bytes that may end a cell or change its meaning.
    specials: Finder<'a, 5>,
    line: usize,
    /// The position and line of the next closing quotation mark, so that it is searched for once.
    closing: Option<(usize, usize)>,
    /// Whether a quotation mark was never closed.
    pub(crate) has_open_quote: bool,
    /// How many further lines a row took in, because a later cell closed an unclosed quotation mark.
    pub(crate) merged_lines: usize,
    /// How many cells of the last row had a line break, an escape or a quotation mark inside.
    pub(crate) irregular_cells: usize,
    /// Whether a cell had a quotation mark that was neither doubled nor escaped.
    has_stray_quote: bool,
    /// Whether an unquoted cell began directly after a delimiter.
    has_unspaced_cell: bool,
    /// The number of quoted cells that began directly after a delimiter.
    unspaced_quotes: usize,
    /// The number of delimiters that a space followed.
    spaced_cells: usize,
}

impl<'a> Rows<'a> {
    pub(crate) fn new(text: &'a str, syntax: Syntax) -> Self {
        let mut lead = [0; 4];
        syntax.delimiter.unwrap_or('\n').encode_utf8(&mut lead);
        Self {
            text,
            at: 0,
            syntax,
            lead: lead[0],
            specials: Finder::new(text.as_bytes(), [lead[0], b'\n', b'\r', b'"', b'\\']),
            line: 0,
            closing: None,
            has_open_quote: false,
            merged_lines: 0,
            irregular_cells: 0,
            has_stray_quote: false,
            has_unspaced_cell: false,
            unspaced_quotes: 0,
            spaced_cells: 0,
        }
    }

    /// Returns how many bytes have been read.
    pub(crate) const fn position(&self) -> usize {
        self.at
    }

    fn byte(&self, at: usize) -> Option<u8> {
        self.text.as_bytes().get(at).copied()
    }

    /// Returns whether a delimiter, the end of a line or the end of the text is at a position.
    #[inline]
    fn is_boundary(&self, at: usize) -> bool {
        match self.byte(at) {
            None | Some(b'\n' | b'\r') => true,
            Some(byte) if byte != self.lead => false,
            Some(byte) => {
                byte.is_ascii()
                    || self.text.get(at..).and_then(|rest| rest.chars().next())
                        == self.syntax.delimiter
            }
        }
    }

    /// Returns the first position from this one that has no space, unless spaces are delimiters.
    fn after_spaces(&self, mut at: usize) -> usize {
        while self.lead != b' ' && self.byte(at) == Some(b' ') {
            at += 1;
        }
        at
    }

    /// Reads the next row into `cells`. Returns whether there was one.
    pub(crate) fn read(&mut self, cells: &mut Vec<Cow<'a, str>>) -> bool {
        cells.clear();
        self.irregular_cells = 0;
        if self.at >= self.text.len() {
            return false;
        }
        // A byte order mark in the middle is where two files were concatenated.
        while self.text.get(self.at..).is_some_and(|rest| rest.starts_with('\u{feff}')) {
            self.at += '\u{feff}'.len_utf8();
        }

        loop {
            self.take_delimited(cells);
            // A line can have a hundred million cells, and the grid keeps no more than this.
            let is_kept = cells.len() <= COLUMNS_MAX;
            match self.take_plain_cell() {
                Some(cell) if is_kept => cells.push(cell.into()),
                Some(_) => {}
                None => {
                    self.irregular_cells += 1;
                    let cell = self.take_irregular_cell();
                    if is_kept {
                        cells.push(cell);
                    }
                }
            }

            match self.byte(self.at) {
                None => return true,
                Some(end @ (b'\n' | b'\r')) => {
                    let is_crlf = end == b'\r' && self.byte(self.at + 1) == Some(b'\n');
                    self.at += if is_crlf { 2 } else { 1 };
                    self.line += 1;
                    return true;
                }
                Some(_) => self.at += self.syntax.delimiter.map_or(1, char::len_utf8),
            }

            if self.syntax.skips_spaces {
                self.at = self.after_spaces(self.at);
            } else if !self.has_unspaced_cell {
                match self.byte(self.at) {
                    Some(b' ') => self.spaced_cells += 1,
                    Some(b'"') => self.unspaced_quotes += 1,
                    _ => self.has_unspaced_cell = !self.is_boundary(self.at),
                }
            }
        }
    }

    /// Reads cells for as long as a delimiter is the next special byte, and nothing needs counting.
    #[inline]
    fn take_delimited(&mut self, cells: &mut Vec<Cow<'a, str>>) {
        let is_ascii = self.syntax.delimiter.is_some_and(|mark| mark.is_ascii());
        if !is_ascii || self.syntax.skips_spaces || !self.has_unspaced_cell {
            return;
        }
        let text = self.text;
        let lead = self.lead;
        let mut start = self.at;
        while cells.len() <= COLUMNS_MAX {
            let end = self.specials.next_from(start);
            if text.as_bytes().get(end) != Some(&lead) {
                break;
            }
            let Some(cell) = text.get(start..end) else { break };
            cells.push(cell.into());
            start = end + 1;
        }
        self.at = start;
    }

    /// Reads a cell of one line that has no backslash, and no quotation marks except around it.
    /// Nearly all cells are such. [`Rows::take_irregular_cell`] gives the same result, more slowly.
    #[inline]
    fn take_plain_cell(&mut self) -> Option<&'a str> {
        let start = self.at;
        let mut end = self.specials.next_from(start);
        if self.is_boundary(end) {
            self.at = end;
            return self.text.get(start..end);
        }

        let is_searched = self.closing.is_some_and(|(closing, _)| closing > start);
        if self.byte(start) != Some(b'"') || is_searched {
            return None;
        }

        loop {
            end = self.specials.next_from(end + 1);
            match self.byte(end)? {
                b'"' if self.is_boundary(end + 1) => break,
                b'"' | b'\n' | b'\r' | b'\\' => return None,
                _ => {}
            }
        }
        self.at = end + 1;
        self.text.get(start + 1..end)
    }

    /// Reads any cell.
    #[inline(never)]
    fn take_irregular_cell(&mut self) -> Cow<'a, str> {
        without_formula(self.take_quoted_cell().unwrap_or_else(|| self.take_unquoted_cell()))
    }

    /// Reads to the next delimiter or the end of the line.
    fn take_unquoted_cell(&mut self) -> Cow<'a, str> {
        let start = self.at;
        let escapes = self.syntax.backslash_escapes;
        let mut has_quote = false;
        let mut has_escape = false;

        loop {
            self.at = self.specials.next_from(self.at);
            if self.is_boundary(self.at) {
                break;
            }
            let byte = self.byte(self.at);
            has_quote |= byte == Some(b'"');
            self.at += 1;
            if escapes && byte == Some(b'\\') {
                has_escape = true;
                self.at += usize::from(!matches!(self.byte(self.at), None | Some(b'\n' | b'\r')));
            }
        }

        let cell = self.text.get(start..self.at).unwrap_or_default();
        self.has_stray_quote |= has_quote && !cell.starts_with('=');
        if has_escape { unescape(cell, self.syntax.delimiter).0.into() } else { cell.into() }
    }

    /// Reads a quoted cell, if one begins here and is closed.
    fn take_quoted_cell(&mut self) -> Option<Cow<'a, str>> {
        let opening = self.after_spaces(self.at);
        if self.byte(opening) != Some(b'"') {
            return None;
        }

        let start = opening + 1;
        let (end, line) = match self.closing {
            Some(closing) if closing.0 >= start => closing,
            _ => self.find_closing(start),
        };
        self.closing = Some((end, line));
        if line.saturating_sub(self.line) > CELL_LINES_MAX {
            self.has_open_quote = true;
            return None;
        }

        let cell = self.text.get(start..end)?;
        self.at = self.ends_cell(end + 1)?;
        if line > self.line && self.ends_inside_another_cell(cell) {
            self.merged_lines += line - self.line;
        }
        self.line = line;

        if self.syntax.backslash_escapes && cell.contains(['\\', '"']) {
            let (text, has_stray) = unescape(cell, None);
            self.has_stray_quote |= has_stray;
            return Some(text.into());
        }
        if !cell.contains('"') {
            return Some(cell.into());
        }
        // If one quotation mark is not doubled, none is.
        let text = undoubled(cell);
        self.has_stray_quote |= text.is_none();
        Some(text.map_or(cell.into(), Cow::Owned))
    }

    /// Returns whether the last line of a quoted cell opens a cell of its own, which the closing
    /// quotation mark then belongs to.
    fn ends_inside_another_cell(&self, cell: &str) -> bool {
        let last_line = cell.rsplit('\n').next().unwrap_or_default();
        let mut pieces = last_line.split(self.syntax.delimiter.unwrap_or('\n'));
        last_line.matches('"').count() % 2 == 1
            && pieces.any(|piece| piece.trim_start().starts_with('"'))
    }

    /// Returns the position and line of the next quotation mark that can close a cell.
    fn find_closing(&self, start: usize) -> (usize, usize) {
        let bytes = self.text.as_bytes();
        let escapes = self.syntax.backslash_escapes;
        let is_special = |byte: &u8| *byte == b'"' || (escapes && *byte == b'\\');

        let mut search_from = start;
        let mut are_doubled = true;
        while let Some(offset) =
            bytes.get(search_from..).and_then(|rest| rest.iter().position(is_special))
        {
            let mut quote = search_from + offset;
            if self.byte(quote) == Some(b'\\') {
                search_from = quote + 2;
                continue;
            }
            if !escapes && self.byte(quote + 1) == Some(b'"') {
                if are_doubled || self.ends_cell(quote + 2).is_none() {
                    search_from = quote + 2;
                    continue;
                }
                quote += 1; // The cell ends with a quoted word.
            }
            if self.ends_cell(quote + 1).is_some() {
                let cell = bytes.get(start..quote).unwrap_or_default();
                return (quote, self.line + cell.split(|byte| *byte == b'\n').count() - 1);
            }
            // This is an inch mark, or a quotation mark that was not doubled.
            search_from = quote + 1;
            are_doubled = false;
        }
        (usize::MAX, usize::MAX)
    }

    /// Returns the end of a cell whose closing quotation mark is just before `from`. Spaces and NUL
    /// padding may follow the mark.
    fn ends_cell(&self, from: usize) -> Option<usize> {
        let mut at = from;
        while !self.is_boundary(at) {
            if !matches!(self.byte(at), Some(b' ' | 0)) {
                return None;
            }
            at += 1;
        }
        Some(at)
    }
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;

    fn read_rows(text: &str, delimiter: u8) -> Vec<Vec<String>> {
        let mut reader = Rows::new(text, Syntax::new(Some(delimiter.into())));
        let mut cells = Vec::new();
        let mut rows = Vec::new();
        while reader.read(&mut cells) {
            rows.push(cells.iter().map(|cell| cell.clone().into_owned()).collect());
        }
        rows
    }

    #[test]
    fn cells_come_out_to_the_letter() {
        let text = "a; b ;\"c;\"\"d\"\"\"\r\n\"två\nrader\";;\r\u{feff}x;5\" rör;\"5\" rör\" \n";
        let expected: [&[&str]; 3] =
            [&["a", " b ", "c;\"d\""], &["två\nrader", "", ""], &["x", "5\" rör", "5\" rör"]];
        assert_eq!(read_rows(text, b';'), expected);
    }

    /// Returns whether the fast path reads the first cell. If so, the general path must agree with it.
    fn assert_fast_path_agrees(text: &str, syntax: Syntax) -> bool {
        let state =
            |rows: &Rows<'_>| (rows.at, rows.line, rows.has_open_quote, rows.has_stray_quote);
        let mut fast = Rows::new(text, syntax);
        let mut general = Rows::new(text, syntax);
        let Some(cell) = fast.take_plain_cell() else {
            assert_eq!(fast.at, 0, "{text:?} {syntax:?}");
            return false;
        };
        assert_eq!(cell, general.take_irregular_cell(), "{text:?} {syntax:?}");
        assert_eq!(state(&fast), state(&general), "{text:?} {syntax:?}");
        true
    }

    #[test]
    fn plain_cells_are_read_as_by_the_general_rules() {
        let parts = ["a", "å", "\"", "\"", ";", ";", " ", "\n", "\r", "\\", "=", "¦", "§", "\0"];

        let mut quoted_cells = 0;
        for text in crate::text::bytes::random_texts(&parts, 10, 10_000) {
            for delimiter in [Some(';'), Some('¦'), Some(' '), Some('\\'), None] {
                for backslash_escapes in [false, true] {
                    let syntax = Syntax { backslash_escapes, ..Syntax::new(delimiter) };
                    let took_fast_path = assert_fast_path_agrees(&text, syntax);
                    quoted_cells += usize::from(took_fast_path && text.starts_with('"'));
                }
            }
        }

        assert!(quoted_cells > 1_000, "{quoted_cells} quoted cells");
    }

    /// As programs write them that have never heard of doubling.
    #[test]
    fn quotation_marks_inside_may_stand_alone() {
        let text = "\"sa \"hej\" och \"hej då\"\";\"x\"\n1;2\n";
        assert_eq!(read_rows(text, b';'), [["sa \"hej\" och \"hej då\"", "x"], ["1", "2"]]);
    }

    #[test]
    fn a_quotation_that_never_ends_spoils_one_cell() {
        let mut text = String::from("1;\"öppen\n");
        for number in 0..5_000 {
            writeln!(text, "{number};ok").unwrap();
        }
        assert_eq!(read_rows(&text, b';').len(), 5_001);

        // A quoted cell far below does not close it either.
        text.push_str("5001;\"ok\"\n");
        let rows = read_rows(&text, b';');
        assert_eq!(rows.len(), 5_002);
        assert_eq!(rows[5_001], ["5001", "ok"]);
    }

    #[test]
    fn the_delimiter_is_the_one_that_is_as_frequent_in_each_row() {
        for (text, expected) in [
            ("namn;år\nÅsa;1,5\nÖrjan;2,5\n", Some(b';')),
            ("1,5;2,5\n3,5;4,5\n", Some(b';')),
            ("a,b,c\n1,2,3\n", Some(b',')),
            ("a\tb;c\n1\t2\n", Some(b'\t')),
            ("namn,text\nÅsa,\"a;b\"\nBo,\"c;d;e\"\n", Some(b',')),
            ("Överskrift, sedan\n\na;b\n1;2\n3;4\n", Some(b';')),
            ("ensam\nkolumn\n", None),
        ] {
            assert_eq!(delimiter(text), expected, "{text}");
        }
    }

    #[test]
    fn a_list_in_every_row_does_not_outvote_the_header() {
        let rows = "7,Aby skola,Aby,17.1; 59.2; 17.2; 59.3\n".repeat(30);
        assert_eq!(delimiter(&format!("nr,namn,ort,ruta\n{rows}")), Some(b','));
    }
}
