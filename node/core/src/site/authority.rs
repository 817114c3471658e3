//! The authority that supervises accessibility, as the accessibility statement names it.
//!
//! Invariant: the statement never pairs another authority's name with Digg's address by default.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use serde::{Deserialize, Serialize};

use super::{SETTING_CHARS_MAX, is_web_url};

/// The `accessibility` settings.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct AccessibilitySettings {
    /// The Swedish name of the supervising authority. The default is Digg.
    pub authority: Option<String>,
    /// Its English name. The default is the Swedish name.
    pub authority_en: Option<String>,
    /// The URL at which visitors complain to the authority.
    pub complaints: Option<String>,
    /// The date on which the agency last changed the statement.
    pub updated: Option<String>,
}

/// The supervising authority, and the date of the agency's last change to the statement.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Authority {
    swedish: String,
    english: String,
    complaints: String,
    updated: Option<Day>,
}

impl Default for Authority {
    fn default() -> Self {
        Self {
            swedish: "Myndigheten för digital förvaltning (Digg)".to_owned(),
            english: "The Agency for Digital Government (Digg)".to_owned(),
            complaints: "https://www.digg.se/tdosanmalan".to_owned(),
            updated: None,
        }
    }
}

impl Authority {
    /// Validates the settings. The error names the setting and the remedy.
    pub fn read(settings: &AccessibilitySettings) -> Result<Self, String> {
        let swedish = trimmed_setting("authority", settings.authority.as_deref())?;
        let english = trimmed_setting("authority_en", settings.authority_en.as_deref())?;
        let complaints = trimmed_setting("complaints", settings.complaints.as_deref())?;

        let mut authority = Self::default();
        if let Some(name) = swedish {
            if complaints.is_none() {
                return Err(lacks_other_setting(
                    "authority",
                    "complaints",
                    "the URL for complaints",
                ));
            }
            name.clone_into(&mut authority.swedish);
            english.unwrap_or(name).clone_into(&mut authority.english);
        } else if english.is_some() {
            return Err(lacks_other_setting("authority_en", "authority", "the Swedish name"));
        }
        if let Some(url) = complaints {
            if !is_web_url(url) {
                return Err(invalid("complaints", url, "a URL that begins with https://"));
            }
            url.clone_into(&mut authority.complaints);
        }
        if let Some(text) = trimmed_setting("updated", settings.updated.as_deref())? {
            let invalid = || invalid("updated", text, "a date like 2026-11-30");
            authority.updated = Some(Day::parse(text).ok_or_else(invalid)?);
        }
        Ok(authority)
    }

    /// Returns the authority's name.
    pub fn name(&self, language: Language) -> &str {
        match language {
            Language::Swedish => &self.swedish,
            Language::English => &self.english,
        }
    }

    /// Returns the URL for complaints.
    pub fn complaints(&self) -> &str {
        &self.complaints
    }

    /// Returns the date on which the agency last changed the statement, if it is set.
    pub const fn updated(&self) -> Option<Day> {
        self.updated
    }
}

/// Trims a setting and checks its length. A blank setting counts as unset.
fn trimmed_setting<'a>(setting: &str, text: Option<&'a str>) -> Result<Option<&'a str>, String> {
    let text = text.map(str::trim).filter(|text| !text.is_empty());
    if text.is_some_and(|text| text.chars().count() > SETTING_CHARS_MAX) {
        return Err(format!(
            "`accessibility.{setting}` is longer than {SETTING_CHARS_MAX} characters"
        ));
    }
    Ok(text)
}

fn lacks_other_setting(setting: &str, needed: &str, meaning: &str) -> String {
    format!("`accessibility.{setting}` needs `accessibility.{needed}`: {meaning} of that authority")
}

fn invalid(setting: &str, found: &str, wanted: &str) -> String {
    format!("`accessibility.{setting}` is {found}, but must be {wanted}")
}

#[cfg(test)]
mod tests {
    use super::*;

    const URL: &str = "https://tillsyn.example/klaga";

    /// Reads the settings with these values. The others are set, but empty.
    fn read_authority(values: &[(&str, &str)]) -> Result<Authority, String> {
        let value = |key: &str| {
            let given = values.iter().find(|(name, _)| *name == key);
            Some(given.map_or("", |(_, value)| value).to_owned())
        };
        Authority::read(&AccessibilitySettings {
            authority: value("authority"),
            authority_en: value("authority_en"),
            complaints: value("complaints"),
            updated: value("updated"),
        })
    }

    #[test]
    fn blank_settings_give_the_default_authority() {
        assert_eq!(read_authority(&[("authority_en", " ")]), Ok(Authority::default()));
    }

    #[test]
    fn a_complaints_url_alone_keeps_digg_as_the_authority() {
        let authority = read_authority(&[("complaints", URL)]).unwrap();
        assert!(authority.name(Language::English).contains("Digg"));
        assert_eq!(authority.complaints(), URL);
    }

    #[test]
    fn an_authority_without_an_english_name_has_its_swedish_one() {
        let settings =
            [("authority", " Provverket "), ("complaints", URL), ("updated", "2027-01-15")];

        let authority = read_authority(&settings).unwrap();

        assert_eq!(authority.name(Language::English), "Provverket");
        assert_eq!(authority.updated(), Day::parse("2027-01-15"));
    }

    #[test]
    fn an_authority_may_have_a_name_in_each_language() {
        let settings =
            [("authority", "Provverket"), ("authority_en", "The Test Agency"), ("complaints", URL)];

        let authority = read_authority(&settings).unwrap();

        assert_eq!(authority.name(Language::Swedish), "Provverket");
        assert_eq!(authority.name(Language::English), "The Test Agency");
    }

    #[test]
    fn an_incomplete_or_invalid_setting_is_rejected_by_name() {
        let too_long = "ö".repeat(SETTING_CHARS_MAX + 1);

        for (settings, expected) in [
            (vec![("authority", "Provverket")], "needs `accessibility.complaints`"),
            (
                vec![("authority_en", "The Test Agency"), ("complaints", URL)],
                "needs `accessibility.authority`",
            ),
            (
                vec![("complaints", "tillsyn.example")],
                "`accessibility.complaints` is tillsyn.example",
            ),
            (vec![("updated", "2027-02-30")], "`accessibility.updated` is 2027-02-30"),
            (
                vec![("authority", too_long.as_str()), ("complaints", URL)],
                "`accessibility.authority` is longer",
            ),
        ] {
            let error = read_authority(&settings).unwrap_err();
            assert!(error.contains(expected), "{error}");
        }
    }
}
