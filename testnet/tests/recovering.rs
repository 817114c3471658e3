//! Key recovery with real processes, for lost keys and for stolen keys. The holders of the agency's
//! recovery keys issue new keys, and all nodes accept them.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::fs;

use dela_protocol::api::{AgencyKeys, NewKey};
use dela_testnet::sample;

use crate::nodes::{Node, start_open_federation};
use crate::outcome::assert_contains;

/// The files of the recovery keys, in the work folder, which is outside every node.
const HOLDERS: [&str; 3] = ["astrid.key", "birgit.key", "cecilia.key"];

/// The files that anyone with read access to a data folder can steal.
const STOLEN: [&str; 4] = ["agency.key", "agency-next.key", "inception.cose", "rotation-1.cose"];

/// An agency that has imported its catalogue, and whose key 1 names three recovery keys.
struct ProtectedAgency {
    node: Node,
    peers: [Node; 2],
    id: String,
    datasets: u64,
}

impl ProtectedAgency {
    fn with_recovery_threshold_of_two() -> Self {
        let [node, peers @ ..] = start_open_federation::<3>();
        let datasets = node.import_sample_catalogue().datasets;

        let keys = HOLDERS.map(|holder| {
            node.delad(&["recovery", "key", &node.work_file(holder)]).trim().to_owned()
        });
        let new = NewKey { recovery_keys: Some(keys.to_vec()), recovery_threshold: Some(2) };
        let changed = node.client.change_key(&new).unwrap().value;
        assert_eq!(changed.key_index, 1);
        assert_eq!(changed.recovery_keys.len(), 3);

        let agency = Self { id: node.agency_id(), node, peers, datasets };
        for node in agency.all_nodes() {
            agency.wait_for_key_at(node, 1);
        }
        agency.node.wait_until_all_agree_on_datasets(datasets);
        agency
    }

    fn all_nodes(&self) -> [&Node; 3] {
        [&self.node, &self.peers[0], &self.peers[1]]
    }

    /// Returns a node's report on the agency's keys.
    fn keys_at(&self, node: &Node) -> Option<AgencyKeys> {
        node.client.agency(&self.id).ok()?.value.keys
    }

    fn wait_for_key_at(&self, node: &Node, key_index: u32) -> AgencyKeys {
        let is_known = || self.keys_at(node).is_some_and(|keys| keys.key_index == key_index);
        node.wait_until("the new key to be known", is_known);
        self.keys_at(node).unwrap()
    }

    fn lose_data_folder(&self) {
        self.node.kill();
        fs::remove_dir_all(&self.node.data).unwrap();
        fs::create_dir_all(&self.node.data).unwrap();
    }

    /// Returns a new node, not yet started, with a copy of the agency's keys.
    fn node_with_stolen_keys(&self) -> Node {
        let thief = self.node.prepare_another_node(sample::agencies(4).remove(3));
        for name in STOLEN {
            fs::copy(self.node.data.join(name), thief.data.join(name)).unwrap();
        }
        thief
    }

    /// Recovers the agency, using its key statements as a peer reports them.
    fn recover_with_two_signatures(&self, options: &[&str]) {
        let node = &self.node;
        let statements = node
            .write_work_file("agency.json", self.peers[0].client.agency(&self.id).unwrap().json);
        let draft = node.work_file("draft");
        let begin = ["recovery", "begin", &draft, "--statements", &statements];
        assert_contains(&node.delad(&[&begin, options].concat()), &self.id);

        node.delad(&["recovery", "sign", &draft, "--key", &node.work_file(HOLDERS[0]), "--yes"]);
        let too_early = node.run_delad(&["recovery", "finish", &draft]).expect_exit_code(2);
        assert_contains(&too_early.stderr, "1 of the 2 keys");

        node.delad(&["recovery", "sign", &draft, "--key", &node.work_file(HOLDERS[2]), "--yes"]);
        node.delad(&["recovery", "finish", &draft]);
    }
}

fn start_until_catalogue_is_back(node: &Node) {
    node.launch();
    node.wait_for_peers();
    node.wait_until_may_publish();
}

#[test]
fn an_agency_that_lost_all_is_recovered_and_gets_its_catalogue_back() {
    let agency = ProtectedAgency::with_recovery_threshold_of_two();
    agency.lose_data_folder();

    agency.recover_with_two_signatures(&[]);
    start_until_catalogue_is_back(&agency.node);

    assert_eq!(agency.node.agency_id(), agency.id);
    agency.node.publish("Efter återställningen");
    agency.node.wait_until_all_agree_on_datasets(agency.datasets + 1);
    for node in agency.all_nodes() {
        // Key 1 came with the recovery keys, and key 2 with the recovery.
        let keys = agency.wait_for_key_at(node, 2);
        assert_eq!(keys.recovery_threshold, 2);
    }
}

#[test]
fn a_thief_with_all_keys_loses_the_agency_to_the_holders_of_its_recovery_keys() {
    let agency = ProtectedAgency::with_recovery_threshold_of_two();
    let thief = agency.node_with_stolen_keys();
    agency.lose_data_folder();

    start_until_catalogue_is_back(&thief);
    let without_recovery = NewKey { recovery_keys: Some(Vec::new()), recovery_threshold: None };
    thief.client.change_key(&without_recovery).unwrap();
    thief.publish("Stulet");
    for peer in &agency.peers {
        let thiefs_keys = agency.wait_for_key_at(peer, 2);
        assert_eq!(thiefs_keys.recovery_threshold, 0);
    }

    // The recovery replaces the thief's key 2, so the agency has to start a new catalogue.
    agency.recover_with_two_signatures(&["--before", "2"]);
    agency.node.launch_with_arguments("--begin-anew");
    agency.node.wait_for_peers();
    agency.node.import_sample_catalogue();

    for node in agency.all_nodes() {
        node.wait_until_caught_up_with_datasets(agency.datasets);
        let keys = agency.keys_at(node).unwrap();
        assert_eq!(keys.key_index, 2);
        assert_eq!(keys.recovery_threshold, 2);
    }
    assert!(thief.try_publish("Stulet igen").is_err(), "its own node signs no more");
}
