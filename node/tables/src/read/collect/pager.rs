//! Follows the pages of an API, and checks that together they are the whole table.
//!
//! Invariant: a total that only counts its own page proves nothing, so the next page is requested.

mod other_apis;

use std::collections::{BTreeSet, HashSet};

use serde_json::value::RawValue;
use url::Url;

pub(super) use self::other_apis::has_sign_of_paging;
use super::api::{PAGE_ROWS, lower_ignored_limit, parameter, with_parameters, with_path_end};
use super::capabilities::Capabilities;
use super::fields::{self, FieldType};
use super::flatten::Flattener;
use super::instant::in_swedish_time;
use super::labels::Labels;
use super::notation::Notations;
use super::page::{Page, decode, members, no_rows, number};
use super::writer::hash;
use super::{
    Api, Cell, Collected, Ending, Failure, PageParameter, PageRequest, PageResponse, RowWriter,
    Server, arcgis, optional, wfs,
};
use crate::model::crs::Crs;
use crate::read::geometry;
use crate::read::json::raw::Members;
use crate::read::json::{esri, feature};

/// The most pages: ten million rows at RowStore's usual page size.
const PAGES_MAX: usize = 100_000;

/// The most consecutive pages without a new row. A spatial filter in ArcGIS gives such pages.
const STALLS_MAX: u32 = 50;

/// The most ids in one request, which keeps its URL below the 2 kB that IIS allows.
const IDS_AT_ONCE: u64 = 100;

/// A smaller page size is usually copied from an example, such as CKAN's `limit=5`, and would take
/// hundreds of times as many requests. It is used only if the server fails on a full page.
const SAMPLE_ROWS_BELOW: u64 = 20;

/// The status of a table that RowStore has loaded.
const ROWSTORE_AVAILABLE: u64 = 3;

#[derive(Clone, Copy)]
pub(super) struct Options {
    /// Whether nested objects become columns.
    pub(super) flattens: bool,
    /// Whether the first response can be the file, if no other has rows.
    pub(super) may_keep_first: bool,
}

struct Pager<'a, 'w> {
    api: Api,
    options: Options,
    start: Url,
    server: Server<'a>,
    writer: RowWriter<'w>,
    /// The exact number of rows, if the server has stated it.
    total: Option<u64>,
    /// The highest count that the server has stated, which may be capped.
    rows_min: Option<u64>,
    /// The parameter with a page's first row, unless pages link to each other or there is only one.
    offset_parameter: Option<&'static str>,
    offset: u64,
    page_rows: u64,
    /// The column that identifies a row, and the columns with ArcGIS's times.
    id: String,
    dates: BTreeSet<String>,
    labels: Labels,
    zone: Option<esri::Zone>,
    /// The system of a WFS whose pages name none, once it has been looked up.
    unnamed_crs: Option<Crs>,
    notations: Notations,
    /// The hashes of the earlier pages, of their URLs, and of their rows that have an id.
    seen: HashSet<u64>,
    stalls: u32,
    flattener: Flattener,
    ending: Ending,
    /// Whether a page after the first has rows, and whether nothing announced such a page.
    has_later_rows: bool,
    has_unannounced_rows: bool,
}

pub(super) fn collect(
    api: Api,
    url: &Url,
    server: Server<'_>,
    writer: RowWriter<'_>,
    options: Options,
) -> Result<Collected, Failure> {
    let wfs_count = || if api == Api::Wfs { parameter(url, "count")?.parse().ok() } else { None };
    let stated_rows = PageParameter::Size.find(url).map(|(_, rows)| rows).or_else(wfs_count);
    let stated_rows = stated_rows.filter(|rows| (1..PAGE_ROWS).contains(rows)).unwrap_or(PAGE_ROWS);
    let may_be_sample = stated_rows < SAMPLE_ROWS_BELOW && api != Api::Linked;

    let page_rows = if may_be_sample { PAGE_ROWS } else { stated_rows };
    let mut pager = Pager::new(api, url, page_rows, server, writer, options);
    let mut result = pager.run();
    // The stated size is tried only if the full page failed before any row was written.
    if result.is_err() && may_be_sample && pager.writer.rows() == 0 {
        pager = Pager::new(api, url, stated_rows, pager.server, pager.writer, options);
        result = pager.run();
    }
    result?;

    let is_rewritten = pager.has_later_rows || pager.flattener.has_split();
    Ok(Collected {
        ending: Some(pager.ending),
        is_download: options.may_keep_first && !is_rewritten,
        has_unannounced_rows: pager.has_unannounced_rows,
        ..pager.notations.declare(pager.writer.finish())
    })
}

fn changed(before: u64, after: u64) -> Failure {
    Failure::new(format!(
        "the total changed from {before} to {after} rows while the pages were fetched"
    ))
}

fn too_many_pages() -> Failure {
    Failure::new(format!("the table has more than {PAGES_MAX} pages"))
}

fn repeated() -> Failure {
    Failure::new("the server repeats earlier rows; its pages loop, or the table was changing")
}

fn unproved() -> Failure {
    Failure::new(
        "the server neither pages nor counts the rows, so they may be only a part; to publish them \
         anyway, begin a job's source with `download:`",
    )
}

impl<'a, 'w> Pager<'a, 'w> {
    fn new(
        api: Api,
        url: &Url,
        page_rows: u64,
        server: Server<'a>,
        writer: RowWriter<'w>,
        options: Options,
    ) -> Self {
        Self {
            api,
            options,
            start: api.start(url, page_rows),
            server,
            writer,
            total: None,
            rows_min: None,
            offset_parameter: api.offset_parameter(),
            zone: None,
            unnamed_crs: None,
            notations: Notations::new(api),
            offset: 0,
            page_rows,
            id: "_id".to_owned(),
            dates: BTreeSet::new(),
            labels: Labels::default(),
            seen: HashSet::new(),
            stalls: 0,
            flattener: Flattener::default(),
            ending: Ending::NoLink,
            has_later_rows: false,
            has_unannounced_rows: false,
        }
    }

    fn run(&mut self) -> Result<(), Failure> {
        self.negotiate()?;
        let counted = self.count_rows()?;
        // RowStore's count ignores filters.
        match self.api {
            Api::ArcGis => self.total = counted,
            Api::Wfs => self.rows_min = counted,
            _ => {}
        }

        match self.api {
            Api::ArcGis if self.offset_parameter.is_none() => self.follow_ids()?,
            Api::Linked => self.follow_other_api()?,
            _ => self.follow_pages()?,
        }

        // The rows are counted again, because the table may have changed meanwhile.
        let counted_after = self.count_rows()?;
        if let (Some(before), Some(after)) = (counted, counted_after)
            && before != after
        {
            return Err(changed(before, after));
        }
        self.check_total()
    }

    /// Compares the number of rows with the counts that the server has stated.
    fn check_total(&mut self) -> Result<(), Failure> {
        let rows = self.writer.rows();
        if self.total.or(self.rows_min) == Some(rows) {
            self.ending = Ending::Total;
        }

        let unmet_minimum = self.rows_min.filter(|count| *count > rows);
        match self.total.or(unmet_minimum) {
            Some(total) if total != rows => {
                Err(Failure::new(format!("the server states {total} rows, but returned {rows}")))
            }
            _ => Ok(()),
        }
    }

    fn request(&mut self, url: &Url) -> Result<PageResponse, Failure> {
        self.request_range(url, None)
    }

    fn request_range(&mut self, url: &Url, range: Option<String>) -> Result<PageResponse, Failure> {
        (self.server)(&PageRequest {
            url: url.to_string(),
            accept: self.api.accept().to_owned(),
            range,
            progress: (self.writer.rows(), self.total),
            ..PageRequest::default()
        })
    }

    /// Returns a document that is not essential, or an empty text if the server has none.
    fn fetch_optional(&mut self, url: &Url) -> Result<String, Failure> {
        Ok(optional(self.request(url))?
            .and_then(|response| decode(response.body, None).ok())
            .unwrap_or_default())
    }

    /// Adapts the first URL and the paging to what the server can do.
    fn negotiate(&mut self) -> Result<(), Failure> {
        let start = self.start.clone();
        let mut is_paged = true;
        if self.api == Api::ArcGis {
            let description = decode(self.request(&arcgis::description_url(&start))?.body, None)?;
            let layer = arcgis::Layer::parse(&description, &start, self.page_rows)?;
            self.start = layer.query;
            self.id = layer.id;
            self.notations.fields = layer.fields;
            self.labels = layer.labels;
            self.dates = layer.dates;
            self.zone = layer.zone;
            self.page_rows = layer.page_rows;
            is_paged = layer.is_paged;
        } else if self.api == Api::Wfs {
            let query = wfs::negotiate(&start, self.page_rows, |url| Ok(self.request(url)?.body))?;
            self.start = query.url;
            is_paged = query.is_paged;
        }

        self.offset_parameter.take_if(|_| !is_paged);
        Ok(())
    }

    /// Asks for the number of rows, where that takes a request of its own.
    fn count_rows(&mut self) -> Result<Option<u64>, Failure> {
        let url = match self.api {
            Api::RowStore => {
                let mut info = with_path_end(&self.start, &["/json"], "/info");
                info.set_query(None);
                info
            }
            Api::Wfs => match wfs::hits(&self.start) {
                Some(url) => url,
                None => return Ok(None),
            },
            Api::ArcGis => arcgis::summary_url(&self.start, "returnCountOnly"),
            Api::DataStore | Api::Features | Api::OData | Api::Linked => return Ok(None),
        };

        // The pages of ArcGIS have no total of their own.
        let response = match self.api {
            Api::ArcGis => decode(self.request(&url)?.body, None)?,
            _ => self.fetch_optional(&url)?,
        };
        let response = members(&response);
        let is_unavailable =
            number(&response, &["status"]).is_some_and(|status| status != ROWSTORE_AVAILABLE);
        if self.api == Api::RowStore && is_unavailable {
            return Err(Failure::new("RowStore is loading the table, or has failed to load it"));
        }
        Ok(number(&response, &["rowcount", "numberMatched", "count"]))
    }

    /// Fetches the rows of an ArcGIS layer that cannot page, by their ids.
    fn follow_ids(&mut self) -> Result<(), Failure> {
        let url = arcgis::summary_url(&self.start, "returnIdsOnly");
        let listed = decode(self.request(&url)?.body, None)?;
        let id_list = members(&listed).find("objectIds").ok_or_else(no_rows)?;
        // An empty layer has `null` in place of the list.
        let ids: Option<Vec<i64>> = serde_json::from_str(id_list.get()).map_err(|_| no_rows())?;
        let mut ids = ids.unwrap_or_default();
        ids.sort_unstable();
        self.total.get_or_insert(ids.len() as u64);

        let at_once = usize::try_from(self.page_rows.min(IDS_AT_ONCE)).unwrap_or(1);
        for batch in ids.chunks(at_once).take(PAGES_MAX) {
            let ids: Vec<String> = batch.iter().map(i64::to_string).collect();
            let url = with_parameters(&self.start, &[("objectIds", &ids.join(","))]);
            let json = decode(self.request(&url)?.body, self.zone)?;
            self.add(&Page::parse(self.api, &json)?)?;
        }
        Ok(())
    }

    fn follow_pages(&mut self) -> Result<(), Failure> {
        let mut url = self.start.clone();
        for index in 0..PAGES_MAX {
            if let Some(name) = self.offset_parameter {
                url = with_parameters(&url, &[(name, &self.offset.to_string())]);
            }
            let is_first = index == 0;
            let response =
                if is_first { self.request_first_page(&mut url)? } else { self.request(&url)? };

            let json = decode(response.body, self.zone)?;
            let mut page = Page::parse(self.api, &json)?;
            if is_first {
                let stated =
                    fields::fetch(self.api, self.server, &self.start, &response.url, &json)?;
                self.notations.fields.extend(stated);
            }

            page.next = page.next.or(response.next);
            self.rows_min = self.rows_min.max(response.total);
            if self.api == Api::Wfs && index == 1 && self.has_seen(&page) {
                // The server ignores `startIndex`.
                return self.prove_only_page(self.writer.rows() == self.page_rows);
            }
            if self.api == Api::Wfs && page.crs.is_none() {
                page.crs = self.find_unnamed_crs(&page)?;
            }

            self.add(&page)?;
            match self.api {
                Api::Features if is_first && page.next.is_none() => {
                    self.offset_parameter = self.find_offset_parameter(&url, &page)?;
                }
                Api::Wfs if self.offset_parameter.is_none() => {
                    let may_be_cut = page.next.is_some();
                    return self.prove_only_page(may_be_cut);
                }
                Api::RowStore => url = lower_ignored_limit(&url, page.limit).unwrap_or(url),
                _ => {}
            }

            if self.is_last(&page) {
                self.ending = if page.rows.is_empty() { Ending::EmptyPage } else { Ending::NoLink };
                return Ok(());
            }
            if self.offset_parameter.is_none()
                && let Some(link) = page.next
            {
                let context = if self.api == Api::OData { page.context } else { None };
                let base = base_of(&response.url, context.as_deref(), &link);
                url = self.resolve_next_link(&url, &base, &link)?;
            }
        }
        Err(too_many_pages())
    }

    /// Some servers refuse to count, or refuse a high limit. `url` then loses those parameters.
    fn request_first_page(&mut self, url: &mut Url) -> Result<PageResponse, Failure> {
        match self.request(url) {
            Err(Failure::Request(Some(400 | 501))) => {
                *url = with_parameters(url, &[("$count", ""), ("limit", "")]);
                self.request(url)
            }
            response => response,
        }
    }

    /// Returns the target of a link in the page that was requested at `url`, and served at `base`.
    fn resolve_next_link(&mut self, url: &Url, base: &str, link: &str) -> Result<Url, Failure> {
        self.seen.insert(hash(&url.as_str()));
        let next = resolve(base, link)?;
        if self.seen.contains(&hash(&next.as_str())) {
            return Err(Failure::new("the link to the next page leads to an earlier page"));
        }
        Ok(next)
    }

    /// Accepts the one page of a server that cannot page, if there is a count to compare it with.
    fn prove_only_page(&mut self, may_be_cut: bool) -> Result<(), Failure> {
        if may_be_cut || self.total.or(self.rows_min).is_none() {
            return Err(unproved());
        }
        // The server's limit may cap its count too.
        let rows = self.writer.rows();
        if rows > 0 && Capabilities::fetch(self.server, &self.start)?.rows_max == Some(rows) {
            return Err(Failure::new(format!(
                "the server cannot page, and returned its maximum of {rows} rows, so they may be \
                 only a part; to publish them anyway, begin a job's source with `download:`"
            )));
        }
        Ok(())
    }

    /// Returns the system of a WFS page that names none, unless it is in degrees. MapServer writes
    /// GeoJSON in the requested or the default system, and may refuse a request for WGS 84.
    fn find_unnamed_crs(&mut self, page: &Page<'_>) -> Result<Option<Crs>, Failure> {
        if self.unnamed_crs.is_none() && page.has_projected_positions() {
            let name = match parameter(&self.start, "srsName").filter(|name| !name.is_empty()) {
                None => Capabilities::fetch(self.server, &self.start)?.system,
                requested => requested,
            };
            // Without a statement, the file names no system either.
            self.unnamed_crs = name.as_deref().and_then(Crs::parse).or(Some(Crs::WGS84));
        }
        Ok(self.unnamed_crs.filter(|crs| *crs != Crs::WGS84))
    }

    fn has_seen(&self, page: &Page<'_>) -> bool {
        self.seen.contains(&hash(&page.rows.iter().map(|row| row.get()).collect::<Vec<_>>()))
    }

    /// Tests an OGC API whose first page has no link. Returns the parameter for further pages, if
    /// the server omits the link and the total even when it has more rows.
    fn find_offset_parameter(
        &mut self,
        url: &Url,
        first: &Page<'_>,
    ) -> Result<Option<&'static str>, Failure> {
        if first.rows.len() < 2 || self.total.is_some() {
            return Ok(None);
        }

        let one_row = with_parameters(url, &[("limit", "1")]);
        let response = optional(self.request(&one_row))?.ok_or_else(unproved)?;
        let json = decode(response.body, None)?;
        let sample = Page::parse(self.api, &json)?;
        self.rows_min = self.rows_min.max(sample.total);
        // A server that ignores the limit does not page.
        if sample.total > Some(1) || sample.rows.len() > 1 {
            return Ok(None);
        }

        // A parameter works if the server returns another row with it.
        let first_row = sample.rows.first().map(|row| row.get());
        for name in ["offset", "startindex"] {
            let second_row_url = with_parameters(&one_row, &[(name, "1")]);
            let Some(response) = optional(self.request(&second_row_url))? else { continue };
            let json = decode(response.body, None)?;
            let page = Page::parse(self.api, &json)?;
            if page.rows.first().is_some_and(|row| Some(row.get()) != first_row) {
                return Ok(Some(name));
            }
        }

        // If the server links to more rows when it has them, the first page was whole.
        let links_to_more = sample.next.or(response.next).is_some();
        if links_to_more { Ok(None) } else { Err(unproved()) }
    }

    fn is_last(&self, page: &Page<'_>) -> bool {
        let has_all_rows = self.total.is_some_and(|total| self.writer.rows() >= total);
        let lacks_rows = self.total.is_some() && !has_all_rows;
        let is_empty = page.rows.is_empty();
        let has_link = page.next.is_some();

        match self.api {
            Api::OData | Api::Linked => !has_link,
            Api::Features if self.offset_parameter.is_some() => is_empty,
            Api::Features => !has_link || (is_empty && !lacks_rows),
            Api::ArcGis => !page.is_cut && (is_empty || !lacks_rows),
            Api::Wfs => is_empty || (has_all_rows && !has_link),
            Api::RowStore | Api::DataStore => is_empty || has_all_rows,
        }
    }

    fn add_total(&mut self, page: &Page<'_>) -> Result<(), Failure> {
        let Some(now) = page.total else { return Ok(()) };
        let counts_only_this_page = page.has_features && now == page.rows.len() as u64;
        // Dataverse counts to 5,000 at most.
        let may_be_capped =
            self.api == Api::OData && self.rows_min.is_none_or(|before| before == now);
        if counts_only_this_page || may_be_capped {
            self.rows_min = self.rows_min.max(Some(now));
            return Ok(());
        }

        let odata_count = if self.api == Api::OData { self.rows_min } else { None };
        if let Some(before) = self.total.or(odata_count)
            && before != now
        {
            return Err(changed(before, now));
        }
        self.total = Some(now);
        Ok(())
    }

    fn add(&mut self, page: &Page<'_>) -> Result<(), Failure> {
        self.add_total(page)?;
        let texts: Vec<&str> = page.rows.iter().map(|row| row.get()).collect();
        // Rows without ids may be equal, so a page with the right offset is trusted.
        let is_repeated = !texts.is_empty() && !self.seen.insert(hash(&texts));
        if is_repeated && page.offset != Some(self.offset) {
            return Err(repeated());
        }
        page.columns.iter().try_for_each(|name| self.writer.column(name).map(drop))?;
        if self.api == Api::OData && page.rows.iter().any(|row| has_nested_link(row)) {
            return Err(Failure::new(
                "an expanded collection has further pages, which would be missing; remove it from \
                 `$expand`, and fetch its own entity set",
            ));
        }
        if self.options.flattens {
            page.cells().for_each(|row| self.flattener.learn(&row));
        }

        let rows_before = self.writer.rows();
        self.write_new_rows(page)?;
        self.stalls = if self.writer.rows() > rows_before { 0 } else { self.stalls + 1 };

        // After several empty pages, the offset must move on although no row has come.
        let skips_page = texts.is_empty() && self.stalls > 1;
        self.offset += if skips_page { self.page_rows } else { texts.len() as u64 };
        if self.stalls > STALLS_MAX { Err(repeated()) } else { Ok(()) }
    }

    /// Writes the rows of a page. A row with an id must not have been on an earlier page.
    fn write_new_rows(&mut self, page: &Page<'_>) -> Result<(), Failure> {
        // The offsets of ArcGIS also count the rows that a spatial filter removes, so its pages
        // overlap.
        let may_overlap = self.api == Api::ArcGis && self.total.is_some();
        let mut new_hashes = Vec::new();
        for text in &page.rows {
            let row = Members::of(text).ok_or_else(no_rows)?;
            if self.has_id(&row) {
                let row_hash = hash(&text.get());
                match self.seen.contains(&row_hash) {
                    true if may_overlap => continue,
                    true => return Err(repeated()),
                    false => new_hashes.push(row_hash),
                }
            }
            self.write(row, page)?;
        }
        self.seen.extend(new_hashes);
        Ok(())
    }

    fn has_id(&self, row: &Members<'_>) -> bool {
        let has_usual_id = self.api != Api::RowStore && row.find("id").is_some();
        has_usual_id
            || row.find(&self.id).is_some()
            || row.object("properties").find(&self.id).is_some()
    }

    fn write(&mut self, mut row: Members<'_>, page: &Page<'_>) -> Result<(), Failure> {
        let mut has_geometry = false;
        if page.has_features {
            // GeoServer invents new ids in each response for a layer without a key.
            row.entries.retain(|(name, value)| name != "id" || !value.get().contains(".fid-"));
            has_geometry = row.find(geometry::COLUMN).is_some();
            row = feature(&row);
        } else if self.api == Api::OData {
            row.entries.retain(|(name, _)| !name.contains('@'));
        }
        let shape = row.entries.pop_if(|_| has_geometry);

        if self.options.flattens {
            row = self.flattener.flatten(row);
        }
        let row = self.labels.add_to(row);

        // The cells borrow these converted times.
        let local_times: Vec<_> =
            row.entries.iter().map(|(name, value)| self.local_time(name, value)).collect();
        let cells =
            row.entries.iter().zip(&local_times).map(|((name, value), time)| {
                (&**name, Cell::Json(time.as_deref().unwrap_or(value)))
            });
        let cells = cells.inspect(|(name, cell)| {
            if let Cell::Json(value) = cell {
                self.notations.add(name, value);
            }
        });
        let shape =
            shape.as_ref().map(|(name, shape)| (&**name, Cell::Geometry(shape.get(), page.crs)));
        self.writer.row(cells.chain(shape))?;

        if has_geometry || self.writer.is_geojson() {
            let is_taken = row.find(geometry::COLUMN).is_some();
            self.notations.add_column(if is_taken {
                geometry::OTHER_COLUMN
            } else {
                geometry::COLUMN
            });
        }
        Ok(())
    }

    /// Returns a time as its publisher sees it, or `None` for a cell that stays as it is.
    fn local_time(&self, column: &str, value: &RawValue) -> Option<Box<RawValue>> {
        if self.dates.contains(column) {
            esri::moment(value, self.zone)
        } else if self.notations.field_type(column) == FieldType::Instant {
            in_swedish_time(value)
        } else {
            None
        }
    }
}

/// Returns the URL that a link is relative to. In OData that is the context URL. A link that has only a
/// query, or a context on another host, shows that the server means the page itself.
fn base_of(page: &str, context: Option<&str>, link: &str) -> String {
    match context.map(|context| resolve(page, context)) {
        Some(Ok(context)) if !link.starts_with('?') => context.into(),
        _ => page.to_owned(),
    }
}

/// Returns whether an OData value has a collection that goes on in another page, as `$expand` can.
fn has_nested_link(row: &RawValue) -> bool {
    ["@odata.nextLink\"", "@nextLink\""].iter().any(|name| {
        let mut found = row.get().match_indices(name);
        found.any(|(at, _)| row.get()[at + name.len()..].trim_start().starts_with(':'))
    })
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
