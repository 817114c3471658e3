//! Evaluates a `robots.txt` file (RFC 9309) for one path.
//!
//! Invariant: there is no backtracking. The file is read once, and each rule takes time linear in
//! its own length and the path's.

/// The number of bytes that are evaluated. RFC 9309, section 2.5, requires at least 500 KiB.
pub const EVALUATED_BYTES_MAX: usize = 512 * 1024;

/// The product token of the node's `User-Agent` header.
const AGENT: &[u8] = b"dela";

/// The length of a matching rule and whether it allows. The greatest decides, so `Allow` wins ties.
type Verdict = Option<(usize, bool)>;

/// Returns the part of a file that is evaluated: the whole lines within the limit.
pub fn evaluated_part(file: &[u8]) -> &[u8] {
    match file.split_at_checked(EVALUATED_BYTES_MAX) {
        Some((start, [_, ..])) => &start[..start.iter().rposition(is_line_end).unwrap_or(0)],
        _ => file,
    }
}

/// Returns whether the file allows Dela to fetch a path, which includes the query.
pub fn allows(file: &[u8], path: &str) -> bool {
    let path = normalise(path.as_bytes());
    let file = evaluated_part(file);
    let file = file.strip_prefix("\u{feff}".as_bytes()).unwrap_or(file);

    let mut names_dela = false;
    let mut dela_verdict: Verdict = None;
    let mut common_verdict: Verdict = None;
    let mut group = Group::default();
    for (key, value) in file.split(is_line_end).filter_map(key_and_value) {
        let is_allow = key.eq_ignore_ascii_case(b"allow");
        if key.eq_ignore_ascii_case(b"user-agent") {
            group.add_agent(value);
            names_dela |= group.is_for_dela;
        } else if is_allow || key.eq_ignore_ascii_case(b"disallow") {
            group.has_rules = true;
            let verdict = match_length(value, &path).map(|length| (length, is_allow));
            if group.is_for_dela {
                dela_verdict = dela_verdict.max(verdict);
            }
            if group.is_for_all {
                common_verdict = common_verdict.max(verdict);
            }
        }
    }

    // Once a group names Dela, the groups for `*` do not apply.
    let verdict = if names_dela { dela_verdict } else { common_verdict };
    path == "/robots.txt" || verdict.is_none_or(|(_, is_allowed)| is_allowed)
}

/// The `User-agent` lines that are being read, and the rules after them.
#[derive(Default)]
struct Group {
    is_for_dela: bool,
    is_for_all: bool,
    has_rules: bool,
}

impl Group {
    /// Adds a `User-agent` line, which begins a new group if it follows a rule.
    fn add_agent(&mut self, agent: &[u8]) {
        if self.has_rules {
            *self = Self::default();
        }
        let is_in_token = |byte: &u8| byte.is_ascii_alphabetic() || b"-_".contains(byte);
        let product_token = agent.split(|byte| !is_in_token(byte)).next().unwrap_or_default();
        self.is_for_dela |= product_token.eq_ignore_ascii_case(AGENT);
        self.is_for_all |= agent == b"*";
    }
}

#[expect(clippy::trivially_copy_pass_by_ref, reason = "slice methods pass references")]
fn is_line_end(byte: &u8) -> bool {
    matches!(byte, b'\r' | b'\n')
}

/// Splits a line into its key and value, without the comment.
fn key_and_value(line: &[u8]) -> Option<(&[u8], &[u8])> {
    let line = line.split(|byte| *byte == b'#').next()?;
    let mut parts = line.splitn(2, |byte| *byte == b':');
    Some((parts.next()?.trim_ascii(), parts.next()?.trim_ascii()))
}

/// Returns the length of a pattern if it matches a normalised path. An empty one matches nothing.
fn match_length(pattern: &[u8], path: &str) -> Option<usize> {
    if pattern.is_empty() {
        return None;
    }

    // `*` matches any text, and a final `$` the end of the path. Each counts one towards the
    // length.
    let without_anchor = pattern.strip_suffix(b"$");
    let mut parts = without_anchor.unwrap_or(pattern).split(|byte| *byte == b'*').map(normalise);
    let first = parts.next()?;
    let mut unmatched = path.strip_prefix(first.as_str())?;
    let mut length = first.len();
    if without_anchor.is_some() {
        length += 1;
        if let Some(last) = parts.next_back() {
            unmatched = unmatched.strip_suffix(last.as_str())?;
            length += 1 + last.len();
        } else if !unmatched.is_empty() {
            return None;
        }
    }

    // The first occurrence of each part leaves the most room for those after it.
    for part in parts {
        unmatched = unmatched.split_once(part.as_str())?.1;
        length += 1 + part.len();
    }
    Some(length)
}

/// Gives equivalent spellings one form (section 2.2.2): unreserved characters are decoded, and all
/// that are neither unreserved nor delimiters are encoded. That includes a literal `*` or `$`.
fn normalise(mut bytes: &[u8]) -> String {
    let mut text = String::with_capacity(bytes.len());
    while let [first, rest @ ..] = bytes {
        let escape = split_percent_escape(bytes);
        let (byte, after) = escape.unwrap_or((*first, rest));
        let is_unreserved = byte.is_ascii_alphanumeric() || b"-._~".contains(&byte);
        let is_delimiter = escape.is_none() && b":/?@!&()+,;=[]".contains(&byte);
        if is_unreserved || is_delimiter {
            text.push(char::from(byte));
        } else {
            let hex_digit = |half: u8| char::from_digit(u32::from(half), 16);
            text.push('%');
            text.extend([byte >> 4, byte & 15].into_iter().filter_map(hex_digit));
        }
        bytes = after;
    }
    text
}

/// Decodes a leading escape such as `%2F`, and returns it with the bytes after it.
fn split_percent_escape(bytes: &[u8]) -> Option<(u8, &[u8])> {
    let [b'%', high, low, after @ ..] = bytes else { return None };
    let digit = |byte: u8| char::from(byte).to_digit(16);
    let byte = u8::try_from(digit(*high)? * 16 + digit(*low)?).ok()?;
    Some((byte, after))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_match_as_the_standard_specifies() {
        for (pattern, path, is_match) in [
            ("/data", "/data.csv", true),
            ("/data", "/Data", false),
            ("", "/data", false),
            ("/*.csv$", "/a.csv/b.csv", true),
            ("/*.csv$", "/a.csv?b", false),
            ("/a$", "/a", true),
            ("/a$", "/ab", false),
            ("/a*a$", "/a", false),
            ("/*b*b", "/ab", false),
            ("*?format=", "/a?format=csv", true),
            ("/år", "/%c3%A5r", true),
            ("/%62az", "/baz", true),
            ("/a%2Fb", "/a/b", false),
            ("/a%2A%24", "/a*$", true),
            ("/a b # comment", "/a%20b", true),
        ] {
            let file = format!("User-agent: *\nDisallow: {pattern}");
            assert_eq!(allows(file.as_bytes(), path), !is_match, "{pattern} {path}");
        }
    }

    #[test]
    fn the_longest_rule_decides_and_allow_wins_a_tie() {
        let file = "\u{feff}USER-AGENT : *\r\
                    disallow:/\r\n\n\
                    Allow: /open\n\
                    Disallow: /open/x\n\
                    Disallow: /tie\n\
                    Allow: /tie"
            .as_bytes();

        assert!(!allows(file, "/a"));
        assert!(allows(file, "/open/a"));
        assert!(!allows(file, "/open/x"));
        assert!(allows(file, "/tie"));
        assert!(allows(file, "/robots.txt"), "the file itself is always allowed");
    }

    #[test]
    fn only_the_groups_for_dela_apply_if_there_are_any() {
        let file = b"Disallow: /c\n\
                     User-agent: *\nDisallow: /\n\
                     User-agent: Dela/0.1\nSitemap: x\nUser-agent: other\nDisallow: /a\n\
                     User-agent: delabot\nDisallow: /c\n\
                     User-agent: dela\nDisallow: /b";

        assert!(!allows(file, "/a"));
        assert!(!allows(file, "/b"));
        assert!(allows(file, "/c"));
    }

    #[test]
    fn an_empty_group_for_dela_allows_everything() {
        assert!(allows(b"User-agent: *\nDisallow: /\nUser-agent: dela\nDisallow:", "/a"));
    }

    #[test]
    fn a_web_page_in_place_of_the_file_allows_everything() {
        assert!(allows(b"<html>Not found</html>", "/a"));
    }

    #[test]
    fn a_line_that_crosses_the_limit_is_ignored() {
        let start = "User-agent: *\nDisallow: /a\n";
        let padding = "#".repeat(EVALUATED_BYTES_MAX - start.len() - "\nDisallow: /".len());
        let file = format!("{start}{padding}\nDisallow: /b");

        assert!(!allows(file.as_bytes(), "/a"));
        assert!(allows(file.as_bytes(), "/b"));
    }

    #[test]
    fn many_wildcards_do_not_backtrack() {
        let file = format!("User-agent: *\nDisallow: /{}b", "*a".repeat(2_000));
        assert!(allows(file.as_bytes(), &format!("/{}", "a".repeat(8_000))));
    }
}
