//! The stream of events, and the numbers from which a client may resume it.

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::Problem;
use futures::StreamExt as _;
use tower::ServiceExt as _;

use super::fixture::node_with_catalogues;
use super::get;

#[tokio::test]
async fn events_are_followed_from_any_number_and_end_when_the_node_stops() {
    let node = node_with_catalogues();
    let number = |change| node.app.index.reader().event_number(change);
    let id = |change| format!("id: {}\n", number(change));

    // Changes 1 to 4 are the own agency's records, and 5 to 8 are the other agency's.
    let request = Request::get(format!("/api/v1/events?after={}", number(4)))
        .header(header::ACCEPT, "text/event-stream")
        .body(Body::empty())
        .unwrap();
    let response = node.router.clone().oneshot(request).await.unwrap();
    assert_eq!(response.status(), StatusCode::OK);
    let mut stream = response.into_body().into_data_stream();
    let mut seen = String::new();
    while !seen.contains(&id(8)) {
        seen.push_str(core::str::from_utf8(&stream.next().await.unwrap().unwrap()).unwrap());
    }
    // There are four changes, but the agency's profile produces no event.
    assert_eq!(seen.matches("event: published\n").count(), 3, "{seen}");

    // The open stream also gets later events.
    let new = "<https://data.alvar.example/ny> a <http://www.w3.org/ns/dcat#Dataset> ; \
               <http://purl.org/dc/terms/title> \"Ny\"@sv .";
    node.world().other_publishes(new);
    let next = stream.next().await.unwrap().unwrap();
    let next = core::str::from_utf8(&next).unwrap();
    assert!(next.contains(&id(9)) && next.contains("\"title\":\"Ny\""), "{next}");

    node.stop.cancel();
    assert!(stream.next().await.is_none());
}

#[tokio::test]
async fn an_event_number_from_a_lost_log_is_gone() {
    let node = node_with_catalogues();
    // The fixture's log ends with change 8.
    let newest = format!("the newest is {}", node.app.index.reader().event_number(8));
    for path in ["/api/v1/events?after=9", "/api/v1/events?after=18446744073709551615"] {
        let answer = get(&node, path).await;
        assert_eq!(answer.status, StatusCode::GONE, "{path}");
        let problem: Problem = answer.json();
        assert!(problem.detail.contains(&newest), "{}", problem.detail);
    }
}
