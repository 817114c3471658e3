//! Charts of tables: their captions on the page, and their download as images.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_protocol::api::{DatasetView, SearchPage};
use quick_xml::events::Event;

use super::fixture::{Node, node_with_catalogues};
use super::requests::{address_of, assert_contains_all, file_id, get_page};
use super::{Answer, assert_contains, assert_lacks, get, send_as_operator};

/// Shares a file with one of the node's own datasets, and returns that dataset.
pub(super) async fn share(node: &Node, name: &str, file: &str) -> DatasetView {
    let own = format!("/api/v1/datasets?agency={}&kind=dataset", node.own);
    let id = get(node, &own).await.json::<SearchPage>().datasets[0].id;
    let path = format!("/api/v1/datasets/{id}/files?name={name}");
    let answer = send_as_operator(node, "POST", &path, "text/csv", file).await;
    assert_eq!(answer.status, StatusCode::OK, "{}", answer.text());
    get(node, &format!("/api/v1/datasets/{id}")).await.json()
}

/// Eight districts in three years. One number is withheld.
fn eight_districts_counting_from(base: u32) -> String {
    let mut file = "År;Område;Antal\n".to_owned();
    for year in 2022..2025 {
        for district in 0..8 {
            let is_withheld = (year, district) == (2023, 7);
            let count = if is_withheld { "..".to_owned() } else { (base + district).to_string() };
            writeln!(file, "{year};Del {district};{count}").unwrap();
        }
    }
    file
}

/// Parses an image as XML, and returns the names of its elements and its visible text.
pub(super) fn parse(svg: &str) -> (Vec<String>, String) {
    let mut reader = quick_xml::Reader::from_str(svg);
    let mut elements = Vec::new();
    let mut texts = Vec::new();
    loop {
        match reader.read_event().unwrap() {
            Event::Start(tag) => elements.push(String::from_utf8_lossy(tag.name().0).into_owned()),
            Event::Text(text) if elements.last().is_some_and(|name| name == "text") => {
                texts.push(text.unescape().unwrap().into_owned());
            }
            Event::Eof => return (elements, texts.join(" ")),
            _ => {}
        }
    }
}

#[tokio::test]
async fn a_caption_explains_how_its_chart_was_made() {
    let node = node_with_catalogues();
    let id = share(&node, "antal.csv", &eight_districts_counting_from(100)).await.summary.id;

    let each_district = get_page(&node, &format!("/dataset/{id}/table?lang=en&_how=each")).await;
    assert_contains(&each_district, "Antal by År and Område");
    assert_contains(&each_district, "Values as in the file.");
    assert_contains(&each_district, "Showing the lines with the largest values: 6 of 8.");

    // Districts 1 to 7 sum to 728. In 2023 the last one's 107 is withheld, which leaves 621.
    let query = "lang=en&_how=sum&Omr%C3%A5de__differs=Del+0";
    let sums = get_page(&node, &format!("/dataset/{id}/table?{query}")).await;
    assert_contains_all(&sums, &["Sum of Antal by År", "Selection: Område ≠ Del 0.", ">728<"]);
    assert_contains_all(&sums, &["missing values: 1.", "Incomplete sums: 2023.", ">621<"]);

    // The chart's downloads keep the filter and the remark.
    let file = address_of("antal.csv");
    let image_link =
        format!("/dataset/{id}/chart.png?lang=en&amp;_file={file}&amp;Omr%C3%A5de__differs=Del");
    assert_contains(&sums, &image_link);
    let numbers = get_page(&node, &format!("/dataset/{id}/chart.csv?{query}")).await;
    assert_contains(&numbers, "2023,621,Sum of Antal (incomplete sum)");
}

#[tokio::test]
async fn a_table_without_a_default_chart_offers_to_make_one() {
    let node = node_with_catalogues();
    let two_rows_per_place = "Plats;Halt\nÅviken;10\nÅviken;20\nAlsjön;30\nAlsjön;45\n";
    let id = share(&node, "halt.csv", two_rows_per_place).await.summary.id;
    let table = format!("/dataset/{id}/table?lang=en");

    let page = get(&node, &table).await.text();
    assert_contains(&page, "Make a chart");
    assert_lacks(&page, "<figure");
    let image = get(&node, &format!("/dataset/{id}/chart.svg")).await;
    assert_eq!(image.status, StatusCode::NOT_FOUND);

    let without_aggregate = get(&node, &format!("{table}&_measure=Halt&_along=Plats")).await;
    assert_contains(&without_aggregate.text(), "This choice gives no chart.");

    let with_mean = get(&node, &format!("{table}&_measure=Halt&_along=Plats&_how=mean")).await;
    assert_contains_all(&with_mean.text(), &["Mean of Halt by Plats", ">37.5<"]);
}

#[tokio::test]
async fn an_image_shows_the_requested_edition_with_its_source() {
    let node = node_with_catalogues();
    let old_csv = eight_districts_counting_from(100);
    let new_csv = eight_districts_counting_from(200);
    share(&node, "antal.csv", &old_csv).await;
    let dataset = share(&node, "antal.csv", &new_csv).await.summary;
    let chart = format!("/dataset/{}/chart.svg?lang=sv&_along=Omr%C3%A5de", dataset.id);

    let newest = get(&node, &chart).await;
    assert_is_svg_attachment(&newest, "antal.svg");
    let text = visible_text(&newest);
    assert_contains(&text, "207 Del 7");
    assert_contains_all(&text, &["Antal efter Område", "Värden som i filen. Urval: År = 2024."]);
    assert_contains_all(&text, &[&dataset.agency_name, "Utgåva: "]);
    assert_lacks(&text, &file_id(&new_csv).short());

    let older = get(&node, &format!("{chart}&_edition={}", file_id(&old_csv))).await;
    assert_contains(&visible_text(&older), "107 Del 7");

    let unknown_column = get(&node, &format!("{chart}&Ort=Provby")).await;
    assert_eq!(unknown_column.status, StatusCode::BAD_REQUEST);
}

fn visible_text(image: &Answer) -> String {
    parse(&image.text()).1
}

#[track_caller]
fn assert_is_svg_attachment(image: &Answer, name: &str) {
    let disposition = format!("attachment; filename=\"{name}\"; filename*=UTF-8''{name}");
    assert_eq!(image.header("content-type"), "image/svg+xml; charset=utf-8");
    assert_eq!(image.header("content-disposition"), disposition);
}

#[tokio::test]
async fn an_image_shows_the_title_and_mandatory_note_of_a_px_file_as_plain_text() {
    let node = node_with_catalogues();
    let px_file = r#"CHARSET="ANSI";
MATRIX="F1";
CONTENTS="Moves <script>&";
UNITS="persons";
HEADING="year";
VALUES("year")="2022","2023","2024";
NOTEX="The method changed in 2023.";
DATA=
9 8 7;
"#;
    let id = share(&node, "moves.px", px_file).await.summary.id;

    let svg = get(&node, &format!("/dataset/{id}/chart.svg?lang=en")).await.text();

    let (elements, text) = parse(&svg);
    assert_contains(&text, "Moves <script>& (persons) by year");
    assert_contains(&text, "The method changed in 2023.");
    let harmless = ["svg", "title", "desc", "rect", "text", "path", "g"];
    assert!(elements.iter().all(|name| harmless.contains(&name.as_str())), "{elements:?}");
}
