//! A server's description of its columns decides how they are read.
//!
//! The fixtures are responses of MapServer 8.0, with and without `gml_types`.

use dela_tables::WarningCode;

use super::capabilities::capabilities;
use super::*;

type Steps = Vec<(&'static str, Value)>;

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

const STATED: [Kind; 3] = [Kind::Text, Kind::Code, Kind::Number];
const INFERRED: [Kind; 3] = [Kind::Number, Kind::Code, Kind::Number];
const NEW_YEAR: &str = "2025-01-01T00:30:00+01:00";

/// Returns two rows whose `avsnitt` looks like a number, although "1.1" and "1.10" differ.
fn records() -> [Value; 2] {
    [
        json!({ "avsnitt": "1.1", "kommun": "0180", "djup": "1.125", "tid": "2024-12-31T23:30:00Z" }),
        json!({ "avsnitt": "1.10", "kommun": "1480", "djup": "2.125", "tom": null, "Yta (m2)": 4 }),
    ]
}

fn feature_page() -> Value {
    json!({ "features": records().map(|row| json!({ "properties": row, "geometry": null })) })
}

/// Checks the types of `avsnitt`, `kommun` and `djup` in each format, and that the schema fits.
#[track_caller]
fn assert_kinds(api: Api, path: &str, dialogue: Dialogue<'_>, expected: [Kind; 3]) {
    for format in [FileFormat::Csv, FileFormat::Json, FileFormat::GeoJson] {
        let (collected, file) = play_as(format, api, path, dialogue).unwrap();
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

fn entity_set(context: &str, metadata: Value) -> Steps {
    let page = json!({ "@odata.context": context, "value": records() });
    vec![("$count=true", page), ("https://provby.example/$metadata", metadata)]
}

#[test]
fn odata_types_are_found_for_each_form_of_context() {
    for context in [
        "https://provby.example/$metadata#Bad",
        "http://intern.example/v4/$metadata#Bad",
        "$metadata#Bad(avsnitt,djup,Ort(a/b))",
        "$metadata#Platser/P.Bad",
        "$metadata#%C3%96ar(nr=7)/Vikar",
        "$metadata#Collection(Provby.Data.Bad)",
    ] {
        assert_kinds(Api::OData, "/Bad", &entity_set(context, json!(METADATA)), STATED);
    }
}

#[test]
fn odata_strings_are_text_unless_they_are_described_as_numbers() {
    for dialogue in [
        entity_set("$metadata#Öar", json!(METADATA)),
        entity_set("$metadata#Collection(Annan.Bad)", json!(METADATA)),
        entity_set("$metadata#Bad", json!(404)),
        entity_set("$metadata#Bad", odata(&[1], None)),
    ] {
        assert_kinds(Api::OData, "/Bad", &dialogue, [Kind::Text, Kind::Code, Kind::Text]);
        assert!(lines(Api::OData, "/Bad", &dialogue).contains("23:30:00Z"));
    }
}

#[test]
fn times_in_utc_keep_their_swedish_day() {
    for (sent, expected) in [
        ("2024-12-31T23:30:00Z", NEW_YEAR),
        ("2024-12-31T23:30Z", NEW_YEAR),
        ("2025-06-30T22:00:00.1234567+00:00", "2025-07-01T00:00:00.1234567+02:00"),
        ("2025-01-01T00:30:00+02:00", "2025-01-01T00:30:00+02:00"),
        ("2024-12-31T23:30:00", "2024-12-31T23:30:00"),
        ("9999-12-31T23:59:59Z", "9999-12-31T23:59:59Z"),
        ("2025-03-01Z", "2025-03-01Z"),
    ] {
        let mut dialogue = entity_set("$metadata#Bad", json!(METADATA));
        dialogue[0].1["value"] = json!([{ "tid": sent }]);
        assert_eq!(lines(Api::OData, "/Bad", &dialogue), format!("tid {expected}"));
        let file = format!("nr,tid\n1,{expected}\n");
        assert_eq!(crate::tables(file.as_bytes())[0].columns()[1].kind(), Kind::Date, "{file}");
    }
}

#[test]
fn a_key_is_sent_for_the_description_but_is_not_quoted() {
    let mut dialogue = entity_set("$metadata#Bad", json!("No quota for hemlig-nyckel"));
    dialogue[1].0 = "/$metadata?key=hemlig-nyckel";
    assert_refused(Api::OData, "/Bad?$filter=a&key=hemlig-nyckel", &dialogue, "No quota for …");
}

fn wfs_start(page: Value, description: Value) -> Steps {
    let request = "?service=WFS&version=2.0.0&typeNames=bad&request=DescribeFeatureType";
    vec![second_row(), hits(2), ("=0", page), (request, description)]
}

fn wfs_whole(page: Value, description: &str) -> Steps {
    [wfs_start(page, json!(description)), vec![("=2", plain(&[])), hits(2)]].concat()
}

#[test]
fn mapserver_is_believed_only_if_it_has_types() {
    for (description, expected) in [
        (include_str!("../fixtures/mapserver/typed.xsd"), STATED),
        (include_str!("../fixtures/mapserver/untyped.xsd"), INFERRED),
        (include_str!("../fixtures/mapserver/disabled.xml"), INFERRED),
        (GML, INFERRED),
    ] {
        assert_kinds(Api::Wfs, WFS, &wfs_whole(json!(GML), description), expected);
    }
}

#[test]
fn local_times_that_mapserver_marks_as_utc_keep_their_day() {
    let dialogue = wfs_whole(feature_page(), include_str!("../fixtures/mapserver/typed-1.1.xsd"));
    assert!(lines(Api::Wfs, WFS, &dialogue).contains("2024-12-31T23:30:00Z"));
}

#[test]
fn a_wfs_layer_is_found_among_others() {
    let schema = r#"<schema><element name="bad" type="k:Strand"/>
        <complexType name="Hus"><sequence><element name="djup" type="xsd:string"/></sequence></complexType>
        <complexType name="Strand"><sequence><element name="tid" type="xsd:dateTime"/>
        <element name="avsnitt"><simpleType><restriction base="xsd:string"/></simpleType></element>
        </sequence></complexType></schema>"#;
    let dialogue = wfs_whole(feature_page(), schema);
    assert_kinds(Api::Wfs, WFS, &dialogue, STATED);
    assert!(lines(Api::Wfs, WFS, &dialogue).contains(NEW_YEAR));
    assert_kinds(
        Api::Wfs,
        WFS,
        &wfs_whole(feature_page(), &schema.replace("dateTime", "string")),
        STATED,
    );
}

#[test]
fn a_refused_wfs_description_fails_only_if_the_capabilities_offer_it() {
    let start = wfs_start(plain(&[1, 2]), json!(400));
    let offered = [start.clone(), vec![capabilities()]].concat();
    assert_eq!(play(Api::Wfs, WFS, &offered).unwrap_err(), Failure::Request(Some(400)));
    let rest = vec![("GetCapabilities", json!("<WFS_Capabilities/>")), ("=2", plain(&[])), hits(2)];
    assert_eq!(lines(Api::Wfs, WFS, &[start, rest].concat()), "nr 1 2");
}

#[test]
fn a_description_that_fails_stops_the_run_and_is_quoted() {
    let link = json!({ "links": [{ "rel": "http://www.opengis.net/def/rel/ogc/1.0/schema" }] });
    let sources = |response: Value| {
        let items = vec![("", plain(&[1])), ("/schema", response.clone()), ("/bad", link.clone())];
        [
            (Api::Features, ITEMS, items),
            (Api::OData, "/Bad", entity_set("$metadata#Bad", response.clone())),
            (Api::Wfs, WFS, wfs_start(json!(GML), response)),
        ]
    };
    for (response, expected) in [
        (json!("<ExceptionReport>Timed out</ExceptionReport>"), "says: Timed out"),
        (json!({ "error": { "message": "Timed out" } }), "Timed out"),
        (json!("<!DOCTYPE html><html><br>Logga in</html>"), "says: Logga in"),
        (json!("<schema><element"), "no explanation"),
        (json!("<a>".repeat(100_000)), "no explanation"),
        (json!(""), "no explanation"),
    ] {
        for (api, path, dialogue) in sources(response) {
            assert_refused(api, path, &dialogue, expected);
        }
    }
    for (api, path, dialogue) in sources(json!(500)) {
        assert_eq!(play(api, path, &dialogue).unwrap_err(), Failure::Request(Some(500)));
    }
}

#[test]
fn ogc_features_follow_their_schema_if_they_have_one() {
    let dialogue = |lookup: Steps| {
        [vec![("", feature_page())], lookup, vec![("limit=1", feature_page())]].concat()
    };
    let mut schema = json!({ "properties": { "avsnitt": { "type": ["string", "null"] } } });
    assert_kinds(Api::Features, ITEMS, &dialogue(vec![("/schema", schema.clone())]), INFERRED);
    schema["properties"]["tid"] = json!({ "type": "string", "format": "date-time" });
    let typed = dialogue(vec![("/schema", schema)]);
    assert_kinds(Api::Features, ITEMS, &typed, STATED);
    assert!(lines(Api::Features, ITEMS, &typed).contains(NEW_YEAR));
    for response in [json!(500), json!("<html></html>")] {
        let lookup = vec![("/schema", response), ("/bad", json!({ "links": [] }))];
        assert_kinds(Api::Features, ITEMS, &dialogue(lookup), INFERRED);
    }
}

#[test]
fn datastore_types_count_unless_every_column_is_text() {
    for (depth, expected) in [("numeric", STATED), ("text", INFERRED)] {
        let fields = [("_id", "int"), ("avsnitt", "text"), ("kommun", "text"), ("djup", depth)];
        let fields = fields.map(|(name, kind)| json!({ "id": name, "type": kind }));
        let page = json!({ "result": { "fields": fields, "records": records(), "total": 2 } });
        assert_kinds(Api::DataStore, "/", &[("", page)], expected);
    }
}

#[test]
fn arcgis_strings_stay_text() {
    let fields = json!({ "fields": [{ "name": "avsnitt", "type": "esriFieldTypeString" }] });
    let dialogue = [("f=json", fields), layer_count(2), ("=0", feature_page()), layer_count(2)];
    assert_kinds(Api::ArcGis, LAYER, &dialogue, STATED);
}
