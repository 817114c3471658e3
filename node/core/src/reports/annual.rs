//! The figures and recommendations of an agency's annual report.

use dela_catalogue::calendar::Day;
use dela_catalogue::language::Language;
use dela_os::clock::now;
use dela_protocol::agency::profile_iri;
use dela_protocol::api::{
    AgencySummary, CountReport, DatasetKind, IndicatorShare, InsightReport, NoteSummary,
    QualityReport, SearchPage, Sort,
};
use dela_protocol::id::AgencyId;
use dela_protocol::note::NoteKind;
use dela_search::{Filters, Term, kind_name};

use crate::query::{Index, IndexError, NotesRequest, SearchRequest};

/// The number of themes and datasets that are listed.
pub const DATASETS_SHOWN: usize = 5;

/// The number of uses, and of requests, that are listed.
const NOTES_SHOWN: usize = 3;

/// The number of recommendations.
const RECOMMENDATIONS_SHOWN: usize = 3;

/// With at most this many datasets, the report has room to describe each.
const FEW_DATASETS: u64 = 3;

/// The length of the reporting period, in days.
const YEAR_DAYS: i32 = 366;

/// The contents of an agency's annual report.
#[derive(Debug)]
pub struct AnnualReport {
    /// The agency.
    pub agency: AgencySummary,
    /// The statistics of its datasets.
    pub insight: InsightReport,
    /// The quality of its metadata.
    pub quality: QualityReport,
    /// Its usage counts.
    pub uses: CountReport,
    /// Its most recently updated datasets.
    pub newest: SearchPage,
    /// The newest reported uses of its data: at most three, all from the last year.
    pub known: Vec<NoteSummary>,
    /// The newest requests and questions to it: at most three, all from the last year. Each has
    /// whether it waits for an answer.
    pub asked: Vec<(bool, NoteSummary)>,
    /// The number of unanswered requests and questions to it, of any age.
    pub unanswered: u64,
    /// The date of the report.
    pub today: Day,
}

/// An action that the report recommends. A number counts the notes or datasets concerned.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Recommendation {
    /// Answer open requests and questions.
    AnswerRequests(u64),
    /// Fix broken links.
    FixLinks(u64),
    /// Add an open licence.
    AddLicence(u64),
    /// Offer a machine-readable format.
    AddFormat(u64),
    /// Add a contact point.
    AddContact(u64),
    /// Add keywords and themes.
    AddKeywords(u64),
    /// Ask people how they use the data.
    AskAboutUses,
    /// Review the searches without results.
    ReviewFailedSearches,
    /// Share more data.
    ShareMore,
}

impl AnnualReport {
    /// Collects the figures for an agency.
    pub fn new(index: &Index, agency: &AgencyId, language: Language) -> Result<Self, IndexError> {
        let today = Day::of(now());
        let newest_datasets = SearchRequest {
            filters: Filters::default()
                .with(Term::Agency, [agency.to_string()])
                .with(Term::Kind, [kind_name(DatasetKind::Dataset)]),
            sort: Sort::Modified,
            limit: DATASETS_SHOWN,
            ..SearchRequest::default()
        };

        let recent_notes = |kinds: &[NoteKind]| -> Result<Vec<NoteSummary>, IndexError> {
            let request = NotesRequest::newest(kinds, NOTES_SHOWN).about([profile_iri(agency)]);
            let is_recent = |note: &NoteSummary| Day::of(note.signed_at) >= today.before(YEAR_DAYS);
            Ok(index.notes(&request)?.notes.into_iter().filter(is_recent).collect())
        };
        let mut asked = Vec::new();
        for note in recent_notes(&[NoteKind::Request, NoteKind::Question])? {
            asked.push((index.is_unanswered(&note)?, note));
        }

        Ok(Self {
            agency: index.agency(agency)?,
            insight: index.insight(Some(agency), language)?,
            quality: index.quality(Some(agency), language)?,
            uses: index.uses(Some(agency), DATASETS_SHOWN, today)?,
            newest: index.search(&newest_datasets)?,
            known: recent_notes(&[NoteKind::Use])?,
            asked,
            unanswered: u64::try_from(index.unanswered_since(agency)?.len()).unwrap_or(u64::MAX),
            today,
        })
    }

    /// Returns whether no use was counted and the datasets are so few that each can be described.
    pub fn has_few(&self) -> bool {
        !self.is_used() && self.insight.datasets <= FEW_DATASETS
    }

    /// Returns whether any use of the data was counted.
    pub fn is_used(&self) -> bool {
        self.uses.uses.total() > 0
    }

    /// Returns the next steps, starting with the one that benefits the most people.
    pub fn recommendations(&self) -> Vec<Recommendation> {
        let InsightReport { datasets, open_licence, machine_readable, .. } = self.insight;
        let without_keywords = self.misses_of("keyword_usage").max(self.misses_of("categories"));
        let if_any = |count: u64, step: fn(u64) -> Recommendation| (count > 0).then(|| step(count));
        let steps = [
            if_any(self.unanswered, Recommendation::AnswerRequests),
            if_any(self.misses_of("access_url_status"), Recommendation::FixLinks),
            if_any(datasets - open_licence, Recommendation::AddLicence),
            if_any(datasets - machine_readable, Recommendation::AddFormat),
            if_any(self.misses_of("contact_point"), Recommendation::AddContact),
            if_any(without_keywords, Recommendation::AddKeywords),
            self.known.is_empty().then_some(Recommendation::AskAboutUses),
            Some(Recommendation::ReviewFailedSearches),
            Some(Recommendation::ShareMore),
        ];
        steps.into_iter().flatten().take(RECOMMENDATIONS_SHOWN).collect()
    }

    /// Counts the misses of a quality indicator. One that is not checked has none.
    fn misses_of(&self, indicator: &str) -> u64 {
        let mut shares = self.quality.indicators.iter();
        let share = shares.find(|share| share.name == indicator && share.checked);
        share.map_or(0, IndicatorShare::missed)
    }
}
