//! Link checking and fetching, from a distribution's URL to a table that every node serves. The
//! tests cover how a web server's responses change from day to day, and how the node reports that.

mod downloads;
mod failures;
mod statistics;
mod succession;

use core::time::Duration;

use dela_node::links::LinkReader;
use dela_protocol::api::{
    DatasetView, ImportReport, IndicatorShare, Link, LinkList, LinkState, QualityReport,
};
use dela_protocol::time::Timestamp;

use super::fixture::{Node, empty_node, impatient_node};
use super::pxweb::{PxWeb, TABLE, TABLE_2};
use super::site::Site;
use super::{find_dataset_id, get, send_as_operator};

const JSON: &str = "application/json";
const CSV: &str = "text/csv";
/// Longer than the interval of any link that is checked daily.
const DAY: Duration = Duration::from_secs(27 * 60 * 60);
const PROVER: &str = "Badplats;E. coli\nÅviken;15\n";

/// Publishes a dataset with distributions at these URLs.
async fn publish(node: &Node, addresses: &[String]) -> ImportReport {
    let distributions = addresses.iter().map(|address| format!("[ dcat:accessURL <{address}> ]"));
    let distributions: Vec<String> = distributions.collect();
    let with = if addresses.is_empty() { "" } else { "; dcat:distribution" };
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> .\n\
         <https://data.example.org/bad> a dcat:Dataset ; <http://purl.org/dc/terms/title> \
         \"Badvatten\"@sv {with} {} .\n",
        distributions.join(", ")
    );
    let answer = send_as_operator(node, "POST", "/api/v1/imports", "text/turtle", &turtle).await;
    assert_eq!(answer.status, 200, "{}", answer.text());
    answer.json()
}

/// Turns link fetching on or off.
async fn turn(node: &Node, is_on: bool) {
    let body = format!("{{\"is_on\": {is_on}}}");
    let answer = send_as_operator(node, "PUT", "/api/v1/links", JSON, &body).await;
    assert_eq!(answer.json::<LinkList>().is_on, is_on);
}

/// Runs every link check that is due at this time.
async fn read(reader: &LinkReader, at: Timestamp) {
    while reader.step(at).await.is_none() {}
}

async fn links(node: &Node) -> Vec<Link> {
    send_as_operator(node, "GET", "/api/v1/links", JSON, "").await.json::<LinkList>().links
}

async fn dataset(node: &Node) -> DatasetView {
    let id = find_dataset_id(node, "Badvatten").await;
    get(node, &format!("/api/v1/datasets/{id}")).await.json()
}

/// Returns the time of the first link check.
fn begin() -> Timestamp {
    Timestamp::parse_rfc3339("2026-01-05T08:00:00Z").unwrap()
}

#[tokio::test]
async fn a_linked_file_is_shared_once_link_fetching_is_on() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", CSV, PROVER);
    let report = publish(&node, &[site.address("/prover.csv")]).await;
    assert_eq!(report.unread_links, 1);
    read(&node.link_reader, begin()).await;
    assert_eq!(site.asked("/prover.csv"), 0, "nobody wanted that");

    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    let view = dataset(&node).await;
    let name = "127.0.0.1_prover.csv";
    assert_eq!(view.files[0].name, name);
    assert_eq!(view.files[0].editions[0].tables[0].first_rows, [["Åviken", "15"]]);
    let page = get(&node, &format!("/dataset/{}?lang=sv", view.summary.id)).await.text();
    assert!(page.contains("Organisationen läste den här adressen"), "{page}");
    assert!(page.contains("<h3>prover.csv</h3>"), "{page}");
    let turtle = get(&node, "/datasets/dcat").await.text();
    assert!(!turtle.contains(name), "harvesters have that distribution already: {turtle}");
    let link = links(&node).await.remove(0);
    assert_eq!((link.state, link.file_name.as_deref()), (LinkState::Shared, Some(name)));
    assert_eq!(publish(&node, &[site.address("/prover.csv")]).await.unread_links, 0);

    // The file has not changed, so nothing is signed.
    let signed = node.world().commands;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!((site.asked("/prover.csv"), node.world().commands), (2, signed));

    // A file that changes constantly gets one new edition a day, even across a restart.
    let reader = node.links_again(1 << 30);
    let again = begin().after(DAY).after(DAY);
    for (hour, editions) in [(0, 2), (1, 2), (25, 3)] {
        let at = again.after(Duration::from_secs(hour * 60 * 60));
        site.serve("/prover.csv", CSV, format!("{PROVER}Alsjön;{hour}\n"));
        // Turning it on again makes the link due at once.
        reader.links().turn(true, at).unwrap();
        read(&reader, at).await;
        assert_eq!(dataset(&node).await.files[0].editions.len(), editions, "{hour}");
    }

    // The link is removed. `outdated` is the list of files that another node may still have.
    let files = dataset(&node).await.files;
    let mut outdated = dela_protocol::edition::Editions { dataset: view.summary.id, files };
    publish(&node, &[]).await;
    read(&reader, again.after(DAY).after(DAY)).await;
    node.index.reader().removals().of(&node.own).unwrap().strip(&mut outdated);
    assert_eq!(outdated.files, [], "it also stops at nodes that get no new records");
    assert!(dataset(&node).await.files.is_empty(), "its link is no more");
    assert_eq!((reader.links().list().links.len(), node.files_in("files")), (0, 0));
    assert_eq!(node.publisher.trash().unwrap().files[0].editions.len(), 3);
}

#[tokio::test]
async fn robots_txt_is_obeyed_and_a_bad_link_does_not_hold_up_its_host() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/robots.txt", "text/plain", "User-agent: *\nDisallow: /closed");
    site.serve("/closed.csv", CSV, PROVER);
    site.serve("/open.csv", CSV, PROVER);
    let end = "Content-Length: 0\r\nConnection: close\r\n\r\n";
    site.raw("/moved.csv", format!("HTTP/1.1 302 Found\r\nLocation: /closed.csv\r\n{end}"), false);
    site.raw("/packed.csv", format!("HTTP/1.1 200 OK\r\nContent-Encoding: br\r\n{end}"), false);
    site.raw("/silent.csv", "", false);
    let expected = [
        ("/closed.csv", LinkState::Refused),
        ("/moved.csv", LinkState::Refused),
        ("/open.csv", LinkState::Shared),
        ("/packed.csv", LinkState::Failing),
        ("/silent.csv", LinkState::Failing),
    ];
    publish(&node, &expected.map(|(path, _)| site.address(path))).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;

    let found = links(&node).await;
    for (path, state) in expected {
        let link = found.iter().find(|link| link.address.ends_with(path)).unwrap();
        assert_eq!(link.state, state, "{link:?}");
    }
    assert_eq!(site.asked("/closed.csv"), 0);
}

#[tokio::test]
async fn a_link_is_not_broken_because_robots_txt_gives_no_response() {
    let node = empty_node();
    let site = Site::start();
    site.raw("/robots.txt", "", false);
    site.serve("/a.csv", CSV, PROVER);
    site.serve("/b.csv", CSV, PROVER);
    publish(&node, &[site.address("/a.csv"), site.address("/b.csv")]).await;

    // A run of failures like this one would otherwise make the links broken.
    turn(&node, true).await;
    for day in 0..4 {
        read(&node.link_reader, begin().after(DAY * day)).await;
    }
    let states: Vec<LinkState> = links(&node).await.iter().map(|link| link.state).collect();
    assert_eq!(states, [LinkState::Refused; 2]);
    assert_eq!((site.asked("/robots.txt"), site.asked("/a.csv")), (4, 0));
}

#[tokio::test]
async fn turning_it_off_removes_only_the_fetched_files() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/a.csv", CSV, PROVER);
    site.serve("/b.csv", CSV, PROVER.replace("15", "16"));
    publish(&node, &[site.address("/a.csv"), site.address("/b.csv")]).await;
    let id = find_dataset_id(&node, "Badvatten").await;
    // A user uploads a different file under the link's file name, and another under a new name.
    for (name, file) in [("127.0.0.1_b.csv", "a;b\n1;2\n"), ("egen.csv", "a;b\n1;3\n")] {
        let path = format!("/api/v1/datasets/{id}/files?name={name}");
        assert_eq!(send_as_operator(&node, "POST", &path, CSV, file).await.status, 200);
    }
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    let names = |view: &DatasetView| -> Vec<String> {
        view.files.iter().map(|file| file.name.clone()).collect()
    };
    let view = dataset(&node).await;
    assert_eq!(names(&view), ["127.0.0.1_b.csv", "egen.csv", "127.0.0.1_a.csv"]);
    assert_eq!(view.files[0].editions[0].tables[0].first_rows, [["1", "2"]]);
    assert_eq!(links(&node).await[0].state, LinkState::ByHand);

    // A removed file is not fetched again until link fetching is turned on again.
    let path = format!("/api/v1/datasets/{id}/files?name=127.0.0.1_a.csv");
    assert_eq!(send_as_operator(&node, "DELETE", &path, "", "").await.status, 204);
    site.serve("/a.csv", CSV, PROVER.replace("15", "17"));
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(names(&dataset(&node).await).len(), 2);
    turn(&node, true).await;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(names(&dataset(&node).await).len(), 3);

    turn(&node, false).await;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(names(&dataset(&node).await), ["127.0.0.1_b.csv", "egen.csv"]);
    assert!(links(&node).await.is_empty());
}

#[tokio::test]
async fn a_file_that_cannot_be_shared_is_reported_only_to_its_publisher() {
    let node = impatient_node();
    let site = Site::start();
    site.serve("/sida", "application/json", "<!DOCTYPE html>\n<title>Bad</title>");
    site.serve("/personer.csv", CSV, "Namn;Nummer\nAnna Ek;19121212-1212\n");
    // This is one byte more than the limit of 1 GiB.
    let large = "HTTP/1.1 200 OK\r\nContent-Length: 1073741825\r\nConnection: close\r\n\r\n";
    site.raw("/stor.csv", large, false);
    // This response stalls before its body, and `/borta.csv` is not served at all.
    site.raw("/seg.csv", "HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n", true);
    let paths = ["/sida", "/personer.csv", "/stor.csv", "/borta.csv", "/seg.csv"];
    let mut addresses: Vec<String> = paths.iter().map(|path| site.address(path)).collect();
    // The fixture allows no private address other than 127.0.0.1.
    addresses.push("http://10.0.0.7/inre.csv".to_owned());
    addresses.push("https://kartor.example/wms?service=WMS".to_owned());
    publish(&node, &addresses).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    // A host that stalls is not retried for a while.
    read(&node.link_reader, begin().after(Duration::from_secs(60 * 60))).await;

    let found = links(&node).await;
    let state = |end: &str| found.iter().find(|link| link.address.ends_with(end)).unwrap().state;
    for (end, expected) in [
        ("/sida", LinkState::Page),
        ("/personer.csv", LinkState::Sensitive),
        ("/stor.csv", LinkState::TooLarge),
        ("/borta.csv", LinkState::Failing),
        ("/seg.csv", LinkState::Failing),
        ("/inre.csv", LinkState::Refused),
        ("=WMS", LinkState::Service),
    ] {
        assert_eq!(state(end), expected, "{end}: {found:#?}");
    }
    assert!(dataset(&node).await.files.is_empty());
    assert_eq!(node.files_in("files"), 0, "nothing is left of what was not shared");
    let reason = found.iter().find(|link| link.address.ends_with("inre.csv")).unwrap();
    assert!(reason.reason.as_ref().unwrap().contains("`link_networks`"), "{reason:?}");
    assert_eq!(get(&node, "/api/v1/links").await.status, 401);
}

#[tokio::test]
async fn a_link_is_gone_after_days_and_counts_in_the_quality_of_its_agency() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/prover.csv", CSV, PROVER);
    let addresses = ["/prover.csv", "/borta.csv"].map(|path| site.address(path));
    publish(&node, &[&addresses[..], &["ftp://a.example/x.csv".to_owned()]].concat()).await;

    let status = async || -> IndicatorShare {
        let path = format!("/api/v1/quality?agency={}", node.own);
        let report: QualityReport = get(&node, &path).await.json();
        report.indicators.into_iter().find(|one| one.name == "access_url_status").unwrap()
    };

    let untested = status().await;
    assert_eq!((untested.checked, untested.met, untested.total), (false, 3, 3));

    turn(&node, true).await;
    for day in 0..4 {
        read(&node.link_reader, begin().after(DAY * day)).await;
        let status = status().await;
        // A link is gone after three failures that span two days. Until then it counts as untested,
        // as the FTP link always does.
        let gone = u64::from(day >= 2);
        assert_eq!((status.checked, status.met, status.untested), (true, 1, 2 - gone), "{day}");
        let path = "/api/v1/links?gone=true";
        let listed: LinkList = send_as_operator(&node, "GET", path, JSON, "").await.json();
        assert_eq!(listed.links.len(), usize::from(day >= 2), "{day}");
        assert!(listed.links.iter().all(|link| link.failing_since == Some(begin())));
    }

    let everybody: QualityReport = get(&node, "/api/v1/quality").await.json();
    assert!(!everybody.indicators.iter().any(|one| one.name.ends_with("_status") && one.checked));

    // The link works again.
    site.serve("/borta.csv", CSV, PROVER);
    read(&node.link_reader, begin().after(DAY * 6)).await;
    assert_eq!(links(&node).await[0].state, LinkState::Shared);
    assert_eq!(status().await.met, 2);
}

#[tokio::test]
async fn files_stay_within_their_room() {
    let node = empty_node();
    let site = Site::start();
    let table = |seed: u32| {
        let rows = (0..4_000).map(|n| format!("{n};{}\n", n * seed));
        format!("a;b\n{}", rows.collect::<String>())
    };
    site.serve("/a.csv", CSV, table(3));
    site.serve("/b.csv", CSV, table(7));
    publish(&node, &["/a.csv", "/b.csv"].map(|path| site.address(path))).await;

    // This many bytes hold one of the files with its table, but not both.
    let reader = node.links_again(150_000);
    reader.links().turn(true, begin()).unwrap();
    read(&reader, begin()).await;
    let list = reader.links().list();
    let states: Vec<LinkState> = list.links.iter().map(|link| link.state).collect();
    assert_eq!(states, [LinkState::NoRoom, LinkState::Shared], "{list:#?}");
    assert!((100_000..150_000).contains(&list.bytes), "with its table: {}", list.bytes);
    assert_eq!(dataset(&node).await.files.len(), 1);
}

#[tokio::test]
async fn a_table_is_read_from_a_server_of_version_2() {
    let node = empty_node();
    // The table has 4 regions, 2 sexes and 500 years, and a request may have 1,000 cells.
    let server = PxWeb::start(500, 1_000);
    publish(&node, &[format!("{}{TABLE_2}?lang=sv", server.url)]).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    let view = dataset(&node).await;
    let file = view.files.first().unwrap_or_else(|| panic!("{:?}", server.questions()));
    assert_eq!(file.name, "127.0.0.1_TAB1.px");
    let table = &file.editions[0].tables[0];
    assert_eq!((table.rows, table.columns.len()), (4_000, 4));
    assert_eq!(table.columns[2].description, "Tid: 2000–2499, alla 500");
    let page = get(&node, &format!("/dataset/{}?lang=sv", view.summary.id)).await.text();
    let code = format!("{}{TABLE_2}/data?outputFormat=csv", server.url);
    assert!(page.contains(&code), "{page}");
}

#[tokio::test]
async fn a_statistics_table_is_read_up_to_the_limit_of_its_server() {
    let node = empty_node();
    let server = PxWeb::start(500, 64);
    publish(&node, &[format!("{}{TABLE}", server.url)]).await;
    turn(&node, true).await;
    read(&node.link_reader, begin()).await;
    // Its configuration allows 64 of the 4,000 numbers, so the whole would take too many requests.
    assert_eq!(server.questions().len(), 1, "{:?}", links(&node).await);
    let view = dataset(&node).await;
    let file = &view.files[0];
    assert_eq!(file.name, "127.0.0.1_Folkmangd.px");
    let table = &file.editions[0].tables[0];
    assert_eq!((table.rows, table.columns.len()), (64, 4));
    assert_eq!(table.columns[2].description, "Tid: 2492–2499, de senaste 8 av 500");

    let id = view.summary.id;
    for path in [format!("/dataset/{id}?lang=sv"), format!("/dataset/{id}/table?lang=sv")] {
        let page = get(&node, &path).await.text();
        assert!(page.contains("En del av tabellen"), "{path}: {page}");
        assert!(page.contains("år (de senaste 8 av 500)"), "{path}: {page}");
    }
    let page = get(&node, &format!("/dataset/{id}?lang=sv")).await.text();
    let question = "{&quot;code&quot;: &quot;Tid&quot;, &quot;selection&quot;: {&quot;filter&quot;: \
                    &quot;item&quot;, &quot;values&quot;: [&quot;2499&quot;]}}";
    assert!(page.contains(question), "{page}");

    // The table's data is not requested again at once, and a later identical response signs
    // nothing.
    let signed = node.world().commands;
    read(&node.link_reader, begin().after(DAY)).await;
    assert_eq!(server.questions().len(), 1);
    // A table with unchanged metadata is fetched again after seven days.
    read(&node.link_reader, begin().after(DAY * 8)).await;
    assert_eq!((server.questions().len(), node.world().commands), (2, signed));

    // The server's rate limit is reached, which does not make the link broken.
    server.next_year();
    // The server accepts only one more request.
    server.set_patience(1);
    let next = begin().after(DAY * 10);
    read(&node.link_reader, next).await;
    assert_eq!(links(&node).await[0].state, LinkState::Shared);
    server.set_patience(100);
    read(&node.link_reader, next.after(Duration::from_secs(2 * 60 * 60))).await;
    let table = &dataset(&node).await.files[0].editions[0].tables[0];
    assert_eq!(table.columns[2].description, "Tid: 2493–2500, de senaste 8 av 501");
}
