//! A table: named columns of equal length, and notes about anomalies in the file.
//!
//! Invariants: every column has a unique key and a value for every row. Rows keep the order of the
//! file.

mod doubts;

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use unicode_normalization::UnicodeNormalization as _;

use crate::limits::{COLUMNS_MAX, NOTES_MAX};
use crate::model::column::{Column, Heading};
use crate::model::grid::{DataRows, Grid, Marks};
use crate::model::infer::{Evidence, Origin, Stated};
use crate::model::leftovers::Leftovers;
use crate::schema::{ChartChoice, Dialect, Status};
use crate::text::sentence::{Sentence, is_blank, say, sentence};
use crate::text::warning::{Warning, WarningCode};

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
    pub(crate) chart_title: Option<String>,
    /// Remarks, and the messages of the warnings.
    pub(crate) notes: Vec<Sentence>,
    pub(crate) warnings: Vec<Warning>,
    pub(crate) hidden: Vec<Hidden>,
    pub(crate) head: Vec<HeadRow>,
    pub(crate) row_numbers: Vec<usize>,
    /// The sorted numbers of the sheet's hidden rows, if it has `row_numbers`.
    pub(crate) hidden_row_numbers: Vec<usize>,
    pub(crate) broken_rows: BrokenRows,
    pub(crate) leftovers: Leftovers,
}

/// The index of each row that had the wrong number of cells, and its number in the file. They describe
/// the file and not the table, so they are neither stored nor compared.
#[derive(Debug, Clone, Default)]
pub(crate) struct BrokenRows(pub(crate) Vec<(usize, usize)>);

impl PartialEq for BrokenRows {
    fn eq(&self, _: &Self) -> bool {
        true
    }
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

/// Hidden content in a workbook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Hidden {
    /// A hidden sheet, by its name.
    Sheet(String),
    /// The number of hidden rows in this sheet.
    Rows(usize),
    /// The number of hidden columns in this sheet.
    Columns(usize),
    /// The number of comments in this sheet.
    Comments(usize),
}

impl Table {
    /// Returns the title above the table, or the name of its sheet.
    pub fn title(&self) -> Option<&str> {
        self.title.as_deref()
    }

    /// Returns which table of its file it is; see
    /// [`TableSchema::source`](crate::schema::TableSchema::source).
    pub fn source(&self) -> &str {
        &self.source
    }

    /// Returns the keys of the columns that together identify a row, if a schema names them.
    pub fn primary_key(&self) -> &[String] {
        &self.primary_key
    }

    /// Returns its columns, in the order of the file.
    pub fn columns(&self) -> &[Column] {
        &self.columns
    }

    /// Finds a column by its key, then by its name, and last by its key ignoring case and spacing.
    pub fn column(&self, name: &str) -> Option<&Column> {
        self.column_index(name).and_then(|index| self.columns.get(index))
    }

    pub(crate) fn column_index(&self, name: &str) -> Option<usize> {
        let by_key = self.columns.iter().position(|column| column.key == name);
        let by_name = || self.columns.iter().position(|column| column.name() == name);
        let by_folded_key = || {
            let folded_name = fold_name(name);
            self.columns.iter().position(|column| fold_name(&column.key) == folded_name)
        };
        by_key.or_else(by_name).or_else(by_folded_key)
    }

    /// Returns the number of rows, excluding the header.
    pub const fn rows(&self) -> usize {
        self.rows
    }

    /// Returns the values of a row, exactly as written.
    pub fn row(&self, row: usize) -> impl Iterator<Item = &str> {
        self.columns.iter().map(move |column| column.value(row))
    }

    /// Returns the notes on anomalies in the file, and on the text around the table.
    pub fn notes(&self) -> &[Sentence] {
        &self.notes
    }

    /// Returns the reasons to doubt the table. [`Table::notes`] has their messages too.
    pub fn warnings(&self) -> &[Warning] {
        &self.warnings
    }

    /// Returns the notes that are not warnings, such as footnotes and the source.
    pub fn remarks(&self) -> impl Iterator<Item = &Sentence> {
        self.notes
            .iter()
            .filter(|note| self.warnings.iter().all(|warning| warning.message != **note))
    }

    /// Replaces the warnings, for example with those that the publisher signed.
    pub fn set_warnings(&mut self, warnings: Vec<Warning>) {
        self.notes = self.remarks().cloned().collect();
        self.warnings.clear();
        for warning in warnings {
            self.warn(warning);
        }
    }

    /// Returns whether its schema was inferred, declared by the file or confirmed by the publisher.
    pub const fn status(&self) -> Status {
        self.status
    }

    /// Returns the first non-blank rows of its file or sheet, from which a header can be chosen.
    /// Empty for formats that name their columns.
    pub fn head(&self) -> &[HeadRow] {
        &self.head
    }

    /// Returns the number of each row as a spreadsheet shows it. Empty unless the table is a sheet
    /// or delimited text from [`read_cells`](crate::read_cells).
    pub fn row_numbers(&self) -> &[usize] {
        &self.row_numbers
    }

    /// Returns whether the sheet hides a row of a table from [`read_cells`](crate::read_cells).
    pub fn is_row_hidden(&self, row: usize) -> bool {
        let number = self.row_numbers.get(row);
        number.is_some_and(|number| self.hidden_row_numbers.binary_search(number).is_ok())
    }

    /// Returns whether it has all rows of its file, so that they can be counted.
    pub const fn is_whole(&self) -> bool {
        !self.is_cut
    }

    /// Returns the hidden content of the workbook.
    pub fn hidden(&self) -> &[Hidden] {
        &self.hidden
    }

    /// Names a table after the member of an archive that it was read from.
    pub(crate) fn within(mut self, member: &str) -> Self {
        self.leftovers.give_up();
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

    /// Adds a note, unless it is a duplicate or the limit is reached.
    pub(crate) fn note(&mut self, note: Sentence) {
        if self.notes.len() < NOTES_MAX && !self.notes.contains(&note) {
            self.notes.push(note);
        }
    }

    /// Adds a warning, unless it is a duplicate or the limit is reached.
    pub(crate) fn warn(&mut self, warning: Warning) {
        if self.warnings.len() < NOTES_MAX && !self.warnings.contains(&warning) {
            self.notes.push(warning.message.clone());
            self.warnings.push(warning);
        }
    }

    /// Returns a table without columns and rows.
    pub(crate) fn empty() -> Self {
        Self {
            title: None,
            source: String::new(),
            status: Status::Inferred,
            dialect: Dialect::default(),
            columns: Vec::new(),
            rows: 0,
            is_cut: false,
            primary_key: Vec::new(),
            chart: ChartChoice::Automatic,
            chart_title: None,
            notes: Vec::new(),
            warnings: Vec::new(),
            hidden: Vec::new(),
            hidden_row_numbers: Vec::new(),
            head: Vec::new(),
            row_numbers: Vec::new(),
            broken_rows: BrokenRows::default(),
            leftovers: Leftovers::default(),
        }
    }

    /// Makes a table of certain rows of a grid. The warnings about its columns are added by
    /// [`Table::warn_of_columns`], after any schema has been applied.
    pub(crate) fn new(grid: Grid, headings: Vec<Heading>, rows: &DataRows, marks: Marks) -> Self {
        let mut table = Self { rows: rows.len(), is_cut: grid.is_cut, ..Self::empty() };
        if grid.is_cut {
            table.warn(Warning::from_code(WarningCode::RowsLeftOut, rows_left_out_message()));
        }
        if grid.is_narrowed {
            let message = sentence!(
                "Filen har fler kolumner än de {COLUMNS_MAX} första, som visas.",
                "Only the first {COLUMNS_MAX} of the file's columns are shown."
            );
            table.warn(Warning::from_code(WarningCode::ColumnsLeftOut, message));
        }
        table.columns = typed_columns(grid, headings, rows, marks);
        let mut used_keys = BTreeSet::new();
        for (index, column) in table.columns.iter_mut().enumerate() {
            column.key = unique_key(&column.heading.name, index, &mut used_keys);
        }
        table
    }

    /// Makes a table of all rows of a grid, for a format that declares its columns.
    pub(crate) fn declared(grid: Grid, headings: Vec<Heading>) -> Self {
        let rows = DataRows::from(0..grid.rows);
        Self { status: Status::Declared, ..Self::new(grid, headings, &rows, Marks::Typed) }
    }
}

/// Builds the columns of a grid, and infers their types from the evidence of all of them.
fn typed_columns(grid: Grid, headings: Vec<Heading>, rows: &DataRows, marks: Marks) -> Vec<Column> {
    let count = grid.drafts.len().max(headings.len());
    let mut headings = headings.into_iter();
    let mut evidence = Evidence::default();
    let mut tallied = Vec::new();
    for mut draft in grid.into_drafts(count) {
        let heading = headings.next().unwrap_or_default();
        let has_empty_tail = draft.keep_rows(rows);
        let origin = Origin::new(marks, draft.has_numbers_as_text, heading.declared);
        let column = Column::unsorted(heading, draft.values, draft.codes, has_empty_tail);
        let tally = column.tally_for_inference();
        evidence.add(&tally, &column.heading, origin);
        tallied.push((column, tally, origin));
    }
    let columns = tallied.into_iter().map(|(mut column, tally, origin)| {
        column.clues = evidence.clues(origin);
        column.set_type_lazily(tally.infer(&column.heading, column.clues, Stated::default()));
        column
    });
    columns.filter(|column| !is_blank(column.name()) || !column.is_empty()).collect()
}

/// Returns a name on one line, with single spaces.
pub(crate) fn one_line(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ")
}

/// Returns the form in which names are compared when no name is exactly equal.
pub(crate) fn fold_name(name: &str) -> String {
    let name = one_line(name).to_lowercase();
    if name.is_ascii() { name } else { name.nfc().collect() }
}

/// Makes a key for the column at `index` that is not yet taken, and takes it.
pub(crate) fn unique_key(name: &str, index: usize, used_keys: &mut BTreeSet<String>) -> String {
    let mut key = one_line(name);
    if key.is_empty() {
        key = format!("column_{}", index + 1);
    }
    while used_keys.contains(&key) {
        key = format!("{key}_{}", index + 1);
    }
    used_keys.insert(key.clone());
    key
}

/// Returns the message for a table whose last rows were left out.
fn rows_left_out_message() -> Sentence {
    say(
        "Filen är för stor eller för ojämn för att visas i sin helhet: den har över 268 miljoner \
         celler, eller långt fler celler än byte. De första raderna visas, och hela filen kan \
         hämtas.",
        "The file is too large or too irregular to show in full: it has over 268 million cells, or \
         far more cells than bytes. Its first rows are shown, and the whole file can be downloaded.",
    )
}
