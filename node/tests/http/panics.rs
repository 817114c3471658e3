//! The policy for panics, in a child process that has the panic hook of `delad`.

use std::os::unix::process::ExitStatusExt as _;
use std::path::PathBuf;
use std::pin::pin;
use std::process::Output;
use std::sync::Arc;
use std::task::{Context, Wake, Waker};

use axum::{Router, routing};
use dela_core::tasks::{self, Tasks};
use dela_http::WebUi;
use dela_http::error::ApiError;
use dela_http::request::blocking;
use dela_node::config::Config;
use dela_node::node::{Beginning, Node};
use dela_protocol::api::Problem;
use rustix::process::Signal;

use super::fixture::{self, empty_node};
use super::get;
use crate::child;

const SURVIVED: &str = "the child survived";

/// Runs `scenario` in a child process. The parent gets the output, and the child `None`.
fn run_in_child_process(scenario: impl AsyncFnOnce(PathBuf)) -> Option<Output> {
    let Some(folder) = child::folder() else {
        let folder = tempfile::tempdir().unwrap();
        return Some(child::command(folder.path()).output().unwrap());
    };
    dela_os::panics::install_hook();
    tokio::runtime::Runtime::new().unwrap().block_on(scenario(folder));
    println!("{SURVIVED}");
    None
}

fn planted_panic() -> Result<(), ApiError> {
    panic!("a planted bug on the thread {}", std::thread::current().name().unwrap());
}

/// Returns a node whose web UI consists of these routes.
fn node_with_pages(pages: Router<dela_http::App>) -> fixture::Node {
    let web = WebUi {
        pages,
        slow_pages: Router::new(),
        not_found: routing::any(async || ()),
        error_pages: |_, request, next| Box::pin(next.run(request)),
    };
    let mut node = empty_node();
    node.router = dela_http::router(node.app.clone(), web);
    node
}

/// Runs `scenario` in a child process, which must reach its end.
#[track_caller]
fn assert_process_survives(scenario: impl AsyncFnOnce(PathBuf)) {
    let Some(output) = run_in_child_process(scenario) else { return };
    assert!(String::from_utf8_lossy(&output.stdout).contains(SURVIVED), "{output:?}");
}

/// Runs `scenario` in a child process, which must abort because of a panic on this thread.
#[track_caller]
fn assert_process_aborts_on_thread(thread: &str, scenario: impl AsyncFnOnce(PathBuf)) {
    let Some(output) = run_in_child_process(scenario) else { return };
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.signal(), Some(Signal::ABORT.as_raw()), "{stderr}");
    assert!(stderr.contains("crashed because of a bug"), "{stderr}");
    assert!(stderr.contains(&format!("a planted bug on the thread {thread}")), "{stderr}");
}

#[test]
fn a_panic_in_a_request_gives_500_and_the_node_keeps_serving() {
    let scenario = async |_| {
        let in_handler = async || planted_panic();
        let on_thread = async || blocking(planted_panic).await;
        let in_task = async || tasks::spawn(tasks::blocking(planted_panic)).await?;
        let pages = Router::new()
            .route("/handler", routing::get(in_handler))
            .route("/thread", routing::get(on_thread))
            .route("/task", routing::get(in_task));
        let node = node_with_pages(pages);

        // So many requests would use up the client's permits, if a panic leaked them.
        for path in ["/handler", "/thread", "/task"].repeat(20) {
            let response = get(&node, path).await;
            assert_eq!(response.status, 500, "{path}");
            assert_eq!(response.json::<Problem>().problem_type, "/problems/internal");
            assert!(!response.text().contains("planted"), "the panic's message stays private");
        }

        assert_eq!(get(&node, "/api/v1/status").await.status, 200);
    };

    assert_process_survives(scenario);
}

#[test]
fn a_panic_in_a_background_task_ends_the_process() {
    let scenario = async |_| {
        let (finished, wait_until_finished) = tokio::sync::oneshot::channel();
        Tasks::default().spawn("fragile", async {
            let result = tasks::blocking(planted_panic).await;
            drop(finished.send(result));
        });
        drop(wait_until_finished.await);
    };

    assert_process_aborts_on_thread("tokio", scenario);
}

#[test]
fn a_panic_in_a_state_change_ends_the_process_even_during_a_request() {
    let scenario = async |_| {
        let change = async || tasks::spawn_state_change(tasks::blocking(planted_panic)).await?;
        let node = node_with_pages(Router::new().route("/change", routing::get(change)));
        get(&node, "/change").await;
    };

    assert_process_aborts_on_thread("tokio", scenario);
}

/// A waker runs on the thread that sends the message, so this one plants a bug in the sender.
struct PanickingWaker;

impl Wake for PanickingWaker {
    fn wake(self: Arc<Self>) {
        drop(planted_panic());
    }
}

/// Starts a real node that listens for no peers.
fn start_real_node(data: PathBuf) -> Node {
    let http = ([127, 0, 0, 1], 0).into();
    let config = Config { data, http, listen: Vec::new(), ..Config::default() };
    let program = dela_node::subprocess::begin().unwrap();
    Node::start(program, config, Beginning::Usual).unwrap()
}

#[test]
fn a_panic_in_the_driver_ends_the_process() {
    let scenario = async |data_folder| {
        let node = start_real_node(data_folder);

        // Wait for the driver's next status, with a waker that panics when it is woken.
        let mut status = node.live();
        let next_status = pin!(status.wait_for(|_| false));
        let waker = Waker::from(Arc::new(PanickingWaker));
        assert!(next_status.poll(&mut Context::from_waker(&waker)).is_pending());

        // The driver sends a status as it stops, which runs the waker on the driver's thread.
        drop(node.stop().await);
    };

    assert_process_aborts_on_thread("driver", scenario);
}
