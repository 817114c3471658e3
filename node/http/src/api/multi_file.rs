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
pub(super) fn read_table_and_period(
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
    let covered_days = calendar.covered_days();
    let period_view = |period: CalendarPeriod<'_>| {
        let mut view = TablePeriod::default();
        view.period = period_label(period.days);
        view.state = period.state.name().into();
        view.files = period.parts.iter().map(|part| part.file.clone()).collect();
        if period.state == PeriodState::Partial {
            view.days = intervals(&covered_days.intersection(&period.days.into()));
        }
        view
    };

    let mut view = TableCalendar::default();
    view.length = calendar.length.name().into();
    view.snapshots = calendar.has_snapshots;
    view.periods = calendar.periods().into_iter().map(period_view).collect();
    view.undated.clone_from(&calendar.undated);
    view
}

/// Returns the stated tables as the API lists them.
pub(super) fn table_views(groups: &FileGroups<'_>, urls: Urls<'_>) -> Vec<MultiFileTableView> {
    let views = groups.listed_tables().map(|declared| {
        let mut view = MultiFileTableView::default();
        view.name.clone_from(&declared.name);
        let table = groups.table(&declared.name);
        let address = table.as_ref().map_or(&declared.name, |table| &table.address);
        view.urls = urls.of_table(address);
        view.files = table.map_or_default(|table| table.files);
        view.patterns.clone_from(&declared.patterns);
        view.renamed = declared.renamed.iter().cloned().collect();
        view
    });
    views.collect()
}

async fn respond_with_tables(
    app: App,
    base_url: PublicAddress,
    name: DatasetName,
) -> ApiResult<Json<DatasetTables>> {
    blocking(move || -> ApiResult<_> {
        let view = app.index.dataset(&name)?;
        let groups = app.index.file_groups(&view)?;

        let mut listing = DatasetTables::default();
        listing.tables =
            table_views(&groups, Urls { base_url: &base_url, dataset: view.summary.id });
        for listed in &mut listing.tables {
            let Some(table) = groups.table(&listed.name) else { continue };
            let proposed = app.publisher.review().proposed_calendar(&groups, &table)?;
            listed.calendar = table.calendar.as_ref().map(calendar_view);
            listed.proposed_calendar = proposed.as_ref().map(calendar_view);
        }

        let file_names = view.files.iter().map(|file| &file.name);
        listing.separate =
            file_names.filter(|name| groups.grouping().is_separate(name)).cloned().collect();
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
    base_url: PublicAddress,
    _: NoParameters,
) -> ApiResult<Json<DatasetTables>> {
    respond_with_tables(app, base_url, id.parse()?).await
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
    base_url: PublicAddress,
    _: NoParameters,
    JsonBody(change): JsonBody<TableChange>,
) -> ApiResult<Json<DatasetTables>> {
    let dataset = app.publisher.own_dataset(id.parse()?).await?;
    let publisher = app.publisher.clone();
    run_to_completion(async move { grouping::change(&publisher, dataset, change).await }).await?;
    respond_with_tables(app, base_url, DatasetName::Id(dataset)).await
}
