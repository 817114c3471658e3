//! Client methods for unattended publishing: jobs, fetching links, and e-mail. All need a token.

use dela_protocol::api::{
    Job, JobChange, JobList, JobLog, LinkList, LinkSelection, MailReport, NewJob, NodeProblemList,
};
use ureq::http::Method;

use super::{ApiResult, Client};

#[doc(hidden)]
impl Client {
    pub fn jobs(&self) -> ApiResult<JobList> {
        self.call(Method::GET, &["jobs"], &[])
    }

    pub fn add_job(&self, body: &NewJob) -> ApiResult<Job> {
        self.call_with(Method::POST, &["jobs"], &[], body)
    }

    pub fn job(&self, id: &str) -> ApiResult<Job> {
        self.call(Method::GET, &["jobs", id], &[])
    }

    pub fn change_job(&self, id: &str, body: &JobChange) -> ApiResult<Job> {
        self.call_with(Method::PATCH, &["jobs", id], &[], body)
    }

    pub fn remove_job(&self, id: &str) -> ApiResult<Job> {
        self.call(Method::DELETE, &["jobs", id], &[])
    }

    pub fn run_job(&self, id: &str) -> ApiResult<Job> {
        self.call(Method::POST, &["jobs", id, "run"], &[])
    }

    pub fn job_log(&self, id: &str) -> ApiResult<JobLog> {
        self.call(Method::GET, &["jobs", id, "log"], &[])
    }

    pub fn fetch_links(&self, body: &LinkSelection) -> ApiResult<LinkList> {
        self.call_with(Method::POST, &["links", "fetch"], &[], body)
    }

    pub fn accept_single_copy(&self) -> ApiResult<NodeProblemList> {
        self.call(Method::POST, &["problems", "accept-single-copy"], &[("language", "en")])
    }

    pub fn test_mail(&self) -> ApiResult<MailReport> {
        self.call(Method::POST, &["mail", "test"], &[])
    }
}
