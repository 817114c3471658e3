//! Builds queries for `PxWeb`, the official statistics API, and converts its responses to files.
//!
//! A server limits the number of cells per request. `whole` fetches a larger table in several
//! requests. If that takes too many, a [`Plan`] selects the
//! newest periods with all values of the other variables. If a single period is too large, the
//! variables with the most values are truncated to a common length. The selection for each variable
//! is recorded as a note in the file, so that users can see that the table is partial and which
//! codes to query for the rest.
//!
//! Version 1 omits the values of a large variable from its description. [`counting_queries`] counts
//! them first. [`Identity`] recognises a table in version 2 after version 1 has closed.
//!
//! Invariants: the same table gives the same query, and the same data gives the same bytes,
//! whenever it is fetched. A partial table is always marked as such.

mod config;
mod description;
mod identity;
mod response;
pub(super) mod whole;

use serde_json::{Value, json};

pub use self::config::ServerLimits;
pub use self::description::is_description;
use self::description::{Description, Variable, Version};
pub use self::identity::{Identity, Leads, Likeness, search_hits};
use self::response::{Response, ReturnedVariable, with_note, without_statement};

/// The maximum size of a table's description. One with 100,000 products has 3 MB. Parsing takes at
/// most nine times as much memory, for a list of empty strings.
pub const METADATA_BYTES_MAX: usize = 4 * 1024 * 1024;

/// The maximum size of a response. 100,000 numbers take a few hundred kilobytes, and as many value
/// labels take a few megabytes.
pub const ANSWER_BYTES_MAX: usize = 32 * 1024 * 1024;

/// The maximum number of variables whose values are counted, at one request each. Two such
/// variables already make a million cells.
const COUNTED_MAX: usize = 4;

/// The selection of a table's cells to request.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Plan {
    chosen: Vec<SelectedValues>,
    version: Version,
}

/// The selected values of one variable.
#[derive(Debug, Clone, PartialEq, Eq)]
struct SelectedValues {
    name: String,
    /// Empty if the server does not list them.
    values: Vec<String>,
    is_time: bool,
    extent: Extent,
}

/// The part of a variable's values that a table includes.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Extent {
    /// The variable's code in queries to the server.
    pub code: String,
    /// The number of values that the table includes.
    pub taken: usize,
    /// The total number of values, or [`UNCOUNTED`](Self::UNCOUNTED).
    pub of: usize,
    /// The first and the last period, for a time variable.
    pub periods: Option<(String, String)>,
}

/// Returns a query for each variable whose values a description omits. It selects all values of
/// that variable and one of each other. [`count_values`] reads the response.
pub fn counting_queries(metadata: &[u8]) -> Vec<String> {
    let Some(description) = Description::parse(metadata) else { return Vec::new() };
    let query = |counted: &Variable| {
        version_1_query(description.variables.iter().map(|variable| {
            let selection = if core::ptr::eq(variable, counted) {
                json!({ "filter": "all", "values": ["*"] })
            } else if let Some([first, ..]) = variable.values.as_deref() {
                json!({ "filter": "item", "values": [first] })
            } else {
                json!({ "filter": "top", "values": ["1"] })
            };
            (variable.code.as_str(), selection)
        }))
    };
    description.unlisted().take(COUNTED_MAX).map(query).collect()
}

/// Returns the number of values in the response to one of the [`counting_queries`].
pub fn count_values(metadata: &[u8], query: usize, answer: &[u8]) -> Option<usize> {
    let Description { variables, .. } = Description::parse(metadata)?;
    let codes_and_names: Vec<_> =
        variables.iter().map(|variable| (&*variable.code, &*variable.text)).collect();
    let names: Vec<_> = codes_and_names.iter().map(|(_, name)| *name).collect();
    let returned = Response::parse(answer, &names, "")?.variables(&codes_and_names);
    // There is one query for each variable whose values are not listed, in order.
    let mut unlisted =
        variables.iter().zip(returned).filter(|(variable, _)| variable.values.is_none());
    let (_, counted) = unlisted.nth(query)?;
    let count = counted?.values.len();
    (count > 0).then_some(count)
}

fn version_1_query<'a>(selections: impl Iterator<Item = (&'a str, Value)>) -> String {
    let part = |(code, selection)| json!({ "code": code, "selection": selection });
    let query: Vec<_> = selections.map(part).collect();
    json!({ "query": query, "response": { "format": "px" } }).to_string()
}

impl Plan {
    /// Parses a table's description and selects at most `cells_max` cells. Returns `None` if it
    /// describes no table, or omits the values of a variable.
    pub fn new(metadata: &[u8], cells_max: u64) -> Option<Self> {
        let description = Description::parse(metadata)?;
        let is_listed = description.unlisted().next().is_none();
        is_listed.then(|| Self::select(description, cells_max, &[]))
    }

    /// Like [`new`](Self::new), but accepts omitted values. `counts` has the results of the
    /// [`counting_queries`], with `None` for a variable that was too large to count.
    pub fn with_counts(metadata: &[u8], cells_max: u64, counts: &[Option<usize>]) -> Option<Self> {
        Some(Self::select(Description::parse(metadata)?, cells_max, counts))
    }

    fn select(description: Description, cells_max: u64, counts: &[Option<usize>]) -> Self {
        let Description { version, variables } = description;
        let mut counts = counts.iter().copied();
        let value_count = |variable: &Variable| match &variable.values {
            Some(values) => values.len(),
            None => counts.next().flatten().map_or(Extent::UNCOUNTED, |count| count.max(1)),
        };

        let sizes: Vec<usize> = variables.iter().map(value_count).collect();
        let time_index = variables.iter().position(|variable| variable.time);

        // The server reads the number of values to take as a 32-bit integer.
        let selected_counts =
            counts_within_limit(&sizes, time_index, cells_max.min(i32::MAX.unsigned_abs().into()));
        let chosen = variables.into_iter().zip(selected_counts.into_iter().zip(sizes));
        let chosen = chosen.map(|(variable, (selected_count, total_count))| {
            SelectedValues::new(variable, selected_count, total_count)
        });
        Self { chosen: chosen.collect(), version }
    }

    /// Returns whether the query selects only a part of the table.
    pub fn is_part(&self) -> bool {
        self.chosen.iter().any(|selected| selected.extent.is_part())
    }

    /// Returns the query, as it is sent to the table's URL.
    pub fn question(&self) -> String {
        if self.version == Version::Two {
            let selection = |selected: &SelectedValues| {
                let all = ["*".to_owned()];
                let values =
                    if selected.extent.is_part() { &selected.values[..] } else { &all[..] };
                json!({ "variableCode": selected.extent.code, "valueCodes": values })
            };
            let selection: Vec<_> = self.chosen.iter().map(selection).collect();
            return json!({ "selection": selection }).to_string();
        }

        version_1_query(self.chosen.iter().map(|selected| {
            let selection = if !selected.extent.is_part() {
                json!({ "filter": "all", "values": ["*"] })
            } else if selected.values.is_empty() {
                // This takes the newest values of a time variable, and the first of any other.
                json!({ "filter": "top", "values": [selected.extent.taken.to_string()] })
            } else {
                json!({ "filter": "item", "values": selected.values })
            };
            (selected.extent.code.as_str(), selection)
        }))
    }

    /// Converts the response to a file: in UTF-8 and the requested language, with notes on the
    /// selection, and without its creation time, which would make every download differ. Returns
    /// `None` if the response is not a table.
    pub fn file(&self, answer: &[u8], address: &str) -> Option<Vec<u8>> {
        let codes_and_names: Vec<_> =
            self.chosen.iter().map(|selected| (&*selected.extent.code, &*selected.name)).collect();
        let names: Vec<_> = codes_and_names.iter().map(|(_, name)| *name).collect();
        let response = Response::parse(answer, &names, address)?;
        let is_swedish = response.head.contains("LANGUAGE=\"sv\"");

        let mut head = without_statement(&response.head, "CREATION-DATE=");
        head = without_statement(&head, "CODEPAGE=").replacen(';', ";\nCODEPAGE=\"utf-8\";", 1);

        let mut is_part = false;
        for (selected, returned) in self.chosen.iter().zip(response.variables(&codes_and_names)) {
            let extent = selected.extent_in(returned.as_ref());
            let name =
                returned.map_or_else(|| selected.name.replace('"', "'"), |variable| variable.name);
            head = with_note(&head, &format!("NOTEX(\"{name}\")=\""), &extent.describe(is_swedish));
            is_part |= extent.is_part();
        }

        if is_part {
            let (notice, reference) = if is_swedish {
                ("Det här är en del av tabellen.", "Hela finns på")
            } else {
                ("This is a part of the table.", "All of it is at")
            };
            head = with_note(&head, "NOTEX=\"", &format!("{notice} {reference} {address}"));
        }
        Some([head, response.data].concat().into_bytes())
    }
}

impl SelectedValues {
    /// Selects some of a variable's values: the newest periods, or the first of others.
    fn new(variable: Variable, selected_count: usize, total_count: usize) -> Self {
        let newest_last = variable.time && variable.names().first() <= variable.names().last();
        let mut values = variable.values.unwrap_or_default();
        if newest_last {
            values.drain(..values.len().saturating_sub(selected_count));
        }
        values.truncate(selected_count);

        let periods = match (values.first(), values.last()) {
            _ if !variable.time => None,
            (Some(oldest), Some(newest)) if newest_last => Some((oldest.clone(), newest.clone())),
            (Some(newest), Some(oldest)) => Some((oldest.clone(), newest.clone())),
            _ => None,
        };
        let extent =
            Extent { code: variable.code, taken: selected_count, of: total_count, periods };
        Self { name: variable.text, values, is_time: variable.time, extent }
    }

    /// Returns the extent that the response really has, which may differ from the query's.
    fn extent_in(&self, returned: Option<&ReturnedVariable>) -> Extent {
        let mut extent = self.extent.clone();
        let values = returned.map_or(&[][..], |returned| &returned.values);
        let (Some(first), Some(last)) = (values.first(), values.last()) else { return extent };
        // Fewer values than were asked for are all that there are.
        let is_exhausted = extent.of == Extent::UNCOUNTED && values.len() < extent.taken;
        let are_periods_known = !self.values.is_empty() && values.len() == extent.taken;
        if self.is_time && !are_periods_known {
            extent.periods = Some((first.min(last).clone(), first.max(last).clone()));
        }
        extent.taken = values.len();
        extent.of = if is_exhausted { values.len() } else { extent.of.max(values.len()) };
        extent
    }
}

/// Returns how many values to take of each variable.
fn counts_within_limit(counts: &[usize], time_index: Option<usize>, cells_max: u64) -> Vec<usize> {
    let mut selected = counts.to_vec();
    if cell_count(&selected) <= cells_max {
        return selected;
    }

    // Periods are dropped first. The others are cut only if a single period is too large.
    if let Some(periods) = time_index.and_then(|index| selected.get_mut(index)) {
        let others = counts.iter().enumerate().filter(|(index, _)| Some(*index) != time_index);
        let cells_per_period = cell_count(others.map(|(_, count)| count)).max(1);
        let periods_max = usize::try_from(cells_max / cells_per_period).unwrap_or(usize::MAX);
        *periods = periods_max.clamp(1, *periods);
    }
    with_largest_common_cap(&selected, cells_max)
}

fn cell_count<'a>(counts: impl IntoIterator<Item = &'a usize>) -> u64 {
    let widened = counts.into_iter().map(|count| u64::try_from(*count).unwrap_or(u64::MAX));
    widened.fold(1, u64::saturating_mul)
}

/// Caps all counts at the largest number that gives at most `cells_max` cells, by binary search.
fn with_largest_common_cap(counts: &[usize], cells_max: u64) -> Vec<usize> {
    let capped =
        |cap: usize| -> Vec<usize> { counts.iter().map(|count| (*count).min(cap)).collect() };
    let mut fitting_cap = 1;
    let mut too_large_cap = counts.iter().max().map_or(1, |most| most.saturating_add(1));
    while fitting_cap + 1 < too_large_cap {
        let middle = fitting_cap + (too_large_cap - fitting_cap) / 2;
        if cell_count(&capped(middle)) <= cells_max {
            fitting_cap = middle;
        } else {
            too_large_cap = middle;
        }
    }
    capped(fitting_cap)
}

impl Extent {
    /// The value of `of` for a variable with more values than the server returns at once.
    pub const UNCOUNTED: usize = usize::MAX;

    /// Returns whether the table lacks some of its values.
    pub const fn is_part(&self) -> bool {
        self.taken < self.of
    }

    /// Describes the extent in words: `the newest 5 of 55`.
    pub fn words(&self, is_swedish: bool) -> String {
        let selected = self.taken;
        let total = match (self.of, is_swedish) {
            (Self::UNCOUNTED, true) => format!("fler än {selected}"),
            (Self::UNCOUNTED, false) => format!("more than {selected}"),
            (total, _) => total.to_string(),
        };
        match (self.is_part(), self.periods.is_some(), is_swedish) {
            (false, _, true) => format!("alla {total}"),
            (false, _, false) => format!("all {total}"),
            (true, true, true) => format!("de senaste {selected} av {total}"),
            (true, true, false) => format!("the newest {selected} of {total}"),
            (true, false, true) => format!("de första {selected} av {total}"),
            (true, false, false) => format!("the first {selected} of {total}"),
        }
    }

    /// Describes the code, periods and extent in the form that [`read`](Self::read) parses.
    fn describe(&self, is_swedish: bool) -> String {
        let periods = self.periods.as_ref().map(|(first, last)| format!("{first}–{last}, "));
        format!("{}: {}{}", self.code, periods.unwrap_or_default(), self.words(is_swedish))
    }

    /// Returns the query fragment that selects the same values, or only the newest period of a time
    /// variable. Returns `None` if the code or value has characters that could end a string literal
    /// in example code.
    pub fn question(&self) -> Option<String> {
        let is_plain = |text: &str| text.chars().all(|c| c.is_alphanumeric() || "_-. ".contains(c));
        let (filter, value) = match &self.periods {
            Some((_, last)) => ("item", last.clone()),
            None if self.is_part() => ("top", self.taken.to_string()),
            None => return is_plain(&self.code).then(|| selection(&self.code, "all", "*")),
        };
        let is_safe = is_plain(&self.code) && is_plain(&value);
        is_safe.then(|| selection(&self.code, filter, &value))
    }

    /// Parses an extent from a column's description. Returns `None` for any other description.
    pub fn read(description: &str) -> Option<Self> {
        let (code, text) = description.lines().next()?.split_once(": ")?;
        let (periods, words) = match text.rsplit_once(", ") {
            Some((periods, words)) => (Some(periods.split_once('–')?), words),
            None => (None, text),
        };

        let words: Vec<&str> = words.split(' ').collect();
        let (selected_count, total_count) = match words.as_slice() {
            ["alla" | "all", total] => (*total, total.parse().ok()?),
            [
                "de" | "the",
                "senaste" | "newest" | "första" | "first",
                selected,
                "av" | "of",
                total @ ..,
            ] => match total {
                [total] => (*selected, total.parse().ok()?),
                ["fler" | "more", "än" | "than", _] => (*selected, Self::UNCOUNTED),
                _ => return None,
            },
            _ => return None,
        };

        let periods = periods.map(|(first, last)| (first.to_owned(), last.to_owned()));
        let selected_count = selected_count.parse().ok()?;
        Some(Self { code: code.to_owned(), taken: selected_count, of: total_count, periods })
    }
}

fn selection(code: &str, filter: &str, value: &str) -> String {
    let selection = format!(r#"{{"filter": "{filter}", "values": ["{value}"]}}"#);
    format!(r#"{{"code": "{code}", "selection": {selection}}}"#)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Hint, read};

    /// Describes a table with so many values of each variable, from "1000" on. `Tid` is its time.
    fn metadata_with_counts(counts: &[(&str, usize)]) -> String {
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

    fn plan_within(counts: &[(&str, usize)], cells_max: u64) -> Plan {
        Plan::new(metadata_with_counts(counts).as_bytes(), cells_max).unwrap()
    }

    /// Returns how many values of each variable a plan takes.
    fn values_taken(counts: &[(&str, usize)], cells_max: u64) -> Vec<usize> {
        plan_within(counts, cells_max).chosen.iter().map(|variable| variable.extent.taken).collect()
    }

    fn parse_query(query: &str) -> Value {
        serde_json::from_str(query).unwrap()
    }

    fn read_table(file: &[u8]) -> crate::Table {
        read(file, Hint::default()).unwrap().remove(0)
    }

    #[test]
    fn the_newest_periods_are_taken_with_everything_else() {
        let table = [("Region", 312), ("Kon", 2), ("Tid", 55)];
        assert_eq!(values_taken(&table, 100_000), [312, 2, 55]);
        assert_eq!(values_taken(&table, 10_000), [312, 2, 16]);
        assert_eq!(values_taken(&table, 624), [312, 2, 1]);
    }

    #[test]
    fn an_undeclared_time_variable_is_found_by_its_labels() {
        let oldest_first = ["2022", "2023", "2024"];
        let newest_first = ["2024", "2023", "2022"];
        for (years, codes_of_two_newest) in [(oldest_first, ["1", "2"]), (newest_first, ["0", "1"])]
        {
            let metadata = json!({ "variables": [
                { "code": "Postnummer", "text": "postnummer", "values": ["18231", "18232"] },
                { "code": "År", "text": "år", "values": ["0", "1", "2"], "valueTexts": years },
            ] });
            let cells_max = 4;

            let plan = Plan::new(metadata.to_string().as_bytes(), cells_max).unwrap();

            assert_eq!(plan.chosen[1].values, codes_of_two_newest, "{years:?}");
            assert_eq!(plan.chosen[0].extent.periods, None, "postcodes are no periods");
        }
    }

    #[test]
    fn an_oversized_period_is_cut_evenly() {
        let table = [("Region", 312), ("Alder", 101), ("Kon", 2), ("Tid", 55)];

        assert_eq!(values_taken(&table, 10_000), [70, 70, 2, 1]);
        assert_eq!(values_taken(&table, 1), [1, 1, 1, 1]);
        assert_eq!(values_taken(&[("Region", 300)], 7), [7], "there need not be a time");
    }

    #[test]
    fn a_plan_never_has_more_cells_than_its_limit() {
        let table = [("Region", 312), ("Alder", 101), ("Kon", 2), ("Tid", 55)];

        for cells_max in 1..400 {
            let cells: usize = values_taken(&table, cells_max).iter().product();
            assert!(cells <= usize::try_from(cells_max).unwrap(), "{cells_max}: {cells}");
        }
    }

    #[test]
    fn the_query_lists_values_only_for_truncated_variables() {
        // The five periods are 1000 to 1004, and the limit leaves room for two of them.
        let cells_max = 4;
        let plan = plan_within(&[("Kon", 2), ("Tid", 5)], cells_max);

        let expected = json!({
            "query": [
                { "code": "Kon", "selection": { "filter": "all", "values": ["*"] } },
                { "code": "Tid", "selection": { "filter": "item", "values": ["1003", "1004"] } },
            ],
            "response": { "format": "px" },
        });
        assert_eq!(parse_query(&plan.question()), expected);
    }

    #[test]
    fn a_version_2_server_gets_a_version_2_query() {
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
        let cells_max = 4;

        let plan = Plan::new(metadata.to_string().as_bytes(), cells_max).unwrap();

        let expected = json!({ "selection": [
            { "variableCode": "Kon", "valueCodes": ["*"] },
            { "variableCode": "Tid", "valueCodes": ["2025", "2026"] },
        ] });
        assert_eq!(parse_query(&plan.question()), expected);
        let time = &plan.chosen[1];
        assert_eq!(time.name, "år");
        assert_eq!(time.extent.periods, Some(("2025".to_owned(), "2026".to_owned())));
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

    const RESPONSE_OF_TWO_SEXES_AND_PERIODS: &str = "CHARSET=\"ANSI\";\r\nAXIS-VERSION=\"2010\";\r\nCODEPAGE=\"iso-8859-1\";\r\n\
        LANGUAGE=\"sv\";\r\nCREATION-DATE=\"20260103 08:15\";\r\nTITLE=\"Folkmängd\";\r\n\
        CONTENTS=\"Folkmängd\";\r\nSTUB=\"kon\";\r\nHEADING=\"tid\";\r\n\
        VALUES(\"kon\")=\"män\",\"kvinnor\";\r\nVALUES(\"tid\")=\"1003\",\"1004\";\r\n\
        NOTEX(\"kon\")=\"Juridiskt kön.\";\r\nDATA=\r\n1 2\r\n3 4;\r\n";

    fn plan_for_both_sexes_in_two_of_five_periods() -> Plan {
        plan_within(&[("Kon", 2), ("Tid", 5)], 4)
    }

    #[test]
    fn the_file_depends_on_neither_the_encoding_nor_the_date_of_the_response() {
        let plan = plan_for_both_sexes_in_two_of_five_periods();
        let in_windows_1252 = encoding_rs::WINDOWS_1252.encode(RESPONSE_OF_TWO_SEXES_AND_PERIODS).0;
        let a_day_later = RESPONSE_OF_TWO_SEXES_AND_PERIODS.replace("20260103", "20260104");

        let first = plan.file(&in_windows_1252, "https://a.example/T").unwrap();
        let second = plan.file(a_day_later.as_bytes(), "https://a.example/T").unwrap();

        assert_eq!(first, second);
    }

    #[test]
    fn the_file_states_which_part_of_the_table_it_has() {
        let plan = plan_for_both_sexes_in_two_of_five_periods();

        let file =
            plan.file(RESPONSE_OF_TWO_SEXES_AND_PERIODS.as_bytes(), "https://a.example/T").unwrap();

        let expected =
            ["kon = Kon: alla 2\nJuridiskt kön.", "tid = Tid: 1003–1004, de senaste 2 av 5"];
        assert_eq!(column_descriptions(&file), expected);
        let table = read_table(&file);
        assert_eq!(table.row(3).collect::<Vec<_>>(), ["kvinnor", "1004", "4"]);
        let notes = format!("{:?}", table.notes());
        assert!(notes.contains("en del av tabellen. Hela finns på https://a.example/T"), "{notes}");
    }

    #[test]
    fn an_error_response_gives_no_file() {
        let plan = plan_for_both_sexes_in_two_of_five_periods();

        assert_eq!(plan.file(b"{\"error\": \"Parameter error\"}", ""), None);
    }

    fn column_descriptions(file: &[u8]) -> Vec<String> {
        let tables = read(file, Hint::default()).unwrap();
        let described =
            |column: &crate::Column| Some(format!("{} = {}", column.name(), column.description()?));
        tables[0].columns().iter().filter_map(described).collect()
    }

    /// Plans both sexes in two of five periods, by metadata that names them "sex" and "year".
    fn plan_in_english() -> Plan {
        let metadata = metadata_with_counts(&[("Kon", 2), ("Tid", 5)]);
        let metadata = metadata.replace("\"kon\"", "\"sex\"").replace("\"tid\"", "\"year\"");
        Plan::new(metadata.as_bytes(), 4).unwrap()
    }

    #[test]
    fn the_language_of_the_metadata_becomes_the_default_of_a_bilingual_response() {
        let english = "TITLE[en]=\"Population\";\r\nSTUB[en]=\"sex\";\r\nHEADING[en]=\"year\";\r\n\
            VALUES[en](\"sex\")=\"men\",\r\n\"women\";\r\nVALUES[en](\"year\")=\"1003\",\"1004\";\r\nDATA=";
        let swedish_and_english = RESPONSE_OF_TWO_SEXES_AND_PERIODS.replace("DATA=", english);

        let file = plan_in_english()
            .file(swedish_and_english.as_bytes(), "https://a.example/en/T")
            .unwrap();

        let expected =
            ["sex = Kon: all 2\nJuridiskt kön.", "year = Tid: 1003–1004, the newest 2 of 5"];
        assert_eq!(column_descriptions(&file), expected);
        let table = read_table(&file);
        assert_eq!(table.title(), Some("Population"));
        assert_eq!(table.row(3).collect::<Vec<_>>(), ["women", "1004", "4"]);
        let text = String::from_utf8(file).unwrap();
        assert!(text.contains("VALUES[sv](\"kon\")=\"män\""), "Swedish is kept as a translation");
    }

    #[test]
    fn without_a_translation_variables_are_found_by_position() {
        let only_swedish = RESPONSE_OF_TWO_SEXES_AND_PERIODS.as_bytes();

        let file = plan_in_english().file(only_swedish, "https://a.example/en/T").unwrap();

        assert_eq!(column_descriptions(&file)[1], "tid = Tid: 1003–1004, de senaste 2 av 5");
    }

    #[test]
    fn variables_are_found_by_code_in_any_order() {
        // Neither the order nor the names of the variables match those of the response.
        let in_other_order = metadata_with_counts(&[("Tid", 5), ("Kon", 2)]);
        let with_other_names = in_other_order.replace(r#""text":""#, r#""text":"x"#);
        let cells_max = 4;
        let plan = Plan::new(with_other_names.as_bytes(), cells_max).unwrap();
        let codes = "VARIABLECODE(\"kon\")=\"Kon\";\r\nVARIABLECODE(\"tid\")=\"Tid\";\r\nDATA=";
        let response_with_codes = RESPONSE_OF_TWO_SEXES_AND_PERIODS.replace("DATA=", codes);

        let file = plan.file(response_with_codes.as_bytes(), "").unwrap();

        assert_eq!(column_descriptions(&file)[1], "tid = Tid: 1003–1004, de senaste 2 av 5");
    }

    #[test]
    fn a_response_with_fewer_values_than_requested_is_a_part() {
        let plan =
            Plan::new(metadata_with_counts(&[("Kon", 3), ("Tid", 2)]).as_bytes(), 100).unwrap();
        let file = plan.file(RESPONSE_OF_TWO_SEXES_AND_PERIODS.as_bytes(), "").unwrap();
        assert!(column_descriptions(&file)[0].starts_with("kon = Kon: de första 2 av 3"));
        assert!(String::from_utf8(file).unwrap().contains("en del av tabellen"));
    }

    const METADATA_WITHOUT_PERIODS: &[u8] = br#"{"title": "x", "variables": [
            {"code": "Kon", "text": "kon", "values": ["1", "2"]},
            {"code": "Tid", "text": "tid", "time": true}]}"#;

    /// Returns the selections of `Kon` and `Tid` in a query.
    fn selections(query: &str) -> [Value; 2] {
        [0, 1].map(|at| parse_query(query)["query"][at]["selection"].clone())
    }

    fn select(filter: &str, value: &str) -> Value {
        json!({ "filter": filter, "values": [value] })
    }

    #[test]
    fn omitted_values_are_counted_by_a_query_for_one_value_of_the_other_variables() {
        let queries = counting_queries(METADATA_WITHOUT_PERIODS);
        assert_eq!(queries.len(), 1);
        assert_eq!(selections(&queries[0]), [select("item", "1"), select("all", "*")]);

        let response = RESPONSE_OF_TWO_SEXES_AND_PERIODS.as_bytes();
        let [first_query, missing_query] = [0, 1];
        assert_eq!(count_values(METADATA_WITHOUT_PERIODS, first_query, response), Some(2));
        assert_eq!(count_values(METADATA_WITHOUT_PERIODS, missing_query, response), None);
    }

    #[test]
    fn unlisted_periods_are_selected_and_described_by_their_count_if_it_is_known() {
        // Each period has two cells, and the response always has the periods 1003 and 1004.
        for (period_count, cells_max, selected_periods, extent) in [
            (Some(2), 4, select("all", "*"), "alla 2"),
            (Some(1500), 4, select("top", "2"), "de senaste 2 av 1500"),
            (None, 4, select("top", "2"), "de senaste 2 av fler än 2"),
            (None, 10, select("top", "5"), "alla 2"),
        ] {
            let plan =
                Plan::with_counts(METADATA_WITHOUT_PERIODS, cells_max, &[period_count]).unwrap();
            assert_eq!(selections(&plan.question()), [select("all", "*"), selected_periods]);

            let file = plan.file(RESPONSE_OF_TWO_SEXES_AND_PERIODS.as_bytes(), "").unwrap();
            let description = format!("Tid: 1003–1004, {extent}");
            assert_eq!(column_descriptions(&file)[1], format!("tid = {description}"));

            let is_swedish = true;
            assert_eq!(Extent::read(&description).unwrap().words(is_swedish), extent);
        }
    }

    #[test]
    fn an_extent_is_parsed_from_its_description() {
        let truncated = plan_within(&[("Region", 30), ("Tid", 5)], 20);
        let whole = plan_within(&[("Region", 30), ("Tid", 5)], 999);

        for variable in truncated.chosen.iter().chain(&whole.chosen) {
            for is_swedish in [true, false] {
                let description = variable.extent.describe(is_swedish);

                assert_eq!(
                    Extent::read(&description).as_ref(),
                    Some(&variable.extent),
                    "{description}"
                );
            }
        }
    }

    #[test]
    fn other_descriptions_are_no_extent() {
        for other in ["", "Folkmängd den 31 december", "Obs: alla", "Region: de nya 3 av 4"] {
            assert_eq!(Extent::read(other), None, "{other}");
        }
    }
}
