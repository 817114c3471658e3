//! Parses PC-Axis, the format of official statistics: keywords followed by one number for each
//! combination of values.
//!
//! Invariants: the table has a row for each number and a column for each variable, regardless of
//! the file's layout. Each label is stored once, however many rows use it.

use std::borrow::Cow;
use std::collections::BTreeMap;

use crate::column::Heading;
use crate::grid::{Grid, Left, Marks};
use crate::limits::COLUMNS_MAX;
use crate::schema::Meaning;
use crate::sentence::{Refusal, excerpt, say};
use crate::table::Table;

/// How many variables the widest tables of official statistics have.
const VARIABLES_USUAL: usize = 20;

/// Returns whether a text is PC-Axis: it begins with a keyword and its values, and has one that
/// every table needs.
pub(crate) fn is_px(text: &str) -> bool {
    let Some((keyword, value)) = text.split_once('=') else { return false };
    let keyword = keyword.split(['[', '(']).next().unwrap_or_default().trim_end();
    let is_keyword = |mark: u8| mark.is_ascii_uppercase() || mark.is_ascii_digit() || mark == b'-';
    !keyword.is_empty()
        && keyword.bytes().all(is_keyword)
        && value.trim_start().starts_with(|first: char| first == '"' || first.is_alphanumeric())
        && (text.contains("VALUES(") || text.contains("DATA"))
}

/// What a keyword is about, and its values.
type Keywords<'a> = BTreeMap<(&'a str, String), Vec<Cow<'a, str>>>;

/// Reads a table.
pub(crate) fn read(text: &str) -> Result<Table, Refusal> {
    let (keywords, data) = keywords(text)?;
    let values = |keyword: &'static str, of: &str| keywords.get(&(keyword, of.to_owned()));
    let first = |keyword, of: &str| values(keyword, of).and_then(|values| values.first());
    let all = |keyword| values(keyword, "").map_or(&[][..], Vec::as_slice);
    let variables: Vec<&str> =
        all("STUB").iter().chain(all("HEADING")).map(|name| &**name).collect();
    let labels: Vec<&[Cow<'_, str>]> = variables
        .iter()
        .map(|name| {
            values("VALUES", name).or_else(|| values("CODES", name)).map_or(&[][..], Vec::as_slice)
        })
        .collect();
    if variables.is_empty()
        || variables.len() >= COLUMNS_MAX
        || labels.iter().any(|labels| labels.is_empty())
    {
        return Err(incomplete());
    }
    let keys = variables.iter().take_while(|name| values("KEYS", name).is_some()).count();
    let places = |(name, labels): (&&str, &&[Cow<'_, str>])| {
        let by_code = first("KEYS", name).is_some_and(|key| key.eq_ignore_ascii_case("CODES"));
        let keys = values("CODES", name).filter(|_| by_code).map_or(*labels, Vec::as_slice);
        keys.iter().enumerate().map(|(place, key)| (key.clone().into_owned(), place)).collect()
    };
    let keys = variables.iter().zip(&labels).take(keys).map(places).collect();
    let cells = Cells { labels: &labels, keys };
    let (grid, is_whole) = cells.read(data, text.len());

    let describe = |name: &str| {
        let notes = ["NOTEX", "NOTE"].iter().filter_map(|keyword| first(keyword, name));
        let notes: Vec<String> = notes.map(|note| note.replace('#', "\n")).collect();
        (!notes.is_empty()).then(|| notes.join("\n"))
    };
    let owned = |text: &Cow<'_, str>| text.clone().into_owned();
    let mut headings: Vec<Heading> = variables
        .iter()
        .map(|name| Heading {
            name: (*name).to_owned(),
            description: describe(name),
            meaning: meaning(&keywords, name),
            ..Heading::default()
        })
        .collect();
    let contents = first("CONTENTS", "").map_or_else(String::new, owned);
    headings.push(Heading {
        name: contents,
        unit: first("UNITS", "").map(owned),
        ..Heading::default()
    });

    let rows: Vec<usize> = (0..grid.rows).collect();
    let mut table = Table::new(grid, headings, &rows, Marks::Typed);
    table.title = first("TITLE", "").or_else(|| first("DESCRIPTION", "")).map(owned);
    if !is_whole {
        table.note(say(
            "Filen har inte ett tal för varje kombination av värden: den är skadad eller avkortad.",
            "The file does not have a number for each combination of values: it is damaged or cut \
             off.",
        ));
    }
    for (keyword, swedish, english) in [
        ("NOTEX", "Anmärkning", "Note"),
        ("NOTE", "Anmärkning", "Note"),
        ("SOURCE", "Källa", "Source"),
    ] {
        if let Some(text) = first(keyword, "").map(|text| excerpt(text)) {
            table.note(say(format!("{swedish}: {text}"), format!("{english}: {text}")));
        }
    }
    Ok(table)
}

/// Finds how the rows of a variable's values become one.
fn meaning(keywords: &Keywords<'_>, name: &str) -> Meaning {
    let values = |keyword, of: &str| keywords.get(&(keyword, of.to_owned()));
    let never_added =
        values("CONTVARIABLE", "").is_some_and(|names| names.iter().any(|one| one == name));
    let total = values("ELIMINATION", name).and_then(|values| values.first());
    let total = total.filter(|total| !["YES", "NO"].contains(&&***total));
    let totals = total.map(ToString::to_string).into_iter().collect();
    Meaning { totals, never_added, ..Meaning::default() }
}

fn incomplete() -> Refusal {
    Refusal::with_hint(
        say(
            "PC-Axis-filen säger inte vilka variabler och värden tabellen har.",
            "the PC-Axis file does not specify which variables and values its table has",
        ),
        say(
            "Filen behöver STUB eller HEADING, och VALUES för varje variabel där.",
            "the file needs STUB or HEADING, and VALUES for each variable that they list",
        ),
    )
}

/// Reads all keywords in the file's own language, and returns them with the data after them.
fn keywords(text: &str) -> Result<(Keywords<'_>, &str), Refusal> {
    let mut keywords = Keywords::new();
    let mut rest = text;
    while let Some((head, after)) = rest.split_once('=') {
        let head = head.trim_matches([';', ' ', '\r', '\n', '\t']);
        if head == "DATA" {
            return Ok((keywords, after));
        }
        let keyword = head.split(['[', '(']).next().unwrap_or_default().trim();
        let about = head.split_once('(').map(|(_, about)| about.trim_end().trim_end_matches(')'));
        let about = about.map(|about| strings(about).0.join("\",\"")).unwrap_or_default();
        let (values, end) = strings(after);
        if !head.contains('[') {
            keywords.entry((keyword, about)).or_insert(values);
        }
        rest = end;
    }
    Err(Refusal::with_hint(
        say("PC-Axis-filen har inga data.", "the PC-Axis file has no data"),
        say(
            "Skapa den på nytt; kanske blev den avkortad.",
            "export the file again; it may have been cut off",
        ),
    ))
}

/// Reads the values up to a semicolon: in quotation marks, those that follow each other
/// without a comma being one; or bare, as YES is. Returns what comes after.
fn strings(text: &str) -> (Vec<Cow<'_, str>>, &str) {
    let mut values: Vec<Cow<'_, str>> = Vec::new();
    let mut rest = text;
    let mut is_new = true;
    loop {
        rest = rest.trim_start();
        let Some(first) = rest.chars().next() else { return (values, rest) };
        if first == ';' {
            return (values, rest.get(1..).unwrap_or_default());
        }
        if first == ',' {
            is_new = true;
            rest = rest.get(1..).unwrap_or_default();
        } else if let Some(quoted) = rest.strip_prefix('"') {
            let (value, after) = split_quoted(quoted);
            match values.last_mut() {
                Some(last) if !is_new => last.to_mut().push_str(value),
                _ => values.push(value.into()),
            }
            is_new = false;
            rest = after;
        } else {
            let end = rest.find([',', ';', '"']).unwrap_or(rest.len());
            let (value, after) = rest.split_at(end);
            values.push(value.trim().into());
            rest = after;
        }
    }
}

/// Divides a text at the quotation mark that ends it: others inside were forgotten there.
fn split_quoted(text: &str) -> (&str, &str) {
    let ends = |after: &str| {
        let next = after.trim_start().chars().next();
        next.is_none_or(|next| [',', ';', '"', ')'].contains(&next))
    };
    let mut marks = text.match_indices('"').map(|(at, _)| (at, text.get(at + 1..).unwrap_or("")));
    let end = marks.find(|(_, after)| ends(after));
    end.map_or((text, ""), |(at, after)| (text.get(..at).unwrap_or_default(), after))
}

/// How the numbers of a file lie.
struct Cells<'a> {
    labels: &'a [&'a [Cow<'a, str>]],
    /// Where combinations are left out, the first variables are named in front of each row:
    /// which label each of their keys stands for.
    keys: Vec<BTreeMap<String, usize>>,
}

impl Cells<'_> {
    /// Reads one row for each number. Returns whether there were as many as there should be.
    fn read(&self, data: &str, bytes: usize) -> (Grid, bool) {
        let variables = self.labels.len();
        // Each number brings the labels of all its variables, which stand in the file once.
        let left = Left::of(bytes.saturating_mul(1 + variables.min(VARIABLES_USUAL) / 4));
        let mut grid = Grid::new(left).with_columns(variables + 1);
        let mut numbers: Vec<Vec<u32>> = Vec::new();
        for (draft, labels) in grid.drafts.iter_mut().zip(self.labels) {
            numbers.push(labels.iter().map(|label| draft.number(label)).collect());
        }
        let mut at = vec![0_usize; variables];
        let mut key = 0;
        let (mut is_whole, mut is_over) = (true, false);
        for token in tokens(data) {
            if let Some(places) = self.keys.get(key) {
                let place = places.get(token);
                is_whole &= place.is_some();
                if let Some(at) = at.get_mut(key) {
                    *at = place.copied().unwrap_or(0);
                }
                key += 1;
                continue;
            }
            if is_over {
                return (grid, false);
            }
            let value = grid.drafts.last_mut().map_or(0, |draft| draft.number(token));
            let labels =
                numbers.iter().zip(&at).map(|(numbers, at)| numbers.get(*at).copied().unwrap_or(0));
            let codes: Vec<u32> = labels.chain([value]).collect();
            if !grid.add_codes(codes.into_iter()) {
                return (grid, true);
            }
            // The last variable changes fastest; when all of a row have been, the next begins.
            is_over = true;
            for (at, labels) in at.iter_mut().zip(self.labels).skip(self.keys.len()).rev() {
                *at += 1;
                if *at < labels.len() {
                    is_over = false;
                    break;
                }
                *at = 0;
            }
            if is_over && !self.keys.is_empty() {
                (key, is_over) = (0, false);
            }
        }
        let ends = if self.keys.is_empty() { is_over } else { key == 0 };
        (grid, is_whole && ends)
    }
}

/// Divides data into numbers and signs such as `".."`.
fn tokens(data: &str) -> impl Iterator<Item = &str> {
    let mut rest = data;
    core::iter::from_fn(move || {
        rest = rest.trim_start_matches([' ', '\r', '\n', '\t', ',']);
        if rest.is_empty() || rest.starts_with(';') {
            return None;
        }
        if let Some(quoted) = rest.strip_prefix('"') {
            let (token, after) = quoted.split_once('"').unwrap_or((quoted, ""));
            rest = after;
            return Some(token);
        }
        let end = rest.find([' ', '\r', '\n', '\t', ',', ';', '"']).unwrap_or(rest.len());
        let (token, after) = rest.split_at(end);
        rest = after;
        Some(token)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const HEAD: &str = "CHARSET=\"ANSI\";\nLANGUAGE=\"sv\";\nTITLE=\"Folkmängd efter \"\n\"kommun\";\n\
        TITLE[en]=\"Population\";\nCONTENTS=\"Folkmängd\";\nUNITS=\"antal\";\nSTUB=\"kommun\";\nHEADING=\"år\";\n\
        VALUES(\"kommun\")=\"Provby\",\"Exempelby; norra\";\nCODES(\"kommun\")=\"01\",\"02\";\n\
        VALUES(\"år\")=\"2023\",\"2024\";\nNOTE(\"kommun\")=\"Påhittade.\";\nCONTACT=\"Anna \"Anki\" Ek\";\n";

    fn rows(table: &Table) -> Vec<String> {
        (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")).collect()
    }

    #[test]
    fn each_number_has_a_row_with_all_that_it_is_about() {
        let table = read(&format!("{HEAD}DATA=\n1 2\n\"..\" 4;\n")).unwrap();
        let expected = [
            "Provby|2023|1",
            "Provby|2024|2",
            "Exempelby; norra|2023|..",
            "Exempelby; norra|2024|4",
        ];
        assert_eq!(rows(&table), expected);
        assert_eq!(table.title(), Some("Folkmängd efter kommun"));
        let column = table.column("Folkmängd").unwrap();
        assert_eq!((column.unit(), column.kind()), (Some("antal"), crate::Kind::Number));
        assert_eq!(table.column("kommun").unwrap().description(), Some("Påhittade."));
        assert!(table.notes().is_empty(), "{:?}", table.notes());
    }

    #[test]
    fn combinations_may_be_left_out() {
        let table = read(&format!("{HEAD}KEYS(\"kommun\")=CODES;\nDATA=\n\"02\",3 4;")).unwrap();
        assert_eq!(rows(&table), ["Exempelby; norra|2023|3", "Exempelby; norra|2024|4"]);
        assert!(table.notes().is_empty(), "{:?}", table.notes());
    }

    #[test]
    fn a_file_that_was_cut_off_says_so() {
        for data in ["1 2 3", "1 2 3 4 5", ""] {
            let table = read(&format!("{HEAD}DATA=\n{data}")).unwrap();
            assert_eq!(table.notes().len(), 1, "{data}: {:?}", table.notes());
        }
        assert!(read("CHARSET=\"ANSI\";DATA=1 2;").is_err());
    }
}
