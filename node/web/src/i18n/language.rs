//! Localisation (i18n): language negotiation, number formatting and labels.

use axum::http::HeaderMap;
use axum::http::header::ACCEPT_LANGUAGE;
pub(crate) use dela_catalogue::language::Language;
use dela_catalogue::language::words;
use dela_protocol::api::{AgencyState, DatasetKind, Sort};
use dela_protocol::dcat::Text;
use dela_search::{Term, kind_words};

use super::general;

/// Language negotiation, number formats and labels for a page's language.
pub(crate) trait Localised: Sized + Copy {
    /// Chooses the language by the `lang` parameter, then by `Accept-Language`, and defaults to
    /// Swedish.
    fn choose(requested: Option<&str>, headers: &HeaderMap) -> Self;

    /// Returns the other supported language.
    fn other(self) -> Self;

    /// Chooses the best of several translations. Also returns its language tag if it differs from
    /// the page's, for the `lang` attribute.
    fn choose_text(self, texts: &[Text]) -> Option<(&str, Option<&str>)>;

    /// Returns the mark before a number's decimals.
    fn decimal_mark(self) -> char;

    /// Returns the mark between groups of thousands.
    fn thousands_separator(self) -> char;

    /// Formats an integer with thousands separators.
    fn number(self, number: u64) -> String;

    /// Formats a number with a fixed number of decimals.
    fn decimal(self, number: f64, decimals: usize) -> String;

    /// Returns the label of a kind of entry.
    fn kind(self, kind: DatasetKind) -> &'static str;

    /// Returns the label of a catalogue's state.
    fn state(self, state: AgencyState) -> &'static str;

    /// Returns the label of a sort order.
    fn sort(self, sort: Sort) -> &'static str;

    /// Returns the label of a search facet.
    fn facet(self, term: Term) -> &'static str;
}

impl Localised for Language {
    fn choose(requested: Option<&str>, headers: &HeaderMap) -> Self {
        match requested {
            Some("sv") => return Self::Swedish,
            Some("en") => return Self::English,
            _ => {}
        }
        let accepted = headers.get(ACCEPT_LANGUAGE).and_then(|value| value.to_str().ok());
        match accepted {
            None => Self::Swedish,
            Some(tags) => match Self::accepted(tags) {
                Some(language) => language,
                None if tags.trim().is_empty() || tags.contains('*') => Self::Swedish,
                // A visitor who accepts neither language is more likely to read English.
                None => Self::English,
            },
        }
    }

    fn other(self) -> Self {
        match self {
            Self::Swedish => Self::English,
            Self::English => Self::Swedish,
        }
    }

    fn choose_text(self, texts: &[Text]) -> Option<(&str, Option<&str>)> {
        let text = Text::in_languages(texts, &self.preferred())?;
        let language = texts.iter().find(|found| found.text == text)?.language.as_deref();
        let differs = |tag: &&str| tag.split('-').next() != Some(self.tag());
        Some((text, language.filter(differs)))
    }

    fn decimal_mark(self) -> char {
        if self == Self::Swedish { ',' } else { '.' }
    }

    fn thousands_separator(self) -> char {
        if self == Self::Swedish { '\u{a0}' } else { ',' }
    }

    fn number(self, number: u64) -> String {
        let digits = number.to_string();
        let mut text = String::with_capacity(digits.len() * 2);
        for (index, digit) in digits.chars().enumerate() {
            if index > 0 && (digits.len() - index).is_multiple_of(3) {
                text.push(self.thousands_separator());
            }
            text.push(digit);
        }
        text
    }

    fn decimal(self, number: f64, decimals: usize) -> String {
        format!("{number:.decimals$}").replace('.', &self.decimal_mark().to_string())
    }

    fn kind(self, kind: DatasetKind) -> &'static str {
        kind_words(kind, self)
    }

    fn state(self, state: AgencyState) -> &'static str {
        let label = match state {
            AgencyState::Complete => words("Hela katalogen finns här", "Catalogue complete"),
            AgencyState::CatchingUp => words("Uppdateras", "Updating"),
            AgencyState::Stale => general::STALE,
            AgencyState::Withheld => {
                words("Ändringar går inte att hämta", "Changes cannot be fetched")
            }
            AgencyState::Conflicting => {
                words("Två versioner säger emot varandra", "Conflicting versions")
            }
        };
        label.text(self)
    }

    fn sort(self, sort: Sort) -> &'static str {
        let label = match sort {
            Sort::Relevance => words("Bästa träff", "Best match"),
            Sort::Modified => words("Senast ändrad", "Last updated"),
            Sort::Title => words("Titel", "Title"),
        };
        label.text(self)
    }

    fn facet(self, term: Term) -> &'static str {
        let both = match term {
            Term::Agency => words("Organisation", "Agency"),
            Term::Publisher => words("Utgivare", "Publisher"),
            Term::Theme => words("Ämne", "Theme"),
            Term::Format => words("Format", "Format"),
            Term::Licence | Term::LicenceId => words("Licens", "Licence"),
            Term::AccessRights => words("Åtkomst", "Access"),
            Term::Frequency => words("Uppdateras", "Update frequency"),
            Term::HighValue => words("Värdefulla datamängder", "High-value datasets"),
            Term::Api => words("API", "API"),
            Term::Language => words("Språk", "Language"),
            Term::Quality => words("Beskrivningens kvalitet", "Quality of the description"),
            Term::Kind => words("Typ", "Type"),
            Term::Package => words("Namn i CKAN", "Name in CKAN"),
            Term::Tag => words("Nyckelord", "Keyword"),
            Term::Refers => words("Hör till", "Belongs to"),
            Term::ConformsTo => words("Specifikation", "Specification"),
            Term::Address => words("Ord i adressen", "Word in the web address"),
            Term::Note => words("Typ av inlägg", "Type of note"),
            Term::About => words("Handlar om", "About"),
        };
        both.text(self)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn browser_that_accepts(languages: &str) -> HeaderMap {
        HeaderMap::from_iter([(ACCEPT_LANGUAGE, languages.parse().unwrap())])
    }

    #[test]
    fn a_page_is_in_swedish_unless_the_browser_prefers_another_language() {
        let language_for = |headers| Language::choose(None, &headers);
        assert_eq!(language_for(HeaderMap::new()), Language::Swedish);
        assert_eq!(language_for(browser_that_accepts("sv-SE,en;q=0.5")), Language::Swedish);
        assert_eq!(language_for(browser_that_accepts("de-DE,de;q=0.9")), Language::English);
    }

    #[test]
    fn the_url_overrides_the_browser() {
        let german = browser_that_accepts("de-DE,de;q=0.9");
        assert_eq!(Language::choose(Some("sv"), &german), Language::Swedish);
    }

    #[test]
    fn thousands_are_separated() {
        assert_eq!(Language::English.number(1_159), "1,159");
        assert_eq!(Language::English.number(999), "999");
        assert_eq!(Language::Swedish.number(1_000_000), "1\u{a0}000\u{a0}000");
    }
}
