//! Finds totals that no word marks: by arithmetic, and by the levels of codes.

use std::collections::{BTreeMap, BTreeSet};

use crate::model::role::is_company;
use crate::query::group::measure::{Group, Measure};
use crate::query::group::numbering::Key;
use crate::store::bits::Bits;
use crate::store::scan::Cells;

/// Smaller parts, on average, too often add up by chance.
const PART_MIN: f64 = 7.0;
/// A sum of this size is no coincidence, even in the middle of a list.
const CERTAIN_MIN: f64 = 1_000.0;
/// The most parts of a subtotal.
const PARTS_MAX: usize = 64;
/// Among fewer parts, the largest value is too often near the sum of the others by chance.
const NEAR_PARTS_MIN: usize = 5;
/// From this many parts on, chance explains it less often still.
const MANY_PARTS: usize = 10;

/// The codes of totals, each with the codes of all the values below it.
pub(super) type Parts = BTreeMap<u32, BTreeSet<u32>>;

fn is_same(one: f64, other: f64) -> bool {
    (one - other).abs() <= one.abs() * 1e-9
}

/// Returns the values whose numbers are the sum of all others, or of those next to them.
pub(super) fn by_arithmetic(cells: Cells<'_>, rows: &Bits, measure: &Measure<'_>) -> Parts {
    let mut groups = measure.group_sums(rows, &[Key::new(cells)]).unwrap_or_default();
    groups.retain(|group| group.sum != 0.0);
    let mut sums: Vec<(u32, f64)> =
        groups.iter().map(|group| (group.first_class(), group.sum)).collect();

    let overall = Overall::of(&sums);
    let has_decimals = sums.iter().any(|(_, sum)| sum.fract() != 0.0);
    let are_small_integers = overall.sum.abs() < overall.count * PART_MIN && !has_decimals;
    if overall.count < 4.0 || are_small_integers {
        return Parts::new();
    }

    // A subtotal may follow its parts or precede them, so both directions are tried.
    let after_parts = find_subtotals(&sums);
    sums.reverse();
    let subtotals = after_parts.or_else(|| find_subtotals(&sums));
    let mut totals = subtotals.unwrap_or_else(|| find_grand_totals(&sums, overall));

    let ordinary: Vec<&Group> =
        groups.iter().filter(|group| !totals.contains_key(&group.first_class())).collect();
    let has_grand_total = totals.values().any(|parts| parts.len() + 1 == sums.len());
    if !has_grand_total
        && let Some(code) = total_with_remainder(&ordinary)
        && !is_company(&cells.text(code))
    {
        totals.insert(code, all_codes_except(code, &sums));
    }
    totals
}

/// The sum and the number of all values, with any totals among them.
#[derive(Clone, Copy)]
struct Overall {
    sum: f64,
    count: f64,
}

impl Overall {
    fn of(sums: &[(u32, f64)]) -> Self {
        let empty = Self { sum: 0.0, count: 0.0 };
        sums.iter().fold(empty, |all, (_, sum)| Self { sum: all.sum + sum, count: all.count + 1.0 })
    }
}

/// Finds the values that are the sum of all others, and so half of the overall sum.
fn find_grand_totals(sums: &[(u32, f64)], overall: Overall) -> Parts {
    let mut totals = Parts::new();
    for (position, &(code, sum)) in sums.iter().enumerate() {
        let is_first_or_last = position == 0 || position + 1 == sums.len();
        let is_large = sum.abs() >= CERTAIN_MIN;
        let is_exact = is_same(2.0 * sum, overall.sum);
        // Each part may have been rounded.
        let rounding = (overall.count / 2.0).min(sum.abs() / 1e3);
        let is_near = (overall.sum - 2.0 * sum).abs() <= rounding;

        // An exact match needs one more sign of a total, and a near one needs both.
        let is_total = (is_exact && (is_first_or_last || is_large))
            || (is_near && is_first_or_last && is_large);
        if is_total {
            totals.insert(code, all_codes_except(code, sums));
        }
    }
    totals
}

fn all_codes_except(total: u32, sums: &[(u32, f64)]) -> BTreeSet<u32> {
    sums.iter().map(|(code, _)| *code).filter(|code| *code != total).collect()
}

/// Finds a first or last value that is within a few percent of all others together. A country's row
/// often includes cases whose municipality is unknown.
fn total_with_remainder(groups: &[&Group]) -> Option<u32> {
    let ends = [groups.split_first()?, groups.split_last()?];
    let (total, _) = ends.into_iter().find(|(total, parts)| is_near_sum(total, parts))?;
    Some(total.first_class())
}

fn is_near_sum(total: &Group, parts: &[&Group]) -> bool {
    // In a ranking, the largest value is at one end whether or not it is a total.
    let is_ranking = parts.is_sorted_by(|one, next| one.sum >= next.sum)
        || parts.is_sorted_by(|one, next| one.sum <= next.sum);
    let tolerance = match (parts.len(), is_ranking) {
        (MANY_PARTS.., false) => 0.05,
        (NEAR_PARTS_MIN.., false) => 0.03,
        (MANY_PARTS.., true) => 0.01,
        _ => return false,
    };
    let sum: f64 = parts.iter().map(|part| part.sum).sum();
    let is_near = (total.sum - sum).abs() <= total.sum.abs() * tolerance;

    // Two large values among small ones are often alike.
    let is_largest = parts.iter().all(|part| part.sum.abs() <= total.sum.abs() * 0.75);
    // A ledger's main category is large because it has many rows. A total has as many as its parts.
    let parts_with_many_rows = parts.iter().filter(|part| part.rows * 2 > total.rows).count();
    let has_few_rows = parts_with_many_rows * 2 > parts.len();
    is_near && is_largest && has_few_rows
}

/// Finds the sums of the values before them, if there are several and they cover most values.
fn find_subtotals(sums: &[(u32, f64)]) -> Option<Parts> {
    let precision = precision_of(sums);
    let mut unsummed = Vec::<(u32, f64)>::new();
    let mut totals = Parts::new();
    let mut with_several_parts = 0;

    for &(code, sum) in sums {
        if let Some(part_count) = count_parts(sum, &unsummed, precision) {
            let mut descendants = BTreeSet::new();
            for (part, _) in unsummed.drain(unsummed.len() - part_count..) {
                descendants.insert(part);
                descendants.extend(totals.get(&part).into_iter().flatten());
            }
            with_several_parts += usize::from(part_count > 1);
            totals.insert(code, descendants);
        }
        unsummed.push((code, sum));
    }

    let uncovered = unsummed.iter().filter(|(code, _)| !totals.contains_key(code)).count();
    let most_have_several_parts = with_several_parts > 1 && with_several_parts * 2 >= totals.len();
    let cover_most_values = uncovered * 4 <= sums.len();
    (most_have_several_parts && cover_most_values).then_some(totals)
}

/// Returns the unit of the last digit of some sums, or zero if they have over two decimals.
fn precision_of(sums: &[(u32, f64)]) -> f64 {
    let divides_all =
        |unit: &f64| sums.iter().all(|(_, sum)| is_same(*sum, (sum / unit).round() * unit));
    [1.0, 0.1, 0.01].into_iter().find(divides_all).unwrap_or(0.0)
}

/// Returns how many of the last values add up to a sum.
fn count_parts(sum: f64, earlier: &[(u32, f64)], precision: f64) -> Option<usize> {
    // The sum and each of several parts may have been rounded by half a unit.
    let mut rounding = precision / 2.0;
    let mut running_sum = 0.0;
    for ((_, part), count) in earlier.iter().rev().zip(1..=PARTS_MAX) {
        running_sum += part;
        rounding += precision / 2.0;

        let may_be_rounded = rounding > precision;
        let is_near = (sum - running_sum).abs() <= rounding.min(sum.abs() / CERTAIN_MIN);
        if is_same(sum, running_sum) || (may_be_rounded && is_near) {
            return Some(count);
        }
    }
    None
}

/// Returns the values whose codes begin those of others, as a county's begins its municipalities'.
pub(super) fn by_level(cells: Cells<'_>) -> Parts {
    const PARENT_DIGITS: usize = 2;
    const CHILD_DIGITS: usize = 4;

    // Values look like `01 Stockholms län` and `0114 Upplands Väsby`, but not like `10 år`.
    let mut parents = Vec::new();
    let mut children = Vec::new();
    cells.each(0..cells.column.ranked, |code, text| {
        let (digits, name) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
        let level = match digits.len() {
            PARENT_DIGITS => &mut parents,
            CHILD_DIGITS => &mut children,
            _ => return,
        };
        if digits.bytes().all(|byte| byte.is_ascii_digit()) && !name.starts_with(char::is_lowercase)
        {
            level.push((code, digits.to_owned()));
        }
    });

    let children_of = |parent_digits: &str| -> BTreeSet<u32> {
        let matching = children.iter().filter(|(_, digits)| digits.starts_with(parent_digits));
        matching.map(|(code, _)| *code).collect()
    };
    parents
        .iter()
        .map(|(code, digits)| (*code, children_of(digits)))
        .filter(|(_, parts)| !parts.is_empty())
        .collect()
}
