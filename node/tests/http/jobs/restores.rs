//! Jobs at a node that has been restored from a backup.

use super::*;

#[tokio::test]
async fn a_restored_job_fetches_nothing_until_a_person_resumes_it() {
    let mut job = FileJob::with_published_rows(20).await;
    job.serve_source(&table_with_rows(21));
    mark_as_restored_from_backup(&job.node);

    for _restart in 0..2 {
        job.restart_overdue().await;
        assert_eq!(job.status().state, "paused");
        assert_eq!(job.status().next_at, None);
        job.run_on_request().await.assert_failed_with_reason("restored");
        assert_eq!(job.public_content().await, table_with_rows(20));
        assert_eq!(job.problems(), [], "the restore is the node's problem, not the job's");
    }

    job.resume();
    job.wait_for_scheduled_run().await.assert_published();
    assert_eq!(job.public_content().await, table_with_rows(21));

    job.restart_overdue().await;
    job.wait_for_scheduled_run().await.assert_unchanged();
}

#[tokio::test]
async fn a_restored_node_has_one_problem_which_resuming_the_node_ends() {
    let mut job = FileJob::with_published_rows(20).await;
    job.serve_source(&table_with_rows(21));
    mark_as_restored_from_backup(&job.node);
    job.restart_overdue().await;
    job.node.reopen_data_folder();

    let problems = job.problems_of_kinds(&["restore", "job"]);
    assert_eq!(problems.len(), 1, "{problems:?}");
    assert_contains_all(&problems[0].cause, &["jobs (1)"]);

    let app = job.node.app.clone().with_jobs(job.jobs.clone());
    let resumed = dela_core::resume::resume(&app.reporter()).unwrap();
    assert!(resumed.had_gone_back);

    job.wait_for_scheduled_run().await.assert_published();
    assert_eq!(job.public_content().await, table_with_rows(21));
    assert_eq!(job.problems_of_kinds(&["restore", "job"]), []);
}

#[tokio::test]
async fn a_resumed_job_does_not_replace_an_edition_from_after_the_backup() {
    let mut job = FileJob::with_published_rows(20).await;
    let later_edition = corrected_table_with_rows(20);
    job.upload_by_hand(&later_edition).await;
    mark_as_restored_from_backup(&job.node);
    job.restart_overdue().await;

    job.resume();
    poll_until(|| job.status().state == "unchanged").await;
    assert_eq!(job.public_content().await, later_edition);

    // A person can still replace it, through a review.
    job.run_on_request().await.assert_held();
    job.force_accept_held_edition().await;
    assert_eq!(job.problems(), []);
}

#[tokio::test]
async fn a_restore_does_not_bring_back_a_superseded_held_edition() {
    let job = FileJob::with_published_rows(20).await;
    let state_file = job.dataset_state_file();
    job.run_with_source(&table_with_rows(2)).await.assert_held();
    let backup_with_hold = fs::read(&state_file).unwrap();
    job.run_with_source(&table_with_rows(21)).await.assert_published();

    fs::write(&state_file, backup_with_hold).unwrap();
    let pending = job.node.publisher.review().pending_editions().unwrap();
    assert!(pending.is_empty());

    // Tidying also deletes the hold from the restored file.
    let file_has_hold = || fs::read_to_string(&state_file).unwrap().contains("\"hold\"");
    tokio::spawn(job.node.publisher.clone().tidy(job.node.stop.clone()));
    poll_until(|| !file_has_hold()).await;
}
