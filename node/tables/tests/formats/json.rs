//! Lists in JSON, its common deviations, and GeoJSON.

use dela_tables::limits::TABLES_MAX;

use super::{assert_refused, read_all_tables, read_single_table, remarks};
use crate::{
    assert_contains, header_and_rows, read_tables, read_with_schema, table_sources,
    title_header_and_rows, warning_codes, warning_messages,
};

#[test]
fn every_list_of_objects_is_a_table_with_the_longest_data_first() {
    let tables = read_all_tables(
        r#"{
            "links": [{"a":1}, {"a":2}, {"a":3}, {"a":4}],
            "badplatser": [{"namn":"Åsa"}],
            "år": [2024],
            "data": {"vatten": {"prover": [{"temp":18}, {"temp":19}]}},
            "tom": []
        }"#,
    );

    // The list `links` is longest, but comes last because it is not data.
    assert_eq!(table_sources(&tables), ["data/vatten/prover", "badplatser", "links"]);
    assert_eq!(title_header_and_rows(&tables[0]), ["prover", "temp", "18", "19"]);
    assert_eq!(title_header_and_rows(&tables[1]), ["badplatser", "namn", "Åsa"]);
    assert!(tables.iter().all(|table| table.warnings().is_empty()));
}

#[test]
fn lists_with_the_same_path_get_different_sources() {
    let all = read_all_tables(r#"{"a/b":[{"x":1}],"a":{"b":[{"y":2}]}}"#);
    assert_ne!(all[0].schema().source, all[1].schema().source);
}

#[test]
fn a_list_of_column_names_is_not_a_table() {
    let table = read_single_table(r#"{"fields":[{"id":"a"},{"id":"b"}],"records":[[1,"x"]]}"#);
    assert_eq!(header_and_rows(&table), ["a|b", "1|x"]);
}

/// Returns the message of the warning that a response is partial. `TWO_ROWS` stands for two rows.
fn partial_warning(response: &str) -> Option<String> {
    let all = read_all_tables(
        response.replace("TWO_ROWS", r#"[{"id":"a","sek":100},{"id":"b","sek":150}]"#),
    );
    let mut warnings = all.iter().flat_map(dela_tables::Table::warnings);
    warnings
        .find(|warning| warning.code == "partial-table")
        .map(|warning| warning.message.english.clone())
}

#[test]
fn a_page_that_states_its_total_is_partial() {
    for response in [
        r#"{"resultCount":250,"offset":0,"limit":2,"results":TWO_ROWS,"next":"https://a.example/?_offset=2"}"#,
        r#"{"resultCount":250,"offset":248,"limit":100,"results":TWO_ROWS}"#,
        r#"{"type":"FeatureCollection","numberMatched":250,"numberReturned":2,"features":TWO_ROWS}"#,
        r#"{"type":"FeatureCollection","totalFeatures":250,"features":TWO_ROWS}"#,
        r#"{"success":true,"result":{"records":TWO_ROWS,"limit":2,"total":250,"_links":{"next":"/a"}}}"#,
        r#"{"@odata.count":250,"value":TWO_ROWS}"#,
        r#"{"d":{"__count":"250","results":TWO_ROWS}}"#,
        r#"{"count":250,"next":"https://a.example/?page=2","previous":null,"results":TWO_ROWS}"#,
        r#"{"data":TWO_ROWS,"meta":{"pagination":{"total":250,"count":2}}}"#,
        r#"{"_embedded":{"invoices":TWO_ROWS},"page":{"size":2,"totalElements":250}}"#,
        r#"{"hydra:member":TWO_ROWS,"hydra:totalItems":250}"#,
        r#"{"hits":{"total":{"value":250},"max_score":1,"hits":TWO_ROWS},"page":1}"#,
        r#"{"invoices":TWO_ROWS,"total":250,"skip":0,"limit":2}"#,
        r#"{"total":250,"items":[{"id":"a"},{"id":"b"}]}"#,
    ] {
        assert_contains(&partial_warning(response).expect(response), "2 of 250 rows");
    }
}

#[test]
fn a_page_that_only_points_to_others_is_partial() {
    for response in [
        r#"{"features":TWO_ROWS,"links":[{"rel":"self","href":"/a"},{"rel":"next","href":"/b"},{}]}"#,
        r#"{"features":TWO_ROWS,"numberMatched":"unknown","links":[{"rel":"prev","href":"/a"}]}"#,
        r#"{"value":TWO_ROWS,"@odata.nextLink":"Invoices?$skiptoken=2"}"#,
        r#"{"fields":[{"name":"a"},{"name":"b"},{"name":"c"}],"features":TWO_ROWS,"exceededTransferLimit":true}"#,
        r#"{"type":"FeatureCollection","features":TWO_ROWS,"properties":{"exceededTransferLimit":true}}"#,
        r#"{"result":{"records":TWO_ROWS,"limit":2,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":TWO_ROWS,"limit":100,"offset":200,"_links":{"next":"/a"}}}"#,
        r#"{"count":2,"values":TWO_ROWS,"next_page":"https://a.example/?page=2"}"#,
        r#"{"data":TWO_ROWS,"links":{"next":{"href":"https://a.example/2"}}}"#,
        r#"{"items":TWO_ROWS,"nextPageToken":"Ck4"}"#,
        r#"{"data":TWO_ROWS,"page":1,"next":2}"#,
        r#"{"data":TWO_ROWS,"page":1,"total_pages":3}"#,
        r#"{"data":TWO_ROWS,"has_more":true}"#,
    ] {
        assert_contains(&partial_warning(response).expect(response), "2 rows, and");
    }
}

#[test]
fn a_complete_response_is_not_partial() {
    for response in [
        // The two rows reach the stated total, so the link to a next page does not count.
        r#"{"resultCount":2,"offset":0,"limit":2,"results":TWO_ROWS,"next":"https://a.example/?_offset=2"}"#,
        r#"{"result":{"records":TWO_ROWS,"limit":2,"total":2,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":TWO_ROWS,"limit":100,"_links":{"next":"/a"}}}"#,
        r#"{"result":{"records":TWO_ROWS,"limit":100,"total":3,"total_was_estimated":true}}"#,
        r#"{"features":TWO_ROWS,"numberMatched":2,"links":[{"rel":"next","href":"/b"}]}"#,
        r#"{"features":TWO_ROWS,"totalFeatures":"unknown","links":[{"rel":"self","href":"/a"}]}"#,
        r#"{"features":TWO_ROWS,"exceededTransferLimit":false,"properties":{"total":900}}"#,
        r#"{"count":2,"next":null,"previous":null,"results":TWO_ROWS}"#,
        r#"{"data":TWO_ROWS,"page":1,"total_pages":1,"next_cursor":"","has_more":false}"#,
        // This total is the sum of the amounts, 100 + 150, and not a count of rows.
        r#"{"total":250,"items":TWO_ROWS}"#,
        r#"{"total":9000,"districts":TWO_ROWS,"next":"2027-01-01","offset":3600}"#,
        r#"{"totalCount":4,"open":TWO_ROWS,"closed":TWO_ROWS}"#,
        r#"[{"total":250,"next":"https://a.example/2"}]"#,
    ] {
        assert_eq!(partial_warning(response), None, "{response}");
    }
}

#[test]
fn items_that_are_not_objects_are_left_out_with_a_warning() {
    assert_eq!(warning_codes(&read_single_table(r#"[{"a":1},7,null]"#)), ["items-left-out"]);
}

#[test]
fn lists_beyond_the_limit_are_left_out_with_a_warning() {
    let lists: Vec<String> =
        (0..3 * TABLES_MAX).map(|n| format!(r#""l{n}":[{{"a":1}}]"#)).collect();

    let tables = read_tables(&format!("{{{}}}", lists.join(",")));

    assert_eq!(tables.len(), TABLES_MAX);
    assert_eq!(warning_codes(&tables[0]), ["tables-left-out"]);
}

#[test]
fn common_deviations_give_the_same_rows_and_a_remark() {
    // The strings contain things that must not be taken for syntax.
    let first = r#"{"a":"NaN, // ]","b":1}"#;
    let second = r#"{"a":"x\"","b":null}"#;
    let with_nan = second.replace("null", "NaN");
    let with_trailing_comma = second.replace("null", "null, ");
    let expected = ["a|b", "NaN, // ]|1", "x\"|"];
    assert_eq!(header_and_rows(&read_single_table(format!("[{first},{second}]"))), expected);

    for file in [
        format!("[{first},{with_nan}]"),
        format!("[{first},{with_trailing_comma},\n]"),
        format!("// Prov\n[{first}, /* två\n rader */ {second} // slut\n]"),
        format!("# Prov\n{{\"rader\":[{first},{second}]}}"),
        format!("```json\r\n[{first},{second}]\r\n```\r\n"),
        format!("{first}\n{with_nan}\n"),
    ] {
        let table = read_single_table(&file);

        assert_eq!(header_and_rows(&table), expected, "{file}");
        assert_contains(remarks(&table)[0], "not strict JSON");
    }
}

#[test]
fn infinite_numbers_are_kept_as_written() {
    let infinite = read_single_table(r#"[{"a":Infinity},{"a":-Infinity},{"a":-1e-3}]"#);
    assert_eq!(header_and_rows(&infinite), ["a", "Infinity", "-Infinity", "-1e-3"]);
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
    assert_eq!(
        header_and_rows(&read_single_table("// Prov\n[m];Plats\n1;Åsa\n2;Ön\n"))[0],
        "[m]|Plats"
    );
}

#[test]
fn a_schema_chooses_the_header_of_a_list_of_rows() {
    let file = r#"{"rader":[["a","b"],["Plats","Djup"],["Åsa","djupt"],["Ön","grunt"]]}"#;
    let mut schema = read_single_table(file).schema();
    schema.columns.clear();
    schema.dialect.header_rows = Some(vec![2]);
    schema.dialect.first_row = None;

    let table = read_with_schema(file, schema);

    assert_eq!(header_and_rows(&table), ["Plats|Djup", "Åsa|djupt", "Ön|grunt"]);
}

#[test]
fn a_schema_chooses_the_encoding_of_a_named_list() {
    let file = b"{\"orter\":[{\"namn\":\"R\xeega\"}]}";
    let mut schema = read_single_table(file).schema();
    for (encoding, name) in [("windows-1257", "Rīga"), ("windows-1252", "Rîga")] {
        schema.dialect.encoding = Some(encoding.to_owned());

        assert_eq!(header_and_rows(&read_with_schema(file, schema.clone())), ["namn", name]);
    }
}

#[test]
fn numbers_in_strings_have_no_known_decimal_mark() {
    assert_eq!(warning_codes(&read_single_table(r#"[{"a":1.250},{"a":2.500}]"#)), [""; 0]);
    assert_eq!(
        warning_codes(&read_single_table(r#"[{"a":"1,250"},{"a":"2,500"}]"#)),
        ["ambiguous-number"]
    );
}

/// Reads one point at `position`, in a file whose `crs` member is this JSON.
fn geojson_point(crs: &str, position: &str) -> dela_tables::Table {
    read_single_table(format!(
        r#"{{"type":"FeatureCollection","crs":{crs},"features":[{{"type":"Feature",
        "properties":{{"a":1}},"geometry":{{"type":"Point","coordinates":[{position}]}}}}]}}"#
    ))
}

fn crs_named(name: &str) -> String {
    format!(r#"{{"type":"name","properties":{{"name":"{name}"}}}}"#)
}

#[test]
fn the_coordinate_system_is_named_by_its_code() {
    for crs in [
        crs_named("urn:ogc:def:crs:EPSG:6.9:3006"),
        crs_named("EPSG:3006"),
        crs_named("http://www.opengis.net/def/crs/EPSG/0/3006"),
        r#"{"type":"EPSG","properties":{"code":3006}}"#.to_owned(),
    ] {
        let table = geojson_point(&crs, "674032,6580822");
        assert_eq!(remarks(&table), ["The coordinates use EPSG 3006, not WGS 84."], "{crs}");
    }
}

#[test]
fn longitude_and_latitude_need_no_note() {
    assert_eq!(geojson_point(&crs_named("urn:ogc:def:crs:OGC:1.3:CRS84"), "18,59").notes(), []);
}

#[test]
fn an_unsupported_coordinate_system_is_named_in_a_warning() {
    let table = geojson_point(&crs_named("urn:ogc:def:crs:EPSG::27700"), "597000,6643000");

    assert_contains(warning_messages(&table)[0], "EPSG 27700");
}

#[test]
fn metres_or_swapped_degrees_without_a_coordinate_system_get_a_warning() {
    assert_eq!(warning_codes(&geojson_point("null", "674032,6580822")), ["coordinate-system"]);
    assert_eq!(warning_codes(&geojson_point("null", "59,18")), ["coordinate-order"]);
}
