//! Collects the errors and warnings of an inventory, each with its row and column.

use core::fmt::{Display, Write as _};

use dela_protocol::api::Finding;

use super::columns::Field;
use super::row::Row;
use crate::cause::CellError;
use crate::import::count;
use crate::language::{Language, words};
use crate::rdf::{FINDINGS_MAX, Notice, NoticeKind, ParseError};
use crate::text::{one_line, truncated};

/// The maximum number of errors that a message lists. They fit on a screen or two, and the rest are
/// counted.
const LISTED_MAX: usize = 50;

/// The maximum length of a value or a header that is quoted in a message.
const QUOTED_CHARS_MAX: usize = 60;

pub(super) const UNKNOWN_COLUMN: NoticeKind = NoticeKind {
    rule: "inventory-unknown-column",
    message: words("Kolumnen importeras inte", "The column is not imported"),
    why: words("Kolumnens namn är okänt.", "The name of the column is not recognised."),
    remedy: words(
        "Byt till ett namn från mallen om värdena ska publiceras.",
        "Use a name from the template if its values should be published.",
    ),
};

pub(super) const OTHER_SHEET: NoticeKind = NoticeKind {
    rule: "inventory-other-sheet",
    message: words("Bladet importeras inte", "The sheet is not imported"),
    why: words("Bladet är dolt eller ingen förteckning.", "It is hidden, or is not an inventory."),
    remedy: words("Samla alla datamängder på ett blad.", "Keep all datasets in one sheet."),
};

pub(super) const HIDDEN: NoticeKind = NoticeKind {
    rule: "inventory-hidden",
    message: words("Dolda kolumner importeras", "Hidden columns are imported"),
    why: words("De publiceras som alla andra.", "They are published like the others."),
    remedy: words("Ta bort det som inte ska publiceras.", "Delete any that should not be."),
};

/// A filter hides rows too, so their datasets may be published, and must not be withdrawn.
pub(super) const HIDDEN_ROWS: NoticeKind = NoticeKind {
    rule: crate::reading::RULE_HIDDEN_ROWS,
    message: words("Dolda rader hoppas över", "Hidden rows are skipped"),
    why: words("Den här importen avpublicerar inget.", "This import withdraws nothing."),
    remedy: words("Visa dem, eller ta bort dem.", "Show them, or delete them."),
};

pub(super) const ENCODING: NoticeKind = NoticeKind {
    rule: "inventory-encoding",
    message: words("Teckenkodningen är osäker", "The character encoding is uncertain"),
    why: words("Bokstäver som å, ä och ö kan bli fel.", "Letters with accents may be wrong."),
    remedy: words("Spara filen som xlsx eller CSV UTF-8.", "Save the file as xlsx or CSV UTF-8."),
};

pub(super) const LEFT_OUT: NoticeKind = NoticeKind {
    rule: "inventory-left-out",
    message: words("Rader som inte ska publiceras", "Rows that are not to be published"),
    why: words("De räknas som borttagna ur filen.", "They count as removed from the file."),
    remedy: words("Skriv ja i kolumnen för att publicera en rad.", "Write yes to publish a row."),
};

pub(super) const MARKED: NoticeKind = NoticeKind {
    rule: "inventory-marked",
    message: words(
        "Raden publiceras inte, eftersom den är märkt som ej offentlig eller ej klar",
        "The row is not published, because it is marked as not public or not ready",
    ),
    why: words("Dess datamängd dras tillbaka.", "Its dataset is withdrawn."),
    remedy: words(
        "Ändra värdet, eller sätt # före kolumnens namn om den gäller något annat.",
        "Change the value, or put # before the column's name if it is about something else.",
    ),
};

pub(super) const UNCLEAR: NoticeKind = NoticeKind {
    rule: "inventory-unclear-status",
    message: words(
        "Raden publiceras inte, eftersom det är oklart om den får publiceras",
        "The row is not published, because it is unclear whether it may be",
    ),
    why: words("Den räknas som borttagen ur filen.", "It counts as removed from the file."),
    remedy: words(
        "Skriv Publicerad i cellen, eller sätt # före kolumnens namn om den gäller något annat.",
        "Write Published in the cell, or put # before the column's name if it is about something \
         else.",
    ),
};

pub(super) const NOT_PUBLIC: NoticeKind = NoticeKind {
    rule: "inventory-not-public",
    message: words(
        "Data är inte offentliga, men beskrivningen publiceras",
        "The data are not public, but the description is published",
    ),
    why: words(
        "Alla kan läsa radens värden. Datamängden kan inte ha filer.",
        "Anyone can read the row's values. The dataset cannot have files.",
    ),
    remedy: words(
        "Ta bort raden om även beskrivningen är hemlig.",
        "Delete the row if the description is confidential too.",
    ),
};

pub(super) const NO_ADDRESS: NoticeKind = NoticeKind {
    rule: "inventory-format-without-url",
    message: words("Formatet importeras inte", "The format is not imported"),
    why: words("Ett format hör till en webbadress.", "A format belongs to a URL."),
    remedy: words("Ange var data finns.", "Add the URL of the data."),
};

const DOUBTFUL: NoticeKind = NoticeKind {
    rule: "inventory-value",
    message: words("Värdet är ogiltigt", "The value is invalid"),
    why: words(
        "Importen godtar det bara om det redan är publicerat.",
        "An import accepts it only if it is already published.",
    ),
    remedy: words("Rätta värdet.", "Correct the value."),
};

/// Returns the start of a text on one line.
pub(super) fn excerpt(text: &str) -> String {
    truncated(&one_line(text), QUOTED_CHARS_MAX)
}

#[derive(Debug, Default)]
pub(super) struct Problems {
    /// The errors of the first rows.
    errors: Vec<(usize, String)>,
    total: usize,
    notices: Vec<Notice>,
    tolerates_exported_rows: bool,
}

impl Problems {
    /// For a check without the published catalogue, where an invalid value in a row with an IRI may
    /// be a published one.
    pub(super) fn tolerating_exported_rows() -> Self {
        Self { tolerates_exported_rows: true, ..Self::default() }
    }

    pub(super) fn error(&mut self, number: usize, column: Option<&str>, message: impl Display) {
        let position = self.errors.partition_point(|(other, _)| *other <= number);
        self.errors.insert(position, (number, CellError::line(number, column, message)));
        self.errors.truncate(LISTED_MAX);
        self.total += 1;
    }

    /// Adds an error in the content of a cell.
    pub(super) fn cell(&mut self, row: &Row, field: Field, message: impl Display) {
        if self.tolerates_exported_rows && row.value(Field::Iri).is_some() {
            let column = row.column(field).unwrap_or_default();
            self.notice(row, Notice::new(&DOUBTFUL, column).with(message.to_string()));
        } else {
            self.error(row.number, row.column(field), message);
        }
    }

    /// Adds an error in one value. `why` completes a sentence about it.
    pub(super) fn value(&mut self, row: &Row, field: Field, text: &str, why: impl Display) {
        self.cell(row, field, format_args!("\"{}\" {why}", excerpt(text)));
    }

    pub(super) fn notice(&mut self, row: &Row, notice: Notice) {
        if self.notices.len() < FINDINGS_MAX {
            self.notices.push(notice.at_line(count(row.number)));
        }
    }

    pub(super) fn findings(&self, language: Language) -> impl Iterator<Item = Finding> {
        self.notices.iter().map(move |notice| notice.finding(language))
    }

    /// Fails with one line for each error, if there are any.
    pub(super) fn refuse(&self) -> Result<(), ParseError> {
        let mut message = match self.total {
            0 => return Ok(()),
            1 => "the inventory has 1 error:".to_owned(),
            total => format!("the inventory has {total} errors:"),
        };
        for (_, error) in &self.errors {
            message.push('\n');
            message.push_str(error);
        }
        if let more @ 1.. = self.total - self.errors.len() {
            let _ = write!(message, "\nand {more} more");
        }
        let hint = "nothing was changed; correct these cells and try again".to_owned();
        Err(ParseError { line: None, message, hint })
    }
}
