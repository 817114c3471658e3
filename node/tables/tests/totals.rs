//! A total is judged by its own amount, and has a warning only together with one of its parts.

use std::fmt::Write as _;

use crate::stored::{request, stored};

/// Returns the remedies of the warnings about totals in a sum of `Belopp`.
fn remedies(text: &str, filter: &str) -> Vec<String> {
    let file = stored(text);
    let cursor = file.run(&request(&file, &format!("Belopp__sum&{filter}"))).unwrap();
    let warnings = cursor.warnings().iter().filter(|warning| warning.code == "includes-totals");
    let remedies = warnings.flat_map(|warning| {
        assert!(!warning.remedies.is_empty(), "{warning:?}");
        &warning.remedies
    });
    remedies.map(|remedy| format!("{}={}", remedy.parameter, remedy.value)).collect()
}

const NONE: [&str; 0] = [];

/// Returns rows with these amounts, each with a name of its own.
fn rows(name: &str, amounts: &[u32]) -> String {
    let mut text = String::new();
    for (letter, amount) in ('A'..).zip(amounts) {
        writeln!(text, "{letter}{name};{amount}").unwrap();
    }
    text
}

/// They add up to 30,000.
const SIZES: [u32; 10] = [2_113, 4_790, 1_307, 3_571, 2_950, 1_019, 4_441, 3_203, 2_707, 3_899];

#[test]
fn a_first_or_last_value_near_the_sum_of_the_others_is_a_total() {
    let parts = rows("by", &SIZES);
    // The parts sum to 30,000, so these are within 1.5 % of it.
    for total in [30_060, 30_450, 29_700] {
        let first = format!("Namn;Belopp\nProvland;{total}\n{parts}");
        let last = format!("Namn;Belopp\n{parts}Provland;{total}\n");
        for text in [first, last] {
            assert_eq!(remedies(&text, ""), ["Namn__exact=Provland", "Namn__differs=Provland"]);
            assert_eq!(remedies(&text, "Namn=Provland"), NONE);
            assert_eq!(remedies(&text, "Namn__differs=Provland"), NONE);
        }
    }
}

#[test]
fn a_total_with_a_remainder_is_found_above_subtotals() {
    let north = rows("by", &SIZES[..4]);
    let south = rows("vik", &SIZES[4..]);
    let text = format!("Namn;Belopp\nProvland;30150\nNorr;11781\n{north}Syd;18219\n{south}");
    assert_eq!(remedies(&text, ""), ["Namn__exact=Provland", "Namn__notin=Norr,Provland,Syd"]);
}

#[test]
fn a_large_value_is_no_total_if_chance_explains_it() {
    let mut ranking = SIZES;
    ranking.sort_unstable_by(|one, other| other.cmp(one));
    let parts = rows("by", &SIZES);
    // The cases are: 10 % too large, the top of a ranking, only four parts, one dominant part, the
    // name of a company, and no large value at all.
    for body in [
        format!("Storby;33000\n{parts}"),
        format!("Storby;30900\n{}", rows("by", &ranking)),
        format!("Storby;11900\n{}", rows("by", &SIZES[..4])),
        format!("Storby;30200\n{}", rows("by", &[310, 29_000, 120, 450, 95, 170])),
        format!("Stora Bygg AB;30200\n{parts}"),
        format!("{}{parts}", "Skolan;3020\n".repeat(10)),
    ] {
        assert_eq!(remedies(&format!("Namn;Belopp\n{body}"), ""), NONE, "{body}");
    }
}

#[test]
fn no_remedy_removes_a_supplier() {
    for supplier in ["Total Hygiene Ltd", "Total Hygiene", "Bygg Total", "Total", "Total städ"] {
        let [before, after] = [rows("firma", &SIZES[..4]), rows("bolag", &SIZES[4..])];
        let text = format!("Namn;Belopp\n{before}{supplier};1500\n{after}Grand Total;31500\n");
        let expected = ["Namn__exact=Grand Total", "Namn__differs=Grand Total"];
        assert_eq!(remedies(&text, ""), expected, "{supplier}");
        assert_eq!(remedies(&text, "Namn__differs=Grand Total"), NONE, "{supplier}");
        assert_eq!(remedies(&text, &format!("Namn__in={supplier},Cfirma")), NONE, "{supplier}");
    }
    assert_eq!(remedies("Namn;Belopp\nAlm;40\nTotal Olja AB;9000\nBerg;70\n", ""), NONE);
}

#[test]
fn a_subtotal_is_the_sum_of_its_own_rows() {
    let text = "Namn;Belopp\nLön;700\nTotal Hygiene;45\nHyra;320\nTotal Schools;1065\n\
        Lön;450\nMat;110\nTotal Care;560\nLön;830\nEl;95\nTotal Parks;925\n";
    assert_eq!(remedies(text, ""), ["Namn__notin=Total Care,Total Parks,Total Schools"]);
    assert_eq!(remedies(text, "Namn__in=Total Care,Mat"), ["Namn__exact=Total Care"]);
    assert_eq!(remedies(text, "Namn__in=Total Care,Total Parks"), NONE);
    assert_eq!(remedies(text, "Namn__in=Total Care,Hyra"), NONE);
}

#[test]
fn subtotals_that_stand_apart_from_their_rows_are_found_together() {
    let text = "Namn;Belopp\nLön;700\nHyra;320\nMat;450\nEl;110\nLön;830\nResor;95\n\
        Summa Vård;560\nSumma Skola;1020\nSumma Park;925\n";
    assert_eq!(remedies(text, ""), ["Namn__notin=Summa Park,Summa Skola,Summa Vård"]);
    assert_eq!(remedies(text, "Namn__startswith=Summa"), NONE);
}

#[test]
fn a_registration_mark_is_no_total() {
    let file = stored("Beteckning;Vikt\nSE-SUL;700\nSE-SUM;880\nSE-TOT;9000\nSE-ABC;950\n");
    assert_eq!(file.run(&request(&file, "Vikt__sum")).unwrap().warnings(), []);
    assert_eq!(file.possible_totals("Beteckning").unwrap(), NONE);
}

#[test]
fn a_column_with_totals_has_no_warning_of_mixed_categories_too() {
    let file = stored("Nyckeltal;Antal\nFlickor;40\nTotalt;85\nPojkar;45\n");
    let codes = |parameters| {
        let cursor = file.run(&request(&file, parameters)).unwrap();
        cursor.warnings().iter().map(|warning| warning.code.clone()).collect::<Vec<_>>()
    };
    assert_eq!(codes("Antal__sum"), ["includes-totals"]);
    assert_eq!(codes("Antal__sum&Nyckeltal__differs=Totalt"), ["mixed-categories"]);
}
