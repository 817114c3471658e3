//! Tables with a period that is missing, doubled or partial, or with a file whose period is unknown.

use dela_protocol::edition::Editions;
use dela_protocol::id::{Digest, EntityId};
use dela_protocol::record::RecordKind;
use dela_protocol::time::Timestamp;

use super::{Problem, quoted};
use crate::ops::health::Localiser;
use crate::publish::periods::day_of;
use crate::publish::{PublishError, Publisher};
use crate::query::calendar::{Calendar, CalendarPeriod, PeriodState, period_label};
use crate::query::file_groups::MultiFileTable;
use crate::query::specifications::DatasetKey;
use crate::query::{Index, IndexError, VersionedCache};

pub(crate) const KIND: &str = "periods";

/// The most periods or files that a problem names.
const NAMED_MAX: usize = 6;

/// A period is exported some days after its end, and is not late before then.
const EXPORT_DAYS: i64 = 10;

/// The faults of the agency's tables, for the last version of its catalogue and the day.
pub(crate) type Faults = VersionedCache<(Digest, i64), (), Vec<Fault>>;

/// The periods of one table that have the same state, or its files without a period.
#[derive(Debug, Clone)]
pub(crate) struct Fault {
    dataset: EntityId,
    table: String,
    state: Option<PeriodState>,
    names: Vec<String>,
    /// Whether the only fault is that nobody has said whether these periods may be added up.
    may_be_snapshots: bool,
}

pub(crate) fn find(
    index: &Index,
    publisher: &Publisher,
    cache: &Faults,
    now: Timestamp,
    say: Localiser,
) -> Result<Vec<Problem>, PublishError> {
    let Some(catalogue) = index.reader().catalogue(&index.own()) else { return Ok(Vec::new()) };
    let today = day_of(now);
    let faults =
        cache.get((catalogue.set.digest(), today), (), || find_faults(index, publisher, today))?;
    Ok(faults
        .iter()
        .map(|fault| fault.problem(&publisher.dataset_title(fault.dataset), say))
        .collect())
}

fn find_faults(
    index: &Index,
    publisher: &Publisher,
    today: i64,
) -> Result<Vec<Fault>, PublishError> {
    let agency = index.own();
    let mut found = Vec::new();
    for record in index.reader().records_of_kind(&agency, RecordKind::Editions) {
        let record = record.map_err(IndexError::from)?;
        let Ok(Editions { dataset, .. }) = Editions::decode(record.body()) else { continue };
        let files = index.public_files(&agency, &dataset)?;
        let groups = index.groups_among(DatasetKey { agency, dataset }, &files)?;

        for table in groups.tables() {
            let proposed = publisher.review().proposed_calendar(&groups, &table)?;
            found.extend(table_faults(dataset, &table, proposed.as_ref(), today));
        }
    }
    Ok(found)
}

/// Returns the faults of one table, by its stated calendar or else by the `proposed` one.
fn table_faults(
    dataset: EntityId,
    table: &MultiFileTable,
    proposed: Option<&Calendar>,
    today: i64,
) -> Vec<Fault> {
    let Some(calendar) = table.calendar.as_ref().or(proposed) else { return Vec::new() };
    let fault = |state, names| Fault {
        dataset,
        table: table.name.clone(),
        state,
        names,
        may_be_snapshots: false,
    };

    let mut faults = Vec::new();
    if proposed.is_some_and(|proposal| proposal.has_snapshots) {
        faults.push(Fault { may_be_snapshots: true, ..fault(None, Vec::new()) });
    }
    let periods = calendar.periods();
    for state in [PeriodState::Missing, PeriodState::Partial, PeriodState::Doubled] {
        let latest_first = periods.iter().rev();
        let faulty =
            latest_first.filter(|period| period.state == state && needs_person(period, today));
        let labels: Vec<String> = faulty.map(|period| period_label(period.days)).collect();
        if !labels.is_empty() {
            faults.push(fault(Some(state), labels));
        }
    }
    // A fault without a state lists the files whose period is unknown.
    if table.calendar.is_some() && !calendar.undated.is_empty() {
        faults.push(fault(None, calendar.undated.clone()));
    }
    faults
}

/// Returns whether somebody must correct or confirm a period.
fn needs_person(period: &CalendarPeriod<'_>, today: i64) -> bool {
    let mut short_parts = period.parts.iter().filter(|part| part.is_short());
    let has_overdue_short_part =
        short_parts.any(|part| !part.is_confirmed && part.period.last + EXPORT_DAYS < today);
    match period.state {
        PeriodState::Whole => false,
        // A short part may lack whole periods, as the year to date does.
        PeriodState::Partial | PeriodState::Missing => {
            has_overdue_short_part || period.parts.is_empty()
        }
        PeriodState::Doubled => true,
    }
}

impl Fault {
    fn problem(&self, title: &str, say: Localiser) -> Problem {
        let dataset = self.dataset;
        let title = quoted(title);
        let mut names = quoted(&self.names[..self.names.len().min(NAMED_MAX)].join(", "));
        if self.names.len() > NAMED_MAX {
            names = format!("{names} … ({})", self.names.len());
        }

        let (cause, remedy) = match self.state {
            _ if self.may_be_snapshots => (
                say.of(
                    format!("Filerna i ”{title}” räknas ihop, men ser ut att visa läget för var sin period."),
                    format!("The files of \"{title}\" are added up, but look like snapshots of one period each."),
                ),
                say.of(
                    "Ange på datamängdens sida om perioderna får räknas ihop.",
                    "State on the dataset's page whether the periods may be added up.",
                ),
            ),
            Some(PeriodState::Partial) => (
                say.of(
                    format!("”{title}” har bara en del av {names}, så summor blir för låga."),
                    format!("\"{title}\" has only a part of {names}, so sums are too low."),
                ),
                say.of(
                    "Ladda upp hela perioden i filens ställe, eller ange på datamängdens sida att den är hel.",
                    "Upload the whole period in the file's place, or state on the dataset's page that it is whole.",
                ),
            ),
            Some(PeriodState::Doubled) => (
                say.of(
                    format!("”{title}” har flera filer för {names}, så rader kan räknas två gånger."),
                    format!("\"{title}\" has several files for {names}, so rows may be counted twice."),
                ),
                say.of(
                    "Ta bort den felaktiga filen, eller ange på datamängdens sida att filerna kompletterar varandra.",
                    "Remove the wrong file, or state on the dataset's page that the files add to each other.",
                ),
            ),
            Some(_) => (
                say.of(
                    format!("”{title}” saknar {names}, så summor blir för låga."),
                    format!("\"{title}\" is missing {names}, so sums are too low."),
                ),
                say.of(
                    "Ladda upp det som saknas. Om perioden inte hade några rader, låt en annan fils period omfatta den, på datamängdens sida.",
                    "Upload what is missing. If the period had no rows, extend another file's period over it, on the dataset's page.",
                ),
            ),
            None => (
                say.of(
                    format!("I ”{title}” är det okänt vilken period {names} gäller."),
                    format!("In \"{title}\", the period of {names} is unknown."),
                ),
                say.of("Ange perioden på datamängdens sida.", "State the period on the dataset's page."),
            ),
        };
        let command = say.of(
            format!("Du kan också köra `dela table {dataset}`."),
            format!("You can also run `dela table {dataset}`."),
        );
        let state = match self.state {
            Some(state) => state.name(),
            None if self.may_be_snapshots => "kind",
            None => "undated",
        };
        let subject = format!("{dataset} {} {state}", self.table);
        Problem::new(KIND, &subject, cause, format!("{remedy} {command}")).about(dataset)
    }
}
