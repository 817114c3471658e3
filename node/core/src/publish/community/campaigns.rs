//! Announces and withdraws the agency's campaigns.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::api::{CampaignSummary, NewCampaign};
use dela_protocol::campaign::CampaignBody;
use dela_protocol::id::EntityId;
use dela_protocol::limits::{
    CAMPAIGN_DESCRIPTION_CHARS_MAX as DESCRIPTION_MAX, CAMPAIGN_TITLE_CHARS_MAX as TITLE_MAX,
    CAMPAIGNS_PER_AGENCY_MAX,
};
use dela_protocol::record::Statement;
use dela_tables::has_identity_number;

use crate::publish::{PublishError, Publisher, refused};
use crate::query::Index;
use crate::query::statistics::months::Month;

/// What an announcement does to the agency's campaign for the same specification.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum RunningCampaign {
    /// The announcement is a change to it.
    Replace,
    /// It stays, and the announcement is refused.
    Keep,
}

impl Publisher {
    /// Announces a campaign. An agency has at most one for each specification.
    pub async fn announce_campaign(
        &self,
        specification: EntityId,
        new: NewCampaign,
        running: RunningCampaign,
        language: Language,
    ) -> Result<CampaignSummary, PublishError> {
        let locked = self.lock_for_publishing().await?;
        let prepared = self.blocking(move |Self { index, .. }| {
            let body = validate_campaign(index, specification, &new, running, language)?;
            let statement = body.statement();
            let mut summary = index.campaign_summary(&index.own(), body)?;
            summary.specification = specification.to_string();
            Ok((statement, summary))
        });

        let (statement, summary) = prepared.await?;
        locked.send(vec![statement]).await?;
        Ok(summary)
    }

    /// Withdraws one of the agency's campaigns, or all of them.
    pub async fn withdraw_campaigns(
        &self,
        only: Option<CampaignSummary>,
    ) -> Result<(), PublishError> {
        let locked = self.lock_for_publishing().await?;
        let statements =
            self.blocking(move |this| campaign_withdrawals(&this.index, only.as_ref())).await?;
        if !statements.is_empty() {
            locked.send(statements).await?;
        }
        Ok(())
    }
}

/// Returns the statements that withdraw one of the agency's campaigns, or all of them.
fn campaign_withdrawals(
    index: &Index,
    only: Option<&CampaignSummary>,
) -> Result<Vec<Statement>, PublishError> {
    let mut statements = Vec::new();
    for record in index.reader().records_of_kind(&index.own(), CampaignBody::KIND) {
        let record = record?;
        let is_selected = only.is_none_or(|wanted| wanted.id == record.entity().to_string());
        if is_selected && let Some(campaign) = CampaignBody::of(&record) {
            statements.push(Statement::withdraw(&campaign.iri(), ""));
        }
    }

    if only.is_some() && statements.is_empty() {
        return Err(refused(
            "only its author can withdraw a campaign",
            "`dela hide` hides it on this node",
        ));
    }
    Ok(statements)
}

fn validate_campaign(
    index: &Index,
    specification: EntityId,
    new: &NewCampaign,
    running: RunningCampaign,
    language: Language,
) -> Result<CampaignBody, PublishError> {
    let fail = |swedish: [&str; 2], english: [&str; 2]| {
        let [message, hint] = if language == Language::Swedish { swedish } else { english };
        Err(refused(message, hint))
    };

    let deadline =
        Day::from_typed(&new.deadline).or_else(|| Month::parse(&new.deadline).map(Month::last_day));
    let Some(deadline) = deadline.filter(|day| *day >= Day::of(now())) else {
        return fail(
            ["sista dagen är inte ett kommande datum", "skriv ÅÅÅÅ-MM-DD eller ÅÅÅÅ-MM"],
            ["the deadline is not a future date", "write it as YYYY-MM-DD or YYYY-MM"],
        );
    };

    let title = new.title.split_whitespace().collect::<Vec<_>>().join(" ");
    let mut body = CampaignBody::new(specification, title, deadline.to_string());
    body.description = new.description.trim().replace("\r\n", "\n");
    body.is_municipal = new.municipalities;
    if !body.is_valid() {
        return fail(
            [
                "titeln saknas, eller en text är för lång eller har styrtecken",
                &format!("titeln får ha {TITLE_MAX} tecken och beskrivningen {DESCRIPTION_MAX}"),
            ],
            [
                "the title is missing, or a text is too long or has control characters",
                &format!(
                    "a title may have {TITLE_MAX} characters, a description {DESCRIPTION_MAX}"
                ),
            ],
        );
    }

    if has_identity_number(&body.title) || has_identity_number(&body.description) {
        return fail(
            ["texten verkar innehålla ett personnummer", "ta bort det"],
            ["the text seems to contain a personal identity number", "remove it"],
        );
    }

    let own_agency = index.own().to_string();
    let specification_id = specification.to_string();
    let mut own_campaigns = index.campaigns()?;
    own_campaigns.retain(|campaign| campaign.agency == own_agency);
    let earlier = own_campaigns.iter().find(|campaign| campaign.specification == specification_id);
    if earlier.is_some() && running == RunningCampaign::Keep {
        return fail(
            ["ni har redan en kampanj för den specifikationen", "ändra eller avpublicera den"],
            ["the agency already has a campaign for that specification", "edit or withdraw it"],
        );
    }

    // A campaign from before a handover of the specification keeps its id.
    if let Some(earlier) = earlier
        && let Some(signed) = index.campaign_body(earlier)?
    {
        body.specification = signed.specification;
    }

    let others =
        own_campaigns.iter().filter(|campaign| campaign.specification != specification_id).count();
    if others >= CAMPAIGNS_PER_AGENCY_MAX {
        return fail(
            [&format!("ni har redan {others} kampanjer"), "avpublicera en först"],
            [&format!("the agency already has {others} campaigns"), "withdraw one first"],
        );
    }
    Ok(body)
}
