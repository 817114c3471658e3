//! API endpoints for a dataset's multi-file tables.

use axum::Json;
use dela_core::publish::grouping::{self, Membership};
use dela_core::query::DatasetName;
use dela_core::query::file_groups::FileGroups;
use dela_protocol::api::{DatasetTables, MultiFileTableView, TableChange};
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

    pub(super) fn membership(self) -> Option<Membership> {
        self.part_of.map(Membership::PartOf)
    }
}

/// Returns the stated tables as the API lists them.
pub(super) fn views(groups: &FileGroups<'_>, urls: Urls<'_>) -> Vec<MultiFileTableView> {
    let views = groups.listed_tables().map(|stated| {
        let mut view = MultiFileTableView::default();
        view.name.clone_from(&stated.name);
        view.files = groups.table(&stated.name).map(|table| table.files).unwrap_or_default();
        view.patterns.clone_from(&stated.patterns);
        view.renamed = stated.renamed.iter().cloned().collect();
        view.urls = urls.of_table(&stated.name);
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
/// Creates, changes or dissolves a multi-file table, or calls files separate. No file is changed.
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
