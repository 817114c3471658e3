//! Specifications: importing them, matching columns, and conforming files with each kind of fault.

mod cells;
mod import;

use dela_tables::schema::Status;
use dela_tables::specification::{Conformed, Definition, MatchedBy, iri_key};
use dela_tables::{Hint, TableFile, exchange, read_with};
use serde_json::{Value, json};

use crate::tables;

fn import(schema: &Value, aliases: &[&str]) -> (Definition, Vec<String>) {
    let aliases: Vec<&[u8]> = aliases.iter().map(|file| file.as_bytes()).collect();
    let (definition, warnings) =
        Definition::import(schema.to_string().as_bytes(), &aliases).unwrap();
    (definition, warnings.into_iter().map(|warning| warning.code).collect())
}

fn definition(fields: &Value) -> Definition {
    import(&json!({ "fields": fields }), &[]).0
}

fn file(csv: &str) -> TableFile {
    TableFile::of(&tables(csv.as_bytes())[0])
}

fn conform(definition: &Definition, csv: &str) -> Conformed {
    definition.conform(&file(csv)).unwrap()
}

fn cells<'c>(conformed: &'c Conformed, name: &str) -> Vec<&'c str> {
    let column = conformed.part.column(name).unwrap();
    (0..conformed.part.rows()).map(|row| column.value(row)).collect()
}

/// Returns each match as `term<column`, with the way in which it was found.
fn matches(definition: &Definition, table: &TableFile) -> Vec<(String, MatchedBy)> {
    let matched = definition.mapping(table.schema()).matched.into_iter();
    matched.map(|one| (format!("{}<{}", one.term, one.column), one.by)).collect()
}

#[test]
fn a_name_beats_an_alias_and_a_column_serves_one_term() {
    let schema = json!({"fields": [
        {"name": "GeoX"}, {"name": "leverantör_id"}, {"name": "name", "title": "Badplats"},
        {"name": "notes"}, {"name": "belopp"}, {"name": "email"},
    ]});
    let (definition, _) =
        import(&schema, &["alias,column\nEasting,GeoX\nText,notes\nInfo,notes\n"]);
    let table = file("Easting;geo x;LEVERANTOR ID;badplats;Info;Text;Belopp (kr)\n1;2;3;a;b;c;4\n");
    let expected = [
        ("GeoX<geo x", MatchedBy::Name),
        ("leverantör_id<LEVERANTOR ID", MatchedBy::Name),
        ("name<badplats", MatchedBy::Alias),
        ("notes<Text", MatchedBy::Alias),
        ("belopp<Belopp (kr)", MatchedBy::Name),
    ];
    assert_eq!(matches(&definition, &table), expected.map(|(text, by)| (text.to_owned(), by)));
    let mapping = definition.mapping(table.schema());
    assert!(mapping.is_likely(&definition) && mapping.is_usable(&definition));
    assert_eq!(mapping.unmatched, ["Easting", "Info"]);
    assert_eq!(mapping.absent, ["email"]);

    let notes = definition.mapping(file("Name;Förklaring\nGeoX;Öst\nemail;Post\n").schema());
    assert!(!notes.is_likely(&definition) && !notes.is_usable(&definition));
}

#[test]
fn the_publishers_mapping_survives_storage_export_and_a_new_edition() {
    let definition = definition(&json!([{"name": "namn"}, {"name": "antal", "type": "integer"}]));
    let mut schema = file("Plats;Namn;Antal\nÅviken;x;1\n").schema().clone();
    schema.status = Status::Confirmed;
    schema.columns[0].maps_to = Some("namn".to_owned());
    schema.columns[2].maps_to = Some(String::new());
    let edition = "Antal;Plats;Namn\n2;Alsjön;y\n".as_bytes();
    let stored = TableFile::of(&read_with(edition, Hint::default(), &[schema]).unwrap()[0]);
    let exported = exchange::export_stored(&stored).unwrap().to_string();
    let imported = exchange::import(exported.as_bytes()).unwrap().tables;
    let again = TableFile::of(&read_with(edition, Hint::default(), &imported).unwrap()[0]);
    let loaded = TableFile::of(&stored.load().unwrap());
    for table in [stored, again, loaded] {
        assert_eq!(matches(&definition, &table), [("namn<Plats".to_owned(), MatchedBy::Publisher)]);
    }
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

#[test]
fn rows_of_column_numbers_and_instructions_lose_no_data() {
    let rows = "A1,Quay,12,2024-01-02\nA2,Mill,7,2024-01-03\nA3,Yard,9,2024-01-04\n";
    for above in ["1,2,3,4", "1,2,3,5\nMandatory,Mandatory,Optional,Optional"] {
        let form = &tables(format!("{above}\nRef,Site,Homes,Added\n{rows}").as_bytes())[0];
        assert_eq!((form.title(), form.columns()[1].key(), form.rows()), (None, "Site", 3));
    }
    let twice = format!("Required,Required,Optional,Optional\nRef,Ref,Homes,Added\n{rows}");
    assert_eq!(tables(twice.as_bytes())[0].columns()[2].key(), "Homes");
    let header = "Ref,Site,Homes,Added\n,\"(QUAY, MILL etc)\",,yyyy-mm-dd\n";
    let instructed = &tables(format!("{header}{rows}").as_bytes())[0];
    assert_eq!((instructed.columns()[1].unit(), instructed.rows()), (None, 4));
}

#[test]
fn semicolons_in_the_text_of_every_row_are_no_delimiter() {
    let rows =
        "A1,Quay; north,12,3,4\nA2,Mill; east,7,,2\nA3,Yard; west,,,9\nA4,Dock; south,1,5,x\n";
    let table = &tables(format!("Ref,Notes,From,To,Homes\n{rows}").as_bytes())[0];
    assert_eq!((table.columns().len(), table.rows()), (5, 4));
}

#[test]
fn the_examples_of_a_template_are_not_data() {
    let definition = definition(&json!([{"name": "namn"}, {"name": "antal"}]));
    let mut schema = file("Namn;Antal\nÅviken;1\n").schema().clone();
    for (sheet, is_used) in [("Data", true), ("Example Data", false), ("Exempelby", true)] {
        schema.source = sheet.to_owned();
        assert_eq!(definition.mapping(&schema).is_usable(&definition), is_used, "{sheet}");
    }
}
