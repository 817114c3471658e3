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
fn in_child(scenario: impl AsyncFnOnce(PathBuf)) -> Option<Output> {
    let Some(folder) = child::folder() else {
        let folder = tempfile::tempdir().unwrap();
        return Some(child::command(folder.path()).output().unwrap());
    };
    dela_os::panics::install_hook();
    tokio::runtime::Runtime::new().unwrap().block_on(scenario(folder));
    println!("{SURVIVED}");
    None
}

fn bug() -> Result<(), ApiError> {
    panic!("a planted bug on the thread {}", std::thread::current().name().unwrap());
}

/// Returns a node whose web UI consists of these routes.
fn node_with(pages: Router<dela_http::App>) -> fixture::Node {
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

#[track_caller]
fn assert_aborted(output: &Output, thread: &str) {
    let stderr = String::from_utf8_lossy(&output.stderr);
    assert_eq!(output.status.signal(), Some(Signal::ABORT.as_raw()), "{stderr}");
    assert!(stderr.contains("crashed because of a bug"), "{stderr}");
    assert!(stderr.contains(&format!("a planted bug on the thread {thread}")), "{stderr}");
}

#[test]
fn a_panic_in_a_request_gives_500_and_the_node_keeps_serving() {
    let Some(output) = in_child(async |_| {
        let pages = Router::new()
            .route("/handler", routing::get(async || bug()))
            .route("/thread", routing::get(async || blocking(bug).await))
            .route("/task", routing::get(async || tasks::spawn(tasks::blocking(bug)).await?));
        let node = node_with(pages);
        // So many requests would use up the client's permits, if a panic leaked them.
        for path in ["/handler", "/thread", "/task"].repeat(20) {
            let response = get(&node, path).await;
            assert_eq!(response.status, 500, "{path}");
            assert_eq!(response.json::<Problem>().problem_type, "/problems/internal");
            assert!(!response.text().contains("planted"), "{}", response.text());
        }
        assert_eq!(get(&node, "/api/v1/status").await.status, 200);
    }) else {
        return;
    };
    assert!(String::from_utf8_lossy(&output.stdout).contains(SURVIVED), "{output:?}");
}

#[test]
fn a_panic_in_a_background_task_ends_the_process() {
    let Some(output) = in_child(async |_| {
        let (done, ended) = tokio::sync::oneshot::channel();
        Tasks::default().spawn("fragile", async { drop(done.send(tasks::blocking(bug).await)) });
        drop(ended.await);
    }) else {
        return;
    };
    assert_aborted(&output, "tokio");
}

#[test]
fn a_panic_in_a_state_change_ends_the_process_even_during_a_request() {
    let Some(output) = in_child(async |_| {
        let change = async || tasks::spawn_state_change(tasks::blocking(bug)).await?;
        get(&node_with(Router::new().route("/change", routing::get(change))), "/change").await;
    }) else {
        return;
    };
    assert_aborted(&output, "tokio");
}

/// A waker runs on the thread that sends the message, so this one plants a bug in the sender.
struct PanickingWaker;

impl Wake for PanickingWaker {
    fn wake(self: Arc<Self>) {
        drop(bug());
    }
}

#[test]
fn a_panic_in_the_driver_ends_the_process() {
    let Some(output) = in_child(async |data| {
        let http = ([127, 0, 0, 1], 0).into();
        let config = Config { data, http, listen: Vec::new(), ..Config::default() };
        let program = dela_node::subprocess::begin().unwrap();
        let node = Node::start(program, config, Beginning::Usual).unwrap();
        let mut status = node.live();
        let next_status = pin!(status.wait_for(|_| false));
        let waker = Waker::from(Arc::new(PanickingWaker));
        assert!(next_status.poll(&mut Context::from_waker(&waker)).is_pending());
        // The driver sends a status as it stops, which runs the waker on the driver's thread.
        drop(node.stop().await);
    }) else {
        return;
    };
    assert_aborted(&output, "driver");
}
