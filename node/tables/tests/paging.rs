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

use crate::{assert_contains, column_kinds, read_with_schema};

const HOST: &str = "https://provby.example";
const WFS: &str = "/wfs?service=WFS&typeName=bad";
const ITEMS: &str = "/collections/bad/items";
const ROWSTORE: &str = "/rowstore/dataset/bad";
const LAYER: &str = "/FeatureServer/0";

/// A response is JSON, a string with any other body, the number of an HTTP error, or a pair of such a
/// string and the next page in the `Link` header.
type Step = (&'static str, Value);

type Dialogue<'a> = &'a [Step];

/// The end that every URL has.
const ANY_URL: &str = "";

/// Collects a table from a server that follows `dialogue`, and returns it with its file as CSV.
#[track_caller]
fn collect_table(
    api: Api,
    path: &str,
    dialogue: Dialogue<'_>,
) -> Result<(Collected, String), Failure> {
    collect_table_as(FileFormat::Csv, api, path, dialogue)
}

#[track_caller]
fn collect_table_as(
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

/// Returns the step that expects a URL with this end, and responds with JSON or another body.
const fn reply(url_end: &'static str, response: Value) -> Step {
    (url_end, response)
}

fn http_error(status: u16) -> Value {
    json!(status)
}

/// Checks that a table fails with the status of a request.
#[track_caller]
fn assert_request_failed(api: Api, path: &str, dialogue: Dialogue<'_>, status: u16) {
    assert_eq!(collect_table(api, path, dialogue).unwrap_err(), Failure::Request(Some(status)));
}

/// Returns the lines of the collected file, without quotes and with spaces between them.
#[track_caller]
fn collected_lines(api: Api, path: &str, dialogue: Dialogue<'_>) -> String {
    collect_table(api, path, dialogue).unwrap().1.replace('"', "").trim().replace('\n', " ")
}

#[track_caller]
fn assert_refused(api: Api, path: &str, dialogue: Dialogue<'_>, expected: &str) {
    let result = collect_table(api, path, dialogue);
    assert!(
        matches!(&result, Err(Failure::Content(reason)) if reason.contains(expected)),
        "{result:?}"
    );
}

fn json_rows(column: &str, ids: &[u32]) -> Value {
    ids.iter().map(|id| json!({ column: id })).collect()
}

/// The number of rows that a page states for its whole table.
#[derive(Clone, Copy)]
struct Total(u32);

/// The position that a page states for its first row.
#[derive(Clone, Copy)]
struct Offset(u32);

fn datastore_page(ids: &[u32], Total(total): Total) -> Value {
    json!({ "success": true, "result": { "records": json_rows("_id", ids), "total": total } })
}

fn rowstore_page(ids: &[u32], Offset(offset): Offset, Total(total): Total) -> Value {
    json!({ "results": json_rows("id", ids), "offset": offset, "resultCount": total })
}

fn odata_page(ids: &[u32], next: Option<&str>) -> Value {
    let mut page = json!({ "value": json_rows("nr", ids) });
    if let Some(next) = next {
        page["@odata.nextLink"] = next.into();
    }
    page
}

fn odata_last_page(ids: &[u32]) -> Value {
    odata_page(ids, None)
}

/// Adds features to the other members of a page.
fn features_with(ids: &[u32], mut page: Value) -> Value {
    let feature = |id| json!({ "type": "Feature", "properties": { "nr": id } });
    page["features"] = ids.iter().map(feature).collect();
    page
}

/// Returns the step in which ArcGIS describes a layer with two rows on a page.
fn describe_layer() -> Step {
    let fields = json!([{ "name": "nr", "type": "esriFieldTypeOID" }, { "name": "tid", "type": "esriFieldTypeDate" }]);
    ("/0?f=json", json!({ "maxRecordCount": 2, "fields": fields }))
}

fn count_layer(count: u32) -> Step {
    ("outSR=4326&returnCountOnly=true&f=json", json!({ "count": count }))
}

/// The request with which the pager finds out that a WFS can page.
fn probe_paging() -> Step {
    ("=1&startIndex=1", features_with(&[2], json!({})))
}

fn no_description() -> Step {
    ("request=DescribeFeatureType", http_error(501))
}

fn no_schema() -> Step {
    ("/collections/bad/schema", http_error(404))
}

/// Returns the step in which a WFS counts its rows.
fn count_wfs(count: u32) -> Step {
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
        reply("?q=sand&limit=1000&sort=namn%2C_id&offset=0", datastore_page(&[1, 2], Total(3))),
        reply("?q=sand&limit=1000&sort=namn%2C_id&offset=2", datastore_page(&[3], Total(3))),
    ];

    assert_eq!(collected_lines(Api::DataStore, path, &dialogue), "_id 1 2 3");
}

#[test]
fn an_estimated_total_does_not_end_the_table() {
    let estimating_two_rows = |ids: &[u32]| {
        let mut page = datastore_page(ids, Total(2));
        page["result"]["total_was_estimated"] = true.into();
        page
    };
    let dialogue = [
        reply("offset=0", estimating_two_rows(&[1, 2])),
        reply("offset=2", estimating_two_rows(&[3])),
        reply("offset=3", estimating_two_rows(&[])),
    ];

    assert_eq!(collected_lines(Api::DataStore, "/", &dialogue), "_id 1 2 3");
}

#[test]
fn an_empty_table_keeps_its_columns() {
    let page = json!({ "result": { "records": [], "fields": [{ "id": "a" }, { "id": "b" }] } });

    assert_eq!(collected_lines(Api::DataStore, "/", &[reply(ANY_URL, page)]), "a,b");
}

/// Returns a DataStore's first page, with rows 1 and 2 of 4, and then this response.
fn two_of_four_rows_and_then(second_response: Value) -> [Step; 2] {
    [reply("offset=0", datastore_page(&[1, 2], Total(4))), reply("offset=2", second_response)]
}

#[test]
fn a_second_page_that_contradicts_the_first_fails_the_whole_table() {
    for (second_page, reason) in [
        (datastore_page(&[], Total(4)), "states 4 rows, but returned 2"),
        (datastore_page(&[], Total(0)), "states 4 rows, but returned 2"),
        (datastore_page(&[3, 4, 5], Total(4)), "states 4 rows, but returned 5"),
        (datastore_page(&[3, 4], Total(5)), "changed from 4 to 5"),
        (datastore_page(&[3], Total(3)), "changed from 4 to 3"),
        (datastore_page(&[1, 2], Total(4)), "repeats earlier rows"),
        (datastore_page(&[2, 3], Total(4)), "repeats earlier rows"),
    ] {
        assert_refused(Api::DataStore, "/", &two_of_four_rows_and_then(second_page), reason);
    }
}

#[test]
fn a_second_response_that_is_no_page_fails_the_whole_table() {
    for (response, reason) in [
        (json!({ "error": { "message": "Access denied" } }), "error: Access denied"),
        (json!("<ExceptionReport>No layer</ExceptionReport>"), "error: No layer"),
        (json!("<html><body>Logga in</body></html>"), "not a page of rows"),
        (json!(r#"{"result":{"records":[{"_id":3},{"_"#), "not a page of rows"),
        (json!({ "result": { "records": [3, 4] } }), "not a page of rows"),
    ] {
        assert_refused(Api::DataStore, "/", &two_of_four_rows_and_then(response), reason);
    }
}

#[test]
fn an_http_error_on_the_second_page_fails_the_whole_table() {
    for status in [400, 404, 500] {
        assert_request_failed(
            Api::DataStore,
            "/",
            &two_of_four_rows_and_then(http_error(status)),
            status,
        );
    }
}

/// Returns the step in which RowStore states that a table is ready, with so many rows.
fn rowstore_info(rows: u32) -> Step {
    let ready = 3;
    reply("/bad/info", json!({ "status": ready, "rowcount": rows }))
}

#[test]
fn a_filtered_rowstore_table_may_have_equal_pages() {
    let dialogue = [
        rowstore_info(90),
        reply("_limit=1000&_offset=0", rowstore_page(&[7, 7], Offset(0), Total(4))),
        reply("_offset=2", rowstore_page(&[7, 7], Offset(2), Total(4))),
        rowstore_info(90),
    ];

    assert_eq!(
        collected_lines(Api::RowStore, &format!("{ROWSTORE}?id=7"), &dialogue),
        "id 7 7 7 7"
    );
}

#[test]
fn rowstore_must_obey_the_offset() {
    let first_page = rowstore_page(&[7, 7], Offset(0), Total(4));
    let dialogue = [
        rowstore_info(4),
        reply("_limit=1000&_offset=0", first_page.clone()),
        reply("_offset=2", first_page),
    ];

    assert_refused(Api::RowStore, ROWSTORE, &dialogue, "repeats");
}

#[test]
fn a_rowstore_table_must_keep_its_size_while_it_is_read() {
    for rows_afterwards in [3, 5] {
        let dialogue = [
            rowstore_info(4),
            reply("_limit=1000&_offset=0", rowstore_page(&[7, 7], Offset(0), Total(4))),
            reply("_offset=2", rowstore_page(&[7, 7], Offset(2), Total(4))),
            rowstore_info(rows_afterwards),
        ];

        assert_refused(Api::RowStore, ROWSTORE, &dialogue, "changed from 4");
    }
}

#[test]
fn a_rowstore_table_that_is_loading_is_refused() {
    for loading_status in [2, 4] {
        let dialogue = [reply("/info", json!({ "status": loading_status }))];

        assert_refused(Api::RowStore, ROWSTORE, &dialogue, "loading");
    }
}

#[test]
fn a_limit_that_rowstore_ignores_is_lowered_until_it_is_obeyed() {
    let page_of = |ids: std::ops::Range<u32>| {
        let mut page = rowstore_page(&Vec::from_iter(ids.clone()), Offset(ids.start), Total(700));
        page["limit"] = ids.len().into();
        page
    };
    // The server sends 100 rows whenever the requested limit is too high.
    let dialogue = [
        rowstore_info(700),
        reply("?_limit=1000&_offset=0", page_of(0..100)),
        reply("?_limit=500&_offset=100", page_of(100..200)),
        reply("?_limit=250&_offset=200", page_of(200..450)),
        reply("?_limit=250&_offset=450", page_of(450..700)),
        rowstore_info(700),
    ];

    let (table, _) = collect_table(Api::RowStore, ROWSTORE, &dialogue).unwrap();

    assert_eq!(table.rows, 700);
}

#[test]
fn rowstore_may_lack_the_count() {
    let no_info = reply("/info", http_error(404));
    let only_page = reply("offset=0", rowstore_page(&[1], Offset(0), Total(1)));

    assert_eq!(
        collected_lines(Api::RowStore, ROWSTORE, &[no_info.clone(), only_page, no_info]),
        "id 1"
    );
}

#[test]
fn a_count_that_fails_temporarily_fails_the_table() {
    for status in [429, 500, 503] {
        assert_request_failed(
            Api::RowStore,
            ROWSTORE,
            &[reply("/info", http_error(status))],
            status,
        );
    }
}

#[test]
fn links_are_followed_past_empty_pages_and_stay_on_https() {
    let path = "/bad?$filter=a&%24top=1&$skip=9";
    let with_new_column = json!({ "value": [{ "@odata.etag": "x", "nr": 2, "ny": 5 }] });
    // The URL's own paging is dropped, and so is the count when the server refuses it.
    let dialogue = [
        reply("/bad?$filter=a&$count=true", http_error(501)),
        reply("/bad?$filter=a", odata_page(&[1], Some("bad?page=2"))),
        reply("/bad?page=2", odata_page(&[], Some("http://provby.example/3"))),
        reply("https://provby.example/3", with_new_column),
    ];

    assert_eq!(collected_lines(Api::OData, path, &dialogue), "nr,ny 1, 2,5");
}

#[test]
fn a_link_must_not_loop_or_leave_the_server() {
    for (link, expected) in [
        ("/bad?$count=true", "an earlier page"),
        ("https://annan.example/2", "another host"),
        ("https://provby.example:8443/2", "another host"),
    ] {
        let dialogue = [reply(ANY_URL, odata_page(&[1], Some(link)))];

        assert_refused(Api::OData, "/bad", &dialogue, expected);
    }
}

fn empty_linked_pages(count: u32) -> Vec<Step> {
    (0..count).map(|number| reply(ANY_URL, odata_page(&[], Some(&format!("/{number}"))))).collect()
}

#[test]
fn more_than_fifty_empty_pages_in_a_row_are_refused() {
    assert_refused(Api::OData, "/bad", &empty_linked_pages(51), "pages loop");
}

#[test]
fn a_page_with_rows_resets_the_count_of_empty_pages() {
    let mut dialogue = empty_linked_pages(51);
    dialogue.insert(50, reply(ANY_URL, odata_page(&[1], Some("/99"))));
    dialogue.push(reply(ANY_URL, odata_last_page(&[2])));

    assert_eq!(collected_lines(Api::OData, "/bad", &dialogue), "nr 1 2");
}

#[test]
fn odata_must_deliver_its_count() {
    let short = json!({ "@odata.count": 2, "value": json_rows("nr", &[1]) });

    assert_refused(Api::OData, "/bad", &[reply(ANY_URL, short)], "states 2 rows, but returned 1");
}

/// Returns a page of a collection of two features, with a link to `next` as JSON and others as decoys.
fn page_of_two_linking_to(ids: &[u32], next: &str) -> Value {
    let links = json!([
        { "rel": "self", "type": "application/geo+json", "href": "/self" },
        { "rel": "next", "type": "text/html", "href": "/html" },
        { "rel": "next", "type": "application/geo+json", "href": next },
    ]);
    features_with(ids, json!({ "numberMatched": 2, "links": links }))
}

#[test]
fn ogc_features_follow_the_json_link_until_the_total_is_reached() {
    let path = format!("{ITEMS}?bbox=1&f=html&offset=9&startindex=9&crs=3006");
    // The URL keeps only its filter, and the limit is dropped when the server refuses it.
    let dialogue = [
        reply("/items?bbox=1&f=json&limit=1000", http_error(400)),
        reply("/items?bbox=1&f=json", page_of_two_linking_to(&[1], "/2")),
        reply("/bad/schema?f=json", http_error(404)),
        reply("/2", page_of_two_linking_to(&[], "/3")),
        reply("/3", page_of_two_linking_to(&[2], "/4")),
        reply("/4", page_of_two_linking_to(&[], "/5")),
    ];

    assert_eq!(collected_lines(Api::Features, &path, &dialogue), "nr 1 2");
}

#[test]
fn ogc_features_without_a_link_must_deliver_their_total() {
    let dialogue = [reply(ANY_URL, features_of_total(&[1], Total(2))), no_schema()];

    assert_refused(Api::Features, ITEMS, &dialogue, "states 2 rows, but returned 1");
}

#[test]
fn the_count_of_a_wfs_is_a_lower_bound() {
    let page = |ids: &[u32]| features_with(ids, json!({ "numberMatched": "unknown" }));
    let first_query =
        "?service=WFS&version=2.0.0&request=GetFeature&typeNames=bad&count=1000&startIndex=0";
    let three_rows_counted_as = |count| {
        [
            probe_paging(),
            count_wfs(count),
            reply(first_query, page(&[1, 2])),
            no_description(),
            reply("startIndex=2", page(&[3])),
            reply("startIndex=3", page(&[])),
            count_wfs(count),
        ]
    };

    let path = format!("{WFS}&MAXFEATURES=1");
    assert_eq!(collected_lines(Api::Wfs, &path, &three_rows_counted_as(2)), "nr 1 2 3");
    assert_refused(Api::Wfs, WFS, &three_rows_counted_as(4), "states 4 rows, but returned 3");
}

#[test]
fn the_total_of_a_wfs_may_rise_on_the_second_page() {
    // GeoServer states a layer's limit as its total, until the second page.
    let dialogue = [
        probe_paging(),
        count_wfs(2),
        reply("startIndex=0", features_of_total(&[1, 2], Total(2))),
        no_description(),
        reply("startIndex=2", features_of_total(&[3], Total(3))),
        count_wfs(2),
    ];

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1 2 3");
}

#[test]
fn the_ids_that_geoserver_invents_are_left_out() {
    let feature = json!({ "id": "bad.fid-1f", "properties": { "nr": 1 } });
    let dialogue = [
        probe_paging(),
        count_wfs(1),
        reply("startIndex=0", json!({ "totalFeatures": 1, "features": [feature] })),
        no_description(),
        reply("startIndex=1", feature_page_of(&[])),
        count_wfs(1),
    ];

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1");
}

#[test]
fn arcgis_is_read_in_order_across_the_gaps_of_a_spatial_filter() {
    let has_more = json!({ "exceededTransferLimit": true });
    let page_with_more = |ids: &[u32]| features_with(ids, has_more.clone());
    let first_query = "where=djup&outFields=*&outSR=4326&orderByFields=nr\
        &resultRecordCount=2&f=geojson&resultOffset=0";
    // A page holds two rows. A short page that is not the last is requested again from its end,
    // and a page that stays empty is skipped.
    let dialogue = [
        describe_layer(),
        count_layer(3),
        reply(first_query, page_with_more(&[1])),
        reply("resultOffset=1", page_with_more(&[1, 2])),
        reply("resultOffset=3", features_with(&[], json!({ "properties": has_more }))),
        reply("resultOffset=3", page_with_more(&[])),
        reply("resultOffset=5", feature_page_of(&[3])),
        count_layer(3),
    ];

    assert_eq!(
        collected_lines(Api::ArcGis, &format!("{LAYER}/query?where=djup"), &dialogue),
        "nr 1 2 3"
    );
}

fn one_feature_on_2_january_1970() -> Step {
    reply(
        "resultOffset=0",
        json!({ "features": [{ "properties": { "nr": 1, "tid": 86_400_000 } }] }),
    )
}

#[test]
fn arcgis_times_become_dates() {
    let dialogue =
        [describe_layer(), count_layer(1), one_feature_on_2_january_1970(), count_layer(1)];

    assert!(collected_lines(Api::ArcGis, LAYER, &dialogue).starts_with("nr,tid 1,1970-01-02"));
}

#[test]
fn arcgis_must_deliver_its_count() {
    let dialogue = [
        describe_layer(),
        count_layer(2),
        one_feature_on_2_january_1970(),
        reply("resultOffset=1", feature_page_of(&[])),
        count_layer(2),
    ];

    assert_refused(Api::ArcGis, LAYER, &dialogue, "states 2 rows, but returned 1");
}

/// Collects an OData table that has only this page.
fn collect_single_page(page: Value) -> (Collected, String) {
    collect_table(Api::OData, "/", &[reply(ANY_URL, page)]).unwrap()
}

#[test]
fn the_digest_ignores_the_order_of_rows_and_nothing_else() {
    let digest = |column, ids: &[u32]| {
        let (table, _) = collect_single_page(json!({ "value": json_rows(column, ids) }));
        table.digest
    };
    let original = digest("a", &[1, 2]);

    assert_eq!(digest("a", &[2, 1]), original);
    assert_ne!(digest("b", &[1, 2]), original);
    assert_ne!(digest("a", &[1, 3]), original);
    assert_ne!(digest("a", &[1, 2, 3, 3]), original);
}

#[test]
fn cells_that_could_be_misread_are_quoted() {
    let row = json!({ "a": "1,5", "b": "ett \"ord\"", "c": "x;y", "d": "x\ny", "e": null });

    let (_, file) = collect_single_page(json!({ "value": [row] }));

    assert_eq!(file, "a,b,c,d,e\n\"1,5\",\"ett \"\"ord\"\"\",\"x;y\",\"x\ny\",\n");
}

fn feature_page_of(ids: &[u32]) -> Value {
    features_with(ids, json!({}))
}

fn features_of_total(ids: &[u32], Total(total): Total) -> Value {
    features_with(ids, json!({ "numberMatched": total }))
}

/// Returns a WFS of two rows that refuses to page at first, and then gives this description.
fn wfs_that_pages_on_second_try(description: Value, first_page_url: &'static str) -> [Step; 8] {
    [
        reply("typeNames=bad&count=1&startIndex=1", http_error(400)),
        reply("DescribeFeatureType", description),
        probe_paging(),
        count_wfs(2),
        reply(first_page_url, feature_page_of(&[1, 2])),
        no_description(),
        reply("startIndex=2", feature_page_of(&[])),
        count_wfs(2),
    ]
}

#[test]
fn a_wfs_that_refuses_to_page_is_sorted_by_a_described_column() {
    let schema = r#"<schema><sequence><element name="nr" type="xsd:int"/>
        <element name="geom" type="gml:PointPropertyType"/></sequence></schema>"#;
    let dialogue =
        wfs_that_pages_on_second_try(json!(schema), "&sortBy=nr&count=1000&startIndex=0");

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1 2");
}

#[test]
fn a_wfs_that_refuses_to_page_and_to_describe_is_queried_in_version_1_1() {
    let first_page_url =
        "version=1.1.0&request=GetFeature&typeName=bad&maxFeatures=1000&startIndex=0";
    let dialogue = wfs_that_pages_on_second_try(http_error(400), first_page_url);

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1 2");
}

const GML_POINT_AT_18_5_AND_59_5: &str = "<FeatureCollection><featureMember><bad><nr>1</nr><geom><Point>\
        <coordinates>18.5,59.5</coordinates></Point></geom></bad></featureMember></FeatureCollection>";

/// Returns the path of a query for a box in WFS 1.0.0, and a server with one point and this second page.
fn wfs_1_0_with_box(second_page: Value) -> (String, [Step; 4]) {
    let first = "BBOX=1,2,3,4&service=WFS&version=1.0.0&request=GetFeature&typeName=bad&maxFeatures=1000&startIndex=0";
    let path = format!("{WFS}&version=1.0.0&BBOX=1,2,3,4");
    let first_page = reply(first, json!(GML_POINT_AT_18_5_AND_59_5));
    (path, [probe_paging(), first_page, no_description(), reply("startIndex=1", second_page)])
}

#[test]
fn a_box_keeps_the_version_that_decides_its_axes() {
    let (path, dialogue) = wfs_1_0_with_box(feature_page_of(&[]));

    assert_contains(&collected_lines(Api::Wfs, &path, &dialogue), "[18.5,59.5]");
}

#[test]
fn a_wfs_1_0_that_repeats_its_first_page_is_refused() {
    let (path, dialogue) = wfs_1_0_with_box(json!(GML_POINT_AT_18_5_AND_59_5));

    assert_refused(Api::Wfs, &path, &dialogue, "neither pages nor counts");
}

#[test]
fn a_wfs_that_ignores_the_offset_must_deliver_its_count() {
    let two_rows_counted_as = |count| {
        [
            probe_paging(),
            count_wfs(count),
            reply("startIndex=0", feature_page_of(&[1, 2])),
            no_description(),
            reply("startIndex=2", feature_page_of(&[1, 2])),
            reply("GetCapabilities", http_error(404)),
            count_wfs(count),
        ]
    };

    assert_eq!(collected_lines(Api::Wfs, WFS, &two_rows_counted_as(2)), "nr 1 2");
    assert_refused(Api::Wfs, WFS, &two_rows_counted_as(3), "states 3 rows");
}

#[test]
fn ogc_features_without_links_are_paged_by_offset_if_their_total_counts_only_the_page() {
    // A request for one row shows that the total counts only the page.
    let dialogue = [
        reply("limit=1000", features_of_total(&[1, 2], Total(2))),
        no_schema(),
        reply("limit=1", features_of_total(&[1], Total(1))),
        reply("offset=1", features_of_total(&[2], Total(1))),
        reply("limit=1000&offset=2", features_of_total(&[3], Total(1))),
        reply("offset=3", features_of_total(&[], Total(0))),
    ];

    assert_eq!(collected_lines(Api::Features, ITEMS, &dialogue), "nr 1 2 3");
}

#[test]
fn ogc_features_that_neither_count_the_table_nor_obey_an_offset_are_refused() {
    let dialogue = [
        reply("limit=1000", features_of_total(&[1, 2], Total(2))),
        no_schema(),
        reply("limit=1", features_of_total(&[1], Total(1))),
        reply("offset=1", features_of_total(&[1], Total(1))),
        reply("startindex=1", http_error(400)),
    ];

    assert_refused(Api::Features, ITEMS, &dialogue, "neither pages");
}

#[test]
fn one_page_of_ogc_features_is_whole_if_its_total_counts_the_table() {
    let dialogue = [
        reply("limit=1000", features_of_total(&[1, 2], Total(2))),
        no_schema(),
        reply("limit=1", features_of_total(&[1], Total(2))),
    ];

    assert_eq!(collected_lines(Api::Features, ITEMS, &dialogue), "nr 1 2");
}

#[test]
fn an_error_in_the_description_or_count_of_a_layer_is_quoted() {
    let error = json!({ "error": { "code": 500, "message": "Timed out" } });
    assert_refused(Api::ArcGis, LAYER, &[("f=json", error.clone())], "Timed out");
    assert_refused(Api::ArcGis, LAYER, &[describe_layer(), ("f=json", error)], "Timed out");
}

#[test]
fn an_empty_description_of_a_layer_is_refused() {
    let path = format!("{LAYER}?token=abc");
    assert_refused(Api::ArcGis, &path, &[("/0?token=abc&f=json", json!({}))], "does not describe");
}

#[test]
fn arcgis_without_paging_is_read_by_ids() {
    // The layer allows two rows in each response.
    let (url, mut description) = describe_layer();
    description["advancedQueryCapabilities"] = json!({ "supportsPagination": false });
    let dialogue = [
        reply(url, description),
        count_layer(3),
        reply("returnIdsOnly=true&f=json", json!({ "objectIds": [9, 1, 4] })),
        reply("orderByFields=nr&f=geojson&objectIds=1%2C4", feature_page_of(&[1, 4])),
        reply("objectIds=9", feature_page_of(&[9])),
        count_layer(3),
    ];

    assert_eq!(collected_lines(Api::ArcGis, LAYER, &dialogue), "nr 1 4 9");
}

// These are midnight in Stockholm on 1 January and 1 July 2025, in milliseconds.
const NEW_YEAR_IN_STOCKHOLM: u64 = 1_735_686_000_000;
const JULY_IN_STOCKHOLM: u64 = 1_751_320_800_000;

fn describe_layer_in_zone(zone: &Value) -> Step {
    let (url, mut description) = describe_layer();
    description["dateFieldsTimeReference"] = zone.clone();
    reply(url, description)
}

/// Checks how a time is written, when it comes as GeoJSON and when it comes as Esri's own JSON.
#[track_caller]
fn assert_time_in_zone(zone: &Value, time: u64, expected: &str) {
    let described = describe_layer_in_zone(zone);
    let geojson = json!({ "fields": null, "features": [{ "properties": { "tid": time } }] });
    let esri =
        json!({ "fields": described.1["fields"], "features": [{ "attributes": { "tid": time } }] });
    for page in [geojson, esri] {
        let dialogue = [described.clone(), count_layer(1), reply("=0", page), count_layer(1)];
        assert_eq!(collected_lines(Api::ArcGis, LAYER, &dialogue), format!("tid {expected}"));
    }
}

#[test]
fn arcgis_times_are_written_in_the_layers_windows_zone() {
    for (zone, time, expected) in [
        ("W. Europe Standard Time", JULY_IN_STOCKHOLM, "2025-07-01T00:00:00+02:00"),
        ("Turkey Standard Time", JULY_IN_STOCKHOLM, "2025-07-01T01:00:00+03:00"),
        ("Azores Standard Time", NEW_YEAR_IN_STOCKHOLM, "2024-12-31T22:00:00-01:00"),
        ("Russia Time Zone 3", JULY_IN_STOCKHOLM, "2025-07-01T02:00:00+04:00"),
        ("GMT Standard Time", JULY_IN_STOCKHOLM, "2025-06-30T23:00:00+01:00"),
    ] {
        assert_time_in_zone(&json!({ "timeZone": zone }), time, expected);
    }
}

#[test]
fn arcgis_times_are_written_in_the_layers_iana_zone_if_it_is_known() {
    let known = json!({ "timeZoneIANA": "Europe/Stockholm" });
    let unknown = json!({ "timeZoneIANA": "Europe/Provby", "timeZone": "W. Europe Standard Time" });

    assert_time_in_zone(&known, NEW_YEAR_IN_STOCKHOLM, "2025-01-01T00:00:00+01:00");
    assert_time_in_zone(&unknown, JULY_IN_STOCKHOLM, "2025-07-01T00:00:00+02:00");
}

#[test]
fn a_layer_may_ignore_summer_time() {
    let zone = json!({ "timeZone": "W. Europe Standard Time", "respectsDaylightSaving": false });

    assert_time_in_zone(&zone, JULY_IN_STOCKHOLM, "2025-06-30T23:00:00+01:00");
}

#[test]
fn arcgis_times_in_utc_or_without_a_zone_are_written_in_swedish_time() {
    assert_time_in_zone(
        &json!({ "timeZone": "UTC" }),
        NEW_YEAR_IN_STOCKHOLM,
        "2025-01-01T00:00:00+01:00",
    );
    assert_time_in_zone(&Value::Null, JULY_IN_STOCKHOLM, "2025-07-01T00:00:00+02:00");
}

#[test]
fn a_layer_in_an_unknown_zone_is_refused() {
    let dialogue = [describe_layer_in_zone(&json!({ "timeZone": "Provby Standard Time" }))];

    assert_refused(Api::ArcGis, LAYER, &dialogue, "time zone is unknown: Provby Standard Time");
}

#[test]
fn odata_may_cap_its_count_and_its_strings_stay_text() {
    let two_rows = json!([{ "del": "1.1", "ton": 1.125 }, { "del": "1.10", "ton": 2.125 }]);

    let (collected, file) = collect_single_page(json!({ "@odata.count": 1, "value": two_rows }));

    let table = read_with_schema(&file, collected.schema());
    assert_eq!(column_kinds(&table), [Kind::Text, Kind::Number]);
    assert_eq!(table.warnings(), []);
}

/// The same two pages as a JSON list, as a list in an object, and as CSV.
const PAGES_IN_THREE_FORMATS: [[&str; 2]; 3] = [
    [r#"[{"nr":1,"ort":"A"}]"#, r#"[{"nr":2,"ort":"B"}]"#],
    [r#"{"links":[],"data":[{"nr":1,"ort":"A"}]}"#, r#"{"data":[{"nr":2,"ort":"B"}]}"#],
    ["nr;ort\n1;A\n", "nr;ort\n2;B\n"],
];

fn with_link_header(body: &str, next: &str) -> Value {
    json!([body, next])
}

#[test]
fn a_link_header_is_followed_for_json_and_csv() {
    // The first page has the row "1,A", and the second "2,B".
    for [first, second] in PAGES_IN_THREE_FORMATS {
        let dialogue = [
            reply("/bad", with_link_header(first, "?sida=2")),
            reply("/bad?sida=2", json!(second)),
            reply("/bad?sida=3", http_error(404)),
        ];

        assert_eq!(collected_lines(Api::Linked, "/bad", &dialogue), "nr,ort 1,A 2,B");
    }
}

#[test]
fn a_link_header_that_leads_to_something_other_than_rows_fails_the_table() {
    for [first, _] in PAGES_IN_THREE_FORMATS {
        for failed in [
            "",
            "Fel, logga in\n",
            "2;B\n3;C\n",
            "nr;ort\n2;",
            "<html></html>",
            r#"[{"nr":2"#,
            r#"{"a":[],"b":[]}"#,
        ] {
            let dialogue = [
                reply("/bad", with_link_header(first, "?sida=2")),
                reply("/bad?sida=2", json!(failed)),
            ];

            assert_refused(Api::Linked, "/bad", &dialogue, "not a page of rows");
        }
    }
}

fn pxweb_task_for_csv(requests_max: usize) -> Task {
    Task::PxWeb { urls: [HOST; 4].map(str::to_owned), requests_max, format: Some(FileFormat::Csv) }
}

#[test]
fn a_pxweb_table_may_repeat_a_label_and_keeps_its_total_as_csv() {
    let description = json!({ "title": "Prov", "variables": [
        { "code": "post", "text": "post", "values": ["0", "1", "2"],
          "valueTexts": ["Provby", "varav", "varav"] },
        { "code": "tid", "text": "tid", "values": ["0", "1"], "valueTexts": ["2024", "2025"] },
    ] });
    let px_file = concat!(
        r#"CHARSET="ANSI";DECIMALS=0;MATRIX="P1";TITLE="Prov";CONTENTS="Antal";"#,
        r#"STUB="post";HEADING="tid";VALUES("post")="Provby","varav","varav";"#,
        r#"VALUES("tid")="2024","2025";ELIMINATION("post")="Provby";UNITS="antal";"#,
        "DATA=4 6 1 2 3 4;",
    );
    let empty_config = "{}".to_owned();
    let mut responses =
        [empty_config, description.to_string(), px_file.replace(';', ";\r\n")].into_iter();
    let mut server = |_: &PageRequest| {
        Ok(PageResponse::new(HOST.to_owned(), None, responses.next().unwrap().into()))
    };

    let table = collect(&pxweb_task_for_csv(1), &mut server, &mut Vec::new()).unwrap();

    assert_eq!(table.rows, 6);
    assert_eq!(table.schema().columns[0].meaning.totals, ["Provby"]);
}
