//! The rules about the cells of a column: blanks, magnitudes, swaps, letters and contact details.

use super::history::{ColumnHistory, TableHistory};
use super::patterns::Contact;
use super::profile::{ColumnProfile, HIGH_RANK, TableProfile};
use super::{Deviation, Rule, percent, share};
use crate::text::kind::Kind;
use crate::text::sentence::sentence;

/// Shares and medians of fewer cells vary too much for the usual bounds.
const CELLS_MIN: usize = 10;

/// How many times a median may be outside its recent range. It is about halfway to a thousand.
pub(super) const MAGNITUDE_FACTOR: f64 = 30.0;

/// The same for a median of fewer than [`CELLS_MIN`] numbers.
const SMALL_SAMPLE_FACTOR: f64 = 300.0;

/// The same for a first coordinate. Exchanging the axes changes a Swedish one by more than this.
const COORDINATE_FACTOR: f64 = 2.5;

/// A column with this many values does not end up with one by chance.
const VARIED_VALUES_MIN: usize = 5;

/// By how much two columns must each resemble the other's past more than their own, of at most 2.
const SWAP_MARGIN: f64 = 0.2;

/// The most changed columns that are compared with each other.
const SWAP_CANDIDATES_MAX: usize = 100;

type Pair<'a> = (&'a ColumnHistory, &'a ColumnProfile);

pub(super) fn check(known: &TableHistory, table: &TableProfile) -> Vec<Deviation> {
    let pairs = known.pair_columns(table);
    let mut deviations = Vec::from_iter(check_encoding(&pairs));
    for column in &table.columns {
        if !column.contacts.is_empty() {
            let old = pairs.iter().find(|(_, new)| new.name == column.name).map(|(old, _)| *old);
            deviations.extend(check_contacts(old, column));
        }
    }

    // The first few rows of a new year are not a fair sample.
    let fewer_rows = table.rows.min(known.rows());
    let more_rows = table.rows.max(known.rows());
    let has_similar_size = more_rows <= 3 * fewer_rows;
    let is_small_remnant = table.rows < CELLS_MIN && fewer_rows * 2 < more_rows;
    if table.rows == 0 || is_small_remnant {
        return deviations;
    }

    for (old, new) in &pairs {
        deviations.extend(
            check_fill(old, new, table.rows, fewer_rows).or_else(|| check_variety(old, new)),
        );
        if new.is_identifier {
            continue;
        }
        deviations.extend(
            check_magnitude(old, new)
                .or_else(|| check_sign(old, new))
                .or_else(|| if has_similar_size { check_highs(old, new) } else { None }),
        );
    }

    if fewer_rows >= CELLS_MIN / 2 {
        deviations.extend(check_swaps(&pairs));
    }
    deviations
}

fn check_contacts(old: Option<&ColumnHistory>, new: &ColumnProfile) -> Option<Deviation> {
    let is_new = |contact: &&Contact| old.is_none_or(|old| !old.contacts.contains(contact));
    let (swedish, english) = match new.contacts.iter().find(is_new)? {
        Contact::Email => ("e-postadresser", "e-mail addresses"),
        Contact::Phone => ("telefonnummer", "phone numbers"),
    };
    let name = &new.name;
    Some(Rule::Contacts.broken(sentence!(
        "Kolumnen ”{name}” har {swedish}, vilket den inte har haft förut.",
        "The column “{name}” has {english}, which it did not have before."
    )))
}

fn check_encoding(pairs: &[Pair<'_>]) -> Option<Deviation> {
    // A source that has some garbled values gets a few more over time.
    let is_worse = |(old, new): &&Pair<'_>| {
        new.garbled > old.garbled.max(old.was_garbled.into()).saturating_mul(3)
    };
    let (_, ColumnProfile { name, garbled, .. }) = pairs.iter().find(is_worse)?;
    Some(Rule::Encoding.broken(sentence!(
        "Kolumnen ”{name}” har förvanskade bokstäver, som ”Ã¥” eller ”?” för ”å”, i {garbled} av sina värden.",
        "The column “{name}” has garbled letters, such as “Ã¥” or “?” for “å”, in {garbled} of its values."
    )))
}

/// `fewest_rows` is the smaller row count of this edition and the last.
fn check_fill(
    old: &ColumnHistory,
    new: &ColumnProfile,
    rows: usize,
    fewest_rows: usize,
) -> Option<Deviation> {
    let usual = old.lowest_fill();
    let fill = share(new.filled, rows);
    let has_enough_rows = fewest_rows >= CELLS_MIN;
    let is_halved = has_enough_rows && old.is_well_filled() && fill <= usual / 2.0;

    // A sum is wrong long before half of its numbers are gone.
    let was_full_of_numbers = old.amounts >= 2 * CELLS_MIN && usual >= 1.0;
    let has_gaps = has_enough_rows && was_full_of_numbers && fill <= 0.75;

    // A column that had only a few values may lose them by chance.
    let significant_fill = share(2 * CELLS_MIN, fewest_rows).clamp(0.1, 0.9);
    let is_emptied = new.filled == 0 && usual >= significant_fill;

    let name = &new.name;
    let usual = percent(usual);
    let fill = percent(fill);
    (is_halved || has_gaps || is_emptied).then(|| {
        Rule::EmptyCells.broken(sentence!(
            "Kolumnen ”{name}” har ett värde i {fill} av raderna, mot minst {usual} tidigare.",
            "The column “{name}” has a value in {fill} of the rows, compared with at least {usual} \
             before."
        ))
    })
}

pub(super) const fn is_constant(column: &ColumnProfile) -> bool {
    column.values.size() == 1 && column.filled >= CELLS_MIN
}

/// Finds that a placeholder, such as zero or `NULL`, has replaced all values. Rows may share a date.
fn check_variety(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    let was_varied = old.values.size() >= VARIED_VALUES_MIN && !old.was_constant;
    let name = &new.name;
    let rows = new.filled;
    (was_varied && is_constant(new) && new.kind != Some(Kind::Date)).then(|| {
        Rule::EmptyCells.broken(sentence!(
            "Kolumnen ”{name}” har samma värde i {rows} rader, och inget annat. Tidigare varierade den.",
            "The column “{name}” has the same value in {rows} rows, and no other. It used to vary."
        ))
    })
}

fn check_sign(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    if new.amounts < CELLS_MIN {
        return None;
    }
    let (lowest, highest) = old.negatives?;
    let name = &new.name;
    let now = percent(new.negatives);

    let distance_from_usual = (new.negatives - highest).max(lowest - new.negatives);
    (distance_from_usual > 0.7).then(|| {
        Rule::Magnitudes.broken(sentence!(
            "Talen i ”{name}” har bytt tecken: {now} av dem är negativa.",
            "The numbers in “{name}” have changed sign: {now} of them are negative."
        ))
    })
}

pub(super) fn check_magnitude(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    if new.amounts == 0 {
        return None;
    }

    let median = new.size?;
    let sample_size = old.amounts.min(new.amounts);
    // One or two numbers among zeros and blanks are no measure of the column.
    let has_zeros_or_blanks = new.amounts < new.filled || !old.is_well_filled();
    if sample_size < 3 && has_zeros_or_blanks {
        return None;
    }

    let is_weak_sample = sample_size < CELLS_MIN || !old.is_well_filled();
    let factor = if is_weak_sample { SMALL_SAMPLE_FACTOR } else { MAGNITUDE_FACTOR };
    let name = &new.name;
    let usual = *old.medians.first()?;
    let message = if new.kind == Some(Kind::Geometry) {
        let is_near = |earlier: &f64| (median / earlier).max(earlier / median) < COORDINATE_FACTOR;
        if old.medians.iter().any(is_near) {
            return None;
        }
        sentence!(
            "Koordinaterna i ”{name}” börjar kring {median:.0} i stället för {usual:.0}. Kontrollera \
             deras system och ordning.",
            "The coordinates in “{name}” begin near {median:.0} instead of {usual:.0}. Check their \
             system and order."
        )
    } else if old.medians.iter().all(|earlier| median > earlier * factor) {
        let times = round_to_one_digit(median / usual);
        sentence!(
            "Talen i ”{name}” är ungefär {times} gånger större än vanligt.",
            "The numbers in “{name}” are about {times} times larger than usual."
        )
    } else if old.medians.iter().all(|earlier| median < earlier / factor) {
        let times = round_to_one_digit(usual / median);
        sentence!(
            "Talen i ”{name}” är ungefär {times} gånger mindre än vanligt.",
            "The numbers in “{name}” are about {times} times smaller than usual."
        )
    } else {
        return None;
    };
    Some(Rule::Magnitudes.broken(message))
}

/// Finds a batch of rows in another unit, which is too small to move the median.
fn check_highs(old: &ColumnHistory, new: &ColumnProfile) -> Option<Deviation> {
    let (usual, record) = old.highs?;
    let (high, _) = new.highs?;
    let name = &new.name;
    let times = round_to_one_digit(high / usual);
    (high > usual * MAGNITUDE_FACTOR && high > record).then(|| {
        Rule::Magnitudes.broken(sentence!(
            "Minst {HIGH_RANK} tal i ”{name}” är ungefär {times} gånger större än de största brukar vara.",
            "At least {HIGH_RANK} numbers in “{name}” are about {times} times larger than the largest usually are."
        ))
    })
}

/// Rounds a factor to one significant digit.
fn round_to_one_digit(factor: f64) -> String {
    let step = 10_f64.powf(factor.log10().floor());
    format!("{:.0}", (factor / step).round() * step)
}

/// Returns how alike two columns are: up to 1 for their values, and up to 1 for their sizes.
fn resemblance(old: &ColumnHistory, new: &ColumnProfile) -> f64 {
    let sizes = old.size.zip(new.size).map(|(old, new)| old.min(new) / old.max(new));
    f64::from(old.values.overlap(&new.values).similarity()) + sizes.unwrap_or_default()
}

/// Finds two columns that seem to have exchanged their values.
fn check_swaps(pairs: &[Pair<'_>]) -> Option<Deviation> {
    let changed: Vec<SwapCandidate<'_>> = pairs
        .iter()
        .filter(|(old, new)| old.is_well_filled() && new.is_sampled)
        .map(|&(old, new)| SwapCandidate {
            old,
            new,
            resemblance_min: resemblance(old, new) + SWAP_MARGIN,
        })
        .filter(|candidate| candidate.resemblance_min < RESEMBLANCE_MAX)
        .take(SWAP_CANDIDATES_MAX)
        .collect();

    for (index, one) in changed.iter().enumerate() {
        for other in changed.iter().skip(index + 1) {
            if one.has_values_of(other.old) && other.has_values_of(one.old) {
                let first = &one.new.name;
                let second = &other.new.name;
                return Some(Rule::Swaps.broken(sentence!(
                    "Kolumnerna ”{first}” och ”{second}” verkar ha bytt värden med varandra.",
                    "The columns “{first}” and “{second}” seem to have exchanged their values."
                )));
            }
        }
    }
    None
}

/// The [`resemblance`] of two equal columns.
const RESEMBLANCE_MAX: f64 = 2.0;

/// A column that has changed enough to have swapped its values with another.
struct SwapCandidate<'a> {
    old: &'a ColumnHistory,
    new: &'a ColumnProfile,
    /// The resemblance to another column's past above which its values may come from there.
    resemblance_min: f64,
}

impl SwapCandidate<'_> {
    /// Returns whether it now has the values that another column had.
    fn has_values_of(&self, other: &ColumnHistory) -> bool {
        let Self { old, new, resemblance_min } = *self;
        let with_other = other.values.overlap(&new.values);
        let shares_values = with_other.similarity() > 0.6
            && with_other.similarity() > old.values.overlap(&new.values).similarity()
            && (new.amounts == 0 || with_other.sampled >= CELLS_MIN);

        let is_unusual_size = |size: f64| {
            let usual_sizes = || old.medians.iter().chain(&old.size);
            usual_sizes().all(|usual| size > usual * 2.0)
                || usual_sizes().all(|usual| size < usual / 2.0)
        };
        let is_resized = new.filled >= CELLS_MIN && new.size.is_some_and(is_unusual_size);

        // Sizes alone can cross by chance, so the evidence must be clear in values or in sizes.
        resemblance(other, new) > resemblance_min && (shares_values || is_resized)
    }
}
