//! The signed-in part of the web UI: sessions, forms and access control.

mod imports;
mod plain_words;

use core::time::Duration;
use std::sync::Arc;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};
use dela_node::http::ClientAddress;
use dela_node::publish::postponed::UNDO_WITHIN;
use dela_protocol::api::SearchPage;
use dela_protocol::time::Timestamp;
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

use super::fixture::{Node, OWN, TOKEN, empty_node, node_with_catalogues, node_with_public_url};
use super::sources::corpus;
use super::{Answer, find_dataset_id, get, send};

/// A browser that keeps a cookie and reads forms.
pub(super) struct Browser<'a> {
    node: &'a Node,
    cookie: String,
}

/// Encodes fields as the body of a form.
pub(super) fn encode_form(pairs: &[(&str, &str)]) -> String {
    let escape = |text: &str| {
        let byte = |byte: u8| match byte {
            b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' | b'.' | b'-' | b'_' => {
                char::from(byte).to_string()
            }
            other => format!("%{other:02X}"),
        };
        text.bytes().map(byte).collect::<String>()
    };
    let pairs = pairs.iter().map(|(name, value)| format!("{}={}", escape(name), escape(value)));
    pairs.collect::<Vec<_>>().join("&")
}

pub(super) fn post(path: &str) -> axum::http::request::Builder {
    Request::post(path)
        .header(header::CONTENT_TYPE, "application/x-www-form-urlencoded")
        .header(header::HOST, "localhost:4800")
}

impl<'a> Browser<'a> {
    /// Signs in with the operator's token.
    pub(super) async fn sign_in(node: &'a Node) -> Self {
        Self::sign_in_with(node, TOKEN).await
    }

    /// Signs in with another token.
    pub(super) async fn sign_in_with(node: &'a Node, token: &str) -> Self {
        let pairs = [("token", token), ("to", "/share/datasets?q=luft")];
        let request = post("/share/sign-in?lang=sv").body(encode_form(&pairs).into()).unwrap();
        let answer = send(&node.router, request).await;
        assert_eq!(answer.status, StatusCode::SEE_OTHER, "{}", answer.text());
        assert_eq!(answer.header("location"), "/share/datasets?q=luft&lang=sv");
        assert_eq!(answer.header("cache-control"), "no-store");
        let cookie = answer.header("set-cookie").to_owned();
        assert!(cookie.ends_with("; HttpOnly; SameSite=Strict; Path=/"), "{cookie}");
        assert!(!cookie.contains(token));
        Self { node, cookie: cookie.split(';').next().unwrap().to_owned() }
    }

    pub(super) async fn get(&self, path: &str) -> Answer {
        let request = Request::get(path).header(header::COOKIE, &self.cookie);
        send(&self.node.router, request.body(Body::empty()).unwrap()).await
    }

    /// Returns the CSRF token of this session's forms.
    async fn secret(&self) -> String {
        let page = self.get("/share").await.text();
        let (_, rest) = page.split_once("name=\"secret\" value=\"").expect("the page has a form");
        rest.split('"').next().unwrap().to_owned()
    }

    /// Submits a form with the session's CSRF token.
    pub(super) async fn post(&self, path: &str, pairs: &[(&str, &str)]) -> Answer {
        let secret = self.secret().await;
        let mut all = vec![("secret", secret.as_str())];
        all.extend_from_slice(pairs);
        self.post_bare(path, &all, &[]).await
    }

    /// Sends exactly these fields and headers.
    pub(super) async fn post_bare(
        &self,
        path: &str,
        pairs: &[(&str, &str)],
        headers: &[(&str, &str)],
    ) -> Answer {
        let mut request = post(path).header(header::COOKIE, &self.cookie);
        for (name, value) in headers {
            request = request.header(*name, *value);
        }
        send(&self.node.router, request.body(encode_form(pairs).into()).unwrap()).await
    }

    /// Uploads a catalogue for import, on the page in this language.
    pub(super) async fn import(&self, language: &str, name: &str, content: &str) -> Answer {
        let secret = self.secret().await;
        let path = format!("/share/import/file?lang={language}");
        self.send_with(&path, &[("secret", &secret)], (name, content)).await
    }

    /// Uploads a catalogue for import, with this CSRF token.
    async fn upload(&self, secret: &str, name: &str, content: &str) -> Answer {
        let fields = [("secret", secret)];
        self.send_with("/share/import/file?lang=en", &fields, (name, content)).await
    }

    /// Uploads a file to a dataset.
    pub(super) async fn send_file(&self, dataset: &str, name: &str, content: &str) -> Answer {
        let secret = self.secret().await;
        let fields = [("secret", secret.as_str()), ("dataset", dataset)];
        self.send_with("/share/files/send?lang=en", &fields, (name, content)).await
    }

    /// Uploads a file to start a new dataset, or to replace the file of a draft.
    pub(super) async fn begin_with_file(&self, draft: &str, name: &str, content: &str) -> Answer {
        let secret = self.secret().await;
        let fields = [("secret", secret.as_str()), ("draft", draft)];
        self.send_with("/share/files/send?lang=sv", &fields, (name, content)).await
    }

    /// Sends a form with several files, each as the name of its field and its content.
    pub(super) async fn send_files(
        &self,
        path: &str,
        fields: &[(&str, &str)],
        files: &[(&str, &str)],
    ) -> Answer {
        let secret = self.secret().await;
        let files: Vec<_> = files.iter().map(|(field, text)| (*field, "chosen", *text)).collect();
        self.send_parts(path, &[&[("secret", secret.as_str())], fields].concat(), &files).await
    }

    async fn send_with(
        &self,
        path: &str,
        fields: &[(&str, &str)],
        (name, content): (&str, &str),
    ) -> Answer {
        self.send_parts(path, fields, &[("file", name, content)]).await
    }

    async fn send_parts(
        &self,
        path: &str,
        fields: &[(&str, &str)],
        files: &[(&str, &str, &str)],
    ) -> Answer {
        let start = "--border\r\nContent-Disposition: form-data; name=";
        let fields =
            fields.iter().map(|(name, text)| format!("{start}\"{name}\"\r\n\r\n{text}\r\n"));
        let files = files.iter().map(|(field, name, content)| {
            format!(
                "{start}\"{field}\"; filename=\"{name}\"\r\n\
                 Content-Type: application/octet-stream\r\n\r\n{content}\r\n"
            )
        });
        let body = fields.chain(files).collect::<Vec<_>>().concat() + "--border--\r\n";
        let request = Request::post(path)
            .header(header::CONTENT_TYPE, "multipart/form-data; boundary=border")
            .header(header::COOKIE, &self.cookie);
        send(&self.node.router, request.body(body.into()).unwrap()).await
    }

    /// Sends the start of a file of a dataset, in a request that declares this length.
    pub(super) async fn announce_file(&self, dataset: &str, language: &str, length: u64) -> Answer {
        let part = "--border\r\nContent-Disposition: form-data; name=";
        let body = format!(
            "{part}\"secret\"\r\n\r\n{}\r\n{part}\"dataset\"\r\n\r\n{dataset}\r\n\
             {part}\"file\"; filename=\"a.csv\"\r\n\r\na;b\r\n--border--\r\n",
            self.secret().await
        );
        let request = Request::post(format!("/share/files/send?lang={language}"))
            .header(header::CONTENT_TYPE, "multipart/form-data; boundary=border")
            .header(header::CONTENT_LENGTH, length)
            .header(header::COOKIE, &self.cookie);
        send(&self.node.router, request.body(body.into()).unwrap()).await
    }

    /// Follows a redirect.
    pub(super) async fn follow(&self, answer: &Answer) -> Answer {
        assert_eq!(answer.status, StatusCode::SEE_OTHER, "{}", answer.text());
        let place = answer.header("location").split('#').next().unwrap().to_owned();
        self.get(&place).await
    }
}

/// Returns the value of a hidden field of a page.
pub(super) fn hidden_field(page: &str, name: &str) -> String {
    let (_, rest) = page.split_once(&format!("name=\"{name}\" value=\"")).expect("the field");
    rest.split('"').next().unwrap().to_owned()
}

/// Returns the fields of a valid dataset form about counted bicycles, with its preview button.
pub(super) fn bicycle_dataset_form() -> Vec<(&'static str, &'static str)> {
    vec![
        ("title_sv", "Räknade cyklar"),
        ("description_sv", "Antal cyklar per dygn <b>\"nära\"</b> torget."),
        ("keywords_sv", "cykel, trafik"),
        ("themes", "TRAN"),
        ("licence", "CC0-1.0"),
        ("access_rights", "PUBLIC"),
        ("contact_name", "Gatukontoret"),
        ("contact_email", "gata@sjovik.example"),
        ("publisher_name", "Sjöviks kommun"),
        ("publisher_type", "LocalAuthority"),
        ("d0.access_url", "https://sjovik.example/cyklar.csv"),
        ("d0.format", "CSV"),
        ("do", "preview"),
    ]
}

#[tokio::test]
async fn only_the_token_signs_in_and_its_path_is_shown_only_locally() {
    let node = node_with_catalogues();
    let page = get(&node, "/share?lang=sv").await;
    assert_eq!(page.header("cache-control"), "no-store");
    assert!(page.text().contains("Fråga den som sköter webbplatsen"));
    assert!(!page.text().contains("/var/lib/dela/token"));

    let near = Request::get("/share?lang=en")
        .extension(ClientAddress("127.0.0.1:5000".parse().unwrap()))
        .body(Body::empty())
        .unwrap();
    assert!(send(&node.router, near).await.text().contains("/var/lib/dela/token"));

    let wrong = [("token", "hemligt")];
    let request = post("/share/sign-in?lang=sv").body(encode_form(&wrong).into()).unwrap();
    let answer = send(&node.router, request).await;
    assert_eq!(answer.status, StatusCode::FORBIDDEN);
    assert!(answer.text().contains("Nyckeln stämmer inte"));
    assert_eq!(answer.header("set-cookie"), "");
    assert!(!answer.text().contains("hemligt"));
    // Repeated failures are rate limited, and then even the right token has to wait.
    for _ in 0..20 {
        let request = post("/share/sign-in").body(encode_form(&wrong).into()).unwrap();
        send(&node.router, request).await;
    }
    let right = [("token", TOKEN)];
    let request = post("/share/sign-in").body(encode_form(&right).into()).unwrap();
    assert_eq!(send(&node.router, request).await.status, StatusCode::TOO_MANY_REQUESTS);
}

#[tokio::test]
async fn a_session_opens_the_page_and_not_the_api_and_ends_at_sign_out() {
    let node = node_with_catalogues();
    let away = get(&node, "/share/datasets?q=luft&lang=sv").await;
    assert_eq!(away.status, StatusCode::SEE_OTHER);
    assert_eq!(
        away.header("location"),
        "/share?to=%2Fshare%2Fdatasets%3Fq%3Dluft%26lang%3Dsv&lang=sv"
    );
    let browser = Browser::sign_in(&node).await;
    assert!(browser.get("/share?lang=sv").await.text().contains("Logga ut"));

    let id = find_dataset_id(&node, "badplatser").await;
    let request = Request::delete(format!("/api/v1/datasets/{id}"))
        .header(header::COOKIE, &browser.cookie)
        .body(Body::empty())
        .unwrap();
    assert_eq!(send(&node.router, request).await.status, StatusCode::UNAUTHORIZED);
    let request = Request::get("/api/v1/sources").header(header::COOKIE, &browser.cookie);
    let request = request.body(Body::empty()).unwrap();
    assert_eq!(send(&node.router, request).await.status, StatusCode::UNAUTHORIZED);

    let out = browser.post("/share/sign-out", &[]).await;
    assert!(out.header("set-cookie").contains("Max-Age=0"));
    assert!(browser.follow(&out).await.text().contains("name=\"token\""));
    assert_eq!(browser.get("/share/datasets").await.status, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn behind_a_proxy_the_cookie_goes_over_https_only() {
    let node = node_with_public_url("https://oppna.sjovik.example/data");
    let pairs = [("token", TOKEN)];
    let from = async |origin: &str| {
        let request = post("/share/sign-in").header("origin", origin);
        send(&node.router, request.body(encode_form(&pairs).into()).unwrap()).await
    };
    let answer = from("https://oppna.sjovik.example").await;
    assert_eq!(answer.status, StatusCode::SEE_OTHER, "{}", answer.text());
    assert!(answer.header("set-cookie").ends_with("; Path=/; Secure"));
    // An origin that only shares a prefix with the node's is another site.
    for origin in ["https://oppna.sjovik", "https://oppna.sjovik.example.evil.example", "https://"]
    {
        assert_eq!(from(origin).await.status, StatusCode::FORBIDDEN, "{origin}");
    }
}

#[tokio::test]
async fn signing_in_again_ends_the_previous_session() {
    let node = node_with_catalogues();
    let first = Browser::sign_in(&node).await;
    let request = post("/share/sign-in").header(header::COOKIE, &first.cookie);
    let again =
        send(&node.router, request.body(encode_form(&[("token", TOKEN)]).into()).unwrap()).await;
    assert_eq!(again.status, StatusCode::SEE_OTHER);
    assert_eq!(first.get("/share/datasets").await.status, StatusCode::SEE_OTHER);
}

#[tokio::test]
async fn forms_of_other_pages_change_nothing() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;
    let secret = browser.secret().await;
    let fields = [("id", id.as_str())];
    let with_secret = [("secret", secret.as_str()), ("id", id.as_str())];
    let wrong_secret = [("secret", "0"), ("id", id.as_str())];

    let refused = [
        browser.post_bare("/share/withdraw", &fields, &[]).await,
        browser.post_bare("/share/withdraw", &wrong_secret, &[]).await,
        browser
            .post_bare("/share/withdraw", &with_secret, &[("origin", "https://evil.example")])
            .await,
        browser.post_bare("/share/withdraw", &with_secret, &[("origin", "null")]).await,
        browser
            .post_bare("/share/withdraw", &with_secret, &[("origin", "http://localhost:9999")])
            .await,
        browser
            .post_bare("/share/withdraw", &with_secret, &[("sec-fetch-site", "cross-site")])
            .await,
        browser
            .post_bare("/share/withdraw", &with_secret, &[("sec-fetch-site", "same-site")])
            .await,
        browser.upload("0", "x.ttl", OWN).await,
    ];

    for answer in refused {
        assert_eq!(answer.status, StatusCode::FORBIDDEN, "{}", answer.text());
    }
    let status = async || get(&node, &format!("/api/v1/datasets/{id}")).await.status;
    assert_eq!(status().await, StatusCode::OK);

    let own = [("origin", "http://localhost:4800"), ("sec-fetch-site", "same-origin")];
    let answer = browser.post_bare("/share/withdraw", &with_secret, &own).await;
    assert_eq!(answer.status, StatusCode::SEE_OTHER);
    assert_eq!(status().await, StatusCode::GONE);

    // The sign-in form must also be submitted from the same origin.
    let pairs = [("token", TOKEN)];
    let request = post("/share/sign-in").header("origin", "https://evil.example");
    let answer = send(&node.router, request.body(encode_form(&pairs).into()).unwrap()).await;
    assert_eq!((answer.status, answer.header("set-cookie")), (StatusCode::FORBIDDEN, ""));
}

#[tokio::test]
async fn a_dataset_is_filled_in_previewed_published_and_found() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;

    let blank = browser.get("/share/dataset?lang=sv").await.text();
    assert!(blank.contains("data-live=\"/share/dataset/check?lang=sv\""), "{blank}");
    assert!(blank.len() < 100_000, "the page has {} bytes", blank.len());

    let sent = browser.post("/share/dataset?lang=sv", &bicycle_dataset_form()).await;
    let preview = browser.follow(&sent).await.text();
    assert!(preview.contains("Så här blir det"), "{preview}");
    assert!(preview.contains("&lt;b&gt;&quot;nära&quot;&lt;/b&gt;"), "{preview}");
    // 405 is the highest quality score.
    assert!(preview.contains("av 405 poäng"), "{preview}");
    assert!(!preview.contains("Måste rättas"), "{preview}");

    let draft = hidden_field(&preview, "draft");
    let found: SearchPage = get(&node, "/api/v1/datasets?q=cyklar").await.json();
    assert_eq!(found.total, 0, "a preview publishes nothing");

    let done = browser.post("/share/dataset/publish?lang=sv", &[("draft", &draft)]).await;
    assert!(browser.follow(&done).await.text().contains("Publicerad."));
    let id = find_dataset_id(&node, "cyklar").await;
    let turtle = get(&node, &format!("/dataset/{id}.ttl")).await.text();
    assert!(turtle.contains("publishertype/LocalAuthority"), "{turtle}");

    // A second dataset with the same title is refused.
    let again = browser.post("/share/dataset?lang=sv", &bicycle_dataset_form()).await;
    assert!(browser.follow(&again).await.text().contains("har redan den titeln"));

    // The publisher's details are prefilled from now on.
    let next = browser.get("/share/dataset?lang=sv").await.text();
    assert!(next.contains("value=\"LocalAuthority\" selected"), "{next}");

    // A second click on the same preview leads to the same confirmation.
    let twice = browser.post("/share/dataset/publish", &[("draft", &draft)]).await;
    assert!(twice.header("location").contains(&format!("done=published&id={id}")));
}

#[tokio::test]
async fn typed_values_are_kept_beside_their_errors() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let mut fields = bicycle_dataset_form();
    // The form lacks its title, and has an invalid URL.
    fields.retain(|(name, _)| *name != "title_sv");
    fields.push(("d0.access_url", "javascript:alert(1)"));
    fields.retain(|field| *field != ("d0.access_url", "https://sjovik.example/cyklar.csv"));

    let sent = browser.post("/share/dataset?lang=en", &fields).await;
    assert!(sent.header("location").ends_with("#errors"), "{}", sent.header("location"));
    let page = browser.follow(&sent).await.text();

    assert!(page.contains("<title>Error: Describe data"), "{page}");
    assert!(page.contains("href=\"#title_en\">Enter a title</a>"), "{page}");
    assert!(page.contains("aria-describedby=\"title_en-hint title_en-error\""), "{page}");
    assert!(page.contains("href=\"#d0.access_url\""), "{page}");
    assert!(page.contains("value=\"javascript:alert(1)\""), "{page}");
    assert!(page.contains("Antal cyklar per dygn &lt;b&gt;"), "{page}");
    assert!(page.contains("value=\"gata@sjovik.example\""), "{page}");

    // Distributions can be added and removed without JavaScript.
    fields.retain(|(name, _)| *name != "do");
    fields.push(("do", "add"));
    let added = browser.post("/share/dataset?lang=en", &fields).await;
    assert!(added.header("location").ends_with("#d1"));
    let page = browser.follow(&added).await.text();
    assert!(page.contains("name=\"d1.access_url\""), "{page}");
    assert!(!page.contains("id=\"errors\""), "{page}");

    // The fragment that the page's script shows while the user types.
    let part = browser.post("/share/dataset/check?lang=en", &fields).await;
    assert_eq!(part.status, StatusCode::OK);
    assert!(part.text().starts_with("<h2>There is a problem"), "{}", part.text());
    let part = browser.post("/share/dataset/check?lang=sv", &bicycle_dataset_form()).await.text();
    assert!(part.contains("av 405") && !part.contains("<html"), "{part}");
}

#[tokio::test]
async fn a_dataset_from_elsewhere_is_changed_without_losing_anything() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;
    let page = browser.get(&format!("/share/dataset?of={id}&lang=sv")).await.text();
    assert!(page.contains("value=\"Badplatser &lt;/script&gt;"), "{page}");

    let of = hidden_field(&page, "of");
    let record = hidden_field(&page, "record");
    let fields = [
        ("of", of.as_str()),
        ("record", record.as_str()),
        ("title_sv", "Badplatser"),
        ("description_sv", "Var man kan bada."),
        ("themes", "ENVI"),
        ("do", "preview"),
    ];

    let sent = browser.post("/share/dataset?lang=sv", &fields).await;
    let preview = browser.follow(&sent).await.text();
    let draft = hidden_field(&preview, "draft");
    let done = browser.post("/share/dataset/publish", &[("draft", &draft)]).await;
    assert_eq!(done.status, StatusCode::SEE_OTHER, "{}", done.text());

    assert_eq!(find_dataset_id(&node, "badplatser").await, id);
    let turtle = get(&node, &format!("/dataset/{id}.ttl")).await.text();
    assert!(
        turtle.contains("sjovik.example/> ") && turtle.contains("\"Badplatser\"@sv"),
        "{turtle}"
    );
    assert!(turtle.contains("Sjöviks kommun"), "{turtle}");

    // A form that was opened before the dataset changed is refused.
    let stale = browser.post("/share/dataset?lang=sv", &fields).await;
    assert_eq!(stale.status, StatusCode::CONFLICT);

    // Another agency's dataset cannot be edited.
    let other: SearchPage =
        get(&node, &format!("/api/v1/datasets?agency={}&kind=dataset", node.other)).await.json();
    let path = format!("/share/dataset?of={}", other.datasets[0].id);
    assert_eq!(browser.get(&path).await.status, StatusCode::NOT_FOUND);
}

/// Returns the fields that a browser would submit for the page's unmodified dataset form.
pub(super) fn unmodified_fields(page: &str) -> Vec<(String, String)> {
    let plain = |text: &str| {
        let text = text.replace("&lt;", "<").replace("&gt;", ">").replace("&quot;", "\"");
        text.replace("&amp;", "&")
    };
    let (_, form) = page.split_once("dataset-form\"").expect("the page has the form");
    let form = form.split("</form>").next().unwrap();

    let mut fields = Vec::new();
    let mut listed = String::new();
    for part in form.split('<').skip(1) {
        let (tag, inside) = part.split_once('>').unwrap();
        let attribute = |name: &str| {
            let (_, rest) = tag.split_once(&format!(" {name}=\""))?;
            Some(plain(rest.split('"').next()?))
        };

        let value = attribute("value").unwrap_or_default();
        let is_a_choice = tag.contains("type=\"radio\"") || tag.contains("type=\"checkbox\"");
        match (tag.split(' ').next().unwrap(), attribute("name")) {
            ("input", Some(_)) if is_a_choice && !tag.contains(" checked") => {}
            ("input", Some(name)) => fields.push((name, value.replace(['\r', '\n'], ""))),
            ("textarea", Some(name)) => {
                let text = plain(inside.strip_prefix('\n').unwrap_or(inside));
                fields.push((name, text.replace('\n', "\r\n")));
            }
            ("select", Some(name)) => listed = name,
            ("option", _) if !listed.is_empty() => {
                // The first option is the default, unless another is selected.
                let known = fields.iter_mut().find(|(name, _)| *name == listed);
                match known {
                    Some(first) if tag.contains(" selected") => first.1 = value,
                    Some(_) => {}
                    None => fields.push((listed.clone(), value)),
                }
            }
            _ => {}
        }
    }

    fields.push(("do".to_owned(), "preview".to_owned()));
    fields
}

/// Opens a dataset's form, saves it unchanged, and returns the resulting page.
async fn saved(browser: &Browser<'_>, id: &str, language: &str) -> String {
    let page = browser.get(&format!("/share/dataset?of={id}&lang={language}")).await.text();
    let fields = unmodified_fields(&page);
    let fields: Vec<_> = fields.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
    let sent = browser.post_bare("/share/dataset", &fields, &[]).await;
    let preview = browser.follow(&sent).await.text();
    let (_, rest) = preview.split_once("name=\"draft\" value=\"").expect("there is a preview");
    let draft = rest.split('"').next().unwrap();
    browser.post("/share/dataset/publish", &[("draft", draft)]).await.header("location").to_owned()
}

#[tokio::test]
async fn every_dataset_opens_in_the_form_and_saving_it_untouched_changes_nothing() {
    let node = empty_node();
    let mut tried = 0;
    let browser = Browser::sign_in(&node).await;
    let secret = browser.secret().await;
    let folder = corpus::folders().swap_remove(0);
    for file in [
        "swedish/oppna-nordkusten.rdf",
        "swedish/raknebyran.rdf",
        "european/lowland-survey.ttl",
        "norwegian/felles-dugnad.jsonld",
        "us/saltmarsh-county.data.json",
    ] {
        let catalogue = std::fs::read_to_string(folder.join(file)).unwrap();
        browser.upload(&secret, file, &catalogue).await;
        browser.post("/share/import/do", &[("allow_shrink", "yes")]).await;
        let found: SearchPage = get(&node, "/api/v1/datasets?kind=dataset&limit=100").await.json();
        for dataset in found.datasets {
            for language in ["sv", "en"] {
                let done = saved(&browser, &dataset.id.to_string(), language).await;
                assert!(done.contains("done=unchanged"), "{file}: {}: {done}", dataset.iri);
            }
            tried += 1;
        }
    }
    assert!(tried > 20, "only {tried} datasets");
}

#[tokio::test]
async fn the_form_writes_the_language_of_its_page_and_proposes_the_licence_used_last() {
    let node = empty_node();
    let browser = Browser::sign_in(&node).await;
    let chosen = |page: &str| {
        let fields = unmodified_fields(page).into_iter();
        fields.filter(|(name, _)| name == "licence").map(|(_, key)| key).collect::<Vec<_>>()
    };

    let blank = browser.get("/share/dataset?lang=en").await.text();
    assert_eq!(chosen(&blank), ["CC0-1.0"]);
    let title = blank.find("name=\"title_en\"");
    let other = blank.find("name=\"title_sv\"");
    assert!(title < other && blank.contains("Title in English"), "{blank}");

    let fields = [
        ("title_en", "Counted bicycles"),
        ("description_en", "Bicycles per day."),
        ("licence", "CC-BY-4.0"),
        ("publisher_name", "Sjöviks kommun"),
        ("publisher_type", "LocalAuthority"),
        ("contact_email", "gata@sjovik.example"),
        ("d0.access_url", "sjovik.example/cykel.csv"),
        ("do", "preview"),
    ];
    let sent = browser.post("/share/dataset?lang=en", &fields).await;
    let preview = browser.follow(&sent).await.text();
    assert!(preview.contains("https://sjovik.example/cykel.csv"), "{preview}");

    // Problems that block reuse come first and the specification last. Nothing links to a field
    // that the form lacks.
    let format = preview.find("#where\">Format");
    let standard = preview.find("#conforms_to");
    assert!(format.is_some() && format < standard, "{preview}");

    let draft = hidden_field(&preview, "draft");
    browser.post("/share/dataset/publish", &[("draft", &draft)]).await;
    let id = find_dataset_id(&node, "bicycles").await;
    let turtle = get(&node, &format!("/dataset/{id}.ttl")).await.text();
    assert!(turtle.contains("\"Counted bicycles\"@en"), "{turtle}");

    assert_eq!(chosen(&browser.get("/share/dataset?lang=en").await.text()), ["CC-BY-4.0"]);
    let again = browser
        .post(
            "/share/dataset?lang=en",
            &[("title_en", "Bicycles"), ("description_en", "Bicycles."), ("do", "preview")],
        )
        .await;
    assert!(browser.follow(&again).await.text().contains("open=publisher_number#publisher_number"));
}

#[tokio::test]
async fn a_withdrawal_that_an_earlier_release_postponed_waits_for_a_decision() {
    let node = node_with_catalogues();
    let browser = Browser::sign_in(&node).await;
    let id = find_dataset_id(&node, "badplatser").await;
    let postpone = || {
        let asked = Timestamp::from_millis(1_000);
        node.withdrawals.postpone(id.parse().unwrap(), "Titel", "Ersatt", asked).unwrap();
    };
    postpone();
    let page = browser.get("/share/datasets?lang=sv").await.text();
    assert!(page.contains("/share/resume") && page.contains("/share/undo"), "{page}");
    browser.follow(&browser.post("/share/undo?lang=sv", &[("id", &id)]).await).await;
    assert_eq!(node.withdrawals.list(), []);
    assert_eq!(get(&node, &format!("/api/v1/datasets/{id}")).await.status, StatusCode::OK);

    postpone();
    // After a restart, nothing is withdrawn silently, and nothing is forgotten.
    let again = node.withdrawals_again();
    again.carry_out_due(Timestamp::from_millis(1_000).after(UNDO_WITHIN * 2)).await;
    assert_eq!(again.list().len(), 1);
    browser.post("/share/resume", &[("id", &id)]).await;
    assert_eq!(node.withdrawals.list(), []);
    let response = get(&node, &format!("/api/v1/datasets/{id}")).await;
    assert_eq!(response.status, StatusCode::GONE);
    assert!(response.text().contains("Ersatt"), "{}", response.text());
}

/// A mock clock that returns these times in order and then repeats the last. A test can wait until
/// it has been read a number of times.
struct MockClock {
    shows: Vec<Timestamp>,
    reads: watch::Sender<usize>,
}

impl MockClock {
    fn now(&self) -> Timestamp {
        let mut place = 0;
        self.reads.send_modify(|reads| {
            place = (*reads).min(self.shows.len() - 1);
            *reads += 1;
        });
        self.shows[place]
    }

    async fn wait_for_reads(&self, times: usize) {
        let mut reads = self.reads.subscribe();
        reads.wait_for(|reads| *reads >= times).await.unwrap();
    }
}

#[tokio::test]
async fn a_due_withdrawal_is_signed_without_another_request() {
    let node = node_with_catalogues();
    let id = find_dataset_id(&node, "badplatser").await;
    let other = find_dataset_id(&node, "realtid").await;
    assert_ne!(id, other);

    let asked = Timestamp::from_millis(1_000);
    let due = asked.after(UNDO_WITHIN);
    let almost = asked.after(UNDO_WITHIN.saturating_sub(Duration::from_millis(1)));
    for id in [&id, &other] {
        node.withdrawals.postpone(id.parse().unwrap(), "Titel", "Ersatt", asked).unwrap();
    }
    assert!(node.withdrawals.undo(&other.parse().unwrap()).unwrap());

    // The task reads the clock to check for due withdrawals and again to compute its sleep. The
    // recent change wakes it for the same two reads. At the fifth read the withdrawal is due.
    let shows = vec![asked, almost, almost, almost, due];
    let clock = Arc::new(MockClock { shows, reads: watch::Sender::new(0) });
    let stop = CancellationToken::new();
    let read = Arc::clone(&clock);
    let withdrawals = node.withdrawals.clone();
    let task = tokio::spawn(withdrawals.follow(stop.clone(), move || read.now()));
    clock.wait_for_reads(5).await;

    // Any change makes the task read the clock again, which it does only after it has signed.
    node.withdrawals.undo(&other.parse().unwrap()).unwrap();
    clock.wait_for_reads(6).await;

    assert_eq!(node.withdrawals.list(), []);
    let gone = get(&node, &format!("/api/v1/datasets/{id}")).await;
    assert_eq!(gone.status, StatusCode::GONE);
    let left = get(&node, &format!("/api/v1/datasets/{other}")).await;
    assert_eq!(left.status, StatusCode::OK, "what was undone stays");

    stop.cancel();
    task.await.unwrap();
}
