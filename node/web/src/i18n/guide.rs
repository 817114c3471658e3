//! The texts of the guide for clerks.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Så publicerar du data", "How to publish data");
pub(crate) const LEAD: Words = words(
    "Börja på sidan Att göra. Där står allt som väntar på er, och varje rad leder dit där du \
     gör klart det.",
    "Start on the page To do. It lists everything that waits for you, and each row leads to \
     where you finish it.",
);
pub(crate) const WORDS: Words = words("Ord som används här", "Words used here");

/// Each task with its steps.
pub(crate) const TASKS: &[(Words, &[Words])] = &[
    (
        words("Publicera en fil", "Publish a file"),
        &[
            words(
                "Släpp filen på sidan Att göra. Ingen annan ser den än.",
                "Drop the file on the page To do. Nobody else can see it yet.",
            ),
            words(
                "Läs igenom tabellen, och kryssa ur de kolumner och blad som inte ska bli \
                 offentliga. Personnummer ger en varning, men namn och adresser måste du leta \
                 efter själv.",
                "Read the table, and untick the columns and sheets that must not be public. \
                 Identity numbers give a warning, but you must look for names and addresses \
                 yourself.",
            ),
            words(
                "Skriv en titel och några meningar om uppgifterna, välj ett diagram och tryck på \
                 Publicera.",
                "Write a title and a few sentences about the data, choose a chart, and press \
                 Publish.",
            ),
        ],
    ),
    (
        words("Uppdatera nästa månad", "Update it next month"),
        &[
            words("Släpp den nya filen på sidan Att göra.", "Drop the new file on the page To do."),
            words(
                "Ersätt den publicerade filen om den nya också har de tidigare raderna. Lägg \
                 annars till den.",
                "Replace the published file if the new one has the earlier rows too. \
                 Otherwise add it.",
            ),
            words("Kontrollera vad som ändras, och publicera.", "Check what changes, and publish."),
        ],
    ),
    (
        words("Rätta ett misstag", "Correct a mistake"),
        &[
            words("Öppna datamängden under Våra data.", "Open the dataset under Our data."),
            words(
                "Fel i en text: välj Ändra beskrivningen. Fel fil: gå tillbaka under Tidigare \
                 utgåvor.",
                "For a wrong text, choose Edit the description. For a wrong file, go back \
                 under Earlier editions.",
            ),
            words(
                "Personuppgifter: välj Radera och kryssa i rutan för personuppgifter, och kontakta \
                 ert dataskyddsombud samma dag. Det räcker inte att ersätta filen, eftersom \
                 tidigare utgåvor är offentliga.",
                "For personal data, choose Delete and tick the box for personal data, and \
                 contact your data protection officer the same day. Replacing the file is not \
                 enough, because earlier editions are public.",
            ),
        ],
    ),
    (
        words("Svara på en fråga", "Answer a question"),
        &[
            words(
                "Välj Svara vid frågan på sidan Att göra. Bara avsändaren ser svaret, om \
                 frågan inte redan är publicerad.",
                "Choose Answer beside the question on the page To do. Only the sender sees \
                 the answer, unless the question is already public.",
            ),
            words(
                "Om fler har nytta av svaret, välj Granska för publicering och ta bort det \
                 som är personligt.",
                "If others could use the answer, choose Review for publishing and remove \
                 anything personal.",
            ),
        ],
    ),
    (
        words("Slipp ladda upp för hand", "Stop uploading by hand"),
        &[
            words(
                "Klistra in webbadressen på sidan Att göra. Databaser och mappar \
                 ställer IT in åt er.",
                "Paste the URL on the page To do. IT sets up databases and folders \
                 for you.",
            ),
            words(
                "Granska den första filen. Om en senare fil ser fel ut stoppas den och hamnar \
                 under Att göra.",
                "Review the first file. If a later one looks wrong, it is held and listed \
                 under To do.",
            ),
        ],
    ),
];

/// Each word with its meaning.
pub(crate) const TERMS: &[(Words, Words)] = &[
    (
        words("Datamängd", "Dataset"),
        words(
            "Uppgifter om en sak, med en beskrivning och en eller flera filer.",
            "Data about one subject, with a description and one or more files.",
        ),
    ),
    (words("Utgåva", "Edition"), words("En version av en fil.", "A version of a file.")),
    (
        words("Nätverket", "The network"),
        words(
            "De organisationer som visar varandras data på sina webbplatser.",
            "The agencies that show each other's data on their sites.",
        ),
    ),
    (
        words("Specifikation", "Specification"),
        words(
            "En överenskommelse om kolumner. Filer som följer samma specifikation blir en \
             gemensam tabell.",
            "An agreement on columns. Files that follow the same specification become one \
             combined table.",
        ),
    ),
    (
        words("Avpublicera", "Withdraw"),
        words(
            "Sluta visa en datamängd. Filerna hamnar i papperskorgen, och kan publiceras igen.",
            "To stop showing a dataset. Its files move to the trash, and can be published again.",
        ),
    ),
    (
        words("Radera", "Delete"),
        words(
            "Förstöra en fil eller en utgåva, här och hos de andra. Det går inte att ångra.",
            "To destroy a file or an edition, here and at the other agencies. It cannot be undone.",
        ),
    ),
];
