//! Usage counting middleware: decides which responses count as a use of data.
//!
//! Dataset page views and searches without results are counted for people using a browser. File
//! downloads and table queries are also counted for scripts. Crawlers that identify themselves,
//! other nodes, browser prefetches, the agency's own staff, `HEAD` requests and 304 responses are
//! not counted. Feeds and exports do not count as use.
//!
//! Invariant: handlers only report the data that they served, and do not know which clients are
//! counted.

use std::sync::{Arc, OnceLock};

use axum::extract::{Request, State};
use axum::http::header::USER_AGENT;
use axum::http::{HeaderMap, Method, StatusCode};
use axum::middleware::Next;
use axum::response::Response;
use dela_core::usage::UsageKind;
use dela_os::clock::now;
use dela_protocol::id::EntityId;

use crate::app::App;
use crate::limits::{Client, RequestContext};

/// Lower-case substrings of the user agents of crawlers. Most crawlers also include a URL
/// (`+http`).
const CRAWLERS: [&str; 14] = [
    "bot",
    "crawl",
    "spider",
    "slurp",
    "harvest",
    "archive",
    "monitor",
    "preview",
    "scan",
    "feed",
    "external",
    "headless",
    "lighthouse",
    "+http",
];

/// The prefix of the user agent of other nodes.
const NODE: &str = "Dela/";

/// The prefix of the user agent of all browsers.
const BROWSER: &str = "Mozilla/";

/// The header that marks a search-as-you-type request.
const TYPING: &str = "x-typing";

/// A use of data by one request.
#[derive(Debug)]
pub enum Use {
    /// A view, download or query of a dataset.
    Of(EntityId, UsageKind),
    /// A search without results, with its terms.
    FailedSearch(String),
}

/// The slot in which a handler records the use that it served.
#[derive(Debug, Clone, Default)]
pub struct UsageRecorder(Arc<OnceLock<Use>>);

tokio::task_local! {
    /// Task-local, so that handlers need not pass it on.
    static RECORDER: UsageRecorder;
}

impl UsageRecorder {
    /// Returns the recorder of the current request.
    pub fn here() -> Self {
        RECORDER.try_with(Clone::clone).unwrap_or_default()
    }

    /// Records a use. Only the first call has an effect.
    pub fn put(&self, used: Use) {
        drop(self.0.set(used));
    }
}

/// The kind of client, which determines the uses that are counted.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Visitor {
    Person,
    /// A person who is still typing a search.
    Typing,
    /// A script or another program that is not a crawler.
    Program,
    /// A crawler, another node, a prefetch or a `HEAD` request.
    Uncounted,
}

impl Visitor {
    fn of(method: &Method, headers: &HeaderMap) -> Self {
        let header = |name: &str| headers.get(name).and_then(|value| value.to_str().ok());
        let is_prefetch = ["purpose", "sec-purpose", "x-moz"]
            .into_iter()
            .filter_map(header)
            .any(|purpose| purpose.contains("prefetch"));
        let user_agent = header(USER_AGENT.as_str()).unwrap_or_default();
        let lower_case = user_agent.to_ascii_lowercase();
        let is_robot =
            CRAWLERS.iter().any(|word| lower_case.contains(word)) || user_agent.starts_with(NODE);

        if *method == Method::HEAD || is_prefetch || is_robot {
            Self::Uncounted
        } else if !user_agent.starts_with(BROWSER) {
            Self::Program
        } else if headers.contains_key(TYPING) {
            Self::Typing
        } else {
            Self::Person
        }
    }
}

/// Middleware that counts the use that a handler has recorded.
pub async fn count(State(app): State<App>, request: Request, next: Next) -> Response {
    let visitor = Visitor::of(request.method(), request.headers());
    if visitor == Visitor::Uncounted {
        return next.run(request).await;
    }
    let Some(counter) = app.usage_counter.clone() else {
        return next.run(request).await;
    };

    let recorder = UsageRecorder::default();
    let response = RECORDER.scope(recorder.clone(), next.run(request)).await;
    if !matches!(response.status(), StatusCode::OK | StatusCode::PARTIAL_CONTENT) {
        return response;
    }

    // The agency's own staff are not counted.
    let client = RequestContext::here().map(|context| context.client);
    let (Some(used), Some(Client::Network(address))) = (recorder.0.get(), client) else {
        return response;
    };

    match used {
        // A dataset's page view counts only for a browser.
        Use::Of(_, UsageKind::Opened) if visitor == Visitor::Program => {}
        Use::Of(dataset, usage_kind) => {
            let is_counted = counter.used(*dataset, *usage_kind, address, now());
            if is_counted {
                app.metrics.used(usage_kind.name());
            }
        }
        Use::FailedSearch(words) if visitor == Visitor::Person => {
            counter.searched_in_vain(words, address, now());
        }
        Use::FailedSearch(_) => {}
    }
    response
}

#[cfg(test)]
mod tests {
    use super::*;

    const FIREFOX: &str = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0";

    fn visitor_with(user_agent: &str, other_headers: &[(&'static str, &str)]) -> Visitor {
        let mut headers = HeaderMap::new();
        headers.insert(USER_AGENT, user_agent.parse().unwrap());
        for (name, value) in other_headers {
            headers.insert(*name, value.parse().unwrap());
        }
        Visitor::of(&Method::GET, &headers)
    }

    #[test]
    fn a_browser_is_a_person_who_may_be_typing() {
        assert_eq!(visitor_with(FIREFOX, &[]), Visitor::Person);
        assert_eq!(visitor_with(FIREFOX, &[(TYPING, "1")]), Visitor::Typing);
    }

    #[test]
    fn prefetches_and_head_requests_are_not_counted() {
        assert_eq!(visitor_with(FIREFOX, &[("sec-purpose", "prefetch")]), Visitor::Uncounted);
        assert_eq!(Visitor::of(&Method::HEAD, &HeaderMap::new()), Visitor::Uncounted);
    }

    #[test]
    fn scripts_and_tools_count_as_programs() {
        for agent in ["curl/8.14", "python-requests/2.32", "Microsoft.Data.Mashup", "dela/0.1", ""]
        {
            assert_eq!(visitor_with(agent, &[]), Visitor::Program, "{agent}");
        }
    }

    #[test]
    fn crawlers_and_other_nodes_are_not_counted() {
        for agent in [
            "Mozilla/5.0 (compatible; Googlebot/2.1; +http://www.google.com/bot.html)",
            "Mozilla/5.0 AppleWebKit/537.36 (compatible; GPTBot/1.2; +https://openai.com/gptbot)",
            "facebookexternalhit/1.1",
            "ckanext-harvest",
            "Dela/0.1 (+https://data.exempelby.example)",
        ] {
            assert_eq!(visitor_with(agent, &[]), Visitor::Uncounted, "{agent}");
        }
    }
}
