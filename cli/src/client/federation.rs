//! Client methods for the federation, its council, and this node's blocklist and hidden entries.

use std::collections::BTreeMap;

use dela_protocol::api::{
    ActList, Admissions, CardText, CouncilReport, DomainCheck, DomainProof, ExpectedMembers,
    HandoverReport, HiddenEntry, HiddenList, InvitationText, Join, KeyChange, Moving,
    NewAdmissions, NewFederation, NewHandover, NewHidden, NewKey, NewMotion, NewResignation,
    NewVote, NodePolicy, Resignation, Voted, WhoseDomain,
};
use serde_json::value::{RawValue, to_raw_value};
use ureq::http::Method;

use super::{ApiResult, Client, flag_parameter};

impl Client {
    /// `GET /api/v1/federation/council`: returns the charter, the members and the motions.
    pub fn council(&self) -> ApiResult<CouncilReport> {
        self.get(&["federation", "council"], &[])
    }

    /// `GET /api/v1/federation/acts`: returns the exact signed bytes of the council's acts.
    pub fn acts(&self) -> ApiResult<ActList> {
        self.get(&["federation", "acts"], &[])
    }

    /// `GET /api/v1/federation/card`: returns the agency's card, either for applying to a
    /// federation or for founding one.
    pub fn card(&self, to_found: bool) -> ApiResult<CardText> {
        self.get(&["federation", "card"], flag_parameter("to_found", to_found).as_slice())
    }

    /// `POST /api/v1/federation/domains`: verifies that an agency controls its domain.
    pub fn check_domain(&self, agency: &str) -> ApiResult<DomainCheck> {
        let whose = WhoseDomain { agency: agency.to_owned() };
        self.call_with(Method::POST, &["federation", "domains"], &[], &whose)
    }

    /// `GET /api/v1/federation/policy`: returns the node's own allowlists and blocklists.
    pub fn policy(&self) -> ApiResult<NodePolicy> {
        self.get(&["federation", "policy"], &[])
    }

    /// `PUT /api/v1/federation/policy`: replaces the fields of the policy that this version
    /// knows. Fields that a later node has added keep their current values.
    pub fn set_policy(&self, policy: &NodePolicy) -> ApiResult<NodePolicy> {
        let path = ["federation", "policy"];
        let NodePolicy { blocked, allowed } = policy;
        let to_json = |ids| to_raw_value(ids).expect("agency ids are strings in JSON");

        // The current policy is edited as raw JSON, to keep the fields of a later node.
        let mut fields = self.get::<BTreeMap<String, Box<RawValue>>>(&path, &[])?.value;
        fields.insert("blocked".to_owned(), to_json(blocked));
        match allowed {
            Some(allowed) => fields.insert("allowed".to_owned(), to_json(allowed)),
            None => fields.remove("allowed"),
        };
        self.call_with(Method::PUT, &path, &[], &fields)
    }

    /// `GET /api/v1/hidden`: lists the entries that are hidden on this node.
    pub fn hidden(&self) -> ApiResult<HiddenList> {
        self.get(&["hidden"], &[])
    }

    /// `PUT /api/v1/hidden/{id}`: hides an entry on this node.
    pub fn hide(&self, name: &str, reason: &str) -> ApiResult<HiddenEntry> {
        let new = NewHidden { reason: reason.to_owned() };
        self.call_with(Method::PUT, &["hidden", name], &[], &new)
    }

    /// `DELETE /api/v1/hidden/{id}`: unhides an entry.
    pub fn show_again(&self, name: &str) -> ApiResult<HiddenEntry> {
        self.call(Method::DELETE, &["hidden", name], &[])
    }

    /// `GET /.well-known/dela.json`: returns the document that the agency must serve on its domain
    /// for verification.
    pub fn domain_proof(&self) -> ApiResult<DomainProof> {
        self.get_url(&self.node.url(&[".well-known", "dela.json"], &[]))
    }

    /// `GET /api/v1/federation/invitation`: returns an invitation to the node's federation.
    pub fn invitation(&self) -> ApiResult<InvitationText> {
        self.get(&["federation", "invitation"], &[])
    }

    /// `POST /api/v1/federation/join`: moves the node to another federation.
    pub fn join(&self, invitation: &str) -> ApiResult<Moving> {
        let join = Join { invitation: invitation.to_owned() };
        self.call_with(Method::POST, &["federation", "join"], &[], &join)
    }

    /// `POST /api/v1/federation/found`: founds a federation and moves the node to it.
    pub fn found(&self, new: &NewFederation) -> ApiResult<Moving> {
        self.call_with(Method::POST, &["federation", "found"], &[], new)
    }

    /// `POST /api/v1/federation/motions`: proposes a motion to the council.
    pub fn move_motion(&self, new: &NewMotion) -> ApiResult<Voted> {
        self.call_with(Method::POST, &["federation", "motions"], &[], new)
    }

    /// `POST /api/v1/federation/motions?dry_run`: previews the effect of a motion.
    pub fn foresee_motion(&self, new: &NewMotion) -> ApiResult<Voted> {
        self.call_with(Method::POST, &["federation", "motions"], &[("dry_run", "true")], new)
    }

    /// `POST /api/v1/federation/votes?dry_run`: previews the effect of a vote.
    pub fn foresee_vote(&self, new: &NewVote) -> ApiResult<Voted> {
        self.call_with(Method::POST, &["federation", "votes"], &[("dry_run", "true")], new)
    }

    /// `POST /api/v1/federation/votes`: votes on a motion, or signs the first charter.
    pub fn vote(&self, new: &NewVote) -> ApiResult<Voted> {
        self.call_with(Method::POST, &["federation", "votes"], &[], new)
    }

    /// `DELETE /api/v1/federation/motions/{id}`: withdraws an open motion of the node's seat.
    pub fn withdraw_motion(&self, motion: &str) -> ApiResult<Voted> {
        self.call(Method::DELETE, &["federation", "motions", motion], &[])
    }

    /// `POST /api/v1/federation/admissions`: proposes or votes for many applicants.
    pub fn admit(&self, new: &NewAdmissions, dry_run: bool) -> ApiResult<Admissions> {
        self.call_with(
            Method::POST,
            &["federation", "admissions"],
            flag_parameter("dry_run", dry_run).as_slice(),
            new,
        )
    }

    /// `POST /api/v1/handover/STEP`: carries out one step of a handover.
    pub(crate) fn handover(&self, step: &str, new: &NewHandover) -> ApiResult<HandoverReport> {
        self.call_with(Method::POST, &["handover", step], &[], new)
    }

    /// `POST /api/v1/handover/STEP?dry_run`: previews one step of a handover.
    pub(crate) fn preview_handover(
        &self,
        step: &str,
        new: &NewHandover,
    ) -> ApiResult<HandoverReport> {
        self.call_with(Method::POST, &["handover", step], &[("dry_run", "true")], new)
    }

    /// `GET /api/v1/federation/expected`: returns the seat's list of expected members.
    pub fn expected_members(&self) -> ApiResult<ExpectedMembers> {
        self.call(Method::GET, &["federation", "expected"], &[])
    }

    /// `PUT /api/v1/federation/expected`: replaces that list.
    pub fn set_expected_members(&self, list: &ExpectedMembers) -> ApiResult<ExpectedMembers> {
        self.call_with(Method::PUT, &["federation", "expected"], &[], list)
    }

    /// `POST /api/v1/federation/resignation?dry_run`: previews the effect of resigning.
    pub fn foresee_resignation(&self, new: NewResignation) -> ApiResult<Resignation> {
        self.call_with(Method::POST, &["federation", "resignation"], &[("dry_run", "true")], &new)
    }

    /// `POST /api/v1/federation/resignation`: resigns the agency from the federation.
    pub fn resign(&self, new: NewResignation) -> ApiResult<Resignation> {
        self.call_with(Method::POST, &["federation", "resignation"], &[], &new)
    }

    /// `POST /api/v1/federation/key`: rotates the agency's key, and optionally replaces its
    /// recovery keys.
    pub fn change_key(&self, new: &NewKey) -> ApiResult<KeyChange> {
        self.call_with(Method::POST, &["federation", "key"], &[], new)
    }
}
