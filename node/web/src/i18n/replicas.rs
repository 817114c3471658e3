//! Texts for the copies of files at other agencies.

use dela_catalogue::language::{Words, words};

// The dataset page

pub(crate) const KEPT_BY: Words = words("Finns hos", "Kept by");
pub(crate) const OTHER_AGENCY: Words = words("annan organisation", "other agency");
pub(crate) const CHECKED: Words = words("kontrollerat", "checked");
pub(crate) const NOT_CHECKED: Words = words(
    "Kopior hos andra organisationer är inte kontrollerade än.",
    "Copies at other agencies have not been checked yet.",
);
pub(crate) const NOBODY: Words = words(
    "Ingen annan organisation förvarar en kopia av filen än.",
    "No other agency keeps a copy of this file yet.",
);
pub(crate) const NONE_CONFIRMED: Words = words(
    "Ingen kopia hos en annan organisation är bekräftad",
    "No copy at another agency is confirmed",
);
pub(crate) const AIM: Words = words("Målet är", "The aim is");
pub(crate) const WHO: Words = words("Vilka som har en kopia", "Who keeps a copy");
pub(crate) const WHO_TEXT: Words = words(
    "Kopiorna gör att filen går att hämta även om utgivarens webbplats är nere. De här \
     organisationerna har visat att de har en:",
    "The copies keep the file available even if its publisher's server is down. These agencies \
     have shown that they have one:",
);
pub(crate) const MORE: Words = words("till", "more");

// The admin pages

pub(crate) const OURS: Words = words("Era filer hos andra", "Your files at other agencies");
pub(crate) const NO_FILES: Words = words("Ni publicerar inga filer.", "You publish no files.");
pub(crate) const EDITIONS: Words = words("Publicerade utgåvor", "Published editions");
pub(crate) const TARGET: Words = words("Mål, antal kopior", "Target number of copies");
pub(crate) const BELOW: Words = words("Under målet", "Below the target");
pub(crate) const WITHOUT: Words = words("Utan bekräftad kopia", "Without a confirmed copy");
pub(crate) const ALL_KEPT: Words =
    words("Alla filer har tillräckligt många kopior.", "Every file has enough copies.");
pub(crate) const THE_REST: Words = words(
    "Den som sköter webbplatsen kan ta fram hela listan.",
    "Whoever runs the server can list them all.",
);
pub(crate) const ASK_TO_KEEP: Words = words(
    "Spara egna säkerhetskopior av filerna, eller be andra organisationer att förvara dem.",
    "Keep your own backups of the files, or ask other agencies to keep them.",
);
pub(crate) const ASK_FOR_SPACE: Words = words(
    "Be andra organisationer att erbjuda mer utrymme, eller radera gamla utgåvor.",
    "Ask other agencies to offer more space, or remove old editions.",
);
pub(crate) const CONTACT_UNREACHABLE: Words = words(
    "Kontakta de organisationer som inte går att nå, och be den som sköter webbplatsen att \
     kontrollera anslutningarna.",
    "Contact the agencies that cannot be reached, and ask whoever runs the server to check \
     the connections.",
);

pub(crate) const REMOVALS: Words = words("Raderade filer", "Removed files");
pub(crate) const NO_REMOVALS: Words =
    words("Ni har inte tagit bort någon fil nyligen.", "You have not removed any files recently.");
pub(crate) const REMOVALS_TEXT: Words = words(
    "Andra webbplatser raderar sina kopior när de får veta att en fil är raderad, och \
     bekräftar det. Webbplatser med version 0.1.0 kan inte bekräfta, och webbplatser med 0.2.0 \
     behåller de första raderna utan att visa dem. Det som besökare har laddat ner finns kvar \
     hos dem.",
    "Other nodes delete their copies when they learn that a file was removed, and confirm it. \
     Nodes of version 0.1.0 cannot confirm, and those of 0.2.0 keep the first rows without showing \
     them. Visitors keep whatever they have downloaded.",
);
pub(crate) const FOLLOW_REMOVAL: Words =
    words("Se vilka som har raderat sina kopior", "See who has deleted their copies");
pub(crate) const REMOVED: Words = words("Raderad", "Removed");
pub(crate) const CONFIRMED: Words = words("Har bekräftat", "Confirmed");
pub(crate) const UNCONFIRMED: Words = words("Har inte bekräftat än", "Not confirmed yet");
pub(crate) const STILL_KEPT: Words = words(
    "Har kvar samma innehåll, till exempel för att någon annan också publicerar det",
    "Still has the same content, for example because someone else shares it too",
);
pub(crate) const NOBODY_TO_ASK: Words =
    words("Det finns ingen annan organisation att fråga.", "There is no other agency to ask.");

pub(crate) const THEIRS: Words = words("Andras filer hos er", "Other agencies' files on this node");
pub(crate) const NO_COPIES: Words =
    words("Webbplatsen förvarar inga kopior åt andra.", "This node holds no copies for others.");
pub(crate) const NO_ROOM: Words = words(
    "Ni erbjuder inget utrymme åt andra. Den som sköter webbplatsen kan ändra det.",
    "You offer no space to others. Whoever runs the server can change that.",
);
pub(crate) const ONLY_PINS: Words = words(
    "Utrymmet används bara för de organisationer och datamängder som ni har valt att alltid förvara.",
    "The space is used only for the agencies and datasets that you have pinned.",
);
pub(crate) const DISK_FULL: Words =
    words("Disken är för full för fler kopior.", "The disk is too full for more copies.");
pub(crate) const SPACE: Words = words("Använt utrymme", "Space used");
pub(crate) const TO_FETCH: Words = words("Att hämta", "To fetch");
pub(crate) const LEAVING: Words = words("Väntar på att andra tar över", "Waiting for handover");

pub(crate) const RULES: Words = words("Vad webbplatsen förvarar", "Pins and exclusions");
pub(crate) const NO_RULES: Words = words("Det finns inga regler.", "There are no rules.");
pub(crate) const PIN: Words = words("Förvara alltid", "Pin");
pub(crate) const PIN_TEXT: Words = words(
    "Webbplatsen hämtar alla filer, så långt utrymmet räcker. Andra webbplatser kan se valet.",
    "The node fetches all the files, as far as its space allows. Other nodes can see the pin.",
);
pub(crate) const EXCLUDE: Words = words("Förvara aldrig", "Exclude");
pub(crate) const EXCLUDE_TEXT: Words = words(
    "Kopiorna här raderas direkt, även om de är de sista. Datamängderna visas fortfarande, och \
     filerna mellanlagras när en besökare hämtar dem, om ni inte också döljer dem under \
     Nätverket.",
    "The copies here are deleted immediately, even if they are the last ones. The datasets are \
     still shown, and their files are cached when a visitor requests them, unless you also hide \
     them on the Federation page.",
);
pub(crate) const EXCLUDE_NOW: Words =
    words("Ja, radera och förvara aldrig", "Yes, delete and exclude");
pub(crate) const EXCLUDE_DATASET: Words =
    words("Förvara aldrig datamängden", "Exclude the dataset");
pub(crate) const PINNED: Words = words("Förvaras alltid", "Pinned");
pub(crate) const EXCLUDED: Words = words("Förvaras aldrig", "Excluded");
pub(crate) const UNDO: Words = words("Ta bort regeln", "Remove the rule");
pub(crate) const NEW_RULE: Words = words("Ny regel", "New rule");
pub(crate) const APPLIES_TO: Words = words("Regeln gäller en", "The rule applies to");
pub(crate) const SUBJECT: Words = words("Namn eller id", "Name or id");
pub(crate) const SUBJECT_HINT: Words = words(
    "En organisations namn eller id, eller en datamängds id, identifierare eller webbadress här.",
    "An agency's name or id, or a dataset's id, identifier or URL on this site.",
);
pub(crate) const RULE: Words = words("Regel", "Rule");
pub(crate) const SAVE: Words = words("Spara regeln", "Save the rule");
pub(crate) const SAVED: Words = words("Regeln är sparad.", "The rule has been saved.");
pub(crate) const UNDONE: Words = words("Regeln är borttagen.", "The rule has been removed.");
pub(crate) const DELETED: Words = words("Raderade kopior:", "Copies deleted:");
pub(crate) const NOT_FOUND: Words = words(
    "Webbplatsen känner inte till någon sådan organisation eller datamängd. Kontrollera \
     stavningen och vad regeln gäller.",
    "This node knows no such agency or dataset. Check the spelling, and what the rule applies to.",
);
pub(crate) const IS_OWN: Words = words(
    "Regler gäller bara andra organisationers filer.",
    "Rules apply only to other agencies' files.",
);

/// Returns why an agency is not counted as a holder, from its `state` in the API.
pub(crate) fn candidate_state(state: &str) -> Words {
    match state {
        "fetching" => words("hämtar filen", "is fetching the file"),
        "unreachable" => words("går inte att nå", "cannot be reached"),
        "failed-audit" => words("klarade inte kontrollen", "failed the check"),
        "full" => words("har inte plats", "has no space"),
        "over-share" => words("er andel av utrymmet är slut", "your share of its space is used up"),
        "declined" => words("avböjer", "declines"),
        "absent" => words("har inte filen", "does not have the file"),
        "unobtainable" => words("kunde inte hämta filen", "could not fetch the file"),
        _ => words("inte kontrollerad än", "not checked yet"),
    }
}
