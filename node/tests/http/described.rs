//! Search results exported as tables, and the accuracy of the OpenAPI description.

use axum::http::StatusCode;
use serde_json::Value;

use super::fixture::{Node, node_with_catalogues};
use super::harvest::{dataset, path_of};
use super::held::only_held_edition;
use super::requests::{put_csv, request_as_operator, try_put_csv};
use super::{assert_contains, assert_lacks, find_dataset_id, get};

/// Returns the first cell of each row.
fn first_cells(table: &str) -> Vec<&str> {
    table
        .split("\r\n")
        .skip(1)
        .filter_map(|row| row.split(',').next())
        .filter(|id| !id.is_empty())
        .collect()
}

#[tokio::test]
async fn a_search_is_exported_as_a_table() {
    // The fixture has six entries: four datasets, a data service and a catalogue.
    let node = node_with_catalogues();

    let all = get(&node, "/api/v1/datasets.csv").await;
    assert_eq!(all.header("content-type"), "text/csv; charset=utf-8; header=present");
    assert_eq!(first_cells(&all.text()).len(), 6);
    assert_eq!(all.header("link"), "");

    assert_a_row_describes_its_dataset(&node).await;

    let first_page = "/api/v1/datasets.csv?limit=4&kind=dataset&kind=data_service";
    let ids = ids_on_all_pages(&node, first_page).await;
    assert_eq!(ids.len(), 5);
    assert!(ids.is_sorted());

    let titled_with_formula = dataset(1).replace("Mätning", "=cmd");
    node.world().other_publishes(&titled_with_formula);
    assert_lacks(&get(&node, "/api/v1/datasets.csv").await.text(), ",=cmd");
}

async fn assert_a_row_describes_its_dataset(node: &Node) {
    let csv = get(node, "/api/v1/datasets.csv?q=realtid&format=CSV").await.text();
    assert_eq!(first_cells(&csv).len(), 1);
    assert_contains(&csv, ",Luftkvalitet i realtid,");
    assert_contains(&csv, ",Sjöviks kommun,https://sjovik.example/,CC0-1.0,");
    assert_contains(&csv, ",2025-12-24,2026-01-01T08:00:00Z,http://localhost/dataset/");
    // A URL that would run a script is left out.
    assert_contains(&csv, ",2,https://sjovik.example/luft.csv,\r\n");
}

/// Follows the `Link` headers from a page of a table, and returns the id in each row.
async fn ids_on_all_pages(node: &Node, first_page: &str) -> Vec<String> {
    let mut ids = Vec::new();
    let mut next = Some(first_page.to_owned());
    while let Some(path) = next {
        let page = get(node, &path).await;
        ids.extend(first_cells(&page.text()).into_iter().map(str::to_owned));
        let link = page.header("link").strip_prefix('<').and_then(|link| link.split_once('>'));
        next = link.map(|(url, _)| path_of(url).to_owned());
    }
    ids
}

/// Returns the values that an enum schema allows.
fn allowed_values(description: &Value, schema: &Value) -> Vec<String> {
    if let Some(name) = schema["$ref"].as_str() {
        let name = name.trim_start_matches("#/components/schemas/");
        return allowed_values(description, &description["components"]["schemas"][name]);
    }
    if schema["type"] == "array" {
        return allowed_values(description, &schema["items"]);
    }
    let allowed = schema["enum"].as_array().into_iter().flatten();
    allowed.map(|word| word.as_str().map_or_else(|| word.to_string(), str::to_owned)).collect()
}

/// Something for each placeholder in the API's paths to refer to.
struct Examples {
    agency: String,
    dataset: String,
    held_edition_path: String,
    specification: String,
    campaign: String,
}

impl Examples {
    /// Publishes a file with two editions, a held edition, a specification and a campaign.
    async fn publish(node: &Node) -> Self {
        let dataset = find_dataset_id(node, "realtid").await;
        put_csv(node, &dataset, "prover.csv", "Plats;Halt\nNorr;1\n").await;
        put_csv(node, &dataset, "prover.csv", "Plats;Halt\nNorr;1\nSöder;2\n").await;
        try_put_csv(node, &dataset, "name=prover.csv&guard=true", "Plats;Halt\n").await;
        let (held_edition_path, _) = only_held_edition(node).await;
        let specification = super::specifications::publish_specification(node).await;
        let campaign: Value =
            super::network::announce_campaign(node, "All", "2099-03").await.json();
        let campaign = campaign["id"].as_str().unwrap().to_owned();
        Self { agency: node.own.short(), dataset, held_edition_path, specification, campaign }
    }

    fn fill_in(&self, template: &str) -> String {
        let id = if template.contains("/agencies/") { &self.agency } else { &self.dataset };
        template
            .replace("specifications/{id}", &format!("specifications/{}", self.specification))
            .replace("/api/v1/held/{id}", &self.held_edition_path)
            .replace("campaigns/{id}", &format!("campaigns/{}", self.campaign))
            .replace("{id}", id)
            .replace("{name}", "prover.csv")
            .replace("{form}", "json")
    }
}

/// Returns the path and the GET operation of each endpoint that this node can answer.
fn get_operations(description: &Value) -> Vec<(&str, &Value)> {
    // The event stream never ends. SQL needs a worker process, so test_sql.py tries it.
    // GeoJSON needs coordinates, and has the same handler and parameters as rows.csv.
    let is_left_out = |path: &str| {
        ["/api/v1/events", "/api/v1/sql"].contains(&path)
            || path.ends_with("/rows.geojson")
            || path.contains("/sources")
    };
    let paths = description["paths"].as_object().unwrap().iter();
    let operations = paths.filter_map(|(path, item)| Some((path.as_str(), item.get("get")?)));
    operations.filter(|(path, _)| !is_left_out(path)).collect()
}

/// Returns `name=value` for each value that the description lists for a query parameter.
fn described_queries(description: &Value, operation: &Value) -> Vec<String> {
    let parameters = operation["parameters"].as_array().into_iter().flatten();
    let mut queries = Vec::new();
    for parameter in parameters.filter(|parameter| parameter["in"] == "query") {
        let name = parameter["name"].as_str().unwrap();
        let mut values = allowed_values(description, &parameter["schema"]);
        values.extend((parameter["allowEmptyValue"] == true).then(String::new));
        queries.extend(values.iter().map(|value| format!("{name}={value}")));
    }
    queries
}

#[tokio::test]
async fn every_parameter_value_in_the_openapi_description_is_accepted() {
    let (node, _confirms) = super::replicas::start();
    let description: Value = get(&node, "/api/v1/openapi.json").await.json();
    let examples = Examples::publish(&node).await;

    let mut requests_sent = 0;
    for (template, operation) in get_operations(&description) {
        let needs_token = operation.get("security").is_some();
        // `filters` stands for the parameters that are named after columns.
        let queries = described_queries(&description, operation).into_iter();
        for query in queries.filter(|query| query != "filters=") {
            let path = format!("{}?{query}", examples.fill_in(template));
            let answer = if needs_token {
                request_as_operator(&node, "GET", &path).await
            } else {
                get(&node, &path).await
            };
            assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
            requests_sent += 1;
        }
    }

    // The loop must not pass by finding nothing to try.
    assert!(requests_sent > 100, "{requests_sent}");
}
