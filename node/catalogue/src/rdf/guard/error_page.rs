//! Recognises the error responses of servers: web pages, XML exceptions, JSON errors and plain text.
//!
//! Servers and proxies often send these with status 200, and people save them as the catalogue. A
//! parser would report only an unexpected token.

use quick_xml::Reader;
use quick_xml::events::Event;
use serde_json::Value;

use super::{ParseError, line_at};
use crate::text::prefix;

/// How much of a response is searched for its message. A stack trace fits.
const RESPONSE_BYTES_MAX: usize = 64 * 1024;

/// How many words of the message are quoted.
const QUOTED_WORDS_MAX: usize = 30;

const HINT: &str = "the server sent an error in place of the catalogue: open the URL in a browser, \
                    and correct it or contact the server's operator";

/// The elements that begin a web page without its `html` element, as PHP's warnings do.
const FRAGMENTS: &str =
    "b body br center div font h1 h2 head link meta p pre script style table title";

/// The root elements of errors from OGC services, S3, Azure, `OData`, SOAP and web frameworks.
const ERROR_ROOTS: &str = "ExceptionReport ServiceExceptionReport ServiceException Exception \
                           Error Errors ErrorResponse ApiError Fault Problem";

/// The JSON fields that have the text of an error, the most specific first.
const MESSAGES: &str = "ExceptionMessage error_description detail message errorMessage \
                        faultstring description error errors exception exceptions fault text title";

/// The JSON fields that only an error has.
const ERROR_FIELDS: &str = "error errors errorMessage exception exceptions ExceptionMessage fault";

/// The JSON fields of catalogues and their entries.
const CATALOGUE_FIELDS: &str = "dataset result results resources packages name identifier @graph";

/// The words of errors in plain text, in lower case.
const ERROR_WORDS: [&str; 20] = [
    "error",
    "exception",
    "traceback",
    "not found",
    "forbidden",
    "unauthorized",
    "denied",
    "unavailable",
    "maintenance",
    "timeout",
    "timed out",
    "gateway",
    "upstream",
    "bad request",
    "too many requests",
    "rate limit",
    "no available server",
    "cannot get",
    "warning:",
    "underhåll",
];

fn is_listed(names: &str, name: &str) -> bool {
    names.split(' ').any(|known| known.eq_ignore_ascii_case(name))
}

fn searched_part(text: &str) -> &str {
    prefix(text, RESPONSE_BYTES_MAX)
}

/// Appends a server's message to ours, on one line and without control characters.
fn quoting(ours: &str, theirs: &str) -> String {
    let words = theirs.split(|character: char| character.is_whitespace() || character.is_control());
    let words: Vec<&str> = words.filter(|word| !word.is_empty()).take(QUOTED_WORDS_MAX).collect();
    if words.is_empty() { ours.to_owned() } else { format!("{ours}: {}", words.join(" ")) }
}

/// Returns the text from its first tag on, after comments and the XML declaration.
fn from_first_tag(text: &str) -> &str {
    let mut rest = text.trim_start();
    loop {
        let end = match rest.as_bytes() {
            [b'<', b'!', b'-', b'-', ..] => "-->",
            [b'<', b'?', ..] => "?>",
            _ => return rest,
        };
        rest = rest.split_once(end).map_or("", |(_, after)| after.trim_start());
    }
}

/// Returns the name of the tag that a text begins with.
fn tag_name(text: &str) -> Option<&str> {
    searched_part(text).strip_prefix('<')?.split([' ', '\t', '\r', '\n', '>', '/']).next()
}

/// Returns whether a text is a web page.
pub(super) fn is_html(text: &str) -> bool {
    let start = searched_part(from_first_tag(text));
    let Some(name) = tag_name(start) else { return false };
    if name.eq_ignore_ascii_case("!doctype") {
        let root = start.split([' ', '\t', '\r', '\n', '>']).filter(|word| !word.is_empty()).nth(1);
        return root.is_some_and(|root| root.eq_ignore_ascii_case("html"));
    }
    // Turtle may begin with a relative IRI such as `<p>`, but has no end tag for it.
    let is_closed = || {
        let start = start.to_ascii_lowercase();
        FRAGMENTS.split(' ').any(|name| start.contains(&format!("</{name}>")))
    };
    name.eq_ignore_ascii_case("html") || (is_listed(FRAGMENTS, name) && is_closed())
}

/// Refuses a web page or an XML exception.
pub(super) fn refuse_markup(text: &str) -> Result<(), ParseError> {
    let start = from_first_tag(text);
    let line = || Some(line_at(text.as_bytes(), text.len() - start.len()));
    if is_html(text) {
        return Err(ParseError::new(
            line(),
            quoting(
                "this is an HTML page, not RDF",
                heading(searched_part(start)).unwrap_or_default(),
            ),
            "the URL probably returns an error or login page: open it in a browser, then use the \
             URL of the RDF file itself",
        ));
    }

    let Some(name) = tag_name(start) else { return Ok(()) };
    let start = searched_part(start);
    let local_name = name.rsplit(':').next().unwrap_or(name);
    let is_error = is_listed(ERROR_ROOTS, local_name)
        || (local_name == "Envelope" && start.contains("Fault>"));
    if is_error && start.contains(&format!("</{name}>")) {
        let message = quoting("this is an XML exception, not a catalogue", &xml_text(start));
        return Err(ParseError::new(line(), message, HINT));
    }
    Ok(())
}

/// Explains why XML whose root element has no namespace cannot be RDF/XML.
pub(in super::super) fn other_xml(text: &str) -> Option<ParseError> {
    let start = from_first_tag(text);
    let name = tag_name(start).filter(|name| !name.contains([':', '!']))?;
    let (tag, _) = start.split_once('>')?;
    let is_xml_without_namespace = !tag.contains("xmlns=") && searched_part(start).contains("</");
    is_xml_without_namespace.then(|| {
        ParseError::new(
            Some(line_at(text.as_bytes(), text.len() - start.len())),
            format!("this is XML with the root element <{name}>, not RDF/XML"),
            "export the catalogue as DCAT; ArcGIS can export its metadata as ISO 19139",
        )
    })
}

/// Returns the title or the first heading of a web page.
fn heading(page: &str) -> Option<&str> {
    let lower = page.to_ascii_lowercase();
    ["<title", "<h1"].into_iter().find_map(|tag| {
        let (_, after) = page.get(lower.find(tag)?..)?.split_once('>')?;
        after.split('<').next().filter(|heading| !heading.trim().is_empty())
    })
}

/// Returns the text of all elements.
fn xml_text(xml: &str) -> String {
    let mut reader = Reader::from_str(xml);
    let mut pieces = Vec::new();
    loop {
        match reader.read_event() {
            Ok(Event::Text(text)) => pieces.push(text.unescape().unwrap_or_default().into_owned()),
            Ok(Event::CData(text)) => pieces.push(String::from_utf8_lossy(&text).into_owned()),
            Ok(Event::Eof) | Err(_) => return pieces.join(" "),
            Ok(_) => {}
        }
    }
}

/// Returns the error for a text that is a server's error in JSON or plain text. Detection is
/// heuristic, so call this only for a text that gave no catalogue entries.
pub(crate) fn server_error(text: &str) -> Option<ParseError> {
    let start = text.trim_start();
    let message = if start.starts_with('{') {
        json_error(&serde_json::from_str(searched_part(start)).ok()?)?
    } else {
        plain_error(searched_part(start))?
    };
    Some(ParseError::new(Some(line_at(text.as_bytes(), text.len() - start.len())), message, HINT))
}

fn json_error(response: &Value) -> Option<String> {
    let fields = response.as_object()?;
    if fields.iter().any(|(name, value)| is_listed(CATALOGUE_FIELDS, name) && !value.is_null()) {
        return None;
    }

    let has_only_message = !fields.is_empty()
        && fields.keys().all(|name| is_listed("message detail code description", name));
    if !has_only_message && !fields.iter().any(|(name, value)| signals_error(name, value)) {
        return None;
    }

    // Every response of CKAN's API has these two members.
    let summary = if fields.contains_key("success") && fields.contains_key("help") {
        "this is an error from CKAN"
    } else {
        "this is an error in JSON, not a catalogue"
    };
    Some(quoting(summary, json_message(response).unwrap_or_default()))
}

fn signals_error(name: &str, value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::Array(items) if items.is_empty() => false,
        _ if is_listed(ERROR_FIELDS, name) => true,
        Value::Number(http_status) => {
            is_listed("status statusCode code", name) && http_status.as_u64() >= Some(400)
        }
        Value::String(kind) => {
            is_listed("@type status code", name) && kind.to_ascii_lowercase().contains("error")
        }
        _ => false,
    }
}

/// Finds the text of an error. The JSON parser has limited the depth.
fn json_message(value: &Value) -> Option<&str> {
    match value {
        Value::String(text) => Some(text),
        Value::Array(items) => items.iter().find_map(json_message),
        Value::Object(fields) => MESSAGES.split(' ').find_map(|wanted| {
            let (_, field) = fields.iter().find(|(name, _)| name.eq_ignore_ascii_case(wanted))?;
            json_message(field)
        }),
        Value::Null | Value::Bool(_) | Value::Number(_) => None,
    }
}

fn plain_error(text: &str) -> Option<String> {
    let first_line = text.lines().next()?;
    let lower = first_line.to_lowercase();
    let word = lower.split_whitespace().next()?;
    let is_rdf =
        word.starts_with(['@', '<', '#', '[', '(', '_']) || is_listed("prefix base graph", word);
    (!is_rdf && ERROR_WORDS.iter().any(|word| lower.contains(word)))
        .then(|| quoting("this is an error message, not a catalogue", first_line))
}
