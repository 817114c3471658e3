//! Decodes a schema file and parses its JSON.

use core::fmt;
use std::collections::BTreeSet;

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::Value;

use crate::limits::SCHEMA_BYTES_MAX;
use crate::read::text;
use crate::text::sentence::{Refusal, excerpt, is_blank, say, sentence};

/// Parses JSON in any encoding that an editor saves.
pub(crate) fn parse(bytes: &[u8]) -> Result<Value, Refusal> {
    let hint = say(
        "Ange ett Table Schema eller CSVW i JSON, inte datafilen.",
        "supply a Table Schema or CSVW file in JSON, not the data file",
    );
    if bytes.len() > SCHEMA_BYTES_MAX {
        let size = SCHEMA_BYTES_MAX >> 20;
        let message =
            sentence!("Schemat är större än {size} MiB.", "the schema is larger than {size} MiB");
        return Err(Refusal::with_hint(message, hint));
    }

    let Some(decoded) = text::decode(bytes) else {
        return Err(Refusal::with_hint(
            say("Schemat är inte text.", "the schema is not text"),
            hint,
        ));
    };

    let text = decoded.text.trim_start_matches('\u{feff}');
    if is_blank(text) {
        return Err(Refusal::with_hint(say("Schemat är tomt.", "the schema is empty"), hint));
    }

    // The first pass only rejects repeated keys, of which `Value` would silently keep the last.
    serde_json::from_str::<UniqueKeys>(text)
        .and_then(|UniqueKeys| serde_json::from_str(text))
        .map_err(|error| invalid(text, &error))
}

fn invalid(text: &str, error: &serde_json::Error) -> Refusal {
    let line = error.line();
    let hint = if error.is_data() {
        say("Ange varje egenskap en gång.", "state each property once")
    } else if !text.trim_start().starts_with(['{', '[']) {
        say(
            "Ett schema är JSON och börjar med { eller [. YAML läses inte.",
            "a schema is JSON and begins with { or [; YAML is not supported",
        )
    } else {
        say(
            "Kontrollera kommatecken, parenteser och raka citattecken på och före den raden.",
            "check the commas, brackets and straight quotation marks on and before that line",
        )
    };
    let message = sentence!(
        "Schemat är inte giltig JSON: fel på rad {line}.",
        "the schema is not valid JSON: {error}"
    );
    Refusal::with_hint(message, hint)
}

/// A JSON value in which no object repeats a key. [`Value`] would keep only the last one, and so
/// silently drop an edit.
struct UniqueKeys;

impl<'de> Deserialize<'de> for UniqueKeys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(Self)
    }
}

impl<'de> Visitor<'de> for UniqueKeys {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a JSON value")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self, A::Error> {
        let mut keys = BTreeSet::new();
        while let Some(key) = map.next_key::<String>()? {
            if let Some(key) = keys.replace(key) {
                return Err(Error::custom(format!("“{}” is repeated", excerpt(&key))));
            }
            map.next_value::<Self>()?;
        }
        Ok(self)
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Self, A::Error> {
        while items.next_element::<Self>()?.is_some() {}
        Ok(self)
    }

    fn visit_str<E>(self, _: &str) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_bool<E>(self, _: bool) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_u64<E>(self, _: u64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_i64<E>(self, _: i64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_f64<E>(self, _: f64) -> Result<Self, E> {
        Ok(self)
    }

    fn visit_unit<E>(self) -> Result<Self, E> {
        Ok(self)
    }
}
