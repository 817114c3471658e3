//! Texts for error pages: a title, an explanation and a next step for every problem type.
//!
//! Invariant: the texts name no status code, route, command or internal identifier.

use dela_catalogue::language::{Words, words};
use dela_http::error::{Kind, Situation};

/// The text of an error page.
#[derive(Debug, Clone, Copy)]
pub(crate) struct ErrorText {
    pub(crate) title: Words,
    pub(crate) explanation: Words,
    pub(crate) next_step: Words,
}

/// Defines texts from their title, explanation and next step, each in Swedish and English.
macro_rules! texts {
    ($($name:ident: $title:expr, $explanation:expr, $next_step:expr;)*) => {
        $(const $name: ErrorText =
            ErrorText { title: $title, explanation: $explanation, next_step: $next_step };)*
    };
}

/// Returns the text for a problem type.
pub(crate) const fn of_kind(kind: Kind) -> ErrorText {
    match kind {
        Kind::BadRequest => BAD_REQUEST,
        Kind::Unauthorized => UNAUTHORIZED,
        Kind::Forbidden => FORBIDDEN,
        Kind::NotFound => NOT_FOUND,
        Kind::MethodNotAllowed => METHOD_NOT_ALLOWED,
        Kind::NotAcceptable => NOT_ACCEPTABLE,
        Kind::Timeout => TIMEOUT,
        Kind::Ambiguous => AMBIGUOUS,
        Kind::Shrink => SHRINK,
        Kind::Exists => EXISTS,
        Kind::Busy => BUSY,
        Kind::Partial => PARTIAL,
        Kind::Held => HELD,
        Kind::Gone => GONE,
        Kind::Precondition => CHANGED_MEANWHILE,
        Kind::TooLarge => TOO_LARGE,
        Kind::UnsupportedMediaType => UNSUPPORTED,
        Kind::WrongHost => WRONG_HOST,
        Kind::BadContent => BAD_CONTENT,
        Kind::Faulty => FAULTY,
        Kind::BadSource => BAD_SOURCE,
        Kind::NoSay => NO_SAY,
        Kind::Internal => INTERNAL,
        Kind::Recovering => RECOVERING,
        Kind::Unavailable => UNAVAILABLE,
        Kind::SqlUnavailable => SQL_UNAVAILABLE,
    }
}

/// Returns the text for a specific situation.
pub(crate) const fn of_situation(situation: Situation) -> ErrorText {
    match situation {
        Situation::NoDataset => NO_DATASET,
        Situation::NoAgency => NO_AGENCY,
        Situation::NoNote => NO_NOTE,
        Situation::NoFile => NO_FILE,
        Situation::NoTable => NO_TABLE,
        Situation::NoChart => NO_CHART,
        Situation::NoEarlierEdition => NO_EARLIER_EDITION,
        Situation::BadId => BAD_ID,
        Situation::LongSearch => LONG_SEARCH,
        Situation::Interrupted => INTERRUPTED,
        Situation::Rebuilding => REBUILDING,
        Situation::DiskFull => DISK_FULL,
        Situation::WrongClock => WRONG_CLOCK,
        Situation::FilePending => FILE_PENDING,
        Situation::FileUnreachable => FILE_UNREACHABLE,
        Situation::FileRemoved => FILE_REMOVED,
        Situation::EditionRemoved => EDITION_REMOVED,
        Situation::OutsideStaffNetworks => OUTSIDE_STAFF_NETWORKS,
    }
}

/// Returns the text for a citation that has ended.
pub(crate) const fn of_ended_citation(end: dela_core::tables::CitationEnd) -> ErrorText {
    ErrorText {
        title: words(
            "De citerade siffrorna finns inte kvar",
            "The cited figure is no longer available",
        ),
        explanation: end.explanation(),
        next_step: words(
            "Samma urval ur dagens data kan ge andra siffror än de citerade.",
            "The same selection from today's data may give other numbers than the cited ones.",
        ),
    }
}

const NO_PAGE: Words = words("Sidan finns inte", "Page not found");
const BAD_ADDRESS: Words = words("Något i adressen är fel", "There is a problem with the address");
const NOT_NOW: Words =
    words("Webbplatsen kan inte svara just nu", "The site is unavailable right now");
const CHECK_LINK: Words = words(
    "Kontrollera att hela länken kom med, eller sök efter det du letar efter.",
    "Check that you have the whole link, or search for what you need.",
);
const SEE_DATASET: Words = words(
    "Gå till datamängden för att se vilka filer som finns nu.",
    "Go to the dataset to see its current files.",
);
const WAIT: Words = words("Vänta en stund och försök igen.", "Wait a moment and then try again.");
const TELL_OPERATOR: Words = words(
    "Försök igen senare. Kontakta oss om felet finns kvar.",
    "Try again later. Contact us if the problem continues.",
);
const FIX_CONTENT: Words = words(
    "Se orsaken under Tekniska uppgifter. Gå sedan tillbaka, rätta felet och försök igen.",
    "See the cause under Technical details. Then go back, correct it and try again.",
);

texts! {
    BAD_REQUEST:
        words("Det gick inte att visa sidan", "This page could not be shown"),
        words(
            "Adressen eller formuläret innehåller något som webbplatsen inte kan tolka.",
            "The address or the form contains something that this site cannot understand.",
        ),
        words(
            "Gå tillbaka och försök igen. Om du följde en länk, kontrollera att hela kom med.",
            "Go back and try again. If you followed a link, check that you have all of it.",
        );
    UNAUTHORIZED:
        words("Du behöver logga in", "You need to sign in"),
        words(
            "Det här kan bara organisationens personal göra.",
            "Only the agency's staff can do this.",
        ),
        words("Logga in och försök igen.", "Sign in and try again.");
    FORBIDDEN:
        words("Det här är inte tillåtet", "This is not allowed"),
        words(
            "Du saknar behörighet, eller så skickades formuläret från en annan webbplats.",
            "You do not have permission, or the form was sent from another website.",
        ),
        words(
            "Öppna formuläret på den här webbplatsen. Fråga den som sköter den om du behöver \
             behörighet.",
            "Open the form on this site. If you need permission, ask the site's administrator.",
        );
    NOT_FOUND:
        NO_PAGE,
        words(
            "Adressen kan vara felskriven, eller så har sidan tagits bort.",
            "The address may be mistyped, or the page may have been removed.",
        ),
        CHECK_LINK;
    METHOD_NOT_ALLOWED:
        words("Sidan kan inte öppnas på det här sättet", "This page cannot be opened in this way"),
        words(
            "Det händer till exempel om man sparar adressen till ett skickat formulär och öppnar \
             den igen.",
            "This can happen if you save the address of a submitted form and open it again.",
        ),
        words("Gå tillbaka och börja om.", "Go back and start again.");
    NOT_ACCEPTABLE:
        words("Formatet finns inte", "This format is not available"),
        words(
            "Innehållet finns inte i det format som efterfrågades.",
            "The content is not available in the format that was requested.",
        ),
        words("Gå tillbaka och välj ett annat format.", "Go back and choose another format.");
    TIMEOUT:
        words("Det tog för lång tid", "This took too long"),
        words("Webbplatsen hann inte svara.", "The site did not respond in time."),
        words(
            "Försök igen om en stund. Om du sparade något, se först efter om det blev sparat.",
            "Try again in a moment. If you were saving something, first check whether it was saved.",
        );
    AMBIGUOUS:
        words("Länken passar på flera saker", "This link matches more than one item"),
        words(
            "Det går inte att avgöra vad som avses. Länken kan vara avkortad.",
            "We cannot tell which one is meant. The link may have been cut short.",
        ),
        CHECK_LINK;
    SHRINK:
        words("Många datamängder skulle försvinna", "Many datasets would be withdrawn"),
        words(
            "Katalogen saknar en stor del av det som är publicerat. Ingenting har ändrats.",
            "The catalogue lacks much of what is published. Nothing has been changed.",
        ),
        words(
            "Kontrollera att katalogen är komplett och läs in den igen.",
            "Check that the catalogue is complete, and import it again.",
        );
    EXISTS:
        words("Det här finns redan", "This already exists"),
        words("Namnet eller adressen används redan.", "The name or address is already in use."),
        words(
            "Gå tillbaka och välj ett annat namn, eller ändra det som redan finns.",
            "Go back and choose another name, or edit the existing item.",
        );
    CHANGED_MEANWHILE:
        words("Någon annan hann före", "Someone else made a change first"),
        words("Ingenting har sparats.", "Nothing was saved."),
        words(
            "Öppna datamängden igen och gör om din ändring.",
            "Open the dataset again, and repeat your change.",
        );
    BUSY:
        words("Ett annat arbete pågår", "Another task is in progress"),
        words(
            "En hämtning eller avpublicering måste bli klar först.",
            "A harvest or a withdrawal has to finish first.",
        ),
        WAIT;
    HELD:
        words("Utgåvan väntar på granskning", "The edition is waiting for review"),
        words(
            "Den skiljer sig mycket från den förra, som fortfarande visas.",
            "It differs greatly from the previous one, which is still shown.",
        ),
        words(
            "Godkänn eller radera den under Utgåvor att granska.",
            "Accept or delete it under Editions to review.",
        );
    PARTIAL:
        words("Tabellen är inte komplett", "The table is incomplete"),
        words(
            "Rader från en eller flera organisationer saknas.",
            "Rows from one or more agencies are missing.",
        ),
        words(
            "Öppna den gemensamma tabellen för att se vilka som saknas och varför.",
            "Open the combined table to see which are missing and why.",
        );
    GONE:
        words("Det här visas inte längre", "This is no longer available"),
        words(
            "Innehållet har tagits bort eller ersatts.",
            "The content has been removed or replaced.",
        ),
        words(
            "Sök efter en nyare version, eller fråga organisationen som publicerade det.",
            "Search for a newer version, or ask the agency that published it.",
        );
    TOO_LARGE:
        words("Det du skickade är för stort", "What you sent is too large"),
        words("Webbplatsen tog inte emot det.", "The site did not accept it."),
        words(
            "Gå tillbaka och korta texten, eller dela upp filen i flera mindre.",
            "Go back and shorten the text, or split the file into smaller ones.",
        );
    UNSUPPORTED:
        words("Formatet stöds inte", "This format is not supported"),
        words(
            "Webbplatsen kan inte läsa det du skickade.",
            "The site cannot read what you sent.",
        ),
        words(
            "Spara filen i ett annat format och försök igen.",
            "Save the file in another format and try again.",
        );
    WRONG_HOST:
        words("Webbplatsen finns inte på den här adressen", "The site is not at this address"),
        words(
            "Servern är inte inställd för namnet i adressen.",
            "The server is not set up for the name in the address.",
        ),
        words(
            "Använd adressen som organisationen anger. Sköter du webbplatsen hittar du \
             inställningen under Tekniska uppgifter.",
            "Use the address that the agency gives. If you run this site, see Technical details \
             for the setting.",
        );
    BAD_CONTENT:
        words("Innehållet går inte att använda", "The content cannot be used"),
        words(
            "Något i filen eller formuläret är fel eller överskrider en gräns.",
            "Something in the file or the form is invalid or exceeds a limit.",
        ),
        FIX_CONTENT;
    FAULTY:
        words("Innehållet behöver rättas", "The content needs correcting"),
        words(
            "Kontrollen före publiceringen hittade fel. Ingenting har publicerats.",
            "The check before publishing found errors. Nothing has been published.",
        ),
        FIX_CONTENT;
    BAD_SOURCE:
        words("Adressen gick inte att läsa", "The address could not be read"),
        words(
            "Den andra servern svarade inte, eller svarade med något oväntat.",
            "The other server did not respond, or sent something unexpected.",
        ),
        words(
            "Kontrollera att adressen fungerar i webbläsaren och försök igen.",
            "Check that the address works in your browser, and try again.",
        );
    NO_SAY:
        words("Beslutet kan inte fattas här", "This decision cannot be made here"),
        words(
            "Nätverkets regler tillåter inte att er organisation gör det här just nu.",
            "The federation's rules do not allow your agency to do this at the moment.",
        ),
        words(
            "Se orsaken under Tekniska uppgifter, och läs stadgan på nätverkets sida.",
            "See the cause under Technical details, and read the charter on the federation page.",
        );
    INTERNAL:
        words("Något gick fel", "Something went wrong"),
        words("Felet ligger hos webbplatsen, inte hos dig.", "The fault is with the site, not you."),
        words(
            "Försök igen senare. Om felet finns kvar, kontakta oss och skicka med de tekniska \
             uppgifterna nedan.",
            "Try again later. If the problem continues, contact us and include the technical \
             details below.",
        );
    RECOVERING:
        NOT_NOW,
        words(
            "Webbplatsen hämtar tillbaka sin katalog från andra organisationer.",
            "The site is restoring its catalogue from other agencies.",
        ),
        WAIT;
    UNAVAILABLE:
        NOT_NOW,
        words(
            "Webbplatsen är hårt belastad, eller så är funktionen inte tillgänglig för tillfället.",
            "The site is very busy, or this feature is not available at the moment.",
        ),
        TELL_OPERATOR;
    SQL_UNAVAILABLE:
        words("SQL finns inte här", "SQL is not available here"),
        super::sql::NOT_BUILT,
        words(
            "Filtrera och summera på tabellens sida, eller använd en annan medlems webbplats.",
            "Filter and sum on the table's page, or use another member's site.",
        );

    NO_DATASET:
        NO_PAGE,
        words(
            "Här finns ingen datamängd med den adressen. Om den är alldeles ny kanske den inte har \
             hunnit hit än.",
            "There is no dataset at this address. If it is brand new, it may not have arrived yet.",
        ),
        CHECK_LINK;
    NO_AGENCY:
        NO_PAGE,
        words(
            "Här finns ingen organisation med det namnet.",
            "There is no agency with that name on this site.",
        ),
        words(
            "Välj Organisationer i menyn för att se alla.",
            "Choose Agencies in the menu to see them all.",
        );
    NO_NOTE:
        NO_PAGE,
        words("Här finns inget inlägg med den adressen.", "There is no post at this address."),
        CHECK_LINK;
    NO_FILE:
        words("Filen finns inte", "File not found"),
        words(
            "Datamängden har ingen sådan fil. Den kan ha tagits bort.",
            "The dataset has no such file. It may have been removed.",
        ),
        SEE_DATASET;
    NO_TABLE:
        words("Tabellen finns inte", "Table not found"),
        words(
            "Filen har ingen sådan tabell att visa.",
            "The file has no such table to show.",
        ),
        words(
            "Gå till datamängden och ladda ner filen i stället.",
            "Go to the dataset and download the file instead.",
        );
    NO_CHART:
        words("Det finns inget diagram", "There is no chart"),
        words(
            "De valda raderna går inte att visa som diagram.",
            "The selected rows cannot be shown as a chart.",
        ),
        words(
            "Gå tillbaka till tabellen och välj andra filter eller kolumner.",
            "Go back to the table and choose other filters or columns.",
        );
    NO_EARLIER_EDITION:
        words("Det finns inget att jämföra med", "There is nothing to compare with"),
        words("Filen har ingen tidigare utgåva.", "The file has no earlier edition."),
        SEE_DATASET;
    BAD_ID:
        BAD_ADDRESS,
        words(
            "Länken verkar vara avkortad eller felskriven.",
            "The link seems to be cut short or mistyped.",
        ),
        CHECK_LINK;
    LONG_SEARCH:
        words("Sökningen är för lång", "The search is too long"),
        words("Den har för många ord eller filter.", "It has too many words or filters."),
        words("Sök igen med färre ord.", "Search again with fewer words.");
    INTERRUPTED:
        words("Överföringen avbröts", "The upload was interrupted"),
        words("Allt du skickade kom inte fram.", "Part of what you sent did not arrive."),
        words(
            "Kontrollera uppkopplingen, gå tillbaka och skicka igen.",
            "Check your connection, go back and send it again.",
        );
    REBUILDING:
        NOT_NOW,
        words(
            "Sökningen byggs upp, och sidan visas när den är komplett.",
            "The search index is being built, and this page will be shown when it is complete.",
        ),
        WAIT;
    OUTSIDE_STAFF_NETWORKS:
        words("Bara från organisationens nätverk", "Only from your organisation's network"),
        words(
            "Personalens sidor går bara att använda från organisationens eget nätverk.",
            "The staff pages can be used only from the organisation's own network.",
        ),
        words(
            "Anslut på kontoret eller via VPN och försök igen. Är du redan där, visa de tekniska detaljerna för den som sköter webbplatsen.",
            "Connect at the office or over VPN, and try again. If you are already there, show the technical details to the site's operator.",
        );
    DISK_FULL:
        NOT_NOW,
        words(
            "Webbplatsen kan inte spara något. Utrymmet kan vara slut.",
            "The server cannot save anything. It may have run out of space.",
        ),
        TELL_OPERATOR;
    WRONG_CLOCK:
        NOT_NOW,
        words("Serverns klocka går fel.", "The server's clock is wrong."),
        TELL_OPERATOR;
    FILE_PENDING:
        words("Filen förbereds", "The file is being prepared"),
        words(
            "Filen hämtas från utgivaren och läses. En stor fil kan ta flera minuter.",
            "The file is being fetched from its publisher and read. A large file can take several \
             minutes.",
        ),
        words("Ladda om sidan om en stund.", "Reload this page in a moment.");
    FILE_UNREACHABLE:
        words("Filen går inte att hämta just nu", "The file cannot be fetched right now"),
        words(
            "Ingen av de organisationer som har filen går att nå.",
            "None of the agencies that hold the file can be reached.",
        ),
        words(
            "Försök igen senare, eller fråga organisationen som publicerar filen.",
            "Try again later, or ask the agency that shares the file.",
        );
    FILE_REMOVED:
        words("Filen är raderad", "The file has been deleted"),
        words("Organisationen publicerar inte filen längre.", "The agency no longer shares this file."),
        SEE_DATASET;
    EDITION_REMOVED:
        words("Utgåvan finns inte kvar", "This edition is no longer available"),
        words(
            "Bara de senaste utgåvorna av en fil sparas.",
            "Only the most recent editions of a file are kept.",
        ),
        SEE_DATASET;
}

/// The text for an invalid query parameter, which the page goes on to name.
pub(crate) const PARAMETER: ErrorText = ErrorText {
    title: BAD_ADDRESS,
    explanation: words(
        "Länken kan vara gammal, avkortad eller felskriven.",
        "The link may be out of date, cut short or mistyped.",
    ),
    next_step: words(
        "Rätta adressen, eller visa sidan utan det valet.",
        "Correct the address, or show the page without that option.",
    ),
};
pub(crate) const OPTION: Words = words("Valet", "The option");
pub(crate) const IS_INVALID: Words =
    words("har ett värde som inte går att använda.", "has a value that cannot be used.");
pub(crate) const IS_REPEATED: Words = words("finns med mer än en gång.", "appears more than once.");
pub(crate) const IS_UNKNOWN: Words =
    words("finns inte på den här sidan.", "does not exist on this page.");
pub(crate) const MUST_BE_ONE_OF: Words = words("måste vara något av:", "must be one of:");
pub(crate) const MUST_BE_UP_TO: Words =
    words("måste vara ett tal från 1 till", "must be a number from 1 to");
pub(crate) const LIMIT_IS: Words = words("Gränsen är", "The limit is");

pub(crate) const DATASET_WITHDRAWN: Words =
    words("Datamängden är avpublicerad", "This dataset has been withdrawn");
pub(crate) const WITHDRAWN: Words = words("Det här är avpublicerat", "This has been withdrawn");
pub(crate) const THE_AGENCY: Words = words("Organisationen", "The agency");
pub(crate) const WITHDREW: Words = words("avpublicerade", "withdrew");
pub(crate) const THE_DATASET: Words = words("datamängden", "this dataset");
pub(crate) const THIS: Words = words("det här", "this");
pub(crate) const ON: Words = words("den", "on");
pub(crate) const HIDDEN_ON: Words =
    words("Det här doldes på webbplatsen den", "This was hidden from this site on");
pub(crate) const REASON: Words = words("Orsak:", "Reason:");

pub(crate) const WHAT_TO_DO: Words = words("Gör så här", "What to do");
pub(crate) const TRY_AGAIN: Words = words("Försök igen", "Try again");
pub(crate) const WITHOUT_OPTION: Words = words("Visa sidan utan valet", "Show the page without it");
pub(crate) const TO_DATASET: Words = words("Till datamängden", "Go to the dataset");
pub(crate) const TO_AGENCY: Words =
    words("Organisationens data och kontakt", "The agency's data and contact details");
pub(crate) const TO_OVERVIEW: Words = words("Till Att göra", "Go to To do");
pub(crate) const TO_START: Words = words("Till startsidan", "Go to the home page");
pub(crate) const CONTACT_US: Words = words("Kontakta oss", "Contact us");

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::*;

    const KINDS: [Kind; 26] = [
        Kind::BadRequest,
        Kind::Unauthorized,
        Kind::Forbidden,
        Kind::NotFound,
        Kind::MethodNotAllowed,
        Kind::NotAcceptable,
        Kind::Timeout,
        Kind::Ambiguous,
        Kind::Shrink,
        Kind::Exists,
        Kind::Busy,
        Kind::Partial,
        Kind::Held,
        Kind::Gone,
        Kind::Precondition,
        Kind::TooLarge,
        Kind::UnsupportedMediaType,
        Kind::WrongHost,
        Kind::BadContent,
        Kind::Faulty,
        Kind::BadSource,
        Kind::NoSay,
        Kind::Internal,
        Kind::Recovering,
        Kind::Unavailable,
        Kind::SqlUnavailable,
    ];

    #[test]
    fn every_problem_type_has_its_own_explanation() {
        let types = include_str!("../../../http/src/error.rs").matches("(\"/problems/").count();
        let explanations: BTreeSet<_> =
            KINDS.iter().map(|kind| of_kind(*kind).explanation.swedish).collect();
        assert_eq!(explanations.len(), types, "a problem type lacks a text, or is not in KINDS");
    }

    #[test]
    fn every_error_text_is_translated_and_free_of_jargon() {
        for kind in KINDS {
            let ErrorText { title, explanation, next_step } = of_kind(kind);
            for Words { swedish, english } in [title, explanation, next_step] {
                assert_ne!(swedish, english, "{kind:?}");
                for text in [swedish, english] {
                    assert!(!text.is_empty(), "{kind:?}");
                    assert!(!text.contains(|c: char| c.is_ascii_digit()), "a status code: {text}");
                    assert!(!text.contains(['/', '`']), "a path or a command: {text}");
                    assert!(!format!(" {text}").contains(" nod"), "the word node: {text}");
                }
            }
        }
    }
}
