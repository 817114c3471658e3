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
    stated: (String, String),
    /// Its titles in all languages, in CSVW.
    titles: Vec<String>,
    has_zero_example: bool,
}

/// Takes the extras out of each field of a schema, and corrects common slips.
pub(super) fn take_extras(schema: &mut Map<String, Value>) -> Vec<Extras> {
    as_texts(schema.get_mut("missingValues"));
    let is_csvw = !schema.contains_key("fields");
    let required = schema.remove("required");
    let fields = schema.get_mut(if is_csvw { "columns" } else { "fields" });
    let fields = fields.and_then(Value::as_array_mut).into_iter().flatten();
    let fields = fields.filter_map(Value::as_object_mut);
    let real = fields.filter(|field| !is_csvw || field.get("virtual") != Some(&Value::Bool(true)));
    let take = |field| {
        let mut extras = Extras::take(field, is_csvw);
        if is_csvw && let Some(required) = required.as_ref().and_then(Value::as_bool) {
            extras.properties.entry("required").or_insert(required.into());
        }
        extras
    };
    real.map(take).collect()
}

/// Turns the numbers and nulls of a list into texts.
fn as_texts(list: Option<&mut Value>) {
    for item in list.and_then(Value::as_array_mut).into_iter().flatten() {
        if item.is_null() || item.is_number() {
            *item = text(item).unwrap_or_default().into();
        }
    }
}

/// Returns a text, number or boolean as text, also if it is the `value` of an object.
fn text(value: &Value) -> Option<String> {
    match value.get("value").unwrap_or(value) {
        Value::String(text) => Some(text.trim().to_owned()),
        value @ (Value::Number(_) | Value::Bool(_)) => Some(value.to_string()),
        _ => None,
    }
}

fn is_true(value: Option<&Value>) -> bool {
    value.and_then(text).and_then(|word| rank(&word, Kind::Boolean, Writing::default())) > Some(0.0)
}

impl Extras {
    fn take(field: &mut Map<String, Value>, is_csvw: bool) -> Self {
        let mut properties = Map::new();
        let mut take_from = |object: &mut Map<String, Value>| {
            let keys = TAKEN.split(' ').chain([ALIASES, VALUE_ALIASES]);
            properties.extend(keys.filter_map(|key| object.remove_entry(key)));
        };
        take_from(field);

        as_texts(field.get_mut("missingValues"));
        let titles = natural_texts(field.get("titles")).into_iter().map(str::to_owned);
        let titles: Vec<String> = titles.collect();
        if let Some(first) = titles.first() {
            field.insert("titles".to_owned(), first.as_str().into());
        }

        let example = field.get("example").and_then(text).unwrap_or_default();
        let constraints = field.remove("constraints");
        let lower = |value: Option<&Value>| value.and_then(text).unwrap_or_default().to_lowercase();
        let stated = if let Some(Value::Object(datatype)) = field.get_mut("datatype") {
            take_from(datatype);
            let base = lower(datatype.get("base"));
            // The format of a string is a regular expression.
            if ["", "string", "anyuri", "token"].contains(&base.trim_start_matches("xsd:")) {
                properties
                    .extend(datatype.remove("format").map(|format| ("pattern".to_owned(), format)));
            } else if base.ends_with("boolean")
                && let Some((yes, no)) = lower(datatype.remove("format").as_ref()).split_once('|')
            {
                properties.insert("trueValues".to_owned(), yes.into());
                properties.insert("falseValues".to_owned(), no.into());
            }
            (base, String::new())
        } else if is_csvw {
            (lower(field.get("datatype")), String::new())
        } else {
            let kind = lower(field.get("type"));
            let format = lower(field.get("format"));
            let standard = TYPES.iter().find(|names| names.split(' ').any(|name| name == kind));
            let standard = standard.and_then(|names| names.split(' ').next()).unwrap_or(&kind);
            let standard = if standard == "geopoint" { "string" } else { standard };
            if !kind.is_empty() {
                field.insert("type".to_owned(), standard.into());
            }
            if FORMATS.contains(&format.as_str()) || kind == "geopoint" {
                field.remove("format");
            }
            (if standard == "string" { kind.clone() } else { standard.to_owned() }, format)
        };

        if let Some(Value::Object(constraints)) = constraints {
            properties.extend(constraints);
        }
        let has_zero_example = crate::text::number::is_code(&example);
        Self { properties, stated, titles, has_zero_example }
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
            if set(term, key, value).is_none() && warnings.len() < 2 * NOTES_MAX {
                warnings.push(not_applied(&term.name, key));
            }
        }
        let mut keys: std::collections::BTreeSet<String> =
            term.title.iter().chain([&term.name]).map(|name| name_key(name)).collect();
        term.aliases.retain(|alias| keys.insert(name_key(alias)));
        Ok(())
    }

    fn set_type(&self, term: &mut Term, is_key: bool) {
        let (type_name, format) = &self.stated;
        let stated = type_name.trim_start_matches("xsd:");
        let format = format.as_str();
        let is_whole = stated.ends_with("integer")
            || stated.starts_with("unsigned")
            || ["int", "long", "short", "byte", "year", "gyear"].contains(&stated);
        let property = |key: &str| self.properties.get(key);

        if stated.is_empty() && term.kind == Kind::Text {
            if property("trueValues").is_some() {
                term.kind = Kind::Boolean;
            } else if property("minimum").or(property("maximum")).is_some_and(Value::is_number) {
                term.kind = Kind::Number;
            }
        }

        term.format = match (term.kind, stated, format) {
            (Kind::Number, ..) if is_whole => Format::Integer,
            (Kind::Code, _, "digits") => Format::Integer,
            (Kind::Date, "yearmonth" | "gyearmonth", _) => Format::Month,
            (Kind::Date, "date", _) if format.contains('%') && !format.contains("%d") => {
                Format::Month
            }
            (Kind::Date, "date", _) => Format::Day,
            (Kind::Date, "datetime" | "datetimestamp", _) => Format::Moment,
            (Kind::Text, "uri" | "url" | "anyuri", _) | (Kind::Text, _, "uri" | "url") => {
                Format::Uri
            }
            (Kind::Text, "email", _) | (Kind::Text, _, "email") => Format::Email,
            (Kind::Text, _, "uuid") => Format::Uuid,
            (Kind::Text, "geopoint", _) => Format::Point,
            _ => Format::Any,
        };

        let has_length =
            ["pattern", "length", "minLength"].iter().any(|key| property(key).is_some());
        let has_bounds = property("minimum").or(property("maximum")).is_some();
        let is_code = match term.meaning.role {
            Some(role) => matches!(role, ColumnRole::Code | ColumnRole::Identifier),
            None if term.unit.is_some() || term.meaning.summing != Summing::Never => false,
            None => {
                self.has_zero_example
                    || has_length
                    || is_named_code(term)
                    || (is_key && !has_bounds)
            }
        };
        if term.format == Format::Integer && is_code {
            term.kind = Kind::Code;
        }
    }
}

/// Returns whether a term's name, title or first words show that its digits are a code.
fn is_named_code(term: &Term) -> bool {
    const WORDS: usize = 4;
    let start = term.description.iter().flat_map(|text| words(text).into_iter().take(WORDS));
    let names = [&term.name].into_iter().chain(&term.title).flat_map(|name| words(name));
    let all_words: Vec<String> = names.chain(start).collect();
    let is_count = all_words.iter().any(|word| word.starts_with("antal") || word == "count")
        || all_words.windows(2).any(|pair| pair == ["number", "of"]);
    let is_code = |words: &[String]| NumberKind::of(&words.join(" "), None) == NumberKind::Code;
    CODES.contains(&term.name.to_lowercase().as_str())
        || is_code(&words(&term.name))
        || (!is_count && is_code(&all_words))
}

/// Applies one property. Returns `None` if it is unknown, or does not fit the term.
fn set(term: &mut Term, key: &str, value: &Value) -> Option<()> {
    let items = value.as_array().map_or(core::slice::from_ref(value), Vec::as_slice);
    let texts = || items.iter().filter_map(text).filter(|text| !text.is_empty());
    let length = || text(value)?.parse().ok();
    let kind = term.kind;
    let format = term.format;
    let bound =
        || if kind.has_ranks() { canonical(&text(value)?, kind, Format::Any) } else { None };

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
        "length" => (limits.min_length, limits.max_length) = (Some(length()?), length()),
        "pattern" => {
            // A pattern describes how a number or date is written, which conforming changes.
            let pattern = value
                .as_str()
                .filter(|pattern| pattern.len() <= PATTERN_BYTES_MAX && !kind.has_ranks())?;
            limits.pattern = Some(Pattern::new(pattern, false).map(|_| pattern.to_owned())?);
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
