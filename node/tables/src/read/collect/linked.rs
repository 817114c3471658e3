//! Reads the pages of an API of no known kind, as JSON or as delimited text.
//!
//! Invariant: a response that states that there are more rows leads to a next page, or to an error.

use serde_json::json;
use url::Url;

use super::api::with;
use super::page::{decode, members, no_rows};
use super::{Failure, FileFormat, PageParameter, PageResponse};
use crate::read::json::is_json;
use crate::read::json::paging::page::{JsonPage, OtherRows};
use crate::read::{Hint, read_with};
use crate::schema::{Dialect, TableSchema};
use crate::text::warning::WarningCode;

/// The form that all pages must share. Delimited text has no syntax to show that it is whole.
#[derive(Clone, PartialEq, Eq)]
pub(super) enum PageForm {
    /// JSON with its rows under these keys.
    Json(Vec<String>),
    Delimited {
        header: Vec<String>,
        ends_with_newline: bool,
    },
}

/// One response, with the statements of both its body and its headers.
pub(super) struct LinkedPage {
    /// JSON with the rows in `value`, or GeoJSON.
    pub(super) json: String,
    rows: u64,
    pub(super) others: OtherRows,
}

impl LinkedPage {
    /// Reads a response. The first one sets `form`.
    pub(super) fn read(
        response: &PageResponse,
        form: &mut Option<PageForm>,
    ) -> Result<Self, Failure> {
        let mut geojson = None;
        let (rows, mut others) = if is_json_body(&response.body) {
            let path = match form {
                Some(PageForm::Json(path)) => Some(path.as_slice()),
                Some(PageForm::Delimited { .. }) => return Err(no_rows()),
                None => None,
            };
            let json = decode(response.body.clone(), None)?;
            let page = JsonPage::read(&json, path).ok_or_else(no_rows)?;
            *form = Some(PageForm::Json(page.path));
            if members(&json).text("type") == "FeatureCollection" {
                geojson = Some(json);
            }
            (page.rows, page.others)
        } else if matches!(text_of(&response.body).first(), None | Some(b'<' | b'[' | b'{')) {
            return Err(no_rows());
        } else {
            (delimited_rows(&response.body, form).ok_or_else(no_rows)?, OtherRows::default())
        };

        others.next = others.next.or_else(|| response.next.clone());
        others.total = others.total.max(response.total);
        let json = geojson.unwrap_or_else(|| format!(r#"{{"value":[{}]}}"#, rows.join(",")));
        Ok(Self { json, rows: rows.len() as u64, others })
    }

    /// Returns the URL of the page after this one, which was at `url` after `earlier_pages` pages with
    /// `earlier_rows` rows. Without a link, the URL's own page number or offset is advanced.
    pub(super) fn next(
        &self,
        url: &Url,
        earlier_pages: usize,
        earlier_rows: u64,
    ) -> Result<Option<String>, Failure> {
        let OtherRows { total, pages, next, has_later, .. } = &self.others;
        let rows = earlier_rows + self.rows;
        let lacks_rows = *total > Some(rows);
        // Some servers link to a next page for ever.
        if self.rows == 0 && total.is_some() && !lacks_rows {
            return Ok(None);
        }
        if next.is_some() || !(lacks_rows || *has_later || *pages > Some(earlier_pages + 1)) {
            return Ok(next.clone());
        }

        let steps = [(PageParameter::Number, 1), (PageParameter::Offset, self.rows)];
        for (parameter, step) in steps {
            if self.rows > 0
                && let Some((name, value)) = parameter.find(url)
            {
                return Ok(Some(
                    with(url, &[(&name, &value.saturating_add(step).to_string())]).into(),
                ));
            }
        }
        let stated = match total {
            Some(total) if lacks_rows => format!("{total} rows"),
            _ => "that it has more rows".to_owned(),
        };
        Err(Failure::new(format!(
            "the server states {stated}, but returned {rows} and no link to the others; if it has \
             pages, give the URL of the first with its number or offset, such as `page=1`"
        )))
    }
}

fn text_of(body: &[u8]) -> &[u8] {
    body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body).trim_ascii_start()
}

fn is_json_body(body: &[u8]) -> bool {
    is_json(&String::from_utf8_lossy(text_of(body)))
}

/// Returns whether the pager must write the file, because a download is the first of several pages or
/// is not in the `required` format. Any other download is kept byte for byte.
pub(super) fn needs_collecting(
    download: &PageResponse,
    url: &Url,
    required: Option<FileFormat>,
) -> Result<bool, Failure> {
    let page = match LinkedPage::read(download, &mut None) {
        Ok(page) => page,
        Err(error) if download.next.is_some() => return Err(error),
        // The review of the file reports what it is.
        Err(_) => return Ok(false),
    };

    let is_misnamed = (page.rows > 0 || is_json_body(&download.body))
        && required
            .is_some_and(|format| (format == FileFormat::Csv) == is_json_body(&download.body));
    let is_page_by_headers = download.next.is_some() || download.total > Some(page.rows);
    let has_all_rows = page.others.total == Some(page.rows) && !page.others.is_partial_file;
    let continues = !has_all_rows && matches!(page.next(url, 0, 0), Ok(Some(_)));
    let is_later_page = page.others.has_earlier
        || PageParameter::Number.find(url).is_some_and(|(_, number)| number > 1);
    if is_later_page && is_misnamed {
        return Err(Failure::new("the response is one page of several; give the URL of the first"));
    }
    // A page that cannot be continued gets a warning when it is read, and is held.
    Ok(is_misnamed || is_page_by_headers || (continues && !is_later_page))
}

fn delimited_rows(body: &[u8], first: &mut Option<PageForm>) -> Option<Vec<String>> {
    let dialect =
        Dialect { header_rows: Some(vec![1]), footer_rows: Some(0), ..Dialect::default() };
    let tables =
        read_with(body, Hint::default(), &[TableSchema { dialect, ..TableSchema::default() }])
            .ok()?;
    let table = tables.first().filter(|table| table.is_whole())?;
    let form = PageForm::Delimited {
        header: table.columns().iter().map(|column| column.key().to_owned()).collect(),
        ends_with_newline: body.ends_with(b"\n"),
    };
    let damage = [WarningCode::RowsUneven, WarningCode::QuoteUnclosed];
    let is_damaged = table.warnings().iter().any(|warning| warning.is_any_of(&damage));
    if is_damaged || *first.get_or_insert_with(|| form.clone()) != form {
        return None;
    }
    let rows = (0..table.rows()).map(|row| {
        let cells = table
            .columns()
            .iter()
            .map(|column| format!("{}:{}", json!(column.key()), json!(column.value(row))));
        format!("{{{}}}", cells.collect::<Vec<_>>().join(","))
    });
    Some(rows.collect())
}
