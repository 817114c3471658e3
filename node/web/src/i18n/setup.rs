//! Texts for the first steps and the agency's details.

use dela_catalogue::language::{Words, words};

// The first steps

pub(crate) const FIRST_STEPS: Words = words("Kom igång", "Get started");
pub(crate) const FIRST_STEPS_TEXT: Words =
    words("Fyra steg, i vilken ordning du vill.", "Four steps, in any order.");
pub(crate) const STEP_AGENCY: Words = words("Berätta vilka ni är", "Name your agency");
pub(crate) const STEP_DATA: Words = words("Publicera era första data", "Publish your first data");
pub(crate) const STEP_KEY: Words = words("Spara en återställningsnyckel", "Save a recovery key");
pub(crate) const STEP_COLLEAGUES: Words = words("Samarbeta med andra", "Work with others");
pub(crate) const IS_DONE: Words = words("Klart", "Done");
pub(crate) const EDIT: Words =
    words("Ändra uppgifter, logotyp och kontakt", "Change details, logo and contact");
pub(crate) const DATA_TEXT: Words = words(
    "Börja med en fil som ni redan har. Du får granska allt innan något publiceras.",
    "Start with a file you already have. You can review everything before it is published.",
);
pub(crate) const SEE_DATASETS: Words = words("Visa era datamängder", "Show your datasets");
pub(crate) const COLLEAGUES_TEXT: Words = words(
    "I ett nätverk syns era data på de andras webbplatser, och deras hos er. Gå med i ett som \
     redan finns, eller bjud in andra till ert eget.",
    "In a federation, your data appears on the other members' sites, and theirs on yours. Join an \
     existing one, or invite others to yours.",
);
pub(crate) const HAVE_INVITATION: Words = words("Gå med i ett nätverk", "Join a federation");
pub(crate) const SEE_FEDERATION: Words = words("Visa nätverket", "Show the federation");
pub(crate) const DISMISS: Words = words("Dölj guiden", "Hide this guide");

// The form

pub(crate) const TITLE: Words = words("Organisationens uppgifter", "Agency details");
pub(crate) const LEAD: Words = words(
    "Uppgifterna är offentliga och gäller så snart du har sparat.",
    "These details are public, and take effect as soon as you save them.",
);
pub(crate) const OPTIONAL: Words = words("(valfritt)", "(optional)");
pub(crate) const NAME: Words = words("Organisationens namn", "Agency name");
pub(crate) const NAME_HINT: Words = words(
    "Visas på webbplatsen och vid era datamängder, till exempel Havsviks kommun.",
    "Shown on the site and with your datasets, for example Havsviks kommun.",
);
pub(crate) const NUMBER_HINT: Words = words(
    "Tio siffror. Sveriges dataportal använder det.",
    "Ten digits. Sweden's data portal uses it.",
);
pub(crate) const EMAIL: Words = words("E-post för frågor", "Email for questions");
pub(crate) const EMAIL_HINT: Words =
    words("Helst en funktionsbrevlåda.", "Preferably a shared mailbox.");
pub(crate) const LOGO: Words = words("Logotyp", "Logo");
pub(crate) const LOGO_HINT: Words = words(
    "PNG, JPEG, GIF, SVG eller WebP, högst 200 kB.",
    "PNG, JPEG, GIF, SVG or WebP, up to 200 kB.",
);
pub(crate) const PRESENT_LOGO: Words = words("Nuvarande logotyp", "Current logo");
pub(crate) const REMOVE_LOGO: Words = words("Ta bort logotypen", "Remove the logo");
pub(crate) const KIND: Words = words("Typ av organisation", "Type of organisation");
pub(crate) const KIND_HINT: Words = words(
    "Anges som utgivarens typ i nya datamängder.",
    "Given as the publisher's type in new datasets.",
);
pub(crate) const KIND_AUTOMATIC: Words =
    words("Utgå från numret eller namnet", "Use the number or the name");
pub(crate) const CONTACT: Words = words("Kontaktsida", "Contact page");
pub(crate) const CONTACT_HINT: Words = words(
    "Adressen till en sida där besökare kan kontakta er.",
    "The address of a page where visitors can contact you.",
);
pub(crate) const DOMAIN_HINT: Words = words(
    "Till exempel havsvik.example. Rådet kan kontrollera den när ni ansöker till ett nätverk.",
    "For example havsvik.example. The council can check it when you apply to a federation.",
);
pub(crate) const FIXED: Words = words(
    "Går inte att ändra här. Den som sköter webbplatsen har angett inställningen",
    "This cannot be changed here. Whoever runs the server has given the setting",
);
pub(crate) const SAVED: Words =
    words("Organisationens uppgifter är sparade.", "The agency's details have been saved.");
pub(crate) const DELAYED: Words = words(
    "Webbplatsen kan inte publicera just nu. Ändringar av namn, nummer och typ publiceras \
     automatiskt så snart det går.",
    "The server cannot publish at the moment. Changes to the name, number and type will be \
     published automatically as soon as it can.",
);
pub(crate) const PORTAL_URL: Words = words("Adress för dataportal.se", "URL for dataportal.se");
pub(crate) const PORTAL_URL_TEXT: Words = words(
    "Andra når inte den här webbplatsen, så ett nav lämnar ut er katalog och era filer i ert \
     namn. Registrera en av de här adresserna hos portalen.",
    "Others cannot reach this server, so a hub serves your catalogue and files under your name. \
     Register one of these URLs with the portal.",
);
pub(crate) const PORTAL_URL_HUB: Words = words(
    "Byt ut HUB mot webbadressen till ett av nätverkets nav.",
    "Replace HUB with the web address of one of the federation's hubs.",
);
pub(crate) const OUTDATED_CARD: Words = words(
    "I nätverkets medlemslista står era tidigare uppgifter kvar tills rådet har godkänt de nya. \
     Kontakta någon i rådet.",
    "The federation's member list keeps your earlier details until the council has approved the \
     new ones. Contact a council member.",
);

// Errors

pub(crate) const NOT_SAVED: Words = words("Inget har sparats", "Nothing has been saved");
pub(crate) const INCOMPLETE: Words = words(
    "Hela formuläret kom inte fram. Gå tillbaka och försök igen.",
    "Part of the form did not arrive. Go back and try again.",
);
pub(crate) const LOGO_AGAIN: Words =
    words("Välj också logotypen igen.", "Please also choose the logo again.");
pub(crate) const NAME_NEEDED: Words =
    words("Skriv organisationens namn som vanlig text.", "Enter the agency's name as plain text.");
pub(crate) const TOO_LONG: Words = words(
    "Texten är för lång. Använd högst 200 tecken, eller färre om många är bokstäver som å, ä och \
     ö.",
    "The text is too long. Use at most 200 characters, or fewer if many are accented letters.",
);
pub(crate) const NUMBER_INVALID: Words =
    words("Skriv tio siffror, som NNNNNN-NNNN.", "Enter ten digits, as NNNNNN-NNNN.");
pub(crate) const NO_SUCH_NUMBER: Words = words(
    "Det här är inget giltigt organisationsnummer. Kontrollera siffrorna. Ett personnummer går \
     inte att använda.",
    "This is not a valid organisation number. Check the digits. You cannot use a personal \
     identity number.",
);
pub(crate) const EMAIL_INVALID: Words = words(
    "Skriv en enda e-postadress, som data@havsvik.example.",
    "Enter a single email address, such as data@havsvik.example.",
);
pub(crate) const KIND_INVALID: Words =
    words("Välj en typ i listan.", "Choose a type from the list.");
pub(crate) const CONTACT_INVALID: Words = words(
    "Skriv en webbadress, som https://havsvik.example/kontakt.",
    "Enter a web address, such as https://havsvik.example/contact.",
);
pub(crate) const DOMAIN_INVALID: Words =
    words("Skriv en domän, som havsvik.example.", "Enter a domain, such as havsvik.example.");
pub(crate) const LOGO_INVALID: Words = words(
    "Filen är ingen bild som kan visas. Spara logotypen som PNG, JPEG, GIF, SVG eller WebP.",
    "The file is not an image that can be shown. Save the logo as PNG, JPEG, GIF, SVG or WebP.",
);
pub(crate) const LOGO_TOO_LARGE: Words = words(
    "Bilden är större än 200 kB. Välj en mindre version: 400 pixlars bredd räcker.",
    "The image is larger than 200 kB. Choose a smaller version: 400 pixels wide is enough.",
);
pub(crate) const IS_FIXED: Words = words(
    "Värdet bestäms av webbplatsens inställningar och går inte att ändra här.",
    "The server's settings decide this value, so it cannot be changed here.",
);
pub(crate) const LICENCE: Words = words("Katalogens licens", "Catalogue licence");
pub(crate) const LICENCE_HINT: Words = words(
    "Dataportal.se kräver CC0 för beskrivningarna, och ert organisationsnummer. Era data har \
     egna licenser.",
    "Dataportal.se requires CC0 for the descriptions, and your organisation number. Your data \
     have their own licences.",
);
pub(crate) const CC0: Words =
    words("CC0: beskrivningarna får användas fritt", "CC0: anyone may use the descriptions");
pub(crate) const NO_PORTAL: Words = words(
    "Ingen: vi levererar inte till dataportal.se",
    "None: we do not deliver to dataportal.se",
);
pub(crate) const LICENCE_INVALID: Words =
    words("Välj ett av alternativen.", "Choose one of the options.");
pub(crate) const UNDECIDED: Words = words("Inte bestämt än", "Not decided yet");

// The look of the site

pub(crate) const LOOK: Words = words("Webbplatsens utseende", "The look of the site");
pub(crate) const WELCOME: Words = words("Välkomsttext", "Welcome text");
pub(crate) const WELCOME_HINT: Words = words(
    "En eller två meningar, på högst 200 tecken, som står överst på startsidan.",
    "One or two sentences, of at most 200 characters, at the top of the start page.",
);
pub(crate) const ACCENT: Words = words("Färg", "Colour");
pub(crate) const ACCENT_HINT: Words = words(
    "Färgen på knappar, länkar och diagram. Skriv koden från er grafiska profil, till exempel #8b1a2b.",
    "The colour of buttons, links and charts. Enter its code from your visual identity, such as #8b1a2b.",
);
pub(crate) const ACCENT_INVALID: Words = words(
    "Skriv färgens kod med sex tecken, till exempel #8b1a2b",
    "Enter the colour's code with six characters, such as #8b1a2b",
);
pub(crate) const ACCENT_PALE: Words = words(
    "Färgen är för ljus för att text ska gå att läsa. Välj en mörkare",
    "The colour is too light for text to be readable. Choose a darker one",
);
pub(crate) const TILES: Words = words("Bakgrundskarta", "Background map");
pub(crate) const TILES_HINT: Words = words(
    "Ger kartorna gator när en besökare ber om det, och då ser servern besökarens IP-adress. Skriv \
     OpenStreetMap, eller adressen till era kartrutor, till exempel \
     https://karta.kommun.example/{z}/{x}/{y}.png. Lämna tomt för kartor utan gator.",
    "Gives maps streets when a visitor asks, and the server then sees the visitor's IP address. Enter \
     OpenStreetMap, or the URL of your own tiles, such as https://maps.agency.example/{z}/{x}/{y}.png. \
     Leave it empty for maps without streets.",
);
pub(crate) const TILES_INVALID: Words = words(
    "Skriv OpenStreetMap, eller en adress som börjar med https:// och innehåller {z}, {x} och {y}, men inga andra klamrar",
    "Enter OpenStreetMap, or a URL that begins with https:// and contains {z}, {x} and {y}, but no other braces",
);
pub(crate) const TILES_CREDIT: Words =
    words("Bakgrundskartans källa", "Source of the background map");
pub(crate) const TILES_CREDIT_HINT: Words = words(
    "Visas med gatorna, och behövs om ni har egna kartrutor.",
    "It is shown with the streets, and is needed for your own tiles.",
);
pub(crate) const TILES_CREDIT_NEEDED: Words = words(
    "Skriv vem som står bakom bakgrundskartan, till exempel © Sjöviks kommun",
    "Enter who provides the background map, such as © Sjöviks kommun",
);
