//! Reads a delimited text file as a table: chooses its syntax, and fills a grid with its rows.
//!
//! Invariant: every line is a row of the grid, also a comment, so a dialect can name any of them.

mod preamble;

use super::as_other;
use super::delimited::{self, Rows, Syntax};
use super::input::Input;
use super::layout::{self, SheetContext};
use crate::limits::CELL_LINES_MAX;
use crate::model::grid::{Block, Grid, GridBudget, Marks};
use crate::model::leftovers::Leftovers;
use crate::model::table::Table;
use crate::schema::Dialect;
use crate::text::sentence::{Refusal, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};
use preamble::Parts;

/// Lines of one cell that are longer than this on average are prose.
const PROSE_LINE_BYTES: usize = 300;

/// The number of rows is estimated after one of this many parts of a file.
const SAMPLE_PARTS: usize = 32;

/// Reads delimited text.
pub(super) fn read(file: &str, dialect: Dialect) -> Result<Table, Refusal> {
    let stated = stated_delimiter(&dialect);
    let parts = preamble::split(file, stated);
    let is_one_column = dialect.delimiter == Some('\0');
    let stated_delimiter_splits = stated.is_some_and(|mark| delimited::splits(parts.body, mark));
    if parts.delimiter.is_none()
        && !(is_one_column || stated_delimiter_splits)
        && parts.body.starts_with('"')
        && let Some(lines) = delimited::unwrapped(parts.body)
    {
        let file = [parts.preamble, &lines].concat();
        let mut table = read_parts(&file, &preamble::split(&file, stated), dialect)?;
        table.leftovers.give_up();
        return Ok(table);
    }
    read_parts(file, &parts, dialect)
}

fn read_parts(file: &str, parts: &Parts<'_>, dialect: Dialect) -> Result<Table, Refusal> {
    let mut reader = Reader::new(file, parts, dialect, file.len());
    // A cell that has only NUL padding is dropped, and the privacy check may take the file as binary.
    if file.contains('\0') {
        reader.around.leftovers.give_up();
    }
    reader.add_rows(parts.body, true);
    reader.finish()
}

/// Reads a large file in pieces. Returns `None` if it must be read whole.
pub(super) fn read_pieces(input: &Input<'_>, dialect: &Dialect) -> Option<Table> {
    let mut pieces = input.pieces(dialect.encoding.as_deref())?;
    let parts = preamble::split(&pieces.text, stated_delimiter(dialect));
    if parts.delimiter.is_none() || parts.preamble.len() >= parts.body.len() / 2 {
        return None;
    }

    let mut reader = Reader::new(&pieces.text, &parts, dialect.clone(), input.length);
    let mut start = parts.preamble.len();
    // A legacy encoding grows when it is decoded.
    reader.grid.left.add_bytes(input.length);
    loop {
        let body = pieces.text.get(start..)?.trim_end_matches('\u{1a}');
        let mut doubts = Vec::new();
        let escapes = choose_escapes(body, reader.syntax, dialect.backslash_escapes, &mut doubts);
        let contradicts_syntax =
            || escapes != reader.syntax.backslash_escapes && delimited::has_escaped_quote(body);
        if !doubts.is_empty() || contradicts_syntax() {
            return None;
        }

        let consumed_bytes = core::mem::take(&mut start) + reader.add_rows(body, pieces.is_last());
        if pieces.is_last() {
            let mut table = reader.finish().ok()?;
            pieces.decoded?.record_in(&mut table);
            return Some(table);
        }
        pieces.advance(consumed_bytes)?;
    }
}

fn stated_delimiter(dialect: &Dialect) -> Option<char> {
    dialect.delimiter.filter(|mark| !['\0', '"', '\n', '\r'].contains(mark))
}

/// A table whose rows are being read.
struct Reader {
    syntax: Syntax,
    grid: Grid,
    around: SheetContext,
    warnings: Vec<Warning>,
    delimiter_doubt: Option<Warning>,
    /// The number of the first row with a quotation mark that is never closed.
    open_quote: Option<usize>,
    /// The numbers of the first rows that such a mark has merged into one: the first and the last.
    merged_rows: Option<(usize, usize)>,
    /// The length of the body, and how much of it has been read.
    length: usize,
    read: usize,
    is_reserved: bool,
}

impl Reader {
    /// Chooses the syntax and reads the preamble. `text` is split into `parts`, and may be only the
    /// start of `length` bytes.
    fn new(text: &str, parts: &Parts<'_>, dialect: Dialect, length: usize) -> Self {
        let mut warnings = Vec::new();
        let mut syntax = Syntax::new(choose_delimiter(parts, dialect.delimiter, &mut warnings));
        syntax.backslash_escapes =
            choose_escapes(parts.body, syntax, dialect.backslash_escapes, &mut warnings);
        syntax.skips_spaces =
            syntax.delimiter.is_some() && delimited::is_spaced(parts.body, syntax);

        // The delimiter suggests the decimal mark: files with a decimal comma seldom use commas to
        // separate.
        let marks = match syntax.delimiter {
            Some(',') => Marks::PointLikely,
            Some(';') | None => Marks::CommaLikely,
            Some(_) => Marks::Unknown,
        };
        let delimiter_doubt =
            if dialect.delimiter.is_none() { delimiter_doubt(parts.body, syntax) } else { None };

        let mut leftovers = Leftovers::new(text, length, syntax.delimiter);
        leftovers.is_layout_inferred = syntax.delimiter == parts.delimiter;
        leftovers.add_lines(parts.preamble);

        let mut around = SheetContext { marks, dialect, leftovers, ..SheetContext::default() };
        let mut grid = Grid::new(GridBudget::of(length));
        let mut cells = Vec::new();
        for (_, line) in preamble::lines(parts.preamble) {
            Rows::new(line, syntax).read(&mut cells);
            grid.add(cells.iter().map(|cell| &**cell).enumerate());
            around.above.resize_with(grid.rows, || preamble::comment(line));
            around.lengths.resize(grid.rows, cells.len().try_into().unwrap_or(u16::MAX));
        }

        let length = length - parts.preamble.len();
        Self {
            syntax,
            grid,
            around,
            warnings,
            delimiter_doubt,
            open_quote: None,
            merged_rows: None,
            length,
            read: 0,
            is_reserved: false,
        }
    }

    /// Adds rows, and returns their bytes. It stops before a quoted cell that may end in a later piece.
    fn add_rows(&mut self, body: &str, is_last: bool) -> usize {
        let grid = &mut self.grid;
        let lengths = &mut self.around.lengths;
        let mut rows = Rows::new(body, self.syntax);
        let mut cells = Vec::new();
        let mut block = Block::for_text(body);

        // A quotation mark that is still open this many lines before the end cannot close in a
        // later piece.
        let open_quotes_certain_until = if is_last {
            body.len()
        } else {
            memchr::memrchr_iter(b'\n', body.as_bytes()).nth(CELL_LINES_MAX).unwrap_or(0)
        };
        let mut consumed_bytes = 0;

        while rows.read(&mut cells) {
            let is_open = core::mem::take(&mut rows.has_open_quote);
            if is_open && rows.position() > open_quotes_certain_until {
                break;
            }
            if rows.irregular_cells > 0 {
                self.around
                    .leftovers
                    .add_lines(body.get(consumed_bytes..rows.position()).unwrap_or_default());
            }
            consumed_bytes = rows.position();

            let cell_count = cells.len().try_into().unwrap_or(u16::MAX);
            let merged_lines = core::mem::take(&mut rows.merged_lines);
            let opens_quote = is_open && self.open_quote.is_none();
            let merges_rows = merged_lines > 0 && self.merged_rows.is_none();
            // The first row with each fault is added singly, because its warning needs the row's
            // number.
            let needs_number = opens_quote || merges_rows;
            if !needs_number && block.take(&mut cells) {
                lengths.push(cell_count);
                continue;
            }

            if !grid.add_block(&mut block) {
                break;
            }
            if !self.is_reserved && self.read + consumed_bytes >= self.length / SAMPLE_PARTS {
                grid.reserve(self.length, self.read + consumed_bytes);
                self.is_reserved = true;
            }

            if !needs_number && block.take(&mut cells) {
                lengths.push(cell_count);
            } else if grid.add(cells.iter().map(|cell| &**cell).enumerate()) {
                lengths.resize(grid.rows, cell_count);
                let row = grid.row_number(grid.rows.saturating_sub(1));
                if opens_quote {
                    self.open_quote = Some(row);
                }
                if merges_rows {
                    self.merged_rows = Some((row, row + merged_lines));
                }
            } else {
                break;
            }
        }

        grid.add_block(&mut block);
        lengths.truncate(grid.rows);
        self.read += consumed_bytes;
        if grid.is_cut { body.len() } else { consumed_bytes }
    }

    fn finish(self) -> Result<Table, Refusal> {
        let Self { syntax, mut grid, around, mut warnings, .. } = self;
        grid.merge_duplicates();

        if let Some((first, last)) = self.merged_rows {
            let message = sentence!(
                "Ett citattecken på rad {first} stängs aldrig, så allt från rad {first} till rad \
                 {last} lästes som en enda rad.",
                "A quotation mark in row {first} is never closed, so everything from row {first} \
                 to row {last} was read as one row."
            );
            warnings.push(Warning::from_code(WarningCode::QuoteUnclosed, message));
        }
        if let Some(row) = self.open_quote {
            let message = sentence!(
                "Ett citattecken på rad {row} stängs aldrig; det lästes som ett vanligt tecken.",
                "A quotation mark in row {row} is never closed; it was read as an ordinary character."
            );
            warnings.push(Warning::from_code(WarningCode::QuoteUnclosed, message));
        }

        let rows = grid.rows.saturating_sub(around.above.len());
        let is_unsplit = syntax.delimiter.is_none() && around.dialect.delimiter.is_none();
        if rows == 0 || (is_unsplit && self.length / rows > PROSE_LINE_BYTES) {
            let message = say("Filen är text utan kolumner.", "the file is text without columns");
            return Err(Refusal::with_hint(message, as_other()));
        }

        let mut table = layout::table(grid, around)
            .ok_or_else(|| Refusal::new(say("Filen är tom.", "the file is empty")))?;
        table.dialect.delimiter = Some(syntax.delimiter.unwrap_or('\0'));
        table.dialect.backslash_escapes = Some(syntax.backslash_escapes);
        for warning in warnings.into_iter().chain(self.delimiter_doubt) {
            table.warn(warning);
        }
        Ok(table)
    }
}

/// Returns the delimiter that the schema states, unless the file clearly has another.
fn choose_delimiter(
    parts: &Parts<'_>,
    stated: Option<char>,
    warnings: &mut Vec<Warning>,
) -> Option<char> {
    let mark = match stated {
        None => return parts.delimiter,
        Some('\0') => return None,
        Some(mark) => mark,
    };
    let has_no_other = parts.delimiter.is_none_or(|found| found == mark);
    let can_delimit = !['"', '\n', '\r'].contains(&mark);
    if can_delimit && (has_no_other || delimited::splits(parts.body, mark)) {
        return stated;
    }
    let message = sentence!(
        "Filens kolumner skiljs inte åt av {mark:?}. Avgränsaren fick avgöras av innehållet.",
        "The file's columns are not separated by {mark:?}. The delimiter was inferred."
    );
    warnings.push(Warning::from_code(WarningCode::SchemaMisfit, message));
    parts.delimiter
}

/// Returns whether backslashes escape quotation marks. They do if that gives fewer faults.
fn choose_escapes(
    body: &str,
    syntax: Syntax,
    stated: Option<bool>,
    warnings: &mut Vec<Warning>,
) -> bool {
    if !delimited::has_escaped_quote(body) && (stated != Some(true) || !body.contains('"')) {
        return stated.unwrap_or(false);
    }

    let [faults_without_escapes, faults_with_escapes] = [false, true].map(|backslash_escapes| {
        delimited::count_faults(body, Syntax { backslash_escapes, ..syntax })
    });
    let escapes = stated.unwrap_or(faults_with_escapes < faults_without_escapes);
    let (chosen_faults, other_faults) = if escapes {
        (faults_with_escapes, faults_without_escapes)
    } else {
        (faults_without_escapes, faults_with_escapes)
    };
    let (chosen_stray_quotes, _) = chosen_faults;
    let (other_stray_quotes, _) = other_faults;
    let is_doubtful = match stated {
        Some(_) => chosen_stray_quotes > 0 && other_stray_quotes == 0,
        None => chosen_stray_quotes > 0 || chosen_faults == other_faults,
    };

    if is_doubtful {
        let message = say(
            "Det är oklart om citattecken inne i värden skrivs \\\" eller \"\". Värden med \
             citattecken eller omvända snedstreck kan ha lästs fel.",
            "It is unclear whether quotation marks inside values are written \\\" or \"\". Values \
             with quotation marks or backslashes may have been misread.",
        );
        warnings.push(Warning::from_code(WarningCode::QuotesIrregular, message));
    }
    escapes
}

/// Returns a warning if an inferred delimiter may be wrong.
fn delimiter_doubt(body: &str, syntax: Syntax) -> Option<Warning> {
    let rival = delimited::rival(body, syntax);
    let message = match (syntax.delimiter, rival) {
        (Some(chosen), Some(rival)) => sentence!(
            "Kolumnerna skildes åt vid {chosen:?}, men avgränsaren kan vara {rival:?}.",
            "The columns were split at {chosen:?}, but the delimiter may be {rival:?}."
        ),
        (None, _) if rival.is_some() || has_other_delimiter(body) => say(
            "Filen lästes som en enda kolumn, men raderna verkar bestå av flera värden. Ange \
             vilket tecken som skiljer dem åt.",
            "The file was read as a single column, but its rows seem to have several values. \
             State the character that separates them.",
        ),
        _ => return None,
    };
    Some(Warning::from_code(WarningCode::DelimiterGuessed, message))
}

/// Returns whether the first lines all split into equally many parts at an unusual delimiter.
fn has_other_delimiter(body: &str) -> bool {
    const LINES: usize = 20;
    let lines = preamble::lines(body).map(|(_, line)| line).filter(|line| !is_blank(line));
    let lines: Vec<&str> = lines.take(LINES).collect();
    [' ', ':', '^', '~', '¦', '§', '\u{1f}'].into_iter().any(|mark| {
        let count_fields = |line: &&str| line.split(mark).filter(|part| !part.is_empty()).count();
        let first_line_fields = lines.first().map_or(0, count_fields);
        lines.len() > 2
            && first_line_fields > 1
            && lines.iter().all(|line| count_fields(line) == first_line_fields)
    })
}
