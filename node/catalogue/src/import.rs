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

use crate::cause::phrase::{NO_DATASETS, ONE_PAGE};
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
#[doc(hidden)]
pub use harvest::link_header::adjacent_pages;
pub use harvest::{
    Harvest, HarvestError, HarvestOptions, Harvested, harvest, is_unfiltered_geodata, with_owner,
};
pub(crate) use split::MEMBERSHIP;

/// The most entries that a harvest leaves out because they cannot be records. Each may have taken
/// seconds, and a source with more is broken.
const SKIPPED_MAX: usize = 100;

/// Options for importing a file.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ImportOptions {
    /// The format, or `None` to detect it from the content.
    pub format: Option<Form>,
    /// The base for relative IRIs, usually the file's URL.
    pub base: Option<String>,
    /// Whether to treat the file as the whole catalogue, even if it is marked as one page of
    /// several.
    pub is_whole: bool,
}

/// A parsed file, split into entries.
#[derive(Debug, Clone)]
pub struct Imported<E = Entry> {
    /// The format that it was parsed as.
    pub format: Form,
    /// How many triples it has.
    pub triples: u64,
    /// The entries, sorted by IRI, without duplicates.
    pub entries: Vec<E>,
    /// How many distributions there are in all entries.
    pub distributions: u64,
    /// The triples that belong to no entry, and why.
    pub not_carried: NotCarried,
    /// Warnings about repaired or generated values, with line numbers where known.
    pub warnings: Vec<Remark>,
}

impl Imported {
    /// Converts each entry with `keep`.
    pub(crate) fn keeping<E>(self, keep: impl Fn(Entry) -> E) -> Imported<E> {
        let Self { format, triples, entries, distributions, not_carried, warnings } = self;
        let entries = entries.into_iter().map(keep).collect();
        Imported { format, triples, entries, distributions, not_carried, warnings }
    }
}

/// An imported entity, which will become one record.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Entry {
    /// The kind of entity.
    pub kind: RecordKind,
    /// The file's statements about it.
    pub description: Description,
}

/// Why a file could not be imported.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ImportError {
    /// The file could not be parsed.
    #[error(transparent)]
    Parse(#[from] ParseError),
    /// The file is one page of a paginated catalogue.
    #[error("this is {ONE_PAGE} several: the next is {next}")]
    OnePage {
        /// The URL of the next page.
        next: String,
    },
    /// The file is one page of a paginated feed.
    #[error("this is {ONE_PAGE} a feed: the next is {next}")]
    OnePageOfFeed {
        /// The URL of the next page.
        next: String,
    },
    /// The file has no dataset, data service, series or catalogue.
    #[error("{NO_DATASETS}: {found}")]
    NoDatasets {
        /// A summary of the types that it has instead.
        found: String,
    },
    /// One entity does not fit in a record.
    #[error("{}: {error}", rdf::shown(iri))]
    Description {
        /// The entity's IRI.
        iri: String,
        /// The limit that it exceeds.
        error: DescriptionError,
    },
    /// Canonicalising an entity's blank nodes would take too long.
    #[error(
        "{}: too many similar blank nodes refer to each other, so they cannot be canonicalised",
        rdf::shown(iri)
    )]
    Entangled {
        /// The entity's IRI.
        iri: String,
    },
    /// The entities share so many resources that the records would be far larger than the file.
    #[error(
        "the entities share so many resources that their records would total {triples} triples or \
         more"
    )]
    Shared {
        /// The number of triples at which counting stopped.
        triples: usize,
    },
}

/// The hint for a file that is one page of several.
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
        ParseError::new(None, format!("this is {ONE_PAGE} several: {sign}"), HINT_ONE_PAGE).into()
    }

    /// Returns the IRI of the entry that it is about, if it is about only one.
    pub(crate) fn entry(&self) -> Option<&str> {
        match self {
            Self::Description { iri, .. } | Self::Entangled { iri } => Some(iri),
            _ => None,
        }
    }

    /// Returns the line in the file, where it is known.
    pub fn line(&self) -> Option<u64> {
        match self {
            Self::Parse(error) => error.line,
            _ => None,
        }
    }

    /// Returns advice on fixing the error.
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

/// Imports a file. Entities without an IRI get one under `agency`.
///
/// This blocks, for seconds on the largest files. [`reading`](crate::reading) gives further
/// warnings, and also reports formats that have no [`Form`] variant.
pub fn read(
    bytes: &[u8],
    options: &ImportOptions,
    agency: &AgencyId,
) -> Result<Imported, ImportError> {
    crate::inventory::as_new(read_keeping(bytes, options, agency, |entry| entry)?.0, agency)
}

/// Imports a file and converts each entry with `keep` as soon as it is built, which saves memory.
pub(crate) fn read_keeping<E>(
    bytes: &[u8],
    options: &ImportOptions,
    agency: &AgencyId,
    keep: impl Fn(Entry) -> E,
) -> Result<(Imported<E>, Annotations), ImportError> {
    let (imported, mut annotations) = split_entries(reader::whole(bytes, options)?, agency, keep)?;
    if let Some(error) = annotations.skipped.drain(..).next() {
        return Err(error);
    }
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
    annotations
        .private
        .iter()
        .map(|entry| EntityId::of(agency, &identity::of_private(entry, agency)))
}

/// Splits a catalogue into entries. Those that cannot be records are left out, with their errors in
/// the annotations.
fn split_entries<E>(
    page: reader::Page,
    agency: &AgencyId,
    keep: impl Fn(Entry) -> E,
) -> Result<(Imported<E>, Annotations), ImportError> {
    let reader::Page { form, mut graph, left_out, .. } = page;
    let mut warnings = graph.warnings().to_vec();
    let triples = graph.len();
    let unnamed_entities = split::Entities::find(&graph);
    warnings.extend(identity::name(&mut graph, &unnamed_entities, agency, form.has_identifiers())?);
    warnings.truncate(FINDINGS_MAX);

    // The entities are found again, because naming the blank ones changed their term IDs.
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
    let mut access_notices = Vec::new();
    let mut skipped = parts.too_large.clone();
    for part in &parts.entries {
        let entry = match build_entry(&graph, part) {
            Ok(entry) => entry,
            Err(error) if skipped.len() >= SKIPPED_MAX => return Err(error),
            Err(error) => {
                skipped.push(error);
                continue;
            }
        };
        access_notices.extend(crate::access::notice(&entry.description));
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
    graph.annotations.extend(Notice::first_of_each_kind(access_notices));
    graph.annotations.extend(notices);
    graph.annotations.undescribed = inspect::undescribed(&graph, &entities);
    graph.annotations.skipped = skipped;
    Ok((imported, graph.annotations))
}

/// Builds the entry for one entity's triples.
fn build_entry(graph: &Graph, part: &split::EntityTriples) -> Result<Entry, ImportError> {
    let iri = graph.iri(part.entity).unwrap_or_default();
    Ok(Entry { kind: part.kind, description: build_description(graph, iri, &part.triples)? })
}

/// Builds an entity's description, with canonically numbered blank nodes.
fn build_description(
    graph: &Graph,
    iri: &str,
    triples: &[[TermId; 3]],
) -> Result<Description, ImportError> {
    let numbers = canonical::number(graph, triples)
        .map_err(|canonical::Entangled| ImportError::Entangled { iri: iri.to_owned() })?;
    let number = |term| numbers.get(&term).copied().unwrap_or(u32::MAX);
    let triples = triples.iter().filter_map(|triple| graph.renumbered(*triple, number));
    Description::new(iri, triples)
        .map_err(|error| ImportError::Description { iri: iri.to_owned(), error })
}

/// Renumbers the blank nodes of an edited description as an import would.
pub(crate) fn renumbered(description: &Description) -> Result<Description, ImportError> {
    let iri = description.iri();
    let bytes = rdf::write(description.triples(), rdf::Format::NTriples);
    let graph = rdf::parse(&bytes, rdf::Format::NTriples, None)?;
    build_description(&graph, iri, graph.ids())
}

pub(crate) fn count(number: usize) -> u64 {
    u64::try_from(number).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
