//! Fuzz targets for query strings, paths, headers and the arguments of MCP tools.

use axum::http::header::{
    ACCEPT, ACCEPT_LANGUAGE, AUTHORIZATION, CONTENT_TYPE, IF_MATCH, IF_MODIFIED_SINCE,
    IF_NONE_MATCH,
};
use axum::http::{HeaderMap, HeaderValue};
use dela_core::query::DatasetName;
use dela_core::query::calendar::{parse_period, period_label};
use dela_core::query::citation::Citation;
use dela_search::{Filter, Term};
use dela_tables::basis::period_in_name;

use crate::access::Access;
use crate::api::imports;
use crate::feeds::{hydra, ldes};
#[doc(hidden)]
pub use crate::mcp::fuzz::mcp;
use crate::request::lists::search_request;
use crate::request::{Parameters, Segment, json, lists, media_type, shown};
use crate::response::conditional;
use crate::{rdf, request};

/// Parses arbitrary bytes as a query string, a path segment and a JSON body.
pub fn http_query(data: &[u8]) {
    let Ok(text) = core::str::from_utf8(data) else { return };
    assert!(shown(text).chars().count() <= 80);

    let headers = HeaderMap::new();
    if let Ok(parameters) = Parameters::read(text) {
        let mut unread = parameters.clone();
        if let Ok(request) = search_request(&mut unread) {
            assert!((1..=lists::LIMIT_MAX).contains(&request.limit));
            // An unknown parameter is rejected and never ignored.
            let known = form_urlencoded::parse(data).all(|(name, value)| {
                let names = ["q", "match", "sort", "limit", "after", Filter::HasTable.name()];
                let mut terms = Term::FACETS.into_iter().chain(Term::BESIDE);
                value.is_empty() || names.contains(&&*name) || terms.any(|term| term.name() == name)
            });
            assert_eq!(unread.finish().is_ok(), known);
        }

        let mut unread = parameters.clone();
        drop((unread.flag("dry_run"), unread.flag("allow_shrink")));
        if let Ok((_, Some(base))) = imports::format_and_base(&mut unread, &headers) {
            assert!(oxiri::Iri::parse(base).is_ok());
        }
        drop(rdf::chosen(&mut parameters.clone(), &headers));
    }

    let Segment(segment) = Segment(text.to_owned());
    if let Ok(name) = segment.parse::<DatasetName>() {
        match name {
            DatasetName::Iri(iri) => assert_eq!(iri, text),
            DatasetName::Id(id) => assert_eq!(id.to_string(), text.to_ascii_lowercase()),
            DatasetName::Prefix(digits) => assert!(digits.bytes().all(|b| b.is_ascii_hexdigit())),
        }
    }

    check_citation_and_periods(text);
    crate::compat::ckan::fuzz(text);
    drop(request::moment("modified_since", text));
    hydra::fuzz(text);
    ldes::fuzz(text);
    drop(json::<dela_protocol::api::NewDataset>(data));
}

/// Reads a text as a citation, a period and a file name. What is accepted can be written and read again.
fn check_citation_and_periods(text: &str) {
    if let Ok(citation) = text.parse::<Citation>() {
        assert_eq!(citation.to_string().parse().ok(), Some(citation));
    }
    if let Some(days) = parse_period(text) {
        assert_eq!(parse_period(&period_label(days)), Some(days));
    }
    if let Some(days) = period_in_name(text) {
        assert!(days.first <= days.last, "the period ends before it begins");
    }
}

/// Parses arbitrary bytes as the value of each header that the server reads.
pub fn http_headers(data: &[u8]) {
    let Ok(value) = HeaderValue::from_bytes(data) else { return };
    let mut headers = HeaderMap::new();
    let conditions = [IF_MATCH, IF_MODIFIED_SINCE, IF_NONE_MATCH];
    for name in [ACCEPT, ACCEPT_LANGUAGE, AUTHORIZATION, CONTENT_TYPE].into_iter().chain(conditions)
    {
        headers.insert(name, value.clone());
    }

    drop(rdf::negotiate(&headers, None));
    conditional::fuzz(&headers);
    let precondition = request::preconditions::read(&headers);
    assert_eq!(precondition.one_of, Some(precondition.none_of));
    assert!(request::preconditions::refuse_any(&headers).is_err(), "a precondition is ignored");
    media_type(&headers);
    drop(imports::format_and_base(&mut Parameters::default(), &headers));

    let access = Access::new("hemlig", "token".into(), Vec::new());
    let text = value.to_str().unwrap_or_default();
    assert_eq!(access.authenticate(&headers).is_ok(), carries(text, "hemlig"));
    access.is_known_host(text);
}

/// An independent check of whether an `Authorization` header carries the token.
fn carries(text: &str, token: &str) -> bool {
    let scheme = text.get(..6).is_some_and(|scheme| scheme.eq_ignore_ascii_case("bearer"));
    scheme && text.get(6..).is_some_and(|rest| rest.starts_with(' ') && rest.trim() == token)
}
