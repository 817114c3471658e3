//! Lists in JSON, its common deviations, and GeoJSON.

use dela_tables::limits::TABLES_MAX;
use dela_tables::{Hint, read_with};

use super::{assert_refused, lines, remarks, table, tables, warnings};
use crate::warning_codes;

#[test]
fn every_list_is_a_table_and_the_longest_is_first() {
    // The list `links` is longest, but comes last because it is not data.
    let all = tables(
        r#"{"links":[{"a":1},{"a":2},{"a":3},{"a":4}],"badplatser":[{"namn":"Åsa"}],"år":[2024],
            "data":{"vatten":{"prover":[{"temp":18},{"temp":19}]}},"tom":[]}"#,
    );
    let sources: Vec<String> = all.iter().map(|table| table.schema().source).collect();
    assert_eq!(sources, ["data/vatten/prover", "badplatser", "links"]);
    assert_eq!(crate::shown(&all[0]), ["prover", "temp", "18", "19"]);
    assert_eq!(crate::shown(&all[1]), ["badplatser", "namn", "Åsa"]);
    assert!(all.iter().all(|table| table.warnings().is_empty()));
}

#[test]
fn lists_with_the_same_path_get_different_sources() {
    let all = tables(r#"{"a/b":[{"x":1}],"a":{"b":[{"y":2}]}}"#);
    assert_ne!(all[0].schema().source, all[1].schema().source);
}

#[test]
fn a_list_of_column_names_is_not_a_table() {
    let table = table(r#"{"fields":[{"id":"a"},{"id":"b"}],"records":[[1,"x"]]}"#);
    assert_eq!(lines(&table), ["a|b", "1|x"]);
}

/// Returns the message of the warning that a response is partial. `ROWS` stands for two rows.
fn partial(response: &str) -> Option<String> {
    let all = tables(response.replace("ROWS", r#"[{"id":"a","sek":100},{"id":"b","sek":150}]"#));
    let mut warnings = all.iter().flat_map(dela_tables::Table::warnings);
    warnings.find(|it| it.code == "partial-table").map(|it| it.message.english.clone())
}

#[test]
fn a_page_that_states_its_total_is_partial() {
    for response in [
        r#"{"resultCount":250,"offset":0,"limit":2,"results":ROWS,"next":"https://a.example/?_offset=2"}"#,
        r#"{"resultCount":250,"offset":248,"limit":100,"results":ROWS}"#,
        r#"{"type":"FeatureCollection","numberMatched":250,"numberReturned":2,"features":ROWS}"#,
        r#"{"type":"FeatureCollection","totalFeatures":250,"features":ROWS}"#,
        r#"{"success":true,"result":{"records":ROWS,"limit":2,"total":250,"_links":{"next":"/a"}}}"#,
        r#"{"@odata.count":250,"value":ROWS}"#,
        r#"{"d":{"__count":"250","results":ROWS}}"#,
        r#"{"count":250,"next":"https://a.example/?page=2","previous":null,"results":ROWS}"#,
        r#"{"data":ROWS,"meta":{"pagination":{"total":250,"count":2}}}"#,
        r#"{"_embedded":{"invoices":ROWS},"page":{"size":2,"totalElements":250}}"#,
        r#"{"hydra:member":ROWS,"hydra:totalItems":250}"#,
        r#"{"hits":{"total":{"value":250},"max_score":1,"hits":ROWS},"page":1}"#,
        r#"{"invoices":ROWS,"total":250,"skip":0,"limit":2}"#,
        r#"{"total":250,"items":[{"id":"a"},{"id":"b"}]}"#,
    ] {
        assert!(partial(response).is_some_and(|it| it.contains("2 of 250 rows")), "{response}");
    }
}

#[test]
fn a_page_that_only_points_to_others_is_partial() {
    for response in [
        r#"{"features":ROWS,"links":[{"rel":"self","href":"/a"},{"rel":"next","href":"/b"},{}]}"#,
        r#"{"features":ROWS,"numberMatched":"unknown","links":[{"rel":"prev","href":"/a"}]}"#,
        r#"{"value":ROWS,"@odata.nextLink":"Invoices?$skiptoken=2"}"#,
        r#"{"fields":[{"name":"a"},{"name":"b"},{"name":"c"}],"features":ROWS,"exceededTransferLimit":true}"#,
        r#"{"type":"FeatureCollection","features":ROWS,"properties":{"exceededTransferLimit":true}}"#,
        r#"{"result":{"records":ROWS,"limit":2,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":ROWS,"limit":100,"offset":200,"_links":{"next":"/a"}}}"#,
        r#"{"count":2,"values":ROWS,"next_page":"https://a.example/?page=2"}"#,
        r#"{"data":ROWS,"links":{"next":{"href":"https://a.example/2"}}}"#,
        r#"{"items":ROWS,"nextPageToken":"Ck4"}"#,
        r#"{"data":ROWS,"page":1,"next":2}"#,
        r#"{"data":ROWS,"page":1,"total_pages":3}"#,
        r#"{"data":ROWS,"has_more":true}"#,
    ] {
        assert!(partial(response).is_some_and(|it| it.contains("2 rows, and")), "{response}");
    }
}

#[test]
fn a_complete_response_is_not_partial() {
    for response in [
        // The two rows reach the stated total, so the link to a next page does not count.
        r#"{"resultCount":2,"offset":0,"limit":2,"results":ROWS,"next":"https://a.example/?_offset=2"}"#,
        r#"{"result":{"records":ROWS,"limit":2,"total":2,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":ROWS,"limit":100,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":ROWS,"limit":100,"total":3,"total_was_estimated":true}}"#,
        r#"{"features":ROWS,"numberMatched":2,"links":[{"rel":"next","href":"/b"}]}"#,
        r#"{"features":ROWS,"totalFeatures":"unknown","links":[{"rel":"self","href":"/a"}]}"#,
        r#"{"features":ROWS,"exceededTransferLimit":false,"properties":{"total":900}}"#,
        r#"{"count":2,"next":null,"previous":null,"results":ROWS}"#,
        r#"{"data":ROWS,"page":1,"total_pages":1,"next_cursor":"","has_more":false}"#,
        // This total is the sum of the amounts, 100 + 150, and not a count of rows.
        r#"{"total":250,"items":ROWS}"#,
        r#"{"total":9000,"districts":ROWS,"next":"2027-01-01","offset":3600}"#,
        r#"{"totalCount":4,"open":ROWS,"closed":ROWS}"#,
        r#"[{"total":250,"next":"https://a.example/2"}]"#,
    ] {
        assert_eq!(partial(response), None, "{response}");
    }
}

#[test]
fn omitted_content_gives_a_warning() {
    assert_eq!(warning_codes(&table(r#"[{"a":1},7,null]"#)), ["items-left-out"]);
    let lists: Vec<String> =
        (0..3 * TABLES_MAX).map(|n| format!(r#""l{n}":[{{"a":1}}]"#)).collect();
    let all = crate::tables(format!("{{{}}}", lists.join(",")).as_bytes());
    assert_eq!((all.len(), warning_codes(&all[0])), (TABLES_MAX, vec!["tables-left-out"]));
}

#[test]
fn common_deviations_give_the_same_rows_and_a_remark() {
    let first = r#"{"a":"NaN, // ]","b":1}"#;
    let second = r#"{"a":"x\"","b":null}"#;
    let expected = lines(&table(format!("[{first},{second}]")));
    assert_eq!(expected, ["a|b", "NaN, // ]|1", "x\"|"]);
    for file in [
        format!("[{first},{}]", second.replace("null", "NaN")),
        format!("[{first},{},\n]", second.replace("null", "null, ")),
        format!("// Prov\n[{first}, /* två\n rader */ {second} // slut\n]"),
        format!("# Prov\n{{\"rader\":[{first},{second}]}}"),
        format!("```json\r\n[{first},{second}]\r\n```\r\n"),
        format!("{first}\n{}\n", second.replace("null", "NaN")),
    ] {
        let table = table(&file);
        assert_eq!(lines(&table), expected, "{file}");
        assert!(remarks(&table)[0].contains("not strict JSON"), "{file}");
    }
    let infinite = table(r#"[{"a":Infinity},{"a":-Infinity},{"a":-1e-3}]"#);
    assert_eq!(lines(&infinite), ["a", "Infinity", "-Infinity", "-1e-3"]);
}

#[test]
fn an_error_names_its_line_and_cause() {
    for (file, line, cause) in [
        ("\n[{\"a\":1},\n{\"a\":", 3, "cut off"),
        ("[\n{'a':1}]", 2, "single quotation marks"),
        ("/* x\n */[{\"a\":NaN},\n{a:1}]", 3, "lacks quotation marks"),
        ("[{\"a\":1}\n{\"a\":2}]", 2, "comma"),
        ("{\"a\":1}\n{\"a\":2}\n{\"a\":None}\n{\"a\":4}", 3, "not a JSON value"),
    ] {
        let message = assert_refused(file, cause).message.english;
        assert!(message.contains(&format!("at line {line},")), "{message}");
    }
}

#[test]
fn a_comment_above_delimited_text_is_not_json() {
    assert_eq!(lines(&table("// Prov\n[m];Plats\n1;Åsa\n2;Ön\n"))[0], "[m]|Plats");
}

#[test]
fn a_schema_chooses_the_header_of_a_list_of_rows() {
    let file = r#"{"rader":[["a","b"],["Plats","Djup"],["Åsa","djupt"],["Ön","grunt"]]}"#;
    let mut schema = table(file).schema();
    schema.columns.clear();
    schema.dialect.header_rows = Some(vec![2]);
    schema.dialect.first_row = None;
    let read = read_with(file.as_bytes(), Hint::default(), &[schema]).unwrap();
    assert_eq!(lines(&read[0]), ["Plats|Djup", "Åsa|djupt", "Ön|grunt"]);
}

#[test]
fn a_schema_chooses_the_encoding_of_a_named_list() {
    let file = b"{\"orter\":[{\"namn\":\"R\xeega\"}]}";
    let mut schema = table(file).schema();
    for (encoding, name) in [("windows-1257", "Rīga"), ("windows-1252", "Rîga")] {
        schema.dialect.encoding = Some(encoding.to_owned());
        let read = read_with(file, Hint::default(), &[schema.clone()]).unwrap();
        assert_eq!(lines(&read[0]), ["namn", name]);
    }
}

#[test]
fn numbers_in_strings_have_no_known_decimal_mark() {
    assert_eq!(warning_codes(&table(r#"[{"a":1.250},{"a":2.500}]"#)), [""; 0]);
    assert_eq!(warning_codes(&table(r#"[{"a":"1,250"},{"a":"2,500"}]"#)), ["ambiguous-number"]);
}

/// Reads one point at `position`, in a file whose `crs` member is this JSON.
fn geojson(crs: &str, position: &str) -> dela_tables::Table {
    table(format!(
        r#"{{"type":"FeatureCollection","crs":{crs},"features":[{{"type":"Feature",
        "properties":{{"a":1}},"geometry":{{"type":"Point","coordinates":[{position}]}}}}]}}"#
    ))
}

#[test]
fn the_coordinate_system_is_named_by_its_code() {
    let named = |name: &str| format!(r#"{{"type":"name","properties":{{"name":"{name}"}}}}"#);
    for crs in [
        named("urn:ogc:def:crs:EPSG:6.9:3006"),
        named("EPSG:3006"),
        named("http://www.opengis.net/def/crs/EPSG/0/3006"),
        r#"{"type":"EPSG","properties":{"code":3006}}"#.to_owned(),
    ] {
        let table = geojson(&crs, "674032,6580822");
        assert_eq!(remarks(&table), ["The coordinates use EPSG 3006, not WGS 84."], "{crs}");
    }

    assert_eq!(geojson(&named("urn:ogc:def:crs:OGC:1.3:CRS84"), "18,59").notes(), []);
    let other = geojson(&named("urn:ogc:def:crs:EPSG::27700"), "597000,6643000");
    assert!(warnings(&other)[0].contains("EPSG 27700"));
    assert_eq!(warning_codes(&geojson("null", "674032,6580822")), ["coordinate-system"]);
    assert_eq!(warning_codes(&geojson("null", "59,18")), ["coordinate-order"]);
}
