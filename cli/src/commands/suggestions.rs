//! `dela suggestions`: lists what the agency could publish or improve.

use clap::Args;

use crate::args::{Global, TokenArgs};
use crate::client::Suggestion;
use crate::error::Error;
use crate::output::{Output, clean};

/// List what your agency could publish or improve next
#[derive(Debug, Args)]
pub(crate) struct SuggestionsArgs {
    /// Include the dismissed suggestions
    #[arg(long, group = "action")]
    all: bool,
    /// Dismiss this suggestion, for all staff
    #[arg(long, value_name = "ID", group = "action")]
    dismiss: Option<String>,
    /// Bring this dismissed suggestion back
    #[arg(long, value_name = "ID", group = "action")]
    restore: Option<String>,
    #[command(flatten)]
    token: TokenArgs,
}

impl SuggestionsArgs {
    pub(crate) fn run(&self, global: &Global, output: &mut Output) -> Result<(), Error> {
        let client = global.writing_client(&self.token, output);
        if let Some(id) = self.dismiss.as_ref().or(self.restore.as_ref()) {
            let answer = client.set_dismissed(id, self.dismiss.is_some())?;
            let verb = if answer.value.dismissed { "Dismissed" } else { "Restored" };
            let message = format!("{verb} \"{}\"", clean(&answer.value.title));
            return Ok(output.json_or_done(&answer.json, &message)?);
        }
        let answer = client.suggestions(self.all, output.language());
        let answer = answer.map_err(|error| Error::or_too_old(error, "list suggestions"))?;
        output.json_or(&answer, |list, output| {
            if list.suggestions.is_empty() {
                output.say("there are no suggestions at the moment");
            }
            list.suggestions.iter().try_for_each(|suggestion| show(suggestion, output))
        })
    }
}

fn show(suggestion: &Suggestion, output: &mut Output) -> Result<(), Error> {
    let state = if suggestion.dismissed { " (dismissed)" } else { "" };
    output.heading(&format!("{}{state}", clean(&suggestion.title)))?;
    output.field("why", &suggestion.reason)?;
    let target = suggestion.target.map_or_default(|id| id.short());
    let command = match suggestion.action.as_str() {
        "follow" => format!("dela spec show {target}"),
        "read" if target.is_empty() => "dela notice".to_owned(),
        "answer" | "read" => format!("dela note show {target}"),
        "update" => format!("dela show {target}"),
        "improve" => "dela quality".to_owned(),
        "import" => "dela help import".to_owned(),
        _ => "dela help put".to_owned(),
    };
    output.field("start with", &command)?;
    Ok(output.field("id", &suggestion.id)?)
}
