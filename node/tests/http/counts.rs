//! Usage counts: which visits are counted, and how the counts are aggregated and shown.

use core::net::SocketAddr;
use core::time::Duration;

use axum::body::Body;
use axum::http::{Request, StatusCode};
use dela_node::clock;
use dela_node::http::ClientAddress;
use dela_protocol::api::{CountReport, DayList, DayUses, SoughtList};
use dela_protocol::counts::{Counts, DatasetCounts, SearchCount, Uses};
use dela_protocol::id::EntityId;
use dela_protocol::time::Timestamp;

use super::fixture::{Node, TOKEN, node_with_catalogues};
use super::{Answer, get, send, send_as_operator};

const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";
const CURL: &str = "curl/8.14";

/// Returns a time after the end of this month.
fn next_month() -> Timestamp {
    clock::now().after(Duration::from_secs(31 * 24 * 60 * 60))
}

/// Sends a GET request from a visitor's IP address and user agent, with one extra header.
async fn visit(node: &Node, who: (u8, &str), path: &str, more: (&str, &str)) -> Answer {
    let address: SocketAddr = ([192, 0, 2, who.0], 40_000).into();
    let request = Request::get(path).header("user-agent", who.1).header(more.0, more.1);
    let mut request = request.body(Body::empty()).unwrap();
    request.extensions_mut().insert(ClientAddress(address));
    send(&node.router, request).await
}

/// Returns today's counts.
async fn today(node: &Node) -> DayUses {
    let list: DayList = get(node, "/api/v1/counts/days").await.json();
    assert!(list.days.len() <= 1, "the day ended during the test: {list:?}");
    list.days.into_iter().next().unwrap_or_default()
}

#[tokio::test]
async fn counts_match_the_visits() {
    let node = node_with_catalogues();
    let id = EntityId::of(&node.own, "https://data.sjovik.example/bad");
    let path = format!("/api/v1/datasets/{id}/files?name=prover.csv");
    let sent = send_as_operator(&node, "POST", &path, "text/csv", "Plats;Antal\nÅviken;1\n").await;
    assert_eq!(sent.status, StatusCode::OK, "{}", sent.text());
    let page = format!("/dataset/{id}");
    let file = format!("{page}/file/prover.csv");
    let rows = format!("/api/v1/datasets/{id}/rows");
    let none = ("x-nothing", "");

    // Two visitors open the page, one of them twice. One also downloads the file and queries the
    // table.
    for visitor in [1, 2, 1] {
        assert_eq!(visit(&node, (visitor, FIREFOX), &page, none).await.status, StatusCode::OK);
    }
    visit(&node, (1, FIREFOX), &format!("{page}/table?lang=sv"), none).await;
    let held = visit(&node, (1, FIREFOX), &file, none).await.header("etag").to_owned();
    // A script counts as a download or query, but not as a page view.
    for path in [&page, &file, &rows] {
        assert_eq!(visit(&node, (3, CURL), path, none).await.status, StatusCode::OK);
    }
    let uses = Uses { opened: 2, files: 2, tables: 2 };
    assert_eq!(today(&node).await.uses, uses);

    // None of these requests counts as a use of the data.
    let bearer = format!("Bearer {TOKEN}");
    visit(&node, (4, "Mozilla/5.0 (compatible; Googlebot/2.1)"), &page, none).await;
    visit(&node, (5, FIREFOX), &page, ("authorization", &bearer)).await;
    visit(&node, (6, FIREFOX), &page, ("sec-purpose", "prefetch")).await;
    visit(&node, (7, FIREFOX), &file, ("if-none-match", &held)).await;
    visit(&node, (8, FIREFOX), &format!("{page}.ttl"), none).await;
    visit(&node, (9, FIREFOX), "/dataset/00000000", none).await;
    get(&node, &page).await;
    assert_eq!(today(&node).await.uses, uses);
    let metrics = get(&node, "/metrics").await.text();
    assert!(metrics.contains("dela_data_uses_total{way=\"files\"} 2\n"), "{metrics}");

    node.sign_counts(clock::now).await;
    assert_eq!(signed(&node), None, "the month is not over");
    node.sign_counts(next_month).await;
    let counts = signed(&node).unwrap();
    assert_eq!((counts.datasets[0].dataset, counts.datasets[0].uses), (id, uses));
    let commands = node.world().commands;
    node.sign_counts(next_month).await;
    assert_eq!(node.world().commands, commands, "it is signed once");
}

/// Returns the counts that the agency has signed for this month.
fn signed(node: &Node) -> Option<Counts> {
    let month = clock::now().to_string()[..7].to_owned();
    let entity = EntityId::of(&node.own, &Counts::iri(&month));
    let record = node.index.reader().newest(&entity).unwrap()?;
    Some(Counts::decode(record.body()).unwrap())
}

#[tokio::test]
async fn only_deliberate_searches_without_results_are_counted() {
    let node = node_with_catalogues();
    let search = async |visitor, words: &str, more| {
        let path = format!("/search?lang=sv&q={words}");
        visit(&node, (visitor, FIREFOX), &path, more).await.text()
    };
    let none = ("x-nothing", "");
    assert!(search(1, "xylofonkurser", none).await.contains("data-in-vain"));
    // Text that is still being typed, a repeated search and an email address do not count.
    search(2, "xylofonk", ("x-typing", "1")).await;
    search(1, "xylofonkurser", none).await;
    search(2, "anna%40provby.example", none).await;
    assert!(!search(1, "luftkvalitet", none).await.contains("data-in-vain"));
    assert_eq!(today(&node).await.in_vain, 1);
}

/// Returns last month's counts for these datasets, and for search terms that were used on five
/// days.
fn last_month(datasets: &[(EntityId, u64)], words: &[&str]) -> Counts {
    let today = clock::now().to_string();
    let day: u64 = today[8..10].parse().unwrap();
    // Going back by the day of the month gives the last day of the previous month.
    let millis = clock::now().as_millis() - day * 24 * 60 * 60 * 1_000;
    let uses = |opened| Uses { opened, files: 1, tables: 0 };
    let mut datasets: Vec<DatasetCounts> = datasets
        .iter()
        .map(|(dataset, opened)| DatasetCounts { dataset: *dataset, uses: uses(*opened) })
        .collect();
    datasets.sort_by_key(|one| one.dataset);
    let search = |words: &&str| SearchCount { words: (*words).to_owned(), days: 5 };
    Counts {
        month: Timestamp::from_millis(millis).to_string()[..7].to_owned(),
        datasets,
        others: Uses::default(),
        searches: words.iter().map(search).collect(),
    }
}

#[tokio::test]
async fn signed_counts_of_agencies_are_summed() {
    let node = node_with_catalogues();
    let id = EntityId::of(&node.own, "https://data.sjovik.example/bad");
    let made_up = EntityId::from_bytes([7; 16]);
    let page = format!("/dataset/{id}?lang=sv");
    assert!(!get(&node, &page).await.text().contains("på tolv månader"));
    let publish = |of_own, counts: Counts| {
        node.world().publish(of_own, &[counts.statement()]);
    };
    publish(true, last_month(&[(id, 10)], &["luftkvalitet", "xylofonkurser"]));
    publish(false, last_month(&[(id, 3), (made_up, 1_000)], &["xylofonkurser"]));

    let path = format!("/api/v1/counts?dataset={id}");
    let one: CountReport = get(&node, &path).await.json();
    // `last_month` adds one download from each agency.
    assert_eq!((one.uses, one.counted_by), (Uses { opened: 13, files: 2, tables: 0 }, 2));
    assert_eq!((one.months.len(), one.counted.len()), (12, 2));
    assert_eq!(one.months[11].uses, one.uses);
    assert_eq!(one.months[10].counted_by, 0, "nobody knows");
    let of_agency: CountReport =
        get(&node, &format!("/api/v1/counts?agency={}", node.own)).await.json();
    assert_eq!((of_agency.uses, of_agency.datasets.len()), (one.uses, 1));
    let all: CountReport = get(&node, "/api/v1/counts").await.json();
    assert_eq!((all.uses.opened, all.datasets.len()), (1_013, 1), "what is not known has no name");
    // The page adds the 13 views and the 2 downloads.
    assert!(get(&node, &page).await.text().contains("Minst 15 gånger på tolv månader"));
    let csv = get(&node, "/insight/uses.csv").await.text();
    assert!(csv.contains(&id.to_string()) && csv.contains(",13,2,0,2\r\n"), "{csv}");

    // A search term that has results today is no longer listed.
    let sought: SoughtList = get(&node, "/api/v1/counts/searches").await.json();
    let words: Vec<_> = sought.searches.iter().map(|one| (&*one.words, one.days)).collect();
    assert_eq!(words, [("xylofonkurser", 10)]);
    for path in ["/insight/uses", "/insight/sought", &format!("/insight/uses?dataset={id}")] {
        let page = get(&node, path).await;
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
    }

    publish(false, last_month(&[(id, 5)], &[]));
    let one: CountReport = get(&node, &path).await.json();
    assert_eq!(one.uses.opened, 15, "the last word of each counts");
}

#[tokio::test]
async fn the_annual_report_shows_only_known_figures() {
    let node = node_with_catalogues();
    let id = EntityId::of(&node.own, "https://data.sjovik.example/bad");
    let sheet = async |agency| {
        let page = get(&node, &format!("/agency/{agency}?lang=sv")).await;
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
        let page = page.text();
        let begin = page.find("<article class=\"year").unwrap();
        page[begin..page.find("</article>").unwrap()].to_owned()
    };
    let before = sheet(node.own).await;
    assert!(before.contains("Sjöviks kommun") && before.contains("Senast uppdaterade"), "{before}");
    for absent in ["Mest använda", "minst", "Vad andra gör med dem", "<code", "http:", "https:"] {
        let shown = before.replace("http://www.w3.org/2000/svg", "");
        assert!(!shown.contains(absent), "{absent}: {shown}");
    }

    // With the one download that `last_month` adds, this makes 1,234 uses.
    let counts = last_month(&[(id, 1_233)], &[]);
    node.world().publish(false, &[counts.statement()]);
    let after = sheet(node.own).await;
    assert!(after.contains("Mest använda") && after.contains("1\u{a0}234"), "{after}");
    let picture = get(&node, &format!("/agency/{}/year.svg", node.own)).await;
    assert_eq!(picture.header("content-type"), "image/svg+xml");
    assert!(picture.text().starts_with("<svg") && picture.text().contains("1\u{a0}234"));
}
