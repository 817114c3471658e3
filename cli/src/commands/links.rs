//! `dela links`.

use clap::{Args, Subcommand};
use dela_protocol::api::{Link, LinkList, LinkState};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Column, Output, Table, bytes, clean, count, moment};

/// Read what the agency's datasets link to, and tell which links are gone
///
/// Once it is turned on, the agency's node asks the addresses in its own distributions once a
/// day, and shares the files and the tables of PxWeb that it finds there: every node shows their
/// first rows. Without a further word, lists the links and what was found.
#[derive(Debug, Args)]
#[command(args_conflicts_with_subcommands = true)]
pub(crate) struct LinksArgs {
    #[command(subcommand)]
    what: Option<What>,
    /// Only those that have not answered for days
    #[arg(long)]
    gone: bool,
    #[command(flatten)]
    token: TokenArgs,
}

#[derive(Debug, Subcommand)]
enum What {
    On(TurnArgs),
    Off(OffArgs),
}

/// Have the links read, all of them at once, and then once a day
#[derive(Debug, Args)]
struct TurnArgs {
    #[command(flatten)]
    token: TokenArgs,
}

/// Stop reading the links, and take back what was read
#[derive(Debug, Args)]
struct OffArgs {
    #[command(flatten)]
    token: TokenArgs,
}

impl LinksArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let answer = match &self.what {
            None => global.writing_client(&self.token, output).links(self.gone)?,
            Some(What::On(args)) => global.writing_client(&args.token, output).turn_links(true)?,
            Some(What::Off(args)) => {
                global.writing_client(&args.token, output).turn_links(false)?
            }
        };
        if output.is_json() {
            return Ok(output.json(&answer.json)?);
        }
        match &self.what {
            None => show(&answer.value, self.gone, output)?,
            Some(What::On(_)) => {
                output.done("The links are read from now on")?;
                output.suggest("`dela links` tells what is found; the first within minutes");
            }
            Some(What::Off(_)) => {
                output.done("The links are not read any more")?;
                output.suggest("the files that were read are taken back within a minute");
            }
        }
        Ok(())
    }
}

fn show(list: &LinkList, gone: bool, output: &mut Output) -> Result<(), Error> {
    if !list.is_on {
        output.say("the links are not read");
        output.suggest("`dela links on` has the node read them, and share what is there");
        return Ok(());
    }
    if list.links.is_empty() {
        output.say(if gone { "no link is gone" } else { "no links are known yet" });
        return Ok(());
    }
    let mut table = Table::new([
        Column::Left("FOUND"),
        Column::Left("SINCE"),
        Column::Left("DATASET"),
        Column::Cut("ADDRESS"),
    ]);
    for link in &list.links {
        let since = link.failing_since.or(link.shared_at);
        table.row([
            output.label(link, "state", state(link.state)),
            since.map_or_else(String::new, moment),
            link.dataset.short(),
            clean(&link.address).into_owned(),
        ]);
    }
    output.table(&table)?;
    if !gone {
        let shared = list.links.iter().filter(|link| link.file_name.is_some()).count();
        let shared = count(u64::try_from(shared).unwrap_or(u64::MAX), "file is", "files are");
        let (used, room) = (bytes(list.bytes), bytes(list.bytes_max));
        output.say(&format!("{shared} shared, in {used} of {room}"));
    }
    warn(&list.links, output);
    Ok(())
}

/// Says of the first links that need somebody why.
fn warn(links: &[Link], output: &mut Output) {
    let told = links.iter().filter_map(|link| Some((link, link.reason.as_ref()?)));
    for (link, reason) in told.take(WARNINGS_MAX) {
        if reason.contains(&link.address) {
            output.warning(&clean(reason));
        } else {
            output.warning(&format!("{}: {}", clean(&link.address), clean(reason)));
        }
    }
    if links.iter().any(|link| link.state == LinkState::NoRoom) {
        output.suggest("more files are shared once `link_bytes` in delad.toml is larger");
    }
}

/// Of how many links it is said why they are as they are; `--json` has all.
const WARNINGS_MAX: usize = 10;

const fn state(state: LinkState) -> &'static str {
    match state {
        LinkState::Gone => "gone",
        LinkState::Sensitive => "held back",
        LinkState::Failing => "no answer",
        LinkState::Refused => "not readable",
        LinkState::NoRoom => "no room",
        LinkState::TooLarge => "too large",
        LinkState::ByHand => "by hand",
        LinkState::Shared => "shared",
        LinkState::Page => "web page",
        LinkState::Service => "service",
        LinkState::New => "not read yet",
    }
}
