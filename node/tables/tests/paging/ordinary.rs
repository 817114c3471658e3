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
    for page in shapes {
        let dialogue = [
            ("/bad", page(rows("nr", &[1, 2]), json!("/bad?p=2"))),
            ("p=2", page(rows("nr", &[3]), Value::Null)),
        ];
        assert_eq!(lines(Api::Linked, "/bad", &dialogue), "nr 1 2 3");
    }
}

#[test]
fn without_a_link_the_page_number_is_advanced_or_the_table_is_refused() {
    let page = |ids: &[u32]| json!({"total_count": 3, "items": rows("nr", ids)});
    let numbered = [("page=1", page(&[1, 2])), ("page=2", page(&[3])), ("page=0", json!(404))];
    assert_eq!(lines(Api::Linked, "/bad?page=1", &numbered), "nr 1 2 3");

    let ignored =
        ["/bad", "offset=2", "page=1", "page=2", "skip=2"].map(|end| (end, page(&[1, 2])));
    assert_refused(Api::Linked, "/bad", &ignored, "states 3 rows");
    assert_refused(
        Api::Linked,
        "/bad?page=2",
        &[("page=2", page(&[3])), ("page=3", page(&[]))],
        "states 3 rows",
    );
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
    let mut requested = Vec::new();
    let mut server = |PageRequest { url, .. }: &PageRequest| {
        requested.push(url.clone());
        Ok(PageResponse::new(url.clone(), None, datastore(&[1], 1).to_string().into()))
    };
    let task = Task::Pages(
        Api::DataStore,
        format!("{HOST}/datastore_search?resource_id=a&limit=100"),
        FileFormat::Csv,
    );
    assert_eq!(collect(&task, &mut server, &mut Vec::new()).unwrap().rows, 1);
    assert!(requested[0].split('&').any(|pair| pair == "limit=100"), "{requested:?}");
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
    let dialogue = [
        ("/0?f=json", json!({"maxRecordCount": 9, "fields": fields})),
        layer_count(2),
        ("resultOffset=0", json!({"features": [feature(1, 2), feature(2, 7)]})),
        layer_count(2),
    ];
    assert_eq!(lines(Api::ArcGis, LAYER, &dialogue), "nr,typ,typ_label 1,2,Badplats 2,7,");
}

#[test]
fn a_pxweb_table_without_codes_is_queried_by_position() {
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
    let task = Task::PxWeb {
        urls: [HOST; 4].map(str::to_owned),
        requests_max: 9,
        format: Some(FileFormat::Csv),
    };
    assert_eq!(collect(&task, &mut server, &mut Vec::new()).unwrap().rows, 2);
    assert!(!last_query.contains("Viken"), "{last_query}");
}
