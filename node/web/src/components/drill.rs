//! The filters behind a bar, an area or a cell: those that select its rows, and the one that leaves
//! them out.

use dela_tables::Chart;
use dela_tables::schema::Operation;

use super::visualisation::options::TOTAL;

/// The name and the value of a URL parameter.
pub(crate) type Parameter = (String, String);

/// The prefix and the suffix of a pattern that matches one text, ignoring letter case.
const ANY_CASE: (&str, &str) = ("(?i)^\\s*", "\\s*$");

/// The characters that have a meaning in a pattern.
const SPECIAL: &str = "\\.+*?()|[]{}^$";

/// The filters behind one mark or cell. The default leads nowhere.
#[derive(Debug, Clone, Default)]
pub(crate) struct Drill {
    pub(crate) selecting: Vec<Parameter>,
    pub(crate) excluding: Option<Parameter>,
}

/// Returns the parameter that selects one value of a column. It is the column's key, unless that
/// could be taken for another parameter.
pub(crate) fn equal_to(key: &str) -> String {
    let is_plain = key != "lang" && !key.starts_with('_') && !key.contains("__");
    if is_plain { key.to_owned() } else { format!("{key}__exact") }
}

/// Returns the text of a pattern that [`Drill::of_any_case`] has made.
pub(crate) fn any_case_text(pattern: &str) -> Option<String> {
    let escaped = pattern.strip_prefix(ANY_CASE.0)?.strip_suffix(ANY_CASE.1)?;
    let mut characters = escaped.chars();
    let mut text = String::new();
    while let Some(character) = characters.next() {
        text.push(match character {
            '\\' => characters.next().filter(|next| SPECIAL.contains(*next))?,
            _ if SPECIAL.contains(character) => return None,
            _ => character,
        });
    }
    Some(text)
}

impl Drill {
    /// Returns the filters for one value of a column.
    pub(crate) fn of_value(key: &str, value: &str) -> Self {
        let parameter = |name: String, value: &str| (name, value.to_owned());
        if value.trim().is_empty() {
            return Self {
                selecting: vec![parameter(format!("{key}__isnull"), "")],
                excluding: Some(parameter(format!("{key}__notnull"), "")),
            };
        }
        Self {
            selecting: vec![parameter(equal_to(key), value)],
            excluding: Some(parameter(format!("{key}__differs"), value)),
        }
    }

    /// Like [`Self::of_value`], in any letter case. No filter leaves those rows out.
    pub(crate) fn of_any_case(key: &str, value: &str) -> Self {
        if value.trim().is_empty() {
            return Self::of_value(key, value);
        }
        let mut pattern = ANY_CASE.0.to_owned();
        for character in value.trim().chars() {
            if SPECIAL.contains(character) {
                pattern.push('\\');
            }
            pattern.push(character);
        }
        pattern.push_str(ANY_CASE.1);
        Self { selecting: vec![(format!("{key}__matches"), pattern)], excluding: None }
    }

    /// Returns the filters for the rows that all parts select.
    pub(crate) fn of_all(mut parts: Vec<Self>) -> Self {
        if parts.len() == 1 {
            return parts.remove(0);
        }
        let selecting = parts.into_iter().flat_map(|part| part.selecting).collect();
        Self { selecting, excluding: None }
    }

    /// Returns the filters of each bar of a chart. A label may be shortened, or be the name of a code, so
    /// only those that `is_value` accepts get any.
    pub(crate) fn of_bars(
        chart: &Chart,
        is_column: impl Fn(&str) -> bool,
        is_value: impl Fn(&str) -> bool,
    ) -> Vec<Self> {
        if chart.step.is_some() || !is_column(&chart.along) {
            return Vec::new();
        }

        let fixed_columns = chart.only.iter().filter(|(key, _)| is_column(key));
        let mut shared_filters: Vec<_> =
            fixed_columns.map(|(key, value)| (equal_to(key), value.clone())).collect();
        if chart.operation == Operation::Sum
            && let Some(column) = &chart.measure
        {
            shared_filters.push((TOTAL.to_owned(), column.clone()));
        }

        let drill_of_label = |label: &String| {
            if !is_value(label) {
                return Self::default();
            }
            let mut drill = Self::of_value(&chart.along, label);
            drill.selecting.extend(shared_filters.iter().cloned());
            drill
        };
        chart.labels.iter().map(drill_of_label).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_text_in_any_case_is_read_back_from_its_pattern() {
        let drill = Drill::of_any_case("Namn", " A.B (publ) ");
        let (_, pattern) = &drill.selecting[0];
        assert_eq!(pattern, r"(?i)^\s*A\.B \(publ\)\s*$");
        assert_eq!(any_case_text(pattern).as_deref(), Some("A.B (publ)"));
        assert_eq!(any_case_text(r"(?i)^\s*A.*\s*$"), None);
    }
}
