//! The rule that refuses an import or a harvest that would withdraw too many datasets at once.

/// An import that keeps less than this percentage of the published datasets is probably truncated
/// or the wrong file. Real catalogues lose a few percent at a time.
const REMAINING_PERCENT_MIN: u64 = 80;

/// Fewer lost datasets are never suspicious: a small catalogue loses a large
/// share with each.
const LOST_MIN: u64 = 5;

/// Returns whether losing `lost` of `before` datasets suggests a truncated or wrong file.
pub fn is_suspicious(before: u64, lost: u64) -> bool {
    let kept = before.saturating_sub(lost);
    lost >= LOST_MIN && kept.saturating_mul(100) < before.saturating_mul(REMAINING_PERCENT_MIN)
}
