//! Texts for the admin pages.
//!
//! They are written for the people who look after a municipality's data, not for metadata
//! specialists.

use dela_catalogue::language::{Words, words};

pub(in crate::http::page) mod form;

// Menu and frame

pub(in crate::http::page) const NAME: Words = words("Dela data", "Share data");
pub(in crate::http::page) const MENU: Words = words("Meny för Dela data", "Share data menu");
pub(in crate::http::page) const OVERVIEW: Words = words("Översikt", "Overview");
pub(in crate::http::page) const OWN: Words = words("Våra datamängder", "Our datasets");
pub(in crate::http::page) const NEW: Words = words("Ny datamängd", "New dataset");
pub(in crate::http::page) const IMPORT: Words = words("Läs in en katalog", "Import a catalogue");
pub(in crate::http::page) const SOURCES: Words = words("Källor", "Sources");
pub(in crate::http::page) const SIGN_OUT: Words = words("Logga ut", "Sign out");
pub(in crate::http::page) const BACK: Words = words("Tillbaka", "Back");
pub(in crate::http::page) const CANCEL: Words = words("Avbryt", "Cancel");

// Signing in

pub(in crate::http::page) const SIGN_IN_LEAD: Words = words(
    "Här lägger organisationens egna medarbetare in och ändrar datamängder. Logga in med din \
     nyckel. Den som sköter noden delar ut dem.",
    "Agency staff can add and edit datasets here. Sign in with your token. You can get one from \
     the person who runs the node.",
);
pub(in crate::http::page) const TOKEN: Words = words("Inloggningsnyckel", "Token");
pub(in crate::http::page) const TOKEN_FILE: Words = words(
    "Nyckeln finns i den här filen på datorn:",
    "The token is in this file on this computer:",
);
pub(in crate::http::page) const TOKEN_ASK: Words = words(
    "Fråga den som sköter noden. Hens egen nyckel finns i filen token i nodens datamapp.",
    "Ask the person who runs the node. Their own token is in the file named token in the node's \
     data folder.",
);
pub(in crate::http::page) const TOKEN_USE: Words = words(
    "Den som har nyckeln kan publicera i organisationens namn. Lämna den inte vidare. Den sparas \
     inte i webbläsaren. Du loggas ut om du inte gör något på fyra timmar och när noden startas \
     om.",
    "Anyone who has the token can publish in your agency's name, so do not share it. It is not \
     stored in your browser. You will be signed out after 4 hours of inactivity, or when the node \
     restarts.",
);
pub(in crate::http::page) const SIGN_IN: Words = words("Logga in", "Sign in");
pub(in crate::http::page) const WRONG_TOKEN: Words =
    words("Nyckeln stämmer inte", "The token is not correct");
pub(in crate::http::page) const WRONG_TOKEN_TEXT: Words = words(
    "Kontrollera att du har kopierat hela raden i filen och ingenting annat.",
    "Check that you copied the whole line from the file and nothing else.",
);
pub(in crate::http::page) const TOO_MANY_TRIES: Words =
    words("För många försök", "Too many attempts");
pub(in crate::http::page) const TOO_MANY_TRIES_TEXT: Words = words(
    "Nyckeln har varit fel för många gånger. Vänta tio minuter och försök igen.",
    "An incorrect token has been entered too many times. Wait 10 minutes and try again.",
);
pub(in crate::http::page) const LACKS_ROLE: Words =
    words("Din nyckel räcker inte till det här", "Your token does not allow this");
pub(in crate::http::page) const TAKES_PUBLISH: Words = words(
    "Det kräver en nyckel med rollen publish. Den som sköter noden kan ge dig en. Ingenting har \
     ändrats.",
    "You need a token with the publish role. The person who runs the node can give you one. \
     Nothing has changed.",
);
pub(in crate::http::page) const TAKES_GOVERN: Words = words(
    "Det kräver en nyckel med rollen govern. Den som sköter noden kan ge dig en. Ingenting har \
     ändrats.",
    "You need a token with the govern role. The person who runs the node can give you one. Nothing \
     has changed.",
);
pub(in crate::http::page) const ONLY_READS: Words = words(
    "Med din nyckel kan du se allt här, men inte ändra något.",
    "Your token lets you view these pages but not make changes.",
);
pub(in crate::http::page) const SIGNED_OUT: Words = words("Du är utloggad", "You are signed out");
pub(in crate::http::page) const SIGNED_OUT_TEXT: Words = words(
    "Logga in igen. Om du höll på att skriva något: gå bakåt i webbläsaren, kopiera texten och \
     logga in i en annan flik först.",
    "Sign in again. If you were filling in a form, go back in your browser and copy your text \
     first, then sign in using another tab.",
);
pub(in crate::http::page) const DONE_SIGNED_OUT: Words =
    words("Du är utloggad.", "You are signed out.");
pub(in crate::http::page) const FOREIGN: Words =
    words("Formuläret togs inte emot", "The form was not accepted");
pub(in crate::http::page) const FOREIGN_TEXT: Words = words(
    "Det skickades inte från den här sidan, eller var för gammalt. Ingenting har ändrats. Öppna \
     sidan igen och försök en gång till.",
    "The form has expired or was not sent from this site. Nothing has changed. Reload the page and \
     try again.",
);
pub(in crate::http::page) const TOO_LARGE: Words =
    words("Filen är för stor", "The file is too large");
pub(in crate::http::page) const TOO_LARGE_TEXT: Words = words(
    "Ingenting har ändrats. En fil får vara högst 64 MiB.",
    "Nothing has changed. The file must be 64 MiB or smaller.",
);

// Overview

pub(in crate::http::page) const NEW_TEXT: Words = words(
    "Beskriv en datamängd i ett formulär. Du behöver inte kunna något om metadata.",
    "Describe a dataset in a form. You do not need to know anything about metadata.",
);
pub(in crate::http::page) const OWN_TEXT: Words = words(
    "Sök, ändra och återkalla det som organisationen har publicerat.",
    "Search, edit and withdraw your agency's datasets.",
);
pub(in crate::http::page) const IMPORT_TEXT: Words = words(
    "Har ni redan en katalog, i en fil eller på en webbadress? Se vad som skulle ändras innan du \
     läser in den.",
    "Import an existing catalogue from a file or a web address. You can review the changes first.",
);
pub(in crate::http::page) const SOURCES_TEXT: Words = words(
    "Låt noden hämta katalogen själv och hålla den aktuell.",
    "Let the node fetch your catalogue and keep it up to date.",
);

// Own datasets

pub(in crate::http::page) const SEARCH_OWN: Words =
    words("Sök bland våra datamängder", "Search our datasets");
pub(in crate::http::page) const SEARCH: Words = words("Sök", "Search");
pub(in crate::http::page) const NOTHING_OWN: Words = words("Inga träffar.", "No results.");
pub(in crate::http::page) const NONE_OWN: Words = words(
    "Organisationen har inte publicerat något än.",
    "Your agency has not published anything yet.",
);
pub(in crate::http::page) const CHANGE: Words = words("Ändra", "Edit");
pub(in crate::http::page) const WITHDRAW: Words = words("Återkalla", "Withdraw");
pub(in crate::http::page) const NEXT_PAGE: Words = words("Nästa sida", "Next page");
pub(in crate::http::page) const CHANGED_AT: Words = words("Ändrad", "Updated");
pub(in crate::http::page) const FOUND: Words = words("Antal:", "Total:");
pub(in crate::http::page) const PUBLISHED: Words = words(
    "Publicerad. Det brukar ta några sekunder innan andra noder har den.",
    "Published. It usually takes a few seconds to reach other nodes.",
);
pub(in crate::http::page) const UNCHANGED: Words = words(
    "Du hade inte ändrat något, så inget nytt publicerades.",
    "You had not changed anything, so nothing new was published.",
);
pub(in crate::http::page) const VIEW: Words = words("Visa datamängden", "View the dataset");
pub(in crate::http::page) const KEPT_BY_SOURCE: Words = words(
    "Datamängden kommer från en källa. Nästa gång källan läses blir den som i källan igen. Ändra \
     den i källan i stället.",
    "This dataset comes from a source. Your changes will be overwritten the next time the source \
     is read. Edit it at the source instead.",
);

// Withdrawing

pub(in crate::http::page) const WITHDRAW_TITLE: Words =
    words("Återkalla datamängden?", "Withdraw the dataset?");
pub(in crate::http::page) const WITHDRAW_TEXT: Words = words(
    "Datamängden försvinner ur sökningen på alla noder. En återkallelse går inte att ta tillbaka, \
     men du kan publicera datamängden på nytt. Uppladdade filer flyttas till papperskorgen.",
    "The dataset will be removed from search results on all nodes. You cannot reverse a \
     withdrawal, but you can publish the dataset again. Uploaded files move to the trash.",
);
pub(in crate::http::page) const WITHDRAW_UNDO: Words =
    words("Du kan ångra dig i 30 sekunder.", "You will have 30 seconds to undo this.");
pub(in crate::http::page) const REASON: Words = words("Varför? (frivilligt)", "Reason (optional)");
pub(in crate::http::page) const REASON_HINT: Words = words(
    "Visas för den som letar efter datamängden. Till exempel: Ersatt av nya mätningar.",
    "Shown to anyone who looks for the dataset. For example: Replaced by new measurements.",
);
pub(in crate::http::page) const PENDING: Words =
    words("Väntar på att återkallas", "Waiting to be withdrawn");
pub(in crate::http::page) const DUE: Words = words("Tas bort om", "Will be withdrawn in");
pub(in crate::http::page) const SECONDS: Words = words("sekunder", "seconds");
pub(in crate::http::page) const DUE_HINT: Words =
    words("Ladda om sidan för att se hur det gick.", "Reload the page to see the result.");
pub(in crate::http::page) const SIGNING: Words =
    words("Återkallas just nu.", "Being withdrawn now.");
pub(in crate::http::page) const INTERRUPTED: Words = words(
    "Noden startades om innan återkallelsen hann gå ut. Datamängden är fortfarande publicerad. \
     Välj om du vill behålla eller återkalla den.",
    "The node restarted before the withdrawal was sent. The dataset is still published. Choose \
     whether to keep it or withdraw it.",
);
pub(in crate::http::page) const FAILED: Words = words(
    "Det gick inte att återkalla datamängden. Den är fortfarande publicerad.",
    "The dataset could not be withdrawn. It is still published.",
);
pub(in crate::http::page) const UNDO: Words = words("Ångra", "Undo");
pub(in crate::http::page) const KEEP: Words = words("Behåll den", "Keep it");
pub(in crate::http::page) const WITHDRAW_AFTER_ALL: Words =
    words("Återkalla ändå", "Withdraw anyway");
pub(in crate::http::page) const UNDONE: Words = words(
    "Ångrat. Datamängden är fortfarande publicerad.",
    "Withdrawal cancelled. The dataset is still published.",
);
pub(in crate::http::page) const TOO_LATE: Words = words(
    "För sent: återkallelsen har redan gått ut. Du kan publicera datamängden igen.",
    "The withdrawal has already been sent and cannot be cancelled. You can publish the dataset \
     again.",
);

// Import

pub(in crate::http::page) const IMPORT_LEAD: Words = words(
    "Katalogen jämförs med det ni har publicerat. Ingenting ändras förrän du har sett skillnaden \
     och bekräftat den. Sedan väljer du om det som saknas i den nya katalogen ska återkallas eller \
     ligga kvar. Det som kommer från en källa ligger alltid kvar.",
    "The catalogue is compared with your published datasets. Nothing changes until you have \
     reviewed and confirmed the differences. You then choose whether to withdraw or keep anything \
     that is missing from the new catalogue. Datasets that come from a source are always kept.",
);
pub(in crate::http::page) const FROM_FILE: Words = words("Från en fil", "From a file");
pub(in crate::http::page) const FILE: Words = words("Fil", "File");
pub(in crate::http::page) const FILE_HINT: Words = words(
    "DCAT som Turtle, RDF/XML eller JSON-LD, eller en export från CKAN. Högst 64 MiB.",
    "DCAT as Turtle, RDF/XML or JSON-LD, or a CKAN export. Maximum 64 MiB.",
);
pub(in crate::http::page) const FROM_ADDRESS: Words =
    words("Från en webbadress", "From a web address");
pub(in crate::http::page) const ADDRESS: Words = words("Webbadress", "Web address");
pub(in crate::http::page) const ADDRESS_HINT: Words = words(
    "Till exempel https://data.kommun.example/katalog.rdf. Noden hämtar den.",
    "For example https://data.agency.example/catalogue.rdf. The node fetches it.",
);
pub(in crate::http::page) const COMPARE: Words = words("Läs in och jämför", "Read and compare");
pub(in crate::http::page) const NO_FILE: Words =
    words("Välj en fil att läsa in.", "Choose a file to import.");
pub(in crate::http::page) const NO_ADDRESS: Words = words(
    "Skriv en adress som börjar med https:// eller http:// och leder till en webbserver.",
    "Enter a web address that starts with https:// or http:// and points to a web server.",
);
pub(in crate::http::page) const UNREADABLE: Words =
    words("Katalogen kunde inte läsas", "The catalogue could not be read");
pub(in crate::http::page) const LINE: Words = words("Rad", "Line");
pub(in crate::http::page) const DIFFERENCE: Words =
    words("Det här skulle ändras", "What would change");
pub(in crate::http::page) const READ_FROM: Words = words("Inläst från", "Read from");
pub(in crate::http::page) const CREATED: Words = words("Nya", "New");
pub(in crate::http::page) const CHANGED: Words = words("Ändrade", "Changed");
pub(in crate::http::page) const WITHDRAWN: Words = words("Återkallade", "Withdrawn");
pub(in crate::http::page) const SAME: Words = words("Oförändrade", "Unchanged");
pub(in crate::http::page) const NOTHING_DIFFERS: Words = words(
    "Allt är redan som i katalogen. Det finns ingenting att göra.",
    "Everything already matches the catalogue. There is nothing to do.",
);
pub(in crate::http::page) const MORE_CHANGES: Words =
    words("och fler, som inte visas här", "and more, not shown here");
pub(in crate::http::page) const NOT_CARRIED: Words =
    words("Uppgifter som inte följer med", "Information that will not be imported");
pub(in crate::http::page) const NOT_CARRIED_TEXT: Words = words(
    "De hör inte till någon datamängd eller tjänst i katalogen.",
    "It does not belong to any dataset or service in the catalogue.",
);
pub(in crate::http::page) const SHRINKS: Words =
    words("Mycket skulle återkallas", "This would withdraw a large part of your catalogue");
pub(in crate::http::page) const SHRINKS_TEXT: Words = words(
    "Katalogen kanske inte är hel. Kontrollera listan noga.",
    "The catalogue may not be complete. Check the list carefully.",
);
pub(in crate::http::page) const SHRINK_MEANT: Words = words(
    "Ja, katalogen är hel. Återkalla allt som står under Återkallade.",
    "Yes, the catalogue is complete. Withdraw everything listed under Withdrawn.",
);
pub(in crate::http::page) const SHRINK_NEEDED: Words = words(
    "Kryssa i att katalogen är hel, eller avbryt.",
    "Tick the box to confirm that the catalogue is complete, or cancel.",
);
pub(in crate::http::page) const DO_IT: Words = words("Genomför ändringarna", "Apply the changes");
pub(in crate::http::page) const ADD_ONLY: Words = words(
    "Lägg till och ändra, men återkalla inget",
    "Add and update only, without withdrawing anything",
);
pub(in crate::http::page) const IMPORT_KEPT: Words = words(
    "Noden sparar jämförelsen i högst 15 minuter.",
    "The node keeps this comparison for up to 15 minutes.",
);
pub(in crate::http::page) const IMPORT_GONE: Words =
    words("Jämförelsen finns inte kvar", "The comparison has expired");
pub(in crate::http::page) const IMPORT_GONE_TEXT: Words = words(
    "Noden sparar bara den senaste, i högst 15 minuter. Läs in katalogen igen.",
    "The node only keeps the latest one, for up to 15 minutes. Import the catalogue again.",
);
pub(in crate::http::page) const IMPORT_MOVED: Words = words(
    "Något annat har ändrats sedan du såg skillnaden. Titta igen innan du bekräftar.",
    "Your catalogue has changed since you reviewed the differences. Check them again before you \
     confirm.",
);
pub(in crate::http::page) const IMPORT_DONE: Words =
    words("Klart. Så här blev det:", "Done. This is what changed:");

// Sources

pub(in crate::http::page) const SOURCES_LEAD: Words = words(
    "En källa är en adress som noden läser regelbundet. Det som är nytt där publiceras. Det som \
     försvinner därifrån återkallas först efter en tid, så att ett tillfälligt fel inte tömmer \
     katalogen.",
    "A source is a web address that the node reads regularly. New entries in the source are \
     published. Entries that disappear are only withdrawn after a delay, so that a temporary fault \
     does not empty your catalogue.",
);
pub(in crate::http::page) const NO_SOURCES: Words =
    words("Det finns inga källor än.", "There are no sources yet.");
pub(in crate::http::page) const ADD_SOURCE: Words = words("Lägg till en källa", "Add a source");
pub(in crate::http::page) const ADD: Words = words("Lägg till", "Add");
pub(in crate::http::page) const EVERY: Words =
    words("Hur ofta källan läses, i minuter", "How often to read the source, in minutes");
pub(in crate::http::page) const EVERY_UNIT: Words =
    words("5 till 43 200. 360 är var sjätte timme.", "5 to 43,200. 360 is every six hours.");
pub(in crate::http::page) const GRACE: Words = words(
    "Hur länge det som har försvunnit ligger kvar, i timmar",
    "How long to keep missing entries, in hours",
);
pub(in crate::http::page) const GRACE_UNIT: Words =
    words("0 till 2 160. 72 är tre dygn.", "0 to 2,160. 72 is three days.");
pub(in crate::http::page) const RUN: Words = words("Läs nu", "Read now");
pub(in crate::http::page) const ACCEPT: Words =
    words("Ja, ta bort det som saknas i källan", "Yes, withdraw the missing entries");
pub(in crate::http::page) const SAVE: Words = words("Spara", "Save");
pub(in crate::http::page) const PAUSED: Words =
    words("Läs inte källan automatiskt", "Do not read the source automatically");
pub(in crate::http::page) const REMOVE: Words = words("Ta bort källan", "Remove the source");
pub(in crate::http::page) const REMOVE_TEXT: Words = words(
    "Det som har kommit från källan ligger kvar, som om ni hade lagt in det själva.",
    "Datasets from this source will stay published, as if you had added them yourselves.",
);
pub(in crate::http::page) const REMOVE_SURE: Words = words("Ja, ta bort den", "Yes, remove it");
pub(in crate::http::page) const SOURCE_ADDED: Words = words(
    "Källan är tillagd och läses strax.",
    "The source has been added and will be read shortly.",
);
pub(in crate::http::page) const SOURCE_RUNS: Words = words(
    "Källan läses. Ladda om sidan om en stund.",
    "The source is being read. Reload the page in a moment.",
);
pub(in crate::http::page) const SOURCE_SAVED: Words = words("Sparat.", "Saved.");
pub(in crate::http::page) const SOURCE_REMOVED: Words =
    words("Källan är borttagen.", "The source has been removed.");
pub(in crate::http::page) const SOURCE_SETTINGS: Words =
    words("Ändra eller ta bort", "Change or remove");
pub(in crate::http::page) const LAST_READ: Words = words("Senast läst", "Last read");
pub(in crate::http::page) const NEXT_READ: Words = words("Läses nästa gång", "Next read");
pub(in crate::http::page) const NEVER: Words = words("aldrig", "never");
pub(in crate::http::page) const BY_HAND: Words = words("inte automatiskt", "not automatically");
pub(in crate::http::page) const RECORDS: Words = words("Poster", "Records");
pub(in crate::http::page) const LAST_ERROR: Words =
    words("Senaste försöket misslyckades", "The last attempt failed");
pub(in crate::http::page) const MANAGE: Words = words("Hantera källorna", "Manage sources");
pub(in crate::http::page) const NUMBER_NEEDED: Words =
    words("Skriv ett heltal inom gränserna.", "Enter a whole number within the limits.");

// What is found, and the score

pub(in crate::http::page) const CHECKED: Words = words("Granskning", "Checks");
pub(in crate::http::page) const IDENTITY_NUMBER: Words = words(
    "Texten innehåller ett personnummer. Ta bort det om det inte ska vara offentligt.",
    "The text contains a personal identity number. Remove it unless it is meant to be public.",
);
pub(in crate::http::page) const NO_FINDINGS: Words =
    words("Inga problem hittades.", "No problems found.");
pub(in crate::http::page) const TO_MEND: Words =
    words("Måste rättas för att följa DCAT-AP-SE", "Must be fixed to comply with DCAT-AP-SE");
pub(in crate::http::page) const TO_BETTER: Words =
    words("Kan bli bättre", "Suggested improvements");
pub(in crate::http::page) const SCORE: Words =
    words("Beskrivningens kvalitet", "Quality of the description");
pub(in crate::http::page) const OF: Words = words("av", "out of");
pub(in crate::http::page) const POINTS: Words = words("poäng", "points");
pub(in crate::http::page) const GAINS: Words =
    words("Det här ger mest", "What would improve it most");
pub(in crate::http::page) const UNCHECKED: Words = words(
    "poäng till är möjliga om adresserna svarar, men det har inte prövats",
    "more points are available if the links work, but they have not been tested",
);
pub(in crate::http::page) const MORE_FINDINGS: Words = words("fler", "more");
pub(in crate::http::page) const FILL_IN: Words = words("Fyll i:", "Fill in:");
pub(in crate::http::page) const REST: Words = words(
    "poäng kan formuläret inte ge. De beror på hur filer och format beskrivs",
    "points cannot be gained in the form. They depend on how files and formats are described",
);
