//! Resolves dataset and agency arguments, given as an id, an id prefix, an IRI, a name or a URL.
//!
//! Invariant: an argument resolves to exactly one item, or is rejected with a list of candidates.
//! Nothing is guessed.

mod edition;

use core::str::FromStr;

use dela_catalogue::vocabulary::names;
use dela_protocol::api::DatasetSummary;
use dela_protocol::id::{AgencyId, EntityId};

pub(crate) use self::edition::{EditionName, file_name_for_address};
use crate::client::{Client, SearchQuery, build_query};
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

/// The agency filter of a lookup among all datasets.
const ANY_AGENCY: Option<AgencyId> = None;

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
    pub(crate) fn take_file_from_url(&mut self) -> Option<String> {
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
        match self {
            Self::Id(id) => Ok(id.clone()),
            Self::Title(title) => find_id_by_title(client, title, ANY_AGENCY),
            Self::Iri(iri) => find_id_by_iri(client, iri),
        }
    }

    /// Like [`Self::resolve`], but looks for a title only among the agency's own datasets.
    pub(crate) fn resolve_own(&self, client: &Client) -> Result<String, Error> {
        match self {
            Self::Title(title) => {
                find_id_by_title(client, title, Some(client.status()?.value.agency))
            }
            other => other.resolve(client),
        }
    }

    /// Returns an id or an IRI, and looks for a title only among one agency's datasets.
    pub(crate) fn resolve_in_agency(
        &self,
        client: &Client,
        agency: AgencyId,
    ) -> Result<String, Error> {
        match self {
            Self::Title(title) => find_id_by_title(client, title, Some(agency)),
            other => other.id_or_iri(client),
        }
    }

    /// Like [`Self::resolve_in_agency`], and a title may also be that of a specification.
    pub(crate) fn resolve_for_handover(
        &self,
        client: &Client,
        agency: AgencyId,
    ) -> Result<String, Error> {
        match (self.resolve_in_agency(client, agency), self) {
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

        // A title that both a dataset and a specification have means the dataset.
        match find_id_by_title(client, title, ANY_AGENCY) {
            Err(error) if error.is_not_found => find_specification(client, title)?.ok_or(error),
            result => result,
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
    const PATHS_BEFORE_ID: [&str; 3] = ["/dataset/", "/api/v1/datasets/", "/specification/"];

    let without_fragment = url.split('#').next().unwrap_or(url);
    let (path, query) = without_fragment.split_once('?').unwrap_or((without_fragment, ""));
    let Some((_, from_id)) = PATHS_BEFORE_ID.iter().find_map(|prefix| path.split_once(prefix))
    else {
        return Ok(None);
    };
    // A further segment or an extension may follow the id.
    let id = from_id.split(['/', '.']).next().unwrap_or_default();
    if id.parse::<EntityId>().is_err() {
        return Ok(None);
    }

    let selects_rows = query.split('&').any(|pair| !pair.is_empty() && !pair.starts_with("lang="));
    let selects_file = from_id.contains("/file/");
    if selects_rows || selects_file {
        let hint =
            format!("name it as {id:.ID_DIGITS_MIN$}, and select with the command's arguments");
        return Err(
            Error::usage("the URL selects a file or rows, and not a whole dataset").hint(hint)
        );
    }
    Ok(Some(id.to_owned()))
}

/// Returns the id of the one dataset with an IRI, or the id in the URL of its page.
fn find_id_by_iri(client: &Client, iri: &str) -> Result<String, Error> {
    let datasets = client.datasets_with_iri(iri)?.value.datasets;
    // A title such as "Skola:betyg" has the form of an IRI.
    let may_be_title = !iri.contains('/') && !iri.starts_with("urn:");
    match datasets.as_slice() {
        [] if may_be_title => find_id_by_title(client, iri, ANY_AGENCY),
        [] => id_in_url(iri)?.ok_or_else(|| {
            Error::not_found(format!("no dataset has the IRI {iri}")).hint(SEARCH_HINT)
        }),
        [dataset] => Ok(dataset.id.to_string()),
        several => Err(ambiguous_dataset_error(&format!("agencies describe {iri}"), several)),
    }
}

/// Returns the id of the one dataset with a title, among those of one agency or of all.
fn find_id_by_title(
    client: &Client,
    title: &str,
    agency: Option<AgencyId>,
) -> Result<String, Error> {
    let mut query = query_for_title(title, agency);
    let mut candidates = Vec::new();
    for _ in 0..TITLE_PAGES_MAX {
        let page = match client.search(&query) {
            Ok(answer) => answer.value,
            // Nodes up to 0.3.0 cannot sort by id, so the search is repeated without sorting.
            Err(error) if error.status() == Some(400) && query.sort.is_some() => {
                query.sort = None;
                continue;
            }
            Err(error) => return Err(error.into()),
        };
        candidates.extend(page.datasets);
        query.after = page.next;
        if query.after.is_none() {
            return only_with_title(title, candidates);
        }
    }
    Err(Error::refused(format!("too many datasets match \"{title}\"")).hint(SEARCH_HINT))
}

fn query_for_title(title: &str, agency: Option<AgencyId>) -> SearchQuery {
    // Punctuation could be read as search syntax.
    let words: Vec<&str> = title
        .split_whitespace()
        .map(|word| word.trim_matches(|c: char| !c.is_alphanumeric()))
        .take(TITLE_WORDS_MAX)
        .collect();
    let mut filters = vec![("match", "all".to_owned())];
    filters.extend(agency.map(|id| ("agency", id.to_string())));
    SearchQuery {
        words: words.join(" ").to_lowercase(),
        filters,
        sort: Some("id"),
        limit: Some(100),
        after: None,
    }
}

/// Returns the id of the specification with a title, if there is one.
fn find_specification(client: &Client, title: &str) -> Result<Option<String>, Error> {
    let mut with_title = Vec::new();
    let mut cursor: Option<String> = None;
    for _ in 0..TITLE_PAGES_MAX {
        let query = build_query(&[("q", Some(title)), ("after", cursor.as_deref())]);
        let page = match client.specifications(&query) {
            // The first releases have no specifications.
            Err(error) if error.status() == Some(404) => return Ok(None),
            result => result?.value,
        };
        for specification in page.specifications {
            if fold_title(&specification.title) == fold_title(title) {
                with_title.push(specification);
            }
        }
        cursor = page.next.map(|id| id.to_string());
        if cursor.is_none() {
            break;
        }
    }

    if with_title.len() > 1 {
        let message = format!("{} specifications have the title \"{title}\"", with_title.len());
        let hints = with_title
            .iter()
            .take(CANDIDATES_SHOWN_MAX)
            .map(|candidate| format!("{} is from {}", candidate.id, clean(&candidate.agency_name)));
        return Err(Error::refused(message).hints(hints));
    }
    Ok(with_title.first().map(|specification| specification.id.to_string()))
}

/// Returns a title without differences in spacing and letter case.
fn fold_title(title: &str) -> String {
    title.split_whitespace().collect::<Vec<_>>().join(" ").to_lowercase()
}

fn only_with_title(wanted: &str, candidates: Vec<DatasetSummary>) -> Result<String, Error> {
    let has_title = |dataset: &DatasetSummary| {
        dataset.title.iter().any(|title| fold_title(&title.text) == fold_title(wanted))
    };
    let (exact, similar): (Vec<_>, Vec<_>) = candidates.into_iter().partition(has_title);
    match exact.as_slice() {
        [] => {
            let error = Error::not_found(format!("no dataset has the id or title \"{wanted}\""));
            Err(with_candidates(error, &similar).hint(SEARCH_HINT))
        }
        [dataset] => Ok(dataset.id.to_string()),
        several => {
            Err(ambiguous_dataset_error(&format!("datasets have the title \"{wanted}\""), several))
        }
    }
}

fn ambiguous_dataset_error(fact: &str, datasets: &[DatasetSummary]) -> Error {
    with_candidates(Error::refused(format!("{} {fact}", datasets.len())), datasets)
}

fn with_candidates(error: Error, datasets: &[DatasetSummary]) -> Error {
    error.hints(datasets.iter().take(CANDIDATES_SHOWN_MAX).map(|dataset| {
        let title = title(&dataset.title, &[], &dataset.iri);
        format!("{} is \"{title}\" from {}", dataset.id, dataset.publisher_name())
    }))
}

/// Resolves an agency's id, id prefix, name or organisation number.
pub(crate) fn resolve_agency(client: &Client, name: &str) -> Result<AgencyId, Error> {
    find_agency(client, name, |name, typed| names::fold(name).contains(&names::fold(typed)))
}

/// Like [`resolve_agency`], for a report. The name of a former member, which only the node's reports know, is
/// returned as it is.
pub(crate) fn resolve_member(client: &Client, name: &str) -> Result<String, Error> {
    match resolve_agency(client, name) {
        Ok(id) => Ok(id.to_string()),
        Err(_) if client.network_report(&[("agency", name)]).is_ok() => Ok(name.to_owned()),
        Err(unknown) => Err(unknown),
    }
}

/// Like [`resolve_agency`], for a command that changes something: a part of a word matches nothing.
pub(crate) fn resolve_agency_to_change(client: &Client, name: &str) -> Result<AgencyId, Error> {
    find_agency(client, name, has_words)
}

/// Returns whether `typed` is one word of a name, or its first words. Its last words may be the whole
/// name of another agency.
fn has_words(name: &str, typed: &str) -> bool {
    let folded_words = |text: &str| text.split_whitespace().map(names::fold).collect::<Vec<_>>();
    let name_words = folded_words(name);
    match folded_words(typed).as_slice() {
        [word] => name_words.contains(word),
        typed_words => name_words.starts_with(typed_words),
    }
}

fn find_agency(
    client: &Client,
    name: &str,
    is_partial_match: fn(&str, &str) -> bool,
) -> Result<AgencyId, Error> {
    let name = name.trim();
    if let Ok(id) = name.parse() {
        return Ok(id);
    }

    let agencies = fetch_agency_names(client)?;
    match match_agencies(name, agencies.clone(), is_partial_match).as_slice() {
        // The list has no organisation numbers, so the node looks them up.
        [] if names::organisation_number(name).is_some() => Ok(client.agency(name)?.value.id),
        [] => Err(unknown_agency_error(name, &agencies)),
        [(id, _)] => Ok(*id),
        several => Err(ambiguous_agency_error(name, several)),
    }
}

fn fetch_agency_names(client: &Client) -> Result<Vec<(AgencyId, String)>, Error> {
    let mut agencies = Vec::new();
    let mut cursor = None;
    loop {
        let page = client.agencies(cursor.as_deref())?.value;
        agencies.extend(page.agencies.into_iter().map(|agency| (agency.id, agency.name)));
        // A cursor that does not advance would make the loop endless.
        if page.next.is_none() || page.next == cursor {
            return Ok(agencies);
        }
        cursor = page.next;
    }
}

/// Returns the error for an unknown agency name, with similar names as hints.
fn unknown_agency_error(name: &str, agencies: &[(AgencyId, String)]) -> Error {
    let similar = names::similar(name, agencies.iter().map(|(_, name)| (name.clone(), name)));
    let hints = similar.into_iter().map(|name| format!("did you mean \"{}\"?", clean(name)));
    let error = Error::refused(format!("no agency matches \"{name}\""));
    error.hints(hints).hint("`dela agencies` lists them with their ids")
}

/// Returns the agencies that match an id, an id prefix or a whole name. If there are none, returns
/// those whose names have its [whole words](has_words).
pub(crate) fn agencies_named(
    name: &str,
    agencies: impl IntoIterator<Item = (AgencyId, String)>,
) -> Vec<(AgencyId, String)> {
    match_agencies(name, agencies, has_words)
}

/// Returns the agencies with this name or id prefix, or else those whose name matches in part.
fn match_agencies(
    typed: &str,
    agencies: impl IntoIterator<Item = (AgencyId, String)>,
    is_partial_match: fn(&str, &str) -> bool,
) -> Vec<(AgencyId, String)> {
    let id_prefix = typed.trim().to_lowercase();
    let may_be_id = is_id(&id_prefix, AgencyId::BYTES);
    let folded_name = names::fold(typed);
    let may_be_name = !folded_name.is_empty();

    let mut exact = Vec::new();
    let mut partial = Vec::new();
    for (id, name) in agencies {
        let has_id = may_be_id && id.to_string().starts_with(&id_prefix);
        let has_name = may_be_name && names::fold(&name) == folded_name;
        if has_id || has_name {
            exact.push((id, name));
        } else if may_be_name && is_partial_match(&name, typed) {
            partial.push((id, name));
        }
    }
    if exact.is_empty() { partial } else { exact }
}

/// Returns the error for an ambiguous agency name, with the candidates as hints.
pub(crate) fn ambiguous_agency_error(name: &str, agencies: &[(AgencyId, String)]) -> Error {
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
