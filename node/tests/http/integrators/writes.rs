//! A write loses nothing silently, and can be repeated.

use super::*;

const TURTLE: [(&str, &str); 1] = [("content-type", "text/turtle")];

fn turtle(more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> . @prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         <{IRI}> a dcat:Dataset ; {more} dct:title \"Fakturor\"@sv ; dct:description \"Varje natt.\"@sv ."
    )
}

async fn patch(node: &Node, dataset: &str, body: Value) -> Answer {
    change(node, "PATCH", dataset, &[], body).await
}

/// Uploads a file without naming its hash, and returns the parameters that share it.
async fn upload(node: &Node, table: &str) -> String {
    let length = table.len().to_string();
    let begun = change(node, "POST", "/api/v1/uploads", &[("upload-length", &length)], "").await;
    let place = begun.header("location");
    let headers = [("upload-offset", "0"), ("content-type", "application/offset+octet-stream")];
    assert_eq!(change(node, "PATCH", place, &headers, table).await.status, 204);
    format!("name=f.csv&upload={}", place.rsplit('/').next().unwrap())
}

#[tokio::test]
async fn only_an_explicit_value_lifts_a_restriction() {
    let (node, dataset) = node_with_table().await;
    expect_json(&patch(&node, &dataset, json!({"access_rights": "non-public"})).await);
    for rights in [Value::Null, json!("")] {
        let mut nightly = fields();
        nightly["access_rights"] = rights.clone();
        publish(&node, &nightly).await;
        assert_eq!(patch(&node, &dataset, json!({"access_rights": rights})).await.status, 422);
        // The upload is refused as long as the dataset is not public.
        assert_eq!(share(&node, &dataset, &invoices(0..21), &[]).await.status, 422);
    }

    // Nor does a withdrawal and a new publication lift it.
    expect_json(&request_as_operator(&node, "DELETE", &dataset).await);
    publish(&node, &fields()).await;
    assert_eq!(share(&node, &dataset, &invoices(0..21), &[]).await.status, 422);

    let report = expect_json(&patch(&node, &dataset, json!({"access_rights": "public"})).await);
    assert_eq!(report["warnings"][0]["rule"], "restriction-lifted");
    expect_json(&share(&node, &dataset, &invoices(0..21), &[]).await);
}

#[tokio::test]
async fn json_keeps_what_it_cannot_express_and_lists_what_it_removes() {
    let node = node_with_catalogues();
    let link = "https://provby.example/f.csv";
    let described = turtle(&format!(
        "dcat:keyword \"inköp\"@sv ; dct:temporal [ dcat:startDate \"2020\" ] ; \
         dcat:distribution [ dcat:accessURL <{link}> ; dct:accessRights \"sekretess\" ] ;"
    ));
    expect_json(&change(&node, "POST", DATASETS, &TURTLE, described).await);
    let mut nightly = fields();
    nightly["distribution"] = json!([{"access_url": link}]);

    let preview =
        expect_json(&change(&node, "POST", "/api/v1/datasets?dry_run", &[], &nightly).await);
    let report = expect_json(&change(&node, "POST", DATASETS, &[], &nightly).await);
    let keyword = json!([{"property": "keyword", "language": "sv", "value": "inköp"}]);
    assert_eq!((&preview["removed"], &report["removed"]), (&keyword, &keyword));
    assert_eq!(report["warnings"][0]["rule"], "values-removed");
    let rdf = get(&node, &format!("/dataset/{}.ttl", report["id"].as_str().unwrap())).await;
    assert!(rdf.text().contains("sekretess") && rdf.text().contains("startDate"));
    assert_eq!(
        expect_json(&change(&node, "POST", DATASETS, &[], &nightly).await)["change"],
        Value::Null
    );
}

#[tokio::test]
async fn rdf_and_imports_replace_a_description_and_report_the_loss() {
    let node = node_with_catalogues();
    for path in [DATASETS, "/api/v1/imports?add_only"] {
        let dataset = publish(&node, &fields()).await;
        expect_json(&patch(&node, &dataset, json!({"frequency": "daily"})).await);
        let report = expect_json(&change(&node, "POST", path, &TURTLE, turtle("")).await);
        assert_eq!(report["warnings"][0]["rule"], "values-removed");
        assert!(each(&report["warnings"], "message")[0].contains("frequency"), "{report}");
    }
}

#[tokio::test]
async fn a_patch_changes_only_its_fields() {
    let node = node_with_catalogues();
    let mut new = fields();
    new["title"].as_array_mut().unwrap().push(json!({"text": "Invoices", "language": "en"}));
    new["keyword"] = swedish("inköp");
    new["licence"] = json!("CC0-1.0");
    new["distribution"] = json!([{"access_url": "https://provby.example/a"}]);
    let dataset = publish(&node, &new).await;
    for (body, removed) in [
        (json!({"title": [{"text": "Reskontra"}]}), vec!["Fakturor"]),
        (json!({"add_keyword": swedish("avtal")}), vec![]),
        (json!({"keyword": null}), vec!["avtal", "inköp"]),
    ] {
        assert_eq!(
            each(&expect_json(&patch(&node, &dataset, body.clone()).await)["removed"], "value"),
            removed
        );
        assert_eq!(expect_json(&patch(&node, &dataset, body).await)["change"], Value::Null);
    }
    expect_json(
        &patch(&node, &dataset, json!({"remove_distribution": ["https://provby.example/a"]})).await,
    );
    assert_eq!(read(&node, &dataset).await["licences"], json!(["CC0-1.0"]));
    for body in [json!({"title": null}), json!({"colour": "red"}), json!({"frequency": "x"})] {
        assert_eq!(patch(&node, &dataset, body).await.status, 422);
    }
}

#[tokio::test]
async fn a_write_with_an_outdated_tag_changes_nothing() {
    let (node, dataset) = node_with_table().await;
    let first = get(&node, &dataset).await;
    let matching = [("if-match", first.header("etag"))];
    // A change to another dataset does not outdate the tag, but the edit does.
    publish(&node, &json!({"title": swedish("Annat"), "description": swedish("Annat.")})).await;
    let edited = change(&node, "PATCH", &dataset, &matching, json!({"frequency": "daily"})).await;
    expect_json(&edited);

    for (method, path, body) in [
        ("PATCH", dataset.clone(), json!({"frequency": "annual"}).to_string()),
        ("POST", DATASETS.to_owned(), fields().to_string()),
        ("POST", format!("{dataset}/files?name=f.csv"), invoices(0..21)),
        ("DELETE", format!("{dataset}/files?name=f.csv"), String::new()),
        ("DELETE", dataset.clone(), String::new()),
        ("POST", "/api/v1/withdrawals".to_owned(), String::new()),
    ] {
        for headers in [matching, [("if-none-match", "*")], [("if-match", "")]] {
            let answer = change(&node, method, &path, &headers, &body).await;
            assert_eq!(answer.status, 412, "{method} {path} {headers:?}: {}", answer.text());
        }
    }

    // The refused writes changed nothing, and each write returns the tag for the next one.
    let current = [("if-none-match", edited.header("etag"))];
    assert_eq!(get_with_headers(&node, &dataset, &current).await.status, 304);
    let shared =
        share(&node, &dataset, &invoices(0..21), &[("if-match", edited.header("etag"))]).await;
    expect_json(
        &share(&node, &dataset, &invoices(0..22), &[("if-match", shared.header("etag"))]).await,
    );
    assert_eq!(get_with_headers(&node, &dataset, &current).await.status, 200);
}

#[tokio::test]
async fn a_new_dataset_with_a_file_can_be_repeated_but_replaces_no_other() {
    let node = node_with_catalogues();
    let create = async |description: &str, rows| {
        let path = format!("{DATASETS}?{}", upload(&node, &invoices(0..rows)).await);
        let new = json!({"title": swedish("Statistik"), "description": swedish(description)});
        let first = change(&node, "POST", &path, &[], &new).await;
        assert_eq!(change(&node, "POST", &path, &[], &new).await.status, first.status);
        first
    };

    // The same title and description update the dataset, and keep a keyword that was added.
    let dataset =
        format!("{DATASETS}/{}", expect_json(&create("Skolan", 20).await)["id"].as_str().unwrap());
    expect_json(&patch(&node, &dataset, json!({"keyword": swedish("elever")})).await);
    let repeated = expect_json(&create("Skolan", 21).await);
    assert_eq!((&repeated["change"], &repeated["removed"]), (&json!("changed"), &Value::Null));

    // Another description under the same title is another dataset.
    assert_eq!(create("Biblioteket", 22).await.status, 409);
    assert_eq!(create("Biblioteket", 20).await.status, 409, "an earlier edition is no correction");

    // A description that was edited meanwhile is kept.
    expect_json(&patch(&node, &dataset, json!({"description": swedish("Grundskolan")})).await);
    for rows in [21, 22] {
        let report = expect_json(&create("Skolan", rows).await);
        assert_eq!(report["removed"], Value::Null);
        assert!(each(&report["warnings"], "rule").contains(&"edit-kept"), "{report}");
    }

    // After a change of the title, the request is refused.
    expect_json(&patch(&node, &dataset, json!({"title": swedish("Statistik 2025")})).await);
    assert_eq!(create("Skolan", 23).await.status, 409);
    assert_eq!(read(&node, &format!("{dataset}/rows")).await["total"], 22);
}

#[tokio::test]
async fn sharing_an_upload_can_be_repeated_but_undoes_no_later_edition() {
    let (node, dataset) = node_with_table().await;
    let path = format!("{dataset}/files?{}", upload(&node, &invoices(0..21)).await);
    let first = expect_json(&request_as_operator(&node, "POST", &path).await);
    let second = expect_json(&request_as_operator(&node, "POST", &path).await);
    assert_eq!((&second["is_new"], &second["edition"]), (&json!(false), &first["edition"]));
    expect_json(&share(&node, &dataset, &invoices(0..22), &[]).await);
    assert_eq!(request_as_operator(&node, "POST", &path).await.status, 404);
    assert_eq!(read(&node, &format!("{dataset}/rows")).await["total"], 22);
}

#[tokio::test]
async fn empty_parameters_and_wrapped_bodies_are_refused() {
    let (node, dataset) = node_with_table().await;
    let files = format!("{dataset}/files?name=f.csv");
    for more in ["edition=", "edition", "personal_data=", "dry_run", "hash="] {
        assert_eq!(
            request_as_operator(&node, "DELETE", &format!("{files}&{more}")).await.status,
            400,
            "{more}"
        );
    }
    let import = change(&node, "POST", "/api/v1/imports?allow_shrink=", &TURTLE, turtle("")).await;
    assert_eq!(import.status, 400);
    for header in [
        ("content-type", "multipart/form-data; boundary=x"),
        ("content-type", "text/csv; boundary=x"),
        ("content-encoding", "gzip"),
        ("content-range", "bytes 0-99/500"),
    ] {
        assert_eq!(change(&node, "POST", &files, &[header], invoices(0..21)).await.status, 415);
    }
    assert_eq!(read(&node, &format!("{dataset}/rows")).await["total"], 20);
}

#[tokio::test]
async fn a_removal_by_a_former_name_does_not_look_done() {
    let (node, dataset) = node_with_table().await;
    let renamed = format!("{dataset}/files?name=g.csv&replaces=f.csv");
    expect_json(
        &change(&node, "POST", &renamed, &[("content-type", "text/csv")], invoices(0..21)).await,
    );
    let answer = request_as_operator(&node, "DELETE", &format!("{dataset}/files?name=f.csv")).await;
    assert_eq!(answer.status, 422);
    assert!(answer.text().contains("g.csv"), "{}", answer.text());
}

/// Publishes a dataset as Turtle, and returns its path.
async fn publish_turtle(node: &Node, turtle: String) -> String {
    let report = expect_json(&change(node, "POST", DATASETS, &TURTLE, turtle).await);
    format!("{DATASETS}/{}", report["id"].as_str().unwrap())
}

#[tokio::test]
async fn a_field_never_picks_one_of_several_contact_points() {
    let node = node_with_catalogues();
    let contact = |name| {
        let vcard = "http://www.w3.org/2006/vcard/ns#";
        format!(
            "dcat:contactPoint [ <{vcard}fn> '{name}' ; <{vcard}hasEmail> <mailto:a@provby.example> ] ;"
        )
    };
    let dataset = publish_turtle(&node, turtle(&(contact("Arkiv") + &contact("Inköp")))).await;
    for body in [json!({"contact_email": null}), json!({"contact_name": "Kansli"})] {
        assert_eq!(patch(&node, &dataset, body).await.status, 422);
    }
    let mut nightly = fields();
    assert_eq!(
        expect_json(&change(&node, "POST", DATASETS, &[], &nightly).await)["removed"],
        Value::Null
    );

    nightly["contact_name"] = json!("Arkiv");
    nightly["contact_email"] = json!("a@provby.example");
    let report = expect_json(&change(&node, "POST", DATASETS, &[], &nightly).await);
    assert_eq!(each(&report["removed"], "value"), ["mailto:a@provby.example", "Inköp"]);
}

#[tokio::test]
async fn a_title_replaces_its_regional_variant_or_must_name_its_language() {
    let node = node_with_catalogues();
    let title = json!({"title": [{"text": "Reskontra"}]});
    let translated = turtle("dct:title 'Invoices'@en ;");
    let dataset = publish_turtle(&node, translated.replace("@sv", "@sv-SE")).await;
    let report = expect_json(&patch(&node, &dataset, title.clone()).await);
    assert_eq!(each(&report["removed"], "value"), ["Fakturor"]);

    publish_turtle(&node, translated.replace("@sv", "@fi")).await;
    assert_eq!(patch(&node, &dataset, title).await.status, 422);
}

#[tokio::test]
async fn a_known_link_is_not_added_twice_and_a_link_to_the_dataset_counts_as_a_value() {
    let node = node_with_catalogues();
    let links = format!(
        "dcat:landingPage <{IRI}> ; dcat:distribution [ dcat:accessURL <{IRI}> ; dct:format 'CSV' ] ;"
    );
    let dataset = publish_turtle(&node, turtle(&links)).await;
    let known = json!({"add_distribution": [{"access_url": IRI, "format": "csv"}]});
    assert_eq!(expect_json(&patch(&node, &dataset, known).await)["change"], Value::Null);
    let report = expect_json(&patch(&node, &dataset, json!({"landing_page": null})).await);
    assert_eq!(each(&report["removed"], "property"), ["landing_page"]);
}

#[tokio::test]
async fn a_dataset_without_files_keeps_its_access_rights_through_a_withdrawal() {
    let node = node_with_catalogues();
    let dataset = publish(&node, &fields()).await;
    for (rights, status) in [("restricted", 422), ("non-public", 422), ("public", 200)] {
        expect_json(&patch(&node, &dataset, json!({"access_rights": rights})).await);
        expect_json(&request_as_operator(&node, "DELETE", &dataset).await);
        publish(&node, &fields()).await;
        assert_eq!(share(&node, &dataset, &invoices(0..20), &[]).await.status, status);
        let again = expect_json(&patch(&node, &dataset, json!({"access_rights": rights})).await);
        assert_eq!(again["removed"], Value::Null);
    }
}

#[tokio::test]
async fn the_same_title_and_description_do_not_replace_an_unrelated_table() {
    let node = node_with_catalogues();
    let new = json!({"title": swedish("Export"), "description": swedish("Öppna data")});
    // The second table shares no column with the first, and the third shares one.
    for (table, status) in
        [("namn,belopp\nA,1\n", 200), ("plats,djup\nB,2\n", 409), ("namn,summa\nA,3\n", 200)]
    {
        let path = format!("{DATASETS}?{}", upload(&node, table).await);
        assert_eq!(change(&node, "POST", &path, &[], &new).await.status, status, "{table}");
    }
}
