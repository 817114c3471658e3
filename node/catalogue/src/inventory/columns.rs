//! The columns of an inventory: their names in the template, and the other names that are
//! recognised, which are in `columns.tsv`.

use std::collections::HashMap;
use std::sync::LazyLock;

use super::cells::fold;
use super::values;
use crate::language::{Language, Words, words};

/// The name of the template's sheet of instructions.
pub const INSTRUCTIONS_SHEET: Words = words("Instruktioner", "Instructions");

/// The name of the template's sheet with the values of its drop-down lists.
pub const LISTS_SHEET: Words = words("Listor", "Lists");

/// The meaning of a column.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Field {
    Iri,
    Identifier,
    Title,
    TitleEn,
    Description,
    DescriptionEn,
    Keywords,
    KeywordsEn,
    Theme,
    Access,
    Licence,
    AccessUrl,
    DownloadUrl,
    Format,
    Frequency,
    Issued,
    Modified,
    Start,
    End,
    Place,
    Languages,
    LandingPage,
    ConformsTo,
    HighValue,
    Publisher,
    ContactName,
    ContactEmail,
    ContactPhone,
    /// Whether the row is to be imported at all.
    Publish,
    /// Whether the data are not public.
    Confidential,
}

/// The fields that have a column in the main language and one in English.
pub(super) const TRANSLATED: [(Field, Field); 3] = [
    (Field::Title, Field::TitleEn),
    (Field::Description, Field::DescriptionEn),
    (Field::Keywords, Field::KeywordsEn),
];

const OPTIONAL: Words = words("Valfritt.", "Optional.");
const SEVERAL: Words =
    words("Ett eller flera värden, med semikolon mellan.", "One or more, separated by semicolons.");
const CHOICE: Words = words("Välj i listan.", "Choose from the list.");
const DATE: Words = words("2025-03-14, 2025-03 eller 2025.", "2025-03-14, 2025-03 or 2025.");
const REQUIRED: Words =
    words("Krävs, på svenska eller engelska.", "Required, in Swedish or in English.");
const PER_ADDRESS: Words = words(
    "Ett värde för alla webbadresser, eller ett per adress i samma ordning.",
    "One value for all URLs, or one for each URL in the same order.",
);
const ADDRESSES: Words = words(
    "En webbadress per rad i cellen. Var och en blir en distribution.",
    "One URL on each line of the cell. Each becomes a distribution.",
);
const FILES: Words = words(
    "Direktlänkar till filerna, i samma ordning som åtkomstadresserna. Skriv – där en saknas.",
    "Direct links to the files, in the order of the access URLs. Write – where there is none.",
);
const PUBLISHER: Words =
    words("Lämna tomt för den egna organisationen.", "Leave empty for your own agency.");
const IDENTIFIER: Words = words(
    "Er egen beteckning. Med den kan titeln ändras utan att datamängden ersätts av en ny.",
    "Your own code. With it, the title can change without the dataset being replaced.",
);
const IRI: Words = words(
    "Fylls i av exporten. Ändra den inte, och lämna tomt för nya datamängder.",
    "Filled in by the export. Do not change it, and leave it empty for new datasets.",
);
const ACCESS: Words = words(
    "Välj i listan. Beskrivningen publiceras även om data inte är offentliga.",
    "Choose from the list. The description is published even if the data are not public.",
);

/// The columns of the template: the field, its key, its name and its instruction.
const COLUMNS: [(Field, &str, Words, Words); 28] = [
    (Field::Title, "title", words("Titel", "Title (Swedish)"), REQUIRED),
    (Field::Description, "description", words("Beskrivning", "Description (Swedish)"), REQUIRED),
    (Field::Keywords, "keywords", words("Nyckelord", "Keywords (Swedish)"), SEVERAL),
    (Field::TitleEn, "title-en", words("Titel (engelska)", "Title (English)"), REQUIRED),
    (
        Field::DescriptionEn,
        "description-en",
        words("Beskrivning (engelska)", "Description (English)"),
        REQUIRED,
    ),
    (
        Field::KeywordsEn,
        "keywords-en",
        words("Nyckelord (engelska)", "Keywords (English)"),
        SEVERAL,
    ),
    (Field::Theme, "theme", words("Tema", "Theme"), SEVERAL),
    (Field::Access, "access", words("Åtkomsträttigheter", "Access rights"), ACCESS),
    (Field::AccessUrl, "access-url", words("Åtkomstadress", "Access URL"), ADDRESSES),
    (Field::DownloadUrl, "download-url", words("Nedladdningsadress", "Download URL"), FILES),
    (Field::Format, "format", words("Format", "Format"), PER_ADDRESS),
    (Field::Licence, "licence", words("Licens", "Licence"), PER_ADDRESS),
    (Field::Frequency, "frequency", words("Uppdateringsfrekvens", "Update frequency"), CHOICE),
    (Field::Issued, "issued", words("Utgivningsdatum", "Issued"), DATE),
    (Field::Modified, "modified", words("Ändringsdatum", "Modified"), DATE),
    (Field::Start, "start", words("Periodens början", "Period start"), DATE),
    (Field::End, "end", words("Periodens slut", "Period end"), DATE),
    (Field::Place, "place", words("Geografiskt område", "Geographical area"), SEVERAL),
    (Field::Languages, "languages", words("Språk", "Language"), SEVERAL),
    (Field::LandingPage, "landing-page", words("Ingångssida", "Landing page"), SEVERAL),
    (Field::ConformsTo, "conforms-to", words("Uppfyller", "Conforms to"), SEVERAL),
    (Field::HighValue, "high-value", words("Värdefull datamängd", "High-value category"), SEVERAL),
    (Field::Publisher, "publisher", words("Utgivare", "Publisher"), PUBLISHER),
    (Field::ContactName, "contact-name", words("Kontaktnamn", "Contact name"), OPTIONAL),
    (Field::ContactEmail, "contact-email", words("Kontakt e-post", "Contact email"), OPTIONAL),
    (Field::ContactPhone, "contact-phone", words("Kontakt telefon", "Contact phone"), OPTIONAL),
    (Field::Identifier, "identifier", words("Identifierare", "Identifier"), IDENTIFIER),
    (Field::Iri, "iri", words("IRI", "IRI"), IRI),
];

impl Field {
    /// Returns its key, which is empty for a field that no provisional statement has.
    pub(super) fn key(self) -> &'static str {
        if self == Self::Publish {
            return "publish";
        }
        COLUMNS.iter().find(|(field, ..)| *field == self).map_or("", |(_, key, ..)| key)
    }

    pub(super) fn from_key(key: &str) -> Option<Self> {
        match key {
            "publish" => Some(Self::Publish),
            "confidential" => Some(Self::Confidential),
            _ => COLUMNS.iter().find(|(_, known, ..)| *known == key).map(|(field, ..)| *field),
        }
    }

    pub(super) const fn is_english(self) -> bool {
        matches!(self, Self::TitleEn | Self::DescriptionEn | Self::KeywordsEn)
    }
}

/// Returns the fields of the template, in its order.
pub(super) fn exported() -> impl Iterator<Item = Field> {
    COLUMNS.iter().map(|(field, ..)| *field)
}

/// A column of the template and of the export.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct TemplateColumn {
    /// Its header.
    pub name: &'static str,
    /// How to fill it in.
    pub instruction: &'static str,
    /// The values to suggest. Other values may be valid too.
    pub choices: Vec<String>,
}

/// Returns the columns of the template and of the export.
pub fn template(language: Language) -> Vec<TemplateColumn> {
    let column = |(field, _, name, instruction): &(Field, &str, Words, Words)| TemplateColumn {
        name: name.text(language),
        instruction: instruction.text(language),
        choices: values::choices(*field, language),
    };
    COLUMNS.iter().map(column).collect()
}

/// A recognised header.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Heading {
    pub(super) field: Field,
    /// Whether other tables often have a column of this name too.
    pub(super) is_vague: bool,
    /// Whether the header states its language. Otherwise, that is the language of the header.
    pub(super) has_language: bool,
}

static NAMES: LazyLock<HashMap<String, Heading>> = LazyLock::new(|| {
    let heading = |field, is_vague| Heading { field, is_vague, has_language: false };
    let mut names = HashMap::new();
    for (field, _, name, _) in COLUMNS {
        if TRANSLATED.iter().all(|(main, english)| field != *main && field != *english) {
            for language in [Language::Swedish, Language::English] {
                names.insert(fold(name.text(language)), heading(field, false));
            }
        }
    }
    for (key, others) in
        include_str!("columns.tsv").lines().filter_map(|line| line.split_once('\t'))
    {
        let Some(field) = Field::from_key(key) else { continue };
        for name in others.split(", ") {
            names.insert(fold(name), heading(field, name.starts_with('?')));
        }
    }
    names
});

/// A longer cell is prose, even with a hint in brackets.
const HEADER_BYTES_MAX: usize = 400;

const SWEDISH: [&str; 5] = ["sv", "swe", "svenska", "swedish", "svensk"];
const ENGLISH: [&str; 5] = ["en", "eng", "engelska", "english", "engelsk"];

/// Languages that have no column. `Title (de)` must not be taken for a title with a hint.
fn is_other_language(hint: &str) -> bool {
    let is_named = |language: &crate::vocabulary::Concept| {
        [language.code, language.swedish, language.english].iter().any(|name| fold(name) == hint)
    };
    hint.len() == 2 || crate::vocabulary::LANGUAGES.iter().any(is_named)
}

/// Finds the field that a header names.
pub(super) fn recognise_header(header: &str) -> Option<Heading> {
    if header.len() > HEADER_BYTES_MAX {
        return None;
    }

    if let Some(heading) = heading_named(header) {
        return Some(heading);
    }

    // A hint follows the name in brackets, as in `Titel (engelska)`.
    let header = header.trim();
    let (name, hint) = header.split_once(['(', '[']).unwrap_or((header, ""));
    let hint = fold(hint.split([')', ']', ',']).next().unwrap_or_default());
    let words = name.split([' ', '_', '-', '@', '.', '\n']);
    let words: Vec<String> = words.map(fold).collect();

    let heading = heading_named(&without_language_and_fillers(&words))
        .or_else(|| heading_named(without_dublin_core_prefix(name)?))
        .or_else(|| heading_named(name.lines().next()?))?;
    let translated =
        TRANSLATED.iter().find(|(main, english)| [*main, *english].contains(&heading.field));
    let Some(&(main_field, english_field)) = translated else { return Some(heading) };

    match words.iter().chain([&hint]).find(|word| is_language_word(word)) {
        Some(language) => {
            let field =
                if ENGLISH.contains(&language.as_str()) { english_field } else { main_field };
            Some(Heading { field, has_language: true, ..heading })
        }
        None if is_other_language(&hint) => None,
        None => Some(heading),
    }
}

fn heading_named(name: &str) -> Option<Heading> {
    NAMES.get(&fold(name)).copied()
}

fn is_language_word(word: &str) -> bool {
    SWEDISH.contains(&word) || ENGLISH.contains(&word)
}

fn without_language_and_fillers(words: &[String]) -> String {
    // `pa` is the folded Swedish word in `Titel på engelska`.
    let is_filler = |word: &str| ["pa", "in", "dct", "dcterms", "dcat"].contains(&word);
    let words = words.iter().map(String::as_str);
    words.filter(|word| !is_language_word(word) && !is_filler(word)).collect()
}

/// Returns the local part of a name such as `dcterms:title`.
fn without_dublin_core_prefix(name: &str) -> Option<&str> {
    let (prefix, local_name) = name.split_once(':')?;
    prefix.starts_with("dc").then_some(local_name)
}
