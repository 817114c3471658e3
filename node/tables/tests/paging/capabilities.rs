//! The capabilities of a WFS supply the facts that its pages leave out.
//!
//! The fixtures are responses of MapServer 8.0, for a layer in EPSG:3011 with a limit of two rows.

use super::*;

pub(super) fn capabilities() -> (&'static str, Value) {
    let body = include_str!("../fixtures/mapserver/capabilities.xml");
    ("?service=WFS&version=2.0.0&request=GetCapabilities", json!(body))
}

#[test]
fn projected_geojson_without_a_system_gets_the_requested_or_the_default_one() {
    let page = json!(include_str!("../fixtures/mapserver/page.geojson"));
    let start = [second_row(), hits(2), ("=0", page), no_description()];
    let end = [("=2", plain(&[])), hits(2)];
    let file =
        |path: &str, lookup: Dialogue<'_>| lines(Api::Wfs, path, &[&start, lookup, &end].concat());
    assert_eq!(file(WFS, &[capabilities()]).matches("EPSG:3011").count(), 2);
    assert_eq!(file(&format!("{WFS}&SRSNAME=EPSG:3010"), &[]).matches("EPSG:3010").count(), 2);
    assert!(!file(WFS, &[("GetCapabilities", json!(404))]).contains("crs"));
    // The capabilities have no layer with this name.
    assert!(!file(&format!("{WFS}hus"), &[capabilities()]).contains("crs"));

    let failed = [("GetCapabilities", json!("<ExceptionReport>Timed out</ExceptionReport>"))];
    assert_refused(Api::Wfs, WFS, &[&start[..], &failed].concat(), "says: Timed out");
}

#[test]
fn an_only_page_that_reaches_the_servers_limit_is_not_taken_for_the_whole_layer() {
    let dialogue = |ids: &[u32], count| {
        vec![
            second_row(),
            hits(count),
            ("=0", plain(ids)),
            no_description(),
            ("", plain(ids)),
            capabilities(),
        ]
    };
    assert_refused(Api::Wfs, WFS, &dialogue(&[1, 2], 2), "its maximum of 2 rows");
    assert_eq!(lines(Api::Wfs, WFS, &[dialogue(&[1], 1), vec![hits(1)]].concat()), "nr 1");
}
