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
    /// `GET /api/v1/federation/council`: the charter, the members, and what the
    /// council decides.
    pub fn council(&self) -> Result<Answer<CouncilReport>, ClientError> {
        self.get(&["federation", "council"], &[])
    }

    /// `GET /api/v1/federation/acts`: all that the council has signed, byte for byte.
    pub fn acts(&self) -> Result<Answer<ActList>, ClientError> {
        self.get(&["federation", "acts"], &[])
    }

    /// `GET /api/v1/federation/card`: the card by which the node's agency applies,
    /// or the one for founding a federation.
    pub fn card(&self, to_found: bool) -> Result<Answer<CardText>, ClientError> {
        let query: &[_] = if to_found { &[("to_found", "true")] } else { &[] };
        self.get(&["federation", "card"], query)
    }

    /// `POST /api/v1/federation/domains`: asks the domain of an agency whether the
    /// agency is its own.
    pub fn check_domain(&self, agency: &str) -> Result<Answer<DomainCheck>, ClientError> {
        let whose = WhoseDomain { agency: agency.to_owned() };
        self.with_the_token(Method::POST, &["federation", "domains"], &[], Some(&whose))
    }

    /// `GET /api/v1/federation/policy`: what the node takes, whatever the federation
    /// would have it take.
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

    /// `GET /api/v1/hidden`: the entries that the node does not show.
    pub fn hidden(&self) -> Result<Answer<HiddenList>, ClientError> {
        self.get(&["hidden"], &[])
    }

    /// `PUT /api/v1/hidden/{id}`: hides an entry at the node.
    pub fn hide(&self, name: &str, reason: &str) -> Result<Answer<HiddenEntry>, ClientError> {
        let new = NewHidden { reason: reason.to_owned() };
        self.with_the_token(Method::PUT, &["hidden", name], &[], Some(&new))
    }

    /// `DELETE /api/v1/hidden/{id}`: shows it again.
    pub fn show_again(&self, name: &str) -> Result<Answer<HiddenEntry>, ClientError> {
        self.with_the_token(Method::DELETE, &["hidden", name], &[], None::<&()>)
    }

    /// `GET /.well-known/dela.json`: what the domain of the node's agency has to say.
    pub fn domain_proof(&self) -> Result<Answer<DomainProof>, ClientError> {
        self.get_at(&[".well-known", "dela.json"], &[])
    }

    /// `GET /api/v1/federation/invitation`: how others find the node's federation.
    pub fn invitation(&self) -> Result<Answer<InvitationText>, ClientError> {
        self.get(&["federation", "invitation"], &[])
    }

    /// `POST /api/v1/federation/join`: moves the node to another federation.
    pub fn join(&self, invitation: &str) -> Result<Answer<Moving>, ClientError> {
        let join = Join { invitation: invitation.to_owned() };
        self.with_the_token(Method::POST, &["federation", "join"], &[], Some(&join))
    }

    /// `POST /api/v1/federation/found`: founds a federation, and moves the node
    /// there.
    pub fn found(&self, new: &NewFederation) -> Result<Answer<Moving>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "found"], &[], Some(new))
    }

    /// `POST /api/v1/federation/motions`: moves something before the council.
    pub fn move_motion(&self, new: &NewMotion) -> Result<Answer<Voted>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "motions"], &[], Some(new))
    }

    /// `POST /api/v1/federation/motions?dry_run`: what would follow from moving it.
    pub fn foresee_motion(&self, new: &NewMotion) -> Result<Answer<Voted>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "motions"], &dry_run, Some(new))
    }

    /// `POST /api/v1/federation/votes?dry_run`: what would follow from that vote.
    pub fn foresee_vote(&self, new: &NewVote) -> Result<Answer<Voted>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "votes"], &dry_run, Some(new))
    }

    /// `POST /api/v1/federation/votes`: votes on a motion, or for the first
    /// charter.
    pub fn vote(&self, new: &NewVote) -> Result<Answer<Voted>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "votes"], &[], Some(new))
    }

    /// `POST /api/v1/federation/resignation?dry_run`: what would follow if the agency left.
    pub fn foresee_resignation(
        &self,
        new: NewResignation,
    ) -> Result<Answer<Resignation>, ClientError> {
        let dry_run = [("dry_run", "true")];
        self.with_the_token(Method::POST, &["federation", "resignation"], &dry_run, Some(&new))
    }

    /// `POST /api/v1/federation/resignation`: the agency leaves the federation.
    pub fn resign(&self, new: NewResignation) -> Result<Answer<Resignation>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "resignation"], &[], Some(&new))
    }

    /// `POST /api/v1/federation/key`: replaces the agency's key, and says who can
    /// recover the agency from then on, where that is to change.
    pub fn change_key(&self, new: &NewKey) -> Result<Answer<KeyChange>, ClientError> {
        self.with_the_token(Method::POST, &["federation", "key"], &[], Some(new))
    }
}
