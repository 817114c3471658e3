//! A sum across publishers is right, or has a warning that names the cause.

use std::ops::RangeInclusive;

use futures::StreamExt as _;
use oorandom::Rand32;
use serde_json::{Value, json};

use super::{
    CC0, CONFORMS_TO_SPECIFICATION, IRI, Ledgers, assert_contains, empty_node, expect_json,
    field_of_each, send_as_operator, warning_codes,
};
use crate::http::mcp::call_tool;

mod basis;
mod selections;

const HEADER: &str = "id;datum;leverantör;belopp";
const NO_WARNINGS: [&str; 0] = [];

/// An invoice's number, which gives its date, and its amount in kronor.
type Invoice = (u32, i64);

/// Returns a year with twenty invoices a month, of which some are credits.
fn random_year(random: &mut Rand32) -> Vec<Invoice> {
    (0..240)
        .map(|number| (number, 1_000 * (i64::from(random.rand_range(1..90_000)) - 9_000)))
        .collect()
}

/// Writes invoices with their amounts divided by `unit`. Credits appear as `(5)`, `5-` and `-5`.
fn csv(header: &str, invoices: &[Invoice], unit: i64) -> String {
    let line = |(number, amount): &Invoice| {
        let amount = match (amount / unit, number % 3) {
            (credit @ ..0, 0) => format!("({})", -credit),
            (credit @ ..0, 1) => format!("{}-", -credit),
            (amount, _) => amount.to_string(),
        };
        let month = 1 + number / 20;
        let day = 1 + number % 20 / 2;
        format!("F{number};2025-{month:02}-{day:02};Firma {};{amount}\n", number % 7)
    };
    format!("{header}\n{}", invoices.iter().map(line).collect::<String>())
}

fn total(invoices: &[Invoice]) -> i64 {
    invoices.iter().map(|(_, amount)| amount).sum()
}

/// Writes invoices in kronor, under the specification's headings.
fn ledger_csv(invoices: &[Invoice]) -> String {
    csv(HEADER, invoices, 1)
}

/// Returns the invoices of these months, where January is 1.
fn in_months(year: &[Invoice], months: RangeInclusive<usize>) -> &[Invoice] {
    &year[20 * (months.start() - 1)..20 * months.end()]
}

impl Ledgers {
    /// Starts with a specification that has no key, and allows sums of kronor.
    async fn in_kronor() -> Self {
        let amount = json!({ "name": "belopp", "type": "number", "dela:unit": "kr", "dela:summing": "always" });
        let fields = json!([{ "name": "id" }, { "name": "datum", "type": "date" }, { "name": "leverantör" }, amount]);
        let new = json!({ "title": "Ledger", "iris": [IRI], "schema": { "fields": fields } });
        let node = empty_node();
        let added = send_as_operator(
            &node,
            "POST",
            "/api/v1/specifications",
            "application/json",
            &new.to_string(),
        )
        .await;
        Self { id: expect_json(&added)["id"].as_str().unwrap().to_owned(), node }
    }

    /// Publishes a dataset that follows the specification, from a publisher with the same name.
    async fn add_publisher(&self, name: &str) {
        self.add_member(name, name).await;
    }

    async fn add_publisher_with_file(&self, name: &str, content: String) {
        self.add_publisher(name).await;
        self.upload(name, "a.csv", content).await;
    }

    async fn sum(&self) -> Value {
        self.get_json("rows?belopp__sum").await
    }

    /// Returns the codes of the warnings about the sum of all amounts.
    async fn warnings_of_total(&self) -> Vec<String> {
        warning_codes(&self.sum().await)
    }

    /// Returns the codes of the warnings about the sum of the amounts.
    async fn warnings_of_sum(&self, query: &str) -> Vec<String> {
        warning_codes(&self.get_json(&format!("rows?belopp__sum&{query}")).await)
    }
}

const FAULTS: u64 = 15;

const REPEATED_IN_FILE: &str = "repeated rows in one file";

/// Shares a publisher's year in three files, with a fault. Returns the warning that it must cause.
async fn split(
    ledgers: &Ledgers,
    name: &str,
    all: &[Invoice],
    fault: u64,
    random: &mut Rand32,
) -> Option<&'static str> {
    // The middle file has the invoices `from..to`, and `some` is the number of repeated rows.
    let [from, to, some] = [41..90, 140..200, 1..20].map(|it| random.rand_range(it) as usize);
    let part = &all[from..to];
    let put = async |file, text: String| ledgers.upload(name, file, text).await;

    let link = "; <http://www.w3.org/ns/dcat#distribution> [ <http://www.w3.org/ns/dcat#downloadURL> <https://data.example/b.csv> ]";
    let more = match fault {
        0 | 1 => link,
        2 => "; dct:description \"Belopp i tusental kronor.\"",
        _ => "",
    };
    ledgers.publish_dataset(name, name, &format!("{CONFORMS_TO_SPECIFICATION} {CC0} {more}")).await;
    put("a.csv", ledger_csv(&all[..from])).await;
    put("c.csv", ledger_csv(&all[to..])).await;

    // In fault 1 the middle file is only a link, in 2 to 6 it is in thousands, in 7 it has other
    // headings, and in 8 it is missing. Faults 9 and 10 repeat rows. Case 0 is sound.
    let (file, text, warning) = match fault {
        1 => return Some("linked-only"),
        2 => ("b.csv", csv(HEADER, part, 1_000), Some("unit-doubtful")),
        3 => ("b-tkr.csv", csv(HEADER, part, 1_000), Some("unit-doubtful")),
        4 => ("b.csv", csv(HEADER, part, 1_000) + "\nAlla belopp i tkr\n", Some("unit-doubtful")),
        5 => ("b.csv", csv(HEADER, part, 1_000), Some("unusual-amounts")),
        6 => ("b.csv", csv(&format!("{HEADER} (tkr)"), part, 1_000), Some("other-unit")),
        7 => ("b.csv", csv("Ver;Bokförd;Företag;Summa", part, 1), Some("partial")),
        8 => return Some("missing-months"),
        9 => ("b.csv", ledger_csv(&all[from - some..to]), Some("repeated-rows")),
        10 => ("b.csv", ledger_csv(&[part, &part[..some]].concat()), Some(REPEATED_IN_FILE)),
        _ => ("b.csv", ledger_csv(part), None),
    };
    put(file, text).await;

    // In faults 11 and 12 another publisher has some of the rows. Cases 13 and 14 are harmless: a
    // file that repeats January, and an unrelated table.
    let copy = match fault {
        11 => ledger_csv(&part[..some]),
        12 => ledger_csv(part).replace("Firma", "AB"),
        13 => {
            put("januari.csv", ledger_csv(&all[..20])).await;
            return None;
        }
        14 => {
            put("konton.csv", "Konto;Namn;Giltig från\n4010;Mat;2020-01-01\n".into()).await;
            return None;
        }
        _ => return warning,
    };

    ledgers.add_publisher("Region").await;
    ledgers.upload("Region", &format!("{name}.csv"), copy).await;
    Some("shared-rows")
}

#[tokio::test]
async fn a_ledger_that_is_split_at_random_has_the_right_sum_or_a_warning_with_the_cause() {
    let check_seed = async |seed| {
        let ledgers = Ledgers::in_kronor().await;
        let (right_sum, causes) = share_two_faulty_ledgers(&ledgers, seed).await;

        assert_every_cause_is_stated(&ledgers, &causes, seed).await;

        let strict = ledgers.get("rows?belopp__sum&_strict=true").await;
        if causes.is_empty() {
            assert_eq!(ledgers.warnings_of_total().await, NO_WARNINGS, "seed {seed}");
            assert_eq!(expect_json(&strict)["rows"][0]["belopp__sum"], right_sum, "seed {seed}");
        } else {
            assert_eq!(strict.status, 409, "seed {seed}");
            assert_eq!(ledgers.get("rows.parquet?_strict=true").await.status, 409, "seed {seed}");
        }

        let is_refused_as_partial = ledgers.get("rows?_complete=true").await.status == 409;
        assert_eq!(is_refused_as_partial, causes.contains(&"partial"), "seed {seed}");
    };

    // Six seeds run at once, since each node mostly waits for its search index.
    futures::stream::iter(0..2 * FAULTS).for_each_concurrent(6, check_seed).await;
}

/// Shares a year for each of two publishers. Returns the true sum, and the expected warnings.
async fn share_two_faulty_ledgers(ledgers: &Ledgers, seed: u64) -> (i64, Vec<&'static str>) {
    let mut random = Rand32::new(seed);
    // The first seeds try each fault alone, and the others add a random one.
    let second_fault = if seed < FAULTS { 0 } else { u64::from(random.rand_u32()) % FAULTS };

    let mut right_sum = 0;
    let mut causes = Vec::new();
    for (name, fault) in [("Aby", seed % FAULTS), ("Beby", second_fault)] {
        let invoices = random_year(&mut random);
        right_sum += total(&invoices);
        causes.extend(split(ledgers, name, &invoices, fault, &mut random).await);
    }
    (right_sum, causes)
}

async fn assert_every_cause_is_stated(ledgers: &Ledgers, causes: &[&str], seed: u64) {
    let sum = ledgers.sum().await;
    let codes = warning_codes(&sum);
    let notes = sum["notes"].to_string();
    let is_stated = |cause: &&str| match *cause {
        // A few rows that are repeated within their own file are only a note.
        REPEATED_IN_FILE => {
            codes.join(" ").contains("repeated-rows") || notes.contains("repeated-rows")
        }
        warning => codes.iter().any(|code| code == warning),
    };
    assert!(causes.iter().all(is_stated), "seed {seed}: {causes:?} {codes:?}");
}

#[tokio::test]
async fn a_warning_about_a_sum_follows_its_filters_and_groups() {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(1);
    let aby = random_year(&mut random);
    let beby = random_year(&mut random);
    ledgers.add_publisher_with_file("Aby", ledger_csv(&aby)).await;
    ledgers.add_publisher_with_file("Beby", ledger_csv(in_months(&beby, 1..=6))).await;
    // Region has the same rows as Aby.
    ledgers.add_publisher_with_file("Region", ledger_csv(&aby)).await;

    for (query, warnings) in [
        ("", "shared-rows"),
        ("source_publisher=Aby", ""),
        ("source_publisher__groupby", "unequal-periods shared-rows"),
        ("source_publisher__groupby&datum__less=2025-06", "shared-rows"),
        ("source_publisher__groupby&datum__groupby=month", "shared-rows"),
        ("source_publisher__groupby&source_publisher__differs=Region", "unequal-periods"),
    ] {
        assert_eq!(ledgers.warnings_of_sum(query).await.join(" "), warnings, "{query}");
    }
    assert_contains(&ledgers.get("rows?belopp__total").await.text(), "not a known aggregate");
    assert_a_dataset_alone_has_an_unconfirmed_sum(&ledgers, "Aby", total(&aby)).await;
}

async fn assert_a_dataset_alone_has_an_unconfirmed_sum(ledgers: &Ledgers, name: &str, sum: i64) {
    let lenient = expect_json(&ledgers.query_dataset(name, "belopp__sum").await);
    assert_eq!(lenient["rows"][0]["belopp__sum"], sum);

    let strict = ledgers.query_dataset(name, "belopp__sum&_strict=true").await;
    assert_eq!(strict.status, 409);
    assert_contains(&strict.text(), "sum-unconfirmed");
}

#[tokio::test]
async fn a_selected_period_that_a_publisher_or_a_file_lacks_has_a_warning() {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(2);
    let invoices = random_year(&mut random);
    let some_months_of_2025 = [in_months(&invoices, 1..=4), in_months(&invoices, 6..=9)].concat();
    let only_2024 = ledger_csv(&random_year(&mut random)).replace(";2025-", ";2024-");
    ledgers.add_publisher_with_file("Aby", ledger_csv(&some_months_of_2025)).await;
    ledgers.add_publisher_with_file("Beby", only_2024).await;

    for (query, warnings) in [
        ("datum=2025-Q1", "unequal-periods"),
        ("datum=2025-Q1&source_publisher__groupby", ""),
        ("datum=2025-Q1&source_publisher__startswith=A", ""),
        ("datum=2025&source_publisher=Aby", "missing-months partial-period"),
    ] {
        assert_eq!(ledgers.warnings_of_sum(query).await.join(" "), warnings, "{query}");
    }

    let filters = json!([{ "column": "datum", "value": "2025-Q1" }]);
    let arguments = json!({ "specification": ledgers.id, "as": "share", "filters": filters });
    let shares = &call_tool(&ledgers.node, "compare_publishers", arguments).await["untrusted_data"];
    assert_eq!(shares["figures"][0]["value"], 100.0);
    assert_eq!(warning_codes(shares), ["unequal-periods"]);

    let aby_alone = ledgers.query_dataset("Aby", "__count&datum=2025").await;
    assert_eq!(aby_alone.header("x-table-warnings"), "missing-months, partial-period");
}

#[tokio::test]
async fn only_rows_that_are_identical_in_their_file_count_as_repeated() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.add_publisher("Aby").await;
    // Some of these rows differ only in the column `rad`, which the specification does not have.
    let rows = (1..=9).map(|line| format!("F{};2025-01-02;Firma;100;{line}\n", line % 3));
    let nine_distinct_rows = format!("{HEADER};rad\n{}", rows.collect::<String>());
    let first_row = "F1;2025-01-02;Firma;100;1\n";

    // Repeats are a warning from a fifth of the rows on, and otherwise a note.
    for (repeats, warnings, is_noted) in
        [(0, "", false), (1, "", true), (3, "repeated-rows", false)]
    {
        let file = nine_distinct_rows.clone() + &first_row.repeat(repeats);
        ledgers.upload("Aby", "a.csv", file).await;

        let sum = ledgers.sum().await;
        assert_eq!(sum["basis"][0]["repeated"], repeats);
        assert_eq!(warning_codes(&sum).join(" "), warnings);
        assert_eq!(sum["notes"].to_string().contains("repeated-rows"), is_noted);
    }
}

#[tokio::test]
async fn a_ledger_with_a_file_for_each_account_has_no_warning() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.add_publisher("Aby").await;
    let mut random = Rand32::new(1);

    // The files cover the same year, with amounts of very different sizes and signs.
    for (name, divisor) in
        [("rent.csv", 1), ("food.csv", 100), ("postage.csv", 1_000_000), ("credits.csv", -10)]
    {
        let file = csv(HEADER, &random_year(&mut random), divisor);
        let with_unique_ids = file.replace("\nF", &format!("\n{divisor}F"));
        ledgers.upload("Aby", name, with_unique_ids).await;
    }

    assert_eq!(ledgers.warnings_of_total().await, NO_WARNINGS);
}

#[tokio::test]
async fn a_sum_for_one_supplier_says_that_masked_rows_may_be_its_own() {
    let ledgers = Ledgers::in_kronor().await;
    let rows = "F1;2025-01-02;Firma;100\nF2;2025-01-03;***;70\nF3;2025-01-04;Bolag;20\n";
    ledgers.add_publisher_with_file("Aby", format!("{HEADER}\n{rows}")).await;

    for by_supplier in ["leverant%C3%B6r=Firma", "leverant%C3%B6r__groupby"] {
        let sum = ledgers.get_json(&format!("rows?belopp__sum&{by_supplier}")).await;

        let warning = sum["warnings"][0]["message"]["en"].as_str().unwrap();
        assert_contains(warning, "masked");
        assert_contains(warning, "1 row, with a sum of 70 kr");
    }
    assert_eq!(ledgers.warnings_of_total().await, NO_WARNINGS);
}
