//! The API endpoint that exports the agency's datasets as a spreadsheet, or its empty template.

use axum::response::Response;

use crate::app::App;
use crate::error::ApiResult;
use crate::inventory::{Download, download};
use crate::request::Parameters;
use crate::request::openapi::LanguageParameter;

/// Export the datasets as a spreadsheet
///
/// Returns this agency's datasets, one per row. The file can be edited and sent to
/// `POST /api/v1/imports`, which changes only the properties whose cells were edited.
#[utoipa::path(
    get,
    path = "/api/v1/inventory",
    operation_id = "export_inventory",
    tag = "publishing",
    security(("token" = ["publish"])),
    params(
        ("format" = Option<String>, Query, description = "xlsx (the default) or csv"),
        ("template" = Option<bool>, Query, description = "Return the columns without any rows"),
        LanguageParameter,
    ),
    responses(
        (status = 200,
            content(
                (Vec<u8> = "application/vnd.openxmlformats-officedocument.spreadsheetml.sheet"),
                (String = "text/csv"),
            ),
            description = "The workbook, or CSV in UTF-8"),
    )
)]
pub(crate) async fn export_inventory(app: App, mut parameters: Parameters) -> ApiResult<Response> {
    let is_csv = parameters.word("format", &[("xlsx", false), ("csv", true)])?.unwrap_or(false);
    let is_template = parameters.flag("template")?;
    let language = parameters.language()?;
    parameters.finish()?;
    download(&app, Download { is_csv, is_template, language }).await
}
