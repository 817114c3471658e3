//! Texts for the federation page and the agency pages.

use dela_catalogue::language::{Words, words};

pub(crate) const LEDE: Words = words(
    "Här delar organisationer öppna data direkt med varandra, utan en central server. Varje \
     organisation signerar sin egen katalog och har en kopia av alla kataloger på sin egen server. \
     Så här ser det ut från den här webbplatsen.",
    "Agencies share open data directly with each other, with no central server. Each agency signs \
     its own catalogue and keeps a copy of every catalogue on its own server. This page shows the \
     federation as this site sees it.",
);
pub(crate) const RECORDS: Words = words("Signerade poster", "Signed records");
pub(crate) const PEERS: Words = words("Anslutna webbplatser", "Connected servers");
pub(crate) const PEERS_SAME: Words =
    words("med samma innehåll som den här webbplatsen", "with the same content as this site");
pub(crate) const PEERS_NONE: Words = words(
    "Webbplatsen är inte ansluten till någon annan webbplats just nu. Det som visas kan vara \
     inaktuellt.",
    "This site is not connected to any other server at the moment. What you see may be out of \
     date.",
);
pub(crate) const NODES_KNOWN: Words = words("Kända webbplatser", "Known servers");

pub(crate) const MEMBERS: Words = words("Organisationer i nätverket", "Agencies in the federation");
pub(crate) const NO_MEMBERS: Words =
    words("Ingen organisation har den statusen.", "No agency has that status.");

pub(crate) const COMPLETE_LONG: Words = words(
    "Webbplatsen har allt i den senaste version av katalogen som den känner till, och \
     organisationen har bekräftat den i tid. Det säger inget om hur gamla datamängderna är.",
    "This site holds all of the latest known version of the catalogue, and the agency confirmed it \
     on time. The datasets themselves may still be old.",
);
pub(crate) const CATCHING_UP_LONG: Words = words(
    "Det finns nyare ändringar som webbplatsen inte har hämtat än.",
    "There are newer changes that this site has not fetched yet.",
);
pub(crate) const STALE_LONG: Words = words(
    "Hela katalogen finns här, men organisationen har inte bekräftat den i tid. Den kan vara \
     inaktuell.",
    "This site holds the whole catalogue, but the agency did not confirm it on time. It may be out \
     of date.",
);
pub(crate) const WITHHELD_LONG: Words = words(
    "Det finns nyare ändringar, men ingen av de webbplatser som har tillfrågats har lämnat ut dem.",
    "There are newer changes, but none of the servers contacted has supplied them.",
);
pub(crate) const CONFLICTING_LONG: Words = words(
    "Organisationen har signerat två versioner av sin katalog som säger emot varandra. Alla \
     webbplatser i nätverket visar samma version.",
    "The agency has signed two conflicting versions of its catalogue. Every site in the federation \
     shows the same version.",
);

pub(crate) const FORKS: Words = words(
    "Kataloger med två versioner som säger emot varandra",
    "Catalogues with conflicting versions",
);
pub(crate) const FORK_EXPLANATION: Words = words(
    "Det beror oftast på att nyckeln används på två ställen, eller att en gammal säkerhetskopia \
     har tagits i bruk. Alla webbplatser väljer samma version, så alla ser samma sak.",
    "This usually happens when a key is used in two places or an old backup has been restored. All \
     servers choose the same version, so everyone sees the same data.",
);
pub(crate) const FORK_REMEDY: Words = words(
    "Om du arbetar på organisationen: se till att bara en webbplats har nyckeln och publicera \
     sedan på nytt. Då är problemet löst. Om du använder data: fråga organisationen vilken \
     version som gäller.",
    "If you work at the agency, fix this by making sure only one server has the key, then \
     publishing again. If you use the data, ask the agency which version is correct.",
);
pub(crate) const FORK_ENDED: Words = words(
    "Organisationer som har haft två versioner, men har löst det",
    "Agencies that have resolved a conflict",
);

pub(crate) const ROOT: Words =
    words("Visar alla webbplatser samma sak?", "Do all sites show the same data?");
pub(crate) const ROOT_LONG: Words = words(
    "Indexets rot är en kontrollsumma av alla organisationers senast signerade kataloger. Två \
     webbplatser som visar samma rot har exakt samma innehåll, utom från organisationer som en av \
     dem blockerar. Jämför med samma sida hos en annan organisation.",
    "The index root is a checksum of every agency's latest signed catalogue. Two sites with the \
     same root hold exactly the same content, apart from any agencies that one of them blocks. You \
     can compare it with this page on another agency's site.",
);
pub(crate) const ROOT_LABEL: Words = words("Indexets rot", "Index root");

pub(crate) const FOLLOW: Words =
    words("Följ ändringarna som flöde (Atom)", "Follow changes as a feed (Atom)");
pub(crate) const AS_EVENTS: Words = words("som händelser (SSE)", "as events (SSE)");
pub(crate) const AS_LDES: Words = words("som LDES", "as LDES");

// One agency.

pub(crate) const SHOW_ALL: Words = words("Visa alla datamängder", "Show all datasets");
pub(crate) const MORE_INSIGHT: Words =
    words("Mer statistik om katalogen", "More statistics about the catalogue");
pub(crate) const FRESHNESS: Words = words("Är katalogen aktuell?", "Is the catalogue up to date?");
pub(crate) const CONFIRMED_AT: Words = words(
    "Organisationen bekräftade katalogen senast:",
    "The agency last confirmed the catalogue:",
);
pub(crate) const CONFIRM_BY: Words =
    words("Nästa bekräftelse väntas senast:", "Next confirmation due by:");
pub(crate) const CONFIRM_BY_PAST: Words =
    words("Nästa bekräftelse skulle ha kommit senast:", "Next confirmation was due by:");
pub(crate) const NOT_CONFIRMED: Words = words(
    "Webbplatsen har inte fått hela katalogen än.",
    "This site has not received the whole catalogue yet.",
);
pub(crate) const LATELY: Words = words("De senaste 30 dagarna", "In the last 30 days");
pub(crate) const LATELY_SINCE: Words = words("Sedan", "Since");
pub(crate) const LATELY_NOTHING: Words = words("inga ändringar", "no changes");
pub(crate) const LATELY_UNKNOWN: Words = words(
    "Den här webbplatsen har inte hunnit räkna ändringar än.",
    "This site has not counted any changes yet.",
);
pub(crate) const RECORDS_NEW: Words = words("nya poster", "new records");
pub(crate) const RECORDS_CHANGED: Words = words("ändrade", "changed");
pub(crate) const RECORDS_WITHDRAWN: Words = words("avpublicerade", "withdrawn");

pub(crate) const NO_CONTACT: Words = words(
    "Katalogen har ingen angiven kontakt. Se kontakten för varje datamängd.",
    "The catalogue has no contact details. Use the contact details for each dataset.",
);
pub(crate) const ORGANISATION_NUMBER: Words =
    words("Organisationsnummer", "Swedish organisation number");
pub(crate) const HOMEPAGE: Words = words("Webbplats", "Website");
pub(crate) const LANDING_PAGE: Words = words("Katalogens webbsida", "Catalogue web page");

pub(crate) const ITS_NODE: Words =
    words("Organisationens webbplats för data", "The agency's server");
pub(crate) const NODE_OWN: Words =
    words("Det är den här webbplatsen.", "This site runs on the agency's own server.");
pub(crate) const NODE_CONNECTED: Words =
    words("Ansluten till den här webbplatsen just nu.", "Currently connected to this site.");
pub(crate) const NODE_REACHED: Words = words("Svarade senast", "Last responded");
pub(crate) const NODE_FAILED: Words = words("Svarade inte", "Did not respond");
pub(crate) const NODE_UNREACHED: Words = words(
    "Den här webbplatsen känner till den men har aldrig kontaktat den. Det är vanligt: alla \
     webbplatser är inte anslutna till alla.",
    "This site knows about the server but has never contacted it. This is normal, as servers do \
     not all connect to each other.",
);
pub(crate) const NODE_UNKNOWN: Words = words(
    "Okänd. Katalogen har kommit hit via andra webbplatser, och avsändaren är verifierad på \
     samma sätt som annars.",
    "Unknown. The catalogue arrived through other servers, and its sender is verified in the \
     usual way.",
);
pub(crate) const NODE_CLAIM: Words = words(
    "Webbplatsen uppger själv vilken organisation den tillhör.",
    "Each server declares which agency it belongs to.",
);

pub(crate) const POSITION: Words = words("Epok, löpnummer", "Epoch, sequence number");
pub(crate) const HEAD: Words =
    words("Senaste signerade version (huvud)", "Latest signed version (head)");
pub(crate) const AS_DATA: Words =
    words("Hela katalogen i andra format", "The whole catalogue in other formats");
pub(crate) const MEMBERSHIP: Words = words("Medlemskap och råd", "Membership and council");
