//! Follows the pages of an API, and checks that together they are the whole table.

use std::collections::{BTreeSet, HashSet};

use url::Url;

use super::api::{PAGE_ROWS, parameter, with, with_end};
use super::page::{Page, decode, members, no_rows, number};
use super::writer::hash;
use super::{Api, Cell, Collected, Failure, PageRequest, RowWriter, Server, optional};
use crate::read::geometry;
use crate::read::json::raw::Members;
use crate::read::json::{esri, feature};

/// The most pages: ten million rows at RowStore's usual page size.
const PAGES_MAX: usize = 100_000;

/// The most consecutive pages without a new row. A spatial filter in ArcGIS gives such pages.
const STALLS_MAX: u32 = 50;

struct Pager<'a, 'w> {
    api: Api,
    start: Url,
    server: Server<'a>,
    writer: RowWriter<'w>,
    total: Option<u64>,
    offset: u64,
    page_rows: u64,
    /// The column that identifies a row, and the columns with ArcGIS's times.
    id: String,
    dates: BTreeSet<String>,
    /// The hashes of the earlier pages, of their URLs, and of their rows that have an id.
    seen: HashSet<u64>,
    stalls: u32,
}

pub(super) fn collect(
    api: Api,
    url: &str,
    server: Server<'_>,
    writer: RowWriter<'_>,
) -> Result<Collected, Failure> {
    let url =
        Url::parse(url).map_err(|error| Failure::new(format!("the URL is invalid: {error}")))?;
    let mut pager = Pager {
        api,
        start: api.start(&url),
        server,
        writer,
        total: None,
        offset: 0,
        page_rows: PAGE_ROWS,
        id: "_id".to_owned(),
        dates: BTreeSet::new(),
        seen: HashSet::new(),
        stalls: 0,
    };
    if api == Api::ArcGis {
        pager.describe_layer()?;
    }
    let counted = pager.count()?;
    pager.total = counted.filter(|_| api == Api::ArcGis);
    pager.follow()?;
    let rows = pager.writer.rows();
    if let Some((before, after)) =
        counted.zip(pager.count()?).filter(|(before, after)| before != after)
    {
        return Err(changed(before, after));
    }
    // RowStore's count ignores filters, and that of a WFS may be capped at its page size.
    let counted = counted.filter(|count| api == Api::Wfs && *count > rows);
    if let Some(total) = pager.total.or(counted).filter(|total| *total != rows) {
        return Err(Failure::new(format!("the server states {total} rows, but returned {rows}")));
    }
    Ok(pager.writer.finish())
}

fn changed(before: u64, after: u64) -> Failure {
    Failure::new(format!(
        "the total changed from {before} to {after} rows while the pages were fetched"
    ))
}

fn repeated() -> Failure {
    Failure::new("the server repeats earlier rows; its pages loop, or the table was changing")
}

impl Pager<'_, '_> {
    fn request(&mut self, url: &Url) -> Result<(String, Vec<u8>), Failure> {
        let (accept, progress) = (self.api.accept().to_owned(), (self.writer.rows(), self.total));
        (self.server)(&PageRequest {
            url: url.to_string(),
            accept,
            progress,
            ..PageRequest::default()
        })
    }

    /// Returns a document that describes the table, or an empty text if the server has none.
    fn describe(&mut self, url: &Url) -> Result<String, Failure> {
        Ok(optional(self.request(url))?.and_then(|(_, body)| decode(body).ok()).unwrap_or_default())
    }

    /// Reads the order, the page size, the formats and the times of an ArcGIS layer.
    fn describe_layer(&mut self) -> Result<(), Failure> {
        let mut url = with_end(&self.start, &["/query"], "");
        url.set_query(Some("f=json"));
        let layer = self.describe(&url)?;
        let layer = members(&layer);
        let mut fields = layer.items("fields").into_iter().filter_map(Members::of);
        let id = fields.find(|field| field.text("type") == "esriFieldTypeOID");
        self.id = id.map_or(layer.text("objectIdField"), |field| field.text("name")).into_owned();
        self.dates = esri::date_fields(&layer);
        self.page_rows =
            number(&layer, &["maxRecordCount"]).unwrap_or(PAGE_ROWS).clamp(1, PAGE_ROWS);
        let formats = layer.text("supportedQueryFormats").to_lowercase();
        let format =
            if formats.is_empty() || formats.contains("geojson") { "geojson" } else { "json" };
        let order = parameter(&self.start, "orderByFields").filter(|it| !it.is_empty());
        let rows = self.page_rows.to_string();
        self.start = with(
            &self.start,
            &[
                ("orderByFields", order.as_ref().unwrap_or(&self.id)),
                ("resultRecordCount", &rows),
                ("f", format),
            ],
        );
        Ok(())
    }

    /// Asks for the number of rows, where that takes a request of its own.
    fn count(&mut self) -> Result<Option<u64>, Failure> {
        let url = match self.api {
            Api::RowStore => {
                let mut info = with_end(&self.start, &["/json"], "/info");
                info.set_query(None);
                info
            }
            Api::Wfs => {
                with(&self.start, &[("resultType", "hits"), ("count", ""), ("outputFormat", "")])
            }
            Api::ArcGis => with(
                &self.start,
                &[
                    ("returnCountOnly", "true"),
                    ("f", "json"),
                    ("resultRecordCount", ""),
                    ("orderByFields", ""),
                ],
            ),
            Api::DataStore | Api::Features | Api::OData => return Ok(None),
        };
        let response = self.describe(&url)?;
        let response = members(&response);
        if self.api == Api::RowStore && number(&response, &["status"]).is_some_and(|it| it != 3) {
            return Err(Failure::new("RowStore is loading the table, or has failed to load it"));
        }
        Ok(number(&response, &["rowcount", "numberMatched", "count"]))
    }

    fn follow(&mut self) -> Result<(), Failure> {
        let mut url = self.start.clone();
        for index in 0..PAGES_MAX {
            if let Some(name) = self.api.offset_parameter() {
                url = with(&url, &[(name, &self.offset.to_string())]);
            }
            let (location, body) = match self.request(&url) {
                // Some servers refuse to count, refuse a high limit, or cannot page a small layer.
                Err(Failure::Request(Some(400 | 501))) if index == 0 => {
                    self.request(&with(&url, &[("$count", ""), ("limit", ""), ("startIndex", "")]))?
                }
                response => response?,
            };
            let json = decode(body)?;
            let page = Page::parse(self.api, &json)?;
            self.add(&page)?;
            if self.is_last(&page) {
                return Ok(());
            }
            if let Some(link) = page.next.filter(|_| self.api.offset_parameter().is_none()) {
                self.seen.insert(hash(&url.as_str()));
                url = resolve(&location, &link)?;
                if self.seen.contains(&hash(&url.as_str())) {
                    return Err(Failure::new("the link to the next page leads to an earlier page"));
                }
            }
        }
        Err(Failure::new(format!("the table has more than {PAGES_MAX} pages")))
    }

    fn is_last(&self, page: &Page<'_>) -> bool {
        let has_all = self.total.map(|total| self.writer.rows() >= total);
        match self.api {
            Api::OData => page.next.is_none(),
            Api::Features => page.next.is_none() || page.rows.is_empty() && has_all != Some(false),
            Api::ArcGis => !page.is_cut && (page.rows.is_empty() || has_all != Some(false)),
            Api::Wfs => page.rows.is_empty() || has_all == Some(true) && page.next.is_none(),
            Api::RowStore | Api::DataStore => page.rows.is_empty() || has_all == Some(true),
        }
    }

    fn add(&mut self, page: &Page<'_>) -> Result<(), Failure> {
        if let Some((before, now)) =
            self.total.zip(page.total).filter(|(before, now)| before != now)
        {
            return Err(changed(before, now));
        }
        self.total = self.total.or(page.total);
        let texts: Vec<&str> = page.rows.iter().map(|row| row.get()).collect();
        // Rows without ids may be equal, so a page with the right offset is trusted.
        let is_repeated = !texts.is_empty() && !self.seen.insert(hash(&texts));
        if is_repeated && page.offset != Some(self.offset) {
            return Err(repeated());
        }
        page.columns.iter().try_for_each(|name| self.writer.column(name).map(drop))?;
        let (before, mut identified) = (self.writer.rows(), Vec::new());
        for text in &page.rows {
            let row = Members::of(text).ok_or_else(no_rows)?;
            let id = row.find(&self.id).or(row.find("id").filter(|_| self.api != Api::RowStore));
            if id.or_else(|| row.object("properties").find(&self.id)).is_some() {
                match self.seen.contains(&hash(&text.get())) {
                    // Its offsets also count the rows that a spatial filter removes.
                    true if self.api == Api::ArcGis && self.total.is_some() => continue,
                    true => return Err(repeated()),
                    false => identified.push(hash(&text.get())),
                }
            }
            self.write(row, page)?;
        }
        self.seen.extend(identified);
        self.stalls = if self.writer.rows() > before { 0 } else { self.stalls + 1 };
        let skips = texts.is_empty() && self.stalls > 1;
        self.offset += if skips { self.page_rows } else { texts.len() as u64 };
        if self.stalls > STALLS_MAX { Err(repeated()) } else { Ok(()) }
    }

    fn write(&mut self, mut row: Members<'_>, page: &Page<'_>) -> Result<(), Failure> {
        let mut has_geometry = false;
        if matches!(self.api, Api::Features | Api::Wfs | Api::ArcGis) {
            // GeoServer invents new ids in each response for a layer without a key.
            row.0.retain(|(name, value)| name != "id" || !value.get().contains(".fid-"));
            has_geometry = row.find(geometry::COLUMN).is_some();
            row = feature(&row);
        } else if self.api == Api::OData {
            row.0.retain(|(name, _)| !name.contains('@'));
        }
        let shape = row.0.pop_if(|_| has_geometry);
        let times: Vec<_> = row
            .0
            .iter()
            .map(|(name, it)| self.dates.contains(&**name).then(|| esri::moment(it))?)
            .collect();
        let cells =
            row.0.iter().zip(&times).map(|((name, value), time)| {
                (&**name, Cell::Json(time.as_deref().unwrap_or(value)))
            });
        let shape =
            shape.as_ref().map(|(name, shape)| (&**name, Cell::Geometry(shape.get(), page.crs)));
        Ok(self.writer.row(cells.chain(shape))?)
    }
}

/// Resolves the link to the next page, which must be on the same server.
fn resolve(base: &str, link: &str) -> Result<Url, Failure> {
    let invalid = |_| Failure::new("the link to the next page is not a URL");
    let base = Url::parse(base).map_err(invalid)?;
    let mut next = base.join(link).map_err(invalid)?;
    // A server behind a proxy may not know that it is reached over HTTPS.
    if base.scheme() == "https" {
        next.set_scheme("https").ok();
    }
    if next.origin() != base.origin() {
        let host = next.origin().ascii_serialization();
        return Err(Failure::new(format!(
            "the link to the next page leads to another host, {host:.200}"
        )));
    }
    Ok(next)
}
