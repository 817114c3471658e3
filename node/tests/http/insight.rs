//! Statistics on the datasets, the federation and each agency, as JSON, tables and web pages.

use axum::http::StatusCode;
use dela_protocol::api::{
    AgencyInsightList, AgencyList, AgencyState, AgencySummary, EventKind, EventList,
    FederationReport, HistoryPoint, InsightReport, Problem,
};

use super::fixture::{Node, empty_node, node_with_catalogues};
use super::requests::{assert_contains_all, get_page};
use super::{assert_contains, assert_lacks, find_dataset_id, get, withdraw_dataset};

/// Records the current state of the catalogues in the history, under this date.
fn record_history(node: &Node, date: &str) {
    let (since, held) = node.history.counted();
    node.history.record(node.index.today(date, since, &held).unwrap()).unwrap();
}

/// The numbers of datasets that changed between two entries of the history.
#[derive(Debug, PartialEq, Eq)]
struct Churn {
    created: u64,
    changed: u64,
    withdrawn: u64,
}

/// Returns the federation's latest history entry.
fn latest_entry(node: &Node) -> HistoryPoint {
    node.history.of(None).pop().unwrap()
}

fn latest_churn(node: &Node) -> Churn {
    let HistoryPoint { created, changed, withdrawn, .. } = latest_entry(node);
    Churn { created: created.unwrap(), changed: changed.unwrap(), withdrawn: withdrawn.unwrap() }
}

async fn insight_report(node: &Node, query: &str) -> InsightReport {
    get(node, &format!("/api/v1/insight?{query}")).await.json()
}

async fn compare_agencies(node: &Node, query: &str) -> AgencyInsightList {
    get(node, &format!("/api/v1/insight/agencies?{query}")).await.json()
}

async fn list_agencies(node: &Node, query: &str) -> AgencyList {
    get(node, &format!("/api/v1/agencies?{query}")).await.json()
}

/// Returns the markup of each row of a table of agencies, from its heading cell on.
fn agency_rows(page: &str) -> Vec<&str> {
    page.split("<th scope=\"row\">").skip(1).collect()
}

fn titled_dataset(name: &str, title: &str) -> String {
    format!(
        "<https://data.alvar.example/{name}> a <http://www.w3.org/ns/dcat#Dataset> ; \
         <http://purl.org/dc/terms/title> \"{title}\"@sv ."
    )
}

/// A dataset whose licence and format a spreadsheet would evaluate as formulas.
const DATASET_WITH_FORMULAS_AS_LICENCE_AND_FORMAT: &str = r#"@prefix dcat: <http://www.w3.org/ns/dcat#> .
@prefix dct: <http://purl.org/dc/terms/> .
<https://data.alvar.example/formel> a dcat:Dataset ; dct:title "Formel, \"farlig\""@sv ;
  dcat:distribution [ a dcat:Distribution ; dcat:accessURL <https://alvar.example/f> ;
    dct:format "@SUM(1,2)" ; dct:license "=HYPERLINK(\"https://evil.example/\")" ] ."#;

#[tokio::test]
async fn datasets_are_counted_for_one_agency_and_for_all() {
    let node = node_with_catalogues();

    let all = insight_report(&node, "").await;
    let own = insight_report(&node, &format!("agency={}&language=sv", node.own)).await;
    let other = insight_report(&node, &format!("agency={}", node.other.short())).await;

    assert_eq!(all.agencies, 2);
    assert_eq!(own.agencies, 1);
    assert_every_count_adds_up(&own, &other, &all);

    // The own agency has two datasets about the environment, and only one has a CSV file under CC0.
    assert!(own.datasets >= 2, "{own:?}");
    assert!(own.without_licence >= 1, "{own:?}");
    assert!(own.licences.values.iter().any(|licence| licence.label == "CC0 1.0"), "{own:?}");
    assert!(own.formats.values.iter().any(|format| format.value == "CSV"), "{own:?}");
    assert!(own.themes.values.iter().any(|theme| theme.label == "Miljö"), "{own:?}");

    node.world().other_publishes(DATASET_WITH_FORMULAS_AS_LICENCE_AND_FORMAT);
    let after = insight_report(&node, "").await;
    assert_eq!(after.datasets, all.datasets + 1);
    assert_eq!(after.licences.distinct, all.licences.distinct + 1);
}

fn assert_every_count_adds_up(own: &InsightReport, other: &InsightReport, all: &InsightReport) {
    let counts: [fn(&InsightReport) -> u64; _] = [
        |report| report.datasets,
        |report| report.distributions,
        |report| report.data_services,
        |report| report.dataset_series,
        |report| report.open_licence,
        |report| report.without_licence,
        |report| report.machine_readable,
        |report| report.without_format,
        |report| report.ratings.bad + report.ratings.sufficient,
        |report| report.changed_in.iter().map(|year| year.datasets).sum(),
    ];
    for count in counts {
        assert_eq!(count(own) + count(other), count(all));
    }
}

#[tokio::test]
async fn agencies_are_compared_in_the_requested_order() {
    let node = node_with_catalogues();

    let by_name = compare_agencies(&node, "sort=name").await;
    let names: Vec<_> = by_name.agencies.iter().map(|agency| &*agency.name).collect();
    assert_eq!(names, ["Myndigheten för älvar", "Sjöviks kommun"]);

    let cursor = compare_agencies(&node, "sort=name&limit=1").await.next.unwrap();
    let second_page = compare_agencies(&node, &format!("sort=name&limit=1&after={cursor}")).await;
    assert_eq!(second_page.total, 2);
    assert_eq!(second_page.agencies.len(), 1);
    assert_eq!(second_page.next, None);

    for sort in ["sort=datasets", "sort=points", "sort=high_value", "sort=changes"] {
        assert_eq!(compare_agencies(&node, sort).await.agencies.len(), 2, "{sort}");
    }
}

#[tokio::test]
async fn the_history_counts_the_changes_of_each_day() {
    let node = node_with_catalogues();

    // The first entry has nothing to be compared with.
    record_history(&node, "2026-05-01");
    let first = latest_entry(&node);
    assert_eq!([first.created, first.changed, first.withdrawn], [None; 3]);

    node.world().other_publishes(&titled_dataset("ny", "Ny"));
    node.world().other_publishes(&titled_dataset("ny2", "Också ny"));
    record_history(&node, "2026-05-02");
    assert_eq!(latest_churn(&node), Churn { created: 2, changed: 0, withdrawn: 0 });

    node.world().other_publishes(&titled_dataset("ny", "Ny igen"));
    withdraw_dataset(&node, &find_dataset_id(&node, "badplatser").await).await;
    record_history(&node, "2026-05-03");
    assert_eq!(latest_churn(&node), Churn { created: 0, changed: 1, withdrawn: 1 });

    // Without further changes, no entry is added or replaced.
    record_history(&node, "2026-05-03");
    record_history(&node, "2026-05-04");
    assert_eq!(latest_churn(&node), Churn { created: 0, changed: 1, withdrawn: 1 });
    assert_eq!(latest_entry(&node).date, "2026-05-03");
    assert_three_days_of_history_are_published(&node).await;
}

async fn assert_three_days_of_history_are_published(node: &Node) {
    assert_eq!(insight_report(node, "").await.history.len(), 3);

    let csv = get(node, "/insight/history.csv").await.text();
    assert_contains(&csv, "\r\n2026-05-03,2,");
    assert!(csv.ends_with(",0,1,1\r\n"), "{csv}");

    let page = get(node, "/insight?lang=sv").await.text();
    assert_eq!(page.matches("role=\"img\"").count(), 7, "{page}");
    assert_contains(&page, "Nya, ändrade och avpublicerade poster");
}

#[tokio::test]
async fn downloaded_tables_leave_out_the_free_text_of_a_single_agency() {
    let node = node_with_catalogues();
    node.world().other_publishes(DATASET_WITH_FORMULAS_AS_LICENCE_AND_FORMAT);
    assert_every_table_can_be_downloaded(&node).await;

    let licences = get(&node, "/insight/licences.csv").await.text();
    assert_contains(&licences, "\r\nother,");
    assert_lacks(&licences, "evil.example");

    let formats = get(&node, "/insight/formats.csv").await.text();
    assert_contains(&formats, "\r\nother,");
    assert_lacks(&formats, "SUM");
}

async fn assert_every_table_can_be_downloaded(node: &Node) {
    for (name, headings) in [
        ("agencies", "agency,name,datasets,distributions,data_services,open_licence,"),
        ("licences", "licence,label,datasets\r\n"),
        ("formats", "format,label,datasets\r\n"),
        ("themes", "theme,label,datasets\r\n"),
        ("high-value", "category,label,datasets\r\n"),
        ("years", "year,datasets\r\n"),
        ("quality", "indicator,dimension,label,of,met,total,checked,points,points_max\r\n"),
        ("history", "date,agencies,datasets,distributions,open_licence,without_licence,"),
    ] {
        let file = get(node, &format!("/insight/{name}.csv?lang=sv")).await;
        assert_eq!(file.status, StatusCode::OK, "{name}");
        assert_eq!(file.header("content-type"), "text/csv; charset=utf-8; header=present");
        let disposition = format!("attachment; filename=\"{name}.csv\"");
        assert_eq!(file.header("content-disposition"), disposition);
        assert!(file.text().starts_with(headings), "{}", file.text());

        let of_one_agency = get(node, &format!("/insight/{name}.csv?agency={}", node.own)).await;
        let expected = if name == "agencies" { StatusCode::BAD_REQUEST } else { StatusCode::OK };
        assert_eq!(of_one_agency.status, expected, "{name}");
    }
}

#[tokio::test]
async fn the_api_gives_an_overview_of_the_federation() {
    // The fixture knows two nodes, of which one is connected but not yet in step. The other agency
    // is late in confirming its catalogue.
    let node = node_with_catalogues();

    let report: FederationReport = get(&node, "/api/v1/federation").await.json();

    assert_eq!(report.nodes, 2);
    assert_eq!(report.peers, 1);
    assert_eq!(report.peers_same_root, 0);
    assert_eq!(report.agencies, 2);
    assert_eq!(report.states.complete, 1);
    assert_eq!(report.states.stale, 1);
    assert_agencies_are_filtered_and_sorted(&node).await;
    assert_latest_events_list_each_entry_once_and_newest_first(&node).await;
}

async fn assert_agencies_are_filtered_and_sorted(node: &Node) {
    let stale = list_agencies(node, "state=stale").await.agencies;
    assert_eq!(stale.len(), 1);
    assert_eq!(stale[0].state, AgencyState::Stale);
    assert!(list_agencies(node, "state=withheld&state=conflicting").await.agencies.is_empty());

    // Agencies that need attention come first.
    assert_eq!(list_agencies(node, "sort=state").await.agencies[0].id, node.other);

    let first = list_agencies(node, "sort=datasets&limit=1").await;
    let cursor = first.next.unwrap();
    let second = list_agencies(node, &format!("sort=datasets&limit=1&after={cursor}")).await;
    assert!(first.agencies[0].datasets >= second.agencies[0].datasets);
    assert_ne!(first.agencies[0].id, second.agencies[0].id);
}

async fn assert_latest_events_list_each_entry_once_and_newest_first(node: &Node) {
    node.world().other_publishes(&titled_dataset("ny", "Ny"));
    node.world().other_publishes(&titled_dataset("alltid-ny", "Ändras"));
    node.world().other_publishes(&titled_dataset("alltid-ny", "Ändrad"));

    let latest: EventList = get(node, "/api/v1/events/latest?limit=2").await.json();
    let seen: Vec<_> =
        latest.events.iter().map(|event| (&*event.title, event.event, event.created)).collect();
    assert_eq!(seen, [("Ändrad", EventKind::Published, false), ("Ny", EventKind::Published, true)]);
    assert_eq!(latest.through, latest.events[0].number);

    let own: EventList =
        get(node, &format!("/api/v1/events/latest?agency={}", node.own)).await.json();
    assert!(!own.events.is_empty());
    assert!(own.events.iter().all(|event| event.agency == node.own));
}

#[tokio::test]
async fn the_federation_pages_show_agencies_by_state_but_no_peer_addresses() {
    // One of the two agencies is late in confirming its catalogue.
    let node = node_with_catalogues();

    let federation = get(&node, "/federation?lang=sv").await.text();
    assert_contains(&federation, "/agencies?lang=sv&amp;state=stale");
    for part_of_peer_address in ["/ip4/", "192.0.2.7", "12D3KooW"] {
        assert_lacks(&federation, part_of_peer_address);
    }

    let all = get(&node, "/agencies").await.text();
    assert_contains_all(&all, &["Sjöviks kommun", "Myndigheten för älvar"]);
    assert_eq!(agency_rows(&all).len(), 2);

    let stale = get(&node, "/agencies?lang=en&state=stale&sort=datasets").await.text();
    assert_contains_all(&stale, &["sort=datasets\" aria-current", "Confirmation overdue"]);
    assert_eq!(agency_rows(&stale).len(), 1);

    let withheld = get(&node, "/agencies?state=withheld&lang=sv").await.text();
    assert_contains(&withheld, "Ingen organisation har den statusen.");

    let unknown_order = get(&node, "/agencies?sort=best").await;
    assert_eq!(unknown_order.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn the_page_of_an_agency_shows_its_freshness_and_folds_technical_details() {
    // Both catalogues were signed on 1 January 2026, and the other one was due again a day later.
    let node = node_with_catalogues();
    let other_page = format!("/agency/{}?lang=en", node.other);

    let own = get(&node, &format!("/agency/{}?lang=sv", node.own)).await.text();
    assert_contains_all(&own, &["<h1>Sjöviks kommun</h1>", "Det är den här webbplatsen."]);
    assert_contains_all(&own, &["Organisationen bekräftade katalogen senast:", "1 januari 2026"]);
    assert_contains(&own, "Den här webbplatsen har inte hunnit räkna ändringar än.");
    let technical_heading_at = own.find("Tekniska uppgifter").unwrap();
    let id_at = own.find(&format!("<code class=\"id\">{}", node.own)).unwrap();
    assert!(id_at > technical_heading_at);

    let other = get(&node, &other_page).await.text();
    assert_contains_all(&other, &["Next confirmation was due by:", "2 January 2026"]);
    assert_contains(&other, "Unknown. The catalogue arrived through other servers");

    record_history(&node, "2026-05-01");
    assert_contains(&get(&node, &other_page).await.text(), "no changes");

    let summary: AgencySummary = get(&node, &format!("/api/v1/agencies/{}", node.own)).await.json();
    assert!(!summary.profile.unwrap().names.is_empty());
}

#[tokio::test]
async fn the_pages_of_a_node_with_history_are_small_and_plain() {
    let node = node_with_catalogues();
    record_history(&node, "2026-01-01");
    node.world().other_publishes(&titled_dataset("ny", "Ny <b>& farlig</b>"));
    record_history(&node, "2026-05-01");

    assert_pages_are_small_and_plain(&node).await;
}

#[tokio::test]
async fn the_pages_of_an_empty_node_are_small_and_plain() {
    assert_pages_are_small_and_plain(&empty_node()).await;
}

async fn assert_pages_are_small_and_plain(node: &Node) {
    for path in ["/insight", "/agencies", "/quality", "/federation"] {
        for language in ["sv", "en"] {
            let page = get_page(node, &format!("{path}?lang={language}")).await;

            assert!(page.len() < 100_000, "{path}: {} bytes", page.len());
            for forbidden in ["style=\"", "<style", "onclick", "<b>&"] {
                assert!(!page.contains(forbidden), "{path} has {forbidden}");
            }
            // Every header cell has a scope, for screen readers.
            let header_cells = page.matches("<th").count() - page.matches("<thead").count();
            assert_eq!(page.matches("scope=\"").count(), header_cells, "{path}");
        }
    }
}

#[tokio::test]
async fn unknown_input_is_refused_with_a_hint() {
    let node = node_with_catalogues();

    for (path, status) in [
        ("/api/v1/insight?agency=kattskott", 404),
        ("/api/v1/insight?from=2026", 400),
        ("/api/v1/insight/agencies?sort=best", 400),
        ("/api/v1/insight/agencies?after=x", 400),
        ("/api/v1/insight/agencies?limit=0", 400),
        ("/api/v1/agencies?state=dead", 400),
        ("/api/v1/agencies?sort=best", 400),
        ("/api/v1/events/latest?limit=101", 400),
        ("/api/v1/events/latest?agency=kattskott", 404),
        ("/api/v1/federation?x=1", 400),
        ("/insight/members.csv", 404),
        ("/insight/licences.csv?agency=kattskott", 404),
        ("/insight/licences.csv?from=2026", 400),
    ] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status.as_u16(), status, "{path}");
        assert!(answer.json::<Problem>().hint.is_some(), "{path}");
    }
}

#[tokio::test]
async fn the_list_of_members_has_the_order_of_the_api_for_each_figure() {
    let node = node_with_catalogues();

    for sort in ["sort=datasets", "sort=points", "sort=high_value", "sort=changes"] {
        let in_api = compare_agencies(&node, sort).await.agencies;
        let page = get(&node, &format!("/agencies?{sort}")).await.text();

        let rows = agency_rows(&page);
        assert_eq!(rows.len(), 2);
        assert_eq!(in_api.len(), 2);
        for (row, agency) in rows.iter().zip(&in_api) {
            assert!(row.starts_with(&format!("<a href=\"/agency/{}", agency.id)), "{sort}: {row}");
        }
    }
}
