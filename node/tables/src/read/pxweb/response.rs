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
        let head = translated(head, names, address).unwrap_or_else(|| head.to_owned());
        Some(Self { head, data: data.to_owned() })
    }

    /// Returns the response's variable for each code and name of a query: the one with that code,
    /// or else with that name, or else at that position.
    pub(super) fn variables(&self, wanted: &[(&str, &str)]) -> Vec<Option<ReturnedVariable>> {
        let mut unmatched: Vec<_> = variables(&self.head).into_iter().map(Some).collect();
        let has_all = unmatched.len() == wanted.len();
        let mut take = |fits: &dyn Fn(usize, &ReturnedVariable) -> bool| {
            let mut slots = unmatched.iter_mut().enumerate();
            slots.find_map(|(place, slot)| slot.take_if(|variable| fits(place, variable)))
        };
        let by_code =
            |(code, _): &(&str, &str)| take(&|_, variable| variable.code.as_deref() == Some(code));
        let mut matched: Vec<_> = wanted.iter().map(by_code).collect();
        for (slot, (_, name)) in matched.iter_mut().zip(wanted).filter(|(slot, _)| slot.is_none()) {
            *slot = take(&|_, variable| variable.name == *name);
        }
        for (at, slot) in matched.iter_mut().enumerate().filter(|(_, slot)| slot.is_none()) {
            *slot = take(&|place, _| has_all && place == at);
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

/// Splits keywords as a server writes them: each statement begins a line.
pub(super) fn statements(head: &str) -> Vec<Statement<'_>> {
    let mut starts = vec![0];
    let mut at = 0;
    let mut has_ended = false;
    for line in head.split_inclusive('\n') {
        if has_ended && begins_statement(line) {
            starts.push(at);
        }
        if !line.trim().is_empty() {
            has_ended = line.trim_end().ends_with(';');
        }
        at += line.len();
    }

    let ends = starts.iter().copied().skip(1).chain([head.len()]);
    let statement = |(start, end): (&usize, usize)| {
        let text = head.get(*start..end)?;
        let (keyword, rest) = text.split_at(text.find(['[', '(', '='])?);
        Some(match rest.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
            Some((language, rest)) => Statement { keyword, language: Some(language), rest },
            None => Statement { keyword, language: None, rest },
        })
    };
    starts.iter().zip(ends).filter_map(statement).collect()
}

/// Returns the keywords with the requested language as their default, unless it already is.
fn translated(head: &str, wanted: &[&str], address: &str) -> Option<String> {
    let statements = statements(head);
    let default = statements.iter().find(|statement| statement.keyword == "LANGUAGE")?;
    let default = default.rest.split('"').nth(1)?;

    let names_in = |language: Option<&str>| -> Vec<String> {
        let lists = statements.iter().filter(|statement| {
            statement.language == language && ["STUB", "HEADING"].contains(&statement.keyword)
        });
        let lists: Vec<&str> =
            lists.flat_map(|statement| [statement.keyword, statement.rest]).collect();
        variables(&lists.concat()).into_iter().map(|variable| variable.name).collect()
    };

    let wanted: BTreeSet<&str> = wanted.iter().copied().collect();

    // A language fits by how many wanted variables it names. The URL breaks a tie.
    let fit = |names: &[String], language: &str| {
        let marks = [format!("/{language}/"), format!("lang={language}")];
        let is_in_address = marks.iter().any(|mark| address.contains(mark));
        (names.iter().filter(|name| wanted.contains(name.as_str())).count(), is_in_address)
    };

    let original = names_in(None);
    let languages: BTreeSet<&str> =
        statements.iter().filter_map(|statement| statement.language).collect();
    let (language, names) = languages
        .into_iter()
        .take(LANGUAGES_MAX)
        .map(|language| (language, names_in(Some(language))))
        .filter(|(_, names)| names.len() == original.len())
        .max_by_key(|(language, names)| fit(names, language))?;

    let is_complete = |keyword: &str| {
        let count = |language| {
            statements
                .iter()
                .filter(|statement| statement.keyword == keyword && statement.language == language)
                .count()
        };
        count(Some(language)) == count(None)
    };
    if fit(&names, language) <= fit(&original, default) || !is_complete("VALUES") {
        return None;
    }

    let renamed = original.iter().zip(&names).map(|(old, new)| (old.as_str(), new.as_str()));
    Some(swapped(&statements, (default, language), &renamed.collect()))
}

/// Writes statements with `language` as the default instead of `default`. A keyword that has no
/// translation is kept, with its variable `renamed`.
fn swapped(
    statements: &[Statement<'_>],
    (default, language): (&str, &str),
    renamed: &BTreeMap<&str, &str>,
) -> String {
    let is_translation = |statement: &&Statement<'_>| statement.language == Some(language);
    let mut translations: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
    for one in statements.iter().filter(is_translation) {
        translations.entry(one.keyword).or_default().extend([one.keyword, one.rest]);
    }

    let mut first: Vec<&str> = Vec::new();
    let mut last: Vec<&str> = Vec::new();
    for &Statement { keyword, language: own, rest } in statements {
        let about = rest.strip_prefix("(\"").and_then(|rest| rest.split_once('"'));
        let about = about.and_then(|(name, rest)| Some((*renamed.get(name)?, rest)));
        match (own, translations.get_mut(keyword), about) {
            (Some(own), ..) if own == language => {}
            (Some(own), ..) => last.extend([keyword, "[", own, "]", rest]),
            (None, ..) if keyword == "LANGUAGE" => {
                first.extend(["LANGUAGE=\"", language, "\";\r\n"]);
            }
            (None, Some(translation), _) => {
                // `append` empties the list, so a keyword's translations are written only once.
                first.append(translation);
                last.extend([keyword, "[", default, "]", rest]);
            }
            (None, None, Some((name, rest))) => first.extend([keyword, "(\"", name, "\"", rest]),
            (None, None, None) => first.extend([keyword, rest]),
        }
    }

    first.into_iter().chain(translations.into_values().flatten()).chain(last).collect()
}

/// Removes a keyword with its value, which has no semicolon in it.
pub(super) fn without(head: &str, keyword: &str) -> String {
    let Some((before, rest)) = head.split_once(keyword) else { return head.to_owned() };
    let after = rest.split_once(';').map_or("", |(_, after)| after);
    format!("{before}{}", after.trim_start_matches(['\r', '\n']))
}

/// Adds a note, before any existing one with that keyword.
pub(super) fn noted(head: &str, keyword: &str, note: &str) -> String {
    let note = note.replace('"', "'");
    match head.split_once(&format!("\n{keyword}")) {
        Some((before, after)) => format!("{before}\n{keyword}{note}#{after}"),
        None => format!("{head}{keyword}{note}\";\n"),
    }
}
