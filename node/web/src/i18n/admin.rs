//! Texts for the admin pages.
//!
//! They are written for the people who look after a municipality's data, not for metadata
//! specialists.

use dela_catalogue::language::{Words, words};

pub(crate) mod failures;
pub(crate) mod form;

// Menu and frame

pub(crate) const NAME: Words = words("Logga in", "Sign in");
pub(crate) const MENU: Words = words("Meny för personal", "Staff menu");
pub(crate) const OWN: Words = words("Våra data", "Our data");
pub(crate) const IMPORT: Words = words("Läs in en katalog", "Import a catalogue");
pub(crate) const SOURCES: Words = words("Källor", "Sources");
pub(crate) const SIGN_OUT: Words = words("Logga ut", "Sign out");
pub(crate) const BACK: Words = words("Tillbaka", "Back");
pub(crate) const CANCEL: Words = words("Avbryt", "Cancel");

// Signing in

pub(crate) const ONLY_READS: Words = words(
    "Du kan se allt här, men inte ändra något.",
    "You can view these pages but not make changes.",
);
pub(crate) const SIGNED_OUT: Words = words("Du är utloggad", "You are signed out");
pub(crate) const SIGNED_OUT_TEXT: Words = words(
    "Logga in igen. Om du höll på att skriva något: gå bakåt i webbläsaren, kopiera texten och \
     logga in i en annan flik först.",
    "Sign in again. If you were filling in a form, go back in your browser and copy your text \
     first, then sign in using another tab.",
);
pub(crate) const FOREIGN: Words = words("Formuläret togs inte emot", "The form was not accepted");
pub(crate) const FOREIGN_TEXT: Words = words(
    "Det skickades inte från den här sidan, eller var för gammalt. Ingenting har ändrats. Öppna \
     sidan igen och försök en gång till.",
    "The form has expired or was not sent from this site. Nothing has changed. Reload the page and \
     try again.",
);
pub(crate) const TOO_LARGE_TEXT: Words = words(
    "Ingenting har ändrats. En fil får vara högst 64 MB.",
    "Nothing has changed. The file must be 64 MiB or smaller.",
);

// Overview

// Own datasets

pub(crate) const SEARCH_OWN: Words = words("Sök bland våra datamängder", "Search our datasets");
pub(crate) const NOTHING_OWN: Words = words("Inga träffar.", "No results.");
pub(crate) const NONE_OWN: Words = words(
    "Organisationen har inte publicerat något än.",
    "Your agency has not published anything yet.",
);
pub(crate) const CHANGE: Words = words("Ändra", "Edit");
pub(crate) const WITHDRAW: Words = words("Avpublicera", "Withdraw");
pub(crate) const FOUND: Words = words("Antal:", "Total:");
pub(crate) const PUBLISHED: Words = words(
    "Publicerad. Det brukar ta några sekunder innan den syns hos andra i nätverket.",
    "Published. It usually takes a few seconds to reach the rest of the federation.",
);
pub(crate) const UNCHANGED: Words = words(
    "Du hade inte ändrat något, så inget nytt publicerades.",
    "You had not changed anything, so nothing new was published.",
);
pub(crate) const VIEW: Words = words("Visa datamängden", "View the dataset");
pub(crate) const KEPT_BY_SOURCE: Words = words(
    "Datamängden kommer från en källa. Dina ändringar skrivs över nästa gång källan läses. \
     Ändra den i källan i stället.",
    "This dataset comes from a source. Your changes will be overwritten the next time the \
     source is read. Edit it at the source instead.",
);

// Withdrawing

pub(crate) const WITHDRAW_TITLE: Words = words("Avpublicera datamängden?", "Withdraw the dataset?");
pub(crate) const WITHDRAW_TEXT: Words = words(
    "Datamängden slutar genast visas här och hos de andra i nätverket.",
    "The dataset will at once disappear from this site and from the others in the federation.",
);
pub(crate) const WITHDRAW_RESTORE: Words = words(
    "Därifrån kan du publicera dem igen, tillsammans med beskrivningen.",
    "From there you can publish them again, together with the description.",
);
pub(crate) const WITHDRAW_FINAL: Words = words(
    "Beskrivningen sparas inte. Om du ångrar dig måste du skriva den på nytt.",
    "The description is not kept. If you change your mind, you must enter it again.",
);
pub(crate) const IS_WITHDRAWN: Words =
    words("Datamängden är avpublicerad.", "The dataset has been withdrawn.");
pub(crate) const WITHDRAW_LINKED: Words = words(
    "Filer som har hämtats från datamängdens länkar avpubliceras här. Originalen påverkas \
     inte.",
    "Files that were fetched from the dataset's links will no longer be shared here. The \
     originals are not affected.",
);
pub(crate) const WITHDRAW_COPIES: Words = words(
    "Länkar till filerna och deras tabeller slutar fungera, och andra organisationer raderar \
     sina kopior när de får veta det. Det som någon redan har laddat ner går inte att ta \
     tillbaka.",
    "Links to the files and their tables will stop working, and other agencies delete their \
     copies when they learn of the withdrawal. Copies that people have already downloaded \
     cannot be recalled.",
);
pub(crate) const REASON: Words = words("Orsak (frivilligt)", "Reason (optional)");
pub(crate) const REASON_HINT: Words = words(
    "Visas för den som letar efter datamängden. Till exempel: Ersatt av nya mätningar.",
    "Shown to anyone who looks for the dataset. For example: Replaced by new measurements.",
);
pub(crate) const PENDING: Words = words("Väntar på att avpubliceras", "Waiting to be withdrawn");
pub(crate) const INTERRUPTED: Words = words(
    "Webbplatsen startades om innan avpubliceringn hann gå ut. Datamängden är fortfarande \
     publicerad. Välj om du vill behålla eller avpublicera den.",
    "The node restarted before the withdrawal was sent. The dataset is still published. Choose \
     whether to keep it or withdraw it.",
);
pub(crate) const FAILED: Words = words(
    "Det gick inte att avpublicera datamängden. Den är fortfarande publicerad.",
    "The dataset could not be withdrawn. It is still published.",
);
pub(crate) const KEEP: Words = words("Behåll den", "Keep it");
pub(crate) const UNDONE: Words = words(
    "Ångrat. Datamängden är fortfarande publicerad.",
    "Withdrawal cancelled. The dataset is still published.",
);
pub(crate) const TOO_LATE: Words = words(
    "För sent: avpubliceringn har redan gått ut. Du kan publicera datamängden igen.",
    "The withdrawal has already been sent and cannot be cancelled. You can publish the dataset \
     again.",
);

// Import

pub(crate) const IMPORT_LEAD: Words = words(
    "Katalogen jämförs med det ni har publicerat. Ingenting ändras förrän du har sett skillnaden \
     och bekräftat den. Sedan väljer du om det som saknas i den nya katalogen ska avpubliceras eller \
     ligga kvar. Det som kommer från en källa ligger alltid kvar.",
    "The catalogue is compared with your published datasets. Nothing changes until you have \
     reviewed and confirmed the differences. You then choose whether to withdraw or keep anything \
     that is missing from the new catalogue. Datasets that come from a source are always kept.",
);
pub(crate) const FROM_FILE: Words = words("Från en fil", "From a file");
pub(crate) const FILE_HINT: Words = words(
    "Ett kalkylblad med en datamängd per rad, eller en katalog som har exporterats från ett \
     annat system (DCAT eller CKAN). Högst 64 MB.",
    "A spreadsheet with one dataset per row, or a catalogue exported from another system \
     (DCAT or CKAN). Maximum 64 MiB.",
);
pub(crate) const FROM_ADDRESS: Words = words("Från en webbadress", "From a web address");
pub(crate) const ADDRESS: Words = words("Webbadress", "Web address");
pub(crate) const ADDRESS_HINT: Words = words(
    "Till exempel https://data.kommun.example/katalog.rdf. Webbplatsen hämtar den.",
    "For example https://data.agency.example/catalogue.rdf. The node fetches it.",
);
pub(crate) const COMPARE: Words = words("Läs in och jämför", "Read and compare");
pub(crate) const NO_FILE: Words = words("Välj en fil att läsa in.", "Choose a file to import.");
pub(crate) const NO_ADDRESS: Words = words(
    "Skriv en adress som börjar med https:// eller http:// och leder till en webbserver.",
    "Enter a web address that starts with https:// or http:// and points to a web server.",
);
pub(crate) const UNREADABLE: Words =
    words("Katalogen kunde inte läsas", "The catalogue could not be read");
pub(crate) const LINE: Words = words("Rad", "Line");
pub(crate) const DIFFERENCE: Words = words("Det här skulle ändras", "What would change");
pub(crate) const READ_FROM: Words = words("Inläst från", "Read from");
pub(crate) const CREATED: Words = words("Nya", "New");
pub(crate) const CHANGED: Words = words("Ändrade", "Changed");
pub(crate) const WITHDRAWN: Words = words("Avpublicerade", "Withdrawn");
pub(crate) const SAME: Words = words("Oförändrade", "Unchanged");
pub(crate) const NOTHING_DIFFERS: Words = words(
    "Allt stämmer redan med katalogen. Inget behöver ändras.",
    "Everything already matches the catalogue. There is nothing to do.",
);
pub(crate) const MORE_CHANGES: Words =
    words("och fler, som inte visas här", "and more, not shown here");
pub(crate) const NOT_CARRIED: Words =
    words("Uppgifter som inte följer med", "Information that will not be imported");
pub(crate) const NOT_CARRIED_TEXT: Words = words(
    "De hör inte till någon datamängd eller tjänst i katalogen.",
    "It does not belong to any dataset or service in the catalogue.",
);
pub(crate) const SHRINKS: Words =
    words("Mycket skulle avpubliceras", "This would withdraw a large part of your catalogue");
pub(crate) const SHRINKS_TEXT: Words = words(
    "Katalogen kanske inte är fullständig. Kontrollera listan noga.",
    "The catalogue may not be complete. Check the list carefully.",
);
pub(crate) const SHRINK_MEANT: Words = words(
    "Ja, katalogen är fullständig. Avpublicera allt som står under Avpublicerade.",
    "Yes, the catalogue is complete. Withdraw everything listed under Withdrawn.",
);
pub(crate) const SHRINK_NEEDED: Words = words(
    "Kryssa i att katalogen är fullständig, eller avbryt.",
    "Tick the box to confirm that the catalogue is complete, or cancel.",
);
pub(crate) const DO_IT: Words = words("Genomför ändringarna", "Apply the changes");
pub(crate) const ADD_ONLY: Words = words(
    "Lägg till och ändra, men avpublicera inget",
    "Add and update only, without withdrawing anything",
);
pub(crate) const IMPORT_KEPT: Words = words(
    "Webbplatsen sparar jämförelsen i högst 15 minuter.",
    "The node keeps this comparison for up to 15 minutes.",
);
pub(crate) const IMPORT_GONE: Words =
    words("Jämförelsen finns inte kvar", "The comparison has expired");
pub(crate) const IMPORT_GONE_TEXT: Words = words(
    "Webbplatsen sparar bara den senaste, i högst 15 minuter. Läs in katalogen igen.",
    "The node only keeps the latest one, for up to 15 minutes. Import the catalogue again.",
);
pub(crate) const IMPORT_MOVED: Words = words(
    "Något annat har ändrats sedan du såg skillnaden. Titta igen innan du bekräftar.",
    "Your catalogue has changed since you reviewed the differences. Check them again before you \
     confirm.",
);
pub(crate) const IMPORT_DONE: Words =
    words("Klart. Så här blev det:", "Done. This is what changed:");

// Sources

pub(crate) const SOURCES_LEAD: Words = words(
    "En källa är en adress som webbplatsen läser regelbundet. Det som är nytt där publiceras. \
     Det som försvinner därifrån avpubliceras först efter en tid, så att ett tillfälligt fel inte \
     tömmer katalogen.",
    "A source is a web address that the node reads regularly. New entries in the source are \
     published. Entries that disappear are only withdrawn after a delay, so that a temporary fault \
     does not empty your catalogue.",
);
pub(crate) const NO_SOURCES: Words =
    words("Det finns inga källor än.", "There are no sources yet.");
pub(crate) const SOURCE_OWNER: Words =
    words("Ägare i en geodatakatalog (valfritt)", "Owner in a geodata catalogue (optional)");
pub(crate) const SOURCE_OWNER_HINT: Words = words(
    "Bara poster med den här organisationen som ägare hämtas. Skriv namnet som i katalogen.",
    "Only records that this organisation owns are harvested. Write the name as the catalogue does.",
);
pub(crate) const SOURCE_ALL_OWNERS: Words = words(
    "Alla poster i geodatakatalogen publiceras, oavsett ägare. Om den också har andras poster: ta \
     bort källan och lägg till den igen med en ägare.",
    "All records of this geodata catalogue are published, whoever owns them. If it also has other \
     agencies' records, remove the source and add it again with an owner.",
);
pub(crate) const SOURCE_INCOMPLETE: Words = words(
    "Källan lämnade inte ut alla sina poster. Inget avpubliceras förrän den gör det. Be den som \
     sköter katalogen att rätta posterna.",
    "The source did not deliver all its records. Nothing is withdrawn until it does. Ask the \
     catalogue's operator to repair the records.",
);
pub(crate) const ADD_SOURCE: Words = words("Lägg till en källa", "Add a source");
pub(crate) const ADD: Words = words("Lägg till", "Add");
pub(crate) const EVERY: Words =
    words("Hur ofta källan läses, i minuter", "How often to read the source, in minutes");
pub(crate) const EVERY_UNIT: Words =
    words("5 till 43 200. 360 är var sjätte timme.", "5 to 43,200. 360 is every six hours.");
pub(crate) const GRACE: Words = words(
    "Hur länge det som har försvunnit ligger kvar, i timmar",
    "How long to keep missing entries, in hours",
);
pub(crate) const GRACE_UNIT: Words =
    words("0 till 2 160. 72 är tre dygn.", "0 to 2,160. 72 is three days.");
pub(crate) const RUN: Words = words("Läs nu", "Read now");
pub(crate) const ACCEPT: Words =
    words("Ja, avpublicera det som saknas i källan", "Yes, withdraw the missing entries");
pub(crate) const PAUSED: Words =
    words("Läs inte källan automatiskt", "Do not read the source automatically");
pub(crate) const REMOVE: Words = words("Ta bort källan", "Remove the source");
pub(crate) const REMOVE_TEXT: Words = words(
    "Det som har kommit från källan ligger kvar, om du inte avpublicerar det.",
    "Datasets from this source will stay published, unless you withdraw them.",
);
pub(crate) const REMOVE_SURE: Words = words("Ja, ta bort den", "Yes, remove it");
pub(crate) const SOURCE_ADDED: Words = words(
    "Källan är tillagd och läses strax.",
    "The source has been added and will be read shortly.",
);
pub(crate) const SOURCE_RUNS: Words = words(
    "Källan läses. Ladda om sidan om en stund.",
    "The source is being read. Reload the page in a moment.",
);
pub(crate) const SOURCE_SAVED: Words = words("Sparat.", "Saved.");
pub(crate) const WITHDRAW_TOO: Words = words(
    "Avpublicera också källans datamängder. Filer som ni har laddat upp till dem hamnar i \
     papperskorgen.",
    "Withdraw its datasets too. Files that you have uploaded to them go to the trash.",
);
pub(crate) const SOURCE_REMOVED: Words =
    words("Källan är borttagen.", "The source has been removed.");
pub(crate) const SOURCE_SETTINGS: Words = words("Ändra eller ta bort", "Change or remove");
pub(crate) const LAST_READ: Words = words("Senast läst", "Last read");
pub(crate) const NEXT_READ: Words = words("Läses nästa gång", "Next read");
pub(crate) const NEVER: Words = words("aldrig", "never");
pub(crate) const BY_HAND: Words = words("inte automatiskt", "not automatically");
pub(crate) const LAST_ERROR: Words =
    words("Senaste försöket misslyckades", "The last attempt failed");
pub(crate) const MANAGE: Words = words("Hantera källorna", "Manage sources");
pub(crate) const NUMBER_NEEDED: Words =
    words("Skriv ett heltal inom gränserna.", "Enter a whole number within the limits.");

// Findings and the quality score

pub(crate) const CHECKED: Words = words("Granskning", "Checks");
pub(crate) const IDENTITY_NUMBER: Words = words(
    "Texten innehåller ett personnummer, och publiceras inte. Ta bort det.",
    "The text contains a personal identity number, and is not published. Remove it.",
);
pub(crate) const NO_FINDINGS: Words = words("Inga problem hittades.", "No problems found.");
pub(crate) const TO_FIX: Words = words(
    "Måste rättas för att följa den svenska standarden",
    "Must be fixed to meet the Swedish standard",
);
pub(crate) const TO_IMPROVE: Words = words("Kan bli bättre", "Suggested improvements");
pub(crate) const SCORE: Words = words("Beskrivningens kvalitet", "Quality of the description");
pub(crate) const GAINS: Words = words("Det här ger mest", "What would improve it most");
pub(crate) const OTHER_FORMAT: Words = words(
    "Publicera också uppgifterna i ett öppet tabellformat, till exempel CSV.",
    "Also share the data in an open format for tables, such as CSV.",
);
pub(crate) const UNCHECKED: Words = words(
    "poäng till är möjliga om adresserna svarar, men det har inte prövats",
    "more points are available if the links work, but they have not been tested",
);
pub(crate) const MORE_FINDINGS: Words = words("fler", "more");
pub(crate) const FILL_IN: Words = words("Fyll i:", "Fill in:");
pub(crate) const REST: Words = words(
    "poäng kan formuläret inte ge. De beror på hur filer och format beskrivs",
    "points cannot be gained in the form. They depend on how files and formats are described",
);
pub(crate) const TO_FILL_IN: Words = words("Att fylla i", "To fill in");
