//! APIs of no known kind, page sizes that a URL states, and the labels of codes.

use dela_tables::collect::PageParameter;

use super::*;

#[test]
fn a_link_in_the_body_is_followed_wherever_it_is() {
    let shapes: [fn(Value, Value) -> Value; 4] = [
        |rows, next| json!({"count": 3, "next": next, "previous": null, "results": rows}),
        |rows, next| json!({"d": {"results": rows, "__next": next}}),
        |rows, next| json!({"data": rows, "links": {"next": next}}),
        |rows, next| json!({"columns": [{"name": "nr"}], "warnings": [], "next_url": next, "rows": rows}),
    ];

    for page_with_rows_and_link in shapes {
        let first = page_with_rows_and_link(json_rows("nr", &[1, 2]), json!("/bad?p=2"));
        let last = page_with_rows_and_link(json_rows("nr", &[3]), Value::Null);
        let dialogue = [reply("/bad", first), reply("p=2", last)];

        assert_eq!(collected_lines(Api::Linked, "/bad", &dialogue), "nr 1 2 3");
    }
}

fn page_stating_three_rows(ids: &[u32]) -> Value {
    json!({"total_count": 3, "items": json_rows("nr", ids)})
}

#[test]
fn without_a_link_the_page_number_is_advanced() {
    let dialogue = [
        reply("page=1", page_stating_three_rows(&[1, 2])),
        reply("page=2", page_stating_three_rows(&[3])),
        reply("page=0", http_error(404)),
    ];

    assert_eq!(collected_lines(Api::Linked, "/bad?page=1", &dialogue), "nr 1 2 3");
}

#[test]
fn a_server_that_ignores_every_paging_parameter_is_refused() {
    let tried_urls = ["/bad", "offset=2", "page=1", "page=2", "skip=2"];
    let dialogue = tried_urls.map(|url| reply(url, page_stating_three_rows(&[1, 2])));

    assert_refused(Api::Linked, "/bad", &dialogue, "states 3 rows");
}

#[test]
fn a_url_that_starts_at_the_second_page_is_refused() {
    let dialogue = [
        reply("page=2", page_stating_three_rows(&[3])),
        reply("page=3", page_stating_three_rows(&[])),
    ];

    assert_refused(Api::Linked, "/bad?page=2", &dialogue, "states 3 rows");
}

#[test]
fn a_parameter_for_pages_is_recognised_in_any_spelling() {
    for query in ["page[number]=1", "page%5Bsize%5D=20", "pageNumber=1", "$top=5", "_page=1"] {
        assert!(PageParameter::is_in(&format!("{HOST}/bad.csv?{query}")), "{query}");
    }
    for query in ["limit=-1", "start=2024", "page=about"] {
        assert!(!PageParameter::is_in(&format!("{HOST}/bad.csv?{query}")), "{query}");
    }
}

#[test]
fn a_stated_page_size_is_respected() {
    let mut requested_urls = Vec::new();
    let mut server = |request: &PageRequest| {
        requested_urls.push(request.url.clone());
        let only_page = datastore_page(&[1], Total(1)).to_string();
        Ok(PageResponse::new(request.url.clone(), None, only_page.into()))
    };
    let url = format!("{HOST}/datastore_search?resource_id=a&limit=100");
    let task = Task::Pages(Api::DataStore, url, FileFormat::Csv);

    let table = collect(&task, &mut server, &mut Vec::new()).unwrap();

    assert_eq!(table.rows, 1);
    assert!(requested_urls[0].split('&').any(|pair| pair == "limit=100"), "{requested_urls:?}");
}

#[test]
fn the_codes_of_a_layer_get_their_labels() {
    let domain = json!({"type": "codedValue", "codedValues": [{"code": 2, "name": "Badplats"}]});
    let fields = json!([
        {"name": "nr", "type": "esriFieldTypeOID"},
        {"name": "typ", "type": "esriFieldTypeSmallInteger", "domain": domain},
    ]);
    let feature =
        |nr: u32, typ: u32| json!({"type": "Feature", "properties": {"nr": nr, "typ": typ}});
    let known_code = feature(1, 2);
    let unknown_code = feature(2, 7);
    let dialogue = [
        reply("/0?f=json", json!({"maxRecordCount": 9, "fields": fields})),
        count_layer(2),
        reply("resultOffset=0", json!({"features": [known_code, unknown_code]})),
        count_layer(2),
    ];

    assert_eq!(
        collected_lines(Api::ArcGis, LAYER, &dialogue),
        "nr,typ,typ_label 1,2,Badplats 2,7,"
    );
}

#[test]
fn a_pxweb_table_without_codes_is_queried_by_position() {
    // The description lists no values for "plats", so only the data shows them.
    let description = json!({"title": "Prov", "variables": [
        {"code": "plats", "text": "plats"},
        {"code": "tid", "text": "tid", "values": ["0"], "valueTexts": ["2025"]},
    ]});
    let numbers = "CHARSET=\"ANSI\";\r\nDECIMALS=0;\r\nTITLE=\"Prov\";\r\nCONTENTS=\"Antal\";\r\nSTUB=\"plats\";\r\n\
        HEADING=\"tid\";\r\nVALUES(\"plats\")=\"Viken\",\"Udden\";\r\nVALUES(\"tid\")=\"2025\";\r\nDATA=\r\n1 2\r\n;";
    let mut last_query = String::new();
    let mut server = |request: &PageRequest| {
        last_query = request.body.clone().unwrap_or_default();
        let body =
            if request.body.is_some() { numbers.to_owned() } else { description.to_string() };
        Ok(PageResponse::new(HOST.to_owned(), None, body.into()))
    };

    let table = collect(&pxweb_task_for_csv(9), &mut server, &mut Vec::new()).unwrap();

    assert_eq!(table.rows, 2);
    assert!(!last_query.contains("Viken"), "{last_query}");
}
