//! Checks one cell against its term, and returns it in the canonical form.

use crate::text::number::with_leading_minus;
use std::borrow::Cow;

use super::patterns::{Budget, Pattern};
use super::spellings::{Spellings, clean};
use super::units::{self, Expected};
use super::{Constraints, Format, Term, notation};
use crate::model::column::Column;
use crate::text::kind::{Kind, MASK, Writing, is_geometry, is_missing, rank};
use crate::text::sentence::{Sentence, excerpt, say, sentence};

/// How a cell deviates.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Fault {
    MissingColumn,
    Required,
    NotANumber,
    NotAnInteger,
    LeadingZero,
    AmbiguousNumber,
    OtherUnit,
    NotADate,
    AmbiguousDate,
    NotABoolean,
    NotAGeometry,
    NotAllowed,
    OutOfRange,
    WrongLength,
    WrongFormat,
    TotalRow,
}

impl Fault {
    pub(super) const fn code(self) -> &'static str {
        match self {
            Self::MissingColumn => "missing-column",
            Self::Required => "required",
            Self::NotANumber => "not-a-number",
            Self::NotAnInteger => "not-an-integer",
            Self::LeadingZero => "leading-zero",
            Self::AmbiguousNumber => "ambiguous-number",
            Self::OtherUnit => "other-unit",
            Self::NotADate => "not-a-date",
            Self::AmbiguousDate => "ambiguous-date",
            Self::NotABoolean => "not-a-boolean",
            Self::NotAGeometry => "not-a-geometry",
            Self::NotAllowed => "not-allowed",
            Self::OutOfRange => "out-of-range",
            Self::WrongLength => "wrong-length",
            Self::WrongFormat => "wrong-format",
            Self::TotalRow => "total-row",
        }
    }

    pub(super) fn message(self, term: &Term) -> Sentence {
        let with_detail = |swedish: &str, english: &str, detail: &str| {
            say(
                format!("{swedish}: {}.", excerpt(detail)),
                format!("{english}: {}.", excerpt(detail)),
            )
        };
        match self {
            Self::MissingColumn => say(
                "Kolumnen är obligatorisk men saknas i filen.",
                "The column is required, but the file lacks it.",
            ),
            Self::Required => say("Ett värde är obligatoriskt.", "A value is required."),
            Self::NotANumber => say("Värdet är inte ett tal.", "The value is not a number."),
            Self::NotAnInteger => {
                say("Värdet är inte ett heltal.", "The value is not a whole number.")
            }
            Self::LeadingZero => say(
                "Värdet börjar med en nolla som en kod, och räknas därför inte som ett tal.",
                "The value begins with a zero, like a code, so it does not count as a number.",
            ),
            Self::AmbiguousNumber => say(
                "Filen visar inte om tecknet i talet avskiljer decimaler eller tusental.",
                "The file does not show whether the mark separates decimals or thousands.",
            ),
            Self::OtherUnit => other_unit(term),
            Self::NotADate if term.format == Format::Month => say(
                "Värdet är inte en månad, som 2024-03.",
                "The value is not a month, such as 2024-03.",
            ),
            Self::NotADate => say(
                "Värdet är inte ett datum, som 2024-03-31.",
                "The value is not a date, such as 2024-03-31.",
            ),
            Self::AmbiguousDate => say(
                "Filen visar inte om dagen eller månaden står först. Skriv som 2024-03-31.",
                "The file does not show whether the day or the month is first. Write 2024-03-31.",
            ),
            Self::NotABoolean => say("Värdet är inte ja eller nej.", "The value is not yes or no."),
            Self::NotAGeometry => say(
                "Värdet är inte en geometri i GeoJSON eller WKT.",
                "The value is not a geometry in GeoJSON or WKT.",
            ),
            Self::NotAllowed => with_detail(
                "Värdet är inte något av de tillåtna",
                "The value is not one of those allowed",
                &term.allowed.join(", "),
            ),
            Self::OutOfRange => with_detail(
                "Värdet ligger utanför gränserna",
                "The value is outside the limits",
                &describe_range(&term.constraints),
            ),
            Self::WrongLength => with_detail(
                "Värdet har inte rätt antal tecken",
                "The value has the wrong number of characters",
                &describe_length(&term.constraints),
            ),
            Self::WrongFormat => wrong_format(term),
            Self::TotalRow => say(
                "Raden ser ut att vara summan av andra rader. Talet räknas därför inte med.",
                "The row appears to be the total of other rows, so its number is not counted.",
            ),
        }
    }
}

fn other_unit(term: &Term) -> Sentence {
    let unit = Expected::of(term).unit().map(|unit| format!(" ({})", excerpt(unit)));
    let unit = unit.unwrap_or_default();
    sentence!(
        "Talet har en annan enhet än specifikationens{unit}, och räknas inte med.",
        "The number has another unit than the specification's{unit}, and is not counted."
    )
}

fn wrong_format(term: &Term) -> Sentence {
    let (swedish, english) = match term.format {
        Format::Uri => ("en adress som https://exempel.example", "a URL such as https://a.example"), // typos: svenska
        Format::Email => ("en e-postadress", "an email address"), // typos: svenska
        Format::Uuid => ("ett UUID", "a UUID"),
        Format::Point => ("”longitud, latitud”", "“longitude, latitude”"), // typos: svenska
        Format::Integer if term.kind == Kind::Code => ("en kod av siffror", "a code of digits"),
        _ => ("ett värde", "a value"),
    };
    let pattern = term.constraints.pattern.as_deref().map(excerpt);
    let pattern_clause =
        |intro: &str| pattern.as_ref().map_or_default(|pattern| format!(" {intro} {pattern}"));
    say(
        format!("Här väntas {swedish}{}.", pattern_clause("som följer mönstret")),
        format!("The cell must be {english}{}.", pattern_clause("that matches the pattern")),
    )
}

fn describe_range(limits: &Constraints) -> String {
    let bounds = [
        ("≥", &limits.minimum),
        (">", &limits.exclusive_minimum),
        ("≤", &limits.maximum),
        ("<", &limits.exclusive_maximum),
    ];
    let stated: Vec<String> = bounds
        .iter()
        .filter_map(|(sign, bound)| Some(format!("{sign} {}", bound.as_ref()?)))
        .collect();

    // Without stated bounds, the fault is an exponent too large for exact sums.
    if stated.is_empty() { "1e-29–1e29".to_owned() } else { stated.join(", ") }
}

fn describe_length(limits: &Constraints) -> String {
    match (limits.min_length.unwrap_or(0), limits.max_length) {
        (least, Some(most)) if least == most => least.to_string(),
        (least, Some(most)) => format!("{least}–{most}"),
        (least, None) => format!("≥ {least}"),
    }
}

/// How one file writes a column.
#[derive(Default)]
pub(super) struct Style {
    pub(super) decimal_comma: Option<bool>,
    pub(super) month_first: Option<bool>,
    /// The unit of its numbers.
    pub(super) unit: Option<String>,
    pub(super) is_coordinate: bool,
    pub(super) is_money: bool,
}

/// The ranks that a term's values must lie between.
struct Bounds {
    minimum: Option<f64>,
    maximum: Option<f64>,
    exclusive_minimum: Option<f64>,
    exclusive_maximum: Option<f64>,
}

impl Bounds {
    fn of(term: &Term) -> Self {
        let limits = &term.constraints;
        let rank_of = |bound: &Option<String>| rank(bound.as_ref()?, term.kind, Writing::default());
        Self {
            minimum: rank_of(&limits.minimum),
            maximum: rank_of(&limits.maximum),
            exclusive_minimum: rank_of(&limits.exclusive_minimum),
            exclusive_maximum: rank_of(&limits.exclusive_maximum),
        }
    }

    fn has_any(&self) -> bool {
        self.minimum
            .or(self.maximum)
            .or(self.exclusive_minimum)
            .or(self.exclusive_maximum)
            .is_some()
    }

    fn exclude(&self, rank: f64) -> bool {
        self.minimum.is_some_and(|bound| rank < bound)
            || self.maximum.is_some_and(|bound| rank > bound)
            || self.exclusive_minimum.is_some_and(|bound| rank <= bound)
            || self.exclusive_maximum.is_some_and(|bound| rank >= bound)
    }
}

/// Checks the cells of one column.
pub(super) struct Checker<'a, 'd> {
    term: &'d Term,
    source: &'a Column,
    pub(super) style: Style,
    pub(super) expected: Expected,
    spellings: Spellings<'d>,
    shared: &'a mut Spellings<'d>,
    budget: &'a mut Budget,
    pattern: Option<Pattern>,
    bounds: Bounds,
    is_unit_accepted: bool,
    /// Whether a time of day was left out of some date.
    pub(super) has_dropped_time: bool,
}

impl<'a, 'd> Checker<'a, 'd> {
    pub(super) fn new(
        (term, source): (&'d Term, &'a Column),
        style: Style,
        shared: &'a mut Spellings<'d>,
        budget: &'a mut Budget,
    ) -> Self {
        let stated_pattern = term.constraints.pattern.as_ref();
        let ignores_case = false;
        let pattern = stated_pattern.and_then(|pattern| Pattern::new(pattern, ignores_case));
        budget.has_skipped |= stated_pattern.is_some() && pattern.is_none();
        let expected = Expected::of(term);

        Self {
            is_unit_accepted: style.unit.as_ref().is_none_or(|unit| expected.accepts(unit)),
            spellings: Spellings::of_term(term, budget),
            bounds: Bounds::of(term),
            has_dropped_time: false,
            term,
            source,
            style,
            expected,
            shared,
            budget,
            pattern,
        }
    }

    /// Returns the canonical form of a cell, which is empty if it has no value.
    pub(super) fn check<'t>(&mut self, cell: &'t str) -> Result<Cow<'t, str>, Fault>
    where
        'd: 't,
    {
        // An empty cell would say that the row has no value, and a filter would pass over it silently.
        if clean(cell) == MASK && matches!(self.term.kind, Kind::Text | Kind::Code) {
            return Ok(Cow::Borrowed(MASK));
        }

        let text = self.apply_aliases(clean(cell));
        if text.is_empty() {
            return if self.term.is_required { Err(Fault::Required) } else { Ok(text) };
        }

        let value = self.canonical_form(text)?;
        let value = if self.spellings.allows(&value) {
            value
        } else {
            Cow::Borrowed(self.spellings.allowed_form(&value).ok_or(Fault::NotAllowed)?)
        };
        self.check_constraints(&value)?;
        Ok(value)
    }

    /// Checks a text against the term's type, and returns it in the notation of that type.
    fn canonical_form<'t>(&mut self, text: Cow<'t, str>) -> Result<Cow<'t, str>, Fault> {
        match self.term.kind {
            Kind::Number => Ok(Cow::Owned(self.canonical_number(&text)?)),
            Kind::Date => {
                let (date, has_dropped_time) =
                    notation::date(&text, self.style.month_first, self.term.format)?;
                self.has_dropped_time |= has_dropped_time;
                Ok(Cow::Owned(date))
            }
            Kind::Boolean => {
                let rank =
                    rank(&text, Kind::Boolean, Writing::default()).ok_or(Fault::NotABoolean)?;
                Ok(Cow::Borrowed(if rank > 0.0 { "true" } else { "false" }))
            }
            Kind::Geometry if !is_geometry(&text) => Err(Fault::NotAGeometry),
            _ if !has_format(&text, self.term.format) => Err(Fault::WrongFormat),
            _ => Ok(text),
        }
    }

    /// Applies missing values and aliases.
    fn apply_aliases<'t>(&mut self, text: &'t str) -> Cow<'t, str>
    where
        'd: 't,
    {
        let term = self.term;
        let is_stated_missing = || {
            self.source.missing_values.contains(text)
                || term.missing_values.binary_search_by(|marker| marker.as_str().cmp(text)).is_ok()
        };
        if text.is_empty() || is_stated_missing() {
            return Cow::Borrowed("");
        }

        let term_value = self.spellings.find(text, self.budget);
        if let Some(value) = term_value.or_else(|| self.shared.find(text, self.budget)) {
            return value;
        }

        // Free text keeps markers such as `..`. A formula's error is a mistake, not a missing
        // value.
        let is_free_text =
            term.kind == Kind::Text && term.format == Format::Any && term.allowed.is_empty();
        let is_formula_error = text.starts_with('#');
        let is_blank = !is_free_text && is_missing(text) && !is_formula_error;
        Cow::Borrowed(if is_blank { "" } else { text })
    }

    fn canonical_number(&self, text: &str) -> Result<String, Fault> {
        if self.style.is_coordinate {
            return notation::coordinate(text, self.style.decimal_comma);
        }

        // An accountant's sign may stand outside the unit or inside it.
        let with_plain_sign =
            |text| if self.style.is_money { with_leading_minus(text) } else { text.into() };
        let column_unit = self.style.unit.as_deref().or(self.term.unit.as_deref());
        let text = with_plain_sign(text);
        let (digits, cell_unit) = units::split_cell(&text, column_unit);
        let digits = &*with_plain_sign(digits);
        let number = notation::number(digits, self.style.decimal_comma, self.term.decimal_comma)?;

        // Without a stated unit, 50 % could be 50 or 0.5, and 5 EUR could stand among kronor.
        let is_unit_accepted = match cell_unit {
            Some(unit) => self.expected.accepts(unit) && !self.expected.is_unchecked(unit),
            None => self.is_unit_accepted,
        };
        if !is_unit_accepted {
            return Err(Fault::OtherUnit);
        }

        let looks_like_code = matches!(digits.as_bytes(), [b'0', b'0'..=b'9', _, ..]);
        match self.term.format {
            Format::Integer if number.contains('.') => Err(Fault::NotAnInteger),
            Format::Integer if looks_like_code => Err(Fault::LeadingZero),
            _ => Ok(number),
        }
    }

    fn check_constraints(&mut self, value: &str) -> Result<(), Fault> {
        if self.bounds.has_any()
            && let Some(rank) = rank(value, self.term.kind, Writing::default())
            && self.bounds.exclude(rank)
        {
            return Err(Fault::OutOfRange);
        }

        let limits = &self.term.constraints;
        if limits.min_length.is_some_and(|least| value.chars().count() < least as usize)
            || limits.max_length.is_some_and(|most| value.chars().count() > most as usize)
        {
            return Err(Fault::WrongLength);
        }
        let matches = self.pattern.as_mut().and_then(|pattern| pattern.matches(value, self.budget));
        if matches == Some(false) { Err(Fault::WrongFormat) } else { Ok(()) }
    }
}

fn has_format(text: &str, format: Format) -> bool {
    let is_one_word = || !text.contains(char::is_whitespace);
    match format {
        // An organisation number has a hyphen, and a postcode has a space.
        Format::Integer => text
            .splitn(2, ['-', ' '])
            .all(|digits| !digits.is_empty() && digits.bytes().all(|byte| byte.is_ascii_digit())),
        Format::Uri => text.split_once(':').is_some_and(|(scheme, address)| {
            is_uri_scheme(scheme)
                && !address.is_empty()
                && (address.starts_with("//") || is_one_word())
        }),
        Format::Email => text.split_once('@').is_some_and(|(name, host)| {
            let is_host = host.contains('.') && !host.contains('@');
            !name.is_empty() && is_host && is_one_word()
        }),
        Format::Uuid => {
            text.split('-').map(str::len).eq([8, 4, 4, 4, 12])
                && text.bytes().all(|byte| byte == b'-' || byte.is_ascii_hexdigit())
        }
        Format::Point => super::coordinates::centre(text).is_some(),
        Format::Any | Format::Day | Format::Moment | Format::Month => true,
    }
}

fn is_uri_scheme(text: &str) -> bool {
    text.len() > 1 && text.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"+-".contains(&byte))
}
