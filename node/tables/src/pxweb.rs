//! Builds queries for `PxWeb`, the official statistics API, and converts its responses to files.
//!
//! A server limits the number of cells per request. For a larger table, the query selects the
//! newest periods with all values of the other variables. If a single period is too large, the
//! variables with the most values are truncated to a common length. The selection for each variable
//! is recorded as a note in the file, so that users can see that the table is partial and which
//! codes to query for the rest.
//!
//! Invariants: the same table gives the same query, and the same data gives the same bytes,
//! whenever it is fetched. A partial table is always marked as such.

use std::collections::BTreeMap;

use serde::Deserialize;
use serde_json::json;

use crate::limits::COLUMNS_MAX;
use crate::read::{px, text};

/// The longest description of a table: one with a hundred thousand products has 3 MB. Reading
/// it takes at most nine times as much memory, for a list of empty texts.
pub const METADATA_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The longest answer: 100,000 numbers take some hundred thousand bytes, and the names of as
/// many values some millions.
pub const ANSWER_BYTES_MAX: usize = 32 * 1024 * 1024;

/// What a server says of a table, in version 1 of the API.
#[derive(Deserialize)]
struct Metadata {
    variables: Vec<Variable>,
}

/// What it says in version 2: a JSON-stat dataset without numbers.
#[derive(Deserialize)]
struct Dataset {
    /// The codes of its variables, in their order.
    id: Vec<String>,
    dimension: BTreeMap<String, Dimension>,
    #[serde(default)]
    role: Roles,
}

#[derive(Default, Deserialize)]
struct Roles {
    #[serde(default)]
    time: Vec<String>,
}

#[derive(Deserialize)]
struct Dimension {
    label: Option<String>,
    category: Category,
}

#[derive(Deserialize)]
struct Category {
    index: Option<Places>,
    #[serde(default)]
    label: BTreeMap<String, String>,
}

/// Codes in their order, or with their places in it.
#[derive(Deserialize)]
#[serde(untagged)]
enum Places {
    Listed(Vec<String>),
    Numbered(BTreeMap<String, u64>),
}

impl Dataset {
    fn variables(self) -> Option<Vec<Variable>> {
        let Self { id, mut dimension, role } = self;
        let variable = |code: String| {
            let Dimension { label, category } = dimension.remove(&code)?;
            let Category { index, label: mut names } = category;
            let values = match index {
                Some(Places::Listed(codes)) => codes,
                Some(Places::Numbered(places)) => {
                    let mut codes: Vec<_> = places.into_iter().collect();
                    codes.sort_by_key(|(_, place)| *place);
                    codes.into_iter().map(|(code, _)| code).collect()
                }
                // With one value there need not be an order.
                None => names.keys().cloned().collect(),
            };
            let name = |value: &String| names.remove(value).unwrap_or_else(|| value.clone());
            let names = values.iter().map(name).collect();
            Some(Variable {
                text: label.unwrap_or_else(|| code.clone()),
                names,
                values: Some(values),
                time: role.time.contains(&code),
                code,
            })
        };
        id.into_iter().map(variable).collect()
    }
}

/// What it says of a variable, as far as it is needed.
#[derive(Deserialize)]
struct Variable {
    code: String,
    text: String,
    /// Nothing, where there are more than the server lists.
    values: Option<Vec<String>>,
    /// What these are called.
    #[serde(default, rename = "valueTexts")]
    names: Vec<String>,
    #[serde(default)]
    time: bool,
}

/// Which numbers of a table to ask for.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    chosen: Vec<Chosen>,
    version: Version,
}

/// Which API a server has.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Version {
    One,
    Two,
}

/// What is asked for of a variable.
#[derive(Debug, Clone, PartialEq, Eq)]
struct Chosen {
    name: String,
    values: Vec<String>,
    extent: Extent,
}

/// How much of a variable a table has.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Extent {
    /// What the variable is called in questions to the server.
    pub code: String,
    /// How many of its values the table has.
    pub taken: usize,
    /// How many there are.
    pub of: usize,
    /// The first and the last period, where it is the time.
    pub periods: Option<(String, String)>,
}

impl Plan {
    /// Reads what a server says of a table, and chooses at most so many numbers of it.
    /// Returns nothing where that is no table of which all values are listed.
    pub fn new(metadata: &[u8], cells_max: u64) -> Option<Self> {
        let (mut variables, version) = match serde_json::from_slice(metadata) {
            Ok(Metadata { variables }) => (variables, Version::One),
            Err(_) => {
                (serde_json::from_slice::<Dataset>(metadata).ok()?.variables()?, Version::Two)
            }
        };
        let said = variables.iter().position(|variable| variable.time);
        // Servers that were fed with files by hand often do not say which it is.
        let time = said.or_else(|| variables.iter().rposition(Variable::has_periods));
        for (place, variable) in variables.iter_mut().enumerate() {
            variable.time = time == Some(place);
        }
        let counts: Option<Vec<usize>> =
            variables.iter().map(|variable| Some(variable.values.as_ref()?.len())).collect();
        let counts = counts.filter(|counts| {
            (1..COLUMNS_MAX).contains(&counts.len()) && counts.iter().all(|count| *count > 0)
        })?;
        let taken = fitting(&counts, time, cells_max);
        let chosen = variables.into_iter().zip(taken).map(|(variable, taken)| variable.cut(taken));
        Some(Self { chosen: chosen.collect(), version })
    }

    /// Returns whether a part is asked for, and not all.
    pub fn is_part(&self) -> bool {
        self.chosen.iter().any(|one| one.extent.is_part())
    }

    /// Returns the question, as it is sent to the address of the table.
    pub fn question(&self) -> String {
        if self.version == Version::Two {
            let selection = |one: &Chosen| {
                let all = ["*".to_owned()];
                let values = if one.extent.is_part() { &one.values[..] } else { &all[..] };
                json!({ "variableCode": one.extent.code, "valueCodes": values })
            };
            let selection: Vec<_> = self.chosen.iter().map(selection).collect();
            return json!({ "selection": selection }).to_string();
        }
        let query: Vec<_> = self
            .chosen
            .iter()
            .map(|one| {
                let selection = if one.extent.is_part() {
                    json!({ "filter": "item", "values": one.values })
                } else {
                    json!({ "filter": "all", "values": ["*"] })
                };
                json!({ "code": one.extent.code, "selection": selection })
            })
            .collect();
        json!({ "query": query, "response": { "format": "px" } }).to_string()
    }

    /// Makes a file of the answer: in UTF-8, with notes on what was taken, and without the
    /// moment at which the server wrote it, or it would be another each time. Returns nothing
    /// where the answer is no table.
    pub fn file(&self, answer: &[u8], address: &str) -> Option<Vec<u8>> {
        let text = text::decode(answer)?.text;
        if !px::is_px(&text) {
            return None;
        }
        let (head, data) = text.split_at(text.find("\nDATA=")? + 1);
        let is_swedish = head.contains("LANGUAGE=\"sv\"");
        let mut head = without(head, "CREATION-DATE=");
        head = without(&head, "CODEPAGE=").replacen(';', ";\nCODEPAGE=\"utf-8\";", 1);
        for one in &self.chosen {
            let about = format!("NOTEX(\"{}\")=\"", one.name.replace('"', "'"));
            head = noted(&head, &about, &one.extent.describe(is_swedish));
        }
        if self.is_part() {
            let (part, whole) = if is_swedish {
                ("Det här är en del av tabellen.", "Hela finns på")
            } else {
                ("This is a part of the table.", "All of it is at")
            };
            head = noted(&head, "NOTEX=\"", &format!("{part} {whole} {address}"));
        }
        Some([head.as_bytes(), data.as_bytes()].concat())
    }
}

impl Variable {
    /// Returns what people call its values: some servers merely number them.
    fn names(&self) -> &[String] {
        let values = self.values.as_deref().unwrap_or_default();
        if self.names.len() == values.len() { &self.names } else { values }
    }

    /// Returns whether all its values begin with a year.
    fn has_periods(&self) -> bool {
        let begins_with_year = |name: &String| {
            let (year, rest) = name.split_at_checked(4).unwrap_or_default();
            let is_year = year.parse().is_ok_and(|year: u16| (1700..2200).contains(&year));
            is_year && !rest.starts_with(|c: char| c.is_ascii_digit())
        };
        !self.names().is_empty() && self.names().iter().all(begins_with_year)
    }

    /// Chooses so many of its values: the newest periods, or the first of others.
    fn cut(self, taken: usize) -> Chosen {
        let newest_last = self.time && self.names().first() <= self.names().last();
        let mut values = self.values.unwrap_or_default();
        let of = values.len();
        if newest_last {
            values.drain(..of - taken);
        }
        values.truncate(taken);
        let ends = values.first().cloned().zip(values.last().cloned());
        let ends =
            ends.map(|(first, last)| if newest_last { (first, last) } else { (last, first) });
        let periods = ends.filter(|_| self.time);
        let extent = Extent { code: self.code, taken, of, periods };
        Chosen { name: self.text, values, extent }
    }
}

/// Returns how many values to take of each variable.
fn fitting(counts: &[usize], time: Option<usize>, cells_max: u64) -> Vec<usize> {
    let cells = |counts: &[usize]| {
        let count = |count: &usize| u64::try_from(*count).unwrap_or(u64::MAX);
        counts.iter().map(count).fold(1, u64::saturating_mul)
    };
    let mut taken = counts.to_vec();
    if cells(&taken) <= cells_max {
        return taken;
    }
    if let Some(periods) = time.and_then(|time| taken.get_mut(time)) {
        let all = core::mem::replace(periods, 1);
        let fit = usize::try_from(cells_max / cells(&taken).max(1)).unwrap_or(usize::MAX);
        if let Some(periods) = time.and_then(|time| taken.get_mut(time)) {
            *periods = fit.clamp(1, all);
        }
    }
    // The most values that every variable may have, found by halves.
    let capped =
        |most: usize| -> Vec<usize> { taken.iter().map(|count| (*count).min(most)).collect() };
    let (mut fits, mut too_many) = (1, taken.iter().max().map_or(1, |most| most + 1));
    while fits + 1 < too_many {
        let middle = fits + (too_many - fits) / 2;
        if cells(&capped(middle)) <= cells_max {
            fits = middle;
        } else {
            too_many = middle;
        }
    }
    capped(fits)
}

impl Extent {
    /// Returns whether the table lacks some of its values.
    pub const fn is_part(&self) -> bool {
        self.taken < self.of
    }

    /// Says how much it is: `the newest 5 of 55`.
    pub fn words(&self, is_swedish: bool) -> String {
        let Self { taken, of, .. } = self;
        match (self.is_part(), self.periods.is_some(), is_swedish) {
            (false, _, true) => format!("alla {of}"),
            (false, _, false) => format!("all {of}"),
            (true, true, true) => format!("de senaste {taken} av {of}"),
            (true, true, false) => format!("the newest {taken} of {of}"),
            (true, false, true) => format!("de första {taken} av {of}"),
            (true, false, false) => format!("the first {taken} of {of}"),
        }
    }

    /// Says all of it, in a form that [`read`](Self::read) understands.
    fn describe(&self, is_swedish: bool) -> String {
        let periods = self.periods.as_ref().map(|(first, last)| format!("{first}–{last}, "));
        format!("{}: {}{}", self.code, periods.unwrap_or_default(), self.words(is_swedish))
    }

    /// Returns the part of a question that asks for as much of a variable, but of the time for
    /// the newest period alone; nothing where its names could end a text in a program.
    pub fn question(&self) -> Option<String> {
        let is_plain = |text: &str| text.chars().all(|c| c.is_alphanumeric() || "_-. ".contains(c));
        let (filter, value) = match &self.periods {
            Some((_, last)) => ("item", last.clone()),
            None if self.is_part() => ("top", self.taken.to_string()),
            None => return is_plain(&self.code).then(|| selection(&self.code, "all", "*")),
        };
        let names = is_plain(&self.code) && is_plain(&value);
        names.then(|| selection(&self.code, filter, &value))
    }

    /// Reads it from the description of a column; `None` where that says something else.
    pub fn read(description: &str) -> Option<Self> {
        let (code, said) = description.lines().next()?.split_once(": ")?;
        let (periods, words) = match said.rsplit_once(", ") {
            Some((periods, words)) => (Some(periods.split_once('–')?), words),
            None => (None, said),
        };
        let words: Vec<&str> = words.split(' ').collect();
        let (taken, of) = match words.as_slice() {
            ["alla" | "all", of] => (*of, *of),
            ["de" | "the", "senaste" | "newest" | "första" | "first", taken, "av" | "of", of] => {
                (*taken, *of)
            }
            _ => return None,
        };
        let periods = periods.map(|(first, last)| (first.to_owned(), last.to_owned()));
        let (taken, of) = (taken.parse().ok()?, of.parse().ok()?);
        Some(Self { code: code.to_owned(), taken, of, periods })
    }
}

fn selection(code: &str, filter: &str, value: &str) -> String {
    let selection = format!(r#"{{"filter": "{filter}", "values": ["{value}"]}}"#);
    format!(r#"{{"code": "{code}", "selection": {selection}}}"#)
}

/// Removes a keyword with its value, which has no semicolon in it.
fn without(head: &str, keyword: &str) -> String {
    let Some((before, rest)) = head.split_once(keyword) else { return head.to_owned() };
    let after = rest.split_once(';').map_or("", |(_, after)| after);
    format!("{before}{}", after.trim_start_matches(['\r', '\n']))
}

/// Puts a note before what is said there already.
fn noted(head: &str, keyword: &str, note: &str) -> String {
    let note = note.replace('"', "'");
    match head.split_once(&format!("\n{keyword}")) {
        Some((before, after)) => format!("{before}\n{keyword}{note}#{after}"),
        None => format!("{head}{keyword}{note}\";\n"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hint, read};

    fn metadata(counts: &[(&str, usize)]) -> String {
        let variables: Vec<_> = counts
            .iter()
            .map(|(code, count)| {
                let values: Vec<String> = (0..*count).map(|n| format!("{}", 1_000 + n)).collect();
                json!({ "code": code, "text": code.to_lowercase(), "values": values,
                    "valueTexts": values, "time": *code == "Tid", "elimination": true })
            })
            .collect();
        json!({ "title": "Folkmängd", "variables": variables }).to_string()
    }

    fn taken(counts: &[(&str, usize)], cells_max: u64) -> Vec<usize> {
        let plan = Plan::new(metadata(counts).as_bytes(), cells_max).unwrap();
        plan.chosen.iter().map(|one| one.extent.taken).collect()
    }

    #[test]
    fn the_newest_periods_are_taken_with_everything_else() {
        let table = [("Region", 312), ("Kon", 2), ("Tid", 55)];
        assert_eq!(taken(&table, 100_000), [312, 2, 55]);
        assert_eq!(taken(&table, 10_000), [312, 2, 16]);
        assert_eq!(taken(&table, 624), [312, 2, 1]);
    }

    #[test]
    fn periods_are_known_by_their_names_where_a_server_does_not_say_which_they_are() {
        let table = |years: [&str; 3]| {
            let variables = json!([
                { "code": "Postnummer", "text": "postnummer", "values": ["18231", "18232"] },
                { "code": "År", "text": "år", "values": ["0", "1", "2"], "valueTexts": years },
            ]);
            Plan::new(json!({ "variables": variables }).to_string().as_bytes(), 4).unwrap()
        };
        for (years, newest) in
            [(["2022", "2023", "2024"], ["1", "2"]), (["2024", "2023", "2022"], ["0", "1"])]
        {
            assert_eq!(table(years).chosen[1].values, newest, "{years:?}");
        }
        assert_eq!(table(["2024", "2023", "2022"]).chosen[0].extent.periods, None);
    }

    #[test]
    fn what_is_too_much_in_one_period_is_cut_evenly() {
        let table = [("Region", 312), ("Alder", 101), ("Kon", 2), ("Tid", 55)];
        assert_eq!(taken(&table, 10_000), [70, 70, 2, 1]);
        assert_eq!(taken(&table, 1), [1, 1, 1, 1]);
        assert_eq!(taken(&[("Region", 300)], 7), [7], "there need not be a time");
        for cells_max in 1..400 {
            let cells: usize = taken(&table, cells_max).iter().product();
            assert!(cells <= usize::try_from(cells_max).unwrap(), "{cells_max}: {cells}");
        }
    }

    #[test]
    fn the_question_names_the_values_of_what_is_cut_alone() {
        let plan = Plan::new(metadata(&[("Kon", 2), ("Tid", 5)]).as_bytes(), 4).unwrap();
        let question: serde_json::Value = serde_json::from_str(&plan.question()).unwrap();
        let expected = json!({
            "query": [
                { "code": "Kon", "selection": { "filter": "all", "values": ["*"] } },
                { "code": "Tid", "selection": { "filter": "item", "values": ["1003", "1004"] } },
            ],
            "response": { "format": "px" },
        });
        assert_eq!(question, expected);
    }

    #[test]
    fn a_server_of_version_2_is_asked_in_its_own_words() {
        let metadata = json!({
            "version": "2.0", "class": "dataset", "label": "Folkmängd efter kön och år",
            "id": ["Kon", "Tid"], "size": [2, 3], "role": { "time": ["Tid"] },
            "dimension": {
                "Kon": { "label": "kön", "category": {
                    "index": ["2", "1"], "label": { "1": "män", "2": "kvinnor" } } },
                "Tid": { "label": "år", "category": {
                    "index": { "2026": 2, "2024": 0, "2025": 1 },
                    "label": { "2024": "2024", "2025": "2025", "2026": "2026" } } },
            },
        });
        let plan = Plan::new(metadata.to_string().as_bytes(), 4).unwrap();
        let question: serde_json::Value = serde_json::from_str(&plan.question()).unwrap();
        let expected = json!({ "selection": [
            { "variableCode": "Kon", "valueCodes": ["*"] },
            { "variableCode": "Tid", "valueCodes": ["2025", "2026"] },
        ] });
        assert_eq!(question, expected);
        let periods = Some(("2025".to_owned(), "2026".to_owned()));
        assert_eq!((&*plan.chosen[1].name, &plan.chosen[1].extent.periods), ("år", &periods));
    }

    #[test]
    fn menus_errors_and_unlisted_values_are_no_tables() {
        let unlisted =
            r#"{"title": "x", "variables": [{"code": "a", "text": "a", "values": null}]}"#;
        let empty = r#"{"title": "x", "variables": []}"#;
        for other in [r#"[{"id": "BE", "type": "l"}]"#, r#"{"error": "x"}"#, unlisted, empty, "<"] {
            assert_eq!(Plan::new(other.as_bytes(), 10), None, "{other}");
        }
    }

    const ANSWER: &str = "CHARSET=\"ANSI\";\r\nAXIS-VERSION=\"2010\";\r\nCODEPAGE=\"iso-8859-1\";\r\n\
        LANGUAGE=\"sv\";\r\nCREATION-DATE=\"20260103 08:15\";\r\nTITLE=\"Folkmängd\";\r\n\
        CONTENTS=\"Folkmängd\";\r\nSTUB=\"kon\";\r\nHEADING=\"tid\";\r\n\
        VALUES(\"kon\")=\"män\",\"kvinnor\";\r\nVALUES(\"tid\")=\"1003\",\"1004\";\r\n\
        NOTEX(\"kon\")=\"Juridiskt kön.\";\r\nDATA=\r\n1 2\r\n3 4;\r\n";

    #[test]
    fn the_same_numbers_are_the_same_file_which_says_what_it_lacks() {
        let plan = Plan::new(metadata(&[("Kon", 2), ("Tid", 5)]).as_bytes(), 4).unwrap();
        let (old, _, _) = encoding_rs::WINDOWS_1252.encode(ANSWER);
        let file = plan.file(&old, "https://a.example/T").unwrap();
        let later = ANSWER.replace("20260103", "20260104");
        assert_eq!(plan.file(later.as_bytes(), "https://a.example/T").unwrap(), file);

        let tables = read(&file, Hint::default()).unwrap();
        let table = &tables[0];
        assert_eq!(table.row(3).collect::<Vec<_>>(), ["kvinnor", "1004", "4"]);
        let said = |name: &str| table.column(name).unwrap().description().unwrap().to_owned();
        assert_eq!(said("kon"), "Kon: alla 2\nJuridiskt kön.");
        assert_eq!(said("tid"), "Tid: 1003–1004, de senaste 2 av 5");
        let notes = format!("{:?}", table.notes());
        assert!(notes.contains("en del av tabellen. Hela finns på https://a.example/T"), "{notes}");
        assert_eq!(plan.file(b"{\"error\": \"Parameter error\"}", ""), None);
    }

    #[test]
    fn what_is_said_of_a_variable_is_understood_again() {
        let plan = Plan::new(metadata(&[("Region", 30), ("Tid", 5)]).as_bytes(), 20).unwrap();
        let whole = Plan::new(metadata(&[("Region", 30), ("Tid", 5)]).as_bytes(), 999).unwrap();
        for one in plan.chosen.iter().chain(&whole.chosen) {
            for is_swedish in [true, false] {
                let said = one.extent.describe(is_swedish);
                assert_eq!(Extent::read(&said).as_ref(), Some(&one.extent), "{said}");
            }
        }
        for other in ["", "Folkmängd den 31 december", "Obs: alla", "Region: de nya 3 av 4"] {
            assert_eq!(Extent::read(other), None, "{other}");
        }
    }
}
