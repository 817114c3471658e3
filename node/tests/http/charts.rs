//! Charts of tables: their captions on the page, and their download as images.

use std::fmt::Write as _;

use axum::http::StatusCode;
use dela_protocol::api::{DatasetView, SearchPage};
use quick_xml::events::Event;

use super::fixture::{Node, node_with_catalogues};
use super::requests::assert_contains_all;
use super::{get, send_as_operator};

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
fn districts(base: u32) -> String {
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
async fn a_caption_names_the_operation_the_filters_and_the_omissions() {
    let node = node_with_catalogues();
    let id = share(&node, "antal.csv", &districts(100)).await.summary.id;
    let table = format!("/dataset/{id}/table?lang=en");
    let page = get(&node, &format!("{table}&_how=each")).await.text();
    assert_contains_all(
        &page,
        &[
            "Antal by År and Område",
            "Values as in the file.",
            "Showing the lines with the largest values: 6 of 8.",
        ],
    );

    // Districts 1 to 7 sum to 728. In 2023 the last one's 107 is withheld, which leaves 621.
    let page = get(&node, &format!("{table}&_how=sum&Omr%C3%A5de__differs=Del+0")).await.text();
    let address = crate::http::requests::address_of("antal.csv");
    let link =
        format!("/dataset/{id}/chart.png?lang=en&amp;_file={address}&amp;Omr%C3%A5de__differs=Del");
    assert_contains_all(
        &page,
        &["Sum of Antal by År", "Selection: Område ≠ Del 0.", ">728<", &link],
    );
    assert_contains_all(&page, &["missing values: 1.", "Incomplete sums: 2023.", ">621<"]);
    let numbers = format!("/dataset/{id}/chart.csv?lang=en&_how=sum&Omr%C3%A5de__differs=Del+0");
    assert_contains_all(
        &get(&node, &numbers).await.text(),
        &["2023,621,Sum of Antal (incomplete sum)"],
    );
}

#[tokio::test]
async fn a_table_without_a_default_chart_offers_to_make_one() {
    let node = node_with_catalogues();
    let file = "Plats;Halt\nÅviken;10\nÅviken;20\nAlsjön;30\nAlsjön;45\n";
    let id = share(&node, "halt.csv", file).await.summary.id;
    let table = format!("/dataset/{id}/table?lang=en");
    let page = get(&node, &table).await.text();
    assert!(page.contains("Make a chart") && !page.contains("<figure"), "{page}");
    let image = get(&node, &format!("/dataset/{id}/chart.svg")).await;
    assert_eq!(image.status, StatusCode::NOT_FOUND);

    // Each place has two rows, so a chart needs a way to combine them.
    let chosen = format!("{table}&_measure=Halt&_along=Plats");
    assert_contains_all(&get(&node, &chosen).await.text(), &["This choice gives no chart."]);
    let page = get(&node, &format!("{chosen}&_how=mean")).await.text();
    assert_contains_all(&page, &["Mean of Halt by Plats", ">37.5<"]);
}

#[tokio::test]
async fn an_image_names_its_source_and_edition() {
    let node = node_with_catalogues();
    let first = share(&node, "antal.csv", &districts(100)).await.files[0].editions[0].file;
    let view = share(&node, "antal.csv", &districts(200)).await;
    let newest = view.files[0].newest().unwrap().file;
    let path = format!("/dataset/{}/chart.svg?lang=sv&_along=Omr%C3%A5de", view.summary.id);

    let image = get(&node, &path).await;
    assert_eq!(image.header("content-type"), "image/svg+xml; charset=utf-8");
    assert_eq!(
        image.header("content-disposition"),
        "attachment; filename=\"antal.svg\"; filename*=UTF-8''antal.svg"
    );
    let (_, text) = parse(&image.text());
    assert_contains_all(
        &text,
        // In the newest edition, district 7 has 200 + 7.
        &["Antal efter Område", "Värden som i filen. Urval: År = 2024.", "207 Del 7"],
    );
    assert_contains_all(&text, &[&view.summary.agency_name, "Utgåva: "]);
    assert!(!text.contains(&newest.short()), "{text}");

    let (_, text) = parse(&get(&node, &format!("{path}&_edition={first}")).await.text());
    assert_contains_all(&text, &["107 Del 7"]);
    let unknown = get(&node, &format!("{path}&Ort=Provby")).await;
    assert_eq!(unknown.status, StatusCode::BAD_REQUEST);
}

#[tokio::test]
async fn an_image_has_the_mandatory_notes_and_keeps_text_as_text() {
    let node = node_with_catalogues();
    let file = "CHARSET=\"ANSI\";\nMATRIX=\"F1\";\nCONTENTS=\"Moves <script>&\";\nUNITS=\"persons\";\n\
        HEADING=\"year\";\nVALUES(\"year\")=\"2022\",\"2023\",\"2024\";\n\
        NOTEX=\"The method changed in 2023.\";\nDATA=\n9 8 7;\n";
    let id = share(&node, "moves.px", file).await.summary.id;
    let image = get(&node, &format!("/dataset/{id}/chart.svg?lang=en")).await.text();
    let (elements, text) = parse(&image);
    assert_contains_all(
        &text,
        &["Moves <script>& (persons) by year", "The method changed in 2023."],
    );
    let known = ["svg", "title", "desc", "rect", "text", "path", "g"];
    assert!(elements.iter().all(|name| known.contains(&name.as_str())), "{elements:?}");
}
