//! A total is judged by its own amount, and has a warning only together with one of its parts.

use std::fmt::Write as _;

use crate::advised_filters;
use crate::stored::{query_warning_codes, query_warnings, stored_table};

/// Returns the remedies of the warnings about totals in a sum of `Belopp`.
fn advice_with_filter(text: &str, filter: &str) -> Vec<String> {
    let mut advice = Vec::new();
    for warning in query_warnings(&stored_table(text), &format!("Belopp__sum&{filter}")) {
        if warning.code == "includes-totals" {
            assert!(!warning.remedies.is_empty(), "{warning:?}");
            advice.extend(advised_filters(&warning));
        }
    }
    advice
}

fn advice_about_totals(text: &str) -> Vec<String> {
    advice_with_filter(text, "")
}

const NO_ADVICE: [&str; 0] = [];

/// Returns rows with these amounts, each with a name of its own.
fn named_rows(name: &str, amounts: &[u32]) -> String {
    let mut text = String::new();
    for (letter, amount) in ('A'..).zip(amounts) {
        writeln!(text, "{letter}{name};{amount}").unwrap();
    }
    text
}

const TEN_AMOUNTS_THAT_SUM_TO_30_000: [u32; 10] =
    [2_113, 4_790, 1_307, 3_571, 2_950, 1_019, 4_441, 3_203, 2_707, 3_899];

#[test]
fn a_first_or_last_value_near_the_sum_of_the_others_is_a_total() {
    let parts = named_rows("by", &TEN_AMOUNTS_THAT_SUM_TO_30_000);
    for near_total in [30_060, 30_450, 29_700] {
        let total_first = format!("Namn;Belopp\nProvland;{near_total}\n{parts}");
        let total_last = format!("Namn;Belopp\n{parts}Provland;{near_total}\n");

        for csv in [total_first, total_last] {
            assert_eq!(
                advice_about_totals(&csv),
                ["Namn__exact=Provland", "Namn__differs=Provland"]
            );
            assert_eq!(advice_with_filter(&csv, "Namn=Provland"), NO_ADVICE);
            assert_eq!(advice_with_filter(&csv, "Namn__differs=Provland"), NO_ADVICE);
        }
    }
}

#[test]
fn a_total_with_a_remainder_is_found_above_subtotals() {
    let north = named_rows("by", &TEN_AMOUNTS_THAT_SUM_TO_30_000[..4]);
    let south = named_rows("vik", &TEN_AMOUNTS_THAT_SUM_TO_30_000[4..]);
    let text = format!("Namn;Belopp\nProvland;30150\nNorr;11781\n{north}Syd;18219\n{south}");

    let advice = advice_about_totals(&text);

    assert_eq!(advice, ["Namn__exact=Provland", "Namn__notin=Norr,Provland,Syd"]);
}

#[test]
fn a_large_value_is_no_total_if_chance_explains_it() {
    let amounts = TEN_AMOUNTS_THAT_SUM_TO_30_000;
    let mut descending = amounts;
    descending.sort_unstable_by_key(|amount| std::cmp::Reverse(*amount));
    let ten_equal_rows = ["Skolan;3020"; 10].join("\n");

    for (explanation, first_rows, other_amounts) in [
        ("10 % too large", "Storby;33000", &amounts[..]),
        ("the top of a ranking", "Storby;30900", &descending),
        ("only four parts", "Storby;11900", &amounts[..4]),
        ("one dominant part", "Storby;30200", &[310, 29_000, 120, 450, 95, 170]),
        ("the name of a company", "Stora Bygg AB;30200", &amounts),
        ("large only when added up", &ten_equal_rows, &amounts),
    ] {
        let csv = format!("Namn;Belopp\n{first_rows}\n{}", named_rows("by", other_amounts));

        assert_eq!(advice_about_totals(&csv), NO_ADVICE, "{explanation}");
    }
}

#[test]
fn the_advice_removes_the_grand_total_but_no_supplier_named_total() {
    let before = named_rows("firma", &TEN_AMOUNTS_THAT_SUM_TO_30_000[..4]);
    let after = named_rows("bolag", &TEN_AMOUNTS_THAT_SUM_TO_30_000[4..]);

    for supplier in ["Total Hygiene Ltd", "Total Hygiene", "Bygg Total", "Total", "Total städ"] {
        let csv = format!("Namn;Belopp\n{before}{supplier};1500\n{after}Grand Total;31500\n");
        let with_another_supplier = format!("Namn__in={supplier},Cfirma");

        let expected = ["Namn__exact=Grand Total", "Namn__differs=Grand Total"];
        assert_eq!(advice_about_totals(&csv), expected, "{supplier}");
        assert_eq!(advice_with_filter(&csv, "Namn__differs=Grand Total"), NO_ADVICE, "{supplier}");
        assert_eq!(advice_with_filter(&csv, &with_another_supplier), NO_ADVICE, "{supplier}");
    }
}

#[test]
fn a_large_company_named_total_is_no_total() {
    assert_eq!(
        advice_about_totals("Namn;Belopp\nAlm;40\nTotal Olja AB;9000\nBerg;70\n"),
        NO_ADVICE
    );
}

#[test]
fn a_subtotal_is_the_sum_of_its_own_rows() {
    let text = "Namn;Belopp\nLön;700\nTotal Hygiene;45\nHyra;320\nTotal Schools;1065\n\
        Lön;450\nMat;110\nTotal Care;560\nLön;830\nEl;95\nTotal Parks;925\n";
    assert_eq!(advice_about_totals(text), ["Namn__notin=Total Care,Total Parks,Total Schools"]);
    assert_eq!(advice_with_filter(text, "Namn__in=Total Care,Mat"), ["Namn__exact=Total Care"]);
    assert_eq!(advice_with_filter(text, "Namn__in=Total Care,Total Parks"), NO_ADVICE);
    assert_eq!(advice_with_filter(text, "Namn__in=Total Care,Hyra"), NO_ADVICE);
}

#[test]
fn subtotals_that_stand_apart_from_their_rows_are_found_together() {
    let text = "Namn;Belopp\nLön;700\nHyra;320\nMat;450\nEl;110\nLön;830\nResor;95\n\
        Summa Vård;560\nSumma Skola;1020\nSumma Park;925\n";
    assert_eq!(advice_about_totals(text), ["Namn__notin=Summa Park,Summa Skola,Summa Vård"]);
    assert_eq!(advice_with_filter(text, "Namn__startswith=Summa"), NO_ADVICE);
}

#[test]
fn a_registration_mark_is_no_total() {
    let file = stored_table("Beteckning;Vikt\nSE-SUL;700\nSE-SUM;880\nSE-TOT;9000\nSE-ABC;950\n");

    assert_eq!(query_warnings(&file, "Vikt__sum"), []);
    assert!(file.possible_totals("Beteckning").unwrap().is_empty());
}

#[test]
fn a_column_with_totals_has_no_warning_of_mixed_categories_too() {
    let file = stored_table("Nyckeltal;Antal\nFlickor;40\nTotalt;85\nPojkar;45\n");

    assert_eq!(query_warning_codes(&file, "Antal__sum"), ["includes-totals"]);
    assert_eq!(
        query_warning_codes(&file, "Antal__sum&Nyckeltal__differs=Totalt"),
        ["mixed-categories"]
    );
}
