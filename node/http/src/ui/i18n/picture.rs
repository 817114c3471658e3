//! Texts for the charts and maps of tables.

use dela_catalogue::language::{Words, words};

pub(crate) const CHART: Words = words("Diagram", "Chart");
pub(crate) const MAP: Words = words("Karta", "Map");

// What a chart shows: “Belopp per månad”, “Median av Temperatur per år”

pub(crate) const MEAN_OF: Words = words("Medelvärdet av", "Mean of");
pub(crate) const MEDIAN_OF: Words = words("Median av", "Median of");
pub(crate) const NUMBER_OF_ROWS: Words = words("Antal rader", "Number of rows");
pub(crate) const BY: Words = words("efter", "by");
pub(crate) const BY_HOUR: Words = words("per timme", "by hour");
pub(crate) const BY_DAY: Words = words("per dag", "by day");
pub(crate) const BY_MONTH: Words = words("per månad", "by month");
pub(crate) const BY_QUARTER: Words = words("per kvartal", "by quarter");
pub(crate) const BY_YEAR: Words = words("per år", "by year");
pub(crate) const AND: Words = words("och", "and");
pub(crate) const OTHERS: Words = words("Övriga", "Others");
pub(crate) const ALL: Words = words("Alla", "All");

pub(crate) const RESTS_ON: Words = words("Räknat på", "Based on");
pub(crate) const LARGEST: Words = words("Visar de största:", "Showing the largest");
pub(crate) const OF: Words = words("av", "of");
pub(crate) const NOT_FROM_ZERO: Words =
    words("Axeln börjar inte vid noll.", "The axis does not start at zero.");
pub(crate) const AS_TABLE: Words = words("Diagrammets siffror", "Show the chart data");

// What it is to show

pub(crate) const CHANGE: Words = words("Ändra diagrammet", "Change the chart");
pub(crate) const ALONG: Words = words("Efter", "Group by");
pub(crate) const MEASURE: Words = words("Visa", "Show");
pub(crate) const HOW: Words = words("Räkna", "Calculate");
pub(crate) const WHAT_FITS: Words = words("det som passar", "automatic");
pub(crate) const SUM: Words = words("summa", "sum");
pub(crate) const MEAN: Words = words("medelvärde", "mean");
pub(crate) const MEDIAN: Words = words("median", "median");
pub(crate) const LINES: Words = words("En linje för varje", "One line for each");
pub(crate) const NO_LINES: Words = words("Ingen uppdelning", "No breakdown");
pub(crate) const DRAW: Words = words("Rita", "Update chart");

// Maps

pub(crate) const PLACE: Words = words("plats", "place");
pub(crate) const PLACES: Words = words("platser", "places");
pub(crate) const ONE_WITHOUT_PLACE: Words = words("rad saknar plats", "row has no location");
pub(crate) const WITHOUT_PLACE: Words = words("rader saknar plats", "rows have no location");
pub(crate) const LIST: Words = words("Platserna som lista", "Show the places as a list");
pub(crate) const WHERE: Words = words("Var i landet", "Location in the country");
