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
use super::requests::{assert_contains_all, get_page, put_csv, text_between};
use super::{Answer, assert_contains, assert_lacks, get, publication_count, send};

const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

/// Returns a time after the end of this month.
fn next_month() -> Timestamp {
    clock::now().after(Duration::from_secs(31 * 24 * 60 * 60))
}

/// A visitor's IP address, as its last byte, and user agent.
#[derive(Clone, Copy)]
struct Visitor {
    address: u8,
    user_agent: &'static str,
}

impl Visitor {
    fn with_browser(address: u8) -> Self {
        Self { address, user_agent: FIREFOX }
    }

    async fn get(self, node: &Node, path: &str) -> Answer {
        self.get_with_header(node, path, ("x-nothing", "")).await
    }

    async fn get_with_header(self, node: &Node, path: &str, (name, value): (&str, &str)) -> Answer {
        let address: SocketAddr = ([192, 0, 2, self.address], 40_000).into();
        let request = Request::get(path).header("user-agent", self.user_agent).header(name, value);
        let request = request.extension(ClientAddress(address));
        send(&node.router, request.body(Body::empty()).unwrap()).await
    }

    async fn open(self, node: &Node, path: &str) {
        assert_eq!(self.get(node, path).await.status, StatusCode::OK, "{path}");
    }
}

/// Returns the id of one of the own agency's datasets in the fixture.
fn own_dataset(node: &Node) -> EntityId {
    EntityId::of(&node.own, "https://data.sjovik.example/bad")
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
    let id = own_dataset(&node);
    put_csv(&node, &id, "prover.csv", "Plats;Antal\nÅviken;1\n").await;
    let page = format!("/dataset/{id}");
    let file = format!("{page}/file/prover.csv");
    let [anna, bo] = [1, 2].map(Visitor::with_browser);
    let script = Visitor { address: 3, user_agent: "curl/8.14" };

    // Neither Anna's second view of the page nor the script's view counts.
    for visitor in [anna, bo, anna, script] {
        visitor.open(&node, &page).await;
    }
    anna.open(&node, &format!("{page}/table?lang=sv")).await;
    anna.open(&node, &file).await;
    script.open(&node, &file).await;
    script.open(&node, &format!("/api/v1/datasets/{id}/rows")).await;
    let uses = Uses { opened: 2, files: 2, tables: 2 };
    assert_eq!(today(&node).await.uses, uses);

    send_requests_that_are_no_use_of_the_data(&node, &page, &file).await;
    assert_eq!(today(&node).await.uses, uses);
    assert_contains(
        &get(&node, "/metrics").await.text(),
        "dela_data_uses_total{way=\"files\"} 2\n",
    );
    assert_counts_are_signed_once_after_the_month(&node, DatasetCounts { dataset: id, uses }).await;
}

async fn send_requests_that_are_no_use_of_the_data(node: &Node, page: &str, file: &str) {
    let crawler = Visitor { address: 4, user_agent: "Mozilla/5.0 (compatible; Googlebot/2.1)" };
    let bearer = format!("Bearer {TOKEN}");
    let etag = get(node, file).await.header("etag").to_owned();

    crawler.get(node, page).await;
    Visitor::with_browser(5).get_with_header(node, page, ("authorization", &bearer)).await;
    Visitor::with_browser(6).get_with_header(node, page, ("sec-purpose", "prefetch")).await;
    Visitor::with_browser(7).get_with_header(node, file, ("if-none-match", &etag)).await;
    Visitor::with_browser(8).get(node, &format!("{page}.ttl")).await;
    Visitor::with_browser(9).get(node, "/dataset/00000000").await;
    get(node, page).await;
}

async fn assert_counts_are_signed_once_after_the_month(node: &Node, expected: DatasetCounts) {
    node.sign_counts(clock::now).await;
    assert_eq!(signed(node), None, "the month is not over");

    node.sign_counts(next_month).await;
    assert_eq!(signed(node).unwrap().datasets[0], expected);

    let publications_before = publication_count(node);
    node.sign_counts(next_month).await;
    assert_eq!(publication_count(node), publications_before);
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
    let [anna, bo] = [1, 2].map(Visitor::with_browser);

    let without_hits = anna.get(&node, "/search?lang=sv&q=xylofonkurser").await;
    assert_contains(&without_hits.text(), "data-in-vain");
    let with_hits = anna.get(&node, "/search?lang=sv&q=luftkvalitet").await;
    assert_lacks(&with_hits.text(), "data-in-vain");

    // A repeated search, text that is still being typed and an email address do not count.
    anna.get(&node, "/search?lang=sv&q=xylofonkurser").await;
    bo.get_with_header(&node, "/search?lang=sv&q=xylofonk", ("x-typing", "1")).await;
    bo.get(&node, "/search?lang=sv&q=anna%40provby.example").await;

    assert_eq!(today(&node).await.in_vain, 1);
}

/// Returns last month's counts for these datasets, and for search terms that were used on five
/// days.
fn last_months_counts(datasets: &[(EntityId, u64)], words: &[&str]) -> Counts {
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
    let id = own_dataset(&node);
    let unknown_dataset = EntityId::from_bytes([7; 16]);
    let page = format!("/dataset/{id}?lang=sv");
    assert_lacks(&get(&node, &page).await.text(), "på tolv månader");

    // Each dataset has these page views, and one download.
    let own = last_months_counts(&[(id, 10)], &["luftkvalitet", "xylofonkurser"]);
    let others = last_months_counts(&[(id, 3), (unknown_dataset, 1_000)], &["xylofonkurser"]);
    node.world().publish_as_own(&[own.statement()]);
    node.world().publish_as_other(&[others.statement()]);

    assert_dataset_and_agency_report(&node, id, Uses { opened: 13, files: 2, tables: 0 }).await;
    let all = count_report(&node, "").await;
    assert_eq!(all.uses.opened, 1_013);
    assert_eq!(all.datasets.len(), 1, "the unknown dataset is not listed");
    assert_contains(&get(&node, &page).await.text(), "Minst 15 gånger på tolv månader");
    assert_insight_shows_the_counts(&node, id).await;

    let corrected = last_months_counts(&[(id, 5)], &[]);
    node.world().publish_as_other(&[corrected.statement()]);
    assert_eq!(count_report(&node, &format!("dataset={id}")).await.uses.opened, 10 + 5);
}

async fn count_report(node: &Node, query: &str) -> CountReport {
    get(node, &format!("/api/v1/counts?{query}")).await.json()
}

/// Both agencies have counted the dataset, and only in the last of twelve months.
async fn assert_dataset_and_agency_report(node: &Node, id: EntityId, uses: Uses) {
    let of_dataset = count_report(node, &format!("dataset={id}")).await;
    assert_eq!(of_dataset.uses, uses);
    assert_eq!(of_dataset.counted_by, 2);
    assert_eq!(of_dataset.counted.len(), 2);
    assert_eq!(of_dataset.months.len(), 12);
    assert_eq!(of_dataset.months[11].uses, uses);
    assert_eq!(of_dataset.months[10].counted_by, 0);

    let of_agency = count_report(node, &format!("agency={}", node.own)).await;
    assert_eq!(of_agency.uses, uses);
    assert_eq!(of_agency.datasets.len(), 1);
}

async fn assert_insight_shows_the_counts(node: &Node, id: EntityId) {
    let csv = get(node, "/insight/uses.csv").await.text();
    assert_contains(&csv, &id.to_string());
    assert_contains(&csv, ",13,2,0,2\r\n");

    // "luftkvalitet" has results today, so it is not listed.
    let sought: SoughtList = get(node, "/api/v1/counts/searches").await.json();
    let searches: Vec<_> = sought.searches.iter().map(|it| (&*it.words, it.days)).collect();
    assert_eq!(searches, [("xylofonkurser", 10)]);

    for path in ["/insight/uses", "/insight/sought", &format!("/insight/uses?dataset={id}")] {
        get_page(node, path).await;
    }
}

/// Returns the annual report on the own agency's page, without the namespace of its pictures.
async fn annual_report(node: &Node) -> String {
    let page = get_page(node, &format!("/agency/{}?lang=sv", node.own)).await;
    let report = text_between(&page, "<article class=\"year", "</article>");
    report.replace("http://www.w3.org/2000/svg", "")
}

#[tokio::test]
async fn the_annual_report_shows_only_known_figures() {
    let node = node_with_catalogues();

    let without_counts = annual_report(&node).await;
    assert_contains_all(&without_counts, &["Sjöviks kommun", "Senast uppdaterade"]);
    for absent in ["Mest använda", "minst", "Vad andra gör med dem", "<code", "http:", "https:"] {
        assert_lacks(&without_counts, absent);
    }

    // These page views and one download make 1,234 uses.
    let counts = last_months_counts(&[(own_dataset(&node), 1_233)], &[]);
    node.world().publish_as_other(&[counts.statement()]);

    assert_contains_all(&annual_report(&node).await, &["Mest använda", "1\u{a0}234"]);
    let picture = get(&node, &format!("/agency/{}/year.svg", node.own)).await;
    assert_eq!(picture.header("content-type"), "image/svg+xml");
    assert!(picture.text().starts_with("<svg"));
    assert_contains(&picture.text(), "1\u{a0}234");
}
