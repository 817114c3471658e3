//! The signed-in part of the web UI: sessions, forms and access control.

mod dataset_form;
mod imports;
mod plain_words;
mod postponed_withdrawals;
mod sessions;

use axum::body::Body;
use axum::http::{Request, StatusCode, header};

use super::fixture::{Node, TOKEN};
use super::requests::assert_status;
use super::{Answer, send};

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

    /// Returns the text of a page, whose status must be 200.
    pub(super) async fn page(&self, path: &str) -> String {
        let answer = self.get(path).await;
        assert_eq!(answer.status, StatusCode::OK, "{path}: {}", answer.text());
        answer.text()
    }

    /// Submits a form, follows its redirect, and returns that page, whose status must be 200.
    pub(super) async fn submit(&self, path: &str, pairs: &[(&str, &str)]) -> String {
        self.page_after(&self.post(path, pairs).await).await
    }

    /// Follows a redirect, and returns the text of the page, whose status must be 200.
    pub(super) async fn page_after(&self, redirect: &Answer) -> String {
        let page = self.follow(redirect).await;
        assert_status(&page, StatusCode::OK);
        page.text()
    }

    /// Uploads a file on the first page, and returns the form or the question that follows.
    pub(super) async fn upload_new_file(&self, name: &str, content: &str) -> String {
        self.page_after(&self.begin_with_file("", name, content).await).await
    }

    /// Publishes the draft that a preview shows, and returns the redirect.
    pub(super) async fn publish_preview(&self, preview: &str) -> Answer {
        let draft = hidden_field(preview, "draft");
        self.post("/share/dataset/publish?lang=sv", &[("draft", &draft)]).await
    }

    /// Asserts that the session has ended, so that a staff page redirects to the sign-in page.
    pub(super) async fn assert_signed_out(&self) {
        assert_status(&self.get("/share/sources").await, StatusCode::SEE_OTHER);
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
    async fn import_with_secret(&self, secret: &str, name: &str, content: &str) -> Answer {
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

/// Returns [`bicycle_dataset_form`] with these fields added or replaced.
pub(super) fn bicycle_form_with<'a>(changes: &[(&'a str, &'a str)]) -> Vec<(&'a str, &'a str)> {
    let mut fields = bicycle_dataset_form();
    fields.retain(|(name, _)| changes.iter().all(|(changed, _)| changed != name));
    fields.extend(changes);
    fields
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
