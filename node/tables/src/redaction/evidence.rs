//! Notices when a rule still fits a file, but no longer finds the rows that it is meant for.
//!
//! The file's contract sees only the redacted file, so the facts about the original are kept here.
//!
//! Invariant: names, categories and lines are kept only as hashes, and other cells not at all.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::original::Original;
use super::selection::{RedactedTable, Selection, codes_in, find, header};
use super::{Action, IdleRule, Report, Rule, SourceTable, Task};
use crate::contract::sketch::hash;
use crate::model::table::{Table, fold_name};
use crate::privacy::mask_identity_numbers;
use crate::store::bits::Bits;
use crate::text::kind::Kind;
use crate::text::sentence::{Sentence, excerpt, is_blank, say, sentence};

/// A column with more values than this is not a list of categories, such as departments.
const CATEGORIES_MAX: usize = 30;

/// Nor is one whose values have fewer rows than this on average.
const ROWS_PER_CATEGORY_MIN: usize = 5;

/// Takes the place of the values in such a column.
const TOO_MANY: &str = "…";

/// With fewer expected matches, an edition can lack them by chance.
const EXPECTED_ROWS_MIN: usize = 6;

/// A rule is in doubt if it finds this many times fewer rows than expected.
const FALL_FACTOR: usize = 5;

/// The facts about the originals of published editions.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Evidence {
    /// The hashes of the names of sheets and columns.
    sheets: BTreeSet<u64>,
    columns: BTreeSet<u64>,
    original: Original,
    /// By the hash of the rule.
    effects: BTreeMap<u64, Effect>,
}

/// The effect of one rule on one original.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct Effect {
    /// The number of selected rows, if the rule selects any.
    pub(super) rows: Option<usize>,
    pub(super) searched_rows: usize,
    /// The number of published tables that the rule does not apply to.
    pub(super) other_tables: usize,
    /// The hashes of the texts that the filter's columns have in the other rows, up to one too many.
    pub(super) categories: BTreeSet<u64>,
}

/// The effect of one rule on the file that is being redacted, with the facts that are not kept.
#[derive(Debug, Default)]
pub(super) struct Observation {
    pub(super) effect: Effect,
    /// The selected rows that were not already masked.
    pub(super) changed_rows: usize,
    /// The rows that it would change if they matched, but whose filtered cell is already masked.
    pub(super) untested_rows: usize,
    /// Whether its rows cannot be told from those that another rule has masked.
    pub(super) shares_masks: bool,
    /// Whether it looks for persons in a table that has the numbers of organisations.
    pub(super) has_organisations: bool,
    /// Whether it selects named parties. Those come and go, so their rows have no usual share.
    pub(super) selects_by_name: bool,
    /// An example of each of the effect's categories.
    examples: BTreeMap<u64, String>,
}

impl Observation {
    pub(super) fn add_categories(&mut self, categories: BTreeMap<u64, String>) {
        self.effect.categories.extend(categories.keys());
        self.examples.extend(categories);
    }

    fn as_idle_rule(&self, rule: &Rule) -> Option<IdleRule> {
        if self.effect.rows.is_none() || self.changed_rows > 0 {
            return None;
        }

        let finding = if self.untested_rows > 0 {
            say(
                "träffar ingen rad. Kontrollera stavningen. Om den gäller rader som redan är maskerade, \
                 lägg till den ändå och ladda upp originalen igen.",
                "matches no row. Check its spelling. If it is meant for rows that are already masked, \
                 add it anyway and submit the originals again.",
            )
        } else if !rule.filter.is_empty() {
            say("träffar ingen rad. Kontrollera stavningen.", "matches no row. Check its spelling.")
        } else if self.has_organisations {
            say(
                "träffar ingen rad, eftersom filen inte har några personnummer.",
                "matches no row, because the file has no identity numbers.",
            )
        } else {
            say(
                "träffar ingen rad. Utan person- eller organisationsnummer går personer inte att skilja \
                 från företag, så alla namn syns.",
                "matches no row. Without identity or organisation numbers, persons cannot be told from \
                 companies, so all names are shown.",
            )
        };

        let message = sentence_about(rule, finding);
        Some(IdleRule { rule: rule.clone(), message, has_nothing_to_hide: self.has_organisations })
    }

    /// Names the values that a filter's columns have not had before.
    fn new_values_note(&self, rule: &Rule, known: &Effect) -> Option<Sentence> {
        let unknown = self.examples.iter().filter(|(hash, _)| !known.categories.contains(hash));
        let values: BTreeSet<_> = unknown.map(|(_, text)| text.as_str()).collect();
        if values.is_empty() || !known.has_categories() {
            return None;
        }
        if values.contains(TOO_MANY) {
            let finding = sentence!(
                "släpper igenom fler än {CATEGORIES_MAX} olika värden, mot ett fåtal förut.",
                "lets through more than {CATEGORIES_MAX} different values, where it had only a few."
            );
            return Some(sentence_about(rule, finding));
        }

        let values = Vec::from_iter(values).join(", ");
        let finding = sentence!(
            "släpper igenom de här nya värdena: {values}.",
            "lets through these new values: {values}."
        );
        Some(sentence_about(rule, finding))
    }

    fn overreach_note(&self, rule: &Rule) -> Option<Sentence> {
        let end = say(
            "maskerar också rader som andra regler har maskerat, eftersom de inte går att skilja åt. \
             Det rättas när originalen laddas upp igen.",
            "also masks rows that other rules have masked, because they cannot be told apart. \
             Submit the originals again to correct that.",
        );
        (self.shares_masks && self.changed_rows > 0).then(|| sentence_about(rule, end))
    }

    fn untested_rows_note(&self, rule: &Rule) -> Option<Sentence> {
        let rows = self.untested_rows;
        let end = sentence!(
            "gick inte att pröva på {rows} av raderna, där den kolumnen redan är maskerad.",
            "could not be tested on {rows} of the rows, in which that column is already masked."
        );
        (rows > 0).then(|| sentence_about(rule, end))
    }
}

impl Evidence {
    /// Records an original. Returns a report with the rules' effects and the doubts about them.
    pub(super) fn update(&mut self, selection: &Selection<'_>, task: &Task) -> Report {
        let mut report = Report::default();
        if task.applied.is_empty() {
            let originals = || selection.tables.iter().map(|table| table.original);
            self.sheets = originals().map(|table| name_hash(&table.source)).collect();
            self.columns = originals().flat_map(column_hashes).collect();
            report.doubts = self.original.update(&selection.tables);
        }

        let mut effects = BTreeMap::new();
        for (rule, observation) in task.redaction.rules.iter().zip(&selection.effects) {
            let mut effect = observation.effect.clone();
            // A corrected copy of the redacted file says nothing about the number of left-out rows.
            let is_copy = selection.is_redacted_copy
                && rule.action == Action::DropRows
                && effect.rows == Some(0);
            if is_copy {
                effect.searched_rows = 0;
            }

            let earlier_effect = self.effects.get(&rule_hash(rule));
            if let Some(earlier_effect) = earlier_effect {
                let doubt = effect.doubt(earlier_effect, observation.selects_by_name);
                report.doubts.extend(doubt.map(|finding| sentence_about(rule, finding)));
                report.details.extend(observation.new_values_note(rule, earlier_effect));
                report.rows.push(effect.rows);
            } else {
                report.idle.extend(observation.as_idle_rule(rule));
                // A new rule counts only the rows that it changes.
                report.rows.push(effect.rows.map(|_| observation.changed_rows));
            }
            report.details.extend(observation.untested_rows_note(rule));
            report.details.extend(observation.overreach_note(rule));
            effects.insert(rule_hash(rule), effect.merged(earlier_effect));
        }
        self.effects = effects;
        report
    }

    pub(super) fn has_tried(&self, rule: &Rule) -> bool {
        self.effects.contains_key(&rule_hash(rule))
    }

    pub(super) fn is_idle(&self, rule: &Rule) -> bool {
        self.effects.get(&rule_hash(rule)).is_some_and(|effect| effect.rows == Some(0))
    }

    pub(super) fn had_column(&self, name: &str) -> bool {
        self.columns.contains(&name_hash(name))
    }

    /// Takes over the facts about another file's rules, so that they do not count as new.
    pub(super) fn merge(&mut self, other: &Self) {
        if self.columns.is_empty() {
            self.clone_from(other);
        }
        for (key, effect) in &other.effects {
            self.effects.entry(*key).or_insert_with(|| effect.clone());
        }
    }

    /// Adds the values that the rules have let through in another file.
    pub(super) fn add_categories(&mut self, other: &Self) {
        for (key, effect) in &mut self.effects {
            let Some(known) = other.effects.get(key) else { continue };
            let all = effect.categories.union(&known.categories);
            effect.categories = all.take(CATEGORIES_MAX + 1).copied().collect();
        }
    }

    pub(super) const fn expect_total(&mut self) {
        self.original.expects_total = true;
    }

    /// Keeps the facts about a rule that is written in another way.
    pub(super) fn rewrite(&mut self, old: &Rule, new: &Rule) {
        if let Some(effect) = self.effects.remove(&rule_hash(old)) {
            self.effects.insert(rule_hash(new), effect);
        }
    }

    /// Returns whether the column or sheet that a rule used to leave out is gone, and not renamed.
    pub(super) fn shows_removal(&self, rule: &Rule, tables: &[RedactedTable<'_>]) -> bool {
        let is_known = |table: &Table| match rule.action {
            Action::DropColumns => {
                rule.sheet.is_none()
                    && column_hashes(table).all(|name| self.columns.contains(&name))
            }
            Action::DropSheet => self.sheets.contains(&name_hash(&table.source)),
            Action::DropRows | Action::Mask | Action::DropOutside => false,
        };
        self.has_tried(rule) && tables.iter().all(|table| is_known(table.original))
    }

    /// Returns whether a file has at least two thirds of the known columns.
    pub(super) fn resembles(&self, tables: &[SourceTable]) -> bool {
        let names = tables.iter().flat_map(|table| &table.columns).map(|name| name_hash(name));
        let shared = self.columns.intersection(&names.collect()).count();
        shared > 0 && shared * 3 >= self.columns.len() * 2
    }
}

impl Effect {
    /// Returns how many rows the rule would select at the rate of an earlier edition.
    fn expected_rows(&self, known: &Self) -> usize {
        known.rows.unwrap_or(0).saturating_mul(self.searched_rows) / known.searched_rows.max(1)
    }

    fn has_categories(&self) -> bool {
        (1..=CATEGORIES_MAX).contains(&self.categories.len())
            && self.searched_rows >= ROWS_PER_CATEGORY_MIN * self.categories.len()
    }

    /// Returns the end of a sentence about the rule.
    fn doubt(&self, known: &Self, selects_by_name: bool) -> Option<Sentence> {
        if self.other_tables > known.other_tables {
            return Some(say(
                "gäller inte i ett blad som är nytt eller har andra kolumner än förut.",
                "does not apply to a sheet that is new, or has other columns than before.",
            ));
        }
        if selects_by_name {
            return None;
        }

        let rows = self.rows?;
        let expected = self.expected_rows(known);
        if expected >= EXPECTED_ROWS_MIN && rows * FALL_FACTOR < expected {
            return Some(sentence!(
                "träffar {rows} rader, mot väntade {expected}. Kontrollera om de skrivs på ett nytt sätt.",
                "matches {rows} rows, where {expected} were expected. Check whether they are written in \
                 a new way."
            ));
        }
        (known.has_categories() && !self.categories.is_subset(&known.categories)).then(|| {
            say(
                "släpper igenom ett värde eller format som kolumnen inte har haft förut. Kontrollera om det ska döljas.",
                "lets through a value or a format that the column has not had before. Check whether it must be hidden.",
            )
        })
    }

    /// Returns the effect to compare the next edition with. A small edition does not change the rate.
    fn merged(&self, known: Option<&Self>) -> Self {
        let Some(known) = known else { return self.clone() };
        let is_small = self.searched_rows < known.searched_rows
            && self.expected_rows(known) < EXPECTED_ROWS_MIN;
        let basis_of_rate = if is_small { known } else { self };
        let categories = self.categories.union(&known.categories).take(CATEGORIES_MAX + 1);
        Self {
            rows: basis_of_rate.rows,
            searched_rows: basis_of_rate.searched_rows,
            other_tables: self.other_tables.max(known.other_tables),
            categories: categories.copied().collect(),
        }
    }
}

/// Returns the hashes of the texts that a filter's columns have outside the `selected` rows, each with
/// an example.
pub(super) fn categories(table: &Table, rule: &Rule, selected: &Bits) -> BTreeMap<u64, String> {
    let example = |text: &str| excerpt(&mask_identity_numbers(text));
    let mut example_by_hash = BTreeMap::new();
    for filter in rule.conditions() {
        for (_, column) in find(table, &filter.column) {
            let other_rows = (0..).take(table.rows).filter(|row| !selected.contains(*row));
            let codes = codes_in(column, other_rows);
            let texts = codes.iter_from(0).map(|code| column.values.text(code));
            match column.kind {
                // These may be names, so only their number is recorded.
                Kind::Text if codes.count() > CATEGORIES_MAX => {
                    example_by_hash.extend(
                        (0..).take(CATEGORIES_MAX + 1).map(|hash| (hash, TOO_MANY.to_owned())),
                    );
                }
                Kind::Text => {
                    example_by_hash.extend(texts.map(|text| (name_hash(text), example(text))));
                }
                Kind::Code | Kind::Number if !filter.comparison.is_order() => {
                    for code in texts.filter(|text| !is_blank(text)) {
                        example_by_hash.entry(format_hash(code)).or_insert_with(|| example(code));
                    }
                }
                _ => {}
            }
        }
    }
    example_by_hash.into_iter().take(CATEGORIES_MAX + 1).collect()
}

/// Returns a hash that all codes of one format share. New accounts are ordinary, but new formats are not.
fn format_hash(code: &str) -> u64 {
    hash(0, code.trim().replace(char::is_numeric, "0").replace(char::is_alphabetic, "a"))
}

/// Completes a sentence about a rule. It lacks the values of the filter, which may be private.
fn sentence_about(rule: &Rule, end: Sentence) -> Sentence {
    let filtered: Vec<_> = rule.conditions().map(|filter| filter.column).collect();
    let names = if filtered.is_empty() { &rule.columns } else { &filtered }.join(", ");
    let Sentence { swedish, english } = end;
    sentence!(
        "Regeln för maskering efter ”{names}” {swedish}",
        "The redaction rule on “{names}” {english}"
    )
}

fn rule_hash(rule: &Rule) -> u64 {
    hash(0, serde_json::to_vec(rule).unwrap_or_default())
}

fn name_hash(name: &str) -> u64 {
    hash(0, fold_name(name))
}

fn column_hashes(table: &Table) -> impl Iterator<Item = u64> {
    table.columns.iter().map(|column| name_hash(header(column)))
}
