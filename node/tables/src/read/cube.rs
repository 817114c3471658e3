//! Builds a table from a statistical cube, as PC-Axis and JSON-stat describe it.
//!
//! Invariants: the table has a row for each number and a column for each variable, regardless of
//! the file's layout. Each label is stored once, however many rows use it.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::column::Heading;
use crate::model::grid::{Grid, GridBudget};
use crate::model::table::Table;
use crate::schema::ColumnRole;
use crate::text::date;
use crate::text::kind::Kind;
use crate::text::sentence::{is_blank, is_listed};

/// The number of variables in the widest tables of official statistics.
const VARIABLES_USUAL: usize = 20;

/// A variable, which JSON-stat calls a dimension.
pub(super) struct Variable {
    pub(super) heading: Heading,
    pub(super) labels: Vec<String>,
}

impl Variable {
    /// Returns whether the variable is clearly time. Years alone are not enough: they may be years
    /// of birth.
    fn looks_like_time(&self) -> bool {
        const NAMES: &str = "tid år månad kvartal vecka period läsår time year month quarter week \
                             måned uke vuosi aar";
        let name = self.heading.name.trim().to_lowercase();

        self.labels.iter().all(|label| date::begins_with_year(label))
            && (is_listed(&name, NAMES)
                || self.labels.iter().all(|label| date::value(label, false).is_some()))
    }

    /// Returns whether its labels are words, or a mixture such as `99` and `100+`.
    fn is_text(&self) -> bool {
        let is_digits = |label: &String| label.trim().bytes().all(|byte| byte.is_ascii_digit());
        !self.labels.iter().all(is_digits)
            && !self.labels.iter().all(|label| date::value(label, false).is_some())
    }

    /// Returns the unit that all its values have, if they have the same.
    pub(super) fn common_unit(&self) -> Option<String> {
        let mut units = self.labels.iter().map(|label| self.heading.meaning.units.get(label));
        let first = units.next()??;
        units.all(|unit| unit == Some(first)).then(|| first.clone())
    }
}

/// Adds its code to each label that several values share, so that their rows stay apart.
pub(super) fn distinguish(labels: &mut [String], codes: &[impl AsRef<str>]) {
    let mut counts: BTreeMap<&str, usize> = BTreeMap::new();
    for label in &*labels {
        *counts.entry(label).or_default() += 1;
    }
    let shared: Vec<bool> = labels.iter().map(|label| counts.get(&**label) > Some(&1)).collect();
    for ((label, code), _) in labels.iter_mut().zip(codes).zip(shared).filter(|(_, is)| *is) {
        *label = format!("{label} ({})", code.as_ref());
    }
}

/// Returns the memory budget for the tables of a file. Each number in the file also takes a label
/// cell for every variable.
pub(super) fn allowance(file_bytes: usize, variables: usize) -> GridBudget {
    GridBudget::of(file_bytes.saturating_mul(1 + variables.min(VARIABLES_USUAL) / 4))
}

/// A table under construction.
pub(super) struct Cube {
    pub(super) grid: Grid,
    headings: Vec<Heading>,
    /// For each variable, the number of each label in its column.
    numbers: Vec<Vec<u32>>,
    has_key: bool,
}

impl Cube {
    /// Begins a table with the variables and then the other columns. A variable without a role
    /// becomes a category, or time if no other is.
    pub(super) fn new(variables: &[Variable], others: Vec<Heading>, budget: GridBudget) -> Self {
        let is_time = |variable: &Variable| variable.heading.meaning.role == Some(ColumnRole::Time);
        let has_time = variables.iter().any(is_time);
        let guessed_time =
            if has_time { None } else { variables.iter().rposition(Variable::looks_like_time) };

        let mut grid = Grid::new(budget).with_columns(variables.len() + others.len());
        let mut headings = Vec::new();
        let mut label_codes = Vec::new();
        let mut has_key = true;
        for (index, (variable, draft)) in variables.iter().zip(&mut grid.drafts).enumerate() {
            let mut heading = variable.heading.clone();
            let role =
                if guessed_time == Some(index) { ColumnRole::Time } else { ColumnRole::Category };
            heading.meaning.role.get_or_insert(role);
            heading.declared = variable.is_text().then_some(Kind::Text);
            headings.push(heading);
            label_codes.push(variable.labels.iter().map(|label| draft.number(label)).collect());
            let mut seen = BTreeSet::new();
            has_key &= variable.labels.iter().all(|label| !is_blank(label) && seen.insert(label));
        }

        headings.extend(others);
        Self { grid, headings, numbers: label_codes, has_key }
    }

    /// Adds a row, given the position of each variable's value and the other cells. Returns
    /// whether there was room.
    pub(super) fn add(&mut self, positions: &[usize], cells: &[&str]) -> bool {
        let labels = self.numbers.iter().zip(positions);
        let labels = labels.map(|(numbers, at)| numbers.get(*at).copied().unwrap_or_default());
        let drafts = self.grid.drafts.iter_mut().skip(self.numbers.len());
        let cells = drafts.zip(cells).map(|(draft, cell)| draft.number(cell));
        let codes: Vec<u32> = labels.chain(cells).collect();
        self.grid.add_codes(codes.into_iter())
    }

    pub(super) fn into_table(self) -> Table {
        let count = self.headings.len();
        let mut table = Table::declared(self.grid, self.headings);
        if self.has_key && table.columns.len() == count {
            let variables = table.columns.iter().take(self.numbers.len());
            table.primary_key = variables.map(|column| column.key.clone()).collect();
        }
        table
    }
}

/// Finds the position of each variable's value in the cell with this index. The last variable
/// changes fastest. Returns whether the cube has such a cell.
pub(super) fn locate(mut index: usize, variables: &[Variable], positions: &mut [usize]) -> bool {
    for (variable, position) in variables.iter().zip(positions).rev() {
        let length = variable.labels.len().max(1);
        (index, *position) = (index / length, index % length);
    }
    index == 0
}

/// Returns the number of cells in a cube, or `usize::MAX` if there are more.
pub(super) fn size(variables: &[Variable]) -> usize {
    variables.iter().map(|variable| variable.labels.len()).fold(1, usize::saturating_mul)
}
