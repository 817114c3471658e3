//! Lists the members of a tar archive without copying them.

const BLOCK_BYTES: usize = 512;

pub(super) fn is_tar(bytes: &[u8]) -> bool {
    bytes.get(257..262) == Some(b"ustar")
        && matches!(bytes.get(262..265), Some(b"\x0000" | b"  \0"))
}

/// A file, or a record with the long name or the attributes of the next file.
pub(super) struct Member<'a> {
    pub(super) name: String,
    pub(super) header: &'a [u8],
    pub(super) content: &'a [u8],
    pub(super) is_file: bool,
}

/// Returns the members in order. If the archive is damaged, the last item is `None`.
pub(super) fn members(bytes: &[u8]) -> impl Iterator<Item = Option<Member<'_>>> {
    let mut rest = bytes;
    core::iter::from_fn(move || {
        // Empty blocks end an archive, but another one may have been appended.
        let zeros = rest.iter().position(|byte| *byte != 0)?;
        let next = member(rest.get(zeros - zeros % BLOCK_BYTES..)?);
        rest = next.as_ref().map_or_default(|(_, rest)| *rest);
        Some(next.map(|(member, _)| member))
    })
}

/// Returns the first member, and the bytes after it.
fn member(bytes: &[u8]) -> Option<(Member<'_>, &[u8])> {
    let (header, rest) =
        bytes.split_at_checked(BLOCK_BYTES).filter(|(header, _)| is_tar(header))?;
    let header_text = |from: usize, to: usize| {
        let field = header.get(from..to).unwrap_or_default();
        String::from_utf8_lossy(field.split(|byte| *byte == 0).next().unwrap_or_default())
    };

    // The header has the name at 0, the size in octal at 124, and the type at 156.
    let length = usize::from_str_radix(header_text(124, 136).trim(), 8).ok()?;
    let content = rest.get(..length)?;
    // These types are PAX headers and GNU long names, which describe other members.
    let is_file = !matches!(header.get(156), Some(b'x' | b'g' | b'L' | b'K'));
    let member = Member { name: header_text(0, 100).into_owned(), header, content, is_file };
    Some((member, rest.get(length.next_multiple_of(BLOCK_BYTES)..).unwrap_or_default()))
}
