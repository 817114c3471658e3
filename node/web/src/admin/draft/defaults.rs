//! The values that a new dataset starts with: its publisher and its licence.
//!
//! Invariant: every default comes from the agency's details or from its published datasets. A value
//! that is not known stays empty, except the first licence.

use dela_catalogue::compose::draft::{Draft, Issuer, LICENCES_OFFERED, PublisherFields};
use dela_catalogue::organisation::Organisation;
use dela_catalogue::vocabulary::{PUBLISHER_TYPES, publisher_type_iri};
use dela_core::query::{Index, IndexError, SearchRequest};
use dela_core::site::profile;
use dela_http::error::ApiError;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{DatasetSummary, Sort};
use dela_search::{Filters, Term};

/// How many of the agency's records are searched for its publisher. Agencies that describe their
/// publisher at all do so in every dataset.
const RECORDS_SEARCHED_MAX: usize = 500;

/// The licence of an agency's first dataset, which sets no conditions.
const FIRST_LICENCE: &str = "CC0-1.0";

/// Fills in the publisher and the licence of a new dataset. Reads the disk.
pub(super) fn fill(index: &Index, draft: &mut Draft) -> Result<(), ApiError> {
    draft.licence = usual_licence(index);
    let agency = Agency::of(index)?;
    let publisher = usual_publisher(index, &agency)?;
    publisher.fill(draft);

    if !agency.name.is_empty() {
        draft.publisher_name = agency.name;
    }
    if let Some(number) = agency.number {
        draft.publisher_number = number;
    }
    let agent_type = index.profile(&index.own())?.agent_type;
    let mut codes = PUBLISHER_TYPES.iter().map(|kind| kind.code);
    if let Some(code) = codes.find(|code| publisher_type_iri(code) == agent_type) {
        code.clone_into(&mut draft.publisher_type);
    }
    Ok(())
}

/// The details by which the agency is recognised among publishers, also after it is renamed.
struct Agency {
    /// Empty if it has none.
    name: String,
    number: Option<String>,
    iri: String,
    identity: Organisation,
}

impl Agency {
    fn of(index: &Index) -> Result<Self, IndexError> {
        let own = index.own();
        Ok(Self {
            name: profile::chosen_name(index.reader(), &own)?.unwrap_or_default(),
            number: profile::organisation_number(index)?,
            iri: profile_iri(&own),
            identity: index.organisation(&own)?,
        })
    }

    fn is(&self, publisher: &PublisherFields) -> bool {
        Organisation::identify(&publisher.name, Some(&publisher.number), None)
            .is_same_body(&self.identity)
            || publisher.reusable().is_some_and(|(iri, _)| iri == self.iri)
    }
}

/// Returns the fullest description of the agency itself among the publishers of its datasets.
fn usual_publisher(index: &Index, agency: &Agency) -> Result<PublisherFields, ApiError> {
    let mut best = PublisherFields::default();
    let mut best_rank = None;
    for record in index.own_datasets()?.take(RECORDS_SEARCHED_MAX) {
        let record = record.map_err(IndexError::from)?;
        // An unreadable record is reported on its own page.
        let Ok(Some(description)) = record.description() else { continue };
        let Some(publisher) = PublisherFields::of(&description) else { continue };
        if publisher.name.is_empty() || publisher.reusable().is_none() {
            continue;
        }

        // An agency without a name cannot be told from the publishers of its own datasets.
        let is_own = agency.name.is_empty() || agency.is(&publisher);
        // An organisation number counts for more than a type.
        let has_number = !publisher.number.is_empty();
        let has_type = !publisher.kind.is_empty();
        let rank = Some((has_number, has_type));
        if is_own && rank > best_rank {
            best = publisher;
            best_rank = rank;
        }

        if is_own && has_number && has_type {
            break;
        }
    }
    Ok(best)
}

/// Returns the publisher that a new dataset has before the fields of its form are applied.
pub(super) fn issuer(index: &Index, draft: &Draft) -> Result<Issuer, ApiError> {
    let usual = usual_publisher(index, &Agency::of(index)?)?;
    let typed = draft.publisher_name.trim();
    let is_usual_name = typed.is_empty() || typed.to_lowercase() == usual.name.to_lowercase();
    let (iri, triples) = match usual.reusable() {
        Some((iri, triples)) if is_usual_name => (iri.to_owned(), triples.to_vec()),
        _ => (profile_iri(&index.own()), Vec::new()),
    };
    Ok(Issuer::Known { name: usual.name, iri, triples })
}

/// Returns the licence of the dataset that the agency changed last, if the form offers it.
fn usual_licence(index: &Index) -> String {
    let request = SearchRequest {
        filters: Filters::default().with(Term::Agency, [index.own().to_string()]),
        sort: Sort::Modified,
        limit: 1,
        ..SearchRequest::default()
    };
    // The form also works while the index is being built.
    let last_changed = index.search(&request).map_or_default(|last_changed| last_changed.datasets);
    // An imported description without a licence shows no choice.
    let is_unlicensed_import = |dataset: &DatasetSummary| {
        dataset.licences.is_empty() && !dataset.iri.starts_with("urn:dela:")
    };
    let is_first_choice = last_changed.iter().all(is_unlicensed_import);
    let mut used = last_changed.into_iter().flat_map(|dataset| dataset.licences);
    used.find(|key| LICENCES_OFFERED.contains(&key.as_str()))
        .unwrap_or_else(|| if is_first_choice { FIRST_LICENCE.to_owned() } else { String::new() })
}
