//! A restored copy that runs beside its original: as a rehearsal, and by mistake.

use super::*;

/// The indices of the nodes in the cluster.
const ORIGINAL: usize = 0;
const PEER: usize = 1;
const COPY: usize = 2;

impl Scene {
    /// Starts the original and its peer. A node believes only a peer that it has dialled itself.
    fn dialling_its_peer() -> Self {
        let mut cluster = Cluster::prepare(Path::new(PROGRAM), sample::agencies(2), None).unwrap();
        cluster.members[PEER].peers.clear();
        cluster.members[PEER].discover = false;
        cluster.launch(PEER).unwrap();
        cluster.start_connected().unwrap();
        Self::of(cluster)
    }

    /// Shares a file, and restores a backup into a third node's folder. Returns the dataset.
    fn prepare_copy(&mut self, options: &[&str]) -> String {
        let dataset = self.publish("Badvatten");
        self.put(&dataset, "prover.csv", FIRST);
        self.cluster.wait_for_agreement(1).unwrap();
        self.back_up();

        self.cluster.prepare_one(sample::agencies(3).remove(COPY)).unwrap();
        // The third node runs under the original's name.
        self.cluster.members[COPY].sample = sample::agencies(1).remove(ORIGINAL);
        let mut restore = self.cluster.members[COPY].command(Path::new(PROGRAM));
        let output = restore.arg("restore").args(options).arg(&self.tar).output().unwrap();
        assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
        dataset
    }

    /// Runs `dela` at a node, and returns whether it succeeded and what it printed to stderr.
    fn dela_at(&self, index: usize, arguments: &[&str]) -> (bool, String) {
        let member = &self.cluster.members[index];
        let mut command = Command::new(PROGRAM);
        command.args(["client", "--", "--node", &member.http]).args(arguments);
        let output = command.arg("--data").arg(&member.data).output().unwrap();
        (output.status.success(), String::from_utf8(output.stderr).unwrap())
    }

    /// Waits until the copy refuses to publish, because it has heard of its original.
    fn wait_until_held(&mut self) {
        let is_held = |status: &dela_protocol::api::Status| {
            status.reason.as_ref().is_some_and(|reason| reason.contains("--only-node"))
        };
        self.cluster.wait_for(COPY, "the hold", is_held).unwrap();
    }
}

#[test]
fn a_copy_that_hears_of_its_original_changes_nothing_until_a_person_confirms_it() {
    let mut scene = Scene::dialling_its_peer();
    let dataset = scene.prepare_copy(&[]);
    let erase = ["remove", &dataset, "prover.csv", "--personal-data", "--yes"];
    scene.cluster.launch(COPY).unwrap();
    scene.wait_until_held();

    assert!(scene.dela_at(COPY, &["resume"]).0);
    for change in [&erase[..], &["withdraw", &dataset, "--reason", "Fel", "--yes"]] {
        let (is_done, messages) = scene.dela_at(COPY, change);
        assert!(!is_done && messages.contains("second node"), "{messages}");
    }

    // The original goes on, and only warns of the twin before a removal.
    let has_twin = |status: &dela_protocol::api::Status| status.state == NodeState::Impaired;
    scene.cluster.wait_for(ORIGINAL, "the twin", has_twin).unwrap();
    scene.put(&dataset, "annat.csv", SECOND);
    let (is_done, messages) = scene.dela_at(ORIGINAL, &["remove", &dataset, "annat.csv", "--yes"]);
    assert!(is_done && messages.contains("second node"), "{messages}");
    assert_eq!(scene.file(&dataset, "prover.csv").unwrap(), FIRST);

    // The original may be off for only a while, so the hold stays.
    scene.stop(ORIGINAL);
    scene.cluster.restart(COPY).unwrap();
    scene.wait_until_held();
    assert!(scene.dela_at(COPY, &["resume", "--only-node"]).0);
    scene.cluster.wait_for(COPY, "publishing", |status| status.state == NodeState::Ready).unwrap();
    let (is_done, messages) = scene.dela_at(COPY, &erase);
    assert!(is_done, "{messages}");
}

#[test]
fn a_rehearsal_has_no_peers_whatever_its_settings_say_and_tells_every_visitor() {
    let mut scene = Scene::dialling_its_peer();
    let dataset = scene.prepare_copy(&["--rehearsal"]);
    let copy = &mut scene.cluster.members[COPY];
    let url = copy.http.clone();
    let script = format!("exec \"$@\" --http {}", url.trim_start_matches("http://"));
    copy.wrapper = ["sh", "-c", &script, "sh"].map(str::to_owned).to_vec();
    scene.cluster.launch(COPY).unwrap();
    scene.cluster.wait_for(COPY, "its start", |status| status.state == NodeState::Ready).unwrap();

    assert_eq!(
        download(&scene.cluster.members[COPY].client, &dataset, "prover.csv").unwrap(),
        FIRST
    );
    for path in ["/", "/share/sign-in", "/no-such-page"] {
        let request = ureq::get(format!("{url}{path}?lang=en")).header("accept", "text/html");
        let response = request.config().proxy(None).http_status_as_error(false).build().call();
        let page = response.unwrap().into_body().read_to_string().unwrap();
        assert!(page.contains("Rehearsal: this is a restored backup"), "{path}");
    }

    let erase = ["remove", &dataset, "prover.csv", "--personal-data", "--yes"];
    assert!(scene.dela_at(COPY, &erase).0);
    let status = scene.cluster.members[COPY].client.status().unwrap().value;
    assert!(status.peers == 0 && status.addresses.is_empty());
    for node in [ORIGINAL, PEER] {
        let client = &scene.cluster.members[node].client;
        assert_eq!(download(client, &dataset, "prover.csv").unwrap(), FIRST);
    }
}
