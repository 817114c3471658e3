//! `dela notice`: lists, posts and withdraws notices to all members.

use clap::{Args, Subcommand};
use dela_protocol::api::{NewNotice, NoticeList};

use crate::args::{Global, TokenArgs};
use crate::error::Error;
use crate::output::{Cut, Left, Output, Table, clean};

/// Put a dated notice, such as the next meeting, on every member's to-do list
///
/// Without a subcommand, lists the notices whose day has not passed.
#[derive(Debug, Args)]
pub(crate) struct NoticeArgs {
    #[command(subcommand)]
    subcommand: Option<NoticeSubcommand>,
}

#[derive(Debug, Subcommand)]
enum NoticeSubcommand {
    /// List the notices whose day has not passed
    List,
    /// Post a public notice, or replace yours with the same title
    Add {
        /// The title
        title: String,
        /// The day that it is about, such as 2027-03-31; it is shown until then
        #[arg(long, value_name = "DATE")]
        on: String,
        /// The details, such as the time and the place
        #[arg(long, value_name = "TEXT")]
        text: Option<String>,
        #[command(flatten)]
        token: TokenArgs,
    },
    /// Withdraw one of your notices
    Withdraw {
        /// The notice's title, its id, or the first 8 or more digits of that
        id: String,
        #[command(flatten)]
        token: TokenArgs,
    },
}

impl NoticeArgs {
    pub(crate) fn run(self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let too_old = |error| Error::or_too_old(error, "show or post notices");
        let (verb, answer) = match self.subcommand.unwrap_or(NoticeSubcommand::List) {
            NoticeSubcommand::List => {
                return output.json_or(&global.client().notices().map_err(too_old)?, list);
            }
            NoticeSubcommand::Add { title, on, text, token } => {
                let mut new = NewNotice::default();
                new.title = title;
                new.day = on;
                new.text = text.unwrap_or_default();
                (
                    "Posted",
                    global.writing_client(&token, output).post_notice(&new).map_err(too_old)?,
                )
            }
            NoticeSubcommand::Withdraw { id, token } => {
                ("Withdrew", global.writing_client(&token, output).withdraw_notice(&id)?)
            }
        };
        let message = format!("{verb} {:.8} {}", answer.value.id, answer.value.title);
        Ok(output.json_or_done(&answer.json, &clean(&message))?)
    }
}

fn list(list: &NoticeList, output: &mut Output) -> Result<(), Error> {
    if list.notices.is_empty() {
        output.say("there are no notices");
        return Ok(());
    }
    let mut table = Table::new([Left("ID"), Left("DAY"), Cut("TITLE"), Cut("AGENCY"), Cut("TEXT")]);
    for notice in list.notices.iter().cloned() {
        let id = format!("{:.8}", notice.id);
        table.row([id, notice.day, notice.title, notice.agency_name, notice.text]);
    }
    Ok(output.table(&table)?)
}
