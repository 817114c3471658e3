//! Finds the places, the period and the inhabitants in a population table.
//!
//! Periods are either a column or the headings. Any other column may divide the population, as sex,
//! age and marital status do at Statistics Sweden, or name what each row measures.

use std::collections::BTreeMap;

use dela_catalogue::organisation::Area;
use dela_tables::basis::DayRange;
use dela_tables::specification::PopulationTable;
use dela_tables::{Aggregate, Field, Function, GroupBy, Kind, QueryError, TableFile, plain_cell};

use super::{several_rows, unclear};

/// The most values of a column. Sweden has 290 municipalities and 2,523 districts.
const VALUES_MAX: usize = 5_000;
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// The most columns of labels that are examined.
const LABELS_MAX: usize = 12;

/// The words for a number of inhabitants.
const INHABITANTS: &str = "folkmängd folkmängden folkmangd invånare invanare invånarantal \
    befolkning befolkningsmängd population inhabitants";

/// The words that make another measure of it, as in "invånare per kvadratkilometer".
const DERIVED: &str =
    "per andel procent förändring ökning growth change density share män kvinnor men women";

/// The words for a whole population among its parts.
const TOTALS: &str = "totalt total tot samtliga alla båda all both";

/// The chosen column, period and rows.
#[derive(Debug)]
pub(super) struct Layout {
    pub(super) count: String,
    pub(super) year: Option<i64>,
    place: String,
    filters: Vec<(String, String)>,
    /// The number of rows that make up one place.
    parts: usize,
}

fn has_word(text: &str, list: &str) -> bool {
    let text = text.to_lowercase();
    text.split(|letter: char| !letter.is_alphabetic())
        .any(|word| list.split(' ').any(|known| known == word))
}

fn names_inhabitants(text: &str) -> bool {
    has_word(text, INHABITANTS) && !has_word(text, DERIVED)
}

/// Returns the only period in a text such as `2025M12` or `Folkmängd 2025-12-31`.
fn period_in(text: &str) -> Option<DayRange> {
    if let Some(period) = DayRange::parse(text, false) {
        return Some(period);
    }

    let words = text
        .split([' ', '_', ',', '(', ')'])
        .map(|word| word.trim_start_matches(char::is_alphabetic));
    let mut periods = words.filter_map(|word| DayRange::parse(word, false));
    let period = periods.next()?;
    periods.next().is_none().then_some(period)
}

/// Chooses the last of the texts that is not after `year`, or else the first.
fn closest<'t>(texts: impl Iterator<Item = &'t str>, year: i64) -> Option<&'t str> {
    let dated = texts.filter_map(|text| Some((period_in(text)?, text)));
    let rank = |period: &DayRange| {
        if period.last_year() <= year { (true, period.last) } else { (false, -period.last) }
    };
    Some(dated.max_by_key(|(period, _)| rank(period))?.1)
}

fn is_label(field: &Field) -> bool {
    let name = field.key().to_lowercase();
    matches!(field.column().kind(), Kind::Text | Kind::Code)
        || ["kod", "code", "_id"].iter().any(|end| name.ends_with(end))
        || ["kommun", "region", "ålder", "age", "kön"].contains(&&*name)
}

/// Finds the column of inhabitants.
fn count_column<'t>(table: &'t TableFile, time: Option<&str>, year: i64) -> Option<&'t str> {
    let numbers = table.fields().iter().filter(|field| {
        field.column().kind() == Kind::Number && !field.is_percent() && !is_label(field)
    });
    let mut keys: Vec<&str> = numbers
        .map(Field::key)
        .filter(|key| Some(*key) != time && !has_word(key, DERIVED))
        .collect();
    if keys.iter().copied().any(names_inhabitants) {
        keys.retain(|key| names_inhabitants(key));
    }

    let best = closest(keys.iter().copied(), year).and_then(period_in);
    keys.retain(|key| period_in(key) == best);
    if keys.len() == 1 { keys.pop() } else { None }
}

/// Returns whether ages such as `0-4 år` and `100+` include everybody exactly once.
fn are_all_ages(labels: &[String]) -> bool {
    let ranges: Option<Vec<_>> = labels.iter().map(|label| age_range(label)).collect();
    let mut ranges = ranges.unwrap_or_default();
    ranges.sort_unstable();

    let mut next_age = 0;
    for (first, last) in ranges {
        if u16::from(first) != next_age {
            return false;
        }
        next_age = u16::from(last) + 1;
    }
    next_age > 100
}

/// Returns the first and the last age of a label such as `0-4 år` or `100+`.
fn age_range(label: &str) -> Option<(u8, u8)> {
    let mut numbers = label
        .split(|letter: char| !letter.is_ascii_digit())
        .filter_map(|digits| digits.parse::<u8>().ok());
    let first = numbers.next()?;
    let is_open = label.contains('+') || label.trim_end_matches(" år").ends_with(['-', '–', 'w']);
    let last = numbers.next().unwrap_or(if is_open { u8::MAX } else { first });
    Some((if label.starts_with('-') { 0 } else { first }, last))
}

/// For a column that divides a population, returns whether its values are all the parts.
fn are_all_parts(column: &str, values: &[String]) -> Option<bool> {
    if has_word(column, "kön kon sex gender") {
        Some(values.len() == 2)
    } else if has_word(column, "civilstånd civilstand marital") {
        Some(values.len() == 4)
    } else {
        has_word(column, "ålder alder åldersgrupp age").then(|| are_all_ages(values))
    }
}

impl Layout {
    pub(super) fn find(
        table: &TableFile,
        chosen: &PopulationTable,
        publishers: &BTreeMap<&str, Area>,
        year: i64,
    ) -> Result<Self, QueryError> {
        let is_time = |field: &&Field| {
            field.is_time() || ["år", "ar", "year", "tid"].contains(&&*field.key().to_lowercase())
        };
        let time = table.fields().iter().find(is_time).map(Field::key);
        let count = match &*chosen.column {
            "" => count_column(table, time, year),
            name => table.field(name).map(Field::key),
        };
        let count = count.ok_or_else(|| {
            unclear(
                "Det framgår inte vilken kolumn som har folkmängden.",
                "it is unclear which column of the population table has the inhabitants",
            )
        })?;

        let periods = match time {
            Some(key) => table.values(key, VALUES_MAX)?,
            None => Vec::new(),
        };
        let stated = time.and_then(|key| chosen.filters.get(key)).map(String::as_str);
        let period = stated.or_else(|| closest(periods.iter().map(String::as_str), year));

        let label_fields =
            table.fields().iter().filter(|field| is_label(field) && Some(field.key()) != time);
        let mut labels = Vec::new();
        for field in label_fields.take(LABELS_MAX) {
            labels.push((field.key(), table.values(field.key(), VALUES_MAX)?));
        }

        // A county and its seat may share a name, so the column with more values is the safer one.
        let places = labels.iter().filter(|(key, values)| are_all_parts(key, values).is_none());
        let place = places.max_by_key(|(_, values)| {
            let areas: Vec<Area> =
                values.iter().filter_map(|value| Area::of_label(value)).collect();
            let found =
                publishers.values().filter(|wanted| areas.iter().any(|area| area.is(wanted)));
            let has_codes =
                values.iter().any(|value| value.starts_with(|first: char| first.is_ascii_digit()));
            (found.count(), values.len(), has_codes)
        });
        let (place, places) = place.ok_or_else(|| {
            unclear(
                "Befolkningstabellen har ingen kolumn med kommuner.",
                "the population table has no column of municipalities",
            )
        })?;

        let period_filter = time.zip(period).map(|(key, value)| (key.to_owned(), value.to_owned()));
        let mut layout = Self {
            count: count.to_owned(),
            year: period_in(period.unwrap_or(count)).map(DayRange::last_year),
            place: (*place).to_owned(),
            filters: chosen.filters.clone().into_iter().chain(period_filter).collect(),
            parts: 1,
        };

        let is_stated = |key: &str| {
            chosen.filters.keys().any(|name| name.to_lowercase().starts_with(&key.to_lowercase()))
        };
        let selected_rows = table.matching_rows(&layout.request(table)?.query)?.count();
        let is_divided = selected_rows >= 2 * places.len();
        for (key, values) in labels.iter().filter(|(key, _)| key != place && !is_stated(key)) {
            layout.settle(key, values, is_divided)?;
        }
        Ok(layout)
    }

    /// Selects the value of a column that stands for all inhabitants, or else adds up its values.
    fn settle(
        &mut self,
        column: &str,
        values: &[String],
        is_divided: bool,
    ) -> Result<(), QueryError> {
        let is_complete = are_all_parts(column, values);
        let is_total = |value: &&String| {
            has_word(value, TOTALS)
                || has_word(value, "män men") && has_word(value, "kvinnor women")
        };
        let named: Vec<_> =
            values.iter().filter(|value| names_inhabitants(value) || is_total(value)).collect();

        match (&named[..], is_complete) {
            ([whole], None) if is_divided => {
                self.filters.push((column.to_owned(), (*whole).clone()));
            }
            ([whole, ..], Some(_)) => self.filters.push((column.to_owned(), (*whole).clone())),
            (_, Some(true)) => self.parts = self.parts.saturating_mul(values.len()),
            (_, Some(false)) => {
                return Err(unclear(
                    &format!(
                        "Värdena för ”{column:.60}” i befolkningstabellen omfattar inte alla invånare en gång."
                    ),
                    &format!(
                        "the values of “{column:.60}” in the population table do not include every inhabitant once"
                    ),
                ));
            }
            (_, None) => {}
        }
        Ok(())
    }

    fn request(&self, table: &TableFile) -> Result<dela_tables::Request, QueryError> {
        Ok(table.request(self.filters.iter().map(|(name, value)| (&**name, &**value)))?)
    }

    /// Returns the areas that have a number in each of their rows. An area with too many rows is
    /// listed twice, so that it is ambiguous.
    pub(super) fn read(&self, table: &TableFile) -> Result<Vec<(Area, f64)>, QueryError> {
        let mut request = self.request(table)?;
        request.query.limit = usize::MAX;
        request.groups = vec![GroupBy::new(&self.place, None)];
        request.aggregates = [Function::Sum, Function::Count]
            .map(|function| Aggregate::new(&*self.count, function))
            .into();

        let cursor = table.run(&request)?;
        if cursor.total() > VALUES_MAX {
            return Err(several_rows());
        }
        let batch = cursor.into_batch(BYTES_MAX)?.ok_or_else(several_rows)?;
        let [places, sums, counts] = batch.table().columns() else { return Err(several_rows()) };

        let areas = (0..batch.table().rows()).filter_map(|row| {
            let parts =
                counts.value(row).parse().ok().filter(|parts: &usize| *parts >= self.parts)?;
            // A municipality has zero inhabitants in the years before it was formed.
            let sum = plain_cell(sums, sums.value(row))
                .parse()
                .ok()
                .filter(|sum: &f64| sum.is_normal())?;
            let area = Area::of_label(places.value(row))?;
            let copies = if parts > self.parts { 2 } else { 1 };
            Some(vec![(area, sum); copies])
        });
        Ok(areas.flatten().collect())
    }
}
