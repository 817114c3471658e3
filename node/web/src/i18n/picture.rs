//! Texts for the charts and maps of tables.

use dela_catalogue::language::{Words, words};

pub(crate) const MAP: Words = words("Karta", "Map");

// Titles, such as “Summa av Belopp per månad”

pub(crate) const SUM_OF: Words = words("Summa av", "Sum of");
pub(crate) const MEAN_OF: Words = words("Medelvärdet av", "Mean of");
pub(crate) const MEDIAN_OF: Words = words("Median av", "Median of");
pub(crate) const BY: Words = words("efter", "by");
pub(crate) const BY_HOUR: Words = words("per timme", "by hour");
pub(crate) const BY_DAY: Words = words("per dag", "by day");
pub(crate) const BY_MONTH: Words = words("per månad", "by month");
pub(crate) const BY_QUARTER: Words = words("per kvartal", "by quarter");
pub(crate) const BY_YEAR: Words = words("per år", "by year");
pub(crate) const OTHERS: Words = words("Övriga", "Others");
pub(crate) const QUARTER: Words = words("K", "Q");

// Captions

pub(crate) const AUTOMATIC: Words = words("Automatiskt valt diagram.", "Automatic chart.");
pub(crate) const SMALLEST: Words = words("Visar de minsta:", "Showing the smallest");
pub(crate) const AS_IN_FILE: Words = words("Värden som i filen.", "Values as in the file.");
pub(crate) const SELECTION: Words = words("Urval:", "Selection:");
pub(crate) const UNITS_DIFFER: Words = words("Enheterna är olika:", "The units differ:");
pub(crate) const DATES_IN: Words = words("Första och sista", "First and last");
pub(crate) const RESTS_ON: Words = words("Räknat på", "Based on");
pub(crate) const LARGEST: Words = words("Visar de största:", "Showing the largest");
pub(crate) const LINES_SHOWN: Words =
    words("Visar linjerna med störst värden:", "Showing the lines with the largest values:");
pub(crate) const FILE_LINES: Words = words("Text i filen:", "Text in the file:");
pub(crate) const COLUMNS_LEFT_OUT: Words = words("Utelämnade kolumner:", "Columns left out:");
pub(crate) const TOTALS_LEFT_OUT: Words = words("Utelämnade totaler:", "Totals left out:");
pub(crate) const EARLIER_STEPS: Words =
    words("Tidigare tidpunkter som inte visas:", "Earlier periods not shown:");
pub(crate) const WITHOUT_NUMBER: Words =
    words("Utelämnade rader som saknar tal:", "Rows left out for missing values:");
pub(crate) const INCOMPLETE: Words = words("(ofullständig summa)", "(incomplete sum)");
pub(crate) const INCOMPLETE_POINTS: Words = words("Ofullständiga summor:", "Incomplete sums:");
pub(crate) const INCOMPLETE_SUMS: Words = words(
    "Summor som inte visas eftersom de är ofullständiga:",
    "Sums not shown because they are incomplete:",
);
pub(crate) const WITHOUT_LABEL: Words = words(
    "Utelämnade rader som saknar tid eller kategori:",
    "Rows left out for a missing date or category:",
);
pub(crate) const NOT_FROM_ZERO: Words =
    words("Axeln börjar inte vid noll.", "The axis does not start at zero.");
pub(crate) const AS_TABLE: Words = words("Diagrammets siffror", "Show the chart data");
pub(crate) const NUMBERS: Words = words("Siffror", "Data");
pub(crate) const LATEST_LISTED: Words =
    words("Bara de senaste värdena listas.", "Only the latest values are listed.");

// Filters in captions

pub(crate) const LACKS: Words = words("innehåller inte", "does not contain");
pub(crate) const STARTS_WITH: Words = words("börjar med", "starts with");
pub(crate) const ENDS_WITH: Words = words("slutar med", "ends with");
pub(crate) const IS_NONE_OF: Words = words("är inget av", "is none of");
pub(crate) const MATCHES: Words = words("matchar", "matches");
pub(crate) const IS_EMPTY: Words = words("saknar värde", "is empty");
pub(crate) const HAS_VALUE: Words = words("har ett värde", "is not empty");
pub(crate) const ROW_CONTAINS: Words = words("raden innehåller", "the row contains");

// Views and actions
pub(crate) const OFFERS: Words = words("Välj ett diagram", "Choose a chart");
pub(crate) const VIEWS: Words = words("Visa som", "Show as");
pub(crate) const TABLE: Words = words("Tabell", "Table");
pub(crate) const SELECT: Words = words("Välj", "Select");
pub(crate) const MORE: Words = words("Mer", "More");
pub(crate) const FIND: Words = words("Sök i listan", "Search the list");
pub(crate) const SIX_LINES: Words =
    words("Högst sex linjer ritas.", "At most six lines are drawn.");
pub(crate) const VALUE: Words = words("Värde", "Value");
pub(crate) const READ_POINTS: Words = words(
    "Peka på diagrammet eller använd piltangenterna för att se värden.",
    "Point at the chart or use the arrow keys to see values.",
);
pub(crate) const FINAL_ZEROS: Words = words(
    "Sista perioder som inte visas, eftersom de är noll och kanske inte har rapporterats:",
    "Last periods not shown, because they are zero and may not be reported yet:",
);

// The form

pub(crate) const NO_CHART: Words = words(
    "Valet ger inget diagram. Välj summa, medelvärde eller median, eller en annan kolumn.",
    "This choice gives no chart. Choose a sum, a mean or a median, or another column.",
);
pub(crate) const CREATE: Words = words("Gör ett diagram", "Make a chart");
pub(crate) const CHANGE: Words = words("Ändra diagrammet", "Change the chart");
pub(crate) const ALONG: Words = words("Efter", "Group by");
pub(crate) const MEASURE: Words = words("Visa", "Show");
pub(crate) const DRAW: Words = words("Rita", "Update chart");
pub(crate) const EXACT: Words = words("Exakta värden", "Exact values");
pub(crate) const MILLIONS: Words = words("miljoner", "million");
pub(crate) const BILLIONS: Words = words("miljarder", "billion");
pub(crate) const LINES_WITH_HOME: Words = words(
    "Visar den egna kommunen och linjerna med störst värden:",
    "Showing this site's municipality and the lines with the largest values:",
);
