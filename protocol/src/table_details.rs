//! An agency's signed statement of the addresses and the periods of a dataset's tables.
//!
//! It adds to the dataset's [`FileGrouping`](crate::file_grouping::FileGrouping), whose body cannot
//! be extended. Releases up to 0.5.0 store and forward it as a record of an unknown kind.
//!
//! Invariants:
//! - It has no cell value and no file name, because those releases cannot erase it.
//! - A record of this kind is valid whatever its body. Readers ignore a body that cannot be decoded.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};

use crate::codec::{self, CodecError};
use crate::edition::is_file_name;
use crate::id::{AgencyId, Digest, EntityId};
use crate::limits::TABLE_DETAILS_BYTES_MAX;
use crate::record::{LaterKind, Record, RecordKind, Statement};

/// The first and the last day of a period, counted from 1 January 1970.
pub type Days = (i64, i64);

/// The days that a period may have: the years 1700 to 2200.
pub const DAYS: core::ops::RangeInclusive<i64> = -98_615..=84_370;

/// The body of a record of kind [`TableDetails::KIND`].
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TableDetails {
    /// The dataset.
    pub dataset: EntityId,
    /// The tables of its grouping that have an address of their own, or a calendar.
    pub tables: Vec<DetailedTable>,
    /// The addresses of files that were renamed, each with the hash of the file's present name.
    pub moved: Vec<(Digest, Digest)>,
}

/// The details of one multi-file table.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct DetailedTable {
    /// Its name in the grouping.
    pub name: String,
    /// The address that its first file had while it was alone.
    pub address: Option<Digest>,
    /// Its periods, if the publisher has stated them.
    pub calendar: Option<StatedCalendar>,
    /// Whether the publisher has stated that its files are not periods.
    pub has_no_periods: bool,
}

/// The periods of a table's parts.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct StatedCalendar {
    /// The length of a period.
    pub length: PeriodLength,
    /// Whether each part is a snapshot, which must not be added to the others. The grouping then
    /// lists the parts as separate files, so that earlier releases do not merge them.
    pub has_snapshots: bool,
    /// The parts. Those that the dataset does not have are ignored.
    pub parts: Vec<StatedPart>,
}

/// The period of one file.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[non_exhaustive]
pub struct StatedPart {
    /// The hash of its name.
    pub file: Digest,
    /// Its period, unless that is unknown.
    pub period: Option<Days>,
    /// The days of the period that its rows cover, if those are not all.
    pub covered: Option<Days>,
    /// Whether a person has seen that it is short, or that it shares its period with another part.
    pub is_confirmed: bool,
}

/// The length of a table's periods.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
#[non_exhaustive]
pub enum PeriodLength {
    /// One day.
    Day,
    /// Seven days.
    Week,
    /// A calendar month.
    Month,
    /// Three months.
    Quarter,
    /// Twelve months, which need not begin in January.
    Year,
}

impl PeriodLength {
    /// All lengths, the shortest first.
    pub const ALL: [Self; 5] = [Self::Day, Self::Week, Self::Month, Self::Quarter, Self::Year];

    /// Returns its name in the API and on the command line.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Day => "day",
            Self::Week => "week",
            Self::Month => "month",
            Self::Quarter => "quarter",
            Self::Year => "year",
        }
    }

    /// Returns the length with this name.
    pub fn from_name(name: &str) -> Option<Self> {
        Self::ALL.into_iter().find(|length| length.name() == name)
    }
}

impl StatedCalendar {
    /// Creates a calendar without parts.
    pub const fn new(length: PeriodLength, has_snapshots: bool) -> Self {
        Self { length, has_snapshots, parts: Vec::new() }
    }
}

impl StatedPart {
    /// Creates a part whose period is unknown.
    pub const fn new(file: Digest) -> Self {
        Self { file, period: None, covered: None, is_confirmed: false }
    }

    /// Returns whether the period is within the supported days, and the covered days are within it.
    fn is_valid(&self) -> bool {
        let is_within = |(first, last): Days, (earliest, latest): Days| {
            earliest <= first && first <= last && last <= latest
        };
        let Some(period) = self.period else { return self.covered.is_none() };
        let supported_days = (*DAYS.start(), *DAYS.end());
        is_within(period, supported_days)
            && self.covered.is_none_or(|covered| is_within(covered, period))
    }
}

type WirePart = (Digest, Option<Days>, Option<Days>, bool);
type WireCalendar = (PeriodLength, bool, Vec<WirePart>);
type WireTable = (String, Option<Digest>, Option<WireCalendar>, bool);

impl DetailedTable {
    fn to_wire(&self) -> WireTable {
        let calendar = self.calendar.as_ref().map(|calendar| {
            let parts = calendar.parts.iter();
            let parts = parts.map(|part| (part.file, part.period, part.covered, part.is_confirmed));
            (calendar.length, calendar.has_snapshots, parts.collect())
        });
        (self.name.clone(), self.address, calendar, self.has_no_periods)
    }

    fn from_wire((name, address, calendar, has_no_periods): WireTable) -> Self {
        let part = |(file, period, covered, is_confirmed)| StatedPart {
            file,
            period,
            covered,
            is_confirmed,
        };
        let calendar = calendar.map(|(length, has_snapshots, parts)| StatedCalendar {
            length,
            has_snapshots,
            parts: parts.into_iter().map(part).collect(),
        });
        Self { name, address, calendar, has_no_periods }
    }
}

impl TableDetails {
    /// The record kind.
    pub const KIND: RecordKind = LaterKind::TableDetails.record_kind();

    /// Creates a body that states nothing.
    pub const fn new(dataset: EntityId) -> Self {
        Self { dataset, tables: Vec::new(), moved: Vec::new() }
    }

    /// Returns the IRI of a dataset's record.
    pub fn iri(dataset: &EntityId) -> String {
        format!("urn:dela:table-details:{dataset}")
    }

    /// Returns the entity of a dataset's record.
    pub fn entity(agency: &AgencyId, dataset: &EntityId) -> EntityId {
        EntityId::of(agency, &Self::iri(dataset))
    }

    /// Returns the body of a record, if it is a valid one for the record's entity.
    pub fn of(record: &Record) -> Option<Self> {
        if record.kind() != Self::KIND {
            return None;
        }
        let details = Self::decode(record.body()).ok()?;
        (Self::entity(&record.agency(), &details.dataset) == record.entity()).then_some(details)
    }

    /// Returns the details of the table with this name.
    pub fn table(&self, name: &str) -> Option<&DetailedTable> {
        self.tables.iter().find(|table| table.name == name)
    }

    /// Returns the canonical encoding.
    pub fn encode(&self) -> Vec<u8> {
        let tables: Vec<_> = self.tables.iter().map(DetailedTable::to_wire).collect();
        codec::encode(&(&self.dataset, tables, &self.moved))
    }

    /// Decodes a body.
    ///
    /// # Errors
    ///
    /// Fails if the bytes are malformed or too many, if a name or a period is invalid, or if a table
    /// or a file is listed twice.
    pub fn decode(bytes: &[u8]) -> Result<Self, CodecError> {
        let (dataset, tables, moved): (_, Vec<WireTable>, _) =
            codec::decode(bytes, TABLE_DETAILS_BYTES_MAX)?;
        let tables: Vec<_> = tables.into_iter().map(DetailedTable::from_wire).collect();

        let mut seen_names = BTreeSet::new();
        let are_names_valid =
            tables.iter().all(|table| is_file_name(&table.name) && seen_names.insert(&table.name));

        let mut seen_files = BTreeSet::new();
        let calendars = tables.iter().filter_map(|table| table.calendar.as_ref());
        let mut parts = calendars.flat_map(|calendar| &calendar.parts);
        if !are_names_valid || !parts.all(|part| part.is_valid() && seen_files.insert(part.file)) {
            return Err(CodecError::Invalid("an invalid or repeated table, file or period"));
        }
        Ok(Self { dataset, tables, moved })
    }

    /// Returns the statement that publishes it.
    pub fn statement(&self) -> Statement {
        Statement { iri: Self::iri(&self.dataset), kind: Self::KIND, body: self.encode() }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn details_with_one_part_for_days_0_to_30() -> TableDetails {
        let part = StatedPart {
            file: Digest::from_bytes([1; 32]),
            period: Some((0, 30)),
            covered: Some((0, 11)),
            is_confirmed: true,
        };
        let calendar =
            StatedCalendar { length: PeriodLength::Month, has_snapshots: false, parts: vec![part] };
        let table = DetailedTable {
            name: "t".to_owned(),
            calendar: Some(calendar),
            ..DetailedTable::default()
        };
        let moved = vec![(Digest::from_bytes([2; 32]), Digest::from_bytes([4; 32]))];
        TableDetails { dataset: EntityId::from_bytes([3; 16]), tables: vec![table], moved }
    }

    fn parts_mut(body: &mut TableDetails) -> &mut Vec<StatedPart> {
        &mut body.tables[0].calendar.as_mut().unwrap().parts
    }

    #[test]
    fn the_encoding_is_fixed() {
        let details = details_with_one_part_for_days_0_to_30();
        let cbor: [&[u8]; 8] = [
            b"\x83\x50",
            &[3; 16], // the dataset
            b"\x81\x84\x61t\xf6\x83\x65month\xf4\x81\x84\x58\x20",
            &[1; 32], // the part's file
            b"\x82\x00\x18\x1e\x82\x00\x0b\xf5\xf4\x81\x82\x58\x20",
            &[2; 32], // the first file of a move
            b"\x58\x20",
            &[4; 32], // the second file of the move
        ];

        assert_eq!(details.encode(), cbor.concat());
        assert_eq!(TableDetails::decode(&cbor.concat()), Ok(details));
        assert_eq!(TableDetails::KIND.number(), 20);
    }

    #[test]
    fn an_ambiguous_or_oversized_body_is_refused() {
        type Spoil = fn(&mut TableDetails);
        let defects: [(&str, Spoil); 6] = [
            ("an invalid table name", |body| body.tables[0].name = "*".to_owned()),
            ("a file in two parts", |body| {
                let same_file = parts_mut(body)[0].file;
                parts_mut(body).push(StatedPart::new(same_file));
            }),
            ("a reversed period", |body| parts_mut(body)[0].period = Some((30, 0))),
            ("an endless period", |body| parts_mut(body)[0].period = Some((0, i64::MAX))),
            ("coverage beyond the period", |body| parts_mut(body)[0].covered = Some((0, 31))),
            ("too many bytes", |body| {
                body.moved = vec![body.moved[0]; TABLE_DETAILS_BYTES_MAX / 64];
            }),
        ];

        for (defect, spoil) in defects {
            let mut body = details_with_one_part_for_days_0_to_30();
            spoil(&mut body);
            assert!(TableDetails::decode(&body.encode()).is_err(), "{defect}");
        }
    }
}
