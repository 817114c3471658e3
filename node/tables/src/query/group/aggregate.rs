//! Computes one aggregate for each group, and builds its column of the result.
//!
//! Invariants: sums and means of decimals are exact. A group without a value has an empty cell,
//! never a zero.

use super::listed::Listed;
use super::ratio::Ratio;
use core::convert::identity;
use core::ops::Range;

use super::key::read_within;
use super::numbering::{RUN_ROWS, common};
use super::{Input, Merging};
use crate::model::aggregate::{Aggregate, Function};
use crate::model::column::{Column, Heading, Values};
use crate::model::infer::{Notation, Typing};
use crate::model::role::Role;
use crate::model::value::{Amount, NO_AMOUNT, ValueType, float};
use crate::query::batch::renumber;
use crate::query::has_amounts_as_text;
use crate::schema::{ColumnRole, Meaning};
use crate::store::Unanswerable;
use crate::store::bits::Bits;
use crate::store::field::Field;
use crate::store::ranking::Ranking;
use crate::text::kind::Kind;
use crate::text::sentence::{Refusal, excerpt, say, sentence};

/// How many more decimals a mean has than its column.
const MEAN_DECIMALS: u8 = 6;

/// The state of one aggregate while rows are added.
#[derive(Clone)]
pub(super) struct Accumulator<'s> {
    pub(super) aggregate: Aggregate,
    /// `None` if rows are counted.
    pub(super) input: Option<Input<'s>>,
    /// For each group, how many cells were included.
    counts: Vec<u32>,
    state: State<'s>,
    /// The amount of each value, unless those of the rows are stored.
    by_code: Vec<Amount>,
}

/// The value of each group so far.
#[derive(Clone)]
enum State<'s> {
    Count,
    Exact(Vec<i128>),
    Approximate(Vec<FloatSum>),
    /// The code of the least or greatest value.
    Extreme(Vec<u32>, Ranking),
    Listed(Listed),
    Ratio(Box<Ratio<'s>>),
}

/// A sum that keeps its rounding errors, by Neumaier's method.
#[derive(Clone, Copy, Default)]
struct FloatSum {
    sum: f64,
    error: f64,
}

impl FloatSum {
    fn add(&mut self, term: f64) {
        let sum = self.sum + term;
        let (large, small) =
            if self.sum.abs() >= term.abs() { (self.sum, term) } else { (term, self.sum) };
        self.sum = sum;
        self.error += large - sum + small;
    }

    fn value(self) -> f64 {
        self.sum + self.error
    }
}

impl<'s> Accumulator<'s> {
    pub(super) fn new(input: Option<Input<'s>>, function: Function) -> Result<Self, Unanswerable> {
        let mut by_code = Vec::new();
        let state = match (input, function) {
            (None, _) | (_, Function::Count) => State::Count,
            (Some(input), Function::Median) if input.field.column.kind != Kind::Number => {
                return Err(not_numbers(&input.field.column));
            }
            (_, Function::Median | Function::Distinct) => {
                State::Listed(Listed::new(function == Function::Distinct))
            }
            (Some(Input { field, cells }), Function::Sum | Function::Avg | Function::Per) => {
                if field.column.kind != Kind::Number {
                    return Err(not_numbers(&field.column));
                }

                // Without stored amounts, each distinct value is parsed once, here.
                let values_to_parse = if cells.has_amounts() { 0 } else { field.column.ranked };
                cells.each(0..values_to_parse, |_, text| {
                    by_code
                        .push(field.column.amount(text, field.value_type()).unwrap_or(NO_AMOUNT));
                });
                match field.value_type().scale() {
                    Some(_) => State::Exact(Vec::new()),
                    None => State::Approximate(Vec::new()),
                }
            }
            (Some(input), _) if input.field.column.kind == Kind::Geometry => {
                return Err(no_order(&input.field.column));
            }
            (Some(Input { field, cells }), _)
                if field.column.kind == Kind::Text && has_amounts_as_text(cells) =>
            {
                return Err(read_as_text(&field.column));
            }
            (Some(_), Function::Min | Function::Max) => {
                State::Extreme(Vec::new(), Ranking::default())
            }
        };

        let aggregate = Aggregate::new(input.map_or("", |input| input.field.key()), function);
        Ok(Self { aggregate, input, counts: Vec::new(), state, by_code })
    }

    /// Prepares to divide the sum of one column by that of another.
    pub(super) fn ratio(dividend: Input<'s>, divisor: Input<'s>) -> Result<Self, Unanswerable> {
        Ok(Self {
            aggregate: Aggregate::per(dividend.field.key(), divisor.field.key()),
            input: Some(dividend),
            counts: Vec::new(),
            state: State::Ratio(Box::new(Ratio::new(dividend, divisor)?)),
            by_code: Vec::new(),
        })
    }

    /// Finds the order of the values in these rows, if it is a minimum or a maximum. Returns how
    /// many places it holds for that.
    pub(super) fn rank_values(&mut self, rows: &Bits) -> usize {
        let (State::Extreme(_, ranking), Some(input)) = (&mut self.state, self.input) else {
            return 0;
        };
        *ranking = input.cells.ranking(rows);
        ranking.len()
    }

    /// Adds the rows at some positions in a block. `ids` has the group of each, of `groups` in all.
    pub(super) fn add(
        &mut self,
        block: Range<usize>,
        positions: &[u32],
        ids: &[u32],
        groups: usize,
    ) {
        if let State::Ratio(ratio) = &mut self.state {
            return ratio.add(&block, positions, ids, groups);
        }

        self.counts.resize(groups, 0);
        let counts = &mut self.counts;
        let function = self.aggregate.function;
        let Some(Input { field, cells }) = self.input else {
            return fold(
                counts,
                &mut vec![(); groups],
                ids.iter().map(|id| (*id, ())),
                |(), (), _| {},
            );
        };

        let mut codes = Vec::new();
        let mut amounts = Vec::new();
        let amount_of = |code: u32| *self.by_code.get(code as usize).unwrap_or(&NO_AMOUNT);
        if matches!(self.state, State::Exact(_) | State::Approximate(_)) && cells.has_amounts() {
            cells.amounts_in(block, positions, &mut amounts);
        } else {
            cells.codes_in(block, positions, &mut codes);
        }

        // The dictionary holds the ranked values, then the odd ones, then the missing ones.
        let codes_below = |end| {
            ids.iter().copied().zip(codes.iter().copied()).filter(move |(_, code)| *code < end)
        };
        match &mut self.state {
            State::Ratio(_) => {}
            State::Count => {
                let present = codes_below(field.column.odd_codes().end);
                fold(counts, &mut vec![(); groups], present, |(), _, _| {});
            }
            State::Exact(sums) if cells.has_amounts() => {
                add_exact(counts, sums, ids, &amounts, identity);
            }
            State::Exact(sums) => add_exact(counts, sums, ids, &codes, amount_of),
            State::Approximate(sums) => {
                amounts.extend(codes.iter().copied().map(amount_of));
                fold(counts, sums, with_amounts(ids, &amounts, identity), |sum, amount, _| {
                    sum.add(float(amount));
                });
            }
            State::Listed(listed) if function == Function::Median => {
                listed.add(counts, codes_below(field.column.ranked));
            }
            State::Listed(listed) => listed.add(counts, codes_below(field.column.odd_codes().end)),
            State::Extreme(best, ranking) => {
                fold(counts, best, codes_below(field.column.ranked), |best, code, is_first| {
                    *best = if is_first {
                        code
                    } else {
                        more_extreme_code(function, ranking, *best, code)
                    };
                });
            }
        }
    }

    /// Returns its limit on the values that it holds, if it holds any.
    pub(super) const fn room(&mut self) -> Option<&mut usize> {
        if let State::Listed(listed) = &mut self.state { Some(&mut listed.held_max) } else { None }
    }

    /// Returns how many cells were included.
    pub(super) fn included(&self) -> usize {
        self.counts().iter().map(|count| *count as usize).sum()
    }

    /// Returns how many cells of each group were included.
    pub(super) fn counts(&self) -> &[u32] {
        if let State::Ratio(ratio) = &self.state { ratio.counts() } else { &self.counts }
    }

    /// Returns whether it is a sum of a column in which some cell has no number.
    pub(super) fn may_lack_cells(&self) -> bool {
        self.aggregate.function == Function::Sum
            && self.input.is_some_and(|input| input.field.column.ranked < input.cells.len())
    }

    /// Returns the rows of the result whose sums lack some cells. `sizes` has counted all rows.
    pub(super) fn incomplete_sums(&self, sizes: &Self, merging: &Merging) -> Vec<u32> {
        if !self.may_lack_cells() {
            return Vec::new();
        }
        let groups = self.counts().iter().zip(sizes.counts()).zip(&merging.targets);
        let lacking = groups.filter(|((included, all), _)| included < all);
        let mut rows: Vec<u32> = lacking.map(|(_, target)| *target).collect();
        rows.sort_unstable();
        rows.dedup();
        rows
    }

    /// Returns the sum of each group, rounded once to a floating-point number.
    pub(super) fn sums(&self) -> Vec<f64> {
        match (&self.state, self.input) {
            (State::Exact(sums), Some(Input { field, .. })) => {
                sums.iter().map(|sum| field.value_type().to_float(*sum)).collect()
            }
            (State::Approximate(sums), _) => sums.iter().map(|sum| sum.value()).collect(),
            _ => Vec::new(),
        }
    }

    /// Like [`Self::sums`], for each row of the result. A row without a number has `None`.
    pub(super) fn merged_sums(&self, merging: &Merging) -> Vec<Option<f64>> {
        if let (State::Exact(sums), Some(Input { field, .. })) = (&self.state, self.input) {
            let merged = merge_groups(&self.counts, sums.clone(), merging, i128::wrapping_add);
            return merged
                .map(|group| group.map(|(sum, _)| field.value_type().to_float(sum)))
                .collect();
        }
        let merged = merge_groups(&self.counts, self.sums(), merging, |one, other| one + other);
        merged.map(|group| group.map(|(sum, _)| sum)).collect()
    }

    /// Builds its column of the result, for a selection of `rows` rows.
    pub(super) fn into_column(
        self,
        merging: &Merging,
        rows: usize,
        text_budget: &mut u64,
    ) -> Result<(Column, Field), Unanswerable> {
        let function = self.aggregate.function;
        let included = self.included();
        let source = match self.input {
            Some(input) if function != Function::Count => Some(input.field),
            _ => None,
        };
        let is_mean = function == Function::Avg;

        let (mut column, value_type) = match (self.state, self.input) {
            (State::Exact(sums), Some(Input { field, .. })) => {
                let merged = merge_groups(&self.counts, sums, merging, i128::wrapping_add);
                let sum_or_mean = |(sum, count)| if is_mean { mean(sum, count) } else { sum };
                let scale = field.value_type().scale().unwrap_or_default();
                let scales = (scale, if is_mean { scale + MEAN_DECIMALS } else { scale });
                let numbers: Vec<_> = merged.map(|group| group.map(sum_or_mean)).collect();
                decimal_column(&numbers, scales, source)
            }
            (State::Approximate(sums), Some(Input { field, .. })) => {
                let merged = merge_groups(&self.counts, sums, merging, |mut sum, other| {
                    sum.add(other.value());
                    sum
                });
                let divisor = |count: u32| if is_mean { count.into() } else { 1.0 };
                let values =
                    merged.map(|group| group.map(|(sum, count)| sum.value() / divisor(count)));
                (float_column(&values.collect::<Vec<_>>(), field)?, ValueType::Float)
            }
            (State::Ratio(ratio), Some(Input { field, .. })) => {
                let mut column = float_column(&ratio.quotients(merging), field)?;
                column.heading.unit = ratio.unit();
                (column, ValueType::Float)
            }
            (State::Listed(listed), Some(input)) if function == Function::Median => {
                median_column(&listed.middles(input, merging)?, input.field)?
            }
            (State::Listed(listed), Some(input)) => {
                decimal_column(&listed.distinct(input, merging)?, (0, 0), None)
            }
            (State::Extreme(best, ranking), Some(input)) => {
                let merged = merge_groups(&self.counts, best, merging, |one_code, other_code| {
                    more_extreme_code(function, &ranking, one_code, other_code)
                });
                let codes = merged.map(|group| group.map(|(code, _)| code));
                let column = column_from_codes(input, &codes.collect::<Vec<_>>(), text_budget)?;
                (column, input.field.value_type())
            }
            _ => {
                let merged =
                    merge_groups(&self.counts, vec![(); self.counts.len()], merging, |(), ()| ());
                let counts = merged.map(|group| Some(group.map_or(0, |((), count)| count.into())));
                decimal_column(&counts.collect::<Vec<_>>(), (0, 0), None)
            }
        };

        let is_measure = column.kind == Kind::Number;
        let role = if is_measure { ColumnRole::Measure } else { ColumnRole::Other };
        column.heading.meaning = Meaning { role: Some(role), ..Meaning::default() };
        column.key = self.aggregate.key();
        column.heading.name = self.aggregate.key();
        column.title = None;
        column.heading.description = None;
        column.header = None;

        let role = if is_measure { Role::Measure } else { Role::Other };
        let mut field = Field::in_memory(&column, value_type, role);
        field.aggregate = Some(self.aggregate);
        field.cells_left_out = rows - included;
        Ok((column, field))
    }
}

/// Returns the group and the amount of each row that has an amount.
fn with_amounts<T: Copy>(
    ids: &[u32],
    cells: &[T],
    amount_of: impl Fn(T) -> Amount,
) -> impl Iterator<Item = (u32, Amount)> {
    ids.iter()
        .zip(cells)
        .map(move |(id, cell)| (*id, amount_of(*cell)))
        .filter(|(_, amount)| *amount != NO_AMOUNT)
}

/// Adds amounts to the sums of their groups. They have few enough digits for this never to wrap.
fn add_exact<T: Copy>(
    counts: &mut [u32],
    sums: &mut Vec<i128>,
    ids: &[u32],
    cells: &[T],
    amount_of: impl Fn(T) -> Amount,
) {
    sums.resize(counts.len(), 0);
    for (ids, cells) in ids.chunks(RUN_ROWS).zip(cells.chunks(RUN_ROWS)) {
        let rows = with_amounts(ids, cells, &amount_of);
        let group =
            common(ids).and_then(|id| counts.get_mut(id as usize).zip(sums.get_mut(id as usize)));
        if let Some((count, sum)) = group {
            // The running sum stays in registers.
            (*count, *sum) = rows.fold((*count, *sum), |(count, sum), (_, amount)| {
                (count + 1, sum.wrapping_add(amount))
            });
        } else {
            fold(counts, sums, rows, |sum, amount, _| *sum = sum.wrapping_add(amount));
        }
    }
}

/// Counts each item in its group, and calls `add` with the group's state, the item and whether it
/// is the group's first.
pub(super) fn fold<S: Default + Clone, T>(
    counts: &mut [u32],
    states: &mut Vec<S>,
    items: impl Iterator<Item = (u32, T)>,
    mut add: impl FnMut(&mut S, T, bool),
) {
    states.resize(counts.len(), S::default());
    for (id, item) in items {
        if let Some((count, state)) = counts.get_mut(id as usize).zip(states.get_mut(id as usize)) {
            add(state, item, *count == 0);
            *count += 1;
        }
    }
}

/// Returns the state and the count of each row of the result; `None` if it includes no cell.
fn merge_groups<S: Copy, F: Fn(S, S) -> S>(
    counts: &[u32],
    states: Vec<S>,
    merging: &Merging,
    combine: F,
) -> impl Iterator<Item = Option<(S, u32)>> + use<S, F> {
    let mut merged = vec![None; merging.groups];
    let groups = states.into_iter().zip(counts).zip(&merging.targets);
    for ((state, count), target) in groups.filter(|((_, count), _)| **count > 0) {
        if let Some(slot) = merged.get_mut(*target as usize) {
            let joined =
                slot.map(|(other, other_count)| (combine(other, state), other_count + count));
            *slot = Some(joined.unwrap_or((state, *count)));
        }
    }
    merged.into_iter()
}

fn median_column(
    middles: &[Option<(Amount, Amount)>],
    source: &Field,
) -> Result<(Column, ValueType), Unanswerable> {
    let Some(scale) = source.value_type().scale() else {
        let means = middles
            .iter()
            .map(|middle| middle.map(|(lower, upper)| float(lower).midpoint(float(upper))));
        return Ok((float_column(&means.collect::<Vec<_>>(), source)?, ValueType::Float));
    };

    // Five times the sum is the exact mean of the two, with one more decimal.
    let tenths = middles
        .iter()
        .map(|middle| middle.map(|(lower, upper)| lower.saturating_add(upper).saturating_mul(5)));
    Ok(decimal_column(&tenths.collect::<Vec<_>>(), (scale, scale + 1), Some(source)))
}

/// Returns the code of the lesser value for a minimum, and of the greater for a maximum.
fn more_extreme_code(function: Function, ranking: &Ranking, one: u32, other: u32) -> u32 {
    let is_less = ranking.place(one) < ranking.place(other);
    if is_less == (function == Function::Min) { one } else { other }
}

/// Divides to [`MEAN_DECIMALS`] more decimals, and rounds half away from zero.
fn mean(sum: i128, count: u32) -> i128 {
    let count = i128::from(count.max(1));
    let factor = 10_i128.pow(MEAN_DECIMALS.into());
    let fraction = (2 * (sum % count) * factor + sum.signum() * count) / (2 * count);
    (sum / count).saturating_mul(factor).saturating_add(fraction)
}

/// Builds a column of exact numbers. They have `scale` decimals, and are written with at least
/// `decimals_min`.
fn decimal_column(
    numbers: &[Option<i128>],
    (decimals_min, scale): (u8, u8),
    source: Option<&Field>,
) -> (Column, ValueType) {
    let greatest = numbers.iter().flatten().map(|number| number.unsigned_abs()).max();
    let column = number_column(numbers, i128::cmp, source, |number| {
        let digits = format!("{:01$}", number.unsigned_abs(), usize::from(scale) + 1);
        let (integer_part, fraction) = digits.split_at(digits.len() - usize::from(scale));
        let (fraction, _) =
            fraction.split_at(fraction.trim_end_matches('0').len().max(decimals_min.into()));
        let sign = if number < 0 { "-" } else { "" };
        let decimal_point = if fraction.is_empty() { "" } else { "." };
        [sign, integer_part, decimal_point, fraction].concat()
    });
    (column, ValueType::exact(greatest.unwrap_or(0), scale))
}

fn float_column(numbers: &[Option<f64>], source: &Field) -> Result<Column, Unanswerable> {
    if numbers.iter().flatten().any(|number| !number.is_finite()) {
        let name = excerpt(source.key());
        return Err(Unanswerable(Refusal::with_hint(
            sentence!(
                "Summan av ”{name}” är för stor för att beräknas.",
                "the sum of “{name}” is too large to be computed"
            ),
            say("Filtrera bort de största värdena.", "filter out the largest values"),
        )));
    }
    Ok(number_column(numbers, f64::total_cmp, Some(source), |number| {
        // An exponent without a sign would be read as a code, such as 1E5.
        let text = format!("{number:?}");
        if text.contains("e-") { text } else { text.replace('e', "e+") }
    }))
}

/// Builds a column of numbers, with the unit and the decimal mark of `source`.
fn number_column<T: Copy>(
    numbers: &[Option<T>],
    compare: impl Fn(&T, &T) -> core::cmp::Ordering,
    source: Option<&Field>,
    format_number: impl Fn(T) -> String,
) -> Column {
    let has_decimal_comma = source.is_some_and(|field| field.column.writing.decimal_comma);
    let present = numbers.iter().enumerate().filter_map(|(row, number)| Some(((*number)?, row)));
    let mut sorted: Vec<(T, usize)> = present.collect();
    sorted.sort_unstable_by(|one, other| compare(&one.0, &other.0));

    let mut values = Values::default();
    let mut codes = vec![None; numbers.len()];
    for equal_numbers in sorted.chunk_by(|one, next| compare(&one.0, &next.0).is_eq()) {
        let text = equal_numbers.first().map_or_default(|(number, _)| format_number(*number));
        let code = values.add(&if has_decimal_comma { text.replace('.', ",") } else { text });
        for (_, row) in equal_numbers {
            if let Some(slot) = codes.get_mut(*row) {
                *slot = code;
            }
        }
    }

    let ranked = values.len();
    let codes = fill_gaps_with_blank(&mut values, &codes);
    let unit = source.and_then(|field| field.column.heading.unit.clone());
    let mut column = Column::unsorted(Heading { unit, ..Heading::default() }, values, codes, false);
    let notation = Notation { decimal_comma: Some(has_decimal_comma), ..Notation::default() };
    column.set_notation(Typing { kind: Kind::Number, notation });
    column.ranked = ranked;
    column
}

/// Builds a column of some ranked cells of another.
fn column_from_codes(
    input: Input<'_>,
    codes: &[Option<u32>],
    text_budget: &mut u64,
) -> Result<Column, Unanswerable> {
    let mut present: Vec<u32> = codes.iter().flatten().copied().collect();
    let distinct_codes = renumber(&mut present, input.cells.len());
    let mut values = read_within(input, &distinct_codes, text_budget)?;
    let mut present = present.into_iter();
    let codes: Vec<_> = codes.iter().map(|code| code.and_then(|_| present.next())).collect();

    let ranked = values.len();
    let codes = fill_gaps_with_blank(&mut values, &codes);
    let mut column = input.field.column.with_cells(values, codes, (ranked, 0));
    column.sort();
    Ok(column)
}

/// Gives the rows without a code that of a blank value, which is added if it is needed.
fn fill_gaps_with_blank(values: &mut Values, codes: &[Option<u32>]) -> Vec<u32> {
    let blank = values.len();
    if codes.contains(&None) {
        values.add("");
    }
    codes.iter().map(|code| code.unwrap_or(blank)).collect()
}

fn not_numbers(column: &Column) -> Unanswerable {
    let name = excerpt(column.key());
    let hint = if column.notation.doubt.is_some() || column.kind == Kind::Code {
        say(
            "Om den har belopp kan utgivaren ange det, och hur de är skrivna, i tabellens schema.",
            "if it has amounts, the publisher can state its type and decimal mark in the schema",
        )
    } else {
        sentence!(
            "Välj en kolumn med tal, eller räkna antalet.",
            "choose a column of numbers, or count its cells with {name}__count"
        )
    };
    let message = sentence!(
        "Kolumnen ”{name}” läses inte som tal och har ingen summa och inget medelvärde.",
        "the column “{name}” is not read as numbers, so it has no sum or average"
    );
    Unanswerable(Refusal::with_hint(message, hint))
}

fn read_as_text(column: &Column) -> Unanswerable {
    let name = excerpt(column.key());
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Kolumnen ”{name}” läses som text, så dess tal eller datum saknar minsta och största \
             värde.",
            "the column “{name}” is read as text, so its numbers or dates have no minimum or \
             maximum"
        ),
        say(
            "Be utgivaren att ange kolumnens typ och hur dess tal eller datum är skrivna.",
            "ask the publisher to state the column's type and its decimal mark or date order in the \
             schema",
        ),
    ))
}

fn no_order(column: &Column) -> Unanswerable {
    let name = excerpt(column.key());
    Unanswerable(Refusal::with_hint(
        sentence!(
            "Kolumnen ”{name}” har geometrier, som saknar minsta och största värde.",
            "the column “{name}” has geometries, which have no minimum or maximum"
        ),
        say("Välj en annan kolumn.", "choose another column"),
    ))
}
