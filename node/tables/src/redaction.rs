//! Redaction: writes a new file without the columns, sheets, rows and cells that must stay private.
//!
//! [`redact`] reads the original, applies the [`Rule`]s, and writes the remaining cells. Nothing else
//! of the original is copied, except the lines above a table. Decision 0032 has the reasons.
//!
//! Invariants:
//! - If any rule does not fit the file, nothing is written.
//! - No message repeats a cell, except the details for a reviewer.
//! - The same file and rules give the same bytes.

mod authors;
mod evidence;
mod identities;
mod moves;
mod notices;
mod original;
mod output;
mod rule;
mod schemas;
mod selection;
mod visible;
mod workbook;

use std::io::{self, Write};

use serde::{Deserialize, Serialize};

#[doc(hidden)]
pub use self::authors::{may_name_authors, without_authors};
use self::evidence::Evidence;
pub use self::identities::{has_sole_traders, suggested_mask};
pub use self::notices::{is_notice, is_redacted};
use self::output::Format;
pub use self::rule::{Action, Rule};
use self::selection::Selection;
pub use self::visible::{VisibleValues, visible_values};
use crate::limits::COLUMNS_MAX;
use crate::model::table::Table;
use crate::privacy::has_identity_number;
use crate::read::input::Input;
use crate::read::layout::{ABOVE, BELOW, lines_around, range_misfit};
use crate::read::{Hint, read_input};
use crate::schema::{Dialect, TableSchema};
pub use crate::text::kind::MASK;
use crate::text::sentence::{Sentence, say};
use crate::text::warning::WarningCode;

/// The rules for one file, with the facts about its originals that a person has approved.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct Redaction {
    /// The rules. Each selects its rows in the original, so their order does not matter.
    pub rules: Vec<Rule>,
    /// Where the tables are in an original. The signed schemas describe only the redacted file.
    layouts: Vec<TableSchema>,
    evidence: Evidence,
}

/// The instructions for redacting one file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Task {
    /// The rules.
    pub redaction: Redaction,
    /// The name of the file. Its extension decides the format that is written.
    pub name: String,
    /// The publisher's schemas, which may have been made for an original or for a redacted file.
    pub schemas: Vec<TableSchema>,
    /// Whether their dialects are known to describe this very file.
    pub has_exact_dialects: bool,
    /// The rules that have already been applied to this file.
    pub applied: Vec<Rule>,
}

/// The names in one table of an original.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct SourceTable {
    /// The name of its sheet, list or archive member.
    pub name: String,
    /// The names of its columns in the file.
    pub columns: Vec<String>,
}

/// The result of redacting a file.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Report {
    /// The tables of the original.
    pub tables: Vec<SourceTable>,
    /// The reason that nothing was written, if the rules do not fit.
    pub misfit: Option<Sentence>,
    /// Signs that a rule misses rows that it is meant for.
    pub doubts: Vec<Sentence>,
    /// The new rules that hide nothing.
    pub idle: Vec<IdleRule>,
    /// Facts for a person who reviews the file. Unlike other messages, they may quote cells.
    pub details: Vec<Sentence>,
    /// For each rule that selects rows, their number. A new rule counts only those that it changes.
    pub rows: Vec<Option<usize>>,
    /// The schemas of the new file, with the notices for its readers as warnings.
    pub schemas: Vec<TableSchema>,
    /// The state to keep once the new file is published.
    pub next: Redaction,
}

/// A new rule that hides nothing in a file.
#[derive(Debug, Clone, Serialize, Deserialize)]
#[non_exhaustive]
pub struct IdleRule {
    /// The rule.
    pub rule: Rule,
    /// The finding, for people.
    pub message: Sentence,
    /// Whether it masks persons, and the file shows that all its rows are about organisations.
    pub has_nothing_to_hide: bool,
}

impl Redaction {
    /// Takes over the facts about the originals of another file of the same kind.
    pub fn learn_from(&mut self, other: &Self) {
        self.evidence.merge(&other.evidence);
        if self.layouts.is_empty() {
            self.take_layouts(other);
        }
    }

    /// Accepts the values that the same rules have let through in another file of its series.
    pub fn accept_values_of(&mut self, other: &Self) {
        self.evidence.add_categories(&other.evidence);
    }

    /// Returns whether a rule has been tried on the file.
    pub fn has_tried(&self, rule: &Rule) -> bool {
        self.evidence.has_tried(rule)
    }

    /// Returns whether a rule has been tried on the file, and selected no row.
    pub fn is_idle(&self, rule: &Rule) -> bool {
        self.evidence.is_idle(rule)
    }

    /// Returns whether the last original had all the columns that a rule names.
    pub fn had_columns_of(&self, rule: &Rule) -> bool {
        rule.has_columns(|name| self.evidence.had_column(name))
    }

    /// Reads originals as an earlier reading of the same file did.
    pub fn take_layouts(&mut self, earlier: &Self) {
        self.layouts.clone_from(&earlier.layouts);
    }

    /// Makes the main table of later originals end where that of a dialect does.
    #[doc(hidden)]
    pub fn take_footer(&mut self, dialect: &Dialect) {
        self.evidence.expect_total();
        if let Some(main) = self.layouts.first_mut() {
            main.dialect.footer_rows = dialect.footer_rows;
            main.dialect.footer_label.clone_from(&dialect.footer_label);
        }
    }
}

impl SourceTable {
    /// Lists the names in a table's schema.
    pub fn from_schema(schema: &TableSchema) -> Self {
        let columns = schema.columns.iter().map(|column| schemas::header(column).to_owned());
        Self { name: schema.source.clone(), columns: columns.collect() }
    }

    /// Lists no columns if the header may be a row of data.
    fn from_table(table: &Table) -> Self {
        let names = table.columns.iter().map(|column| selection::header(column).to_owned());
        let mut columns: Vec<String> = names.collect();
        if columns.iter().any(|name| has_identity_number(name)) {
            columns.clear();
        }
        Self { name: table.source.clone(), columns }
    }
}

impl Report {
    /// Returns the report for a file that could not be redacted.
    pub fn misfit(redaction: &Redaction, reason: Sentence) -> Self {
        Self { misfit: Some(reason), next: redaction.clone(), ..Self::default() }
    }
}

/// Returns the first lines above and below a table in its sheet.
pub fn lines_outside(table: &Table) -> Vec<&str> {
    let title =
        if table.source.is_empty() && !table.head.is_empty() { table.title() } else { None };
    title.into_iter().chain(lines_around(table, ABOVE)).chain(lines_around(table, BELOW)).collect()
}

/// Returns the media type of a redacted file with this name, if its format can be written.
pub fn media_type(name: &str) -> Option<&'static str> {
    Format::from_name(name).ok().map(Format::media_type)
}

/// Applies the rules to tables without writing a file, and reports only the rows and the doubts.
pub fn check(tables: &[Table], task: &Task) -> Result<Report, Sentence> {
    let selection = Selection::new(tables, task)?;
    Ok(task.redaction.evidence.clone().update(&selection, task))
}

/// Redacts a file, and writes the result to `out`.
pub fn redact(input: &Input<'_>, task: &Task, out: &mut dyn Write) -> io::Result<Report> {
    let stated = schemas::for_original(task);
    let report = redact_by(input, task, &stated, out)?;
    let inferred = schemas::without_rows(&stated);
    if report.misfit.is_none() || task.has_exact_dialects || inferred == stated {
        return Ok(report);
    }
    // The header may have moved, as when the export has gained a title.
    redact_by(input, task, &inferred, out)
}

fn redact_by(
    input: &Input<'_>,
    task: &Task,
    stated: &[TableSchema],
    out: &mut dyn Write,
) -> io::Result<Report> {
    let tables = match read_whole(input, &task.name, stated) {
        Ok(tables) => tables,
        Err(reason) => return Ok(Report::misfit(&task.redaction, reason)),
    };
    let listed = list_tables(&tables);

    let planned = Selection::new(&tables, task).and_then(|selection| {
        let format = Format::from_name(&task.name)?;
        format.check_fit(&selection.tables)?;
        Ok((selection, format))
    });
    let (selection, format) = match planned {
        Ok(planned) => planned,
        Err(reason) => {
            return Ok(Report { tables: listed, ..Report::misfit(&task.redaction, reason) });
        }
    };

    let written = format.write(&selection.tables, &input.ends(), out)?;
    let mut next = task.redaction.clone();
    let effects = next.evidence.update(&selection, task);
    if next.layouts.is_empty() && task.applied.is_empty() {
        next.layouts = schemas::layouts(&selection.tables, stated, task);
    }
    Ok(Report {
        tables: listed,
        schemas: schemas::for_redacted(&selection.tables, written, task),
        next,
        ..effects
    })
}

/// Lists the first tables for the report, until their columns together exceed the limit.
fn list_tables(tables: &[Table]) -> Vec<SourceTable> {
    let mut listed = Vec::new();
    let mut columns = 0;
    for table in tables {
        columns += table.columns.len();
        if columns > COLUMNS_MAX {
            break;
        }
        listed.push(SourceTable::from_table(table));
    }
    listed
}

/// Reads the tables of an original. A part that cannot be read would be lost without notice.
fn read_whole(
    input: &Input<'_>,
    name: &str,
    stated: &[TableSchema],
) -> Result<Vec<Table>, Sentence> {
    const INCOMPLETE: [WarningCode; 5] = [
        WarningCode::RowsLeftOut,
        WarningCode::ColumnsLeftOut,
        WarningCode::TablesLeftOut,
        WarningCode::MemberUnreadable,
        WarningCode::SheetCutOff,
    ];

    let tables = read_input(input, Hint { name: Some(name), media_type: None }, stated);
    // The reader's own message may quote the file.
    let tables = tables.map_err(|_| {
        say(
            "Filen har ingen tabell som går att läsa, och kan därför inte maskeras.",
            "The file has no readable table, so it cannot be redacted.",
        )
    })?;

    if tables.iter().flat_map(Table::warnings).any(|warning| warning.is_any_of(&INCOMPLETE)) {
        return Err(say(
            "Bara en del av filen går att läsa, och den kan därför inte maskeras.",
            "Only a part of the file can be read, so it cannot be redacted.",
        ));
    }
    // The cells outside a range have never been reviewed.
    if tables.iter().any(|table| table.notes.contains(&range_misfit())) {
        return Err(range_misfit());
    }
    Ok(tables)
}
