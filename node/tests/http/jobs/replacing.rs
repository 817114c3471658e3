//! A person replaces a job's file, by hand or from another address.

use dela_core::jobs::JobError;

use super::*;
use crate::http::second_time::update as upload_as_update_of;

impl FileJob {
    /// Adds a job for the same file with another source, in place of this one.
    async fn replace_with_job_from(&self, source: &str) -> Result<Job, JobError> {
        let definition = json!({ "dataset": "", "file": JOB_FILE, "from": source });
        let former = Some(JOB_FILE.to_owned());
        self.jobs.add_in_place_of(from_value(definition).unwrap(), self.dataset, true, former).await
    }

    fn sources_of_all_jobs(&self) -> Vec<String> {
        self.jobs.list().jobs.into_iter().map(|job| job.definition.from).collect()
    }
}

#[tokio::test]
async fn a_job_goes_on_after_a_correction_with_another_name() {
    let mut job = FileJob::with_published_rows(20).await;
    job.show_in_web_ui();
    let clerk = Browser::sign_in(&job.node).await;

    upload_as_update_of(&clerk, "natt (2).csv", &table_with_rows(21), JOB_FILE).await;
    assert_eq!(job.public_content().await, table_with_rows(21));

    // Only the first run after the correction needs a review.
    job.run_with_source(&table_with_rows(22)).await.assert_held();
    job.force_accept_held_edition().await;
    job.run_with_source(&table_with_rows(23)).await.assert_published();
}

#[tokio::test]
async fn a_job_stays_until_its_successor_is_saved() {
    let job = FileJob::with_published_rows(20).await;
    let old_source = job.site.address(SOURCE_PATH);
    let new_source = job.site.address("/moved");

    job.replace_with_job_from("folder:unknown").await.unwrap_err();
    assert_eq!(job.sources_of_all_jobs(), [old_source]);

    job.replace_with_job_from(&new_source).await.unwrap();
    assert_eq!(job.sources_of_all_jobs(), [new_source]);
}
