//! A clerk reviews, corrects and replaces files in the web UI, and the public sees the result.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_protocol::api::{DatasetView, SearchPage};

use super::fixture::{Node, node_with_catalogues};
use super::requests::{assert_contains_all, try_put_file};
use super::share::{Browser, bicycle_dataset_form, hidden_field};
use super::{Answer, find_dataset_id, get};

mod ticks;

const REVIEW: &str = "/share/files/review?lang=en";
const SHARE: &str = "/share/files/share?lang=en";
const CONFIRMED: &str = "The publisher has confirmed that the table is read correctly.";
const INFERRED: &str = "The publisher has not confirmed the result.";
const CHART: &str = "<figure class=\"chart\"";
const PUBLISH: &str = "id=\"publish\"";

const VISITS: &str = "Bad;Besök\nÅviken;120\nAlsjön;45\nBergtjärn;80\n";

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

    async fn page(&self, redirect: &Answer) -> String {
        let page = self.browser.follow(redirect).await;
        assert_eq!(page.status, StatusCode::OK, "{}", page.text());
        page.text()
    }

    async fn upload(&self, name: &str, content: &str) -> String {
        self.page(&self.browser.send_file(&self.dataset, name, content).await).await
    }

    async fn submit(&self, path: &str, fields: &[(&str, &str)]) -> String {
        let fields = [&[("dataset", self.dataset.as_str())], fields].concat();
        self.page(&self.browser.post(path, &fields).await).await
    }

    /// Submits changes to the review, and returns the new review. A field such as `c1-name` belongs
    /// to the column with that index.
    async fn correct(&self, fields: &[(&str, &str)]) -> String {
        self.submit(REVIEW, &[fields, &[("do", "show")]].concat()).await
    }

    /// Opens the review with further query parameters.
    async fn corrections(&self, query: &str) -> String {
        self.browser.get(&format!("{REVIEW}&dataset={}{query}", self.dataset)).await.text()
    }

    /// Uploads a file and accepts it as it is.
    async fn share(&self, name: &str, content: &str) {
        self.upload(name, content).await;
        self.accept().await;
    }

    async fn accept(&self) {
        let page = self.submit(SHARE, &[]).await;
        assert!(page.contains("class=\"done\"") && !page.contains("id=\"review\""), "{page}");
    }

    /// Shares a file as a program does, without a review.
    async fn share_unreviewed(&self, name: &str, content: &str) {
        let query = format!("name={name}");
        let media_type = "application/octet-stream";
        let answer = try_put_file(self.node, &self.dataset, &query, media_type, content).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    }

    /// Returns a public page of the dataset.
    async fn public(&self, page: &str, query: &str) -> String {
        let answer =
            get(self.node, &format!("/dataset/{}{page}?lang=en{query}", self.dataset)).await;
        assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
        answer.text()
    }

    async fn csv(&self) -> String {
        let path = format!("/api/v1/datasets/{}/rows?_format=csv", self.dataset);
        get(self.node, &path).await.text().replace("\r\n", "\n")
    }

    /// Returns the name of each shared file, and its number of editions.
    async fn files(&self) -> Vec<(String, usize)> {
        let view = get(self.node, &format!("/api/v1/datasets/{}", self.dataset)).await;
        let files = view.json::<DatasetView>().files.into_iter();
        files.map(|file| (file.name, file.editions.len())).collect()
    }
}

#[track_caller]
fn assert_lacks(page: &str, texts: &[&str]) {
    for text in texts {
        assert!(!page.contains(text), "{text} is in {page}");
    }
}

#[tokio::test]
async fn one_click_confirms_the_table_and_the_chart_that_were_shown() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let review = clerk.upload("bad.csv", VISITS).await;
    assert_contains_all(&review, &["Åviken</td>", CHART, PUBLISH]);
    assert_eq!(clerk.files().await, []);

    let shown = hidden_field(&review, "shown");
    assert_contains_all(
        &clerk.submit(SHARE, &[("shown", &shown)]).await,
        &["The file has been published."],
    );
    assert_contains_all(
        &clerk.public("", "").await,
        &[CONFIRMED, CHART, "chart.png", "Cite this edition"],
    );
    assert_contains_all(&clerk.public("/table", "").await, &[CONFIRMED]);
}

#[tokio::test]
async fn a_reading_that_was_not_the_one_shown_is_not_confirmed() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let shown = hidden_field(&clerk.upload("bad.csv", VISITS).await, "shown");
    // The chart is turned off after the page that is submitted below was shown.
    clerk.correct(&[("candidate", "none")]).await;
    assert_contains_all(&clerk.submit(SHARE, &[("shown", &shown)]).await, &["Check it again"]);
    assert_eq!(clerk.files().await, []);
    clerk.accept().await;
    assert_lacks(&clerk.public("", "").await, &[CHART]);
}

#[tokio::test]
async fn the_header_the_units_and_the_notes_are_corrected() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Provby;Miljökontoret\n\nBad;Djup\n;meter\nÅviken;12\nAlsjön;4\nOsäkert;7\n";
    clerk.upload("djup.csv", file).await;
    assert_contains_all(
        &clerk.corrections("&view=layout").await,
        &["Row 1: Provby, Miljökontoret", "Row 3: Bad, Djup"],
    );

    // First the file is read without a header, and then with the right rows.
    let page = clerk.correct(&[("header", ""), ("footer", "0")]).await;
    assert_contains_all(&page, &["column_1", "6 rows"]);
    let rows = [("header", "3"), ("units", "4"), ("footer", "1")];
    assert_contains_all(&clerk.correct(&rows).await, &["value=\"meter\"", "2 rows"]);
    clerk.accept().await;
    assert_eq!(clerk.csv().await, "Bad,Djup\nÅviken,12\nAlsjön,4\n");
    assert_contains_all(&clerk.public("/table", "").await, &["Remarks in the file", "Osäkert"]);
}

#[tokio::test]
async fn the_delimiter_and_the_main_list_are_chosen() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.upload("namn.csv", "Efternamn, förnamn\nProv, Eva\nTest, Bo\n").await;
    clerk.correct(&[("encoding", "utf-8"), ("delimiter", "none")]).await;
    assert_contains_all(
        &clerk.corrections("&view=layout").await,
        &["Prov, Eva</td>", "value=\"none\" selected"],
    );

    let lists = r#"{"falt": [{"namn": "a", "typ": "x"}, {"namn": "b", "typ": "y"},
        {"namn": "c", "typ": "z"}], "bad": [{"Bad": "Åviken", "Djup": 12}, {"Bad": "Alsjön", "Djup": 4}]}"#;
    assert_lacks(&clerk.upload("bad.json", lists).await, &["Åviken</td>"]);
    assert_contains_all(&clerk.correct(&[("table", "1")]).await, &["Åviken</td>"]);
    clerk.accept().await;
    assert_eq!(clerk.csv().await, "Bad,Djup\nÅviken,12\nAlsjön,4\n");
    // Only the chosen list is confirmed.
    assert_contains_all(&clerk.public("/table", "&_table=1").await, &[INFERRED]);
}

#[tokio::test]
async fn an_ambiguous_column_keeps_its_warning_until_a_reading_is_chosen() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // The dates can be read with either the day or the month first.
    let file = "Bad;Dag\nÅviken;01/02/2025\nAlsjön;03/04/2025\n";
    assert_contains_all(&clerk.upload("prov.csv", file).await, &["Please note"]);
    let form = clerk.corrections("").await;
    assert_contains_all(&form, &["value=\"date-day\"", "value=\"date-month\""]);
    assert_lacks(&form, &["value=\"date-day\" selected", "value=\"date-month\" selected"]);
    clerk.accept().await;
    for page in ["", "/table"] {
        assert_contains_all(&clerk.public(page, "").await, &["Please note"]);
    }

    assert_contains_all(
        &clerk.correct(&[("do", "begin"), ("name", "prov.csv")]).await,
        &["already published"],
    );
    clerk.correct(&[("c1-name", "Provdag"), ("c1-kind", "date-month")]).await;
    // The public warning stays until the correction is accepted.
    assert_contains_all(&clerk.public("", "").await, &["Please note"]);
    clerk.accept().await;
    let march = clerk.public("/table", "&Provdag=2025-03").await;
    assert_contains_all(&march, &["Alsjön</td>"]);
    assert_lacks(&march, &["Åviken</td>", "Please note"]);
    assert_eq!(clerk.files().await, [("prov.csv".to_owned(), 1)]);
}

#[tokio::test]
async fn a_sum_is_drawn_once_it_is_chosen_and_leaves_out_the_total() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // The rows of "Nämnden" are the totals of the two schools, which have 111 and 222.
    let file = "Skola;Vara;Belopp\nNorra;Mat;100\nNorra;Mat;11\nSödra;Mat;200\nSödra;Bok;22\n\
                Nämnden;Mat;311\nNämnden;Bok;22\n";
    clerk.upload("inkop.csv", file).await;
    let columns = [
        ("c0-name", "Skola"),
        ("c0-total", "nämnden"),
        ("c2-name", "Belopp"),
        ("c2-unit", "kr"),
        ("c2-summing", "always"),
    ];
    clerk.correct(&columns).await;
    let chart = [("do", "chart"), ("along", "Skola"), ("measure", "Belopp"), ("operation", "each")];
    assert_contains_all(&clerk.correct(&chart).await, &["The chosen chart cannot be drawn."]);
    let page = clerk.correct(&[chart[0], chart[1], chart[2], ("operation", "sum")]).await;
    assert_contains_all(&page, &[">111<", ">222<"]);
    clerk.correct(&[("c2-name", "Kostnad")]).await;
    clerk.accept().await;
    let page = clerk.public("", "").await;
    assert_contains_all(&page, &[">111<", ">222<", "Kostnad", "(kr)"]);
    assert_lacks(&page, &[">333<"]);
}

#[tokio::test]
async fn a_wide_table_is_corrected_some_columns_at_a_time() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let mut rows = ["Bad".to_owned(), "Åviken".to_owned(), "Alsjön".to_owned()];
    for column in 1..250 {
        write!(rows[0], ";Mått {column}").unwrap();
        write!(rows[1], ";{column}").unwrap();
        write!(rows[2], ";{}", column + 1).unwrap();
    }
    clerk.upload("bred.csv", &rows.join("\n")).await;
    // The form shows 50 columns at a time.
    let form = clerk.corrections("&from=240").await;
    assert_contains_all(&form, &["name=\"c249-name\"", "201–250"]);
    assert_lacks(&form, &["name=\"c199-name\""]);
    let names = [("at", "from=240"), ("c248-name", "Bad"), ("c249-name", "Sist")];
    // "Bad" is already the first column's name. The other new name is kept.
    assert_contains_all(&clerk.correct(&names).await, &["Two columns cannot have the same name"]);
    clerk.accept().await;
    assert_contains_all(&clerk.csv().await, &[",Mått 248,Sist\n"]);
}

#[tokio::test]
async fn a_file_with_another_name_waits_for_the_answer_whether_it_replaces_one() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.share_unreviewed("schema.csv", "Dag;Tid\nMåndag;8\nTisdag;9\n").await;
    clerk.share_unreviewed("bad_2024_11.csv", VISITS).await;
    let corrected = "Bad;Besök\nÅviken;121\nAlsjön;45\nNyvik;7\n";
    let page = clerk.upload("bad_2024_12.csv", corrected).await;
    let place = |name: &str| page.find(&format!("Yes, it replaces {name}")).unwrap();
    // The file that is most like the new one is offered first.
    assert!(place("bad_2024_11.csv") < place("schema.csv"));
    assert_lacks(&page, &[" checked", PUBLISH]);
    assert_contains_all(&clerk.submit(SHARE, &[]).await, &["Choose one of the answers."]);

    let counts = "1 row changed, 1 row added, 1 row removed";
    let page = clerk.correct(&[("do", "place"), ("placement", "replaces:bad_2024_11.csv")]).await;
    assert_contains_all(
        &page,
        &["The file replaces bad_2024_11.csv", counts, "<del>120</del>", "Nyvik"],
    );
    clerk.accept().await;
    let replaced = [("schema.csv".to_owned(), 1), ("bad_2024_12.csv".to_owned(), 2)];
    assert_eq!(clerk.files().await, replaced);
    let page = clerk.public("", "").await;
    assert_contains_all(&page, &[counts, "/changes?", "Editions and citations"]);
    let texts = page.split("<dd>").filter_map(|item| item.split('<').next());
    let citations = texts.filter(|text| text.contains("[Data set]. bad_2024_12.csv"));
    assert_eq!(citations.count(), 2, "{page}");
    let page = clerk.public("/changes", "&_file=bad_2024_12.csv").await;
    assert_contains_all(&page, &[counts, "<del>120</del>", "<ins>121</ins>", "Bergtjärn"]);

    clerk.upload("bad_2025_01.csv", VISITS).await;
    clerk.correct(&[("do", "place"), ("placement", "adds")]).await;
    clerk.accept().await;
    assert_eq!(clerk.files().await.len(), 3);
}

#[tokio::test]
async fn a_correction_that_deletes_text_offers_to_delete_the_earlier_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.share("bad.csv", "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;Vakten är sjuk\n").await;
    clerk.upload("bad.csv", "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;\n").await;
    assert_contains_all(&clerk.submit(SHARE, &[]).await, &["still in the earlier edition"]);

    // An edition that only adds a row gets no such offer.
    clerk.upload("bad.csv", "Id;Bad;Kommentar\n1;Åviken;\n2;Alsjön;\n3;Bergtjärn;\n").await;
    assert_lacks(&clerk.submit(SHARE, &[]).await, &["still in the earlier edition"]);
}

#[tokio::test]
async fn a_new_edition_that_no_longer_fits_is_accepted_only_with_its_new_reading() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    clerk.share("bad.csv", VISITS).await;
    let page = clerk.upload("bad.csv", &VISITS.replace("Besök", "Antal gäster")).await;
    assert_contains_all(
        &page,
        &["The file replaces bad.csv", "does not fit the settings", "New columns:"],
    );
    assert_lacks(&page, &[PUBLISH, CHART]);
    assert_contains_all(&clerk.submit(SHARE, &[]).await, &["does not fit the settings"]);
    assert_eq!(clerk.files().await, [("bad.csv".to_owned(), 1)]);

    assert_contains_all(&clerk.correct(&[("do", "reread")]).await, &[PUBLISH, CHART]);
    clerk.accept().await;
    let page = clerk.public("", "").await;
    assert_contains_all(&page, &[CONFIRMED, CHART, "Antal gäster"]);
    assert_lacks(&page, &["Please note"]);
}

#[tokio::test]
async fn the_file_of_a_new_dataset_is_corrected_without_losing_the_form() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let browser = &clerk.browser;
    let form = clerk.page(&browser.begin_with_file("", "bad.csv", VISITS).await).await;
    assert_contains_all(&form, &[CHART]);
    let draft = hidden_field(&form, "draft");
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("d0.") && *name != "do");
    fields.extend([("draft", draft.as_str()), ("c1-name", "Gäster"), ("do", "go:view=layout")]);
    let page = clerk.page(&browser.post(REVIEW, &fields).await).await;
    assert_contains_all(&page, &["name=\"header\"", "Räknade cyklar", "Gäster"]);

    let shown = hidden_field(&page, "shown");
    let publish = [("draft", draft.as_str()), ("shown", &shown)];
    clerk.page(&browser.post("/share/dataset/publish?lang=sv", &publish).await).await;
    let page =
        get(&node, &format!("/dataset/{}?lang=en", find_dataset_id(&node, "cyklar").await)).await;
    assert_contains_all(&page.text(), &[CONFIRMED, "Gäster"]);
}

#[tokio::test]
async fn the_public_sees_odd_cells_rows_left_out_and_why_a_file_has_no_table() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let mut file = "Prov;Halt\nFörsta;<0,5\n".to_owned();
    for number in 1..=20 {
        writeln!(file, "Prov {number};{number},5").unwrap();
    }
    clerk.share_unreviewed("halt.csv", &file).await;
    clerk.share_unreviewed("rapport.pdf", "%PDF-1.7 \u{1}").await;
    let odd = ["<mark class=\"odd\">&lt;0,5", "left out of comparisons and sums", INFERRED];
    let page = clerk.public("", "").await;
    assert_contains_all(&page, &odd);
    assert_contains_all(&page, &["The file cannot be shown as a table."]);
    assert_contains_all(&clerk.public("/table", "").await, &odd);
    let page = clerk.public("/table", "&Halt__greater=19").await;
    // The rows are those with 19.5 and 20.5. "<0,5" cannot be compared.
    assert_contains_all(&page, &["2 rows", "1 row has an irregular value"]);
}

#[tokio::test]
async fn every_row_and_the_text_of_new_and_sparse_columns_can_be_read_before_sharing() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let mut old = "Bad;Besök;Anm\n".to_owned();
    let mut new = "Bad;Besök;Anm;Vakt\n".to_owned();
    for row in 1..=250 {
        let note = if row == 140 { "Vaktmästaren sjukskriven" } else { "" };
        writeln!(old, "Strand {row};{row};{note}").unwrap();
        writeln!(new, "Strand {row};{row};{note};{}", if row == 149 { "Bo <b>" } else { "Ingen" })
            .unwrap();
    }
    assert_contains_all(
        &clerk.upload("bad.csv", &old).await,
        &["<li>Vaktmästaren sjukskriven</li>"],
    );
    clerk.accept().await;
    let review = clerk.upload("bad.csv", &new).await;
    assert_contains_all(
        &review,
        &["New column", "<li>Bo &lt;b&gt;</li>", "1 of 250", "go:filled=2"],
    );
    assert_lacks(&review, &["more text than is shown", "<li>Strand"]);

    // `rows` chooses the table, and `filled` keeps the rows that have a value in a column.
    let first = clerk.corrections("&rows=0").await;
    assert_contains_all(&first, &[">Strand 1<", ">Strand 200<", "go:after=200"]);
    assert_lacks(&first, &[">Strand 201<", ">Previous"]);
    let last = clerk.corrections("&rows=0&after=200").await;
    assert_contains_all(&last, &[">Strand 201<", ">Strand 250<", "201–250 of 250"]);
    assert_lacks(&last, &[">Next"]);
    assert_contains_all(
        &clerk.corrections("&rows=0&filled=2").await,
        &[">Strand 140<", "1–1 of 1"],
    );
    // The file has no such table, so its only one is shown.
    assert_contains_all(&clerk.corrections("&rows=7").await, &[">Strand 1<"]);
    assert_eq!(clerk.files().await, [("bad.csv".to_owned(), 1)]);
}

#[tokio::test]
async fn a_chart_that_needs_a_choice_is_offered_to_the_publisher() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = |year: u32| {
        format!(
            "År;Ort;Kön;Antal\n{year};Aby;män;5\n{year};Aby;kvinnor;6\n{year};Beby;män;20\n{year};Beby;kvinnor;23\n"
        )
    };
    assert_contains_all(
        &clerk.upload("folk.csv", &file(2024)).await,
        &["No chart is shown.", "name=\"candidate\" value=\"0\""],
    );
    let review = clerk.correct(&[("candidate", "0")]).await;
    assert_lacks(&review, &["No chart is shown."]);
    clerk.accept().await;
    clerk.share_unreviewed("folk.csv", &file(2025)).await;
    assert_eq!(clerk.public("/chart.csv", "").await, "Ort,Sum of Antal\r\nBeby,43\r\nAby,11\r\n");
    assert_contains_all(&clerk.public("", "").await, &[CONFIRMED, "År = 2025"]);
}

#[tokio::test]
async fn a_stated_convention_and_a_denied_total_hold_for_the_next_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // Lind's 700 happens to be the sum of the rows above it.
    let file = "Nämnd;Hus;Belopp\nSkola;Ek;100\n;Al;200\nOmsorg;Bok;400\n;Lind;700\n";
    assert_contains_all(&clerk.upload("a.csv", file).await, &["may also hold for the empty cells"]);
    let form = clerk.corrections("&view=column-1").await;
    assert_contains_all(
        &form,
        &["name=\"c1-ordinary-0\"", "Lind <span class=\"quiet\">(looks like a total)"],
    );
    assert_lacks(&form, &["value=\"yes\" checked"]);
    clerk
        .correct(&[
            ("c0-name", "Nämnd"),
            ("c0-convention", "fill-down"),
            ("c1-name", "Hus"),
            ("c1-ordinary-0", "yes"),
        ])
        .await;
    clerk.accept().await;
    clerk.share_unreviewed("a.csv", &file.replace("Omsorg", "Vård")).await;
    assert_contains_all(&clerk.csv().await, &["Skola,Al,200", "Vård,Lind,700"]);
    assert_contains_all(&clerk.public("/chart.csv", "").await, &["Lind,700"]);
    assert_lacks(&clerk.public("/table", "&Belopp__sum").await, &["looks like a total"]);
    assert_contains_all(&clerk.public("", "").await, &[CONFIRMED]);
}

#[tokio::test]
async fn a_range_and_a_title_hold_for_the_next_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    // Two tables stand side by side, with an empty column between them.
    let file = "Skola;Elever;;Förskola;Barn\nNorr;320;;Ekorren;45\nSöder;410;;Myran;38\n";
    assert_contains_all(&clerk.upload("skolor.csv", file).await, &["In column D, another table"]);
    let refused = clerk.correct(&[("range", "D1")]).await;
    assert_contains_all(&refused, &["Write the cells as"]);
    let picked = clerk.correct(&[("at", "view=layout"), ("range", "d1:e3")]).await;
    assert_contains_all(&picked, &["<td class=\"picked\">Myran</td>", "<td>Söder</td>"]);
    clerk
        .correct(&[
            ("do", "chart"),
            ("along", "Förskola"),
            ("measure", "Barn"),
            ("chart_title", "<Inskrivna>"),
        ])
        .await;
    clerk.accept().await;
    clerk.share("skolor.csv", &format!("{file};;;Räven;27\n")).await;
    assert_eq!(clerk.csv().await, "Förskola,Barn\nEkorren,45\nMyran,38\nRäven,27\n");
    let page = clerk.public("", "").await;
    assert_contains_all(&page, &[CONFIRMED, "&lt;Inskrivna&gt;", "Barn by Förskola."]);
    assert_lacks(&page, &["another table", "too old"]);
}

#[tokio::test]
async fn a_chart_title_with_a_year_ends_with_its_edition() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let file = "Förskola;Barn\nEkorren;45\nMyran;38\n";
    clerk.upload("barn.csv", file).await;
    clerk
        .correct(&[
            ("do", "chart"),
            ("along", "Förskola"),
            ("measure", "Barn"),
            ("chart_title", "Inskrivna 2024"),
        ])
        .await;
    clerk.accept().await;
    assert_contains_all(&clerk.public("", "").await, &["Inskrivna 2024"]);
    clerk.share("barn.csv", &format!("{file}Räven;27\n")).await;
    assert_lacks(&clerk.public("", "").await, &["Inskrivna 2024"]);
}

#[tokio::test]
async fn every_table_is_listed_and_keeps_its_correction() {
    let node = node_with_catalogues();
    let clerk = ReviewingClerk::new(&node).await;
    let table = "<table><tr><th>Bad<th>Besök<tr><td>Åviken<td>120\
        <tr><td>Alsjön<td>45<tr><td>Rest<td>8</table>";
    clerk.upload("bad.xls", &format!("<html><body>{}</body></html>", table.repeat(12))).await;
    // The first table loses its last row, and then the second becomes the main table.
    clerk.correct(&[("range", "A1:B3")]).await;
    clerk.correct(&[("table", "1")]).await;
    clerk.accept().await;
    assert_contains_all(&clerk.public("", "").await, &["Tables in the file (12)", "_table=11"]);
    let corrected = clerk.public("/table", "&_table=1").await;
    assert_contains_all(&corrected, &[CONFIRMED, "Alsjön"]);
    assert_lacks(&corrected, &["Rest<"]);
}
