//! Shared files: uploading, listing, querying, downloading and removing them.

use std::fmt::Write as _;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_protocol::api::{DatasetView, EditionReport, Problem, SearchPage};
use dela_protocol::id::AgencyId;

use super::fixture::{Node, node_with_catalogues};
use super::requests::try_put_csv;
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{get, send, send_as_operator};

const SAMPLES: &str = "Badplats;Datum;E. coli\nÅviken;2026-06-01;1 200\nAlsjön;2026-06-01;15\n";

async fn dataset_of(node: &Node, agency: AgencyId) -> String {
    let page = get(node, &format!("/api/v1/datasets?agency={agency}&kind=dataset")).await;
    page.json::<dela_protocol::api::SearchPage>().datasets[0].id.to_string()
}

#[tokio::test]
async fn a_file_is_listed_queried_downloaded_and_withdrawn_with_its_dataset() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let answer = try_put_csv(&node, &id, "name=prover.csv", SAMPLES).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    let report: EditionReport = answer.json();
    assert!(report.is_new && report.no_table.is_none());
    assert!(
        !try_put_csv(&node, &id, "name=prover.csv", SAMPLES).await.json::<EditionReport>().is_new
    );

    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    let table = &view.files[0].editions[0].tables[0];
    assert_eq!((table.rows, table.first_rows[0][0].as_str()), (2, "Åviken"));

    let page = get(&node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert!(page.contains("Åviken</td>") && page.contains("Visa och filtrera"), "{page}");
    let path = format!("/dataset/{id}/table?lang=sv&_file=prover.csv&E.+coli__greater=100");
    let page = get(&node, &path).await.text();
    assert!(page.contains("1 rad<") && page.contains("Åviken</td>"), "{page}");
    assert!(!page.contains("Alsjön</td>"), "{page}");

    let rows = format!("/api/v1/datasets/{id}/rows?_sort=E.+coli&_limit=1");
    let rows = get(&node, &rows).await;
    let asked: serde_json::Value = rows.json();
    assert_eq!((&asked["total"], &asked["rows"][0]["Badplats"]), (&2.into(), &"Alsjön".into()));
    assert!(asked["next"].as_str().unwrap().ends_with("&_after=1"), "{asked}");
    let csv = get(&node, &format!("/api/v1/datasets/{id}/rows?_format=csv")).await;
    assert_eq!(
        csv.text(),
        "Badplats,Datum,E. coli\r\nÅviken,2026-06-01,1200\r\nAlsjön,2026-06-01,15\r\n"
    );

    let file = format!("/dataset/{id}/file/prover.csv");
    let fetched = get(&node, &file).await;
    assert_eq!((fetched.status, fetched.text()), (StatusCode::OK, SAMPLES.to_owned()));
    assert!(fetched.header("content-disposition").starts_with("attachment"));
    let part = Request::get(&file).header("range", "bytes=0-7").body(Body::empty()).unwrap();
    let part = send(&node.router, part).await;
    assert_eq!((part.status, part.text().as_str()), (StatusCode::PARTIAL_CONTENT, "Badplats"));

    // A client with the current tag gets nothing, and one that resumes another edition gets it all.
    let held = fetched.header("etag").to_owned();
    let again = Request::get(&file).header("if-none-match", &held).body(Body::empty()).unwrap();
    assert_eq!(send(&node.router, again).await.status, StatusCode::NOT_MODIFIED);
    let rest = Request::get(&file).header("range", "bytes=8-").header("if-range", "\"other\"");
    let rest = send(&node.router, rest.body(Body::empty()).unwrap()).await;
    assert_eq!(rest.text(), SAMPLES, "the rest of another edition would be no file");

    let gone = send_as_operator(&node, "DELETE", &format!("/api/v1/datasets/{id}"), "", "").await;
    assert_eq!(gone.status, StatusCode::OK, "{}", gone.text());
    assert_eq!(get(&node, &file).await.status, StatusCode::GONE);
    assert_eq!(node.files_in("files"), 0, "a dataset takes its files with it");
    assert_eq!(node.files_in("trash"), 1);
}

#[tokio::test]
async fn a_chart_covers_all_rows_or_the_filtered_ones() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let mut file = "Punkt;Månad;Antal;lat;lon\n".to_owned();
    for month in 1..=12 {
        writeln!(file, "Torget;2025-{month:02};{};57,5;12,1", 1_000 * month).unwrap();
        writeln!(file, "Hamnen;2025-{month:02};500;57,6;12,2").unwrap();
    }
    try_put_csv(&node, &id, "name=antal.csv", &file).await;
    // The table has more rows than the signed preview, and all are on the map and in the chart.
    let page = get(&node, &format!("/dataset/{id}?lang=sv")).await.text();
    assert!(page.contains("<figcaption>2 platser</figcaption>"), "{page}");
    let table = format!("/dataset/{id}/table?lang=sv");
    let page = get(&node, &table).await.text();
    let said = "Torget. 2025-01: 1\u{a0}000. 2025-12: 12\u{a0}000. Hamnen. 2025-01: 500.";
    assert!(page.contains("Antal efter Månad och Punkt") && page.contains(said), "{page}");
    assert!(page.contains("Räknat på 24 rader."), "{page}");

    let page = get(&node, &format!("{table}&Punkt=Hamnen&_by=-&_how=mean")).await.text();
    assert!(page.contains("Antal efter Månad<") && page.contains("Räknat på 12 rader."), "{page}");
    // The chart options survive a change of filters, and vice versa.
    assert!(page.contains(r#"<input type="hidden" name="_how" value="mean">"#), "{page}");
    assert!(page.contains(r#"<input type="hidden" name="Punkt" value="Hamnen">"#), "{page}");
    let page = get(&node, &format!("{table}&_along=Punkt&_measure=lat")).await.text();
    assert!(page.contains("Antal rader efter Punkt"), "no coordinate is measured: {page}");
}

#[tokio::test]
async fn a_dataset_is_found_by_the_columns_of_its_tables_as_long_as_it_has_them() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let found = async |words: &str| {
        let answer = get(&node, &format!("/api/v1/datasets?match=all&q={words}")).await;
        let page: SearchPage = answer.json();
        page.datasets.into_iter().map(|hit| (hit.id.to_string(), hit.columns)).collect::<Vec<_>>()
    };
    assert!(found("syrehalt").await.is_empty());

    try_put_csv(&node, &id, "name=sjo.csv", "Sjö;syrehalt_mg\nAlsjön;8,1\n").await;
    let columns = vec!["Sjö".to_owned(), "syrehalt_mg".to_owned()];
    assert_eq!(found("syrehalt").await, [(id.clone(), columns)]);
    let page = get(&node, "/search?lang=sv&q=syrehalt").await.text();
    assert!(page.contains("kolumn <mark>syrehalt_mg</mark>"), "{page}");

    try_put_csv(&node, &id, "name=sjo.csv", "Sjö;Djup\nAlsjön;8,1\n").await;
    assert!(found("syrehalt").await.is_empty(), "another edition has other columns");
    let path = format!("/api/v1/datasets/{id}/files?name=sjo.csv");
    assert_eq!(
        send_as_operator(&node, "DELETE", &path, "", "").await.status,
        StatusCode::NO_CONTENT
    );
    assert!(found("djup").await.is_empty(), "it was taken back");
}

#[tokio::test]
async fn a_file_with_privacy_findings_needs_confirmation() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let file = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
    let refused = try_put_csv(&node, &id, "name=a.csv&language=sv", file).await;
    assert_eq!(refused.status, StatusCode::UNPROCESSABLE_ENTITY, "{}", refused.text());
    let problem: Problem = refused.json();
    assert_eq!(problem.findings.len(), 1);
    assert!(!refused.text().contains("1212-1212"), "the number is not repeated");
    let shared = try_put_csv(&node, &id, "name=a.csv&anyway=true", file).await;
    assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
}

#[tokio::test]
async fn an_invalid_upload_is_refused_with_a_hint() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    for (query, status) in [
        ("", StatusCode::BAD_REQUEST),
        ("name=../key", StatusCode::BAD_REQUEST),
        ("name=a.csv&nme=b", StatusCode::BAD_REQUEST),
    ] {
        let refused = try_put_csv(&node, &id, query, SAMPLES).await;
        assert_eq!(refused.status, status, "{query}: {}", refused.text());
        assert!(refused.json::<Problem>().hint.is_some());
    }
    let others = dataset_of(&node, node.other).await;
    assert_eq!(
        try_put_csv(&node, &others, "name=a.csv", SAMPLES).await.status,
        StatusCode::FORBIDDEN
    );
    let path = format!("/api/v1/datasets/{id}/files?name=a.csv");
    let anonymous = Request::post(&path).body(Body::from(SAMPLES)).unwrap();
    assert_eq!(send(&node.router, anonymous).await.status, StatusCode::UNAUTHORIZED);
    let report: EditionReport = try_put_csv(&node, &id, "name=tom.csv", "").await.json();
    assert_eq!((report.edition.bytes, report.no_table.is_some()), (0, true));
    let report: EditionReport =
        try_put_csv(&node, &id, "name=a.pdf", "%PDF-1.7 \u{1}").await.json();
    assert!(report.no_table.is_some(), "any file is shared, and not every one has a table");
    let asked = get(&node, &format!("/api/v1/datasets/{id}/rows")).await;
    assert_eq!(asked.status, StatusCode::NOT_FOUND, "{}", asked.text());
}

#[tokio::test]
async fn harvesters_find_a_shared_file_as_a_distribution() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    try_put_csv(&node, &id, "name=prover%202026.csv", SAMPLES).await;
    for path in ["/datasets/dcat?format=turtle", "/catalog.ttl"] {
        let text = get(&node, path).await.text();
        let address = format!("/dataset/{id}/file/prover%202026.csv>");
        assert!(text.contains(&address) && text.contains("media-types/text/csv"), "{path}: {text}");
    }
}

#[tokio::test]
async fn a_file_from_the_page_is_previewed_before_it_is_shared_and_can_be_discarded() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    let browser = Browser::sign_in(&node).await;
    let view = format!("/api/v1/datasets/{id}");
    let sent = browser.send_file(&id, "a.csv", "Personnummer;Namn\n19121212-1212;Eva\n").await;
    let page = browser.follow(&sent).await.text();
    assert!(
        page.contains("Nothing has been published yet") && page.contains("Check this before"),
        "{page}"
    );

    let give_up = [("dataset", id.as_str()), ("do", "give-up")];
    let done = browser.post("/share/files/share?lang=en", &give_up).await;
    assert!(browser.follow(&done).await.text().contains("Nobody else has seen it"));
    assert_eq!(node.files_in("files"), 0);

    // The identity number must be confirmed with `anyway`, which the first attempt leaves out.
    browser.send_file(&id, "a.csv", "Personnummer;Namn\n19121212-1212;Eva\n").await;
    let fields = [("dataset", id.as_str()), ("anyway", "yes")];
    let unsaid = browser.post("/share/files/share?lang=en", &fields[..1]).await;
    assert!(browser.follow(&unsaid).await.text().contains("or tick the box"));
    assert!(get(&node, &view).await.json::<DatasetView>().files.is_empty());
    let done = browser.post("/share/files/share?lang=en", &fields).await;
    assert!(browser.follow(&done).await.text().contains("The file has been published."));
    assert_eq!(get(&node, &view).await.json::<DatasetView>().files.len(), 1);

    // The dataset's own page also offers the upload form, but only to signed-in users.
    let path = format!("/dataset/{id}?lang=en");
    let own = browser.get(&path).await;
    assert!(own.text().contains("/share/files/send") && own.header("cache-control") == "no-store");
    assert_eq!(own.header("referrer-policy"), "same-origin");
    assert!(!get(&node, &path).await.text().contains("/share/files/send"));

    let fields = [("dataset", id.as_str()), ("name", "a.csv")];
    let done = browser.post("/share/files/take-back?lang=en", &fields).await;
    assert!(browser.follow(&done).await.text().contains("is in the trash"));
    assert_eq!(node.files_in("files"), 0);
}

#[tokio::test]
async fn a_dataset_that_starts_from_a_file_is_published_with_it() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    assert!(browser.get("/share?lang=sv").await.text().contains("Publicera eller uppdatera data"));
    let sent = browser.begin_with_file("", "badvatten_2024.csv", SAMPLES).await;
    let page = browser.follow(&sent).await.text();
    assert!(page.contains("value=\"Badvatten 2024\"") && page.contains("Åviken</td>"), "{page}");
    assert!(page.contains("value=\"2026-06-01\""), "the period is known: {page}");
    let draft = hidden_field(&page, "draft");
    // The title was not typed, so it follows the other file.
    let found = "Namn;Personnummer\nEva Provperson;19121212-1212\n";
    let sent = browser.begin_with_file(&draft, "prover.csv", found).await;
    assert!(browser.follow(&sent).await.text().contains("value=\"Prover\""));

    let mut fields = bicycle_dataset_form();
    // The file takes the place of the link that the `d0.` fields describe.
    fields.retain(|(name, _)| !name.starts_with("d0."));
    fields.push(("draft", &draft));
    let sent = browser.post("/share/dataset?lang=sv", &fields).await;
    let preview = browser.follow(&sent).await.text();
    assert!(preview.contains("har personnummer i 1 rad"), "{preview}");

    // The identity number must be confirmed with `anyway`, which the first attempt leaves out.
    let publish = [("draft", draft.as_str()), ("anyway", "yes")];
    let unsaid = browser.post("/share/dataset/publish?lang=sv", &publish[..1]).await;
    assert!(browser.follow(&unsaid).await.text().contains("eller kryssa i rutan"));
    let found = get(&node, "/api/v1/datasets?q=cyklar").await;
    assert_eq!(found.json::<dela_protocol::api::SearchPage>().total, 0, "nothing is there yet");
    let done = browser.post("/share/dataset/publish?lang=sv", &publish).await;
    assert!(browser.follow(&done).await.text().contains("Publicerad."));
    let id = super::find_dataset_id(&node, "cyklar").await;
    let view: DatasetView = get(&node, &format!("/api/v1/datasets/{id}")).await.json();
    assert_eq!((view.files.len(), view.files[0].name.as_str()), (1, "prover.csv"));
}

#[tokio::test]
async fn a_short_file_with_a_huge_response_does_not_exhaust_memory() {
    let node = node_with_catalogues();
    let id = dataset_of(&node, node.own).await;
    // Every one of the 40,000 rows repeats two labels of 1,000 letters, which makes 80 MB of CSV.
    let values = |mark: char| -> Vec<String> {
        (0..200).map(|number| format!("\"{number}{}\"", mark.to_string().repeat(1_000))).collect()
    };
    let file = format!(
        "MATRIX=\"X\";\nTITLE=\"Prov\";\nCONTENTS=\"Antal\";\nSTUB=\"A\",\"B\";\n\
         VALUES(\"A\")={};\nVALUES(\"B\")={};\nDATA=\n{};\n",
        values('a').join(","),
        values('b').join(","),
        "1 ".repeat(40_000)
    );
    let report: EditionReport = try_put_csv(&node, &id, "name=prov.px", &file).await.json();
    assert_eq!(report.edition.tables[0].rows, 40_000, "{:?}", report.no_table);
    let refused = get(&node, &format!("/api/v1/datasets/{id}/rows?_format=csv")).await;
    assert_eq!(refused.status, StatusCode::BAD_REQUEST);
    assert!(refused.json::<Problem>().hint.unwrap().contains("_limit"));
}
