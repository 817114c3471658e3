//! Proposes the periods of a table's parts from their rows' dates and their names.
//!
//! Invariant: a proposal is for staff. Readers get only the periods that the publisher has stated.

mod dates;
mod proposal;

use std::sync::Arc;

use dela_protocol::edition::{DataFile, Edition};
use dela_protocol::id::EntityId;
use dela_protocol::table_details::PeriodLength;
use dela_tables::basis::DayRange;

pub(crate) use self::dates::{DatesCache, RowDates};
pub(crate) use self::proposal::{Evidence, day_of, length_of};
use super::PublishError;
use super::review::Review;
use crate::query::calendar::{Calendar, DatedPart};
use crate::query::file_groups::{FileGroups, MultiFileTable};

/// How many of a table's last files decide the length of its periods.
const FILES_FOR_LENGTH: usize = 12;

/// How many other parts show when the rows of a period usually begin and end.
const NEIGHBOURS: usize = 6;

/// What a person or a script states about the period of a part.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub struct PeriodAnswer {
    /// Its period, in place of the proposed one.
    pub period: Option<DayRange>,
    /// Whether it has all rows of its period, or adds to the part that has the others.
    pub is_whole: bool,
}

/// Dates the files of one dataset. Its methods read the disk.
#[derive(Clone, Copy)]
pub(crate) struct Dater<'a> {
    pub(crate) review: &'a Review,
    pub(crate) dataset: EntityId,
    pub(crate) files: &'a [DataFile],
    /// The files whose newest editions are not stored yet.
    pub(crate) arriving: &'a [(String, Arc<RowDates>)],
}

impl<'a> Dater<'a> {
    /// Returns the facts about the newest edition of a file.
    pub(crate) fn evidence(self, name: &str) -> Result<Evidence, PublishError> {
        let file = self.files.iter().find(|file| file.name == name);
        let newest = file.and_then(DataFile::newest);
        let newest = newest.ok_or_else(|| PublishError::NoFile(name.to_owned()))?;
        match self.arriving.iter().find(|(arriving, _)| arriving == name) {
            Some((_, dates)) => Ok(Evidence::new(name, Arc::clone(dates), newest.issued_at)),
            None => self.stored_evidence(name, newest),
        }
    }

    /// Returns the facts about an edition that is stored.
    pub(crate) fn stored_evidence(
        self,
        name: &str,
        edition: &Edition,
    ) -> Result<Evidence, PublishError> {
        let dates = self.review.row_dates(self.dataset, name, edition)?;
        Ok(Evidence::new(name, dates, edition.issued_at))
    }

    /// Places a file among the other parts, in a given period or else in the proposed one.
    pub(crate) fn date(
        self,
        others: &Calendar,
        file: &Evidence,
        period: Option<DayRange>,
    ) -> Result<Option<DatedPart>, PublishError> {
        let Some(period) = period.or_else(|| file.period(others)) else { return Ok(None) };

        let mut covered = period;
        if !others.has_snapshots && file.may_be_short(period) {
            covered = file.covered(period, &self.neighbours(others, period)?);
        }
        Ok(Some(DatedPart { file: file.name.clone(), period, covered, is_confirmed: false }))
    }

    /// Returns the days in the middle of its period that a file lacks, although the other parts do not.
    pub(crate) fn gap(
        self,
        others: &Calendar,
        file: &Evidence,
        period: DayRange,
    ) -> Result<Option<DayRange>, PublishError> {
        let Some(gap) = file.longest_gap(period) else { return Ok(None) };
        if others.has_snapshots {
            return Ok(None);
        }
        Ok(file.is_unusual(gap, &self.neighbours(others, period)?).then_some(gap))
    }

    /// Returns the whole parts that are nearest to a period.
    fn neighbours(
        self,
        others: &Calendar,
        period: DayRange,
    ) -> Result<Vec<(DayRange, Evidence)>, PublishError> {
        let mut whole_parts: Vec<_> = others.parts.iter().filter(|part| !part.is_short()).collect();
        whole_parts.sort_by_key(|part| (part.period.first - period.first).abs());
        let nearest = whole_parts.into_iter().take(NEIGHBOURS);
        nearest.map(|part| Ok((part.period, self.evidence(&part.file)?))).collect()
    }

    /// Adds files to a calendar, each with its proposed period.
    pub(crate) fn extend(
        self,
        calendar: &mut Calendar,
        names: &[String],
    ) -> Result<(), PublishError> {
        let mut files = Vec::new();
        for name in names {
            let file = self.evidence(name)?;
            match file.period(calendar) {
                Some(period) => {
                    calendar.parts.push(DatedPart {
                        file: name.clone(),
                        period,
                        covered: period,
                        is_confirmed: false,
                    });
                    files.push((file, period));
                }
                None => calendar.undated.push(name.clone()),
            }
        }

        // Later parts too show what is usual, so the first one is judged like the others.
        for (file, period) in files.iter().filter(|(file, period)| file.may_be_short(*period)) {
            calendar.parts.retain(|part| part.file != file.name);
            let part = self.date(calendar, file, Some(*period))?;
            calendar.parts.extend(part);
        }
        calendar.parts.sort_by_key(|part| part.period);
        Ok(())
    }

    /// Returns a calendar for these files, if most of them fill one period each.
    pub(crate) fn propose(self, names: &[String]) -> Result<Option<Calendar>, PublishError> {
        let last_names = &names[names.len().saturating_sub(FILES_FOR_LENGTH)..];
        let files =
            last_names.iter().map(|name| self.evidence(name)).collect::<Result<Vec<_>, _>>()?;
        let fits = |length: &PeriodLength| proposal::fits(*length, &files);
        let Some(length) = PeriodLength::ALL.into_iter().find(fits) else {
            return Ok(None);
        };

        let mut calendar = Calendar::new(length, false, []);
        self.extend(&mut calendar, names)?;
        Ok(Some(calendar))
    }

    fn of(review: &'a Review, groups: &'a FileGroups<'_>) -> Self {
        Self { review, dataset: groups.grouping().dataset, files: groups.files(), arriving: &[] }
    }
}

impl Review {
    /// Returns the periods that staff are asked to confirm for one of the agency's tables. There are
    /// none if they have answered, or if its files do not fill one period each.
    pub fn proposed_calendar(
        &self,
        groups: &FileGroups<'_>,
        table: &MultiFileTable,
    ) -> Result<Option<Calendar>, PublishError> {
        if table.named.agency != self.index.own() || groups.has_decided_periods(&table.name) {
            return Ok(None);
        }
        let dater = Dater::of(self, groups);
        let Some(mut calendar) = dater.propose(&table.files)? else { return Ok(None) };
        if let Some(last) = calendar.parts.last() {
            calendar.has_snapshots = !dater.evidence(&last.file)?.has_events(last.period);
        }
        Ok(Some(calendar))
    }
}
