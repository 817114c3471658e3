//! The figures of the network's report, and the rule for each.

use std::collections::BTreeMap;
use std::sync::LazyLock;

use dela_catalogue::language::{Language, words};
use dela_catalogue::quality::{Indicator, Marks};
use dela_catalogue::vocabulary::HIGH_VALUE_CATEGORIES;
use dela_protocol::id::EntityId;
use dela_protocol::note::NoteKind;
use dela_protocol::time::Timestamp;
use dela_search::facts::Facts;

/// A count of datasets or notes. Summaries are signed in this order, so add new ones at the end.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Figure {
    Datasets,
    Open,
    MachineReadable,
    Reusable,
    Scheduled,
    Fresh,
    Licensed,
    Compliant,
    DownloadUrl,
    AccessUrl,
    HighValue,
    Geospatial,
    Environment,
    Meteorological,
    Statistics,
    Companies,
    Mobility,
    Reuses,
    Answered,
    Waiting,
    Mandatory,
    DownloadOrApi,
    OpenFormat,
}

static INDICATORS: LazyLock<[u64; 4]> = LazyLock::new(|| {
    ["machine_readable", "dcat_ap_compliance", "download_url", "access_url_status"]
        .map(|name| Indicator::bit(name).map_or(0, |bit| 1 << bit))
});

impl Figure {
    /// All figures in their order, with their names in the API.
    pub(crate) const ALL: [(Self, &str); 23] = [
        (Self::Datasets, "datasets"),
        (Self::Open, "open"),
        (Self::MachineReadable, "machine_readable"),
        (Self::Reusable, "open_and_machine_readable"),
        (Self::Scheduled, "scheduled"),
        (Self::Fresh, "fresh"),
        (Self::Licensed, "licensed"),
        (Self::Compliant, "dcat_ap"),
        (Self::DownloadUrl, "download_url"),
        (Self::AccessUrl, "access_url"),
        (Self::HighValue, "high_value"),
        (Self::Geospatial, "geospatial"),
        (Self::Environment, "environment"),
        (Self::Meteorological, "meteorological"),
        (Self::Statistics, "statistics"),
        (Self::Companies, "companies"),
        (Self::Mobility, "mobility"),
        (Self::Reuses, "reuses"),
        (Self::Answered, "requests_answered"),
        (Self::Waiting, "requests_waiting"),
        (Self::Mandatory, "dcat_ap_mandatory"),
        (Self::DownloadOrApi, "download_or_api"),
        (Self::OpenFormat, "open_format"),
    ];

    pub(crate) fn label(self, language: Language) -> &'static str {
        let label = match self {
            Self::Datasets => words("Datamängder", "Datasets"),
            Self::Open => words("Med öppen licens", "With an open licence"),
            Self::MachineReadable => words("Maskinläsbara", "Machine-readable"),
            Self::Reusable => {
                words("Både öppna och maskinläsbara", "Both open and machine-readable")
            }
            Self::Scheduled => {
                words("Med känd tid för nästa uppdatering", "With a known time for the next update")
            }
            Self::Fresh => words("Uppdaterade i tid", "Updated on time"),
            Self::Licensed => words("Med någon licens", "With any licence"),
            Self::Compliant => words(
                "Följer EU:s standard DCAT-AP även i valfria fält",
                "Compliant with DCAT-AP, optional properties included",
            ),
            Self::Mandatory => {
                words("Med allt obligatoriskt i EU:s standard", "With all that DCAT-AP requires")
            }
            Self::DownloadOrApi => {
                words("Med nedladdningsadress eller API", "With a download URL or an API")
            }
            Self::OpenFormat => {
                words("I öppet, maskinläsbart format", "In an open, machine-readable format")
            }
            Self::DownloadUrl => words("Med nedladdningsadress", "With a download URL"),
            Self::AccessUrl => words("Med åtkomstadress", "With an access URL"),
            Self::HighValue => {
                words("Hänvisar till förordning (EU) 2023/138", "Citing Regulation (EU) 2023/138")
            }
            Self::Reuses => words("Rapporterade användningar", "Reported reuses"),
            Self::Answered => words("Besvarade önskemål", "Answered requests"),
            Self::Waiting => words("Önskemål som väntar", "Waiting requests"),
            _ => {
                let found = HIGH_VALUE_CATEGORIES
                    .iter()
                    .find(|category| category.annex_section() == self.category());
                return found.map_or("", |category| category.label(language.tag()));
            }
        };
        label.text(language)
    }

    /// Returns the number of its high-value category, from 1.
    fn category(self) -> Option<u8> {
        (self as u8).checked_sub(Self::HighValue as u8).filter(|section| (1..=6).contains(section))
    }

    /// Returns whether the report's page and table leave it out, because the evidence for Open Data
    /// Maturity has it or one like it.
    pub(crate) const fn is_secondary(self) -> bool {
        matches!(self, Self::Licensed | Self::Compliant | Self::DownloadUrl | Self::AccessUrl)
    }

    /// Returns the figure that it is a share of.
    pub(crate) fn whole(self) -> Option<Self> {
        match self {
            Self::Datasets => None,
            Self::Fresh => Some(Self::Scheduled),
            _ => (self < Self::HighValue || self > Self::Waiting).then_some(Self::Datasets),
        }
    }

    /// Returns whether it counts an entry at a time. `is_waiting` is known for requests.
    pub(crate) fn counts(self, entry: &Facts, is_waiting: Option<bool>, at: Timestamp) -> bool {
        let [readable_mark, compliant_mark, download_mark, access_mark] = *INDICATORS;
        let has_marks = |marks: u64| entry.marks & marks == marks;
        match self {
            Self::Reuses => entry.note == Some(NoteKind::Use),
            Self::Answered => is_waiting == Some(false),
            Self::Waiting => is_waiting == Some(true),
            _ if entry.note.is_some() => false,
            Self::Datasets => true,
            Self::Open => has_marks(1 << Marks::OPEN_LICENCE),
            Self::MachineReadable => has_marks(readable_mark),
            Self::Reusable => has_marks(readable_mark | 1 << Marks::OPEN_LICENCE),
            Self::Scheduled => entry.overdue_at.is_some(),
            Self::Fresh => entry.overdue_at.is_some_and(|overdue_at| at <= overdue_at),
            Self::Licensed => entry.has_licence,
            Self::Compliant => has_marks(compliant_mark),
            Self::Mandatory => has_marks(1 << Marks::MANDATORY),
            Self::OpenFormat => has_marks(1 << Marks::OPEN_FORMAT),
            Self::DownloadOrApi => {
                entry.distribution_marks & download_mark != 0 || has_marks(1 << Marks::SERVICE)
            }
            Self::DownloadUrl => entry.distribution_marks & download_mark != 0,
            Self::AccessUrl => entry.distribution_marks & access_mark != 0,
            Self::HighValue => has_marks(1 << Marks::HIGH_VALUE),
            // The others are the categories of high-value datasets, each with a bit of its own.
            _ => self.category().is_some_and(|section| (entry.categories >> section) & 1 == 1),
        }
    }
}

/// The figures of one agency at one time. `None` is unknown.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Totals {
    pub(crate) figures: [Option<u32>; Figure::ALL.len()],
    /// The number of datasets that follow each specification.
    pub(crate) specifications: Option<BTreeMap<EntityId, u32>>,
}

impl Totals {
    pub(crate) const ZERO: Self =
        Self { figures: [Some(0); Figure::ALL.len()], specifications: Some(BTreeMap::new()) };

    /// Reads the figures of a summary. One of an earlier release lacks the last figures.
    pub(crate) fn signed(figures: &[u32], specifications: BTreeMap<EntityId, u32>) -> Self {
        let figures = core::array::from_fn(|place| figures.get(place).copied());
        Self { figures, specifications: Some(specifications) }
    }

    pub(crate) const fn get(&self, figure: Figure) -> Option<u32> {
        self.figures[figure as usize]
    }

    pub(crate) fn follows(&self, specification: &EntityId) -> Option<bool> {
        Some(self.specifications.as_ref()?.get(specification).is_some_and(|count| *count > 0))
    }

    /// Returns whether no part is larger than its whole.
    pub(crate) fn is_possible(&self) -> bool {
        let of_notes = Figure::Reuses..=Figure::Waiting;
        let mut of_datasets = Figure::ALL.iter().filter(|(figure, _)| !of_notes.contains(figure));
        of_datasets.all(|(figure, _)| {
            self.get(*figure) <= self.get(figure.whole().unwrap_or(Figure::Datasets))
        })
    }
}
