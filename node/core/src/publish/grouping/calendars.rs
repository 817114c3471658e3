//! Keeps the stated periods of a dataset's tables in step with their parts.
//!
//! Invariants:
//! - A part's period is signed in the same publication as its edition.
//! - A table gets a calendar only from a person's or a script's statement.

use std::collections::{BTreeMap, BTreeSet};

use dela_protocol::api::TableChange;
use dela_protocol::removal::name_hash;
use dela_protocol::table_details::{PeriodLength, StatedCalendar, StatedPart};
use dela_tables::basis::DayRange;

use super::{Arrival, Editor};
use crate::publish::periods::{Dater, PeriodAnswer, length_of};
use crate::publish::{PublishError, refused};
use crate::query::calendar::{Calendar, DatedPart, parse_period};

/// The value of [`TableChange::periods`] for a table whose files are not periods.
pub const NO_PERIODS: &str = "none";

/// The place of an arriving file in its table's calendar.
#[derive(Debug, Clone, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub(crate) struct Dating {
    /// Whether the table has a stated or a proposed calendar.
    pub(crate) has_calendar: bool,
    /// Whether the table has a stated calendar, in which the file's period is unknown.
    pub(crate) is_undated: bool,
    /// The file with its period.
    pub(crate) part: Option<DatedPart>,
    /// Whether it newly leaves a period that has ended without some of its days.
    pub(crate) is_short: bool,
    /// Whether its period has not ended yet.
    pub(crate) is_running: bool,
    /// Whether the table is stated to have periods that add up, so that no row belongs in two parts.
    pub(crate) adds_up: bool,
    /// The days in the middle of its period that it newly lacks.
    pub(crate) gap: Option<DayRange>,
    /// The other parts whose days it newly has too.
    pub(crate) doubles: Vec<String>,
}

/// Reads a period that a person has written.
pub fn read_period(text: &str) -> Result<DayRange, PublishError> {
    parse_period(text).ok_or_else(|| {
        refused(
            format!("\"{}\" is not a period", text.escape_debug()),
            "write one such as 2025-03, 2025-Q1, 2025, 2024/25 or 2025-03-01/2025-03-15",
        )
    })
}

/// Reads the length of a table's periods. Returns `None` for [`NO_PERIODS`].
pub(super) fn read_length(text: &str) -> Result<Option<PeriodLength>, PublishError> {
    match PeriodLength::from_name(text) {
        None if text != NO_PERIODS => Err(refused(
            format!("\"{}\" is not a length of periods", text.escape_debug()),
            "use day, week, month, quarter, year or none",
        )),
        length => Ok(length),
    }
}

fn to_stated(part: &DatedPart) -> StatedPart {
    let mut stated = StatedPart::new(name_hash(&part.file));
    stated.period = Some(part.period.into());
    stated.covered = part.is_short().then(|| part.covered.into());
    stated.is_confirmed = part.is_confirmed;
    stated
}

/// Finds what an arriving part newly lacks, or newly shares with the `others`. `before` is the part
/// as its previous edition had it.
fn compare_with_calendar(
    mut part: DatedPart,
    before: Option<&DatedPart>,
    others: &Calendar,
    file: &Arrival,
    is_running: bool,
) -> Dating {
    let was_short = before.is_some_and(|old| old.is_short() || old.period != part.period);
    let overlapped_before = |other: &DatedPart| before.is_some_and(|old| old.shares_days(other));
    if file.answer.is_whole {
        part.covered = part.period;
    }

    let overlapping: Vec<_> = others.parts.iter().filter(|other| part.shares_days(other)).collect();
    part.is_confirmed = if part.is_short() {
        file.is_reviewed && !is_running
    } else {
        file.answer.is_whole && !overlapping.is_empty()
    };

    let newly_overlapping =
        overlapping.into_iter().filter(|other| !file.answer.is_whole && !overlapped_before(other));
    Dating {
        has_calendar: true,
        is_running: is_running && part.is_short(),
        is_short: part.is_short() && !is_running && !was_short,
        doubles: newly_overlapping.map(|other| other.file.clone()).collect(),
        part: Some(part),
        ..Dating::default()
    }
}

impl Editor<'_> {
    fn dater(&self) -> Dater<'_> {
        let review = self.review;
        let dataset = self.signed.dataset;
        Dater { review, dataset, files: self.groups.files(), arriving: &self.arriving }
    }

    fn stated_calendar(&self, table: usize) -> Option<&StatedCalendar> {
        self.groups.details.table(&self.tables()[table].name)?.calendar.as_ref()
    }

    /// Returns the names of a table's files.
    fn files_of(&self, table: usize) -> Vec<String> {
        let parts: BTreeSet<_> = self.tables()[table].parts.iter().collect();
        let files =
            self.groups.files().iter().filter(|file| parts.contains(&name_hash(&file.name)));
        files.map(|file| file.name.clone()).collect()
    }

    /// Returns the stated calendar of a table, which may have no file yet. Files that have just joined
    /// it get their proposed periods.
    fn calendar_without(
        &self,
        table: usize,
        excluded_file: &str,
    ) -> Result<Option<Calendar>, PublishError> {
        let Some(stated) = self.stated_calendar(table) else { return Ok(None) };
        let stated_parts: BTreeMap<_, _> =
            stated.parts.iter().map(|part| (part.file, part)).collect();

        let mut names = self.files_of(table);
        names.retain(|name| name != excluded_file);
        let (dated_names, new_names): (Vec<_>, Vec<_>) =
            names.into_iter().partition(|name| stated_parts.contains_key(&name_hash(name)));

        let dated_parts = dated_names
            .iter()
            .map(|name| (name.as_str(), stated_parts.get(&name_hash(name)).copied()));
        let mut calendar = Calendar::new(stated.length, stated.has_snapshots, dated_parts);
        self.dater().extend(&mut calendar, &new_names)?;
        Ok(Some(calendar))
    }

    /// Like [`Self::calendar_without`], with all of the table's files.
    fn whole_calendar(&self, table: usize) -> Result<Option<Calendar>, PublishError> {
        self.calendar_without(table, "")
    }

    /// States a calendar. The parts that it lacks keep their periods, since they may return from the trash.
    fn store_calendar(&mut self, table: usize, calendar: &Calendar) {
        let undated = calendar.undated.iter().map(|name| StatedPart::new(name_hash(name)));
        let new_parts = calendar.parts.iter().map(to_stated).chain(undated);

        let details = self.details_mut(table);
        details.has_no_periods = false;
        let empty = || StatedCalendar::new(calendar.length, calendar.has_snapshots);
        let stated = details.calendar.get_or_insert_with(empty);

        // A new part replaces the stated one of the same file.
        let parts_by_file: BTreeMap<_, _> =
            stated.parts.drain(..).chain(new_parts).map(|part| (part.file, part)).collect();
        stated.parts = parts_by_file.into_values().collect();
    }

    /// Gives periods to the files that have joined a table, and forgets those that have left.
    pub(super) fn complete_calendars(&mut self) -> Result<(), PublishError> {
        for table in 0..self.tables().len() {
            let Some(calendar) = self.whole_calendar(table)? else { continue };
            self.store_calendar(table, &calendar);

            let members: BTreeSet<_> = self.tables()[table].parts.iter().copied().collect();
            if let Some(stated) = &mut self.details_mut(table).calendar {
                stated.parts.retain(|part| members.contains(&part.file));
                // The calendar is the only list of a table's snapshots, so it has the removed ones too.
                let listed: BTreeSet<_> = stated.parts.iter().map(|part| part.file).collect();
                if stated.has_snapshots {
                    stated.parts.extend(members.difference(&listed).copied().map(StatedPart::new));
                    stated.parts.sort_by_key(|part| part.file);
                }
            }
        }
        Ok(())
    }

    /// States the length and the kind of a table's periods. If they change, all periods are proposed again.
    pub(super) fn state_periods(
        &mut self,
        table: usize,
        length: Option<PeriodLength>,
        has_snapshots: Option<bool>,
    ) {
        let details = self.details_mut(table);
        let former_length = details.calendar.as_ref().map(|calendar| calendar.length);
        let had_snapshots =
            details.calendar.as_ref().is_some_and(|calendar| calendar.has_snapshots);
        let has_snapshots = has_snapshots.unwrap_or(had_snapshots);

        details.has_no_periods = length.is_none();
        // A new calendar has no parts, so all periods are proposed again.
        if length != former_length || has_snapshots != had_snapshots {
            details.calendar = length.map(|length| StatedCalendar::new(length, has_snapshots));
        }
    }

    /// Applies the fields of a change that concern periods.
    pub(super) fn change_periods(
        &mut self,
        table: usize,
        change: &TableChange,
    ) -> Result<(), PublishError> {
        if let Some(length) = &change.periods {
            self.state_periods(table, read_length(length)?, change.snapshots);
        } else if change.snapshots.is_some() {
            let length = match self.stated_calendar(table) {
                Some(stated) => Some(stated.length),
                None => {
                    self.dater().propose(&self.files_of(table))?.map(|proposed| proposed.length)
                }
            };
            let hint = "state it too, as in `--periods year`";
            let length =
                length.ok_or_else(|| refused("the length of the periods is unknown", hint))?;
            self.state_periods(table, Some(length), change.snapshots);
        }

        let answered_files: BTreeSet<_> = change.period_of.keys().chain(&change.whole).collect();
        for name in answered_files {
            if self.groups.file(name).is_none() {
                return Err(PublishError::NoFile(name.clone()));
            }
            let given = change.period_of.get(name).map(|text| read_period(text)).transpose()?;
            let period = given.or_else(|| self.stated_part(name).map(|part| part.period));
            let answer = PeriodAnswer { period, is_whole: change.whole.contains(name) };
            self.date(&Arrival { answer, is_reviewed: true, ..Arrival::new(name) })?;
        }
        Ok(())
    }

    fn stated_part(&self, file: &str) -> Option<DatedPart> {
        let parts = &self.stated_calendar(self.table_index_of_file(file)?)?.parts;
        let hash = name_hash(file);
        DatedPart::new(file, parts.iter().find(|part| part.file == hash)?)
    }

    /// Returns the calendar by which an arriving file is judged, without that file.
    fn calendar_for(&self, table: usize, file: &Arrival) -> Result<Option<Calendar>, PublishError> {
        if let Some(stated) = self.calendar_without(table, &file.name)? {
            return Ok(Some(stated));
        }
        let mut others = self.files_of(table);
        others.retain(|name| *name != file.name);

        let is_decided = self.groups.has_decided_periods(&self.tables()[table].name);
        let proposed = if is_decided { None } else { self.dater().propose(&others)? };
        if proposed.is_some() {
            return Ok(proposed);
        }

        // The submitter's period then shows how long the table's periods are.
        let Some(period) = file.answer.period else { return Ok(None) };
        let has_snapshots = false;
        let mut calendar = Calendar::new(length_of(period), has_snapshots, []);
        self.dater().extend(&mut calendar, &others)?;
        Ok(Some(calendar))
    }

    /// Gives an arriving file its period, and returns what the calendar shows about it.
    pub(super) fn date(&mut self, file: &Arrival) -> Result<Dating, PublishError> {
        let name = file.name.as_str();
        let Some(table) = self.table_index_of_file(name) else {
            if file.answer.period.is_some() {
                let reason =
                    format!("\"{name}\" is a part of no table, so it cannot have a period");
                return Err(refused(reason, "name its table too, with `--part-of` or `--add`"));
            }
            return Ok(Dating::default());
        };
        let Some(mut calendar) = self.calendar_for(table, file)? else {
            return Ok(Dating::default());
        };

        let is_stated = self.stated_calendar(table).is_some();
        let mut dating = self.find_period(&calendar, file)?;
        dating.is_undated = is_stated && dating.part.is_none();
        dating.adds_up = is_stated && !calendar.has_snapshots;
        if let Some(part) = &dating.part {
            dating.gap = self.new_gap(&calendar, file, part.period)?;
        }

        // Readers can be told that a part is partial only if the table has a calendar.
        let is_answered =
            file.answer != PeriodAnswer::default() || dating.is_short && file.is_reviewed;
        if is_stated || is_answered {
            match dating.part.clone() {
                Some(part) => calendar.parts.push(part),
                None => calendar.undated.push(name.to_owned()),
            }
            self.store_calendar(table, &calendar);
        }
        Ok(dating)
    }

    fn find_period(&self, others: &Calendar, file: &Arrival) -> Result<Dating, PublishError> {
        let dater = self.dater();
        let mut evidence = dater.evidence(&file.name)?;
        evidence.is_updated = file.previous.is_some();
        let proposed = dater.date(others, &evidence, None)?;
        let previous_part = self.previous_part(others, file)?;
        let stated = if file.is_new_file { None } else { self.stated_part(&file.name) };

        // A correction with the same dates keeps what a person has said about the part.
        let days_of =
            |part: &Option<DatedPart>| part.as_ref().map(|part| (part.period, part.covered));
        let may_have_grown =
            stated.as_ref().is_some_and(|part| part.is_short() && !part.is_confirmed);
        let has_same_days = days_of(&previous_part) == days_of(&proposed) && !may_have_grown;
        let is_unchanged = file.previous.is_none() || has_same_days;
        if stated.is_some() && is_unchanged && file.answer == PeriodAnswer::default() {
            return Ok(Dating { has_calendar: true, part: stated, ..Dating::default() });
        }

        // The submitter's period comes first, then the stated one unless the rows have moved.
        let period = |part: &Option<DatedPart>| part.as_ref().map(|part| part.period);
        let has_moved = proposed.is_some() && period(&previous_part) != period(&proposed);
        let kept_period = if has_moved { None } else { period(&stated) };
        let part = match file.answer.period.or(kept_period) {
            Some(period) => dater.date(others, &evidence, Some(period))?,
            None => proposed,
        };
        let Some(part) = part else {
            return Ok(Dating { has_calendar: true, ..Dating::default() });
        };

        let is_running = evidence.is_running(part.period);
        Ok(compare_with_calendar(part, stated.or(previous_part).as_ref(), others, file, is_running))
    }

    /// Returns a gap in a file's rows that its previous edition did not have.
    fn new_gap(
        &self,
        others: &Calendar,
        file: &Arrival,
        period: DayRange,
    ) -> Result<Option<DayRange>, PublishError> {
        let dater = self.dater();
        if file.answer.is_whole {
            return Ok(None);
        }
        let Some(gap) = dater.gap(others, &dater.evidence(&file.name)?, period)? else {
            return Ok(None);
        };

        let previous_gap = match &file.previous {
            Some(edition) => dater.stored_evidence(&file.name, edition)?.longest_gap(period),
            None => None,
        };
        Ok((previous_gap != Some(gap)).then_some(gap))
    }

    /// Returns the period that would be proposed for the edition that a file had before.
    fn previous_part(
        &self,
        others: &Calendar,
        file: &Arrival,
    ) -> Result<Option<DatedPart>, PublishError> {
        let Some(edition) = &file.previous else { return Ok(None) };
        let mut previous = self.dater().stored_evidence(&file.name, edition)?;
        previous.is_updated = true;
        self.dater().date(others, &previous, None)
    }
}
