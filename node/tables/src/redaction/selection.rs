//! Works out which tables, columns, rows and cells the rules remove.

use std::collections::{BTreeMap, BTreeSet};

use super::evidence::{Effect, Observation, categories};
use super::rule::is_named;
use super::{Action, MASK, Rule, Task, identities};
use crate::model::column::Column;
use crate::model::table::{Table, fold_name};
use crate::query::{BETWEEN, Comparison, Filter, Query};
use crate::store::bits::Bits;
use crate::store::scan::Scan;
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, say, sentence};

/// The remaining parts of a file.
pub(super) struct Selection<'t> {
    pub(super) tables: Vec<RedactedTable<'t>>,
    /// One for each rule.
    pub(super) effects: Vec<Observation>,
    /// Whether the file already has the masks, and lacks the columns, that the rules would give it.
    pub(super) is_redacted_copy: bool,
}

/// A table of the original, with marks on the parts that are removed.
pub(super) struct RedactedTable<'t> {
    pub(super) original: &'t Table,
    dropped_columns: BTreeSet<usize>,
    dropped_rows: Bits,
    /// The masked rows of each column that a rule masks.
    masks: BTreeMap<usize, Bits>,
    /// Whether a rule leaves out rows of it, even if this edition has none.
    pub(super) drops_rows: bool,
    /// Whether the lines above it are left out.
    pub(super) drops_outside: bool,
}

/// A remaining column.
#[derive(Clone, Copy)]
pub(super) struct RedactedColumn<'t> {
    pub(super) original: &'t Column,
    pub(super) mask: Option<&'t Bits>,
}

impl<'t> RedactedColumn<'t> {
    #[inline]
    pub(super) fn cell(&self, row: u32) -> &'t str {
        if self.mask.is_some_and(|rows| rows.contains(row)) {
            MASK
        } else {
            self.original.value(row as usize)
        }
    }
}

impl<'t> Selection<'t> {
    /// Applies the rules, or returns the reason that one does not fit.
    pub(super) fn new(tables: &'t [Table], task: &Task) -> Result<Self, Sentence> {
        let rules = &task.redaction.rules;
        let is_dropped = |table: &Table| {
            rules.iter().any(|rule| rule.action == Action::DropSheet && is_in_scope(rule, table))
        };
        let mut kept: Vec<_> =
            tables.iter().filter(|table| !is_dropped(table)).map(RedactedTable::new).collect();

        let evidence = &task.redaction.evidence;
        let mut effects = Vec::new();
        for rule in rules {
            let drops_outside = rule.action == Action::DropOutside;
            for table in &mut kept {
                table.drops_outside |= drops_outside;
            }
            if drops_outside || task.applied.iter().any(|applied| applied.covers(rule)) {
                effects.push(Observation::default());
                continue;
            }

            let (mut observation, applies_to_some_table) = apply_to_tables(rule, &mut kept, task)?;
            let drops_some_sheet = rule.action == Action::DropSheet
                && tables.iter().any(|table| is_in_scope(rule, table));
            if !applies_to_some_table && !drops_some_sheet {
                // A rule may lack a target only if the publisher has removed that from the
                // original.
                if !evidence.shows_removal(rule, &kept) {
                    return Err(describe_unused_rule(rule, tables));
                }
                observation.effect = Effect::default();
            }
            effects.push(observation);
        }

        kept.retain(|table| !table.columns().is_empty());
        if kept.is_empty() {
            return Err(say(
                "Reglerna utelämnar hela filen.",
                "The rules leave out the whole file.",
            ));
        }

        kept.iter_mut().for_each(RedactedTable::mask_repeated_names);
        let changes_columns = rules.iter().any(|rule| !rule.columns.is_empty());
        let is_redacted_copy = changes_columns && kept.iter().all(RedactedTable::keeps_its_columns);
        Ok(Self { tables: kept, effects, is_redacted_copy })
    }
}

/// Applies a rule to each table that has one of its columns. Also returns whether any has.
fn apply_to_tables(
    rule: &Rule,
    tables: &mut [RedactedTable<'_>],
    task: &Task,
) -> Result<(Observation, bool), Sentence> {
    let names = rule.named_columns();
    let has_named_column =
        |table: &Table| names.iter().any(|name| find(table, name).next().is_some());

    let mut observation = Observation::default();
    let mut is_applied = false;
    for table in tables {
        if is_in_scope(rule, table.original) && has_named_column(table.original) {
            table.apply(rule, task, &mut observation)?;
            is_applied = true;
        } else if rule.action != Action::DropSheet {
            observation.effect.other_tables += 1;
        }
    }
    Ok((observation, is_applied))
}

/// Returns the rows that a rule selects in a table, and records how many of them it changes.
/// `columns` are those that it masks.
fn select_rows(
    table: &Table,
    rule: &Rule,
    columns: &[&Column],
    applied: &[Rule],
    observation: &mut Observation,
) -> Result<Bits, Sentence> {
    let old_masks: Vec<Bits> = columns.iter().map(|column| masked_rows(table, column)).collect();
    let is_changed =
        |row: &u32| old_masks.is_empty() || old_masks.iter().any(|mask| !mask.contains(*row));
    let mut rows = if rule.filter.is_empty() {
        observation.has_organisations |= identities::has_organisation_numbers(table);
        identities::rows(table, columns)
    } else {
        matching_rows(table, rule)?
    };

    // In a file that was redacted before, the masks are the only trace of the rows that this
    // rule's selection has met. A new filter has not met any.
    let is_original = applied.is_empty();
    let is_new_filter = !is_original
        && !rule.filter.is_empty()
        && !applied.iter().any(|other| other.selects_like(rule));
    if is_new_filter {
        let untested = untestable_rows(table, rule);
        let exposed = untested.iter_from(0).filter(|row| !rows.contains(*row));
        observation.untested_rows += exposed.filter(is_changed).count();
    } else if !is_original {
        observation.shares_masks |= applied.iter().any(|other| masks_same_column(rule, other));
        for mask in &old_masks {
            rows.union(mask);
        }
    }
    observation.changed_rows += rows.iter_from(0).filter(is_changed).count();

    // Masks that an original has are selected too, but do not count as changes.
    if is_original {
        for mask in &old_masks {
            rows.union(mask);
        }
    }
    Ok(rows)
}

/// Returns whether another rule masks one of a rule's columns in other rows.
fn masks_same_column(rule: &Rule, other: &Rule) -> bool {
    other.action == Action::Mask
        && !other.selects_like(rule)
        && rule.columns.iter().any(|name| other.names_column(name))
}

impl<'t> RedactedTable<'t> {
    fn new(original: &'t Table) -> Self {
        Self {
            original,
            dropped_columns: BTreeSet::new(),
            dropped_rows: Bits::none(original.rows),
            masks: BTreeMap::new(),
            drops_rows: false,
            drops_outside: false,
        }
    }

    pub(super) fn columns(&self) -> Vec<RedactedColumn<'_>> {
        let all = self.original.columns.iter().enumerate();
        all.filter(|(index, _)| !self.dropped_columns.contains(index))
            .map(|(index, original)| RedactedColumn { original, mask: self.masks.get(&index) })
            .collect()
    }

    pub(super) fn dropped_columns(&self) -> impl Iterator<Item = &Column> {
        self.dropped_columns.iter().filter_map(|index| self.original.columns.get(*index))
    }

    pub(super) fn rows(&self) -> impl Iterator<Item = u32> {
        (0..).take(self.original.rows).filter(|row| !self.dropped_rows.contains(*row))
    }

    fn keeps_its_columns(&self) -> bool {
        let is_masked_already = |column: &RedactedColumn<'_>| {
            column.mask.is_none_or(|rows| {
                !rows.is_empty()
                    && rows.iter_from(0).all(|row| column.original.value(row as usize) == MASK)
            })
        };
        self.dropped_columns.is_empty() && self.columns().iter().all(is_masked_already)
    }

    fn apply(
        &mut self,
        rule: &Rule,
        task: &Task,
        observation: &mut Observation,
    ) -> Result<(), Sentence> {
        let table = self.original;
        let mut targets = Vec::new();
        for name in &rule.columns {
            targets.extend(require_columns(table, name)?);
        }
        if rule.action == Action::DropColumns {
            self.dropped_columns.extend(targets.iter().map(|(index, _)| index));
            return Ok(());
        }

        let columns: Vec<&Column> = targets.iter().map(|(_, column)| *column).collect();
        let rows = select_rows(table, rule, &columns, &task.applied, observation)?;
        *observation.effect.rows.get_or_insert(0) += rows.count();
        observation.effect.searched_rows += table.rows;
        observation.selects_by_name |= selects_by_name(table, rule, &task.redaction.rules);
        if !observation.selects_by_name {
            observation.add_categories(categories(table, rule, &rows));
        }

        if rule.action == Action::DropRows {
            self.dropped_rows.union(&rows);
            self.drops_rows = true;
        }
        for (index, _) in targets {
            self.masks.entry(index).or_insert_with(|| Bits::none(table.rows)).union(&rows);
        }
        Ok(())
    }

    /// Masks the cells that repeat a masked name in its own row, as `Arvode Anna Ek` does.
    fn mask_repeated_names(&mut self) {
        let table = self.original;
        let text_columns =
            || table.columns.iter().enumerate().filter(|(_, column)| column.kind == Kind::Text);

        let mut repeats = Vec::new();
        for (masked_index, masked) in text_columns() {
            let Some(rows) = self.masks.get(&masked_index) else { continue };
            for row in rows.iter_from(0) {
                let name = masked.value(row as usize);
                if !identities::may_be_name(name) {
                    continue;
                }
                let folded_name = fold_name(name);
                for (index, other) in text_columns() {
                    let is_removed = self.dropped_columns.contains(&index)
                        || self.masks.get(&index).is_some_and(|rows| rows.contains(row));
                    let text = other.value(row as usize);
                    if !is_removed
                        && text.len() >= folded_name.len()
                        && fold_name(text).contains(&folded_name)
                    {
                        repeats.push((index, row));
                    }
                }
            }
        }

        for (index, row) in repeats {
            self.masks.entry(index).or_insert_with(|| Bits::none(table.rows)).insert(row);
        }
    }
}

/// Returns the name that a column has in its file.
pub(super) fn header(column: &Column) -> &str {
    column.header.as_deref().unwrap_or(&column.key)
}

fn is_in_scope(rule: &Rule, table: &Table) -> bool {
    rule.sheet.as_ref().is_none_or(|sheet| fold_name(sheet) == fold_name(&table.source))
}

/// Finds every column that has a name, in the file or in its schema.
pub(super) fn find<'t>(
    table: &'t Table,
    name: &str,
) -> impl Iterator<Item = (usize, &'t Column)> + use<'t> {
    let name = name.to_owned();
    table.columns.iter().enumerate().filter(move |(_, column)| is_named(column, &name))
}

fn require_columns<'t>(table: &'t Table, name: &str) -> Result<Vec<(usize, &'t Column)>, Sentence> {
    let found: Vec<_> = find(table, name).collect();
    if found.is_empty() { Err(missing_column(name, &table.source)) } else { Ok(found) }
}

/// Returns the rows whose cell meets a condition, which is tested once for each distinct value.
pub(super) fn rows_where(table: &Table, column: &Column, holds: impl FnMut(&str) -> bool) -> Bits {
    rows_flagged(table, column, &column.different().map(holds).collect::<Vec<_>>())
}

/// Returns the codes that a column has in some rows.
pub(super) fn codes_in(column: &Column, rows: impl Iterator<Item = u32>) -> Bits {
    let mut codes = Bits::none(column.values.len() as usize);
    rows.for_each(|row| codes.insert(column.code(row as usize)));
    codes
}

/// Returns the rows whose code is flagged.
pub(super) fn rows_flagged(table: &Table, column: &Column, flags: &[bool]) -> Bits {
    let mut rows = Bits::none(table.rows);
    if flags.contains(&true) {
        for row in (0..).take(table.rows) {
            if flags.get(column.code(row as usize) as usize) == Some(&true) {
                rows.insert(row);
            }
        }
    }
    rows
}

fn masked_rows(table: &Table, column: &Column) -> Bits {
    rows_where(table, column, |text| text == MASK)
}

/// Returns the rows in which an earlier redaction has masked a cell that a rule filters on.
fn untestable_rows(table: &Table, rule: &Rule) -> Bits {
    let mut rows = Bits::none(table.rows);
    for (_, column) in rule.conditions().flat_map(|filter| find(table, &filter.column)) {
        rows.union(&masked_rows(table, column));
    }
    rows
}

/// Returns whether a rule filters on a column that is masked, as a rule for one supplier does.
fn selects_by_name(table: &Table, rule: &Rule, all: &[Rule]) -> bool {
    let masks = all.iter().filter(|rule| rule.action == Action::Mask);
    let mut filtered = rule.conditions().flat_map(|filter| find(table, &filter.column));
    filtered.any(|(_, column)| {
        masks.clone().flat_map(|mask| &mask.columns).any(|name| is_named(column, name))
    })
}

fn matching_rows(table: &Table, rule: &Rule) -> Result<Bits, Sentence> {
    let mut rows = Bits::all(table.rows);
    for filter in rule.conditions() {
        let mut in_any_namesake = Bits::none(table.rows);
        for (_, column) in require_columns(table, &filter.column)? {
            let name = excerpt(&filter.column);
            let meeting = rows_meeting(table, column, &filter).ok_or_else(|| {
                sentence!(
                    "Villkoret för ”{name}” går inte att pröva på alla rader. Kontrollera dess värde och \
                     kolumnens celler.",
                    "The condition on “{name}” cannot be tested on every row. Check its value and the \
                     column's cells."
                )
            })?;
            in_any_namesake.union(&meeting);
        }
        rows.intersect(&in_any_namesake);
    }
    Ok(rows)
}

/// Returns the rows that meet one condition, or `None` if that is unknown for some row. Unlike in a
/// query, texts are equal whatever their case and spacing.
fn rows_meeting(table: &Table, column: &Column, filter: &Filter) -> Option<Bits> {
    use Comparison::{Differs, Exact, In, NotIn};
    if !column.kind.has_ranks() && matches!(filter.comparison, Exact | Differs | In | NotIn) {
        let values = folded_operands(table, column, filter);
        let is_wanted = matches!(filter.comparison, Exact | In);
        return Some(rows_where(table, column, |text| {
            values.contains(&fold_name(text)) == is_wanted
        }));
    }
    let filter = Filter { column: column.key.clone(), ..filter.clone() };
    let query = Query { filters: vec![filter], ..Query::default() };
    let scan = Scan::in_memory(table);
    let matching = scan.matching(&query).ok()?;
    let judges_all_rows = scan.count_left_out(&query).is_ok_and(|rows| rows == 0);
    judges_all_rows.then_some(matching)
}

/// Returns the values of a condition on text. The cells of an edition may add values to those that a
/// rule hides, but never to those that it spares.
fn folded_operands(table: &Table, column: &Column, filter: &Filter) -> BTreeSet<String> {
    if !filter.is_list() {
        return filter.value.split(BETWEEN).map(fold_name).collect();
    }
    let mut values = filter.operands(None);
    if filter.comparison == Comparison::In {
        values.extend(filter.operands(Scan::in_memory(table).named(column.key()).ok()));
    }
    values.iter().map(|value| fold_name(value)).collect()
}

/// Describes a rule that applies to no table.
fn describe_unused_rule(rule: &Rule, tables: &[Table]) -> Sentence {
    let sheet = excerpt(rule.sheet.as_deref().unwrap_or_default());
    match rule.named_columns().first() {
        Some(name) if tables.iter().any(|table| is_in_scope(rule, table)) => {
            missing_column(name, &sheet)
        }
        _ => sentence!(
            "En regel för maskering gäller bladet ”{sheet}”, som saknas i filen.",
            "A redaction rule names the sheet “{sheet}”, which the file lacks."
        ),
    }
}

fn missing_column(name: &str, sheet: &str) -> Sentence {
    let name = excerpt(name);
    if sheet.is_empty() {
        return sentence!(
            "En regel för maskering gäller kolumnen ”{name}”, som saknas i filen.",
            "A redaction rule names the column “{name}”, which the file lacks."
        );
    }
    let sheet = excerpt(&crate::privacy::mask_identity_numbers(sheet));
    sentence!(
        "En regel för maskering gäller kolumnen ”{name}”, som saknas i ”{sheet}”.",
        "A redaction rule names the column “{name}”, which “{sheet}” lacks."
    )
}
