//! API endpoints for the name and the other details of the node's own agency.

use axum::Json;
use dela_core::federation::own_details::{LogoChange, OwnDetails, SaveError};
use dela_core::site::details::{Details, Fault, Field};
use dela_os::clock::now;
use serde::{Deserialize, Serialize};
use utoipa::ToSchema;

use crate::app::App;
use crate::error::{ApiError, ApiResult, Kind};
use crate::request::{JsonBody, NoParameters, blocking};

/// The details of an agency. In a change, an omitted field stays and an empty text removes it.
#[derive(Debug, Default, Serialize, Deserialize, ToSchema)]
#[serde(deny_unknown_fields)]
pub(crate) struct AgencyDetails {
    /// Its name.
    name: Option<String>,
    /// Its organisation number.
    number: Option<String>,
    /// Its e-mail address for questions about data.
    email: Option<String>,
    /// The ADMS code of its type, such as `LocalAuthority`.
    kind: Option<String>,
    /// The URL of its contact page.
    contact: Option<String>,
    /// Its domain name.
    domain: Option<String>,
    /// The licence of its catalogue on the national portal: `CC0-1.0`, or `none` to stay off it.
    licence: Option<String>,
    /// At a leaf, the URLs at hubs of which one is registered with the national portal. `HUB` stands
    /// for a host name that is not known. Ignored in a change.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    portal_urls: Vec<String>,
}

impl AgencyDetails {
    const fn fields(&mut self) -> [(Field, &mut Option<String>); 7] {
        [
            (Field::Name, &mut self.name),
            (Field::OrganisationNumber, &mut self.number),
            (Field::Email, &mut self.email),
            (Field::Kind, &mut self.kind),
            (Field::Contact, &mut self.contact),
            (Field::Domain, &mut self.domain),
            (Field::Licence, &mut self.licence),
        ]
    }
}

fn details_service(app: &App) -> ApiResult<OwnDetails> {
    let missing =
        || ApiError::unavailable("this node stores no agency details", "use its settings");
    app.own_details.clone().ok_or_else(missing)
}

/// Get the details of this node's agency
#[utoipa::path(
    get,
    path = "/api/v1/agency",
    operation_id = "agency_details",
    tag = "node",
    security(("token" = ["read"])),
    responses((status = 200, body = AgencyDetails, description = "The details"))
)]
pub(crate) async fn get(app: App, _: NoParameters) -> ApiResult<Json<AgencyDetails>> {
    let portal_urls = dela_core::site::national::urls_at_hubs(&app.index).unwrap_or_default();
    let current = blocking(move || details_service(&app).map(|details| details.current())).await?;
    let mut details = AgencyDetails { portal_urls, ..AgencyDetails::default() };
    for (field, value) in details.fields() {
        *value = current.get(field).map(str::to_owned);
    }
    Ok(Json(details))
}

/// Change the details of this node's agency
///
/// A detail that one of the node's settings gives can only be changed there.
#[utoipa::path(
    patch,
    path = "/api/v1/agency",
    operation_id = "change_agency_details",
    tag = "node",
    security(("token" = ["govern"])),
    request_body = AgencyDetails,
    responses((status = 200, body = AgencyDetails, description = "The new details"))
)]
pub(crate) async fn change(
    app: App,
    JsonBody(mut changed): JsonBody<AgencyDetails>,
) -> ApiResult<Json<AgencyDetails>> {
    let mut new_details = Details::default();
    for (field, value) in changed.fields() {
        new_details.set(field, value.take());
    }
    match details_service(&app)?.save(new_details, LogoChange::Keep, now()).await {
        Ok(()) => get(app, NoParameters).await,
        Err(SaveError::Invalid(faults)) => {
            let faults: Vec<String> = faults.into_iter().map(explain_fault).collect();
            Err(ApiError::new(Kind::BadContent, faults.join("; "), "nothing was changed"))
        }
        Err(error @ SaveError::Disk(_)) => Err(ApiError::internal_for_operator(&error)),
    }
}

fn explain_fault((field, fault): (Field, Fault)) -> String {
    let name = field.key();
    let example = match field {
        Field::OrganisationNumber => "ten digits, as NNNNNN-NNNN",
        Field::Email => "an address such as data@provby.example",
        Field::Kind => "a code such as LocalAuthority, RegionalAuthority or NationalAuthority",
        Field::Contact => "a URL such as https://provby.example/kontakt",
        Field::Domain => "a name such as provby.example",
        Field::Licence => "CC0-1.0 or none",
        _ => "one line of text",
    };
    match fault {
        Fault::Missing => format!("{name} is required"),
        Fault::TooLong => format!("{name} is too long"),
        Fault::Invalid | Fault::TooPale => format!("{name} is invalid: expected {example}"),
        Fault::NoSuchNumber => format!("{name} is not a valid organisation number"),
        Fault::Fixed => {
            let setting = field.setting().unwrap_or(name);
            format!("{name} comes from the node's setting `{setting}`, so change it there")
        }
    }
}
