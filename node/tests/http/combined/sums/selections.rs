//! Every figure of a random selection is right, or has a warning that names the cause.

use std::collections::BTreeMap;

use oorandom::Rand32;
use serde_json::Value;

use super::{HEADER, Invoice, Ledgers, expect_json, ledger_csv, random_year, total, warning_codes};

const PUBLISHERS: [&str; 3] = ["Aby", "Beby", "Ceby"];

/// What is wrong with Beby's ledger for 2025.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    None,
    NoDates,
    /// Three amounts in March.
    UnreadCells,
    /// Ten rows from March.
    RepeatedRows,
    SummarySheet,
    /// In both years.
    OppositeSigns,
    /// It has no ledger for 2024.
    LateJoiner,
}

/// The true invoices, by publisher and year.
type Books = BTreeMap<(&'static str, u32), Vec<Invoice>>;

fn text(invoices: &[Invoice], fault: Fault, year: u32) -> String {
    let sound = ledger_csv(invoices);
    let text = match fault {
        Fault::OppositeSigns => {
            let negated: Vec<Invoice> =
                invoices.iter().map(|(number, amount)| (*number, -amount)).collect();
            ledger_csv(&negated)
        }
        _ if year == 2024 => sound,
        Fault::NoDates => sound.replace("datum", "bokförd"),
        // A word is added to the amount that ends the line before each of these invoices.
        Fault::UnreadCells => (41..44).fold(sound, |text, next| {
            text.replace(&format!("\nF{next};"), &format!(" cirka\nF{next};"))
        }),
        Fault::RepeatedRows => ledger_csv(&[invoices, &invoices[40..50]].concat()),
        _ => sound,
    };
    text.replace(";2025-", &format!(";{year}-"))
}

async fn share(ledgers: &Ledgers, fault: Fault, random: &mut Rand32) -> Books {
    let mut books = Books::new();
    for name in PUBLISHERS {
        ledgers.add_publisher(name).await;
        let fault = if name == "Beby" { fault } else { Fault::None };
        for number in if fault == Fault::LateJoiner { 2025 } else { 2024 }..=2025 {
            let invoices = random_year(random);
            ledgers.upload(name, &format!("{number}.csv"), text(&invoices, fault, number)).await;
            books.insert((name, number), invoices);
        }
    }
    if fault == Fault::SummarySheet {
        let line = |supplier| {
            let own: Vec<Invoice> =
                books[&("Beby", 2025)].iter().copied().skip(supplier).step_by(7).collect();
            format!("S{supplier};2025-12-10;Firma {supplier};{}\n", total(&own))
        };
        ledgers
            .upload(
                "Beby",
                "per-firma.csv",
                format!("{HEADER}\n{}", (0..7).map(line).collect::<String>()),
            )
            .await;
    }
    books
}

#[derive(Debug, Clone, Copy)]
struct Selection {
    publisher: Option<&'static str>,
    year: u32,
    quarter: Option<u32>,
    supplier: Option<u32>,
}

impl Selection {
    fn random(random: &mut Rand32) -> Self {
        // Each choice is left out half of the time.
        let mut maybe = |count| Some(random.rand_range(0..2 * count)).filter(|pick| *pick < count);
        Self {
            publisher: maybe(3).map(|index| PUBLISHERS[index as usize]),
            year: 2025 - maybe(2).unwrap_or(0),
            quarter: maybe(4),
            supplier: maybe(7),
        }
    }

    fn filters(self) -> String {
        let filters = [
            Some(format!("datum={}", self.year)),
            self.quarter.map(|quarter| format!("-Q{}", quarter + 1)),
            self.publisher.map(|name| format!("&source_publisher={name}")),
            self.supplier.map(|number| format!("&leverant%C3%B6r=Firma%20{number}")),
        ];
        filters.into_iter().flatten().collect()
    }

    /// Returns the true sum of each publisher.
    fn sums(self, books: &Books) -> BTreeMap<String, f64> {
        let is_selected = |(number, _): &&Invoice| {
            // A quarter has 60 invoices, and the seven suppliers take turns.
            self.quarter.is_none_or(|quarter| number / 60 == quarter)
                && self.supplier.is_none_or(|supplier| number % 7 == supplier)
        };
        let sum = |invoices: &[Invoice]| {
            invoices
                .iter()
                .filter(is_selected)
                .map(|(_, amount)| f64::from(i32::try_from(*amount).unwrap()))
                .sum()
        };
        let selected = books.iter().filter(|((name, year), _)| {
            *year == self.year && self.publisher.is_none_or(|only| only == *name)
        });
        selected.map(|((name, _), invoices)| ((*name).to_owned(), sum(invoices))).collect()
    }

    /// Returns whether the fault leaves the selected rows alone, so that no warning is allowed.
    fn is_sound(self, fault: Fault) -> bool {
        self.publisher.is_some_and(|name| name != "Beby")
            || match fault {
                Fault::None => true,
                Fault::UnreadCells | Fault::RepeatedRows => {
                    self.year == 2024 || self.quarter > Some(0)
                }
                Fault::SummarySheet => self.year == 2024,
                Fault::NoDates | Fault::OppositeSigns | Fault::LateJoiner => false,
            }
    }
}

/// Returns whether a response has these figures, and no others.
fn agrees(rows: &Value, [name, value]: [&str; 2], right: &BTreeMap<String, f64>) -> bool {
    let figures = rows
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|row| Some((row[name].as_str().unwrap_or_default(), row[value].as_f64()?)));
    let figures: Vec<_> = figures.collect();
    figures.len() == right.len()
        && figures.iter().all(|(name, figure)| {
            right.get(*name).is_some_and(|right| (figure - right).abs() < 1e-6)
        })
}

/// Asks for a selection as a sum, as groups or as a comparison. Returns whether the figures are
/// right, and the response.
async fn ask(ledgers: &Ledgers, books: &Books, selection: Selection, form: u32) -> (bool, Value) {
    let sums = selection.sums(books);
    let (path, right) = match form {
        0 => (
            "rows?belopp__sum",
            sums.into_values()
                .reduce(|one, other| one + other)
                .map(|sum| (String::new(), sum))
                .into_iter()
                .collect(),
        ),
        1 => ("rows?belopp__sum&source_publisher__groupby", sums),
        2 if selection.year == 2025 => {
            let earlier = Selection { year: 2024, ..selection }.sums(books).into_iter();
            let change = |(name, before): (String, f64)| {
                (name.clone(), 100.0 * (sums[&name] - before) / before.abs())
            };
            ("comparison?_as=change", earlier.map(change).collect())
        }
        _ => ("comparison?_as=total", sums),
    };
    let answer = ledgers.get(&format!("{path}&{}", selection.filters())).await;
    let response: Value = answer.json();
    let is_right = match response.get("figures") {
        Some(figures) => agrees(figures, ["publisher", "value"], &right),
        None => agrees(&expect_json(&answer)["rows"], ["source_publisher", "belopp__sum"], &right),
    };
    (is_right, response)
}

#[tokio::test]
async fn a_random_selection_is_right_or_warned_and_sound_rows_have_no_warning() {
    let faults_and_warnings = [
        (Fault::None, None),
        (Fault::NoDates, Some("rows-unjudged")),
        (Fault::UnreadCells, Some("cells-left-out")),
        (Fault::RepeatedRows, Some("repeated-rows")),
        (Fault::SummarySheet, Some("summary-table")),
        (Fault::OppositeSigns, Some("opposite-signs")),
        (Fault::LateJoiner, None),
    ];

    let checks = (0..)
        .zip(faults_and_warnings)
        .map(|(seed, (fault, warning))| find_failures_of_random_selections(seed, fault, warning));
    let failures = futures::future::join_all(checks).await.concat();

    assert!(failures.is_empty(), "{failures:#?}");
}

/// Shares ledgers with a fault, and describes each selection that is wrong without `warning`, or
/// that has a warning although its rows are sound.
async fn find_failures_of_random_selections(
    seed: u64,
    fault: Fault,
    warning: Option<&str>,
) -> Vec<String> {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(seed);
    let books = share(&ledgers, fault, &mut random).await;

    let mut wrong_figures = 0;
    let mut failures = Vec::new();
    for round in 0..80 {
        let selection = Selection::random(&mut random);
        let form = round % 4;
        let (is_right, response) = ask(&ledgers, &books, selection, form).await;
        let codes = warning_codes(&response);
        let is_acceptable = if selection.is_sound(fault) {
            is_right && codes.is_empty()
        } else {
            // A few repeated rows are stated in the basis.
            let is_noted = fault == Fault::RepeatedRows
                && response["notes"].to_string().contains("repeated-rows");
            is_right || is_noted || codes.iter().any(|code| Some(&**code) == warning)
        };
        if !is_acceptable {
            let filters = selection.filters();
            failures.push(format!("{fault:?}, form {form}, {filters}: {is_right} {codes:?}"));
        }
        wrong_figures += usize::from(!is_right);
    }

    // A fault that never gave a wrong figure would have tested nothing.
    if (wrong_figures > 0) != warning.is_some() {
        failures.push(format!("{fault:?}: {wrong_figures} wrong figures"));
    }
    if fault == Fault::LateJoiner {
        assert_eq!(ledgers.warnings_of_sum("datum__groupby=year").await, ["unequal-periods"]);
    }
    failures
}
