//! Texts for the dataset form.

use dela_catalogue::language::{Words, words};

// The page

pub(crate) const EDIT_TITLE: Words = words("Ändra datamängden", "Edit the dataset");
pub(crate) const LEAD: Words = words(
    "Fyll i det du vet. Fält som är märkta med * måste fyllas i. Ingenting publiceras förrän du \
     har sett hur det blir.",
    "Fill in what you know. Fields marked * are required. Nothing is published until you have seen \
     a preview.",
);
pub(crate) const HAS_FILE: Words =
    words("Har du en fil? Börja med den.", "If you have a file, start with it.");
pub(crate) const PREVIEW: Words = words("Granska före publicering", "Review before publishing");
pub(crate) const FAULTS: Words = words("Rätta det här först", "There is a problem");
pub(crate) const FAULTS_TITLE: Words = words("Fel: ", "Error: ");
pub(crate) const KEPT: Words =
    words("Uppgifter som inte ändras här", "Information you cannot edit here");
pub(crate) const KEPT_TEXT: Words = words(
    "Formuläret har inga fält för det här. Det finns kvar som det är när du sparar.",
    "This form has no fields for this information. It will not change when you save.",
);
pub(crate) const KEPT_HERE: Words = words("st, ändras inte här", "in total, cannot be edited here");
pub(crate) const GONE: Words = words("Utkastet finns inte kvar", "The draft has expired");
pub(crate) const GONE_TEXT: Words = words(
    "Bara de senaste utkasten sparas, och bara så länge du är inloggad. Börja om från \
     datamängden.",
    "The node only keeps the latest drafts, and only while you are signed in. Start again from the \
     dataset.",
);
pub(crate) const MOVED: Words = words(
    "Någon annan har ändrat datamängden sedan du öppnade den",
    "Someone else has changed the dataset since you opened it",
);
pub(crate) const MOVED_TEXT: Words = words(
    "Ingenting har publicerats. Öppna datamängden igen och gör om ändringen.",
    "Nothing has been published. Open the dataset and make your changes again.",
);

// Sections

pub(crate) const ABOUT: Words = words("Ämnen och nyckelord", "Themes and keywords");
pub(crate) const WHERE: Words = words("Var finns data?", "Where is the data?");
pub(crate) const WHEN: Words = words("Tid och plats", "Time and place");
pub(crate) const ISSUER_HINT: Words = words(
    "Uppgifterna föreslås också för nästa datamängd.",
    "These details will also be suggested for your next dataset.",
);
pub(crate) const ISSUER_EDIT_HINT: Words = words(
    "En ändring här gäller bara den här datamängden.",
    "A change here applies only to this dataset.",
);
pub(crate) const MORE: Words =
    words("Webbsida, standard, språk och EU-regler", "Web page, standard, language and EU rules");
pub(crate) const OPEN_TO_ALL: Words = words(
    "Alla kan ladda ner filen när du har publicerat.",
    "Anyone can download the file once you publish.",
);
pub(crate) const SHARED_HERE: Words =
    words("De här filerna publiceras på webbplatsen:", "These files are published on this site:");
pub(crate) const SHARED_HERE_HINT: Words = words(
    "Lägg bara till en webbadress om uppgifterna också finns någon annanstans.",
    "Only add a web address if the data is also available somewhere else.",
);
pub(crate) const IN_ENGLISH: Words = words("Översättning till engelska", "English translation");
pub(crate) const IN_SWEDISH: Words = words("Översättning till svenska", "Swedish translation");

// Fields

pub(crate) const TITLE: Words = words("Titel", "Title");
pub(crate) const TITLE_SV: Words = words("Titel på svenska", "Title in Swedish");
pub(crate) const TITLE_EN: Words = words("Titel på engelska", "Title in English");
pub(crate) const TITLE_HINT: Words = words(
    "Ange vad uppgifterna gäller, till exempel Luftkvalitet i Sjövik.",
    "Say what the data is about, for example Air quality in Sjövik.",
);
pub(crate) const DESCRIPTION_SV: Words = words("Beskrivning på svenska", "Description in Swedish");
pub(crate) const DESCRIPTION_EN: Words = words("Beskrivning på engelska", "Description in English");
pub(crate) const DESCRIPTION_HINT: Words = words(
    "Vad innehåller datamängden, hur har uppgifterna samlats in och vad kan de användas till? \
     Några meningar räcker.",
    "What does the data contain, how was it collected, and what can it be used for? A few \
     sentences are enough.",
);
pub(crate) const KEYWORDS_SV: Words = words("Nyckelord på svenska", "Keywords in Swedish");
pub(crate) const KEYWORDS_EN: Words = words("Nyckelord på engelska", "Keywords in English");
pub(crate) const KEYWORDS_HINT: Words = words(
    "Ord som någon skulle söka på. Skriv ett per rad, eller med komma emellan.",
    "Words that people would search for. Write one per line, or put commas between them.",
);
pub(crate) const THEMES_HINT: Words = words(
    "Välj ett eller några. De hjälper den som bläddrar.",
    "Select one or more. Themes help people browse.",
);
pub(crate) const LICENCE_HINT: Words = words(
    "Licensen säger vad andra får göra. Utan licens vet ingen om de får använda data.",
    "The licence says what others are allowed to do. Without one, nobody knows whether they can \
     use the data.",
);
pub(crate) const CC0: Words =
    words("CC0 – inga villkor (rekommenderas)", "CC0 – no conditions (recommended)");
pub(crate) const CC0_HINT: Words = words(
    "Alla får använda, ändra och sprida data till vad som helst, utan att fråga och utan att ange \
     källa. Enklast för alla. Det går inte att ångra för den som redan har hämtat data.",
    "Anyone can use, change and share the data for any purpose, without asking and without naming \
     the source. This is simplest for everyone. You cannot undo it for people who already have the \
     data.",
);
pub(crate) const CC_BY: Words =
    words("CC BY 4.0 – källan ska anges", "CC BY 4.0 – name the source");
pub(crate) const CC_BY_HINT: Words = words(
    "Som CC0, men den som använder data måste ange er som källa. Blir krångligt när någon blandar \
     data från hundra kommuner.",
    "Like CC0, but people who use the data must name you as the source. This gets awkward when \
     someone combines data from a hundred municipalities.",
);
pub(crate) const CC_BY_SA: Words =
    words("CC BY-SA 4.0 – källa och samma licens", "CC BY-SA 4.0 – source, same licence");
pub(crate) const CC_BY_SA_HINT: Words = words(
    "Som CC BY, och den som bygger vidare måste använda samma licens. Hindrar många användningar, \
     och är inte tillåten för värdefulla datamängder.",
    "Like CC BY, but anyone who builds on the data must use the same licence. This rules out many \
     uses, and is not allowed for high-value datasets.",
);
pub(crate) const OTHER_LICENCE: Words = words("En annan licens", "Another licence");
pub(crate) const OTHER_LICENCE_HINT: Words = words(
    "Om kommersiell användning eller bearbetning är förbjuden räknas data inte som öppna. Välj \
     det här för att ange licensens webbadress.",
    "If commercial use or adaptation is not allowed, the data does not count as open. Choose this \
     to enter the web address of the licence.",
);
pub(crate) const LICENCE_OTHER: Words =
    words("Den andra licensens adress", "Web address of the other licence");
pub(crate) const NO_LICENCE: Words = words("Ingen licens angiven", "No licence stated");
pub(crate) const LICENCES_EXPLAINED: Words =
    words("Vad betyder licenserna?", "What do the licences mean?");
pub(crate) const LICENCE_MISSING: Words = words(
    "Du har inte valt någon licens, så ingen vet om uppgifterna får användas.",
    "You have not chosen a licence, so nobody will know whether they can use the data.",
);
pub(crate) const CHOOSE_LICENCE: Words = words("Välj en licens", "Choose a licence");
pub(crate) const ACCESS: Words = words("Vem får ta del av data?", "Who can access the data?");
pub(crate) const ACCESS_HINT: Words = words(
    "En fil kan bara publiceras om alla får ta del av den.",
    "A file can only be published if everyone can access it.",
);
pub(crate) const ACCESS_PUBLIC: Words = words("Alla", "Everyone");
pub(crate) const ACCESS_RESTRICTED: Words =
    words("Den som uppfyller vissa villkor", "People who meet certain conditions");
pub(crate) const ACCESS_NON_PUBLIC: Words = words(
    "Bara behöriga: beskrivningen är öppen, men data är det inte",
    "Only authorised people: the description is open, but the data is not",
);
pub(crate) const ACCESS_NOT_STATED: Words = words("Inte angivet", "Not stated");
pub(crate) const FREQUENCY: Words =
    words("Hur ofta uppdateras data?", "How often is the data updated?");
pub(crate) const NOT_STATED: Words = words("– välj –", "– choose –");
pub(crate) const ISSUED: Words = words("Publicerades först", "First published");
pub(crate) const MODIFIED: Words = words("Ändrades senast", "Last updated");
pub(crate) const DATE_HINT: Words = words(
    "År, månad eller dag: 2024, 2024-05 eller 2024-05-31.",
    "Year, month or day: 2024, 2024-05 or 2024-05-31.",
);
pub(crate) const PERIOD: Words =
    words("Vilken period gäller uppgifterna?", "What period does the data cover?");
pub(crate) const PERIODS: Words = words("Perioder", "Periods");
pub(crate) const PERIOD_START: Words = words("Från", "From");
pub(crate) const PERIOD_END: Words = words("Till", "To");
pub(crate) const PERIOD_END_HINT: Words =
    words("Lämna tomt om data fylls på hela tiden.", "Leave empty if data is still being added.");
pub(crate) const PLACES: Words =
    words("Vilket område gäller uppgifterna?", "What area does the data cover?");
pub(crate) const PLACES_SUMMARY: Words =
    words("Välj Sverige eller län", "Choose Sweden or counties");
pub(crate) const PLACE_OTHER: Words =
    words("Kommun eller annan plats", "Municipality or other place");
pub(crate) const PLACE_OTHER_HINT: Words = words(
    "Namnet, till exempel Sjövik, eller platsens adress i GeoNames.",
    "Enter a name, for example Sjövik, or a GeoNames link.",
);
pub(crate) const CONTACT_HINT: Words = words(
    "Ange hellre en funktion än en person. Den finns kvar när någon byter tjänst.",
    "Give a team rather than a person, so the details stay correct when someone changes jobs.",
);
pub(crate) const CONTACT_NAME: Words = words("Namn", "Name");
pub(crate) const CONTACT_NAME_HINT: Words =
    words("Lämna tomt för att visa e-postadressen.", "Leave empty to show the email address.");
pub(crate) const CONTACTS: Words = words("Kontakter", "Contacts");
pub(crate) const CONTACT_EMAIL: Words = words("E-post", "Email");
pub(crate) const CONTACT_TELEPHONE: Words = words("Telefon", "Phone");
pub(crate) const PUBLISHER_NAME: Words = words("Organisationens namn", "Name of your agency");
pub(crate) const PUBLISHER_NUMBER_HINT: Words = words(
    "Tio siffror. Den nationella portalen känner igen er på numret.",
    "This has 10 digits. The national portal uses it to identify your agency.",
);
pub(crate) const PUBLISHER_TYPE: Words =
    words("Vilken typ av organisation är ni?", "What type of organisation are you?");
pub(crate) const LANGUAGES: Words =
    words("Vilket språk är uppgifterna på?", "What language is the data in?");
pub(crate) const SWE: Words = words("Svenska", "Swedish");
pub(crate) const ENG: Words = words("Engelska", "English");
pub(crate) const HIGH_VALUE: Words =
    words("Är det en värdefull datamängd enligt EU?", "Is it a high-value dataset under EU law?");
pub(crate) const HIGH_VALUE_HINT: Words = words(
    "Lagen gäller vissa data, till exempel adresser, byggnader och väder. Är du osäker? Vilka data \
     det är står i bilagan till EU:s förordning 2023/138.",
    "The law covers certain data, such as addresses, buildings and weather. Not sure? The annex to \
     EU regulation 2023/138 lists what is covered.",
);
pub(crate) const HIGH_VALUE_NO: Words = words("Nej, eller vet inte", "No, or not sure");
pub(crate) const HIGH_VALUE_WHOLE: Words = words("Kategorier", "Categories");
pub(crate) const HIGH_VALUE_PARTS: Words = words("Delar av kategorierna", "Subcategories");
pub(crate) const LANDING_PAGE: Words =
    words("Webbsida om datamängden", "Web page about the dataset");
pub(crate) const CONFORMS_TO: Words = words(
    "Standard eller specifikation som data följer",
    "Standard or specification that the data follows",
);
pub(crate) const CONFORMS_TO_HINT: Words = words(
    "Adressen till specifikationen, om det finns en.",
    "The web address of the specification, if there is one.",
);

// Distributions

pub(crate) const DISTRIBUTION: Words = words("Fil eller tjänst", "File or service");
pub(crate) const ADD_DISTRIBUTION: Words =
    words("Lägg till en fil eller tjänst", "Add a file or service");
pub(crate) const REMOVE_DISTRIBUTION: Words = words("Ta bort", "Remove");
pub(crate) const ACCESS_URL: Words = words("Webbadress", "Web address");
pub(crate) const ACCESS_URL_HINT: Words = words(
    "Där data kan hämtas eller läsas: en fil, en sida eller ett API.",
    "Where people can get or read the data: a file, a page or an API.",
);
pub(crate) const DOWNLOAD_URL: Words = words("Adress direkt till filen", "Direct link to the file");
pub(crate) const DOWNLOAD_URL_HINT: Words = words(
    "Om det är en fil som kan laddas ner. Får vara samma adress.",
    "Only for files that can be downloaded. This can be the same as the web address.",
);
pub(crate) const D_TITLE_SV: Words = words("Namn på svenska", "Name in Swedish");
pub(crate) const D_TITLE_EN: Words = words("Namn på engelska", "Name in English");
pub(crate) const D_DESCRIPTION: Words =
    words("Vad innehåller filen eller tjänsten?", "What does the file or service contain?");
pub(crate) const D_DESCRIPTION_SV: Words =
    words("Vad innehåller den? På svenska", "What does it contain? In Swedish");
pub(crate) const D_DESCRIPTION_EN: Words =
    words("Vad innehåller den? På engelska", "What does it contain? In English");
pub(crate) const D_LICENCE: Words =
    words("Licens för just den här", "Licence for this file or service");
pub(crate) const D_SAME: Words = words("Samma som datamängden", "Same as the dataset");
pub(crate) const D_MORE: Words = words("Mer om den här", "More about this file or service");
pub(crate) const AVAILABILITY: Words =
    words("Hur länge finns den kvar?", "How long will it be available?");
pub(crate) const STABLE: Words = words(
    "Länge: adressen ändras inte i första taget",
    "Long term: the address is unlikely to change",
);
pub(crate) const AVAILABLE: Words = words("Tills vidare", "Until further notice");
pub(crate) const TEMPORARY: Words = words("Tillfälligt", "Temporarily");
pub(crate) const EXPERIMENTAL: Words = words("På försök", "As a trial");

// Faults

pub(crate) const MISSING: Words = words("Måste fyllas i", "Fill in this field");
pub(crate) const MISSING_TITLE: Words = words("Skriv en titel", "Enter a title");
pub(crate) const MISSING_DESCRIPTION: Words = words("Skriv en beskrivning", "Enter a description");
pub(crate) const MISSING_ADDRESS: Words =
    words("Skriv webbadressen där data finns", "Enter the web address of the data");
pub(crate) const MISSING_LICENCE: Words =
    words("Skriv adressen till licensen", "Enter the web address of the licence");
pub(crate) const MISSING_EMAIL: Words =
    words("Skriv en e-postadress till kontakten", "Enter an email address for the contact");
pub(crate) const MISSING_PUBLISHER: Words =
    words("Skriv organisationens namn", "Enter the name of your agency");
pub(crate) const MISSING_PUBLISHER_TYPE: Words =
    words("Välj typ av organisation", "Choose the type of organisation");
pub(crate) const WEB_ADDRESS: Words = words(
    "Skriv en webbadress, till exempel https://data.kommun.example/cyklar.csv",
    "Enter a web address, for example https://data.agency.example/bicycles.csv",
);
pub(crate) const EMAIL: Words = words(
    "Skriv en e-postadress, till exempel data@kommun.example",
    "Enter an email address, for example data@agency.example",
);
pub(crate) const TELEPHONE: Words = words("Skriv ett telefonnummer", "Enter a phone number");
pub(crate) const DATE: Words = words(
    "Skriv ett år, en månad eller en dag: 2024, 2024-05 eller 2024-05-31",
    "Enter a year, a month or a day: 2024, 2024-05 or 2024-05-31",
);
pub(crate) const ENDS_BEFORE: Words =
    words("Skriv ett slut som kommer efter början", "The end date must be after the start date");
pub(crate) const UNKNOWN: Words = words("Välj något ur listan", "Select an option from the list");
pub(crate) const NUMBER: Words =
    words("Kontrollera numret. Det ska ha tio siffror", "Check the number. It must have 10 digits");
pub(crate) const TOO_LONG: Words = words(
    "Korta texten. Högsta antalet tecken:",
    "Shorten the text. Maximum number of characters:",
);
pub(crate) const TOO_MANY: Words = words("För många. Högsta antalet:", "Too many. Maximum:");
pub(crate) const TAKEN: Words = words(
    "En annan av era datamängder har redan den titeln. Ändra den datamängden i stället, eller välj \
     en annan titel",
    "Another of your datasets already has that title. Edit that dataset instead, or choose another \
     title",
);
pub(crate) const TOO_MUCH: Words = words(
    "Fälten är för långa tillsammans. Korta texterna",
    "The fields are too long in total. Shorten the texts",
);

// Preview

pub(crate) const PREVIEW_TITLE: Words = words("Så här blir det", "Preview");
pub(crate) const PREVIEW_LEAD: Words =
    words("Ingenting är publicerat än.", "Nothing has been published yet.");
pub(crate) const PUBLISH: Words = words("Publicera", "Publish");
pub(crate) const CHANGE: Words = words("Tillbaka och ändra", "Go back and edit");
pub(crate) const CREATOR: Words = words("Producent", "Creator");
pub(crate) const RIGHTS: Words = words("Rättigheter", "Rights");
pub(crate) const MORE_DISTRIBUTIONS: Words =
    words("Fler filer och tjänster", "More files and services");
pub(crate) const NO_DISTRIBUTIONS: Words =
    words("Inga filer eller tjänster är angivna.", "No files or services are listed.");
pub(crate) const ACCESS_SHORT: Words = words("Åtkomst", "Access");
pub(crate) const FREQUENCY_SHORT: Words = words("Uppdateras", "Update frequency");
pub(crate) const LANGUAGES_SHORT: Words = words("Språk", "Language");
pub(crate) const HAS_IDENTITY_NUMBER: Words = words(
    "Beskrivningen innehåller ett personnummer, här eller i ett annat fält. Ta bort det.",
    "The description contains a personal identity number, here or in another field. Remove it.",
);
