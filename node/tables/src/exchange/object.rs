//! Typed access to the properties of a JSON object, with refusals that name the property.
//!
//! A property that is `null` counts as absent.

use std::collections::BTreeMap;

use serde_json::{Map, Value};

use crate::limits::{CELLS_MAX, COLUMNS_MAX, HEAD_ROWS};
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};

/// An object in a schema file.
#[derive(Debug, Clone)]
pub(super) struct Object<'a> {
    map: &'a Map<String, Value>,
    /// Where it is in the file, as a noun phrase such as `field “Halt” of table 2`.
    pub(super) place: Sentence,
}

/// The value of an optional property.
pub(super) type Property<T> = Result<Option<T>, Refusal>;

impl<'a> Object<'a> {
    pub(super) fn new(value: &'a Value, place: Sentence) -> Result<Self, Refusal> {
        if let Value::Object(map) = value {
            return Ok(Self { map, place });
        }
        let message = say(
            format!("Fel i {}: det är inte ett objekt.", place.swedish),
            format!("{place} is not an object"),
        );
        let hint = say(
            "Skriv egenskaperna inom { och }. Länkar till andra filer följs inte.",
            "write its properties between { and }; links to other files are not followed",
        );
        Err(Refusal::with_hint(message, hint))
    }

    pub(super) fn get(&self, key: &str) -> Option<&'a Value> {
        self.map.get(key).filter(|value| !value.is_null())
    }

    pub(super) fn has(&self, key: &str) -> bool {
        self.get(key).is_some()
    }

    pub(super) fn keys(&self) -> impl Iterator<Item = &'a str> + use<'a> {
        self.map.iter().filter(|(_, value)| !value.is_null()).map(|(key, _)| key.as_str())
    }

    /// Returns a refusal that names this object.
    pub(super) fn refuse(&self, fault: &Sentence, hint: Sentence) -> Refusal {
        let message = say(
            format!("Fel i {}: {}.", self.place.swedish, fault.swedish),
            format!("{}: {fault}", self.place),
        );
        Refusal::with_hint(message, hint)
    }

    /// Returns the refusal of a property that is missing or has another value than expected.
    pub(super) fn expected(&self, key: &str, swedish: &str, english: &str) -> Refusal {
        let fault = match self.get(key).map(|value| excerpt(&value.to_string())) {
            Some(value) => {
                sentence!("”{key}” kan inte vara {value}", "“{key}” cannot be {value}")
            }
            None => sentence!("”{key}” saknas", "“{key}” is missing"),
        };
        self.refuse(&fault, sentence!("Ange {swedish}.", "use {english}"))
    }

    /// Converts a property, or refuses it with a description of the valid values.
    pub(super) fn convert<T>(
        &self,
        key: &str,
        (swedish, english): (&str, &str),
        convert: impl FnOnce(&'a Value) -> Option<T>,
    ) -> Property<T> {
        let converted = |value| convert(value).ok_or_else(|| self.expected(key, swedish, english));
        self.get(key).map(converted).transpose()
    }

    pub(super) fn text(&self, key: &str) -> Property<&'a str> {
        self.convert(key, ("en text inom citattecken", "a text in quotation marks"), Value::as_str)
    }

    pub(super) fn string(&self, key: &str) -> Property<String> {
        Ok(self.text(key)?.map(str::to_owned))
    }

    pub(super) fn flag(&self, key: &str) -> Property<bool> {
        let valid = ("true eller false utan citattecken", "true or false without quotation marks");
        self.convert(key, valid, Value::as_bool)
    }

    /// Reads a number of rows.
    pub(super) fn count(&self, key: &str) -> Property<usize> {
        self.convert(key, ("ett antal rader", "a number of rows"), count)
    }

    pub(super) fn row(&self, key: &str) -> Property<usize> {
        self.convert(key, ("ett radnummer från 1", "a row number from 1"), row)
    }

    /// Reads a short list of row numbers, and sorts it.
    pub(super) fn rows(&self, key: &str) -> Property<Vec<usize>> {
        let swedish = format!("en lista med högst {HEAD_ROWS} radnummer från 1");
        let english = format!("a list of at most {HEAD_ROWS} row numbers from 1");
        self.convert(key, (&swedish, &english), |value| {
            let mut rows = one_or_many(value).iter().map(row).collect::<Option<Vec<_>>>()?;
            rows.sort_unstable();
            rows.dedup();
            (rows.len() <= HEAD_ROWS).then_some(rows)
        })
    }

    /// Reads a list of texts, or a single text.
    pub(super) fn texts(&self, key: &str) -> Property<Vec<&'a str>> {
        let valid = ("en lista med texter inom citattecken", "a list of texts in quotation marks");
        self.convert(key, valid, |value| one_or_many(value).iter().map(Value::as_str).collect())
    }

    /// Reads an object whose values are texts.
    pub(super) fn text_map(&self, key: &str) -> Result<BTreeMap<String, String>, Refusal> {
        let valid = ("ett objekt där varje värde är en text", "an object whose values are texts");
        let entry =
            |(key, value): (&String, &Value)| Some((key.clone(), value.as_str()?.to_owned()));
        let map = self.convert(key, valid, |value| value.as_object()?.iter().map(entry).collect());
        Ok(map?.unwrap_or_default())
    }

    /// Reads one of some words.
    pub(super) fn word<T: Copy>(&self, key: &str, words: &[(&str, T)]) -> Property<T> {
        let Some(value) = self.get(key) else { return Ok(None) };
        let found = words.iter().find(|(word, _)| value.as_str() == Some(word));
        found.map(|(_, meaning)| Some(*meaning)).ok_or_else(|| {
            let words: Vec<String> = words.iter().map(|(word, _)| format!("\"{word}\"")).collect();
            let words = words.join(", ");
            self.expected(key, &format!("något av {words}"), &format!("one of {words}"))
        })
    }

    pub(super) fn list(&self, key: &str) -> Result<&'a [Value], Refusal> {
        let list = self.get(key).and_then(Value::as_array).filter(|list| !list.is_empty());
        list.map(Vec::as_slice).ok_or_else(|| {
            self.expected(
                key,
                "en lista som innehåller minst ett objekt",
                "a list of at least one object",
            )
        })
    }

    pub(super) fn child(&self, key: &str) -> Property<Self> {
        let place = || self.inner(&format!("”{key}”"), &format!("“{key}”"));
        self.get(key).map(|value| Self::new(value, place())).transpose()
    }

    /// Returns the objects in a list of columns, each named by its `name` or its number.
    pub(super) fn columns(&self, key: &str) -> Result<Vec<Self>, Refusal> {
        let list = self.list(key)?;
        if list.len() > COLUMNS_MAX {
            let swedish = format!("högst {COLUMNS_MAX} kolumner");
            return Err(self.expected(key, &swedish, &format!("at most {COLUMNS_MAX} columns")));
        }
        let column = |(value, number): (&'a Value, usize)| {
            let place = match value.get("name").and_then(Value::as_str).map(excerpt) {
                Some(name) if !name.is_empty() => {
                    self.inner(&format!("fältet ”{name}”"), &format!("field “{name}”"))
                }
                _ => self.inner(&format!("fält {number}"), &format!("field {number}")),
            };
            Self::new(value, place)
        };
        list.iter().zip(1..).map(column).collect()
    }

    fn inner(&self, swedish: &str, english: &str) -> Sentence {
        say(format!("{swedish} i {}", self.place.swedish), format!("{english} of {}", self.place))
    }
}

/// Returns the items of a list, or any other value as the only item.
pub(super) fn one_or_many(value: &Value) -> &[Value] {
    value.as_array().map_or(core::slice::from_ref(value), Vec::as_slice)
}

/// Returns a column name with its spaces normalised, as in [`Column::key`](crate::Column::key).
pub(super) fn column_key(name: &str) -> String {
    name.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn count(value: &Value) -> Option<usize> {
    usize::try_from(value.as_u64()?).ok().filter(|count| *count <= CELLS_MAX)
}

fn row(value: &Value) -> Option<usize> {
    count(value).filter(|row| *row > 0)
}
