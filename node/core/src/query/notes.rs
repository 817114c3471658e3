//! Queries for notes: comments on data, requests for data, and the status of those requests.
//!
//! Invariants:
//! - The status of a request is set by the latest reply from the agency that it is addressed to.
//!   Replies from other agencies are shown but do not change the status.
//! - The cost of a listing depends only on its page size, whatever an agency signs. Replies to a
//!   note are looked up, up to a limit, when the note is shown.

use std::collections::BTreeMap;
use std::sync::PoisonError;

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
use super::datasets::{refused, shorten};
use super::{DatasetName, Index, IndexError, SearchRequest, State, dataset_kind};

/// How much of what a note names is looked up: more is a list, and not what it is about.
const SUBJECTS_MAX: usize = 10;

/// How many answers and voices are shown with a note, the last ones.
const REPLIES_MAX: usize = 100;

/// How many notes are looked at for one page that is narrowed by what became of them. Each
/// takes some lookups, together a tenth of a second.
const LOOKED_AT_MAX: usize = 500;

/// The number of requests and questions to one agency that are examined, newest first, to count
/// the unanswered ones. Any agency can sign them, and this many take about two seconds.
const COUNTED_MAX: usize = 10_000;

/// How many notes and datasets are named to who is about to write: what is read.
const RESEMBLING_MAX: usize = 3;

/// How far a request can be that is put to everybody, the furthest first.
const FURTHEST: [RequestState; 4] =
    [RequestState::Published, RequestState::Planned, RequestState::Declined, RequestState::Seen];

/// Which notes are wanted.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NotesRequest {
    /// Words, filters ([`Term::Note`], [`Term::About`], [`Term::Agency`]), and which page.
    /// Answers are only found where they are asked for.
    pub search: SearchRequest,
    /// Only requests of which this was said.
    pub state: Option<RequestState>,
    /// Only requests and questions to which nobody who could has said anything.
    pub is_unanswered: bool,
}

impl NotesRequest {
    /// Asks for the newest notes, so many, of these kinds.
    pub fn newest(kinds: &[NoteKind], limit: usize) -> Self {
        let filters = Filters::default().with(Term::Note, kinds.iter().map(|kind| kind.name()));
        let search = SearchRequest { filters, limit, ..SearchRequest::default() };
        Self { search, ..Self::default() }
    }

    /// Asks for all that was said about something, with the answers that name it.
    pub fn about_it(iri: &str, limit: usize) -> Self {
        Self::newest(&NoteKind::ALL, limit).about([iri])
    }

    /// Whether everything is asked for, from its beginning.
    pub fn is_first(&self) -> bool {
        let SearchRequest { words, filters, after, .. } = &self.search;
        let is_narrowed = self.state.is_some() || self.is_unanswered || !filters.is_empty();
        words.is_empty() && after.is_none() && !is_narrowed
    }

    /// Asks for those about one of these IRIs.
    #[must_use]
    pub fn about<T: Into<String>>(mut self, iris: impl IntoIterator<Item = T>) -> Self {
        self.search.filters = self.search.filters.with(Term::About, iris);
        self
    }

    /// Asks for those that an agency signed.
    #[must_use]
    pub fn signed_by(mut self, agency: &AgencyId) -> Self {
        self.search.filters = self.search.filters.with(Term::Agency, [agency.to_string()]);
        self
    }

    /// Asks for those that wait for a word.
    #[must_use]
    pub fn unanswered(self) -> Self {
        Self { is_unanswered: true, ..self }
    }

    /// The kinds of notes that can be meant, where none is named.
    fn kinds(&self) -> &'static [NoteKind] {
        use NoteKind::{Lesson, Question, Request, Tool, Use};
        match (self.state, self.is_unanswered) {
            (Some(_), _) => &[Request],
            (None, true) => &[Request, Question],
            (None, false) => &[Use, Request, Question, Lesson, Tool],
        }
    }

    fn wants(&self, summary: &NoteSummary) -> bool {
        (self.state.is_none() || self.state == summary.state)
            && (!self.is_unanswered || is_unanswered(summary))
    }
}

/// The results of [`Index::unanswered_since`] for one state of the index.
#[derive(Debug, Default)]
pub(super) struct CachedUnanswered {
    state: Option<State>,
    by_agency: BTreeMap<AgencyId, Vec<Timestamp>>,
}

/// Whether somebody waits for a first word.
fn is_unanswered(summary: &NoteSummary) -> bool {
    match summary.note.kind {
        // Who waits for what another has asked for is answered there.
        NoteKind::Request => summary.state.is_none() && !has_joined(summary),
        NoteKind::Question => summary.answer_count == 0,
        NoteKind::Use | NoteKind::Answer | NoteKind::Lesson | NoteKind::Tool => false,
    }
}

/// Whether a request says that somebody waits for the same as another.
fn has_joined(summary: &NoteSummary) -> bool {
    summary.subjects.iter().any(|subject| subject.kind == SubjectKind::Note)
}

impl Index {
    /// Returns notes, the last signed first, or what fits the words best.
    pub fn notes(&self, request: &NotesRequest) -> Result<NoteList, IndexError> {
        self.demand_ready()?;
        self.notes_at_hand(request)
    }

    /// The same as far as the search is built.
    pub fn notes_at_hand(&self, request: &NotesRequest) -> Result<NoteList, IndexError> {
        let limit = request.search.limit;
        let mut query = Query { facets: false, ..self.query(&request.search)? };
        query.filters = query.filters.with(Term::Kind, [kind_name(DatasetKind::Note)]);
        if query.filters.of(Term::Note).is_empty() {
            let kinds = request.kinds().iter().map(|kind| kind.name());
            query.filters = query.filters.with(Term::Note, kinds);
        }
        let is_chosen = request.state.is_some() || request.is_unanswered;
        let (mut notes, mut total, mut looked_at) = (Vec::new(), None, 0);
        loop {
            query.limit = limit - notes.len();
            let hits = self.parts.search.query(&query).map_err(refused)?;
            total = total.or(Some(hits.total));
            looked_at += hits.ids.len();
            for id in &hits.ids {
                // What was withdrawn a moment ago may still be in the search.
                let Some(record) = self.parts.reader.newest(id)? else { continue };
                let found = self.summary(&record)?.filter(|found| request.wants(found));
                notes.extend(found.map(shortened));
            }
            query.after = hits.next;
            let is_full = notes.len() >= limit || looked_at >= LOOKED_AT_MAX;
            if query.after.is_none() || is_full || !is_chosen {
                break;
            }
        }
        Ok(NoteList { total: total.filter(|_| !is_chosen), notes, next: query.after })
    }

    /// Returns the newest requests and questions that wait for the own agency's word.
    pub fn asked_of_own(&self, limit: usize) -> Result<NoteList, IndexError> {
        let own = profile_iri(&self.parts.own);
        self.notes(&NotesRequest::newest(&[], limit).about([own]).unanswered())
    }

    /// Returns the signing time of every unanswered request and question to an agency, newest
    /// first.
    pub fn unanswered_since(&self, agency: &AgencyId) -> Result<Vec<Timestamp>, IndexError> {
        self.demand_ready()?;
        let state = Some(self.now()?);
        // The lock is held during the count, so that concurrent requests share its result.
        let mut cache = self.unanswered.lock().unwrap_or_else(PoisonError::into_inner);
        if cache.state != state {
            *cache = CachedUnanswered { state, by_agency: BTreeMap::new() };
        }
        if let Some(times) = cache.by_agency.get(agency) {
            return Ok(times.clone());
        }
        let times = self.find_unanswered(agency)?;
        cache.by_agency.insert(*agency, times.clone());
        Ok(times)
    }

    fn find_unanswered(&self, agency: &AgencyId) -> Result<Vec<Timestamp>, IndexError> {
        let mut query = about(&profile_iri(agency), NoteKind::Request, LIMIT_MAX);
        let kinds = [NoteKind::Request, NoteKind::Question].map(NoteKind::name);
        query.filters = query.filters.with(Term::Note, kinds);
        let mut times = Vec::new();
        for _ in 0..COUNTED_MAX / LIMIT_MAX {
            let hits = self.parts.search.query(&query).map_err(refused)?;
            for id in &hits.ids {
                let Some(record) = self.parts.reader.newest(id)? else { continue };
                let waiting = self.summary(&record)?.filter(is_unanswered);
                times.extend(waiting.map(|note| note.signed_at));
            }
            query.after = hits.next;
            if query.after.is_none() {
                break;
            }
        }
        Ok(times)
    }

    /// Returns one note, with what was said to it.
    pub fn note(&self, name: &DatasetName) -> Result<NoteView, IndexError> {
        let record = self.record(name)?;
        let summary = self.summary(&record)?;
        let summary = summary.ok_or_else(|| IndexError::NoNote(record.entity().to_string()))?;
        let replies = |kind| -> Result<Vec<NoteSummary>, IndexError> {
            let query = about(&summary.note.iri, kind, REPLIES_MAX);
            let mut replies = self.summaries(&query)?.1;
            replies.reverse();
            Ok(replies)
        };
        let (answers, joined) = (replies(NoteKind::Answer)?, replies(NoteKind::Request)?);
        Ok(NoteView { answers, joined, summary })
    }

    /// Returns the IRI of what somebody names: by its IRI, by the address of its page at any
    /// node, as a theme by its code, as an entry or an agency by its id or the beginning of one.
    pub fn subject_named(&self, name: &str) -> Result<String, IndexError> {
        let name = name.trim();
        if name.contains(':') {
            let found = id_in_address(name).map(|id| self.subject_named(id));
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

    /// Returns the IRIs of what a note of a kind is about that somebody names, and beside
    /// datasets whose they are and their themes: so it is found there too, and a request is put
    /// to who can answer it.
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
        let mut beside = Vec::new();
        for iri in &iris {
            for record in self.meant(&self.parts.own, iri)? {
                let is_data =
                    dataset_kind(record.kind()).is_some_and(|kind| kind != DatasetKind::Note);
                let Some(said) = description(&record)?.filter(|_| is_data) else { continue };
                beside.push(profile_iri(&record.agency()));
                let themes = Resource::of(&said).theme.into_iter();
                beside.extend(themes.filter(|theme| vocabulary::theme(theme).is_some()));
            }
        }
        for iri in beside {
            if iris.len() < SUBJECTS_MAX && !iris.contains(&iri) {
                iris.push(iri);
            }
        }
        Ok(iris)
    }

    /// Returns what there is already that resembles a note: notes of its kind, and datasets
    /// that may have what it asks for.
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
            limit: RESEMBLING_MAX + 1,
            ..SearchRequest::default()
        };
        let mut request = NotesRequest::newest(&[note.kind], 0);
        request.search = SearchRequest { filters: request.search.filters, ..search.clone() };
        let mut notes = match self.notes(&request) {
            // More words than a search takes: what resembles them is not known.
            Err(IndexError::BadSearch(_)) => return Ok((Vec::new(), Vec::new())),
            found => found?.notes,
        };
        notes.retain(|found| found.note.iri != note.iri);
        notes.truncate(RESEMBLING_MAX);
        let asks = matches!(note.kind, NoteKind::Request | NoteKind::Question);
        let mut datasets = if asks { self.search(&search)?.datasets } else { Vec::new() };
        datasets.truncate(RESEMBLING_MAX);
        Ok((notes, datasets))
    }

    /// Returns how many notes a query finds, and those on its page, the last signed first.
    fn summaries(&self, query: &Query) -> Result<(u64, Vec<NoteSummary>), IndexError> {
        let hits = self.parts.search.query(query).map_err(refused)?;
        let mut found = Vec::with_capacity(hits.ids.len());
        for id in &hits.ids {
            let Some(record) = self.parts.reader.newest(id)? else { continue };
            let signed = (record.issued_at(), record.position());
            found.extend(self.bare(&record)?.map(|summary| (signed, summary)));
        }
        // What an agency signed in one moment has an order all the same.
        found.sort_by_key(|(signed, _)| core::cmp::Reverse(*signed));
        Ok((hits.total, found.into_iter().map(|(_, summary)| summary).collect()))
    }

    /// Returns a note with what became of it; `None` for what is none.
    fn summary(&self, record: &Record) -> Result<Option<NoteSummary>, IndexError> {
        let Some(mut summary) = self.bare(record)? else { return Ok(None) };
        let (kind, iri) = (summary.note.kind, summary.note.iri.clone());
        if matches!(kind, NoteKind::Request | NoteKind::Question) {
            summary.answer_count = self.summaries(&about(&iri, NoteKind::Answer, 0))?.0;
        }
        if kind == NoteKind::Request {
            summary.joined_count = self.summaries(&about(&iri, NoteKind::Request, 0))?.0;
            if summary.answer_count > 0 {
                summary.state = self.state_of_request(&summary)?;
            }
        }
        Ok(Some(summary))
    }

    /// Returns a note with what it names, and without what was said to it.
    fn bare(&self, record: &Record) -> Result<Option<NoteSummary>, IndexError> {
        if dataset_kind(record.kind()) != Some(DatasetKind::Note) {
            return Ok(None);
        }
        let Some(note) = description(record)?.and_then(|said| Note::of(&said)) else {
            return Ok(None);
        };
        let agency = record.agency();
        let named = |iris: &[String]| -> Result<Vec<Subject>, IndexError> {
            let named = iris.iter().take(SUBJECTS_MAX).map(|iri| self.subject(&agency, iri));
            let mut named: Vec<Subject> = named.collect::<Result<_, _>>()?;
            // Whose data it is about, and their themes, follow the data.
            named.sort_by_key(|subject| match subject.kind {
                SubjectKind::Dataset | SubjectKind::Note => 0,
                SubjectKind::Agency => 1,
                SubjectKind::Theme | SubjectKind::Unknown => 2,
            });
            Ok(named)
        };
        Ok(Some(NoteSummary {
            id: record.entity(),
            agency,
            agency_name: self.profile(&agency)?.name,
            signed_at: record.issued_at(),
            subjects: named(&note.about)?,
            answered_with: named(&note.dataset)?,
            note,
            answer_count: 0,
            joined_count: 0,
            state: None,
        }))
    }

    /// Returns what becomes of a request.
    fn state_of_request(&self, request: &NoteSummary) -> Result<Option<RequestState>, IndexError> {
        let asked = asked(&request.subjects);
        let mut query = about(&request.note.iri, NoteKind::Answer, REPLIES_MAX);
        query.filters = query.filters.with(Term::Agency, asked.iter().map(ToString::to_string));
        let answers = self.summaries(&query)?.1;
        let mut said =
            answers.iter().filter_map(|answer| Some((answer.note.state?, answer.agency)));
        if !asked.is_empty() {
            return Ok(said.next().map(|(state, _)| state));
        }
        let said: Vec<_> = said.collect();
        let is_said = |wanted: &RequestState| {
            said.iter().any(|(state, by)| {
                state == wanted && (*state != RequestState::Declined || *by == request.agency)
            })
        };
        Ok(FURTHEST.into_iter().find(is_said))
    }

    /// Returns what an IRI means here.
    pub fn subject_of(&self, iri: &str) -> Result<Subject, IndexError> {
        self.subject(&self.parts.own, iri)
    }

    /// Returns what an IRI means in what an agency signed.
    fn subject(&self, by: &AgencyId, iri: &str) -> Result<Subject, IndexError> {
        let subject =
            |kind, id, title, agency| Subject { iri: iri.to_owned(), kind, id, title, agency };
        if let Some(theme) = vocabulary::theme(iri) {
            let title = [("sv", theme.swedish), ("en", theme.english)].map(|(language, text)| {
                Text { text: text.to_owned(), language: Some(language.to_owned()) }
            });
            let code = Some(theme.code.to_owned());
            return Ok(subject(SubjectKind::Theme, code, title.to_vec(), None));
        }
        let named = agency_of_profile(iri);
        if let Some(agency) = named.filter(|agency| self.parts.reader.catalogue(agency).is_some()) {
            let profile = self.profile(&agency)?;
            let title = if profile.names.is_empty() {
                vec![Text { text: profile.name, language: None }]
            } else {
                profile.names
            };
            return Ok(subject(SubjectKind::Agency, Some(agency.to_string()), title, Some(agency)));
        }
        for record in self.meant(by, iri)? {
            let Some(kind) = dataset_kind(record.kind()) else { continue };
            let Some(said) = description(&record)? else { continue };
            let kind = match kind {
                DatasetKind::Note => SubjectKind::Note,
                _ => SubjectKind::Dataset,
            };
            let (id, title) = (record.entity().to_string(), Resource::of(&said).title);
            return Ok(subject(kind, Some(id), title, Some(record.agency())));
        }
        Ok(subject(SubjectKind::Unknown, None, Vec::new(), None))
    }
}

/// Returns the id in the address of a page about something.
fn id_in_address(address: &str) -> Option<&str> {
    let pages = ["/dataset/", "/note/", "/agency/"];
    let rest = pages.iter().find_map(|page| Some(address.rsplit_once(page)?.1))?;
    let id = rest.split(['?', '#', '.', '/']).next()?;
    let lengths = [EntityId::BYTES * 2, AgencyId::BYTES * 2];
    (lengths.contains(&id.len()) && id.bytes().all(|byte| byte.is_ascii_hexdigit())).then_some(id)
}

/// Returns the agencies that a request is put to: those it names, or else those whose data it
/// is about.
fn asked(subjects: &[Subject]) -> Vec<AgencyId> {
    let of = |kind: SubjectKind| -> Vec<AgencyId> {
        let found = subjects.iter().filter(|subject| subject.kind == kind);
        found.filter_map(|subject| subject.agency).collect()
    };
    let named = of(SubjectKind::Agency);
    if named.is_empty() { of(SubjectKind::Dataset) } else { named }
}

/// Asks for notes of a kind about something, the last signed first.
fn about(iri: &str, kind: NoteKind, limit: usize) -> Query {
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
