//! Serves a chart, map or comparison for use elsewhere: as an embed, a picture or numbers.
//!
//! Invariant: a figure is computed with the same parameters as its page, once for each version of its
//! table. Nothing is served once the data has been removed.

mod pages;
mod png;
mod source;

use std::sync::Arc;

use axum::Router;
use axum::http::header::{CONTENT_DISPOSITION, CONTENT_SECURITY_POLICY, CONTENT_TYPE, VARY};
use axum::response::{IntoResponse as _, Redirect, Response};
use axum::routing::get;
use dela_http::app::App;
use dela_http::error::{ApiError, Kind, Situation};
use dela_http::request::table::ESCAPE_FORMULAS;
use dela_http::request::{Segment, blocking};
use dela_http::response::attachment::attachment_disposition;
use dela_http::response::conditional::Version;
use dela_http::tables::urls::Extent;
use dela_http::url;
use dela_tables::{QueryError, spreadsheet_field};

use self::source::Source;
use crate::components::layout::Frame;
use crate::components::text::one_line;
use crate::components::visualisation::{Figure, image};
use crate::i18n::language::Language;
use crate::page::{PageRequest, respond, visible, with_status};
use crate::public::dataset::reading;
use crate::public::specification::Tab;
use crate::public::specification::comparison::Comparison;
use crate::public::table::picture::{Picture, Purpose};
use crate::public::table::sheet::TableView;
use crate::public::table::{Contents, left_out_text, truncate};
use crate::table_page::{Opened, cached, cached_page, contents};

/// The parameter with the heading of an embed.
const TITLE: &str = "_title";

#[derive(Clone, Copy)]
enum Output {
    Page,
    Embed,
    Svg,
    Png,
    Csv,
}

pub(crate) fn routes() -> Router<App> {
    let mut router = Router::new();
    for (base, tab) in [
        ("/dataset/{id}", None),
        ("/specification/{id}", Some(Tab::Rows)),
        ("/specification/{id}/compare", Some(Tab::Comparison)),
    ] {
        for (name, output) in [
            ("quote", Output::Page),
            ("embed", Output::Embed),
            ("chart.svg", Output::Svg),
            ("chart.png", Output::Png),
            ("chart.csv", Output::Csv),
        ] {
            let handler = move |app, Segment(id), mut request| async move {
                let title = take_title(&mut request, output);
                let inputs = Version::of("figure").with(&title);
                // The page's key is its URL.
                if matches!(output, Output::Page) && !title.is_empty() {
                    request.here = format!("{}&{}", request.here, url::query([(TITLE, &*title)]));
                }

                let compute =
                    move |app, id, request| Box::pin(serve(app, id, request, (tab, output), title));
                match output {
                    Output::Page => {
                        cached_page(app, id, tab, request, compute).await.into_response()
                    }
                    _ => cached(app, (id, tab), request, inputs, compute).await.into_response(),
                }
            };
            router = router.route(&format!("{base}/{name}"), get(handler));
        }
    }
    router
}

/// Removes the title from a request. Anyone can write one, so it counts only in another site's frame, and
/// not on a page that a visitor sees at this site's own address.
fn take_title(request: &mut PageRequest, output: Output) -> String {
    let title = request.take(TITLE).unwrap_or_default();
    let is_own_window =
        request.headers.get("sec-fetch-dest").is_some_and(|destination| destination == "document");
    match output {
        Output::Page => truncate(&one_line(&title)),
        Output::Embed if !is_own_window => truncate(&one_line(&title)),
        _ => String::new(),
    }
}

async fn serve(
    app: App,
    id: String,
    mut request: PageRequest,
    (tab, output): (Option<Tab>, Output),
    title: String,
) -> Result<Response, ApiError> {
    // Since release 0.2.0, this URL has given the chart of a table that also has a map.
    let is_dataset_svg = matches!(output, Output::Svg) && tab.is_none();
    if is_dataset_svg && request.table_request()?.take("_view").is_none() {
        request.query.push_str("&_view=chart");
    }

    let quoted = Box::pin(Quoted::new(&app, &id, tab, &mut request)).await;
    match output {
        Output::Page => {
            Ok(respond(blocking(move || pages::quote(&quoted?, &title)).await, &request))
        }
        Output::Embed => Ok(serve_embed(quoted, title, &request).await),
        Output::Svg | Output::Png | Output::Csv => {
            serve_file(quoted?, output, request.language).await
        }
    }
}

/// Serves the embed, or else a page that explains in the frame why there is no figure.
async fn serve_embed(
    quoted: Result<Quoted, ApiError>,
    title: String,
    request: &PageRequest,
) -> Response {
    let has_table = quoted.is_ok();
    match blocking(move || pages::embed(&quoted?, &title)).await {
        Ok(page) => respond(Ok(page), request),
        Err(error) => {
            let page = pages::embed_without_figure(request, &error, has_table);
            with_status(respond(Ok(page), request), error.status())
        }
    }
}

async fn serve_file(
    quoted: Quoted,
    output: Output,
    language: Language,
) -> Result<Response, ApiError> {
    let stem = quoted.sheet.table.download_stem();
    let attachment = |extension| attachment_disposition(&format!("{stem}.{extension}"));
    let (media_type, disposition, body) = match output {
        Output::Csv => {
            let Some(rows) = quoted.figure()?.numbers(language) else {
                // The name of the file says if it is partial, as that of every figure does.
                let extent = Extent::offered(quoted.sheet.table.is_partial());
                let rows = quoted.sheet.download("csv", &[(ESCAPE_FORMULAS, "true")], extent);
                return Ok(Redirect::temporary(&rows).into_response());
            };
            // A cross-table is opened in a spreadsheet, which expects the marks of its language.
            let is_for_excel = quoted.picture.is_cross_table() && language == Language::Swedish;
            ("text/csv; charset=utf-8", attachment("csv"), to_csv(&rows, is_for_excel).into())
        }
        Output::Png => (
            "image/png",
            attachment("png").replacen("attachment", "inline", 1),
            png::of_svg(blocking(move || quoted.svg()).await?).await?,
        ),
        _ => (
            "image/svg+xml; charset=utf-8",
            attachment("svg"),
            blocking(move || quoted.svg()).await?.into(),
        ),
    };

    let headers = [
        (CONTENT_TYPE, media_type),
        (CONTENT_DISPOSITION, &disposition),
        (CONTENT_SECURITY_POLICY, "sandbox; default-src 'none'"),
        (VARY, "accept-language"),
    ];
    Ok((headers, body).into_response())
}

fn to_csv(rows: &[Vec<String>], is_for_excel: bool) -> String {
    let (byte_order_mark, delimiter) = if is_for_excel { ("\u{feff}", ';') } else { ("", ',') };
    let mut text = byte_order_mark.to_owned();
    for row in rows {
        let fields: Vec<_> = row.iter().map(|cell| spreadsheet_field(cell, delimiter)).collect();
        text.push_str(&fields.join(&delimiter.to_string()));
        text.push_str("\r\n");
    }
    text
}

/// A figure with everything that must be shown beside it.
struct Quoted {
    frame: Frame,
    sheet: Arc<TableView>,
    picture: Picture,
    source: Source,
}

impl Quoted {
    async fn new(
        app: &App,
        id: &str,
        tab: Option<Tab>,
        request: &mut PageRequest,
    ) -> Result<Self, ApiError> {
        let Opened { sheet, frame, state, .. } =
            Box::pin(Opened::new(app, id, tab, request)).await?;
        let mut shown_publishers = None;
        let (sheet, picture, cautions) = if tab == Some(Tab::Comparison) {
            let (sheet, compared) = Box::pin(Comparison::run(app, &frame, sheet, state)).await?;
            shown_publishers = Some(compared.publishers);
            (Arc::new(sheet), compared.picture, compared.cautions)
        } else {
            let sheet = Arc::new(sheet);
            let Contents { listing, picture, .. } =
                Box::pin(contents(app, &sheet, state, Purpose::Quote)).await?;
            let listing = listing.map_err(QueryError::Refused)?;
            let left_out = left_out_text(&frame, listing.left_out);
            let warnings = picture.warnings.iter().map(|warning| reading::brief(&frame, warning));
            let cautions = warnings.chain(left_out).collect();
            (sheet, picture, cautions)
        };

        let app = app.clone();
        blocking(move || {
            let link = picture.cited_link(&frame, &sheet, "table");
            let source =
                Source::new(&app, &frame, &sheet, cautions, link, shown_publishers.as_ref())?;
            Ok::<_, ApiError>(Self { frame, sheet, picture, source })
        })
        .await
    }

    fn figure(&self) -> Result<&Figure, ApiError> {
        self.picture.figures.first().ok_or_else(|| {
            let hint = if self.sheet.request().is_ok_and(|request| request.is_grouped()) {
                "a chart needs at least two groups, and an aggregate that is a number"
            } else {
                "choose a chart with _measure, _along and _how, or use fewer filters"
            };
            ApiError::new(Kind::NotFound, "these rows have no chart", hint)
                .because(Situation::NoChart)
        })
    }

    fn svg(&self) -> Result<String, ApiError> {
        if self.picture.is_cross_table() {
            let hint = "use chart.csv or embed, or _view=chart for a picture of the same groups";
            return Err(ApiError::new(Kind::NotFound, "a cross-table has no picture", hint)
                .because(Situation::NoChart));
        }
        let Source { heading, warnings, credit, identity, .. } = &self.source;
        let drawn = image::draw(
            &self.frame,
            self.figure()?,
            heading,
            warnings,
            &[core::slice::from_ref(credit), identity].concat(),
        );
        // XML allows neither control characters nor these two.
        Ok(visible(drawn.into_string()).replace(['\u{fffe}', '\u{ffff}'], "\u{fffd}"))
    }
}
