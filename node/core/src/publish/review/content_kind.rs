//! Recognises the output of a failed export: an empty file, a web page or an error message.
//!
//! Invariant: only the bytes count. Servers send errors with status 200 and any media type.

use std::fs::File;
use std::io::{self, Read as _, Seek as _, SeekFrom};
use std::path::Path;

use serde_json::{Map, Value};

/// How much of a file is examined. A longer file is not an error document, not even one with a
/// stack trace.
const EXAMINED_BYTES_MAX: u64 = 64 * 1024;

/// How far into a file the tags of a web page are looked for.
const BEGINNING_CHARS: usize = 1024;

/// How much of the end of a file is examined for an error.
const END_BYTES: u64 = 4096;

/// The tags with which a web page begins if it has no `html` element.
const PAGE_TAGS: [&str; 9] = ["head", "body", "script", "form", "meta", "title", "h1", "br", "div"];

/// The root elements of OGC exception reports and other XML errors.
const ERROR_ELEMENTS: [&str; 6] =
    ["exceptionreport", "serviceexceptionreport", "exception", "error", "errors", "fault"];

/// The members of a JSON object that report an error, in lower case and without separators.
const ERROR_MEMBERS: [&str; 9] = [
    "error",
    "errors",
    "odataerror",
    "errorcode",
    "errormessage",
    "exception",
    "exceptionmessage",
    "fault",
    "felmeddelande",
];

/// The members that explain an error.
const MESSAGE_MEMBERS: [&str; 7] =
    ["message", "messages", "detail", "details", "description", "title", "stacktrace"];

/// The beginnings of the error messages of database clients, runtimes and web servers.
const ERROR_TEXTS: [&str; 15] = [
    "error:",
    "error at line",
    "fel:",
    "fatal:",
    "fatal error",
    "exception:",
    "exception in thread",
    "unhandled exception",
    "traceback (most recent",
    "ora-",
    "psql:",
    "sqlcmd:",
    "internal server error",
    "service unavailable",
    "bad gateway",
];

/// The kind of a file's content, as far as it shows whether an export succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum ContentKind {
    /// Nothing but white space.
    Empty,
    /// An HTML page.
    WebPage,
    /// An error in JSON, XML or plain text.
    ErrorDocument,
    /// JSON or XML for a list without items: an empty table that cannot name its columns.
    EmptyList,
    /// Other JSON or XML, in which a paged API states that it has more rows.
    Structured,
    /// Other text that ends with an error message: the export failed after its first rows.
    BrokenOff,
    /// Anything else.
    Other,
}

impl ContentKind {
    /// Returns whether its format has no way to show that it is one page of several.
    pub(crate) const fn hides_other_pages(self) -> bool {
        matches!(self, Self::Other | Self::BrokenOff)
    }

    /// Examines the file at `path`.
    pub(crate) fn from_file(path: &Path) -> io::Result<Self> {
        let mut bytes = Vec::new();
        let mut limited = File::open(path)?.take(EXAMINED_BYTES_MAX);
        limited.read_to_end(&mut bytes)?;
        let is_whole = limited.limit() > 0;
        let kind = Self::from_text(&String::from_utf8_lossy(&bytes), is_whole);
        if kind != Self::Other {
            return Ok(kind);
        }

        let ending = read_ending(limited.into_inner())?;
        let is_broken_off = ends_with_error(&String::from_utf8_lossy(&ending));
        Ok(if is_broken_off { Self::BrokenOff } else { Self::Other })
    }

    /// Returns whether this content can only come from a failed export.
    pub(crate) const fn is_failure(self) -> bool {
        matches!(self, Self::Empty | Self::WebPage | Self::ErrorDocument)
    }

    /// Classifies a text. `is_whole` is false if the text is only the beginning of the file.
    fn from_text(text: &str, is_whole: bool) -> Self {
        let text = text.trim_matches(|c: char| c.is_whitespace() || c == '\u{feff}').to_lowercase();
        match text.chars().next() {
            None if is_whole => Self::Empty,
            Some('<') => Self::from_markup(&text, is_whole),
            Some('{' | '[') => match serde_json::from_str(&text) {
                Ok(value) if is_whole => Self::from_json(&value),
                _ => Self::Structured,
            },
            _ if is_whole && is_error_text(&text) => Self::ErrorDocument,
            _ => Self::Other,
        }
    }

    fn from_markup(text: &str, is_whole: bool) -> Self {
        let beginning: String = text.chars().take(BEGINNING_CHARS).collect();
        let names = first_element_names(text);
        let root = names.first().copied().unwrap_or_default();

        let has_html_tag = ["<!doctype html", "<html"].iter().any(|tag| beginning.contains(tag));
        let is_soap_fault = root == "envelope" && names.contains(&"fault");
        if has_html_tag || PAGE_TAGS.contains(&root) {
            Self::WebPage
        } else if !is_whole {
            Self::Structured
        } else if ERROR_ELEMENTS.contains(&root) || is_soap_fault {
            Self::ErrorDocument
        } else if names.len() == 1 {
            Self::EmptyList
        } else {
            Self::Structured
        }
    }

    fn from_json(value: &Value) -> Self {
        match value {
            Value::Object(members) if is_error(members) => Self::ErrorDocument,
            _ if has_empty_list(value) => Self::EmptyList,
            _ => Self::Structured,
        }
    }
}

/// Reads the last [`END_BYTES`] of a file.
fn read_ending(mut file: File) -> io::Result<Vec<u8>> {
    let length = file.metadata()?.len();
    file.seek(SeekFrom::Start(length.saturating_sub(END_BYTES)))?;
    let mut bytes = Vec::new();
    file.take(END_BYTES).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Returns the names of the first opening tags, without their namespace prefixes.
fn first_element_names(markup: &str) -> Vec<&str> {
    let opening_tags = markup.split('<').filter(|tag| tag.starts_with(char::is_alphabetic));
    let names = opening_tags.filter_map(|tag| tag.split([' ', '\t', '\r', '\n', '/', '>']).next());
    names.filter_map(|name| name.rsplit(':').next()).take(8).collect()
}

/// Returns whether a text begins like an error message and not like the header of a table.
fn is_error_text(text: &str) -> bool {
    let first = text.lines().next().unwrap_or_default();
    // SQL Server begins with "Msg 208, Level 16, State 1".
    let is_sql_server = first.starts_with("msg ") && first.contains(", level ");
    !first.contains([';', '\t'])
        && (is_sql_server || ERROR_TEXTS.iter().any(|start| first.starts_with(start)))
}

/// Returns whether the last lines of a text are an error message or the end of a web page.
fn ends_with_error(end: &str) -> bool {
    let end = end.trim_end().to_lowercase();
    // The first line may be the rest of a row. A message often has a second line.
    let lines: Vec<&str> = end.lines().skip(1).filter(|line| !line.trim().is_empty()).collect();
    let is_page = |line: &&str| line.ends_with("</html>") || line.starts_with("<b>fatal error");
    lines.last().is_some_and(|line| !line.contains([';', '\t']) && is_page(line))
        || lines.iter().rev().take(2).any(|line| is_error_text(line))
}

/// Returns whether an object reports an error and has no data. Its texts are in lower case.
fn is_error(members: &Map<String, Value>) -> bool {
    let mut reports_error = false;
    let mut has_error_status = false;
    let mut message_count = 0;
    for (name, value) in members {
        let name = name.replace(|c: char| !c.is_alphanumeric(), "");
        match (name.as_str(), value) {
            (name, value) if ERROR_MEMBERS.contains(&name) => reports_error |= is_set(value),
            (name, _) if MESSAGE_MEMBERS.contains(&name) => message_count += 1,
            ("success" | "ok", Value::Bool(false)) => reports_error = true,
            ("status", Value::String(status))
                if status == "error" || status.starts_with("fail") =>
            {
                reports_error = true;
            }
            ("status" | "statuscode" | "code", code) => {
                let code = code.as_u64().or_else(|| code.as_str()?.parse().ok());
                has_error_status |= code.is_some_and(|code| (400..600).contains(&code));
            }
            // A list of objects or of lists counts as data.
            (_, Value::Array(items))
                if items.iter().any(|item| item.is_object() || item.is_array()) =>
            {
                return false;
            }
            _ => {}
        }
    }

    let has_only_messages = message_count == members.len();
    reports_error || (message_count > 0 && (has_error_status || has_only_messages))
}

fn is_set(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => false,
        Value::Bool(true) => true,
        Value::Number(number) => number.as_i64() != Some(0),
        Value::String(text) => !text.is_empty() && text != "0",
        Value::Array(items) => !items.is_empty(),
        Value::Object(members) => !members.is_empty(),
    }
}

fn has_empty_list(value: &Value) -> bool {
    match value {
        Value::Array(items) => items.is_empty(),
        Value::Object(members) => members.values().any(has_empty_list),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use super::ContentKind::{self, Empty, EmptyList, ErrorDocument, Other, Structured, WebPage};
    use super::ends_with_error;

    #[test]
    fn failures_are_distinguished_from_data() {
        for (text, kind) in [
            ("\u{feff} \r\n", Empty),
            ("<!-- login -->\n<!DOCTYPE HTML><title>Logga in</title>", WebPage),
            ("<br />\n<b>Fatal error</b>", WebPage),
            (r#"{"error":{"code":499,"message":"Token Required","details":[]}}"#, ErrorDocument),
            (r#"{"help":"x","success":false,"error":{"__type":"Not Found"}}"#, ErrorDocument),
            (r#"{"errors":[{"message":"denied"}],"data":null}"#, ErrorDocument),
            (r#"{"type":"about:blank","title":"Not Found","status":404}"#, ErrorDocument),
            (r#"{"Message":"An error has occurred."}"#, ErrorDocument),
            (r#"<?xml version="1.0"?><ows:ExceptionReport><ows:Exception/>"#, ErrorDocument),
            ("<s:Envelope><s:Body><s:Fault><faultcode>Server</faultcode>", ErrorDocument),
            ("FEL: anslutningen till databasen bröts\n", ErrorDocument),
            ("ORA-12541: TNS:no listener", ErrorDocument),
            ("Msg 208, Level 16, State 1, Line 1\nInvalid object name 'bad'.\n", ErrorDocument),
            ("[]", EmptyList),
            (r#"{"type":"FeatureCollection","features":[]}"#, EmptyList),
            (r#"<?xml version="1.0"?><rader/>"#, EmptyList),
            (r#"{"error":null,"results":[{"a":1}]}"#, Structured),
            (r#"{"title":"Bad","code":"0480","rows":[[1,2]]}"#, Structured),
            (r#"[{"error":"mätfel","antal":2}]"#, Structured),
            ("<rader><rad><error>2</error></rad></rader>", Structured),
            ("Fel;Antal\nGatlampa;3\n", Other),
            ("Fel: typ;Antal\nGatlampa;3\n", Other),
            ("Error,Count\nTimeout,3\n", Other),
        ] {
            assert_eq!(ContentKind::from_text(text, true), kind, "{text}");
        }
    }

    #[test]
    fn an_error_after_the_first_rows_is_found() {
        for (end, is_error) in [
            ("<br />\n<b>Fatal error</b>: Maximum execution time exceeded<br />\n", true),
            ("<html><body>Gateway Timeout</body></html>", true),
            ("Msg 8134, Level 16, State 1\r\nDivide by zero error encountered.\r\n", true),
            ("ERROR:\nORA-01555: snapshot too old\n\n", true),
            ("Fel: lampan är trasig;2\n", false),
            ("Sida;<html></html>\n", false),
            ("Källa: Provby kommun\n", false),
        ] {
            assert_eq!(ends_with_error(&format!("namn;antal\nBad;1\n{end}")), is_error, "{end}");
        }
    }

    #[test]
    fn a_long_file_is_not_an_error_document() {
        assert_eq!(ContentKind::from_text("<errors><error id=\"1\"/>", false), Structured);
        assert_eq!(ContentKind::from_text("Error: 1\n", false), Other);
    }
}
