//! A table: named columns of equal length, and notes about anomalies in the file.
//!
//! Invariants: every column has a unique key and a value for every row. Rows keep the order of the
//! file.

use serde::{Deserialize, Serialize};

use crate::column::{Column, Heading};
use crate::grid::{Grid, Marks};
use crate::kind::Kind;
use crate::limits::{COLUMNS_MAX, NOTES_MAX};
use crate::schema::{ChartChoice, Dialect, Status};
use crate::sentence::{Sentence, excerpt, is_blank, say};
use crate::warning::Warning;

/// Rows and columns that were read from a file.
#[derive(Debug, Clone, PartialEq)]
pub struct Table {
    pub(crate) title: Option<String>,
    /// See [`TableSchema::source`](crate::schema::TableSchema::source).
    pub(crate) source: String,
    pub(crate) status: Status,
    /// The dialect that it was read by, with everything that was inferred filled in.
    pub(crate) dialect: Dialect,
    pub(crate) columns: Vec<Column>,
    pub(crate) rows: usize,
    pub(crate) is_cut: bool,
    pub(crate) primary_key: Vec<String>,
    pub(crate) chart: ChartChoice,
    /// Remarks, and the messages of the warnings.
    pub(crate) notes: Vec<Sentence>,
    pub(crate) warnings: Vec<Warning>,
    pub(crate) hidden: Vec<Hidden>,
    pub(crate) head: Vec<HeadRow>,
}

/// One of the first rows of a file or sheet, before it was taken as title, header or data.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct HeadRow {
    /// Its number, as in a [`Dialect`].
    pub number: usize,
    /// The beginnings of its first cells.
    pub cells: Vec<String>,
}

/// What a workbook holds and does not show.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Hidden {
    /// A sheet that is not shown, by its name.
    Sheet(String),
    /// So many rows of this sheet.
    Rows(usize),
    /// So many columns of this sheet.
    Columns(usize),
    /// So many comments in this sheet.
    Comments(usize),
}

impl Table {
    /// Returns what stands above it, or the name of its sheet.
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    /// Returns its columns, in the order of the file.
    pub fn columns(&self) -> &[Column] {
        &self.columns
    }

    /// Finds a column by its key or, where no other has it, its name, and at last whatever
    /// its capitals.
    pub fn column(&self, name: &str) -> Option<&Column> {
        self.column_index(name).and_then(|index| self.columns.get(index))
    }

    pub(crate) fn column_index(&self, name: &str) -> Option<usize> {
        let by_key = self.columns.iter().position(|column| column.key == name);
        by_key.or_else(|| self.columns.iter().position(|column| column.name() == name)).or_else(
            || {
                let name = name.to_lowercase();
                self.columns.iter().position(|column| column.key.to_lowercase() == name)
            },
        )
    }

    /// Returns how many rows it has, without the one that names the columns.
    pub const fn rows(&self) -> usize {
        self.rows
    }

    /// Returns the values of a row, to the letter as they were written.
    pub fn row(&self, row: usize) -> impl Iterator<Item = &str> {
        self.columns.iter().map(move |column| column.value(row))
    }

    /// Returns what was found odd, and what stood around the table.
    pub fn notes(&self) -> &[Sentence] {
        &self.notes
    }

    /// Returns the reasons to doubt the table. [`Table::notes`] has their messages too.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// Returns the notes that are not warnings, such as footnotes and the source.
    pub fn remarks(&self) -> impl Iterator<Item = &Sentence> {
        self.notes.iter().filter(|note| self.warnings.iter().all(|one| one.message != **note))
    }

    /// Replaces the warnings, for example with those that the publisher signed.
    pub fn set_warnings(&mut self, warnings: Vec<Warning>) {
        self.notes = self.remarks().cloned().collect();
        self.warnings.clear();
        for warning in warnings {
            self.warn(warning);
        }
    }

    /// Returns who answers for the way that it was read.
    pub const fn status(&self) -> Status {
        self.status
    }

    /// Returns the first non-blank rows of its file or sheet, from which a header can be chosen.
    /// Empty for formats that name their columns.
    pub fn head(&self) -> &[HeadRow] {
        &self.head
    }

    /// Returns whether it has all rows of its file, so that they can be counted.
    pub const fn is_whole(&self) -> bool {
        !self.is_cut
    }

    /// Returns what the workbook holds and does not show.
    pub fn hidden(&self) -> &[Hidden] {
        &self.hidden
    }

    /// Names a table after the member of an archive that it was read from.
    pub(crate) fn within(mut self, member: &str) -> Self {
        self.source = match self.source.as_str() {
            "" => member.to_owned(),
            inner => format!("{member}/{inner}"),
        };
        let name = member.rsplit('/').next().unwrap_or(member);
        self.title = Some(match self.title {
            Some(title) => format!("{name}: {title}"),
            None => name.to_owned(),
        });
        self
    }

    /// Adds a note, unless there are enough.
    pub(crate) fn note(&mut self, note: Sentence) {
        if self.notes.len() < NOTES_MAX && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Adds a warning, unless there are enough.
    pub(crate) fn warn(&mut self, warning: Warning) {
        if self.warnings.len() < NOTES_MAX && !self.warnings.contains(&warning) {
            self.notes.push(warning.message.clone());
            self.warnings.push(warning);
        }
    }

    /// Makes a table of certain rows of a grid.
    pub(crate) fn new(grid: Grid, headings: Vec<Heading>, rows: &[usize], marks: Marks) -> Self {
        let comma = marks == Marks::CommaLikely;
        let mut table = Self {
            title: None,
            source: String::new(),
            status: Status::Inferred,
            dialect: Dialect::default(),
            columns: Vec::new(),
            rows: rows.len(),
            is_cut: grid.is_cut,
            primary_key: Vec::new(),
            chart: ChartChoice::Automatic,
            notes: Vec::new(),
            warnings: Vec::new(),
            hidden: Vec::new(),
            head: Vec::new(),
        };
        if grid.is_cut {
            table.warn(Warning::new("rows-left-out", cut()));
        }
        if grid.is_narrowed {
            table.note(say(
                format!("Filen har fler kolumner än de {COLUMNS_MAX} första, som visas."),
                format!("Only the first {COLUMNS_MAX} of the file's columns are shown."),
            ));
        }
        let count = grid.drafts.len().max(headings.len());
        let mut headings = headings.into_iter();
        for draft in grid.into_drafts(count) {
            let heading = headings.next().unwrap_or_default();
            let (filled, empty) =
                rows.split_at(rows.partition_point(|row| *row < draft.codes.len()));
            let codes = filled.iter().map(|row| draft.code(*row)).collect();
            let (column, tally) = Column::new(heading, &draft.values, codes, empty.len(), comma);
            if is_blank(column.name()) && column.is_empty() {
                continue;
            }
            let name = match excerpt(column.name()) {
                name if name.is_empty() => format!("column_{}", table.columns.len() + 1),
                name => name,
            };
            if let Some((others, first)) = tally.slips(column.name()) {
                let first = excerpt(first);
                table.note(say(
                    format!(
                        "Kolumnen ”{name}” läses som text: {others} av dess värden är inte tal, \
                         det första är ”{first}”."
                    ),
                    format!(
                        "The column “{name}” is read as text: {others} of its values are not \
                         numbers, starting with “{first}”."
                    ),
                ));
            } else if column.kind() == Kind::Text && tally.is_mixed() {
                table.note(say(
                    format!("Kolumnen ”{name}” läses som text: dess tal är skrivna på olika sätt."),
                    format!(
                        "The column “{name}” is read as text: its numbers are written in \
                         different ways."
                    ),
                ));
            }
            table.columns.push(column);
        }
        table.name_columns();
        table
    }

    /// Gives every column a key of its own.
    fn name_columns(&mut self) {
        let mut taken = std::collections::BTreeSet::new();
        let (mut nameless, mut doubled) = (0, None);
        for (index, column) in self.columns.iter_mut().enumerate() {
            let mut key = column.heading.name.split_whitespace().collect::<Vec<_>>().join(" ");
            if key.is_empty() {
                nameless += 1;
                key = format!("column_{}", index + 1);
            }
            if taken.contains(&key) {
                doubled.get_or_insert_with(|| excerpt(&key));
                // The number of the column, then more of them, until it is free.
                while taken.contains(&key) {
                    key = format!("{key}_{}", index + 1);
                }
            }
            taken.insert(key.clone());
            column.key = key;
        }
        if nameless > 0 && nameless < self.columns.len() {
            self.note(say(
                format!("{nameless} av kolumnerna saknar namn."),
                format!("{nameless} of the columns have no name."),
            ));
        }
        if let Some(name) = doubled {
            self.note(say(
                format!("Flera kolumner heter ”{name}”; de senare har fått ett nummer."),
                format!("Several columns are called “{name}”; the later ones were given a number."),
            ));
        }
    }
}

/// Says that there are more rows.
fn cut() -> Sentence {
    say(
        "Filen är för stor eller för ojämn för att visas i sin helhet: de första raderna visas, och \
         hela filen kan hämtas.",
        "The file is too large or too irregular to show in full. Its first rows are shown, and \
         the whole file can be downloaded.",
    )
}
