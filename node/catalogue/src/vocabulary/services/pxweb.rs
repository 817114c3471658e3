//! The route of version 1 of the PxWeb API, `APPLICATION/api/v1/LANGUAGE/DATABASE/…/TABLE`, and the
//! places where version 2 of the same server may be.
//!
//! Invariant: a derived URL is on the same host, or on the known new host of a statistics office.

use super::table_of_version_2;
use crate::vocabulary::unescaped;

/// The hosts of version 1 whose version 2 is not at `/api/v2`: Statistics Sweden's and Statistics
/// Norway's.
const KNOWN_SUCCESSORS: [(&str, &str); 2] = [
    ("api.scb.se", "https://statistikdatabasen.scb.se/api/v2"),
    ("data.ssb.no", "https://data.ssb.no/api/pxwebapi/v2"),
];

/// The languages of countries that use PxWeb. Other APIs have two letters there too, such as `db`.
const LANGUAGES: &str = "ar bg bs ca cs da de el en es et eu fi fo fr ga gl hr hu is it ka kl lt \
                         lv mk mn nb nl nn no pl pt ro ru sk sl sq sr sv tr uk vi";

/// The parts of a table's URL in version 1.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PxWebRoute<'a> {
    scheme: &'a str,
    authority: &'a str,
    /// The path's segments before the API's own.
    application: Vec<&'a str>,
    /// The API's own segments, up to and including the language.
    api: Vec<&'a str>,
    language: &'a str,
    table: &'a str,
}

/// The number of the API's own segments, as in `api/v1/sv`.
const API_SEGMENTS: usize = 3;

fn is_api_and_language(segments: &[&str]) -> bool {
    let [first, second, language] = segments else { return false };
    let api = format!("{first}/{second}").to_lowercase();
    let primary_subtag = language.split('-').next().unwrap_or_default();
    ["api/v1", "api/v0", "v1/doris"].contains(&api.as_str())
        && primary_subtag.len() == 2
        && language.len() <= "sr-Latn-RS".len()
        && language.chars().all(|c| c.is_ascii_alphabetic() || c == '-')
}

impl<'a> PxWebRoute<'a> {
    /// Splits a URL that has the route. Statistics Sweden has `v1/doris` instead of `api/v1`, and
    /// Statistics Norway has `api/v0`.
    pub fn of(address: &'a str) -> Option<Self> {
        let (scheme, rest) = address.split(['?', '#']).next()?.split_once("://")?;
        let (authority, path) = rest.split_once('/')?;
        let parts: Vec<&str> = path.split('/').filter(|part| !part.is_empty()).collect();

        let api_start = parts.windows(API_SEGMENTS).position(is_api_and_language)?;
        let (application, from_api) = parts.split_at_checked(api_start)?;
        let (api, [_database, .., table]) = from_api.split_at_checked(API_SEGMENTS)? else {
            return None;
        };
        Some(Self {
            scheme,
            authority,
            application: application.to_vec(),
            api: api.to_vec(),
            language: api.last()?,
            table,
        })
    }

    /// Returns whether the URL is more likely a table than a part of some other API.
    pub(super) fn is_likely_table(&self) -> bool {
        let is_language = |code: &str| code.eq_ignore_ascii_case(self.language);
        self.px_stem().is_some()
            || (!self.table.contains('.') && LANGUAGES.split(' ').any(is_language))
    }

    /// Returns the table's name, without `.px`. It is often also its identifier.
    pub fn table_name(&self) -> String {
        unescaped(self.px_stem().unwrap_or(self.table))
    }

    fn px_stem(&self) -> Option<&'a str> {
        let (stem, end) = self.table.rsplit_once('.')?;
        end.eq_ignore_ascii_case("px").then_some(stem)
    }

    /// Returns the language's code, which has only letters and hyphens.
    pub const fn language(&self) -> &'a str {
        self.language
    }

    /// Returns the URLs at which the server may have version 2, the most likely first.
    pub fn version_2_roots(&self) -> Vec<String> {
        let host = self.authority.split(':').next().unwrap_or_default();
        let known = KNOWN_SUCCESSORS.iter().find(|(old, _)| old.eq_ignore_ascii_case(host));
        if let Some((_, root)) = known {
            return vec![(*root).to_owned()];
        }
        let mut roots = vec![self.url(&[], &["api", "v2"])];
        if !self.application.is_empty() {
            roots.push(self.url(&self.application, &["api", "v2"]));
        }
        roots
    }

    fn url(&self, application: &[&str], api: &[&str]) -> String {
        format!("{}://{}/{}", self.scheme, self.authority, [application, api].concat().join("/"))
    }
}

/// Returns the URL at which the server of a table publishes its limits, in either version.
pub fn pxweb_config_address(table: &str) -> String {
    if let Some((root, _)) = table_of_version_2(table).and_then(|url| url.rsplit_once("/tables/")) {
        return format!("{root}/config");
    }
    match PxWebRoute::of(table) {
        Some(route) => format!("{}/?config", route.url(&route.application, &route.api)),
        // Version 1 accepts the parameter on every path.
        None => format!("{}?config", table.split(['?', '#']).next().unwrap_or_default()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SCB_TABLE: &str = "https://api.scb.se/OV0104/v1/doris/sv/ssd/BE/Tabell";
    const SSB_TABLE: &str = "http://data.ssb.no/api/v0/no/table/07459/";
    const OTHER_TABLE: &str = "http://a.example:81/Stat/api/v1/en/db/x/T.1.px?y";
    const VERSION_2_TABLE: &str = "https://a.example/x/api/v2/tables/T1/metadata?lang=sv";

    #[test]
    fn a_table_is_named_after_the_last_segment_of_its_url() {
        assert_eq!(PxWebRoute::of(SCB_TABLE).unwrap().table_name(), "Tabell");
        assert_eq!(PxWebRoute::of(SSB_TABLE).unwrap().table_name(), "07459");
        assert_eq!(PxWebRoute::of(OTHER_TABLE).unwrap().table_name(), "T.1");
    }

    #[test]
    fn the_roots_of_version_2_are_known_or_guessed_from_an_older_table() {
        let roots = |table| PxWebRoute::of(table).unwrap().version_2_roots();

        assert_eq!(roots(SCB_TABLE), ["https://statistikdatabasen.scb.se/api/v2"]);
        assert_eq!(roots(SSB_TABLE), ["https://data.ssb.no/api/pxwebapi/v2"]);
        assert_eq!(
            roots(OTHER_TABLE),
            ["http://a.example:81/api/v2", "http://a.example:81/Stat/api/v2"]
        );
    }

    #[test]
    fn a_version_2_table_needs_no_route() {
        assert_eq!(PxWebRoute::of(VERSION_2_TABLE), None);
    }

    #[test]
    fn the_url_of_the_configuration_is_derived_from_a_table() {
        for (table, config) in [
            (SCB_TABLE, "https://api.scb.se/OV0104/v1/doris/sv/?config"),
            (SSB_TABLE, "http://data.ssb.no/api/v0/no/?config"),
            (OTHER_TABLE, "http://a.example:81/Stat/api/v1/en/?config"),
            (VERSION_2_TABLE, "https://a.example/x/api/v2/config"),
            ("https://a.example/T.px?x", "https://a.example/T.px?config"),
        ] {
            assert_eq!(pxweb_config_address(table), config);
        }
    }
}
