//! Importing schemas and aliases as people write them.

use dela_tables::Kind;
use dela_tables::limits::{DEFINITION_BYTES_MAX, PATTERNS_MAX};
use dela_tables::specification::{Definition, Format};
use serde_json::{Value, json};

use super::{cells, conform, definition, file, import};

fn untidy() -> Value {
    json!({"missingValues": ["", -999, null], "x-owner": "Provby", "fields": [
        {"name": "source", "type": "integer", "required": true},
        {"name": "id", "type": "Text", "unique": true, "constraints": {"pattern": "[A-Z]\\d+"}},
        {"name": "homes", "type": "int", "description": "The number of homes in the postcode",
         "constraints": {"minimum": 1, "maximum": "90", "jsonSchema": {"a": 1}}},
        {"name": "url", "type": "string", "format": "uri"},
        {"name": "wc", "type": "boolean", "trueValues": ["finns"], "falseValues": ["saknas"]},
        {"name": "kind", "constraints": {"enum": ["sjö", "hav", ""], "maxLength": 3}},
        {"name": "day", "type": "date", "format": "%d/%m/%Y"},
        {"name": "latitude"},
        {"name": "longitude", "type": "float"},
    ]})
}

#[test]
fn an_untidy_table_schema_is_understood() {
    let (definition, warnings) = import(&untidy(), &[]);
    let types: Vec<_> = definition.columns.iter().map(|it| (it.kind, it.format)).collect();
    let expected = [
        (Kind::Code, Format::Integer),
        (Kind::Text, Format::Any),
        (Kind::Number, Format::Integer),
        (Kind::Text, Format::Uri),
        (Kind::Boolean, Format::Any),
        (Kind::Text, Format::Any),
        (Kind::Date, Format::Day),
        (Kind::Number, Format::Any),
        (Kind::Number, Format::Any),
    ];
    assert_eq!(types, expected);
    assert_eq!(definition.key, ["id"]);
    assert_eq!(definition.coordinates(), Some(("latitude", "longitude")));
    assert_eq!(definition.columns[5].allowed, ["sjö", "hav"]);
    assert_eq!(warnings, ["not-applied", "not-applied"], "x-owner and jsonSchema");

    let csv = "source;id;homes;wc;day\n0163;A1;-999;Finns;03/04/2024\n212000-0142;A2;4;saknas;\n";
    let conformed = conform(&definition, csv);
    assert_eq!(conformed.report.deviations, []);
    assert_eq!(cells(&conformed, "source"), ["0163", "212000-0142"]);
    assert_eq!(cells(&conformed, "homes"), ["", "4"]);
    assert_eq!(cells(&conformed, "wc"), ["true", "false"]);
    assert_eq!(cells(&conformed, "day"), ["2024-04-03", ""]);
}

#[test]
fn a_definition_survives_signing_and_export() {
    let aliases = ["Kommun;source\n", "kolumn;alias;värde\nkind;insjö;sjö\n;^-+$;\n"];
    let (definition, _) = import(&untidy(), &aliases);
    assert_eq!(Definition::decode(&definition.encode()).unwrap(), definition);
    assert_eq!(import(&definition.to_table_schema(), &[]), (definition, Vec::new()));

    // A later release may add formats and fields.
    let later = br#"{"columns": [{"name": "a", "format": "new", "other": 1}], "more": []}"#;
    assert_eq!(Definition::decode(later).unwrap().columns[0].format, Format::Any);
}

#[test]
fn csvw_has_titles_and_constraints() {
    let schema = json!({"tableSchema": {"primaryKey": "nr", "columns": [
        {"name": "uri", "virtual": true},
        {"name": "nr", "titles": {"sv": "Nummer", "en": ["Number"]}, "required": true,
         "datatype": {"base": "string", "format": "\\d{3}"}},
        {"name": "djup", "datatype": {"base": "decimal", "minInclusive": 0, "maxExclusive": 10}},
        {"name": "brygga", "datatype": {"base": "boolean", "format": "X|O"}},
    ]}});
    let conformed = conform(&import(&schema, &[]).0, "Number,djup,brygga\n001,1.5,X\n12,10,O\n");
    assert_eq!(cells(&conformed, "deviations"), ["", "nr: wrong-format; djup: out-of-range"]);
    assert_eq!(cells(&conformed, "brygga"), ["true", "false"]);
}

#[test]
fn alias_files_are_told_apart_by_their_headers_or_cells() {
    let schema = json!({"fields": [{"name": "status"}, {"name": "area", "type": "number"}]});
    for columns in [
        "pipeline,resource,pattern,value\np,,Läge,status\n",
        "\u{feff}Kolumn;Alias\r\nstatus;Läge\r\n",
        "Läge\tstatus\n",
        "Hos oss|Hos er\nstatus|Läge\n",
    ] {
        let (definition, warnings) = import(&schema, &[columns]);
        assert_eq!(definition.columns[0].aliases, ["Läge"], "{columns}");
        assert!(warnings.is_empty(), "{columns}");
    }

    for values in [
        "pipeline,resource,field,pattern,value\np,,status,klart,klar\n",
        "Fält;Värde;Ersättning\nstatus;klart;klar\n",
        "status,klart,klar\n",
    ] {
        let spellings = &import(&schema, &[values]).0.columns[0].value_aliases.spellings;
        assert_eq!(spellings["klar"], ["klart"], "{values}");
    }

    let faulty = [
        "alias,column\nYta,size\nstatus,area\n",
        "resource,field,pattern,value\n,area,^(,x\n,area,^a$,\\1\nf1,area,b,1\n",
    ];
    let expected = ["unknown-column", "alias-conflict", "invalid-pattern", "alias-for-one-file"];
    assert_eq!(import(&schema, &faulty).1, expected);
}

#[test]
fn value_aliases_replace_whole_cells() {
    let schema = json!({"fields": [
        {"name": "area", "type": "number"},
        {"name": "grade", "constraints": {"enum": ["A", "full permission"]}},
        {"name": "url"},
    ]});
    let aliases = "field,pattern,value\n,^n/?a$,\narea,(\\S*)\\s*hekt$,\\1\n\
                   grade,full consent,full permission\nurl,http://a.example/?b,http://b.example\n";
    let csv = "area,grade,url\n0.5 hekt,Full - Consent,http://a.example/?b\n\
               N/A,FULL permission,NA\n2,A-,http://a.example/b\n";
    let conformed = conform(&import(&schema, &[aliases]).0, csv);
    assert_eq!(cells(&conformed, "area"), ["0.5", "", "2"]);
    assert_eq!(cells(&conformed, "grade"), ["full permission", "full permission", "A-"]);
    assert_eq!(cells(&conformed, "url"), ["http://b.example", "", "http://a.example/b"]);
    assert_eq!(cells(&conformed, "deviations"), ["", "", "grade: not-allowed"]);
}

#[test]
fn a_coordinate_is_placed_after_its_alias() {
    let schema = json!({"fields": [{"name": "lat"}, {"name": "lon"}]});
    let (definition, _) = import(&schema, &["column,alias,value\n,^(.*)[NE]$,\\1\n"]);
    let conformed = conform(&definition, "lat,lon\n63.83N,20.26E\n63.8,20.3\n");
    assert_eq!(cells(&conformed, "map_latitude"), ["63.83", "63.8"]);
}

#[test]
fn coordinates_are_recognised_by_name_title_and_description() {
    let found = |fields: Value| definition(&fields).coordinates().map(|(n, e)| format!("{n} {e}"));
    let named = |names: &[&str]| found(names.iter().map(|name| json!({ "name": name })).collect());
    assert_eq!(named(&["GeoX", "GeoY"]).unwrap(), "GeoY GeoX");
    assert_eq!(named(&["Öst", "Norr"]).unwrap(), "Norr Öst");
    assert_eq!(named(&["E_koordinat", "N_koordinat", "lon", "lat"]).unwrap(), "lat lon");
    assert_eq!(named(&["name", "geometry"]).unwrap(), "geometry geometry");
    assert_eq!(named(&["north_entrance", "east_entrance", "long_name", "lat"]), None);
    let surveyed = json!([
        {"name": "x", "description": "Nordlig koordinat"}, {"name": "y", "title": "Easting"},
    ]);
    assert_eq!(found(surveyed).unwrap(), "x y");
}

#[test]
fn bad_definitions_are_refused_with_a_hint() {
    let refusal = |fields: Value, aliases: &[&[u8]]| {
        let schema = json!({ "fields": fields }).to_string();
        let refusal = Definition::import(schema.as_bytes(), aliases).unwrap_err();
        assert!(refusal.hint.is_some(), "{refusal}");
        refusal.to_string()
    };
    assert!(refusal(json!([{"name": "Deviations"}]), &[]).contains("reserved"));
    assert!(refusal(json!([{"name": "a"}, {"name": "A"}]), &[]).contains("several columns"));
    assert!(refusal(json!([{"name": "a"}]), &[b"x,y,z,w\n1,2,3,4\n"]).contains("alias file 1"));
    let long = "x".repeat(DEFINITION_BYTES_MAX);
    assert!(refusal(json!([{"name": "a", "description": long}]), &[]).contains("larger than"));
    let patterns = format!("field,pattern,value\n{}", "a,^x$,y\n".repeat(PATTERNS_MAX + 1));
    assert!(
        refusal(json!([{"name": "a"}]), &[patterns.as_bytes()]).contains("regular expressions")
    );
    assert!(Definition::decode(br#"{"columns": [{"name": "a"}], "key": ["b"]}"#).is_err());
}

#[test]
fn a_table_conforms_to_the_specification_made_from_it() {
    let csv = "Kod;Namn;Lat;Lon;Dag\n0163;Åviken;59,3;18,1;2024-01-02\n0020;Alsjön;59,4;18,2;\n";
    let conformed = conform(&Definition::of_table(&file(csv)).unwrap(), csv);
    let row: Vec<&str> = conformed.part.row(0).collect();
    // After its own columns come the row's number, its deviations, and its position on the map.
    assert_eq!(row, ["0163", "Åviken", "59.3", "18.1", "2024-01-02", "1", "", "59.3", "18.1"]);
}
