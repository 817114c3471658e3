//! The mock node's responses about links.

use dela_protocol::api::{Link, LinkList, LinkState};

use super::{at, second, summary};

/// Returns the links of two datasets, one of them broken.
pub(super) fn links(query: &str) -> LinkList {
    let shared = Link {
        address: "https://data.example.org/d/1.csv".to_owned(),
        dataset: summary().id,
        title: "Badvatten".to_owned(),
        state: LinkState::Shared,
        failing_since: None,
        reason: None,
        asked_at: Some(at()),
        next_at: Some(at().after(std::time::Duration::from_secs(24 * 60 * 60))),
        file_name: Some("data.example.org_1.csv".to_owned()),
        shared_at: Some(at()),
    };
    let gone = Link {
        address: "https://data.example.org/d/2.csv".to_owned(),
        dataset: second().id,
        title: "Befolkning efter ålder och kön".to_owned(),
        state: LinkState::Gone,
        failing_since: Some(at()),
        reason: Some("https://data.example.org/d/2.csv answered 404".to_owned()),
        file_name: None,
        shared_at: None,
        ..shared.clone()
    };
    let links = if query.contains("gone=true") { vec![gone] } else { vec![gone, shared] };
    LinkList { is_on: true, bytes: 2_400_000, bytes_max: 4 << 30, links }
}
