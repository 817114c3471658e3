//! The files of listed datasets, and their attachments to specifications.

use super::*;

impl Lister {
    /// Returns the number of editions in the lister's copy of a dataset's file.
    async fn copied_editions(&self, key: &str) -> usize {
        self.dataset(key).await["files"][0]["editions"].as_array().map_or(0, Vec::len)
    }

    fn serve_file_response(&self, key: &str, status: u16, media_type: &str, body: &str) {
        let response = format!(
            "HTTP/1.1 {status} X\r\nContent-Type: {media_type}\r\nContent-Length: {}\r\n\
             Connection: close\r\n\r\n{body}",
            body.len()
        );
        self.site.raw(&format!("/{key}.csv"), response, false);
    }

    async fn file_counts(&self) -> Value {
        self.get_json("links").await["listed_files"].take()
    }

    fn limit_room_for_copies(&self, bytes: u64) {
        let mut budget = dela_node::FullConfig::default().listing;
        budget.disk_bytes = bytes;
        drop(self.node.link_reader.links().clone().with_listing_budget(budget));
    }
}

#[tokio::test]
async fn a_copy_outlasts_a_temporary_failure_but_not_a_refusal_or_a_missing_file() {
    let mut lister = Lister::with_grannbys_ledger().await;
    let cases = [(503, 1), (500, 1), (429, 1), (401, 0), (403, 0), (404, 0), (410, 0)];

    for (round, (status, editions_left)) in (1..).zip(cases) {
        lister.serve_file_error("grannby", status);
        lister.fetch_all_links().await;
        assert_eq!(lister.copied_editions("grannby").await, editions_left, "{status}");

        // The file returns with another sum, and only that edition is kept.
        lister.serve_file("grannby", &with_sum_raised_by(LEDGER, round));
        lister.fetch_all_links().await;
        assert_eq!(lister.copied_editions("grannby").await, 1, "after {status}");
        assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM + round}));
    }
    assert_eq!(lister.node.publisher.trash().unwrap().files, []);
}

#[tokio::test]
async fn a_copy_is_deleted_after_any_response_that_means_that_the_file_is_closed() {
    let token_required = r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#;
    let sign_in_page = "<!DOCTYPE html><html><title>Logga in</title></html>";

    for (status, media_type, body) in [
        (200, "application/json", token_required),
        (200, "text/html", sign_in_page),
        (400, "text/plain", "Unknown layer"),
        (451, "text/plain", ""),
    ] {
        let mut lister = Lister::with_grannbys_ledger().await;

        lister.serve_file_response("grannby", status, media_type, body);
        lister.check_links().await;

        assert_eq!(lister.copied_editions("grannby").await, 0, "{status} {media_type}");
    }
}

#[tokio::test]
async fn a_file_that_cannot_be_copied_is_counted_without_troubling_the_lister() {
    let mut lister = Lister::new().await;
    let open = lister.serve_file("open", LEDGER);
    let closed = lister.serve_file("closed", LEDGER);
    let private =
        lister.serve_file("private", "namn;personnummer\nTolvan Tolvansson;19121212-1212\n");
    let broken = lister.site.address("/broken.csv");
    let portal = [
        ledger("open", "open").with_file(&open),
        ledger("closed", "closed").with_licensed_file(&closed, "https://closed.example/villkor"),
        ledger("private", "private").with_file(&private),
        ledger("broken", "broken").with_file(&broken),
    ];

    lister.list(&portal).await;
    // A link counts as broken only after three failures that span two days.
    for _day in 0..4 {
        lister.check_links().await;
    }

    let counts = lister.file_counts().await;
    assert_eq!(counts["links"], 4, "{counts}");
    for outcome in ["copied", "not_open", "not_copied", "broken"] {
        assert_eq!(counts[outcome], 1, "{counts}");
    }
    assert_eq!(lister.site.asked("/closed.csv"), 0);
    assert_eq!(lister.get_json("held").await["editions"], json!([]));
    assert!(lister.problems_of_kind("link").await.is_empty());
    assert_eq!(lister.get_json("links?listed=false").await["links"], json!([]));
}

#[tokio::test]
async fn a_source_can_be_listed_without_its_files() {
    let mut lister = Lister::with_grannbys_ledger().await;
    assert_eq!(lister.site.asked("/grannby.csv"), 1);

    lister.harvest_with_settings(json!({"copy_files": false})).await;
    lister.check_links().await;

    assert_eq!(lister.copied_editions("grannby").await, 0);
    assert_eq!(lister.site.asked("/grannby.csv"), 1);
}

#[tokio::test]
async fn a_file_that_follows_a_specification_gets_the_room_first() {
    let mut lister = Lister::new().await;
    let bytes_for_one_file = 100;
    lister.limit_room_for_copies(bytes_for_one_file);
    let [aby, beby, ceby] = ["aby", "beby", "ceby"]
        .map(|key| ledger(key, key).with_file(&lister.serve_file(key, LEDGER)));

    lister.list(&[aby, beby.following_specification(), ceby]).await;
    lister.check_links().await;

    assert_eq!(lister.copied_editions("beby").await, 1);
    assert_eq!(lister.file_counts().await["no_room"], 2);
    assert_eq!(lister.problems_of_kind("listing").await.len(), 1);
}

async fn attach_candidate_after_correcting_its_mapping(lister: &Lister) {
    let candidates = lister.get_json("attachment-candidates").await;
    let id = lister.dataset_id("grannby").to_string();
    assert_eq!(field_of_each(&candidates["candidates"], "dataset"), [id]);

    let unknown_heading = lister.try_attach("grannby", json!({"Summa": "belopp"})).await;
    assert_contains_all(&unknown_heading.text(), &["its columns are"]);

    let attached = lister.try_attach("grannby", json!({"utbetalt": "belopp"})).await;
    assert_eq!(expect_json(&attached)["fitting_files"], 1);
}

#[tokio::test]
async fn an_attachment_with_a_mapping_lasts_until_it_is_detached() {
    let mut lister = Lister::new().await;
    let content = ledger_with_own_heading();
    let file = lister.serve_file("grannby", &content);
    lister.list(&[ledger("grannby", GRANNBY).with_file(&file)]).await;
    lister.check_links().await;
    attach_candidate_after_correcting_its_mapping(&lister).await;
    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM}));

    // The description changes, and the file disappears and returns with another sum.
    lister.serve_portal(&[ledger("grannby", GRANNBY).with_file(&file).with_description("Ny")]);
    lister.harvest().await;
    lister.serve_file_error("grannby", 404);
    lister.check_links().await;
    lister.serve_file("grannby", &with_sum_raised_by(&content, 10));
    lister.fetch_all_links().await;

    assert_eq!(lister.sums_by_publisher().await, json!({GRANNBY: LEDGER_SUM + 10}));
    assert_eq!(lister.dataset("grannby").await["attached_to"], json!([SPECIFICATION]));
    let coverage_path = format!("/specification/{}/coverage?lang=en", lister.specification);
    let coverage = get_page(&lister.node, &coverage_path).await;
    assert_contains_all(&coverage, &["by its lister, not by its publisher"]);

    lister.detach("grannby").await;
    assert!(lister.sums().await.is_empty());
}
