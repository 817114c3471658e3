//! Decides which role a column can have in a chart.
//!
//! Invariants: identifiers such as codes, years, row numbers and coordinates are never measures,
//! even if they are numeric. Non-additive values are summed only on request.

use crate::column::Column;
use crate::kind::Kind;
use crate::place;

/// What a column can be in a chart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Days, months or years.
    Time,
    /// Whole numbers in an order, such as ages.
    Scale,
    /// Groups of rows.
    Category,
    /// Amounts.
    Measure,
    /// Nothing: prose, names of rows, coordinates.
    Other,
}

/// Of which rows the sum of amounts says something.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Adds {
    /// Of all.
    Always,
    /// Of one period: trips per day at each stop, and not over two months.
    WithinPeriods,
    /// Of none: shares, and what is measured at a moment.
    Never,
}

/// The longest value of a category in bytes, on average: others are prose.
const CATEGORY_BYTES_MAX: usize = 80;

/// Beyond this a number with a fraction has none left, and nobody has so much of anything: it
/// names something, or was made to go wrong.
const DRAWN_MAX: f64 = 1e15;

/// Words for whole numbers along which others are measured.
const SCALES: [&str; 12] = [
    "ålder", "age", "månad", "month", "vecka", "week", "dag", "day", "timme", "hour", "årskurs",
    "kvartal",
];

/// Words for what can be added up.
const AMOUNTS: [&str; 45] = [
    "tot",
    "antal",
    "count",
    "number",
    "summa",
    "sum",
    "total",
    "totalt",
    "belopp",
    "amount",
    "kostnad",
    "kostnader",
    "cost",
    "kr",
    "sek",
    "tkr",
    "mkr",
    "mnkr",
    "eur",
    "intäkter",
    "utgifter",
    "omsättning",
    "befolkning",
    "folkmängd",
    "invånare",
    "population",
    "personer",
    "persons",
    "resor",
    "trips",
    "passager",
    "påstigande",
    "besök",
    "visits",
    "fall",
    "cases",
    "döda",
    "deaths",
    "ton",
    "tonnes",
    "kg",
    "kwh",
    "mwh",
    "gwh",
    "ha",
];

/// Words for what does not add up: shares, and what is measured at a moment or a place.
const STATES: [&str; 54] = [
    "radius",
    "diameter",
    "avstånd",
    "distance",
    "per",
    "andel",
    "procent",
    "percent",
    "share",
    "medel",
    "medelvärde",
    "genomsnitt",
    "snitt",
    "mean",
    "average",
    "median",
    "index",
    "kvot",
    "ratio",
    "rate",
    "temperatur", // typos: svenska
    "temp",
    "temperature",
    "halt",
    "nivå",
    "level",
    "höjd",
    "height",
    "djup",
    "depth",
    "tjocklek",
    "thickness",
    "längd",
    "length",
    "bredd",
    "width",
    "hastighet",
    "speed",
    "tryck",
    "pressure",
    "ålder",
    "age",
    "pris", // typos: svenska
    "price",
    "poäng",
    "score",
    "betyg",
    "ph",
    "grader",
    "kw",
    "mm",
    "cm",
    "m",
    "km",
];

/// Words in the names of numbers that count rows.
const ROW_NUMBERS: [&str; 8] = ["id", "nr", "no", "rad", "row", "index", "fid", "objectid"];

/// Returns the words of a column's name and unit, in small letters.
fn words(column: &Column) -> Vec<String> {
    let text = format!("{} {}", column.name(), column.unit().unwrap_or_default()).to_lowercase();
    let words = text.split(|character: char| !character.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

fn is_one_of(words: &[String], known: &[&str]) -> bool {
    words.iter().any(|word| known.contains(&word.as_str()))
}

impl Column {
    /// Returns what it can be in a chart.
    pub fn role(&self) -> Role {
        let different = self.ranked as usize;
        if different < 2 {
            return Role::Other;
        }
        match self.kind {
            Kind::Date => Role::Time,
            Kind::Number => self.role_of_numbers(),
            Kind::Text | Kind::Code | Kind::Boolean => {
                let is_prose = self.values.text.len() > different * CATEGORY_BYTES_MAX;
                if is_prose { Role::Other } else { Role::Category }
            }
            Kind::Geometry => Role::Other,
        }
    }

    fn role_of_numbers(&self) -> Role {
        let words = words(self);
        let (rows, different) = (self.codes.len(), self.ranked as usize);
        let is_beyond = |(least, greatest): (f64, f64)| -least > DRAWN_MAX || greatest > DRAWN_MAX;
        if place::is_coordinate(self) || self.extent().is_some_and(is_beyond) {
            return Role::Other;
        }
        let Some((least, greatest)) = self.extent().filter(|_| self.is_whole()) else {
            return Role::Measure;
        };
        #[expect(clippy::cast_precision_loss, reason = "columns have far fewer than 2^52 values")]
        let (rows_with_each, is_gapless) =
            (rows / different, greatest - least + 1.0 <= different as f64);
        let is_amount = is_one_of(&words, &AMOUNTS) || self.has_unit();
        if least >= 1500.0 && greatest <= 2200.0 && !words.iter().any(|word| word == "per") {
            let says_so = words
                .iter()
                .any(|word| ["år", "year", "jahr", "anno"].iter().any(|end| word.ends_with(end)));
            if says_so || (is_gapless && different > 2 && !is_amount) {
                return Role::Time;
            }
        }
        if is_one_of(&words, &SCALES) && different <= 150 {
            return Role::Scale;
        }
        if is_amount || is_one_of(&words, &STATES) {
            return Role::Measure;
        }
        let counts_rows = is_gapless || is_one_of(&words, &ROW_NUMBERS);
        if rows_with_each == 1 && rows > 5 && different == rows && counts_rows {
            return Role::Other;
        }
        // Lines 1, 2 and 4 of a bus, or accounts 4010 to 7990: few, and many rows of each.
        let digits = |value: f64| value.log10().floor();
        let is_short_list = different <= 12 && rows_with_each >= 20;
        let has_one_length = least >= 100.0
            && digits(least).total_cmp(&digits(greatest)).is_eq()
            && rows_with_each >= 10;
        if least >= 1.0 && (is_short_list || has_one_length) {
            Role::Category
        } else {
            Role::Measure
        }
    }

    /// Returns of which rows the sum of its numbers says something.
    pub(crate) fn adds(&self) -> Adds {
        const PERIODS: [&str; 14] = [
            "dygn",
            "vardagsdygn",
            "dag",
            "vardag",
            "vecka",
            "månad",
            "år",
            "timme",
            "day",
            "weekday",
            "week",
            "month",
            "year",
            "hour",
        ];
        let words = words(self);
        let per = words.iter().position(|word| word == "per");
        if per
            .and_then(|per| words.get(per + 1))
            .is_some_and(|word| PERIODS.contains(&word.as_str()))
        {
            return Adds::WithinPeriods;
        }
        let is_state = is_one_of(&words, &STATES)
            || self.name().contains(['%', '°', '/'])
            || self.unit().is_some_and(|unit| unit.contains(['%', '°', '/']));
        let is_count = || self.extent().is_some_and(|(least, _)| least >= 0.0) && self.is_whole();
        let adds_up = is_one_of(&words, &AMOUNTS) || (!self.has_unit() && is_count());
        if adds_up && !is_state { Adds::Always } else { Adds::Never }
    }

    /// Returns its greatest number if it is called a total: of several the greatest has all.
    pub(crate) fn greatest_if_total(&self) -> f64 {
        let is_total =
            is_one_of(&words(self), &["total", "totalt", "totala", "tot", "summa", "all"]);
        self.extent().filter(|_| is_total).map_or(0.0, |(_, greatest)| greatest)
    }

    /// Returns whether its name says that it is an amount.
    pub(crate) fn is_named_amount(&self) -> bool {
        is_one_of(&words(self), &AMOUNTS) && self.adds() != Adds::Never
    }

    /// Returns whether it says in what it is measured: `Längd (m)`.
    fn has_unit(&self) -> bool {
        self.unit().is_some() || self.name().trim_end().ends_with([')', ']'])
    }

    /// Returns its least and its greatest number.
    pub(crate) fn extent(&self) -> Option<(f64, f64)> {
        self.number(0).zip(self.number(self.ranked.checked_sub(1)?))
    }

    fn is_whole(&self) -> bool {
        (0..self.ranked).all(|code| self.number(code).is_some_and(|number| number.fract() == 0.0))
    }
}
