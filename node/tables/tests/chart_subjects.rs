//! A chart states what it shows and what it leaves out.

use dela_tables::{Chart, How, Wish};

use super::tables;

fn chart(text: &str) -> Option<Chart> {
    tables(text.as_bytes())[0].default_chart()
}

#[test]
fn a_chart_has_the_title_the_unit_and_the_selection_of_its_file() {
    let text = "Bidrag\nEnhet: mnkr\n\nKön;Område;2021;2022;2023;2024 (prel.)\n\
        kvinnor;Idrott;41;44;47;20\nkvinnor;Kultur;12;15;13;9\n";
    let chart = chart(text).unwrap();
    assert_eq!(chart.file_lines, ["Bidrag", "Enhet: mnkr"]);
    assert_eq!(chart.constants, [("Kön".to_owned(), "kvinnor".to_owned())]);
    assert_eq!(chart.columns_left_out, ["2024 (prel.)"]);
}

#[test]
fn rows_with_different_codes_are_not_added_under_one_name() {
    let text = "Kod;Namn;Folkmängd\n01;Aby;1400\n0114;Beby;310\n0180;Aby;900\n0428;Eby;120\n";
    let wish = Wish { along: Some("Namn"), how: Some(How::Sum), ..Wish::default() };
    let chart = tables(text.as_bytes())[0].chart(&[0, 1, 2, 3], &wish).unwrap();
    assert_eq!(chart.along, "Namn");
    assert_eq!(chart.labels, ["Aby (01)", "Aby (0180)", "Beby", "Eby"]);
}

#[test]
fn codes_and_seasons_make_no_false_time_axis() {
    // The headings look like years, but they are codes.
    let codes = "Från;2021;2023;2026;2061\nAby;31;12;70;45\nBeby;17;93;28;64\n";
    assert_eq!(chart(codes).and_then(|chart| chart.step), None);
    let seasons = "År;nov;dec;jan;feb\n2022;10;20;30;40\n2023;50;60;70;80\n";
    assert_eq!(chart(seasons), None);
}

#[test]
fn zones_and_rounded_levels_get_no_bars() {
    assert_eq!(chart("Plats;Taxa\nTorget;1\nHamnen;3\nParken;2\nBron;1\n"), None);

    // "Norr" is the sum of the next two rows apart from rounding, and "Landet" is that of two
    // regions.
    let levels = "Område;Areal\nLandet;4293,8\nNorr;2559,4\nAby;1470,6\nBeby;1088,7\n\
        Syd;1734,3\nCeby;940,7\nDeby;793,7\n";
    assert_eq!(chart(levels), None);
}

#[test]
fn the_largest_bars_include_the_largest_deficit() {
    let rows =
        ('a'..='y').zip(10..).map(|(letter, size)| format!("Nämnd {letter};{}", size * size));
    let text = format!("Nämnd;Belopp\nSkola;-7000\n{}", rows.collect::<Vec<_>>().join("\n"));
    assert_eq!(super::charts::offered(&tables(text.as_bytes())[0]).labels.last().unwrap(), "Skola");
}
