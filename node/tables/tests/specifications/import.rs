//! Importing schemas and aliases as people write them.

use dela_tables::Kind;
use dela_tables::limits::{DEFINITION_BYTES_MAX, PATTERNS_MAX};
use dela_tables::specification::{Definition, Format};
use serde_json::{Value, json};

use super::{
    conform, conformed_cells, definition_of, definition_with_aliases, import_with_aliases,
};
use crate::stored::stored_table;
use crate::{NO_WARNINGS, assert_contains};

fn untidy_schema() -> Value {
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
fn the_loosely_named_types_of_an_untidy_schema_are_understood() {
    let (definition, _) = import_with_aliases(&untidy_schema(), &[]);

    let types: Vec<_> =
        definition.columns.iter().map(|term| (&*term.name, term.kind, term.format)).collect();
    let expected = [
        ("source", Kind::Code, Format::Integer),
        ("id", Kind::Text, Format::Any),
        ("homes", Kind::Number, Format::Integer),
        ("url", Kind::Text, Format::Uri),
        ("wc", Kind::Boolean, Format::Any),
        ("kind", Kind::Text, Format::Any),
        ("day", Kind::Date, Format::Day),
        ("latitude", Kind::Number, Format::Any),
        ("longitude", Kind::Number, Format::Any),
    ];
    assert_eq!(types, expected);
}

#[test]
fn the_constraints_of_an_untidy_schema_are_applied_or_reported() {
    let (definition, warnings) = import_with_aliases(&untidy_schema(), &[]);

    assert_eq!(definition.key, ["id"]);
    assert_eq!(definition.coordinates(), Some(("latitude", "longitude")));
    assert_eq!(definition.columns[5].allowed, ["sjö", "hav"]);
    assert_eq!(warnings, ["not-applied", "not-applied"], "x-owner and jsonSchema");
}

#[test]
fn a_file_conforms_to_an_untidy_schema() {
    // The schema has -999 as a missing value, "finns" and "saknas" as booleans, and days first.
    let (definition, _) = import_with_aliases(&untidy_schema(), &[]);
    let csv = "source;id;homes;wc;day\n0163;A1;-999;Finns;03/04/2024\n212000-0142;A2;4;saknas;\n";

    let conformed = conform(&definition, csv);

    assert_eq!(conformed.report.deviations, []);
    assert_eq!(conformed_cells(&conformed, "source"), ["0163", "212000-0142"]);
    assert_eq!(conformed_cells(&conformed, "homes"), ["", "4"]);
    assert_eq!(conformed_cells(&conformed, "wc"), ["true", "false"]);
    assert_eq!(conformed_cells(&conformed, "day"), ["2024-04-03", ""]);
}

#[test]
fn a_definition_survives_signing_and_export() {
    let aliases = ["Kommun;source\n", "kolumn;alias;värde\nkind;insjö;sjö\n;^-+$;\n"];
    let (definition, _) = import_with_aliases(&untidy_schema(), &aliases);

    let decoded = Definition::decode(&definition.encode()).unwrap();
    let (imported_again, warnings) = import_with_aliases(&definition.to_table_schema(), &[]);

    assert_eq!(decoded, definition);
    assert_eq!(imported_again, definition);
    assert_eq!(warnings, NO_WARNINGS);
}

#[test]
fn formats_and_fields_from_a_later_release_are_ignored() {
    let later = br#"{"columns": [{"name": "a", "format": "new", "other": 1}], "more": []}"#;
    assert_eq!(Definition::decode(later).unwrap().columns[0].format, Format::Any);
}

#[test]
fn the_titles_and_constraints_of_a_csvw_schema_are_applied() {
    let schema = json!({"tableSchema": {"primaryKey": "nr", "columns": [
        {"name": "uri", "virtual": true},
        {"name": "nr", "titles": {"sv": "Nummer", "en": ["Number"]}, "required": true,
         "datatype": {"base": "string", "format": "\\d{3}"}},
        {"name": "djup", "datatype": {"base": "decimal", "minInclusive": 0, "maxExclusive": 10}},
        {"name": "brygga", "datatype": {"base": "boolean", "format": "X|O"}},
    ]}});
    let (definition, _) = import_with_aliases(&schema, &[]);

    let conformed = conform(&definition, "Number,djup,brygga\n001,1.5,X\n12,10,O\n");

    assert_eq!(
        conformed_cells(&conformed, "deviations"),
        ["", "nr: wrong-format; djup: out-of-range"]
    );
    assert_eq!(conformed_cells(&conformed, "brygga"), ["true", "false"]);
}

fn schema_of_status_and_area() -> Value {
    json!({"fields": [{"name": "status"}, {"name": "area", "type": "number"}]})
}

#[test]
fn a_file_of_column_aliases_is_recognised_by_its_header_or_its_cells() {
    for alias_file in [
        "pipeline,resource,pattern,value\np,,Läge,status\n",
        "\u{feff}Kolumn;Alias\r\nstatus;Läge\r\n",
        "Läge\tstatus\n",
        "Hos oss|Hos er\nstatus|Läge\n",
    ] {
        let (definition, warnings) =
            import_with_aliases(&schema_of_status_and_area(), &[alias_file]);

        assert_eq!(definition.columns[0].aliases, ["Läge"], "{alias_file}");
        assert_eq!(warnings, NO_WARNINGS, "{alias_file}");
    }
}

#[test]
fn a_file_of_value_aliases_is_recognised_by_its_header_or_its_cells() {
    for alias_file in [
        "pipeline,resource,field,pattern,value\np,,status,klart,klar\n",
        "Fält;Värde;Ersättning\nstatus;klart;klar\n",
        "status,klart,klar\n",
    ] {
        let definition = definition_with_aliases(&schema_of_status_and_area(), alias_file);

        assert_eq!(
            definition.columns[0].value_aliases.spellings["klar"],
            ["klart"],
            "{alias_file}"
        );
    }
}

#[test]
fn each_faulty_alias_gets_a_warning() {
    let column_aliases = "alias,column\nYta,size\nstatus,area\n";
    let value_aliases = "resource,field,pattern,value\n,area,^(,x\n,area,^a$,\\1\nf1,area,b,1\n";

    let (_, warnings) =
        import_with_aliases(&schema_of_status_and_area(), &[column_aliases, value_aliases]);

    let expected = ["unknown-column", "alias-conflict", "invalid-pattern", "alias-for-one-file"];
    assert_eq!(warnings, expected);
}

#[test]
fn value_aliases_replace_whole_cells() {
    let schema = json!({"fields": [
        {"name": "area", "type": "number"},
        {"name": "grade", "constraints": {"enum": ["A", "full permission"]}},
        {"name": "url"},
    ]});
    // An alias without a field applies to every column.
    let aliases = "field,pattern,value\n\
        ,^n/?a$,\n\
        area,(\\S*)\\s*hekt$,\\1\n\
        grade,full consent,full permission\n\
        url,http://a.example/?b,http://b.example\n";
    let csv = "area,grade,url\n\
        0.5 hekt,Full - Consent,http://a.example/?b\n\
        N/A,FULL permission,NA\n\
        2,A-,http://a.example/b\n";

    let conformed = conform(&definition_with_aliases(&schema, aliases), csv);

    assert_eq!(conformed_cells(&conformed, "area"), ["0.5", "", "2"]);
    assert_eq!(conformed_cells(&conformed, "grade"), ["full permission", "full permission", "A-"]);
    assert_eq!(conformed_cells(&conformed, "url"), ["http://b.example", "", "http://a.example/b"]);
    assert_eq!(conformed_cells(&conformed, "deviations"), ["", "", "grade: not-allowed"]);
}

#[test]
fn a_coordinate_is_placed_after_its_alias() {
    let schema = json!({"fields": [{"name": "lat"}, {"name": "lon"}]});
    let (definition, _) = import_with_aliases(&schema, &["column,alias,value\n,^(.*)[NE]$,\\1\n"]);
    let conformed = conform(&definition, "lat,lon\n63.83N,20.26E\n63.8,20.3\n");
    assert_eq!(conformed_cells(&conformed, "map_latitude"), ["63.83", "63.8"]);
}

fn definition_of_names(names: &[&str]) -> Definition {
    definition_of(&names.iter().map(|name| json!({ "name": name })).collect())
}

#[test]
fn coordinates_are_recognised_by_name() {
    for (names, north_and_east) in [
        (&["GeoX", "GeoY"][..], Some(("GeoY", "GeoX"))),
        (&["Öst", "Norr"], Some(("Norr", "Öst"))),
        (&["E_koordinat", "N_koordinat", "lon", "lat"], Some(("lat", "lon"))),
        (&["name", "geometry"], Some(("geometry", "geometry"))),
        (&["north_entrance", "east_entrance", "long_name", "lat"], None),
    ] {
        assert_eq!(definition_of_names(names).coordinates(), north_and_east);
    }
}

#[test]
fn a_title_or_description_can_make_x_the_northing() {
    let surveyed = json!([
        {"name": "x", "description": "Nordlig koordinat"}, {"name": "y", "title": "Easting"},
    ]);

    assert_eq!(definition_of(&surveyed).coordinates(), Some(("x", "y")));
}

/// Checks that an import is refused with a hint, and a message that contains `reason`.
#[track_caller]
fn assert_definition_refused(fields: &Value, aliases: &[&[u8]], reason: &str) {
    let schema = json!({ "fields": fields }).to_string();
    let refusal = Definition::import(schema.as_bytes(), aliases).unwrap_err();
    assert!(refusal.hint.is_some(), "{refusal}");
    assert_contains(&refusal.to_string(), reason);
}

#[test]
fn a_reserved_or_repeated_name_is_refused() {
    assert_definition_refused(&json!([{"name": "Deviations"}]), &[], "reserved");
    assert_definition_refused(&json!([{"name": "a"}, {"name": "A"}]), &[], "several columns");
}

#[test]
fn an_alias_file_of_unknown_form_is_refused() {
    assert_definition_refused(&json!([{"name": "a"}]), &[b"x,y,z,w\n1,2,3,4\n"], "alias file 1");
}

#[test]
fn a_definition_beyond_the_limits_is_refused() {
    let long = "x".repeat(DEFINITION_BYTES_MAX);
    let patterns = format!("field,pattern,value\n{}", "a,^x$,y\n".repeat(PATTERNS_MAX + 1));

    assert_definition_refused(&json!([{"name": "a", "description": long}]), &[], "larger than");
    assert_definition_refused(
        &json!([{"name": "a"}]),
        &[patterns.as_bytes()],
        "regular expressions",
    );
}

#[test]
fn a_definition_whose_key_is_no_column_is_not_decoded() {
    assert!(Definition::decode(br#"{"columns": [{"name": "a"}], "key": ["b"]}"#).is_err());
}

#[test]
fn a_table_conforms_to_the_specification_made_from_it() {
    let csv = "Kod;Namn;Lat;Lon;Dag\n0163;Åviken;59,3;18,1;2024-01-02\n0020;Alsjön;59,4;18,2;\n";
    let conformed = conform(&Definition::of_table(&stored_table(csv)).unwrap(), csv);
    let row: Vec<&str> = conformed.part.row(0).collect();
    // After its own columns come the row's number, its deviations, and its position on the map.
    assert_eq!(row, ["0163", "Åviken", "59.3", "18.1", "2024-01-02", "1", "", "59.3", "18.1"]);
}
