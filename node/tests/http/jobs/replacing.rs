//! A person replaces a job's file, by hand or from another address.

use dela_protocol::api::NewJob;
use serde_json::{from_value, json};

use super::Steward;
use crate::http::held::sample_table;
use crate::http::second_time::update;
use crate::http::share::Browser;

#[tokio::test]
async fn a_job_goes_on_after_a_correction_with_another_name() {
    let mut steward = Steward::new().await;
    let app = steward.node.app.clone().with_jobs(steward.jobs.clone());
    steward.node.router = dela_node::http::router(app);
    let clerk = Browser::sign_in(&steward.node).await;
    update(&clerk, "natt (2).csv", &sample_table(21, 0), "natt.csv").await;
    assert_eq!(steward.public().await, sample_table(21, 0));
    assert_eq!(steward.export(&sample_table(22, 0)).await, "held");
    steward.accept().await;
    assert_eq!(steward.export(&sample_table(23, 0)).await, "published");
}

#[tokio::test]
async fn a_job_stays_until_its_successor_is_saved() {
    let steward = Steward::new().await;
    let replace = async |from: &str| {
        let job: NewJob =
            from_value(json!({ "dataset": "", "file": "natt.csv", "from": from })).unwrap();
        steward.jobs.add_in_place_of(job, steward.dataset, true, Some("natt.csv".to_owned())).await
    };
    let sources = || -> Vec<String> {
        steward.jobs.list().jobs.into_iter().map(|job| job.definition.from).collect()
    };
    replace("folder:unknown").await.unwrap_err();
    assert_eq!(sources(), [steward.site.address("/export")]);
    replace(&steward.site.address("/moved")).await.unwrap();
    assert_eq!(sources(), [steward.site.address("/moved")]);
}
