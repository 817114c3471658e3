//! Requests about a dataset's multi-file tables.

use dela_protocol::api::{DatasetTables, Job, NewJob, TableChange};
use ureq::http::Method;

use super::{ApiResult, Client};

impl Client {
    /// `GET /api/v1/datasets/{id}/tables`: returns how a dataset's files belong together.
    pub fn dataset_tables(&self, dataset: &str) -> ApiResult<DatasetTables> {
        self.call(Method::GET, &["datasets", dataset, "tables"], &[])
    }

    /// `PATCH /api/v1/datasets/{id}/tables`: changes which files are parts of one table.
    pub fn change_tables(&self, dataset: &str, change: &TableChange) -> ApiResult<DatasetTables> {
        self.call_with(Method::PATCH, &["datasets", dataset, "tables"], &[], change)
    }

    /// `POST /api/v1/jobs`: adds a job that joins a table, or gets another job's rules.
    pub(crate) fn add_job_with(&self, job: &NewJob, query: &[(&str, &str)]) -> ApiResult<Job> {
        self.call_with(Method::POST, &["jobs"], query, job)
    }
}
