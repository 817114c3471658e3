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

/// Parses the argument of `--distribution`.
pub(crate) fn parse_distribution(argument: &str) -> Result<DistributionArgument, String> {
    let (url, format, warning) = match argument.rsplit_once(',') {
        None => (argument, None, None),
        // A trailing comma marks all earlier commas as part of the URL.
        Some((url, end)) if end.trim().is_empty() => (url, None, None),
        Some((url, end)) if is_format(url, end) => {
            let name = end.trim();
            let is_clear = end.starts_with(' ')
                || (is_known(name) && (!has_query(url) || name.contains(char::is_uppercase)))
                || name.contains('/');
            let warning = format!(
                "\"{name}\" was read as the format; if it is part of the URL, add a comma after it"
            );
            (url, Some(name.to_owned()), (!is_clear).then_some(warning))
        }
        Some((_, end)) => {
            let warning = format!(
                "\"{end}\" was read as part of the URL; if it is the format, add a space after the \
                 comma"
            );
            (argument, None, is_name(end).then_some(warning))
        }
    };
    let distribution =
        NewDistribution { access_url: parse_url(url)?, format, ..NewDistribution::default() };
    Ok(DistributionArgument { distribution, warning })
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

/// Returns whether `end`, which follows the last comma, is the format of `url`.
fn is_format(url: &str, end: &str) -> bool {
    let name = end.trim();
    if end.starts_with(' ') {
        return is_known(name) || name.split(' ').all(is_name);
    }
    if has_query(url) {
        return is_known(name) && !WORDS.contains(&name);
    }
    let has_extension = url.split('/').skip(3).last().is_some_and(|file| file.contains('.'));
    is_known(name) || (is_name(name) && (has_extension || name.starts_with(char::is_uppercase)))
}

fn has_query(url: &str) -> bool {
    url.contains(['?', '#'])
}

/// Returns whether the text is the name of a known format, or any media type.
fn is_known(name: &str) -> bool {
    let is_media_type = name.split_once('/').is_some_and(|(kind, _)| {
        let is_plain = |c: char| c.is_ascii_alphanumeric() || "/.+-_".contains(c);
        vocabulary::media_type(&format!("{kind}/any")).is_some() && name.chars().all(is_plain)
    });
    is_media_type
        || vocabulary::format_key(name).is_some()
        || OTHER_FORMATS.iter().any(|format| format.eq_ignore_ascii_case(name))
}

/// Returns whether the text could name an unknown format. A file name such as `b.csv` cannot.
fn is_name(text: &str) -> bool {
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
