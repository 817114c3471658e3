//! Texts for grouping the rows of a table.

use dela_catalogue::language::{Words, words};

// The form

pub(crate) const GROUP: Words = words("Gruppera och summera", "Group and summarise");
pub(crate) const GROUP_BY: Words = words("Gruppera efter", "Group by");
pub(crate) const THEN_BY: Words = words("Och efter", "And by");
pub(crate) const ALL_ROWS: Words = words("Inget", "Nothing");
pub(crate) const NOTHING_MORE: Words = words("Inget mer", "Nothing else");
pub(crate) const CALCULATE: Words = words("Beräkna", "Calculate");
pub(crate) const OF_COLUMN: Words = words("Av kolumnen", "Of the column");
pub(crate) const SUBMIT: Words = words("Gruppera", "Group");
pub(crate) const COUNT: Words = words("Antal värden", "Number of values");
pub(crate) const AVERAGE: Words = words("Medelvärde", "Average");
pub(crate) const MEDIAN: Words = words("Median", "Median");
pub(crate) const DISTINCT: Words = words("Antal olika värden", "Number of distinct values");
pub(crate) const MINIMUM: Words = words("Minsta värde", "Minimum");
pub(crate) const MAXIMUM: Words = words("Största värde", "Maximum");
pub(crate) const YEAR: Words = words("år", "year");
pub(crate) const QUARTER: Words = words("kvartal", "quarter");
pub(crate) const MONTH: Words = words("månad", "month");
pub(crate) const DAY: Words = words("dag", "day");

// The result

pub(crate) const IN: Words = words("i", "in");
pub(crate) const ONE_GROUP: Words = words("grupp", "group");
pub(crate) const GROUPS: Words = words("grupper", "groups");
pub(crate) const FROM: Words = words("av", "from");
pub(crate) const SUMMARY_OF: Words = words("Sammanräkning av", "Summary of");
pub(crate) const BACK: Words = words("Tillbaka till raderna", "Back to the rows");
pub(crate) const SHOW_ROWS: Words = words("Visa raderna:", "Show the rows:");
pub(crate) const CHOOSE_GROUP: Words =
    words("Välj en grupp för att se dess rader.", "Select a group to see its rows.");
pub(crate) const ROUNDED: Words = words(
    "Medelvärden och kvoter är avrundade. De nedladdade filerna har fler decimaler.",
    "Averages and ratios are rounded. The downloads have more decimals.",
);
pub(crate) const SHOW_ONLY: Words = words("Visa bara", "Show only");
pub(crate) const EXCLUDE_TOTALS: Words = words("Uteslut summorna i", "Leave out the totals in");
pub(crate) const TOTAL_OF: Words = words("Totalt för", "Total of");
pub(crate) const DIVIDED_BY: Words = words("Delat med summan av", "Divided by the sum of");
pub(crate) const NOT_DIVIDED: Words = words("Inget", "Nothing");
pub(crate) const THEN_SORT: Words = words("Sortera sedan efter", "Then sort by");
pub(crate) const TAKE: Words = words("Ta med resultatet", "Download this result");

// Charts
pub(crate) const WITHOUT_NUMBER: Words =
    words("Utelämnade grupper som saknar tal:", "Groups left out for missing values:");
pub(crate) const WITHOUT_LABEL: Words = words(
    "Utelämnade grupper som saknar tid eller kategori:",
    "Groups left out for a missing date or category:",
);

// Totals, filters by a value, and the cross-table
pub(crate) const IN_ALL_ON: Words = words("totalt på", "in total for");
pub(crate) const EXCLUDE: Words = words("Uteslut", "Leave out");
pub(crate) const IGNORE_CASE: Words =
    words("Räkna stora och små bokstäver som lika", "Ignore letter case");
pub(crate) const ANY_CASE: Words = words("stora eller små bokstäver", "any letter case");
pub(crate) const CROSS_TABLE: Words = words("Korstabell", "Cross-table");
pub(crate) const CROSS_TABLE_CSV: Words =
    words("Korstabellen (CSV för Excel)", "The cross-table (CSV)");
pub(crate) const TOTAL: Words = words("Totalt", "Total");
pub(crate) const ALL: Words = words("Alla", "All");
pub(crate) const ROWS_SHOWN: Words = words("Rader som visas:", "Rows shown:");
pub(crate) const TOTALS_HAVE_ALL: Words =
    words("Totalerna och nedladdningen har alla.", "The totals and the download have all.");
pub(crate) const OTHER_SPELLING: Words = words(
    "Namnet finns också med andra stora och små bokstäver, på",
    "The name also occurs in other letter case, in",
);
pub(crate) const COUNT_THEM: Words = words("Räkna med dem", "Include them");
pub(crate) const WITH_THEM: Words = words("Med dem blir summan", "With them, the sum is");
