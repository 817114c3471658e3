//! The warnings that tell readers how a table was redacted, and how its original was damaged.
//!
//! They are signed with the schema, because reading the redacted file would not find them.

use super::selection::RedactedTable;
use super::{Action, MASK, Rule, output};
use crate::schema::{Status, TableSchema};
use crate::store::bits::Bits;
use crate::text::sentence::{Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The reader's doubts that rewriting a file would hide. Their own messages may quote cells.
const ABOUT_ORIGINAL: [(WarningCode, &str, &str); 16] = [
    (
        WarningCode::AnotherTable,
        "Originalet verkar ha en annan tabell under den första.",
        "The original seems to have another table below the first.",
    ),
    (
        WarningCode::NotOneTable,
        "Originalets celler verkar inte vara en enda enkel tabell.",
        "The cells of the original do not seem to be one plain table.",
    ),
    (
        WarningCode::MandatoryNote,
        "Originalet har en viktig anmärkning, som inte följer med.",
        "The original has an important note, which is not copied.",
    ),
    (
        WarningCode::HeaderGuessed,
        "Det är osäkert var originalets tabell börjar.",
        "It is uncertain where the original's table begins.",
    ),
    (
        WarningCode::EncodingGuessed,
        "Originalets teckenkodning är gissad.",
        "The character encoding of the original was guessed.",
    ),
    (
        WarningCode::PartialTable,
        "Originalet har bara en del av tabellens rader.",
        "The original has only some of the table's rows.",
    ),
    (
        WarningCode::RowsUneven,
        "Originalets rader har olika många celler.",
        "The rows of the original have different numbers of cells.",
    ),
    (
        WarningCode::QuoteUnclosed,
        "Ett citattecken i originalet avslutas aldrig.",
        "A quotation mark in the original is never closed.",
    ),
    (
        WarningCode::NumbersSplit,
        "Tal i originalet kan ha delats vid sitt decimaltecken.",
        "Numbers in the original may have been split at their decimal mark.",
    ),
    (
        WarningCode::RowsSkipped,
        "Rader utanför originalets tabell ser ut som data.",
        "Rows outside the original's table look like data.",
    ),
    (
        WarningCode::FooterGuessed,
        "Det är osäkert var originalets tabell slutar.",
        "It is uncertain where the original's table ends.",
    ),
    (
        WarningCode::TotalRow,
        "Originalets sista rad är en summa av de andra.",
        "The last row of the original is a total of the others.",
    ),
    (
        WarningCode::ItemsLeftOut,
        "Vissa poster i originalet är inte rader, och saknas här.",
        "Some items of the original are not rows, and are missing here.",
    ),
    (
        WarningCode::FormulasWithoutResult,
        "Formler i originalet saknar sina värden.",
        "Formulas in the original lack their results.",
    ),
    (
        WarningCode::ScaledNumbers,
        "Originalet visar vissa tal i en annan skala.",
        "The original shows some numbers at another scale.",
    ),
    (
        WarningCode::EncodingMixed,
        "Originalet blandar teckenkodningar.",
        "The original mixes character encodings.",
    ),
];

/// The doubts that a person settles by confirming the schema.
const GUESSES: [WarningCode; 3] =
    [WarningCode::HeaderGuessed, WarningCode::FooterGuessed, WarningCode::EncodingGuessed];

/// Returns whether a warning comes from a redaction.
pub fn is_notice(warning: &Warning) -> bool {
    warning.is_any_of(&[WarningCode::Redacted, WarningCode::RowsRedacted])
        || ABOUT_ORIGINAL.iter().any(|(_, _, english)| warning.message.english == *english)
}

/// Returns whether these are the schemas of a redacted file.
pub fn is_redacted(schemas: &[TableSchema]) -> bool {
    schemas.iter().flat_map(|schema| &schema.warnings).any(is_notice)
}

/// Returns the notices for a table. `earlier` are its warnings from an earlier redaction.
pub(super) fn for_table(
    table: &RedactedTable<'_>,
    rules: &[Rule],
    earlier: &[Warning],
) -> Vec<Warning> {
    let had_notice = |code| earlier.iter().any(|warning| warning.is(code) && is_notice(warning));
    let mut notices = vec![summary(table, rules)];
    if table.drops_rows || had_notice(WarningCode::RowsRedacted) {
        // Their number could itself be confidential.
        let message = say(
            "Utgivaren utelämnar vissa rader. Summor och antal gäller bara de övriga.",
            "The publisher leaves out certain rows. Sums and counts cover only the others.",
        );
        notices.push(Warning::from_code(WarningCode::RowsRedacted, message));
    }

    for (code, swedish, english) in ABOUT_ORIGINAL {
        if table.original.status == Status::Confirmed && GUESSES.contains(&code) {
            continue;
        }
        if had_notice(code) || table.original.warnings.iter().any(|warning| warning.is(code)) {
            notices.push(Warning::from_code(code, say(swedish, english)));
        }
    }
    notices
}

fn summary(table: &RedactedTable<'_>, rules: &[Rule]) -> Warning {
    let has_rule = |action| rules.iter().any(|rule| rule.action == action);
    let mut parts = vec![say(
        "Filen är en maskerad version av ett original.",
        "The file is a redacted version of an original.",
    )];

    if has_rule(Action::Mask) {
        parts.extend(describe_masks(table));
    }
    if has_rule(Action::DropColumns) {
        parts.push(say("Kolumner är utelämnade.", "Columns are left out."));
    }
    if has_rule(Action::DropSheet) {
        parts.push(say("Blad är utelämnade.", "Sheets are left out."));
    }
    if table.drops_outside || !output::omitted_lines(table.original).is_empty() {
        parts.push(if output::kept_lines(table).is_empty() {
            say("Text utanför tabellen är utelämnad.", "Text outside the table is left out.")
        } else {
            say("Text under tabellen är utelämnad.", "Text below the table is left out.")
        });
    }

    let (swedish, english): (Vec<_>, Vec<_>) =
        parts.into_iter().map(|part| (part.swedish, part.english)).unzip();
    Warning::from_code(WarningCode::Redacted, say(swedish.join(" "), english.join(" ")))
}

/// States how many rows have a mask, and in which columns.
fn describe_masks(table: &RedactedTable<'_>) -> Option<Sentence> {
    let mut masked_rows = Bits::none(table.original.rows);
    let mut names = Vec::new();
    for column in table.columns() {
        // The masks of an earlier redaction are in the cells themselves.
        let may_have_masks = column.mask.is_some() || column.original.values.text.contains(MASK);
        if may_have_masks {
            let mut rows = table.rows().filter(|row| column.cell(*row) == MASK).peekable();
            if rows.peek().is_some() {
                names.push(column.original.key());
            }
            rows.for_each(|row| masked_rows.insert(row));
        }
    }

    let count = masked_rows.count();
    let names = excerpt(&names.join(", "));
    (count > 0).then(|| {
        sentence!(
            "På {count} av raderna står {MASK} i stället för värden i {names}.",
            "In {count} of the rows, {MASK} replaces values of {names}."
        )
    })
}
