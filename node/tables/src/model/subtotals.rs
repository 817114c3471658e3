//! Finds subtotals by arithmetic, whatever their labels are.

use std::collections::HashSet;

/// Returns the candidates whose amount is the sum of the ordinary rows up to another candidate, or
/// to an end of the table. `rows` has each row's amount, and whether it is a candidate.
pub(crate) fn find(rows: impl Iterator<Item = (Option<f64>, bool)>) -> Vec<usize> {
    #[expect(clippy::cast_possible_truncation, reason = "a saturated amount matches no sum")]
    let hundredths = |amount: f64| i128::from((amount * 100.0).round() as i64);

    let mut running_sum = 0;
    let mut candidates = Vec::new();
    for (row, (amount, is_candidate)) in rows.enumerate() {
        let amount = amount.map_or(0, hundredths);
        if is_candidate {
            candidates.push(Candidate { row, amount, sum_above: running_sum });
        } else {
            running_sum += amount;
        }
    }

    // A run of ordinary rows ends at a candidate or at an end of the table. Its sum is therefore
    // the difference between the running sums at two such places.
    let sums_at_borders: HashSet<i128> =
        candidates.iter().map(|candidate| candidate.sum_above).chain([0, running_sum]).collect();
    candidates.retain(|candidate| candidate.amount != 0);
    let tested = candidates.len();
    candidates.retain(|Candidate { amount, sum_above, .. }| {
        sums_at_borders.contains(&(sum_above - amount))
            || sums_at_borders.contains(&(sum_above + amount))
    });

    // Among many incomplete rows, a few add up by chance.
    if 2 * candidates.len() <= tested {
        return Vec::new();
    }
    candidates.into_iter().map(|candidate| candidate.row).collect()
}

/// A row that may be a subtotal. Amounts are in hundredths.
struct Candidate {
    row: usize,
    amount: i128,
    /// The sum of the ordinary rows above it.
    sum_above: i128,
}
