//! Texts for notes, the status of requests, the public submission form and its moderation.

use dela_catalogue::language::{Words, words};
use dela_protocol::note::{NoteKind, RequestState};

pub(crate) const TITLE: Words = words("Frågor och önskemål", "Questions and requests");
pub(crate) const LEDE: Words = words(
    "Fråga om data, önska det som saknas, och läs vad data används till och vad andra har lärt \
     sig.",
    "Ask about data, request data that is missing, and find out how others use data and what they \
     have learnt.",
);
pub(crate) const SEARCH: Words =
    words("Sök bland frågor, önskemål och erfarenheter", "Search questions, requests and notes");
pub(crate) const ALL: Words = words("Allt", "All");

pub(crate) const WAITING: Words = words("Väntar på svar", "Waiting for an answer");
pub(crate) const NOBODY_WAITS: Words =
    words("Ingen väntar på svar just nu.", "Nothing is waiting for an answer.");
pub(crate) const SHOW_ALL: Words = words("Visa alla", "Show all");
pub(crate) const NONE: Words = words(
    "Här finns inga inlägg än. Personalen skriver dem efter inloggning.",
    "Nothing has been posted yet. Agency staff can write notes after signing in.",
);
pub(crate) const NOT_FOUND: Words = words(
    "Inga träffar. Pröva färre ord, eller visa allt.",
    "No results. Try using fewer words, or show all.",
);
pub(crate) const MORE_MAY_FOLLOW: Words =
    words("Det kan finnas fler på nästa sida.", "There may be more on the next page.");

pub(crate) const ON_DATASET: Words =
    words("Vad andra vet om de här uppgifterna", "What others say about this data");
pub(crate) const TO_AGENCY: Words =
    words("Frågor och önskemål till organisationen", "Questions and requests to this agency");
pub(crate) const BY_AGENCY: Words =
    words("Erfarenheter från organisationen", "Notes from this agency");
pub(crate) const ANSWERS_REQUEST: Words = words("Svarar på", "In reply to");

pub(crate) const ONE_FOUND: Words = words("inlägg om det här", "note about this");
pub(crate) const FOUND: Words = words("inlägg om det här", "notes about this");

pub(crate) const ANSWER: Words = words("svar", "answer");
pub(crate) const ANSWERS: Words = words("svar", "answers");
pub(crate) const ALSO_WAITS: Words = words("väntar också", "also waiting");
pub(crate) const UNANSWERED: Words = words("Obesvarad", "Unanswered");
pub(crate) const ABOUT: Words = words("Handlar om", "About");
pub(crate) const HEADING_ANSWERS: Words = words("Svar", "Answers");
pub(crate) const NO_ANSWERS: Words = words("Ingen har svarat än.", "Nobody has answered yet.");
pub(crate) const HEADING_JOINED: Words = words("Väntar på samma sak", "Others waiting for this");
pub(crate) const ANSWERED_WITH: Words = words("Uppgifterna finns här", "Get the data");
pub(crate) const FOLLOW: Words = words(
    "Få besked om nya svar i en flödesläsare (Atom)",
    "Get new answers in a feed reader (Atom)",
);
pub(crate) const WAY: Words = words("Önskemålets status", "Progress of this request");
pub(crate) const ASKED: Words = words("Inskickat", "Submitted");
pub(crate) const BENEFIT: Words = words("Nytta", "Benefit");
pub(crate) const COST: Words = words("Kostnad", "Cost");
pub(crate) const PAGE: Words = words("Läs mer", "Read more");
pub(crate) const CODE: Words = words("Källkod", "Source code");
pub(crate) const FROM: Words = words("Från", "From");
pub(crate) const UNKNOWN: Words = words("finns inte här", "not available on this site");

/// Returns the heading for a list of notes of one kind.
pub(crate) const fn several(kind: NoteKind) -> Words {
    match kind {
        NoteKind::Use => words("Så används data", "How data is used"),
        NoteKind::Request => words("Önskemål om data", "Requests for data"),
        NoteKind::Question => words("Frågor", "Questions"),
        NoteKind::Answer => words("Svar", "Answers"),
        NoteKind::Lesson => words("Lärdomar", "Lessons learnt"),
        NoteKind::Tool => words("Verktyg att dela", "Tools to share"),
    }
}

/// Returns the label of a request's state.
pub(crate) const fn state(state: RequestState) -> Words {
    match state {
        RequestState::Seen => words("Undersöks", "Under review"),
        RequestState::Planned => words("Planerat", "Planned"),
        RequestState::Published => words("Publicerat", "Published"),
        RequestState::Declined => words("Avböjt", "Declined"),
    }
}

/// Texts for the public submission form.
pub(crate) mod ask {
    use dela_protocol::note::NoteKind;

    use super::{Words, words};

    pub(crate) const TITLE: Words =
        words("Ställ en fråga eller lämna ett önskemål", "Ask a question or give feedback");
    pub(crate) const LEDE: Words = words(
        "Du behöver inget konto och ingen e-postadress. Det du skriver läses av oss innan det syns \
         för någon annan, och du får en adress där svaret kommer.",
        "You do not need an account or an email address. We read your message before anyone else \
         can see it. You will get a link to a page where you can check for an answer.",
    );
    pub(crate) const KIND: Words = words("Vad gäller det?", "What is your message about?");
    pub(crate) const LINE: Words = words("Sammanfattning", "Summary");
    pub(crate) const LINE_HINT: Words = words(
        "Till exempel: Djupkarta över Havsviken",
        "For example, depth chart of Havsviken bay",
    );
    pub(crate) const TEXT: Words = words("Beskrivning", "More details");
    pub(crate) const TEXT_HINT: Words = words(
        "Skriv inget personligt om dig eller någon annan.",
        "Do not include personal information about yourself or anyone else.",
    );
    pub(crate) const CREATOR: Words =
        words("Ditt eller organisationens namn", "Your name or your organisation's name");
    pub(crate) const CREATOR_HINT: Words = words(
        "Frivilligt. Syns för alla om vi publicerar det du skrivit.",
        "Optional. This will be public if we publish your message.",
    );
    pub(crate) const PAGE: Words = words("Länk till det du har gjort", "Link to what you made");
    pub(crate) const PAGE_HINT: Words =
        words("Frivilligt. En webbadress.", "Optional. Enter a web address.");
    pub(crate) const SEND: Words = words("Skicka", "Send");
    pub(crate) const ABOUT: Words = words("Det handlar om", "Your message is about");
    pub(crate) const MISSING: Words =
        words("Skriv med några ord vad det gäller.", "Enter a short summary.");
    pub(crate) const TOO_LONG: Words = words(
        "Något är för långt: högst 200 tecken på en rad och 3 000 i texten.",
        "Your message is too long. Single-line fields must be 200 characters or fewer, and the \
         details 3,000 or fewer.",
    );
    pub(crate) const FORM: Words = words(
        "Formuläret hade legat för länge, eller kom från ett annat nät. Tryck på Skicka en gång \
         till; det du skrev finns kvar.",
        "The form was open for too long, or your network has changed. We have kept your message. \
         Select Send again.",
    );
    pub(crate) const TOO_MANY: Words = words(
        "Flera frågor från samma nät väntar redan på att läsas. Försök igen om några dagar, eller \
         skriv till kontakten på sidan Om.",
        "Several messages from your network are already waiting to be read. Try again in a few \
         days, or use the contact details on the About this site page.",
    );
    pub(crate) const FULL: Words = words(
        "Vi får just nu mycket skräppost, och kan inte ta emot det här nu. Skriv gärna till \
         kontakten på sidan Om.",
        "We cannot accept your message at the moment because we are receiving too much spam. Use \
         the contact details on the About this site page instead.",
    );

    pub(crate) const WAITS: Words = words(
        "Väntar på att läsas. Spara adressen till den här sidan, eftersom svaret kommer här. \
         Vi skickar ingen e-post, och ingen annan har adressen.",
        "We have not read your message yet. Save the link to this page, as our answer will \
         appear here. We do not send emails, and nobody else has this link.",
    );
    pub(crate) const PUBLISHED: Words = words(
        "Ditt meddelande är publicerat i organisationens namn. Svaren visas här, och alla kan \
         läsa dem.",
        "Your message has been published in the agency's name. Answers appear here, and \
         anyone can read them.",
    );
    pub(crate) const OPEN: Words =
        words("Visa det publicerade inlägget", "View the published message");
    pub(crate) const PASSED_OVER: Words = words(
        "Vi har läst ditt meddelande. Det är inte publicerat.",
        "We have read your message. It has not been published.",
    );
    pub(crate) const PRIVATE_ANSWER: Words = words("Vårt svar till dig", "Our answer to you");
    pub(crate) const TAKEN_DOWN: Words =
        words("Ditt meddelande är inte längre publicerat.", "Your message is no longer published.");
    pub(crate) const HANDLED: Words = words("Hanterat", "Handled");
    pub(crate) const RECEIVED: Words = words("Skickat", "Sent");
    pub(crate) const JOIN: Words =
        words("Jag väntar också på det här", "I am waiting for this too");
    pub(crate) const OF_DATASET: Words = words(
        "Fråga om de här uppgifterna, eller berätta hur du använder dem",
        "Ask about this data or tell us how you use it",
    );
    pub(crate) const WISH: Words = words("Önska data som saknas", "Request missing data");

    /// Returns the form's first-person label for a kind of note.
    pub(crate) const fn choice(kind: NoteKind) -> Words {
        match kind {
            NoteKind::Request => {
                words("Jag hittar inte de data jag behöver", "I cannot find the data I need")
            }
            NoteKind::Use => {
                words("Jag har använt data till något", "I want to tell you how I used data")
            }
            _ => words("Jag har en fråga", "I have a question"),
        }
    }
}

/// Texts for the staff who moderate submissions and write notes.
pub(crate) mod moderation {
    use super::{Words, words};

    pub(crate) const NAME: Words = words("Frågor och önskemål", "Questions and requests");
    pub(crate) const LETTERS: Words = words("Från allmänheten", "Messages from the public");
    pub(crate) const NO_SUBMISSIONS: Words =
        words("Inget väntar på att läsas.", "There are no unread messages.");
    pub(crate) const SUBMISSIONS_TEXT: Words =
        words("Bara ni kan se de här meddelandena.", "Only your agency can see these messages.");
    pub(crate) const WAITING: Words = words("som väntar på att läsas", "waiting to be read");
    pub(crate) const ASKED: Words = words("Väntar på ert svar", "Waiting for your answer");
    pub(crate) const ANSWER: Words = words("Svara", "Answer");
    pub(crate) const WRITE: Words = words("Skriv ett inlägg", "Write a note");
    pub(crate) const OWN: Words = words("Det ni har publicerat", "Your published notes");
    pub(crate) const PUBLISH: Words = words("Publicera", "Publish");
    pub(crate) const DELETE: Words = words("Radera meddelandet", "Delete the message");
    pub(crate) const DONE: Words = words("Klart.", "Done.");
    pub(crate) const SIMILAR: Words = words("Finns det redan?", "Has this already been posted?");
    pub(crate) const SIMILAR_TEXT: Words = words(
        "Det här liknar det du skriver. Stämmer det inte, publicera ändå.",
        "These notes are similar to yours. If yours is different, you can still publish it.",
    );
    pub(crate) const ANYWAY: Words = words("Publicera ändå", "Publish anyway");
    pub(crate) const KIND: Words = words("Typ av inlägg", "Type of note");
    pub(crate) const TITLE: Words = words("Rubrik", "Title");
    pub(crate) const TEXT: Words = words("Text", "Text");
    pub(crate) const TEXT_HINT: Words = words(
        "Vad gjorde ni, hur gick det, vad skulle ni göra om?",
        "What did you do, how did it go and what would you do again?",
    );
    pub(crate) const ABOUT: Words = words("Handlar om", "About");
    pub(crate) const ABOUT_HINT: Words = words(
        "Frivilligt. Webbadressen till datamängdens sida, eller ett ämne som Miljö.",
        "Optional. Enter the web address of the dataset's page, or a theme such as \
         Environment.",
    );
    pub(crate) const CREATOR: Words = words("Avsändare", "Author");
    pub(crate) const CREATOR_HINT: Words = words(
        "Om det inte är ni själva.",
        "Only needed if the note comes from outside your agency.",
    );
    pub(crate) const PAGE: Words = words("Webbadress", "Web address");
    pub(crate) const COST: Words = words("Vad det kostade", "Cost");
    pub(crate) const COST_HINT: Words =
        words("I pengar eller tid, med egna ord.", "In money or time, in your own words.");
    pub(crate) const STATE: Words = words("Vad blir det av önskemålet?", "Status of the request");
    pub(crate) const NO_STATE: Words = words("Bara ett svar", "Reply without a status");
    pub(crate) const DATASET: Words =
        words("Datamängd som uppfyller önskemålet", "Dataset that meets the request");
    pub(crate) const DATASET_HINT: Words =
        words("Adressen till dess sida.", "Enter the web address of its page.");
    pub(crate) const CANNOT: Words =
        words("Det går inte att publicera så här:", "The note cannot be published:");
    pub(crate) const TITLE_MISSING: Words = words("Skriv en rubrik.", "Enter a title.");
    pub(crate) const TEXT_MISSING: Words = words("Skriv ett svar.", "Enter an answer.");
    pub(crate) const TOO_LONG: Words = words(
        "Något är för långt. En rad får ha högst 200 tecken och texten högst 10 000.",
        "Something is too long. A line can have up to 200 characters, and the text 10,000.",
    );
    pub(crate) const BAD_ADDRESS: Words = words(
        "Skriv en webbadress som börjar med https://.",
        "Enter a web address that starts with https://.",
    );
    pub(crate) const UNKNOWN_SUBJECT: Words = words(
        "Kontrollera datamängden eller ämnet. Kopiera gärna adressen från datamängdens sida.",
        "Check the dataset or the theme. You can copy the address from the dataset's page.",
    );
    pub(crate) const SEND_ANSWER: Words = words("Svara avsändaren", "Answer the sender");
    pub(crate) const REVIEW: Words = words("Granska för publicering", "Review for publishing");
    pub(crate) const DELETE_TEXT: Words = words(
        "För skräppost. Avsändaren får inget svar, och det går inte att ångra.",
        "This is for spam. The sender gets no answer, and it cannot be undone.",
    );
    pub(crate) const IS_ANSWERED: Words = words(
        "Svaret visas på avsändarens egen sida. Ingenting är publicerat.",
        "The answer is on the sender's own page. Nothing has been published.",
    );
    pub(crate) const ANSWERED: Words = words("Hanterade meddelanden", "Handled messages");
    pub(crate) const CHANGE_ANSWER: Words = words("Ändra eller publicera", "Change or publish");
    pub(crate) const EARLIER: Words = words("Tidigare svar", "Earlier answers");
    pub(crate) const ANSWERED_MEANWHILE: Words = words(
        "Någon hann svara före dig, med texten nedan. Om du svarar ersätts det svaret.",
        "Somebody has answered meanwhile, with the text below. If you answer, yours replaces \
         it.",
    );
    pub(crate) const ANSWER_TOO_LONG: Words =
        words("Svaret får ha högst 3 000 tecken.", "The answer can have up to 3,000 characters.");
    pub(crate) const IS_HANDLED: Words =
        words("Meddelandet är redan hanterat", "The message has already been handled");
    pub(crate) const IS_HANDLED_TEXT: Words = words(
        "Någon har publicerat eller raderat det. Ingenting har ändrats.",
        "Somebody has published or deleted it. Nothing was changed.",
    );
    pub(crate) const PUBLISH_MESSAGE: Words = words("Publicera meddelandet", "Publish the message");
    pub(crate) const IS_PUBLIC: Words = words(
        "Alla kan läsa det här, på er webbplats och hos de andra i nätverket.",
        "Anyone can read this, on your site and on those of the other members.",
    );
    pub(crate) const EDIT_FIRST: Words = words(
        "Ta först bort det som är personligt. Namn och adresser hittas inte automatiskt.",
        "First remove anything personal. Names and addresses are not found automatically.",
    );
    pub(crate) const SENDER_HINT: Words = words(
        "Töm fältet om namnet inte ska synas.",
        "Clear this if the name should not be shown.",
    );
    pub(crate) const PUBLIC_ANSWER: Words =
        words("Ert offentliga svar (frivilligt)", "Your public answer (optional)");
    pub(crate) const ASK_ALL: Words = words(
        "Det gäller inte bara oss. Be hela nätverket att svara.",
        "This does not concern only us. Ask all members to answer.",
    );
    pub(crate) const HAS_NUMBER: Words = words(
        "Texten innehåller ett personnummer. Ta bort det.",
        "The text contains a personal identity number. Remove it.",
    );
    pub(crate) const HAS_CONTACT: Words = words(
        "Texten innehåller en e-postadress eller ett telefonnummer.",
        "The text contains an e-mail address or a telephone number.",
    );
    pub(crate) const REMOVE_OR_CONFIRM: Words = words(
        "Ta bort uppgiften nedan, eller bekräfta att den får vara offentlig.",
        "Remove it below, or confirm that it may be public.",
    );
    pub(crate) const MAY_BE_PUBLIC: Words =
        words("Uppgifterna får vara offentliga", "These details may be public");
    pub(crate) const EDIT: Words = words("Ändra eller avpublicera", "Edit or take down");
    pub(crate) const TAKE_DOWN: Words = words("Avpublicera inlägget", "Take down the note");
    pub(crate) const TAKE_DOWN_TEXT: Words = words(
        "Inlägget och era svar på det slutar att visas, här och hos de andra i nätverket. Det \
         går inte att ångra. Den som redan har sparat texten har den kvar.",
        "The note and your answers to it are no longer shown, here or by the other members. \
         This cannot be undone. Anyone who has already saved the text still has it.",
    );
    pub(crate) const IS_TAKEN_DOWN: Words = words(
        "Inlägget är avpublicerat. Om det kom från allmänheten kan du svara avsändaren under \
         Hanterade meddelanden.",
        "The note has been taken down. If it came from the public, you can answer the sender \
         under Handled messages.",
    );
    pub(crate) const OWN_ANSWER: Words = words("Ert svar", "Your answer");
    pub(crate) const OWN_ANSWER_HINT: Words = words(
        "Bara avsändaren ser svaret. När ni har svarat sparas frågan och svaret i ett år, utan namnet.",
        "Only the sender sees the answer. The question and the answer are then kept for \
         a year, without the name.",
    );
}
