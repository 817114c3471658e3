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
        for body in [rows(1..=21).to_string(), table(21, 0)] {
            steward.respond(header, &body);
            assert_eq!(steward.failure().await, "incomplete", "{header}");
        }
    }
    steward.respond("X-Total-Count: 21", &table(21, 0));
    steward.run().await;
    assert_eq!(steward.public().await, table(21, 0));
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
