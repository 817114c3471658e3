//! The ticks above the columns and beside the sheets decide what becomes public.

use super::super::requests::text_between;
use super::super::share::unmodified_fields;
use super::{
    PUBLISH, REVIEW, ReviewingClerk, SHARE, assert_contains_all, assert_lacks, get,
    node_with_catalogues,
};

const PREMISES: &str = "Lokal;Hyra;Hyresgäst\nSal 1;900;Prov Provsson\nSal 2;931;Test Testsson\n";

impl ReviewingClerk<'_> {
    /// Presses a button of the review as a browser would. A change to an empty value unticks a box.
    async fn press(&self, page: &str, button: &str, changes: &[(&str, &str)]) -> String {
        let all = unmodified_fields(page);
        let all = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let kept = all.filter(|(name, _)| {
            *name != "do" && changes.iter().all(|(changed, _)| changed != name)
        });
        let changed = changes.iter().copied().filter(|(_, value)| !value.is_empty());
        let fields: Vec<_> = kept.chain(changed).chain([("do", button)]).collect();
        let path = if button == "publish" { SHARE } else { REVIEW };
        self.page(&self.browser.post_bare(path, &fields, &[]).await).await
    }

    async fn download(&self, name: &str) -> String {
        get(self.node, &format!("/dataset/{}/file/{name}", self.dataset)).await.text()
    }
}

#[tokio::test]
async fn one_press_leaves_out_a_column_and_keeps_the_settings_of_the_others() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review = clerk.upload("lokaler.csv", PREMISES).await;
    // The box `publish-0` is the tick above the first column.
    let done = clerk.press(&review, "publish", &[("publish-0", ""), ("c1-unit", "kr")]).await;
    assert_contains_all(&done, &["The file has been published."]);
    assert_lacks(&clerk.download("lokaler.csv").await, &["Sal", "Lokal"]);
    assert_contains_all(&clerk.public("", "").await, &["(kr)", "Prov Provsson"]);

    // The next edition leaves out the same column.
    let next = clerk.upload("lokaler.csv", &format!("{PREMISES}Sal 3;950;Ny Provsson\n")).await;
    assert_lacks(&next, &["Sal 3"]);
    clerk.press(&next, "publish", &[]).await;
    assert_lacks(&clerk.download("lokaler.csv").await, &["Sal"]);
}

#[tokio::test]
async fn a_column_can_be_ticked_again_until_the_file_is_published() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review = clerk.upload("lokaler.csv", PREMISES).await;
    let review = clerk.press(&review, "go:view=layout", &[("publish-2", "")]).await;
    assert_lacks(&review, &["Provsson"]);
    // Cells that have not been shown are not published at once.
    let review = clerk.press(&review, "publish", &[("publish-2", "Hyresgäst")]).await;
    assert_contains_all(&review, &["Nothing has been published yet", "Prov Provsson"]);
    clerk.press(&review, "publish", &[]).await;
    assert_eq!(clerk.download("lokaler.csv").await, PREMISES);
}

#[tokio::test]
async fn a_file_without_a_ticked_column_is_not_published() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review = clerk.upload("lokaler.csv", PREMISES).await;
    clerk
        .press(&review, "publish", &[("publish-0", ""), ("publish-1", ""), ("publish-2", "")])
        .await;
    assert_eq!(clerk.files().await, []);
}

#[tokio::test]
async fn identity_numbers_are_marked_and_left_out_with_the_unticked_columns() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Klubb;Belopp;Ombud;Personnummer\nÖSK;900;Tolvan;19121212-1212\nIFK;400;Ingen;\n";
    let review = clerk.upload("bidrag.csv", file).await;
    assert_contains_all(&review, &["id=\"first-mark\">19121212-1212", "Leave out these columns"]);
    assert_lacks(&review, &["Mask only the rows"]);
    let review = clerk.press(&review, "leave-out", &[("publish-2", "")]).await;
    clerk.press(&review, "publish", &[]).await;
    assert_eq!(clerk.csv().await, "Klubb,Belopp\nÖSK,900\nIFK,400\n");
}

#[tokio::test]
async fn a_sheet_is_left_out_of_a_format_that_the_node_cannot_write() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let table = |heading: &str, value: &str| {
        format!("<table><tr><th>{heading}<th>Antal<tr><td>{value}<td>12<tr><td>Annan<td>4</table>")
    };
    let file =
        format!("<html><body>{}{}</body></html>", table("Bad", "Åviken"), table("Vakt", "Eva"));
    let review = clerk.upload("bad.xls", &file).await;
    assert_contains_all(&clerk.press(&review, "go:rows=1", &[]).await, &[">Eva<"]);

    // The node cannot write HTML, so it offers the remaining sheet as XLSX.
    let review = clerk.press(&review, "publish", &[("sheet-1", "")]).await;
    assert_contains_all(&review, &["Nothing has been published yet", "bad.xlsx"]);
    clerk.press(&review, "publish", &[]).await;
    assert_eq!(clerk.files().await, [("bad.xlsx".to_owned(), 1)]);
    assert_lacks(&clerk.public("", "").await, &["Eva", "Tables in the file"]);
}

#[tokio::test]
async fn the_review_of_forty_columns_names_them_all_in_less_than_100_kb() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let line = |cell: &dyn Fn(usize) -> String| (0..40).map(cell).collect::<Vec<_>>().join(";");
    let mut lines = vec![line(&|column| format!("Uppgift om ärendet {column}"))];
    lines.extend((0..300).map(|row| {
        line(&|column| {
            if column % 2 == 0 { format!("Åtgärd {row}") } else { (row * 997).to_string() }
        })
    }));
    let sent = clerk.browser.begin_with_file("", "bred.csv", &lines.join("\n")).await;
    let review = clerk.page(&sent).await;
    assert_contains_all(&review, &["name=\"publish-39\" value=\"Uppgift om ärendet 39\"", PUBLISH]);
    assert!(review.len() < 100_000, "{} bytes", review.len());
}

#[tokio::test]
async fn text_and_cells_outside_the_table_are_shown_and_have_a_tick() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = format!("Hyror 2026;;\nFråga Eva, som är sjuk;;\n;;\n{PREMISES}");
    let review = clerk.upload("lokaler.csv", &file).await;
    assert_contains_all(
        text_between(&review, "class=\"outside", "</div>"),
        &["Hyror 2026", "som är sjuk"],
    );
    let review = clerk.press(&review, "show", &[("range", "A4:B6")]).await;
    assert_contains_all(
        text_between(&review, "class=\"outside", "</div>"),
        &["Prov Provsson", "outside A4:B "],
    );
    clerk.press(&review, "publish", &[("outside", "")]).await;
    let public = clerk.download("lokaler.csv").await;
    assert_eq!(public, "\u{feff}Lokal;Hyra\nSal 1;900\nSal 2;931\n");
    assert_contains_all(&clerk.public("", "").await, &["Text outside the table is left out."]);
}

#[tokio::test]
async fn a_total_row_is_set_aside_before_or_after_a_column_is_unticked() {
    let rows = (1..=9).map(|number| format!("Sal {number};{number}00;Eva\n"));
    let file = format!("Lokal;Hyra;Ombud\n{}Summa;4500;\n", rows.collect::<Vec<_>>().concat());
    for buttons in [["total-row", "show"], ["show", "total-row"]] {
        let node = node_with_catalogues();
        let clerk = ReviewingClerk::new(&node).await;
        let mut review = clerk.upload("lokaler.csv", &file).await;
        for button in buttons {
            assert_contains_all(&review, &[&format!("value=\"{button}\"")]);
            let untick = [("publish-2", "")];
            review =
                clerk.press(&review, button, if button == "show" { &untick } else { &[] }).await;
        }
        assert_lacks(&review, &["total-row", "Please note"]);
        clerk.press(&review, "publish", &[("c1-unit", "kr")]).await;
        assert!(clerk.csv().await.ends_with("Sal 9,900\n"), "{}", clerk.csv().await);
    }
}

#[tokio::test]
async fn a_column_that_another_file_still_shows_is_named_before_publishing() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.share("januari.csv", PREMISES).await;
    clerk.upload("februari.csv", &PREMISES.replace('9', "8")).await;
    let review = clerk.correct(&[("do", "place"), ("placement", "joins:januari.csv")]).await;
    let review = clerk.press(&review, "publish", &[("publish-2", "")]).await;
    assert_contains_all(
        &review,
        &["The column Hyresgäst is still public in other files", "januari.csv"],
    );
    let done = clerk.press(&review, "publish", &[("anyway", "yes")]).await;
    assert_contains_all(&done, &["Leave out the column Hyresgäst: januari.csv"]);
}

#[tokio::test]
async fn the_review_says_when_it_shows_only_some_of_the_notes() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let notes: Vec<String> =
        (1..=20).map(|number| format!("Anmärkning nummer {number}.\n")).collect();
    let review = clerk.upload("lokaler.csv", &format!("{PREMISES}\n{}", notes.concat())).await;
    assert_contains_all(
        text_between(&review, "class=\"outside", "</div>"),
        &["more such text than is shown"],
    );
}
