//! The downloads of `dela rows`: a whole result in a chosen format, to stdout or to a file.
//!
//! Invariant: the command succeeds only if it has every requested row, also from an older node that
//! returns them in pages. A file appears only when it is complete.

use std::io::{self, BufRead as _, BufReader, Read};
use std::path::Path;

use clap::ValueEnum;
use indicatif::{HumanBytes, ProgressBar};

use super::{Caveats, RowsArgs, with_query};
use crate::client::{Client, ClientError, RowDownload, TableName};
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
        if !format.is_text() && to_file(path).is_none() && output.is_terminal() {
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
        let Some(path) = to_file(path) else {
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

fn to_file(path: Option<&Path>) -> Option<&Path> {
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
        to_file(self.output.as_deref())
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
        let first = output.with_spinner("waiting for the node", || pages.first(offset))?;
        let caveats = self.print_caveats(client, table, &first, output)?;

        let RowDownload { stream, bytes, .. } = first;
        let total = stream.total;
        let limit = self.limit.unwrap_or(u64::MAX);
        let rows = total.map(|total| total.saturating_sub(offset).min(limit));
        let (meter, bar) = match (format.is_text(), rows, bytes) {
            // A bar would be drawn between the rows.
            _ if self.path().is_none() && output.is_terminal() => {
                (Meter::Bytes, ProgressBar::hidden())
            }
            (true, Some(rows), _) => (Meter::Lines, output.progress(rows, "downloading", false)),
            (_, _, Some(bytes)) => (Meter::Bytes, output.progress(bytes, "downloading", true)),
            _ => (Meter::Unbounded, output.spinner("downloading")),
        };

        let body = stream.body;
        let next = stream.next;
        let all = AllPages { pages, body, after: offset, next, total, meter, bar: bar.clone() };
        let written = format.write(BufReader::with_capacity(READ_BYTES, all), self.path(), output);
        bar.finish_and_clear();
        written?;

        self.require_rows(table, if caveats.has_no_rows() { 0 } else { total.unwrap_or(1) })?;
        if let (Some(path), Some(rows)) = (self.path(), rows) {
            output.say(&format!("wrote {} to {}", count(rows, "row", "rows"), path.display()));
        }
        Ok(())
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
        let may_have_no_rows =
            download.stream.total == Some(1) && self.grouping.parameters().next().is_some();
        if !(download.has_warnings || may_have_no_rows || download.version.is_some()) {
            return Ok(Caveats::default());
        }

        // The caveats come from a second request, so they apply only if the table is still the
        // same.
        let caveats = self.caveats(client, table)?;
        let described = caveats.sources.as_ref().map(|sources| (&sources.version, sources.partial));
        if described == download.version.as_ref().map(|version| (version, download.is_partial)) {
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
        with_query(&parameters, |it| self.client.row_download(self.table, it, self.format.name()))
    }

    fn first(&mut self, after: u64) -> Result<RowDownload, ClientError> {
        let first = self.request(after);

        // A node refuses a download that is too long with 400. Any other cause recurs with pages.
        let is_refused = first.as_ref().is_err_and(|error| error.status() == Some(400));
        let needs_pages = is_refused && self.format.can_be_joined();
        if self.format == Format::Jsonl {
            self.page_rows = PAGE_ROWS;
        } else if needs_pages {
            self.page_rows = CSV_PAGE_ROWS;
        }
        if needs_pages { self.request(after) } else { first }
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
        let Some(next) = self.next.filter(|next| *next < self.pages.end()) else {
            return Ok(false);
        };
        let broken = |reason: &str| {
            let node = self.pages.client.node().to_string();
            let reason = reason.to_owned();
            io::Error::other(ClientError::BrokenOff { node, reason })
        };
        if next <= self.after || !self.pages.format.can_be_joined() {
            return Err(broken("the node returned only some of the rows"));
        }

        let stream = self.pages.request(next).map_err(io::Error::other)?.stream;
        if stream.total != self.total {
            return Err(broken("the table changed during the download"));
        }

        let mut body = BufReader::new(stream.body);
        if self.pages.format != Format::Jsonl {
            // Every page starts with the names of the columns.
            body.skip_until(b'\n')?;
        }
        self.body = Box::new(body);
        self.after = next;
        self.next = stream.next;
        Ok(true)
    }

    fn show_progress(&self, bytes: &[u8]) {
        if self.bar.is_hidden() {
            return;
        }
        let amount = match self.meter {
            Meter::Lines => bytes.split(|byte| *byte == b'\n').count() - 1,
            Meter::Bytes | Meter::Unbounded => bytes.len(),
        };
        let position = self.bar.position().saturating_add(amount as u64);
        self.bar.set_position(position.min(self.bar.length().unwrap_or(u64::MAX)));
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
