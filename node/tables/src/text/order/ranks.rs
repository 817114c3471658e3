//! Sorts numbers and dates by their ranks, in eight bytes of memory for each.
//!
//! A code takes the low bits of an integer, and the leading bits of its rank take the rest. Values
//! that those bits do not tell apart are sorted again, among themselves.

/// Sorts codes by their `ranks`, and those of equal rank by `tie_key`. `rank_of` gives a code's
/// rank again.
pub(crate) fn sort_by_rank<K: Ord>(
    codes: &mut [u32],
    ranks: Vec<f64>,
    rank_of: &impl Fn(u32) -> f64,
    tie_key: &impl Fn(u32) -> K,
) {
    let mut keys: Vec<u64> = ranks.into_iter().map(ordered_bits).collect();
    let least = keys.iter().copied().min().unwrap_or(0);
    let varying_bits = keys.iter().fold(0, |bits, key| bits | (key - least));

    let code_bits = codes.iter().fold(0, |bits, code| bits | code).bit_width();
    let dropped_bits = varying_bits.bit_width().saturating_sub(u64::BITS - code_bits);
    let are_keys_exact = dropped_bits <= varying_bits.trailing_zeros();
    for (key, code) in keys.iter_mut().zip(&*codes) {
        *key = (*key - least) >> dropped_bits << code_bits | u64::from(*code);
    }

    keys.sort_unstable();
    for (code, key) in codes.iter_mut().zip(&keys) {
        *code = u32::try_from(key & ((1 << code_bits) - 1)).unwrap_or_default();
    }

    let mut rest = codes;
    for equal_keys in keys.chunk_by(|one, next| one >> code_bits == next >> code_bits) {
        let tied = rest.split_off_mut(..equal_keys.len()).unwrap_or_default();
        if tied.len() < 2 {
            continue;
        }
        if are_keys_exact {
            tied.sort_by_cached_key(|code| tie_key(*code));
        } else {
            let ranks = tied.iter().map(|code| rank_of(*code)).collect();
            sort_by_rank(tied, ranks, rank_of, tie_key);
        }
    }
}

/// Returns an integer that has the order of [`f64::total_cmp`].
const fn ordered_bits(rank: f64) -> u64 {
    let bits = rank.to_bits();
    if rank.is_sign_negative() { !bits } else { bits | 1 << 63 }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sorted<'t>(numbers: &[&'t str]) -> Vec<&'t str> {
        let text = |code: u32| numbers[code as usize];
        let rank = |code: u32| text(code).parse::<f64>().unwrap();
        let mut codes: Vec<u32> = (0..).take(numbers.len()).collect();
        let ranks = codes.iter().copied().map(rank).collect();

        sort_by_rank(&mut codes, ranks, &rank, &text);
        codes.into_iter().map(text).collect()
    }

    #[test]
    fn equal_ranks_are_in_the_order_of_their_bytes() {
        assert_eq!(
            sorted(&["1.0", "-2", "1e+300", "01", "-0.5", "0", "1", "-1e+300"]),
            ["-1e+300", "-2", "-0.5", "0", "01", "1", "1.0", "1e+300"]
        );
    }

    #[test]
    fn ranks_that_differ_only_in_their_last_bits_are_told_apart() {
        // As texts, these would be in the opposite order.
        let neighbours = ["9999999999999998", "10000000000000000"];

        assert_eq!(sorted(&[neighbours[1], "-1e+300", neighbours[0]])[1..], neighbours);
    }
}
