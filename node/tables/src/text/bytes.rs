//! Finds the next of a few bytes in a text where they are only a cell apart.
//!
//! `memchr` is made for long distances, and costs more to start than a cell takes to read. This
//! search compares 64 bytes at a time and keeps the result for the next cells.
//!
//! Invariant: the result is that of a plain search from the same position.

/// The number of bytes that are compared at a time: one for each bit of a `u64`.
const BLOCK: usize = 64;

/// A search for any of `N` bytes.
#[derive(Debug)]
pub(crate) struct Finder<'a, const N: usize> {
    bytes: &'a [u8],
    wanted: [u8; N],
    /// The position of the block that was compared last.
    start: usize,
    /// A bit for each wanted byte in that block.
    found: u64,
}

impl<'a, const N: usize> Finder<'a, N> {
    pub(crate) fn new(bytes: &'a [u8], wanted: [u8; N]) -> Self {
        Self { bytes, wanted, start: 0, found: compare(bytes, wanted) }
    }

    /// Returns the position of the first wanted byte from `at` on, or the length of the text.
    #[inline]
    pub(crate) fn next_from(&mut self, at: usize) -> usize {
        let offset = at.wrapping_sub(self.start);
        if offset >= BLOCK {
            return self.search_from(at);
        }
        match self.found >> offset {
            0 => self.search_from(self.start + BLOCK),
            rest => at + rest.trailing_zeros() as usize,
        }
    }

    #[inline(never)]
    fn search_from(&mut self, mut at: usize) -> usize {
        while let Some(rest) = self.bytes.get(at..) {
            self.start = at;
            self.found = compare(rest, self.wanted);
            if self.found != 0 {
                return at + self.found.trailing_zeros() as usize;
            }
            at += BLOCK;
        }
        self.bytes.len()
    }
}

/// Returns the positions of the bytes that are not ASCII.
pub(crate) fn non_ascii(bytes: &[u8]) -> impl Iterator<Item = usize> {
    bytes.chunks(BLOCK).enumerate().flat_map(|(index, block)| {
        let mut found = bits(block, |byte| !byte.is_ascii());
        core::iter::from_fn(move || {
            let offset = (found != 0).then(|| found.trailing_zeros() as usize)?;
            found &= found - 1;
            Some(index * BLOCK + offset)
        })
    })
}

#[inline]
#[expect(clippy::needless_bitwise_bool, reason = "a branch would prevent vector instructions")]
fn compare<const N: usize>(bytes: &[u8], wanted: [u8; N]) -> u64 {
    bits(bytes, |byte| wanted.iter().fold(false, |is_wanted, one| is_wanted | (*one == byte)))
}

/// Returns a bit for each of the first 64 bytes that is wanted.
#[inline]
fn bits(bytes: &[u8], is_wanted: impl Fn(u8) -> bool) -> u64 {
    let Some(block) = bytes.first_chunk::<BLOCK>() else {
        return bytes.iter().rfold(0, |bits, byte| bits << 1 | u64::from(is_wanted(*byte)));
    };
    // Without branches, this loop compiles to vector instructions.
    let mut flags = [0; BLOCK];
    for (flag, byte) in flags.iter_mut().zip(block) {
        *flag = u8::from(is_wanted(*byte));
    }
    let words = flags.as_chunks::<8>().0.iter().copied();
    words.rfold(0, |bits, word| bits << 8 | gather(u64::from_le_bytes(word)))
}

/// Returns a bit for each ASCII digit of a text, or `None` if it has more than 64 bytes.
#[inline]
pub(crate) fn digit_bits(bytes: &[u8]) -> Option<u64> {
    const EACH: u64 = u64::from_le_bytes([1; 8]);
    // Digits become 0 to 9, and adding 0x76 carries into the top bit of a byte from 10 on.
    let digit_bits_of_word = |word: &[u8; 8]| {
        let values = u64::from_le_bytes(*word) ^ (EACH * 0x30);
        gather((!(((values & (EACH * 0x7f)) + EACH * 0x76) | values) >> 7) & EACH)
    };
    if bytes.len() > BLOCK {
        return None;
    }
    let Some(last_word) = bytes.last_chunk() else {
        return Some(bits(bytes, |byte| byte.is_ascii_digit()));
    };
    let words = bytes.as_chunks::<8>().0.iter();
    // The last eight bytes may overlap the whole words.
    Some(
        words.rfold(0, |bits, word| bits << 8 | digit_bits_of_word(word))
            | digit_bits_of_word(last_word) << (bytes.len() - 8),
    )
}

/// Packs eight bytes that are 0 or 1 into eight bits.
#[inline]
const fn gather(flags: u64) -> u64 {
    flags.wrapping_mul(0x0102_0408_1020_4080) >> 56
}

/// Returns texts of up to `most` random parts, for tests that compare a fast path with a plain one.
#[cfg(test)]
pub(crate) fn random_texts(parts: &[&str], most: u32, count: usize) -> Vec<String> {
    let mut random = oorandom::Rand32::new(34);
    let text = |_| {
        let length = random.rand_range(0..most + 1);
        (0..length).map(|_| parts[random.rand_u32() as usize % parts.len()]).collect()
    };
    (0..count).map(text).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn random_texts_of_several_blocks() -> Vec<String> {
        let long = "x".repeat(70);
        random_texts(&["a", "å", ";", "\n", "\0", "text", &long], 40, 300)
    }

    #[test]
    fn the_finder_agrees_with_a_plain_search() {
        let wanted = *b";\n\0";
        for text in random_texts_of_several_blocks() {
            let bytes = text.as_bytes();
            let mut finder = Finder::new(bytes, wanted);
            let forwards = 0..=bytes.len();
            let backwards = (0..bytes.len()).rev().step_by(7);

            for start in forwards.chain(backwards) {
                let expected = (start..bytes.len()).find(|at| wanted.contains(&bytes[*at]));

                assert_eq!(finder.next_from(start), expected.unwrap_or(bytes.len()));
            }
        }
    }

    #[test]
    fn non_ascii_bytes_are_found_as_by_a_plain_search() {
        for text in random_texts_of_several_blocks() {
            let bytes = text.as_bytes();
            let expected = (0..bytes.len()).filter(|at| !bytes[*at].is_ascii());

            assert!(non_ascii(bytes).eq(expected), "{text:?}");
        }
    }

    #[test]
    fn digit_bits_marks_each_digit_of_a_text_that_fits_in_one_block() {
        let bytes: Vec<u8> = (0..=u8::MAX).chain(*b"12a456789 012345678").collect();
        for length in 0..70 {
            for part in (0..bytes.len() - length).map(|start| &bytes[start..start + length]) {
                let digit_positions = (0..length).filter(|at| part[*at].is_ascii_digit());
                let expected = (length <= BLOCK).then(|| digit_positions.map(|at| 1 << at).sum());

                assert_eq!(digit_bits(part), expected, "{part:?}");
            }
        }
    }
}
