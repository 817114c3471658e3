//! The page on which staff announce, edit and withdraw the agency's campaigns.

use axum::Router;
use axum::http::StatusCode;
use axum::routing::{get, post};
use dela_core::publish::PublishError;
use dela_core::query::Index;
use dela_http::App;
use dela_http::error::ApiError;
use dela_protocol::api::{CampaignSummary, NewCampaign};
use maud::{Html, html};

use super::AdminUi;
use super::auth::{SignedIn, Submitted};
use super::field::{Fields, Line};
use super::layout::redirect;
use crate::i18n::network as msg;
use crate::page::{PageResult, with_status};
use crate::public::campaigns::link;
use crate::public::table::cut;

pub(super) const PATH: &str = "/share/campaigns";
const WITHDRAW_PATH: &str = "/share/campaigns/withdraw";

pub(super) fn routes() -> Router<App> {
    Router::new().route(PATH, get(form).post(announce)).route(WITHDRAW_PATH, post(withdraw))
}

/// Shows the page. With `id`, the form is filled in from that campaign.
async fn form(app: App, signed: SignedIn) -> PageResult {
    let id = signed.param("id");
    let mut new = NewCampaign::default();
    if !id.is_empty() {
        let old = app.campaign(&id).await?;
        new.specification = old.specification;
        new.title = old.title;
        new.description = old.description;
        new.deadline = old.deadline;
        new.municipalities = old.municipalities;
    }
    Ok(signed.show(app, move |index, ui| page(index, ui, &new, None)).await)
}

fn page(
    index: &Index,
    ui: &AdminUi<'_>,
    new: &NewCampaign,
    error: Option<&str>,
) -> Result<Html, ApiError> {
    let own = index.own().to_string();
    let fields = Fields { language: ui.language(), faults: &[], kept: &[] };

    let specifications = index.specifications()?;
    let labels: Vec<_> = specifications
        .iter()
        .map(|specification| {
            let label =
                format!("{} ({})", cut(&specification.title), cut(&specification.agency_name));
            (specification.id.to_string(), label)
        })
        .collect();
    let options: Vec<_> = labels.iter().map(|(id, label)| (id.as_str(), label.as_str())).collect();
    let chosen = options.iter().find(|(id, _)| *id == new.specification).or(options.first());

    let main = html! {
        h1 { (ui.text(msg::CAMPAIGNS)) }
        p { (ui.text(msg::CAMPAIGNS_TEXT)) }
        ul.own {
            @for campaign in index.campaigns()?.iter().chain(&index.stranded_campaigns()?) {
                @if campaign.agency == own { li { (own_campaign(ui, campaign)) } }
            }
        }
        h2 { (ui.text(msg::ANNOUNCE)) }
        @if let Some(error) = error { p.error role="alert" { "⚠ " (error) } }
        @if let Some((chosen, _)) = chosen {
            (ui.form(PATH, &[], &html! {
                (fields.select(Line::new("specification", msg::SPECIFICATION, chosen).hint(msg::SPECIFICATION_HINT), &options))
                (fields.line(Line::new("title", msg::TITLE, &new.title).required()))
                (fields.area(Line::new("description", msg::WHY, &new.description), 4))
                (fields.line(Line::new("deadline", msg::DEADLINE, &new.deadline).hint(msg::DEADLINE_HINT).required()))
                (ui.checkbox("municipalities", "municipalities", msg::FOR_MUNICIPALITIES, new.municipalities))
                p.buttons { button.button type="submit" { (ui.text(msg::ANNOUNCE)) } }
            }))
        } @else {
            p { a href=(ui.path("/share/specifications")) { (ui.text(msg::NEEDS_SPECIFICATION)) } }
        }
    };
    Ok(ui.around(ui.text(msg::CAMPAIGNS), PATH, &main))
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
    let mut new = NewCampaign::default();
    let text = |name| fields.one(name).to_owned();
    new.specification = text("specification");
    new.title = text("title");
    new.description = text("description");
    new.deadline = text("deadline");
    new.municipalities = fields.one("municipalities") == "yes";

    let id = app.specification(&new.specification).await?.id;
    let language = signed.language();
    match app.publisher.announce_campaign(id, new.clone(), language).await {
        Err(PublishError::Dataset { message, hint }) => {
            let shown = signed.show(app, move |index, ui| {
                let error = format!("{}: {message}; {hint}.", ui.text(msg::NOT_ANNOUNCED));
                page(index, ui, &new, Some(&error))
            });
            Ok(with_status(shown.await, StatusCode::UNPROCESSABLE_ENTITY))
        }
        campaign => redirect(language, &format!("/campaign/{}", campaign?.id), [], ""),
    }
}

async fn withdraw(app: App, Submitted { signed, fields }: Submitted) -> PageResult {
    app.publisher.withdraw_campaigns(Some(app.campaign(fields.one("campaign")).await?)).await?;
    redirect(signed.language(), PATH, [], "")
}
