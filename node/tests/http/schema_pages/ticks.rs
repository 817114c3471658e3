//! The ticks above the columns and beside the sheets decide what becomes public.

use super::{PUBLISH_BUTTON, PUBLISH_PATH, REVIEW_PATH, ReviewingClerk};
use crate::http::fixture::node_with_catalogues;
use crate::http::requests::{
    assert_contains, assert_contains_all, assert_contains_none, assert_lacks, download_file,
    text_between,
};
use crate::http::share::{Browser, unmodified_fields};

const RENTS_WITH_TENANTS: &str =
    "Lokal;Hyra;Hyresgäst\nSal 1;900;Prov Provsson\nSal 2;931;Test Testsson\n";

/// The change that unticks the box above the third column.
const UNTICK_THIRD_COLUMN: (&str, &str) = untick("publish-2");

/// Returns the change that unticks a box. `publish-0` is the box above the first column.
const fn untick(name: &str) -> (&str, &str) {
    (name, "")
}

impl ReviewingClerk<'_> {
    /// Presses a button of the review as a browser would, after these changes to its fields.
    async fn press(&self, page: &str, button: &str, changes: &[(&str, &str)]) -> String {
        let all = unmodified_fields(page);
        let all = all.iter().map(|(name, value)| (name.as_str(), value.as_str()));
        let kept = all.filter(|(name, _)| {
            *name != "do" && changes.iter().all(|(changed, _)| changed != name)
        });
        let changed = changes.iter().copied().filter(|(_, value)| !value.is_empty());
        let fields: Vec<_> = kept.chain(changed).chain([("do", button)]).collect();
        let path = if button == "publish" { PUBLISH_PATH } else { REVIEW_PATH };
        self.follow(&self.browser.post_bare(path, &fields, &[]).await).await
    }

    async fn public_file(&self, name: &str) -> String {
        download_file(self.node, &self.dataset, name).await.text()
    }
}

/// Returns the part of a review that shows the text outside the table.
fn text_outside_table(review: &str) -> &str {
    text_between(review, "class=\"outside", "</div>")
}

#[tokio::test]
async fn an_unticked_column_is_left_out_of_this_edition_and_the_next() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Lokal;Hyra;Hyresgäst\nSal 1;900;Prov Provsson\nSal 2;931;Test Testsson\n";
    let review = clerk.upload("lokaler.csv", file).await;

    // One press unticks the first column, sets the unit of the second, and publishes.
    let done = clerk.press(&review, "publish", &[untick("publish-0"), ("c1-unit", "kr")]).await;
    assert_contains(&done, "The file has been published.");
    assert_contains_none(&clerk.public_file("lokaler.csv").await, &["Sal", "Lokal"]);
    assert_contains_all(&clerk.public_page().await, &["(kr)", "Prov Provsson"]);

    let next_review = clerk.upload("lokaler.csv", &format!("{file}Sal 3;950;Ny Provsson\n")).await;
    assert_lacks(&next_review, "Sal 3");
    clerk.press(&next_review, "publish", &[]).await;
    assert_lacks(&clerk.public_file("lokaler.csv").await, "Sal");
}

#[tokio::test]
async fn a_column_can_be_ticked_again_until_the_file_is_published() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Lokal;Hyra;Hyresgäst\nSal 1;900;Prov Provsson\nSal 2;931;Test Testsson\n";
    let review = clerk.upload("lokaler.csv", file).await;

    let unticked = clerk.press(&review, "go:view=layout", &[UNTICK_THIRD_COLUMN]).await;
    assert_lacks(&unticked, "Provsson");

    // The returning cells must be shown before they are published.
    let tick_third_column = ("publish-2", "Hyresgäst");
    let ticked_again = clerk.press(&unticked, "publish", &[tick_third_column]).await;
    assert_contains_all(&ticked_again, &["Nothing has been published yet", "Prov Provsson"]);

    clerk.press(&ticked_again, "publish", &[]).await;
    assert_eq!(clerk.public_file("lokaler.csv").await, file);
}

#[tokio::test]
async fn a_file_without_a_ticked_column_is_not_published() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review = clerk.upload("lokaler.csv", RENTS_WITH_TENANTS).await;

    let untick_all_columns = ["publish-0", "publish-1", "publish-2"].map(untick);
    clerk.press(&review, "publish", &untick_all_columns).await;

    assert_eq!(clerk.files_and_edition_counts().await, []);
}

#[tokio::test]
async fn identity_numbers_are_marked_and_left_out_with_the_unticked_columns() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Klubb;Belopp;Ombud;Personnummer\nÖSK;900;Tolvan;19121212-1212\nIFK;400;Ingen;\n";

    let review = clerk.upload("bidrag.csv", file).await;
    assert_contains_all(&review, &["id=\"first-mark\">19121212-1212", "Leave out these columns"]);
    assert_lacks(&review, "Mask only the rows");

    // The button leaves out the marked fourth column, and the clerk unticks the third.
    let reduced = clerk.press(&review, "leave-out", &[UNTICK_THIRD_COLUMN]).await;
    clerk.press(&reduced, "publish", &[]).await;
    assert_eq!(clerk.public_csv().await, "Klubb,Belopp\nÖSK,900\nIFK,400\n");
}

#[tokio::test]
async fn an_html_file_with_an_unticked_sheet_is_published_as_xlsx() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let two_sheets = "<html><body>\
        <table><tr><th>Bad<th>Antal<tr><td>Åviken<td>12<tr><td>Annan<td>4</table>\
        <table><tr><th>Vakt<th>Antal<tr><td>Eva<td>12<tr><td>Annan<td>4</table>\
        </body></html>";
    let review = clerk.upload("bad.xls", two_sheets).await;
    let second_sheet = clerk.press(&review, "go:rows=1", &[]).await;
    assert_contains(&second_sheet, ">Eva<");

    // The node cannot write HTML, so it first offers the remaining sheet as XLSX.
    let offer = clerk.press(&review, "publish", &[untick("sheet-1")]).await;
    assert_contains_all(&offer, &["Nothing has been published yet", "bad.xlsx"]);

    clerk.press(&offer, "publish", &[]).await;
    assert_eq!(clerk.files_and_edition_counts().await, [("bad.xlsx".to_owned(), 1)]);
    assert_contains_none(&clerk.public_page().await, &["Eva", "Tables in the file"]);
}

#[tokio::test]
async fn the_review_of_forty_columns_names_them_all_in_less_than_100_kb() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let headings: Vec<_> = (0..40).map(|column| format!("Uppgift om ärendet {column}")).collect();
    let mut lines = vec![headings.join(";")];
    for row in 0..300 {
        let text_and_number = format!("Åtgärd {row};{}", row * 997);
        lines.push(vec![text_and_number; 20].join(";"));
    }

    let review = browser.upload_new_file("bred.csv", &lines.join("\n")).await;

    assert_contains(&review, "name=\"publish-39\" value=\"Uppgift om ärendet 39\"");
    assert_contains(&review, PUBLISH_BUTTON);
    assert!(review.len() < 100_000, "{} bytes", review.len());
}

#[tokio::test]
async fn text_outside_the_table_is_shown_and_can_be_unticked() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Hyror 2026;;\n\
                Fråga Eva, som är sjuk;;\n\
                ;;\n\
                Lokal;Hyra;Hyresgäst\n\
                Sal 1;900;Prov Provsson\n\
                Sal 2;931;Test Testsson\n";

    let review = clerk.upload("lokaler.csv", file).await;
    assert_contains_all(text_outside_table(&review), &["Hyror 2026", "som är sjuk"]);

    let two_columns = clerk.press(&review, "show", &[("range", "A4:B6")]).await;
    assert_contains_all(text_outside_table(&two_columns), &["Prov Provsson", "outside A4:B "]);

    clerk.press(&two_columns, "publish", &[untick("outside")]).await;
    let published = clerk.public_file("lokaler.csv").await;
    assert_eq!(published, "\u{feff}Lokal;Hyra\nSal 1;900\nSal 2;931\n");
    assert_contains(&clerk.public_page().await, "Text outside the table is left out.");
}

#[tokio::test]
async fn a_total_row_is_set_aside_before_or_after_a_column_is_unticked() {
    let rooms: Vec<_> = (1..=9).map(|number| format!("Sal {number};{number}00;Eva\n")).collect();
    let file = format!("Lokal;Hyra;Ombud\n{}Summa;4500;\n", rooms.concat());
    let set_total_aside = ("total-row", [].as_slice());
    let untick_column = ("show", [UNTICK_THIRD_COLUMN].as_slice());

    for steps in [[set_total_aside, untick_column], [untick_column, set_total_aside]] {
        let node = node_with_catalogues();
        let clerk = ReviewingClerk::new(&node).await;
        let mut review = clerk.upload("lokaler.csv", &file).await;

        for (button, changes) in steps {
            assert_contains(&review, &format!("value=\"{button}\""));
            review = clerk.press(&review, button, changes).await;
        }
        assert_contains_none(&review, &["total-row", "Please note"]);

        clerk.press(&review, "publish", &[("c1-unit", "kr")]).await;
        let published = clerk.public_csv().await;
        assert!(published.ends_with("Sal 9,900\n"), "{published}");
    }
}

#[tokio::test]
async fn an_unticked_column_that_another_file_still_shows_is_named_before_publishing() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let january = "Lokal;Hyra;Hyresgäst\nSal 1;900;Prov Provsson\nSal 2;931;Test Testsson\n";
    let february = january.replace('9', "8");
    clerk.upload_and_publish("januari.csv", january).await;
    clerk.upload("februari.csv", &february).await;
    let review = clerk.choose_placement("joins:januari.csv").await;

    let warning = clerk.press(&review, "publish", &[UNTICK_THIRD_COLUMN]).await;
    assert_contains(&warning, "The column Hyresgäst is still public in other files");
    assert_contains(&warning, "januari.csv");

    let done = clerk.press(&warning, "publish", &[("anyway", "yes")]).await;
    assert_contains(&done, "Leave out the column Hyresgäst: januari.csv");
}

#[tokio::test]
async fn the_review_says_when_it_shows_only_some_of_the_notes() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let notes: Vec<_> = (1..=20).map(|number| format!("Anmärkning nummer {number}.\n")).collect();
    let table_then_notes = format!("{RENTS_WITH_TENANTS}\n{}", notes.concat());

    let review = clerk.upload("lokaler.csv", &table_then_notes).await;

    assert_contains(text_outside_table(&review), "more such text than is shown");
}
