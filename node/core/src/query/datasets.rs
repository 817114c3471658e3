//! Dataset lookup by search query, id, id prefix or IRI.

use std::collections::BTreeMap;
use std::str::FromStr;
use std::sync::Arc;

use data_encoding::HEXLOWER;
use dela_catalogue::prose;
use dela_catalogue::shared_files::with_files;
use dela_catalogue::vocabulary::{self, ckan};
use dela_os::clock::now;
use dela_protocol::api::{
    DatasetKind, DatasetSummary, DatasetView, EarlierVersion, Facet, Proof, Provenance, SearchPage,
    Sort,
};
use dela_protocol::catalogue::Catalogue;
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::description::Description;
use dela_protocol::edition::{DataFile, Editions};
use dela_protocol::federation::Standing;
use dela_protocol::file_grouping::FileGrouping;
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::record::{Record, RecordKind, Withdrawal};
use dela_protocol::table_details::TableDetails;
use dela_search::DUPLICATE;
use dela_search::{
    Filters, Findings, LISTED_BY, Matching, Part, Query, Search, SearchError, Term, ValueMatch,
    WordNotices, kind_name, publishers_of,
};
use dela_store::{FileList, Reader, Version};

use super::agencies::{description, is_stale};
use super::{Index, IndexError, decoded, get_or_try_insert, printable};

/// The shortest accepted id prefix, which is the length shown in tables.
const PREFIX_DIGITS_MIN: usize = 8;

/// How many matches of an ambiguous id prefix the error lists.
const AMBIGUOUS_SHOWN_MAX: usize = 5;

/// The maximum length of the description in a search hit.
const DESCRIPTION_CHARS_MAX: usize = 500;

/// An identifier of a dataset.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum DatasetName {
    /// Its id.
    Id(EntityId),
    /// A prefix of its id in lower-case hexadecimal, as at the end of its CKAN name.
    Prefix(String),
    /// Its IRI.
    Iri(String),
}

impl FromStr for DatasetName {
    type Err = IndexError;

    fn from_str(text: &str) -> Result<Self, IndexError> {
        if text.contains(':') {
            return Ok(Self::Iri(text.to_owned()));
        }
        if let Ok(id) = text.parse() {
            return Ok(Self::Id(id));
        }
        let digits = ckan::digits_of(text).unwrap_or_else(|| text.to_ascii_lowercase());
        if let Ok(id) = digits.parse() {
            return Ok(Self::Id(id));
        }
        let is_hex = digits.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_hex && (PREFIX_DIGITS_MIN..EntityId::BYTES * 2).contains(&digits.len()) {
            return Ok(Self::Prefix(digits));
        }
        Err(IndexError::BadName(printable(text, 80)))
    }
}

/// A search request.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct SearchRequest {
    /// The search terms.
    pub words: String,
    /// How many of the terms must match.
    pub matching: Matching,
    /// The filters. Values may have any spelling that [`Index::resolve_filters`] accepts.
    pub filters: Filters,
    /// The sort order.
    pub sort: Sort,
    /// The page size.
    pub limit: usize,
    /// The cursor from the previous page.
    pub after: Option<String>,
}

/// The kinds of entries that a search returns by default.
const SEARCHED_KINDS: [DatasetKind; 3] =
    [DatasetKind::Dataset, DatasetKind::DataService, DatasetKind::DatasetSeries];

/// The kinds of entries that harvesters receive.
const ENTRIES: [DatasetKind; 4] = [
    DatasetKind::Dataset,
    DatasetKind::DataService,
    DatasetKind::DatasetSeries,
    DatasetKind::Catalogue,
];

const DAY_MILLIS: u64 = 24 * 60 * 60 * 1_000;

/// The maximum number of keywords in a hit: fifteen in each of two languages.
const KEYWORDS_MAX: usize = 30;

/// The limits on the number and length of the column names listed with a dataset. Ordinary tables
/// stay below them.
const COLUMNS_MAX: usize = 100;
const COLUMN_BYTES_MAX: usize = 100;

/// An entry's record and its decoded description.
#[derive(Debug, Clone)]
pub struct Described {
    /// The signed record.
    pub record: Record,
    /// The description in the record.
    pub description: Description,
}

/// The details of an agency that are looked up once for a page of hits.
struct AgencyContext {
    catalogue: Arc<Catalogue>,
    name: String,
}

impl Index {
    /// Returns a page of the entries that match a search.
    pub fn search(&self, request: &SearchRequest) -> Result<SearchPage, IndexError> {
        self.search_with_values(request).map(|(page, ..)| page)
    }

    /// Returns the time of the last search for values, for reading or updating.
    pub(crate) fn values_sought_at(
        &self,
    ) -> parking_lot::MutexGuard<'_, Option<std::time::Instant>> {
        self.caches.values_sought_at.lock()
    }

    /// Like [`Self::search`], and also returns the matching values in the search index, and the
    /// remarks on the words.
    pub(crate) fn search_with_values(
        &self,
        request: &SearchRequest,
    ) -> Result<(SearchPage, Vec<ValueMatch>, WordNotices), IndexError> {
        self.demand_searchable()?;
        let mut query = self.query(request)?;
        // Catalogue entries are left out unless the filters name them.
        query.filters = with_default_kinds(query.filters, &SEARCHED_KINDS);
        let Findings { hits, values, words, .. } =
            self.parts.search.find(&query).map_err(search_error)?;

        let datasets = self.summaries_of(&hits.ids)?;
        let facets = self.named_facets(hits.facets)?;
        let page = SearchPage {
            total: hits.total,
            with_all_words: Some(hits.with_all_words).filter(|all| *all < hits.total),
            datasets,
            facets,
            next: hits.next,
            corrected: hits.corrected,
        };
        Ok((page, values, words))
    }

    /// Like [`Self::search`], in the order of the ids. The pages have every entry that was published
    /// before the first one was requested and still is, whatever changes meanwhile.
    #[doc(hidden)]
    pub fn search_by_id(&self, request: &SearchRequest) -> Result<SearchPage, IndexError> {
        self.demand_searchable()?;
        let after = request.after.as_deref().map(str::parse::<EntityId>).transpose();
        let after = after.map_err(|_| IndexError::BadCursor)?;
        // The first page must have all that has been published, so it waits for the index.
        if after.is_none() && !self.await_search()? {
            return Err(IndexError::Rebuilding { behind: self.search_behind()? });
        }

        let mut query = self.query(request)?;
        query.after = None;
        if query.filters.is_empty() {
            // Events are also about duplicates, so a copy that follows them needs those too.
            let kinds = SEARCHED_KINDS.map(kind_name).into_iter().chain([DUPLICATE]);
            query.filters = query.filters.with(Term::Kind, kinds);
        }
        query.filters = with_default_kinds(query.filters, &SEARCHED_KINDS);

        let part = Part { after, limit: query.limit, ..Part::default() };
        let listing = self.parts.search.list(&query, part).map_err(search_error)?;
        Ok(SearchPage {
            total: listing.total,
            with_all_words: None,
            datasets: self.summaries_of(&listing.ids)?,
            facets: Vec::new(),
            next: if listing.more { listing.ids.last().map(ToString::to_string) } else { None },
            corrected: None,
        })
    }

    fn summaries_of(&self, ids: &[EntityId]) -> Result<Vec<DatasetSummary>, IndexError> {
        let mut contexts = BTreeMap::new();
        let mut datasets = Vec::with_capacity(ids.len());
        for id in ids {
            // The search index may still have an entry that was just withdrawn.
            let Some(record) = self.parts.reader.newest(id)? else { continue };
            datasets.extend(self.search_hit(&record, &mut contexts)?);
        }
        Ok(datasets)
    }

    /// Returns the visible datasets that have a `dcterms:conformsTo` with one of these keys, on the
    /// dataset or on a distribution. A key is an `iri_key`. The result may lag behind the store.
    pub fn conforming(&self, keys: &[String]) -> Result<Vec<(AgencyId, EntityId)>, IndexError> {
        self.demand_ready()?;
        let ids = self.parts.search.conforming(keys).map_err(search_error)?.into_iter();
        let visible = ids.filter(|id| !self.hidden().hides(id));
        Ok(visible.filter_map(|id| Some((self.reader().agency_of(&id)?, id))).collect())
    }

    /// Returns the search index.
    pub(crate) fn search_index(&self) -> &Search {
        &self.parts.search
    }

    /// Returns the first datasets that the search index knows to have tables, by id.
    pub(crate) fn datasets_with_tables(&self, limit: usize) -> Result<Vec<EntityId>, IndexError> {
        let query = Query { filters: Filters::default().with_table(true), ..Query::default() };
        let part = Part { limit, ..Part::default() };
        Ok(self.parts.search.list(&query, part).map_err(search_error)?.ids)
    }

    /// Builds the query for the search index.
    pub(super) fn query(&self, request: &SearchRequest) -> Result<Query, IndexError> {
        Ok(Query {
            words: request.words.clone(),
            matching: request.matching,
            filters: self.resolve_filters(&request.filters)?,
            sort: request.sort,
            limit: request.limit,
            after: request.after.clone(),
            facets: request.after.is_none(),
        })
    }

    /// Returns the total number of datasets.
    pub(super) fn dataset_count(&self) -> Result<u64, IndexError> {
        let datasets = Filters::default().with(Term::Kind, [kind_name(DatasetKind::Dataset)]);
        self.parts.search.count(&datasets).map_err(search_error)
    }

    /// Returns every agency's entry for one IRI.
    pub fn about_iri(&self, iri: &str) -> Result<SearchPage, IndexError> {
        self.ensure_recovered()?;
        let mut contexts = BTreeMap::new();
        let mut datasets = Vec::new();
        for record in self.records_about(iri)? {
            datasets.extend(self.search_hit(&record, &mut contexts)?);
        }
        let total = datasets.len() as u64;
        Ok(SearchPage {
            total,
            with_all_words: None,
            datasets,
            facets: Vec::new(),
            next: None,
            corrected: None,
        })
    }

    /// Returns one entry in full.
    pub fn dataset(&self, name: &DatasetName) -> Result<DatasetView, IndexError> {
        self.view(name, &self.described(name)?)
    }

    /// Builds the API's view of an entry. `name` is only used in errors.
    pub(super) fn view(
        &self,
        name: &DatasetName,
        Described { record, description }: &Described,
    ) -> Result<DatasetView, IndexError> {
        let context = self.agency_context(&record.agency())?;
        let resource = self.resource(&record.agency(), description)?;
        let editions = self.editions(&record.agency(), &record.entity())?;
        let Some(summary) = self.entry_summary(record, &resource, &context, editions.as_ref())?
        else {
            return Err(IndexError::NotFound(printable_name(name)));
        };

        let triples = description.triples().count() as u64;
        let related = self.related(record, &resource)?;
        let earlier = self.parts.reader.versions(record)?.into_iter();
        let earlier = earlier.map(|Version { position, issued_at, record }| EarlierVersion {
            record,
            position,
            issued_at,
        });
        let files = editions.map_or_default(|editions| editions.files);
        Ok(DatasetView { summary, resource, triples, related, files, earlier: earlier.collect() })
    }

    /// Returns the public files of a dataset: `None` if it has none, its access is restricted,
    /// or it is hidden on this node. Those of a revoked agency are listed without their first rows,
    /// because its files are not served.
    pub fn editions(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<Editions>, IndexError> {
        if self.hidden().hides(dataset) {
            return Ok(None);
        }
        let Some(mut editions) = public_editions(self.reader(), agency, dataset)? else {
            return Ok(None);
        };
        let federation = self.live_federation();
        let standing = federation.member(agency).map(|member| &member.standing);
        let is_revoked =
            *agency != self.own() && matches!(standing, Some(Standing::Revoked { .. }));
        if is_revoked || self.withholds_files_of(agency) {
            // The files are not served, and so neither are their first rows.
            for edition in editions.files.iter_mut().flat_map(|file| &mut file.editions) {
                for table in &mut edition.tables {
                    table.first_rows.clear();
                }
            }
        }
        Ok(Some(editions))
    }

    /// Returns the files in [`Self::editions`], or none.
    pub fn public_files(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Vec<DataFile>, IndexError> {
        Ok(self.editions(agency, dataset)?.map_or_default(|editions| editions.files))
    }

    /// Returns the signed editions of a dataset, public or not.
    pub(crate) fn signed_editions(
        &self,
        agency: &AgencyId,
        dataset: &EntityId,
    ) -> Result<Option<Editions>, IndexError> {
        editions_in(self.reader(), agency, dataset)
    }

    /// Returns the files in the record of one of this agency's datasets, including editions that
    /// are removed but still listed.
    pub(crate) fn recorded_files(&self, dataset: &EntityId) -> Result<Vec<DataFile>, IndexError> {
        let own = self.own();
        let record = self.reader().newest_of(&own, &EntityId::of(&own, &Editions::iri(dataset)))?;
        let record = record.filter(|record| record.kind() == RecordKind::Editions);
        let editions = record.and_then(|record| Editions::decode(record.body()).ok());
        Ok(editions.map_or_default(|editions| editions.files))
    }

    /// Returns the record of a live entry and its description.
    pub fn described(&self, name: &DatasetName) -> Result<Described, IndexError> {
        let record = self.record(name)?;
        let is_entry = dataset_kind(record.kind()).is_some();
        match description(&record)? {
            Some(description) if is_entry => Ok(Described { record, description }),
            _ => Err(IndexError::NotFound(printable_name(name))),
        }
    }

    /// Returns the newest record of a live entry, as it was signed.
    pub fn record(&self, name: &DatasetName) -> Result<Record, IndexError> {
        let mut records = self.records_named(name)?;
        if records.len() > 1 && matches!(name, DatasetName::Iri(_)) {
            records = self.without_duplicates(records)?;
        }
        let Some(record) = single_live_record(name, records)? else {
            self.ensure_visible(name)?;
            self.ensure_recovered()?;
            return Err(IndexError::NotFound(printable_name(name)));
        };
        if record.kind() == RecordKind::Withdrawal {
            let Withdrawal { iri, reason } = decoded(&record, Withdrawal::decode(record.body()))?;
            return Err(IndexError::Withdrawn { iri, at: record.issued_at(), reason });
        }

        if self.reveals_private_files(&record)? || self.reader().is_covered(&record)? {
            return Err(IndexError::NotFound(printable_name(name)));
        }
        Ok(record)
    }

    /// Returns whether a record is about the files of a dataset that has no public ones.
    fn reveals_private_files(&self, record: &Record) -> Result<bool, IndexError> {
        let agency = record.agency();
        // The signed editions of a restricted or hidden dataset have the first rows of its files.
        if record.kind() == RecordKind::Editions
            && let Ok(editions) = Editions::decode(record.body())
            && self.editions(&agency, &editions.dataset)?.is_none()
        {
            return Ok(true);
        }

        // Their schemas have column names and the values of a chart, and a grouping has names too.
        let dataset = record
            .file_schemas()
            .map(|schemas| schemas.dataset)
            .or_else(|| FileGrouping::of(record).map(|grouping| grouping.dataset))
            .or_else(|| TableDetails::of(record).map(|details| details.dataset));
        match dataset {
            Some(dataset) => Ok(self.editions(&agency, &dataset)?.is_none()),
            None => Ok(false),
        }
    }

    /// Returns the data needed to verify the signature of an entry's record without Dela.
    pub fn proof(&self, name: &DatasetName) -> Result<Proof, IndexError> {
        let record = self.record(name)?;
        let catalogue = self.catalogue(&record.agency())?;
        let covers = |head: &&dela_protocol::head::Head| head.position() > record.position();
        let head = catalogue.head.as_ref().filter(covers).or(catalogue.claimed.as_ref());
        let head = head.ok_or_else(|| IndexError::Unproven(record.entity()))?;
        let statements = catalogue.agency.statements();
        Ok(Proof {
            cose_sign1: HEXLOWER.encode(record.bytes()),
            external_aad: HEXLOWER.encode(&Record::external_aad(&self.parts.federation.id())),
            key: key_of(&record, &catalogue),
            agency: record.agency(),
            statements: statements.iter().map(|statement| HEXLOWER.encode(statement)).collect(),
            head: HEXLOWER.encode(head.bytes()),
            record: record.id(),
        })
    }

    /// Finds the one agency with this id, id prefix, name or organisation number.
    pub fn agency_named(&self, name: &str) -> Result<AgencyId, IndexError> {
        if let Ok(id) = name.parse() {
            return Ok(id);
        }
        let digits = name.to_ascii_lowercase();
        if digits.len() < PREFIX_DIGITS_MIN {
            return self.agency_by_name(name);
        }
        let catalogues = self.catalogues();
        let mut fitting = catalogues
            .iter()
            .map(|catalogue| catalogue.id())
            .filter(|id| id.to_string().starts_with(&digits));
        match (fitting.next(), fitting.next()) {
            (Some(only), None) => Ok(only),
            // An ambiguous prefix matches nothing.
            _ => self.agency_by_name(name),
        }
    }

    /// Returns the newest records of all agencies about `iri`.
    pub(crate) fn records_about(&self, iri: &str) -> Result<Vec<Record>, IndexError> {
        let entities =
            self.catalogues().into_iter().map(|catalogue| EntityId::of(&catalogue.id(), iri));
        Ok(self.parts.reader.newest_of_each(entities)?)
    }

    /// Returns the records that a name may mean; for a prefix, just enough to report an ambiguity.
    pub(super) fn records_named(&self, name: &DatasetName) -> Result<Vec<Record>, IndexError> {
        let entities = match name {
            DatasetName::Id(id) => vec![*id],
            DatasetName::Prefix(digits) => {
                self.reader().beginning_with(digits, AMBIGUOUS_SHOWN_MAX + 1)
            }
            DatasetName::Iri(iri) => return self.records_about(iri),
        };
        Ok(self.parts.reader.newest_of_each(entities)?)
    }

    fn agency_context(&self, agency: &AgencyId) -> Result<AgencyContext, IndexError> {
        Ok(AgencyContext { catalogue: self.catalogue(agency)?, name: self.profile(agency)?.name })
    }

    fn search_hit(
        &self,
        record: &Record,
        contexts: &mut BTreeMap<AgencyId, AgencyContext>,
    ) -> Result<Option<DatasetSummary>, IndexError> {
        let Some(description) = description(record)? else { return Ok(None) };
        let agency = record.agency();
        let context = get_or_try_insert(contexts, agency, || self.agency_context(&agency))?;
        let editions = self.editions(&agency, &record.entity())?;
        let resource = self.resource(&record.agency(), &description)?;
        let summary = self.entry_summary(record, &resource, context, editions.as_ref())?;
        Ok(summary.map(|mut summary| {
            summary.description.iter_mut().for_each(shorten);
            summary.keyword.truncate(KEYWORDS_MAX);
            summary
        }))
    }

    /// Returns an entry's properties, with the publisher that its agency has stated for it.
    #[doc(hidden)]
    pub fn resource(
        &self,
        agency: &AgencyId,
        description: &Description,
    ) -> Result<Resource, IndexError> {
        let mut resource = Resource::of(description);
        self.marks(agency)?.complete(&EntityId::of(agency, description.iri()), &mut resource);
        Ok(resource)
    }

    fn entry_summary(
        &self,
        record: &Record,
        resource: &Resource,
        context: &AgencyContext,
        editions: Option<&Editions>,
    ) -> Result<Option<DatasetSummary>, IndexError> {
        let Some(mut summary) = summarise(record, resource, context, editions) else {
            return Ok(None);
        };
        let attribution = self.attribution(&record.agency(), resource)?;
        // The attribution stands for the first publisher.
        let others = publishers_of(resource).into_iter().skip(1).map(str::to_owned);
        if !attribution.is_agency {
            summary.publisher.push(attribution.name);
        }
        summary.publisher.extend(others.filter(|name| *name != context.name));
        Ok(Some(summary))
    }

    /// Labels the values of the agency facet with the agencies' names, and moves the entries that
    /// they only list to a last facet, `listed_by`.
    fn named_facets(&self, mut facets: Vec<Facet>) -> Result<Vec<Facet>, IndexError> {
        for kinds in facets.iter_mut().filter(|facet| facet.name == Term::Kind.name()) {
            kinds.values.retain(|kind| kind.value != DUPLICATE);
        }
        let Some(agencies) = facets.iter_mut().find(|facet| facet.name == "agency") else {
            return Ok(facets);
        };
        let mut listers = Facet { name: "listed_by".to_owned(), values: Vec::new() };
        for mut value in core::mem::take(&mut agencies.values) {
            let is_listed = value.value.starts_with(LISTED_BY);
            if is_listed {
                value.value.drain(..LISTED_BY.len());
            }
            if let Ok(agency) = value.value.parse() {
                value.label = self.profile(&agency)?.name;
            }
            let facet = if is_listed { &mut listers } else { &mut *agencies };
            facet.values.push(value);
        }

        if !listers.values.is_empty() {
            facets.push(listers);
        }
        Ok(facets)
    }
}

/// Returns the only live entry in `found`, or else one of the other records, such as a withdrawal.
/// Fails if several are live.
fn single_live_record(
    name: &DatasetName,
    found: Vec<Record>,
) -> Result<Option<Record>, IndexError> {
    let (mut live, mut withdrawn): (Vec<_>, Vec<_>) =
        found.into_iter().partition(|record| dataset_kind(record.kind()).is_some());
    if live.len() > 1 {
        let ids = live.iter().take(AMBIGUOUS_SHOWN_MAX).map(Record::entity).collect();
        return Err(IndexError::Ambiguous { name: printable_name(name), ids });
    }
    Ok(live.pop().or_else(|| withdrawn.pop()))
}

/// Adds a filter on `kinds`, unless there is already a filter on kind. Filters that apply to notes
/// select notes instead.
fn with_default_kinds(filters: Filters, kinds: &[DatasetKind]) -> Filters {
    if !filters.of(Term::Kind).is_empty() {
        return filters;
    }
    let is_of_notes = [Term::Note, Term::About].iter().any(|term| !filters.of(*term).is_empty());
    let kinds = if is_of_notes { &[DatasetKind::Note] } else { kinds };
    filters.with(Term::Kind, kinds.iter().copied().map(kind_name))
}

/// Adds a default filter on the kinds of entries that harvesters receive.
pub(super) fn with_harvested_kinds(filters: Filters) -> Filters {
    with_default_kinds(filters, &ENTRIES)
}

pub(super) fn search_error(error: SearchError) -> IndexError {
    match error {
        SearchError::BadCursor => IndexError::BadCursor,
        long @ (SearchError::TooLong { .. }
        | SearchError::TooManyWords
        | SearchError::FilterTooLarge { .. }) => IndexError::BadSearch(long.to_string()),
        failed @ (SearchError::InUse { .. }
        | SearchError::Damaged { .. }
        | SearchError::Io { .. }
        | SearchError::Engine(_)) => IndexError::Search(failed),
    }
}

/// Returns a record's kind in the API; `None` if it is not a catalogue entry.
pub(crate) fn dataset_kind(kind: RecordKind) -> Option<DatasetKind> {
    match kind {
        RecordKind::Dataset => Some(DatasetKind::Dataset),
        RecordKind::DataService => Some(DatasetKind::DataService),
        RecordKind::DatasetSeries => Some(DatasetKind::DatasetSeries),
        RecordKind::Catalogue => Some(DatasetKind::Catalogue),
        RecordKind::Note => Some(DatasetKind::Note),
        RecordKind::Withdrawal
        | RecordKind::Profile
        | RecordKind::Editions
        | RecordKind::Counts
        | RecordKind::Later(_) => None,
    }
}

/// Returns an entry's `dcterms:modified`, or else its `dcterms:issued`, or an empty string. 1
/// January 1970 is ignored, because programs write it for a missing date.
pub(crate) fn modified(resource: &Resource) -> String {
    let dates = [&resource.modified, &resource.issued].into_iter().flatten();
    let mut dates = dates.filter(|date| {
        vocabulary::moment(date).is_some_and(|moment| moment.as_millis() >= DAY_MILLIS)
    });
    dates.next().cloned().unwrap_or_default()
}

/// Returns the editions of a dataset unless its access is restricted. Release 0.1.0 signs
/// editions for such datasets, so the publisher's withdrawal cannot be relied on.
pub(super) fn public_editions(
    reader: &Reader,
    agency: &AgencyId,
    dataset: &EntityId,
) -> Result<Option<Editions>, IndexError> {
    let Some(editions) = editions_in(reader, agency, dataset)? else { return Ok(None) };
    let Some(record) = reader.newest_of(agency, dataset)? else { return Ok(Some(editions)) };

    let is_restricted = description(&record)?.as_ref().is_some_and(vocabulary::is_restricted);
    Ok(if is_restricted { None } else { Some(editions) })
}

/// Returns whether an IRI names editions, table schemas, a handover, a campaign, a notice or a
/// specification. These are not catalogue entries, so their withdrawal is not an event.
pub(super) fn is_outside_catalogue(iri: &str) -> bool {
    Editions::dataset_of(iri).is_some()
        || iri.starts_with(dela_protocol::campaign::CampaignBody::IRI_PREFIX)
        || iri.starts_with(dela_protocol::notice::NoticeBody::IRI_PREFIX)
        || iri.starts_with("urn:dela:schemas:")
        || iri.starts_with(dela_protocol::handover::Handover::IRI_PREFIX)
        || dela_protocol::specification::SpecificationBody::is_iri(iri)
}

/// Returns the signed editions of a dataset, without those that its agency has removed.
fn editions_in(
    reader: &Reader,
    agency: &AgencyId,
    dataset: &EntityId,
) -> Result<Option<Editions>, IndexError> {
    let (mut editions, signed_at) = match reader.file_list(agency, dataset)? {
        Some(FileList::Signed(record)) if record.kind() == RecordKind::Editions => {
            (decoded(&record, Editions::decode(record.body()))?, record.issued_at())
        }
        Some(FileList::Remainder(editions, signed_at)) => (editions, signed_at),
        _ => return Ok(None),
    };
    if let Some(removals) = reader.removals().of(agency) {
        removals.strip_list(&mut editions, signed_at);
    }
    Ok(Some(editions).filter(|editions| !editions.files.is_empty()))
}

/// Returns the distinct column names in a dataset's files.
fn columns_of(editions: &Editions) -> Vec<String> {
    let mut names: Vec<String> = Vec::new();
    for column in editions.tables().flat_map(|table| &table.columns) {
        let is_new = column.name.len() <= COLUMN_BYTES_MAX && !names.contains(&column.name);
        if names.len() < COLUMNS_MAX && is_new {
            names.push(column.name.clone());
        }
    }
    names
}

fn summarise(
    record: &Record,
    resource: &Resource,
    context: &AgencyContext,
    editions: Option<&Editions>,
) -> Option<DatasetSummary> {
    let files = editions.map_or(&[][..], |editions| &editions.files);
    let resource = &*with_files(resource, files);
    let head = context.catalogue.claimed.as_ref().or(context.catalogue.head.as_ref());
    Some(DatasetSummary {
        id: record.entity(),
        iri: resource.iri.clone(),
        kind: dataset_kind(record.kind())?,
        title: resource.title.clone(),
        description: resource.description.clone(),
        keyword: resource.keyword.clone(),
        agency: record.agency(),
        agency_name: context.name.clone(),
        formats: vocabulary::formats_of(resource).into_iter().map(|format| format.key).collect(),
        licences: vocabulary::licences_of(resource).into_iter().map(|known| known.key).collect(),
        themes: vocabulary::themes_of(resource).into_iter().map(str::to_owned).collect(),
        columns: editions.map_or_default(columns_of),
        publisher: Vec::new(),
        modified: modified(resource),
        verified: true,
        provenance: Provenance {
            record: record.id(),
            position: record.position(),
            key: key_of(record, &context.catalogue),
            issued_at: record.issued_at(),
            signature_valid: true,
            confirmed_at: head.map(|head| head.commitment().issued_at),
            stale: is_stale(&context.catalogue, now()),
        },
    })
}

fn key_of(record: &Record, catalogue: &Catalogue) -> String {
    catalogue.agency.key(record.key_index()).map_or_default(ToString::to_string)
}

pub(super) fn shorten(text: &mut Text) {
    text.text = prose::plain(&text.text);
    if let Some((end, _)) = text.text.char_indices().nth(DESCRIPTION_CHARS_MAX) {
        text.text.truncate(end);
        text.text.push('…');
    }
}

fn printable_name(name: &DatasetName) -> String {
    match name {
        DatasetName::Id(id) => id.to_string(),
        DatasetName::Prefix(text) | DatasetName::Iri(text) => printable(text, 200),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_is_an_id_an_id_prefix_or_an_iri() {
        let parse = |text: &str| text.parse::<DatasetName>().unwrap();
        let id = EntityId::from_bytes([0xab; 16]);

        assert_eq!(parse(&id.to_string()), DatasetName::Id(id));
        assert_eq!(parse("ABABABAB"), DatasetName::Prefix("abababab".to_owned()));
        assert_eq!(parse("urn:x"), DatasetName::Iri("urn:x".to_owned()));
    }

    #[test]
    fn the_names_that_ckan_clients_use_are_accepted() {
        for name in ["abababab-abab-abab-abab-abababababab", "luft-i-stan-abababababababab"] {
            assert!(name.parse::<DatasetName>().is_ok(), "{name}");
        }
    }

    #[test]
    fn other_text_is_not_a_name() {
        for bad in ["", "abababa", "kattskott", &"ab".repeat(17)] {
            assert!(bad.parse::<DatasetName>().is_err(), "{bad}");
        }
    }

    #[test]
    fn a_long_description_is_cut_between_characters() {
        let mut text = Text { text: "å".repeat(600), language: None };
        shorten(&mut text);
        assert_eq!(text.text.chars().count(), DESCRIPTION_CHARS_MAX + 1);
    }
}
