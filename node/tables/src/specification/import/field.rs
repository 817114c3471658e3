//! The properties of a field that only a specification applies: constraints, formats and aliases.

use serde::de::DeserializeOwned;
use serde_json::{Map, Value};

use crate::exchange::{ALIASES, VALUE_ALIASES, natural_texts};
use crate::limits::{NOTES_MAX, PATTERN_BYTES_MAX};
use crate::model::number_kind::NumberKind;
use crate::schema::{ColumnRole, Summing};
use crate::specification::coordinates::words;
use crate::specification::mapping::name_key;
use crate::specification::patterns::Pattern;
use crate::specification::{Format, Term, notation};
use crate::text::kind::{Kind, Writing, rank};
use crate::text::sentence::{Refusal, excerpt, say, sentence};
use crate::text::warning::{Warning, WarningCode};

/// The properties that are taken from a field, or from its `constraints` or `datatype`.
const TAKEN: &str = "required unique enum categories pattern minimum maximum minInclusive \
    maxInclusive exclusiveMinimum exclusiveMaximum minExclusive maxExclusive length minLength \
    maxLength trueValues falseValues aliases unit";

/// The names of types that people write, in lower case, after the type of Table Schema.
const TYPES: [&str; 5] = [
    "string text str varchar char sträng url uri email", // typos: svenska
    "integer int long bigint heltal",
    "number decimal float double numeric real tal decimaltal", // typos: svenska
    "boolean bool boolesk",
    "datetime timestamp date-time",
];

/// The formats of strings that are checked. `digits` is Dela's own, for codes.
const FORMATS: [&str; 5] = ["uri", "url", "email", "uuid", "digits"];

/// The names of whole numbers that identify something in Swedish specifications.
const CODES: [&str; 8] = ["source", "kommun", "län", "region", "konto", "källa", "org", "telefon"]; // typos: svenska

/// The properties that were removed from one field.
pub(super) struct Extras {
    properties: Map<String, Value>,
    /// Its type and its format as written, in lower case.
    type_name: String,
    format: String,
    /// Its titles in all languages, in CSVW.
    titles: Vec<String>,
    has_zero_example: bool,
}

/// Takes the extras out of each field of a schema, and corrects common slips.
pub(super) fn take_extras(schema: &mut Map<String, Value>) -> Vec<Extras> {
    stringify_items(schema.get_mut("missingValues"));
    let is_csvw = !schema.contains_key("fields");
    let inherited_required = schema.remove("required").as_ref().and_then(Value::as_bool);
    let Some(Value::Array(fields)) = schema.get_mut(if is_csvw { "columns" } else { "fields" })
    else {
        return Vec::new();
    };

    let mut all_extras = Vec::new();
    for field in fields.iter_mut().filter_map(Value::as_object_mut) {
        // A virtual column of CSVW is not in the file.
        if is_csvw && field.get("virtual") == Some(&Value::Bool(true)) {
            continue;
        }

        let mut extras = Extras::take(field, is_csvw);
        if is_csvw && let Some(required) = inherited_required {
            extras.properties.entry("required").or_insert(required.into());
        }
        all_extras.push(extras);
    }
    all_extras
}

/// Turns the numbers and nulls of a list into texts.
fn stringify_items(list: Option<&mut Value>) {
    for item in list.and_then(Value::as_array_mut).into_iter().flatten() {
        if item.is_null() || item.is_number() {
            *item = scalar_text(item).unwrap_or_default().into();
        }
    }
}

/// Returns a text, number or boolean as text, also if it is the `value` of an object.
fn scalar_text(value: &Value) -> Option<String> {
    match value.get("value").unwrap_or(value) {
        Value::String(text) => Some(text.trim().to_owned()),
        value @ (Value::Number(_) | Value::Bool(_)) => Some(value.to_string()),
        _ => None,
    }
}

fn is_true(value: Option<&Value>) -> bool {
    value.and_then(scalar_text).and_then(|word| rank(&word, Kind::Boolean, Writing::default()))
        > Some(0.0)
}

fn lowercase_text(value: Option<&Value>) -> String {
    value.and_then(scalar_text).unwrap_or_default().to_lowercase()
}

fn move_taken_properties(source: &mut Map<String, Value>, properties: &mut Map<String, Value>) {
    let keys = TAKEN.split(' ').chain([ALIASES, VALUE_ALIASES]);
    properties.extend(keys.filter_map(|key| source.remove_entry(key)));
}

/// Moves the constraints of a CSVW datatype to `properties`, and returns its base type.
fn take_csvw_datatype(
    datatype: &mut Map<String, Value>,
    properties: &mut Map<String, Value>,
) -> String {
    move_taken_properties(datatype, properties);
    let base = lowercase_text(datatype.get("base"));

    // The format of a string is a regular expression, and that of a boolean is like `yes|no`.
    let is_string = ["", "string", "anyuri", "token"].contains(&base.trim_start_matches("xsd:"));
    if is_string {
        properties.extend(datatype.remove("format").map(|format| ("pattern".to_owned(), format)));
    } else if base.ends_with("boolean")
        && let Some((yes, no)) = lowercase_text(datatype.remove("format").as_ref()).split_once('|')
    {
        properties.insert("trueValues".to_owned(), yes.into());
        properties.insert("falseValues".to_owned(), no.into());
    }
    base
}

/// Gives a field of a Table Schema a standard type. Returns the type and format that it states.
fn standardise_type(field: &mut Map<String, Value>) -> (String, String) {
    let written_type = lowercase_text(field.get("type"));
    let format = lowercase_text(field.get("format"));
    let synonyms = TYPES.iter().find(|names| names.split(' ').any(|name| name == written_type));
    let standard_type = match synonyms.and_then(|names| names.split(' ').next()) {
        Some(standard_type) => standard_type,
        None if written_type == "geopoint" => "string",
        None => &written_type,
    };

    if !written_type.is_empty() {
        field.insert("type".to_owned(), standard_type.into());
    }
    if FORMATS.contains(&format.as_str()) || written_type == "geopoint" {
        field.remove("format");
    }

    // A kind of string, such as `email`, says more than the standard type.
    let type_name = if standard_type == "string" { &written_type } else { standard_type };
    (type_name.to_owned(), format)
}

impl Extras {
    fn take(field: &mut Map<String, Value>, is_csvw: bool) -> Self {
        let mut properties = Map::new();
        move_taken_properties(field, &mut properties);
        stringify_items(field.get_mut("missingValues"));

        // The field keeps its first title, and all of them become aliases.
        let titles: Vec<String> =
            natural_texts(field.get("titles")).into_iter().map(str::to_owned).collect();
        if let Some(first) = titles.first() {
            field.insert("titles".to_owned(), first.as_str().into());
        }

        let example = field.get("example").and_then(scalar_text).unwrap_or_default();
        let constraints = field.remove("constraints");
        let (type_name, format) = if let Some(Value::Object(datatype)) = field.get_mut("datatype") {
            (take_csvw_datatype(datatype, &mut properties), String::new())
        } else if is_csvw {
            (lowercase_text(field.get("datatype")), String::new())
        } else {
            standardise_type(field)
        };

        if let Some(Value::Object(constraints)) = constraints {
            properties.extend(constraints);
        }
        let has_zero_example = crate::text::number::is_code(&example);
        Self { properties, type_name, format, titles, has_zero_example }
    }

    pub(super) fn is_unique(&self) -> bool {
        is_true(self.properties.get("unique"))
    }

    /// Applies them to a term that has its name, type and meaning.
    pub(super) fn apply(
        mut self,
        term: &mut Term,
        is_key: bool,
        warnings: &mut Vec<Warning>,
    ) -> Result<(), Refusal> {
        self.set_type(term, is_key);
        term.aliases.append(&mut self.titles);
        if let Some(aliases) = self.properties.remove(VALUE_ALIASES) {
            term.value_aliases = parsed(aliases, VALUE_ALIASES)?;
        }
        for (key, value) in self.properties.iter().filter(|(_, value)| !value.is_null()) {
            let is_applied = apply_property(term, key, value).is_some();
            if !is_applied && warnings.len() < 2 * NOTES_MAX {
                warnings.push(not_applied(&term.name, key));
            }
        }

        // An alias that repeats the name, the title or another alias is dropped.
        let mut seen_names: std::collections::BTreeSet<String> =
            term.title.iter().chain([&term.name]).map(|name| name_key(name)).collect();
        term.aliases.retain(|alias| seen_names.insert(name_key(alias)));
        Ok(())
    }

    fn set_type(&self, term: &mut Term, is_key: bool) {
        // Without a stated type, the constraints may imply one.
        if self.bare_type_name().is_empty() && term.kind == Kind::Text {
            if self.properties.contains_key("trueValues") {
                term.kind = Kind::Boolean;
            } else if self.first_bound().is_some_and(Value::is_number) {
                term.kind = Kind::Number;
            }
        }

        term.format = self.format_of(term.kind);
        let is_code = self.suggests_code(term, is_key);
        if term.format == Format::Integer && is_code {
            term.kind = Kind::Code;
        }
    }

    fn bare_type_name(&self) -> &str {
        self.type_name.trim_start_matches("xsd:")
    }

    fn first_bound(&self) -> Option<&Value> {
        self.properties.get("minimum").or(self.properties.get("maximum"))
    }

    fn format_of(&self, kind: Kind) -> Format {
        let type_name = self.bare_type_name();
        let format = self.format.as_str();
        let is_whole = type_name.ends_with("integer")
            || type_name.starts_with("unsigned")
            || ["int", "long", "short", "byte", "year", "gyear"].contains(&type_name);
        let is_pattern_without_day = format.contains('%') && !format.contains("%d");

        match (kind, type_name, format) {
            (Kind::Number, ..) if is_whole => Format::Integer,
            (Kind::Code, _, "digits") => Format::Integer,
            (Kind::Date, "yearmonth" | "gyearmonth", _) => Format::Month,
            (Kind::Date, "date", _) if is_pattern_without_day => Format::Month,
            (Kind::Date, "date", _) => Format::Day,
            (Kind::Date, "datetime" | "datetimestamp", _) => Format::Moment,
            (Kind::Text, "uri" | "url" | "anyuri", _) | (Kind::Text, _, "uri" | "url") => {
                Format::Uri
            }
            (Kind::Text, "email", _) | (Kind::Text, _, "email") => Format::Email,
            (Kind::Text, _, "uuid") => Format::Uuid,
            (Kind::Text, "geopoint", _) => Format::Point,
            _ => Format::Any,
        }
    }

    /// Returns whether a term's whole numbers identify something, and do not count it.
    fn suggests_code(&self, term: &Term, is_key: bool) -> bool {
        if let Some(role) = term.meaning.role {
            return matches!(role, ColumnRole::Code | ColumnRole::Identifier);
        }
        let is_quantity = term.unit.is_some() || term.meaning.summing != Summing::Never;
        if is_quantity {
            return false;
        }

        let has_fixed_form =
            ["pattern", "length", "minLength"].iter().any(|key| self.properties.contains_key(*key));
        let is_unbounded_key = is_key && self.first_bound().is_none();
        self.has_zero_example || has_fixed_form || is_named_code(term) || is_unbounded_key
    }
}

/// Returns whether a term's name, title or first words show that its digits are a code.
fn is_named_code(term: &Term) -> bool {
    const WORDS: usize = 4;
    let description_start =
        term.description.iter().flat_map(|text| words(text).into_iter().take(WORDS));
    let names = [&term.name].into_iter().chain(&term.title).flat_map(|name| words(name));
    let all_words: Vec<String> = names.chain(description_start).collect();
    let is_count = all_words.iter().any(|word| word.starts_with("antal") || word == "count")
        || all_words.windows(2).any(|pair| pair == ["number", "of"]);
    let name_a_code = |words: &[String]| NumberKind::of(&words.join(" "), None) == NumberKind::Code;
    CODES.contains(&term.name.to_lowercase().as_str())
        || name_a_code(&words(&term.name))
        || (!is_count && name_a_code(&all_words))
}

/// Applies one property. Returns `None` if it is unknown, or does not fit the term.
fn apply_property(term: &mut Term, key: &str, value: &Value) -> Option<()> {
    let items = value.as_array().map_or(core::slice::from_ref(value), Vec::as_slice);
    let texts = || items.iter().filter_map(scalar_text).filter(|text| !text.is_empty());
    let length = || scalar_text(value)?.parse().ok();
    let kind = term.kind;
    let format = term.format;
    let bound =
        || if kind.has_ranks() { canonical(&scalar_text(value)?, kind, Format::Any) } else { None };

    let limits = &mut term.constraints;
    match key {
        "unique" => {}
        "required" => term.is_required = is_true(Some(value)),
        "enum" | "categories" => {
            term.allowed =
                texts().map(|text| canonical(&text, kind, format)).collect::<Option<_>>()?;
        }
        "minimum" | "minInclusive" => limits.minimum = Some(bound()?),
        "maximum" | "maxInclusive" => limits.maximum = Some(bound()?),
        "exclusiveMinimum" | "minExclusive" => limits.exclusive_minimum = Some(bound()?),
        "exclusiveMaximum" | "maxExclusive" => limits.exclusive_maximum = Some(bound()?),
        "minLength" => limits.min_length = Some(length()?),
        "maxLength" => limits.max_length = Some(length()?),
        "length" => {
            limits.min_length = Some(length()?);
            limits.max_length = limits.min_length;
        }
        "pattern" => {
            // A pattern describes how a number or date is written, which conforming changes.
            let pattern = value.as_str()?;
            if kind.has_ranks() || pattern.len() > PATTERN_BYTES_MAX {
                return None;
            }
            let ignores_case = false;
            Pattern::new(pattern, ignores_case)?;
            limits.pattern = Some(pattern.to_owned());
        }
        "trueValues" | "falseValues" if kind == Kind::Boolean => {
            let value = (key == "trueValues").to_string();
            term.value_aliases.spellings.entry(value).or_default().extend(texts());
        }
        "unit" => term.unit = Some(term.unit.take().or_else(|| texts().next())?),
        "aliases" | ALIASES => term.aliases.extend(texts()),
        _ => return None,
    }
    Some(())
}

/// Writes a value of the schema as conforming writes a cell.
fn canonical(text: &str, kind: Kind, format: Format) -> Option<String> {
    match kind {
        Kind::Number => notation::number(text, None, Some(false)).ok(),
        Kind::Date => notation::date(text, None, format).ok().map(|(date, _)| date),
        Kind::Boolean => rank(text, kind, Writing::default()).map(|rank| (rank > 0.0).to_string()),
        Kind::Text | Kind::Code | Kind::Geometry => Some(text.to_owned()),
    }
}

pub(super) fn not_applied(column: &str, property: &str) -> Warning {
    let name = excerpt(column);
    let property = excerpt(property);
    let message = sentence!(
        "”{property}” i fältet ”{name}” stöds inte som det står, och kontrolleras inte.",
        "“{property}” of the field “{name}” is not supported as written, and is not checked."
    );
    Warning::from_code(WarningCode::NotApplied, message).about(column)
}

/// Reads a `dela:` property.
pub(super) fn parsed<T: DeserializeOwned>(value: Value, key: &str) -> Result<T, Refusal> {
    serde_json::from_value(value).map_err(|error| {
        Refusal::with_hint(
            say(
                format!("Egenskapen ”{key}” har fel form."),
                format!("the property “{key}” is invalid: {}", excerpt(&error.to_string())),
            ),
            say(
                "Skriv den som i ett schema som Dela har exporterat.",
                "write it as in a schema that Dela has exported",
            ),
        )
    })
}
