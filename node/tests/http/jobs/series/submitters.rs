//! A new month gets the same findings from every kind of submitter.

use std::collections::BTreeSet;

use oorandom::Rand32;

use super::*;
use crate::http::requests::expect_json;

/// Returns 40 to 59 random payments in month `number` of 2025.
fn month(random: &mut Rand32, number: u32) -> String {
    let rows = (0..random.rand_range(40..60)).map(|row| {
        let unit = ["Skola", "Vård", "Gata"][row as usize % 3];
        format!(
            "V{number}-{row};2025-{number:02}-{:02};{unit};{},50\n",
            row % 28 + 1,
            random.rand_range(100..900)
        )
    });
    format!("ver;datum;enhet;belopp\n{}", rows.collect::<String>())
}

/// Gives `content` a random fault: the earlier month again, too few rows, a new column, amounts
/// that are a thousand times too large, doubled rows or a renamed column. One time in seven, it
/// stays as it is.
fn with_fault(random: &mut Rand32, content: &str, earlier: &str) -> String {
    let (header, rows) = content.split_once('\n').unwrap();
    match random.rand_range(0..7) {
        0 => earlier.to_owned(),
        1 => content.split_inclusive('\n').take(4).collect(),
        2 => format!("{header};kontakt\n{}", rows.replace('\n', ";prov@provby.example\n")),
        3 => content.replace(",50", "000,50"),
        4 => format!("{content}{rows}"),
        5 => content.replace("enhet", "avdelning"),
        _ => content.to_owned(),
    }
}

/// Returns the messages of the sharp changes in a list of findings.
fn changes(findings: &Value) -> BTreeSet<String> {
    let all = findings.as_array().into_iter().flatten();
    let sharp = all.filter(|finding| finding["rule"] == "sharp-change");
    let messages = sharp.map(|finding| finding["message"].as_str().unwrap().to_owned());
    // The table of verdicts does not show this one to jobs.
    messages.filter(|message| !message.contains("same period")).collect()
}

#[tokio::test]
async fn a_random_month_has_equal_findings_for_every_submitter() {
    let ledger = Ledger::without_job().await;
    let put = async |query: &str, content: &str| {
        let path = format!("/api/v1/datasets/{}/files?language=en&{query}", ledger.dataset);
        send_as_operator(&ledger.node, "POST", &path, "text/csv", content).await
    };
    let random = &mut Rand32::new(1);
    let earlier = [1, 2].map(|number| month(random, number));
    for (content, number) in earlier.iter().zip(1..) {
        expect_json(&put(&format!("name=m-0{number}.csv"), content).await);
    }

    let mut faulty = 0;
    for case in 0..14 {
        let healthy = month(random, 3);
        let content = with_fault(random, &healthy, &earlier[1]);
        let script =
            changes(&expect_json(&put("name=m-03.csv&dry_run=true", &content).await)["warnings"]);
        faulty += usize::from(!script.is_empty());
        assert_eq!(script.is_empty(), content == healthy, "case {case}: {script:?}");

        let person: Value = put("name=m-03.csv&dry_run=true&ask=true", &content).await.json();
        assert_eq!(changes(&person["findings"]), script, "case {case}: a person");

        ledger.export(3, &content);
        let job =
            json!({"dataset": ledger.dataset, "file": "m-03.csv", "from": "folder:ut/m-03.csv"});
        let path = "/api/v1/job-previews?language=en";
        let job = expect_json(
            &send_as_operator(&ledger.node, "POST", path, "application/json", &job.to_string())
                .await,
        );
        assert_eq!(changes(&job["warnings"]), script, "case {case}: a job");
        assert_eq!(job["would_publish"], script.is_empty(), "case {case}");

        if !script.is_empty() {
            let guarded = put("name=m-03.csv&guard=true", &content).await;
            assert_eq!(guarded.status, 409, "case {case}");
            assert_eq!(
                changes(&guarded.json::<Value>()["findings"]),
                script,
                "case {case}: a guard"
            );
        }
    }
    assert!(faulty >= 8, "only {faulty} cases had findings");
}

#[tokio::test]
async fn the_checks_remember_every_month_and_ignore_the_size_of_numbers_that_identify() {
    let ledger = Ledger::new().await;

    // February's transaction numbers are about a billion. In the other months, every ninth row has
    // an extra cell.
    let random = &mut Rand32::new(2);
    for (number, first, has_uneven_rows) in [(1, 1, true), (2, 1_037_100_000, false), (3, 1, true)]
    {
        let content = month(random, number);
        let lines = content.lines().zip(0_u32..).map(|(line, row)| match row {
            0 => format!("Transaction number;{line}\n"),
            _ if has_uneven_rows && row % 9 == 0 => format!("{};{line};x\n", first + row / 2),
            _ => format!("{};{line}\n", first + row / 2),
        });
        ledger.export(number as _, &lines.collect::<String>());
        assert_eq!(ledger.run().await.last().unwrap(), "published", "month {number}");
    }
}

#[tokio::test]
async fn a_table_without_its_line_breaks_is_a_failed_export() {
    let ledger = Ledger::without_job().await;
    let content = month(&mut Rand32::new(3), 1);
    let path = format!("/api/v1/datasets/{}/files?name=a.csv&language=en", ledger.dataset);
    let put = async |content: &str| {
        send_as_operator(&ledger.node, "POST", &path, "text/csv", content).await
    };
    expect_json(&put(&content).await);

    let refused = put(&content.replace('\n', "")).await;
    assert_eq!(refused.status, 422);
    assert_contains_all(&refused.text(), &["failed-export", "--data-binary"]);

    // A file with only the header is accepted.
    expect_json(&put(content.split_inclusive('\n').next().unwrap()).await);
}
