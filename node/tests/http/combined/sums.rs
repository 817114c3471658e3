//! A sum across publishers is right, or has a warning that names the cause.

use futures::StreamExt as _;
use oorandom::Rand32;
use serde_json::json;

use super::{
    CC0, IRI, JOINS, Ledgers, empty_node, expect_json, field_of_each, get, send_as_operator,
};
use crate::http::mcp::call_tool;

mod basis;
mod selections;

const HEADER: &str = "id;datum;leverantör;belopp";

/// An invoice's number, which gives its date, and its amount in kronor.
type Invoice = (u32, i64);

/// Returns a year with twenty invoices a month, of which some are credits.
fn year(random: &mut Rand32) -> Vec<Invoice> {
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
    invoices.iter().map(|it| it.1).sum()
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
    async fn join(&self, name: &str, more: &str) {
        self.describe(name, name, &format!("{JOINS} {CC0} {more}")).await;
    }

    /// Returns the codes of the warnings about the sum of the amounts.
    async fn codes(&self, query: &str) -> Vec<String> {
        field_of_each(
            &expect_json(&self.get(&format!("rows?belopp__sum&{query}")).await)["warnings"],
            "code",
        )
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
    let put = async |file, text: String| ledgers.put(name, file, text).await;

    let link = "; <http://www.w3.org/ns/dcat#distribution> [ <http://www.w3.org/ns/dcat#downloadURL> <https://data.example/b.csv> ]";
    let more = match fault {
        0 | 1 => link,
        2 => "; dct:description \"Belopp i tusental kronor.\"",
        _ => "",
    };
    ledgers.join(name, more).await;
    put("a.csv", csv(HEADER, &all[..from], 1)).await;
    put("c.csv", csv(HEADER, &all[to..], 1)).await;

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
        9 => ("b.csv", csv(HEADER, &all[from - some..to], 1), Some("repeated-rows")),
        10 => ("b.csv", csv(HEADER, &[part, &part[..some]].concat(), 1), Some(REPEATED_IN_FILE)),
        _ => ("b.csv", csv(HEADER, part, 1), None),
    };
    put(file, text).await;

    // In faults 11 and 12 another publisher has some of the rows. Cases 13 and 14 are harmless: a
    // file that repeats January, and an unrelated table.
    let copy = match fault {
        11 => csv(HEADER, &part[..some], 1),
        12 => csv(HEADER, part, 1).replace("Firma", "AB"),
        13 => {
            put("januari.csv", csv(HEADER, &all[..20], 1)).await;
            return None;
        }
        14 => {
            put("konton.csv", "Konto;Namn;Giltig från\n4010;Mat;2020-01-01\n".into()).await;
            return None;
        }
        _ => return warning,
    };

    ledgers.join("Region", "").await;
    ledgers.put("Region", &format!("{name}.csv"), copy).await;
    Some("shared-rows")
}

#[tokio::test]
async fn a_ledger_that_is_split_at_random_has_the_right_sum_or_a_warning_with_the_cause() {
    let check = async |seed| {
        let ledgers = Ledgers::in_kronor().await;
        let mut random = Rand32::new(seed);
        // The first seeds try each fault alone, and the others add a random one.
        let second = if seed < FAULTS { 0 } else { u64::from(random.rand_u32()) % FAULTS };

        let mut right = 0;
        let mut causes = Vec::new();
        for (name, fault) in [("Aby", seed % FAULTS), ("Beby", second)] {
            let all = year(&mut random);
            right += total(&all);
            causes.extend(split(&ledgers, name, &all, fault, &mut random).await);
        }

        let codes = ledgers.codes("").await;
        let strict = ledgers.get("rows?belopp__sum&_strict=true").await;
        // A few rows that are repeated within their own file are stated in the basis.
        let notes = expect_json(&ledgers.get("rows?belopp__sum").await)["notes"].to_string();
        let is_stated = |cause: &&str| match *cause {
            REPEATED_IN_FILE => {
                codes.join(" ").contains("repeated-rows") || notes.contains("repeated-rows")
            }
            warning => codes.iter().any(|code| code == warning),
        };
        assert!(causes.iter().all(is_stated), "seed {seed}: {causes:?} {codes:?}");

        if causes.is_empty() {
            assert_eq!(codes, [""; 0], "seed {seed}");
            assert_eq!(expect_json(&strict)["rows"][0]["belopp__sum"], right, "seed {seed}");
        } else {
            assert_eq!(strict.status, 409, "seed {seed}");
            assert_eq!(ledgers.get("rows.parquet?_strict=true").await.status, 409, "seed {seed}");
        }

        let complete = ledgers.get("rows?_complete=true").await;
        assert_eq!(complete.status == 409, causes.contains(&"partial"), "seed {seed}");
    };

    // Each node mostly waits for its search index.
    futures::stream::iter(0..2 * FAULTS).for_each_concurrent(6, check).await;
}

#[tokio::test]
async fn a_warning_about_a_sum_follows_its_filters_and_groups() {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(1);
    let whole = year(&mut random);
    let other = year(&mut random);
    // Beby has only the first half of the year, and Region has the same rows as Aby.
    for (name, invoices) in [("Aby", &whole[..]), ("Beby", &other[..120]), ("Region", &whole)] {
        ledgers.join(name, "").await;
        ledgers.put(name, "a.csv", csv(HEADER, invoices, 1)).await;
    }
    for (query, expected) in [
        ("", "shared-rows"),
        ("source_publisher=Aby", ""),
        ("source_publisher__groupby", "unequal-periods shared-rows"),
        ("source_publisher__groupby&datum__less=2025-06", "shared-rows"),
        ("source_publisher__groupby&datum__groupby=month", "shared-rows"),
        ("source_publisher__groupby&source_publisher__differs=Region", "unequal-periods"),
    ] {
        assert_eq!(ledgers.codes(query).await.join(" "), expected, "{query}");
    }
    assert!(ledgers.get("rows?belopp__total").await.text().contains("not a known aggregate"));

    let alone = format!("/api/v1/datasets/{}/rows?belopp__sum", ledgers.dataset("Aby"));
    assert_eq!(
        expect_json(&get(&ledgers.node, &alone).await)["rows"][0]["belopp__sum"],
        total(&whole)
    );
    let strict = get(&ledgers.node, &format!("{alone}&_strict=true")).await;
    assert!(strict.status == 409 && strict.text().contains("sum-unconfirmed"));
}

#[tokio::test]
async fn a_selected_period_that_a_publisher_or_a_file_lacks_has_a_warning() {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(2);
    let invoices = year(&mut random);
    // Aby's ledger lacks May and ends with September. Beby's is for the year before.
    let with_hole = [&invoices[..80], &invoices[100..180]].concat();
    let last_year = csv(HEADER, &year(&mut random), 1).replace(";2025-", ";2024-");
    for (name, text) in [("Aby", csv(HEADER, &with_hole, 1)), ("Beby", last_year)] {
        ledgers.join(name, "").await;
        ledgers.put(name, "a.csv", text).await;
    }
    for (query, expected) in [
        ("datum=2025-Q1", "unequal-periods"),
        ("datum=2025-Q1&source_publisher__groupby", ""),
        ("datum=2025-Q1&source_publisher__startswith=A", ""),
        ("datum=2025&source_publisher=Aby", "missing-months partial-period"),
    ] {
        assert_eq!(ledgers.codes(query).await.join(" "), expected, "{query}");
    }
    let filters = json!([{ "column": "datum", "value": "2025-Q1" }]);
    let arguments = json!({ "specification": ledgers.id, "as": "share", "filters": filters });
    let shares = &call_tool(&ledgers.node, "compare_publishers", arguments).await["untrusted_data"];
    assert_eq!(shares["figures"][0]["value"], 100.0);
    assert_eq!(field_of_each(&shares["warnings"], "code"), ["unequal-periods"]);

    let alone = format!("/api/v1/datasets/{}/rows?__count&datum=2025", ledgers.dataset("Aby"));
    assert_eq!(
        get(&ledgers.node, &alone).await.header("x-table-warnings"),
        "missing-months, partial-period"
    );
}

#[tokio::test]
async fn only_rows_that_are_identical_in_their_file_count_as_repeated() {
    let ledgers = Ledgers::in_kronor().await;
    // These rows differ only in the column `rad`, which the specification does not have.
    let lines = (1..=9).map(|line| format!("F{};2025-01-02;Firma;100;{line}\n", line % 3));
    let file = format!("{HEADER};rad\n{}", lines.collect::<String>());
    ledgers.join("Aby", "").await;
    // Repeats are a warning from a fifth of the rows on, and otherwise a note.
    for (repeated, codes) in [(0, ""), (1, ""), (3, "repeated-rows")] {
        let more = "F1;2025-01-02;Firma;100;1\n".repeat(repeated);
        ledgers.put("Aby", "a.csv", format!("{file}{more}")).await;
        assert_eq!(ledgers.codes("").await.join(" "), codes);
        let result = expect_json(&ledgers.get("rows?belopp__sum").await);
        assert_eq!(result["basis"][0]["repeated"], repeated);
        assert_eq!(result["notes"].to_string().contains("repeated-rows"), repeated == 1);
    }
}

#[tokio::test]
async fn a_ledger_with_a_file_for_each_account_has_no_warning() {
    let ledgers = Ledgers::in_kronor().await;
    let mut random = Rand32::new(1);
    ledgers.join("Aby", "").await;
    // The files cover the same year, with amounts of very different sizes and signs.
    for (file, unit) in
        [("rent.csv", 1), ("food.csv", 100), ("postage.csv", 1_000_000), ("credits.csv", -10)]
    {
        ledgers
            .put(
                "Aby",
                file,
                csv(HEADER, &year(&mut random), unit).replace("\nF", &format!("\n{unit}F")),
            )
            .await;
    }
    assert_eq!(ledgers.codes("").await, [""; 0]);
}

#[tokio::test]
async fn a_sum_for_one_supplier_says_that_masked_rows_may_be_its_own() {
    let ledgers = Ledgers::in_kronor().await;
    ledgers.join("Aby", "").await;
    let rows = "F1;2025-01-02;Firma;100\nF2;2025-01-03;***;70\nF3;2025-01-04;Bolag;20\n";
    ledgers.put("Aby", "a.csv", format!("{HEADER}\n{rows}")).await;
    for query in ["leverant%C3%B6r=Firma", "leverant%C3%B6r__groupby"] {
        let result = expect_json(&ledgers.get(&format!("rows?belopp__sum&{query}")).await);
        let warning = result["warnings"][0]["message"]["en"].as_str().unwrap();
        assert!(
            warning.contains("masked") && warning.contains("1 row, with a sum of 70 kr"),
            "{warning}"
        );
    }
    assert_eq!(ledgers.codes("").await, [""; 0]);
}
