//! The problems of settings that are wrong, but with which earlier releases started.
//!
//! `delad config --check` refuses them. A node still starts and reloads, so that an upgrade never
//! takes a site down.

use super::{Problem, quoted};
use crate::ops::health::Localiser;

pub(crate) const KIND: &str = "settings";

/// A wrong setting that does not stop a running node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum SettingFault {
    /// The public URL has a path, which the links of the pages would lose.
    #[error(
        "`public_url` must not have a path, but is {0}: give the node a host name of its own, such \
         as https://data.example.org"
    )]
    PublicUrlPath(String),
    /// The log filter cannot be parsed, or has an unknown level.
    #[error(
        "`log` must be error, warn, info, debug, trace or off, or a filter such as \
         info,dela_p2p=debug, but is {0}"
    )]
    Log(String),
}

/// Returns one problem for each fault.
pub(crate) fn find(faults: &[SettingFault], say: Localiser) -> Vec<Problem> {
    let problem = |fault: &SettingFault| match fault {
        SettingFault::PublicUrlPath(url) => public_url_path(&quoted(url), say),
        SettingFault::Log(filter) => log(&quoted(filter), say),
    };
    faults.iter().map(problem).collect()
}

fn public_url_path(url: &str, say: Localiser) -> Problem {
    let cause = say.of(
        format!("Webbplatsens adress {url} har en sökväg, så sidornas länkar leder fel."),
        format!("The site's address {url} has a path, so the links on its pages lead elsewhere."),
    );
    let remedy = say.of(
        "Webbplatsen behöver ett eget värdnamn. Ange det utan sökväg i `public_url`, och läs om \
         inställningarna.",
        "The site needs a host name of its own. Set it without a path in `public_url`, and reload \
         the node.",
    );
    Problem::new(KIND, "public-url", cause, remedy)
}

fn log(filter: &str, say: Localiser) -> Problem {
    let cause = say.of(
        format!("Loggnivån ”{filter}” i inställningarna är ogiltig."),
        format!("The log level \"{filter}\" in the settings is not valid."),
    );
    let remedy = say.of(
        "Be den som sköter servern att rätta den. Sätt `log` till error, warn, info, debug eller \
         trace, och starta om webbplatsen.",
        "Ask the server's operator to correct it. Set `log` to error, warn, info, debug or trace, \
         and restart the node.",
    );
    Problem::new(KIND, "log", cause, remedy)
}
