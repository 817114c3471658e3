//! Decodes the levels and values in a page.
//!
//! Invariant: every function returns exactly the requested number of items, or `None` for a
//! damaged page. Values are passed on as their plain little-endian bytes.

use parquet::basic::Encoding;

/// The bytes that remain to be read.
pub(super) struct Input<'a>(pub(super) &'a [u8]);

impl<'a> Input<'a> {
    pub(super) fn take(&mut self, length: usize) -> Option<&'a [u8]> {
        self.0.split_off(..length)
    }

    pub(super) fn array<const N: usize>(&mut self) -> Option<[u8; N]> {
        self.take(N)?.try_into().ok()
    }

    pub(super) fn byte(&mut self) -> Option<u8> {
        self.0.split_off_first().copied()
    }

    pub(super) fn varint(&mut self) -> Option<u64> {
        let mut value = 0;
        for shift in (0..64).step_by(7) {
            let byte = self.byte()?;
            value |= u64::from(byte & 0x7f) << shift;
            if byte < 0x80 {
                return Some(value);
            }
        }
        None
    }

    pub(super) fn count(&mut self) -> Option<usize> {
        usize::try_from(self.varint()?).ok()
    }

    pub(super) fn zigzag(&mut self) -> Option<i64> {
        let value = self.varint()?;
        Some((value >> 1).cast_signed() ^ -(value & 1).cast_signed())
    }

    /// Reads bytes that are preceded by their 32-bit length.
    pub(super) fn prefixed(&mut self) -> Option<&'a [u8]> {
        let length = u32::from_le_bytes(self.array()?);
        self.take(length as usize)
    }

    /// Reads `count` bit-packed numbers out of `stored`. Some writers omit the unused ones.
    fn packed(
        &mut self,
        width: u8,
        count: usize,
        stored: usize,
    ) -> Option<impl Iterator<Item = u64> + use<'a>> {
        let width = usize::from(width);
        let stored_bytes = stored.checked_mul(width)?.div_ceil(8);
        let bytes = self.take(stored_bytes.min(self.0.len()))?;
        if width > 64 || count.checked_mul(width)? > bytes.len() * 8 {
            return None;
        }

        // The numbers follow each other without padding, with the least significant bit first.
        let number_at = move |index: usize| {
            let first_bit = index * width;
            let shift = first_bit % 8;
            let own_bytes = bytes.iter().skip(first_bit / 8).take((shift + width).div_ceil(8));
            let window =
                own_bytes.rev().fold(0_u128, |window, byte| window << 8 | u128::from(*byte));
            let mask = (1 << width) - 1;
            u64::try_from(window >> shift & mask).unwrap_or_default()
        };
        Some((0..count).map(number_at))
    }
}

/// Decodes the mixture of run lengths and bit packing that levels and dictionary indices have.
pub(super) fn decode_runs(data: &[u8], width: u8, count: usize) -> Option<Vec<u32>> {
    let mut input = Input(data);
    let mut numbers = Vec::new();
    if width > 32 {
        return None;
    }

    while numbers.len() < count {
        let header = input.count()?;
        let length = header >> 1;
        let missing = count - numbers.len();
        let is_bit_packed = header & 1 == 1;
        if is_bit_packed {
            // The length counts groups of eight numbers.
            let stored = length.checked_mul(8)?;
            let packed = input.packed(width, stored.min(missing), stored)?;
            numbers.extend(packed.map(|number| u32::try_from(number).unwrap_or(u32::MAX)));
        } else {
            // One little-endian number is repeated.
            let bytes = input.take(usize::from(width).div_ceil(8))?;
            let number = bytes.iter().rev().fold(0, |number, byte| number << 8 | u32::from(*byte));
            numbers.resize(numbers.len() + length.min(missing), number);
        }
    }
    Some(numbers)
}

/// Decodes integers that are stored as bit-packed differences.
fn decode_deltas(input: &mut Input<'_>, count: usize) -> Option<Vec<i64>> {
    let block_length = input.count()?;
    let miniblocks = input.count()?;
    let stated_count = input.count()?;
    let miniblock_length = block_length.checked_div(miniblocks)?;
    if miniblock_length == 0 || stated_count != count {
        return None;
    }

    let mut last = input.zigzag()?;
    let mut numbers = vec![last; count.min(1)];
    while numbers.len() < count {
        // A block has its least delta, the bit width of each miniblock, and then the miniblocks.
        let least_delta = input.zigzag()?;
        for width in input.take(miniblocks)? {
            let missing = count - numbers.len();
            if missing == 0 {
                break;
            }
            for delta in input.packed(*width, miniblock_length.min(missing), miniblock_length)? {
                last = last.wrapping_add(least_delta).wrapping_add(delta.cast_signed());
                numbers.push(last);
            }
        }
    }
    Some(numbers)
}

/// How the values of a column are stored in the plain encoding.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Width {
    Bit,
    Bytes(usize),
    Variable,
}

/// Decodes the values of a page that does not refer to a dictionary.
pub(super) fn decode_values(
    encoding: Encoding,
    width: Width,
    data: &[u8],
    count: usize,
    mut emit: impl FnMut(&[u8]) -> Option<()>,
) -> Option<()> {
    let mut input = Input(data);
    match (encoding, width) {
        _ if count == 0 => Some(()),
        (Encoding::PLAIN, Width::Bit) => {
            input.packed(1, count, count)?.try_for_each(|bit| emit(&[u8::from(bit == 1)]))
        }
        (Encoding::RLE, Width::Bit) => decode_runs(input.prefixed()?, 1, count)?
            .into_iter()
            .try_for_each(|bit| emit(&[u8::from(bit == 1)])),
        (Encoding::PLAIN, Width::Bytes(length)) => {
            (0..count).try_for_each(|_| emit(input.take(length)?))
        }
        (Encoding::PLAIN, Width::Variable) => (0..count).try_for_each(|_| emit(input.prefixed()?)),
        (Encoding::DELTA_BINARY_PACKED, Width::Bytes(length)) => decode_deltas(&mut input, count)?
            .into_iter()
            .try_for_each(|number| emit(number.to_le_bytes().get(..length)?)),
        (Encoding::DELTA_LENGTH_BYTE_ARRAY, _) => decode_deltas(&mut input, count)?
            .into_iter()
            .try_for_each(|length| emit(input.take(length_of(length))?)),
        (Encoding::DELTA_BYTE_ARRAY, _) => {
            // Each value is a prefix of the previous one, followed by a suffix of its own.
            let prefixes = decode_deltas(&mut input, count)?;
            let suffixes = decode_deltas(&mut input, count)?;
            let mut value = Vec::new();
            prefixes.into_iter().zip(suffixes).try_for_each(|(prefix, suffix)| {
                let shared = value.get(..length_of(prefix))?;
                value.truncate(shared.len());
                value.extend_from_slice(input.take(length_of(suffix))?);
                emit(&value)
            })
        }
        (Encoding::BYTE_STREAM_SPLIT, Width::Bytes(length))
            if count.checked_mul(length) == Some(data.len()) =>
        {
            // The page has the first bytes of all values, then all second bytes, and so on.
            let value = |index| data.iter().skip(index).step_by(count).copied().collect::<Vec<_>>();
            (0..count).try_for_each(|index| emit(&value(index)))
        }
        _ => None,
    }
}

/// Returns a length that was decoded as a 64-bit number. Lengths wrap around at 32 bits.
fn length_of(number: i64) -> usize {
    usize::try_from(number & 0xffff_ffff).unwrap_or(usize::MAX)
}
