//! CKAN's datastore: filters, sorting, distinct rows, keyset paging and dumps.

use serde_json::{Value, json};

use super::ckan::{first_resource_id, post_json, url_encode};
use super::file_distributions::{publish_dataset, publish_empty_dataset, upload_file};
use super::fixture::{Node, node_with_catalogues};
use super::{Answer, assert_contains, get};

const DATASET_NAME: &str = "sjoar";

const FIVE_LAKES: &str = "Namn;Kommun;Temp;Datum\n\
    Storsjön;Umeå;18,5;2026-06-01\n\
    Lillsjön;Umeå;21;2026-06-02\n\
    Havet;Luleå;18,50;2026-06-01\n\
    Ån;Åre;9;2026-07-03\n\
    Tjärnen;Umeå;;2026-07-04\n";

/// A node with one table, and the id of its resource.
struct Datastore {
    node: Node,
    id: String,
}

impl Datastore {
    async fn with(csv: &str) -> Self {
        let node = node_with_catalogues();
        let dataset = publish_empty_dataset(&node, DATASET_NAME).await;
        upload_file(&node, &dataset, "sjoar.csv", "text/csv", csv).await;
        let id = first_resource_id(&node, &dataset).await;
        Self { node, id }
    }

    async fn try_search(&self, mut arguments: Value) -> Answer {
        arguments["resource_id"] = json!(self.id);
        post_json(&self.node, "/api/3/action/datastore_search", &arguments).await
    }

    async fn search(&self, arguments: Value) -> Value {
        let answer = self.try_search(arguments.clone()).await;
        assert_eq!(answer.status, 200, "{arguments}: {}", answer.text());
        answer.json::<Value>()["result"].take()
    }

    /// Returns the `_id` of each matching row, which is its number in the file, counted from 1.
    async fn row_numbers(&self, arguments: Value) -> Vec<u64> {
        let found = self.search(arguments).await;
        let numbers = row_numbers_in(&found);
        assert_eq!(found["total"], numbers.len());
        numbers
    }

    async fn dump(&self, query: &str) -> Answer {
        get(&self.node, &format!("/datastore/dump/{}?{query}", self.id)).await
    }
}

#[tokio::test]
async fn filters_select_the_matching_rows() {
    let store = Datastore::with(
        "Namn;Kommun;Temp;Datum\n\
         Storsjön;Umeå;18,5;2026-06-01\n\
         Lillsjön;Umeå;21;2026-06-02\n\
         Havet;Luleå;18,50;2026-06-01\n\
         Ån;Åre;9;2026-07-03\n\
         Tjärnen;Umeå;;2026-07-04\n",
    )
    .await;

    for (filters, expected) in [
        (json!({ "Temp": { "gt": 18.5 } }), vec![2]),
        (json!({ "Temp": { "gte": 9, "lt": "21" } }), vec![1, 3, 4]),
        (json!({ "Temp": { "eq": 18.5 } }), vec![1, 3]),
        (json!({ "Temp": [{ "lte": 9 }, 21, null] }), vec![2, 4, 5]),
        (json!({ "Datum": { "gte": "2026-06-02", "lte": "2026-07-03" } }), vec![2, 4]),
        (json!({ "Kommun": { "in": ["Åre", "Luleå"] } }), vec![3, 4]),
        (json!({ "Kommun": [] }), vec![]),
        (json!([{ "Kommun": "Åre" }, { "Kommun": "Umeå", "Temp": 21 }]), vec![2, 4]),
        (json!({ "Kommun": "Umeå", "$or": [{ "Temp": null }, { "_id": 1 }] }), vec![1, 5]),
        (json!({ "$and": [{}, { "_id": { "gt": 1 } }, { "_id": { "lt": 4 } }] }), vec![2, 3]),
        (json!({ "_id": [5, "2", 99] }), vec![2, 5]),
        (json!([]), vec![1, 2, 3, 4, 5]),
    ] {
        let as_json = json!({ "filters": filters });
        let as_text = json!({ "filters": filters.to_string() });
        assert_eq!(store.row_numbers(as_json).await, expected, "{filters}");
        assert_eq!(store.row_numbers(as_text).await, expected, "{filters}");
    }

    assert_eq!(store.row_numbers(json!({ "full_text": "SJÖN" })).await, [1, 2]);
    let text_and_column = json!({ "full_text": "06-01", "q": { "Kommun": "ume" } });
    assert_eq!(store.row_numbers(text_and_column).await, [1]);
}

#[tokio::test]
async fn a_range_counts_the_cells_that_it_cannot_compare() {
    let one_to_forty: Vec<String> =
        (1..=40).map(|number| format!("P{number};{number}\n")).collect();
    let store = Datastore::with(&format!("Plats;Halt\n{}Norr;<0,5\n", one_to_forty.concat())).await;

    let found = store.search(json!({ "filters": { "Halt": { "lt": 3 } } })).await;

    assert_eq!(found["total"], 2);
    assert_eq!(found["left_out"], 1);
}

#[tokio::test]
async fn rows_are_sorted_by_several_fields() {
    let store = Datastore::with(
        "Namn;Kommun;Temp\n\
         Storsjön;Umeå;18,5\n\
         Lillsjön;Umeå;21\n\
         Havet;Luleå;18,50\n\
         Ån;Åre;9\n\
         Tjärnen;Umeå;\n",
    )
    .await;

    for (sort, expected) in [
        (json!("Kommun, Temp desc"), [3, 2, 1, 5, 4]),
        (json!(["Kommun DESC", "\"Temp\" asc nulls first"]), [4, 5, 1, 2, 3]),
        (json!("Temp desc nulls last, _id desc"), [2, 3, 1, 4, 5]),
        // 18,5 and 18,50 are one number, so the second field decides.
        (json!("Temp, Namn"), [4, 3, 1, 2, 5]),
        (json!("_id desc, Namn"), [5, 4, 3, 2, 1]),
        (json!("Temp, Temp desc, Namn"), [4, 3, 1, 2, 5]),
    ] {
        assert_eq!(store.row_numbers(json!({ "sort": sort })).await, expected, "{sort}");
    }
}

#[tokio::test]
async fn rows_are_sorted_by_a_field_whose_name_has_a_comma() {
    let store = Datastore::with("Namn;Yta, km2\nA;2\nB;10\nC;2\n").await;

    assert_eq!(store.row_numbers(json!({ "sort": "Yta, km2 desc" })).await, [2, 1, 3]);
    assert_eq!(store.row_numbers(json!({ "sort": "\"Yta, km2\", Namn desc" })).await, [3, 1, 2]);
}

#[tokio::test]
async fn missing_values_are_sorted_last_and_by_their_marker() {
    let store = Datastore::with("Namn;Antal\nA;1,5\nB;\nC;20\nD;..\nE;3\n").await;
    assert_eq!(store.row_numbers(json!({ "sort": "Antal" })).await, [1, 5, 3, 4, 2]);
    assert_eq!(store.row_numbers(json!({ "sort": "Antal desc" })).await, [3, 5, 1, 4, 2]);
}

#[tokio::test]
async fn a_search_returns_only_the_chosen_fields() {
    let store = Datastore::with(FIVE_LAKES).await;

    assert_fields_keep_their_order_in_every_format(&store).await;
    assert_eq!(store.row_numbers(json!({ "fields": "_id" })).await, [1, 2, 3, 4, 5]);
    assert_distinct_compares_only_the_chosen_fields(&store).await;
}

async fn assert_fields_keep_their_order_in_every_format(store: &Datastore) {
    for (format, first_row) in [
        ("objects", json!([{ "Temp": 18.5, "_id": 1, "Namn": "Storsjön" }])),
        ("lists", json!([[18.5, 1, "Storsjön"]])),
        ("csv", json!("18.5,1,Storsjön\r\n")),
        ("tsv", json!("18.5\t1\tStorsjön\r\n")),
    ] {
        let arguments = json!({ "fields": "Temp,_id,Namn", "records_format": format, "limit": 1 });
        let found = store.search(arguments).await;
        assert_eq!(found["records"], first_row);
        assert_eq!(found["fields"][1]["id"], "_id");
    }
}

async fn assert_distinct_compares_only_the_chosen_fields(store: &Datastore) {
    let all_fields = json!({ "distinct": true });
    assert_eq!(store.row_numbers(all_fields).await, [1, 2, 3, 4, 5], "as _id differs");

    let arguments = json!({ "distinct": true, "fields": "Kommun", "sort": "Kommun", "offset": 1 });
    let found = store.search(arguments).await;
    assert_eq!(found["records"], json!([{ "Kommun": "Umeå" }, { "Kommun": "Åre" }]));
    assert_eq!(found["total"], 3);

    for (fields, total) in [("Temp,Datum", 4), ("Kommun,Datum", 5), ("Temp", 4)] {
        let found = store.search(json!({ "distinct": true, "fields": fields })).await;
        assert_eq!(found["total"], total, "{fields}");
    }
}

#[tokio::test]
async fn next_page_is_a_filter_for_the_following_rows() {
    let store = Datastore::with(FIVE_LAKES).await;

    for (sort, expected) in [("_id", [1, 2, 3, 4, 5]), ("_id desc", [5, 4, 3, 2, 1])] {
        let mut filters = json!({});
        let mut seen = Vec::new();
        while !filters.is_null() {
            let arguments =
                json!({ "filters": filters, "sort": sort, "limit": 2, "include_next_page": true });
            let page = store.search(arguments).await;
            seen.extend(row_numbers_in(&page));
            assert!(seen.len() <= expected.len(), "the paging does not end");
            filters = page["next_page"].clone();
        }

        assert_eq!(seen, expected);
    }
}

fn row_numbers_in(result: &Value) -> Vec<u64> {
    let records = result["records"].as_array().unwrap();
    records.iter().map(|record| record["_id"].as_u64().unwrap()).collect()
}

#[tokio::test]
async fn unsupported_and_excessive_queries_are_rejected() {
    let store = Datastore::with(FIVE_LAKES).await;
    let with_comparisons = |count| json!({ "filters": vec![json!({ "Temp": 9 }); count] });
    let nested_to_depth = |depth: usize| {
        let filters = (0..depth).fold(json!({ "Temp": 9 }), |inner, _| json!({ "$or": [inner] }));
        json!({ "filters": filters })
    };

    // These filters are at the limits, and select the fourth lake, whose Temp is 9.
    assert_eq!(store.row_numbers(with_comparisons(100)).await, [4]);
    assert_eq!(store.row_numbers(nested_to_depth(10)).await, [4]);

    for (arguments, blamed_parameter) in [
        (with_comparisons(101), "filters"),
        (nested_to_depth(11), "filters"),
        (json!({ "filters": { "Temp": { "ne": 9 } } }), "filters"),
        (json!({ "filters": { "Temp": { "gt": "varm" } } }), "filters"),
        (json!({ "filters": { "Temp": { "gt": null } } }), "filters"),
        (json!({ "filters": { "Temp": {} } }), "filters"),
        (json!({ "filters": { "Temp": [[9]] } }), "filters"),
        (json!({ "filters": { "$not": [{ "Temp": 9 }] } }), "filters"),
        (json!({ "filters": [{ "Temp": 9 }, {}] }), "filters"),
        (json!({ "filters": [9] }), "filters"),
        (json!({ "q": { "Namn": ["sjö"] } }), "q"),
        (json!({ "sort": "Temp upwards" }), "sort"),
        (json!({ "sort": vec!["Temp"; 17] }), "sort"),
        (json!({ "distinct": true, "fields": "Kommun", "sort": "Temp" }), "sort"),
        (json!({ "include_next_page": true, "sort": "Temp" }), "include_next_page"),
        (json!({ "fields": "Djup" }), "fields"),
    ] {
        let refused = store.try_search(arguments.clone()).await;
        assert_eq!(refused.status, 409, "{arguments}: {}", refused.text());
        assert!(
            refused.json::<Value>()["error"][blamed_parameter].is_array(),
            "{}",
            refused.text()
        );
    }
}

#[tokio::test]
async fn a_dump_has_the_rows_in_each_format() {
    let store = Datastore::with("Namn;Yta (km2)\n=Ö & <å>, väst;1,5\nHavet;\nÅn;20\n").await;

    let csv = store.dump("").await;
    let lines = "_id,Namn,Yta (km2)\r\n1,\"'=Ö & <å>, väst\",1.5\r\n2,Havet,\r\n3,Ån,20\r\n";
    assert_eq!(csv.text(), lines);
    assert_eq!(csv.header("x-total-count"), "3");
    assert!(csv.header("content-disposition").ends_with(&format!("{}.csv", store.id)));

    // An apostrophe keeps a spreadsheet from running the cell as a formula.
    let for_excel = store.dump("format=tsv&bom=True&limit=1&fields=Namn").await;
    assert_eq!(for_excel.text(), "\u{feff}Namn\r\n'=Ö & <å>, väst\r\n");

    let filters = url_encode(r#"{"_id": {"gt": 1}}"#);
    let json: Value =
        store.dump(&format!("format=json&sort=_id+desc&filters={filters}")).await.json();
    assert_eq!(json["records"], json!([[3, "Ån", 20], [2, "Havet", null]]));
    assert_eq!(json["fields"][2], json!({ "id": "Yta (km2)", "type": "numeric" }));

    let xml = "<data xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\">\n\
        <row _id=\"1\"><Namn>=Ö &amp; &lt;å&gt;, väst</Namn><Yta_km2>1.5</Yta_km2></row>\n\
        <row _id=\"2\"><Namn>Havet</Namn><Yta_km2 xsi:nil=\"true\" /></row>\n</data>\n";
    assert_eq!(store.dump("format=xml&limit=2").await.text(), xml);

    for invalid in ["format=xlsx", "sort=Djup", "Namn=Havet", "limit=-1", "records_format=csv"] {
        assert_eq!(store.dump(invalid).await.status, 400, "{invalid}");
    }
}

#[tokio::test]
async fn a_restricted_dataset_has_no_dump() {
    let store = Datastore::with(FIVE_LAKES).await;
    assert_eq!(store.dump("").await.status, 200);

    let rights = "<http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    let dataset =
        publish_dataset(&store.node, DATASET_NAME, &format!("dct:accessRights {rights}")).await;

    assert_eq!(store.dump("").await.status, 404);
    let export = get(&store.node, &format!("/rowstore/dataset/{dataset}/export")).await;
    assert_eq!(export.status, 404);
}

/// Returns a PC-Axis file of 0.5 MB. Each of its 40,000 rows repeats two labels of 1,000 letters.
pub(super) fn px_file_that_expands_to_80_mb() -> String {
    let labels = |letter: &str| {
        let labels = (0..200).map(|number| format!("\"{number}{}\"", letter.repeat(1_000)));
        labels.collect::<Vec<_>>().join(",")
    };
    let first = labels("a");
    let second = labels("b");
    let data = "1 ".repeat(40_000);
    format!(
        "MATRIX=\"X\";\nTITLE=\"X\";\nCONTENTS=\"Antal\";\nSTUB=\"A\",\"B\";\n\
         VALUES(\"A\")={first};\nVALUES(\"B\")={second};\nDATA=\n{data};\n"
    )
}

#[tokio::test]
async fn an_export_out_of_proportion_to_its_file_is_refused_before_it_starts() {
    let node = node_with_catalogues();
    let dataset = publish_empty_dataset(&node, "antal").await;
    upload_file(&node, &dataset, "antal.px", "text/plain", &px_file_that_expands_to_80_mb()).await;
    let dump = format!("/datastore/dump/{}", first_resource_id(&node, &dataset).await);

    for path in [&dump, &format!("/rowstore/dataset/{dataset}/export")] {
        let whole = get(&node, path).await;
        assert_eq!(whole.status, 400, "{path}");
        assert_contains(&whole.text(), "repeats such long values");
    }

    let part = get(&node, &format!("{dump}?limit=2500")).await;
    assert_eq!(part.text().lines().count(), 1 + 2_500);
}
