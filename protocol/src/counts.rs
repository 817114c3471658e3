//! Usage counts: monthly totals of views, downloads and table queries on an agency's node.
//!
//! Each agency signs the counts from its own node, for all datasets shown there, including those of
//! other agencies. Summed over a federation, they give a lower bound on the usage of a dataset.
//! They are totals and contain no personal data.
//!
//! Invariant: a decoded value lists each dataset and each search once, in byte order.

use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::id::EntityId;
use crate::limits::{
    COUNTED_DATASETS_MAX, COUNTED_SEARCHES_MAX, RECORD_BYTES_MAX, SEARCH_WORDS_BYTES_MAX,
};
use crate::record::{RecordKind, Statement};

/// The body of a record of kind [`RecordKind::Counts`].
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Counts {
    /// The month, as in `2026-12`.
    pub month: String,
    /// The datasets that were viewed or downloaded, by the ids that their agencies gave them.
    pub datasets: Vec<DatasetCounts>,
    /// The combined counts of the datasets that did not fit in the list.
    pub others: Uses,
    /// Searches without results that were common enough to be listed.
    pub searches: Vec<SearchCount>,
}

/// How often a dataset was used.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct DatasetCounts {
    /// The dataset's id.
    pub dataset: EntityId,
    /// The counts by type of use.
    #[serde(flatten)]
    pub uses: Uses,
}

/// Usage counts by type of use.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Uses {
    /// The number of page views.
    pub opened: u64,
    /// The number of file downloads.
    pub files: u64,
    /// The number of table queries.
    pub tables: u64,
}

/// A search that found nothing.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct SearchCount {
    /// The search terms.
    pub words: String,
    /// The number of days in the month on which they were searched for.
    pub days: u8,
}

type WireUses = (u64, u64, u64);
type WireCounts = (String, Vec<(EntityId, WireUses)>, WireUses, Vec<(String, u8)>);

impl Uses {
    /// Adds another set of counts.
    pub fn add(&mut self, other: Self) {
        self.opened = self.opened.saturating_add(other.opened);
        self.files = self.files.saturating_add(other.files);
        self.tables = self.tables.saturating_add(other.tables);
    }

    /// Returns the sum of all types of use.
    pub const fn total(self) -> u64 {
        self.opened.saturating_add(self.files).saturating_add(self.tables)
    }

    const fn to_wire(self) -> WireUses {
        (self.opened, self.files, self.tables)
    }

    const fn of_wire((opened, files, tables): WireUses) -> Self {
        Self { opened, files, tables }
    }
}

/// Returns whether a search is within its limits. `days` counts days within one month.
fn is_valid_search(words: &str, days: u8) -> bool {
    (1..=SEARCH_WORDS_BYTES_MAX).contains(&words.len()) && (1..=31).contains(&days)
}

impl Counts {
    /// Returns the IRI of the counts of a month.
    pub fn iri(month: &str) -> String {
        format!("urn:dela:counts:{month}")
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let datasets = self.datasets.iter();
        let datasets: Vec<_> = datasets.map(|one| (one.dataset, one.uses.to_wire())).collect();
        let searches = self.searches.iter();
        let searches: Vec<_> = searches.map(|one| (one.words.clone(), one.days)).collect();
        let counts: WireCounts = (self.month.clone(), datasets, self.others.to_wire(), searches);
        codec::encode(&counts)
    }

    /// Decodes and validates counts.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are malformed, the month is invalid, or an entry is duplicated, out of
    /// order or outside its limits.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (month, datasets, others, searches): WireCounts =
            codec::decode(bytes, RECORD_BYTES_MAX)?;

        // The strict order also rules out duplicates.
        let are_datasets_valid = datasets.len() <= COUNTED_DATASETS_MAX
            && datasets.is_sorted_by(|(dataset, _), (next, _)| dataset < next);
        let are_searches_valid = searches.len() <= COUNTED_SEARCHES_MAX
            && searches.is_sorted_by(|(words, _), (next, _)| words < next)
            && searches.iter().all(|(words, days)| is_valid_search(words, *days));
        if !(is_month(&month) && are_datasets_valid && are_searches_valid) {
            return Err(CodecError::Invalid("counts that cannot have been counted"));
        }

        let datasets = datasets
            .into_iter()
            .map(|(dataset, uses)| DatasetCounts { dataset, uses: Uses::of_wire(uses) });
        let searches = searches.into_iter().map(|(words, days)| SearchCount { words, days });
        Ok(Self {
            month,
            datasets: datasets.collect(),
            others: Uses::of_wire(others),
            searches: searches.collect(),
        })
    }

    /// Returns the statement that publishes these counts.
    pub fn statement(&self) -> Statement {
        let iri = Self::iri(&self.month);
        Statement { iri, kind: RecordKind::Counts, body: self.encode() }
    }
}

/// Returns whether `text` is a month in the format `2026-12`.
pub(crate) fn is_month(text: &str) -> bool {
    let Some((year, month)) = text.split_once('-') else { return false };
    let are_digits = |part: &str| part.bytes().all(|byte| byte.is_ascii_digit());
    year.len() == 4
        && month.len() == 2
        && are_digits(year)
        && are_digits(month)
        && ("01"..="12").contains(&month)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn valid_counts() -> Counts {
        let uses = Uses { opened: 12, files: 3, tables: 40 };
        let dataset = |byte| DatasetCounts { dataset: EntityId::from_bytes([byte; 16]), uses };
        let search = |words: &str| SearchCount { words: words.to_owned(), days: 5 };
        Counts {
            month: "2026-12".to_owned(),
            datasets: vec![dataset(1), dataset(2)],
            others: Uses { opened: 1, ..Uses::default() },
            searches: vec![search("badvatten"), search("elpriser")],
        }
    }

    #[test]
    fn counts_survive_a_round_trip() {
        assert_eq!(Counts::decode(&valid_counts().encode()), Ok(valid_counts()));
    }

    #[test]
    fn the_total_sums_every_kind_of_use() {
        let uses = Uses { opened: 12, files: 3, tables: 40 };
        let mut sum = Uses::default();

        sum.add(uses);
        sum.add(uses);

        assert_eq!(sum.total(), 110);
    }

    #[test]
    fn impossible_counts_are_rejected() {
        type Spoil = fn(&mut Counts);
        let defects: [(&str, Spoil); 6] = [
            ("a thirteenth month", |counts| counts.month = "2026-13".to_owned()),
            ("a month by name", |counts| counts.month = "december".to_owned()),
            ("unsorted datasets", |counts| counts.datasets.reverse()),
            ("a repeated search", |counts| counts.searches[1] = counts.searches[0].clone()),
            ("more days than a month has", |counts| counts.searches[0].days = 32),
            ("a search without words", |counts| counts.searches[0].words.clear()),
        ];

        for (defect, spoil) in defects {
            let mut counts = valid_counts();
            spoil(&mut counts);
            assert!(Counts::decode(&counts.encode()).is_err(), "{defect}");
        }
    }
}
