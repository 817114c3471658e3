//! Jobs against ordinary JSON APIs.

use std::ops::RangeInclusive;

use super::*;

/// Returns these rows of `table` as JSON objects.
fn rows(ids: RangeInclusive<u32>) -> Value {
    ids.map(|id| json!({"id": id, "badplats": format!("Strand {id}"), "besok": 100 + id})).collect()
}

impl Steward {
    fn respond(&self, header: &str, body: &str) {
        let head = format!(
            "HTTP/1.1 200 OK\r\nConnection: close\r\n{header}\r\nContent-Length: {}",
            body.len()
        );
        self.site.raw("/export", format!("{head}\r\n\r\n{body}"), false);
    }

    /// Returns the published rows. Without a schema, `id` is a code and so text, which is made a number.
    async fn public_rows(&self) -> Value {
        let page = get(&self.node, &format!("/api/v1/datasets/{}/rows", self.dataset)).await;
        let mut rows = page.json::<Value>()["rows"].take();
        for row in rows.as_array_mut().unwrap() {
            row["id"] = row["id"].to_string().trim_matches('"').parse().unwrap();
        }
        rows
    }
}

#[tokio::test]
async fn a_link_in_the_body_is_followed() {
    let steward = Steward::new().await;
    let last = json!({"count": 22, "next": null, "results": rows(11..=22)});
    steward.site.serve("/rest", "application/json", last.to_string());
    let first =
        json!({"count": 22, "next": steward.site.address("/rest"), "results": rows(1..=10)});
    assert_eq!(steward.export(&first.to_string()).await, "published");
    assert_eq!(steward.public_rows().await, rows(1..=22));
}

#[tokio::test]
async fn a_total_in_a_header_is_compared_with_the_rows() {
    let steward = Steward::new().await;
    for header in ["X-Total-Count: 250", "Content-Range: 0-20/250"] {
        for body in [rows(1..=21).to_string(), sample_table(21, 0)] {
            steward.respond(header, &body);
            assert_eq!(steward.failure().await, "incomplete", "{header}");
        }
    }
    steward.respond("X-Total-Count: 21", &sample_table(21, 0));
    steward.run().await;
    assert_eq!(steward.public().await, sample_table(21, 0));
}

#[tokio::test]
async fn json_is_converted_for_a_file_that_is_named_csv() {
    let steward = Steward::new().await;
    assert_eq!(steward.export(&rows(1..=21).to_string()).await, "published");
    assert!(steward.public().await.contains("21,"), "{}", steward.public().await);
    assert_eq!(steward.public_rows().await, rows(1..=21));
}

#[tokio::test]
async fn a_typed_source_is_not_read_by_the_rules_for_hand_made_files() {
    let steward = Steward::new().await;
    let schema = json!({"fields": [
        {"name": "id", "type": "integer"},
        {"name": "badplats", "type": "string", "dela:convention": "fill-down"},
        {"name": "besok", "type": "integer"},
    ]});
    steward.send("PUT", "/schema", &schema.to_string()).await;

    let mut all = rows(1..=21);
    all[5]["badplats"] = Value::Null;
    all[20]["badplats"] = "Fel: lampan blinkar".into();
    assert_eq!(steward.export(&all.to_string()).await, "published");
    assert_eq!(steward.public_rows().await, all);
}

impl Steward {
    /// Returns the rows of `table` with more fields in each.
    fn with_fields(count: u32, fields: &Value) -> String {
        let mut all = rows(1..=count);
        for row in all.as_array_mut().unwrap() {
            row.as_object_mut().unwrap().extend(fields.as_object().unwrap().clone());
        }
        all.to_string()
    }

    /// Makes the job and its contract as release 0.5.0 stored them.
    async fn become_old_job(&mut self) {
        fn forget(value: &mut Value) {
            if let Some(object) = value.as_object_mut() {
                object
                    .retain(|name, _| !["flattens", "nested", "has_sought_end"].contains(&&**name));
                object.values_mut().for_each(forget);
            }
            value.as_array_mut().into_iter().flatten().for_each(forget);
        }

        self.tasks.shut_down().await;
        for folder in ["jobs", "contracts"] {
            for entry in std::fs::read_dir(self.node.dir.path().join(folder)).unwrap() {
                let path = entry.unwrap().path();
                let text = std::fs::read_to_string(&path).unwrap();
                let (format, _hash) = text.lines().next().unwrap().rsplit_once(' ').unwrap();
                let mut stored: Value = dela_os::state_file::read(&path, format).unwrap();
                forget(&mut stored);
                dela_os::state_file::write(&path, format, &stored).unwrap();
            }
        }
        self.tasks = Tasks::default();
        self.jobs = start_jobs(&self.node, &self.tasks);
    }
}

#[tokio::test]
async fn nested_fields_are_columns_and_a_new_one_is_held_but_a_new_id_is_not() {
    let steward = Steward::new().await;
    let mut fields = json!({
        "plats": {"adress": "Strandvägen 1"},
        "bilder": [{"text": "Brygga"}],
        "priser": {"1001": {"kronor": 5}},
    });
    assert_eq!(steward.export(&Steward::with_fields(21, &fields)).await, "held");
    assert!(steward.accept().await.contains("plats.adress"));
    assert_eq!(steward.public_rows().await[0]["plats.adress"], "Strandvägen 1");

    // A numeric key is an id, not a new field.
    fields["priser"]["2002"] = json!({"kronor": 7});
    assert_eq!(steward.export(&Steward::with_fields(21, &fields)).await, "published");

    fields["plats"]["ansvarig"] = "Växeln".into();
    assert_eq!(steward.export(&Steward::with_fields(21, &fields)).await, "held");
    assert!(steward.accept().await.contains("plats.ansvarig"));

    fields["bilder"][0]["upphov"] = "Okänd".into();
    assert_eq!(steward.export(&Steward::with_fields(21, &fields)).await, "held");
    assert!(steward.accept().await.contains("bilder.upphov"));
}

#[tokio::test]
async fn an_old_job_keeps_its_columns_and_learns_its_nested_fields_from_the_last_edition() {
    let mut steward = Steward::new().await;
    steward.become_old_job().await;
    let mut fields = json!({"plats": {"adress": "Strandvägen 1"}});
    assert_eq!(steward.export(&Steward::with_fields(21, &fields)).await, "held");
    steward.accept().await;

    steward.become_old_job().await;
    assert_eq!(steward.export(&Steward::with_fields(22, &fields)).await, "published");
    assert!(steward.public().await.lines().next().unwrap().ends_with("plats"));

    steward.become_old_job().await;
    fields["plats"]["ansvarig"] = "Växeln".into();
    assert_eq!(steward.export(&Steward::with_fields(22, &fields)).await, "held");
    let reasons = steward.accept().await;
    assert!(reasons.contains("plats.ansvarig") && !reasons.contains("plats.adress"), "{reasons}");
}

#[tokio::test]
async fn pages_without_a_total_or_a_link_are_requested_until_one_is_empty() {
    let steward = Steward::new().await;
    for (page, body) in [(1, rows(1..=10)), (2, rows(11..=20)), (3, rows(21..=22)), (4, json!([]))]
    {
        steward.site.serve(&format!("/bad?page={page}"), "application/json", body.to_string());
    }

    // A new address schedules a run.
    let runs = || steward.jobs.log(&steward.id).unwrap().runs.len();
    let before = runs();
    steward.change(json!({"from": steward.site.address("/bad?page=1")}));
    poll_until(|| runs() > before).await;
    assert_eq!(steward.public_rows().await, rows(1..=22));
}
