//! Finds the places, the period and the inhabitants in a population table.
//!
//! Periods are either a column or the headings. Any other column may divide the population, as sex,
//! age and marital status do at Statistics Sweden, or name what each row measures.

use std::collections::BTreeMap;

use dela_catalogue::organisation::Area;
use dela_tables::basis::DayRange;
use dela_tables::specification::PopulationTable;
use dela_tables::{Aggregate, Field, Function, GroupBy, Kind, QueryError, TableFile, plain_cell};

use super::{several_rows, unclear_table};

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
fn closest_period<'t>(texts: impl Iterator<Item = &'t str>, year: i64) -> Option<&'t str> {
    let dated = texts.filter_map(|text| Some((period_in(text)?, text)));
    // Any past period beats a future one. The latest past and the earliest future are the closest.
    let (_, closest) = dated.max_by_key(|(period, _)| {
        let is_past = period.last_year() <= year;
        (is_past, if is_past { period.last } else { -period.last })
    })?;
    Some(closest)
}

fn is_label(field: &Field) -> bool {
    let name = field.key().to_lowercase();
    matches!(field.column().kind(), Kind::Text | Kind::Code)
        || ["kod", "code", "_id"].iter().any(|end| name.ends_with(end))
        || ["kommun", "region", "ålder", "age", "kön"].contains(&&*name)
}

/// Finds the column of inhabitants.
fn count_column<'t>(table: &'t TableFile, time_column: Option<&str>, year: i64) -> Option<&'t str> {
    let numbers = table.fields().iter().filter(|field| {
        field.column().kind() == Kind::Number && !field.is_percent() && !is_label(field)
    });
    let mut candidates: Vec<&str> = numbers
        .map(Field::key)
        .filter(|key| Some(*key) != time_column && !has_word(key, DERIVED))
        .collect();
    if candidates.iter().copied().any(names_inhabitants) {
        candidates.retain(|key| names_inhabitants(key));
    }

    // If the headings are periods, the closest one is meant.
    let wanted_period = closest_period(candidates.iter().copied(), year).and_then(period_in);
    candidates.retain(|key| period_in(key) == wanted_period);
    if candidates.len() == 1 { candidates.pop() } else { None }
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

fn is_time(field: &Field) -> bool {
    field.is_time() || ["år", "ar", "year", "tid"].contains(&&*field.key().to_lowercase())
}

fn has_filter_on(chosen: &PopulationTable, column: &str) -> bool {
    chosen.filters.keys().any(|name| name.to_lowercase().starts_with(&column.to_lowercase()))
}

/// Returns the filter that selects the chosen period, or else the one closest to `year`.
fn period_filter(
    table: &TableFile,
    chosen: &PopulationTable,
    time_column: &str,
    year: i64,
) -> Result<Option<(String, String)>, QueryError> {
    let periods = table.values(time_column, VALUES_MAX)?;
    let chosen_period = chosen.filters.get(time_column).map(String::as_str);
    let period = chosen_period.or_else(|| closest_period(periods.iter().map(String::as_str), year));
    Ok(period.map(|period| (time_column.to_owned(), period.to_owned())))
}

/// A column of labels, with its distinct values.
struct LabelColumn<'t> {
    key: &'t str,
    values: Vec<String>,
}

fn label_columns<'t>(
    table: &'t TableFile,
    time_column: Option<&str>,
) -> Result<Vec<LabelColumn<'t>>, QueryError> {
    let fields =
        table.fields().iter().filter(|field| is_label(field) && Some(field.key()) != time_column);
    let mut labels = Vec::new();
    for key in fields.take(LABELS_MAX).map(Field::key) {
        labels.push(LabelColumn { key, values: table.values(key, VALUES_MAX)? });
    }
    Ok(labels)
}

/// Returns the column that names the most publishers' areas.
fn place_column<'l, 't>(
    labels: &'l [LabelColumn<'t>],
    publishers: &BTreeMap<&str, Area>,
) -> Option<&'l LabelColumn<'t>> {
    let divides_population =
        |label: &LabelColumn<'_>| are_all_parts(label.key, &label.values).is_some();
    labels.iter().filter(|label| !divides_population(label)).max_by_key(|label| {
        let areas: Vec<Area> =
            label.values.iter().filter_map(|value| Area::of_label(value)).collect();
        let named_publishers =
            publishers.values().filter(|wanted| areas.iter().any(|area| area.is(wanted)));
        let has_codes = label
            .values
            .iter()
            .any(|value| value.starts_with(|first: char| first.is_ascii_digit()));
        // A county and its seat may share a name, so the column with more values is the safer one.
        (named_publishers.count(), label.values.len(), has_codes)
    })
}

/// Returns whether a label stands for a whole population among its parts.
fn names_total(label: &str) -> bool {
    has_word(label, TOTALS) || (has_word(label, "män men") && has_word(label, "kvinnor women"))
}

fn no_count_column() -> QueryError {
    unclear_table(
        "Det framgår inte vilken kolumn som har folkmängden.",
        "it is unclear which column of the population table has the inhabitants",
    )
}

fn no_place_column() -> QueryError {
    unclear_table(
        "Befolkningstabellen har ingen kolumn med kommuner.",
        "the population table has no column of municipalities",
    )
}

fn incomplete_parts(column: &str) -> QueryError {
    unclear_table(
        &format!(
            "Värdena för ”{column:.60}” i befolkningstabellen omfattar inte alla invånare en gång."
        ),
        &format!(
            "the values of “{column:.60}” in the population table do not include every inhabitant once"
        ),
    )
}

impl Layout {
    pub(super) fn find(
        table: &TableFile,
        chosen: &PopulationTable,
        publishers: &BTreeMap<&str, Area>,
        year: i64,
    ) -> Result<Self, QueryError> {
        let time_column = table.fields().iter().find(|field| is_time(field)).map(Field::key);
        let count = match &*chosen.column {
            "" => count_column(table, time_column, year),
            name => table.field(name).map(Field::key),
        };
        let count = count.ok_or_else(no_count_column)?;

        let period_filter = match time_column {
            Some(column) => period_filter(table, chosen, column, year)?,
            None => None,
        };
        // Without a column of periods, the heading of the inhabitants may name one.
        let period_text = period_filter.as_ref().map_or(count, |(_, period)| period);
        let year = period_in(period_text).map(DayRange::last_year);

        let labels = label_columns(table, time_column)?;
        let place = place_column(&labels, publishers).ok_or_else(no_place_column)?;
        let mut layout = Self {
            count: count.to_owned(),
            year,
            place: place.key.to_owned(),
            filters: chosen.filters.clone().into_iter().chain(period_filter).collect(),
            parts: 1,
        };

        // If each place has several rows, the other labels may divide its population.
        let selected_rows = table.matching_rows(&layout.request(table)?.query)?.count();
        let is_divided = selected_rows >= 2 * place.values.len();
        for label in &labels {
            if label.key != place.key && !has_filter_on(chosen, label.key) {
                layout.select_whole_population(label.key, &label.values, is_divided)?;
            }
        }
        Ok(layout)
    }

    /// Selects the value of a column that stands for all inhabitants, or else adds up its values.
    fn select_whole_population(
        &mut self,
        column: &str,
        values: &[String],
        is_divided: bool,
    ) -> Result<(), QueryError> {
        let mut totals =
            values.iter().filter(|value| names_inhabitants(value) || names_total(value));
        let total = totals.next();

        let Some(has_all_parts) = are_all_parts(column, values) else {
            // Another kind of column may name what each row measures. It must have just one such value.
            if let Some(total) = total
                && is_divided
                && totals.next().is_none()
            {
                self.filters.push((column.to_owned(), total.clone()));
            }
            return Ok(());
        };

        match total {
            Some(total) => self.filters.push((column.to_owned(), total.clone())),
            None if has_all_parts => self.parts = self.parts.saturating_mul(values.len()),
            None => return Err(incomplete_parts(column)),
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

        let mut areas = Vec::new();
        for row in 0..batch.table().rows() {
            let Ok(parts) = counts.value(row).parse::<usize>() else { continue };
            let Ok(inhabitants) = plain_cell(sums, sums.value(row)).parse::<f64>() else {
                continue;
            };
            // A municipality has zero inhabitants in the years before it was formed.
            if parts < self.parts || !inhabitants.is_normal() {
                continue;
            }

            let Some(area) = Area::of_label(places.value(row)) else { continue };
            // An area with too many rows is listed twice, which makes it ambiguous.
            if parts > self.parts {
                areas.push((area.clone(), inhabitants));
            }
            areas.push((area, inhabitants));
        }
        Ok(areas)
    }
}
