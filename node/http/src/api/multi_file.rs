//! API endpoints for a dataset's multi-file tables.

use axum::Json;
use dela_core::basis::intervals;
use dela_core::publish::EditionOptions;
use dela_core::publish::grouping::{self, Membership};
use dela_core::query::DatasetName;
use dela_core::query::calendar::{Calendar, CalendarPeriod, PeriodState, period_label};
use dela_core::query::file_groups::FileGroups;
use dela_protocol::api::{
    DatasetTables, MultiFileTableView, TableCalendar, TableChange, TablePeriod,
};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::ApiResult;
use crate::public_url::PublicAddress;
use crate::request::openapi::DatasetPath;
use crate::request::{JsonBody, NoParameters, Parameters, Segment, blocking, run_to_completion};
use crate::tables::urls::Urls;

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(list_tables, change_tables))
}

/// The parameter by which an upload or a job joins a table.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct PartOf {
    /// The multi-file table to join, which is created if necessary. The name of a file means that
    /// file's table, or else a new one with that file and those like it
    pub(super) part_of: Option<String>,
}

impl PartOf {
    pub(super) fn read(parameters: &mut Parameters) -> ApiResult<Self> {
        Ok(Self { part_of: parameters.one("part_of")? })
    }
}

/// The parameter by which an upload states its period.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct PartPeriod {
    /// The file's period in its multi-file table, such as `2025-03`. The default is the one that its
    /// dates or its name show
    period: Option<String>,
}

/// Reads the parameters of [`PartOf`] and [`PartPeriod`].
pub(super) fn read_place(
    parameters: &mut Parameters,
    options: &mut EditionOptions,
) -> ApiResult<()> {
    options.membership = PartOf::read(parameters)?.part_of.map(Membership::PartOf);
    let PartPeriod { period } = PartPeriod { period: parameters.one("period")? };
    options.period.period = period.as_deref().map(grouping::read_period).transpose()?;
    Ok(())
}

/// The parameters by which a job states the periods of its table.
#[derive(utoipa::IntoParams)]
#[into_params(parameter_in = Query)]
pub(super) struct JobPeriods {
    /// Make the job's files one table, with periods of this length: `day`, `week`, `month`, `quarter`
    /// or `year`
    pub(super) periods: Option<String>,
    /// Each file is a snapshot, which must not be added to the others. It needs `periods`
    pub(super) snapshots: Option<bool>,
}

impl JobPeriods {
    pub(super) fn read(parameters: &mut Parameters) -> ApiResult<Self> {
        let snapshots = parameters.flag("snapshots")?.then_some(true);
        Ok(Self { periods: parameters.one("periods")?, snapshots })
    }
}

fn calendar_view(calendar: &Calendar) -> TableCalendar {
    let covered = calendar.covered_days();
    let period = |period: CalendarPeriod<'_>| {
        let mut view = TablePeriod::default();
        view.period = period_label(period.days);
        period.state.name().clone_into(&mut view.state);
        view.files = period.parts.iter().map(|part| part.file.clone()).collect();
        if period.state == PeriodState::Partial {
            view.days = intervals(&covered.intersection(&period.days.into()));
        }
        view
    };

    let mut view = TableCalendar::default();
    calendar.length.name().clone_into(&mut view.length);
    view.snapshots = calendar.has_snapshots;
    view.periods = calendar.periods().into_iter().map(period).collect();
    view.undated.clone_from(&calendar.undated);
    view
}

/// Returns the stated tables as the API lists them.
pub(super) fn views(groups: &FileGroups<'_>, urls: Urls<'_>) -> Vec<MultiFileTableView> {
    let views = groups.listed_tables().map(|stated| {
        let mut view = MultiFileTableView::default();
        view.name.clone_from(&stated.name);
        let table = groups.table(&stated.name);
        view.urls = urls.of_table(table.as_ref().map_or(&stated.name, |table| &table.address));
        view.files = table.map_or_default(|table| table.files);
        view.patterns.clone_from(&stated.patterns);
        view.renamed = stated.renamed.iter().cloned().collect();
        view
    });
    views.collect()
}

async fn listing(
    app: App,
    here: PublicAddress,
    name: DatasetName,
) -> ApiResult<Json<DatasetTables>> {
    blocking(move || -> ApiResult<_> {
        let view = app.index.dataset(&name)?;
        let groups = app.index.file_groups(&view)?;
        let names = view.files.iter().map(|file| &file.name);

        let mut listing = DatasetTables::default();
        listing.tables = views(&groups, Urls { here: &here, dataset: view.summary.id });
        for listed in &mut listing.tables {
            let Some(table) = groups.table(&listed.name) else { continue };
            let proposed = app.publisher.review().proposed_calendar(&groups, &table)?;
            listed.calendar = table.calendar.as_ref().map(calendar_view);
            listed.proposed_calendar = proposed.as_ref().map(calendar_view);
        }
        listing.separate =
            names.filter(|name| groups.grouping().is_separate(name)).cloned().collect();
        listing.undecided = groups.undecided().into_iter().map(str::to_owned).collect();
        Ok(Json(listing))
    })
    .await
}

/// List a dataset's multi-file tables
///
/// A multi-file table has its rows in several files, such as one for each month. Its publisher signs
/// which files those are, and every node answers queries from all of them.
#[utoipa::path(
    get,
    path = "/api/v1/datasets/{id}/tables",
    tag = "datasets",
    params(DatasetPath),
    responses((status = 200, body = DatasetTables, description = "The tables"))
)]
async fn list_tables(
    app: App,
    Segment(id): Segment,
    here: PublicAddress,
    _: NoParameters,
) -> ApiResult<Json<DatasetTables>> {
    listing(app, here, id.parse()?).await
}

/// State which files are one table
///
/// Creates, changes or dissolves a multi-file table, states its periods, or calls files separate.
/// No file is changed.
#[utoipa::path(
    patch,
    path = "/api/v1/datasets/{id}/tables",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(DatasetPath),
    request_body = TableChange,
    responses(
        (status = 200, body = DatasetTables, description = "The tables after the change"),
        (status = 422, description = "The change does not fit the dataset, and nothing was changed"),
    )
)]
async fn change_tables(
    app: App,
    Segment(id): Segment,
    here: PublicAddress,
    _: NoParameters,
    JsonBody(change): JsonBody<TableChange>,
) -> ApiResult<Json<DatasetTables>> {
    let dataset = app.publisher.own_dataset(id.parse()?).await?;
    let publisher = app.publisher.clone();
    run_to_completion(async move { grouping::change(&publisher, dataset, change).await }).await?;
    listing(app, here, DatasetName::Id(dataset)).await
}
