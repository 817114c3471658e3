//! The user interface languages.
//!
//! The web UI, validation findings and vocabulary labels are available in Swedish and English. All
//! other output of the node is in English.

/// A supported language.
#[derive(Debug, Clone, Copy, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub enum Language {
    /// Swedish.
    Swedish,
    /// English.
    English,
}

impl Language {
    /// Returns the language for a BCP 47 tag. Danish and Norwegian map to Swedish, which their
    /// speakers read most easily.
    pub fn of_tag(tag: &str) -> Option<Self> {
        let tag = tag.trim().to_ascii_lowercase();
        match tag.split('-').next() {
            Some("sv" | "nb" | "nn" | "no" | "da") => Some(Self::Swedish),
            Some("en") => Some(Self::English),
            _ => None,
        }
    }

    /// Returns the first supported language in an `Accept-Language` header. Quality values are
    /// ignored, because clients list languages in order of preference.
    pub fn accepted(header: &str) -> Option<Self> {
        let tags = header.split(',').map(|range| range.split(';').next().unwrap_or_default());
        tags.into_iter().find_map(Self::of_tag)
    }

    /// Returns its tag.
    pub const fn tag(self) -> &'static str {
        match self {
            Self::Swedish => "sv",
            Self::English => "en",
        }
    }

    /// Returns the language tags in order of preference, for choosing among translations.
    pub const fn preferred(self) -> [&'static str; 2] {
        match self {
            Self::Swedish => ["sv", "en"],
            Self::English => ["en", "sv"],
        }
    }
}

/// A text in both supported languages.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Words {
    /// In Swedish.
    pub swedish: &'static str,
    /// In English.
    pub english: &'static str,
}

impl Words {
    /// Returns the text in a language.
    pub const fn text(self, language: Language) -> &'static str {
        match language {
            Language::Swedish => self.swedish,
            Language::English => self.english,
        }
    }
}

/// Creates a bilingual text.
pub const fn words(swedish: &'static str, english: &'static str) -> Words {
    Words { swedish, english }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_supported_language_is_chosen() {
        assert_eq!(Language::accepted("de, en;q=0.8, sv"), Some(Language::English));
        assert_eq!(Language::accepted("nb-NO,nb;q=0.9,en;q=0.8"), Some(Language::Swedish));
        assert_eq!(Language::accepted("fi, *"), None);
        assert_eq!(Language::accepted(""), None);
    }
}
