//! A chart states what it shows and what it leaves out.

use dela_tables::Chart;

use crate::charts::{first_offered_chart, requested_chart, sum_along};
use crate::read_table;

fn default_chart_of(text: &str) -> Option<Chart> {
    read_table(text).default_chart()
}

#[test]
fn a_chart_has_the_title_the_unit_and_the_selection_of_its_file() {
    let csv = "Bidrag\nEnhet: mnkr\n\n\
        Kön;Område;2021;2022;2023;2024 (prel.)\n\
        kvinnor;Idrott;41;44;47;20\n\
        kvinnor;Kultur;12;15;13;9\n";

    let chart = default_chart_of(csv).unwrap();

    assert_eq!(chart.file_lines, ["Bidrag", "Enhet: mnkr"]);
    assert_eq!(chart.constants, [("Kön".to_owned(), "kvinnor".to_owned())]);
    assert_eq!(chart.columns_left_out, ["2024 (prel.)"]);
}

#[test]
fn rows_with_different_codes_are_not_added_under_one_name() {
    let table =
        read_table("Kod;Namn;Folkmängd\n01;Aby;1400\n0114;Beby;310\n0180;Aby;900\n0428;Eby;120\n");

    let chart = requested_chart(&table, &sum_along("Namn")).unwrap();

    assert_eq!(chart.along, "Namn");
    assert_eq!(chart.labels, ["Aby (01)", "Aby (0180)", "Beby", "Eby"]);
}

#[test]
fn codes_that_look_like_years_make_no_time_axis() {
    let codes = "Från;2021;2023;2026;2061\nAby;31;12;70;45\nBeby;17;93;28;64\n";

    assert_eq!(default_chart_of(codes).and_then(|chart| chart.step), None);
}

#[test]
fn a_season_across_the_new_year_makes_no_time_axis() {
    let seasons = "År;nov;dec;jan;feb\n2022;10;20;30;40\n2023;50;60;70;80\n";

    assert_eq!(default_chart_of(seasons), None);
}

#[test]
fn tariff_zones_get_no_bars() {
    assert_eq!(default_chart_of("Plats;Taxa\nTorget;1\nHamnen;3\nParken;2\nBron;1\n"), None);
}

#[test]
fn rounded_totals_among_their_parts_get_no_bars() {
    // "Norr" is the sum of the next two rows apart from rounding, and "Landet" is that of two
    // regions.
    let levels = "Område;Areal\nLandet;4293,8\nNorr;2559,4\nAby;1470,6\nBeby;1088,7\n\
        Syd;1734,3\nCeby;940,7\nDeby;793,7\n";
    assert_eq!(default_chart_of(levels), None);
}

#[test]
fn the_largest_bars_include_the_largest_deficit() {
    let surplus = |(letter, size): (char, u32)| format!("Nämnd {letter};{}", size * size);
    let surpluses: Vec<String> = ('a'..='y').zip(10..).map(surplus).collect();
    let table = read_table(&format!("Nämnd;Belopp\nSkola;-7000\n{}", surpluses.join("\n")));

    assert_eq!(first_offered_chart(&table).labels.last().unwrap(), "Skola");
}
