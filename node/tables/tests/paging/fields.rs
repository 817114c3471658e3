//! A server's description of its columns decides how they are read.
//!
//! The fixtures are responses of MapServer 8.0, with and without `gml_types`.

use dela_tables::WarningCode;

use super::*;
use crate::paging::capabilities::mapserver_capabilities;
use crate::{column_kind, read_table};

type Steps = Vec<Step>;

const GML: &str = include_str!("../fixtures/mapserver/typed.gml");

const METADATA: &str = r#"<x:Edmx xmlns:x="http://docs.oasis-open.org/odata/ns/edmx"><x:DataServices>
    <Schema xmlns="http://docs.oasis-open.org/odata/ns/edm" Namespace="Provby.Data" Alias="P">
    <TypeDefinition Name="Meter" UnderlyingType="Edm.Decimal"/>
    <EntityType Name="Plats"><Property Name="tid" Type="Edm.DateTimeOffset"/></EntityType>
    <EntityType Name="Bad" BaseType="P.Plats">
        <Property Name="avsnitt" Type="Edm.String"/><Property Name="kommun" Type="Edm.String"/>
        <Property Name="djup" Type="P.Meter"/></EntityType>
    <EntityType Name="Ort" BaseType="P.Ort"><Property Name="djup" Type="Edm.String"/>
        <NavigationProperty Name="Vikar" Type="Collection(P.Bad)"/></EntityType>
    <EntityContainer Name="Alla"><EntitySet Name="Bad" EntityType="Provby.Data.Bad"/>
        <EntitySet Name="Öar" EntityType="P.Ort"/><EntitySet Name="Platser" EntityType="P.Plats"/>
    </EntityContainer></Schema></x:DataServices></x:Edmx>"#;

const KINDS_AS_DESCRIBED: [Kind; 3] = [Kind::Text, Kind::Code, Kind::Number];
const KINDS_AS_INFERRED: [Kind; 3] = [Kind::Number, Kind::Code, Kind::Number];
const NEW_YEAR_IN_SWEDISH_TIME: &str = "2025-01-01T00:30:00+01:00";

/// Returns two rows whose `avsnitt` looks like a number, although "1.1" and "1.10" differ.
fn two_records() -> [Value; 2] {
    [
        json!({ "avsnitt": "1.1", "kommun": "0180", "djup": "1.125", "tid": "2024-12-31T23:30:00Z" }),
        json!({ "avsnitt": "1.10", "kommun": "1480", "djup": "2.125", "tom": null, "Yta (m2)": 4 }),
    ]
}

fn page_of_two_features() -> Value {
    json!({ "features": two_records().map(|row| json!({ "properties": row, "geometry": null })) })
}

/// Checks the types of `avsnitt`, `kommun` and `djup` in each format, and that the schema fits.
#[track_caller]
fn assert_column_kinds(api: Api, path: &str, dialogue: Dialogue<'_>, expected: [Kind; 3]) {
    for format in [FileFormat::Csv, FileFormat::Json, FileFormat::GeoJson] {
        let (collected, file) = collect_table_as(format, api, path, dialogue).unwrap();
        let table = &read_with(file.as_bytes(), Hint::default(), &[collected.schema()]).unwrap()[0];
        let kinds = ["avsnitt", "kommun", "djup"].map(|name| table.column(name).unwrap().kind());
        assert_eq!(kinds, expected, "{file}");
        assert_eq!(
            table.warnings().iter().find(|warning| warning.is(WarningCode::SchemaMisfit)),
            None,
            "{file}"
        );
        // The node compares these columns with those of the previous edition by their position.
        for (declared, read) in collected.schema().columns.iter().zip(table.columns()) {
            assert_eq!(declared.name, read.key(), "{file}");
        }
    }
}

fn odata_with_metadata(context: &str, metadata: Value) -> Steps {
    let page = json!({ "@odata.context": context, "value": two_records() });
    vec![("$count=true", page), ("https://provby.example/$metadata", metadata)]
}

#[test]
fn odata_types_are_found_for_each_form_of_context() {
    // Each context leads to the entity type "Bad" in the metadata.
    for context in [
        "https://provby.example/$metadata#Bad",
        "http://intern.example/v4/$metadata#Bad",
        "$metadata#Bad(avsnitt,djup,Ort(a/b))",
        "$metadata#Platser/P.Bad",
        "$metadata#%C3%96ar(nr=7)/Vikar",
        "$metadata#Collection(Provby.Data.Bad)",
    ] {
        let dialogue = odata_with_metadata(context, json!(METADATA));

        assert_column_kinds(Api::OData, "/Bad", &dialogue, KINDS_AS_DESCRIBED);
    }
}

#[test]
fn odata_strings_stay_text_without_a_description_of_their_type() {
    let other_entity_type = odata_with_metadata("$metadata#Öar", json!(METADATA));
    let unknown_namespace = odata_with_metadata("$metadata#Collection(Annan.Bad)", json!(METADATA));
    let no_metadata = odata_with_metadata("$metadata#Bad", http_error(404));
    let rows_in_place_of_metadata = odata_with_metadata("$metadata#Bad", odata_last_page(&[1]));

    for dialogue in [other_entity_type, unknown_namespace, no_metadata, rows_in_place_of_metadata] {
        // The first row has the strings "1.1", "0180", "1.125" and a time in UTC.
        assert_column_kinds(Api::OData, "/Bad", &dialogue, [Kind::Text, Kind::Code, Kind::Text]);
        assert_contains(&collected_lines(Api::OData, "/Bad", &dialogue), "23:30:00Z");
    }
}

#[test]
fn times_in_utc_are_converted_to_swedish_time_and_others_are_kept() {
    for (sent, expected) in [
        ("2024-12-31T23:30:00Z", "2025-01-01T00:30:00+01:00"),
        ("2024-12-31T23:30Z", "2025-01-01T00:30:00+01:00"),
        ("2025-06-30T22:00:00.1234567+00:00", "2025-07-01T00:00:00.1234567+02:00"),
        ("2025-01-01T00:30:00+02:00", "2025-01-01T00:30:00+02:00"),
        ("2024-12-31T23:30:00", "2024-12-31T23:30:00"),
        ("9999-12-31T23:59:59Z", "9999-12-31T23:59:59Z"),
        ("2025-03-01Z", "2025-03-01Z"),
    ] {
        let mut dialogue = odata_with_metadata("$metadata#Bad", json!(METADATA));
        let (_, page) = &mut dialogue[0];
        page["value"] = json!([{ "tid": sent }]);

        assert_eq!(collected_lines(Api::OData, "/Bad", &dialogue), format!("tid {expected}"));

        let read_back = read_table(&format!("nr,tid\n1,{expected}\n"));
        assert_eq!(column_kind(&read_back, "tid"), Kind::Date, "{expected}");
    }
}

#[test]
fn a_key_is_sent_for_the_description_but_is_not_quoted() {
    let mut dialogue = odata_with_metadata("$metadata#Bad", json!("No quota for hemlig-nyckel"));
    dialogue[1].0 = "/$metadata?key=hemlig-nyckel";
    assert_refused(Api::OData, "/Bad?$filter=a&key=hemlig-nyckel", &dialogue, "No quota for …");
}

fn wfs_up_to_description(page: Value, description: Value) -> Steps {
    let request = "?service=WFS&version=2.0.0&typeNames=bad&request=DescribeFeatureType";
    vec![probe_paging(), count_wfs(2), ("=0", page), (request, description)]
}

fn wfs_with_description(page: Value, description: &str) -> Steps {
    [
        wfs_up_to_description(page, json!(description)),
        vec![("=2", feature_page_of(&[])), count_wfs(2)],
    ]
    .concat()
}

#[test]
fn mapserver_is_believed_only_if_it_has_types() {
    for (description, expected) in [
        (include_str!("../fixtures/mapserver/typed.xsd"), KINDS_AS_DESCRIBED),
        (include_str!("../fixtures/mapserver/untyped.xsd"), KINDS_AS_INFERRED),
        (include_str!("../fixtures/mapserver/disabled.xml"), KINDS_AS_INFERRED),
        (GML, KINDS_AS_INFERRED),
    ] {
        let dialogue = wfs_with_description(json!(GML), description);

        assert_column_kinds(Api::Wfs, WFS, &dialogue, expected);
    }
}

#[test]
fn local_times_that_mapserver_marks_as_utc_keep_their_day() {
    let dialogue = wfs_with_description(
        page_of_two_features(),
        include_str!("../fixtures/mapserver/typed-1.1.xsd"),
    );
    assert!(collected_lines(Api::Wfs, WFS, &dialogue).contains("2024-12-31T23:30:00Z"));
}

#[test]
fn a_wfs_layer_is_found_among_others() {
    // The layer "bad" has the type "Strand". The type "Hus" belongs to another layer.
    let schema = r#"<schema><element name="bad" type="k:Strand"/>
        <complexType name="Hus"><sequence><element name="djup" type="xsd:string"/></sequence></complexType>
        <complexType name="Strand"><sequence><element name="tid" type="xsd:dateTime"/>
        <element name="avsnitt"><simpleType><restriction base="xsd:string"/></simpleType></element>
        </sequence></complexType></schema>"#;

    let dialogue = wfs_with_description(page_of_two_features(), schema);
    assert_column_kinds(Api::Wfs, WFS, &dialogue, KINDS_AS_DESCRIBED);
    assert_contains(&collected_lines(Api::Wfs, WFS, &dialogue), NEW_YEAR_IN_SWEDISH_TIME);

    let only_strings =
        wfs_with_description(page_of_two_features(), &schema.replace("dateTime", "string"));
    assert_column_kinds(Api::Wfs, WFS, &only_strings, KINDS_AS_DESCRIBED);
}

#[test]
fn a_refused_wfs_description_fails_the_table_if_the_capabilities_offer_it() {
    let mut dialogue = wfs_up_to_description(feature_page_of(&[1, 2]), http_error(400));
    dialogue.push(mapserver_capabilities());

    assert_request_failed(Api::Wfs, WFS, &dialogue, 400);
}

#[test]
fn a_refused_wfs_description_is_ignored_if_the_capabilities_do_not_offer_it() {
    let mut dialogue = wfs_up_to_description(feature_page_of(&[1, 2]), http_error(400));
    dialogue.push(reply("GetCapabilities", json!("<WFS_Capabilities/>")));
    dialogue.extend([reply("startIndex=2", feature_page_of(&[])), count_wfs(2)]);

    assert_eq!(collected_lines(Api::Wfs, WFS, &dialogue), "nr 1 2");
}

/// Returns each API that has a description, with a path and a server that gives this one.
fn apis_that_describe_with(response: Value) -> [(Api, &'static str, Steps); 3] {
    let link = json!({ "links": [{ "rel": "http://www.opengis.net/def/rel/ogc/1.0/schema" }] });
    let items = vec![
        reply(ANY_URL, feature_page_of(&[1])),
        reply("/schema", response.clone()),
        reply("/bad", link),
    ];
    [
        (Api::Features, ITEMS, items),
        (Api::OData, "/Bad", odata_with_metadata("$metadata#Bad", response.clone())),
        (Api::Wfs, WFS, wfs_up_to_description(json!(GML), response)),
    ]
}

#[test]
fn a_description_that_fails_stops_the_run_and_is_quoted() {
    for (response, expected) in [
        (json!("<ExceptionReport>Timed out</ExceptionReport>"), "says: Timed out"),
        (json!({ "error": { "message": "Timed out" } }), "Timed out"),
        (json!("<!DOCTYPE html><html><br>Logga in</html>"), "says: Logga in"),
        (json!("<schema><element"), "no explanation"),
        (json!("<a>".repeat(100_000)), "no explanation"),
        (json!(""), "no explanation"),
    ] {
        for (api, path, dialogue) in apis_that_describe_with(response) {
            assert_refused(api, path, &dialogue, expected);
        }
    }
}

#[test]
fn a_server_error_for_the_description_stops_the_run() {
    for (api, path, dialogue) in apis_that_describe_with(http_error(500)) {
        assert_request_failed(api, path, &dialogue, 500);
    }
}

/// Returns a collection of two features. `lookup` has the steps that look for its schema.
fn ogc_features_with(lookup: Dialogue<'_>) -> Steps {
    let page = page_of_two_features();
    [&[reply(ANY_URL, page.clone())], lookup, &[reply("limit=1", page)]].concat()
}

#[test]
fn ogc_features_follow_a_schema_that_has_types() {
    let schema = json!({ "properties": {
        "avsnitt": { "type": ["string", "null"] },
        "tid": { "type": "string", "format": "date-time" },
    } });
    let dialogue = ogc_features_with(&[reply("/schema", schema)]);

    assert_column_kinds(Api::Features, ITEMS, &dialogue, KINDS_AS_DESCRIBED);
    assert_contains(&collected_lines(Api::Features, ITEMS, &dialogue), NEW_YEAR_IN_SWEDISH_TIME);
}

#[test]
fn ogc_features_ignore_a_schema_of_only_strings() {
    let schema = json!({ "properties": { "avsnitt": { "type": ["string", "null"] } } });
    let dialogue = ogc_features_with(&[reply("/schema", schema)]);

    assert_column_kinds(Api::Features, ITEMS, &dialogue, KINDS_AS_INFERRED);
}

#[test]
fn ogc_features_ignore_a_failing_schema_that_the_collection_does_not_link_to() {
    for failure in [http_error(500), json!("<html></html>")] {
        let lookup = [reply("/schema", failure), reply("/bad", json!({ "links": [] }))];

        assert_column_kinds(Api::Features, ITEMS, &ogc_features_with(&lookup), KINDS_AS_INFERRED);
    }
}

#[test]
fn datastore_types_count_unless_every_column_is_text() {
    for (type_of_last_column, expected) in
        [("numeric", KINDS_AS_DESCRIBED), ("text", KINDS_AS_INFERRED)]
    {
        let fields = json!([
            { "id": "_id", "type": "int" },
            { "id": "avsnitt", "type": "text" },
            { "id": "kommun", "type": "text" },
            { "id": "djup", "type": type_of_last_column },
        ]);
        let page = json!({ "result": { "fields": fields, "records": two_records(), "total": 2 } });

        assert_column_kinds(Api::DataStore, "/", &[reply(ANY_URL, page)], expected);
    }
}

#[test]
fn arcgis_strings_stay_text() {
    let fields = json!({ "fields": [{ "name": "avsnitt", "type": "esriFieldTypeString" }] });
    let dialogue =
        [("f=json", fields), count_layer(2), ("=0", page_of_two_features()), count_layer(2)];
    assert_column_kinds(Api::ArcGis, LAYER, &dialogue, KINDS_AS_DESCRIBED);
}
