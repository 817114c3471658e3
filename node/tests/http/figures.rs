//! People choose charts, and the table page has the figures that they would compute in a spreadsheet.

use super::file_distributions::{publish_empty_dataset, upload_file};
use super::fixture::{Node, empty_node};
use super::get;
use super::grouped_page::link;
use super::requests::{assert_contains_all, expect_json, get_page, text_between};

const SCHOOLS: &str = "Län;Skola;Kostnad;Elever;Andel\nNorr;Aby;1000;10;81,5\nNorr;Beby;5000;30;~100\n\
    Syd;Ceby;900;4;77,2\nSyd;Deby;700;7;90,1\nSyd;Eby;300;12;68,4\n";

/// Shares a file at a new node, and returns the path of its dataset.
async fn sharing(file: &str) -> (Node, String) {
    let node = empty_node();
    let id = publish_empty_dataset(&node, "prov").await;
    upload_file(&node, &id, "prov.csv", "text/csv", file).await;
    (node, format!("/dataset/{id}"))
}

#[tokio::test]
async fn a_table_with_several_measures_offers_charts_and_one_click_picks_one() {
    let (node, base) = sharing(SCHOOLS).await;
    for unasked in ["?lang=en", "/table?lang=en"] {
        assert!(
            !get_page(&node, &format!("{base}{unasked}")).await.contains("<figure"),
            "{unasked}"
        );
    }
    let table = get_page(&node, &format!("{base}/table?lang=en")).await;
    let offers = text_between(&table, "class=\"offers\"", "</nav>");
    assert_eq!(offers.matches("<svg").count(), 3);

    let picked = get_page(&node, &link(offers, "Elever by Skola")).await;
    assert_contains_all(
        text_between(&picked, "<figure", "</figure>"),
        &["Elever by Skola", ">30<"],
    );
    assert!(!picked.contains("Automatic chart") && !picked.contains("class=\"offers\""));

    let sorted =
        get_page(&node, &link(text_between(&picked, "<thead>", "</thead>"), "Kostnad")).await;
    assert_contains_all(text_between(&sorted, "<figure", "</figure>"), &["Kostnad by Skola"]);
    let of_text = get_page(&node, &format!("{base}/table?lang=en&_measure=Skola&_how=mean")).await;
    assert!(!of_text.contains("<figure"), "{of_text}");
}

#[tokio::test]
async fn an_offer_with_a_selection_leads_to_the_same_selection() {
    let years = (2021..2025).flat_map(|year| {
        ["Riket;k", "Riket;m", "Aby;k", "Aby;m"]
            .map(|row| format!("{year};{row};{},5\n", row.len() + year % 7))
    });
    let (node, base) = sharing(&format!("År;Ort;Kön;Andel\n{}", years.collect::<String>())).await;
    let table = get_page(&node, &format!("{base}/table?lang=en")).await;
    let picked =
        get_page(&node, &link(text_between(&table, "class=\"offers\"", "</nav>"), "Ort = Riket"))
            .await;
    assert_contains_all(
        &picked,
        &["Andel by År and Kön", "Selection: Ort = Riket.", ">8 rows</h2>"],
    );
}

#[tokio::test]
async fn an_embed_draws_the_first_offer_as_automatic_with_only_its_own_warnings() {
    let (node, base) = sharing(SCHOOLS).await;
    for form in ["embed", "chart.svg"] {
        let figure = get_page(&node, &format!("{base}/{form}?lang=en")).await;
        assert_contains_all(&figure, &["Kostnad by Skola", "Automatic chart."]);
        // The cell "~100" is in a column that this chart does not use.
        assert!(!figure.contains("~100"), "{figure}");
    }
}

#[tokio::test]
async fn an_axis_has_the_heading_and_the_values_of_the_file() {
    let weeks = (1..=10).map(|week| format!("2025-{week:02};{}\n", 17 + 3 * week));
    let (node, base) = sharing(&format!("Vecka;Antal\n{}", weeks.collect::<String>())).await;
    let embed = get_page(&node, &format!("{base}/embed?lang=en")).await;
    assert_contains_all(&embed, &["Antal by Vecka", "2025-10"]);
    assert!(!embed.contains("Oct"), "{embed}");
}

#[tokio::test]
async fn the_chart_follows_the_sorted_column() {
    let (node, base) = sharing(SCHOOLS).await;
    for (query, expected) in [
        ("_sort=Elever", "Skola,Elever\r\nCeby,4\r\n"),
        ("_sort_desc=Elever", "Skola,Elever\r\nBeby,30\r\n"),
        (
            "L%C3%A4n__groupby&Kostnad__sum&Elever__sum&_sort=Elever__sum",
            "Län,Sum of Elever\r\nSyd,23\r\n",
        ),
    ] {
        let numbers = get_page(&node, &format!("{base}/chart.csv?lang=en&{query}")).await;
        assert!(numbers.starts_with(expected), "{query}: {numbers}");
    }
}

#[tokio::test]
async fn a_total_stands_under_groups_and_above_filtered_rows() {
    let (node, base) = sharing(SCHOOLS).await;
    for (query, expected) in [
        ("L%C3%A4n__groupby&Kostnad__sum", "Total of 5 rows. Sum of Kostnad: <strong>7,900<"),
        ("L%C3%A4n=Syd", "Kostnad: <strong>1,900</strong></span> in total for 3 rows"),
    ] {
        assert_contains_all(
            &get_page(&node, &format!("{base}/table?lang=en&{query}")).await,
            &[expected],
        );
    }
    assert!(!get_page(&node, &format!("{base}/table?lang=en")).await.contains("id=\"total\""));
}

#[tokio::test]
async fn the_form_divides_one_sum_by_another() {
    let (node, base) = sharing(SCHOOLS).await;
    let form = "_group=:L%C3%A4n&_calculate=sum&_of=Kostnad&_per=Elever";
    let submitted = get(&node, &format!("{base}/table?lang=en&{form}")).await;
    let location = submitted.header("location").trim_end_matches("#result").to_owned();
    let result = get_page(&node, &location).await;
    // Norr has 6,000 / 40, Syd has 1,900 / 23, and both together have 7,900 / 63.
    assert_contains_all(
        &result,
        &["Kostnad per Elever by Län", ">150.00<", ">82.61<", "<strong>125.40<"],
    );

    let id = base.trim_start_matches("/dataset/");
    let rows = expect_json(
        &get(&node, &format!("/api/v1/datasets/{id}/rows?L%C3%A4n=Norr&Kostnad__per=Elever")).await,
    );
    assert_eq!(rows["rows"][0]["Kostnad__per"], 150.0);
}

#[tokio::test]
async fn a_second_column_orders_the_rows_that_are_tied() {
    let (node, base) = sharing(SCHOOLS).await;
    let sorted = format!("{base}/table?lang=en&_view=table&_sort_desc=L%C3%A4n");
    assert_contains_all(&get_page(&node, &sorted).await, &["name=\"_then_sort\""]);
    let result = get_page(&node, &format!("{sorted}&_then_sort=Elever&_then_order=desc")).await;
    let rows = text_between(&result, "<tbody>", "</tbody>");
    assert!(
        ["Eby", "Deby", "Ceby", "Beby", "Aby"].map(|name| rows.find(name).unwrap()).is_sorted(),
        "{rows}"
    );
    assert!(!result.contains("class=\"chosen\""), "a sort order is no filter");
}

#[tokio::test]
async fn rows_that_are_alike_only_where_they_are_masked_are_no_repeats() {
    let rows = "2025-01-07;***;Skola;500\n".repeat(3) + &"2025-01-09;Alfa AB;Vård;700\n".repeat(2);
    let (node, base) = sharing(&format!("Datum;Leverantör;Enhet;Belopp\n{rows}")).await;
    let id = base.trim_start_matches("/dataset/");
    let sum = expect_json(&get(&node, &format!("/api/v1/datasets/{id}/rows?Belopp__sum")).await);
    // Only the second row of Alfa AB counts. The masked rows may have had different suppliers.
    assert_eq!(sum["basis"][0]["repeated"], 1);
}

#[tokio::test]
async fn a_yearly_average_warns_of_a_year_that_is_not_complete() {
    // The fifteen months are all of 2024 and the first quarter of 2025.
    let months = (0..15).flat_map(|month| {
        (1..29).map(move |day| {
            format!("{}-{:02}-{day:02};{day},5\n", 2024 + month / 12, month % 12 + 1)
        })
    });
    let (node, base) = sharing(&format!("Datum;Grader\n{}", months.collect::<String>())).await;
    let id = base.trim_start_matches("/dataset/");
    let path = format!("/api/v1/datasets/{id}/rows?Grader__avg&Datum__groupby=year");
    assert_eq!(expect_json(&get(&node, &path).await)["warnings"][0]["code"], "partial-period");
    let whole = expect_json(&get(&node, &format!("{path}&Datum=2024")).await);
    assert_eq!(whole["warnings"], serde_json::json!([]));
}
