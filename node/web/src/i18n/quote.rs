//! Texts for embedding and citing charts and maps.

use dela_catalogue::language::{Words, words};

pub(crate) const QUOTE: Words = words("Citera", "Quote");
pub(crate) const OR_EMBED: Words = words("eller bädda in", "or embed");
pub(crate) const LATEST: Words =
    words("Inbäddningskod som visar senaste data", "Embed code that shows the latest data");
pub(crate) const FIXED: Words = words(
    "Inbäddningskod som visar data som de är nu",
    "Embed code that shows the data as it is now",
);
pub(crate) const FIXED_HINT: Words = words(
    "Länken visar samma siffror även när nya data har kommit. Den slutar gälla om utgivaren tar bort \
     eller maskerar data, rättar kolumnerna, eller ersätter en fil så många gånger att den citerade \
     utgåvan inte sparas längre. Spara därför också siffrorna.",
    "The link shows the same figure after new data has arrived. It ends if the publisher removes or \
     masks data, corrects the columns, or replaces a file so often that the cited edition is no longer \
     kept. Save the figure too.",
);
pub(crate) const NOT_CITABLE: Words = words(
    "Tabellen saknar filer just nu, så det finns ingen länk som alltid visar samma siffror.",
    "The table lacks files right now, so there is no link that always shows the same figure.",
);
pub(crate) const CITED: Words =
    words("Här visas data som de var den", "This shows the data as it was on");
pub(crate) const SEE_LATEST: Words = words("Visa dagens siffror", "Show today's figure");
pub(crate) const COMBINED_HINT: Words = words(
    "Tabellen ändras när någon utgivare publicerar. Bilden är daterad.",
    "The table changes whenever a publisher updates it. The picture is dated.",
);
pub(crate) const COPY: Words = words("Kopiera koden", "Copy the code");
pub(crate) const PNG: Words = words("Bild (PNG)", "Picture (PNG)");
pub(crate) const SVG: Words = words("Bild (SVG)", "Picture (SVG)");
pub(crate) const CSV: Words = words("Siffror (CSV)", "Figures (CSV)");
pub(crate) const CITATION: Words = words("Källhänvisning", "Citation");
pub(crate) const FEED: Words = words("Följ nya utgåvor (Atom)", "Follow new editions (Atom)");
pub(crate) const REPORT: Words = words("Rapportera ett fel", "Report an error");
pub(crate) const ERROR_IN: Words = words("Fel i", "Error in");
pub(crate) const WHOSE: Words = words("Vems data gäller det?", "Whose data is it about?");
pub(crate) const EXPLORE: Words = words("Utforska data", "Explore the data");
pub(crate) const SOURCE: Words = words("Källa:", "Source:");
pub(crate) const EDITION: Words = words("Utgåva:", "Edition:");
pub(crate) const AS_OF: Words = words("Sammanställd", "Combined on");
pub(crate) const GONE: Words = words(
    "Utgåvan som visades här finns inte längre.",
    "The edition that was shown here is no longer available.",
);
pub(crate) const NOT_SHOWN: Words = words(
    "Diagrammet kan inte visas. Dess data har ändrats eller tagits bort.",
    "The chart cannot be shown. Its data has changed or has been removed.",
);
pub(crate) const UNAVAILABLE: Words =
    words("Diagrammet kan inte visas just nu.", "The chart cannot be shown right now.");
pub(crate) const NOTE: Words = words("Anmärkning", "Note");
pub(crate) const OWN_TITLE: Words = words("Egen rubrik (valfritt)", "Your own title (optional)");
pub(crate) const USE_TITLE: Words = words("Använd rubriken", "Use the title");
