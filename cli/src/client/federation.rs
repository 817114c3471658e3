//! Client methods for the federation, its council, and this node's blocklist and hidden entries.

use std::collections::BTreeMap;

use dela_protocol::api::{
    ActList, CardText, CouncilReport, DomainCheck, DomainProof, HiddenEntry, HiddenList,
    InvitationText, Join, KeyChange, Moving, NewFederation, NewHidden, NewKey, NewMotion,
    NewResignation, NewVote, NodePolicy, Resignation, Voted, WhoseDomain,
};
use serde_json::value::{RawValue, to_raw_value};
use ureq::http::Method;

use super::{Answer, Client, ClientError};

impl Client {
    /// `GET /api/v1/federation/council`: returns the charter, the members and the motions.
    pub fn council(&self) -> Result<Answer<CouncilReport>, ClientError> {
        self.get(&["federation", "council"], &[])
    }

    /// `GET /api/v1/federation/acts`: returns the exact signed bytes of the council's acts.
    pub fn acts(&self) -> Result<Answer<ActList>, ClientError> {
        self.get(&["federation", "acts"], &[])
    }

    /// `GET /api/v1/federation/card`: returns the agency's card, either for applying to a
    /// federation or for founding one.
    pub fn card(&self, to_found: bool) -> Result<Answer<CardText>, ClientError> {
        let query: &[_] = if to_found { &[("to_found", "true")] } else { &[] };
        self.get(&["federation", "card"], query)
    }

    /// `POST /api/v1/federation/domains`: verifies that an agency controls its domain.
    pub fn check_domain(&self, agency: &str) -> Result<Answer<DomainCheck>, ClientError> {
        let whose = WhoseDomain { agency: agency.to_owned() };
        self.with_the_token(Method::POST, &["federation", "domains"], &[], Some(&whose))
    }

    /// `GET /api/v1/federation/policy`: returns the node's own allowlists and blocklists.
    pub fn policy(&self) -> Result<Answer<NodePolicy>, ClientError> {
        self.get(&["federation", "policy"], &[])
    }

    /// `PUT /api/v1/federation/policy`: replaces the fields of the policy that this version
    /// knows. Fields that a later node has added keep their current values.
    pub fn set_policy(&self, policy: &NodePolicy) -> Result<Answer<NodePolicy>, ClientError> {
        let path = ["federation", "policy"];
        let NodePolicy { blocked, allowed } = policy;
        let mut fields = self.get::<BTreeMap<String, Box<RawValue>>>(&path, &[])?.value;
        let to_json = |ids| to_raw_value(ids).expect("agency ids are strings in JSON");
        fields.insert("blocked".to_owned(), to_json(blocked));
        match allowed {
            Some(allowed) => fields.insert("allowed".to_owned(), to_json(allowed)),
            None => fields.remove("allowed"),
        };
        self.with_the_token(Method::PUT, &path, &[], Some(&fields))
    }

    /// `GET /api/v1/hidden`: lists the entries that are hidden on this node.
    pub fn hidden(&self) -> Result<Answer<HiddenList>, ClientError> {
        self.get(&["hidden"], &[])
    }

    /// `PUT /api/v1/hidden/{id}`: hides an entry on this node.
    pub fn hide(&self, name: &str, reason: &str) -> Result<Answer<HiddenEntry>, ClientError> {
        let new = NewHidden { reason: reason.to_owned() };
        self.with_the_token(Method::PUT, &["hidden", name], &[], Some(&new))
    }

    /// `DELETE /api/v1/hidden/{id}`: unhides an entry.
    pub fn show_again(&self, name: &str) -> Result<Answer<HiddenEntry>, ClientError> {
        self.with_the_token(Method::DELETE, &["hidden", name], &[], None::<&()>)
    }

    /// `GET /.well-known/dela.json`: returns the document that the agency must serve on its domain
    /// for verification.
    pub fn domain_proof(&self) -> Result<Answer<DomainProof>, ClientError> {
        self.get_at(&[".well-known", "dela.json"], &[])
    }

    /// `GET /api/v1/federation/invitation`: returns an invitation to the node's federation.
    pub fn invitation(&self) -> Result<Answer<InvitationText>, ClientError> {
        self.get(&["federation", "invitation"], &[])
    }

    /// `POST /api/v1/federation/join`: moves the node to another federation.
    pub fn join(&self, invitation: &str) -> Result<Answer<Moving>, ClientError> {
        let join = Join { invitation: invitation.to_owned() };
        self.with_the_token(Method::POST, &["federation", "join"], &[], Some(&join))
    }

    /// `POST /api/v1/federation/found`: founds a federation and moves the node to it.
    pub fn found(&self, new: &NewFederation) -> Result<Answer<Moving>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "found"], &[], Some(new))
    }

    /// `POST /api/v1/federation/motions`: proposes a motion to the council.
    pub fn move_motion(&self, new: &NewMotion) -> Result<Answer<Voted>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "motions"], &[], Some(new))
    }

    /// `POST /api/v1/federation/motions?dry_run`: previews the effect of a motion.
    pub fn foresee_motion(&self, new: &NewMotion) -> Result<Answer<Voted>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "motions"], &dry_run, Some(new))
    }

    /// `POST /api/v1/federation/votes?dry_run`: previews the effect of a vote.
    pub fn foresee_vote(&self, new: &NewVote) -> Result<Answer<Voted>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "votes"], &dry_run, Some(new))
    }

    /// `POST /api/v1/federation/votes`: votes on a motion, or signs the first charter.
    pub fn vote(&self, new: &NewVote) -> Result<Answer<Voted>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "votes"], &[], Some(new))
    }

    /// `POST /api/v1/federation/resignation?dry_run`: previews the effect of resigning.
    pub fn foresee_resignation(
        &self,
        new: NewResignation,
    ) -> Result<Answer<Resignation>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "resignation"], &dry_run, Some(&new))
    }

    /// `POST /api/v1/federation/resignation`: resigns the agency from the federation.
    pub fn resign(&self, new: NewResignation) -> Result<Answer<Resignation>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "resignation"], &[], Some(&new))
    }

    /// `POST /api/v1/federation/key`: rotates the agency's key, and optionally replaces its
    /// recovery keys.
    pub fn change_key(&self, new: &NewKey) -> Result<Answer<KeyChange>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "key"], &[], Some(new))
    }
}
