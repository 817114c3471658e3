//! Jobs against ordinary JSON APIs.

use std::ops::RangeInclusive;

use super::*;

/// Returns these rows of [`table_with_rows`] as JSON objects.
fn json_rows(ids: RangeInclusive<u32>) -> Value {
    ids.map(|id| json!({"id": id, "badplats": format!("Strand {id}"), "besok": 100 + id})).collect()
}

/// Returns the first rows of [`table_with_rows`] as JSON, with more fields in each.
fn json_rows_with_fields(count: u32, fields: &Value) -> String {
    let mut rows = json_rows(1..=count);
    for row in rows.as_array_mut().unwrap() {
        row.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
    }
    rows.to_string()
}

/// Deletes the stored fields that release 0.5.0 lacked, at any depth.
fn remove_fields_of_later_releases(value: &mut Value) {
    if let Some(object) = value.as_object_mut() {
        object.retain(|name, _| !["flattens", "nested", "has_sought_end"].contains(&&**name));
        object.values_mut().for_each(remove_fields_of_later_releases);
    }
    value.as_array_mut().into_iter().flatten().for_each(remove_fields_of_later_releases);
}

impl FileJob {
    /// Returns the published rows. Without a schema, `id` is a code and so text, which is made a number.
    async fn public_rows(&self) -> Value {
        let mut rows = self.query_rows("").await.json::<Value>()["rows"].take();
        for row in rows.as_array_mut().unwrap() {
            row["id"] = row["id"].to_string().trim_matches('"').parse().unwrap();
        }
        rows
    }

    /// Serves a CKAN DataStore page that states this total and has the rows with these ids.
    fn serve_datastore_page(&self, total: u32, ids: impl Iterator<Item = u32>) {
        let row = |id: u32| format!(r#"{{"id":{id},"badplats":"Vik {id}","besok":{id}0}}"#);
        let rows = ids.map(row).collect::<Vec<_>>().join(",");
        let page = format!(r#"{{"result":{{"total":{total},"records":[{rows}]}}}}"#);
        self.site.serve("/datastore_search?*", "application/json", page);
    }

    fn serve_json(&self, path: &str, body: &Value) {
        self.site.serve(path, "application/json", body.to_string());
    }

    /// Restarts with the job and its contract as release 0.5.0 stored them.
    async fn restart_with_state_of_old_release(&mut self) {
        self.tasks.shut_down().await;
        for folder in ["jobs", "contracts"] {
            for entry in fs::read_dir(self.node.dir.path().join(folder)).unwrap() {
                let path = entry.unwrap().path();
                let text = fs::read_to_string(&path).unwrap();
                let (format, _hash) = text.lines().next().unwrap().rsplit_once(' ').unwrap();
                let mut stored: Value = dela_os::state_file::read(&path, format).unwrap();
                remove_fields_of_later_releases(&mut stored);
                dela_os::state_file::write(&path, format, &stored).unwrap();
            }
        }

        self.tasks = Tasks::default();
        self.jobs = start_jobs(&self.node, &config_of(&self.node), &self.tasks);
    }
}

#[tokio::test]
async fn the_same_rows_from_an_api_in_another_order_are_no_change() {
    let job = FileJob::with_published_rows(20).await;
    let stated_total = 20;
    job.serve_datastore_page(stated_total, 1..=20);
    job.change_source_path("/datastore_search");
    job.wait_for_scheduled_run().await.assert_published();

    job.serve_datastore_page(stated_total, (1..=20).rev());
    job.run_on_request().await.assert_unchanged();
    job.run_on_request().await.assert_unchanged();

    // A missing row is noticed, though.
    job.serve_datastore_page(stated_total, 1..=19);
    job.run_on_request().await.assert_failed_with_reason("incomplete");
}

#[tokio::test]
async fn a_link_in_the_body_is_followed() {
    let job = FileJob::with_published_rows(20).await;
    let first_page =
        json!({"count": 22, "next": job.site.address("/rest"), "results": json_rows(1..=10)});
    let last_page = json!({"count": 22, "next": null, "results": json_rows(11..=22)});
    job.serve_json("/rest", &last_page);

    job.run_with_source(&first_page.to_string()).await.assert_published();

    assert_eq!(job.public_rows().await, json_rows(1..=22));
}

#[tokio::test]
async fn a_total_in_a_header_is_compared_with_the_rows() {
    let job = FileJob::with_published_rows(20).await;
    let json_body = json_rows(1..=21).to_string();
    let csv_body = table_with_rows(21);

    for wrong_total in ["X-Total-Count: 250", "Content-Range: 0-20/250"] {
        for body in [&json_body, &csv_body] {
            job.serve_response(200, &[wrong_total], body);
            job.run_on_request().await.assert_failed_with_reason("incomplete");
        }
    }

    job.serve_response(200, &["X-Total-Count: 21"], &csv_body);
    job.run_on_request().await;
    assert_eq!(job.public_content().await, csv_body);
}

#[tokio::test]
async fn json_is_converted_for_a_file_that_is_named_csv() {
    let job = FileJob::with_published_rows(20).await;

    job.run_with_source(&json_rows(1..=21).to_string()).await.assert_published();

    assert_contains_all(&job.public_content().await, &["21,"]);
    assert_eq!(job.public_rows().await, json_rows(1..=21));
}

#[tokio::test]
async fn a_typed_source_is_not_read_by_the_rules_for_hand_made_files() {
    let job = FileJob::with_published_rows(20).await;
    let schema = json!({"fields": [
        {"name": "id", "type": "integer"},
        {"name": "badplats", "type": "string", "dela:convention": "fill-down"},
        {"name": "besok", "type": "integer"},
    ]});
    expect_json(&job.confirm_schema(&schema).await);

    // In a hand-made file, the gap would be filled down and the last row taken for an error.
    let mut rows = json_rows(1..=21);
    rows[5]["badplats"] = Value::Null;
    rows[20]["badplats"] = "Fel: lampan blinkar".into();
    job.run_with_source(&rows.to_string()).await.assert_published();

    assert_eq!(job.public_rows().await, rows);
}

#[tokio::test]
async fn a_new_nested_field_is_held_like_a_new_column() {
    let job = FileJob::with_published_rows(20).await;
    let mut fields = json!({
        "plats": {"adress": "Strandvägen 1"},
        "bilder": [{"text": "Brygga"}],
        "priser": {"1001": {"kronor": 5}},
    });
    job.run_with_source(&json_rows_with_fields(21, &fields)).await.assert_held();
    let first_findings = job.force_accept_held_edition().await;
    assert_contains_all(&first_findings, &["plats.adress"]);
    assert_eq!(job.public_rows().await[0]["plats.adress"], "Strandvägen 1");

    // A numeric key is an id, not a new field.
    fields["priser"]["2002"] = json!({"kronor": 7});
    job.run_with_source(&json_rows_with_fields(21, &fields)).await.assert_published();

    fields["plats"]["ansvarig"] = "Växeln".into();
    job.run_with_source(&json_rows_with_fields(21, &fields)).await.assert_held();
    let findings_for_object = job.force_accept_held_edition().await;
    assert_contains_all(&findings_for_object, &["plats.ansvarig"]);

    fields["bilder"][0]["upphov"] = "Okänd".into();
    job.run_with_source(&json_rows_with_fields(21, &fields)).await.assert_held();
    let findings_for_list = job.force_accept_held_edition().await;
    assert_contains_all(&findings_for_list, &["bilder.upphov"]);
}

#[tokio::test]
async fn a_job_of_an_old_release_learns_its_nested_fields_from_the_last_edition() {
    let mut job = FileJob::with_published_rows(20).await;
    let mut fields = json!({"plats": {"adress": "Strandvägen 1"}});
    job.restart_with_state_of_old_release().await;
    job.run_with_source(&json_rows_with_fields(21, &fields)).await.assert_held();
    job.force_accept_held_edition().await;

    // The known field passes, and `plats` stays one column as in the old release.
    job.restart_with_state_of_old_release().await;
    job.run_with_source(&json_rows_with_fields(22, &fields)).await.assert_published();
    let content = job.public_content().await;
    let header = content.lines().next().unwrap();
    assert!(header.ends_with("plats"), "{header}");

    job.restart_with_state_of_old_release().await;
    fields["plats"]["ansvarig"] = "Växeln".into();
    job.run_with_source(&json_rows_with_fields(22, &fields)).await.assert_held();
    let findings = job.force_accept_held_edition().await;
    assert_contains_all(&findings, &["plats.ansvarig"]);
    assert_contains_none(&findings, &["plats.adress"]);
}

#[tokio::test]
async fn pages_without_a_total_or_a_link_are_requested_until_one_is_empty() {
    let job = FileJob::with_published_rows(20).await;
    job.serve_json("/bad?page=1", &json_rows(1..=10));
    job.serve_json("/bad?page=2", &json_rows(11..=20));
    job.serve_json("/bad?page=3", &json_rows(21..=22));
    job.serve_json("/bad?page=4", &json!([]));

    job.change_source_path("/bad?page=1");
    job.wait_for_scheduled_run().await;

    assert_eq!(job.public_rows().await, json_rows(1..=22));
}
