//! Resolves dataset and agency arguments, given as an id, an id prefix, an IRI, a name or a URL.
//!
//! Invariant: an argument resolves to exactly one item, or is rejected with a list of candidates.
//! Nothing is guessed.

mod edition;

use core::str::FromStr;

use dela_catalogue::vocabulary::names;
use dela_protocol::api::DatasetSummary;
use dela_protocol::id::{AgencyId, EntityId};

pub(crate) use self::edition::{EditionName, file_behind};
use crate::client::{Client, SearchQuery};
use crate::error::Error;
use crate::output::{clean, title};

/// The minimum length of an id prefix, which is the length that tables show.
const ID_DIGITS_MIN: usize = 8;

/// The most candidates listed for an ambiguous name, which fit on one screen.
const CANDIDATES_SHOWN_MAX: usize = 10;

/// The most words of a title that are searched for, which is within the node's limit.
const TITLE_WORDS_MAX: usize = 8;

/// The most pages of search results, of 100 each, in which a title is looked for.
const TITLE_PAGES_MAX: usize = 50;

const SEARCH_HINT: &str = "`dela search WORDS` lists datasets with their ids";

/// A dataset argument on the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DatasetName {
    /// An id or an id prefix.
    Id(String),
    /// The IRI that its agency gave it, or the URL of its page.
    Iri(String),
    /// Its whole title, in any language and letter case.
    Title(String),
}

impl FromStr for DatasetName {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let text = text.trim();
        if is_id(text, EntityId::BYTES) {
            return Ok(Self::Id(text.to_ascii_lowercase()));
        }
        if is_iri(text) {
            return Ok(Self::Iri(text.to_owned()));
        }
        if text.contains(char::is_alphanumeric) && !text.contains("://") {
            return Ok(Self::Title(text.to_owned()));
        }
        Err("expected a dataset's id (`dela search` shows it), its title, or an IRI such as \
             https://data.example.org/dataset/1"
            .to_owned())
    }
}

impl DatasetName {
    /// Removes `_file` from the URL of a table's page, and returns its value.
    pub(crate) fn take_file(&mut self) -> Option<String> {
        let Self::Iri(url) = self else { return None };
        let (path, query) = url.split('#').next()?.split_once('?')?;
        let (files, others): (Vec<_>, Vec<_>) =
            query.split('&').partition(|pair| pair.starts_with("_file="));
        let encoded = files.first()?.strip_prefix("_file=")?.replace('+', " ");
        *url = format!("{path}?{}", others.join("&"));
        Some(percent_encoding::percent_decode_str(&encoded).decode_utf8_lossy().into_owned())
    }

    /// Returns the id or id prefix to send to the node. Any other name is looked up first.
    pub(crate) fn resolve(&self, client: &Client) -> Result<String, Error> {
        let iri = match self {
            Self::Id(id) => return Ok(id.clone()),
            Self::Title(title) => return find_title(client, title, None),
            Self::Iri(iri) => iri,
        };
        let page = client.datasets_with_iri(iri)?.value;
        match page.datasets.as_slice() {
            // A title such as "Skola:betyg" has the form of an IRI.
            [] if !iri.contains('/') && !iri.starts_with("urn:") => find_title(client, iri, None),
            [] => id_in_url(iri)?.ok_or_else(|| {
                Error::not_found(format!("no dataset has the IRI {iri}")).hint(SEARCH_HINT)
            }),
            [dataset] => Ok(dataset.id.to_string()),
            several => Err(ambiguous(&format!("agencies describe {iri}"), several)),
        }
    }

    /// Like [`Self::resolve`], but looks for a title only among the agency's own datasets.
    pub(crate) fn resolve_own(&self, client: &Client) -> Result<String, Error> {
        match self {
            Self::Title(title) => find_title(client, title, Some(client.status()?.value.agency)),
            other => other.resolve(client),
        }
    }

    /// Returns an id or an IRI, and looks for a title only among one agency's datasets.
    pub(crate) fn among(&self, client: &Client, agency: AgencyId) -> Result<String, Error> {
        match self {
            Self::Title(title) => find_title(client, title, Some(agency)),
            other => other.id_or_iri(client),
        }
    }

    /// Like [`Self::among`], and a title may also be that of a specification.
    pub(crate) fn to_hand_over(&self, client: &Client, agency: AgencyId) -> Result<String, Error> {
        match (self.among(client, agency), self) {
            (Err(error), Self::Title(title)) if error.is_not_found => {
                find_specification(client, title)?.ok_or(error)
            }
            (found, _) => found,
        }
    }

    /// Like [`Self::resolve_own`], but refuses a title, which may come to mean another dataset.
    pub(crate) fn resolve_for_deletion(&self, client: &Client) -> Result<String, Error> {
        let id = self.resolve_own(client)?;
        let Self::Title(title) = self else { return Ok(id) };
        Err(Error::usage("a title may come to mean another dataset, so name this one by its id")
            .hint(format!("\"{title}\" has the id {id:.ID_DIGITS_MIN$}")))
    }

    /// Returns a name that the node resolves itself, even for a hidden or withdrawn dataset.
    pub(crate) fn id_or_iri(&self, client: &Client) -> Result<String, Error> {
        match self {
            Self::Iri(iri) if matches!(id_in_url(iri), Ok(None)) => Ok(iri.clone()),
            other => other.resolve(client),
        }
    }

    /// Like [`Self::id_or_iri`], for a dataset or a specification. A title that both have means the
    /// dataset, unless `is_specification` is set.
    pub(crate) fn table_name(
        &self,
        client: &Client,
        is_specification: bool,
    ) -> Result<String, Error> {
        let Self::Title(title) = self else { return self.id_or_iri(client) };
        if is_specification {
            return find_specification(client, title)?.ok_or_else(|| {
                Error::not_found(format!("no specification has the title \"{title}\""))
                    .hint("`dela spec list` lists them all")
            });
        }

        match find_title(client, title, None) {
            Err(error) if error.is_not_found => find_specification(client, title)?.ok_or(error),
            found => found,
        }
    }

    /// Returns the full id, for endpoints that do not accept a prefix.
    pub(crate) fn resolve_full_id(&self, client: &Client) -> Result<String, Error> {
        let id = self.resolve(client)?;
        if id.len() == EntityId::BYTES * 2 {
            return Ok(id);
        }
        Ok(client.dataset(&id)?.value.summary.id.to_string())
    }
}

/// Returns the id in the URL of a dataset or a specification on any node. A URL that selects a file
/// or rows is refused, because the command would ignore the selection.
fn id_in_url(url: &str) -> Result<Option<String>, Error> {
    let url = url.split('#').next().unwrap_or(url);
    let (path, query) = url.split_once('?').unwrap_or((url, ""));
    let mut prefixes = ["/dataset/", "/api/v1/datasets/", "/specification/"].into_iter();
    let Some((_, rest)) = prefixes.find_map(|prefix| path.split_once(prefix)) else {
        return Ok(None);
    };
    let id = rest.split(['/', '.']).next().unwrap_or_default();
    if id.parse::<EntityId>().is_err() {
        return Ok(None);
    }
    let has_selection = query.split('&').any(|pair| !pair.is_empty() && !pair.starts_with("lang="));
    if has_selection || rest.contains("/file/") {
        let hint =
            format!("name it as {id:.ID_DIGITS_MIN$}, and select with the command's arguments");
        return Err(
            Error::usage("the URL selects a file or rows, and not a whole dataset").hint(hint)
        );
    }
    Ok(Some(id.to_owned()))
}

/// Returns the id of the one dataset with a title, among those of one agency or of all.
fn find_title(client: &Client, wanted: &str, agency: Option<AgencyId>) -> Result<String, Error> {
    // Punctuation could be read as search syntax.
    let words =
        wanted.split_whitespace().map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()));
    let words: Vec<&str> = words.take(TITLE_WORDS_MAX).collect();
    let mut query = SearchQuery {
        words: words.join(" ").to_lowercase(),
        filters: vec![("match", "all".to_owned())],
        sort: Some("id"),
        limit: Some(100),
        after: None,
    };
    query.filters.extend(agency.map(|id| ("agency", id.to_string())));
    let mut similar = Vec::new();
    for _ in 0..TITLE_PAGES_MAX {
        let page = match client.search(&query) {
            // Nodes up to 0.3.0 cannot sort by id.
            Err(error) if error.status() == Some(400) && query.sort.take().is_some() => continue,
            page => page?.value,
        };
        similar.extend(page.datasets);
        query.after = page.next;
        if query.after.is_none() {
            return only_with_title(wanted, similar);
        }
    }
    Err(Error::refused(format!("too many datasets match \"{wanted}\"")).hint(SEARCH_HINT))
}

/// Returns the id of the specification with a title, if there is one.
fn find_specification(client: &Client, wanted: &str) -> Result<Option<String>, Error> {
    let mut found = Vec::new();
    let mut after: Option<String> = None;
    for _ in 0..TITLE_PAGES_MAX {
        let mut query = vec![("q", wanted)];
        if let Some(id) = after.as_deref() {
            query.push(("after", id));
        }
        let page = match client.specifications(&query) {
            // The first releases have no specifications.
            Err(error) if error.status() == Some(404) => return Ok(None),
            page => page?.value,
        };

        found.extend(
            page.specifications
                .into_iter()
                .filter(|specification| fold(&specification.title) == fold(wanted)),
        );
        after = page.next.map(|id| id.to_string());
        if after.is_none() {
            break;
        }
    }

    if found.len() > 1 {
        let message = format!("{} specifications have the title \"{wanted}\"", found.len());
        let shown = found.iter().take(CANDIDATES_SHOWN_MAX);
        let hints = shown
            .map(|candidate| format!("{} is from {}", candidate.id, clean(&candidate.agency_name)));
        return Err(Error::refused(message).hints(hints));
    }
    Ok(found.first().map(|only| only.id.to_string()))
}

/// Returns a title without differences in spacing and letter case.
fn fold(title: &str) -> String {
    title.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

fn only_with_title(wanted: &str, found: Vec<DatasetSummary>) -> Result<String, Error> {
    let has_title = |dataset: &DatasetSummary| {
        dataset.title.iter().any(|title| fold(&title.text) == fold(wanted))
    };
    let (exact, similar): (Vec<_>, Vec<_>) = found.into_iter().partition(has_title);
    match exact.as_slice() {
        [] => {
            let error = Error::not_found(format!("no dataset has the id or title \"{wanted}\""));
            Err(with_candidates(error, &similar).hint(SEARCH_HINT))
        }
        [dataset] => Ok(dataset.id.to_string()),
        several => Err(ambiguous(&format!("datasets have the title \"{wanted}\""), several)),
    }
}

fn ambiguous(fact: &str, datasets: &[DatasetSummary]) -> Error {
    with_candidates(Error::refused(format!("{} {fact}", datasets.len())), datasets)
}

fn with_candidates(error: Error, datasets: &[DatasetSummary]) -> Error {
    error.hints(datasets.iter().take(CANDIDATES_SHOWN_MAX).map(|dataset| {
        let title = title(&dataset.title, &[], &dataset.iri);
        format!("{} is \"{title}\" from {}", dataset.id, dataset.publisher_name())
    }))
}

/// Resolves an agency's id, id prefix, name or organisation number.
pub(crate) fn agency(client: &Client, name: &str) -> Result<AgencyId, Error> {
    find_agency(client, name, |name, typed| names::fold(name).contains(&names::fold(typed)))
}

/// Like [`agency`], for a report. The name of a former member, which only the node's reports know, is
/// returned as it is.
pub(crate) fn member(client: &Client, name: &str) -> Result<String, Error> {
    match agency(client, name) {
        Ok(id) => Ok(id.to_string()),
        Err(_) if client.network_report(&[("agency", name)]).is_ok() => Ok(name.to_owned()),
        Err(unknown) => Err(unknown),
    }
}

/// Like [`agency`], for a command that changes something: a part of a word matches nothing.
pub(crate) fn agency_to_change(client: &Client, name: &str) -> Result<AgencyId, Error> {
    find_agency(client, name, has_words)
}

/// Returns whether `typed` is one word of a name, or its first words. Its last words may be the whole
/// name of another agency.
fn has_words(name: &str, typed: &str) -> bool {
    let [name, typed] =
        [name, typed].map(|it| it.split_whitespace().map(names::fold).collect::<Vec<_>>());
    name.starts_with(&typed) || matches!(typed.as_slice(), [word] if name.contains(word))
}

fn find_agency(
    client: &Client,
    name: &str,
    is_part: fn(&str, &str) -> bool,
) -> Result<AgencyId, Error> {
    let name = name.trim();
    if let Ok(id) = name.parse() {
        return Ok(id);
    }

    let mut agencies = Vec::new();
    let mut after = None;
    loop {
        let page = client.agencies(after.as_deref())?.value;
        agencies.extend(page.agencies.into_iter().map(|agency| (agency.id, agency.name)));
        if page.next.is_none() || page.next == after {
            break;
        }
        after = page.next;
    }

    match matching(name, agencies.clone(), is_part).as_slice() {
        // The list has no organisation numbers, so the node looks them up.
        [] if names::organisation_number(name).is_some() => Ok(client.agency(name)?.value.id),
        [] => {
            let similar =
                names::similar(name, agencies.iter().map(|(_, name)| (name.clone(), name)));
            let hints =
                similar.into_iter().map(|name| format!("did you mean \"{}\"?", clean(name)));
            let error = Error::refused(format!("no agency matches \"{name}\""));
            Err(error.hints(hints).hint("`dela agencies` lists them with their ids"))
        }
        [(id, _)] => Ok(*id),
        several => Err(ambiguous_agency(name, several)),
    }
}

/// Returns the agencies that match an id, an id prefix or a whole name. If there are none, returns
/// those whose names have its [whole words](has_words).
pub(crate) fn named(
    name: &str,
    agencies: impl IntoIterator<Item = (AgencyId, String)>,
) -> Vec<(AgencyId, String)> {
    matching(name, agencies, has_words)
}

/// Returns the agencies with this name or id prefix, or else those whose name matches in part.
fn matching(
    name: &str,
    agencies: impl IntoIterator<Item = (AgencyId, String)>,
    is_part: fn(&str, &str) -> bool,
) -> Vec<(AgencyId, String)> {
    let digits = name.trim().to_lowercase();
    let wanted = names::fold(name);
    let mut exact = Vec::new();
    let mut partial = Vec::new();
    for (id, its_name) in agencies {
        let folded = names::fold(&its_name);
        let by_id = is_id(&digits, AgencyId::BYTES) && id.to_string().starts_with(&digits);
        if by_id || (folded == wanted && !wanted.is_empty()) {
            exact.push((id, its_name));
        } else if !wanted.is_empty() && is_part(&its_name, name) {
            partial.push((id, its_name));
        }
    }
    if exact.is_empty() { partial } else { exact }
}

/// Returns the error for an ambiguous agency name, with the candidates as hints.
pub(crate) fn ambiguous_agency(name: &str, agencies: &[(AgencyId, String)]) -> Error {
    let message = format!("\"{name}\" matches {} agencies", agencies.len());
    let shown = agencies.iter().take(CANDIDATES_SHOWN_MAX);
    Error::refused(message)
        .hints(shown.map(|(id, name)| format!("{} is {}", id.short(), clean(name))))
}

/// Returns whether the text is a hexadecimal id of `bytes` bytes, or a long enough prefix of one.
fn is_id(text: &str, bytes: usize) -> bool {
    (ID_DIGITS_MIN..=bytes * 2).contains(&text.len())
        && text.bytes().all(|byte| byte.is_ascii_hexdigit())
}

/// Validates an IRI argument. The error message shows `example`.
pub(crate) fn parse_iri(text: &str, example: &str) -> Result<String, String> {
    let iri = is_iri(text).then(|| text.to_owned());
    iri.ok_or_else(|| format!("expected an absolute IRI such as {example}"))
}

/// Returns whether the text has the form of an absolute IRI.
fn is_iri(text: &str) -> bool {
    let Some((scheme, rest)) = text.split_once(':') else { return false };
    scheme.starts_with(|c: char| c.is_ascii_alphabetic())
        && scheme.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-.".contains(&byte))
        && !rest.trim_start_matches('/').is_empty()
        && !text
            .contains(|c: char| c.is_control() || c.is_whitespace() || "\"<>\\^`{|}".contains(c))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn hex_digits_name_a_dataset_by_id() {
        let full_id = "0123456789abcdef0123456789abcdef";

        assert_eq!("3FA4B21C".parse(), Ok(DatasetName::Id("3fa4b21c".to_owned())));
        assert_eq!(full_id.parse(), Ok(DatasetName::Id(full_id.to_owned())));
    }

    #[test]
    fn a_text_with_a_scheme_names_a_dataset_by_iri() {
        for iri in ["https://data.example.org/dataset/1", "urn:x"] {
            assert_eq!(iri.parse(), Ok(DatasetName::Iri(iri.to_owned())));
        }
    }

    #[test]
    fn other_text_names_a_dataset_by_title() {
        for title in ["3fa4", "befolkning", "a b:c"] {
            assert_eq!(title.parse(), Ok(DatasetName::Title(title.to_owned())));
        }
    }

    #[test]
    fn an_empty_name_or_a_broken_url_names_no_dataset() {
        for text in ["", "-", "https://", "https://x/ y"] {
            assert!(text.parse::<DatasetName>().is_err(), "{text}");
        }
    }

    #[test]
    fn a_part_of_a_word_names_no_agency() {
        for typed in ["Storsala", "storsala KOMMUN", "kommun"] {
            assert!(has_words("Storsala kommun", typed), "{typed}");
        }
        for typed in ["Sala", "Sala kommun", "Stor", "Storsala kom"] {
            assert!(!has_words("Storsala kommun", typed), "{typed}");
        }
        assert!(!has_words("Östra Provby kommun", "Provby kommun"));
    }
}
