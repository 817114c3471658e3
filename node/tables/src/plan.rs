//! Plans a chart: uses the caller's choices, and infers the rest from the column types.
//!
//! Invariants: identifiers are never used as measures. Non-additive values are summed only on
//! request. No chart is chosen if the table's subject is unclear. The selected rows never count the
//! same thing twice.

use core::cmp::Reverse;

use crate::column::Column;
use crate::kind::Kind;
use crate::role::{Adds, Role};
use crate::step::Steps;
use crate::summary::{BARS_MAX, How, LINES_MAX, Wish};
use crate::table::Table;

/// How many columns are looked at: the first of a table are what it is about.
const COLUMNS_LOOKED: usize = 200;

/// The most cells that are looked at, which takes a tenth of a second.
const CELLS_LOOKED: usize = 40_000_000;

/// From how many measured columns nobody can say which is meant, unless its name does.
const MEASURES_MAX: usize = 8;

/// The most values of which the largest are shown: all municipalities of a country.
const CATEGORIES_MAX: usize = 400;

/// The most places of a line of what happens now and then: more are nothing but peaks.
const PEAKS_MAX: usize = 60;

/// The most places of a line: what can be told apart on a screen.
const PLACES_MAX: usize = 400;

/// A column, and how many of the rows that are asked for have each of its values.
pub(crate) struct Seen<'t> {
    pub(crate) index: usize,
    pub(crate) column: &'t Column,
    pub(crate) role: Role,
    rows_with: Vec<u32>,
    /// How many different values these rows have, and how many rows the one that most have.
    used: usize,
    most: usize,
}

/// Where the rows with each value of a column go; nowhere those that have no place.
pub(crate) struct Slots {
    pub(crate) of: Vec<Option<u32>>,
    pub(crate) count: usize,
    pub(crate) steps: Option<Steps>,
}

/// What is shown.
pub(crate) struct Plan<'t> {
    pub(crate) along: &'t Column,
    pub(crate) slots: Slots,
    pub(crate) measure: Option<&'t Column>,
    pub(crate) how: How,
    pub(crate) by: Option<&'t Column>,
    /// Columns of which only rows with this value count.
    pub(crate) only: Vec<(&'t Column, u32)>,
}

/// What a plan is made of.
struct Choice<'t, 'a> {
    rows: &'a [u32],
    wish: &'a Wish<'a>,
    seen: Vec<Seen<'t>>,
    measure: Option<&'t Column>,
    adds: Adds,
}

impl<'t> Plan<'t> {
    /// Decides what is shown of these rows; `None` where nothing says what the table is about.
    pub(crate) fn new(table: &'t Table, rows: &[u32], wish: &Wish<'_>) -> Option<Self> {
        let columns = COLUMNS_LOOKED.min(CELLS_LOOKED / rows.len().max(1));
        let columns = table.columns.iter().take(columns).enumerate();
        let seen = columns.map(|(index, column)| Seen::new(index, column, rows));
        let seen: Vec<Seen<'t>> = seen.collect();
        let measure = match counted(&seen, wish)? {
            Counted::Amounts(column) => Some(column),
            Counted::Rows => None,
        };
        let adds = measure.map_or(Adds::Always, Column::adds);
        Choice { rows, wish, seen, measure, adds }.plan()
    }
}

/// What is counted.
enum Counted<'t> {
    Amounts(&'t Column),
    Rows,
}

/// Finds what is counted, if that is clear.
fn counted<'t>(seen: &[Seen<'t>], wish: &Wish<'_>) -> Option<Counted<'t>> {
    let measures = || seen.iter().filter(|one| one.role == Role::Measure).map(|one| one.column);
    if let Some(name) = wish.measure {
        let named = measures().find(|column| column.key == name);
        return Some(named.map_or(Counted::Rows, Counted::Amounts));
    }
    // What is called an amount comes first, of years the last, and of totals the greatest.
    let value = |column: &Column| {
        let year: Option<u32> = column.name().trim().parse().ok();
        let year = year.filter(|year| (1900..2200).contains(year)).unwrap_or_default();
        (column.is_named_amount(), year, column.greatest_if_total())
    };
    let order = |(one, _, at): &Ranked<'t>, (other, _, beside): &Ranked<'t>| {
        let first = (one.0, one.1).cmp(&(other.0, other.1)).then(one.2.total_cmp(&other.2));
        first.then(Reverse(at).cmp(&Reverse(beside)))
    };
    let ranked = measures().zip(0..).map(|(column, at)| (value(column), column, at));
    let Some(((is_amount, year, _), best, _)) = ranked.max_by(order) else {
        return Some(Counted::Rows);
    };
    (is_amount || year > 0 || measures().count() <= MEASURES_MAX).then_some(Counted::Amounts(best))
}

/// A measured column with its claim to be shown, and its place.
type Ranked<'t> = ((bool, u32, f64), &'t Column, usize);

impl<'t> Choice<'t, '_> {
    fn with_role(&self, role: Role) -> impl Iterator<Item = &Seen<'t>> {
        self.seen.iter().filter(move |one| one.role == role)
    }

    fn named(&self, name: Option<&str>) -> Option<&Seen<'t>> {
        self.seen.iter().find(|one| Some(one.column.key()) == name)
    }

    fn plan(self) -> Option<Plan<'t>> {
        let (along, mut slots) = self.along()?;
        let is_coarser = slots.steps.is_some_and(|steps| steps.is_coarser);
        let has_one_each = along.most <= 1 && !is_coarser;
        let is_wished = self.wish.measure.is_some() || self.wish.how.is_some();
        let adds_up = match self.adds {
            Adds::Always => true,
            Adds::WithinPeriods => !is_coarser,
            Adds::Never => false,
        };
        // The middle of every group says little: how many there are says more.
        let is_measured = slots.steps.is_some() || has_one_each || is_wished || adds_up;
        let measure = self.measure.filter(|_| is_measured);
        if measure.is_none() && has_one_each {
            return None;
        }
        let how = match (measure, self.wish.how) {
            (None, _) => How::Count,
            (_, Some(how @ (How::Sum | How::Mean | How::Median))) => how,
            _ if adds_up => How::Sum,
            _ => How::Median,
        };
        let by = if slots.steps.is_some() { self.by(along, measure) } else { None };
        let shown = [Some(along.index), by.map(|by| by.index)];
        let others = self.seen.iter().filter(|one| !shown.contains(&Some(one.index)));
        let only = others.filter_map(|one| {
            let code = match one.role {
                _ if measure.is_none() => None,
                Role::Category | Role::Scale => self.whole(one, measure),
                Role::Time if slots.steps.is_none() && how == How::Sum => one.latest(),
                _ => None,
            };
            Some((one.column, code?))
        });
        let only = only.collect();
        // The total is no part beside others.
        if let Some(total) = self.whole(along, measure).filter(|_| slots.steps.is_none())
            && let Some(slot) = slots.of.get_mut(total as usize)
        {
            *slot = None;
        }
        let by = by.map(|by| by.column);
        Some(Plan { along: along.column, slots, measure, how, by, only })
    }

    /// Finds what stands along the chart: time, else an order of numbers, else groups.
    fn along(&self) -> Option<(&Seen<'t>, Slots)> {
        let line = |one: &'_ Seen<'t>| one.line(self.adds != Adds::Never);
        if let Some(name) = self.wish.along {
            let wished = self.named(Some(name));
            let is_shown = |one: &&Seen<'t>| !matches!(one.role, Role::Measure | Role::Other);
            let one = wished.filter(is_shown)?;
            return Some((one, line(one).unwrap_or_else(|| one.slots())));
        }
        // Of what is merely listed, several days tell from when to when it holds.
        let is_list = self.measure.is_none()
            && self.seen.iter().filter(|one| one.column.kind() == Kind::Date).count() > 1;
        let moments = self.with_role(Role::Time).filter(|_| !is_list);
        let lines = moments.chain(self.with_role(Role::Scale));
        let mut lines = lines.filter_map(|one| Some((one, line(one)?)));
        let found = lines.find(|(_, slots)| slots.count > 2);
        found.or_else(|| self.groups().map(|one| (one, one.slots())))
    }

    /// Finds the groups that say most: the first in words of which all fit a screen, else the
    /// first of more, else names that stand once.
    fn groups(&self) -> Option<&Seen<'t>> {
        let rows = self.rows.len();
        let groups = |used_max: usize| {
            self.with_role(Role::Category).filter(move |one| {
                let counted = one.rows_with.iter().map(|rows| *rows as usize).sum::<usize>();
                (2..=used_max).contains(&one.used)
                    && one.used * 2 <= counted
                    // Most rows have one, and nearly all in one group are no groups.
                    && counted * 2 >= rows
                    && one.most * 10 <= rows * 9
            })
        };
        let in_words = |one: &&Seen<'t>| one.column.kind() == Kind::Text;
        let found =
            groups(BARS_MAX).find(in_words).or_else(|| groups(CATEGORIES_MAX).find(in_words));
        found.or_else(|| groups(BARS_MAX).next()).or_else(|| {
            // Where each has a row of its own, the longest words are its name.
            let names = self.with_role(Role::Category).filter(in_words);
            let names = names.filter(|one| one.used == rows && rows <= CATEGORIES_MAX);
            names.max_by_key(|one| (one.column.values.text.len(), Reverse(one.index)))
        })
    }

    /// Finds of what each value has a line of its own: the first groups, if they are few.
    fn by(&self, along: &Seen<'t>, measure: Option<&Column>) -> Option<&Seen<'t>> {
        if self.wish.by.is_some() {
            let one = self.named(self.wish.by)?;
            return Some(one).filter(|one| one.role == Role::Category && one.index != along.index);
        }
        let mut groups = self.with_role(Role::Category).filter(|one| one.index != along.index);
        let first = groups.find(|one| one.used > 1)?;
        let is_plain = first.column.kind() == Kind::Text && self.whole(first, measure).is_none();
        (is_plain && first.used <= LINES_MAX).then_some(first)
    }

    /// Finds the value of which alone rows count, where others hold the same once more, or
    /// another thing.
    fn whole(&self, one: &Seen<'t>, measure: Option<&Column>) -> Option<u32> {
        let measure = measure?;
        let column = one.column;
        let is_used = |code: &u32| one.rows_with.get(*code as usize).is_some_and(|rows| *rows > 0);
        if one.used < 2 {
            return None;
        }
        let text = |code: u32| column.values.text(code);
        if let Some(value) = column.meaning().totals.first() {
            return (0..column.ranked).find(|code| text(*code) == value).filter(is_used);
        }
        if column.meaning().never_added || has_measures(column) {
            return self.first(one);
        }
        // A total stands beside every part, and is no less than any.
        let is_everywhere = |code: &u32| {
            one.rows_with.get(*code as usize).is_some_and(|rows| *rows as usize == one.most)
        };
        let mut totals = (0..column.ranked)
            .filter(is_everywhere)
            .filter(|code| is_total(text(*code)))
            .peekable();
        if one.used < 3 || totals.peek().is_none() {
            return None;
        }
        let sums = self.sums(column, measure);
        totals.find(|total| {
            let sum = sums.get(*total as usize).copied().unwrap_or_default();
            self.adds == Adds::Never || sums.iter().all(|other| *other <= sum)
        })
    }

    /// Returns the sum of a measure for each value of a column.
    fn sums(&self, column: &Column, measure: &Column) -> Vec<f64> {
        let amounts = measure.numbers();
        let mut sums = vec![0.0; column.ranked as usize];
        for row in self.rows.iter().map(|row| *row as usize) {
            let amount = amounts.get(measure.code(row) as usize).filter(|one| !one.is_nan());
            if let (Some(sum), Some(amount)) = (sums.get_mut(column.code(row) as usize), amount) {
                *sum += amount;
            }
        }
        sums
    }

    /// Returns the value that stands first in the table.
    fn first(&self, one: &Seen<'t>) -> Option<u32> {
        let mut codes = self.rows.iter().map(|row| one.column.code(*row as usize));
        codes.find(|code| *code < one.column.ranked)
    }
}

impl<'t> Seen<'t> {
    fn new(index: usize, column: &'t Column, rows: &[u32]) -> Self {
        let role = column.role();
        let is_counted = !matches!(role, Role::Measure | Role::Other);
        let mut rows_with = vec![0; if is_counted { column.ranked as usize } else { 0 }];
        for row in rows.iter().filter(|_| is_counted) {
            if let Some(count) = rows_with.get_mut(column.code(*row as usize) as usize) {
                *count += 1;
            }
        }
        let used = rows_with.iter().filter(|rows| **rows > 0).count();
        let most = rows_with.iter().copied().max().unwrap_or_default() as usize;
        Self { index, column, role, rows_with, used, most }
    }

    /// Returns whether each value has about as many rows, as in statistics.
    fn is_even(&self) -> bool {
        let least = self.rows_with.iter().copied().filter(|rows| *rows > 0).min();
        least.is_some_and(|least| self.most * 2 <= least as usize * 3)
    }

    /// Finds the last period of statistics. What happens at any time is summed over all of it.
    fn latest(&self) -> Option<u32> {
        let is_statistics = self.used > 1 && self.most > 1 && self.is_even();
        let last = self.rows_with.iter().rposition(|rows| *rows > 0)?;
        u32::try_from(last).ok().filter(|_| is_statistics)
    }

    /// Finds a place on a line for each value that these rows have.
    fn line(&self, adds_up: bool) -> Option<Slots> {
        if !matches!(self.role, Role::Time | Role::Scale) {
            return None;
        }
        #[expect(clippy::cast_possible_truncation, reason = "seconds, years and ages")]
        let moment = |code: u32| self.column.number(code).map(|number| number as i64);
        let used = (0..).zip(&self.rows_with);
        let moments = used.map(|(code, rows)| moment(code).filter(|_| *rows > 0));
        let moments: Vec<Option<i64>> = moments.collect();
        let there: Vec<i64> = moments.iter().copied().flatten().collect();
        let steps = if self.column.kind() == Kind::Date {
            let happens = adds_up && !self.is_even();
            Steps::through(&there, if happens { PEAKS_MAX } else { PLACES_MAX })
        } else {
            Steps::of_numbers(&there, PLACES_MAX)
        }?;
        let place = |moment| u32::try_from(steps.place(moment)).ok();
        let of = moments.into_iter().map(|moment| moment.and_then(place)).collect();
        Some(Slots { of, count: steps.places, steps: Some(steps) })
    }

    /// Gives each value a place of its own.
    fn slots(&self) -> Slots {
        let count = self.rows_with.len();
        Slots { of: (0..self.column.ranked).map(Some).collect(), count, steps: None }
    }
}

/// Returns whether the values of a column say what the numbers of a row are: they have no sum.
fn has_measures(column: &Column) -> bool {
    const NAMES: [&str; 11] = [
        "tabellinnehåll",
        "variabel", // typos: svenska
        "variable",
        "indikator",
        "indicator",
        "parameter",
        "parameeter", // typos: svenska
        "mått",
        "enhet",
        "unit",
        "contents",
    ];
    let name = column.name().trim().to_lowercase();
    NAMES.contains(&name.as_str())
}

/// Returns whether a text is one for all others: `Totalt`, `00 Riket`, `Båda könen`.
fn is_total(text: &str) -> bool {
    const FIRST: [&str; 16] = [
        "total",
        "totalt",
        "totala",
        "totals",
        "tot",
        "samtliga",
        "summa",
        "sum",
        "alla",
        "all",
        "riket",
        "hela",
        "båda",
        "both",
        "whole",
        "insgesamt",
    ];
    let text = text.trim();
    let name = text.trim_start_matches(|character: char| character.is_ascii_digit());
    let code = text.get(..text.len() - name.len()).unwrap_or_default();
    let is_first_code = code.len() > 1 && code.bytes().all(|digit| digit == b'0');
    let mut words =
        name.split(|mark: char| !mark.is_alphanumeric()).filter(|word| !word.is_empty());
    let first = words.next().unwrap_or_default().to_lowercase();
    (is_first_code && !first.is_empty()) || FIRST.contains(&first.as_str())
}
