//! The columns and the chart of a table: inheriting them, and correcting them in all parts.

use super::*;
use crate::http::requests::get_page;
use crate::http::share::Browser;

impl Dataset<'_> {
    async fn schema(self, name: &str) -> Value {
        expect_json(&self.get(&format!("/schema?_file={name}")).await)
    }

    async fn try_set_schema(self, query: &str, schema: &Value) -> Answer {
        let path = self.path(&format!("/schema?{query}"));
        send_as_operator(self.node, "PUT", &path, "application/json", &schema.to_string()).await
    }

    /// Calls the amounts `Kronor`, and gives them a unit, a description and a chart.
    async fn correct(self, name: &str) -> Value {
        let mut schema = self.schema(name).await;
        let amount = schema["fields"][3].as_object_mut().unwrap();
        for (property, value) in [
            ("name", "Kronor"),
            ("dela:header", "Belopp"),
            ("dela:unit", "kr"),
            ("dela:summing", "always"),
            ("dela:role", "measure"),
            ("description", "Utan moms"),
        ] {
            amount.insert(property.to_owned(), value.into());
        }
        schema["dela:chart"] =
            json!({ "along": "Leverantör", "measure": "Kronor", "operation": "sum" });
        schema["dela:chartTitle"] = "Vem får mest".into();
        expect_json(&self.try_set_schema(&format!("_file={name}"), &schema).await)
    }

    /// Returns the name, the unit and the description of the amounts in a file or a table.
    async fn amounts(self, name: &str) -> Value {
        let column = self.rows(&format!("_file={name}")).await["columns"][3].take();
        json!([column["name"], column["unit"], column["description"]])
    }
}

/// Returns the result of `amounts` after `correct`.
fn corrected() -> Value {
    json!(["Kronor", "kr", "Utan moms"])
}

#[tokio::test]
async fn a_new_part_inherits_the_columns_the_chart_and_its_title() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    ledger.correct("year").await;
    ledger.add("02.csv", month(2)).await;
    // These are written in another way, and have one more column.
    ledger.add("03.csv", month(3).replace(',', ".").replace(';', ",")).await;
    ledger.add("04.csv", month(4).replace('\n', ";x\n")).await;

    for (file, status) in [("02.csv", "confirmed"), ("03.csv", "confirmed"), ("04.csv", "inferred")]
    {
        assert_eq!(ledger.amounts(file).await, corrected(), "{file}");
        let schema = ledger.schema(file).await;
        assert_eq!(schema["dela:chartTitle"], "Vem får mest", "{file}");
        assert_eq!(schema["dela:status"], status, "{file}");
    }
    // The four months add up to 603.75 + 606.75 + 609.75 + 612.75.
    assert_eq!(ledger.rows("Kronor__sum").await["rows"][0]["Kronor__sum"], 2433.0);
    let front = get_page(&node, &format!("/dataset/{}?lang=en", ledger.id)).await;
    assert_contains_all(&front, &["Vem får mest", "Utan moms"]);
}

#[tokio::test]
async fn one_correction_reaches_all_parts_unless_it_names_a_file() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 3).await;
    assert_eq!(ledger.correct("year").await["corrected_parts"], json!(["01.csv", "02.csv"]));
    for name in ["01.csv", "02.csv", "03.csv", "year"] {
        assert_eq!(ledger.amounts(name).await, corrected(), "{name}");
    }

    let mut schema = ledger.schema("02.csv").await;
    schema["fields"][3]["dela:unit"] = "tkr".into();
    expect_json(&ledger.try_set_schema("_file=02.csv", &schema).await);
    assert_eq!(ledger.amounts("01.csv").await, corrected());

    // A correction without a name spreads from the first file, but not over another unit.
    let mut schema = ledger.schema("01.csv").await;
    schema["fields"][3]["dela:unit"] = "SEK".into();
    expect_json(&ledger.try_set_schema("", &schema).await);
    assert_eq!(ledger.amounts("02.csv").await[1], "tkr");
    assert_eq!(ledger.amounts("03.csv").await[1], "SEK");
}

#[tokio::test]
async fn a_correction_that_does_not_fit_every_part_changes_none() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    // Only January has numbers in the column `Konto`.
    ledger.add("01.csv", month(1).replace("Inköp", "4010")).await;
    ledger.add("02.csv", month(2)).await;
    ledger.add("03.csv", month(3)).await;
    let before = ledger.schema("01.csv").await;

    let schema = json!({ "fields": [{ "name": "Konto", "type": "number" }] });
    let refused = ledger.try_set_schema("_file=year", &schema).await;
    assert_contains_all(&refused.text(), &["does not fit 02.csv"]);
    let schema = json!({ "fields": [{ "name": "Okänd" }] });
    assert_contains_all(
        &ledger.try_set_schema("_file=year", &schema).await.text(),
        &["has no column"],
    );
    let schema = json!({ "fields": [{ "name": "Konto", "description": "Kontoplan" }] });
    expect_json(&ledger.try_set_schema("_file=year&dry_run=true", &schema).await);
    assert_eq!(ledger.schema("01.csv").await, before);
}

#[tokio::test]
async fn a_row_of_totals_is_left_out_of_the_parts_that_have_one() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let with_total = |number: u32| format!("{}Summa;;;{},75\n", month(number), 600 + 3 * number);
    ledger.add("01.csv", with_total(1)).await;
    ledger.add("02.csv", month(2)).await;
    ledger.add("03.csv&anyway=true", with_total(3)).await;

    let mut schema = ledger.schema("year").await;
    schema["dela:dialect"] = json!({ "footerRows": 1 });
    expect_json(&ledger.try_set_schema("_file=year", &schema).await);
    // Three payments remain of each month, also of February, which has no total.
    assert_eq!((ledger.count().await, ledger.sum().await), (json!(9), json!(1820.25)));

    ledger.add("04.csv", with_total(4)).await;
    ledger.add("05.csv", month(5)).await;
    assert_eq!(ledger.count().await, 15);
}

#[tokio::test]
async fn a_clerk_describes_a_column_for_the_whole_table_or_for_one_file() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    let clerk = Browser::sign_in(&node).await;
    let id = ledger.id.to_string();
    let submit = async |path: &str, fields: &[(&str, &str)]| {
        let fields = [&[("dataset", id.as_str())], fields].concat();
        let path = format!("/share/files/{path}?lang=en");
        clerk.follow(&clerk.post(&path, &fields).await).await.text()
    };

    for (scope, text) in [("table", "Utan moms"), ("file", "Med moms")] {
        let review = submit("review", &[("do", "begin"), ("name", "01.csv")]).await;
        assert_contains_all(&review, &["the whole table (2 files)"]);
        submit("review", &[("do", "show"), ("scope", scope), ("c3-description", text)]).await;
        submit("share", &[]).await;
        assert_eq!(ledger.amounts("01.csv").await[2], text);
        assert_eq!(ledger.amounts("02.csv").await[2], "Utan moms");
    }
    assert_contains_all(
        &get_page(&node, &format!("/dataset/{id}/table?lang=en")).await,
        &["Utan moms"],
    );
}

#[tokio::test]
async fn joining_is_offered_by_the_original_headings_whatever_the_name() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let mut schema = ledger.schema("01.csv").await;
    for (field, name) in schema["fields"].as_array_mut().unwrap().iter_mut().zip(["Dag", "Firma"]) {
        field["dela:header"] = field["name"].take();
        field["name"] = name.into();
    }
    schema["dela:chart"] = "none".into();
    expect_json(&ledger.try_set_schema("", &schema).await);

    let clerk = Browser::sign_in(&node).await;
    let sent = clerk.send_file(&ledger.id.to_string(), "export.csv", &month(2)).await;
    assert_contains_all(&clerk.follow(&sent).await.text(), &["joins:01.csv"]);
}

#[tokio::test]
async fn a_column_keeps_its_type_while_its_values_fit() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    let kinds = async |content: &'static str| {
        places.put("a.csv", content).await;
        field_of_each(&places.rows("").await["columns"], "kind")
    };
    let first = kinds("Namn;Ruta;Djup\nViken;0114;3\nUdden;1280;4\n").await;
    assert_eq!(first, ["text", "code", "number"]);
    // Alone, these values would not show that `Ruta` is a code, or that `Djup` is a number.
    assert_eq!(kinds("Namn;Ruta;Djup\nViken;1114;\nUdden;1280;\n").await, first);
    assert_eq!(kinds("Namn;Ruta;Djup\nViken;1115;5\nUdden;1280;6\n").await, first);
    let other = kinds("Namn;Ruta;Djup\nViken;1,5;grunt\nUdden;2,5;djupt\n").await;
    assert_eq!(other, ["text", "number", "text"]);
}

#[tokio::test]
async fn ckan_dates_a_corrected_schema_and_a_removed_edition_as_changes() {
    let node = empty_node();
    let ledger = Dataset::with_months(&node, 1, "").await;
    let newest = ledger.put("01.csv", month(2)).await["edition"]["file"].take();
    let times = async || {
        let path = format!("/api/3/action/package_show?id={}", ledger.id);
        let package = expect_json(&get(&node, &path).await)["result"].take();
        [&package["metadata_modified"], &package["resources"][0]["last_modified"]]
            .map(|time| time.as_str().unwrap().to_owned())
    };
    let is_later = |new: &[String; 2], old: &[String; 2]| new[0] > old[0] && new[1] > old[1];

    // Makes the node sign its records this many hours from now.
    let sign_in_hours = |hours: u64| {
        let later = dela_os::clock::now().after(std::time::Duration::from_secs(hours * 3_600));
        node.world().now = later;
    };

    let uploaded = times().await;
    sign_in_hours(1);
    ledger.correct("01.csv").await;
    let corrected = times().await;
    assert!(is_later(&corrected, &uploaded), "{corrected:?} {uploaded:?}");
    sign_in_hours(2);
    ledger.remove(&format!("01.csv&edition={}", newest.as_str().unwrap())).await;
    let removed = times().await;
    assert!(is_later(&removed, &corrected), "{removed:?} {corrected:?}");
}
