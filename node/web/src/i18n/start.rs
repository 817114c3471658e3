//! Texts for the home page.

use dela_catalogue::language::{Words, words};

pub(crate) const SKIP_TO_RESULTS: Words = words("Hoppa till träffarna", "Skip to results");

pub(crate) const OPEN_DATA_FROM: Words = words("Öppna data från", "Open data from");
pub(crate) const AND_ONE_OTHER: Words = words("och en annan organisation", "and one other agency");
pub(crate) const LEDE: Words = words(
    "Sök, läs och ladda ner uppgifter direkt från källan.",
    "Search, view and download data straight from the source.",
);
pub(crate) const COME_BACK: Words = words("Välkommen tillbaka senare.", "Please come back later.");
pub(crate) const FOR_STAFF: Words = words(
    "Arbetar du på organisationen? Logga in för att publicera er första fil eller koppla en katalog.",
    "Do you work at this agency? Sign in to publish your first file or connect a catalogue.",
);
pub(crate) const GET_STARTED: Words = words("Logga in", "Sign in");

pub(crate) const AGENCIES_PUBLISH: Words =
    words("organisationer publicerar data", "agencies publish data");
pub(crate) const WITH_TABLE: Words = words("datamängd med tabell", "dataset with a table");
pub(crate) const WITH_TABLES: Words = words("datamängder med tabell", "datasets with a table");
pub(crate) const COMBINED_TABLE: Words = words("gemensam tabell", "combined table");
pub(crate) const COMBINED_TABLES: Words = words("gemensamma tabeller", "combined tables");

pub(crate) const OWN_DATA: Words = words("Våra senaste data", "Our newest data");
pub(crate) const ALL_OWN: Words = words("Visa alla våra datamängder", "Show all our datasets");
pub(crate) const OTHER_TABLES: Words = words("Tabeller från nätverket", "Tables from the network");
pub(crate) const RECENT_TABLES: Words =
    words("Nyligen publicerade tabeller", "Recently published tables");
pub(crate) const FIRST_ROWS: Words = words("De första raderna", "The first rows");
pub(crate) const COLUMNS: Words = words("kolumner", "columns");
pub(crate) const WHOLE_TABLE: Words = words("Utforska hela tabellen", "Explore the whole table");
pub(crate) const ALL_TABLES: Words =
    words("Visa alla datamängder med tabell", "Show all datasets with a table");

pub(crate) const SEARCH_AMONG: Words = words("Sök bland", "Search");
pub(crate) const THERE_IS: Words = words("Här finns", "There is");
pub(crate) const DATASET: Words = words("datamängd", "dataset");
pub(crate) const DATASETS: Words = words("datamängder", "datasets");
pub(crate) const AGENCIES: Words = words("organisationer", "agencies");
pub(crate) const AT_SOURCE: Words = words("direkt från källan", "straight from the source");
pub(crate) const PLACEHOLDER: Words = words("Vad letar du efter?", "What are you looking for?");
pub(crate) const ONLY_OWN: Words = words("Bara data från", "Only data from");
pub(crate) const EVERYTHING: Words = words("Bläddra bland allt", "Browse everything");

pub(crate) const NEWS: Words = words("Nytt senaste veckan", "New in the last week");
pub(crate) const LATEST: Words = words("Senast uppdaterat", "Last updated");
pub(crate) const CHANGED: Words = words("har uppdaterat", "has updated");
pub(crate) const NEW_EDITION: Words =
    words("har publicerat en ny utgåva av", "has published a new edition of");
pub(crate) const AND_CHANGED: Words = words("och uppdaterat", "and updated");
pub(crate) const OTHER: Words = words("till", "more");
pub(crate) const NEWS_NOTE: Words = words(
    "Datumen är de som organisationerna själva anger.",
    "These dates are provided by the agencies.",
);
pub(crate) const ALL_NEWS: Words = words("Visa det senast ändrade", "Show the most recent changes");
pub(crate) const ABOUT_FIGURE: Words =
    words("Om urvalet och siffrorna", "About the selection and the figures");
pub(crate) const WARNING: Words = words("varning", "warning");
pub(crate) const WARNINGS: Words = words("varningar", "warnings");
