//! Parses PC-Axis, the format of official statistics: keywords followed by one number for each
//! combination of values.
//!
//! Invariant: a sum is allowed only where the keywords allow it.

pub(crate) mod syntax;

use std::borrow::Cow;
use std::collections::{BTreeMap, BTreeSet};

use self::syntax::{Entry, Keywords};
use super::cube::{self, Cube, Variable};
use super::footnotes::Footnotes;
use crate::limits::COLUMNS_MAX;
use crate::model::column::Heading;
use crate::model::table::Table;
use crate::read::pxweb::Extent;
use crate::schema::{ColumnRole, Meaning, Summing};
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, excerpt, say};
use crate::text::warning::{Warning, WarningCode};

/// Returns whether a text is PC-Axis: it begins with a keyword and its values, and has one that
/// every table needs.
pub(crate) fn is_px(text: &str) -> bool {
    let is_value = |first: char| first == '"' || first.is_alphanumeric();
    syntax::begins_statement(text)
        && text.split_once('=').is_some_and(|(_, value)| value.trim_start().starts_with(is_value))
        && (text.contains("VALUES(") || text.contains("DATA"))
}

/// Reads a table.
pub(crate) fn read(text: &str) -> Result<Table, Refusal> {
    let (keywords, data) = Keywords::parse(text).ok_or_else(no_data)?;
    let names: Vec<&str> = keywords.variable_names().collect();
    let are_distinct = names.iter().collect::<BTreeSet<_>>().len() == names.len();
    if !(1..COLUMNS_MAX).contains(&names.len()) || !are_distinct {
        return Err(incomplete());
    }

    let variables: Vec<Variable> =
        names.iter().map(|name| read_variable(&keywords, name)).collect();
    if variables.iter().any(|variable| variable.labels.is_empty()) {
        return Err(incomplete());
    }

    let budget = cube::allowance(text.len(), variables.len());
    let mut cube = Cube::new(&variables, vec![value_heading(&keywords, &variables)], budget);
    let has_every_number = add_rows(&mut cube, &keywords, &variables, data);
    let mut table = cube.into_table();
    let title = keywords.first("TITLE", "").or_else(|| keywords.first("DESCRIPTION", ""));
    table.title = title.map(str::to_owned);

    if !has_every_number {
        let message = say(
            "Filen har inte ett tal för varje kombination av värden: den är skadad eller avkortad.",
            "The file does not have a number for each combination of values: it is damaged or cut \
             off.",
        );
        table.warn(Warning::from_code(WarningCode::CellCount, message));
    }

    // In PC-Axis, `#` marks a line break.
    let source = keywords.values("SOURCE", "").join(" ").replace('#', ", ");
    read_footnotes(&keywords, &variables).record_in(&mut table, &source);
    Ok(table)
}

fn read_variable(keywords: &Keywords<'_>, name: &str) -> Variable {
    let codes = keywords.values("CODES", name);
    let stated_values = keywords.values("VALUES", name);
    let values = if stated_values.is_empty() { codes } else { stated_values };
    let mut labels: Vec<String> = values.iter().map(ToString::to_string).collect();
    cube::distinguish(&mut labels, codes);

    let elimination = keywords.first("ELIMINATION", name).unwrap_or("NO");
    // ELIMINATION is YES if the values may be added, or else NO or the value that is their total.
    // NO is also the code of Norway.
    let total_position = if ["YES", "NO"].contains(&elimination) {
        None
    } else {
        let position_in = |list: &[Cow<'_, str>]| list.iter().position(|item| item == elimination);
        position_in(values).or_else(|| position_in(codes))
    };
    let total_label = total_position.and_then(|position| labels.get(position));

    let is_contents = keywords.first("CONTVARIABLE", "") == Some(name);
    let is_addable = elimination.eq_ignore_ascii_case("YES")
        && keywords.first("HIERARCHIES", name).is_none()
        && !is_contents;
    let unit = |(value, label): (&str, &String)| {
        Some((label.clone(), keywords.first("UNITS", value)?.to_owned()))
    };
    let mut meaning = Meaning {
        role: keywords.first("TIMEVAL", name).map(|_| ColumnRole::Time),
        totals: total_label.cloned().into_iter().collect(),
        never_added: !is_addable,
        ..Meaning::default()
    };
    if is_contents {
        let contents = values.iter().map(|value| &**value).zip(&labels);
        meaning.units = contents.filter_map(unit).collect();
    }

    let notes = keywords.all("NOTEX", name).chain(keywords.all("NOTE", name));
    let notes: Vec<String> = notes.map(paragraphs).collect();
    let description = (!notes.is_empty()).then(|| notes.join("\n"));
    let heading = Heading { name: name.to_owned(), description, meaning, ..Heading::default() };
    Variable { heading, labels }
}

/// Returns the heading of the column with the numbers.
fn value_heading(keywords: &Keywords<'_>, variables: &[Variable]) -> Heading {
    // With units for each content, the table's own unit is merely that of the first.
    let unit = match variables.iter().find(|variable| !variable.heading.meaning.units.is_empty()) {
        Some(contents) => contents.common_unit(),
        None => keywords.first("UNITS", "").map(str::to_owned),
    };
    let forbids_sums = keywords.entries.iter().any(|entry| {
        entry.keyword == "AGGREGALLOWED"
            && entry.values.iter().any(|value| value.eq_ignore_ascii_case("NO"))
    });

    Heading {
        name: keywords.first("CONTENTS", "").unwrap_or_default().to_owned(),
        unit: unit.filter(|unit| !unit.is_empty()),
        declared: Some(Kind::Number),
        meaning: Meaning {
            role: Some(ColumnRole::Measure),
            summing: if forbids_sums { Summing::Never } else { Summing::WithinPeriods },
            ..Meaning::default()
        },
        ..Heading::default()
    }
}

/// Adds a row for each number. Returns whether the numbers fit the variables.
fn add_rows(cube: &mut Cube, keywords: &Keywords<'_>, variables: &[Variable], data: &str) -> bool {
    // With KEYS, each line of data begins with the values of the first variables.
    let keyed_variables: Vec<BTreeMap<&str, usize>> = variables
        .iter()
        .map_while(|variable| key_positions(keywords, &variable.heading.name))
        .collect();
    let key_count = keyed_variables.len();
    let unkeyed_variables = variables.get(key_count..).unwrap_or_default();
    // Without KEYS, all the data is one line.
    let is_one_line = key_count == 0;

    let mut positions = vec![0; variables.len()];
    let mut tokens = syntax::tokens(data).peekable();
    let mut fits = true;
    while is_one_line || tokens.peek().is_some() {
        let mut are_keys_known = true;
        for (positions_by_key, position) in keyed_variables.iter().zip(&mut positions) {
            let key_position = tokens.next().and_then(|key| positions_by_key.get(key));
            are_keys_known &= key_position.is_some();
            *position = key_position.copied().unwrap_or_default();
        }
        fits &= are_keys_known;

        for index in 0..cube::size(unkeyed_variables) {
            let Some(number) = tokens.next() else { return false };
            let unkeyed_positions = positions.get_mut(key_count..).unwrap_or_default();
            cube::locate(index, unkeyed_variables, unkeyed_positions);
            let is_cube_full = are_keys_known && !cube.add(&positions, &[number]);
            if is_cube_full {
                return fits;
            }
        }
        if is_one_line {
            return tokens.next().is_none();
        }
    }
    fits
}

/// Returns the position of each key of a variable, if the data have keys for it.
fn key_positions<'k>(keywords: &'k Keywords<'_>, name: &str) -> Option<BTreeMap<&'k str, usize>> {
    let by_code = keywords.first("KEYS", name)?.eq_ignore_ascii_case("CODES");
    let codes = keywords.values("CODES", name);
    let values = keywords.values("VALUES", name);
    let count = if values.is_empty() { codes.len() } else { values.len() };
    let keys = if (by_code && !codes.is_empty()) || values.is_empty() { codes } else { values };
    Some(keys.iter().map(|key| &**key).zip(0..count).collect())
}

/// Returns the text of a note, in which `#` is a line break.
fn paragraphs(entry: &Entry<'_>) -> String {
    entry.values.join("\n").replace('#', "\n")
}

fn read_footnotes(keywords: &Keywords<'_>, variables: &[Variable]) -> Footnotes {
    let mut footnotes = Footnotes::default();
    for entry in &keywords.entries {
        let is_mandatory = entry.keyword.ends_with('X');
        let subject = match entry.keyword {
            // An optional note on a variable is only its description.
            "NOTE" if !entry.about.is_empty() => continue,
            "NOTE" | "NOTEX" => entry.about.join(", "),
            "VALUENOTE" | "VALUENOTEX" => entry.about.join(" = "),
            "CELLNOTE" | "CELLNOTEX" => {
                let values = variables.iter().zip(&entry.about).filter(|(_, value)| *value != "*");
                let values = values.map(|(variable, value)| {
                    format!("{} = {value}", excerpt(&variable.heading.name))
                });
                values.collect::<Vec<_>>().join(", ")
            }
            _ => continue,
        };

        let text = paragraphs(entry);
        // A table fetched from PxWeb records its selection in the first line of these notes.
        let is_extent = entry.keyword == "NOTEX" && Extent::read(&text).is_some();
        let (_, after_first_line) = text.split_once('\n').unwrap_or_default();
        let text = if is_extent { after_first_line } else { &text };
        footnotes.add(subject, text, is_mandatory);
    }
    footnotes
}

fn incomplete() -> Refusal {
    Refusal::with_hint(
        say(
            "PC-Axis-filen säger inte vilka variabler och värden tabellen har.",
            "the PC-Axis file does not specify which variables and values its table has",
        ),
        say(
            "Filen behöver STUB eller HEADING, där varje variabel står en gång, och VALUES för \
             varje variabel.",
            "the file needs STUB or HEADING, which list each variable once, and VALUES for each \
             variable",
        ),
    )
}

fn no_data() -> Refusal {
    Refusal::with_hint(
        say("PC-Axis-filen har inga data.", "the PC-Axis file has no data"),
        say(
            "Skapa den på nytt; kanske blev den avkortad.",
            "export the file again; it may have been cut off",
        ),
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    const TWO_TOWNS_IN_TWO_YEARS: &str = "CHARSET=\"ANSI\";\nLANGUAGE=\"sv\";\nTITLE=\"Folkmängd efter \"\n\"kommun\";\n\
        TITLE[en]=\"Population\";\nCONTENTS=\"Folkmängd\";\nUNITS=\"antal\";\nSTUB=\"kommun\";\nHEADING=\"år\";\n\
        VALUES(\"kommun\")=\"Provby\",\"Exempelby; norra\";\nCODES(\"kommun\")=\"01\",\"02\";\n\
        VALUES(\"år\")=\"2023\",\"2024\";\nNOTE(\"kommun\")=\"Påhittade.\";\nCONTACT=\"Anna \"Anki\" Ek\";\n";

    fn data_rows(table: &Table) -> Vec<String> {
        (0..table.rows()).map(|row| table.row(row).collect::<Vec<_>>().join("|")).collect()
    }

    #[test]
    fn each_number_gets_a_row_with_its_labels() {
        let table = read(&format!("{TWO_TOWNS_IN_TWO_YEARS}DATA=\n1 2\n\"..\" 4;\n")).unwrap();

        let expected = [
            "Provby|2023|1",
            "Provby|2024|2",
            "Exempelby; norra|2023|..",
            "Exempelby; norra|2024|4",
        ];
        assert_eq!(data_rows(&table), expected);
        assert_eq!(table.notes(), []);
    }

    #[test]
    fn keywords_give_the_title_the_unit_and_descriptions() {
        let table = read(&format!("{TWO_TOWNS_IN_TWO_YEARS}DATA=\n1 2\n\"..\" 4;\n")).unwrap();

        assert_eq!(table.title(), Some("Folkmängd efter kommun"));
        assert_eq!(table.column("Folkmängd").unwrap().unit(), Some("antal"));
        assert_eq!(table.column("Folkmängd").unwrap().kind(), crate::Kind::Number);
        assert_eq!(table.column("kommun").unwrap().description(), Some("Påhittade."));
    }

    #[test]
    fn combinations_may_be_left_out() {
        let table =
            read(&format!("{TWO_TOWNS_IN_TWO_YEARS}KEYS(\"kommun\")=CODES;\nDATA=\n\"02\",3 4;"))
                .unwrap();
        assert_eq!(data_rows(&table), ["Exempelby; norra|2023|3", "Exempelby; norra|2024|4"]);
        assert!(table.notes().is_empty(), "{:?}", table.notes());
    }

    #[test]
    fn too_few_or_too_many_numbers_for_four_cells_get_a_note() {
        for data in ["1 2 3", "1 2 3 4 5", ""] {
            let table = read(&format!("{TWO_TOWNS_IN_TWO_YEARS}DATA=\n{data}")).unwrap();
            assert_eq!(table.notes().len(), 1, "{data}: {:?}", table.notes());
        }
    }

    #[test]
    fn a_file_without_variables_is_refused() {
        assert!(read("CHARSET=\"ANSI\";DATA=1 2;").is_err());
    }
}
