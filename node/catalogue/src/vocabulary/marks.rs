//! Interprets a single mark: a value that states who may access some data, or whether they are
//! published.
//!
//! The words are in `marks.tsv`.
//!
//! Invariant: a value of an access or status field is open only if all of it is recognised.

use std::sync::LazyLock;

use unicode_normalization::UnicodeNormalization as _;
use unicode_normalization::char::is_combining_mark;

use super::access::{last_segment, restricts_text};
use super::{LicenceName, licence_name};

/// How many words before a phrase can negate it, as in "is not subject to".
const NEGATION_WORDS_MAX: usize = 3;

/// The meaning of a value, from the most open to the strictest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Mark {
    /// It is not about access.
    Silent,
    Open,
    /// It is not understood.
    Unknown,
    /// It is prose that mentions secrecy.
    Suspect,
    /// It plainly keeps the data from the public.
    Closed,
}

/// A sequence of words. The last may be a stem that matches any ending.
struct Phrase {
    words: Vec<String>,
    is_stem: bool,
}

struct List(Vec<Phrase>);

macro_rules! lists {
    ($($name:ident = $key:literal),*) => {
        $(static $name: LazyLock<List> = LazyLock::new(|| List::read($key));)*
    };
}

lists!(
    OPEN = "open",
    AFTER_OPEN = "after-open",
    SILENT = "silent",
    DEMAND = "demand",
    CLOSED = "closed",
    UNPUBLISHED = "unpublished",
    PUBLISHED = "published",
    PUBLISHED_PLAIN = "published-plain",
    LIFECYCLE = "lifecycle",
    SECRECY = "secrecy",
    RESERVATION = "reservation",
    HARMLESS = "harmless",
    NEGATION = "negation",
    OMISSION = "omission"
);

/// Returns the words of a text, in lower case and without accents.
pub(crate) fn words(text: &str) -> Vec<String> {
    let plain = text.nfd().filter(|c| !is_combining_mark(*c)).flat_map(char::to_lowercase);
    let plain: String = plain.collect();
    let words = plain.split(|c: char| !c.is_alphanumeric());
    words.filter(|word| !word.is_empty()).map(str::to_owned).collect()
}

/// Returns the words of a value, or of the last segment of an IRI. `Public/Internal` is not one.
fn name_words(text: &str) -> Vec<String> {
    words(if text.contains(':') { last_segment(text) } else { text })
}

impl Phrase {
    fn is_at_start_of(&self, text: &[String]) -> bool {
        let Some((last_word, leading_words)) = self.words.split_last() else { return false };
        let matches_last =
            |word: &String| word == last_word || (self.is_stem && word.starts_with(last_word));
        text.get(leading_words.len()).is_some_and(matches_last) && text.starts_with(leading_words)
    }
}

impl List {
    fn read(key: &str) -> Self {
        let lines = include_str!("marks.tsv").lines().filter_map(|line| line.split_once('\t'));
        let phrases = lines.filter(|(name, _)| *name == key).flat_map(|(_, all)| all.split(", "));
        let phrases =
            phrases.map(|phrase| Phrase { words: words(phrase), is_stem: phrase.ends_with('*') });
        Self(phrases.collect())
    }

    /// Returns the words after the longest phrase that starts a text.
    fn strip_leading<'a>(&self, text: &'a [String]) -> Option<&'a [String]> {
        let found = self.0.iter().filter(|phrase| phrase.is_at_start_of(text));
        text.get(found.map(|phrase| phrase.words.len()).max()?..)
    }

    fn occurs_in(&self, text: &[String]) -> bool {
        (0..text.len())
            .any(|at| text.get(at..).is_some_and(|rest| self.strip_leading(rest).is_some()))
    }

    /// Returns whether a whole text is one of the phrases, with or without spaces.
    fn has_exactly(&self, text: &[String]) -> bool {
        let letters = || text.iter().flat_map(|word| word.bytes());
        self.0.iter().any(|phrase| phrase.words.iter().flat_map(|word| word.bytes()).eq(letters()))
    }
}

pub(crate) fn has_negation(words: &[String]) -> bool {
    NEGATION.occurs_in(words)
}

/// Returns whether some clause has one of the phrases, other than to deny it or to say that those
/// parts were taken out.
fn mentions(phrases: &List, text: &str) -> bool {
    text.split(['.', ',', ';', '!', '#', '\n']).any(|clause| {
        let words = words(clause);
        (0..words.len()).any(|index| is_affirmed_at(phrases, &words, index))
            && !OMISSION.occurs_in(&words)
    })
}

/// Returns whether one of the phrases begins at a word, and is neither harmless nor negated.
fn is_affirmed_at(phrases: &List, words: &[String], index: usize) -> bool {
    let (before, from_word) = words.split_at(index);
    let just_before = before.get(index.saturating_sub(NEGATION_WORDS_MAX)..).unwrap_or_default();
    phrases.strip_leading(from_word).is_some()
        && HARMLESS.strip_leading(from_word).is_none()
        && !has_negation(just_before)
}

fn is_open(words: &[String]) -> bool {
    OPEN.strip_leading(words)
        .is_some_and(|rest| rest.chunks(1).all(|word| AFTER_OPEN.strip_leading(word).is_some()))
}

/// Returns whether a value only names a licence, or links to terms of use.
fn is_terms_of_use(text: &str) -> bool {
    let words = words(text);
    let is_address = text.contains("://") && !text.contains(' ');
    let contains_any =
        |parts: &[&str]| words.iter().any(|word| parts.iter().any(|part| word.contains(part)));
    let is_about_terms = contains_any(&["licen", "lizenz", "creativecommons"])
        || (is_address && contains_any(&["villkor", "terms"]))
        || !matches!(licence_name(text), LicenceName::Unknown);
    is_about_terms && !DEMAND.occurs_in(&words)
}

impl Mark {
    /// Returns whether the data must not be copied without a person's review.
    pub(crate) fn holds(self) -> bool {
        self > Self::Open
    }

    /// Reads a value that states who has access.
    pub(crate) fn of_access(text: &str) -> Self {
        let name = name_words(text);
        if restricts_text(text) || CLOSED.has_exactly(&name) {
            Self::Closed
        } else if is_open(&name) {
            Self::Open
        } else if mentions(&SECRECY, text) {
            Self::Suspect
        } else if name.is_empty() || SILENT.has_exactly(&name) || is_terms_of_use(text.trim()) {
            Self::Silent
        } else {
            Self::Unknown
        }
    }

    /// Reads a value that states whether something is published.
    pub(crate) fn of_status(text: &str) -> Self {
        let name = name_words(text);
        match Self::of_prose(text) {
            Self::Silent if PUBLISHED.has_exactly(&name) || PUBLISHED_PLAIN.has_exactly(&name) => {
                Self::Open
            }
            Self::Silent if is_open(&name) => Self::Open,
            Self::Silent if !name.is_empty() => Self::Unknown,
            mark => mark,
        }
    }

    /// Reads a status from a standard's list, most of which are not about access.
    pub(crate) fn of_lifecycle(text: &str) -> Self {
        let name = name_words(text);
        if LIFECYCLE.has_exactly(&name) || SILENT.has_exactly(&name) {
            Self::Silent
        } else {
            Self::of_status(text)
        }
    }

    /// Reads a text that may be about anything, such as terms of use or a comment.
    pub(crate) fn of_prose(text: &str) -> Self {
        let name = name_words(text);
        // A restricting word counts only alone or in a pair such as "restricted access".
        let is_restriction = name.len() <= 2
            && restricts_text(text)
            && name.iter().skip(1).all(|word| is_about_access(word));
        if is_restriction || CLOSED.has_exactly(&name) || UNPUBLISHED.has_exactly(&name) {
            Self::Closed
        } else if mentions(&SECRECY, text) {
            Self::Suspect
        } else {
            Self::Silent
        }
    }

    /// Combines the translations of one value. It is enough that one is understood.
    pub(crate) fn of_translations(marks: impl Iterator<Item = Self>) -> Option<Self> {
        marks.max_by_key(|mark| (*mark != Self::Unknown, *mark))
    }
}

/// Returns whether a word completes a restriction, as in "restricted access" and "ej offentlig".
fn is_about_access(word: &str) -> bool {
    ["access", "public", "use", "atkomst", "tillgang", "offentlig", "publik"].contains(&word)
}

/// Returns whether a note about a dataset says that it is not to be published yet.
pub(crate) fn has_reservation(text: &str) -> bool {
    mentions(&RESERVATION, text)
}

/// Returns whether a value can only mean that something is published.
pub(crate) fn means_published(text: &str) -> bool {
    PUBLISHED.has_exactly(&words(text))
}

#[cfg(test)]
mod tests {
    use super::Mark::{self, Closed, Open, Silent, Suspect, Unknown};

    #[test]
    fn access_is_open_only_if_the_whole_value_is_understood() {
        for (text, mark) in [
            ("http://publications.europa.eu/resource/authority/access-right/PUBLIC", Open),
            ("info:eu-repo/semantics/openAccess", Open),
            ("Inga begränsningar för allmänhetens tillgång", Open),
            ("Pas de restriction d'accès public selon INSPIRE", Open),
            ("Ej sekretessbelagd", Open),
            ("https://aby.example/om/villkor", Silent),
            ("CC BY 4.0", Silent),
            ("Open to members of the board", Unknown),
            ("Licens krävs", Unknown),
            ("Skyddsklass 3", Unknown),
            ("Public, but column 3 is confidential", Suspect),
            ("Hemlig", Closed),
            ("Sekretess enligt 18 kap. 8 § OSL", Closed),
        ] {
            assert_eq!(Mark::of_access(text), mark, "{text}");
        }
    }

    #[test]
    fn prose_holds_only_if_it_mentions_secrecy() {
        for (text, mark) in [
            ("Materialet är inte sekretessbelagt.", Silent),
            ("Sekretessbelagda uppgifter redovisas ej.", Silent),
            ("Aineisto ei ole salassa pidettävä.", Silent),
            ("Begränsad noggrannhet", Silent),
            ("Se vår sekretesspolicy", Silent),
            ("Omfattas av sekretess som inte får röjas", Suspect),
            ("No warranty. For internal use.", Suspect),
            ("Ej offentlig", Closed),
            ("Utkast", Closed),
        ] {
            assert_eq!(Mark::of_prose(text), mark, "{text}");
        }
    }
}
