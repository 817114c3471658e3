//! Finds subtotals by arithmetic, whatever their labels are.

use std::collections::HashSet;

/// Returns the candidates whose amount is the sum of the ordinary rows up to another candidate, or
/// to an end of the table. `rows` has each row's amount, and whether it is a candidate.
pub(crate) fn find(rows: impl Iterator<Item = (Option<f64>, bool)>) -> Vec<usize> {
    #[expect(clippy::cast_possible_truncation, reason = "a saturated amount matches no sum")]
    let hundredths = |amount: f64| i128::from((amount * 100.0).round() as i64);

    let mut sum = 0;
    let mut candidates = Vec::new();
    for (row, (amount, is_candidate)) in rows.enumerate() {
        let amount = amount.map_or(0, hundredths);
        if is_candidate {
            candidates.push((row, amount, sum));
        } else {
            sum += amount;
        }
    }

    let borders: HashSet<i128> =
        candidates.iter().map(|(.., before)| *before).chain([0, sum]).collect();
    candidates.retain(|(_, amount, _)| *amount != 0);
    let count = candidates.len();
    candidates.retain(|(_, amount, before)| {
        borders.contains(&(before - amount)) || borders.contains(&(before + amount))
    });

    // Among many incomplete rows, a few add up by chance.
    if 2 * candidates.len() <= count {
        return Vec::new();
    }
    candidates.into_iter().map(|(row, ..)| row).collect()
}
