//! Branding of the agency's site: its name, logo, colour, contact details, and additional texts for
//! the pages about the site.
//!
//! Invariant: no setting can make a page unreadable or run a script. A colour without the contrast
//! that WCAG requires is rejected, a logo is recognised as an image by its content, and texts are
//! treated as plain text.

mod authority;
pub mod details;
#[doc(hidden)]
pub mod national;
pub mod profile;
pub(crate) mod tiles;

use core::fmt;
use std::fs::{self};
use std::io;
use std::path::{Path, PathBuf};

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_os::atomic_file::read_prefix;
use serde::{Deserialize, Serialize};

pub use self::authority::{AccessibilitySettings, Authority};
use self::details::{Details, Field};
pub use self::tiles::{MapSettings, Tiles};

/// The settings of the site.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub struct SiteSettings {
    /// The site's name. The default is `Öppna data från` followed by the agency's name.
    pub name: Option<String>,
    /// The file with the agency's logo: PNG, JPEG, GIF, SVG or WebP.
    pub logo: Option<PathBuf>,
    /// The colour of links and buttons, such as `#0b5563`.
    pub accent: Option<String>,
    /// The e-mail address for questions about the site.
    pub email: Option<String>,
    /// The URL of a contact page.
    pub contact: Option<String>,
    /// A folder with the agency's additions to the pages about the site, such as `about.sv.txt`.
    pub texts: Option<PathBuf>,
    /// The date of the latest accessibility review.
    pub reviewed: Option<String>,
    /// The reviewer. The default is the agency itself.
    pub reviewer: Option<String>,
}

/// The length limit of these settings, each of which is one line of text or an address.
const SETTING_CHARS_MAX: usize = 200;

/// The largest logo. A vector image has about 10 kB and a bitmap of 600 pixels about 50 kB, and
/// every first visit waits for it.
pub const LOGO_BYTES_MAX: u64 = 200 * 1024;

/// The size limit of an added text: about ten screens, which keeps the page below 100 kB.
const TEXT_BYTES_MAX: u64 = 32 * 1024;

/// Why a `site` setting is invalid.
#[derive(Debug, thiserror::Error)]
pub enum SiteError {
    /// A setting is too long.
    #[error("`site.{0}` is longer than {SETTING_CHARS_MAX} characters")]
    Long(&'static str),
    /// A setting has an invalid value.
    #[error("`site.{setting}` is {found}, but must be {wanted}")]
    Other {
        /// The setting.
        setting: &'static str,
        /// Its value.
        found: String,
        /// The expected form.
        wanted: &'static str,
    },
    /// The accent colour has too little contrast.
    #[error(
        "`site.accent` is {colour}, which has a contrast ratio of {contrast:.1} to 1 against the \
         page, but text needs {CONTRAST_MIN} to 1 (WCAG 2.1): choose a darker colour"
    )]
    Pale {
        /// The colour.
        colour: Colour,
        /// Its contrast ratio against the page.
        contrast: f64,
    },
    /// A file cannot be read.
    #[error("`site.{setting}`: cannot read {}: {source}", path.display())]
    Unreadable {
        /// The setting.
        setting: &'static str,
        /// The file or folder.
        path: PathBuf,
        /// The underlying error.
        source: io::Error,
    },
    /// A file is too large.
    #[error(
        "`site.{setting}`: {} is larger than {} kB: use a smaller file",
        path.display(), bytes_max / 1024
    )]
    Large {
        /// The setting.
        setting: &'static str,
        /// The file.
        path: PathBuf,
        /// The size limit.
        bytes_max: u64,
    },
    /// The folder of texts has no file with a recognised name.
    #[error(
        "`site.texts`: {} contains no recognised text files: name them about.sv.txt, \
         accessibility.sv.txt or privacy.sv.txt, with en instead of sv for English",
        .0.display()
    )]
    NoTexts(PathBuf),
}

/// A page about the site, to which the agency can add its own text.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum OwnPage {
    /// The description of the site.
    About,
    /// The accessibility statement.
    Accessibility,
    /// The privacy notice.
    Privacy,
}

impl OwnPage {
    const ALL: [Self; 3] = [Self::About, Self::Accessibility, Self::Privacy];

    /// Returns its name in URLs and file names.
    pub const fn name(self) -> &'static str {
        match self {
            Self::About => "about",
            Self::Accessibility => "accessibility",
            Self::Privacy => "privacy",
        }
    }
}

/// The agency's addition to a page, in one language.
#[derive(Debug, Clone, PartialEq, Eq)]
struct OwnText {
    page: OwnPage,
    language: Language,
    text: String,
}

/// A logo image, in memory.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Logo {
    /// Its media type, detected from its content.
    pub media_type: &'static str,
    /// The image file.
    pub bytes: Vec<u8>,
}

/// The latest accessibility review.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Review {
    /// Its date.
    pub day: Day,
    /// The reviewer, unless it was the agency itself.
    pub by: Option<String>,
}

/// The validated branding of a site.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Site {
    name: Option<String>,
    /// The agency's configured name, for pages that are rendered without the index.
    pub agency: Option<String>,
    /// Its logo.
    pub logo: Option<Logo>,
    /// Its accent colour.
    pub accent: Option<Accent>,
    /// The email address for questions.
    pub email: Option<String>,
    /// The URL of a contact page.
    pub contact: Option<String>,
    /// The latest accessibility review.
    pub review: Option<Review>,
    texts: Vec<OwnText>,
    tiles: Option<Tiles>,
    /// Whether the settings rule out the tiles that staff may have saved.
    forbids_tiles: bool,
    authority: Authority,
    welcome: Option<String>,
    /// A short hash of a logo that was uploaded in the web UI.
    logo_version: Option<String>,
    is_rehearsal: bool,
}

impl Site {
    /// States whether the node is a rehearsal, which every page then says.
    #[doc(hidden)]
    #[must_use]
    pub fn with_rehearsal(self, is_rehearsal: bool) -> Self {
        Self { is_rehearsal, ..self }
    }

    /// Returns whether the node is a rehearsal.
    #[doc(hidden)]
    pub const fn is_rehearsal(&self) -> bool {
        self.is_rehearsal
    }

    /// Returns the agency's own greeting for the start page.
    #[doc(hidden)]
    pub fn welcome(&self) -> Option<&str> {
        self.welcome.as_deref()
    }

    /// Validates the settings, and reads the files that they name. Relative paths are resolved
    /// against `folder`.
    pub fn read(
        settings: &SiteSettings,
        agency: Option<&str>,
        folder: &Path,
    ) -> Result<Self, SiteError> {
        let SiteSettings { name, logo, accent, email, contact, texts, reviewed, reviewer } =
            settings;
        let one_line_settings = [
            ("name", name),
            ("accent", accent),
            ("email", email),
            ("contact", contact),
            ("reviewed", reviewed),
            ("reviewer", reviewer),
        ];
        for (setting, text) in one_line_settings {
            if text.as_ref().is_some_and(|text| text.chars().count() > SETTING_CHARS_MAX) {
                return Err(SiteError::Long(setting));
            }
        }

        let review_day =
            parse_setting("reviewed", reviewed.as_ref(), "a date like 2026-11-30", Day::parse)?;
        let email = parse_setting("email", email.as_ref(), "an e-mail address", |text| {
            is_email(text).then(|| text.to_owned())
        })?;
        let wanted_url = "a URL that begins with https://";
        let contact = parse_setting("contact", contact.as_ref(), wanted_url, |text| {
            is_web_url(text).then(|| text.to_owned())
        })?;
        let colour =
            parse_setting("accent", accent.as_ref(), "a colour like #0b5563", Colour::parse)?;

        Ok(Self {
            name: name.clone().filter(|name| !name.trim().is_empty()),
            agency: agency.map(str::to_owned),
            logo: logo.as_ref().map(|path| read_logo(&folder.join(path))).transpose()?,
            accent: colour.map(Accent::of).transpose()?,
            email,
            contact,
            review: review_day.map(|review_day| Review { day: review_day, by: reviewer.clone() }),
            texts: match texts {
                Some(path) => read_texts(&folder.join(path))?,
                None => Vec::new(),
            },
            tiles: None,
            forbids_tiles: false,
            authority: Authority::default(),
            welcome: None,
            logo_version: None,
            is_rehearsal: false,
        })
    }

    /// Sets the supervising authority that the accessibility statement names.
    #[must_use]
    pub fn with_authority(self, authority: Authority) -> Self {
        Self { authority, ..self }
    }

    /// Returns the supervising authority that the accessibility statement names.
    pub const fn authority(&self) -> &Authority {
        &self.authority
    }

    /// Fills in the values that the settings leave open with those saved in the web UI.
    #[must_use]
    pub fn with_details(mut self, saved: &Details, logo: Option<Logo>) -> Self {
        let value = |field| saved.get(field).map(str::to_owned);
        self.agency = self.agency.or_else(|| value(Field::Name));
        self.email = self.email.or_else(|| value(Field::Email));
        self.contact = self.contact.or_else(|| value(Field::Contact));
        self.welcome = value(Field::Welcome);

        // These were validated when they were saved.
        self.accent =
            self.accent.or_else(|| Accent::of(Colour::parse(saved.get(Field::Accent)?)?).ok());
        if self.tiles.is_none() && !self.forbids_tiles {
            let tiles = value(Field::Tiles);
            let attribution = value(Field::TilesCredit);
            let saved = MapSettings { tiles, attribution, ..MapSettings::default() };
            self.tiles = saved.validate().ok().flatten();
        }
        if self.logo.is_none()
            && let Some(logo) = logo
        {
            self.logo_version = Some(blake3::hash(&logo.bytes).to_hex().chars().take(12).collect());
            self.logo = Some(logo);
        }
        self
    }

    /// Returns the logo's URL path. It changes with each upload, because browsers cache the logo.
    pub fn logo_path(&self) -> String {
        let versioned = |version| format!("/logo?v={version}");
        self.logo_version.as_ref().map_or_else(|| "/logo".to_owned(), versioned)
    }

    /// Returns the site's name: the configured one, or else one derived from the agency's.
    pub fn name(&self, language: Language, agency: Option<&str>) -> String {
        if let Some(name) = &self.name {
            return name.clone();
        }
        match (language, agency.or(self.agency.as_deref())) {
            (Language::Swedish, Some(agency)) => format!("Öppna data från {agency}"),
            (Language::Swedish, None) => "Öppna data".to_owned(),
            (Language::English, Some(agency)) => format!("Open data from {agency}"),
            (Language::English, None) => "Open data".to_owned(),
        }
    }

    /// Returns the agency's addition to a page, with its language. Falls back to the other
    /// language.
    pub fn text(&self, page: OwnPage, language: Language) -> Option<(&str, Language)> {
        let mut all = self.texts.iter().filter(|own| own.page == page);
        let found = all.clone().find(|own| own.language == language).or_else(|| all.next())?;
        Some((&found.text, found.language))
    }
}

/// Parses an optional setting. `wanted` describes a valid value, for the error.
fn parse_setting<T>(
    setting: &'static str,
    text: Option<&String>,
    wanted: &'static str,
    parse: impl Fn(&str) -> Option<T>,
) -> Result<Option<T>, SiteError> {
    let Some(text) = text else { return Ok(None) };
    let invalid = || SiteError::Other { setting, found: text.clone(), wanted };
    parse(text.trim()).map(Some).ok_or_else(invalid)
}

fn is_email(text: &str) -> bool {
    let is_plain = |part: &str| {
        !part.is_empty() && !part.contains(|c: char| c.is_whitespace() || c.is_control())
    };
    text.split_once('@').is_some_and(|(name, host)| {
        is_plain(name) && is_plain(host) && !host.contains('@') && host.contains('.')
    })
}

fn is_web_url(text: &str) -> bool {
    let rest = text.strip_prefix("https://").or_else(|| text.strip_prefix("http://"));
    rest.is_some_and(|rest| !rest.is_empty() && !rest.contains(char::is_whitespace))
}

/// Reads a file, and fails if it exceeds `bytes_max`.
fn read_file(setting: &'static str, path: &Path, bytes_max: u64) -> Result<Vec<u8>, SiteError> {
    let unreadable = |source| SiteError::Unreadable { setting, path: path.to_owned(), source };
    let bytes = read_prefix(path, bytes_max + 1).map_err(unreadable)?;
    if bytes.len() as u64 > bytes_max {
        return Err(SiteError::Large { setting, path: path.to_owned(), bytes_max });
    }
    Ok(bytes)
}

fn read_logo(path: &Path) -> Result<Logo, SiteError> {
    let bytes = read_file("logo", path, LOGO_BYTES_MAX)?;
    let media_type = image_media_type(&bytes).ok_or_else(|| SiteError::Other {
        setting: "logo",
        found: path.display().to_string(),
        wanted: "a PNG, JPEG, GIF, SVG or WebP image",
    })?;
    Ok(Logo { media_type, bytes })
}

/// Detects an image's media type from its first bytes, because its name may be wrong.
fn image_media_type(bytes: &[u8]) -> Option<&'static str> {
    if bytes.starts_with(b"\x89PNG\r\n\x1a\n") {
        return Some("image/png");
    }
    if bytes.starts_with(b"RIFF") && bytes.get(8..12) == Some(b"WEBP") {
        return Some("image/webp");
    }
    if bytes.starts_with(b"\xff\xd8\xff") {
        return Some("image/jpeg");
    }
    if bytes.starts_with(b"GIF87a") || bytes.starts_with(b"GIF89a") {
        return Some("image/gif");
    }

    // Drawing programs also write SVG in Latin-1. A saved web page often has an icon in it.
    let text = String::from_utf8_lossy(bytes);
    let (before_svg, _) = text.trim_start_matches('\u{feff}').trim_start().split_once("<svg")?;
    let is_markup = before_svg.is_empty() || before_svg.starts_with('<');
    (is_markup && !before_svg.to_ascii_lowercase().contains("<html")).then_some("image/svg+xml")
}

fn read_texts(folder: &Path) -> Result<Vec<OwnText>, SiteError> {
    let unreadable =
        |source| SiteError::Unreadable { setting: "texts", path: folder.to_owned(), source };
    // This only checks that the folder can be read, since missing files are skipped below.
    fs::read_dir(folder).map_err(unreadable)?;

    let mut texts = Vec::new();
    for page in OwnPage::ALL {
        for language in [Language::Swedish, Language::English] {
            let path = folder.join(format!("{}.{}.txt", page.name(), language.tag()));
            if !path.exists() {
                continue;
            }
            let bytes = read_file("texts", &path, TEXT_BYTES_MAX)?;
            let text = String::from_utf8(bytes).map_err(|_| SiteError::Other {
                setting: "texts",
                found: path.display().to_string(),
                wanted: "UTF-8 text",
            })?;
            texts.push(OwnText { page, language, text });
        }
    }
    if texts.is_empty() { Err(SiteError::NoTexts(folder.to_owned())) } else { Ok(texts) }
}

/// The contrast ratio between text and background that WCAG 2.1 requires at level AA.
const CONTRAST_MIN: f64 = 4.5;

/// The contrast ratio of links in dark mode. It exceeds the minimum, because thin letters on black
/// are harder to read.
const DARK_MODE_CONTRAST: f64 = 7.0;

/// The worst-case backgrounds for links: the darkest in light mode, and the lightest in dark mode.
/// The style sheet calls them `--sunk`.
pub const GROUNDS: [Colour; 2] = [Colour([0xf0, 0xee, 0xe8]), Colour([0x24, 0x2d, 0x30])];

const WHITE: Colour = Colour([0xff; 3]);

/// An RGB colour.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Colour([u8; 3]);

impl fmt::Display for Colour {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [red, green, blue] = self.0;
        write!(f, "#{red:02x}{green:02x}{blue:02x}")
    }
}

impl Colour {
    fn parse(text: &str) -> Option<Self> {
        let digits = text.strip_prefix('#').filter(|digits| digits.len() == 6)?;
        let channel = |from: usize| u8::from_str_radix(digits.get(from..from + 2)?, 16).ok();
        Some(Self([channel(0)?, channel(2)?, channel(4)?]))
    }

    /// Returns its relative luminance, as WCAG defines it.
    fn luminance(self) -> f64 {
        let [red, green, blue] = self.0.map(|channel| {
            let channel = f64::from(channel) / 255.0;
            if channel <= 0.04045 { channel / 12.92 } else { ((channel + 0.055) / 1.055).powf(2.4) }
        });
        0.2126 * red + 0.7152 * green + 0.0722 * blue
    }

    fn contrast(self, other: Self) -> f64 {
        let own_luminance = self.luminance() + 0.05;
        let other_luminance = other.luminance() + 0.05;
        own_luminance.max(other_luminance) / own_luminance.min(other_luminance)
    }

    /// Mixes it with `percent` per cent of white.
    fn lighter(self, percent: u8) -> Self {
        Self(self.0.map(|channel| {
            let more = u16::from(u8::MAX - channel) * u16::from(percent) / 100;
            channel.saturating_add(u8::try_from(more).unwrap_or(u8::MAX))
        }))
    }
}

/// The colour of links and buttons, in light and dark mode.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Accent {
    light: Colour,
    dark_button: Colour,
    dark_link: Colour,
}

impl Accent {
    /// Derives the dark-mode shades of a colour. Fails if links in that colour would be unreadable
    /// in light mode.
    fn of(colour: Colour) -> Result<Self, SiteError> {
        let [light_ground, dark_ground] = GROUNDS;
        let contrast = colour.contrast(light_ground);
        if contrast < CONTRAST_MIN {
            return Err(SiteError::Pale { colour, contrast });
        }

        // Buttons have white text, so use the lightest shade that keeps it readable.
        let shades = || (0..=100).map(|percent| colour.lighter(percent));
        let button = shades().rev().find(|shade| shade.contrast(WHITE) >= CONTRAST_MIN);
        let link = shades().find(|shade| shade.contrast(dark_ground) >= DARK_MODE_CONTRAST);
        Ok(Self {
            light: colour,
            dark_button: button.unwrap_or(colour),
            dark_link: link.unwrap_or(WHITE),
        })
    }

    /// Returns the colour for light mode.
    pub const fn colour(self) -> Colour {
        self.light
    }

    /// Returns the CSS that sets the colour variables for both modes.
    pub fn style(self) -> String {
        let Self { light, dark_button, dark_link } = self;
        format!(
            "\n:root {{ --accent: {light}; --link: {light}; }}\n@media (prefers-color-scheme: dark) \
             {{ :root {{ --accent: {dark_button}; --link: {dark_link}; }} }}\n"
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read_site(settings: &SiteSettings) -> Result<Site, String> {
        Site::read(settings, None, Path::new("")).map_err(|error| error.to_string())
    }

    fn read_accent(text: &str) -> Result<Accent, String> {
        let settings = SiteSettings { accent: Some(text.to_owned()), ..SiteSettings::default() };
        read_site(&settings).map(|site| site.accent.unwrap())
    }

    #[test]
    fn black_on_white_has_the_highest_contrast() {
        assert!((WHITE.contrast(Colour([0; 3])) - 21.0).abs() < 0.01);
    }

    #[test]
    fn an_accepted_colour_is_readable_in_light_and_dark_mode() {
        let [light_background, dark_background] = GROUNDS;

        for colour in ["#0b5563", "#000000", "#8a1538", "#005AA0"] {
            let Accent { light, dark_button, dark_link } = read_accent(colour).unwrap();
            assert!(light.contrast(light_background) >= CONTRAST_MIN, "{colour}");
            assert!(dark_link.contrast(dark_background) >= CONTRAST_MIN, "{colour}");
            assert!(dark_button.contrast(WHITE) >= CONTRAST_MIN, "{colour}");
        }
    }

    #[test]
    fn a_pale_colour_is_refused() {
        let error = read_accent("#ffcc00").unwrap_err();
        assert!(error.contains("#ffcc00"), "{error}");
        assert!(error.contains("choose a darker colour"), "{error}");
    }

    #[test]
    fn a_colour_must_be_hexadecimal() {
        let error = read_accent("teal").unwrap_err();
        assert_eq!(error, "`site.accent` is teal, but must be a colour like #0b5563");
        assert!(read_accent("#åbcd").is_err());
    }

    fn logo_media_type(name: &str, bytes: &[u8]) -> Result<&'static str, String> {
        let folder = tempfile::tempdir().unwrap();
        fs::write(folder.path().join(name), bytes).unwrap();
        let settings = SiteSettings { logo: Some(name.into()), ..SiteSettings::default() };
        let site = Site::read(&settings, None, folder.path());
        site.map(|site| site.logo.unwrap().media_type).map_err(|error| error.to_string())
    }

    #[test]
    fn a_logo_is_recognised_by_its_content_whatever_its_name() {
        let svg = b"<?xml version=\"1.0\"?>\n<svg xmlns=\"http://www.w3.org/2000/svg\"/>";
        let latin1_svg = b"<svg><title>\xd6stra</title></svg>";
        let png = b"\x89PNG\r\n\x1a\n...";
        let jpeg = b"\xff\xd8\xff\xe0\0\x10JFIF";

        assert_eq!(logo_media_type("a.png", svg).unwrap(), "image/svg+xml");
        assert_eq!(logo_media_type("g.svg", latin1_svg).unwrap(), "image/svg+xml");
        assert_eq!(logo_media_type("b.svg", png).unwrap(), "image/png");
        assert_eq!(logo_media_type("f.jpg", jpeg).unwrap(), "image/jpeg");
    }

    #[test]
    fn a_web_page_is_not_a_logo() {
        assert!(logo_media_type("c.png", b"<html>404</html>").unwrap_err().contains("SVG or WebP"));
        assert!(logo_media_type("e.svg", b"<!DOCTYPE html><html><svg></svg></html>").is_err());
    }

    #[test]
    fn a_large_logo_is_refused() {
        let error = logo_media_type("d.png", &vec![b' '; 300 * 1024]).unwrap_err();
        assert!(error.contains("larger than 200 kB"));
    }

    #[test]
    fn an_invalid_setting_is_named() {
        let rest = SiteSettings::default;
        let text = |text: &str| Some(text.to_owned());

        for (settings, setting) in [
            (SiteSettings { email: text("a b@exempelby.example"), ..rest() }, "site.email"),
            (SiteSettings { contact: text("javascript:alert(1)"), ..rest() }, "site.contact"),
            (SiteSettings { reviewed: text("i våras"), ..rest() }, "site.reviewed"),
            (SiteSettings { name: Some("ö".repeat(201)), ..rest() }, "site.name"),
            (SiteSettings { texts: Some("no-such-folder".into()), ..rest() }, "site.texts"),
        ] {
            let error = read_site(&settings).unwrap_err();
            assert!(error.contains(setting), "{error}");
        }
    }
}
