//! The columns and the chart of a table: inheriting them, and correcting them in all parts.

use super::*;

/// The index of the column with the amounts.
const AMOUNTS: usize = 3;

// The values that `Dataset::correct_schema_of` sets.
const CORRECTED_NAME: &str = "Kronor";
const CORRECTED_DESCRIPTION: &str = "Utan moms";
const CORRECTED_CHART_TITLE: &str = "Vem får mest";

impl Dataset<'_> {
    /// Gives the amounts of a file or a table a new name, a unit, a description and a chart.
    async fn correct_schema_of(self, name: &str) -> Value {
        let mut schema = self.schema_of(name).await;
        for (property, value) in [
            ("name", CORRECTED_NAME),
            ("dela:header", "Belopp"),
            ("dela:unit", "kr"),
            ("dela:summing", "always"),
            ("dela:role", "measure"),
            ("description", CORRECTED_DESCRIPTION),
        ] {
            schema["fields"][AMOUNTS][property] = value.into();
        }
        schema["dela:chart"] =
            json!({ "along": "Leverantör", "measure": CORRECTED_NAME, "operation": "sum" });
        schema["dela:chartTitle"] = CORRECTED_CHART_TITLE.into();
        self.set_schema_of(name, &schema).await
    }

    async fn set_schema_without_naming_a_file(self, schema: &Value) {
        expect_json(&self.send_json("PUT", "/schema", schema).await);
    }

    async fn amount_column_of(self, name: &str) -> Value {
        self.query(&format!("_file={name}")).await["columns"][AMOUNTS].take()
    }

    async fn assert_amounts_are_corrected_in(self, name: &str) {
        let column = self.amount_column_of(name).await;
        assert_eq!(column["name"], CORRECTED_NAME, "{name}");
        assert_eq!(column["unit"], "kr", "{name}");
        assert_eq!(column["description"], CORRECTED_DESCRIPTION, "{name}");
    }

    async fn column_kinds(self) -> Vec<String> {
        field_of_each(&self.all_rows().await["columns"], "kind")
    }
}

#[tokio::test]
async fn a_new_part_inherits_the_corrected_schema_of_its_table() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    ledger.correct_schema_of("year").await;

    let comma_separated = three_payments(MARCH).replace(',', ".").replace(';', ",");
    let with_extra_column = three_payments(APRIL).replace('\n', ";x\n");
    ledger.upload_part("02.csv", three_payments(FEBRUARY)).await;
    ledger.upload_part("03.csv", comma_separated).await;
    ledger.upload_part("04.csv", with_extra_column).await;

    for (file, status) in [("02.csv", "confirmed"), ("03.csv", "confirmed"), ("04.csv", "inferred")]
    {
        ledger.assert_amounts_are_corrected_in(file).await;
        let schema = ledger.schema_of(file).await;
        assert_eq!(schema["dela:chartTitle"], CORRECTED_CHART_TITLE, "{file}");
        assert_eq!(schema["dela:status"], status, "{file}");
    }
    let sum_column = format!("{CORRECTED_NAME}__sum");
    let sum = ledger.query(&sum_column).await;
    assert_eq!(sum["rows"][0][&sum_column], sum_of_payments(&[JANUARY, FEBRUARY, MARCH, APRIL]));
    assert_contains_all(
        &ledger.front_page().await,
        &[CORRECTED_CHART_TITLE, CORRECTED_DESCRIPTION],
    );
}

fn with_unit_of_amounts(mut schema: Value, unit: &str) -> Value {
    schema["fields"][AMOUNTS]["dela:unit"] = unit.into();
    schema
}

#[tokio::test]
async fn one_correction_reaches_all_parts_unless_it_names_a_file() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv", "03.csv"]).await;

    let report = ledger.correct_schema_of("year").await;
    assert_eq!(report["corrected_parts"], json!(["01.csv", "02.csv"]), "beside the newest");
    for name in ["01.csv", "02.csv", "03.csv", "year"] {
        ledger.assert_amounts_are_corrected_in(name).await;
    }

    let in_thousands = with_unit_of_amounts(ledger.schema_of("02.csv").await, "tkr");
    ledger.set_schema_of("02.csv", &in_thousands).await;
    ledger.assert_amounts_are_corrected_in("01.csv").await;

    // A correction without a name spreads from the first file, but not over another unit.
    let in_sek = with_unit_of_amounts(ledger.schema_of("01.csv").await, "SEK");
    ledger.set_schema_without_naming_a_file(&in_sek).await;
    assert_eq!(ledger.amount_column_of("02.csv").await["unit"], "tkr");
    assert_eq!(ledger.amount_column_of("03.csv").await["unit"], "SEK");
}

#[tokio::test]
async fn a_correction_that_does_not_fit_every_part_changes_none() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let with_numeric_accounts = three_payments(JANUARY).replace("Inköp", "4010");
    ledger.upload_part("01.csv", with_numeric_accounts).await;
    ledger.upload_part("02.csv", three_payments(FEBRUARY)).await;
    ledger.upload_part("03.csv", three_payments(MARCH)).await;
    let schema_before = ledger.schema_of("01.csv").await;

    let numeric_account = json!({ "fields": [{ "name": "Konto", "type": "number" }] });
    let fits_only_january = ledger.try_set_schema_of("year", &numeric_account).await;
    assert_contains_all(&fits_only_january.text(), &["does not fit 02.csv"]);

    let unknown_column = json!({ "fields": [{ "name": "Okänd" }] });
    let fits_no_part = ledger.try_set_schema_of("year", &unknown_column).await;
    assert_contains_all(&fits_no_part.text(), &["has no column"]);

    let valid = json!({ "fields": [{ "name": "Konto", "description": "Kontoplan" }] });
    ledger.set_schema_of("year&dry_run=true", &valid).await;

    assert_eq!(ledger.schema_of("01.csv").await, schema_before);
}

fn three_payments_and_total(month: u32) -> String {
    let total = sum_of_payments(&[month]).to_string().replace('.', ",");
    format!("{}Summa;;;{total}\n", three_payments(month))
}

#[tokio::test]
async fn a_row_of_totals_is_left_out_only_of_the_parts_that_have_one() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    ledger.upload_part("01.csv", three_payments_and_total(JANUARY)).await;
    ledger.upload_part("02.csv", three_payments(FEBRUARY)).await;
    ledger.upload_part("03.csv&anyway=true", three_payments_and_total(MARCH)).await;

    let mut schema = ledger.schema_of("year").await;
    schema["dela:dialect"] = json!({ "footerRows": 1 });
    ledger.set_schema_of("year", &schema).await;
    assert_eq!(ledger.row_count().await, 3 * 3);
    assert_eq!(ledger.sum_of_amounts().await, sum_of_payments(&[JANUARY, FEBRUARY, MARCH]));

    ledger.upload_part("04.csv", three_payments_and_total(APRIL)).await;
    ledger.upload_part("05.csv", three_payments(MAY)).await;
    assert_eq!(ledger.row_count().await, 5 * 3);
}

/// Describes the amounts in the review of `01.csv`, for the scope `table` or `file`.
async fn describe_amounts_from_january(
    ledger: Dataset<'_>,
    clerk: &Browser<'_>,
    scope: &str,
    text: &str,
) {
    let review = ledger.submit_form(clerk, "review", &[("do", "begin"), ("name", "01.csv")]).await;
    assert_contains_all(&review, &["the whole table (2 files)"]);

    let description = [("do", "show"), ("scope", scope), ("c3-description", text)];
    ledger.submit_form(clerk, "review", &description).await;
    ledger.submit_form(clerk, "share", &[]).await;
}

#[tokio::test]
async fn a_clerk_describes_a_column_for_the_whole_table_or_for_one_file() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let clerk = Browser::sign_in(&node).await;

    describe_amounts_from_january(ledger, &clerk, "table", "Utan moms").await;
    assert_eq!(ledger.amount_column_of("01.csv").await["description"], "Utan moms");
    assert_eq!(ledger.amount_column_of("02.csv").await["description"], "Utan moms");

    describe_amounts_from_january(ledger, &clerk, "file", "Med moms").await;
    assert_eq!(ledger.amount_column_of("01.csv").await["description"], "Med moms");
    assert_eq!(ledger.amount_column_of("02.csv").await["description"], "Utan moms");
    assert_contains_all(&ledger.page("table").await, &["Utan moms"]);
}

/// Gives a field a new name, and keeps the old one as its heading in the file.
fn rename_field(field: &mut Value, name: &str) {
    field["dela:header"] = field["name"].take();
    field["name"] = name.into();
}

#[tokio::test]
async fn a_file_with_the_original_headings_is_offered_to_join_one_with_renamed_columns() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let mut schema = ledger.schema_of("01.csv").await;
    rename_field(&mut schema["fields"][0], "Dag");
    rename_field(&mut schema["fields"][1], "Firma");
    schema["dela:chart"] = "none".into();
    ledger.set_schema_without_naming_a_file(&schema).await;
    let clerk = Browser::sign_in(&node).await;

    let question = ledger.upload_in_web_ui(&clerk, "export.csv", &three_payments(FEBRUARY)).await;

    assert_contains_all(&question, &["joins:01.csv"]);
}

#[tokio::test]
async fn a_column_keeps_its_type_while_its_values_fit() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    places.upload("a.csv", "Namn;Ruta;Djup\nViken;0114;3\nUdden;1280;4\n").await;
    assert_eq!(places.column_kinds().await, ["text", "code", "number"]);

    // Alone, these values would not show that `Ruta` is a code, or that `Djup` is a number.
    places.upload("a.csv", "Namn;Ruta;Djup\nViken;1114;\nUdden;1280;\n").await;
    assert_eq!(places.column_kinds().await, ["text", "code", "number"]);
    places.upload("a.csv", "Namn;Ruta;Djup\nViken;1115;5\nUdden;1280;6\n").await;
    assert_eq!(places.column_kinds().await, ["text", "code", "number"]);

    places.upload("a.csv", "Namn;Ruta;Djup\nViken;1,5;grunt\nUdden;2,5;djupt\n").await;
    assert_eq!(places.column_kinds().await, ["text", "number", "text"]);
}

/// The times at which the CKAN API says that a dataset and its first file last changed.
#[derive(Debug)]
struct CkanTimes {
    dataset: String,
    file: String,
}

async fn ckan_modification_times(ledger: Dataset<'_>) -> CkanTimes {
    let path = format!("/api/3/action/package_show?id={}", ledger.id);
    let package = get_json(ledger.node, &path).await["result"].take();
    CkanTimes {
        dataset: package["metadata_modified"].as_str().unwrap().to_owned(),
        file: package["resources"][0]["last_modified"].as_str().unwrap().to_owned(),
    }
}

/// Makes the node sign its records this many hours from now.
fn set_clock_ahead_by_hours(node: &Node, hours: u64) {
    node.world().now = dela_os::clock::now().after(std::time::Duration::from_secs(hours * 3_600));
}

#[tokio::test]
async fn ckan_dates_a_corrected_schema_and_a_removed_edition_as_changes() {
    let node = empty_node();
    let ledger = Dataset::with_ungrouped_files(&node, &["01.csv"]).await;
    let second_upload = ledger.upload("01.csv", three_payments(FEBRUARY)).await;
    let uploaded = ckan_modification_times(ledger).await;

    set_clock_ahead_by_hours(&node, 1);
    ledger.correct_schema_of("01.csv").await;
    let corrected = ckan_modification_times(ledger).await;
    assert!(corrected.dataset > uploaded.dataset, "{corrected:?} {uploaded:?}");
    assert!(corrected.file > uploaded.file, "{corrected:?} {uploaded:?}");

    set_clock_ahead_by_hours(&node, 2);
    ledger.remove_edition("01.csv", &second_upload["edition"]["file"]).await;
    let removed = ckan_modification_times(ledger).await;
    assert!(removed.dataset > corrected.dataset, "{removed:?} {corrected:?}");
    assert!(removed.file > corrected.file, "{removed:?} {corrected:?}");
}
