//! Queries for notes: comments on data, requests for data, and the status of those requests.
//!
//! Invariants:
//! - The status of a request is set by the latest reply from the agency that it is addressed to.
//!   Replies from other agencies are shown but do not change the status.
//! - The cost of a listing depends only on its page size, whatever an agency signs. Replies to a
//!   note are looked up, up to a limit, when the note is shown.

use dela_catalogue::vocabulary;
use dela_protocol::agency::{agency_of_profile, profile_iri};
use dela_protocol::api::{
    DatasetKind, DatasetSummary, NoteList, NoteSummary, NoteView, Sort, Subject, SubjectKind,
};
use dela_protocol::dcat::{Resource, Text};
use dela_protocol::id::{AgencyId, EntityId};
use dela_protocol::note::{Note, NoteKind, RequestState};
use dela_protocol::record::Record;
use dela_protocol::time::Timestamp;
use dela_search::{Filters, LIMIT_MAX, Matching, Query, Term, kind_name};

use super::agencies::description;
use super::datasets::{search_error, shorten};
use super::{DatasetName, Index, IndexError, SearchRequest, dataset_kind};

/// How many of a note's subjects are resolved. A note with more is just a list.
const SUBJECTS_MAX: usize = 10;

/// How many of the latest answers and supporting requests are shown with a note.
const REPLIES_MAX: usize = 100;

/// How many notes are examined for one page that is filtered by status. Each takes a few lookups,
/// and this many take a tenth of a second.
const SCANNED_MAX: usize = 500;

/// The number of requests and questions to one agency that are examined, newest first, to count
/// the unanswered ones. Any agency can sign them, and this many take about two seconds.
const COUNTED_MAX: usize = 10_000;

/// How many similar notes and datasets are suggested to an author. People do not read more.
const SUGGESTIONS_MAX: usize = 3;

/// The states of a request that is addressed to no particular agency, in order of precedence.
const STATE_PRECEDENCE: [RequestState; 4] =
    [RequestState::Published, RequestState::Planned, RequestState::Declined, RequestState::Seen];

/// The filters and page of a list of notes.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NotesRequest {
    /// The words, filters ([`Term::Note`], [`Term::About`], [`Term::Agency`]) and page. Answers are
    /// included only if there are words, or the filters name that kind.
    pub search: SearchRequest,
    /// Selects the requests that are in this state.
    pub state: Option<RequestState>,
    /// Selects the requests and questions that wait for an answer.
    pub is_unanswered: bool,
}

impl NotesRequest {
    /// Creates a request for the newest notes of these kinds.
    pub fn newest(kinds: &[NoteKind], limit: usize) -> Self {
        let filters = Filters::default().with(Term::Note, kinds.iter().map(|kind| kind.name()));
        let search = SearchRequest { filters, limit, ..SearchRequest::default() };
        Self { search, ..Self::default() }
    }

    /// Creates a request for all notes about an IRI, including answers.
    pub fn about_it(iri: &str, limit: usize) -> Self {
        Self::newest(&NoteKind::ALL, limit).about([iri])
    }

    /// Returns whether this requests the first page, without words or filters.
    pub fn is_first(&self) -> bool {
        let SearchRequest { words, filters, after, .. } = &self.search;
        let is_narrowed = self.state.is_some() || self.is_unanswered || !filters.is_empty();
        words.is_empty() && after.is_none() && !is_narrowed
    }

    /// Restricts the request to notes about any of these IRIs.
    #[must_use]
    pub fn about<T: Into<String>>(mut self, iris: impl IntoIterator<Item = T>) -> Self {
        self.search.filters = self.search.filters.with(Term::About, iris);
        self
    }

    /// Restricts the request to notes that an agency signed.
    #[must_use]
    pub fn signed_by(mut self, agency: &AgencyId) -> Self {
        self.search.filters = self.search.filters.with(Term::Agency, [agency.to_string()]);
        self
    }

    /// Restricts the request to unanswered notes.
    #[must_use]
    pub fn unanswered(self) -> Self {
        Self { is_unanswered: true, ..self }
    }

    /// Returns the kinds of notes to search if the filters name none.
    fn kinds(&self) -> &'static [NoteKind] {
        use NoteKind::{Lesson, Question, Request, Tool, Use};
        match (self.state, self.is_unanswered) {
            (Some(_), _) => &[Request],
            (None, true) => &[Request, Question],
            (None, false) if self.search.words.is_empty() => {
                &[Use, Request, Question, Lesson, Tool]
            }
            (None, false) => &NoteKind::ALL,
        }
    }

    fn wants(&self, index: &Index, summary: &NoteSummary) -> Result<bool, IndexError> {
        Ok((self.state.is_none() || self.state == summary.state)
            && (!self.is_unanswered || index.is_unanswered(summary)?))
    }
}

/// Selects the answers of the agencies that a request is addressed to, or all if it names none.
fn answers_of_addressees(request: &NoteSummary, limit: usize) -> Query {
    let mut query = query_about(&request.note.iri, NoteKind::Answer, limit);
    let agencies = addressees(&request.subjects);
    query.filters = query.filters.with(Term::Agency, agencies.iter().map(ToString::to_string));
    query
}

/// Returns whether a request supports another request.
fn supports_other_request(summary: &NoteSummary) -> bool {
    summary.subjects.iter().any(|subject| subject.kind == SubjectKind::Note)
}

impl Index {
    /// Returns a page of notes, newest first, or by relevance if the request has words.
    pub fn notes(&self, request: &NotesRequest) -> Result<NoteList, IndexError> {
        self.demand_searchable()?;
        self.notes_at_hand(request)
    }

    /// Like [`Self::notes`], but returns partial results while the search index is being built.
    pub fn notes_at_hand(&self, request: &NotesRequest) -> Result<NoteList, IndexError> {
        let limit = request.search.limit;
        let mut query = Query { facets: false, ..self.query(&request.search)? };
        query.filters = query.filters.with(Term::Kind, [kind_name(DatasetKind::Note)]);
        if query.filters.of(Term::Note).is_empty() {
            let kinds = request.kinds().iter().map(|kind| kind.name());
            query.filters = query.filters.with(Term::Note, kinds);
        }

        // The index does not know a note's status, so such a page may need several searches.
        let filters_by_status = request.state.is_some() || request.is_unanswered;
        let mut notes = Vec::new();
        let mut total = None;
        let mut scanned_count = 0;
        loop {
            query.limit = limit - notes.len();
            let hits = self.parts.search.query(&query).map_err(search_error)?;
            total = total.or(Some(hits.total));
            scanned_count += hits.ids.len();
            for id in &hits.ids {
                // The search index may still have a note that was just withdrawn.
                let Some(record) = self.parts.reader.newest(id)? else { continue };
                if let Some(summary) = self.summary(&record)?
                    && request.wants(self, &summary)?
                {
                    notes.push(shortened(summary));
                }
            }
            query.after = hits.next;
            let is_full = notes.len() >= limit || scanned_count >= SCANNED_MAX;
            if query.after.is_none() || is_full || !filters_by_status {
                break;
            }
        }

        let total = if filters_by_status { None } else { total };
        Ok(NoteList { total, notes, next: query.after })
    }

    /// Returns the newest unanswered requests and questions to this node's agency.
    pub fn asked_of_own(&self, limit: usize) -> Result<NoteList, IndexError> {
        let own = profile_iri(&self.parts.own);
        self.notes(&NotesRequest::newest(&[], limit).about([own]).unanswered())
    }

    /// Returns the signing time of every unanswered request and question to an agency, newest
    /// first.
    pub fn unanswered_since(&self, agency: &AgencyId) -> Result<Vec<Timestamp>, IndexError> {
        self.demand_searchable()?;
        self.caches.unanswered.get(self.now()?, *agency, || self.find_unanswered(agency))
    }

    fn find_unanswered(&self, agency: &AgencyId) -> Result<Vec<Timestamp>, IndexError> {
        let mut query = query_about(&profile_iri(agency), NoteKind::Request, LIMIT_MAX);
        let kinds = [NoteKind::Request, NoteKind::Question].map(NoteKind::name);
        query.filters = query.filters.with(Term::Note, kinds);
        let mut times = Vec::new();
        for _ in 0..COUNTED_MAX / LIMIT_MAX {
            let hits = self.parts.search.query(&query).map_err(search_error)?;
            for id in &hits.ids {
                let Some(record) = self.parts.reader.newest(id)? else { continue };
                if let Some(note) = self.summary(&record)?
                    && self.is_unanswered(&note)?
                {
                    times.push(note.signed_at);
                }
            }
            query.after = hits.next;
            if query.after.is_none() {
                break;
            }
        }
        Ok(times)
    }

    /// Returns whether a request is waiting for an answer, unless it only supports another.
    pub(super) fn is_waiting(&self, request: &EntityId) -> Result<Option<bool>, IndexError> {
        let Some(record) = self.parts.reader.newest(request)? else { return Ok(None) };
        let request = self.summary(&record)?.filter(|request| !supports_other_request(request));
        request.map(|request| self.is_unanswered(&request)).transpose()
    }

    /// Returns whether a note waits for an answer. Anybody can answer a question. A request needs an
    /// answer from an agency that it is addressed to, if there is one, with or without a status.
    pub(crate) fn is_unanswered(&self, summary: &NoteSummary) -> Result<bool, IndexError> {
        Ok(match summary.note.kind {
            // A request that supports another is answered through that one.
            NoteKind::Request if summary.state.is_some() || supports_other_request(summary) => {
                false
            }
            NoteKind::Request if summary.answer_count > 0 => {
                // A status that has not taken effect is a refusal on behalf of others.
                let answers = self.matching_notes(&answers_of_addressees(summary, REPLIES_MAX))?;
                answers.iter().all(|answer| answer.note.state.is_some())
            }
            NoteKind::Request | NoteKind::Question => summary.answer_count == 0,
            NoteKind::Use | NoteKind::Answer | NoteKind::Lesson | NoteKind::Tool => false,
        })
    }

    /// Returns one note with its answers and supporting requests.
    pub fn note(&self, name: &DatasetName) -> Result<NoteView, IndexError> {
        let record = self.record(name)?;
        let summary = self.summary(&record)?;
        let summary = summary.ok_or_else(|| IndexError::NoNote(record.entity().to_string()))?;
        let replies = |kind| -> Result<Vec<NoteSummary>, IndexError> {
            let query = query_about(&summary.note.iri, kind, REPLIES_MAX);
            let mut replies = self.matching_notes(&query)?;
            replies.reverse();
            Ok(replies)
        };
        let answers = replies(NoteKind::Answer)?;
        let joined = replies(NoteKind::Request)?;
        Ok(NoteView { answers, joined, summary })
    }

    /// Resolves a note's subject to an IRI. `name` is an IRI, the URL of a page on any node, a
    /// theme code, or the id or id prefix of an entry or agency.
    pub fn subject_named(&self, name: &str) -> Result<String, IndexError> {
        let name = name.trim();
        if name.contains(':') {
            let found = id_in_url(name).map(|id| self.subject_named(id));
            return Ok(found.and_then(Result::ok).unwrap_or_else(|| name.to_owned()));
        }
        if let Some(theme) = vocabulary::theme_iri(name) {
            return Ok(theme);
        }
        let entry = name.parse::<DatasetName>().and_then(|name| self.described(&name));
        match entry {
            Ok(entry) => Ok(entry.description.iri().to_owned()),
            Err(IndexError::NotFound(_) | IndexError::BadName(_)) => {
                Ok(profile_iri(&self.agency_named(name)?))
            }
            Err(error) => Err(error),
        }
    }

    /// Resolves the subjects of a new note to IRIs. Except for an answer, it adds the agency and
    /// themes of each dataset, so that the note is listed under them too, and a request reaches the
    /// agency that can answer it.
    pub fn subjects_named(
        &self,
        names: &[String],
        kind: NoteKind,
    ) -> Result<Vec<String>, IndexError> {
        let mut iris =
            names.iter().map(|name| self.subject_named(name)).collect::<Result<Vec<_>, _>>()?;
        if kind == NoteKind::Answer {
            return Ok(iris);
        }

        let mut implied_iris = Vec::new();
        for iri in &iris {
            for record in self.resolve_reference(&self.parts.own, iri)? {
                let is_data =
                    dataset_kind(record.kind()).is_some_and(|kind| kind != DatasetKind::Note);
                let Some(described) = description(&record)? else { continue };
                if !is_data {
                    continue;
                }
                // A lister cannot answer for another organisation's data.
                if !self.marks(&record.agency())?.is_listed(&record.entity()) {
                    implied_iris.push(profile_iri(&record.agency()));
                }
                let themes = Resource::of(&described).theme.into_iter();
                implied_iris.extend(themes.filter(|theme| vocabulary::theme(theme).is_some()));
            }
        }

        for iri in implied_iris {
            if iris.len() < SUBJECTS_MAX && !iris.contains(&iri) {
                iris.push(iri);
            }
        }
        Ok(iris)
    }

    /// Returns existing notes of the same kind with a similar title and, for a request or question,
    /// datasets that may satisfy it.
    pub fn resembling(
        &self,
        note: &Note,
    ) -> Result<(Vec<NoteSummary>, Vec<DatasetSummary>), IndexError> {
        let words = Text::in_languages(&note.title, &["sv", "en"]).unwrap_or_default();
        if words.is_empty() {
            return Ok((Vec::new(), Vec::new()));
        }

        let search = SearchRequest {
            words: words.to_owned(),
            matching: Matching::Most,
            // One may be the note itself.
            limit: SUGGESTIONS_MAX + 1,
            ..SearchRequest::default()
        };
        let mut request = NotesRequest::newest(&[note.kind], 0);
        request.search = SearchRequest { filters: request.search.filters, ..search.clone() };
        let mut notes = match self.notes(&request) {
            // The title exceeds the limits of a search, so there are no suggestions.
            Err(IndexError::BadSearch(_)) => return Ok((Vec::new(), Vec::new())),
            found => found?.notes,
        };
        notes.retain(|found| found.note.iri != note.iri);
        notes.truncate(SUGGESTIONS_MAX);

        let is_inquiry = matches!(note.kind, NoteKind::Request | NoteKind::Question);
        let mut datasets = if is_inquiry { self.search(&search)?.datasets } else { Vec::new() };
        datasets.truncate(SUGGESTIONS_MAX);
        Ok((notes, datasets))
    }

    /// Returns the notes on a query's page, newest first.
    fn matching_notes(&self, query: &Query) -> Result<Vec<NoteSummary>, IndexError> {
        let (_, notes) = self.search_notes(query)?;
        Ok(notes)
    }

    fn count_notes_about(&self, iri: &str, kind: NoteKind) -> Result<u64, IndexError> {
        let (total, _) = self.search_notes(&query_about(iri, kind, 0))?;
        Ok(total)
    }

    /// Returns the total number of notes that match a query, and those on its page, newest first.
    fn search_notes(&self, query: &Query) -> Result<(u64, Vec<NoteSummary>), IndexError> {
        self.await_own_writes();
        let hits = self.parts.search.query(query).map_err(search_error)?;
        let mut notes = Vec::with_capacity(hits.ids.len());
        for id in &hits.ids {
            let Some(record) = self.parts.reader.newest(id)? else { continue };
            let signing_order = (record.issued_at(), record.position());
            notes.extend(
                self.summary_without_replies(&record)?.map(|summary| (signing_order, summary)),
            );
        }
        // The position orders the notes that an agency signed at the same time.
        notes.sort_by_key(|(signing_order, _)| core::cmp::Reverse(*signing_order));
        Ok((hits.total, notes.into_iter().map(|(_, summary)| summary).collect()))
    }

    /// Returns a note with its status and reply counts, or `None` if the record is not a note.
    fn summary(&self, record: &Record) -> Result<Option<NoteSummary>, IndexError> {
        let Some(mut summary) = self.summary_without_replies(record)? else { return Ok(None) };
        let kind = summary.note.kind;
        let iri = summary.note.iri.clone();
        if matches!(kind, NoteKind::Request | NoteKind::Question) {
            summary.answer_count = self.count_notes_about(&iri, NoteKind::Answer)?;
        }
        if kind == NoteKind::Request {
            summary.joined_count = self.count_notes_about(&iri, NoteKind::Request)?;
            if summary.answer_count > 0 {
                summary.state = self.state_of_request(&summary)?;
            }
        }
        Ok(Some(summary))
    }

    /// Returns a note with its subjects resolved, but without its status and reply counts.
    fn summary_without_replies(&self, record: &Record) -> Result<Option<NoteSummary>, IndexError> {
        if dataset_kind(record.kind()) != Some(DatasetKind::Note) {
            return Ok(None);
        }
        let Some(note) = description(record)?.and_then(|description| Note::of(&description)) else {
            return Ok(None);
        };

        let agency = record.agency();

        Ok(Some(NoteSummary {
            id: record.entity(),
            agency,
            agency_name: self.profile(&agency)?.name,
            signed_at: record.issued_at(),
            subjects: self.sorted_subjects(&agency, &note.about)?,
            answered_with: self.sorted_subjects(&agency, &note.dataset)?,
            note,
            answer_count: 0,
            joined_count: 0,
            state: None,
        }))
    }

    /// Resolves the IRIs in a note that `author` signed. Datasets come before their agencies and themes.
    fn sorted_subjects(
        &self,
        author: &AgencyId,
        iris: &[String],
    ) -> Result<Vec<Subject>, IndexError> {
        let subjects = iris.iter().take(SUBJECTS_MAX).map(|iri| self.subject(author, iri));
        let mut subjects: Vec<Subject> = subjects.collect::<Result<_, _>>()?;
        subjects.sort_by_key(|subject| match subject.kind {
            SubjectKind::Dataset | SubjectKind::Note => 0,
            SubjectKind::Agency => 1,
            SubjectKind::Theme | SubjectKind::Unknown => 2,
        });
        Ok(subjects)
    }

    /// Derives the status of a request from its answers. If it is addressed to agencies, their
    /// latest answer decides. Otherwise [`STATE_PRECEDENCE`] does, and only the author can decline it.
    fn state_of_request(&self, request: &NoteSummary) -> Result<Option<RequestState>, IndexError> {
        let addressees = addressees(&request.subjects);
        let answers = self.matching_notes(&answers_of_addressees(request, REPLIES_MAX))?;
        let mut states =
            answers.iter().filter_map(|answer| Some((answer.note.state?, answer.agency)));
        if !addressees.is_empty() {
            return Ok(states.next().map(|(state, _)| state));
        }
        let states: Vec<_> = states.collect();
        let is_stated = |wanted: &RequestState| {
            states.iter().any(|(state, author)| {
                // Only the request's own author can decline a request to nobody in particular.
                let may_state_it = *state != RequestState::Declined || *author == request.agency;
                state == wanted && may_state_it
            })
        };
        Ok(STATE_PRECEDENCE.into_iter().find(is_stated))
    }

    /// Resolves an IRI to a subject, preferring the entries of this node's agency.
    pub fn subject_of(&self, iri: &str) -> Result<Subject, IndexError> {
        self.subject(&self.parts.own, iri)
    }

    /// Resolves an IRI in a note that the agency `author` signed, preferring that agency's entries.
    fn subject(&self, author: &AgencyId, iri: &str) -> Result<Subject, IndexError> {
        let subject =
            |kind, id, title, agency| Subject { iri: iri.to_owned(), kind, id, title, agency };
        if let Some(theme) = vocabulary::theme(iri) {
            let title = [("sv", theme.swedish), ("en", theme.english)].map(|(language, text)| {
                Text { text: text.to_owned(), language: Some(language.to_owned()) }
            });
            let code = Some(theme.code.to_owned());
            return Ok(subject(SubjectKind::Theme, code, title.to_vec(), None));
        }

        let profile_owner = agency_of_profile(iri);
        if let Some(agency) =
            profile_owner.filter(|agency| self.parts.reader.catalogue(agency).is_some())
        {
            let profile = self.profile(&agency)?;
            let title = if profile.names.is_empty() {
                vec![Text { text: profile.name, language: None }]
            } else {
                profile.names
            };
            return Ok(subject(SubjectKind::Agency, Some(agency.to_string()), title, Some(agency)));
        }

        for record in self.resolve_reference(author, iri)? {
            let Some(kind) = dataset_kind(record.kind()) else { continue };
            let Some(described) = description(&record)? else { continue };
            let kind = match kind {
                DatasetKind::Note => SubjectKind::Note,
                _ => SubjectKind::Dataset,
            };
            let id = record.entity().to_string();
            let title = Resource::of(&described).title;
            // A lister cannot answer for another organisation's data.
            let is_listed = self.marks(&record.agency())?.is_listed(&record.entity());
            return Ok(subject(kind, Some(id), title, (!is_listed).then(|| record.agency())));
        }
        Ok(subject(SubjectKind::Unknown, None, Vec::new(), None))
    }
}

/// Returns the id in the URL of a dataset, note or agency page.
fn id_in_url(address: &str) -> Option<&str> {
    let pages = ["/dataset/", "/note/", "/agency/"];
    let rest = pages.iter().find_map(|page| Some(address.rsplit_once(page)?.1))?;
    let id = rest.split(['?', '#', '.', '/']).next()?;
    let lengths = [EntityId::BYTES * 2, AgencyId::BYTES * 2];
    (lengths.contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(id)
}

/// Returns the agencies that a request is addressed to: those that it names, or else those whose
/// datasets it is about.
fn addressees(subjects: &[Subject]) -> Vec<AgencyId> {
    let agencies_of = |kind: SubjectKind| -> Vec<AgencyId> {
        let found = subjects.iter().filter(|subject| subject.kind == kind);
        found.filter_map(|subject| subject.agency).collect()
    };
    let named = agencies_of(SubjectKind::Agency);
    if named.is_empty() { agencies_of(SubjectKind::Dataset) } else { named }
}

/// Builds a query for the notes of one kind about an IRI, newest first.
fn query_about(iri: &str, kind: NoteKind, limit: usize) -> Query {
    Query {
        filters: Filters::default()
            .with(Term::Kind, [kind_name(DatasetKind::Note)])
            .with(Term::Note, [kind.name()])
            .with(Term::About, [iri]),
        sort: Sort::Modified,
        limit,
        ..Query::default()
    }
}

fn shortened(mut summary: NoteSummary) -> NoteSummary {
    summary.note.text.iter_mut().for_each(shorten);
    summary
}
