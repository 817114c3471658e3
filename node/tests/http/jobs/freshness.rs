//! Datasets whose sources are read and found unchanged.

use std::time::Duration;

use dela_catalogue::language::Language;
use dela_core::ops::freshness::Freshness;
use dela_core::query::DatasetName;
use dela_os::clock::now;
use dela_protocol::api::{DatasetView, PublishReport};
use dela_protocol::id::EntityId;

use super::Steward;
use crate::http::fixture::{Node, agency_from_seed, empty_node};
use crate::http::held::sample_table;
use crate::http::send_as_operator;
use crate::http::site::Site;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const DAILY: &str = "http://publications.europa.eu/resource/authority/frequency/DAILY";

/// Returns a dataset as if it were updated daily, and had last changed in 1970.
fn aged(node: &Node, dataset: EntityId) -> DatasetView {
    let (mut view, _) =
        node.index.dataset_scored(&DatasetName::Id(dataset), Language::English).unwrap();
    view.resource.accrual_periodicity = vec![DAILY.to_owned()];
    view.resource.modified = None;
    view.resource.distribution.clear();
    for edition in view.files.iter_mut().flat_map(|file| &mut file.editions) {
        edition.issued_at = dela_protocol::time::Timestamp::default().after(DAY);
    }
    view
}

#[tokio::test]
async fn an_unchanged_source_is_fresh_for_one_interval_and_only_at_its_own_node() {
    let steward = Steward::new().await;
    let after = |view: &DatasetView, days: u32| {
        Freshness::of(view, &steward.node.index, Some(&steward.jobs), now().after(DAY * days))
    };
    let mut view = aged(&steward.node, steward.dataset);

    // A held edition confirms nothing.
    assert_eq!(steward.export(&sample_table(2, 0)).await, "held");
    assert!(matches!(after(&view, 0), Some(Freshness::Overdue(_))));

    // A confirmation lasts for the interval of one day, and three days of grace.
    assert_eq!(steward.export(&sample_table(20, 0)).await, "unchanged");
    assert!(matches!(after(&view, 3), Some(Freshness::Confirmed(_))));
    assert!(matches!(after(&view, 5), Some(Freshness::Overdue(_))));

    view.summary.agency = agency_from_seed(99).0.id();
    assert!(matches!(after(&view, 0), Some(Freshness::Unconfirmed(_))));

    steward.send("POST", "/files?name=senare.csv", &sample_table(20, 1)).await;
    let view = aged(&steward.node, steward.dataset);
    assert!(matches!(after(&view, 0), Some(Freshness::Overdue(_))), "no job reads the later table");
}

#[tokio::test]
async fn an_unchanged_link_is_fresh_and_a_failing_one_is_not() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/bad.csv", "text/csv", sample_table(20, 0));
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         <https://provby.example/bad> a dcat:Dataset ; dct:title 'Bad'@sv ;
         dct:description 'Besök.'@sv ; dcat:distribution [ dcat:downloadURL <{}> ] .",
        site.address("/bad.csv")
    );
    let PublishReport { id, .. } =
        send_as_operator(&node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await.json();
    send_as_operator(&node, "PUT", "/api/v1/links", "application/json", r#"{"is_on": true}"#).await;
    let check_after = async |days: u32| {
        let at = now().after(DAY * days);
        while node.link_reader.step(at).await.is_none() {}
        Freshness::of(&aged(&node, id), &node.index, None, at)
    };
    check_after(0).await;
    assert!(matches!(check_after(10).await, Some(Freshness::Confirmed(_))));
    site.raw("/bad.csv", "HTTP/1.1 404 X\r\nContent-Length: 0\r\n\r\n", false);
    assert!(matches!(check_after(20).await, Some(Freshness::Overdue(_))));
}
