//! Guesses the legacy encoding of a file that is not Unicode.
//!
//! `chardetng` proposes an encoding. It lacks the DOS and Mac encodings, needs more text than a
//! short table has, and reports no confidence. Its proposal is therefore checked against alphabets:
//! a reading is plausible if nearly all its letters belong to one language.
//!
//! Invariant: a Swedish file in Windows-1252 is read as such, without a warning.

use chardetng::{EncodingDetector, Iso2022JpDetection, Utf8Detection};
use encoding_rs::{
    Encoding, ISO_8859_2, ISO_8859_15, MACINTOSH, WINDOWS_1250, WINDOWS_1252, WINDOWS_1254,
    WINDOWS_1257,
};

use super::Charset;
use crate::limits::ENCODING_SAMPLE_BYTES;
use crate::text::bytes::non_ascii;
use crate::text::sentence::{excerpt, sentence};
use crate::text::warning::{Warning, WarningCode};

const NORDIC: &str = "åäöæøéüß";
const WESTERN: &[&str] = &[
    NORDIC,
    "àâæçéèêëîïôœùûü",
    "áéíñóúüªº",
    "áàâãçéêíóôõúªº",
    "àèéìòù",
    "áéèëïóöü",
    "áðéíóúýþæö",
    "õäöüšž",
];
const BALTIC: &[&str] = &["ąčęėįšųūž", "āčēģīķļņšūž", "õäöüšž"];
const CENTRAL: &[&str] =
    &["ąćęłńóśźż", "áčďéěíňóřšťúůýž", "áäčďéíľňóôšťúýž", "áéíóöőúüű", "čćđšž", "ăâîşţ"];
const SWEDISH: &[&str] = &["åäöéü"];

/// Symbols that can touch a letter on both sides, on one side, and only on their left.
const JOINERS: &str = "’´–—·×µ°\u{a0}\u{ad}";
const PUNCTUATION: &str = "‘“”„«»…•€£§©®±÷";
const SUFFIXES: &str = "²³¹¼½¾‰";

/// The percentage of non-ASCII characters that must fit for a reading to be plausible.
const PLAUSIBLE: usize = 90;

/// With fewer non-ASCII characters than this, `chardetng` often confuses Latin encodings.
const EVIDENCE_MIN: usize = 20;

/// How often a byte occurs, by its neighbours.
#[derive(Debug, Clone, Copy, Default)]
struct Occurrences {
    all: usize,
    before_letter: usize,
    between_letters: usize,
    after_lower_case: usize,
}

/// The non-ASCII bytes of a file.
#[derive(Debug)]
struct Census {
    bytes: Vec<(u8, Occurrences)>,
    total: usize,
    /// How many have a non-ASCII neighbour and no ASCII letter beside them, as in Cyrillic words.
    in_runs: usize,
}

impl Census {
    fn new(bytes: &[u8]) -> Self {
        let mut counts = [Occurrences::default(); 256];
        let mut total = 0;
        let mut in_runs = 0;
        for at in non_ascii(bytes) {
            let byte_at = |at: usize| bytes.get(at).copied().unwrap_or(b' ');
            let before = byte_at(at.wrapping_sub(1));
            let after = byte_at(at + 1);
            let Some(count) = counts.get_mut(usize::from(byte_at(at))) else { continue };
            let follows_letter = before.is_ascii_alphabetic();
            let precedes_letter = after.is_ascii_alphabetic();
            count.all += 1;
            count.before_letter += usize::from(precedes_letter);
            count.between_letters += usize::from(follows_letter && precedes_letter);
            count.after_lower_case += usize::from(before.is_ascii_lowercase());
            total += 1;
            in_runs +=
                usize::from(!(follows_letter || precedes_letter || (before | after).is_ascii()));
        }
        let bytes = (0..=u8::MAX).zip(counts).filter(|(_, count)| count.all > 0).collect();
        Self { bytes, total, in_runs }
    }

    /// Returns each byte as a character of a single-byte encoding, with letters in lower case.
    /// A capital is not counted where it follows a small letter.
    fn characters(&self, charset: Charset) -> Vec<(char, Occurrences)> {
        let bytes: Vec<u8> = self.bytes.iter().map(|(byte, _)| *byte).collect();
        let text = charset.decode(&bytes);
        let lower = |(letter, (_, count)): (char, &(u8, Occurrences))| {
            let misplaced = if letter.is_uppercase() { count.after_lower_case } else { 0 };
            let count = Occurrences { all: count.all - misplaced, ..*count };
            (letter.to_lowercase().next().unwrap_or(letter), count)
        };
        text.chars().zip(&self.bytes).map(lower).collect()
    }

    fn reading(&self, charset: Charset, alphabets: &[&str]) -> Reading {
        let characters = self.characters(charset);
        // The DOS letters ä and ö are quotation marks in Windows-1252, but do not come in pairs.
        let quotes = || characters.iter().filter(|(mark, _)| "“”„".contains(*mark));
        let are_paired = quotes().map(|(_, count)| count.all).sum::<usize>().is_multiple_of(2)
            && quotes().any(|(_, count)| count.before_letter > count.between_letters);

        let count_fitting = |alphabet: &str| -> usize {
            let fitting_occurrences = |&(character, count): &(char, Occurrences)| match character {
                _ if alphabet.contains(character) || JOINERS.contains(character) => count.all,
                '”' | '„' if !are_paired => 0,
                _ if PUNCTUATION.contains(character) => count.all - count.between_letters,
                _ if SUFFIXES.contains(character) => count.all - count.before_letter,
                _ => 0,
            };
            characters.iter().map(fitting_occurrences).sum()
        };
        let count = |letters: &str| -> usize {
            let found = characters.iter().filter(|(letter, _)| letters.contains(*letter));
            found.map(|(_, count)| count.all).sum()
        };

        let best_fit = alphabets.iter().map(|alphabet| count_fitting(alphabet)).max().unwrap_or(0);
        let percent = best_fit.saturating_mul(100) / self.total.max(1);
        Reading {
            charset, fitting: best_fit, percent, swedish: count("åäö"), rings: count("å")
        }
    }
}

/// How well a file reads in one encoding.
#[derive(Debug, Clone, Copy)]
struct Reading {
    charset: Charset,
    /// How many non-ASCII characters are usual symbols or letters of the best alphabet.
    fitting: usize,
    percent: usize,
    /// How many are å, ä or ö.
    swedish: usize,
    /// How many are å, which Estonian and German lack.
    rings: usize,
}

/// Returns the most likely encoding, and a warning if another plausible one reads differently.
pub(super) fn guess(bytes: &[u8]) -> (Charset, Option<Warning>) {
    let census = Census::new(bytes);
    let windows_1252 = Charset::Web(WINDOWS_1252);
    let nordic = census.reading(windows_1252, &[NORDIC]);
    let is_mostly_runs = census.in_runs * 2 > census.total;
    let is_mostly_swedish = nordic.swedish * 2 >= census.total && !is_mostly_runs;
    if nordic.fitting == census.total || (is_mostly_swedish && nordic.rings > 0) {
        return (windows_1252, None);
    }

    let detected = Charset::Web(detect_encoding(bytes));
    let western = census.reading(windows_1252, WESTERN);
    let other_readings = [
        (Charset::Web(MACINTOSH), SWEDISH),
        (Charset::Dos, SWEDISH),
        (Charset::Web(WINDOWS_1257), BALTIC),
        (Charset::Web(WINDOWS_1250), CENTRAL),
        (Charset::Web(ISO_8859_2), CENTRAL),
        (Charset::Web(WINDOWS_1254), &["çğıiöşüâîû"]),
        (Charset::Web(ISO_8859_15), WESTERN),
    ]
    .map(|(charset, alphabets)| census.reading(charset, alphabets));

    let is_legacy =
        |reading: &Reading| [Charset::Dos, Charset::Web(MACINTOSH)].contains(&reading.charset);
    let is_candidate = |reading: &&Reading| {
        if is_legacy(reading) {
            reading.swedish > western.swedish
        } else {
            reading.percent >= PLAUSIBLE || (reading.charset == detected && !is_mostly_swedish)
        }
    };
    let candidates = || other_readings.iter().filter(is_candidate);
    let rank = |reading: &&Reading| (reading.fitting, reading.swedish, reading.charset == detected);
    // Of equal readings, `max_by_key` returns the last.
    let best = candidates().rev().chain([&western]).max_by_key(rank).unwrap_or(&western);

    let warn_between = |chosen, rival| encoding_warning(bytes, chosen, rival);
    if is_mostly_runs && detected != windows_1252 && best.percent < PLAUSIBLE {
        return (detected, warn_between(detected, windows_1252));
    }
    if is_legacy(best) {
        let is_sure = best.percent >= PLAUSIBLE && western.percent < PLAUSIBLE;
        return (
            best.charset,
            if is_sure { None } else { warn_between(best.charset, windows_1252) },
        );
    }
    if let Some(warning) = warn_between(best.charset, windows_1252) {
        return (best.charset, Some(warning));
    }

    let is_sure = is_mostly_swedish || (detected == windows_1252 && census.total >= EVIDENCE_MIN);
    let rivals = candidates().filter(|reading| !is_sure && reading.fitting >= best.fitting);
    let rivals = rivals.map(|reading| reading.charset);
    let is_poor = best.percent < PLAUSIBLE && !is_sure;
    (
        windows_1252,
        rivals
            .chain(is_poor.then_some(detected))
            .find_map(|rival| warn_between(windows_1252, rival)),
    )
}

/// Splits a file at bytes that are not part of a character in any encoding, and returns the pieces
/// that are not ASCII.
fn words(bytes: &[u8]) -> impl Iterator<Item = &[u8]> {
    let is_break = |byte: &u8| *byte <= b' ' || matches!(byte, b';' | b',' | b'"' | b'<' | b'>');
    bytes.split(is_break).filter(|word| !word.is_ascii())
}

fn detect_encoding(bytes: &[u8]) -> &'static Encoding {
    let spaced = words(bytes).flat_map(|word| word.iter().chain(b" "));
    let sample: Vec<u8> = spaced.take(ENCODING_SAMPLE_BYTES).copied().collect();
    let mut detector = EncodingDetector::new(Iso2022JpDetection::Deny);
    detector.feed(&sample, false);
    detector.guess(None, Utf8Detection::Deny)
}

/// Returns a warning with the first word that two encodings read differently, if there is one.
fn encoding_warning(bytes: &[u8], chosen: Charset, rival: Charset) -> Option<Warning> {
    if chosen == rival {
        return None;
    }
    let word = words(bytes).find(|word| chosen.decode(word) != rival.decode(word))?;
    let [ours, theirs] = [chosen, rival]
        .map(|charset| excerpt(&charset.decode(word).replace(char::is_control, "\u{fffd}")));
    let chosen = chosen.name();
    let rival = rival.name();
    let message = sentence!(
        "Teckenkodningen är osäker. Filen lästes som {chosen}, vilket ger ”{ours}”; som {rival} \
         blir det ”{theirs}”.",
        "The character encoding is uncertain. The file was read as {chosen}, which gives “{ours}”; \
         {rival} would give “{theirs}”."
    );
    Some(Warning::from_code(WarningCode::EncodingGuessed, message))
}
