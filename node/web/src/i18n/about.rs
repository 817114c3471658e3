//! Texts for the About page, the accessibility statement and the privacy notice.
//!
//! Invariant: each text is true of every node that shows it. Anything specific to one agency comes
//! from its settings and custom texts.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Om webbplatsen", "About this site");
pub(crate) const ACCESSIBILITY: Words = words("Tillgänglighet", "Accessibility");
pub(crate) const PRIVACY: Words = words("Integritet", "Privacy");
pub(crate) const API: Words = words("API", "API");
pub(crate) const AGENCY_UNNAMED: Words =
    words("Organisationen bakom webbplatsen", "The agency behind this site");

// The About page

pub(crate) const WHAT: Words = words(
    "Här hittar du öppna data från oss och från de organisationer som vi delar katalog med. Varje \
     datamängd har en beskrivning. Publicerade filer kan du ladda ner direkt, och tabeller kan du \
     läsa, filtrera och se som diagram eller karta. Andra data ligger hos den som publicerar dem, \
     och länkarna leder dit.",
    "Find open data from us and from any agencies that share a catalogue with us. Every dataset \
     has a description. You can download shared files, filter their tables and view them as \
     charts or maps. Other data is held by its publisher, and we link to it.",
);
pub(crate) const WHO: Words = words("Vem ansvarar för vad?", "Who is responsible for what?");
pub(crate) const WHO_SITE: Words = words(
    "ansvarar för webbplatsen och för sina egna datamängder. Andra organisationer ansvarar för \
     sina. Har du frågor om en datamängd hittar du kontaktuppgifter på dess sida.",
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
pub(crate) const COPIES_LONG: Words = words(
    "Organisationer kan förvara kopior av varandras filer, så att en fil går att hämta även när \
     utgivarens webbplats inte svarar. En kopia kontrolleras mot utgivarens signatur innan den \
     lämnas ut. På datamängdens sida står hur många andra som har filen.",
    "Agencies can hold copies of each other's files, so that a file stays available when its \
     publisher's server is down. A copy is checked against the publisher's signature before it is \
     served. A dataset's page shows how many other agencies hold its files.",
);
pub(crate) const COMBINED_LONG: Words = words(
    "När flera organisationer publicerar samma slags uppgifter enligt en gemensam specifikation visas \
     deras rader som en enda tabell. Varje rad länkar till sin källa, och tabellen talar om ifall \
     någons rader saknas.",
    "When several agencies share the same kind of data under one specification, their rows are \
     shown as a single table. Each row links to its source, and the table tells you if any \
     agency's rows are missing.",
);
pub(crate) const API_LONG: Words = words(
    "Alla beskrivningar och publicerade filer kan hämtas av program, utan nyckel och utan konto. Raderna \
     i publicerade och gemensamma tabeller kan filtreras, summeras och hämtas som JSON, CSV, Excel eller \
     Parquet. Färdiga kodexempel finns vid varje tabell.",
    "You can get all descriptions and shared files through the API, without a key or an account. \
     You can filter and sum the rows of shared and combined tables, and download them as JSON, CSV, \
     Excel or Parquet. Each table comes with code examples.",
);
pub(crate) const API_TABLES: Words =
    words("Datamängder med tabell (JSON)", "Datasets with a table (JSON)");
pub(crate) const API_COMBINED: Words =
    words("Gemensamma tabeller (JSON)", "Combined tables (JSON)");
pub(crate) const API_ROWS: Words =
    words("Raderna i en datamängds tabell", "The rows of a dataset's table");
pub(crate) const API_MCP: Words = words("För AI-assistenter (MCP)", "For AI assistants (MCP)");
pub(crate) const API_SEARCH: Words = words("Sök datamängder (JSON)", "Search datasets (JSON)");
pub(crate) const API_REFERENCE: Words =
    words("Dokumentation med exempel", "Reference with examples");
pub(crate) const API_OPENAPI: Words =
    words("Beskrivning av hela API:et (OpenAPI)", "Full API reference (OpenAPI)");
pub(crate) const API_DCAT: Words =
    words("Alla beskrivningar som DCAT (Turtle)", "All descriptions as DCAT (Turtle)");
pub(crate) const API_CKAN: Words = words("CKAN-kompatibelt API", "CKAN-compatible API");
pub(crate) const API_ATOM: Words =
    words("Det senast ändrade som flöde (Atom)", "Latest changes as a feed (Atom)");
pub(crate) const API_LDES: Words =
    words("Alla ändringar som flöde (LDES)", "All changes as a feed (LDES)");
pub(crate) const SOFTWARE: Words = words("Programvara", "Software");
pub(crate) const SOFTWARE_LONG: Words = words(
    "Webbplatsen drivs med Dela, som är öppen källkod under licenserna MIT och Apache 2.0. Version:",
    "This site runs on Dela, which is open source under the MIT and Apache 2.0 licences. Version:",
);

// Contact details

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
pub(crate) const COMPLIANCE_SHORT: Words = words(
    "Vi vet att delar av webbplatsen inte är helt tillgängliga. De beskrivs under Innehåll som \
     inte är tillgängligt.",
    "We know that parts of this site are not fully accessible. They are listed under \
     Non-accessible content.",
);
pub(crate) const ALTERNATIVE: Words =
    words("Om du inte kan använda delar av webbplatsen", "If you cannot use parts of this site");
pub(crate) const ALTERNATIVE_LONG: Words = words(
    "Kontakta oss om du behöver innehåll i en annan form. Det gäller också innehåll som inte \
     omfattas av lagen.",
    "Contact us if you need content in a different format. This includes content that is not \
     within the scope of the Act.",
);
pub(crate) const TECHNICAL: Words = words(
    "Teknisk information om webbplatsens tillgänglighet",
    "Technical information about this site's accessibility",
);
pub(crate) const NON_COMPLIANCE: Words =
    words("Bristande förenlighet med lagkraven", "Non-compliance with the Act");
pub(crate) const THE_SITE: Words = words("Webbplatsen", "The site");
pub(crate) const COMPLIANCE_LONG: Words = words(
    "är delvis förenlig med lagen om tillgänglighet till digital offentlig service, på grund av \
     bristerna nedan.",
    "is partially compliant with the Act on Accessibility of Digital Public Services, due to the \
     problems listed below.",
);
pub(crate) const SHORTCOMINGS: Words =
    words("Innehåll som inte är tillgängligt", "Non-accessible content");
pub(crate) const SHORTCOMING_LANGUAGE: Words = words(
    "Om du använder skärmläsare: beskrivningar och tabeller kommer från många håll och saknar \
     ibland uppgift om språk, så de kan läsas upp med fel uttal (WCAG 3.1.2).",
    "If you use a screen reader: descriptions and tables come from many sources and do not always \
     state their language, so they may be mispronounced (WCAG 3.1.2).",
);
pub(crate) const SHORTCOMING_FILES: Words = words(
    "Om du använder skärmläsare eller förstoring: publicerade filer, till exempel PDF och kalkylblad, \
     lämnas ut som de är och kan sakna rubriker, struktur och textalternativ (WCAG 1.1.1 och \
     1.3.1). Tabeller som webbplatsen kan läsa finns också som webbsidor.",
    "If you use a screen reader or magnification: shared files, such as PDFs and spreadsheets, \
     are served as they are and may lack headings, structure and text alternatives (WCAG 1.1.1 \
     and 1.3.1). Tables that the site can read are also available as web pages.",
);
pub(crate) const SHORTCOMING_ERRORS: Words = words(
    "Om du inte läser engelska: de tekniska uppgifterna om ett fel finns bara på engelska.",
    "If you do not read English: the technical details of an error are in English only.",
);
pub(crate) const EXEMPT: Words =
    words("Innehåll som inte omfattas av lagen", "Content that is not within the scope of the Act");
pub(crate) const EXEMPT_LINKED: Words = words(
    "Filer, tjänster och webbsidor som ligger hos andra och som datamängderna bara länkar till. \
     För dem gäller utgivarens egen redogörelse.",
    "Files, services and web pages that are hosted elsewhere and that datasets only link to. They \
     are covered by their publishers' own statements.",
);
pub(crate) const EXEMPT_MAPS: Words = words(
    "Kartor, som inte är avsedda för navigering. Platserna på en tabells karta finns också som \
     rader i tabellen.",
    "Maps, which are not intended for navigation. The places on a table's map are also rows in \
     that table.",
);
pub(crate) const REPORT: Words =
    words("Rapportera brister till oss", "Report an accessibility problem");
pub(crate) const REPORT_LONG: Words = words(
    "Berätta för oss om du hittar en brist som inte står här, eller om du anser att vi inte \
     följer lagen. Använd kontaktuppgifterna ovan om du vill ha ett personligt svar. Det du skriver \
     i formuläret kan publiceras.",
    "Tell us if you find a problem that is not listed here, or if you think we are not complying \
     with the Act. Use the contact details above if you want a personal reply. What you write in \
     the form may be published.",
);
pub(crate) const REPORT_FORM: Words =
    words("Skriv till oss i formuläret för frågor", "Write to us using the form for questions");
pub(crate) const SUPERVISION: Words =
    words("Anmäl till tillsynsmyndigheten", "Enforcement procedure");
pub(crate) const SUPERVISION_LONG: Words = words(
    "har tillsyn över lagen. Du kan göra en anmälan dit om webbplatsen har brister, om du inte är \
     nöjd med hur vi hanterar dina synpunkter eller om du inte får innehåll som du har begärt i \
     en annan form:",
    "is responsible for enforcing the Act. You can complain to it if this site has accessibility \
     problems, if you are not happy with our response, or if you do not get content that you have \
     requested in a different format:",
);
pub(crate) const TESTED: Words = words("Så har webbplatsen testats", "How this site was tested");
pub(crate) const TESTED_SOFTWARE: Words = words(
    "Programvaran är byggd för att följa WCAG 2.1 på nivå AA. De som utvecklar den testar den \
     automatiskt med verktyget axe-core: de flesta slags sidor, på svenska och engelska, i ljusa \
     och mörka färger. Ett sådant test hittar bara en del av de brister som kan finnas.",
    "The software is designed to meet WCAG 2.1 level AA. Its developers run automated tests with \
     axe-core on most types of page, in Swedish and English, and in light and dark mode. Automated \
     tests can only find some accessibility problems.",
);
pub(crate) const REVIEWED: Words =
    words("Den senaste bedömningen av webbplatsen gjordes den", "This site was last assessed on");
pub(crate) const REVIEWED_BY: Words = words("av", "by");
pub(crate) const NOT_REVIEWED: Words = words(
    "Ingen har än granskat just den här webbplatsen, och programvaran har inte prövats av \
     personer som använder skärmläsare. Det kan därför finnas brister som vi inte känner till.",
    "This site has not yet had an accessibility review of its own, and the software has not been \
     tested by people who use screen readers. There may be problems we do not know about.",
);
pub(crate) const ESTIMATED: Words = words(
    "Tillgängligheten är uppskattad utan granskning, utifrån de automatiska testerna av \
     programvaran. Den bedömningen gjordes den",
    "Its accessibility has been estimated without a review, from the automated tests of the \
     software. That assessment was made on",
);
pub(crate) const UPDATED: Words =
    words("Redogörelsen uppdaterades senast den", "This statement was last updated on");

// The privacy notice

pub(crate) const PRIVACY_LEDE: Words = words(
    "Du kan läsa och söka här utan att någon registrerar vem du är.",
    "You can browse and search this site without anyone recording who you are.",
);
pub(crate) const COOKIES: Words = words("Kakor", "Cookies");
pub(crate) const COOKIES_LONG: Words = words(
    "Webbplatsen sätter ingen kaka när du läser och söker. Den som loggar in för att publicera får \
     en kaka som behövs för inloggningen. Den försvinner vid utloggning eller när webbläsaren \
     stängs.",
    "This site does not set cookies when you browse or search. Staff who sign in to share data get \
     one essential cookie that keeps them signed in. It is deleted when they sign out or close \
     their browser.",
);
pub(crate) const COOKIES_SSO: Words = words(
    "Den som loggar in med organisationens konto får dessutom en kortlivad kaka som skyddar \
     själva inloggningen.",
    "Staff who sign in with their work account also get a short-lived cookie that protects the \
     sign-in itself.",
);
pub(crate) const TABLE_CHOICE: Words = words(
    "Om du väljer hur tabeller ska visas minns webbläsaren valet tills du stänger fliken. Det \
     skickas inte till oss.",
    "If you choose how tables are displayed, your browser remembers that until you close the tab. \
     It is not sent to us.",
);
pub(crate) const LETTERS: Words = words("Det du skriver till oss", "Messages you send us");
pub(crate) const LETTERS_LONG: Words = words(
    "När du skickar en fråga eller ett önskemål sparar vi det du skriver. Personalen läser det \
     och kan publicera det, och då kopieras det till andra organisationer. För att en avsändare \
     inte ska kunna fylla inkorgen sparar vi också en kod för nätet du skriver från. Bara den här \
     webbplatsen kan räkna fram koden. Den tas bort när vi har hanterat ditt meddelande, senast \
     efter 90 dagar. Om vi svarar bara dig sparas din text med svaret i ett år.",
    "When you send us a question or request, we store your message. Our staff read it and may \
     publish it, in which case it is copied to other agencies. To stop one sender filling our \
     inbox, we also store a code for the network you sent it from. Only this site can calculate \
     that code. We delete it when we have dealt with your message, or after 90 days at the \
     latest. If we answer only you, your text stays with the answer for a year.",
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
    "Webbplatsen räknar hur ofta datamängder öppnas, filer hämtas och tabeller används, och vilka \
     sökningar som inte ger någon träff. Bara summor sparas. Ett sökord sparas bara om flera \
     personer har sökt på det, på minst fem olika dagar under en månad. Sökningar som liknar \
     personnummer, telefonnummer, e-postadresser eller webbadresser sparas aldrig. För att du \
     inte ska räknas två gånger samma dag finns en kod i serverns minne, uträknad ur din \
     IP-adress. Den sparas aldrig, kan inte kopplas till besök andra dagar och raderas varje \
     dygn. Summorna publiceras månad för månad.",
    "This site counts how often datasets are viewed, files are downloaded and tables are used, \
     and which searches find no results. We only store totals. We only store a search term if \
     several people searched for it on at least 5 different days in a month. We never store \
     searches that look like identity numbers, phone numbers, email addresses or web addresses. \
     To avoid counting you twice in one day, the server holds a code calculated from your IP \
     address in memory. This code is never saved, cannot be linked to your visits on other days \
     and is deleted every day. The totals are published each month.",
);
pub(crate) const NOT_COUNTED: Words = words(
    "Webbplatsen räknar inte hur datamängder används och sparar inga sökord.",
    "This site does not count the use of datasets, and stores no search terms.",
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
pub(crate) const STAFF: Words = words("Personal som loggar in", "Staff who sign in");
pub(crate) const STAFF_LONG: Words = words(
    "Varje ändring förs in i en logg med tidpunkt och namnet på den som gjorde den. Loggen är \
     inte öppen för besökare.",
    "Every change is recorded in a log, with the time and the name of whoever made it. Visitors \
     cannot see this log.",
);
pub(crate) const STAFF_SSO: Words = words(
    "Vid inloggning med organisationens konto får webbplatsen namn, konto-id och grupper från \
     inloggningstjänsten, men aldrig lösenordet. Inloggningen förs in i loggen med konto-id och \
     namn, eller användarnamn eller e-postadress om namn saknas. Grupperna loggas bara om ingen av \
     dem ger åtkomst.",
    "When staff sign in with their work account, this site gets their name, account ID and groups \
     from the sign-in service, but never their password. The sign-in is logged with the account ID \
     and the name, or the user name or email address if there is no name. The groups are logged \
     only if none of them gives access.",
);
pub(crate) const NAMES: Words =
    words("Namn i beskrivningar och filer", "Names in descriptions and files");
pub(crate) const NAMES_LONG: Words = words(
    "En beskrivning eller en publicerad fil kan innehålla personuppgifter, till exempel namnet på en \
     kontaktperson. Den som publicerar ansvarar för uppgifterna och kan ändra eller ta bort dem. \
     Beskrivningar och de första raderna i varje tabell kopieras till alla organisationer i \
     nätverket, och de kan också ha kopior av hela filer. Kopiorna raderas när de får veta att \
     något har tagits bort. Det som någon redan har laddat ner kan vi inte ta tillbaka.",
    "A description or a shared file may include personal data, such as the name of a contact. Its \
     publisher is responsible for that data and can change or remove it. Descriptions and the \
     first rows of each table are copied to every agency in the federation, and they may also \
     hold copies of whole files. They delete their copies when they learn of a removal. We cannot \
     take back anything that has already been downloaded.",
);
