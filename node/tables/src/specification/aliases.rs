//! Reads files of aliases: other names of columns, and other spellings of values.
//!
//! Invariant: a row that is not applied is named in a warning.

use std::collections::BTreeMap;

use super::mapping::name_key;
use super::patterns::{Pattern, pieces};
use super::{Definition, ValueAliases};
use crate::limits::{PATTERN_BYTES_MAX, PATTERNS_MAX, SCHEMA_BYTES_MAX};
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
        let find = |list: &str| keys.iter().position(|key| list.split(' ').any(|word| word == key));
        let pattern = find(PATTERN);
        let mut value = find(VALUE);
        let from = pattern.or_else(|| find(FROM)).or_else(|| value.take())?;
        let (column, to) = match (find(COLUMN), find(TO), value) {
            (Some(column), to, value) => (column, to.or(value)),
            (None, Some(name), Some(value)) => (name, Some(value)),
            (None, to, value) => (to.or(value)?, None),
        };
        let resource = find("resource");
        Some(Self { column, from, to, resource, has_patterns: pattern.is_some(), has_header: true })
    }

    /// Finds the column whose cells name terms, in a file of two or three columns.
    fn from_cells(rows: &[Vec<&str>], is_term: impl Fn(&str) -> bool) -> Option<Self> {
        let width =
            rows.iter().filter_map(|row| row.iter().rposition(|cell| !cell.is_empty())).max()? + 1;
        let names_term = |row: &Vec<&str>, at: usize| row.get(at).is_some_and(|cell| is_term(cell));
        let count = |at: usize| rows.iter().filter(|row| names_term(row, at)).count();
        let (column, from, to) = match width {
            2 if count(0) > count(1) => (0, 1, None),
            2 if count(1) > 0 => (1, 0, None),
            3 if count(0) > 0 => (0, 1, Some(2)),
            _ => return None,
        };
        let first = rows.first()?;
        let has_header =
            !names_term(first, column) && first.get(column).is_some_and(|cell| !cell.is_empty());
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
    owners: BTreeMap<String, usize>,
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
    let rows = tables.first().into_iter().flat_map(|table| {
        (0..table.rows()).map(|row| table.row(row).take(16).map(str::trim).collect::<Vec<_>>())
    });
    let rows: Vec<Vec<&str>> = rows.filter(|row| row.iter().any(|cell| !cell.is_empty())).collect();

    let mut reader = Reader::new(definition);
    let layout = rows.first().and_then(|header| Layout::from_header(header));
    let layout = layout.or_else(|| Layout::from_cells(&rows, |name| reader.term(name).is_some()));
    let layout = layout.ok_or_else(|| {
        refuse(say("Dess kolumner känns inte igen.", "its columns are not recognised"))
    })?;

    let mut skipped: BTreeMap<Skip, Vec<String>> = BTreeMap::new();
    for row in rows.iter().skip(layout.has_header.into()) {
        let cell = |at: usize| row.get(at).copied().unwrap_or_default();
        let column = cell(layout.column);
        let from = cell(layout.from);
        let term = reader.term(column);
        let added = match layout.to.map(cell) {
            _ if from.is_empty() => Ok(()),
            _ if layout.resource.is_some_and(|at| !cell(at).is_empty()) => Err(Skip::OneFile),
            None => term.ok_or(Skip::NoColumn).and_then(|term| reader.add_name(term, from)),
            Some(_) if term.is_none() && !["", "*"].contains(&column) => Err(Skip::NoColumn),
            Some(to) if is_pattern(from, to, layout.has_patterns) => {
                reader.add_pattern(term, from, to)
            }
            Some(to) => reader.add_spelling(term, from, to),
        };
        if let Err(why) = added {
            let shown = if why == Skip::NoColumn && !column.is_empty() { column } else { from };
            skipped.entry(why).or_default().push(excerpt(shown));
        }
    }
    Ok(skipped.iter().map(|(why, texts)| why.warning(texts)).collect())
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
        let mut owners = BTreeMap::new();
        let mut values = BTreeMap::new();
        let terms = || definition.columns.iter().enumerate();
        let aliases = terms().flat_map(|(at, term)| {
            term.title.iter().chain(&term.aliases).map(move |alias| (at, alias))
        });
        for (index, name) in terms().map(|(at, term)| (at, &term.name)).chain(aliases) {
            owners.entry(name_key(name)).or_insert(index);
        }

        let of_terms = terms().map(|(at, term)| (Some(at), &term.value_aliases));
        for (term, aliases) in of_terms.chain([(None, &definition.value_aliases)]) {
            for (value, spellings) in &aliases.spellings {
                for spelling in spellings {
                    values.insert((term, fold_name(spelling)), value.clone());
                }
            }
        }
        Self { definition, owners, values, patterns: 0 }
    }

    fn term(&self, name: &str) -> Option<usize> {
        let exact = self.definition.columns.iter().position(|term| term.name == name);
        if exact.is_some() || name.is_empty() {
            return exact;
        }
        self.owners.get(&name_key(name)).copied()
    }

    fn aliases(&mut self, term: Option<usize>) -> &mut ValueAliases {
        match term.and_then(|term| self.definition.columns.get_mut(term)) {
            Some(term) => &mut term.value_aliases,
            None => &mut self.definition.value_aliases,
        }
    }

    fn add_name(&mut self, index: usize, alias: &str) -> Result<(), Skip> {
        match self.owners.get(&name_key(alias)) {
            Some(owner) if *owner != index => return Err(Skip::Conflict),
            Some(_) => return Ok(()),
            None => self.owners.insert(name_key(alias), index),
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

    fn add_pattern(&mut self, term: Option<usize>, from: &str, to: &str) -> Result<(), Skip> {
        let mut to = to.to_owned();
        for group in 0..10 {
            for form in [format!("${group}"), format!("${{{group}}}"), format!("\\g<{group}>")] {
                to = to.replace(&form, &format!("\\{group}"));
            }
        }
        // A pattern beyond the limits is kept without being compiled, and then refused.
        self.patterns += 1;
        if self.patterns <= 2 * PATTERNS_MAX && from.len() <= PATTERN_BYTES_MAX {
            let groups = Pattern::new(from, true).ok_or(Skip::Pattern)?.groups();
            if pieces(&to).iter().any(|(group, _)| *group > Some(groups)) {
                return Err(Skip::Pattern);
            }
        }
        self.aliases(term).patterns.push((from.to_owned(), to));
        Ok(())
    }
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
