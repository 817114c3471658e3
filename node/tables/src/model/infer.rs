//! Infers the type of a column from all its cells, the other columns and the file format.
//!
//! Invariants: a column is of numbers or dates if most of its cells are. A value that could be an
//! identifier is treated as one, so `0164` never becomes 164. If the evidence leaves two readings
//! of a value, the column is text and has a [`Doubt`].

use serde::{Deserialize, Serialize};

use crate::model::column::Heading;
use crate::model::grid::Marks;
use crate::model::number_kind::NumberKind;
use crate::schema::ColumnRole;
use crate::text::kind::{Kind, Writing, boolean, is_geometry, is_missing, short_boolean};
use crate::text::number::Readings;
use crate::text::sentence::trim;
use crate::text::{date, number};

/// Why a column that looks like numbers or dates is read as text.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Doubt {
    /// A comma or point may be a decimal mark or a thousands separator.
    AmbiguousNumber,
    /// The day and the month may be in either order.
    AmbiguousDate,
    /// No one way of writing numbers fits most cells.
    MixedNumbers,
    /// Neither order of day and month fits most cells.
    MixedDates,
    /// Most cells are numbers with a currency.
    Currency,
}

/// How the values of a column are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Notation {
    /// `None` if no number has a comma or point, and no schema states the mark.
    pub(crate) decimal_comma: Option<bool>,
    /// `None` if no date depends on the order, and no schema states it.
    pub(crate) month_first: Option<bool>,
    /// Whether the numbers have a percent sign.
    pub(crate) is_percent: bool,
    /// Whether parentheses and a trailing minus make a number negative.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    pub(crate) is_accounting: bool,
    pub(crate) doubt: Option<Doubt>,
}

impl Notation {
    pub(crate) fn writing(self) -> Writing {
        Writing {
            decimal_comma: self.decimal_comma.unwrap_or_default(),
            month_first: self.month_first.unwrap_or_default(),
        }
    }
}

/// The type of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) struct Typing {
    pub(crate) kind: Kind,
    pub(crate) notation: Notation,
}

impl Typing {
    fn of(kind: Kind) -> Self {
        Self { kind, notation: Notation::default() }
    }

    fn in_doubt(doubt: Doubt) -> Self {
        Self { kind: Kind::Text, notation: Notation { doubt: Some(doubt), ..Notation::default() } }
    }
}

/// The marks that a schema states for a column.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Stated {
    pub(crate) decimal_comma: Option<bool>,
    pub(crate) month_first: Option<bool>,
}

/// Where the cells of a column come from.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Origin {
    /// Delimited text in which a decimal comma is usual.
    CommaText,
    /// Delimited text in which a decimal point is usual.
    PointText,
    /// Typed cells, whose numbers the reader writes with a decimal point.
    Typed,
    /// Cells of which some are text with no usual decimal mark.
    #[default]
    Unknown,
}

impl Origin {
    pub(crate) fn new(marks: Marks, has_numbers_as_text: bool, declared: Option<Kind>) -> Self {
        match marks {
            Marks::CommaLikely => Self::CommaText,
            Marks::PointLikely => Self::PointText,
            Marks::Typed if !has_numbers_as_text || declared == Some(Kind::Number) => Self::Typed,
            Marks::Typed | Marks::Unknown => Self::Unknown,
        }
    }

    const fn usual_decimal_comma(self) -> Option<bool> {
        match self {
            Self::CommaText => Some(true),
            Self::PointText => Some(false),
            Self::Typed | Self::Unknown => None,
        }
    }
}

/// The answers that the columns of a table give to a yes-or-no question.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Votes {
    #[default]
    None,
    All(bool),
    Split,
}

impl Votes {
    fn add(&mut self, answer: bool, rows: usize) {
        *self = match *self {
            votes if rows == 0 => votes,
            Self::None => Self::All(answer),
            Self::All(earlier) if earlier == answer => Self::All(answer),
            _ => Self::Split,
        };
    }
}

/// The evidence from the unambiguous values of a whole table.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Evidence {
    decimal_comma: Votes,
    /// Whether thousands are separated by points instead of commas.
    point_groups: Votes,
    month_first: Votes,
}

impl Evidence {
    pub(crate) fn add(&mut self, tally: &Tally, heading: &Heading, origin: Origin) {
        if tally.is_most(tally.dates) {
            self.month_first.add(false, tally.day_first);
            self.month_first.add(true, tally.month_first);
        }
        let is_amount = tally.is_most(tally.numbers + tally.bounds) && !tally.has_codes(heading);
        if !is_amount || tally.is_typed(origin) {
            return;
        }
        for is_comma in [true, false] {
            let (decimal_mark, other_mark) = tally.decimal_and_other_mark(is_comma);
            let is_usual = origin.usual_decimal_comma() == Some(is_comma);
            let grouped_rows =
                other_mark.grouping + usize::from(is_usual && tally.looks_grouped(!is_comma));
            self.decimal_comma.add(is_comma, decimal_mark.decimal + grouped_rows);
            self.point_groups.add(is_comma, grouped_rows);
        }
    }

    pub(crate) const fn clues(self, origin: Origin) -> Clues {
        Clues { table: self, origin }
    }
}

/// The evidence about a column from outside its own cells.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Clues {
    table: Evidence,
    origin: Origin,
}

/// How many rows use the comma, or the point, in each way.
#[derive(Debug, Clone, Copy, Default)]
struct MarkUse {
    /// As the decimal mark, as in `18,5`.
    decimal: usize,
    /// Between thousands, as in `1,234,567` and `1,234.5`.
    grouping: usize,
    /// As either, as in `1,250`.
    either: usize,
    /// The number of distinct values among `either`.
    either_values: usize,
}

/// How many rows of a column have values of each form.
#[derive(Debug, Default)]
pub(crate) struct Tally {
    /// Whether a cell was rewritten with a leading minus.
    pub(crate) is_accounting: bool,
    /// Rows with a value.
    rows: usize,
    /// Numbers with either decimal mark.
    numbers: usize,
    comma: MarkUse,
    point: MarkUse,
    /// The number of distinct whole numbers from 100 to 999.
    hundreds: usize,
    /// Whole numbers from 1000 that have neither a comma nor a point.
    ungrouped: usize,
    percents: usize,
    codes: usize,
    /// Limits such as `<0,5`. They are odd cells, but show that the column is of numbers.
    bounds: usize,
    /// The first currency in the column, and the amounts in it.
    currency: Option<(&'static str, usize)>,
    /// Dates in either order.
    dates: usize,
    /// Dates that exist only with the day first.
    day_first: usize,
    /// Dates that exist only with the month first.
    month_first: usize,
    /// Dates with two readings and with slashes or dashes.
    either_order: usize,
    /// Dates with two readings and with points, which by custom have the day first.
    dotted: usize,
    seasons: usize,
    booleans: usize,
    short_booleans: usize,
    geometries: usize,
}

impl Tally {
    /// Counts a value that `rows` rows have. A number may be written with `unit`.
    pub(crate) fn add(&mut self, text: &str, unit: Option<&str>, rows: usize) {
        if is_missing(text) {
            return;
        }

        let text = trim(text);
        let rows_if = |holds: bool| if holds { rows } else { 0 };
        self.rows += rows;
        if date::is_iso(text) {
            self.dates += rows;
            return;
        }
        self.short_booleans += rows_if(short_boolean(text).is_some());

        let without_unit = number::without_unit(text, unit);
        if let Some(readings) = number::readings(without_unit) {
            self.add_number(without_unit, readings, rows);
            // 20240131 is a date too.
            if text.len() == 8 && !readings.has_comma && !readings.has_point {
                self.add_date(text, rows);
            }
            return;
        }

        self.add_date(text, rows);
        self.seasons += rows_if(is_season(text));
        self.booleans += rows_if(boolean(text).is_some());
        self.geometries += rows_if(is_geometry(text));
        self.bounds += rows_if(number::is_bound(text));
        if let Some(found) = number::currency(text) {
            let (currency, amounts) = self.currency.get_or_insert((found, 0));
            *amounts += rows_if(*currency == found);
        }
    }

    fn add_number(&mut self, text: &str, readings: Readings, rows: usize) {
        let rows_if = |holds: bool| if holds { rows } else { 0 };
        let Readings { with_comma, with_point, has_comma, has_point } = readings;
        if has_comma || has_point {
            // A mark is ambiguous if the number is valid with either decimal mark, as `1,234` is.
            match (with_comma.is_some(), with_point.is_some()) {
                (true, true) => {
                    let mark = if has_comma { &mut self.comma } else { &mut self.point };
                    mark.either += rows;
                    mark.either_values += 1;
                }
                (true, false) if has_point => self.point.grouping += rows,
                (true, false) => self.comma.decimal += rows,
                (false, _) if has_comma => self.comma.grouping += rows,
                (false, _) => self.point.decimal += rows,
            }
        } else {
            let magnitude = with_comma.map_or(0.0, f64::abs);
            self.hundreds += usize::from((100.0..1000.0).contains(&magnitude));
            self.ungrouped += rows_if(magnitude >= 1000.0);
        }

        self.numbers += rows;
        self.percents += rows_if(text.ends_with('%'));
        self.codes += rows_if(number::is_code(text));
    }

    fn add_date(&mut self, text: &str, rows: usize) {
        let separator = date::day_month_separator(text);
        let day_first = date::value(text, false);
        let month_first = if separator.is_some() { date::value(text, true) } else { day_first };
        match (day_first, month_first) {
            (None, None) => return,
            (Some(_), None) => self.day_first += rows,
            (None, Some(_)) => self.month_first += rows,
            _ if day_first == month_first => {}
            _ if separator == Some(b'.') => self.dotted += rows,
            _ => self.either_order += rows,
        }
        self.dates += rows;
    }

    /// Returns a lower bound on the rows that have none of the counted forms. Every type other than
    /// text needs half of the rows.
    pub(crate) fn other_texts(&self) -> usize {
        let amounts = self.currency.map_or(0, |(_, rows)| rows);
        let words = self.booleans + self.short_booleans + self.seasons + self.geometries;
        self.rows.saturating_sub(self.numbers + self.bounds + amounts + self.dates + words)
    }

    const fn is_most(&self, count: usize) -> bool {
        count * 2 > self.rows
    }

    const fn is_all(&self, count: usize) -> bool {
        self.rows > 0 && count == self.rows
    }

    /// Returns the currency that most cells are written with.
    pub(crate) fn currency(&self) -> Option<&'static str> {
        self.currency.filter(|(_, rows)| self.is_most(*rows)).map(|(currency, _)| currency)
    }

    /// Infers the type. A type that the file declares is taken if the cells fit it.
    pub(crate) fn infer(&self, heading: &Heading, clues: Clues, stated: Stated) -> Typing {
        // Typed formats often hold dates and geometries in columns of strings.
        let is_more_than_text =
            self.numbers == 0 && (self.is_all(self.dates) || self.is_most(self.geometries));
        let declared = heading.declared.filter(|kind| *kind != Kind::Text || !is_more_than_text);
        if let Some(typing) = declared.and_then(|kind| self.fit(kind, clues, stated)) {
            return typing;
        }

        // Labels and identifiers that only partly look like numbers or dates are text.
        let has_labels = NumberKind::of(&heading.name, None) == NumberKind::Code
            || matches!(
                heading.meaning.role,
                Some(ColumnRole::Category | ColumnRole::Code | ColumnRole::Identifier)
            );
        let is_enough = |count| if has_labels { self.is_all(count) } else { self.is_most(count) };

        if self.is_most(self.seasons) && self.seasons >= self.dates {
            Typing::of(Kind::Text)
        } else if is_enough(self.dates) && self.dates >= self.numbers {
            let (typing, fitting_rows) = self.as_dates(clues, stated);
            if self.is_most(fitting_rows) { typing } else { Typing::in_doubt(Doubt::MixedDates) }
        } else if self.has_codes(heading) && self.numbers > 0 {
            let fitting_rows = self.numbers_valid_with(true).max(self.numbers_valid_with(false));
            Typing::of(if self.is_all(fitting_rows) { Kind::Code } else { Kind::Text })
        } else if self.numbers > 0 && is_enough(self.numbers + self.bounds) {
            let (typing, fitting_rows) = self.as_numbers(clues, stated);
            if self.is_most(fitting_rows) { typing } else { Typing::in_doubt(Doubt::MixedNumbers) }
        } else if self.currency().is_some() && !has_labels {
            Typing::in_doubt(Doubt::Currency)
        } else if self.is_all(self.booleans) {
            Typing::of(Kind::Boolean)
        } else if self.is_most(self.geometries) {
            Typing::of(Kind::Geometry)
        } else {
            Typing::of(Kind::Text)
        }
    }

    /// Returns the type for a given kind, or `None` if most cells are not of that kind.
    pub(crate) fn fit(&self, kind: Kind, clues: Clues, stated: Stated) -> Option<Typing> {
        let (typing, fitting_rows) = match kind {
            Kind::Number => self.as_numbers(clues, stated),
            Kind::Date => self.as_dates(clues, stated),
            Kind::Boolean => (Typing::of(kind), self.booleans + self.short_booleans),
            Kind::Geometry => (Typing::of(kind), self.geometries),
            Kind::Text | Kind::Code => (Typing::of(kind), self.rows),
        };
        (fitting_rows * 2 >= self.rows).then_some(typing)
    }

    fn has_codes(&self, heading: &Heading) -> bool {
        self.codes > 0
            || (self.percents == 0 && NumberKind::of(&heading.name, None) == NumberKind::Code)
    }

    /// Reads the column as numbers, and counts the rows that support that reading.
    fn as_numbers(&self, clues: Clues, stated: Stated) -> (Typing, usize) {
        let mark = stated
            .decimal_comma
            .map_or_else(|| self.decimal_comma(clues), |is_comma| Ok(Some(is_comma)));
        let decimal_comma = match mark {
            Ok(mark) => mark,
            Err(doubt) => return (Typing::in_doubt(doubt), self.numbers + self.bounds),
        };
        let is_percent = self.percents * 2 > self.numbers;
        let rows_in_other_scale = self.percents.min(self.numbers - self.percents);
        let fitting_rows = self
            .numbers_valid_with(decimal_comma == Some(true))
            .saturating_sub(rows_in_other_scale);
        let notation = Notation {
            decimal_comma,
            is_percent,
            is_accounting: self.is_accounting,
            ..Notation::default()
        };
        (Typing { kind: Kind::Number, notation }, fitting_rows + self.bounds)
    }

    /// Returns the uses of the decimal mark and of the other mark.
    const fn decimal_and_other_mark(&self, decimal_comma: bool) -> (MarkUse, MarkUse) {
        if decimal_comma { (self.comma, self.point) } else { (self.point, self.comma) }
    }

    /// Counts the rows that are numbers only with this decimal mark.
    const fn rows_requiring_mark(&self, decimal_comma: bool) -> usize {
        let (decimal, other) = self.decimal_and_other_mark(decimal_comma);
        decimal.decimal + other.grouping
    }

    /// Counts the rows that are numbers with this decimal mark.
    const fn numbers_valid_with(&self, decimal_comma: bool) -> usize {
        self.numbers - self.rows_requiring_mark(!decimal_comma)
    }

    /// Returns whether the reader may have written all the numbers, from typed cells.
    fn is_typed(&self, origin: Origin) -> bool {
        origin == Origin::Typed
            && self.rows_requiring_mark(true) + self.comma.either + self.comma.grouping == 0
    }

    /// Returns whether the comma, or the point, seems to separate thousands: many values have
    /// exactly three digits after it, none has another number, and whole hundreds occur too.
    const fn looks_grouped(&self, is_comma: bool) -> bool {
        const VALUES_MIN: usize = 5;
        const HUNDREDS_MIN: usize = 2;
        self.decimal_and_other_mark(is_comma).0.either_values >= VALUES_MIN
            && self.hundreds >= HUNDREDS_MIN
            && self.ungrouped + self.rows_requiring_mark(is_comma) == 0
    }

    /// Decides whether the decimal mark is a comma; `None` if no number depends on it.
    fn decimal_comma(&self, clues: Clues) -> Result<Option<bool>, Doubt> {
        if self.is_typed(clues.origin) {
            return Ok((self.point.decimal + self.point.either > 0).then_some(false));
        }

        let usual_is_comma = clues.origin.usual_decimal_comma();
        let rows_for_comma = self.rows_requiring_mark(true);
        let rows_for_point = self.rows_requiring_mark(false);
        if rows_for_comma + rows_for_point > 0 {
            let is_comma = rows_for_comma > rows_for_point
                || (rows_for_comma == rows_for_point && usual_is_comma == Some(true));
            // The other mark separates thousands only if nothing suggests that it is decimal too.
            let (_, other_mark) = self.decimal_and_other_mark(is_comma);
            let separates_thousands = other_mark.decimal == 0
                && (other_mark.grouping > 0
                    || usual_is_comma == Some(is_comma)
                    || clues.table.point_groups == Votes::All(is_comma));
            let is_clear = other_mark.either == 0 || separates_thousands;
            return if is_clear { Ok(Some(is_comma)) } else { Err(Doubt::AmbiguousNumber) };
        }

        match (self.comma.either > 0, self.point.either > 0) {
            (false, false) => Ok(None),
            (true, true) => Err(Doubt::AmbiguousNumber),
            (is_comma, _) => {
                self.decimal_comma_by_clues(is_comma, clues).map(Some).ok_or(Doubt::AmbiguousNumber)
            }
        }
    }

    /// Decides the decimal mark of a column whose only marks are like that of `1,250` or, without
    /// `has_comma`, that of `1.250`.
    fn decimal_comma_by_clues(&self, has_comma: bool, clues: Clues) -> Option<bool> {
        let usual_is_comma = clues.origin.usual_decimal_comma();
        match clues.table.decimal_comma {
            Votes::All(is_comma) if is_comma == has_comma => Some(is_comma),
            Votes::All(is_comma) => {
                // Files with decimal commas often have decimal points too, as in coordinates.
                let may_be_thousands =
                    self.ungrouped == 0 && (has_comma || self.numbers > self.point.either);
                let is_grouped = clues.table.point_groups == Votes::All(is_comma)
                    || (usual_is_comma == Some(is_comma) && may_be_thousands);
                is_grouped.then_some(is_comma)
            }
            Votes::None | Votes::Split => usual_is_comma
                .filter(|is_comma| *is_comma == has_comma && !self.looks_grouped(has_comma)),
        }
    }

    /// Reads the column as dates, and counts the rows that support that reading.
    fn as_dates(&self, clues: Clues, stated: Stated) -> (Typing, usize) {
        let has_both_orders = self.day_first > 0 && self.month_first > 0;
        let month_first = match clues.table.month_first {
            _ if stated.month_first.is_some() => stated.month_first,
            _ if has_both_orders && self.either_order > 0 => None,
            _ if self.day_first + self.month_first > 0 => Some(self.month_first > self.day_first),
            Votes::All(month_first) if self.either_order > 0 && self.dotted == 0 => {
                Some(month_first)
            }
            _ => (self.dotted > 0 && self.either_order == 0).then_some(false),
        };
        if month_first.is_none() && self.either_order > 0 {
            return (Typing::in_doubt(Doubt::AmbiguousDate), self.dates);
        }
        let rows_in_other_order =
            if month_first == Some(true) { self.day_first } else { self.month_first };
        let notation = Notation { month_first, ..Notation::default() };
        (Typing { kind: Kind::Date, notation }, self.dates - rows_in_other_order)
    }
}

/// Returns whether a text such as `2010-11` may be two years instead of a month.
fn is_season(text: &str) -> bool {
    let [_, _, _, _, b'-', _, _] = text.as_bytes() else { return false };
    let Some((year, next)) = text.split_once('-') else { return false };
    let [first, second] = [year, next].map(|year| year.parse::<u32>().ok());
    first.zip(second).is_some_and(|(year, next)| (year + 1) % 100 == next)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn kind_of(name: &str, values: &[&str]) -> Kind {
        let mut tally = Tally::default();
        for value in values {
            tally.add(value, None, 1);
        }
        let heading = Heading { name: name.to_owned(), ..Heading::default() };
        tally.infer(&heading, Evidence::default().clues(Origin::CommaText), Stated::default()).kind
    }

    #[test]
    fn missing_values_and_spreadsheet_errors_leave_a_column_of_numbers() {
        assert_eq!(kind_of("Antal", &["1 234", "5,5", "..", ""]), Kind::Number);
        assert_eq!(kind_of("Kvot", &["1,5", "#DIVISION/0!", "#N/A", "####"]), Kind::Number);
    }

    #[test]
    fn odd_cells_leave_a_column_of_numbers_only_if_they_are_few_or_are_bounds() {
        assert_eq!(kind_of("Antal", &["1", "2", "två"]), Kind::Number);
        assert_eq!(kind_of("Antal", &["1", "två"]), Kind::Text);
        assert_eq!(kind_of("Halt", &["<0,5", "<0,5", "0,7"]), Kind::Number);
        assert_eq!(kind_of("Andel", &["12 %", "0,5"]), Kind::Text);
    }

    #[test]
    fn a_leading_zero_makes_numbers_codes() {
        assert_eq!(kind_of("Kommun", &["1480", "0114"]), Kind::Code);
        assert_eq!(kind_of("Näring", &["62.010", "01.110"]), Kind::Code);
    }

    #[test]
    fn a_word_for_a_code_in_the_name_makes_numbers_codes() {
        assert_eq!(kind_of("Kommunkod", &["1480", "1481"]), Kind::Code);
        assert_eq!(kind_of("SNI-kod", &["62.010", "47.111"]), Kind::Code);
        assert_eq!(kind_of("Organisationsnummer för köpare", &["1", "2"]), Kind::Code);
        assert_eq!(kind_of("station_id", &["1", "2"]), Kind::Code);
        assert_eq!(kind_of("CodiceIstat", &["6003", "6004"]), Kind::Code);
        assert_eq!(kind_of("Wind direction (code)", &["1", "2"]), Kind::Code);
    }

    #[test]
    fn a_name_that_only_ends_in_id_is_no_code() {
        assert_eq!(kind_of("Framtid", &["1", "2"]), Kind::Number);
    }

    #[test]
    fn a_house_number_with_a_letter_makes_its_column_text() {
        assert_eq!(kind_of("Gatunummer", &["1", "2", "2B"]), Kind::Text);
    }

    #[test]
    fn values_are_dates_only_if_all_can_be() {
        assert_eq!(kind_of("Diarienr", &["2024-11", "2024-12", "2024-13"]), Kind::Text);
        assert_eq!(kind_of("Period", &["2010-11", "2011-12", "2012-13"]), Kind::Text);
        assert_eq!(kind_of("Period", &["2010-10", "2010-11"]), Kind::Date);
        assert_eq!(kind_of("Dag", &["2024-01-31", "20240201"]), Kind::Date);
        assert_eq!(kind_of("Belopp", &["20240131", "20240201", "20249999"]), Kind::Number);
        assert_eq!(kind_of("Dag", &["2025-03-01Z", "2025-03-02+01:00"]), Kind::Date);
    }

    #[test]
    fn yes_and_no_are_booleans() {
        assert_eq!(kind_of("Klar", &["Ja", "NEJ", ""]), Kind::Boolean);
    }

    #[test]
    fn well_known_text_is_a_geometry_but_a_similar_name_is_not() {
        assert_eq!(kind_of("Plats", &["POINT (13.1 55.6)", "Polygon((0 0,1 1))"]), Kind::Geometry);
        assert_eq!(
            kind_of("Plats", &["POINT (1 2)", "POINT EMPTY", "CURVEPOLYGON()"]),
            Kind::Geometry
        );
        assert_eq!(kind_of("Plats", &["Pointe (norr)"]), Kind::Text);
    }

    #[test]
    fn a_column_without_values_is_text() {
        assert_eq!(kind_of("Tom", &["", ".."]), Kind::Text);
    }

    #[test]
    fn a_declared_kind_holds_unless_the_cell_plainly_has_another() {
        for (value, declared, expected) in [
            ("1480", Kind::Code, Kind::Code),
            ("1480", Kind::Date, Kind::Number),
            ("20240131", Kind::Text, Kind::Text),
            ("2024-01-31", Kind::Text, Kind::Date),
        ] {
            let mut tally = Tally::default();
            tally.add(value, None, 1);
            let heading = Heading { declared: Some(declared), ..Heading::default() };

            let inferred = tally.infer(&heading, Clues::default(), Stated::default());

            assert_eq!(inferred.kind, expected, "{value} as {declared:?}");
        }
    }
}
