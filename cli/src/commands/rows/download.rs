//! The downloads of `dela rows`: a whole result in a chosen format, to stdout or to a file.
//!
//! Invariant: the command succeeds only if it has every requested row, also from an older node that
//! returns them in pages. A file appears only when it is complete.

use std::io::{self, BufRead as _, BufReader, Read};
use std::path::Path;

use clap::ValueEnum;
use indicatif::{HumanBytes, ProgressBar};

use super::{Caveats, RowsArgs, with_query};
use crate::client::{Client, ClientError, RowDownload, RowStream, TableName};
use crate::error::Error;
use crate::output::{Output, count, write_file};

/// The page size for an older node that refuses to return a whole result as JSON Lines. It is that
/// node's limit.
const PAGE_ROWS: u64 = 1_000;

/// The page size for CSV, of which an older node returns at most 64 MiB at a time.
const CSV_PAGE_ROWS: u64 = 20_000;

/// The size of the reads from the node.
const READ_BYTES: usize = 256 * 1024;

/// The format of a download.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub(crate) enum Format {
    /// CSV with commas and decimal points, for programs
    Csv,
    /// CSV with semicolons, decimal commas and escaped formulas, for Swedish spreadsheets
    CsvSemicolon,
    /// One JSON object per line
    Jsonl,
    /// Features for a map, from a table with coordinates
    Geojson,
    /// Parquet, with typed columns
    Parquet,
    /// An Excel workbook
    Xlsx,
}

impl Format {
    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Csv => "csv",
            Self::CsvSemicolon => "csv-semicolon",
            Self::Jsonl => "jsonl",
            Self::Geojson => "geojson",
            Self::Parquet => "parquet",
            Self::Xlsx => "xlsx",
        }
    }

    const fn is_text(self) -> bool {
        !matches!(self, Self::Parquet | Self::Xlsx)
    }

    /// Returns whether pages in this format can be joined into one result.
    const fn can_be_joined(self) -> bool {
        matches!(self, Self::Csv | Self::CsvSemicolon | Self::Jsonl)
    }

    /// Returns the stated format, or else that of the file to write.
    pub(crate) fn choose(
        stated: Option<Self>,
        path: Option<&Path>,
        output: &Output,
    ) -> Result<Option<Self>, Error> {
        let format = match (stated, path) {
            (Some(format), _) => format,
            (None, Some(path)) => Self::from_path(path)?,
            (None, None) => return Ok(None),
        };
        if !format.is_text() && unless_stdout(path).is_none() && output.is_terminal() {
            let name = format.name();
            return Err(Error::usage(format!("{name} cannot be shown in a terminal"))
                .hint(format!("save it with `-o rows.{name}`")));
        }
        Ok(Some(format))
    }

    /// Writes a download to a file, or to stdout.
    pub(crate) fn write(
        self,
        body: impl Read,
        path: Option<&Path>,
        output: &mut Output,
    ) -> Result<(), Error> {
        let Some(path) = unless_stdout(path) else {
            let is_json = matches!(self, Self::Jsonl | Self::Geojson);
            return Ok(if is_json { output.json_lines(body) } else { output.stream(body) }?);
        };
        let hint = "choose a path in an existing folder, on a disk with free space";
        write_file(path, body).map(drop).map_err(|error| Error::cannot_save(path, error, hint))
    }

    fn from_path(path: &Path) -> Result<Self, Error> {
        let extension = path.extension().unwrap_or_default().to_string_lossy().to_lowercase();
        match extension.as_str() {
            "csv" => Ok(Self::Csv),
            "jsonl" | "ndjson" => Ok(Self::Jsonl),
            "geojson" => Ok(Self::Geojson),
            "parquet" => Ok(Self::Parquet),
            "xlsx" => Ok(Self::Xlsx),
            _ => Err(Error::usage(format!("the name {} does not tell a format", path.display()))
                .hint("end it with .csv, .jsonl, .geojson, .parquet or .xlsx, or use `--format`")),
        }
    }
}

fn unless_stdout(path: Option<&Path>) -> Option<&Path> {
    path.filter(|path| *path != Path::new("-"))
}

impl RowsArgs {
    /// Returns the download format that the flags select, or `None` to show a table.
    pub(super) fn download_format(&self, output: &Output) -> Result<Option<Format>, Error> {
        let flags = [(self.csv, Format::Csv), (self.jsonl, Format::Jsonl)];
        let flagged = flags.into_iter().find_map(|(is_set, format)| is_set.then_some(format));
        Format::choose(self.format.or(flagged), self.output.as_deref(), output)
    }

    /// Returns the file to write; `-` is stdout.
    fn path(&self) -> Option<&Path> {
        unless_stdout(self.output.as_deref())
    }

    /// Downloads all rows, or as many as are requested.
    pub(super) fn download(
        &self,
        client: &Client,
        table: TableName<'_>,
        format: Format,
        output: &mut Output,
    ) -> Result<(), Error> {
        let mut pages = Pages { args: self, client, table, format, page_rows: u64::MAX };
        let offset = self.offset.unwrap_or_default();
        let first_page = output.with_spinner("waiting for the node", || pages.first(offset))?;
        let caveats = self.print_caveats(client, table, &first_page, output)?;

        let RowStream { body, total, next } = first_page.stream;
        let limit = self.limit.unwrap_or(u64::MAX);
        let expected_rows = total.map(|total| total.saturating_sub(offset).min(limit));
        let (meter, bar) = self.start_progress(format, expected_rows, first_page.bytes, output);

        let all_pages =
            AllPages { pages, body, after: offset, next, total, meter, bar: bar.clone() };
        let result =
            format.write(BufReader::with_capacity(READ_BYTES, all_pages), self.path(), output);
        bar.finish_and_clear();
        result?;

        if total == Some(0) || caveats.has_no_rows() {
            return Err(self.no_rows_error(table));
        }
        if let (Some(path), Some(rows)) = (self.path(), expected_rows) {
            output.say(&format!("wrote {} to {}", count(rows, "row", "rows"), path.display()));
        }
        Ok(())
    }

    fn start_progress(
        &self,
        format: Format,
        expected_rows: Option<u64>,
        expected_bytes: Option<u64>,
        output: &Output,
    ) -> (Meter, ProgressBar) {
        let prints_to_terminal = self.path().is_none() && output.is_terminal();
        if prints_to_terminal {
            // A bar would be drawn between the rows.
            (Meter::Bytes, ProgressBar::hidden())
        } else if format.is_text()
            && let Some(rows) = expected_rows
        {
            (Meter::Lines, output.item_progress(rows, "downloading"))
        } else if let Some(bytes) = expected_bytes {
            (Meter::Bytes, output.byte_progress(bytes, "downloading"))
        } else {
            (Meter::Unbounded, output.spinner("downloading"))
        }
    }

    /// Prints the caveats of a download that has started, and returns them.
    fn print_caveats(
        &self,
        client: &Client,
        table: TableName<'_>,
        download: &RowDownload,
        output: &mut Output,
    ) -> Result<Caveats, Error> {
        // An aggregate returns one row even if no row matches.
        let is_aggregate = self.grouping.parameters().next().is_some();
        let may_have_no_rows = is_aggregate && download.stream.total == Some(1);
        let is_combined_table = download.version.is_some();
        let may_have_caveats = download.has_warnings || may_have_no_rows || is_combined_table;
        if !may_have_caveats {
            return Ok(Caveats::default());
        }

        // The caveats come from a second request, so they apply only if the table is still the
        // same.
        let caveats = self.fetch_caveats(client, table)?;
        let is_same_table = match (&caveats.sources, &download.version) {
            (Some(sources), Some(version)) => {
                sources.version == *version && sources.partial == download.is_partial
            }
            (None, None) => true,
            _ => false,
        };
        if is_same_table {
            caveats.print(table, output);
            return Ok(caveats);
        }

        if download.is_partial {
            output.warning("The download is partial: some shared rows are missing.");
        }
        output.warning(
            "The table has changed since the download began; repeat it to get its sources.",
        );
        Ok(Caveats::default())
    }
}

/// Requests the pages of a result. A current node returns all rows in the first page.
struct Pages<'a> {
    args: &'a RowsArgs,
    client: &'a Client,
    table: TableName<'a>,
    format: Format,
    /// The most rows that are requested at a time.
    page_rows: u64,
}

impl Pages<'_> {
    /// Returns the offset after the last requested row.
    fn end(&self) -> u64 {
        let offset = self.args.offset.unwrap_or_default();
        self.args.limit.map_or(u64::MAX, |limit| offset.saturating_add(limit))
    }

    fn request(&self, after: u64) -> Result<RowDownload, ClientError> {
        let remaining = self.args.limit.map_or(u64::MAX, |_| self.end().saturating_sub(after));
        let limit = Some(remaining.min(self.page_rows)).filter(|limit| *limit < u64::MAX);
        // Without either, the node serves a whole table as Parquet from its cache.
        let parameters = self.args.parameters(limit, Some(after).filter(|after| *after > 0));
        with_query(&parameters, |query| {
            self.client.row_download(self.table, query, self.format.name())
        })
    }

    fn first(&mut self, offset: u64) -> Result<RowDownload, ClientError> {
        let whole_result = self.request(offset);
        // An older node refuses a download that is too long with 400, so it is requested again in
        // pages. Any other cause of a 400 recurs then.
        let is_refused = whole_result.as_ref().is_err_and(|error| error.status() == Some(400));
        if is_refused && self.format.can_be_joined() {
            self.page_rows = if self.format == Format::Jsonl { PAGE_ROWS } else { CSV_PAGE_ROWS };
            return self.request(offset);
        }

        // If the node has cut the result short, the later pages must be within its limit.
        if self.format == Format::Jsonl {
            self.page_rows = PAGE_ROWS;
        }
        whole_result
    }
}

/// How the progress of a download is measured.
#[derive(Debug, Clone, Copy)]
enum Meter {
    /// In lines, which approximate the rows.
    Lines,
    /// In bytes, with a known total.
    Bytes,
    /// In bytes, with an unknown total.
    Unbounded,
}

/// A reader that concatenates the bodies of all pages.
struct AllPages<'a> {
    pages: Pages<'a>,
    body: Box<dyn Read>,
    /// The offset of the current page.
    after: u64,
    next: Option<u64>,
    total: Option<u64>,
    meter: Meter,
    bar: ProgressBar,
}

impl AllPages<'_> {
    /// Moves to the next page. Returns whether there is one.
    fn turn_page(&mut self) -> io::Result<bool> {
        let Some(next_offset) = self.next.filter(|next_offset| *next_offset < self.pages.end())
        else {
            return Ok(false);
        };
        let interruption = |reason: &str| {
            let node = self.pages.client.node().to_string();
            let reason = reason.to_owned();
            io::Error::other(ClientError::BrokenOff { node, reason })
        };
        if next_offset <= self.after || !self.pages.format.can_be_joined() {
            return Err(interruption("the node returned only some of the rows"));
        }

        let stream = self.pages.request(next_offset).map_err(io::Error::other)?.stream;
        if stream.total != self.total {
            return Err(interruption("the table changed during the download"));
        }

        let mut body = BufReader::new(stream.body);
        if self.pages.format != Format::Jsonl {
            // Every page starts with the names of the columns.
            body.skip_until(b'\n')?;
        }
        self.body = Box::new(body);
        self.after = next_offset;
        self.next = stream.next;
        Ok(true)
    }

    fn show_progress(&self, bytes: &[u8]) {
        if self.bar.is_hidden() {
            return;
        }
        let line_breaks = || bytes.split(|byte| *byte == b'\n').count() - 1;
        let advance = match self.meter {
            Meter::Lines => line_breaks(),
            Meter::Bytes | Meter::Unbounded => bytes.len(),
        };
        let position = self.bar.position().saturating_add(advance as u64);
        // A header, or a cell with line breaks, gives more lines than rows.
        let bar_end = self.bar.length().unwrap_or(u64::MAX);
        self.bar.set_position(position.min(bar_end));
        if matches!(self.meter, Meter::Unbounded) {
            self.bar.set_message(format!("downloading {}", HumanBytes(position)));
        }
    }
}

impl Read for AllPages<'_> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let read = self.body.read(buffer)?;
            if read > 0 || buffer.is_empty() || !self.turn_page()? {
                self.show_progress(buffer.get(..read).unwrap_or_default());
                return Ok(read);
            }
        }
    }
}
