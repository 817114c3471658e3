//! Texts for the "Our year" report, in which an agency addresses readers who have little time.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Vårt år", "Our year");
pub(crate) const PRINT: Words = words("Skriv ut eller spara som PDF", "Print or save as PDF");
pub(crate) const HINT: Words = words(
    "Om du skriver ut sidan får du Vårt år på ett A4.",
    "If you print this page, you get Our year on one sheet of A4.",
);
pub(crate) const NUMBERS: Words = words("Siffrorna som CSV", "Figures as CSV");
pub(crate) const THEMES: Words = words("Ämnena som CSV", "Themes as CSV");
pub(crate) const PICTURE: Words = words("Bilden som SVG", "Chart as SVG");

pub(crate) const SHARES: Words = words("publicerar", "publishes");
pub(crate) const DATASET: Words =
    words("datamängd med alla som har nytta av den.", "dataset with anyone who can use it.");
pub(crate) const DATASETS: Words =
    words("datamängder med alla som har nytta av dem.", "datasets with anyone who can use them.");
pub(crate) const USED: Words = words("De har använts minst", "They were used at least");
pub(crate) const USED_ONE: Words = words("Den har använts minst", "It was used at least");
pub(crate) const TIMES: Words = words("gånger på ett år", "times in a year");
pub(crate) const ONCE: Words = words("gång på ett år", "time in a year");
pub(crate) const NO_DATASETS: Words =
    words("har inte publicerat några data än.", "has not published any data yet.");

pub(crate) const FREE: Words = words("Fria att använda", "Free to use");
pub(crate) const READABLE: Words = words("Läsbara för program", "Machine-readable");
pub(crate) const DESCRIPTIONS: Words = words("Beskrivningar", "Descriptions");
pub(crate) const HIGH_VALUE: Words = words("Utpekade som värdefulla", "High-value datasets");

pub(crate) const CHART_USES: Words = words("Så mycket används de", "How much they are used");
pub(crate) const CHART_YEARS: Words =
    words("När de senast uppdaterades", "When they were last updated");
pub(crate) const ABOUT: Words = words("Vad de handlar om", "What they cover");
pub(crate) const MOST_USED: Words = words("Mest använda", "Most used");
pub(crate) const NEWEST: Words = words("Senast uppdaterade", "Last updated");
pub(crate) const KNOWN: Words = words("Vad andra gör med dem", "How others use them");
pub(crate) const ASKED: Words = words("Vad folk ber oss om", "What people ask us for");
pub(crate) const UNANSWERED: Words = words("väntar på svar", "waiting for an answer");
pub(crate) const ANSWERED: Words = words("besvarat", "answered");

pub(crate) const NEXT: Words = words("Gör så här härnäst", "What to do next");
pub(crate) const MISSING: Words = words("Det saknas för", "Missing from");
pub(crate) const WAITING: Words = words("Väntar:", "Waiting:");
pub(crate) const BROKEN: Words = words("Trasiga länkar:", "Broken links:");

pub(crate) const ANSWER: Words =
    words("Svara dem som har frågat", "Reply to people who are waiting");
pub(crate) const ANSWER_WHY: Words = words(
    "Ett svar kostar lite och visar vad som behövs.",
    "Replying takes little time and shows what people need.",
);
pub(crate) const FIX_LINKS: Words =
    words("Laga länkar som inte leder någonstans", "Fix broken links");
pub(crate) const FIX_LINKS_WHY: Words = words(
    "Den som möts av en trasig länk kommer sällan tillbaka.",
    "People who hit a broken link rarely come back.",
);
pub(crate) const LICENCE: Words =
    words("Ge datamängderna en öppen licens", "Give the data an open licence");
pub(crate) const LICENCE_WHY: Words = words(
    "Utan en öppen licens vågar få bygga något.",
    "Few people will build on data without one.",
);
pub(crate) const FORMAT: Words = words(
    "Publicera uppgifterna som tabeller, inte bara som dokument",
    "Publish data as tables, not only as documents",
);
pub(crate) const FORMAT_WHY: Words =
    words("Då går de att analysera direkt.", "People can then analyse it straight away.");
pub(crate) const CONTACT: Words = words("Ange vem man kan kontakta", "Add contact details");
pub(crate) const CONTACT_WHY: Words =
    words("Frågor visar vem som använder uppgifterna.", "Questions show who is using the data.");
pub(crate) const FIND: Words =
    words("Beskriv vad datamängderna handlar om", "Describe what the data covers");
pub(crate) const FIND_WHY: Words = words(
    "Ämnen och nyckelord gör dem lättare att hitta.",
    "Themes and keywords help people find it.",
);
pub(crate) const TELL: Words =
    words("Fråga vad uppgifterna används till", "Ask people how they use the data");
pub(crate) const TELL_WHY: Words =
    words("Varje exempel visar vad arbetet är värt.", "Each example shows the value of the work.");
pub(crate) const FAILED_SEARCHES: Words =
    words("Se vad folk söker och ingen publicerar", "See what people search for but cannot find");
pub(crate) const FAILED_SEARCHES_WHY: Words =
    words("Kanske finns det redan hos oss.", "We may already hold it.");
pub(crate) const MORE: Words =
    words("Publicera något som ofta efterfrågas", "Publish data that people often ask for");
pub(crate) const MORE_WHY: Words = words(
    "Det som en person frågar efter vill ofta fler veta.",
    "If one person asks, others want to know too.",
);

pub(crate) const AS_OF: Words = words("Läget den", "As of");
pub(crate) const COUNTED: Words = words(
    "Användningen räknas utan att någon följs, och bara hos dem som räknar. Därför står det minst.",
    "These are minimum figures, because not every agency counts usage. Nobody is tracked.",
);
