//! URL helpers: building this site's URLs and displaying the URLs that agencies publish.

pub use dela_catalogue::vocabulary::web_address as followable;
use dela_protocol::api::DatasetKind;
use dela_protocol::dcat::Distribution;
use dela_protocol::id::EntityId;

/// Returns the path of the page about an entry.
pub fn entry_page(kind: DatasetKind, id: &EntityId) -> String {
    match kind {
        DatasetKind::Note => format!("/note/{id}"),
        _ => format!("/dataset/{id}"),
    }
}

pub use dela_catalogue::export::files::segment;

/// Encodes pairs as a query string, without the question mark.
pub fn query<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
}

/// Appends a query string to a path, unless there are no pairs.
pub fn with_query<'a>(path: &str, pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> String {
    let query = query(pairs);
    if query.is_empty() { path.to_owned() } else { format!("{path}?{query}") }
}

/// Returns a URL with its `lang` parameter set to `tag`.
pub fn in_language(url: &str, tag: &str) -> String {
    let (path, query) = url.split_once('?').unwrap_or((url, ""));
    let kept: Vec<_> =
        form_urlencoded::parse(query.as_bytes()).filter(|(name, _)| name != "lang").collect();
    let pairs = kept.iter().map(|(name, value)| (name.as_ref(), value.as_ref()));
    with_query(path, pairs.chain([("lang", tag)]))
}

/// Returns the query string of another page of the same list, with its question mark unless it is
/// empty.
pub(crate) fn page_query(query: &str, page: u64, after: Option<EntityId>) -> String {
    let other_parameters = form_urlencoded::parse(query.as_bytes())
        .filter(|(name, value)| !matches!(&**name, "page" | "after") && !value.is_empty());
    let mut new_query = form_urlencoded::Serializer::new(String::new());
    new_query.extend_pairs(other_parameters);
    if page > 1 {
        new_query.append_pair("page", &page.to_string());
    }
    if let Some(after) = after {
        new_query.append_pair("after", &after.to_string());
    }
    let new_query = new_query.finish();
    if new_query.is_empty() { new_query } else { format!("?{new_query}") }
}

/// Returns a distribution's download URLs that can be followed, or else its first such access URL.
pub fn data_urls(distribution: &Distribution) -> Vec<String> {
    let url = |raw: &String| followable(raw).map(String::from);
    let mut urls: Vec<_> = distribution.download_url.iter().filter_map(url).collect();
    if urls.is_empty() {
        urls.extend(distribution.access_url.iter().find_map(url));
    }
    urls
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_segment_escapes_everything_but_ascii_letters_digits_and_three_marks() {
        assert_eq!(segment("azAZ09.-_"), "azAZ09.-_");
        assert_eq!(segment("~ /%+*'\0\x7få"), "%7E%20%2F%25%2B%2A%27%00%7F%C3%A5");
    }

    #[test]
    fn the_link_to_the_other_language_keeps_the_query() {
        assert_eq!(in_language("/?q=luft+kvalitet&lang=sv", "en"), "/?q=luft+kvalitet&lang=en");
        assert_eq!(in_language("/agencies", "en"), "/agencies?lang=en");
    }
}
