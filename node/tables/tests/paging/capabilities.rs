//! The capabilities of a WFS supply the facts that its pages leave out.
//!
//! The fixtures are responses of MapServer 8.0, for a layer in EPSG:3011 with a limit of two rows.

use super::*;

pub(super) fn mapserver_capabilities() -> Step {
    let body = include_str!("../fixtures/mapserver/capabilities.xml");
    ("?service=WFS&version=2.0.0&request=GetCapabilities", json!(body))
}

/// Returns the steps up to a first page that has two points in metres, but names no system.
fn start_of_projected_layer() -> [Step; 4] {
    let page = json!(include_str!("../fixtures/mapserver/page.geojson"));
    [probe_paging(), count_wfs(2), reply("startIndex=0", page), no_description()]
}

/// Collects the two projected points. `lookup` has the steps that look for their system.
fn collect_projected_layer(path: &str, lookup: Dialogue<'_>) -> String {
    let end = [reply("startIndex=2", feature_page_of(&[])), count_wfs(2)];
    collected_lines(Api::Wfs, path, &[&start_of_projected_layer(), lookup, &end].concat())
}

#[test]
fn projected_points_get_the_default_system_from_the_capabilities() {
    let file = collect_projected_layer(WFS, &[mapserver_capabilities()]);

    assert_eq!(file.matches("EPSG:3011").count(), 2);
}

#[test]
fn projected_points_get_the_system_that_the_url_requests() {
    let file = collect_projected_layer(&format!("{WFS}&SRSNAME=EPSG:3010"), &[]);

    assert_eq!(file.matches("EPSG:3010").count(), 2);
}

#[test]
fn projected_points_get_no_system_if_the_capabilities_or_the_layer_are_missing() {
    let without_capabilities =
        collect_projected_layer(WFS, &[reply("GetCapabilities", http_error(404))]);
    let of_unlisted_layer =
        collect_projected_layer(&format!("{WFS}hus"), &[mapserver_capabilities()]);

    assert!(!without_capabilities.contains("crs"));
    assert!(!of_unlisted_layer.contains("crs"));
}

#[test]
fn an_error_in_place_of_the_capabilities_is_quoted() {
    let failed = [("GetCapabilities", json!("<ExceptionReport>Timed out</ExceptionReport>"))];
    let dialogue = [&start_of_projected_layer()[..], &failed].concat();

    assert_refused(Api::Wfs, WFS, &dialogue, "says: Timed out");
}

/// Returns a WFS that sends the same rows for every page, and states a limit of two rows.
fn unpaged_wfs_limited_to_two(ids: &[u32]) -> Vec<Step> {
    vec![
        probe_paging(),
        count_wfs(u32::try_from(ids.len()).unwrap()),
        reply("startIndex=0", feature_page_of(ids)),
        no_description(),
        reply(ANY_URL, feature_page_of(ids)),
        mapserver_capabilities(),
    ]
}

#[test]
fn an_only_page_that_reaches_the_servers_limit_is_not_taken_for_the_whole_layer() {
    assert_refused(Api::Wfs, WFS, &unpaged_wfs_limited_to_two(&[1, 2]), "its maximum of 2 rows");
}

#[test]
fn an_only_page_below_the_servers_limit_is_the_whole_layer() {
    let mut dialogue = unpaged_wfs_limited_to_two(&[1]);
    dialogue.push(count_wfs(1));

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1");
}
