//! Tests of describing a table as a schema, and of reading a file by a schema.

use dela_tables::schema::{ColumnRole, ColumnSchema, Status, Summing, TableSchema};
use dela_tables::{Column, Hint, Kind, Query, Table, read_with};

use crate::column_types::{json, warnings};
use crate::tables;

const SAMPLES: &str = "Plats,Halt,Dag,Antal,Anm\n\
    Åviken,\"1,250\",01/02/2025,5,\nAlsjön,\"2,375\",03/01/2025,-999,\nÖn,3,03/03/2025,7,\n";

fn read_by(file: &str, schemas: &[TableSchema]) -> Vec<Table> {
    read_with(file.as_bytes(), Hint::default(), schemas).unwrap()
}

fn confirmed(file: &str) -> TableSchema {
    let mut schema = tables(file.as_bytes())[0].schema();
    schema.status = Status::Confirmed;
    schema
}

/// Reads a file by its own confirmed schema after a correction, and checks that the result
/// survives both storage and a second reading by its schema.
fn corrected(file: &str, correct: impl FnOnce(&mut TableSchema)) -> Table {
    let mut schema = confirmed(file);
    correct(&mut schema);
    let table = read_by(file, &[schema]).remove(0);
    assert_eq!(Table::decode(&table.encode()).as_ref(), Ok(&table));
    if table.warnings().iter().all(|warning| warning.code != "schema-misfit") {
        assert_eq!(read_by(file, &[table.schema()])[0], table);
    }
    table
}

fn keys(table: &Table) -> Vec<&str> {
    table.columns().iter().map(Column::key).collect()
}

/// Makes a workbook in Excel's XML format, with one column and one row in each sheet.
fn workbook(sheets: &[&str]) -> String {
    let row =
        |text: &str| format!("<Row><Cell><Data ss:Type=\"String\">{text}</Data></Cell></Row>");
    let sheet = |name: &&str| {
        let rows = row("Plats") + &row("Åviken");
        format!("<Worksheet ss:Name=\"{name}\"><Table>{rows}</Table></Worksheet>")
    };
    let space = "urn:schemas-microsoft-com:office:spreadsheet";
    let sheets: String = sheets.iter().map(sheet).collect();
    format!(
        "<?xml version=\"1.0\"?><Workbook xmlns=\"{space}\" xmlns:ss=\"{space}\">{sheets}</Workbook>"
    )
}

#[test]
fn a_table_read_by_its_own_schema_is_the_same() {
    let files: [&[u8]; 6] = [
        SAMPLES.as_bytes(),
        "A;A;;Andel;Halt;Pris\nx;1;2;5 %;<0,5;5 kr\ny;3;4;6 %;0,7;6 kr\nz;5;6;7;..;7 kr\n"
            .as_bytes(),
        b"0164;x;2,5\n0165;y;3,5\n",
        include_bytes!("fixtures/badplatser.xlsx"),
        include_bytes!("fixtures/badplatser.geojson"),
        include_bytes!("fixtures/flyttningar.px"),
    ];
    for file in files {
        let mut inferred = tables(file);
        let schemas: Vec<TableSchema> = inferred.iter().map(Table::schema).collect();
        if inferred[0].warnings().iter().map(|one| &one.code).eq(["header-missing"]) {
            // The schema states that there is no header, so that is no longer a guess.
            inferred[0].set_warnings(Vec::new());
        }
        assert_eq!(read_with(file, Hint::default(), &schemas).unwrap(), inferred);
    }
}

#[test]
fn confirming_unchanged_settles_nothing_that_is_open() {
    let table = corrected(SAMPLES, |schema| {
        let kinds: Vec<_> = schema.columns.iter().map(|column| column.kind).collect();
        assert_eq!(kinds, [Some(Kind::Text), None, None, Some(Kind::Number), None]);
        assert!(schema.columns.iter().all(|column| column.decimal_comma.is_none()));
    });
    assert_eq!(table.status(), Status::Confirmed);
    assert_eq!(warnings(&table), ["ambiguous-date Dag", "ambiguous-number Halt"]);
    let table = corrected(SAMPLES, |schema| schema.columns[1].kind = Some(Kind::Number));
    assert_eq!(table.column("Halt").unwrap().kind(), Kind::Text, "the mark is still open");
}

#[test]
fn stated_marks_and_types_settle_doubts() {
    // The flag decides both whether the comma is a decimal mark and whether the month comes first.
    for (is_set, halt, first_day) in
        [(true, "1.250 2.375 3", "01/02/2025"), (false, "1250 2375 3", "03/01/2025")]
    {
        let table = corrected(SAMPLES, |schema| {
            schema.columns[1].decimal_comma = Some(is_set);
            schema.columns[2].month_first = Some(is_set);
        });
        assert_eq!(json(&table, "Halt"), halt);
        assert_eq!(table.column("Dag").unwrap().different().next(), Some(first_day));
        assert_eq!((table.warnings(), table.notes()), (&[][..], &[][..]));
    }
}

#[test]
fn stated_column_types_silence_warnings() {
    let table = corrected(SAMPLES, |schema| {
        schema.columns[1].kind = Some(Kind::Text);
        schema.columns[2].kind = Some(Kind::Code);
        schema.columns[4].kind = Some(Kind::Date);
    });
    assert_eq!(warnings(&table), [""; 0]);
    assert_eq!(table.column("Anm").unwrap().kind(), Kind::Date);
}

#[test]
fn stated_missing_values_are_neither_numbers_nor_odd() {
    let file = "Plats;Antal\nA;5\nB;-999\nC;7\nD;okänt\n";
    let table = corrected(file, |schema| {
        schema.columns[1].missing_values = vec!["okänt".into(), "-999".into()];
    });
    assert_eq!(json(&table, "Antal"), r#"5 "-999" 7 "okänt""#);
    assert_eq!(warnings(&table), [""; 0]);
    let matching = |name, value| table.matching(&Query::parse([(name, value)]).unwrap()).unwrap();
    assert_eq!(matching("Antal__less", "6"), [0]);
    assert_eq!(matching("Antal__isnull", ""), [1, 3]);
    assert_eq!(matching("Antal", "-999"), [1]);
}

#[test]
fn a_stated_type_reads_currencies_and_short_booleans() {
    let table = corrected("Plats;Pris;Öppen\nA;1 200,50 kr;1\nB;900 kr;0\n", |schema| {
        schema.columns[1].kind = Some(Kind::Number);
        schema.columns[2].kind = Some(Kind::Boolean);
    });
    assert_eq!(json(&table, "Pris"), "1200.50 900");
    assert_eq!((table.column("Pris").unwrap().unit(), warnings(&table)), (Some("kr"), vec![]));
    assert_eq!(table.matching(&Query::parse([("Öppen", "nej")]).unwrap()).unwrap(), [1]);
}

#[test]
fn columns_are_renamed_and_described() {
    let table = corrected(SAMPLES, |schema| {
        let column = &mut schema.columns[1];
        column.name = "kväve".into();
        column.header = Some("Halt".into());
        column.title = Some("Totalkväve".into());
        column.unit = Some("mg/l".into());
        column.description = Some("Ytvatten".into());
        column.meaning.role = Some(ColumnRole::Measure);
    });
    let column = table.column("kväve").unwrap();
    assert_eq!((column.name(), column.title()), ("kväve", Some("Totalkväve")));
    assert_eq!((column.unit(), column.description()), (Some("mg/l"), Some("Ytvatten")));
    assert_eq!(column.meaning().role, Some(ColumnRole::Measure));
    assert_eq!(warnings(&table), ["ambiguous-date Dag", "ambiguous-number kväve"]);
}

#[test]
fn keys_stay_unique() {
    let file = "a;b;c\n1;2;3\n";
    let rename = |schema: &mut TableSchema, index: usize, name: &str| {
        let column = &mut schema.columns[index];
        column.header = Some(core::mem::replace(&mut column.name, name.into()));
    };
    let swapped = corrected(file, |schema| {
        rename(schema, 0, "b");
        rename(schema, 1, "a");
    });
    assert_eq!((keys(&swapped), json(&swapped, "a")), (vec!["b", "a", "c"], "2".into()));
    assert_eq!(keys(&corrected(file, |schema| rename(schema, 2, "a"))), ["a", "b", "a_3"]);
    let displaced = corrected(file, |schema| {
        rename(schema, 2, "a");
        schema.columns.remove(0);
    });
    assert_eq!(keys(&displaced), ["a_1", "b", "a"]);
}

#[test]
fn columns_match_in_any_order_and_case_or_by_position() {
    let schema = confirmed("Plats;Antal\nA;1\n");
    let table = &read_by(" ANTAL;plats\n2;B\n", &[schema])[0];
    assert_eq!((keys(table), warnings(table)), (vec!["Antal", "Plats"], vec![]));

    // Without a header, the columns match by position.
    let table = corrected("0164;2,5\n0165;3,5\n", |schema| {
        schema.columns[0].name = "Kod".into();
        schema.columns[1].name = "Djup".into();
    });
    assert_eq!(keys(&table), ["Kod", "Djup"]);
}

#[test]
fn a_file_that_no_longer_fits_names_each_difference() {
    let schema = confirmed("Plats;Antal;Djup;Dag\nA;1;2,5;2024-01-01\n");
    let table = &read_by("Plats;Antal;Djup;Ny\nA;få;2.5;x\nB;många;3.5;y\n", &[schema])[0];
    let misfits = ["Dag", "Ny", "Antal", "Djup"].map(|key| format!("schema-misfit {key}"));
    assert_eq!(warnings(table), misfits);
    assert_eq!(
        (json(table, "Antal"), json(table, "Djup")),
        (r#""få" "många""#.into(), "2.5 3.5".into())
    );
    let dialect_only = TableSchema::default();
    assert_eq!(warnings(&read_by("Plats;Antal\nA;1\n", &[dialect_only])[0]), [""; 0]);
}

#[test]
fn tables_match_by_source_and_else_by_position() {
    let schema = |source: &str, name: &str| {
        let mut schema = TableSchema::default();
        let mut column = ColumnSchema::default();
        column.name = name.into();
        column.header = Some("Plats".into());
        schema.source = source.into();
        schema.columns = vec![column];
        schema
    };
    // Each result is a sheet's name and its column's key, with a "!" for each misfit.
    let read = |sheets: &[&str], schemas: &[TableSchema]| {
        let described = |table: &Table| {
            let misfits = table.warnings().iter().filter(|one| one.code == "schema-misfit");
            format!("{} {}{}", table.source(), keys(table)[0], "!".repeat(misfits.count()))
        };
        read_by(&workbook(sheets), schemas).iter().map(described).collect::<Vec<_>>()
    };
    let both = [schema("Nov", "a"), schema("Okt", "b")];
    assert_eq!(read(&["Info", "Okt", "Nov"], &both), ["Nov a", "Okt b", "Info Plats"]);
    assert_eq!(read(&["Dec", "Jan"], &both), ["Dec a", "Jan b"]);
    assert_eq!(read(&["Dec", "Okt"], &both), ["Okt b!", "Dec Plats"]);
    assert_eq!(read(&["Dec"], &both), ["Dec Plats!"]);
    assert_eq!(read(&["Dec", "Jan"], &[schema("", "a")]), ["Dec a", "Jan Plats"]);
}

#[test]
fn a_single_schema_gives_its_layout_to_a_sheet_with_another_name() {
    let mut schema = TableSchema::default();
    schema.source = "Nov".into();
    schema.dialect.header_rows = Some(Vec::new());
    let schemas = [schema];
    let rows = |sheets: &[&str], schemas: &[TableSchema]| {
        read_by(&workbook(sheets), schemas).iter().map(Table::rows).collect::<Vec<_>>()
    };
    assert_eq!(rows(&["Dec"], &schemas), [2]);
    assert_eq!(rows(&["Info", "Nov"], &schemas), [2, 1], "the other sheet keeps its header");
    let [mut other] = schemas.clone();
    other.source = "Okt".into();
    assert_eq!(rows(&["Dec", "Jan"], &[schemas[0].clone(), other]), [2, 2]);
}

#[test]
fn only_a_confirmed_schema_replaces_what_the_file_declares() {
    let file = include_bytes!("fixtures/flyttningar.px");
    let declared = tables(file).remove(0);
    let mut schema = declared.schema();
    schema.columns[0].meaning.totals = vec!["Annat".into()];
    schema.columns[3].meaning.summing = Summing::Always;
    let read = |status| {
        let mut schema = schema.clone();
        schema.status = status;
        read_with(file, Hint::default(), &[schema]).unwrap().remove(0)
    };
    assert_eq!(declared.status(), Status::Declared);
    assert_eq!(read(Status::Inferred), declared);
    assert_eq!(read(Status::Confirmed).schema().columns, schema.columns);

    // A job signs the types of a database as declared.
    let mut claimed = confirmed(SAMPLES);
    claimed.status = Status::Declared;
    assert_eq!(read_by(SAMPLES, &[claimed])[0].status(), Status::Declared);
}

#[test]
fn the_primary_key_is_checked() {
    let file = "Plats;År;Anm\nA;2023;x\nA;2024;\nB;2023;y\nA;2025;\n";
    let keyed = |key: &[&str]| {
        corrected(file, |schema| schema.primary_key = key.iter().map(|&key| key.into()).collect())
    };
    let unique = keyed(&["Plats", "År"]);
    assert_eq!((unique.primary_key().join(" "), warnings(&unique)), ("Plats År".into(), vec![]));
    assert_eq!(warnings(&keyed(&["Plats", "Anm"])), ["duplicate-key -"]);
    assert_eq!(warnings(&keyed(&["Id"])), ["schema-misfit Id"]);
    let repeated = keyed(&["Plats"]);
    assert_eq!(warnings(&repeated), ["duplicate-key Plats"]);
    assert!(repeated.warnings()[0].message.english.contains("2 of the rows, for example “A”"));
}

#[test]
fn the_widest_table_is_renamed_and_keyed() {
    // A table has at most 16,384 columns.
    let row = |text: &str| (0..16_384).map(|n| format!("{text}{n}")).collect::<Vec<_>>().join(";");
    let file = format!("{}\n{}\n", row("k"), row("1"));
    let mut schema = confirmed(&file);
    schema.columns.reverse();
    for column in &mut schema.columns {
        column.name = column.name.to_uppercase();
    }
    schema.primary_key = schema.columns.iter().map(|column| column.name.clone()).collect();
    let table = &read_by(&file, &[schema])[0];
    assert_eq!((keys(table)[16_383], warnings(table)), ("K16383", vec![]));
}

#[test]
fn a_later_file_with_another_unit_does_not_fit() {
    let costs = |unit: &str| format!("År;Kostnad;Längd\n;{unit};m\n2021;12;5\n2022;15;6\n");
    let unit = |table: &Table| table.columns()[1].unit().map(str::to_owned);
    let reworded = |schema: &mut TableSchema| schema.columns[1].unit = Some("tusen kr".to_owned());
    let schemas = [corrected(&costs("tkr"), reworded).schema()];

    let same = &read_by(&costs("tkr"), &schemas)[0];
    assert_eq!((unit(same).as_deref(), warnings(same)), (Some("tusen kr"), vec![]));
    let other = &read_by(&costs("kr"), &schemas)[0];
    assert_eq!(unit(other).as_deref(), Some("kr"));
    assert_eq!(warnings(other), ["schema-misfit Kostnad"]);

    let percent = confirmed("Plats;Andel\nA;87,5%\nB;50,5%\n");
    let fractions = &read_by("Plats;Andel\nA;0,875\nB;0,505\n", &[percent])[0];
    assert_eq!((unit(fractions), warnings(fractions)), (None, vec!["schema-misfit Andel".into()]));
}

#[test]
fn a_later_file_with_another_decimal_mark_is_not_read_as_thousands() {
    let schemas = [confirmed("Plats;Halt\nA;1,25\nB;2,5\n")];
    let points = &read_by("Plats;Halt\nA;1.250\nB;2.500\n", &schemas)[0];
    assert_eq!(warnings(points), ["schema-misfit Halt", "ambiguous-number Halt"]);
    let grouped = &read_by("Plats;Halt\nA;1.250\nB;2,5\n", &schemas)[0];
    assert_eq!((&*json(grouped, "Halt"), warnings(grouped)), ("1250 2.5", vec![]));
}
