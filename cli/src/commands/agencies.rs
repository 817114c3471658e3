//! `dela agencies`: lists the agencies in the federation, or shows one.

use std::io;

use clap::Args;
use dela_protocol::api::{AgencyState, AgencySummary};

use crate::args::Global;
use crate::client::Client;
use crate::error::Error;
use crate::lookup;
use crate::output::{Cut, Left, Output, Right, Table, count, moment, number, pages, position};

/// List the agencies in the federation, or show one in detail
#[derive(Debug, Args)]
pub(crate) struct AgenciesArgs {
    /// The agency to show: its name, id or id prefix
    #[arg(value_name = "AGENCY")]
    agency: Option<String>,
    /// Print the members with their e-mail addresses, as CSV
    #[arg(long, conflicts_with = "agency")]
    contacts: bool,
}

impl AgenciesArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.client();
        if self.contacts {
            let csv = client
                .members_csv(output.language())
                .map_err(|error| Error::or_too_old(error, "list contacts"))?;
            return Ok(output.stream(csv)?);
        }

        match self.agency.as_deref() {
            // Other commands have the subcommand `list`, so users may type it here too.
            None | Some("list") => list(&client, output),
            Some(name) => {
                let id = lookup::resolve_agency(&client, name)?;
                output.json_or(&client.agency(&id.to_string())?, show)
            }
        }
    }
}

fn list(client: &Client, output: &mut Output) -> Result<(), Error> {
    let first_page = client.agencies(None)?;
    let mut json_pages = vec![first_page.json];
    let mut agencies = first_page.value.agencies;
    let mut next_cursor = first_page.value.next;
    while let Some(cursor) = next_cursor {
        let page = client.agencies(Some(&cursor))?;
        json_pages.push(page.json);
        if page.value.agencies.is_empty() {
            break;
        }
        agencies.extend(page.value.agencies);
        next_cursor = page.value.next;
    }

    if output.is_json() {
        let json = pages::join(&json_pages, "agencies", None).map_err(io::Error::from)?;
        return Ok(output.json(&json)?);
    }
    show_list(&agencies, output)
}

fn show_list(agencies: &[AgencySummary], output: &mut Output) -> Result<(), Error> {
    if agencies.is_empty() {
        output.say("no agency has published yet");
        output.suggest("`dela import FILE` publishes a catalogue");
        return Ok(());
    }

    let mut table =
        Table::new([Left("ID"), Cut("NAME"), Right("DATASETS"), Left("STATE"), Left("CONFIRMED")]);
    for agency in agencies {
        let own_marker = if agency.own { " (this node)" } else { "" };
        table.row([
            agency.id.short(),
            format!("{}{own_marker}", agency.name),
            number(agency.datasets),
            output.enum_label(agency, "state", state_label(agency.state)),
            agency.confirmed_at.map_or_default(moment),
        ]);
    }
    output.table(&table)?;

    for agency in agencies {
        if let Some(throttled) = &agency.throttled {
            output.warning(&format!("{} is rate-limited: {}", agency.name, throttled.reason));
        }
    }
    output.say(&count(agencies.len() as u64, "agency", "agencies"));
    Ok(())
}

const fn state_label(state: AgencyState) -> &'static str {
    match state {
        AgencyState::Complete => "complete",
        AgencyState::CatchingUp => "catching up",
        AgencyState::Stale => "stale",
        AgencyState::Withheld => "withheld",
        AgencyState::Conflicting => "conflicting",
    }
}

fn show(agency: &AgencySummary, output: &mut Output) -> Result<(), Error> {
    output.heading(&crate::output::clean(&agency.name))?;
    output.field("id", &agency.id.to_string())?;
    let contacts = agency.profile.iter().flat_map(|profile| &profile.contact_point);
    let email = contacts.flat_map(|contact| &contact.email).next();
    output.field("email", email.map_or("", |email| email.trim_start_matches("mailto:")))?;
    output.field("homepage", agency.homepage.as_deref().unwrap_or_default())?;
    output.field("publishes at", if agency.own { "this node" } else { "" })?;

    let state = match agency.state {
        AgencyState::Complete => "complete: this node's records match the agency's signed digest",
        AgencyState::CatchingUp => "catching up: some announced records have not arrived yet",
        AgencyState::Stale => {
            "stale: the agency did not confirm its catalogue by the promised time"
        }
        AgencyState::Withheld => "withheld: some announced records are not available from any peer",
        AgencyState::Conflicting => {
            "conflicting: it has signed two heads that contradict each other, and all nodes \
                 chose the same one"
        }
    };
    output.field("state", &output.enum_label(agency, "state", state))?;
    output.field("datasets", &number(agency.datasets))?;

    let bytes = count(agency.bytes, "byte", "bytes");
    output.field("records", &format!("{}, together {bytes}", number(agency.records)))?;
    output.field("position", &position(agency.position))?;
    output.field("announced", &agency.announced.map_or_default(position))?;
    output.field("confirmed", &agency.confirmed_at.map_or_default(moment))?;
    output.field("confirms by", &agency.confirm_by.map_or_default(moment))?;
    output.field("digest", &agency.digest.to_string())?;
    output.field("head", &agency.head.map_or_default(|head| head.to_string()))?;

    output.suggest(&format!("`dela search --agency {}` lists its datasets", agency.id.short()));
    Ok(())
}
