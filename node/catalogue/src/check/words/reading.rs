//! The messages of parser and import warnings, in Swedish and English.

use dela_protocol::api::{Finding, Severity};

use super::{FindingText, FixedFinding, WHY_LANGUAGE};
use crate::language::{Language, Words, words};
use crate::rdf::{Notice, NoticeKind, Noticed, Remark, shorten};

/// Converts a parser or import warning to a finding in `language`.
pub(in crate::check) fn finding(remark: &Remark, language: Language) -> Finding {
    if let Some(counts) = remark.not_public_counts() {
        return Notice::new(&NOT_PUBLIC, "")
            .with(describe_not_public(counts, language))
            .finding(language);
    }
    let whole_file = words("hela filen", "the whole file");
    let FindingText { message, why, remedy } = sentences(remark, language);
    let subject =
        if remark.subject.is_empty() { whole_file.text(language) } else { &remark.subject };
    Finding {
        severity: Severity::Warning,
        rule: remark.rule().to_owned(),
        subject: subject.to_owned(),
        path: None,
        line: remark.line,
        message: shorten(message),
        why,
        remedy,
    }
}

fn sentences(remark: &Remark, language: Language) -> FindingText {
    let mut text = fixed_finding(&remark.what).sentences(language);
    text.message = with_details(text.message, remark, language);
    text
}

fn fixed_finding(noticed: &Noticed) -> FixedFinding {
    match noticed {
        Noticed::NamedGraphs { .. } => NAMED_GRAPHS,
        Noticed::IriCharacters { .. } => IRI_CHARACTERS,
        Noticed::IriScheme { .. } => IRI_SCHEME,
        Noticed::IriRelative => IRI_RELATIVE,
        Noticed::IriWithoutScheme { .. } => IRI_WITHOUT_SCHEME,
        Noticed::StrayText => STRAY_TEXT,
        Noticed::HalfCharacter => HALF_CHARACTER,
        Noticed::FeedInPart { .. } => FEED_IN_PART,
        Noticed::OnePage { next } if next.is_empty() => INCOMPLETE,
        Noticed::OnePage { .. } => ONE_PAGE,
        Noticed::SameIri => SAME_IRI,
        Noticed::LanguageTag { .. } => LANGUAGE_TAG,
        Noticed::KeptAsJson => KEPT_AS_JSON,
        Noticed::NumberAsText => NUMBER_AS_TEXT,
        Noticed::BoolAsText => BOOL_AS_TEXT,
        Noticed::Null => NULL,
        Noticed::EmptyDataset => EMPTY_DATASET,
        Noticed::NoIdentifier => NO_IDENTIFIER,
        Noticed::PartOfNothing => PART_OF_NOTHING,
        Noticed::NoPeriod => NO_PERIOD,
        Noticed::Unnamed { from: "catalogue", .. } => ONLY_CATALOGUE,
        Noticed::Unnamed { from: "content", .. } => BY_CONTENT,
        Noticed::Unnamed { .. } => BY_KEY,
    }
}

/// Adds a remark's subject and values to its fixed message. Their position is the same in both
/// languages.
fn with_details(message: String, remark: &Remark, language: Language) -> String {
    let subject = &remark.subject;
    match &remark.what {
        Noticed::NamedGraphs { triples } => format!("{triples} {message}"),
        Noticed::IriCharacters { repaired } | Noticed::IriWithoutScheme { repaired } => {
            format!("<{subject}> {message} <{repaired}>")
        }
        Noticed::IriRelative => format!("<{subject}> {message}"),
        Noticed::StrayText | Noticed::HalfCharacter => format!("`{subject}` {message}"),
        Noticed::OnePage { next } if next.is_empty() && subject.is_empty() => message,
        Noticed::OnePage { next } if next.is_empty() => format!("{message}: {subject}"),
        Noticed::FeedInPart { sign: detail } | Noticed::OnePage { next: detail } => {
            format!("{message}: {detail}")
        }
        Noticed::IriScheme { scheme } => format!("{scheme}: {message}"),
        Noticed::LanguageTag { tag } => format!("`{tag}` {message}"),
        Noticed::Unnamed { from, title } => {
            let key = key_display_name(from).map(|key| format!(" {}", key.text(language)));
            let title = title.as_ref().map_or_default(|title| format!(": {title}"));
            format!("{message}{}{title}", key.unwrap_or_default())
        }
        _ => format!("{subject} {message}"),
    }
}

/// Lists the counts of [`Remark::not_public`] that are not zero.
fn describe_not_public(counts: [u64; 4], language: Language) -> String {
    let names = [
        [
            words("privat datamängd", "private dataset"),
            words("privata datamängder", "private datasets"),
        ],
        [words("utkast", "draft dataset"), words("utkast", "draft datasets")],
        [
            words("raderad datamängd", "deleted dataset"),
            words("raderade datamängder", "deleted datasets"),
        ],
        [
            words("resurs som inte är offentlig", "private, draft or deleted resource"),
            words("resurser som inte är offentliga", "private, draft or deleted resources"),
        ],
    ];

    let mut parts = Vec::new();
    for (count, [singular, plural]) in counts.into_iter().zip(names) {
        if count > 0 {
            let name = if count == 1 { singular } else { plural };
            parts.push(format!("{count} {}", name.text(language)));
        }
    }
    parts.join("; ")
}

/// Returns the display name of the property from which an entity's IRI was derived.
fn key_display_name(from: &str) -> Option<Words> {
    Some(match from {
        "identifier" => words("sin identifierare", "its identifier"),
        "landing page" => words("sin landningssida", "its landing page"),
        "addresses" => {
            words("adresserna till sina distributioner", "the URLs of its distributions")
        }
        "title" => words("sin titel", "its title"),
        _ => return None,
    })
}

const NAMED_GRAPHS: FixedFinding = FixedFinding {
    message: words(
        "tripplar står i namngivna grafer; graferna slogs ihop utan sina namn",
        "triples are in named graphs; the graphs were merged and their names dropped",
    ),
    why: words(
        "en katalog är en enda graf, och dess poster kan inte bära namn på grafer",
        "a catalogue is a single graph, so its records cannot store graph names",
    ),
    remedy: words(
        "om namnen inte betyder något behöver du inte göra något",
        "no action is needed if the graph names carry no meaning",
    ),
};
const IRI_CHARACTERS: FixedFinding = FixedFinding {
    message: words("är ingen giltig IRI och lästes som", "is not a valid IRI and was read as"),
    why: words(
        "en del program vägrar läsa en ogiltig IRI, och andra läser den på sitt eget sätt",
        "some parsers reject an invalid IRI, and others each interpret it differently",
    ),
    remedy: words(
        "procentkoda tecken som mellanslag, klamrar och hakparenteser",
        "percent-encode characters such as spaces, braces and brackets",
    ),
};
const IRI_SCHEME: FixedFinding = FixedFinding {
    message: words(
        "en IRI med ett sådant schema visas som text och aldrig som länk",
        "an IRI with this scheme is shown as text, never as a link",
    ),
    why: words(
        "en sådan adress kan köra kod hos den som öppnar den",
        "such a URL can run code when it is opened",
    ),
    remedy: words("ange en adress som börjar med http eller https", "use an http or https URL"),
};
const IRI_RELATIVE: FixedFinding = FixedFinding {
    message: words(
        "är relativ, och filen har ingen basadress",
        "is relative, and the file has no base IRI",
    ),
    why: words(
        "utan basadress går det inte att veta vilken adress som menas",
        "a relative IRI cannot be resolved without a base",
    ),
    remedy: words(
        "skriv hela adressen (https://…) eller ange filens basadress",
        "write the full IRI with its scheme (https://…), or set a base IRI for the file",
    ),
};
const IRI_WITHOUT_SCHEME: FixedFinding = FixedFinding {
    message: words("börjar inte med https:// och lästes som", "has no https:// and was read as"),
    why: words(
        "utan https:// betyder det en fil bredvid katalogen, och länken går ingenstans",
        "without https:// it is resolved relative to the catalogue, which gives a broken link",
    ),
    remedy: words("skriv hela adressen", "write the full URL"),
};
const STRAY_TEXT: FixedFinding = FixedFinding {
    message: words(
        "står där RDF/XML inte har plats för någon text, och utelämnades",
        "is text in a position where RDF/XML does not allow it, and was skipped",
    ),
    why: words(
        "text är värdet av en egenskap, och den här hör inte till någon som saknar värde",
        "text must be the only value of a property element",
    ),
    remedy: words(
        "ta bort texten, eller ge den en egen egenskap, som dcterms:title",
        "remove the text, or put it in a property of its own, such as dcterms:title",
    ),
};
const HALF_CHARACTER: FixedFinding = FixedFinding {
    message: words(
        "har ett halvt tecken, som lästes som \u{FFFD}",
        "contains half a character (an unpaired surrogate), which was read as \u{FFFD}",
    ),
    why: words(
        "ett halvt tecken betyder ingenting, och en del program vägrar läsa hela filen",
        "an unpaired surrogate is not valid Unicode, and some parsers reject the whole file",
    ),
    remedy: words("skriv tecknet på nytt", "retype the character"),
};
const FEED_IN_PART: FixedFinding = FixedFinding {
    message: words(
        "flödet verkar fortsätta ett tidigare flöde eller gallra äldre poster, men lästes som \
         hela katalogen",
        "the feed appears to continue an earlier feed or to drop old entries, but was read as the \
         whole catalogue",
    ),
    why: words(
        "poster som saknas i flödet saknas också i katalogen",
        "entries that are not in the feed are missing from the catalogue",
    ),
    remedy: words(
        "ange ett flöde som innehåller alla poster, eller katalogen själv",
        "import a feed that contains every entry, or the catalogue itself",
    ),
};
const ONE_PAGE: FixedFinding = FixedFinding {
    message: words(
        "filen är en sida av flera, och bara den lästes; nästa sida",
        "the file is one page of several, and only this one was read; next page",
    ),
    why: words(
        "det som står på de andra sidorna finns inte med",
        "the entries on the other pages are missing",
    ),
    remedy: words(
        "ange adressen till den första sidan, så läses alla",
        "import the URL of the first page to read all pages",
    ),
};
const INCOMPLETE: FixedFinding = FixedFinding {
    message: words(
        "filen är en sida av flera, och bara den lästes",
        "the file is one page of several, and only this one was read",
    ),
    ..ONE_PAGE
};
const NOT_PUBLIC: NoticeKind = NoticeKind {
    rule: "ckan-not-public",
    message: words(
        "utelämnat, eftersom CKAN inte visar det öppet",
        "left out as not public in CKAN",
    ),
    why: words(
        "allt som importeras signeras och kopieras till andra webbplatser, där alla kan läsa det",
        "everything imported is signed and copied to other nodes, where anyone can read it",
    ),
    remedy: words(
        "gör det offentligt i CKAN och importera igen, om det ska publiceras",
        "if it should be published, make it public in CKAN and import again",
    ),
};
const SAME_IRI: FixedFinding = FixedFinding {
    message: words(
        "har samma IRI som en post före den, och fick en annan",
        "has the same IRI as an earlier entry and was given a new one",
    ),
    why: words(
        "två poster med samma IRI är en och samma för den som läser",
        "clients treat two entries with the same IRI as one",
    ),
    remedy: words("ge varje post en egen IRI", "give each entry an IRI of its own"),
};
const LANGUAGE_TAG: FixedFinding = FixedFinding {
    message: words("är ingen språktagg och utelämnades", "is not a language tag and was dropped"),
    why: WHY_LANGUAGE,
    remedy: words("använd en tagg som sv, en eller nb", "use a tag such as sv, en or nb"),
};
const WHY_TEXT: Words = words(
    "enligt formatet ska det vara en text, och andra läsare hoppar över fältet",
    "the format requires a string here, and other harvesters skip the field",
);
const GIVE_TEXT: Words = words("ange en text", "use a string");
const KEPT_AS_JSON: FixedFinding = FixedFinding {
    message: words("är ingen text och behölls som JSON", "is not a string and was kept as JSON"),
    why: WHY_TEXT,
    remedy: GIVE_TEXT,
};
const NUMBER_AS_TEXT: FixedFinding = FixedFinding {
    message: words("är ett tal och lästes som text", "is a number and was read as a string"),
    why: WHY_TEXT,
    remedy: GIVE_TEXT,
};
const BOOL_AS_TEXT: FixedFinding = FixedFinding {
    message: words(
        "är sant eller falskt och lästes som text",
        "is true or false and was read as a string",
    ),
    why: WHY_TEXT,
    remedy: GIVE_TEXT,
};
const NULL: FixedFinding = FixedFinding {
    message: words("är null och utelämnades", "is null and was skipped"),
    why: words(
        "null säger ingenting, och läsare som prövar formatet godtar det inte",
        "null carries no information, and validators reject it",
    ),
    remedy: words("utelämna fältet", "omit the field"),
};
const EMPTY_DATASET: FixedFinding = FixedFinding {
    message: words("beskriver ingenting och utelämnades", "is empty and was skipped"),
    why: words(
        "en tom datamängd går varken att hitta eller att känna igen nästa gång",
        "an empty dataset cannot be found in a search or recognised in the next import",
    ),
    remedy: words("ta bort den, eller beskriv den", "remove it, or fill in its fields"),
};
const NO_IDENTIFIER: FixedFinding = FixedFinding {
    message: words("saknar identifierare", "has no identifier"),
    why: words(
        "utan identifierare blir den en annan datamängd när titeln ändras",
        "without an identifier, it is treated as a new dataset when its title changes",
    ),
    remedy: words("ge den en identifierare som inte ändras", "give it a stable identifier"),
};
const PART_OF_NOTHING: FixedFinding = FixedFinding {
    message: words(
        "anger ingen datamängd som finns i filen",
        "does not refer to a dataset in this file",
    ),
    why: words(
        "den som läser hittar inte samlingen som datamängden hör till",
        "clients cannot find the collection that the dataset belongs to",
    ),
    remedy: words(
        "ange identifieraren för en datamängd i filen",
        "use the identifier of a dataset in this file",
    ),
};
const NO_PERIOD: FixedFinding = FixedFinding {
    message: words(
        "är ingen tidsperiod och behölls som text",
        "is not a valid period and was kept as text",
    ),
    why: words(
        "den som söker på tid hittar inte datamängden",
        "searches by date do not find the dataset",
    ),
    remedy: words(
        "skriv den som start/slut: 2009-09-01/2010-05-31",
        "write it as start/end: 2009-09-01/2010-05-31",
    ),
};
const GIVE_OWN_IRI: Words =
    words("ge den en egen IRI (rdf:about, @id)", "give it an IRI of its own (rdf:about, @id)");
const BY_KEY: FixedFinding = FixedFinding {
    message: words(
        "en post utan IRI fick ett namn av",
        "an entity without an IRI was given one derived from",
    ),
    why: words(
        "den blir en annan post när det som namnet kommer av ändras",
        "it is treated as a new entity if that value changes",
    ),
    remedy: GIVE_OWN_IRI,
};
const BY_CONTENT: FixedFinding = FixedFinding {
    message: words(
        "en post utan IRI fick ett namn av allt som sägs om den",
        "an entity without an IRI was given one derived from all its properties",
    ),
    why: words(
        "den blir en annan post så snart något ändras i den",
        "it is treated as a new entity as soon as any property changes",
    ),
    remedy: GIVE_OWN_IRI,
};
const ONLY_CATALOGUE: FixedFinding = FixedFinding {
    message: words(
        "katalogen har ingen IRI och fick ett namn som den enda i filen",
        "the catalogue has no IRI and was given the default one for a file's only catalogue",
    ),
    why: words(
        "den blir en annan katalog om filen får en till utan IRI",
        "it is treated as a new catalogue if a second one without an IRI is added to the file",
    ),
    remedy: GIVE_OWN_IRI,
};

#[cfg(test)]
mod tests {
    use super::*;

    fn one_remark_of_each_kind() -> Vec<Remark> {
        let unnamed =
            |from, title: Option<&str>| Noticed::Unnamed { from, title: title.map(str::to_owned) };
        let noticed = [
            Noticed::IriCharacters { repaired: "https://a.example/%20".to_owned() },
            Noticed::IriScheme { scheme: "javascript".to_owned() },
            Noticed::IriRelative,
            Noticed::IriWithoutScheme { repaired: "https://www.a.example/".to_owned() },
            Noticed::StrayText,
            Noticed::HalfCharacter,
            Noticed::FeedInPart { sign: "https://a.example/x".to_owned() },
            Noticed::OnePage { next: "https://a.example/?page=2".to_owned() },
            Noticed::SameIri,
            Noticed::LanguageTag { tag: "svenska!".to_owned() },
            Noticed::KeptAsJson,
            Noticed::NumberAsText,
            Noticed::BoolAsText,
            Noticed::Null,
            Noticed::EmptyDataset,
            Noticed::NoIdentifier,
            Noticed::PartOfNothing,
            Noticed::NoPeriod,
            unnamed("identifier", None),
            unnamed("landing page", Some("Räkning")),
            unnamed("addresses", None),
            unnamed("title", Some("Räkning")),
            unnamed("catalogue", None),
            unnamed("content", None),
        ];
        let whole = Remark::new(Noticed::NamedGraphs { triples: 7 }, "");
        let about = noticed.into_iter().map(|what| Remark::new(what, "ämnet"));
        let incomplete = Remark::new(Noticed::OnePage { next: String::new() }, "2/3");
        about.chain([whole, incomplete, Remark::not_public([2, 1, 0, 3])]).collect()
    }

    #[test]
    fn every_warning_has_a_reason_in_both_languages() {
        let mut rendered = Vec::new();
        for remark in one_remark_of_each_kind() {
            for language in [Language::English, Language::Swedish] {
                let Finding { rule, subject, message, why, remedy, .. } =
                    finding(&remark, language);

                assert_ne!(why, "", "{rule}");
                assert_ne!(remedy, "", "{rule}");
                rendered.push(format!("[{rule}] {subject}\n  {message}\n  {why}\n  {remedy}\n"));
            }
        }

        insta::assert_snapshot!("reading", rendered.concat());
    }

    #[test]
    fn quoted_values_are_truncated() {
        let long = "x".repeat(100_000);
        let tag = Remark::new(Noticed::LanguageTag { tag: long.clone() }, "");
        assert!(finding(&tag, Language::Swedish).message.len() < 1_000);
        let relative = Remark::new(Noticed::IriRelative, long);
        assert!(finding(&relative, Language::English).message.len() < 1_000);
    }
}
