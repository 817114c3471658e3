//! The handler that downloads a table's chart as an image that names its source and edition.

use std::sync::Arc;

use axum::http::header::{CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, VARY};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::calendar::Day;
use dela_core::publish::edition_files::SharedEdition;
use dela_core::publish::in_language;
use dela_core::query::DatasetName;
use dela_http::app::App;
use dela_http::error::{ApiError, Kind, Situation};
use dela_http::request::{Segment, blocking, blocking_query};
use dela_http::response::attachment::attachment_disposition;
use dela_protocol::api::DatasetSummary;
use dela_tables::{PARTIAL_TABLE, Warning};

use super::components::visualisation::caption::Caption;
use super::components::visualisation::image;
use super::i18n::language::{Language, Localised as _};
use super::i18n::picture as msg;
use super::public::table::listing::Listing;
use super::public::table::sheet::TableView;
use super::table_page::picture;
use super::{PageRequest, visible};

/// The code of the warnings that the file requires to be shown with its numbers.
const MANDATORY_NOTE: &str = "mandatory-note";

const HINT_ROWS: &str = "choose a chart with _measure, _along and _how, or use fewer filters";
const HINT_GROUPS: &str = "a chart needs at least two groups, and an aggregate that is a number";

/// Returns the chart of a table as an SVG file. It takes the parameters of the table page.
pub(crate) async fn chart_image(
    app: App,
    Segment(id): Segment,
    request: PageRequest,
) -> Result<Response, ApiError> {
    let name = id.parse::<DatasetName>()?;
    let question = request.table_request()?;
    let (shared, table) = app.find_table(name.clone(), &question).await?;
    let stem = shared.name.rsplit_once('.').map_or(&*shared.name, |(stem, _)| stem);
    let disposition = attachment_disposition(&format!("{stem}.svg"));
    let index = app.index.clone();
    let view = blocking(move || index.dataset(&name)).await?;
    let (language, file) = (request.language, shared.clone());
    let open = move || TableView::of_file(&file, table, question, language).map(Arc::new);
    let sheet = blocking_query(open).await?;
    let queried = Arc::clone(&sheet);
    let listing = blocking_query(move || Listing::new(&queried)).await?;
    let mut source = source(language, &view.summary, &shared);
    source.push(request.address.of(&format!("/dataset/{}", view.summary.id)));
    let query = &listing.request.query;
    let drawn = if listing.request.is_grouped() {
        let caption = listing.chart.as_ref().and_then(|chart| chart.caption(language));
        draw(&sheet, &source, &caption.ok_or_else(|| no_chart(HINT_GROUPS))?, &listing.warnings)
    } else {
        let chart = picture(&app, &shared, &sheet, query.clone()).await?.chart;
        let caption = chart.as_ref().and_then(|chart| Caption::new(language, chart, Some(query)));
        draw(&sheet, &source, &caption.ok_or_else(|| no_chart(HINT_ROWS))?, &[])
    };
    let headers = [
        (CONTENT_TYPE, "image/svg+xml; charset=utf-8"),
        (CONTENT_DISPOSITION, disposition.as_str()),
        (CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'"),
        (VARY, "accept-language"),
    ];
    Ok((headers, drawn).into_response())
}

/// Draws the image, with the table's mandatory notes, the warning that it is partial, and the
/// `warnings` about its aggregates.
fn draw(
    sheet: &TableView,
    source: &[String],
    caption: &Caption<'_>,
    warnings: &[Warning],
) -> String {
    let outline = sheet.table.outline();
    let notes = outline.warnings().iter();
    let notes = notes.filter(|warning| [MANDATORY_NOTE, PARTIAL_TABLE].contains(&&*warning.code));
    let notes = notes.chain(warnings).map(|warning| in_language(&warning.message, sheet.language));
    let drawn = image::draw(caption, outline.title(), &notes.collect::<Vec<_>>(), source);
    // XML allows neither control characters nor these two.
    visible(drawn.into_string()).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}")
}

fn no_chart(hint: &'static str) -> ApiError {
    ApiError::new(Kind::NotFound, "these rows have no chart", hint).because(Situation::NoChart)
}

/// Returns the lines that name the agency, the dataset, the file and the edition.
fn source(language: Language, dataset: &DatasetSummary, shared: &SharedEdition) -> Vec<String> {
    let title = language.choose_text(&dataset.title);
    let title = title.map_or(crate::i18n::general::UNTITLED.text(language), |(title, _)| title);
    let [source, file, edition] =
        [msg::SOURCE, msg::FILE, msg::EDITION].map(|words| words.text(language));
    let day = Day::of(shared.edition.issued_at).long(language);
    vec![
        format!("{source} {}, {title}. {file} {}.", dataset.agency_name, shared.name),
        format!("{edition} {day}, BLAKE3 {}", shared.edition.file),
    ]
}
