//! CSV export of the dataset list, for spreadsheets and scripts.
//!
//! Invariant: a response is either complete or links to the next page. It is never silently
//! truncated.

use std::collections::{BTreeMap, BTreeSet};

use axum::http::header::{CONTENT_DISPOSITION, LINK};
use axum::response::Response;
use dela_catalogue::shared_files::with_files_at;
use dela_catalogue::vocabulary::ckan::LANGUAGES;
use dela_catalogue::vocabulary::{self};
use dela_core::query::{ListRequest, Listed, SearchRequest};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};
use dela_search::kind_name;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::public_url::PublicAddress;
use crate::rdf::distributions::address;
use crate::request::lists::{FilterParameters, filters};
use crate::request::{Parameters, blocking_large};
use crate::response::conditional::{ConditionalRequest, Version};
use crate::response::csv::Table;
use crate::response::openapi::NotModified;
use crate::response::{csv, set_header};
use crate::url::{followable, page_query};

/// The maximum number of rows in a response. All of Sweden's datasets fit, and take a few seconds
/// to write.
const ROWS_MAX: usize = 10_000;

/// The number of rows that are read from the index in one batch.
const BATCH_ROWS: usize = 500;

/// The size after which a page ends. Ten thousand typical rows take 8 MiB.
const BYTES_MAX: usize = 32 * 1024 * 1024;

/// The maximum length of a cell of URLs. Spreadsheets hold 32,767 characters, and spill a longer
/// cell into the rows below.
const CELL_CHARS_MAX: usize = 32_000;

const COLUMNS: [&str; 19] = [
    "id",
    "iri",
    "kind",
    "title",
    "agency",
    "agency_name",
    "publisher",
    "publisher_iri",
    "licences",
    "access_rights",
    "themes",
    "issued",
    "modified",
    "signed_at",
    "page",
    "formats",
    "distributions",
    "files",
    "listed_by",
];

/// Export datasets as CSV
///
/// Returns the datasets that match the filters, ordered by id. If there are more rows than fit in
/// one response, the `Link` header has the URL of the next page.
#[utoipa::path(
    get,
    path = "/api/v1/datasets.csv",
    operation_id = "table",
    tag = "datasets",
    params(
        FilterParameters,
        ("limit" = Option<u64>, Query, minimum = 1, maximum = 10000,
            description = "The maximum number of rows to return (default: 10,000)"),
        ("after" = Option<String>, Query, description = "The last id on the previous page"),
    ),
    responses(
        (status = 200, body = String, content_type = "text/csv", description = "The datasets"),
        NotModified,
    )
)]
pub(crate) async fn table(
    app: App,
    base_url: PublicAddress,
    request: ConditionalRequest,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let search = filters(&mut parameters)?;
    let rows_max = parameters.limit(ROWS_MAX, ROWS_MAX)?;
    let after = parameters.parsed("after", "the last id on the previous page")?;
    parameters.finish()?;

    blocking_large(move || {
        app.index.demand_ready()?;
        let version = Version::of("datasets.csv")
            .with(base_url.of(&request.query))
            .with_index_state(&app.index)?;

        // It stays `None` if no body is built, as for status 304.
        let mut next = None;
        let mut response = version.answer(&request, csv::MEDIA_TYPE, || {
            let mut rows = RowWriter::new(&app, &base_url);
            next = rows.write_page(search, rows_max, after)?;
            Ok(rows.table.into_string().into_bytes())
        })?;

        set_header(&mut response, CONTENT_DISPOSITION, "attachment; filename=\"datasets.csv\"");
        if next.is_some() {
            // The cursor alone selects the page, so the page number stays at 1.
            let url =
                base_url.of(&format!("{}{}", request.path, page_query(&request.query, 1, next)));
            set_header(&mut response, LINK, &format!("<{url}>; rel=\"next\""));
        }
        Ok::<_, ApiError>(response)
    })
    .await
}

/// Writes datasets as CSV rows.
struct RowWriter<'a> {
    app: &'a App,
    base_url: &'a PublicAddress,
    table: Table,
    /// The names of agencies, each looked up once.
    names: BTreeMap<AgencyId, String>,
}

impl<'a> RowWriter<'a> {
    fn new(app: &'a App, base_url: &'a PublicAddress) -> Self {
        Self { app, base_url, table: Table::new(&COLUMNS), names: BTreeMap::new() }
    }

    /// Writes the matching datasets whose ids follow `after`, and returns the cursor of the next
    /// page.
    fn write_page(
        &mut self,
        search: SearchRequest,
        rows_max: usize,
        after: Option<EntityId>,
    ) -> ApiResult<Option<EntityId>> {
        let mut request = ListRequest { search, after, ..ListRequest::default() };
        let mut rows_left = rows_max;
        loop {
            request.search.limit = rows_left.min(BATCH_ROWS);
            let batch = self.app.index.list(&request)?;
            for entry in &batch.entries {
                self.write_row(entry)?;
            }
            rows_left = rows_left.saturating_sub(request.search.limit);
            request.after = batch.next;

            let is_page_full = rows_left == 0 || self.table.len() > BYTES_MAX;
            if batch.next.is_none() || is_page_full {
                return Ok(batch.next);
            }
        }
    }

    fn write_row(&mut self, entry: &Listed) -> ApiResult<()> {
        let description = self.app.index.resource(&entry.agency, &entry.description)?;
        let shared_files = self.app.index.public_files(&entry.agency, &entry.id)?;
        let resource = with_files_at(&description, &shared_files, |file| {
            address(self.base_url, &entry.id, file)
        });
        if !self.names.contains_key(&entry.agency) {
            self.names.insert(entry.agency, self.app.index.profile(&entry.agency)?.name);
        }

        let preferred_text =
            |texts: &[Text]| Text::in_languages(texts, LANGUAGES).unwrap_or_default().to_owned();
        let publisher = resource.publisher.first();
        let licences = vocabulary::licences_of(&resource);
        let formats = vocabulary::formats_of(&resource);
        let cells = [
            entry.id.to_string(),
            resource.iri.clone(),
            kind_name(entry.kind).to_owned(),
            preferred_text(&resource.title),
            entry.agency.to_string(),
            self.names.get(&entry.agency).cloned().unwrap_or_default(),
            publisher.map_or_default(|publisher| preferred_text(&publisher.name)),
            publisher.and_then(|publisher| publisher.iri.clone()).unwrap_or_default(),
            join_values(licences.iter().map(|licence| licence.key.as_str())),
            join_values(vocabulary::access_rights_of(&resource)),
            join_values(vocabulary::themes_of(&resource)),
            resource.issued.clone().unwrap_or_default(),
            resource.modified.clone().unwrap_or_default(),
            entry.signed_at.to_string(),
            self.base_url.of(&format!("/dataset/{}", entry.id)),
            join_values(formats.iter().map(|format| format.key.as_str())),
        ];

        self.table.row();
        for cell in &cells {
            self.table.text(cell);
        }
        self.table.number(u64::try_from(resource.distribution.len()).unwrap_or(u64::MAX));
        self.table.text(&data_urls_cell(&resource));
        let listing = self.app.index.entry_listing(&entry.agency, entry.id)?;
        self.table.text(&listing.listed_by.unwrap_or_default());
        Ok(())
    }
}

fn join_values<'a>(values: impl IntoIterator<Item = &'a str>) -> String {
    values.into_iter().collect::<Vec<_>>().join("; ")
}

/// Returns a dataset's distinct data URLs, separated by spaces. Those that do not fit in a cell are
/// left out.
fn data_urls_cell(resource: &Resource) -> String {
    let distribution_urls = resource.distribution.iter().flat_map(|distribution| {
        if distribution.download_url.is_empty() {
            &distribution.access_url
        } else {
            &distribution.download_url
        }
    });
    let urls = distribution_urls.chain(&resource.endpoint_url);

    let mut seen = BTreeSet::new();
    let mut cell = String::new();
    for address in urls.filter_map(|raw| followable(raw)) {
        if !seen.insert(address.clone()) {
            continue;
        }
        if cell.len() + address.len() > CELL_CHARS_MAX {
            break;
        }
        if !cell.is_empty() {
            cell.push(' ');
        }
        cell.push_str(&address);
    }
    cell
}

#[cfg(test)]
mod tests {
    use dela_protocol::dcat::Distribution;

    use super::*;

    #[test]
    fn a_cell_has_as_many_whole_urls_as_a_spreadsheet_holds() {
        let url = |number: usize| format!("https://data.provby.example/{number:04}");
        let distribution_at =
            |url| Distribution { access_url: vec![url], ..Distribution::default() };
        // Each URL occurs twice.
        let distribution = (0..8_760).map(|number| distribution_at(url(number / 2))).collect();

        let cell = data_urls_cell(&Resource { distribution, ..Resource::default() });

        assert!(cell.len() <= CELL_CHARS_MAX);
        let listed: Vec<&str> = cell.split(' ').collect();
        assert!(listed.len() > 900);
        for listed_url in listed {
            assert_eq!(listed_url.len(), url(0).len(), "{listed_url} is cut");
        }
    }
}
