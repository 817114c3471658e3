//! Decides which valid numbers are identity numbers, and which are valid by chance.
//!
//! One in 137 random ten-digit numbers has a valid date and check digit, and one in ten
//! timestamps. A number with a distinctive spelling or a label counts by itself. Other numbers
//! are compared with those of the same field, spelling and preceding word.
//!
//! Invariant: a number is never dismissed because of numbers that are written differently.

use core::hash::BuildHasher as _;
use std::collections::{BTreeMap, HashSet};

use foldhash::fast::RandomState;

use super::label::Label;
use crate::limits::{PRIVACY_GROUPS_MAX, PRIVACY_SAMPLE_MAX};
use crate::privacy::identity_number::{Candidate, Spelling, candidates, may_have_candidates};

/// The probability of a correct check digit in a number that has none.
const CHECK_DIGIT_CHANCE: f64 = 0.1;

/// The probability that four random digits are a month and a day, coordination numbers included.
const DATE_CHANCE: f64 = 0.0732;

/// The probability that two random digits are the century of a living person.
const CENTURY_CHANCE: f64 = 0.02;

/// A result is significant if chance explains it less often than this.
const SIGNIFICANCE: f64 = 0.001;

/// The same for ambiguous numbers, of which a file can have hundreds of columns.
const AMBIGUOUS_SIGNIFICANCE: f64 = 0.000_02;

/// A single valid number counts if chance produces one in a group of its size less often than this.
const SINGLE_SIGNIFICANCE: f64 = 0.04;

/// A group with this many numbers is judged by itself. Smaller groups of a field are pooled.
const GROUP_MIN: u32 = 10;

/// A column, an XML element or a JSON key: a place whose values are of one kind.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Field<'a> {
    pub(crate) name: &'a str,
    /// Separates fields that have the same name, or none.
    pub(crate) index: usize,
    /// Whether the values are mostly internal identifiers, which makes plain digits ambiguous.
    pub(crate) is_technical: bool,
}

/// A quick test for the texts of one field, most of which cannot have an identity number.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Sieve {
    /// The shortest text in which seven or eight digits can count. They need a label, for which
    /// dates and amounts have no room.
    short_from: usize,
}

impl Sieve {
    /// The sieve for a field whose name is no label of persons. The shortest label has three letters.
    pub(super) const UNLABELLED: Self = Self { short_from: 10 };

    /// A sieve that suits a field of any name.
    const WIDEST: Self = Self { short_from: 7 };

    pub(crate) fn of(name: &str) -> Self {
        if Label::of_name(name) == Some(Label::Person) { Self::WIDEST } else { Self::UNLABELLED }
    }

    /// Returns `false` only if adding the text to a [`Tally`] would change nothing.
    #[inline]
    pub(crate) fn passes(self, text: &str) -> bool {
        let digits_min = if text.len() < self.short_from { 9 } else { 7 };
        text.len() >= digits_min && may_have_candidates(text, digits_min)
    }
}

/// An identity number, and the position that the caller gave for its text.
#[derive(Debug, Clone, Copy)]
pub(crate) struct Hit {
    pub(crate) number: u64,
    pub(crate) position: usize,
    /// Whether it is part of a URL, with neither a label nor a dash. Such digits mostly name a picture or a page.
    pub(crate) is_in_url: bool,
}

/// The numbers in the cells of a file's tables.
#[derive(Debug, Default)]
pub(crate) struct CellNumbers {
    /// The identity numbers.
    pub(super) reported: Vec<u64>,
    /// The [keys](Judged::key) of the other numbers that were judged, by their validity.
    valid: Vec<u64>,
    invalid: Vec<u64>,
    /// Whether a valid number in a URL was left for the second pass, which warns of those.
    pub(super) has_number_in_url: bool,
}

impl CellNumbers {
    /// Returns all of them, for a second pass.
    pub(super) fn judged(&self) -> Judged {
        Judged::new(&self.reported, self.valid.iter().chain(&self.invalid))
    }

    /// Returns only the valid ones, which are far fewer. That is enough to find a new valid number.
    pub(super) fn judged_valid(&self) -> Judged {
        Judged::new(&self.reported, self.valid.iter())
    }
}

/// The numbers that the second pass does not judge again.
#[derive(Debug, Default)]
pub(crate) struct Judged {
    /// Sorted.
    reported: Vec<u64>,
    seen: HashSet<u64, RandomState>,
}

impl Judged {
    fn new<'n>(reported: &[u64], seen: impl Iterator<Item = &'n u64>) -> Self {
        let mut reported = reported.to_vec();
        reported.sort_unstable();
        reported.dedup();
        Self { reported, seen: seen.copied().collect() }
    }

    /// Returns a number doubled, plus one if its spelling is distinctive.
    fn key(candidate: &Candidate) -> u64 {
        candidate.number * 2 + u64::from(candidate.spelling == Spelling::Distinctive)
    }
}

/// The field, the spelling, the year of a possible series of references, and the preceding word.
type GroupKey = (u64, Spelling, Option<u64>, u64);

/// Collects the numbers of one column or document.
#[derive(Debug, Default)]
pub(crate) struct Tally<'a> {
    judged: Option<&'a Judged>,
    /// Whether the text includes the cells that were judged.
    has_cells: bool,
    /// Where the numbers of a table's cells are recorded.
    record: Option<&'a mut CellNumbers>,
    groups: BTreeMap<GroupKey, Group>,
    /// A repeated number is no new evidence, so each is counted once in its field. Hashes of the
    /// field, the spelling and the number take a third of the memory, and fit the processor's cache.
    distinct: HashSet<u64, RandomState>,
    field_hasher: foldhash::quality::RandomState,
    /// The latest name of a field that had a valid number, and the label in it.
    named: (String, Option<Label>),
    hits: Vec<Hit>,
    /// Whether any valid number was counted, even if it turns out to be valid by chance.
    pub(super) has_valid_number: bool,
}

impl<'a> Tally<'a> {
    /// Creates a tally that appends the numbers it sees to `record`.
    pub(crate) fn recording(record: &'a mut CellNumbers) -> Self {
        Self { record: Some(record), ..Self::default() }
    }

    /// Creates a tally for the second pass.
    pub(super) fn after(judged: &'a Judged, has_cells: bool) -> Self {
        Self { judged: Some(judged), has_cells, ..Self::default() }
    }

    /// Adds the numbers in a text.
    pub(crate) fn add(&mut self, text: &str, field: Field<'_>, position: usize) {
        let sieve = if field.name.is_empty() { Sieve::UNLABELLED } else { Sieve::WIDEST };
        if sieve.passes(text) {
            self.add_sifted(text, field, position);
        }
    }

    /// Adds the numbers in a text that has passed the [`Sieve`] of its field.
    pub(crate) fn add_sifted(&mut self, text: &str, field: Field<'_>, position: usize) {
        for candidate in candidates(text) {
            if candidate.spelling != Spelling::Short || candidate.is_valid() {
                let before = text.as_bytes().get(..candidate.start).unwrap_or_default();
                self.add_candidate(&candidate, before, field, position);
            }
        }
    }

    fn add_candidate(
        &mut self,
        candidate: &Candidate,
        before: &[u8],
        field: Field<'_>,
        position: usize,
    ) {
        let is_distinctive = candidate.spelling == Spelling::Distinctive;
        // The hyphen joins a registry's prefix to its own number.
        let is_case_number =
            before.last_chunk::<4>().is_some_and(|end| end.eq_ignore_ascii_case(b"dnr-"));
        if is_case_number || (is_distinctive && !candidate.has_date) {
            return;
        }

        let mut is_dismissed = false;
        if let Some(judged) = self.judged {
            let is_reported =
                candidate.has_date && judged.reported.binary_search(&candidate.number).is_ok();
            if is_reported && self.has_cells {
                return;
            }
            is_dismissed = !is_reported && judged.seen.contains(&Judged::key(candidate));
        }

        let is_valid = candidate.is_valid();
        let label =
            if is_valid { Label::before(before).or_else(|| self.label(field.name)) } else { None };
        let is_evident =
            label == Some(Label::Person) || candidate.spelling == Spelling::Distinctive;
        let is_in_url = !is_evident && ends_inside_url(before);
        // The second pass warns of these, so they must not be recorded as judged.
        if is_in_url && let Some(record) = &mut self.record {
            record.has_number_in_url |= is_valid && candidate.spelling != Spelling::Short;
            return;
        }

        let hit = is_valid.then_some(Hit { number: candidate.number, position, is_in_url });
        if label == Some(Label::Person) || (is_distinctive && candidate.recent_year.is_none()) {
            self.has_valid_number |= is_valid;
            return self.hits.extend(hit);
        }
        if is_dismissed || candidate.spelling == Spelling::Short {
            return;
        }

        self.has_valid_number |= is_valid;
        if let Some(record) = &mut self.record {
            let keys = if is_valid { &mut record.valid } else { &mut record.invalid };
            keys.push(Judged::key(candidate));
        }

        let field_key = self.field_hasher.hash_one((field.name, field.index, is_in_url));
        let group = self.count_in_group(candidate, field_key, last_word(before));
        if let Some(hit) = hit {
            group.hits.push(hit);
            group.has_plain |=
                !candidate.is_ambiguous && !field.is_technical && label != Some(Label::Other);
            group.has_organisation_label |= label == Some(Label::Organisation);
        }
    }

    /// Counts a number among those of its field that are written alike after the same word.
    fn count_in_group(&mut self, candidate: &Candidate, field_key: u64, word: u64) -> &mut Group {
        if self.distinct.len() == PRIVACY_SAMPLE_MAX {
            self.judge();
        }

        let series = match candidate.spelling {
            Spelling::Distinctive => candidate.recent_year,
            Spelling::Twelve => candidate.recent_year.map(|_| 0),
            _ => None,
        };
        let mut key = (field_key, candidate.spelling, series, word);
        if self.groups.len() >= PRIVACY_GROUPS_MAX && !self.groups.contains_key(&key) {
            key = (0, candidate.spelling, series, 0);
        }

        let group = self.groups.entry(key).or_default();
        let identity =
            self.field_hasher.hash_one((field_key, candidate.spelling, candidate.number));
        if self.distinct.insert(identity) {
            group.count(candidate);
        }
        group
    }

    fn label(&mut self, name: &str) -> Option<Label> {
        if self.named.0 != name {
            self.named = (name.to_owned(), Label::of_name(name));
        }
        self.named.1
    }

    /// Judges the groups so far and starts new ones.
    fn judge(&mut self) {
        self.distinct.clear();
        let mut pools: BTreeMap<GroupKey, Group> = BTreeMap::new();
        for ((field, spelling, series, _), group) in core::mem::take(&mut self.groups) {
            if group.total < GROUP_MIN {
                pools.entry((field, spelling, series, 0)).or_default().merge(group);
            } else if group.has_identities(spelling) {
                self.hits.extend(group.hits);
            }
        }
        for ((_, spelling, ..), group) in pools {
            if group.has_identities(spelling) {
                self.hits.extend(group.hits);
            }
        }
    }

    /// Returns every occurrence of an identity number, in no particular order.
    pub(crate) fn finish(mut self) -> Vec<Hit> {
        self.judge();
        self.hits
    }
}

/// Returns whether a text ends in the middle of a URL.
fn ends_inside_url(before: &[u8]) -> bool {
    /// How far back the beginning of a URL is searched for.
    const URL_BYTES_MAX: usize = 512;
    /// Besides ASCII punctuation, these begin the typographic spaces, dashes and quotation marks.
    const URL_ENDS: &[u8] = b"\"'<>()[]{}|,;\\\xc2\xe2";

    let preceding = before.get(before.len().saturating_sub(URL_BYTES_MAX)..).unwrap_or_default();
    let mut words = preceding.rsplit(|byte| *byte <= b' ' || URL_ENDS.contains(byte));
    let word = words.next().unwrap_or_default();
    word.starts_with(b"www.") || word.windows(3).any(|marks| marks == b"://")
}

/// Returns a hash of the word directly before a number, or zero if there is none.
fn last_word(before: &[u8]) -> u64 {
    let near = before.iter().rev().take(24);
    let word = near.skip_while(|byte| byte.is_ascii_punctuation() || **byte == b' ');
    let word = word.take_while(|byte| byte.is_ascii_alphabetic() || !byte.is_ascii());
    word.fold(0, |hash, byte| hash.wrapping_mul(131).wrapping_add(u64::from(*byte)))
}

/// Counts of distinct numbers that are written alike.
#[derive(Debug, Default)]
struct Group {
    total: u32,
    /// Numbers with a valid date and a correct check digit.
    valid: u32,
    /// Numbers with a valid date and a wrong check digit.
    near_misses: u32,
    /// Valid organisation numbers.
    organisations: u32,
    /// Numbers that have neither a valid date nor the month of an organisation number.
    others: u32,
    /// Those of `others` with a correct check digit, which payment references have.
    checked_others: u32,
    /// The current and the longest run of consecutive valid numbers.
    run: u32,
    longest_run: u32,
    /// Whether a valid number has no more common reading.
    has_plain: bool,
    has_organisation_label: bool,
    hits: Vec<Hit>,
}

impl Group {
    fn count(&mut self, candidate: &Candidate) {
        let is_checked = u32::from(candidate.has_check_digit());
        self.total += 1;
        if candidate.has_date {
            self.valid += is_checked;
            self.near_misses += 1 - is_checked;
        } else if candidate.spelling == Spelling::Nine || !candidate.has_organisation_month() {
            self.others += 1;
            self.checked_others += is_checked;
        } else {
            self.organisations += is_checked;
        }
        self.run = if candidate.is_valid() { self.run + 1 } else { 0 };
        self.longest_run = self.longest_run.max(self.run);
    }

    fn merge(&mut self, other: Self) {
        self.total += other.total;
        self.valid += other.valid;
        self.near_misses += other.near_misses;
        self.organisations += other.organisations;
        self.others += other.others;
        self.checked_others += other.checked_others;
        self.longest_run = self.longest_run.max(other.longest_run);
        self.has_plain |= other.has_plain;
        self.has_organisation_label |= other.has_organisation_label;
        self.hits.extend(other.hits);
    }

    fn has_identities(&self, spelling: Spelling) -> bool {
        if self.hits.is_empty() {
            return false;
        }
        if spelling == Spelling::Distinctive {
            // References such as 20250314-0042 come in series, and nine in ten are near misses.
            return self.near_misses < GROUP_MIN || self.exceeds_chance() || self.has_long_run();
        }
        self.has_sole_traders()
            || self.stands_out(spelling)
            || self.exceeds_chance()
            || self.has_long_run()
    }

    /// Returns whether these are organisation numbers, among which a valid one is a person's.
    fn has_sole_traders(&self) -> bool {
        let look_like_references =
            self.checked_others * 4 > self.valid && self.checked_others * 50 > self.organisations;
        let are_organisations =
            self.has_plain && self.organisations * 2 >= self.total && !look_like_references;
        // Random numbers in the same column bring nine near misses for each valid number.
        (are_organisations || self.has_organisation_label) && self.near_misses <= self.valid * 3
    }

    /// Returns whether the group is too small for random numbers to explain its valid ones.
    fn stands_out(&self, spelling: Spelling) -> bool {
        let century_chance = if spelling == Spelling::Twelve { CENTURY_CHANCE } else { 1.0 };
        let chance = century_chance * DATE_CHANCE * CHECK_DIGIT_CHANCE;
        let is_small_group = f64::from(self.total) * chance < SINGLE_SIGNIFICANCE;
        let are_references = self.checked_others > self.valid;
        self.has_plain
            && self.near_misses <= self.valid
            && !are_references
            && (is_small_group || binomial_tail(self.valid, self.total, chance) < SIGNIFICANCE)
    }

    /// Returns whether too many numbers with a valid date also have a correct check digit.
    fn exceeds_chance(&self) -> bool {
        let significance = if self.has_plain { SIGNIFICANCE } else { AMBIGUOUS_SIGNIFICANCE };
        let with_valid_date = self.valid + self.near_misses;
        // Where all numbers have check digits, only the dates are evidence.
        let all_have_check_digits = self.checked_others * 2 > self.others;
        let with_valid_check_digit = self.valid + self.checked_others + self.organisations;
        binomial_tail(self.valid, with_valid_date, CHECK_DIGIT_CHANCE) < significance
            && (!all_have_check_digits
                || binomial_tail(self.valid, with_valid_check_digit, DATE_CHANCE) < significance)
    }

    /// Returns whether a block of valid numbers stands among many others.
    fn has_long_run(&self) -> bool {
        let dated = f64::from(self.valid + self.near_misses);
        // Consecutive numbers often share their date, so only the check digit is left to chance.
        let chance = dated * CHECK_DIGIT_CHANCE.powf(f64::from(self.longest_run));
        self.longest_run > 0 && chance < AMBIGUOUS_SIGNIFICANCE && self.near_misses > 0
    }
}

/// Returns the probability of at least `successes` in `trials`, or 1 if that many are expected.
fn binomial_tail(successes: u32, trials: u32, chance: f64) -> f64 {
    let k = f64::from(successes);
    let n = f64::from(trials);
    if k <= n * chance {
        return 1.0;
    }
    let coefficient_ratio = |i: u32| (n - f64::from(i)) / f64::from(i + 1);
    let ln_binomial_coefficient: f64 = (0..successes).map(|i| coefficient_ratio(i).ln()).sum();
    let mut term =
        (ln_binomial_coefficient + k * chance.ln() + (n - k) * (1.0 - chance).ln()).exp();
    let mut sum = term;
    for i in successes..trials {
        term *= coefficient_ratio(i) * chance / (1.0 - chance);
        sum += term;
    }
    sum
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_sieve_holds_back_only_texts_that_change_nothing() {
        // These have lost the leading zeros of 000101-1238 and 001010-1236.
        let parts = ["1011238", "10101236", "pnr", "ssn ", "F", "1", "12", "-", " ", "1212"];

        let mut short_numbers_found = 0;
        for text in crate::text::bytes::random_texts(&parts, 4, 3_000) {
            for name in ["Fakturanr", "Personnummer", "Text"] {
                let mut tally = Tally::default();
                tally.add_sifted(&text, Field { name, ..Field::default() }, 0);

                if !Sieve::of(name).passes(&text) {
                    assert!(tally.hits.is_empty(), "{name}: {text:?}");
                    assert!(tally.groups.is_empty(), "{name}: {text:?}");
                }
                short_numbers_found += usize::from(text.len() <= 10 && !tally.hits.is_empty());
            }
        }

        assert!(short_numbers_found > 100, "{short_numbers_found} short numbers");
    }

    #[test]
    fn binomial_tails_match_exact_values() {
        for (successes, trials, chance, exact) in [
            (3, 3, 0.1, 0.001),
            (3, 4, 0.1, 0.0037),
            (8, 10, 0.5, 56.0 / 1024.0),
            (1, 20, 0.1, 1.0),
        ] {
            assert!((binomial_tail(successes, trials, chance) - exact).abs() < 1e-12);
        }
    }
}
