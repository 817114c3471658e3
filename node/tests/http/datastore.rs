//! CKAN's datastore: filters, sorting, distinct rows, keyset paging and dumps.

use serde_json::{Value, json};

use super::ckan::{ckan_result, post_json, url_encode};
use super::file_distributions::{publish_dataset, publish_empty_dataset, upload_file};
use super::fixture::{Node, node_with_catalogues};
use super::{Answer, get};

const LAKES: &str = "Namn;Kommun;Temp;Datum\n\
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
        let dataset = publish_empty_dataset(&node, "sjoar").await;
        upload_file(&node, &dataset, "sjoar.csv", "text/csv", csv).await;
        let package = ckan_result(&node, &format!("package_show?id={dataset}")).await;
        let id = package["resources"][0]["id"].as_str().unwrap().to_owned();
        Self { node, id }
    }

    async fn call(&self, mut arguments: Value) -> Answer {
        arguments["resource_id"] = json!(self.id);
        post_json(&self.node, "/api/3/action/datastore_search", &arguments).await
    }

    async fn search(&self, arguments: Value) -> Value {
        let answer = self.call(arguments.clone()).await;
        assert_eq!(answer.status, 200, "{arguments}: {}", answer.text());
        answer.json::<Value>()["result"].take()
    }

    /// Returns the `_id` of each matching row, which is its number in the file, counted from 1.
    async fn ids(&self, arguments: Value) -> Vec<u64> {
        let found = self.search(arguments).await;
        let records = found["records"].as_array().unwrap();
        assert_eq!(found["total"], records.len());
        records.iter().map(|record| record["_id"].as_u64().unwrap()).collect()
    }

    async fn dump(&self, query: &str) -> Answer {
        get(&self.node, &format!("/datastore/dump/{}?{query}", self.id)).await
    }
}

#[tokio::test]
async fn filters_select_ranges_lists_and_alternatives() {
    let store = Datastore::with(LAKES).await;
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
        assert_eq!(store.ids(json!({ "filters": filters })).await, expected, "{filters}");
        let as_text = json!({ "filters": filters.to_string() });
        assert_eq!(store.ids(as_text).await, expected, "{filters}");
    }
    assert_eq!(store.ids(json!({ "full_text": "SJÖN" })).await, [1, 2]);
    assert_eq!(store.ids(json!({ "full_text": "06-01", "q": { "Kommun": "ume" } })).await, [1]);
}

#[tokio::test]
async fn a_range_counts_the_cells_that_it_cannot_compare() {
    let rows: Vec<String> = (1..=40).map(|number| format!("P{number};{number}\n")).collect();
    let store = Datastore::with(&format!("Plats;Halt\n{}Norr;<0,5\n", rows.concat())).await;
    let found = store.search(json!({ "filters": { "Halt": { "lt": 3 } } })).await;
    assert_eq!((&found["total"], &found["left_out"]), (&json!(2), &json!(1)));
}

#[tokio::test]
async fn rows_are_sorted_by_several_fields() {
    let store = Datastore::with(LAKES).await;
    for (sort, expected) in [
        (json!("Kommun, Temp desc"), [3, 2, 1, 5, 4]),
        (json!(["Kommun DESC", "\"Temp\" asc nulls first"]), [4, 5, 1, 2, 3]),
        (json!("Temp desc nulls last, _id desc"), [2, 3, 1, 4, 5]),
        // 18,5 and 18,50 are one number, so the second field decides.
        (json!("Temp, Namn"), [4, 3, 1, 2, 5]),
        (json!("_id desc, Namn"), [5, 4, 3, 2, 1]),
        (json!("Temp, Temp desc, Namn"), [4, 3, 1, 2, 5]),
    ] {
        assert_eq!(store.ids(json!({ "sort": sort })).await, expected, "{sort}");
    }
    let store = Datastore::with("Namn;Yta, km2\nA;2\nB;10\nC;2\n").await;
    assert_eq!(store.ids(json!({ "sort": "Yta, km2 desc" })).await, [2, 1, 3]);
    assert_eq!(store.ids(json!({ "sort": "\"Yta, km2\", Namn desc" })).await, [3, 1, 2]);
}

#[tokio::test]
async fn missing_values_are_sorted_last_and_by_their_marker() {
    let store = Datastore::with("Namn;Antal\nA;1,5\nB;\nC;20\nD;..\nE;3\n").await;
    assert_eq!(store.ids(json!({ "sort": "Antal" })).await, [1, 5, 3, 4, 2]);
    assert_eq!(store.ids(json!({ "sort": "Antal desc" })).await, [3, 5, 1, 4, 2]);
}

#[tokio::test]
async fn fields_keep_their_order_and_distinct_removes_duplicates() {
    let store = Datastore::with(LAKES).await;
    for (format, expected) in [
        ("objects", json!([{ "Temp": 18.5, "_id": 1, "Namn": "Storsjön" }])),
        ("lists", json!([[18.5, 1, "Storsjön"]])),
        ("csv", json!("18.5,1,Storsjön\r\n")),
        ("tsv", json!("18.5\t1\tStorsjön\r\n")),
    ] {
        let arguments = json!({ "fields": "Temp,_id,Namn", "records_format": format, "limit": 1 });
        let found = store.search(arguments).await;
        assert_eq!((&found["records"], &found["fields"][1]["id"]), (&expected, &json!("_id")));
    }
    assert_eq!(store.ids(json!({ "fields": "_id" })).await, [1, 2, 3, 4, 5]);
    assert_eq!(store.ids(json!({ "distinct": true })).await, [1, 2, 3, 4, 5], "as _id differs");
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
    let store = Datastore::with(LAKES).await;
    for (sort, expected) in [("_id", [1, 2, 3, 4, 5]), ("_id desc", [5, 4, 3, 2, 1])] {
        let mut filters = json!({});
        let mut seen = Vec::new();
        while !filters.is_null() {
            let arguments =
                json!({ "filters": filters, "sort": sort, "limit": 2, "include_next_page": true });
            let page = store.search(arguments).await;
            let records = page["records"].as_array().unwrap();
            seen.extend(records.iter().map(|record| record["_id"].as_u64().unwrap()));
            assert!(seen.len() <= 5);
            filters = page["next_page"].clone();
        }
        assert_eq!(seen, expected);
    }
}

#[tokio::test]
async fn unsupported_and_excessive_queries_are_rejected() {
    let store = Datastore::with(LAKES).await;
    let many = |count| json!({ "filters": vec![json!({ "Temp": 9 }); count] });
    let nested = |depth: usize| {
        let filters = (0..depth).fold(json!({ "Temp": 9 }), |inner, _| json!({ "$or": [inner] }));
        json!({ "filters": filters })
    };

    // A filter may have at most 100 comparisons and 10 levels.
    assert_eq!(store.ids(many(100)).await, [4]);
    assert_eq!(store.ids(nested(10)).await, [4]);

    for (arguments, named) in [
        (many(101), "filters"),
        (nested(11), "filters"),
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
        let refused = store.call(arguments.clone()).await;
        assert_eq!(refused.status, 409, "{arguments}: {}", refused.text());
        assert!(refused.json::<Value>()["error"][named].is_array(), "{}", refused.text());
    }
}

#[tokio::test]
async fn a_dump_has_the_rows_in_each_format() {
    let store = Datastore::with("Namn;Yta (km2)\n=Ö & <å>, väst;1,5\nHavet;\nÅn;20\n").await;
    let csv = store.dump("").await;
    let lines = "_id,Namn,Yta (km2)\r\n1,\"=Ö & <å>, väst\",1.5\r\n2,Havet,\r\n3,Ån,20\r\n";
    assert_eq!((csv.text().as_str(), csv.header("x-total-count")), (lines, "3"));
    assert!(csv.header("content-disposition").ends_with(&format!("{}.csv", store.id)));

    // An apostrophe keeps a spreadsheet from running the cell as a formula.
    let for_excel = store.dump("format=tsv&bom=True&limit=1&fields=Namn").await;
    assert_eq!(for_excel.text(), "\u{feff}Namn\r\n'=Ö & <å>, väst\r\n");

    let filters = url_encode(r#"{"_id": {"gt": 1}}"#);
    let found: Value =
        store.dump(&format!("format=json&sort=_id+desc&filters={filters}")).await.json();
    assert_eq!(found["records"], json!([[3, "Ån", 20], [2, "Havet", null]]));
    assert_eq!(found["fields"][2], json!({ "id": "Yta (km2)", "type": "numeric" }));

    let xml = "<data xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\">\n\
        <row _id=\"1\"><Namn>=Ö &amp; &lt;å&gt;, väst</Namn><Yta_km2>1.5</Yta_km2></row>\n\
        <row _id=\"2\"><Namn>Havet</Namn><Yta_km2 xsi:nil=\"true\" /></row>\n</data>\n";
    assert_eq!(store.dump("format=xml&limit=2").await.text(), xml);

    for query in ["format=xlsx", "sort=Djup", "Namn=Havet", "limit=-1", "records_format=csv"] {
        assert_eq!(store.dump(query).await.status, 400, "{query}");
    }
}

#[tokio::test]
async fn a_restricted_dataset_has_no_dump() {
    let store = Datastore::with(LAKES).await;
    assert_eq!(store.dump("").await.status, 200);
    let rights = "<http://publications.europa.eu/resource/authority/access-right/NON_PUBLIC>";
    let dataset =
        publish_dataset(&store.node, "sjoar", &format!("dct:accessRights {rights}")).await;
    assert_eq!(store.dump("").await.status, 404);
    let export = get(&store.node, &format!("/rowstore/dataset/{dataset}/export")).await;
    assert_eq!(export.status, 404);
}

#[tokio::test]
async fn an_export_out_of_proportion_to_its_file_is_refused_before_it_starts() {
    // 400 labels of 1,000 letters fill 40,000 rows with 80 MB.
    let labels = |mark: &str| {
        let labels = (0..200).map(|number| format!("\"{number}{}\"", mark.repeat(1_000)));
        labels.collect::<Vec<_>>().join(",")
    };
    let first = labels("a");
    let second = labels("b");
    let data = "1 ".repeat(40_000);
    let file = format!(
        "MATRIX=\"X\";\nTITLE=\"X\";\nCONTENTS=\"Antal\";\nSTUB=\"A\",\"B\";\n\
         VALUES(\"A\")={first};\nVALUES(\"B\")={second};\nDATA=\n{data};\n"
    );
    let node = node_with_catalogues();
    let dataset = publish_empty_dataset(&node, "antal").await;
    upload_file(&node, &dataset, "antal.px", "text/plain", &file).await;
    let package = ckan_result(&node, &format!("package_show?id={dataset}")).await;
    let dump = format!("/datastore/dump/{}", package["resources"][0]["id"].as_str().unwrap());
    for path in [&dump, &format!("/rowstore/dataset/{dataset}/export")] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, 400, "{path}");
        assert!(answer.text().contains("repeats such long values"), "{}", answer.text());
    }
    let part = get(&node, &format!("{dump}?limit=2500")).await;
    assert_eq!(part.text().lines().count(), 2_501);
}
