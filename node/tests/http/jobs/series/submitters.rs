//! A new month gets the same findings from every kind of submitter.

use std::collections::BTreeSet;

use oorandom::Rand32;

use super::*;

/// Returns 40 to 59 random payments in this month of 2025.
fn random_payments(random: &mut Rand32, month: &str) -> String {
    let number = month_number(month);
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
fn with_random_fault(random: &mut Rand32, content: &str, earlier: &str) -> String {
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
fn sharp_changes(findings: &Value) -> BTreeSet<String> {
    let all = findings.as_array().into_iter().flatten();
    let sharp = all.filter(|finding| finding["rule"] == "sharp-change");
    let messages = sharp.map(|finding| finding["message"].as_str().unwrap().to_owned());
    // The table of verdicts does not show this one to jobs.
    messages.filter(|message| !message.contains("same period")).collect()
}

impl Series {
    /// Uploads a file, with messages in English. Options may follow its name.
    async fn try_upload(&self, name: &str, content: &str) -> Answer {
        let query = format!("language=en&name={name}");
        try_put_csv(&self.node, &self.dataset, &query, content).await
    }

    async fn findings_for_script(&self, month: &str, content: &str) -> BTreeSet<String> {
        let report = expect_json(&self.try_upload(&format!("{month}&dry_run=true"), content).await);
        sharp_changes(&report["warnings"])
    }

    async fn findings_for_person(&self, month: &str, content: &str) -> BTreeSet<String> {
        let question: Value =
            self.try_upload(&format!("{month}&dry_run=true&ask=true"), content).await.json();
        sharp_changes(&question["findings"])
    }

    /// Returns the findings of a guarded upload, which must be held.
    async fn findings_for_guard(&self, month: &str, content: &str) -> BTreeSet<String> {
        let held = self.try_upload(&format!("{month}&guard=true"), content).await;
        assert_eq!(held.status, 409, "{}", held.text());
        sharp_changes(&held.json::<Value>()["findings"])
    }

    /// Returns the findings of a job's preview, which would publish only if there are none.
    async fn findings_for_job(&self, month: &str, content: &str) -> BTreeSet<String> {
        self.export(month, content);
        let job =
            json!({"dataset": self.dataset, "file": month, "from": format!("folder:ut/{month}")});
        let path = "/api/v1/job-previews?language=en";
        let preview = expect_json(&send_json(&self.node, "POST", path, &job).await);

        let findings = sharp_changes(&preview["warnings"]);
        assert_eq!(preview["would_publish"], findings.is_empty(), "{preview}");
        findings
    }
}

#[tokio::test]
async fn a_random_month_has_equal_findings_for_every_submitter() {
    let series = Series::without_job().await;
    let random = &mut Rand32::new(1);
    let january = random_payments(random, JANUARY);
    let february = random_payments(random, FEBRUARY);
    series.upload_by_hand(JANUARY, &january).await;
    series.upload_by_hand(FEBRUARY, &february).await;

    let mut faulty_cases = 0;
    for case in 0..14 {
        let healthy = random_payments(random, MARCH);
        let march = with_random_fault(random, &healthy, &february);
        let is_faulty = march != healthy;

        let for_script = series.findings_for_script(MARCH, &march).await;
        let for_person = series.findings_for_person(MARCH, &march).await;
        let for_job = series.findings_for_job(MARCH, &march).await;
        assert_eq!(!for_script.is_empty(), is_faulty, "case {case}: {for_script:?}");
        assert_eq!(for_person, for_script, "case {case}");
        assert_eq!(for_job, for_script, "case {case}");

        // A guarded upload would publish a healthy month, so it gets only the faulty ones.
        if is_faulty {
            faulty_cases += 1;
            let for_guard = series.findings_for_guard(MARCH, &march).await;
            assert_eq!(for_guard, for_script, "case {case}");
        }
    }
    assert!(faulty_cases >= 8, "only {faulty_cases} cases had findings");
}

/// Adds a first column with transaction numbers from `first`, each for two rows.
fn with_transaction_numbers(table: &str, first: u32) -> String {
    let lines = table.lines().zip(0_u32..).map(|(line, row)| match row {
        0 => format!("Transaction number;{line}\n"),
        _ => format!("{};{line}\n", first + row / 2),
    });
    lines.collect()
}

/// Adds a cell to every ninth row.
fn with_uneven_rows(table: &str) -> String {
    let lines = table.lines().zip(0_u32..).map(|(line, row)| {
        let extra_cell = if row > 0 && row % 9 == 0 { ";x" } else { "" };
        format!("{line}{extra_cell}\n")
    });
    lines.collect()
}

#[tokio::test]
async fn neither_a_jump_in_identifiers_nor_a_flaw_of_an_earlier_month_holds_a_month() {
    let series = Series::with_job_and_empty_folder().await;
    let random = &mut Rand32::new(2);
    let mut numbered_from =
        |first, month| with_transaction_numbers(&random_payments(random, month), first);

    series.export(JANUARY, &with_uneven_rows(&numbered_from(1, JANUARY)));
    series.run_job().await.assert_file_is(JANUARY, "published");

    series.export(FEBRUARY, &numbered_from(1_037_100_000, FEBRUARY));
    series.run_job().await.assert_file_is(FEBRUARY, "published");

    // February had no uneven rows, but the checks remember January's.
    series.export(MARCH, &with_uneven_rows(&numbered_from(1, MARCH)));
    series.run_job().await.assert_file_is(MARCH, "published");
}

#[tokio::test]
async fn a_table_without_its_line_breaks_is_a_failed_export() {
    let series = Series::without_job().await;
    let table = random_payments(&mut Rand32::new(3), JANUARY);
    series.upload_by_hand("a.csv", &table).await;

    let refused = series.try_upload("a.csv", &table.replace('\n', "")).await;
    assert_eq!(refused.status, 422);
    assert_contains_all(&refused.text(), &["failed-export", "--data-binary"]);

    // The header alone is also one line, but it is accepted.
    let header = table.split_inclusive('\n').next().unwrap();
    series.upload_by_hand("a.csv", header).await;
}
