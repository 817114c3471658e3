//! A clerk reviews, corrects and replaces files in the web UI, and the public sees the result.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_protocol::api::SearchPage;

use super::fixture::{Node, node_with_catalogues};
use super::requests::{
    assert_contains, assert_contains_all, assert_contains_none, assert_in_order, assert_lacks,
    dataset_view, get_page, try_put_file,
};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{Answer, find_dataset_id, get};

mod ticks;

const REVIEW_PATH: &str = "/share/files/review?lang=en";
const PUBLISH_PATH: &str = "/share/files/share?lang=en";
const CONFIRMED_NOTICE: &str = "The publisher has confirmed that the table is read correctly.";
const UNCONFIRMED_NOTICE: &str = "The publisher has not confirmed the result.";
const CHART_FIGURE: &str = "<figure class=\"chart\"";
const PUBLISH_BUTTON: &str = "id=\"publish\"";

const BEACH_VISITS: &str = "Bad;Besök\nÅviken;120\nAlsjön;45\nBergtjärn;80\n";

/// A signed-in clerk who works on one of the agency's datasets.
struct ReviewingClerk<'a> {
    node: &'a Node,
    browser: Browser<'a>,
    dataset: String,
}

impl<'a> ReviewingClerk<'a> {
    async fn new(node: &'a Node) -> Self {
        let own = get(node, &format!("/api/v1/datasets?agency={}&kind=dataset", node.own)).await;
        let dataset = own.json::<SearchPage>().datasets[0].id.to_string();
        Self { node, browser: Browser::sign_in(node).await, dataset }
    }

    async fn follow(&self, redirect: &Answer) -> String {
        let page = self.browser.follow(redirect).await;
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
        page.text()
    }

    /// Uploads a file, and returns its review.
    async fn upload(&self, name: &str, content: &str) -> String {
        self.follow(&self.browser.send_file(&self.dataset, name, content).await).await
    }

    async fn submit_for_dataset(&self, path: &str, fields: &[(&str, &str)]) -> String {
        let fields = [&[("dataset", self.dataset.as_str())], fields].concat();
        self.follow(&self.browser.post(path, &fields).await).await
    }

    /// Submits changes to the review, and returns the new review. A field such as `c1-name` belongs
    /// to the column with that index.
    async fn correct(&self, fields: &[(&str, &str)]) -> String {
        self.submit_for_dataset(REVIEW_PATH, &[fields, &[("do", "show")]].concat()).await
    }

    /// Opens the review with further query parameters.
    async fn open_review(&self, query: &str) -> String {
        self.browser.page(&format!("{REVIEW_PATH}&dataset={}&{query}", self.dataset)).await
    }

    /// Uploads a file and publishes it as it is.
    async fn upload_and_publish(&self, name: &str, content: &str) {
        self.upload(name, content).await;
        self.publish().await;
    }

    /// Submits the form that publishes the upload, and returns the page that follows.
    async fn try_publish(&self) -> String {
        self.submit_for_dataset(PUBLISH_PATH, &[]).await
    }

    /// Publishes the upload on condition that it is still read as this review shows it.
    async fn try_publish_as_shown_in(&self, review: &str) -> String {
        self.submit_for_dataset(PUBLISH_PATH, &[("shown", &hidden_field(review, "shown"))]).await
    }

    /// Publishes the upload, which must succeed.
    async fn publish(&self) {
        let page = self.try_publish().await;
        assert_contains(&page, "class=\"done\"");
        assert_lacks(&page, "id=\"review\"");
    }

    /// Chooses a chart by the fields of its form, and returns the new review.
    async fn choose_chart(&self, fields: &[(&str, &str)]) -> String {
        self.correct(&[&[("do", "chart")], fields].concat()).await
    }

    /// Answers how the upload relates to the dataset's files, and returns the new review.
    async fn choose_placement(&self, placement: &str) -> String {
        self.correct(&[("do", "place"), ("placement", placement)]).await
    }

    /// Shares a file as a program does, without a review.
    async fn upload_through_api(&self, name: &str, content: &str) {
        let query = format!("name={name}");
        let media_type = "application/octet-stream";
        let answer = try_put_file(self.node, &self.dataset, &query, media_type, content).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    }

    /// Returns a public page below the dataset's own, in English. The path may have a query.
    async fn public_subpage(&self, subpage: &str) -> String {
        let separator = if subpage.contains('?') { '&' } else { '?' };
        get_page(self.node, &format!("/dataset/{}{subpage}{separator}lang=en", self.dataset)).await
    }

    async fn public_page(&self) -> String {
        self.public_subpage("").await
    }

    async fn public_csv(&self) -> String {
        let path = format!("/api/v1/datasets/{}/rows?_format=csv", self.dataset);
        get(self.node, &path).await.text().replace("\r\n", "\n")
    }

    /// Returns the name of each shared file, and its number of editions.
    async fn files_and_edition_counts(&self) -> Vec<(String, usize)> {
        let files = dataset_view(self.node, &self.dataset).await.files.into_iter();
        files.map(|file| (file.name, file.editions.len())).collect()
    }
}

#[tokio::test]
async fn one_click_confirms_the_table_and_the_chart_that_were_shown() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;

    let review = clerk.upload("bad.csv", "Bad;Besök\nÅviken;120\nAlsjön;45\nBergtjärn;80\n").await;
    assert_contains_all(&review, &["Åviken</td>", CHART_FIGURE, PUBLISH_BUTTON]);
    assert_eq!(clerk.files_and_edition_counts().await, []);

    let confirmation = clerk.try_publish_as_shown_in(&review).await;
    assert_contains(&confirmation, "The file has been published.");

    let page = clerk.public_page().await;
    assert_contains_all(&page, &[CONFIRMED_NOTICE, CHART_FIGURE, "chart.png", "Cite this edition"]);
    assert_contains(&clerk.public_subpage("/table").await, CONFIRMED_NOTICE);
}

#[tokio::test]
async fn a_review_that_has_changed_since_it_was_shown_is_not_published() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review_with_chart = clerk.upload("bad.csv", BEACH_VISITS).await;
    let no_chart = ("candidate", "none");
    clerk.correct(&[no_chart]).await;

    let refusal = clerk.try_publish_as_shown_in(&review_with_chart).await;
    assert_contains(&refusal, "Check it again");
    assert_eq!(clerk.files_and_edition_counts().await, []);

    clerk.publish().await;
    assert_lacks(&clerk.public_page().await, CHART_FIGURE);
}

#[tokio::test]
async fn the_clerk_chooses_the_rows_of_the_header_the_units_and_the_notes() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Provby;Miljökontoret\n\
                \n\
                Bad;Djup\n\
                ;meter\n\
                Åviken;12\n\
                Alsjön;4\n\
                Osäkert;7\n";
    clerk.upload("djup.csv", file).await;
    let layout = clerk.open_review("view=layout").await;
    assert_contains_all(&layout, &["Row 1: Provby, Miljökontoret", "Row 3: Bad, Djup"]);

    let without_header = clerk.correct(&[("header", ""), ("footer", "0")]).await;
    assert_contains_all(&without_header, &["column_1", "6 rows"]);

    let corrected = clerk.correct(&[("header", "3"), ("units", "4"), ("footer", "1")]).await;
    assert_contains_all(&corrected, &["value=\"meter\"", "2 rows"]);

    clerk.publish().await;
    assert_eq!(clerk.public_csv().await, "Bad,Djup\nÅviken,12\nAlsjön,4\n");
    assert_contains_all(&clerk.public_subpage("/table").await, &["Remarks in the file", "Osäkert"]);
}

#[tokio::test]
async fn the_clerk_overrides_the_detected_delimiter_of_csv_and_the_main_list_of_json() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;

    // The commas are part of the names.
    clerk.upload("namn.csv", "Efternamn, förnamn\nProv, Eva\nTest, Bo\n").await;
    clerk.correct(&[("encoding", "utf-8"), ("delimiter", "none")]).await;
    let layout = clerk.open_review("view=layout").await;
    assert_contains_all(&layout, &["Prov, Eva</td>", "value=\"none\" selected"]);

    // The first list is longer, but the second has the data.
    let two_lists = r#"{
        "falt": [{"namn": "a", "typ": "x"}, {"namn": "b", "typ": "y"}, {"namn": "c", "typ": "z"}],
        "bad": [{"Bad": "Åviken", "Djup": 12}, {"Bad": "Alsjön", "Djup": 4}]}"#;
    let detected = clerk.upload("bad.json", two_lists).await;
    assert_lacks(&detected, "Åviken</td>");
    let chosen = clerk.correct(&[("table", "1")]).await;
    assert_contains(&chosen, "Åviken</td>");

    clerk.publish().await;
    assert_eq!(clerk.public_csv().await, "Bad,Djup\nÅviken,12\nAlsjön,4\n");
    let other_list = clerk.public_subpage("/table?_table=1").await;
    assert_contains(&other_list, UNCONFIRMED_NOTICE);
}

#[tokio::test]
async fn an_ambiguous_column_keeps_its_warning_until_a_reading_is_chosen() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let day_or_month_first = "Bad;Dag\nÅviken;01/02/2025\nAlsjön;03/04/2025\n";
    let warning = "Please note";

    let review = clerk.upload("prov.csv", day_or_month_first).await;
    assert_contains(&review, warning);
    let form = clerk.open_review("").await;
    assert_contains_all(&form, &["value=\"date-day\"", "value=\"date-month\""]);
    assert_contains_none(&form, &["value=\"date-day\" selected", "value=\"date-month\" selected"]);

    clerk.publish().await;
    assert_contains(&clerk.public_page().await, warning);
    assert_contains(&clerk.public_subpage("/table").await, warning);

    // The clerk reopens the file, and states that the month comes first.
    let reopened = clerk.correct(&[("do", "begin"), ("name", "prov.csv")]).await;
    assert_contains(&reopened, "already published");
    clerk.correct(&[("c1-name", "Provdag"), ("c1-kind", "date-month")]).await;
    assert_contains(&clerk.public_page().await, warning);

    clerk.publish().await;
    let march = clerk.public_subpage("/table?Provdag=2025-03").await;
    assert_contains(&march, "Alsjön</td>");
    assert_contains_none(&march, &["Åviken</td>", warning]);
    assert_eq!(clerk.files_and_edition_counts().await, [("prov.csv".to_owned(), 1)]);
}

#[tokio::test]
async fn a_chart_of_sums_leaves_out_the_rows_that_are_marked_as_totals() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // Norra adds up to 111 and Södra to 222. The rows of Nämnden are their totals.
    let file = "Skola;Vara;Belopp\n\
                Norra;Mat;100\nNorra;Mat;11\n\
                Södra;Mat;200\nSödra;Bok;22\n\
                Nämnden;Mat;311\nNämnden;Bok;22\n";
    clerk.upload("inkop.csv", file).await;
    let school_column = [("c0-name", "Skola"), ("c0-total", "nämnden")];
    let amount_column = [("c2-name", "Belopp"), ("c2-unit", "kr"), ("c2-summing", "always")];
    clerk.correct(&[&school_column[..], &amount_column].concat()).await;

    let amounts_by_school = async |operation| {
        clerk
            .choose_chart(&[("along", "Skola"), ("measure", "Belopp"), ("operation", operation)])
            .await
    };
    let bar_for_each_row = amounts_by_school("each").await;
    assert_contains(&bar_for_each_row, "The chosen chart cannot be drawn.");
    let sums = amounts_by_school("sum").await;
    assert_contains_all(&sums, &[">111<", ">222<"]);

    // The chart follows its column to a new name.
    clerk.correct(&[("c2-name", "Kostnad")]).await;
    clerk.publish().await;
    let page = clerk.public_page().await;
    assert_contains_all(&page, &[">111<", ">222<", "Kostnad", "(kr)"]);
    assert_lacks(&page, ">333<");
}

/// Returns a table whose columns are `Bad`, and then `Mått 1`, `Mått 2` and so on.
fn table_with_columns(count: usize) -> String {
    let mut rows = ["Bad".to_owned(), "Åviken".to_owned(), "Alsjön".to_owned()];
    for column in 1..count {
        write!(rows[0], ";Mått {column}").unwrap();
        write!(rows[1], ";{column}").unwrap();
        write!(rows[2], ";{}", column + 1).unwrap();
    }
    rows.join("\n")
}

#[tokio::test]
async fn a_wide_table_is_corrected_fifty_columns_at_a_time() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // The columns are "Bad", and then "Mått 1" to "Mått 249".
    clerk.upload("bred.csv", &table_with_columns(250)).await;

    let last_fifty = clerk.open_review("from=240").await;
    assert_contains_all(&last_fifty, &["name=\"c249-name\"", "201–250"]);
    assert_lacks(&last_fifty, "name=\"c199-name\"");

    let taken_name = ("c248-name", "Bad");
    let free_name = ("c249-name", "Sist");
    let review = clerk.correct(&[("at", "from=240"), taken_name, free_name]).await;
    assert_contains(&review, "Two columns cannot have the same name");

    clerk.publish().await;
    assert_contains(&clerk.public_csv().await, ",Mått 248,Sist\n");
}

/// Returns the number of citations of a file on a dataset's page.
fn count_citations(page: &str, name: &str) -> usize {
    let texts = page.split("<dd>").filter_map(|item| item.split('<').next());
    texts.filter(|text| text.contains(&format!("[Data set]. {name}"))).count()
}

#[tokio::test]
async fn the_clerk_decides_whether_a_file_with_a_new_name_replaces_another() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let november = "Bad;Besök\nÅviken;120\nAlsjön;45\nBergtjärn;80\n";
    let december = "Bad;Besök\nÅviken;121\nAlsjön;45\nNyvik;7\n";
    let changes = "1 row changed, 1 row added, 1 row removed";
    clerk.upload_through_api("schema.csv", "Dag;Tid\nMåndag;8\nTisdag;9\n").await;
    clerk.upload_through_api("bad_2024_11.csv", november).await;

    // The most similar file is offered first, but no answer is chosen for the clerk.
    let question = clerk.upload("bad_2024_12.csv", december).await;
    assert_in_order(&question, ["Yes, it replaces bad_2024_11.csv", "Yes, it replaces schema.csv"]);
    assert_contains_none(&question, &[" checked", PUBLISH_BUTTON]);
    let unanswered = clerk.try_publish().await;
    assert_contains(&unanswered, "Choose one of the answers.");

    // December replaces November, and becomes its second edition.
    let review = clerk.choose_placement("replaces:bad_2024_11.csv").await;
    assert_contains(&review, "The file replaces bad_2024_11.csv");
    assert_contains_all(&review, &[changes, "<del>120</del>", "Nyvik"]);
    clerk.publish().await;
    let files = clerk.files_and_edition_counts().await;
    assert_eq!(files, [("schema.csv".to_owned(), 1), ("bad_2024_12.csv".to_owned(), 2)]);

    let page = clerk.public_page().await;
    assert_contains_all(&page, &[changes, "/changes?", "Editions and citations"]);
    assert_eq!(count_citations(&page, "bad_2024_12.csv"), 2, "{page}");
    let diff = clerk.public_subpage("/changes?_file=bad_2024_12.csv").await;
    assert_contains_all(&diff, &[changes, "<del>120</del>", "<ins>121</ins>", "Bergtjärn"]);

    // January is added as a third file.
    clerk.upload("bad_2025_01.csv", november).await;
    clerk.choose_placement("adds").await;
    clerk.publish().await;
    assert_eq!(clerk.files_and_edition_counts().await.len(), 3);
}

#[tokio::test]
async fn only_a_correction_that_deletes_text_offers_to_delete_the_earlier_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let with_comment = "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;Vakten är sjuk\n";
    let comment_deleted = "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;\n";
    let row_added = "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;\n3;Bergtjärn;\n";
    clerk.upload_and_publish("bad.csv", with_comment).await;

    clerk.upload("bad.csv", comment_deleted).await;
    let after_deletion = clerk.try_publish().await;
    assert_contains(&after_deletion, "still in the earlier edition");

    clerk.upload("bad.csv", row_added).await;
    let after_addition = clerk.try_publish().await;
    assert_lacks(&after_addition, "still in the earlier edition");
}

#[tokio::test]
async fn a_new_edition_that_no_longer_fits_is_accepted_only_with_its_new_reading() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.upload_and_publish("bad.csv", BEACH_VISITS).await;
    let with_renamed_column = BEACH_VISITS.replace("Besök", "Antal gäster");

    let review = clerk.upload("bad.csv", &with_renamed_column).await;
    assert_contains(&review, "The file replaces bad.csv");
    assert_contains_all(&review, &["does not fit the settings", "New columns:"]);
    assert_contains_none(&review, &[PUBLISH_BUTTON, CHART_FIGURE]);

    let refusal = clerk.try_publish().await;
    assert_contains(&refusal, "does not fit the settings");
    assert_eq!(clerk.files_and_edition_counts().await, [("bad.csv".to_owned(), 1)]);

    let reread = clerk.correct(&[("do", "reread")]).await;
    assert_contains_all(&reread, &[PUBLISH_BUTTON, CHART_FIGURE]);

    clerk.publish().await;
    let page = clerk.public_page().await;
    assert_contains_all(&page, &[CONFIRMED_NOTICE, CHART_FIGURE, "Antal gäster"]);
    assert_lacks(&page, "Please note");
}

/// Returns the bicycle dataset's form without its link and its button, as for an uploaded file.
fn bicycle_form_for_upload<'a>() -> Vec<(&'a str, &'a str)> {
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("d0.") && *name != "do");
    fields
}

#[tokio::test]
async fn the_file_of_a_new_dataset_is_corrected_without_losing_the_form() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let form = browser.upload_new_file("bad.csv", BEACH_VISITS).await;
    assert_contains(&form, CHART_FIGURE);
    let draft = hidden_field(&form, "draft");

    // The clerk fills in the form, renames a column and opens the layout settings.
    let mut fields = bicycle_form_for_upload();
    fields.extend([("draft", draft.as_str()), ("c1-name", "Gäster"), ("do", "go:view=layout")]);
    let layout = browser.submit(REVIEW_PATH, &fields).await;
    let typed_title = "Räknade cyklar";
    assert_contains_all(&layout, &["name=\"header\"", typed_title, "Gäster"]);

    let shown = hidden_field(&layout, "shown");
    browser.submit("/share/dataset/publish?lang=sv", &[("draft", &draft), ("shown", &shown)]).await;
    let id = find_dataset_id(&node, "cyklar").await;
    let page = get_page(&node, &format!("/dataset/{id}?lang=en")).await;
    assert_contains_all(&page, &[CONFIRMED_NOTICE, "Gäster"]);
}

#[tokio::test]
async fn the_public_is_told_what_could_not_be_read_as_a_number_or_a_table() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // One cell is "<0,5", and the others are 1.5 to 20.5.
    let mut file = "Prov;Halt\nFörsta;<0,5\n".to_owned();
    for number in 1..=20 {
        writeln!(file, "Prov {number};{number},5").unwrap();
    }
    clerk.upload_through_api("halt.csv", &file).await;
    clerk.upload_through_api("rapport.pdf", "%PDF-1.7 \u{1}").await;

    let dataset_page = clerk.public_page().await;
    let table_page = clerk.public_subpage("/table").await;
    for page in [&dataset_page, &table_page] {
        assert_contains(page, "<mark class=\"odd\">&lt;0,5");
        assert_contains_all(page, &["left out of comparisons and sums", UNCONFIRMED_NOTICE]);
    }
    assert_contains(&dataset_page, "The file cannot be shown as a table.");

    let above_19 = clerk.public_subpage("/table?Halt__greater=19").await;
    assert_contains_all(&above_19, &["2 rows", "1 row has an irregular value"]);
}

async fn assert_review_pages_through_250_rows(clerk: &ReviewingClerk<'_>) {
    // The parameter `rows` is the index of the table whose rows are shown.
    let first_page = clerk.open_review("rows=0").await;
    assert_contains_all(&first_page, &[">Strand 1<", ">Strand 200<", "go:after=200"]);
    assert_contains_none(&first_page, &[">Strand 201<", ">Previous"]);

    let last_page = clerk.open_review("rows=0&after=200").await;
    assert_contains_all(&last_page, &[">Strand 201<", ">Strand 250<", "201–250 of 250"]);
    assert_lacks(&last_page, ">Next");

    // The file has no such table, so its only one is shown.
    assert_contains(&clerk.open_review("rows=7").await, ">Strand 1<");
}

#[tokio::test]
async fn the_review_reveals_text_that_lies_far_down_in_a_long_table() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // Only one row has a note. The second edition adds a column with one unusual value.
    let mut first_edition = "Bad;Besök;Anm\n".to_owned();
    let mut second_edition = "Bad;Besök;Anm;Vakt\n".to_owned();
    for row in 1..=250 {
        let note = if row == 140 { "Vaktmästaren sjukskriven" } else { "" };
        let guard = if row == 149 { "Bo <b>" } else { "Ingen" };
        writeln!(first_edition, "Strand {row};{row};{note}").unwrap();
        writeln!(second_edition, "Strand {row};{row};{note};{guard}").unwrap();
    }

    let first_review = clerk.upload("bad.csv", &first_edition).await;
    assert_contains(&first_review, "<li>Vaktmästaren sjukskriven</li>");
    clerk.publish().await;

    let second_review = clerk.upload("bad.csv", &second_edition).await;
    assert_contains_all(&second_review, &["New column", "<li>Bo &lt;b&gt;</li>"]);
    assert_contains_all(&second_review, &["1 of 250", "go:filled=2"]);
    assert_contains_none(&second_review, &["more text than is shown", "<li>Strand"]);

    let rows_with_a_note = clerk.open_review("rows=0&filled=2").await;
    assert_contains_all(&rows_with_a_note, &[">Strand 140<", "1–1 of 1"]);
    assert_review_pages_through_250_rows(&clerk).await;

    let files = clerk.files_and_edition_counts().await;
    assert_eq!(files, [("bad.csv".to_owned(), 1)], "reading publishes nothing");
}

#[tokio::test]
async fn an_offered_chart_that_the_clerk_chooses_is_drawn_for_the_next_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let population_2024 = "År;Ort;Kön;Antal\n\
                           2024;Aby;män;5\n2024;Aby;kvinnor;6\n\
                           2024;Beby;män;20\n2024;Beby;kvinnor;23\n";

    let review = clerk.upload("folk.csv", population_2024).await;
    assert_contains_all(&review, &["No chart is shown.", "name=\"candidate\" value=\"0\""]);

    let with_first_candidate = clerk.correct(&[("candidate", "0")]).await;
    assert_lacks(&with_first_candidate, "No chart is shown.");
    clerk.publish().await;

    clerk.upload_through_api("folk.csv", &population_2024.replace("2024", "2025")).await;
    let figures = clerk.public_subpage("/chart.csv").await;
    assert_eq!(figures, "Ort,Sum of Antal\r\nBeby,43\r\nAby,11\r\n");
    assert_contains_all(&clerk.public_page().await, &[CONFIRMED_NOTICE, "År = 2025"]);
}

#[tokio::test]
async fn corrections_about_empty_cells_and_a_false_total_hold_for_the_next_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // An empty cell means the same as the one above. Lind's 700 happens to be 100 + 200 + 400.
    let file = "Nämnd;Hus;Belopp\nSkola;Ek;100\n;Al;200\nOmsorg;Bok;400\n;Lind;700\n";

    let review = clerk.upload("a.csv", file).await;
    assert_contains(&review, "may also hold for the empty cells");
    let column_form = clerk.open_review("view=column-1").await;
    assert_contains(&column_form, "Lind <span class=\"quiet\">(looks like a total)");
    assert_contains(&column_form, "name=\"c1-ordinary-0\"");
    assert_lacks(&column_form, "value=\"yes\" checked");

    let fill_down = [("c0-name", "Nämnd"), ("c0-convention", "fill-down")];
    let lind_is_no_total = [("c1-name", "Hus"), ("c1-ordinary-0", "yes")];
    clerk.correct(&[fill_down, lind_is_no_total].concat()).await;
    clerk.publish().await;

    clerk.upload_through_api("a.csv", &file.replace("Omsorg", "Vård")).await;
    assert_contains_all(&clerk.public_csv().await, &["Skola,Al,200", "Vård,Lind,700"]);
    assert_contains(&clerk.public_subpage("/chart.csv").await, "Lind,700");
    assert_lacks(&clerk.public_subpage("/table?Belopp__sum").await, "looks like a total");
    assert_contains(&clerk.public_page().await, CONFIRMED_NOTICE);
}

#[tokio::test]
async fn a_range_of_cells_and_a_chart_title_hold_for_the_next_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // Two tables stand side by side, in the columns A to B and D to E.
    let file = "Skola;Elever;;Förskola;Barn\nNorr;320;;Ekorren;45\nSöder;410;;Myran;38\n";
    let review = clerk.upload("skolor.csv", file).await;
    assert_contains(&review, "In column D, another table");

    let incomplete_range = clerk.correct(&[("range", "D1")]).await;
    assert_contains(&incomplete_range, "Write the cells as");
    let right_table = clerk.correct(&[("at", "view=layout"), ("range", "d1:e3")]).await;
    assert_contains_all(&right_table, &["<td class=\"picked\">Myran</td>", "<td>Söder</td>"]);

    let chart = [("along", "Förskola"), ("measure", "Barn"), ("chart_title", "<Inskrivna>")];
    clerk.choose_chart(&chart).await;
    clerk.publish().await;

    clerk.upload_and_publish("skolor.csv", &format!("{file};;;Räven;27\n")).await;
    assert_eq!(clerk.public_csv().await, "Förskola,Barn\nEkorren,45\nMyran,38\nRäven,27\n");
    let page = clerk.public_page().await;
    assert_contains_all(&page, &[CONFIRMED_NOTICE, "&lt;Inskrivna&gt;", "Barn by Förskola."]);
    assert_contains_none(&page, &["another table", "too old"]);
}

#[tokio::test]
async fn a_chart_title_with_a_year_ends_with_its_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Förskola;Barn\nEkorren;45\nMyran;38\n";
    let title = "Inskrivna 2024";

    clerk.upload("barn.csv", file).await;
    clerk.choose_chart(&[("along", "Förskola"), ("measure", "Barn"), ("chart_title", title)]).await;
    clerk.publish().await;
    assert_contains(&clerk.public_page().await, title);

    clerk.upload_and_publish("barn.csv", &format!("{file}Räven;27\n")).await;
    assert_lacks(&clerk.public_page().await, title);
}

#[tokio::test]
async fn a_table_keeps_its_correction_when_another_becomes_the_main_table() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let table = "<table><tr><th>Bad<th>Besök<tr><td>Åviken<td>120\
        <tr><td>Alsjön<td>45<tr><td>Rest<td>8</table>";
    clerk.upload("bad.xls", &format!("<html><body>{}</body></html>", table.repeat(12))).await;

    // The first table loses its last row, and then gives up the first place to the second.
    clerk.correct(&[("range", "A1:B3")]).await;
    clerk.correct(&[("table", "1")]).await;
    clerk.publish().await;

    assert_contains_all(&clerk.public_page().await, &["Tables in the file (12)", "_table=11"]);
    let formerly_first = clerk.public_subpage("/table?_table=1").await;
    assert_contains_all(&formerly_first, &[CONFIRMED_NOTICE, "Alsjön"]);
    assert_lacks(&formerly_first, "Rest<");
}

#[tokio::test]
async fn a_column_that_is_left_out_for_the_whole_table_leaves_every_part() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let names = ["bad-2025-01.csv", "bad-2025-02.csv"];
    for (name, visits) in names.into_iter().zip([120, 45]) {
        let content = format!("Bad;Besök;Värd\nÅviken;{visits};Testsson\nAlsjön;7;Provsson\n");
        let query = format!("name={name}&part_of=bad");
        let shared =
            super::requests::try_put_file(&node, &clerk.dataset, &query, "text/csv", &content)
                .await;
        assert_eq!(shared.status, StatusCode::OK, "{}", shared.text());
    }

    clerk.correct(&[("do", "begin"), ("name", names[0])]).await;
    let leave_out = [("do", "leave-out"), ("personal", "Värd"), ("scope", "table")];
    clerk.submit_for_dataset(REVIEW_PATH, &leave_out).await;
    clerk.publish().await;

    for name in names {
        let public = get(&node, &format!("/dataset/{}/file/{name}", clerk.dataset)).await.text();
        assert_contains(&public, "Åviken");
        assert_lacks(&public, "Testsson");
    }
}
