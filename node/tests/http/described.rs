//! Search results exported as tables, and the accuracy of the OpenAPI description.

use axum::http::StatusCode;
use serde_json::Value;

use super::harvest::{dataset, path_of};
use super::{get, node_with_catalogues};

/// Returns the first cell of each row.
fn ids(table: &str) -> Vec<&str> {
    table
        .split("\r\n")
        .skip(1)
        .filter_map(|row| row.split(',').next())
        .filter(|id| !id.is_empty())
        .collect()
}

#[tokio::test]
async fn a_search_exported_as_a_table_has_its_hits_and_links_to_the_next_page() {
    let node = node_with_catalogues();
    let all = get(&node, "/api/v1/datasets.csv").await;
    assert_eq!(all.header("content-type"), "text/csv; charset=utf-8; header=present");
    // The fixture has six entries: four datasets, a data service and a catalogue.
    assert_eq!((ids(&all.text()).len(), all.header("link")), (6, ""));

    let found = get(&node, "/api/v1/datasets.csv?q=realtid&format=CSV").await.text();
    assert_eq!(ids(&found).len(), 1);
    for cell in [
        ",Luftkvalitet i realtid,",
        ",Sjöviks kommun,https://sjovik.example/,CC0-1.0,",
        ",2025-12-24,2026-01-01T08:00:00Z,http://localhost/dataset/",
        // A URL that would run a script is left out.
        ",2,https://sjovik.example/luft.csv,\r\n",
    ] {
        assert!(found.contains(cell), "{cell}: {found}");
    }

    let mut walked = Vec::new();
    let mut next = Some("/api/v1/datasets.csv?limit=4&kind=dataset&kind=data_service".to_owned());
    while let Some(path) = next {
        let part = get(&node, &path).await;
        walked.extend(ids(&part.text()).iter().map(|id| (*id).to_owned()));
        let link = part.header("link").strip_prefix('<').and_then(|link| link.split_once('>'));
        next = link.map(|(address, _)| path_of(address).to_owned());
    }
    assert_eq!(walked.len(), 5);
    assert!(walked.is_sorted());

    let evil = dataset(1).replace("Mätning", "=cmd");
    node.world().other_publishes(&evil);
    assert!(!get(&node, "/api/v1/datasets.csv").await.text().contains(",=cmd"));
}

/// Returns the values that an enum schema allows.
fn words(description: &Value, schema: &Value) -> Vec<String> {
    if let Some(name) = schema["$ref"].as_str() {
        let name = name.trim_start_matches("#/components/schemas/");
        return words(description, &description["components"]["schemas"][name]);
    }
    if schema["type"] == "array" {
        return words(description, &schema["items"]);
    }
    let allowed = schema["enum"].as_array().into_iter().flatten();
    allowed.map(|word| word.as_str().map_or_else(|| word.to_string(), str::to_owned)).collect()
}

#[tokio::test]
async fn every_parameter_value_in_the_openapi_description_is_accepted() {
    let (node, _confirms) = super::replicas::start();
    let description: Value = get(&node, "/api/v1/openapi.json").await.json();

    // The endpoints need something to refer to: a file with two editions, a held edition, a
    // specification and a campaign.
    let id = super::find_dataset_id(&node, "realtid").await;
    let file = format!("/api/v1/datasets/{id}/files?name=prover.csv");
    for edition in ["Plats;Halt\nNorr;1\n", "Plats;Halt\nNorr;1\nSöder;2\n"] {
        let shared = super::send_as_operator(&node, "POST", &file, "text/csv", edition).await;
        assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    }

    super::send_as_operator(
        &node,
        "POST",
        &format!("{file}&guard=true"),
        "text/csv",
        "Plats;Halt\n",
    )
    .await;
    let (held, _) = super::held::only_held_edition(&node).await;
    let specification = super::specifications::publish_specification(&node).await;
    let campaign: Value = super::network::announce_campaign(&node, "All", "2099-03").await.json();
    let campaign = format!("campaigns/{}", campaign["id"].as_str().unwrap());

    let mut tried = 0;
    for (path, item) in description["paths"].as_object().unwrap() {
        // The event stream never ends. SQL needs a worker process, so test_sql.py tries it.
        // GeoJSON needs coordinates, and has the same handler and parameters as rows.csv.
        let is_left_out = ["/api/v1/events", "/api/v1/sql"].contains(&path.as_str())
            || path.ends_with("/rows.geojson");
        if item.get("get").is_none() || is_left_out || path.contains("/sources") {
            continue;
        }

        let is_of_agency = path.contains("/agencies/");
        let path = path.replace("specifications/{id}", &format!("specifications/{specification}"));
        let path = path.replace("/api/v1/held/{id}", &held).replace("campaigns/{id}", &campaign);
        let path = path.replace("{id}", &if is_of_agency { node.own.short() } else { id.clone() });
        let path = path.replace("{name}", "prover.csv").replace("{form}", "json");

        let parameters = item["get"]["parameters"].as_array().cloned().unwrap_or_default();
        for parameter in parameters.iter().filter(|parameter| parameter["in"] == "query") {
            let name = parameter["name"].as_str().unwrap();
            let mut values = words(&description, &parameter["schema"]);
            values.extend((parameter["allowEmptyValue"] == true).then(String::new));
            for value in values {
                let path = format!("{path}?{name}={value}");
                let answer = if item["get"].get("security").is_some() {
                    super::send_as_operator(&node, "GET", &path, "text/plain", "").await
                } else {
                    get(&node, &path).await
                };
                assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
                tried += 1;
            }
        }
    }

    // The loop must not pass by finding nothing to try.
    assert!(tried > 100, "{tried}");
}
