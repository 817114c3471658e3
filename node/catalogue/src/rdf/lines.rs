//! Finds the line on which an IRI first appears in a file.
//!
//! RDF parsers do not report the source position of a triple. IRIs do appear in the file between
//! angle brackets or quotes, so one pass over the bytes finds nearly all of them, at a cost that is
//! independent of their number.

use std::collections::HashMap;

/// The maximum length of a name that is searched for.
const NAME_BYTES_MAX: usize = 4 * 1024;

/// Sets the line of each subject that is named in `source` and has none yet.
pub(crate) fn locate<'a>(
    source: &[u8],
    subjects: impl Iterator<Item = (&'a str, &'a mut Option<u64>)>,
) {
    let wanted: Vec<(&str, &mut Option<u64>)> =
        subjects.filter(|(_, line)| line.is_none()).collect();
    let lines = find(source, wanted.iter().map(|(subject, _)| *subject));
    for (subject, line) in wanted {
        *line = lines.get(subject).copied();
    }
}

/// Finds the line where each name is described, or else first named. Lines are
/// counted from 1; a name written in a shortened form is not found.
pub(crate) fn find<'a>(
    source: &[u8],
    names: impl IntoIterator<Item = &'a str>,
) -> HashMap<&'a str, u64> {
    let unseen = |name| Occurrence { name, role: Role::Absent, line: 0 };
    let mut best: HashMap<&[u8], Occurrence<'a>> =
        names.into_iter().map(|name| (name.as_bytes(), unseen(name))).collect();
    if best.is_empty() {
        return HashMap::new();
    }

    for (line, bytes) in (1..).zip(source.split(|byte| *byte == b'\n')) {
        for (name, before) in delimited_names(bytes) {
            let Some(occurrence) = best.get_mut(name) else { continue };
            let role = if marks_subject(before) { Role::Described } else { Role::Mentioned };
            if role > occurrence.role {
                occurrence.role = role;
                occurrence.line = line;
            }
        }
    }

    let found = best.into_values().filter(|occurrence| occurrence.role != Role::Absent);
    found.map(|occurrence| (occurrence.name, occurrence.line)).collect()
}

/// The first place where a name has its most telling role so far.
struct Occurrence<'a> {
    name: &'a str,
    role: Role,
    line: u64,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Role {
    Absent,
    Mentioned,
    Described,
}

/// Returns whether the text before a name marks it as a subject: nothing (Turtle), `rdf:about=`
/// (RDF/XML) or `"@id":` (JSON-LD).
fn marks_subject(before: &[u8]) -> bool {
    let before = before.trim_ascii_end();
    before.is_empty() || before.ends_with(b"about=") || before.ends_with(b"\"@id\":")
}

/// Returns each name between `<>` or quotes on a line, with the text before it.
fn delimited_names(line: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut offset = 0;
    core::iter::from_fn(move || {
        loop {
            let is_opening = |byte: &u8| matches!(byte, b'<' | b'"' | b'\'');
            let opening_at = offset + line.get(offset..)?.iter().position(is_opening)?;
            let (before, from_opening) = line.split_at_checked(opening_at)?;
            let (&opening, inside) = from_opening.split_first()?;
            let closing = if opening == b'<' { b'>' } else { opening };
            offset = opening_at + 1;

            // An XML tag has its IRIs in quotes inside the brackets, so a quote ends the search.
            let searched = inside.get(..inside.len().min(NAME_BYTES_MAX))?;
            if let Some(length) = searched.iter().position(|byte| *byte == closing || *byte == b'"')
                && inside.get(length) == Some(&closing)
            {
                // A closing quote is read again, because it may really be an opening one.
                offset += length + usize::from(closing == b'>');
                return Some((inside.get(..length)?, before));
            }
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_iri_in_turtle_is_found_where_it_is_described() {
        let turtle = b"@prefix a: <http://a/> .\n\
                       <http://c> a:dataset <http://d> .\n\
                       <http://d> a a:D .";

        let lines = find(turtle, ["http://c", "http://d", "http://nowhere"]);

        assert_eq!(lines.get("http://c"), Some(&2));
        assert_eq!(lines.get("http://d"), Some(&3));
        assert_eq!(lines.get("http://nowhere"), None);
    }

    #[test]
    fn an_iri_in_xml_is_found_where_it_is_described() {
        let xml = b"<rdf:RDF>\n\
                    <d:C><d:dataset rdf:resource=\"http://d\"/></d:C>\n\
                    <d:D rdf:about=\"http://d\">";

        assert_eq!(find(xml, ["http://d"]).get("http://d"), Some(&3));
    }

    #[test]
    fn an_iri_in_json_is_found_where_it_is_described() {
        let json = b"{\n \"@graph\": [\n  {\"@id\": \"http://d\"}";

        assert_eq!(find(json, ["http://d"]).get("http://d"), Some(&3));
    }
}
