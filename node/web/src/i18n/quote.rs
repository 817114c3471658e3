//! Texts for embedding and citing charts and maps.

use dela_catalogue::language::{Words, words};

pub(crate) const QUOTE: Words = words("Citera", "Quote");
pub(crate) const OR_EMBED: Words = words("eller bädda in", "or embed");
pub(crate) const LATEST: Words =
    words("Inbäddningskod som visar senaste data", "Embed code that shows the latest data");
pub(crate) const FIXED: Words = words(
    "Inbäddningskod som alltid visar den här utgåvan",
    "Embed code that always shows this edition",
);
pub(crate) const FIXED_HINT: Words = words(
    "Äldre utgåvor sparas en begränsad tid. Spara också bilden.",
    "Older editions are kept for a limited time. Save the picture too.",
);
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
pub(crate) const FILE: Words = words("Fil:", "File:");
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
