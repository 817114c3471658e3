//! The page on which staff announce, edit and withdraw the agency's campaigns.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use dela_core::publish::{PublishError, RunningCampaign};
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::{CampaignSummary, NewCampaign};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::field::{Fields, Input};
use super::layout::redirect;
use crate::i18n::network as msg;
use crate::page::{PageResult, with_status};
use crate::public::campaigns::link;
use crate::public::table::truncate;

pub(super) const PATH: &str = "/share/campaigns";
const WITHDRAW_PATH: &str = "/share/campaigns/withdraw";

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(form).post(announce)).route(WITHDRAW_PATH, post(withdraw))
}

/// Shows the page. With `id`, the form is filled in from that campaign.
async fn form(app: App, signed: SignedIn) -> PageResult {
    let id = signed.param("id");
    let mut campaign = NewCampaign::default();
    if !id.is_empty() {
        let existing = app.campaign(&id).await?;
        campaign.specification = existing.specification;
        campaign.title = existing.title;
        campaign.description = existing.description;
        campaign.deadline = existing.deadline;
        campaign.municipalities = existing.municipalities;
    }
    Ok(signed.show(app, move |index, ui| page(index, ui, &id, &campaign, None)).await)
}

/// `edited` is the id of the campaign that the form changes, or empty for a new one.
fn page(
    index: &Index,
    ui: &AdminUi<'_>,
    edited: &str,
    entered: &NewCampaign,
    error: Option<&str>,
) -> Result<Html, ApiError> {
    let own_agency = index.own().to_string();
    let fields = Fields { language: ui.language(), faults: &[], kept: &[] };

    let specifications = index.specifications()?;
    let labels: Vec<_> = specifications
        .iter()
        .map(|specification| {
            let label = format!(
                "{} ({})",
                truncate(&specification.title),
                truncate(&specification.agency_name)
            );
            (specification.id.to_string(), label)
        })
        .collect();
    let options: Vec<_> = labels.iter().map(|(id, label)| (id.as_str(), label.as_str())).collect();
    let chosen = options.iter().find(|(id, _)| *id == entered.specification).or(options.first());

    let main = html! {
        h1 { (ui.text(msg::CAMPAIGNS)) }
        p { (ui.text(msg::CAMPAIGNS_TEXT)) }
        ul.own {
            @for campaign in index.campaigns()?.iter().chain(&index.stranded_campaigns()?) {
                @if campaign.agency == own_agency { li { (own_campaign(ui, campaign)) } }
            }
        }
        h2 { (ui.text(if edited.is_empty() { msg::ANNOUNCE } else { msg::EDIT })) }
        @if let Some(error) = error { p.error role="alert" { "⚠ " (error) } }
        @if let Some((chosen, _)) = chosen {
            (ui.form(PATH, &[("campaign", &edited)], &html! {
                @if edited.is_empty() {
                    (fields.select(Input::new("specification", msg::SPECIFICATION, chosen).hint(msg::SPECIFICATION_HINT), &options))
                }
                (fields.input(Input::new("title", msg::TITLE, &entered.title).required()))
                (fields.textarea(Input::new("description", msg::WHY, &entered.description), 4))
                (fields.input(Input::new("deadline", msg::DEADLINE, &entered.deadline).hint(msg::DEADLINE_HINT).required()))
                (ui.checkbox("municipalities", "municipalities", msg::FOR_MUNICIPALITIES, entered.municipalities))
                p.buttons { button.button type="submit" { (ui.text(msg::ANNOUNCE)) } }
            }))
        } @else {
            p { a href=(ui.path("/share/specifications")) { (ui.text(msg::NEEDS_SPECIFICATION)) } }
        }
    };
    Ok(ui.in_layout(ui.text(msg::CAMPAIGNS), PATH, &main))
}

/// Shows a campaign with the buttons that edit and withdraw it.
fn own_campaign(ui: &AdminUi<'_>, campaign: &CampaignSummary) -> Html {
    let CampaignSummary { id, title, deadline, .. } = campaign;
    html! {
        div { (link(ui.frame, campaign)) div.quiet { (ui.text(msg::DEADLINE)) " " (deadline) } }
        (ui.link_button(&ui.path_with(PATH, [("id", id.as_str())]), msg::EDIT, title))
        details {
            summary { (ui.text(msg::WITHDRAW)) "…" span.hidden { " " (title) } }
            (ui.form(WITHDRAW_PATH, &[("campaign", id)], &ui.button(msg::WITHDRAW, title)))
        }
    }
}

async fn announce(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    let mut entered = NewCampaign::default();
    let text = |name| fields.value(name).to_owned();
    entered.specification = text("specification");
    entered.title = text("title");
    entered.description = text("description");
    entered.deadline = text("deadline");
    entered.municipalities = fields.value("municipalities") == "yes";

    // A campaign keeps its specification, which is a part of its identity.
    let edited = text("campaign");
    let mut running = RunningCampaign::Keep;
    if !edited.is_empty() {
        entered.specification = app.campaign(&edited).await?.specification;
        running = RunningCampaign::Replace;
    }

    let id = app.specification(&entered.specification).await?.id;
    let language = signed.language();
    match app.publisher.announce_campaign(id, entered.clone(), running, language).await {
        Err(PublishError::Dataset { message, hint }) => {
            let rendering = signed.show(app, move |index, ui| {
                let error = format!("{}: {message}; {hint}.", ui.text(msg::NOT_ANNOUNCED));
                page(index, ui, &edited, &entered, Some(&error))
            });
            Ok(with_status(rendering.await, StatusCode::UNPROCESSABLE_ENTITY))
        }
        campaign => redirect(language, &format!("/campaign/{}", campaign?.id), []),
    }
}

async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    app.publisher.withdraw_campaigns(Some(app.campaign(fields.value("campaign")).await?)).await?;
    redirect(signed.language(), PATH, [])
}
