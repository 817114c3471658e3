//! The rules of a redaction, as people state and read them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::selection::header;
use super::{Redaction, SourceTable};
use crate::limits::{FILTERS_MAX, REDACTION_BYTES_MAX, REDACTION_RULES_MAX};
use crate::model::column::Column;
use crate::model::table::fold_name;
use crate::privacy::has_identity_number;
use crate::query::{Comparison, Filter};
use crate::text::sentence::{Sentence, excerpt, is_blank, say, sentence};

/// The effect of a rule.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Action {
    /// Leaves out columns.
    DropColumns,
    /// Leaves out a sheet, a list or an archive member.
    DropSheet,
    /// Leaves out the rows that match a filter.
    DropRows,
    /// Masks columns in the rows that match a filter, or without one in rows with an identity number.
    Mask,
    /// Leaves out everything but the tables, also the lines above them.
    DropOutside,
}

/// One rule. An unknown field is an error, because ignoring it could publish too much.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[non_exhaustive]
pub struct Rule {
    /// Its effect.
    pub action: Action,
    /// The columns to leave out or to mask. Here and in a filter, `a|b` is a column with either name.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub columns: Vec<String>,
    /// The conditions that a row must all meet, as parameters of a query.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub filter: BTreeMap<String, String>,
    /// Its sheet. Without one, it applies to every table that has its columns.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sheet: Option<String>,
}

impl Rule {
    /// Returns a rule for some columns, without a filter or a sheet.
    pub const fn new(action: Action, columns: Vec<String>) -> Self {
        Self { action, columns, filter: BTreeMap::new(), sheet: None }
    }

    /// Returns a rule that leaves out a sheet.
    pub fn drop_sheet(name: &str) -> Self {
        Self { sheet: Some(name.to_owned()), ..Self::new(Action::DropSheet, Vec::new()) }
    }

    /// Adds a condition, such as `konto__startswith` and `45`.
    #[must_use]
    pub fn with_condition(mut self, parameter: &str, value: &str) -> Self {
        self.filter.insert(parameter.trim().to_owned(), value.trim().to_owned());
        self
    }

    pub(super) fn conditions(&self) -> impl Iterator<Item = Filter> {
        self.filter.iter().map(|(parameter, value)| Filter::parse(parameter, value))
    }

    /// Returns the names of the columns that it changes or filters on.
    pub(super) fn named_columns(&self) -> Vec<String> {
        self.columns.iter().cloned().chain(self.conditions().map(|filter| filter.column)).collect()
    }

    /// Returns whether each of its columns has a name that `exists`.
    pub(super) fn has_columns(&self, exists: impl Fn(&str) -> bool) -> bool {
        self.named_columns().iter().all(|name| alternatives(name).any(&exists))
    }

    /// Returns whether some table has its sheet and all its columns.
    pub fn fits(&self, tables: &[SourceTable]) -> bool {
        tables.iter().any(|table| {
            self.sheet.as_ref().is_none_or(|sheet| fold_name(sheet) == fold_name(&table.name))
                && self.has_columns(|name| has_name(&table.columns, name))
        })
    }

    /// Returns whether it changes or filters on the column with this name.
    pub fn names_column(&self, column: &str) -> bool {
        let column = fold_name(column);
        let names = self.named_columns();
        names.iter().flat_map(|name| alternatives(name)).any(|name| fold_name(name) == column)
    }

    /// Returns whether it removes everything that another rule does.
    pub fn covers(&self, other: &Self) -> bool {
        self.selects_like(other) && other.columns.iter().all(|name| has_name(&self.columns, name))
    }

    /// Returns whether it filters on all the values of another rule, in whichever columns.
    pub fn has_values_of(&self, other: &Self) -> bool {
        let has_value = |value: &String| self.filter.values().any(|own| own.contains(value));
        other.filter.values().all(has_value)
    }

    /// Returns it with a second name for a column.
    fn with_new_name(&self, old: &str, new: &str) -> Self {
        let with_alternative = |stated: &str| {
            let accepts = |name: &str| {
                alternatives(stated).any(|alternative| fold_name(alternative) == fold_name(name))
            };
            if accepts(old) && !accepts(new) {
                format!("{stated}|{new}")
            } else {
                stated.to_owned()
            }
        };
        let filter = self.filter.iter().map(|(parameter, value)| {
            let column = Filter::parse(parameter, value).column;
            (parameter.replacen(&column, &with_alternative(&column), 1), value.clone())
        });
        let columns = self.columns.iter().map(|name| with_alternative(name));
        Self { columns: columns.collect(), filter: filter.collect(), ..self.clone() }
    }

    pub(super) fn selects_like(&self, other: &Self) -> bool {
        self.action == other.action && self.filter == other.filter && self.sheet == other.sheet
    }

    fn validate(&self) -> Result<(), Sentence> {
        let has_columns = !self.columns.is_empty();
        let has_filter = !self.filter.is_empty();
        let is_complete = match self.action {
            Action::DropColumns => has_columns && !has_filter,
            Action::DropSheet => self.sheet.is_some() && !has_columns && !has_filter,
            Action::DropRows => has_filter && !has_columns,
            Action::Mask => has_columns,
            Action::DropOutside => self.sheet.is_none() && !has_columns && !has_filter,
        };
        if !is_complete || self.named_columns().iter().any(|name| is_blank(name)) {
            return Err(say(
                "En regel ska utelämna kolumner, ett blad eller rader med ett villkor, eller maskera \
                 minst en kolumn.",
                "A rule must leave out columns, a sheet or rows with a condition, or mask at least one \
                 column.",
            ));
        }

        let lacks_value = |filter: Filter| {
            is_blank(&filter.value)
                && !matches!(filter.comparison, Comparison::IsNull | Comparison::IsNotNull)
        };
        if self.conditions().any(lacks_value) {
            return Err(say("Ett villkor saknar sitt värde.", "A condition has no value."));
        }

        if has_identity_number(&self.describe().english) {
            return Err(say(
                "Reglerna sparas, och får därför inte innehålla personnummer. Maskera alla rader med \
                 personnummer i stället.",
                "Rules are stored, so they must not contain an identity number. Mask all rows that have \
                 one instead.",
            ));
        }
        Ok(())
    }

    /// Describes it for the agency's staff.
    pub fn describe(&self) -> Sentence {
        let columns = self.columns.join(", ");
        let sheet = self.sheet.as_deref().unwrap_or_default();
        let Sentence { swedish, english } = self.describe_rows();
        let text = match self.action {
            Action::DropSheet => {
                return sentence!("Utelämna bladet {sheet}", "Leave out the sheet {sheet}");
            }
            Action::DropColumns => {
                sentence!("Utelämna kolumnen {columns}", "Leave out the column {columns}")
            }
            Action::DropOutside => {
                say("Utelämna allt utanför tabellerna", "Leave out everything outside the tables")
            }
            Action::DropRows => sentence!("Utelämna {swedish}", "Leave out {english}"),
            Action::Mask => {
                sentence!("Maskera {columns} på {swedish}", "Mask {columns} in {english}")
            }
        };

        if self.sheet.is_none() {
            return text;
        }
        let Sentence { swedish, english } = text;
        sentence!("{swedish}, i bladet {sheet}", "{english}, in the sheet {sheet}")
    }

    fn describe_rows(&self) -> Sentence {
        if self.filter.is_empty() {
            return say("rader med personnummer", "rows with an identity number");
        }

        let mut swedish = Vec::new();
        let mut english = Vec::new();
        for Filter { column, comparison, value } in self.conditions() {
            let Sentence { swedish: swedish_verb, english: english_verb } =
                Self::comparison_words(comparison);
            if matches!(comparison, Comparison::IsNull | Comparison::IsNotNull) {
                swedish.push(format!("{column} {swedish_verb}"));
                english.push(format!("{column} {english_verb}"));
            } else {
                swedish.push(format!("{column} {swedish_verb} ”{value}”"));
                english.push(format!("{column} {english_verb} “{value}”"));
            }
        }

        say(
            format!("rader där {}", swedish.join(" och ")),
            format!("rows where {}", english.join(" and ")),
        )
    }

    /// Returns the words for a comparison in a rule.
    pub fn comparison_words(comparison: Comparison) -> Sentence {
        match comparison {
            Comparison::Exact => say("är", "is"),
            Comparison::Differs => say("inte är", "is not"),
            Comparison::Contains => say("innehåller", "contains"),
            Comparison::NotContains => say("inte innehåller", "does not contain"),
            Comparison::StartsWith => say("börjar med", "begins with"),
            Comparison::EndsWith => say("slutar med", "ends with"),
            Comparison::Greater => say("är minst", "is at least"),
            Comparison::Less => say("är högst", "is at most"),
            Comparison::StrictlyGreater => say("är över", "is above"),
            Comparison::StrictlyLess => say("är under", "is below"),
            Comparison::In => say("är något av", "is one of"),
            Comparison::NotIn => say("inte är något av", "is none of"),
            Comparison::IsNull => say("är tom", "is empty"),
            Comparison::IsNotNull => say("inte är tom", "is not empty"),
            Comparison::Matches => say("matchar", "matches"),
        }
    }
}

/// Returns the names that a rule accepts for a column. A column's own name may contain the separator.
fn alternatives(name: &str) -> impl Iterator<Item = &str> {
    core::iter::once(name).chain(name.split('|').filter(|part| !is_blank(part)))
}

/// Returns whether a column has one of the names in `stated`, in its file or in its schema.
pub(super) fn is_named(column: &Column, stated: &str) -> bool {
    let own = [header(column), column.key(), column.name()].map(fold_name);
    alternatives(stated).any(|name| own.contains(&fold_name(name)))
}

fn has_name(names: &[String], name: &str) -> bool {
    let name = fold_name(name);
    names.iter().any(|listed| fold_name(listed) == name)
}

impl Redaction {
    /// Adds the rules that it does not have yet. Each left-out column gets a rule of its own, and
    /// masks for the same rows share one.
    pub fn add(&mut self, rules: &[Rule]) -> Result<(), Sentence> {
        check_size(rules)?;
        for rule in rules {
            rule.validate()?;
            if rule.columns.is_empty() {
                self.add_one(rule.clone());
            }
            for name in &rule.columns {
                self.add_one(Rule { columns: vec![name.trim().to_owned()], ..rule.clone() });
            }
        }
        check_size(&self.rules)
    }

    fn add_one(&mut self, rule: Rule) {
        if self.rules.iter().any(|known| known.covers(&rule)) {
            return;
        }
        match self.rules.iter_mut().find(|known| known.selects_like(&rule)) {
            Some(known) if rule.action == Action::Mask => known.columns.extend(rule.columns),
            _ => self.rules.push(rule),
        }
    }

    /// Makes all rules accept a column under its new name too.
    pub fn rename_column(&mut self, old: &str, new: &str) -> Result<(), Sentence> {
        if is_blank(new) || !self.rules.iter().any(|rule| rule.names_column(old)) {
            let old = excerpt(old);
            return Err(sentence!(
                "Ingen regel gäller kolumnen ”{old}”, eller så saknas dess nya namn.",
                "No rule names the column “{old}”, or its new name is missing."
            ));
        }

        for rule in &mut self.rules {
            let renamed = rule.with_new_name(old, new.trim());
            renamed.validate()?;
            self.evidence.rewrite(rule, &renamed);
            *rule = renamed;
        }
        check_size(&self.rules)
    }

    /// Returns whether a file has most of the columns of the originals that the rules were made for.
    pub fn is_made_for(&self, tables: &[SourceTable]) -> bool {
        !self.rules.is_empty() && self.evidence.resembles(tables)
    }
}

fn check_size(rules: &[Rule]) -> Result<(), Sentence> {
    let bytes = serde_json::to_vec(rules).map_or(usize::MAX, |json| json.len());
    let conditions: usize = rules.iter().map(|rule| rule.filter.len()).sum();
    if rules.len() <= REDACTION_RULES_MAX
        && bytes <= REDACTION_BYTES_MAX
        && conditions <= FILTERS_MAX
    {
        return Ok(());
    }
    Err(sentence!(
        "En fil kan ha högst {REDACTION_RULES_MAX} regler, med {FILTERS_MAX} villkor och \
         {REDACTION_BYTES_MAX} byte sammanlagt.",
        "A file can have at most {REDACTION_RULES_MAX} rules, with {FILTERS_MAX} conditions and \
         {REDACTION_BYTES_MAX} bytes in all."
    ))
}
