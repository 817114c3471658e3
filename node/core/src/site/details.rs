//! The agency's details that staff enter in the web UI: their validation, and their files in the
//! data folder.
//!
//! Invariants:
//! - A saved value would also be valid as a setting and on an agency card. A damaged file never
//!   keeps the node from starting.
//! - A setting overrides a detail that was saved in the web UI.

use std::collections::BTreeMap;
use std::io;
use std::path::Path;

use dela_catalogue::vocabulary::{self, names};
use dela_os::atomic_file;
use dela_os::data_folder::{self, damage};
use dela_os::state_file::{self, StateFile};
use dela_protocol::federation::card;
use dela_protocol::limits::CARD_TEXT_BYTES_MAX;
use serde::{Deserialize, Serialize};

use super::national::{CC0, NO_PORTAL};
use super::{
    Accent, Colour, LOGO_BYTES_MAX, Logo, SETTING_CHARS_MAX, image_media_type, is_email,
    is_web_url, read_logo, tiles,
};
use crate::membership::CardTexts;

const DETAILS: StateFile<Details> = StateFile::declared(data_folder::AGENCY_DETAILS);

/// A truncated image still looks like one. Releases up to 0.3.0 saved no hash.
const LOGO_HASH_NAME: &str = "agency-logo-hash";
const LOGO_HASH: StateFile<String> = StateFile::declared(LOGO_HASH_NAME);

/// One of the agency's details.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Field {
    /// The agency's name.
    Name,
    /// Its Swedish organisation number, as `212000-0142`.
    OrganisationNumber,
    /// The email address for questions about the site.
    Email,
    /// The code of its publisher type, such as `LocalAuthority`.
    Kind,
    /// The URL of a contact page.
    Contact,
    /// The domain on its agency card.
    Domain,
    /// The licence of its catalogue at the national portal.
    Licence,
    /// Its logo, which is saved in a file of its own.
    Logo,
    /// The sentence or two with which its start page greets visitors.
    Welcome,
    /// The colour of its site's links and buttons.
    Accent,
    /// The URL of the tiles behind its site's maps.
    Tiles,
    /// The credit that is shown with those tiles.
    TilesCredit,
}

impl Field {
    /// The fields whose values are text.
    pub const TEXTS: [Self; 11] = [
        Self::Name,
        Self::OrganisationNumber,
        Self::Email,
        Self::Kind,
        Self::Contact,
        Self::Domain,
        Self::Licence,
        Self::Welcome,
        Self::Accent,
        Self::Tiles,
        Self::TilesCredit,
    ];

    /// Returns the field's name in forms and in the file.
    pub const fn key(self) -> &'static str {
        match self {
            Self::Name => "name",
            Self::OrganisationNumber => "number",
            Self::Email => "email",
            Self::Kind => "kind",
            Self::Contact => "contact",
            Self::Domain => "domain",
            Self::Licence => "licence",
            Self::Logo => "logo",
            Self::Welcome => "welcome",
            Self::Accent => "accent",
            Self::Tiles => "tiles",
            Self::TilesCredit => "attribution",
        }
    }

    /// Returns the setting that overrides the field, if there is one.
    pub const fn setting(self) -> Option<&'static str> {
        match self {
            Self::Name => Some("agency"),
            Self::OrganisationNumber => Some("organisation_number"),
            Self::Email => Some("site.email"),
            Self::Kind | Self::Licence | Self::Welcome => None,
            Self::Contact => Some("site.contact"),
            Self::Domain => Some("domain"),
            Self::Logo => Some("site.logo"),
            Self::Accent => Some("site.accent"),
            Self::Tiles => Some("map.tiles"),
            Self::TilesCredit => Some("map.attribution"),
        }
    }

    /// Validates typed text, and returns it in its usual form. An empty text is `None`.
    pub fn read(self, typed: &str) -> Result<Option<String>, Fault> {
        // Word processors and web pages add these to copied text.
        let typed = typed.replace(['\u{ad}', '\u{200b}', '\u{200e}', '\u{200f}', '\u{feff}'], "");
        let text = typed.split_whitespace().collect::<Vec<_>>().join(" ");
        if text.is_empty() {
            return if self == Self::Name { Err(Fault::Missing) } else { Ok(None) };
        }

        let value = match self {
            Self::Name | Self::Welcome | Self::TilesCredit => Some(text),
            Self::OrganisationNumber => Some(organisation_number(&text)?),
            Self::Email => email(&text),
            Self::Kind => vocabulary::publisher_type_iri(&text).map(|_| text),
            Self::Contact => contact_page(text),
            Self::Domain => domain(&text),
            Self::Licence => Some(text).filter(|licence| [CC0, NO_PORTAL].contains(&&**licence)),
            Self::Logo => None,
            Self::Accent => Some(accent(&text)?),
            Self::Tiles if tiles::is_openstreetmap(&text) => Some(tiles::OPENSTREETMAP.to_owned()),
            Self::Tiles => Some(text).filter(|text| tiles::origin(text).is_some()),
        };
        let Some(value) = value else { return Err(Fault::Invalid) };
        if value.contains(char::is_control) {
            return Err(Fault::Invalid);
        }
        if value.chars().count() > SETTING_CHARS_MAX || value.len() > CARD_TEXT_BYTES_MAX {
            return Err(Fault::TooLong);
        }
        Ok(Some(value))
    }
}

/// Why a value was refused.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Fault {
    /// The field is required.
    Missing,
    /// The text or the file exceeds its limit.
    TooLong,
    /// The value does not have the field's format.
    Invalid,
    /// Ten digits with a wrong check digit, or a personal identity number.
    NoSuchNumber,
    /// Text in this colour would be hard to read.
    TooPale,
    /// A setting gives the field another value.
    Fixed,
}

/// The values of the agency's details. Keys from later versions are kept.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Details(BTreeMap<String, String>);

impl Details {
    /// Reads the details that are saved in a data folder. A damaged file counts as empty.
    pub fn load(folder: &Path) -> Self {
        DETAILS.load(&folder.join(data_folder::AGENCY_DETAILS)).unwrap_or_default()
    }

    /// Saves the defaults of a new agency. One that existed before them keeps what it had.
    #[doc(hidden)]
    pub fn save_defaults(folder: &Path) -> io::Result<()> {
        let mut defaults = Self::default();
        defaults.set(Field::Tiles, Some(tiles::OPENSTREETMAP.to_owned()));
        Self::load(folder).over(&defaults).save(folder)
    }

    /// Saves the details in a data folder.
    pub fn save(&self, folder: &Path) -> io::Result<()> {
        DETAILS.write(&folder.join(data_folder::AGENCY_DETAILS), self)
    }

    /// Returns the value of a field.
    pub fn get(&self, field: Field) -> Option<&str> {
        self.0.get(field.key()).map(String::as_str)
    }

    /// Sets or clears a field.
    pub fn set(&mut self, field: Field, value: Option<String>) {
        match value {
            Some(value) => self.0.insert(field.key().to_owned(), value),
            None => self.0.remove(field.key()),
        };
    }

    /// Returns these details, completed by the values of `others`.
    #[must_use]
    pub fn over(&self, others: &Self) -> Self {
        let mut all = others.0.clone();
        all.extend(self.0.clone());
        Self(all)
    }

    /// Returns the details that go on the agency card.
    pub fn card(&self) -> CardTexts {
        let value = |field| self.get(field).map(str::to_owned);
        CardTexts {
            name: value(Field::Name),
            organisation_number: value(Field::OrganisationNumber),
            domain: value(Field::Domain),
        }
    }

    /// Returns the publisher type that follows from the organisation number, whose series are
    /// assigned by type, or else from the name.
    pub fn implied_kind(&self) -> Option<&'static str> {
        let name = self.get(Field::Name).unwrap_or_default().to_lowercase();
        // The first six digits of an organisation number are its series, which is assigned by type.
        let series = self.get(Field::OrganisationNumber).and_then(|number| number.get(..6));
        match series {
            Some("212000") => Some("LocalAuthority"),
            Some("232100") => Some("RegionalAuthority"),
            Some("202100") => Some("NationalAuthority"),
            None if name.ends_with(" kommun") || name.ends_with(" stad") => Some("LocalAuthority"), // typos: svenska
            None if name.starts_with("region ") => Some("RegionalAuthority"),
            Some(_) | None => None,
        }
    }
}

impl Logo {
    /// Validates an uploaded logo, by the rules of the `site.logo` setting.
    pub fn from_upload(bytes: Vec<u8>) -> Result<Self, Fault> {
        if u64::try_from(bytes.len()).unwrap_or(u64::MAX) > LOGO_BYTES_MAX {
            return Err(Fault::TooLong);
        }
        Ok(Self { media_type: image_media_type(&bytes).ok_or(Fault::Invalid)?, bytes })
    }
}

/// Reads the uploaded logo in a data folder. A damaged file is set aside.
pub(crate) fn load_logo(folder: &Path) -> Option<Logo> {
    let path = Some(folder.join(data_folder::AGENCY_LOGO)).filter(|path| path.exists())?;
    let logo = read_logo(&path).inspect_err(|error| damage::set_aside(&path, error)).ok()?;
    if LOGO_HASH.load(&folder.join(LOGO_HASH_NAME)).is_some_and(|hash| hash != hash_of(&logo)) {
        damage::set_aside(&path, &"its checksum does not match");
        return None;
    }
    Some(logo)
}

fn hash_of(logo: &Logo) -> String {
    blake3::hash(&logo.bytes).to_string()
}

/// Replaces or removes the uploaded logo in a data folder.
pub(crate) fn save_logo(folder: &Path, logo: Option<&Logo>) -> io::Result<()> {
    let path = folder.join(data_folder::AGENCY_LOGO);
    let hash_path = folder.join(LOGO_HASH_NAME);
    // After a crash, no hash is better than that of the previous logo.
    state_file::remove(&hash_path)?;
    let Some(logo) = logo else { return state_file::remove(&path) };
    atomic_file::replace(&path, &logo.bytes)?;
    LOGO_HASH.write(&hash_path, &hash_of(logo))
}

fn organisation_number(text: &str) -> Result<String, Fault> {
    let without_label = text.trim_start_matches(|c: char| !c.is_ascii_digit());
    let digits =
        names::organisation_number(text).or_else(|| names::organisation_number(without_label));
    let mut number =
        card::organisation_number(&digits.ok_or(Fault::Invalid)?).ok_or(Fault::NoSuchNumber)?;
    number.insert(6, '-');
    Ok(number)
}

/// Reads a colour, with or without its `#`.
fn accent(text: &str) -> Result<String, Fault> {
    let colour =
        Colour::parse(&format!("#{}", text.trim_start_matches('#'))).ok_or(Fault::Invalid)?;
    Accent::of(colour).map(|_| colour.to_string()).map_err(|_| Fault::TooPale)
}

/// Reads an address, also as mail programs copy it: `Name <address>` or `mailto:address`.
fn email(text: &str) -> Option<String> {
    let bracketed = text.strip_suffix('>').and_then(|rest| rest.split_once('<'));
    let address = bracketed.map_or(text, |(_, address)| address).trim();
    let address = address.strip_prefix("mailto:").unwrap_or(address);
    let is_one = !address.contains([',', ';', '<', '>', '?']);
    (is_one && is_email(address)).then(|| address.to_owned())
}

/// Reads a URL, with or without its scheme.
fn contact_page(text: String) -> Option<String> {
    if is_web_url(&text) {
        return Some(text);
    }
    let url = format!("https://{text}");
    (is_domain(text.split('/').next()?) && is_web_url(&url)).then_some(url)
}

/// Reads a domain, also from the URL of a page on it.
fn domain(text: &str) -> Option<String> {
    let text = text.to_lowercase();
    let host = text.split_once("://").map_or(text.as_str(), |(_, rest)| rest).split('/').next()?;
    is_domain(host).then(|| host.to_owned())
}

fn is_domain(host: &str) -> bool {
    let is_label =
        |label: &str| !label.is_empty() && label.chars().all(|c| c.is_alphanumeric() || c == '-');
    host.contains('.') && host.split('.').all(is_label)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_as_people_type_them() {
        let number = "999999-9999";
        for (field, typed, value) in [
            (Field::Name, " Havsviks\u{a0} kommun\n", "Havsviks kommun"),
            (Field::OrganisationNumber, "9999999999", number),
            (Field::OrganisationNumber, "99 99 99 \u{2013} 9999\u{200b}", number),
            (Field::OrganisationNumber, "16999999-9999", number),
            (Field::OrganisationNumber, "SE999999999901", number),
            (Field::OrganisationNumber, "Org.nr 999999-9999", number),
            (Field::Email, "Data <data@havsvik.example>", "data@havsvik.example"),
            (Field::Email, "mailto:data@havsvik.example", "data@havsvik.example"),
            (Field::Contact, "www.havsvik.example/data", "https://www.havsvik.example/data"),
            (Field::Domain, "https://Havsvik.example/start", "havsvik.example"),
            (Field::Accent, "8B1A2B", "#8b1a2b"),
        ] {
            assert_eq!(field.read(typed), Ok(Some(value.to_owned())), "{typed}");
        }
        assert_eq!(Field::Email.read(" "), Ok(None));
    }

    #[test]
    fn unusable_values_are_refused() {
        // Short enough for the setting, but not for an agency card.
        let long = "ö".repeat(129);
        for (field, typed, fault) in [
            (Field::Name, " \u{200b}", Fault::Missing),
            (Field::Name, long.as_str(), Fault::TooLong),
            (Field::Name, "A\u{7}", Fault::Invalid),
            (Field::OrganisationNumber, "999999-999", Fault::Invalid),
            (Field::OrganisationNumber, "999999-9998", Fault::NoSuchNumber),
            (Field::OrganisationNumber, "121212-1212", Fault::NoSuchNumber),
            (Field::Email, "a@havsvik.example, b@havsvik.example", Fault::Invalid),
            (Field::Contact, "javascript:alert(1.5)", Fault::Invalid),
            (Field::Contact, "data@havsvik.example", Fault::Invalid),
            (Field::Domain, "havsvik", Fault::Invalid),
            (Field::Kind, "Club", Fault::Invalid),
            (Field::Accent, "red", Fault::Invalid),
            (Field::Accent, "#ffcc00", Fault::TooPale),
            (Field::Tiles, "https://a.example; script-src */{z}/{x}/{y}.png", Fault::Invalid),
        ] {
            assert_eq!(field.read(typed), Err(fault), "{typed}");
        }
    }

    fn implied_kind(name: &str, organisation_number: Option<&str>) -> Option<&'static str> {
        let mut details = Details::default();
        details.set(Field::Name, Some(name.to_owned()));
        details.set(Field::OrganisationNumber, organisation_number.map(str::to_owned));
        details.implied_kind()
    }

    #[test]
    fn without_an_organisation_number_the_name_implies_the_kind() {
        assert_eq!(implied_kind("Havsviks Kommun", None), Some("LocalAuthority"));
        assert_eq!(implied_kind("Region Havsvik", None), Some("RegionalAuthority"));
        assert_eq!(implied_kind("Havsvik AB", None), None);
    }

    #[test]
    fn the_organisation_number_overrides_the_name() {
        let (municipal, other) = (Some("212000-0142"), Some("999999-9999"));
        assert_eq!(implied_kind("Region Havsvik", municipal), Some("LocalAuthority"));
        assert_eq!(implied_kind("Havsviks kommun", other), None);
    }

    #[test]
    fn a_damaged_file_is_ignored() {
        let folder = tempfile::tempdir().unwrap();
        let mut details = Details::default();
        details.set(Field::Name, Some("Havsviks kommun".to_owned()));
        details.save(folder.path()).unwrap();
        assert_eq!(Details::load(folder.path()), details);

        std::fs::write(folder.path().join(data_folder::AGENCY_DETAILS), "damaged").unwrap();
        assert_eq!(Details::load(folder.path()), Details::default());
    }
}
