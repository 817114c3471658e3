//! The signed-in pages show no RDF term, route, status code or command outside folded details, and
//! no English on a Swedish page.

use dela_catalogue::check::plain::{Medium, PlainFinding};
use dela_catalogue::language::Language;
use dela_protocol::api::Finding;

use super::{Browser, bicycle_dataset_form, hidden_field};
use crate::http::fixture::{Node, OTHER};
use crate::http::short_form::unfolded;
use crate::http::site::Site;
use crate::http::{Answer, find_dataset_id};

const TECHNICAL: [&str; 14] = [
    "dcterms:", "dcat:", "foaf:", "vcard:", "xsd:", "IRI", "urn:", "/share/", "/api/", "/metrics",
    "HTTP ", "`", " --", ".toml",
];

/// `dela` and `delad` are also Swedish words, so commands are recognised by their subcommands.
const SUBCOMMANDS: [&str; 14] = [
    "backup",
    "config",
    "doctor",
    "federation",
    "import",
    "links",
    "peers",
    "publish",
    "put",
    "recovery",
    "replicas",
    "sources",
    "trash",
    "withdraw",
];

const STATUS_CODES: [&str; 8] = ["303", "400", "401", "403", "404", "410", "422", "503"];
const ENGLISH: [&str; 8] = ["the", "not", "and", "of", "with", "cannot", "has", "returned"];

/// Fails if the visible text of a page is technical, or lacks one of the expected texts.
fn assert_plain(language: &str, page: &Answer, expected: &[[&str; 2]]) {
    let shown = unfolded(&page.text());
    let (_, main) = shown.split_once("<main").expect("the page has a main part");
    let parts = main.split("</main>").next().unwrap().split('<');
    let text = parts.filter_map(|part| Some(part.split_once('>')?.1)).collect::<Vec<_>>().join(" ");
    let words: Vec<&str> =
        text.split_whitespace().map(|word| word.trim_matches(['.', ',', ':'])).collect();
    for mark in TECHNICAL {
        assert!(!text.contains(mark), "{mark} is visible in: {text}");
    }
    for pair in words.windows(2) {
        let is_command = ["dela", "delad"].contains(&pair[0]) && SUBCOMMANDS.contains(&pair[1]);
        let is_english = language == "sv" && ENGLISH.contains(&pair[1]);
        let is_status = STATUS_CODES.contains(&pair[1]);
        assert!(!is_command && !is_english && !is_status, "{pair:?} is visible in: {text}");
    }
    for texts in expected {
        let wanted = texts[usize::from(language == "en")];
        assert!(text.contains(wanted), "{wanted} is missing from: {text}");
    }
}

/// Checks a page with every fold open except the technical details.
fn check(language: &str, mut page: Answer, expected: &[[&str; 2]]) {
    let opened = page.text().replace("<details", "<details open");
    page.body = opened.replace(" open class=\"technical\"", " class=\"technical\"").into();
    assert_plain(language, &page, expected);
}

/// Checks the error pages of imports. `missing` is a URL that responds with 404.
async fn failing_imports(browser: &Browser<'_>, language: &str, missing: &str) {
    let cells = "Titel;Beskrivning;Licens\nSkolor;Alla skolor;fri\n;Namnlös;CC0\n";
    let row = ["Rad 2, kolumn C (Licens)", "Row 2, column C (Licens)"];
    for (name, content, expected) in [
        ("a.ttl", "<a> <b> .", &[["Felet finns på rad 1", "The error is on line 1"]][..]),
        (
            "a.csv",
            cells,
            &[row, ["Licensen är okänd", "is unknown"], ["Titeln saknas", "is missing"]],
        ),
        ("b.csv", "Bad;Besök\nÅviken;120\nAlsjön;45\n", &[["tabell med data", "table of data"]]),
    ] {
        let page = browser.follow(&browser.import(language, name, content).await).await;
        assert!(page.text().contains("<div lang=\"en\">"), "the parser's message is kept");
        check(language, page, expected);
    }
    let path = format!("/share/import/address?lang={language}");
    let page = browser.follow(&browser.post(&path, &[("address", missing)]).await).await;
    check(language, page, &[["ingenting på adressen", "nothing at this address"]]);
}

/// Checks the forms for datasets, files and notes, with and without mistakes.
async fn forms(node: &Node, browser: &Browser<'_>, language: &str) {
    let post = async |path: &str, fields: &[(&str, &str)]| {
        browser.post(&format!("{path}?lang={language}"), fields).await
    };
    check(language, browser.follow(&post("/share/dataset", &[]).await).await, &[]);

    let sent = browser.begin_with_file("", "bad.csv", "Bad;Besök\nÅviken;120\n").await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("publisher_"));
    fields.extend([("draft", draft.as_str()), ("high_value", "c_ac64a52d")]);
    check(language, browser.follow(&post("/share/dataset", &fields).await).await, &[]);

    fields.retain(|(name, _)| *name != "draft");
    let preview = browser.follow(&post("/share/dataset", &fields).await).await;
    check(language, preview, &[["saknar organisationsnummer", "has no organisation number"]]);

    let id = find_dataset_id(node, "realtid").await;
    let edited = format!("/share/dataset?draft={draft}");
    for path in [
        edited,
        format!("/share/files/review?draft={draft}&view=layout"),
        format!("/share/files/review?draft={draft}&view=column-1"),
        format!("/share/dataset?of={id}"),
        format!("/share/files?dataset={id}"),
        format!("/share/withdraw?id={id}"),
    ] {
        check(language, browser.get(&format!("{path}&lang={language}")).await, &[]);
    }

    for (fields, expected) in [
        ([("title", ""), ("text", "Hej")], ["Skriv en rubrik", "Enter a title"]),
        ([("title", "Isar"), ("page", "ingen")], ["Skriv en webbadress", "Enter a web address"]),
        ([("title", "Isar"), ("about", "okänt")], ["Kontrollera datamängden", "Check the dataset"]),
    ] {
        check(language, post("/share/note", &fields).await, &[expected]);
    }
}

#[tokio::test]
async fn technical_text_is_folded_on_every_page_in_both_languages() {
    let (node, _confirms) = crate::http::replicas::start();
    let site = Site::start();
    let browser = Browser::sign_in(&node).await;

    let missing = site.address("/missing");
    let source = [("address", missing.as_str()), ("every", "360"), ("grace", "72")];
    browser.post("/share/sources", &source).await;
    let id = node.keeper.sources().list()[0].id.clone();
    node.keeper.run(&id, false).await.unwrap();

    let dataset = find_dataset_id(&node, "badplatser").await;
    browser.send_file(&dataset, "djup.csv", "Namn;Djup\nAlsjön;12\n").await;
    browser.post("/share/files/share", &[("dataset", &dataset)]).await;
    browser.post("/share/links", &[("is_on", "yes")]).await;

    for language in ["sv", "en"] {
        let ask_it = ["IT-avdelningen", "IT department"];
        for (path, expected) in [
            ("sources", &[["ingenting på adressen", "nothing at this address"]][..]),
            ("health", &[ask_it, ["aldrig säkerhetskopierats", "never been backed up"]]),
            ("datasets", &[]),
            ("dataset", &[]),
            ("import", &[]),
            ("links", &[]),
            ("trash", &[]),
            ("replicas", &[]),
            ("replicas/copies", &[]),
            ("notes", &[]),
            ("note", &[]),
            ("specifications", &[]),
            ("specifications/draft", &[]),
        ] {
            let page = browser.get(&format!("/share/{path}?lang={language}")).await;
            assert_eq!(page.status, 200, "{path}");
            check(language, page, expected);
        }
        forms(&node, &browser, language).await;
        failing_imports(&browser, language, &missing).await;
    }

    for language in ["sv", "en"] {
        let catalogue = OTHER.replace(".example", &format!(".{language}.example"));
        let difference = browser.follow(&browser.import(language, "a.ttl", &catalogue).await).await;
        assert!(difference.text().contains("dcterms:"), "a data steward still gets the terms");
        check(language, difference, &[]);
        let path = format!("/share/import/do?lang={language}");
        let done = browser.post(&path, &[("keep", "yes")]).await;
        check(language, browser.follow(&done).await, &[["Klart", "Done"]]);
    }
}

#[test]
fn a_finding_keeps_its_plain_parts() {
    let general = "a technical detail of the description needs attention";
    for (text, on_page, at_terminal) in [
        ("delar in efter typ: stat, region", None, None),
        ("klockan 12:30, börja med https://", None, None),
        ("run `delad backup FILE`", Some(general), None),
        ("lägg till dcterms:identifier", Some(general), Some(general)),
        ("the contact has no IRI", Some(general), Some(general)),
        ("an odd publisher: urn:dela:agency:7", Some("an odd publisher"), Some("an odd publisher")),
        ("an odd licence: https://a.example/", Some("an odd licence"), Some("an odd licence")),
    ] {
        let finding: Finding = serde_json::from_value(serde_json::json!({
            "severity": "error", "rule": "", "subject": "", "path": "dcterms:license",
            "message": text, "why": text, "remedy": text,
        }))
        .unwrap();
        for (medium, reworded) in [(Medium::Page, on_page), (Medium::Terminal, at_terminal)] {
            let plain = PlainFinding::new(&finding, Language::English, medium);
            let rest = if reworded.is_some() { "" } else { text };
            assert_eq!(
                [plain.message, plain.why, plain.remedy],
                [reworded.unwrap_or(text), rest, rest]
            );
        }
    }
}
