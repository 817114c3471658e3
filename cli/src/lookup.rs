//! Resolves dataset and agency arguments, given as an id, an id prefix, an IRI or a name.
//!
//! Invariant: an argument resolves to exactly one item, or is rejected with a list of candidates.
//! Nothing is guessed.

use core::str::FromStr;

use dela_catalogue::vocabulary::names;
use dela_protocol::api::DatasetSummary;
use dela_protocol::id::{AgencyId, EntityId};

use crate::client::Client;
use crate::error::Error;
use crate::output::{clean, title};

/// The minimum length of an id prefix, which is the length that tables show.
const ID_DIGITS_MIN: usize = 8;

/// The most candidates listed for an ambiguous name, which fit on one screen.
const CANDIDATES_SHOWN_MAX: usize = 10;

/// A dataset argument on the command line.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum DatasetName {
    /// An id or an id prefix.
    Id(String),
    /// The IRI that its agency gave it.
    Iri(String),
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
        Err("expected a dataset id (`dela search` shows the first 8 digits) or an IRI such as \
             https://data.example.org/dataset/1"
            .to_owned())
    }
}

impl DatasetName {
    /// Returns the id or id prefix to send to the node. An IRI is looked up first.
    pub(crate) fn resolve(&self, client: &Client) -> Result<String, Error> {
        let iri = match self {
            Self::Id(id) => return Ok(id.clone()),
            Self::Iri(iri) => iri,
        };
        let page = client.datasets_with_iri(iri)?.value;
        match page.datasets.as_slice() {
            [] => Err(Error::not_found(format!("no dataset has the IRI {iri}"))
                .hint("`dela search WORDS` lists datasets with their ids")),
            [dataset] => Ok(dataset.id.to_string()),
            several => Err(ambiguous_iri(iri, several)),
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

fn ambiguous_iri(iri: &str, datasets: &[DatasetSummary]) -> Error {
    let message = format!("{} agencies describe {iri}", datasets.len());
    Error::refused(message).hints(datasets.iter().take(CANDIDATES_SHOWN_MAX).map(|dataset| {
        let title = title(&dataset.title, &[], &dataset.iri);
        format!("{} is \"{title}\" from {}", dataset.id, dataset.agency_name)
    }))
}

/// Resolves an agency's id, id prefix, name or organisation number.
pub(crate) fn agency(client: &Client, name: &str) -> Result<AgencyId, Error> {
    let name = name.trim();
    if let Ok(id) = name.parse() {
        return Ok(id);
    }
    let mut all = Vec::new();
    let mut after = None;
    loop {
        let page = client.agencies(after.as_deref())?.value;
        all.extend(page.agencies.into_iter().map(|agency| (agency.id, agency.name)));
        if page.next.is_none() || page.next == after {
            break;
        }
        after = page.next;
    }
    match named(name, all.clone()).as_slice() {
        // The list has no organisation numbers, so the node looks them up.
        [] if names::organisation_number(name).is_some() => Ok(client.agency(name)?.value.id),
        [] => {
            let similar = names::similar(name, all.iter().map(|(_, it)| (it.clone(), it)));
            let hints = similar.into_iter().map(|it| format!("did you mean \"{}\"?", clean(it)));
            let error = Error::refused(format!("no agency matches \"{name}\""));
            Err(error.hints(hints).hint("`dela agencies` lists them with their ids"))
        }
        [(id, _)] => Ok(*id),
        several => Err(ambiguous_agency(name, several)),
    }
}

/// Returns the agencies that match an id, an id prefix or a whole name. If there are none, returns
/// those whose names contain `name`.
pub(crate) fn named(
    name: &str,
    agencies: impl IntoIterator<Item = (AgencyId, String)>,
) -> Vec<(AgencyId, String)> {
    let digits = name.trim().to_lowercase();
    let wanted = names::fold(name);
    let (mut exact, mut partial) = (Vec::new(), Vec::new());
    for (id, its_name) in agencies {
        let folded = names::fold(&its_name);
        let by_id = is_id(&digits, AgencyId::BYTES) && id.to_string().starts_with(&digits);
        if by_id || (folded == wanted && !wanted.is_empty()) {
            exact.push((id, its_name));
        } else if !wanted.is_empty() && folded.contains(&wanted) {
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
    fn datasets_are_named_by_id_or_iri() {
        let id = |text: &str| Ok(DatasetName::Id(text.to_owned()));
        assert_eq!("3FA4B21C".parse(), id("3fa4b21c"));
        assert_eq!(
            "0123456789abcdef0123456789abcdef".parse(),
            id("0123456789abcdef0123456789abcdef")
        );
        let iri = "https://data.example.org/dataset/1";
        assert_eq!(iri.parse(), Ok(DatasetName::Iri(iri.to_owned())));
        assert_eq!("urn:x".parse(), Ok(DatasetName::Iri("urn:x".to_owned())));
        let too_long = "0".repeat(33);
        for text in ["", "3fa4", "befolkning", "https://", "a b:c", "https://x/ y", &too_long] {
            assert!(text.parse::<DatasetName>().is_err(), "{text}");
        }
    }
}
