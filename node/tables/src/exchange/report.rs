//! Collects the parts of a schema file that are not applied, and limits inherited properties.

use std::collections::BTreeMap;

use serde_json::Value;

use super::object::Object;
use crate::limits::{NOTES_MAX, SCHEMA_INHERITED_BYTES_MAX};
use crate::text::sentence::{Refusal, Sentence, excerpt, say, sentence};

/// The state of one import.
#[derive(Debug, Default)]
pub(super) struct Report {
    /// The first sentences about single values.
    sentences: Vec<Sentence>,
    /// How many more there were.
    omitted: usize,
    /// For each unsupported property, its first place and the number of other places.
    properties: BTreeMap<String, (Sentence, usize)>,
    inherited_bytes: usize,
}

impl Report {
    /// Reports something in an object that is not applied.
    pub(super) fn note(&mut self, place: &Sentence, note: &Sentence) {
        if self.sentences.len() < NOTES_MAX {
            self.sentences.push(say(
                format!("I {}: {}.", place.swedish, note.swedish),
                format!("In {place}: {note}."),
            ));
        } else {
            self.omitted += 1;
        }
    }

    /// Reports a value that is valid but not supported, and what happens instead.
    pub(super) fn note_unsupported(
        &mut self,
        object: &Object<'_>,
        key: &str,
        instead: (&str, &str),
    ) {
        let value = object.get(key).map_or_default(|value| excerpt(&value.to_string()));
        let note = say(
            format!("”{key}”: {value} stöds inte; {}", instead.0),
            format!("“{key}”: {value} is not supported; {}", instead.1),
        );
        self.note(&object.place, &note);
    }

    /// Reports a `dela:` property that a standard property contradicts.
    pub(super) fn note_overridden(&mut self, place: &Sentence, key: &str, by: &str) {
        let note = sentence!(
            "”{key}” används inte, eftersom ”{by}” går före",
            "“{key}” is ignored, because “{by}” takes precedence"
        );
        self.note(place, &note);
    }

    /// Reports the properties of an object that are not among the known ones. Names with a prefix,
    /// such as `dc:source`, are annotations and do not affect the data.
    pub(super) fn note_unknown(&mut self, object: &Object<'_>, known: &[&[&str]]) {
        let is_known = |key: &str| known.iter().any(|keys| keys.contains(&key));
        for key in object.keys().filter(|key| !key.contains([':', '@', '$']) && !is_known(key)) {
            self.note_ignored(object, key);
        }
    }

    /// Reports a property that is not applied, unless it is absent or empty.
    pub(super) fn note_ignored(&mut self, object: &Object<'_>, key: &str) {
        let is_empty = |value: &Value| {
            value.as_array().is_some_and(Vec::is_empty)
                || value.as_object().is_some_and(serde_json::Map::is_empty)
        };
        if object.get(key).is_none_or(is_empty) {
            return;
        }
        let key = excerpt(key);
        if let Some((_, others)) = self.properties.get_mut(&key) {
            *others += 1;
        } else if self.properties.len() < NOTES_MAX {
            self.properties.insert(key, (object.place.clone(), 0));
        } else {
            self.omitted += 1;
        }
    }

    /// Returns the first of some objects that has a property, and counts an inherited value
    /// towards the limit. The objects are ordered from the innermost.
    pub(super) fn find_owner<'o, 'a>(
        &mut self,
        objects: &[&'o Object<'a>],
        key: &str,
    ) -> Result<Option<&'o Object<'a>>, Refusal> {
        let mut values = objects.iter().enumerate();
        let found = values.find_map(|(depth, object)| Some((depth, *object, object.get(key)?)));
        let Some((depth, object, value)) = found else { return Ok(None) };

        // An inherited value is copied to every column, which could make a small file very large.
        let is_inherited = depth > 0;
        if is_inherited {
            self.inherited_bytes += value.to_string().len();
        }
        if self.inherited_bytes > SCHEMA_INHERITED_BYTES_MAX {
            return Err(object.refuse(
                &sentence!(
                    "”{key}” är för stort för att gälla så många kolumner",
                    "“{key}” is too large to apply to so many columns"
                ),
                say("Ange det bara där det behövs.", "state it only where it is needed"),
            ));
        }
        Ok(Some(object))
    }

    pub(super) fn into_sentences(self) -> Vec<Sentence> {
        let mut sentences = self.sentences;
        for (key, (place, others)) in self.properties {
            let (swedish, english) = match others {
                0 => (String::new(), String::new()),
                1 => (" och på ett ställe till".to_owned(), " and in 1 more place".to_owned()),
                _ => (
                    format!(" och på {others} ställen till"),
                    format!(" and in {others} more places"),
                ),
            };
            sentences.push(say(
                format!(
                    "”{key}” används inte och kontrolleras inte, i {}{swedish}.",
                    place.swedish
                ),
                format!("“{key}” is neither applied nor checked, in {place}{english}."),
            ));
        }

        if self.omitted > 0 {
            sentences.push(say(
                format!("Ytterligare delar av schemat som inte används: {}.", self.omitted),
                format!("Further parts of the schema that are not applied: {}.", self.omitted),
            ));
        }
        sentences
    }
}
