//! Request handlers for the public pages. Each parses the request, queries the index and renders.

use std::sync::Arc;

use axum::http::HeaderMap;
use axum::http::header::CONTENT_TYPE;
use axum::response::{IntoResponse as _, Redirect, Response};
use dela_catalogue::calendar::Day;
use dela_catalogue::rdf::Format;
use dela_core::ops::freshness::Freshness;
use dela_core::query::{DatasetName, Index, NotesRequest};
use dela_core::reports::annual::AnnualReport;
use dela_core::site::OwnPage;
use dela_core::tables::{Tables, Target};
use dela_core::usage::UsageKind;
use dela_http::app::App;
use dela_http::error::{ApiError, Kind};
use dela_http::middleware::usage::{UsageRecorder, Use};
use dela_http::rdf;
use dela_http::request::lists::{NotesQuery, search_request};
use dela_http::request::table::TableRequest;
use dela_http::request::{Segment, blocking};
use dela_http::response::conditional::ConditionalRequest;
use dela_http::tables::Compared;
use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::DatasetKind;
use dela_protocol::note::NoteKind;
use dela_search::Term;

use super::specification::related;
use super::{
    about, agency, annual_report, council, dataset, federation, notes, quality, search, sources,
    start, statistics,
};
use crate::admin;
use crate::components::file_pages;
use crate::components::layout::Frame;
use crate::i18n::language::Localised as _;
use crate::page::{PageRequest, PageResult, PathId, Rejection};
use dela_tables::Table;

/// The parameters of a search, apart from its filters.
const SEARCH_PARAMETERS: [&str; 4] = ["q", "sort", "limit", "after"];

/// How many of the most used datasets are listed.
const MOST_USED_SHOWN: usize = 25;

/// How many agencies with conflicting catalogues are listed.
const FORKS_SHOWN: usize = 20;

/// How many notes are shown with a dataset or an agency.
const NOTES_SHOWN: usize = 5;

/// Shows the start page, or search results for old URLs that have search parameters at `/`.
pub(crate) async fn start(app: App, request: PageRequest) -> Response {
    let is_search_parameter = |name: &str| {
        SEARCH_PARAMETERS.contains(&name) || Term::FACETS.iter().any(|term| term.name() == name)
    };
    if form_urlencoded::parse(request.query.as_bytes()).any(|(name, _)| is_search_parameter(&name))
    {
        return search(app, request).await;
    }
    let today = Day::of(now());
    let tables = app.tables.clone();
    request.show(app, move |index, frame| Ok(start::page(frame, index, &tables, today)?)).await
}

/// Shows the About page, the accessibility statement or the privacy notice.
pub(crate) async fn about_site(app: App, request: PageRequest, page: OwnPage) -> Response {
    let features =
        about::Features { counts_usage: app.usage_counter.is_some(), has_sso: app.oidc.is_some() };
    request
        .show(app, move |index, frame| {
            // These pages must also work while the search index is unavailable.
            let agency = index.agency(&index.own()).ok();
            Ok(about::page(frame, page, agency.as_ref(), features))
        })
        .await
}

/// Shows search results. Unknown parameters are ignored, because other sites add them to links.
pub(crate) async fn search(app: App, request: PageRequest) -> Response {
    let query = request.parse(search_request);
    let usage = UsageRecorder::here();
    request
        .show_parsed(app, query, move |index, frame, mut query| {
            let (found, values, words) = dela_core::values::search(index, &query)?;
            let leads = search::Leads::find(index, &query, &found, values)?;
            // The page labels and links the filters by their keys.
            query.filters = index.resolve_filters(&query.filters)?;
            let unmatched = index.unmatched_filters(&query.filters, found.total)?;
            if search::found_nothing(&query, &found) {
                usage.put(Use::FailedSearch(query.words.clone()));
            }
            Ok(search::page(frame, &query, &found, &words, &unmatched, &leads))
        })
        .await
}

/// Serves a dataset as a page or as RDF, by the URL's extension or else by the `Accept` header.
pub(crate) async fn dataset_or_graph(
    app: App,
    id: PathId,
    preconditions: ConditionalRequest,
    request: PageRequest,
) -> PageResult {
    let Segment(id) = id?;
    // Errors about the RDF formats are JSON, unless the client prefers HTML.
    let (id, format) = negotiate_format(&id, &request.headers).map_err(Rejection::with)?;
    let name = id.parse::<DatasetName>().map_err(ApiError::from);
    let Some(format) = format else { return Ok(Box::pin(dataset_page(app, name?, request)).await) };
    rdf::dataset(app, name.map_err(Rejection::with)?, format, preconditions)
        .await
        .map_err(Rejection::with)
}

/// Shows the page of a dataset or a note.
async fn dataset_page(app: App, name: DatasetName, request: PageRequest) -> Response {
    // Only signed-in staff have a CSRF token. Their page contains it, and must not be cached.
    let csrf_token = admin::csrf_token_of(&app, &request.headers);
    let is_private = csrf_token.is_some();
    let render_app = app.clone();
    let usage = UsageRecorder::here();

    let table = small_main_table(&app, &name).await;
    let files_from =
        request.parse(|query| query.one(file_pages::FROM)).ok().flatten().unwrap_or_default();

    let render = move |index: &Index, frame: &Frame| {
        let view = index.dataset(&name)?;
        if view.summary.kind == DatasetKind::Note {
            return Ok(notes::page(frame, &index.note(&name)?, csrf_token.map(|_| index.own())));
        }

        let iri = view.summary.iri.as_str();
        let id = view.summary.id;
        let notes_about = index.notes_at_hand(&NotesRequest::about_it(iri, NOTES_SHOWN))?;
        let notes_section = notes::on_dataset(frame, iri, &id.to_string(), &notes_about);
        usage.put(Use::Of(id, UsageKind::Opened));

        let description = frame.language.choose_text(&view.resource.description);
        let frame =
            frame.with_preview(description.map_or("", |(text, _)| text), &format!("/dataset/{id}"));
        let is_own =
            view.summary.agency == index.own() && view.summary.kind == DatasetKind::Dataset;
        let staff_tools = if is_own {
            csrf_token.map(|csrf_token| admin::offer(&frame, &csrf_token, &view))
        } else {
            None
        };

        let tables = dataset::files::Tables::load(&render_app, &view, table, &frame, &files_from)?;
        let used = index.used(&view.summary.agency, Some(&id), Day::of(now()))?;
        let same_data = related::same_data(&frame, index, &view, tables.main_schema(&view));
        let related_data = maud::html! {
            (dataset::succession::notices(&frame, index, &view)?)
            (same_data)
            (super::organisations::attachments(&frame, index, &view)?)
        };
        let parts = (staff_tools.as_ref(), &related_data, &notes_section);
        let freshness = Freshness::of(&view, index, render_app.reporter().jobs, now());
        Ok(dataset::page(&frame, &view, &tables, parts, used, freshness))
    };

    let response = request.show(app, render).await;
    if is_private { admin::mark_private(response) } else { response }
}

/// Loads a dataset's main table, if it is in one file and small enough to draw on the page.
async fn small_main_table(app: &App, name: &DatasetName) -> Option<Arc<Table>> {
    match app.select(name.clone(), &TableRequest::default(), Tables::select).await.ok()?.target {
        Target::File(shared, _) => app.small_table(*shared).await,
        Target::MultiFile(_) => None,
    }
}

/// Shows the difference between an edition of a dataset's file and an earlier one.
pub(crate) async fn changes(app: App, id: PathId, request: PageRequest) -> Response {
    let parsed = async {
        let name = id?.0.parse::<DatasetName>()?;
        let table_request = TableRequest::read(&request.query)?;
        Ok((app.compare_editions(name.clone(), &table_request).await?, name))
    };
    let parsed = Box::pin(parsed).await;
    let render = |index: &Index, frame: &Frame, (compared, name): (Compared, DatasetName)| {
        Ok(dataset::changes::page(frame, &index.dataset(&name)?, &compared))
    };
    request.show_parsed(app, parsed, render).await
}

/// Strips the extension from an id, and negotiates the RDF format. `None` means HTML.
fn negotiate_format<'a>(
    id: &'a str,
    headers: &HeaderMap,
) -> Result<(&'a str, Option<Format>), ApiError> {
    // An IRI may contain dots; an id does not.
    if id.contains(':') {
        return Ok((id, rdf::negotiate(headers, None)?));
    }
    match id.rsplit_once('.') {
        None => Ok((id, rdf::negotiate(headers, None)?)),
        Some((id, "html")) => Ok((id, None)),
        Some((without_extension, _)) => match Format::from_file_name(id) {
            Some(format) => Ok((without_extension, Some(format))),
            None => Err(ApiError::new(
                Kind::NotFound,
                "datasets are not available with that file extension",
                "use .ttl, .rdf, .jsonld, .nt, .nq, .trig or no extension",
            )),
        },
    }
}

/// Lists the notes, or shows their front page if there is no filter.
pub(crate) async fn notes(app: App, request: PageRequest) -> Response {
    let parsed = request.parse(NotesQuery::read);
    request
        .show_parsed(app, parsed, move |index, frame, parsed| {
            let about = parsed.about.clone();
            let list_request = parsed.request(index)?;
            if !list_request.is_first() {
                return Ok(notes::list(frame, &list_request, &about, &index.notes(&list_request)?));
            }

            let newest = |kinds: &[NoteKind]| NotesRequest::newest(kinds, notes::FRONT_SHOWN);
            let waiting = index.notes(&newest(&[]).unanswered())?;
            let mut lists_by_kind = Vec::new();
            for kind in notes::KNOWN {
                let list = index.notes(&newest(&[kind]))?;
                if !list.notes.is_empty() {
                    lists_by_kind.push((kind, list));
                }
            }
            Ok(notes::front(frame, &notes::Front { waiting, known: lists_by_kind }))
        })
        .await
}

/// Shows one note.
pub(crate) async fn note(app: App, id: PathId, request: PageRequest) -> Response {
    let name = id.and_then(|Segment(id)| Ok(id.parse::<DatasetName>()?));
    let may_answer = admin::csrf_token_of(&app, &request.headers).is_some();
    let render = move |index: &Index, frame: &Frame, name| {
        Ok(notes::page(frame, &index.note(&name)?, may_answer.then(|| index.own())))
    };
    let response = request.show_parsed(app, name, render).await;
    if may_answer { admin::mark_private(response) } else { response }
}

/// Shows the charter and the council.
pub(crate) async fn council(app: App, request: PageRequest) -> Response {
    let council = app.council();
    request
        .show_parsed(app, council, move |_, frame, council| {
            let report = council.report();
            Ok(council::page(
                frame,
                &report,
                &council.outcomes(&report.motions),
                &council.invitation(),
            ))
        })
        .await
}

/// Shows one agency.
pub(crate) async fn agency(app: App, id: PathId, request: PageRequest) -> Response {
    request
        .show_parsed(app, id, move |index, frame, Segment(id)| {
            let id = index.agency_named(&id)?;

            let nodes = index.nodes().nodes.into_iter();
            let open_kinds = [NoteKind::Request, NoteKind::Question];
            let experience = notes::KNOWN;
            let requests = NotesRequest::newest(&open_kinds, NOTES_SHOWN).about([profile_iri(&id)]);
            let published = NotesRequest::newest(&experience, NOTES_SHOWN).signed_by(&id);
            let view = agency::AgencyView {
                year: AnnualReport::new(index, &id, frame.language)?,
                recent_changes: index.lately().get(&Some(id)).copied().unwrap_or_default(),
                counted_since: index.counted_since(Some(&id)),
                nodes: nodes.filter(|node| node.agency == Some(id)).collect(),
                requests: index.notes(&requests)?,
                published: index.notes(&published)?,
                used: index.used(&id, None, Day::of(now()))?,
                dependants: index.dependants(&id)?,
            };
            let descriptions =
                view.year.agency.profile.as_ref().map(|profile| &*profile.description);
            let description = frame.language.choose_text(descriptions.unwrap_or_default());
            let path = format!("/agency/{id}");
            let frame = frame.with_preview(description.map_or("", |(text, _)| text), &path);
            Ok(agency::page(&frame, &view, now()))
        })
        .await
}

/// Redirects a released URL to the page that has its content now.
pub(crate) fn moved(path: &str, request: &PageRequest) -> Response {
    let separator = if request.query.is_empty() { "" } else { "?" };
    Redirect::permanent(&format!("{path}{separator}{}", request.query)).into_response()
}

/// Redirects to the agency's page, which has its annual report.
pub(crate) async fn annual_report(Segment(id): Segment, request: PageRequest) -> Response {
    moved(&format!("/agency/{}", dela_http::url::segment(&id)), &request)
}

/// Serves the chart of the annual report as SVG.
pub(crate) async fn annual_report_chart(
    app: App,
    Segment(id): Segment,
    request: PageRequest,
) -> Result<Response, ApiError> {
    let language = request.language;
    let picture = blocking(move || {
        let id = app.index.agency_named(&id)?;
        let year = AnnualReport::new(&app.index, &id, language)?;
        let message = "this agency has no data to chart yet";
        annual_report::picture(&year, language)
            .ok_or_else(|| ApiError::new(Kind::NotFound, message, "try again once it shares data"))
    });
    Ok(([(CONTENT_TYPE, "image/svg+xml")], picture.await?.into_string()).into_response())
}

/// Shows the status of the federation.
pub(crate) async fn federation(app: App, request: PageRequest) -> Response {
    // Released URLs filter and sort the members here.
    if form_urlencoded::parse(request.query.as_bytes())
        .any(|(name, _)| ["state", "sort", "after"].contains(&&*name))
    {
        return moved("/agencies", &request);
    }
    request
        .show(app, move |index, frame| {
            let report = index.federation()?;
            // Forks are rare, so the query is usually skipped.
            let forked = if report.forks == 0 { Vec::new() } else { index.forked(FORKS_SHOWN)? };
            let view = federation::FederationView {
                roles: index.roles(),
                forked,
                insight: index.insight(None, frame.language)?,
                report,
            };
            Ok(federation::page(frame, &view, now()))
        })
        .await
}

/// Shows the statistics of one agency, or of all.
pub(crate) async fn statistics(app: App, request: PageRequest) -> Response {
    request
        .show_for_agency(app, |index, frame, agency| {
            let report = index.insight(agency, frame.language)?;
            Ok(statistics::page(frame, &report, Day::of(now())))
        })
        .await
}

/// Shows the usage counts of all agencies, one agency or one dataset.
pub(crate) async fn uses(app: App, request: PageRequest) -> Response {
    let parsed = request.parse(|parameters| {
        let dataset =
            parameters.one("dataset")?.map(|name| name.parse::<DatasetName>()).transpose()?;
        Ok((parameters.one("agency")?, dataset))
    });
    request
        .show_parsed(app, parsed, move |index, frame, (agency, dataset)| {
            let today = Day::of(now());
            let agency = agency.map(|name| index.agency_named(&name)).transpose()?;
            let report = match dataset {
                Some(name) => index.uses_of(&name, today)?,
                None => index.uses(agency.as_ref(), MOST_USED_SHOWN, today)?,
            };
            let profile = report.agency.map(|agency| index.profile(&agency)).transpose()?;
            let name = profile.as_ref().map(|profile| profile.name.as_str());
            Ok(statistics::uses(frame, &report, name))
        })
        .await
}

/// Lists the searches that found nothing.
pub(crate) async fn failed_searches(app: App, request: PageRequest) -> Response {
    let today = Day::of(now());
    request
        .show(app, move |index, frame| {
            Ok(statistics::failed_searches(frame, &index.sought(today)?))
        })
        .await
}

/// Shows the metadata quality of one agency, or of all.
pub(crate) async fn quality(app: App, request: PageRequest) -> Response {
    request
        .show_for_agency(app, |index, frame, agency| {
            let report = index.quality(agency, frame.language)?;
            Ok(quality::page(frame, &report, Day::of(now())))
        })
        .await
}

/// Shows the status of the harvest sources.
pub(crate) async fn sources(app: App, request: PageRequest) -> Response {
    let listed = app.scheduler.as_ref().map_or_default(|keeper| keeper.sources().list());
    request.show(app, move |_, frame| Ok(sources::page(frame, &listed))).await
}
