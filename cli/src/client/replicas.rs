//! Client methods for replicas. All except [`Client::dataset_replicas`] need a token.

use dela_protocol::api::{
    DatasetReplicas, NewReplicaRule, RemovalList, ReplicaCopyList, ReplicaOverview,
    ReplicaRuleReport, ShortfallList,
};
use ureq::http::Method;

use super::{ApiResult, Client};

/// The subject of a pin or an exclusion.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub enum RuleSubject {
    /// An agency, by its id, id prefix, name or organisation number.
    Agency(String),
    /// A dataset, by its id, id prefix or IRI.
    Dataset(String),
}

impl RuleSubject {
    fn path(&self) -> [&str; 4] {
        match self {
            Self::Agency(name) => ["replicas", "rules", "agencies", name],
            Self::Dataset(name) => ["replicas", "rules", "datasets", name],
        }
    }
}

impl Client {
    /// `GET /api/v1/datasets/{id}/replicas`: lists the agencies that hold a dataset's files.
    pub fn dataset_replicas(&self, dataset: &str) -> ApiResult<DatasetReplicas> {
        self.get(&["datasets", dataset, "replicas"], &[])
    }

    /// `GET /api/v1/replicas`: summarises the node's copies, its rules and its agency's files.
    pub fn replicas(&self) -> ApiResult<ReplicaOverview> {
        self.call(Method::GET, &["replicas"], &[])
    }

    /// `GET /api/v1/replicas/copies`: returns a page of the copies that the node holds.
    pub fn replica_copies(&self, query: &[(&str, &str)]) -> ApiResult<ReplicaCopyList> {
        self.call(Method::GET, &["replicas", "copies"], query)
    }

    /// `GET /api/v1/replicas/shortfalls`: returns a page of the agency's files below the target.
    pub fn replica_shortfalls(&self, query: &[(&str, &str)]) -> ApiResult<ShortfallList> {
        self.call(Method::GET, &["replicas", "shortfalls"], query)
    }

    /// `GET /api/v1/replicas/removals`: returns a page of the agency's removed files.
    pub fn replica_removals(&self, query: &[(&str, &str)]) -> ApiResult<RemovalList> {
        self.call(Method::GET, &["replicas", "removals"], query)
    }

    /// `PUT /api/v1/replicas/rules/…`: sets the rule `pin` or `exclude`.
    pub fn set_replica_rule(
        &self,
        subject: &RuleSubject,
        rule: &str,
    ) -> ApiResult<ReplicaRuleReport> {
        self.call_with(Method::PUT, &subject.path(), &[], &NewReplicaRule::new(rule))
    }

    /// `DELETE /api/v1/replicas/rules/…`: removes the subject's rule, if it is `rule`.
    pub fn remove_replica_rule(
        &self,
        subject: &RuleSubject,
        rule: &str,
    ) -> ApiResult<ReplicaRuleReport> {
        self.call(Method::DELETE, &subject.path(), &[("rule", rule)])
    }
}
