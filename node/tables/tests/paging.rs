//! The pager: a table behind a paged API is collected whole, or not at all.
//!
//! Each case is a dialogue. It lists the end of every URL that must be requested, and the response.

mod capabilities;
mod fields;
mod generated;
mod ordinary;

use dela_tables::collect::{
    Api, Collected, Failure, FileFormat, PageRequest, PageResponse, Task, collect,
};
use dela_tables::{Hint, Kind, read_with};
use serde_json::{Value, json};

const HOST: &str = "https://provby.example";
const WFS: &str = "/wfs?service=WFS&typeName=bad";
const ITEMS: &str = "/collections/bad/items";
const ROWSTORE: &str = "/rowstore/dataset/bad";
const LAYER: &str = "/FeatureServer/0";

/// A response is JSON, a string with any other body, the number of an HTTP error, or a pair of such a
/// string and the next page in the `Link` header.
type Dialogue<'a> = &'a [(&'a str, Value)];

/// Collects a table from a server that follows `dialogue`, and returns it with its file as CSV.
#[track_caller]
fn play(api: Api, path: &str, dialogue: Dialogue<'_>) -> Result<(Collected, String), Failure> {
    play_as(FileFormat::Csv, api, path, dialogue)
}

#[track_caller]
fn play_as(
    format: FileFormat,
    api: Api,
    path: &str,
    dialogue: Dialogue<'_>,
) -> Result<(Collected, String), Failure> {
    let mut steps = dialogue.iter();
    let mut server = |PageRequest { url, .. }: &PageRequest| {
        let (end, response) = steps.next().unwrap_or_else(|| panic!("unexpected request: {url}"));
        assert!(url.ends_with(end), "{url} does not end with {end}");
        let respond = |body: &str, next: Option<&str>| {
            Ok(PageResponse::new(url.clone(), next.map(str::to_owned), body.into()))
        };
        match response {
            Value::Number(status) => Err(Failure::Request(status.to_string().parse().ok())),
            Value::String(body) => respond(body, None),
            Value::Array(pair) => respond(pair[0].as_str().unwrap(), pair[1].as_str()),
            json => respond(&json.to_string(), None),
        }
    };
    let mut spool = Vec::new();
    let task = Task::Pages(api, format!("{HOST}{path}"), format);
    let result = collect(&task, &mut server, &mut spool);
    assert_eq!(steps.next(), None, "a request is missing before {result:?}");
    let table = result?;
    let mut file = Vec::new();
    table.assemble(&mut spool.as_slice(), &mut file).unwrap();
    Ok((table, String::from_utf8(file).unwrap()))
}

/// Returns the lines of the collected file, without quotes and with spaces between them.
#[track_caller]
fn lines(api: Api, path: &str, dialogue: Dialogue<'_>) -> String {
    play(api, path, dialogue).unwrap().1.replace('"', "").trim().replace('\n', " ")
}

#[track_caller]
fn assert_refused(api: Api, path: &str, dialogue: Dialogue<'_>, expected: &str) {
    let result = play(api, path, dialogue);
    assert!(
        matches!(&result, Err(Failure::Content(reason)) if reason.contains(expected)),
        "{result:?}"
    );
}

fn rows(column: &str, ids: &[u32]) -> Value {
    ids.iter().map(|id| json!({ column: id })).collect()
}

fn datastore(ids: &[u32], total: u32) -> Value {
    json!({ "success": true, "result": { "records": rows("_id", ids), "total": total } })
}

fn rowstore(ids: &[u32], offset: u32, total: u32) -> Value {
    json!({ "results": rows("id", ids), "offset": offset, "resultCount": total })
}

fn odata(ids: &[u32], next: Option<&str>) -> Value {
    let mut page = json!({ "value": rows("nr", ids) });
    if let Some(next) = next {
        page["@odata.nextLink"] = next.into();
    }
    page
}

/// Adds features to the other members of a page.
fn features(ids: &[u32], mut page: Value) -> Value {
    let feature = |id| json!({ "type": "Feature", "properties": { "nr": id } });
    page["features"] = ids.iter().map(feature).collect();
    page
}

/// Returns the step in which ArcGIS describes a layer with two rows on a page.
fn layer() -> (&'static str, Value) {
    let fields = json!([{ "name": "nr", "type": "esriFieldTypeOID" }, { "name": "tid", "type": "esriFieldTypeDate" }]);
    ("/0?f=json", json!({ "maxRecordCount": 2, "fields": fields }))
}

fn layer_count(count: u32) -> (&'static str, Value) {
    ("outSR=4326&returnCountOnly=true&f=json", json!({ "count": count }))
}

/// The request with which the pager finds out that a WFS can page.
fn second_row() -> (&'static str, Value) {
    ("=1&startIndex=1", features(&[2], json!({})))
}

fn no_description() -> (&'static str, Value) {
    ("request=DescribeFeatureType", json!(501))
}

fn no_schema() -> (&'static str, Value) {
    ("/collections/bad/schema", json!(404))
}

/// Returns the step in which a WFS counts its rows.
fn hits(count: u32) -> (&'static str, Value) {
    ("resultType=hits", format!(r#"<FeatureCollection numberMatched="{count}"/>"#).into())
}

#[test]
fn only_the_url_of_one_paged_table_is_recognised() {
    for (path, expected) in [
        (ROWSTORE, Some(Api::RowStore)),
        ("/rowstore/dataset/bad/html/", Some(Api::RowStore)),
        ("/api/3/action/datastore_search?resource_id=1", Some(Api::DataStore)),
        (ITEMS, Some(Api::Features)),
        (WFS, Some(Api::Wfs)),
        ("/ows?REQUEST=getfeature&TYPENAMES=bad", Some(Api::Wfs)),
        (LAYER, Some(Api::ArcGis)),
        ("/MapServer/3/query?where=1=1", Some(Api::ArcGis)),
        ("/MapServer/3/query?outStatistics=[]", None),
        ("/MapServer/legend", None),
        ("/wfs?service=WFS&request=DescribeFeatureType&typeName=bad", None),
        ("/collections/bad/items/7", None),
    ] {
        assert_eq!(Api::of_url(&format!("{HOST}{path}")), expected, "{path}");
    }
}

#[test]
fn a_paged_api_is_recognised_by_its_response() {
    for (path, body, expected) in [
        ("/bad", r#"{"@odata.context":"","value":[]}"#, Some(Api::OData)),
        ("/bad", r#"{"value":[],"@nextLink":""}"#, Some(Api::OData)),
        ("/dataset/bad", r#"{"results":[],"resultCount":0,"offset":0}"#, Some(Api::RowStore)),
        ("/collections/bad", r#"{"extent":{},"links":[{"rel":"items"}]}"#, Some(Api::Features)),
        ("/bad", r#"{"value":[]}"#, None),
        ("/bad", r#""value","@nextLink""#, None),
    ] {
        assert_eq!(Api::of_response(path, body), expected, "{body}");
    }
}

#[test]
fn offsets_keep_the_filter_fix_the_order_and_follow_the_servers_page_size() {
    let path = "/datastore_search?q=sand&sort=namn&limit=5&offset=40&include_total=false";
    let dialogue = [
        ("?q=sand&limit=1000&sort=namn%2C_id&offset=0", datastore(&[1, 2], 3)),
        ("?q=sand&limit=1000&sort=namn%2C_id&offset=2", datastore(&[3], 3)),
    ];
    assert_eq!(lines(Api::DataStore, path, &dialogue), "_id 1 2 3");
}

#[test]
fn an_estimated_total_does_not_end_the_table() {
    let dialogue = [("=0", &[1, 2][..]), ("=2", &[3]), ("=3", &[])].map(|(end, ids)| {
        let mut page = datastore(ids, 2);
        page["result"]["total_was_estimated"] = true.into();
        (end, page)
    });
    assert_eq!(lines(Api::DataStore, "/", &dialogue), "_id 1 2 3");
}

#[test]
fn an_empty_table_keeps_its_columns() {
    let page = json!({ "result": { "records": [], "fields": [{ "id": "a" }, { "id": "b" }] } });
    assert_eq!(lines(Api::DataStore, "/", &[("", page)]), "a,b");
}

#[test]
fn a_fault_in_a_later_page_fails_the_whole_table() {
    let first = ("offset=0", datastore(&[1, 2], 4));
    for (second, expected) in [
        (datastore(&[], 4), "states 4 rows, but returned 2"),
        (datastore(&[], 0), "states 4 rows, but returned 2"),
        (datastore(&[3, 4, 5], 4), "states 4 rows, but returned 5"),
        (datastore(&[3, 4], 5), "changed from 4 to 5"),
        (datastore(&[3], 3), "changed from 4 to 3"),
        (datastore(&[1, 2], 4), "repeats earlier rows"),
        (datastore(&[2, 3], 4), "repeats earlier rows"),
        (json!({ "error": { "message": "Access denied" } }), "error: Access denied"),
        (json!("<ExceptionReport>No layer</ExceptionReport>"), "error: No layer"),
        (json!("<html><body>Logga in</body></html>"), "not a page of rows"),
        (json!(r#"{"result":{"records":[{"_id":3},{"_"#), "not a page of rows"),
        (json!({ "result": { "records": [3, 4] } }), "not a page of rows"),
    ] {
        assert_refused(Api::DataStore, "/", &[first.clone(), ("offset=2", second)], expected);
    }
    for status in [400, 404, 500] {
        let result = play(Api::DataStore, "/", &[first.clone(), ("offset=2", json!(status))]);
        assert_eq!(result.unwrap_err(), Failure::Request(Some(status)));
    }
}

#[test]
fn rowstore_may_have_equal_rows_but_must_obey_the_offset_and_stay_unchanged() {
    // RowStore's status is 3 when a table is ready, and 2 or 4 while it is loading.
    let info = |count: u32| ("/bad/info", json!({ "status": 3, "rowcount": count }));
    let first = ("_limit=1000&_offset=0", rowstore(&[7, 7], 0, 4));
    let second = |offset| ("_offset=2", rowstore(&[7, 7], offset, 4));
    let filtered = [info(90), first.clone(), second(2), info(90)];
    assert_eq!(lines(Api::RowStore, &format!("{ROWSTORE}?id=7"), &filtered), "id 7 7 7 7");
    assert_refused(Api::RowStore, ROWSTORE, &[info(4), first.clone(), second(0)], "repeats");
    for after in [3, 5] {
        let changing = [info(4), first.clone(), second(2), info(after)];
        assert_refused(Api::RowStore, ROWSTORE, &changing, "changed from 4");
    }
    for status in [2, 4] {
        assert_refused(
            Api::RowStore,
            ROWSTORE,
            &[("/info", json!({ "status": status }))],
            "loading",
        );
    }
}

#[test]
fn a_limit_that_rowstore_ignores_is_lowered_until_it_is_obeyed() {
    let page = |offset: u32, limit: u32| {
        let ids: Vec<u32> = (offset..offset + limit).collect();
        let mut page = rowstore(&ids, offset, 700);
        page["limit"] = limit.into();
        page
    };
    let info = ("/info", json!({ "status": 3, "rowcount": 700 }));
    let dialogue = [
        info.clone(),
        ("?_limit=1000&_offset=0", page(0, 100)),
        ("?_limit=500&_offset=100", page(100, 100)),
        ("?_limit=250&_offset=200", page(200, 250)),
        ("?_limit=250&_offset=450", page(450, 250)),
        info,
    ];
    assert_eq!(play(Api::RowStore, ROWSTORE, &dialogue).unwrap().0.rows, 700);
}

#[test]
fn a_count_may_be_missing_but_must_not_fail() {
    let missing = [("/info", json!(404)), ("=0", rowstore(&[1], 0, 1)), ("/info", json!(404))];
    assert_eq!(lines(Api::RowStore, ROWSTORE, &missing), "id 1");
    for status in [429, 500, 503] {
        let result = play(Api::RowStore, ROWSTORE, &[("/info", json!(status))]);
        assert_eq!(result.unwrap_err(), Failure::Request(Some(status)));
    }
}

#[test]
fn links_are_followed_past_empty_pages_and_stay_on_https() {
    let dialogue = [
        ("/bad?$filter=a&$count=true", json!(501)),
        ("/bad?$filter=a", odata(&[1], Some("bad?page=2"))),
        ("/bad?page=2", odata(&[], Some("http://provby.example/3"))),
        (
            "https://provby.example/3",
            json!({ "value": [{ "@odata.etag": "x", "nr": 2, "ny": 5 }] }),
        ),
    ];
    assert_eq!(lines(Api::OData, "/bad?$filter=a&%24top=1&$skip=9", &dialogue), "nr,ny 1, 2,5");
}

#[test]
fn links_must_not_loop_leave_the_server_or_go_on_without_rows() {
    for (link, expected) in [
        ("/bad?$count=true", "an earlier page"),
        ("https://annan.example/2", "another host"),
        ("https://provby.example:8443/2", "another host"),
    ] {
        assert_refused(Api::OData, "/bad", &[("", odata(&[1], Some(link)))], expected);
    }

    // Fifty empty pages in a row are allowed, and a page with rows resets the count.
    let page = |number: u32, ids: &[u32]| ("", odata(ids, Some(&format!("/{number}"))));
    let mut dialogue: Vec<_> = (0..51).map(|number| page(number, &[])).collect();
    assert_refused(Api::OData, "/bad", &dialogue, "pages loop");
    dialogue.insert(50, page(99, &[1]));
    dialogue.push(("", odata(&[2], None)));
    assert_eq!(lines(Api::OData, "/bad", &dialogue), "nr 1 2");

    let short = json!({ "@odata.count": 2, "value": rows("nr", &[1]) });
    assert_refused(Api::OData, "/bad", &[("", short)], "states 2 rows, but returned 1");
}

#[test]
fn ogc_features_follow_the_json_link_until_the_total_is_reached() {
    let page = |ids: &[u32], next: &str| {
        let links = json!([
            { "rel": "self", "type": "application/geo+json", "href": "/self" },
            { "rel": "next", "type": "text/html", "href": "/html" },
            { "rel": "next", "type": "application/geo+json", "href": next },
        ]);
        features(ids, json!({ "numberMatched": 2, "links": links }))
    };
    let dialogue = [
        ("/items?bbox=1&f=json&limit=1000", json!(400)),
        ("/items?bbox=1&f=json", page(&[1], "/2")),
        ("/bad/schema?f=json", json!(404)),
        ("/2", page(&[], "/3")),
        ("/3", page(&[2], "/4")),
        ("/4", page(&[], "/5")),
    ];
    let path = format!("{ITEMS}?bbox=1&f=html&offset=9&startindex=9&crs=3006");
    assert_eq!(lines(Api::Features, &path, &dialogue), "nr 1 2");
    let unlinked = [("", features(&[1], json!({ "numberMatched": 2 }))), no_schema()];
    assert_refused(Api::Features, ITEMS, &unlinked, "states 2 rows, but returned 1");
}

#[test]
fn the_count_of_a_wfs_is_a_lower_bound() {
    let page = |ids: &[u32]| features(ids, json!({ "numberMatched": "unknown" }));
    let dialogue = |count| {
        [
            second_row(),
            hits(count),
            (
                "?service=WFS&version=2.0.0&request=GetFeature&typeNames=bad&count=1000&startIndex=0",
                page(&[1, 2]),
            ),
            no_description(),
            ("startIndex=2", page(&[3])),
            ("startIndex=3", page(&[])),
            hits(count),
        ]
    };
    assert_eq!(lines(Api::Wfs, &format!("{WFS}&MAXFEATURES=1"), &dialogue(2)), "nr 1 2 3");
    assert_refused(Api::Wfs, WFS, &dialogue(4), "states 4 rows, but returned 3");

    // GeoServer states a layer's limit as its total, until the second page.
    let counted = |ids: &[u32], total: u32| features(ids, json!({ "numberMatched": total }));
    let dialogue = [
        second_row(),
        hits(2),
        ("=0", counted(&[1, 2], 2)),
        no_description(),
        ("=2", counted(&[3], 3)),
        hits(2),
    ];
    assert_eq!(lines(Api::Wfs, WFS, &dialogue), "nr 1 2 3");
}

#[test]
fn the_ids_that_geoserver_invents_are_left_out() {
    let feature = json!({ "id": "bad.fid-1f", "properties": { "nr": 1 } });
    let page = json!({ "totalFeatures": 1, "features": [feature] });
    assert_eq!(
        lines(
            Api::Wfs,
            WFS,
            &[
                second_row(),
                hits(1),
                ("=0", page),
                no_description(),
                ("=1", features(&[], json!({}))),
                hits(1)
            ]
        ),
        "nr 1"
    );
}

#[test]
fn arcgis_is_read_in_order_across_the_gaps_of_a_spatial_filter() {
    let cut = |ids: &[u32]| features(ids, json!({ "exceededTransferLimit": true }));
    let dialogue = [
        layer(),
        layer_count(3),
        (
            "where=djup&outFields=*&outSR=4326&orderByFields=nr&resultRecordCount=2&f=geojson&resultOffset=0",
            cut(&[1]),
        ),
        ("resultOffset=1", cut(&[1, 2])),
        (
            "resultOffset=3",
            features(&[], json!({ "properties": { "exceededTransferLimit": true } })),
        ),
        ("resultOffset=3", cut(&[])),
        ("resultOffset=5", features(&[3], json!({}))),
        layer_count(3),
    ];
    assert_eq!(lines(Api::ArcGis, &format!("{LAYER}/query?where=djup"), &dialogue), "nr 1 2 3");
}

#[test]
fn arcgis_must_deliver_its_count_and_its_times_become_dates() {
    let page = json!({ "features": [{ "properties": { "nr": 1, "tid": 86_400_000 } }] });
    let whole = [layer(), layer_count(1), ("=0", page.clone()), layer_count(1)];
    assert!(lines(Api::ArcGis, LAYER, &whole).starts_with("nr,tid 1,1970-01-02"));
    let short =
        [layer(), layer_count(2), ("=0", page), ("=1", features(&[], json!({}))), layer_count(2)];
    assert_refused(Api::ArcGis, LAYER, &short, "states 2 rows, but returned 1");
}

#[test]
fn the_digest_ignores_the_order_of_rows_and_nothing_else() {
    let digest = |column, ids: &[u32]| {
        play(Api::OData, "/", &[("", json!({ "value": rows(column, ids) }))]).unwrap().0.digest
    };
    assert_eq!(digest("a", &[1, 2]), digest("a", &[2, 1]));
    for other in [digest("b", &[1, 2]), digest("a", &[1, 3]), digest("a", &[1, 2, 3, 3])] {
        assert_ne!(digest("a", &[1, 2]), other);
    }
}

#[test]
fn cells_that_could_be_misread_are_quoted() {
    let page = json!({ "value": [{ "a": "1,5", "b": "ett \"ord\"", "c": "x;y", "d": "x\ny", "e": null }] });
    let (_, file) = play(Api::OData, "/", &[("", page)]).unwrap();
    assert_eq!(file, "a,b,c,d,e\n\"1,5\",\"ett \"\"ord\"\"\",\"x;y\",\"x\ny\",\n");
}

fn plain(ids: &[u32]) -> Value {
    features(ids, json!({}))
}

#[test]
fn a_wfs_is_sorted_or_asked_in_its_own_version_if_it_must_be() {
    // If the server refuses to page, the pager sorts by a described column, or else tries 1.1.0.
    let refused = ("typeNames=bad&count=1&startIndex=1", json!(400));
    let schema = r#"<schema><sequence><element name="nr" type="xsd:int"/>
        <element name="geom" type="gml:PointPropertyType"/></sequence></schema>"#;
    for (description, first_page) in [
        (json!(schema), "&sortBy=nr&count=1000&startIndex=0"),
        (json!(400), "version=1.1.0&request=GetFeature&typeName=bad&maxFeatures=1000&startIndex=0"),
    ] {
        let dialogue = [
            refused.clone(),
            ("DescribeFeatureType", description),
            second_row(),
            hits(2),
            (first_page, plain(&[1, 2])),
            no_description(),
            ("=2", plain(&[])),
            hits(2),
        ];
        assert_eq!(lines(Api::Wfs, WFS, &dialogue), "nr 1 2");
    }
}

#[test]
fn a_box_keeps_the_version_that_decides_its_axes() {
    let gml = "<FeatureCollection><featureMember><bad><nr>1</nr><geom><Point>\
        <coordinates>18.5,59.5</coordinates></Point></geom></bad></featureMember></FeatureCollection>";
    let first = "BBOX=1,2,3,4&service=WFS&version=1.0.0&request=GetFeature&typeName=bad&maxFeatures=1000&startIndex=0";
    let path = format!("{WFS}&version=1.0.0&BBOX=1,2,3,4");
    let dialogue = |last| [second_row(), (first, json!(gml)), no_description(), ("=1", last)];
    assert!(lines(Api::Wfs, &path, &dialogue(plain(&[]))).contains("[18.5,59.5]"));
    assert_refused(Api::Wfs, &path, &dialogue(json!(gml)), "neither pages nor counts");
}

#[test]
fn a_wfs_that_ignores_the_offset_must_deliver_its_count() {
    let dialogue = |count| {
        [
            second_row(),
            hits(count),
            ("=0", plain(&[1, 2])),
            no_description(),
            ("=2", plain(&[1, 2])),
            ("GetCapabilities", json!(404)),
            hits(count),
        ]
    };
    assert_eq!(lines(Api::Wfs, WFS, &dialogue(2)), "nr 1 2");
    assert_refused(Api::Wfs, WFS, &dialogue(3), "states 3 rows");
}

#[test]
fn a_first_page_of_ogc_features_without_a_link_is_not_taken_for_the_last() {
    let page = |ids: &[u32]| features(ids, json!({ "numberMatched": ids.len() }));
    // A request for one row shows whether `numberMatched` counts the table or only the page.
    let start = [("limit=1000", page(&[1, 2])), no_schema(), ("limit=1", page(&[1]))];
    let rest =
        [("offset=1", page(&[2])), ("limit=1000&offset=2", page(&[3])), ("offset=3", page(&[]))];
    assert_eq!(lines(Api::Features, ITEMS, &[&start[..], &rest].concat()), "nr 1 2 3");

    let unable = [("offset=1", page(&[1])), ("startindex=1", json!(400))];
    assert_refused(Api::Features, ITEMS, &[&start[..], &unable].concat(), "neither pages");

    let counted =
        [start[0].clone(), no_schema(), ("limit=1", features(&[1], json!({ "numberMatched": 2 })))];
    assert_eq!(lines(Api::Features, ITEMS, &counted), "nr 1 2");
}

#[test]
fn arcgis_must_describe_and_count_its_layer() {
    let error = json!({ "error": { "code": 500, "message": "Timed out" } });
    assert_refused(Api::ArcGis, LAYER, &[("f=json", error.clone())], "Timed out");
    assert_refused(Api::ArcGis, LAYER, &[layer(), ("f=json", error)], "Timed out");
    let path = format!("{LAYER}?token=abc");
    assert_refused(Api::ArcGis, &path, &[("/0?token=abc&f=json", json!({}))], "does not describe");
}

#[test]
fn arcgis_without_paging_is_read_by_ids() {
    let mut described = layer();
    described.1["advancedQueryCapabilities"] = json!({ "supportsPagination": false });
    let dialogue = [
        described,
        layer_count(3),
        ("returnIdsOnly=true&f=json", json!({ "objectIds": [9, 1, 4] })),
        ("orderByFields=nr&f=geojson&objectIds=1%2C4", plain(&[1, 4])),
        ("objectIds=9", plain(&[9])),
        layer_count(3),
    ];
    assert_eq!(lines(Api::ArcGis, LAYER, &dialogue), "nr 1 4 9");
}

#[test]
fn arcgis_times_keep_the_day_of_the_layers_zone() {
    // These are midnight in Stockholm on 1 January and 1 July 2025, in milliseconds.
    const NEW_YEAR: u64 = 1_735_686_000_000;
    const JULY: u64 = 1_751_320_800_000;
    let windows = "W. Europe Standard Time";
    let mut described = layer();
    for (zone, time, expected) in [
        (json!({ "timeZoneIANA": "Europe/Stockholm" }), NEW_YEAR, "2025-01-01T00:00:00+01:00"),
        (json!({ "timeZone": windows }), JULY, "2025-07-01T00:00:00+02:00"),
        (
            json!({ "timeZone": windows, "respectsDaylightSaving": false }),
            JULY,
            "2025-06-30T23:00:00+01:00",
        ),
        (json!({ "timeZone": "UTC" }), NEW_YEAR, "2025-01-01T00:00:00+01:00"),
        (json!({ "timeZone": "Turkey Standard Time" }), JULY, "2025-07-01T01:00:00+03:00"),
        (json!({ "timeZone": "Azores Standard Time" }), NEW_YEAR, "2024-12-31T22:00:00-01:00"),
        (json!({ "timeZone": "Russia Time Zone 3" }), JULY, "2025-07-01T02:00:00+04:00"),
        (json!({ "timeZone": "GMT Standard Time" }), JULY, "2025-06-30T23:00:00+01:00"),
        (
            json!({ "timeZoneIANA": "Europe/Provby", "timeZone": windows }),
            JULY,
            "2025-07-01T00:00:00+02:00",
        ),
        (Value::Null, JULY, "2025-07-01T00:00:00+02:00"),
    ] {
        described.1["dateFieldsTimeReference"] = zone;
        for cells in ["properties", "attributes"] {
            let page = json!({ "fields": (cells == "attributes").then(|| &described.1["fields"]), "features": [{ cells: { "tid": time } }] });
            let dialogue = [described.clone(), layer_count(1), ("=0", page), layer_count(1)];
            assert_eq!(lines(Api::ArcGis, LAYER, &dialogue), format!("tid {expected}"));
        }
    }

    described.1["dateFieldsTimeReference"] = json!({ "timeZone": "Provby Standard Time" });
    assert_refused(Api::ArcGis, LAYER, &[described], "time zone is unknown: Provby Standard Time");
}

#[test]
fn odata_may_cap_its_count_and_its_strings_stay_text() {
    let page = json!({ "@odata.count": 1, "value": [{ "del": "1.1", "ton": 1.125 }, { "del": "1.10", "ton": 2.125 }] });
    let (table, file) = play(Api::OData, "/", &[("", page)]).unwrap();
    let tables = read_with(file.as_bytes(), Hint::default(), &[table.schema()]).unwrap();
    let kinds: Vec<_> = tables[0].columns().iter().map(dela_tables::Column::kind).collect();
    assert_eq!((kinds, tables[0].warnings()), (vec![Kind::Text, Kind::Number], &[][..]));
}

#[test]
fn a_link_header_is_followed_for_json_and_csv() {
    for [first, second] in [
        [r#"[{"nr":1,"ort":"A"}]"#, r#"[{"nr":2,"ort":"B"}]"#],
        [r#"{"links":[],"data":[{"nr":1,"ort":"A"}]}"#, r#"{"data":[{"nr":2,"ort":"B"}]}"#],
        ["nr;ort\n1;A\n", "nr;ort\n2;B\n"],
    ] {
        let dialogue = |last| [("/bad", json!([first, "?sida=2"])), ("/bad?sida=2", json!(last))];
        let whole = [&dialogue(second)[..], &[("/bad?sida=3", json!(404))]].concat();
        assert_eq!(lines(Api::Linked, "/bad", &whole), "nr,ort 1,A 2,B");
        for failed in [
            "",
            "Fel, logga in\n",
            "2;B\n3;C\n",
            "nr;ort\n2;",
            "<html></html>",
            r#"[{"nr":2"#,
            r#"{"a":[],"b":[]}"#,
        ] {
            assert_refused(Api::Linked, "/bad", &dialogue(failed), "not a page of rows");
        }
    }
}

#[test]
fn a_pxweb_table_may_repeat_a_label_and_keeps_its_total_as_csv() {
    let description = json!({ "title": "Prov", "variables": [
        { "code": "post", "text": "post", "values": ["0", "1", "2"], "valueTexts": ["Provby", "varav", "varav"] },
        { "code": "tid", "text": "tid", "values": ["0", "1"], "valueTexts": ["2024", "2025"] },
    ] }).to_string();
    let numbers = r#"CHARSET="ANSI";DECIMALS=0;MATRIX="P1";TITLE="Prov";CONTENTS="Antal";STUB="post";HEADING="tid";VALUES("post")="Provby","varav","varav";VALUES("tid")="2024","2025";ELIMINATION("post")="Provby";UNITS="antal";DATA=4 6 1 2 3 4;"#;
    let mut responses = ["{}".to_owned(), description, numbers.replace(';', ";\r\n")].into_iter();
    let mut server = |_: &PageRequest| {
        Ok(PageResponse::new(HOST.to_owned(), None, responses.next().unwrap().into()))
    };
    let task = Task::PxWeb {
        urls: [HOST; 4].map(str::to_owned),
        requests_max: 1,
        format: Some(FileFormat::Csv),
    };
    let table = collect(&task, &mut server, &mut Vec::new()).unwrap();
    assert_eq!(table.rows, 6);
    assert_eq!(table.schema().columns[0].meaning.totals, ["Provby"]);
}
