//! Imports a catalogue file as records: one for each dataset, data service, dataset series and
//! catalogue.
//!
//! An entry's description contains the entity and everything reachable from it: distributions,
//! agents, contacts and places. A resource that several entries share is copied into each. The
//! triple that lists a member in a catalogue is stored with the member, so the catalogue's own
//! record does not change when members are added or removed.
//!
//! Formats other than RDF are first mapped to DCAT (`reader`), and catalogues that span several
//! documents are first merged (`harvest`). The later steps are the same for all formats.
//!
//! Invariants: every triple in the file is in some entry or is counted in
//! [`Imported::not_carried`]. The same graph gives the same bytes, regardless of triple order,
//! blank node labels and syntax. An import succeeds or fails as a whole.

use dela_protocol::api::NotCarried;
use dela_protocol::dcat::term;
use dela_protocol::description::{Description, DescriptionError};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::RecordKind;

use crate::rdf::{self, Annotations, FINDINGS_MAX, Graph, Notice, ParseError, Remark, TermId};

mod canonical;
mod form;
mod harvest;
mod identity;
mod inspect;
mod reader;
mod split;
mod url;

pub use form::Form;
pub(crate) use harvest::harvest_annotated;
pub use harvest::{
    Harvest, HarvestError, HarvestOptions, Harvested, harvest, is_unfiltered_geodata, with_owner,
};

/// How to read a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// The form; found from how the file begins if none is given.
    pub format: Option<Form>,
    /// What relative IRIs are resolved against: the address of the file.
    pub base: Option<String>,
    /// Whether the file is taken for the whole catalogue although it says that it is
    /// one page of several.
    pub is_whole: bool,
}

/// A file, read and divided.
#[derive(Debug, Clone)]
pub struct Imported<E = Entry> {
    /// The form it was read as.
    pub format: Form,
    /// How many triples it has.
    pub triples: u64,
    /// What it describes, sorted by IRI, each IRI once.
    pub entries: Vec<E>,
    /// How many distributions there are in all entries.
    pub distributions: u64,
    /// What is in no entry, and why.
    pub not_carried: NotCarried,
    /// What was repaired or made up, with lines where known.
    pub warnings: Vec<Remark>,
}

impl Imported {
    /// Keeps of each entry what `keep` makes of it.
    pub(crate) fn keeping<E>(self, keep: impl Fn(Entry) -> E) -> Imported<E> {
        let Self { format, triples, entries, distributions, not_carried, warnings } = self;
        let entries = entries.into_iter().map(keep).collect();
        Imported { format, triples, entries, distributions, not_carried, warnings }
    }
}

/// One record to be.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// What it is.
    pub kind: RecordKind,
    /// What the file says about it.
    pub description: Description,
}

/// Why a file could not be imported.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// It is not RDF that can be read.
    #[error(transparent)]
    Parse(#[from] ParseError),
    /// It is one page of a catalogue, and the others are elsewhere.
    #[error("this is one page of several: the next is {next}")]
    OnePage {
        /// Where the next page is.
        next: String,
    },
    /// It is one page of a feed, and the others are elsewhere.
    #[error("this is one page of a feed: the next is {next}")]
    OnePageOfFeed {
        /// Where the next page is.
        next: String,
    },
    /// It describes nothing that belongs in a catalogue.
    #[error("no datasets found: {found}")]
    NoDatasets {
        /// What it does describe.
        found: String,
    },
    /// One entity does not fit in a record.
    #[error("{}: {error}", rdf::shown(iri))]
    Description {
        /// The entity.
        iri: String,
        /// Why.
        error: DescriptionError,
    },
    /// Blank nodes that cannot be told apart within a sane time.
    #[error(
        "{}: too many similar blank nodes refer to each other, so they cannot be canonicalised",
        rdf::shown(iri)
    )]
    Entangled {
        /// The entity.
        iri: String,
    },
    /// The entities share so much that the records would outgrow the file.
    #[error(
        "the entities share so many resources that their records would total {triples} triples or \
         more"
    )]
    Shared {
        /// Where counting stopped.
        triples: usize,
    },
}

/// What to do about a file that is one page of several.
const HINT_ONE_PAGE: &str = "import the URL of the first page instead of a file, which reads all \
    pages; to import this page and withdraw nothing, add --add-only (?add_only=true); to make it the \
    whole catalogue, add --allow-shrink (?allow_shrink=true)";

impl ImportError {
    /// The error for one page of a catalogue that has no link to the next, with `items` of the
    /// `total` entries that it states.
    fn incomplete(items: u64, total: Option<u64>) -> Self {
        let sign = total.map_or_else(
            || "it refers to other pages".to_owned(),
            |total| format!("it has {items} of the catalogue's {total} entries"),
        );
        ParseError::new(None, format!("this is one page of several: {sign}"), HINT_ONE_PAGE).into()
    }

    /// Returns the line in the file, where it is known.
    pub fn line(&self) -> Option<u64> {
        match self {
            Self::Parse(error) => error.line,
            _ => None,
        }
    }

    /// Returns what to do about it.
    pub fn hint(&self) -> &str {
        match self {
            Self::Parse(error) => &error.hint,
            Self::OnePage { .. } => HINT_ONE_PAGE,
            Self::OnePageOfFeed { .. } => {
                "import the URL of the feed instead of a file to read all pages"
            }
            Self::NoDatasets { .. } => {
                "give each entry the type dcat:Dataset, dcat:DataService, dcat:DatasetSeries or \
                 dcat:Catalog"
            }
            Self::Description { .. } => {
                "refer to large geometries, vocabularies and lists by IRI instead of including them"
            }
            Self::Entangled { .. } => "give these blank nodes IRIs",
            Self::Shared { .. } => "leave vocabularies out of the file and refer to them by IRI",
        }
    }
}

/// Reads a file for `agency`, which names what has no IRI.
///
/// Blocks while it reads: seconds for the largest files. [`reading`](crate::reading) gives further
/// warnings, and names the formats that are no [`Form`].
pub fn read(
    bytes: &[u8],
    options: &ImportOptions,
    agency: &AgencyId,
) -> Result<Imported, ImportError> {
    crate::inventory::as_new(read_keeping(bytes, options, agency, |entry| entry)?.0, agency)
}

/// Reads a file, and keeps of each entry only what `keep` makes of it, as soon as it is there.
pub(crate) fn read_keeping<E>(
    bytes: &[u8],
    options: &ImportOptions,
    agency: &AgencyId,
    keep: impl Fn(Entry) -> E,
) -> Result<(Imported<E>, Annotations), ImportError> {
    let (imported, mut annotations) = divide(reader::whole(bytes, options)?, agency, keep)?;
    refuse_all_private(&imported)?;
    inspect::locate(&mut annotations, bytes);
    Ok((imported, annotations))
}

/// Fails if nothing is left to publish. Only a scheduled harvest can act on such a catalogue.
fn refuse_all_private<E>(imported: &Imported<E>) -> Result<(), ImportError> {
    if !imported.entries.is_empty() {
        return Ok(());
    }
    Err(ImportError::Parse(ParseError::new(
        None,
        "nothing to publish: every package is private, a draft or deleted",
        "make a dataset public in CKAN and export it again; `dela withdraw` withdraws one that is \
         already published",
    )))
}

/// Returns the ids of the entries that the source marks as not public.
pub(crate) fn private_ids(
    annotations: &Annotations,
    agency: &AgencyId,
) -> impl Iterator<Item = EntityId> {
    annotations.private.iter().map(|it| EntityId::of(agency, &identity::of_private(it, agency)))
}

/// Divides a catalogue into entries. There are none only if all are marked as not public.
fn divide<E>(
    page: reader::Page,
    agency: &AgencyId,
    keep: impl Fn(Entry) -> E,
) -> Result<(Imported<E>, Annotations), ImportError> {
    let reader::Page { form, mut graph, left_out, .. } = page;
    let mut warnings = graph.warnings().to_vec();
    let triples = graph.len();
    let kinds = split::Entities::find(&graph);
    warnings.extend(identity::name(&mut graph, &kinds, agency, form.has_identifiers())?);
    warnings.truncate(FINDINGS_MAX);

    let entities = split::Entities::find(&graph);
    let has_private = warnings.iter().any(|remark| remark.not_public_counts().is_some());
    if entities.is_empty() && !has_private {
        return Err(ImportError::NoDatasets { found: split::found_instead(&graph) });
    }
    let parts = split::split(&graph, &entities)?;
    let mut not_carried = parts.not_carried(&graph);
    not_carried.triples = not_carried.triples.saturating_add(left_out.triples);
    not_carried.subjects.extend(left_out.subjects);
    let mut entries = Vec::new();
    let mut unclear = Vec::new();
    for part in &parts.entries {
        let entry = entry(&graph, part)?;
        unclear.extend(crate::access::notice(&entry.description));
        entries.push((graph.iri(part.entity), keep(entry)));
    }
    entries.sort_by_key(|(iri, _)| *iri);
    let iris = entries.iter().filter_map(|(iri, _)| *iri);
    crate::inventory::refuse_reserved(iris, graph.annotations.format)?;
    let imported = Imported {
        format: form,
        triples: count(triples).saturating_add(left_out.triples),
        entries: entries.into_iter().map(|(_, kept)| kept).collect(),
        distributions: count(parts.instances(&graph, term::DCAT_CLASS_DISTRIBUTION)),
        not_carried,
        warnings,
    };
    let notices = inspect::notices(&graph, &entities, &parts);
    graph.annotations.extend(Notice::first_of_each_kind(unclear));
    graph.annotations.extend(notices);
    Ok((imported, graph.annotations))
}

/// Makes the entry of one part of the graph.
fn entry(graph: &Graph, part: &split::Part) -> Result<Entry, ImportError> {
    let iri = graph.iri(part.entity).unwrap_or_default();
    Ok(Entry { kind: part.kind, description: numbered(graph, iri, &part.triples)? })
}

/// Makes the description of an entity, its blank nodes numbered in the one way there
/// is.
fn numbered(graph: &Graph, iri: &str, triples: &[[TermId; 3]]) -> Result<Description, ImportError> {
    let numbers = canonical::number(graph, triples)
        .map_err(|canonical::Entangled| ImportError::Entangled { iri: iri.to_owned() })?;
    let number = |term| numbers.get(&term).copied().unwrap_or(u32::MAX);
    let triples = triples.iter().filter_map(|triple| graph.renumbered(*triple, number));
    Description::new(iri, triples)
        .map_err(|error| ImportError::Description { iri: iri.to_owned(), error })
}

/// Numbers the blank nodes of a description that was put together from others as an
/// import of it would.
pub(crate) fn renumbered(description: &Description) -> Result<Description, ImportError> {
    let iri = description.iri();
    let bytes = rdf::write(description.triples(), rdf::Format::NTriples);
    let graph = rdf::parse(&bytes, rdf::Format::NTriples, None)?;
    numbered(&graph, iri, graph.ids())
}

pub(crate) fn count(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
