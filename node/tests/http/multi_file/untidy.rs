//! Parts that differ from each other give the right rows, or a warning that names the file.

use super::*;
use crate::http::combined::zip_archive;

#[tokio::test]
async fn a_renamed_column_is_named_until_the_publisher_joins_the_two() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.add("03.csv", month(3).replace("Belopp", "Summa").replace("Konto", "Slag")).await;
    assert_warns(&ledger.rows("Belopp__sum").await, "columns-differ", &["03.csv: Belopp"]);
    let filtered = ledger.rows("Konto=Inköp&__count").await;
    assert_warns(&filtered, "columns-differ", &["03.csv: Konto"]);
    // The filter cannot judge March's three rows, which have no `Konto`.
    assert_eq!(filtered["basis"][0]["unjudged"], 3);
    for unaffected in ["Leverantör__groupby&__count", "Datum=2025-01&Belopp__sum", "_columns=Datum"]
    {
        assert!(
            !codes(&ledger.rows(unaffected).await).contains(&"columns-differ".into()),
            "{unaffected}"
        );
    }

    ledger.change(json!({ "rename": { "summa": "Belopp", "Konto": "Slag" } })).await;
    let joined = ledger.rows("_strict=true").await;
    assert_eq!(
        field_of_each(&joined["columns"], "name"),
        ["Datum", "Leverantör", "Slag", "Belopp", "source_file"]
    );
    assert_eq!(ledger.sum().await, 1820.25);

    // An empty name undoes the renaming, so the sum loses March's 609.75.
    ledger.change(json!({ "rename": { "Summa": "" } })).await;
    assert_eq!(ledger.sum().await, 1210.5);
}

#[tokio::test]
async fn a_yearly_file_counts_once_beside_its_months_and_can_replace_them() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 3).await;
    let year = month(1) + &payments(2) + &payments(3);
    ledger.add("2025.csv", year.clone()).await;
    assert_warns(&ledger.rows("_strict=true").await, "counted-once", &["2025.csv"]);
    assert_eq!(ledger.sum().await, 1820.25);

    // One amount is 10 higher in the yearly file, which then no longer just repeats its months.
    ledger.add("2025.csv", year.replace("202,25", "212,25")).await;
    let corrected = ledger.rows("Belopp__sum").await;
    assert_warns(&corrected, "overlapping-periods", &["02.csv", "2025.csv"]);
    assert_warns(&corrected, "may-count-twice", &["2 rows"]);
    for name in ["02.csv", "01.csv", "03.csv"] {
        ledger.remove(name).await;
        assert_eq!(ledger.sum().await, 1830.25, "without {name}");
    }
}

#[tokio::test]
async fn equal_parts_without_dates_are_all_kept() {
    let node = empty_node();
    let rents = Dataset::new(&node, "rents").await;
    for name in ["jan.csv", "feb.csv"] {
        rents.add(name, "Lokal;Belopp\nSkolan;100\nBadet;250\nTorget;50\n").await;
    }
    assert_eq!(rents.sum().await, 800);
    assert_warns(&rents.rows("Belopp__sum").await, "may-count-twice", &["jan.csv"]);
}

#[tokio::test]
async fn a_part_that_is_doubtful_is_named() {
    let node = empty_node();
    let february = month(2);
    // February has, in turn: another unit in its heading, percentages, a unit in a title row, texts
    // for amounts, negative amounts, and no table at all.
    let cases = [
        ("columns-differ", february.replace("Belopp", "Belopp (tkr)")),
        ("columns-differ", february.replace(",25", " %")),
        ("unit-doubtful", format!("Fakturor, belopp i tkr\n\n{february}")),
        ("types-differ", february.replace(",25", " eller mer")),
        ("opposite-signs", february.replace("köp;", "köp;-")),
        ("partial", "\0\u{1}\u{2}".to_owned()),
    ];
    for (index, (code, content)) in cases.into_iter().enumerate() {
        let ledger = Dataset::new(&node, &index.to_string()).await;
        ledger.add("01.csv", month(1)).await;
        ledger.add("02.csv&anyway=true", content).await;
        assert_warns(&ledger.rows("Belopp__sum").await, code, &["02.csv"]);
    }
}

#[tokio::test]
async fn a_month_without_rows_is_no_loss() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.add("03.csv", HEADER).await;
    let all = ledger.rows("_strict=true").await;
    assert_eq!((&all["total"], all["columns"].as_array().unwrap().len()), (&json!(6), 5));
}

#[tokio::test]
async fn ambiguous_dates_are_read_as_in_the_other_files_and_say_so() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    ledger.add("01.csv", "Datum,Belopp\n13/01/2025,5\n30/01/2025,6\n").await;
    ledger.add("02.csv", "Datum,Belopp\n03/02/2025,7\n04/02/2025,8\n").await;
    let february = ledger.rows("Datum=2025-02").await;
    assert_eq!(field_of_each(&february["rows"], "Datum"), ["2025-02-03", "2025-02-04"]);
    assert_warns(&february, "ambiguous-date", &["02.csv", "as in the other files"]);
}

#[tokio::test]
async fn codes_texts_and_reserved_names_stay_as_they_are() {
    let node = empty_node();
    let places = Dataset::new(&node, "places").await;
    let header = "Område;duplicate;source_file;<5;>5\n";
    places.add("a.csv", format!("{header}1280;'Ö';x;1;2\n1480;-;y;3;4\n2480;Ö;z;5;6\n")).await;
    places.add("b.csv", format!("{header}0180;Summa;w;7;8\n0114;Å;v;9;9\n")).await;
    let rows = places.rows("").await["rows"].take();
    assert_eq!(field_of_each(&rows, "Område"), ["1280", "1480", "2480", "0180", "0114"]);
    assert_eq!(field_of_each(&rows, "duplicate"), ["'Ö'", "-", "Ö", "Summa", "Å"]);
    assert_eq!(
        (&rows[0]["source_file_3"], &rows[0]["source_file"]),
        (&json!("x"), &json!("a.csv"))
    );
    assert_eq!((&rows[3]["<5"], &rows[3][">5"]), (&json!(7), &json!(8)));
    assert_eq!(places.rows("_search=summa").await["total"], 1);
}

#[tokio::test]
async fn the_like_sheets_of_a_part_are_included_and_its_code_list_is_not() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 1).await;
    let archive = |march: &str| {
        zip_archive(&[
            ("a.csv", b"Konto;Text\nA;Mat\nB;Hyra\n"),
            ("feb.csv", month(2).as_bytes()),
            ("mar.csv", march.as_bytes()),
        ])
    };
    ledger.add("rest.zip", archive(&month(3))).await;
    assert_eq!(ledger.rows("_strict=true").await["total"], 9);

    ledger.add("rest.zip", archive(&format!("Dag;Firma;Slag;Summa\n{}", payments(3)))).await;
    assert_warns(&ledger.rows("").await, "partial", &["rest.zip", "other names"]);
}

#[tokio::test]
async fn amounts_keep_their_decimals_and_are_compared_by_value() {
    let node = empty_node();
    let rents = Dataset::new(&node, "rents").await;
    rents.add("jan.csv", "Lokal;Belopp\nSkolan;900,50\nBadet;250,00\nTorget;50,10\n").await;
    rents.add("feb.csv", "Lokal,Belopp\nSkolan,900.5\nBadet,250\nParken,7.2\n").await;

    assert_contains_all(&rents.get("/rows.csv").await.text(), &["Skolan,900.50,", "Skolan,900.5,"]);
    assert_contains_all(&rents.get("/rows.csv?Belopp__sum").await.text(), &["2358.30"]);
    assert_eq!(rents.rows("Belopp=900.5").await["total"], 2);
    // 900.50 equals 900.5 and 250.00 equals 250, which leaves four amounts.
    assert_eq!(rents.rows("Belopp__groupby&__count").await["total"], 4);
    assert_warns(&rents.rows("Belopp__sum").await, "may-count-twice", &["2 rows"]);
}

#[tokio::test]
async fn late_invoices_for_the_same_day_are_no_overlap() {
    let node = empty_node();
    let ledger = Dataset::new(&node, "ledger").await;
    for month in [3, 4] {
        let row = |day| format!("2025-{month:02}-{day:02};Taxi AB;Resor;{month}{day},25\n");
        let rows: Vec<_> = (1..=28).map(row).collect();
        let late = format!("2025-01-31;Skolmat AB;Inköp;{month}00,75\n");
        ledger.add(&format!("{month}.csv"), format!("{HEADER}{late}{}", rows.concat())).await;
    }
    assert_eq!(codes(&ledger.rows("Belopp__sum").await), [""; 0]);
}

#[tokio::test]
async fn masked_cells_of_a_part_are_unknown_in_a_filter() {
    let node = empty_node();
    let ledger = Dataset::year(&node, 2).await;
    ledger.add("03.csv", month(3).replace("Inköp", "***")).await;
    assert_warns(&ledger.rows("Konto=Inköp&Belopp__sum").await, "rows-unjudged", &["masked"]);
}
