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
use crate::public::table::{Contents, cut, left_out_text};
use crate::table_page::{Opened, cached, cached_page, contents};

/// The parameter with the heading of an embed.
const TITLE: &str = "_title";

#[derive(Clone, Copy)]
enum Form {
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
        for (name, form) in [
            ("quote", Form::Page),
            ("embed", Form::Embed),
            ("chart.svg", Form::Svg),
            ("chart.png", Form::Png),
            ("chart.csv", Form::Csv),
        ] {
            let handler = move |app, Segment(id), mut request| async move {
                let title = take_title(&mut request, form);
                let version = Version::of("figure").with(&title);
                // The page's key is its URL.
                if matches!(form, Form::Page) && !title.is_empty() {
                    request.here = format!("{}&{}", request.here, url::query([(TITLE, &*title)]));
                }

                let compute =
                    move |app, id, request| Box::pin(serve(app, id, request, (tab, form), title));
                match form {
                    Form::Page => cached_page(app, id, tab, request, compute).await.into_response(),
                    _ => cached(app, (id, tab), request, version, compute).await.into_response(),
                }
            };
            router = router.route(&format!("{base}/{name}"), get(handler));
        }
    }
    router
}

/// Removes the title from a request. Anyone can write one, so it counts only in another site's frame, and
/// not on a page that a visitor sees at this site's own address.
fn take_title(request: &mut PageRequest, form: Form) -> String {
    let title = request.take(TITLE).unwrap_or_default();
    let is_own_window = request.headers.get("sec-fetch-dest").is_some_and(|to| to == "document");
    match form {
        Form::Page => cut(&one_line(&title)),
        Form::Embed if !is_own_window => cut(&one_line(&title)),
        _ => String::new(),
    }
}

async fn serve(
    app: App,
    id: String,
    mut request: PageRequest,
    (tab, form): (Option<Tab>, Form),
    title: String,
) -> Result<Response, ApiError> {
    // Since release 0.2.0, this URL has given the chart of a table that also has a map.
    if matches!((form, tab), (Form::Svg, None)) && request.table_request()?.take("_view").is_none()
    {
        request.query.push_str("&_view=chart");
    }

    let quoted = Box::pin(Quoted::new(&app, &id, tab, &mut request)).await;
    let quoted = match form {
        Form::Page => {
            return Ok(respond(blocking(move || pages::quote(&quoted?, &title)).await, &request));
        }
        Form::Embed => {
            let has_table = quoted.is_ok();
            return Ok(match blocking(move || pages::embed(&quoted?, &title)).await {
                Ok(page) => respond(Ok(page), &request),
                Err(error) => with_status(
                    respond(Ok(pages::missing(&request, &error, has_table)), &request),
                    error.status(),
                ),
            });
        }
        Form::Svg | Form::Png | Form::Csv => quoted?,
    };

    let stem = quoted.sheet.table.download_stem();
    let attached = |extension| attachment_disposition(&format!("{stem}.{extension}"));
    let (media_type, disposition, body) = match form {
        Form::Csv => {
            let Some(rows) = quoted.figure()?.numbers(request.language) else {
                // The name of the file says if it is partial, as that of every figure does.
                let extent = Extent::offered(quoted.sheet.table.is_partial());
                let rows = quoted.sheet.download("csv", &[(ESCAPE_FORMULAS, "true")], extent);
                return Ok(Redirect::temporary(&rows).into_response());
            };
            // A cross-table is opened in a spreadsheet, which expects the marks of its language.
            let is_for_excel =
                quoted.picture.is_cross_table() && request.language == Language::Swedish;
            ("text/csv; charset=utf-8", attached("csv"), csv(&rows, is_for_excel).into())
        }
        Form::Png => (
            "image/png",
            attached("png").replacen("attachment", "inline", 1),
            png::of_svg(blocking(move || quoted.svg()).await?).await?,
        ),
        _ => (
            "image/svg+xml; charset=utf-8",
            attached("svg"),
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

fn csv(rows: &[Vec<String>], is_for_excel: bool) -> String {
    let (start, delimiter) = if is_for_excel { ("\u{feff}", ';') } else { ("", ',') };
    let mut text = start.to_owned();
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
        let (sheet, picture, cautions) = if tab == Some(Tab::Comparison) {
            let (sheet, compared) = Box::pin(Comparison::run(app, &frame, sheet, state)).await?;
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
            let source = Source::new(&app, &frame, &sheet, cautions, link)?;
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
