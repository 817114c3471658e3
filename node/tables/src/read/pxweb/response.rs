//! Reads the PC-Axis response to a query, and finds the query's variables in it.
//!
//! A server describes a table in the requested language, but writes the response in the table's
//! default language, with the others as translations: `STUB[en]="year";`. The requested language is
//! made the default here.
//!
//! Invariant: the numbers are never changed, and no translation is lost.

use std::collections::{BTreeMap, BTreeSet};

use crate::read::px::syntax::{Keywords, begins_statement};
use crate::read::{px, text};

/// How many translations are considered. Each takes a pass over the keywords, and real tables
/// have at most three.
const LANGUAGES_MAX: usize = 8;

/// A response, split before `DATA=`.
pub(super) struct Response {
    pub(super) head: String,
    pub(super) data: String,
}

/// A variable as the response has it.
pub(super) struct ReturnedVariable {
    pub(super) name: String,
    code: Option<String>,
    /// The codes of its values, or else their labels.
    pub(super) values: Vec<String>,
    pub(super) has_codes: bool,
}

/// One statement: `VALUES`, `en`, and `("year")="2024";` with its line break.
pub(super) struct Statement<'a> {
    pub(super) keyword: &'a str,
    pub(super) language: Option<&'a str>,
    pub(super) rest: &'a str,
}

impl Response {
    /// Parses a response, in the language in which the variables have the given `names`. The
    /// table's URL decides between languages that fit equally well.
    pub(super) fn parse(bytes: &[u8], names: &[&str], address: &str) -> Option<Self> {
        let text = text::decode(bytes)?.text;
        if !px::is_px(&text) {
            return None;
        }
        let (head, data) = text.split_at(text.find("\nDATA=")? + 1);
        let head = in_requested_language(head, names, address).unwrap_or_else(|| head.to_owned());
        Some(Self { head, data: data.to_owned() })
    }

    /// Returns the response's variable for each code and name of a query: the one with that code,
    /// or else with that name, or else at that position.
    pub(super) fn variables(&self, wanted: &[(&str, &str)]) -> Vec<Option<ReturnedVariable>> {
        let mut unmatched: Vec<_> = variables(&self.head).into_iter().map(Some).collect();
        let has_all = unmatched.len() == wanted.len();

        let mut matched = Vec::new();
        for (code, _) in wanted {
            matched.push(take_first(&mut unmatched, |variable| {
                variable.code.as_deref() == Some(code)
            }));
        }
        for (slot, (_, name)) in matched.iter_mut().zip(wanted) {
            if slot.is_none() {
                *slot = take_first(&mut unmatched, |variable| variable.name == *name);
            }
        }
        for (slot, at_same_position) in matched.iter_mut().zip(unmatched) {
            if slot.is_none() && has_all {
                *slot = at_same_position;
            }
        }
        matched
    }
}

/// Returns the variables in the default language of some keywords.
pub(super) fn variables(head: &str) -> Vec<ReturnedVariable> {
    let text = format!("{head}\nDATA=");
    let Some((keywords, _)) = Keywords::parse(&text) else { return Vec::new() };
    let variable = |name: &str| {
        let codes = Some(keywords.values("CODES", name)).filter(|codes| !codes.is_empty());
        let values = codes.unwrap_or_else(|| keywords.values("VALUES", name));
        ReturnedVariable {
            name: name.to_owned(),
            has_codes: codes.is_some(),
            code: keywords.first("VARIABLECODE", name).map(str::to_owned),
            values: values.iter().map(ToString::to_string).collect(),
        }
    };
    let mut seen = BTreeSet::new();
    keywords.variable_names().filter(|name| seen.insert(*name)).map(variable).collect()
}

fn take_first(
    slots: &mut [Option<ReturnedVariable>],
    fits: impl Fn(&ReturnedVariable) -> bool,
) -> Option<ReturnedVariable> {
    slots.iter_mut().find_map(|slot| slot.take_if(|variable| fits(variable)))
}

/// Splits keywords as a server writes them: each statement begins a line.
pub(super) fn statements(head: &str) -> Vec<Statement<'_>> {
    let mut starts = vec![0];
    let mut line_start = 0;
    let mut follows_semicolon = false;
    for line in head.split_inclusive('\n') {
        if follows_semicolon && begins_statement(line) {
            starts.push(line_start);
        }
        if !line.trim().is_empty() {
            follows_semicolon = line.trim_end().ends_with(';');
        }
        line_start += line.len();
    }

    let ends = starts.iter().copied().skip(1).chain([head.len()]);
    let texts = starts.iter().zip(ends).filter_map(|(start, end)| head.get(*start..end));
    texts.filter_map(parse_statement).collect()
}

fn parse_statement(text: &str) -> Option<Statement<'_>> {
    let (keyword, rest) = text.split_at(text.find(['[', '(', '='])?);
    Some(match rest.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((language, rest)) => Statement { keyword, language: Some(language), rest },
        None => Statement { keyword, language: None, rest },
    })
}

/// Returns the names of the variables in a translation, or with `None` in the default language.
fn variable_names(statements: &[Statement<'_>], language: Option<&str>) -> Vec<String> {
    let lists = statements.iter().filter(|statement| {
        statement.language == language && ["STUB", "HEADING"].contains(&statement.keyword)
    });
    let head: String = lists.flat_map(|statement| [statement.keyword, statement.rest]).collect();
    variables(&head).into_iter().map(|variable| variable.name).collect()
}

fn are_values_translated(statements: &[Statement<'_>], language: &str) -> bool {
    let lists = || statements.iter().filter(|statement| statement.keyword == "VALUES");
    let count_in = |language| lists().filter(|list| list.language == language).count();
    count_in(Some(language)) == count_in(None)
}

/// Returns the keywords with the requested language as their default, unless it already is.
fn in_requested_language(head: &str, wanted: &[&str], address: &str) -> Option<String> {
    let statements = statements(head);
    let default = statements.iter().find(|statement| statement.keyword == "LANGUAGE")?;
    let default = default.rest.split('"').nth(1)?;

    let wanted: BTreeSet<&str> = wanted.iter().copied().collect();

    // A language fits by how many wanted variables it names. The URL breaks a tie.
    let fit = |names: &[String], language: &str| {
        let marks = [format!("/{language}/"), format!("lang={language}")];
        let is_in_address = marks.iter().any(|mark| address.contains(mark));
        let wanted_count = names.iter().filter(|name| wanted.contains(name.as_str())).count();
        (wanted_count, is_in_address)
    };

    let default_names = variable_names(&statements, None);
    let languages: BTreeSet<&str> =
        statements.iter().filter_map(|statement| statement.language).collect();
    let (language, names) = languages
        .into_iter()
        .take(LANGUAGES_MAX)
        .map(|language| (language, variable_names(&statements, Some(language))))
        .filter(|(_, names)| names.len() == default_names.len())
        .max_by_key(|(language, names)| fit(names, language))?;

    let fits_better = fit(&names, language) > fit(&default_names, default);
    if !fits_better || !are_values_translated(&statements, language) {
        return None;
    }

    let renamed = default_names.iter().zip(&names).map(|(old, new)| (old.as_str(), new.as_str()));
    Some(with_default_language(&statements, (default, language), &renamed.collect()))
}

/// Writes statements with `language` as the default instead of `default`. A keyword that has no
/// translation is kept, with its variable `renamed`.
fn with_default_language(
    statements: &[Statement<'_>],
    (default, language): (&str, &str),
    renamed: &BTreeMap<&str, &str>,
) -> String {
    let is_translation = |statement: &&Statement<'_>| statement.language == Some(language);
    let mut translations: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for statement in statements.iter().filter(is_translation) {
        translations
            .entry(statement.keyword)
            .or_default()
            .extend([statement.keyword, statement.rest]);
    }

    let mut in_default: Vec<&str> = Vec::new();
    let mut in_others: Vec<&str> = Vec::new();
    for statement in statements {
        let Statement { keyword, rest, .. } = *statement;
        if let Some(other) = statement.language {
            if other != language {
                in_others.extend([keyword, "[", other, "]", rest]);
            }
        } else if keyword == "LANGUAGE" {
            in_default.extend(["LANGUAGE=\"", language, "\";\r\n"]);
        } else if let Some(translation) = translations.get_mut(keyword) {
            // `append` empties the list, so a keyword's translations are written only once.
            in_default.append(translation);
            in_others.extend([keyword, "[", default, "]", rest]);
        } else if let Some(quoted) = rest.strip_prefix("(\"")
            && let Some((variable, after)) = quoted.split_once('"')
            && let Some(new_name) = renamed.get(variable)
        {
            in_default.extend([keyword, "(\"", new_name, "\"", after]);
        } else {
            in_default.extend([keyword, rest]);
        }
    }

    let only_in_translation = translations.into_values().flatten();
    in_default.into_iter().chain(only_in_translation).chain(in_others).collect()
}

/// Removes a keyword with its value, which has no semicolon in it.
pub(super) fn without_statement(head: &str, keyword: &str) -> String {
    let Some((before, rest)) = head.split_once(keyword) else { return head.to_owned() };
    let after = rest.split_once(';').map_or("", |(_, after)| after);
    format!("{before}{}", after.trim_start_matches(['\r', '\n']))
}

/// Adds a note, before any existing one with that keyword.
pub(super) fn with_note(head: &str, keyword: &str, note: &str) -> String {
    let note = note.replace('"', "'");
    match head.split_once(&format!("\n{keyword}")) {
        Some((before, after)) => format!("{before}\n{keyword}{note}#{after}"),
        None => format!("{head}{keyword}{note}\";\n"),
    }
}
