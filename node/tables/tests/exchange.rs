//! Tests of exporting and importing Table Schema, Table Dialect and CSVW.

use dela_tables::exchange::{Imported, export, import};
use dela_tables::limits::{SCHEMA_BYTES_MAX, TABLES_MAX};
use dela_tables::schema::{ChartChoice, ColumnRole, ColumnSchema, Operation, Status, Summing};
use dela_tables::{Csv, Hint, Kind, Query, Table, read_with};
use serde_json::{Value, json};

use crate::questions::page_as_csv;
use crate::{
    assert_contains, column_kind, header_and_rows, read_table, read_tables, title_header_and_rows,
};

const SAMPLES: &str = "Prover i Provby\n\n\
    Kod;Plats;Dag;Halt;Antal;Andel;Klar;Kvartal\n\
    0164;Åviken;21/6/2024;1 200,5;3;12,5 %;Ja;2024K2\n\
    0020;Alsjön;1/7/2024;..;14;80 %;nej;2024K3\n\
    0030;Ekudden;15/7/2024;0,75;7;7,5 %;JA;2024K3\n";

const AMBIGUOUS_AMOUNTS_AND_DATES: &str =
    "Vara,Belopp,Dag\nBok,\"1,250\",01/02/2025\nPenna,\"2,500\",03/04/2025\n";

fn exported_schema_of(file: &str) -> Value {
    export(&read_table(file))
}

fn import_json(schema: &Value) -> Imported {
    import(schema.to_string().as_bytes()).unwrap_or_else(|refusal| panic!("{refusal}"))
}

/// Reads a file by a schema, which is imported first.
fn read_with_imported_schema(file: &str, schema: &Value) -> Table {
    read_with(file.as_bytes(), Hint::default(), &import_json(schema).tables).unwrap().remove(0)
}

/// Returns the messages about the parts of a schema that an import does not apply.
fn ignored_messages(schema: &Value) -> Vec<String> {
    import_json(schema).ignored.into_iter().map(|sentence| sentence.english).collect()
}

fn imported_column(field: &Value) -> ColumnSchema {
    import_json(&json!({"fields": [field]})).tables.remove(0).columns.remove(0)
}

fn table_as_csv(table: &Table) -> String {
    page_as_csv(&table.query(&Query::default()).unwrap(), Csv::Comma)
}

/// Adds properties to an object, or replaces them.
fn set_properties(object: &mut Value, properties: &Value) {
    object.as_object_mut().unwrap().extend(properties.as_object().unwrap().clone());
}

fn imported_sources(schema: &Value) -> Vec<String> {
    import_json(schema).tables.into_iter().map(|table| table.source).collect()
}

#[track_caller]
fn assert_import_refused(schema: &Value, reason: &str) {
    assert_contains(&import_error(schema.to_string().as_bytes()), reason);
}

/// Returns the exported field of a column with these cells, with only the properties of its type.
fn exported_type_of(cells: &[&str]) -> Value {
    let rows: Vec<String> =
        cells.iter().enumerate().map(|(row, cell)| format!("r{row};{cell}\n")).collect();
    let mut field =
        exported_schema_of(&format!("Rad;Värde\n{}", rows.concat()))["fields"][1].take();
    let keeps = |key: &str| key == "dela:kind" || !(key == "name" || key.starts_with("dela:"));
    field.as_object_mut().unwrap().retain(|key, _| keeps(key));
    field
}

/// Returns the English message and hint of a refusal.
fn import_error(bytes: &[u8]) -> String {
    let refusal = import(bytes).unwrap_err();
    format!("{refusal}; {}", refusal.hint.as_ref().unwrap())
}

#[test]
fn whole_numbers_are_exported_as_integers() {
    assert_eq!(exported_type_of(&["1 200", "-3"]), json!({"type": "integer"}));
}

#[test]
fn markers_of_missing_numbers_are_exported_as_missing_values() {
    let field = exported_type_of(&["1,5", "..", " - ", "2,25"]);

    assert_eq!(field, json!({"type": "number", "missingValues": ["", "..", " - ", "- "]}));
}

#[test]
fn percentages_are_exported_as_numbers_with_a_suffix() {
    let field = exported_type_of(&["12,5 %", "+3%"]);

    assert_eq!(field, json!({"type": "number", "bareNumber": false, "decimalChar": ","}));
}

#[test]
fn percentages_with_a_minus_sign_or_a_space_are_exported_as_strings() {
    for unusual in ["\u{2212}2,5 %", "1 200,5 %"] {
        assert_eq!(
            exported_type_of(&["1,5 %", unusual]),
            json!({"type": "string", "dela:kind": "number"})
        );
    }
}

#[test]
fn the_decimal_comma_of_the_file_is_exported_as_an_extension() {
    assert_eq!(exported_schema_of(SAMPLES)["fields"][3]["dela:decimalChar"], ",");
}

#[test]
fn an_odd_cell_is_not_declared_missing() {
    let mut cells = vec!["1,5"; 40];
    cells.push("<0,5");
    assert_eq!(exported_type_of(&cells), json!({"type": "number"}));
}

#[test]
fn dates_are_exported_with_their_common_pattern() {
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
        assert_eq!(exported_type_of(&cells), json!({"type": kind, "format": format}));
    }
}

#[test]
fn months_are_exported_as_yearmonth() {
    assert_eq!(exported_type_of(&["2024-03", "2024-04"]), json!({"type": "yearmonth"}));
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
        assert_eq!(
            exported_type_of(&cells),
            json!({"type": "string", "dela:kind": "date"}),
            "{cells:?}"
        );
    }
}

#[test]
fn booleans_are_exported_with_their_spellings() {
    let field = exported_type_of(&["Ja", "nej", "JA"]);

    assert_eq!(
        field,
        json!({"type": "boolean", "trueValues": ["JA", "Ja"], "falseValues": ["nej"]})
    );
}

#[test]
fn codes_and_geometries_are_exported_as_strings_with_their_kind() {
    let codes = exported_type_of(&["0164", "1480"]);
    let points = exported_type_of(&["POINT (13.1 55.6)", "POINT (14 56)"]);

    assert_eq!(codes, json!({"type": "string", "dela:kind": "code"}));
    assert_eq!(points, json!({"type": "string", "dela:kind": "geometry"}));
}

const FILES_OF_EVERY_FORMAT: [&[u8]; 8] = [
    SAMPLES.as_bytes(),
    b"A;1,5\nB;2,5\nC;3,5\n",
    include_bytes!("fixtures/andelar.txt"),
    include_bytes!("fixtures/badplatser.geojson"),
    include_bytes!("fixtures/badplatser.xls"),
    include_bytes!("fixtures/badplatser.xlsx"),
    include_bytes!("fixtures/befolkning.csv"),
    include_bytes!("fixtures/flyttningar.px"),
];

#[test]
fn every_format_is_read_the_same_by_its_exported_and_imported_schema() {
    for file in FILES_OF_EVERY_FORMAT {
        let inferred_tables = read_tables(file);
        let exported: Value = inferred_tables.iter().map(export).collect();

        let imported = import_json(&exported);
        let tables = read_with(file, Hint::default(), &imported.tables).unwrap();

        assert_eq!(imported.ignored, []);
        assert_eq!(tables.len(), inferred_tables.len());
        for (table, inferred) in tables.iter().zip(&inferred_tables) {
            assert_eq!(table.status(), Status::Confirmed);
            assert_eq!(title_header_and_rows(table), title_header_and_rows(inferred));
            assert_eq!(table_as_csv(table), table_as_csv(inferred));
            assert_eq!(table.schema().columns, inferred.schema().columns);
            assert_eq!(table.schema().dialect, inferred.schema().dialect);
        }
    }
}

/// Returns the schema of `SAMPLES` with every kind of edit. Column 1 is renamed "Badplats",
/// column 4 is summed within periods, and the chart is a median.
fn fully_edited_schema() -> Value {
    let mut schema = exported_schema_of(SAMPLES);
    set_properties(
        &mut schema["fields"][1],
        &json!({"name": "Badplats", "title": "Badplatsens namn", "dela:role": "category",
            "dela:totals": ["Ekudden"], "dela:neverAdded": true, "dela:units": {"Åviken": "m"}}),
    );
    set_properties(
        &mut schema["fields"][4],
        &json!({"description": "Antal prover", "dela:unit": "st", "dela:role": "measure",
            "dela:summing": "within_periods", "missingValues": ["", "14"]}),
    );
    schema["primaryKey"] = json!(["Kod"]);
    schema["dela:chart"] = json!({"along": "Dag", "measure": "Antal", "operation": "median",
        "by": "Klar", "only": {"Badplats": "Åviken"}});
    schema
}

#[test]
fn the_edits_of_a_schema_apply_to_the_table() {
    let table = read_with_imported_schema(SAMPLES, &fully_edited_schema());

    assert_eq!(table.columns()[1].key(), "Badplats");
    assert_eq!(table.columns()[4].meaning().summing, Summing::WithinPeriods);
    let ChartChoice::Chosen(chart) = table.schema().chart else { panic!("no chart is chosen") };
    assert_eq!(chart.operation, Operation::Median);
}

#[test]
fn every_edit_survives_the_next_export() {
    let mut schema = fully_edited_schema();
    let table = read_with_imported_schema(SAMPLES, &schema);

    schema["dela:status"] = json!("confirmed");
    assert_eq!(export(&table), schema);
}

#[test]
fn ambiguous_columns_are_exported_as_any_with_their_warnings() {
    let schema = exported_schema_of(AMBIGUOUS_AMOUNTS_AND_DATES);

    assert_eq!(schema["fields"][1]["type"], "any");
    assert_eq!(schema["fields"][2]["type"], "any");
    let warnings = schema["dela:warnings"].as_array().unwrap();
    let warned_columns: Vec<_> = warnings.iter().map(|warning| &warning["column"]).collect();
    assert_eq!(warned_columns, ["Dag", "Belopp"]);
}

#[test]
fn a_round_trip_leaves_ambiguous_columns_unsettled() {
    let schema = exported_schema_of(AMBIGUOUS_AMOUNTS_AND_DATES);

    let table = read_with_imported_schema(AMBIGUOUS_AMOUNTS_AND_DATES, &schema);

    assert_eq!(column_kind(&table, "Belopp"), Kind::Text);
    assert_eq!(table.warnings(), read_table(AMBIGUOUS_AMOUNTS_AND_DATES).warnings());
}

#[test]
fn an_edit_of_a_standard_property_settles_an_ambiguous_column() {
    // The first row is: Bok,"1,250",01/02/2025
    let file = AMBIGUOUS_AMOUNTS_AND_DATES;
    let second_of_january = Query::parse([("Dag", "2025-01-02")]).unwrap();

    for (property, value, exported_row) in [
        ("decimalChar", ",", "Bok,1.250,"),
        ("decimalChar", ".", "Bok,1250,"),
        ("groupChar", ",", "Bok,1250,"),
        ("type", "integer", "Bok,1250,"),
        ("type", "string", "Bok,\"1,250\","),
    ] {
        let mut schema = exported_schema_of(file);
        schema["fields"][1][property] = json!(value);
        schema["fields"][2]["format"] = json!("%m/%d/%Y");

        let table = read_with_imported_schema(file, &schema);

        assert_contains(&table_as_csv(&table), exported_row);
        assert_eq!(table.query(&second_of_january).unwrap().total, 1);
        assert_eq!(table.warnings(), []);
    }
}

/// Reads a file whose second column is ambiguous, after changing only its type to "number".
fn read_with_second_column_as_number(file: &str) -> Table {
    let mut schema = exported_schema_of(file);
    assert_eq!(schema["fields"][1]["type"], "any");
    schema["fields"][1]["type"] = json!("number");
    read_with_imported_schema(file, &schema)
}

#[test]
fn the_type_number_settles_an_ambiguous_point() {
    let table = read_with_second_column_as_number("Vara;Belopp\nBok;1.250\nPenna;2.500\n");

    assert_eq!(column_kind(&table, "Belopp"), Kind::Number);
    assert_eq!(table.warnings(), []);
    assert_contains(&table_as_csv(&table), "Bok,1.250");
}

#[test]
fn the_type_number_does_not_settle_an_ambiguous_comma() {
    let table = read_with_second_column_as_number("Vara,Belopp\nBok,\"1,250\"\nPenna,\"2,500\"\n");

    assert_eq!(table.warnings()[0].code, "ambiguous-number");
}

/// Returns three fields in which a standard property contradicts a `dela:` property.
fn contradictory_fields() -> [Value; 3] {
    [
        json!({"name": "A", "type": "integer", "dela:kind": "code"}),
        json!({"name": "B", "type": "number", "decimalChar": ".", "dela:decimalChar": ","}),
        json!({"name": "C", "type": "date", "format": "%m/%d/%Y", "dela:dateOrder": "day-first"}),
    ]
}

#[test]
fn a_standard_property_of_a_field_overrides_an_extension() {
    let [integer_or_code, point_or_comma, month_or_day_first] = contradictory_fields();

    assert_eq!(imported_column(&integer_or_code).kind, Some(Kind::Number));
    assert_eq!(imported_column(&point_or_comma).decimal_comma, Some(false));
    assert_eq!(imported_column(&month_or_day_first).month_first, Some(true));
}

#[test]
fn a_standard_dialect_overrides_the_extension_and_each_override_is_reported() {
    let resource = json!({
        "dialect": {"delimiter": ",", "headerRows": [1]},
        "schema": {
            "dela:dialect": {"delimiter": ";", "headerRows": [3], "firstRow": 6},
            "fields": contradictory_fields(),
        },
    });

    let dialect = import_json(&resource).tables.remove(0).dialect;
    assert_eq!(dialect.delimiter, Some(','));
    assert_eq!(dialect.header_rows, Some(vec![1]));
    assert_eq!(dialect.first_row, None);

    let ignored = ignored_messages(&resource);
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
    let package = json!({"resources": [resource]});

    for schema in [package, resource] {
        let imported = import_json(&schema);
        assert_eq!(imported.ignored, []);
        assert_eq!(imported.tables[0].primary_key, ["Ort"]);
        assert_eq!(imported.tables[0].columns[1].missing_values, ["-999"]);

        let table = read_with(file, Hint::default(), &imported.tables).unwrap().remove(0);
        let csv = table_as_csv(&table);
        assert!(csv.starts_with("Ort,Halt\r\nÅby,1250\r\n"), "{csv}");
    }
}

#[test]
fn without_a_header_fields_are_matched_by_position() {
    let frictionless =
        json!({"dialect": {"header": false}, "fields": [{"name": "Ort"}, {"name": "Län"}]});
    let csvw = json!({
        "dialect": {"header": false},
        "tableSchema": {"columns": [{"name": "Ort"}, {"name": "L%C3%A4n"}]},
    });

    for schema in [frictionless, csvw] {
        let table = read_with_imported_schema("Alby;Norr\nBo;Syd\n", &schema);
        assert_eq!(header_and_rows(&table), ["Ort|Län", "Alby|Norr", "Bo|Syd"]);
    }
}

fn one_field_schema() -> Value {
    json!({"fields": [{"name": "A"}]})
}

fn sheet_resource(path: &str, sheet: &str) -> Value {
    json!({"path": path, "dialect": {"sheetName": sheet}, "schema": one_field_schema()})
}

#[test]
fn resources_in_one_workbook_are_told_apart_by_sheet() {
    let resources = [sheet_resource("a.xlsx", "Ett"), sheet_resource("a.xlsx", "Två")];

    assert_eq!(imported_sources(&json!({"resources": resources})), ["Ett", "Två"]);
}

#[test]
fn resources_in_several_files_are_told_apart_by_path() {
    let sheet = sheet_resource("a.xlsx", "Ett");
    let csv = json!({"path": "./data/b.csv", "schema": one_field_schema()});
    let without_schema = json!({"path": "c.pdf"});

    let sources = imported_sources(&json!({"resources": [sheet, csv, without_schema]}));

    assert_eq!(sources, ["a.xlsx/Ett", "data/b.csv"]);
}

#[test]
fn the_tables_of_a_csvw_group_are_told_apart_by_url() {
    let group = json!({
        "tableSchema": {"columns": [{"name": "A"}]},
        "tables": [{"url": "a.csv"}, {"url": "b%20c.csv"}],
    });

    assert_eq!(imported_sources(&group), ["a.csv", "b c.csv"]);
}

#[test]
fn schemas_in_a_plain_list_have_no_source() {
    assert_eq!(imported_sources(&json!([one_field_schema(), one_field_schema()])), ["", ""]);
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
    let file = "a;b;c;d\nProvdag;Halt;Klar;År\n1/2/2025;1,250;Ja;2025\n";

    assert_eq!(import_json(&schema).ignored, []);
    let columns = import_json(&schema).tables.remove(0).columns;
    let [day, level, is_clear, year] = columns.try_into().unwrap();
    assert_eq!(day.month_first, Some(true));
    assert_eq!(day.title.as_deref(), Some("Provdag"));
    assert_eq!(level.missing_values, ["-1"]);
    assert_eq!(is_clear.missing_values, ["?"]);
    assert_eq!(year.meaning.role, Some(ColumnRole::Time));

    let table = read_with_imported_schema(file, &schema);
    assert_eq!(table_as_csv(&table), "dag,Halt,Klar,År\r\n1/2/2025,1.250,Ja,2025\r\n");
    assert_eq!(table.column("Halt").unwrap().unit(), Some("mg/l"));
    assert_eq!(table.column("Halt").unwrap().description(), Some("Kväve"));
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
        ignored_messages(&schema),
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
    let last = ignored_messages(&json!({"fields": many})).pop().unwrap();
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
        assert_contains(&import_error(bytes), expected);
    }
}

#[test]
fn a_wrong_property_of_a_field_is_refused_by_name() {
    for (property, value, reason) in [
        ("type", json!("float"), "field “A” of the schema: “type” cannot be \"float\"; use one of"),
        ("dela:role", json!("mått"), "“dela:role” cannot be \"mått\"; use one of \"identifier\""),
        ("dela:summing", json!(true), "“dela:summing” cannot be true"),
        ("dela:kind", json!("integer"), "“dela:kind” cannot be"),
        ("dela:enhet", json!("kr"), "the property “dela:enhet” is unknown"),
        ("missingValues", json!([-999]), "use a list of texts in quotation marks"),
    ] {
        assert_import_refused(&json!({"fields": [{"name": "A", property: value}]}), reason);
    }
}

#[test]
fn a_field_without_a_name_or_header_of_its_own_is_refused() {
    for (second_field, reason) in [
        (json!({"type": "date"}), "field 2 of the schema: “name” is missing"),
        (json!({"name": " A"}), "several columns are named “A”"),
        (json!({"name": "B", "dela:header": "A"}), "have the header “A”"),
    ] {
        assert_import_refused(&json!({"fields": [{"name": "A"}, second_field]}), reason);
    }
}

#[test]
fn a_wrong_property_of_a_table_is_refused_by_name() {
    for (property, value, reason) in [
        (
            "primaryKey",
            json!(["B"]),
            "“primaryKey” names “B”, which is not a column; the columns are: A",
        ),
        ("dela:chart", json!({"along": "A", "only": {"B": "x"}}), "“dela:chart” names “B”"),
        ("dela:chart", json!({"along": "A", "operation": "sum"}), "“measure” is missing"),
        ("dela:chart", json!("pie"), "“dela:chart” cannot be \"pie\""),
        ("dela:status", json!("signed"), "“dela:status” cannot be"),
        ("dela:dialect", json!({"headerRow": 2}), "the property “headerRow” is unknown"),
        ("dela:dialect", json!({"headerRows": [0]}), "“headerRows” cannot be [0]"),
        ("dela:dialect", json!({"headerRows": [3], "firstRow": 2}), "“firstRow” cannot be 2"),
        ("dela:dialect", json!({"encoding": "svenska"}), "“encoding” cannot be"),
        ("dialect", json!({"sheetNumber": 2}), "use the name of the sheet"),
    ] {
        assert_import_refused(&json!({"fields": [{"name": "A"}], property: value}), reason);
    }
}

#[test]
fn a_link_to_another_schema_file_is_refused() {
    assert_import_refused(
        &json!({"schema": "schema.json"}),
        "links to other files are not followed",
    );
}

#[test]
fn two_schemas_that_cannot_be_told_apart_are_refused() {
    let with_source = json!({"fields": [{"name": "A"}], "dela:source": "Blad1"});
    let with_layout = json!({"fields": [{"name": "A"}], "dela:dialect": {"headerRows": [2]}});

    assert_import_refused(&json!([with_source, with_source]), "describe the table “Blad1”");
    assert_import_refused(&json!([with_layout, with_layout]), "in “dela:source”");
}

#[test]
fn schemas_of_too_many_tables_are_refused() {
    assert_import_refused(&json!(vec![json!({}); TABLES_MAX + 1]), "more than 400 tables");
}

#[test]
fn an_inherited_property_cannot_multiply_the_size_of_a_schema() {
    let fields: Vec<Value> = (0..1_000).map(|number| json!({"name": number.to_string()})).collect();
    let long = "x".repeat(100_000);
    let table_schema = json!({"fields": fields, "missingValues": [long]});
    let csvw = json!({"tableSchema": {"columns": fields}, "null": long});

    assert_import_refused(&table_schema, "too large to apply to so many");
    assert_import_refused(&csvw, "too large to apply to so many");
}
