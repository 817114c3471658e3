//! The evidence that a table has no more rows.

use serde::{Deserialize, Serialize};

use crate::text::sentence::{Sentence, say, sentence};

/// How the end of a table was recognised.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub enum Ending {
    /// The source shows no sign of paging.
    Unpaged,
    /// The rows are as many as the server states.
    Total,
    /// The page after the last has no rows.
    EmptyPage,
    /// The page after the last has this HTTP status.
    Status(u16),
    /// The last page has no link or token, as the earlier ones have.
    NoLink,
    /// The last page is not full, and the server repeats a page after it.
    ShortPage,
    /// The source shows a sign of paging, and its end was not seen.
    Unknown,
}

impl Ending {
    /// Describes it for a dry run.
    pub fn description(self) -> Sentence {
        match self {
            Self::Unpaged => say(
                "Källan gav ett enda svar, utan tecken på fler sidor.",
                "The source gave one response, with no sign of more pages.",
            ),
            Self::Total => say(
                "Tabellen är hel: raderna är så många som servern anger.",
                "The table is whole: it has as many rows as the server states.",
            ),
            Self::EmptyPage => say(
                "Tabellen är hel: sidan efter den sista var tom.",
                "The table is whole: the page after the last was empty.",
            ),
            Self::Status(status) => sentence!(
                "Tabellen är hel: sidan efter den sista gav HTTP {status}.",
                "The table is whole: the page after the last returned HTTP {status}."
            ),
            Self::NoLink => say(
                "Tabellen är hel: den sista sidan leder inte vidare.",
                "The table is whole: the last page leads to no other.",
            ),
            Self::ShortPage => say(
                "Tabellen är hel: den sista sidan var inte full, och servern hade inga fler rader.",
                "The table is whole: the last page was not full, and the server had no more rows.",
            ),
            Self::Unknown => say(
                "Tabellens slut syntes inte. Ange den första sidans nummer eller startrad i adressen, \
                 som page=1 eller offset=0. Inled källan med download: om du bara vill ha dessa rader.",
                "The end of the table was not seen. Give the first page's number or offset in the URL, \
                 such as page=1 or offset=0. If you want only these rows, begin the source with download:.",
            ),
        }
    }
}
