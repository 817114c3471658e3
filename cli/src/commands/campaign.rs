//! `dela campaign`: lists, shows, announces and withdraws campaigns.

use clap::{Args, Subcommand};
use dela_protocol::api::{CampaignList, CampaignProgress, NewCampaign};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table, clean};

/// Ask members to follow a specification by a date, and see who does
///
/// Without a subcommand, lists the campaigns.
#[derive(Debug, Args)]
pub(crate) struct CampaignArgs {
    #[command(subcommand)]
    subcommand: Option<CampaignSubcommand>,
}

#[derive(Debug, Subcommand)]
enum CampaignSubcommand {
    /// List the campaigns
    List,
    /// Show who has joined a campaign, and who is missing
    Show {
        /// The campaign's id, or its first 8 or more digits
        id: String,
        /// Print the missing members with their e-mail addresses, as CSV
        #[arg(long)]
        missing: bool,
    },
    /// Announce a campaign, or replace yours for the same specification
    Add {
        /// The title
        title: String,
        /// The specification's id or IRI
        #[arg(long, value_name = "SPEC")]
        spec: String,
        /// The last day or month, such as 2027-03-31 or 2027-03
        #[arg(long, value_name = "DATE")]
        by: String,
        /// Why the data are wanted
        #[arg(long, value_name = "TEXT")]
        description: Option<String>,
        /// Address municipalities only, instead of all members
        #[arg(long)]
        municipalities: bool,
        #[command(flatten)]
        token: TokenArgs,
    },
    /// Withdraw one of your campaigns
    Withdraw {
        /// The campaign's id, or its first 8 or more digits
        id: String,
        #[command(flatten)]
        token: TokenArgs,
    },
}

impl CampaignArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let (verb, answer) = match self.subcommand.as_ref().unwrap_or(&CampaignSubcommand::List) {
            CampaignSubcommand::List => return output.json_or(&global.client().campaigns()?, list),
            CampaignSubcommand::Show { id, missing: true } => {
                let csv = global.client().missing_csv(id, output.language())?;
                return Ok(output.stream(csv)?);
            }
            CampaignSubcommand::Show { id, missing: false } => {
                return output.json_or(&global.client().campaign(id)?, show);
            }
            CampaignSubcommand::Add { title, spec, by, description, municipalities, token } => {
                let mut new = NewCampaign::default();
                new.title.clone_from(title);
                new.specification.clone_from(spec);
                new.deadline.clone_from(by);
                new.description = description.clone().unwrap_or_default();
                new.municipalities = *municipalities;
                ("Announced", global.writing_client(token, output).announce_campaign(&new)?)
            }
            CampaignSubcommand::Withdraw { id, token } => {
                ("Withdrew", global.writing_client(token, output).withdraw_campaign(id)?)
            }
        };
        let message = format!("{verb} {:.8} {}", answer.value.id, answer.value.title);
        Ok(output.json_or_done(&answer.json, &clean(&message))?)
    }
}

fn list(list: &CampaignList, output: &mut Output) -> Result<(), Error> {
    if list.campaigns.is_empty() {
        output.say("there are no campaigns");
        return Ok(());
    }
    let mut table = Table::new([Left("ID"), Left("DEADLINE"), Cut("TITLE"), Cut("AGENCY")]);
    for campaign in &list.campaigns {
        table.row([
            format!("{:.8}", campaign.id),
            campaign.deadline.clone(),
            campaign.title.clone(),
            campaign.agency_name.clone(),
        ]);
    }
    Ok(output.table(&table)?)
}

fn show(progress: &CampaignProgress, output: &mut Output) -> Result<(), Error> {
    let CampaignProgress { campaign, joined, missing, outside, .. } = progress;
    output.heading(&clean(&format!(
        "{} ({}), by {}",
        campaign.title, campaign.agency_name, campaign.deadline
    )))?;
    let mut table = Table::new([Cut("NAME"), Left("JOINED"), Cut("VIA"), Left("EMAIL")]);
    for party in joined.iter().chain(missing) {
        let since = party.since.as_deref().unwrap_or("missing");
        let via = party.via.as_deref().unwrap_or("");
        let email = party.email.as_deref().unwrap_or("");
        table.row([&party.name, since, via, email].map(str::to_owned));
    }
    output.table(&table)?;
    for party in &progress.listed {
        let lister = party.via.as_deref().unwrap_or_default();
        output.line(&clean(&format!("Not a member, but listed by {lister}: {}", party.name)))?;
    }
    for party in &progress.describing {
        output.line(&format!("Described, but sharing no rows yet: {}", clean(&party.name)))?;
    }
    if !outside.is_empty() {
        output.line(&format!("Missing municipalities that are not members: {}", outside.len()))?;
    }
    Ok(())
}
