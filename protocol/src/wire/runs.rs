//! Run-length encoding of positions. A live set consists mostly of consecutive sequence numbers, so
//! it is encoded as gaps and lengths.
//!
//! Each epoch, in ascending order, is encoded as its difference from the previous epoch, the number
//! of runs, and the gap before and the length of each run. All numbers are unsigned LEB128, with
//! seven bits per byte.
//!
//! Invariant: a list of positions has exactly one encoding, and decoding stops at the limit
//! regardless of the lengths that the input claims.

use crate::codec::CodecError;
use crate::record::Position;

const MALFORMED: CodecError = CodecError::Invalid("a list of positions that cannot be read");

/// A run of consecutive sequence numbers.
struct Run {
    epoch: u32,
    first: u64,
    count: u64,
}

impl Run {
    fn is_continued_by(&self, position: Position) -> bool {
        self.epoch == position.epoch && self.first.checked_add(self.count) == Some(position.seq)
    }
}

/// Encodes sorted, distinct positions.
pub(super) fn encode(positions: &[Position]) -> Vec<u8> {
    let mut bytes = Vec::new();
    let mut previous_epoch = 0;
    // Each epoch is its distance from the previous one, its number of runs, and then those runs.
    for epoch_runs in to_runs(positions).chunk_by(|run, next| run.epoch == next.epoch) {
        let Some(&Run { epoch, .. }) = epoch_runs.first() else { continue };
        write_leb128(&mut bytes, u64::from(epoch.wrapping_sub(previous_epoch)));
        write_leb128(&mut bytes, u64::try_from(epoch_runs.len()).unwrap_or(u64::MAX));

        // Each run is the gap before it, and its length.
        let mut previous_end = 0;
        for run in epoch_runs {
            write_leb128(&mut bytes, run.first.wrapping_sub(previous_end));
            write_leb128(&mut bytes, run.count);
            previous_end = run.first.saturating_add(run.count);
        }
        previous_epoch = epoch;
    }
    bytes
}

/// Groups sorted positions into runs of consecutive sequence numbers.
fn to_runs(positions: &[Position]) -> Vec<Run> {
    let mut runs: Vec<Run> = Vec::new();
    for position in positions {
        match runs.last_mut() {
            Some(run) if run.is_continued_by(*position) => run.count += 1,
            _ => runs.push(Run { epoch: position.epoch, first: position.seq, count: 1 }),
        }
    }
    runs
}

/// Decodes at most `count_max` positions.
pub(super) fn decode(mut bytes: &[u8], count_max: usize) -> Result<Vec<Position>, CodecError> {
    let encoded = bytes;
    let count_max = u64::try_from(count_max).unwrap_or(u64::MAX);
    let mut positions = Vec::new();
    let mut total = 0_u64;
    let mut epoch = 0_u64;

    // Each epoch is its distance from the previous one, its number of runs, and a gap and a length
    // for each run.
    while !bytes.is_empty() {
        epoch = epoch.checked_add(read_leb128(&mut bytes)?).ok_or(MALFORMED)?;
        let run_epoch = u32::try_from(epoch).map_err(|_| MALFORMED)?;
        let run_count = read_leb128(&mut bytes)?;
        // The earliest start of the next run, or `None` after the highest number.
        let mut earliest_start = Some(0_u64);
        for _ in 0..run_count {
            let gap = read_leb128(&mut bytes)?;
            let first = earliest_start
                .and_then(|earliest_start| earliest_start.checked_add(gap))
                .ok_or(MALFORMED)?;
            let count = read_leb128(&mut bytes)?;
            let last_offset = count.checked_sub(1).ok_or(MALFORMED)?;
            let last = first.checked_add(last_offset).ok_or(MALFORMED)?;

            total = total.saturating_add(count);
            if total > count_max {
                return Err(CodecError::Invalid("a list longer than its limit"));
            }
            positions.extend((first..=last).map(|seq| Position { epoch: run_epoch, seq }));
            earliest_start = last.checked_add(1);
        }
    }

    // Reject non-canonical forms: empty runs, adjacent runs and overlong numbers.
    if encode(&positions) == encoded { Ok(positions) } else { Err(CodecError::NotDeterministic) }
}

fn write_leb128(bytes: &mut Vec<u8>, mut number: u64) {
    loop {
        let [low, ..] = number.to_le_bytes();
        number >>= 7;
        if number == 0 {
            bytes.push(low & 0x7f);
            return;
        }
        bytes.push(low | 0x80);
    }
}

/// Reads one unsigned LEB128 number.
fn read_leb128(bytes: &mut &[u8]) -> Result<u64, CodecError> {
    let mut number = 0_u64;
    for shift in (0..64).step_by(7) {
        let (&byte, rest) = bytes.split_first().ok_or(MALFORMED)?;
        *bytes = rest;
        let bits = u64::from(byte & 0x7f);
        // The tenth byte has room for only the last of the 64 bits.
        if shift == 63 && bits > 1 {
            return Err(MALFORMED);
        }
        number |= bits << shift;
        if byte & 0x80 == 0 {
            return Ok(number);
        }
    }
    Err(MALFORMED)
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    #[test]
    fn a_whole_sequence_takes_a_few_bytes_and_every_second_number_two_each() {
        let at = |seq| Position { epoch: 3, seq };
        let whole: Vec<Position> = (1..=100_000).map(at).collect();
        assert!(encode(&whole).len() < 10, "{}", encode(&whole).len());
        let half: Vec<Position> = (1..=100_000).map(|seq| at(seq * 2)).collect();
        assert!(encode(&half).len() < 200_010);
        assert_eq!(decode(&encode(&half), 100_000).unwrap(), half);
    }

    #[test]
    fn the_highest_numbers_survive_a_round_trip() {
        let at = |seq| Position { epoch: u32::MAX, seq };
        let positions = vec![at(1), at(u64::MAX - 2), at(u64::MAX - 1), at(u64::MAX)];
        assert_eq!(decode(&encode(&positions), 4), Ok(positions));
    }

    #[test]
    fn a_run_of_any_length_is_read_no_further_than_the_bound() {
        let bomb = [0, 1, 1, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f];
        assert!(decode(&bomb, 4096).is_err());
        let runs = [0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f, 1, 0];
        assert!(decode(&runs, 4096).is_err());
    }

    #[test]
    fn other_forms_of_the_same_list_are_refused() {
        for form in [
            &[0, 1, 1, 0x81, 0][..],   // a number that is not shortest
            &[0, 2, 1, 1, 0, 1],       // two runs that touch
            &[0, 1, 1, 0],             // a run of nothing
            &[0, 0],                   // an epoch of nothing
            &[0, 1, 1, 1, 0, 1, 5, 1], // one epoch twice
            &[0, 1, 1],                // cut short
        ] {
            assert!(decode(form, 100).is_err(), "{form:?} was read");
        }
    }

    fn dense_positions_and_one_outlier() -> impl Strategy<Value = Vec<Position>> {
        let dense = prop::collection::vec((0_u32..4, 1_u64..200), 0..200);
        (dense, any::<(u32, u64)>()).prop_map(|(mut pairs, outlier)| {
            pairs.push(outlier);
            pairs.sort_unstable();
            pairs.dedup();
            pairs.into_iter().map(|(epoch, seq)| Position { epoch, seq }).collect()
        })
    }

    proptest! {
        #[test]
        fn positions_survive_a_round_trip(positions in dense_positions_and_one_outlier()) {
            prop_assert_eq!(decode(&encode(&positions), 1000).unwrap(), positions);
        }

        #[test]
        fn any_bytes_are_read_or_refused(bytes in prop::collection::vec(any::<u8>(), 0..64)) {
            if let Ok(positions) = decode(&bytes, 1000) {
                prop_assert!(positions.len() <= 1000);
                prop_assert_eq!(encode(&positions), bytes);
            }
        }
    }
}
