//! `dela organisations`: the organisations whose datasets members list.

use clap::{Args, Subcommand};
use dela_protocol::api::{
    MemberClaim, MemberConfirmation, OrganisationAlias, OrganisationExclusion, OrganisationList,
    OrganisationReport, Takeover, TakeoverReport,
};

use crate::args::{Global, TokenArgs};
use crate::client::{Client, ClientError};
use crate::error::Error;
use crate::output::{Cut, Output, Right, Table, clean, count, number};

/// Show and manage the organisations whose data are listed
///
/// `dela sources add URL --listed` lists another organisation's catalogue, or a whole portal. Without
/// a subcommand, shows the listed organisations, and which of them are members.
#[derive(Debug, Args)]
pub(crate) struct OrganisationsArgs {
    #[command(subcommand)]
    subcommand: Option<OrganisationsSubcommand>,
}

#[derive(Debug, Subcommand)]
enum OrganisationsSubcommand {
    /// Show the listed organisations, the largest first
    List,

    /// State that two names in your agency's entries are one organisation
    Merge {
        /// The name to replace
        name: String,

        /// The name to show instead
        same_as: String,

        #[command(flatten)]
        token: TokenArgs,
    },

    /// Take back a merge
    Split {
        /// The name that was replaced
        name: String,

        #[command(flatten)]
        token: TokenArgs,
    },

    /// Confirm that a member is an organisation that you list
    ///
    /// Your listings of the datasets that it publishes are withdrawn, and their URLs lead to its own
    /// entries. They return if it leaves. Members choose their own names, so check with the
    /// organisation first if you do not know the member.
    Confirm {
        /// The member: its name, id or id prefix
        member: String,

        /// Name the listed organisation, if the member publishes datasets of several, or of none yet
        #[arg(long = "as", value_name = "ORGANISATION")]
        organisation: Option<String>,

        /// Answer that it is not that organisation, and keep the listings
        #[arg(long)]
        deny: bool,

        #[command(flatten)]
        token: TokenArgs,
    },

    /// Take over the datasets that another member lists for your organisation
    ///
    /// Harvests your part of their catalogue, turns on link checking, and gives your datasets the
    /// specifications and the mappings that the listings have.
    TakeOver {
        /// The URL of the catalogue; leave it out if you publish the datasets already
        #[arg(value_name = "URL")]
        address: Option<String>,

        #[command(flatten)]
        token: TokenArgs,
    },

    /// Stop listing an organisation, and withdraw its entries and files
    ///
    /// `dela withdraw` stops listing a single dataset.
    Exclude {
        /// Its name, organisation number or IRI
        organisation: String,

        #[command(flatten)]
        token: TokenArgs,
    },
}

fn explain_if_too_old(error: ClientError) -> Error {
    Error::or_too_old(error, "list other organisations' data")
}

impl OrganisationsArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match self.subcommand.as_ref().unwrap_or(&OrganisationsSubcommand::List) {
            OrganisationsSubcommand::List => {
                output.json_or(&global.client().organisations().map_err(explain_if_too_old)?, list)
            }
            OrganisationsSubcommand::Merge { name, same_as, token } => {
                set_alias(&global.writing_client(token, output), name, Some(same_as), output)
            }
            OrganisationsSubcommand::Split { name, token } => {
                let same_as = None;
                set_alias(&global.writing_client(token, output), name, same_as, output)
            }
            OrganisationsSubcommand::Confirm { member, organisation, deny, token } => {
                let mut request = MemberConfirmation::default();
                request.member.clone_from(member);
                request.organisation.clone_from(organisation);
                request.deny = *deny;
                let client = global.writing_client(token, output);
                let answer = client.confirm_member(&request).map_err(explain_if_too_old)?;
                output.json_or(&answer, |report, output| show_confirmation(report, *deny, output))
            }
            OrganisationsSubcommand::TakeOver { address, token } => {
                let mut request = Takeover::default();
                request.address.clone_from(address);
                let client = global.writing_client(token, output);
                output.json_or(
                    &client.take_over(&request).map_err(explain_if_too_old)?,
                    show_takeover,
                )
            }
            OrganisationsSubcommand::Exclude { organisation, token } => {
                exclude(&global.writing_client(token, output), organisation, output)
            }
        }
    }
}

fn exclude(client: &Client, organisation: &str, output: &mut Output) -> Result<(), Error> {
    let mut request = OrganisationExclusion::default();
    organisation.clone_into(&mut request.organisation);
    let answer = client.exclude_organisation(&request).map_err(explain_if_too_old)?;

    let report = &answer.value;
    let withdrawn = count(report.withdrawn, "dataset", "datasets");
    let message = format!("Stopped listing {}, and withdrew {withdrawn}", report.organisation);
    output.json_or_done(&answer.json, &clean(&message))?;
    for lister in &report.also_listed_by {
        output.warning(&clean(&format!("{lister} still lists it, and decides that itself")));
    }
    output.suggest("`dela sources set SOURCE --include NAME` lists it again");
    Ok(())
}

fn set_alias(
    client: &Client,
    name: &str,
    same_as: Option<&String>,
    output: &mut Output,
) -> Result<(), Error> {
    let mut alias = OrganisationAlias::default();
    name.clone_into(&mut alias.name);
    alias.same_as = same_as.cloned();
    let answer = client.set_alias(&alias).map_err(explain_if_too_old)?;
    let message = match same_as {
        Some(main_name) => format!("\"{name}\" now counts as \"{main_name}\""),
        None => format!("\"{name}\" is an organisation of its own again"),
    };
    Ok(output.json_or_done(&answer.json, &clean(&message))?)
}

fn show_confirmation(
    report: &OrganisationReport,
    is_denied: bool,
    output: &mut Output,
) -> Result<(), Error> {
    let name = clean(&report.organisation);
    if is_denied {
        return Ok(output.done(&format!("The member is not {name}, whose listings stay"))?);
    }

    output.done(&format!("The member is {name}"))?;
    let withdrawn = count(report.withdrawn, "listed dataset now leads", "listed datasets now lead");
    output.line(&format!("{withdrawn} to its own"))?;
    if report.waiting > 0 {
        output.line(&format!(
            "{} until the member's own have files and follow the same specifications",
            count(report.waiting, "listing stays", "listings stay")
        ))?;
    }

    if report.without_rows > 0 {
        let datasets = count(report.without_rows, "dataset has", "datasets have");
        output.warning(&format!(
            "{datasets} no files at the member, so their rows cannot be searched"
        ));
    }
    if report.waiting + report.without_rows > 0 {
        output.suggest("ask the member to run `dela organisations take-over`");
    }

    if report.unmatched > 0 {
        output.warning(&format!(
            "{}, because the member has no dataset with the same IRI, identifier or files",
            count(report.unmatched, "other listing stays", "other listings stay")
        ));
        output.suggest(
            "if it publishes those in another form, `dela organisations exclude` withdraws them",
        );
    }
    Ok(())
}

fn show_takeover(report: &TakeoverReport, output: &mut Output) -> Result<(), Error> {
    output.done(&format!(
        "Took over {}",
        count(report.datasets, "listed dataset", "listed datasets")
    ))?;
    if report.attached > 0 {
        let datasets = count(report.attached, "dataset keeps its", "datasets keep their");
        output.line(&format!("{datasets} specifications and mappings"))?;
    }
    if report.without_files > 0 {
        output.line("link checking is on, and fetches their files in the background")?;
    }
    if report.unmatched > 0 {
        let datasets = count(report.unmatched, "listed dataset is", "listed datasets are");
        output.warning(&format!(
            "{datasets} not among yours; run this again with their catalogue's URL"
        ));
    }
    for lister in &report.awaited_listers {
        output.suggest(&clean(&format!("the listings give way once {lister} has confirmed you")));
    }
    Ok(())
}

fn list(list: &OrganisationList, output: &mut Output) -> Result<(), Error> {
    if list.organisations.is_empty() {
        output.say("no other organisation's data are listed");
        output.suggest("`dela sources add URL --listed` lists a catalogue or a portal");
    } else {
        let mut table = Table::new([
            Cut("ORGANISATION"),
            Right("DATASETS"),
            Cut("MEMBER"),
            Cut("LISTED BY"),
            Cut("CONTACT"),
        ]);
        for organisation in &list.organisations {
            table.row([
                organisation.name.clone(),
                number(organisation.datasets),
                organisation.member.clone().unwrap_or_default(),
                organisation.listed_by.join(", "),
                organisation
                    .email
                    .clone()
                    .or_else(|| organisation.homepage.clone())
                    .unwrap_or_default(),
            ]);
        }
        output.table(&table)?;
    }

    for OrganisationAlias { name, same_as, .. } in &list.aliases {
        let main_name = same_as.as_deref().unwrap_or_default();
        output.say(&clean(&format!("\"{name}\" counts as \"{main_name}\"")));
    }
    for MemberClaim { member, member_name, organisation, datasets, .. } in &list.claims {
        let datasets = count(*datasets, "dataset", "datasets");
        output.warning(&clean(&format!(
            "the member {member_name} publishes {datasets} that you list under {organisation}"
        )));
        output.suggest(&format!(
            "if it is that organisation, run `dela organisations confirm {member:.8}`; if not, add --deny"
        ));
    }
    Ok(())
}
