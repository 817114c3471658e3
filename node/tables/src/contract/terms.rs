//! A contract in plain words.

use super::cells::MAGNITUDE_FACTOR;
use super::history::{ColumnHistory, TableHistory};
use super::periods::Restart;
use super::{Contract, Rule, list, percent, rows};
use crate::text::sentence::{Sentence, say, sentence};

impl Contract {
    /// Returns what each rule demands of the main table's next edition. A file without a table has
    /// no rules.
    pub fn terms(&self) -> Vec<(Rule, Sentence)> {
        let Some(main) = self.tables.first() else { return Vec::new() };
        Rule::ALL.iter().map(|rule| (*rule, self.term(*rule, main))).collect()
    }

    #[expect(clippy::too_many_lines, reason = "it is a table of texts")]
    fn term(&self, rule: Rule, main: &TableHistory) -> Sentence {
        let names_where = |is_meant: fn(&ColumnHistory) -> bool| {
            let meant = main.columns.iter().filter(|column| is_meant(column));
            let names = list(meant.map(|column| &*column.name));
            if names.is_empty() { names } else { format!(" ({names})") }
        };

        let all = names_where(|_| true);
        let contacts = names_where(|column| !column.contacts.is_empty());
        let filled = names_where(ColumnHistory::is_well_filled);
        let numbers = names_where(|column| !column.medians.is_empty());
        let rows = rows::rows_min(main);
        let repeats = percent(rows::repeats_max(main));

        match rule {
            Rule::Columns => {
                sentence!("Alla kolumner finns kvar{all}.", "All columns are still there{all}.")
            }
            Rule::NewColumns => {
                say("Ingen kolumn eller tabell är ny.", "No column or table is new.")
            }
            Rule::Contacts if contacts.is_empty() => say(
                "Tabellen har inga e-postadresser eller telefonnummer.",
                "The table has no e-mail addresses or phone numbers.",
            ),
            Rule::Contacts => sentence!(
                "E-postadresser och telefonnummer finns bara där de fanns förut{contacts}.",
                "E-mail addresses and phone numbers are only where they were before{contacts}."
            ),
            Rule::Rows
                if let Some((swedish, english)) = self.habits.restart.map(Restart::words) =>
            {
                sentence!(
                    "Antalet rader är minst {rows}, utom när tabellen börjar om för {swedish}.",
                    "The number of rows is at least {rows}, unless the table starts again for {english}."
                )
            }
            Rule::Rows => sentence!(
                "Antalet rader är minst {rows}.",
                "The number of rows is at least {rows}."
            ),
            Rule::Repeats => sentence!(
                "Högst {repeats} av raderna upprepar en annan rad.",
                "At most {repeats} of the rows repeat another row."
            ),
            Rule::Swaps => say(
                "Inga kolumner har bytt värden med varandra.",
                "No columns have exchanged their values.",
            ),
            Rule::Types => say(
                "Kolumnerna har samma slags värden och samma enheter som förut.",
                "The columns have the same types and units as before.",
            ),
            Rule::Wording => say(
                "Texten runt tabellen är densamma, utom datum och siffror.",
                "The text around the table is the same, apart from dates and figures.",
            ),
            Rule::EmptyCells => sentence!(
                "Välfyllda kolumner blir inte tomma, och får inte samma värde överallt{filled}.",
                "Well-filled columns do not become empty, or get the same value throughout{filled}."
            ),
            Rule::Magnitudes => sentence!(
                "Talen byter inte tecken, och är inte {MAGNITUDE_FACTOR} gånger större eller mindre än vanligt{numbers}.",
                "Numbers keep their sign, and are not {MAGNITUDE_FACTOR} times larger or smaller than usual{numbers}."
            ),
            Rule::Encoding => {
                say("Inga bokstäver har förvanskats.", "No letters have become garbled.")
            }
            Rule::Damage => {
                say("Filen är inte avklippt eller trasig.", "The file is not cut off or malformed.")
            }
            Rule::Outdated if self.habits.may_return => say(
                "Datumen går inte bakåt. Äldre rader får komma tillbaka, eftersom det har godkänts.",
                "Dates do not go back. Older rows may return, because that has been accepted.",
            ),
            Rule::Outdated => {
                say("Filen är inte en gammal export.", "The file is not an old export.")
            }
            Rule::Period if self.habits.replaces_periods => say(
                "En ny period får ersätta den förra, eftersom det har godkänts.",
                "A new period may replace the previous one, because that has been accepted.",
            ),
            Rule::Period => say(
                "En ny period ersätter inte den förra.",
                "A new period does not replace the previous one.",
            ),
        }
    }
}
