//! A write loses nothing silently, and can be repeated.

use super::*;
use crate::http::import_with;
use crate::http::requests::put_csv;

const TURTLE: [(&str, &str); 1] = [("content-type", "text/turtle")];

fn invoice_dataset_turtle(more: &str) -> String {
    format!(
        "@prefix dct: <http://purl.org/dc/terms/> . @prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         <{IRI}> a dcat:Dataset ; {more} dct:title \"Fakturor\"@sv ; dct:description \"Varje natt.\"@sv ."
    )
}

async fn try_patch(node: &Node, dataset: &str, body: Value) -> Answer {
    send_with_headers(node, "PATCH", dataset, &[], body).await
}

/// Edits a dataset, and returns the report. The status must be 200.
async fn patch(node: &Node, dataset: &str, body: Value) -> Value {
    expect_json(&try_patch(node, dataset, body).await)
}

fn removed_values(report: &Value) -> Vec<&str> {
    field_of_each(&report["removed"], "value")
}

/// Uploads a file without naming its hash, and returns the parameters that share it.
async fn stage_upload(node: &Node, table: &str) -> String {
    let length = table.len().to_string();
    let created =
        send_with_headers(node, "POST", "/api/v1/uploads", &[("upload-length", &length)], "").await;
    let location = created.header("location");
    let headers = [("upload-offset", "0"), ("content-type", "application/offset+octet-stream")];
    assert_eq!(send_with_headers(node, "PATCH", location, &headers, table).await.status, 204);
    format!("name=f.csv&upload={}", location.rsplit('/').next().unwrap())
}

#[tokio::test]
async fn only_an_explicit_value_lifts_a_restriction() {
    let (node, dataset) = node_with_twenty_invoices().await;
    patch(&node, &dataset, json!({"access_rights": "non-public"})).await;

    for no_value in [Value::Null, json!("")] {
        let mut fields = invoice_dataset_fields();
        fields["access_rights"] = no_value.clone();
        publish(&node, &fields).await;
        let edit = try_patch(&node, &dataset, json!({"access_rights": no_value})).await;
        assert_eq!(edit.status, 422);
        assert_refuses_uploads_as_restricted(&node, &dataset).await;
    }

    withdraw(&node, &dataset).await;
    publish(&node, &invoice_dataset_fields()).await;
    assert_refuses_uploads_as_restricted(&node, &dataset).await;

    let lifted = patch(&node, &dataset, json!({"access_rights": "public"})).await;
    assert_eq!(lifted["warnings"][0]["rule"], "restriction-lifted");
    upload(&node, &dataset, &invoices_csv(0..21)).await;
}

async fn assert_refuses_uploads_as_restricted(node: &Node, dataset: &str) {
    assert_eq!(try_upload(node, dataset, &invoices_csv(0..21)).await.status, 422);
}

#[tokio::test]
async fn json_keeps_what_it_cannot_express_and_lists_what_it_removes() {
    let node = node_with_catalogues();
    let link = "https://provby.example/f.csv";
    let properties = format!(
        "dcat:keyword \"inköp\"@sv ; dct:temporal [ dcat:startDate \"2020\" ] ; \
         dcat:distribution [ dcat:accessURL <{link}> ; dct:accessRights \"sekretess\" ] ;"
    );
    publish_turtle(&node, invoice_dataset_turtle(&properties)).await;
    let mut only_the_link = invoice_dataset_fields();
    only_the_link["distribution"] = json!([{"access_url": link}]);

    let preview = expect_json(&post(&node, "/api/v1/datasets?dry_run", &only_the_link).await);
    let report = expect_json(&post(&node, DATASETS, &only_the_link).await);

    let keyword = json!([{"property": "keyword", "language": "sv", "value": "inköp"}]);
    assert_eq!(preview["removed"], keyword);
    assert_eq!(report["removed"], keyword);
    assert_eq!(report["warnings"][0]["rule"], "values-removed");
    let rdf = get(&node, &format!("/dataset/{}.ttl", report["id"].as_str().unwrap())).await.text();
    assert_contains(&rdf, "sekretess");
    assert_contains(&rdf, "startDate");

    let repeated = expect_json(&post(&node, DATASETS, &only_the_link).await);
    assert_eq!(repeated["change"], Value::Null);
}

#[tokio::test]
async fn rdf_and_imports_replace_a_description_and_report_the_loss() {
    let node = node_with_catalogues();
    let without_frequency = invoice_dataset_turtle("");

    for endpoint in [DATASETS, "/api/v1/imports?add_only"] {
        let dataset = publish(&node, &invoice_dataset_fields()).await;
        patch(&node, &dataset, json!({"frequency": "daily"})).await;

        let replaced =
            send_with_headers(&node, "POST", endpoint, &TURTLE, &without_frequency).await;

        let warning = &expect_json(&replaced)["warnings"][0];
        assert_eq!(warning["rule"], "values-removed");
        assert_contains(warning["message"].as_str().unwrap(), "frequency");
    }
}

#[tokio::test]
async fn a_patch_changes_only_its_fields() {
    let node = node_with_catalogues();
    let link = "https://provby.example/a";
    let mut fields = invoice_dataset_fields();
    fields["title"] =
        json!([{"text": "Fakturor", "language": "sv"}, {"text": "Invoices", "language": "en"}]);
    fields["keyword"] = swedish("inköp");
    fields["licence"] = json!("CC0-1.0");
    fields["distribution"] = json!([{"access_url": link}]);
    let dataset = publish(&node, &fields).await;

    for (edit, removed) in [
        (json!({"title": [{"text": "Reskontra"}]}), vec!["Fakturor"]),
        (json!({"add_keyword": swedish("avtal")}), vec![]),
        (json!({"keyword": null}), vec!["avtal", "inköp"]),
    ] {
        let first = patch(&node, &dataset, edit.clone()).await;
        assert_eq!(removed_values(&first), removed);
        let repeated = patch(&node, &dataset, edit).await;
        assert_eq!(repeated["change"], Value::Null);
    }

    patch(&node, &dataset, json!({"remove_distribution": [link]})).await;
    assert_eq!(get_json(&node, &dataset).await["licences"], json!(["CC0-1.0"]));

    for invalid in [json!({"title": null}), json!({"colour": "red"}), json!({"frequency": "x"})] {
        let refused = try_patch(&node, &dataset, invalid).await;
        assert_eq!(refused.status, 422);
    }
}

#[tokio::test]
async fn a_write_with_an_outdated_tag_changes_nothing() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let original = get(&node, &dataset).await;
    let if_original = ("if-match", original.header("etag"));

    // A change to another dataset does not outdate the tag, but an edit of this one does.
    publish(&node, &json!({"title": swedish("Annat"), "description": swedish("Annat.")})).await;
    let edit = json!({"frequency": "daily"});
    let edited = send_with_headers(&node, "PATCH", &dataset, &[if_original], edit).await;
    expect_json(&edited);

    for failing_condition in [if_original, ("if-none-match", "*"), ("if-match", "")] {
        assert_every_write_is_refused(&node, &dataset, failing_condition).await;
    }
    let if_changed = [("if-none-match", edited.header("etag"))];
    assert_eq!(get_with_headers(&node, &dataset, &if_changed).await.status, 304);

    // Each write returns the tag for the next one.
    let first = upload_if_match(&node, &dataset, edited.header("etag"), &invoices_csv(0..21)).await;
    let second = upload_if_match(&node, &dataset, first.header("etag"), &invoices_csv(0..22)).await;
    expect_json(&second);
    assert_eq!(get_with_headers(&node, &dataset, &if_changed).await.status, 200);
}

async fn assert_every_write_is_refused(node: &Node, dataset: &str, condition: (&str, &str)) {
    let file = format!("{dataset}/files?name=f.csv");
    for (method, path, body) in [
        ("PATCH", dataset, json!({"frequency": "annual"}).to_string()),
        ("POST", DATASETS, invoice_dataset_fields().to_string()),
        ("POST", &file, invoices_csv(0..21)),
        ("DELETE", &file, String::new()),
        ("DELETE", dataset, String::new()),
        ("POST", "/api/v1/withdrawals", String::new()),
    ] {
        let answer = send_with_headers(node, method, path, &[condition], body).await;
        assert_eq!(answer.status, 412, "{method} {path} {condition:?}: {}", answer.text());
    }
}

async fn upload_if_match(node: &Node, dataset: &str, tag: &str, table: &str) -> Answer {
    let headers = [("if-match", tag), ("content-type", "text/csv")];
    send_with_headers(node, "POST", &format!("{dataset}/files?name=f.csv"), &headers, table).await
}

/// Creates the dataset "Statistik" with a file of invoices, and checks that a retry of the request
/// has the same status.
async fn create_statistics(node: &Node, description: &str, rows: u32) -> Answer {
    let path = format!("{DATASETS}?{}", stage_upload(node, &invoices_csv(0..rows)).await);
    let fields = json!({"title": swedish("Statistik"), "description": swedish(description)});
    let first = post(node, &path, &fields).await;
    let retry = post(node, &path, &fields).await;
    assert_eq!(retry.status, first.status);
    first
}

#[tokio::test]
async fn creating_a_dataset_with_a_file_can_be_repeated_but_replaces_no_other() {
    let node = node_with_catalogues();
    let dataset = path_in(&expect_json(&create_statistics(&node, "Skolan", 20).await));

    // The same title and description update the dataset, and keep a keyword that was added.
    patch(&node, &dataset, json!({"keyword": swedish("elever")})).await;
    let updated = expect_json(&create_statistics(&node, "Skolan", 21).await);
    assert_eq!(updated["change"], "changed");
    assert_eq!(updated["removed"], Value::Null);

    // Another description means another dataset, even with the rows of an earlier edition.
    for rows in [22, 20] {
        let other = create_statistics(&node, "Biblioteket", rows).await;
        assert_eq!(other.status, 409, "{rows} rows");
    }

    patch(&node, &dataset, json!({"description": swedish("Grundskolan")})).await;
    for rows in [21, 22] {
        let after_edit = expect_json(&create_statistics(&node, "Skolan", rows).await);
        assert_eq!(after_edit["removed"], Value::Null);
        assert!(
            field_of_each(&after_edit["warnings"], "rule").contains(&"edit-kept"),
            "{after_edit}"
        );
    }

    patch(&node, &dataset, json!({"title": swedish("Statistik 2025")})).await;
    let after_renaming = create_statistics(&node, "Skolan", 23).await;
    assert_eq!(after_renaming.status, 409);
    assert_eq!(row_count(&node, &dataset).await, 22);
}

#[tokio::test]
async fn sharing_an_upload_can_be_repeated_but_undoes_no_later_edition() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let share = format!("{dataset}/files?{}", stage_upload(&node, &invoices_csv(0..21)).await);

    let first = expect_json(&request_as_operator(&node, "POST", &share).await);
    let retry = expect_json(&request_as_operator(&node, "POST", &share).await);
    assert_eq!(retry["is_new"], false);
    assert_eq!(retry["edition"], first["edition"]);

    upload(&node, &dataset, &invoices_csv(0..22)).await;
    let late_retry = request_as_operator(&node, "POST", &share).await;
    assert_eq!(late_retry.status, 404);
    assert_eq!(row_count(&node, &dataset).await, 22);
}

#[tokio::test]
async fn empty_parameters_and_wrapped_bodies_are_refused() {
    let (node, dataset) = node_with_twenty_invoices().await;
    let file = format!("{dataset}/files?name=f.csv");

    for empty in ["edition=", "edition", "personal_data=", "dry_run", "hash="] {
        let removal = request_as_operator(&node, "DELETE", &format!("{file}&{empty}")).await;
        assert_eq!(removal.status, 400, "{empty}");
    }
    let import = import_with(&node, "allow_shrink=", &invoice_dataset_turtle("")).await;
    assert_eq!(import.status, 400);

    for wrapping in [
        ("content-type", "multipart/form-data; boundary=x"),
        ("content-type", "text/csv; boundary=x"),
        ("content-encoding", "gzip"),
        ("content-range", "bytes 0-99/500"),
    ] {
        let refused =
            send_with_headers(&node, "POST", &file, &[wrapping], invoices_csv(0..21)).await;
        assert_eq!(refused.status, 415, "{wrapping:?}");
    }

    assert_eq!(row_count(&node, &dataset).await, 20);
}

#[tokio::test]
async fn a_removal_by_a_former_name_is_refused_with_the_current_one() {
    let (node, dataset) = node_with_twenty_invoices().await;
    put_csv(&node, &id_of(&dataset), "g.csv&replaces=f.csv", &invoices_csv(0..21)).await;

    let removal =
        request_as_operator(&node, "DELETE", &format!("{dataset}/files?name=f.csv")).await;

    assert_eq!(removal.status, 422);
    assert_contains(&removal.text(), "g.csv");
}

/// Publishes a dataset as Turtle, and returns its path.
async fn publish_turtle(node: &Node, turtle: String) -> String {
    path_in(&expect_json(&send_with_headers(node, "POST", DATASETS, &TURTLE, turtle).await))
}

fn contact_point(name: &str, email: &str) -> String {
    let vcard = "http://www.w3.org/2006/vcard/ns#";
    format!("dcat:contactPoint [ <{vcard}fn> '{name}' ; <{vcard}hasEmail> <mailto:{email}> ] ;")
}

#[tokio::test]
async fn a_field_never_picks_one_of_several_contact_points() {
    let node = node_with_catalogues();
    let email = "a@provby.example";
    let two_contacts = contact_point("Arkiv", email) + &contact_point("Inköp", email);
    let dataset = publish_turtle(&node, invoice_dataset_turtle(&two_contacts)).await;

    for ambiguous in [json!({"contact_email": null}), json!({"contact_name": "Kansli"})] {
        let refused = try_patch(&node, &dataset, ambiguous).await;
        assert_eq!(refused.status, 422);
    }

    let mut fields = invoice_dataset_fields();
    let without_contact = expect_json(&post(&node, DATASETS, &fields).await);
    assert_eq!(without_contact["removed"], Value::Null);

    fields["contact_name"] = json!("Arkiv");
    fields["contact_email"] = json!(email);
    let with_one_contact = expect_json(&post(&node, DATASETS, &fields).await);
    assert_eq!(removed_values(&with_one_contact), ["mailto:a@provby.example", "Inköp"]);
}

#[tokio::test]
async fn a_title_without_a_language_replaces_only_a_swedish_one() {
    let node = node_with_catalogues();
    let new_title = json!({"title": [{"text": "Reskontra"}]});
    // The dataset has the titles "Fakturor"@sv and "Invoices"@en.
    let bilingual = invoice_dataset_turtle("dct:title 'Invoices'@en ;");

    let dataset = publish_turtle(&node, bilingual.replace("@sv", "@sv-SE")).await;
    let over_regional_swedish = patch(&node, &dataset, new_title.clone()).await;
    assert_eq!(removed_values(&over_regional_swedish), ["Fakturor"]);

    publish_turtle(&node, bilingual.replace("@sv", "@fi")).await;
    let over_finnish_and_english = try_patch(&node, &dataset, new_title).await;
    assert_eq!(over_finnish_and_english.status, 422);
}

#[tokio::test]
async fn a_link_to_the_datasets_own_iri_is_a_value_like_any_other() {
    let node = node_with_catalogues();
    let links = format!(
        "dcat:landingPage <{IRI}> ; dcat:distribution [ dcat:accessURL <{IRI}> ; dct:format 'CSV' ] ;"
    );
    let dataset = publish_turtle(&node, invoice_dataset_turtle(&links)).await;

    let same_distribution = json!({"add_distribution": [{"access_url": IRI, "format": "csv"}]});
    let added_again = patch(&node, &dataset, same_distribution).await;
    assert_eq!(added_again["change"], Value::Null);

    let cleared = patch(&node, &dataset, json!({"landing_page": null})).await;
    assert_eq!(field_of_each(&cleared["removed"], "property"), ["landing_page"]);
}

#[tokio::test]
async fn a_dataset_without_files_keeps_its_access_rights_through_a_withdrawal() {
    let node = node_with_catalogues();
    let dataset = publish(&node, &invoice_dataset_fields()).await;

    for (rights, upload_status) in [("restricted", 422), ("non-public", 422), ("public", 200)] {
        patch(&node, &dataset, json!({"access_rights": rights})).await;

        withdraw(&node, &dataset).await;
        publish(&node, &invoice_dataset_fields()).await;

        let attempt = try_upload(&node, &dataset, &invoices_csv(0..20)).await;
        assert_eq!(attempt.status, upload_status);
        let same_rights_again = patch(&node, &dataset, json!({"access_rights": rights})).await;
        assert_eq!(same_rights_again["removed"], Value::Null);
    }
}

#[tokio::test]
async fn the_same_title_and_description_do_not_replace_an_unrelated_table() {
    let node = node_with_catalogues();
    let fields = json!({"title": swedish("Export"), "description": swedish("Öppna data")});
    let publish_with_table = async |table| {
        post(&node, &format!("{DATASETS}?{}", stage_upload(&node, table).await), &fields).await
    };

    let original = publish_with_table("namn,belopp\nA,1\n").await;
    let no_common_column = publish_with_table("plats,djup\nB,2\n").await;
    let one_common_column = publish_with_table("namn,summa\nA,3\n").await;

    assert_eq!(original.status, 200);
    assert_eq!(no_common_column.status, 409);
    assert_eq!(one_common_column.status, 200);
}
