//! Texts for the statistics pages.

use dela_catalogue::language::{Words, words};

pub(crate) const TITLE: Words = words("Katalogens innehåll", "Contents of the catalogue");
pub(crate) const LEDE: Words = words(
    "Vad som finns, hur öppet det är och hur det förändras. Den här webbplatsen räknar själv, \
     utifrån de signerade beskrivningar den har.",
    "What data is available, how open it is and how this is changing. This site calculates the \
     figures from the signed descriptions it holds.",
);
pub(crate) const VIEWS: Words = words("Vyer", "Views");
pub(crate) const QUALITY: Words = words("Kvalitet", "Quality");
pub(crate) const KEY_FIGURES: Words = words("Nyckeltal", "Key figures");

pub(crate) const DISTRIBUTION_SMALL: Words = words("fil eller tjänst", "file or service");
pub(crate) const DISTRIBUTIONS_SMALL: Words = words("filer och tjänster", "files and services");
pub(crate) const DATA_SERVICES: Words = words("Datatjänster", "Data services");
pub(crate) const OPEN_LICENCE: Words = words("Öppen licens", "Open licence");
pub(crate) const OPEN_LICENCE_LONG: Words = words(
    "får användas fritt, högst mot att källan anges",
    "free to use, with attribution as the only possible condition",
);
pub(crate) const MACHINE_READABLE: Words = words("Maskinläsbart", "Machine-readable");
pub(crate) const MACHINE_READABLE_LONG: Words =
    words("i ett format som program kan läsa", "in a format that software can read");
pub(crate) const HIGH_VALUE_LONG: Words =
    words("enligt EU:s förordning 2023/138", "under EU regulation 2023/138");
pub(crate) const POINTS: Words = words("Kvalitet på beskrivningar", "Quality of descriptions");

pub(crate) const OVER_TIME: Words = words("Över tid", "Over time");
pub(crate) const BEGINS: Words = words(
    "Diagrammen visas när det finns mer än en dag att jämföra. Webbplatsen började räkna den",
    "Charts will appear when there is more than one day to compare. This site started collecting \
     figures on",
);
pub(crate) const NO_HISTORY: Words = words(
    "Webbplatsen har inte räknat något än. De första siffrorna kommer inom tio minuter från \
     starten.",
    "There are no figures yet. The first ones appear within 10 minutes of the site starting.",
);
pub(crate) const PER_DAY: Words = words("En rad per dag, i UTC.", "One row per day, in UTC.");
pub(crate) const PER_WEEK: Words =
    words("En rad per vecka, från måndag, i UTC.", "One row per week, starting on Monday, in UTC.");
pub(crate) const PER_MONTH: Words = words("En rad per månad, i UTC.", "One row per month, in UTC.");
pub(crate) const CHURN_NOTE: Words = words(
    "En post är en signerad beskrivning av en datamängd, datatjänst, serie eller katalog, eller \
     organisationens profil. Ändringar räknas den dag de når den här webbplatsen. Det som fanns \
     när webbplatsen först hämtade katalogen räknas inte som nytt.",
    "A record is a signed description of a dataset, data service, series or catalogue, or an \
     agency's profile. Changes are counted on the day they reach this site. Records that already \
     existed when the site first fetched the catalogue do not count as new.",
);
pub(crate) const CHART_DATASETS: Words = words("Antal datamängder", "Number of datasets");
pub(crate) const CHART_RECORDS: Words = words("Antal poster", "Number of records");
pub(crate) const CHART_CHURN: Words =
    words("Nya, ändrade och avpublicerade poster", "New, changed and withdrawn records");
pub(crate) const CHART_OPEN: Words = words(
    "Datamängder med öppen licens och utan angiven licens",
    "Datasets with an open licence and with no licence stated",
);
pub(crate) const CHART_READABLE: Words =
    words("Datamängder i maskinläsbart format", "Datasets in a machine-readable format");
pub(crate) const CHART_POINTS: Words =
    words("Kvalitet på beskrivningar, poäng av 405", "Quality of descriptions, points out of 405");
pub(crate) const CREATED: Words = words("Nya", "New");
pub(crate) const CHANGED: Words = words("Ändrade", "Changed");
pub(crate) const WITHDRAWN: Words = words("Avpublicerade", "Withdrawn");
pub(crate) const WITHOUT_LICENCE: Words = words("Utan angiven licens", "No licence stated");
pub(crate) const AS_TABLE: Words =
    words("Visa siffrorna som tabell", "Show the figures as a table");
pub(crate) const DATE: Words = words("Från och med", "From");
pub(crate) const NOT_COUNTED: Words = words("inte räknat", "not counted");

pub(crate) const YEARS: Words =
    words("När datamängderna senast ändrades", "When datasets were last updated");
pub(crate) const YEARS_NOTE: Words = words(
    "Året då datamängden senast ändrades enligt organisationen själv. Okänt: organisationen säger \
     det inte.",
    "The year each dataset was last updated, according to its agency. Unknown means the agency has \
     not given a date.",
);
pub(crate) const YEAR_UNKNOWN: Words = words("Okänt", "Unknown");
pub(crate) const NOT_TESTED: Words = words("inte prövat", "not tested");
pub(crate) const CHART_YEARS: Words =
    words("Datamängder efter år för senaste ändring", "Datasets by year of last update");
pub(crate) const YEAR: Words = words("År", "Year");

pub(crate) const FORMATS: Words = words("Format", "Formats");
pub(crate) const CATEGORY: Words = words("Kategori", "Category");
pub(crate) const NO_HIGH_VALUE: Words = words(
    "Inga värdefulla datamängder enligt EU:s förordning 2023/138 är angivna.",
    "No high-value datasets under EU regulation 2023/138 are listed.",
);
pub(crate) const NONE_STATED: Words = words("Inget är angivet.", "None stated.");
pub(crate) const SHARE: Words = words("Andel", "Share");
pub(crate) const NO_LICENCE: Words =
    words("Datamängder utan angiven licens", "Datasets with no licence stated");
pub(crate) const NO_FORMAT: Words =
    words("Datamängder utan angivet format", "Datasets with no format stated");
pub(crate) const MORE: Words = words("fler", "more");
pub(crate) const REST_AS_CSV: Words =
    words("Resten finns i CSV-filen och i API:et.", "The rest are in the CSV file and the API.");
pub(crate) const SEVERAL_NOTE: Words = words(
    "En datamängd med flera värden räknas en gång för varje värde.",
    "A dataset with several values is counted once for each value.",
);

pub(crate) const WITH_CATEGORY: Words = words("Har en kategori", "Have a category");
pub(crate) const WITH_DISTRIBUTION: Words = words(
    "Anger en fil eller tjänst som omfattas av lagen",
    "List a file or service covered by the law",
);
pub(crate) const WITH_OPEN_LICENCE: Words = words("Har en öppen licens", "Have an open licence");
pub(crate) const WITH_DOWNLOAD: Words =
    words("Har en adress för nedladdning", "Have a download link");
pub(crate) const REQUIREMENT: Words = words("Vad lagen kräver", "What the law requires");

pub(crate) const LATELY: Words = words("Ändringar på 30 dagar", "Changes in 30 days");
pub(crate) const BY_DATASETS: Words = words("Flest datamängder", "Most datasets");
pub(crate) const BY_NAME: Words = words("Namn", "Name");
pub(crate) const BY_POINTS: Words = words("Högst poäng", "Highest score");
pub(crate) const BY_HIGH_VALUE: Words =
    words("Flest värdefulla datamängder", "Most high-value datasets");
pub(crate) const BY_CHANGES: Words = words("Flest ändringar", "Most changes");
pub(crate) const COMPARISON_NOTE: Words = words(
    "Jämför med försiktighet: organisationer har olika mycket att publicera, och poängen mäter \
     beskrivningarna, inte datamängderna.",
    "Take care when comparing agencies. They have different amounts of data to share, and the \
     score measures the descriptions, not the data itself.",
);
pub(crate) const DOWNLOAD_CSV: Words = words("Ladda ner som CSV", "Download as CSV");
pub(crate) const AS_JSON: Words = words("Samma siffror som JSON", "The same figures as JSON");
