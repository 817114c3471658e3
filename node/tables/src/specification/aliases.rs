//! Reads files of aliases: other names of columns, and other spellings of values.
//!
//! Invariant: a row that is not applied is named in a warning.

use std::collections::BTreeMap;

use super::mapping::name_key;
use super::patterns::{Pattern, pieces};
use super::{Definition, ValueAliases};
use crate::limits::{PATTERN_BYTES_MAX, PATTERNS_MAX, SCHEMA_BYTES_MAX};
use crate::model::table::Table;
use crate::model::table::fold_name;
use crate::read::read_cells;
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The accepted headers, as [`name_key`] writes them: for the specification's column, the alias, a
/// pattern, the replacement, and a value that may be an alias or a replacement.
const COLUMN: &str = "field column term columnname falt kolumn kolumnnamn faltnamn"; // typos: svenska
const FROM: &str =
    "alias aliases from synonym variant spelling header old original fran stavning rubrik"; // typos: svenska
const PATTERN: &str = "pattern regex regexp monster"; // typos: svenska
const TO: &str = "to name replacement canonical new target till namn ersattning ersattmed standard"; // typos: svenska
const VALUE: &str = "value varde"; // typos: svenska

/// The positions of a file's columns.
struct Layout {
    /// The column that is named. Empty cells mean all columns.
    column: usize,
    from: usize,
    /// `None` in a file of column aliases.
    to: Option<usize>,
    /// A cell here limits the row to one data file.
    resource: Option<usize>,
    has_patterns: bool,
    has_header: bool,
}

impl Layout {
    fn from_header(header: &[&str]) -> Option<Self> {
        let keys: Vec<String> = header.iter().map(|name| name_key(name)).collect();
        let position_of =
            |names: &str| keys.iter().position(|key| names.split(' ').any(|name| name == key));

        // A column named `value` has the aliases if no other does, and else the replacements.
        let pattern = position_of(PATTERN);
        let mut value = position_of(VALUE);
        let from = pattern.or_else(|| position_of(FROM)).or_else(|| value.take())?;

        let (column, to) = match (position_of(COLUMN), position_of(TO), value) {
            (Some(column), to, value) => (column, to.or(value)),
            // In `name,alias,value`, the name is that of a column.
            (None, Some(name), Some(value)) => (name, Some(value)),
            // In `alias,name`, the aliases are those of columns.
            (None, to, value) => (to.or(value)?, None),
        };
        let resource = position_of("resource");
        Some(Self { column, from, to, resource, has_patterns: pattern.is_some(), has_header: true })
    }

    /// Finds the column whose cells name terms, in a file of two or three columns.
    fn from_cells(rows: &[Vec<&str>], is_term: impl Fn(&str) -> bool) -> Option<Self> {
        let last_filled = |row: &Vec<&str>| row.iter().rposition(|cell| !cell.is_empty());
        let width = rows.iter().filter_map(last_filled).max()? + 1;
        let names_term =
            |row: &Vec<&str>, index: usize| row.get(index).is_some_and(|cell| is_term(cell));
        let terms_in = |index: usize| rows.iter().filter(|row| names_term(row, index)).count();

        let (column, from, to) = match width {
            // The columns are `column,alias`, `alias,column` or `column,alias,value`.
            2 if terms_in(0) > terms_in(1) => (0, 1, None),
            2 if terms_in(1) > 0 => (1, 0, None),
            3 if terms_in(0) > 0 => (0, 1, Some(2)),
            _ => return None,
        };

        let first_row = rows.first()?;
        let has_header = !names_term(first_row, column)
            && first_row.get(column).is_some_and(|cell| !cell.is_empty());
        Some(Self { column, from, to, resource: None, has_patterns: false, has_header })
    }
}

/// Why a row is not applied.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Skip {
    NoColumn,
    Conflict,
    Pattern,
    OneFile,
}

impl Skip {
    fn warning(self, texts: &[String]) -> Warning {
        let (code, swedish, english) = match self {
            Self::NoColumn => {
                (WarningCode::UnknownColumn, "de gäller kolumner som saknas", "they name no column")
            }
            Self::Conflict => (
                WarningCode::AliasConflict,
                "de redan står för något annat",
                "they already stand for something else",
            ),
            Self::Pattern => (
                WarningCode::InvalidPattern,
                "deras reguljära uttryck är ogiltiga eller för stora",
                "their regular expressions are invalid or too large",
            ),
            Self::OneFile => (
                WarningCode::AliasForOneFile,
                "de bara gäller en enda fil",
                "they apply to one file only",
            ),
        };

        let count = texts.len();
        let mut distinct = texts.to_vec();
        distinct.dedup();
        let list = excerpt(&distinct.join(", "));
        let message = sentence!(
            "Vissa alias ({count}) används inte, eftersom {swedish}: {list}.",
            "Some aliases ({count}) are not used, because {english}: {list}."
        );
        Warning::from_code(code, message)
    }
}

/// The state of reading one file.
struct Reader<'d> {
    definition: &'d mut Definition,
    /// The term that each name and alias stands for.
    term_by_name: BTreeMap<String, usize>,
    /// The value that each spelling stands for, by term.
    values: BTreeMap<(Option<usize>, String), String>,
    patterns: usize,
}

/// Adds the aliases of one file to a definition. `number` counts the files from 1.
pub(super) fn add(
    definition: &mut Definition,
    bytes: &[u8],
    number: usize,
) -> Result<Vec<Warning>, Refusal> {
    let refuse = |why: Sentence| refusal(number, &why);
    if bytes.len() > SCHEMA_BYTES_MAX {
        let size = SCHEMA_BYTES_MAX >> 20;
        return Err(refuse(sentence!(
            "Den är större än {size} MiB.",
            "it is larger than {size} MiB"
        )));
    }

    let tables = read_cells(bytes).map_err(|error| refuse(error.0.message))?;
    let rows = tables.first().map_or_default(filled_rows);

    let mut reader = Reader::new(definition);
    let layout = rows.first().and_then(|header| Layout::from_header(header));
    let layout =
        layout.or_else(|| Layout::from_cells(&rows, |name| reader.find_term(name).is_some()));
    let layout = layout.ok_or_else(|| {
        refuse(say("Dess kolumner känns inte igen.", "its columns are not recognised"))
    })?;

    let mut skipped: BTreeMap<Skip, Vec<String>> = BTreeMap::new();
    for row in rows.iter().skip(layout.has_header.into()) {
        let Err(why) = reader.add_row(row, &layout) else { continue };
        let column = cell_at(row, layout.column);
        let is_column_at_fault = why == Skip::NoColumn && !column.is_empty();
        let culprit = if is_column_at_fault { column } else { cell_at(row, layout.from) };
        skipped.entry(why).or_default().push(excerpt(culprit));
    }
    Ok(skipped.iter().map(|(why, texts)| why.warning(texts)).collect())
}

/// Returns the first cells of each row that has any, trimmed.
fn filled_rows(table: &Table) -> Vec<Vec<&str>> {
    const COLUMNS_MAX: usize = 16;
    (0..table.rows())
        .map(|row| table.row(row).take(COLUMNS_MAX).map(str::trim).collect::<Vec<_>>())
        .filter(|cells| cells.iter().any(|cell| !cell.is_empty()))
        .collect()
}

fn cell_at<'t>(row: &[&'t str], index: usize) -> &'t str {
    row.get(index).copied().unwrap_or_default()
}

/// Returns whether an alias is a regular expression. A point or a question mark does not make one,
/// because URLs have them.
fn is_pattern(from: &str, to: &str, has_patterns: bool) -> bool {
    let has_syntax = from.ends_with('$')
        || ["\\", ".*", ".+", "|", "]+", "]*", "]?", "]{"]
            .iter()
            .any(|syntax| from.contains(syntax));
    from.starts_with('^') || pieces(to).len() > 1 || (has_patterns && has_syntax)
}

impl<'d> Reader<'d> {
    fn new(definition: &'d mut Definition) -> Self {
        // Names go first, so that a term's name wins over another term's alias.
        let mut term_by_name = BTreeMap::new();
        let terms = || definition.columns.iter().enumerate();
        for (index, term) in terms() {
            term_by_name.entry(name_key(&term.name)).or_insert(index);
        }
        for (index, term) in terms() {
            for alias in term.title.iter().chain(&term.aliases) {
                term_by_name.entry(name_key(alias)).or_insert(index);
            }
        }

        // Aliases without a term apply to all columns.
        let mut values = BTreeMap::new();
        let term_aliases = terms().map(|(index, term)| (Some(index), &term.value_aliases));
        for (term, aliases) in term_aliases.chain([(None, &definition.value_aliases)]) {
            for (value, spellings) in &aliases.spellings {
                for spelling in spellings {
                    values.insert((term, fold_name(spelling)), value.clone());
                }
            }
        }
        Self { definition, term_by_name, values, patterns: 0 }
    }

    /// Adds the alias in one row of the file.
    fn add_row(&mut self, row: &[&str], layout: &Layout) -> Result<(), Skip> {
        let column = cell_at(row, layout.column);
        let alias = cell_at(row, layout.from);
        if alias.is_empty() {
            return Ok(());
        }
        if layout.resource.is_some_and(|index| !cell_at(row, index).is_empty()) {
            return Err(Skip::OneFile);
        }

        // Without a column of replacements, the aliases are names of columns.
        let term = self.find_term(column);
        let Some(replacement) = layout.to.map(|index| cell_at(row, index)) else {
            return self.add_name(term.ok_or(Skip::NoColumn)?, alias);
        };

        let means_all_columns = ["", "*"].contains(&column);
        if term.is_none() && !means_all_columns {
            Err(Skip::NoColumn)
        } else if is_pattern(alias, replacement, layout.has_patterns) {
            self.add_pattern(term, alias, replacement)
        } else {
            self.add_spelling(term, alias, replacement)
        }
    }

    fn find_term(&self, name: &str) -> Option<usize> {
        let exact = self.definition.columns.iter().position(|term| term.name == name);
        if exact.is_some() || name.is_empty() {
            return exact;
        }
        self.term_by_name.get(&name_key(name)).copied()
    }

    fn aliases(&mut self, term: Option<usize>) -> &mut ValueAliases {
        match term.and_then(|term| self.definition.columns.get_mut(term)) {
            Some(term) => &mut term.value_aliases,
            None => &mut self.definition.value_aliases,
        }
    }

    fn add_name(&mut self, index: usize, alias: &str) -> Result<(), Skip> {
        match self.term_by_name.get(&name_key(alias)) {
            Some(owner) if *owner != index => return Err(Skip::Conflict),
            Some(_) => return Ok(()),
            None => self.term_by_name.insert(name_key(alias), index),
        };
        self.definition
            .columns
            .get_mut(index)
            .ok_or(Skip::NoColumn)?
            .aliases
            .push(alias.to_owned());
        Ok(())
    }

    fn add_spelling(&mut self, term: Option<usize>, from: &str, to: &str) -> Result<(), Skip> {
        let key = (term, fold_name(from));
        if let Some(value) = self.values.get(&key) {
            return if value == to { Ok(()) } else { Err(Skip::Conflict) };
        }
        self.values.insert(key, to.to_owned());
        self.aliases(term).spellings.entry(to.to_owned()).or_default().push(from.to_owned());
        Ok(())
    }

    fn add_pattern(
        &mut self,
        term: Option<usize>,
        pattern: &str,
        replacement: &str,
    ) -> Result<(), Skip> {
        let replacement = with_backslash_groups(replacement);

        // A pattern beyond the limits is kept without being compiled, and then refused.
        self.patterns += 1;
        if self.patterns <= 2 * PATTERNS_MAX && pattern.len() <= PATTERN_BYTES_MAX {
            let groups = Pattern::new(pattern, true).ok_or(Skip::Pattern)?.groups();
            let names_missing_group =
                pieces(&replacement).iter().any(|(group, _)| *group > Some(groups));
            if names_missing_group {
                return Err(Skip::Pattern);
            }
        }
        self.aliases(term).patterns.push((pattern.to_owned(), replacement));
        Ok(())
    }
}

/// Rewrites `$1`, `${1}` and `\g<1>` as `\1`.
fn with_backslash_groups(replacement: &str) -> String {
    let mut replacement = replacement.to_owned();
    for group in 0..10 {
        for form in [format!("${group}"), format!("${{{group}}}"), format!("\\g<{group}>")] {
            replacement = replacement.replace(&form, &format!("\\{group}"));
        }
    }
    replacement
}

fn refusal(number: usize, why: &Sentence) -> Refusal {
    Refusal::with_hint(
        say(
            format!("Aliasfil {number} går inte att läsa. {}", why.swedish),
            format!("alias file {number} cannot be read: {why}"),
        ),
        say(
            "Använd CSV med rubrikerna ”alias;kolumn” för kolumner, eller ”kolumn;alias;värde” \
             för värden.",
            "use CSV with the header “alias,column” for columns, or “column,alias,value” for \
             values",
        ),
    )
}
