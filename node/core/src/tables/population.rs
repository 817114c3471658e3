//! Reads the number of inhabitants of each publisher from a population table.
//!
//! The table has a column of municipal codes or names, and either a column of years or one column for
//! each year. Invariant: rows are never added up, and an ambiguous table is refused.

use std::collections::{BTreeMap, BTreeSet};

use dela_catalogue::municipalities;
use dela_tables::specification::PopulationTable;
use dela_tables::{
    Column, Field, Kind, QueryError, Refusal, Role, Sentence, TableFile, plain_cell,
};

/// The most rows and text of one year. Sweden has 290 municipalities and 2,523 districts.
const ROWS_MAX: usize = 5_000;
const BYTES_MAX: usize = 4 * 1024 * 1024;

/// Parts of the usual names of a column of inhabitants.
const COUNT_NAMES: [&str; 7] =
    ["folkmängd", "folkmangd", "invånare", "invanare", "befolkning", "population", "inhabitants"];

/// The inhabitants in one year.
#[derive(Debug, Default, PartialEq)]
#[non_exhaustive]
pub struct Population {
    /// The year, if the table states it.
    pub year: Option<u32>,
    /// The name of the column that was read.
    pub column: String,
    /// By publisher. One that the table lacks is absent.
    pub inhabitants: BTreeMap<String, f64>,
}

/// Returns the only year in a text such as `2025` or `Folkmängd 2025-12-31`.
fn year_in(text: &str) -> Option<u32> {
    let mut years = text
        .split(|it: char| !it.is_ascii_digit())
        .filter_map(|it| it.parse().ok())
        .filter(|it| (1900..2200).contains(it));
    years.next().filter(|_| years.next().is_none())
}

/// Chooses the last of the texts that is not after `year`, or else the first.
fn closest<'t>(texts: impl Iterator<Item = &'t str>, year: u32) -> Option<&'t str> {
    let dated = texts.filter_map(|text| Some((year_in(text)?, text)));
    Some(dated.max_by_key(|(own, _)| (*own <= year, u32::MAX - own.abs_diff(year)))?.1)
}

/// Returns the form in which places are compared: a municipality's code, or else the bare name.
fn place(text: &str) -> String {
    let name = text.trim().trim_start_matches(|it: char| it.is_ascii_digit()).trim_start();
    if name.is_empty() {
        return format!("{:0>4}", text.trim());
    }
    let bare = || {
        name.to_lowercase()
            .trim_end_matches(" kommun")
            .trim_end_matches(" stad")
            .trim_end_matches('s')
            .to_owned()
    };
    municipalities::of_publisher(name).map_or_else(bare, |it| it.code.to_owned())
}

fn unclear(swedish: &str, english: &str) -> QueryError {
    let sentence = |swedish: &str, english: &str| Sentence {
        swedish: swedish.to_owned(),
        english: english.to_owned(),
    };
    let hint = sentence(
        "Den som valde tabellen kan ange kolumn och filter.",
        "the operator or author who chose it can state its column and filters",
    );
    QueryError::Refused(Refusal { message: sentence(swedish, english), hint: Some(hint) })
}

/// Finds the column of inhabitants.
fn count_column<'t>(table: &'t TableFile, time: Option<&str>, year: u32) -> Option<&'t str> {
    let is_count = |it: &&Field| {
        it.column().kind() == Kind::Number && Some(it.key()) != time && !it.is_percent()
    };
    let mut keys: Vec<&str> = table.fields().iter().filter(is_count).map(Field::key).collect();
    let is_named = |key: &&str| COUNT_NAMES.iter().any(|name| key.to_lowercase().contains(name));
    if keys.iter().any(is_named) {
        keys.retain(is_named);
    }
    let best = closest(keys.iter().copied(), year).and_then(year_in);
    keys.retain(|key| year_in(key) == best);
    keys.pop().filter(|_| keys.is_empty())
}

impl Population {
    /// Reads the figures of `year`, or of the closest year before it. It reads the disk.
    pub fn read(
        table: &TableFile,
        chosen: &PopulationTable,
        publishers: &BTreeSet<&str>,
        year: u32,
    ) -> Result<Self, QueryError> {
        let is_time = |it: &&Field| {
            it.role() == Role::Time
                || ["år", "ar", "year", "tid"].contains(&&*it.key().to_lowercase())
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
        let periods = time.map(|key| table.values(key, ROWS_MAX)).transpose()?.unwrap_or_default();
        let stated = time.and_then(|key| chosen.filters.get(key)).map(String::as_str);
        let period = stated.or_else(|| closest(periods.iter().map(String::as_str), year));
        let filters = chosen.filters.iter().map(|(name, value)| (&**name, &**value));
        let mut request = table.request(filters.chain(time.zip(period)))?;
        request.query.limit = usize::MAX;
        let several = || {
            unclear(
                "Befolkningstabellen har flera rader för samma plats och år.",
                "the population table has several rows for one place and year",
            )
        };
        let cursor =
            Some(table.run(&request)?).filter(|it| it.total() <= ROWS_MAX).ok_or_else(several)?;
        let batch = cursor.into_batch(BYTES_MAX)?.ok_or_else(several)?;
        let (rows, wanted) =
            (batch.table(), publishers.iter().map(|it| (*it, place(it))).collect::<Vec<_>>());
        let found = |column: &Column| {
            let places: Vec<String> =
                (0..rows.rows()).map(|row| place(column.value(row))).collect();
            let rows_of = |own: &String| {
                (0..places.len()).filter(|row| places[*row] == *own).collect::<Vec<_>>()
            };
            wanted
                .iter()
                .map(|(name, own)| (*name, rows_of(own)))
                .filter(|it| !it.1.is_empty())
                .collect::<Vec<_>>()
        };
        // Years and small counts look like municipal codes.
        let names = rows
            .columns()
            .iter()
            .filter(|it| matches!(it.kind(), Kind::Text | Kind::Code) && Some(it.key()) != time);
        let best = names
            .take(8)
            .map(found)
            .max_by_key(|it| (it.len(), it.iter().all(|it| it.1.len() == 1)));
        let mut inhabitants = BTreeMap::new();
        for (name, own) in best.unwrap_or_default() {
            let [row] = own[..] else { return Err(several()) };
            let number =
                rows.column(count).and_then(|it| plain_cell(it, it.value(row)).parse::<f64>().ok());
            inhabitants.extend(
                number.filter(|it| it.is_finite() && *it > 0.0).map(|it| (name.to_owned(), it)),
            );
        }
        Ok(Self { year: year_in(period.unwrap_or(count)), column: count.to_owned(), inhabitants })
    }

    /// Returns a publisher and the ten closest in size, among those with half to twice its inhabitants.
    pub fn similar_to(&self, publisher: &str) -> BTreeSet<&str> {
        let Some(own) = self.inhabitants.get(publisher) else { return BTreeSet::new() };
        let mut all: Vec<_> =
            self.inhabitants.iter().map(|(name, it)| ((it / own).log2().abs(), &**name)).collect();
        all.sort_by(|one, other| {
            one.0.total_cmp(&other.0).then((other.1 == publisher).cmp(&(one.1 == publisher)))
        });
        all.into_iter().take(11).filter(|it| it.0 <= 1.0).map(|it| it.1).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(file: &str, chosen: &PopulationTable) -> Result<(Option<u32>, Vec<f64>), String> {
        let table = TableFile::of(
            &dela_tables::read(file.as_bytes(), dela_tables::Hint::default()).unwrap()[0],
        );
        let read = Population::read(
            &table,
            chosen,
            &["Göteborgs Stad", "Upplands Väsby kommun", "Provverket"].into(),
            2025,
        );
        read.map(|it| (it.year, it.inhabitants.into_values().collect()))
            .map_err(|it| it.to_string())
    }

    #[test]
    fn the_usual_shapes_give_the_same_figures() {
        for file in [
            "region;år;Folkmängd\n0114 Upplands Väsby;2023;1\n0114 Upplands Väsby;2024;50 000\n1480 Göteborg;2024;600 000\n1480 Göteborg;2026;2\n",
            "Kommun;2023;2024\nUpplands Väsby;49000;50000\nGöteborg;590000;600000\n",
            "kommunkod,areal,Invånare 2024-12-31\n0114,75,50000\n1480,448,600000\n",
        ] {
            assert_eq!(
                read(file, &PopulationTable::default()),
                Ok((Some(2024), vec![600_000.0, 50_000.0])),
                "{file}"
            );
        }
    }

    #[test]
    fn an_ambiguous_table_needs_its_column_and_filters() {
        let (file, mut chosen) = (
            "kommun;kön;antal;ökning\nGöteborg;män;300;2\nGöteborg;totalt;610;5\n",
            PopulationTable::default(),
        );
        assert!(read(file, &chosen).unwrap_err().contains("which column"));
        chosen.column = "antal".to_owned();
        assert!(read(file, &chosen).unwrap_err().contains("several rows"));
        chosen.filters.insert("kön".to_owned(), "totalt".to_owned());
        assert_eq!(read(file, &chosen), Ok((None, vec![610.0])));
    }
}
