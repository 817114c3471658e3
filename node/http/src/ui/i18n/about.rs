//! Texts for the About page, the accessibility statement and the privacy notice.
//!
//! Invariant: these texts are true of every node. Anything specific to one agency comes from its
//! settings and custom texts.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Om webbplatsen", "About this site");
pub(crate) const ACCESSIBILITY: Words = words("Tillgänglighet", "Accessibility");
pub(crate) const PRIVACY: Words = words("Integritet", "Privacy");
pub(crate) const CONTACT: Words = words("Kontakt", "Contact");
pub(crate) const API: Words = words("API", "API");
pub(crate) const AGENCY_UNNAMED: Words =
    words("Organisationen bakom webbplatsen", "The agency behind this site");

// What it is.

pub(crate) const WHAT: Words = words(
    "Här hittar du öppna data från många organisationer på ett ställe. Varje datamängd har en \
     beskrivning. Filer som organisationerna delar kan du ladda ner direkt, och tabeller kan du \
     läsa, filtrera och se som diagram eller karta. Andra data ligger hos den som publicerar dem, \
     och länkarna leder dit.",
    "Find open data from many agencies in one place. Every dataset has a description. You can \
     download the files that agencies share, filter their tables and view them as charts or maps. \
     Other data is held by its publisher, and we link to it.",
);
pub(crate) const WHO: Words = words("Vem ansvarar för vad?", "Who is responsible for what?");
pub(crate) const WHO_SITE: Words = words(
    "ansvarar för webbplatsen och för sina egna datamängder. Varje annan organisation ansvarar för \
     sina. Vid frågor om en datamängd: vänd dig till kontakten på datamängdens sida.",
    "is responsible for this site and for its own datasets. Other agencies are responsible for \
     theirs. If you have a question about a dataset, use the contact details on its page.",
);
pub(crate) const HOW: Words = words("Så fungerar det", "How it works");
pub(crate) const HOW_LONG: Words = words(
    "Varje organisation signerar sin katalog, så att det går att kontrollera vem som har sagt vad. \
     Katalogerna kopieras direkt mellan organisationerna. Därför finns samma innehåll på många \
     ställen, och ingen central server behövs.",
    "Each agency signs its catalogue, so anyone can check who published what. Agencies copy the \
     catalogues directly from each other. This means the same content is held in many places and \
     there is no need for a central server.",
);
pub(crate) const STATE: Words = words(
    "Se alla organisationer och hur aktuell webbplatsen är",
    "See all agencies and how up to date this site is",
);
pub(crate) const API_LONG: Words = words(
    "Allt på webbplatsen kan hämtas av program, utan nyckel och utan konto. Det gäller också \
     raderna i delade tabeller, som kan filtreras och hämtas som JSON eller CSV.",
    "You can get everything on this site through the API, without a key or an account. This \
     includes the rows of shared tables, which you can filter and download as JSON or CSV.",
);
pub(crate) const API_SEARCH: Words = words("Sök datamängder (JSON)", "Search datasets (JSON)");
pub(crate) const API_OPENAPI: Words =
    words("Beskrivning av hela API:et (OpenAPI)", "Full API reference (OpenAPI)");
pub(crate) const API_DCAT: Words =
    words("Alla beskrivningar som DCAT (Turtle)", "All descriptions as DCAT (Turtle)");
pub(crate) const API_CKAN: Words = words("För program som talar CKAN", "CKAN-compatible API");
pub(crate) const API_ATOM: Words =
    words("Det senast ändrade som flöde (Atom)", "Latest changes as a feed (Atom)");
pub(crate) const API_LDES: Words =
    words("Alla ändringar som flöde (LDES)", "All changes as a feed (LDES)");
pub(crate) const SOFTWARE: Words = words("Programvara", "Software");
pub(crate) const SOFTWARE_LONG: Words = words(
    "Webbplatsen drivs med Dela, som är öppen källkod under licenserna MIT och Apache 2.0. Version:",
    "This site runs on Dela, which is open source under the MIT and Apache 2.0 licences. Version:",
);

// Whom to ask.

pub(crate) const NO_CONTACT: Words = words(
    "Ingen kontakt är angiven här. Vänd dig till organisationen på dess egen webbplats.",
    "No contact details are listed here. You can contact the agency through its own website.",
);

// The accessibility statement.

pub(crate) const STATEMENT: Words = words("Tillgänglighetsredogörelse", "Accessibility statement");
pub(crate) const STATEMENT_WHO: Words = words(
    "står bakom den här webbplatsen och vill att alla ska kunna använda den. Här står hur \
     webbplatsen uppfyller lagen om tillgänglighet till digital offentlig service (2018:1937), \
     vilka brister som är kända och hur du rapporterar fler.",
    "runs this site and wants as many people as possible to be able to use it. This statement \
     explains how the site complies with the Swedish Act on Accessibility of Digital Public \
     Services (2018:1937), which problems we know about and how to report others.",
);
pub(crate) const COMPLIANCE: Words =
    words("Hur tillgänglig är webbplatsen?", "How accessible is this site?");
pub(crate) const THE_SITE: Words = words("Webbplatsen", "The site");
pub(crate) const COMPLIANCE_LONG: Words = words(
    "är delvis förenlig med lagen. De kända bristerna står nedan.",
    "is partially compliant with the Act, due to the problems listed below.",
);
pub(crate) const SHORTCOMINGS: Words =
    words("Innehåll som inte är tillgängligt", "Non-accessible content");
pub(crate) const SHORTCOMING_LANGUAGE: Words = words(
    "Beskrivningar av datamängder skrivs av många organisationer. En del saknar uppgift om språk, \
     så att en skärmläsare kan läsa dem med fel uttal (WCAG 3.1.2). En del är skrivna för \
     specialister.",
    "Dataset descriptions are written by many different agencies. Some do not state their \
     language, so a screen reader may mispronounce them (WCAG 3.1.2). Some are written for \
     specialists.",
);
pub(crate) const SHORTCOMING_ERRORS: Words = words(
    "Vissa tekniska felmeddelanden finns bara på engelska. De är märkta som engelska.",
    "Some technical error messages are in English only. They are marked as English.",
);
pub(crate) const SHORTCOMING_UNTRIED: Words = words(
    "Programvaran har inte prövats med skärmläsare av personer som använder sådana till vardags. \
     Det kan finnas brister som ingen känner till.",
    "The software has not been tested by people who use screen readers every day. There may be \
     problems we do not know about.",
);
pub(crate) const EXEMPT: Words =
    words("Innehåll som inte omfattas av lagen", "Content that is not within the scope of the Act");
pub(crate) const EXEMPT_LONG: Words = words(
    "Filer, tjänster och webbsidor som datamängderna länkar till ligger hos andra. För dem gäller \
     vad den som publicerar dem skriver i sin redogörelse. Behöver du en fil i en annan form, \
     fråga kontakten på datamängdens sida.",
    "Files, services and web pages that datasets link to are hosted elsewhere. They are covered by \
     their publishers' own accessibility statements. If you need a file in a different format, use \
     the contact details on the dataset's page.",
);
pub(crate) const REPORT: Words =
    words("Rapportera brister till oss", "Report an accessibility problem");
pub(crate) const REPORT_LONG: Words = words(
    "Berätta för oss om något inte går att använda, eller om du behöver innehållet i en annan form.",
    "Contact us if there is something you cannot use, or if you need content in a different \
     format.",
);
pub(crate) const SUPERVISION: Words =
    words("Anmäl till tillsynsmyndigheten", "Enforcement procedure");
pub(crate) const SUPERVISION_LONG: Words = words(
    "Myndigheten för digital förvaltning (Digg) har tillsyn över lagen. Är du inte nöjd med hur vi \
     hanterar dina synpunkter kan du anmäla det till Digg:",
    "The Agency for Digital Government (Digg) is responsible for enforcing the Act. If you are not \
     happy with how we respond to your complaint, you can report it to Digg:",
);
pub(crate) const TESTED: Words = words("Så har webbplatsen testats", "How this site was tested");
pub(crate) const TESTED_SOFTWARE: Words = words(
    "Programvaran är byggd för att följa WCAG 2.1 på nivå AA. De som utvecklar den testar den \
     automatiskt med verktyget axe-core: alla slags sidor, på svenska och engelska, i ljusa och \
     mörka färger. Ett sådant test hittar bara en del av de brister som kan finnas.",
    "The software is designed to meet WCAG 2.1 level AA. Its developers run automated tests with \
     axe-core on every type of page, in Swedish and English, and in light and dark mode. Automated \
     tests can only find some accessibility problems.",
);
pub(crate) const REVIEWED: Words = words(
    "Webbplatsen granskades, och redogörelsen uppdaterades, senast den",
    "This site was last reviewed, and this statement updated, on",
);
pub(crate) const REVIEWED_BY: Words = words("av", "by");
pub(crate) const NOT_REVIEWED: Words = words(
    "Ingen har än granskat just den här webbplatsen för hand.",
    "This site has not yet had a manual accessibility review.",
);

// What is known of who reads.

pub(crate) const PRIVACY_LEDE: Words = words(
    "Du kan läsa och söka här utan att någon registrerar vem du är.",
    "You can browse and search this site without anyone recording who you are.",
);
pub(crate) const COOKIES: Words = words("Kakor", "Cookies");
pub(crate) const COOKIES_LONG: Words = words(
    "Webbplatsen sätter ingen kaka när du läser och söker. Den som loggar in för att dela data får \
     en kaka som behövs för inloggningen. Den försvinner vid utloggning eller när webbläsaren \
     stängs.",
    "This site does not set cookies when you browse or search. Staff who sign in to share data get \
     one essential cookie that keeps them signed in. It is deleted when they sign out or close \
     their browser.",
);
pub(crate) const LETTERS: Words = words("Det du skriver till oss", "Messages you send us");
pub(crate) const LETTERS_LONG: Words = words(
    "När du frågar eller berättar något sparas det du skriver, och ett tal som står för nätet du \
     skriver från och som bara den här webbplatsen kan räkna fram. Talet finns för att en \
     avsändare inte ska kunna fylla brevlådan. Det tas bort när vi har läst, senast efter 90 \
     dagar.",
    "When you send us a question or comment, we store your message and a number that represents \
     the network you sent it from. Only this site can calculate that number. We use it to stop one \
     sender filling our inbox. We delete it when we have read your message, or after 90 days at \
     the latest.",
);
pub(crate) const OTHERS: Words = words("Andra företag och tjänster", "Third parties");
pub(crate) const OTHERS_LONG: Words = words(
    "Inget på sidorna hämtas från någon annan, och ingen besöksstatistik förs av någon annan. När \
     du följer en länk till en annan webbplats får den inte veta vilken sida du kom från.",
    "These pages do not load anything from third parties, and no third party collects visitor \
     statistics. If you follow a link to another website, that website cannot see which page you \
     came from.",
);
pub(crate) const COUNTED: Words = words("Vad som räknas", "Usage statistics");
pub(crate) const COUNTED_LONG: Words = words(
    "Webbplatsen kan räkna hur många gånger en datamängd har öppnats, en fil hämtats och en tabell \
     använts, och vad folk söker efter utan att hitta något. Det som sparas är summor. Ord ur en \
     sökning sparas bara om flera har sökt på dem, på minst fem olika dagar under en månad. Nummer \
     och adresser sparas aldrig. För att ingen ska räknas två gånger samma dag finns ett tal i \
     minnet som är uträknat ur din IP-adress. Det skrivs aldrig ner, går inte att koppla till \
     besök andra dagar och är borta vid midnatt. Organisationen publicerar summorna månad för \
     månad.",
    "This site may count how often datasets are viewed, files are downloaded and tables are used, \
     and which searches find no results. We only store totals. We only store a search term if \
     several people searched for it on at least 5 different days in a month. We never store \
     numbers or addresses. To avoid counting you twice in one day, the site holds a number \
     calculated from your IP address in memory. This number is never saved, cannot be linked to \
     your visits on other days and is deleted at midnight. The agency publishes the totals each \
     month.",
);
pub(crate) const LOGS: Words = words("Loggar", "Logs");
pub(crate) const LOGS_LONG: Words = words(
    "Programvaran loggar inte vad du söker efter eller vilka datamängder du tittar på. Din \
     IP-adress finns i minnet medan du får svar, och i upp till tio minuter efter ett misslyckat \
     försök att logga in. Vid felsökning kan den hamna i loggen om webbplatsen är överbelastad och \
     måste neka anslutningar.",
    "The software does not log what you search for or which datasets you view. It holds your IP \
     address in memory while it handles your request, and for up to 10 minutes after a failed \
     attempt to sign in. During troubleshooting, your IP address may be logged if the site is \
     overloaded and has to refuse connections.",
);
pub(crate) const LOGS_OTHER: Words = words(
    "Organisationen kan ha annan utrustning framför webbplatsen som för egna loggar. Fråga oss om \
     du vill veta.",
    "The agency may run this site behind other systems that keep their own logs. Contact us to \
     find out more.",
);
pub(crate) const NAMES: Words = words("Namn i beskrivningar", "Names in descriptions");
pub(crate) const NAMES_LONG: Words = words(
    "En beskrivning av en datamängd kan innehålla namn och kontaktuppgifter till någon som arbetar \
     med den. Den som publicerar beskrivningen ansvarar för dem och kan ändra dem. Beskrivningar \
     kopieras till alla organisationer i federationen.",
    "A dataset description may include the name and contact details of someone who works with the \
     data. The publisher of the description is responsible for these details and can change them. \
     Descriptions are copied to every agency in the federation.",
);
