//! A JSON parser that keeps line numbers, for the formats that are not RDF.
//!
//! Findings report the line of a value, which ordinary JSON parsers discard.
//!
//! Invariant: the number of values and their nesting depth are limited.

use core::fmt;

use json_event_parser::{JsonEvent, LowLevelJsonParser};

use crate::cause::phrase::MORE_THAN_LIMIT;
use crate::rdf::{self, ParseError, Remark};

/// The maximum number of values in a document. A dataset has about fifty, so this allows 80,000
/// datasets. Each value takes about 50 bytes in addition to its text.
const VALUES_MAX: usize = 4_000_000;

/// A JSON value and its line number.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in super::super) struct Value {
    pub(in super::super) line: u64,
    pub(in super::super) kind: Kind,
}

/// The content of a JSON value. Numbers are kept as written.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(in super::super) enum Kind {
    Null,
    Bool(bool),
    Number(String),
    Text(String),
    List(Vec<Value>),
    Object(Vec<(String, Value)>),
}

impl Value {
    /// Returns the members of an object. Other values have none.
    pub(in super::super) fn members(&self) -> &[(String, Value)] {
        match &self.kind {
            Kind::Object(members) => members,
            _ => &[],
        }
    }

    /// Returns a member of an object.
    pub(in super::super) fn get(&self, name: &str) -> Option<&Self> {
        self.members().iter().find(|(found, _)| found == name).map(|(_, value)| value)
    }

    /// Returns the items of a list. Null has none, and any other value is a list of one.
    pub(in super::super) fn items(&self) -> &[Self] {
        match &self.kind {
            Kind::List(items) => items,
            Kind::Null => &[],
            _ => core::slice::from_ref(self),
        }
    }

    /// Returns a string, trimmed, unless it is blank.
    pub(in super::super) fn text(&self) -> Option<&str> {
        match &self.kind {
            Kind::Text(text) => Some(text.trim()).filter(|text| !text.is_empty()),
            _ => None,
        }
    }

    /// Returns a member's string, trimmed, unless it is blank.
    pub(in super::super) fn text_of(&self, name: &str) -> Option<&str> {
        self.get(name)?.text()
    }

    /// Returns the texts of an object such as `{"sv": "…", "en": "…"}`, with their language tags.
    /// Any other value has none.
    pub(in super::super) fn translations(&self) -> Vec<(String, &str)> {
        let mut translations = Vec::new();
        for (name, value) in self.members() {
            let has_two_letter_language = |tag: &String| tag.find('-').unwrap_or(tag.len()) == 2;
            let tag = rdf::language_tag(name).filter(has_two_letter_language);
            match (tag, &value.kind) {
                (Some(tag), Kind::Text(_) | Kind::Null) => {
                    translations.extend(value.text().map(|text| (tag, text)));
                }
                _ => return Vec::new(),
            }
        }
        translations
    }

    /// Returns a whole number, even if it is written as a string.
    pub(in super::super) fn count(&self) -> Option<u64> {
        self.number().or_else(|| self.text()?.parse().ok())
    }

    /// Returns a whole number.
    pub(in super::super) fn number(&self) -> Option<u64> {
        match &self.kind {
            Kind::Number(number) => number.parse().ok(),
            _ => None,
        }
    }
}

/// Formats the value as compact JSON.
impl fmt::Display for Value {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let quoted = |text: &str| serde_json::Value::from(text).to_string();
        match &self.kind {
            Kind::Null => f.write_str("null"),
            Kind::Bool(value) => write!(f, "{value}"),
            Kind::Number(number) => f.write_str(number),
            Kind::Text(text) => f.write_str(&quoted(text)),
            Kind::List(items) => {
                f.write_str("[")?;
                for (index, item) in items.iter().enumerate() {
                    write!(f, "{}{item}", if index == 0 { "" } else { "," })?;
                }
                f.write_str("]")
            }
            Kind::Object(members) => {
                f.write_str("{")?;
                for (index, (name, value)) in members.iter().enumerate() {
                    write!(f, "{}{}:{value}", if index == 0 { "" } else { "," }, quoted(name))?;
                }
                f.write_str("}")
            }
        }
    }
}

/// Parses a document, and adds a warning to `remarks` for each replaced character.
pub(in super::super) fn parse(
    bytes: &[u8],
    remarks: &mut Vec<Remark>,
) -> Result<Value, ParseError> {
    let checked = rdf::json_text(bytes)?;
    let mut events = Events::new(&checked.text, 1);
    let value = events.value()?;
    match events.next()? {
        JsonEvent::Eof => {
            remarks.extend(checked.remarks);
            Ok(value)
        }
        _ => Err(events.error("unexpected data after the end of the JSON value")),
    }
}

/// Parses JSON Lines, the format of CKAN dumps.
pub(in super::super) fn parse_lines(
    bytes: &[u8],
    remarks: &mut Vec<Remark>,
) -> Result<Vec<Value>, ParseError> {
    let rdf::Checked { text, remarks: replaced, .. } = rdf::json_text(bytes)?;
    remarks.extend(replaced);
    let mut value_count = 0;
    let mut documents = Vec::new();
    for (line, text) in (1_u64..).zip(text.lines()).filter(|(_, text)| !text.trim().is_empty()) {
        let mut events = Events::new(text, line);
        // The limit on values applies to all lines together.
        events.values = value_count;
        documents.push(events.value()?);
        if events.next()? != JsonEvent::Eof {
            return Err(events.error("a line has more than one value"));
        }
        value_count = events.values;
    }
    Ok(documents)
}

/// The format of a JSON document.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(super) enum Shape {
    DcatUs,
    Ckan,
    /// It is not valid JSON.
    Broken(ParseError),
    /// JSON-LD, or an unknown document for which the JSON-LD parser gives the best error.
    Other,
}

/// Finds the format of a JSON document by the names in its first object, which may be in a list.
pub(super) fn shape(bytes: &[u8]) -> Shape {
    let Ok(checked) = rdf::json_text(bytes) else { return Shape::Other };
    shape_of(&mut Events::new(&checked.text, 1)).unwrap_or_else(Shape::Broken)
}

fn shape_of(events: &mut Events<'_>) -> Result<Shape, ParseError> {
    let mut first = events.next()?;
    let is_list = first == JsonEvent::StartArray;
    if is_list {
        first = events.next()?;
    }
    if first != JsonEvent::StartObject {
        return Ok(Shape::Other);
    }

    let Some(signs) = TopLevelSigns::read(events)? else { return Ok(Shape::Other) };

    let DcatUsSigns { has_datasets, has_other_members, has_catalogue_type } = signs.dcat_us;
    let lists_entries = has_datasets || (has_other_members && has_catalogue_type);
    if lists_entries && !is_list && !signs.has_own_context {
        return Ok(Shape::DcatUs);
    }
    if signs.has_success && signs.has_result {
        return Ok(Shape::Ckan);
    }

    let has_more = !events.rest.trim_ascii().is_empty();
    if !signs.has_own_context
        && let Some(shape) = signs.entry.shape(is_list, has_more)
    {
        return Ok(shape);
    }

    // The rest must be valid too, or the cause would be hidden behind "not JSON-LD".
    while events.next()? != JsonEvent::Eof {}
    Ok(Shape::Other)
}

/// The kinds of catalogue that the members of a document's first object suggest.
#[derive(Default)]
struct TopLevelSigns {
    dcat_us: DcatUsSigns,
    has_own_context: bool,
    has_success: bool,
    has_result: bool,
    entry: EntrySigns,
}

/// The members that show that an object is a DCAT-US catalogue.
#[derive(Default)]
struct DcatUsSigns {
    has_datasets: bool,
    has_other_members: bool,
    has_catalogue_type: bool,
}

impl TopLevelSigns {
    /// Reads the rest of an object that has begun. Returns `None` if the document ends first.
    fn read(events: &mut Events<'_>) -> Result<Option<Self>, ParseError> {
        let mut signs = Self::default();
        let mut depth = 1_usize;
        let mut key = String::new();

        while depth > 0 {
            let event = events.next()?;
            if depth == 1 {
                signs.note(&key, &event);
            }
            match event {
                JsonEvent::ObjectKey(name) if depth == 1 => key = name.into_owned(),
                JsonEvent::StartArray | JsonEvent::StartObject => depth += 1,
                JsonEvent::EndArray | JsonEvent::EndObject => depth -= 1,
                JsonEvent::Eof => return Ok(None),
                _ => (),
            }
        }
        Ok(Some(signs))
    }

    /// Notes an event at the top level of the object, whose latest key is `key`.
    fn note(&mut self, key: &str, event: &JsonEvent<'_>) {
        use JsonEvent::{Boolean, ObjectKey, StartArray, StartObject};
        let is_dcat_us =
            |text: &str| text.contains("project-open-data") || text.contains("dcat-us");

        match (key, event) {
            // PowerShell and XML converters write a list of one without brackets.
            ("dataset", StartArray | StartObject) => self.dcat_us.has_datasets = true,
            // In version 3, a catalogue without datasets may have other members.
            ("service" | "catalog" | "datasetSeries", StartArray) => {
                self.dcat_us.has_other_members = true;
            }
            ("@type", JsonEvent::String(class)) => {
                self.dcat_us.has_catalogue_type = class == "Catalog";
            }
            ("result", StartArray | StartObject) => self.has_result = true,
            ("success", Boolean(_)) => self.has_success = true,
            ("@context" | "@graph", StartArray | StartObject) => self.has_own_context = true,
            ("@context", JsonEvent::String(context)) => self.has_own_context = !is_dcat_us(context),
            ("type", JsonEvent::String(kind)) if kind == "group" || kind == "organization" => {
                self.entry.add("is_organization");
            }
            (_, ObjectKey(name)) => self.entry.add(name),
            _ => (),
        }
    }
}

/// The field names in an object that show that it is one entry of a catalogue.
#[derive(Default)]
struct EntrySigns(Vec<&'static str>);

impl EntrySigns {
    const TITLES: &str = "title title_translated name";
    const CKAN: &str = "notes extras license_id num_resources metadata_created owner_org \
                        is_organization package_count";
    const DCAT_US: &str = "identifier distribution accessLevel contactPoint keyword";

    fn add(&mut self, name: &str) {
        let all = [Self::TITLES, Self::CKAN, Self::DCAT_US, "resources"];
        let known = all.into_iter().flat_map(|names| names.split(' ')).find(|known| *known == name);
        self.0.extend(known.filter(|known| !self.0.contains(known)));
    }

    fn has(&self, names: &str) -> bool {
        names.split(' ').any(|name| self.0.contains(&name))
    }

    /// Returns the format of a file that begins with this entry, and may have more after it.
    fn shape(&self, is_list: bool, has_more: bool) -> Option<Shape> {
        // A Frictionless data package has resources too, but is alone in its file.
        let is_package = self.has(Self::CKAN) || (has_more && self.has("resources"));
        let is_dataset = is_list && self.has("title") && self.has(Self::DCAT_US);
        if is_dataset && !self.has("resources num_resources") {
            return Some(Shape::DcatUs);
        }
        (is_package && self.has(Self::TITLES)).then_some(Shape::Ckan)
    }
}

/// A stream of JSON events that tracks the line number.
struct Events<'a> {
    parser: LowLevelJsonParser,
    rest: &'a [u8],
    line: u64,
    values: usize,
}

impl<'a> Events<'a> {
    fn new(text: &'a str, line: u64) -> Self {
        Self { parser: LowLevelJsonParser::new(), rest: text.as_bytes(), line, values: 0 }
    }

    fn next(&mut self) -> Result<JsonEvent<'a>, ParseError> {
        let result = self.parser.parse_next(self.rest, true);
        let (consumed, rest) =
            self.rest.split_at_checked(result.consumed_bytes).unwrap_or((&[], &[]));
        // Between two events there is little more than white space.
        let line_breaks = consumed.split(|byte| *byte == b'\n').count().saturating_sub(1);
        self.line = self.line.saturating_add(super::super::count(line_breaks));
        self.rest = rest;
        match result.event {
            Some(Ok(event)) => Ok(event),
            Some(Err(error)) if error.message().contains("end of file") => Err(self.truncated()),
            Some(Err(_)) if rest.is_empty() && consumed.trim_ascii().is_empty() => {
                Err(self.truncated())
            }
            Some(Err(error)) => Err(self.error(error.message())),
            None => Err(self.truncated()),
        }
    }

    fn truncated(&self) -> ParseError {
        let hint = "the file is truncated, or a quote or bracket is not closed";
        ParseError::new(Some(self.line), "invalid JSON: the file ends unexpectedly", hint)
    }

    fn error(&self, message: &str) -> ParseError {
        let hint = "look for a missing or extra comma, quote or bracket";
        ParseError::new(Some(self.line), format!("invalid JSON: {message}"), hint)
    }

    /// Parses a value. The nesting depth has already been limited.
    fn value(&mut self) -> Result<Value, ParseError> {
        let event = self.next()?;
        self.value_of(event)
    }

    fn value_of(&mut self, event: JsonEvent<'a>) -> Result<Value, ParseError> {
        self.values += 1;
        if self.values > VALUES_MAX {
            let message = format!("the file has {MORE_THAN_LIMIT} of {VALUES_MAX} JSON values");
            return Err(ParseError::new(Some(self.line), message, "split it into several files"));
        }
        let line = self.line;
        let kind = match event {
            JsonEvent::Null => Kind::Null,
            JsonEvent::Boolean(value) => Kind::Bool(value),
            JsonEvent::Number(number) => Kind::Number(number.into_owned()),
            JsonEvent::String(text) => Kind::Text(text.into_owned()),
            JsonEvent::StartArray => Kind::List(self.items()?),
            JsonEvent::StartObject => Kind::Object(self.members()?),
            JsonEvent::EndArray
            | JsonEvent::EndObject
            | JsonEvent::ObjectKey(_)
            | JsonEvent::Eof => return Err(self.error("a value is missing")),
        };
        Ok(Value { line, kind })
    }

    fn items(&mut self) -> Result<Vec<Value>, ParseError> {
        let mut items = Vec::new();
        loop {
            match self.next()? {
                JsonEvent::EndArray => return Ok(items),
                event => items.push(self.value_of(event)?),
            }
        }
    }

    fn members(&mut self) -> Result<Vec<(String, Value)>, ParseError> {
        let mut members = Vec::new();
        loop {
            match self.next()? {
                JsonEvent::EndObject => return Ok(members),
                JsonEvent::ObjectKey(name) => members.push((name.into_owned(), self.value()?)),
                _ => return Err(self.error("a key is missing")),
            }
        }
    }
}

/// The location of a value in a document, displayed as `JSONPath`.
#[derive(Debug, Clone, Copy)]
pub(in super::super) enum Path<'a> {
    Root,
    Member(&'a Path<'a>, &'a str),
    Item(&'a Path<'a>, usize),
}

impl<'a> Path<'a> {
    pub(in super::super) fn member(&'a self, name: &'a str) -> Self {
        Self::Member(self, name)
    }

    pub(in super::super) fn item(&'a self, index: usize) -> Self {
        Self::Item(self, index)
    }
}

impl fmt::Display for Path<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Root => f.write_str("$"),
            Self::Member(parent, name) => write!(f, "{parent}.{name}"),
            Self::Item(parent, index) => write!(f, "{parent}[{index}]"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_keep_their_spelling() {
        let text = r#"{ "a": [1.50, null, true], "b": {"c": "\u00e5\n"}}"#;

        let value = parse(text.as_bytes(), &mut Vec::new()).unwrap();

        assert_eq!(value.to_string(), r#"{"a":[1.50,null,true],"b":{"c":"å\n"}}"#);
    }

    #[test]
    fn values_know_the_line_where_they_start() {
        let text = r#"{
            "a": [1.50, null,
            true], "b": {"c":
            "x"}}"#;

        let root = parse(text.as_bytes(), &mut Vec::new()).unwrap();

        assert_eq!(root.line, 1);
        assert_eq!(root.get("a").unwrap().line, 2);
        assert_eq!(root.get("b").unwrap().line, 3);
        assert_eq!(root.get("b").unwrap().get("c").unwrap().line, 4);
    }

    #[test]
    fn invalid_json_is_reported_with_its_line() {
        for (text, line) in [("{\"a\":\n1,,}", 2), ("{}\n{}", 2), ("{\n\"a\": ", 2), ("{", 1)] {
            let error = parse(text.as_bytes(), &mut Vec::new()).unwrap_err();
            assert_eq!(error.line, Some(line), "{text}");
        }
    }

    #[test]
    fn deeply_nested_json_is_refused() {
        let error = parse("[".repeat(5_000).as_bytes(), &mut Vec::new()).unwrap_err();

        assert!(error.message.contains("nested"), "{}", error.message);
    }

    #[test]
    fn a_data_json_is_detected_by_its_top_level_keys() {
        for text in [
            r#"{"dataset": []}"#,
            r#"{"@context": "https://project-open-data.cio.gov/v1.1/schema/catalog.jsonld",
                "dataset": []}"#,
            r#"{"@type": "Catalog", "service": []}"#,
            r#"[{"title": "a", "identifier": "b"}]"#,
        ] {
            assert_eq!(shape(text.as_bytes()), Shape::DcatUs, "{text}");
        }
    }

    #[test]
    fn ckan_is_detected_by_its_top_level_keys() {
        for text in [
            r#"{"help": "x", "success": true, "result": {"dataset": []}}"#,
            r#"[{"title": "a", "identifier": "b", "resources": []}]"#,
        ] {
            assert_eq!(shape(text.as_bytes()), Shape::Ckan, "{text}");
        }
    }

    #[test]
    fn similar_json_is_not_taken_for_a_known_format() {
        for text in [
            r#"{"@context": {"dataset": "http://www.w3.org/ns/dcat#dataset"}, "dataset": []}"#,
            r#"{"service": []}"#,
            r#"{"x": {"dataset": []}}"#,
            "[]",
            r#"{"name": "a", "resources": [{"path": "a.csv"}]}"#,
            r#"[{"id": 1, "notes": "a"}]"#,
            r#"[{"@id": "urn:a", "urn:title": []}]"#,
        ] {
            assert_eq!(shape(text.as_bytes()), Shape::Other, "{text}");
        }
    }
}
