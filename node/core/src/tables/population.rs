//! Reads the number of inhabitants of each municipality and county from a population table.
//!
//! Invariants: rows are added only if they are all the parts of a population, such as both sexes. An
//! ambiguous table is refused, and so are numbers that cannot be inhabitants.

mod layout;
#[cfg(test)]
mod tests;

use core::ops::RangeInclusive;
use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::municipalities;
use dela_catalogue::organisation::{Area, Level};
use dela_tables::specification::PopulationTable;
use dela_tables::{QueryError, Refusal, TableFile};

use self::layout::Layout;
use crate::basis::messages::sentence;

/// The inhabitants of an area. The smallest municipality has 2,300, and the largest county 2.5 million.
const PLAUSIBLE: RangeInclusive<f64> = 1_000.0..=5_000_000.0;

/// The inhabitants of Sweden, from 1950 on.
const PLAUSIBLE_IN_ALL: RangeInclusive<f64> = 6_900_000.0..=14_000_000.0;

/// The inhabitants in one year.
#[derive(Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Population {
    /// The year, if the table states it.
    pub year: Option<i64>,
    /// The name of the column that was read.
    pub column: String,
    /// By publisher. One that the table lacks is absent.
    pub inhabitants: BTreeMap<String, f64>,
    /// All areas of the table.
    pub(super) areas: Vec<(Area, f64)>,
}

fn unclear_table(swedish: &str, english: &str) -> QueryError {
    let hint = sentence(
        "Den som valde tabellen kan ange kolumn och filter.",
        "the operator or author who chose it can state its column and filters",
    );
    QueryError::Refused(Refusal { message: sentence(swedish, english), hint: Some(hint) })
}

fn several_rows() -> QueryError {
    unclear_table(
        "Befolkningstabellen har flera rader för samma plats och år.",
        "the population table has several rows for one place and year",
    )
}

fn is_plausible(count: f64) -> bool {
    PLAUSIBLE.contains(&count) && count.fract() == 0.0
}

impl Population {
    /// Reads the figures of `year`, or of the closest year before it, for the area of each publisher.
    /// It reads the disk.
    pub fn read(
        table: &TableFile,
        chosen: &PopulationTable,
        publishers: &BTreeMap<&str, Area>,
        year: i64,
    ) -> Result<Self, QueryError> {
        let layout = Layout::find(table, chosen, publishers, year)?;
        let areas = layout.read(table)?;
        let mut population =
            Self { year: layout.year, column: layout.count, areas, ..Self::default() };

        for (publisher, area) in publishers {
            if let Some(count) = population.inhabitants_of(area)? {
                population.inhabitants.insert((*publisher).to_owned(), count);
            }
        }

        population.require_plausible()?;
        Ok(population)
    }

    /// A county that the table lacks is the sum of its municipalities.
    fn inhabitants_of(&self, area: &Area) -> Result<Option<f64>, QueryError> {
        match (self.count(area)?, &area.code) {
            (None, Some(code)) if area.level == Level::County => Ok(self.sum_within(code)),
            (count, _) => Ok(count),
        }
    }

    fn count(&self, area: &Area) -> Result<Option<f64>, QueryError> {
        let mut found = self.areas.iter().filter(|(own, _)| own.is(area)).map(|(_, count)| *count);
        let first = found.next();
        if found.next().is_some() { Err(several_rows()) } else { Ok(first) }
    }

    /// Adds up the municipalities whose codes begin with `prefix`, if the table has all of them.
    fn sum_within(&self, prefix: &str) -> Option<f64> {
        let within = municipalities::all().iter().filter(|known| known.code.starts_with(prefix));
        within.map(|known| self.count(&Area::of_label(known.code)?).ok()?).sum()
    }

    /// Fails unless the numbers can be inhabitants. A density or a growth is plausible in a city, so
    /// the other municipalities are checked too.
    fn require_plausible(&self) -> Result<(), QueryError> {
        let municipalities = self
            .areas
            .iter()
            .filter(|(area, _)| area.level == Level::Municipality && area.code.is_some());
        let implausible = municipalities.clone().filter(|(_, count)| !is_plausible(*count)).count();
        let are_most_plausible = 10 * implausible <= municipalities.count();
        let are_publishers_plausible = self.inhabitants.values().copied().all(is_plausible);
        // Every code begins with the empty prefix.
        let is_country_plausible =
            || self.sum_within("").is_none_or(|sum| PLAUSIBLE_IN_ALL.contains(&sum));
        if are_most_plausible && are_publishers_plausible && is_country_plausible() {
            return Ok(());
        }

        let column = &self.column;
        Err(unclear_table(
            &format!(
                "Talen i befolkningstabellens kolumn ”{column:.60}” är inte rimliga som folkmängd."
            ),
            &format!(
                "the column “{column:.60}” of the population table has no plausible numbers of inhabitants"
            ),
        ))
    }

    /// Returns a publisher and the ten closest in size, among those with half to twice its inhabitants.
    pub fn similar_to(&self, publisher: &str) -> BTreeSet<&str> {
        let Some(own_inhabitants) = self.inhabitants.get(publisher) else { return BTreeSet::new() };

        // Half or twice the inhabitants is a distance of 1.
        let mut by_distance: Vec<_> = self
            .inhabitants
            .iter()
            .map(|(name, count)| ((count / own_inhabitants).log2().abs(), &**name))
            .collect();
        by_distance.sort_by(|(distance, name), (other_distance, other_name)| {
            let itself_first = (*other_name == publisher).cmp(&(*name == publisher));
            distance.total_cmp(other_distance).then(itself_first)
        });

        // These are the publisher itself and ten others.
        let closest = by_distance.into_iter().take(11);
        closest.filter(|(distance, _)| *distance <= 1.0).map(|(_, name)| name).collect()
    }
}
