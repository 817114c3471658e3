//! Tests of exporting and importing Table Schema, Table Dialect and CSVW.

use dela_tables::exchange::{Imported, export, import};
use dela_tables::limits::{SCHEMA_BYTES_MAX, TABLES_MAX};
use dela_tables::schema::{ChartChoice, ColumnRole, ColumnSchema, Operation, Status, Summing};
use dela_tables::{Csv, Hint, Kind, Query, Table, read_with, write_csv};
use serde_json::{Value, json};

use crate::{shown, tables};

const SAMPLES: &str = "Prover i Provby\n\n\
    Kod;Plats;Dag;Halt;Antal;Andel;Klar;Kvartal\n\
    0164;Åviken;21/6/2024;1 200,5;3;12,5 %;Ja;2024K2\n\
    0020;Alsjön;1/7/2024;..;14;80 %;nej;2024K3\n\
    0030;Ekudden;15/7/2024;0,75;7;7,5 %;JA;2024K3\n";

const AMBIGUOUS: &str = "Vara,Belopp,Dag\nBok,\"1,250\",01/02/2025\nPenna,\"2,500\",03/04/2025\n";

fn exported(file: &str) -> Value {
    export(&tables(file.as_bytes())[0])
}

fn imported(schema: &Value) -> Imported {
    import(schema.to_string().as_bytes()).unwrap_or_else(|refusal| panic!("{refusal}"))
}

/// Reads a file by a schema, which is imported first.
fn applied(file: &str, schema: &Value) -> Table {
    read_with(file.as_bytes(), Hint::default(), &imported(schema).tables).unwrap().remove(0)
}

/// Returns the messages about the parts of a schema that an import does not apply.
fn ignored(schema: &Value) -> Vec<String> {
    imported(schema).ignored.into_iter().map(|sentence| sentence.english).collect()
}

fn column(field: &Value) -> ColumnSchema {
    imported(&json!({"fields": [field]})).tables.remove(0).columns.remove(0)
}

fn csv(table: &Table) -> String {
    let mut csv = Vec::new();
    write_csv(&table.query(&Query::default()).unwrap(), Csv::Comma, &mut csv).unwrap();
    String::from_utf8(csv).unwrap()
}

/// Returns the exported field of a column with these cells, with only the properties of its type.
fn field_of(cells: &[&str]) -> Value {
    let rows: Vec<String> =
        cells.iter().enumerate().map(|(row, cell)| format!("r{row};{cell}\n")).collect();
    let mut field = exported(&format!("Rad;Värde\n{}", rows.concat()))["fields"][1].take();
    let keeps = |key: &str| key == "dela:kind" || !(key == "name" || key.starts_with("dela:"));
    field.as_object_mut().unwrap().retain(|key, _| keeps(key));
    field
}

/// Returns the English message and hint of a refusal.
fn refusal(bytes: &[u8]) -> String {
    let refusal = import(bytes).unwrap_err();
    format!("{refusal}; {}", refusal.hint.as_ref().unwrap())
}

#[test]
fn numbers_are_described_as_the_export_writes_them() {
    assert_eq!(field_of(&["1 200", "-3"]), json!({"type": "integer"}));
    assert_eq!(
        field_of(&["1,5", "..", " - ", "2,25"]),
        json!({"type": "number", "missingValues": ["", "..", " - ", "- "]})
    );
    assert_eq!(
        field_of(&["12,5 %", "+3%"]),
        json!({"type": "number", "bareNumber": false, "decimalChar": ","})
    );
    for unusual in ["\u{2212}2,5 %", "1 200,5 %"] {
        assert_eq!(field_of(&["1,5 %", unusual]), json!({"type": "string", "dela:kind": "number"}));
    }
    assert_eq!(exported(SAMPLES)["fields"][3]["dela:decimalChar"], ",");
}

#[test]
fn an_odd_cell_is_not_declared_missing() {
    let mut cells = vec!["1,5"; 40];
    cells.push("<0,5");
    assert_eq!(field_of(&cells), json!({"type": "number"}));
}

#[test]
fn dates_have_a_pattern_only_if_all_share_it() {
    for (cells, kind, format) in [
        (["2024-06-21", "2024-07-01"], "date", "%Y-%m-%d"),
        (["21.06.2024", "1.7.2024"], "date", "%d.%m.%Y"),
        (["6/21/2024", "7/1/2024"], "date", "%m/%d/%Y"),
        (["2024-06-21 9:30", "2024-07-01 14:05"], "datetime", "%Y-%m-%d %H:%M"),
        (
            ["2024-06-21T09:30:00.5Z", "2024-07-01T14:05:00.25+02:00"],
            "datetime",
            "%Y-%m-%dT%H:%M:%S.%f%z",
        ),
    ] {
        assert_eq!(field_of(&cells), json!({"type": kind, "format": format}));
    }

    assert_eq!(field_of(&["2024-03", "2024-04"]), json!({"type": "yearmonth"}));
}

#[test]
fn dates_without_a_common_pattern_are_exported_as_strings() {
    for cells in [
        ["2024K1", "2024K2"],
        ["2024-W11", "2024-W12"],
        ["2024-06-21", "2024-06-21 14:05"],
        ["2024-06-21 23:00", "2024-06-21 24:00"],
        ["2024-06-21", "2024-06-22 "],
    ] {
        assert_eq!(field_of(&cells), json!({"type": "string", "dela:kind": "date"}), "{cells:?}");
    }
}

#[test]
fn booleans_codes_and_geometries_are_described() {
    assert_eq!(
        field_of(&["Ja", "nej", "JA"]),
        json!({"type": "boolean", "trueValues": ["JA", "Ja"], "falseValues": ["nej"]})
    );
    assert_eq!(field_of(&["0164", "1480"]), json!({"type": "string", "dela:kind": "code"}));
    assert_eq!(
        field_of(&["POINT (13.1 55.6)", "POINT (14 56)"]),
        json!({"type": "string", "dela:kind": "geometry"})
    );
}

#[test]
fn an_export_reads_every_format_as_before() {
    let files: [&[u8]; 8] = [
        SAMPLES.as_bytes(),
        b"A;1,5\nB;2,5\nC;3,5\n",
        include_bytes!("fixtures/andelar.txt"),
        include_bytes!("fixtures/badplatser.geojson"),
        include_bytes!("fixtures/badplatser.xls"),
        include_bytes!("fixtures/badplatser.xlsx"),
        include_bytes!("fixtures/befolkning.csv"),
        include_bytes!("fixtures/flyttningar.px"),
    ];
    for file in files {
        let before = tables(file);
        let imported = imported(&before.iter().map(export).collect());
        assert_eq!(imported.ignored, []);
        let after = read_with(file, Hint::default(), &imported.tables).unwrap();
        assert_eq!(after.len(), before.len());
        for (after, before) in after.iter().zip(&before) {
            assert_eq!(after.status(), Status::Confirmed);
            assert_eq!((shown(after), csv(after)), (shown(before), csv(before)));
            assert_eq!(after.schema().columns, before.schema().columns);
            assert_eq!(after.schema().dialect, before.schema().dialect);
        }
    }
}

#[test]
fn every_edit_survives_the_next_export() {
    let mut schema = exported(SAMPLES);
    let edit = |field: &mut Value, edit: Value| {
        field.as_object_mut().unwrap().extend(edit.as_object().unwrap().clone());
    };
    edit(
        &mut schema["fields"][1],
        json!({"name": "Badplats", "title": "Badplatsens namn", "dela:role": "category",
            "dela:totals": ["Ekudden"], "dela:neverAdded": true, "dela:units": {"Åviken": "m"}}),
    );
    edit(
        &mut schema["fields"][4],
        json!({"description": "Antal prover", "dela:unit": "st", "dela:role": "measure",
            "dela:summing": "within_periods", "missingValues": ["", "14"]}),
    );
    schema["primaryKey"] = json!(["Kod"]);
    schema["dela:chart"] = json!({"along": "Dag", "measure": "Antal", "operation": "median",
        "by": "Klar", "only": {"Badplats": "Åviken"}});
    let table = applied(SAMPLES, &schema);
    assert_eq!(table.columns()[1].key(), "Badplats");
    assert_eq!(table.columns()[4].meaning().summing, Summing::WithinPeriods);
    assert!(
        matches!(table.schema().chart, ChartChoice::Chosen(chart) if chart.operation == Operation::Median)
    );
    schema["dela:status"] = json!("confirmed");
    assert_eq!(export(&table), schema);
}

#[test]
fn a_round_trip_leaves_ambiguous_columns_unsettled() {
    let schema = exported(AMBIGUOUS);
    assert_eq!([&schema["fields"][1]["type"], &schema["fields"][2]["type"]], ["any", "any"]);
    let warnings = schema["dela:warnings"].as_array().unwrap();
    assert_eq!(warnings.iter().map(|one| &one["column"]).collect::<Vec<_>>(), ["Dag", "Belopp"]);
    let table = applied(AMBIGUOUS, &schema);
    assert_eq!(table.columns()[1].kind(), Kind::Text);
    assert_eq!(table.warnings(), tables(AMBIGUOUS.as_bytes())[0].warnings());
}

#[test]
fn an_edit_of_a_standard_property_settles_an_ambiguous_column() {
    for (key, value, price) in [
        ("decimalChar", ",", "Bok,1.250,"),
        ("decimalChar", ".", "Bok,1250,"),
        ("groupChar", ",", "Bok,1250,"),
        ("type", "integer", "Bok,1250,"),
        ("type", "string", "Bok,\"1,250\","),
    ] {
        let mut schema = exported(AMBIGUOUS);
        schema["fields"][1][key] = json!(value);
        schema["fields"][2]["format"] = json!("%m/%d/%Y");
        let table = applied(AMBIGUOUS, &schema);
        assert!(csv(&table).contains(price), "{key}: {}", csv(&table));
        assert_eq!(table.query(&Query::parse([("Dag", "2025-01-02")]).unwrap()).unwrap().total, 1);
        assert_eq!(table.warnings(), []);
    }
}

#[test]
fn the_type_number_settles_a_point_but_not_a_comma() {
    let as_number = |file: &str| {
        let mut schema = exported(file);
        assert_eq!(schema["fields"][1]["type"], "any");
        schema["fields"][1]["type"] = json!("number");
        applied(file, &schema)
    };
    let point = as_number("Vara;Belopp\nBok;1.250\nPenna;2.500\n");
    assert_eq!((point.columns()[1].kind(), point.warnings()), (Kind::Number, &[][..]));
    assert!(csv(&point).contains("Bok,1.250"));
    let comma = as_number("Vara,Belopp\nBok,\"1,250\"\nPenna,\"2,500\"\n");
    assert_eq!(comma.warnings()[0].code, "ambiguous-number");
}

#[test]
fn a_standard_property_overrides_a_stale_one_and_that_is_reported() {
    let code = json!({"name": "A", "type": "integer", "dela:kind": "code"});
    let mark = json!({"name": "B", "type": "number", "decimalChar": ".", "dela:decimalChar": ","});
    let day =
        json!({"name": "C", "type": "date", "format": "%m/%d/%Y", "dela:dateOrder": "day-first"});
    assert_eq!(column(&code).kind, Some(Kind::Number));
    assert_eq!(column(&mark).decimal_comma, Some(false));
    assert_eq!(column(&day).month_first, Some(true));

    let resource = json!({
        "dialect": {"delimiter": ",", "headerRows": [1]},
        "schema": {"fields": [code, mark, day],
            "dela:dialect": {"delimiter": ";", "headerRows": [3], "firstRow": 6}},
    });
    let dialect = imported(&resource).tables.remove(0).dialect;
    assert_eq!(
        (dialect.delimiter, dialect.header_rows, dialect.first_row),
        (Some(','), Some(vec![1]), None)
    );
    let ignored = ignored(&resource);
    // They concern the three fields, the delimiter and the header rows.
    assert_eq!(ignored.len(), 5);
    assert_eq!(
        ignored[0],
        "In field “A” of the schema: “dela:kind” is ignored, because “type” takes precedence."
    );
}

#[test]
fn a_resource_states_the_dialect_and_the_encoding() {
    // Byte 0x8f is "Å" in code page 850.
    let file = b"Ort|Halt\n# okontrollerat\n\x8fby|1.250\nBo|-999\nCe|2.500,5\n";
    let resource = json!({
        "name": "prover", "path": "prover.csv", "encoding": "cp850",
        "dialect": {"csv": {"delimiter": "|"}, "headerRows": [1], "commentRows": [2]},
        "schema": {
            "fields": [{"name": "Ort"}, {"name": "Halt", "type": "number", "groupChar": "."}],
            "missingValues": [{"value": ""}, {"value": "-999", "label": "inget prov"}],
            "primaryKey": "Ort",
        },
    });
    for schema in [json!({"resources": [resource]}), resource] {
        let imported = imported(&schema);
        assert_eq!(imported.ignored, []);
        assert_eq!(imported.tables[0].primary_key, ["Ort"]);
        assert_eq!(imported.tables[0].columns[1].missing_values, ["-999"]);
        let table = read_with(file, Hint::default(), &imported.tables).unwrap().remove(0);
        assert!(csv(&table).starts_with("Ort,Halt\r\nÅby,1250\r\n"), "{}", csv(&table));
    }
}

#[test]
fn without_a_header_fields_are_matched_by_position() {
    let frictionless =
        json!({"dialect": {"header": false}, "fields": [{"name": "Ort"}, {"name": "Län"}]});
    let csvw = json!({"dialect": {"header": false}, "tableSchema": {"columns": [{"name": "Ort"}, {"name": "L%C3%A4n"}]}});
    for schema in [frictionless, csvw] {
        let table = applied("Alby;Norr\nBo;Syd\n", &schema);
        assert_eq!(shown(&table)[1..], ["Ort|Län", "Alby|Norr", "Bo|Syd"]);
    }
}

#[test]
fn several_tables_are_told_apart_by_member_and_sheet() {
    let sources = |schema: Value| -> Vec<String> {
        imported(&schema).tables.into_iter().map(|table| table.source).collect()
    };
    let schema = json!({"fields": [{"name": "A"}]});
    let sheet = |path: &str, name: &str| json!({"path": path, "dialect": {"sheetName": name}, "schema": schema});
    assert_eq!(
        sources(json!({"resources": [sheet("a.xlsx", "Ett"), sheet("a.xlsx", "Två")]})),
        ["Ett", "Två"]
    );
    assert_eq!(
        sources(
            json!({"resources": [sheet("a.xlsx", "Ett"), {"path": "./data/b.csv", "schema": schema}, {"path": "c.pdf"}]})
        ),
        ["a.xlsx/Ett", "data/b.csv"]
    );
    let group = json!({"tableSchema": {"columns": [{"name": "A"}]}, "tables": [{"url": "a.csv"}, {"url": "b%20c.csv"}]});
    assert_eq!(sources(group), ["a.csv", "b c.csv"]);
    assert_eq!(sources(json!([schema, schema])), ["", ""]);
}

#[test]
fn csvw_is_applied() {
    let schema = json!({
        "@context": ["http://www.w3.org/ns/csvw", {"@language": "sv"}],
        "url": "prover.csv", "dc:title": "Prover", "null": "-1",
        "dialect": {"delimiter": ";", "skipRows": 1, "encoding": "utf-8"},
        "tableSchema": {"primaryKey": "dag", "columns": [
            {"name": "dag", "titles": {"sv": "Provdag"}, "datatype": {"base": "date", "format": "M/d/yyyy"}},
            {"titles": ["Halt"], "dc:description": {"@value": "Kväve"}, "dela:unit": "mg/l",
                "datatype": {"base": "decimal", "format": {"decimalChar": ",", "groupChar": " "}}},
            {"name": "Klar", "null": "?", "datatype": {"base": "boolean", "format": "Ja|Nej"}},
            {"name": "År", "datatype": "gYear"},
        ]},
    });
    assert_eq!(ignored(&schema), [""; 0]);
    let columns = imported(&schema).tables.remove(0).columns;
    assert_eq!(
        (columns[0].month_first, columns[0].title.as_deref()),
        (Some(true), Some("Provdag"))
    );
    assert_eq!([&columns[1].missing_values[..], &columns[2].missing_values], [["-1"], ["?"]]);
    assert_eq!(columns[3].meaning.role, Some(ColumnRole::Time));
    let table = applied("a;b;c;d\nProvdag;Halt;Klar;År\n1/2/2025;1,250;Ja;2025\n", &schema);
    assert_eq!(csv(&table), "dag,Halt,Klar,År\r\n1/2/2025,1.250,Ja,2025\r\n");
    assert_eq!(
        (table.columns()[1].unit(), table.columns()[1].description()),
        (Some("mg/l"), Some("Kväve"))
    );
}

#[test]
fn ignored_properties_are_listed() {
    let schema = json!({
        "fields": [
            {"name": "A", "constraints": {"required": true}, "decimalchar": ","},
            {"name": "B", "type": "date", "format": "%Y-%j", "constraints": {"unique": true}},
            {"name": "C", "type": "boolean", "trueValues": ["X"]},
            {"name": "D", "type": "duration", "constraints": {}},
            {"name": "E", "type": "string", "format": "email"},
        ],
        "foreignKeys": [{"fields": "A", "reference": {"fields": "B"}}],
        "dialect": {"quoteChar": "'", "commentChar": "%"},
    });
    assert_eq!(
        ignored(&schema),
        [
            "In field “B” of the schema: “format”: \"%Y-%j\" is not supported; the column is read as text.",
            "In field “C” of the schema: “trueValues”: [\"X\"] is not supported; the column is read as text.",
            "In field “D” of the schema: “type”: \"duration\" is not supported; the column is read as text.",
            "In “dialect” of the schema: “quoteChar”: \"'\" is not supported; the file is read without it.",
            "“commentChar” is neither applied nor checked, in “dialect” of the schema.",
            "“constraints” is neither applied nor checked, in field “A” of the schema and in 1 more place.",
            "“decimalchar” is neither applied nor checked, in field “A” of the schema.",
            "“foreignKeys” is neither applied nor checked, in the schema.",
            "“format” is neither applied nor checked, in field “E” of the schema.",
        ]
    );
}

#[test]
fn a_long_list_of_ignored_properties_ends_with_a_count() {
    let many: Vec<Value> =
        (0..100).map(|number| json!({"name": format!("t{number}"), "type": "time"})).collect();
    let last = ignored(&json!({"fields": many})).pop().unwrap();
    // The first 30 of the 100 are listed.
    assert_eq!(last, "Further parts of the schema that are not applied: 70.");
}

#[test]
fn a_schema_is_read_in_the_encodings_that_editors_save() {
    let text = "{\r\n \"fields\": [{\"name\": \"Län på väg\"}]\r\n}\r\n";
    let marked = format!("\u{feff}{text}");
    for bytes in [
        marked.as_bytes().to_vec(),
        marked.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        marked.encode_utf16().flat_map(u16::to_be_bytes).collect(),
        text.encode_utf16().flat_map(u16::to_le_bytes).collect(),
        text.chars().map(|letter| u8::try_from(letter).unwrap()).collect(),
    ] {
        assert_eq!(import(&bytes).unwrap().tables[0].columns[0].name, "Län på väg");
    }
}

#[test]
fn a_file_that_is_no_schema_is_refused_with_the_cause() {
    for (bytes, expected) in [
        (&b" \n"[..], "the schema is empty"),
        (b"{\"fields\": [\n{\"name\": \"A\"},\n]}", "trailing comma at line 3"),
        (b"fields:\n  - name: A\n", "YAML is not supported"),
        (
            b"{\"fields\": [{\"type\": \"date\",\n\"type\": \"any\"}]}",
            "“type” is repeated at line 2",
        ),
        (b"{\"name\": \"A\"}", "the file describes no table"),
        (b"[]", "the file describes no table"),
        (&[b'['; 10_000], "recursion limit exceeded"),
        (&vec![b' '; SCHEMA_BYTES_MAX + 1], "larger than 1 MiB"),
    ] {
        assert!(refusal(bytes).contains(expected), "{}", refusal(bytes));
    }
}

#[test]
fn a_wrong_property_is_refused_by_name() {
    let field = |key: &str, value: Value| json!({"fields": [{"name": "A", key: value}]});
    let table = |key: &str, value: Value| json!({"fields": [{"name": "A"}], key: value});
    for (schema, expected) in [
        (
            field("type", json!("float")),
            "field “A” of the schema: “type” cannot be \"float\"; use one of",
        ),
        (
            field("dela:role", json!("mått")),
            "“dela:role” cannot be \"mått\"; use one of \"identifier\"",
        ),
        (field("dela:summing", json!(true)), "“dela:summing” cannot be true"),
        (field("dela:kind", json!("integer")), "“dela:kind” cannot be"),
        (field("dela:enhet", json!("kr")), "the property “dela:enhet” is unknown"),
        (field("missingValues", json!([-999])), "use a list of texts in quotation marks"),
        (
            json!({"fields": [{"name": "A"}, {"type": "date"}]}),
            "field 2 of the schema: “name” is missing",
        ),
        (json!({"fields": [{"name": "A"}, {"name": " A"}]}), "several columns are named “A”"),
        (
            json!({"fields": [{"name": "A"}, {"name": "B", "dela:header": "A"}]}),
            "have the header “A”",
        ),
        (
            table("primaryKey", json!(["B"])),
            "“primaryKey” names “B”, which is not a column; the columns are: A",
        ),
        (table("dela:chart", json!({"along": "A", "only": {"B": "x"}})), "“dela:chart” names “B”"),
        (table("dela:chart", json!({"along": "A", "operation": "sum"})), "“measure” is missing"),
        (table("dela:chart", json!("pie")), "“dela:chart” cannot be \"pie\""),
        (table("dela:status", json!("signed")), "“dela:status” cannot be"),
        (table("dela:dialect", json!({"headerRow": 2})), "the property “headerRow” is unknown"),
        (table("dela:dialect", json!({"headerRows": [0]})), "“headerRows” cannot be [0]"),
        (
            table("dela:dialect", json!({"headerRows": [3], "firstRow": 2})),
            "“firstRow” cannot be 2",
        ),
        (table("dela:dialect", json!({"encoding": "svenska"})), "“encoding” cannot be"),
        (table("dialect", json!({"sheetNumber": 2})), "use the name of the sheet"),
        (json!({"schema": "schema.json"}), "links to other files are not followed"),
        (json!(vec![table("dela:source", json!("Blad1")); 2]), "describe the table “Blad1”"),
        (json!(vec![table("dela:dialect", json!({"headerRows": [2]})); 2]), "in “dela:source”"),
        (json!(vec![json!({}); TABLES_MAX + 1]), "more than 400 tables"),
    ] {
        let refusal = refusal(schema.to_string().as_bytes());
        assert!(refusal.contains(expected), "{refusal}");
    }
}

#[test]
fn an_inherited_property_cannot_multiply_the_size_of_a_schema() {
    let fields: Vec<Value> = (0..1_000).map(|number| json!({"name": number.to_string()})).collect();
    let long = "x".repeat(100_000);
    for schema in [
        json!({"fields": fields, "missingValues": [long]}),
        json!({"tableSchema": {"columns": fields}, "null": long}),
    ] {
        assert!(refusal(schema.to_string().as_bytes()).contains("too large to apply to so many"));
    }
}
