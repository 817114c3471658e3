//! The handler that downloads a table's chart as an image that names its source and edition.

use axum::extract::State;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, VARY};
use axum::response::{IntoResponse as _, Response};
use dela_catalogue::calendar::Day;
use dela_protocol::api::DatasetSummary;

use super::components::visualisation::caption::Caption;
use super::components::visualisation::{ChartOptions, image};
use super::i18n::language::{Language, Localised as _};
use super::i18n::picture as say;
use super::{PageRequest, visible};
use crate::api::files::{Shared, saved_as};
use crate::api::rows::Question;
use crate::api::{datasets, rows};
use crate::app::App;
use crate::error::{ApiError, Kind};
use crate::request::{Segment, blocking};

/// The code of the warnings that the file requires to be shown with its numbers.
const MANDATORY_NOTE: &str = "mandatory-note";

/// Returns the chart of a table as an SVG file. It takes the parameters of the table page.
pub(crate) async fn chart_image(
    State(app): State<App>,
    Segment(id): Segment,
    visit: PageRequest,
) -> Result<Response, ApiError> {
    let name = datasets::name(&id)?;
    let mut question = Question::read(&visit.query)?;
    question.take("lang");
    let options = ChartOptions::take(&mut question);
    let query = question.query()?;
    let (shared, table) = rows::find(&app, name.clone(), &question).await?;
    let stem = shared.name.rsplit_once('.').map_or(&*shared.name, |(stem, _)| stem);
    let disposition = saved_as(&format!("{stem}.svg"));
    let language = visit.language;
    let draw = move || {
        let matching = table.matching(&query).map_err(|error| rows::refused(&error.0))?;
        let chart = table.chart(&matching, &options.wish()).ok_or_else(no_chart)?;
        let caption = Caption::new(language, &chart, Some(&query)).ok_or_else(no_chart)?;
        let notes = table.warnings().iter().filter(|warning| warning.code == MANDATORY_NOTE);
        let notes = notes.map(|warning| match language {
            Language::Swedish => warning.message.swedish.as_str(),
            Language::English => warning.message.english.as_str(),
        });
        let dataset = app.index.dataset(&name)?.summary;
        let mut source = source(language, &dataset, &shared);
        source.push(visit.address.of(&format!("/dataset/{}", dataset.id)));
        let drawn = image::draw(&caption, table.title(), &notes.collect::<Vec<_>>(), &source);
        // XML allows neither control characters nor these two.
        Ok::<_, ApiError>(
            visible(drawn.into_string()).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"),
        )
    };
    let headers = [
        (CONTENT_TYPE, "image/svg+xml; charset=utf-8"),
        (CONTENT_DISPOSITION, disposition.as_str()),
        (CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'"),
        (VARY, "accept-language"),
    ];
    Ok((headers, blocking(draw).await?).into_response())
}

fn no_chart() -> ApiError {
    let hint = "choose a chart with _measure, _along and _how, or use fewer filters";
    ApiError::new(Kind::NotFound, "these rows have no chart", hint)
}

/// Returns the lines that name the agency, the dataset, the file and the edition.
fn source(language: Language, dataset: &DatasetSummary, shared: &Shared) -> Vec<String> {
    let title = language.choose_text(&dataset.title);
    let title = title.map_or(language.words().untitled, |(title, _)| title);
    let [source, file, edition] =
        [say::SOURCE, say::FILE, say::EDITION].map(|words| words.text(language));
    let day = Day::of(shared.edition.issued_at).long(language);
    vec![
        format!("{source} {}, {title}. {file} {}.", dataset.agency_name, shared.name),
        format!("{edition} {day}, BLAKE3 {}", shared.edition.file),
    ]
}
