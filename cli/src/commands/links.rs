//! `dela links`: link checking, and sharing of the files that the agency's datasets link to.

use clap::{Args, Subcommand};
use dela_protocol::api::ListedFiles;
use dela_protocol::api::{Link, LinkList, LinkSelection, LinkState};
use serde::Deserialize;

use super::removal::{PausedArgs, ResumeArgs};
use crate::args::{Global, TokenArgs};
use crate::client::Client;
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table, bytes, clean, count, moment, number, quota};

/// Check the links in your agency's datasets and report broken ones
///
/// When link checking is on, the node fetches the URLs in your agency's distributions once a day.
/// It shares the files and PxWeb tables that it finds, so that every node can show their first
/// rows. Without a subcommand, lists the links and their status.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct LinksArgs {
    #[command(subcommand)]
    subcommand: Option<LinksSubcommand>,
    /// List only broken links: those that have failed for at least two days
    #[arg(long, alias = "gone")]
    broken: bool,

    /// List only the links of the datasets that your agency lists for other organisations
    #[arg(long)]
    listed: bool,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum LinksSubcommand {
    On(OnArgs),
    Off(OffArgs),
    Fetch(FetchArgs),
    Paused(PausedArgs),
    Resume(ResumeArgs),
}

/// Turn on link checking: fetch all links now, and then once a day
#[derive(Debug, Args)]
struct OnArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Turn off link checking, and move the files that it shared to the trash
#[derive(Debug, Args)]
struct OffArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Fetch links now, and share changed files without waiting a day
#[derive(Debug, Args)]
struct FetchArgs {
    /// The URL of a link, or the id or IRI of a dataset (default: all links)
    #[arg(value_name = "URL|DATASET")]
    link: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

/// The fields that newer nodes add to the list of links.
#[derive(Debug, Default, Deserialize)]
#[serde(default)]
struct LinkAdvice {
    closed_pxweb_links: Vec<ClosedLink>,
    listed_files: Option<ListedFiles>,
}

/// A link to version 1 of a PxWeb API that does not work.
#[derive(Debug, Deserialize)]
struct ClosedLink {
    address: String,
    successor: Option<String>,
    is_verified: bool,
}

impl LinksArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        match &self.subcommand {
            None => self.list(&global.writing_client(&self.token, output), output),
            Some(LinksSubcommand::Paused(args)) => args.run(global, output),
            Some(LinksSubcommand::Resume(args)) => args.run(global, output),
            Some(LinksSubcommand::Fetch(args)) => args.run(global, output),
            Some(LinksSubcommand::On(args)) => {
                let answer = global.writing_client(&args.token, output).turn_links(true)?;
                output.json_or_done(&answer.json, "Link checking is on")?;
                output.suggest("`dela links` shows the results; the first arrive within minutes");
                Ok(())
            }
            Some(LinksSubcommand::Off(args)) => {
                let answer = global.writing_client(&args.token, output).turn_links(false)?;
                output.json_or_done(&answer.json, "Link checking is off")?;
                output.suggest("the files that it shared will move to the trash within a minute");
                Ok(())
            }
        }
    }

    fn list(&self, client: &Client, output: &mut Output) -> Result<(), Error> {
        let answer = if self.listed {
            client.links_of_listed_datasets(self.broken)?
        } else {
            client.links(self.broken)?
        };
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }

        let LinkAdvice { closed_pxweb_links, listed_files } = answer.extension();
        if let Some(files) = listed_files {
            self.show_with_listed(client, &answer.value.links, &files, output)?;
        } else {
            show(&answer.value, self.broken, output)?;
        }
        warn_of_closed_pxweb_links(&closed_pxweb_links, output);
        Ok(())
    }

    /// Prints the links of an agency that lists others' datasets. Their faults are only counted.
    fn show_with_listed(
        &self,
        client: &Client,
        links: &[Link],
        files: &ListedFiles,
        output: &mut Output,
    ) -> Result<(), Error> {
        let own = client.links_of_own_datasets(self.broken)?.value;
        if self.listed {
            show_reasons(links, output)?;
            show_listed_files(files, output);
            return Ok(());
        }

        let has_too_many_listed = links.len() > own.links.len() + LISTED_SHOWN_MAX;
        show_table(if has_too_many_listed { &own.links } else { links }, output)?;
        if !own.is_on {
            output.say("link checking is off for your agency's own datasets");
        } else if !own.links.is_empty() {
            summarise_own_links(&own, self.broken, output);
        }

        show_listed_files(files, output);
        if files.copied < files.links {
            output.suggest("`dela links --listed` shows why a listed file is not copied");
        } else if has_too_many_listed {
            output.suggest("`dela links --listed` shows the links of listed datasets");
        }
        Ok(())
    }
}

impl FetchArgs {
    fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let mut selection = LinkSelection::default();
        selection.link.clone_from(&self.link);
        let answer = global.writing_client(&self.token, output).fetch_links(&selection)?;

        let links = count(answer.value.links.len() as u64, "link", "links");
        output.json_or_done(&answer.json, &format!("Fetching {links}"))?;
        output.suggest("`dela links` shows the results");
        Ok(())
    }
}

/// The most links of listed datasets that are shown among the agency's own.
const LISTED_SHOWN_MAX: usize = 200;

fn show(list: &LinkList, only_broken: bool, output: &mut Output) -> Result<(), Error> {
    if list.is_on {
        show_table(&list.links, output)?;
    }
    summarise_own_links(list, only_broken, output);
    Ok(())
}

fn show_table(links: &[Link], output: &mut Output) -> Result<(), Error> {
    if links.is_empty() {
        return Ok(());
    }
    let mut table = Table::new([Left("STATUS"), Left("SINCE"), Left("DATASET"), Cut("URL")]);
    for link in links {
        let since = link.failing_since.or(link.shared_at);
        table.row([
            output.enum_label(link, "state", state_label(link.state)),
            since.map_or_else(String::new, moment),
            link.dataset.short(),
            link.address.clone(),
        ]);
    }
    Ok(output.table(&table)?)
}

/// Prints the links of listed datasets, each with the reason if its file is not copied.
fn show_reasons(links: &[Link], output: &mut Output) -> Result<(), Error> {
    let mut table = Table::new([Left("STATUS"), Left("DATASET"), Cut("URL"), Cut("REASON")]);
    for link in links {
        let status = match link.state {
            LinkState::Shared => "copied",
            LinkState::Failing => "broken",
            LinkState::Refused | LinkState::Sensitive => "not copied",
            other => state_label(other),
        };
        let reason = link.reason.clone().unwrap_or_default();
        table.row([
            output.enum_label(link, "state", status),
            link.dataset.short(),
            link.address.clone(),
            reason,
        ]);
    }
    Ok(output.table(&table)?)
}

/// Sums up the links of the agency's own datasets.
fn summarise_own_links(list: &LinkList, only_broken: bool, output: &mut Output) {
    if !list.is_on {
        output.say("link checking is off");
        output.suggest("`dela links on` makes the node check the links and share the linked files");
    } else if list.links.is_empty() {
        output.say(if only_broken {
            "there are no broken links"
        } else {
            "no links are known yet"
        });
    } else {
        if !only_broken {
            let shared = list.links.iter().filter(|link| link.file_name.is_some()).count();
            let shared = count(shared as u64, "file is", "files are");
            let used = bytes(list.bytes);
            let room = quota(list.bytes_max);
            output.say(&format!("{shared} shared, using {used} of {room}"));
        }
        warn_of_link_faults(&list.links, output);
    }
}

fn show_listed_files(files: &ListedFiles, output: &mut Output) {
    let uncopied_counts = [
        (files.waiting, "waiting"),
        (files.broken, "broken"),
        (files.not_open, "without an open licence"),
        (files.no_room, "without room"),
        (files.not_copied, "not copied (web pages, or files that are too large or may be private)"),
    ];
    let mut others = String::new();
    for (links, reason) in uncopied_counts {
        if links > 0 {
            others.extend([", ", &number(links), " ", reason]);
        }
    }

    let links = count(files.links, "link", "links");
    output.say(&format!("listed datasets have {links}: {} copied{others}", number(files.copied)));
    output.say(&format!(
        "{} searchable; the copies use {} of {}, and {} of today's {} of traffic",
        count(files.searchable, "file is", "files are"),
        bytes(files.bytes),
        quota(files.bytes_max),
        bytes(files.daily_bytes),
        quota(files.daily_bytes_max)
    ));
    if files.no_room > 0 {
        output.suggest("increase `disk_bytes` under [listing] in delad.toml to copy more files");
    }
}

/// Reports PxWeb version 1 links that do not work, with their version 2 URLs in full. They go to
/// stderr, so that stdout remains one table.
fn warn_of_closed_pxweb_links(links: &[ClosedLink], output: &mut Output) {
    for link in links.iter().take(WARNINGS_MAX) {
        let address = clean(&link.address);
        output.warning(&format!("{address} uses PxWeb version 1, which may have closed"));
        output.suggest(&match link.successor.as_deref().map(clean) {
            Some(successor) if link.is_verified => {
                format!("replace it with {successor}, which was verified to be the same table")
            }
            Some(successor) => {
                format!("{successor} may be the same table, but is unverified; check it first")
            }
            None => "the table was not found in version 2; ask the server's operator".to_owned(),
        });
    }
    if links.len() > WARNINGS_MAX {
        let total = links.len();
        output.suggest(&format!("`dela links --json` lists all {total} in `closed_pxweb_links`"));
    }
}

/// Prints the reasons for the first [`WARNINGS_MAX`] links that need attention, and hints.
fn warn_of_link_faults(links: &[Link], output: &mut Output) {
    let with_reasons = links.iter().filter_map(|link| Some((link, link.reason.as_ref()?)));
    for (link, reason) in with_reasons.take(WARNINGS_MAX) {
        if reason.contains(&link.address) {
            output.warning(&clean(reason));
        } else {
            output.warning(&format!("{}: {}", clean(&link.address), clean(reason)));
        }
    }
    if links.iter().any(|link| link.state == LinkState::Sensitive) {
        output.suggest("`dela held` lists the files that are held back");
    }
    if links.iter().any(|link| link.state == LinkState::NoRoom) {
        output.suggest("increase `link_bytes` in delad.toml to share more files");
    }
}

/// The most links that get a warning. `--json` has all the reasons.
const WARNINGS_MAX: usize = 10;

const fn state_label(state: LinkState) -> &'static str {
    match state {
        LinkState::Gone => "broken",
        LinkState::Sensitive => "held back",
        LinkState::Failing => "no response",
        LinkState::Refused => "not readable",
        LinkState::NoRoom => "no space",
        LinkState::TooLarge => "too large",
        LinkState::ByHand => "manual",
        LinkState::Shared => "shared",
        LinkState::Page => "web page",
        LinkState::Service => "service",
        LinkState::New => "not checked yet",
    }
}
