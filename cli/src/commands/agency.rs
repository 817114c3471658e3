//! `dela agency`: shows or changes the details of the node's own agency.

use std::collections::BTreeMap;

use clap::Args;

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::Output;

/// Show or change your agency's name and contact details
///
/// An empty value removes a detail. One that a setting of the node gives must be changed there.
#[derive(Debug, Args)]
pub(crate) struct AgencyArgs {
    /// Set the agency's name
    #[arg(long)]
    name: Option<String>,
    /// Set its organisation number
    #[arg(long, alias = "organisation-number")]
    number: Option<String>,
    /// Set its e-mail address for questions about data
    #[arg(long, alias = "contact-email")]
    email: Option<String>,
    #[arg(long, value_name = "CODE", help = "Set its type, such as LocalAuthority")]
    kind: Option<String>,
    /// Set its contact page
    #[arg(long, value_name = "URL")]
    contact: Option<String>,
    /// Set its domain name
    #[arg(long)]
    domain: Option<String>,
    /// Set the licence of its catalogue on the national portal: CC0-1.0, or none to stay off it
    #[arg(long, alias = "license")]
    licence: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl AgencyArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let fields = [
            ("name", &self.name),
            ("number", &self.number),
            ("email", &self.email),
            ("kind", &self.kind),
            ("contact", &self.contact),
            ("domain", &self.domain),
            ("licence", &self.licence),
        ];
        let mut changes = BTreeMap::new();
        for (name, value) in fields {
            if let Some(value) = value {
                changes.insert(name, value.as_str());
            }
        }

        let client = global.writing_client(&self.token, output);
        let answer = client
            .agency_details(&changes)
            .map_err(|error| Error::or_too_old(error, "show the agency's details"))?;
        output.json_or(&answer, |details, output| {
            for (name, _) in fields {
                output.field(name, details[name].as_str().unwrap_or("(not set)"))?;
            }
            let urls = details["portal_urls"].as_array().into_iter().flatten();
            for url in urls.filter_map(|url| url.as_str()) {
                output.field("portal URL", url)?;
            }
            Ok(())
        })
    }
}
