//! Datasets whose sources are read and found unchanged.

use std::assert_matches;

use dela_core::ops::freshness::Freshness;
use dela_core::query::DatasetName;
use dela_os::clock::now;
use dela_protocol::api::DatasetView;

use super::*;
use crate::http::fixture::agency_from_seed;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);
const DAILY: &str = "http://publications.europa.eu/resource/authority/frequency/DAILY";

/// Returns a dataset as if it were updated daily, and had last changed in 1970.
fn as_long_unchanged_daily_dataset(node: &Node, dataset: EntityId) -> DatasetView {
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

impl FileJob {
    fn freshness_after_days(&self, view: &DatasetView, days: u32) -> Freshness {
        Freshness::of(view, &self.node.index, Some(&self.jobs), now().after(DAY * days)).unwrap()
    }
}

#[tokio::test]
async fn a_dataset_is_fresh_only_while_its_own_job_has_found_the_source_unchanged() {
    let job = FileJob::with_published_rows(20).await;
    let mut dataset = as_long_unchanged_daily_dataset(&job.node, job.dataset);

    job.run_with_source(&table_with_rows(2)).await.assert_held();
    assert_matches!(job.freshness_after_days(&dataset, 0), Freshness::Overdue(_));

    // A confirmation lasts for the interval of one day, and three days of grace.
    job.run_with_source(&table_with_rows(20)).await.assert_unchanged();
    assert_matches!(job.freshness_after_days(&dataset, 3), Freshness::Confirmed(_));
    assert_matches!(job.freshness_after_days(&dataset, 5), Freshness::Overdue(_));

    let (other_agency, _key) = agency_from_seed(99);
    dataset.summary.agency = other_agency.id();
    assert_matches!(job.freshness_after_days(&dataset, 0), Freshness::Unconfirmed(_));

    job.upload_named("senare.csv", &corrected_table_with_rows(20)).await;
    let with_file_of_no_job = as_long_unchanged_daily_dataset(&job.node, job.dataset);
    assert_matches!(job.freshness_after_days(&with_file_of_no_job, 0), Freshness::Overdue(_));
}

/// Publishes a dataset with this download URL, and turns link fetching on.
async fn publish_fetched_link(node: &Node, url: &str) -> EntityId {
    let turtle = format!(
        "@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dct: <http://purl.org/dc/terms/> .
         <https://provby.example/bad> a dcat:Dataset ; dct:title 'Bad'@sv ;
         dct:description 'Besök.'@sv ; dcat:distribution [ dcat:downloadURL <{url}> ] ."
    );
    let published =
        send_as_operator(node, "POST", "/api/v1/datasets", "text/turtle", &turtle).await;
    send_json(node, "PUT", "/api/v1/links", &json!({"is_on": true})).await;
    published.json::<PublishReport>().id
}

/// Checks the links this many days from now, and returns the freshness of the dataset then.
async fn check_links_on_day(node: &Node, dataset: EntityId, day: u32) -> Option<Freshness> {
    let time = now().after(DAY * day);
    while node.link_reader.step(time).await.is_none() {}
    Freshness::of(&as_long_unchanged_daily_dataset(node, dataset), &node.index, None, time)
}

#[tokio::test]
async fn an_unchanged_link_is_fresh_until_it_fails() {
    let node = empty_node();
    let site = Site::start();
    site.serve("/bad.csv", "text/csv", table_with_rows(20));
    let dataset = publish_fetched_link(&node, &site.address("/bad.csv")).await;
    check_links_on_day(&node, dataset, 0).await;

    let while_unchanged = check_links_on_day(&node, dataset, 10).await;
    assert_matches!(while_unchanged, Some(Freshness::Confirmed(_)));

    site.raw("/bad.csv", "HTTP/1.1 404 X\r\nContent-Length: 0\r\n\r\n", false);
    let while_failing = check_links_on_day(&node, dataset, 20).await;
    assert_matches!(while_failing, Some(Freshness::Overdue(_)));
}
