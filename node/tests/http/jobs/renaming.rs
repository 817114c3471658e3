//! A job follows its file to a new name.

use super::*;

impl FileJob {
    async fn public_file_names(&self) -> Vec<String> {
        let dataset: Value = get(&self.node, &self.api_path("")).await.json();
        let files = dataset["files"].as_array().into_iter().flatten();
        files.map(|file| file["name"].as_str().unwrap().to_owned()).collect()
    }
}

#[tokio::test]
async fn a_job_goes_on_under_the_new_name_of_its_edition() {
    let job = FileJob::with_published_rows(20).await;

    job.upload_under_new_name("dag.csv", &table_with_rows(20)).await;
    assert_eq!(job.status().published_as.unwrap(), "dag.csv");
    job.run_on_request().await.assert_unchanged();

    // Another file may take the old name, and the job leaves that file alone.
    job.upload_named(JOB_FILE, "Ort;Antal\nAby;1\nBeby;2\n").await;
    job.run_with_source(&table_with_rows(21)).await.assert_published();
    assert_eq!(job.download("dag.csv").await.text(), table_with_rows(21));
    assert_contains_all(&job.download(JOB_FILE).await.text(), &["Beby"]);
    assert_eq!(job.problems(), []);
}

#[tokio::test]
async fn a_job_replaces_a_persons_edition_of_another_name_only_after_a_review() {
    let job = FileJob::with_published_rows(20).await;
    let correction = corrected_table_with_rows(20);
    job.upload_under_new_name("dag.csv", &correction).await;

    job.run_with_source(&table_with_rows(21)).await.assert_held();
    assert_eq!(job.download("dag.csv").await.text(), correction);

    job.force_accept_held_edition().await;
    job.run_with_source(&table_with_rows(22)).await.assert_published();
    assert_eq!(job.public_file_names().await, ["dag.csv"]);
    assert_eq!(job.download("dag.csv").await.text(), table_with_rows(22));
}

#[tokio::test]
async fn a_job_keeps_its_own_format_under_a_new_name() {
    let job = FileJob::with_published_rows(20).await;
    let tab_separated = corrected_table_with_rows(20).replace(';', "\t");
    job.upload_under_new_name("dag.tsv", &tab_separated).await;

    job.run_with_source(&table_with_rows(21)).await.assert_held();
    assert_eq!(held_editions(&job.node).await[0]["name"], "dag.csv");

    job.force_accept_held_edition().await;
    job.run_with_source(&table_with_rows(22)).await.assert_published();
    assert_eq!(job.public_file_names().await, ["dag.csv"]);
}

#[tokio::test]
async fn a_removal_under_the_new_name_stops_the_job_until_it_is_resumed() {
    let job = FileJob::with_published_rows(20).await;
    job.upload_under_new_name("dag.csv", &corrected_table_with_rows(20)).await;

    job.remove_file("dag.csv").await;
    job.run_on_request().await.assert_failed_with_reason("removed");
    assert_eq!(job.fetches_since_first_run(), 0);

    job.resume();
    job.run_on_request().await.assert_held();
    job.force_accept_held_edition().await;
    assert_eq!(job.public_file_names().await, ["dag.csv"]);
}
