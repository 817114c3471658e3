//! Finds an invitation in pasted text: a command line, JSON, a URL or an email, which may be
//! quoted, wrapped over lines and surrounded by prose.
//!
//! Invariants: a damaged address is an error, and is not dropped as prose. A text that names two
//! federations is refused.

use super::Membership;
use super::invitation::{BYTES_MAX, ID_DIGITS, Invitation, InvitationError, SCHEME};

/// The longest text that is searched: a long email thread.
const TEXT_BYTES_MAX: usize = 64 * 1024;

/// The most candidate positions that are examined. A thread quotes an invitation a few times.
const CANDIDATES_MAX: usize = 64;

/// How far the last address may extend: a host name of 253 bytes, a port and a peer id.
const ADDRESS_BYTES_MAX: usize = 400;

/// Characters that end an invitation. None of them occurs in one that a node has written.
const DELIMITERS: &str = "'\"`´‘’‚“”„«»‹›<()[]{},;|…";

/// The separation between a character and the one before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Gap {
    None,
    Space,
    Line,
    Paragraph,
}

/// A text without its white space and quotation marks (`>`), and the gaps that they left.
struct Joined {
    text: String,
    /// The byte positions in `text` that follow a gap, in ascending order.
    gaps: Vec<(usize, Gap)>,
}

pub(super) fn find(text: &str) -> Result<Invitation, InvitationError> {
    if text.len() > TEXT_BYTES_MAX {
        return Err(InvitationError::Missing);
    }

    let text = unescape(text);
    // A text that is nothing but an invitation needs no search.
    if let Some(rest) = text.trim().strip_prefix(SCHEME)
        && !rest.contains(char::is_whitespace)
        && rest.ends_with(char::is_alphanumeric)
    {
        return Invitation::decode(rest);
    }

    match Joined::new(&text).search() {
        // A link may have the invitation percent-encoded in one of its parameters.
        Err(InvitationError::Missing) => Joined::new(&url_parameters(&text)).search(),
        found => found,
    }
}

/// Undoes the escapes of HTML, JSON and shells, and removes invisible characters.
fn unescape(text: &str) -> String {
    let text = text.replace("&amp;", "&").replace("\\u0026", "&").replace("\\u003d", "=");
    text.replace(['\\', '\u{ad}', '\u{200b}', '\u{200e}', '\u{200f}', '\u{2060}', '\u{feff}'], "")
}

/// Returns the decoded parameter values of the URLs in a text, one to a paragraph.
fn url_parameters(text: &str) -> String {
    // Wrapped lines are joined without their quotation marks. An empty line separates URLs.
    let unquote = |line: &str| match line.trim_start_matches(['>', ' ']).trim_end() {
        "" => " ".to_owned(),
        line => line.to_owned(),
    };
    let unwrapped: String = text.lines().map(unquote).collect();
    let pairs = unwrapped.split_whitespace().flat_map(|url| form_urlencoded::parse(url.as_bytes()));
    let values: Vec<_> =
        pairs.map(|(key, value)| if value.is_empty() { key } else { value }).collect();
    values.join("\n\n")
}

impl Joined {
    /// Removes white space and the `>` of quoted email, and records the place and kind of each gap.
    fn new(text: &str) -> Self {
        let mut joined = Self { text: String::new(), gaps: Vec::new() };
        let mut gap = Gap::None;
        for character in text.chars() {
            if character == '\n' {
                gap = if gap >= Gap::Line { Gap::Paragraph } else { Gap::Line };
            } else if character.is_whitespace() || character == '>' {
                gap = gap.max(Gap::Space);
            } else {
                if gap != Gap::None {
                    joined.gaps.push((joined.text.len(), gap));
                }
                joined.text.push(character);
                gap = Gap::None;
            }
        }
        joined
    }

    fn gap_at(&self, position: usize) -> Gap {
        let found = self.gaps.binary_search_by_key(&position, |(at, _)| *at).ok();
        found.and_then(|index| self.gaps.get(index)).map_or(Gap::None, |(_, gap)| *gap)
    }

    fn slice(&self, from: usize, to: usize) -> &str {
        self.text.get(from..to).unwrap_or_default()
    }

    /// Reads each candidate, and returns the one invitation that the text means.
    fn search(&self) -> Result<Invitation, InvitationError> {
        let lower = self.text.to_ascii_lowercase();
        let starts: Vec<usize> =
            lower.match_indices(SCHEME).map(|(at, _)| at).take(CANDIDATES_MAX).collect();
        let next_starts = starts.iter().copied().skip(1).chain([self.text.len()]);

        let mut certain = Vec::new();
        let mut possible = Vec::new();
        let mut first_failure = None;
        for (start, next_start) in starts.iter().copied().zip(next_starts) {
            // The IRIs of datasets and agencies begin with `urn:dela:`.
            if self.slice(0, start).ends_with("urn:") {
                continue;
            }
            match self.read(start + SCHEME.len(), next_start) {
                Ok(invitation) if is_certain(&invitation) => certain.push(invitation),
                Ok(invitation) if self.is_word_at(start) => possible.push(invitation),
                Ok(_) | Err(InvitationError::Missing) => {}
                Err(error) => first_failure = first_failure.or(Some(error)),
            }
        }

        if !certain.is_empty() {
            return only_federation(certain);
        }
        match first_failure {
            Some(error) => Err(error),
            None => only_federation(possible),
        }
    }

    /// Returns whether the scheme begins a word and is attached to the next one. In Swedish prose,
    /// "dela:" is followed by a space or ends a longer word.
    fn is_word_at(&self, start: usize) -> bool {
        let after = start + SCHEME.len();
        let is_attached = self.gap_at(start) == Gap::None
            && self.slice(0, start).ends_with(char::is_alphanumeric);
        let is_spaced = self.gap_at(after) != Gap::None;
        self.slice(start, after) == SCHEME && !is_attached && !is_spaced
    }

    /// Reads the invitation that follows a scheme, and decides at which gap it ends.
    fn read(&self, from: usize, limit: usize) -> Result<Invitation, InvitationError> {
        let candidate = self.slice(from, limit);
        let candidate = candidate.split(|c| DELIMITERS.contains(c)).next().unwrap_or_default();
        let delimiter_at = from + candidate.len();
        // The invitation may end at any gap, or at the first delimiter.
        let inner_gaps =
            self.gaps.iter().map(|(at, _)| *at).filter(|at| (from + 1..delimiter_at).contains(at));
        let possible_ends: Vec<usize> = inner_gaps.chain([delimiter_at]).collect();

        let after_last = |mark: &str| candidate.rfind(mark).map(|at| from + at + mark.len());
        let decode = |end: usize| {
            Invitation::decode(self.slice(from, end).trim_end_matches(['.', ':', '!', '?']))
        };
        let Some(last_peer) = after_last("peer=") else {
            let earliest_end = after_last("?name=").unwrap_or(from);
            return decode(self.end_without_address(from, earliest_end, &possible_ends));
        };

        // Prose makes an address invalid, so the longest valid reading is the whole invitation.
        let earliest_end =
            ["/p2p/", "/tcp/"].into_iter().filter_map(after_last).fold(last_peer, usize::max);
        let mut possible_ends = possible_ends.into_iter().filter(|end| *end >= earliest_end);
        let shortest = decode(possible_ends.next().unwrap_or(delimiter_at));
        let longer_ends = possible_ends.filter(|end| end - last_peer <= ADDRESS_BYTES_MAX);
        longer_ends.rev().map(decode).find(Result::is_ok).unwrap_or(shortest)
    }

    /// Returns the end of an invitation that ends in an id or a name, at `earliest_end` or later.
    fn end_without_address(&self, from: usize, earliest_end: usize, ends: &[usize]) -> usize {
        let mut ends = ends.iter().copied().filter(|end| *end >= earliest_end);
        let mut end = ends.next().unwrap_or(earliest_end);
        for next in ends {
            if !self.continues_over_gap(from, end, next) {
                break;
            }
            end = next;
        }
        end
    }

    /// Returns whether an invitation that begins at `start` includes the word between two gaps.
    fn continues_over_gap(&self, start: usize, gap: usize, next_gap: usize) -> bool {
        let so_far = self.slice(start, gap);
        let word = self.slice(gap, next_gap);
        let is_hexadecimal = |text: &str| text.bytes().all(|byte| byte.is_ascii_hexdigit());
        let is_complete_id = is_hexadecimal(so_far) && so_far.len() == ID_DIGITS;
        if is_complete_id || next_gap - start > BYTES_MAX {
            return false;
        }

        // A wrapped invitation continues with more digits, or with a line that has no spaces.
        let continues_id = is_hexadecimal(so_far) && is_hexadecimal(word);
        let is_whole_line = self.gap_at(gap) == Gap::Line && self.gap_at(next_gap) != Gap::Space;
        let is_prose = word.contains(':')
            || (word.starts_with(char::is_uppercase) && !word.contains(['+', '%']));
        continues_id || (is_whole_line && !is_prose)
    }
}

/// Returns the invitation with the most peers, unless they are to different federations.
fn only_federation(invitations: Vec<Invitation>) -> Result<Invitation, InvitationError> {
    let mut neighbours = invitations.array_windows();
    if neighbours.any(|[first, next]| first.home.federation != next.home.federation) {
        return Err(InvitationError::Several);
    }
    invitations
        .into_iter()
        .max_by_key(|invitation| invitation.home.peers.len())
        .ok_or(InvitationError::Missing)
}

/// Returns whether an invitation has a part that prose cannot produce by accident.
fn is_certain(invitation: &Invitation) -> bool {
    matches!(invitation.home.federation, Membership::Chartered(_))
        || !invitation.name.is_empty()
        || !invitation.home.peers.is_empty()
}

#[cfg(test)]
mod tests {
    use dela_protocol::id::FederationId;

    use super::*;
    use crate::membership::CurrentFederation;

    const PEER: &str =
        "/ip4/192.0.2.7/tcp/4801/p2p/12D3KooWD3eckifWpRn9wQpMG9R9hX3sD158z7EqHWmweQAJU5SA";

    const FEDERATION: u8 = 0xa7;
    const OTHER_FEDERATION: u8 = 0xb8;

    fn invitation(id: u8, peers: &[&str]) -> Invitation {
        let federation = Membership::Chartered(FederationId::from_bytes([id; 32]));
        let peers = peers.iter().map(|peer| (*peer).to_owned()).collect();
        let name = "Dela: Havsvik's (öppna) data".to_owned();
        Invitation { home: CurrentFederation { federation, peers }, name }
    }

    #[test]
    fn an_invitation_is_found_in_every_form_in_which_it_is_shown() {
        for peers in [&[PEER][..], &[PEER, "/dns/nod.example/tcp/4801"], &[]] {
            let wanted = invitation(FEDERATION, peers);
            let text = wanted.to_string();
            let encoded: String = form_urlencoded::byte_serialize(text.as_bytes()).collect();

            for pasted in [
                format!("dela federation join '{text}'"),
                format!("$ sudo -u dela delad join \"{text}\" --data /srv/dela"),
                format!("dela federation join ‘{text}’"),
                format!("dela federation join {text} --yes"),
                format!("delad join {}", text.replace('&', "\\&").replace('?', "\\?")),
                format!("{{\"invitation\": \"{text}\", \"peers\": [\"{PEER}\"]}}"),
                format!("{{\"invitation\":\"{}\"}}", text.replace('&', "\\u0026")),
                format!("<code>{}</code>", text.replace('&', "&amp;")),
                format!("https://nod.example/share/federation/join?lang=sv&invitation={encoded}"),
                format!("mailto:?subject=Dela&body=Hej%0D%0A%0D%0A{encoded}%0D%0A%0D%0AAnna"),
                format!("Hej!\r\nInbjudan till Dela: {text}. Vi vill dela: allt.\r\nAnna"),
                format!("Hej,\n{text}\nAnna Exempel\nHavsviks kommun"),
                format!("”{text}”"),
                format!("<{text}>"),
                format!("\u{feff}{}\u{200b}\n", text.replacen("dela:", "Dela:", 1)),
                format!("{text}\n\n> {text}\n> urn:dela:{}", "5".repeat(64)),
                format!("{text}\nhint: the recipient runs `delad join '…'`"),
            ] {
                assert_eq!(find(&pasted).ok().as_ref(), Some(&wanted), "{pasted}");
            }
        }
    }

    fn wrap(text: &str, width: usize, separator: &str) -> String {
        let characters: Vec<char> = text.chars().collect();
        let lines: Vec<String> = characters.chunks(width).map(String::from_iter).collect();
        lines.join(separator)
    }

    #[test]
    fn an_invitation_may_be_wrapped_at_any_width() {
        for peers in [["/dns/nod.example/tcp/4801", PEER], [PEER, "/dns/nod.example/tcp/443/wss"]] {
            let wanted = invitation(FEDERATION, &peers);

            for width in 3..100 {
                for separator in ["\r\n> > ", "\n\n", " "] {
                    let wrapped = wrap(&wanted.to_string(), width, separator);
                    let email = format!("> Hej:\n> {wrapped}\n> mvh Anna");
                    assert_eq!(find(&email).ok().as_ref(), Some(&wanted), "{email}");
                }
            }
        }
    }

    #[test]
    fn a_truncated_invitation_is_refused() {
        let text = invitation(FEDERATION, &[PEER]).to_string();
        let find_in_first = |length| find(&format!("Hej! {}\n\nAnna", text.split_at(length).0));

        let cut_in_the_id = find_in_first("dela:".len() + 40);
        assert!(matches!(cut_in_the_id, Err(InvitationError::Truncated { digits: 40 })));

        let cut_in_the_peer = find_in_first(text.len() - 9);
        assert!(matches!(cut_in_the_peer, Err(InvitationError::Address(_))));
    }

    #[test]
    fn invitations_to_two_federations_are_ambiguous() {
        let first = invitation(FEDERATION, &[PEER]);
        let second = invitation(OTHER_FEDERATION, &[PEER]);
        assert!(matches!(find(&format!("{first}\n> {second}")), Err(InvitationError::Several)));
    }

    #[test]
    fn ordinary_words_are_not_taken_for_an_invitation() {
        for text in ["Vi vill dela: allt", "Jag kan meddela:ja", "delad join 'dela:…'"] {
            assert!(matches!(find(text), Err(InvitationError::Missing)), "{text}");
        }
    }

    #[test]
    fn an_invitation_beyond_the_size_limit_is_not_found() {
        let text = format!("{}{}", " ".repeat(TEXT_BYTES_MAX), invitation(FEDERATION, &[PEER]));
        assert!(matches!(find(&text), Err(InvitationError::Missing)));
    }

    #[test]
    fn an_invitation_to_an_open_federation_is_found_in_a_command() {
        let found = find("run delad join dela:prov now").unwrap();
        assert_eq!(found.home.federation, Membership::Open("prov".to_owned()));
    }
}
