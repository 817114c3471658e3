//! XSS tests: a malicious catalogue must be displayed as plain text, whatever it contains.

use super::driver::{Browser, DESK};
use super::site::Site;
use crate::outcome::assert_contains_all;

/// Markup that would run, load a resource or break out of its element unless it is escaped. It also
/// has control characters and a right-to-left override.
const BAIT: &str = "<script>window.hit=1</script>\\\"'><img src=x onerror=window.hit=1>\
                    <svg onload=window.hit=1>{{7*7}}&lt;b&gt;<style>*{display:none}</style>\
                    \\u0007\\u009B\\u202Eomvänt</textarea></title><iframe src=//x.example>";

/// Returns a catalogue with [`BAIT`] in every text and a `javascript:` URL in every link.
fn catalogue_with_markup_in_every_field() -> String {
    let text = |language: &str| format!("\"{BAIT}\"{language}");
    let address = "<javascript:window.hit=1>";
    format!(
        r#"@prefix dcat: <http://www.w3.org/ns/dcat#> . @prefix dcterms: <http://purl.org/dc/terms/> .
@prefix foaf: <http://xmlns.com/foaf/0.1/> . @prefix vcard: <http://www.w3.org/2006/vcard/ns#> .
@prefix adms: <http://www.w3.org/ns/adms#> . @prefix locn: <http://www.w3.org/ns/locn#> .
@prefix skos: <http://www.w3.org/2004/02/skos/core#> .
<https://ond.example/katalog> a dcat:Catalog ; dcterms:title {sv} ; dcterms:description {sv} ;
  dcterms:publisher <https://ond.example/> ; dcat:dataset <https://ond.example/d> .
<https://ond.example/d> a dcat:Dataset ; dcterms:title {sv}, {en} ; dcterms:description {sv}, {en} ;
  dcat:keyword {sv}, {en} ; dcterms:identifier {plain} ; dcterms:issued {plain} ;
  dcterms:modified {plain} ; dcterms:license {plain} ; dcterms:accessRights {plain} ;
  dcterms:accrualPeriodicity {plain} ; dcterms:language {plain} ; dcat:theme {address} ;
  dcat:landingPage {address} ; dcterms:conformsTo {address} ; adms:versionNotes {sv} ;
  dcterms:spatial [ a dcterms:Location ; skos:prefLabel {sv} ; locn:geometry {plain} ;
    dcat:bbox "POLYGON((17 59, 18 60, 17 59))" ] ;
  dcterms:temporal [ a dcterms:PeriodOfTime ; dcat:startDate {plain} ; dcat:endDate {plain} ] ;
  dcterms:publisher <https://ond.example/> ;
  dcat:contactPoint [ a vcard:Organization ; vcard:fn {plain} ; vcard:hasEmail {address} ;
    vcard:hasTelephone {plain} ; vcard:hasURL {address} ] ;
  dcat:distribution [ a dcat:Distribution ; dcterms:title {sv} ; dcterms:description {sv} ;
    dcat:accessURL {address} ; dcat:downloadURL {address} ; dcterms:format {plain} ;
    dcat:mediaType {plain} ; dcterms:license {plain} ; dcat:byteSize {plain} ] .
<https://ond.example/> a foaf:Organization ; foaf:name {sv} ; foaf:homepage {address} .
"#,
        sv = text("@sv"),
        en = text("@en"),
        plain = text(""),
    )
}

#[test]
fn agencies_text_is_escaped_and_never_runs() {
    let site = Site::with_catalogue(&catalogue_with_markup_in_every_field());
    let browser = Browser::launch(DESK);
    let dataset_page = format!("/dataset/{}", site.first_hit_for("omvänt"));

    for path in [
        "/",
        "/search?q=script",
        "/search?q=%3Cscript%3Ewindow.hit%3D1%3C%2Fscript%3E&theme=%22%3E%3Cscript%3E",
        &dataset_page,
        &format!("{dataset_page}?lang=en"),
        "/agencies",
        &format!("/agency/{}", site.publisher.agency_id()),
        "/federation",
        "/insight",
        "/quality",
        "/%3Cscript%3E",
    ] {
        browser.open(&site.publisher, path);
        assert_no_markup_was_injected(&browser, path);
    }

    browser.open(&site.publisher, &dataset_page);
    let shown = browser.text("main");
    let markup =
        ["<script>window.hit=1</script>", "{{7*7}}", "&lt;b&gt;", "<iframe src=//x.example>"];
    assert_contains_all(&shown, &markup);
    assert!(!shown.contains(is_control_or_direction_override), "{shown:?}");
}

fn assert_no_markup_was_injected(browser: &Browser, path: &str) {
    assert_eq!(browser.run("return window.hit === undefined", &[]), true, "{path}: something ran");

    // Only the site's own script and its structured data may match.
    let foreign = "return [...document.querySelectorAll('script, iframe, img, style, [onerror], \
                   [onload], [style], a[href^=\"javascript:\" i]')].map(e => e.outerHTML)
                   .filter(h => !/^<script (src=\"\\/script.js\\?|type=\"application\\/ld\\+json\")/.test(h))";
    let foreign = browser.run(foreign, &[]);
    assert_eq!(foreign.as_array().map(Vec::len), Some(0), "{path}: {foreign}");

    // The console reports an expected 404 page as an error.
    let mut messages = browser.console();
    messages.retain(|message| !message.contains("status of 404"));
    assert!(messages.is_empty(), "{path}: {messages:?}");
}

fn is_control_or_direction_override(character: char) -> bool {
    character.is_control() && character != '\n' || ('\u{202a}'..='\u{202e}').contains(&character)
}
