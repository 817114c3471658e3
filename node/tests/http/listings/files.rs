//! The files of listed datasets, and their attachments to specifications.

use serde_json::{Value, json};

use super::{CC0, FOLLOWS, LEDGER, Lister, SPECIFICATION, catalogue, field_of_each};

impl Lister {
    /// Makes the file of `key` respond with this status and no body.
    pub(super) fn fail(&self, key: &str, status: u16) {
        let response =
            format!("HTTP/1.1 {status} No\r\nContent-Length: 0\r\nConnection: close\r\n\r\n");
        self.site.raw(&format!("/{key}.csv"), response, false);
    }

    /// Returns the number of editions of a dataset's file.
    async fn editions(&self, key: &str) -> usize {
        let dataset = self.read(&format!("datasets/{}", self.id(key))).await;
        dataset["files"][0]["editions"].as_array().map_or(0, Vec::len)
    }
}

#[tokio::test]
async fn the_owners_server_has_the_last_word_on_its_file() {
    let (mut lister, _) = Lister::with_ledger().await;
    // The copy outlasts a temporary failure, but not a refusal or a missing file.
    for (status, editions) in [(503, 1), (500, 1), (429, 1), (401, 0), (403, 0), (404, 0), (410, 0)]
    {
        lister.fail("grannby", status);
        lister.change("POST", "links/fetch", json!({})).await;
        lister.check_links().await;
        assert_eq!(lister.editions("grannby").await, editions, "{status}");

        // The file returns with the status in place of the amount 10. The other amount is 4.
        lister.file("grannby", &LEDGER.replace(";10", &format!(";{status}")), CC0);
        lister.change("POST", "links/fetch", json!({})).await;
        lister.check_links().await;
        assert_eq!(lister.editions("grannby").await, 1, "only the newest is kept, after {status}");
        let (sums, warnings) = lister.sums().await;
        assert_eq!(sums, [format!("Grannby kommun {}", status + 4)], "{warnings:?}");
    }
    assert_eq!(lister.node.publisher.trash().unwrap().files, []);
}

#[tokio::test]
async fn a_copy_goes_however_its_owners_server_says_that_it_is_closed() {
    let token_required = r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#;
    let sign_in = "<!DOCTYPE html><html><title>Logga in</title></html>";
    for (status, media_type, body) in [
        (200, "application/json", token_required),
        (200, "text/html", sign_in),
        (400, "text/plain", "Unknown layer"),
        (451, "text/plain", ""),
    ] {
        let (mut lister, _) = Lister::with_ledger().await;
        let response = format!(
            "HTTP/1.1 {status} X\r\nContent-Type: {media_type}\r\nContent-Length: {}\r\n\
             Connection: close\r\n\r\n{body}",
            body.len()
        );
        lister.site.raw("/grannby.csv", response, false);
        lister.check_links().await;
        assert_eq!(lister.editions("grannby").await, 0, "{status} {media_type}");
    }
}

#[tokio::test]
async fn closed_private_and_broken_files_are_only_counted() {
    let mut lister = Lister::new().await;
    let private = "namn;personnummer\nTolvan Tolvansson;19121212-1212\n";
    let files = [
        ("open", LEDGER, CC0),
        ("closed", LEDGER, "https://closed.example/villkor"),
        ("private", private, CC0),
        ("broken", LEDGER, CC0),
    ];
    let all = files
        .map(|(key, content, licence)| catalogue(key, key, &lister.file(key, content, licence)));
    lister.fail("broken", 404);
    lister.list(&all).await;
    // A link counts as broken only after three failures that span two days.
    for _ in 0..4 {
        lister.check_links().await;
    }

    let files = lister.read("links").await["listed_files"].take();
    let counts =
        ["links", "copied", "not_open", "not_copied", "broken"].map(|name| files[name].as_u64());
    assert_eq!(counts, [4, 1, 1, 1, 1].map(Some), "{files}");
    assert_eq!(lister.site.asked("/closed.csv"), 0);
    assert_eq!(lister.read("held").await["editions"], json!([]));
    assert_eq!(lister.problems("link").await, [Value::Null; 0]);
    assert_eq!(lister.read("links?listed=false").await["links"], json!([]));
}

#[tokio::test]
async fn a_source_can_be_listed_without_its_files() {
    let (mut lister, source) = Lister::with_ledger().await;
    lister.change("PATCH", &source, json!({"copy_files": false})).await;
    lister.harvest(&source).await;
    lister.check_links().await;
    // The one request was made by `with_ledger`.
    assert_eq!((lister.editions("grannby").await, lister.site.asked("/grannby.csv")), (0, 1));
}

#[tokio::test]
async fn a_file_that_follows_a_specification_gets_the_room_first() {
    let mut lister = Lister::new().await;
    let mut budget = dela_node::FullConfig::default().listing;
    // The budget is so small that only one of the three files is copied.
    budget.disk_bytes = 100;
    drop(lister.node.link_reader.links().clone().with_listing_budget(budget));
    let all = [("aby", ""), ("beby", FOLLOWS), ("ceby", "")]
        .map(|(key, more)| catalogue(key, key, &(lister.file(key, LEDGER, CC0) + more)));
    lister.list(&all).await;
    lister.check_links().await;

    let files = lister.read("links").await["listed_files"].take();
    assert_eq!((lister.editions("beby").await, &files["no_room"]), (1, &json!(2)), "{files}");
    assert_eq!(lister.problems("listing").await.len(), 1);
}

#[tokio::test]
async fn an_attachment_and_its_mapping_outlast_a_harvest_and_a_new_file() {
    let mut lister = Lister::new().await;
    let content = LEDGER.replace("belopp", "Utbetalt");
    let file = lister.file("grannby", &content, CC0);
    let source = lister.list(&[catalogue("grannby", "Grannby kommun", &file)]).await;
    lister.check_links().await;
    let id = lister.id("grannby").to_string();
    assert_eq!(
        field_of_each(&lister.read("attachment-candidates").await["candidates"], "dataset"),
        [&*id]
    );

    // The file has no column "Summa".
    let mut new =
        json!({"dataset": id, "specification": SPECIFICATION, "columns": {"Summa": "belopp"}});
    let refused = lister.send("POST", "attachments", new.clone()).await;
    assert!(refused.text().contains("its columns are"), "{}", refused.text());
    new["columns"] = json!({"utbetalt": "belopp"});
    assert_eq!(lister.change("POST", "attachments", new).await["fitting_files"], 1);
    assert_eq!(lister.sums().await.0, ["Grannby kommun 14"]);

    // The description changes, and the file disappears and returns with 20 in place of 10.
    lister.serve(&[catalogue(
        "grannby",
        "Grannby kommun",
        &format!("{file} ; dct:description \"Ny\""),
    )]);
    lister.harvest(&source).await;
    lister.fail("grannby", 404);
    lister.check_links().await;
    lister.file("grannby", &content.replace(";10", ";20"), CC0);
    lister.change("POST", "links/fetch", json!({})).await;
    lister.check_links().await;
    assert_eq!(lister.sums().await.0, ["Grannby kommun 24"]);
    assert_eq!(lister.read(&format!("datasets/{id}")).await["attached_to"], json!([SPECIFICATION]));
    let coverage = format!("/specification/{}/coverage?lang=en", lister.specification);
    let page = super::get(&lister.node, &coverage).await.text();
    assert!(page.contains("by its lister, not by its publisher"), "{page}");

    let detach = format!("attachments/{id}?specification={}", lister.specification);
    lister.change("DELETE", &detach, Value::Null).await;
    assert_eq!(lister.sums().await.0, [""; 0]);
}
