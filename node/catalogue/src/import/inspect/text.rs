//! Recognises text that a program has damaged before it reached the catalogue.
//!
//! The text is reported and not repaired: the damage may be partial, and only the source has the
//! original.

use crate::language::words;
use crate::rdf::NoticeKind;

const ENCODED_TWICE: NoticeKind = NoticeKind {
    rule: "text-encoded-twice",
    message: words("en text verkar ha teckenkodats två gånger", "a text seems to be encoded twice"),
    why: words(
        "Den visas fel och går inte att söka fram.",
        "It is shown garbled, and search does not find its words.",
    ),
    remedy: words(
        "Låt programmet som skriver katalogen läsa sin källa som UTF-8, och exportera igen.",
        "Make the program that writes the catalogue read its source as UTF-8, and export again.",
    ),
};

const LOST_CHARACTERS: NoticeKind = NoticeKind {
    rule: "text-lost-characters",
    message: words(
        "en text verkar ha tappat tecken när teckenkodningen byttes",
        "a text seems to have lost characters in a change of encoding",
    ),
    why: ENCODED_TWICE.why,
    remedy: words(
        "Exportera katalogen från källan igen, som UTF-8.",
        "Export the catalogue from its source again, as UTF-8.",
    ),
};

const PLACEHOLDER: NoticeKind = NoticeKind {
    rule: "text-placeholder",
    message: words(
        "en text är en platshållare från en mall eller ett skript",
        "a text is a placeholder from a template or a script",
    ),
    why: words(
        "Den publiceras i stället för det riktiga värdet.",
        "It is published in place of the real value.",
    ),
    remedy: words(
        "Fyll i värdet i källan. Ge ConvertTo-Json i PowerShell flaggan -Depth 10.",
        "Fill in the value in the source. In PowerShell, pass -Depth 10 to ConvertTo-Json.",
    ),
};

/// The kinds of warning whose detail is a word from the file.
pub(super) const KINDS: [&NoticeKind; 3] = [&ENCODED_TWICE, &LOST_CHARACTERS, &PLACEHOLDER];

/// The text that PowerShell and JavaScript print for a value that they do not serialise.
const UNSERIALISED: [&str; 4] = ["@{", "System.Object[]", "System.Collections.", "[object Object]"];

/// The characters of Windows-1252 for the bytes 0x80 to 0x9F.
const WINDOWS_SYMBOLS: &str = "€‚ƒ„…†‡ˆ‰Š‹ŒŽ‘’“”•–—˜™š›œžŸ";

/// The signs of lost characters that count in a file.
#[derive(Debug, Clone, Copy)]
pub(super) struct Signs {
    /// A question mark inside a word, in a file that has only ASCII.
    pub(super) question_marks: bool,
    /// U+FFFD.
    pub(super) replacements: bool,
}

/// Returns how a text is damaged, and the first word that shows it.
pub(super) fn damage(text: &str, signs: Signs) -> Option<(&'static NoticeKind, &str)> {
    let first_word_where = |is_damaged: fn(&str) -> bool| {
        text.split_ascii_whitespace().find(|first_word_where| is_damaged(first_word_where))
    };
    let is_template = text.starts_with("{{") && text.ends_with("}}");
    if is_template || UNSERIALISED.iter().any(|start| text.starts_with(start)) {
        return Some((&PLACEHOLDER, text));
    }

    if text.is_ascii() {
        let may_be_lost = signs.question_marks && text.contains('?');
        if !may_be_lost {
            return None;
        }
        return Some((&LOST_CHARACTERS, first_word_where(has_question_mark)?));
    }

    // The UTF-8 of Latin letters and punctuation begins with one of these when it is misread.
    if ["Ã", "Â", "â€", "├", "√"].iter().any(|lead| text.contains(lead))
        && let Some(first_word_where) = first_word_where(is_encoded_twice)
    {
        return Some((&ENCODED_TWICE, first_word_where));
    }

    let is_lost = (signs.replacements && text.contains('\u{FFFD}')) || text.contains("ï¿½");
    if !is_lost {
        return None;
    }
    let has_mark = |first_word_where: &str| {
        first_word_where.contains('\u{FFFD}') || first_word_where.contains("ï¿½")
    };
    Some((&LOST_CHARACTERS, first_word_where(has_mark)?))
}

/// Returns whether a word is UTF-8 that was read as Windows-1252, or as a DOS or Mac encoding.
fn is_encoded_twice(word: &str) -> bool {
    // A misread character becomes two or more, of which the first shows the encoding.
    let mut previous = ' ';
    word.chars().zip(word.chars().skip(1)).any(|(lead, next)| {
        let follows_capital = previous.is_uppercase();
        previous = lead;
        let is_latin_symbol = matches!(next, '\u{80}'..='\u{BF}');
        match lead {
            // Portuguese words in capitals end in this letter.
            'Ã' if follows_capital && "”“’»\u{A0}".contains(next) => false,
            'Ã' => is_latin_symbol || WINDOWS_SYMBOLS.contains(next),
            'Â' => is_latin_symbol,
            'â' => next == '€',
            '├' => "ÑñÂ╢àäû®⌐".contains(next),
            '√' => "•§∂ÖÑñ©".contains(next),
            _ => false,
        }
    })
}

/// Returns whether a word has a question mark in place of a letter, as in `Sj?ar`.
fn has_question_mark(word: &str) -> bool {
    let word = word.trim_end_matches(['.', ',']);
    word.bytes().all(|byte| byte.is_ascii_alphabetic() || byte == b'?')
        && word.as_bytes().windows(2).any(|pair| matches!(pair, [b'?', b'a'..=b'z']))
}
