//! Catalogue input: a file or stdin, which is read here, or a URL, which the node fetches.
//!
//! Invariant: input is read completely and checked against the node's size limit before it is sent,
//! so a node never receives a truncated file.

use std::fs::File;
use std::io::{self, IsTerminal as _, Read};
use std::path::Path;

use dela_catalogue::import::Form;
use dela_catalogue::language::Language;
use dela_catalogue::{check, export, reading};
use dela_protocol::api::CheckReport;
use dela_protocol::limits::FILE_BYTES_MAX;
use dela_tables::limits::SCHEMA_BYTES_MAX;

use crate::client::{CheckOptions, ClientError, Upload};
use crate::error::Error;
use crate::format::{InputFormat, Profile};
use crate::output::Output;

/// Returns the argument if it is an http or https URL.
pub(crate) fn as_web_url(name: &str) -> Option<&str> {
    let is_url = |scheme: &str| {
        name.get(..scheme.len()).is_some_and(|start| start.eq_ignore_ascii_case(scheme))
    };
    (is_url("http://") || is_url("https://")).then_some(name)
}

/// Rejects `--format` and `--base` for a URL, because its server states the format and the URL is
/// the base IRI.
pub(crate) fn reject_file_flags(
    format: Option<InputFormat>,
    base: Option<&str>,
) -> Result<(), Error> {
    let flag = match (format, base) {
        (None, None) => return Ok(()),
        (Some(_), _) => "--format",
        (None, Some(_)) => "--base",
    };
    Err(Error::usage(format!("{flag} applies only to files, not to URLs")).hint(
        "the node takes the format from the server and uses the URL as the base IRI; to override \
         them, download the file and pass its path",
    ))
}

/// The contents of an input file or stdin.
#[derive(Debug)]
pub(crate) struct Source {
    /// The name for messages: the path, or `stdin`.
    pub(crate) name: String,
    bytes: Vec<u8>,
    media_type: &'static str,
}

impl Source {
    /// Reads a file, or stdin if the name is `-`.
    pub(crate) fn read(name: &str) -> Result<Self, Error> {
        let source = if name == "-" {
            read_stdin()?
        } else if as_web_url(name).is_some() {
            return Err(Error::usage(format!("{name} is a URL, but this command needs a file"))
                .hint(
                    "download it and pass its path, or use `dela import` to import a whole \
                     catalogue from a URL",
                ));
        } else if let Some((scheme, _)) = name.split_once("://") {
            return Err(Error::usage(format!(
                "{name} cannot be fetched: the {scheme} scheme is not supported"
            ))
            .hint("pass a file, an http or https URL, or - for stdin"));
        } else {
            read_file(name)?
        };
        if source.bytes.iter().all(u8::is_ascii_whitespace) {
            return Err(Error::refused(format!("{} is empty", source.name))
                .hint("provide RDF as Turtle, RDF/XML, JSON-LD, N-Triples, N-Quads or TriG"));
        }
        Ok(source)
    }

    pub(crate) fn bytes(&self) -> &[u8] {
        &self.bytes
    }

    /// Validates the catalogue locally.
    pub(crate) fn check(
        &self,
        format: Option<InputFormat>,
        base: Option<&str>,
        options: CheckOptions,
    ) -> Result<CheckReport, Error> {
        let format = format.or(InputFormat::of_media_type(self.media_type));

        // The catalogue library has its own types for the format and the options.
        let form = format.and_then(|format| Form::from_name(format.name()));
        let options = check::CheckOptions {
            profile: match options.profile {
                Profile::DcatApSe => export::Profile::DcatApSe,
                Profile::DcatAp => export::Profile::DcatAp,
            },
            language: Language::of_tag(options.language).unwrap_or(Language::English),
        };
        reading::check(&self.bytes, form, base, options)
            .map_err(|error| Error::unreadable(error).in_file(&self.name))
    }

    /// Calls `send` with the contents as an [`Upload`], and shows a spinner meanwhile.
    pub(crate) fn send<T>(
        &self,
        output: &Output,
        format: Option<InputFormat>,
        base: Option<&str>,
        send: impl FnOnce(Upload<'_>) -> Result<T, ClientError>,
    ) -> Result<T, Error> {
        let bytes = self.bytes.len() as u64;
        let bar = output.spinner(&format!("The node is processing {}", self.name));
        let answer = send(Upload {
            body: &mut bar.wrap_read(self.bytes.as_slice()),
            bytes,
            media_type: format.map_or(self.media_type, InputFormat::media_type),
            format,
            base,
        });
        bar.finish_and_clear();
        answer.map_err(|error| Error::from(error).in_file(&self.name))
    }
}

/// The media type for an unknown format, which the node then detects from the content.
const UNKNOWN_MEDIA_TYPE: &str = "application/octet-stream";

fn read_file(name: &str) -> Result<Source, Error> {
    let unreadable = |error: io::Error| {
        let error_text = match error.kind() {
            io::ErrorKind::NotFound => "there is no such file".to_owned(),
            io::ErrorKind::PermissionDenied => "permission denied".to_owned(),
            _ => error.to_string(),
        };
        Error::refused(format!("{name} cannot be read: {error_text}"))
            .hint("pass a file, an http or https URL, or - for stdin")
    };
    let file = File::open(Path::new(name)).map_err(unreadable)?;
    if file.metadata().map_err(unreadable)?.is_dir() {
        return Err(Error::refused(format!("{name} is a folder")).hint(
            "pass a single file; an import replaces the catalogue with that file's contents",
        ));
    }
    Ok(Source {
        name: name.to_owned(),
        bytes: read_bounded(file, name, unreadable)?,
        media_type: InputFormat::of_file_name(name)
            .map_or(UNKNOWN_MEDIA_TYPE, InputFormat::media_type),
    })
}

fn read_stdin() -> Result<Source, Error> {
    let stdin = io::stdin();
    if stdin.is_terminal() {
        return Err(Error::usage("nothing is piped to stdin")
            .hint("pipe a file in: `dela check - < catalogue.ttl`"));
    }
    let name = "stdin";
    let unreadable = |error| Error::cannot_read(name, &error);
    let bytes = read_bounded(stdin.lock(), name, unreadable)?;
    Ok(Source { name: name.to_owned(), bytes, media_type: UNKNOWN_MEDIA_TYPE })
}

fn read_bounded(
    from: impl Read,
    name: &str,
    unreadable: impl FnOnce(io::Error) -> Error,
) -> Result<Vec<u8>, Error> {
    let bytes = read_past_limit(from, FILE_BYTES_MAX).map_err(unreadable)?;
    if bytes.len() > FILE_BYTES_MAX {
        let most = FILE_BYTES_MAX / (1024 * 1024);
        let error = Error::refused(format!("{name} is larger than the node's limit of {most} MiB"));
        return Err(error.hint(
            "convert it to Turtle, which is about a third of the size of RDF/XML, or remove data \
             that is not DCAT",
        ));
    }
    Ok(bytes)
}

/// Reads at most one byte more than `bytes_max`, so that the caller can detect oversized input.
pub(crate) fn read_past_limit(from: impl Read, bytes_max: usize) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    from.take(bytes_max as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}

/// Reads a schema or alias file, up to one byte beyond its size limit.
pub(crate) fn read_schema_file(path: &str) -> Result<Vec<u8>, Error> {
    let bytes = File::open(path).and_then(|file| read_past_limit(file, SCHEMA_BYTES_MAX));
    bytes.map_err(|error| Error::cannot_read(path, &error))
}

/// Prints the first `shown_max` findings in full, and the number of the rest.
pub(crate) fn print_findings(
    output: &mut Output,
    name: &str,
    findings: &[dela_protocol::api::Finding],
    shown_max: usize,
    verdict: crate::output::Verdict,
) -> io::Result<()> {
    for finding in findings.iter().take(shown_max) {
        let severity = output.severity(finding, verdict);
        let place = match finding.line {
            Some(line) => format!("{name}:{line}"),
            None => name.to_owned(),
        };
        let message = crate::output::clean(&finding.message);
        output.line(&format!("{place}: {severity}: {message} [{}]", finding.rule))?;
        output.field("about", &finding.subject)?;
        output.field("where", finding.path.as_deref().unwrap_or_default())?;
        output.field("why", &finding.why)?;
        output.field("remedy", &finding.remedy)?;
    }
    output.omitted_findings(findings.len(), shown_max)
}
