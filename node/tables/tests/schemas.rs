//! Tests of describing a table as a schema, and of reading a file by a schema.

use dela_tables::schema::{ColumnRole, ColumnSchema, Status, Summing, TableSchema};
use dela_tables::{Hint, Kind, Query, Table, read_with};

use crate::column_types::{cells_as_json, warned_columns};
use crate::{
    NO_WARNINGS, assert_contains, column_keys, column_kind, confirmed_schema, read_table,
    read_tables, read_with_schema, warning_codes, warning_messages,
};

/// The numbers in `Halt` and the dates in `Dag` can be read in two ways, and `Anm` is empty.
const AMBIGUOUS_SAMPLES: &str = "Plats,Halt,Dag,Antal,Anm\n\
    Åviken,\"1,250\",01/02/2025,5,\nAlsjön,\"2,375\",03/01/2025,-999,\nÖn,3,03/03/2025,7,\n";

fn read_with_schemas(file: &str, schemas: &[TableSchema]) -> Vec<Table> {
    read_with(file.as_bytes(), Hint::default(), schemas).unwrap()
}

fn confirmed_schema_of(file: &str) -> TableSchema {
    confirmed_schema(&read_table(file))
}

/// Reads a file by its own confirmed schema after a correction, and checks that the result
/// survives both storage and a second reading by its schema.
fn read_after_correction(file: &str, correct: impl FnOnce(&mut TableSchema)) -> Table {
    let mut schema = confirmed_schema_of(file);
    correct(&mut schema);
    let table = read_with_schemas(file, &[schema]).remove(0);
    assert_eq!(Table::decode(&table.encode()).as_ref(), Ok(&table));
    if table.warnings().iter().all(|warning| warning.code != "schema-misfit") {
        assert_eq!(read_with_schemas(file, &[table.schema()])[0], table);
    }
    table
}

fn column_named<'s>(schema: &'s mut TableSchema, name: &str) -> &'s mut ColumnSchema {
    schema.columns.iter_mut().find(|column| column.name == name).unwrap()
}

/// Gives the column at `index` a new name, and keeps its old name as its header in the file.
fn rename_column(schema: &mut TableSchema, index: usize, name: &str) {
    let column = &mut schema.columns[index];
    column.header = Some(core::mem::replace(&mut column.name, name.into()));
}

fn matching_rows(table: &Table, name: &str, value: &str) -> Vec<u32> {
    table.matching(&Query::parse([(name, value)]).unwrap()).unwrap()
}

fn column_unit<'t>(table: &'t Table, key: &str) -> Option<&'t str> {
    table.column(key).unwrap().unit()
}

/// Makes a workbook in Excel's XML format, with one column and one row in each sheet.
fn workbook_of_sheets(sheets: &[&str]) -> String {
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
    let with_many_doubts =
        "A;A;;Andel;Halt;Pris\nx;1;2;5 %;<0,5;5 kr\ny;3;4;6 %;0,7;6 kr\nz;5;6;7;..;7 kr\n";
    let without_header = b"0164;x;2,5\n0165;y;3,5\n";
    for file in [
        AMBIGUOUS_SAMPLES.as_bytes(),
        with_many_doubts.as_bytes(),
        without_header,
        include_bytes!("fixtures/badplatser.xlsx"),
        include_bytes!("fixtures/badplatser.geojson"),
        include_bytes!("fixtures/flyttningar.px"),
    ] {
        let mut inferred = read_tables(file);
        let schemas: Vec<TableSchema> = inferred.iter().map(Table::schema).collect();

        let read_again = read_with(file, Hint::default(), &schemas).unwrap();

        if warning_codes(&inferred[0]) == ["header-missing"] {
            // The schema states that there is no header, so that is no longer a guess.
            inferred[0].set_warnings(Vec::new());
        }
        assert_eq!(read_again, inferred);
    }
}

#[test]
fn an_inferred_schema_leaves_ambiguous_and_empty_columns_without_a_type() {
    let schema = confirmed_schema_of(AMBIGUOUS_SAMPLES);

    let kinds: Vec<_> = schema.columns.iter().map(|column| column.kind).collect();
    assert_eq!(kinds, [Some(Kind::Text), None, None, Some(Kind::Number), None]);
    assert!(schema.columns.iter().all(|column| column.decimal_comma.is_none()));
}

#[test]
fn confirming_unchanged_settles_nothing_that_is_open() {
    let table = read_after_correction(AMBIGUOUS_SAMPLES, |_| {});

    assert_eq!(table.status(), Status::Confirmed);
    assert_eq!(warned_columns(&table), ["ambiguous-date Dag", "ambiguous-number Halt"]);
}

#[test]
fn stating_that_a_column_has_numbers_does_not_settle_its_decimal_mark() {
    let table = read_after_correction(AMBIGUOUS_SAMPLES, |schema| {
        column_named(schema, "Halt").kind = Some(Kind::Number);
    });

    assert_eq!(column_kind(&table, "Halt"), Kind::Text);
}

#[test]
fn a_stated_decimal_mark_and_date_order_settle_the_doubts() {
    // "Halt" has 1,250, 2,375 and 3. "Dag" has 01/02/2025, 03/01/2025 and 03/03/2025.
    for (decimal_comma, numbers, month_first, earliest_day) in
        [(true, "1.250 2.375 3", true, "01/02/2025"), (false, "1250 2375 3", false, "03/01/2025")]
    {
        let table = read_after_correction(AMBIGUOUS_SAMPLES, |schema| {
            column_named(schema, "Halt").decimal_comma = Some(decimal_comma);
            column_named(schema, "Dag").month_first = Some(month_first);
        });

        assert_eq!(cells_as_json(&table, "Halt"), numbers);
        assert_eq!(table.column("Dag").unwrap().different().next(), Some(earliest_day));
        assert_eq!(table.warnings(), []);
        assert_eq!(table.notes(), []);
    }
}

#[test]
fn stated_column_types_silence_warnings() {
    // "Halt" and "Dag" are ambiguous, and "Anm" is empty.
    let table = read_after_correction(AMBIGUOUS_SAMPLES, |schema| {
        column_named(schema, "Halt").kind = Some(Kind::Text);
        column_named(schema, "Dag").kind = Some(Kind::Code);
        column_named(schema, "Anm").kind = Some(Kind::Date);
    });

    assert_eq!(warned_columns(&table), NO_WARNINGS);
    assert_eq!(column_kind(&table, "Anm"), Kind::Date);
}

#[test]
fn stated_missing_values_are_neither_numbers_nor_odd() {
    let file = "Plats;Antal\nA;5\nB;-999\nC;7\nD;okänt\n";

    let table = read_after_correction(file, |schema| {
        schema.columns[1].missing_values = vec!["okänt".into(), "-999".into()];
    });

    assert_eq!(cells_as_json(&table, "Antal"), r#"5 "-999" 7 "okänt""#);
    assert_eq!(warned_columns(&table), NO_WARNINGS);
    assert_eq!(matching_rows(&table, "Antal__less", "6"), [0]);
    assert_eq!(matching_rows(&table, "Antal__isnull", ""), [1, 3]);
    assert_eq!(matching_rows(&table, "Antal", "-999"), [1]);
}

#[test]
fn a_stated_type_reads_currencies_and_short_booleans() {
    let table =
        read_after_correction("Plats;Pris;Öppen\nA;1 200,50 kr;1\nB;900 kr;0\n", |schema| {
            schema.columns[1].kind = Some(Kind::Number);
            schema.columns[2].kind = Some(Kind::Boolean);
        });

    assert_eq!(cells_as_json(&table, "Pris"), "1200.50 900");
    assert_eq!(column_unit(&table, "Pris"), Some("kr"));
    assert_eq!(matching_rows(&table, "Öppen", "nej"), [1]);
    assert_eq!(table.warnings(), []);
}

#[test]
fn columns_are_renamed_and_described() {
    let table = read_after_correction(AMBIGUOUS_SAMPLES, |schema| {
        let column = column_named(schema, "Halt");
        column.name = "kväve".into();
        column.header = Some("Halt".into());
        column.title = Some("Totalkväve".into());
        column.unit = Some("mg/l".into());
        column.description = Some("Ytvatten".into());
        column.meaning.role = Some(ColumnRole::Measure);
    });

    let column = table.column("kväve").unwrap();
    assert_eq!(column.name(), "kväve");
    assert_eq!(column.title(), Some("Totalkväve"));
    assert_eq!(column.unit(), Some("mg/l"));
    assert_eq!(column.description(), Some("Ytvatten"));
    assert_eq!(column.meaning().role, Some(ColumnRole::Measure));
    assert_eq!(warned_columns(&table), ["ambiguous-date Dag", "ambiguous-number kväve"]);
}

#[test]
fn two_columns_can_swap_names() {
    let table = read_after_correction("a;b;c\n1;2;3\n", |schema| {
        rename_column(schema, 0, "b");
        rename_column(schema, 1, "a");
    });

    assert_eq!(column_keys(&table), ["b", "a", "c"]);
    assert_eq!(cells_as_json(&table, "a"), "2");
}

#[test]
fn a_column_renamed_to_a_taken_name_gets_its_number_as_a_suffix() {
    let table = read_after_correction("a;b;c\n1;2;3\n", |schema| rename_column(schema, 2, "a"));

    assert_eq!(column_keys(&table), ["a", "b", "a_3"]);
}

#[test]
fn a_column_that_the_schema_lacks_gives_way_to_a_renamed_one() {
    let table = read_after_correction("a;b;c\n1;2;3\n", |schema| {
        rename_column(schema, 2, "a");
        schema.columns.remove(0);
    });

    assert_eq!(column_keys(&table), ["a_1", "b", "a"]);
}

#[test]
fn columns_match_in_any_order_and_case() {
    let schema = confirmed_schema_of("Plats;Antal\nA;1\n");

    let table = read_with_schema(" ANTAL;plats\n2;B\n", schema);

    assert_eq!(column_keys(&table), ["Antal", "Plats"]);
    assert_eq!(table.warnings(), []);
}

#[test]
fn without_a_header_columns_match_by_position() {
    let table = read_after_correction("0164;2,5\n0165;3,5\n", |schema| {
        schema.columns[0].name = "Kod".into();
        schema.columns[1].name = "Djup".into();
    });

    assert_eq!(column_keys(&table), ["Kod", "Djup"]);
}

#[test]
fn a_file_that_no_longer_fits_names_each_difference() {
    let schema = confirmed_schema_of("Plats;Antal;Djup;Dag\nA;1;2,5;2024-01-01\n");

    // "Dag" is gone, "Ny" is new, "Antal" has become text, and "Djup" has another decimal mark.
    let table = read_with_schema("Plats;Antal;Djup;Ny\nA;få;2.5;x\nB;många;3.5;y\n", schema);

    let misfits = ["Dag", "Ny", "Antal", "Djup"].map(|key| format!("schema-misfit {key}"));
    assert_eq!(warned_columns(&table), misfits);
    assert_eq!(cells_as_json(&table, "Antal"), r#""få" "många""#);
    assert_eq!(cells_as_json(&table, "Djup"), "2.5 3.5");
}

#[test]
fn a_schema_without_columns_fits_any_file() {
    let table = read_with_schema("Plats;Antal\nA;1\n", TableSchema::default());

    assert_eq!(table.warnings(), []);
}

/// Returns a schema for the sheet `source`, which renames its column `Plats` to `name`.
fn renaming_schema(source: &str, name: &str) -> TableSchema {
    let mut schema = TableSchema::default();
    let mut column = ColumnSchema::default();
    column.name = name.into();
    column.header = Some("Plats".into());
    schema.source = source.into();
    schema.columns = vec![column];
    schema
}

/// Describes each table that is read by its sheet, its column's key, and any misfits.
fn describe_sheets(sheets: &[&str], schemas: &[TableSchema]) -> Vec<String> {
    let describe = |table: &Table| {
        let misfits = table.warnings().iter().filter(|warning| warning.code == "schema-misfit");
        format!("{} {}{}", table.source(), column_keys(table)[0], " misfit".repeat(misfits.count()))
    };
    read_with_schemas(&workbook_of_sheets(sheets), schemas).iter().map(describe).collect()
}

#[test]
fn schemas_match_sheets_by_name() {
    let schemas = [renaming_schema("Nov", "a"), renaming_schema("Okt", "b")];

    assert_eq!(
        describe_sheets(&["Info", "Okt", "Nov"], &schemas),
        ["Nov a", "Okt b", "Info Plats"]
    );
}

#[test]
fn schemas_match_sheets_by_position_if_no_name_matches() {
    let named = [renaming_schema("Nov", "a"), renaming_schema("Okt", "b")];
    let unnamed = [renaming_schema("", "a")];

    assert_eq!(describe_sheets(&["Dec", "Jan"], &named), ["Dec a", "Jan b"]);
    assert_eq!(describe_sheets(&["Dec", "Jan"], &unnamed), ["Dec a", "Jan Plats"]);
}

#[test]
fn a_schema_that_finds_no_sheet_is_a_misfit() {
    let schemas = [renaming_schema("Nov", "a"), renaming_schema("Okt", "b")];

    assert_eq!(describe_sheets(&["Dec", "Okt"], &schemas), ["Okt b misfit", "Dec Plats"]);
    assert_eq!(describe_sheets(&["Dec"], &schemas), ["Dec Plats misfit"]);
}

fn headerless_schema(source: &str) -> TableSchema {
    let mut schema = TableSchema::default();
    schema.source = source.into();
    schema.dialect.header_rows = Some(Vec::new());
    schema
}

/// Returns the number of rows in each table: 2 if the sheet's header is read as data, and else 1.
fn row_counts(sheets: &[&str], schemas: &[TableSchema]) -> Vec<usize> {
    read_with_schemas(&workbook_of_sheets(sheets), schemas)
        .iter()
        .map(Table::rows)
        .collect::<Vec<_>>()
}

#[test]
fn a_single_schema_gives_its_layout_to_a_sheet_with_another_name() {
    assert_eq!(row_counts(&["Dec"], &[headerless_schema("Nov")]), [2]);
}

#[test]
fn a_sheet_without_a_schema_keeps_its_header() {
    assert_eq!(row_counts(&["Info", "Nov"], &[headerless_schema("Nov")]), [2, 1]);
}

#[test]
fn schemas_that_match_by_position_give_their_layouts() {
    let schemas = [headerless_schema("Nov"), headerless_schema("Okt")];

    assert_eq!(row_counts(&["Dec", "Jan"], &schemas), [2, 2]);
}

#[test]
fn only_a_confirmed_schema_replaces_what_the_file_declares() {
    let file = include_bytes!("fixtures/flyttningar.px");
    let declared = read_table(file);
    assert_eq!(declared.status(), Status::Declared);
    let mut edited = declared.schema();
    edited.columns[0].meaning.totals = vec!["Annat".into()];
    edited.columns[3].meaning.summing = Summing::Always;

    edited.status = Status::Inferred;
    assert_eq!(read_with_schema(file, edited.clone()), declared);

    edited.status = Status::Confirmed;
    assert_eq!(read_with_schema(file, edited.clone()).schema().columns, edited.columns);
}

#[test]
fn a_schema_can_declare_the_types_of_a_csv_file() {
    // A job signs the types of a database as declared.
    let mut claimed = confirmed_schema_of(AMBIGUOUS_SAMPLES);
    claimed.status = Status::Declared;

    assert_eq!(read_with_schema(AMBIGUOUS_SAMPLES, claimed).status(), Status::Declared);
}

/// Reads a table in which place "A" has three years, two of them without a remark (`Anm`).
fn places_and_years_keyed_by(key: &[&str]) -> Table {
    let file = "Plats;År;Anm\nA;2023;x\nA;2024;\nB;2023;y\nA;2025;\n";
    read_after_correction(file, |schema| {
        schema.primary_key = key.iter().map(|&key| key.into()).collect();
    })
}

#[test]
fn a_unique_primary_key_is_kept() {
    let table = places_and_years_keyed_by(&["Plats", "År"]);

    assert_eq!(table.primary_key(), ["Plats", "År"]);
    assert_eq!(table.warnings(), []);
}

#[test]
fn a_repeated_primary_key_has_a_warning_with_an_example() {
    let table = places_and_years_keyed_by(&["Plats"]);

    assert_eq!(warned_columns(&table), ["duplicate-key Plats"]);
    assert_contains(warning_messages(&table)[0], "2 of the rows, for example “A”");
}

#[test]
fn a_repeated_key_of_two_columns_has_a_warning_for_the_whole_table() {
    assert_eq!(warned_columns(&places_and_years_keyed_by(&["Plats", "Anm"])), ["duplicate-key -"]);
}

#[test]
fn a_primary_key_that_is_no_column_is_a_misfit() {
    assert_eq!(warned_columns(&places_and_years_keyed_by(&["Id"])), ["schema-misfit Id"]);
}

#[test]
fn a_table_with_the_most_columns_allowed_can_be_renamed_and_keyed() {
    let row =
        |prefix: &str| (0..16_384).map(|n| format!("{prefix}{n}")).collect::<Vec<_>>().join(";");
    let file = format!("{}\n{}\n", row("k"), row("1"));
    let mut schema = confirmed_schema_of(&file);
    schema.columns.reverse();
    for column in &mut schema.columns {
        column.name = column.name.to_uppercase();
    }
    schema.primary_key = schema.columns.iter().map(|column| column.name.clone()).collect();

    let table = read_with_schema(&file, schema);

    assert_eq!(column_keys(&table)[16_383], "K16383");
    assert_eq!(table.warnings(), []);
}

#[test]
fn a_later_file_with_another_unit_does_not_fit() {
    let costs_in = |unit: &str| format!("År;Kostnad;Längd\n;{unit};m\n2021;12;5\n2022;15;6\n");
    let first = read_after_correction(&costs_in("tkr"), |schema| {
        column_named(schema, "Kostnad").unit = Some("tusen kr".to_owned());
    });

    let same_unit = read_with_schema(&costs_in("tkr"), first.schema());
    assert_eq!(column_unit(&same_unit, "Kostnad"), Some("tusen kr"));
    assert_eq!(same_unit.warnings(), []);

    let other_unit = read_with_schema(&costs_in("kr"), first.schema());
    assert_eq!(column_unit(&other_unit, "Kostnad"), Some("kr"));
    assert_eq!(warned_columns(&other_unit), ["schema-misfit Kostnad"]);
}

#[test]
fn a_later_file_with_fractions_does_not_fit_a_schema_of_percentages() {
    let percent = confirmed_schema_of("Plats;Andel\nA;87,5%\nB;50,5%\n");

    let fractions = read_with_schema("Plats;Andel\nA;0,875\nB;0,505\n", percent);

    assert_eq!(column_unit(&fractions, "Andel"), None);
    assert_eq!(warned_columns(&fractions), ["schema-misfit Andel"]);
}

#[test]
fn a_later_file_with_another_decimal_mark_is_not_read_as_thousands() {
    let with_decimal_comma = confirmed_schema_of("Plats;Halt\nA;1,25\nB;2,5\n");

    let table = read_with_schema("Plats;Halt\nA;1.250\nB;2.500\n", with_decimal_comma);

    assert_eq!(warned_columns(&table), ["schema-misfit Halt", "ambiguous-number Halt"]);
}

#[test]
fn a_later_file_may_group_thousands_with_a_point_beside_its_decimal_comma() {
    let with_decimal_comma = confirmed_schema_of("Plats;Halt\nA;1,25\nB;2,5\n");

    let table = read_with_schema("Plats;Halt\nA;1.250\nB;2,5\n", with_decimal_comma);

    assert_eq!(cells_as_json(&table, "Halt"), "1250 2.5");
    assert_eq!(table.warnings(), []);
}
