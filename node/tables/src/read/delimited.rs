//! Parses CSV and other text delimited by `;`, `,`, tabs or `|`.
//!
//! Invariants: a field is returned exactly as written, without its enclosing quotation marks. An
//! unclosed quotation mark affects one cell, not the rest of the file. This recovery is the reason
//! for having our own short parser: it must find the closing quotation mark before it treats a
//! field as quoted.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::limits::{CELL_LINES_MAX, COLUMNS_MAX, SAMPLE_BYTES};
use crate::sentence::{beginning, is_blank};

/// The marks that are tried, the most trustworthy first.
const DELIMITERS: [u8; 4] = [b'\t', b';', b'|', b','];

/// Finds the mark between cells: the one that stands equally often in most rows.
/// Nothing, if there is only one column.
pub(crate) fn delimiter(text: &str) -> Option<u8> {
    let sample = beginning(text, SAMPLE_BYTES);
    let mut best = (0, None);
    for delimiter in DELIMITERS {
        let mut rows = 0_usize;
        let mut lengths: BTreeMap<usize, usize> = BTreeMap::new();
        let mut reader = Rows::new(sample, delimiter);
        let mut cells = Vec::new();
        while reader.read(&mut cells) {
            if cells.iter().all(|cell| is_blank(cell)) {
                continue;
            }
            rows += 1;
            // Decimal commas stand between digits, and divide no cells where others do.
            let decimals = if delimiter == b',' && best.0 > 0 { decimals(&cells) } else { 0 };
            *lengths.entry(cells.len() - decimals).or_default() += 1;
        }
        let several = || lengths.iter().filter(|(cells, _)| **cells > 1);
        let most = several().max_by_key(|(_, rows)| **rows);
        // Commas in the sentences of a few rows divide nothing.
        let is_prose = delimiter == b','
            && most.is_none_or(|(cells, _)| *cells < 4)
            && several().map(|(_, rows)| rows).sum::<usize>() * 2 < rows;
        let most = most.filter(|_| !is_prose);
        let share = most.map_or(0, |(_, usual)| usual * 100 / rows.max(1));
        // A later one must be clearly better.
        if share > best.0 + 10 || (best.0 == 0 && share > 0) {
            best = (share, Some(delimiter));
        }
    }
    best.1
}

/// Counts the marks that stand between two digits.
fn decimals(cells: &[Cow<'_, str>]) -> usize {
    let pairs = cells.windows(2).filter(|pair| {
        let [before, after] = pair else { return false };
        before.ends_with(|last: char| last.is_ascii_digit())
            && after.starts_with(|first: char| first.is_ascii_digit())
    });
    pairs.count()
}

/// Returns what a cell shows that is written as a formula, `="0164"`, so that spreadsheets
/// leave it as it is.
fn without_formula(cell: Cow<'_, str>) -> Cow<'_, str> {
    let shown = cell.strip_prefix("=\"").and_then(|cell| cell.strip_suffix('"'));
    match shown.filter(|shown| !shown.contains('"')).map(str::len) {
        None => cell,
        Some(length) => match cell {
            Cow::Borrowed(text) => Cow::Borrowed(text.get(2..2 + length).unwrap_or_default()),
            Cow::Owned(text) => text.get(2..2 + length).unwrap_or_default().to_owned().into(),
        },
    }
}

/// Takes off the quotation marks around whole lines: CSV that was taken for one column, and
/// saved so. `None` where the lines have not all the same three cells or more.
pub(crate) fn unwrapped(text: &str) -> Option<String> {
    let mut lines = String::new();
    for line in text.lines().filter(|line| !is_blank(line)) {
        let inside = line.strip_prefix('"').and_then(|line| line.strip_suffix('"'));
        lines.push_str(&inside.unwrap_or(line).replace("\"\"", "\""));
        lines.push('\n');
    }
    let mut rows = Rows::new(&lines, delimiter(&lines)?);
    let (mut cells, mut usual) = (Vec::new(), None);
    while rows.read(&mut cells) {
        if cells.len() < 3 || *usual.get_or_insert(cells.len()) != cells.len() {
            return None;
        }
    }
    Some(lines)
}

/// Reads rows one after the other.
#[derive(Debug)]
pub(crate) struct Rows<'a> {
    text: &'a str,
    at: usize,
    delimiter: u8,
    line: usize,
    /// The next quotation mark that can close one, and its line: looked for once.
    closing: Option<(usize, usize)>,
    /// Whether a quotation mark was never closed.
    pub(crate) has_open_quote: bool,
}

impl<'a> Rows<'a> {
    pub(crate) fn new(text: &'a str, delimiter: u8) -> Self {
        Self { text, at: 0, delimiter, line: 0, closing: None, has_open_quote: false }
    }

    fn byte(&self, at: usize) -> Option<u8> {
        self.text.as_bytes().get(at).copied()
    }

    /// Reads the next row into `cells`. Returns whether there was one.
    pub(crate) fn read(&mut self, cells: &mut Vec<Cow<'a, str>>) -> bool {
        cells.clear();
        if self.at >= self.text.len() {
            return false;
        }
        // A mark of byte order in the middle is where two files were put together.
        while self.text.get(self.at..).is_some_and(|rest| rest.starts_with('\u{feff}')) {
            self.at += '\u{feff}'.len_utf8();
        }
        loop {
            let cell = self.quoted().unwrap_or_else(|| Cow::Borrowed(self.bare()));
            // Nobody keeps more, and a line can have a hundred million.
            if cells.len() <= COLUMNS_MAX {
                cells.push(without_formula(cell));
            }
            match self.byte(self.at) {
                Some(byte) if byte == self.delimiter => self.at += 1,
                Some(end) => {
                    let has_two = end == b'\r' && self.byte(self.at + 1) == Some(b'\n');
                    self.at += if has_two { 2 } else { 1 };
                    self.line += 1;
                    return true;
                }
                None => return true,
            }
        }
    }

    /// Reads to the next mark or the end of the line.
    fn bare(&mut self) -> &'a str {
        let rest = self.text.get(self.at..).unwrap_or_default();
        let end = rest
            .bytes()
            .position(|byte| byte == self.delimiter || byte == b'\n' || byte == b'\r')
            .unwrap_or(rest.len());
        self.at += end;
        rest.get(..end).unwrap_or_default()
    }

    /// Reads a cell in quotation marks, if here is one that ends.
    fn quoted(&mut self) -> Option<Cow<'a, str>> {
        // Some put a space after each mark.
        let rest = self.text.as_bytes().get(self.at..)?;
        let spaces = rest.iter().take_while(|byte| **byte == b' ').count();
        if rest.get(spaces) != Some(&b'"') {
            return None;
        }
        let start = self.at + spaces + 1;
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
        self.line = line;
        if !cell.contains('"') {
            return Some(cell.into());
        }
        // Where they were not doubled, all stand as they are meant.
        let single = cell.replace("\"\"", "");
        Some(if single.contains('"') { cell.into() } else { cell.replace("\"\"", "\"").into() })
    }

    /// Finds the next quotation mark that can close one, and the line it stands in.
    fn find_closing(&self, start: usize) -> (usize, usize) {
        let bytes = self.text.as_bytes();
        let (mut at, mut are_doubled) = (start, true);
        while let Some(found) =
            bytes.get(at..).and_then(|rest| rest.iter().position(|byte| *byte == b'"'))
        {
            let mut quote = at + found;
            if self.byte(quote + 1) == Some(b'"') {
                if are_doubled || self.ends_cell(quote + 2).is_none() {
                    at = quote + 2;
                    continue;
                }
                quote += 1; // A word in quotation marks at the very end.
            }
            if self.ends_cell(quote + 1).is_some() {
                let cell = bytes.get(start..quote).unwrap_or_default();
                return (quote, self.line + cell.split(|byte| *byte == b'\n').count() - 1);
            }
            // Inches, or a quotation mark that was not doubled.
            (at, are_doubled) = (quote + 1, false);
        }
        (usize::MAX, usize::MAX)
    }

    /// Returns where a cell ends whose closing quotation mark was just before: spaces may
    /// follow it.
    fn ends_cell(&self, from: usize) -> Option<usize> {
        let mut at = from;
        loop {
            match self.byte(at) {
                None | Some(b'\n' | b'\r') => return Some(at),
                Some(byte) if byte == self.delimiter => return Some(at),
                Some(b' ') => at += 1,
                Some(_) => return None,
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use core::fmt::Write as _;

    use super::*;

    fn rows(text: &str, delimiter: u8) -> Vec<Vec<String>> {
        let (mut reader, mut cells, mut rows) =
            (Rows::new(text, delimiter), Vec::new(), Vec::new());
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
        assert_eq!(rows(text, b';'), expected);
    }

    /// As programs write them that have never heard of doubling.
    #[test]
    fn quotation_marks_inside_may_stand_alone() {
        let text = "\"sa \"hej\" och \"hej då\"\";\"x\"\n1;2\n";
        assert_eq!(rows(text, b';'), [["sa \"hej\" och \"hej då\"", "x"], ["1", "2"]]);
    }

    #[test]
    fn a_quotation_that_never_ends_spoils_one_cell() {
        let mut text = String::from("1;\"öppen\n");
        for number in 0..5_000 {
            writeln!(text, "{number};ok").unwrap();
        }
        assert_eq!(rows(&text, b';').len(), 5_001);
        text.push_str("5001;\"ok\"\n");
        let rows = rows(&text, b';');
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
}
