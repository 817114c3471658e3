//! The tile server that an agency may set as the background of maps.
//!
//! Invariant: every tile's URL has the one origin that the content security policy allows, and that
//! origin has no character that could alter the policy.

use serde::{Deserialize, Serialize};

use super::{SETTING_CHARS_MAX, Site};

/// The closest zoom level that any common tile server has.
const ZOOM_MAX: u8 = 22;

/// The longest URL template. A map repeats it for each of a dozen tiles.
const URL_BYTES_MAX: usize = 500;

const PLACEHOLDERS: [&str; 3] = ["{z}", "{x}", "{y}"];

/// The names that stand in place of a URL: for the standard map of `OpenStreetMap`, and for no tiles.
pub(crate) const OPENSTREETMAP: &str = "OpenStreetMap";
pub(crate) const NO_TILES: &str = "none";

const OPENSTREETMAP_ORIGIN: &str = "https://tile.openstreetmap.org";

/// The `map` settings.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields, default)]
#[non_exhaustive]
pub struct MapSettings {
    /// The URL of raster tiles in Web Mercator, with `{z}`, `{x}` and `{y}`; or `openstreetmap` or `none`.
    pub tiles: Option<String>,
    /// The credit that is shown with the tiles, as plain text.
    pub attribution: Option<String>,
    /// The closest zoom level that the server has.
    pub zoom_max: u8,
}

impl Default for MapSettings {
    fn default() -> Self {
        Self { tiles: None, attribution: None, zoom_max: 18 }
    }
}

/// A valid tile server.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Tiles {
    origin: String,
    template: String,
    attribution: String,
    zoom_max: u8,
}

pub(crate) fn is_openstreetmap(text: &str) -> bool {
    text.eq_ignore_ascii_case(OPENSTREETMAP)
}

impl MapSettings {
    /// Returns whether the settings rule out tiles, whatever staff have saved.
    pub(crate) fn forbids_tiles(&self) -> bool {
        self.tiles.as_deref().is_some_and(|text| text.trim().eq_ignore_ascii_case(NO_TILES))
    }

    /// Validates the settings, and returns the tile server if there is one.
    pub(crate) fn validate(&self) -> Result<Option<Tiles>, String> {
        let [template, attribution] = [&self.tiles, &self.attribution]
            .map(|text| text.as_deref().map(str::trim).filter(|text| !text.is_empty()));
        let Some(template) = template else {
            let unused = "`map.attribution` is set without `map.tiles`: set both, or neither";
            return if attribution.is_some() { Err(unused.to_owned()) } else { Ok(None) };
        };

        if template.eq_ignore_ascii_case(NO_TILES) {
            return Ok(None);
        }
        if is_openstreetmap(template) {
            return Ok(Some(Tiles {
                origin: OPENSTREETMAP_ORIGIN.to_owned(),
                template: format!("{OPENSTREETMAP_ORIGIN}/{{z}}/{{x}}/{{y}}.png"),
                attribution: "© OpenStreetMap contributors".to_owned(),
                zoom_max: 19,
            }));
        }

        // The template is not repeated, because it may have a key or a password.
        let origin = origin(template).ok_or(
            "`map.tiles` must be `openstreetmap`, `none`, or an HTTP or HTTPS URL with one fixed host, no password, and no \
             placeholders other than {z}, {x} and {y}, such as \
             https://tiles.example/{z}/{x}/{y}.png",
        )?;
        let attribution = attribution.filter(|text| text.chars().count() <= SETTING_CHARS_MAX);
        let attribution = attribution.ok_or_else(|| {
            format!(
                "`map.tiles` needs `map.attribution`: the credit that the tiles' licence requires, \
                 in at most {SETTING_CHARS_MAX} characters"
            )
        })?;
        if self.zoom_max > ZOOM_MAX {
            return Err(format!("`map.zoom_max` must be from 0 to {ZOOM_MAX}"));
        }

        Ok(Some(Tiles {
            origin: origin.to_owned(),
            template: template.to_owned(),
            attribution: attribution.to_owned(),
            zoom_max: self.zoom_max,
        }))
    }
}

/// Returns the scheme, host and port of a valid template.
pub(super) fn origin(template: &str) -> Option<&str> {
    let rest = template.strip_prefix("https://").or_else(|| template.strip_prefix("http://"))?;
    let (authority, path) = rest.split_at(rest.find('/')?);
    let (host, port) = authority.split_once(':').unwrap_or((authority, "1"));
    let is_label = |label: &str| {
        !label.is_empty() && label.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'-')
    };
    let filled = PLACEHOLDERS.iter().fold(path.to_owned(), |path, name| path.replace(name, "0"));

    let is_port = port.bytes().all(|byte| byte.is_ascii_digit()) && port.parse::<u16>().is_ok();
    let has_placeholders = PLACEHOLDERS.iter().all(|name| path.contains(name));
    let is_plain =
        filled.chars().all(|mark| mark.is_ascii_graphic() && !"{}#<>\"\\".contains(mark));
    let is_valid = template.len() <= URL_BYTES_MAX
        && host.split('.').all(is_label)
        && is_port
        && has_placeholders
        && is_plain;
    if is_valid { template.strip_suffix(path) } else { None }
}

impl Tiles {
    /// Returns the URL with its placeholders.
    pub(crate) fn template(&self) -> &str {
        &self.template
    }

    /// Returns the scheme, host and port of every tile.
    pub fn origin(&self) -> &str {
        &self.origin
    }

    /// Returns the credit to show with the tiles.
    pub fn attribution(&self) -> &str {
        &self.attribution
    }

    /// Returns the page that the credit must link to, if one is known.
    #[doc(hidden)]
    pub fn licence_url(&self) -> Option<&'static str> {
        (self.origin == OPENSTREETMAP_ORIGIN).then_some("https://www.openstreetmap.org/copyright")
    }

    /// Returns the closest zoom level that the server has.
    pub const fn zoom_max(&self) -> u8 {
        self.zoom_max
    }

    /// Returns the URL of a tile.
    pub fn url(&self, zoom: i32, x: i32, y: i32) -> String {
        let values = PLACEHOLDERS.iter().zip([zoom, x, y]);
        values.fold(self.template.clone(), |url, (name, at)| url.replace(name, &at.to_string()))
    }
}

impl Site {
    /// Sets the background of its maps.
    #[must_use]
    pub fn with_tiles(self, tiles: Option<Tiles>) -> Self {
        Self { tiles, ..self }
    }

    pub(crate) fn forbidding_tiles(self, forbids_tiles: bool) -> Self {
        Self { forbids_tiles, ..self }
    }

    pub(crate) const fn forbids_tiles(&self) -> bool {
        self.forbids_tiles
    }

    /// Returns the tile server of its maps, if one is set.
    pub const fn tiles(&self) -> Option<&Tiles> {
        self.tiles.as_ref()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn validate(tiles: &str, attribution: &str) -> Result<Option<Tiles>, String> {
        let tiles = Some(tiles.to_owned());
        let attribution = Some(attribution.to_owned());
        MapSettings { tiles, attribution, ..MapSettings::default() }.validate()
    }

    #[test]
    fn there_are_no_tiles_by_default() {
        assert_eq!(MapSettings::default().validate(), Ok(None));
    }

    #[test]
    fn a_template_gives_one_origin_and_the_urls_of_its_tiles() {
        let template = "https://t.example:8443/w?z={z}&row={y}&col={x}";
        let tiles = validate(template, "© T").unwrap().unwrap();
        assert_eq!(tiles.origin(), "https://t.example:8443");
        assert_eq!(tiles.url(9, 284, 137), "https://t.example:8443/w?z=9&row=137&col=284");
    }

    #[test]
    fn openstreetmap_and_none_need_no_url_or_credit() {
        let tiles = validate("openstreetmap", "").unwrap().unwrap();
        assert_eq!(tiles.url(9, 284, 137), "https://tile.openstreetmap.org/9/284/137.png");
        assert_eq!(tiles.licence_url(), Some("https://www.openstreetmap.org/copyright"));
        assert_eq!(validate("none", ""), Ok(None));
    }

    #[test]
    fn an_incomplete_or_unsafe_template_is_refused() {
        let attribution = "© T";
        for template in [
            "t.example/{z}/{x}/{y}.png",
            "https://t.example/{z}/{x}.png",
            "https://{s}.t.example/{z}/{x}/{y}.png",
            "https://*.example/{z}/{x}/{y}.png",
            "https://t.example; script-src */{z}/{x}/{y}.png",
            "https://anna:secret@t.example/{z}/{x}/{y}.png",
            "https://t.example/{z}/{x}/{y}{r}.png",
        ] {
            let error = validate(template, attribution).unwrap_err();
            assert!(error.starts_with("`map.tiles` must be"), "{error}");
            assert!(!error.contains("secret"), "{error}");
        }
    }

    #[test]
    fn a_template_and_an_attribution_need_each_other() {
        assert!(validate("https://t.example/{z}/{x}/{y}.png", " ").unwrap_err().contains("credit"));
        assert!(validate("", "© T").unwrap_err().contains("set both"));
    }
}
