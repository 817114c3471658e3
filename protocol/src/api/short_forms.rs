//! Reads the short forms of lists in request bodies: one item for a list, and a string for a text.
//!
//! Signed bodies never use these.

use core::fmt;
use core::marker::PhantomData;

use serde::de::value::MapAccessDeserializer;
use serde::de::{self, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};

use crate::dcat::Text;

/// A list item that can be written as a string.
pub(super) trait Item: de::DeserializeOwned {
    fn from_string(text: String) -> Self;
}

impl Item for String {
    fn from_string(text: String) -> Self {
        text
    }
}

impl Item for Text {
    fn from_string(text: String) -> Self {
        Self { text, language: None }
    }
}

/// Reads a list, or its only item.
pub(super) fn list<'de, D: Deserializer<'de>, T: Item>(
    deserializer: D,
) -> Result<Vec<T>, D::Error> {
    deserializer.deserialize_any(ListVisitor(PhantomData))
}

/// Like [`list`], for a field whose absence differs from an empty list.
pub(super) fn present_list<'de, D: Deserializer<'de>, T: Item>(
    deserializer: D,
) -> Result<Option<Vec<T>>, D::Error> {
    list(deserializer).map(Some)
}

struct Items<T>(Vec<T>);

impl<'de, T: Item> Deserialize<'de> for Items<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        list(deserializer).map(Self)
    }
}

struct ListVisitor<T>(PhantomData<T>);

impl<'de, T: Item> Visitor<'de> for ListVisitor<T> {
    type Value = Vec<T>;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string or a list")
    }

    fn visit_unit<E: de::Error>(self) -> Result<Vec<T>, E> {
        Ok(Vec::new())
    }

    fn visit_str<E: de::Error>(self, text: &str) -> Result<Vec<T>, E> {
        Ok(vec![T::from_string(text.to_owned())])
    }

    fn visit_map<A: MapAccess<'de>>(self, fields: A) -> Result<Vec<T>, A::Error> {
        Ok(vec![T::deserialize(MapAccessDeserializer::new(fields))?])
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Vec<T>, A::Error> {
        let mut all = Vec::new();
        while let Some(Items(more)) = items.next_element()? {
            all.extend(more);
        }
        Ok(all)
    }
}
