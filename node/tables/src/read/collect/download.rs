//! Decides whether a download is a whole file, or the first page of a table.
//!
//! Invariant: a download that has all the rows, in the right format, is kept byte for byte.

use std::io::Write;

use super::linked::{LinkedPage, is_json_body};
use super::pager::{self, Options, has_sign_of_paging};
use super::ways::is_later_page;
use super::{
    Api, Collected, Ending, Failure, FileFormat, PageRequest, RowWriter, Server, parse_url,
};

/// A URL of no known API, and the file that is wanted from it.
pub(super) struct Download<'a> {
    pub(super) url: &'a str,
    /// The format in which pages are joined, if the file's name allows one.
    pub(super) format: Option<FileFormat>,
    /// Whether a whole table in another format is converted.
    pub(super) converts: bool,
    /// Whether nested objects become columns.
    pub(super) flattens: bool,
}

fn cannot_join() -> Failure {
    Failure::new("the response is one page of several, which only a .csv or .json file can join")
}

impl Download<'_> {
    pub(super) fn collect(
        &self,
        server: Server<'_>,
        spool: &mut dyn Write,
    ) -> Result<Collected, Failure> {
        let response = server(&PageRequest { url: self.url.to_owned(), ..PageRequest::default() })?;
        let url = parse_url(self.url)?;
        let page = match LinkedPage::read(&response, &url, &mut None) {
            Ok(page) => page,
            Err(error) if response.next.is_some() => return Err(error),
            // The review of the file reports what it is.
            Err(_) => return Err(Failure::NotNeeded),
        };

        let needs_conversion = self.needs_conversion(&page, &response.body);
        let flattens = self.flattens && self.format.is_some() && page.has_objects();
        // Only a body can make the reader warn that a file is partial.
        let is_cut_by_headers = response.next.is_some() || response.total > Some(page.rows);

        if page.others.has_earlier || is_later_page(&url) {
            if needs_conversion || is_cut_by_headers {
                let reason = "the response is one page of several; give the URL of the first";
                return Err(Failure::new(reason));
            }
            let ending = Some(Ending::Unknown);
            return Ok(Collected { ending, is_download: true, ..Collected::default() });
        }
        if !needs_conversion && !flattens && !has_sign_of_paging(&page, &url) {
            return Err(Failure::NotNeeded);
        }

        // RowStore and CKAN link to a next page even when the response has all rows.
        let has_all_rows = page.others.total == Some(page.rows);
        let is_linked = response.next.is_some() || page.others.next.is_some() && !has_all_rows;
        let may_keep_first = !needs_conversion && !is_cut_by_headers && !is_linked;
        drop(page);

        // The pager begins with the response that has already been fetched.
        let mut first_response = Some(response);
        let mut replaying_server =
            |request: &PageRequest| first_response.take().map_or_else(|| server(request), Ok);
        let writer = RowWriter::new(self.format.unwrap_or(FileFormat::Json), spool);
        let options = Options { flattens: self.flattens && self.format.is_some(), may_keep_first };
        let collected = pager::collect(Api::Linked, &url, &mut replaying_server, writer, options)?;
        if self.format.is_none() && !collected.is_download {
            return Err(cannot_join());
        }
        Ok(collected)
    }

    /// Returns whether the response is JSON although the file is to be CSV, or the other way round.
    fn needs_conversion(&self, page: &LinkedPage, body: &[u8]) -> bool {
        let is_json = is_json_body(body);
        let has_other_format =
            self.format.is_some_and(|format| (format == FileFormat::Csv) == is_json);
        let is_table = page.rows > 0 || is_json;
        self.converts && is_table && has_other_format
    }
}
