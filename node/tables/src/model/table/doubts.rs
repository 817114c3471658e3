//! Warnings about the names, types and cells of a table's columns.
//!
//! Invariant: the warnings follow from the final state of the columns, so a doubt that a schema
//! has settled gives none.

use std::collections::BTreeMap;

use super::{Table, one_line};
use crate::limits::{CELL_BYTES_MAX, WARNED_COLUMNS_MAX};
use crate::model::column::Column;
use crate::model::infer::Doubt;
use crate::model::role::Contents as _;
use crate::schema::Status;
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};
use crate::text::{date, number};

impl Table {
    /// Adds the warnings about the columns.
    pub(crate) fn warn_of_columns(&mut self) {
        if self.status != Status::Confirmed {
            self.warn_of_names();
        }
        let mut by_code: BTreeMap<WarningCode, Vec<(String, Sentence)>> = BTreeMap::new();
        for column in &self.columns {
            let serial_dates =
                if self.status == Status::Confirmed { None } else { column.serial_date_warning() };
            let doubts = [column.doubt(), serial_dates, oversized_cell_warning(column)];
            for (code, message) in doubts.into_iter().flatten() {
                by_code.entry(code).or_default().push((column.key.clone(), message));
            }
        }
        for (code, columns) in by_code {
            self.warn_of_each(code, columns);
        }
    }

    /// Adds a warning for each of the first columns, and one that counts and names the others.
    pub(crate) fn warn_of_each(&mut self, code: WarningCode, mut columns: Vec<(String, Sentence)>) {
        // One further column takes no more room than the warning that would count it.
        let has_others = columns.len() > WARNED_COLUMNS_MAX + 1;
        let others = if has_others { columns.split_off(WARNED_COLUMNS_MAX) } else { Vec::new() };
        for (key, message) in columns {
            self.warn(Warning::from_code(code, message).about(&key));
        }
        if has_others {
            let keys: Vec<&str> = others.iter().map(|(key, _)| key.as_str()).collect();
            let count = keys.len();
            let keys = excerpt(&keys.join(", "));
            let message = sentence!(
                "Detsamma gäller {count} kolumner till: {keys}.",
                "The same applies to {count} more columns: {keys}."
            );
            self.warn(Warning::from_code(code, message));
        }
    }

    fn warn_of_names(&mut self) {
        let nameless = self.columns.iter().filter(|column| is_blank(column.name())).count();
        if nameless > 0 && nameless < self.columns.len() {
            let verb = if nameless == 1 { "has" } else { "have" };
            let message = sentence!(
                "{nameless} av kolumnerna saknar namn.",
                "{nameless} of the columns {verb} no name."
            );
            self.warn(Warning::from_code(WarningCode::UnnamedColumns, message));
        }
        let is_numbered =
            |column: &&Column| !is_blank(column.name()) && column.key != one_line(column.name());
        if let Some(column) = self.columns.iter().find(is_numbered) {
            let name = excerpt(column.name());
            let message = sentence!(
                "Flera kolumner heter ”{name}”; de senare har fått ett nummer.",
                "Several columns are called “{name}”; the later ones were given a number."
            );
            self.warn(Warning::from_code(WarningCode::DuplicateNames, message).about(&column.key));
        }
    }
}

impl Column {
    /// Returns the code and message of the warning about its type or cells.
    fn doubt(&self) -> Option<(WarningCode, Sentence)> {
        let Some(doubt) = self.notation.doubt else {
            return (self.odd > 0).then(|| (WarningCode::OddCells, self.describe_odd_cells()));
        };

        let (code, Sentence { swedish, english }) = match doubt {
            Doubt::AmbiguousNumber => (WarningCode::AmbiguousNumber, self.describe_both_numbers()?),
            Doubt::AmbiguousDate => (WarningCode::AmbiguousDate, self.describe_both_dates()?),
            Doubt::MixedNumbers => (
                WarningCode::MixedNumbers,
                say(
                    "dess tal är skrivna på olika sätt.",
                    "its numbers are written in different ways.",
                ),
            ),
            Doubt::MixedDates => (
                WarningCode::MixedDates,
                say(
                    "vissa datum har dagen först och andra månaden.",
                    "some dates have the day first and others the month.",
                ),
            ),
            Doubt::Currency => {
                let example =
                    excerpt(self.different().find(|text| number::currency(text).is_some())?);
                let reason = sentence!(
                    "dess tal är skrivna med valuta, som ”{example}”. Ange att den har tal, så kan \
                     den sorteras och jämföras efter belopp.",
                    "its numbers are written with a currency, as in “{example}”. Set its type to \
                     number to sort and compare it by amount."
                );
                (WarningCode::CurrencyInCells, reason)
            }
        };

        let name = excerpt(&self.key);
        let message = sentence!(
            "Kolumnen ”{name}” läses som text: {swedish}",
            "The column “{name}” is read as text: {english}"
        );
        Some((code, message))
    }

    /// Returns a warning if its numbers look like the day numbers that spreadsheets store for dates.
    fn serial_date_warning(&self) -> Option<(WarningCode, Sentence)> {
        /// The day numbers of the years 1930 to 2099.
        const DAYS: core::ops::Range<f64> = 10_959.0..73_051.0;
        /// The day number of 1970-01-01.
        const EPOCH: i64 = 25_569;

        if self.kind != Kind::Number {
            return None;
        }
        let (least, greatest) = self.range()?;
        if !(DAYS.contains(&least) && DAYS.contains(&greatest) && self.is_named_date()) {
            return None;
        }

        #[expect(clippy::cast_possible_truncation, reason = "it is within DAYS")]
        let (year, month, day) = date::year_month_day(least as i64 - EPOCH);
        let name = excerpt(&self.key);
        let example = excerpt(self.values.text(0));
        let date = format!("{year}-{month:02}-{day:02}");
        let message = sentence!(
            "Kolumnen ”{name}” läses som tal, men kan vara datum som kalkylprogrammet har sparat \
             som dagnummer: ”{example}” är då {date}. Formatera i så fall kolumnen som datum och \
             spara filen igen.",
            "The column “{name}” is read as numbers, but may hold dates that a spreadsheet saved \
             as serial numbers: “{example}” would be {date}. If so, format the column as dates and \
             save the file again."
        );
        Some((WarningCode::SerialDates, message))
    }

    fn describe_both_numbers(&self) -> Option<Sentence> {
        self.different().find_map(|text| {
            let bare = number::without_unit(text, self.unit());
            let with_comma = number::value(bare, true)?;
            let with_point = number::value(bare, false)?;
            if !bare.contains([',', '.']) {
                return None;
            }

            let text = excerpt(text);
            let low = with_comma.min(with_point).to_string();
            let high = with_comma.max(with_point).to_string();
            let swedish_low = low.replace('.', ",");
            let swedish_high = high.replace('.', ",");
            Some(sentence!(
                "”{text}” kan betyda {swedish_low} eller {swedish_high}. Ange vilket decimaltecken \
                 den har.",
                "“{text}” can mean {low} or {high}. State its decimal mark."
            ))
        })
    }

    fn describe_both_dates(&self) -> Option<Sentence> {
        self.different().find_map(|text| {
            let day_first = date::plain(text, false)?;
            let month_first = date::plain(text, true)?;
            (day_first != month_first).then(|| {
                let text = excerpt(text);
                sentence!(
                    "”{text}” kan betyda {day_first} eller {month_first}. Ange om dagen eller \
                     månaden står först.",
                    "“{text}” can mean {day_first} or {month_first}. State whether the day or \
                     the month comes first."
                )
            })
        })
    }

    fn describe_odd_cells(&self) -> Sentence {
        let name = excerpt(&self.key);
        // The odd values follow the ranked ones in the dictionary, so this is the first of them.
        let example = excerpt(self.values.text(self.ranked));
        let (swedish, english) = match self.kind {
            Kind::Date => ("datum", "a date"),
            Kind::Boolean => ("ja eller nej", "yes or no"),
            _ if self.notation.is_percent => ("procenttal", "a percentage"),
            _ => ("tal", "a number"),
        };
        match self.odd_cells() {
            1 => sentence!(
                "I kolumnen ”{name}” kan 1 cell inte läsas som {swedish}: ”{example}”. Den visas \
                 som den står, men ingår inte i jämförelser och beräkningar.",
                "In the column “{name}”, 1 cell cannot be read as {english}: “{example}”. It is \
                 shown as written, but left out of comparisons and calculations."
            ),
            count => sentence!(
                "I kolumnen ”{name}” kan {count} celler inte läsas som {swedish}, till exempel \
                 ”{example}”. De visas som de står, men ingår inte i jämförelser och beräkningar.",
                "In the column “{name}”, {count} cells cannot be read as {english}, for example \
                 “{example}”. They are shown as written, but left out of comparisons and \
                 calculations."
            ),
        }
    }
}

/// Warns of a cell that is too long for any query to return.
fn oversized_cell_warning(column: &Column) -> Option<(WarningCode, Sentence)> {
    let is_too_long = |text: &str| text.len() > CELL_BYTES_MAX;
    (is_too_long(&column.values.text) && column.different().any(is_too_long)).then(|| {
        let name = excerpt(column.key());
        let size = CELL_BYTES_MAX >> 20;
        let message = sentence!(
            "Kolumnen ”{name}” har en cell som är större än {size} MiB. Den finns i filen, men kan \
             inte visas eller sökas i.",
            "The column “{name}” has a cell larger than {size} MiB. It is in the file, but cannot \
             be shown or queried."
        );
        (WarningCode::CellTooLarge, message)
    })
}
