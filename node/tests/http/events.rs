//! The stream of events, and the numbers from which a client may resume it.

use axum::body::{Body, BodyDataStream};
use axum::http::{Request, StatusCode, header};
use dela_protocol::api::Problem;
use futures::StreamExt as _;
use tower::ServiceExt as _;

use super::fixture::{Node, node_with_catalogues};
use super::{assert_contains, get};

/// An open stream of server-sent events.
struct EventStream(BodyDataStream);

impl EventStream {
    async fn open_after(node: &Node, event_number: u64) -> Self {
        let request = Request::get(format!("/api/v1/events?after={event_number}"))
            .header(header::ACCEPT, "text/event-stream")
            .body(Body::empty())
            .unwrap();
        let response = node.router.clone().oneshot(request).await.unwrap();
        assert_eq!(response.status(), StatusCode::OK);
        Self(response.into_body().into_data_stream())
    }

    async fn next_text(&mut self) -> Option<String> {
        let chunk = self.0.next().await?.unwrap();
        Some(String::from_utf8(chunk.to_vec()).unwrap())
    }

    async fn read_through(&mut self, event_number: u64) -> String {
        let mut text = String::new();
        while !text.contains(&format!("id: {event_number}\n")) {
            text += &self.next_text().await.unwrap();
        }
        text
    }
}

fn event_of_change(node: &Node, change: u64) -> u64 {
    node.app.index.reader().event_number(change)
}

#[tokio::test]
async fn a_stream_follows_events_from_any_number_until_the_node_stops() {
    // Changes 5 to 8 are the other agency's three entries and its profile, which has no event.
    let node = node_with_catalogues();
    let mut stream = EventStream::open_after(&node, event_of_change(&node, 4)).await;

    let backlog = stream.read_through(event_of_change(&node, 8)).await;
    assert_eq!(backlog.matches("event: published\n").count(), 3, "{backlog}");

    node.world().other_publishes(
        "<https://data.alvar.example/ny> a <http://www.w3.org/ns/dcat#Dataset> ; \
         <http://purl.org/dc/terms/title> \"Ny\"@sv .",
    );
    let new_event = stream.next_text().await.unwrap();
    assert_contains(&new_event, &format!("id: {}\n", event_of_change(&node, 9)));
    assert_contains(&new_event, "\"title\":\"Ny\"");

    node.stop.cancel();
    assert_eq!(stream.next_text().await, None);
}

#[tokio::test]
async fn an_event_number_from_a_lost_log_is_gone() {
    let node = node_with_catalogues();
    let last_change = 8;
    let newest_event = event_of_change(&node, last_change);

    for foreign_number in [9, u64::MAX] {
        let answer = get(&node, &format!("/api/v1/events?after={foreign_number}")).await;

        assert_eq!(answer.status, StatusCode::GONE, "{foreign_number}");
        assert_contains(&answer.json::<Problem>().detail, &format!("the newest is {newest_event}"));
    }
}
