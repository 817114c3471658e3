//! The members and their addresses as spreadsheets.

use std::collections::BTreeSet;

use axum::response::Response;
use dela_catalogue::language::Language;
use dela_core::query::contacts::MemberContact;
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::app::App;
use crate::error::{ApiError, ApiResult};
use crate::request::lists::AGENCY_STATES;
use crate::request::openapi::LanguageParameter;
use crate::request::{Parameters, Segment, blocking};
use crate::response::csv::Table;

const COLUMNS: [&str; 8] = [
    "name",
    "email",
    "organisation_number",
    "member_since",
    "standing",
    "catalogue",
    "datasets",
    "agency",
];

pub(crate) fn routes() -> OpenApiRouter<App> {
    OpenApiRouter::new().routes(routes!(members)).routes(routes!(missing))
}

/// Download the members with their e-mail addresses
///
/// In Swedish, semicolons separate the cells, as Swedish spreadsheet programs expect.
#[utoipa::path(
    get,
    path = "/api/v1/members.csv",
    operation_id = "members_csv",
    tag = "agencies",
    params(LanguageParameter),
    responses((status = 200, body = String, content_type = "text/csv", description = "The members"))
)]
async fn members(app: App, mut parameters: Parameters) -> ApiResult<Response> {
    let language = parameters.language()?;
    parameters.finish()?;
    let members = blocking(move || app.index.member_contacts()).await?;
    Ok(contact_table(&members, language).into_download("members.csv"))
}

/// Download the members that have not joined a campaign
///
/// The columns are those of `/api/v1/members.csv`.
#[utoipa::path(
    get,
    path = "/api/v1/campaigns/{id}/missing.csv",
    operation_id = "campaign_missing_csv",
    tag = "insight",
    params(("id" = String, Path, description = "Its id, or the first 8 or more digits"), LanguageParameter),
    responses((status = 200, body = String, content_type = "text/csv", description = "The members"))
)]
async fn missing(
    app: App,
    Segment(id): Segment,
    mut parameters: Parameters,
) -> ApiResult<Response> {
    let language = parameters.language()?;
    parameters.finish()?;
    let campaign = app.campaign(&id).await?;
    let name = format!("missing-{:.8}.csv", campaign.id);

    let members = blocking(move || {
        let progress = app.index.campaign_progress(campaign)?;
        let missing: BTreeSet<_> =
            progress.missing.iter().filter_map(|member| member.agency.clone()).collect();
        let mut members = app.index.member_contacts()?;
        members.retain(|member| missing.contains(&member.id.to_string()));
        Ok::<_, ApiError>(members)
    });
    Ok(contact_table(&members.await?, language).into_download(&name))
}

/// Returns `NNNNNN-NNNN`. The hyphen keeps a spreadsheet from showing the number with an exponent.
fn hyphenate_organisation_number(digits: &str) -> String {
    digits.split_at_checked(6).map_or_default(|(start, end)| format!("{start}-{end}"))
}

fn contact_table(members: &[MemberContact], language: Language) -> Table {
    let mut table = Table::for_spreadsheet(language, &COLUMNS);
    for member in members {
        let organisation_number =
            member.organisation_number.as_deref().map_or_default(hyphenate_organisation_number);
        let catalogue_state = AGENCY_STATES.iter().find(|(_, state)| Some(*state) == member.state);
        // Without a catalogue, the number of datasets is unknown.
        let dataset_count = member.state.is_some().then_some(member.datasets);

        table
            .row()
            .text(&member.name)
            .text(member.email.as_deref().unwrap_or_default())
            .text(&organisation_number)
            .text(&member.since)
            .text(if member.is_suspended { "suspended" } else { "member" })
            .text(catalogue_state.map_or("", |(name, _)| name))
            .optional(dataset_count)
            .text(&member.id.to_string());
    }
    table
}
