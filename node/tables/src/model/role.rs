//! Proposes the role of a column, and finds values that look like totals.
//!
//! Invariants: a stated role always wins. Names and values are only evidence of a role; they never
//! permit arithmetic. Codes, years, row numbers and coordinates are not proposed as measures.

use crate::text::period::{is_year_span, leading_year};
use std::borrow::Cow;
use std::collections::BTreeSet;

use crate::limits::TOTALS_SEARCHED_MAX;
use crate::model::column::Column;
use crate::model::coordinate_names::is_coordinate;
use crate::model::number_kind::{self, NumberKind};
use crate::schema::{ColumnRole, Status};
use crate::text::kind::Kind;
use crate::text::sentence::{is_listed, trim};

/// The part that a column can play in a chart.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Role {
    /// Days, months or years.
    Time,
    /// Ordered whole numbers, such as ages.
    Scale,
    /// Groups of rows.
    Category,
    /// Quantities.
    Measure,
    /// None: prose, row numbers, coordinates.
    Other,
}

/// Text whose values are longer than this on average, in bytes, is prose.
const CATEGORY_BYTES_MAX: usize = 80;

/// Larger numbers lose digits as floats, and are identifiers rather than quantities.
const DRAWN_MAX: f64 = 1e15;

/// Names of periods.
const PERIODS: &str = "år ar manad läsår termin kvartal månad vecka dag timme tid period \
    year quarter month week day hour time";

/// Words in the names of dates.
const DATES: &str = "datum date dag day tid time tidpunkt timestamp tidsstämpel period månad month \
    från till from to start slut end uppdaterad updated skapad created";

/// Names of ordered whole numbers along which other things are measured.
const SCALES: &str = "ålder age årskurs";

/// Words in the names of row numbers.
const ROW_NUMBERS: &str = "id nr no rad row index fid objectid";

/// Names of columns whose values name the quantity measured in each row.
const CONTENTS: &str = "tabellinnehåll contents variable indikator indicator nyckeltal parameter \
    mått enhet unit variabel parameeter"; // typos: svenska

/// Names of columns that state the currency of each row.
const CURRENCY_NAMES: &str = "valuta valutakod currency";

/// Words that mark a total at either end of a value.
const TOTALS: &str = "total totalt totala totals tot samtliga summa sum insgesamt gesamt riket \
    sammanlagt delsumma totalsumma slutsumma subtotal subtotals totaal totale yhteensä";

/// Words that mark a total at the beginning of a value.
const TOTAL_BEGINNINGS: &str = "alla all hela whole båda bägge both";

/// Words that end the name of a company.
const COMPANY_FORMS: &str =
    "ab aktiebolag hb kb ltd limited plc llp llc inc gmbh oy oyj asa aps bv";

/// Whole values that usually are totals.
const TOTAL_VALUES: [&str; 10] = [
    "world",
    "världen",
    "hela världen",
    "sverige",
    "sweden",
    "hela sverige",
    "kvinnor och män",
    "män och kvinnor",
    "women and men",
    "men and women",
];

/// Countries that are often listed with Sweden, which is then a part.
const COUNTRIES: &str = "finland norge norway danmark denmark tyskland germany polen poland \
    frankrike france syrien syria irak iraq usa kina china utlandet utland europa eu";

fn is_sweden(text: &str) -> bool {
    ["sverige", "sweden"].iter().any(|name| text.trim().eq_ignore_ascii_case(name))
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|character: char| !character.is_alphanumeric()).filter(|word| !word.is_empty())
}

/// The properties of a column's cells from which its role is inferred. A column in memory derives
/// them on demand, and a column that is streamed collects them.
pub(crate) trait Contents {
    /// Returns the number of rows up to the last with a value.
    fn coded_rows(&self) -> usize;
    /// Returns the total length of the distinct values.
    fn text_bytes(&self) -> usize;
    /// Returns the least and the greatest number.
    fn range(&self) -> Option<(f64, f64)>;
    /// Returns whether no number has a fraction.
    fn are_whole(&self) -> bool;
    /// Returns the length of the values, if all are plain digits of the same length.
    fn common_length(&self) -> Option<usize>;
    /// Returns whether every value has a number, or is a short name such as `september`.
    fn may_be_periods(&self) -> bool;
    /// Returns whether every value is a span of years.
    fn are_year_spans(&self) -> bool;
    /// Counts the values that do not look like `KS-2023-17`. The count may stop at `max`.
    fn non_references(&self, max: usize) -> usize;
}

/// The sorted values of a column, in memory or stored.
pub(crate) trait Dictionary {
    /// Returns the column's heading and type.
    fn column(&self) -> &Column;
    /// Returns the number of rows up to the last with a value, and the total length of the values.
    fn sizes(&self) -> (usize, usize);
    /// Returns the value with a code.
    fn value(&self, code: u32) -> Cow<'_, str>;
    /// Counts the ranked values that pass a test once trimmed. The count may stop at `max`.
    fn count(&self, max: usize, test: impl Fn(&str) -> bool) -> usize;
    /// Returns whether the values are known to be whole numbers without parsing them.
    fn has_integers(&self) -> bool;
}

impl Dictionary for Column {
    fn column(&self) -> &Column {
        self
    }

    fn sizes(&self) -> (usize, usize) {
        (self.codes.len(), self.values.text.len())
    }

    fn value(&self, code: u32) -> Cow<'_, str> {
        self.values.text(code).into()
    }

    fn count(&self, max: usize, test: impl Fn(&str) -> bool) -> usize {
        (0..self.ranked).filter(|code| test(trim(self.values.text(*code)))).take(max).count()
    }

    fn has_integers(&self) -> bool {
        let text = self.values.text.as_bytes();
        self.kind == Kind::Number
            && self.number(0).is_some_and(|number| number.fract() == 0.0)
            && memchr::memchr2(b',', b'.', text).or(memchr::memchr2(b'e', b'E', text)).is_none()
    }
}

impl<D: Dictionary> Contents for D {
    fn coded_rows(&self) -> usize {
        self.sizes().0
    }

    fn text_bytes(&self) -> usize {
        self.sizes().1
    }

    fn range(&self) -> Option<(f64, f64)> {
        let column = self.column();
        let number = |code| column.parse(&self.value(code), column.writing);
        number(0).zip(number(column.ranked.checked_sub(1)?))
    }

    fn are_whole(&self) -> bool {
        let column = self.column();
        let number = |text: &str| column.parse(text, column.writing);
        self.has_integers()
            || self.count(1, |text| number(text).is_none_or(|value| value.fract() != 0.0)) == 0
    }

    fn common_length(&self) -> Option<usize> {
        let length = self.value(0).trim().len();
        let differs =
            |text: &str| text.len() != length || !text.bytes().all(|byte| byte.is_ascii_digit());
        (self.count(1, differs) == 0).then_some(length)
    }

    fn may_be_periods(&self) -> bool {
        self.count(1, |text| text.len() > 12 && !has_digit(text)) == 0
    }

    fn are_year_spans(&self) -> bool {
        self.count(1, |text| !is_year_span(text)) == 0
    }

    fn non_references(&self, max: usize) -> usize {
        let is_reference = |text: &str| {
            text.len() > 5
                && !text.bytes().any(|byte| byte == b' ')
                && text.bytes().any(|byte| byte.is_ascii_uppercase())
                && has_digit(text)
        };
        self.count(max, |text| !is_reference(text))
    }
}

fn has_digit(text: &str) -> bool {
    text.bytes().any(|byte| byte.is_ascii_digit())
}

/// Returns whether all numbers of a column can be years.
pub(crate) fn are_years(cells: &impl Contents) -> bool {
    cells.range().is_some_and(|(least, greatest)| least >= 1500.0 && greatest <= 2200.0)
}

impl Column {
    /// Returns the part that it can play in a chart.
    pub fn role(&self) -> Role {
        self.role_with(self)
    }

    /// Returns the part that it can play with these cells.
    pub(crate) fn role_with(&self, cells: &impl Contents) -> Role {
        let is_stated = self.meaning().role.is_some();
        let is_number = self.kind == Kind::Number;
        match self.proposed_role_with(cells) {
            ColumnRole::Measure if is_stated && self.is_drawable(cells) => Role::Measure,
            _ if self.ranked < 2 => Role::Other,
            ColumnRole::Measure if self.is_drawable(cells) => Role::Measure,
            // The evidence is too weak to stop a reader from choosing it.
            ColumnRole::Code
                if !is_stated && (self.may_be_code(cells) || self.may_be_readings(cells)) =>
            {
                Role::Measure
            }
            ColumnRole::Time if is_number && !are_years(cells) => Role::Scale,
            ColumnRole::Time => Role::Time,
            ColumnRole::Category if is_number && self.is_scale() => Role::Scale,
            ColumnRole::Identifier if is_number => Role::Other,
            ColumnRole::Category | ColumnRole::Code | ColumnRole::Identifier => Role::Category,
            _ => Role::Other,
        }
    }

    /// Returns the role that the file or a schema states, or else the inferred role.
    pub fn proposed_role(&self) -> ColumnRole {
        self.proposed_role_with(self)
    }

    pub(crate) fn proposed_role_with(&self, cells: &impl Contents) -> ColumnRole {
        self.meaning().role.unwrap_or_else(|| match self.kind {
            _ if self.ranked == 0 => ColumnRole::Other,
            Kind::Date => ColumnRole::Time,
            Kind::Geometry => ColumnRole::Coordinate,
            Kind::Number => self.role_of_numbers(cells),
            Kind::Boolean => ColumnRole::Category,
            Kind::Text | Kind::Code => self.role_of_text(cells),
        })
    }

    /// Returns the values that look like totals of other values, such as `Kommunen totalt`,
    /// `Riket` or `00+`. This is a suggestion for the publisher, and permits no arithmetic.
    pub fn likely_totals(&self) -> Vec<&str> {
        let codes = self.codes_like_totals(Likeness::Beginning);
        codes.into_iter().map(|code| self.values.text(code)).collect()
    }

    /// Returns the codes of the values that the schema states to be totals.
    pub(crate) fn stated_totals(&self) -> Vec<u32> {
        let stated: BTreeSet<&str> =
            self.meaning().totals.iter().map(|total| total.trim()).collect();
        let codes = 0..if stated.is_empty() { 0 } else { self.values.len() };
        codes.filter(|code| stated.contains(self.values.text(*code).trim())).collect()
    }

    /// Returns whether rows with different values may overlap, so that they must not be added. A
    /// statistics file that names a total does not promise that the other values are disjoint.
    pub(crate) fn may_overlap(&self, status: Status) -> bool {
        let meaning = self.meaning();
        meaning.never_added || (status == Status::Declared && !meaning.totals.is_empty())
    }

    /// Returns the codes of the values that look at least this much like totals.
    pub(crate) fn codes_like_totals(&self, least: Likeness) -> Vec<u32> {
        if !(2..=TOTALS_SEARCHED_MAX).contains(&self.values.len()) {
            return Vec::new();
        }
        // In a column of numbers or dates, a total is one of the odd cells.
        let first_code = if matches!(self.kind, Kind::Text | Kind::Code) { 0 } else { self.ranked };
        let has_countries =
            || self.different().any(|text| is_listed(&text.trim().to_lowercase(), COUNTRIES));
        let looks_like_total = |code: &u32| {
            let text = self.values.text(*code);
            self.is_like_total(text, least) && !(is_sweden(text) && has_countries())
        };
        (first_code..self.values.len()).filter(looks_like_total).collect()
    }

    /// Returns whether one of its values looks at least this much like a total.
    pub(crate) fn is_like_total(&self, text: &str, least: Likeness) -> bool {
        likeness(text) >= Some(least)
            && !(is_sweden(text) && self.is_named_country())
            && !self.denies_total(text)
    }

    /// Returns whether the schema states that a value is not a total.
    pub(crate) fn denies_total(&self, text: &str) -> bool {
        self.meaning().not_totals.iter().any(|label| label.trim() == text.trim())
    }

    /// Returns whether its name suggests countries, among which Sweden is a part.
    fn is_named_country(&self) -> bool {
        match self.words().as_slice() {
            [word] => {
                word.ends_with("land")
                    || is_listed(word, "country medborgarskap nationalitet citizenship nationality")
            }
            [first, second, ..] => first == "country" && (second == "of" || second == "name"),
            [] => false,
        }
    }

    /// Returns whether its name or its stated role allows a column of text to have periods.
    pub(crate) fn may_have_periods(&self) -> bool {
        self.meaning().role == Some(ColumnRole::Time) || self.is_called(PERIODS)
    }

    fn role_of_text(&self, cells: &impl Contents) -> ColumnRole {
        // More than nine in ten are references if fewer than this are not.
        let others_max = (self.ranked as usize).div_ceil(10);
        if cells.text_bytes() > self.ranked as usize * CATEGORY_BYTES_MAX {
            ColumnRole::Other
        } else if (self.is_called(PERIODS) && cells.may_be_periods()) || cells.are_year_spans() {
            ColumnRole::Time
        } else if self.kind == Kind::Code || cells.non_references(others_max) < others_max {
            ColumnRole::Code
        } else if self.is_unique(cells) {
            ColumnRole::Identifier
        } else {
            ColumnRole::Category
        }
    }

    fn role_of_numbers(&self, cells: &impl Contents) -> ColumnRole {
        if is_coordinate(self) {
            return ColumnRole::Coordinate;
        }
        let (least, greatest) = match cells.range() {
            Some(range) if self.is_drawable(cells) => range,
            _ => return ColumnRole::Other,
        };

        let number_kind = self.number_kind();
        let is_row_number = self.is_unique(cells) && self.mentions(ROW_NUMBERS);
        if number_kind == NumberKind::Code && !is_row_number {
            return ColumnRole::Code;
        }
        if !cells.are_whole() {
            return ColumnRole::Measure;
        }

        let is_gapless = greatest - least + 1.0 <= f64::from(self.ranked);
        // So many quantities within so short a range would hardly all be different.
        let is_dense = (greatest - least) * 8.0 <= f64::from(self.ranked).powi(2);
        let is_amount = number_kind.is_amount() || self.mentions("per");
        let is_named_year = self
            .words()
            .iter()
            .any(|word| ["år", "year", "jahr", "anno"].iter().any(|end| word.ends_with(end)));
        let may_be_years =
            is_named_year || self.is_called(PERIODS) || (is_gapless && self.ranked > 2);
        let is_period = self.is_called(PERIODS) && least >= 0.0;
        let rows_per_value = cells.coded_rows() / self.ranked as usize;

        let has_years = || are_years(cells) && may_be_years && !self.has_unit();
        let is_serial_number = || self.is_unique(cells) && (is_gapless || is_dense);
        let has_few_repeated_values =
            least >= 1.0 && (2..=12).contains(&self.ranked) && rows_per_value >= 20;
        let has_repeated_codes = || cells.common_length() >= Some(3) && rows_per_value >= 10;

        if !is_amount && (has_years() || is_period) {
            ColumnRole::Time
        } else if !is_amount && self.is_scale() {
            ColumnRole::Category
        } else if self.is_named_quantity() {
            ColumnRole::Measure
        } else if is_row_number || is_serial_number() {
            ColumnRole::Identifier
        } else if has_few_repeated_values {
            // Bus lines 1, 2 and 4: few values, and many rows with each.
            ColumnRole::Category
        } else if number_kind == NumberKind::Category
            || self.may_be_code(cells)
            || has_repeated_codes()
        {
            ColumnRole::Code
        } else {
            ColumnRole::Measure
        }
    }

    /// Returns whether all its values are long whole numbers of one length, as project numbers
    /// and postcodes are.
    fn may_be_code(&self, cells: &impl Contents) -> bool {
        self.kind == Kind::Number
            && self.ranked > 3
            && !self.is_named_code()
            && cells.common_length() >= Some(5)
    }

    /// Returns whether it has most of the whole numbers in a range, as a water level in centimetres has.
    fn may_be_readings(&self, cells: &impl Contents) -> bool {
        let is_dense =
            |(least, greatest): (f64, f64)| greatest - least < 2.0 * f64::from(self.ranked);
        self.kind == Kind::Number
            && self.ranked > 12
            && !self.is_named_code()
            && cells.range().is_some_and(is_dense)
    }

    /// Returns whether its name shows a code, or a thing that is written as its code.
    fn is_named_code(&self) -> bool {
        matches!(self.number_kind(), NumberKind::Code | NumberKind::Category)
    }

    /// Returns the words of its name and unit, in lower case.
    fn words(&self) -> Vec<String> {
        number_kind::words(&format!("{} {}", self.name(), self.unit().unwrap_or_default()))
    }

    /// Returns whether its whole name is in a list.
    pub(crate) fn is_called(&self, list: &str) -> bool {
        is_listed(&self.name().trim().to_lowercase(), list)
    }

    /// Returns whether its name or unit has a listed word, alone or as the end of a compound.
    pub(crate) fn mentions(&self, list: &str) -> bool {
        number_kind::mentions(&self.words(), list)
    }

    pub(crate) fn is_named_amount(&self) -> bool {
        self.number_kind().is_amount()
    }

    /// Returns whether its name or unit shows amounts of money.
    pub(crate) fn is_money(&self) -> bool {
        self.number_kind().is_money()
    }

    pub(crate) fn is_named_quantity(&self) -> bool {
        match self.number_kind() {
            NumberKind::Code => false,
            NumberKind::Category | NumberKind::Label | NumberKind::Unknown => {
                self.has_unit() || self.named_period().is_some()
            }
            _ => true,
        }
    }

    /// Returns whether its name suggests that its values name the quantity measured in each row.
    pub(crate) fn is_named_contents(&self) -> bool {
        self.is_called(CONTENTS)
    }

    /// Returns whether its name suggests that its values state the quantity, the unit or the currency
    /// of a measure. Beside amounts of money, a unit is a department.
    pub(crate) fn may_qualify(&self, measure: &Self) -> bool {
        let is_department = measure.is_money() && self.is_called("enhet unit");
        (self.is_named_contents() && !is_department) || self.is_named_currency()
    }

    /// Returns whether its name suggests that its values are the currency of each row.
    pub(crate) fn is_named_currency(&self) -> bool {
        self.is_called(CURRENCY_NAMES)
    }

    /// Returns whether its name shows a number of things, and no share or average of one.
    pub(crate) fn is_named_count(&self) -> bool {
        self.mentions("antal count") && self.number_kind() == NumberKind::Amount
    }

    /// Returns whether its name shows amounts of money that can be added, unlike a cost per pupil.
    pub(crate) fn is_named_payments(&self) -> bool {
        self.number_kind() == NumberKind::Money
    }

    /// Returns the start of the period that is its name, in seconds since 1970.
    pub(crate) fn named_period(&self) -> Option<i64> {
        let name = self.name().trim();
        let year = if name.len() == 4 || is_year_span(name) { leading_year(name) } else { None };
        let start =
            year.and_then(|year| crate::text::date::days(year, 1, 1)).map(|days| days * 86_400);
        start.or_else(|| crate::text::date::value(name, false))
    }

    /// Returns whether its name suggests dates rather than amounts.
    pub(crate) fn is_named_date(&self) -> bool {
        self.mentions("datum date") || (self.mentions(DATES) && !self.is_named_quantity())
    }

    pub(crate) fn is_scale(&self) -> bool {
        self.ranked <= 150 && self.words().iter().any(|word| is_listed(word, SCALES))
    }

    fn is_unique(&self, cells: &impl Contents) -> bool {
        cells.coded_rows() > 5 && self.ranked as usize == cells.coded_rows()
    }

    fn is_drawable(&self, cells: &impl Contents) -> bool {
        let is_within =
            |(least, greatest): (f64, f64)| -least <= DRAWN_MAX && greatest <= DRAWN_MAX;
        self.kind == Kind::Number && cells.range().is_some_and(is_within)
    }

    /// Returns whether it has a unit, also in its name: `Längd (m)`.
    fn has_unit(&self) -> bool {
        self.unit().is_some() || self.name().trim_end().ends_with([')', ']'])
    }
}

/// How much a value looks like a total, from least to most.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Likeness {
    /// `Summa Skolförvaltningen` and `TOTAL COSTS`, but also the firm `Total Måleri`.
    Name,
    /// `Båda könen` and `All ages`, but also `Hela huset` in a ledger's text.
    Beginning,
    /// `Totalt`, `Delsumma`, `00 Riket`, `00+`.
    Label,
}

/// Returns whether a value has the legal form of a company at its end, as `Total Hygiene Ltd` has.
pub(crate) fn is_company(text: &str) -> bool {
    let name = text.split('(').next().unwrap_or_default();
    let last = split_words(name).skip(1).last();
    last.is_some_and(|word| is_listed(&word.to_lowercase(), COMPANY_FORMS))
}

/// Returns whether a value is a short code whose letters may spell a word by chance, as `SE-SUM` does.
fn is_registration_mark(text: &str) -> bool {
    let is_group = |group: &str| {
        (1..=3).contains(&group.len())
            && group.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit())
    };
    text.contains('-') && text.split('-').all(is_group)
}

/// Returns the word that makes a value look like a total, in lower case.
pub(crate) fn total_word(text: &str) -> String {
    let lower = text.to_lowercase();
    let word = split_words(&lower).find(|word| is_listed(word, TOTALS));
    word.or_else(|| split_words(&lower).next()).unwrap_or_default().to_owned()
}

/// Returns how much a value looks like a total, if at all.
pub(crate) fn likeness(text: &str) -> Option<Likeness> {
    let text = text.trim();
    if is_registration_mark(text) {
        return None;
    }

    let after_zeros = text.trim_start_matches('0');
    let zeros = text.len() - after_zeros.len();
    let is_open_range = zeros > 0 && after_zeros.starts_with('+');
    let has_zero_code = zeros > 1
        && after_zeros.strip_prefix(' ').is_some_and(|name| name.starts_with(char::is_alphabetic));

    let lower = text.to_lowercase();
    let mut words = split_words(&lower);
    let first_word = words.next().unwrap_or_default();
    // Capitals after the first word suggest a name, such as `Total Måleri`.
    let is_name = split_words(text).skip(1).any(|word| word.starts_with(char::is_uppercase));
    let is_label = is_open_range
        || has_zero_code
        || TOTAL_VALUES
            .contains(&lower.trim_matches(|character: char| !character.is_alphanumeric()))
        || lower.split(' ').next() == Some("s:a")
        || is_listed(words.last().unwrap_or(first_word), TOTALS);

    if is_label {
        Some(Likeness::Label)
    } else if is_listed(first_word, TOTALS) {
        Some(if is_name { Likeness::Name } else { Likeness::Label })
    } else {
        (!is_name && is_listed(first_word, TOTAL_BEGINNINGS)).then_some(Likeness::Beginning)
    }
}
