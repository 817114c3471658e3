//! Parts that differ from each other give the right rows, or a warning that names the file.

use super::*;
use crate::http::combined::zip_archive;

#[tokio::test]
async fn a_renamed_column_causes_a_warning_until_the_publisher_joins_the_two() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    let renamed = three_payments(MARCH).replace("Belopp", "Summa").replace("Konto", "Slag");
    ledger.upload_part("03.csv", renamed).await;

    assert_warns(&ledger.query("Belopp__sum").await, "columns-differ", &["03.csv: Belopp"]);
    let filtered = ledger.query("Konto=Inköp&__count").await;
    assert_warns(&filtered, "columns-differ", &["03.csv: Konto"]);
    assert_eq!(filtered["basis"][0]["unjudged"], 3, "March's rows have no `Konto`");
    for unaffected in ["Leverantör__groupby&__count", "Datum=2025-01&Belopp__sum", "_columns=Datum"]
    {
        let codes = warning_codes(&ledger.query(unaffected).await);
        assert!(!codes.contains(&"columns-differ".into()), "{unaffected}");
    }

    ledger.change_tables(json!({ "rename": { "summa": "Belopp", "Konto": "Slag" } })).await;
    let columns = field_of_each(&ledger.query("_strict=true").await["columns"], "name");
    assert_eq!(columns, ["Datum", "Leverantör", "Slag", "Belopp", "source_file"]);
    assert_eq!(ledger.sum_of_amounts().await, sum_of_payments(&[JANUARY, FEBRUARY, MARCH]));

    // An empty name undoes the renaming.
    ledger.change_tables(json!({ "rename": { "Summa": "" } })).await;
    assert_eq!(ledger.sum_of_amounts().await, sum_of_payments(&[JANUARY, FEBRUARY]));
}

#[tokio::test]
async fn a_yearly_file_that_repeats_its_months_counts_once() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv", "03.csv"]).await;
    let true_sum = sum_of_payments(&[JANUARY, FEBRUARY, MARCH]);
    let yearly_file = three_payments(JANUARY)
        + without_header(&three_payments(FEBRUARY))
        + without_header(&three_payments(MARCH));

    ledger.upload_part("2025.csv", yearly_file.clone()).await;
    assert_warns(&ledger.query("_strict=true").await, "counted-once", &["2025.csv"]);
    assert_eq!(ledger.sum_of_amounts().await, true_sum);

    // One of February's three amounts is raised by 10, so that month is no longer just repeated.
    ledger.upload_part("2025.csv", yearly_file.replace("202,25", "212,25")).await;
    let doubtful_sum = ledger.query("Belopp__sum").await;
    assert_warns(&doubtful_sum, "overlapping-periods", &["02.csv", "2025.csv"]);
    assert_warns(&doubtful_sum, "may-count-twice", &["2 rows"]);

    for monthly_file in ["02.csv", "01.csv", "03.csv"] {
        ledger.remove_file(monthly_file).await;
        assert_eq!(ledger.sum_of_amounts().await, true_sum + 10.0, "without {monthly_file}");
    }
}

#[tokio::test]
async fn equal_parts_without_dates_are_all_counted_with_a_warning() {
    let node = empty_node();
    let rents = Dataset::new(&node, "rents").await;
    let monthly_rents = "Lokal;Belopp\nSkolan;100\nBadet;250\nTorget;50\n";

    rents.upload_part("jan.csv", monthly_rents).await;
    rents.upload_part("feb.csv", monthly_rents).await;

    assert_eq!(rents.sum_of_amounts().await, 2 * (100 + 250 + 50));
    assert_warns(&rents.query("Belopp__sum").await, "may-count-twice", &["jan.csv"]);
}

#[tokio::test]
async fn a_sum_names_the_part_that_makes_it_doubtful() {
    let node = empty_node();
    let february = three_payments(FEBRUARY);
    let cases = [
        ("unit-in-heading", february.replace("Belopp", "Belopp (tkr)"), "columns-differ"),
        ("percentages", february.replace(",25", " %"), "columns-differ"),
        ("unit-in-title", format!("Fakturor, belopp i tkr\n\n{february}"), "unit-doubtful"),
        ("text-for-amounts", february.replace(",25", " eller mer"), "types-differ"),
        ("negative-amounts", february.replace("köp;", "köp;-"), "opposite-signs"),
        ("no-table", "\0\u{1}\u{2}".to_owned(), "partial"),
    ];

    for (case, doubtful_part, warning) in cases {
        let ledger = Dataset::new(&node, case).await;
        ledger.upload_part("01.csv", three_payments(JANUARY)).await;
        ledger.upload_part("02.csv&anyway=true", doubtful_part).await;

        assert_warns(&ledger.query("Belopp__sum").await, warning, &["02.csv"]);
    }
}

#[tokio::test]
async fn a_month_without_rows_leaves_the_table_complete() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;

    ledger.upload_part("03.csv", HEADER).await;

    let table = ledger.query("_strict=true").await;
    assert_eq!(table["total"], 2 * ROWS_PER_MONTH);
    let columns = field_of_each(&table["columns"], "name");
    assert_eq!(columns, ["Datum", "Leverantör", "Konto", "Belopp", "source_file"]);
}

#[tokio::test]
async fn ambiguous_dates_are_read_as_in_the_other_files_with_a_warning() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    let clearly_day_first = "Datum,Belopp\n13/01/2025,5\n30/01/2025,6\n";
    let ambiguous = "Datum,Belopp\n03/02/2025,7\n04/02/2025,8\n";
    ledger.upload_part("01.csv", clearly_day_first).await;
    ledger.upload_part("02.csv", ambiguous).await;

    let february = ledger.query("Datum=2025-02").await;

    assert_eq!(field_of_each(&february["rows"], "Datum"), ["2025-02-03", "2025-02-04"]);
    assert_warns(&february, "ambiguous-date", &["02.csv", "as in the other files"]);
}

#[tokio::test]
async fn combining_parts_preserves_awkward_values_and_headings() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    let header = "Område;duplicate;source_file;<5;>5\n";
    places
        .upload_part("a.csv", format!("{header}1280;'Ö';x;1;2\n1480;-;y;3;4\n2480;Ö;z;5;6\n"))
        .await;
    places.upload_part("b.csv", format!("{header}0180;Summa;w;7;8\n0114;Å;v;9;9\n")).await;

    let rows = places.all_rows().await["rows"].take();

    assert_eq!(field_of_each(&rows, "Område"), ["1280", "1480", "2480", "0180", "0114"]);
    assert_eq!(field_of_each(&rows, "duplicate"), ["'Ö'", "-", "Ö", "Summa", "Å"]);
    assert_eq!(rows[3]["<5"], 7);
    assert_eq!(rows[3][">5"], 8);
    assert_eq!(places.query("_search=summa").await["total"], 1);

    // The table has a `source_file` of its own, so the files' third column gets a suffix.
    assert_eq!(rows[0]["source_file"], "a.csv");
    assert_eq!(rows[0]["source_file_3"], "x");
}

#[tokio::test]
async fn only_the_tables_with_the_same_columns_are_taken_from_an_archive() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv"]).await;
    let code_list = ("a.csv", b"Konto;Text\nA;Mat\nB;Hyra\n".as_slice());
    let february = three_payments(FEBRUARY);
    let archive_with = |march: &str| {
        zip_archive(&[code_list, ("feb.csv", february.as_bytes()), ("mar.csv", march.as_bytes())])
    };

    ledger.upload_part("rest.zip", archive_with(&three_payments(MARCH))).await;
    assert_eq!(ledger.query("_strict=true").await["total"], 3 * ROWS_PER_MONTH);

    let with_other_headings = three_payments(MARCH).replace(HEADER, "Dag;Firma;Slag;Summa\n");
    ledger.upload_part("rest.zip", archive_with(&with_other_headings)).await;
    assert_warns(&ledger.all_rows().await, "partial", &["rest.zip", "other names"]);
}

#[tokio::test]
async fn amounts_keep_their_decimals_but_are_compared_by_value() {
    let node = empty_node();
    let rents = Dataset::new(&node, "rents").await;
    rents.upload_part("jan.csv", "Lokal;Belopp\nSkolan;900,50\nBadet;250,00\nTorget;50,10\n").await;
    rents.upload_part("feb.csv", "Lokal,Belopp\nSkolan,900.5\nBadet,250\nParken,7.2\n").await;

    assert_contains_all(&rents.get("/rows.csv").await.text(), &["Skolan,900.50,", "Skolan,900.5,"]);
    assert_contains_all(&rents.get("/rows.csv?Belopp__sum").await.text(), &["2358.30"]);

    // 900.50 equals 900.5 and 250.00 equals 250, which leaves four amounts.
    assert_eq!(rents.query("Belopp=900.5").await["total"], 2);
    assert_eq!(rents.query("Belopp__groupby&__count").await["total"], 4);
    assert_warns(&rents.query("Belopp__sum").await, "may-count-twice", &["2 rows"]);
}

#[tokio::test]
async fn late_invoices_for_the_same_day_are_no_overlap() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;

    for month in [MARCH, APRIL] {
        let late_invoice = format!("2025-01-31;Skolmat AB;Inköp;{month}00,75\n");
        let invoice = |day| format!("2025-{month:02}-{day:02};Taxi AB;Resor;{month}{day},25\n");
        let own_invoices: String = (1..=28).map(invoice).collect();
        ledger
            .upload_part(&format!("{month}.csv"), format!("{HEADER}{late_invoice}{own_invoices}"))
            .await;
    }

    assert_no_warnings(&ledger.query("Belopp__sum").await);
}

#[tokio::test]
async fn masked_cells_of_a_part_are_unknown_in_a_filter() {
    let node = empty_node();
    let ledger = Dataset::with_year_table(&node, &["01.csv", "02.csv"]).await;
    ledger.upload_part("03.csv", three_payments(MARCH).replace("Inköp", "***")).await;

    let filtered_sum = ledger.query("Konto=Inköp&Belopp__sum").await;

    assert_warns(&filtered_sum, "rows-unjudged", &["masked"]);
}
