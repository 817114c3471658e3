//! Texts for the home page.

use dela_catalogue::language::{Words, words};

pub(crate) const SKIP_TO_RESULTS: Words = words("Hoppa till träffarna", "Skip to results");

pub(crate) const SEARCH_AMONG: Words = words("Sök bland", "Search");
pub(crate) const THERE_IS: Words = words("Här finns", "There is");
pub(crate) const DATASET: Words = words("datamängd", "dataset");
pub(crate) const DATASETS: Words = words("datamängder", "datasets");
pub(crate) const FROM: Words = words("från", "from");
pub(crate) const AGENCIES: Words = words("organisationer", "agencies");
pub(crate) const AT_SOURCE: Words = words("direkt från källan", "straight from the source");
pub(crate) const PLACEHOLDER: Words = words("Vad letar du efter?", "What are you looking for?");
pub(crate) const ONLY_OWN: Words = words("Bara data från", "Only data from");
pub(crate) const EVERYTHING: Words = words("Bläddra bland allt", "Browse everything");

pub(crate) const THEMES: Words = words("Ämnen", "Themes");
pub(crate) const NEWS: Words = words("Nytt senaste veckan", "New in the last week");
pub(crate) const LATEST: Words = words("Senast uppdaterat", "Last updated");
pub(crate) const CHANGED: Words = words("har uppdaterat", "has updated");
pub(crate) const NEW_EDITION: Words =
    words("har publicerat en ny utgåva av", "has published a new edition of");
pub(crate) const AND_CHANGED: Words = words("och uppdaterat", "and updated");
pub(crate) const AT_LEAST: Words = words("minst", "at least");
pub(crate) const AND_OTHERS: Words = words("och", "and");
pub(crate) const OTHER: Words = words("till", "more");
pub(crate) const NEWS_NOTE: Words = words(
    "Datumen är de som organisationerna själva anger.",
    "These dates are provided by the agencies.",
);
pub(crate) const ALL_NEWS: Words = words("Visa det senast ändrade", "Show the most recent changes");

pub(crate) const MORE: Words = words("Mer på webbplatsen", "More on this site");
pub(crate) const SHARE_LONG: Words = words(
    "För dig som arbetar med öppna data hos oss.",
    "For staff who work with open data at this agency.",
);
pub(crate) const API_LONG: Words = words(
    "Hämta allt maskinellt, utan nyckel eller konto.",
    "Get all the data from your own software. You do not need a key or an account.",
);
pub(crate) const ABOUT_LONG: Words = words(
    "Vem som ansvarar, och hur det fungerar.",
    "Who is responsible for this site and how it works.",
);
pub(crate) const ACCESSIBILITY_LONG: Words = words(
    "Hur webbplatsen kan användas, och vad som brister.",
    "How accessible this site is, and the problems we know about.",
);
