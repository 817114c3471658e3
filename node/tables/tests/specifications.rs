//! Specifications: importing them, matching columns, and conforming files with each kind of fault.

mod cells;
mod import;

use dela_tables::schema::Status;
use dela_tables::specification::{Conformed, Definition, MatchedBy, iri_key};
use dela_tables::{Hint, TableFile, exchange, read_with};
use serde_json::{Value, json};

use crate::stored::stored_table;
use crate::{column_keys, column_values, read_table, read_with_schema};

fn import_with_aliases(schema: &Value, aliases: &[&str]) -> (Definition, Vec<String>) {
    let aliases: Vec<&[u8]> = aliases.iter().map(|file| file.as_bytes()).collect();
    let (definition, warnings) =
        Definition::import(schema.to_string().as_bytes(), &aliases).unwrap();
    (definition, warnings.into_iter().map(|warning| warning.code).collect())
}

fn definition_of(fields: &Value) -> Definition {
    import_with_aliases(&json!({ "fields": fields }), &[]).0
}

fn definition_with_aliases(schema: &Value, aliases: &str) -> Definition {
    import_with_aliases(schema, &[aliases]).0
}

fn conform(definition: &Definition, csv: &str) -> Conformed {
    definition.conform(&stored_table(csv)).unwrap()
}

fn conformed_cells<'c>(conformed: &'c Conformed, name: &str) -> Vec<&'c str> {
    column_values(&conformed.part, name)
}

/// Checks the term, the column and the way of each match.
#[track_caller]
fn assert_matches(
    definition: &Definition,
    table: &TableFile,
    expected: &[(&str, &str, MatchedBy)],
) {
    let matched = definition.mapping(table.schema()).matched;
    let found: Vec<_> =
        matched.iter().map(|found| (&*found.term, &*found.column, found.by)).collect();
    assert_eq!(found, expected);
}

/// Returns six terms. `GeoX` has the alias "Easting", `name` has the title "Badplats", and `notes`
/// has the aliases "Text" and "Info".
fn six_terms_with_aliases() -> Definition {
    let schema = json!({"fields": [
        {"name": "GeoX"}, {"name": "leverantör_id"}, {"name": "name", "title": "Badplats"},
        {"name": "notes"}, {"name": "belopp"}, {"name": "email"},
    ]});
    definition_with_aliases(&schema, "alias,column\nEasting,GeoX\nText,notes\nInfo,notes\n")
}

#[test]
fn a_name_beats_an_alias_and_each_term_gets_one_column() {
    // "Easting" is an alias of GeoX, "Badplats" of name, and both "Text" and "Info" of notes.
    let definition = six_terms_with_aliases();
    let table =
        stored_table("Easting;geo x;LEVERANTOR ID;badplats;Info;Text;Belopp (kr)\n1;2;3;a;b;c;4\n");

    let terms_and_columns = [
        ("GeoX", "geo x", MatchedBy::Name),
        ("leverantör_id", "LEVERANTOR ID", MatchedBy::Name),
        ("name", "badplats", MatchedBy::Alias),
        ("notes", "Text", MatchedBy::Alias),
        ("belopp", "Belopp (kr)", MatchedBy::Name),
    ];
    assert_matches(&definition, &table, &terms_and_columns);

    let mapping = definition.mapping(table.schema());
    assert!(mapping.is_likely(&definition));
    assert!(mapping.is_usable(&definition));
    assert_eq!(mapping.unmatched, ["Easting", "Info"]);
    assert_eq!(mapping.absent, ["email"]);
}

#[test]
fn a_table_that_only_explains_the_terms_does_not_match() {
    let definition = six_terms_with_aliases();
    let explanations = stored_table("Name;Förklaring\nGeoX;Öst\nemail;Post\n");

    let mapping = definition.mapping(explanations.schema());

    assert!(!mapping.is_likely(&definition));
    assert!(!mapping.is_usable(&definition));
}

#[test]
fn the_publishers_mapping_survives_storage_export_and_a_new_edition() {
    let definition =
        definition_of(&json!([{"name": "namn"}, {"name": "antal", "type": "integer"}]));
    let mut schema = stored_table("Plats;Namn;Antal\nÅviken;x;1\n").schema().clone();
    schema.status = Status::Confirmed;
    // The publisher maps "Plats" to the term "namn", and "Antal" to no term.
    schema.columns[0].maps_to = Some("namn".to_owned());
    schema.columns[2].maps_to = Some(String::new());
    let edition = "Antal;Plats;Namn\n2;Alsjön;y\n";

    let stored = TableFile::of(&read_with_schema(edition, schema));
    let stored_again = TableFile::of(&stored.load().unwrap());
    let exported = exchange::export_stored(&stored).unwrap().to_string();
    let imported = exchange::import(exported.as_bytes()).unwrap().tables;
    let read_by_export =
        TableFile::of(&read_with(edition.as_bytes(), Hint::default(), &imported).unwrap()[0]);

    for table in [stored, stored_again, read_by_export] {
        assert_matches(&definition, &table, &[("namn", "Plats", MatchedBy::Publisher)]);
    }
}

#[test]
fn a_mapping_is_imported_from_csvw() {
    let csvw = br#"{"tableSchema": {"columns": [{"name": "Plats", "dela:mapsTo": "namn"}]}}"#;
    let column = &exchange::import(csvw).unwrap().tables[0].columns[0];
    assert_eq!(column.maps_to.as_deref(), Some("namn"));
}

#[test]
fn iris_are_compared_without_their_variable_parts() {
    for iri in [
        "https://www.Data.example/Spec/1.0/",
        " http://data.example/Spec/1.0",
        "data.example/Spec/1.0",
    ] {
        assert_eq!(iri_key(iri), "data.example/Spec/1.0");
    }
    assert_eq!(iri_key("urn:x:Name"), "urn:x:Name");
}

const THREE_SITES: &str = "A1,Quay,12,2024-01-02\nA2,Mill,7,2024-01-03\nA3,Yard,9,2024-01-04\n";

#[test]
fn rows_of_column_numbers_above_the_header_are_skipped() {
    for above in ["1,2,3,4", "1,2,3,5\nMandatory,Mandatory,Optional,Optional"] {
        let table = read_table(&format!("{above}\nRef,Site,Homes,Added\n{THREE_SITES}"));

        assert_eq!(table.title(), None);
        assert_eq!(column_keys(&table)[1], "Site");
        assert_eq!(table.rows(), 3);
    }
}

#[test]
fn a_header_with_a_repeated_name_is_found_below_a_row_of_requirements() {
    let header = "Required,Required,Optional,Optional\nRef,Ref,Homes,Added\n";

    assert_eq!(column_keys(&read_table(&format!("{header}{THREE_SITES}")))[2], "Homes");
}

#[test]
fn a_row_of_instructions_below_the_header_is_data_and_not_units() {
    let header = "Ref,Site,Homes,Added\n,\"(QUAY, MILL etc)\",,yyyy-mm-dd\n";

    let table = read_table(&format!("{header}{THREE_SITES}"));

    assert_eq!(table.column("Site").unwrap().unit(), None);
    assert_eq!(table.rows(), 4);
}

#[test]
fn semicolons_in_the_text_of_every_row_are_no_delimiter() {
    let rows =
        "A1,Quay; north,12,3,4\nA2,Mill; east,7,,2\nA3,Yard; west,,,9\nA4,Dock; south,1,5,x\n";

    let table = read_table(&format!("Ref,Notes,From,To,Homes\n{rows}"));

    assert_eq!(table.columns().len(), 5);
    assert_eq!(table.rows(), 4);
}

#[test]
fn the_examples_of_a_template_are_not_data() {
    let definition = definition_of(&json!([{"name": "namn"}, {"name": "antal"}]));
    let mut schema = stored_table("Namn;Antal\nÅviken;1\n").schema().clone();
    for (sheet, is_used) in [("Data", true), ("Example Data", false), ("Exempelby", true)] {
        schema.source = sheet.to_owned();
        assert_eq!(definition.mapping(&schema).is_usable(&definition), is_used, "{sheet}");
    }
}
