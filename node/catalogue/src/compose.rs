//! Builds a dataset description from form fields or command-line flags.
//!
//! Invariant: the result passes every mandatory rule that a form can satisfy, and the same input
//! gives the same bytes.

use dela_protocol::api::{NewDataset, NewDistribution};
use dela_protocol::dcat::{Text, term};
use dela_protocol::description::{Description, DescriptionError, Node, Object, Triple};
use dela_protocol::id::AgencyId;
use oxiri::Iri;

use crate::rdf::iri::escape;
use crate::text::is_digits;
use crate::vocabulary::{self, LicenceName};
use draft::values;

#[doc(hidden)]
pub mod changes;
pub mod draft;
mod note;
#[doc(hidden)]
pub mod patch;

pub use note::note;

const RDF_TYPE: &str = term::RDF_TYPE;
/// The licences known by a short name, written as DCAT-AP-SE does.
const LICENCES: [(&str, &str); 3] = [
    ("CC0-1.0", "http://creativecommons.org/publicdomain/zero/1.0/"),
    ("CC-BY-4.0", "http://creativecommons.org/licenses/by/4.0/"),
    ("CC-BY-SA-4.0", "http://creativecommons.org/licenses/by-sa/4.0/"),
];

/// The publisher that every dataset names, as DCAT-AP-SE requires.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Publisher {
    /// The IRI of the organisation.
    pub iri: String,
    /// Its names.
    pub name: Vec<Text>,
    /// The publisher type, as an IRI of the ADMS vocabulary.
    pub kind: Option<String>,
}

/// Why a dataset cannot be composed.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ComposeError {
    /// A required field is empty.
    #[error("{field} is missing")]
    Missing {
        /// The name of the field.
        field: &'static str,
    },
    /// A field has an invalid value.
    #[error("{field}: `{value}` is not {expected}")]
    Invalid {
        /// The name of the field.
        field: &'static str,
        /// The invalid value.
        value: String,
        /// A description of the valid values.
        expected: &'static str,
    },
    /// The description does not fit in a record.
    #[error(transparent)]
    Description(#[from] DescriptionError),
}

impl ComposeError {
    /// Returns the name of the invalid field, if the error concerns one.
    pub fn field(&self) -> Option<&'static str> {
        match self {
            Self::Missing { field } | Self::Invalid { field, .. } => Some(field),
            Self::Description(_) => None,
        }
    }
}

/// Composes the description of a dataset of `agency`.
pub fn description(
    new: &NewDataset,
    agency: &AgencyId,
    publisher: Option<&Publisher>,
) -> Result<Description, ComposeError> {
    let iri = match non_empty(new.iri.as_deref()) {
        Some(iri) => require_absolute_iri("iri", iri)?,
        None => derive_iri(require_texts("title", &new.title)?, agency),
    };

    let mut graph = Composer { triples: Vec::new(), iri: iri.clone() };
    let dataset = Node::Iri(iri.clone());
    graph.add_iri(&dataset, RDF_TYPE, term::DCAT_CLASS_DATASET);
    graph.add_texts(&dataset, term::DCTERMS_TITLE, require_texts("title", &new.title)?);
    graph.add_texts(
        &dataset,
        term::DCTERMS_DESCRIPTION,
        require_texts("description", &new.description)?,
    );
    graph.add_texts(&dataset, term::DCAT_KEYWORD, validate_texts("keyword", &new.keyword)?);

    for theme in &new.theme {
        graph.add_iri(&dataset, term::DCAT_THEME, &theme_iri(theme)?);
    }
    if let Some(page) = non_empty(new.landing_page.as_deref()) {
        graph.add_iri(&dataset, term::DCAT_LANDING_PAGE, &require_web_url("landing_page", page)?);
    }
    if let Some(publisher) = publisher {
        graph.add_publisher(&dataset, publisher)?;
    }
    graph.add_contact(&dataset, new)?;

    let licence = non_empty(new.licence.as_deref()).map(licence_iri).transpose()?;
    // The licence belongs on the distributions, and on the dataset only if there are none.
    if new.distribution.is_empty()
        && let Some(licence) = &licence
    {
        graph.add_iri(&dataset, term::DCTERMS_LICENSE, licence);
    }
    for distribution in &new.distribution {
        graph.add_distribution(&dataset, distribution, licence.as_deref())?;
    }
    Ok(Description::new(&iri, graph.triples)?)
}

/// Derives an IRI from the agency and the titles, so that composing the same dataset again creates
/// no duplicate.
fn derive_iri(titles: Vec<Text>, agency: &AgencyId) -> String {
    let mut titles: Vec<String> = titles
        .into_iter()
        .map(|title| format!("{}@{}", title.text, title.language.unwrap_or_default()))
        .collect();
    titles.sort_unstable();
    let hash = blake3::hash(format!("dela:composed\0{}", titles.join("\n")).as_bytes()).to_hex();
    format!("urn:dela:{agency}:{}", hash.get(..32).unwrap_or_default())
}

/// Derives a distribution's name from its access URL, download URL and format, so that the name is
/// stable when other distributions are added or removed.
pub(crate) fn distribution_name(offered: [&str; 3]) -> String {
    let hash = blake3::hash(offered.map(str::trim).join("\0").as_bytes()).to_hex();
    format!("distribution-{}", hash.get(..8).unwrap_or_default())
}

/// Returns the IRI of a dataset's part, as a fragment of the dataset's IRI.
pub(crate) fn part_iri(dataset: &str, name: &str) -> String {
    let separator = if dataset.contains('#') { '-' } else { '#' };
    format!("{dataset}{separator}{name}")
}

/// Collects triples.
///
/// Every part has an IRI under that of the dataset, because national portals
/// harvest no blank nodes; the same form gives the same IRIs.
#[derive(Debug)]
struct Composer {
    triples: Vec<Triple>,
    iri: String,
}

impl Composer {
    fn add(&mut self, subject: &Node, predicate: &str, object: Object) {
        self.triples.push((subject.clone(), predicate.to_owned(), object));
    }

    fn add_iri(&mut self, subject: &Node, predicate: &str, iri: &str) {
        self.add(subject, predicate, Object::Iri(iri.to_owned()));
    }

    fn add_texts(&mut self, subject: &Node, predicate: &str, texts: Vec<Text>) {
        for text in texts {
            self.add(subject, predicate, text.to_object());
        }
    }

    /// Creates a node of `class` whose IRI ends in `name`, and links `subject` to it.
    fn add_part(&mut self, subject: &Node, predicate: &str, class: &str, name: &str) -> Node {
        let iri = part_iri(&self.iri, name);
        self.add_iri(subject, predicate, &iri);
        let node = Node::Iri(iri);
        self.add_iri(&node, RDF_TYPE, class);
        node
    }

    fn add_publisher(&mut self, dataset: &Node, publisher: &Publisher) -> Result<(), ComposeError> {
        let iri = require_absolute_iri("publisher", &publisher.iri)?;
        self.add_iri(dataset, term::DCTERMS_PUBLISHER, &iri);
        let agent = Node::Iri(iri);
        self.add_iri(&agent, RDF_TYPE, term::FOAF_AGENT);
        self.add_texts(&agent, term::FOAF_NAME, validate_texts("publisher", &publisher.name)?);
        if let Some(kind) = &publisher.kind {
            self.add_iri(&agent, term::DCTERMS_TYPE, &require_absolute_iri("publisher", kind)?);
        }
        Ok(())
    }

    fn add_contact(&mut self, dataset: &Node, new: &NewDataset) -> Result<(), ComposeError> {
        let name = non_empty(new.contact_name.as_deref());
        let email = non_empty(new.contact_email.as_deref()).map(mailto).transpose()?;
        if name.is_none() && email.is_none() {
            return Ok(());
        }

        let contact =
            self.add_part(dataset, term::DCAT_CONTACT_POINT, term::VCARD_ORGANIZATION, "contact");
        if let Some(name) = name {
            self.add(&contact, term::VCARD_FN, Object::plain(name));
        }
        if let Some(email) = email {
            self.add_iri(&contact, term::VCARD_HAS_EMAIL, &email);
        }
        Ok(())
    }

    fn add_distribution(
        &mut self,
        dataset: &Node,
        new: &NewDistribution,
        licence: Option<&str>,
    ) -> Result<Node, ComposeError> {
        let access_url = non_empty(Some(&new.access_url))
            .ok_or(ComposeError::Missing { field: "distribution.access_url" })?;
        let access_url = require_web_url("distribution.access_url", access_url)?;
        let download_url = non_empty(new.download_url.as_deref())
            .map(|url| require_web_url("distribution.download_url", url))
            .transpose()?;

        let identifying_fields =
            [Some(access_url.as_str()), download_url.as_deref(), new.format.as_deref()];
        let name = distribution_name(identifying_fields.map(Option::unwrap_or_default));
        let class = term::DCAT_CLASS_DISTRIBUTION;
        let node = self.add_part(dataset, term::DCAT_DISTRIBUTION, class, &name);

        self.add_iri(&node, term::DCAT_ACCESS_URL, &access_url);
        if let Some(url) = &download_url {
            self.add_iri(&node, term::DCAT_DOWNLOAD_URL, url);
        }
        if let Some(format) = non_empty(new.format.as_deref()) {
            self.add(&node, term::DCTERMS_FORMAT, values::format(format));
        }
        if let Some(licence) = licence {
            self.add_iri(&node, term::DCTERMS_LICENSE, licence);
        }
        self.add_texts(
            &node,
            term::DCTERMS_TITLE,
            validate_texts("distribution.title", &new.title)?,
        );
        Ok(node)
    }
}

/// Trims a field. Returns `None` if it is empty, which is how a form sends an unused field.
fn non_empty(field: Option<&str>) -> Option<&str> {
    field.map(str::trim).filter(|text| !text.is_empty())
}

fn invalid(field: &'static str, value: &str, expected: &'static str) -> ComposeError {
    ComposeError::Invalid { field, value: value.to_owned(), expected }
}

/// Returns the non-empty texts, trimmed and with validated language tags.
fn validate_texts(field: &'static str, texts: &[Text]) -> Result<Vec<Text>, ComposeError> {
    let mut validated = Vec::new();
    for typed in texts {
        let Some(text) = non_empty(Some(&typed.text)) else { continue };
        let language = match non_empty(typed.language.as_deref()) {
            Some(tag) => {
                let invalid_tag = || invalid(field, tag, "a language tag such as sv or en");
                Some(crate::rdf::language_tag(tag).ok_or_else(invalid_tag)?)
            }
            None => None,
        };
        validated.push(Text { text: text.to_owned(), language });
    }
    Ok(validated)
}

fn require_texts(field: &'static str, typed: &[Text]) -> Result<Vec<Text>, ComposeError> {
    let texts = validate_texts(field, typed)?;
    if texts.is_empty() { Err(ComposeError::Missing { field }) } else { Ok(texts) }
}

fn require_absolute_iri(field: &'static str, iri: &str) -> Result<String, ComposeError> {
    Iri::parse(iri.to_owned())
        .map(Iri::into_inner)
        .map_err(|_| invalid(field, iri, "an absolute IRI such as https://example.org/dataset/1"))
}

/// Trims a typed URL, and adds `https://` if it begins with a host name instead of a scheme.
pub fn address_meant(typed: &str) -> String {
    let typed = typed.trim();
    let authority = typed.split(['/', '?', '#']).next().unwrap_or_default();
    let (host, port) = authority.split_once(':').unwrap_or((authority, "443"));
    let is_host = host.contains('.')
        && host.split('.').all(|label| !label.is_empty())
        && !host.contains(['@', ' '])
        && is_digits(port);
    if is_host { format!("https://{typed}") } else { typed.to_owned() }
}

/// Returns an http or https URL as it is published. As in an import, spaces and other characters
/// that an IRI cannot contain are percent-encoded, and letters such as å are kept.
pub fn web_url(typed: &str) -> Option<String> {
    let typed = typed.trim();
    let iri = Iri::parse(typed.to_owned()).ok().or_else(|| parse_after_escaping(typed))?;

    let is_web = ["http", "https"].iter().any(|scheme| iri.scheme().eq_ignore_ascii_case(scheme));
    let has_host = iri.authority().is_some_and(|authority| !authority.is_empty());
    (is_web && has_host).then(|| iri.into_inner())
}

/// Parses a URL with characters that must be percent-encoded, unless that would hide a mistake.
fn parse_after_escaping(typed: &str) -> Option<Iri<String>> {
    let has_several_urls = [" http://", " https://"].iter().any(|next| typed.contains(next));
    if has_several_urls || typed.contains(char::is_control) {
        return None;
    }

    let iri = Iri::parse(escape(typed)).ok()?;
    let has_valid_host = iri.authority().is_some_and(|host| !host.contains('%'));
    has_valid_host.then_some(iri)
}

fn require_web_url(field: &'static str, address: &str) -> Result<String, ComposeError> {
    web_url(address)
        .ok_or_else(|| invalid(field, address, "a URL that begins with https:// or http://"))
}

/// Converts an e-mail address to a `mailto:` IRI. It only checks that there is one `@`, with text
/// before it and a dotted host after it, because only sending mail could prove more.
fn mailto(address: &str) -> Result<String, ComposeError> {
    let address = address.strip_prefix("mailto:").unwrap_or(address);
    let plausible = address.split_once('@').is_some_and(|(name, host)| {
        !name.is_empty()
            && !host.contains('@')
            && host.split('.').count() > 1
            && host.split('.').all(|label| !label.is_empty())
    });
    let iri = format!("mailto:{address}");
    if !plausible || Iri::parse(iri.as_str()).is_err() {
        return Err(invalid("contact_email", address, "an e-mail address"));
    }
    Ok(iri)
}

/// Returns the IRI of a licence that is given by name, or by an IRI, which is kept as it is.
pub fn licence_iri(typed: &str) -> Result<String, ComposeError> {
    let typed = typed.trim();
    if Iri::parse(typed).is_ok() {
        return Ok(typed.to_owned());
    }
    let iri = match vocabulary::licence_name(typed) {
        LicenceName::Key(key) => vocabulary::licence_iri(&key),
        LicenceName::Unversioned(_) => {
            let expected = "one licence: add its version, as in CC BY 4.0";
            return Err(invalid("licence", typed, expected));
        }
        LicenceName::Unknown if typed.starts_with("www.") => web_url(&address_meant(typed)),
        LicenceName::Unknown => web_url(typed),
    };
    iri.ok_or_else(|| {
        invalid("licence", typed, "CC0-1.0, CC-BY-4.0, CC-BY-SA-4.0 or the IRI of a licence")
    })
}

fn theme_iri(theme: &str) -> Result<String, ComposeError> {
    let typed = theme.trim();
    if Iri::parse(typed).is_ok() {
        return Ok(typed.to_owned());
    }
    vocabulary::theme_iri(typed).ok_or_else(|| {
        invalid("theme", theme, "an EU theme such as ENVI, Miljö or Environment, or an IRI")
    })
}

#[cfg(test)]
mod tests;
