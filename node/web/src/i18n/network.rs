//! The texts of the network's report and of campaigns.

use dela_catalogue::language::{Words, words};

pub(crate) const REPORT: Words = words("Nätverkets rapport", "Network report");
pub(crate) const PERIOD: Words = words("Månad eller år", "Month or year");
pub(crate) const SHOW: Words = words("Visa", "Show");
pub(crate) const SPREADSHEET: Words =
    words("Ladda ner som kalkylblad", "Download as a spreadsheet");
pub(crate) const FIGURE: Words = words("Uppgift", "Figure");
pub(crate) const COUNT: Words = words("Antal", "Count");
pub(crate) const CHANGE: Words = words("Förändring", "Change");
pub(crate) const UNKNOWN: Words = words("okänt", "unknown");
pub(crate) const MONTH: Words = words("Månad", "Month");
pub(crate) const BASIS: Words = words("Underlag", "Source");
pub(crate) const COUNTED: Words = words("Räknade medlemmar", "Members counted");
pub(crate) const FRESH: Words = words("Uppdaterade i tid", "Updated on time");
pub(crate) const USES: Words = words("Användning, minst", "Uses, at least");
pub(crate) const CHART: Words =
    words("Datamängder hos de räknade medlemmarna", "Datasets of the counted members");
pub(crate) const IN_TABLE: Words =
    words("Siffrorna står under diagrammet.", "The figures are below the chart.");
pub(crate) const REST: Words =
    words("Kalkylbladet har alla rader.", "The spreadsheet has all rows.");
pub(crate) const EVIDENCE: Words = words("Underlag till", "Evidence for");
pub(crate) const UNANSWERED: Words =
    words("Frågor som rapporten inte kan besvara", "Questions that the report cannot answer");
pub(crate) const CAMPAIGNS: Words = words("Kampanjer", "Campaigns");
pub(crate) const CAMPAIGN: Words = words("Kampanj", "Campaign");
pub(crate) const CAMPAIGNS_TEXT: Words = words(
    "I en kampanj ber en medlem de andra att publicera samma slags data senast ett visst datum.",
    "In a campaign, a member asks the others to share the same kind of data by a date.",
);
pub(crate) const ANNOUNCE: Words = words("Utlys en kampanj", "Announce a campaign");
pub(crate) const ANNOUNCED_BY: Words = words("Utlyst av", "Announced by");
pub(crate) const DEADLINE: Words = words("Sista dag", "Deadline");
pub(crate) const DEADLINE_HINT: Words = words(
    "ÅÅÅÅ-MM-DD, eller ÅÅÅÅ-MM för månadens sista dag.",
    "YYYY-MM-DD, or YYYY-MM for the last day of a month.",
);
pub(crate) const ENDED: Words = words("Avslutad", "Ended");
pub(crate) const FOR_MUNICIPALITIES: Words =
    words("Gäller bara kommuner", "For municipalities only");
pub(crate) const FOR_ALL: Words = words("Gäller alla medlemmar", "For all members");
pub(crate) const JOIN: Words = words("Gå med (för personal)", "Join (for staff)");
pub(crate) const JOINED: Words = words("Deltar", "Joined");
pub(crate) const JOINED_TEXT: Words = words(
    "Den som publicerar en tabell enligt specifikationen deltar. Månaden är den första som \
     datamängden är känd från.",
    "To join is to share a table that follows the specification. The month is the first in \
     which the dataset is known.",
);
pub(crate) const MISSING: Words = words("Medlemmar som saknas", "Missing members");
pub(crate) const OUTSIDE: Words =
    words("Kommuner utanför nätverket", "Municipalities outside the network");
pub(crate) const MAP: Words = words("Kommunerna i kampanjen", "Municipalities in the campaign");
pub(crate) const UNMAPPED: Words = words(
    "Deltagare som inte är en känd kommun, och inte syns på kartan:",
    "Participants that are not a known municipality, and are not on the map:",
);
pub(crate) const STATE_MISSING: Words = words("Saknas", "Missing");
pub(crate) const STATE_OUTSIDE: Words = words("Ej medlem", "Non-member");
pub(crate) const JOINED_CHART: Words = words("Antal deltagare per månad", "Participants by month");
pub(crate) const SEE_TABLE: Words = words("Se den gemensamma tabellen", "See the combined table");
pub(crate) const SPECIFICATION: Words = words("Specifikation", "Specification");
pub(crate) const SPECIFICATION_HINT: Words = words(
    "Har ni redan en kampanj för specifikationen ersätts den.",
    "If you already have a campaign for the specification, it is replaced.",
);
pub(crate) const NEEDS_SPECIFICATION: Words = words(
    "En kampanj behöver en specifikation. Publicera en först.",
    "A campaign needs a specification. Publish one first.",
);
pub(crate) const TITLE: Words = words("Titel", "Title");
pub(crate) const WHY: Words = words("Varför behövs dessa data?", "Why are the data wanted?");
pub(crate) const EDIT: Words = words("Ändra", "Edit");
pub(crate) const WITHDRAW: Words = words("Avpublicera", "Withdraw");
pub(crate) const NOT_ANNOUNCED: Words =
    words("Kampanjen utlystes inte", "The campaign was not announced");
pub(crate) const CHART_VALUES: Words = words("Diagrammets siffror", "The chart's figures");
pub(crate) const DESCRIBING: Words =
    words("Har en beskrivning, men publicerar inga rader än", "Described, but sharing no rows yet");
pub(crate) const CARRIED: Words = words("från en tidigare månad", "from an earlier month");
pub(crate) const REPORT_SHORT: Words = words("Rapport", "Report");
pub(crate) const MEMBERS: Words = words("Medlemmar", "Members");
pub(crate) const COUNCIL: Words = words("Rådet", "Council");
pub(crate) const STATUS: Words = words("Driftläge", "Status");
pub(crate) const FORMER: Words = words("tidigare medlem", "former member");
pub(crate) const ADDRESSES: Words =
    words("Ladda ner med e-postadresser", "Download with e-mail addresses");
pub(crate) const DEPENDANTS: Words =
    words("Om organisationen lämnar nätverket", "If the agency leaves the network");
