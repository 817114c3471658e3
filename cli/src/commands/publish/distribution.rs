//! Parses the `URL[,FORMAT]` arguments of `dela publish`, where the URL may contain commas too.
//!
//! Invariant: if the text after the last comma could be either a format or a part of the URL, a
//! warning states how it was read and how to get the other reading.

use dela_catalogue::{compose, vocabulary};
use dela_protocol::api::NewDistribution;

/// Formats that have no key in the vocabulary, in lower case.
const OTHER_FORMATS: [&str; 20] = [
    "odata", "graphql", "avro", "orc", "arrow", "feather", "ndjson", "jsonl", "topojson", "ifc",
    "xyz", "ecw", "asc", "mbtiles", "pbf", "wkt", "dta", "rds", "stac", "csw",
];

/// Names of formats that are also ordinary words, and so likely values in a query.
const WORDS: [&str; 8] = ["text", "plain", "rest", "tab", "shape", "calendar", "sid", "las"];

/// A parsed `URL[,FORMAT]`.
#[derive(Debug, Clone)]
pub(crate) struct DistributionArgument {
    pub(crate) distribution: NewDistribution,
    /// How an ambiguous comma was read.
    pub(crate) warning: Option<String>,
}

impl DistributionArgument {
    fn from_url(url: &str) -> Result<Self, String> {
        let distribution =
            NewDistribution { access_url: parse_url(url)?, ..NewDistribution::default() };
        Ok(Self { distribution, warning: None })
    }
}

/// Parses the argument of `--distribution`.
pub(crate) fn parse_distribution(argument: &str) -> Result<DistributionArgument, String> {
    let Some((before_comma, after_comma)) = argument.rsplit_once(',') else {
        return DistributionArgument::from_url(argument);
    };
    let name = after_comma.trim();
    // A trailing comma marks all earlier commas as part of the URL.
    if name.is_empty() {
        return DistributionArgument::from_url(before_comma);
    }

    if is_format(before_comma, after_comma) {
        let mut parsed = DistributionArgument::from_url(before_comma)?;
        parsed.distribution.format = Some(name.to_owned());
        if !is_certainly_format(before_comma, after_comma) {
            parsed.warning = Some(format!(
                "\"{name}\" was read as the format; if it is part of the URL, add a comma after it"
            ));
        }
        return Ok(parsed);
    }

    let mut parsed = DistributionArgument::from_url(argument)?;
    if could_name_format(after_comma) {
        parsed.warning = Some(format!(
            "\"{after_comma}\" was read as part of the URL; if it is the format, add a space after the \
             comma"
        ));
    }
    Ok(parsed)
}

/// Parses the argument of `--download`.
pub(crate) fn parse_download(argument: &str) -> Result<DistributionArgument, String> {
    let mut parsed = parse_distribution(argument)?;
    parsed.distribution.download_url = Some(parsed.distribution.access_url.clone());
    Ok(parsed)
}

/// Parses an http or https URL. As in an import, one that begins with `www.` needs no scheme.
pub(crate) fn parse_url(text: &str) -> Result<String, String> {
    let text = text.trim();
    let url = if text.starts_with("www.") { compose::address_meant(text) } else { text.to_owned() };
    compose::web_url(&url).ok_or_else(|| {
        "expected an http or https URL such as https://data.example.org/badvatten.csv".to_owned()
    })
}

/// Returns whether the text after the last comma is the format of `url`.
fn is_format(url: &str, after_comma: &str) -> bool {
    let name = after_comma.trim();
    // A URL has no spaces, so what follows one is not a part of it.
    if after_comma.starts_with(' ') {
        return is_known_format(name) || name.split(' ').all(could_name_format);
    }
    // Commas are common in a query, and so are ordinary words such as "text".
    if has_query(url) {
        return is_known_format(name) && !WORDS.contains(&name);
    }
    let is_set_apart = ends_in_file_name(url) || name.starts_with(char::is_uppercase);
    is_known_format(name) || (could_name_format(name) && is_set_apart)
}

/// Returns whether text that is read as the format cannot be a part of the URL instead.
fn is_certainly_format(url: &str, after_comma: &str) -> bool {
    let name = after_comma.trim();
    let is_media_type = name.contains('/');
    let may_be_query_value = has_query(url) && !name.contains(char::is_uppercase);
    after_comma.starts_with(' ') || is_media_type || (is_known_format(name) && !may_be_query_value)
}

fn ends_in_file_name(url: &str) -> bool {
    // The path follows `https://host`, which has three parts between slashes.
    let path_segments = url.split('/').skip(3);
    path_segments.last().is_some_and(|segment| segment.contains('.'))
}

fn has_query(url: &str) -> bool {
    url.contains(['?', '#'])
}

/// Returns whether the text is the name of a known format, or any media type.
fn is_known_format(name: &str) -> bool {
    let is_media_type = name.split_once('/').is_some_and(|(kind, _)| {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/.+-_".contains(c);
        vocabulary::media_type(&format!("{kind}/any")).is_some() && name.chars().all(is_plain)
    });
    is_media_type
        || vocabulary::format_key(name).is_some()
        || OTHER_FORMATS.iter().any(|format| format.eq_ignore_ascii_case(name))
}

/// Returns whether the text could name an unknown format. A file name such as `b.csv` cannot.
fn could_name_format(text: &str) -> bool {
    let has_extension =
        text.rsplit_once('.').is_some_and(|(_, end)| end.contains(char::is_alphabetic));
    text.starts_with(|c: char| c.is_ascii_alphabetic())
        && text.chars().all(|c| c.is_ascii_alphanumeric() || ".+-_".contains(c))
        && !has_extension
}

#[cfg(test)]
mod tests {
    use super::*;

    const HOST: &str = "https://x.example/";

    #[test]
    fn a_format_is_split_from_the_url_at_the_last_comma() {
        for (typed_path, path, format, warns) in [
            ("a.csv,CSV", "a.csv", "CSV", false),
            ("a,csv", "a", "csv", false),
            ("a,odata", "a", "odata", false),
            ("a,application/geo+json", "a", "application/geo+json", false),
            ("a.zip,ESRI Shapefile", "a.zip", "ESRI Shapefile", false),
            ("wms?layers=bad,skolor,WMS", "wms?layers=bad,skolor", "WMS", false),
            ("?id=1, Egen", "?id=1", "Egen", false),
            // These could also be parts of the URL.
            ("a.dat,egen", "a.dat", "egen", true),
            ("?id=1,json", "?id=1", "json", true),
        ] {
            let parsed = parse_distribution(&format!("{HOST}{typed_path}")).unwrap();

            assert_eq!(parsed.distribution.access_url, format!("{HOST}{path}"));
            assert_eq!(parsed.distribution.format.as_deref(), Some(format), "{typed_path}");
            assert_eq!(parsed.warning.is_some(), warns, "{typed_path}");
        }
    }

    #[test]
    fn a_comma_that_is_not_followed_by_a_format_stays_in_the_url() {
        for (typed_path, path, warns) in [
            ("a", "a", false),
            ("1,csv,", "1,csv", false),
            ("bad,Skolor.csv", "bad,Skolor.csv", false),
            ("bad,skolor/data", "bad,skolor/data", false),
            ("?b=1,2", "?b=1,2", false),
            ("bad, sjöar.csv", "bad,%20sjöar.csv", false),
            // The last word of these could also be a format.
            ("bad,skolor", "bad,skolor", true),
            ("wms?layers=bad,skolor", "wms?layers=bad,skolor", true),
            ("?fields=id,text", "?fields=id,text", true),
        ] {
            let parsed = parse_distribution(&format!("{HOST}{typed_path}")).unwrap();

            assert_eq!(parsed.distribution.access_url, format!("{HOST}{path}"));
            assert_eq!(parsed.distribution.format, None, "{typed_path}");
            assert_eq!(parsed.warning.is_some(), warns, "{typed_path}");
        }
    }

    #[test]
    fn only_web_urls_are_accepted() {
        for wrong in ["", ",CSV", "CSV", "a.csv", "ftp://x.example/a", "https://", "https://x y/"] {
            assert!(parse_distribution(wrong).is_err(), "{wrong:?}");
        }
        let download = parse_download("www.x.example/a b.csv,CSV").unwrap().distribution;
        assert_eq!(download.download_url.as_deref(), Some("https://www.x.example/a%20b.csv"));
    }
}
