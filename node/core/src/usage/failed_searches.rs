//! Searches without results, counted per month.
//!
//! People search for names, including their own. Search terms are therefore stored only after they
//! have been used on five different days, and by several visitors on one of those days. Until then,
//! only a keyed hash and the days are stored. The hashes and their key are discarded when the month
//! ends.
//!
//! Invariants:
//! - A query that may be an identity number, an address or a phone number is not even hashed.
//! - Junk queries evict only other junk: the searches seen on the most days are kept.

use std::collections::BTreeMap;

use dela_catalogue::calendar::Day;
use dela_protocol::counts::SearchCount;
use dela_protocol::limits::{COUNTED_SEARCHES_MAX, SEARCH_WORDS_BYTES_MAX};
use serde::{Deserialize, Serialize};

use crate::identity::random_bytes;

/// The number of days on which search terms must be used before they are stored.
const DAYS_MIN: u32 = 5;

/// The most pending searches. A national portal sees a few thousand distinct failed searches a
/// month.
const PENDING_MAX: usize = 5_000;

/// The most digits in a query: enough for a year, but not for a phone number.
const DIGITS_MAX: usize = 4;

/// The failed searches of one month.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct FailedSearches {
    /// The key for hashing pending searches.
    key: Option<[u8; 32]>,
    waiting: BTreeMap<u64, PendingSearch>,
    /// The stored search terms, with the days on which they were used.
    named: BTreeMap<String, DayMask>,
}

/// A set of days of a month, with one bit per day.
type DayMask = u32;

/// A search whose terms are not stored yet.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
struct PendingSearch {
    days: DayMask,
    /// Whether several visitors made the search on the same day.
    is_of_several: bool,
}

/// Normalises a query to lower case and single spaces. Returns `None` if it is not plain words, or
/// may be a person's number or address.
pub(super) fn normalise_query(typed: &str) -> Option<String> {
    let words: Vec<&str> = typed.split_whitespace().collect();
    let words = words.join(" ").to_lowercase();
    let is_plain = words.chars().all(|c| c.is_alphanumeric() || matches!(c, ' ' | '-'));
    let digits = words.chars().filter(|c| c.is_numeric()).count();
    let has_length = (1..=SEARCH_WORDS_BYTES_MAX).contains(&words.len());
    (is_plain && digits <= DIGITS_MAX && has_length).then_some(words)
}

impl FailedSearches {
    /// Records a visitor's first search for `words` on that day.
    pub(super) fn record(&mut self, words: &str, day: Day) {
        let days_into_month = day.number().saturating_sub(day.month_begin().number());
        let today: DayMask = 1 << days_into_month;
        if let Some(days) = self.named.get_mut(words) {
            *days |= today;
            return;
        }
        let Some(id) = self.hash(words) else { return };
        if !self.waiting.contains_key(&id) && self.waiting.len() >= PENDING_MAX {
            self.evict_one();
        }
        let pending = self.waiting.entry(id).or_default();
        // A visitor counts once a day, so a second search today is another visitor's.
        let was_made_today = pending.days & today != 0;
        pending.is_of_several |= was_made_today;
        pending.days |= today;
        let is_common = pending.is_of_several && pending.days.count_ones() >= DAYS_MIN;
        if is_common && self.named.len() < COUNTED_SEARCHES_MAX {
            self.named.insert(words.to_owned(), pending.days);
            self.waiting.remove(&id);
        }
    }

    fn hash(&mut self, words: &str) -> Option<u64> {
        if self.key.is_none() {
            self.key = random_bytes().ok();
        }
        let hash = blake3::keyed_hash(&self.key?, words.as_bytes());
        hash.as_bytes().first_chunk().copied().map(u64::from_le_bytes)
    }

    /// Evicts the pending search that was made on the fewest days, and of those the least recent.
    fn evict_one(&mut self) {
        let rarest = self
            .waiting
            .iter()
            .min_by_key(|(_, pending)| (pending.days.count_ones(), pending.days));
        if let Some(id) = rarest.map(|(id, _)| *id) {
            self.waiting.remove(&id);
        }
    }

    /// Discards the pending searches and the key. Returns whether there was a key.
    pub(super) fn discard_pending(&mut self) -> bool {
        self.waiting.clear();
        self.key.take().is_some()
    }

    /// Returns the stored search terms.
    pub(super) fn named(&self) -> Vec<SearchCount> {
        let days = |days: &DayMask| u8::try_from(days.count_ones()).unwrap_or(31);
        let named = self.named.iter();
        named.map(|(words, at)| SearchCount { words: words.clone(), days: days(at) }).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn day(number: i32) -> Day {
        Day::of_number(Day::parse("2026-12-01").unwrap().number() + number - 1).unwrap()
    }

    fn search_by_two_visitors(searches: &mut FailedSearches, words: &str, day: Day) {
        searches.record(words, day);
        searches.record(words, day);
    }

    #[test]
    fn search_terms_are_kept_when_several_visitors_use_them_on_five_days() {
        let mut searches = FailedSearches::default();

        for number in 1..=31 {
            searches.record("anna provsson", day(number));
        }
        assert_eq!(searches.named(), [], "one visitor a day may be searching for herself");

        for number in [3, 4, 9, 30] {
            search_by_two_visitors(&mut searches, "elpriser", day(number));
        }
        assert_eq!(searches.named(), [], "four days are too few");

        search_by_two_visitors(&mut searches, "elpriser", day(31));
        assert_eq!(searches.named(), [SearchCount { words: "elpriser".to_owned(), days: 5 }]);

        let had_pending = searches.discard_pending();
        assert!(had_pending);
        assert!(searches.waiting.is_empty());
    }

    #[test]
    fn a_search_that_may_identify_a_person_is_never_counted() {
        for typed in [
            "121212-1212",
            "19121212 1212",
            "anna@provby.example",
            "070-174 06 05",
            "+46 8 123",
            "https://provby.example",
            "١٢٣٤٥٦",
            "  ",
            &"a".repeat(101),
        ] {
            assert_eq!(normalise_query(typed), None, "{typed}");
        }
    }

    #[test]
    fn a_search_is_counted_in_lower_case_with_single_spaces() {
        assert_eq!(normalise_query(" Valresultat  2026 "), Some("valresultat 2026".to_owned()));
    }

    #[test]
    fn rubbish_pushes_out_rubbish() {
        let mut searches = FailedSearches::default();
        for number in 1..=4 {
            searches.record("elpriser", day(number));
        }

        for number in 0..PENDING_MAX + 100 {
            searches.record(&format!("skräp {number}"), day(5));
        }
        assert_eq!(searches.waiting.len(), PENDING_MAX);

        // The real term has kept its four days, so a fifth is enough to name it.
        search_by_two_visitors(&mut searches, "elpriser", day(6));
        assert_eq!(searches.named().len(), 1);
    }
}
