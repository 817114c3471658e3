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
        let bytes = self.take(stored.checked_mul(width)?.div_ceil(8).min(self.0.len()))?;
        let number = move |index: usize| {
            let bit = index * width;
            let window = bytes.iter().skip(bit / 8).take((bit % 8 + width).div_ceil(8)).rev();
            let window = window.fold(0_u128, |window, byte| window << 8 | u128::from(*byte));
            u64::try_from(window >> (bit % 8) & ((1 << width) - 1)).unwrap_or_default()
        };
        (width <= 64 && count.checked_mul(width)? <= bytes.len() * 8)
            .then(|| (0..count).map(number))
    }
}

/// Decodes the mixture of run lengths and bit packing that levels and dictionary indices have.
pub(super) fn runs(data: &[u8], width: u8, count: usize) -> Option<Vec<u32>> {
    let mut input = Input(data);
    let mut numbers = Vec::new();
    if width > 32 {
        return None;
    }

    while numbers.len() < count {
        let header = input.count()?;
        let length = header >> 1;
        let left = count - numbers.len();
        if header & 1 == 1 {
            let stored = length.checked_mul(8)?;
            let packed = input.packed(width, stored.min(left), stored)?;
            numbers.extend(packed.map(|number| u32::try_from(number).unwrap_or(u32::MAX)));
        } else {
            let bytes = input.take(usize::from(width).div_ceil(8))?;
            let number = bytes.iter().rev().fold(0, |number, byte| number << 8 | u32::from(*byte));
            numbers.resize(numbers.len() + length.min(left), number);
        }
    }
    Some(numbers)
}

/// Decodes integers that are stored as bit-packed differences.
fn deltas(input: &mut Input<'_>, count: usize) -> Option<Vec<i64>> {
    let block = input.count()?;
    let miniblocks = input.count()?;
    let stated = input.count()?;
    let stored = block.checked_div(miniblocks).filter(|stored| *stored > 0 && stated == count)?;

    let mut last = input.zigzag()?;
    let mut numbers = vec![last; count.min(1)];
    while numbers.len() < count {
        let least = input.zigzag()?;
        for width in input.take(miniblocks)? {
            let left = count - numbers.len();
            if left == 0 {
                break;
            }
            for delta in input.packed(*width, stored.min(left), stored)? {
                last = last.wrapping_add(least).wrapping_add(delta.cast_signed());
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
pub(super) fn values(
    encoding: Encoding,
    width: Width,
    data: &[u8],
    count: usize,
    mut found: impl FnMut(&[u8]) -> Option<()>,
) -> Option<()> {
    let mut input = Input(data);
    match (encoding, width) {
        _ if count == 0 => Some(()),
        (Encoding::PLAIN, Width::Bit) => {
            input.packed(1, count, count)?.try_for_each(|bit| found(&[u8::from(bit == 1)]))
        }
        (Encoding::RLE, Width::Bit) => runs(input.prefixed()?, 1, count)?
            .into_iter()
            .try_for_each(|bit| found(&[u8::from(bit == 1)])),
        (Encoding::PLAIN, Width::Bytes(length)) => {
            (0..count).try_for_each(|_| found(input.take(length)?))
        }
        (Encoding::PLAIN, Width::Variable) => (0..count).try_for_each(|_| found(input.prefixed()?)),
        (Encoding::DELTA_BINARY_PACKED, Width::Bytes(length)) => deltas(&mut input, count)?
            .into_iter()
            .try_for_each(|number| found(number.to_le_bytes().get(..length)?)),
        (Encoding::DELTA_LENGTH_BYTE_ARRAY, _) => deltas(&mut input, count)?
            .into_iter()
            .try_for_each(|length| found(input.take(length_of(length))?)),
        (Encoding::DELTA_BYTE_ARRAY, _) => {
            // Each value is a prefix of the previous one, followed by a suffix of its own.
            let prefixes = deltas(&mut input, count)?;
            let suffixes = deltas(&mut input, count)?;
            let mut value = Vec::new();
            prefixes.into_iter().zip(suffixes).try_for_each(|(prefix, suffix)| {
                value.truncate(value.get(..length_of(prefix))?.len());
                value.extend_from_slice(input.take(length_of(suffix))?);
                found(&value)
            })
        }
        (Encoding::BYTE_STREAM_SPLIT, Width::Bytes(length))
            if count.checked_mul(length) == Some(data.len()) =>
        {
            // The page has the first bytes of all values, then all second bytes, and so on.
            let value = |index| data.iter().skip(index).step_by(count).copied().collect::<Vec<_>>();
            (0..count).try_for_each(|index| found(&value(index)))
        }
        _ => None,
    }
}

/// Returns a length that was decoded as a 64-bit number. Lengths wrap around at 32 bits.
fn length_of(number: i64) -> usize {
    usize::try_from(number & 0xffff_ffff).unwrap_or(usize::MAX)
}
