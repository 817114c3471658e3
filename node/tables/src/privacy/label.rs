//! Words that say what kind of number follows them, or what a column holds.

/// The kind of number that a word announces.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Label {
    Person,
    Organisation,
    /// An invoice, order or telephone number, or a timestamp.
    Other,
}

/// The words in lower case and without punctuation. The first match wins.
const WORDS: [(Label, &[&str]); 3] = [
    (
        Label::Person,
        &[
            "personnummer",
            "personnr",
            "persnr",
            "pnr",
            "samordningsnummer",
            "samordningsnr",
            "identitynumber",
            "personalnumber",
            "ssn",
        ],
    ),
    (Label::Organisation, &["orgnr", "orgnummer", "organisationsnummer", "organisationsnr"]),
    (
        Label::Other,
        &[
            "faktura",
            "fakturanr",
            "fakturanummer",
            "invoice",
            "ocr",
            "order",
            "ordernr",
            "tel",
            "tfn",
            "telefon",
            "telefonnummer",
            "mobil",
            "phone",
            "fax",
            "timestamp",
        ],
    ),
];

/// How much of a name, or of the text before a number, is read. The longest word has 19 letters.
const LABEL_BYTES_MAX: usize = 64;

impl Label {
    /// Returns the label in the name of a column, an element or a JSON key.
    pub(super) fn of_name(name: &str) -> Option<Self> {
        let name = name.as_bytes();
        let letters = Letters::of(name.get(..LABEL_BYTES_MAX).unwrap_or(name));
        Self::find(|word| letters.text.match_indices(word).any(|(at, _)| letters.has(word, at)))
    }

    /// Returns the label that a text ends with.
    pub(super) fn before(text: &[u8]) -> Option<Self> {
        let text = text.get(text.len().saturating_sub(LABEL_BYTES_MAX)..).unwrap_or_default();
        let text = text.rsplit(u8::is_ascii_digit).next().unwrap_or_default();
        let letters = Letters::of(text);
        Self::find(|word| {
            letters.text.strip_suffix(word).is_some_and(|rest| letters.has(word, rest.len()))
        })
    }

    fn find(is_present: impl Fn(&str) -> bool) -> Option<Self> {
        let found = WORDS.iter().find(|(_, words)| words.iter().any(|word| is_present(word)));
        found.map(|(label, _)| *label)
    }
}

/// The letters of a text in lower case, so that `Pers.nr` and `pers_nr` are the same.
struct Letters {
    text: String,
    /// The offsets at which a word begins.
    starts: Vec<usize>,
}

impl Letters {
    fn of(bytes: &[u8]) -> Self {
        let mut letters = Self { text: String::new(), starts: Vec::new() };
        let mut previous = b' ';
        for byte in bytes {
            if byte.is_ascii_alphabetic() {
                let is_in_word = previous.is_ascii_alphabetic() || !previous.is_ascii();
                // A word also begins at a capital in camel case. A letter such as `å` does not end
                // a word.
                if !is_in_word || (previous.is_ascii_lowercase() && byte.is_ascii_uppercase()) {
                    letters.starts.push(letters.text.len());
                }
                letters.text.push(char::from(byte.to_ascii_lowercase()));
            }
            previous = *byte;
        }
        letters
    }

    /// Returns whether a match counts. A short word must not be the end of another, as `pnr` is
    /// in `Löpnr`.
    fn has(&self, word: &str, at: usize) -> bool {
        word.len() > 5 || self.starts.contains(&at)
    }
}
