//! Handles to the nodes of a cluster, so that a test can name each node after its role.
//!
//! Invariant: the cluster stops when its last handle is dropped. The condition of a wait may use
//! any node's client, files and commands, but must not start, stop, configure or wait for a node.

#![expect(clippy::unwrap_used, reason = "a failure ends the test")]

use std::cell::{RefCell, RefMut};
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::rc::Rc;

use dela_cli::{Client, ClientError, PublishOptions, SearchQuery, Upload};
use dela_protocol::api::{
    CouncilReport, ImportReport, InvitationText, NewDataset, NodeState, SearchPage, StandingView,
    Status,
};
use dela_protocol::dcat::Text;
use dela_protocol::id::{AgencyId, FileId};
use dela_testnet::cluster::{Cluster, Member};
use dela_testnet::sample::Sample;
use dela_testnet::{national, sample, up};
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::outcome::{Outcome, PROGRAM, assert_contains, run};

/// The work file with the invitation by which the members of a chartered federation have joined.
pub(crate) const FIRST_INVITATION: &str = "first-invitation";

/// One node of a cluster.
#[derive(Clone)]
pub(crate) struct Node {
    cluster: Rc<RefCell<Cluster>>,
    index: usize,
    /// The name of its agency.
    pub(crate) name: String,
    /// A client with the operator's token.
    pub(crate) client: Client,
    /// Its data folder.
    pub(crate) data: PathBuf,
    /// The base URL of its HTTP server.
    pub(crate) url: String,
    /// The address at which it first listens for peers.
    pub(crate) peer_address: String,
    /// The cluster's folder, which is outside every data folder. `dela` runs in it.
    pub(crate) work_folder: PathBuf,
}

/// Returns a handle to each node of a cluster.
pub(crate) fn nodes_of<const N: usize>(cluster: Cluster) -> [Node; N] {
    assert_eq!(cluster.members.len(), N);
    let cluster = Rc::new(RefCell::new(cluster));
    std::array::from_fn(|index| Node::new(&cluster, index))
}

/// Configures nodes that will each found a federation of their own.
pub(crate) fn prepare_separate_nodes<const N: usize>() -> [Node; N] {
    nodes_of(Cluster::prepare_alone(Path::new(PROGRAM), sample::agencies(N)).unwrap())
}

pub(crate) fn prepare_single_node() -> Node {
    let [node] = prepare_separate_nodes();
    node
}

/// Starts nodes that are each in a federation of their own, and waits until they respond.
pub(crate) fn start_separate_nodes<const N: usize>() -> [Node; N] {
    let nodes = prepare_separate_nodes();
    nodes.iter().for_each(Node::start);
    nodes
}

pub(crate) fn start_single_node() -> Node {
    let [node] = start_separate_nodes();
    node
}

/// Configures nodes as each other's peers in an open federation.
pub(crate) fn prepare_open_federation<const N: usize>() -> [Node; N] {
    nodes_of(Cluster::prepare(Path::new(PROGRAM), sample::agencies(N), None).unwrap())
}

/// Starts an open federation, and waits until every node may publish.
pub(crate) fn start_open_federation<const N: usize>() -> [Node; N] {
    nodes_of(Cluster::start(Path::new(PROGRAM), sample::agencies(N), None).unwrap())
}

/// Starts a federation with a charter, which the first node founds and to which it admits the
/// others. Each node has this line in its replica settings.
pub(crate) fn start_chartered_federation<const N: usize>(replica_setting: &str) -> [Node; N] {
    let nodes = prepare_separate_nodes();
    for node in &nodes {
        node.member().replica_settings = vec![replica_setting.to_owned()];
    }
    let (founder, applicants) = nodes.split_first().unwrap();
    founder.start();

    let invitation = founder.invitation();
    founder.write_work_file(FIRST_INVITATION, &invitation);
    for applicant in applicants {
        applicant.delad(&["join", &invitation]);
        applicant.launch();
    }
    founder.wait_for_applications(applicants.len());
    for applicant in applicants {
        founder.dela(&["federation", "admit", &applicant.name, "--yes"]);
    }

    for node in &nodes {
        node.wait_for_members(N);
        node.wait_until_may_publish();
    }
    nodes
}

pub(crate) fn swedish(text: &str) -> Vec<Text> {
    vec![Text { text: text.to_owned(), language: Some("sv".to_owned()) }]
}

/// Starting and stopping.
impl Node {
    fn new(cluster: &Rc<RefCell<Cluster>>, index: usize) -> Self {
        let borrowed = cluster.borrow();
        let member = &borrowed.members[index];
        Self {
            cluster: Rc::clone(cluster),
            index,
            name: member.sample.name.clone(),
            client: member.client.clone(),
            data: member.data.clone(),
            url: member.http.clone(),
            peer_address: member.p2p.clone(),
            work_folder: borrowed.folder().to_owned(),
        }
    }

    pub(crate) fn cluster(&self) -> RefMut<'_, Cluster> {
        self.cluster.borrow_mut()
    }

    /// Returns the node's process and settings. Changed settings apply at its next start.
    pub(crate) fn member(&self) -> RefMut<'_, Member> {
        RefMut::map(self.cluster(), |cluster| &mut cluster.members[self.index])
    }

    /// Configures one more node in this one's cluster, with all others as its peers.
    pub(crate) fn prepare_another_node(&self, agency: Sample) -> Self {
        let index = self.cluster().prepare_one(agency).unwrap();
        Self::new(&self.cluster, index)
    }

    /// Sets the environment variables of later starts, each as `NAME=value`.
    pub(crate) fn set_environment(&self, variables: &[&str]) {
        let words = ["env"].iter().chain(variables);
        self.member().wrapper = words.map(|word| (*word).to_owned()).collect();
    }

    /// Starts the process, without waiting for it.
    pub(crate) fn launch(&self) {
        self.cluster().launch(self.index).unwrap();
    }

    /// Starts the process once with further arguments for `delad`, without waiting for it.
    pub(crate) fn launch_with_arguments(&self, arguments: &str) {
        let script = format!("exec \"$@\" {arguments}");
        self.member().wrapper = ["sh", "-c", &script, "sh"].map(str::to_owned).to_vec();
        self.launch();
        self.member().wrapper.clear();
    }

    /// Starts the node, and waits until it responds.
    #[track_caller]
    pub(crate) fn start(&self) {
        self.try_start().unwrap();
    }

    /// Starts the node. If it exits instead of responding, the error has the end of its log.
    pub(crate) fn try_start(&self) -> anyhow::Result<()> {
        self.launch();
        self.try_wait_until("the node to answer", || true)
    }

    #[track_caller]
    pub(crate) fn start_until(&self, state: NodeState) {
        self.launch();
        self.wait_for_state(state);
    }

    /// Starts the node once with `--reset-catalogue`, and waits until it is ready.
    #[track_caller]
    pub(crate) fn start_with_catalogue_reset(&self) {
        self.launch_with_arguments("--reset-catalogue");
        self.wait_for_state(NodeState::Ready);
    }

    pub(crate) fn stop(&self) {
        self.member().stop().unwrap();
    }

    pub(crate) fn kill(&self) {
        self.member().kill().unwrap();
    }

    pub(crate) fn kill_and_relaunch(&self) {
        self.kill();
        self.launch();
    }

    pub(crate) fn log(&self) -> String {
        fs::read_to_string(self.member().log()).unwrap()
    }
}

/// Waiting.
impl Node {
    /// Waits until a condition holds while the node responds. `what` names it in the error.
    pub(crate) fn try_wait_until(
        &self,
        what: &str,
        holds: impl Fn() -> bool,
    ) -> anyhow::Result<()> {
        self.cluster().wait_for(self.index, what, |_| holds()).map(drop)
    }

    #[track_caller]
    pub(crate) fn wait_until(&self, what: &str, holds: impl Fn() -> bool) {
        self.try_wait_until(what, holds).unwrap();
    }

    #[track_caller]
    pub(crate) fn wait_for_status(&self, what: &str, wanted: impl Fn(&Status) -> bool) -> Status {
        self.cluster().wait_for(self.index, what, wanted).unwrap()
    }

    #[track_caller]
    pub(crate) fn wait_for_state(&self, state: NodeState) {
        self.wait_for_status(&format!("the state {state:?}"), |status| status.state == state);
    }

    #[track_caller]
    pub(crate) fn wait_for_peers(&self) {
        self.cluster().wait_for_peers(self.index).unwrap();
    }

    /// Waits until a peer has confirmed that it has none of the node's records that the node lacks.
    #[track_caller]
    pub(crate) fn wait_until_may_publish(&self) {
        self.wait_for_status("the catalogue to be confirmed", |status| status.recovery.is_none());
    }

    /// Waits until the node has exactly `count` datasets, and can search them.
    #[track_caller]
    pub(crate) fn wait_for_searchable_datasets(&self, count: u64) {
        self.wait_for_status(&format!("{count} datasets"), |status| {
            status.datasets == count && status.search_behind == 0
        });
    }

    /// Waits as [`Self::wait_for_searchable_datasets`] does, and until the node lacks no records.
    #[track_caller]
    pub(crate) fn wait_until_caught_up_with_datasets(&self, count: u64) {
        self.wait_for_status(&format!("{count} datasets"), |status| {
            status.datasets == count && status.search_behind == 0 && status.behind == 0
        });
    }

    /// Waits until all nodes of the cluster have the same records, with at least `count` datasets.
    #[track_caller]
    pub(crate) fn wait_until_all_agree_on_datasets(&self, count: u64) -> Vec<Status> {
        self.cluster().wait_for_agreement(count).unwrap()
    }

    #[track_caller]
    pub(crate) fn wait_until_all_agree(&self) {
        self.wait_until_all_agree_on_datasets(0);
    }

    /// Waits until every node has all that the others have published. The root in a status can be
    /// older.
    #[track_caller]
    pub(crate) fn wait_until_all_is_replicated(&self) {
        let clients = Vec::from_iter(self.cluster().members.iter().map(|node| node.client.clone()));
        for publisher in &clients {
            let agency = publisher.status().unwrap().value.agency.to_string();
            let head_at = |client: &Client| client.agency(&agency).ok()?.value.head;
            let is_current =
                |client| head_at(client).is_some_and(|head| Some(head) == head_at(publisher));
            self.wait_until("replication", || clients.iter().all(is_current));
        }
        self.wait_until_all_agree();
    }

    #[track_caller]
    pub(crate) fn wait_for_council(
        &self,
        what: &str,
        wanted: impl Fn(&CouncilReport) -> bool,
    ) -> CouncilReport {
        self.cluster().wait_for_council(self.index, what, wanted).unwrap()
    }

    #[track_caller]
    pub(crate) fn wait_for_applications(&self, count: usize) {
        self.wait_for_council("the applications", |council| council.applications.len() == count);
    }

    #[track_caller]
    pub(crate) fn wait_for_members(&self, count: usize) -> CouncilReport {
        self.wait_for_council("the admissions", |council| council.members.len() == count)
    }

    #[track_caller]
    pub(crate) fn wait_for_member_with_standing(&self, standing: StandingView) {
        self.wait_for_council(&format!("a member that is {standing:?}"), |council| {
            council.members.iter().any(|member| member.standing == standing)
        });
    }

    #[track_caller]
    pub(crate) fn wait_for_files_in_trash(&self, count: usize) {
        let is_there = || self.client.trash().is_ok_and(|trash| trash.value.files.len() == count);
        self.wait_until("files in the trash", is_there);
    }
}

/// The programs `dela` and `delad`.
impl Node {
    /// Returns a command that runs `dela` against the node, without a token.
    pub(crate) fn dela_command(&self, arguments: &[&str]) -> Command {
        // Detach from the test runner's terminal, where `dela` would prompt for confirmation.
        let detach: &[&str] = if cfg!(target_os = "linux") { &["setsid", "-w"] } else { &[] };
        let mut command = Command::new("env");
        command.args(detach).args([PROGRAM, "client", "--", "--node", &self.url]).args(arguments);
        command.current_dir(&self.work_folder).env("LC_ALL", "C.UTF-8");
        command
    }

    /// Runs `dela` as the node's operator.
    pub(crate) fn run_dela(&self, arguments: &[&str]) -> Outcome {
        run(self.dela_command(arguments).env("DELA_TOKEN_FILE", self.data.join("token")))
    }

    /// Runs `dela`, which must succeed, and returns its stdout.
    #[track_caller]
    pub(crate) fn dela(&self, arguments: &[&str]) -> String {
        self.run_dela(arguments).expect_success().stdout
    }

    /// Runs `dela --json`, which must succeed, and parses its output.
    #[track_caller]
    pub(crate) fn dela_json<T: DeserializeOwned>(&self, arguments: &[&str]) -> T {
        serde_json::from_str(&self.dela(&[&["--json"], arguments].concat())).unwrap()
    }

    /// Runs `dela`, which must succeed, and returns the id of what it has created.
    #[track_caller]
    pub(crate) fn dela_create(&self, arguments: &[&str]) -> String {
        self.dela_json::<Value>(arguments)["id"].as_str().unwrap().to_owned()
    }

    /// Runs `dela`, which must fail, and returns its stderr.
    #[track_caller]
    pub(crate) fn dela_error(&self, arguments: &[&str]) -> String {
        self.run_dela(arguments).expect_failure().stderr
    }

    pub(crate) fn doctor_json(&self) -> String {
        self.run_dela(&["doctor", "--json"]).stdout
    }

    #[track_caller]
    pub(crate) fn invitation(&self) -> String {
        self.dela_json::<InvitationText>(&["federation", "invite"]).invitation
    }

    /// Moves the running node to the federation of an invitation.
    #[track_caller]
    pub(crate) fn join(&self, invitation: &str) {
        assert_contains(&self.dela(&["federation", "join", invitation]), "the node now belongs to");
    }

    /// Runs a subcommand of `delad` on the node's data folder.
    pub(crate) fn run_delad(&self, arguments: &[&str]) -> Outcome {
        run(Command::new(PROGRAM).args(["node", "--", "--data"]).arg(&self.data).args(arguments))
    }

    /// Runs a subcommand of `delad`, which must succeed, and returns its stdout.
    #[track_caller]
    pub(crate) fn delad(&self, arguments: &[&str]) -> String {
        self.run_delad(arguments).expect_success().stdout
    }

    /// Writes a backup to a file in the work folder, and returns its warnings.
    #[track_caller]
    pub(crate) fn back_up_to(&self, file: &str) -> String {
        self.run_delad(&["backup", &self.work_file(file)]).expect_success().stderr
    }

    /// Kills the node if it runs, deletes its data folder, and restores a backup in its place.
    #[track_caller]
    pub(crate) fn lose_disk_and_restore(&self, file: &str) {
        self.kill();
        fs::remove_dir_all(&self.data).unwrap();
        self.delad(&["restore", &self.work_file(file)]);
    }

    /// Returns the path of a file in the work folder. An absolute path stays as it is.
    pub(crate) fn work_file(&self, name: &str) -> String {
        self.work_folder.join(name).to_str().unwrap().to_owned()
    }

    /// Writes a file in the work folder, and returns its path.
    pub(crate) fn write_work_file(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        let path = self.work_file(name);
        fs::write(&path, content).unwrap();
        path
    }
}

/// The HTTP API.
impl Node {
    #[track_caller]
    pub(crate) fn status(&self) -> Status {
        self.client.status().unwrap().value
    }

    #[track_caller]
    pub(crate) fn agency(&self) -> AgencyId {
        self.status().agency
    }

    #[track_caller]
    pub(crate) fn agency_id(&self) -> String {
        self.agency().to_string()
    }

    pub(crate) fn host_and_port(&self) -> &str {
        self.url.trim_start_matches("http://")
    }

    /// Returns the address at which peers reach the node through its HTTP server.
    pub(crate) fn websocket_address(&self) -> String {
        let (_, port) = self.url.rsplit_once(':').unwrap();
        format!("/ip4/127.0.0.1/tcp/{port}/ws")
    }

    pub(crate) fn operator_token(&self) -> String {
        fs::read_to_string(self.data.join("token")).unwrap().trim().to_owned()
    }

    /// Imports the sample catalogue of the node's agency.
    #[track_caller]
    pub(crate) fn import_sample_catalogue(&self) -> ImportReport {
        up::import(&self.client, self.member().sample.catalogue.unwrap()).unwrap()
    }

    /// Publishes a dataset, and returns its id.
    pub(crate) fn try_publish(&self, title: &str) -> Result<String, ClientError> {
        let description = swedish("Påhittat.");
        let dataset = NewDataset { title: swedish(title), description, ..NewDataset::default() };
        Ok(self.client.publish(&dataset, PublishOptions::default())?.value.id.to_string())
    }

    #[track_caller]
    pub(crate) fn publish(&self, title: &str) -> String {
        self.try_publish(title).unwrap()
    }

    /// Uploads a new edition of a file, and returns its hash.
    #[track_caller]
    pub(crate) fn upload_csv(
        &self,
        dataset: &str,
        name: &str,
        content: impl AsRef<[u8]>,
    ) -> FileId {
        let mut body = content.as_ref();
        let bytes = u64::try_from(body.len()).unwrap();
        let upload =
            Upload { body: &mut body, bytes, media_type: "text/csv", format: None, base: None };
        self.client.put(dataset, name, false, None, upload).unwrap().value.edition.file
    }

    pub(crate) fn download(&self, dataset: &str, name: &str) -> Result<Vec<u8>, ClientError> {
        let mut content = Vec::new();
        self.client.file(dataset, name)?.read_to_end(&mut content).unwrap();
        Ok(content)
    }

    pub(crate) fn download_text(&self, dataset: &str, name: &str) -> Result<String, ClientError> {
        Ok(String::from_utf8(self.download(dataset, name)?).unwrap())
    }

    #[track_caller]
    pub(crate) fn download_from_trash(&self, name: &str) -> Vec<u8> {
        let mut content = Vec::new();
        self.client.trashed_file(name).unwrap().read_to_end(&mut content).unwrap();
        content
    }

    #[track_caller]
    pub(crate) fn row_count(&self, dataset: &str) -> u64 {
        self.client.rows(dataset, &[]).unwrap().value.total
    }

    #[track_caller]
    pub(crate) fn search(&self, words: &str) -> SearchPage {
        let query = SearchQuery { words: words.to_owned(), ..SearchQuery::default() };
        self.client.search(&query).unwrap().value
    }

    /// Returns the body of a successful response to an anonymous request.
    pub(crate) fn try_get(&self, path: &str) -> anyhow::Result<Vec<u8>> {
        national::get(&format!("{}{path}", self.url))
    }

    pub(crate) fn try_get_json(&self, path: &str) -> Option<Value> {
        serde_json::from_slice(&self.try_get(path).ok()?).ok()
    }

    #[track_caller]
    pub(crate) fn get_text(&self, path: &str) -> String {
        String::from_utf8(self.try_get(path).unwrap()).unwrap()
    }

    #[track_caller]
    pub(crate) fn get_json(&self, path: &str) -> Value {
        serde_json::from_str(&self.get_text(path)).unwrap()
    }

    /// Returns the error status of an anonymous request, if it has one.
    pub(crate) fn error_status_of(&self, path: &str) -> Option<u16> {
        match self.try_get(path).err()?.downcast_ref() {
            Some(ureq::Error::StatusCode(status)) => Some(*status),
            _ => None,
        }
    }
}
