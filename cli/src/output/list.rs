//! Prints the list in a JSON response as CSV or as JSON Lines.

use std::collections::BTreeSet;
use std::io;

use dela_protocol::dcat::Text;
use dela_tables::spreadsheet_field;
use serde::Deserialize as _;
use serde_json::Value;

use super::Output;

/// The columns that come first. The others follow in alphabetical order.
const LEADING: [&str; 3] = ["id", "name", "title"];

/// How a list is printed.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ListFormat {
    pub(crate) is_csv: bool,
    /// The fields of the response that may hold the list.
    pub(crate) fields: &'static [&'static str],
}

impl Output {
    pub(super) fn print_list(&mut self, json: &str, format: ListFormat) -> io::Result<()> {
        let response: Value = serde_json::from_str(json)?;
        let list = format.fields.iter().find_map(|field| response[field].as_array());
        let items = list.map_or_default(Vec::as_slice);
        if format.is_csv {
            self.stream(csv(items, self.languages()).as_bytes())?;
        } else {
            items.iter().try_for_each(|item| self.json_line(&item.to_string()))?;
        }
        if !response["next"].is_null() {
            let shown = items.len();
            self.warning(&format!(
                "only the first {shown} are listed; --help shows how to get more"
            ));
        }
        Ok(())
    }
}

fn csv(items: &[Value], languages: &[&str]) -> String {
    if items.is_empty() {
        return String::new();
    }
    let columns = column_names(items);
    let mut csv = csv_line(&columns);
    for item in items {
        let cells: Vec<_> = columns.iter().map(|name| cell_text(&item[name], languages)).collect();
        csv.push_str(&csv_line(&cells));
    }
    csv
}

/// Returns the names of all fields that any item has.
fn column_names(items: &[Value]) -> Vec<&str> {
    let names = items.iter().filter_map(Value::as_object).flat_map(|item| item.keys());
    let mut columns = Vec::from_iter(names.map(String::as_str).collect::<BTreeSet<_>>());
    // The sort is stable, so the leading columns come first and both groups stay alphabetical.
    columns.sort_by_key(|name| !LEADING.contains(name));
    columns
}

fn csv_line(cells: &[impl AsRef<str>]) -> String {
    let fields: Vec<_> = cells.iter().map(|cell| spreadsheet_field(cell.as_ref(), ',')).collect();
    fields.join(",") + "\n"
}

/// Returns a value as text. Translated texts are given in one language, and objects as JSON.
fn cell_text(value: &Value, languages: &[&str]) -> String {
    if let Ok(translations) = Vec::<Text>::deserialize(value) {
        return in_preferred_language(translations, languages).join("; ");
    }
    match value {
        Value::Null => String::new(),
        Value::String(text) => text.clone(),
        Value::Array(items) if items.iter().all(Value::is_string) => {
            items.iter().filter_map(Value::as_str).collect::<Vec<_>>().join("; ")
        }
        other => other.to_string(),
    }
}

/// Returns the texts in the first of `languages` that any has, and those without a language.
fn in_preferred_language(mut texts: Vec<Text>, languages: &[&str]) -> Vec<String> {
    let is_in = |text: &Text, language: &str| text.language.as_deref() == Some(language);
    let is_available = |language: &str| texts.iter().any(|text| is_in(text, language));
    if let Some(language) = languages.iter().find(|language| is_available(language)) {
        texts.retain(|text| text.language.is_none() || is_in(text, language));
    }
    texts.into_iter().map(|text| text.text).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn every_field_of_any_item_is_a_column() {
        let languages = ["sv"];
        let title = json!([{"text": "Bad", "language": "sv"}, {"text": "Baths", "language": "en"}]);
        let items = [
            json!({"id": "1", "title": title, "formats": ["CSV", "JSON"]}),
            json!({"id": "2", "title": [{"text": "Skolor"}], "count": 1000}),
        ];

        assert_eq!(
            csv(&items, &languages),
            "id,title,count,formats\n1,Bad,,CSV; JSON\n2,Skolor,1000,\n"
        );
    }

    #[test]
    fn a_formula_is_escaped_with_an_apostrophe() {
        let items = [json!({"id": "2", "title": [{"text": "=1+1"}]})];

        assert_eq!(csv(&items, &["sv"]), "id,title\n2,'=1+1\n");
    }

    #[test]
    fn an_empty_list_has_no_header() {
        assert_eq!(csv(&[], &["sv"]), "");
    }
}
