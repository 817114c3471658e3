//! The messages that the operator's webhook gets about a job.

use dela_protocol::time::Timestamp;

use super::*;
use crate::http::notices::Program as WebhookReceiver;

const DAY: Duration = Duration::from_secs(24 * 60 * 60);

/// Dispatches the pending notifications, and returns the number of resolutions sent so far.
fn resolutions_sent(job: &FileJob, webhook: &WebhookReceiver) -> usize {
    let app = job.node.app.clone().with_jobs(job.jobs.clone());
    let pending = app.notifications(Language::English).unwrap();
    webhook.teller(job.node.dir.path()).dispatch(&pending, dela_os::clock::now()).unwrap();
    webhook.bodies().iter().filter(|body| body["type"] == "resolved").count()
}

/// Dispatches the pending notifications at this time, and returns the number of reminders so far.
fn reminders_sent_by(node: &Node, webhook: &WebhookReceiver, time: Timestamp) -> usize {
    let pending = node.app.notifications(Language::English).unwrap();
    webhook.teller(node.dir.path()).dispatch(&pending, time).unwrap();
    let is_reminder = |body: &&Value| body["text"].as_str().unwrap().starts_with("Reminder");
    webhook.bodies().iter().filter(is_reminder).count()
}

#[tokio::test]
async fn neither_a_pause_nor_a_discard_is_announced_as_a_resolution() {
    let job = FileJob::with_published_rows(20).await;
    let webhook = WebhookReceiver::accepting_everything();

    job.serve_response(404, &[], "");
    job.run_on_request().await.assert_failed_with_reason("address");
    assert_eq!(resolutions_sent(&job, &webhook), 0);

    job.pause();
    assert_eq!(job.problems(), []);
    assert_eq!(resolutions_sent(&job, &webhook), 0);

    job.resume();
    for _night in 0..2 {
        job.run_with_source(&table_with_rows(2)).await.assert_held();
        assert_eq!(resolutions_sent(&job, &webhook), 0);
        discard_held_edition(&job.node).await;
        assert_eq!(resolutions_sent(&job, &webhook), 0);
    }

    // A good file resolves both the job's problem and the held edition.
    job.run_with_source(&table_with_rows(21)).await.assert_published();
    assert_eq!(resolutions_sent(&job, &webhook), 2);
}

#[tokio::test]
async fn the_webhook_gets_a_weekly_reminder_of_a_held_edition() {
    let job = FileJob::with_published_rows(20).await;
    let webhook = WebhookReceiver::accepting_everything();
    job.run_with_source(&table_with_rows(2)).await.assert_held();
    let held_at = dela_os::clock::now();

    for (days, expected_reminders) in [(0, 0), (6, 0), (7, 1), (13, 1), (14, 2)] {
        let reminders = reminders_sent_by(&job.node, &webhook, held_at.after(DAY * days));
        assert_eq!(reminders, expected_reminders, "day {days}");
    }
}
