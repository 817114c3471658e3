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
    let groups = measure.group(rows, &[Key::new(cells)], false).unwrap_or_default();
    let mut sums: Vec<(u32, f64)> = groups
        .iter()
        .filter(|group| group.sum != 0.0)
        .map(|group| (group.classes[0], group.sum))
        .collect();
    let (grand_total, count) = sums
        .iter()
        .fold((0.0, 0.0), |(grand_total, count), &(_, sum)| (grand_total + sum, count + 1.0));
    let has_decimals = sums.iter().any(|(_, sum)| sum.fract() != 0.0);
    if count < 4.0 || (grand_total.abs() < count * PART_MIN && !has_decimals) {
        return Parts::new();
    }

    // A subtotal may follow its parts or precede them, so both directions are tried.
    let after_parts = subtotals(&sums);
    sums.reverse();
    let whole = sums.iter().enumerate().filter(|(place, (_, sum))| {
        let is_at_end = *place == 0 || place + 1 == sums.len();
        let is_large = sum.abs() >= CERTAIN_MIN;
        // Each part may have been rounded.
        let is_near = is_large
            && is_at_end
            && (grand_total - 2.0 * sum).abs() <= (count / 2.0).min(sum.abs() / 1e3);
        (is_near || is_same(2.0 * sum, grand_total)) && (is_at_end || is_large)
    });

    let others =
        |total: u32| sums.iter().map(|(code, _)| *code).filter(|code| *code != total).collect();
    let mut totals = after_parts
        .or_else(|| subtotals(&sums))
        .unwrap_or_else(|| whole.map(|(_, &(code, _))| (code, others(code))).collect());

    let is_ordinary = |group: &&Group| group.sum != 0.0 && !totals.contains_key(&group.classes[0]);
    let ordinary: Vec<&Group> = groups.iter().filter(is_ordinary).collect();
    let has_whole = totals.values().any(|parts| parts.len() + 1 == sums.len());
    if !has_whole
        && let Some(code) = with_remainder(&ordinary)
        && !is_company(&cells.text(code))
    {
        totals.insert(code, others(code));
    }
    totals
}

/// Finds a first or last value that is within a few percent of all others together. A country's row
/// often includes cases whose municipality is unknown.
fn with_remainder(groups: &[&Group]) -> Option<u32> {
    let ends = [groups.split_first()?, groups.split_last()?];
    let (total, _) = ends.into_iter().find(|(total, parts)| is_near_sum(total, parts))?;
    Some(total.classes[0])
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
    let has_few_rows =
        parts.iter().filter(|part| part.rows * 2 > total.rows).count() * 2 > parts.len();
    is_near && is_largest && has_few_rows
}

/// Finds the sums of the values before them, if there are several and they cover most values.
fn subtotals(sums: &[(u32, f64)]) -> Option<Parts> {
    let mut open = Vec::<(u32, f64)>::new();
    let mut totals = Parts::new();
    let mut with_several_parts = 0;

    let is_multiple =
        |unit: &f64| sums.iter().all(|(_, sum)| is_same(*sum, (sum / unit).round() * unit));
    let last_digit = [1.0, 0.1, 0.01].into_iter().find(is_multiple).unwrap_or(0.0);

    for (code, sum) in sums {
        let mut running_sum = 0.0;
        let mut rounding = last_digit / 2.0;
        let parts = open.iter().rev().take(PARTS_MAX).position(|(_, part)| {
            running_sum += part;
            rounding += last_digit / 2.0;
            // Each of several parts may have been rounded.
            is_same(*sum, running_sum)
                || (rounding > last_digit
                    && (sum - running_sum).abs() <= rounding.min(sum.abs() / CERTAIN_MIN))
        });

        if let Some(more) = parts {
            let mut below = BTreeSet::new();
            for (part, _) in open.drain(open.len() - more - 1..) {
                below.insert(part);
                below.extend(totals.get(&part).into_iter().flatten());
            }
            with_several_parts += usize::from(more > 0);
            totals.insert(*code, below);
        }
        open.push((*code, *sum));
    }

    let uncovered = open.iter().filter(|(code, _)| !totals.contains_key(code)).count();
    let most_have_several_parts = with_several_parts > 1 && with_several_parts * 2 >= totals.len();
    let cover_most_values = uncovered * 4 <= sums.len();
    (most_have_several_parts && cover_most_values).then_some(totals)
}

/// Returns the values whose codes begin those of others, as a county's begins its municipalities'.
pub(super) fn by_level(cells: Cells<'_>) -> Parts {
    let mut coded = Vec::new();
    cells.each(0..cells.column.ranked, |code, text| {
        let (digits, name) = text.trim().split_once(' ').unwrap_or((text.trim(), ""));
        if matches!(digits.len(), 2 | 4)
            && digits.bytes().all(|byte| byte.is_ascii_digit())
            && !name.starts_with(char::is_lowercase)
        {
            coded.push((code, digits.to_owned()));
        }
    });

    let below = |parent: &str| -> BTreeSet<u32> {
        let children =
            coded.iter().filter(|(_, digits)| digits.len() == 4 && digits.starts_with(parent));
        children.map(|(code, _)| *code).collect()
    };
    let parents = coded.iter().filter(|(_, digits)| digits.len() == 2);
    let parents = parents.map(|(code, digits)| (*code, below(digits)));
    parents.filter(|(_, parts)| !parts.is_empty()).collect()
}
