//! Splits a PC-Axis file into its keywords and its data.

use std::borrow::Cow;
use std::collections::BTreeMap;

/// One statement, such as `VALUES("region")="Provby","Exempelby";`.
pub(crate) struct Entry<'a> {
    pub(crate) keyword: &'a str,
    /// The names in parentheses.
    pub(crate) about: Vec<Cow<'a, str>>,
    pub(crate) values: Vec<Cow<'a, str>>,
}

/// The statements in the file's default language.
#[derive(Default)]
pub(crate) struct Keywords<'a> {
    pub(crate) entries: Vec<Entry<'a>>,
    /// The entries for each keyword and the names in its parentheses.
    indices: BTreeMap<(&'a str, String), Vec<usize>>,
}

impl<'a> Keywords<'a> {
    /// Parses the statements, and returns them with the data. Returns `None` without `DATA=`.
    pub(crate) fn parse(text: &'a str) -> Option<(Self, &'a str)> {
        let mut keywords = Self::default();
        let mut rest = text;
        let mut is_translation = false;
        loop {
            rest = rest.trim_start_matches(|mark: char| mark == ';' || mark.is_whitespace());
            if rest.starts_with('"') {
                // A text after a semicolon continues the statement before it.
                let (values, after) = read_values(rest, ';');
                if !is_translation && let Some(last) = keywords.entries.last_mut() {
                    last.values.extend(values);
                }
                rest = after;
                continue;
            }

            let (name, after) = rest.split_at(rest.find(['(', '=', ';'])?);
            let (about, after) = match after.strip_prefix('(') {
                Some(names) => read_values(names, ')'),
                None => (Vec::new(), after),
            };
            let Some(after) = after.trim_start().strip_prefix('=') else {
                rest = after;
                continue;
            };

            // Lines without a statement may precede the keyword.
            let keyword = name.trim().lines().next_back().unwrap_or_default().trim();
            if keyword == "DATA" {
                return Some((keywords, after));
            }

            let (values, after) = read_values(after, ';');
            // A translation has its language in brackets: `TITLE[en]`.
            is_translation = keyword.contains('[');
            if !is_translation {
                keywords.add(Entry { keyword, about, values });
            }
            rest = after;
        }
    }

    fn add(&mut self, entry: Entry<'a>) {
        let key = (entry.keyword, entry.about.join("\n"));
        self.indices.entry(key).or_default().push(self.entries.len());
        self.entries.push(entry);
    }

    /// Returns every statement with a keyword about a name, or with `""` about the table.
    pub(crate) fn all(&self, keyword: &'a str, about: &str) -> impl Iterator<Item = &Entry<'a>> {
        let indices = self.indices.get(&(keyword, about.to_owned()));
        indices.into_iter().flatten().filter_map(|index| self.entries.get(*index))
    }

    /// Returns the values of the first such statement.
    pub(crate) fn values(&self, keyword: &'a str, about: &str) -> &[Cow<'a, str>] {
        self.all(keyword, about).next().map_or(&[], |entry| &entry.values)
    }

    /// Returns the names of the variables, in the order of the data.
    pub(crate) fn variable_names(&self) -> impl Iterator<Item = &str> {
        let names = self.values("STUB", "").iter().chain(self.values("HEADING", ""));
        names.map(|name| &**name).filter(|name| !name.is_empty())
    }

    pub(crate) fn first(&self, keyword: &'a str, about: &str) -> Option<&str> {
        self.values(keyword, about).first().map(|value| &**value)
    }
}

/// Reads values up to the mark `end`, and returns them with the text after it. A value is bare, as
/// YES is, or consists of quoted parts without a comma between them.
fn read_values(text: &str, end: char) -> (Vec<Cow<'_, str>>, &str) {
    let mut values: Vec<Cow<'_, str>> = Vec::new();
    let mut rest = text;
    let mut expects_new_value = true;
    loop {
        let lacks_semicolon = has_statement_on_next_line(rest);
        rest = rest.trim_start();
        if let Some(after) = rest.strip_prefix(end) {
            return (values, after);
        }
        if rest.is_empty() || rest.starts_with(';') || lacks_semicolon {
            return (values, rest);
        }

        if let Some(after) = rest.strip_prefix(',') {
            rest = after;
            expects_new_value = true;
        } else if let Some(quoted) = rest.strip_prefix('"') {
            let (value, after) = split_quoted(quoted);
            match values.last_mut() {
                Some(last) if !expects_new_value => last.to_mut().push_str(value),
                _ => values.push(value.into()),
            }
            rest = after;
            expects_new_value = false;
        } else {
            let length = rest.find([',', ';', '"', '\r', '\n', end]).unwrap_or(rest.len());
            let (value, after) = rest.split_at(length);
            values.push(value.trim().into());
            rest = after;
        }
    }
}

/// Returns whether a text begins with a keyword that is followed by a language, names or values.
pub(crate) fn begins_statement(text: &str) -> bool {
    let is_of_keyword =
        |mark: char| mark.is_ascii_uppercase() || mark.is_ascii_digit() || mark == '-';
    let after = text.trim_start_matches(is_of_keyword);
    after.len() < text.len()
        && after.trim_start_matches(' ').starts_with(['=', '(', '['])
        && !text.starts_with("TLIST")
}

fn has_statement_on_next_line(text: &str) -> bool {
    let is_at_line_end = text.trim_start_matches([' ', '\t']).starts_with(['\r', '\n']);
    is_at_line_end && begins_statement(text.trim_start())
}

/// Splits a text at its closing quotation mark. Authors also put quotation marks inside texts.
fn split_quoted(text: &str) -> (&str, &str) {
    for (position, _) in text.match_indices('"') {
        let after = text.get(position + 1..).unwrap_or("");
        let next = after.trim_start();
        let is_closing = next.is_empty()
            || next.starts_with([',', ';', '"', ')'])
            || has_statement_on_next_line(after);
        if is_closing {
            return (text.get(..position).unwrap_or_default(), after);
        }
    }
    (text, "")
}

/// Splits data into numbers and symbols such as `".."`. Old files have semicolons between them.
pub(in crate::read) fn tokens(data: &str) -> impl Iterator<Item = &str> {
    const SEPARATORS: [char; 7] = [' ', '\r', '\n', '\t', ',', ';', '\0'];
    // Text may follow the semicolon that ends the data.
    let mut rest = match data.rsplit_once(';') {
        Some((before, after)) if after.trim_start().starts_with(char::is_alphabetic) => before,
        _ => data,
    };
    core::iter::from_fn(move || {
        rest = rest.trim_start_matches(SEPARATORS);
        let (token, after) = match rest.strip_prefix('"') {
            _ if rest.is_empty() => return None,
            Some(quoted) => quoted.split_once('"').unwrap_or((quoted, "")),
            None => {
                let end = rest.find(|mark| mark == '"' || SEPARATORS.contains(&mark));
                rest.split_at(end.unwrap_or(rest.len()))
            }
        };
        rest = after;
        Some(token)
    })
}
