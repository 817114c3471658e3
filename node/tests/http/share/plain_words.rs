//! The signed-in pages show no RDF term, route, status code or command outside folded details, and
//! no English on a Swedish page.

use dela_catalogue::check::plain::{Medium, PlainFinding};
use dela_catalogue::language::Language;
use dela_protocol::api::Finding;
use serde_json::json;

use super::imports::harvest_now;
use super::{Browser, bicycle_dataset_form, hidden_field};
use crate::http::fixture::{Node, OTHER};
use crate::http::replicas::node_with_replica_service;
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
fn assert_visible_text_is_plain(language: &str, page: &Answer, expected: &[[&str; 2]]) {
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
fn assert_plain_page(language: &str, mut page: Answer, expected: &[[&str; 2]]) {
    let opened = page.text().replace("<details", "<details open");
    page.body = opened.replace(" open class=\"technical\"", " class=\"technical\"").into();
    assert_visible_text_is_plain(language, &page, expected);
}

/// Checks the error pages of imports. `missing` is a URL that responds with 404.
async fn assert_import_errors_are_plain(browser: &Browser<'_>, language: &str, missing: &str) {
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
        assert_plain_page(language, page, expected);
    }
    let path = format!("/share/import/address?lang={language}");
    let page = browser.follow(&browser.post(&path, &[("address", missing)]).await).await;
    assert_plain_page(language, page, &[["ingenting på adressen", "nothing at this address"]]);
}

/// Checks the forms for datasets, files and notes, with and without mistakes.
async fn assert_forms_are_plain(node: &Node, browser: &Browser<'_>, language: &str) {
    let post = async |path: &str, fields: &[(&str, &str)]| {
        browser.post(&format!("{path}?lang={language}"), fields).await
    };
    assert_plain_page(language, browser.follow(&post("/share/dataset", &[]).await).await, &[]);

    let sent = browser.begin_with_file("", "bad.csv", "Bad;Besök\nÅviken;120\n").await;
    let draft = hidden_field(&browser.follow(&sent).await.text(), "draft");
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| !name.starts_with("publisher_"));
    fields.extend([("draft", draft.as_str()), ("high_value", "c_ac64a52d")]);
    assert_plain_page(language, browser.follow(&post("/share/dataset", &fields).await).await, &[]);

    fields.retain(|(name, _)| *name != "draft");
    let preview = browser.follow(&post("/share/dataset", &fields).await).await;
    assert_plain_page(
        language,
        preview,
        &[["saknar organisationsnummer", "has no organisation number"]],
    );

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
        assert_plain_page(language, browser.get(&format!("{path}&lang={language}")).await, &[]);
    }

    for (fields, expected) in [
        ([("title", ""), ("text", "Hej")], ["Skriv en rubrik", "Enter a title"]),
        ([("title", "Isar"), ("page", "ingen")], ["Skriv en webbadress", "Enter a web address"]),
        ([("title", "Isar"), ("about", "okänt")], ["Kontrollera datamängden", "Check the dataset"]),
    ] {
        assert_plain_page(language, post("/share/note", &fields).await, &[expected]);
    }
}

/// Checks the staff pages that need no parameters.
async fn assert_staff_pages_are_plain(browser: &Browser<'_>, language: &str) {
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
        assert_plain_page(language, page, expected);
    }
}

/// Imports further datasets, and checks the preview and the report.
async fn assert_successful_import_is_plain(browser: &Browser<'_>, language: &str) {
    let catalogue = OTHER.replace(".example", &format!(".{language}.example"));
    let preview = browser.follow(&browser.import(language, "a.ttl", &catalogue).await).await;
    assert!(preview.text().contains("dcterms:"), "a data steward still gets the terms");
    assert_plain_page(language, preview, &[]);

    let done = browser.post(&format!("/share/import/do?lang={language}"), &[("keep", "yes")]).await;
    assert_plain_page(language, browser.follow(&done).await, &[["Klart", "Done"]]);
}

async fn add_and_harvest_source(node: &Node, browser: &Browser<'_>, address: &str) {
    browser
        .post("/share/sources", &[("address", address), ("every", "360"), ("grace", "72")])
        .await;
    harvest_now(node, address).await;
}

#[tokio::test]
async fn technical_text_is_folded_on_every_page_in_both_languages() {
    // A failing source, a shared file and link checking give the pages something to report.
    let node = node_with_replica_service();
    let browser = Browser::sign_in(&node).await;
    let site = Site::start();
    let missing_url = site.address("/missing");
    add_and_harvest_source(&node, &browser, &missing_url).await;
    let dataset = find_dataset_id(&node, "badplatser").await;
    browser.send_file(&dataset, "djup.csv", "Namn;Djup\nAlsjön;12\n").await;
    browser.post("/share/files/share", &[("dataset", &dataset)]).await;
    browser.post("/share/links", &[("is_on", "yes")]).await;

    for language in ["sv", "en"] {
        assert_staff_pages_are_plain(&browser, language).await;
        assert_forms_are_plain(&node, &browser, language).await;
        assert_import_errors_are_plain(&browser, language, &missing_url).await;
    }

    // These come last, since they change the catalogue.
    assert_successful_import_is_plain(&browser, "sv").await;
    assert_successful_import_is_plain(&browser, "en").await;
}

const GENERAL_MESSAGE: &str = "a technical detail of the description needs attention";

/// Returns the message, the reason and the remedy that are shown of a finding with `text` in each.
fn message_why_and_remedy(text: &str, medium: Medium) -> [String; 3] {
    let finding: Finding = serde_json::from_value(json!({
        "severity": "error", "rule": "", "subject": "", "path": "dcterms:license",
        "message": text, "why": text, "remedy": text,
    }))
    .unwrap();
    let plain = PlainFinding::new(&finding, Language::English, medium);
    [plain.message, plain.why, plain.remedy].map(str::to_owned)
}

#[test]
fn a_finding_in_plain_words_is_shown_unchanged_despite_its_colons() {
    for text in ["delar in efter typ: stat, region", "klockan 12:30, börja med https://"] {
        assert_eq!(message_why_and_remedy(text, Medium::Page), [text, text, text]);
        assert_eq!(message_why_and_remedy(text, Medium::Terminal), [text, text, text]);
    }
}

#[test]
fn a_finding_with_a_command_is_shown_only_at_a_terminal() {
    let text = "run `delad backup FILE`";

    assert_eq!(message_why_and_remedy(text, Medium::Page), [GENERAL_MESSAGE, "", ""]);
    assert_eq!(message_why_and_remedy(text, Medium::Terminal), [text, text, text]);
}

#[test]
fn a_finding_with_an_rdf_term_gets_a_general_message() {
    for text in ["lägg till dcterms:identifier", "the contact has no IRI"] {
        assert_eq!(message_why_and_remedy(text, Medium::Page), [GENERAL_MESSAGE, "", ""]);
        assert_eq!(message_why_and_remedy(text, Medium::Terminal), [GENERAL_MESSAGE, "", ""]);
    }
}

#[test]
fn a_finding_that_ends_in_an_iri_keeps_the_words_before_it() {
    for (text, message) in [
        ("an odd publisher: urn:dela:agency:7", "an odd publisher"),
        ("an odd licence: https://a.example/", "an odd licence"),
    ] {
        assert_eq!(message_why_and_remedy(text, Medium::Page), [message, "", ""]);
        assert_eq!(message_why_and_remedy(text, Medium::Terminal), [message, "", ""]);
    }
}
